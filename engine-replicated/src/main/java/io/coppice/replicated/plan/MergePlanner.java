package io.coppice.replicated.plan;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Turn;
import io.coppice.base.setting.Setting;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
import io.coppice.merge.select.MergeSettings;
import io.coppice.merge.select.MergeSituation;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.execute.ServerWork;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Puts merges, mutations of parts and drops of empty parts into the log, and says which mutations
 * this replica is through with. It looks only at the partitions that are {@linkplain DuePartitions
 * due}, and asks the coordinator only about those in which it has something to plan. Thread-safe.
 */
public final class MergePlanner {
  /** A merge is the best among so many partitions. */
  private static final int PARTITIONS_AT_ONCE = 8;

  /** In one transaction. */
  private static final int MAX_ENTRIES = 100;

  private static final int RESTS = 8;

  /** Merges of a busy table then take more parts each, and rewrite its rows less often. */
  private static final Duration BUSY_REST = Duration.ofMillis(500);

  private final Tenure tenure;
  private final Replica replica;
  private final Duty planning;
  private final Duty finishing;
  private final Runnable watch = this::wake;
  private volatile String reason = "no merge selection has run yet";

  private final Turn turn;
  private final DuePartitions toMerge;
  private final DuePartitions toMutate;

  /** Partitions that were looked at while the pool had no room for a TTL merge. */
  private final DuePartitions crowdedOut;

  // The turn guards these four.
  private boolean ttlPoolFull;
  private Optional<String> otherLeader = Optional.empty();
  private Optional<Rules> rules = Optional.empty();
  private MutationList mutations = MutationList.NONE;

  /** Where the oldest unfinished mutation last had a part to do. Confined to its duty. */
  private String unfinishedPartition = "";

  /** What the plans of all partitions depend on. */
  private record Rules(CreateTable create, Optional<String> leader, List<String> servers) {}

  public MergePlanner(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.turn = new Turn(replica.services().scheduler(), "plan merges");
    this.toMerge = new DuePartitions(replica.time());
    this.crowdedOut = new DuePartitions(replica.time());
    this.toMutate = new DuePartitions(replica.time());
    this.planning = tenure.duty("plan merges", Lane.COORDINATION, this::planDue);
    this.finishing = tenure.duty("finish mutations", Lane.COORDINATION, this::finish);
  }

  /** Plans by itself from now on. */
  public void start() {
    tenure.queue().onPartitionChange(this::changed);
    tenure.onChange(watch);
  }

  private void changed(String partition) {
    toMerge.changed(partition);
    toMutate.changed(partition);
  }

  /** Finds the changes that no entry of the queue tells of. */
  private void noteChanges() {
    Optional<Rules> now =
        Optional.of(
            new Rules(
                replica.local().create(), replica.shard().leader(), replica.shard().servers()));
    if (!now.equals(rules)) {
      ReplicaMergePredicate.allPartitions(tenure).forEach(this::changed);
      rules = now;
    }
    MutationList latest = tenure.log().mutations();
    Stream.concat(latest.notIn(mutations), mutations.notIn(latest))
        .forEach(mutation -> mutation.blockNumbers().keySet().forEach(this::changed));
    mutations = latest;
  }

  private void wake() {
    if (tenure.ended()) {
      planning.cancelAlarm();
    } else if (!tenure.log().unfinished().isEmpty()) {
      planning.wake();
      finishing.wake();
    } else if (tenure.log().isBusy()) {
      planning.wakeIn(BUSY_REST);
    } else {
      tenure.log().wakeRested(planning, RESTS);
    }
  }

  /** Why the last look found no merge. */
  public String reason() {
    return reason;
  }

  private boolean pulling() {
    return !replica.stopped().contains(Activity.PULLING_REPLICATION_LOG);
  }

  /** Looks at all partitions, on the calling thread. Returns whether it has planned something. */
  public boolean plan() throws IOException {
    ReplicaMergePredicate.allPartitions(tenure).forEach(this::changed);
    return planDue();
  }

