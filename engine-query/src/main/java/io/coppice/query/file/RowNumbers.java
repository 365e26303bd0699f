package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.TableDefinition;
import java.util.Arrays;

/** The virtual column of a row's place in its file, from 0. Stateless. */
final class RowNumbers {
  static final String NAME = "_row_number";
  static final DataType TYPE = new DataType.NullableType(PlainType.INT64);

  private RowNumbers() {}

  /** A column of the file hides it. */
  static boolean isNamed(String column, TableDefinition table) {
    return column.equals(NAME) && table.column(NAME).isEmpty();
  }

  static BatchColumn of(long first, int rows, BatchMemory memory) {
    long[] numbers = Heap.longs(rows);
    Arrays.setAll(numbers, row -> first + row);
    return BatchColumn.of(new Values.Longs(numbers, false, null), TYPE, rows, memory);
  }
}
