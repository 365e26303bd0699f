package io.coppice.calcite;

import io.coppice.engine.scan.TableScan;
import io.coppice.parts.table.ColumnDefinition;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.calcite.DataContext;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexNode;

/**
 * What has been pushed into a scan.
 *
 * @param fields the table's columns that it returns, by index
 * @param conditions over the table's columns. One that is not exact is also applied above the scan
 * @param counting whether it returns one row with the number of rows
 * @param wideTimes whether its fine times are in the {@link WideTime wide form}
 */
record ScanRequest(
    CoppiceTable table,
    List<Integer> fields,
    List<Pushed> conditions,
    boolean sorted,
    OptionalLong limit,
    boolean counting,
    boolean wideTimes) {

  /** A condition, and its translation with parameters left open. */
  record Pushed(RexNode condition, Translation translation) {}

  static ScanRequest all(CoppiceTable table) {
    List<Integer> fields = IntStream.range(0, table.columns().size()).boxed().toList();
    return new ScanRequest(table, fields, List.of(), false, OptionalLong.empty(), false, false);
  }

  /** Whether it has only columns and conditions, so that more can be pushed into it. */
  boolean open() {
    return !sorted && limit.isEmpty() && !counting;
  }

  ScanRequest withFields(List<Integer> other) {
    return new ScanRequest(
        table, List.copyOf(other), conditions, sorted, limit, counting, wideTimes);
  }

  ScanRequest withConditions(List<Pushed> other) {
    return new ScanRequest(table, fields, List.copyOf(other), sorted, limit, counting, wideTimes);
  }

  ScanRequest withSorted(boolean inOrder) {
    return new ScanRequest(table, fields, conditions, inOrder, limit, counting, wideTimes);
  }

  ScanRequest withLimit(long rows) {
    return new ScanRequest(
        table, fields, conditions, sorted, OptionalLong.of(rows), counting, wideTimes);
  }

  ScanRequest counted() {
    return new ScanRequest(table, List.of(), conditions, false, limit, true, false);
  }

  ScanRequest withWideTimes() {
    return new ScanRequest(table, fields, conditions, sorted, limit, counting, true);
  }

  boolean hasFineTimes() {
    return columns().stream().anyMatch(table::isFine);
  }

  /** How it returns one of its columns. */
  TypeMapping mapping(ColumnDefinition column, RelDataTypeFactory types) {
    TypeMapping mapping = table.mapping(column, types);
    if (!wideTimes || !table.isFine(column)) {
      return mapping;
    }
    TypeMapping wide = TypeMapping.wide(column.type(), types);
    return new TypeMapping(WideTime.typeFor(mapping.type(), types), wide.reading(), wide.writing());
  }

  List<ColumnDefinition> columns() {
    return fields.stream().map(table.columns()::get).toList();
  }

  /** The scan for one execution, with the values of its parameters. */
  TableScan toScan(DataContext context) {
    TableScan scan = table.scan().select(columns().stream().map(ColumnDefinition::name).toList());
    FilterTranslator translator = new FilterTranslator(table, Optional.of(context));
    for (Pushed pushed : conditions) {
      Optional<Translation> bound =
          pushed.translation().parameters()
              ? translator.translate(pushed.condition())
              : Optional.of(pushed.translation());
      scan = bound.isPresent() ? scan.filter(bound.get().filter()) : scan;
    }
    return scan.sorted(sorted).limit(limit.orElse(Long.MAX_VALUE));
  }
}
