package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.state.StateLayout;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * The default value of a type: NULL, zero, the empty string or array, a tuple of defaults.
 *
 * <p>Stateless; any thread may call it.
 */
public final class Defaults {
  /** 1900-01-01, in days since 1970. */
  private static final int FIRST_DAY = -25_567;

  private final DataType type;
  private final boolean nullable;

  /** The defaults of the child vectors that have a value in every row. */
  private final List<Defaults> elements;

  private Defaults(DataType type, List<Defaults> elements) {
    this.type = type;
    this.nullable = type.nullable();
    this.elements = elements;
  }

  /** The default of a type. */
  public static Defaults of(DataType type) {
    return switch (type.structure()) {
      case ALIAS -> of(type.storage());
      case TUPLE -> new Defaults(type, type.children().stream().map(Defaults::of).toList());
      case SCALAR,
          AGGREGATE,
          NULLABLE,
          LOW_CARDINALITY,
          ARRAY,
          MAP,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          new Defaults(type, List.of());
    };
  }

  /** Whether row {@code row} holds the default value, bit for bit. */
  public boolean isDefault(FieldVector vector, int row) {
    if (vector.getField().isNullable() && vector.isNull(row)) {
      return true;
    }
    if (nullable) {
      return false;
    }
    if (vector instanceof BitVector) {
      return !Vectors.bit(Vectors.data(vector), row);
    }
    if (vector instanceof BaseFixedWidthVector fixed) {
      int width = fixed.getTypeWidth();
      return zeroValue(Vectors.data(vector) + (long) row * width, width);
    }
    if (vector instanceof BaseVariableWidthVector || vector instanceof ListVector) {
      long offsets = Vectors.offsets(vector) + row * 4L;
      return Memory.getInt(offsets) == Memory.getInt(offsets + 4);
    }
    if (vector instanceof StructVector struct) {
      List<FieldVector> children = struct.getChildrenFromFields();
      for (int i = 0; i < elements.size(); i++) {
        if (!elements.get(i).isDefault(children.get(i), row)) {
          return false;
        }
      }
      return true;
    }
    return vector instanceof NullVector;
  }

  /** How many of the rows {@code rows[0, count)} hold the default value. */
  int count(FieldVector vector, int[] rows, int count) {
    boolean plain = maySparse(type) && !vector.getField().isNullable();
    int found = 0;
    if (plain && vector instanceof BaseVariableWidthVector) {
      long offsets = Vectors.offsets(vector);
      for (int i = 0; i < count; i++) {
        long at = offsets + rows[i] * 4L;
        found += Memory.getInt(at) == Memory.getInt(at + 4) ? 1 : 0;
      }
    } else if (plain && vector instanceof BaseFixedWidthVector fixed && fixed.getTypeWidth() > 0) {
      int width = fixed.getTypeWidth();
      long data = Vectors.data(vector);
      for (int i = 0; i < count; i++) {
        found += zeroValue(data + (long) rows[i] * width, width) ? 1 : 0;
      }
    } else {
      for (int i = 0; i < count; i++) {
        found += isDefault(vector, rows[i]) ? 1 : 0;
      }
    }
    return found;
  }

  private static boolean zeroValue(long at, int width) {
    return switch (width) {
      case 1 -> Memory.getByte(at) == 0;
      case 2 -> Memory.getShort(at) == 0;
      case 4 -> Memory.getInt(at) == 0;
      case 8 -> Memory.getLong(at) == 0;
      default -> zero(at, width);
    };
  }

  private static boolean zero(long at, int width) {
    int i = 0;
    for (; width - i >= 8; i += 8) {
      if (Memory.getLong(at + i) != 0) {
        return false;
      }
    }
    for (; i < width; i++) {
      if (Memory.getByte(at + i) != 0) {
        return false;
      }
    }
    return true;
  }

  /** Puts the default value at row {@code at} of a vector being filled. */
  public void append(FieldVector vector, int at) {
    append(vector, at, 1);
  }

