package io.coppice.spark;

import static io.coppice.spark.DrawnColumn.any;

import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.language.type.TypeStructure;
import io.coppice.parts.table.MergingKind;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The random table {@code t}. Beside a unique {@code id} it has two columns of each drawn type,
 * {@code a0} and {@code b0}, {@code a1} and {@code b1}, and so on.
 *
 * @param finalRows whether it is read with FINAL
 * @param script the statements that made it
 */
record DrawnTable(List<DrawnColumn> columns, boolean finalRows, List<String> script) {
  private static final int KINDS_IN_A_TABLE = 5;
  private static final String SUSPICIOUS = "SET allow_suspicious_low_cardinality_types = 1";

  private static final List<TypeKind> KINDS =
      Stream.of(TypeKind.values()).filter(kind -> !DrawnColumn.NOT_STORED.contains(kind)).toList();

  /** So many consecutive seeds draw each kind of type. */
  static final int SEEDS_FOR_ALL_KINDS = (KINDS.size() + KINDS_IN_A_TABLE - 1) / KINDS_IN_A_TABLE;

  /** Creates it with several parts, patches and deleted rows, and its empty copies. */
  static DrawnTable create(
      Engine engine, long seed, Random random, ZoneId session, List<String> copies)
      throws IOException {
    List<DrawnColumn> columns = new ArrayList<>();
    for (int i = 0; i < KINDS_IN_A_TABLE; i++) {
      columns.add(
          DrawnColumn.of(
              KINDS.get(Math.floorMod(seed * KINDS_IN_A_TABLE + i, KINDS.size())), random));
    }
    columns.add(DrawnColumn.ofTimes(random, session));
    columns.add(
        random.nextBoolean()
            ? DrawnColumn.ofTimes(random, session)
            : DrawnColumn.ofDecimals(random));
    Collections.shuffle(columns, random);
    MergingKind kind =
        random.nextInt(4) == 0 ? MergingKind.PLAIN : any(random, List.of(MergingKind.values()));
    String engineName = engineName(kind);
    DrawnTable table =
        new DrawnTable(
            columns, !engineName.equals("MergeTree") && random.nextInt(4) > 0, new ArrayList<>());
    String shape =
        IntStream.range(0, columns.size())
            .mapToObj(
                i ->
                    ", a"
                        + i
                        + " "
                        + columns.get(i).type().text()
                        + ", b"
                        + i
                        + " "
                        + columns.get(i).type().text())
            .collect(Collectors.joining("", " (id Int32, k Int32, sign Int8, n UInt32", ")"));
    boolean keyed =
        columns.get(0).type().bare().structure() == TypeStructure.SCALAR
            && random.nextBoolean()
            && !(columns.get(0).type()
                instanceof DataType.SimpleAggregateType); // no key may have it
    table.run(
        engine,
        "CREATE TABLE t"
            + shape
            + " ENGINE = "
            + engineName
            + (random.nextBoolean() ? " PARTITION BY k % 2" : "")
            + (keyed ? " ORDER BY (a0, k)" : " ORDER BY k")
            + " SETTINGS allow_nullable_key = 1, enable_block_number_column = 1, enable_block_offset_column = 1"
            + ", allow_dimensions_outside_sorting_key = 1, index_granularity = "
            + (1 + random.nextInt(8))
            + (random.nextBoolean() ? ", min_bytes_for_wide_part = 0" : ""));
    for (String copy : copies) {
      Sql.run(
          engine, SUSPICIOUS, "CREATE TABLE " + copy + shape + " ENGINE = MergeTree ORDER BY id");
    }
    int id = 0;
    for (int parts = 1 + random.nextInt(4); parts > 0; parts--) {
      try (Appender appender = engine.table("t").appender()) {
        for (int rows = 1 + random.nextInt(20); rows > 0; rows--) {
          appender.append(table.row(id++, random));
        }
      }
      table.change(engine, random);
    }
    return table;
  }

  /** A GraphiteMergeTree folds only in the engine's own process, so no adapter's split can. */
  private static String engineName(MergingKind kind) {
    return switch (kind) {
      case PLAIN, GRAPHITE -> "MergeTree";
      case REPLACING -> "ReplacingMergeTree(n)";
      case SUMMING -> "SummingMergeTree(n)";
      case AGGREGATING -> "AggregatingMergeTree";
      case COLLAPSING -> "CollapsingMergeTree(sign)";
      case VERSIONED_COLLAPSING -> "VersionedCollapsingMergeTree(sign, n)";
      case COALESCING -> "CoalescingMergeTree";
    };
  }

  private Object[] row(int id, Random random) {
    List<Object> row =
        new ArrayList<>(
            List.of(id, random.nextInt(15), random.nextInt(4) == 0 ? -1 : 1, random.nextInt(3)));
    for (DrawnColumn column : columns) {
      row.add(any(random, column.values()));
      row.add(any(random, column.values()));
    }
    return row.toArray();
  }

  private void change(Engine engine, Random random) throws IOException {
    String some = " WHERE id % " + (3 + random.nextInt(5)) + " = " + random.nextInt(3);
    int column = random.nextInt(columns.size());
    switch (random.nextInt(6)) {
      case 0, 1 -> run(engine, "UPDATE t SET b" + column + " = a" + column + some);
      case 2, 3 -> run(engine, "DELETE FROM t" + some);
      case 4 -> run(engine, "OPTIMIZE TABLE t");
      default -> script.add("no change");
    }
  }

  private void run(Engine engine, String sql) throws IOException {
    script.add(sql);
    Sql.run(engine, SUSPICIOUS, sql);
  }

  /** The names of its columns. */
  List<String> names() {
    List<String> names = new ArrayList<>(List.of("id", "k", "sign", "n"));
    for (int i = 0; i < columns.size(); i++) {
      names.addAll(List.of("a" + i, "b" + i));
    }
    return names;
  }

  DataType type(String name) {
    return name.matches("[ab]\\d+")
        ? columns.get(Integer.parseInt(name.substring(1))).type()
        : PlainType.INT64;
  }
}
