package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that nobody has synced enter the durable table b, and then the power is cut. */
class UnsyncedPartsTest {
  private static final String CREATE =
      "CREATE TABLE %s (k Int64, v %s, PROJECTION p (SELECT k ORDER BY k + 1)) ORDER BY k SETTINGS storage_policy = 'one', min_bytes_for_wide_part = 0";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE a MOVE PARTITION tuple() TO TABLE b",
        "BEGIN;ALTER TABLE b REPLACE PARTITION tuple() FROM a;COMMIT",
        "DROP TABLE b;CREATE TABLE b CLONE AS a"
      })
  void aSourceMayHaveBeenFilledBeforeItBeganToSync(String copy) throws IOException {
    try (TieredWorld world = on("default")) {
      fill(world, "Int64");
      world.sql("ALTER TABLE a RESET SETTING fsync_after_insert");
      run(world, copy);
      assertSurvives(world);
    }
  }

  /** With another type the part is rewritten, and the files of the other columns are linked. */
  @ParameterizedTest
  @CsvSource({"default, Int64", "default, String", "far, Int64"})
  void filesThatWereCopiedToDetachedAreSyncedByAttach(String disk, String type) throws IOException {
    try (TieredWorld world = on(disk)) {
      fill(world, type);
      copyToDetached(world, disk.equals("far") ? world.names : world.data);
      world.sql("ALTER TABLE b ATTACH PARTITION tuple()");
      assertSurvives(world);
    }
  }

  /** Regression: the journal outlasted detached/ itself, and the engine did not start. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"default", "slow", "far"})
  void aPowerCutAfterTheCommitOfAnAttachKeepsThePart(String disk) throws IOException {
    for (long seed = 1; seed <= 8; seed++) {
      System.out.println("seed " + seed);
      try (TieredWorld world = on(disk, seed)) {
        fill(world, "Int64");
        copyToDetached(world, files(world, disk));
        cutPowerAtRename(world, files(world, disk));
        world.refuses(
            ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, "ALTER TABLE b ATTACH PARTITION tuple()");
        assertSurvives(world);
      }
    }
  }

  /** Regression: nobody synced the name of detached/ on the part's disk, so the rows were lost. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"slow", "far"})
  void aPartThatGoesToAUsersDetachedDirectoryIsDurable(String disk) throws IOException {
    for (long seed = 1; seed <= 8; seed++) {
      System.out.println("seed " + seed);
      try (TieredWorld world = new TieredWorld(seed)) {
        world.sql(
            CREATE.formatted("b", "Int64").replace("'one'", "'tiers'"),
            "INSERT INTO b VALUES (1, 5)",
            "ALTER TABLE b MOVE PARTITION tuple() TO DISK '" + disk + "'");
        files(world, disk).createDirectories(store(world, "b") + "/detached");
        run(world, "BEGIN"); // it keeps the part, whose deletion would sync
        world.sql("ALTER TABLE b DETACH PARTITION tuple()");
        world.restart();
        world.sql("ALTER TABLE b ATTACH PARTITION tuple()");
        assertSurvives(world);
      }
    }
  }

  private static FaultyDisk files(TieredWorld world, String disk) {
    return switch (disk) {
      case "far" -> world.faultyNames;
      case "slow" -> world.faultySlow;
      default -> world.faultyData;
    };
  }

  /** The journal is durable before it renames the part. */
  private static void cutPowerAtRename(TieredWorld world, FaultyDisk disk) {
    disk.runAt(
        disk.operationCount(),
        () -> {
          List<String> operations = disk.operations();
          if (operations.get(operations.size() - 1).matches("rename .*/detached/.*")) {
            List.of(world.data, world.slow, world.names).forEach(SimDisk::crash);
          } else {
            cutPowerAtRename(world, disk);
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "true, Int64, ALTER TABLE a MOVE PARTITION tuple() TO TABLE b",
    "false, Int64, BEGIN;ALTER TABLE b REPLACE PARTITION tuple() FROM a;COMMIT",
    "false, Int64, ALTER TABLE b ATTACH PARTITION tuple()",
    "true, String, ALTER TABLE b ATTACH PARTITION tuple()"
  })
  void filesThatCannotBeSyncedAreCopied(boolean denied, String type, String copy)
      throws IOException {
    try (TieredWorld world = new TieredWorld(1)) {
      Exception refusal =
          denied ? new AccessDeniedException("read-only") : new UnsupportedOperationException();
      world.configure =
          storage ->
              storage
                  .withDisk(DiskConfig.of("odd", refusingSyncs(world.slow.within("odd"), refusal)))
                  .withPolicy(StoragePolicy.of("one", Volume.of("main", "odd")));
      world.slow.createDirectories("odd");
      world.slow.syncDirectory("");
      world.reopen();
      fill(world, type);
      if (copy.contains("ATTACH")) {
        copyToDetached(world, world.slow.within("odd"));
      }
      run(world, copy);
      assertSurvives(world);
      assertThat(world.sql("SELECT name FROM system.detached_parts WHERE name = 'all_1_1_0'"))
          .isEmpty();
    }
  }

  /** Refuses only in projections, so that other files are synced before. */
  @SuppressWarnings("ReferenceEquality")
  private static Disk refusingSyncs(Disk disk, Exception refusal) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              String name = method.getName();
              if (name.equals("equals")) {
                return proxy == arguments[0];
              }
              if (name.equals("beside")) {
                return proxy;
              }
              if (name.equals("within")) {
                return new SubDisk((Disk) proxy, (String) arguments[0]);
              }
              if (List.of("edit", "syncFile").contains(name)
                  && ((String) arguments[0]).contains(".proj/")) {
                throw refusal;
              }
              try {
                return method.invoke(disk, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private static TieredWorld on(String disk) {
    return on(disk, 1);
  }

  private static TieredWorld on(String disk, long seed) {
    return new TieredWorld(seed, StoragePolicy.of("one", Volume.of("main", disk)));
  }

  private static void fill(TieredWorld world, String type) throws IOException {
    world.sql(
        CREATE.formatted("a", "Int64") + ", fsync_after_insert = 0",
        CREATE.formatted("b", type),
        "INSERT INTO a VALUES (1, 5)");
  }

  private static void run(TieredWorld world, String statements) throws IOException {
    Session client = new Session(world.engine);
    for (String statement : statements.split(";", -1)) {
      Texts.tsv(client, world.engine.allocator(), statement);
    }
  }

  /** As cp does it, without a sync. */
  private static void copyToDetached(TieredWorld world, Disk disk) throws IOException {
    Disk from = disk.within(store(world, "a") + "/all_1_1_0");
    Disk to = disk.within(store(world, "b"));
    for (String file : TieredWorld.files(from, "")) {
      String path = "detached/all_1_1_0/" + file;
      to.createDirectories(DiskPath.parent(path));
      try (WritableFile out = to.create(path)) {
        out.write(ByteBuffer.wrap(from.readAll(file, 1 << 20)));
      }
    }
  }

  private static String store(TieredWorld world, String table) throws IOException {
    String uuid = world.sql("SELECT uuid FROM system.tables WHERE name = '" + table + "'");
    return "store/" + uuid.substring(0, 3) + "/" + uuid;
  }

  private static void assertSurvives(TieredWorld world) throws IOException {
    world.restart();
    assertThat(world.sql("SELECT k, v FROM b")).isEqualTo("1 5");
    assertThat(
            world.sql("SELECT count() FROM system.projection_parts WHERE table = 'b' AND active"))
        .isEqualTo("1");
    assertThat(world.sql("CHECK TABLE b SETTINGS check_query_single_value_result = 1"))
        .isEqualTo("1");
  }
}
