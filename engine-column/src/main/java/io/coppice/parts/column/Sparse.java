package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.apache.arrow.vector.FieldVector;

/**
 * Sparse columns: only the values that are not the default, and where they stand.
 *
 * <pre>
 *   X.sparse.idx   per granule: varint, how many defaults stand before each other value;
 *                  then varint, how many stand behind the last, with bit 62 set
 *   X (and .size)  the values that are not the default, in the inner type's form
 * </pre>
 *
 * <p>Of a Nullable column, NULL is the default and the values are those of the inner type.
 */
final class Sparse extends Encoding {
  private static final long END_OF_GRANULE = 1L << 62;

  private final Substream positions;
  private final Encoding values;
  private final Defaults defaults;
  private final Supplier<FieldVector> newValues;

  private final boolean wholeGranules;

  private long defaultsLeft;
  private boolean valueWaits;
  private boolean sawEnd;
  private SparseRows own;

  /**
   * @param values how the values lie; reads into what {@code newValues} makes
   * @param defaults which rows are left out
   * @param wholeGranules whether a read ends with its granule, whose values then follow the
   *     positions in the same stream, as in Compact parts
   */
  Sparse(
      Substream positions,
      Encoding values,
      Defaults defaults,
      Supplier<FieldVector> newValues,
      boolean wholeGranules) {
    this.wholeGranules = wholeGranules;
    this.positions = positions;
    this.values = values;
    this.defaults = defaults;
    this.newValues = newValues;
  }

  @Override
  void prefixStreams(List<Substream> to) {
    values.prefixStreams(to);
  }

  @Override
  void dataStreams(List<Substream> to) {
    to.add(positions);
    values.dataStreams(to);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    Sink sink = sinks.at(positions);
    int before = 0;
    int count = 0;
    int[] rows = Heap.ints(to - from);
    for (int row = from; row < to; row++) {
      if (defaults.isDefault(vector, row)) {
        before++;
      } else {
        sink.putVarUInt(before);
        rows[count++] = row;
        before = 0;
      }
    }
    sink.putVarUInt(before | END_OF_GRANULE);
    if (count == 0) {
      values.visit(sinks);
      return;
    }
    if (count == rows.length) {
      values.write(vector, from, to, sinks);
      return;
    }
    // At once: an inner encoding with several streams in one file writes each stream whole.
    try (FieldVector kept = newValues.get()) {
      Gather.append(vector, rows, 0, count, kept, 0);
      Vectors.finish(kept, count);
      values.write(kept, 0, count, sinks);
    }
  }

  @Override
  public void sought() {
    defaultsLeft = 0;
    valueWaits = false;
    sawEnd = false;
    values.sought();
  }

  /** Moves over {@code rows} rows; adds where values stand to {@code to}; returns how many. */
  private int walk(Source source, int rows, SparseRows to) throws IOException {
    int found = 0;
    int row = 0;
    while (row < rows) {
      if (defaultsLeft > 0) {
        int n = (int) Math.min(defaultsLeft, rows - row);
        defaultsLeft -= n;
        row += n;
        continue;
      }
      if (valueWaits) {
        to.reserve(found + 1);
        to.places[to.found + found++] = to.rows + row++;
        valueWaits = false;
        continue;
      }
      long group = source.readVarUInt();
      if (group >= 0 && group < rows - row) { // the usual case: defaults, then a value
        row += (int) group;
        sawEnd = false;
        to.reserve(found + 1);
        to.places[to.found + found++] = to.rows + row++;
        continue;
      }
      boolean end = (group & END_OF_GRANULE) != 0;
      if (group < 0 || (group & ~END_OF_GRANULE) > Integer.MAX_VALUE) {
        throw EngineException.of(
            ErrorCode.CORRUPTED_DATA,
            "%s: a sparse column has an impossible run of %s default values; the data is damaged, so get it again from its source or a backup",
            source.place(),
            Long.toUnsignedString(group & ~END_OF_GRANULE));
      }
      if (end && group == END_OF_GRANULE && sawEnd && source.atEnd()) {
        throw EngineException.of(
            ErrorCode.CANNOT_READ_ALL_DATA,
            "%s: a sparse column ends %s rows early; the data is damaged, so get it again from its source or a backup",
            source.place(),
            rows - row);
      }
      sawEnd = end;
      defaultsLeft = group & ~END_OF_GRANULE;
      valueWaits = !end;
    }
    if (wholeGranules) {
      readEnd(source);
    }
    // Else the mark of the granule's end, if it is next, is left to the following read: it says
    // nothing new when no default stands before it, and is read there as a run of length 0.
    return found;
  }

  /** Moves over the mark of the granule's end, if a value was the last thing before it. */
  private void readEnd(Source source) throws IOException {
    boolean ended = sawEnd;
    if (!ended) {
      long group = source.readVarUInt();
      sawEnd = true;
      ended = group == END_OF_GRANULE;
    }
    if (!ended || defaultsLeft > 0 || valueWaits) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s: the positions of a sparse column do not end with the granule; the data is damaged, so get it again from its source or a backup",
          source.place());
    }
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    if (rows == 0) {
      return;
    }
    readSparse(sources, rows, own());
    own.expand(vector, at);
  }

  private SparseRows own() {
    if (own == null) {
      own = new SparseRows(newValues.get());
    }
    own.clear();
    return own;
  }

  @Override
  public boolean sparse() {
    return true;
  }

  @Override
  public void readSparse(Sources sources, int rows, SparseRows to) throws IOException {
    int found = rows == 0 ? 0 : walk(sources.at(positions), rows, to);
    values.read(sources, found, to.values, to.found);
    if (to.values.getField().isNullable()) {
      Vectors.reserve(to.values, to.found + found + 1);
      Vectors.setValid(to.values, to.found, to.found + found);
    }
    to.found += found;
    to.rows += rows;
    to.reserve(0);
    defaults.append(to.values, to.found);
    Vectors.finish(to.values, to.found + 1);
  }

  @Override
  public boolean decodes() {
    return values.decodes();
  }

  @Override
  public <T> T decode(Sources sources, int rows, Decoding<T> to) throws IOException {
    if (rows == 0) {
      return to.empty();
    }
    SparseRows places = own();
    T found = decodeSparse(sources, rows, places, to);
    return to.sparse(rows, places.places(), found);
  }

  @Override
  public <T> T decodeSparse(Sources sources, int rows, SparseRows places, Decoding<T> to)
      throws IOException {
    int found = rows == 0 ? 0 : walk(sources.at(positions), rows, places);
    places.found += found;
    places.rows += rows;
    return values.decode(sources, found, to);
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    values.skip(sources, walk(sources.at(positions), rows, own()));
  }

  @Override
  public void close() {
    values.close();
    if (own != null) {
      own.close();
    }
  }
}
