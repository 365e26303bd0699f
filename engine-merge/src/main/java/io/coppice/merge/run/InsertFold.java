package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.BlockFold;
import io.coppice.parts.write.TableKeys;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows folded at INSERT, as {@code optimize_on_insert} has it: those of a part with equal keys
 * become what a merge would make of them. Immutable; any thread may use it.
 */
public final class InsertFold implements BlockFold {
  private final TableDefinition table;
  private final List<ColumnDefinition> columns;
  private final MergeOptions options;
  private final Surroundings surroundings;
  private final KeyOrder order;

  private InsertFold(TableDefinition table, MergeOptions options, Surroundings surroundings) {
    this.table = table;
    this.columns = table.storedColumns();
    this.options = options;
    this.surroundings = surroundings;
    Map<String, DataType> schema = new LinkedHashMap<>();
    columns.forEach(c -> schema.put(c.name(), c.type()));
    this.order =
        new KeyOrder(
            table, new TableKeys(table, ExpressionCompiler.of(schema).in(surroundings).forKeys()));
  }

  /**
   * The fold of a table; empty for one whose merges leave rows as they are, and for one whose parts
   * are to be those of 18.16.1, which folds nothing at INSERT.
   *
   * @param surroundings whose time says how old rows are
   */
  public static Optional<BlockFold> of(
      TableDefinition table, MergeOptions options, Surroundings surroundings) {
    boolean folds =
        table.kind() != MergingKind.PLAIN && table.settings().profile() == Profile.MODERN;
    return folds ? Optional.of(new InsertFold(table, options, surroundings)) : Optional.empty();
  }

  @Override
  public Folded fold(List<FieldVector> given, int rows, BufferAllocator allocator) {
    // One row more than there are: nothing is to end before the last.
    MergeOptions all = options.withMaxBlockRows(rows + 1);
    Chunk chunk =
        order.lent(
            given, rows, Collections.nCopies(given.size(), SharedDictionaries.NONE), allocator);
    try {
      Optional<RowFold> fold = RowFold.of(table, columns, all);
      if (fold.isPresent()) {
        return kept(fold.get(), chunk, allocator);
      }
      Folding folding =
          Folding.of(table, columns, order, all, surroundings, allocator).orElseThrow();
      return made(new FoldedRows(columns, folding, rows + 1, allocator), chunk);
    } finally {
      chunk.release();
    }
  }

  private Folded kept(RowFold fold, Chunk chunk, BufferAllocator allocator) {
    try (fold;
        GatheredRows gathered = new GatheredRows(chunk.rows() + 1, false, allocator)) {
      RowFold.Keeping keeping = (from, row, place) -> gathered.add(from, row, 1);
      for (int row = 0; row < chunk.rows(); row++) {
        if (row > 0 && order.compare(chunk, row - 1, chunk, row) != 0) {
          fold.end(keeping);
        }
        fold.add(chunk, row, keeping);
      }
      fold.end(keeping);
      return gathered.rows() == 0 ? new Folded(List.of(), 0) : folded(gathered.take());
    }
  }

  private static Folded made(FoldedRows rows, Chunk chunk) {
    try (rows) {
      for (int row = 0; row < chunk.rows(); ) {
        if (rows.add(chunk, row)) {
          row++;
        } else {
          rows.settle();
        }
      }
      rows.end();
      rows.settle();
      return rows.rows() == 0 ? new Folded(List.of(), 0) : folded(rows.take());
    }
  }

  private static Folded folded(MergedBlock block) {
    return new Folded(block.columns(), block.rows());
  }
}
