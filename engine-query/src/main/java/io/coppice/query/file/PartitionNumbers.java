package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.ColumnRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Some columns of an export's rows, and behind them the number of each row's partition. The rows
 * stay with the caller.
 */
final class PartitionNumbers extends ColumnRows {
  private static final int MAX_PARTITIONS = 10_000;

  private final Rows from;
  private final int[] kept;
  private final List<TypedExpression> keys;
  private final List<OutputColumn> columns = new ArrayList<>();
  private final Schema schema;
  private final Map<List<String>, Integer> numbers = new HashMap<>();
  private final List<List<String>> partitions = new ArrayList<>();

  /**
   * @param keys each gives a text
   */
  PartitionNumbers(Rows from, int[] kept, List<TypedExpression> keys, BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.kept = kept;
    this.keys = keys;
    IntStream.of(kept).mapToObj(from.columns()::get).forEach(columns::add);
    columns.add(new OutputColumn("partition", PlainType.INT32));
    this.schema = Batches.schema(columns);
  }

  /** The texts of its keys, with null for NULL. */
  List<String> partition(int number) {
    return partitions.get(number);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    if (!from.next()) {
      return null;
    }
    ColumnBatch batch = from.columnBatch(memory);
    TypedExpression.Batch input = new TypedExpression.Batch(batch, memory);
    List<Values> texts = keys.stream().map(key -> key.column(input).values(key.type())).toList();
    int[] ofRows = Heap.ints(batch.rows());
    for (int row = 0; row < ofRows.length; row++) {
      List<String> partition = new ArrayList<>(texts.size());
      for (Values key : texts) {
        partition.add(
            key instanceof Values.Strings text && !text.isNull(row)
                ? ByteText.of(text.get(row))
                : null);
      }
      ofRows[row] = numbers.computeIfAbsent(partition, this::add);
    }
    List<BatchColumn> all = new ArrayList<>();
    IntStream.of(kept).mapToObj(batch.columns()::get).forEach(all::add);
    all.add(
        BatchColumn.of(
            new Values.Longs(NumberBuffer.of(ofRows, ofRows.length), null),
            PlainType.INT32,
            ofRows.length,
            memory));
    return batch.with(schema, all, batch.rows());
  }

  private int add(List<String> partition) {
    if (partitions.size() == MAX_PARTITIONS) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTS,
          "the insert has more than %d partitions; use a coarser PARTITION BY",
          MAX_PARTITIONS);
    }
    partitions.add(partition);
    return partitions.size() - 1;
  }

  @Override
  public void close() {
    memory.close();
  }
}
