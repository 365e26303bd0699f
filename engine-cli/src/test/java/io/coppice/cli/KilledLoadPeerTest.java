package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.ClickHousePeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The process of {@code coppice load} gets real signals beside a real 18.16.1: while it joins,
 * while a part waits for its quorum, and between parts. {@code -Dcoppice.count} says how many.
 */
@Tag("peer")
class KilledLoadPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int KILLS = Seeds.count(4, 6);
  private static final int PARTS = 20 * KILLS;
  private static final int ROWS_OF_A_PART = 50;
  private static final String SCRATCH = "glob:**/coppice-load*";
  private static final String ACTIVE = "/t/replicas/loader/is_active";

  @TempDir Path place;
  private ClickHousePeer server;

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      TimeSource.system().pause(Duration.ofMillis(2));
    }
  }

  private long number(String sql) {
    return Long.parseLong(server.text(sql).strip());
  }

  @Test
  @Timeout(3000)
  void wholePartsAreLeftAndTheSameLoadAddsTheOthers() throws Exception {
    Random random = new Random(SEED);
    Path temporary = Files.createDirectory(place.resolve("tmp"));
    Path rows =
        Files.write(
            place.resolve("rows.tsv"),
            IntStream.range(0, PARTS * ROWS_OF_A_PART).mapToObj(Integer::toString).toList());
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(place.resolve("zookeeper"));
        Ensemble looking = zookeeper.connect();
        ClickHousePeer peer =
            ClickHousePeer.up(place.resolve("server"), 1, "--zk", zookeeper.settings().hosts())) {
      server = peer;
      server.run(
          "CREATE TABLE t (x UInt32) ENGINE = ReplicatedMergeTree('/t', 'r1') PARTITION BY intDiv(x, %s) ORDER BY x"
              .formatted(ROWS_OF_A_PART));
      ProcessBuilder load =
          Cli.process(
                  temporary,
                  "load",
                  "--zookeeper=" + zookeeper.settings().hosts(),
                  "--table-path=/t",
                  "--setting=max_partitions_per_insert_block=0",
                  rows)
              .redirectErrorStream(true)
              .redirectOutput(place.resolve("said").toFile());
      for (int kill = 0; kill < KILLS; kill++) {
        boolean gently = kill % 2 == 1;
        int moment = kill / 2 % 3;
        long before = number("SELECT count() FROM t");
        long wanted = before + ROWS_OF_A_PART * (1L + random.nextInt(5));
        server.run(moment == 1 ? "SYSTEM STOP FETCHES" : "SYSTEM START FETCHES");
        Process loader = load.start();
        try {
          until(
              () ->
                  !loader.isAlive()
                      || switch (moment) {
                        case 0 -> looking.session().get(ACTIVE).isPresent();
                        case 1 -> looking.session().get("/t/quorum/status").isPresent();
                        default -> number("SELECT count() FROM t") >= wanted;
                      });
          if (gently) {
            loader.destroy();
            assertThat(loader.waitFor()).as(said()).isEqualTo(143);
            assertThat(said()).endsWith("stopped; repeat the load to add what is missing\n");
            assertThat(looking.session().children("/t/replicas")).containsExactly("r1");
            assertThat(temporary)
                .as("nor what the killed one had")
                .isDirectoryNotContaining(SCRATCH);
          } else {
            assertThat(loader.destroyForcibly().waitFor()).as(said()).isEqualTo(137);
          }
        } finally {
          loader.destroyForcibly();
        }
        looking.session().get(ACTIVE).ifPresent(node -> zookeeper.expire(node.ephemeralOwner()));
        server.run("SYSTEM START FETCHES");
        until(() -> looking.session().get("/t/quorum/status").isEmpty());
        assertThat(
                server.text(
                    "SELECT intDiv(x, %s) AS p FROM t GROUP BY p HAVING count() != %1$s"
                        .formatted(ROWS_OF_A_PART)))
            .isEmpty();
      }
      long early = number("SELECT count() FROM t");
      assertThat(load.start().waitFor()).as(said()).isZero();
      assertThat(server.text("SELECT count(), uniqExact(x) FROM t").strip().split("\t"))
          .containsOnly(Integer.toString(PARTS * ROWS_OF_A_PART));
      until(() -> number("SELECT queue_size FROM system.replicas") == 0);
      assertThat(looking.session().children("/t/replicas")).containsExactly("r1");
      assertThat(temporary).isDirectoryNotContaining(SCRATCH);
      System.out.printf(
          "18.16.1: %s loaders were ended and had brought %s rows; then %s", KILLS, early, said());
    }
  }

  private String said() throws IOException {
    return Files.readString(place.resolve("said"));
  }
}
