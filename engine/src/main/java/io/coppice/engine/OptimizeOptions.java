package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.store.PartitionIds;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * What {@code OPTIMIZE TABLE} is to do.
 *
 * @param partition id of the partition whose parts become one; absent for all
 * @param last FINAL: every partition becomes one part, and one that is gets written anew
 * @param skipMerged {@code optimize_skip_merged_partitions}: not if it came of a merge
 * @param deduplicateBy columns in which rows must be equal for all but the first to go; none for
 *     all rows to stay
 * @param cleanup whether rows of a ReplacingMergeTree that are marked as deleted go
 */
public record OptimizeOptions(
    Optional<String> partition,
    boolean last,
    boolean skipMerged,
    List<String> deduplicateBy,
    boolean cleanup) {
  public OptimizeOptions {
    deduplicateBy = List.copyOf(deduplicateBy);
  }

  /**
   * What a statement asks of a table.
   *
   * @throws EngineException for a partition that the table cannot have, for CLEANUP of a table that
   *     marks no rows, and for DEDUPLICATE BY columns that there are not or without those of the
   *     keys
   */
  @Internal
  public static OptimizeOptions of(
      OptimizeTable statement, TableDefinition table, BufferAllocator allocator) {
    if (statement.cleanup() && table.kind() != MergingKind.REPLACING) {
      throw EngineException.of(
          ErrorCode.CANNOT_ASSIGN_OPTIMIZE,
          "can't optimize %s with CLEANUP: only ReplacingMergeTree marks rows as deleted;"
              + " leave CLEANUP out",
          statement.table().text());
    }
    return new OptimizeOptions(
        statement.partition().map(partition -> PartitionIds.id(table, partition, allocator)),
        statement.finalMerge(),
        ChangeKeys.OPTIMIZE_SKIP_MERGED_PARTITIONS.in(statement.settings()),
        statement.deduplicate() ? compared(statement, table) : List.of(),
        statement.cleanup());
  }

  /** The columns in which rows must be equal. */
  private static List<String> compared(OptimizeTable statement, TableDefinition table) {
    List<String> all = table.storedColumns().stream().map(ColumnDefinition::name).toList();
    if (statement.deduplicateBy().isEmpty()) {
      return all;
    }
    // As in a SELECT, * does not stand for MATERIALIZED columns.
    List<String> ordinary =
        table.storedColumns().stream()
            .filter(column -> column.defaultKind() != DefaultKind.MATERIALIZED)
            .map(ColumnDefinition::name)
            .toList();
    Set<String> compared = new LinkedHashSet<>();
    for (Expression item : statement.deduplicateBy()) {
      boolean byPattern =
          item.bare() instanceof Expression.Columns columns && columns.matching().isPresent();
      List<String> meant = meant(item.bare(), byPattern ? all : ordinary);
      for (String name : meant) {
        if (!all.contains(name)) {
          throw EngineException.of(
              ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
              "DEDUPLICATE BY: table %s has no column %s that is stored; it has %s",
              statement.table().text(),
              name,
              all);
        }
      }
      compared.addAll(meant);
    }
    Set<String> keys = new LinkedHashSet<>();
    keys.addAll(TableDependencies.of(table).keyColumns());
    for (String key : keys) {
      if (!compared.contains(key)) {
        throw EngineException.of(
            ErrorCode.THERE_IS_NO_COLUMN,
            "DEDUPLICATE BY %s must also list column %s: it is in the sorting or partition"
                + " key, and only rows with equal keys are compared",
            compared,
            key);
      }
    }
    return List.copyOf(compared);
  }

  private static List<String> meant(Expression item, List<String> all) {
    if (item instanceof Expression.Asterisk) {
      return all;
    }
    if (item instanceof Expression.Columns columns) {
      Regex pattern = Regex.of(columns.matching().orElse(""));
      List<String> matching =
          all.stream()
              .filter(pattern::isFoundIn)
              .filter(name -> !columns.except().contains(name))
              .toList();
      if (matching.isEmpty()) {
        throw EngineException.of(
            ErrorCode.EMPTY_LIST_OF_COLUMNS_QUERIED,
            "DEDUPLICATE BY selects no column; list at least one of %s",
            all);
      }
      return matching;
    }
    if (item instanceof Expression.Identifier column) {
      return List.of(column.name());
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "DEDUPLICATE BY %s: expected columns, *, or COLUMNS('pattern')",
        item.text());
  }

  /** One merge of whatever suits best. */
  public static final OptimizeOptions ONE =
      new OptimizeOptions(Optional.empty(), false, false, List.of(), false);

  /** All partitions to one part each. */
  public static final OptimizeOptions FINAL =
      new OptimizeOptions(Optional.empty(), true, false, List.of(), false);
}
