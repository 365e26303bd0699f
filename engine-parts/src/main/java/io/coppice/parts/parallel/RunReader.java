package io.coppice.parts.parallel;

import io.coppice.base.duty.Cancellation;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * Gives each run of a source to a sink of its own on the workers, and hands the sinks over in the
 * order of the runs. Confined to one thread.
 */
public final class RunReader<S extends BatchSink> implements AutoCloseable {
  private final RunSource source;
  private final Supplier<S> sinks;
  private final Finish<S> finish;
  private final Cancellation cancellation;
  private final OrderedTasks<S> tasks;
  private final Deque<RunSource.Run> runs = new ArrayDeque<>();
  private long allowedCount = Long.MAX_VALUE;
  private long maxAhead = Integer.MAX_VALUE;
  private boolean ended;

  /** Work on a sink that has all rows of its run, on the thread of the run. */
  public interface Finish<S> {
    void accept(S sink) throws IOException;
  }

  /**
   * @param sinks called on any thread
   */
  public RunReader(
      RunSource source,
      Supplier<S> sinks,
      Finish<S> finish,
      Workers workers,
      Cancellation cancellation) {
    this.source = source;
    this.sinks = sinks;
    this.finish = finish;
    this.cancellation = cancellation;
    this.tasks = new OrderedTasks<>(workers, 2 * workers.threads());
  }

  /** Reads ahead no more runs than have been taken, because the caller may need only the first. */
  public RunReader<S> startingSlowly() {
    maxAhead = 1;
    return this;
  }

  /** Lets only so many more runs begin, until the next call. */
  public void allow(long runCount) {
    allowedCount = runCount;
  }

  /** Whether the source has given its last run. */
  public boolean hasEnded() {
    return ended;
  }

  /** The sink of the next run, which the caller closes; null at the end of the allowed runs. */
  public S next() throws IOException {
    cancellation.check();
    while (!ended && allowedCount > 0 && tasks.hasRoom() && tasks.count() < maxAhead) {
      RunSource.Run run = source.next();
      ended = run == null;
      if (!ended) {
        allowedCount--;
        runs.add(run);
        tasks.add(() -> fill(run), run);
      }
    }
    if (tasks.isEmpty()) {
      return null;
    }
    S sink = tasks.take();
    maxAhead++;
    try {
      runs.remove().taken();
      return sink;
    } catch (IOException | RuntimeException | Error e) {
      sink.close();
      throw e;
    }
  }

  private S fill(RunSource.Run run) throws IOException {
    S sink = sinks.get();
    try (Cancellation.Binding statement = cancellation.child().bind()) {
      run.giveTo(
          new RunSink.Forwarding(sink) {
            @Override
            public boolean full() {
              return tasks.isStopped() || sink.full();
            }
          });
      run.close();
      if (!tasks.isStopped()) {
        finish.accept(sink);
      }
      return sink;
    } catch (IOException | RuntimeException | Error e) {
      sink.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    tasks.close();
  }
}
