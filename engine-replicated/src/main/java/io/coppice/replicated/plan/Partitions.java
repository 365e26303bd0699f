package io.coppice.replicated.plan;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.CommitMarks;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.execute.Detaching;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.DroppedIds;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.StaleIds;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.ReplicationQueue;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.DetachRecord;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Commands about whole partitions and parts of a replicated table.
 *
 * <p>A partition is dropped by taking a block number: the range is all below it. Inserts that hold
 * lower numbers lose them, so nothing comes into the range once it is in the log. Thread-safe.
 */
public final class Partitions {
  /** The mutation in the name of a range, since 19.x: it holds parts whatever they went through. */
  private static final long ANY_MUTATION = 999_999_999;

  /** In one transaction. */
  private static final int MAX_RANGES = 100;

  /** More than the operations of one range take, without the table's path. */
  private static final int RANGE_BYTES = 2000;

  private final Tenures tenures;
  private final Replica replica;
  private final TablePaths paths;
  private final boolean forced;

  /** Copies the active parts in a range of another table into this one's directory. */
  public interface Copying {
    /** The copies, each {@code like} the part that it is of. */
    List<NewPart> of(PartName range) throws IOException;
  }

  public Partitions(Tenures tenures) {
    this(tenures, false);
  }

  private Partitions(Tenures tenures, boolean forced) {
    this.forced = forced;
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.paths = replica.paths();
  }

  /**
   * Says whether a large drop may forget ids before its commit; see {@link DedupIds#forgetting}.
   */
  public Partitions withForced(boolean other) {
    return new Partitions(tenures, other);
  }

  /** The ids of all that ever had a part. */
  public List<String> ids() {
    return tenures.during(
        tenure -> {
          tenure.session().sync();
          return tenure.session().children(paths.blockNumbers());
        });
  }

  /** DROP and DETACH PARTITION, and TRUNCATE. The rows are not deduplicated afterwards. */
  public void drop(List<String> partitions, boolean detach, Awaited awaited) {
    ranges(partitions, true, range -> replica.entry(new Action.DropRange(range, detach)), awaited);
  }

  /** CLEAR COLUMN as 18.16 knows it. */
  public void clear(List<String> partitions, String column, Awaited awaited) {
    ranges(
        partitions,
        false,
        range -> LogEntry.of(replica.nowSeconds(), "", new Action.ClearColumn(column, range)),
        awaited);
  }

  private void ranges(
      List<String> partitions,
      boolean dropping,
      Function<PartName, LogEntry> entry,
      Awaited awaited) {
    Set<String> known = new HashSet<>(ids());
    List<Waiting.Logged> entries = new ArrayList<>();
    List<String> chosen = partitions.stream().filter(known::contains).distinct().toList();
    int maxStep = tenures.during(this::rangesAtOnce);
    int step = maxStep;
    boolean checked = forced || !dropping;
    for (int from = 0; from < chosen.size(); ) {
      if (!checked && step < chosen.size()) {
        requireForgettable(chosen);
        checked = true;
      }
      List<String> batch = chosen.subList(from, Math.min(chosen.size(), from + step));
      Optional<List<Waiting.Logged>> logged =
          tenures.once(
              "change partition " + batch.get(0),
              from + step >= chosen.size() ? CommitMarks.LAST : "_" + batch.get(batch.size() - 1),
              tenure -> commitRanges(tenure, batch, dropping, entry));
      if (logged.filter(List::isEmpty).isPresent()) {
        step = batch.size() / 2;
      } else {
        logged.ifPresent(entries::addAll);
        from += batch.size();
        step = Math.min(maxStep, 2 * step);
      }
    }
    new Waiting(tenures, awaited).forEntries(entries);
  }

  private void requireForgettable(List<String> partitions) {
    tenures.during(
        tenure -> {
          DedupIds.requireForgettable(tenure, partitions);
          return tenure;
        });
  }

