package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * Nullable: a byte per row that is 1 where the value is NULL, then all values. What lies under a
 * NULL is kept as it is, as ClickHouse keeps it; columns from elsewhere are given defaults there
 * before they are written.
 */
final class Nullables extends Encoding {
  private static final int CHUNK = 1024;

  private final Substream flags;
  private final Encoding inner;
  private final byte[] chunk = new byte[CHUNK];

  Nullables(Substream flags, Encoding inner) {
    this.flags = flags;
    this.inner = inner;
  }

  @Override
  void prefixStreams(List<Substream> to) {
    inner.prefixStreams(to);
  }

  @Override
  void dataStreams(List<Substream> to) {
    to.add(flags);
    inner.dataStreams(to);
  }

  @Override
  public boolean dynamic() {
    return inner.dynamic();
  }

  @Override
  public void adopt(DynamicStatistics from) {
    inner.adopt(from);
  }

  @Override
  public void observe(FieldVector vector, int from, int to) {
    inner.observe(vector, from, to);
  }

  @Override
  public void addStatistics(DynamicStatistics to) {
    inner.addStatistics(to);
  }

  @Override
  void visit(Sinks sinks) throws IOException {
    sinks.at(flags);
    inner.visit(sinks);
  }

  @Override
  public void writePrefix(Sinks sinks) throws IOException {
    inner.writePrefix(sinks);
  }

  @Override
  public void writeSuffix(Sinks sinks) throws IOException {
    inner.writeSuffix(sinks);
  }

  @Override
  public void readPrefix(Sources sources) throws IOException {
    inner.readPrefix(sources);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    Sink sink = sinks.at(flags);
    boolean nulls = Vectors.mayHaveNulls(vector, from, to);
    for (int row = from; row < to; ) {
      int n = Math.min(CHUNK, to - row);
      if (nulls && Vectors.hasValidityOf(vector, to)) {
        flagClearBits(vector.getValidityBuffer().memoryAddress(), row, n);
      } else {
        java.util.Arrays.fill(chunk, 0, n, (byte) (nulls ? 1 : 0));
      }
      sink.write(chunk, 0, n);
      row += n;
    }
    inner.write(vector, from, to, sinks);
  }

  /** Gives the chunk a byte for each of so many bits, which is 1 where the bit is clear. */
  private void flagClearBits(long bits, int from, int count) {
    for (int i = 0; i < count; ) {
      if (((from + i) & 7) == 0 && count - i >= 8) {
        // Each byte keeps its own bit of the eight, and the sum carries that to the byte's top.
        long clear = ~Memory.getByte(bits + ((from + i) >>> 3)) & 0xFF;
        long spread = (clear * 0x0101010101010101L) & 0x8040201008040201L;
        Memory.putLong(chunk, i, ((spread + 0x7F7F7F7F7F7F7F7FL) >>> 7) & 0x0101010101010101L);
        i += 8;
      } else {
        chunk[i] = (byte) (Vectors.bit(bits, from + i) ? 0 : 1);
        i++;
      }
    }
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    Source source = sources.at(flags);
    Vectors.reserve(vector, at + Math.min(rows, 1 << 16)); // more only once the stream has had them
    for (int done = 0; done < rows; ) {
      int n = Math.min(CHUNK, rows - done);
      source.read(chunk, 0, n);

      Vectors.reserve(vector, at + done + n);
      Bools.putBits(chunk, n, vector.getValidityBuffer().memoryAddress(), at + done, true);
      done += n;
    }
    inner.read(sources, rows, vector, at);
  }

  @Override
  public boolean flat() {
    return inner.flat();
  }

  @Override
  public boolean decodes() {
    return inner.decodes();
  }

  @Override
  public <T> T decode(Sources sources, int rows, Decoding<T> to) throws IOException {
    boolean[] nulls = to.nulls(sources.at(flags), rows);
    return to.nullable(inner.decode(sources, rows, to), nulls);
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    sources.at(flags).skip(rows);
    inner.skip(sources, rows);
  }

  @Override
  public void sought() {
    inner.sought();
  }

  @Override
  public void close() {
    inner.close();
  }
}
