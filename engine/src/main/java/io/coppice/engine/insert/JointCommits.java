package io.coppice.engine.insert;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TablePublisher;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Commits the parts of an insert or a transaction to one plain table or several: it locks the
 * tables, records the ids, renames the parts and activates them.
 *
 * <p>Small parts commit by one record of the redo log, and a single new part by its rename. Other
 * parts of an insert have one of the {@link CommitRecords}, so inserts do not exclude each other.
 * Those of a transaction go through the catalog's journal, which is never undone. Thread-safe.
 */
public final class JointCommits {
  private final CommitRecords records;
  private final CatalogLock catalog;

  public JointCommits(CommitRecords records, CatalogLock catalog) {
    this.records = records;
    this.catalog = catalog;
  }

  public CommitRecords records() {
    return records;
  }

  /** Commits the parts of an insert. */
  void commit(PlainCommit insert) throws IOException {
    try (Intent intent = begin(List.of(insert))) {
      intent.activate();
    }
  }

  /** Places the parts of some inserts in their tables. The caller activates them. */
  public Intent begin(List<PlainCommit> inserts) throws IOException {
    Intent intent = new Intent(inserts);
    intent.whileLocked(intent::rename);
    return intent;
  }

  /**
   * Commits the parts of a transaction, while no definition changes and no backup begins.
   *
   * @param lastCheck runs first
   */
  public void commitTransaction(List<PlainCommit> tables, Runnable lastCheck) throws IOException {
    try (Intent intent = new Intent(tables)) {
      if (intent.commits.isEmpty()) {
        return;
      }
      String what = "change parts of table " + intent.tables().get(0).name().text();
      intent.whileLocked(
          () -> {
            if (intent.needsNoJournal()) {
              catalog.beside(
                  what,
                  () -> {
                    lastCheck.run();
                    intent.rename();
                    intent.activate();
                  });
            } else {
              catalog.change(
                  what,
                  () -> {
                    lastCheck.run();
                    intent.commitThrough(catalog.get());
                  });
            }
          });
    }
  }

  /** One commit. Closing it takes back the parts that are not active. */
  public final class Intent implements AutoCloseable {
    /** In the order in which a statement about two tables takes their locks. */
    private final List<PlainCommit> commits;

    private Optional<String> record = Optional.empty();
    private boolean notice;
    private boolean fulfilled;

    private Intent(List<PlainCommit> given) {
      commits =
          given.stream()
              .filter(
                  commit ->
                      !commit.parts().isEmpty()
                          || commit.ids().filter(CommitIds::drops).isPresent())
              .sorted(Comparator.comparing(commit -> commit.table().uuid()))
              .toList();
    }

    private List<TableState> tables() {
      return commits.stream().map(PlainCommit::table).toList();
    }

    private int partCount() {
      return commits.stream().mapToInt(commit -> commit.parts().size()).sum();
    }

    private boolean isOneNewPart() {
      return commits.size() == 1
          && partCount() == 1
          && commits.get(0).parts().get(0).effect() == NewPart.Effect.ADDS;
    }

    /** Whether the redo log takes all of it. */
    private boolean isLogged() {
      return commits.stream()
          .allMatch(
              commit ->
                  commit.position().isEmpty()
                      && !commit.parts().isEmpty()
                      && commit.table().smallParts().areBuffered(commit.sources()));
    }

    private boolean needsNoJournal() {
      return (isOneNewPart() || isLogged())
          && commits.stream()
              .noneMatch(one -> one.ids().filter(CommitIds::changesKnown).isPresent());
    }

    /** Nothing takes a record back, because a crash could keep a part of the undoing. */
    private void log() throws IOException {
      List<Redo.Rename> renames = new ArrayList<>();
      for (PlainCommit commit : commits) {
        renames.addAll(commit.table().smallParts().renames(commit.stage()));
      }
      commits.get(0).table().resources().redo().commit(renames);
      // No iterator, because that needs memory.
      for (int i = 0; i < commits.size(); i++) {
        commits.get(i).decide();
      }
      commits.forEach(PlainCommit::noteRenamed);
    }

    /** A record or the journal names directories that a start must find. */
    private void writeBuffered() throws IOException {
      for (PlainCommit commit : commits) {
        commit.table().smallParts().write(commit.sources());
      }
    }

