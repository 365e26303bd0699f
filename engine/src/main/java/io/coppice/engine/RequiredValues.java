package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UniqueKey;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.Collection;

/**
 * The rule of standard SQL that an insert gives each NOT NULL column without a default a value.
 * ClickHouse stores zero or an empty text there. A writer that has no session applies it with this
 * class. Stateless.
 */
public final class RequiredValues {
  /** How the name of the constraint of a {@code VARCHAR(n)} begins. */
  @Internal public static final String LENGTH_CHECK = "length_of_";

  /** How the name of the constraint of SET NOT NULL begins. */
  @Internal public static final String NOT_NULL_CHECK = "not_null_of_";

  private RequiredValues() {}

  /**
   * Whether a definition shows that it was written in standard SQL. It then has a unique key, a
   * {@code VARCHAR(n)}, a SET NOT NULL, a standard array or a time without a zone. Other tables of
   * standard SQL cannot be told from ClickHouse's.
   */
  public static boolean expectedBy(TableDefinition table) {
    return table.constraints().stream().anyMatch(RequiredValues::isStandard)
        || table.columns().stream()
            .anyMatch(
                column ->
                    column.type().contains(DataType::isWithoutZone)
                        || (column.type().isArray() && column.needsValue()));
  }

  private static boolean isStandard(CreateTable.Constraint constraint) {
    return UniqueKey.isMark(constraint)
        || constraint.name().startsWith(LENGTH_CHECK)
        || constraint.name().startsWith(NOT_NULL_CHECK);
  }

  /**
   * Applies the rule to an insert.
   *
   * @param written the names of the columns that it gives
   * @throws EngineException CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN
   */
  public static void check(TableDefinition table, Collection<String> written) {
    for (ColumnDefinition column : table.columns()) {
      if (column.defaultKind() == DefaultKind.DEFAULT
          && column.needsValue()
          && !written.contains(column.name())) {
        throw EngineException.of(
            ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
            "column %s of table %s is NOT NULL and has no default, so the rows need a value for it",
            column.name(),
            table.name());
      }
    }
  }
}
