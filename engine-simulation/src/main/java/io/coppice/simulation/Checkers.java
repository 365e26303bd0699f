package io.coppice.simulation;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Table;
import io.coppice.engine.TableCheck;
import io.coppice.engine.table.StableColumns;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.plan.Leader;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.LookupDigests;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.SetAsideParts;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.QuorumEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What must hold of any world at rest, whatever was done in it. None of it waits. */
final class Checkers {
  private final SimKeeper keeper;
  private final List<Copy> copies = new ArrayList<>();

  /** A replicated table on one machine. */
  private record Copy(SimReplica machine, Table table, ReplicatedTable replica) {
    TablePaths paths() {
      return new TablePaths(replica.path());
    }

    TablePaths.OfReplica own() {
      return paths().replica(replica.name());
    }

    List<PartName> active() {
      return table.allParts().stream()
          .filter(part -> part.state() == PartState.ACTIVE)
          .map(Part::name)
          .toList();
    }

    @Override
    public String toString() {
      return replica.path() + " on " + machine;
    }
  }

  Checkers(SimWorld world) {
    keeper = world.keeper();
    for (SimReplica machine : world.running()) {
      Check.invariant(
          machine.engine().unserved().isEmpty(),
          "%s does not serve %s",
          machine,
          machine.engine().unserved());
      for (Table table : machine.engine().tables()) {
        table.replica().ifPresent(replica -> copies.add(new Copy(machine, table, replica)));
      }
    }
  }

  private Optional<String> first(Function<Copy, Optional<String>> finding) {
    return copies.stream()
        .flatMap(copy -> finding.apply(copy).map(text -> copy + " " + text).stream())
        .findFirst();
  }

  /** Something that a replica has yet to do. */
  Optional<String> unfinished() {
    return first(this::unfinishedOf);
  }

  /** Whether the replicas of one machine have nothing to do. */
  boolean isFinished(SimReplica machine) {
    return copies.stream()
        .noneMatch(copy -> copy.machine() == machine && unfinishedOf(copy).isPresent());
  }

  private Optional<String> unfinishedOf(Copy copy) {
    if (copy.replica().readOnly() || keeper.get(copy.own().active()).isEmpty()) {
      return Optional.of("is read-only");
    }
    long pointer = Znodes.number(keeper.get(copy.own().logPointer()));
    if (keeper.children(copy.paths().log()).stream()
        .anyMatch(name -> SequentialName.number(name) >= pointer)) {
      return Optional.of("has not pulled the log from " + pointer);
    }
    if (!keeper.children(copy.own().queue()).isEmpty()) {
      return Optional.of(
          "has in its queue " + copy.replica().queue().stream().map(Checkers::describe).toList());
    }
    if (!Znodes.text(keeper.get(copy.own().of("columns")))
        .equals(Znodes.text(keeper.get(copy.paths().columns())))) {
      return Optional.of("has not followed an ALTER");
    }
    String done = Znodes.text(keeper.get(copy.own().mutationPointer()));
    return keeper.children(copy.paths().mutations()).stream()
        .filter(name -> name.compareTo(done) > 0)
        .findFirst()
        .map(name -> "is not through with mutation " + name);
  }

  private static String describe(QueueInfo entry) {
    return "%s %s %s (%s; %s)"
        .formatted(
            entry.node(),
            entry.entry().action().type(),
            entry.entry().action().virtualParts(),
            entry.postponeReason(),
            entry.failure().map(Throwable::getMessage).orElse(""));
  }

  /** A znode or a file that has yet to go. */
  Optional<String> leftOver() {
    return first(copy -> leftZnodes(copy).or(() -> leftFiles(copy)));
  }

  private Optional<String> leftZnodes(Copy copy) {
    TablePaths paths = copy.paths();
    Set<String> active =
        copy.active().stream().map(PartName::text).collect(Collectors.toCollection(TreeSet::new));
    List<String> registered = keeper.children(copy.own().parts());
    if (!registered.equals(List.copyOf(active))) {
      return Optional.of("has the parts " + active + " and znodes for " + registered);
    }
    List<String> left = new ArrayList<>();
    keeper
        .children(paths.blockNumbers())
        .forEach(partition -> left.addAll(keeper.children(paths.blockNumbers(partition))));
    Stream.concat(
            Stream.of(paths.quorumStatus()),
            keeper.children(paths.quorumParallel()).stream()
                .map(part -> paths.quorumParallel() + "/" + part))
        .filter(
            path ->
                keeper
                    .get(path)
                    .filter(node -> QuorumEntry.parse(node.text()).required() <= replicasOf(paths))
                    .isPresent())
        .forEach(left::add);
    return left.stream().findFirst().map(node -> "has the znode " + node + " left");
  }

