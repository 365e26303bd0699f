package io.coppice.engine.version;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Makes the rows of an insert visible in all its plain tables at once. The tables commit one after
 * the other, and each hides its new rows until the thread's publication ends. Thread-safe.
 */
public final class JointPublications {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final VersionStore store;
  private final Signal ended;

  @SuppressWarnings(
      "ThreadLocalUsage") // a thread can insert into two engines, and close removes the value
  private final ThreadLocal<Publication> bound = new ThreadLocal<>();

  private final Set<Publication> open = ConcurrentHashMap.newKeySet();

  public JointPublications(VersionStore store, Signal ended) {
    this.store = store;
    this.ended = ended;
  }

  /** The commits of one insert. Closing it shows their rows, also after an error. */
  public final class Publication implements AutoCloseable {
    private final Set<UUID> tables = ConcurrentHashMap.newKeySet();
    private final Queue<Runnable> revealing = new ConcurrentLinkedQueue<>();
    private final Deque<Runnable> afterwards = new ArrayDeque<>();
    private final Deque<Runnable> ifHidden = new ArrayDeque<>();
    private volatile boolean awaited;
    private int depth;

    private Publication() {}

    /**
     * Adds the step that shows rows of a table. It runs under the monitor of the store, on any
     * thread, and may run again.
     */
    public void add(UUID table, Runnable reveal) {
      tables.add(table);
      revealing.add(reveal);
    }

    /** Adds a step that runs if a full heap keeps the rows hidden. It must need no memory. */
    public void ifLeftHidden(Runnable step) {
      ifHidden.add(step);
    }

    /** Adds a step that runs when all rows are visible. */
    public void afterwards(Runnable step) {
      afterwards.addFirst(step);
    }

    /** Adds a step that runs after all steps of {@link #afterwards}. */
    public void last(Runnable step) {
      afterwards.addLast(step);
    }

    /** Shows the rows that are committed by now. Any thread may call it. */
    public void reveal() {
      store.atomically(() -> revealing.forEach(Runnable::run));
    }

    @Override
    public void close() {
      if (--depth > 0) {
        return;
      }
      bound.remove();
      try {
        reveal();
        ifHidden.clear();
        afterwards.forEach(Runnable::run);
      } finally {
        while (!ifHidden.isEmpty()) {
          ifHidden.remove().run();
        }
        open.remove(this);
        if (awaited) {
          ended.raise();
        }
      }
    }
  }

  /** Begins a publication on this thread, or joins the one that the thread has. */
  public Publication begin() {
    Publication publication = current().orElseGet(Publication::new);
    open.add(publication); // first: a full heap must not leave the thread with one that never ends
    bound.set(publication);
    publication.depth++;
    return publication;
  }

  /** The publication of this thread. */
  public Optional<Publication> current() {
    return Optional.ofNullable(bound.get());
  }

  /** Waits for the publications that hide rows of a table now. Later ones do not count. */
  public void await(UUID table) {
    List<Publication> hiding = open.stream().filter(one -> one.tables.contains(table)).toList();
    hiding.forEach(one -> one.awaited = true);
    if (!hiding.isEmpty()
        && !Cancellation.current()
            .await(ended, TIMEOUT, () -> Collections.disjoint(open, hiding))) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "an insert into the table still waits for its materialized views after %d s; try again when it has ended",
          TIMEOUT.toSeconds());
    }
  }
}
