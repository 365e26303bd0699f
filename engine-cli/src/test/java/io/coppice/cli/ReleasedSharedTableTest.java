package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The objects, znodes and local files of a release's shared table still open. {@link #main} ran
 * {@code shared.sql} on the classes of that release to write {@code shared.tar.gz}, which is never
 * made again by later code. From c3a5bef4 on, it has a second replica with packed parts, and the
 * keeper has incremental snapshots. From 7faa8ab4a on, one insert is a transaction.
 */
@Timeout(300)
class ReleasedSharedTableTest {
  private static final int MAX_OBJECT_BYTES = 1 << 20;

  @TempDir Path directory;

  /** Records a release. The arguments are the script and an empty directory. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[1]);
    SimObjectStore store = new SimObjectStore(1);
    List<String> script = Files.readAllLines(Path.of(arguments[0]));
    KeeperSettings settings =
        KeeperSettings.at(directory.resolve("keeper"))
            .with("tcp_port", 0)
            .with("snapshot_distance", 10)
            .with("snapshot_changed_percent", 90);
    try (Keeper keeper = Keeper.start(settings);
        Ensemble zookeeper = keeper.connect();
        Engine first = open(directory.resolve("first"), zookeeper, store);
        Engine packed = open(directory.resolve("packed"), zookeeper, store)) {
      int last = script.size() - 1;
      run(first, script.subList(0, last).toArray(String[]::new));
      run(
          packed,
          script.get(0).replace("'first'", "'packed'"),
          "SYSTEM SYNC REPLICA t",
          "SYSTEM STOP MERGES t");
      run(first, script.get(last));
    }
    for (String key : store.keys()) {
      Path file = directory.resolve("bucket").resolve(key);
      Files.createDirectories(file.getParent());
      Files.write(file, store.readAll(key, MAX_OBJECT_BYTES));
    }
  }

  private static Engine open(Path replica, Ensemble zookeeper, SimObjectStore store)
      throws IOException {
    LocalDisk names = new LocalDisk(Files.createDirectories(replica.resolve("names")));
    ObjectDisk objects = new ObjectDisk(names, store, replica.getFileName() + "/", new Random());
    return Engine.open(
        EngineConfig.at(replica.resolve("data"))
            .withReplication(ReplicationConfig.of(zookeeper))
            .withStorage(StorageConfig.NONE.withDisk(DiskConfig.of("s3", objects))));
  }

  private static void run(Engine engine, String... statements) throws IOException {
    Session session = new Session(engine);
    for (String sql : statements) {
      session.execute(sql).close();
    }
  }

  private SimObjectStore unpackedBucket() throws IOException {
    SimObjectStore store = new SimObjectStore(1);
    Path bucket = directory.resolve("bucket");
    try (Stream<Path> files = Files.walk(bucket)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        store.write(bucket.relativize(file).toString(), Files.readAllBytes(file));
      }
    }
    return store;
  }

  private static List<String> rows(Engine engine, String table) throws IOException {
    return new Session(engine)
        .query(String.class, "SELECT concat(toString(k), s) FROM " + table + " ORDER BY k");
  }

  @ParameterizedTest
  @EnumSource(names = "R60FA973E", mode = EnumSource.Mode.EXCLUDE)
  void theTableOfAReleaseContinuesAndTakesANewReplica(Release release) throws Exception {
    release.unpack("shared.tar.gz", directory);
    SimObjectStore store = unpackedBucket();
    try (Keeper keeper = Keeper.start(directory.resolve("keeper"));
        Ensemble zookeeper = keeper.connect();
        Engine first = open(directory.resolve("first"), zookeeper, store);
        Engine second = open(directory.resolve("second"), zookeeper, store)) {
      run(first, "ALTER TABLE t DELETE WHERE 0 SETTINGS mutations_sync = 1");
      assertThat(rows(first, "t")).containsExactly("0old", "1new", "4old", "6old", "7old");

      String create = Files.readAllLines(release.recorded("shared.sql")).get(0);
      run(
          second,
          create.replace("'first'", "'second'"),
          "SYSTEM SYNC REPLICA t",
          "INSERT INTO t VALUES (7, 'old')", // a repetition
          "ALTER TABLE t ATTACH PARTITION 2");
      run(first, "SYSTEM SYNC REPLICA t");
      List<String> all = List.of("0old", "1new", "2old", "4old", "5old", "6old", "7old");
      assertThat(rows(first, "t")).isEqualTo(all);
      assertThat(rows(second, "t")).isEqualTo(all);
      assertThat(rows(second, "sharedTable('/t')")).isEqualTo(all);
      if (release != Release.BA281D02) {
        try (Engine packed = open(directory.resolve("packed"), zookeeper, store)) {
          run(packed, "SYSTEM SYNC REPLICA t");
          assertThat(rows(packed, "t")).isEqualTo(all);
          assertThat(
                  new Session(packed)
                      .query(
                          String.class,
                          "SELECT name FROM system.detached_parts WHERE reason LIKE 'broken%'"))
              .isEmpty();
        }
      }
    }
  }
}
