package io.coppice.replicated.plan;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.StoredSets;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.execute.Downloads;
import io.coppice.replicated.execute.SchemaFollower;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.plan.MoveOffer.Reply;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Takes the partitions that other shards offer; see {@link ShardMove}. Thread-safe.
 *
 * <p>A statement for all shards reaches them one by one, so it could change moved rows twice or not
 * at all. Therefore the source takes its number, and this replica its numbers, between the same two
 * of such statements. A later mutation then finds the rows here, like those of a slow insert. One
 * that only one of the shards has got makes the move begin again.
 */
public final class ShardIntake {
  /** For a mutation to reach the second shard. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Tenures tenures;
  private final Tenure tenure;
  private final Replica replica;
  private final SchemaFollower schema;
  private final Downloads downloads;
  private final Runnable wake;

  public ShardIntake(Tenures tenures, Tenure tenure, SchemaFollower schema, Downloads downloads) {
    this.tenures = tenures;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.schema = schema;
    this.downloads = downloads;
    this.wake = tenure.duty("look for offered partitions", Lane.COORDINATION, this::look)::wake;
  }

  /** Watches for offers from now on. */
  public void start() {
    if (!replica.loader() && replica.shared().isEmpty()) {
      wake.run();
    }
  }

  private void look() {
    String moves = replica.paths().moves();
    // No watch stays on a znode that is not there yet, so the table's own is watched too.
    Optional<Znode> parent =
        tenure
            .session()
            .read(
                List.of(
                    Read.children(replica.paths().root()).watched(wake),
                    Read.data(moves).watched(wake)))
            .get(1);
    if (parent.filter(node -> node.childCount() > 0).isEmpty()
        || replica.stopped().contains(Activity.FETCHES)) {
      return;
    }
    Reply taken = new Reply(Reply.State.TAKEN, replica.name(), tenure.fence().version(), 0, "");
    Znodes.data(tenure.session(), moves)
        .forEach(
            (name, node) -> {
              String path = moves + "/" + name;
              if (node.version() == MoveOffer.OFFERED
                  && tenure.multi(List.of(Op.set(path, taken.text(), MoveOffer.OFFERED)))
                      instanceof Committed) {
                tenure
                    .duty("take a partition", Lane.FETCH, () -> answer(path, node.text(), taken))
                    .wake();
              }
            });
  }

  private void answer(String path, String offer, Reply taken) {
    Reply reply;
    try {
      take(path, MoveOffer.parse(offer), taken);
      return;
    } catch (MoveConflict e) {
      reply =
          taken.then(
              Reply.State.CONFLICT,
              Optional.of(new EngineException(ErrorCode.ABORTED, e.getMessage())));
    } catch (IOException | RuntimeException e) {
      tenure.requireGoing();
      reply = taken.then(Reply.State.FAILED, Optional.of(replica.typed(e)));
    }
    tenure.multi(List.of(Op.set(path, reply.text(), MoveOffer.TAKEN)));
  }

  private void take(String path, MoveOffer offer, Reply taken) throws IOException {
    replica.local().requireWritable();
    schema.follow(); // the offer requires the version that the source has compared
    String partition = offer.range().partition();
    List<BlockLocks.Wish> wishes =
        new ArrayList<>(List.of(new BlockLocks.Wish(partition, false, List.of())));
    // As an insert's, so that a drop or another move can take them away.
    offer
        .parts()
        .forEach((part, any) -> wishes.add(new BlockLocks.Wish(partition, true, List.of())));
    List<String> directories = new ArrayList<>();
    try (BlockLocks locks = new BlockLocks(tenure)) {
      requireSameStatement(offer);
      List<BlockLocks.Lock> numbers = locks.takeInARow(wishes);
      if (numbers.isEmpty()) {
        throw new MoveConflict("an insert or mutation has begun in the partition");
      }
      requireSameStatement(offer);
      List<NewPart> parts = fetch(path, offer, directories);
      List<Op> ops = new ArrayList<>(sameMutations(offer, numbers.get(0).number()));
      ops.add(
          Op.set(
              path, taken.then(Reply.State.COMMITTED, Optional.empty()).text(), MoveOffer.TAKEN));
      ops.addAll(offer.leaving());
      Map<PartName, Long> blocks = new LinkedHashMap<>();
      parts.forEach(part -> blocks.put(part.like(), numbers.get(blocks.size() + 1).number()));
      ops.addAll(MovedParts.recording(tenure, offer.source(), offer.range(), blocks));
      ops.add(tenure.conversions().await(tenures));
      if (new Partitions(tenures)
          .receive(tenure, locks, numbers, offer.table(), parts, false, ops)
          .isEmpty()) {
        throw new MoveConflict("another statement has changed one of the tables");
      }
    } finally {
      for (String directory : directories) {
        replica.registry().deleteTemporary(directory);
      }
    }
  }

