package io.coppice.parts.aggregate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions.Resolved;
import io.coppice.parts.aggregate.QuantileLevels.Choice;
import io.coppice.parts.aggregate.quantile.LogarithmicBins;
import io.coppice.parts.aggregate.quantile.RoundedCounts;
import io.coppice.parts.aggregate.quantile.Sketch;
import io.coppice.parts.aggregate.quantile.TDigest;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.StateUse;
import io.coppice.parts.aggregate.values.TypePredicates;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The functions {@code quantile…} and {@code quantiles…}. Stateless. */
final class QuantileFunctions {

  private QuantileFunctions() {}

  private static String method(String name) {
    return name.replaceFirst("^quantiles?", "");
  }

  static Resolved resolve(
      String name, List<? extends Number> parameters, List<DataType> types, StateUse states) {
    String method = method(name);
    boolean weighted = method.endsWith("Weighted");
    if (types.size() != (weighted ? 2 : 1)) {
      throw BaseFunctions.wrongCount(name, types, weighted ? "two" : "one");
    }
    DataType type = types.get(0);
    boolean sketched = !method.startsWith("Exact") && !method.isEmpty();
    if (!OrderedValues.takes(type) || (sketched && (type.isDecimal() || type.isDateTime64()))) {
      throw BaseFunctions.wide(type) && !sketched
          ? EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "%s of %s is not supported yet; convert the argument with toFloat64",
              name,
              type.text())
          : BaseFunctions.illegal(name, type);
    }
    Optional<DataType> weight = weighted ? Optional.of(types.get(1)) : Optional.empty();
    if (weight.filter(w -> !TypePredicates.integer(w) || TypePredicates.signed(w)).isPresent()) {
      throw BaseFunctions.illegal(name, weight.get());
    }
    List<Double> numbers = parameters.stream().map(Number::doubleValue).toList();
    boolean several = name.startsWith("quantiles");
    if (method.startsWith("Timing")) {
      QuantileLevels levels =
          new QuantileLevels(
              type, PlainType.FLOAT32, levels(name, numbers), Choice.BETWEEN, several);
      return new Resolved(name, levels.type(), allocator -> new Timings(types, levels));
    }
    if (!sketched) {
      Choice choice =
          switch (method) {
            case "" -> Choice.BETWEEN;
            case "ExactInclusive" -> Choice.INCLUSIVE;
            case "ExactExclusive" -> Choice.EXCLUSIVE;
            case "ExactLow" -> Choice.LOW;
            default -> Choice.HIGH;
          };
      if (method.endsWith("clusive") && !TypePredicates.integer(type) && !type.isFloat()) {
        throw BaseFunctions.illegal(name, type);
      }
      if (choice == Choice.EXCLUSIVE
          && numbers.stream().anyMatch(level -> level == 0 || level == 1)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "%s: the levels must be greater than 0 and less than 1", name);
      }
      QuantileLevels levels = QuantileLevels.of(type, levels(name, numbers), choice, several);
      return new Resolved(
          name,
          levels.type(),
          allocator ->
              weighted
                  ? new WeightedValues(types.get(1), levels)
                  : states != StateUse.NONE && method.isEmpty()
                      ? new Reservoirs(levels)
                      : new Quantiles(levels));
    }
    boolean digest = method.startsWith("TDigest");
    Supplier<Sketch> empty = digest ? TDigest::new : RoundedCounts::new;
    String kind = method + (method.equals("DD") ? accuracy(name, numbers) : "");
    if (method.equals("DD")) {
      double accuracy = accuracy(name, numbers);
      empty = () -> new LogarithmicBins(accuracy);
      numbers = numbers.subList(1, numbers.size());
    }
    boolean number = TypePredicates.integer(type) || type.isFloat();
    DataType result = !number ? type : digest ? PlainType.FLOAT32 : PlainType.FLOAT64;
    QuantileLevels levels =
        new QuantileLevels(type, result, levels(name, numbers), Choice.BETWEEN, several);
    Supplier<Sketch> sketches = empty;
    return new Resolved(
        name, levels.type(), allocator -> new Sketches(levels, weight, sketches, kind, states));
  }

  private static double accuracy(String name, List<Double> parameters) {
    if (parameters.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "%s needs the relative accuracy as its first parameter",
          name);
    }
    if (!(parameters.get(0) > 1e-6 && parameters.get(0) < 1)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "aggregate function %s has the accuracy %s, expected more than 0.000001 and less than 1",
          name,
          parameters.get(0));
    }
    return parameters.get(0);
  }

  private static List<Double> levels(String name, List<Double> given) {
    List<Double> wanted = given.isEmpty() ? List.of(0.5) : given;
    if (wanted.size() > 1 && !name.startsWith("quantiles")) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "aggregate function %s has %s levels, expected one; for several levels, use its form that begins with quantiles",
          name,
          wanted.size());
    }
    if (wanted.stream().anyMatch(level -> !(level >= 0 && level <= 1))) {
      throw EngineException.of(
          ErrorCode.PARAMETER_OUT_OF_BOUND,
          "aggregate function %s has the levels %s, expected 0 to 1",
          name,
          wanted);
    }
    return wanted;
  }
}
