package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.expression.Literal;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Batches come back from temporary files as they were written, and the files go away. */
class SpillFilesTest {
  private static final String NOISE = "SELECT cityHash64(number) FROM numbers(100000)";

  @TempDir Path directory;
  private final Cancellation cancellation = new Cancellation();

  private SpillFiles files(Engine engine, Map<String, Literal> settings) {
    return new SpillFiles(
        engine::newScratch, settings, new ReadProgress(cancellation, () -> {}), engine.allocator());
  }

  /** Writes the batches of a query, and returns their text. */
  private static List<String> write(Engine engine, String sql, SpillFile file) throws IOException {
    List<String> written = new ArrayList<>();
    try (QueryResult result = new Session(engine).execute(sql)) {
      while (result.next()) {
        file.write(result.batch().getFieldVectors(), result.batch().getRowCount());
        written.add(text(result.batch().getFieldVectors(), result.batch().getRowCount()));
      }
    }
    file.finish();
    return written;
  }

  private static String text(List<FieldVector> vectors, int rows) {
    StringBuilder text = new StringBuilder();
    for (FieldVector vector : vectors) {
      for (int row = 0; row < rows; row++) {
        text.append(vector.getObject(row)).append(' ');
      }
    }
    return text.toString();
  }

  private List<Path> temporaryFiles() throws IOException {
    try (Stream<Path> all = Files.walk(directory.resolve("tmp"))) {
      return all.skip(1).toList();
    }
  }

  private static void fails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void batchesOfEveryLayoutAreReadBackInAnyOrder() throws IOException {
    String sql =
        "SELECT number, number % 2 = 0 ? NULL : toString(number), range(number % 4), NULL, [],"
            + " map(toString(number), [number]), (number, repeat('x', 200)), toBool(number % 3),"
            + " '', emptyStrings, toDecimal64(number, 2), map()"
            + " FROM (SELECT number, arrayFilter(x -> x = 'b', ['a']) AS emptyStrings"
            + " FROM numbers(5000)) SETTINGS max_block_size = 2000";
    try (Engine engine = Engine.open(directory)) {
      try (SpillFiles files = files(engine, Map.of())) {
        SpillFile file = files.create();
        List<String> written = write(engine, sql, file);
        assertThat(file.batchCount()).isEqualTo(3);
        for (int number : new int[] {2, 0, 1, 0}) {
          try (SpillFile.Batch batch = file.read(number)) {
            assertThat(text(batch.vectors(), batch.rows())).isEqualTo(written.get(number));
          }
        }
        assertThat(temporaryFiles()).isNotEmpty();
      }
      assertThat(temporaryFiles()).isEmpty();
    }
  }

  @Test
  void aDamagedFileIsAnError() throws IOException {
    try (Engine engine = Engine.open(directory);
        SpillFiles files = files(engine, Map.of())) {
      SpillFile file = files.create();
      write(engine, NOISE, file);
      Path path = temporaryFiles().get(1);
      byte[] bytes = Files.readAllBytes(path);
      bytes[100_000] ^= 1;
      Files.write(path, bytes);
      fails(ErrorCode.CHECKSUM_DOESNT_MATCH, () -> file.read(0));
      Files.write(path, new byte[10]);
      fails(ErrorCode.CANNOT_READ_ALL_DATA, () -> file.read(0));
    }
  }

  @Test
  void aFullDiskTheLimitsAndACancelEndWriting() throws IOException {
    SimDisk disk = new SimDisk(1).withCapacity(300_000);
    try (Engine engine = Engine.open(EngineConfig.on(disk).withBackgroundThreads(0))) {
      Literal limit = Literal.IntegerLiteral.of(100_000);
      Map<Map<String, Literal>, ErrorCode> cases =
          Map.of(
              Map.of(), ErrorCode.NOT_ENOUGH_SPACE,
              Map.of("max_temporary_data_on_disk_size_for_query", limit),
                  ErrorCode.TOO_MANY_ROWS_OR_BYTES,
              Map.of("min_free_disk_space_for_temporary_data", limit), ErrorCode.NOT_ENOUGH_SPACE);
      for (Map.Entry<Map<String, Literal>, ErrorCode> one : cases.entrySet()) {
        try (SpillFiles files = files(engine, one.getKey())) {
          fails(one.getValue(), () -> write(engine, NOISE, files.create()));
        }
      }
      cancellation.cancel("enough");
      try (SpillFiles files = files(engine, Map.of())) {
        fails(ErrorCode.QUERY_WAS_CANCELLED, () -> write(engine, NOISE, files.create()));
      }
      assertThat(disk.list("tmp")).isEmpty();
    }
  }

  @Test
  void theNextOpenDeletesWhatACrashHasLeft() throws IOException {
    try (Engine engine = Engine.open(directory)) {
      write(engine, NOISE, files(engine, Map.of()).create());
    }
    Engine.open(EngineConfig.at(directory).withReadOnly(true)).close();
    assertThat(temporaryFiles()).isNotEmpty();
    Engine.open(directory).close();
    assertThat(temporaryFiles()).isEmpty();
  }

  @Test
  void aReadOnlyEngineWritesOutsideItsDirectory() throws IOException {
    Engine.open(directory).close();
    try (Engine engine = Engine.open(EngineConfig.at(directory).withReadOnly(true));
        SpillFiles files = files(engine, Map.of())) {
      SpillFile file = files.create();
      List<String> written = write(engine, "SELECT 7", file);
      try (SpillFile.Batch batch = file.read(0)) {
        assertThat(List.of(text(batch.vectors(), batch.rows()))).isEqualTo(written);
      }
      assertThat(directory.resolve("tmp")).doesNotExist();
    }
  }
}