  private boolean planDue() {
    if (replica.parts().active().isEmpty()
        || replica.stopped().contains(Activity.MERGES)
        || !pulling()
        || !replica.settings().flag(ReplicaSettings.CAN_LEAD)) {
      return false;
    }
    return turn.take(this::planAlone);
  }

  private boolean planAlone() {
    noteChanges();
    try {
      if (planMutations() || planMerge()) {
        planning.wake();
        return true;
      }
      return false;
    } catch (IOException e) {
      throw replica.typed(e);
    }
  }

  private boolean planMutations() {
    long room = mutationRoom();
    while (room > 0) {
      List<String> taken = new ArrayList<>();
      try {
        for (int count = 0; count < room; ) {
          List<String> next = toMutate.take(1);
          if (next.isEmpty()) {
            break;
          }
          taken.addAll(next);
          // With the room from before: a pull may fill the queue, and 0 must mean "nothing to do".
          int found =
              mayMutate(next) ? others(ReplicaMergePredicate.hoped(tenure, next), room).size() : 0;
          if (found == 0) {
            taken.removeAll(next);
          }
          count += found;
        }
        if (taken.isEmpty()) {
          toMutate.untilNext().ifPresent(planning::wakeIn);
          return false;
        }
        if (commitMutations(new TreeSet<>(taken))) {
          return true;
        }
        taken.forEach(partition -> toMutate.rest(partition, MergeRests.HELD_UP));
        taken.clear();
      } finally {
        toMutate.putBack(taken);
      }
      room = mutationRoom();
    }
    return false;
  }

  private boolean mayMutate(List<String> partitions) {
    MutationList known = tenure.log().mutations();
    return ReplicaMergePredicate.active(tenure, partitions).stream()
        .anyMatch(
            part ->
                part.loaded().orElseThrow().rowCount() == 0
                    || !known.pending(part.name()).isEmpty());
  }

  /** False if the coordinator knows a reason against all. */
  private boolean commitMutations(Set<String> partitions) {
    Optional<Leader> leader = leading();
    if (leader.isEmpty()) {
      return false;
    }
    ReplicaMergePredicate predicate = ReplicaMergePredicate.read(tenure, partitions);
    List<Action> actions = others(predicate, mutationRoom());
    if (!actions.isEmpty()) {
      predicate.commit(tenure, leader.get().fence(), actions);
      tenure.log().pull();
    }
    return !actions.isEmpty();
  }

  private boolean planMerge() throws IOException {
    ttlPoolFull = false;
    while (hasMergeRoom()) {
      List<String> taken = new ArrayList<>(toMerge.take(PARTITIONS_AT_ONCE));
      if (taken.isEmpty() && !ttlPoolFull) {
        taken.addAll(crowdedOut.take(PARTITIONS_AT_ONCE));
      }
      if (taken.isEmpty()) {
        toMerge.untilNext().ifPresent(planning::wakeIn);
        return false;
      }
      try {
        Optional<String> best =
            merge(ReplicaMergePredicate.hoped(tenure, taken)).map(one -> one.range().partition());
        if (best.isEmpty()) {
          taken.forEach(id -> MergeRests.max(replica, id).ifPresent(max -> toMerge.rest(id, max)));
          taken.clear();
        } else if (commitMerge(best.get())) {
          return true;
        } else {
          toMerge.rest(best.get(), MergeRests.HELD_UP);
          taken.remove(best.get());
        }
      } finally {
        toMerge.putBack(taken);
      }
    }
    return false;
  }

  /** False if the coordinator knows a reason against all merges of the partition. */
  private boolean commitMerge(String partition) throws IOException {
    Optional<Leader> leader = leading();
    if (leader.isEmpty()) {
      return false;
    }
    ReplicaMergePredicate predicate = ReplicaMergePredicate.read(tenure, List.of(partition));
    if (!others(predicate, mutationRoom()).isEmpty()) {
      toMutate.changed(partition); // the log has brought a mutation, which goes first
      return true;
    }
    Optional<MergeDecision.Merge> merge = hasMergeRoom() ? merge(predicate) : Optional.empty();
    if (merge.isPresent()) {
      List<Action> actions = List.of(action(merge.get(), false, List.of(), false));
      if (predicate.commit(tenure, leader.get().fence(), actions).isPresent()) {
        replica.local().planned(merge.get());
      }
      tenure.log().pull();
    }
    return merge.isPresent();
  }

