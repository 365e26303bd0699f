package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ValueTexts;
import io.coppice.language.type.DataType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarBinaryVector;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.apache.spark.sql.vectorized.ColumnarMap;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Shows the vectors of one ClickHouse type as Spark columns of its {@link SparkTypes type}, without
 * a copy. Each layout has a class of its own, so that Spark's generated loops inline its getter.
 * Spark asks only for rows of the batch, so no bounds are checked.
 */
final class ColumnViews {
  private final DataType type;
  private final org.apache.spark.sql.types.DataType spark;

  private ColumnViews(DataType type) {
    this.type = type;
    this.spark = SparkTypes.of(type);
  }

  /** What makes the view of each batch. It is confined to one thread. */
  static Function<FieldVector, ColumnVector> of(DataType type) {
    return new ColumnViews(type.bare()).view();
  }

  private Function<FieldVector, ColumnVector> view() {
    boolean text = spark.equals(DataTypes.StringType);
    List<DataType> inner = type.children();
    return switch (type.kind()) {
      case BOOL, INT8, INT16, INT32, INT64, FLOAT32, FLOAT64, DATE, DATE32, INTERVAL ->
          this::asStored;
      case UINT8, UINT16, BFLOAT16 -> this::widened;
      case UINT32 -> vector -> unsignedInts(vector, 1);
      case UINT64 -> this::unsignedLongs;
      case INT128, INT256, UINT128, UINT256, UUID, IPV4, IPV6, OPAQUE -> printed();
      case VARIANT, DYNAMIC, JSON -> printed();
      case DECIMAL ->
          text
              ? printed()
              : type.widthBytes() <= Long.BYTES ? this::smallDecimals : this::largeDecimals;
      case STRING, AGGREGATE -> this::strings;
      case FIXED_STRING -> this::fixedStrings;
      case ENUM -> names((DataType.EnumType) type);
      case DATE_TIME -> vector -> unsignedInts(vector, 1_000_000);
      case TIME -> this::seconds;
      case DATE_TIME64, TIME64 -> text ? printed() : micros(type.scale());
      case NOTHING -> vector -> new BorrowedVector(spark, vector);
      case ARRAY -> arrays(of(inner.get(0)));
      case MAP -> maps(of(inner.get(0)), of(inner.get(1)));
      case TUPLE -> tuples(inner.stream().map(ColumnViews::of).toList());
      case NULLABLE, LOW_CARDINALITY, ALIAS -> of(type);
    };
  }

