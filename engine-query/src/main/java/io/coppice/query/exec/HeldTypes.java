package io.coppice.query.exec;

import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;

/**
 * The types in which operators hold rows off the heap. Arrow gives every Decimal 16 bytes, so a
 * narrower one is held as the integer of its own width, which has the same order. Stateless.
 */
final class HeldTypes {
  private HeldTypes() {}

  /** The type in which values of a type are held; the same object unless that is narrower. */
  static DataType of(DataType type) {
    DataType bare = type.bare();
    if (!bare.isDecimal() || bare.widthBytes() > Long.BYTES) {
      return type;
    }
    DataType integer = Types.integerOf(true, bare.widthBytes());
    return type.withoutLowCardinality().nullable() ? new DataType.NullableType(integer) : integer;
  }

  /** A column of a type as it is held. */
  static BatchColumn narrow(BatchColumn column, DataType type) {
    return as(column, type, of(type));
  }

  /** A column that was held, as its own type again. */
  static BatchColumn restore(BatchColumn held, DataType type) {
    return as(held, of(type), type);
  }

  private static BatchColumn as(BatchColumn column, DataType from, DataType to) {
    return from.equals(to) ? column : column.part(column.values(from), to, column.rows());
  }
}
