package io.coppice.query.physical;

import io.coppice.base.check.Check;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.RewrittenStates;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Feed;
import io.coppice.query.exec.JoinTable;
import io.coppice.query.exec.LentRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import io.coppice.query.source.RowsWithResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A source and the operators over it that need one batch at a time: filters, projections, ARRAY
 * JOIN and the probes of joins. Where the source has runs, its threads run the operators too.
 */
final class Pipeline implements Source {
  private static final long AMPLE_BYTES = 512L << 20;

  private final Context context;
  private final PlanNode.Read read;
  private final Source source;
  private final List<Operator> operators = new ArrayList<>();
  private final List<JoinTable> tables = new ArrayList<>();

  /** The meter of the join of each table. */
  private final List<Meter> joins = new ArrayList<>();

  private List<OutputColumn> columns;
  private boolean concurrent;
  private long rowNanos;

  /** Whether what it holds has been handed over. */
  private boolean opened;

  /** Makes an operator for some rows. Any thread may call it. */
  interface Operator {
    /**
     * The operator over an input, which is taken over.
     *
     * @param check throws once no more rows are wanted
     */
    Rows over(Rows input, Workers workers, Runnable check);
  }

  /**
   * @param source opens the read, and is taken over
   */
  Pipeline(Context context, PlanNode.Read read, Source source) {
    this.source = source;
    this.context = context;
    this.read = read;
    this.columns = read.columns();
    this.concurrent = columns.stream().noneMatch(column -> RewrittenStates.differ(column.type()));
  }

  /**
   * Adds an operator.
   *
   * @param anyOrder whether it may see batches in any order, and twice
   */
  void add(Operator operator, List<OutputColumn> giving, boolean anyOrder) {
    operators.add(operator);
    columns = giving;
    concurrent &= anyOrder;
  }

  /** Adds to what the operators take for a row. */
  void cost(long moreNanos) {
    rowNanos += moreNanos;
  }

  /** Replaces the last operator, if there is one, by another that gives the same rows. */
  void wrapLast(UnaryOperator<Operator> wrapper) {
    if (!operators.isEmpty()) {
      operators.add(wrapper.apply(operators.remove(operators.size() - 1)));
    }
  }

  /** Takes over a table that an operator probes. */
  void own(JoinTable table) {
    tables.add(table);
    joins.add(context.read().meter());
  }

  @Override
  public List<OutputColumn> visible() {
    return columns;
  }

