package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.TAKES_SET;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.compile.DocumentConstants;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.compile.LazyBranches;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.compile.Placeholders;
import io.coppice.expression.compile.ShortCircuit;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.expression.convert.VariantConversions;
import io.coppice.expression.function.array.CumulativeArrays;
import io.coppice.expression.function.array.LambdaFunctions;
import io.coppice.expression.function.array.LambdaRewrites;
import io.coppice.expression.function.cast.ConversionFunctions;
import io.coppice.expression.function.json.SubcolumnFunctions;
import io.coppice.expression.function.lookup.LookupFunctions;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.NotInlined;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Expression.Parenthesized;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Gives expressions their types over a schema, folds constants and chooses the loops. Immutable;
 * any thread may use one.
 *
 * <p>Errors are those of ClickHouse: {@code UNKNOWN_IDENTIFIER}, {@code UNKNOWN_FUNCTION} ({@code
 * NOT_IMPLEMENTED} for what ClickHouse has and this does not), {@code ILLEGAL_TYPE_OF_ARGUMENT} and
 * so on. The time and random numbers are the machine's unless {@link #in} says otherwise.
 */
public final class ExpressionCompiler {
  /** ClickHouse's name for a conversion that the user did not write. */
  @Internal public static final String STORING_CAST = "_CAST";

  private final Map<String, DataType> schema;
  private final String defaultZone;
  private final boolean deterministicOnly;
  private final Surroundings surroundings;

  /** Whether it compiles an argument that a constant condition may rule out. */
  private final boolean guarded;

  /** The columns of the schema that are known to be constants. */
  private final Map<String, Values> constants;

  /** Is told each part of an expression that is compiled. */
  private final BiConsumer<Expression, TypedExpression> observer;

  private ExpressionCompiler(
      Map<String, DataType> schema,
      String defaultZone,
      boolean deterministicOnly,
      Surroundings surroundings) {
    this(
        schema, defaultZone, deterministicOnly, surroundings, false, Map.of(), (part, typed) -> {});
  }

  private ExpressionCompiler(
      Map<String, DataType> schema,
      String defaultZone,
      boolean deterministicOnly,
      Surroundings surroundings,
      boolean guarded,
      Map<String, Values> constants,
      BiConsumer<Expression, TypedExpression> observer) {
    this.observer = observer;
    this.guarded = guarded;
    this.constants = constants;
    this.schema = schema;
    this.defaultZone = defaultZone;
    this.deterministicOnly = deterministicOnly;
    this.surroundings = surroundings;
  }

  /** For columns by name; times without a zone are in UTC. */
  public static ExpressionCompiler of(Map<String, DataType> schema) {
    return new ExpressionCompiler(new LinkedHashMap<>(schema), "UTC", false, Surroundings.system());
  }

  /** As this one, with times that have no zone of their own in {@code zone}. */
  public ExpressionCompiler withZone(String zone) {
    return new ExpressionCompiler(schema, zone, deterministicOnly, surroundings);
  }

  @Internal
  public Surroundings surroundings() {
    return surroundings;
  }

  /** As this one, but refusing functions whose result may change, as keys must. */
  public ExpressionCompiler forKeys() {
    return new ExpressionCompiler(schema, defaultZone, true, surroundings);
  }

  /** As this one, with the time, the random numbers and the zone of {@code other}. */
  public ExpressionCompiler in(Surroundings other) {
    return new ExpressionCompiler(schema, other.zone().getId(), deterministicOnly, other);
  }

  /** As this one, with some columns known to be constants outside of lambdas. */
  @Internal
  public ExpressionCompiler knowing(Map<String, Values> values) {
    return new ExpressionCompiler(
        schema, defaultZone, deterministicOnly, surroundings, false, values, observer);
  }

  /** The names of the functions that can be evaluated, sorted. */
  public static Set<String> functions() {
    return FunctionRegistry.instance().names();
  }

  /** The aggregate functions that ClickHouse has, whether they are served or not, sorted. */
  public static Set<String> aggregates() {
    return FunctionCatalog.aggregates();
  }

  /** Whether the function of a name or alias always gives the same for the same arguments. */
  public static boolean deterministic(String name) {
    return FunctionRegistry.instance().deterministic(name);
  }

  /** ClickHouse's own spelling of a function's name: an alias resolved, the case corrected. */
  public static String canonicalName(String name) {
    return FunctionCatalog.canonicalName(name);
  }

