package io.coppice.replicated.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.time.Backoff;
import io.coppice.coordination.CommitMarks;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.replicated.queue.ReplicationQueue;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * One stretch of a replica's being active: one session, one fence, one queue.
 *
 * <p>Whatever goes wrong with the coordinator ends the tenure, and the next begins by setting the
 * node {@code host}. Every transaction requires the version that its tenure gave that node. So from
 * then on nothing of an earlier tenure can be committed, however late it arrives, and what the
 * znodes say is final. A lost reply, an expired session and a crash are mended by the same code.
 *
 * <p>Thread-safe. Who works with it is between {@link #enter} and {@link #leave}; the next tenure
 * begins when all have left.
 */
public final class Tenure {
  private static final Backoff DUTY_BACKOFF =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));
  private static final Optional<String> FULL_HEAP = Optional.of("memory ran out in a commit");

  private final Replica replica;
  private final Coordinator session;
  private final Op fence;
  private final Runnable vacated;
  private final ReplicationQueue queue;
  private final LogPuller log;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final Set<String> partitions = ConcurrentHashMap.newKeySet();
  private final Runnable news;
  private final Counters counters;
  private final ForgottenNumbers forgotten = new ForgottenNumbers(this);
  private final ReservedNumbers reserved = new ReservedNumbers(this);
  private final ConversionGate conversions = new ConversionGate(this);
  private final TransactionGuards guards = new TransactionGuards(this);
  private final String partPrefix;
  private final AtomicLong partChanges = new AtomicLong();
  private volatile long partChangeMillis;
  private volatile Runnable commitListener = () -> {};
  private volatile Runnable rowsListener = () -> {};

  @GuardedBy("this")
  private int users = 1;

  private volatile Optional<String> end = Optional.empty();

  /** Work in the background. */
  public interface Work {
    void run() throws IOException;
  }

  /**
   * A tenure that the caller has entered.
   *
   * @param vacated run when it has ended and all have left
   */
  public Tenure(Replica replica, Coordinator session, int hostVersion, Runnable vacated) {
    this.replica = replica;
    this.session = session;
    this.fence = Op.check(replica.own().host(), hostVersion);
    this.partPrefix = replica.own().parts() + "/";
    this.vacated = vacated;
    this.counters = new Counters(replica);
    this.news = replica.news()::raise;
    this.queue =
        new ReplicationQueue(replica.parts(), replica.time(), this::changed, replica::hides);
    this.log = new LogPuller(this);
  }

  public Replica replica() {
    return replica;
  }

  public TablePaths paths() {
    return replica.paths();
  }

  /** For reads, and for what needs no fence. */
  public Coordinator session() {
    return session;
  }

  public ReplicationQueue queue() {
    return queue;
  }

  public LogPuller log() {
    return log;
  }

  Counters counters() {
    return counters;
  }

  public ForgottenNumbers forgotten() {
    return forgotten;
  }

  public ConversionGate conversions() {
    return conversions;
  }

  public TransactionGuards guards() {
    return guards;
  }

  public ReservedNumbers reserved() {
    return reserved;
  }

  /** Partitions that are believed to have a counter. */
  public Set<String> partitions() {
    return partitions;
  }

  /** A read that raises {@link Replica#news} when its answer changes. */
  public Read watched(Read read) {
    return read.watched(news);
  }

  /**
   * Has something run, which must not wait, whenever queue, mutations or settings change, and at
   * the end.
   */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Has something run, which must not wait, after each transaction that it commits. */
  public void onCommit(Runnable listener) {
    commitListener = listener;
  }

  /** Has something run by {@link #noteNewRows}. It may wait, and must not fail. */
  public void onNewRows(Runnable listener) {
    rowsListener = listener;
  }

  /** Says that it has committed rows that no other replica has, before they are acknowledged. */
  public void noteNewRows() {
    rowsListener.run();
  }

  /** Says that there may be something new to do. */
  public void changed() {
    listeners.forEach(Runnable::run);
    replica.progress().raise();
  }

  /** Begins to work with it; false if it has ended. */
  public boolean enter() {
    if (session.ended()) {
      end("the ZooKeeper session has ended");
    }
    synchronized (this) {
      users += end.isEmpty() ? 1 : 0;
      return end.isEmpty();
    }
  }

  /** Ceases to work with it. */
  public void leave() {
    if (session.ended()) {
      end("the ZooKeeper session has ended");
    }
    boolean last;
    synchronized (this) {
      last = --users == 0 && end.isPresent();
    }
    if (last) {
      vacated.run();
    }
  }

  /** Ends it: nothing more begins, and what runs stops soon. Does not wait. */
  public void end(String why) {
    endWith(Optional.of(why));
  }

  private void endWith(Optional<String> why) {
    boolean empty;
    synchronized (this) {
      if (end.isPresent()) {
        return;
      }
      end = why;
      empty = users == 0;
    }
    replica.log(Level.DEBUG, "the replica's epoch ends: %s", why.orElseThrow());
    changed();
    replica.news().raise();
    if (empty) {
      vacated.run();
    }
  }

  /** Why it was ended, if it was. */
  public Optional<String> whyEnded() {
    return end;
  }

  /** Whether it is over. */
  public boolean ended() {
    return end.isPresent() || session.ended();
  }

  /** Whether it is over and all have left. */
  public synchronized boolean vacant() {
    return end.isPresent() && users == 0;
  }

  /** Throws {@link SessionLostException} if it is over. */
  public void requireGoing() {
    if (ended()) {
      throw new SessionLostException(
          replica + ": " + end.orElse("the ZooKeeper session has ended"));
    }
  }

  /** Transactions behind the fence; one that meets it counts as unanswered. 1 RTT. */
  public List<MultiResult> pipeline(List<List<Op>> transactions) {
    List<List<Op>> preambles = transactions.stream().map(this::preamble).toList();
    List<List<Op>> sent = new ArrayList<>();
    for (int i = 0; i < transactions.size(); i++) {
      sent.add(Stream.concat(preambles.get(i).stream(), transactions.get(i).stream()).toList());
    }
    try {
      List<MultiResult> results = new ArrayList<>(session.pipeline(sent));
      for (int i = 0; i < results.size(); i++) {
        results.set(i, without(preambles.get(i), results.get(i)));
        if (results.get(i) instanceof Committed) {
          noteCommit(transactions.get(i));
        }
      }
      return results;
    } catch (OutOfMemoryError e) {
      endForMemory();
      throw e;
    }
  }

  /** Ends it as a lost reply does, so that the next one finds out what was committed. */
  public void endForMemory() {
    try {
      endWith(FULL_HEAP);
    } catch (OutOfMemoryError e) {
      // It has ended, which needs no memory. The last user to leave starts the next one.
    }
  }

  /**
   * One transaction behind the fences of several tables that have one session. If it is not
   * answered, all their tenures end. 1 RTT.
   */
  public static MultiResult jointly(List<Tenure> tenures, List<Op> ops) {
    List<Tenure> others = tenures.subList(1, tenures.size());
    List<Op> fenced =
        Stream.concat(
                ops.stream(), others.stream().flatMap(tenure -> tenure.preamble(ops).stream()))
            .toList();
    MultiResult result = tenures.get(0).pipeline(List.of(fenced)).get(0);
    if (result instanceof Refused refused && refused.index() >= ops.size()) {
      result =
          new MultiResult.Unknown(
              "another replica or client has changed " + fenced.get(refused.index()).path());
    }
    for (Tenure tenure : tenures) {
      if (result instanceof MultiResult.Unknown unknown) {
        tenure.end(unknown.why());
      } else if (result instanceof Committed && others.contains(tenure)) {
        tenure.noteCommit(ops);
      }
    }
    return result;
  }

  /**
   * The operations that it adds to a transaction. One is the fence. If the replica's parts change,
   * another raises the data version of their parent znode, which is the replica's watermark.
   */
  public List<Op> preamble(List<Op> ops) {
    return ops.stream().anyMatch(this::changesPart)
        ? List.of(fence, Op.set(replica.own().parts(), ""))
        : List.of(fence);
  }

  private void noteCommit(List<Op> ops) {
    if (ops.stream().anyMatch(this::changesPart)) {
      partChangeMillis = replica.time().wallMillis();
      partChanges.incrementAndGet();
    }
    commitListener.run();
  }

  private boolean changesPart(Op op) {
    return (op.kind() == Op.Kind.CREATE || op.kind() == Op.Kind.DELETE)
        && op.path().startsWith(partPrefix)
        && op.path().indexOf('/', partPrefix.length()) < 0;
  }

  /** How many of its transactions are known to have changed the replica's parts. */
  public long partChangeCount() {
    return partChanges.get();
  }

  /** When it last created or deleted the znode of a part; 0 if never. */
  public long partChangeMillis() {
    return partChangeMillis;
  }

  private MultiResult without(List<Op> preamble, MultiResult result) {
    if (result instanceof Committed committed) {
      return new Committed(committed.paths().subList(preamble.size(), committed.paths().size()));
    }
    if (result instanceof Refused refused && refused.index() >= preamble.size()) {
      return new Refused(refused.index() - preamble.size(), refused.reason());
    }
    String why =
        result instanceof MultiResult.Unknown unknown
            ? unknown.why()
            : "another replica or client has changed "
                + preamble.get(((Refused) result).index()).path();
    end(why);
    return new MultiResult.Unknown(why);
  }

  /** What requires that this is still the replica's tenure. */
  public Op fence() {
    return fence;
  }

  /**
   * One transaction, committed or refused.
   *
   * @throws SessionLostException when it is not known which
   */
  public MultiResult multi(List<Op> ops) {
    return Znodes.answered(pipeline(List.of(ops)).get(0));
  }

  /** As {@link #multi}, for the transaction that commits a statement; see {@link Tenures#once}. */
  public MultiResult multiMarked(List<Op> ops) {
    return multi(
        CommitMarks.of(replica().ensemble()).map(marks -> marks.appendTo(ops)).orElse(ops));
  }

  /** One transaction that nothing should be against; if something is, the tenure ends. */
  public List<String> commit(List<Op> ops) {
    MultiResult result = multi(ops);
    if (result instanceof Refused refused) {
      end(Znodes.unexpected(ops, refused).getMessage());
    }
    return Znodes.committed(ops, result);
  }

  /** Operations in pieces that leave half a request for others. */
  public List<List<Op>> pieces(List<Op> ops) {
    return ops.isEmpty()
        ? List.of()
        : Op.split(
            ops,
            Math.max(
                session.requestLimitBytes() / 2,
                ops.stream().mapToInt(Op::sizeBytes).max().orElseThrow()));
  }

  /** A node that must be there; if it is not, the tenure ends. */
  public Znode require(Read read) {
    return requireAll(List.of(read)).get(0);
  }

  /** The same for several, which are read in this order. 1 RTT. */
  public List<Znode> requireAll(List<Read> reads) {
    List<Optional<Znode>> nodes = session.read(reads);
    int missing = nodes.indexOf(Optional.<Znode>empty());
    if (missing >= 0) {
      end(reads.get(missing).path() + " is gone");
      requireGoing();
    }
    return nodes.stream().map(Optional::orElseThrow).toList();
  }

  /** All replicas, this one too. 2 RTT. */
  public List<Peer> peers() {
    return Peer.all(session, paths());
  }

  /** The other replicas. 2 RTT. */
  public List<Peer> others() {
    return peers().stream().filter(peer -> !peer.name().equals(replica.name())).toList();
  }

  /** A duty that runs while this lasts, and again after a while when it has failed. */
  public Duty duty(String what, Lane lane, Work work) {
    return duty(replica.services().scheduler(), what, lane, work);
  }

  /** The same for work with the coordinator that gives way to all other. */
  public Duty yieldingDuty(String what, Work work) {
    return duty(replica.services().yielding(), what, Lane.COORDINATION, work);
  }

  private Duty duty(Scheduler scheduler, String what, Lane lane, Work work) {
    AtomicReference<Duty> duty = new AtomicReference<>();
    AtomicInteger failures = new AtomicInteger();
    duty.set(
        new Duty(
            scheduler,
            replica.time(),
            lane,
            () -> {
              if (!enter()) {
                return;
              }
              try {
                work.run();
                failures.set(0);
              } catch (IOException | RuntimeException e) {
                if (!ended()) {
                  Duration wait = DUTY_BACKOFF.after(failures.incrementAndGet());
                  replica.log(Level.WARNING, "can't %s, retried in %s: %s", what, wait, e);
                  duty.get().wakeIn(wait);
                }
              } finally {
                leave();
              }
            }));
    return duty.get();
  }
}
