package io.coppice.engine.insert;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.LoadReport;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.PositionCopy;
import io.coppice.replicated.producer.PositionList;
import io.coppice.replicated.queue.VirtualParts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The positions of a plain table. A position commits with its parts through one of the {@link
 * CommitRecords}, which stays until the {@link PositionList} has it. Thread-safe.
 */
public final class LocalPositions implements PositionStore {
  static final String FILE = "coppice_producers.txt";

  private final TableState table;
  private final JointCommits jointCommits;
  private final CommitRecords records;

  /**
   * Held while a position and its parts become visible. Nothing waits for another lock under it.
   */
  private final Object visible = new Object();

  /** Read at the first use, so that a damaged file stops only producers and backups. */
  @GuardedBy("visible")
  private Optional<SortedMap<String, Position>> positions = Optional.empty();

  /** The records of commits whose positions the file lacks. */
  @GuardedBy("this")
  private final List<String> unsaved = new ArrayList<>();

  @GuardedBy("this")
  private Optional<PendingPositions> pending = Optional.empty();

  /** Whether the file may have the pending positions of a rename that has ended. */
  private volatile boolean unsettled;

  public LocalPositions(TableState table, JointCommits jointCommits) {
    this.table = table;
    this.jointCommits = jointCommits;
    this.records = jointCommits.records();
  }

  @Override
  public Optional<Position> remembered(String key) {
    return read(key);
  }

  @Override
  public Optional<Position> read(String key) {
    return Optional.ofNullable(all().get(key));
  }

  @Override
  public SortedMap<String, Position> all() {
    synchronized (visible) {
      if (positions.isEmpty()) {
        try {
          SortedMap<String, Position> stored = PositionList.read(table.disks().home(), FILE);
          SortedMap<String, Position> resolved = PendingPositions.resolve(stored, table.name());
          unsettled = !resolved.equals(stored);
          publish(resolved);
        } catch (IOException e) {
          throw new EngineException(
              ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
              "can't read the file with the producer positions of table "
                  + table.name().text()
                  + ": "
                  + IoFailures.describe(e)
                  + ". Fix the disk or the file's permissions, and retry. Do not delete the file, because producers could then store their rows twice",
              e);
        }
      }
      return positions.orElseThrow();
    }
  }

  @Override
  public SortedMap<String, Position> some(Predicate<String> keys) {
    SortedMap<String, Position> some = new TreeMap<>(all());
    some.keySet().removeIf(keys.negate());
    return some;
  }

  /** Makes the positions unknown if the table has opened without the rows of a broken part. */
  public void noteBrokenParts() throws IOException {
    PartSet parts = table.partSet();
    boolean lost =
        parts.loadReport().broken().stream()
            .map(LoadReport.Broken::part)
            .anyMatch(
                broken ->
                    !broken.patch()
                        && parts.active().stream()
                                .map(Part::name)
                                .filter(broken::covers)
                                .mapToLong(VirtualParts::blocks)
                                .sum()
                            < VirtualParts.blocks(broken));
    if (lost && table.disks().home().exists(FILE)) {
      Cleanup.run(
          "make the positions of producers unknown",
          () -> {
            SortedMap<String, Position> now = new TreeMap<>(all());
            Position.afterLoss(now);
            publish(now);
            records.syncDeletions();
            save(now);
          });
    }
  }

  private void publish(SortedMap<String, Position> now) {
    synchronized (visible) {
      positions = Optional.of(Collections.unmodifiableSortedMap(now));
    }
  }

  /**
   * Runs a step, and returns the positions of the parts that it saw. It must wait for no commit.
   */
  public SortedMap<String, Position> during(Runnable step) {
    synchronized (visible) {
      step.run();
      return all();
    }
  }

  private SortedMap<String, Position> changed(PositionChange change) {
    SortedMap<String, Position> now = new TreeMap<>(all());
    if (!Optional.ofNullable(now.put(change.key(), change.after())).equals(change.before())) {
      throw new PositionChange.Overtaken("table " + table.name().text());
    }
    if (change.before().isEmpty() && now.size() > Position.MAX_PER_TABLE) {
      throw Position.tooMany("table " + table.name().text());
    }
    return now;
  }

