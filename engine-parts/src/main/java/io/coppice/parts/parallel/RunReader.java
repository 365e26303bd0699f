package io.coppice.parts.parallel;

import io.coppice.base.duty.Cancellation;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Gives each run of a source to a sink of its own on the workers, and hands the sinks over in the
 * order of the runs. Confined to one thread.
 */
public final class RunReader<S extends BatchSink> implements AutoCloseable {
  /**
   * The memory that a run of unknown size is taken to need: enough for a batch of rows of 2 KiB.
   */
  public static final long UNMEASURED_RUN_BYTES = 512 << 20;

  /** A run needs so many times its size for a while, because vectors double and are copied. */
  private static final int PEAK_FACTOR = 4;

  private final RunSource source;
  private final IntFunction<S> sinks;
  private final Finish<S> finish;
  private final Cancellation cancellation;
  private final OrderedTasks<S> tasks;
  private final Deque<RunSource.Run> runs = new ArrayDeque<>();
  private long allowedCount = Long.MAX_VALUE;
  private long maxAhead = Integer.MAX_VALUE;
  private boolean ended;
  private int begunCount;
  private IntUnaryOperator maxBatches = run -> Integer.MAX_VALUE;

  private ToLongFunction<S> sizeBytes = sink -> 0;
  private LongSupplier freeBytes = () -> Long.MAX_VALUE;
  private long largestBytes;

  /** It halves with each run that is taken, because the first runs may be small by chance. */
  private long guessedBytes = UNMEASURED_RUN_BYTES;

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
    this(source, (int run) -> sinks.get(), finish, cancellation, workers);
  }

  private RunReader(
      RunSource source,
      IntFunction<S> sinks,
      Finish<S> finish,
      Cancellation cancellation,
      Workers offered) {
    this.source = source;
    this.sinks = sinks;
    this.finish = finish;
    this.cancellation = cancellation.child();
    Workers workers = offered.atMost(source.maxThreads());
    this.tasks = new OrderedTasks<>(workers, 2 * workers.threads());
  }

  /** A reader whose sinks depend on the number of their run, from 0. */
  public static <S extends BatchSink> RunReader<S> numbering(
      RunSource source,
      IntFunction<S> sinks,
      Finish<S> finish,
      Workers workers,
      Cancellation cancellation) {
    return new RunReader<>(source, sinks, finish, cancellation, workers);
  }

  /** Limits the batches of each run by its number, where the source can do so. */
  public void sizedBy(IntUnaryOperator batches) {
    maxBatches = batches;
  }

  /** Reads ahead no more runs than have been taken, because the caller may need only the first. */
  public RunReader<S> startingSlowly() {
    maxAhead = 1;
    return this;
  }

  /**
   * Reads ahead only as many runs as fit in the free memory. Sinks that keep their rows need this,
   * because a function may make rows of any size.
   *
   * @param size of a sink that has all rows of its run
   */
  public RunReader<S> within(LongSupplier free, ToLongFunction<S> size) {
    freeBytes = free;
    sizeBytes = size;
    return this;
  }

  private boolean mayBeginRun() {
    if (!tasks.hasRoom() || tasks.count() >= maxAhead) {
      return false;
    }
    long runBytes = Math.max(PEAK_FACTOR * largestBytes, guessedBytes);
    return tasks.isEmpty() || (tasks.count() + 1) * runBytes <= freeBytes.getAsLong();
  }

  /** Lets only so many more runs begin, until the next call. */
  public void allow(long runCount) {
    allowedCount = runCount;
  }

  /** Adds to the runs that {@link #allow} has let begin. */
  public void allowMore(int runCount) {
    allowedCount += runCount;
  }

  /** Whether the source has given its last run. */
  public boolean hasEnded() {
    return ended || !source.mayHaveMore();
  }

  /** The sink of the next run, which the caller closes; null at the end of the allowed runs. */
  public S next() throws IOException {
    cancellation.check();
    while (!ended && allowedCount > 0 && mayBeginRun()) {
      RunSource.Run run = source.next(maxBatches.applyAsInt(begunCount));
      ended = run == null;
      if (!ended) {
        allowedCount--;
        runs.add(run);
        int number = begunCount++;
        tasks.add(() -> fill(run, number), run);
      }
    }
    if (tasks.isEmpty()) {
      return null;
    }
    S sink = tasks.take();
    maxAhead++;
    try {
      largestBytes = Math.max(largestBytes, sizeBytes.applyAsLong(sink));
      guessedBytes /= 2;
      runs.remove().taken();
      return sink;
    } catch (IOException | RuntimeException | Error e) {
      sink.close();
      throw e;
    }
  }

  private S fill(RunSource.Run run, int number) throws IOException {
    S sink = sinks.apply(number);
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
    cancellation.cancel("no more rows are wanted"); // a join may work long without giving a row
    tasks.close();
  }
}
