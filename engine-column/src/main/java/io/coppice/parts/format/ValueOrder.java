package io.coppice.parts.format;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import java.util.function.Predicate;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;

/**
 * The order of {@link TypeOperators} for indexes: the places of NULL and NaN are fixed when it is
 * made, and any vector may hold NULL. Immutable.
 */
public final class ValueOrder {
  /** Where NULL and NaN stand, at any depth; one NaN is as another, and NaN is beyond no NULL. */
  public enum Missing {
    /** Numbers, then NaN, then NULL: as for indexes. */
    GREATEST,
    /** NULL, then NaN, then numbers. */
    LEAST,
    /** NULL, then numbers, then NaN: as single values are compared. */
    NULL_LEAST
  }

  private final TypeOperators operators;
  private final Representation representation;
  private final int width;
  private final int nullSign;
  private final int nanSign;

  private ValueOrder(TypeOperators operators, Missing missing) {
    this.operators = operators;
    this.representation = operators.representation();
    this.width = operators.widthBytes();
    this.nullSign = missing == Missing.GREATEST ? 1 : -1;
    this.nanSign = missing == Missing.LEAST ? -1 : 1;
  }

  /** The order in which NULL and NaN are {@link Missing#GREATEST}. */
  public static ValueOrder of(DataType type) {
    return of(type, Missing.GREATEST);
  }

  /** The order of the values of {@code type}, whether or not they may be NULL. */
  public static ValueOrder of(DataType given, Missing missing) {
    return new ValueOrder(TypeOperators.of(given), missing);
  }

  /** Whether there are floats, at any depth, among which NaN compares with nothing. */
  public boolean floating() {
    return anyDepth(operators, each -> each.representation() == Representation.FLOAT);
  }

  /** Whether there may be NULLs, at any depth. */
  public boolean nullable() {
    return anyDepth(operators, TypeOperators::nullable);
  }

  /** Whether there are arrays or maps, at any depth. */
  public boolean lists() {
    return anyDepth(operators, each -> each.representation() == Representation.LIST);
  }

  private static boolean anyDepth(TypeOperators operators, Predicate<TypeOperators> test) {
    return test.test(operators)
        || operators.children().stream().anyMatch(child -> anyDepth(child, test));
  }

  /** Whether the slot of the row holds a NaN; false for all that are no floats. */
  public boolean isNaN(FieldVector vector, int row) {
    return representation == Representation.FLOAT
        && operators.sortKey(vector, checked(vector, row)) == Long.MAX_VALUE;
  }

  private static int checked(FieldVector vector, int row) {
    if (vector instanceof BaseFixedWidthVector && (row < 0 || row >= vector.getValueCount())) {
      throw new IllegalArgumentException("row " + row);
    }
    return row;
  }

  /** Where the value of a row lies. */
  public static long address(FieldVector vector, int row) {
    BaseFixedWidthVector fixed = (BaseFixedWidthVector) vector;
    return fixed.getDataBuffer().memoryAddress()
        + (long) checked(vector, row) * fixed.getTypeWidth();
  }

  /** A value of at most 8 bytes as 64 bits, extended as its type says. */
  public long number(FieldVector vector, int row) {
    if (vector instanceof BitVector) {
      return BitVectorHelper.get(vector.getDataBuffer(), row);
    }
    long at = address(vector, row);
    boolean signed = representation == Representation.SIGNED;
    return switch (width) {
      case 1 -> signed ? Memory.getByte(at) : Memory.getByte(at) & 0xffL;
      case 2 -> signed ? Memory.getShort(at) : Memory.getShort(at) & 0xffffL;
      case 4 -> signed ? Memory.getInt(at) : Memory.getInt(at) & 0xffffffffL;
      default -> Memory.getLong(at);
    };
  }

  /** Whether values are numbers of at most 8 bytes, for which {@link #orderedNumber} holds. */
  public boolean integers() {
    return representation == Representation.SIGNED
        || representation == Representation.UNSIGNED
        || representation == Representation.BIT;
  }

  /** The number of the row's slot as a long whose signed order is that of the values. */
  public long orderedNumber(FieldVector vector, int row) {
    return number(vector, row) ^ (representation == Representation.UNSIGNED ? Long.MIN_VALUE : 0);
  }

  /** Negative, zero or positive as row {@code i} of {@code a} is less, equal or greater. */
  public int compare(FieldVector a, int i, FieldVector b, int j) {
    boolean leftNull = representation == Representation.NONE || a.isNull(i);
    boolean rightNull = representation == Representation.NONE || b.isNull(j);
    if (leftNull || rightNull) {
      return nullSign * Integer.signum(Boolean.compare(leftNull, rightNull));
    }
    return operators.compare(a, checked(a, i), b, checked(b, j), nullSign, nanSign);
  }
}
