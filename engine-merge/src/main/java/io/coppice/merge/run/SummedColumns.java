package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The columns of a SummingMergeTree: numbers are summed, all or those that the engine names, keys
 * left out; a Nested whose name ends with {@code Map} is summed by its keys; columns of a
 * SimpleAggregateFunction go through it, as states do; others have the value of the first row.
 */
final class SummedColumns {
  private final List<ColumnDefinition> columns;
  private final TableSettings settings;
  private final BufferAllocator allocator;
  private final Set<String> named = new HashSet<>();
  private final Set<String> keys = new HashSet<>(RowOrigin.COLUMNS);
  private final Map<String, List<Integer>> maps = new TreeMap<>();
  private final List<FoldedColumn> folded = new ArrayList<>();
  private final List<Integer> picked = new ArrayList<>();

  private SummedColumns(
      TableDefinition table, List<ColumnDefinition> columns, BufferAllocator allocator) {
    this.columns = columns;
    this.settings = table.settings();
    this.allocator = allocator;
    table.engineArguments().forEach(a -> a.collectNames(named));
    keys.addAll(TableDependencies.of(table).keyColumns());
    // FINAL may read virtual columns, which must not decide whether a row stays.
    columns.stream()
        .map(ColumnDefinition::name)
        .filter(name -> name.startsWith("_") && table.column(name).isEmpty())
        .forEach(keys::add);
  }

  static List<FoldedColumn> of(
      TableDefinition table, List<ColumnDefinition> columns, BufferAllocator allocator) {
    return new SummedColumns(table, columns, allocator).all();
  }

  /** The columns that are summed; empty if some are not plain numbers, or others are folded too. */
  static Optional<List<String>> numbers(TableDefinition table) {
    SummedColumns all = new SummedColumns(table, table.storedColumns(), null);
    List<String> numbers = new ArrayList<>();
    for (ColumnDefinition column : table.storedColumns()) {
      DataType type = column.type();
      if (type instanceof SimpleAggregateType
          || type instanceof AggregateType
          || (type.isArray() && column.name().contains("Map."))) {
        return Optional.empty();
      }
      if (all.isFree(column) && Sums.takes(type)) {
        if (!type.isNumber()) {
          return Optional.empty();
        }
        numbers.add(column.name());
      }
    }
    return Optional.of(numbers);
  }

  /** The columns that are not just picked, and so may tell whether a row stays. */
  static List<String> deciding(TableDefinition table) {
    SummedColumns all = new SummedColumns(table, table.storedColumns(), null);
    return table.storedColumns().stream()
        .filter(column -> all.isFolded(column) || !nestedMap(column).isEmpty())
        .map(ColumnDefinition::name)
        .toList();
  }

  private boolean isFolded(ColumnDefinition column) {
    DataType type = column.type();
    return !type.isArray()
        && isFree(column)
        && (type instanceof SimpleAggregateType
            || type instanceof AggregateType
            || Sums.takes(type));
  }

  /** The name of the Nested that a column is an array of, if that may be a map; and else "". */
  private static String nestedMap(ColumnDefinition column) {
    String table = column.name().substring(0, Math.max(0, column.name().indexOf('.')));
    return column.type().isArray() && table.endsWith("Map") ? table : "";
  }

  private boolean isFree(ColumnDefinition column) {
    return !keys.contains(column.name()) && (named.isEmpty() || named.contains(column.name()));
  }

  private List<FoldedColumn> all() {
    for (int i = 0; i < columns.size(); i++) {
      add(i);
    }
    maps.values().forEach(this::addMap);
    if (!picked.isEmpty()) {
      folded.add(
          new PickedRows(PickedRows.Choice.FIRST, picked, folded.isEmpty())
              .blankUnderNull(columns));
    }
    return List.copyOf(folded);
  }

  private void add(int i) {
    ColumnDefinition column = columns.get(i);
    DataType type = column.type();
    if (!nestedMap(column).isEmpty()) {
      maps.computeIfAbsent(nestedMap(column), t -> new ArrayList<>()).add(i);
    } else if (!isFolded(column)) {
      picked.add(i);
    } else if (type instanceof SimpleAggregateType simple) {
      folded.add(AggregatedColumn.of(i, simple, allocator));
    } else if (type instanceof AggregateType states) {
      folded.add(new MergedStates(i, states, settings, allocator));
    } else {
      folded.add(new SummedColumn(i, type, true, allocator));
    }
  }

  /** Adds arrays that are a map if their names and types say which are keys and which values. */
  private void addMap(List<Integer> arrays) {
    List<Integer> mapKeys = new ArrayList<>();
    List<Integer> values = new ArrayList<>();
    boolean whole = arrays.size() > 1;
    for (int i : arrays) {
      String name = columns.get(i).name();
      boolean key = i == arrays.get(0) || name.matches("(?s).*(ID|Key|Type)");
      whole &= !keys.contains(name) && (key ? mayBeKey(element(i)) : Sums.takes(element(i)));
      (key ? mapKeys : values).add(i);
    }
    if (!whole) {
      picked.addAll(arrays);
      return;
    }
    List<Integer> all = new ArrayList<>(mapKeys);
    all.addAll(values);
    folded.add(
        new SummedMap(all, all.stream().map(this::element).toList(), mapKeys.size(), allocator));
  }

  private DataType element(int column) {
    DataType element = ((ArrayType) columns.get(column).type()).element();
    return element instanceof DataType.LowCardinalityType low ? low.inner() : element;
  }

  private static boolean mayBeKey(DataType type) {
    return type instanceof PlainType plain && !plain.floating()
        || type.isFixedString()
        || type.isEnum()
        || type.isDateTime();
  }
}
