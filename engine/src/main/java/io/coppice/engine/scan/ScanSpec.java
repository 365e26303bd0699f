package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.merge.run.FinalRead;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * What all splits of a plan have in common.
 *
 * @param conditions which must all hold
 * @param nowMillis the moment of planning, which is {@code now()} in every split
 */
record ScanSpec(
    ScanSource.Described table,
    List<String> columns,
    List<Expression> conditions,
    boolean finalRows,
    boolean sorted,
    boolean canonicalUuids,
    long limit,
    int batchRows,
    long nowMillis,
    Map<String, GraphiteRollup> rollups) {

  static ColumnDefinition column(TableDefinition table, String name) {
    return table
        .column(name)
        .filter(column -> column.defaultKind() != DefaultKind.EPHEMERAL)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.THERE_IS_NO_COLUMN,
                    "table %s has no column %s to read; it has %s",
                    table.name(),
                    name,
                    table.columns().stream().map(ColumnDefinition::name).toList()));
  }

  static List<SortColumn> sortColumns(TableDefinition table) {
    List<SortColumn> order = new ArrayList<>();
    for (Expression key : table.sortingKey()) {
      if (!(key.bare() instanceof Expression.Identifier name)
          || table.column(name.name()).isEmpty()) {
        break;
      }
      order.add(new SortColumn(name.name(), table.descending().get(order.size())));
    }
    return List.copyOf(order);
  }

  TableDefinition definition() {
    return table.definition();
  }

  /** Whether a split merges its parts instead of reading one after another. */
  boolean merging() {
    return finalRows || sorted;
  }

  /** The conditions that are applied to the rows of each part. */
  List<Expression> early() {
    return conditions.stream().filter(this::isEarly).toList();
  }

  /** The conditions that only FINAL's result may be asked, without ALIAS columns. */
  List<Expression> late() {
    return conditions.stream()
        .filter(condition -> !isEarly(condition))
        .map(condition -> Aliases.expand(definition(), TextIndexes.bind(definition(), condition)))
        .toList();
  }

  private boolean isEarly(Expression condition) {
    return !finalRows || FinalRead.byKey(definition(), condition, rollups);
  }

  /** The table whose merge a merging split computes. Without FINAL it keeps every row. */
  TableDefinition merged() {
    TableDefinition t = definition();
    return finalRows
        ? t
        : new TableDefinition(
            t.name(),
            t.columns(),
            MergingKind.PLAIN,
            List.of(),
            t.sortingKey(),
            t.descending(),
            t.primaryKeySize(),
            t.partitionKey(),
            t.indexes(),
            t.projections(),
            t.oldSyntax(),
            t.ttl(),
            t.constraints(),
            t.settings(),
            t.created());
  }

  /** The stored columns that the result, the late conditions and the key bounds are made of. */
  List<String> mergedColumns() {
    TableDependencies dependencies = TableDependencies.of(definition());
    Set<String> names = new LinkedHashSet<>(dependencies.named(definition().sortingKey()));
    columns.forEach(name -> names.addAll(dependencies.inputs(Expression.Identifier.of(name))));
    names.addAll(dependencies.named(late()));
    names.removeIf(name -> !column(definition(), name).stored());
    if (names.isEmpty()) {
      names.add(definition().storedColumns().get(0).name()); // a merge counts rows by a column
    }
    return List.copyOf(names);
  }

  /** The scan of parts that a split's rows come from, before any merge. */
  Scan scan(List<LoadedPart> parts, MarkCache marks) {
    Scan scan =
        Scan.of(parts)
            .table(definition())
            .database(table.create().database().orElse(""))
            .markCache(marks)
            .in(surroundings())
            .columns(readColumns());
    List<Expression> early = early();
    return early.isEmpty() ? scan : scan.where(Condition.join(true, early));
  }

  List<String> readColumns() {
    return merging() ? FinalRead.columns(merged(), mergedColumns()) : columns;
  }

  Surroundings surroundings() {
    return Surroundings.system().at(nowMillis);
  }

  Schema storedSchema() {
    return new Schema(
        columns.stream()
            .map(name -> ArrowMapping.field(name, column(definition(), name).type()))
            .toList());
  }

  Schema schema() {
    return canonicalUuids ? Scan.withCanonicalUuids(storedSchema()) : storedSchema();
  }
}
