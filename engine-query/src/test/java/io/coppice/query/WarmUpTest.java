package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Event;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WarmUpTest {
  @TempDir Path directory;

  /** Gets the warm-up's own directory each time that {@link #endless} begins. */
  private final BlockingQueue<Path> begun = new LinkedBlockingQueue<>();

  private void endless(Engine own) {
    begun.add(own.config().path().orElseThrow());
    while (true) {
      Cancellation.current().check();
      TimeSource.system().pause(Duration.ofMillis(1));
    }
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.sorted().toList();
    }
  }

  @Test
  void everyStatementRunsOnFewRows() throws IOException {
    try (Engine engine = Engine.open(directory)) {
      WarmUp.loadClasses(engine);
      assertThat(engine.statistics().count(Event.SELECT_QUERY)).isGreaterThan(40);
      assertThat(engine.statistics().count(Event.INSERTED_ROWS)).isBetween(100L, 10_000L);
    }
  }

  @Test
  @Tag("slow")
  void itRunsToItsEndBetweenStatementsAndLeavesNoTrace() throws Exception {
    try (Engine engine = Engine.open(directory)) {
      List<Path> before = files();
      try (WarmUp warmUp =
          WarmUp.start(engine, () -> false, own -> begun.add(own.config().path().orElseThrow()))) {
        Path own = begun.poll(1, TimeUnit.MINUTES);
        for (int i = 0; i < 8; i++) {
          TimeSource.system().pause(Duration.ofMillis(230 + 40 * i));
          new Session(engine).execute("SELECT 1").close();
        }
        assertThat(warmUp.await()).isTrue();
        assertThat(own).doesNotExist();
      }
      assertThat(files()).isEqualTo(before);
      assertThat(engine.statistics().count(Event.QUERY)).isEqualTo(8);
      assertThat(engine.statistics().errors()).isEmpty();
    }
  }

  @Test
  void aStatementCancelsTheRunningStepWhichIsRepeatedUntilTheClose() throws Exception {
    try (Engine engine = Engine.open(directory)) {
      WarmUp warmUp = WarmUp.start(engine, () -> false, this::endless);
      Path own = begun.poll(1, TimeUnit.MINUTES);
      assertThat(own).exists();
      new Session(engine).execute("SELECT 1").close();
      assertThat(begun.poll(1, TimeUnit.MINUTES)).isEqualTo(own);
      warmUp.close();
      assertThat(warmUp.await()).isFalse();
      assertThat(own).doesNotExist();
    }
  }

  @Test
  void itDoesNotBeginOnABusyServerOrWithLittleMemory() {
    AtomicBoolean ran = new AtomicBoolean();
    try (Engine engine = Engine.open(directory)) {
      WarmUp.start(engine, () -> true, own -> ran.set(true)).close();
    }
    try (Engine engine = Engine.open(EngineConfig.at(directory).withMemoryBytes(64 << 20));
        WarmUp warmUp = WarmUp.start(engine, () -> false, own -> ran.set(true))) {
      assertThat(warmUp.await()).isFalse();
    }
    assertThat(ran).isFalse();
  }
}
