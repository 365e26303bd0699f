package io.coppice.merge.run;

import io.coppice.language.expression.Expression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.List;
import java.util.Optional;

/**
 * Which of the rows with equal keys remain; they come one by one in the order of their sources, and
 * what remains is told in this order. Confined to one thread.
 *
 * <p>Kinds of tables that make values which no row has (sums, states) have a {@link Folding}.
 */
interface RowFold extends AutoCloseable {
  /** A row of the run, which is held as long as the run lasts. */
  interface Keeping {
    /**
     * Keeps a row.
     *
     * @param place of the row in its run, from 0; by it the source of the row is known
     */
    void keep(Chunk chunk, int row, int place);
  }

  /** The next row of the run; tells what is known to remain. */
  void add(Chunk chunk, int row, Keeping to);

  /** The run is at its end: tells what else remains, and forgets the run. */
  void end(Keeping to);

  /** Whether each run of one row remains, so that it need not be given. */
  default boolean keepsLoneRows() {
    return false;
  }

  @Override
  void close();

  /**
   * The fold of a table; empty where all rows remain, and where rows are made.
   *
   * @param columns of chunks
   */
  static Optional<RowFold> of(
      TableDefinition table, List<ColumnDefinition> columns, MergeOptions options) {
    return of(table, columns, options, false);
  }

  /** The fold for who reads with FINAL: what only a later merge could need is not there. */
  static Optional<RowFold> toRead(
      TableDefinition table, List<ColumnDefinition> columns, MergeOptions options) {
    return of(table, columns, options.withCleanup(true), true);
  }

  private static Optional<RowFold> of(
      TableDefinition table,
      List<ColumnDefinition> columns,
      MergeOptions options,
      boolean reading) {
    return switch (table.kind()) {
      case PLAIN, SUMMING, AGGREGATING, COALESCING, GRAPHITE -> Optional.empty();
      case REPLACING ->
          Optional.of(
              new ReplacingFold(
                  argument(table, columns, 0), argument(table, columns, 1), options.cleanup()));
      case COLLAPSING ->
          Optional.of(new CollapsingFold(argument(table, columns, 0).orElseThrow(), reading));
      case VERSIONED_COLLAPSING ->
          Optional.of(
              new VersionedCollapsingFold(
                  argument(table, columns, 0).orElseThrow(), options.maxBlockRows()));
    };
  }

  private static Optional<Integer> argument(
      TableDefinition table, List<ColumnDefinition> columns, int index) {
    if (index >= table.engineArguments().size()
        || !(table.engineArguments().get(index).bare() instanceof Expression.Identifier named)) {
      return Optional.empty();
    }
    for (int i = 0; i < columns.size(); i++) {
      if (columns.get(i).name().equals(named.name())) {
        return Optional.of(i);
      }
    }
    return Optional.empty();
  }
}
