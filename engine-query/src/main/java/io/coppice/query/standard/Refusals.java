package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The errors of the translation. Stateless. */
final class Refusals {
  private Refusals() {}

  static EngineException unsupported(String what) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s is not supported with standard_sql; docs/sql/standard.md has the alternatives",
        what);
  }

  /** Throws a refusal that names the setting which forces the statement, unless that is set. */
  static void unlessForced(Context context, EngineException refusal) {
    if (!ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings())) {
      throw UnstoredColumns.forceable(refusal);
    }
  }

  static EngineException outOfRange(Object value, DataType type) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s is out of the range of %s",
        value,
        type.text());
  }

  static EngineException types(String operation, Value... operands) {
    return EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "%s does not take %s; write a CAST",
        operation,
        Stream.of(operands).map(one -> one.type().text()).collect(Collectors.joining(" and ")));
  }

  static EngineException notNull(String column) {
    return EngineException.of(
        ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        "column %s is NOT NULL, and needs a value; give it one, or give the column a DEFAULT",
        column);
  }

  static void requireCount(String what, int found, int expected) {
    if (found != expected) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
          "%s has %d columns, expected %d",
          what,
          found,
          expected);
    }
  }
}
