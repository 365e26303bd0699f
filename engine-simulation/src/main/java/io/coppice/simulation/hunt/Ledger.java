package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.simulation.Weather;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What clients have asked for and been told, and from that alone what the tables must and may hold.
 * Statements that overlap in time may count in either order; one that failed may count or not.
 *
 * <p>A row is {@code (partition, id, v, w)}. It is sent with v = 0 and w = id. Update number n adds
 * 4^n to v, so that v tells how often it went through each.
 */
final class Ledger {
  /** How long a request can be on its way after its statement has failed. */
  private static final long LATE_NANOS = Weather.LONGEST_LINGER.toNanos();

  private final TimeSource time;
  private final List<Row> rows = new ArrayList<>();
  private final List<Deed> deeds = new ArrayList<>();
  private final Set<List<Row>> inserts = new HashSet<>();

  record Row(int partition, int id) {
    static Row parse(String line) {
      String[] values = line.split("\t");
      Check.invariant(values[1].equals(values[3]), "a value has changed: %s", line);
      return new Row(Integer.parseInt(values[0]), Integer.parseInt(values[1]));
    }

    String values() {
      return "(" + partition + ", " + id + ", 0, " + id + ")";
    }
  }

  enum Kind {
    SEND,
    /** Takes rows out of t and forgets them: they can be sent again. */
    DROP,
    /** The same, and puts them into u. */
    MOVE,
    /** Takes rows out of t, which still knows them. */
    DELETE,
    UPDATE,
    /** Ends the deletes and updates that are not done. */
    KILL,
    /** Brings back what was detached. */
    ATTACH,
    /** Replaces a partition of u by what one replica has of it in t. */
    REPLACE
  }

  /** A statement, from before it was sent until nothing can come of it any more. */
  final class Deed {
    private final Kind kind;
    private final Predicate<Row> about;
    private final long startNanos = time.monotonicNanos();
    private final Set<Row> carried = new HashSet<>();
    private long endNanos = Long.MAX_VALUE;
    private boolean certain;

    private Deed(Kind kind, Predicate<Row> about) {
      this.kind = kind;
      this.about = about;
    }

    void end(boolean acknowledged) {
      certain = acknowledged;
      endNanos = time.monotonicNanos() + (acknowledged ? 0 : LATE_NANOS);
    }

    /**
     * Rows that are sure to get through it: to u, to detached/ and back, or from another replica.
     */
    void carries(Collection<Row> sure) {
      carried.addAll(sure);
    }

    private boolean before(Deed other) {
      return endNanos < other.startNanos;
    }

    private boolean beforeAll(List<Deed> others) {
      return others.stream().allMatch(this::before);
    }

    private boolean afterAll(List<Deed> others) {
      return others.stream().allMatch(other -> other.before(this));
    }
  }

  Ledger(TimeSource time) {
    this.time = time;
  }

  Row newRow(int partition) {
    Row row = new Row(partition, rows.size());
    rows.add(row);
    return row;
  }

  /** Notes a new insert. Its retries are not noted. */
  void newInsert(List<Row> sent) {
    inserts.add(sent);
  }

  /** After a mutation, the id of a row drops only the retries of its own insert. */
  private long maxCopies(Row row) {
    return count(Kind.DELETE) + count(Kind.UPDATE) == 0
        ? 1
        : Math.max(1, inserts.stream().filter(sent -> sent.contains(row)).count());
  }

  Deed begin(Kind kind, Predicate<Row> about) {
    Deed deed = new Deed(kind, about);
    deeds.add(deed);
    return deed;
  }

  long count(Kind kind) {
    return deeds.stream().filter(deed -> deed.kind == kind).count();
  }

  private List<Deed> of(Row row, Kind... kinds) {
    return deeds.stream()
        .filter(deed -> List.of(kinds).contains(deed.kind) && deed.about.test(row))
        .toList();
  }

  /** The world is at rest: nothing comes of any deed from now on. */
  void endAll() {
    deeds.forEach(deed -> deed.endNanos = Math.min(deed.endNanos, time.monotonicNanos()));
  }

