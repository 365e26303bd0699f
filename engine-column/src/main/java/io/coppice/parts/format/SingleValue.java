package io.coppice.parts.format;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.ValueInput;
import io.coppice.parts.dynamic.ValueType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * One value of a type in ClickHouse's binary form for single values, to and from a row of an Arrow
 * vector. Primary keys, partition.dat, minmax files and minmax indexes are made of it.
 *
 * <pre>
 *   numbers, dates, times, enums, decimals, UUID, IPv4, IPv6, FixedString   as in a .bin file
 *   Bool             1 byte, 0 or 1
 *   String           size (variable length), bytes
 *   Nullable(T)      1 byte, 1 for NULL; the value only if it is 0
 *   LowCardinality   as the type inside
 *   Array, Map       count (variable length), elements (keys and values in turn)
 *   Tuple            elements
 *   Variant, Dynamic, JSON   as in RowBinary
 * </pre>
 *
 * <p>OfAny to a vector of the type's Arrow mapping; confined to one thread; borrows the vector.
 * Reading sets the row and grows the vector; the caller sets the value count. Writing takes what
 * the row's slot holds; only Nullable looks whether it is NULL. Faults are those of {@link
 * ByteReader}, and INCORRECT_DATA for a flag that is neither 0 nor 1.
 */
public abstract class SingleValue {
  private SingleValue() {}

  /** Reads a value from {@code in} into row {@code row}. Rows are read in ascending order. */
  public abstract void read(ByteReader in, int row);

  /**
   * Reads the first rows at once, if the vector has their bytes as they are. Returns their number,
   * which may be 0.
   */
  @Internal
  public int copyRows(ByteReader in, int maxRows) {
    return 0;
  }

  /** Appends the value of row {@code row} to {@code out}. */
  public abstract void write(ByteWriter out, int row);

  /**
   * The form of {@code type}, bound to {@code vector}.
   *
   * @throws EngineException NOT_IMPLEMENTED for types known by name only
   * @throws IllegalArgumentException if the vector is not of the type's mapping
   */
  public static SingleValue of(DataType type, FieldVector vector) {
    check(type, vector);
    DataType plain = type.withoutLowCardinality();
    return vector instanceof BaseFixedWidthVector fixed
            && !plain.nullable()
            && plain != PlainType.BOOL
        ? new OfFixed(fixed, plain.widthBytes(), plain.isDecimal())
        : new OfAny(plain, vector);
  }

  private static void check(DataType declared, FieldVector vector) {
    DataType type = declared.bare();
    if (type == PlainType.NOTHING && declared.nullable()) {
      return;
    }
    boolean fits =
        switch (type.structure()) {
          case ARRAY, MAP -> vector instanceof ListVector;
          case TUPLE ->
              vector instanceof StructVector struct && struct.size() == type.children().size();
          case VARIANT, DYNAMIC, JSON -> vector instanceof BaseVariableWidthVector;
          case SCALAR -> fitsScalar(type, vector);
          case AGGREGATE, OPAQUE, ALIAS, LOW_CARDINALITY, NULLABLE -> throw unsupported(type);
        };
    Check.argument(fits, "%s in a %s", type, vector.getClass().getSimpleName());
    List<DataType> children =
        type instanceof MapType map
            ? List.of(map.entry())
            : type.isContainer() ? type.children() : List.of();
    for (int i = 0; i < children.size(); i++) {
      check(children.get(i), vector.getChildrenFromFields().get(i));
    }
  }

  private static boolean fitsScalar(DataType type, FieldVector vector) {
    if (type == PlainType.STRING || type == PlainType.BOOL) {
      return type == PlainType.BOOL
          ? vector instanceof BitVector
          : vector instanceof BaseVariableWidthVector;
    }
    if (type.widthBytes() == 0) {
      throw unsupported(type);
    }
    return vector instanceof BaseFixedWidthVector fixed
        && type.widthBytes() <= fixed.getTypeWidth();
  }

