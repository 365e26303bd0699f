package io.coppice.parts.scan;

import io.coppice.parts.column.Codes;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.FieldVector;

/**
 * Reads one column of one part, from any granule on, into a vector that is being filled.
 *
 * <p>Confined to one thread; the owner closes it.
 */
abstract class ColumnReader implements Encoding.Sources, AutoCloseable {
  final Encoding encoding;

  private ColumnReader(Encoding encoding) {
    this.encoding = encoding;
  }

  /** Makes the next row that at the start of granule {@code granule}. */
  abstract void seek(int granule) throws IOException;

  /** Reads rows to rows [at, at + rows) of {@code vector}; in Compact parts within one granule. */
  final void read(int rows, FieldVector vector, int at) throws IOException {
    encoding.read(this, rows, vector, at);
  }

  /** Whether {@link #readCodes} is served. */
  final boolean coded() {
    return encoding.coded();
  }

  /** Reads rows as places in dictionaries; in Compact parts within one granule. */
  final void readCodes(int rows, Codes to) throws IOException {
    encoding.readCodes(this, rows, to);
  }

  /** Whether {@link Encoding#decodeSparse} is supported. */
  final boolean sparse() {
    return encoding.sparse();
  }

  /** The dictionaries of the rows read last. */
  final SharedDictionaries shared() {
    return SharedDictionaries.of(encoding);
  }

  /** Whether reading goes on over the end of a granule without {@link #seek}. */
  abstract boolean crossesGranules();

  @Override
  public abstract void close() throws IOException;

  /** Opens the source of a stream and knows its marks. */
  interface Streams {
    /** The source of a stream's file; the reader owns it. */
    FrameSource open(Substream stream) throws IOException;

    /** Where granule {@code granule} of the stream starts. */
    void seek(FrameSource source, Substream stream, int granule) throws IOException;
  }

  /** Streams in files of their own: sequential over granules. */
  static final class Wide extends ColumnReader {
    private final Streams streams;
    private final Map<String, FrameSource> sources = new HashMap<>();

    /** The streams that stand where reading goes on. The others are sought when they are needed. */
    private final Map<String, FrameSource> placed = new HashMap<>();

    /** The granule sought last; -1 until the prefix was read. */
    private int granule = -1;

    Wide(Encoding encoding, Streams streams) throws IOException {
      super(encoding);
      this.streams = streams;
      try {
        for (Substream stream : encoding.dynamic() ? List.<Substream>of() : encoding.streams()) {
          sources.put(stream.name(), streams.open(stream));
        }
      } catch (Throwable e) {
        close();
        throw e;
      }
    }

    @Override
    public Source at(Substream stream) throws IOException {
      FrameSource source = placed.get(stream.name());
      if (source == null) {
        source = sources.get(stream.name());
        if (source == null) {
          source = streams.open(stream);
          sources.put(stream.name(), source);
        }
        if (granule >= 0) {
          streams.seek(source, stream, granule);
        }
        placed.put(stream.name(), source);
      }
      return source;
    }

    @Override
    public boolean findsStreams() {
      return true;
    }

    @Override
    void seek(int to) throws IOException {
      if (granule < 0) {
        encoding.readPrefix(this);
        for (String name : placed.keySet()) {
          if (name.endsWith(".dynamic_structure")) { // one for each path, and no longer needed
            sources.remove(name).close();
          }
        }
      }
      granule = to;
      placed.clear();
      encoding.sought();
    }

    @Override
    boolean crossesGranules() {
      return true;
    }

    @Override
    public void close() throws IOException {
      encoding.close();
      for (FrameSource source : sources.values()) {
        source.close();
      }
    }
  }

  /** All streams in one file, each granule on its own. */
  static final class Compact extends ColumnReader {
    private final Streams streams;
    private final FrameSource source;
    private final boolean marked;
    private int granule;
    private String current;

    /**
     * @param source of data.bin, shared by the columns of one reader, borrowed
     * @param marked whether each stream is sought by its own mark, else only the column's start
     */
    Compact(Encoding encoding, Streams streams, FrameSource source, boolean marked) {
      super(encoding);
      this.streams = streams;
      this.source = source;
      this.marked = marked;
    }

    @Override
    public Source at(Substream stream) throws IOException {
      if (current == null || marked && !current.equals(stream.name())) {
        streams.seek(source, stream, granule);
        current = stream.name();
      }
      return source;
    }

    @Override
    public boolean findsStreams() {
      return marked;
    }

    @Override
    void seek(int to) throws IOException {
      granule = to;
      current = null;
      encoding.sought();
      encoding.readPrefix(this);
    }

    @Override
    boolean crossesGranules() {
      return false;
    }

    @Override
    public void close() {
      encoding.close();
    }
  }

  /** The mode of a part's columns. */
  static Mode mode(boolean compact) {
    return compact ? Mode.COMPACT : Mode.WIDE;
  }
}
