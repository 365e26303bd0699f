package io.coppice.parts.aggregate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.aggregate.values.TypePredicates;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Resolves the combinators OrNull, OrDefault, ForEach, Resample, ArgMin and ArgMax. Stateless. */
final class OuterCombinators {
  private static final int MAX_INTERVALS = 1 << 20;

  private OuterCombinators() {}

  /** The function for arguments without NULL; empty if its name ends in none of these. */
  static Optional<Resolved> resolve(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    for (String combinator :
        List.of("OrNull", "OrDefault", "ForEach", "Resample", "ArgMin", "ArgMax")) {
      if (AggregateFunctions.ends(name, combinator)) {
        String inner = name.substring(0, name.length() - combinator.length());
        if (types.isEmpty() && !combinator.startsWith("Or")) {
          throw BaseFunctions.wrongCount(name, types, "one or more");
        }
        Resolved made =
            switch (combinator) {
              case "ForEach" -> forEach(inner, parameters, types, states);
              case "Resample" -> resample(inner, parameters, types, states);
              case "ArgMin", "ArgMax" ->
                  atExtreme(inner, parameters, types, combinator.equals("ArgMax"));
              default ->
                  orEmpty(
                      AggregateFunctions.resolve(inner, parameters, types, states),
                      combinator.equals("OrNull"));
            };
        return Optional.of(new Resolved(made.name() + combinator, made.type(), made.maker()));
      }
    }
    return Optional.empty();
  }

  private static Resolved orEmpty(Resolved of, boolean toNull) {
    DataType type =
        toNull && of.type().canBecomeNullable() ? TypePredicates.nullable(of.type()) : of.type();
    return new Resolved(
        of.name(), type, allocator -> new OrNullCombinator(of.create(allocator), type));
  }

  private static Resolved forEach(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    List<DataType> elements = new ArrayList<>();
    for (DataType type : types) {
      if (!(type instanceof DataType.ArrayType array)) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
            "%sForEach needs arrays as arguments, found %s",
            name,
            type.text());
      }
      elements.add(array.element());
    }
    return byPosition(
        types, AggregateFunctions.resolve(name, parameters, elements, states), Optional.empty());
  }

  private static Resolved byPosition(
      List<DataType> types, Resolved of, Optional<ForEachCombinator.Intervals> intervals) {
    return new Resolved(
        of.name(),
        new DataType.ArrayType(of.type()),
        allocator -> new ForEachCombinator(of.create(allocator), types, intervals));
  }

  private static Resolved resample(
      String name, List<?> parameters, List<DataType> types, StateUse states) {
    int own = parameters.size() - 3;
    if (own < 0 || !parameters.stream().skip(own).allMatch(Number.class::isInstance)) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "%sResample needs a start, an end and a step as its last parameters",
          name);
    }
    long[] bounds =
        parameters.stream().skip(own).mapToLong(n -> ((Number) n).longValue()).toArray();
    DataType key = types.get(types.size() - 1);
    if (!TypePredicates.integer(key) && key != PlainType.DATE && !key.isDateTime()) {
      throw BaseFunctions.illegal(name + "Resample", key);
    }
    long end = Math.max(bounds[0], bounds[1]);
    if (bounds[2] <= 0
        || end - bounds[0] + bounds[2] < 0
        || (end - bounds[0]) / bounds[2] > MAX_INTERVALS) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%sResample needs a step above 0, and at most %d intervals",
          name,
          MAX_INTERVALS);
    }
    return byPosition(
        types,
        AggregateFunctions.resolve(
            name, parameters.subList(0, own), types.subList(0, types.size() - 1), states),
        Optional.of(new ForEachCombinator.Intervals(key, bounds[0], end, bounds[2])));
  }

  private static Resolved atExtreme(
      String name, List<?> parameters, List<DataType> types, boolean greatest) {
    DataType key = types.get(types.size() - 1);
    if (!key.comparable() || key.contains(DataType::isVariantOrDynamic)) {
      throw BaseFunctions.illegal(name + (greatest ? "ArgMax" : "ArgMin"), key);
    }
    Resolved of =
        AggregateFunctions.resolve(
            name, parameters, types.subList(0, types.size() - 1), StateUse.NONE);
    return new Resolved(
        of.name(),
        of.type(),
        allocator -> new ArgExtremeCombinator(of.create(allocator), key, greatest));
  }
}
