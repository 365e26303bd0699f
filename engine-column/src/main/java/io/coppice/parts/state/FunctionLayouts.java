package io.coppice.parts.state;

import static io.coppice.parts.state.StateLayout.counted;
import static io.coppice.parts.state.StateLayout.fixed;
import static io.coppice.parts.state.StateLayout.kept;
import static io.coppice.parts.state.StateLayout.present;
import static io.coppice.parts.state.StateLayout.row;
import static io.coppice.parts.state.StateLayout.value;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The layouts of the states of ClickHouse's functions. Stateless. */
final class FunctionLayouts {
  private static final int UNIQ_COMBINED_PRECISION = 17;

  /** How many values {@code quantile} keeps at most. */
  static final long RESERVOIR_SIZE = 8192;

  /** Multiplier, increment and first state of what it chooses them by. */
  static final String RESERVOIR_SEED = "6364136223846793005 0 123459";

  private static final Set<String> NAMES =
      Set.of("distinctDynamicTypes", "distinctJSONPaths", "distinctJSONPathsAndTypes");

  private static final Pattern COMBINED =
      Pattern.compile("(?!singleValue)(.+)(OrNull|OrDefault|ForEach)");

  private FunctionLayouts() {}

  static Optional<StateLayout> of(AggregateType type) {
    String function = type.function();
    List<DataType> arguments = type.arguments();
    boolean nullable = false;
    boolean conditional = false;
    while (function.endsWith("If") && !arguments.isEmpty()) {
      int last = arguments.size() - 1;
      function = function.substring(0, function.length() - 2);
      conditional = true;
      nullable |= alwaysSeen(function) && arguments.get(last).nullable();
      arguments = arguments.subList(0, last);
    }
    List<DataType> values = new ArrayList<>();
    for (DataType argument : arguments) {
      DataType bare = argument.bare();
      nullable |= argument.storage().nullable();
      if (bare == PlainType.NOTHING) {
        return Optional.empty();
      }
      values.add(bare);
    }
    Optional<StateLayout> layout = plain(function, type, values);
    // States of arguments with NULL begin with a byte that says whether there was any other.
    boolean says =
        function.equals("count")
            ? conditional
            : !function.startsWith("group") || function.startsWith("groupBit");
    says &= !function.equals("sumCount") && !silent(function);
    boolean container =
        function.startsWith("arg") && (values.get(0).isArray() || values.get(0).isMap());
    says &= !conditional || !container && !(function.startsWith("arg") && values.get(0).isTuple());
    says &= !conditional || !function.equals("simpleLinearRegression");
    boolean always =
        alwaysSeen(function)
            || function.startsWith("quantiles")
            || function.equals("retention")
            || container;
    return nullable && says ? layout.map(l -> present(l, always)) : layout;
  }

  /** Whether there is no such byte. */
  static boolean silent(String function) {
    return function.startsWith("topK")
        || function.startsWith("approx_top")
        || function.equals("histogram")
        || function.endsWith("OrNull");
  }

  /** Whether that byte is always 1, as there is a result also of no rows. */
  static boolean alwaysSeen(String function) {
    return function.startsWith("count")
        || function.startsWith("deltaSum")
        || function.startsWith("uniq") && !function.startsWith("uniqCombined");
  }

