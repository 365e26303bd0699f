package io.coppice.rowformat.columnar;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.text.FormatSettings;
import java.io.Closeable;
import java.io.IOException;
import java.time.ZoneId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;

/** An open file of row groups, whose columns are stored apart. Thread-safe; its owner closes it. */
public interface ColumnarFile extends Closeable {
  /** The types of its columns by name, in order. */
  Map<String, DataType> columns();

  /** Whether the file marks the strings of a column as JSON. */
  boolean isJsonText(String column);

  /** The type of a column, with Nothing wherever the writer knew no type. */
  default DataType knownType(String column) {
    return columns().get(column);
  }

  /** False if a column is known to have nothing but NULLs. */
  default boolean mayHaveValues(String column) {
    return knownType(column).bare() != PlainType.NOTHING
        && IntStream.range(0, groupCount())
            .anyMatch(
                group ->
                    rowCount(group) > 0
                        && statistics(group, column)
                            .map(known -> known.extremes().isPresent())
                            .orElse(true));
  }

  /**
   * This file with the types that inference gives, where earlier releases gave the stored numbers
   * or bytes. Closing either closes both.
   *
   * @param zone of the times that have none
   */
  default ColumnarFile withLogicalTypes(ZoneId zone, FormatSettings settings) {
    return this;
  }

  /**
   * This file with its local times in the session's zone, for the declared columns of that zone.
   * Closing either closes both.
   */
  default ColumnarFile inZonesOf(Map<String, DataType> declared, ZoneId zone) {
    return this;
  }

  /** The row of the format ParquetMetadata, as JSONCompactEachRowWithNamesAndTypes. */
  default byte[] metadata() throws IOException {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED, "the format ParquetMetadata can read only Parquet files");
  }

  int groupCount();

  long rowCount(int group);

  /** About how much memory all values of a column in a row group take. */
  long sizeBytes(int group, String column);

  /** Whether a reader of a column can begin in the middle of a row group at little cost. */
  boolean canSkip(int group, String column) throws IOException;

  /** What the file states about a column in a row group; empty if it cannot be relied on. */
  Optional<Statistics> statistics(int group, String column);

  /**
   * Begins to read a row group. The caller closes the result before the file.
   *
   * @param wanted the types that are wanted of columns. A column whose bytes are not of that type
   *     is given in its own
   * @param nullAsDefault whether NULL stands for the default of a wanted type without NULL. Values
   *     that are given in another type keep their NULLs
   */
  GroupReader read(int group, Map<String, DataType> wanted, boolean nullAsDefault)
      throws IOException;

  /** The same for a reader that skips all rows outside some ascending ranges. */
  default GroupReader read(
      int group, Map<String, DataType> wanted, boolean nullAsDefault, List<RowRange> ranges)
      throws IOException {
    return read(group, wanted, nullAsDefault);
  }

  /** The statistics of a column's pages, by their first rows; none without a page index. */
  default NavigableMap<Long, Optional<Statistics>> pageStatistics(int group, String column)
      throws IOException {
    return Collections.emptyNavigableMap();
  }

  /** False if a Bloom filter shows that a column has none of some values of its own type. */
  default boolean mayContain(int group, String column, FieldVector values) throws IOException {
    return true;
  }

  /** The rows of a row group from one on, and before another. */
  record RowRange(long from, long to) {
    /** Adds this to ascending ranges, as part of the last if it begins where that ends. */
    public void addTo(List<RowRange> ranges) {
      int last = ranges.size() - 1;
      ranges.add(
          last >= 0 && ranges.get(last).to == from
              ? new RowRange(ranges.remove(last).from, to)
              : this);
    }
  }

  /** The type in which {@link #read} gives a column. */
  DataType givenType(String column, DataType wanted, boolean nullAsDefault);

  /**
   * The statistics of a column in a row group.
   *
   * @param extremes a lower and an upper bound of the values that are neither NULL nor NaN, in the
   *     column's type; empty if all are NULL
   */
  record Statistics(Optional<Values> extremes, boolean mayHaveNull) {}

  /** The rows of a row group. Confined to one thread. */
  interface GroupReader extends AutoCloseable {
    /** Moves to the next rows, and returns their number; 0 at the end. */
    int next(int maxRows, BatchMemory memory) throws IOException;

    /** The wanted columns of those rows, in their order. They are valid as long as the memory. */
    List<BatchColumn> columns();

    /** Passes over the next rows. */
    void skip(long rows, BatchMemory memory) throws IOException;

    @Override
    void close();
  }
}
