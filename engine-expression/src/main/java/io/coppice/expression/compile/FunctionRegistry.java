package io.coppice.expression.compile;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NULL_AS_DEFAULT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.PerTypeCalls;
import io.coppice.expression.function.context.PlannerFunctions;
import io.coppice.expression.function.lookup.LookupFunctions;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.expression.QueryParameter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Kind;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The supported scalar and window functions, by ClickHouse's names. A family is loaded when a name
 * is first looked for in it. Thread-safe.
 */
@Internal
public final class FunctionRegistry implements Call.Resolver {
  private static final FunctionRegistry INSTANCE = new FunctionRegistry();

  public record Entry(FunctionDeclaration declaration, Function function) {}

  private final Map<String, Entry> functions = new ConcurrentHashMap<>();
  private final Map<BuiltInFamily, List<FunctionDeclaration>> loaded =
      new EnumMap<>(BuiltInFamily.class);
  private volatile boolean complete;

  /** By their names in lower case; null until one is asked for. */
  private volatile Map<String, FunctionDeclaration> windows;

  private FunctionRegistry() {}

  public static FunctionRegistry instance() {
    return INSTANCE;
  }

  /** The functions of a family, which are loaded at the first call. */
  private synchronized List<FunctionDeclaration> load(BuiltInFamily family) {
    if (!loaded.containsKey(family)) {
      List<Entry> entries = new ArrayList<>();
      family.declare((declaration, function) -> entries.add(new Entry(declaration, function)));
      for (Entry entry : entries) {
        Check.invariant(
            family == BuiltInFamily.WINDOWS || FunctionCatalog.ordinary(entry.declaration().name()),
            "%s is not in the catalog",
            entry.declaration());
        if (functions.putIfAbsent(entry.declaration().name(), entry) != null) {
          throw new IllegalStateException(entry.declaration() + " is declared twice");
        }
      }
      loaded.put(family, entries.stream().map(Entry::declaration).toList());
      complete = loaded.size() == BuiltInFamily.values().length;
    }
    return loaded.get(family);
  }

  public Stream<FunctionDeclaration> declarations() {
    return Stream.of(BuiltInFamily.values()).flatMap(family -> load(family).stream());
  }

  /** The function of a name or alias; null if there is none. */
  public Entry find(String name) {
    String canonical = FunctionCatalog.canonicalName(name);
    boolean searched = complete;
    Entry entry = functions.get(canonical);
    if (entry == null && !searched) {
      entry = search(canonical);
    }
    return entry != null
        ? entry
        : AddedFunctions.scalar(name)
            .map(added -> new Entry(added.declaration(), added::resolve))
            .orElse(null);
  }

  /** Loads the family of a name. */
  private Entry search(String name) {
    if (!FunctionCatalog.ordinary(name)) {
      return window(name).isPresent() ? functions.get(name) : null;
    }
    for (BuiltInFamily family : BuiltInFamily.declaring(name)) {
      load(family);
    }
    return functions.get(name);
  }

  public Optional<FunctionDeclaration> window(String name) {
    if (windows == null) {
      windows =
          load(BuiltInFamily.WINDOWS).stream()
              .collect(
                  Collectors.toUnmodifiableMap(
                      one -> one.name().toLowerCase(Locale.ROOT), one -> one));
    }
    return Optional.ofNullable(windows.get(name.toLowerCase(Locale.ROOT)));
  }

  /** The names of all functions that can be evaluated, sorted. */
  @SuppressWarnings("ReferenceEquality")
  public Set<String> names() {
    Set<String> names =
        declarations()
            .map(FunctionDeclaration::name)
            .collect(Collectors.toCollection(TreeSet::new));
    names.removeIf(
        name ->
            functions.get(name).function() == PlannerFunctions.PLANNED
                || functions.get(name).function() == LookupFunctions.COMPILED);
    return names;
  }

  /** An unsupported scalar function of ClickHouse is not known to be deterministic. */
  public boolean deterministic(String name) {
    Entry entry = find(name);
    return entry == null ? !FunctionCatalog.ordinary(name) : entry.declaration().deterministic();
  }

  /** A call whose function finds the others in this registry. */
  public Call call(
      String name, List<Argument> arguments, String defaultZone, Surroundings surroundings) {
    return new Call(name, arguments, defaultZone, surroundings, this);
  }

