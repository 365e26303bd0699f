package io.coppice.parts.write;

import io.coppice.base.error.Closing;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TextIndexLayout;
import io.coppice.parts.textindex.TextIndexTarget;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Writes the files of one text index of a new part. Confined to one thread. */
final class TextIndexFilesWriter implements TextIndexTarget {
  private final NewPartFiles files;
  private final TableSettings settings;
  private final MarkFormat format;
  private final TextIndexLayout layout;
  private final List<String> stems;
  private final int frameBytes;

  /** In the order in which they are closed. */
  private final Deque<AutoCloseable> open = new ArrayDeque<>();

  private final CompressedSink.FrameFile frames;
  private final CompressedSink dictionary;
  private final NewPartFiles.Growing postings;

  TextIndexFilesWriter(
      TextIndex index,
      NewPartFiles files,
      TableSettings settings,
      MarkFormat format,
      PartTools tools)
      throws IOException {
    this.files = files;
    this.settings = settings;
    this.format = format;
    this.layout = index.layout(settings);
    this.stems = TextIndexOutput.stems(index.name(), files, settings);
    this.frameBytes = (int) Math.min(1 << 30, settings.maxCompressBlockSize());
    try {
      frames =
          new CompressedSink.FrameFile(
              files.disk(), dictionaryName(), tools.compressor(), tools.frame());
      open.push(frames);
      dictionary =
          new CompressedSink(
              frames,
              settings.defaultCodec(),
              new CompressedSink.Buffering(frameBytes, frameBytes));
      open.push(dictionary);
      postings = files.begin(stems.get(2) + ".idx");
      open.push(postings);
    } catch (Throwable e) {
      try (this) {
        throw e;
      }
    }
  }

  private String dictionaryName() {
    return stems.get(1) + ".idx";
  }

  @Override
  public TextIndexLayout layout() {
    return layout;
  }

  @Override
  public long dictionary(byte[] bytes, int size) throws IOException {
    long offset = dictionary.frameOffset();
    dictionary.write(bytes, 0, size);
    dictionary.flush();
    return offset;
  }

  @Override
  public void postings(byte[] bytes, int size) throws IOException {
    postings.write(bytes, size);
  }

  @Override
  public void finish(byte[] header) throws IOException {
    files.finish(
        dictionaryName(), frames, dictionary.uncompressedBytes(), dictionary.uncompressedHash());
    postings.finish();
    files.writeCompressed(stems.get(0) + ".idx", header, settings.defaultCodec(), frameBytes);
    MarkFile.Builder marks = MarkFile.builder(format, 1);
    marks.place(0, 0).end(1);
    byte[] mark = marks.build().content();
    for (String stem : stems) {
      Marks.write(files, stem + format.extension(), mark, settings);
    }
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> all = new ArrayList<>(open);
    open.clear();
    Closing.all(all);
  }
}
