package io.coppice.replicated.replica;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.coordination.SessionLostException;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.transaction.PendingTransactions;
import io.coppice.replicated.transaction.PendingTransactions.Member;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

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
  private final Member member;
  private final Duty duty;

  /** What a table that is behind waits for. Confined to the duty. */
  private Optional<Goal> goal = Optional.empty();

  /** The entries that add rows, and the last transaction, when all logs had been read. */
  private record Goal(Set<QueueEntry> entries, long lastTransaction, int doubts) {}

  private TransactionFollower(Tenure tenure, Member member) {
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

  /** The tables in which {@link #showAtOnce} may show rows. */
  public static Set<UUID> shownTogether(Replica replica) {
    return withShortBacklog(replica).stream()
        .flatMap(member -> member.waitingTogether().stream())
        .map(Member::uuid)
        .collect(Collectors.toSet());
  }

  /** Shows the transactions that a fetch has completed. A long backlog is left to the duty. */
  public static void showAtOnce(Replica replica) {
    Optional<Member> member = withShortBacklog(replica);
    try {
      if (member.isPresent()) {
        member.get().settle(List.of());
      }
    } catch (IOException e) {
      replica.log(Level.DEBUG, "a transaction is shown later: %s", e);
    }
  }

  private static Optional<Member> withShortBacklog(Replica replica) {
    return replica
        .transactions()
        .filter(member -> member.isWaiting() && member.pendingCount() < SHORT_BACKLOG);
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
      tenure.commit(List.of()); // a sync, which also fails if a restore has replaced the znodes
      tenure.log().pull();
      return true;
    } catch (SessionLostException e) {
      return false;
    } finally {
      tenure.leave();
    }
  }

  @Override
  public boolean ended() {
    return tenure.ended();
  }

  private void run() throws IOException {
    member.settle(dropped());
    if (member.isBehind()) {
      duty.wakeIn(LOOK_AGAIN);
      catchUp();
    }
    if (member.hasNewAbsentTables()) {
      member.forgetDropped(this::droppedTables, this::linkedTables);
    }
  }

  private List<String> droppedTables(List<String> paths) {
    tenure.session().sync();
    return TransactionGuards.dropped(tenure.session(), paths);
  }

  private List<String> linkedTables(List<String> paths) {
    return TransactionGuards.links(tenure.session(), paths).values().stream()
        .flatMap(List::stream)
        .toList();
  }

  /** The missing parts that were dropped, or never committed. */
  private List<PartName> dropped() {
    List<PartName> unknown = notComing(member.missing());
    if (unknown.isEmpty()) {
      return unknown;
    }
    // An older copy of ZooKeeper lacks the parts too. A table that has its own then has no epoch.
    if (!member.areAllOpen() || !member.waitingTogether().stream().allMatch(Member::pullLog)) {
      duty.wakeIn(LOOK_AGAIN);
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
    List<QueueEntry> merges = tenure.queue().open(entry -> entry.sources().size() > 1);
    return others.stream()
        .filter(
            part ->
                future.holding(part).isEmpty()
                    // Until a drop has run, a fetch may still bring the part.
                    || (!tenure.queue().drops(part)
                        && merges.stream().anyMatch(merge -> passesOver(merge, part))))
        .toList();
  }

  /**
   * Whether only the result of a merge covers a part. That merge brings no rows of it, and may
   * itself wait for the part's transaction. A source of too low a level may span its number.
   */
  private static boolean passesOver(QueueEntry merge, PartName part) {
    return VirtualParts.holds(merge.produces().get(0), part)
        && merge.sources().stream().noneMatch(source -> source.covers(part));
  }

  private void catchUp() throws IOException {
    if (goal.filter(one -> one.doubts() == member.doubts()).isEmpty()) {
      goal = newGoal();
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
        && member.withPartners().stream()
            .allMatch(one -> one.showsUpTo(goal.get().lastTransaction()))
        && !member.hidesCover()) {
      member.caughtUp(goal.get().doubts());
      goal = Optional.empty();
    }
  }

  /** Empty until the table and its partners have their final znodes, and have read their logs. */
  private Optional<Goal> newGoal() throws IOException {
    if (!member.areAllOpen()) {
      return Optional.empty();
    }
    int doubts = member.doubts();
    tenure.session().sync();
    List<String> linked = new ArrayList<>(TransactionGuards.links(tenure));
    linked.addAll(member.partners());
    member.pair(linked);
    List<Member> tables = member.withPartners();
    List<String> paths = tables.stream().map(one -> one.key().path()).toList();
    // In this order, because a reservation goes only after the outdated znodes.
    if (!RestoreReservation.read(tenure.session(), paths).isEmpty()
        || !tables.stream().allMatch(Member::pullLog)) {
      return Optional.empty();
    }
    if (member.awaitsOnlyPartners()) {
      return Optional.of(new Goal(Set.of(), -1, doubts));
    }
    Set<QueueEntry> entries = new HashSet<>(tenure.queue().open(one -> one.sources().isEmpty()));
    return Optional.of(new Goal(entries, member.lastNumber(), doubts));
  }
}
