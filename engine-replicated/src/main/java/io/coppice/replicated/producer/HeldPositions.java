package io.coppice.replicated.producer;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.Removals;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Checkpoint;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The positions that describe the rows on this replica's disk. They are known without ZooKeeper, so
 * SYSTEM RESTORE REPLICA brings them back. A position that cannot be matched with the rows is
 * unknown.
 *
 * <p>The file {@code held_producers.txt} is written at each cleanup, at the end of an epoch, and
 * before a new producer's first rows arrive. It is a {@link PositionList} with one more entry,
 * {@code @1@parts@DIGEST}. Its positions hold only while the names of the parts with rows have that
 * digest.
 *
 * <p>Thread-safe.
 */
public final class HeldPositions {
  /** The name of its file in the table's directory. */
  public static final String FILE = "held_producers.txt";

  private static final String PARTS = "@1@parts@";
  private static final int MAX_ATTEMPTS = 5;

  /** A read of all positions waits a second, and another for so many positions. */
  private static final int POSITIONS_PER_SECOND = 200;

  private final Replica replica;
  private final ProducerZnodes znodes;
  private final Turn reading;
  private final Turn writing;

  /** Keys that the file must list although their inserts are not known to be committed. */
  private final Set<String> expected = ConcurrentHashMap.newKeySet();

  private volatile Snapshot last;
  private volatile Snapshot stored;
  private volatile Optional<Following> following = Optional.empty();

  /** The positions for a set of parts. */
  private record Snapshot(String digest, SortedMap<String, Position> positions) {
    static final Snapshot EMPTY = new Snapshot("", new TreeMap<>());

    SortedMap<String, Position> of(String parts) {
      return parts.equals(digest) ? new TreeMap<>(positions) : Position.unknown(positions);
    }
  }

  private final class Following {
    final Tenure tenure;
    final FollowedPositions positions;
    final Duty duty;
    final Runnable added = this::readSoon;
    final Runnable edited;

    /** The version of the znode of all producers at the last read; empty before the first. */
    volatile Optional<Integer> rootVersion = Optional.empty();

    /** Was made when a read last found that version changed. */
    volatile Optional<Checkpoint> lastEdit = Optional.empty();

    /** That version when parts were last pulled that may come with positions. */
    volatile int versionAtPull = -1;

    volatile int positionCount;

    Following(Tenure tenure) {
      this.tenure = tenure;
      this.positions = new FollowedPositions(tenure);
      this.duty = tenure.duty("read the producers", Scheduler.Lane.COORDINATION, () -> read(this));
      this.edited = duty::wake;
    }

    int editCount() {
      return Math.max(0, rootVersion.orElse(0));
    }

    boolean missesEdits() {
      return versionAtPull > rootVersion.orElse(-1);
    }

    void readSoon() {
      duty.wakeIn(Duration.ofSeconds(1 + positionCount / POSITIONS_PER_SECOND));
    }
  }

  /** Reads what an earlier process has stored. */
  public HeldPositions(Replica replica) {
    this.replica = replica;
    this.znodes = new ProducerZnodes(replica, this);
    this.reading = new Turn(replica.services().scheduler(), "read the producers");
    this.writing = new Turn(replica.services().scheduler(), "write " + FILE);
    this.stored = readFile();
    this.last = stored;
  }

  /** The positions in ZooKeeper. */
  public ProducerZnodes znodes() {
    return znodes;
  }

  private Snapshot readFile() {
    try {
      SortedMap<String, Position> positions = PositionList.read(replica.local().directory(), FILE);
      Optional<String> parts =
          positions.keySet().stream().filter(key -> key.startsWith(PARTS)).findAny();
      parts.ifPresent(key -> positions.remove(key));
      return new Snapshot(parts.map(key -> key.substring(PARTS.length())).orElse(""), positions);
    } catch (IOException | EngineException e) {
      replica.log(Level.WARNING, "can't read %s, which is ignored: %s", FILE, e);
      return Snapshot.EMPTY;
    }
  }

