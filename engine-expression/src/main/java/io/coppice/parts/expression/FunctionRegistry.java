package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Argument;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Nulls;
import io.coppice.parts.expression.Function.Resolved;
import io.coppice.parts.function.FunctionCatalog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The supported functions of single rows, by ClickHouse's names. Immutable after loading. */
final class FunctionRegistry {
  private static final FunctionRegistry INSTANCE = new FunctionRegistry();

  /** Results that differ between calls: not for keys. */
  private static final Set<String> NOT_DETERMINISTIC =
      Set.of(
          "rand",
          "rand32",
          "rand64",
          "randConstant",
          "now",
          "now64",
          "today",
          "yesterday",
          "generateUUIDv4",
          "generateUUIDv7",
          "randomString",
          "hostName",
          "sleep",
          "sleepEachRow",
          "throwIf",
          "rowNumberInAllBlocks",
          "rowNumberInBlock",
          "blockNumber",
          "uptime",
          "currentDatabase",
          "version");

  record Entry(Function function, Nulls nulls) {}

  private final Map<String, Entry> functions = new HashMap<>();

  private FunctionRegistry() {
    ArithmeticFunctions.register(this);
    ComparisonFunctions.register(this);
    LogicFunctions.register(this);
    ConditionalFunctions.register(this);
    ConversionFunctions.register(this);
    TimeFunctions.register(this);
    StringFunctions.register(this);
    HashFunctions.register(this);
    RoundingFunctions.register(this);
    CollectionFunctions.register(this);
    ArrayFunctions.register(this);
    LambdaFunctions.register(this);
    MathFunctions.register(this);
    LenientConversions.register(this);
    TextFunctions.register(this);
    PatternFunctions.register(this);
    StateFunctions.register(this);
    JsonFunctions.register(this);
    SimpleJsonFunctions.register(this);
    UrlFunctions.register(this);
    AddressFunctions.register(this);
    SearchFunctions.register(this);
    ArrayShapes.register(this);
    EpochFunctions.register(this);
    CalendarText.register(this);
    DigestFunctions.register(this);
    EffectFunctions.register(this);
    Formulas.register(this);
  }

  static FunctionRegistry instance() {
    return INSTANCE;
  }

  /** A function that gives NULL where an argument is NULL. */
  void add(String name, Function function) {
    functions.put(FunctionCatalog.canonicalName(name), new Entry(function, Nulls.PROPAGATE));
  }

  /** The same for one whose first argument is a string, or an enum that stands for its name. */
  void addTakingEnums(String name, Function function) {
    add(
        name,
        call -> {
          if (call.count() == 0 || !(call.type(0) instanceof DataType.EnumType names)) {
            return function.resolve(call);
          }
          List<Argument> arguments = new ArrayList<>(call.arguments());
          arguments.set(0, new Argument(PlainType.STRING, Optional.empty()));
          Resolved ofText = function.resolve(call.withArguments(arguments));
          return new Resolved(
              ofText.type(),
              (args, rows) -> {
                Values[] named = args.clone();
                named[0] = Conversions.toText(args[0], names, call.defaultZone());
                return ofText.kernel().run(named, rows);
              });
        });
  }

  /**
   * As {@link #add} for one that computes what lies behind a NULL, and throws if that cannot be.
   */
  void addSeeingDefaults(String name, Function function) {
    functions.put(
        FunctionCatalog.canonicalName(name), new Entry(function, Nulls.PROPAGATE_DEFAULTS));
  }

  /** A function that sees NULLs. */
  void addWithNulls(String name, Function function) {
    functions.put(FunctionCatalog.canonicalName(name), new Entry(function, Nulls.OWN));
  }

  /** The names of all functions that can be evaluated, sorted. */
  Set<String> names() {
    return new TreeSet<>(functions.keySet());
  }

  boolean deterministic(String canonicalName) {
    return !NOT_DETERMINISTIC.contains(canonicalName);
  }

  Resolved resolve(String name, List<Argument> arguments, String defaultZone) {
    String canonical = FunctionCatalog.canonicalName(name);
    Entry entry = functions.get(canonical);
    if (entry == null) {
      throw unknown(name, canonical);
    }
    Call call =
        new Call(canonical, arguments.stream().map(FunctionRegistry::bare).toList(), defaultZone);
    return entry.nulls() == Nulls.OWN
        ? entry.function().resolve(call)
        : propagating(entry.function(), call, entry.nulls() == Nulls.PROPAGATE_DEFAULTS);
  }

  private static Argument bare(Argument argument) {
    return new Argument(Types.bare(argument.type()), argument.constant());
  }

