package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Event;
import io.coppice.engine.runtime.Temporary;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs common kinds of statements while an engine is idle, so that the JVM has compiled their code
 * when the first real query comes. The result serves all engines of the JVM.
 *
 * <pre>{@code
 * try (Engine engine = Engine.open(path);
 *     WarmUp warmUp = WarmUp.start(engine)) {
 *   // Use the engine at once, or after warmUp.await().
 * }
 * }</pre>
 *
 * <p>The statements run in an engine of their own, on generated tables in the JVM's temporary
 * directory. The given engine is only watched: its work cancels the running statement, which is
 * repeated when it is idle again. Thread-safe; the owner closes it.
 */
public final class WarmUp implements AutoCloseable {
  /** The memory of its engine. With less than this for the real one, it does not run. */
  private static final long MEMORY_BYTES = 256 << 20;

  private static final long MIN_HEAP_BYTES = 384 << 20;

  private static final Duration POLL = Duration.ofMillis(5);
  private static final Duration QUIET = Duration.ofMillis(200);

  /** By then a busy engine is warm from its own work. */
  private static final Duration LONGEST = Duration.ofMinutes(3);

  private final Engine watched;
  private final BooleanSupplier busy;
  private final Consumer<Engine> interfaces;
  private final TimeSource time = TimeSource.system();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Cancellation running = new Cancellation();
  private volatile boolean paused;
  private volatile boolean closed;
  private volatile boolean complete;

  private WarmUp(Engine watched, BooleanSupplier busy, Consumer<Engine> interfaces) {
    this.watched = watched;
    this.busy = busy;
    this.interfaces = interfaces;
  }

  /** Starts it on daemon threads, and returns at once. It gives way to the work of the engine. */
  public static WarmUp start(Engine engine) {
    return start(engine, () -> false, own -> {});
  }

  /**
   * The same for a server.
   *
   * @param busy whether there is work that the engine may not show; asked every few milliseconds
   * @param interfaces exercises the server's own code on the warm-up's engine, and checks the
   *     thread's {@link Cancellation}
   */
  @Internal
  public static WarmUp start(Engine engine, BooleanSupplier busy, Consumer<Engine> interfaces) {
    WarmUp warmUp = new WarmUp(engine, busy, interfaces);
    warmUp.paused = true; // until the watcher has looked
    startThread(warmUp::watch, "coppice-warm-up-watch");
    startThread(warmUp::run, "coppice-warm-up");
    return warmUp;
  }

  /**
   * Runs each statement once on few rows, on this thread. That loads their classes, for a JVM that
   * is to archive them.
   */
  @Internal
  public static void loadClasses(Engine empty) throws IOException {
    WarmUpScript.brief(empty)
        .run(
            step -> {
              step.run();
              return true;
            });
  }

  private static void startThread(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void watch() {
    try {
      watchUntilTheEnd();
    } finally {
      closed = true;
    }
  }

  private void watchUntilTheEnd() {
    long startNanos = time.monotonicNanos();
    long quietNanos = startNanos;
    List<Long> before = activity();
    while (!ended.isDone()) {
      long nowNanos = time.monotonicNanos();
      List<Long> now = activity();
      if (busy.getAsBoolean() || !now.equals(before)) {
        quietNanos = nowNanos + QUIET.toNanos();
      }
      before = now;
      if (nowNanos - startNanos > LONGEST.toNanos()) {
        closed = true;
      }
      paused = nowNanos - quietNanos < 0;
      if (paused || closed) {
        running.cancel("the warm-up gives way");
      }
      time.pause(POLL);
    }
  }

  /** Statements are counted. Scans, appenders and merges take and free memory as they go. */
  private List<Long> activity() {
    return List.of(watched.statistics().count(Event.QUERY), watched.takenBytes());
  }

  private void run() {
    try {
      if (watched.config().memoryBytes() >= MEMORY_BYTES
          && Runtime.getRuntime().maxMemory() >= MIN_HEAP_BYTES) {
        complete = awaitIdle() && runAll();
      }

    } catch (IOException | RuntimeException | Error e) {
      System.getLogger(WarmUp.class.getName())
          .log(closed ? Level.DEBUG : Level.WARNING, "the warm-up has ended early: " + e);
    } finally {
      ended.complete(null);
    }
  }

  private boolean runAll() throws IOException {
    try (Temporary temporary = new Temporary("coppice-warm-up")) {
      temporary.beforeEnd(this::close);
      try (Engine own =
          Engine.open(
              EngineConfig.at(temporary.directory())
                  .withDurability(Durability.FAST)
                  .withMemoryBytes(MEMORY_BYTES)
                  .withThreads(2) // some loops run only where work is divided
                  .withBackgroundThreads(0))) {
        if (!whenIdle(() -> interfaces.accept(own))) {
          return false;
        }
        return WarmUpScript.whole(own).run(this::whenIdle);
      }
    }
  }

  private boolean awaitIdle() {
    while (paused && !closed) {
      time.pause(POLL);
    }
    return !closed;
  }

  /** Repeats a step until it is not cancelled; false if the warm-up is closed before. */
  private boolean whenIdle(WarmUpScript.Step step) throws IOException {
    while (awaitIdle()) {
      Cancellation cancellation = new Cancellation();
      running = cancellation;
      try (Cancellation.Binding bound = cancellation.bind()) {
        step.run();
        return true;
      } catch (EngineException e) {
        if (!cancellation.cancelled()) {
          throw e;
        }
      }
    }
    return false;
  }

  /**
   * Waits for its end.
   *
   * @return whether all statements have run; not if it was closed, had too little memory, failed,
   *     or found too little idle time in three minutes
   */
  public boolean await() {
    ended.join();
    return complete;
  }

  /** Cancels it, and returns when its files are deleted. Closing twice is harmless. */
  @Override
  public void close() {
    closed = true;
    running.cancel("the warm-up is closed");
    ended.join();
  }
}
