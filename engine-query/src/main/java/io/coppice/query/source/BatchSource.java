package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.BorrowedRows;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows in memory: those of a Memory table, or the new rows that a materialized view reads. */
public final class BatchSource extends DeclaredSource {
  private final List<OutputColumn> stored;
  private final Optional<TableDefinition> table;
  private final List<VectorSchemaRoot> batches;
  private boolean isMerged;

  /**
   * @param held the columns of the table whose stored ones the batches have
   * @param batches borrowed until the statement ends
   */
  public BatchSource(
      Context context,
      DeclaredColumns columns,
      List<ColumnDefinition> held,
      List<VectorSchemaRoot> batches) {
    this(context, columns, held, Optional.empty(), batches);
  }

  /**
   * @param table that is to store the rows. Its text indexes decide what searches mean
   */
  public BatchSource(
      Context context,
      DeclaredColumns columns,
      List<ColumnDefinition> held,
      Optional<TableDefinition> table,
      List<VectorSchemaRoot> batches) {
    super(context, columns);
    this.table = table;
    this.batches = batches;
    this.stored =
        held.stream()
            .filter(ColumnDefinition::stored)
            .map(column -> new OutputColumn(column.name(), column.type()))
            .toList();
  }

  /** Says that FINAL would change nothing. */
  public BatchSource alreadyMerged() {
    isMerged = true;
    return this;
  }

  @Override
  public Source merged(Optional<Expression> before) {
    return isMerged && before.isEmpty() ? this : super.merged(before);
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return table.flatMap(definition -> TextIndexes.on(definition, subject));
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    Rows rows =
        batches.isEmpty()
            ? FixedRows.empty(stored, context.allocator())
            : new CountedRows(new NamedRows(new BorrowedRows(batches), stored), context.read());
    return new ColumnSupply(columns, rows.types(), Map.of())
        .rows(
            context,
            rows,
            columns.needed(wanted, filter),
            filter.map(context.searches(this::textIndex)::bound));
  }
}
