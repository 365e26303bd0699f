package io.coppice.replicated.plan;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.setting.Setting;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.Alter;
import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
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

/**
 * Puts merges, mutations of parts and drops of empty parts into the log, and says which mutations
 * this replica is through with. The coordinator is asked only when there may be something to plan.
 * Thread-safe.
 */
public final class MergePlanner {
  /** Parts grow older and block numbers are given back without anybody's being told. */
  private static final Duration LOOK_AGAIN = Duration.ofSeconds(5);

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

  public MergePlanner(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.planning = tenure.duty("plan merges", Lane.COORDINATION, this::plan);
    this.finishing = tenure.duty("finish mutations", Lane.COORDINATION, this::finish);
  }

  /** Plans by itself from now on. */
  public void start() {
    tenure.onChange(watch);
  }

  private void wake() {
    if (!tenure.log().unfinished().isEmpty()) {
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

  /** Plans what is due, on the calling thread. Returns whether it has found something. */
  public boolean plan() throws IOException {
    if (replica.parts().active().isEmpty()
        || replica.stopped().contains(Activity.MERGES)
        || !pulling()
        || !replica.settings().flag(ReplicaSettings.CAN_LEAD)) {
      return false;
    }
    planning.wakeIn(LOOK_AGAIN);
    ReplicaMergePredicate hoped = ReplicaMergePredicate.hoped(tenure);
    if (merge(hoped).isEmpty() && others(hoped).isEmpty()) {
      return false;
    }
    Leader leader = Leader.of(tenure);
    if (!leader.name().equals(replica.name())) {
      reason = "replica " + leader.name() + " plans them";
      return false;
    }
    ReplicaMergePredicate predicate = ReplicaMergePredicate.read(tenure);
    List<Action> others = others(predicate);
    Optional<MergeDecision.Merge> merge = others.isEmpty() ? merge(predicate) : Optional.empty();
    List<Action> actions =
        merge.map(one -> List.<Action>of(action(one, false, List.of(), false))).orElse(others);
    if (!actions.isEmpty()) {
      if (predicate.commit(tenure, leader.fence(), actions).isPresent()) {
        merge.ifPresent(replica.local()::planned);
      }
      tenure.log().pull();
      planning.wake();
    }
    return !actions.isEmpty();
  }

  private long room(Setting limit, Class<? extends Action> kind) {
    return replica.settings().number(limit)
        - tenure.queue().open(entry -> kind.isInstance(entry.action())).size();
  }

  private Optional<MergeDecision.Merge> merge(ReplicaMergePredicate predicate) throws IOException {
    if (!replica.services().merging()
        || room(ReplicaSettings.QUEUED_MERGES, Action.MergeParts.class) <= 0) {
      reason =
          replica.services().merging()
              ? "the queue has max_replicated_merges_in_queue of them"
              : "the engine has no background threads";
      return Optional.empty();
    }
    // Servers plan their own merges; one that waits for them would hold up the parts beside it.
    List<Part> parts =
        !replica.shard().hasServers()
            ? predicate.parts()
            : predicate.parts().stream()
                .filter(part -> !ServerWork.needsServer(replica, part.loaded().orElseThrow()))
                .toList();
    MergeDecision decision = replica.local().choose(parts, predicate, MergeChooser::next);
    Set<PartName> resting = replica.local().resting(parts);
    if (decision.merge().filter(merge -> merge.disturbs(resting)).isPresent()) {
      decision =
          replica
              .local()
              .choose(
                  parts.stream().filter(part -> !resting.contains(part.name())).toList(),
                  predicate,
                  MergeChooser::next);
    }
    if (decision instanceof MergeDecision.Nothing nothing) {
      reason = nothing.reason();
    }
    return decision.merge();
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
  private List<Action> others(ReplicaMergePredicate predicate) {
    List<Action> actions = new ArrayList<>();
    long room =
        Math.min(MAX_ENTRIES, room(ReplicaSettings.QUEUED_MUTATIONS, Action.MutatePart.class));
    boolean dropping =
        !replica.settings().classic()
            && replica.services().merging()
            && replica.settings().flag(ReplicaSettings.REMOVE_EMPTY);
    for (Part part : predicate.parts()) {
      NavigableMap<Long, MutationEntry> pending = predicate.mutations().pending(part.name());
      boolean empty = dropping && part.loaded().orElseThrow().rowCount() == 0;
      if (actions.size() < room
          && (empty || !pending.isEmpty())
          && predicate.against(part.name()).isEmpty()) {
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
    // The queue first: a part is active before its entry is done.
    tenure.queue().open(entry -> true).forEach(entry -> parts.addAll(entry.produces()));
    tenure.replica().parts().active().forEach(part -> parts.add(part.name()));
    tenure.replica().transactions().ifPresent(member -> parts.addAll(member.readers().replaced()));
    return parts.stream().filter(part -> MutationList.awaits(mutation, part)).toList();
  }

  /** A mutation is done when no part is before it, nor a block number that may become one. */
  private void finish() {
    for (Map.Entry<String, MutationEntry> next : tenure.log().unfinished().entrySet()) {
      MutationEntry mutation = next.getValue();
      if (replica.loader()) { // it keeps no rows, and servers wait for every active replica
        tenure.log().finished(next.getKey());
        continue;
      }
      if (!pulling() || !toDo(tenure, mutation).isEmpty()) {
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
