package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.format.PackedFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.textindex.TextIndexTarget;
import io.coppice.parts.textindex.TextIndexWriter;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;

/** A text index of a part that is being written, and its files. Confined to one thread. */
final class TextIndexOutput implements SkipIndexes.OpenIndex {
  private static final long MIN_MEMORY_BYTES = 1 << 20;

  /** The heap for all text indexes of one part. */
  private static final long MEMORY_BYTES = Math.min(64L << 20, Heap.budgetBytes() / 8);

  private final NewPartFiles files;
  private final TableSettings settings;
  private final MarkFormat format;
  private final PartTools tools;
  private final TextIndex index;
  private final TextIndexWriter writer;
  private long rowCount;

  /**
   * @param indexCount text indexes of the part, which share the memory
   */
  TextIndexOutput(
      TextIndex index,
      int indexCount,
      NewPartFiles files,
      TableSettings settings,
      MarkFormat format,
      PartTools tools) {
    this.files = files;
    this.settings = settings;
    this.format = format;
    this.tools = tools;
    this.index = index;
    this.writer =
        new TextIndexWriter(
            index.tokenizer(),
            index.layout(settings),
            Math.max(MIN_MEMORY_BYTES, MEMORY_BYTES / indexCount),
            files.disk(),
            stems(index.name(), files, settings).get(0) + ".tmp");
  }

  /** The names of the header, the dictionary and the postings, without their extensions. */
  static List<String> stems(String index, NewPartFiles files, TableSettings settings) {
    return TextIndexWriter.SUFFIXES.stream()
        .map(
            suffix ->
                files.stem(
                    FileNames.stemOfIndex(index, settings.escapeIndexFileNames()) + suffix,
                    settings))
        .toList();
  }

  @Override
  public void add(List<FieldVector> vectors, List<Granules.Piece> pieces, boolean last)
      throws IOException {
    for (Granules.Piece piece : pieces) {
      rowCount += piece.to() - piece.from();
      if (rowCount <= Integer.MAX_VALUE) {
        writer.add(vectors.get(0), piece.from(), piece.to());
      }
    }
  }

  @Override
  public void finish(List<PackedFile.Entry> packed, Set<String> alone) throws IOException {
    if (rowCount > Integer.MAX_VALUE) {
      writer.discard(); // a part without the index only costs queries time
      return;
    }
    try (TextIndexTarget target = openFiles()) {
      target.finish(writer.finish(target));
    }
  }

  /** Creates the files. A merge that has the postings writes them there, and adds no rows. */
  TextIndexTarget openFiles() throws IOException {
    return new TextIndexFilesWriter(index, files, settings, format, tools);
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
