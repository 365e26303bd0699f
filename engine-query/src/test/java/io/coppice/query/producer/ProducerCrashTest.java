package io.coppice.query.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ProducerMark;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A producer of plain tables with a view, with the power cut at each disk operation. */
@Tag("sweep")
class ProducerCrashTest {
  private static final long SEED = Seeds.seed();

  private static Engine open(Disk disk) {
    return Engine.open(EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0));
  }

  private static String sql(Engine engine, String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private static void insert(Engine engine, long from, long to) throws IOException {
    sql(
        engine,
        "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = %s SELECT number FROM numbers(%<s, %s)"
            .formatted(from, to - from));
  }

  @Test
  void theMarkIsThereExactlyIfItsRowsAre() throws IOException {
    Random random = new Random(SEED);
    int stride = Sweep.size(13, 1);
    long acknowledged = 0;
    for (int cut = random.nextInt(stride); acknowledged < 6; cut += stride) {
      SimDisk disk = new SimDisk(random.nextLong());
      acknowledged = 0;
      try (Engine engine = open(disk)) {
        sql(engine, "CREATE TABLE t (k UInt8) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k");
        sql(
            engine,
            "CREATE MATERIALIZED VIEW copy ENGINE = MergeTree ORDER BY k AS SELECT k FROM t");
        disk.crashAt(disk.operations() + cut);
        for (; acknowledged < 6; acknowledged += 3) {
          insert(engine, acknowledged, acknowledged + 3);
        }
      } catch (IOException | EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      disk.crash();
      resume(disk.reboot(), acknowledged, "cut " + cut);
    }
  }

  private static void resume(SimDisk disk, long acknowledged, String cut) throws IOException {
    try (Engine engine = open(disk)) {
      long mark =
          engine.table("t").producers().stream().mapToLong(ProducerMark::nextSequence).sum();
      assertThat(mark).as(cut).isIn(acknowledged, acknowledged + 3);
      assertThat(engine.table("t").rowCount()).as(cut).isEqualTo(mark);
      insert(engine, mark, mark + 1);
      insert(engine, 0, 8);
      for (String table : List.of("t", "copy")) {
        assertThat(sql(engine, "SELECT arraySort(groupArray(k)) FROM " + table))
            .as("%s, %s", table, cut)
            .isEqualTo("[0,1,2,3,4,5,6,7]");
      }
    }
  }

  @Test
  @Tag("extended")
  void withoutSyncsAKnownPositionIsNotAheadOfTheRows() throws IOException {
    Random random = new Random(SEED);
    for (int round = 0; round < Sweep.size(30, 300); round++) {
      SimDisk disk = new SimDisk(random.nextLong());
      try (Engine engine =
          Engine.open(
              EngineConfig.on(disk)
                  .withThreads(1)
                  .withBackgroundThreads(0)
                  .withDurability(Durability.FAST))) {
        sql(engine, "CREATE TABLE t (k UInt8) ORDER BY k");
        disk.crashAt(disk.operations() + random.nextInt(300));
        for (int from = 0; from < 9; from += 3) {
          insert(engine, from, from + 3);
        }
      } catch (IOException | EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      disk.crash();
      try (Engine engine = open(disk.reboot())) {
        assertThat(
                Long.parseLong(
                    sql(
                        engine,
                        "SELECT sum(next_sequence) FROM system.coppice_producers WHERE state = 'known'")))
            .as("round %d, seed %d", round, SEED)
            .isLessThanOrEqualTo(engine.table("t").rowCount());
      }
    }
  }
}
