package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;

/**
 * Which member of a Variant each row has: its index, or 255 for NULL.
 *
 * <pre>
 *   prefix   UInt64 mode
 *   mode 0   a byte for each row
 *   mode 1   runs: varint rows; then 0 and a byte for each row, or 1 and one byte for all
 * </pre>
 *
 * The flattened form of Native has no prefix. Its indexes are of the least width that holds the
 * count of members plus one, and NULL is that count. Confined to one thread.
 */
final class Discriminators {
  private static final int CHUNK = 8192;
  private static final byte[] NULLS = nulls();

  private final Encoding.Substream prefix;
  private final Encoding.Substream stream;
  private final int memberCount;
  private final boolean flattened;
  private final int width;
  private final int nullIndex;
  private boolean runs;
  private int runLeft;

  /** The index of all rows of the run, or -1 if each has its own. */
  private int runIndex;

  /** Of the rows read last that are not NULL: how many there are, their rows and their members. */
  int count;

  int[] rows = new int[0];
  int[] members = new int[0];

  /** How many of them each member has. */
  final int[] counts;

  Discriminators(Encodings context, StreamName base, int memberCount, boolean flattened) {
    this.stream = Encodings.service(base.discriminators());
    this.prefix =
        context.mode() == Encoding.Mode.COMPACT
            ? Encodings.service(base.discriminatorsPrefix())
            : stream;
    this.memberCount = memberCount;
    this.flattened = flattened;
    this.width = flattened ? indexBytes(memberCount + 1) : 1;
    this.nullIndex = flattened ? memberCount : 255;
    this.runs = context.form().runs() && !flattened;
    this.counts = new int[memberCount];
  }

  private static byte[] nulls() {
    byte[] bytes = new byte[CHUNK];
    java.util.Arrays.fill(bytes, (byte) 255);
    return bytes;
  }

  /** The width that ClickHouse gives indexes below a count. */
  static int indexBytes(int count) {
    return count <= 1 << 8 ? 1 : count <= 1 << 16 ? 2 : 4;
  }

  static void putIndex(Sink sink, int width, int index) throws IOException {
    switch (width) {
      case 1 -> sink.putByte(index);
      case 2 -> sink.putShort(index);
      default -> sink.putInt(index);
    }
  }

  static int readIndex(Source source, int width) throws IOException {
    int index = source.readByte();
    for (int i = 1; i < width; i++) {
      index |= source.readByte() << 8 * i;
    }
    return index;
  }

  Encoding.Substream prefixStream() {
    return prefix;
  }

  Encoding.Substream stream() {
    return stream;
  }

  void writePrefix(Encoding.Sinks sinks) throws IOException {
    if (!flattened) {
      sinks.at(prefix).putLong(runs ? 1 : 0);
    }
  }

  /**
   * Writes the discriminators of {@code rowCount} rows.
   *
   * @param indexes of the members of the values
   */
  void write(ValueList values, int[] indexes, int rowCount, Encoding.Sinks sinks)
      throws IOException {
    Sink sink = sinks.at(stream);
    int n = values.count;
    if (rowCount == 0) {
      return;
    }
    if (runs && (n == 0 || (n + 4) * 32L < rowCount)) { // ClickHouse would write a byte a row
      int row = 0;
      for (int i = 0; i < n; i++) {
        putRun(sink, values.rows[i] - row, 255);
        putRun(sink, 1, indexes[i]);
        row = values.rows[i] + 1;
      }
      putRun(sink, rowCount - row, 255);
      return;
    }
    if (runs && n == rowCount && allEqual(indexes, n)) {
      putRun(sink, rowCount, indexes[0]);
      return;
    }
    if (runs) {
      sink.putVarUInt(rowCount);
      sink.putByte(0);
    }
    int row = 0;
    for (int i = 0; i < n; i++) {
      putNulls(sink, values.rows[i] - row);
      putIndex(sink, width, indexes[i]);
      row = values.rows[i] + 1;
    }
    putNulls(sink, rowCount - row);
  }

  private static boolean allEqual(int[] indexes, int count) {
    int differences = 0;
    for (int i = 1; i < count; i++) {
      differences |= indexes[i] ^ indexes[0];
    }
    return differences == 0;
  }

