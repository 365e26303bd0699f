package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTable.TtlElement;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.UnfinishedMutations;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Runs merges and mutations, or fetches their results. The first result that is committed under a
 * name counts: a replica whose bytes differ discards its own. Thread-safe.
 */
final class MergeExecutor {
  private final Tenure tenure;
  private final Replica replica;
  private final SchemaFollower follower;
  private final FetchExecutor fetches;
  private final ServerWork servers;
  private final MergeClaims claims;
  private final Consumer<PartName> suspect;

  MergeExecutor(
      Tenure tenure, SchemaFollower follower, FetchExecutor fetches, Consumer<PartName> suspect) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.follower = follower;
    this.fetches = fetches;
    this.servers = new ServerWork(tenure);
    this.claims = new MergeClaims(tenure);
    this.suspect = suspect;
  }

  /** Carries out MERGE_PARTS and MUTATE_PART. */
  void make(QueueEntry entry) throws IOException {
    PartName result = entry.produces().get(0);
    Optional<String> against = against(entry);
    if ((against.isPresent() || ratherFetched(entry)) && fetch(entry)) {
      return;
    }
    if (against.isPresent()) {
      tenure.log().askForSources(entry);
      throw replica.error(
          ErrorCode.NO_REPLICA_HAS_PART,
          "part %s is not produced here, because %s, and no active replica has it yet; this is retried automatically",
          result,
          against.get());
    }
    if (replica.shared().isEmpty()) {
      produce(entry, (directory, ttl) -> commit(entry, directory, result, ttl));
      return;
    }
    Optional<List<ListedPart>> sources = claims.take(entry);
    if (sources.isPresent()) {
      try {
        produce(entry, (directory, ttl) -> publish(directory, result, sources.get(), ttl));
      } finally {
        claims.release(entry);
      }
    } else if (!fetch(entry)) {
      throw replica.error(
          ErrorCode.NO_REPLICA_HAS_PART,
          "part %s is not merged or mutated, because its source parts are being dropped;"
              + " no action is needed",
          result);
    }
  }

  /**
   * Commits the result in a directory, which it deletes. Returns false if another result counts, or
   * if the TTL is no longer the one that it was written under.
   */
  private interface Commit {
    boolean run(String directory, Ttl ttl) throws IOException;
  }

  /** The TTL rules of a definition. */
  private record Ttl(List<TtlElement> ofTable, Map<String, Expression> ofColumns) {
    static Ttl of(CreateTable create) {
      Map<String, Expression> ofColumns = new HashMap<>();
      create.columns().forEach(one -> one.ttl().ifPresent(ttl -> ofColumns.put(one.name(), ttl)));
      return new Ttl(create.ttl(), ofColumns);
    }

    boolean isEmpty() {
      return ofTable.isEmpty() && ofColumns.isEmpty();
    }
  }

  private boolean isOutdated(Ttl ttl) {
    return !ttl.isEmpty() && !ttl.equals(Ttl.of(replica.local().create()));
  }

  /** Adds the check that no ALTER overtakes a commit; false if one has changed the TTL already. */
  private boolean requireCurrent(Ttl ttl, List<Op> ops) {
    if (!ttl.isEmpty()) {
      ops.add(Op.check(replica.paths().metadata(), follower.follow().metadataVersion()));
    }
    return !isOutdated(ttl);
  }

  private void produce(QueueEntry entry, Commit commit) throws IOException {
    boolean done = false;
    while (!done) {
      done = attempt(entry, commit);
    }
  }

  /** False if the work must begin again under another TTL. */
  private boolean attempt(QueueEntry entry, Commit commit) throws IOException {
    PartName result = entry.produces().get(0);
    Ttl ttl = Ttl.of(replica.local().create());
    String directory;
    try {
      directory = write(entry, result);
    } catch (EngineException | IOException e) {
      fetches.requireWanted(entry);
      if (e instanceof NoSuchFileException
          || replica.typed(e).code().kind() == ErrorCode.Kind.CORRUPTION) {
        entry.sources().forEach(suspect);
      }
      if (!replica.stopped().contains(Activity.FETCHES) && fetch(entry)) {
        return true;
      }
      throw e;
    }
    if (commit.run(directory, ttl) || fetch(entry)) {
      return true;
    }
    if (!isOutdated(ttl)) {
      throw replica.error(
          ErrorCode.NO_REPLICA_HAS_PART,
          "part %s %s",
          result,
          replica.shared().isPresent()
              ? "is not stored, because it is being dropped; no action is needed"
              : "was produced with other checksums by a replica that is not active, and must be"
                  + " fetched from there; start that replica, or if it is gone for good, run SYSTEM"
                  + " DROP REPLICA");
    }
    return false;
  }

  private boolean fetch(QueueEntry entry) throws IOException {
    boolean fetched = fetches.fetch(entry);
    if (fetched) {
      replica.hit(Probe.FETCHED_INSTEAD_OF_MAKING);
    }
    return fetched;
  }

  /** Why this replica does not do it now. */
  private Optional<String> against(QueueEntry entry) {
    PartName result = entry.produces().get(0);
    for (PartName source : entry.sources()) {
      if (replica.parts().covering(source).filter(part -> part.name().equals(source)).isEmpty()) {
        return Optional.of("its source " + source + " is not here");
      }
    }
    Optional<String> leftToServers = servers.against(entry, age(entry));
    if (leftToServers.isPresent()) {
      return leftToServers;
    }
    if (replica.settings().flag(ReplicaSettings.ALWAYS_FETCH)
        && entry.action() instanceof Action.MergeParts) {
      return Optional.of("always_fetch_merged_part is set");
    }
    if (leftToOne(entry).isEmpty()) {
      return Optional.empty();
    }
    List<String> active = tenure.peers().stream().filter(Peer::serving).map(Peer::name).toList();
    long hash =
        SipHash.hash128((replica.paths().root() + result).getBytes(StandardCharsets.UTF_8)).low();
    return active.stream()
        .skip(Math.floorMod(hash, Math.max(1, active.size())))
        .findFirst()
        .filter(chosen -> !chosen.equals(replica.name()))
        .map(chosen -> "it is left to replica " + chosen);
  }

  /** For how long a merge is still left to one replica. */
  Optional<Duration> leftToOne(QueueEntry entry) {
    Duration left = replica.settings().time(ReplicaSettings.SINGLE_REPLICA).minus(age(entry));
    return Optional.of(left)
        .filter(time -> entry.action() instanceof Action.MergeParts && time.toMillis() > 0);
  }

  private Duration age(QueueEntry entry) {
    return Duration.ofMillis(
        Math.max(0, replica.time().wallMillis() - 1000 * entry.entry().createTimeSeconds()));
  }

  private boolean ratherFetched(QueueEntry entry) {
    long bytes =
        entry.sources().stream()
            .flatMap(source -> replica.parts().covering(source).flatMap(Part::loaded).stream())
            .mapToLong(LoadedPart::sizeBytes)
            .sum();
    return bytes >= replica.settings().number(ReplicaSettings.PREFER_FETCH_BYTES)
        && age(entry).compareTo(replica.settings().time(ReplicaSettings.PREFER_FETCH_AGE)) >= 0
        && !replica.stopped().contains(Activity.FETCHES);
  }

  private String write(QueueEntry entry, PartName result) throws IOException {
    Runnable between = () -> fetches.requireWanted(entry);
    long seconds = entry.entry().createTimeSeconds();
    if (entry.action() instanceof Action.MergeParts merge) {
      return replica
          .local()
          .merge(merge, compact(entry.entry()), choice(entry, schema(result, 0)), seconds, between);
    }
    PartName source = entry.sources().get(0);
    NavigableMap<Long, MutationEntry> pending = tenure.log().mutations().pending(source);
    Collection<MutationEntry> due = pending.headMap(result.mutation(), true).values();
    List<Command> commands = UnfinishedMutations.commands(replica, Optional.of(tenure), due);
    return replica
        .local()
        .mutateInTurn(
            source,
            result,
            List.of(
                new LocalTable.Pass(commands, choice(entry, schema(source, due.size())), seconds)),
            between);
  }

  /** Adds what keeps a TTL behind the mutations that a result has yet to go through. */
  private LocalTable.SchemaChoice choice(QueueEntry entry, LocalTable.SchemaChoice schema) {
    PartName result = entry.produces().get(0);
    long plannedSeconds = entry.entry().createTimeSeconds();
    return new LocalTable.SchemaChoice() {
      @Override
      public Optional<FormerSchema> between(int ofParts, int ofTable) {
        return schema.between(ofParts, ofTable);
      }

      // A TTL that was set after a mutation must not judge the rows before it. A former definition
      // may have such a TTL too. Nor must a merge whose slow planner has missed the mutation.
      @Override
      public boolean leavesTtl(Predicate<MutationEntry> changesExpiry) {
        return tenure.log().mutations().entries().entrySet().stream()
            .filter(one -> MutationList.awaits(one.getValue(), result))
            .filter(one -> changesExpiry.test(one.getValue()))
            .anyMatch(
                one ->
                    one.getValue().createTimeSeconds() < plannedSeconds
                        || alteredAfter(one.getKey()));
      }

      // The time of the first such mutation. One that comes after the entry has a later time, so
      // replicas that know of it write the same bytes as those that do not.
      @Override
      public long dueBySeconds(Predicate<MutationEntry> changesExpiry) {
        return tenure.log().mutations().pending(result).values().stream()
            .filter(changesExpiry)
            .mapToLong(MutationEntry::createTimeSeconds)
            .min()
            .orElse(Long.MAX_VALUE);
      }
    };
  }

  /** Goes by the order of the commits, because the time in a mutation is that of its replica. */
  private boolean alteredAfter(String mutation) {
    long altered = tenure.require(Read.data(replica.paths().columns())).modifiedZxid();
    return tenure
        .session()
        .get(replica.paths().mutations() + "/" + mutation)
        .filter(node -> node.createdZxid() <= altered)
        .isPresent();
  }

  private LocalTable.SchemaChoice schema(PartName part, int due) {
    return UnfinishedMutations.schema(
        replica, () -> tenure.log().mutations().pending(part).values(), due);
  }

  /**
   * Whether a merge's result is Compact; empty if the settings decide. To servers an entry without
   * a type means Wide. Earlier Coppice releases and replicas with format 4 never write a type.
   */
  private Optional<Boolean> compact(LogEntry entry) {
    boolean untyped =
        entry.sourceReplica().isEmpty()
            || !replica.shard().hasServers()
                && replica
                    .shard()
                    .peer(entry.sourceReplica())
                    .filter(peer -> peer.mark().isEmpty() || peer.classic())
                    .isPresent();
    return Optional.of(entry.compact()).filter(compact -> compact || !untyped);
  }

  /** Whether replicas may have carried an entry out under different definitions or mutations. */
  private boolean changedSince(QueueEntry entry) {
    long plannedMillis = 1000 * entry.entry().createTimeSeconds();
    Znode columns = tenure.require(Read.data(replica.paths().columns()));
    if (columns.version() > 0 && columns.modifiedMillis() >= plannedMillis) {
      return true;
    }
    // No znode tells which mutation was deleted, so any deletion may have been a KILL MUTATION.
    Znode mutations = tenure.require(Read.children(replica.paths().mutations()));
    return entry.action() instanceof Action.MutatePart
        && mutations.childrenVersion() != mutations.childCount();
  }

  /** Replaces the sources in a shared table; false if they are gone or the table was altered. */
  private boolean publish(String directory, PartName result, List<ListedPart> sources, Ttl ttl)
      throws IOException {
    Disk disk = replica.local().directory();
    List<PartRegistry.Placed> placed = new ArrayList<>();
    try {
      List<Op> ops =
          new ArrayList<>(
              PartRegistry.creation(replica, result, PartHeader.of(disk.within(directory))));
      try {
        placed.add(replica.registry().placeNew(tenure, directory, result, sources));
      } catch (EngineException e) {
        if (e.code().kind() == ErrorCode.Kind.CORRUPTION) {
          sources.forEach(source -> suspect.accept(source.part()));
        }
        throw e;
      }
      ops.addAll(placed.get(0).publication());
      if (!requireCurrent(ttl, ops)) {
        return false;
      }
      if (!(tenure.multi(ops) instanceof Committed)) {
        replica.hit(Probe.SHARED_RESULT_REFUSED);
        return false;
      }
      replica.registry().accept(placed, Optional.empty());
      return true;
    } finally {
      replica.registry().abandon(tenure, placed);
      replica.registry().deleteTemporary(directory);
    }
  }

  /** False if another replica has committed other bytes, or the TTL has changed. */
  private boolean commit(QueueEntry entry, String directory, PartName result, Ttl ttl)
      throws IOException {
    Disk disk = replica.local().directory();
    List<PartRegistry.Placed> placed = new ArrayList<>();
    try {
      PartHeader header = PartHeader.of(disk.within(directory));
      for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
        List<Peer> others = tenure.others().stream().filter(peer -> !peer.lost()).toList();
        Optional<Downloads.Offer> first = Downloads.offer(tenure.session(), others, result);
        if (replica.parts().covering(result).isPresent()) {
          return true;
        }
        List<Op> ops = new ArrayList<>(PartRegistry.creation(replica, result, header));
        if (first.isEmpty()) {
          others.forEach(peer -> ops.add(Op.checkAbsent(peer.paths().part(result))));
          if (!requireCurrent(ttl, ops)) {
            return false;
          }
        } else if (!header.sameColumns(first.get().header())
            || !header.sameData(first.get().header())) {
          replica.hit(Probe.RESULT_DIFFERED);
          boolean expected = !header.sameColumns(first.get().header()) || changedSince(entry);
          replica.log(
              expected ? Level.DEBUG : Level.WARNING,
              "part %s differs from that of replica %s, which is fetched instead; %s",
              result,
              first.get().peer().name(),
              expected
                  ? "an ALTER or KILL MUTATION may have come in between"
                  : "compare versions and settings");
          return false;
        }
        if (placed.isEmpty()) {
          placed.add(replica.registry().place(tenure, directory, result));
        }
        if (tenure.multi(ops) instanceof Committed) {
          replica.registry().accept(placed, Optional.empty());
          return true;
        }
      }
      throw Znodes.overtaken("commit part " + result);
    } finally {
      replica.registry().abandon(tenure, placed);
      replica.registry().deleteTemporary(directory);
    }
  }
}