  /** A call without arguments under the default settings, for a conversion outside any query. */
  public Call call(String name, String defaultZone) {
    return call(name, List.of(), defaultZone, Surroundings.system());
  }

  @Override
  public Function function(String name) {
    return find(name).function();
  }

  @Override
  public Resolved resolve(Call written) {
    String name = written.name();
    Entry entry = find(name);
    if (entry == null || entry.declaration().kind() == Kind.WINDOW) {
      throw unknown(name, FunctionCatalog.canonicalName(name));
    }
    FunctionDeclaration declared = entry.declaration();
    Call call =
        written
            .named(declared.name())
            .withArguments(written.arguments().stream().map(FunctionRegistry::bare).toList());
    Optional<Resolved> perType = PerTypeCalls.resolve(declared, call);
    if (perType.isPresent()) {
      return perType.get();
    }
    return declared.has(HANDLES_NULLS) || declared.has(PASSES_NULLS)
        ? entry.function().resolve(call)
        : propagating(entry.function(), call, declared.has(NULL_AS_DEFAULT));
  }

  private static Argument bare(Argument argument) {
    return new Argument(argument.type().withoutLowCardinality(), argument.constant());
  }

  /** Strips Nullable from the arguments and puts it around the result. */
  private static Resolved propagating(Function function, Call call, boolean defaults) {
    boolean nullable = call.arguments().stream().anyMatch(a -> a.type().nullable());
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
      inner.add(new Argument(argument.type().withoutNullable(), argument.constant()));
    }
    Resolved resolved = function.resolve(call.withArguments(inner));
    DataType result = resolved.type();
    // An array cannot be NULL: it is computed of the default value.
    boolean holdsNull = Types.nullable(result).nullable();
    Kernel kernel =
        (args, rows) -> {
          boolean[] nulls = NullFlags.ofAny(args, rows);
          boolean allConstant = true;
          Values[] plain = new Values[args.length];
          for (int i = 0; i < args.length; i++) {
            DataType type = inner.get(i).type();
            plain[i] =
                (defaults || !holdsNull) && args[i].nulls() != null
                    ? DefaultValues.inPlaceOfNulls(args[i], type)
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
          return values.withNulls(NullFlags.either(nulls, NullFlags.of(values, nulls.length)));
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

  /** Replaces each NULL by a value that no function refuses. */
  private static Values defaulted(Values values, DataType type) {
    boolean[] nulls = values.nulls();
    if (nulls == null) {
      return values;
    }
    if (type.isEnum()) {
      return DefaultValues.inPlaceOfNulls(values, type);
    }
    if (values instanceof Values.Longs) {
      return Choices.replaceNulls(values, Values.Longs.constant(1), type);
    }
    if (values instanceof Values.Bigs) {
      return Choices.replaceNulls(
          values, new Values.Bigs(new BigInteger[] {BigInteger.ONE}, true, null), type);
    }
    return values.withNulls(null);
  }

  private EngineException unknown(String name, String canonical) {
    Optional<QueryParameter> parameter = QueryParameter.parse(name);
    if (parameter.isPresent()) {
      return parameter.get().unset();
    }
    if (FunctionCatalog.aggregate(name).isPresent()) {
      return EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "%s is an aggregate function; only functions of single rows can be evaluated here",
          name);
    }
    if (FunctionCatalog.names().contains(canonical)) {
      return EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "function %s of ClickHouse is not supported yet; docs/reference/functions.md"
              + " lists the supported ones",
          name);
    }
    String lower = name.toLowerCase(Locale.ROOT);
    Optional<String> hint =
        FunctionCatalog.names().stream()
            .filter(candidate -> distance(candidate.toLowerCase(Locale.ROOT), lower) <= 2)
            .min(
                Comparator.<String>comparingInt(
                        candidate -> distance(candidate.toLowerCase(Locale.ROOT), lower))
                    .thenComparing(candidate -> find(candidate) == null)
                    .thenComparing(candidate -> candidate));
    return EngineException.of(
        ErrorCode.UNKNOWN_FUNCTION,
        "unknown function %s%s",
        name.length() > 80 ? name.substring(0, 80) + "…" : name,
        hint.map(text -> ", perhaps " + text).orElse(""));
  }

  /** The edit distance of two words, at most 3. */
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
