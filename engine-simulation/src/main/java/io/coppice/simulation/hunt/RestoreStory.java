package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * One seed: replicas with different parts lose the coordinator's data, and are all restored at once
 * while machines crash, requests fail and clients read and insert.
 */
final class RestoreStory {
  private final SimWorld world;
  private final Plot plot;
  private final Cast cast;
  private final Mishaps mishaps;
  private final Map<SimReplica, Set<Integer>> before = new LinkedHashMap<>();
  private final Set<Integer> sent = new TreeSet<>();
  private final Set<Integer> acknowledged = new TreeSet<>();

  /** What each replica had before and did not return in some read. */
  private final Set<Integer> missed = new TreeSet<>();

  private int lastId;

  RestoreStory(SimWorld world, Plot drawn, Variant variant) {
    this.world = world;
    Set<Plot.Feature> features = EnumSet.of(Plot.Feature.CRASHES);
    Stream.of(
            Plot.Feature.CUTS,
            Plot.Feature.ALTERS,
            Plot.Feature.MUTATIONS,
            Plot.Feature.FULL_DISK,
            Plot.Feature.UPGRADE)
        .filter(drawn::has)
        .forEach(features::add);
    plot =
        new Plot(
            1,
            Math.min(3, drawn.replicas()),
            drawn.partitions() + 1,
            Duration.ofMillis(Math.min(50, drawn.pace().toMillis())),
            drawn.weather(),
            Plot.Theme.NOTHING,
            features);
    world.trace(plot::toString);
    cast = new Cast(world, plot, variant);
    mishaps = new Mishaps(cast);
  }

  /** Throws an {@link AssertionError} that says what went wrong, if anything does. */
  void tell() {
    diverge();
    world.loseZnodes();
    cast.replicas.forEach(replica -> before.put(replica, new TreeSet<>(ids(replica))));
    world.everywhere("SYSTEM START FETCHES");
    world.everywhere("SYSTEM START MERGES");
    storm();
    world.setWeather(Weather.CALM);
    world.run(Weather.LONGEST_LINGER);
    cast.replicas.forEach(SimReplica::start); // crashes that are still due would hit the checks
    world.check();
    checkTable();
    checkDetached();
  }

  private void diverge() {
    IntStream.range(0, 4).forEach(i -> cast.any().sql(insert()));
    world.settle();
    if (plot.has(Plot.Feature.MUTATIONS)) {
      cast.any().sql("ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 2");
    }
    for (SimReplica replica : cast.replicas) {
      replica.sql("SYSTEM STOP " + cast.pick("FETCHES", "MERGES", "CLEANUP"));
    }
    if (plot.has(Plot.Feature.ALTERS)) {
      cast.any().sql("ALTER TABLE t MODIFY COLUMN w Int64 SETTINGS alter_sync = 0");
    }
    IntStream.range(0, cast.random.nextInt(6)).forEach(i -> cast.any().sql(insert()));
    cast.pause(cast.pick(1, 200));
  }

  private String insert() {
    lastId++;
    return "INSERT INTO t VALUES (%s, %s, 0, 0)"
        .formatted(cast.random.nextInt(plot.partitions()), lastId);
  }

  private static List<Integer> ids(SimReplica replica) {
    return numbers(replica.sql("SELECT id FROM t"));
  }

  private static List<Integer> numbers(List<String> rows) {
    return rows.stream().map(Integer::valueOf).sorted().toList();
  }

  private void storm() {
    world.setWeather(plot.weather());
    List<SimWorld.Task<?>> tasks = new ArrayList<>();
    for (SimReplica replica : cast.replicas) {
      tasks.add(repeat(1, () -> restore(replica)));
      tasks.add(repeat(6, () -> read(replica)));
    }
    tasks.add(repeat(3, mishaps::any));
    tasks.add(repeat(2, mishaps::holdUp));
    tasks.add(repeat(4, this::write));
    tasks.forEach(SimWorld.Task::join);
  }

  private SimWorld.Task<?> repeat(int times, Runnable action) {
    return world.begin(
        () -> {
          for (int i = 0; i < times; i++) {
            cast.pause(cast.pick(1, 1, 4));
            action.run();
          }
          return times;
        });
  }

  /**
   * Sends the statement until it is known to be accepted; a restore goes on by itself from there.
   */
  private void restore(SimReplica replica) {
    Check.invariant(
        world.runUntil(
            Duration.ofMinutes(20),
            () -> {
              cast.attempt(
                  replica,
                  "SYSTEM RESTORE REPLICA t",
                  ErrorCode.BAD_ARGUMENTS,
                  ErrorCode.INCOMPATIBLE_COLUMNS);
              return world.keeper().get("/t/replicas/" + replica).isPresent();
            }),
        "no rest: %s is never restored",
        replica);
  }

  private void read(SimReplica replica) {
    cast.attempt(replica, "SELECT id FROM t")
        .map(RestoreStory::numbers)
        .ifPresent(
            ids -> {
              requireOnce(ids, "a read of " + replica);
              before.get(replica).stream().filter(id -> !ids.contains(id)).forEach(missed::add);
            });
  }

  private void write() {
    String statement = insert();
    int id = lastId;
    sent.add(id);
    cast.attempt(cast.any(), statement).ifPresent(done -> acknowledged.add(id));
  }

  private static void requireOnce(List<Integer> ids, String where) {
    Check.invariant(Set.copyOf(ids).size() == ids.size(), "rows are doubled in %s: %s", where, ids);
  }

  /** The table has the rows of one replica, and no read lacked one of them that its replica had. */
  private void checkTable() {
    List<Integer> ids = ids(cast.any());
    requireOnce(ids, "the table");
    Check.invariant(ids.containsAll(acknowledged), "rows are lost: %s of %s", ids, acknowledged);
    Set<Integer> old = new TreeSet<>(ids);
    old.removeAll(sent);
    Check.invariant(before.containsValue(old), "rows are lost: %s is left of %s", old, before);
    missed.retainAll(old);
    Check.invariant(missed.isEmpty(), "stale read: rows %s were missing in it", missed);
  }

  /** Parts detached under their own names double nothing, and the others have all the rest. */
  private void checkDetached() {
    SimReplica first = cast.any();
    first.sql("ALTER TABLE t ATTACH PARTITION ALL");
    requireOnce(ids(first), "the table with the parts that only " + first + " had");
    world.settle();
    for (SimReplica replica : cast.replicas) {
      Set<Integer> kept = new TreeSet<>(ids(replica));
      kept.addAll(
          replica.call(
              Duration.ofMinutes(1), engine -> detachedIds(replica.table("t").directory())));
      Check.invariant(
          kept.containsAll(before.get(replica)),
          "rows are lost: %s had %s and has %s",
          replica,
          before.get(replica),
          kept);
    }
  }

  private static List<Integer> detachedIds(Disk table) throws IOException {
    List<Integer> ids = new ArrayList<>();
    try (BufferAllocator allocator = new RootAllocator()) {
      for (Disk.Entry entry :
          table.exists("detached") ? table.list("detached") : List.<Disk.Entry>of()) {
        LoadedPart part =
            LoadedPart.open(
                table.within("detached/" + entry.name()),
                entry.name(),
                new LoadedPart.Hints(OptionalLong.of(8192)),
                allocator);
        try (BatchStream batches = Scan.of(List.of(part)).columns("id").open(allocator)) {
          while (batches.next()) {
            for (int row = 0; row < batches.batch().getRowCount(); row++) {
              ids.add((Integer) batches.batch().getVector(0).getObject(row));
            }
          }
        }
      }
    }
    return ids;
  }
}