  /** Ids take up to half of a request. The range of a shared table lists all its parts. */
  private int rangesAtOnce(Tenure tenure) {
    int fitting =
        tenure.session().requestLimitBytes() / 4 / (RANGE_BYTES + 3 * paths.root().length());
    return replica.shared().isPresent() ? 1 : Math.max(1, Math.min(MAX_RANGES, fitting));
  }

  /**
   * The caller has prepared the mark of the last partition. Each other one gets its own.
   *
   * @return no entries if the batch must be smaller, because its ids do not fit in one request
   */
  private Optional<List<Waiting.Logged>> commitRanges(
      Tenure tenure, List<String> batch, boolean dropping, Function<PartName, LogEntry> entry) {
    List<Op> ops =
        new ArrayList<>(Leader.requireNoServer(tenure, "change partition " + batch.get(0)));
    List<String> partitions = new ArrayList<>(batch.subList(0, batch.size() - 1));
    CommitMarks.of(replica.ensemble())
        .ifPresent(
            marks -> {
              partitions.removeIf(partition -> marks.has(tenure.session(), "_" + partition));
              partitions.forEach(partition -> ops.add(marks.creation("_" + partition)));
            });
    partitions.add(batch.get(batch.size() - 1));
    try (BlockLocks locks = new BlockLocks(tenure)) {
      List<PartName> ranges = below(tenure, locks, partitions);
      List<LogEntry> logged = ranges.stream().map(entry).toList();
      boolean detach = logged.get(0).action() instanceof Action.DropRange drop && drop.detach();
      Optional<List<Op>> suspended =
          detach ? DedupIds.suspending(tenure, ranges) : Optional.empty();
      if (dropping) {
        Optional<List<Op>> ids = suspended.or(() -> DedupIds.forgetting(tenure, ranges, forced));
        if (ids.isEmpty()) {
          return Optional.of(List.of());
        }
        ops.addAll(forgetting(tenure, ranges, ids.get()));
      } else {
        ops.add(Op.set(paths.log(), ""));
      }
      ops.addAll(locks.release());
      for (LogEntry one : logged) {
        if (one.action() instanceof Action.DropRange drop) {
          ops.addAll(SharedParts.removal(tenure, drop.range(), drop.detach()));
        }
      }
      if (detach) {
        ops.addAll(DetachRecord.creation(tenure, ranges));
      }
      int first = ops.size();
      logged.forEach(one -> ops.add(replica.append(one)));
      if (!(tenure.multiMarked(ops) instanceof Committed committed)) {
        return Optional.empty();
      }
      locks.usedAll();
      DroppedIds.deleteAfter(tenure, ops);
      tenure.log().wake();
      return Optional.of(
          IntStream.range(first, ops.size())
              .mapToObj(i -> Waiting.Logged.at(i, ops, committed))
              .toList());
    }
  }

  /** Takes a number, and names all that is below it. */
  PartName below(Tenure tenure, BlockLocks locks, String partition) {
    return below(tenure, locks, List.of(partition)).get(0);
  }

  private List<PartName> below(Tenure tenure, BlockLocks locks, List<String> partitions) {
    List<BlockLocks.Lock> taken = locks.takeInEach(partitions);
    locks.overtake(taken);
    boolean classic = replica.settings().classic();
    if (classic) {
      tenure.log().pull();
    }
    return taken.stream()
        .map(
            lock ->
                new PartName(
                    lock.partition(),
                    0,
                    Math.max(0, lock.number() - 1),
                    PartName.LEGACY_MAX_LEVEL,
                    classic ? tenure.log().mutations().version(lock.partition()) : ANY_MUTATION))
        .toList();
  }

  private List<Op> forgetting(Tenure tenure, PartName range) {
    List<PartName> ranges = List.of(range);
    return forgetting(tenure, ranges, DedupIds.forgetting(tenure, ranges, forced).orElseThrow());
  }

  /** What goes with ranges: the ids of their rows, their quorums, and plans that are being made. */
  private List<Op> forgetting(Tenure tenure, List<PartName> ranges, List<Op> ids) {
    List<Op> ops = new ArrayList<>(ids);
    ops.addAll(Quorums.read(tenure).ending(ranges));
    if (ranges.stream().anyMatch(VirtualParts::range)) {
      ops.add(Op.set(paths.log(), ""));
    }
    if (!replica.settings().classic()) {
      ops.add(Op.set(paths.of("alter_partition_version"), ""));
    }
    return ops;
  }

