package io.coppice.merge.run;

import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The columns of an AggregatingMergeTree: those that have an aggregate function go through it, keys
 * and others have the value of the first row.
 */
final class AggregatedColumns {
  private AggregatedColumns() {}

  static List<FoldedColumn> of(
      TableDefinition table, List<ColumnDefinition> columns, BufferAllocator allocator) {
    Set<String> keys = new HashSet<>(RowOrigin.COLUMNS);
    keys.addAll(TableDependencies.of(table).named(table.sortingKey()));
    List<FoldedColumn> folded = new ArrayList<>();
    List<Integer> first = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      ColumnDefinition column = columns.get(i);
      if (column.type() instanceof SimpleAggregateType simple && !keys.contains(column.name())) {
        folded.add(AggregatedColumn.of(i, simple, allocator));
      } else if (column.type() instanceof AggregateType states) {
        folded.add(new MergedStates(i, states, table.settings(), allocator));
      } else {
        first.add(i);
      }
    }
    if (!first.isEmpty()) {
      folded.add(new PickedRows(PickedRows.Choice.FIRST, first, false));
    }
    return List.copyOf(folded);
  }
}
