package io.coppice.parts.scan;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NumberRuns;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.SparseRows;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Decodes a stored column of one part onto the heap: numbers at the width of their files, and
 * LowCardinality and sparse columns as dictionaries and codes. Large arrays count against an
 * allocator. Confined to one thread; the owner closes it.
 */
final class ColumnDecoder implements AutoCloseable {
  /** Smaller arrays are not worth counting. */
  private static final long MIN_COUNTED_BYTES = 1 << 20;

  private final PartCursor part;
  private final String name;
  private final DataType type;
  private final ValuesDecoding decoding;
  private final ValuesDecoding sizes = new ValuesDecoding(PlainType.UINT64, this::count);
  private SparseRows sparse;

  /** These three are of the present read. The reservation is null while nothing is counted. */
  private BufferAllocator counting;

  private Reserved reserved;
  private long countedBytes;

  ColumnDecoder(PartCursor part, ColumnPlan plan) {
    this.part = part;
    this.name = plan.name();
    this.type = plan.type();
    this.decoding = new ValuesDecoding(type, this::count);
  }

  /** Whether {@link #read} is supported. */
  boolean decodes() throws IOException {
    return part.decodes(name, type);
  }

  /** Whether it decodes the column to less than a vector takes, so that picking rows costs less. */
  boolean isNarrow() throws IOException {

    return part.hasCodes(name, type)
        || part.isSparse(name, type)
        || ValuesDecoding.isNumber(type.bare());
  }

  /** All rows of some granules, which have one at least. */
  BatchColumn read(GranuleReader.Task task, BatchMemory memory, BufferAllocator limit)
      throws IOException {
    return lending(memory, limit, () -> read(task, memory));
  }

  private BatchColumn read(GranuleReader.Task task, BatchMemory memory) throws IOException {
    if (part.hasCodes(name, type)) {
      return BatchColumn.of(readCodes(task), type, memory);
    }
    if (part.isSparse(name, type)) {
      return BatchColumn.of(readSparse(task, memory), type, memory);
    }
    List<Values> pieces = new ArrayList<>(1);
    for (GranuleRange range : task.ranges()) {
      part.decode(name, type, range.from(), range.to(), decoding, pieces);
    }
    Values values = decoding.joined(pieces);
    CodedValues runs =
        values instanceof Values.Longs longs
            ? ScratchArrays.unlent(() -> NumberRuns.of(longs))
            : null;
    return runs != null
        ? BatchColumn.of(values, runs, type, memory)
        : BatchColumn.of(values, type, task.rows(), memory);
  }

  /** Some rows of a column that {@link PartCursor#skipsRows}. */
  BatchColumn read(RowSpans spans, BatchMemory memory) throws IOException {
    return lending(
        memory,
        memory.allocator(),
        () -> {
          Values values = decoding.joined(part.decode(name, type, spans, decoding));
          return BatchColumn.of(values, type, values.size(), memory);
        });
  }

  /** The sizes of a column that {@link PartCursor#hasSizes}, as UInt64. */
  BatchColumn readSizes(GranuleReader.Task task, BatchMemory memory, BufferAllocator limit)
      throws IOException {
    return lending(
        memory,
        limit,
        () -> {
          List<Values> pieces = new ArrayList<>(1);
          for (GranuleRange range : task.ranges()) {
            part.decodeSizes(name, range.from(), range.to(), sizes, pieces);
          }
          return BatchColumn.of(sizes.joined(pieces), PlainType.UINT64, task.rows(), memory);
        });
  }

  private CodedValues readCodes(GranuleReader.Task task) throws IOException {
    ValuesDecoding.CodeCollector codes = decoding.collector(task.rows());
    for (GranuleRange range : task.ranges()) {
      part.readCodes(name, type, range.from(), range.to(), codes);
    }
    CodedValues all = codes.values();
    return new CodedValues(all.dictionary(), ScratchArrays.unlent(all.codes()::inRuns));
  }

  private CodedValues readSparse(GranuleReader.Task task, BatchMemory memory) throws IOException {
    if (sparse == null) {
      sparse = new SparseRows(ArrowMapping.field(name, type).createVector(memory.allocator()));
    }
    sparse.clear();
    List<Values> pieces = new ArrayList<>(1);
    for (GranuleRange range : task.ranges()) {
      part.decodeSparse(name, type, range.from(), range.to(), sparse, decoding, pieces);
    }
    return decoding.sparseCodes(task.rows(), sparse.places(), pieces);
  }

  private interface Reading {
    BatchColumn run() throws IOException;
  }

  private BatchColumn lending(BatchMemory memory, BufferAllocator limit, Reading reading)
      throws IOException {
    counting = limit;
    try {
      return memory.lendingTo(
          () -> {
            try {
              return reading.run();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } finally {
      if (reserved != null) {
        reserved.close();
      }
      reserved = null;
      countedBytes = 0;
    }
  }

  private void count(long sizeBytes) {
    countedBytes += sizeBytes;
    if (countedBytes >= MIN_COUNTED_BYTES) {
      reserved = reserved != null ? reserved : new Reserved(counting, "the decoded rows");
      reserved.growTo(countedBytes);
    }
  }

  @Override
  public void close() {
    if (sparse != null) {
      sparse.close();
    }
  }
}
