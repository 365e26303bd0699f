package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two partitions have equal rows, and one is detached while an ALIAS gets a new expression. Random
 * chains of DEFAULT and MATERIALIZED columns grow before and after that. After ATTACH the rows are
 * equal again.
 */
@Tag("extended")
class DetachedColumnsPropertyTest extends TwoReplicas {
  private static final int COLUMNS_IN_CHAIN = 4;

  static LongStream seeds() {
    return LongStream.range(Seeds.seed(), Seeds.seed() + Seeds.count(100));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void anAttachedPartHasTheValuesOfOneThatStayed(long seed) {
    List<String> script = script(seed);

    script.forEach(a::sql);

    List<String> rows =
        a.sql("SELECT * EXCEPT p FROM t SETTINGS asterisk_include_materialized_columns = 1");
    assertThat(rows).as(String.join(";\n", script)).containsExactly(rows.get(0), rows.get(0));
  }

  private static List<String> script(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> names = new ArrayList<>(List.of("n"));
    StringBuilder inserted = new StringBuilder();
    List<List<String>> changes = new ArrayList<>();
    List<String> commands = new ArrayList<>();
    for (int i = 0; i < COLUMNS_IN_CHAIN; i++) {
      String name = "c" + i;
      String input = names.get(random.nextInt(3) == 0 ? random.nextInt(names.size()) : i);
      String expression = " %s + %s".formatted(input, 10 * (i + 1));
      boolean stored = random.nextBoolean();
      boolean materialized = random.nextInt(4) < (stored ? 3 : 1);
      String clause = (materialized ? " MATERIALIZED" : " DEFAULT") + expression;
      if (stored) {
        inserted.append(", %s Int64".formatted(name));
        changes.add(
            materialized || random.nextBoolean()
                ? List.of("MODIFY COLUMN " + name + clause)
                : List.of(
                    "MODIFY COLUMN " + name + clause,
                    "MODIFY COLUMN " + name + " MATERIALIZED" + expression));
      } else {
        changes.add(List.of("ADD COLUMN " + name + " Int64" + clause));
      }
      names.add(name);
    }
    // A column is added before its readers. Other commands may come at any later time.
    for (List<String> ofColumn : changes) {
      commands.add(ofColumn.get(0));
    }
    for (List<String> ofColumn : changes) {
      if (ofColumn.get(0).startsWith("MODIFY") && random.nextInt(3) == 0) {
        commands.remove(ofColumn.get(0));
        commands.add(ofColumn.get(0));
      }
      commands.addAll(ofColumn.subList(1, ofColumn.size()));
    }
    int change = commands.size() - random.nextInt(3);
    commands.add(change, "MODIFY COLUMN n ALIAS 7");
    commands.add(random.nextInt(change + 1), "DETACH PARTITION 0");
    commands.add("RENAME COLUMN c%s TO renamed".formatted(random.nextInt(COLUMNS_IN_CHAIN)));
    commands.add("ATTACH PARTITION 0");

    List<String> script = new ArrayList<>();
    script.add(
        "CREATE TABLE t (p UInt8, n Int64 ALIAS 1%s) ENGINE = %s PARTITION BY p ORDER BY p"
            .formatted(
                inserted,
                random.nextBoolean() ? "MergeTree" : "ReplicatedMergeTree('/t', '{replica}')"));
    String values = ", 3".repeat(inserted.toString().split(",", -1).length - 1);
    script.add("INSERT INTO t VALUES (0%s), (1%s)".formatted(values, values));
    commands.forEach(one -> script.add("ALTER TABLE t " + one + " SETTINGS mutations_sync = 2"));
    return script;
  }
}