  @Override
  public Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns.forEach(column -> types.putIfAbsent(column.name(), column.type()));
    return types;
  }

  @Override
  public List<List<String>> qualifiers() {
    return List.of();
  }

  /** All its columns; it takes no condition. */
  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    Check.argument(filter.isEmpty(), "a condition on a pipeline");
    Rows rows = source.open(read.names(), read.condition());
    opened = true;
    return new RowsWithResource(
        over(rows, context.workers(), context.read()::refuseIfCancelled), this::release);
  }

  private Rows over(Rows input, Workers workers, Runnable check) {
    Rows rows = input;
    for (Operator operator : operators) {
      rows = operator.over(rows, workers, check);
    }
    return rows;
  }

  @Override
  public <S extends BatchSink> Optional<Runs<S>> openRuns(
      List<String> wanted, Optional<Expression> filter, boolean counting, Supplier<S> sinks)
      throws IOException {
    Check.argument(filter.isEmpty(), "a condition on a pipeline");
    Optional<Runs<S>> runs =
        concurrent
            ? source.openRuns(read.names(), read.condition(), false, sinks)
            : Optional.empty();
    opened = runs.isPresent();
    return operators.isEmpty()
        ? runs
        : runs.map(some -> some.through(new Stage()).costing(rowNanos));
  }

  /** All its rows, for who wants them at once. */
  Feed feed() throws IOException {
    Optional<Runs<Feed.Collected>> runs =
        openRuns(
            List.of(),
            Optional.empty(),
            false,
            () -> new Feed.Collected(columns, context.allocator()));
    return runs.isPresent()
        ? Feed.of(runs.get().ofBatches(feedBatches()), context.read())
        : Feed.of(open(List.of(), Optional.empty()), context.joinResources());
  }

  /** How many batches each thread of a feed holds until they are taken. */
  private int feedBatches() {
    return context.joinResources().threshold().bytes() < AMPLE_BYTES ? 1 : 4;
  }

  /** Takes the present batch of a chain. */
  private interface Output {
    void take(Rows rows) throws IOException;
  }

  private final class Stage implements Runs.Stage {
    private final List<OutputColumn> scanned = read.columns();
    private final Deque<Chain> idle = new ConcurrentLinkedDeque<>();

    @Override
    public void prepare() throws IOException {
      for (int i = 0; i < tables.size(); i++) {
        try (Meter.Span span = joins.get(i).enter()) {
          tables.get(i).build();
        }
      }
    }

    /** A join that has spilled gives no row before it has seen all. */
    @Override
    public Optional<Runs.Serial> serial(Runs<?> runs) {
      if (tables.stream().noneMatch(JoinTable::hasSpilled)) {
        return Optional.empty();
      }
      Feed feed =
          Feed.of(
              runs.unstaged(() -> new Feed.Collected(scanned, context.allocator()), feedBatches()),
              context.read());
      Rows rows =
          over(
              feed.asRows(scanned, context.allocator()),
              context.workers(),
              context.read()::refuseIfCancelled);
      return Optional.of(
          new Runs.Serial() {
            @Override
            public Optional<VectorSchemaRoot> next() throws IOException {
              return rows.next() ? Optional.of(rows.batch()) : Optional.empty();
            }

            @Override
            public Optional<ColumnBatch> nextColumns(BatchMemory memory) throws IOException {
              return rows.next() ? Optional.of(rows.columnBatch(memory)) : Optional.empty();
            }

            @Override
            public void close() throws IOException {
              rows.close();
            }
          });
    }

    @Override
    public void add(VectorSchemaRoot batch, BatchSink to, BooleanSupplier stopped)
        throws IOException {
      run(input -> input.lend(batch), to, stopped, rows -> to.add(rows.batch()));
    }

    @Override
    public void addColumns(ColumnBatch piece, BatchSink to, BooleanSupplier stopped)
        throws IOException {
      try (BatchMemory memory = new BatchMemory(context.allocator())) {
        run(
            input -> input.lend(piece),
            to,
            stopped,
            rows -> {
              to.addColumns(rows.columnBatch(memory));
              memory.release();
            });
      }
    }

    /** Runs the operators over one batch. Those that can go on are kept for another. */
    private void run(Consumer<LentRows> lend, BatchSink to, BooleanSupplier stopped, Output output)
        throws IOException {
      Chain chain = idle.pollFirst();
      chain = chain != null ? chain : new Chain();
      boolean kept = false;
      try {
        chain.stopped = stopped;
        lend.accept(chain.input);
        while (!to.full() && chain.rows.next()) {
          output.take(chain.rows);
        }
        kept = !to.full() && chain.rows.resumes();
      } finally {
        if (kept) {
          idle.addFirst(chain);
        } else {
          chain.rows.close();
        }
      }
    }

    /** The operators, for one thread at a time. */
    private final class Chain {
      final LentRows input = new LentRows(scanned, null);
      final Rows rows = over(input, Workers.NONE, this::check);
      BooleanSupplier stopped;

      private void check() {
        context.read().cancellation().check();
        if (stopped.getAsBoolean()) {
          throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, "the scan was stopped");
        }
      }
    }

    @Override
    public void close() throws IOException {
      List<AutoCloseable> owned = new ArrayList<>();
      idle.forEach(chain -> owned.add(chain.rows));
      idle.clear();
      owned.add(Pipeline.this::release);
      Closing.all(owned);
    }
  }

  private void release() throws IOException {
    Closing.all(tables);
  }

  @Override
  public void close() throws IOException {
    if (!opened) {
      opened = true;
      Closing.all(this::release, source);
    }
  }
}