  /**
   * DROP and DETACH PART.
   *
   * @throws EngineException NO_SUCH_DATA_PART; PART_IS_TEMPORARILY_LOCKED when an entry has taken
   *     it
   */
  public void dropPart(PartName part, boolean detach, Awaited awaited) {
    tenures
        .once(
            "drop part " + part,
            CommitMarks.LAST,
            tenure -> {
              List<Op> ops = new ArrayList<>(Leader.requireNoServer(tenure, "drop a part"));
              ReplicaMergePredicate predicate =
                  ReplicaMergePredicate.read(tenure, List.of(part.partition()));
              if (predicate.parts().stream().noneMatch(there -> there.name().equals(part))) {
                throw replica.error(
                    ErrorCode.NO_SUCH_DATA_PART,
                    "there is no active part %s; system.parts lists the active parts",
                    part);
              }
              Optional<String> against = predicate.against(part);
              if (against.isPresent()) {
                throw replica.error(
                    ErrorCode.PART_IS_TEMPORARILY_LOCKED,
                    "can't drop the part now: %s; look up the current parts in system.parts, and"
                        + " try again",
                    against.get());
              }
              Optional<List<Op>> suspended =
                  detach ? DedupIds.suspending(tenure, List.of(part)) : Optional.empty();
              ops.addAll(
                  suspended
                      .map(ids -> forgetting(tenure, List.of(part), ids))
                      .orElseGet(() -> forgetting(tenure, part)));
              if (detach) {
                ops.addAll(DetachRecord.creation(tenure, List.of(part)));
              }
              Optional<Waiting.Logged> logged =
                  predicate.commit(tenure, ops, List.of(new Action.DropRange(part, detach)));
              logged.ifPresent(any -> DroppedIds.deleteAfter(tenure, ops));
              return logged;
            })
        .ifPresent(new Waiting(tenures, awaited)::forEntry);
  }

  /** Waits for what other replicas have attached: its copies leave this one's detached/ then. */
  public void awaitAttached() {
    awaitAttached(part -> false);
  }

