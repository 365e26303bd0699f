package io.coppice.parts.scan;

import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Replacements;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Codes;
import io.coppice.parts.column.Decoding;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.DynamicStatistics;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.SparseRows;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.patch.PatchReader;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Reads ranges of granules of chosen columns of one part. Columns that the part lacks read as the
 * default of their type; those that the table has got another type for are converted.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class PartCursor implements AutoCloseable {
  /** Files up to this size are compared with their hash when they are first opened. */
  private static final long CHECKED_BYTES = 1 << 20;

  /** Compact parts are read here and there, and are about 10 MiB at most. */
  private static final long COMPACT_CHECKED_BYTES = 16 << 20;

  /** On a remote disk, where a query for one row must not read much. */
  static final long REMOTE_CHECKED_BYTES = 256 << 10;

  /** The further files of a column are opened for each read. */
  private static final int MAX_OPEN_FILES = 64;

  /** So are the further files of all columns, because each thread of a scan has a cursor. */
  private static final int MAX_OPEN_FILES_IN_ALL = 256;

  private final LoadedPart part;
  private final MarkCache marks;
  private final FrameCache frames;
  private int openedInAll;
  private final BufferAllocator allocator;
  private final Decompressor decompressor;
  private final FrameSource.Counters counters;
  private final Map<String, Column> columns = new HashMap<>();
  private final Map<String, Column> sizes = new HashMap<>();
  private final PatchReader patches;
  private final List<Column> failed = new ArrayList<>();
  private Optional<FrameSource> compactSource = Optional.empty();
  private Map<String, ColumnPlan> plans = Map.of();

  private static final class Column {
    final Optional<ColumnReader> reader;
    final Defaults defaults;
    final Optional<Conversion> conversion;
    int nextGranule = -1;

    Column(Optional<ColumnReader> reader, Defaults defaults, Optional<Conversion> conversion) {
      this.reader = reader;
      this.defaults = defaults;
      this.conversion = conversion;
    }
  }

  /** From the type that the part has to the one that its table has got since. */
  private record Conversion(Field stored, Field wanted, ColumnExpression expression) {}

  PartCursor(
      LoadedPart part,
      MarkCache marks,
      FrameCache frames,
      BufferAllocator allocator,
      Decompressor decompressor,
      FrameSource.Counters counters) {
    this.part = part;
    this.marks = marks;
    this.frames = frames;
    this.allocator = allocator;
    this.decompressor = decompressor;
    this.counters = counters;
    this.patches = new PatchReader(part, marks, allocator);
  }

  /** Says which names are those of subcolumns. One is read only if the part stores it. */
  void knowSubcolumns(Map<String, ColumnPlan> all) {
    plans = all;
  }

  LoadedPart part() {
    return part;
  }

  /** What the part's patches have. The reads of the cursor do not apply that. */
  PatchReader patches() {
    return patches;
  }

  /** Whether the part has data of a column, so that it need not be filled in. */
  boolean holds(String column) {
    return part.columns().containsKey(column);
  }

  /**
   * Reads granules [from, to) of a column to rows from {@code at} on of {@code vector}, which is
   * being filled.
   *
   * @param wanted type to fill in when the part lacks the column
   */
  void read(String column, DataType wanted, int from, int to, FieldVector vector, int at)
      throws IOException {
    Column opened = opened(column, wanted);
    int rows = Math.toIntExact(part.granuleStart(to) - part.granuleStart(from));
    if (opened.reader.isEmpty()) {
      appendMissing(column, wanted, opened.defaults, from, to, vector, at);
      return;
    }
    if (opened.conversion.isPresent()) {
      Conversion conversion = opened.conversion.get();
      try (FieldVector stored = conversion.stored().createVector(allocator)) {
        read(column, opened, from, to, stored, 0);
        Vectors.finish(stored, rows);
        try (FieldVector converted =
            conversion
                .expression()
                .evaluate(
                    new VectorSchemaRoot(List.of(conversion.stored()), List.of(stored), rows),
                    conversion.wanted(),
                    allocator)) {
          Gather.appendRange(converted, 0, rows, vector, at);
        }
      }
      return;
    }
    read(column, opened, from, to, vector, at);
  }

  /** Defaults of the type; arrays of a Nested are as long as those of its other columns. */
  private void appendMissing(
      String column,
      DataType wanted,
      Defaults defaults,
      int from,
      int to,
      FieldVector vector,
      int at)
      throws IOException {
    int rows = Math.toIntExact(part.granuleStart(to) - part.granuleStart(from));
    if (!wanted.isArray() || !hasSibling(column)) {
      defaults.appendAbsent(vector, at, rows);
      return;
    }
    FieldVector filled = ArrowMapping.field(column, wanted).createVector(allocator);
    try {
      Optional<String> sibling = siblings(part, column).findFirst();
      if (sibling.isEmpty()) {
        defaults.appendAbsent(filled, 0, rows);
        Vectors.finish(filled, rows);
      } else {
        DataType type = part.columns().get(sibling.get());
        try (FieldVector like = ArrowMapping.field(sibling.get(), type).createVector(allocator)) {
          read(sibling.get(), type, from, to, like, 0);
          Vectors.finish(like, rows);
          Vectors.fillArrays(filled, ((ArrayType) wanted).element(), (ListVector) like, rows);
        }
      }
      for (Map.Entry<String, DataType> like : patchedSiblings(column).entrySet()) {
        try (BatchMemory memory = new BatchMemory(allocator)) {
          Replacements arrays =
              patches.read(
                  like.getKey(), like.getValue(), List.of(new GranuleRange(from, to)), memory);
          if (!arrays.isEmpty()) {
            ListVector lengths = (ListVector) arrays.vector(like.getValue(), memory);
            FieldVector fresh = memory.own(filled.getField().createVector(allocator));
            Vectors.fillArrays(
                fresh, ((ArrayType) wanted).element(), lengths, lengths.getValueCount());
            FieldVector before = memory.own(filled);
            filled = arrays.applyTo(before, fresh, allocator);
          }
        }
      }
      Gather.appendRange(filled, 0, rows, vector, at);
    } finally {
      filled.close();
    }
  }

  /**
   * The other arrays of a Nested that patches have updated. An update keeps all arrays of a Nested
   * equally long, so these agree in every row that they share.
   */
  private Map<String, DataType> patchedSiblings(String column) {
    Map<String, DataType> updated = new LinkedHashMap<>();
    for (LoadedPart patch : part.patches()) {
      siblings(patch, column).forEach(name -> updated.put(name, patch.columns().get(name)));
    }
    return updated;
  }

  /** Whether the part or one of its patches has another array of a column's Nested. */
  boolean hasSibling(String column) {
    return Stream.concat(Stream.of(part), part.patches().stream())
        .anyMatch(one -> siblings(one, column).findAny().isPresent());
  }

  private static Stream<String> siblings(LoadedPart part, String column) {
    Optional<String> table = Encodings.nestedTable(column);
    return table.isEmpty()
        ? Stream.empty()
        : part.columns().entrySet().stream()
            .filter(c -> c.getValue().isArray() && part.readable(c.getKey()))
            .map(Map.Entry::getKey)
            .filter(name -> !name.equals(column) && Encodings.nestedTable(name).equals(table));
  }

  private void read(String column, Column opened, int from, int to, FieldVector vector, int at)
      throws IOException {
    ColumnReader reader = opened.reader.orElseThrow();
    read(column, opened, from, to, (count, row) -> reader.read(count, vector, at + row));
  }

  /** Whether {@link #readRows} can pass over the rows of a column without decoding them. */
  boolean skipsRows(String column, DataType wanted) throws IOException {
    Column opened = opened(column, wanted);
    return opened.conversion.isEmpty()
        && opened.reader.filter(one -> one.crossesGranules() && one.encoding.flat()).isPresent();
  }

  /** Reads {@code count} rows from row {@code first} of a granule on, if it {@link #skipsRows}. */
  void readRows(
      String column, DataType wanted, int granule, int first, int count, FieldVector to, int at)
      throws IOException {
    try {
      skipTo(opened(column, wanted), granule, first).read(count, to, at);
    } catch (EngineException e) {
      throw part.unreadable(column, e);
    }
  }

  /** Decodes spans of a column that {@link #skipsRows} onto the heap. */
  <T> List<T> decode(String column, DataType wanted, RowSpans spans, Decoding<T> as)
      throws IOException {
    Column opened = opened(column, wanted);
    ColumnReader reader = opened.reader.orElseThrow();
    List<T> pieces = new ArrayList<>();
    RowSpans.Span last = null;
    try {
      for (RowSpans.Span span : spans.spans()) {
        if (last != null && last.granule() == span.granule()) {
          reader.encoding.skip(reader, span.first() - last.first() - last.count());
        } else {
          skipTo(opened, span.granule(), span.first());
        }
        pieces.add(reader.encoding.decode(reader, span.count(), as));
        last = span;
      }
      return pieces;
    } catch (EngineException e) {
      throw part.unreadable(column, e);
    }
  }

  private static ColumnReader skipTo(Column opened, int granule, int row) throws IOException {
    ColumnReader reader = opened.reader.orElseThrow();
    opened.nextGranule = -1;
    reader.seek(granule);
    reader.encoding.skip(reader, row);
    return reader;
  }

  /** Whether a column's values can be read as places in dictionaries. */
  boolean hasCodes(String column, DataType wanted) throws IOException {
    Column opened = opened(column, wanted);
    return opened.conversion.isEmpty() && opened.reader.filter(ColumnReader::coded).isPresent();
  }

  /** Reads granules [from, to) of a column that {@link #hasCodes}. */
  void readCodes(String column, DataType wanted, int from, int to, Codes codes) throws IOException {
    Column opened = opened(column, wanted);
    ColumnReader reader = opened.reader.orElseThrow();
    read(column, opened, from, to, (count, row) -> reader.readCodes(count, codes));
  }

  /** Whether a column can be decoded onto the heap. */
  boolean decodes(String column, DataType wanted) throws IOException {
    Column opened = opened(column, wanted);
    return opened.conversion.isEmpty()
        && opened.reader.filter(r -> r.encoding.decodes()).isPresent();
  }

  /** Adds granules [from, to) of a column that it {@link #decodes} to a list of pieces. */
  <T> void decode(String column, DataType wanted, int from, int to, Decoding<T> as, List<T> pieces)
      throws IOException {
    decode(column, opened(column, wanted), from, to, as, pieces);
  }

  private <T> void decode(
      String column, Column opened, int from, int to, Decoding<T> as, List<T> pieces)
      throws IOException {
    ColumnReader reader = opened.reader.orElseThrow();
    read(
        column,
        opened,
        from,
        to,
        (count, row) -> pieces.add(reader.encoding.decode(reader, count, as)));
  }

  /** Whether a column can be read without filling in its defaults. */
  boolean isSparse(String column, DataType wanted) throws IOException {
    Column opened = opened(column, wanted);
    return opened.conversion.isEmpty() && opened.reader.filter(ColumnReader::sparse).isPresent();
  }

  /** As {@link #decode}, for the places and the values of a column that {@link #isSparse}. */
  <T> void decodeSparse(
      String column,
      DataType wanted,
      int from,
      int to,
      SparseRows places,
      Decoding<T> as,
      List<T> pieces)
      throws IOException {
    Column opened = opened(column, wanted);
    ColumnReader reader = opened.reader.orElseThrow();
    read(
        column,
        opened,
        from,
        to,
        (count, row) -> pieces.add(reader.encoding.decodeSparse(reader, count, places, as)));
  }

  /** Whether the sizes of a column's strings or arrays can be read without their contents. */
  boolean hasSizes(String column, DataType wanted) throws IOException {
    if (!sizes.containsKey(column)) {
      sizes.put(column, new Column(openSizes(column, wanted), null, Optional.empty()));
    }
    return sizes.get(column).reader.isPresent();
  }

  private Optional<ColumnReader> openSizes(String column, DataType wanted) throws IOException {
    if (part.compact() || !holds(column)) {
      return Optional.empty();
    }
    part.checkReadable(column);
    LoadedPart.Seen stored = part.stored(column);
    if (stored.conversion().isPresent() || !stored.storedType().equals(wanted)) {
      return Optional.empty();
    }
    try (Encoding whole =
        Encodings.of(stored.storedName(), wanted, part.options(column, Mode.WIDE), allocator)) {
      Optional<Encoding> alone = whole.sizes();
      return alone.isEmpty()
          ? Optional.empty()
          : Optional.of(new ColumnReader.Wide(alone.get(), new WideStreams(column)));
    } catch (EngineException e) {
      throw part.unreadable(column, e);
    }
  }

  /** As {@link #decode}, for the sizes of a column that {@link #hasSizes}, as UInt64. */
  <T> void decodeSizes(String column, int from, int to, Decoding<T> as, List<T> pieces)
      throws IOException {
    decode(column, sizes.get(column), from, to, as, pieces);
  }

  private interface Reading {
    /** Reads {@code count} rows; {@code row} were read before. */
    void run(int count, int row) throws IOException;
  }

  private void read(String column, Column opened, int from, int to, Reading reading)
      throws IOException {
    ColumnReader reader = opened.reader.orElseThrow();
    try {
      if (reader.crossesGranules()) {
        if (opened.nextGranule != from) {
          reader.seek(from);
        }
        opened.nextGranule = -1;
        reading.run(Math.toIntExact(part.granuleStart(to) - part.granuleStart(from)), 0);
        opened.nextGranule = to;
        return;
      }
      int row = 0;
      for (int granule = from; granule < to; granule++) {
        reader.seek(granule);
        reading.run(part.rowsIn(granule), row);
        row += part.rowsIn(granule);
      }
    } catch (RuntimeException e) {
      // A read is tried again after a lack of memory, which may leave buffers half grown.
      if (columns.remove(column, opened)) {
        failed.add(opened);
      }
      throw e instanceof EngineException known ? part.unreadable(column, known) : e;
    }
  }

  private Column opened(String column, DataType wanted) throws IOException {
    Column opened = columns.get(column);
    if (opened == null) {
      opened = open(column, wanted);
      columns.put(column, opened);
    }
    return opened;
  }

  private Column open(String column, DataType wanted) throws IOException {
    Optional<ScanSubcolumn> subcolumn =
        Optional.ofNullable(plans.get(column)).flatMap(ColumnPlan::subcolumn);
    if (subcolumn.isPresent()) {
      return open(subcolumn.get());
    }
    if (!holds(column)) {
      return new Column(Optional.empty(), Defaults.of(wanted), Optional.empty());
    }
    part.checkReadable(column);
    LoadedPart.Seen stored = part.stored(column);
    DataType type = stored.storedType();
    Optional<Conversion> conversion =
        stored
            .conversion()
            .map(
                expression ->
                    new Conversion(
                        ArrowMapping.field(stored.storedName(), type),
                        ArrowMapping.field(column, wanted),
                        expression));
    if (conversion.isEmpty() && !type.equals(wanted) && !ArrowMapping.readsAs(type, wanted)) {
      if (!ArrowMapping.sameBytes(type, wanted)) {
        throw EngineException.of(
            ErrorCode.TYPE_MISMATCH,
            "part %s: %s has column %s as %s, but the table has it as %s; read the part with the CREATE TABLE that it was written with",
            part.name(),
            ColumnsFile.NAME,
            column,
            type.text(),
            wanted.text());
      }
      conversion =
          Optional.of(
              new Conversion(
                  ArrowMapping.field(stored.storedName(), type),
                  ArrowMapping.field(column, wanted),
                  ColumnExpression.conversion(stored.storedName(), type, wanted)));
    }
    Mode mode = ColumnReader.mode(part.compact());
    Encoding encoding =
        Encodings.of(stored.storedName(), type, part.options(column, mode), allocator);
    return open(column, encoding, type, conversion);
  }

  private Column open(ScanSubcolumn one) throws IOException {
    Encoding encoding =
        Encodings.of(
            part.stored(one.column()).storedName(),
            one.columnType(),
            one.steps(),
            part.options(one.column(), ColumnReader.mode(part.compact())),
            allocator);
    DataType read = one.steps().type();
    Optional<Conversion> conversion =
        one.afterSteps()
            .map(
                after ->
                    new Conversion(
                        ArrowMapping.field(one.column(), read),
                        ArrowMapping.field(one.name(), one.type()),
                        ColumnExpression.of(
                            one.name(),
                            "ALIAS",
                            one.type(),
                            after,
                            ExpressionCompiler.of(Map.of(one.column(), read)))));
    return open(one.column(), encoding, read, conversion);
  }

  private Column open(
      String column, Encoding encoding, DataType type, Optional<Conversion> conversion)
      throws IOException {
    try {
      ColumnReader reader =
          part.compact()
              ? new ColumnReader.Compact(
                  encoding, new CompactStreams(column), compactSource(), part.listsStreams(column))
              : new ColumnReader.Wide(encoding, new WideStreams(column));
      return new Column(Optional.of(reader), Defaults.of(type), conversion);
    } catch (EngineException e) {
      encoding.close();
      throw part.unreadable(column, e);
    } catch (Throwable e) {
      encoding.close();
      throw e;
    }
  }

  /** As {@link StoredColumns#addStatistics}. */
  void addStatistics(String column, DynamicStatistics to) throws IOException {
    if (part.readable(column) && part.granuleCount() > 0) {
      Column opened = opened(column, part.columns().get(column));
      ColumnReader reader = opened.reader.orElseThrow();
      try {
        opened.nextGranule = -1;
        reader.seek(0);
      } catch (EngineException e) {
        throw part.unreadable(column, e);
      }
      reader.encoding.addStatistics(to);
    }
  }

  /** The streams of a column of a Wide part that is being opened, as its prefix tells them. */
  static List<String> streamsInPrefix(LoadedPart part, String column, Decompressor decompressor)
      throws IOException {
    Encoding encoding =
        Encodings.of(column, part.columns().get(column), part.options(column, Mode.WIDE), null);
    String first = part.fileOf(encoding.streams().get(0)).orElse("") + ".bin";
    try (PartCursor cursor =
            new PartCursor(
                part, null, FrameCache.NONE, null, decompressor, new FrameSource.Counters());
        ColumnReader reader = new ColumnReader.Wide(encoding, cursor.new WideStreams(column))) {
      if (part.files().getOrDefault(first, 0L) > 0) {
        reader.seek(0);
      }
      return encoding.streamNames();
    }
  }

  /** The dictionaries that the values of a column read last have in common with the part. */
  SharedDictionaries shared(String column) {
    Column opened = columns.get(column);
    return opened == null || opened.reader.isEmpty() || opened.conversion.isPresent()
        ? SharedDictionaries.NONE
        : opened.reader.get().shared();
  }

  /** Closes the files of a column. */
  void forget(String column) throws IOException {
    patches.forget(column);
    Column opened = columns.remove(column);
    if (opened != null && opened.reader.isPresent()) {
      opened.reader.get().close();
    }
  }

  private FrameSource compactSource() throws IOException {
    if (compactSource.isEmpty()) {
      compactSource = Optional.of(openFile("data.bin"));
    }
    return compactSource.get();
  }

  private FrameSource openFile(String name) throws IOException {
    boolean mayBeCached = !part.remote() && frames.serves(part.files().getOrDefault(name, 0L));
    return source(mayBeCached ? new LazyFile(part, name) : part.openFile(name), name);
  }

  private FrameSource source(ReadableFile file, String name) throws IOException {
    try {
      FrameSource source = new FrameSource(part, file, name, decompressor, frames, counters);
      source.checkSmall(
          part.remote()
              ? REMOTE_CHECKED_BYTES
              : part.compact() ? COMPACT_CHECKED_BYTES : CHECKED_BYTES);
      return source;
    } catch (Throwable e) {
      file.close();
      throw e;
    }
  }

  private final class WideStreams implements ColumnReader.Streams {
    private final String column;
    private final Map<String, MarkFile> loaded = new HashMap<>();
    private int opened;

    WideStreams(String column) {
      this.column = column;
    }

    @Override
    public FrameSource open(Substream stream) throws IOException {
      String name = stem(stream) + ".bin";
      boolean keptOpen = ++opened <= MAX_OPEN_FILES && ++openedInAll <= MAX_OPEN_FILES_IN_ALL;
      return !keptOpen && !part.remote()
          ? source(new ReopenedFile(part, name), name)
          : openFile(name);
    }

    private String stem(Substream stream) {
      return part.fileOf(stream)
          .orElseThrow(
              () ->
                  EngineException.of(
                      ErrorCode.NO_FILE_IN_DATA_PART,
                      "the part lacks %s.bin, which column %s needs beside its other files; the part is damaged, so restore it from a replica or a backup",
                      stream.name(),
                      column));
    }

    @Override
    public void seek(FrameSource source, Substream stream, int granule) throws IOException {
      MarkFile m = loaded.get(stream.name());
      if (m == null) {
        m = marks.get(part, stem(stream), decompressor);
        loaded.put(stream.name(), m);
      }
      long inFrame = m.offsetInFrame(granule, 0);
      long offset = m.frameOffset(granule, 0);
      if (stream.name().endsWith(".dict") && offset == 0 && inFrame < 8) {
        inFrame = 8; // behind the version, which some writers' first mark points before
      }
      source.seek(offset, inFrame);
    }
  }

  private final class CompactStreams implements ColumnReader.Streams {
    private final int index;
    private final String column;
    private MarkFile loaded;

    CompactStreams(String column) {
      this.column = column;
      this.index = (int) part.compactMark(column).orElseThrow();
    }

    @Override
    public FrameSource open(Substream stream) throws IOException {
      return compactSource();
    }

    @Override
    public void seek(FrameSource source, Substream stream, int granule) throws IOException {
      if (loaded == null) {
        loaded = marks.get(part, "data", decompressor);
      }
      int mark = index + (part.listsStreams(column) ? part.markOfStream(column, stream) : 0);
      source.seek(loaded.frameOffset(granule, mark), loaded.offsetInFrame(granule, mark));
    }
  }

  @Override
  public void close() throws IOException {
    for (Collection<Column> opened : List.of(columns.values(), sizes.values(), failed)) {
      for (Column column : opened) {
        if (column.reader.isPresent()) {
          column.reader.get().close();
        }
      }
      opened.clear();
    }
    if (compactSource.isPresent()) {
      compactSource.get().close();
      compactSource = Optional.empty();
    }
  }
}
