package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.bytes.VarUInt;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.dynamic.Bytes;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/** Documents in their form in memory, one behind another on the heap. Confined to one thread. */
final class DocumentRows {
  final ByteWriter bytes = new ByteWriter(16);

  /** Row {@code i} is [offsets[i], offsets[i + 1]) of the bytes. */
  int[] offsets = new int[1];

  int rows;

  DocumentRows clear() {
    bytes.clear();
    rows = 0;
    return this;
  }

  /** Makes what was appended to the bytes since the last row the next row. */
  void endRow() {
    if (++rows == offsets.length) {
      offsets = Heap.copyOf(offsets, Math.multiplyExact(rows, 2));
    }
    offsets[rows] = bytes.size();
  }

  /** Makes these the documents that have, for each path, the values of its list. */
  void assemble(List<byte[]> paths, List<ValueList> lists, int rowCount) {
    rows = rowCount;
    int[] next = Heap.ints(rowCount + 1);
    long total = 0;
    for (int p = 0; p < paths.size(); p++) {
      ValueList list = lists.get(p);
      int head = Bytes.sizeBytes(paths.get(p).length) + paths.get(p).length;
      for (int i = 0; i < list.count; i++) {
        int size = list.ends[i] - list.starts[i];
        next[list.rows[i] + 1] += head + Bytes.sizeBytes(size) + size;
        total += head + Bytes.sizeBytes(size) + (long) size;
      }
    }
    if (total > Vectors.MOST_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "the JSON values of one batch take %s bytes, but at most %s fit; read fewer rows at once, as with a lower max_block_size",
          total,
          Vectors.MOST_BYTES);
    }
    for (int row = 0; row < rowCount; row++) {
      next[row + 1] += next[row];
    }
    offsets = Heap.copyOf(next, rowCount + 1);
    bytes.clear();
    byte[] out = bytes.zeros((int) total).array();
    for (int p = 0; p < paths.size(); p++) {
      scatter(new ByteWriter(16).string(paths.get(p)).toByteArray(), lists.get(p), next, out);
    }
  }

  private static void scatter(byte[] head, ValueList list, int[] next, byte[] out) {
    for (int i = 0; i < list.count; i++) {
      int at = next[list.rows[i]];
      int size = list.ends[i] - list.starts[i];
      System.arraycopy(head, 0, out, at, head.length);
      at = VarUInt.write(out, at + head.length, size);
      System.arraycopy(list.bytes, list.starts[i], out, at, size);
      next[list.rows[i]] = at + size;
    }
  }

  /**
   * Makes these the documents that have the paths of both others, row by row.
   *
   * @throws EngineException INCORRECT_DATA if both have a path
   */
  DocumentRows merge(DocumentRows left, DocumentRows right) {
    clear();
    byte[] a = left.bytes.array();
    byte[] b = right.bytes.array();
    for (int row = 0; row < left.rows; row++) {
      int p = left.offsets[row];
      int q = right.offsets[row];
      int aEnd = left.offsets[row + 1];
      int bEnd = right.offsets[row + 1];
      while (p < aEnd && q < bEnd) {
        int order = Bytes.compare(a, pathFrom(a, p), pathTo(a, p), b, pathFrom(b, q), pathTo(b, q));
        if (order == 0) {
          throw EngineException.of(
              ErrorCode.INCORRECT_DATA,
              "a value of a JSON column has the same path twice; the data is damaged, so get it again from its source or a backup");
        } else if (order < 0) {
          p = copyEntry(a, p);
        } else {
          q = copyEntry(b, q);
        }
      }
      bytes.bytes(a, p, aEnd - p).bytes(b, q, bEnd - q);
      endRow();
    }
    return this;
  }

  private int copyEntry(byte[] from, int entry) {
    int end = end(from, entry);
    bytes.bytes(from, entry, end - entry);
    return end;
  }

  /** Where the path of the entry at this place begins. */
  static int pathFrom(byte[] bytes, int entry) {
    return entry + Bytes.sizeBytes(Bytes.size(bytes, entry));
  }

  static int pathTo(byte[] bytes, int entry) {
    int size = Bytes.size(bytes, entry);
    return entry + Bytes.sizeBytes(size) + size;
  }

  static int valueFrom(byte[] bytes, int entry) {
    return pathFrom(bytes, pathTo(bytes, entry));
  }

  static int end(byte[] bytes, int entry) {
    return pathTo(bytes, pathTo(bytes, entry));
  }

  /** Appends the entries of a document whose paths have a prefix, without the prefix. */
  static void below(byte[] bytes, int from, int to, byte[] prefix, ByteWriter out) {
    for (int entry = from; entry < to; entry = end(bytes, entry)) {
      int rest = pathFrom(bytes, entry) + prefix.length;
      int pathTo = pathTo(bytes, entry);
      if (rest <= pathTo && Bytes.equal(prefix, bytes, rest - prefix.length, rest)) {
        out.varUInt(pathTo - rest).bytes(bytes, rest, end(bytes, entry) - rest);
      }
    }
  }

  /** Puts the rows at those from {@code at} on of a vector being filled. */
  void copyTo(FieldVector vector, int at) {
    Vectors.reserve(vector, at + rows);
    int begin = Vectors.endBefore(vector, at);
    Vectors.reserveBytes(
        (BaseVariableWidthVector) vector, (long) begin + bytes.size(), vector.getName());
    long to = Vectors.offsets(vector) + at * 4L;
    for (int row = 1; row <= rows; row++) {
      Memory.putInt(to + row * 4L, begin + offsets[row]);
    }
    Memory.copy(bytes.array(), 0, Vectors.data(vector) + begin, bytes.size());
  }
}
