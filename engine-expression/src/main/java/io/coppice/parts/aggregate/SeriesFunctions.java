package io.coppice.parts.aggregate;

import static io.coppice.parts.aggregate.BaseFunctions.add;
import static io.coppice.parts.aggregate.BaseFunctions.illegal;
import static io.coppice.parts.aggregate.BaseFunctions.wrongCount;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.aggregate.BaseFunctions.Call;
import io.coppice.parts.aggregate.event.EventPattern;
import io.coppice.parts.aggregate.event.Funnel;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.aggregate.values.TypePredicates;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/** Declares the aggregate functions of frequencies, distributions, sequences and events. */
final class SeriesFunctions {
  private static final int MAX_CONDITIONS = 32;
  private static final int MAX_FREQUENT = 0xFFFFFF;
  private static final Set<String> FUNNEL_OPTIONS =
      Set.of("strict_deduplication", "strict_order", "strict_increase");

  private SeriesFunctions() {}

  static void declare() {
    add(
        "topK(small) | (3)(word)",
        "The most frequent values (10), estimated. A third parameter 'counts' adds their counts.",
        "topK(1)(number % 2) => [0]",
        SeriesFunctions::frequent);
    add(
        "topKWeighted(3)(word, small)",
        "As `topK`, by the sums of weights.",
        "topKWeighted(1)(number % 2, 5 * (number % 2)) => [1]",
        SeriesFunctions::frequent);
    add(
        "approx_top_k(3)(word)",
        "As `topK`, with each value's count and its possible error.",
        "approx_top_k(1)(number % 2) => [(0,3,0)]",
        SeriesFunctions::frequent);
    add(
        "approx_top_sum(3)(word, small)",
        "As `topKWeighted`, with each value's sum and its possible error.",
        "approx_top_sum(1)(number % 2, number) => [(0,6,0)]",
        SeriesFunctions::frequent);
    add(
        "anyHeavy(small)",
        "The value that more than half of the rows have; else any.",
        "anyHeavy(number > 0) => 1",
        call -> kept(call, ValueLists.Keep.MAJORITY, 1));
    add(
        "singleValueOrNull(small)",
        "The only value, or NULL if there are several or none.",
        "singleValueOrNull(intDiv(number, 9)) => 0",
        call -> kept(call, ValueLists.Keep.SINGLE, 1));
    add(
        "entropy(small)",
        "Shannon's entropy, in bits.",
        "round(entropy(number), 3) => 2.322",
        SeriesFunctions::entropy);
    add(
        "groupArrayLast(3)(Int32)",
        "The last values, in the order of their rows. ClickHouse may rotate them.",
        "arraySort(groupArrayLast(2)(number)) => [3,4]",
        call -> kept(call, ValueLists.Keep.LAST, limit(call)));
    add(
        "groupArraySample(3)(Int32) | (3, 7)(String)",
        "So many pseudo-randomly chosen values. The second parameter is the seed (0). ClickHouse chooses others.",
        "length(groupArraySample(2)(number)) => 2",
        SeriesFunctions::sample);
    add(
        "groupArraySorted(3)(Int32) | (3)(String)",
        "The smallest values, in order.",
        "groupArraySorted(2)(4 - number) => [0,1]",
        SeriesFunctions::smallest);
    add(
        "groupArrayMovingSum(3)(Int32)",
        "For each row, the sum of the last so many values (all).",
        "groupArrayMovingSum(2)(number) => [0,1,3,5,7]",
        SeriesFunctions::moving);
    add(
        "groupArrayMovingAvg(3)(Int32)",
        "As `groupArrayMovingSum`, divided by the size of the window.",
        "groupArrayMovingAvg(2)(number) => [0,0.5,1.5,2.5,3.5]",
        SeriesFunctions::moving);
    add(
        "groupConcat(String) | (',')(String)",
        "The values as one text. The parameters are a delimiter and a limit.",
        "groupConcat('-', 3)(toString(number)) => '0-1-2'",
        SeriesFunctions::concatenation);
    add(
        "sumKahan(Float64)",
        "The sum as a float, with the errors of rounding made up for.",
        "sumKahan(number / 10) => 1",
        call -> folded(call, FloatFolds.Fold.KAHAN));
    add(
        "avgWeighted(Float64, small)",
        "The weighted arithmetic mean. As in ClickHouse, its stored states with integer weights"
            + " drop the values' fractions and have the weights' sign; float weights avoid that.",
        "avgWeighted(number, number) => 3",
        call -> folded(call, FloatFolds.Fold.WEIGHTED));
    add(
        "simpleLinearRegression(Float64, Float64)",
        "`(k, b)` of the line `y = k * x + b` with the least squared errors. From stored, spilled or remote states it is NaN if x or y varies too little for its size; subtract an offset then.",
        "simpleLinearRegression(number, 2 * number + 1) => (2,1)",
        call -> folded(call, FloatFolds.Fold.LINE));
    add(
        "deltaSum(Float64)",
        "The sum of a counter's rises, in the order of the rows.",
        "deltaSum(number % 3) => 3",
        SeriesFunctions::risesOfRows);
    add(
        "deltaSumTimestamp(Float64, DateTime)",
        "The sum of a counter's rises, in the order of time; ClickHouse takes rows as they come."
            + " A state keeps only its sum and ends. States whose times overlap fail, unless `coppice_allow_value_loss = 1` merges them as one rising counter.",
        "deltaSumTimestamp(number % 3, number) => 3",
        SeriesFunctions::rises);
    add(
        "histogram(5)(Float64)",
        "At most so many bins (up to 250) that adapt to the values: lower bound, upper bound,"
            + " height.",
        "histogram(1)(number) => [(0,4,5)]",
        SeriesFunctions::histogram);
    add(
        "skewPop(Float64)",
        "The skewness of a population.",
        "skewPop(number) => 0",
        call -> folded(call, FloatFolds.Fold.SKEW_POP));
    add(
        "skewSamp(Float64)",
        "The skewness of a sample.",
        "skewSamp(number) => 0",
        call -> folded(call, FloatFolds.Fold.SKEW_SAMP));
    add(
        "kurtPop(Float64)",
        "The kurtosis of a population.",
        "kurtPop(number) => 1.7",
        call -> folded(call, FloatFolds.Fold.KURT_POP));
    add(
        "kurtSamp(Float64)",
        "The kurtosis of a sample.",
        "round(kurtSamp(number), 3) => 1.088",
        call -> folded(call, FloatFolds.Fold.KURT_SAMP));
    add(
        "windowFunnel(60)(DateTime, condition, condition)",
        "How many of the conditions hold one after another within a time. Further parameters:"
            + " 'strict_deduplication', 'strict_order', 'strict_increase'.",
        "windowFunnel(2)(number, number = 0, number = 2, number = 3) => 2",
        SeriesFunctions::funnel);
    add(
        "retention(condition, condition)",
        "For each condition, whether both it and the first have held.",
        "retention(number = 0, number = 9, number = 1) => [1,0,1]",
        SeriesFunctions::retention);
    add(
        "sequenceMatch('..')(DateTime, condition, condition)",
        "Whether the events, in the order of their times, hold a pattern of `(?N)`, `.`, `.*` and"
            + " `(?t<N)`.",
        "sequenceMatch('(?1)(?2)')(number, number = 1, number = 3) => 1",
        SeriesFunctions::sequence);
    add(
        "sequenceCount('..')(DateTime, condition, condition)",
        "How often they hold such a pattern, without overlaps.",
        "sequenceCount('(?1)(?2)')(number, number % 2 = 0, number % 2 = 1) => 2",
        SeriesFunctions::sequence);
  }

