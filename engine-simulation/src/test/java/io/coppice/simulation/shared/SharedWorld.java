package io.coppice.simulation.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.engine.Table;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.SharedState;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.restore.SharedLocation;
import io.coppice.replicated.shared.ListCopies;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.ObjectKeys;
import io.coppice.replicated.table.SharedSnapshot;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Machines with one bucket as their disk {@code s3}. It checks each publication and each deletion
 * at the moment when it happens.
 */
final class SharedWorld implements AutoCloseable {
  /** A value of this many bytes does not fit into a manifest. */
  static final String LARGE = "repeat('x', 9000)";

  final SimWorld world;
  final SimBucket store;
  final SimObjectStore bucket;

  /** The snapshots of readers without a server. */
  final List<SharedSnapshot> snapshots = new ArrayList<>();

  private final UnaryOperator<Coordinator> decorator;

  /** The keys of each published manifest, with its own. */
  private final Map<String, List<String>> manifests = new HashMap<>();

  private final Set<TablePaths> tables = new TreeSet<>((a, b) -> a.root().compareTo(b.root()));
  private final List<PartName> published = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();

  SharedWorld(long seed) {
    this(seed, session -> session);
  }

  SharedWorld(long seed, UnaryOperator<Coordinator> decorator) {
    this.world = new SimWorld(seed);
    this.decorator = decorator;
    this.store = new SimBucket(world);
    this.bucket = store.objects().onDelete(this::deleted);
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (result instanceof MultiResult.Committed) {
                ops.forEach(this::committed);
              }
            });
  }

  static String create(String table, String settings) {
    return """
        CREATE TABLE IF NOT EXISTS %s (id UInt32, p UInt8, a String CODEC(NONE), b String CODEC(NONE))
        ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') PARTITION BY p ORDER BY id
        SETTINGS disk = 's3', shared_storage = 1, min_bytes_for_wide_part = 0%s"""
        .formatted(table, settings);
  }

  static String insert(String table, int id, int partition) {
    return "INSERT INTO %s VALUES (%s, %s, %s, %4$s)".formatted(table, id, partition, LARGE);
  }

  SimReplica add(String name) {
    return add(name, store);
  }

  SimReplica add(String name, SimBucket other) {
    return world.add(
        name, config -> other.configure(name, config, (SimDisk) config.disk()), decorator);
  }

  SimObjectStore client(SimReplica machine) {
    return store.client(machine);
  }

  private void committed(Op op) {
    int at = op.path().indexOf("/coppice_shared/parts/active.");
    if (op.kind() != Op.Kind.CREATE || at < 0) {
      return;
    }
    TablePaths table = new TablePaths(op.path().substring(0, at));
    tables.add(table);
    published.add(ListedPart.parse(TablePaths.name(op.path())).part());
    String key = key(table, ListedPart.parse(TablePaths.name(op.path())));
    List<String> keys = new ArrayList<>(List.of(key));
    manifests.put(key, keys);
    try {
      if (bucket.contains(key)) {
        keys.addAll(Manifest.read(bucket, key).keys());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    keys.stream()
        .filter(one -> !bucket.contains(one))
        .forEach(one -> violate(one, "the new part " + op.path()));
  }

  private String key(TablePaths table, ListedPart part) {
    return ObjectKeys.parse(world.keeper().get(table.shared().root()).orElseThrow().text())
        .key(part.manifest());
  }

  List<ListedPart> listed(TablePaths table) {
    return world.keeper().children(table.shared().parts()).stream().map(ListedPart::parse).toList();
  }

  private void deleted(String key) {
    for (TablePaths table : tables) {
      if (world.keeper().get(table.replicas()).isPresent()) {
        listed(table).stream()
            .filter(part -> manifests.get(key(table, part)).contains(key))
            .forEach(part -> users(table, part).forEach(user -> violate(key, user)));
        if (copied(table).stream().anyMatch(one -> manifests.get(one).contains(key))) {
          violate(key, "the newest copy of the part list");
        }
      }
    }
    for (SharedSnapshot snapshot : snapshots) {
      if (world.keeper().get(snapshot.lease().path()).isPresent()
          && snapshot.manifests().values().stream()
              .anyMatch(one -> manifests.get(one).contains(key))) {
        violate(key, "a leased reader");
      }
    }
  }

  /** The manifests of the active parts in the bucket's newest copy of a table's list. */
  private Collection<String> copied(TablePaths table) {
    return world.keeper().get(table.shared().root()).stream()
        .map(root -> ObjectKeys.parse(root.text()))
        .flatMap(keys -> bucket.keys().stream().filter(key -> ListCopies.has(keys, key)))
        .reduce((older, newer) -> newer)
        .map(key -> SharedState.parse(bucket.content(key), key).manifests().values())
        .orElse(List.of());
  }

  /** Who needs a part: the table, replicas that hold it, and members that have it open. */
  private Stream<String> users(TablePaths table, ListedPart part) {
    if (part.state() != ListedPart.State.RETIRED) {
      return Stream.of(part.node());
    }
    return world.keeper().children(table.replicas()).stream()
        .filter(name -> world.keeper().get(table.replica(name).host()).isPresent())
        .filter(
            name ->
                hasOpen(name, table, part.part())
                    || SharedHolds.names(part.part())
                        .anyMatch(world.keeper().children(table.replica(name).holds())::contains))
        .map(name -> "part " + part.part() + " of replica " + name);
  }

  private boolean hasOpen(String machine, TablePaths table, PartName part) {
    return world.running().stream()
        .filter(one -> one.name().equals(machine))
        .flatMap(one -> one.engine().tables().stream())
        .filter(one -> one.replica().filter(it -> it.path().equals(table.root())).isPresent())
        .map(Table::parts)
        .anyMatch(parts -> parts.stream().anyMatch(one -> one.name().equals(part)));
  }

  private void violate(String key, String user) {
    violations.add("object " + key + " was deleted, and is needed by " + user);
    world.trace(() -> violations.get(violations.size() - 1));
  }

  /** The store loses an object, which is no replica's fault. */
  void lose(String key) {
    bucket.onDelete(any -> {}).delete(List.of(key));
    bucket.onDelete(this::deleted);
  }

  /**
   * Requires that the bucket alone leads to each insert so far, once.
   *
   * @param partition of the only table, from which nothing is dropped or detached
   */
  void requireRecoverable(TablePaths table, String partition) {
    Optional<ObjectKeys> keys =
        world.keeper().get(table.shared().root()).map(root -> ObjectKeys.parse(root.text()));
    try {
      if (keys.isEmpty() || ListCopies.newest(bucket, keys.get()).isEmpty()) {
        return; // the first replica has only just become active
      }
      Set<PartName> found =
          SharedLocation.read(bucket, keys.get().location(), SharedLocation.Parts.REPLACED)
              .manifests()
              .keySet();
      for (PartName part : published) {
        if (part.partition().equals(partition) && part.level() == 0 && part.mutation() == 0) {
          assertThat(found)
              .as("recovered parts with %s", part)
              .filteredOn(one -> !one.disjoint(part))
              .hasSize(1);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void requireNoneLost() {
    assertThat(violations).as("needed objects that were deleted").isEmpty();
  }

  /** The keys in the bucket, without the markers of tables and the copies of their part lists. */
  SortedSet<String> keys() {
    SortedSet<String> keys = new TreeSet<>(bucket.keys());
    keys.removeIf(key -> key.contains("/list/"));
    for (String path : world.keeper().paths()) {
      if (path.endsWith("/coppice_shared/writers")) {
        keys.remove(world.keeper().get(path).orElseThrow().text());
      }
    }
    return keys;
  }

  /** The objects of shared tables that no active or detached part has. */
  Set<String> garbage() {
    Set<String> keys = keys();
    keys.removeIf(key -> !key.contains("/shared/"));
    for (TablePaths table : tables) {
      listed(table).stream()
          .filter(part -> part.state() != ListedPart.State.RETIRED)
          .forEach(part -> manifests.get(key(table, part)).forEach(keys::remove));
    }
    return keys;
  }

  /** Requires the usual agreement, that no needed object was deleted, and that all garbage goes. */
  void check() {
    requireNoneLost();
    world.check();
    bucket.deliverLate();
    world.runUntil(Duration.ofMinutes(30), () -> garbage().isEmpty());
    requireNoneLost();
    assertThat(garbage()).as("garbage that stays").isEmpty();
  }

  @Override
  public void close() {
    world.close();
  }
}
