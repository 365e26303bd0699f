package io.coppice.merge.run;

import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/**
 * How a table makes one row of several: which belong together, and what becomes of each column. The
 * kinds of table that keep some rows as they are have a {@link RowFold} instead.
 *
 * @param columns that make all columns of a block, each by one of them
 * @param zerosGo whether rows go in which no column has anything worth a row
 */
record Folding(Grouping grouping, List<FoldedColumn> columns, boolean zerosGo) {

  /** Tells where groups of rows end. */
  interface Grouping {
    /**
     * Whether the next row begins a group. A row that does may be asked about again.
     *
     * @param sameKey whether it has the key of the row before it
     */
    boolean begins(Chunk chunk, int row, boolean sameKey);
  }

  /**
   * The folding of a table; empty where rows remain as they are.
   *
   * @param columns of chunks
   * @param surroundings whose time says how old rows are
   * @param allocator for what columns gather; they are the caller's to close
   */
  static Optional<Folding> of(
      TableDefinition table,
      List<ColumnDefinition> columns,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    // Without a sorting key each row is a group of its own.
    boolean apart = table.sortingKey().isEmpty();
    Grouping equalKeys = (chunk, row, sameKey) -> apart || !sameKey;
    return switch (table.kind()) {
      case SUMMING ->
          Optional.of(new Folding(equalKeys, SummedColumns.of(table, columns, allocator), true));
      case COALESCING ->
          Optional.of(
              new Folding(equalKeys, CoalescedColumns.of(table, columns, allocator), false));
      case AGGREGATING ->
          Optional.of(
              new Folding(equalKeys, AggregatedColumns.of(table, columns, allocator), false));
      case GRAPHITE -> {
        RolledUpRows rows =
            new RolledUpRows(
                GraphiteRollup.of(table, options.rollups()), columns, surroundings, allocator);
        yield Optional.of(new Folding(rows, List.of(rows), false));
      }
      case PLAIN, REPLACING, COLLAPSING, VERSIONED_COLLAPSING -> Optional.empty();
    };
  }
}
