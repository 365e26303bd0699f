package io.coppice.replicated.znode;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.replicated.znode.MetadataText.Line;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What 18.16.1 lacks to follow an ALTER or a mutation, in words. That server cannot skip what it
 * does not understand: it takes no more inserts, or does not start again. So types, functions and
 * forms are judged by what it is known to have. Not thread-safe.
 */
public final class ClassicGaps {
  private static final Set<PlainType> PLAIN_TYPES =
      EnumSet.of(
          PlainType.UINT8,
          PlainType.UINT16,
          PlainType.UINT32,
          PlainType.UINT64,
          PlainType.INT8,
          PlainType.INT16,
          PlainType.INT32,
          PlainType.INT64,
          PlainType.FLOAT32,
          PlainType.FLOAT64,
          PlainType.STRING,
          PlainType.DATE,
          PlainType.UUID);

  /** Those whose states have the same bytes there. */
  private static final Set<String> AGGREGATES =
      Set.of(
          "any",
          "anyLast",
          "argMax",
          "argMin",
          "avg",
          "count",
          "groupArray",
          "groupBitAnd",
          "groupBitOr",
          "groupBitXor",
          "max",
          "min",
          "sum",
          "uniq",
          "uniqExact");

  private static final int MAX_DECIMAL_DIGITS = 38;

  private final Set<String> found = new LinkedHashSet<>();

  private ClassicGaps() {}

  /** Those of a new definition that the one before it had not. */
  public static List<String> ofAlter(TableSchema before, TableSchema after) {
    Set<String> gaps = of(after);
    gaps.removeAll(of(before));
    if (!new MetadataText(before.metadata())
        .same(Line.SAMPLING_EXPRESSION, new MetadataText(after.metadata()))) {
      gaps.add("a way to change SAMPLE BY");
    }
    return List.copyOf(gaps);
  }

  /** Those of the expressions of UPDATE and DELETE; other commands are not looked at. */
  public static List<String> ofMutation(List<Column> columns, List<Alter.Command> commands) {
    ClassicGaps gaps = new ClassicGaps();
    Map<String, DataType> types = types(columns);
    for (Alter.Command command : commands) {
      if (command instanceof Alter.Delete delete) {
        gaps.expression(delete.where(), types, "DELETE");
      } else if (command instanceof Alter.Update update) {
        update.assignments().forEach(set -> gaps.expression(set.expression(), types, "UPDATE"));
        gaps.expression(update.where(), types, "UPDATE");
      }
    }
    return List.copyOf(gaps.found);
  }

  /** Commands without those checks of {@link CorrectedCalls} that 18.16 cannot make. */
  public static List<Alter.Command> unchecked(List<Alter.Command> commands) {
    return commands.stream().map(ClassicGaps::unchecked).toList();
  }

  private static Alter.Command unchecked(Alter.Command command) {
    if (command instanceof Alter.Update update) {
      return new Alter.Update(
          update.assignments().stream()
              .map(
                  set ->
                      new CreateTable.Assignment(
                          set.column(), CorrectedCalls.unchecked(set.expression())))
              .toList(),
          update.partition(),
          CorrectedCalls.unchecked(update.where()));
    }
    return command instanceof Alter.Delete delete
        ? new Alter.Delete(delete.partition(), CorrectedCalls.unchecked(delete.where()))
        : command;
  }

  private static Set<String> of(TableSchema schema) {
    ClassicGaps gaps = new ClassicGaps();
    List<Column> columns = ColumnsText.read(schema.columns());
    Map<String, DataType> types = types(columns);
    columns.forEach(column -> gaps.column(column, types));
    MetadataText metadata = new MetadataText(schema.metadata());
    CreateTable.SortingKey key = metadata.key(Line.SORTING_KEY);
    key.elements().forEach(element -> gaps.expression(element, types, "ORDER BY"));
    gaps.addIf(key.anyDescending(), "DESC", "ORDER BY");
    CreateTable elements = metadata.elements();
    elements.indexes().forEach(index -> gaps.add("skip indexes", "index " + index.name()));
    elements.projections().forEach(one -> gaps.add("projections", "projection " + one.name()));
    elements.constraints().forEach(one -> gaps.add("constraints", "constraint " + one.name()));
    gaps.addIf(!elements.ttl().isEmpty(), "TTL", "the table");
    return gaps.found;
  }

  private static Map<String, DataType> types(List<Column> columns) {
    return columns.stream()
        .collect(Collectors.toMap(Column::name, column -> column.type().orElseThrow()));
  }

  private void add(String what, String where) {
    found.add(what + " (in " + where + ")");
  }

  private void addIf(boolean lacked, String what, String where) {
    if (lacked) {
      add(what, where);
    }
  }

  /** A comment is no gap: the forms of 18.16 leave it out. */
  private void column(Column column, Map<String, DataType> types) {
    String where = "column " + column.name();
    type(column.type().orElseThrow(), true, where);
    addIf(column.kind() == Column.DefaultKind.EPHEMERAL, "EPHEMERAL", where);
    addIf(!column.codecs().isEmpty(), "CODEC", where);
    addIf(!column.statistics().isEmpty(), "STATISTICS", where);
    addIf(column.ttl().isPresent(), "TTL", where);
    addIf(!column.settings().isEmpty(), "SETTINGS", where);
    column
        .defaults()
        .flatMap(Column.Default::expression)
        .ifPresent(value -> expression(value, types, where));
  }

