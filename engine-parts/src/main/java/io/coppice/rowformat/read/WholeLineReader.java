package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VarCharVector;

/** Reads LineAsString: the bytes before each line feed are a row. Confined to one thread. */
public final class WholeLineReader extends RowReader {
  private final List<ColumnDefinition> columns;

  public WholeLineReader(
      InputStream in,
      String name,
      TableDefinition table,
      BatchReader.Options options,
      BufferAllocator allocator) {
    super(false, in, name, table, options, allocator);
    this.columns = InputColumn.ordinary(table, options);
  }

  @Override
  boolean findRow() throws IOException {
    if (columns.size() != 1 || columns.get(0).type().bare() != PlainType.STRING) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "%s: LineAsString needs one column of the type String; name exactly one such column in the INSERT or in the structure",
          name);
    }
    return input.available(0);
  }

  @Override
  List<ColumnDefinition> columns() {
    return columns;
  }

  @Override
  int row(RowBatch batch) throws IOException {
    int size = input.find(0, '\n', '\n');
    ((VarCharVector) batch.vector(0)).setSafe(batch.row(), input.bytes(), input.start(), size);
    batch.endRow();
    return input.available(size) ? size + 1 : size;
  }
}
