package io.coppice.rowformat.write;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The base of the formats that write text row by row. Confined to one thread. */
abstract class RowTextWriter implements BatchWriter {
  private static final int FLUSH_BYTES = 1 << 16;

  /** Text that is not in the stream yet. */
  final TextBuffer buffer = new TextBuffer();

  private final OutputStream out;
  private long rows;

  /** Null unless other threads print too. */
  private ParallelPrinter parallel;

  RowTextWriter(OutputStream out) {
    this.out = out;
  }

  /** Rows written so far. */
  final long rows() {
    return rows;
  }

  /** Appends a row to the buffer. */
  abstract void row(PrintedColumns columns, int row);

  /**
   * Whether the text of a row depends on the rows before it by their number only, and goes to the
   * buffer.
   */
  boolean isDivisible() {
    return true;
  }

  @Override
  public final void use(Workers workers, Opener alike) {
    if (isDivisible()) {
      parallel =
          new ParallelPrinter(
              workers,
              () -> ((RowTextWriter) alike.open(OutputStream.nullOutputStream())).new InMemory());
    }
  }

  /** This writer as the printer of another. */
  private final class InMemory implements ParallelPrinter.Printer {
    @Override
    public void print(List<IndexedVector> columns, int from, int to, long rowsBefore) {
      PrintedColumns printed = new PrintedColumns(columns);
      buffer.clear();
      rows = rowsBefore + from;
      for (int row = from; row < to; row++, rows++) {
        row(printed, row);
      }
    }

    @Override
    public ByteBuffer printed() {
      return ByteBuffer.wrap(buffer.array(), 0, buffer.size());
    }
  }

  /** Appends what belongs at the end. */
  void end() {}

  @Override
  public final void write(VectorSchemaRoot batch) throws IOException {
    write(PrintedColumns.of(batch), batch.getRowCount());
  }

  @Override
  public final void writeColumns(ColumnBatch batch) throws IOException {
    List<IndexedVector> columns = batch.indexed();
    flush();
    if (parallel != null && parallel.write(columns, batch.rows(), rows, out::write)) {
      rows += batch.rows();
    } else {
      write(new PrintedColumns(columns), batch.rows());
    }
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