  private long replicasOf(TablePaths paths) {
    return copies.stream().filter(copy -> copy.paths().equals(paths)).count();
  }

  private Optional<String> leftFiles(Copy copy) {
    Set<String> expected =
        new HashSet<>(
            List.of(
                "detached",
                "format_version.txt",
                "detached_history.txt",
                "coppice_disks.txt",
                "removal_mark.txt",
                SchemaHistory.FILE,
                StableColumns.FILE,
                SetAsideParts.FILE,
                LookupDigests.FILE,
                Watermark.FILE,
                HeldPositions.FILE));
    copy.active().forEach(part -> expected.add(part.text()));
    if (!Znodes.text(keeper.get(copy.paths().root() + "/" + TablePaths.RESTORES)).isEmpty()) {
      expected.add("unfinished_restores.txt");
    }
    try {
      return copy.table().directory().list("").stream()
          .map(Disk.Entry::name)
          .filter(name -> !expected.contains(name) && !name.startsWith(DetachedNotes.PREFIX))
          .findFirst()
          .map(name -> "has the file " + name + " left");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replicas have the same parts, whole, with the checksums that their znodes tell. */
  void requireAgreement() {
    Map<String, Copy> firsts = new HashMap<>();
    try {
      for (Copy copy : copies) {
        Copy first = firsts.computeIfAbsent(copy.replica().path(), path -> copy);
        Check.invariant(
            copy.active().equals(first.active()),
            "parts differ: %s has %s, %s has %s",
            first,
            first.active(),
            copy,
            copy.active());
        for (PartName part : copy.active()) {
          PartHeader files = PartHeader.of(copy.table().directory().within(part.text()));
          // ALTERs in 18.16's way change parts under their names, each replica as it finds the
          // table.
          boolean ownWay =
              alteredInPlace(copy.paths()) && !files.sameColumns(told(first.own().part(part)));
          for (Copy teller : ownWay ? List.of(copy) : List.of(copy, first)) {
            PartHeader told = told(teller.own().part(part));
            Check.invariant(
                files.sameColumns(told) && files.sameData(told),
                "checksums differ: part %s of %s, and its znode of %s",
                part,
                copy,
                teller);
          }
        }
        if (!copy.equals(first) && sameBytes(copy, first)) {
          continue;
        }
        for (TableCheck.Result result : TableCheck.of(copy.table(), Optional.empty())) {
          Check.invariant(result.passed(), "damage: %s has %s", copy, result);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean alteredInPlace(TablePaths paths) {
    return keeper.get(paths.columns()).orElseThrow().version() > 0
        && !keeper.children(paths.leaderElection()).contains(Leader.EVERYBODY);
  }

  /** Comparing with parts that were looked through is cheaper than looking through. */
  private static boolean sameBytes(Copy one, Copy other) throws IOException {
    for (PartName part : one.active()) {
      Disk these = one.table().directory().within(part.text());
      Disk those = other.table().directory().within(part.text());
      List<Disk.Entry> files = these.list("");
      if (!files.equals(those.list(""))) {
        return false;
      }
      for (Disk.Entry file : files) {
        if (file.directory()
            || !Arrays.equals(
                these.readAll(file.name(), Integer.MAX_VALUE),
                those.readAll(file.name(), Integer.MAX_VALUE))) {
          return false;
        }
      }
    }
    return true;
  }

  private PartHeader told(String path) {
    return keeper
        .get(path + "/columns")
        .map(
            columns ->
                PartHeader.parse(
                    columns.data(), keeper.get(path + "/checksums").orElseThrow().data()))
        .orElseGet(() -> PartHeader.parse(keeper.get(path).orElseThrow().data()));
  }
}