  private static EngineException badParameters(Call call, String expected) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "aggregate function %s has the parameters %s, expected %s",
        call.name(),
        call.given(),
        expected);
  }

  /** The parameter at a place, an integer above 0. */
  private static long count(Call call, int place, long otherwise) {
    if (place >= call.given().size()) {
      return otherwise;
    }
    if (!(call.given().get(place) instanceof Number number)
        || number.longValue() <= 0
        || number.doubleValue() % 1 != 0) {
      throw badParameters(call, "a whole number above 0 as parameter " + (place + 1));
    }
    return number.longValue();
  }

  private static long limit(Call call) {
    if (call.given().size() != 1) {
      throw badParameters(call, "the number of values");
    }
    return count(call, 0, 0);
  }

  private static Resolved frequent(Call call) {
    String name = call.name();
    List<DataType> types = call.types();
    boolean weighted = name.endsWith("Weighted") || name.endsWith("sum");
    if (types.size() != (weighted ? 2 : 1)) {
      throw wrongCount(name, types, weighted ? "two" : "one");
    }
    if (weighted && !TypePredicates.integer(types.get(1))) {
      throw illegal(name, types.get(1));
    }
    boolean approximate = name.startsWith("approx");
    long wanted = count(call, 0, 10);
    long capacity =
        wanted > MAX_FREQUENT
            ? wanted
            : approximate
                ? count(call, 1, 3 * wanted)
                : wanted * Math.min(MAX_FREQUENT + 1L, count(call, 1, 3));
    if (capacity > MAX_FREQUENT) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s keeps at most %s values; lower its parameters",
          name,
          MAX_FREQUENT);
    }
    List<?> more = call.given().stream().skip(2).toList();
    if (!more.isEmpty() && !more.equals(List.of("counts"))) {
      throw badParameters(call, "'counts' as the third and last parameter");
    }
    boolean counts = approximate || !more.isEmpty();
    TypePredicates.requireSerializable(types.get(0));
    return new Resolved(
        name,
        FrequentValues.type(types.get(0), counts),
        allocator -> new FrequentValues(types, (int) wanted, (int) capacity, counts));
  }

  private static Resolved kept(Call call, ValueLists.Keep keep, long most) {
    DataType type = call.one();
    return new Resolved(
        call.name(), ValueLists.type(keep, type), allocator -> new ValueLists(keep, type, most));
  }

  private static Resolved sample(Call call) {
    DataType type = call.one();
    Object given = call.given().size() == 2 ? call.given().get(1) : 0;
    if (call.given().isEmpty() || call.given().size() > 2 || !(given instanceof Number seed)) {
      throw badParameters(call, "the number of values, and a seed");
    }
    long maxCount = count(call, 0, 0);
    return new Resolved(
        call.name(),
        new DataType.ArrayType(type),
        allocator -> new RandomSamples(type, maxCount, seed.longValue()));
  }

  private static Resolved risesOfRows(Call call) {
    if (call.types().size() != 1) {
      throw wrongCount(call.name(), call.types(), "one");
    }
    DataType value = call.types().get(0) == PlainType.BOOL ? PlainType.UINT8 : call.types().get(0);
    requireNumber(call.name(), value, false);
    return new Resolved(
        call.name(), value, allocator -> new CounterRises(value, PlainType.NOTHING));
  }

  private static Resolved rises(Call call) {
    if (call.types().size() != 2) {
      throw wrongCount(call.name(), call.types(), "two");
    }
    DataType value = call.types().get(0) == PlainType.BOOL ? PlainType.UINT8 : call.types().get(0);
    DataType time = call.types().get(1);
    requireNumber(call.name(), value, false);
    if (time != PlainType.DATE && !time.isDateTime()) {
      requireNumber(call.name(), time, false);
    }
    return new Resolved(call.name(), value, allocator -> new CounterRises(value, time));
  }

  private static Resolved entropy(Call call) {
    if (call.types().isEmpty()) {
      throw wrongCount(call.name(), call.types(), "one or more");
    }
    return new Resolved(call.name(), PlainType.FLOAT64, allocator -> new Entropy(call.types()));
  }

  private static Resolved smallest(Call call) {
    DataType type = call.one();
    long most = limit(call);
    if (!type.comparable()) {
      throw illegal(call.name(), type);
    }
    return new Resolved(
        call.name(), new DataType.ArrayType(type), allocator -> new SmallestValues(type, most));
  }

  private static void requireNumber(String name, DataType type, boolean decimals) {
    if (!(TypePredicates.integer(type)
        || type.isFloat()
        || decimals && type.isDecimal() && OrderedValues.takes(type))) {
      throw BaseFunctions.wide(type)
          ? EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "%s of %s is not supported yet; convert it by toFloat64",
              name,
              type.text())
          : illegal(name, type);
    }
  }

  private static Resolved moving(Call call) {
    DataType type = call.one();
    requireNumber(call.name(), type, false);
    long window = call.given().isEmpty() ? Long.MAX_VALUE : limit(call);
    boolean average = call.name().endsWith("Avg");
    return new Resolved(
        call.name(),
        MovingSums.type(type, average),
        allocator -> new MovingSums(type, window, average));
  }

  private static Resolved concatenation(Call call) {
    if (call.one() != PlainType.STRING) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "aggregate function %s takes only a String; convert the argument with toString",
          call.name());
    }
    if (call.given().size() > 2
        || !(call.given().isEmpty() || call.given().get(0) instanceof String)) {
      throw badParameters(call, "a delimiter and a limit");
    }
    byte[] delimiter = ByteText.bytes(call.given().isEmpty() ? "" : (String) call.given().get(0));
    long most = count(call, 1, Long.MAX_VALUE);
    return new Resolved(
        call.name(), PlainType.STRING, allocator -> new GroupConcat(delimiter, most));
  }

  private static Resolved folded(Call call, FloatFolds.Fold fold) {
    boolean two = fold == FloatFolds.Fold.WEIGHTED || fold == FloatFolds.Fold.LINE;
    if (call.types().size() != (two ? 2 : 1)) {
      throw wrongCount(call.name(), call.types(), two ? "two" : "one");
    }
    call.types().forEach(type -> requireNumber(call.name(), type, false));
    List<DataType> types = call.types();
    boolean whole =
        fold == FloatFolds.Fold.WEIGHTED
            && call.states() != StateUse.NONE
            && !types.get(1).isFloat();
    return new Resolved(
        call.name(),
        fold.type(),
        allocator ->
            whole ? new IntegerWeights(types.get(0), types.get(1)) : new FloatFolds(fold, types));
  }

  private static Resolved histogram(Call call) {
    if (call.given().size() != 1) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "histogram takes one parameter, the number of bins");
    }
    long bins = limit(call);
    if (bins > Histograms.MAX_BINS) {
      throw EngineException.of(
          ErrorCode.PARAMETER_OUT_OF_BOUND, "histogram has at most %d bins", Histograms.MAX_BINS);
    }
    DataType type = call.one();
    requireNumber(call.name(), type, false);
    return new Resolved(
        call.name(), Histograms.TYPE, allocator -> new Histograms(type, (int) bins));
  }

  /** Checks the arguments from one on; returns how many they are. */
  private static int conditions(Call call, int first, int fewest) {
    int count = call.types().size() - first;
    if (count < fewest || count > MAX_CONDITIONS) {
      throw wrongCount(call.name(), call.types(), fewest + " to " + MAX_CONDITIONS + " conditions");
    }
    DataType time = call.types().get(0);
    if (first > 0
        && !(TypePredicates.integer(time) && !TypePredicates.signed(time)
            || time == PlainType.DATE
            || time.isDateTime())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%s: its time has type %s, expected Date, DateTime or an unsigned integer",
          call.name(),
          time.text());
    }
    for (DataType type : call.types().subList(first, call.types().size())) {
      if (type != PlainType.UINT8 && type != PlainType.BOOL) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
            "%s: a condition has type %s, expected UInt8",
            call.name(),
            type.text());
      }
    }
    return count;
  }

  private static Resolved funnel(Call call) {
    int steps = conditions(call, 1, 1);
    List<?> options = call.given().stream().skip(1).toList();
    if (call.given().isEmpty()
        || !(call.given().get(0) instanceof Number window)
        || window.longValue() < 0
        || !FUNNEL_OPTIONS.containsAll(options)) {
      throw badParameters(call, "a time, and any of " + new TreeSet<>(FUNNEL_OPTIONS));
    }
    boolean noOthers = options.contains("strict_order");
    Supplier<Funnel> funnel =
        () ->
            new Funnel(
                window.longValue(),
                steps,
                options.contains("strict_deduplication"),
                noOthers,
                options.contains("strict_increase"));
    Events.Kind kind = noOthers ? Events.Kind.STEP_OR_NONE : Events.Kind.STEP;
    return new Resolved(
        call.name(),
        PlainType.UINT8,
        allocator -> new Events(PlainType.UINT8, call.types(), kind, funnel::get));
  }

  private static Resolved retention(Call call) {
    conditions(call, 0, 2);
    return new Resolved(
        call.name(),
        new DataType.ArrayType(PlainType.UINT8),
        allocator -> new Retention(call.types()));
  }

  private static Resolved sequence(Call call) {
    int conditions = conditions(call, 1, 2);
    if (call.given().size() != 1 || !(call.given().get(0) instanceof String text)) {
      throw badParameters(call, "a pattern");
    }
    EventPattern pattern = new EventPattern(text, conditions);
    boolean counts = call.name().endsWith("Count");
    DataType type = counts ? PlainType.UINT64 : PlainType.UINT8;
    long most = counts ? Long.MAX_VALUE : 1;
    return new Resolved(
        call.name(),
        type,
        allocator -> new Events(type, call.types(), Events.Kind.SET, () -> pattern.counting(most)));
  }
}
