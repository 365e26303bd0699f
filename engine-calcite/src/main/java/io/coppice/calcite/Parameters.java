package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.math.BigDecimal;
import java.sql.JDBCType;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.DataContext;
import org.apache.calcite.avatica.AvaticaParameter;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rex.RexDynamicParam;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;

/**
 * Checks the numbers that are given for {@code ?}. Calcite narrows them to the integer type of
 * their place without a check. Stateless.
 */
final class Parameters {
  private Parameters() {}

  /** Checks all parameters of a statement. */
  static void check(List<AvaticaParameter> parameters, DataContext context) {
    for (int i = 0; i < parameters.size(); i++) {
      check(i, parameters.get(i).parameterType, context);
    }
  }

  static void check(RexDynamicParam parameter, DataContext context) {
    check(parameter.getIndex(), parameter.getType().getSqlTypeName().getJdbcOrdinal(), context);
  }

  private static void check(int index, int jdbcType, DataContext context) {
    int bits =
        switch (jdbcType) {
          case Types.TINYINT -> Byte.SIZE;
          case Types.SMALLINT -> Short.SIZE;
          case Types.INTEGER -> Integer.SIZE;
          case Types.BIGINT -> Long.SIZE;
          default -> 0;
        };
    if (bits > 0 && context.get("?" + index) instanceof Number number && !fits(number, bits)) {
      throw EngineException.of(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          "parameter %d is %s, which its type %s cannot hold; to compare with it, write CAST(? AS BIGINT) or CAST(? AS DOUBLE)",
          index + 1,
          number,
          JDBCType.valueOf(jdbcType));
    }
  }

  private static boolean fits(Number number, int bits) {
    try {
      long whole = new BigDecimal(number.toString()).longValueExact();
      return whole >> (bits - 1) == whole >> (Long.SIZE - 1);
    } catch (ArithmeticException | NumberFormatException e) {
      return false;
    }
  }

  /** The parameters in a plan. */
  static List<RexDynamicParam> in(RelNode plan) {
    List<RexDynamicParam> found = new ArrayList<>();
    plan.accept(
        new RexShuttle() {
          @Override
          public RexNode visitDynamicParam(RexDynamicParam parameter) {
            found.add(parameter);
            return parameter;
          }
        });
    plan.getInputs().forEach(input -> found.addAll(in(input)));
    return found;
  }
}
