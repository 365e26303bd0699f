package io.coppice.query.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.engine.scan.LinkedParts;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.fixtures.ForkedJvm;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Planning and reading in processes that have no engine. */
class OtherProcessTest {
  @TempDir Path directory;

  /** Prints the rows of the splits in a file, then plans over a directory and waits. */
  static final class Other {
    private Other() {}

    public static void main(String[] arguments) throws Exception {
      try (ObjectInputStream in =
              new ObjectInputStream(Files.newInputStream(Path.of(arguments[0])));
          BufferAllocator allocator = new RootAllocator()) {
        List<String> rows = new ArrayList<>();
        for (Split split : (Split[]) in.readObject()) {
          rows.addAll(ScanFixture.rows(split.open(allocator)));
        }
        try (ScanPlan plan =
            ScanCatalog.ofDirectory(Path.of(arguments[1])).newScan("default", "t").plan()) {
          System.out.println("result " + rows + " " + plan.estimatedRows());
          System.in.read();
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void anotherProcessReadsSplitsAndItsLeaseEndsWhenItIsKilled() throws Exception {
    Path data = directory.resolve("data");
    Path file = directory.resolve("splits");
    try (ScanFixture db = new ScanFixture(data, 0)) {
      // A logged part needs no lease.
      try (SmallThresholds parts = SmallThresholds.logging(false)) {
        db.run(
            "CREATE TABLE t (k Nullable(Int8), v Int32) ENGINE = SummingMergeTree ORDER BY k DESC SETTINGS index_granularity = 1, allow_nullable_key = 1, allow_experimental_reverse_key = 1",
            "INSERT INTO t VALUES (1, 1), (NULL, 2), (3, 3)",
            "INSERT INTO t VALUES (3, 10), (2, 20), (NULL, 30)");
      }
      try (ScanPlan plan = db.engine.table("t").newScan().finalRows(true).splitBytes(1).plan()) {
        assertThat(plan.splits()).hasSize(4);
        try (ObjectOutputStream out = new ObjectOutputStream(Files.newOutputStream(file))) {
          out.writeObject(plan.splits().toArray(new Split[0]));
        }
        Process other = ForkedJvm.start(Other.class, 128, 64, file.toString(), data.toString());
        try {
          List<String> printed = new ArrayList<>();
          assertThat(
                  other
                      .inputReader(StandardCharsets.UTF_8)
                      .lines()
                      .filter(printed::add)
                      .filter(line -> line.startsWith("result"))
                      .findFirst())
              .as("%s", printed)
              .hasValue("result [null|32, 3|13, 2|20, 1|1] 6");
          LinkedParts.removeAbandoned(data);
          assertThat(data.resolve("coppice_leases")).isNotEmptyDirectory();
        } finally {
          other.destroyForcibly().waitFor();
        }
      }
    }
    ScanCatalog.ofDirectory(data).newScan("default", "t").plan().close();
    assertThat(data.resolve("coppice_leases")).isEmptyDirectory();
  }
}