  /** ClickHouse's spelling of an aggregate function; empty if it has none of that name. */
  public static Optional<String> aggregate(String name) {
    return FunctionCatalog.aggregate(name);
  }

  /**
   * A value converted to the type of the column that will store it. Unlike {@code CAST}, it refuses
   * a value outside the range of the type; see {@code StoredValues}.
   */
  public static Expression stored(Expression value, DataType type) {
    return FunctionCall.of(STORING_CAST, value, new Literal.StringLiteral(type.text()));
  }

  /** The expression over the schema. */
  public TypedExpression compile(Expression expression) {
    TypedExpression typed = typed(expression);
    observer.accept(expression, typed);
    return typed;
  }

  /**
   * A condition over the schema. A float holds where it is not zero, as it does as an operand of
   * AND, from which a plan may have taken it.
   */
  @Internal
  public TypedExpression compileCondition(Expression condition) {
    TypedExpression compiled = compile(condition);
    return compiled.type().bare().isFloat()
        ? compile(FunctionCall.of("notEquals", condition, Literal.IntegerLiteral.of(0)))
        : compiled;
  }

  /** Each part of an expression compiled, also within lambdas, by identity. */
  @Internal
  public Map<Expression, TypedExpression> compileParts(Expression expression) {
    Map<Expression, TypedExpression> parts = new IdentityHashMap<>();
    new ExpressionCompiler(
            schema, defaultZone, deterministicOnly, surroundings, false, constants, parts::put)
        .compile(expression);
    return parts;
  }