  /** Follows the positions during an epoch. */
  public void follow(Tenure tenure) {
    replica.parts().note(Removals.Kind.POSITIONS); // the last epoch may have missed an edit
    Following now = new Following(tenure);
    tenure
        .log()
        .onPull(
            (entries, pointer) -> {
              expect(
                  entries.stream()
                      .flatMap(entry -> LoggedPosition.parse(entry.entry().blockId()).stream())
                      .map(LoggedPosition::key)
                      .toList());
              lookForEdits(entries, now);
              if (now.positions.logged(entries, pointer)) {
                now.readSoon();
              }
            });
    following = Optional.of(now);
    read(now);
  }

  /** RESTORE and copies edit the positions before they add parts, and the log does not say so. */
  private void lookForEdits(List<QueueEntry> entries, Following now) {
    if (entries.stream().noneMatch(FollowedPositions::mayComeWithPositions)
        || now.positions.isEmpty()) {
      return;
    }
    try {
      now.versionAtPull = znodes.version(now.tenure).orElse(-1);
    } catch (EngineException e) {
      now.positions.outdated(); // the entries must be queued all the same
    }
    if (now.missesEdits()) {
      now.duty.wake();
    }
  }

  /** Keeps the positions as they are when an epoch has ended. */
  public void stopFollowing() {
    if (following.isPresent()) {
      store();
      following = Optional.empty();
    }
  }

  /** Stores the positions, and has them read again. Called in each period of the cleanup. */
  public void refresh() {
    store();
    following
        .filter(now -> now.positionCount > 0 || now.rootVersion.isEmpty())
        .ifPresent(now -> now.duty.wake());
  }

  /**
   * Whether the file is old, or there are positions: these can move without an entry of the log.
   */
  public boolean needsRefresh() {
    return !last.equals(stored)
        || following.filter(now -> now.positionCount > 0 || now.rootVersion.isEmpty()).isPresent();
  }

  /** Reads the positions now, if the epoch is followed. */
  public void read(Tenure tenure) {
    following.filter(now -> now.tenure.equals(tenure)).ifPresent(this::read);
  }

  private void read(Following now) {
    if (!replica.stopped().contains(Activity.PULLING_REPLICATION_LOG)) {
      Optional<Integer> before = now.rootVersion;
      reading.take(() -> readAlone(now));
      if (!before.equals(now.rootVersion)) {
        store();
      }
      expect(now.positions.latest().keySet());
    }
  }

  private Following readAlone(Following now) {
    Optional<Integer> version = znodes.watch(now.tenure, now.added, now.edited);
    if (version.isEmpty()) {
      now.rootVersion = now.rootVersion.or(() -> Optional.of(-1));
      return now; // it has no producers, or its znodes are being lost
    }
    now.tenure.session().sync();
    now.tenure.log().pull();
    Set<String> expectedBefore = Set.copyOf(expected);
    FollowedPositions.ReadStart start = now.positions.beginRead();
    SortedMap<String, Position> read = znodes.all(now.tenure);
    now.tenure.log().pull();
    if (version.equals(now.rootVersion)) {
      now.positions
          .latest()
          .forEach(
              (key, position) ->
                  read.putIfAbsent(key, position)); // no statement has deleted a position
    } else {
      expected.removeAll(expectedBefore); // their commits are in, or will be refused
    }
    now.positions.endRead(start, read);
    expected.removeAll(read.keySet());
    if (now.positionCount != read.size()) {
      now.positionCount = read.size();
      now.tenure.changed(); // for the cleanup, which refreshes them
    }
    if (version.get() != now.editCount()) {
      now.lastEdit = Optional.of(now.tenure.log().checkpoint(Removals.Kind.POSITIONS));
    }
    now.rootVersion = version;
    return now;
  }

