package io.coppice.keeper;

import io.coppice.base.time.SimTime;
import io.coppice.keeper.raft.Replacement;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An ensemble and its clients on one thread, with simulated time, network and disks. A seed decides
 * everything. Only the sockets of the real keeper are left out.
 */
final class Simulation {
  private record Event(long atMillis, long number, Runnable task) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return atMillis != other.atMillis
          ? Long.compare(atMillis, other.atMillis)
          : Long.compare(number, other.number);
    }
  }

  final Random random;
  final SimTime time = new SimTime(1_700_000_000_000L);
  final SimChecks checks = new SimChecks(this);
  final List<SimMember> members = new ArrayList<>();
  final Map<String, Long> counts = new TreeMap<>();
  final boolean zstd;
  int snapshotDistance;
  boolean faulty;
  boolean writing = true;
  boolean onlyReading;
  boolean expectsMismatch;

  /** Changes messages between members on their way. */
  UnaryOperator<byte[]> network = UnaryOperator.identity();

  /** A hash of all messages and their times. */
  long trace;

  private final long seed;
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final List<SimClient> clients = new ArrayList<>();
  private final Set<List<Integer>> cut = new HashSet<>();
  private final Set<Integer> removed = new HashSet<>();
  private List<Integer> voters;
  private Replacement replacement;
  private long eventCount;
  private AssertionError violation;

  Simulation(long seed, int memberCount) {
    this.seed = seed;
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    snapshotDistance = 20 + random.nextInt(100);
    zstd = random.nextInt(4) == 0;
    voters = IntStream.rangeClosed(1, memberCount).boxed().toList();
    voters.forEach(id -> members.add(new SimMember(this, id, voters)));
    IntStream.range(0, 4).forEach(i -> clients.add(new SimClient(this, "client" + i)));
    after(
        0,
        () -> {
          members.forEach(SimMember::start);
          clients.forEach(SimClient::step);
        });
  }

  long nowMillis() {
    return time.monotonicNanos() / 1_000_000;
  }

  void after(long delayMillis, Runnable task) {
    events.add(new Event(nowMillis() + delayMillis, eventCount++, task));
  }

  void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  void fail(AssertionError error) {
    violation = violation != null ? violation : error;
  }

  SimMember member(int id) {
    return members.get(id - 1);
  }

  SimMember anyMember() {
    List<SimMember> present = members.stream().filter(member -> !member.retired).toList();
    return present.get(random.nextInt(present.size()));
  }

  Optional<SimMember> leader() {
    return members.stream()
        .filter(SimMember::leads)
        .max(Comparator.comparingInt(member -> member.process.replica.term()));
  }

  boolean isRemoved(int id) {
    return removed.contains(id);
  }

  void send(int from, int to, byte[] message) {
    if (to < 1 || to > members.size()) {
      fail(new AssertionError("member " + from + " sends to " + to + ", which does not exist"));
      return;
    }
    trace = (trace * 31 + Arrays.hashCode(message)) * 31 + nowMillis();
    if (!cut.isEmpty() && cut.contains(List.of(from, to)) || faulty && random.nextInt(200) == 0) {
      return;
    }
    for (int copies = faulty && random.nextInt(50) == 0 ? 2 : 1; copies > 0; copies--) {
      after(
          1 + random.nextInt(faulty && random.nextInt(200) == 0 ? 4000 : 4),
          () -> {
            SimMember.Incarnation target = member(to).process;
            if (target != null) {
              byte[] arriving =
                  network.apply(member(to).former ? member(to).asFormer(message) : message);
              if (arriving[0] == SimMember.ANSWER) {
                count("answers about differences");
              } else if (arriving[0] == SimMember.PIECE) {
                count("pieces of snapshots");
              }
              target.run(() -> target.replica.receive(from, arriving));
            }
          });
    }
  }

  /** Runs until a condition holds, and fails if that takes more than a simulated minute. */
  void runUntil(String what, BooleanSupplier condition) {
    for (long until = nowMillis() + 60_000; !condition.getAsBoolean(); run(50)) {
      checks.require(nowMillis() < until, "waited in vain until " + what);
    }
  }

  void run(long millis) {
    long until = nowMillis() + millis;
    after(millis, () -> {});
    while (violation == null && !events.isEmpty() && events.element().atMillis() <= until) {
      Event event = events.remove();
      time.advance(Duration.ofMillis(event.atMillis() - nowMillis()));
      event.task().run();
    }
    if (violation != null) {
      throw new AssertionError(
          "-Dcoppice.seed=" + seed + " at " + nowMillis() + " ms: " + violation.getMessage(),
          violation);
    }
  }

  /** Runs with faults of all kinds. */
  void runWithFaults(long millis) {
    faulty = true;
    for (long until = nowMillis() + millis; nowMillis() < until; run(random.nextInt(2000))) {
      injectFault();
    }
    faulty = false;
    heal();
  }

  void isolate(SimMember victim) {
    members.forEach(
        other -> cut.addAll(List.of(List.of(victim.id, other.id), List.of(other.id, victim.id))));
  }

  void heal() {
    cut.clear();
  }

  void cutAllPower() {
    for (SimMember member : members) {
      member.disk.crash();
      member.kill();
    }
  }

  private void injectFault() {
    SimMember victim = random.nextBoolean() ? leader().orElseGet(this::anyMember) : anyMember();
    switch (random.nextInt(16)) {
      case 0, 1 -> isolate(victim);
      case 2 -> cut.add(List.of(victim.id, anyMember().id));
      case 3, 4 -> victim.disk.crashAt(victim.disk.operations() + random.nextInt(30));
      case 5 -> victim.kill();
      case 6 -> victim.close();
      case 7 -> victim.pausedUntilMillis = nowMillis() + random.nextInt(5000);
      case 8 -> {
        if (random.nextInt(3) == 0) {
          cutAllPower();
        } else {
          time.setWallMillis(time.wallMillis() + random.nextInt(200_000) - 100_000);
        }
      }
      case 9 -> beginReplacement(victim.id);
      case 10 -> victim.diskStalledUntilMillis = nowMillis() + random.nextInt(5000);
      default -> heal();
    }
  }

  /** Starts the member that is to take the place of another. */
  SimMember add(int old) {
    SimMember added = new SimMember(this, members.size() + 1, voters);
    members.add(added);
    added.start();
    removed.add(old);
    return added;
  }

  void beginReplacement(int old) {
    if (replacement == null && voters.size() > 1 && voters.contains(old)) {
      SimMember added = add(old);
      replacement = new Replacement(old, added.id, "host:" + added.id);
      continueReplacement();
    }
  }

  /**
   * As the tool does, it asks whoever claims to lead, which may be a leader that has been deposed.
   */
  private void continueReplacement() {
    SimMember asked = anyMember();
    Replacement wanted = replacement;
    if (asked.leads()
        && asked.pausedUntilMillis <= nowMillis()
        && asked.process.replica.replace(wanted).stage() == Replacement.Stage.DONE) {
      count("replaced members");
      count("replaced members of " + voters.size());
      voters =
          Stream.concat(
                  voters.stream().filter(id -> id != wanted.oldMember()),
                  Stream.of(wanted.newMember()))
              .toList();
      replacement = null;
      after(
          random.nextInt(5000),
          () -> {
            member(wanted.oldMember()).retired = true;
            member(wanted.oldMember()).kill();
          });
    } else {
      after(50, this::continueReplacement);
    }
  }

  /**
   * Checks that the ensemble works again, and that all its running members end with the model's
   * tree.
   */
  void settle() {
    runUntil("the replacement is done", () -> replacement == null);
    List<Long> before = clients.stream().map(client -> client.acknowledgedCount).toList();
    runUntil(
        "every client writes again",
        () ->
            IntStream.range(0, clients.size())
                .allMatch(i -> clients.get(i).acknowledgedCount > before.get(i)));
    writing = false;
    List<SimMember> healthy =
        voters.stream().map(this::member).filter(member -> member.mismatches.isEmpty()).toList();
    runUntil(
        "all members have caught up and abandoned sessions have expired",
        () ->
            healthy.stream()
                .allMatch(
                    member ->
                        member.process != null
                            && member.process.replica.committedIndex() >= checks.lastIndex
                            && member.process.replica.tree().sessions().size() <= clients.size()));
    healthy.forEach(member -> checks.requireFinal(member.process.replica.tree()));
    compareSnapshots(healthy);
    counts.put("acknowledged writes", checks.acknowledgedCount);
    run(0);
    writing = true;
  }

  private void compareSnapshots(List<SimMember> healthy) {
    Map<String, byte[]> files = new HashMap<>();
    for (SimMember member : healthy) {
      try {
        for (Snapshots.Key key :
            member.disk.crashed()
                ? List.<Snapshots.Key>of()
                : new Snapshots(member.disk, true, zstd).list()) {
          if (!member.disk.exists(key.path())) {
            count("incremental snapshots");
            continue;
          }
          byte[] bytes = member.disk.readAll(key.path(), 1 << 24);
          byte[] other = files.putIfAbsent(key.path(), bytes);
          if (other != null
              && members.stream().allMatch(each -> each.digest != ReplicaConfig.DigestMode.OFF)) {
            checks.require(
                Arrays.equals(bytes, other), "two members have different bytes in " + key.path());
            count("equal snapshots");
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
