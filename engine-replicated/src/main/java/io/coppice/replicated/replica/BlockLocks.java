package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Block numbers that a statement has taken and not yet used. While the node of one is there, no
 * merge spans it and no later mutation is done. The transaction that uses a number deletes its
 * node; closing deletes the rest. Confined to one thread.
 */
public final class BlockLocks implements AutoCloseable {
  /** The values of a block number's node by which ClickHouse says what it is for. */
  private static final String OPERATION = "operation: ";

  private static final String NEW_PART = OPERATION + "1\n";
  private static final String UPDATE = OPERATION + "2\n";

  private final Tenure tenure;
  private final Set<String> held = new LinkedHashSet<>();
  private int roundTrips;

  /** A number of a partition, and its node. */
  public record Lock(String partition, long number, String path) {}

  /**
   * A wish for a number.
   *
   * @param conditions under which alone it is taken
   */
  public record Wish(String partition, boolean insert, List<Op> conditions) {}

  public BlockLocks(Tenure tenure) {
    this.tenure = tenure;
  }

  /** A number for each wish whose conditions hold. 1 RTT, also for partitions that are new. */
  public List<Optional<Lock>> take(List<Wish> wishes) {

    List<List<Op>> transactions = new ArrayList<>();
    wishes.stream()
        .map(Wish::partition)
        .distinct()
        .filter(partition -> !tenure.partitions().contains(partition))
        .forEach(partition -> transactions.add(counter(partition)));
    if (!transactions.isEmpty()) {
      transactions.add(List.of(tenure.forgotten().unchanged()));
    }
    int first = transactions.size();
    for (Wish wish : wishes) {
      List<Op> ops = new ArrayList<>(wish.conditions());
      ops.add(number(wish));
      transactions.add(ops);
    }
    if (transactions.isEmpty()) {
      return List.of();
    }
    roundTrips++;
    List<MultiResult> results = tenure.pipeline(transactions);
    List<Optional<Lock>> locks = new ArrayList<>();
    for (Wish wish : wishes) {
      if (results.get(first + locks.size()) instanceof Committed committed) {
        String path = committed.paths().get(wish.conditions().size());
        held.add(path);
        tenure.partitions().add(wish.partition());
        locks.add(Optional.of(new Lock(wish.partition(), SequentialName.number(path), path)));
      } else {
        if (results.get(first + locks.size()) instanceof MultiResult.Refused refused
            && refused.index() == wish.conditions().size()) {
          tenure.partitions().remove(wish.partition()); // it was forgotten
        }
        locks.add(Optional.empty());
      }
    }
    results.forEach(Znodes::answered);
    if (first > 0) {
      tenure.forgotten().checked(results.get(first - 1));
    }
    locks.stream().flatMap(Optional::stream).forEach(this::requireUsable);
    locks.replaceAll(lock -> lock.filter(tenure.forgotten()::admits));
    return locks;
  }

  /**
   * Numbers of one partition with nobody else's between them, so that no range or mutation parts
   * them; none if a condition does not hold. 1 RTT.
   */
  public List<Lock> takeInARow(List<Wish> wishes) {
    String partition = wishes.get(0).partition();
    List<Op> ops = new ArrayList<>();
    wishes.forEach(wish -> ops.addAll(wish.conditions()));
    int first = ops.size();
    wishes.forEach(wish -> ops.add(number(wish)));
    roundTrips++;
    List<MultiResult> results =
        tenure.pipeline(List.of(counter(partition), List.of(tenure.forgotten().unchanged()), ops));
    tenure.forgotten().checked(results.get(1));
    if (!(Znodes.answered(results.get(2)) instanceof Committed committed)) {
      return List.of();
    }
    List<String> paths = committed.paths().subList(first, ops.size());
    held.addAll(paths);
    List<Lock> locks =
        paths.stream().map(path -> new Lock(partition, SequentialName.number(path), path)).toList();
    locks.forEach(this::requireUsable);
    return tenure.forgotten().admits(locks.get(0)) ? locks : List.of();
  }

  private void requireUsable(Lock lock) {
    tenure.counters().require(tenure.paths().blockNumbers(lock.partition()), lock.number());
  }

  private List<Op> counter(String partition) {
    return List.of(
        Op.create(tenure.paths().blockNumbers(partition), ""),
        Op.set(tenure.paths().blockNumbers(), ""));
  }

  private Op number(Wish wish) {
    tenure.replica().shard().numberedPartitions().add(wish.partition());
    return Op.create(
        Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL,
        tenure.paths().blockNumbers(wish.partition()) + "/block-",
        tenure.paths().lockHolder(wish.insert()));
  }

