package io.coppice.expression.compare;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_COMPARISON;
import static io.coppice.parts.function.FunctionDeclaration.Trait.TAKES_SET;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.parse.EnumNames;
import io.coppice.expression.regex.ByteMatcher;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Overflow;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.expression.CommonType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** {@code = != < <= > >=} over all types that can be compared, and {@code IN} with constants. */
public final class ComparisonFunctions {

  private ComparisonFunctions() {}

  /** Two rows compared, or {@link #UNORDERED}. */
  interface Order {
    int UNORDERED = 2;

    int of(int row);
  }

  public static void register(Family family) {
    String pairs = "(Int32, Int32) | (Float64, 0.5) | (String, String)";
    Family eager = family.with(EAGER);
    eager.add(
        "equals" + pairs,
        "The operator `=`.",
        "equals(1, 2) => 0",
        of(Sign.EQUALS),
        SAFE_COMPARISON);
    eager.add(
        "notEquals" + pairs,
        "The operator `!=`.",
        "notEquals(1, 2) => 1",
        of(Sign.NOT_EQUALS),
        SAFE_COMPARISON);
    eager.add(
        "less" + pairs, "The operator `<`.", "less(1, 2) => 1", of(Sign.LESS), SAFE_COMPARISON);
    eager.add(
        "lessOrEquals" + pairs,
        "The operator `<=`.",
        "lessOrEquals(2, 2) => 1",
        of(Sign.LESS_OR_EQUALS),
        SAFE_COMPARISON);
    eager.add(
        "greater" + pairs,
        "The operator `>`.",
        "greater(1, 2) => 0",
        of(Sign.GREATER),
        SAFE_COMPARISON);
    eager.add(
        "greaterOrEquals" + pairs,
        "The operator `>=`.",
        "greaterOrEquals(2, 2) => 1",
        of(Sign.GREATER_OR_EQUALS),
        SAFE_COMPARISON);
    eager.add(
        "isNotDistinctFrom(Nullable(Int32), Nullable(Int32))",
        "Equality in which NULL equals NULL.",
        "isNotDistinctFrom(NULL, NULL) => 1",
        call -> notDistinct(call, true),
        HANDLES_NULLS,
        SAFE_COMPARISON);
    eager.add(
        "isDistinctFrom(Nullable(Int32), Nullable(Int32))",
        "Inequality in which NULL equals NULL.",
        "isDistinctFrom(1, NULL) => 1",
        call -> notDistinct(call, false),
        HANDLES_NULLS,
        SAFE_COMPARISON);
    Family sets = eager.with(PASSES_NULLS, TAKES_SET);
    String members = "(small, const (1, 3, 5)) | (word, const ('red', 'blue'))";
    Function in = call -> withNullMembers(call, in(call, true));
    Function notIn = call -> withNullMembers(call, in(call, false));
    sets.add("in" + members, "The operator `IN`.", "in(1, (1, 2)) => 1", in);
    sets.add("notIn" + members, "The operator `NOT IN`.", "notIn(1, (1, 2)) => 0", notIn);
    sets.add(
        "globalIn" + members,
        "`GLOBAL IN`, whose subquery runs once for all shards.",
        "globalIn(1, (1, 2)) => 1",
        in);
    sets.add(
        "globalNotIn" + members,
        "The operator `GLOBAL NOT IN`.",
        "globalNotIn(1, (1, 2)) => 0",
        notIn);
  }

  private static Function of(Sign sign) {
    return call -> compare(call, sign);
  }

  public static Resolved compare(Call call, Sign sign) {
    call.requireCount(2, 2);
    boolean elementwise =
        TupleComparison.holdsNulls(call.type(0))
            || TupleComparison.holdsNulls(call.type(1))
            || TupleComparison.ofTuples(call);
    return elementwise ? TupleComparison.of(call, sign) : compareAsSorted(call, sign);
  }