  /** Puts parts into the table together with their position, and returns their names. */
  synchronized List<PartName> commit(PlainCommit commit, PositionChange change) throws IOException {
    SortedMap<String, Position> now = changed(change);
    records.requireNoneAbandoned();
    try (JointCommits.Intent intent = jointCommits.begin(List.of(commit.with(change)))) {
      synchronized (visible) {
        try {
          commit.activate();
        } finally {
          if (commit.isDecided()) { // also after a full heap, for which the parts stay
            unsaved.add(intent.keep());
            publish(now);
          }
        }
      }
    } finally {
      if (commit.isDecided()) {
        Cleanup.run("write " + FILE, () -> save(now));
      }
    }
    return commit.number();
  }

  private synchronized void save(SortedMap<String, Position> now) throws IOException {
    if (!table.definition().settings().fsyncPartDirectory()) {
      table.directory().syncDirectory(""); // a start notices a broken part, but no missing one
    }
    PositionList.write(table.disks().home(), FILE, stored(now));
    while (!unsaved.isEmpty()) {
      records.delete(unsaved.get(0));
      unsaved.remove(0);
    }
  }

  @Override
  public synchronized void change(PositionChange change) throws IOException {
    replace(changed(change));
  }

  @Override
  public SortedMap<String, Position> edit(
      Predicate<String> keys, Consumer<SortedMap<String, Position>> change) throws IOException {
    while (true) {
      SortedMap<String, Position> before = some(keys);
      SortedMap<String, Position> after = new TreeMap<>(before);
      change.accept(after); // without the lock, because it may ask ZooKeeper about another table
      if (after.equals(before) || exchange(before, after)) {
        return after;
      }
    }
  }

  @GuardedBy("this")
  private SortedMap<String, Position> stored(SortedMap<String, Position> now) {
    return pending.map(one -> one.stored(now)).orElse(now);
  }

  /** Takes positions that last only if the table gets a name. {@link #endRename} must follow. */
  public synchronized void beginRename(TableName name, PositionCopy copy) throws IOException {
    SortedMap<String, Position> after = new TreeMap<>(all());
    copy.applyTo(after);
    if (!after.equals(all())) {
      pending = Optional.of(new PendingPositions(name, all(), after));
      replace(after);
    }
  }

  /** Keeps or forgets those positions by the table's name, even if the disk fails. */
  public synchronized void endRename() throws IOException {
    if (pending.isPresent()) {
      publish(PendingPositions.resolve(stored(all()), table.name()));
      pending = Optional.empty();
      unsettled = true;
      settle();
    }
  }

  /** Makes a file that has been read independent of the table's name, before that changes. */
  public void settle() throws IOException {
    if (unsettled) {
      synchronized (this) {
        replace(all());
        unsettled = false;
      }
    }
  }

  /** Stores the positions that have changed; false if a writer has come first to one of them. */
  private synchronized boolean exchange(
      SortedMap<String, Position> before, SortedMap<String, Position> after) throws IOException {
    SortedMap<String, Position> now = new TreeMap<>(all());
    Set<String> keys = new HashSet<>(before.keySet());
    keys.addAll(after.keySet());
    keys.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    if (keys.stream().anyMatch(key -> !Objects.equals(before.get(key), now.get(key)))) {
      return false;
    }
    keys.forEach(key -> now.compute(key, (any, old) -> after.get(key)));
    replace(now);
    return true;
  }

  /** A record that came back after a crash would raise a position again, so those go first. */
  @GuardedBy("this")
  private void replace(SortedMap<String, Position> now) throws IOException {
    table.refuseIfReadOnly("change the producers of");
    table.begin();
    try {
      records.requireNoneAbandoned();
      SortedMap<String, Position> before = all();
      if (!unsaved.isEmpty()) {
        save(before);
      }
      records.syncDeletions();
      try {
        if (now.isEmpty()) { // needs no space, so a copy can be taken back on a full disk
          table.disks().home().deleteRecursively(FILE);
          table.disks().home().syncDirectory("");
        } else {
          PositionList.write(table.disks().home(), FILE, stored(now));
        }
      } catch (IOException | OutOfMemoryError e) {
        takeBack(before, e);
        throw e;
      }
      publish(now);
    } finally {
      table.end();
    }
  }

  @GuardedBy("this")
  private void takeBack(SortedMap<String, Position> before, Throwable failure) {
    try {
      if (!PositionList.read(table.disks().home(), FILE).equals(before)) {
        save(before);
      }
    } catch (IOException | OutOfMemoryError again) {
      throw new EngineException(
          ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
          ("table %s: the disk failed while producer positions were changed, and again"
                  + " while the change was being undone, so the change may take effect after a"
                  + " restart. Repair the disk, and check system.coppice_producers after the"
                  + " restart: %s")
              .formatted(table.name().text(), IoFailures.describe(failure)),
          failure);
    }
  }
}