  /** LowCardinality is experimental there: by default a replica with it cannot be created. */
  private void type(DataType type, boolean outermost, String where) {
    boolean known =
        switch (type.kind()) {
          case NULLABLE, ARRAY, FIXED_STRING, ENUM -> true;
          case TUPLE -> !type.children().isEmpty();
          case DECIMAL -> ((DataType.DecimalType) type).precision() <= MAX_DECIMAL_DIGITS;
          case AGGREGATE -> knownState((DataType.AggregateType) type);
          default -> plain(type); // 18.16.1 gets no new types
        };
    addIf(!known, "the type " + type.text(), where);
    List<DataType> children = known ? type.children() : List.of();
    for (int i = 0; i < children.size(); i++) {
      boolean named =
          type instanceof DataType.TupleType tuple && tuple.elements().get(i).name().isPresent();
      addIf(named && !outermost, "named tuples inside other types", where);
      type(children.get(i), false, where);
    }
  }

  private static boolean knownState(DataType.AggregateType state) {
    return AGGREGATES.contains(state.function())
        && state.version() == 0
        && state.arguments().stream().allMatch(ClassicGaps::plain);
  }

  private static boolean plain(DataType type) {
    return (type instanceof PlainType plain && PLAIN_TYPES.contains(plain)) || type.isDateTime();
  }

  private void expression(Expression expression, Map<String, DataType> types, String where) {
    if (expression instanceof FunctionCall call) {
      call(call, types, where);
    } else if (expression instanceof Expression.Parenthesized brackets) {
      expression(brackets.inner(), types, where);
    } else if (expression instanceof Expression.Identifier name) {
      addIf(
          !types.containsKey(name.name()), "the subcolumn or virtual column " + name.text(), where);
    } else if (expression instanceof Literal) {
      addIf(expression instanceof Literal.BoolLiteral, "the literal " + expression.text(), where);
    } else {
      add("expressions like " + expression.text(), where);
    }
  }

  private void call(FunctionCall call, Map<String, DataType> types, String where) {
    List<Expression> all = call.arguments();
    Optional<Expression.Lambda> lambda =
        all.stream()
            .limit(1)
            .map(Expression::bare)
            .filter(Expression.Lambda.class::isInstance)
            .map(Expression.Lambda.class::cast)
            .findFirst();
    List<Expression> arguments = all.subList(lambda.isPresent() ? 1 : 0, all.size());
    arguments.forEach(argument -> expression(argument, types, where));
    Optional<List<TypedExpression>> typed = compiled(arguments, types);
    lambda.ifPresent(
        given -> expression(given.body(), inside(given, typed.orElse(List.of()), types), where));
    Optional<String> listed = ClassicFunctions.listed(call.name());
    if (listed.isEmpty()) {
      add("the function " + call.name(), where);
    } else if (typed.isPresent()
        && !ClassicFunctions.takes(listed.get(), lambda.isPresent(), typed.get())) {
      add(
          "the function %s of (%s)"
              .formatted(listed.get(), Spelling.list(typed.get(), ClassicGaps::described)),
          where);
    } else if (listed.get().equals("CAST") && arguments.size() == 2) {
      castTo(arguments.get(1), where);
    } else if (compiled(List.of(call), types)
        .filter(one -> hasVariant(one.get(0).type()))
        .isPresent()) {
      add("the function %s of arguments without a common type".formatted(listed.get()), where);
    }
  }

  private static boolean hasVariant(DataType type) {
    return type.kind() == TypeKind.VARIANT
        || type.children().stream().anyMatch(ClassicGaps::hasVariant);
  }

  private static String described(TypedExpression argument) {
    return (argument.constantValue().isPresent() ? "constant " : "") + argument.type().text();
  }

  /** The names that the body of a lambda sees. */
  private static Map<String, DataType> inside(
      Expression.Lambda lambda, List<TypedExpression> arrays, Map<String, DataType> types) {
    Map<String, DataType> inside = new HashMap<>(types);
    for (int i = 0; i < lambda.parameters().size(); i++) {
      inside.put(
          lambda.parameters().get(i),
          i < arrays.size() && arrays.get(i).type().bare() instanceof DataType.ArrayType array
              ? array.element()
              : PlainType.NOTHING);
    }
    return inside;
  }

  /** The name is passed on as it was written, and most other names of a type are newer. */
  private void castTo(Expression target, String where) {
    if (!(target.bare() instanceof Literal.StringLiteral name)) {
      add("CAST to a type that is computed", where);
      return;
    }
    DataType type;
    try {
      type = Parser.type(name.value());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      add("the type " + name.value(), where);
      return;
    }
    type(type, true, where);
    addIf(
        !name.value().replace(" ", "").equals(type.text().replace(" ", ""))
            && !name.value().matches("Decimal(32|64|128)\\(\\d+\\)"),
        "the name %s for %s".formatted(name.value(), type.text()),
        where);
  }

  /** Empty if one is not supported here, which is then a gap by its own name. */
  private static Optional<List<TypedExpression>> compiled(
      List<Expression> expressions, Map<String, DataType> types) {
    try {
      return Optional.of(expressions.stream().map(ExpressionCompiler.of(types)::compile).toList());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }
}
