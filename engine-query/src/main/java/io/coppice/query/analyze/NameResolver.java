package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.Asterisk;
import io.coppice.language.expression.Expression.Columns;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Expression.Parenthesized;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.expression.VariantTypes;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.ConstantColumns;
import io.coppice.query.clause.EmptyAggregates;
import io.coppice.query.clause.JoinedRelation;
import io.coppice.query.clause.NamedTuples;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.clause.RandomAliases;
import io.coppice.query.clause.RepeatedNames;
import io.coppice.query.clause.ResultTypes;
import io.coppice.query.clause.WindowAnalyzer;
import io.coppice.query.clause.WindowPlan;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.Trees;
import io.coppice.query.unnest.Unnesting;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves the names of one SELECT. Every clause sees the aliases. An alias hides a column of its
 * name, except within its own expression. A resolved expression has only columns of the source,
 * constants and calls. Brackets, aliases and subqueries are removed, so that equal expressions are
 * equal objects.
 */
public final class NameResolver {
  private static final Pattern RESPECTING_NULLS =
      Pattern.compile("(?i)(any|anyLast|(any|first|last)_?value)_?respect_?nulls");

  private final Relation source;
  private final Subqueries subqueries;
  private final ConstantColumns constantColumns;
  private final Map<String, Expression> aliases = new HashMap<>();

  /** The expressions of {@code * REPLACE}. They hide their columns, except from each other. */
  private final Map<String, Aliased> replaced = new HashMap<>();

  private boolean inReplacement;

  private final Map<Identifier, Expression> constants = new HashMap<>();
  private final Map<String, Window> windows = new HashMap<>();
  private final Deque<String> within = new ArrayDeque<>();

  /** Parameters of the lambdas around what is resolved, and the names they get. */
  private final Map<String, String> bound = new HashMap<>();

  /** The same for the lambdas around the use of the alias that is resolved. */
  private Map<String, String> aroundAlias = Map.of();

  /** The aliases that hold only in the lambda that gives them. */
  private final Set<String> localAliases = new HashSet<>();

  /** The parameters of the APPLY around a subquery. */
  private final Map<Expression, List<String>> appliedParameters = new IdentityHashMap<>(1);

  private final Map<Subquery, List<SubqueryScope>> scopes = new HashMap<>();
  private final Deque<Lambda> lambdas = new ArrayDeque<>();

  /** The aliases that stand for the values of WITH. */
  private final Set<String> withNames = new HashSet<>();

  /** Whether the arguments of an aggregate function are being resolved. */
  private boolean inAggregate;

  private final NamedTuples namedTuples = new NamedTuples();
  private List<Select.Source> tables = List.of();
  private OuterNames outer = OuterNames.NONE;
  private Optional<Correlations> correlations = Optional.empty();

  public NameResolver(Relation source, Subqueries subqueries) {
    this.source = source;
    this.subqueries = subqueries;
    this.constantColumns = ConstantColumns.of(source);
  }

  /** Says what the names mean that this SELECT lacks, and makes its own known to its subqueries. */
  void inside(OuterNames names) {
    outer = names;
    subqueries.inside(
        (identifier, isTable) -> {
          Optional<Expression> value = own(identifier, isTable);
          if (value.filter(one -> !isConstant(one)).isPresent()) {
            throw new OuterNames.Correlated();
          }
          return value;
        });
  }

  /** Lets the name of a table qualify its columns although it has an alias. */
  NameResolver from(List<Select.Source> written) {
    tables = written;
    return this;
  }

  /** A column with its table's alias in place of that table's name, if FROM has the table once. */
  @SuppressWarnings("ReferenceEquality")
  private Optional<Identifier> byAlias(Identifier identifier) {
    List<String> parts = new ArrayList<>(identifier.parts());
    String first = parts.get(0);
    List<Select.Source> named =
        tables.stream()
            .filter(
                one ->
                    one.alias().equals(Optional.of(first))
                        || (one instanceof Select.Source.Table table
                            && table.name().table().equals(first)))
            .toList();
    // In a subquery of an expression, the name may mean the outer table.
    if (outer != OuterNames.NONE || parts.size() < 2 || named.size() != 1 || knows(identifier)) {
      return Optional.empty();
    }
    parts.set(0, named.get(0).alias().orElse(first));
    return Optional.of(new Identifier(parts)).filter(name -> column(name).isPresent());
  }

  /** Leaves unknown names as they are. The engine resolves them when it computes the expression. */
  public NameResolver leavingUnknown() {
    outer = (name, isTable) -> Optional.of(name);
    return this;
  }

  /** A call in a lambda waits for the lambda's function, which knows the parameters' types. */
  private Expression corrected(Expression resolved) {
    if (!(resolved instanceof FunctionCall call) || !bound.isEmpty()) {
      return resolved;
    }
    Expression corrected = FunctionRules.apply(call, source, subqueries);
    return RandomAliases.inLambdaOf(call) ? RandomAliases.unmarked(corrected) : corrected;
  }

  static boolean isConstant(Expression resolved) {
    return !Trees.hasColumns(resolved)
        && Effects.isRepeatable(resolved)
        && !AggregatePlan.in(resolved)
        && !WindowAnalyzer.in(resolved)
        && !ArrayExpansions.in(resolved);
  }

  /** Lets subqueries be correlated. */
  void correlate(Correlations given) {
    correlations = Optional.of(given);
  }

