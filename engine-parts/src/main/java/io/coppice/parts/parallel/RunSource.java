package io.coppice.parts.parallel;

import io.coppice.parts.scan.BatchSink;
import java.io.IOException;

/**
 * Rows that are cut into runs, which any threads can compute at the same time. The cuts do not
 * depend on the number of threads, and the runs come in the order of the rows. The {@link
 * RunRequest} says whether the rows of a run must fit in memory.
 *
 * <p>Confined to one thread. All runs must be closed before the operator that gave the source.
 */
public interface RunSource {
  /** The next run, which the caller closes; null at the end. */
  Run next() throws IOException;

  /** As {@link #next()}. A source that cuts its runs as it goes gives at most so many batches. */
  default Run next(int maxBatches) throws IOException {
    return next();
  }

  /** False if the source knows that it has given its last run. */
  default boolean mayHaveMore() {
    return true;
  }

  /** How many runs may be computed at once. */
  default int maxThreads() {
    return Integer.MAX_VALUE;
  }

  /** About how many rows all runs have. */
  long rowCount();

  /** Neighbouring rows. One thread at a time uses it. */
  interface Run extends AutoCloseable {
    /**
     * Computes the rows, once at most. They go to {@link BatchSink#addColumns}, until the sink is
     * full.
     */
    void giveTo(BatchSink sink) throws IOException;

    /**
     * Is told on the source's thread, in order and after {@link #close}, that the result was taken.
     */
    default void taken() throws IOException {}

    /** Harmless a second time. */
    @Override
    default void close() {}
  }

  /** Does more around the computing of a run. Any thread may call it. */
  interface Stage {
    void give(Run input, BatchSink to) throws IOException;
  }

  /** These runs, each given through a stage. */
  default RunSource through(Stage stage) {
    RunSource source = this;
    return new RunSource() {
      @Override
      public Run next() throws IOException {
        return next(Integer.MAX_VALUE);
      }

      @Override
      public Run next(int maxBatches) throws IOException {
        Run input = source.next(maxBatches);
        return input == null
            ? null
            : new Run() {
              @Override
              public void giveTo(BatchSink sink) throws IOException {
                stage.give(input, sink);
              }

              @Override
              public void taken() throws IOException {
                input.taken();
              }

              @Override
              public void close() {
                input.close();
              }
            };
      }

      @Override
      public int maxThreads() {
        return source.maxThreads();
      }

      @Override
      public boolean mayHaveMore() {
        return source.mayHaveMore();
      }

      @Override
      public long rowCount() {
        return source.rowCount();
      }
    };
  }
}