  private static Optional<StateLayout> plain(
      String function, AggregateType type, List<DataType> arguments) {
    if (function.equals("count")) {
      return Optional.of(StateLayout.NUMBER);
    }
    Matcher combined = COMBINED.matcher(function);
    if (combined.matches()) {
      return combined(combined.group(1), combined.group(2), type, arguments);
    }
    if (NAMES.contains(function)) {
      StateLayout name = StateLayout.value(PlainType.STRING);
      return Optional.of(
          StateLayout.counted(
              function.endsWith("AndTypes")
                  ? StateLayout.row(name, StateLayout.counted(name))
                  : name));
    }
    // The states of other functions would hold these values, or hashes of them, in forms of their
    // own.
    if (arguments.isEmpty()
        || arguments.stream().anyMatch(one -> one.contains(DataType::isSemiStructured))) {
      return Optional.empty();
    }
    DataType first = arguments.get(0);
    boolean several = arguments.size() > 1;
    if (function.endsWith("Map") && first instanceof MapType map && !several) {
      String ofValues = function.substring(0, function.length() - "Map".length());
      return of(AggregateType.created(ofValues, type.parameters(), List.of(map.value())))
          .map(state -> counted(row(value(map.key()), state)));
    }
    return Optional.ofNullable(
        switch (function) {
          case "sum" -> fixed(sumBytes(first));
          case "sumWithOverflow", "groupBitAnd", "groupBitOr", "groupBitXor" ->
              fixed(first.widthBytes());
          case "avg", "sumCount" -> row(fixed(sumBytes(first)), StateLayout.NUMBER);
          case "min", "max", "any", "anyLast" -> kept(first);
          case "argMin", "argMax" -> several ? row(kept(first), kept(arguments.get(1))) : null;
          case "uniq" -> row(fixed(1), counted(fixed(4)));
          case "uniqExact" ->
              counted(fixed(several || !exactValues(first) ? 16 : first.widthBytes()));
          case "uniqCombined" ->
              combined(
                  parameter(type, UNIQ_COMBINED_PRECISION), several ? 32 : combinedBits(first));
          case "uniqCombined64" -> combined(parameter(type, UNIQ_COMBINED_PRECISION), 64);
          case "uniqHLL12" -> estimate(several ? 8 : hllBytes(first));
          case "groupArray", "groupUniqArray" ->
              counted(plainElements(first) ? fixed(first.widthBytes()) : counted(fixed(1)));
          case "groupArrayArray", "groupUniqArrayArray" ->
              first instanceof ArrayType array ? group(array.element()) : null;
          case "groupBitmap" -> bitmap(first.widthBytes());
          case "quantile", "quantiles" -> reservoir(first.widthBytes());
          case "quantileTDigest",
              "quantilesTDigest",
              "quantileTDigestWeighted",
              "quantilesTDigestWeighted" ->
              counted(fixed(8));
          case "quantileBFloat16",
              "quantilesBFloat16",
              "quantileBFloat16Weighted",
              "quantilesBFloat16Weighted" ->
              counted(fixed(10));
          case "quantileDD", "quantilesDD" ->
              type.parameters().isEmpty()
                  ? null
                  : bins(Double.parseDouble(type.parameters().get(0)));
          case "uniqUpTo" -> few(parameter(type, 5), StateLayout.fewValueBytes(arguments));
          case "quantileExact",
              "quantilesExact",
              "quantileExactLow",
              "quantilesExactLow",
              "quantileExactHigh",
              "quantilesExactHigh",
              "quantileExactExclusive",
              "quantilesExactExclusive",
              "quantileExactInclusive",
              "quantilesExactInclusive" ->
              counted(fixed(first.widthBytes()));
          case "quantileExactWeighted", "quantilesExactWeighted" ->
              counted(fixed(first.widthBytes() + 8));
          case "quantileTiming",
              "quantilesTiming",
              "quantileTimingWeighted",
              "quantilesTimingWeighted" ->
              timings();
          case "topK", "topKWeighted", "approx_top_k", "approx_top_sum" ->
              row(
                  counted(
                      row(
                          plainElements(first) ? fixed(first.widthBytes()) : counted(fixed(1)),
                          StateLayout.NUMBER,
                          StateLayout.NUMBER)),
                  counted(StateLayout.NUMBER));
          case "avgWeighted" -> several ? weighted(first, arguments.get(1)) : null;
          case "histogram" -> histogram();
          case "sumKahan" -> fixed(16);
          case "simpleLinearRegression" -> fixed(40);
          case "deltaSum" -> first.isNumber() ? fixed(3 * first.widthBytes() + 1) : null;
          case "deltaSumTimestamp" ->
              several
                      && first.isNumber()
                      && (arguments.get(1).isNumber() || arguments.get(1).isDateOrInstant())
                  ? fixed(3 * first.widthBytes() + 2 * arguments.get(1).widthBytes() + 1)
                  : null;
          case "skewPop", "skewSamp" -> first == PlainType.FLOAT32 ? null : fixed(32);
          case "kurtPop", "kurtSamp" -> first == PlainType.FLOAT32 ? null : fixed(40);
          case "groupArrayMovingSum", "groupArrayMovingAvg" -> counted(fixed(8));
          case "retention" -> fixed(4);
          case "windowFunnel" -> row(fixed(1), longCounted(fixed(first.widthBytes() + 1)));
          case "sequenceMatch", "sequenceCount" ->
              row(fixed(1), longCounted(fixed(first.widthBytes() + 8)));
          case "varPop", "varSamp", "stddevPop", "stddevSamp" ->
              fixed(first == PlainType.FLOAT32 ? 12 : 24);
          case "sumMap", "minMap", "maxMap" -> map(type.version() > 0, arguments);
          default -> null;
        });
  }

