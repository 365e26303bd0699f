package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.ColumnHashes;
import io.coppice.parts.sent.InsertIdentity;
import io.coppice.parts.sent.SentQueue;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
  private final TableDefinition table;
  private final SentQueue sent = new SentQueue();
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
    this.table = table;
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
      sent.add(rows.sent());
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
    SentValues values = sent.take(rows);
    long number = blockCount++;
    GatheredBlock.Origin origin =
        new GatheredBlock.Origin() {
          private Optional<BlockIdentity> known = Optional.empty();

          @Override
          public SentValues sent() {
            return values;
          }

          @Override
          public BlockIdentity identity() throws IOException {
            if (known.isEmpty()) {
              known = Optional.of(identify(block, values, number));
            }
            return known.get();
          }
        };
    observer.observe(GatheredBlock.of(block, rows, number, Optional.of(origin)));
  }

  private BlockIdentity identify(List<FieldVector> block, SentValues values, long number)
      throws IOException {
    List<String> names =
        columns.stream().map(ColumnDefinition::name).filter(given::contains).toList();
    ColumnHashes hashes = new ColumnHashes(columns, block, values, allocator);
    InsertIdentity whole = hashes.identity(names);
    return new BlockIdentity(
        number,
        whole,
        BlockIdentity.hasNoFormer(table, values::hasAll, names)
            ? BlockIdentity.asFormer(whole)
            : hashes.values(names),
        Variation.varyingColumns(table, values, Set.of()),
        BlockIdentity.Partitions.ONE);
  }

  @Override
  public void close() {
    gatherer.close();
  }
}