  /** Compares in the order of sorting: inside a value, NULL equals NULL and is the greatest. */
  private static Resolved compareAsSorted(Call call, Sign sign) {
    Optional<Integer> text = TextNumberComparison.place(call);
    if (text.isPresent()) {
      return TextNumberComparison.compare(call, text.get(), sign);
    }
    for (int i = 0; i < 2; i++) {
      Optional<Resolved> read =
          TextConstants.resolve(call, i, call.type(1 - i), typed -> compareAsSorted(typed, sign));
      if (read.isPresent()) {
        return read.get();
      }
    }
    Optional<Call> numbers = TimeComparison.asNumbers(call);
    if (numbers.isPresent()) {
      return compareAsSorted(numbers.get(), sign);
    }
    java.util.function.BiFunction<Values, Values, Order> order = order(call);
    Kernel byRow =
        (args, rows) -> {
          Order pair = order.apply(args[0], args[1]);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.BOOL,
              i -> {
                int result = pair.of(i);
                return (result == Order.UNORDERED ? sign == Sign.NOT_EQUALS : sign.holds(result))
                    ? 1
                    : 0;
              });
        };
    return new Resolved(
        PlainType.UINT8, Overflow.either(byColumn(call, sign, byRow), byRow), test(call, sign));
  }

  /** The comparison of scalars by the loops of their kind; {@code byRow} for all else. */
  private static Kernel byColumn(Call call, Sign sign, Kernel byRow) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    if (a.isNumber() && b.isNumber()) {
      return (args, rows) -> ComparisonLoops.numbers(sign, args[0], a, args[1], b);
    }
    if (TimeComparison.needsFractions(a, b)) {
      return (args, rows) ->
          ComparisonLoops.scaled(
              sign,
              TimeComparison.instants(args[0], a, b, call),
              a,
              TimeComparison.instants(args[1], b, a, call),
              b,
              PlainType.INT128);
    }
    if (a.isStringOrFixedString() && b.isStringOrFixedString() && !a.equals(b)) {
      return byRow; // the shorter is padded
    }
    DataType type = a.isContainer() || a.equals(b) ? a : comparedAs(call, a, b);
    boolean bytes =
        Types.bytes(type)
            && (type != PlainType.UUID || sign == Sign.EQUALS || sign == Sign.NOT_EQUALS);
    if (!bytes && !(DefaultValues.of(type) instanceof Values.Longs)) {
      return byRow;
    }
    return (args, rows) -> {
      Values x = Conversions.convert(args[0], a, type, call, rows);
      Values y = Conversions.convert(args[1], b, type, call, rows);
      return bytes
          ? ComparisonLoops.strings(
              sign, (Values.Strings) x, (Values.Strings) y, Kernel.rows(args, rows))
          : ComparisonLoops.signed(sign, x, y);
    };
  }

  /** The comparison as a test of the side that is no constant. */
  private static Optional<ArgumentTest> test(Call call, Sign sign) {
    boolean first = call.arguments().get(0).constant().isPresent();
    boolean second = call.arguments().get(1).constant().isPresent();
    if (first == second) {
      return Optional.empty();
    }
    int variable = first ? 1 : 0;
    Argument constant = call.arguments().get(1 - variable);
    try {
      return test(
          variable,
          first ? sign.swapped() : sign,
          call.type(variable),
          constant.constant().orElseThrow(),
          constant.type(),
          call);
    } catch (io.coppice.base.error.EngineException e) {
      // An invalid constant is reported once there are rows to compare.
      return Optional.empty();
    }
  }

  private static Optional<ArgumentTest> test(
      int variable, Sign sign, DataType type, Values constant, DataType constantType, Call call) {
    if (constant.isNull(0)) {
      return Optional.empty();
    }
    if (type.isIntegerOrBool() && constantType.isIntegerOrBool()) {
      if (!(constant instanceof Values.Longs longs) || Types.big(type)) {
        return Optional.empty();
      }
      long value = longs.values()[0];
      boolean beyond = (type == PlainType.UINT64) != (constantType == PlainType.UINT64);
      return beyond && value < 0
          ? Optional.empty()
          : Optional.of(ArgumentTest.longs(variable, sign, value, type));
    }
    if (type == PlainType.FLOAT64 || type == PlainType.FLOAT32) {
      double value;
      if (constant instanceof Values.Doubles doubles) {
        value = doubles.values()[0];
      } else if (constantType.isIntegerOrBool() && constant instanceof Values.Longs longs) {
        value = longs.values()[0];
        if (Math.abs(value) >= 1L << 53 || value < 0 && constantType == PlainType.UINT64) {
          return Optional.empty();
        }
      } else {
        return Optional.empty();
      }
      return Double.isNaN(value)
          ? Optional.empty()
          : Optional.of(ArgumentTest.doubles(variable, sign, value));
    }
    if (type == PlainType.STRING && constantType == PlainType.STRING) {
      boolean equality = sign == Sign.EQUALS || sign == Sign.NOT_EQUALS;
      return equality
          ? Optional.of(
              new ArgumentTest.Strings(
                  variable,
                  new ByteMatcher(((Values.Strings) constant).get(0), ByteMatcher.Place.WHOLE),
                  sign == Sign.NOT_EQUALS,
                  true))
          : Optional.empty();
    }
    boolean scaled =
        (type.isDecimal() && !Types.big(type) && constantType.isNumber())
            || (type.isDateOrInstant()
                && !type.isDateOrDate32()
                && TimeComparison.needsFractions(type, constantType));
    if (scaled) {
      java.util.function.BiFunction<Values, Values, Order> order = order(call);
      return StoredBounds.of(
          variable,
          sign,
          type,
          stored ->
              variable == 0
                  ? order.apply(Values.Longs.constant(stored), constant).of(0)
                  : -order.apply(constant, Values.Longs.constant(stored)).of(0));
    }
    boolean dates = type.isDateOrInstant() || type.isEnum();
    if (type.isDateTime() && constantType == PlainType.DATE) {
      DataType seconds = TimeComparison.common(type, constantType);
      Values start = Conversions.convert(constant, constantType, seconds, call, 1);
      return Optional.of(
          ArgumentTest.longs(variable, sign, ((Values.Longs) start).values()[0], type));
    }
    if (!dates || !comparedAs(call, call.type(0), call.type(1)).equals(type)) {
      return Optional.empty();
    }
    Values converted = Conversions.convert(constant, constantType, type, call, 1);
    return converted instanceof Values.Longs longs
        ? Optional.of(ArgumentTest.longs(variable, sign, longs.values()[0], type))
        : Optional.empty();
  }

  /** How two columns of these types are compared, once they are there. */
  private static java.util.function.BiFunction<Values, Values, Order> order(Call call) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    if (a.isNumber() && b.isNumber()) {
      return (x, y) -> numbers(x, a, y, b, call);
    }
    if (a.isStringOrFixedString() && b.isStringOrFixedString()) {
      boolean padded = a != PlainType.STRING || b != PlainType.STRING;
      return (x, y) -> {
        Values.Strings left = (Values.Strings) x;
        Values.Strings right = (Values.Strings) y;
        return padded
            ? row -> Comparisons.comparePadded(left, row, right, row)
            : row -> Comparisons.compare(left, row, right, row, PlainType.STRING);
      };
    }
    if (TimeComparison.needsFractions(a, b)) {
      return (x, y) -> TimeComparison.order(x, a, y, b, call);
    }
    CommonType common =
        a.isContainer() ? common(call, a, b) : new CommonType(a, b, comparedAs(call, a, b));
    return (x, y) -> {
      Values left = common.ofLeft(x, a, call);
      Values right = common.ofRight(y, b, call);
      return row ->
          Comparisons.nan(left, row) || Comparisons.nan(right, row)
              ? Order.UNORDERED
              : Comparisons.compare(left, row, right, row, common.type());
    };
  }

  /** The type in which the elements of containers are compared, with each other or with a value. */
  public static CommonType common(Call call, DataType a, DataType b) {
    comparable(call, a, b); // refuses what cannot be compared
    return CommonType.of(
        a,
        b,
        (x, y) ->
            (x.isEnum() && y.isStringOrFixedString()) || (y.isEnum() && x.isStringOrFixedString())
                ? PlainType.STRING
                : comparable(call, x, y));
  }

  /** Only constant strings are read as another type; enums beside a column are names. */
  private static DataType comparedAs(Call call, DataType a, DataType b) {
    for (int i = 0; i < 2; i++) {
      DataType other = i == 0 ? b : a;
      Optional<Values> text = call.arguments().get(i).constant();
      if (other instanceof EnumType names
          && text.isPresent()
          && text.get() instanceof Values.Strings strings
          && !new EnumNames(names).isNameOrNumber(strings.get(0))) {
        // The text stands for no element, so the names are compared.
        return PlainType.STRING;
      }
      boolean column =
          (i == 0 ? a : b).isStringOrFixedString() && call.arguments().get(i).constant().isEmpty();
      if (column && other.isEnum()) {
        return PlainType.STRING;
      }
      if (column && (readable(other) || other.isNumber())) {
        throw io.coppice.base.error.EngineException.of(
            io.coppice.base.error.ErrorCode.NO_COMMON_TYPE,
            "%s: no common type for %s and %s; convert one of them",
            call.name(),
            a.text(),
            b.text());
      }
    }
    return comparable(call, a, b);
  }

  /** The type in which values of two types are compared. */
  private static DataType comparable(Call call, DataType a, DataType b) {
    DataType x = a.bare();
    DataType y = b.bare();
    if (!ordered(x) || !ordered(y)) {
      throw call.illegalTypes();
    }
    if (x.equals(y) || y == PlainType.NOTHING || y == PlainType.STRING && readable(x)) {
      return x;
    }
    if (x.kind() == TypeKind.DYNAMIC || y.kind() == TypeKind.DYNAMIC) {
      return Types.common(List.of(x, y), call.name());
    }
    DataType common =
        switch (x.kind()) {
          case NOTHING -> y;
          case UINT8,
              UINT16,
              UINT32,
              UINT64,
              UINT128,
              UINT256,
              INT8,
              INT16,
              INT32,
              INT64,
              INT128,
              INT256,
              FLOAT32,
              FLOAT64,
              BFLOAT16,
              BOOL,
              DECIMAL ->
              y.isNumber() ? Types.common(List.of(x, y), call.name()) : null;
          case STRING -> readable(y) ? y : y.isFixedString() ? x : null;
          case FIXED_STRING -> y.isStringOrFixedString() ? PlainType.STRING : null;
          case DATE, DATE32, DATE_TIME, DATE_TIME64 ->
              y.isDateOrInstant() ? TimeComparison.common(x, y) : null;
          case TIME, TIME64 -> y.isTimeOrTime64() ? Types.common(List.of(x, y), call.name()) : null;
          case IPV4, IPV6 -> y == PlainType.IPV4 || y == PlainType.IPV6 ? PlainType.IPV6 : null;
          case ARRAY, MAP, JSON ->
              y.kind() == x.kind() ? Types.common(List.of(x, y), call.name()) : null;
          case TUPLE -> y.isTuple() ? comparableTuple(call, x.children(), y.children()) : null;
          case UUID,
              ENUM,
              INTERVAL,
              AGGREGATE,
              NULLABLE,
              LOW_CARDINALITY,
              ALIAS,
              OPAQUE,
              VARIANT,
              DYNAMIC ->
              null;
        };
    if (common == null) {
      throw call.illegalTypes();
    }
    return common;
  }

  /** Whether {@link Comparisons} can order two values of a type. */
  private static boolean ordered(DataType type) {
    return switch (type.structure()) {
      case SCALAR,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          true;
      case AGGREGATE -> false;
    };
  }

  private static DataType comparableTuple(Call call, List<DataType> left, List<DataType> right) {
    if (left.size() != right.size()) {
      throw call.illegalTypes();
    }
    List<DataType> elements = new ArrayList<>();
    for (int i = 0; i < left.size(); i++) {
      DataType element = comparable(call, left.get(i), right.get(i));
      boolean nullable =
          left.get(i).kind() == TypeKind.NULLABLE || right.get(i).kind() == TypeKind.NULLABLE;
      elements.add(nullable ? Types.nullable(element) : element);
    }
    return Types.tupleOf(elements);
  }

  /** Whether a string beside it is read as this type. */
  private static boolean readable(DataType type) {
    return switch (type.kind()) {
      case DATE, DATE32, DATE_TIME, DATE_TIME64, TIME, TIME64, ENUM, UUID, IPV4, IPV6 -> true;
      case UINT8,
          UINT16,
          UINT32,
          UINT64,
          UINT128,
          UINT256,
          INT8,
          INT16,
          INT32,
          INT64,
          INT128,
          INT256,
          FLOAT32,
          FLOAT64,
          BFLOAT16,
          BOOL,
          STRING,
          NOTHING,
          DECIMAL,
          FIXED_STRING,
          INTERVAL,
          AGGREGATE,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          false;
    };
  }

  private static Order numbers(Values x, DataType a, Values y, DataType b, Call call) {
    boolean decimalAndFloat = (a.isDecimal() && b.isFloat()) || (b.isDecimal() && a.isFloat());
    if (decimalAndFloat || (a.isFloat() && b.isFloat())) {
      Values.Doubles left = NumberColumns.doubles(x, a);
      Values.Doubles right = NumberColumns.doubles(y, b);
      return row -> order(left.values()[left.at(row)], right.values()[right.at(row)]);
    }
    if (a.isFloat()) {
      Order swapped = numbers(y, b, x, a, call);
      return row -> {
        int order = swapped.of(row);
        return order == Order.UNORDERED ? order : -order;
      };
    }
    if (b.isFloat()) {
      double exact = 1L << 53;
      return row -> {
        double right = ((Values.Doubles) y).values()[y.at(row)];
        if (Double.isNaN(right)) {
          return Order.UNORDERED;
        }
        if (Double.isInfinite(right)) {
          return right > 0 ? -1 : 1;
        }
        if (x instanceof Values.Longs longs) {
          double left = Types.doubleOf(longs.values()[longs.at(row)], a);
          if (Math.abs(left) < exact) {
            return order(left, right);
          }
        }
        return new BigDecimal(Types.bigAt(x, a, row)).compareTo(new BigDecimal(right));
      };
    }
    if (a.isDecimal() || b.isDecimal()) {
      return ComparisonLoops.decimalOrder(x, a, y, b, call);
    }
    return row -> Types.bigAt(x, a, row).compareTo(Types.bigAt(y, b, row));
  }

  private static int order(double a, double b) {
    return a < b ? -1 : a > b ? 1 : a == b ? 0 : Order.UNORDERED;
  }

  private static Resolved notDistinct(Call call, boolean same) {
    call.requireCount(2, 2);
    boolean members = call.type(0).isVariantOrDynamic() || call.type(1).isVariantOrDynamic();
    if (members) {
      return membersNotDistinct(call, same);
    }
    List<Argument> inner = new ArrayList<>();
    for (Argument argument : call.arguments()) {
      inner.add(new Argument(argument.type().withoutNullable(), argument.constant()));
    }
    boolean nothing = Types.isNothing(call.type(0)) || Types.isNothing(call.type(1));
    Call pair = call.withArguments(inner);
    boolean nullsInside =
        TupleComparison.holdsNulls(pair.type(0)) || TupleComparison.holdsNulls(pair.type(1));
    Kernel equal =
        nothing
            ? null
            : (nullsInside ? compareAsSorted(pair, Sign.EQUALS) : compare(pair, Sign.EQUALS))
                .kernel();
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Longs equals =
              nothing
                  ? Values.Longs.constant(0)
                  : (Values.Longs)
                      equal.run(
                          new Values[] {args[0].withNulls(null), args[1].withNulls(null)}, rows);
          boolean[] is =
              NullFlags.notDistinct(
                  Choices.truths(equals, count),
                  NullFlags.of(args[0], count),
                  NullFlags.of(args[1], count));
          return NullFlags.column(same ? is : NullFlags.not(is), Kernel.allConstant(args));
        });
  }

  /** Values of different types are distinct, even if {@code =} takes them for equal. */
  private static Resolved membersNotDistinct(Call call, boolean same) {
    DataType type = comparable(call, call.type(0), call.type(1));
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values x = Conversions.convert(args[0], call.type(0), type, call, rows);
          Values y = Conversions.convert(args[1], call.type(1), type, call, rows);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.BOOL,
              i -> (Comparisons.compare(x, i, y, i, type) == 0) == same ? 1 : 0);
        });
  }

  // IN

  /** Refuses the left side of IN if it has a Dynamic or a JSON. */
  public static void requireStaticSide(Call call) {
    if (call.type(0).hasDynamicStructure()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s does not take %s, whose values may have different types; cast the"
              + " value to one type, as in json.path::String",
          call.name(),
          call.type(0).text());
    }
  }

  /** IN, with NULL for a Variant that is NULL. */
  public static Resolved withNullMembers(Call call, Resolved in) {
    DataType side = call.type(0).withoutLowCardinality();
    return !side.isVariantOrDynamic()
        ? in
        : new Resolved(
            new NullableType(PlainType.UINT8),
            (args, rows) ->
                in.kernel()
                    .run(args, rows)
                    .withNulls(VariantValues.withNullFlags(args[0], side).nulls()));
  }

  private static Resolved in(Call call, boolean in) {
    call.requireCount(2, 2);
    requireStaticSide(call);
    Optional<Values> set = call.arguments().get(1).constant();
    if (set.isEmpty()) {
      throw io.coppice.base.error.EngineException.of(
          io.coppice.base.error.ErrorCode.NOT_IMPLEMENTED,
          "IN takes a list of constants here, not %s",
          call.type(1).text());
    }
    DataType type = call.type(0).withoutNullable();
    if (type == PlainType.NOTHING) {
      return new Resolved(call.type(0), (args, rows) -> Values.Nothings.of(1, true));
    }
    boolean nullable = call.type(0).nullable();
    Set<Object> members = members(call, set.get(), call.type(1), type);
    boolean plain =
        (type.isIntegerOrBool() || type.isEnum() || type.isDateOrInstant()) && !Types.big(type);
    KeyLookup lookup = new KeyLookup();
    ByteWriter scratch = new ByteWriter();
    members.forEach(member -> lookup.add(member, scratch));
    Kernel kernel = lookup.kernel(type, in, false);
    return new Resolved(
        nullable ? new NullableType(PlainType.UINT8) : PlainType.UINT8,
        kernel,
        plain ? Optional.of(new ArgumentTest.Members(0, lookup, !in)) : Optional.empty());
  }

  /**
   * The constants of a set, as keys of values of {@code type}; those that cannot be one left out.
   */
  static Set<Object> members(Call call, Values set, DataType setType, DataType type) {
    Set<Object> members = new HashSet<>();
    DataType bare = setType.withoutLowCardinality();
    SetMembers equal = SetMembers.ofList(call);
    if (bare instanceof TupleType tuple && !(type instanceof TupleType of && matches(tuple, of))) {
      Values.Tuples values = (Values.Tuples) set;
      for (int i = 0; i < tuple.elements().size(); i++) {
        members.addAll(equal.keys(values.elements.get(i), 0, tuple.elements().get(i).type(), type));
      }
    } else if (bare instanceof ArrayType array && arrayDepth(array) > arrayDepth(type)) {
      Values.Lists values = (Values.Lists) set;
      for (int i = values.offsets[0]; i < values.offsets[1]; i++) {
        members.addAll(
            array.element().isVariantOrDynamic()
                ? equal.ofMember(values.elements.constantAt(i), type, true)
                : equal.keys(values.elements, i, array.element(), type));
      }
    } else {
      members.addAll(equal.keys(set, 0, bare, type));
    }
    return members;
  }

  /** Whether a constant tuple is one member rather than the list of them. */
  private static boolean matches(TupleType set, TupleType type) {
    return tupleDepth(set) == tupleDepth(type) && hasShapeOf(set, type);
  }

  /** Whether each tuple in a constant stands where a type has a tuple of its size. */
  private static boolean hasShapeOf(DataType constant, DataType type) {
    List<DataType> own = constant.bare().children();
    List<DataType> wanted = type.bare().children();
    return !constant.isTuple()
        || type.isTuple()
            && own.size() == wanted.size()
            && IntStream.range(0, own.size()).allMatch(i -> hasShapeOf(own.get(i), wanted.get(i)));
  }

  private static int tupleDepth(DataType type) {
    return type.isTuple()
        ? 1
            + type.bare().children().stream()
                .mapToInt(ComparisonFunctions::tupleDepth)
                .max()
                .orElse(0)
        : 0;
  }

  private static int arrayDepth(DataType type) {
    return type.storage() instanceof ArrayType array ? 1 + arrayDepth(array.element()) : 0;
  }
}
