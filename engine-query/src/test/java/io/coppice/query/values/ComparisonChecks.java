package io.coppice.query.values;

import static java.util.stream.Collectors.joining;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.values.Check.Way;
import io.coppice.query.values.Scalar.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The statements that compare the tables of a round. Each lists the rows, or the pairs of rows,
 * that match.
 */
final class ComparisonChecks {
  /** The codes that say that two types are not compared. */
  private static final Set<Integer> INCOMPARABLE = Set.of(43, 53, 386);

  private static final int DECIMAL_OVERFLOW = 407;
  private static final int TOO_LARGE_STRING_SIZE = 131;
  private static final int ARGUMENT_OUT_OF_BOUND = 69;
  private static final int OUT_OF_RANGE = 321;

  private final Round round;
  private final Scalar a;
  private final Scalar b;
  private final Shape shape;
  private final Random random;
  private final List<Check> checks = new ArrayList<>();

  private ComparisonChecks(Round round, Random random) {
    this.round = round;
    this.a = round.a();
    this.b = round.b();
    this.shape = round.shape();
    this.random = random;
  }

  static List<Check> of(Round round, Random random) {
    return new ComparisonChecks(round, random).all();
  }

  private List<Check> all() {
    pairs(Way.COMPARE, "FROM a, b WHERE materialize(1) * (a.v = b.v)", order -> order == 0);
    if (a.kind() != Kind.ID) {
      pairs(Way.COMPARE, "FROM a, b WHERE a.v < b.v", order -> order == -1);
    }
    pairs(Way.JOIN_WHERE, "FROM a, b WHERE a.v = b.v", order -> order == 0);
    pairs(Way.JOIN_ON, "FROM a JOIN b ON a.v = b.v", order -> order == 0);
    pairs(Way.JOIN_USING, "FROM a JOIN b USING v", order -> order == 0);
    String list =
        round.right().stream().map(value -> shape.around(b.sql(value))).collect(joining(", "));
    rows(Way.IN_LIST, "v IN (" + list + ")");
    rows(Way.IN_SUBQUERY, "v IN (SELECT v FROM b)");
    rows(
        Way.IN_SUBQUERY,
        "(v, 0) IN (SELECT v, number FROM b, numbers(130) AS n)"); // too large for a list of
    // constants
    if (!shape.takesNull()) {
      rows(Way.HAS, "has((SELECT groupArray(v) FROM b), v)");
    }
    if (shape == Shape.BARE) {
      rows(Way.MAP_KEY, "(SELECT mapFromArrays(groupArray(v), groupArray(1)) FROM b)[v] = 1");
    }
    int other = random.nextInt(round.right().size());
    constant(Way.SCALAR_SUBQUERY, other, "(SELECT v FROM b WHERE id = " + other + ")");
    boolean readable =
        a.kind() == b.kind()
            && a.type() != PlainType.BOOL
            && Set.of(Kind.DECIMAL, Kind.DAY, Kind.INSTANT, Kind.SPAN).contains(a.kind());
    if (shape.scalar() && readable) {
      String text =
          "'" + b.text(round.right().get(other)) + (b.kind() == Kind.INSTANT ? "Z'" : "'");
      constant(Way.TEXT_CONSTANT, other, text);
      add(
          Way.TEXT_CONSTANT,
          List.of(select("v IN (" + text + ")")),
          List.of(other),
          false,
          order -> order == 0);
    }
    // Last, because it changes the table.
    add(
        Way.DELETE,
        List.of(
            "ALTER TABLE a DELETE WHERE v IN (SELECT v FROM b) SETTINGS mutations_sync = 1",
            "SELECT number FROM numbers("
                + (round.left().size() + (shape.takesNull() ? 1 : 0))
                + ") WHERE number NOT IN (SELECT id FROM a) ORDER BY number"),
        everyRight(),
        false,
        order -> order == 0);
    return checks;
  }

  private static String select(String condition) {
    return "SELECT id FROM a WHERE " + condition + " ORDER BY id";
  }

  private List<Integer> everyRight() {
    return IntStream.range(0, round.right().size()).boxed().toList();
  }

  private void pairs(Way way, String from, IntPredicate holds) {
    add(
        way,
        List.of("SELECT a.id, b.id " + from + " ORDER BY a.id, b.id"),
        everyRight(),
        true,
        holds);
  }

  private void rows(Way way, String condition) {
    add(way, List.of(select(condition)), everyRight(), false, order -> order == 0);
  }

  private void constant(Way way, int other, String constant) {
    add(way, List.of(select("v = " + constant)), List.of(other), false, order -> order == 0);
    if (a.kind() != Kind.ID) {
      boolean less = random.nextBoolean();
      add(
          way,
          List.of(select((less ? "v < " : "v >= ") + constant)),
          List.of(other),
          false,
          order -> less ? order == -1 : order == 0 || order == 1);
    }
  }

