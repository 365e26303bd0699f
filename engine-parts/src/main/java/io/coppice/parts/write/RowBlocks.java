package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.hash.Hash128;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Forms the blocks of an insert as {@link PartBuilder} does, for a table that writes no parts.
 *
 * <p>Confined to one thread; the owner closes it.
 */
@Internal
public final class RowBlocks implements AutoCloseable {
  private final List<ColumnDefinition> columns;
  private final BufferAllocator allocator;
  private final InputColumns input;
  private final RowChecks checks;
  private final BlockGatherer gatherer;
  private final GatheredBlock.Observer observer;
  private final Set<String> given = new HashSet<>();
  private long rowCount;
  private long blockCount;

  /** For the batches of one insert into {@code table}. */
  public RowBlocks(
      TableDefinition table,
      BlockLimits limits,
      Surroundings surroundings,
      BufferAllocator allocator,
      GatheredBlock.Observer observer) {
    this.columns = table.storedColumns();
    this.allocator = allocator;
    this.observer = observer;
    Map<String, DataType> schema = new LinkedHashMap<>();
    columns.forEach(column -> schema.put(column.name(), column.type()));
    List<Field> fields = columns.stream().map(c -> ArrowMapping.field(c.name(), c.type())).toList();
    this.input = new InputColumns(table, surroundings, allocator);
    this.checks = new RowChecks(table, ExpressionCompiler.of(schema).in(surroundings));
    this.gatherer =
        new BlockGatherer(() -> new BlockAccumulator(fields, allocator), allocator, this::hand);
    gatherer.limits(limits);
  }

  /**
   * Shows a block to the observer on another thread while the next is gathered. Before the first
   * batch.
   */
  public void on(Workers workers) {
    gatherer.on(workers);
  }

  /**
   * Adds the rows of a batch, which is borrowed for the call.
   *
   * @param ends whether a block of the input ends after them
   */
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    int count = batch.getRowCount();
    if (count == 0) {
      return;
    }
    try (InputColumns.Rows rows =
        input.of(batch, new DictionaryProvider.MapDictionaryProvider(), rowCount)) {
      NestedSizes.check(columns, rows.stored(), count);
      checks.check(rows.stored(), count, rowCount);
      rowCount += count;
      long bytes = 0;
      for (int i = 0; i < columns.size(); i++) {
        if (rows.isGiven(columns.get(i))) {
          if (!given.contains(columns.get(i).name())) {
            gatherer
                .endWriting(); // the hash of a block counts the columns that were given until then
            given.add(columns.get(i).name());
          }
          bytes += InMemorySize.of(rows.stored().get(i), columns.get(i).type(), count);
        }
      }
      gatherer.add(rows.stored(), count, bytes, ends);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "gathering rows to insert");
    }
  }

  /** Hands over the last block. */
  public void finish() throws IOException {
    try {
      gatherer.endWriting();
      observer.expectEnd();
      gatherer.finish();
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "gathering rows to insert");
    }
  }

  /** The rows added so far. */
  public long rowCount() {
    return rowCount;
  }

  private void hand(List<FieldVector> block, int rows) throws IOException {
    List<Hash128> known = new ArrayList<>();
    observer.observe(
        GatheredBlock.of(
            block,
            rows,
            blockCount++,
            () -> {
              if (known.isEmpty()) {
                known.add(hash(block, rows));
              }
              return known.get(0);
            }));
  }

  /** Defaults do not count, because a retry may compute others. */
  private Hash128 hash(List<FieldVector> block, int rows) throws IOException {
    List<Integer> places =
        IntStream.range(0, columns.size())
            .filter(i -> given.contains(columns.get(i).name()))
            .boxed()
            .toList();
    return BlockHash.of(
        places.stream().map(block::get).toList(),
        places.stream().map(i -> columns.get(i).type()).toList(),
        rows,
        allocator);
  }

  @Override
  public void close() {
    gatherer.close();
  }
}
