package io.coppice.query.script;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A random script about a table whose elements depend on each other: subcolumns in keys and
 * defaults, a Nested, aliases, a Nullable key. It changes the table by mutations, alone and in
 * batches that wait, and asks in several session zones.
 *
 * <p>It draws nothing that 26.7 gets wrong: an UPDATE under a skip index of a subcolumn, a
 * subcolumn of what an earlier mutation of the batch updates, {@code count()} by a Nullable key,
 * functions of a time in a session's zone, or a MATERIALIZED column over an ALIAS or over another
 * such column. The SQL cases and the pruning property cover those.
 */
final class DependentsScript {
  private static final List<String> ZONES =
      List.of("UTC", "Asia/Dubai", "America/New_York", "Australia/Adelaide");

  /** Carries out a statement; whether it succeeded. */
  interface Statements {
    boolean add(String sql) throws RandomScript.Unlike;
  }

  private final Random random;
  private final String table;
  private final Statements statements;
  private int nextId;
  private boolean batched;

  DependentsScript(Random random, String table, Statements statements) {
    this.random = random;
    this.table = table;
    this.statements = statements;
  }

  void write() throws RandomScript.Unlike {
    statements.add(
        "CREATE TABLE %s (id UInt16, k Nullable(Int8), name Nullable(String), pos Tuple(x Int8, y Int8), box Tuple(w Int8, h Int8), n Nested(a Int8, b String), at DateTime, v Int32, twice Int64 ALIAS v * 2, area Int32 MATERIALIZED box.w * box.h, items UInt64 MATERIALIZED length(n.a), INDEX by_alias twice TYPE minmax GRANULARITY 1, INDEX by_name name TYPE %s GRANULARITY 1) ENGINE = MergeTree ORDER BY %s SETTINGS allow_nullable_key = 1, index_granularity = 3, min_bytes_for_wide_part = %s, max_bytes_to_merge_at_max_space_in_pool = 1"
            .formatted(
                table,
                oneOf("minmax", "set(4)", "bloom_filter"),
                oneOf("(k, id)", "(name, k, id)", "(pos.x, id)", "(k, pos.y, id)", "(at, id)"),
                random.nextBoolean() ? 0 : 1 << 20));
    insert();
    for (int i = 4 + random.nextInt(4); i > 0; i--) {
      switch (random.nextInt(8)) {
        case 0 -> insert();
        case 1 -> statements.add("OPTIMIZE TABLE " + table + " FINAL");
        case 2, 3 -> batch();
        case 4 -> refused();
        default -> statements.add(mutation() + " SETTINGS " + zone());
      }
      statements.add("SELECT id FROM " + table + " WHERE " + condition() + " SETTINGS " + zone());
      statements.add("SELECT sum(id) FROM " + table + " WHERE " + condition());
    }
    statements.add("SELECT *, twice, area, items, pos.x, k.null FROM " + table);
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String zone() {
    return "session_timezone = '" + ZONES.get(random.nextInt(ZONES.size())) + "'";
  }

  private int small() {
    return random.nextInt(7) - 2;
  }

  private String pair() {
    return "(" + small() + ", " + small() + ")";
  }

  private String name() {
    return oneOf("''", "'ash'", "'elm'", "'oak'");
  }

  private String array(int length, Supplier<String> element) {
    return Stream.generate(element).limit(length).collect(Collectors.joining(", ", "[", "]"));
  }

  private void insert() throws RandomScript.Unlike {
    List<String> rows = new ArrayList<>();
    for (int i = 5 + random.nextInt(15); i > 0; i--) {
      int length = random.nextInt(3);
      rows.add(
          "(%s, %s, %s, %s, %s, %s, %s, %s, %s)"
              .formatted(
                  nextId++,
                  oneOf("NULL", "" + small(), "" + small()),
                  oneOf("NULL", name(), name()),
                  pair(),
                  pair(),
                  array(length, () -> "" + small()),
                  array(length, this::name),
                  1_744_243_200 + 3600 * random.nextInt(24),
                  small()));
    }
    statements.add("INSERT INTO " + table + " VALUES " + String.join(", ", rows));
  }

  private String condition() {
    String comparison = oneOf(" = ", " != ", " < ", " >= ");
    return switch (random.nextInt(9)) {
      case 0 -> oneOf("k", "name") + oneOf(" IS NULL", " IS NOT NULL");
      case 1 -> "name" + comparison + name();
      case 2, 3 ->
          "at"
              + comparison
              + String.format(Locale.ROOT, "'2025-04-10 %02d:00:00'", random.nextInt(24));
      case 4 -> "has(n.a, " + small() + ")";
      case 5 -> "(" + condition() + oneOf(" AND ", " OR ") + condition() + ")";
      default ->
          oneOf(
                  "k",
                  "pos.x",
                  "pos.y",
                  batched ? "tupleElement(box, 1)" : "box.w",
                  "twice",
                  "area",
                  "items")
              + comparison
              + small();
    };
  }

  /** Deletes take few rows, so that the table keeps some. */
  private String mutation() {
    String alter = "ALTER TABLE " + table;
    String few = " WHERE id % 5 = " + random.nextInt(4) + " AND " + condition();
    int length = random.nextInt(4);
    return switch (random.nextInt(7)) {
      case 0 -> alter + " DELETE" + few;
      case 1, 2 -> "DELETE FROM " + table + few;
      case 3 -> alter + " UPDATE box = " + pair() + " WHERE " + condition();
      case 4 -> alter + " UPDATE v = v + pos.x WHERE " + condition();
      case 5 -> alter + " UPDATE `n.a` = arrayMap(e -> e + 1, n.a) WHERE " + condition();
      default ->
          alter
              + " UPDATE `n.a` = "
              + array(length, () -> "" + small())
              + ", `n.b` = "
              + array(length, this::name)
              + " WHERE "
              + condition();
    };
  }

  /** Mutations that wait while merges are stopped, so that each part goes through all at once. */
  private void batch() throws RandomScript.Unlike {
    statements.add("SYSTEM STOP MERGES " + table);
    batched = true;
    for (int i = 2 + random.nextInt(3); i > 0; i--) {
      statements.add(
          mutation() + " SETTINGS mutations_sync = 0, lightweight_deletes_sync = 0, " + zone());
    }
    batched = false;
    statements.add("SYSTEM START MERGES " + table);
    statements.add("ALTER TABLE " + table + " DELETE WHERE id = 65535");
  }

  /** Changes that reach a key are refused, for some of the keys drawn. */
  private void refused() throws RandomScript.Unlike {
    statements.add(
        "ALTER TABLE "
            + table
            + oneOf(
                " UPDATE pos = " + pair() + " WHERE 1",
                " UPDATE k = NULL WHERE id = 1",
                " DROP COLUMN box",
                " UPDATE area = 1 WHERE 1"));
  }
}
