package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.parts.name.PartName;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Whether one merge or mutation of a plain table stores both {@code _block_number} and {@code
 * _block_offset}. A patch finds a row of a rewritten part by this pair.
 *
 * <p>Both are stored while the table has patch parts, whatever its settings say. Offsets are never
 * stored alone, because rows of different blocks would get equal pairs.
 */
public record RowIds(boolean stored) {
  /** The row ids that a merge or mutation must store if it begins now. */
  public static RowIds of(TableState table) {
    return new RowIds(
        MutationOptions.of(table.create().settings()).blockOffset()
            || table.partSet().hasPatches());
  }

  /** The table's settings as the merge or mutation must see them. */
  public Map<String, Literal> applyTo(Map<String, Literal> settings) {
    Map<String, Literal> applied = new LinkedHashMap<>(settings);
    applied.put(
        PartKeys.ENABLE_BLOCK_OFFSET_COLUMN.name(), Literal.IntegerLiteral.of(stored ? 1 : 0));
    if (stored) {
      applied.put(PartKeys.ENABLE_BLOCK_NUMBER_COLUMN.name(), Literal.IntegerLiteral.of(1));
    }
    return applied;
  }

  /** Whether the table now needs ids that the result lacks. */
  boolean outdated(TableState table) {
    return !stored && of(table).stored;
  }

  /**
   * Throws ABORTED if the result must be written again. The caller holds {@code commits}, so no
   * ALTER can enable updates before the result is active.
   */
  void requireCurrent(TableState table, PartName result) {
    if (outdated(table)) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s: part %s is written again, because enable_block_offset_column was set meanwhile",
          table.name().text(),
          result);
    }
  }
}