  private static EngineException unsupported(DataType type) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "a key or a minmax index cannot store values of type %s; use a column or an"
            + " expression of another type in that key or index",
        type.text());
  }

  /**
   * {@link BinaryValues} fills a vector by address. This class keeps Arrow's own counts with it.
   */
  private static final class OfAny extends SingleValue {
    private final BinaryValues values;
    private final FieldVector vector;
    private final boolean nullable;
    private final boolean alwaysNull;
    private ByteReader reader;
    private ValueInput input;

    OfAny(DataType type, FieldVector vector) {
      this.values = new BinaryValues(ValueType.of(type));
      this.vector = vector;
      this.nullable = type.nullable();
      this.alwaysNull = type.withoutNullable() == PlainType.NOTHING;
    }

    @Override
    public void read(ByteReader in, int row) {
      if (in != reader) {
        reader = in;
        input = ValueInput.of(in);
      }
      if (alwaysNull && in.peek() == 0) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s holds a value of type Nothing, which cannot be stored; the file is damaged, so restore the part from a replica or a backup",
            in.name());
      }
      fillSkippedRows(vector, row);
      try {
        values.read(input, vector, row);
      } catch (IOException e) {
        throw new UncheckedIOException("bytes in memory", e);
      }
      markFilled(vector, nullable, row, row + 1);
    }

    private static void fillSkippedRows(FieldVector vector, int row) {
      if (vector instanceof BaseVariableWidthVector strings && strings.getLastSet() < row - 1) {
        strings.fillEmpties(row);
      } else if (vector instanceof ListVector list && list.getLastSet() < row - 1) {
        list.startNewValue(row);
      } else if (vector instanceof StructVector struct) {
        Vectors.reserve(struct, row + 1);
        struct.getChildrenFromFields().forEach(child -> fillSkippedRows(child, row));
      }
    }

    private static void markFilled(FieldVector vector, boolean nullable, int from, int to) {
      for (int row = from; row < to && !nullable && !(vector instanceof NullVector); row++) {
        BitVectorHelper.setBit(vector.getValidityBuffer(), row);
      }
      if (vector instanceof BaseVariableWidthVector strings) {
        strings.setLastSet(to - 1);
      } else if (vector instanceof ListVector list && from < to) {
        list.setLastSet(to - 1);
        FieldVector elements = list.getDataVector();
        markFilled(
            elements,
            elements.getField().isNullable(),
            list.getElementStartIndex(from),
            list.getElementEndIndex(to - 1));
      } else if (vector instanceof StructVector struct) {
        for (FieldVector child : struct.getChildrenFromFields()) {
          markFilled(child, child.getField().isNullable(), from, to);
        }
      }
    }

    @Override
    public void write(ByteWriter out, int row) {
      if (!alwaysNull && !(vector instanceof StructVector)) {
        checkRow(vector, row);
      }
      values.write(vector, row, out);
    }
  }

  /** Each scan decodes its primary indexes, and this reads a number three times as fast. */
  private static final class OfFixed extends SingleValue {
    private final BaseFixedWidthVector vector;
    private final int width;
    private final int vectorWidth;
    private final boolean signed;
    private final byte[] buffer;

    OfFixed(BaseFixedWidthVector vector, int width, boolean signed) {
      this.vector = vector;
      this.width = width;
      this.vectorWidth = vector.getTypeWidth();
      this.signed = signed;
      this.buffer = new byte[vectorWidth];
    }

    @Override
    public void read(ByteReader in, int row) {
      in.read(buffer, 0, width);
      if (width < vectorWidth) {
        byte fill = signed && buffer[width - 1] < 0 ? (byte) -1 : 0;
        Arrays.fill(buffer, width, vectorWidth, fill);
      }
      while (row >= vector.getValueCapacity()) {
        vector.reAlloc();
      }
      long address = vector.getDataBuffer().memoryAddress() + (long) row * vectorWidth;
      Memory.copy(buffer, 0, address, vectorWidth);
      BitVectorHelper.setBit(vector.getValidityBuffer(), row);
    }

    @Override
    public int copyRows(ByteReader in, int maxRows) {
      int rows = width == vectorWidth ? Math.min(maxRows, in.remaining() / width) : 0;
      if (rows > 0) {
        vector.allocateNew(rows);
        Memory.copy(
            in.bytes(rows * width), 0, vector.getDataBuffer().memoryAddress(), rows * width);
        vector.getValidityBuffer().setOne(0L, (rows + 7L) / 8);
      }
      return rows;
    }

    @Override
    public void write(ByteWriter out, int row) {
      checkRow(vector, row);
      out.bytes(vector.getDataBuffer().memoryAddress() + (long) row * vectorWidth, width);
    }
  }

  private static void checkRow(FieldVector vector, int row) {
    Check.argument(0 <= row && row < vector.getValueCount(), "row %d", row);
  }
}
