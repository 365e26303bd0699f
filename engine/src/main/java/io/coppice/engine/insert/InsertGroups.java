package io.coppice.engine.insert;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertResult;
import io.coppice.engine.TableInsert;
import io.coppice.engine.table.TableState;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.select.MergeSettings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.write.PartBuilder;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Group commit for the small inserts into one table. While some parts of a partition are being
 * written, further inserts queue. The first of them then writes the rows of all as one part. No
 * insert waits for others to arrive.
 *
 * <p>In a plain table that part has a block number for each insert and level 1, so the table is as
 * if their own parts had been merged at once. Thread-safe.
 */
public final class InsertGroups {
  private static final int MAX_INSERTS = 64;
  private static final int MAX_ROWS_EACH = 8192;
  private static final long MAX_BYTES_EACH = 1 << 20;

  private final int writers;
  private final Function<Group, TableInsert> target;
  private final Consumer<CompletableFuture<?>> waiting;

  @GuardedBy("this")
  private final Map<String, Queue> partitions = new HashMap<>();

  /**
   * Inserts that get one part.
   *
   * @param ids of those that are deduplicated
   * @param known where a commit that does not take the part puts the ids that the table has
   */
  public record Group(
      TableState.Present begun, int insertCount, DedupIds.Ids ids, Set<String> known) {}

  /** Computes the ids of an insert whose rows are all of one partition. */
  public interface MemberIds {
    DedupIds.Ids in(String partition) throws IOException;
  }

  /** An insert that is ready to finish. The group only reads its builder. */
  private static final class Member {
    final TableState.Present begun;
    final PartBuilder builder;
    final long rows;
    final DedupIds.Ids ids;

    /** Finishes it without others. */
    final TableInsert.Finish alone;

    /** The step that the insert's thread runs when its wait ends. */
    final CompletableFuture<TableInsert.Finish> next = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean copied;

    @GuardedBy("this")
    private boolean left;

    Member(
        TableState.Present begun, PartBuilder builder, DedupIds.Ids ids, TableInsert.Finish alone) {
      this.begun = begun;
      this.builder = builder;
      this.rows = builder.rowCount();
      this.ids = ids;
      this.alone = alone;
    }

    @SuppressWarnings("ReferenceEquality") // each change of a table makes a new entry
    boolean fits(Member other) {
      return begun.entry() == other.begun.entry()
          && begun.lastMutation() == other.begun.lastMutation();
    }

    /** False if its thread has stopped waiting. */
    synchronized boolean copyTo(TableInsert joint) throws IOException {
      if (!left) {
        copied = true;
        joint.addPending(builder);
      }
      return !left;
    }

    /** Returns whether a group has its rows. */
    synchronized boolean leave() {
      left = true;
      return copied;
    }
  }

  private static final class Queue {
    final Deque<Member> waiting = new ArrayDeque<>();
    int writers;
  }

  /**
   * @param writers how many parts of a partition are written at once
   * @param target begins the insert of a group
   * @param waiting waits for a future; what it throws ends the insert
   */
  public InsertGroups(
      int writers, Function<Group, TableInsert> target, Consumer<CompletableFuture<?>> waiting) {
    this.writers = writers;
    this.target = target;
    this.waiting = waiting;
  }

  /** Finishes an insert into a table whose merges run, with others if there are any. */
  public InsertResult finish(
      TableState.Present begun, PartBuilder builder, MemberIds ids, TableInsert.Finish alone)
      throws IOException {
    Optional<String> partition =
        mergesOnlySort(begun)
            ? builder.pendingPartition(MAX_ROWS_EACH, MAX_BYTES_EACH)
            : Optional.empty();
    if (partition.isEmpty()) {
      return alone.run();
    }
    Member self = new Member(begun, builder, ids.in(partition.get()), alone);
    enqueue(partition.get(), self);
    try {
      waiting.accept(self.next);
    } catch (EngineException cancelled) {
      if (withdraw(partition.get(), self)) {
        throw self.leave() ? unknown(cancelled) : cancelled;
      }
    }
    return self.next.join().run();
  }

