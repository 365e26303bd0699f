package io.coppice.parts.scan;

import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberMemory;
import io.coppice.expression.vector.NumberRuns;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Codes;
import io.coppice.parts.column.NumberStreams;
import io.coppice.parts.column.SparseRows;
import io.coppice.parts.expression.Values;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * Decodes a stored column of one part without Arrow's layouts: numbers at the width of their files,
 * and LowCardinality and sparse columns as dictionaries and codes. Confined to one thread; the
 * owner closes it.
 */
final class ColumnDecoder implements AutoCloseable {
  /** More rows are read as vectors, which grow only as their data turns out to exist. */
  private static final int MAX_ROWS = 1 << 20;

  private final PartCursor part;
  private final String name;
  private final DataType type;
  private SparseRows sparse;

  /** The last dictionary of the files, which is only recognized, and its values. */
  private FieldVector keys;

  private Values dictionary;

  ColumnDecoder(PartCursor part, ColumnPlan plan) {
    this.part = part;
    this.name = plan.name();
    this.type = plan.type();
  }

  /** The rows of some granules; null if the column has none of those forms. */
  BatchColumn read(GranuleReader.Task task, BatchMemory memory) throws IOException {
    if (task.rows() > MAX_ROWS || task.rows() == 0) {
      return null;
    }
    if (part.hasCodes(name, type)) {
      return BatchColumn.of(readCodes(task, memory), type, memory);
    }
    if (part.isSparse(name, type)) {
      return BatchColumn.of(readSparse(task, memory), type, memory);
    }
    if (!isNumber(type.bare()) || !part.isPlain(name, type)) {
      return null;
    }
    Values numbers = readNumbers(task, memory);
    CodedValues runs = numbers instanceof Values.Longs longs ? NumberRuns.of(longs) : null;
    return runs != null
        ? BatchColumn.of(numbers, runs, type, memory)
        : BatchColumn.of(numbers, type, task.rows(), memory);
  }

  private static boolean isNumber(DataType bare) {
    return bare.widthBytes() > 0
        && bare.widthBytes() <= Long.BYTES
        && !Types.bytes(bare)
        && bare != PlainType.BFLOAT16;
  }

  private Values readNumbers(GranuleReader.Task task, BatchMemory memory) throws IOException {
    DataType bare = type.bare();
    int rows = task.rows();
    Numbers numbers =
        new Numbers(
            memory.lendingTo(() -> NumberMemory.buffer(bare, bare.widthBytes(), rows)),
            type.withoutLowCardinality().nullable()
                ? NumberMemory.buffer(PlainType.BOOL, 1, rows)
                : null);
    for (GranuleRange range : task.ranges()) {
      part.readNumbers(name, type, range.from(), range.to(), numbers);
    }
    boolean[] nulls = numbers.nulls == null ? null : NullFlags.ifAny(numbers.nulls);
    return bare.isFloat()
        ? new Values.Doubles(numbers.values, nulls)
        : new Values.Longs(numbers.values, nulls);
  }

  private static final class Numbers implements NumberStreams {
    final NumberBuffer values;
    final NumberBuffer nulls;
    private int filled;

    Numbers(NumberBuffer values, NumberBuffer nulls) {
      this.values = values;
      this.nulls = nulls;
    }

    @Override
    public void nulls(Source source, int rows) throws IOException {
      NumberMemory.read(source, nulls, filled, rows);
    }

    @Override
    public void values(Source source, int rows) throws IOException {
      NumberMemory.read(source, values, filled, rows);
      filled += rows;
    }
  }

  private CodedValues readCodes(GranuleReader.Task task, BatchMemory memory) throws IOException {
    int rows = task.rows();
    int[] codes = memory.lendingTo(() -> ScratchArrays.ints(rows));
    List<Values> dictionaries = new ArrayList<>(1);
    Codes collecting =
        new Codes() {
          private int filled;

          /** Where the present dictionary begins among all of these rows. */
          private int start;

          @Override
          public void dictionary(FieldVector next) {
            if (next.equals(keys) && !dictionaries.isEmpty()) {
              return;
            }
            start += dictionaries.isEmpty() ? 0 : dictionary.size();
            if (!next.equals(keys)) {
              dictionary =
                  ScratchArrays.unlent(
                      () -> ArrowValues.readNarrow(next, type, next.getValueCount()));
              keys = next;
            }
            dictionaries.add(dictionary);
          }

          @Override
          public void add(int[] positions, int count) {
            System.arraycopy(positions, 0, codes, filled, count);
            for (int row = filled; start > 0 && row < filled + count; row++) {
              codes[row] += start;
            }
            filled += count;
          }
        };
    for (GranuleRange range : task.ranges()) {
      part.readCodes(name, type, range.from(), range.to(), collecting);
    }
    return new CodedValues(
        dictionaries.size() == 1
            ? dictionary
            : ScratchArrays.unlent(() -> Concatenation.of(dictionaries.toArray(new Values[0]))),
        RowCodes.of(codes, rows).inRuns());
  }

  private CodedValues readSparse(GranuleReader.Task task, BatchMemory memory) throws IOException {
    if (sparse == null) {
      sparse = new SparseRows(ArrowMapping.field(name, type).createVector(memory.allocator()));
    }
    sparse.clear();
    for (GranuleRange range : task.ranges()) {
      part.readSparse(name, type, range.from(), range.to(), sparse);
    }
    int count = sparse.values().getValueCount();
    return new CodedValues(
        memory.lendingTo(() -> ArrowValues.readNarrow(sparse.values(), type, count)),
        RowCodes.ofSparse(sparse.places(), task.rows()));
  }

  @Override
  public void close() {
    if (sparse != null) {
      sparse.close();
    }
  }
}