  /** Strips Nullable from the arguments and puts it around the result. */
  private static Resolved propagating(Function function, Call call, boolean defaults) {
    boolean nullable = call.arguments().stream().anyMatch(a -> a.type() instanceof NullableType);
    if (!nullable) {
      // The element of an empty array: there is no value to compute with.
      return call.arguments().stream().anyMatch(a -> a.type() == PlainType.NOTHING)
          ? new Resolved(PlainType.NOTHING, (args, rows) -> Values.Nothings.of(1, true))
          : function.resolve(call);
    }
    if (call.arguments().stream().anyMatch(a -> Types.isNothing(a.type()))) {
      return new Resolved(
          new NullableType(PlainType.NOTHING), (args, rows) -> Values.Nothings.of(1, true));
    }
    List<Argument> inner = new ArrayList<>();
    for (Argument argument : call.arguments()) {
      inner.add(new Argument(Types.notNull(argument.type()), argument.constant()));
    }
    Resolved resolved = function.resolve(call.withArguments(inner));
    DataType result = resolved.type();
    // An array cannot be NULL: it is computed of the default value.
    boolean holdsNull = Types.nullable(result) instanceof NullableType;
    Function.Kernel kernel =
        (args, rows) -> {
          boolean[] nulls = eitherNull(args, rows);
          boolean allConstant = true;
          Values[] plain = new Values[args.length];
          for (int i = 0; i < args.length; i++) {
            DataType type = inner.get(i).type();
            plain[i] =
                (defaults || !holdsNull) && args[i].nulls() != null
                    ? Defaults.inPlaceOfNulls(args[i], type)
                    : defaulted(args[i], type);
            allConstant &= args[i].constant();
          }
          Values values = resolved.kernel().run(plain, rows);
          if (nulls == null || !holdsNull) {
            return values;
          }
          if (values.constant() && !allConstant) {
            values = values.full(rows);
          }
          if (values.nulls() != null) {
            boolean[] own = values.nulls();
            for (int i = 0; i < nulls.length; i++) {
              nulls[i] |= own[i];
            }
          }
          return values.withNulls(nulls);
        };
    // A test is asked only of rows that are not NULL; a constant that is NULL passes no row.
    boolean nullConstant =
        call.arguments().stream().anyMatch(a -> a.constant().filter(c -> c.isNull(0)).isPresent());
    return new Resolved(
        Types.nullable(result),
        kernel,
        resolved.monotonicity(),
        false,
        resolved.test().filter(test -> !nullConstant));
  }

  /** Rows that are NULL in any argument; of length 1 if all are constants; null for none. */
  static boolean[] eitherNull(Values[] args, int rows) {
    boolean any = false;
    boolean constant = true;
    for (Values arg : args) {
      any |= arg.nulls() != null;
      constant &= arg.constant();
    }
    if (!any) {
      return null;
    }
    boolean[] nulls = new boolean[constant ? 1 : rows];
    for (Values arg : args) {
      if (arg.nulls() != null) {
        for (int i = 0; i < nulls.length; i++) {
          nulls[i] |= arg.isNull(i);
        }
      }
    }
    return nulls;
  }

  /** Without nulls, and with values in their places that no function stumbles over. */
  private static Values defaulted(Values values, DataType type) {
    boolean[] nulls = values.nulls();
    if (nulls == null) {
      return values;
    }
    if (type instanceof DataType.EnumType) {
      return Defaults.inPlaceOfNulls(values, type);
    }
    if (values instanceof Values.Longs longs) {
      long[] filled = longs.values.clone();
      for (int i = 0; i < nulls.length; i++) {
        if (nulls[i]) {
          filled[i] = 1;
        }
      }
      return new Values.Longs(filled, values.constant(), null);
    }
    if (values instanceof Values.Bigs bigs) {
      java.math.BigInteger[] filled = bigs.values.clone();
      for (int i = 0; i < nulls.length; i++) {
        if (nulls[i]) {
          filled[i] = java.math.BigInteger.ONE;
        }
      }
      return new Values.Bigs(filled, values.constant(), null);
    }
    if (values instanceof Values.Strings strings && type == PlainType.STRING) {
      return new Values.Strings(strings.bytes, strings.offsets, values.constant(), null);
    }
    return values.withNulls(null);
  }

  private EngineException unknown(String name, String canonical) {
    if (FunctionCatalog.aggregate(name).isPresent()) {
      return EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "%s is an aggregate function; only functions of single rows can be evaluated here",
          name);
    }
    if (FunctionCatalog.names().contains(canonical)) {
      return EngineException.of(
          ErrorCode.NOT_IMPLEMENTED, "function %s of ClickHouse is not supported yet", name);
    }
    String lower = name.toLowerCase(Locale.ROOT);
    Optional<String> hint =
        FunctionCatalog.names().stream()
            .filter(candidate -> distance(candidate.toLowerCase(Locale.ROOT), lower) <= 2)
            .min(
                java.util.Comparator.<String>comparingInt(
                        candidate -> distance(candidate.toLowerCase(Locale.ROOT), lower))
                    .thenComparing(
                        candidate ->
                            !functions.containsKey(FunctionCatalog.canonicalName(candidate)))
                    .thenComparing(candidate -> candidate));
    return EngineException.of(
        ErrorCode.UNKNOWN_FUNCTION,
        "unknown function %s%s",
        name.length() > 80 ? name.substring(0, 80) + "…" : name,
        hint.map(text -> ", perhaps " + text).orElse(""));
  }

  /** Edits between two words, 3 standing for 3 and more. */
  private static int distance(String a, String b) {
    if (Math.abs(a.length() - b.length()) > 2) {
      return 3;
    }
    int[] previous = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int[] current = new int[b.length() + 1];
      current[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int change = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        current[j] = Math.min(change, Math.min(previous[j], current[j - 1]) + 1);
      }
      previous = current;
    }
    return Math.min(3, previous[b.length()]);
  }
}
