package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.InsertResult;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A calm world with machines a and b, for stories that chance would not tell. */
abstract class TwoReplicas {
  static final String COLUMNS = "(p UInt8, x Int32, v Int32)";
  static final Predicate<List<Op>> COMMIT = SimEnsemble.touching("/log/log-");
  private static final long SEED = Seeds.seed();

  private final Map<String, Runnable> afterReads = new HashMap<>();

  SimWorld world;
  SimReplica a;
  SimReplica b;

  @BeforeEach
  void begin() {
    world = new SimWorld(SEED);
    a = world.add("a");
    b = world.add("b");
  }

  @AfterEach
  void end() {
    world.close();
  }

  static String table(String name, String... settings) {
    return "CREATE TABLE %s %s ENGINE = ReplicatedMergeTree('/%s', '{replica}') PARTITION BY p ORDER BY x"
            .formatted(name, COLUMNS, name)
        + (settings.length == 0 ? "" : " SETTINGS " + String.join(", ", settings));
  }

  /** A further machine, for {@link #afterNextRead}. */
  SimReplica addWatched(String name) {
    return world.add(
        name,
        config -> config,
        own ->
            new ForwardingCoordinator(own) {
              @Override
              public List<Optional<Znode>> read(List<Read> reads) {
                List<Optional<Znode>> answers = super.read(reads);
                reads.stream()
                    .map(read -> afterReads.remove(read.path()))
                    .filter(Objects::nonNull)
                    .forEach(Runnable::run);
                return answers;
              }
            });
  }

  /** Runs an action when that machine has read a znode of t, before it gets the answer. */
  void afterNextRead(String path, Runnable action) {
    afterReads.put("/t" + path, action);
  }

  /** The table t on all machines. */
  void create(String... settings) {
    world.everywhere(table("t", settings));
  }

  /** The row (0, x, x). */
  static InsertResult insert(SimReplica into, int x, String... settings) {
    return into.insert(
        "INSERT INTO t %s VALUES (0, %s, %s)"
            .formatted(
                settings.length == 0 ? "" : "SETTINGS " + String.join(", ", settings), x, x));
  }

  static List<Integer> rows(SimReplica of) {
    return of.sql("SELECT x FROM t ORDER BY x").stream().map(Integer::valueOf).toList();
  }

  static ReplicatedTable replica(SimReplica of) {
    return of.table("t").replica().orElseThrow();
  }

  static List<String> detached(SimReplica of) {
    return of.sql("SELECT name FROM system.detached_parts WHERE table = 't' ORDER BY name");
  }

  void seconds(long count) {
    world.run(Duration.ofSeconds(count));
  }

  /** All comes to rest and is in order, with these rows everywhere. */
  void endsWith(Integer... xs) {
    world.check();
    world
        .running()
        .forEach(
            machine -> assertThat(rows(machine)).as("rows of %s", machine).containsExactly(xs));
  }

  /** The message of an error that must come. */
  static String refused(ErrorCode code, Runnable call) {
    EngineException error =
        org.junit.jupiter.api.Assertions.assertThrows(EngineException.class, call::run);
    assertThat(error.code()).as(error.getMessage()).isEqualTo(code);
    return error.getMessage();
  }

  /** Copies the parts of t that a FREEZE has named into another machine's {@code detached/}. */
  static void copyFrozen(SimReplica from, String name, SimReplica to) {
    Map<String, byte[]> files =
        from.call(
            Duration.ofMinutes(1),
            engine -> {
              Map<String, byte[]> read = new TreeMap<>();
              // The table may have another UUID by now.
              Disk frozen = onlyChild(onlyChild(from.disk().within("shadow/" + name + "/store")));
              for (Disk.Entry part : frozen.list("")) {
                for (Disk.Entry file : frozen.list(part.name())) {
                  String path = part.name() + "/" + file.name();
                  read.put("detached/" + path, frozen.readAll(path, Integer.MAX_VALUE));
                }
              }
              return read;
            });
    to.call(
        Duration.ofMinutes(1),
        engine -> {
          Disk table = to.table("t").directory();
          for (Map.Entry<String, byte[]> file : files.entrySet()) {
            table.createDirectories(DiskPath.parent(file.getKey()));
            AtomicFile.write(table, file.getKey(), file.getValue());
          }
          return table;
        });
  }

  private static Disk onlyChild(Disk directory) throws IOException {
    List<Disk.Entry> entries = directory.list("");
    assertThat(entries).hasSize(1);
    return directory.within(entries.get(0).name());
  }

  /** Damages a part, and has it found. */
  static void ruin(SimReplica on, String part) {
    on.damage("t", part);
    on.sql("CHECK TABLE t");
  }

  /** Deletes znodes as an operator might. */
  void wipe(String root) {
    wipe(world, root);
  }

  static void wipe(SimWorld world, String root) {
    world.keeper().paths().stream()
        .filter(path -> (path + "/").startsWith(root + "/"))
        .sorted(Comparator.reverseOrder())
        .forEach(path -> world.keeper().apply(Op.delete(path)));
  }
}