  /**
   * Whether a position may have been set back or dropped by an edit that the replica's {@link
   * Removals} lack so far. Any edit or pause counts. 1 RTT.
   */
  public boolean isBehindEdits(Tenure tenure) {
    int edits = znodes.version(tenure).orElse(0);
    return following
        .filter(now -> now.tenure.equals(tenure))
        .filter(now -> now.editCount() == edits)
        .filter(now -> now.lastEdit.stream().allMatch(Checkpoint::isReached))
        .isEmpty();
  }

  /** Lists keys in the file before their rows arrive, so that a crash cannot hide a producer. */
  void expect(Collection<String> keys) {
    Set<String> listed = stored.positions().keySet();
    if (expected.addAll(keys.stream().filter(key -> !listed.contains(key)).toList())) {
      store();
    }
  }

  void committed(Tenure tenure, LoggedPosition change, List<PartName> parts) {
    following
        .filter(now -> now.tenure.equals(tenure))
        .ifPresent(now -> now.positions.committed(change, parts));
  }

  private Optional<Following> followed() {
    return following.filter(now -> now.rootVersion.isPresent());
  }

  /** The positions as this replica has last seen them, whichever rows it has. It asks nobody. */
  public SortedMap<String, Position> lastSeen() {
    return followed()
        .map(now -> now.positions.latest())
        .orElseGet(() -> new TreeMap<>(last.positions()));
  }

  /**
   * The positions of the rows that the replica has now. It makes no ZooKeeper request, but waits
   * for a pull of the log that is changing them.
   */
  public SortedMap<String, Position> now() {
    return followed()
        .map(now -> snapshot(now, now.tenure.log()::awaitPull).positions())
        .orElseGet(() -> last.positions().isEmpty() ? new TreeMap<>() : last.of(activeDigest()));
  }

  /** The positions of the parts that the replica had when its last epoch ended. */
  public SortedMap<String, Position> ofParts(List<PartName> parts) {
    return last.of(digest(parts.stream()));
  }

  private Snapshot snapshot(Following now, Runnable beforeRetry) {
    if (now.positions.latest().isEmpty()) {
      return Snapshot.EMPTY;
    }
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      String before = activeDigest();
      Optional<SortedMap<String, Position>> positions = now.positions.ofRows();
      if (positions.isPresent() && !now.missesEdits() && before.equals(activeDigest())) {
        return new Snapshot(before, positions.get());
      }
      beforeRetry.run();
    }
    return new Snapshot("", Position.unknown(now.positions.latest()));
  }

  private String activeDigest() {
    return digest(
        replica.parts().active().stream()
            .filter(part -> part.loaded().orElseThrow().rowCount() > 0)
            .map(Part::name));
  }

  private static String digest(Stream<PartName> parts) {
    return PositionKey.Source.digest(
        parts.map(PartName::text).sorted().collect(Collectors.joining(" ")));
  }

  /** Writes the file if it is out of date. A failure is logged: a full disk must stop nothing. */
  private void store() {
    writing.take(
        () -> {
          // A pull may be the caller, so this must not wait for one.
          last = followed().map(now -> snapshot(now, () -> {})).orElse(last);
          expected.removeAll(last.positions().keySet());
          SortedMap<String, Position> positions = new TreeMap<>(last.positions());
          expected.forEach(key -> positions.put(key, Position.NONE.unknown()));
          last = positions.isEmpty() ? Snapshot.EMPTY : new Snapshot(last.digest(), positions);
          try {
            if (!last.equals(stored)) {
              SortedMap<String, Position> entries = new TreeMap<>(positions);
              entries.put(PARTS + last.digest(), Position.NONE);
              PositionList.write(replica.local().directory(), FILE, entries);
              stored = last;
            }
          } catch (IOException | EngineException e) {
            replica.log(Level.DEBUG, "can't write %s: %s", FILE, e);
          }
          return last;
        });
  }
}
