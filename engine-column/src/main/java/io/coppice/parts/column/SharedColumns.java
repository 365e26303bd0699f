package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.parts.column.Encoding.Sinks;
import io.coppice.parts.column.Encoding.Sources;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;

/**
 * Shared data in ClickHouse's form {@code advanced}: each path as a column, so that it can be read
 * alone, and all once more by row. Each write is a chunk, even one of no rows. A mark is two
 * UInt64: the offset of a frame in its file, and an offset in that frame.
 *
 * <pre>
 *   for each bucket, X.object_shared_data.&lt;bucket&gt;
 *   .structure          varint rows, varint n, n paths as strings, in order;
 *                       marks into .data, .paths_marks and .paths_substreams_metadata
 *   .data               for each path a Dynamic as in a Compact part, V3, without statistics
 *   .paths_marks        for each path a mark into .data
 *   .substreams         for each path varint m and the names of the m streams of its Dynamic
 *   .substreams_marks   for each of those a mark into .data
 *   .paths_substreams_metadata   for each path marks into .substreams and .substreams_marks
 *
 *   X.object_shared_data.copy
 *   .sizes              UInt64 paths of each row
 *   .paths_indexes      the index of each among the paths of all buckets, in the least width
 *   .values             each value as a string
 * </pre>
 *
 * A Compact part has the marks of {@code .structure} in {@code .structure_suffix}, behind the
 * bucket's other streams, and the rest in {@code .structure_prefix}.
 */
final class SharedColumns extends SharedData {
  private static final int MARK_BYTES = 16;

  private final Encodings context;
  private final JsonType type;
  private final boolean compact;
  private final List<Bucket> buckets = new ArrayList<>();
  private final Substream sizes;
  private final Substream indexes;
  private final Substream values;
  private Dynamics column;

  private final DocumentRows result = new DocumentRows();
  private final ByteWriter value = new ByteWriter(16);
  private final List<byte[]> chunkPaths = new ArrayList<>();
  private int chunkRowsLeft;

  private record Bucket(
      Substream prefix,
      Substream data,
      Substream pathMarks,
      Substream names,
      Substream streamMarks,
      Substream metadata,
      Substream suffix) {}

  SharedColumns(Encodings context, StreamName base, JsonType type, int bucketCount) {
    super(type);
    this.context = context;
    this.type = type;
    this.compact = context.mode() != Encoding.Mode.WIDE;
    for (int i = 0; i < bucketCount; i++) {
      StreamName name = base.bucket(i);
      buckets.add(
          new Bucket(
              stream(name, compact ? "structure_prefix" : "structure"),
              stream(name, "data"),
              stream(name, "paths_marks"),
              stream(name, "substreams"),
              stream(name, "substreams_marks"),
              stream(name, "paths_substreams_metadata"),
              stream(name, compact ? "structure_suffix" : "structure")));
    }
    this.sizes = stream(base, "copy.sizes");
    this.indexes = stream(base, "copy.paths_indexes");
    this.values = stream(base, "copy.values");
  }

  private static Substream stream(StreamName base, String name) {
    return Encodings.service(new StreamName(base.text() + "." + name));
  }

  /** The encoding of one path in {@code .data}, for one path after another. */
  private Dynamics column() {
    if (column == null) {
      column = new Dynamics(context.forSharedData(), new StreamName("_"), 0, type.dynamicType());
    }
    return column;
  }

  @Override
  void streams(List<Substream> to) {
    for (Bucket b : buckets) {
      to.addAll(
          List.of(
              b.prefix(),
              b.data(),
              b.pathMarks(),
              b.names(),
              b.streamMarks(),
              b.metadata(),
              b.suffix()));
    }
    to.addAll(List.of(sizes, indexes, values));
  }

  @Override
  void write(ValueList entries, int[] bucketOf, int rows, Sinks sinks) throws IOException {
    PathTable table = new PathTable();
    List<ValueList> lists = new ArrayList<>();
    int[] numbers = Heap.ints(entries.count);
    int[] bucketOfPath = Heap.ints(entries.count);
    byte[] bytes = entries.bytes;
    for (int i = 0; i < entries.count; i++) {
      int from = DocumentRows.pathFrom(bytes, entries.starts[i]);
      int to = DocumentRows.pathTo(bytes, entries.starts[i]);
      numbers[i] = table.find(bytes, from, to);
      if (numbers[i] < 0) {
        numbers[i] = table.add(bytes, from, to);
        bucketOfPath[numbers[i]] = bucketOf[i];
        lists.add(new ValueList().clear(bytes));
      }
      lists.get(numbers[i]).add(entries.rows[i], DocumentRows.pathFrom(bytes, to), entries.ends[i]);
    }
    int[] places = new int[table.count()];
    int place = 0;
    for (int b = 0; b < buckets.size(); b++) {
      int bucket = b;
      int[] chosen = table.sorted(number -> bucketOfPath[number] == bucket);
      for (int number : chosen) {
        places[number] = place++;
      }
      writeBucket(buckets.get(b), table, chosen, lists, rows, sinks);
    }
    int[] all = IntStream.range(0, entries.count).toArray();
    writeSizes(entries, all, 0, entries.count, rows, false, sinks.at(sizes));
    Sink sink = sinks.at(indexes);
    int width = Discriminators.indexBytes(table.count());
    for (int i = 0; i < entries.count; i++) {
      Discriminators.putIndex(sink, width, places[numbers[i]]);
    }
    sink = sinks.at(values);
    for (int i = 0; i < entries.count; i++) {
      writeValue(entries, i, sink);
    }
  }