    /** Locks the tables and runs a step. After a failure this is closed. */
    private void whileLocked(IoAction step) throws IOException {
      try {
        for (PlainCommit commit : commits) {
          commit.lock();
        }
        for (PlainCommit commit : commits) {
          if (UniqueKey.holds(commit.table().create())) {
            checkKeys(commit);
          }
        }
        step.run();
      } catch (IOException | RuntimeException | Error e) {
        try {
          close();
        } catch (EngineException unknown) {
          throw new EngineException(
              unknown.code(), unknown.getMessage() + ": " + IoFailures.describe(e), e);
        }
        throw e;
      }
    }

    /**
     * Two views may bring parts to the same table, so the keys of one are sought in the other's.
     */
    private void checkKeys(PlainCommit commit) throws IOException {
      Map<PartName, String> added = new LinkedHashMap<>();
      Map<PartName, String> others = new LinkedHashMap<>();
      Set<PartName> replaced = new HashSet<>();
      for (PlainCommit one : commits) {
        if (one.table().uuid().equals(commit.table().uuid())) {
          List<PartName> names = one.number();
          for (int i = 0; i < names.size(); i++) {
            NewPart part = one.parts().get(i);
            boolean adds = part.effect() == NewPart.Effect.ADDS;
            (adds && one.equals(commit) ? added : others).put(names.get(i), part.directory());
            if (!adds) {
              replaced.add(part.written());
            }
          }
        }
      }
      if (!added.isEmpty()) {
        commit.reserveKeys(added, others, replaced);
      }
    }

    private void rename() throws IOException {
      for (PlainCommit commit : commits) {
        if (commit.ids().isPresent()) {
          commit.number();
          commit.ids().get().record();
        }
      }
      if (!commits.isEmpty() && !isOneNewPart() && isLogged()) {
        log();
        return;
      }
      if (partCount() > 1 || commits.stream().anyMatch(commit -> commit.position().isPresent())) {
        writeBuffered();
        notice = commits.stream().allMatch(this::isFinishedByRetry);
        records.write(commits, notice, path -> record = Optional.of(path));
      }
      for (PlainCommit commit : commits) {
        commit.place();
      }
    }

    /** A crash may leave some parts that have ids, because the retry adds the rest. */
    private boolean isFinishedByRetry(PlainCommit commit) {
      return commit.position().isEmpty()
          && commit.ids().filter(ids -> !ids.isGrouped()).isPresent();
    }

    private void commitThrough(Catalog journal) throws IOException {
      writeBuffered();
      Map<String, String> renames = new LinkedHashMap<>();
      Map<String, String> files = new LinkedHashMap<>();
      for (PlainCommit commit : commits) {
        String store = Layout.store(commit.table().uuid()) + "/";
        commit.stage().forEach((from, to) -> renames.put(store + from, store + to));
        Optional<CommitIds> ids = commit.ids();
        if (ids.filter(CommitIds::changesKnown).isPresent()) {
          // A start could not tell from the parts which ids they had before the commit.
          Map.Entry<String, String> file = ids.get().asFile();
          files.put(store + file.getKey(), file.getValue());
        } else if (ids.isPresent()) {
          ids.get().record();
        }
      }
      PartitionCommands.changeParts(
          journal,
          tables(),
          renames,
          files,
          () -> {
            commits.forEach(PlainCommit::noteRenamed);
            activate();
          });
    }

    private void activate() {
      try {
        TablePublisher.together(tables(), () -> commits.forEach(PlainCommit::activate));
      } catch (OutOfMemoryError e) {
        keepAllOrNone();
        throw e;
      }
      fulfilled();
    }

    /** For a full heap among the activations: if one table keeps its parts, then all do. */
    public void keepAllOrNone() {
      // No iterator, because that needs memory.
      for (int i = 0; i < commits.size(); i++) {
        fulfilled |= commits.get(i).isDecided();
      }
      for (int i = 0; fulfilled && i < commits.size(); i++) {
        commits.get(i).decide();
      }
    }

    /** Says that all tables have committed. */
    public void fulfilled() {
      fulfilled = true;
    }

    /** Says that the table has committed. The caller deletes the record, whose path this is. */
    String keep() {
      String kept = record.orElseThrow();
      record = Optional.empty();
      return kept;
    }

    @Override
    public void close() throws IOException {
      Optional<String> file = record;
      record = Optional.empty();
      try {
        Closing.all(commits); // first, so that a crash finds all parts that the record lists
      } finally {
        file.ifPresent(this::delete);
      }
    }

    private void delete(String file) {
      if (fulfilled || notice) {
        Cleanup.run("delete the record of a commit", () -> records.delete(file));
      } else {
        records.abandon(file);
      }
    }
  }
}
