package io.coppice.keeper.raft;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Joins a replica and its clients across two threads, so that a slow disk delays no read. The
 * clients see what the replica has committed, in its order and a little later. The methods of
 * {@link Replica.Listener} belong to the replica's thread, and those of {@link Member} to the
 * clients'.
 */
public final class Handoff implements Replica.Listener, Member {
  private static final long TICK_MILLIS = 100;

  /** A replica that is silent for so long counts as one without a leader. */
  private static final long STALL_MILLIS = 1000;

  private final Host clientHost;
  private final Replica.Listener clients;
  private final Mailbox toReplica;
  private final Mailbox toClients;

  // Of the replica's thread.
  private Replica replica;
  private boolean publishing;

  // Of the clients' thread.
  private final Set<Long> touched = new HashSet<>();
  private Tree tree;
  private Replica.Report report;
  private boolean trusted;
  private long heardMillis;

  /** Tasks for another thread, which runs them in order and is woken once for a batch. */
  private static final class Mailbox {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger count = new AtomicInteger();
    private final Host host;

    Mailbox(Host host) {
      this.host = host;
    }

    void post(Runnable task) {
      tasks.add(task);
      if (count.getAndIncrement() == 0) {
        host.later(this::drain);
      }
    }

    private void drain() {
      int done = 0;
      try {
        for (int batch = count.get(); done < batch; ) {
          done++;
          tasks.remove().run();
        }
      } finally {
        if (count.addAndGet(-done) > 0) {
          host.later(this::drain);
        }
      }
    }
  }

  /** Only the time and the tasks of {@code clientHost} are used. */
  public Handoff(Host replicaHost, Host clientHost, Replica.Listener clients) {
    this.clientHost = clientHost;
    this.clients = clients;
    toReplica = new Mailbox(replicaHost);
    toClients = new Mailbox(clientHost);
  }

  /** Names the replica whose listener this is, before either thread uses it. */
  public void attach(Replica source) {
    replica = source;
    tree = source.tree();
    report = source.report();
    clientHost.later(this::tickClients);
  }

  private void tickClients() {
    clientHost.schedule(TICK_MILLIS, this::tickClients);
    touched.clear();
    clients.tick();
  }

  /** Tells the clients the replica's state now. It belongs to the replica's thread. */
  public void publish() {
    publishing = false;
    Tree committed = replica.tree();
    Replica.Report now = replica.report();
    boolean readable = replica.isTrusted();
    toClients.post(
        () -> {
          tree = committed;
          report = now;
          trusted = readable;
          heardMillis = clientHost.nowMillis();
        });
  }

  private void publishSoon() {
    if (!publishing) {
      publishing = true;
      toReplica.post(this::publish);
    }
  }

  @Override
  public void committed(Outcome outcome) {
    toClients.post(
        () -> {
          tree = outcome.tree();
          try {
            clients.committed(outcome);
          } catch (RuntimeException | Error e) {
            // The clients may have missed a change, so they must not read on.
            stop(
                new EngineException(
                    ErrorCode.KEEPER_EXCEPTION,
                    "the keeper has stopped after an internal error: "
                        + e
                        + "; restart it, and report this as a bug",
                    e));
          }
        });
    publishSoon();
  }

  @Override
  public void replaced() {
    toClients.post(
        () -> {
          trusted = false;
          clients.replaced();
        });
    publishSoon();
  }

  @Override
  public void tick() {
    publish();
  }

  @Override
  public void failed(EngineException cause) {
    toClients.post(() -> stop(cause));
  }

  private void stop(EngineException cause) {
    trusted = false;
    clients.failed(cause);
  }

  @Override
  public void submit(byte[] command) {
    toReplica.post(() -> replica.submit(command));
  }

  /** A session is passed on once in each tick. */
  @Override
  public void touch(long session) {
    if (touched.add(session)) {
      toReplica.post(() -> replica.touch(session));
    }
  }

  @Override
  public Tree tree() {
    return tree;
  }

  @Override
  public boolean isTrusted() {
    return trusted;
  }

  /** A stalled replica passes no sign of life on, so its clients must move to another member. */
  @Override
  public int leader() {
    return clientHost.nowMillis() - heardMillis > STALL_MILLIS ? 0 : report.leader();
  }

  @Override
  public int term() {
    return report.term();
  }

  @Override
  public Replica.Report report() {
    return report;
  }
}