  private void writeBucket(
      Bucket bucket, PathTable table, int[] chosen, List<ValueList> lists, int rows, Sinks sinks)
      throws IOException {
    Sink structure = sinks.at(bucket.prefix());
    structure.putVarUInt(rows);
    structure.putVarUInt(chosen.length);
    for (int number : chosen) {
      Encodings.putName(structure, table.path(number));
    }
    Sink data = sinks.at(bucket.data());
    ByteWriter suffix = mark(data, new ByteWriter());
    ByteWriter pathMarks = new ByteWriter();
    ByteWriter names = new ByteWriter();
    ByteWriter streamMarks = new ByteWriter();
    int[] nameEnds = new int[chosen.length];
    int[] markEnds = new int[chosen.length];
    for (int i = 0; i < chosen.length; i++) {
      mark(data, pathMarks);
      writePath(lists.get(chosen[i]), rows, data, names, streamMarks);
      nameEnds[i] = names.size();
      markEnds[i] = streamMarks.size();
    }
    Sink sink = sinks.at(bucket.pathMarks());
    mark(sink, suffix);
    sink.write(pathMarks.array(), 0, pathMarks.size());
    byte[] ofNames = writeMarked(names, nameEnds, sinks.at(bucket.names()));
    byte[] ofMarks = writeMarked(streamMarks, markEnds, sinks.at(bucket.streamMarks()));
    sink = sinks.at(bucket.metadata());
    mark(sink, suffix);
    for (int i = 0; i < chosen.length; i++) {
      sink.write(ofNames, i * MARK_BYTES, MARK_BYTES);
      sink.write(ofMarks, i * MARK_BYTES, MARK_BYTES);
    }
    sinks.at(bucket.suffix()).write(suffix.array(), 0, suffix.size());
  }

  /** Writes the Dynamic of a path, and appends the names and marks of its streams. */
  private void writePath(ValueList list, int rows, Sink data, ByteWriter names, ByteWriter marks)
      throws IOException {
    Set<String> touched = new LinkedHashSet<>();
    Sinks inner =
        stream -> {
          if (touched.add(stream.name())) {
            mark(data, marks);
          }
          return data;
        };
    column().restart(list);
    column.writePrefix(inner);
    column.writeValues(list, rows, inner);
    column.writeSuffix(inner);
    names.varUInt(touched.size());
    touched.forEach(name -> names.string(ByteText.bytes(name.substring(1))));
  }

  private static ByteWriter mark(Sink sink, ByteWriter to) {
    return to.u64(sink.frameOffset()).u64(sink.pending());
  }

  /** Writes pieces that end at these places, and gives a mark for each. */
  private static byte[] writeMarked(ByteWriter pieces, int[] ends, Sink sink) throws IOException {
    ByteWriter marks = new ByteWriter();
    int start = 0;
    for (int end : ends) {
      mark(sink, marks);
      sink.write(pieces.array(), start, end - start);
      start = end;
    }
    return marks.array();
  }

  @Override
  DocumentRows read(Sources sources, int rows) throws IOException {
    result.clear();
    if (compact) {
      openChunk(sources);
      checkWhole(rows, chunkRowsLeft);
    }
    while (result.rows < rows) {
      if (chunkRowsLeft == 0) {
        openChunk(sources);
      } else {
        readCopy(sources, Math.min(rows - result.rows, chunkRowsLeft));
      }
    }
    return result;
  }

