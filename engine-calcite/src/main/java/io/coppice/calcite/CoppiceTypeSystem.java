package io.coppice.calcite;

import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rel.type.RelDataTypeSystemImpl;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * A type system in which all of Coppice's numbers fit, and timestamps have up to nine digits.
 * Calcite's own has decimals of 19 digits, sums integers in their own type and averages without
 * more fractional digits.
 *
 * <p>A URL names it as {@code typeSystem=io.coppice.calcite.CoppiceTypeSystem}.
 */
public final class CoppiceTypeSystem extends RelDataTypeSystemImpl {
  /** The digits of the largest UInt256. */
  private static final int MAX_DIGITS = 78;

  private static final int MAX_SCALE = 76;
  private static final int AVERAGE_DIGITS = 6;

  /** Calcite makes the type system by its class name. */
  public CoppiceTypeSystem() {}

  @Override
  public int getMaxPrecision(SqlTypeName type) {
    return switch (type) {
      case DECIMAL -> MAX_DIGITS;
      case TIMESTAMP, TIMESTAMP_WITH_LOCAL_TIME_ZONE -> WideTime.NANOS_DIGITS;
      default -> super.getMaxPrecision(type);
    };
  }

  @Override
  public int getMaxScale(SqlTypeName type) {
    return type == SqlTypeName.DECIMAL ? MAX_SCALE : super.getMaxScale(type);
  }

  @Override
  public RelDataType deriveSumType(RelDataTypeFactory types, RelDataType argument) {
    return SqlTypeUtil.isIntType(argument)
        ? types.createTypeWithNullability(
            types.createSqlType(SqlTypeName.BIGINT), argument.isNullable())
        : super.deriveSumType(types, argument);
  }

  @Override
  public RelDataType deriveAvgAggType(RelDataTypeFactory types, RelDataType argument) {
    if (!SqlTypeUtil.isExactNumeric(argument)) {
      return argument;
    }
    // Calcite casts sums and squares to this type, so it gets all digits.
    int scale =
        argument.getScale() + Math.min(AVERAGE_DIGITS, MAX_DIGITS - argument.getPrecision());
    return types.createTypeWithNullability(
        types.createSqlType(SqlTypeName.DECIMAL, MAX_DIGITS, Math.min(MAX_SCALE, scale)),
        argument.isNullable());
  }

  @Override
  public RelDataType deriveCovarType(
      RelDataTypeFactory types, RelDataType first, RelDataType second) {
    return SqlTypeUtil.isExactNumeric(first) && SqlTypeUtil.isExactNumeric(second)
        ? deriveAvgAggType(types, first.getScale() < second.getScale() ? second : first)
        : types.createTypeWithNullability(
            SqlTypeUtil.isApproximateNumeric(first) ? first : second, first.isNullable());
  }
}
