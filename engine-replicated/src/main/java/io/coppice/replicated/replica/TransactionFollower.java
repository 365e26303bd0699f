package io.coppice.replicated.replica;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.coordination.SessionLostException;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.transaction.PendingTransactions;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells {@link PendingTransactions} what one epoch of a replica finds out: which parts have
 * arrived, which never will, and when the table has caught up. Thread-safe.
 */
public final class TransactionFollower implements PendingTransactions.Epoch {
  /** A table that is behind also waits for other tables, which do not wake it. */
  private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

  /** A run looks at all pending transactions, so it rests a millisecond for so many. */
  private static final int TRANSACTIONS_PER_MILLISECOND = 2;

  private static final int SHORT_BACKLOG = 100;

  private final Tenure tenure;
  private final PendingTransactions.Member member;
  private final Duty duty;

  /** What a table that is behind waits for. Confined to the duty. */
  private Optional<Goal> goal = Optional.empty();

  /** The entries that add rows, and the last transaction, when all logs had been read. */
  private record Goal(Set<QueueEntry> entries, long lastTransaction) {}

  private TransactionFollower(Tenure tenure, PendingTransactions.Member member) {
    this.tenure = tenure;
    this.member = member;
    this.duty = tenure.duty("show transactions", Scheduler.Lane.COORDINATION, this::run);
  }

  /** Follows the transactions of a replica whose recovery has run. */
  public static void start(Tenure tenure) {
    tenure
        .replica()
        .transactions()
        .ifPresent(
            member -> {
              TransactionFollower follower = new TransactionFollower(tenure, member);
              member.follow(Optional.of(follower));
              tenure.onChange(follower::wake);
            });
  }

  private void wake() {
    if (member.isWaiting() || member.isBehind() || member.hasNewAbsentTables()) {
      int count = member.pendingCount();
      if (count < SHORT_BACKLOG) {
        duty.wake();
      } else {
        duty.wakeIn(Duration.ofMillis(count / TRANSACTIONS_PER_MILLISECOND));
      }
    }
  }

  @Override
  public void changed() {
    tenure.changed();
  }

  @Override
  public boolean pullLog() {
    if (tenure.replica().stopped().contains(Activity.PULLING_REPLICATION_LOG) || !tenure.enter()) {
      return false;
    }
    try {
      tenure.session().sync();
      tenure.log().pull();
      return true;
    } catch (SessionLostException e) {
      return false;
    } finally {
      tenure.leave();
    }
  }

  private void run() throws IOException {
    member.settle(dropped());
    if (member.isBehind()) {
      duty.wakeIn(LOOK_AGAIN);
      catchUp();
    }
    if (member.hasNewAbsentTables()) {
      tenure.session().sync();
      member.forgetDropped(tenure.guards()::dropped);
    }
  }

  /** The missing parts that were dropped, or never committed. */
  private List<PartName> dropped() {
    List<PartName> unknown = notComing(member.missing());
    if (unknown.isEmpty() || !pullLog()) {
      return List.of();
    }
    List<PartName> dropped = notComing(unknown);
    tenure.requireGoing(); // else a commit without an answer may have left its parts undecided
    return dropped;
  }

  private List<PartName> notComing(List<PartName> parts) {
    List<PartName> others = parts.stream().filter(part -> !tenure.queue().awaits(part)).toList();
    if (others.isEmpty()) {
      return others;
    }
    VirtualParts future = tenure.queue().virtualParts();
    return others.stream().filter(part -> future.holding(part).isEmpty()).toList();
  }

  private void catchUp() throws IOException {
    if (goal.isEmpty() && pullLog() && member.pullLogsOf(TransactionGuards.links(tenure))) {
      goal =
          Optional.of(
              new Goal(
                  new HashSet<>(tenure.queue().open(entry -> entry.sources().isEmpty())),
                  member.lastNumber()));
    }
    // An entry without a source replica may stand for one of the goal.
    if (goal.isPresent()
        && tenure
            .queue()
            .open(
                entry ->
                    goal.get().entries().contains(entry)
                        || (entry.gets() && entry.entry().sourceReplica().isEmpty()))
            .isEmpty()
        && member.showsUpTo(goal.get().lastTransaction())
        && !member.hidesCover()) {
      member.caughtUp();
      goal = Optional.empty();
    }
  }
}
