package io.coppice.merge.run;

import io.coppice.language.type.PlainType;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;

/**
 * The columns that merged parts have for the origin of rows: {@code _block_number}, the block that
 * a row came in, and {@code _block_offset}, its place there. Parts of an INSERT have no such
 * columns: their name and the row's number tell it. Stateless.
 */
final class RowOrigin {
  private static final String BLOCK_NUMBER = "_block_number";
  private static final String BLOCK_OFFSET = "_block_offset";

  /** Their names. */
  static final List<String> COLUMNS = List.of(BLOCK_NUMBER, BLOCK_OFFSET);

  private RowOrigin() {}

  /** A table with the columns that its settings want in merged parts. */
  static TableDefinition with(TableDefinition table, MergeOptions options) {
    List<ColumnDefinition> more = new ArrayList<>();
    if (options.blockNumbers()) {
      more.add(column(BLOCK_NUMBER));
    }
    if (options.blockOffsets()) {
      more.add(column(BLOCK_OFFSET));
    }
    more.removeIf(column -> table.column(column.name()).isPresent()); // patches have them anyway
    return more.isEmpty() ? table : table.with(more);
  }

  private static ColumnDefinition column(String name) {
    ColumnDefinition plain = ColumnDefinition.of(name, PlainType.UINT64);
    return new ColumnDefinition(
        name,
        PlainType.UINT64,
        Optional.of("CODEC(Delta(8), LZ4)"),
        plain.defaultKind(),
        Optional.empty());
  }

  /** What a column would hold for a granule of a part that lacks it. */
  static FieldVector of(String column, LoadedPart part, int granule, BufferAllocator allocator) {
    int rows = part.rowsIn(granule);
    long block = PartName.parseAny(part.name()).minBlock();
    UInt8Vector values = new UInt8Vector(column, allocator);
    boolean done = false;
    try {
      values.allocateNew(rows);
      long first = part.granuleStart(granule);
      for (int row = 0; row < rows; row++) {
        values.set(row, column.equals(BLOCK_NUMBER) ? block : first + row);
      }
      values.setValueCount(rows);
      done = true;
      return values;
    } finally {
      if (!done) {
        values.close();
      }
    }
  }
}
