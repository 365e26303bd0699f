package io.coppice.query.exec;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.RowCodes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Each batch of a chain once for each grouping set. Keys that are not in the set have their default
 * value, and the last column has the number of the set.
 */
public final class GroupingSetRows extends ColumnRows {
  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> keys;
  private final Map<Integer, List<Integer>> sets;
  private final Runnable check;
  private final Schema schema;
  private final int keptCount;

  /** The default value of each key; null until it is needed. */
  private final Values[] defaults;

  /** For what is computed of the present batch of the input. */
  private final BatchMemory inputMemory;

  private Iterator<Map.Entry<Integer, List<Integer>>> left = Collections.emptyIterator();
  private ColumnBatch input;
  private TypedExpression.Batch values;

  /**
   * @param columns some of the chain's, one for each key, and a UInt32
   * @param sets the places of the keys of each set, by the number of the set
   * @param check throws once no more rows are wanted
   */
  public GroupingSetRows(
      Rows from,
      List<OutputColumn> columns,
      List<TypedExpression> keys,
      Map<Integer, List<Integer>> sets,
      Runnable check,
      BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.columns = columns;
    this.keys = keys;
    this.sets = sets;
    this.check = check;
    this.inputMemory = new BatchMemory(allocator);
    this.defaults = new Values[keys.size()];
    this.schema = Batches.schema(columns);
    this.keptCount = columns.size() - keys.size() - 1;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    check.run();
    while (!left.hasNext()) {
      inputMemory.release();
      if (!from.next()) {
        return null;
      }
      input = from.columnBatch(inputMemory);
      values = new TypedExpression.Batch(input, inputMemory);
      left = sets.entrySet().iterator();
    }
    Map.Entry<Integer, List<Integer>> set = left.next();
    List<BatchColumn> all = new ArrayList<>(columns.size());
    for (int i = 0; i < keptCount; i++) {
      all.add(input.column(columns.get(i).name()));
    }
    for (int key = 0; key < keys.size(); key++) {
      all.add(set.getValue().contains(key) ? keys.get(key).column(values) : defaultOf(key));
    }
    all.add(repeated(new Values.Longs(new long[] {set.getKey()}), PlainType.UINT32));
    return input.with(schema, all, input.rows());
  }

  private BatchColumn defaultOf(int key) {
    DataType type = columns.get(keptCount + key).type();
    if (defaults[key] == null) {
      defaults[key] = DefaultValues.of(type).full(1);
    }
    return repeated(defaults[key], type);
  }

  /** One value for all rows. It is a run, so that the grouping looks it up once. */
  private BatchColumn repeated(Values value, DataType type) {
    RowCodes run = RowCodes.ofRuns(new int[] {input.rows()});
    return BatchColumn.of(new CodedValues(value, run), type, memory);
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (request.holdsRows() || !RunStages.allRepeatable(keys)) {
      return Optional.empty();
    }
    BufferAllocator allocator = memory.allocator();
    return RunStages.of(
        from,
        request,
        input ->
            new GroupingSetRows(
                input, columns, keys, sets, Cancellation.current()::check, allocator),
        allocator);
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, inputMemory, from);
  }
}
