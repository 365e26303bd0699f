package io.coppice.parts.aggregate.values;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;

/** The questions that aggregation asks about types. Stateless. */
public final class TypePredicates {
  private TypePredicates() {}

  /** Whether a column of the type holds integers of up to 64 bits, whatever they mean. */
  public static boolean heldAsLongs(DataType type) {
    DataType bare = type.bare();
    return bare.widthBytes() > 0
        && bare.widthBytes() <= Long.BYTES
        && !bare.isFloat()
        && !bare.isTuple()
        && bare != PlainType.NOTHING
        && !Types.bytes(bare);
  }

  /** The type without LowCardinality at any depth. */
  public static DataType withoutDictionaries(DataType type) {
    return type.isLowCardinality()
        ? type.children().get(0)
        : type.isContainer() ? type.mapChildren(TypePredicates::withoutDictionaries) : type;
  }

  /** The type with NULL, if it can have NULL. */
  public static DataType nullable(DataType type) {
    return type.nullable() || type.isContainer() || type.isVariantOrDynamic()
        ? type
        : new NullableType(type);
  }

  /** Whether a value is an integer of up to eight bytes, as it lies in its vector. */
  public static boolean whole(DataType type) {
    int width = type.widthBytes();
    return width > 0 && width <= 8 && !type.isFloat() && !type.isDecimal() && !type.isFixedString();
  }

  /** Refuses a type whose values {@link RowHashes} and {@link ArrayElement} cannot serialize. */
  public static void requireSerializable(DataType type) {
    boolean unknown =
        type.contains(
            inner ->
                switch (inner.structure()) {
                  case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, ARRAY, TUPLE, MAP, ALIAS ->
                      false;
                  case VARIANT, DYNAMIC, JSON ->
                      false; // as strings, which is why such states are not stored
                  case OPAQUE -> true;
                });
    if (unknown) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "an aggregate function cannot keep values of %s, because that type is not supported; aggregate a column of another type",
          type.text());
    }
  }

  /** Whether an integer has a sign. */
  public static boolean signed(DataType type) {
    if (type instanceof PlainType plain) {
      return plain.signed() || plain == PlainType.DATE32 || plain == PlainType.TIME;
    }
    return !type.isDateTime();
  }

  /** Integers of up to eight bytes, and Bool. */
  public static boolean integer(DataType type) {
    return type.isIntegerOrBool() && !type.isWideInteger();
  }
}
