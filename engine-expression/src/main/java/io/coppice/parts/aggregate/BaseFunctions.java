package io.coppice.parts.aggregate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.aggregate.ChosenValues.Choice;
import io.coppice.parts.state.StateLayout;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** The aggregate functions themselves, without combinators. Stateless. */
final class BaseFunctions {
  private static final Set<String> PARAMETRIC =
      Set.of("groupArray", "groupUniqArray", "uniqUpTo", "uniqCombined", "uniqCombined64");

  private BaseFunctions() {}

  /**
   * The function of that name for arguments that have no NULL.
   *
   * @param states whether its states are to be told or added to: then they are kept as ClickHouse
   *     keeps them, which takes longer
   */
  static Resolved resolve(
      String name, List<? extends Number> parameters, List<DataType> types, boolean states) {
    if (QuantileFunctions.has(name)) {
      return QuantileFunctions.resolve(name, parameters, types, states);
    }
    if (!parameters.isEmpty() && !PARAMETRIC.contains(name)) {
      resolve(name, List.of(), types, states); // fails if the function itself is not supported
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED, "%s: parameters of this function are not supported yet", name);
    }
    return switch (name) {
      case "count" -> {
        if (types.size() > 1) {
          throw wrongCount(name, types, "none or one");
        }
        yield new Resolved(name, PlainType.UINT64, allocator -> new Counts());
      }
      case "uniqExact" -> {
        if (types.isEmpty()) {
          throw wrongCount(name, types, "one or more");
        }
        List<DataType> arguments = List.copyOf(types);
        if (states) {
          yield new Resolved(name, PlainType.UINT64, allocator -> new ExactSets(arguments));
        }
        if (types.stream().allMatch(DistinctValues::takes)) {
          yield new Resolved(name, PlainType.UINT64, allocator -> new DistinctValues(arguments));
        }
        yield new Resolved(
            name,
            PlainType.UINT64,
            allocator -> new DistinctRows(new Counts(), arguments, allocator));
      }
      case "sum" -> sum(name, number(one(name, types)));
      case "sumCount" -> {
        Resolved sum = sum(name, one(name, types));
        yield new Resolved(
            name, SumCounts.type(sum.type()), allocator -> new SumCounts(sum.create(allocator)));
      }
      case "avg" -> average(name, one(name, types));
      case "min" -> extreme(name, one(name, types), false);
      case "max" -> extreme(name, one(name, types), true);
      case "any", "anyLast" -> {
        DataType type = one(name, types);
        Choice choice = name.equals("any") ? Choice.FIRST : Choice.LAST;
        yield new Resolved(name, type, allocator -> ChosenValues.of(type, choice, allocator));
      }
      case "argMin", "argMax" -> {
        if (types.size() != 2) {
          throw wrongCount(name, types, "two");
        }
        Choice choice = name.equals("argMin") ? Choice.LEAST : Choice.GREATEST;
        DataType type = types.get(0);
        DataType by = types.get(1);
        yield new Resolved(name, type, allocator -> ChosenValues.by(type, by, choice, allocator));
      }
      case "groupArray" -> {
        DataType element = one(name, types);
        long most = most(name, parameters);
        yield new Resolved(
            name,
            new DataType.ArrayType(element),
            allocator -> new GroupArrays(element, most, allocator));
      }
      case "groupUniqArray" -> {
        DataType element = one(name, types);
        long most = most(name, parameters);
        yield new Resolved(
            name, new DataType.ArrayType(element), allocator -> new UniqueArrays(element, most));
      }
      case "uniq" -> {
        if (types.isEmpty()) {
          throw wrongCount(name, types, "one or more");
        }
        List<DataType> arguments = List.copyOf(types);
        yield new Resolved(name, PlainType.UINT64, allocator -> new Uniques(arguments));
      }
      case "groupBitAnd", "groupBitOr", "groupBitXor", "sumWithOverflow" -> {
        boolean sum = name.startsWith("sum");
        DataType type = sum ? number(one(name, types)) : one(name, types);
        if (!Kinds.integer(type)) {
          throw wide(type) || Kinds.floating(type) && sum
              ? EngineException.of(
                  ErrorCode.NOT_IMPLEMENTED, "%s of %s is not supported yet", name, type.text())
              : illegal(name, type);
        }
        DataType result = type == PlainType.BOOL ? PlainType.UINT8 : type;
        yield new Resolved(name, result, allocator -> WholeFolds.of(name, result));
      }
      case "sumMap" -> keyed(name, KeyedFolds.Fold.SUM, types);
      case "minMap" -> keyed(name, KeyedFolds.Fold.LEAST, types);
      case "maxMap" -> keyed(name, KeyedFolds.Fold.GREATEST, types);
      case "groupBitmap" -> {
        DataType type = one(name, types);
        if (!Kinds.integer(type)) {
          throw illegal(name, type);
        }
        DataType number = type == PlainType.BOOL ? PlainType.UINT8 : type;
        yield new Resolved(name, number, allocator -> new Bitmaps(number));
      }
      case "uniqCombined", "uniqCombined64", "uniqHLL12" -> counted(name, parameters, types);
      case "uniqUpTo" -> few(name, parameters, types);
      case "varPop", "varSamp", "stddevPop", "stddevSamp", "covarPop", "covarSamp", "corr" ->
          moments(name, types);
      default ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED, "aggregate function %s is not supported yet", name);
    };
  }

  private static Resolved keyed(String name, KeyedFolds.Fold fold, List<DataType> types) {
    List<DataType> arguments = List.copyOf(types);
    KeyedFolds none =
        KeyedFolds.of(fold, arguments)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NOT_IMPLEMENTED,
                        "%s of %s is not supported yet; it takes arrays with keys and numbers",
                        name,
                        types.stream().map(DataType::text).toList()));
    return new Resolved(
        name, none.type(), allocator -> KeyedFolds.of(fold, arguments).orElseThrow());
  }

  /** The type of a sum of numbers of up to 64 bits. */
  static DataType sumType(DataType type) {
    return Kinds.floating(type) ? PlainType.FLOAT64 : LongSums.sum(type).type();
  }

  private static long most(String name, List<? extends Number> parameters) {
    if (parameters.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (parameters.size() > 1 || parameters.get(0).longValue() <= 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: parameters %s, expected one whole number above 0",
          name,
          parameters);
    }
    return parameters.get(0).longValue();
  }

  private static Resolved counted(
      String name, List<? extends Number> parameters, List<DataType> types) {
    if (types.isEmpty()) {
      throw wrongCount(name, types, "one or more");
    }
    List<DataType> arguments = List.copyOf(types);
    if (name.equals("uniqHLL12")) {
      int bytes = types.size() > 1 ? 8 : StateLayout.estimatedBytes(types.get(0));
      return new Resolved(
          name, PlainType.UINT64, allocator -> HashCounts.estimated(arguments, bytes));
    }
    int precision = parameters.isEmpty() ? 17 : parameters.get(0).intValue();
    if (precision < 12 || precision > 20) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "%s: precision %d, expected 12 to 20", name, precision);
    }
    boolean small = name.equals("uniqCombined");
    int hashBits = !small ? 64 : types.size() > 1 ? 32 : StateLayout.combinedBits(types.get(0));
    return new Resolved(
        name, PlainType.UINT64, allocator -> HashCounts.combined(arguments, precision, hashBits));
  }

  private static Resolved few(
      String name, List<? extends Number> parameters, List<DataType> types) {
    if (types.isEmpty()) {
      throw wrongCount(name, types, "one or more");
    }
    long most = parameters.isEmpty() ? 5 : parameters.get(0).longValue();
    if (parameters.size() > 1 || most < 0 || most > 100) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s: parameters %s, expected 0 to 100",
          name,
          parameters);
    }
    List<DataType> arguments = List.copyOf(types);
    return new Resolved(name, PlainType.UINT64, allocator -> new FewValues(arguments, (int) most));
  }

  private static Resolved moments(String name, List<DataType> types) {
    Moments.Measure measure =
        Arrays.stream(Moments.Measure.values())
            .filter(m -> m.function.equals(name))
            .findFirst()
            .orElseThrow();
    if (types.size() != measure.arguments) {
      throw wrongCount(name, types, measure.arguments == 1 ? "one" : "two");
    }
    List<DataType> numbers = measure.arguments == 1 ? List.of(number(types.get(0))) : types;
    for (DataType type : numbers) {
      if (type instanceof DecimalType) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s of %s is not supported yet; convert it by toFloat64",
            name,
            type.text());
      }
      if (!Kinds.integer(type) && !Kinds.floating(type)) {
        throw illegal(name, type);
      }
    }
    return new Resolved(name, PlainType.FLOAT64, allocator -> new Moments(measure, numbers));
  }

  private static Resolved sum(String name, DataType type) {
    if (Kinds.integer(type)) {
      return new Resolved(name, LongSums.sum(type).type(), allocator -> LongSums.sum(type));
    }
    if (Kinds.floating(type)) {
      return new Resolved(name, PlainType.FLOAT64, allocator -> new DoubleSums(false));
    }
    if (wide(type)) {
      return new Resolved(name, WideSums.sum(type).type(), allocator -> WideSums.sum(type));
    }
    throw illegal(name, type);
  }

  private static Resolved average(String name, DataType type) {
    if (Kinds.integer(type)) {
      return new Resolved(name, PlainType.FLOAT64, allocator -> LongSums.average(type));
    }
    if (Kinds.floating(type)) {
      return new Resolved(name, PlainType.FLOAT64, allocator -> new DoubleSums(true));
    }
    if (wide(type)) {
      return new Resolved(name, PlainType.FLOAT64, allocator -> WideSums.average(type));
    }
    if (type == PlainType.DATE
        || type == PlainType.DATE32
        || type == PlainType.TIME
        || type instanceof DataType.DateTimeType) {
      return new Resolved(name, type, allocator -> LongSums.average(type));
    }
    if (type instanceof DataType.DateTime64Type || type instanceof DataType.Time64Type) {
      return new Resolved(name, type, allocator -> WideSums.average(type));
    }
    throw illegal(name, type);
  }

  private static Resolved extreme(String name, DataType type, boolean greatest) {
    if (type instanceof DataType.AggregateType) {
      throw illegal(name, type);
    }
    if (Kinds.whole(type) || type instanceof DecimalType && type.widthBytes() <= 8) {
      return new Resolved(name, type, allocator -> new LongExtremes(type, greatest));
    }
    if (Kinds.floating(type)) {
      return new Resolved(name, type, allocator -> new DoubleExtremes(type, greatest));
    }
    Choice choice = greatest ? Choice.GREATEST : Choice.LEAST;
    return new Resolved(name, type, allocator -> ChosenValues.of(type, choice, allocator));
  }

  /** An Enum as the integer that it is, all else as it is. */
  private static DataType number(DataType type) {
    return type instanceof DataType.EnumType of
        ? of.widthBytes() == 1 ? PlainType.INT8 : PlainType.INT16
        : type;
  }

  static boolean wide(DataType type) {
    return type instanceof DecimalType
        || (type instanceof PlainType plain && plain.integer() && plain.widthBytes() > 8);
  }

  private static DataType one(String name, List<DataType> types) {
    if (types.size() != 1) {
      throw wrongCount(name, types, "one");
    }
    return types.get(0);
  }

  static EngineException wrongCount(String name, List<DataType> types, String expected) {
    return EngineException.of(
        ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
        "aggregate function %s has %d arguments, expected %s",
        name,
        types.size(),
        expected);
  }

  static EngineException illegal(String name, DataType type) {
    return EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "aggregate function %s of %s does not exist; convert the argument to a number",
        name,
        type.text());
  }
}
