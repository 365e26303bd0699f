package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A row for each group of rows: the keys, then the results of aggregate functions. Without keys
 * there is one, also of no rows. Few groups come in the order in which they first appear, many in
 * the order of their {@linkplain PartitionedStates partitions}. States of parts of the rows are put
 * together in the order of the rows, so that float sums do not depend on threads.
 */
public final class GroupRows implements Rows {

  /** An aggregate function and what it is applied to. */
  public record Aggregate(
      String name, AggregateFunctions.Resolved function, List<TypedExpression> arguments) {
    public Aggregate {
      arguments = List.copyOf(arguments);
    }
  }

  /** States of the groups of all rows; the caller closes them. */
  public interface States extends AutoCloseable {
    /** The states of the first groups, called once. */
    GroupStates take() throws IOException;

    /** Takes over the states that were given last, and gives those of further groups. */
    default Optional<GroupStates> more(GroupStates used) throws IOException {
      used.close();
      return Optional.empty();
    }

    @Override
    void close() throws IOException;
  }

  private final States from;
  private final List<Aggregate> aggregates;
  private final List<OutputColumn> columns = new ArrayList<>();
  private Optional<GroupStates> states = Optional.empty();
  private Schema schema;

  /** Null before the first batch. */
  private BatchMemory memory;

  private ColumnBatch batch;
  private VectorSchemaRoot vectors;
  private boolean begun;

  /** Whether {@link #runs} has read the input. Few groups are then in {@link #states}. */
  private boolean aggregated;

  public GroupRows(States from, List<OutputColumn> keyColumns, List<Aggregate> aggregates) {
    this.from = from;
    this.aggregates = List.copyOf(aggregates);
    columns.addAll(keyColumns);
    for (Aggregate aggregate : aggregates) {
      columns.add(new OutputColumn(aggregate.name(), aggregate.function().type()));
    }
  }

  /** The states of the rows of a chain, which is taken over. */
  public static States ofRows(
      Rows rows, List<TypedExpression> keys, List<Aggregate> aggregates, GroupResources resources) {
    return new ChainStates(rows, new Grouping(keys, aggregates), resources);
  }

  /** The same on one thread and in memory. */
  public static States ofRows(
      Rows rows,
      List<TypedExpression> keys,
      List<Aggregate> aggregates,
      BufferAllocator allocator) {
    ReadProgress read = new ReadProgress(Cancellation.current(), () -> {});
    return ofRows(rows, keys, aggregates, GroupResources.inMemory(read, allocator));
  }

  /** As {@link #ofRows}, for keys and arguments that may vary but ignore the order of the rows. */
  public static States ofRowsInAnyOrder(
      Rows rows, List<TypedExpression> keys, List<Aggregate> aggregates, GroupResources resources) {
    return new ChainStates(rows, new Grouping(keys, aggregates), true, resources);
  }

  /** The states of rows that are sorted by some of the keys; the rows are taken over. */
  public static States ofSortedRows(
      Rows rows,
      List<SortKey> order,
      List<TypedExpression> keys,
      List<Aggregate> aggregates,
      GroupResources resources) {
    return new SortedStates(rows, order, new Grouping(keys, aggregates), resources);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    releaseBatch();
    do {
      Optional<GroupStates> used = states;
      states = Optional.empty();
      if (!begun) {
        begun = true;
        states = aggregated ? first(used) : Optional.of(from.take());
      } else if (used.isPresent()) {
        states = from.more(used.get());
      }
    } while (states.isPresent() && states.get().count() == 0);
    if (states.isEmpty()) {
      return false;
    }
    schema = schema == null ? Batches.schema(columns) : schema;
    memory = memory == null ? new BatchMemory(states.get().allocator()) : memory;
    Block results = states.get().results();
    batch = new ColumnBatch(schema, results.open(memory), results.rows(), new DictionaryResults());
    return true;
  }

  private void releaseBatch() {
    batch = null;
    vectors = null;
    Optional.ofNullable(memory).ifPresent(BatchMemory::release);
  }

  private Optional<GroupStates> first(Optional<GroupStates> few) throws IOException {
    return few.isPresent() ? few : ((ChainStates) from).partitioned().next();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (!(from instanceof ChainStates all)) {
      return Optional.empty();
    }
    aggregated = true;
    states = Optional.ofNullable(all.aggregate());
    schema = Batches.schema(columns);
    if (states.isEmpty()) {
      return all.partitioned().runs(schema, request.picksRows());
    }
    GroupStates few = states.get();
    if (request.picksRows() && few.count() > 1) {
      return Optional.of(
          runsOf(few, few.count(), (first, end) -> sink -> few.giveDeferred(sink, schema)));
    }
    if (Threshold.GROUP_RESULT_RUN_ROWS.timesIn(few.count()) < 2) {
      return Optional.empty();
    }
    Block finished = few.results();
    int runRows = Threshold.GROUP_RESULT_RUN_ROWS.size();
    return Optional.of(
        runsOf(
            few,
            runRows,
            (first, end) ->
                sink -> finished.giveTo(sink, schema, first, end, runRows, few.allocator())));
  }

  /** A run for each range of so many groups. */
  private static RunSource runsOf(
      GroupStates groups, int runRows, BiFunction<Integer, Integer, RunSource.Run> ofRange) {
    int count = groups.count();
    return new RunSource() {
      private int row;

      @Override
      public Run next() {
        int first = row;
        row += Math.min(count - first, runRows);
        return first == row ? null : ofRange.apply(first, row);
      }

      @Override
      public long rowCount() {
        return count;
      }
    };
  }

  List<Aggregate> aggregates() {
    return aggregates;
  }

  /** The states of the groups of the present batch. */
  GroupStates states() {
    return states.orElseThrow();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory unused) {
    return batch;
  }

  @Override
  public VectorSchemaRoot batch() {
    if (vectors == null && batch != null) {
      vectors = batch.toArrow();
    }
    return vectors;
  }

  @Override
  public void close() throws IOException {
    releaseBatch();
    states.ifPresent(GroupStates::close);
    states = Optional.empty();
    from.close();
  }
}
