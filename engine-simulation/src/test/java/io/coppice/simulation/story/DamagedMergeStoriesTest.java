package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.seed.Seeds;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica keeps the sources of a damaged merge result, and CHECK TABLE brings its rows back. */
class DamagedMergeStoriesTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noRowIsLost(boolean alone) throws IOException {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      if (!alone) {
        world.add("b");
      }
      world.everywhere(
          "CREATE TABLE t (n Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY n SETTINGS old_parts_lifetime = 60");
      a.sql("INSERT INTO t VALUES (1)");
      a.sql("INSERT INTO t VALUES (2)");
      a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
      String file =
          a.sql("SELECT name FROM system.parts WHERE active AND table = 't'").get(0) + "/data.bin";
      Disk directory = a.table("t").directory();
      byte[] bytes = directory.readAll(file, 1000);
      bytes[bytes.length - 1] ^= 1;
      AtomicFile.write(directory, file, bytes);
      world.run(Duration.ofMinutes(5));
      String findings =
          "SELECT 1 FROM system.coppice_status WHERE fields['problem'] LIKE '%failed its check%'";
      assertThat(a.sql(findings)).hasSize(1);
      a.sql("CHECK TABLE t");
      world.run(Duration.ofMinutes(10));
      assertThat(a.sql("SELECT n FROM t ORDER BY n")).containsExactly("1", "2");
      assertThat(a.sql(findings)).isEmpty();
    }
  }
}
