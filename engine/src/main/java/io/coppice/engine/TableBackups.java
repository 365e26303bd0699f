package io.coppice.engine;

import io.coppice.backup.BackupFile;
import io.coppice.backup.BackupReader;
import io.coppice.backup.BackupWriter;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.table.SyncMode;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * One table into a backup and out of one: {@code metadata/DATABASE/TABLE.sql} and {@code
 * data/DATABASE/TABLE/PART/}. Thread-safe.
 */
record TableBackups(Engine engine) {

  private static String path(TableName name) {
    return FileNames.escape(name.database().orElseThrow()) + "/" + FileNames.escape(name.table());
  }

  /** Writes the parts that a table has at one moment; it takes inserts and merges meanwhile. */
  void backup(AbstractMergeTreeStorage storage, TableName as, Disk to, UUID id) throws IOException {
    TableState table = storage.state();
    storage.writePatches();
    List<MutationInfo> before = storage.mutations();
    CreateTable create = table.create();
    try (BackupWriter writer = new BackupWriter(to, id);
        PartSnapshot snapshot = table.completeSnapshot()) {
      // Asked at once: a mutation is forgotten when the active parts are through it.
      List<Part> behind =
          snapshot.parts().stream()
              .filter(part -> part.name().patch() || !table.changes(part).isEmpty())
              .toList();
      boolean mutating =
          before.stream().anyMatch(mutation -> !mutation.toDo().isEmpty())
              || !ids(before).containsAll(ids(storage.mutations()));
      if (mutating
          || !create.equals(table.create())
          || behind.stream().anyMatch(part -> !written(part, snapshot))) {
        throw EngineException.of(
            ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
            "can't back up table %s while an ALTER or UPDATE is pending; wait for system.mutations, or OPTIMIZE it",
            table.name().text());
      }
      writer.add(
          "metadata/" + path(as) + ".sql",
          ByteText.bytes(create.named(false, as, Optional.of(table.uuid().toString())).text()));
      for (Part part : snapshot.parts()) {
        if (!part.name().patch() && part.loaded().orElseThrow().rowCount() > 0) {
          writer.addPart(
              "data/" + path(as) + "/" + part.name(), table.directory().within(part.name().text()));
        }
      }
      writer.finish(Instant.ofEpochMilli(engine.config().time().wallMillis()));
    }
  }

  private static List<String> ids(List<MutationInfo> mutations) {
    return mutations.stream().map(MutationInfo::id).toList();
  }

  /** Whether nothing is lost without it: it is empty, or a patch that all parts have in them. */
  private static boolean written(Part part, PartSnapshot all) {
    return part.loaded().orElseThrow().rowCount() == 0
        || part.name().patch()
            && all.parts().stream()
                .filter(
                    other ->
                        part.name()
                            .patchedPartition()
                            .equals(Optional.of(other.name().partition())))
                .allMatch(other -> other.name().dataVersion() >= part.name().dataVersion());
  }

  /** Verifies all of a table's files, makes the table if need be, and gives it the parts. */
  void restore(Disk from, TableName name, TableName as, boolean besideRows) throws IOException {
    BackupReader backup = new BackupReader(from);
    CreateTable create =
        Parser.createTable(ByteText.of(backup.bytes("metadata/" + path(name) + ".sql")))
            .named(false, as, Optional.empty());
    String data = "data/" + path(name);
    List<EngineException> faults = backup.faults(data);
    if (!faults.isEmpty()) {
      throw faults.get(0).within("nothing of table " + name.text() + " was restored");
    }
    for (BackupFile mutation : backup.files(data + "/mutations")) {
      if (ByteText.of(backup.bytes(mutation.name()))
          .matches("(?s).*(RENAME|DROP|MODIFY) COLUMN.*")) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "can't restore %s: its parts had not yet applied the ALTER in %s; make the backup when that is done",
            name.text(),
            mutation.name());
      }
    }
    if (Replication.of(create) && engine.findTable(as).isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s is not created by RESTORE, because it would join the replicas that the backup is of; create it first, with a path of its own if those are to stay as they are: %s",
          as.text(),
          create.text());
    }
    Table table = engine.findTable(as).orElseGet(() -> engine.createTable(create));
    table.storage().state().refuseIfReadOnly("restore");
    table
        .replica()
        .ifPresent(
            replica ->
                replica.sync(
                    SyncMode.LIGHTWEIGHT, Awaited.DEFAULT.limit())); // it may only seem empty
    table.storage().state().using(() -> fill(table.storage(), create, backup, data, besideRows));
  }

  /** All that says what parts hold; a replicated table may get those of a plain one. */
  private static List<Object> structure(CreateTable create) {
    return List.of(
        create.columns().stream().map(column -> List.of(column.name(), column.type())).toList(),
        create.engine().map(kind -> kind.name().replaceFirst("^Replicated", "")),
        create.engine().stream()
            .flatMap(kind -> kind.arguments().stream())
            .dropWhile(Literal.class::isInstance)
            .toList(),
        create.indexes(),
        create.partitionBy(),
        create.primaryKey(),
        create.orderBy(),
        create.settings().getOrDefault("index_granularity", Literal.IntegerLiteral.of(8192)));
  }

  private void fill(
      AbstractMergeTreeStorage storage,
      CreateTable create,
      BackupReader backup,
      String data,
      boolean besideRows)
      throws IOException {
    TableState table = storage.state();
    Runnable admit =
        () -> {
          if (!structure(table.create()).equals(structure(create))) {
            throw EngineException.of(
                ErrorCode.CANNOT_RESTORE_TABLE,
                "can't restore into %s: the backup has %s; use AS and another name",
                table.create().text(),
                create.text());
          }
          if (!besideRows && storage.rowCount() > 0) {
            throw EngineException.of(
                ErrorCode.CANNOT_RESTORE_TABLE,
                "table %s has %d rows; restore AS another table, or add to them by SETTINGS allow_non_empty_tables = 1",
                table.name().text(),
                storage.rowCount());
          }
        };
    admit.run();
    // In the order of their blocks, which says what replaces what.
    Map<PartName, String> staged = new TreeMap<>();
    try {
      for (String directory :
          backup.files(data).stream()
              .map(file -> DiskPath.names(file.name()).get(3))
              .distinct()
              .filter(name -> !name.equals("mutations"))
              .toList()) {
        PartName part = PartitionCommands.partName(table, directory);
        if (part.patch()) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "can't restore patch part %s; APPLY PATCHES before the backup is made",
              part);
        }
        staged.put(part, table.temporary());
        backup.copy(data + "/" + directory, table.directory(), staged.get(part));
      }
      table.directory().syncDirectory("");
      storage.adopt(staged, admit);
    } finally {
      for (String directory : staged.values()) {
        table.directory().deleteRecursively(directory);
      }
    }
  }
}