  private static void putRun(Sink sink, int rowCount, int index) throws IOException {
    if (rowCount > 0) {
      sink.putVarUInt(rowCount);
      sink.putByte(1);
      sink.putByte(index);
    }
  }

  private void putNulls(Sink sink, int rowCount) throws IOException {
    if (flattened || rowCount < 8) {
      for (int i = 0; i < rowCount; i++) {
        putIndex(sink, width, nullIndex);
      }
      return;
    }
    for (int left = rowCount; left > 0; left -= CHUNK) {
      sink.write(NULLS, 0, Math.min(left, CHUNK));
    }
  }

  void readPrefix(Encoding.Sources sources) throws IOException {
    sought();
    if (flattened) {
      return;
    }
    Source source = sources.at(prefix);
    long mode = source.readLong();
    if (mode != 0 && mode != 1) {
      throw Encodings.incorrect(
          source, "a Variant column has the unknown discriminator mode %d", mode);
    }
    runs = mode == 1;
  }

  void sought() {
    runLeft = 0;
  }

  /** Reads the discriminators of the next rows into the fields of this. */
  void read(Encoding.Sources sources, int rowCount) throws IOException {
    count = 0;
    java.util.Arrays.fill(counts, 0);
    if (rowCount == 0) {
      return;
    }
    Source source = sources.at(stream);
    for (int row = 0; row < rowCount; ) {
      if (runLeft == 0) {
        openRun(source, rowCount - row);
        continue;
      }
      int n = Math.min(runLeft, rowCount - row);
      if (runIndex < 0) {
        n = readEach(source, row, Math.min(n, CHUNK));
      } else if (runIndex != nullIndex) {
        reserve(n);
        counts[checked(source, runIndex)] += n;
        java.util.Arrays.fill(members, count, count + n, runIndex);
        for (int i = 0; i < n; i++) {
          rows[count + i] = row + i;
        }
        count += n;
      }
      runLeft -= n;
      row += n;
    }
  }

  private void openRun(Source source, int wanted) throws IOException {
    runLeft = runs ? source.readCount(Integer.MAX_VALUE, "rows of discriminators") : wanted;
    int format = runs ? source.readByte() : 0;
    if (format > 1) {
      throw Encodings.incorrect(
          source, "a Variant column has the unknown discriminator format %d", format);
    }
    runIndex = format == 0 ? -1 : source.readByte();
  }

  /** Reads up to {@code most} indexes, and tells how many. */
  private int readEach(Source source, int row, int most) throws IOException {
    int n = width == 1 ? (int) Math.min(most, source.available()) : 0;
    if (n == 0) {
      add(source, row, readIndex(source, width));
      return 1;
    }
    long from = source.take(n);
    for (int i = 0; i < n; ) {
      if (!flattened && n - i >= 8 && Memory.getLong(from + i) == -1) {
        i += 8;
        continue;
      }
      for (int end = Math.min(n, i + 8); i < end; i++) {
        add(source, row + i, Memory.getByte(from + i) & 0xFF);
      }
    }
    return n;
  }

  private void add(Source source, int row, int index) {
    if (index != nullIndex) {
      counts[checked(source, index)]++;
      reserve(1);
      rows[count] = row;
      members[count++] = index;
    }
  }

  private int checked(Source source, int index) {
    if (index < 0 || index >= memberCount) {
      throw Encodings.incorrect(
          source,
          "a Variant column has the discriminator %d, but only %d types",
          index,
          memberCount);
    }
    return index;
  }

  private void reserve(int more) {
    if (rows.length - count < more) {
      int length = (int) Math.min(Vectors.MOST_BYTES, Math.max(2L * count, (long) count + more));
      rows = Heap.copyOf(rows, length);
      members = Heap.copyOf(members, length);
    }
  }

  /** The rows of the values of one member among those read last, in the first places. */
  int[] rowsOf(int member) {
    if (counts[member] == count) {
      return rows;
    }
    int[] found = Heap.ints(counts[member]);
    for (int i = 0, n = 0; i < count; i++) {
      if (members[i] == member) {
        found[n++] = rows[i];
      }
    }
    return found;
  }
}