  private static Optional<StateLayout> combined(
      String inner, String combinator, AggregateType type, List<DataType> arguments) {
    if (!combinator.equals("ForEach")) {
      return plain(inner, type, arguments).map(state -> row(state, fixed(1)));
    }
    if (!arguments.stream().allMatch(ArrayType.class::isInstance)) {
      return Optional.empty();
    }
    List<DataType> elements = arguments.stream().map(one -> ((ArrayType) one).element()).toList();
    return of(AggregateType.created(inner, type.parameters(), elements))
        .map(FunctionLayouts::longCounted);
  }

  /** The sum of products and that of weights, both of the weights' kind. */
  private static StateLayout weighted(DataType value, DataType weight) {
    if (!smallNumber(value) || !smallNumber(weight)) {
      return null;
    }
    return switch (weight.kind()) {
      case UINT8, UINT16, UINT32, UINT64, BOOL -> row(fixed(8), StateLayout.NUMBER);
      default -> fixed(16);
    };
  }

  private static boolean smallNumber(DataType type) {
    return (type.isInteger() || type.isFloat()) && type.widthBytes() <= 8;
  }

  /** The lowest and the highest value, then means with their weights. */
  private static StateLayout histogram() {
    StateLayout whole = row(fixed(16), counted(fixed(16)));
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        whole.pass(bytes);
      }

