package io.coppice.spark;

import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.apache.spark.sql.vectorized.ColumnarMap;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * A Spark column over an Arrow vector that a scan owns, valid until the scan's next batch. It knows
 * the NULLs, and a subclass overrides the getter of its type.
 */
class BorrowedVector extends ColumnVector {
  private final int nullCount;
  private final boolean allNull;
  private final long validity;

  BorrowedVector(DataType type, FieldVector vector) {
    super(type);
    allNull = vector instanceof NullVector;
    nullCount = vector.getField().isNullable() ? vector.getNullCount() : 0;
    validity = nullCount == 0 || allNull ? 0 : vector.getValidityBuffer().memoryAddress();
  }

  @Override
  public boolean hasNull() {
    return nullCount > 0;
  }

  @Override
  public int numNulls() {
    return nullCount;
  }

  @Override
  public boolean isNullAt(int row) {
    return nullCount > 0 && (allNull || !bit(validity, row));
  }

  static boolean bit(long address, int index) {
    return (Platform.getByte(null, address + (index >>> 3)) >> (index & 7) & 1) != 0;
  }

  @Override
  public final void close() {}

  private UnsupportedOperationException otherType() {
    return new UnsupportedOperationException("the column has type " + type.sql());
  }

  @Override
  public boolean getBoolean(int row) {
    throw otherType();
  }

  @Override
  public byte getByte(int row) {
    throw otherType();
  }

  @Override
  public short getShort(int row) {
    throw otherType();
  }

  @Override
  public int getInt(int row) {
    throw otherType();
  }

  @Override
  public long getLong(int row) {
    throw otherType();
  }

  @Override
  public float getFloat(int row) {
    throw otherType();
  }

  @Override
  public double getDouble(int row) {
    throw otherType();
  }

  @Override
  public Decimal getDecimal(int row, int precision, int scale) {
    throw otherType();
  }

  @Override
  public UTF8String getUTF8String(int row) {
    throw otherType();
  }

  @Override
  public byte[] getBinary(int row) {
    throw otherType();
  }

  @Override
  public ColumnarArray getArray(int row) {
    throw otherType();
  }

  @Override
  public ColumnarMap getMap(int row) {
    throw otherType();
  }

  @Override
  public ColumnVector getChild(int index) {
    throw otherType();
  }
}
