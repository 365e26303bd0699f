package io.coppice.engine.insert;

import io.coppice.engine.store.DeduplicationLog;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;

/**
 * The deduplication ids that a table takes or forgets with the parts of one commit. Confined to one
 * thread.
 */
final class CommitIds {
  private final DeduplicationLog log;
  private final Lock lock;
  private final List<DeduplicationLog.Entry> written;
  private final boolean grouped;
  private List<DeduplicationLog.Entry> numbered = List.of();
  private Optional<Predicate<PartName>> dropped = Optional.empty();
  private List<DeduplicationLog.Entry> forgotten = List.of();
  private boolean recorded;
  private boolean inOwnFile;

  /**
   * @param lock guards the log
   * @param written each with the {@link NewPart#written} name of its part
   * @param grouped whether a retry takes one part for a sign of others
   */
  CommitIds(
      DeduplicationLog log, Lock lock, List<DeduplicationLog.Entry> written, boolean grouped) {
    this.log = log;
    this.lock = lock;
    this.written = written;
    this.grouped = grouped;
  }

  boolean isGrouped() {
    return grouped;
  }

  /** Makes the commit forget the ids of some parts. */
  void drop(Predicate<PartName> parts) {
    dropped = Optional.of(parts);
  }

  boolean drops() {
    return dropped.isPresent();
  }

  private List<DeduplicationLog.Entry> ofDropped() {
    return dropped.map(log::blocksOf).orElse(List.of());
  }

  @SuppressWarnings("LockNotBeforeTry") // unlock releases it
  void lock() {
    lock.lock();
  }

  /** Takes the names that the parts get, by those that they were written with. */
  void number(Map<PartName, PartName> names) {
    numbered = written.stream().map(entry -> entry.in(names.get(entry.part()))).toList();
  }

  /** Whether one of the ids is that of a numbered part. */
  boolean names(PartName part) {
    return numbered.stream().map(DeduplicationLog.Entry::part).anyMatch(part::equals);
  }

  /** Whether the commit forgets ids that the log has, or gives them to other parts. */
  boolean changesKnown() {
    return written.stream().anyMatch(entry -> log.find(entry.block()).isPresent())
        || !ofDropped().isEmpty();
  }

  /** Adds the ids to the log. A start forgets them if their parts are missing. */
  void record() throws IOException {
    log.record(numbered);
    recorded = true;
  }

  /** Instead of {@link #record}: the path and text of a file that the caller commits. */
  Map.Entry<String, String> asFile() throws IOException {
    inOwnFile = true;
    forgotten = ofDropped();
    Map.Entry<String, String> file = log.nextFile(numbered);
    return Map.entry(file.getKey(), DeduplicationLog.forgetting(forgotten) + file.getValue());
  }

  /** Says that the table has the parts. */
  void remember() {
    recorded = false;
    if (inOwnFile) {
      log.noteForgotten(forgotten);
      // The commit has dropped the parts from which it takes ids.
      log.noteForgotten(numbered.stream().flatMap(one -> log.entry(one.block()).stream()).toList());
      log.noteNextFile(numbered);
    }
    log.remember(numbered);
  }

  /** Takes back what is recorded and not remembered. */
  void abandon() {
    if (recorded) {
      log.abandon(numbered);
    }
  }

  void unlock() {
    lock.unlock();
  }
}
