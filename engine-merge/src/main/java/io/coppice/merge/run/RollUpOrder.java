package io.coppice.merge.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Keeps a part sorted and within its partition where a TTL's GROUP BY can change a key. A group
 * whose new row does not belong in its place keeps its rows instead. Confined to one thread.
 */
final class RollUpOrder implements AutoCloseable {
  /** The rows of a larger group are not held. The merge fails if its new row does not fit. */
  private static final long MAX_HELD_BYTES = 64 << 20;

  private final TableDefinition table;
  private final BufferAllocator allocator;

  /** The partition key, and then the sorting key. */
  private final List<TypedExpression> keys;

  private final List<TypeOperators> orders;

  /** The keys of the last row that was given, and of some row of the part; empty before. */
  private List<FieldVector> lastKey = List.of();

  private List<FieldVector> partKey = List.of();

  /** The rows that the open group has from earlier blocks. */
  private final List<List<FieldVector>> held = new ArrayList<>();

  private long heldBytes;

  RollUpOrder(TableDefinition table, ExpressionCompiler compiler, BufferAllocator allocator) {
    this.table = table;
    this.allocator = allocator;
    this.keys =
        Stream.concat(table.partitionKey().stream(), table.sortingKey().stream())
            .map(compiler::compile)
            .toList();
    this.orders = keys.stream().map(key -> TypeOperators.of(key.type())).toList();
  }

  /** Whether a new row can have another key than its group's first. {@code any} skips NULL. */
  static boolean isNeeded(TableDefinition table, TtlAction.GroupBy rule) {
    Set<String> keys = TableDependencies.of(table).keyColumns();
    return rule.assignments().stream().anyMatch(set -> keys.contains(set.column()))
        || table.columns().stream()
            .anyMatch(one -> keys.contains(one.name()) && one.type().holdsNull());
  }

  /**
   * The rows of a block, with each group that ends in it replaced. The arguments are borrowed.
   *
   * @param block without rows after the last one
   * @param groups of each row, or -1 if it has not expired
   * @param made a row for each group that has ended
   */
  MergedBlock placed(MergedBlock block, int[] groups, MergedBlock made) {
    List<FieldVector> out = new ArrayList<>();
    try (BatchMemory memory = new BatchMemory(allocator)) {
      List<FieldVector> rowKeys = keysOf(block, memory);
      List<FieldVector> madeKeys = keysOf(made, memory);
      if (partKey.isEmpty()) {
        partKey = copy(rowKeys, 0, 1);
      }
      (block.rows() > 0 ? block : made)
          .columns()
          .forEach(one -> out.add(Vectors.emptyLike(one, allocator)));
      Key last = new Key(lastKey, 0);
      int count = 0;
      for (int from = 0, to = 0, ended = 0; from < block.rows() || ended < made.rows(); from = to) {
        int group = heldBytes > 0 ? 0 : groups[from];
        while (to < block.rows() && groups[to] == group) {
          to++;
        }
        if (group >= made.rows()) {
          hold(block, from, to);
          break;
        }
        Key own = new Key(madeKeys, group);
        if (group >= 0 && fits(last, own, new Key(rowKeys, to))) {
          count = append(made.columns(), group, 1, out, count);
          last = own;
        } else {
          count = append(block.columns(), from, to - from, out, appendHeld(out, count));
          last = to > from ? new Key(rowKeys, to - 1) : lastHeld(memory);
        }
        ended += group >= 0 ? 1 : 0;
        dropHeld();
        heldBytes = 0;
      }
      List<FieldVector> kept = copy(last.values(), last.row(), 1);
      Vectors.close(lastKey);
      lastKey = kept;
      for (FieldVector vector : out) {
        Vectors.finish(vector, count);
      }
      return new MergedBlock(out, count);
    } catch (RuntimeException | Error e) {
      Vectors.close(out);
      throw e;
    }
  }

  /** A row of the keys of a block; without values where there is no such row. */
  private record Key(List<FieldVector> values, int row) {}

  private boolean fits(Key before, Key own, Key after) {
    for (int i = 0; i < table.partitionKey().size(); i++) {
      if (orders.get(i).compare(partKey.get(i), 0, own.values().get(i), own.row()) != 0) {
        return false;
      }
    }
    return inOrder(before, own) && inOrder(own, after);
  }

  private boolean inOrder(Key a, Key b) {
    int first = table.partitionKey().size();
    for (int i = first; i < Math.min(a.values().size(), b.values().size()); i++) {
      int order = orders.get(i).compare(a.values().get(i), a.row(), b.values().get(i), b.row());
      if (order != 0) {
        return table.descending().get(i - first) ? order > 0 : order < 0;
      }
    }
    return true;
  }

  private List<FieldVector> keysOf(MergedBlock block, BatchMemory memory) {
    return block.rows() == 0
        ? List.of()
        : keys.stream()
            .<FieldVector>map(key -> memory.own(key.evaluate(ExpiryRule.view(block), allocator)))
            .toList();
  }

  private void hold(MergedBlock block, int from, int to) {
    if (heldBytes <= MAX_HELD_BYTES) {
      List<FieldVector> rows = copy(block.columns(), from, to - from);
      held.add(rows);
      heldBytes += rows.stream().mapToLong(FieldVector::getBufferSize).sum();
    } else {
      dropHeld();
    }
  }

  private int appendHeld(List<FieldVector> out, int at) {
    if (heldBytes > 0 && held.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_TTL_EXPRESSION,
          "table %s: TTL GROUP BY would move the combined row of a large group to another"
              + " partition or out of order; change the TTL so that it sets no column of a key",
          table.name());
    }
    int count = at;
    for (List<FieldVector> rows : held) {
      count = append(rows, 0, rows.get(0).getValueCount(), out, count);
    }
    return count;
  }

  private Key lastHeld(BatchMemory memory) {
    List<FieldVector> rows = held.get(held.size() - 1);
    int count = rows.get(0).getValueCount();
    return new Key(keysOf(MergedBlock.borrowed(rows, count, List.of()), memory), count - 1);
  }

  private void dropHeld() {
    held.forEach(Vectors::close);
    held.clear();
  }

  private static int append(
      List<FieldVector> rows, int from, int count, List<FieldVector> out, int at) {
    for (int i = 0; count > 0 && i < out.size(); i++) {
      Gather.appendRange(rows.get(i), from, count, out.get(i), at);
    }
    return at + count;
  }

  private List<FieldVector> copy(List<FieldVector> vectors, int from, int count) {
    int[] rows = IntStream.range(from, from + count).toArray();
    List<FieldVector> copies = new ArrayList<>();
    try {
      vectors.forEach(one -> copies.add(Gather.take(one, rows, count, allocator)));
      return copies;
    } catch (RuntimeException | Error e) {
      Vectors.close(copies);
      throw e;
    }
  }

  @Override
  public void close() {
    dropHeld();
    Vectors.close(lastKey);
    Vectors.close(partKey);
  }
}
