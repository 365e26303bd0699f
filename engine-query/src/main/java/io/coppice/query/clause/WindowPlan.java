package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Over;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.context.Context;
import io.coppice.query.exec.GroupRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.PartitionTopRows;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import io.coppice.query.exec.WindowCall;
import io.coppice.query.exec.WindowRows;
import io.coppice.query.plan.JoinCondition;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The window functions over one partitioning and order, checked and typed. */
public final class WindowPlan {
  private static final WindowCall.Frame WHOLE =
      new WindowCall.Frame(true, WindowCall.Frame.FIRST, WindowCall.Frame.LAST);
  private static final WindowCall.Frame UP_TO_PEERS =
      new WindowCall.Frame(false, WindowCall.Frame.FIRST, 0);

  private final Context context;
  private final Map<String, DataType> types;
  private final ExpressionCompiler compiler;

  /** The inputs of the sort: the kept columns, then keys and arguments. */
  private final List<TypedExpression> inputs = new ArrayList<>();

  private final List<SortKey> partition = new ArrayList<>();
  private final List<SortKey> order = new ArrayList<>();
  private final List<WindowCall> calls = new ArrayList<>();

  /**
   * @param types of the input's columns
   * @param kept those that go on
   */
  public WindowPlan(
      Context context, Map<String, DataType> types, List<OutputColumn> kept, List<Over> overs) {
    this.context = context;
    this.types = types;
    this.compiler = context.compiler(types);
    kept.forEach(column -> inputs.add(compiler.compile(Identifier.of(column.name()))));
    Window window = overs.get(0).window();
    window
        .partitionBy()
        .forEach(key -> partition.add(new SortKey(partitionKey(key), false, false)));
    for (Window.Order by : window.orderBy()) {
      KeyTypes.ordered(context, by.expression(), compiler.typeOf(by.expression()));
      order.add(new SortKey(key(by.expression()), by.descending(), by.nullsFirst().orElse(false)));
    }
    overs.forEach(over -> calls.add(call(over)));
  }

  /** Whether a function can only be used with OVER. */
  public static boolean needsWindow(String function) {
    return Functions.window(function).isPresent();
  }

  private static WindowCall.Kind kind(FunctionDeclaration function) {
    return switch (function.name()) {
      case "row_number" -> WindowCall.Kind.ROW_NUMBER;
      case "rank" -> WindowCall.Kind.RANK;
      case "denseRank" -> WindowCall.Kind.DENSE_RANK;
      case "percentRank" -> WindowCall.Kind.PERCENT_RANK;
      case "cume_dist" -> WindowCall.Kind.CUME_DIST;
      case "ntile" -> WindowCall.Kind.NTILE;
      case "lag", "lagInFrame" -> WindowCall.Kind.LAG;
      case "lead", "leadInFrame" -> WindowCall.Kind.LEAD;
      case "nth_value" -> WindowCall.Kind.NTH_VALUE;
      default -> throw new AssertionError(function);
    };
  }

  /** The type of a function's values. */
  DataType type(int call) {
    return calls.get(call).type();
  }

  private int input(Expression expression) {
    TypedExpression compiled = compiler.compile(expression);
    for (int i = 0; i < inputs.size(); i++) {
      if (inputs.get(i).equals(compiled)) {
        return i;
      }
    }
    inputs.add(compiled);
    return inputs.size() - 1;
  }

  private int partitionKey(Expression expression) {
    KeyTypes.grouped(context, expression, compiler.typeOf(expression));
    return key(expression);
  }

