package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.CodecHash;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.CountFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.PrimaryIndexFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A part without rows, which takes the place of parts that are dropped: as long as it is there they
 * do not count. ClickHouse drops parts in the same way, and the files are those that it writes:
 * data, marks, primary index and skip indexes hold nothing, not even a mark for their end.
 *
 * <p>Golden files: {@code m_empty_after_ttl_drop} and {@code m_empty_truncate_compact} of 26.7.
 * Stateless.
 */
public final class EmptyPart {
  private EmptyPart() {}

  static boolean isCompact(TableSettings settings) {
    return settings.adaptive()
        && (settings.minBytesForWidePart() > 0 || settings.minRowsForWidePart() > 0);
  }

  /**
   * Writes one, with the table's columns.
   *
   * @param directory of the part; made here
   * @param dropped a part of the same partition
   */
  public static void write(
      Disk disk,
      String directory,
      TableDefinition table,
      LoadedPart dropped,
      BufferAllocator allocator)
      throws IOException {

    Map<String, byte[]> keys =
        dropped.files().containsKey(PartitionFile.NAME)
            ? Map.of(
                PartitionFile.NAME, dropped.readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES))
            : Map.of();
    write(disk, directory, table, isCompact(table.settings()), keys, List.of(), allocator);
  }

  /**
   * Writes one that came of a merge which left no rows.
   *
   * @param directory of the part; made here, without what it has
   * @param smallFiles those that depend on keys and times only, by name
   * @param infos of the columns that serialization.json names
   */
  public static void write(
      Disk disk,
      String directory,
      TableDefinition table,
      boolean compact,
      Map<String, byte[]> smallFiles,
      List<SerializationFile.Column> infos,
      BufferAllocator allocator)
      throws IOException {
    disk.deleteRecursively(directory);
    disk.createDirectories(directory);
    try (Compressor compressor = new Compressor(allocator)) {
      NewPartFiles files =
          new NewPartFiles(disk.within(directory), compressor, table.settings().fsyncAfterInsert());
      for (Map.Entry<String, byte[]> file : smallFiles.entrySet()) {
        files.write(file.getKey(), file.getValue());
      }
      write(files, table, compact, infos);
      files.writeUnlisted(
          ChecksumsFile.NAME,
          new ChecksumsFile(files.entries())
              .write(compressor, CodecChain.LZ4, ChecksumsFile.BLOCK_BYTES));
    }
    if (table.settings().fsyncPartDirectory()) {
      disk.syncDirectory(directory);
    }
  }

  private static void write(
      NewPartFiles files,
      TableDefinition table,
      boolean compact,
      List<SerializationFile.Column> infos)
      throws IOException {
    TableSettings settings = table.settings();
    boolean modern = settings.profile() == TableSettings.Profile.MODERN;
    MarkFormat marks = Marks.format(compact, settings);
    List<Column> columns = columns(table, compact, List.of());
    if (compact) {
      files.writeNoFrames("data.bin", CompactColumns.hashOfNoRows(chainCount(columns, settings)));
      marks(files, "data" + marks.extension(), settings);
    } else {
      Set<String> streams = new LinkedHashSet<>();
      columns(table, false, infos).forEach(c -> streams.addAll(c.named().streams()));
      for (String stream : streams) {
        String stem = files.stem(stream, settings);
        files.writeNoFrames(stem + ".bin");
        marks(files, stem + marks.extension(), settings);
      }
    }
    for (SkipIndexes.Declared index : indexes(table)) {
      List<String> stems =
          index
              .blocks()
              .map(
                  one ->
                      List.of(
                          files.stem(
                              one.fileStem(settings.escapeIndexFileNames(), Integer.MAX_VALUE),
                              settings)))
              .orElseGet(() -> TextIndexOutput.stems(index.name(), files, settings));
      for (String stem : stems) {
        if (index.text().isPresent() && stem.equals(stems.get(2))) {
          files.write(stem + ".idx", new byte[0]); // postings are not in frames
        } else {
          files.writeNoFrames(stem + index.blocks().map(SkipIndex::extension).orElse(".idx"));
        }
        marks(files, stem + marks.extension(), settings);
      }
    }
    if (!table.primaryKey().isEmpty()) {
      if (settings.compressPrimaryKey()) {
        files.writeNoFrames(PrimaryIndexFile.COMPRESSED_NAME);
      } else {
        files.write(PrimaryIndexFile.NAME, new byte[0]);
      }
    }
    if (modern || !table.oldSyntax()) {
      files.write(CountFile.NAME, new CountFile(0).write());
    }
    files.writeUnlisted(
        ColumnsFile.NAME,
        new ColumnsFile(
                table.storedColumns().stream()
                    .map(d -> new ColumnsFile.Column(d.name(), d.type().text()))
                    .toList())
            .write());
    if (OpenPart.listsStreams(compact, settings)) {
      files.writeUnlisted(
          ColumnsSubstreamsFile.NAME,
          new ColumnsSubstreamsFile(
                  columns(table, compact, infos).stream().map(Column::named).toList())
              .write());
    }
    if (modern) {
      if (!infos.isEmpty() || OpenPart.versioned(settings)) {
        files.write(SerializationFile.NAME, OpenPart.serialization(infos, settings).write());
      }
      files.writeUnlisted(
          DefaultCodecFile.NAME, new DefaultCodecFile(settings.defaultCodec()).write());
      files.writeUnlisted(MetadataVersionFile.NAME, new MetadataVersionFile(0).write());
    }
  }

  private static void marks(NewPartFiles files, String name, TableSettings settings)
      throws IOException {
    if (settings.compressMarks()) {
      files.writeNoFrames(name);
    } else {
      files.write(name, new byte[0]);
    }
  }

  /** A column and the streams that would hold its values. */
  private record Column(ColumnDefinition definition, List<Substream> streams) {
    ColumnsSubstreamsFile.Column named() {
      return new ColumnsSubstreamsFile.Column(
          definition.name(), streams.stream().map(Substream::name).toList());
    }
  }

  /**
   * The columns, and the streams that they would have.
   *
   * @param infos by which some are sparse
   */
  private static List<Column> columns(
      TableDefinition table, boolean compact, List<SerializationFile.Column> infos) {
    TableSettings settings = table.settings();
    Map<String, Encodings.Kind> kinds = new HashMap<>();
    infos.forEach(column -> kinds.put(column.name(), kind(column.info())));
    Function<String, Encodings.Options> options =
        name ->
            OpenPart.options(
                settings, compact, kinds.getOrDefault(name, Encodings.Kind.DEFAULT), Ancestry.NONE);
    return table.storedColumns().stream()
        .map(c -> new Column(c, Encodings.streams(c.name(), c.type(), options.apply(c.name()))))
        .toList();
  }

  private static Encodings.Kind kind(SerializationFile.Info info) {
    return new Encodings.Kind(
        info.kind() == SerializationFile.Kind.SPARSE,
        info.subcolumns().orElse(List.of()).stream().map(EmptyPart::kind).toList());
  }

  private static int chainCount(List<Column> columns, TableSettings settings) {
    Set<Long> chains = new HashSet<>();
    for (Column column : columns) {
      for (Substream stream : column.streams()) {
        chains.add(
            CodecHash.of(
                ColumnStreams.chain(column.definition(), stream, settings.defaultCodec())));
      }
    }
    return chains.size();
  }

  private static List<SkipIndexes.Declared> indexes(TableDefinition table) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.columns().forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).forKeys();
    return new SkipIndexes(table, compiler).indexes();
  }
}
