package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.parts.name.FileNames;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The machines of a {@link DdlWorld} as the replicas of the Replicated database {@code r}. */
final class DatabaseWorld implements AutoCloseable {
  static final String ROOT = "/db/r";
  static final String CREATE =
      "CREATE DATABASE r ENGINE = Replicated('/db/r', '{shard}', '{replica}')";

  private static final String TABLES =
      "SELECT name, toString(uuid), create_table_query FROM system.tables WHERE database = 'r' ORDER BY name";

  final DdlWorld cluster;
  final SimWorld world;
  final SimReplica a;
  final SimReplica b;
  final SimReplica c;
  final List<SimReplica> machines = new ArrayList<>();

  DatabaseWorld(long seed, String settings) {
    this(seed, DdlWorld.Variant.SOUND, settings);
  }

  DatabaseWorld(long seed, DdlWorld.Variant variant, String settings) {
    cluster = new DdlWorld(seed, variant, config -> config, true);
    world = cluster.world;
    a = cluster.a;
    b = cluster.b;
    c = cluster.c;
    machines.addAll(cluster.machines());
    machines.forEach(
        machine ->
            cluster.sql(machine, CREATE + (settings.isEmpty() ? "" : " SETTINGS " + settings)));
  }

  /** Runs statements in one session of the database, which waits only for active replicas. */
  List<String> sql(SimReplica machine, String... statements) {
    return cluster.sql(
        machine,
        Stream.concat(
                Stream.of("USE r", "SET distributed_ddl_output_mode = 'throw_only_active'"),
                Stream.of(statements))
            .toArray(String[]::new));
  }

  void refused(SimReplica machine, ErrorCode code, String... statements) {
    assertThatThrownBy(() -> sql(machine, statements), "%s", List.of(statements))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  /** Starts a machine that is no replica yet. */
  SimReplica add(String name, int shard) {
    SimReplica machine = cluster.add(name, name, shard);
    machines.add(machine);
    return machine;
  }

  /** Stops a machine, and lets its session end. */
  void takeAway(SimReplica machine) {
    machine.stop();
    world.run(Weather.LONGEST_LINGER);
  }

  /** Adds entries that change nothing, so that earlier ones leave a short log. */
  void fillLog(SimReplica machine) {
    for (int i = 0; i < 5; i++) {
      sql(machine, "DROP TABLE IF EXISTS nothing");
    }
  }

  private boolean undecided() {
    return world.keeper().paths().stream()
        .anyMatch(path -> path.endsWith("/try") || path.endsWith("_open"));
  }

  /**
   * Starts the machines that are down, and waits until all have run the log and have their rows.
   */
  void converge() {
    machines.stream().filter(machine -> !machine.up()).forEach(cluster::restart);
    assertThat(world.runUntil(Duration.ofMinutes(10), () -> !undecided()))
        .as("all entries are decided")
        .isTrue();
    machines.forEach(machine -> cluster.sql(machine, "SYSTEM SYNC DATABASE REPLICA r STRICT"));
    world.settle();
    cluster.finishMutations();
  }

  /** Converges; then all machines have the same definitions, which are those in ZooKeeper. */
  void assertSame(String what) {
    converge();
    List<String> first = tables(a);
    for (SimReplica machine : machines) {
      assertThat(tables(machine)).as("%s: the tables of %s", what, machine).isEqualTo(first);
    }
    Map<String, String> local = new TreeMap<>();
    for (Storage table : a.engine().storages()) {
      if (table.name().database().equals(Optional.of("r"))) {
        local.put(
            FileNames.escape(table.name().table()),
            Catalog.text(new TableEntry(table.name(), table.uuid(), table.create(), false)));
      }
    }
    Map<String, String> stored = new TreeMap<>();
    world
        .keeper()
        .children(ROOT + "/metadata")
        .forEach(
            name ->
                stored.put(
                    name,
                    world
                        .keeper()
                        .get(ROOT + "/metadata/" + name)
                        .orElseThrow()
                        .text()
                        .replaceFirst(" TO INNER UUID '.*'", "")));
    assertThat(stored).as("%s: the definitions in ZooKeeper", what).isEqualTo(local);
  }

  List<String> tables(SimReplica machine) {
    return cluster.sql(machine, TABLES);
  }

  /** The tables that a machine has set aside, each with its number of rows. */
  List<String> setAside(SimReplica machine) {
    return cluster.sql(
        machine,
        "SELECT concat(database, '.', replaceRegexpOne(name, '_[0-9]+$', ''), ' ', toString(total_rows)) FROM system.tables WHERE database LIKE 'r_broken%' ORDER BY 1");
  }

  @Override
  public void close() {
    cluster.close();
  }
}
