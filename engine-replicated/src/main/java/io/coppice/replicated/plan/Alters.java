package io.coppice.replicated.plan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.CommitMarks;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.execute.SchemaFollower;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ClassicGaps;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** ALTERs of a replicated table's definition, and mutations of its rows. Thread-safe. */
public final class Alters {
  /** A statement waits for that many tries of a part at which the disk fails. */
  private static final int MAX_DISK_TRIES = 3;

  private final Tenures tenures;
  private final Replica replica;
  private final TablePaths paths;
  private final Function<Tenure, SchemaFollower> followers;

  /**
   * What a statement makes of a table.
   *
   * @param mutation what parts have to go through; none if they stay
   * @param partitions the ids of the only partitions that the mutation can change
   * @param untouched the ids of partitions in which it can change no row, present or future
   */
  public record Change(
      CreateTable create,
      List<Command> mutation,
      Optional<Set<String>> partitions,
      Set<String> untouched) {
    /** A change that may touch all of these partitions. */
    public Change(CreateTable create, List<Command> mutation, Optional<Set<String>> partitions) {
      this(create, mutation, partitions, Set.of());
    }

    /** A change of all partitions. */
    public Change(CreateTable create, List<Command> mutation) {
      this(create, mutation, Optional.empty());
    }
  }

  /** Finds out what a statement makes of the local definition, or refuses it. */
  public interface Plan {
    /** Called anew when another statement came between, with the mutations that are not done. */
    Change of(Map<String, MutationEntry> unfinished) throws IOException;

    /** What the last result of {@link #of} needs checked while no replica commits a new part. */
    default Optional<Tenure.Work> lastCheck() {
      return Optional.empty();
    }

    /** The mutation of rows that is committed together with the last result of {@link #of}. */
    default Optional<Following> following() {
      return Optional.empty();
    }
  }

  /** A mutation that follows a change of the definition, and can be killed without it. */
  @Internal
  public record Following(List<Command> commands, Awaited awaited) {}

  /** Parts that nothing may rewrite before a mutation, and the error if something would. */
  public record Needed(List<PartName> parts, Supplier<EngineException> refusal) {
    private void require(Tenure tenure) {
      VirtualParts planned = tenure.queue().virtualParts();
      MutationList mutations = tenure.log().mutations();
      for (PartName part : parts) {
        if (!planned.holding(part).equals(Optional.of(part))
            || !mutations.pending(part).isEmpty()) {
          throw refusal.get();
        }
      }
    }
  }

  /** What was committed, and so can be waited for. */
  private record Begun(
      Optional<Waiting.Logged> entry,
      OptionalLong schemaZxid,
      Optional<String> mutation,
      Optional<String> following) {}

