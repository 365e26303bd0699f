package io.coppice.merge.run;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.BlockFold;
import io.coppice.parts.write.TableKeys;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows folded at INSERT, as {@code optimize_on_insert} has it: those of a part with equal keys
 * become what a merge would make of them. Immutable; any thread may use it.
 */
public final class InsertFold implements BlockFold {
  private static final int MIN_PIECE_ROWS = 1024;
  private static final int MAX_PIECES = 64;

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
    try {
      return fold(given, rows, allocator, Workers.NONE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Internal
  @Override
  public Folded fold(List<FieldVector> given, int rows, BufferAllocator allocator, Workers workers)
      throws IOException {
    // One row more than there are: nothing is to end before the last.
    MergeOptions all = options.withMaxBlockRows(rows + 1);
    Chunk chunk = order.lent(columns, given, rows, allocator);
    try {
      Optional<RowFold> fold = RowFold.of(table, columns, all);
      return fold.isPresent()
          ? kept(fold.get(), chunk, allocator)
          : made(chunk, all, allocator, workers);
    } finally {
      chunk.release();
    }
  }

  private Folded kept(RowFold fold, Chunk chunk, BufferAllocator allocator) {
    try (fold;
        GatheredRows gathered =
            new GatheredRows(BlockForm.of(chunk.rows() + 1, BlockForm.Cuts.FULL), allocator)) {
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

  /** Folds pieces of whole groups side by side, and joins their rows. */
  private Folded made(Chunk chunk, MergeOptions all, BufferAllocator allocator, Workers workers)
      throws IOException {
    List<Integer> bounds = bounds(chunk);
    Folded[] pieces = new Folded[bounds.size() - 1];
    if (pieces.length == 1) {
      return made(chunk, 0, chunk.rows(), all, allocator);
    }
    try {
      workers.each(
          pieces.length,
          i ->
              pieces[i] = made(chunk.borrowed(), bounds.get(i), bounds.get(i + 1), all, allocator));
      return joined(pieces, allocator);
    } finally {
      Arrays.stream(pieces).filter(Objects::nonNull).forEach(Folded::close);
    }
  }

  /**
   * Where the pieces begin, and where the last ends. A group of Graphite spans several keys, so it
   * is not cut.
   */
  private List<Integer> bounds(Chunk chunk) {
    int rows = chunk.rows();
    int step =
        table.kind() == MergingKind.GRAPHITE || table.sortingKey().isEmpty()
            ? rows
            : Math.max(MIN_PIECE_ROWS, rows / MAX_PIECES);
    List<Integer> bounds = new ArrayList<>(List.of(0));
    int end = 0;
    do {
      end =
          rows - end <= step
              ? rows
              : order.firstBehind(chunk, end + step, rows, chunk, end + step - 1, false);
      bounds.add(end);
    } while (end < rows);
    return bounds;
  }

  private Folded made(Chunk chunk, int from, int to, MergeOptions all, BufferAllocator allocator) {
    Folding folding = Folding.of(table, columns, all, surroundings, allocator).orElseThrow();
    try (FoldedRows rows =
        new FoldedRows(
            columns, folding, BlockForm.of(to - from + 1, BlockForm.Cuts.FULL), allocator)) {
      for (int row = from; row < to; ) {
        if (rows.add(chunk, row, row > from && order.compare(chunk, row - 1, chunk, row) == 0)) {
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

  /** Frees each column of a piece as soon as it is copied. */
  private Folded joined(Folded[] pieces, BufferAllocator allocator) {
    int total = Arrays.stream(pieces).mapToInt(Folded::rows).sum();
    if (total == 0) {
      return new Folded(List.of(), 0);
    }
    List<FieldVector> vectors = new ArrayList<>();
    try {
      for (int i = 0; i < columns.size(); i++) {
        FieldVector vector =
            ArrowMapping.field(columns.get(i).name(), columns.get(i).type())
                .createVector(allocator);
        vectors.add(vector);
        Vectors.reserve(vector, total);
        int at = 0;
        for (Folded piece : pieces) {
          if (piece.rows() > 0) {
            Gather.appendRange(piece.columns().get(i), 0, piece.rows(), vector, at);
            piece.columns().get(i).clear();
            at += piece.rows();
          }
        }
        Vectors.finish(vector, total);
      }
      return new Folded(vectors, total);
    } catch (RuntimeException | Error e) {
      Vectors.close(vectors);
      throw e;
    }
  }

  private static Folded folded(MergedBlock block) {
    return new Folded(block.columns(), block.rows());
  }
}
