package io.coppice.parts.column;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/**
 * How the values of one column lie in its streams. A tree: containers hold the encodings of what
 * they contain. Made by {@link Encodings}.
 *
 * <p>Writing: {@link #writePrefix} once, {@link #write} per granule, {@link #writeSuffix} once.
 * Reading: {@link #readPrefix} once per position that was sought, then {@link #read} as often as
 * liked; a vector given to read is filled by address (see {@link Vectors}).
 *
 * <p>Has state (dictionaries): belongs to one reader or writer and one thread.
 */
public abstract class Encoding implements AutoCloseable {
  /** Where the streams of a column live, which decides a few of their details. */
  public enum Mode {
    /** A file per stream. */
    WIDE,
    /** All streams in data.bin, granule after granule, each granule complete in itself. */
    COMPACT,
    /** The Native format: one stream, arrays by cumulative offsets. */
    NATIVE
  }

  /**
   * One stream of a column.
   *
   * @param name file name without extension, escaped, not hashed
   * @param service whether it holds sizes, NULL flags or the like: then only the general-purpose
   *     codec of the column's chain applies
   * @param sharedSizes whether it holds the sizes of a Nested, which its columns share
   * @param type type of the values in it
   */
  public record Substream(String name, boolean service, boolean sharedSizes, DataType type) {}

  /** Finds the sink of a stream. */
  @FunctionalInterface
  public interface Sinks {
    Sink at(Substream stream) throws IOException;
  }

  /** Finds the source of a stream. */
  @FunctionalInterface
  public interface Sources {
    Source at(Substream stream) throws IOException;

    /** Whether a stream is found without reading those before it. */
    default boolean findsStreams() {
      return false;
    }
  }

  /** Adds the streams that the prefix touches, in order. */
  void prefixStreams(List<Substream> to) {}

  /** Adds the streams that data touches, in order. */
  abstract void dataStreams(List<Substream> to);

  /** All streams in the order in which a column written from its start touches them. */
  public final List<Substream> streams() {
    List<Substream> all = new ArrayList<>();
    prefixStreams(all);
    dataStreams(all);
    Map<String, Substream> distinct = new LinkedHashMap<>();
    for (Substream stream : all) {
      distinct.putIfAbsent(stream.name(), stream);
    }
    return List.copyOf(distinct.values());
  }

  /** The names of the {@link #streams}. */
  public final List<String> streamNames() {
    return streams().stream().map(Substream::name).toList();
  }

  /**
   * Whether the streams depend on the values, as those of Dynamic and JSON do. They are then known
   * after {@link #observe} or {@link #readPrefix}.
   */
  public boolean dynamic() {
    return false;
  }

  /** Gives streams to the commonest paths and types of other parts. Comes before all else. */
  public void adopt(DynamicStatistics from) {}

  /**
   * Gives the streams that are left to the first paths and types of the rows [from, to). Comes
   * before {@link #writePrefix}; what is met later lies in shared streams.
   */
  public void observe(FieldVector vector, int from, int to) {}

  /** Adds the statistics that {@link #readPrefix} has read. */
  public void addStatistics(DynamicStatistics to) {}

  /** Reads what {@link #visit} has written: shared data has bytes even for no rows. */
  final void passNothing(Sources sources) throws IOException {
    if (dynamic()) {
      skip(sources, 0);
    }
  }

  /** Writes what comes once before the data. */
  public void writePrefix(Sinks sinks) throws IOException {}

  /**
   * Touches the streams of data in their order and writes nothing: what becomes of the elements of
   * arrays that are all empty. In Compact parts a stream's place is told all the same.
   */
  void visit(Sinks sinks) throws IOException {
    List<Substream> streams = new ArrayList<>();
    dataStreams(streams);
    for (Substream stream : streams) {
      sinks.at(stream);
    }
  }

  /** Writes rows [from, to) of {@code vector}, which is borrowed. */
  public abstract void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException;

  /** Writes so many rows, one at least, as a column of a Native block, with all its streams. */
  public final void writeBlock(IndexedVector column, int rows, Sink sink) throws IOException {
    FieldVector vector = column.vector();
    if (column.places() != null && !(this instanceof LowCardinality)) {
      try (FieldVector flat = Gather.take(vector, column.places(), rows, vector.getAllocator())) {
        writeBlock(IndexedVector.of(flat), rows, sink);
      }
      return;
    }
    Sinks sinks = stream -> sink;
    observe(vector, 0, column.places() == null ? rows : vector.getValueCount());
    writePrefix(sinks);
    if (this instanceof LowCardinality coded) {
      coded.write(column, 0, rows, sinks);
    } else {
      write(vector, 0, rows, sinks);
    }
    writeSuffix(sinks);
  }

  /** Writes what comes once behind the data. */
  public void writeSuffix(Sinks sinks) throws IOException {}

  /** Reads what comes once before the data. */
  public void readPrefix(Sources sources) throws IOException {}

  /** Reads {@code rows} rows into rows [at, at + rows) of {@code vector}, which is being filled. */
  public abstract void read(Sources sources, int rows, FieldVector vector, int at)
      throws IOException;

  /** Adds what {@link SharedDictionaries} says of the rows that were read last. */
  void indexBytes(List<Integer> to) {}

  /** Whether {@link #readCodes} is served. */
  public boolean coded() {
    return false;
  }

  /** Reads {@code rows} rows as places in dictionaries. */
  public void readCodes(Sources sources, int rows, Codes to) throws IOException {
    throw new UnsupportedOperationException("no dictionary");
  }

  /** Whether {@link #decode} is supported. */
  @Internal
  public boolean decodes() {
    return false;
  }

  /** Reads {@code rows} rows onto the heap. */
  @Internal
  public <T> T decode(Sources sources, int rows, Decoding<T> to) throws IOException {
    throw new UnsupportedOperationException("only read into vectors");
  }

  /** Whether {@link #readSparse} is supported. */
  public boolean sparse() {
    return false;
  }

  /** Appends {@code rows} rows without filling in the defaults. */
  public void readSparse(Sources sources, int rows, SparseRows to) throws IOException {
    throw new UnsupportedOperationException("not sparse");
  }

  /** As {@link #readSparse}, but appends only the places, and returns the values on the heap. */
  @Internal
  public <T> T decodeSparse(Sources sources, int rows, SparseRows places, Decoding<T> to)
      throws IOException {
    throw new UnsupportedOperationException("not sparse");
  }

  /** The sizes of the strings or arrays as UInt64, if a stream has them alone. */
  public Optional<Encoding> sizes() {
    return Optional.empty();
  }

  /**
   * Whether it holds plain numbers or strings, for which {@link #skip} is much faster than a read.
   */
  @Internal
  public boolean flat() {
    return false;
  }

  /** Passes over {@code rows} rows. */
  public abstract void skip(Sources sources, int rows) throws IOException;

  /** Forgets what was read ahead: the sources have been sought to the start of a granule. */
  public void sought() {}

  @Override
  public void close() {}
}
