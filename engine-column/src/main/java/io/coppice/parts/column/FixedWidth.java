package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * Values of a fixed width, one after another, little-endian. Where Arrow's value is as wide as the
 * file's the bytes are copied, or decompressed in place; where it is wider (Date in 4 bytes, small
 * decimals in 16) values are widened and cut.
 */
final class FixedWidth extends Encoding {
  /** What fills the bytes that Arrow's value has and the file's has not. */
  enum Widening {
    NONE,
    ZERO,
    SIGN
  }

  private static final int CHUNK_BYTES = 1 << 26;

  private final Substream stream;
  private final int width;
  private final int stride;
  private final Widening widening;

  /**
   * @param width bytes of a value in the file
   * @param stride bytes of a value in the vector, at least {@code width}
   */
  FixedWidth(Substream stream, int width, int stride, Widening widening) {
    this.stream = stream;
    this.width = width;
    this.stride = stride;
    this.widening = widening;
  }

  static FixedWidth plain(Substream stream, DataType type) {
    return new FixedWidth(stream, type.widthBytes(), type.widthBytes(), Widening.NONE);
  }

  int width() {
    return width;
  }

  int stride() {
    return stride;
  }

  @Override
  void dataStreams(List<Substream> to) {
    to.add(stream);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    Sink sink = sinks.at(stream);
    long data = Vectors.data(vector);
    writeRun(data, from, to, sink);
  }

  private void writeRun(long data, int from, int to, Sink sink) throws IOException {
    if (stride == width) {
      sink.write(data + (long) from * width, (long) (to - from) * width);
    } else if (width == Short.BYTES) {
      int row = from;
      for (; row <= to - 4; row += 4) {
        long low = Memory.getLong(data + row * 4L) & 0x0000FFFF0000FFFFL;
        long high = Memory.getLong(data + row * 4L + 8) & 0x0000FFFF0000FFFFL;
        sink.putLong(((low | low >>> 16) & 0xFFFFFFFFL) | (high | high >>> 16) << 32);
      }
      for (; row < to; row++) {
        sink.putShort(Memory.getShort(data + row * 4L));
      }
    } else if (width == Integer.BYTES) {
      for (int row = from; row < to; row++) {
        sink.putInt(Memory.getInt(data + (long) row * stride));
      }
    } else if (width == Long.BYTES) {
      for (int row = from; row < to; row++) {
        sink.putLong(Memory.getLong(data + (long) row * stride));
      }
    } else {
      for (int row = from; row < to; row++) {
        sink.write(data + (long) row * stride, width);
      }
    }
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    Source source = sources.at(stream);
    int done = 0;
    int most = Math.max(1, CHUNK_BYTES / stride);
    while (done < rows) { // in pieces, so that a wrong count meets the end of data before memory's
      int n = Math.min(rows - done, most);
      Vectors.reserve(vector, at + done + n);
      if (stride == width) {
        source.read(vector.getDataBuffer(), (long) (at + done) * width, (long) n * width);
      } else {
        readWidening(source, n, Vectors.data(vector) + (long) (at + done) * stride);
      }
      done += n;
    }
  }

  private void readWidening(Source source, int rows, long to) throws IOException {
    for (int done = 0; done < rows; ) {
      long target = to + (long) done * stride;
      int n = (int) Math.min(rows - done, source.available() / width);
      if (n == 0) { // the value lies across two windows, or is missing
        source.read(target, width);
        widen(target, 1, target);
        done++;
      } else {
        widen(source.take((long) n * width), n, target);
        done += n;
      }
    }
  }

  private void widen(long from, int rows, long to) {
    long signs = widening == Widening.SIGN ? -1 : 0;
    switch (width) {
      case 2 -> widenShorts(from, rows, to);
      case 4 -> widenInts(from, rows, to, signs);
      default -> widenLongs(from, rows, to, signs);
    }
  }

  private static void widenShorts(long from, int rows, long to) {
    int fours = rows / 4;
    for (int i = 0; i < fours; i++) {
      long four = Memory.getLong(from + i * 8L);
      Memory.putLong(to + i * 16L, (four & 0xFFFF) | ((four & 0xFFFF0000L) << 16));
      Memory.putLong(to + i * 16L + 8, ((four >>> 32) & 0xFFFF) | ((four >>> 48) << 32));
    }
    for (int row = fours * 4; row < rows; row++) {
      Memory.putInt(to + row * 4L, Memory.getShort(from + row * 2L) & 0xFFFF);
    }
  }

  private static void widenInts(long from, int rows, long to, long signs) {
    for (int row = 0; row < rows; row++) {
      long value = Memory.getInt(from + row * 4L);
      Memory.putLong(to + row * 16L, value);
      Memory.putLong(to + row * 16L + 8, (value >> 63) & signs);
    }
  }

  private static void widenLongs(long from, int rows, long to, long signs) {
    for (int row = 0; row < rows; row++) {
      long value = Memory.getLong(from + row * 8L);
      Memory.putLong(to + row * 16L, value);
      Memory.putLong(to + row * 16L + 8, (value >> 63) & signs);
    }
  }

  @Override
  public boolean flat() {
    return true;
  }

  @Override
  public boolean decodes() {
    return stream.type() != PlainType.NOTHING;
  }

  @Override
  public <T> T decode(Sources sources, int rows, Decoding<T> to) throws IOException {
    return to.fixedWidth(sources.at(stream), rows);
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    sources.at(stream).skip((long) rows * width);
  }
}
