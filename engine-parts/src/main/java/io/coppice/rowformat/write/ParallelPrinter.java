package io.coppice.rowformat.write;

import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets threads print ranges of a batch's rows, and writes their bytes in order. Confined to one
 * thread.
 */
final class ParallelPrinter {
  private static final int PIECE_BYTES = 1 << 17;
  private static final int MAX_PIECE_ROWS = 1 << 13;

  /** The pieces that are printed before any is written, for each thread. */
  private static final int PIECES_OF_THREAD = 4;

  private final Workers workers;
  private final Maker maker;
  private final List<Printer> printers = new ArrayList<>();

  /** Prints rows to memory. One thread at a time uses it. */
  interface Printer {
    /**
     * Prints the rows [from, to) in place of the earlier ones.
     *
     * @param rowsBefore how many rows of the result precede the batch
     */
    void print(List<IndexedVector> columns, int from, int to, long rowsBefore);

    /** The bytes, which are borrowed. */
    ByteBuffer printed();
  }

  /** Makes a printer that gives the bytes which the writer itself would. */
  interface Maker {
    Printer make() throws IOException;
  }

  /** Takes bytes, which are borrowed. */
  interface Output {
    void write(byte[] bytes, int offset, int length) throws IOException;
  }

  ParallelPrinter(Workers workers, Maker maker) {
    this.workers = workers;
    this.maker = maker;
  }

  /** Writes the rows of a batch; false if they are too few to be divided. */
  boolean write(List<IndexedVector> columns, int rows, long rowsBefore, Output out)
      throws IOException {
    long rowBytes = 1;
    for (IndexedVector column : columns) {
      rowBytes +=
          1
              + Integer.toUnsignedLong(column.vector().getBufferSize())
                  / Math.max(1, column.vector().getValueCount());
    }
    int pieceRows = (int) Math.max(1, Math.min(MAX_PIECE_ROWS, PIECE_BYTES / rowBytes));
    if (!workers.several() || rows < 2 * pieceRows) {
      return false;
    }
    for (long next = 0; next < rows; ) {
      int first = (int) next;
      int count =
          Math.min(PIECES_OF_THREAD * workers.threads(), (rows - first - 1) / pieceRows + 1);
      while (printers.size() < count) {
        printers.add(maker.make());
      }
      workers.each(
          count,
          piece -> {
            int from = first + piece * pieceRows;
            printers
                .get(piece)
                .print(columns, from, from + Math.min(pieceRows, rows - from), rowsBefore);
          });
      for (Printer printer : printers.subList(0, count)) {
        ByteBuffer bytes = printer.printed();
        out.write(bytes.array(), 0, bytes.limit());
      }
      next += (long) count * pieceRows;
    }
    return true;
  }
}
