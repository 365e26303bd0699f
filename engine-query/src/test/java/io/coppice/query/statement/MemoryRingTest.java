package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Memory table with {@code max_rows_to_keep} beside concurrent inserts. */
@Tag("extended")
class MemoryRingTest {
  private static final int INSERTS = 3000;

  @Test
  void oldRowsLeaveWhenTheNewOnesAppear(@TempDir Path directory) throws Exception {
    try (Engine engine = Engine.open(directory)) {
      Session reader = new Session(engine);
      reader.update("CREATE TABLE ring (n UInt8) ENGINE = Memory SETTINGS max_rows_to_keep = 2");
      reader.update("INSERT INTO ring VALUES (1), (2)");
      FutureTask<Void> inserts =
          new FutureTask<>(
              () -> {
                Session writer = new Session(engine);
                for (int i = 0; i < INSERTS; i++) {
                  writer.update("INSERT INTO ring VALUES (1), (2)");
                }
                return null;
              });
      new Thread(inserts).start();
      Set<Long> sums = new HashSet<>();
      do {
        sums.addAll(reader.query(Long.class, "SELECT toInt64(sum(n)) FROM ring"));
      } while (!inserts.isDone());
      inserts.get();
      assertThat(sums).containsExactly(3L);
      reader.update("DROP TABLE ring SYNC");
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }
}