  /** Empty if another replica plans. A watch tells when that one has gone. */
  private Optional<Leader> leading() {
    if (otherLeader.isEmpty() || !otherLeader.equals(replica.shard().leader())) {
      Leader leader = Leader.of(tenure);
      otherLeader = Optional.of(leader.name()).filter(name -> !name.equals(replica.name()));
      if (otherLeader.isEmpty()) {
        return Optional.of(leader);
      }
    }
    reason = "replica " + otherLeader.get() + " plans them";
    return Optional.empty();
  }

  private long room(Setting limit, Class<? extends Action> kind) {
    return replica.settings().number(limit) - tenure.queue().openCount(kind);
  }

  private long mutationRoom() {
    return Math.min(MAX_ENTRIES, room(ReplicaSettings.QUEUED_MUTATIONS, Action.MutatePart.class));
  }

  private boolean hasMergeRoom() {
    if (!replica.services().merging()) {
      reason = "the engine has no background threads";
      return false;
    }
    if (room(ReplicaSettings.QUEUED_MERGES, Action.MergeParts.class) <= 0) {
      reason =
          "the replication queue already has as many merges as"
              + " max_replicated_merges_in_queue allows";
      return false;
    }
    return true;
  }

  private Optional<MergeDecision.Merge> merge(ReplicaMergePredicate predicate) throws IOException {
    if (predicate.parts().isEmpty()) {
      return Optional.empty();
    }
    // Servers plan their own merges; one that waits for them would hold up the parts beside it.
    List<Part> parts =
        !replica.shard().hasServers()
            ? predicate.parts()
            : predicate.parts().stream()
                .filter(part -> !ServerWork.needsServer(replica, part.loaded().orElseThrow()))
                .toList();
    MergeDecision decision = replica.local().choose(parts, predicate, this::choose);
    Set<PartName> resting = replica.local().resting(parts);
    if (decision.merge().filter(merge -> merge.disturbs(resting)).isPresent()) {
      decision =
          replica
              .local()
              .choose(
                  parts.stream().filter(part -> !resting.contains(part.name())).toList(),
                  predicate,
                  this::choose);
    }
    // A refused insert asks about the fullest partition.
    if (decision instanceof MergeDecision.Nothing nothing
        && predicate.parts().size() >= replica.parts().totals().mostInPartition()) {
      reason = nothing.reason();
    }
    return decision.merge();
  }

  private MergeDecision choose(MergeChooser chooser, MergeSituation now) {
    if (now.parts().stream().anyMatch(part -> part.ttl().isPresent())
        && now.pool().ttlMerges()
            >= MergeSettings.of(replica.local().create().settings()).maxTtlMerges()) {
      ttlPoolFull = true;
      now.parts().forEach(part -> crowdedOut.changed(part.name().partition()));
    }
    return chooser.next(now);
  }

  /** The entry of a merge. */
  static Action.MergeParts action(
      MergeDecision.Merge merge, boolean deduplicate, List<String> by, boolean cleanup) {
    int type =
        switch (merge.kind()) {
          case REGULAR -> 1;
          case TTL_DELETE, TTL_DROP -> 2;
          case TTL_RECOMPRESS -> 3;
        };
    return new Action.MergeParts(
        merge.range().parts().stream().map(CandidatePart::name).toList(),
        merge.resultName(),
        deduplicate,
        by,
        cleanup || merge.cleanup(),
        type,
        List.of());
  }