  private static EngineException unknown(EngineException cancelled) {
    return new EngineException(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        "the insert may have been committed; %s: %s"
            .formatted(InsertCommit.RETRY_ADVICE, cancelled.getMessage()),
        cancelled);
  }

  /** False if its wait is over. It may have to write for others then. */
  private synchronized boolean withdraw(String partition, Member member) {
    Optional.ofNullable(partitions.get(partition)).ifPresent(queue -> queue.waiting.remove(member));
    return !member.next.isDone();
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
        && choice.maxBytesAtMaxSpace() >= MAX_INSERTS * MAX_BYTES_EACH;
  }

  private synchronized void enqueue(String partition, Member member) {
    Queue queue = partitions.computeIfAbsent(partition, any -> new Queue());
    queue.waiting.add(member);
    if (queue.writers < writers) {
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
    Set<String> ids = new HashSet<>();
    while (group.size() < MAX_INSERTS
        && !queue.waiting.isEmpty()
        && queue.waiting.getFirst().fits(first)
        && queue.waiting.getFirst().ids.all().stream().allMatch(ids::add)) {
      group.add(queue.waiting.removeFirst());
    }
    first.next.complete(() -> lead(partition, group));
  }

  private InsertResult lead(String partition, List<Member> group) throws IOException {
    Member self = group.get(0);
    Map<Member, TableInsert.Finish> answers = new HashMap<>();
    try {
      if (group.size() == 1) {
        return self.alone.run();
      }
      // A KILL of the first insert is not meant for the others.
      try (Cancellation.Binding shielded = Cancellation.shield()) {
        List<Member> open = new ArrayList<>(group);
        while (writeTogether(open, answers) && !open.isEmpty()) {
          // again, without those that have their answers or have left
        }
      }
    } finally {
      handOver(partition);
      // After a failure before the commit, each finds out its own error.
      group.forEach(member -> member.next.complete(answers.getOrDefault(member, member.alone)));
    }
    return answers.getOrDefault(self, self.alone).run();
  }

  /** Removes the members that it is through with, and returns whether there were any. */
  private boolean writeTogether(List<Member> open, Map<Member, TableInsert.Finish> answers) {
    Group group =
        new Group(
            open.get(0).begun,
            open.size(),
            open.stream().map(member -> member.ids).reduce(DedupIds.Ids.NONE, DedupIds.Ids::and),
            new HashSet<>());
    try (TableInsert joint = target.apply(group)) {
      for (Member member : open) {
        if (!member.copyTo(joint)) {
          return open.remove(member);
        }
      }
      joint.prepare();
      commit(joint, group, open, answers);
    } catch (IOException | RuntimeException unbuilt) {
      return false;
    }
    return open.removeIf(answers::containsKey);
  }

  /** After a failure here the part may be in the table, so no insert may write its rows again. */
  private static void commit(
      TableInsert joint, Group group, List<Member> open, Map<Member, TableInsert.Finish> answers) {
    try {
      InsertResult all = joint.commit();
      for (int i = 0; i < open.size(); i++) {
        Member member = open.get(i);
        if (!all.parts().isEmpty()) {
          InsertResult share = share(all, i, member.rows);
          answers.put(member, () -> share);
        } else if (member.ids.all().stream().anyMatch(group.known()::contains)) {
          // An insert whose id may be stale finds that out alone.
          answers.put(
              member,
              member.ids.claimant().isPresent()
                  ? member.alone
                  : () -> new InsertResult(0, List.of(), 0, member.rows, all.roundTrips()));
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      for (Member member : open) {
        answers.put(
            member,
            () -> {
              throw e;
            });
      }
    }
  }

  /** Names the insert's own block if it has one, so that DROP PART by it drops no other rows. */
  private static InsertResult share(InsertResult all, int index, long rows) {
    PartName part = all.parts().get(0);
    long block = Math.min(part.maxBlock(), part.minBlock() + index);
    return new InsertResult(
        rows,
        List.of(new PartName(part.partition(), block, block, 0)),
        all.sizeBytes() * rows / all.rows(),
        0,
        all.roundTrips());
  }
}
