package io.coppice.replicated.plan;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.execute.SchemaFollower;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.plan.MoveOffer.Reply;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * MOVE PARTITION TO SHARD, on a replica of the shard that has the rows. One transaction drops them
 * here and adds them there, so no crash leaves anything to finish or to undo.
 *
 * <pre>
 *   source   takes a block number: the rows below it are to go, and no merge spans it
 *            copies their parts, serves the copies, and writes a {@link MoveOffer}
 *   target   one replica's {@link ShardIntake} takes numbers, fetches, and commits both halves
 *   source   withdraws the offer, and keeps its copies until two replicas have the parts
 * </pre>
 *
 * <p>The source's half requires its fence, its block number, both definitions, and that no other
 * range was dropped. The deduplication ids stay, so an insert that is retried here counts once. The
 * target removes them with the rows; see {@link io.coppice.replicated.insert.MovedParts}. Confined
 * to one thread, used once.
 */
public final class ShardMove {
  private static final String PARTITION_VERSION = "alter_partition_version";
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));
  private static final int MIN_ATTEMPTS = 5;
  private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

  /** For a replica of the target to take the offer, and for an ALTER to reach both shards. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private final Tenures tenures;
  private final Replica replica;
  private final Function<Tenure, SchemaFollower> followers;
  private final PartSource ownParts;
  private final ProducerZnodes producers;
  private final String partition;
  private final TablePaths to;
  private final Awaited awaited;

  // Of the present attempt.
  private List<NewPart> copies = List.of();
  private Optional<MoveOffer> offer = Optional.empty();
  private Outcome outcome = Outcome.STAYED;

  private enum Outcome {
    STAYED,
    IN_DOUBT,
    MOVED
  }

  /**
   * A move that has not begun.
   *
   * @param ownParts hears of parts that are found damaged
   */
  public ShardMove(
      Tenures tenures,
      Function<Tenure, SchemaFollower> followers,
      ProducerZnodes producers,
      PartSource ownParts,
      String partition,
      TablePaths to,
      Awaited awaited) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.followers = followers;
    this.ownParts = ownParts;
    this.producers = producers;
    this.partition = partition;
    this.to = to;
    this.awaited = awaited;
  }

  /** Refuses what {@link #run} would refuse at its start, and changes nothing. */
  public void check() {
    try {
      tenures.during(this::requireFitting);
    } catch (MoveConflict passing) {
      replica.log(Level.DEBUG, "a move would wait: %s", passing.getMessage());
    }
  }

  /**
   * Moves the rows that the partition has now.
   *
   * @throws EngineException UNFINISHED if they have moved but too few replicas have them;
   *     KEEPER_EXCEPTION if it is not known. After any other error they are still here
   */
  public void run(Partitions.Copying copying) throws IOException {
    long firstConflictNanos = 0;
    for (int attempt = 1; ; attempt++) {
      long begunNanos = replica.time().monotonicNanos();
      Optional<RuntimeException> failure = Optional.empty();
      try {
        tenures.during(tenure -> attempt(tenure, copying));
      } catch (MoveConflict | EngineException e) {
        failure = Optional.of(e);
      }
      if (finish(since(begunNanos)) || failure.isEmpty()) {
        return;
      }
      if (!(failure.get() instanceof MoveConflict conflict)) {
        throw failure.get();
      }
      firstConflictNanos = attempt == 1 ? replica.time().monotonicNanos() : firstConflictNanos;
      if (attempt >= MIN_ATTEMPTS && since(firstConflictNanos).compareTo(awaited.limit()) > 0) {
        throw replica.error(
            ErrorCode.TIMEOUT_EXCEEDED,
            "partition %s was not moved in %d attempts, the last because %s; try again when"
                + " fewer inserts, mutations and ALTERs run on the two tables",
            partition,
            attempt,
            conflict.getMessage());
      }
      replica.log(Level.DEBUG, "a move begins again: %s", conflict.getMessage());
      for (NewPart copy : copies) {
        replica.local().directory().deleteRecursively(copy.directory());
      }
      copies = List.of();
      Cancellation.current().await(replica.news(), BACKOFF.after(attempt), () -> false);
    }
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(replica.time().monotonicNanos() - nanos);
  }

  /** Checks both tables; returns what requires that their definitions stay as they are. */
  private List<Op> requireFitting(Tenure tenure) {
    Coordinator session = tenure.session();
    session.sync();
    List<Optional<Znode>> nodes =
        session.read(List.of(Read.data(to.metadata()), Read.data(to.columns())));
    if (to.equals(replica.paths()) || nodes.stream().anyMatch(Optional::isEmpty)) {
      throw replica.error(
          ErrorCode.BAD_ARGUMENTS,
          "can't move a partition to %s: expected the path of the table on another shard, as in system.replicas",
          to.root());
    }
    List<Peer> targets = targets(session);
    if (replica.shared().isPresent()
        || session.get(to.shared().parts()).isPresent()
        || replica.settings().classic()
        || Stream.concat(targets.stream(), tenure.peers().stream()).anyMatch(Peer::classic)) {
      throw replica.error(
          ErrorCode.NOT_IMPLEMENTED,
          "can't move a partition between shards that use shared storage or the formats of"
              + " ClickHouse 18.16; copy the rows with INSERT SELECT instead");
    }
    SchemaFollower.Versioned own = followers.apply(tenure).follow();
    Znode metadata = nodes.get(0).orElseThrow();
    Znode columns = nodes.get(1).orElseThrow();
    TableSchema other = new TableSchema(metadata.text(), columns.text());
    if (!own.schema().same(other) || own.schema().adaptive() != other.adaptive()) {
      if (altering(tenure.require(Read.data(replica.paths().columns()))) || altering(columns)) {
        throw new MoveConflict("an ALTER has reached only one of the shards");
      }
      try {
        own.schema().requireSame(other);
        other.requireSame(own.schema());
      } catch (EngineException e) {
        throw e.within("can't move a partition of " + replica + " to " + to.root());
      }
    }
    if (targets.stream().filter(Peer::serving).count() < Math.max(1, copiesWanted(targets))) {
      throw replica.error(
          ErrorCode.TOO_FEW_LIVE_REPLICAS,
          "can't move a partition to %s while its replicas %s are not active; start them, or use SYSTEM DROP REPLICA",
          to.root(),
          targets.stream().filter(peer -> !peer.serving()).map(Peer::name).toList());
    }
    return List.of(
        Op.check(replica.paths().metadata(), own.metadataVersion()),
        Op.check(replica.paths().columns(), own.columnsVersion()),
        Op.check(to.metadata(), metadata.version()),
        Op.check(to.columns(), columns.version()));
  }

  private boolean altering(Znode columns) {
    return columns.version() > 0
        && replica.time().wallMillis() - columns.modifiedMillis() < PATIENCE.toMillis();
  }

  private List<Peer> targets(Coordinator session) {
    return Peer.all(session, to).stream().filter(peer -> !peer.loader()).toList();
  }

  private static int copiesWanted(List<Peer> targets) {
    return Math.min(2, targets.size());
  }

  private Tenure attempt(Tenure tenure, Partitions.Copying copying) throws IOException {
    TableName table = replica.local().create().name();
    String lastStatement =
        replica
            .local()
            .lastClusterStatement(table)
            .orElseThrow(() -> new MoveConflict("a statement for all shards is unfinished here"));
    List<Op> leaving = new ArrayList<>(requireFitting(tenure));
    if (tenure.session().get(replica.paths().blockNumbers(partition)).isEmpty()) {
      return tenure;
    }
    Partitions partitions = new Partitions(tenures);
    try (BlockLocks locks = new BlockLocks(tenure)) {
      PartName range = partitions.below(tenure, locks, partition);
      awaitEarlierNumbers(tenure, SequentialName.number(locks.release().get(0).path()));
      String version = replica.paths().of(PARTITION_VERSION);
      leaving.add(Op.set(version, "", tenure.require(Read.data(version)).version()));
      tenure.log().pull();
      partitions.awaitWhole(tenure, range, awaited.limit());
      copies = copying.of(range);
      Map<PartName, PartHeader> parts = new LinkedHashMap<>();
      copies.forEach(copy -> parts.put(copy.like(), copy.header()));
      tenure.log().pull();
      Quorums quorums = Quorums.read(tenure);
      if (tenure.log().mutations().version(partition) > range.maxBlock()) {
        throw new MoveConflict("a mutation has begun meanwhile");
      }
      if (parts.keySet().stream().anyMatch(part -> quorums.required(part) > 0)) {
        throw new MoveConflict("a part waits for its quorum");
      }
      if (parts.isEmpty()) {
        return tenure;
      }
      leaving.addAll(List.of(tenure.fence(), Op.set(replica.paths().log(), "")));
      leaving.addAll(List.of(MoveNotice.counting(replica.paths()), MoveNotice.counting(to)));
      MovedParts.noteTarget(tenure, range, to);
      MovedParts.notePositions(tenure, producers);
      leaving.addAll(locks.release());
      leaving.add(replica.append(replica.entry(new Action.DropRange(range, false))));
      String endpoint = replica.own().of("move-" + range.text());
      offer =
          Optional.of(
              new MoveOffer(
                  table,
                  replica.paths(),
                  replica.name(),
                  endpoint,
                  lastStatement,
                  range,
                  parts,
                  leaving));
      Runnable stopServing = serve(tenure, endpoint, copies);
      try (MoveNotice notice = new MoveNotice(tenure, to)) {
        notice.give();
        awaitNews(tenure, notice::isHeard);
        negotiate(tenure);
      } finally {
        stopServing.run();
      }
    }
    return tenure;
  }

  /** Whoever holds an earlier number may yet change these rows: a mutation, a drop or a move. */
  private void awaitEarlierNumbers(Tenure tenure, long own) {
    Read counter = tenure.watched(Read.children(replica.paths().blockNumbers(partition)));
    awaitNews(
        tenure,
        () ->
            tenure.require(counter).children().stream()
                .noneMatch(name -> SequentialName.number(name) < own));
  }

  private void awaitNews(Tenure tenure, BooleanSupplier condition) {
    boolean holds;
    do {
      holds =
          Cancellation.current()
              .await(
                  replica.news(),
                  LOOK_AGAIN,
                  () -> {
                    tenure.requireGoing();
                    return condition.getAsBoolean();
                  });
    } while (!holds);
  }

  private Runnable serve(Tenure tenure, String endpoint, List<NewPart> served) {
    PartSource source =
        new PartSource() {
          @Override
          public Optional<Lent> lend(PartName part) {
            return served.stream()
                .filter(copy -> copy.like().equals(part))
                .findFirst()
                .map(copy -> replica.local().directory().within(copy.directory()))
                .map(files -> new Lent(files, () -> {}));
          }

          @Override
          public void damaged(PartName part) {
            ownParts.damaged(part);
          }
        };
    ReplicaAddress address =
        ReplicaAddress.parse(tenure.require(Read.data(replica.own().host())).text());
    return replica.services().transport().serve(address, replica.endpoint(endpoint), source);
  }

  /** Writes the offer and waits for the reply. Throws unless the target has committed. */
  private void negotiate(Tenure tenure) {

    List<Op> ops =
        List.of(
            Op.set(to.moves(), ""),
            Op.create(
                Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL,
                to.moves() + "/move-",
                offer.orElseThrow().text()));
    outcome = Outcome.IN_DOUBT;
    if (!(tenure.multi(ops) instanceof Committed committed)) {
      outcome = Outcome.STAYED;
      throw new MoveConflict("the other table is being dropped");
    }
    String path = committed.paths().get(1);
    long offeredNanos = replica.time().monotonicNanos();
    Optional<Reply> reply;
    try {
      awaitNews(tenure, () -> answered(tenure, path, offeredNanos));
    } finally {
      reply = withdraw(tenure.session(), path);
    }
    if (outcome != Outcome.MOVED) {
      throw reply
          .<RuntimeException>map(
              last ->
                  switch (last.state()) {
                    case FAILED -> last.error().within("partition " + partition + " was not moved");
                    case CONFLICT -> new MoveConflict(last.message());
                    case TAKEN, COMMITTED ->
                        new MoveConflict("replica " + last.taker() + " has stopped");
                  })
          .orElseGet(
              () ->
                  replica.error(
                      ErrorCode.NO_ACTIVE_REPLICAS,
                      "the move has failed: no replica of the target %s has fetched partition %s."
                          + " Make sure that one of them is active, runs this release or a later one, and"
                          + " has its fetches started; then try again",
                      to.root(),
                      partition));
    }
  }

  /** Whether there is a last reply, or none will come. */
  private boolean answered(Tenure tenure, String path, long offeredNanos) {
    Optional<Znode> node = tenure.session().read(List.of(tenure.watched(Read.data(path)))).get(0);
    if (node.isEmpty() || node.get().version() > MoveOffer.TAKEN) {
      return true;
    }
    if (node.get().version() == MoveOffer.OFFERED) {
      return since(offeredNanos).compareTo(PATIENCE) > 0;
    }
    Reply reply = Reply.parse(node.get().text());
    return targets(tenure.session()).stream()
        .noneMatch(
            peer ->
                peer.name().equals(reply.taker())
                    && peer.active()
                    && peer.hostVersion() == reply.hostVersion());
  }

  /** Deletes the offer, after which it cannot be committed, and notes whether it was. */
  private Optional<Reply> withdraw(Coordinator session, String path) {
    for (Optional<Znode> node = session.get(path); node.isPresent(); node = session.get(path)) {
      Optional<Reply> reply =
          node.filter(one -> one.version() > MoveOffer.OFFERED).map(one -> Reply.parse(one.text()));
      if (reply.filter(one -> one.state() == Reply.State.COMMITTED).isPresent()) {
        outcome = Outcome.MOVED;
      }
      if (Znodes.answered(session.multi(List.of(Op.delete(path, node.get().version()))))
          instanceof Committed) {
        outcome = outcome == Outcome.MOVED ? outcome : Outcome.STAYED;
        return reply;
      }
    }
    return Optional.empty();
  }

  /**
   * Ends an attempt, also for a statement that is cancelled.
   *
   * @param taken how long the first replica of the target needed for the parts
   * @return whether they have moved
   */
  private boolean finish(Duration taken) throws IOException {
    if (outcome == Outcome.STAYED) {
      return false;
    }
    try (Cancellation.Binding shield = Cancellation.shield()) {
      if (!tenures.await(replica.news(), awaited.limit(), this::decide)
          && outcome == Outcome.IN_DOUBT) {
        throw replica.error(
            ErrorCode.KEEPER_EXCEPTION,
            "it is not known whether partition %s has moved; run the statement again. %s",
            partition,
            keepCopies());
      }
      if (outcome == Outcome.STAYED) {
        return false;
      }
      Set<Long> blocks = new TreeSet<>();
      if (!tenures.await(
          replica.news(),
          awaited.limit().plus(taken.multipliedBy(3)),
          tenure -> replicated(tenure, blocks))) {
        throw replica.error(
            ErrorCode.UNFINISHED,
            "partition %s has moved to %s, but only one replica there is known to have it. %s",
            partition,
            to.root(),
            keepCopies());
      }
    }
    List<Op> leaving = offer.orElseThrow().leaving();
    String entry = new String(leaving.get(leaving.size() - 1).data(), StandardCharsets.UTF_8);
    long number = tenures.during(tenure -> tenure.log().pointer() - 1); // its own, or a later one
    new Waiting(tenures, awaited).forEntry(new Waiting.Logged(number, entry));
    return true;
  }

  /** Reads the log. The offer's number or fence is gone, so it cannot be committed any more. */
  private boolean decide(Tenure tenure) {
    tenure.session().sync();
    tenure.log().pullAfterCommit();
    if (outcome == Outcome.IN_DOUBT) {
      PartName part = copies.get(0).like();
      boolean dropped =
          tenure.queue().drops(part)
              || (tenure.queue().virtualParts().holding(part).isEmpty()
                  && replica.parts().covering(part).isEmpty());
      outcome = dropped ? Outcome.MOVED : Outcome.STAYED;
    }
    if (outcome == Outcome.MOVED) {
      // ClickHouse refuses consistent reads while it lacks the last part of a quorum.
      tenure.multi(Quorums.read(tenure).ending(offer.orElseThrow().range()));
    }
    return true;
  }

  /**
   * Whether enough replicas of the target have the moved parts, or they have left it again.
   *
   * @param blocks a block of each part that the partition had there at the first call
   */
  private boolean replicated(Tenure tenure, Set<Long> blocks) {
    List<Peer> targets = targets(tenure.session());
    List<List<PartName>> held =
        tenure
            .session()
            .read(
                targets.stream()
                    .map(peer -> tenure.watched(Read.children(peer.paths().parts())))
                    .toList())
            .stream()
            .map(node -> Replica.partNames(Znodes.names(node)).stream())
            .map(parts -> parts.filter(part -> part.partition().equals(partition)).toList())
            .toList();
    if (blocks.isEmpty()) {
      held.forEach(parts -> parts.forEach(part -> blocks.add(part.minBlock())));
    }
    return blocks.stream()
        .mapToLong(block -> held.stream().filter(parts -> has(parts, block)).count())
        .allMatch(holders -> holders == 0 || holders >= copiesWanted(targets));
  }

  private static boolean has(List<PartName> parts, long block) {
    return parts.stream().anyMatch(part -> part.minBlock() <= block && block <= part.maxBlock());
  }

  /** Puts the copies where an operator finds them, and returns a sentence that says so. */
  private String keepCopies() throws IOException {
    Disk disk = replica.local().directory();
    disk.createDirectories("detached");
    for (NewPart copy : copies) {
      String name;
      int attempt = 0;
      do {
        name = "detached/" + new DetachedName(Optional.of("clone"), copy.like(), attempt++).text();
      } while (disk.exists(name));
      disk.rename(copy.directory(), name);
    }
    disk.syncDirectory("detached");
    disk.syncDirectory("");
    String note =
        "Spare copies of its parts are in detached/clone_%s_*; drop them when all replicas are in sync"
            .formatted(partition);
    replica.log(Level.WARNING, "the move of partition %s is unconfirmed. %s", partition, note);
    return note;
  }
}
