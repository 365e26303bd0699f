package io.coppice.parts.create;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.VariantTypes;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.Map;
import java.util.Set;

/**
 * Types that exist and that ClickHouse does not make columns of, unless a setting says so.
 * Stateless.
 */
final class TypeRules {
  /** ClickHouse's MAX_FIXEDSTRING_SIZE_WITHOUT_SUSPICIOUS. */
  private static final int MAX_FIXED_STRING_BYTES = 256;

  private static final Set<String> SIMPLE_FUNCTIONS =
      Set.of(
          "any",
          "anyLast",
          "any_respect_nulls",
          "anyLast_respect_nulls",
          "min",
          "max",
          "sum",
          "sumWithOverflow",
          "groupBitAnd",
          "groupBitOr",
          "groupBitXor",
          "sumMap",
          "minMap",
          "maxMap",
          "groupArrayArray",
          "groupArrayLastArray",
          "groupUniqArrayArray",
          "groupUniqArrayArrayMap",
          "sumMappedArrays",
          "minMappedArrays",
          "maxMappedArrays");

  private TypeRules() {}

  /**
   * Checks the types of all columns.
   *
   * @param settings those of the statement, among which may be settings of the query
   */
  static void check(TableDefinition table, Map<String, Literal> settings) {
    for (ColumnDefinition column : table.columns()) {
      try {
        check(column.type(), settings);
        VariantTypes.refuseSuspicious(column.type(), settings);
      } catch (EngineException e) {
        throw e.within("column " + column.name());
      }
    }
  }

  private static void check(DataType type, Map<String, Literal> settings) {
    if (type == PlainType.NOTHING) {
      throw EngineException.of(
          ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_TABLES,
          "type Nothing cannot be stored; give the column another type");
    }
    if (type instanceof DataType.OpaqueType opaque && opaque.family().equals("Object")) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TYPE, "type %s no longer exists; use JSON", type.text());
    }
    if (type instanceof FixedStringType fixed
        && fixed.sizeBytes() > MAX_FIXED_STRING_BYTES
        && !ChangeKeys.ALLOW_SUSPICIOUS_FIXED_STRING_TYPES.in(settings)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "%s is longer than %d bytes; use String, or set allow_suspicious_fixed_string_types = 1",
          type.text(),
          MAX_FIXED_STRING_BYTES);
    }
    if (type instanceof LowCardinalityType low
        && !ChangeKeys.ALLOW_SUSPICIOUS_LOW_CARDINALITY_TYPES.in(settings)
        && !low.bare().isStringOrFixedString()
        && low.bare() != PlainType.UUID) {
      throw EngineException.of(
          ErrorCode.SUSPICIOUS_TYPE_FOR_LOW_CARDINALITY,
          "%s is slower than %s; leave LowCardinality out, or set allow_suspicious_low_cardinality_types = 1",
          type.text(),
          low.inner().text());
    }
    if (type.nullable() && type.bare().isTuple()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "%s: a Tuple cannot be Nullable as a whole; make its elements Nullable",
          type.text());
    }
    for (DataType inner : type.children()) {
      check(inner, settings);
    }
    if (type instanceof SimpleAggregateType simple) {
      simple(simple);
    }
  }

  private static void simple(SimpleAggregateType type) {
    String given = type.function();
    int bracket = given.indexOf('(');
    String name = bracket < 0 ? given : given.substring(0, bracket);
    String function =
        SIMPLE_FUNCTIONS.contains(name) ? name : ExpressionCompiler.aggregate(name).orElse(name);
    if (!SIMPLE_FUNCTIONS.contains(function)) {
      throw EngineException.of(
          ExpressionCompiler.aggregate(name).isPresent()
              ? ErrorCode.BAD_ARGUMENTS
              : ErrorCode.UNKNOWN_AGGREGATE_FUNCTION,
          "%s: function %s is not allowed in SimpleAggregateFunction; the allowed ones are %s",
          type.text(),
          given,
          String.join(", ", SIMPLE_FUNCTIONS.stream().sorted().toList()));
    }
    DataType stored = type.inner().withoutNullable();
    boolean takes =
        switch (function) {
          case "sum", "sumWithOverflow" -> stored.isNumber() && stored != PlainType.BOOL;
          case "groupBitAnd", "groupBitOr", "groupBitXor" -> stored.isInteger();
          case "groupArrayArray", "groupArrayLastArray", "groupUniqArrayArray" -> stored.isArray();
          default -> true;
        };
    if (!takes) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%s: function %s does not take %s",
          type.text(),
          function,
          type.inner().text());
    }
    if (function.equals("sum") && !sum(stored).equals(stored)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: the sum of %s has type %s, so declare the column with that type as the second argument",
          type.text(),
          stored.text(),
          sum(stored).text());
    }
  }

  /** The type of the sums of a type. */
  private static DataType sum(DataType type) {
    if (type instanceof DecimalType decimal) {
      return new DecimalType(decimal.precision() <= 38 ? 38 : 76, decimal.scale());
    }
    PlainType plain = (PlainType) type;
    if (plain.floating()) {
      return PlainType.FLOAT64;
    }
    if (plain.widthBytes() > 8) {
      return plain;
    }
    return plain.signed() ? PlainType.INT64 : PlainType.UINT64;
  }
}
