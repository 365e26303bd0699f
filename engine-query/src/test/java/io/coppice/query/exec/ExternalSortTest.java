package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.UInt8Vector;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ORDER BY of more rows than fit in memory, and its temporary files. */
class ExternalSortTest {
  /** A permutation of the numbers below 2,000,003, which is prime. */
  private static final String SHUFFLED =
      "SELECT toUInt64(number * 1000003 % 2000003) AS k FROM numbers(2000003) ORDER BY k";

  private static final String SMALL =
      "SELECT cityHash64(number) AS k FROM numbers(200000) ORDER BY k";
  private static final String SPILL = " SETTINGS max_bytes_before_external_sort = 200000";

  private final SimDisk disk = new SimDisk(1);

  private static Engine open(Disk disk) {
    return Engine.open(EngineConfig.on(disk).withThreads(2).withBackgroundThreads(0));
  }

  private static void fails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private void assertNothingIsLeft(Engine engine) throws IOException {
    assertThat(disk.list("tmp")).isEmpty();
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "max_memory_usage = 12000000",
        "max_bytes_before_external_sort = 1",
        "max_memory_usage = 100000000, max_bytes_ratio_before_external_sort = 0.05"
      })
  void rowsComeInOrderAndInBatchesOfTheBlockSize(String settings) throws IOException {
    try (Engine engine = open(disk)) {
      long next = 0;
      try (QueryResult result = new Session(engine).execute(SHUFFLED + " SETTINGS " + settings)) {
        while (result.next()) {
          assertThat(disk.list("tmp")).hasSize(1);
          UInt8Vector keys = (UInt8Vector) result.batch().getVector(0);
          int rows = result.batch().getRowCount();
          long first = next;
          assertThat(rows).isEqualTo(Math.min(65_409, 2_000_003 - first));
          assertThat(IntStream.range(0, rows).allMatch(row -> keys.get(row) == first + row))
              .isTrue();
          next += rows;
        }
      }
      assertThat(next).isEqualTo(2_000_003);
      assertNothingIsLeft(engine);
    }
  }

  @Test
  @Tag("extended")
  void wideRowsAreSortedWithinTheBudget() throws IOException {
    try (Engine engine = open(disk)) {
      String sql =
          "SELECT count(), sum(length(s)) FROM (SELECT repeat('x', number * 7919 % 20000) AS s FROM"
              + " numbers(4000) ORDER BY length(s) DESC) SETTINGS max_memory_usage = 20000000,"
              + " query_plan_enable_optimizations = 0,"
              + " max_block_size = 50";
      long bytes = LongStream.range(0, 4000).map(number -> number * 7919 % 20000).sum();
      assertThat(Texts.tsv(new Session(engine), engine.allocator(), sql))
          .isEqualTo("4000\t" + bytes);
      assertNothingIsLeft(engine);
    }
  }

  @Test
  void aRatioOfZeroTurnsSpillingOffAndOneIsRefused() throws IOException {
    try (Engine engine = open(disk)) {
      Session session = new Session(engine);
      String sql =
          SHUFFLED
              + " SETTINGS max_memory_usage = 12000000, max_bytes_ratio_before_external_sort = ";
      fails(ErrorCode.MEMORY_LIMIT_EXCEEDED, () -> Texts.tsv(session, engine.allocator(), sql + 0));
      fails(ErrorCode.BAD_ARGUMENTS, () -> Texts.tsv(session, engine.allocator(), sql + 1));
      assertThat(disk.exists("tmp")).isFalse();
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  @Test
  void filesGoAwayAfterAnErrorAFullDiskAndACancel() throws IOException {
    try (Engine engine = open(disk)) {
      Session session = new Session(engine);
      String failing =
          SMALL.replace("cityHash64(number)", "toInt64(intDiv(1, number - 199000))") + SPILL;
      fails(ErrorCode.ILLEGAL_DIVISION, () -> Texts.tsv(session, engine.allocator(), failing));
      assertNothingIsLeft(engine);

      try (QueryResult result = session.execute(SMALL + SPILL)) {
        assertThat(result.next()).isTrue();
        assertThat(disk.list("tmp")).hasSize(1);
        session.cancel();
        fails(ErrorCode.QUERY_WAS_CANCELLED, result::next);
      }
      assertNothingIsLeft(engine);

      disk.withCapacity(700_000);
      fails(
          ErrorCode.NOT_ENOUGH_SPACE, () -> Texts.tsv(session, engine.allocator(), SMALL + SPILL));
      assertNothingIsLeft(engine);
    }
  }

  @Test
  void theFilesOfAGroupByGoAwayToo() throws IOException {
    String query =
        "SELECT number, sum(intDiv(1, number - %s)) FROM numbers(300000) GROUP BY number"
            + " SETTINGS max_bytes_before_external_group_by = 200000";
    try (Engine engine = open(disk)) {
      Session session = new Session(engine);
      try (QueryResult result = session.execute(query.formatted(1_000_000))) {
        assertThat(result.next()).isTrue();
        assertThat(disk.list("tmp")).isNotEmpty();
        session.cancel();
        fails(ErrorCode.QUERY_WAS_CANCELLED, result::next);
      }
      assertNothingIsLeft(engine);
      fails(
          ErrorCode.ILLEGAL_DIVISION,
          () -> Texts.tsv(session, engine.allocator(), query.formatted(299_000)));
      assertNothingIsLeft(engine);
    }
  }

  @Test
  @Tag("extended")
  void theNextOpenDeletesTheFilesOfASortThatWasKilled(@TempDir Path directory) throws IOException {
    Path running = directory.resolve("running");
    Path killed = directory.resolve("killed");
    try (Engine engine = Engine.open(running);
        QueryResult result = new Session(engine).execute(SMALL + SPILL)) {
      assertThat(result.next()).isTrue();
      // A kill at this moment would leave the directory as it is now.
      try (Stream<Path> files = Files.walk(running)) {
        for (Path file : files.toList()) {
          Files.copy(file, killed.resolve(running.relativize(file)), LinkOption.NOFOLLOW_LINKS);
        }
      }
    }
    assertThat(killed.resolve("tmp")).isNotEmptyDirectory();
    Engine.open(killed).close();
    assertThat(killed.resolve("tmp")).isEmptyDirectory();
  }
}
