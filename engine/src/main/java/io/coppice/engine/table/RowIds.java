package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.type.DataType;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Whether one merge or mutation of a plain table stores both {@code _block_number} and {@code
 * _block_offset}. A patch finds a row of a rewritten part by this pair.
 *
 * <p>Both are stored while the table is being patched, whatever its settings say. Offsets are never
 * stored alone, because rows of different blocks would get equal pairs.
 *
 * @param keepsOffsets whether each row stays where it is, so that it keeps its id without them
 */
public record RowIds(boolean stored, boolean keepsOffsets) {
  /** No ids, for rows that no patch can name. */
  public static final RowIds NONE = new RowIds(false, true);

  /** The row ids that a merge or mutation must store if it begins now. */
  public static RowIds of(TableState table) {
    return new RowIds(areAsked(table) || table.isPatched(), false);
  }

  /** The same for a mutation of a part. One that only rewrites columns needs none. */
  public static RowIds of(TableState table, LoadedPart part, List<Alter.Command> commands) {
    TableDefinition definition = table.definition();
    return !areAsked(table)
            && !part.compact()
            && definition.ttl().isEmpty()
            && commands.stream().allMatch(Alter.Update.class::isInstance)
            && part.columns().values().stream().noneMatch(type -> type.contains(DataType::isMap))
        ? NONE
        : of(table);
  }

  /** Whether the settings of a table ask for the ids. */
  public static boolean areAsked(TableState table) {
    return MutationOptions.of(table.create().settings()).blockOffset();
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
    return !stored && !keepsOffsets && of(table).stored;
  }

  /**
   * Throws ABORTED if the result must be written again. The caller holds {@code commits}, so no
   * ALTER can enable updates before the result is active.
   */
  void requireCurrent(TableState table, PartName result) {
    if (outdated(table)) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s: the new part %s is abandoned, because lightweight updates were"
              + " enabled meanwhile and need it to store _block_number and _block_offset; the"
              + " work is repeated later",
          table.name().text(),
          result);
    }
  }
}
