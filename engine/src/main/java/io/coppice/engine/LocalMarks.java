package io.coppice.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.producer.Mark;
import io.coppice.replicated.producer.MarkChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The marks of a plain table. A mark commits with its parts through a record of {@link
 * JointCommits}, which stays until the {@link MarkFile} has it. Thread-safe.
 */
final class LocalMarks implements MarkStore {
  private final TableState table;
  private final JointCommits jointCommits;

  /** Held while a mark and its parts become visible. Nothing waits for another lock under it. */
  private final Object visible = new Object();

  /** Read at the first use, so that a damaged file stops only producers and backups. */
  @GuardedBy("visible")
  private Optional<SortedMap<String, Mark>> marks = Optional.empty();

  /** The records of commits whose marks the file lacks. */
  @GuardedBy("this")
  private final List<String> unsaved = new ArrayList<>();

  LocalMarks(TableState table, JointCommits jointCommits) {
    this.table = table;
    this.jointCommits = jointCommits;
  }

  @Override
  public Optional<Mark> remembered(String key) {
    return read(key);
  }

  @Override
  public Optional<Mark> read(String key) {
    return Optional.ofNullable(all().get(key));
  }

  @Override
  public SortedMap<String, Mark> all() {
    synchronized (visible) {
      if (marks.isEmpty()) {
        try {
          publish(MarkFile.read(table.disks().home()));
        } catch (IOException e) {
          throw new EngineException(
              ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
              "can't read the producers of " + table.name().text() + ": " + IoFailures.describe(e),
              e);
        }
      }
      return marks.orElseThrow();
    }
  }

  private void publish(SortedMap<String, Mark> now) {
    synchronized (visible) {
      marks = Optional.of(Collections.unmodifiableSortedMap(now));
    }
  }

  /** Runs a step, and returns the marks of the parts that it saw. It must wait for no commit. */
  SortedMap<String, Mark> during(Runnable step) {
    synchronized (visible) {
      step.run();
      return all();
    }
  }

  private SortedMap<String, Mark> changed(MarkChange change) {
    SortedMap<String, Mark> now = new TreeMap<>(all());
    if (!Optional.ofNullable(now.put(change.key(), change.after())).equals(change.before())) {
      throw new MarkChange.Overtaken("table " + table.name().text());
    }
    if (change.before().isEmpty() && now.size() > Mark.MOST) {
      throw Mark.tooMany("table " + table.name().text());
    }
    return now;
  }

  /** Puts parts into the table together with their mark, and returns their names. */
  synchronized List<PartName> commit(PlainCommit commit, MarkChange change) throws IOException {
    SortedMap<String, Mark> now = changed(change);
    jointCommits.requireNoneAbandoned();
    try (JointCommits.Intent intent = jointCommits.begin(commit, change)) {
      synchronized (visible) {
        commit.activate();
        publish(now);
      }
      unsaved.add(intent.keep());
    }
    Cleanup.run("write " + MarkFile.NAME, () -> save(now));
    return commit.number();
  }

  private synchronized void save(SortedMap<String, Mark> now) throws IOException {
    MarkFile.write(table.disks().home(), now);
    while (!unsaved.isEmpty()) {
      jointCommits.delete(unsaved.get(0));
      unsaved.remove(0);
    }
  }

  @Override
  public synchronized void change(MarkChange change) throws IOException {
    replace(changed(change));
  }

  @Override
  public synchronized boolean drop(String key) throws IOException {
    SortedMap<String, Mark> now = new TreeMap<>(all());
    boolean there = now.remove(key) != null;
    if (there) {
      replace(now);
    }
    return there;
  }

  /** A record that came back after a crash would raise a mark again, so those go first. */
  @GuardedBy("this")
  private void replace(SortedMap<String, Mark> now) throws IOException {
    table.refuseIfReadOnly("change the producers of");
    table.begin();
    try {
      jointCommits.requireNoneAbandoned();
      SortedMap<String, Mark> before = all();
      if (!unsaved.isEmpty()) {
        save(before);
      }
      jointCommits.syncDeletions();
      try {
        MarkFile.write(table.disks().home(), now);
      } catch (IOException e) {
        takeBack(before, e);
        throw e;
      }
      publish(now);
    } finally {
      table.end();
    }
  }

  @GuardedBy("this")
  private void takeBack(SortedMap<String, Mark> before, IOException failure) {
    try {
      if (!MarkFile.read(table.disks().home()).equals(before)) {
        save(before);
      }
    } catch (IOException again) {
      throw new EngineException(
          ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
          "table %s: the disk failed a change of its producers and its undoing; a restart can find the change: %s"
              .formatted(table.name().text(), IoFailures.describe(failure)),
          failure);
    }
  }
}
