package io.coppice.parts.write;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Makes a Wide part of another in which some columns have other values: these, and the skip indexes
 * over them, are written from rows that come block by block; all else gets hard links. Rows, their
 * order and granules stay.
 *
 * <pre>{@code
 * try (ColumnRewriter part = ColumnRewriter.open(old, disk, from, to, table, form, surroundings, allocator)) {
 *   part.add(block, rows);       // as often as liked; borrowed for the call
 *   part.finish(Optional.empty());
 * }
 * }</pre>
 *
 * <p>Confined to one thread; the owner closes it, and deletes what was written if it was not
 * finished.
 */
public final class ColumnRewriter implements AutoCloseable {
  private final Disk disk;
  private final LoadedPart part;
  private final TableDefinition table;
  private final Form form;
  private final String to;
  private final BufferAllocator allocator;
  private final PartTools tools;
  private final NewPartFiles files;
  private final UnchangedFiles unchanged;
  private final Granules.Cursor cursor;
  private final SkipIndexes indexes;
  private final SkipIndexes.Building building;
  private final List<Written> written = new ArrayList<>();
  private final Set<String> dropped = new TreeSet<>();
  private final WideColumns wide;

  /**
   * What changes.
   *
   * @param written columns that have new values, or that the part did not hold
   * @param rebuilt names of skip indexes that are written
   * @param droppedIndexes names of skip indexes that the new part does not have
   * @param ttl whether ttl.txt is given anew
   */
  public record Form(
      List<ColumnDefinition> written,
      Set<String> rebuilt,
      Set<String> droppedIndexes,
      boolean ttl) {
    public Form {
      written = List.copyOf(written);
      rebuilt = Set.copyOf(rebuilt);
      droppedIndexes = Set.copyOf(droppedIndexes);
    }
  }

  private record Written(
      ColumnDefinition definition,
      Encoding encoding,
      WideColumns.Open open,
      Optional<WrittenInfo> info) {}

  /**
   * Begins a part.
   *
   * @param part which is Wide
   * @param disk of the table's directory
   * @param from the directory of the part, in the table's
   * @param to a directory that exists and is empty
   * @param surroundings for expressions of indexes
   * @param allocator which outlives this
   */
  public static ColumnRewriter open(
      LoadedPart part,
      Disk disk,
      String from,
      String to,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    Check.argument(!part.compact(), "%s is a Compact part", part.name());
    PartTools tools = PartTools.of(allocator);
    boolean opened = false;
    ColumnRewriter rewriter = null;
    try {
      rewriter =
          new ColumnRewriter(part, disk, from, to, table, form, surroundings, tools, allocator);
      rewriter.begin();
      opened = true;
      return rewriter;
    } finally {
      if (!opened && rewriter != null) {
        rewriter.close();
      } else if (!opened) {
        tools.close();
      }
    }
  }

  /** Whether a part has a skip index of that name. */
  public static boolean hasIndex(LoadedPart part, String index) throws IOException {
    return UnchangedFiles.hasIndex(part, index);
  }