  private boolean knows(Identifier identifier) {
    return column(identifier).isPresent()
        || aliases.containsKey(identifier.parts().get(0))
            && !within.contains(identifier.parts().get(0))
        || aliases.containsKey(identifier.name()) && !within.contains(identifier.name());
  }

  /** Resolves a name of this SELECT for a subquery. */
  Optional<Expression> own(Identifier identifier, boolean isTable) {
    for (String name : List.of(identifier.name(), identifier.parts().get(0))) {
      subqueries.scope().noteUse(name, isAlias(name));
    }
    Set<String> used = new HashSet<>(Set.of(identifier.name()));
    aliases.getOrDefault(identifier.name(), identifier).collectNames(used);
    if (used.stream().anyMatch(name -> isOfLambda(name.split("\\.", 2)[0]))) {
      throw Unnesting.refused("with the parameter of a lambda");
    }
    if (knows(identifier)) {
      return Optional.of(unbound(identifier)).filter(value -> !isTable || hidesTable(value));
    }
    return outer.resolve(identifier, isTable);
  }

  /** The type of a resolved expression that a correlated subquery uses. */
  DataType typeOfOuterValue(Expression value) {
    if (value instanceof Identifier column && source.types().containsKey(column.name())) {
      return source.types().get(column.name());
    }
    return declaredType(value)
        .orElseGet(
            () -> {
              if (AggregatePlan.in(value)
                  || WindowAnalyzer.in(value)
                  || ArrayExpansions.in(value)) {
                throw Unnesting.refused("with the outer value " + ColumnNames.of(value));
              }
              return subqueries.compiler(source.types()).typeOf(value);
            });
  }

  /** A column of single values is no set, so its name behind IN means the table. */
  private boolean hidesTable(Expression value) {
    return isConstant(value)
        || ResultTypes.of(value, subqueries.compiler(source.types()))
            .map(type -> type.bare().isContainer())
            .orElse(true);
  }

  boolean isAlias(String name) {
    return aliases.containsKey(name) && !within.contains(name) || isReplaced(name);
  }

  private boolean isOfLambda(String name) {
    return bound.containsKey(name)
        || !bound.isEmpty()
            && localAliases.contains(name)
            && lambdas.stream().anyMatch(one -> LambdaAliases.names(one).contains(name));
  }

  /** Whether a column or an alias of this SELECT hides the value that a WITH gives a name. */
  private boolean hidesValue(String name) {
    Expression value = subqueries.values().get(name);
    if (value == null || !value.equals(aliases.get(name))) {
      return value != null && knows(Identifier.of(name));
    }
    // A subquery must not apply a value such as x + 1 AS x a second time.
    return within.contains(name)
        || source.types().containsKey(name)
            && ExpressionRewriter.freeNames(value).contains(Identifier.of(name));
  }

  /** Resolves a subquery in the scope of its place. */
  private <T> T scoped(Subquery subquery, Supplier<T> resolver) {
    Set<String> around = Set.copyOf(bound.keySet());
    appliedParameters
        .getOrDefault(subquery, List.of())
        .forEach(name -> bound.putIfAbsent(name, name));
    try {
      List<String> hidden =
          bound.isEmpty() && subqueries.values().isEmpty()
              ? List.of()
              : firstParts(subquery).stream()
                  .filter(name -> isOfLambda(name) || hidesValue(name))
                  .toList();
      List<SubqueryScope> known = scopes.computeIfAbsent(subquery, any -> new ArrayList<>());
      SubqueryScope scope =
          known.stream()
              .filter(one -> one.holdsAt(hidden, this::isAlias))
              .findFirst()
              .orElseGet(() -> new SubqueryScope(hidden));
      if (!known.contains(scope)) {
        known.add(scope);
      }
      return subqueries.in(scope, resolver);
    } finally {
      bound.keySet().retainAll(around);
    }
  }

  /** The first parts of all names in a subquery, sorted. */
  static Set<String> firstParts(Subquery subquery) {
    Set<String> names = new TreeSet<>();
    new QueryRewriter() {
      @Override
      public Expression expression(Expression part, NameScope scope) {
        if (part instanceof Identifier name) {
          names.add(name.parts().get(0));
        }
        return super.expression(part, scope);
      }
    }.expression(subquery, NameScope.of(any -> Optional.empty()));
    return names;
  }

  private Expression subquery(Subquery subquery) {
    Correlations.Use use = new Correlations.Use(subqueries.scope(), Optional.empty());
    Optional<Expression> known = correlations.flatMap(all -> all.known(use));
    if (known.isPresent()) {
      return known.get();
    }
    boolean isJoined = false;
    try {
      return subquery.exists() ? subqueries.exists(subquery) : subqueries.scalar(subquery);
    } catch (OuterNames.Correlated e) {
      if (subqueries.isRewritten()) {
        throw e; // the query is planned again, to run on this server
      }
      isJoined = true;
    } finally {
      if (!isJoined) {
        subqueries.dependOnStatement();
      }
    }
    return correlated(subquery, use);
  }

  /** Whether a correlated subquery has a value among its rows. */
  private Expression correlatedIn(Expression value, Subquery subquery) {
    Set<String> names = new HashSet<>();
    value.collectNames(names);
    if (bound.values().stream().anyMatch(name -> ExpressionRewriter.hides(name, names))) {
      throw Unnesting.refused("with the parameter of a lambda");
    }
    Correlations.Use use = new Correlations.Use(subqueries.scope(), Optional.of(value));
    return correlations.flatMap(all -> all.known(use)).orElseGet(() -> correlated(subquery, use));
  }