  private void requireSameStatement(MoveOffer offer) {
    String theirs = offer.lastStatement();
    Optional<String> own = replica.local().lastClusterStatement(offer.table());
    if (own.filter(one -> one.equals(theirs) || one.isEmpty() || theirs.isEmpty()).isEmpty()) {
      throw new MoveConflict("a statement for all shards is unfinished on " + replica);
    }
  }

  private List<NewPart> fetch(String path, MoveOffer offer, List<String> directories)
      throws IOException {
    AtomicBoolean withdrawn = new AtomicBoolean();
    Runnable watch =
        () -> {
          withdrawn.set(true);
          downloads.cancelUnwanted();
        };
    Optional<Znode> host = tenure.session().get(offer.source().replica(offer.replica()).host());
    if (tenure.session().read(List.of(Read.data(path).watched(watch))).get(0).isEmpty()) {
      withdrawn.set(true);
    }
    Runnable wanted =
        () -> {
          tenure.requireGoing();
          if (withdrawn.get()) {
            throw replica.error(
                ErrorCode.ABORTED,
                "MOVE PARTITION TO SHARD was cancelled by the source shard, so this replica has"
                    + " stopped fetching the partition");
          }
        };
    TablePaths.OfReplica endpoint = new TablePaths.OfReplica(offer.endpoint());
    Peer source =
        new Peer(offer.replica(), endpoint, true, false, 0, Znodes.text(host), 0, 0, "", false);
    List<NewPart> parts = new ArrayList<>();
    for (Map.Entry<PartName, PartHeader> part : offer.parts().entrySet()) {
      wanted.run();
      String directory =
          downloads
              .fetch(new Downloads.Offer(source, part.getKey(), part.getValue()), false, wanted)
              .directory();
      directories.add(directory);
      Disk files = replica.local().directory().within(directory);
      replica.local().history().stamp(files);
      parts.add(
          new NewPart(directory, part.getKey(), false, PartHeader.of(files), List.of(), false));
    }
    return parts;
  }

  /** Waits until both shards have the same later mutations, and returns what keeps it so. */
  private List<Op> sameMutations(MoveOffer offer, long ownNumber) {
    List<Op> unchanged = new ArrayList<>();
    String partition = offer.range().partition();
    boolean same =
        replica
            .news()
            .await(
                PATIENCE,
                () -> {
                  tenure.requireGoing();
                  tenure.session().sync();
                  unchanged.clear();
                  return later(offer.source(), partition, offer.range().maxBlock(), unchanged)
                      .equals(later(replica.paths(), partition, ownNumber, unchanged));
                });
    if (!same) {
      throw new MoveConflict("a mutation has reached only one of the two shards");
    }
    return unchanged;
  }

  private List<String> later(TablePaths table, String partition, long number, List<Op> unchanged) {
    Optional<Znode> list =
        tenure.session().read(List.of(tenure.watched(Read.children(table.mutations())))).get(0);
    unchanged.add(Op.check(table.mutations(), list.map(Znode::version).orElse(Op.ANY)));
    return Znodes.data(tenure.session(), table.mutations(), Znodes.names(list)).values().stream()
        .map(node -> MutationEntry.parse(node.text()))
        .filter(mutation -> mutation.blockNumbers().getOrDefault(partition, -1L) > number)
        .map(mutation -> StoredSets.commands(mutation.commands()))
        .toList();
  }
}