  private ColumnRewriter(
      LoadedPart part,
      Disk disk,
      String from,
      String to,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      PartTools tools,
      BufferAllocator allocator) {
    this.disk = disk;
    this.part = part;
    this.table = table;
    this.form = form;
    this.to = to;
    this.tools = tools;
    this.allocator = allocator;
    this.files =
        new NewPartFiles(disk.within(to), tools.compressor(), table.settings().fsyncAfterInsert());
    this.unchanged = new UnchangedFiles(disk, part, from, to, files);
    TableSettings settings =
        table
            .settings()
            .withMarks(
                part.markFormat().compressed(),
                part.markFormat().rows(),
                part.markFormat().perStream());
    Granules granules =
        Granules.known(
            settings, false, IntStream.range(0, part.granuleCount()).map(part::rowsIn).toArray());
    this.cursor = granules.cursor();
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.storedColumns().forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).in(surroundings).forKeys();
    TableDefinition rebuilt =
        table.with(
            table.columns(),
            table.indexes().stream().filter(i -> form.rebuilt().contains(i.name())).toList());
    this.indexes = SkipIndexes.buildable(rebuilt, compiler);
    this.building =
        new SkipIndexes.Building(files, settings, false, tools, indexes.indexes(), allocator);
    this.wide =
        new WideColumns(
            files,
            settings,
            tools.compressor(),
            tools.frame(),
            granules,
            Math.max(part.columns().size(), form.written().size()));
  }

  private void begin() throws IOException {
    Set<String> names = new TreeSet<>();
    form.written().forEach(c -> names.add(c.name()));
    Set<String> linked = new TreeSet<>();
    for (String column : part.columns().keySet()) {
      if (names.contains(column)) {
        continue;
      }
      for (String stream : streams(column)) {
        wide.sizesAreThere(stream);
        if (linked.add(stream)) {
          String stem = unchanged.stem(stream);
          // A part from Linux may have a name that differs only in case from that of a new column.
          String after =
              files.disk().nameRules().ignoresCase() ? files.stem(stream, table.settings()) : stem;
          String marks = part.markFormat().extension();
          unchanged.link(stem + ".bin", after + ".bin");
          unchanged.link(stem + marks, after + marks);
        }
      }
    }
    for (ColumnDefinition column : form.written()) {
      Optional<WrittenInfo> info = info(column);
      Encodings.Options stored = part.options(column.name(), Mode.WIDE);
      Encoding encoding =
          Encodings.of(
              column.name(),
              column.type(),
              new Encodings.Options(
                  Mode.WIDE,
                  stored.stringSizes(),
                  stored.nestedStringSizes(),
                  stored.sparseNullable(),
                  stored.emptyDictionaryNulls(),
                  info.map(WrittenInfo::kind).orElse(Encodings.Kind.DEFAULT),
                  Ancestry.of(part).form(table.settings(), false)),
              allocator);
      written.add(new Written(column, encoding, wide.open(column, encoding), info));
      Ancestry.of(part).prepare(encoding, column.name(), allocator);
    }
  }

  private Optional<WrittenInfo> info(ColumnDefinition column) {
    if (part.serialization().isEmpty() || table.settings().sparseRatio() >= 1) {
      return Optional.empty();
    }
    DataType stored = part.columns().getOrDefault(column.name(), column.type());
    boolean sparseNullable = part.options(column.name(), Mode.WIDE).sparseNullable();
    return WrittenInfo.of(
        stored,
        column.type(),
        part.serialization()
            .get()
            .info(column.name())
            .map(info -> WrittenInfo.known(info, stored, sparseNullable)),
        table.settings().exactDefaultCounts(),
        sparseNullable);
  }

  /** The streams of a column of the part that is there. */
  private List<String> streams(String column) throws IOException {
    if (part.readable(column)) {
      return part.streams(column).stream().map(Substream::name).toList();
    }
    return PartRewriter.listedStreams(part, column);
  }

  /**
   * Adds the next rows.
   *
   * @param block the written columns, and those that the written indexes need, by name; borrowed
   *     for the call
   */
  public void add(List<FieldVector> block, int rows) throws IOException {
    if (rows == 0) {
      return;
    }
    List<Granules.Piece> pieces = cursor.next(rows);
    Map<String, FieldVector> byName = new LinkedHashMap<>();
    block.forEach(vector -> byName.put(vector.getName(), vector));
    for (Written column : written) {
      FieldVector vector = byName.get(column.definition().name());
      column
          .info()
          .ifPresent(info -> pieces.forEach(piece -> info.add(vector, piece.from(), piece.to())));
      column.open().add(vector, pieces);
    }
    if (!form.rebuilt().isEmpty()) {
      try (SkipIndexes.Inputs inputs = indexes.evaluate(block, rows, allocator)) {
        building.add(inputs.values(), pieces);
      }
    }
  }

  /**
   * Leaves out columns that were to be written, before {@link #finish}: the new part does not hold
   * them, but for those that share the sizes of a Nested.
   */
  public void drop(Set<String> columns) throws IOException {
    for (Written column : List.copyOf(written)) {
      if (columns.contains(column.definition().name()) && column.open().alone()) {
        column.open().discard();
        written.remove(column);
        dropped.add(column.definition().name());
      }
    }
  }

  /**
   * Ends the columns and writes what is left, checksums.txt last.
   *
   * @param ttl the content of ttl.txt where that is given anew; empty for none
   */
  public void finish(Optional<byte[]> ttl) throws IOException {
    for (Written column : written) {
      column.open().finish();
    }
    Set<String> gone = new TreeSet<>(form.droppedIndexes());
    gone.addAll(form.rebuilt());
    if (form.rebuilt().isEmpty()) {
      unchanged.linkOthers(gone);
    } else {
      unchanged.linkUnpacked(gone);
      building.finish(Set.of(), unchanged.packedWithout(gone));
    }
    List<String> order = order();
    SerializationFile serialization = serialization(order);
    if (part.serialization().isPresent() || !serialization.columns().isEmpty()) {
      files.write(SerializationFile.NAME, serialization.write());
    }
    Map<String, DataType> types = new LinkedHashMap<>(part.columns());
    Map<String, List<String>> streams = new LinkedHashMap<>();
    for (Written column : written) {
      types.put(column.definition().name(), column.definition().type());
      streams.put(column.definition().name(), column.encoding().streamNames());
    }
    files.writeUnlisted(
        ColumnsFile.NAME,
        new ColumnsFile(
                order.stream()
                    .map(name -> new ColumnsFile.Column(name, types.get(name).text()))
                    .toList())
            .write());
    if (part.files().containsKey(ColumnsSubstreamsFile.NAME)) {
      List<ColumnsSubstreamsFile.Column> listed = new ArrayList<>();
      for (String name : order) {
        List<String> own = streams.containsKey(name) ? streams.get(name) : streams(name);
        listed.add(new ColumnsSubstreamsFile.Column(name, own));
      }
      files.writeUnlisted(ColumnsSubstreamsFile.NAME, new ColumnsSubstreamsFile(listed).write());
    }
    if (form.ttl()) {
      if (ttl.isPresent()) {
        files.write(TtlFile.NAME, ttl.get());
      }
    } else if (part.files().containsKey(TtlFile.NAME)) {
      unchanged.link(TtlFile.NAME, TtlFile.NAME);
    }
    if (part.checksums().isPresent()) {
      files.writeUnlisted(
          ChecksumsFile.NAME,
          new ChecksumsFile(files.entries())
              .write(tools.compressor(), CodecChain.LZ4, ChecksumsFile.BLOCK_BYTES));
    }
    if (table.settings().fsyncPartDirectory()) {
      disk.syncDirectory(to);
    }
  }

  /** Names in the order of the table, then virtual ones. */
  private List<String> order() {
    Set<String> all = new LinkedHashSet<>(part.columns().keySet());
    form.written().forEach(c -> all.add(c.name()));
    all.removeAll(dropped);
    return VirtualColumns.ordered(table, all);
  }

  private SerializationFile serialization(List<String> order) {
    SerializationFile old =
        part.serialization().orElse(new SerializationFile(0, false, Map.of(), List.of()));
    boolean all = old.version() == 0 && OpenPart.listsAll(table.settings());
    Map<String, SerializationFile.Info> infos = new LinkedHashMap<>();
    old.columns().forEach(c -> infos.put(c.name(), c.info()));
    for (Written column : written) {
      infos.remove(column.definition().name());
      if (column.info().isPresent()) {
        infos.put(column.definition().name(), column.info().get().info());
      } else if (all) {
        infos.put(column.definition().name(), WrittenInfo.unknown(column.definition().type()));
      }
    }
    List<SerializationFile.Column> kept = new ArrayList<>();
    for (String name : order) {
      if (infos.containsKey(name)) {
        kept.add(new SerializationFile.Column(name, infos.get(name)));
      }
    }
    return new SerializationFile(old.version(), old.propagate(), old.typeVersions(), kept);
  }

  @Override
  public void close() throws IOException {
    try {
      for (Written column : written) {
        column.open().close();
      }
    } finally {
      try {
        building.close();
      } finally {
        tools.close();
      }
    }
  }
}