  private Expression correlated(Subquery subquery, Correlations.Use use) {
    try {
      return correlations.orElseThrow(() -> Unnesting.refused("in this clause")).add(subquery, use);
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }

  /** A name for an expression; the first expression of a name counts. */
  void alias(String name, Expression expression) {
    aliases.putIfAbsent(name, expression);
  }

  /** Names a value of WITH, unless an alias has that name. */
  void withValue(String name, Expression value) {
    if (aliases.putIfAbsent(name, value) == null) {
      withNames.add(name);
    }
  }

  /** Forgets the other values of WITH, which the columns of a joined table hide. */
  void retainWithValues(Set<String> visible) {
    aliases.keySet().removeIf(name -> withNames.contains(name) && !visible.contains(name));
  }

  /** Gives a column of the source one value, under whatever name it is read. */
  void constant(String column, Expression value) {
    constants.put(Identifier.of(column), value);
  }

  /** Names a window. It may extend one that was named before. */
  void window(String name, Window window) {
    if (windows.put(name, WindowAnalyzer.complete(window, windows)) != null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "two windows are named %s; rename one of them", name);
    }
  }

  /** The aliases that are given anywhere in an expression. */
  public void collect(Expression expression) {
    collect(expression, Set.of());
  }

  /**
   * @param parameters those of the lambdas around the expression
   */
  private void collect(Expression expression, Set<String> parameters) {
    if (expression instanceof Lambda lambda) {
      Set<String> inner = new HashSet<>(parameters);
      inner.addAll(lambda.parameters());
      collect(lambda.body(), inner);
      return;
    }
    if (expression instanceof Aliased aliased && TupleExpansion.of(aliased).isEmpty()) {
      if (isLocal(aliased, parameters)) {
        localAliases.add(aliased.alias());
      } else {
        alias(aliased.alias(), aliased.inner());
      }
    }
    if (expression instanceof Columns columns) {
      columns.replaced().forEach(one -> replaced.putIfAbsent(one.alias(), one));
    }
    expression.children().forEach(child -> collect(child, parameters));
  }

  /** An alias stays in its lambda if it needs a parameter, or would hide a column outside. */
  private boolean isLocal(Aliased aliased, Set<String> parameters) {
    return !parameters.isEmpty()
        && (source.types().containsKey(aliased.alias())
            || ExpressionRewriter.freeNames(aliased).stream()
                .map(name -> name.parts().get(0))
                .anyMatch(name -> parameters.contains(name) || localAliases.contains(name)));
  }

  private void noteSubqueries(Expression part, List<String> parameters) {
    if (part instanceof Subquery) {
      appliedParameters.put(part, parameters);
    }
    part.children().forEach(child -> noteSubqueries(child, parameters));
  }

  /** The columns that an item of the list stands for, each named; the item itself if it is one. */
  List<Expression> expand(Expression item) {
    if (item instanceof Asterisk) {
      return expand(new Columns(Optional.empty(), Optional.empty(), List.of(), List.of()));
    }
    if (listsColumns(item)) {
      return ((FunctionCall) item).arguments();
    }
    if (!(item instanceof Columns columns)) {
      return TupleExpansion.of(item).map(this::elements).orElseGet(() -> List.of(item));
    }
    Optional<List<Map.Entry<String, Aliased>>> ofTuple =
        columns
            .qualifier()
            .filter(
                q ->
                    source.qualifiers().stream()
                        .noneMatch(name -> String.join(".", name).equals(q)))
            .map(this::elementsOfColumn);
    Optional<Regex> pattern = columns.matching().map(Regex::of);
    List<Regex> excepted = columns.exceptMatching().stream().map(Regex::of).toList();
    List<Expression> found = new ArrayList<>();
    List<Map.Entry<String, Aliased>> all =
        ofTuple.isPresent()
            ? ofTuple.get()
            : source instanceof JoinedRelation joined
                ? joined.expand(columns.qualifier(), aliases.keySet())
                : source.visible().stream()
                    .map(one -> Map.entry(one.name(), named(one.name())))
                    .toList();
    for (Map.Entry<String, Aliased> column : all) {
      String name = RepeatedNames.shown(column.getKey());
      if (columns.except().contains(name)
          || pattern.filter(p -> !p.isFoundIn(name)).isPresent()
          || excepted.stream().anyMatch(p -> p.isFoundIn(name))) {
        continue;
      }
      Aliased value =
          columns.replaced().stream()
              .filter(one -> one.alias().equals(name))
              .findFirst()
              .orElse(column.getValue());
      found.add(applied(columns.applied(), value));
    }
    return found;
  }

  /** Whether an expression is {@code COLUMNS(a, b)}. */
  private static boolean listsColumns(Expression item) {
    return item instanceof FunctionCall call
        && call.name().equalsIgnoreCase("COLUMNS")
        && !call.arguments().isEmpty()
        && call.arguments().stream().allMatch(Identifier.class::isInstance);
  }

