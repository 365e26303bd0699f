package io.coppice.parquet;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.EnumType;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.DateDayVector;
import org.apache.arrow.vector.Decimal256Vector;
import org.apache.arrow.vector.DecimalVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.FixedSizeBinaryVector;
import org.apache.arrow.vector.Float4Vector;
import org.apache.arrow.vector.Float8Vector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.SmallIntVector;
import org.apache.arrow.vector.TimeStampVector;
import org.apache.arrow.vector.TinyIntVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.UInt2Vector;
import org.apache.arrow.vector.UInt4Vector;
import org.apache.arrow.vector.UInt8Vector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.parquet.column.ColumnWriter;
import org.apache.parquet.io.api.Binary;

/** Writes the value of a row of a vector to a column. Confined to one thread. */
interface ValueGetter {
  void write(FieldVector vector, int row, ColumnWriter to, int repetition, int definition);

  /** For values of a type, as {@link ColumnSchema} writes it. */
  static ValueGetter of(DataType type) {
    int width = type.widthBytes();
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, INT128, INT256, INTERVAL, DATE, DATE32 -> ValueGetter::plain;
      case UINT8, UINT16, UINT32, UINT64, UINT128, UINT256, BOOL -> ValueGetter::plain;
      case FLOAT32, FLOAT64, STRING, FIXED_STRING, IPV4, IPV6 -> ValueGetter::plain;
      case VARIANT, DYNAMIC, JSON -> ValueGetter::plain; // the batches have their text
      case DECIMAL -> (v, row, to, r, d) -> to.write(decimal(v, row, width), r, d);
      case ENUM -> names((EnumType) type);
      case DATE_TIME ->
          (v, row, to, r, d) -> to.write((((UInt4Vector) v).get(row) & 0xFFFF_FFFFL) * 1000, r, d);
      case DATE_TIME64 -> time((DateTime64Type) type);
      case UUID ->
          (v, row, to, r, d) ->
              to.write(fixed(Uuids.swapped(((FixedSizeBinaryVector) v).get(row))), r, d);
      case TIME, TIME64 -> timeOfDay(type);
      case BFLOAT16, NOTHING, AGGREGATE, OPAQUE ->
          throw new AssertionError("no Parquet column holds " + type.text());
      case NULLABLE, LOW_CARDINALITY, ARRAY, TUPLE, MAP, ALIAS ->
          throw new AssertionError(type.text() + " is not a leaf");
    };
  }

  private static Binary fixed(byte[] bytes) {
    return Binary.fromConstantByteArray(bytes);
  }

  private static void plain(FieldVector vector, int row, ColumnWriter to, int r, int d) {
    if (vector instanceof VarCharVector v) {
      to.write(fixed(v.get(row)), r, d);
    } else if (vector instanceof FixedSizeBinaryVector v) {
      to.write(fixed(v.get(row)), r, d);
    } else if (vector instanceof BigIntVector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof UInt8Vector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof IntVector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof UInt4Vector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof UInt2Vector v) {
      to.write((int) v.get(row), r, d);
    } else if (vector instanceof UInt1Vector v) {
      to.write(v.get(row) & 0xFF, r, d);
    } else if (vector instanceof SmallIntVector v) {
      to.write((int) v.get(row), r, d);
    } else if (vector instanceof TinyIntVector v) {
      to.write((int) v.get(row), r, d);
    } else if (vector instanceof DateDayVector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof BitVector v) {
      to.write(v.get(row) == 1, r, d);
    } else if (vector instanceof Float4Vector v) {
      to.write(v.get(row), r, d);
    } else if (vector instanceof Float8Vector v) {
      to.write(v.get(row), r, d);
    } else {
      throw new AssertionError("a vector " + vector.getClass());
    }
  }

  private static ValueGetter names(EnumType type) {
    Map<Long, Binary> names = new HashMap<>();
    type.entries()
        .forEach(entry -> names.put((long) entry.value(), fixed(ByteText.bytes(entry.name()))));
    return (v, row, to, r, d) -> to.write(names.get(((BaseIntVector) v).getValueAsLong(row)), r, d);
  }

  private static ValueGetter time(DateTime64Type type) {
    int unit =
        switch (ColumnSchema.unit(type.scale())) {
          case MILLIS -> 3;
          case MICROS -> 6;
          case NANOS -> 9;
        };
    long factor = 1;
    for (int i = type.scale(); i < unit; i++) {
      factor *= 10;
    }
    long ticks = factor;
    return (v, row, to, r, d) -> {
      long value =
          v instanceof TimeStampVector stamps ? stamps.get(row) : ((BigIntVector) v).get(row);
      to.write(value * ticks, r, d);
    };
  }

  private static ValueGetter timeOfDay(DataType type) {
    long factor = (long) Math.pow(10, (type.scale() <= 6 ? 6 : 9) - type.scale());
    long day = 86_400 * (long) Math.pow(10, type.scale());
    return (v, row, to, r, d) -> {
      long ticks = ((BaseIntVector) v).getValueAsLong(row);
      if (ticks < 0 || ticks > day) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_TYPE,
            "column %s has a time outside of a day, which Parquet cannot store; convert the column to a String or a number",
            v.getName());
      }
      to.write(ticks * factor, r, d);
    };
  }

  /** The unscaled number, big-endian. */
  private static Binary decimal(FieldVector vector, int row, int width) {
    BigDecimal value =
        vector instanceof Decimal256Vector wide
            ? wide.getObject(row)
            : ((DecimalVector) vector).getObject(row);
    byte[] bytes = value.unscaledValue().toByteArray();
    byte[] all = new byte[width];
    java.util.Arrays.fill(all, value.signum() < 0 ? (byte) -1 : 0);
    System.arraycopy(bytes, 0, all, width - bytes.length, bytes.length);
    return fixed(all);
  }
}
