package io.coppice.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.select.MergeSettings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.write.PartBuilder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Group commit for the small inserts into one plain table. While {@link #WRITERS} parts of a
 * partition are being written, further inserts queue. The first of them then writes the rows of all
 * as one part. That part has a block number for each insert and level 1, so the table is as if
 * their own parts had been merged at once. No insert waits for others to arrive.
 *
 * <p>Thread-safe.
 */
final class InsertGroups {
  /** One part can be built while another waits for its syncs. */
  static final int WRITERS = 2;

  private static final int MOST_INSERTS = 64;
  private static final int MOST_ROWS_EACH = 8192;
  private static final long MOST_BYTES_EACH = 1 << 20;

  private final Target target;

  @GuardedBy("this")
  private final Map<String, Queue> partitions = new HashMap<>();

  /** The table. */
  interface Target {
    /** Begins an insert whose only part will have that many block numbers. */
    TableInsert beginGroup(TableState.Present begun, int blocks);
  }

  /**
   * An insert that is ready to finish. The group only reads its builder.
   *
   * @param alone finishes it without others
   * @param next what its thread does when its wait ends
   */
  private record Member(
      TableState.Present begun,
      PartBuilder builder,
      TableInsert.Finish alone,
      CompletableFuture<TableInsert.Finish> next) {
    @SuppressWarnings("ReferenceEquality") // each change of a table makes a new entry
    boolean fits(Member other) {
      return begun.entry() == other.begun.entry()
          && begun.lastMutation() == other.begun.lastMutation();
    }
  }

  private static final class Queue {
    final Deque<Member> waiting = new ArrayDeque<>();
    int writers;
  }

  InsertGroups(Target target) {
    this.target = target;
  }

  /** Finishes an insert into a table whose merges run, with others if there are any. */
  InsertResult finish(TableState.Present begun, PartBuilder builder, TableInsert.Finish alone)
      throws IOException {
    Optional<String> partition =
        mergesOnlySort(begun)
            ? builder.pendingPartition(MOST_ROWS_EACH, MOST_BYTES_EACH)
            : Optional.empty();
    if (partition.isEmpty()) {
      return alone.run();
    }
    Member self = new Member(begun, builder, alone, new CompletableFuture<>());
    enqueue(partition.get(), self);
    return self.next().join().run();
  }

  /** Whether a group's part may be merged, and would be the same as a merge's. */
  private static boolean mergesOnlySort(TableState.Present table) {
    MergeOptions options = MergeOptions.of(table.entry().create().settings());
    MergeSettings choice = MergeSettings.of(table.entry().create().settings());
    return table.definition().kind() == MergingKind.PLAIN
        && !table.definition().oldSyntax()
        && !options.blockNumbers()
        && !options.blockOffsets()
        && choice.algorithm() != MergeSettings.Algorithm.MANUAL
        && choice.maxBytesAtMaxSpace() >= MOST_INSERTS * MOST_BYTES_EACH;
  }

  private synchronized void enqueue(String partition, Member member) {
    Queue queue = partitions.computeIfAbsent(partition, any -> new Queue());
    queue.waiting.add(member);
    if (queue.writers < WRITERS) {
      queue.writers++;
      handOver(partition);
    }
  }

  /** Gives a writer's place to the first waiting insert, or frees it. */
  private synchronized void handOver(String partition) {
    Queue queue = partitions.get(partition);
    if (queue.waiting.isEmpty()) {
      if (--queue.writers == 0) {
        partitions.remove(partition);
      }
      return;
    }
    Member first = queue.waiting.getFirst();
    List<Member> group = new ArrayList<>();
    while (group.size() < MOST_INSERTS
        && !queue.waiting.isEmpty()
        && queue.waiting.getFirst().fits(first)) {
      group.add(queue.waiting.removeFirst());
    }
    first.next().complete(() -> lead(partition, group));
  }

  private InsertResult lead(String partition, List<Member> group) throws IOException {
    Optional<InsertResult> own;
    try {
      own = group.size() == 1 ? Optional.of(group.get(0).alone().run()) : writeTogether(group);
    } finally {
      // Only a failure before the commit leaves any waiting. Each then finds out its own error.
      group.forEach(member -> member.next().complete(member.alone()));
      handOver(partition);
    }
    return own.isPresent() ? own.get() : group.get(0).alone().run();
  }

  /** The result of the first insert; empty if the part could not be built. */
  private Optional<InsertResult> writeTogether(List<Member> group) throws IOException {
    boolean built = false;
    // A KILL of the first insert is not meant for the others.
    try (Cancellation.Binding shielded = Cancellation.shield();
        TableInsert joint = target.beginGroup(group.get(0).begun(), group.size())) {
      for (Member member : group) {
        joint.addPending(member.builder());
      }
      joint.prepare();
      built = true;
      return Optional.of(commit(joint, group));
    } catch (IOException | RuntimeException e) {
      if (built) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** After a failure here the part may be on the disk, so no insert may write its rows again. */
  private static InsertResult commit(TableInsert joint, List<Member> group) throws IOException {
    List<InsertResult> results;
    try {
      results = shares(joint.commit(), group);
    } catch (IOException | RuntimeException | Error e) {
      for (Member member : group) {
        member
            .next()
            .complete(
                () -> {
                  throw e;
                });
      }
      throw e;
    }
    for (int i = 1; i < group.size(); i++) {
      InsertResult result = results.get(i);
      group.get(i).next().complete(() -> result);
    }
    return results.get(0);
  }

  /** Each result names the insert's own block, so that DROP PART by it drops no rows of others. */
  private static List<InsertResult> shares(InsertResult all, List<Member> group) {
    PartName part = all.parts().get(0);
    List<InsertResult> shares = new ArrayList<>();
    for (Member member : group) {
      long block = part.minBlock() + shares.size();
      long rows = member.builder().rowCount();
      shares.add(
          new InsertResult(
              rows,
              List.of(new PartName(part.partition(), block, block, 0)),
              all.sizeBytes() * rows / all.rows(),
              0,
              0));
    }
    return shares;
  }
}
