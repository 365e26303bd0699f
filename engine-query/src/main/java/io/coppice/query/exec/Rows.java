package io.coppice.query.exec;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.cost.MemorySizes;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A link in the chain that a query is: batches one after the other. Confined to one thread. */
public interface Rows extends AutoCloseable {
  /** The columns of every batch, in their order. */
  List<OutputColumn> columns();

  /** Moves to the next batch; false at the end. */
  boolean next() throws IOException;

  /** The batch moved to; it stays owned here and is valid until the next call of next. */
  VectorSchemaRoot batch();

  /**
   * The same rows as columns. An operator that works on those gives its own, and nothing is copied.
   *
   * @param memory the caller's, for what is made of the vectors of any other operator
   */
  @Internal
  default ColumnBatch columnBatch(BatchMemory memory) {
    return ColumnBatch.of(batch(), memory);
  }

  /**
   * Is told before the first batch that its rows leave the query as they are. Whoever collects them
   * then does so in Arrow vectors, which spares a copy.
   */
  @Internal
  default void markAsOutput() {}

  /** Whether it goes on behind its end, once the rows at the start of its chain go on. */
  @Internal
  default boolean resumes() {
    return false;
  }

  /**
   * The rows in runs that threads can compute at the same time. It is asked once, before the first
   * batch, and may do the work that precedes that batch. If it is empty, the rows come by {@link
   * #next}, and otherwise they do not.
   */
  @Internal
  default Optional<RunSource> runs(RunRequest request) throws IOException {
    return Optional.empty();
  }

  /** The rows that pass and do not come, because only their number is wanted. */
  @Internal
  default long unreadRowCount() {
    return 0;
  }

  /** The number of rows in the present batch. */
  @Internal
  default int batchRows() {
    return columnBatch(BatchMemory.ofVectors()).rows();
  }

  /** The size of the present batch, as ClickHouse would hold it in memory. */
  default long batchBytes() {
    ColumnBatch batch = columnBatch(BatchMemory.ofVectors());
    long bytes = 0;
    for (int i = 0; i < columns().size(); i++) {
      bytes += MemorySizes.of(batch.columns().get(i), columns().get(i).type());
    }
    return bytes;
  }

  /**
   * The row of WITH TOTALS, asked once behind the last batch. Only the chain of a whole query has
   * it. The caller closes it before the chain.
   */
  default Optional<Rows> totals() throws IOException {
    return Optional.empty();
  }

  /**
   * How many rows have reached the LIMIT of a query, if it has one; a limit or a sort answers for
   * its own input. It is asked behind the last batch. Rows that were not read because the limit was
   * reached do not count.
   */
  default OptionalLong rowsBeforeLimit() {
    return OptionalLong.empty();
  }

  @Override
  void close() throws IOException;

  /** Types by name, the first of a name counting. */
  default Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns().forEach(column -> types.putIfAbsent(column.name(), column.type()));
    return types;
  }
}