  /** Also waits until this replica has run the DETACHes of some partitions. */
  public void awaitDetached(Predicate<PartName> selected) {
    awaitAttached();
    Predicate<QueueEntry> awaited =
        entry ->
            entry.action() instanceof Action.DropRange drop
                && drop.detach()
                && selected.test(drop.range());
    if (!tenures.await(
        replica.progress(), Awaited.DEFAULT.limit(), tenure -> tenure.log().isThrough(awaited))) {
      throw replica.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "nothing was attached: this replica has yet to run a DETACH of the partition that"
              + " is in its replication queue; run SYSTEM SYNC REPLICA, and repeat the statement");
    }
  }

  /** Also waits for the fetches of some parts: the formats of 18.16 log an ATTACH as an insert. */
  public void awaitAttached(Predicate<PartName> fetched) {
    Predicate<QueueEntry> awaited =
        entry ->
            entry.action() instanceof Action.AttachPart
                || (entry.action() instanceof Action.GetPart
                    && fetched.test(entry.produces().get(0)));
    tenures.during(
        tenure -> {
          tenure.session().sync();
          return tenure.log().pull();
        });
    if (!tenures.await(
        replica.progress(), Awaited.DEFAULT.limit(), tenure -> tenure.log().isThrough(awaited))) {
      throw replica.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "nothing was attached: another replica has attached parts, which may hold the"
              + " same rows, and this replica has not fetched them yet; run SYSTEM SYNC REPLICA,"
              + " and check the rows before you attach again");
    }
  }

  /**
   * Waits until this replica has the rows of some partitions that were committed before the call.
   *
   * @throws EngineException TIMEOUT_EXCEEDED
   */
  public void awaitFetched(Predicate<PartName> meant, Duration limit) {
    String newest =
        tenures.during(
            tenure -> {
              tenure.session().sync();
              tenure.log().pull();
              tenure.log().store();
              return tenure.queue().newest();
            });
    Predicate<QueueEntry> awaited =
        entry ->
            (entry.storedUpTo(newest) || entry.entry().sourceReplica().isEmpty())
                && entry.sources().isEmpty()
                && entry.touches().stream().anyMatch(meant);
    if (!tenures.await(replica.progress(), limit, tenure -> tenure.log().isThrough(awaited))) {
      throw replica.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "nothing was copied: this replica of the source is still behind after %d s; see"
              + " system.replication_queue. With %s = 1 only the rows that this replica has are copied",
          limit.toSeconds(),
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
  }

  /** The highest version of a mutation in a partition; 0 if there is none. */
  public long mutationVersion(String partition) {
    return tenures.during(
        tenure -> {
          tenure.log().pull();
          return tenure.log().mutations().version(partition);
        });
  }

  /**
   * REPLACE PARTITION FROM, or ATTACH PARTITION FROM, which leaves out parts that came this way
   * before, unless a mutation has changed the partition since.
   */
  public void copy(
      String partition, TableName from, Copying copying, boolean replace, Awaited awaited) {
    copyAll(List.of(partition), from, copying, replace, awaited);
  }

  /** Copies several partitions. It waits only after the last, so a timeout leaves none out. */
  public void copyAll(
      List<String> partitions, TableName from, Copying copying, boolean replace, Awaited awaited) {
    List<Waiting.Logged> entries = new ArrayList<>();
    partitions.forEach(
        partition -> commitCopy(partition, from, copying, replace).ifPresent(entries::add));
    new Waiting(tenures, awaited).forEntries(entries);
  }

  private Optional<Waiting.Logged> commitCopy(
      String partition, TableName from, Copying copying, boolean replace) {
    return tenures.once(
        "copy partition " + partition,
        "_" + partition,
        tenure -> {
          List<NewPart> parts = new ArrayList<>();
          Set<String> ids = new HashSet<>();
          List<Op> ops = new ArrayList<>(List.of(tenure.conversions().await(tenures)));
          if (!replace) {
            tenure.session().sync();
          }
          for (NewPart part :
              copying.of(new PartName(partition, 0, Long.MAX_VALUE, PartName.MAX_LEVEL))) {
            String id =
                "blocks/" + partition + TablePaths.ID_OF_COPY + part.header().totalChecksumHex();
            if (replace || StaleIds.freeForCopy(tenure, id)) {
              parts.add(
                  replace || !ids.add(id)
                      ? part
                      : new NewPart(
                          part.directory(),
                          part.like(),
                          part.compact(),
                          part.header(),
                          List.of(id),
                          false));
            }
          }
          return receive(tenure, partition, from, parts, replace, ops)
              .map(committed -> Waiting.Logged.last(ops, committed));
        });
  }

  /** MOVE PARTITION TO TABLE: one transaction takes the rows out here and puts them in there. */
  public void move(String partition, Partitions to, Copying copying, Awaited awaited) {
    if (!replica.ensemble().equals(to.replica.ensemble()) || paths.equals(to.paths)) {
      throw replica.error(
          ErrorCode.NOT_IMPLEMENTED,
          "can't move a partition to %s: the target must be another table, and must use"
              + " the same ZooKeeper; copy the rows with INSERT SELECT instead",
          to.replica);
    }
    Optional<List<Waiting.Logged>> entries =
        tenures.once(
            "move partition " + partition,
            CommitMarks.LAST,
            tenure -> {
              try (BlockLocks locks = new BlockLocks(tenure)) {
                List<Op> ops =
                    new ArrayList<>(Leader.requireNoServer(tenure, "move partition " + partition));
                PartName range = below(tenure, locks, partition);
                // From here on another drop, or a mutation that the copies would miss, is in the
                // way.
                ops.addAll(forgetting(tenure, range));
                ops.add(
                    Op.check(
                        paths.mutations(), tenure.require(Read.data(paths.mutations())).version()));
                tenure.log().pull();
                awaitWhole(tenure, range, awaited.limit());
                ops.add(tenure.fence());
                ops.addAll(locks.release());
                ops.add(to.tenures.during(other -> other.conversions().await(to.tenures)));
                int dropIndex = ops.size();
                ops.add(replica.append(replica.entry(new Action.DropRange(range, false))));
                List<NewPart> parts = copying.of(range);
                ops.addAll(SharedParts.removal(tenure, range, false));
                Optional<Committed> result =
                    to.tenures.during(
                        other ->
                            to.receive(
                                other,
                                partition,
                                replica.local().create().name(),
                                parts,
                                false,
                                ops));
                result.ifPresent(committed -> locks.usedAll());
                return result.map(
                    committed ->
                        List.of(
                            Waiting.Logged.at(dropIndex, ops, committed),
                            Waiting.Logged.last(ops, committed)));
              }
            });
    if (entries.isPresent()) {
      new Waiting(tenures, awaited).forEntry(entries.get().get(0));
      new Waiting(to.tenures, awaited).forEntry(entries.get().get(1));
    }
  }

  void awaitWhole(Tenure tenure, PartName range, Duration limit) {
    boolean whole =
        Cancellation.current()
            .await(
                replica.progress(),
                limit,
                () -> {
                  tenure.requireGoing();
                  return tenure
                          .queue()
                          .open(
                              entry ->
                                  entry.sources().isEmpty()
                                      && entry.touches().stream()
                                          .anyMatch(part -> !part.disjoint(range)))
                          .isEmpty()
                      && PartRegistry.within(replica.parts().activeIn(range.partition()), range)
                          .stream()
                          .allMatch(part -> tenure.log().mutations().pending(part).isEmpty());
                });
    if (!whole) {
      throw replica.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "nothing was moved: this replica has not fetched or mutated all parts of"
              + " partition %s after %s; see system.replication_queue, and try again",
          range.partition(),
          limit);
    }
  }

  /** Commits parts of another table behind some operations, to which it adds its own. */
  private Optional<Committed> receive(
      Tenure tenure,
      String partition,
      TableName from,
      List<NewPart> parts,
      boolean replace,
      List<Op> ops)
      throws IOException {
    try (BlockLocks locks = new BlockLocks(tenure)) {
      List<BlockLocks.Wish> wishes =
          new ArrayList<>(List.of(new BlockLocks.Wish(partition, false, List.of())));
      parts.forEach(part -> wishes.add(part.wish(paths)));
      List<BlockLocks.Lock> taken = locks.takeInARow(wishes);
      if (taken.isEmpty()) {
        return Optional.empty();
      }
      return receive(tenure, locks, taken, from, parts, replace, ops);
    }
  }

  /** The same with the numbers taken: one that no part gets, and then one for each part. */
  Optional<Committed> receive(
      Tenure tenure,
      BlockLocks locks,
      List<BlockLocks.Lock> taken,
      TableName from,
      List<NewPart> parts,
      boolean replace,
      List<Op> ops)
      throws IOException {
    BlockLocks.Lock first = taken.get(0);
    String partition = first.partition();
    long number = first.number();
    Optional<PartName> dropped = Optional.empty();
    if (replace && number > 0) {
      ops.addAll(Leader.requireNoServer(tenure, "replace a partition"));
      locks.overtake(first);
      dropped =
          Optional.of(
              new PartName(
                  partition,
                  0,
                  number,
                  PartName.MAX_LEVEL,
                  replica.settings().classic() ? 0 : ANY_MUTATION));
      ops.addAll(forgetting(tenure, dropped.get()));
    }
    List<PartName> names = new ArrayList<>();
    for (BlockLocks.Lock lock : taken.subList(1, taken.size())) {
      NewPart part = parts.get(names.size());
      PartName name = new PartName(partition, lock.number(), lock.number(), part.like().level());
      names.add(name);
      ops.addAll(part.creation(replica, name));
    }
    ops.addAll(locks.release());
    ops.add(
        replica.append(
            replica.entry(
                new Action.ReplaceRange(
                    dropped.orElse(new PartName(partition, number, number, PartName.MAX_LEVEL)),
                    from.database().orElse(""),
                    from.table(),
                    parts.stream().map(NewPart::like).toList(),
                    names,
                    parts.stream().map(part -> part.header().totalChecksumHex()).toList(),
                    tenure.require(Read.data(paths.columns())).version()))));
    Optional<Committed> result = swap(tenure, parts, names, dropped, ops);
    if (result.isPresent()) {
      locks.usedAll();
      DroppedIds.deleteAfter(tenure, ops);
    }
    return result;
  }

  /** Commits, and has readers here see the new parts instead of the old ones at once. */
  private Optional<Committed> swap(
      Tenure tenure,
      List<NewPart> parts,
      List<PartName> names,
      Optional<PartName> dropped,
      List<Op> ops)
      throws IOException {
    List<PartRegistry.Placed> placed = new ArrayList<>();
    Runnable ended = () -> {};
    try (ReplicationQueue.Claim claim =
        tenure.queue().claim(Stream.concat(names.stream(), dropped.stream()).toList())) {
      if (dropped.isPresent()) {
        tenure.queue().cancelWithin(dropped.get());
        if (!replica
            .progress()
            .await(Awaited.DEFAULT.limit(), () -> tenure.queue().idle(dropped.get()))) {
          return Optional.empty();
        }
        tenure.log().pull();
        new Detaching(tenure).ahead(dropped.get());
      }
      ended = replica.registry().beginReplacement(dropped, names);
      List<Op> sharing = new ArrayList<>();
      for (NewPart part : parts) {
        PartRegistry.Placed one =
            replica
                .registry()
                .placeNew(tenure, part.directory(), names.get(placed.size()), List.of(), dropped);
        placed.add(one);
        sharing.addAll(one.publication());
      }
      dropped.ifPresent(range -> sharing.addAll(SharedParts.removal(tenure, range, false)));
      ops.addAll(ops.size() - 1, sharing); // the log entry stays the last
      tenure.log().requirePulling();
      if (!(tenure.multiMarked(ops) instanceof Committed committed)) {
        return Optional.empty();
      }
      try {
        tenure
            .log()
            .pullAfterCommit(); // its entry keeps others out of the range when the claim has ended
        if (dropped.isPresent()) {
          new Detaching(tenure).ahead(dropped.get()); // a DETACH PART may have come between
        }
      } finally {
        replica.registry().accept(placed, dropped);
        tenure.noteNewRows();
      }
      dropped.ifPresent(range -> purge(tenure, range));
      return Optional.of(committed);
    } finally {
      replica.registry().abandon(tenure, placed);
      ended.run();
    }
  }

  /** The replacement is committed, so an error is not the statement's: its entry tries again. */
  private void purge(Tenure tenure, PartName range) {
    try {
      replica.registry().purge(tenure, range);
    } catch (IOException | EngineException e) {
      replica.log(System.Logger.Level.DEBUG, "can't delete the parts of %s yet: %s", range, e);
    }
  }

  /**
   * FORGET PARTITION: deletes the counter of a partition. For a ClickHouse replica its numbers
   * begin anew, so all that speaks of the old ones must be gone, or goes with it.
   *
   * @throws EngineException CANNOT_FORGET_PARTITION saying what is left of it
   */
  public void forget(String partition) {
    tenures.insisting(
        "forget partition " + partition,
        tenure -> {
          Coordinator session = tenure.session();
          session.sync();
          if (session.get(paths.blockNumbers(partition)).isEmpty()) {
            throw unforgettable(partition, "ZooKeeper does not know this partition");
          }
          try (BlockLocks locks = new BlockLocks(tenure)) {
            BlockLocks.Lock lock = locks.take(partition);
            if (session.children(paths.blockNumbers(partition)).size() > 1) {
              throw unforgettable(
                  partition,
                  "an insert or mutation is running in it; try again when that has finished");
            }
            List<Op> ops = new ArrayList<>();
            ops.add(
                Op.check(
                    paths.mutations(), tenure.require(Read.data(paths.mutations())).version()));
            tenure.log().pull();
            tenure.log().store();
            long logEnd = tenure.log().pointer();
            List<String> mutations =
                tenure.log().mutations().entries().entrySet().stream()
                    .filter(one -> one.getValue().blockNumbers().containsKey(partition))
                    .map(Map.Entry::getKey)
                    .toList();
            for (Peer peer : tenure.peers()) {
              requireNothing(session, peer, partition, logEnd, mutations);
            }
            if (replica.shared().isPresent()
                && SharedParts.list(tenure).all().stream()
                    .anyMatch(one -> one.part().partition().equals(partition))) {
              throw unforgettable(
                  partition,
                  "it has detached parts, or objects that are not deleted yet; attach or drop the detached parts, and try again after the bucket's cleanup");
            }
            if (!forced && MovedParts.haveIds(tenure, partition)) {
              throw unforgettable(
                  partition,
                  ("a retry would double the rows that have moved to another shard. Wait until they"
                          + " leave the deduplication window, or set %s = 1 to accept that risk")
                      .formatted(ChangeKeys.COPPICE_ALLOW_ROW_LOSS));
            }
            // Only now is it known that the ids guard no rows.
            PartName range = new PartName(partition, 0, lock.number(), PartName.MAX_LEVEL);
            ops.addAll(forgetting(tenure, List.of(range), DedupIds.forgetting(tenure, range)));
            mutations.forEach(name -> ops.add(Op.delete(paths.mutations() + "/" + name)));
            session.children(paths.quorumFailed()).stream()
                .filter(part -> part.startsWith(partition + "_"))
                .forEach(part -> ops.add(Op.delete(paths.quorumFailed() + "/" + part)));
            // No entry was appended meanwhile. The probe costs a number of the log, which is then
            // no entry's.
            ops.add(Op.checkAbsent(paths.logEntry(logEnd)));
            ops.addAll(
                List.of(
                    Op.delete(lock.path()),
                    Op.delete(paths.blockNumbers(partition)),
                    tenure.forgotten().noting(lock),
                    Op.set(paths.blockNumbers(), "")));
            if (!(tenure.multi(ops) instanceof Committed committed)) {
              return Optional.empty();
            }
            DroppedIds.deleteAfter(tenure, ops);
            return Optional.of(committed);
          }
        });
  }

  private void requireNothing(
      Coordinator session, Peer peer, String partition, long logEnd, List<String> mutations) {
    if (peer.lost()
        || (peer.logPointer() < logEnd && mayAwait(session, peer, partition, logEnd))
        || mutations.stream().anyMatch(name -> name.compareTo(peer.mutationPointer()) > 0)) {
      throw unforgettable(
          partition, "replica " + peer.name() + " is behind; run SYSTEM SYNC REPLICA there");
    }
    List<PartName> parts = new ArrayList<>();
    peer.queue(session).forEach(entry -> parts.addAll(entry.touches()));
    parts.addAll(Replica.partNames(session.children(peer.paths().parts())));
    if (parts.stream().anyMatch(part -> part.partition().equals(partition))) {
      throw unforgettable(
          partition,
          "replica " + peer.name() + " has or awaits parts of it; run DROP PARTITION first");
    }
  }

  /** The stored pointer of a replica lags while other partitions get inserts. */
  private boolean mayAwait(Coordinator session, Peer peer, String partition, long logEnd) {
    if (!peer.active() || !replica.allCurrent()) {
      return true;
    }
    List<String> unread =
        LongStream.range(peer.logPointer(), logEnd)
            .mapToObj(number -> TablePaths.name(paths.logEntry(number)))
            .toList();
    return Znodes.data(session, paths.log(), unread).values().stream()
        .flatMap(node -> new QueueEntry("", node.text()).touches().stream())
        .anyMatch(part -> part.partition().equals(partition));
  }

  private EngineException unforgettable(String partition, String why) {
    return replica.error(
        ErrorCode.CANNOT_FORGET_PARTITION, "can't forget partition %s: %s", partition, why);
  }
}