  private boolean sure(Deed deed, Row row) {
    boolean mutation = deed.kind == Kind.DELETE || deed.kind == Kind.UPDATE;
    return deed.certain && (!mutation || deed.afterAll(of(row, Kind.KILL)));
  }

  boolean sentOnce(Row row) {
    return of(row, Kind.SEND).size() == 1;
  }

  boolean acknowledged(Row row) {
    return of(row, Kind.SEND).stream().anyMatch(send -> send.certain);
  }

  /** Whether nothing has tried to take a row away. */
  boolean untouched(Row row) {
    return of(row, Kind.DROP, Kind.MOVE, Kind.DELETE).isEmpty();
  }

  /** What holds of any read of t, at any time and however far its replica is behind. */
  List<Row> checkRead(List<String> lines) {
    List<Row> read = lines.stream().map(Row::parse).toList();
    for (Row row : read) {
      Check.invariant(rows.contains(row), "invented: %s", row);
      // A copy that was given up may still be read beside the one that was sent in its place.
      Check.invariant(
          Collections.frequency(read, row) <= of(row, Kind.SEND, Kind.ATTACH).size(),
          "doubled in a read: %s",
          row);
    }
    return read;
  }

  /** What holds when all is done. */
  void checkAtRest(List<String> linesOfT, List<String> linesOfU) {
    List<Row> t = checkRead(linesOfT);
    List<Row> u = checkRead(linesOfU);
    rows.forEach(
        row -> checkCopies(row, Collections.frequency(t, row), Collections.frequency(u, row)));
    linesOfT.forEach(line -> checkUpdates(Row.parse(line), Long.parseLong(line.split("\t")[2])));
  }

  private void checkCopies(Row row, int inT, int inU) {
    List<Deed> sends = of(row, Kind.SEND);
    List<Deed> removals =
        of(row, Kind.DROP, Kind.MOVE).stream().filter(deed -> !deed.carried.contains(row)).toList();
    List<Deed> moves = of(row, Kind.MOVE);
    List<Deed> replaces = of(row, Kind.REPLACE);
    if (of(row, Kind.DELETE).stream().allMatch(delete -> delete.beforeAll(sends))) {
      Check.invariant(
          inT > 0 || sends.stream().noneMatch(send -> send.certain && send.afterAll(removals)),
          "lost: %s",
          row);
      Check.invariant(
          inT + inU > 0 || moves.isEmpty() || !acknowledged(row), "lost in a move: %s", row);
      boolean copied =
          replaces.stream()
              .anyMatch(
                  one ->
                      one.certain
                          && replaces.stream()
                              .allMatch(other -> other.before(one) || other.carried.contains(row)));
      Check.invariant(inU > 0 || !copied, "lost in a replacement: %s", row);
    }
    if (of(row, Kind.ATTACH).isEmpty()) {
      Check.invariant(inT <= maxCopies(row), "doubled: %s", row);
      Check.invariant(
          inT == 0
              || of(row, Kind.DROP, Kind.MOVE, Kind.DELETE).stream()
                  .noneMatch(removal -> sure(removal, row) && removal.afterAll(sends)),
          "back from the dead: %s",
          row);
    }
    Check.invariant(
        inU <= (replaces.isEmpty() ? moves.size() : 1) * maxCopies(row), "doubled in u: %s", row);
    Check.invariant(
        inT + (moves.isEmpty() ? 0 : inU) <= sends.size(), "more copies than were sent: %s", row);
  }

  private void checkUpdates(Row row, long v) {
    List<Deed> arrivals = of(row, Kind.SEND, Kind.ATTACH);
    long rest = v;
    for (Deed update : of(row, Kind.UPDATE)) {
      long times = rest % 4;
      rest /= 4;
      Check.invariant(
          times <= (update.beforeAll(arrivals) ? 0 : 1), "updated too often: %s has %d", row, v);
      Check.invariant(
          times > 0 || !sure(update, row) || !update.afterAll(arrivals),
          "not updated: %s has %d",
          row,
          v);
    }
    Check.invariant(rest == 0, "updated by nobody: %s has %d", row, v);
  }
}
