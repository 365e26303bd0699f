package io.coppice.replicated.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.coordination.Op;
import io.coppice.coordination.SequentialName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Lets a steady writer take the block number of its next insert in the commit of the previous one.
 *
 * <p>The commit of block N creates a sequential node below the partition's counter and deletes it
 * by the name that N + 1 would have. That succeeds only if nobody has taken a number since N. So a
 * reserved number is used only while it is the highest: no part, mutation or dropped range lies
 * behind it, and inserts keep their order. No node remains, so a reserved number holds up nothing.
 * An unused one is a gap between the names of parts.
 *
 * <p>Thread-safe.
 */
public final class ReservedNumbers {
  private final Tenure tenure;

  @GuardedBy("this")
  private final Map<String, Writer> partitions = new HashMap<>();

  /** What this replica's inserts have seen of a partition's counter. */
  private static final class Writer {
    int committing;
    long consecutive;
    long expected = -1;

    /** Present if {@link #expected} is reserved: requires that the counter is still the same. */
    Optional<Op> reservation = Optional.empty();
  }

  ReservedNumbers(Tenure tenure) {
    this.tenure = tenure;
  }

  /** Begins the commit of one part. The caller closes it. */
  public synchronized Commit begin(String partition) {
    Writer writer = partitions.computeIfAbsent(partition, any -> new Writer());
    if (++writer.committing > 1) {
      writer.consecutive = 0; // they would take each other's next number
    }
    return new Commit(partition, writer);
  }

  /** The commit of one part. Confined to one thread. */
  public final class Commit implements AutoCloseable {
    private final String partition;
    private final Writer writer;
    private Optional<Op> used = Optional.empty();
    private List<Op> reserving = List.of();

    private Commit(String partition, Writer writer) {
      this.partition = partition;
      this.writer = writer;
    }

    private boolean steady() {
      long after = tenure.replica().settings().number(ReplicaSettings.RESERVE_AFTER);
      return after > 0 && writer.consecutive >= after && tenure.replica().allCurrent();
    }

    /** Takes the reserved number, if there is one. */
    public OptionalLong take() {
      synchronized (ReservedNumbers.this) {
        used = writer.reservation.filter(any -> steady());
        writer.expected += writer.reservation.isPresent() ? 1 : 0;
        writer.reservation = Optional.empty();
        return used.isPresent() ? OptionalLong.of(writer.expected - 1) : OptionalLong.empty();
      }
    }

    /** The operations that reserve the number after the part's; none for an unsteady writer. */
    public List<Op> reserving(long number) {
      synchronized (ReservedNumbers.this) {
        if (used.isEmpty() && !(steady() && number == writer.expected)) {
          return List.of();
        }
      }
      String counter = tenure.paths().blockNumbers(partition);
      tenure.counters().require(counter, number);
      reserving =
          List.of(
              used.orElseGet(tenure.forgotten()::unchanged),
              Op.create(Op.Kind.CREATE_SEQUENTIAL, counter + "/next-", ""),
              Op.delete(counter + "/next-" + SequentialName.text(number + 1)));
      return reserving;
    }

    /** Whether the refused operation of a transaction is one of {@link #reserving}. */
    public boolean isRefused(Op refused) {
      return reserving.contains(refused);
    }

    /** The part was committed with this number. */
    public void committed(long number) {
      synchronized (ReservedNumbers.this) {
        boolean follows = used.isPresent() || number == writer.expected;
        writer.consecutive = writer.committing > 1 ? 0 : follows ? writer.consecutive + 1 : 1;
        writer.expected = number + 1;
        writer.reservation = reserving.stream().findFirst();
      }
    }

    /** Somebody else has taken a number. */
    public void overtaken() {
      synchronized (ReservedNumbers.this) {
        writer.consecutive = 0;
      }
    }

    @Override
    public void close() {
      synchronized (ReservedNumbers.this) {
        writer.committing--;
      }
    }
  }
}
