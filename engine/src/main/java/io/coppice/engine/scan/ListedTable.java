package io.coppice.engine.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.restore.RestorePhase;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * A table of a data directory at one moment. The directory's owner may delete its parts until they
 * are held. Immutable.
 *
 * @param changes gives the ALTERs that a read of a part applies
 */
record ListedTable(
    ScanSource.Described table,
    TableDirectories directories,
    List<String> active,
    BiFunction<PartName, LoadedPart, List<Alter.Command>> changes) {

  /**
   * Reads the table's small files.
   *
   * @param shown the entries of its directories that belong to whole commits
   */
  static ListedTable read(
      ScanSource.Described table, TableDirectories directories, List<String> shown)
      throws IOException {
    Disk directory = directories.joined();
    return new ListedTable(
        table, directories, FixedSource.active(table, directory, shown), changes(table, directory));
  }

  private static BiFunction<PartName, LoadedPart, List<Alter.Command>> changes(
      ScanSource.Described table, Disk directory) throws IOException {
    if (!ScanCatalog.replicated(table.create())) {
      Mutations mutations =
          Mutations.read(
              directory,
              (command, part) -> ScanCatalog.concerns(command, part, table.definition()));
      return (name, part) -> mutations.toRead(name);
    }
    if (RestorePhase.read(directory).hidesRows()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "can't read table %s: SYSTEM RESTORE REPLICA is unfinished, so rows are missing;"
              + " wait until it has finished",
          table.create().name().text());
    }
    ReplicaSchema schema =
        new ReplicaSchema(table.create(), table.definition(), SchemaHistory.read(directory));
    return (name, part) -> schema.changes(part);
  }

  /** Opens the parts in place. Each plan holds those that it reads. */
  ScanSource open(boolean leasing) throws IOException {
    Disk directory = directories.joined();
    return FixedSource.open(
        table, active, any -> directory, changes, parts -> directories.hold(parts, leasing));
  }

  /** Holds all parts, and opens them where they are held. The lease is added to a list. */
  ScanSource hold(boolean leasing, List<AutoCloseable> owned) throws IOException {
    ScanSource.Held held = directories.hold(Set.copyOf(active), leasing);
    owned.add(held.lease);
    PartLocation location = held.location.orElseThrow();
    Disk usual = location.open(owned);
    return FixedSource.open(
        table,
        active,
        part -> location.holding(part, usual),
        changes,
        any -> new ScanSource.Held(Optional.of(location), true, () -> {}));
  }
}
