package io.coppice.query.values;

import static java.util.stream.Collectors.joining;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Two types in one container, with the rows of their tables {@code a} and {@code b}. A row's id is
 * the place of its value. Where the container takes NULL, a further row has it.
 */
record Round(Scalar a, Scalar b, Shape shape, long seed, List<Value> left, List<Value> right) {
  /** Each side has its own extremes, and what the values of the other side would be narrowed to. */
  static Round of(Scalar a, Scalar b, Shape shape, long seed) {
    Random random = new Random(seed);
    List<Value> left = a.values(random);
    List<Value> right = b.values(random);
    if (shape == Shape.LOW_CARDINALITY || shape == Shape.LOW_CARDINALITY_NULLABLE) {
      // A dictionary has one entry for 0 and -0, which are equal.
      left.removeIf(Value::isNegativeZero);
      right.removeIf(Value::isNegativeZero);
    }
    return new Round(a, b, shape, seed, with(left, a, right, b), with(right, b, left, a));
  }

  private static List<Value> with(List<Value> own, Scalar type, List<Value> others, Scalar from) {
    Set<Value> all = new LinkedHashSet<>(own);
    others.forEach(value -> type.narrowed(value, from).ifPresent(all::add));
    return List.copyOf(all);
  }

  /** The statements that make a table with a key, and with an index or partitions by chance. */
  List<String> table(String name, Scalar type, List<Value> values, Random random) {
    List<String> rows = new ArrayList<>();
    IntStream.range(0, values.size())
        .forEach(id -> rows.add("(" + id + ", " + shape.around(type.sql(values.get(id))) + ")"));
    if (shape.takesNull()) {
      rows.add("(" + values.size() + ", " + shape.around("NULL") + ")");
    }
    boolean hashed =
        type.type() != PlainType.BOOL
                && (type.kind() == Scalar.Kind.INTEGER || type.kind() == Scalar.Kind.TEXT)
            || type.type() == PlainType.DATE
            || type.type() instanceof DataType.DateTimeType;
    int layout = random.nextInt(!shape.scalar() ? 2 : hashed ? 5 : 4);
    String index =
        layout < 2
            ? ""
            : ", INDEX i v TYPE "
                + List.of("minmax", "set(0)", "bloom_filter").get(layout - 2)
                + " GRANULARITY 1";
    String partition =
        layout == 1 && shape == Shape.BARE && type.kind().time()
            ? " PARTITION BY toYear(v) > 2024"
            : "";
    return List.of(
        "DROP TABLE IF EXISTS " + name + " SYNC",
        "CREATE TABLE "
            + name
            + " (id UInt8, v "
            + shape.type(type)
            + index
            + ") ENGINE = MergeTree"
            + partition
            + " ORDER BY "
            + (layout == 0 ? "v" : "id")
            + " SETTINGS index_granularity = 2, allow_nullable_key = 1",
        "INSERT INTO " + name + " VALUES " + rows.stream().collect(joining(", ")));
  }

  @Override
  public String toString() {
    return shape.type(a) + " and " + shape.type(b);
  }
}