  /**
   * Puts {@code count} default values at rows [at, at + count) of a vector being filled. An Enum
   * gets the number 0, as in a sparse column; {@link #appendMissing} gives its default.
   */
  public void append(FieldVector vector, int at, int count) {
    Vectors.reserve(vector, at + count);
    if (vector instanceof NullVector) {
      return;
    }
    if (vector.getField().isNullable()) {
      Vectors.fillBits(vector.getValidityBuffer().memoryAddress(), at, at + count, !nullable);
    }
    if (vector instanceof BitVector) {
      Vectors.fillBits(Vectors.data(vector), at, at + count, false);
    } else if (vector instanceof BaseFixedWidthVector fixed) {
      int width = fixed.getTypeWidth();
      Memory.fill(Vectors.data(vector) + (long) at * width, (long) count * width, (byte) 0);
    } else if (type instanceof AggregateType aggregate) {
      appendStates(aggregate, (BaseVariableWidthVector) vector, at, count);
    } else if (vector instanceof BaseVariableWidthVector || vector instanceof ListVector) {
      long offsets = Vectors.offsets(vector);
      int end = at == 0 ? 0 : Memory.getInt(offsets + at * 4L);
      for (int row = at; row <= at + count; row++) {
        Memory.putInt(offsets + row * 4L, end);
      }
    } else if (vector instanceof StructVector struct) {
      List<FieldVector> children = struct.getChildrenFromFields();
      for (int i = 0; i < elements.size(); i++) {
        elements.get(i).append(children.get(i), at, count);
      }
    }
  }

  /** States of no rows, which have bytes like others. */
  private static void appendStates(
      AggregateType type, BaseVariableWidthVector vector, int at, int count) {
    byte[] empty = StateLayout.require(type).empty();
    long end = at == 0 ? 0 : Memory.getInt(Vectors.offsets(vector) + at * 4L);
    Vectors.reserveBytes(vector, end + (long) count * empty.length, vector.getName());
    long offsets = Vectors.offsets(vector);
    Memory.putInt(offsets + at * 4L, (int) end);
    for (int row = at; row < at + count; row++) {
      Memory.copy(empty, 0, Vectors.data(vector) + end, empty.length);
      end += empty.length;
      Memory.putInt(offsets + (row + 1) * 4L, (int) end);
    }
  }

  /**
   * Puts the value of a row that has none at rows [at, at + count): as {@link #append}, but an Enum
   * gets its least element.
   */
  public void appendMissing(FieldVector vector, int at, int count) {
    append(vector, at, count);
    if (type instanceof EnumType e) {
      putFirst(e, vector, at, count);
    } else if (!elements.isEmpty()) {
      List<FieldVector> children = ((StructVector) vector).getChildrenFromFields();
      for (int i = 0; i < elements.size(); i++) {
        elements.get(i).appendMissing(children.get(i), at, count);
      }
    }
  }

  /**
   * Puts what ClickHouse has for a column that an INSERT or a part does not have at all at rows
   * [at, at + count): as {@link #appendMissing}, but 1900-01-01 for Date32.
   */
  public void appendAbsent(FieldVector vector, int at, int count) {
    appendMissing(vector, at, count);
    if (type == PlainType.DATE32) {
      for (int row = at; row < at + count; row++) {
        Memory.putInt(Vectors.data(vector) + row * 4L, FIRST_DAY);
      }
    } else if (!elements.isEmpty()) {
      List<FieldVector> children = ((StructVector) vector).getChildrenFromFields();
      for (int i = 0; i < elements.size(); i++) {
        elements.get(i).appendAbsent(children.get(i), at, count);
      }
    }
  }

  private static void putFirst(EnumType type, FieldVector vector, int at, int count) {
    int first = type.entries().get(0).value();
    for (int row = at; row < at + count; row++) {
      if (type.widthBytes() == 1) {
        Memory.putByte(Vectors.data(vector) + row, (byte) first);
      } else {
        Memory.putShort(Vectors.data(vector) + row * 2L, (short) first);
      }
    }
  }

  /** Whether columns of the type may be stored sparse; tuples decide per element. */
  public static boolean maySparse(DataType type) {
    return switch (type.structure()) {
      case SCALAR, OPAQUE -> true;
      case ALIAS -> maySparse(type.storage());
      case AGGREGATE, NULLABLE, LOW_CARDINALITY, ARRAY, TUPLE, MAP, VARIANT, DYNAMIC, JSON -> false;
    };
  }
}
