package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.state.StateBytes;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * States of an aggregate function, one behind another without their lengths: where each ends is
 * told by its {@link StateLayout}.
 */
final class States extends Encoding {
  private static final int ROWS_AT_ONCE = 1024;
  private static final long TRUSTED_BYTES = 1L << 20;

  private final Substream stream;
  private final StateLayout layout;

  /** What the states that were decoded last let it expect. */
  private long lastRowBytes = 16;

  States(Substream stream, StateLayout layout) {
    this.stream = stream;
    this.layout = layout;
  }

  @Override
  void dataStreams(List<Substream> to) {
    to.add(stream);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    if (from == to) {
      return;
    }
    int start = Memory.getInt(Vectors.offsets(vector) + from * 4L);
    int end = Memory.getInt(Vectors.offsets(vector) + to * 4L);
    sinks.at(stream).write(Vectors.data(vector) + start, end - (long) start);
  }

  @Override
  public void read(Sources sources, int rows, FieldVector target, int at) throws IOException {
    if (rows == 0) {
      return;
    }
    BaseVariableWidthVector vector = (BaseVariableWidthVector) target;
    Vectors.reserve(vector, at + Math.min(rows, ROWS_AT_ONCE));
    long begin = at == 0 ? 0 : Memory.getInt(Vectors.offsets(vector) + at * 4L);
    Memory.putInt(Vectors.offsets(vector) + at * 4L, (int) begin);
    Filling filling = new Filling(sources.at(stream), vector, begin);
    int size = layout.sizeBytes();
    for (int row = 0; row < rows; ) {
      int n = Math.min(rows - row, ROWS_AT_ONCE);
      Vectors.reserve(vector, at + row + n);
      long offsets = Vectors.offsets(vector) + (at + row + 1) * 4L;
      if (size > 0) {
        filling.pass((long) n * size);
        for (int i = 0; i < n; i++) {
          Memory.putInt(offsets + i * 4L, (int) (begin + (row + i + 1L) * size));
        }
      } else {
        for (int i = 0; i < n; i++) {
          layout.pass(filling);
          Memory.putInt(offsets + i * 4L, (int) filling.end);
        }
      }
      row += n;
    }
  }

  @Override
  public boolean decodes() {
    return true;
  }

  @Override
  public <T> T decode(Sources sources, int rows, Decoding<T> to) throws IOException {
    if (rows == 0) {
      return to.empty();
    }
    int size = layout.sizeBytes();
    DecodedBytes data =
        new DecodedBytes(
            sources.at(stream), to, (size > 0 ? size : lastRowBytes) * rows, stream.name());
    int[] offsets = SizeStreams.firstOffsets(rows);
    for (int row = 0; row < rows; ) {
      offsets = SizeStreams.withRoom(offsets, row, rows);
      if (size > 0) {
        data.pass((offsets.length - 1L - row) * size);
        for (; row < offsets.length - 1; row++) {
          offsets[row + 1] = offsets[row] + size;
        }
      } else {
        layout.pass(data);
        offsets[++row] = data.size();
      }
    }
    lastRowBytes = data.expectedRowBytes(rows);
    return to.strings(data.array(), offsets);
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    Source source = sources.at(stream);
    if (layout.sizeBytes() > 0) {
      source.skip((long) rows * layout.sizeBytes());
      return;
    }
    StateBytes passing =
        new StateBytes() {
          @Override
          public void pass(long count) throws IOException {
            source.skip(count);
          }

          @Override
          public int passByte() throws IOException {
            return source.readByte();
          }
        };
    for (int row = 0; row < rows; row++) {
      layout.pass(passing);
    }
  }

  /** Copies what is passed to the end of a vector's bytes. */
  private static final class Filling implements StateBytes {
    private final Source source;
    private final BaseVariableWidthVector vector;
    private long end;
    private long data;
    private long capacity;

    Filling(Source source, BaseVariableWidthVector vector, long end) {
      this.source = source;
      this.vector = vector;
      this.end = end;
      seen();
    }

    private void seen() {
      data = Vectors.data(vector);
      capacity = vector.getDataBuffer().capacity();
    }

    private void reserve(long more) {
      if (capacity - end < more) {
        long wanted = Math.max(end + more, Math.min(Vectors.MOST_BYTES, 2 * capacity));
        Vectors.reserveBytes(vector, wanted, vector.getName());
        seen();
      }
    }

    @Override
    public void pass(long count) throws IOException {
      if (count == 8) {
        reserve(8);
        Memory.putLong(data + end, source.readLong());
        end += 8;
        return;
      }
      long left = count;
      while (left > 0) { // in pieces: a wrong count meets the end of the data before that of memory
        long n = Math.min(left, Math.max(TRUSTED_BYTES, end));
        reserve(n);
        source.read(data + end, n);
        end += n;
        left -= n;
      }
    }

    @Override
    public int passByte() throws IOException {
      reserve(1);
      int value = source.readByte();
      Memory.putByte(data + end, (byte) value);
      end++;
      return value;
    }
  }
}