  private void add(
      Way way, List<String> statements, List<Integer> others, boolean pairs, IntPredicate holds) {
    Set<String> must = new HashSet<>();
    Set<String> may = new HashSet<>();
    for (int i = 0; i < round.left().size(); i++) {
      for (int j : others) {
        OptionalInt order = order(way, round.left().get(i), round.right().get(j));
        String line = pairs ? i + "\t" + j : String.valueOf(i);
        if (order.isEmpty()) {
          may.add(line);
        } else if (holds.test(order.getAsInt())) {
          must.add(line);
        }
      }
    }
    checks.add(
        new Check(
            way,
            round,
            statements,
            answer -> {
              if (answer.refused()) {
                return mayRefuse(way, answer.code())
                    ? Optional.empty()
                    : Optional.of("it is refused");
              }
              return must.stream()
                  .filter(line -> !answer.lines().contains(line))
                  .findFirst()
                  .map(line -> "it loses " + described(line))
                  .or(
                      () ->
                          answer.lines().stream()
                              .filter(line -> !must.contains(line) && !may.contains(line))
                              .findFirst()
                              .map(line -> "it invents " + described(line)));
            }));
  }

  private String described(String line) {
    String[] ids = line.split("\t", -1);
    return line
        + ": "
        + shown(round.left(), ids[0])
        + " beside "
        + (ids.length > 1 ? shown(round.right(), ids[1]) : round.right());
  }

  private static String shown(List<Value> values, String id) {
    return Integer.parseInt(id) < values.size()
        ? values.get(Integer.parseInt(id)).toString()
        : "NULL";
  }

  /** The order, unless the manual makes an exception of this way. */
  private OptionalInt order(Way way, Value x, Value y) {
    boolean key = way == Way.JOIN_ON || way == Way.JOIN_USING;
    boolean set = way == Way.IN_LIST || way == Way.IN_SUBQUERY || way == Way.DELETE;
    boolean element = way == Way.HAS || way == Way.MAP_KEY;
    if (x.isNaN() && y.isNaN() && (key || set || (element && !shape.scalar()))) {
      return OptionalInt.empty(); // NaN is a member of a set, and keys match when their bits do
    }
    if (key && (x.isNegativeZero() || y.isNegativeZero())) {
      return OptionalInt.empty();
    }
    if (way == Way.IN_LIST && a.kind() == Kind.DAY && b.type() instanceof DataType.DateTimeType) {
      return OptionalInt.of(
          x.number().compareTo(b.dayOf(y.number()))); // in a list, a DateTime stands for its day
    }
    if (a.kind() == Kind.TEXT && b.kind() == Kind.TEXT && !a.equals(b)) {
      OptionalInt padded = Oracle.order(a, x, b, y, shape);
      OptionalInt converted = Oracle.order(a, x, b, y, Shape.ARRAY);
      // Only a comparison is sure to fill up a String that ends in zero bytes.
      return (key || set || element) && !padded.equals(converted)
              || set && (x.text().endsWith("\0") || y.text().endsWith("\0")) && !shape.scalar()
          ? OptionalInt.empty()
          : padded;
    }
    return Oracle.order(a, x, b, y, shape);
  }

  private boolean mayRefuse(Way way, int code) {
    if (!a.relatedTo(b) || (a.kind() == Kind.ENUM && !a.equals(b))) {
      return true;
    }
    if (way == Way.TEXT_CONSTANT) {
      return a.kind() == Kind.DECIMAL
          && code == ARGUMENT_OUT_OF_BOUND; // the text has too many digits before the point
    }
    boolean set = way == Way.IN_LIST || way == Way.IN_SUBQUERY || way == Way.DELETE;
    if (a.kind().number() && !a.equals(b)) {
      // Some numbers have no common type, and a decimal may overflow at the scale of the other
      // side.
      boolean needsType =
          way == Way.HAS
              || way == Way.MAP_KEY
              || way == Way.JOIN_USING
              || (shape.comparedAsSorted() && !set);
      return (needsType && INCOMPARABLE.contains(code))
          || (code == DECIMAL_OVERFLOW
              && !set
              && (a.kind() == Kind.DECIMAL || b.kind() == Kind.DECIMAL));
    }
    if (way == Way.JOIN_USING && a.kind().time()) {
      return !a.equals(b)
          && (code == OUT_OF_RANGE
              || code == DECIMAL_OVERFLOW); // the merged column must hold both sides
    }
    return set
        && code == TOO_LARGE_STRING_SIZE
        && a.type() instanceof DataType.FixedStringType
        && !a.equals(b);
  }
}
