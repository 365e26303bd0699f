package io.coppice.merge.run;

import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The columns of a CoalescingMergeTree: all or those that the engine names, keys left out, have
 * their last value that is not NULL; columns of a SimpleAggregateFunction go through it; others
 * have the value of the first row.
 */
final class CoalescedColumns {
  private CoalescedColumns() {}

  static List<FoldedColumn> of(
      TableDefinition table, List<ColumnDefinition> columns, BufferAllocator allocator) {
    Set<String> named = new HashSet<>();
    Set<String> keys = new HashSet<>(RowOrigin.COLUMNS);
    table.engineArguments().forEach(a -> a.collectNames(named));
    keys.addAll(TableDependencies.of(table).keyColumns());
    List<FoldedColumn> folded = new ArrayList<>();
    List<Integer> first = new ArrayList<>();
    List<Integer> last = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      ColumnDefinition column = columns.get(i);
      if (keys.contains(column.name()) || !named.isEmpty() && !named.contains(column.name())) {
        first.add(i);
      } else if (column.type() instanceof SimpleAggregateType simple) {
        folded.add(AggregatedColumn.of(i, simple, allocator));
      } else if (column.type() instanceof AggregateType states) {
        folded.add(new MergedStates(i, states, table.settings(), allocator));
      } else if (ArrowMapping.field("", column.type()).isNullable()) {
        folded.add(new PickedRows(PickedRows.Choice.LAST_NOT_NULL, List.of(i), false));
      } else if (column.type().isVariantOrDynamic()) {
        folded.add(new PickedRows(PickedRows.Choice.LAST_NOT_EMPTY, List.of(i), false));
      } else {
        last.add(i);
      }
    }
    if (!first.isEmpty()) {
      folded.add(new PickedRows(PickedRows.Choice.FIRST, first, false));
    }
    if (!last.isEmpty()) {
      folded.add(new PickedRows(PickedRows.Choice.LAST, last, false));
    }
    return List.copyOf(folded);
  }
}