  public Alters(Tenures tenures, Function<Tenure, SchemaFollower> followers) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.paths = replica.paths();
    this.followers = followers;
  }

  /** The committed mutations that this replica has yet to finish, in their order. */
  @Internal
  public Map<String, MutationEntry> unfinished() {
    return tenures.during(
        tenure -> {
          tenure.session().sync();
          tenure.log().pull();
          return tenure.log().unfinished();
        });
  }

  /** Waits until this replica is through with some mutations, unless it is told not to mutate. */
  public void finish(Predicate<MutationEntry> which, Duration limit) {
    Map<String, MutationEntry> unfinished = unfinished();
    finish(
        unfinished.keySet().stream().filter(name -> which.test(unfinished.get(name))).toList(),
        limit);
  }

  /** The same for mutations that this replica knows, by their names. */
  @Internal
  public void finish(Collection<String> names, Duration limit) {
    for (String name : names) {
      if (!replica.stopped().contains(Activity.MERGES)) {
        tenures.await(
            replica.progress(),
            limit,
            tenure -> {
              MutationEntry mutation = tenure.log().unfinished().get(name);
              return mutation == null || failure(tenure, mutation).isPresent();
            });
      }
    }
  }

  /** Makes the local definition what the table's znodes say now. */
  public void follow() {
    tenures.during(
        tenure -> {
          tenure.session().sync();
          return followers.apply(tenure).follow();
        });
  }

  /** Whether some replica knows ALTER only as 18.16 does. */
  public boolean classic() {
    return tenures.during(this::classic);
  }

  private boolean classic(Tenure tenure) {
    return replica.settings().classic() || tenure.peers().stream().anyMatch(Peer::classic);
  }

  /**
   * Commits the new definition, its entry and its mutation at once.
   *
   * @throws EngineException UNFINISHED when it is committed but not carried out; KEEPER_EXCEPTION
   *     when it is not known whether it is committed
   */
  public void run(Plan plan, Awaited awaited) {
    run(plan, Optional.empty(), awaited);
  }

  /** The same for a mutation that may need some parts as they are. */
  public void run(Plan plan, Optional<Needed> needed, Awaited awaited) {
    tenures
        .once("alter the table", CommitMarks.LAST, tenure -> attempt(tenure, plan, needed))
        .ifPresent(
            begun -> {
              await(begun, awaited);
              begun
                  .following()
                  .ifPresent(
                      name ->
                          await(
                              name,
                              new Waiting(tenures, plan.following().orElseThrow().awaited())));
            });
  }

  /** Chooses among the parts that the table has now, also those that are not here yet. */
  public Needed needed(Predicate<PartName> chosen, Supplier<EngineException> refusal) {
    Set<PartName> parts = new HashSet<>(partsWithRows());
    for (QueueEntry entry :
        tenures.during(
            tenure -> {
              tenure.session().sync();
              tenure.log().pull();
              return tenure.queue().open(any -> true);
            })) {
      parts.addAll(entry.sources());
      parts.addAll(entry.produces());
    }
    parts.addAll(partsWithRows()); // after the queue: a part is active before its entry is done
    return new Needed(
        parts.stream().filter(part -> !part.patch() && chosen.test(part)).toList(), refusal);
  }

  private List<PartName> partsWithRows() {
    return replica.parts().active().stream()
        .filter(part -> part.loaded().orElseThrow().rowCount() > 0)
        .map(Part::name)
        .toList();
  }

  private void await(Begun begun, Awaited awaited) {
    Waiting waiting = new Waiting(tenures, awaited);
    begun.entry().ifPresent(waiting::forEntry);
    begun
        .schemaZxid()
        .ifPresent(
            zxid ->
                waiting.everywhere("ALTER", true, (tenure, peer) -> followed(tenure, peer, zxid)));
    begun.mutation().ifPresent(name -> await(name, waiting));
  }

  private void await(String mutation, Waiting waiting) {
    waiting.here("mutation " + mutation, tenure -> through(tenure, mutation));
    waiting.everywhere(
        "mutation " + mutation,
        false,
        (tenure, peer) -> {
          Read pointer = tenure.watched(Read.data(peer.paths().mutationPointer()));
          return Znodes.text(tenure.session().read(List.of(pointer)).get(0)).compareTo(mutation)
              >= 0;
        });
  }

  private static boolean followed(Tenure tenure, Peer peer, long zxid) {
    return tenure
        .session()
        .read(
            Stream.of("columns", "metadata")
                .map(peer.paths()::of)
                .map(Read::data)
                .map(tenure::watched)
                .toList())
        .stream()
        .flatMap(Optional::stream)
        .anyMatch(node -> node.modifiedZxid() > zxid);
  }

  private boolean through(Tenure tenure, String name) {
    MutationEntry mutation = tenure.log().mutations().entries().get(name);
    if (tenure.log().mutationPointer().compareTo(name) >= 0) {
      return true;
    }
    if (mutation == null) {
      throw replica.error(
          ErrorCode.UNFINISHED,
          "mutation %s was killed by KILL MUTATION; parts that it had already changed stay changed",
          name);
    }
    Optional<QueueInfo> failed =
        failure(tenure, mutation)
            .filter(
                entry ->
                    entry.tries() >= MAX_DISK_TRIES
                        || entry.failure().flatMap(IoFailures::cause).isEmpty());
    if (failed.isPresent()) {
      throw replica.error(
          ErrorCode.UNFINISHED,
          "a part failed in mutation %s: %s. It is retried; KILL MUTATION WHERE"
              + " mutation_id = '%s' stops that. If the error remains after the kill, its cause"
              + " is another of the unfinished mutations %s; see system.mutations",
          name,
          failed.get().failure().orElseThrow().getMessage(),
          name,
          tenure.log().unfinished().keySet());
    }
    return false;
  }

  /** An entry that a mutation waits for, and that has failed by what it was asked to do. */
  public static Optional<QueueInfo> failure(Tenure tenure, MutationEntry mutation) {
    return tenure.queue().info().stream()
        .filter(
            info ->
                info.entry().action() instanceof Action.MutatePart mutate
                    && MutationList.awaits(mutation, mutate.source()))
        .filter(
            info ->
                info.failure()
                    .filter(why -> why.code().kind() != ErrorCode.Kind.COORDINATION)
                    .filter(why -> !isCovered(info, why))
                    .isPresent())
        .findFirst();
  }

  /** Whether a fetch has brought a covering part first. The next attempt finds nothing to do. */
  private static boolean isCovered(QueueInfo info, EngineException why) {
    return why.code() == ErrorCode.DUPLICATE_DATA_PART && info.tries() < MAX_DISK_TRIES;
  }

  private Optional<Begun> attempt(Tenure tenure, Plan plan, Optional<Needed> needed)
      throws IOException {
    tenure.session().sync();
    // Before block numbers are taken: mutations have them in the order in which they are committed.
    int mutationsVersion = tenure.require(Read.data(paths.mutations())).version();
    tenure.log().pull();
    SchemaFollower.Versioned before = followers.apply(tenure).follow();
    Change change = plan.of(tenure.log().unfinished());
    boolean classic = classic(tenure);
    TableSchema own =
        TableSchema.of(change.create(), replica.local().profile(), replica.settings().format());
    boolean altered =
        !own.equals(replica.schema()) || change.mutation().stream().anyMatch(SchemaHistory::keeps);
    List<Command> mutation =
        classic
            ? ClassicGaps.unchecked(altered ? unlogged(change.mutation()) : change.mutation())
            : change.mutation();
    TableSchema after = classic ? own.withKeysSpelledAs(before.schema()) : own;
    if (classic) {
      refuse(altered ? ClassicGaps.ofAlter(before.schema(), after) : List.of());
      refuse(ClassicGaps.ofMutation(change.create().columns(), mutation));
    }
    int alterVersion = altered && !classic ? before.metadataVersion() + 1 : -1;
    if (alterVersion >= 0
        && !new FormerSchema(before.metadataVersion(), before.schema()).keep(tenure)) {
      return Optional.empty();
    }
    boolean keys = altered && (!classic || !after.metadata().equals(before.schema().metadata()));
    List<Op> ops = new ArrayList<>();
    ops.add(
        keys
            ? Op.set(paths.metadata(), after.metadata(), before.metadataVersion())
            : Op.check(paths.metadata(), before.metadataVersion()));
    ops.add(
        altered
            ? Op.set(paths.columns(), after.columns(), before.columnsVersion())
            : Op.check(paths.columns(), before.columnsVersion()));
    ops.add(Op.set(paths.mutations(), "", mutationsVersion));
    if (alterVersion >= 0 && replica.local().recomputes(change.create(), mutation)) {
      ops.add(RecomputingAlters.record(tenure, new FormerSchema(alterVersion, after)));
    }
    int entryIndex = ops.size();
    if (alterVersion >= 0) {
      ops.add(
          replica.append(
              replica.entry(
                  new Action.AlterMetadata(
                      alterVersion, !mutation.isEmpty(), after.columns(), after.metadata()))));
    }
    List<Command> rows = plan.following().map(Following::commands).orElse(List.of());
    // Large sets take long to store, so that comes before anything is locked.
    String mutationText = stored(tenure, mutation, mutationsVersion);
    String rowsText = stored(tenure, rows, mutationsVersion);
    Optional<Tenure.Work> lastCheck = plan.lastCheck();
    Optional<Op> opening = lastCheck.map(any -> tenure.conversions().close());
    try (BlockLocks locks = new BlockLocks(tenure)) {
      if (lastCheck.isPresent()) {
        lastCheck.get().run();
        ops.add(opening.orElseThrow());
      }
      if (needed.isPresent()) {
        // Of this and a merge that is being planned, the second fails and looks again.
        ops.add(Op.set(paths.log(), "", tenure.log().pull()));
        needed.get().require(tenure);
      }
      int firstOfMutation = ops.size();
      Predicate<String> reach = reach(tenure, change, classic);
      List<Op> entries = new ArrayList<>();
      if (!addMutation(tenure, locks, mutationText, reach, alterVersion, entries)
          || !addMutation(tenure, locks, rowsText, reach, -1, entries)) {
        return Optional.empty();
      }
      // Numbers that do not fit into the request are given back after it, as servers do with all.
      if (tenure.pieces(locks.release()).size() == 1) {
        ops.addAll(locks.release());
      }
      ops.addAll(entries);
      if (!(tenure.multiMarked(ops) instanceof Committed committed)) {
        return Optional.empty();
      }
      opening = Optional.empty();
      if (ops.stream().skip(firstOfMutation).anyMatch(op -> op.kind() == Op.Kind.DELETE)) {
        locks.usedAll();
      }
      OptionalLong zxid =
          altered && classic
              ? OptionalLong.of(tenure.require(Read.data(paths.columns())).modifiedZxid())
              : OptionalLong.empty();
      tenure.log().pullAfterCommit();
      followCommitted(tenure);
      return Optional.of(
          new Begun(
              alterVersion < 0
                  ? Optional.empty()
                  : Optional.of(Waiting.Logged.at(entryIndex, ops, committed)),
              zxid,
              Optional.of(ops.size() - entries.size())
                  .filter(any -> !mutation.isEmpty())
                  .map(index -> TablePaths.name(committed.paths().get(index))),
              Optional.of(ops.size() - 1)
                  .filter(any -> !rows.isEmpty())
                  .map(index -> TablePaths.name(committed.paths().get(index)))));
    } finally {
      if (opening.isPresent() && !tenure.session().ended()) {
        // Without an answer the session is over, and the znode goes with it.
        tenure.session().pipeline(List.of(List.of(opening.get())));
      }
    }
  }

  /**
   * The ALTER is committed, so a disk error or a stopped log does not fail it: the replica retries.
   */
  private void followCommitted(Tenure tenure) {
    try {
      followers.apply(tenure).follow();
    } catch (EngineException e) {
      if (e.code().kind() == ErrorCode.Kind.COORDINATION
          || (IoFailures.cause(e).isEmpty() && e.code() != ErrorCode.ABORTED)) {
        throw e;
      }
      replica.log(
          System.Logger.Level.WARNING, "can't store an ALTER yet: %s", IoFailures.describe(e));
    }
  }

  /** Also among Coppice replicas: a server of 18.16 may join at any time. */
  private void refuse(List<String> gaps) {
    if (!gaps.isEmpty()) {
      throw replica.error(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't make this change while a replica uses the formats of ClickHouse 18.16,"
              + " which lacks %s; raise replicated_format_version on all replicas once none of"
              + " them runs 18.16",
          String.join(", and ", gaps));
    }
  }

  /** What is left for a mutation where replicas tell by the new columns what to do with parts. */
  private List<Command> unlogged(List<Command> commands) {
    if (commands.stream().anyMatch(Alter.RenameColumn.class::isInstance)) {
      throw replica.error(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't rename a column while a replica uses the formats of ClickHouse 18.16;"
              + " raise replicated_format_version on all replicas once none of them runs 18.16");
    }
    return commands.stream().filter(command -> !SchemaHistory.keeps(command)).toList();
  }

  /** Tells the partitions in which a mutation gets a version. */
  private Predicate<String> reach(Tenure tenure, Change change, boolean classic) {
    Set<String> leftOut =
        change.untouched().isEmpty() || classic || isServerMutating(tenure)
            ? Set.of()
            : change.untouched();
    return partition ->
        !leftOut.contains(partition)
            && change
                .partitions()
                .map(ids -> ids.contains(partition))
                .orElseGet(() -> !partition.startsWith("patch-"));
  }

  /**
   * A server may finish a mutation of few partitions before an earlier one. Its pointer would then
   * say that both are done.
   */
  private boolean isServerMutating(Tenure tenure) {
    NavigableMap<String, MutationEntry> earlier = tenure.log().mutations().entries();
    return !earlier.isEmpty()
        && tenure.peers().stream()
            .anyMatch(
                peer -> peer.server() && peer.mutationPointer().compareTo(earlier.lastKey()) < 0);
  }

  /** The text of commands for a mutation's znode; empty if there are none. */
  private String stored(Tenure tenure, List<Command> commands, int mutationsVersion) {
    return commands.isEmpty()
        ? ""
        : tenure
            .log()
            .sets()
            .store(
                MutationEntry.commandsText(commands, replica.settings().format()),
                mutationsVersion);
  }

  private boolean addMutation(
      Tenure tenure,
      BlockLocks locks,
      String commands,
      Predicate<String> reach,
      int alterVersion,
      List<Op> ops) {
    if (commands.isEmpty()) {
      return true;
    }
    Znode counters = tenure.require(Read.children(paths.blockNumbers()));
    tenure.partitions().addAll(counters.children());
    SortedMap<String, Long> numbers = new TreeMap<>();
    List<String> partitions = counters.children().stream().filter(reach).toList();
    List<Op> noNewPartition = List.of(Op.check(paths.blockNumbers(), counters.version()));
    for (Optional<BlockLocks.Lock> lock :
        locks.take(
            partitions.stream()
                .map(partition -> new BlockLocks.Wish(partition, false, noNewPartition))
                .toList())) {
      if (lock.isEmpty()) {
        return false;
      }
      numbers.put(lock.get().partition(), lock.get().number());
    }
    int format = replica.settings().format();
    MutationEntry entry =
        new MutationEntry(replica.shardSeconds(), replica.name(), numbers, commands, alterVersion);
    ops.add(Op.create(Op.Kind.CREATE_SEQUENTIAL, paths.mutations() + "/", entry.text(format)));
    return true;
  }

  /**
   * Ends a mutation on all replicas; false for that of an ALTER, which the definition relies on.
   */
  public boolean kill(String name) {
    return tenures.during(
        tenure -> {
          String path = paths.mutations() + "/" + name;
          if (tenure
              .session()
              .get(path)
              .filter(node -> MutationEntry.parse(node.text()).alterVersion() >= 0)
              .isPresent()) {
            return false;
          }
          tenure.multi(List.of(Op.delete(path))); // refused if another was faster
          tenure.log().pullAfterCommit();
          return true;
        });
  }
}
