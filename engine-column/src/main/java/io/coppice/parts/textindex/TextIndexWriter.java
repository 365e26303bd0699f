package io.coppice.parts.textindex;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.disk.Disk;
import io.coppice.parts.table.TextIndexLayout;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.PriorityQueue;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Builds the text index of a part. Its files:
 *
 * <pre>
 *   skp_idx_NAME.idx       the {@link TextIndexHeader}, in frames
 *   skp_idx_NAME.dct.idx   the dictionary: each {@link DictionaryBlock} begins a frame
 *   skp_idx_NAME.pst.idx   the blocks of each {@link PostingList}, not in frames
 * </pre>
 *
 * <p>Each has a file of marks with the one mark (0, 0, 1). They are never packed with other
 * indexes, and each name is hashed by itself when it is too long. Golden files: {@code
 * golden/26.7/h_text_index}.
 *
 * <p>Tokens beyond the memory limit go to a temporary file in sorted runs, which are merged at the
 * end. The bytes of the index do not depend on that.
 */
public final class TextIndexWriter implements Closeable {
  /** What stands between an index's name and the extension, for its three files. */
  public static final List<String> SUFFIXES = List.of("", ".dct", ".pst");

  /** Where the dictionary and the posting lists go. */
  public interface Output {
    /** Appends a block to the dictionary, in frames of its own; returns the offset of the first. */
    long dictionary(byte[] bytes, int size) throws IOException;

    /** Appends to the file of postings. */
    void postings(byte[] bytes, int size) throws IOException;
  }

  private static final int TEXT_BYTES = 1 << 13;

  private final Tokenizer tokenizer;
  private final TextIndexLayout layout;
  private final long memoryBytes;
  private final SpilledRuns spilled;
  private TokenTable table = new TokenTable();
  private final Tokenizer.Taker taker = this::take;

  /** The strings of the last rows, and their tokens that the table does not have yet. */
  private byte[] text = new byte[TEXT_BYTES];

  private int textSize;
  private final int[] waiting = new int[3 * TokenTable.BATCH_TOKENS];
  private int waitingCount;
  private int row;

  /**
   * @param memoryBytes the heap that tokens and rows may take, about
   * @param temporary a file on {@code disk} that is made if they need more
   */
  public TextIndexWriter(
      Tokenizer tokenizer, TextIndexLayout layout, long memoryBytes, Disk disk, String temporary) {
    this.tokenizer = tokenizer;
    this.layout = layout;
    this.memoryBytes = Math.min(memoryBytes, TokenTable.MAX_BYTES);
    this.spilled = new SpilledRuns(disk, temporary);
  }

  /** Adds the next rows: strings or arrays of strings. A part has up to 2^31 - 1. */
  public void add(FieldVector vector, int from, int to) throws IOException {
    try {
      for (int i = from; i < to; i++, row++) {
        addValue(vector, i);
      }
      addWaiting();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void addValue(FieldVector vector, int at) {
    if (vector.isNull(at)) {
      return;
    }
    if (vector instanceof BaseVariableWidthVector strings) {
      long offsets = strings.getOffsetBuffer().memoryAddress() + 4L * at;
      int start = Memory.getInt(offsets);
      cut(strings.getDataBuffer().memoryAddress() + start, Memory.getInt(offsets + 4) - start);
    } else if (vector instanceof ListVector list) {
      for (int i = list.getElementStartIndex(at); i < list.getElementEndIndex(at); i++) {
        addValue(list.getDataVector(), i);
      }
    } else {
      int width = ((BaseFixedWidthVector) vector).getTypeWidth();
      cut(vector.getDataBuffer().memoryAddress() + (long) at * width, width);
    }
  }

  private void cut(long address, int size) {
    if (size > text.length - 8 - textSize) {
      addWaiting();
      textSize = 0;
      if (size > text.length - 8) {
        text = Heap.bytes(Math.addExact(size, 8));
      }
    }
    Memory.copy(address, text, textSize, size);
    textSize += size;
    tokenizer.cut(text, textSize - size, textSize, taker);
  }

  private void take(byte[] unused, int from, int size) {
    int at = 3 * waitingCount++;
    waiting[at] = from;
    waiting[at + 1] = size;
    waiting[at + 2] = row;
    if (waitingCount == TokenTable.BATCH_TOKENS || size > TEXT_BYTES) {
      addWaiting();
    }
  }

  private void addWaiting() {
    table.add(text, waiting, waitingCount);
    waitingCount = 0;
    if (table.heapBytes() > memoryBytes) {
      spill();
    }
  }

  private void spill() {
    try {
      spilled.add(table.sorted());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    table = new TokenTable();
  }

  /** A run and its place among the runs, which is the order of their rows. */
  private record Ranked(TokenRun run, int rank) implements Comparable<Ranked> {
    @Override
    public int compareTo(Ranked other) {
      int order = run.compareToken(other.run);
      return order != 0 ? order : Integer.compare(rank, other.rank);
    }
  }

  /** Writes the dictionary and the posting lists, and returns the content of the header. */
  public byte[] finish(Output output) throws IOException {
    List<TokenRun> runs = spilled.read(memoryBytes / 4);
    runs.add(table.sorted());
    PriorityQueue<Ranked> queue = new PriorityQueue<>();
    for (int rank = 0; rank < runs.size(); rank++) {
      if (runs.get(rank).next()) {
        queue.add(new Ranked(runs.get(rank), rank));
      }
    }
    TokenWriter writer = new TokenWriter(layout, output);
    while (!queue.isEmpty()) {
      TokenRun.Rows rows = writer.begin(queue.peek().run);
      do {
        Ranked least = queue.poll();
        least.run.rows(rows);
        if (least.run.next()) {
          queue.add(least);
        }
      } while (!queue.isEmpty() && writer.isAt(queue.peek().run));
      writer.end();
    }
    byte[] header = writer.finish();
    spilled.delete();
    return header;
  }

  /** Gives up the index, and deletes its temporary file. */
  public void discard() throws IOException {
    spilled.delete();
  }

  /** Closes the temporary file of an index that was not finished, and leaves it. */
  @Override
  public void close() throws IOException {
    spilled.close();
  }
}