      @Override
      public byte[] empty() {
        return new ByteWriter()
            .u64(Double.doubleToRawLongBits(Double.MAX_VALUE))
            .u64(Double.doubleToRawLongBits(-Double.MAX_VALUE))
            .u8(0)
            .toByteArray();
      }
    };
  }

  /** A count of eight bytes, then as many elements. */
  private static StateLayout longCounted(StateLayout element) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        elements(bytes, bytes.passLong(), element);
      }

      @Override
      public byte[] empty() {
        return new byte[8];
      }
    };
  }

  /** Values of two bytes, or 2,835 counters, or those of them that are not 0. */
  private static StateLayout timings() {
    int counters = 2835;
    int end = 30_000;
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        int form = bytes.passByte();
        long count = form == 1 ? bytes.passByte() | bytes.passByte() << 8 : bytes.passLong();
        if (form != 3) {
          elements(bytes, count, fixed(2));
        } else if (count * 2 > counters) {
          bytes.pass(8L * counters);
        } else {
          while ((bytes.passByte() | bytes.passByte() << 8) != end) {
            bytes.pass(8);
          }
        }
      }

      @Override
      public byte[] empty() {
        return new byte[] {1, 0, 0};
      }
    };
  }

  private static StateLayout group(DataType element) {
    DataType bare = element.bare();
    return element.nullable()
        ? null
        : counted(plainElements(bare) ? fixed(bare.widthBytes()) : counted(fixed(1)));
  }

  /** Bytes of a sum. */
  static int sumBytes(DataType type) {
    if (type instanceof DecimalType decimal) {
      return decimal.precision() <= 38 ? 16 : 32;
    }
    if (type.isDateTime64() || type.kind() == TypeKind.TIME64) {
      return 16;
    }
    return Math.max(8, type.widthBytes());
  }

  /** Whether uniqExact keeps values themselves: those of numbers; else hashes of 16 bytes. */
  static boolean exactValues(DataType type) {
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, INT128, INT256, FLOAT32, FLOAT64, BFLOAT16, BOOL -> true;
      case UINT8, UINT16, UINT32, UINT64, UINT128, UINT256, ENUM, NOTHING -> true;
      case DATE, DATE32, DATE_TIME, UUID, IPV4 -> true;
      case STRING, FIXED_STRING, IPV6, DECIMAL, DATE_TIME64, TIME, TIME64, INTERVAL -> false;
      case NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          TUPLE,
          MAP,
          ALIAS,
          AGGREGATE,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          false;
    };
  }

  static int hllBytes(DataType type) {
    return exactValues(type) && type != PlainType.UUID ? type.widthBytes() : 8;
  }

  /** Whether groupArray keeps values as they are, not each with its length. */
  static boolean plainElements(DataType type) {
    return exactValues(type)
        && type != PlainType.UUID
        && type != PlainType.DATE32
        && type != PlainType.NOTHING;
  }

  /**
   * Bits of the hashes that uniqCombined keeps of a type's values: of strings they are twice as
   * many.
   */
  static int combinedBits(DataType type) {
    return type.isStringOrFixedString() || type == PlainType.IPV6 ? 64 : 32;
  }

  /** The first parameter without its fraction, as the functions read it. */
  private static int parameter(AggregateType type, int otherwise) {
    if (type.parameters().isEmpty()) {
      return otherwise;
    }
    String text = type.parameters().get(0);
    try {
      return (int) Double.parseDouble(text);
    } catch (NumberFormatException e) {
      throw EngineException.of(
          ErrorCode.CANNOT_CONVERT_TYPE, "the parameter %s of %s is not a number", text, type);
    }
  }

  /** A count in one byte, and the values unless they are too many. */
  private static StateLayout few(int most, int valueBytes) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        int count = bytes.passByte();
        bytes.pass(count > most ? 0 : (long) count * valueBytes);
      }

      @Override
      public byte[] empty() {
        return new byte[1];
      }
    };
  }

  /** A DDSketch: its mapping, the dense or sparse bins of both signs, and the number of zeros. */
  private static StateLayout bins(double accuracy) {
    int denseFlag = 12;
    StateLayout sparseBin = row(StateLayout.NUMBER, fixed(8));
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        bytes.pass(17);
        for (int sign = 0; sign < 2; sign++) {
          bytes.pass(1);
          boolean dense = bytes.passByte() == denseFlag;
          long count = bytes.passVarUInt();
          elements(bytes, dense ? 2 : 0, StateLayout.NUMBER);
          elements(bytes, count, dense ? fixed(8) : sparseBin);
        }
        bytes.pass(9);
      }

      @Override
      public byte[] empty() {
        ByteWriter out = new ByteWriter().u8(2);
        out.u64(Double.doubleToRawLongBits((1 + accuracy) / (1 - accuracy))).u64(0);
        for (int sign : new int[] {1, 3}) {
          out.u8(sign).u8(denseFlag).varUInt(0).varUInt(2L * Integer.MAX_VALUE).varUInt(2);
        }
        return out.u8(4).u64(0).toByteArray();
      }
    };
  }

  /** A kind, then few or more hashes, or the ranks of an estimate. */
  private static StateLayout combined(int precision, int hashBits) {
    StateLayout hashes = counted(fixed(hashBits / 8));
    StateLayout ranks = fixed(rankBytes(precision, hashBits));
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        (bytes.passByte() == 3 ? ranks : hashes).pass(bytes);
      }

      @Override
      public byte[] empty() {
        return new byte[] {1, 0};
      }
    };
  }

  private static StateLayout estimate(int valueBytes) {
    StateLayout values = counted(fixed(valueBytes));
    StateLayout ranks = fixed(rankBytes(12, 32));
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        (bytes.passByte() != 0 ? ranks : values).pass(bytes);
      }

      @Override
      public byte[] empty() {
        return new byte[2];
      }
    };
  }

  /** Ranks of 5 or 6 bits, how often there is each, and how many there are none of. */
  static int rankBytes(int precision, int hashBits) {
    int ranks = (1 << precision) / 8 * (hashBits == 32 ? 5 : 6);
    return ranks + 4 * (hashBits - precision + 2) + (precision < 16 ? 2 : 4);
  }

  private static StateLayout bitmap(int valueBytes) {
    StateLayout values = counted(fixed(valueBytes));
    StateLayout roaring = counted(fixed(1));
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        (bytes.passByte() == 0 ? values : roaring).pass(bytes);
      }

      @Override
      public byte[] empty() {
        return new byte[2];
      }
    };
  }

  /** How many values are kept at most and were there, the generator of chances, and the values. */
  private static StateLayout reservoir(int valueBytes) {
    StateLayout generator = counted(fixed(1));
    StateLayout value = fixed(valueBytes);
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        long most = bytes.passLong();
        long all = bytes.passLong();
        generator.pass(bytes);
        elements(bytes, Long.compareUnsigned(most, all) < 0 ? most : all, value);
      }

      @Override
      public byte[] empty() {
        return new ByteWriter().u64(RESERVOIR_SIZE).u64(0).string(RESERVOIR_SEED).toByteArray();
      }
    };
  }

  private static StateLayout map(boolean wide, List<DataType> arguments) {
    DataType first = arguments.get(0);
    List<DataType> columns = new ArrayList<>();
    List<DataType> arrays = first.isTuple() ? first.children() : arguments;
    for (DataType array : arrays) {
      if (!(array.storage() instanceof ArrayType a)) {
        return null;
      }
      columns.add(a.element());
    }
    List<StateLayout> row = new ArrayList<>();
    row.add(value(columns.get(0)));
    columns.stream().skip(1).forEach(type -> row.add(mapped(type, wide)));
    return counted(row(row.toArray(StateLayout[]::new)));
  }

  private static StateLayout mapped(DataType type, boolean wide) {
    DataType value = type.storage().withoutNullable();
    return wide && value.isNumber() ? fixed(sumBytes(value)) : value(value);
  }
}