  /** Types whose bytes are Spark's. */
  private ColumnVector asStored(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public boolean getBoolean(int row) {
        return bit(data, row);
      }

      @Override
      public byte getByte(int row) {
        return Platform.getByte(null, data + row);
      }

      @Override
      public short getShort(int row) {
        return Platform.getShort(null, data + 2L * row);
      }

      @Override
      public int getInt(int row) {
        return Platform.getInt(null, data + 4L * row);
      }

      @Override
      public long getLong(int row) {
        return Platform.getLong(null, data + 8L * row);
      }

      @Override
      public float getFloat(int row) {
        return Float.intBitsToFloat(getInt(row));
      }

      @Override
      public double getDouble(int row) {
        return Double.longBitsToDouble(getLong(row));
      }
    };
  }

  /** UInt8 as short, UInt16 as int and BFloat16 as float. */
  private ColumnVector widened(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public short getShort(int row) {
        return (short) (Platform.getByte(null, data + row) & 0xFF);
      }

      @Override
      public int getInt(int row) {
        return Platform.getShort(null, data + 2L * row) & 0xFFFF;
      }

      @Override
      public float getFloat(int row) {
        return Float.intBitsToFloat(getInt(row) << 16);
      }
    };
  }

  private ColumnVector unsignedInts(FieldVector vector, long factor) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public long getLong(int row) {
        return Integer.toUnsignedLong(Platform.getInt(null, data + 4L * row)) * factor;
      }
    };
  }

  private ColumnVector seconds(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public long getLong(int row) {
        return Platform.getInt(null, data + 4L * row) * 1_000_000L;
      }
    };
  }

  private Function<FieldVector, ColumnVector> micros(int scale) {
    long factor = BigInteger.TEN.pow(SparkTypes.MICROS_SCALE - scale).longValue();
    return vector -> {
      long data = vector.getDataBuffer().memoryAddress();
      return new BorrowedVector(spark, vector) {
        @Override
        public long getLong(int row) {
          return Math.multiplyExact(Platform.getLong(null, data + 8L * row), factor);
        }
      };
    };
  }

  private ColumnVector unsignedLongs(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public Decimal getDecimal(int row, int precision, int scale) {
        return isNullAt(row)
            ? null
            : decimal(0, Platform.getLong(null, data + 8L * row), precision, scale);
      }
    };
  }

  private ColumnVector smallDecimals(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public Decimal getDecimal(int row, int precision, int scale) {
        return isNullAt(row)
            ? null
            : Decimal.createUnsafe(Platform.getLong(null, data + 16L * row), precision, scale);
      }
    };
  }

  private ColumnVector largeDecimals(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public Decimal getDecimal(int row, int precision, int scale) {
        long at = data + 16L * row;
        return isNullAt(row)
            ? null
            : decimal(Platform.getLong(null, at + 8), Platform.getLong(null, at), precision, scale);
      }
    };
  }

  private static Decimal decimal(long high, long low, int precision, int scale) {
    if (high == low >> 63) {
      return Decimal.apply(low, precision, scale);
    }
    BigInteger unscaled =
        new BigInteger(ByteBuffer.allocate(16).putLong(high).putLong(low).array());
    return Decimal.apply(new BigDecimal(unscaled, scale), precision, scale);
  }

  private ColumnVector strings(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    long offsets = vector.getOffsetBuffer().memoryAddress();
    return new BorrowedVector(spark, vector) {
      @Override
      public UTF8String getUTF8String(int row) {
        int start = start(offsets, row);
        return isNullAt(row)
            ? null
            : UTF8String.fromAddress(null, data + start, start(offsets, row + 1) - start);
      }

      @Override
      public byte[] getBinary(int row) {
        return isNullAt(row) ? null : getUTF8String(row).getBytes();
      }
    };
  }

  private static int start(long offsets, int row) {
    return Platform.getInt(null, offsets + 4L * row);
  }

  private ColumnVector fixedStrings(FieldVector vector) {
    long data = vector.getDataBuffer().memoryAddress();
    int width = type.widthBytes();
    return new BorrowedVector(spark, vector) {
      @Override
      public UTF8String getUTF8String(int row) {
        return isNullAt(row)
            ? null
            : UTF8String.fromAddress(null, data + (long) width * row, width);
      }
    };
  }

  private Function<FieldVector, ColumnVector> names(DataType.EnumType enumeration) {
    boolean narrow = enumeration.widthBytes() == 1;
    int mask = narrow ? 0xFF : 0xFFFF;
    UTF8String[] names = new UTF8String[mask + 1];
    for (DataType.EnumType.Entry entry : enumeration.entries()) {
      names[entry.value() & mask] = UTF8String.fromBytes(ValueTexts.encode(entry.name()));
    }
    return vector -> {
      long data = vector.getDataBuffer().memoryAddress();
      return new BorrowedVector(spark, vector) {
        @Override
        public UTF8String getUTF8String(int row) {
          if (isNullAt(row)) {
            return null;
          }
          int number =
              narrow
                  ? Platform.getByte(null, data + row)
                  : Platform.getShort(null, data + 2L * row);
          if (names[number & mask] == null) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
                "column %s has the number %d, which is not a value of its Enum type; add a name"
                    + " for that number to the type with ALTER TABLE … MODIFY COLUMN",
                vector.getName(),
                number);
          }
          return names[number & mask];
        }
      };
    };
  }

  /** Types that Spark lacks, as their text. */
  private Function<FieldVector, ColumnVector> printed() {
    ValueTexts texts = ValueTexts.of(type);
    boolean emptyIsNull = type.isVariantOrDynamic();
    return vector ->
        new BorrowedVector(spark, vector) {
          @Override
          public boolean isNullAt(int row) {
            return emptyIsNull
                ? ((VarBinaryVector) vector).getValueLength(row) == 0
                : super.isNullAt(row);
          }

          @Override
          public int numNulls() {
            return emptyIsNull
                ? (int) IntStream.range(0, vector.getValueCount()).filter(this::isNullAt).count()
                : super.numNulls();
          }

          @Override
          public boolean hasNull() {
            return numNulls() > 0;
          }

          @Override
          public UTF8String getUTF8String(int row) {
            if (isNullAt(row)) {
              return null;
            }
            return UTF8String.fromBytes(texts.get(vector, row));
          }
        };
  }

  private Function<FieldVector, ColumnVector> arrays(Function<FieldVector, ColumnVector> element) {
    return vector -> {
      long offsets = vector.getOffsetBuffer().memoryAddress();
      ColumnVector elements = element.apply(vector.getChildrenFromFields().get(0));
      return new BorrowedVector(spark, vector) {
        @Override
        public ColumnarArray getArray(int row) {
          int start = start(offsets, row);
          return new ColumnarArray(elements, start, start(offsets, row + 1) - start);
        }
      };
    };
  }

  private Function<FieldVector, ColumnVector> maps(
      Function<FieldVector, ColumnVector> key, Function<FieldVector, ColumnVector> value) {
    return vector -> {
      long offsets = vector.getOffsetBuffer().memoryAddress();
      List<FieldVector> pair = vector.getChildrenFromFields().get(0).getChildrenFromFields();
      ColumnVector keys = key.apply(pair.get(0));
      ColumnVector values = value.apply(pair.get(1));
      return new BorrowedVector(spark, vector) {
        @Override
        public ColumnarMap getMap(int row) {
          int start = start(offsets, row);
          return new ColumnarMap(keys, values, start, start(offsets, row + 1) - start);
        }
      };
    };
  }

  private Function<FieldVector, ColumnVector> tuples(
      List<Function<FieldVector, ColumnVector>> elements) {
    return vector -> {
      List<ColumnVector> children = new ArrayList<>();
      for (FieldVector child : vector.getChildrenFromFields()) {
        children.add(elements.get(children.size()).apply(child));
      }
      return new BorrowedVector(spark, vector) {
        @Override
        public ColumnVector getChild(int index) {
          return children.get(index);
        }
      };
    };
  }
}
