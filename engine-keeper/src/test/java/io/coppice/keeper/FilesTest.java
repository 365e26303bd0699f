package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.LogContents;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.SnapshotFile;
import io.coppice.keeper.store.Snapshots;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real keeper on damaged and foreign files. */
@Timeout(180)
@ExtendWith(QuietLog.class)
class FilesTest {
  private static final int WRITES = 100;

  @TempDir Path directory;

  private KeeperSettings settings() {
    return KeeperSettings.at(directory)
        .with("snapshot_distance", 30)
        .with("snapshot_changed_percent", 0);
  }

  private void fill(KeeperSettings settings) throws Exception {
    try (Keeper keeper = Keeper.start(settings);
        RawClient client = RawClient.withSession(keeper.port())) {
      for (int i = 0; i < WRITES; i++) {
        assertThat(client.call(OpCode.CREATE, Requests.create("/n-", new byte[i], 2)).status())
            .isZero();
        Await.until("the snapshot is written", () -> hasNewestSnapshot(keeper));
      }
    }
  }

  /** A keeper that is killed has not noted the size of its last segment. */
  private void fillAsIfKilled(KeeperSettings settings) throws Exception {
    fill(settings);
    Path end = directory.resolve("changelog_end");
    Files.writeString(end, Files.readString(end).replaceFirst("bytes \\d+", "bytes 0"));
  }

  /** The figure may lag and name a snapshot that is deleted already, so each try reads it again. */
  private boolean hasNewestSnapshot(Keeper keeper) throws IOException {
    String index = RawClient.figure(keeper.port(), "zk_last_snapshot_idx");
    return index.equals("0")
        || files("snapshots").stream()
            .map(Path::toString)
            .anyMatch(file -> file.endsWith(".snapshot") && file.contains("0" + index + "-"));
  }

