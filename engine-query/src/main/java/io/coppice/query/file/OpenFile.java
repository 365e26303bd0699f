package io.coppice.query.file;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileCompression;
import io.coppice.parts.text.StructureReader;
import io.coppice.parts.text.WholeFileFormat;
import io.coppice.query.context.Context;
import io.coppice.rowformat.columnar.ByteRanges;
import io.coppice.rowformat.columnar.ColumnarFile;
import io.coppice.rowformat.read.TextSamples;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/**
 * A file that is ready to be read: a stream at its start, or a columnar file with its footer.
 * Whoever reads a piece of it holds a reference, and the last to {@link #close} closes the file.
 */
final class OpenFile implements AutoCloseable {
  static final int BUFFER_BYTES = 1 << 20;

  /** The search of the class path takes longer than a small file does. */
  private static final Map<DataFormat, WholeFileFormat> READERS = new ConcurrentHashMap<>();

  final FileEntry entry;
  final DataFormat format;

  /** One of the two is null. */
  final BufferedInputStream stream;

  final ColumnarFile columnar;
  final boolean compressed;
  private final AtomicInteger references = new AtomicInteger(1);

  private OpenFile(
      FileEntry entry,
      DataFormat format,
      BufferedInputStream stream,
      ColumnarFile columnar,
      boolean compressed) {
    this.entry = entry;
    this.format = format;
    this.stream = stream;
    this.columnar = columnar;
    this.compressed = compressed;
  }

  static DataFormat format(FileCall call, FileEntry entry) {
    return call.format()
        .map(
            name ->
                FileSummary.named(name)
                    .map(FileSummary::openedAs)
                    .orElseGet(() -> DataFormat.inputNamed(name)))
        .orElseGet(() -> DataFormat.ofFileName(entry.path()));
  }

  /** Opens a file; empty if it is to be passed over. */
  static Optional<OpenFile> open(
      Context context, FileCall call, FileEntry entry, boolean skipsEmpty) throws IOException {
    try (OpenFile file = open(call, entry, skipsEmpty).orElse(null)) {
      if (file == null) {
        return Optional.empty();
      }
      Optional<FileSummary> summary = call.format().flatMap(FileSummary::named);
      if (summary.isPresent()) {
        InputStream row = new ByteArrayInputStream(summary.get().row(file));
        return Optional.of(
            new OpenFile(entry, FileSummary.ROW_FORMAT, new BufferedInputStream(row), null, false));
      }
      if (file.columnar == null || call.structure().isPresent()) {
        return Optional.of(file.retained());
      }
      ColumnarFile logical =
          file.columnar.withLogicalTypes(context.surroundings().zone(), context.formats());
      file.retained(); // the result closes it
      return Optional.of(new OpenFile(entry, file.format, null, logical, false));
    }
  }

  private static Optional<OpenFile> open(FileCall call, FileEntry entry, boolean skipsEmpty)
      throws IOException {
    if (skipsEmpty && isEmpty(entry)) {
      return Optional.empty();
    }
    DataFormat format = format(call, entry);
    boolean compressed =
        FileCompression.of(call.compression(), entry.path()) != FileCompression.NONE;
    try {
      if (format.wholeFile() && !compressed) {
        return columnar(entry, format, entry.openRanges(), skipsEmpty);
      }
      InputStream in = entry.openStream(call.compression()).orElse(null);
      if (in == null || (skipsEmpty && isEmpty(entry))) {
        Closing.all(Stream.ofNullable(in).toList());
        return Optional.empty();
      }
      if (format.wholeFile()) {
        return columnar(entry, format, Optional.of(FileEntry.copied(in)), skipsEmpty);
      }
      BufferedInputStream buffered =
          in instanceof BufferedInputStream own ? own : new BufferedInputStream(in, BUFFER_BYTES);
      return Optional.of(new OpenFile(entry, format, buffered, null, compressed));
    } catch (EOFException | ZipException e) {
      throw damaged(entry, e);
    }
  }

  private static Optional<OpenFile> columnar(
      FileEntry entry, DataFormat format, Optional<ByteRanges> bytes, boolean skipsEmpty)
      throws IOException {
    if (bytes.isEmpty() || (skipsEmpty && bytes.get().sizeBytes() == 0)) {
      Closing.all(bytes.stream().toList());
      return Optional.empty();
    }
    WholeFileFormat reader;
    try {
      reader = READERS.computeIfAbsent(format, WholeFileFormat::of);
    } catch (RuntimeException e) {
      bytes.get().close();
      throw e;
    }
    return Optional.of(
        new OpenFile(entry, format, null, reader.open(bytes.get(), entry.name()), false));
  }

  private static boolean isEmpty(FileEntry entry) {
    return entry.facts().sizeBytes().equals(OptionalLong.of(0));
  }

  /** The error for a compressed stream that cannot be read to its end. */
  static EngineException damaged(FileEntry entry, IOException cause) {
    return new EngineException(
        ErrorCode.CANNOT_READ_ALL_DATA,
        entry.name()
            + " is cut or damaged: "
            + cause.getMessage()
            + "; get the file again from its source",
        cause);
  }

  /**
   * The columns that the file shows.
   *
   * @param textBytes how much of a text is looked at
   */
  FileColumns columns(Context context, int textBytes) throws IOException {
    if (columnar != null) {
      return FileColumns.of(entry.name(), columnar);
    }
    try {
      List<TextSamples.Sample> samples = new ArrayList<>();
      String structure =
          StructureReader.read(
              format,
              stream,
              entry.name(),
              context.formats(),
              context.allocator(),
              textBytes,
              samples::add);
      return samples.isEmpty()
          ? FileColumns.of(entry.name(), structure, format.readable())
          : new FileColumns(entry.name(), Map.of(), Set.of(), true, Optional.of(samples.get(0)));
    } catch (EOFException | ZipException e) {
      throw damaged(entry, e);
    }
  }

  /** Adds a reference. */
  OpenFile retained() {
    references.incrementAndGet();
    return this;
  }

  @Override
  public void close() throws IOException {
    if (references.decrementAndGet() == 0) {
      (stream != null ? stream : columnar).close();
    }
  }
}
