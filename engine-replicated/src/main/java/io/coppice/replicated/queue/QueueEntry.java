package io.coppice.replicated.queue;

import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** An entry of a {@link ReplicationQueue}, which guards all that changes in it. */
public final class QueueEntry {
  private volatile String node;
  private volatile boolean stored = true;
  private final String text;
  private final LogEntry entry;
  private final List<PartName> produces;
  private final List<String> partitions;

  /** The names that nobody else works on while it runs. */
  final List<PartName> claimed = new ArrayList<>();

  /** The entry that it last waited for, which spares a search while that one is open. */
  Optional<QueueEntry> blocker = Optional.empty();

  boolean executing;
  int tries;
  int failures;
  long notBeforeNanos;
  long lastAttemptMillis;
  Optional<EngineException> failure = Optional.empty();
  long failureMillis;
  long postponed;
  String postponeReason = "";
  long postponeMillis;
  volatile boolean cancelled;
  private volatile long firstMissPointer = -1;

  /** The entry that the znode {@code queue/<node>} holds as {@code text}. */
  public QueueEntry(String node, String text) {
    this(node, text, LogEntry.parse(text));
  }

  /** The same, with what the text means. */
  public QueueEntry(String node, String text, LogEntry entry) {
    this.node = node;
    this.text = text;
    this.entry = entry;
    Action action = entry.action();
    this.produces =
        action instanceof Action.ReplaceRange replace
            ? replace.newParts()
            : action instanceof Action.DropRange || clears().isPresent()
                ? List.of()
                : action.virtualParts();
    this.partitions =
        touches().isEmpty()
            ? List.of(EntriesByPartition.WHOLE_TABLE)
            : touches().stream().map(EntriesByPartition::partition).distinct().toList();
  }

  /** An entry of the log that has no znode in the queue yet. */
  public static QueueEntry unstored(String logNode, String text, LogEntry entry) {
    QueueEntry unstored = new QueueEntry(logNode, text, entry);
    unstored.stored = false;
    return unstored;
  }

  /** The name of its znode in the queue, or in the log until it has one. */
  public String node() {
    return node;
  }

  /** Whether it has a znode in the queue. */
  public boolean stored() {
    return stored;
  }

  /** Notes that it has got a znode in the queue. */
  public void storedAs(String queueNode) {
    node = queueNode;
    stored = true;
  }

  /** Whether its znode is this one of the queue, or an earlier one. */
  public boolean storedUpTo(String queueNode) {
    return stored && node.compareTo(queueNode) <= 0;
  }

  /** Whether it came before another. An entry without a znode came after every barrier. */
  boolean precedes(QueueEntry other) {
    return stored && (!other.stored || node.compareTo(other.node) < 0);
  }

  /** The log pointer of the first call, which is made when no replica has the entry's part. */
  public long firstMissedAt(long logPointer) {
    if (firstMissPointer < 0) {
      firstMissPointer = logPointer;
    }
    return firstMissPointer;
  }

  public String text() {
    return text;
  }

  public LogEntry entry() {
    return entry;
  }

  public Action action() {
    return entry.action();
  }

  /** The parts that are there when it is done. */
  public List<PartName> produces() {
    return produces;
  }

  /** The parts that a merge or mutation reads; none for other entries. */
  public List<PartName> sources() {
    return action() instanceof Action.MergeParts merge
        ? merge.sources()
        : action() instanceof Action.MutatePart mutate ? List.of(mutate.source()) : List.of();
  }

  /** The range or the part that is gone when it is done. */
  public Optional<PartName> drops() {
    if (action() instanceof Action.ReplaceRange replace && replace.drops()) {
      return Optional.of(replace.dropRange());
    }
    return action() instanceof Action.DropRange drop ? Optional.of(drop.range()) : Optional.empty();
  }

  /** The range whose parts lose a column or an index under the names that they have. */
  public Optional<PartName> clears() {
    if (action() instanceof Action.ClearColumn clear) {
      return Optional.of(clear.range());
    }
    return action() instanceof Action.ClearIndex clear
        ? Optional.of(clear.range())
        : Optional.empty();
  }

  /** Whether it stands for one part that was inserted or attached, or is missed. */
  public boolean gets() {
    return action() instanceof Action.GetPart || action() instanceof Action.AttachPart;
  }

  /** Whether who runs it should stop. */
  public boolean cancelled() {
    return cancelled;
  }

  /** Whether it is about one part, and so may be left out if the part is there or is dropped. */
  public boolean ofOnePart() {
    return gets() || !sources().isEmpty();
  }

  /** The parts and ranges that it makes, drops or changes. */
  public List<PartName> touches() {
    return ofOnePart()
        ? produces
        : Stream.concat(produces.stream(), drops().or(this::clears).stream()).toList();
  }

  List<String> partitions() {
    return partitions;
  }

  Lane lane() {
    return !sources().isEmpty() || clears().isPresent()
        ? Lane.MERGE
        : produces.isEmpty() ? Lane.COORDINATION : Lane.FETCH;
  }

  QueueInfo info() {
    return new QueueInfo(
        node,
        entry,
        executing,
        tries,
        lastAttemptMillis,
        failure,
        failureMillis,
        postponed,
        postponeReason,
        postponeMillis);
  }

  @Override
  public String toString() {
    return node + " (" + action().type() + " " + touches() + ")";
  }
}