  /** Mutations of parts, and drops of those that have no rows. */
  private List<Action> others(ReplicaMergePredicate predicate, long room) {
    List<Action> actions = new ArrayList<>();
    boolean dropping =
        !replica.settings().classic()
            && replica.services().merging()
            && replica.settings().flag(ReplicaSettings.REMOVE_EMPTY);
    for (Part part : predicate.parts()) {
      if (actions.size() >= room) {
        break;
      }
      NavigableMap<Long, MutationEntry> pending = predicate.mutations().pending(part.name());
      boolean empty = dropping && part.loaded().orElseThrow().rowCount() == 0;
      if ((empty || !pending.isEmpty()) && predicate.against(part.name()).isEmpty()) {
        actions.add(
            empty ? new Action.DropRange(part.name(), false) : mutation(part.name(), pending));
      }
    }
    return actions;
  }

  /** Updates and deletes go together; what is about whole columns goes by itself, in its turn. */
  private static Action mutation(PartName part, NavigableMap<Long, MutationEntry> pending) {
    Map.Entry<Long, MutationEntry> last =
        pending.entrySet().stream()
            .takeWhile(one -> aboutRows(one.getValue()))
            .reduce((a, b) -> b)
            .orElse(pending.firstEntry());
    return new Action.MutatePart(
        part,
        new PartName(
            part.partition(), part.minBlock(), part.maxBlock(), part.level(), last.getKey()),
        last.getValue().alterVersion());
  }

  private static boolean aboutRows(MutationEntry mutation) {
    return mutation
        .parsedCommands()
        .filter(
            all ->
                all.stream()
                    .allMatch(
                        command ->
                            command instanceof Alter.Update || command instanceof Alter.Delete))
        .isPresent();
  }

  /** The parts that are or will be here, and have yet to go through a mutation. */
  public static List<PartName> toDo(Tenure tenure, MutationEntry mutation) {
    Set<PartName> parts = new TreeSet<>();
    Consumer<PartName> add =
        part -> {
          if (MutationList.awaits(mutation, part)) {
            parts.add(part);
          }
        };
    // The queue first: a part is active before its entry is done.
    tenure.queue().open(entry -> true).forEach(entry -> entry.produces().forEach(add));
    tenure.replica().parts().active().forEach(part -> add.accept(part.name()));
    tenure.replica().transactions().ifPresent(member -> member.readers().replaced().forEach(add));
    return List.copyOf(parts);
  }

  /** As {@link #toDo}, but it goes on at the partition where it has last found a part. */
  private boolean hasPartsToDo(MutationEntry mutation) {
    for (String partition : mutation.blockNumbers().tailMap(unfinishedPartition).keySet()) {
      if (replica.parts().activeIn(partition).stream()
              .anyMatch(part -> MutationList.awaits(mutation, part.name()))
          || tenure.queue().openIn(partition).stream()
              .flatMap(entry -> entry.produces().stream())
              .anyMatch(part -> MutationList.awaits(mutation, part))) {
        unfinishedPartition = partition;
        return true;
      }
    }
    unfinishedPartition = "";
    return !toDo(tenure, mutation).isEmpty();
  }

  /** A mutation is done when no part is before it, nor a block number that may become one. */
  private void finish() {
    for (Map.Entry<String, MutationEntry> next : tenure.log().unfinished().entrySet()) {
      MutationEntry mutation = next.getValue();
      if (replica.loader()) { // it keeps no rows, and servers wait for every active replica
        tenure.log().finished(next.getKey());
        continue;
      }
      if (!pulling() || hasPartsToDo(mutation)) {
        return;
      }
      Iterator<Optional<Znode>> counters =
          tenure
              .session()
              .read(
                  mutation.blockNumbers().keySet().stream()
                      .map(
                          partition ->
                              Read.children(tenure.paths().blockNumbers(partition)).watched(watch))
                      .toList())
              .iterator();
      for (long version : mutation.blockNumbers().values()) {
        if (Znodes.names(counters.next()).stream()
            .anyMatch(name -> SequentialName.number(name) < version)) {
          return;
        }
      }
      tenure.log().pull();
      if (!toDo(tenure, mutation).isEmpty()) {
        return;
      }
      tenure.log().finished(next.getKey());
    }
  }
}
