package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.wire.OpCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A new ensemble from the remains of one that cannot elect a leader. */
@Timeout(180)
@ExtendWith(QuietLog.class)
class RebuildTest {
  @TempDir Path directory;

  private static void create(Ensembles ensemble, int count) throws Exception {
    try (RawClient client = RawClient.withSession(ensemble.clientPort(ensemble.awaitLeader()))) {
      for (int i = 0; i < count; i++) {
        assertThat(client.call(OpCode.CREATE, Requests.create("/n-", new byte[1], 2)).status())
            .isZero();
      }
    }
    ensemble.awaitEqualDigests();
  }

  @Test
  @Tag("extended")
  void theTreeOfTheOneSoundMemberGetsTheWritesThatItHasMissed() throws Exception {
    UnaryOperator<KeeperSettings> small =
        settings ->
            settings
                .with("snapshot_distance", 20)
                .with("snapshots_to_keep", 1)
                .with("reserved_log_items", 30)
                .with("rotate_log_storage_interval", 10);
    try (Ensembles old = new Ensembles(directory.resolve("old"), small);
        Ensembles rebuilt = new Ensembles(directory.resolve("new"), small)) {
      List<Path> members = Stream.of(1, 2, 3).map(old::directory).toList();
      List<Path> targets = Stream.of(1, 2, 3).map(rebuilt::directory).toList();
      old.start(1, 2, 3);
      create(old, 200);
      int sound = old.awaitLeader() % 3 + 1;
      old.stop(sound);
      create(old, 5);
      assertThatThrownBy(() -> KeeperTools.rebuild(members, targets))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ABORTED));
      old.close();
      List<Path> damaged = old.running.keySet().stream().map(old::directory).toList();
      for (Path member : damaged) {
        new LocalDisk(member).deleteRecursively("snapshots");
      }
      assertThatThrownBy(() -> KeeperTools.rebuild(damaged, targets))
          .hasMessageContaining("no usable snapshot");
      assertThat(KeeperTools.rebuild(List.of(old.directory(sound)), List.of()).znodeCount())
          .isEqualTo(4 + 200);

      KeeperTools.rebuild(members, targets);
      rebuilt.start(1, 2, 3);
      create(rebuilt, 50);

      assertThat(RawClient.figure(rebuilt.clientPort(1), "zk_znode_count"))
          .isEqualTo(String.valueOf(4 + 255));
    }
  }

  @Test
  void aSnapshotThatIsAheadOfEveryLogCountsInAnyOrder() throws Exception {
    try (Ensembles old =
        new Ensembles(directory, settings -> settings.with("snapshot_distance", 20))) {
      old.start(1, 2, 3);
      create(old, 5);
      int behind = old.awaitLeader() % 3 + 1;
      old.stop(behind);
      create(old, 100);
      old.close();
      // A member that has stopped just after it had fetched a snapshot.
      Path fetched = directory.resolve("fetched");
      copy(old.directory(behind), fetched, "changelog");
      copy(old.directory(behind % 3 + 1), fetched, "snapshots");
      assertThat(
              KeeperTools.rebuild(List.of(old.directory(behind), fetched), List.of()).znodeCount())
          .isEqualTo(KeeperTools.rebuild(List.of(fetched), List.of()).znodeCount());
    }
  }

  private static void copy(Path from, Path to, String folder) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.walk(from.resolve(folder))) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
