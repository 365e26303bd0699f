package io.coppice.parts.aggregate;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.FloatText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.FilteredRows.FirstByte;
import io.coppice.parts.aggregate.set.KeyedCounters;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.state.StateLayout;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * ClickHouse's aggregate functions by name, with their combinators. {@link BaseFunctions} declares
 * them. Rows with NULL in an argument are left out; the result is then Nullable, except that of
 * count, uniqExact and groupArray. A condition of If that is NULL does not hold.
 *
 * <p>Stateless; any thread may call it.
 */
public final class AggregateFunctions {
  private static final List<String> COMBINATORS =
      List.of(
          "If",
          "Distinct",
          "Array",
          "Map",
          "SimpleState",
          "MergeState",
          "State",
          "Merge",
          "OrNull",
          "OrDefault",
          "ForEach",
          "Resample",
          "ArgMin",
          "ArgMax");

  /** Functions whose names end as the combinator Map, but that take arrays. */
  private static final Set<String> MAPS = Set.of("sumMap", "minMap", "maxMap");

  private AggregateFunctions() {}

  /**
   * A function for arguments of known types. Immutable.
   *
   * @param name as ClickHouse spells it
   * @param type of the result
   */
  public record Resolved(String name, DataType type, Maker maker) {
    /** States of no groups, in {@code allocator}; the caller closes them. */
    public Aggregator create(BufferAllocator allocator) {
      return maker.make(allocator);
    }

    /** The same function, which also writes states of {@code avg} whose sums have wrapped. */
    @Internal
    public Resolved allowingWrappedAverages() {
      return new Resolved(
          name,
          type,
          allocator -> {
            Aggregator states = create(allocator);
            states.allowWrappedAverages();
            return states;
          });
    }
  }

  /** Makes the states of a function. */
  @FunctionalInterface
  public interface Maker {
    /** States of no groups. */
    Aggregator make(BufferAllocator allocator);
  }

  /**
   * Whether ClickHouse or the program has an aggregate function of that name, combinators included.
   */
  public static boolean known(String name) {
    if (FunctionCatalog.ordinary(name)) {
      return false;
    }
    return FunctionCatalog.aggregate(name).isPresent()
        || AddedFunctions.aggregate(name).isPresent()
        || COMBINATORS.stream()
            .anyMatch(
                c -> name.endsWith(c) && name.length() > c.length() && known(without(name, c)));
  }

  /** The names and aliases of the supported functions, without combinators, sorted. */
  public static List<String> served() {
    return declarations().stream()
        .flatMap(one -> Stream.concat(Stream.of(one.name()), one.aliases().stream()))
        .sorted()
        .toList();
  }

  /** The supported functions, without combinators. */
  public static List<FunctionDeclaration> declarations() {
    return BaseFunctions.declarations();
  }

  private static String without(String name, String combinator) {
    return name.substring(0, name.length() - combinator.length());
  }

  /**
   * The function of that name for arguments of these types.
   *
   * @param parameters numbers in the brackets before the arguments, mostly none
   * @throws EngineException UNKNOWN_AGGREGATE_FUNCTION; NOT_IMPLEMENTED for one that ClickHouse has
   *     and this does not; ILLEGAL_TYPE_OF_ARGUMENT, NUMBER_OF_ARGUMENTS_DOESNT_MATCH
   */
  public static Resolved resolve(
      String name, List<? extends Number> parameters, List<DataType> types) {
    return resolve(name, parameters, types, StateUse.NONE);
  }

  /** Resolves a function whose parameters are numbers or strings. */
  public static Resolved withParameters(String name, List<?> parameters, List<DataType> types) {
    return resolve(name, parameters, types, StateUse.NONE);
  }

  /** The parameter that a literal is: a number or a string. */
  public static Optional<Object> parameter(Expression written) {
    if (written instanceof Literal.IntegerLiteral number
        && number.value().bitLength() < Long.SIZE) {
      return Optional.of(number.value().longValue());
    }
    return written instanceof Literal.FloatLiteral number
        ? Optional.of(number.value())
        : written instanceof Literal.StringLiteral text
            ? Optional.of(text.value())
            : Optional.empty();
  }

