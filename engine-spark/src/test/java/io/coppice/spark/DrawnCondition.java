package io.coppice.spark;

import static io.coppice.spark.DrawnColumn.any;

import io.coppice.engine.scan.Filter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeStructure;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A random condition in the form of each engine.
 *
 * @param form its SQL, with {@code %s} for each constant
 * @param filter empty if the scan API has none for it
 * @param ordered the types whose order it uses
 * @param compared the columns whose values it uses
 */
record DrawnCondition(
    String form,
    List<Constant> constants,
    Optional<Filter> filter,
    List<DataType> ordered,
    List<DrawnColumn> compared) {
  private static final Map<String, Filter.Operator> OPERATORS =
      new TreeMap<>(
          Map.of(
              "=", Filter.Operator.EQUAL,
              "<>", Filter.Operator.NOT_EQUAL,
              "<", Filter.Operator.LESS,
              "<=", Filter.Operator.AT_MOST,
              ">", Filter.Operator.GREATER,
              ">=", Filter.Operator.AT_LEAST));

  /** A value, and whether it is a parameter where an engine has those. */
  record Constant(DataType type, Object value, boolean bound) {}

  /** A condition on the columns of one type, perhaps joined with one on others. */
  static DrawnCondition of(DrawnTable table, int column, Random random) {
    DrawnCondition one = atom(table, column, random);
    if (random.nextInt(3) == 0) {
      one =
          one.joined(
              random.nextBoolean(), atom(table, random.nextInt(table.columns().size()), random));
    }
    return random.nextInt(4) > 0
        ? one
        : new DrawnCondition(
            "NOT (" + one.form + ")",
            one.constants,
            one.filter.map(Filter::not),
            one.ordered,
            one.compared);
  }

  private static DrawnCondition atom(DrawnTable table, int index, Random random) {
    DrawnColumn column = table.columns().get(index);
    DataType type = column.type().bare();
    String name = (random.nextInt(3) == 0 ? "b" : "a") + index;
    if (type.structure() != TypeStructure.SCALAR || random.nextInt(10) == 0) {
      return new DrawnCondition(
          name + " IS NULL", List.of(), Optional.of(Filter.isNull(name)), List.of(), List.of());
    }
    List<?> values = column.values().stream().filter(Objects::nonNull).toList();
    boolean bound = random.nextInt(3) == 0;
    Constant one = new Constant(type, any(random, values), bound);
    Constant other = new Constant(type, any(random, values), bound);
    String sign = any(random, List.copyOf(OPERATORS.keySet()));
    List<DataType> ordered = sign.matches("=|<>") ? List.of() : List.of(type);
    List<DrawnColumn> compared = List.of(column);
    return switch (random.nextInt(type == PlainType.STRING ? 8 : 7)) {
      case 0 ->
          new DrawnCondition(
              "a" + index + " " + sign + " b" + index,
              List.of(),
              Optional.empty(),
              ordered,
              compared);
      case 1 ->
          new DrawnCondition(
              name + " BETWEEN %s AND %s",
              List.of(one, other),
              Optional.of(Filter.between(name, one.value, other.value)),
              List.of(type),
              compared);
      case 2 ->
          new DrawnCondition(
              name + " IN (%s, %s)",
              List.of(one, other),
              Optional.of(Filter.in(name, List.of(one.value, other.value))),
              List.of(),
              compared);
      case 7 -> {
        String pattern = any(random, List.of("a%", "%x", "%L%", "%"));
        yield new DrawnCondition(
            name + " LIKE '" + pattern.replace("%", "%%") + "'",
            List.of(),
            Optional.of(Filter.like(name, pattern)),
            List.of(),
            compared);
      }
      default ->
          new DrawnCondition(
              name + " " + sign + " %s",
              List.of(one),
              Optional.of(new Filter.Comparison(name, OPERATORS.get(sign), one.value)),
              ordered,
              compared);
    };
  }

  private DrawnCondition joined(boolean all, DrawnCondition other) {
    return new DrawnCondition(
        "(" + form + (all ? ") AND (" : ") OR (") + other.form + ")",
        both(constants, other.constants),
        filter.flatMap(
            left ->
                other.filter.map(right -> all ? Filter.and(left, right) : Filter.or(left, right))),
        both(ordered, other.ordered),
        both(compared, other.compared));
  }

  private static <T> List<T> both(List<T> one, List<T> other) {
    return Stream.concat(one.stream(), other.stream()).toList();
  }

  /** Whether it means to an engine what it means to Coppice. */
  boolean isAlikeIn(Dialect dialect) {
    return compared.stream().allMatch(DrawnColumn::isDistinct)
        && ordered.stream().allMatch(dialect::orders);
  }

  /**
   * @param parameters gets the values for its question marks
   */
  String sql(Dialect dialect, List<Object> parameters) {
    List<String> texts = new ArrayList<>();
    constants.forEach(
        one -> texts.add(dialect.literal(one.type, one.value, parameters, one.bound)));
    return String.format(Locale.ROOT, form, texts.toArray());
  }
}
