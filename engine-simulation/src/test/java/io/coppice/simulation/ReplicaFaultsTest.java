package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An I/O error, a full disk or failing renames at the steps of statements on replicated tables. The
 * replicas end up equal, with the whole statement or none of it. An INSERT or ATTACH may stay in
 * part, and its retry adds the rest. {@code -Dcoppice.steps=N} tries N steps of each statement.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class ReplicaFaultsTest {
  private static final String CREATE =
      "CREATE TABLE %s (k Int32, p Int8, v Int32) ENGINE = ReplicatedMergeTree('/%1$s',"
          + " '{replica}') PARTITION BY p ORDER BY k";
  private static final Pattern UNDELETED = Pattern.compile("detached/(\\S+) was attached, but");

  /** Two replicas, of which the first has a disk that fails on demand. */
  private static final class Shard implements AutoCloseable {
    final SimWorld world;
    final SimReplica a;

    FaultyDisk disk;

    Shard(long seed, List<String> statements) {
      world = new SimWorld(seed);
      a = world.add("a", this::faulty, coordinator -> coordinator);
      world.add("b");
      world.everywhere(CREATE.formatted("t"));
      world.everywhere(CREATE.formatted("u"));
      a.sql("INSERT INTO t VALUES (1, 1, 10), (2, 2, 20)");
      a.sql("INSERT INTO t VALUES (3, 1, 30)");
      a.sql("INSERT INTO u VALUES (7, 1, 70)");
      statements.forEach(a::sql);
      world.settle();
    }

    private EngineConfig faulty(EngineConfig config) {
      disk = new FaultyDisk(config.disk());
      return new EngineConfig(
          config.path(),
          disk,
          config.readOnly(),
          config.durability(),
          config.memoryBytes(),
          config.threads(),
          config.backgroundThreads(),
          config.profile(),
          config.time(),
          config.uuids(),
          config.loading(),
          config.graphiteRollups(),
          config.replication(),
          config.distribution());
    }

    Optional<EngineException> attempt(String sql) {
      try {
        a.sql(sql);
        return Optional.empty();
      } catch (EngineException e) {
        return Optional.of(e);
      }
    }

    /** The tables of the first replica, once nothing is left to do. */
    List<String> state() {
      world.settle();
      List<String> lines = new ArrayList<>();
      for (String table : a.sql("SHOW TABLES")) {
        lines.add(a.sql("SELECT * FROM " + table + " ORDER BY ALL").toString());
        lines.add(a.sql("SHOW CREATE TABLE " + table).get(0).replaceAll("\\s+", " "));
      }
      lines.addAll(
          a.sql(
              "SELECT DISTINCT partition_id FROM system.detached_parts WHERE reason = '' ORDER BY"
                  + " ALL"));
      return lines;
    }

    @Override
    public void close() {
      world.close();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO t VALUES (4, 1, 40), (5, 2, 50), (6, 3, 60)",
        "DELETE FROM t WHERE k % 2 = 0",
        "ALTER TABLE t UPDATE v = v + 1 WHERE 1",
        "ALTER TABLE t MODIFY COLUMN v Int64",
        "ALTER TABLE t MODIFY COMMENT 'c'",
        "OPTIMIZE TABLE t FINAL",
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PARTITION 1",
        "ALTER TABLE t DETACH PARTITION 1",
        "ALTER TABLE t DETACH PARTITION 1; ALTER TABLE t ATTACH PARTITION 1",
        "ALTER TABLE u REPLACE PARTITION 1 FROM t",
        "ALTER TABLE u ATTACH PARTITION 1 FROM t",
        "ALTER TABLE t MOVE PARTITION 1 TO TABLE u",
        "ALTER TABLE u FETCH PARTITION 2 FROM '/t'",
        "CREATE TABLE n (k Int32) ENGINE = ReplicatedMergeTree('/n', '{replica}') ORDER BY k",
        "DROP TABLE u SYNC"
      })
  void aStatementHappensWholeOrNotAtAll(String script) {
    long seed = Seeds.seed();
    List<String> steps = List.of(script.split("; "));
    List<String> earlier = steps.subList(0, steps.size() - 1);
    String statement = steps.get(earlier.size());
    List<String> before;
    List<String> after;
    long operations;
    try (Shard shard = new Shard(seed, earlier)) {
      before = shard.state();
      long first = shard.disk.operationCount();
      shard.a.sql(statement);
      operations = shard.disk.operationCount() - first;
      after = shard.state();
    }
    SplittableRandom random = new SplittableRandom(seed + script.hashCode());
    long stride = Math.max(1, operations / Integer.getInteger("coppice.steps", Sweep.size(1, 6)));
    for (long at = random.nextLong(stride); at < operations; at += stride) {
      int kind = random.nextInt(4);
      boolean lasting = kind < 2;
      try (Shard shard = new Shard(seed, earlier)) {
        shard.state();
        long number = shard.disk.operationCount() + at;
        var unused =
            switch (kind) {
              case 0 -> shard.disk.fullFrom(number);
              case 1 -> shard.disk.failRenamesFrom(number);
              default -> shard.disk.failAt(number);
            };
        SimWorld.Task<Optional<EngineException>> running =
            shard.world.begin(() -> shard.attempt(statement));
        shard.world.runUntil(Duration.ofSeconds(20), running::done);
        shard.disk.heal();
        Optional<EngineException> failure = running.join();
        String what =
            "-Dcoppice.seed=%s, %s at %s: %s"
                .formatted(
                    seed,
                    kind == 0 ? "full" : kind == 1 ? "no renames" : "error",
                    shard.disk.operations().stream()
                        .skip(number)
                        .findFirst()
                        .orElse("no operation"),
                    failure);
        if (random.nextBoolean()) {
          shard.a.start();
        }
        // ATTACH commits part by part, and names the one whose original is left.
        Optional<String> left =
            failure
                .flatMap(e -> UNDELETED.matcher(e.getMessage()).results().findFirst())
                .map(found -> found.group(1));
        left.filter(part -> shard.a.sql("SELECT name FROM system.detached_parts").contains(part))
            .ifPresent(
                part ->
                    shard.a.sql(
                        "ALTER TABLE t DROP DETACHED PART '%s' SETTINGS allow_drop_detached = 1"
                            .formatted(part)));
        // A mutation that is in the log cannot be taken back, and its error says that it continues.
        boolean continues =
            lasting
                && left.isEmpty()
                && failure.filter(e -> e.code() == ErrorCode.UNFINISHED).isPresent();
        if (failure.isPresent() && !continues) {
          if (!statement.matches("INSERT .*|.* ATTACH PARTITION 1")) {
            assertThat(shard.state()).as(what).isEqualTo(before);
          }
          assertThat(shard.attempt(statement)).as("the retry after " + what).isEmpty();
        }
        assertThat(shard.state()).as(what).isEqualTo(after);
        shard.a.start();
        assertThat(shard.state()).as("a restart after " + what).isEqualTo(after);
        shard.world.check();
      }
    }
  }
}
