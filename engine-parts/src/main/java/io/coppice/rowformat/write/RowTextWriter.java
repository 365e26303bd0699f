package io.coppice.rowformat.write;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.TextBuffer;
import java.io.IOException;
import java.io.OutputStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The base of the formats that write text row by row. Confined to one thread. */
abstract class RowTextWriter implements BatchWriter {
  private static final int FLUSH_BYTES = 1 << 16;

  /** Text that is not in the stream yet. */
  final TextBuffer buffer = new TextBuffer();

  private final OutputStream out;
  private long rows;

  RowTextWriter(OutputStream out) {
    this.out = out;
  }

  /** Rows written so far. */
  final long rows() {
    return rows;
  }

  /** Appends a row to the buffer. */
  abstract void row(PrintedColumns columns, int row);

  /** Appends what belongs at the end. */
  void end() {}

  @Override
  public final void write(VectorSchemaRoot batch) throws IOException {
    write(PrintedColumns.of(batch), batch.getRowCount());
  }

  @Override
  public final void writeColumns(ColumnBatch batch) throws IOException {
    write(new PrintedColumns(batch.indexed()), batch.rows());
  }

  private void write(PrintedColumns columns, int count) throws IOException {
    for (int row = 0; row < count; row++) {
      row(columns, row);
      rows++;
      if (buffer.size() >= FLUSH_BYTES) {
        flush();
      }
    }
    flush();
  }

  final void flush() throws IOException {
    buffer.writeTo(out);
    buffer.clear();
  }

  @Override
  public final void close() throws IOException {
    end();
    flush();
    out.flush();
  }
}
