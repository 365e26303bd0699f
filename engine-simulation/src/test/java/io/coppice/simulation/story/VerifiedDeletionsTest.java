package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No copy of a part is deleted for another that only has its name or its checksums. */
@Tag("simulation")
class VerifiedDeletionsTest extends TwoReplicas {
  private static void damage(Disk directory, String file) throws IOException {
    byte[] bytes = directory.readAll(file, 1 << 20);
    bytes[bytes.length / 2] ^= 1;
    AtomicFile.write(directory, file, bytes);
  }

  @Test
  void aDetachedPartStaysIfItsAttachedCopyIsLost() {
    create();
    world.everywhere("SYSTEM STOP MERGES");
    a.sql("ALTER TABLE t ADD COLUMN w UInt8 MATERIALIZED 1 SETTINGS alter_sync = 2");
    insert(a, 1);
    world.settle();
    a.sql("ALTER TABLE t DETACH PARTITION 0 SETTINGS alter_sync = 2");
    insert(b, 2);
    b.stop();
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    a.stop();
    b.start();
    b.call(Duration.ofMinutes(5), engine -> replica(b).dropReplica("a", true));
    endsWith(2);
    b.sql("ALTER TABLE t ATTACH PARTITION 0 SETTINGS coppice_allow_row_loss = 1");
    endsWith(1, 2);
  }

  @Test
  void aDetachKeepsAPartOfWhichADamagedCopyIsDetached() throws IOException {
    create();
    insert(a, 1);
    Disk directory = a.table("t").directory();
    SecondNames.ofDirectory(directory, "0_0_0_0", "detached/0_0_0_0");
    damage(directory, "detached/0_0_0_0/data.bin");
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    assertThat(detached(a)).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartDeletesTheSecondCopyOfAMoveOnlyIfItsBytesAreEqual(boolean damaged) throws IOException {
    SimReplica c =
        world.add(
            "c",
            config ->
                config.withStorage(
                    StorageConfig.NONE
                        .withDisk(DiskConfig.of("cold", config.disk().within("cold")))
                        .withPolicy(
                            StoragePolicy.of(
                                "two", Volume.of("hot", "default"), Volume.of("cold", "cold")))),
            session -> session);
    c.sql("CREATE TABLE t " + COLUMNS + " ORDER BY x SETTINGS storage_policy = 'two'");
    insert(c, 1);
    String store = Layout.store(c.table("t").uuid());
    SecondNames.ofDirectory(c.disk(), store + "/all_1_1_0", "cold/" + store + "/all_1_1_0");
    c.disk().syncDirectory("cold/" + store);
    if (damaged) {
      damage(c.disk(), "cold/" + store + "/all_1_1_0/data.bin");
    }
    c.start();
    assertThat(detached(c)).isEqualTo(damaged ? List.of("unexpected_all_1_1_0") : List.of());
  }

  @Test
  void aStartSparesATableWhoseDefinitionIsAlsoAmongTheDroppedOnes() throws IOException {
    a.sql("CREATE TABLE t " + COLUMNS + " ORDER BY x");
    insert(a, 1);
    AtomicFile.write(
        a.disk(), "metadata_dropped/default.t." + a.table("t").uuid() + ".sql", new byte[0]);
    a.start();
    assertThat(rows(a)).containsExactly(1);
  }
}
