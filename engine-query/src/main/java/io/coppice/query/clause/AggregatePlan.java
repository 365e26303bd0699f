package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.SharedStates;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.AddedCounts;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.GroupRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.Subtotals;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;

/** The groups of a SELECT: its keys, and the aggregate functions found in its expressions. */
public final class AggregatePlan {
  private final Context context;
  private final ExpressionCompiler compiler;
  private final List<Expression> keys;
  private final List<OutputColumn> keyColumns = new ArrayList<>();
  private final List<TypedExpression> compiledKeys = new ArrayList<>();
  private final Map<Expression, String> names = new LinkedHashMap<>();
  private final List<GroupRows.Aggregate> aggregates = new ArrayList<>();

  /** The arguments of each aggregate, as they are written. */
  private final List<List<Expression>> written = new ArrayList<>();

  private final Map<String, DataType> types = new LinkedHashMap<>();

  /**
   * @param source types of the columns that are read
   * @param keys resolved
   */
  public AggregatePlan(Context context, Map<String, DataType> source, List<Expression> keys) {
    this.context = context;
    this.compiler = context.compiler(source);
    this.keys = List.copyOf(keys);
    for (Expression key : keys) {
      if (names.containsKey(key)) {
        continue;
      }
      refuseAggregates(key, "GROUP BY");
      TypedExpression compiled = compiler.compile(key);
      OutputColumn column = new OutputColumn(free(keyName(key)), compiled.declaredType());
      compiledKeys.add(compiled);
      keyColumns.add(column);
      names.put(key, column.name());
      types.put(column.name(), column.type());
    }
  }

  /** Whether an aggregate function is in a resolved expression. */
  public static boolean in(Expression expression) {
    return expression instanceof FunctionCall call && AggregateFunctions.known(call.name())
        || expression.children().stream().anyMatch(AggregatePlan::in);
  }

  /** Whether a call is one of an aggregate function. */
  public static boolean aggregates(FunctionCall call) {
    return AggregateFunctions.known(call.name());
  }

