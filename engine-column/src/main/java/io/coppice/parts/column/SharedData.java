package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.parts.dynamic.DocumentBuilder;
import io.coppice.parts.dynamic.ValueCopier;
import io.coppice.parts.dynamic.ValueInput;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;

/**
 * The paths of a JSON that have no streams of their own, in the streams {@code
 * X.object_shared_data}. Each value lies behind its type's code. Confined to one thread.
 */
abstract class SharedData implements AutoCloseable {
  private final ValueType type;
  private final ValueCopier copier = new ValueCopier();
  private final ByteWriter value = new ByteWriter(16);

  SharedData(JsonType type) {
    this.type = ValueType.of(type);
  }

  static SharedData of(
      Encodings context, StreamName base, int depth, JsonType type, ObjectStructure structure) {
    return structure.shared() == DynamicForm.Shared.ADVANCED
        ? new SharedColumns(context, base.sharedData(), type, structure.buckets())
        : new SharedMaps(context, base.sharedData(), depth, type, structure);
  }

  /** The bucket of the path {@code bytes[from, to)}. */
  static int bucket(byte[] bytes, int from, int to, int bucketCount) {
    return (int) Long.remainderUnsigned(SipHash.hash64(bytes, from, to - from), bucketCount);
  }

  abstract void streams(List<Encoding.Substream> to);

  /**
   * Writes {@code rows} rows.
   *
   * @param entries of documents, each a path and its value
   * @param buckets of the entries
   */
  abstract void write(ValueList entries, int[] buckets, int rows, Encoding.Sinks sinks)
      throws IOException;

  /** The next rows as documents, which are valid until the next call. */
  abstract DocumentRows read(Encoding.Sources sources, int rows) throws IOException;

  /** A reader of the Dynamic values of one path, which takes only that path's bucket. */
  abstract Encoding path(byte[] path);

  /** As {@link Encoding#sought}. */
  void sought() {}

  @Override
  public void close() {}

  /** Checks that a path which was read is not typed. */
  final void checkPath(byte[] bytes, int from, int to) {
    if (type.indexOfPath(bytes, from, to) >= 0) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a JSON column stores a path that has a declared type among its untyped paths; the data is damaged, so get it again from its source or a backup");
    }
  }

  static EngineException outOfOrder() {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "the paths in the shared data of a JSON column are not in order; the data is damaged, so get it again from its source or a backup");
  }

  /** Appends an entry with a value that was read, checked and made canonical. NULL gives none. */
  final void put(
      byte[] path, int pathFrom, int pathTo, byte[] bytes, int from, int to, ByteWriter out)
      throws IOException {
    if (ValueCopier.isSimple(bytes, from, to)) {
      DocumentBuilder.put(path, pathFrom, pathTo, bytes, from, to, out);
      return;
    }
    value.clear();
    copier.copyWhole(bytes, from, to, value);
    if (value.size() > 0) {
      DocumentBuilder.put(path, pathFrom, pathTo, value.array(), 0, value.size(), out);
    }
  }

  /** Writes how many of some entries each row has, or with {@code cumulative} all rows up to it. */
  static void writeSizes(
      ValueList entries, int[] chosen, int from, int to, int rows, boolean cumulative, Sink sink)
      throws IOException {
    int next = from;
    for (int row = 0; row < rows; row++) {
      int first = cumulative ? from : next;
      while (next < to && entries.rows[chosen[next]] == row) {
        next++;
      }
      sink.putLong(next - first);
    }
  }

  /** Writes the value of an entry as a string, which is how it lies there. */
  static void writeValue(ValueList entries, int index, Sink sink) throws IOException {
    int from = DocumentRows.pathTo(entries.bytes, entries.starts[index]);
    sink.write(entries.bytes, from, entries.ends[index] - from);
  }

  /** Reads a string, and gives it in an array of its own that is used again. */
  static ByteWriter readString(Source source, ByteWriter to) throws IOException {
    to.clear();
    ValueInput.copy(source, source.readCount(1 << 30, "bytes of a string"), to);
    return to;
  }
}