  private TypedExpression typed(Expression expression) {
    if (expression instanceof Parenthesized parenthesized) {
      return compile(parenthesized.inner());
    }
    if (expression instanceof Aliased aliased) {
      return compile(aliased.inner());
    }
    if (expression instanceof Literal literal) {
      return literal(literal);
    }
    if (expression instanceof Identifier identifier) {
      return column(identifier);
    }
    if (expression instanceof FunctionCall call) {
      return call(call);
    }
    if (expression instanceof Expression.Subquery) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "subquery %s is not allowed here; only queries, and mutations in an SQL session,"
              + " can have subqueries",
          expression.text());
    }
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s is not allowed here: a lambda can only be an argument of a function such as"
            + " arrayMap, and * only an item of SELECT",
        expression.text());
  }

  /**
   * The subcolumn of a name with dots. The name of a tuple's element may have dots itself.
   *
   * @param whole for the error
   */
  @Internal
  public Expression subcolumns(Expression of, String name, Identifier whole) {
    List<String> elements =
        SubcolumnFunctions.innermost(typeOf(of)) instanceof TupleType tuple
            ? tuple.elements().stream().flatMap(element -> element.name().stream()).toList()
            : List.of();
    String step =
        TableDependencies.owner(name, first -> elements.contains(first) || !first.contains("."));
    Expression inner = subcolumn(of, step, whole);
    return step.equals(name) ? inner : subcolumns(inner, name.substring(step.length() + 1), whole);
  }

  /** What is stored apart of values of nested types, computed from the values. */
  private Expression subcolumn(Expression of, String part, Identifier whole) {
    DataType type = compile(of).type().withoutLowCardinality();
    if (part.equals("null") && type.nullable()) {
      return FunctionCall.of("isNull", of);
    }
    boolean list = type.isArray() || type.isMap();
    if ((list && part.equals("size0"))
        || (part.equals("size") && compile(of).declaredType() == PlainType.STRING)) {
      return FunctionCall.of("length", of);
    }
    if (type instanceof DataType.ArrayType array) {
      // The sizes of inner arrays, and the flags of the innermost elements, are arrays themselves.
      String inner =
          part.matches("size[1-9]") && array.element().isArray()
              ? "size" + (part.charAt(4) - '1')
              : part.equals("null") && SubcolumnFunctions.innermost(type).nullable() ? part : null;
      if (inner != null) {
        return FunctionCall.of(
            "arrayMap", new Lambda(List.of("x"), new Identifier(List.of("x", inner))), of);
      }
    }
    if (type.isMap() && part.equals("keys")) {
      return FunctionCall.of("mapKeys", of);
    }
    if (type.isMap() && part.equals("values")) {
      return FunctionCall.of("mapValues", of);
    }
    DataType element = type;
    while (element instanceof DataType.ArrayType array) {
      element = array.element().withoutLowCardinality();
    }
    if (!element.isTuple()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_IDENTIFIER,
          "unknown column %s: %s has no subcolumn %s",
          whole.text(),
          type.text(),
          part);
    }
    return FunctionCall.of("tupleElement", of, new Literal.StringLiteral(part));
  }

  private TypedExpression column(Identifier identifier) {
    String name = identifier.name();
    DataType type =
        Placeholders.isName(identifier) ? Placeholders.type(identifier) : schema.get(name);
    if (type != null) {
      return constants.containsKey(name)
          ? new TypedExpression.Constant(constants.get(name), type, identifier.text())
          : new TypedExpression.ColumnReference(name, type, identifier.text());
    }
    Optional<Expression> call = SubcolumnCalls.ofName(identifier, schema);
    if (call.isPresent()) {
      return compile(call.get());
    }
    String owner = TableDependencies.owner(name, schema::containsKey);
    if (!owner.equals(name)) {
      return compile(
          subcolumns(Identifier.of(owner), name.substring(owner.length() + 1), identifier));
    }
    throw EngineException.of(
        ErrorCode.UNKNOWN_IDENTIFIER,
        "unknown column %s; there are %s",
        identifier.text(),
        schema.size() > 20 ? schema.size() + " columns" : schema.keySet());
  }

  private TypedExpression.Constant literal(Literal literal) {
    Values value;
    DataType type;
    if (literal instanceof Literal.NullLiteral) {
      type = new NullableType(PlainType.NOTHING);
      value = Values.Nothings.of(1, true);
    } else if (literal instanceof Literal.BoolLiteral bool) {
      type = PlainType.BOOL;
      value = Values.Longs.constant(bool.value() ? 1 : 0);
    } else if (literal instanceof Literal.IntegerLiteral integer) {
      type = Types.ofInteger(integer.value());
      value = Values.Longs.constant(integer.value().longValue());
    } else if (literal instanceof Literal.FloatLiteral number) {
      type = PlainType.FLOAT64;
      value = new Values.Doubles(new double[] {number.value()}, true, null);
    } else {
      type = PlainType.STRING;
      value = Values.Strings.constant(((Literal.StringLiteral) literal).bytes());
    }
    return new TypedExpression.Constant(value, type, literal.text());
  }

  @SuppressWarnings("ReferenceEquality")
  private TypedExpression call(FunctionCall call) {
    FunctionRegistry registry = FunctionRegistry.instance();
    String name = FunctionCatalog.canonicalName(call.name());
    if (!call.parameters().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s cannot be evaluated here: the form f(parameters)(arguments) is only for"
              + " aggregate functions, which are not allowed here; call an ordinary function, with"
              + " one pair of brackets",
          call.text());
    }
    if (PinnedSettings.isCall(call)) {
      return pinned(call);
    }
    if (Placeholders.isCall(call)) {
      return compile(call.arguments().get(0));
    }
    if (DocumentConstants.isCall(call)) {
      return DocumentConstants.compile(call);
    }
    FunctionRegistry.Entry entry = registry.find(name);
    boolean deterministic = entry == null || entry.declaration().deterministic();
    if (deterministicOnly && !deterministic) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is not deterministic, so a key must not use it",
          call.text());
    }
    if (entry != null && entry.function() == LookupFunctions.COMPILED) {
      return new LookupFunctions(this, call, surroundings.objects()).compile();
    }
    Optional<Expression> body =
        surroundings
            .objects()
            .map(SqlFunctions::new)
            .flatMap(all -> entry == null ? all.expanded(call) : all.withoutCapture(call));
    if (body.isPresent()) {
      return compile(body.get());
    }
    int count = call.arguments().size();
    if (entry != null && count > 0 && call.arguments().get(0).bare() instanceof Lambda lambda) {
      if (entry.function() instanceof LambdaRewrites.Rewritten function && count > 1) {
        return compile(function.of(lambda, call));
      }
      if (entry.function() instanceof LambdaFunctions.HigherOrder
          || entry.function() instanceof CumulativeArrays.Fold) {
        return higherOrder(name, entry.function(), lambda, call.arguments().subList(1, count));
      }
    }
    Optional<ValueSet> set =
        count == 2 && entry != null && entry.declaration().has(TAKES_SET)
            ? ValueSet.of(call.arguments().get(1))
            : Optional.empty();
    List<TypedExpression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      ExpressionRewriter.announceChild(arguments.size());
      boolean isSet = set.isPresent() && arguments.size() == 1;
      // A branch that a constant condition rules out may have no value, as intDiv(1, 0).
      boolean ruledOut = name.equals("indexHint") || ShortCircuit.rulesOutNext(name, arguments);
      arguments.add(
          isSet
              ? set.get().placeholder()
              : ruledOut ? compileGuarded(argument) : compile(argument));
    }
    if (name.toUpperCase(Locale.ROOT).contains("CAST") && arguments.size() == 2) {
      arguments.set(1, typeName(arguments.get(1)));
    }
    List<Function.Argument> types = new ArrayList<>();
    for (TypedExpression argument : arguments) {
      types.add(new Function.Argument(argument.type(), argument.constantValue()));
    }
    if (name.equals("isConstant") && count == 1 && materializes(call)) {
      types.set(0, new Function.Argument(types.get(0).type(), Optional.empty()));
    }
    Call typed = registry.call(name, types, defaultZone, surroundings);
    Function.Resolved resolved =
        set.isPresent()
            ? set.get().resolve(typed)
            : name.equals("toTypeName") && arguments.size() == 1
                ? ConversionFunctions.nameOf(arguments.get(0).declaredType())
                : NotInlined.get(
                    () -> ValueChecks.resolved(call, typed.resolve(call.name(), types)));
    if (name.endsWith("CAST")
        && resolved.type().isVariantOrDynamic()
        && arguments.get(0).declaredType().isLowCardinality()) {
      resolved = keepingDictionary(typed, arguments.get(0), resolved);
    }
    String text = NotInlined.get(() -> canonical(name, arguments));
    TypedExpression.FunctionResult result =
        new TypedExpression.FunctionResult(
            name, arguments, LazyBranches.of(name, arguments, resolved), text, null, bindings(set));
    boolean constant = arguments.stream().allMatch(a -> a.constantValue().isPresent());
    if (constant && (deterministic || resolved.sameForAll())) {
      return NotInlined.get(() -> folded(result));
    }
    return result;
  }

  /** The zone and the settings that a call is resolved in, and its set or lambda parameters. */
  private List<?> bindings(Object own) {
    return List.of(own, defaultZone, surroundings.settings());
  }

  /** A call whose body is compiled under the settings that it names. */
  private TypedExpression pinned(FunctionCall call) {
    TypedExpression body =
        in(PinnedSettings.surroundings(call, surroundings)).compile(PinnedSettings.body(call));
    if (body.constantValue().isPresent()) {
      return new TypedExpression.Constant(
          body.constantValue().get(), body.type(), body.declaredType(), call.text());
    }
    List<String> names = List.copyOf(body.columns());
    Function.Resolved resolved =
        new Function.Resolved(
            body.type(),
            (args, rows) -> {
              Map<String, Values> given = new HashMap<>();
              for (int i = 0; i < args.length; i++) {
                given.put(names.get(i), args[i]);
              }
              return body.values(new TypedExpression.Batch(given, rows));
            });
    return new TypedExpression.FunctionResult(
        call.name(),
        names.stream().map(name -> column(Identifier.of(name))).toList(),
        resolved,
        call.text(),
        body,
        List.of());
  }

  /** Whether an expression asks for a column, though its value is folded here. */
  private static boolean materializes(Expression expression) {
    return (expression instanceof FunctionCall call && call.name().equals("materialize"))
        || expression.children().stream().anyMatch(ExpressionCompiler::materializes);
  }

  /** A cast to Variant or Dynamic, inside which LowCardinality is a part of a value's type. */
  private static Function.Resolved keepingDictionary(
      Call call, TypedExpression value, Function.Resolved cast) {
    return cast.withKernel(
        (args, rows) ->
            VariantConversions.convert(args[0], value.declaredType(), cast.type(), call));
  }

  /** The type argument of a cast. {@code toTypeName(column)} needs no row, so it is a constant. */
  private static TypedExpression typeName(TypedExpression argument) {
    if (argument instanceof TypedExpression.FunctionResult call
        && call.function().equals("toTypeName")) {
      String type = call.arguments().get(0).declaredType().text();
      return new TypedExpression.Constant(
          Values.Strings.constant(ByteText.bytes(type)), call.type(), call.type(), call.text());
    }
    return argument;
  }

  /** Compiles an expression whose constants fail only when a row needs them. */
  @Internal
  public TypedExpression compileGuarded(Expression argument) {
    return guarded
        ? compile(argument)
        : new ExpressionCompiler(
                schema, defaultZone, deterministicOnly, surroundings, true, constants, observer)
            .compile(argument);
  }

  /** The value of a function of constants. One that is guarded fails only when it is needed. */
  @Internal
  public TypedExpression folded(TypedExpression.FunctionResult call) {
    try {
      Values value = call.values(new TypedExpression.Batch(Map.of(), 1));
      return new TypedExpression.Constant(
          value.constant() ? value : value.asConstant(),
          call.type(),
          call.declaredType(),
          call.text());
    } catch (EngineException e) {
      // A value that its column cannot store is refused even where no row would get it.
      if (guarded && !call.function().equals(STORING_CAST)) {
        return call;
      }
      throw e;
    }
  }

  /** A function of a lambda: an expression of the arrays and the columns that the body reads. */
  private TypedExpression higherOrder(
      String name, Function function, Lambda lambda, List<Expression> arrays) {
    List<TypedExpression> arguments = new ArrayList<>();
    List<Function.Argument> types = new ArrayList<>();
    for (Expression array : arrays) {
      TypedExpression compiled = compile(array);
      arguments.add(compiled);
      types.add(
          new Function.Argument(compiled.type().withoutLowCardinality(), compiled.constantValue()));
    }
    List<String> parameters = lambda.parameters();
    // The first parameter of a fold is the result so far, and its last argument the start value.
    int accumulators = function instanceof CumulativeArrays.Fold ? 1 : 0;
    if (parameters.size() != arrays.size() || arrays.size() <= accumulators) {
      throw EngineException.of(
          arrays.size() <= accumulators
              ? ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH
              : ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: lambda %s has %s parameters for %s arrays; it needs one parameter for each array",
          name,
          lambda.text(),
          parameters.size(),
          arrays.size());
    }
    Call call = FunctionRegistry.instance().call(name, types, defaultZone, surroundings);
    Map<String, DataType> inner = new LinkedHashMap<>(schema);
    for (int i = 0; i < parameters.size(); i++) {
      inner.put(
          parameters.get(i),
          i < accumulators
              ? call.type(call.count() - 1)
              : LambdaFunctions.element(call, i - accumulators));
    }
    TypedExpression body =
        new ExpressionCompiler(
                inner, defaultZone, deterministicOnly, surroundings, false, Map.of(), observer)
            .compile(lambda.body());
    List<String> captured =
        body.columns().stream().filter(column -> !parameters.contains(column)).toList();
    Function.Resolved resolved =
        function instanceof LambdaFunctions.HigherOrder mapping
            ? LambdaFunctions.resolve(mapping, call, body, parameters, captured)
            : CumulativeArrays.fold(call, body, parameters, captured);
    String text =
        name
            + "("
            + (parameters.size() == 1
                ? parameters.get(0)
                : parameters.stream().collect(Collectors.joining(", ", "(", ")")))
            + " -> "
            + body.text()
            + arguments.stream().map(a -> ", " + a.text()).collect(Collectors.joining())
            + ")";
    for (String column : captured) {
      arguments.add(column(Identifier.of(column)));
    }
    TypedExpression.FunctionResult result =
        new TypedExpression.FunctionResult(
            name, arguments, resolved, text, body, bindings(parameters));
    boolean constant = arguments.stream().allMatch(a -> a.constantValue().isPresent());
    return constant && body.repeatable() ? folded(result) : result;
  }

  /** One text for an expression however it was written: {@code a + 1} is {@code plus(a, 1)}. */
  private static String canonical(String name, List<TypedExpression> arguments) {
    StringBuilder text = new StringBuilder(name).append('(');
    String comma = "";
    for (TypedExpression argument : arguments) {
      text.append(comma).append(argument.text());
      comma = ", ";
    }
    return text.append(')').toString();
  }

  /** The elements of a compiled tuple, or the expression itself: the columns of a key. */
  public List<TypedExpression> compileKey(Expression key) {
    return key.keyElements().stream().map(this::compile).toList();
  }

  /** The type an expression has, without evaluating it. */
  public DataType typeOf(Expression expression) {
    return compile(expression).type();
  }
}