  private static void checkWhole(int rows, int chunkRows) {
    if (rows != chunkRows) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a JSON column has %s rows in its shared data, expected %s; the data is damaged, so get it again from its source or a backup",
          chunkRows,
          rows);
    }
  }

  private void openChunk(Sources sources) throws IOException {
    chunkPaths.clear();
    for (Bucket bucket : buckets) {
      Source source = sources.at(bucket.prefix());
      int rows = source.readCount(Integer.MAX_VALUE, "rows of shared data");
      checkWhole(bucket.equals(buckets.get(0)) ? rows : chunkRowsLeft, rows);
      chunkRowsLeft = rows;
      int count = source.readCount(1 << 30, "paths of shared data");
      for (int i = 0; i < count; i++) {
        byte[] path = Encodings.readName(source);
        checkPath(path, 0, path.length);
        chunkPaths.add(path);
      }
      if (!compact) {
        source.skip(3 * MARK_BYTES);
      } else if (!sources.findsStreams()) {
        context.deeper(() -> passColumns(source, rows, count));
      }
    }
  }

  /** Passes over what a bucket has behind its paths, where all streams lie in one. */
  private void passColumns(Source source, int rows, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      column().readPrefix(any -> source);
      column.skip(any -> source, rows);
    }
    source.skip((long) count * MARK_BYTES);
    long streams = 0;
    for (int i = 0; i < count; i++) {
      for (int left = source.readCount(1 << 30, "streams of a path"); left > 0; left--) {
        source.skip(source.readCount(1 << 30, "bytes of a name"));
        streams++;
      }
    }
    source.skip((streams + 2L * count + 3) * MARK_BYTES);
  }

  private void readCopy(Sources sources, int rows) throws IOException {
    chunkRowsLeft -= rows;
    ValueList entries = new ValueList();
    int[] counts = Heap.ints(rows);
    Source source = sources.at(sizes);
    for (int row = 0; row < rows; row++) {
      counts[row] = source.checkedCount(source.readLong(), chunkPaths.size(), "paths of a JSON");
    }
    int width = Discriminators.indexBytes(chunkPaths.size());
    source = chunkPaths.isEmpty() ? null : sources.at(indexes);
    for (int row = 0; row < rows; row++) {
      for (int left = counts[row]; left > 0; left--) {
        int index = Discriminators.readIndex(source, width);
        entries.add(row, source.checkedCount(index, chunkPaths.size() - 1, "as a path's index"), 0);
      }
    }
    source = entries.count == 0 ? null : sources.at(values);
    for (int row = 0, next = 0; row < rows; row++) {
      byte[] before = null;
      for (int left = counts[row]; left > 0; left--) {
        byte[] path = chunkPaths.get(entries.starts[next++]);
        if (before != null && Bytes.compare(before, 0, before.length, path, 0, path.length) >= 0) {
          throw outOfOrder();
        }
        before = path;
        readString(source, value);
        put(path, 0, path.length, value.array(), 0, value.size(), result.bytes);
      }
      result.endRow();
    }
  }

  @Override
  void sought() {
    chunkRowsLeft = 0;
  }

  @Override
  Encoding path(byte[] path) {
    return new OnePath(buckets.get(bucket(path, 0, path.length, buckets.size())), path);
  }

  /** Reads the column of one path, chunk by chunk. */
  private final class OnePath extends SubcolumnEncoding {
    private final Bucket bucket;
    private final byte[] path;
    private final ValueList chunk = new ValueList();
    private int chunkRows;
    private int nextRow;
    private int nextValue;

    OnePath(Bucket bucket, byte[] path) {
      this.bucket = bucket;
      this.path = path;
    }

    @Override
    public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
      for (int done = 0; done < rows; ) {
        if (nextRow == chunkRows) {
          readChunk(sources);
          checkWhole(compact ? rows : chunkRows, chunkRows);
          continue;
        }
        int n = Math.min(rows - done, chunkRows - nextRow);
        nextValue = chunk.copyTo(nextValue, nextRow, n, vector, at + done);
        nextRow += n;
        done += n;
      }
    }

    private void readChunk(Sources sources) throws IOException {
      Source source = sources.at(bucket.prefix());
      chunkRows = source.readCount(Integer.MAX_VALUE, "rows of shared data");
      nextRow = 0;
      nextValue = 0;
      int index = -1;
      int count = source.readCount(1 << 30, "paths of shared data");
      for (int i = 0; i < count; i++) {
        readString(source, value);
        index = Bytes.equal(path, value.array(), 0, value.size()) ? i : index;
      }
      source = sources.at(bucket.suffix());
      source.skip(MARK_BYTES);
      long frame = source.readLong();
      long inFrame = source.readLong();
      source.skip(MARK_BYTES);
      chunk.clear(null);
      if (index >= 0) {
        source = sources.at(bucket.pathMarks());
        source.seek(frame, inFrame);
        source.skip((long) index * MARK_BYTES);
        frame = source.readLong();
        inFrame = source.readLong();
        Source data = sources.at(bucket.data());
        data.seek(frame, inFrame);
        column().readPrefix(any -> data);
        column.readValues(any -> data, chunkRows, chunk);
      }
    }

    @Override
    public void sought() {
      nextRow = chunkRows;
    }

    @Override
    public void close() {
      SharedColumns.this.close();
    }
  }

  @Override
  public void close() {
    if (column != null) {
      column.close();
    }
  }
}