  private int key(Expression expression) {
    if (!compiler.typeOf(expression).comparable()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "a window can't be ordered by %s, which holds aggregate states; order by"
              + " finalizeAggregation of it",
          expression.text());
    }
    return input(expression);
  }

  private WindowCall call(Over over) {
    FunctionCall function = over.function();
    Optional<WindowCall.Frame> frame =
        over.window().frame().map(written -> frame(written, over.window()));
    WindowCall.Kind kind = Functions.window(function.name()).map(WindowPlan::kind).orElse(null);
    if (kind == null) {
      AggregatePlan one = new AggregatePlan(context, types, List.of());
      GroupRows.Aggregate aggregate = one.resolved(function);
      List<Integer> places =
          aggregate.arguments().isEmpty()
              ? List.of()
              : AggregatePlan.withTextArgument(function).arguments().stream()
                  .map(this::input)
                  .toList();
      return new WindowCall(
          WindowCall.Kind.AGGREGATE,
          Optional.of(aggregate.function()),
          places,
          frame.orElse(UP_TO_PEERS),
          aggregate.function().type());
    }
    return switch (kind) {
      case LAG, LEAD, NTH_VALUE -> picking(kind, function, frame);
      default -> ranking(kind, function, frame);
    };
  }

  private WindowCall ranking(
      WindowCall.Kind kind, FunctionCall function, Optional<WindowCall.Frame> frame) {
    boolean tiles = kind == WindowCall.Kind.NTILE;
    boolean share = kind == WindowCall.Kind.PERCENT_RANK || kind == WindowCall.Kind.CUME_DIST;
    requireCount(function, tiles ? 1 : 0, tiles ? 1 : 0);
    boolean whole =
        frame.map(f -> f.start() == WHOLE.start() && f.end() == WHOLE.end()).orElse(true);
    require(whole || !(tiles || share), function, "its frame must be the whole partition");
    require(!tiles || !order.isEmpty(), function, "it needs ORDER BY");
    require(
        !tiles || compiler.compile(function.arguments().get(0)).constantValue().isPresent(),
        function,
        "its argument must be a constant");
    List<Integer> places = function.arguments().stream().map(one -> number(function, one)).toList();
    return new WindowCall(
        kind, Optional.empty(), places, WHOLE, share ? PlainType.FLOAT64 : PlainType.UINT64);
  }

  private WindowCall picking(
      WindowCall.Kind kind, FunctionCall function, Optional<WindowCall.Frame> frame) {
    boolean nth = kind == WindowCall.Kind.NTH_VALUE;
    boolean inFrame = nth || function.name().length() > "lead".length();
    requireCount(function, nth ? 2 : 1, nth ? 2 : 3);
    List<Expression> arguments = function.arguments();
    DataType given = compiler.typeOf(arguments.get(0));
    DataType type = given instanceof DataType.LowCardinalityType low ? low.inner() : given;
    List<Integer> places = new ArrayList<>(List.of(input(arguments.get(0))));
    Expression distance = arguments.size() > 1 ? arguments.get(1) : Literal.IntegerLiteral.of(1);
    if (type.nullable() && arguments.size() == 2 && compiler.typeOf(distance).nullable()) {
      // No row is so far away, so the result is NULL.
      distance = FunctionCall.of("ifNull", distance, Literal.IntegerLiteral.of(Integer.MAX_VALUE));
    }
    places.add(number(function, distance));
    if (arguments.size() > 2) {
      Optional<DataType> common =
          JoinCondition.common(type, compiler.typeOf(arguments.get(2)), context::compiler);
      require(
          common.equals(Optional.of(type)),
          function,
          "its default must fit the type " + type.text());
      places.add(
          input(FunctionCall.of("CAST", arguments.get(2), new Literal.StringLiteral(type.text()))));
    }
    return new WindowCall(
        kind, Optional.empty(), places, inFrame ? frame.orElse(UP_TO_PEERS) : WHOLE, type);
  }

  private int number(FunctionCall function, Expression argument) {
    DataType type = compiler.typeOf(argument);
    require(type.bare().isNativeInteger(), function, argument.text() + " must be an integer");
    Expression value = FunctionCall.of("toInt64", argument);
    return input(type.nullable() ? ExpressionCompiler.stored(value, PlainType.INT64) : value);
  }

  private static void require(boolean holds, FunctionCall function, String what) {
    if (!holds) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "window function %s: %s", function.name(), what);
    }
  }

  private static void requireCount(FunctionCall function, int least, int most) {
    int count = function.arguments().size();
    require(function.parameters().isEmpty(), function, "it takes no parameters");
    if (count < least || count > most) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "window function %s has %d arguments, expected %d to %d",
          function.name(),
          count,
          least,
          most);
    }
  }

  private WindowCall.Frame frame(Window.Frame written, Window window) {
    boolean measures =
        !written.rows()
            && (written.start().offset().isPresent() || written.end().offset().isPresent());
    if (measures && order.size() != 1) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "a window's RANGE with an offset needs exactly one key in ORDER BY; order the window by one key, or use ROWS");
    }
    Optional<WindowCall.Limits> limits =
        measures
            ? RangeLimits.of(context, compiler, window.orderBy().get(0), written)
                .map(
                    all ->
                        new WindowCall.Limits(
                            input(all.key()), input(all.start()), input(all.end())))
            : Optional.empty();
    long start = limits.isPresent() ? sign(written.start()) : offset(written.start());
    long end = limits.isPresent() ? sign(written.end()) : offset(written.end());
    // Between two offsets on one side, a frame may be empty.
    boolean mayBeEmpty = written.start().side() == written.end().side();
    if (start > end && !mayBeEmpty
        || start == WindowCall.Frame.LAST
        || end == WindowCall.Frame.FIRST) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS, "a window's frame must start before it ends; swap its bounds");
    }
    return new WindowCall.Frame(written.rows(), start, end, written.exclusion(), limits);
  }

  private long sign(Window.Bound bound) {
    return bound.offset().isEmpty()
        ? offset(bound)
        : bound.side() == Window.Side.PRECEDING ? -1 : 1;
  }

  private long offset(Window.Bound bound) {
    boolean before = bound.side() == Window.Side.PRECEDING;
    if (bound.offset().isEmpty()) {
      return bound.side() == Window.Side.CURRENT
          ? 0
          : before ? WindowCall.Frame.FIRST : WindowCall.Frame.LAST;
    }
    TypedExpression offset = compiler.compile(bound.offset().get());
    BigInteger value =
        ConstantText.of(offset, context.surroundings().zone().getId())
            .filter(constant -> constant.type().bare().isInteger())
            .flatMap(ConstantText::whole)
            .filter(number -> number.signum() >= 0 && number.bitLength() < Integer.SIZE)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "the offset %s of a window's frame must be a constant integer from 0 to 2^31 - 1",
                        offset.text()));
    return before ? -value.longValue() : value.longValue();
  }

  /**
   * The rows with the functions' values.
   *
   * @param columns those that are kept, then one for each function
   * @param top if present, only the first rows of each partition are needed
   * @param sortedKeys by how many keys of the partition and the order the input is sorted
   */
  public Rows open(
      Rows from, List<OutputColumn> columns, Optional<PartitionTopRows.Top> top, int sortedKeys) {
    List<OutputColumn> computed =
        IntStream.range(0, inputs.size())
            .mapToObj(i -> new OutputColumn("input " + i, inputs.get(i).type()))
            .toList();
    List<SortKey> keys = Stream.concat(partition.stream(), order.stream()).toList();
    // The constants behind the keys are added after the sort.

    int keyEnd = keys.stream().mapToInt(SortKey::column).max().orElse(inputs.size()) + 1;
    List<Integer> sorted =
        IntStream.range(0, inputs.size())
            .filter(i -> i < keyEnd || inputs.get(i).constantValue().isEmpty())
            .boxed()
            .toList();
    Rows rows =
        new ProjectRows(
            from,
            sorted.stream().map(computed::get).toList(),
            sorted.stream().map(inputs::get).toList(),
            context.allocator());
    if (top.isPresent()) {
      rows = new PartitionTopRows(rows, partition, order, top.get(), context.windowResources());
    }
    if (!keys.isEmpty()) {
      rows = SortRows.of(rows, keys, sortedKeys, Long.MAX_VALUE, context::sortResources);
    }
    if (sorted.size() < inputs.size()) {
      ExpressionCompiler ofSorted = context.compiler(rows.types());
      List<TypedExpression> all =
          IntStream.range(0, inputs.size())
              .mapToObj(
                  i ->
                      sorted.contains(i)
                          ? ofSorted.compile(Identifier.of(computed.get(i).name()))
                          : inputs.get(i))
              .toList();
      rows = new ProjectRows(rows, computed, all, context.allocator());
    }
    return new WindowRows(
        rows, columns, partition, order, calls, context.blockRows(), context.windowResources());
  }
}
