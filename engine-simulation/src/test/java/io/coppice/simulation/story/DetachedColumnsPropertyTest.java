package io.coppice.simulation.story;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two partitions have equal rows, and one is detached while an ALIAS gets a new expression. Random
 * chains of DEFAULT and MATERIALIZED columns grow before and after that. After ATTACH the rows are
 * equal again.
 */
@Tag("extended")
class DetachedColumnsPropertyTest extends TwoReplicas {
  private static final int COLUMNS_IN_CHAIN = 4;
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}')";
  private static final String DETACH = "DETACH PARTITION 0";

  /** How the machine that attaches the part has learnt of it and of the ALTERs. */
  enum Route {
    PLAIN_TABLE,
    EACH_ALTER_IN_TURN,
    AWAY_AFTER_THE_DETACH,
    AWAY_BEFORE_THE_DETACH,
    FROZEN_ON_ANOTHER_REPLICA,
    NEW_SHARED_REPLICA
  }

  /** The columns that the rows are inserted into, and the commands that follow. */
  private record Script(List<String> inserted, List<String> commands) {
    String create(String engine, String settings) {
      return "CREATE TABLE t (p UInt8, n Int64 ALIAS 1%s) ENGINE = %s PARTITION BY p ORDER BY p %s"
          .formatted(
              inserted.stream().map(", %s Int64"::formatted).collect(joining()), engine, settings);
    }

    String insert() {
      return "INSERT INTO t VALUES (0%s), (1%1$s)".formatted(", 3".repeat(inserted.size()));
    }
  }

  static Stream<Arguments> cases() {
    return LongStream.range(Seeds.seed(), Seeds.seed() + Seeds.count(40))
        .boxed()
        .flatMap(seed -> Stream.of(Route.values()).map(route -> Arguments.of(seed, route)));
  }

  @ParameterizedTest(name = "seed {0}, {1}")
  @MethodSource("cases")
  void anAttachedPartHasTheValuesOfOneThatStayed(long seed, Route route) {
    Script script = script(seed);

    SimReplica attaching =
        switch (route) {
          case PLAIN_TABLE -> onPlainTable(script);
          case NEW_SHARED_REPLICA -> onSharedTable(script);
          default -> onReplicas(script, route);
        };
    alter(attaching, "ATTACH PARTITION 0");

    List<String> rows =
        attaching.sql(
            "SELECT * EXCEPT p FROM t SETTINGS asterisk_include_materialized_columns = 1");
    assertThat(rows).as(script.toString()).containsExactly(rows.get(0), rows.get(0));
  }

  /** The planted fault: nobody tells b that c became MATERIALIZED after the ALIAS had changed. */
  @Test
  void aLostRecordOfTheAlterIsCaught() {
    Script script =
        new Script(
            List.of("c"), List.of("MODIFY COLUMN n ALIAS 7", "MODIFY COLUMN c MATERIALIZED n"));
    world.everywhere(script.create(REPLICATED, ""));
    a.sql(script.insert());
    detach(Route.AWAY_AFTER_THE_DETACH);
    script.commands().forEach(command -> alter(a, command));
    wipe("/t/temp/coppice_v1_recomputing_alters");
    b.start();
    world.settle();

    alter(b, "ATTACH PARTITION 0");

    assertThat(b.sql("SELECT c FROM t ORDER BY p")).containsExactly("7", "3");
  }

  private SimReplica onPlainTable(Script script) {
    a.sql(script.create("MergeTree", ""));
    a.sql(script.insert());
    script.commands().forEach(command -> alter(a, command));
    return a;
  }

  private SimReplica onSharedTable(Script script) {
    SimBucket bucket = new SimBucket(world);
    SimReplica first = addShared("c", bucket);
    first.sql(script.create(REPLICATED, "SETTINGS disk = 's3', shared_storage = 1"));
    first.sql(script.insert());
    script.commands().forEach(command -> alter(first, command));
    SimReplica second = addShared("d", bucket);
    second.sql(first.sql("SHOW CREATE TABLE t").get(0).replace("\\n", " ").replace("\\'", "'"));
    world.settle();
    return second;
  }

  private SimReplica addShared(String name, SimBucket bucket) {
    return world.add(
        name, config -> bucket.configure(name, config, (SimDisk) config.disk()), own -> own);
  }

  private SimReplica onReplicas(Script script, Route route) {
    world.everywhere(script.create(REPLICATED, ""));
    a.sql(script.insert());
    for (String command : script.commands()) {
      if (command.equals(DETACH)) {
        detach(route);
      } else {
        alter(a, command);
        if (b.up()) {
          world.settle();
        }
      }
    }
    if (!b.up()) {
      b.start();
    }
    world.settle();
    if (route == Route.FROZEN_ON_ANOTHER_REPLICA) {
      copyFrozen(a, "f", b);
    }
    return b;
  }

  private void detach(Route route) {
    world.settle();
    switch (route) {
      case AWAY_BEFORE_THE_DETACH -> {
        b.stop();
        alter(a, DETACH);
      }
      case AWAY_AFTER_THE_DETACH -> {
        alter(a, DETACH);
        world.settle();
        b.stop();
      }
      case FROZEN_ON_ANOTHER_REPLICA -> {
        a.sql("ALTER TABLE t FREEZE PARTITION 0 WITH NAME 'f'");
        alter(a, "DROP PARTITION 0");
      }
      default -> alter(a, DETACH);
    }
  }

  private static void alter(SimReplica on, String command) {
    on.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
  }

  private static Script script(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> names = new ArrayList<>(List.of("n"));
    List<String> inserted = new ArrayList<>();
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
        inserted.add(name);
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
    commands.add(random.nextInt(change + 1), DETACH);
    commands.add("RENAME COLUMN c%s TO renamed".formatted(random.nextInt(COLUMNS_IN_CHAIN)));
    return new Script(inserted, commands);
  }
}