  /** A number that is not for a part. */
  public Lock take(String partition) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Lock> lock = take(List.of(new Wish(partition, false, List.of()))).get(0);
      if (lock.isPresent()) {
        return lock.get();
      }
    }
    throw Znodes.overtaken("take a block number of partition " + partition);
  }

  /** Such a number in each of some partitions. Mostly 1 RTT. */
  public List<Lock> takeInEach(List<String> partitions) {
    Iterator<Optional<Lock>> taken =
        take(partitions.stream().map(id -> new Wish(id, false, List.of())).toList()).iterator();
    List<Lock> locks = new ArrayList<>();
    partitions.forEach(id -> locks.add(taken.next().orElseGet(() -> take(id))));
    return locks;
  }

  /** Takes away the numbers below one from inserts that have not committed: they take new ones. */
  public void overtake(Lock lock) {
    overtake(List.of(lock));
  }

  /** The same in several partitions. 1 RTT if there is nothing to take away. */
  public void overtake(List<Lock> locks) {
    Map<String, NavigableSet<Long>> lower =
        inUse(tenure, locks.stream().map(Lock::partition).toList());
    locks.forEach(lock -> lower.get(lock.partition()).tailSet(lock.number()).clear());
    delete(tenure, lower, node -> ofInsert(node.text()));
  }

  /** The oldest servers do not say what a number is for; then it counts as an insert's. */
  private static boolean ofInsert(String holder) {
    return holder.startsWith(OPERATION)
        ? holder.equals(NEW_PART)
        : !holder.endsWith("/abandonable_lock-other");
  }

  /** Whether a server holds a number below a version for a lightweight UPDATE. 2 RTT. */
  public static boolean updating(Tenure tenure, String partition, long version) {
    return Znodes.data(tenure.session(), tenure.paths().blockNumbers(partition)).entrySet().stream()
        .anyMatch(
            lock ->
                SequentialName.number(lock.getKey()) < version
                    && lock.getValue().text().equals(UPDATE));
  }

  /**
   * Deletes the numbers of a session that this process has given up. Keeper keeps them until the
   * session times out, and they hold up merges and mutations. The new tenure's fence keeps them
   * from being used.
   */
  public static void releaseOf(Tenure tenure, long sessionId) {
    Set<String> partitions = tenure.replica().shard().numberedPartitions();
    if (!partitions.isEmpty()) {
      delete(
          tenure,
          inUse(tenure, List.copyOf(partitions)),
          node -> node.ephemeralOwner() == sessionId);
      partitions.clear();
    }
  }

  private static void delete(
      Tenure tenure, Map<String, NavigableSet<Long>> among, Predicate<Znode> which) {
    Coordinator session = tenure.session();
    String counters = tenure.paths().blockNumbers();
    List<String> locks = new ArrayList<>();
    new TreeMap<>(among)
        .forEach(
            (partition, numbers) ->
                numbers.forEach(
                    number -> locks.add(partition + "/block-" + SequentialName.text(number))));
    Znodes.each(
        session,
        Znodes.data(session, counters, locks).entrySet().stream()
            .filter(lock -> which.test(lock.getValue()))
            .map(lock -> Op.delete(counters + "/" + lock.getKey()))
            .toList());
  }

  /** What deletes all that are held. */
  public List<Op> release() {
    return held.stream().map(Op::delete).toList();
  }

  /** The node of one was deleted by a transaction. */
  public void used(Lock lock) {
    held.remove(lock.path());
  }

  /** Those of all were. */
  public void usedAll() {
    held.clear();
  }

  /** How often the coordinator was waited for, to take numbers and to give them back. */
  public int roundTrips() {
    return roundTrips;
  }

  /** The numbers that anybody holds, by partition. 1 RTT. */
  public static Map<String, NavigableSet<Long>> inUse(
      Tenure tenure, Collection<String> partitions) {
    Iterator<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                partitions.stream()
                    .map(partition -> Read.children(tenure.paths().blockNumbers(partition)))
                    .toList())
            .iterator();
    Map<String, NavigableSet<Long>> numbers = new HashMap<>();
    for (String partition : partitions) {
      numbers.put(
          partition,
          Znodes.names(nodes.next()).stream()
              .map(SequentialName::number)
              .collect(Collectors.toCollection(TreeSet::new)));
    }
    return numbers;
  }

  @Override
  public void close() {
    if (!held.isEmpty() && !tenure.session().ended()) {
      roundTrips++;
      // Without an answer the session is over, and they go with it.
      tenure.session().pipeline(release().stream().map(List::of).toList());
    }
    held.clear();
  }
}