  /** What {@code column.*} stands for, by the names of the tuple's elements. */
  private List<Map.Entry<String, Aliased>> elementsOfColumn(String column) {
    DataType type = source.types().get(column);
    if (type == null || !type.bare().isTuple() || aliases.containsKey(column)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_IDENTIFIER,
          "%s.*: there is no table, and no column of tuples, named %s here",
          column,
          column);
    }
    return new TupleExpansion(Identifier.of(column), Optional.of(column))
        .elements(type).stream()
            .map(one -> Map.entry(one.alias().substring(column.length() + 1), one))
            .toList();
  }

  private List<Expression> elements(TupleExpansion expansion) {
    if (!bound.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "untuple in a lambda is not supported; read the elements with tupleElement");
    }
    Expression tuple = Trees.withEmptySets(resolve(expansion.tuple()));
    ExpressionCompiler compiler = subqueries.compiler(source.types());
    List<Aliased> elements =
        expansion.elements(ResultTypes.of(tuple, compiler).orElseGet(() -> compiler.typeOf(tuple)));
    elements.forEach(element -> alias(element.alias(), element.inner()));
    return List.copyOf(elements);
  }

  /** A column with the functions of APPLY around it. It keeps its alias, which hides nothing. */
  private Expression applied(List<Expression> functions, Aliased column) {
    Expression value = column;
    for (Expression function : functions) {
      Expression argument = value;
      if (function instanceof Lambda lambda) {
        noteSubqueries(lambda.body(), lambda.parameters());
        value =
            ExpressionRewriter.replaceNames(
                lambda.body(),
                name ->
                    lambda.parameters().contains(name.parts().get(0))
                        ? LambdaAliases.subcolumn(argument, name)
                        : name);
        value = AppliedFunctions.named(lambda, argument, value);
      } else if (function instanceof FunctionCall call) {
        value = new FunctionCall(call.name(), call.arguments(), List.of(argument), false);
      } else {
        value = FunctionCall.of(((Identifier) function).name(), argument);
      }
    }
    return value;
  }

  /** A column of the source. One that an alias hides has its table's name before its own. */
  private Aliased named(String column) {
    if (!aliases.containsKey(column) || source.qualifiers().isEmpty()) {
      return new Aliased(Identifier.of(column), column);
    }
    List<String> parts = new ArrayList<>(source.qualifiers().get(source.qualifiers().size() - 1));
    parts.add(column);
    Identifier qualified = new Identifier(parts);
    return new Aliased(qualified, qualified.name());
  }

  /** An expression as written, but for the names of tables before columns. */
  Expression unqualified(Expression expression) {
    if (expression instanceof Parenthesized parenthesized) {
      return unqualified(parenthesized.inner());
    }
    if (expression instanceof FunctionCall call) {
      return new FunctionCall(
          call.name(),
          call.parameters(),
          call.arguments().stream().map(this::unqualified).toList(),
          call.operator());
    }
    if (expression instanceof Expression.Over over) {
      return over.withChildren(this::unqualified);
    }
    if (expression instanceof Identifier name && byAlias(name).isPresent()) {
      return unqualified(byAlias(name).orElseThrow());
    }
    if (source instanceof JoinedRelation joined && expression instanceof Identifier identifier) {
      return joined.shown(identifier, aliases.keySet());
    }
    return expression instanceof Identifier identifier
        ? withoutQualifier(identifier)
            .filter(
                rest ->
                    !aliases.containsKey(rest.name())
                        && !source.types().containsKey(identifier.name()))
            .orElse(identifier)
        : expression;
  }

  /** A name without the table before it, if there is one before it. */
  private Optional<Identifier> withoutQualifier(Identifier identifier) {
    List<String> parts = identifier.parts();
    for (List<String> qualifier : source.qualifiers()) {
      int size = qualifier.size();
      if (parts.size() > size && parts.subList(0, size).equals(qualifier)) {
        Identifier rest = new Identifier(parts.subList(size, parts.size()));
        if (Needed.column(rest, source).isPresent()) {
          return Optional.of(rest);
        }
      }
    }
    return Optional.empty();
  }

  /** An item that {@code *} gave: the column itself, whatever aliases there are. */
  Expression resolveItem(Expression item) {
    if (item instanceof Aliased aliased) {
      boolean before = inReplacement;
      inReplacement |= aliased.equals(replaced.get(aliased.alias()));
      within.push(aliased.alias());
      try {
        return resolve(aliased.inner());
      } finally {
        inReplacement = before;
        within.pop();
      }
    }
    return resolve(item);
  }

  /**
   * An expression of columns and constants.
   *
   * @throws EngineException UNKNOWN_IDENTIFIER, NOT_IMPLEMENTED
   */
  public Expression resolve(Expression expression) {
    subqueries.elements().add(expression, !within.isEmpty());
    if (expression instanceof Literal) {
      return expression;
    }
    if (expression instanceof Parenthesized parenthesized) {
      return resolve(parenthesized.inner());
    }
    if (expression instanceof Aliased aliased) {
      return resolveItem(aliased);
    }
    Optional<Expression> standard = StandardNames.call(expression, this::isName);
    if (standard.isPresent()) {
      return resolve(standard.get());
    }
    if (expression instanceof Identifier identifier) {
      Expression value = identifier(identifier);
      return bound.isEmpty() ? value : RandomAliases.marked(value);
    }
    Optional<Expression> wrapped = respectingNulls(expression);
    if (wrapped.isPresent()) {
      return resolve(wrapped.get());
    }
    if (expression instanceof FunctionCall call) {
      Optional<Expression> ofSession = subqueries.ofSession(call);
      if (ofSession.isPresent() || !ExpressionCompiler.deterministic(call.name())) {
        subqueries.dependOnStatement();
      }
      if (QueryKeys.ENABLE_NAMED_COLUMNS_IN_FUNCTION_TUPLE.in(subqueries.settings())
          && namedTuples.concerns(call)) {
        if (subqueries.isForShards()) {
          throw NamedTuples.refusedOnShards();
        }
        return NamedTuples.named(
            call(call),
            call.arguments().stream()
                .flatMap(one -> expand(one).stream())
                .map(one -> one instanceof Literal ? "" : ColumnNames.of(unqualified(one)))
                .toList(),
            this::declaredType);
      }
      return ofSession.orElseGet(
          () -> corrected(membership(call, withNeededConstants(call(call)))));
    }
    if (expression instanceof Subquery subquery) {
      return scoped(subquery, () -> subquery(subquery));
    }
    if (expression instanceof Lambda lambda) {
      return lambda(lambda);
    }
    if (expression instanceof Expression.Over over) {
      FunctionCall function = StandardCalls.of(over.function()).orElse(over.function());
      return new Expression.Over(
          withArguments(function, AggregateFunctions.known(function.name())),
          WindowAnalyzer.complete(over.window(), windows).withExpressions(this::resolve));
    }
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s stands for several columns, which is supported only as an item of SELECT",
        expression.text());
  }

  /** Whether this SELECT or one around it gives a name a meaning. */
  private boolean isName(Identifier name) {
    return bound.containsKey(name.name())
        || knows(name)
        || nested(name.parts()).isPresent()
        || outer.resolve(name, false).filter(value -> !value.equals(name)).isPresent();
  }

  /** A resolved call, or the comparisons that it stands for if it is an IN with columns. */
  @SuppressWarnings("ReferenceEquality")
  private Expression membership(FunctionCall written, Expression resolved) {
    if (!Memberships.isIn(written) || written.arguments().size() != 2) {
      return resolved;
    }
    Expression compared = memberships().in(resolved);
    if (compared == resolved) {
      Expression matched =
          resolved instanceof FunctionCall in && Memberships.isIn(in)
              ? subqueries.matchingNulls(in, source.types())
              : resolved;
      return matched == resolved ? resolved : counted(matched);
    }
    if (written.arguments().get(1).bare() instanceof Identifier name
        && name.parts().size() == 1
        && !hidesTable(((FunctionCall) resolved).arguments().get(1))
        && subqueries.knows(TableName.of(name.name()))) {
      throw EngineException.of(
          ErrorCode.AMBIGUOUS_IDENTIFIER,
          "%s after IN names both a column and a table; write = for the column, or a"
              + " subquery for the table",
          name.text());
    }
    return counted(compared);
  }

  /** Counts comparisons that repeat an operand, because nested ones double at each level. */
  private Expression counted(Expression expanded) {
    subqueries.elements().add(expanded, true);
    expanded.children().forEach(this::counted);
    return expanded;
  }

  private Optional<DataType> declaredType(Expression resolved) {
    return ResultTypes.declared(Trees.withEmptySets(resolved), subqueries.compiler(source.types()));
  }

  private Memberships memberships() {
    return new Memberships(
        part -> ResultTypes.of(Trees.withEmptySets(part), subqueries.compiler(source.types())),
        source.types().keySet(),
        subqueries.settings());
  }

  /**
   * Gives a call the constants of the subquery in FROM if it fails with their columns. Other calls
   * keep the columns, because a constant can change the type of a result.
   */
  private Expression withNeededConstants(Expression call) {
    if (!constantColumns.occurIn(call) || subqueries.typeOf(call, source.types()).isPresent()) {
      return call;
    }
    Expression written = constantColumns.writtenOut(call);
    return subqueries.typeOf(written, source.types()).isPresent() ? written : call;
  }

  /** An aggregate function skips NULL, but no tuple that holds it. */
  private static Optional<Expression> respectingNulls(Expression expression) {
    Expression called = expression instanceof Expression.Over over ? over.function() : expression;
    if (!(called instanceof FunctionCall call)
        || !call.name().endsWith("ulls")
        || call.arguments().size() != 1
        || !RESPECTING_NULLS.matcher(call.name()).matches()) {
      return Optional.empty();
    }
    FunctionCall ofTuples =
        FunctionCall.of(
            call.name().toLowerCase(Locale.ROOT).contains("last") ? "anyLast" : "any",
            FunctionCall.of("tuple", call.arguments().get(0)));
    return Optional.of(
        FunctionCall.of(
            "tupleElement",
            expression instanceof Expression.Over over
                ? new Expression.Over(ofTuples, over.window())
                : ofTuples,
            Literal.IntegerLiteral.of(1)));
  }

  /** Whether a name means a column even if its first part is an alias. */
  private boolean prefersColumn(Identifier name) {
    return (name.parts().size() > 1
            || QueryKeys.PREFER_COLUMN_NAME_TO_ALIAS.in(subqueries.settings()))
        && column(name).isPresent();
  }

  /** Parameters that hide a column or an alias get names of their own. */
  private Expression lambda(Lambda lambda) {
    Map<String, String> outer = Map.copyOf(bound);
    List<String> parameters = new ArrayList<>();
    for (String parameter : lambda.parameters()) {
      String free = parameter;
      while (ExpressionRewriter.hides(free, source.types().keySet())
          || parameters.contains(free)
          || aliases.containsKey(free)
          || outer.containsValue(free)) {
        free += "'";
      }
      parameters.add(free);
    }
    for (int i = 0; i < parameters.size(); i++) {
      bound.put(lambda.parameters().get(i), parameters.get(i));
    }
    lambdas.push(lambda);
    try {
      return new Lambda(
          parameters,
          resolve(LambdaAliases.body(lambda, this::prefersColumn, subqueries.elements())));
    } finally {
      lambdas.pop();
      bound.clear();
      bound.putAll(outer);
    }
  }

  /**
   * Resolves the expression of an alias. The parameters of lambdas around the alias's use apply
   * only to the names that mean nothing else.
   */
  private Expression unbound(Expression expression) {
    Map<String, String> outer = Map.copyOf(bound);
    Map<String, String> before = aroundAlias;
    aroundAlias = new HashMap<>(before);
    aroundAlias.putAll(outer);
    bound.clear();
    try {
      return resolve(expression);
    } finally {
      aroundAlias = before;
      bound.putAll(outer);
    }
  }

  /** An SQL function may use the parameters of a lambda around it if they hide no other name. */
  private boolean keepsParameters(FunctionCall call, Expression expanded) {
    return expanded instanceof FunctionCall renamed
        && renamed.name().equals(call.name())
        && FunctionCatalog.ordinary(call.name())
        && call.arguments().get(0).bare() instanceof Lambda lambda
        && lambda.parameters().stream()
            .map(Identifier::of)
            .noneMatch(
                name ->
                    knows(name)
                        || ExpressionRewriter.hides(name.name(), source.types().keySet())
                        || source.qualifiers().contains(name.parts())
                        || outer.resolve(name, false).isPresent());
  }

  private Expression call(FunctionCall call) {
    Optional<Expression> body = subqueries.objects().expanded(call);
    if (body.isPresent() && !keepsParameters(call, body.get())) {
      collect(body.get()); // the aliases by which its subqueries read arguments
      return resolve(body.get());
    }
    Optional<FunctionCall> standard = StandardCalls.of(call);
    if (standard.isPresent()) {
      return resolve(standard.get());
    }
    List<Expression> arguments = call.arguments();
    Optional<Expression> quantified =
        Memberships.quantified(call)
            .filter(any -> subqueries.objects().expanded((FunctionCall) arguments.get(1)).isEmpty())
            .flatMap(
                array -> memberships().compared(call, resolve(arguments.get(0)), resolve(array)));
    if (quantified.isPresent()) {
      return counted(quantified.get());
    }
    if (Functions.has(call.name(), Trait.LOOKUP) && !arguments.isEmpty()) {
      boolean named =
          arguments.get(0).bare() instanceof Identifier name && !aliases.containsKey(name.name());
      return withArguments(
          subqueries.objects().bound(call, named ? arguments.get(0) : resolve(arguments.get(0))));
    }
    if (Functions.has(call.name(), Trait.TAKES_SET) && arguments.size() == 2) {
      Expression left = resolve(arguments.get(0));
      Optional<Expression> set;
      try {
        set = set(arguments.get(1), left);
      } catch (OuterNames.Correlated e) {
        if (subqueries.isForShards()) {
          throw e; // the query is planned again, to run on this server
        }
        if (!(arguments.get(1).bare() instanceof Subquery rows)
            || !Memberships.isIn(call)
            || subqueries.isRewritten()) {
          throw Unnesting.refused("after IN");
        }
        if (memberships().matchesNull(left)) {
          throw NullMembers.refused("a correlated subquery beside a Nullable value");
        }
        return memberships()
            .result(call.name(), left, scoped(rows, () -> correlatedIn(left, rows)));
      }
      if (set.isPresent()) {
        return FunctionCall.of(call.name(), left, set.get());
      }
      return new FunctionCall(
          call.name(), call.parameters(), List.of(left, resolve(arguments.get(1))), false);
    }
    if (WindowPlan.needsWindow(call.name())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s is a window function; it needs OVER", call.name());
    }
    FunctionCall resolved = withArguments(call);
    if (call.name().equalsIgnoreCase("CAST")
        && resolved.arguments().size() == 2
        && resolved.arguments().get(1) instanceof Literal.StringLiteral type
        && type.value().contains("Variant")) {
      VariantTypes.refuseSuspicious(Parser.type(type.value()), subqueries.settings());
    }
    // Another server knows a function by its name.
    return subqueries.isRewritten() ? resolved : SubcolumnCalls.flattened(resolved, source.types());
  }

  /**
   * The call for a subcolumn; for another server its name, by which ClickHouse reads only that
   * path.
   */
  private Expression subcolumn(Expression call) {
    return subqueries.isRewritten()
        ? SubcolumnCalls.asNames(call, source.types()::containsKey)
        : call;
  }

  private FunctionCall withArguments(FunctionCall call) {
    boolean before = inAggregate;
    boolean aggregates = AggregateFunctions.known(call.name());
    inAggregate |= aggregates;
    try {
      return withArguments(call, aggregates);
    } finally {
      inAggregate = before;
    }
  }

  private FunctionCall withArguments(FunctionCall call, boolean aggregates) {
    List<Expression> arguments = call.arguments();
    boolean counts = aggregates && call.name().matches("(?i)count(?!Distinct).*");
    List<Expression> resolved = new ArrayList<>();
    for (Expression argument : arguments) {
      if (argument instanceof Asterisk && counts) {
        continue;
      }
      if (argument instanceof Asterisk
          || argument instanceof Columns
          || listsColumns(argument)
          || TupleExpansion.of(argument).isPresent()) {
        boolean inScope = usesParameter(argument);
        expand(argument)
            .forEach(column -> resolved.add(inScope ? resolveItem(column) : unbound(column)));
      } else {
        resolved.add(resolve(argument));
      }
    }
    List<Expression> parameters = call.parameters().stream().map(this::resolve).toList();
    FunctionCall made = new FunctionCall(implementation(call.name()), parameters, resolved, false);
    if (aggregates && QueryKeys.AGGREGATE_FUNCTIONS_NULL_FOR_EMPTY.in(subqueries.settings())) {
      made = EmptyAggregates.orNull(made, this::declaredType);
    }
    return aggregates ? FunctionRules.ofAggregate(made, source, subqueries) : made;
  }

  /** Whether the REPLACE or APPLY of a {@code *} names the parameter of a lambda around it. */
  private boolean usesParameter(Expression item) {
    return item instanceof Columns columns
        && Stream.concat(columns.replaced().stream(), columns.applied().stream())
            .flatMap(one -> ExpressionRewriter.freeNames(one).stream())
            .anyMatch(name -> bound.containsKey(name.parts().get(0)));
  }

  /** The function that a name stands for under {@code count_distinct_implementation}. */
  private String implementation(String name) {
    if (!name.equalsIgnoreCase("countDistinct")
        || QueryKeys.COUNT_DISTINCT_IMPLEMENTATION.agrees(subqueries.settings(), Map.of())) {
      return name;
    }
    String chosen = QueryKeys.COUNT_DISTINCT_IMPLEMENTATION.in(subqueries.settings());
    if (!AggregateFunctions.known(chosen)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_AGGREGATE_FUNCTION,
          "%s = '%s' does not name an aggregate function; use one such as uniqExact",
          QueryKeys.COUNT_DISTINCT_IMPLEMENTATION,
          chosen);
    }
    return chosen;
  }

  /** See {@link Subqueries#analysedAhead}. */
  Optional<PlanNode> analysedAhead(Subquery subquery) {
    return scoped(subquery, () -> subqueries.analysedAhead(subquery));
  }

  /** The set after IN, if it is a query or a table. */
  private Optional<Expression> set(Expression right, Expression left) {
    if (right.bare() instanceof Subquery subquery && !subquery.exists()) {
      if (subqueries.isForShards() && namesOwnTable(subquery)) {
        throw new OuterNames.Correlated(); // a shard knows the table by another name
      }
      subqueries.dependOnStatement();
      return Optional.of(
          scoped(
              subquery, () -> subqueries.set(subquery, subqueries.subject(left, source.types()))));
    }
    if (right.bare() instanceof Identifier identifier
        && !bound.containsKey(identifier.parts().get(0))
        && identifier.parts().size() <= 2
        && !aliases.containsKey(identifier.name())
        && !source.types().containsKey(identifier.name())) {
      subqueries.dependOnStatement();
      List<String> parts = identifier.parts();
      TableName table =
          parts.size() == 1 ? TableName.of(parts.get(0)) : TableName.of(parts.get(0), parts.get(1));
      // A name of an outer query hides a table too.
      if (subqueries.knows(table)
          && outer.resolve(identifier, true).filter(value -> !value.equals(identifier)).isEmpty()) {
        return set(new Subquery(Trees.all(table), false), left);
      }
    }
    return Optional.empty();
  }

  /** Whether a subquery has a column behind the name of a table that only this SELECT has. */
  private boolean namesOwnTable(Subquery subquery) {
    Set<String> inner = new HashSet<>();
    Set<String> used = new HashSet<>();
    new QueryRewriter() {
      @Override
      protected Select.Source source(Select.Source source, NameScope scope) {
        inner.addAll(namesOf(source));
        return super.source(source, scope);
      }

      @Override
      public Expression expression(Expression part, NameScope scope) {
        if (part instanceof Identifier name
            && name.parts().size() > 1
            && column(name).isPresent()) {
          used.add(name.parts().get(0));
        }
        return super.expression(part, scope);
      }
    }.expression(subquery, NameScope.of(any -> Optional.empty()));
    used.removeAll(inner);
    if (source instanceof DistributedSource shards
        && shards.table().remote() instanceof Select.Source.Table remote) {
      used.remove(remote.name().table()); // each shard can run the subquery
    }
    return tables.stream().flatMap(one -> namesOf(one).stream()).anyMatch(used::contains);
  }

  private static List<String> namesOf(Select.Source source) {
    List<String> names = new ArrayList<>(source.alias().stream().toList());
    if (source instanceof Select.Source.Table table) {
      names.add(table.name().table());
    }
    return names;
  }

  private Optional<Identifier> column(Identifier identifier) {
    if (source instanceof JoinedRelation joined) {
      return joined.resolve(identifier);
    }
    if (source.types().containsKey(identifier.name())) {
      return Optional.of(Identifier.of(identifier.name()));
    }
    return withoutQualifier(identifier)
        .map(
            plain -> source.types().containsKey(plain.name()) ? Identifier.of(plain.name()) : plain)
        .or(() -> Needed.column(identifier, source).map(name -> identifier));
  }

  /** A Nested structure as a whole: the arrays that it is stored as, in one of named tuples. */
  private Optional<Expression> nested(List<String> parts) {
    int last = parts.size() - 1;
    if (last > 0 && !source.qualifiers().contains(parts.subList(0, last))) {
      return Optional.empty();
    }
    String prefix = parts.get(last) + ".";
    List<Expression> arrays = new ArrayList<>();
    List<DataType.Element> elements = new ArrayList<>();
    Map<String, String> inPlan = new LinkedHashMap<>();
    if (source instanceof JoinedRelation joined) {
      Optional<Map<String, String>> members =
          joined.elementOfNested(parts.subList(0, last), parts.get(last));
      if (members.isPresent()) {
        return members.map(this::tuple);
      }
      inPlan.putAll(joined.arraysOf(parts.subList(0, last), parts.get(last)));
    } else {
      source.visible().forEach(column -> inPlan.put(column.name(), column.name()));
    }
    for (Map.Entry<String, String> column : inPlan.entrySet()) {
      String name = column.getKey();
      if (name.startsWith(prefix)
          && source.types().get(column.getValue()) instanceof DataType.ArrayType array) {
        arrays.add(Identifier.of(column.getValue()));
        elements.add(
            new DataType.Element(Optional.of(name.substring(prefix.length())), array.element()));
      }
    }
    if (arrays.isEmpty()) {
      return Optional.empty();
    }
    DataType type = new DataType.ArrayType(new DataType.TupleType(elements));
    return Optional.of(
        FunctionCall.of(
            "CAST",
            FunctionCall.of("arrayZip", arrays.toArray(Expression[]::new)),
            new Literal.StringLiteral(type.text())));
  }

  /** A named tuple of columns, which are given by the names of its elements. */
  private Expression tuple(Map<String, String> members) {
    List<DataType.Element> elements = new ArrayList<>();
    members.forEach(
        (name, column) ->
            elements.add(new DataType.Element(Optional.of(name), source.types().get(column))));
    return FunctionCall.of(
        "CAST",
        FunctionCall.of(
            "tuple", members.values().stream().map(Identifier::of).toArray(Expression[]::new)),
        new Literal.StringLiteral(new DataType.TupleType(elements).text()));
  }

  private boolean isReplaced(String name) {
    return replaced.containsKey(name) && !inReplacement && !within.contains(name);
  }

  /**
   * The value of a name with dots that begins with an alias.
   *
   * @param isColumn whether the name also means a column. That counts if the alias lacks the part
   */
  private Optional<Expression> subcolumnOfAlias(Identifier identifier, boolean isColumn) {
    List<String> parts = identifier.parts();
    String first = parts.get(0);
    if (parts.size() == 1
        || !isAlias(first)
        || isColumn
            && (source.types().containsKey(identifier.name())
                || source.qualifiers().stream().anyMatch(one -> one.indexOf(first) == 0))) {
      return Optional.empty();
    }
    Expression whole = unbound(Identifier.of(first));
    if (isColumn
        && (column(Identifier.of(first)).filter(whole::equals).isPresent()
            || ResultTypes.of(whole, subqueries.compiler(source.types()))
                .flatMap(type -> subqueries.typeOf(identifier, Map.of(first, type)))
                .isEmpty())) {
      return Optional.empty();
    }
    String rest = identifier.name().substring(first.length() + 1);
    return Optional.of(
        subqueries.typeOf(whole, source.types()).map(SubcolumnCalls::applyTo).orElse(true)
            ? subcolumn(SubcolumnCalls.flattened(SubcolumnCalls.of(whole, rest), source.types()))
            : subqueries.compiler(source.types()).subcolumns(whole, rest, identifier));
  }

  private Expression identifier(Identifier identifier) {
    String name = identifier.name();
    if (bound.containsKey(identifier.parts().get(0))) {
      List<String> parts = new ArrayList<>(identifier.parts());
      parts.set(0, bound.get(parts.get(0)));
      return new Identifier(parts);
    }
    if (aliases.containsKey(name)
        && !within.contains(name)
        && !((QueryKeys.PREFER_COLUMN_NAME_TO_ALIAS.in(subqueries.settings())
                // Aggregate functions cannot be nested, so only the column can be meant.
                || inAggregate && StandardCalls.aggregates(aliases.get(name)))
            && column(identifier).isPresent())) {
      within.push(name);
      try {
        return unbound(aliases.get(name));
      } finally {
        within.pop();
      }
    }
    Optional<Identifier> column = column(identifier);
    if (column.isPresent() && isReplaced(name)) {
      return unbound(replaced.get(name));
    }
    Optional<Expression> ofAlias = subcolumnOfAlias(identifier, column.isPresent());
    if (ofAlias.isPresent()) {
      return ofAlias.get();
    }
    if (column.isPresent() || constants.containsKey(identifier)) {
      Identifier found = column.orElse(identifier);
      return SubcolumnCalls.ofName(found, source.types())
          .map(this::subcolumn)
          .orElse(constants.getOrDefault(found, found));
    }
    List<String> parts = identifier.parts();
    if (parts.stream().anyMatch(part -> part.contains("."))) {
      // ClickHouse quotes a subcolumn's name with that of its column: t.`j.a`.
      Identifier split = new Identifier(List.of(name.split("\\.", -1)));
      Optional<Expression> call =
          column(split).flatMap(found -> SubcolumnCalls.ofName(found, source.types()));
      if (call.isPresent()) {
        return subcolumn(call.get());
      }
    }
    Optional<Expression> around = nested(parts);
    if (around.isEmpty()) {
      try {
        around = outer.resolve(identifier, false).or(() -> byAlias(identifier).map(this::unbound));
      } finally {
        if (around.filter(Placeholders::isValue).isEmpty()) {
          subqueries.dependOnStatement();
        }
      }
    }
    if (around.isPresent()) {
      return around.get();
    }
    if (aroundAlias.containsKey(parts.get(0))) {
      return Expressions.renamed(
          identifier, Map.of(parts.get(0), Identifier.of(aroundAlias.get(parts.get(0)))));
    }
    throw EngineException.of(
        ErrorCode.UNKNOWN_IDENTIFIER,
        "unknown column %s; there are %s",
        identifier.text(),
        source.visible().size() > 20 || !subqueries.showsColumns()
            ? source.visible().size() + " columns"
            : source.visible().stream().map(OutputColumn::name).collect(Collectors.joining(", ")));
  }
}
