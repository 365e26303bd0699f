package io.coppice.parts.column;

import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.stream.Sink;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/**
 * The type Nothing, as of {@code SELECT NULL, []}: a byte a row that means nothing, behind a NULL
 * flag a row if it is Nullable. Only blocks have it, never parts. Its vector has no memory.
 */
final class Nothings extends Encoding {
  private final Optional<Substream> flags;
  private final Substream data;

  Nothings(Optional<Substream> flags, Substream data) {
    this.flags = flags;
    this.data = data;
  }

  @Override
  void dataStreams(List<Substream> to) {
    flags.ifPresent(to::add);
    to.add(data);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    if (flags.isPresent()) {
      fill(sinks.at(flags.get()), 1, to - from);
    }
    fill(sinks.at(data), '0', to - from);
  }

  private static void fill(Sink sink, int value, int rows) throws IOException {
    for (int row = 0; row < rows; row++) {
      sink.putByte(value);
    }
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    skip(sources, rows);
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    if (flags.isPresent()) {
      sources.at(flags.get()).skip(rows);
    }
    sources.at(data).skip(rows);
  }
}
