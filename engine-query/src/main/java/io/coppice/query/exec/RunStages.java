package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** Lets the threads of runs apply operators. Stateless. */
public final class RunStages {
  /** Batches of a run whose rows an operator holds, or whose result it merges. */
  public static final int BATCHES = 4;

  private RunStages() {}

  /**
   * The runs of a chain, each through an operator of its own.
   *
   * @param operator goes on behind its end when its input does
   */
  static Optional<RunSource> of(
      Rows from, RunRequest request, UnaryOperator<Rows> operator, BufferAllocator allocator)
      throws IOException {
    List<OutputColumn> columns = from.columns();
    return from.runs(request).map(source -> through(source, columns, operator, allocator));
  }

  /** As {@link #of}, for runs with these columns. */
  static RunSource through(
      RunSource source,
      List<OutputColumn> columns,
      UnaryOperator<Rows> operator,
      BufferAllocator allocator) {
    return source.through(
        (input, to) -> {
          LentRows lent = new LentRows(columns, null);
          try (Rows rows = operator.apply(lent);
              BatchMemory memory = new BatchMemory(allocator)) {
            input.giveTo(
                new RunSink.Forwarding(to) {
                  @Override
                  public void addColumns(ColumnBatch piece) throws IOException {
                    lent.lend(piece);
                    while (!to.full() && rows.next()) {
                      to.addColumns(rows.columnBatch(memory));
                      memory.release();
                    }
                  }
                });
          }
        });
  }

  /** Runs whose batches have the names of a schema. */
  static RunSource named(RunSource source, Schema schema) {
    return source.through(
        (input, to) ->
            input.giveTo(
                new RunSink.Forwarding(to) {
                  @Override
                  public void addColumns(ColumnBatch piece) throws IOException {
                    to.addColumns(piece.with(schema, piece.columns(), piece.rows()));
                  }
                }));
  }

  /** The runs of a chain, if an operator with so much memory can hold some. */
  static Optional<RunSource> within(long memoryBytes, Rows from) throws IOException {
    return within(memoryBytes, from, RunRequest.held(BATCHES));
  }

  static Optional<RunSource> within(long memoryBytes, Rows from, RunRequest request)
      throws IOException {
    return Threshold.THREAD_RUN_BYTES.isReachedBy(memoryBytes)
        ? from.runs(request)
        : Optional.empty();
  }

  /** The threads whose runs fit in so much memory. */
  static Workers affordable(Workers workers, long memoryBytes) {
    return workers.atMost(Threshold.THREAD_RUN_BYTES.timesIn(memoryBytes));
  }

  static boolean allRepeatable(List<TypedExpression> expressions) {
    return expressions.stream().allMatch(TypedExpression::repeatable);
  }

  /**
   * Runs of copies of a chain's batches, which the calling thread computes. The chain stays with
   * its owner.
   */
  public static RunSource ofCopies(Rows from, BufferAllocator allocator) {
    Schema schema = Batches.schema(from.columns());
    return new RunSource() {
      @Override
      public Run next() throws IOException {
        if (!from.next()) {
          return null;
        }
        return Slice.of(Block.copyOf(from, allocator)).asRun(schema, Integer.MAX_VALUE, allocator);
      }

      @Override
      public long rowCount() {
        return 0;
      }
    };
  }

  /** A run without rows that closes something, once the runs before it have been taken. */
  static RunSource.Run afterEarlierRuns(AutoCloseable done) {
    return new RunSource.Run() {
      @Override
      public void giveTo(BatchSink sink) {}

      @Override
      public void taken() throws IOException {
        Closing.all(done);
      }
    };
  }
}