  private List<Path> files(String below) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(below))) {
      return files.sorted().toList();
    }
  }

  private Path newest(String below) throws IOException {
    return Collections.max(files(below));
  }

  private static int znodes(KeeperSettings settings) throws IOException {
    try (Keeper keeper = Keeper.start(settings)) {
      return Integer.parseInt(RawClient.figure(keeper.port(), "zk_znode_count")) - 4;
    }
  }

  private void assertRefused(ErrorCode code, String... words) {
    assertThatThrownBy(() -> Keeper.start(settings()))
        .hasMessageContainingAll(words)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private static void flip(Path file, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[offset] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void anIncompleteNewestSnapshotFallsBackToTheOneBefore() throws Exception {
    fill(settings());
    Path newest = newest("snapshots");
    Files.write(newest, Arrays.copyOf(Files.readAllBytes(newest), (int) Files.size(newest) / 2));
    assertThat(znodes(settings())).isEqualTo(WRITES);
    assertThat(newest.resolveSibling(newest.getFileName() + ".damaged")).exists();
  }

  @Test
  void snapshotsOfEitherCompressionAreToldByTheirMagic() throws Exception {
    fill(settings().with("compress_snapshots_with_zstd_format", false));
    assertThat(Files.readAllBytes(newest("snapshots"))).startsWith(0x04, 0x22, 0x4D, 0x18);
    fill(settings());
    assertThat(Files.readAllBytes(newest("snapshots"))).startsWith(0x28, 0xB5, 0x2F, 0xFD);
    assertThat(files("snapshots")).hasSize(3);
    assertThat(znodes(settings().with("digest_enabled", false))).isEqualTo(2 * WRITES);
    assertThat(znodes(settings().with("snapshot_distance", 10))).isEqualTo(2 * WRITES);
  }

  @Test
  @Tag("extended")
  void theSettingsDecideWhichFilesStay() throws Exception {
    KeeperSettings rotating =
        settings()
            .with("rotate_log_storage_interval", 10)
            .with("latest_logs_cache_entry_count_threshold", 1)
            .with("log_file_overallocate_size", 0)
            .with("force_sync", false);
    fill(rotating.with("snapshots_to_keep", 2));
    assertThat(files("snapshots")).hasSize(2);
    assertThat(files("changelog"))
        .hasSizeGreaterThan(9)
        .allMatch(file -> file.toFile().length() < 4096);
    assertThat(LogContents.read(new LocalDisk(directory)).baseIndex())
        .as("reserved by default")
        .isZero();

    fill(rotating.with("snapshots_to_keep", 1).with("reserved_log_items", 50));
    assertThat(files("snapshots")).hasSize(1);
    long newest = new Snapshots(new LocalDisk(directory), true, true).list().get(0).index();
    assertThat(LogContents.read(new LocalDisk(directory)).baseIndex())
        .isBetween(newest - 90, newest - 50);
    assertThat(znodes(settings())).isEqualTo(2 * WRITES);
  }

  @Test
  void noDamageToASnapshotGivesAnotherTree() throws IOException {
    Snapshot snapshot =
        new Snapshot(
            5, 1, Membership.INITIAL, Tree.initial(true).withData("/", new byte[] {1, 2, 3}));
    for (boolean zstd : new boolean[] {true, false}) {
      SimDisk disk = new SimDisk(1);
      SnapshotFile.write(disk, "file", snapshot, zstd);
      for (long bit = 0; bit < 8 * disk.sizeBytes("file"); bit += 3) {
        try {
          assertThat(
                  SnapshotFile.read(
                          new FaultyDisk(disk).flipBit("file", bit),
                          "file",
                          SnapshotFile.Digest.VERIFY)
                      .tree()
                      .digest())
              .isEqualTo(snapshot.tree().digest());
        } catch (EngineException e) {
          assertThat(e.code()).isEqualTo(ErrorCode.CORRUPTED_DATA);
        }
      }
    }
  }

  @Test
  void aSnapshotWhoseTreeDoesNotHaveItsDigestIsRefused() throws IOException {
    Tree tree = Tree.initial(true).withData("/", new byte[1]);
    tree.require("/").data()[0] = 1;
    SimDisk disk = new SimDisk(1);
    SnapshotFile.write(disk, "file", new Snapshot(5, 1, Membership.INITIAL, tree), true);
    assertThatThrownBy(() -> SnapshotFile.read(disk, "file", SnapshotFile.Digest.VERIFY))
        .hasMessageContaining("its tree has the digest");
  }

  @Test
  void aSnapshotOfANewerVersionIsRefused() throws Exception {
    fill(settings());
    byte[] header = new PacketWriter().string("coppice keeper snapshot").int32(2).toByteArray();
    CRC32C crc = new CRC32C();
    crc.update(header);
    Files.write(
        newest("snapshots"),
        com.github.luben.zstd.Zstd.compress(
            new PacketWriter()
                .int32(header.length)
                .int32((int) crc.getValue())
                .raw(header)
                .toByteArray()));
    assertRefused(ErrorCode.UNKNOWN_FORMAT_VERSION, "has format version 2, expected 1");
  }

  @Test
  void aTornTailIsCut() throws Exception {
    fillAsIfKilled(settings());
    Path segment = newest("changelog");
    byte[] bytes = Files.readAllBytes(segment);
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    Files.write(
        segment,
        Arrays.copyOf(bytes, end - 40)); // the closing frame, and the end of the last write
    assertThat(znodes(settings())).isEqualTo(WRITES - 1);
    assertThat(znodes(settings())).isEqualTo(WRITES - 1);
  }

  @Test
  void otherDamageToTheChangelogStopsTheKeeperAndChangesNothing() throws Exception {
    fill(settings());
    Path segment = newest("changelog");
    for (int offset : new int[] {0, 20, 3000, 3001, 9000}) {
      flip(segment, offset);
      byte[] damaged = Files.readAllBytes(segment);
      assertRefused(
          ErrorCode.CORRUPTED_DATA,
          segment.toString(),
          "at offset ",
          "coppice keeper replace",
          "restore");
      assertThat(segment).hasBinaryContent(damaged);
      flip(segment, offset);
    }
    assertThat(znodes(settings().with("snapshot_distance", 1000))).isEqualTo(WRITES);
    assertThat(znodes(settings().with("snapshot_distance", 1000))).isEqualTo(WRITES);
    Files.delete(files("changelog").get(1));
    assertRefused(ErrorCode.CORRUPTED_DATA, "000000000002.log", "the file is missing");
    new LocalDisk(directory).deleteRecursively("changelog");
    assertRefused(ErrorCode.CORRUPTED_DATA, "has lost its changelog");
  }

  @Test
  void aKeeperThatHasLostItsLockStopsAtItsNextWrite() throws Exception {
    try (Keeper running = Keeper.start(settings());
        RawClient client = RawClient.withSession(running.port())) {
      Files.delete(directory.resolve(DirectoryClaim.FILE));
      assertThatThrownBy(() -> client.call(OpCode.CREATE, Requests.create("/n", new byte[0], 0)))
          .isInstanceOf(IOException.class);
      assertThat(running.stopped().get(1, TimeUnit.MINUTES).orElseThrow())
          .hasMessageContaining("keeper.lock was deleted");
    }
    Keeper.start(settings()).close();
  }

  @Test
  void aDirectoryBelongsToOneKeeper() {
    try (Keeper running = Keeper.start(settings())) {
      assertRefused(ErrorCode.ABORTED, "in use by another keeper");
      assertThatThrownBy(
              () ->
                  Keeper.start(
                      KeeperSettings.at(directory.resolve("other"))
                          .with("tcp_port", running.port())))
          .hasMessageContaining("cannot listen on 127.0.0.1:" + running.port());
    }
    assertThatThrownBy(() -> Keeper.start(settings().with("server_id", 2)))
        .hasMessageContaining("belongs to member 1, not to member 2");
    assertThatThrownBy(
            () ->
                Keeper.start(
                    settings().withEnsemble(1, "1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:3")))
        .hasMessageContaining("cannot change between running alone and in an ensemble");
  }

  @Test
  void wrongSettingsAreNamed() {
    Map<KeeperSettings, String> wrong = new LinkedHashMap<>();
    wrong.put(
        settings().withEnsemble(1, "1=127.0.0.1:1,2=127.0.0.1:2"), "one, three or five members");
    wrong.put(settings().withEnsemble(1, "1=127.0.0.1"), "distinct ids and addresses");
    wrong.put(settings().withEnsemble(2, "1=127.0.0.1:1"), "one of the peers [1]");
    wrong.put(
        settings().withEnsemble(1, "1=a.invalid:1,2=b.invalid:1,3=c.invalid:1"),
        "secret is missing");
    wrong.put(settings().with("recover", true), "the ensemble to recover from");
    wrong.put(settings().with("tcp_port_secure", 0), "key_store is missing");
    wrong.put(settings().with("digest_enabled", "yes"), "true or false");
    wrong.put(KeeperSettings.NONE, "path is missing");
    wrong.forEach(
        (settings, words) ->
            assertThatThrownBy(() -> Keeper.start(settings)).hasMessageContaining(words));
    assertThatThrownBy(() -> settings().with("quorum_reads", false))
        .hasMessageContaining("has no setting quorum_reads");
    assertThat(directory).isEmptyDirectory();
  }

  /** Release c3a5bef4 went on writing changes to damaged files, and deleted the log behind them. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {true, false})
  void aFullSnapshotThatIsCutWhileTheKeeperRunsIsReplaced(boolean zstd) throws Exception {
    KeeperSettings settings =
        settings()
            .with("snapshot_changed_percent", 20)
            .with("reserved_log_items", 10)
            .with("rotate_log_storage_interval", 20)
            .with("compress_snapshots_with_zstd_format", zstd);
    fill(settings());
    try (Keeper keeper = Keeper.start(settings);
        RawClient client = RawClient.withSession(keeper.port())) {
      writeUntilSnapshot(keeper, client, 6);
      for (Path file : files("snapshots")) {
        if (file.toString().endsWith(".snapshot")) {
          Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));
        }
      }
      writeUntilSnapshot(keeper, client, 14);
      assertThat(RawClient.figure(keeper.port(), "zk_damaged_snapshots")).isEqualTo("2");
    }

    assertThat(znodes(settings)).isEqualTo(WRITES);
  }

  private static void writeUntilSnapshot(Keeper keeper, RawClient client, int count)
      throws IOException {
    while (Integer.parseInt(RawClient.figure(keeper.port(), "zk_snapshots_written")) < count) {
      assertThat(
              client
                  .call(
                      OpCode.SET_DATA, new PacketWriter().string("/").buffer(new byte[1]).int32(-1))
                  .status())
          .isZero();
    }
  }

  @Test
  void aLogThatHasLostItsEndIsRefused() throws Exception {
    fill(settings().with("rotate_log_storage_interval", 70).with("snapshot_distance", 1000));
    Path last = newest("changelog");
    Files.write(last, Arrays.copyOf(Files.readAllBytes(last), 300));
    assertRefused(ErrorCode.CORRUPTED_DATA, "has lost its end");
    Files.delete(last);
    assertRefused(ErrorCode.CORRUPTED_DATA, "has lost its end", "changelog_end");

    Files.delete(directory.resolve("changelog_end"));

    assertThat(znodes(settings())).isBetween(1, WRITES - 1);
  }
}