  /** The function that merges the values of a type. It may have parameters. */
  public static Resolved ofValues(DataType.SimpleAggregateType type) {
    String function = type.function().replace("MappedArrays", "Map");
    if (function.endsWith("_respect_nulls")) {
      ChosenValues.Choice choice =
          function.startsWith("anyLast") ? ChosenValues.Choice.LAST : ChosenValues.Choice.FIRST;
      return new Resolved(
          function, type.inner(), allocator -> ChosenValues.of(type.inner(), choice, allocator));
    }
    int bracket = function.indexOf('(');
    if (bracket < 0) {
      return resolve(function, List.of(), List.of(type.inner()));
    }
    List<Object> parameters = new ArrayList<>();
    for (Expression written : Parser.expression(function).children()) {
      parameters.add(
          parameter(written)
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.BAD_ARGUMENTS,
                          "the parameter %s of an aggregate function must be a number or a string",
                          written.text())));
    }
    return withParameters(function.substring(0, bracket), parameters, List.of(type.inner()));
  }

  /** Whether states of a type may give another result than the function itself, beyond rounding. */
  public static boolean lossy(DataType states) {
    return states instanceof AggregateType type
        && (mergesLossily(type)
            || (type.function().startsWith("avgWeighted")
                && !type.arguments().get(1).bare().isFloat()));
  }

  /** Whether merging states of a type in two steps may give another result than in one. */
  public static boolean mergesLossily(DataType states) {
    return states instanceof AggregateType type && type.function().startsWith("deltaSumTimestamp");
  }

  /** The function that turns the states of a type, its only argument, into results. */
  public static Resolved ofStates(AggregateType type) {
    return ofStates(type, StateUse.READ);
  }

  private static Resolved ofStates(AggregateType type, StateUse use) {
    Resolved of = resolve(type.function(), parameters(type), type.arguments(), use);
    return new Resolved(
        of.name() + "Merge",
        of.type(),
        allocator -> new MergeCombinator(of.create(allocator), of.name()));
  }

  /** An aggregator that gives states of a type, its only argument, as they are written again. */
  static Aggregator rewriting(AggregateType type, BufferAllocator allocator) {
    return new StateCombinator(restoring(type, StateUse.WRITTEN, allocator), type);
  }

  /** States of a type of no groups, which take and give their bytes. */
  static Aggregator states(AggregateType type, BufferAllocator allocator) {
    return resolve(type.function(), parameters(type), type.arguments(), StateUse.WRITTEN)
        .create(allocator);
  }

  /** An aggregator that takes one state of a type for each group, and gives their results. */
  static Aggregator restoring(AggregateType type, StateUse use, BufferAllocator allocator) {
    Resolved of = resolve(type.function(), parameters(type), type.arguments(), use);
    return new MergeCombinator(of.create(allocator), of.name(), true);
  }

  /** The function that merges states of a type, its only argument, into one. */
  public static Resolved merging(AggregateType type) {
    Resolved of = ofStates(type, StateUse.WRITTEN);
    return new Resolved(
        of.name() + "State", type, allocator -> new StateCombinator(of.create(allocator), type));
  }

  private static List<Object> parameters(AggregateType type) {
    List<Object> numbers = new ArrayList<>();
    for (String parameter : type.parameters()) {
      try {
        numbers.add(
            parameter.startsWith("'") ? Quoted.value(parameter) : new BigDecimal(parameter));
      } catch (NumberFormatException e) {
        throw new EngineException(
            ErrorCode.NOT_IMPLEMENTED,
            type.text()
                + ": such parameters are not supported yet; each parameter must be a number or a string",
            e);
      }
    }
    return numbers;
  }

  static boolean ends(String name, String combinator) {
    return name.endsWith(combinator) && known(without(name, combinator));
  }

  static Resolved resolve(String name, List<?> parameters, List<DataType> types, StateUse states) {
    if (FunctionCatalog.aggregate(name).isEmpty()) {
      if (states == StateUse.NONE && name.matches(".+IfOr(Null|Default)")) {
        // A group whose rows all fail the condition has none.
        String reordered = name.replaceFirst("If(Or[A-Za-z]+)$", "$1If");
        Resolved of = resolve(reordered, parameters, types, StateUse.NONE);
        return new Resolved(name, of.type(), of.maker());
      }
      if (ends(name, "If")) {
        return conditional(name, parameters, types, states);
      }
      if (ends(name, "SimpleState")) {
        return simpleState(without(name, "SimpleState"), parameters, types);
      }
      if (ends(name, "MergeState")) {
        merge(without(name, "MergeState"), parameters, types, states);
        return merging(statesOf(without(name, "MergeState"), types));
      }
      if (ends(name, "State")) {
        return state(without(name, "State"), parameters, types);
      }
      if (ends(name, "Merge")) {
        return merge(without(name, "Merge"), parameters, types, states);
      }
    }
    List<DataType> plain = new ArrayList<>();
    boolean nullable = false;
    boolean nothing = false;
    for (DataType type : types) {
      DataType bare = type.withoutLowCardinality();
      nullable |= bare.nullable();
      nothing |= bare.withoutNullable() == PlainType.NOTHING;
      plain.add(
          bare.withoutNullable() == PlainType.NOTHING ? PlainType.UINT8 : bare.withoutNullable());
    }
    Resolved function = plain(name, parameters, plain, states);
    if (!nullable) {
      return function;
    }
    boolean defaulted =
        StateLayout.ofNothing(function.name()) && !function.type().nullable()
            || function.name().equals("sumCount");
    DataType type =
        defaulted
            ? function.type()
            : TypePredicates.nullable(nothing ? PlainType.NOTHING : function.type());
    if (nothing && !defaulted) {
      return new Resolved(function.name(), type, allocator -> new FilteredRows.NoRows());
    }
    FirstByte firstByte = firstByte(function);
    return new Resolved(
        function.name(),
        type,
        allocator -> FilteredRows.withoutNull(function.create(allocator), type, firstByte));
  }

  /** How states of a function begin whose arguments have NULL. */
  private static FirstByte firstByte(Resolved function) {
    if (function.name().startsWith("count")
        || function.name().startsWith("sumCount")
        || StateLayout.skipsNullSilently(function.name())
        || function.name().startsWith("group") && !function.name().startsWith("groupBit")) {
      return FirstByte.NOTHING;
    }
    DataType type = function.type();
    boolean never = type.isArray() || type.isMap();
    return never || StateLayout.ofNothing(function.name()) ? FirstByte.ONE : FirstByte.SEEN;
  }

  private static Resolved plain(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    Optional<AddedFunctions.Aggregate> added = AddedFunctions.aggregate(name);
    if (added.isPresent()) {
      return AddedAggregator.resolve(added.get(), parameters, types, states);
    }
    boolean arrays = !types.isEmpty() && !types.get(0).isMap();
    if (arrays && MAPS.contains(name)) {
      return BaseFunctions.resolve(name, parameters, types, states);
    }
    if (!arrays && types.size() == 1 && ends(name, "Map")) {
      return byMapKey(name, parameters, (DataType.MapType) types.get(0), states);
    }
    Optional<String> known = FunctionCatalog.aggregate(name);
    if (known.isPresent()) {
      return BaseFunctions.resolve(known.get(), parameters, types, states);
    }
    if (ends(name, "Distinct")) {
      if (types.isEmpty()) {
        throw BaseFunctions.wrongCount(name, types, "one or more");
      }
      String rest = without(name, "Distinct");
      if (FunctionCatalog.aggregate(rest).equals(Optional.of("count"))) {
        return BaseFunctions.resolve("uniqExact", parameters, types, states);
      }
      Resolved of = plain(rest, parameters, types, states);
      return new Resolved(
          of.name() + "Distinct",
          of.type(),
          allocator -> new DistinctCombinator(of.create(allocator), types, allocator));
    }
    if (ends(name, "Array") && !types.isEmpty()) {
      List<DataType> elements = new ArrayList<>();
      for (DataType type : types) {
        if (!(type instanceof DataType.ArrayType array)) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
              "%s needs arrays as arguments, found %s",
              name,
              type.text());
        }
        elements.add(array.element());
      }
      Resolved of = resolve(without(name, "Array"), parameters, elements, states);
      return new Resolved(
          of.name() + "Array",
          of.type(),
          allocator -> new ArrayCombinator(of.create(allocator), types));
    }
    Optional<Resolved> combined = OuterCombinators.resolve(name, parameters, types, states);
    if (combined.isPresent()) {
      return combined.get();
    }
    throw known(name)
        ? EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "aggregate function %s is not supported yet; docs/reference/functions.md lists"
                + " the supported ones",
            name)
        : EngineException.of(
            ErrorCode.UNKNOWN_AGGREGATE_FUNCTION, "unknown aggregate function %s", name);
  }

  private static Resolved byMapKey(
      String name, List<?> parameters, DataType.MapType map, StateUse states) {
    DataType key = map.key().withoutLowCardinality();
    if (!KeyedCounters.takes(key)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: keys of type %s are not supported; convert the map's keys to String or to an"
              + " integer type",
          name,
          key.text());
    }
    Resolved of = resolve(without(name, "Map"), parameters, List.of(map.value()), states);
    return new Resolved(
        of.name() + "Map",
        new DataType.MapType(key, of.type()),
        allocator -> new MapCombinator(map, key, of.create(allocator)));
  }

  private static Resolved conditional(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    if (types.isEmpty()) {
      throw BaseFunctions.wrongCount(name, types, "one or more");
    }
    DataType condition = types.get(types.size() - 1).bare();
    boolean truth =
        condition == PlainType.UINT8
            || condition == PlainType.BOOL
            || condition == PlainType.NOTHING;
    if (!truth) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%s: its last argument, the condition, has type %s, expected UInt8",
          name,
          condition.text());
    }
    String rest = without(name, "If");
    List<DataType> others = types.subList(0, types.size() - 1);
    Resolved of = resolve(rest, parameters, others, states);
    boolean nullable = others.stream().anyMatch(DataType::nullable);
    boolean saysSo = types.get(types.size() - 1).nullable();
    boolean one =
        of.name().startsWith("count") && (nullable || saysSo)
            || StateLayout.ofNothing(of.name()) && saysSo && !nullable;
    FirstByte firstByte = one ? FirstByte.ONE : FirstByte.NOTHING;
    boolean silent =
        nullable && rest.matches("arg.*|simpleLinearRegression") && !of.type().nullable();
    return new Resolved(
        of.name() + "If",
        of.type(),
        allocator -> {
          Aggregator chosen = of.create(allocator);
          return FilteredRows.where(silent ? ((FilteredRows) chosen).silent() : chosen, firstByte);
        });
  }

  // States

  private static Resolved state(String name, List<?> parameters, List<DataType> types) {
    Resolved of = resolve(name, parameters, types, StateUse.WRITTEN);
    AggregateType type =
        AggregateType.created(
            of.name(),
            texts(parameters),
            types.stream().map(TypePredicates::withoutDictionaries).toList());
    StateLayout.require(type);
    return new Resolved(
        of.name() + "State", type, allocator -> new StateCombinator(of.create(allocator), type));
  }

  private static List<String> texts(List<?> parameters) {
    return parameters.stream()
        .map(
            n ->
                n instanceof String text
                    ? Identifiers.quoteString(text)
                    : n instanceof Double d ? FloatText.of(d) : n.toString())
        .toList();
  }

  private static Resolved simpleState(String name, List<?> parameters, List<DataType> types) {
    Resolved of = resolve(name, parameters, types, StateUse.NONE);
    String given = parameters.isEmpty() ? "" : "(" + String.join(", ", texts(parameters)) + ")";
    DataType type = new DataType.SimpleAggregateType(of.name() + given, of.type());
    return new Resolved(
        of.name() + "SimpleState",
        type,
        allocator -> FilteredRows.withoutNull(of.create(allocator), type, FirstByte.NOTHING));
  }

  /** The type of the only argument of a function's combinator Merge. */
  private static AggregateType statesOf(String name, List<DataType> types) {
    if (types.size() != 1) {
      throw BaseFunctions.wrongCount(name + "Merge", types, "one");
    }
    if (!(types.get(0).withoutLowCardinality() instanceof AggregateType type)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%sMerge needs an argument of type AggregateFunction(%s, …), found %s",
          name,
          name,
          types.get(0).text());
    }
    Optional<String> canonical = FunctionCatalog.aggregate(name);
    if (!likeStates(canonical.orElse(name), type.function())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%sMerge cannot merge %s, which holds states of another function; call the"
              + " function that the type names, with the suffix Merge",
          name,
          type.text());
    }
    return type;
  }

  /** Quantiles have the same states whatever is asked of them. */
  private static boolean likeStates(String one, String other) {
    return one.equals(other)
        || one.startsWith("quantile")
            && other.startsWith("quantile")
            && one.replaceFirst("quantiles", "quantile")
                .equals(other.replaceFirst("quantiles", "quantile"));
  }

  private static Resolved merge(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    AggregateType type = statesOf(name, types);
    if (!name.startsWith("quantile")
        && !name.startsWith("median")
        && !texts(parameters).equals(type.parameters())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%sMerge of %s: the parameters %s differ from those of the states, %s",
          name,
          type.text(),
          texts(parameters),
          type.parameters());
    }
    Resolved of =
        resolve(
            name, parameters, type.arguments(), states == StateUse.NONE ? StateUse.READ : states);
    return new Resolved(
        of.name() + "Merge",
        of.type(),
        allocator -> new MergeCombinator(of.create(allocator), of.name()));
  }
}