  /** Refuses aggregate functions where they have no meaning. */
  public static void refuseAggregates(Expression expression, String where) {
    WindowAnalyzer.refuse(expression, where);
    if (in(expression)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "%s: an aggregate function is not allowed in %s; use HAVING, or aggregate in a subquery",
          expression.text(),
          where);
    }
  }

  /** The name of a key's column, which must not be taken for an outer value itself. */
  static String keyName(Expression key) {
    return Placeholders.isName(key) ? "outer value" : ColumnNames.of(key);
  }

  private String free(String name) {
    String free = name;
    for (int i = 1; types.containsKey(free); i++) {
      free = name + " " + i;
    }
    return free;
  }

  /**
   * A resolved expression over the groups: keys and aggregates are columns by now.
   *
   * @throws EngineException NOT_AN_AGGREGATE for a column that has many values in a group
   */
  public Expression rewrite(Expression expression) {
    String known = names.get(expression);
    if (known != null) {
      return Identifier.of(known);
    }
    if (expression instanceof Identifier identifier) {
      if (ExpressionRewriter.isParameter(identifier) || Placeholders.isName(identifier)) {
        return identifier;
      }
      throw EngineException.of(
          ErrorCode.NOT_AN_AGGREGATE,
          "column %s is neither in GROUP BY nor in an aggregate function; add it to GROUP"
              + " BY, or wrap it in any()",
          identifier.text());
    }
    if (!(expression instanceof FunctionCall call)) {
      return ExpressionRewriter.withScopedChildren(expression, this::rewrite);
    }
    if (AggregateFunctions.known(call.name())) {
      if (ExpressionRewriter.freeNames(call).stream().anyMatch(ExpressionRewriter::isParameter)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_IDENTIFIER,
            "aggregate function %s cannot use the parameter of a lambda around it; aggregate"
                + " in a subquery first",
            call.name());
      }
      return Identifier.of(aggregate(call));
    }
    try {
      return new FunctionCall(
          call.name(),
          call.parameters(),
          call.arguments().stream().map(this::rewrite).toList(),
          false);
    } catch (EngineException e) {
      throw e.code() == ErrorCode.NOT_AN_AGGREGATE && !Placeholders.isCall(call)
          ? unknownFunction(call).orElse(e)
          : e;
    }
  }

  /** The error for a call of an unknown name, which may be meant as an aggregate function. */
  private Optional<EngineException> unknownFunction(FunctionCall call) {
    try {
      compiler.compile(FunctionCall.of(call.name()));
      return Optional.empty();
    } catch (EngineException e) {
      return Optional.of(e).filter(error -> error.code() == ErrorCode.UNKNOWN_FUNCTION);
    }
  }

  /** A call as an aggregate function over the rows. */
  public GroupRows.Aggregate resolved(FunctionCall call) {
    aggregate(call);
    return aggregates.get(aggregates.size() - 1);
  }

  private String aggregate(FunctionCall call) {
    call.arguments().forEach(argument -> refuseAggregates(argument, call.name()));
    FunctionCall plain = withTextArgument(call);
    List<TypedExpression> arguments = plain.arguments().stream().map(compiler::compile).toList();
    List<Object> parameters = new ArrayList<>();
    for (Expression parameter : plain.parameters()) {
      parameters.add(
          AggregateFunctions.parameter(parameter)
              .orElseGet(() -> QueryConstants.count(context, call.name(), parameter)));
    }
    AggregateFunctions.Resolved function =
        AggregateFunctions.withParameters(
            call.name(), parameters, arguments.stream().map(TypedExpression::type).toList());
    if (ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings())) {
      function = function.allowingWrappedAverages();
    }
    String name = free(ColumnNames.of(call));
    aggregates.add(
        new GroupRows.Aggregate(
            name,
            function,
            function.name().equals("count") && !Effects.hasSideEffect(call) && !readsFormerTypes()
                ? counted(arguments)
                : arguments));
    written.add(
        aggregates.get(aggregates.size() - 1).arguments().isEmpty()
            ? List.of()
            : plain.arguments());
    names.put(call, name);
    types.put(name, function.type());
    return name;
  }

  /** groupConcat takes any value as its text, and its delimiter also as a second argument. */
  static FunctionCall withTextArgument(FunctionCall call) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    if (!call.name().matches("(?i)group_?concat(Distinct|If)*") || arguments.isEmpty()) {
      return call;
    }
    List<Expression> parameters = new ArrayList<>(call.parameters());
    if (arguments.size() > 1 && arguments.get(1) instanceof Literal.StringLiteral) {
      parameters.subList(0, Math.min(1, parameters.size())).clear();
      parameters.add(0, arguments.remove(1));
    }
    arguments.set(0, FunctionCall.of("toString", arguments.get(0)));
    return new FunctionCall(call.name(), parameters, arguments, false);
  }

  /** In those types, only reading a field of a file shows whether it is NULL. */
  private boolean readsFormerTypes() {
    return context.formats().is(FormatSetting.FORMER_INFERENCE)
        || context.formats().formerTypes().filter(met -> met.isUsed() && met.differs()).isPresent();
  }

  /** The arguments that count has to read: none if its argument is never NULL. */
  private static List<TypedExpression> counted(List<TypedExpression> arguments) {
    return arguments.stream().noneMatch(argument -> argument.type().storage().nullable())
        ? List.of()
        : arguments;
  }

  /** The aggregates, of which those that can read the states of another keep none. */
  private List<GroupRows.Aggregate> sharing() {
    List<GroupRows.Aggregate> shared = new ArrayList<>(aggregates);
    BitSet owners = new BitSet();
    BitSet readers = new BitSet();
    for (int i = aggregates.size() - 1; i >= 0; i--) {
      for (int owner = 0; owner < aggregates.size() && !owners.get(i) && !readers.get(i); owner++) {
        if (owner != i && !readers.get(owner) && follows(i, owner)) {
          GroupRows.Aggregate own = aggregates.get(i);
          shared.set(
              i,
              new GroupRows.Aggregate(
                  own.name(), SharedStates.reading(own.function(), owner), List.of()));
          owners.set(owner);
          readers.set(i);
        }
      }
    }
    return shared;
  }

  private boolean follows(int reader, int owner) {
    List<Expression> all = written.get(owner);
    int further = all.size() - written.get(reader).size();
    return further >= 0
        && all.subList(further, all.size()).equals(written.get(reader))
        && (further == 0 || countsRowsOf(aggregates.get(reader), aggregates.get(owner), further))
        && SharedStates.follows(
            aggregates.get(reader).function(),
            aggregates.get(owner).function(),
            context.allocator());
  }

  /**
   * Only a count ignores the owner's further arguments, and only if no NULL in them skips a row.
   */
  private static boolean countsRowsOf(
      GroupRows.Aggregate reader, GroupRows.Aggregate owner, int further) {
    return reader.function().name().startsWith("count")
        && owner.arguments().stream()
            .limit(further)
            .map(TypedExpression::type)
            .noneMatch(
                type -> type.contains(one -> one.storage().nullable() || one.isVariantOrDynamic()));
  }

  /** Columns after grouping, those found so far. */
  public Map<String, DataType> types() {
    return types;
  }

  /** Whether nothing but the number of rows is asked. */
  boolean onlyCounts() {
    return keys.isEmpty()
        && !aggregates.isEmpty()
        && aggregates.stream()
            .allMatch(a -> a.function().name().equals("count") && a.arguments().isEmpty());
  }

  /** The names of the columns that keys and aggregates read. */
  public List<String> columns() {
    List<String> columns = new ArrayList<>();
    compiledKeys.forEach(key -> columns.addAll(key.columns()));
    aggregates.forEach(a -> a.arguments().forEach(arg -> columns.addAll(arg.columns())));
    return columns.stream().distinct().toList();
  }

  /** Threads compute the runs of the input in any order. */
  private boolean dependsOnRowOrder(Optional<Expression> where) {
    return Stream.of(keys.stream(), written.stream().flatMap(List::stream), where.stream())
        .flatMap(all -> all)
        .anyMatch(Effects::dependsOnRowOrder);
  }

  /** The groups of a source's rows for which a condition holds. */
  public Rows open(Source source, Optional<Expression> where) throws IOException {
    List<GroupRows.Aggregate> shared = sharing();
    GroupResources resources = context.groupResources();
    boolean counting = where.isPresent() && onlyCounts();
    boolean concurrent = !dependsOnRowOrder(where);
    Rows input =
        concurrent ? source.openWhole(columns(), where, counting) : source.open(columns(), where);
    long counted = input.unreadRowCount();
    GroupRows.States all =
        concurrent
            ? GroupRows.ofRowsInAnyOrder(input, compiledKeys, shared, resources)
            : GroupRows.ofRows(input, compiledKeys, shared, resources);
    Rows rows = new GroupRows(all, keyColumns, shared);
    return counted > 0 ? new AddedCounts(rows, counted) : rows;
  }

  /**
   * The groups of all grouping sets, from the finest; empty if they cannot be had so. The arguments
   * are those of {@link Subtotals}.
   */
  public Optional<Rows> openSubtotals(
      Source source,
      List<TypedExpression> finestKeys,
      List<List<Integer>> sets,
      UnaryOperator<Rows> repeating,
      Meter meter)
      throws IOException {
    List<GroupRows.Aggregate> shared = sharing();
    Subtotals subtotals =
        new Subtotals(
            finestKeys, compiledKeys, shared, sets, repeating, meter, context.allocator());
    if (!subtotals.merges()) {
      return Optional.empty();
    }
    GroupResources resources = context.groupResources();
    Rows input = source.openWhole(List.of(), Optional.empty(), false);
    return Optional.of(new GroupRows(subtotals.over(input, resources), keyColumns, shared));
  }

  /** The groups of a table's rows, which are read in the order of some of the keys. */
  public Rows openInOrder(Source source, Optional<Expression> where, ReadOrder order)
      throws IOException {
    List<GroupRows.Aggregate> shared = sharing();
    List<String> read = columns();
    GroupResources resources = context.groupResources();
    Rows rows = source.openOrdered(read, where, order);
    return new GroupRows(
        GroupRows.ofSortedRows(rows, order.keysAmong(read), compiledKeys, shared, resources),
        keyColumns,
        shared);
  }

  /** The one group of rows of which only the number is asked. */
  public Rows counted(long rowCount) {
    List<OutputColumn> columns =
        aggregates.stream().map(a -> new OutputColumn(a.name(), PlainType.UINT64)).toList();
    List<FieldVector> vectors = Batches.vectors(columns, context.allocator());
    for (FieldVector vector : vectors) {
      ((UInt8Vector) vector).setSafe(0, rowCount);
      vector.setValueCount(1);
    }
    return new FixedRows(columns, vectors, 1);
  }

  /** Adds the calls of aggregate functions in an expression. */
  public static void collectAggregates(Expression expression, Set<FunctionCall> calls) {
    if (expression instanceof FunctionCall call && aggregates(call)) {
      calls.add(call);
    } else {
      expression.children().forEach(child -> collectAggregates(child, calls));
    }
  }
}
