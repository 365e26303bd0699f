package io.coppice.parts.aggregate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.aggregate.ChosenValues.Choice;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.state.StateLayout;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The aggregate functions themselves, without combinators. Stateless. */
final class BaseFunctions {
  /** Resolves a function for arguments that have no NULL. */
  interface Resolver {
    Resolved resolve(Call call);
  }

  /** The arguments of {@link #resolve}. */
  record Call(String name, List<?> given, List<DataType> types, StateUse states) {
    /** The parameters, which must be numbers. */
    List<Number> parameters() {
      if (!given.stream().allMatch(Number.class::isInstance)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "aggregate function %s has the parameters %s, expected numbers",
            name,
            given);
      }
      return given.stream().map(Number.class::cast).toList();
    }

    DataType one() {
      return BaseFunctions.one(name, types);
    }
  }

  private record Entry(FunctionDeclaration declaration, Resolver resolver) {}

  private static final Map<String, Entry> FUNCTIONS = new LinkedHashMap<>();

  static {
    add(
        "count() | (Nullable(Int32))",
        "Counts the rows, or the values that are not NULL.",
        "count(number) => 5",
        BaseFunctions::count);
    add(
        "sum(Int32) | (Float64) | (Decimal)",
        "The sum, in at least 64 bits.",
        "sum(number) => 10",
        call -> sum(call.name(), number(call.one())));
    add(
        "sumWithOverflow(Int64)",
        "The sum of integers in their own type.",
        "sumWithOverflow(toUInt8(number + 100)) => 254",
        BaseFunctions::fold);
    add(
        "sumCount(Int32)",
        "The sum and the count.",
        "sumCount(number) => (10,5)",
        BaseFunctions::sumCount);
    add(
        "avg(Int32) | (Float64) | (Decimal)",
        "The arithmetic mean.",
        "avg(number) => 2",
        call -> average(call.name(), call.one()));
    add(
        "min(Int32) | (Float64) | (String)",
        "The smallest value.",
        "min(number) => 0",
        call -> extreme(call.name(), call.one(), false));
    add(
        "max(Int32) | (Float64) | (String)",
        "The largest value.",
        "max(number) => 4",
        call -> extreme(call.name(), call.one(), true));
    add(
        "any(Int32) | (String)",
        "The first value that is read.",
        "any(number) => 0",
        call -> chosen(call, Choice.FIRST));
    add(
        "anyLast(Int32) | (String)",
        "The last value that is read.",
        "anyLast(number) => 4",
        call -> chosen(call, Choice.LAST));
    add(
        "argMin(String, DateTime)",
        "The first argument in the row where the second is smallest.",
        "argMin(number, -number) => 4",
        call -> chosenBy(call, Choice.LEAST));
    add(
        "argMax(String, DateTime)",
        "The first argument in the row where the second is largest.",
        "argMax(number, -number) => 0",
        call -> chosenBy(call, Choice.GREATEST));
    add(
        "groupArray(Int32) | (10)(String)",
        "The values as an array. A parameter limits its size.",
        "groupArray(3)(number) => [0,1,2]",
        BaseFunctions::groupArray);
    add(
        "groupUniqArray(small) | (10)(word)",
        "The distinct values as an array. A parameter limits its size.",
        "arraySort(groupUniqArray(number % 2)) => [0,1]",
        BaseFunctions::groupUniqArray);
    add(
        "groupBitAnd(UInt32)",
        "Bitwise AND of all values.",
        "groupBitAnd(number + 8) => 8",
        BaseFunctions::fold);
    add(
        "groupBitOr(UInt32)",
        "Bitwise OR of all values.",
        "groupBitOr(number) => 7",
        BaseFunctions::fold);
    add(
        "groupBitXor(UInt32)",
        "Bitwise XOR of all values.",
        "groupBitXor(number) => 4",
        BaseFunctions::fold);
    add(
        "groupBitmap(UInt32)",
        "Counts distinct integers in a Roaring bitmap.",
        "groupBitmap(number % 2) => 2",
        BaseFunctions::groupBitmap);
    add(
        "sumMap(Array(String), Array(Int32)) | (Map(String, Int32))",
        "The sum for each key, of arrays of keys and values or of a map.",
        "sumMap([number % 2], [number]) => ([0,1],[6,4])",
        call -> keyed(call.name(), KeyedFolds.Fold.SUM, call.types()));
    add(
        "minMap(Array(String), Array(Int32))",
        "The smallest value for each key.",
        "minMap([number % 2], [number]) => ([0,1],[0,1])",
        call -> keyed(call.name(), KeyedFolds.Fold.LEAST, call.types()));
    add(
        "maxMap(Array(String), Array(Int32))",
        "The largest value for each key.",
        "maxMap([number % 2], [number]) => ([0,1],[4,3])",
        call -> keyed(call.name(), KeyedFolds.Fold.GREATEST, call.types()));
    add(
        "uniqExact(UInt64) | (String)",
        "Counts the distinct values or combinations.",
        "uniqExact(number % 2) => 2",
        BaseFunctions::uniqExact);
    add(
        "uniq(UInt64) | (String)",
        "Estimates the distinct values from a sample of hashes.",
        "uniq(number % 2) => 2",
        BaseFunctions::uniq);
    Resolver counted = call -> counted(call.name(), call.parameters(), call.types(), call.states());
    add(
        "uniqCombined(UInt64) | (15)(String)",
        "Estimates the distinct values with a set, then a HyperLogLog of a precision (17).",
        "uniqCombined(number % 2) => 2",
        counted);
    add(
        "uniqCombined64(UInt64) | (15)(String)",
        "As `uniqCombined`, with 64-bit hashes for all types.",
        "uniqCombined64(number % 2) => 2",
        counted);
    add(
        "uniqHLL12(UInt64) | (String)",
        "Estimates the distinct values with a HyperLogLog of 4096 registers.",
        "uniqHLL12(number % 2) => 2",
        counted);
    add(
        "uniqUpTo(3)(small)",
        "Counts the distinct values up to a limit (5); more give the limit plus 1.",
        "uniqUpTo(3)(number) => 4",
        call -> few(call.name(), call.parameters(), call.types()));
    Resolver moments = call -> moments(call.name(), call.types());
    add("varPop(Float64)", "The population variance.", "varPop(number) => 2", moments);
    add("varSamp(Float64)", "The sample variance.", "varSamp(number) => 2.5", moments);
    add(
        "stddevPop(Float64)",
        "The population standard deviation.",
        "stddevPop(number) => 1.4142135623730951",
        moments);
    add(
        "stddevSamp(Float64)",
        "The sample standard deviation.",
        "stddevSamp(number) => 1.5811388300841898",
        moments);
    add(
        "covarPop(Float64, Float64)",
        "The population covariance.",
        "covarPop(number, number) => 2",
        moments);
    add(
        "covarSamp(Float64, Float64)",
        "The sample covariance.",
        "covarSamp(number, number) => 2.5",
        moments);
    add(
        "corr(Float64, Float64)",
        "Pearson's correlation coefficient.",
        "corr(number, -number) => -1",
        moments);
    add(
        "distinctDynamicTypes(Dynamic)",
        "The names of the values' types, sorted.",
        "distinctDynamicTypes(CAST(number, 'Dynamic')) => ['UInt64']",
        call -> names(call, TypeKind.DYNAMIC, false));
    add(
        "distinctJSONPaths(JSON)",
        "The paths of the documents, sorted.",
        "distinctJSONPaths(CAST(map(number % 2, 1), 'JSON')) => ['0','1']",
        call -> names(call, TypeKind.JSON, false));
    add(
        "distinctJSONPathsAndTypes(JSON)",
        "The paths of the documents, each with the names of its values' types.",
        "distinctJSONPathsAndTypes(CAST(map('a', number), 'JSON')) => {'a':['Int64']}",
        call -> names(call, TypeKind.JSON, true));
    addQuantiles("", "interpolated in a sample of the values");
    addQuantiles("Exact", "chosen from all values");
    addQuantiles("ExactLow", "chosen from all values; the lower of two medians");
    addQuantiles("ExactHigh", "chosen from all values; the higher of two medians");
    addQuantiles("ExactInclusive", "interpolated as by PERCENTILE.INC of a spreadsheet");
    addQuantiles("ExactExclusive", "interpolated as by PERCENTILE.EXC of a spreadsheet");
    addQuantiles("ExactWeighted", "chosen from all weighted values");
    addQuantiles("Timing", "of whole numbers up to 30,000; exact below 1,024 or for few values");
    addQuantiles("TimingWeighted", "of such numbers with weights");
    addQuantiles("TDigest", "estimated with a t-digest");
    addQuantiles("TDigestWeighted", "of weighted values, estimated with a t-digest");
    addQuantiles("BFloat16", "of the values rounded to BFloat16");
    addQuantiles("BFloat16Weighted", "of weighted values rounded to BFloat16");
    addQuantiles("DD", "estimated with a DDSketch. The first parameter is its relative accuracy");
    SeriesFunctions.declare();
  }

  private BaseFunctions() {}

  /** Declares a function. {@link FunctionDeclaration} has the syntax of signatures and examples. */
  static void add(String signatures, String description, String example, Resolver resolver) {
    FunctionDeclaration declaration =
        new FunctionDeclaration(
            FunctionDeclaration.Kind.AGGREGATE,
            "Aggregate functions",
            signatures,
            description,
            example,
            Set.of());
    FUNCTIONS.put(declaration.name(), new Entry(declaration, resolver));
  }

  private static void addQuantiles(String method, String how) {
    Resolver resolver =
        call ->
            QuantileFunctions.resolve(call.name(), call.parameters(), call.types(), call.states());
    String start = method + (method.equals("DD") ? "(0.01, " : "(");
    boolean weighted = method.endsWith("Weighted");
    String columns = weighted ? ")(Float64, small)" : ")(Float64)";
    String numbers = weighted ? ")(number, 1)" : ")(number)";
    String highest = method.equals("ExactExclusive") ? "0.9" : "1";
    add(
        "quantile" + start + "0.9" + columns,
        "The quantile of a level (0.5), " + how + ".",
        "round(quantile" + start + "0.5" + numbers + ") => 2",
        resolver);
    add(
        "quantiles" + start + "0.5, 0.9" + columns,
        "As `quantile" + method + "`, an array for several levels.",
        "round(quantiles" + start + "0.5, " + highest + numbers + "[2]) => 4",
        resolver);
  }

  static List<FunctionDeclaration> declarations() {
    return FUNCTIONS.values().stream().map(Entry::declaration).toList();
  }

  /** The function of that name for arguments that have no NULL. */
  static Resolved resolve(String name, List<?> parameters, List<DataType> types, StateUse states) {
    Entry entry = FUNCTIONS.get(name);
    if (entry == null) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED, "aggregate function %s is not supported yet", name);
    }
    boolean refused = !parameters.isEmpty() && !entry.declaration().parametric();
    Resolved resolved =
        entry
            .resolver()
            .resolve(new Call(name, refused ? List.of() : parameters, List.copyOf(types), states));
    if (refused) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: parameters of this function are not supported yet; write name(arguments) instead of name(parameters)(arguments)",
          name);
    }
    return resolved;
  }

  private static Resolved count(Call call) {
    if (call.types().size() > 1) {
      throw wrongCount(call.name(), call.types(), "none or one");
    }
    return new Resolved(call.name(), PlainType.UINT64, allocator -> new Counts());
  }

  private static Resolved names(Call call, TypeKind kind, boolean withTypes) {
    DataType type = call.one();
    if (type.kind() != kind) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "aggregate function %s does not take %s",
          call.name(),
          type.text());
    }
    return new Resolved(
        call.name(),
        DistinctNames.type(withTypes),
        allocator -> new DistinctNames(type, withTypes));
  }

  /** Refuses to choose by values whose order is first that of their types' names. */
  private static void requireOneType(String name, DataType type) {
    if (type.contains(DataType::isVariantOrDynamic)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "aggregate function %s cannot order values of %s; use a subcolumn of one type,"
              + " such as json.path.:Int64, or cast the values to one type",
          name,
          type.text());
    }
  }

  private static Resolved uniqExact(Call call) {
    List<DataType> types = some(call.name(), call.types());
    int keyBytes = ExactSets.keyBytes(types);
    AggregateFunctions.Maker maker;
    if (call.states() == StateUse.NONE) {
      maker = allocator -> new DistinctValues(types);
    } else if (call.states() == StateUse.READ && keyBytes <= 2 * Long.BYTES) {
      maker = allocator -> new PairCounts.OfStoredKeys(keyBytes);
    } else {
      maker = allocator -> new ExactSets(types);
    }
    return new Resolved(call.name(), PlainType.UINT64, maker);
  }

  private static Resolved uniq(Call call) {
    List<DataType> types = some(call.name(), call.types());
    return new Resolved(
        call.name(),
        PlainType.UINT64,
        allocator -> new Uniques(types, call.states() == StateUse.WRITTEN));
  }

  private static Resolved sumCount(Call call) {
    Resolved sum = sum(call.name(), call.one());
    return new Resolved(
        call.name(), SumCounts.type(sum.type()), allocator -> new SumCounts(sum.create(allocator)));
  }

  private static Resolved chosen(Call call, Choice choice) {
    DataType type = call.one();
    return new Resolved(call.name(), type, allocator -> ChosenValues.of(type, choice, allocator));
  }

  private static Resolved chosenBy(Call call, Choice choice) {
    if (call.types().size() != 2) {
      throw wrongCount(call.name(), call.types(), "two");
    }
    DataType type = call.types().get(0);
    DataType by = call.types().get(1);
    requireOneType(call.name(), by);
    return new Resolved(
        call.name(), type, allocator -> ChosenValues.by(type, by, choice, allocator));
  }

  private static Resolved groupArray(Call call) {
    DataType element = call.one();
    long most = most(call.name(), call.parameters());
    return new Resolved(
        call.name(), new DataType.ArrayType(element), allocator -> new GroupArrays(element, most));
  }

  private static Resolved groupUniqArray(Call call) {
    DataType element = call.one();
    long most = most(call.name(), call.parameters());
    return new Resolved(
        call.name(), new DataType.ArrayType(element), allocator -> new UniqueArrays(element, most));
  }

  private static Resolved fold(Call call) {
    String name = call.name();
    boolean sum = name.startsWith("sum");
    DataType type = sum ? number(call.one()) : call.one();
    if (!TypePredicates.integer(type)) {
      throw wide(type) || type.isFloat() && sum
          ? EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "%s of %s is not supported yet; convert the argument to another type",
              name,
              type.text())
          : illegal(name, type);
    }
    DataType result = type == PlainType.BOOL ? PlainType.UINT8 : type;
    return new Resolved(name, result, allocator -> IntegerFolds.of(name, result));
  }

  private static Resolved groupBitmap(Call call) {
    DataType type = call.one();
    if (!TypePredicates.integer(type)) {
      throw illegal(call.name(), type);
    }
    DataType number = type == PlainType.BOOL ? PlainType.UINT8 : type;
    return new Resolved(call.name(), number, allocator -> new Bitmaps(number));
  }

  private static Resolved keyed(String name, KeyedFolds.Fold fold, List<DataType> types) {
    List<DataType> arguments = List.copyOf(types);
    KeyedFolds none =
        KeyedFolds.of(fold, arguments)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NOT_IMPLEMENTED,
                        "%s of %s is not supported yet; it takes an array of keys, such as"
                            + " strings or integers, and then arrays of integers or floats",
                        name,
                        types.stream().map(DataType::text).toList()));
    return new Resolved(
        name, none.type(), allocator -> KeyedFolds.of(fold, arguments).orElseThrow());
  }

  /** The type of a sum of numbers of up to 64 bits. */
  static DataType sumType(DataType type) {
    return type.isFloat() ? PlainType.FLOAT64 : LongSums.sum(type).type();
  }

  private static long most(String name, List<? extends Number> parameters) {
    if (parameters.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (parameters.size() > 1 || parameters.get(0).longValue() <= 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "aggregate function %s has the parameters %s, expected one whole number above 0",
          name,
          parameters);
    }
    return parameters.get(0).longValue();
  }

  private static Resolved counted(
      String name, List<? extends Number> parameters, List<DataType> types, StateUse states) {
    List<DataType> arguments = some(name, types);
    if (name.equals("uniqHLL12")) {
      int bytes = types.size() > 1 ? 8 : StateLayout.estimatedBytes(types.get(0));
      return new Resolved(
          name,
          PlainType.UINT64,
          allocator -> HashCounts.estimated(arguments, bytes, states == StateUse.WRITTEN));
    }
    int precision = parameters.isEmpty() ? 17 : parameters.get(0).intValue();
    if (precision < 12 || precision > 20) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "aggregate function %s has the precision %s, expected 12 to 20",
          name,
          precision);
    }
    boolean small = name.equals("uniqCombined");
    int hashBits = !small ? 64 : types.size() > 1 ? 32 : StateLayout.combinedBits(types.get(0));
    return new Resolved(
        name,
        PlainType.UINT64,
        allocator ->
            HashCounts.combined(arguments, precision, hashBits, states == StateUse.WRITTEN));
  }

  private static Resolved few(
      String name, List<? extends Number> parameters, List<DataType> types) {
    List<DataType> arguments = some(name, types);
    long most = parameters.isEmpty() ? 5 : parameters.get(0).longValue();
    if (parameters.size() > 1 || most < 0 || most > 100) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "aggregate function %s has the parameters %s, expected 0 to 100",
          name,
          parameters);
    }
    return new Resolved(name, PlainType.UINT64, allocator -> new UniqUpTo(arguments, (int) most));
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
      if (!TypePredicates.integer(type)
          && !type.isFloat()
          && !(type.isDecimal() && measure.arguments == 1)) {
        throw illegal(name, type);
      }
    }
    return new Resolved(name, PlainType.FLOAT64, allocator -> new Moments(measure, numbers));
  }

  private static Resolved sum(String name, DataType type) {
    return switch (type.kind()) {
      case UINT8, UINT16, UINT32, UINT64, INT8, INT16, INT32, INT64, BOOL ->
          new Resolved(name, LongSums.sum(type).type(), allocator -> LongSums.sum(type));
      case FLOAT32, FLOAT64, BFLOAT16 ->
          new Resolved(name, PlainType.FLOAT64, allocator -> new DoubleSums(false));
      case UINT128, UINT256, INT128, INT256, DECIMAL ->
          new Resolved(name, WideSums.sum(type).type(), allocator -> WideSums.sum(type));
      case STRING,
          DATE,
          DATE32,
          TIME,
          UUID,
          IPV4,
          IPV6,
          NOTHING,
          FIXED_STRING,
          DATE_TIME,
          DATE_TIME64,
          TIME64,
          ENUM,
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
          throw illegal(name, type);
    };
  }

  private static Resolved average(String name, DataType type) {
    DataType result = type.isNumber() ? PlainType.FLOAT64 : type;
    return switch (type.kind()) {
      case UINT8,
          UINT16,
          UINT32,
          UINT64,
          INT8,
          INT16,
          INT32,
          INT64,
          BOOL,
          DATE,
          DATE32,
          TIME,
          DATE_TIME ->
          new Resolved(name, result, allocator -> LongSums.average(type));
      case FLOAT32, FLOAT64, BFLOAT16 ->
          new Resolved(name, result, allocator -> new DoubleSums(true));
      case UINT128, UINT256, INT128, INT256, DECIMAL, DATE_TIME64, TIME64 ->
          new Resolved(name, result, allocator -> WideSums.average(type));
      case STRING,
          UUID,
          IPV4,
          IPV6,
          NOTHING,
          FIXED_STRING,
          ENUM,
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
          throw illegal(name, type);
    };
  }

  private static Resolved extreme(String name, DataType type, boolean greatest) {
    requireOneType(name, type);
    Choice choice = greatest ? Choice.GREATEST : Choice.LEAST;
    AggregateFunctions.Maker longs = allocator -> new LongExtremes(type, greatest);
    AggregateFunctions.Maker values = allocator -> ChosenValues.of(type, choice, allocator);
    return new Resolved(
        name,
        type,
        switch (type.kind()) {
          case UINT8,
              UINT16,
              UINT32,
              UINT64,
              INT8,
              INT16,
              INT32,
              INT64,
              BOOL,
              DATE,
              DATE32,
              DATE_TIME,
              DATE_TIME64,
              TIME,
              TIME64,
              ENUM,
              IPV4,
              INTERVAL ->
              longs;
          case DECIMAL -> type.widthBytes() <= 8 ? longs : values;
          case FLOAT32, FLOAT64, BFLOAT16 -> allocator -> new DoubleExtremes(type, greatest);
          case AGGREGATE -> throw illegal(name, type);
          case UINT128,
              UINT256,
              INT128,
              INT256,
              STRING,
              UUID,
              IPV6,
              NOTHING,
              FIXED_STRING,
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
              values;
        });
  }

  /** An Enum as the integer that it is, all else as it is. */
  private static DataType number(DataType type) {
    return type.isEnum() ? type.widthBytes() == 1 ? PlainType.INT8 : PlainType.INT16 : type;
  }

  static boolean wide(DataType type) {
    return type.isDecimal() || type.isWideInteger();
  }

  private static List<DataType> some(String name, List<DataType> types) {
    if (types.isEmpty()) {
      throw wrongCount(name, types, "one or more");
    }
    return types;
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
        "aggregate function %s does not accept %s; convert the argument to a number",
        name,
        type.text());
  }
}
