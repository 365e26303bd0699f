package io.coppice.query.exec;

import static io.coppice.query.exec.RandomColumn.pick;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Statements that fill and change the table {@code t}, with parts large enough for all forms of
 * vectors. It keeps a model of the rows, from which it can compute them without any part.
 */
final class RandomVectorTable {
  static final int COLUMNS = 9;

  /** The settings of a session that runs the statements. */
  static final String SETTINGS =
      "SET allow_suspicious_low_cardinality_types = 1, allow_suspicious_types_in_group_by = 1,"
          + " session_timezone = 'UTC', mutations_sync = 2, enable_time_time64_type = 1";

  private static final String NAMES = "(id, " + each(i -> "c" + i) + ") ";

  /** The column {@code c0} and so on. */
  final List<RandomColumn> columns = new ArrayList<>();

  /** Whether queries must read it with FINAL. */
  final boolean replacing;

  private final Random random;

  /** For each column, the number of which a row has the value, as an expression of its id. */
  private final List<String> numbers = new ArrayList<>();

  /** The kinds of changes that are to come. */
  private final List<Integer> changes = new ArrayList<>(List.of(0, 0, 1, 1, 2, 3, 4, 5, 6, 7, 8));

  private String exists = "1";
  private int rows;

  /** Consecutive seeds walk the list of types. */
  RandomVectorTable(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    replacing = seed % 3 == 1;
    Collections.shuffle(changes, random);
    for (int i = 0; i < COLUMNS; i++) {
      int type = i == 0 ? random.nextInt(8) : i == 1 ? 8 : (int) seed * (COLUMNS - 2) + i;
      columns.add(RandomColumn.of(type, random));
      numbers.add("id");
    }
  }

  /** One more than the greatest id. */
  int rows() {
    return rows;
  }

  private static String each(IntFunction<String> ofColumn) {
    return IntStream.range(0, COLUMNS).mapToObj(ofColumn).collect(joining(", "));
  }

  private String definition() {
    return "(id UInt32, " + each(i -> "c" + i + " " + columns.get(i).type()) + ")";
  }

  private String select(int from, int to, String where) {
    return "SELECT id, %s FROM (SELECT id, %s FROM (SELECT toUInt32(number) AS id FROM numbers(%s, %s)) WHERE %s)"
        .formatted(
            each(i -> columns.get(i).at("n" + i)),
            each(i -> numbers.get(i) + " AS n" + i),
            from,
            to - from,
            where);
  }

  /** Makes the table with two parts, of which the first has up to twice so many rows. */
  List<String> create(int leastRows) {
    return List.of(
        "DROP TABLE IF EXISTS t SYNC",
        ("CREATE TABLE t %s ENGINE = %sMergeTree ORDER BY %s SETTINGS index_granularity = %s,"
                + " min_bytes_for_wide_part = %s, enable_block_number_column = 1,"
                + " enable_block_offset_column = 1, max_bytes_to_merge_at_max_space_in_pool = 1")
            .formatted(
                definition(),
                replacing ? "Replacing" : "",
                pick(random, "id", "id", "(id % 3, id)"),
                pick(random, 8192, 8192, 1000, 333, 5001, 12000),
                pick(random, 0, 0, 1 << 30)),
        insert(leastRows + random.nextInt(leastRows)),
        insert(pick(random, 1, 70, 1100, 4000)));
  }

  private String insert(int count) {
    rows += count;
    return "INSERT INTO t " + NAMES + select(rows - count, rows, "1");
  }

  /** Statements that put the rows into the Memory table {@code reference}, in small blocks. */
  List<String> reference(String visible, int blockRows) {
    return List.of(
        "DROP TABLE IF EXISTS reference SYNC",
        "CREATE TABLE reference " + definition() + " ENGINE = Memory",
        "INSERT INTO reference SELECT * FROM ("
            + select(0, rows, "(" + exists + ") AND " + visible)
            + " SETTINGS max_block_size = 65536) ORDER BY -id SETTINGS min_insert_block_size_rows = 0, min_insert_block_size_bytes = 0,"
            + " max_block_size = "
            + blockRows);
  }

  /** A condition on the id that no later row meets. */
  String someRows() {
    int from = random.nextInt(rows);
    String some =
        pick(random, "id % 7 = 3", "id % 1000 = 1", "id BETWEEN " + from + " AND " + (from + 2500));
    return "(" + some + " AND id < " + rows + ")";
  }

  /**
   * The statements of a change.
   *
   * @param alterSettings of the ALTERs that change the columns
   */
  List<String> change(String alterSettings) {
    int place = random.nextInt(COLUMNS);
    String name = "c" + place;
    RandomColumn column = columns.get(place);
    String where = someRows();
    String other = "id + " + (1 + random.nextInt(20_000));
    switch (changes.remove(/* index */ 0)) {
      case 0:
        exists = "(" + exists + ") AND NOT " + where;
        return List.of(
            pick(random, "DELETE FROM t", "DELETE FROM t", "ALTER TABLE t DELETE")
                + " WHERE "
                + where);
      case 1:
        return List.of("UPDATE t SET " + update(place, where, other));
      case 2:
        int second = (place + 1 + random.nextInt(COLUMNS - 1)) % COLUMNS;
        Collections.swap(columns, place, second);
        Collections.swap(numbers, place, second);
        return List.of(
            "ALTER TABLE t RENAME COLUMN " + name + " TO spare" + alterSettings,
            "ALTER TABLE t RENAME COLUMN c" + second + " TO " + name + alterSettings,
            "ALTER TABLE t RENAME COLUMN spare TO c" + second + alterSettings);
      case 3:
        if (!replacing) {
          return List.of(insert(pick(random, 5, 2000)));
        }
        numbers.replaceAll(number -> "if(" + where + ", " + other + ", " + number + ")");
        exists = "(" + exists + ") OR " + where;
        return List.of("INSERT INTO t " + NAMES + select(0, rows, where));
      case 4:
        numbers.set(place, "if(id < " + rows + ", " + other + ", id)");
        return List.of(
            "ALTER TABLE t DROP COLUMN " + name + alterSettings,
            "ALTER TABLE t ADD COLUMN %s %s DEFAULT %s %s"
                .formatted(name, column.type(), column.at(other), alterSettings));
      case 5:
        return List.of("ALTER TABLE t UPDATE " + update(place, where, other));
      case 6:
        return modify(alterSettings);
      case 7:
        return List.of("OPTIMIZE TABLE t FINAL");
      default:
        return List.of(insert(pick(random, 64, 3000)));
    }
  }

  private String update(int place, String where, String other) {
    numbers.set(place, "if(" + where + ", " + other + ", " + numbers.get(place) + ")");
    return "c" + place + " = " + columns.get(place).at(other) + " WHERE " + where;
  }

  private List<String> modify(String alterSettings) {
    List<String> statements = new ArrayList<>();
    for (int place = 0; place < COLUMNS && statements.size() < 2; place++) {
      RandomColumn column = columns.get(place);
      if (column.isScalar() && !column.isWrapped()) {
        String type =
            column.type().matches("U?Int\\d\\d?")
                ? pick(random, "Int8", "UInt16", "Int64")
                : column.type().equals("String")
                    ? "LowCardinality(String)"
                    : "Nullable(" + column.type() + ")";
        columns.set(place, column.as(type));
        statements.add("ALTER TABLE t MODIFY COLUMN c" + place + " " + type + alterSettings);
      }
    }
    return statements;
  }
}
