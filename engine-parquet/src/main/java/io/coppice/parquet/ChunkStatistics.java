package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Statistics;
import org.apache.parquet.format.Type;

/** Reads the statistics of a column chunk, where their order is that of its type. Stateless. */
final class ChunkStatistics {
  /** These writers compared the bytes of decimals wrongly: PARQUET-1655. */
  private static final Pattern WRONG_DECIMALS =
      Pattern.compile("parquet-cpp version|parquet-cpp-arrow version [0-3]\\.");

  private ChunkStatistics() {}

  /** The statistics of a column outside of lists and groups; empty if they are of no use. */
  static Optional<ColumnarFile.Statistics> read(
      FileMetaData footer, Node node, ColumnMetaData chunk) {
    return read(footer, node, chunk.getStatistics(), chunk.getNum_values());
  }

  /**
   * The same for a page. Some writers mark a page of NaNs as one of NULLs, so only the count tells.
   */
  static Optional<ColumnarFile.Statistics> read(
      FileMetaData footer, Node node, ColumnIndex index, int page, long count) {
    Statistics stated = new Statistics();
    if (index.isSetNull_counts()) {
      stated.setNull_count(index.getNull_counts().get(page));
    }
    if (!index.getNull_pages().get(page)) {
      stated.setMin_value(index.getMin_values().get(page));
      stated.setMax_value(index.getMax_values().get(page));
    }
    return read(footer, node, stated, count);
  }

  private static Optional<ColumnarFile.Statistics> read(
      FileMetaData footer, Node node, Statistics stated, long count) {
    if (stated == null) {
      return Optional.empty();
    }
    boolean counted = stated.isSetNull_count() && stated.getNull_count() >= 0;
    if (node.optional() && counted && stated.getNull_count() == count) {
      return Optional.of(new ColumnarFile.Statistics(Optional.empty(), true));
    }
    boolean mayHaveNull = node.optional() && !(counted && stated.getNull_count() == 0);
    return extremes(footer, node, stated)
        .map(values -> new ColumnarFile.Statistics(Optional.of(values), mayHaveNull));
  }

  private static Optional<Values> extremes(FileMetaData footer, Node node, Statistics stated) {
    Node.Leaf leaf = node.leaf().orElseThrow();
    Type physical = leaf.element().getType();
    DataType type = node.type().withoutNullable();
    if (!PlainDecoder.reads(leaf.element(), type)
        || (physical == Type.FIXED_LEN_BYTE_ARRAY
            && WRONG_DECIMALS.matcher(String.valueOf(footer.getCreated_by())).lookingAt())) {
      return Optional.empty();
    }
    boolean ordered =
        leaf.number() < footer.getColumn_ordersSize()
            && footer.getColumn_orders().get(leaf.number()).isSetTYPE_ORDER();
    if (ordered && stated.isSetMin_value() && stated.isSetMax_value()) {
      return decoded(leaf.element(), type, stated.getMin_value(), stated.getMax_value());
    }
    // The deprecated fields were compared with a sign, and old writers let NaN spoil them.
    boolean signed =
        (physical == Type.INT32 || physical == Type.INT64)
            && (!type.isInteger() || Types.signed(type));
    return signed && stated.isSetMin() && stated.isSetMax()
        ? decoded(leaf.element(), type, stated.getMin(), stated.getMax())
        : Optional.empty();
  }

  private static Optional<Values> decoded(
      SchemaElement element, DataType type, byte[] min, byte[] max) {
    boolean strings = element.getType() == Type.BYTE_ARRAY;
    int width =
        switch (element.getType()) {
          case INT32, FLOAT -> Integer.BYTES;
          case INT64, DOUBLE -> Long.BYTES;
          default -> element.getType_length();
        };
    ByteBuffer both =
        ByteBuffer.allocate(min.length + max.length + 2 * Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    for (byte[] bound : List.of(min, max)) {
      if (strings) {
        both.putInt(bound.length);
      } else if (bound.length != width) {
        return Optional.empty();
      }
      both.put(bound);
    }
    if (type.widthBytes() < Integer.BYTES
        && !strings
        && !(fits(both.getInt(0), type) && fits(both.getInt(4), type))) {
      return Optional.empty();
    }
    if (type.isFloat() && !widenZeros(both, width)) {
      return Optional.empty();
    }
    PlainDecoder decoder = new PlainDecoder(element, type, both.array(), 0, both.position());
    try {
      return Optional.of(ScratchArrays.unlent(() -> decoder.read(2, false)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // a local time that its zone skips
    }
  }

  /** Whether a bound is a value of an integer type of 8 or 16 bits. */
  private static boolean fits(int bound, DataType type) {
    int count = 1 << 8 * type.widthBytes();
    int min = Types.signed(type) ? -count / 2 : 0;
    return bound >= min && bound < min + count;
  }

  /** A bound of zero stands for both zeros. False if a bound is NaN. */
  private static boolean widenZeros(ByteBuffer both, int width) {
    for (int at = 0; at <= width; at += width) {
      double bound = width == Float.BYTES ? both.getFloat(at) : both.getDouble(at);
      if (Double.isNaN(bound)) {
        return false;
      }
      if (bound == 0) {
        both.put(at + width - 1, at == 0 ? Byte.MIN_VALUE : 0);
      }
    }
    return true;
  }
}
