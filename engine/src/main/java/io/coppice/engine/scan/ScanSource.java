package io.coppice.engine.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.Closing;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.redo.MemoryDirectory;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/** Where a table's snapshots come from: an engine, a data directory, a backup or a bucket. */
@Internal
public interface ScanSource {
  /** The table as it is now. */
  Described describe() throws IOException;

  /**
   * Gives a planner a snapshot, and another one if the first turns out to be outdated. If no plan
   * results, the source releases what the planner held.
   */
  ScanPlan plan(Planner planner) throws IOException;

  /** Makes the plan of a snapshot. */
  @FunctionalInterface
  interface Planner {
    ScanPlan plan(Snapshot snapshot) throws IOException;
  }

  /** The same rows under the name of a view that has only some of the columns. */
  default ScanSource showing(List<String> columns) {
    ScanSource table = this;
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        return table.describe().showing(columns);
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        return table.plan(planner);
      }
    };
  }

  /**
   * A table's statement, which has its database, and what that means.
   *
   * @param shown the columns of the materialized view that is scanned; none stands for all
   */
  record Described(CreateTable create, TableDefinition definition, List<String> shown) {
    public Described(CreateTable create, TableDefinition definition) {
      this(create, definition, List.of());
    }

    Described showing(List<String> columns) {
      return new Described(create, definition, columns);
    }

    /** The columns of the table, or those of them that the view has, in its order. */
    List<ColumnDefinition> columns() {
      return shown.isEmpty()
          ? definition.columns()
          : shown.stream().flatMap(name -> definition.column(name).stream()).toList();
    }
  }

  /**
   * An active part or patch part.
   *
   * @param changes the ALTERs that it has yet to go through, which a read applies
   */
  record StoredPart(PartName name, LoadedPart loaded, List<Alter.Command> changes) {}

  /**
   * A table at one moment.
   *
   * @param parts in the order of their names
   * @param allocator for planning only
   * @param holder called once, when the parts to read are known
   */
  record Snapshot(
      Described table,
      List<StoredPart> parts,
      TimeSource time,
      Map<String, GraphiteRollup> rollups,
      MarkCache marks,
      BufferAllocator allocator,
      Holder holder) {
    /** The same for a plan that closes something more in the end. */
    Snapshot releasing(AutoCloseable more) {
      return new Snapshot(
          table, parts, time, rollups, marks, allocator, some -> holder.hold(some).and(more));
    }
  }

  /** Keeps parts from being deleted. */
  @FunctionalInterface
  interface Holder {
    Held hold(Set<String> parts) throws IOException;
  }

  /** Parts that stay until a lease is closed, and where a split finds them. */
  final class Held {
    final Optional<PartLocation> location;

    /** The parts that are in no directory of the machine. */
    final Set<String> unreachable;

    final boolean loaded;
    final AutoCloseable lease;

    /**
     * @param loaded whether splits in this process may use the parts as the snapshot loaded them
     */
    Held(Optional<PartLocation> location, boolean loaded, AutoCloseable lease) {
      this(location, Set.of(), loaded, lease);
    }

    private Held(
        Optional<PartLocation> location,
        Set<String> unreachable,
        boolean loaded,
        AutoCloseable lease) {
      this.unreachable = unreachable;
      this.location = location;
      this.loaded = loaded;
      this.lease = lease;
    }

    /** Parts that stay where they are; the directory is absent if it is on no file system. */
    public static Held inPlace(Optional<Path> directory, AutoCloseable lease) {
      return new Held(directory.map(PartLocation::of), true, lease);
    }

    /**
     * The same for a table on several disks.
     *
     * @param elsewhere the directories of the parts on other disks; empty for one that is on no
     *     file system
     * @param inS3 the parts on object disks, which are not among those
     */
    public static Held inPlace(
        Optional<Path> directory,
        Map<String, Optional<Path>> elsewhere,
        Map<String, ObjectDisk> inS3,
        AutoCloseable lease) {
      Map<String, RemotePart> remote = new HashMap<>();
      inS3.forEach((part, files) -> remote.put(part, new RemotePart.Open(files)));
      Map<String, String> local = new HashMap<>();
      Set<String> unreachable = new HashSet<>();
      elsewhere.forEach(
          (part, path) ->
              path.ifPresentOrElse(
                  own -> local.put(part, own.toString()), () -> unreachable.add(part)));
      return new Held(
          directory.map(
              path ->
                  new PartLocation(
                      Optional.empty(), path.toAbsolutePath().toString(), local, remote)),
          unreachable,
          true,
          lease);
    }

    /** The same, with the files of parts that are in the redo log and maybe not on the disk. */
    public Held carrying(Map<String, MemoryDirectory> parts) {
      return new Held(location.map(all -> all.carrying(parts)), unreachable, loaded, lease);
    }

    private Held and(AutoCloseable more) {
      return new Held(location, unreachable, loaded, () -> Closing.all(List.of(lease, more)));
    }

    /** Where another process finds some parts; empty if it cannot find all of them. */
    Optional<PartLocation> location(List<String> parts) {
      return location
          .filter(any -> parts.stream().noneMatch(unreachable::contains))
          .map(all -> all.of(parts));
    }
  }
}
