package io.coppice.query.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.GoldenZnodes;
import io.coppice.parts.table.TableSettings;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.exchange.PartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The 33 steps of two servers 18.16.1, taken by two engines of the classic profile: after each, the
 * znodes are the golden ones in path, value and whether they are ephemeral. {@link
 * ReplayDifference} lists all that is masked or otherwise.
 */
@Timeout(600)
class GoldenReplayTest {
  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final PartTransport transport = new InProcessTransport();
  private final Set<ReplayDifference> needed = EnumSet.noneOf(ReplayDifference.class);

  @TempDir Path directory;
  private TestReplica r1;
  private TestReplica r2;

  /** It merges when told to, and knows the rows of queries again as that server does. */
  private TestReplica open(String name) throws IOException {
    TestReplica replica =
        new TestReplica(
            name,
            EngineConfig.at(directory.resolve(name))
                .withProfile(TableSettings.Profile.CLASSIC)
                .withBackgroundThreads(0),
            keeper.connect(),
            transport);
    replica.run(
        "CREATE DATABASE IF NOT EXISTS g",
        "SET mutations_sync = 0",
        "SET deduplicate_insert_select = 'enable_even_for_bad_queries'");
    return replica;
  }

  @Test
  void everyStepLeavesTheGoldenTree() throws IOException {
    List<GoldenZnodes.Step> steps = GoldenZnodes.classicSteps();
    assertThat(steps).hasSize(33);
    r1 = open("r1");
    r2 = open("r2");
    try {
      for (int step = 0; step < steps.size(); step++) {
        take(step, steps.get(step).statements().toArray(String[]::new));
        awaitTree(step, steps.get(step));
      }
    } finally {
      r1.close();
      r2.close();
    }
    assertThat(needed).containsExactly(ReplayDifference.values());
  }

  /** The recorded statements, and what the notes of the steps say in words. */
  private void take(int step, String[] recorded) throws IOException {
    switch (step) {
      // Those servers never trimmed this log; that must not depend on how long the test takes.
      case 0, 1 -> (step == 0 ? r1 : r2).run(recorded[0] + ", cleanup_delay_period = 3600");
      case 16, 17 -> {
        r2.run(recorded);
        for (TestReplica replica : List.of(r1, r2)) {
          replica.run("SYSTEM SYNC REPLICA g.ev PULL");
          replica.awaits("SELECT min(is_done) FROM system.mutations", "1");
        }
      }
      case 4, 6, 7, 10 -> r2.run(recorded);
      case 5 -> {
        r2.run("SYSTEM STOP FETCHES");
        r1.refuses(
            ErrorCode.UNKNOWN_STATUS_OF_INSERT,
            recorded[0] + " SETTINGS insert_quorum = 2, insert_quorum_timeout = 0");
      }
      case 8, 11 -> {
        for (int i = 0; i < 2; i++) {
          r1.run(
              "INSERT INTO g.ev (d, id, s) VALUES ('2018-01-15', %s, 'more')"
                  .formatted(100 * step + i));
        }
        r2.run("SYSTEM SYNC REPLICA g.ev");
        r1.run(recorded);
      }
      case 9, 15 -> {
        r2.run("SYSTEM STOP REPLICATION QUEUES");
        r1.run(recorded);
      }
      case 22 -> {
        r1.run(
            "CREATE TABLE g.src (d Date, id UInt64, s String, n Nullable(UInt16), z String, v Int64, n2 UInt8)"
                + " ENGINE = MergeTree PARTITION BY toYYYYMM(d) PRIMARY KEY (id, d) ORDER BY (id, d, n2) SETTINGS index_granularity = 64",
            "INSERT INTO g.src (d, id, s) VALUES ('2018-05-01', 1, 'src')");
        r1.run(recorded);
      }
      case 24 -> {
        r2.close();
        r1.run(recorded);
      }
      case 25, 29 -> r2 = open("r2");
      case 27 -> {
        r1.run(recorded);
        r2.run(recorded);
        r1.run("INSERT INTO g.lost VALUES (1)");
      }
      case 28 -> {
        r2.close();
        for (int block = 1; block <= 12; block++) {
          r1.run("INSERT INTO g.lost VALUES (" + (99 + block) + ")");
          if (block % 5 == 0) {
            r1.run("OPTIMIZE TABLE g.lost FINAL");
          }
        }
      }
      case 30, 31 -> (step == 30 ? r2 : r1).run("DROP TABLE g.lost");
      default -> r1.run(recorded);
    }
  }

  private void awaitTree(int step, GoldenZnodes.Step golden) {
    long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    List<String> differences = differences(step, golden);
    while (!differences.isEmpty() && System.nanoTime() < deadline) {
      TimeSource.system().pause(Duration.ofMillis(20));
      differences = differences(step, golden);
    }
    assertThat(differences).as(golden.name()).isEmpty();
  }

  private List<String> differences(int step, GoldenZnodes.Step golden) {
    String root = step == 32 ? "/clickhouse" : "/clickhouse/tables/" + (step < 27 ? "ev" : "lost");
    SortedMap<String, String> theirs = new TreeMap<>();
    golden
        .znodes()
        .forEach((path, value) -> theirs.put(path, shown(path, value.bytes(), value.ephemeral())));
    SortedMap<String, String> ours = new TreeMap<>();
    for (String path : keeper.paths()) {
      if (path.startsWith(root)) {
        keeper
            .get(path)
            .ifPresent(
                node -> ours.put(path, shown(path, node.data(), node.ephemeralOwner() != 0)));
      }
    }
    for (ReplayDifference difference : ReplayDifference.values()) {
      int before = unequal(theirs, ours).size();
      difference.allow(theirs, ours);
      if (unequal(theirs, ours).size() < before) {
        needed.add(difference);
      }
    }
    return unequal(theirs, ours).stream()
        .map(path -> path + ": golden " + theirs.get(path) + ", ours " + ours.get(path))
        .toList();
  }

  private static List<String> unequal(Map<String, String> theirs, Map<String, String> ours) {
    return Stream.concat(theirs.keySet().stream(), ours.keySet().stream())
        .filter(path -> !Objects.equals(theirs.get(path), ours.get(path)))
        .distinct()
        .sorted()
        .toList();
  }

  private static String shown(String path, byte[] value, boolean ephemeral) {
    return (ephemeral ? "ephemeral " : "")
        + (path.endsWith("/checksums")
            ? HexFormat.of().formatHex(value)
            : new String(value, UTF_8));
  }
}
