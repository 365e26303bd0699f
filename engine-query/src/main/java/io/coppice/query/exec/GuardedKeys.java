package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Further keys of a join, which can fail for rows that its condition would drop. A second index by
 * all keys leaves fewer pairs to test. Rows for which a key fails use the index of the other keys.
 * Any thread may probe once it is built.
 */
public final class GuardedKeys implements AutoCloseable {
  private final JoinSpec spec;
  private final List<TypedExpression> left = new ArrayList<>();
  private final List<TypedExpression> right = new ArrayList<>();
  private final List<Boolean> nullSafe;
  private final List<DataType> rightTypes;
  private BatchMemory memory;
  private JoinIndex index;

  /** Without keys so far. */
  public GuardedKeys(JoinSpec spec) {
    this.spec = spec;
    this.nullSafe = new ArrayList<>(spec.nullSafe());
    this.rightTypes = new ArrayList<>(JoinKeys.rightTypes(spec));
    spec.keys().forEach(key -> left.add(key.left()));
  }

  /** Adds a key. Its right value is over the stored columns. */
  public void add(TypedExpression ofLeft, TypedExpression ofRight, boolean nullEqualsNull) {
    left.add(ofLeft);
    right.add(ofRight);
    rightTypes.add(ofRight.type());
    nullSafe.add(nullEqualsNull);
  }

  boolean isEmpty() {
    return right.isEmpty();
  }

  /** The same keys without an index. */
  GuardedKeys copy() {
    GuardedKeys copy = new GuardedKeys(spec);
    int first = spec.keys().size();
    for (int i = 0; i < right.size(); i++) {
      copy.add(left.get(first + i), right.get(i), nullSafe.get(first + i));
    }
    return copy;
  }

  /** Indexes the first rows of a block, unless a key fails for one of them. */
  void build(Block block, int rows, GroupResources resources) throws IOException {
    memory = BatchMemory.keeping(resources.allocator());
    List<BatchColumn> stored = block.open(0, rows, memory);
    ColumnBatch batch =
        new ColumnBatch(Batches.schema(spec.stored()), stored, rows, new DictionaryResults());
    List<BatchColumn> keys = new ArrayList<>();
    spec.keys().forEach(key -> keys.add(stored.get(key.right())));
    Optional<List<BatchColumn>> guarded = computed(right, new TypedExpression.Batch(batch, memory));
    if (guarded.isPresent()) {
      keys.addAll(guarded.get());
      index =
          new JoinIndex(
              keys(keys, rightTypes), rows, resources.workers(), resources.read().cancellation());
    }
  }

  /**
   * As {@link JoinIndex#find}. It returns the index of those chains, or null if a key has failed.
   */
  JoinIndex find(TypedExpression.Batch rows, int[] first, Workers threads) throws IOException {
    Optional<List<BatchColumn>> keys = index == null ? Optional.empty() : computed(left, rows);
    if (keys.isEmpty()) {
      return null;
    }
    index.find(
        keys(keys.get(), left.stream().map(TypedExpression::type).toList()),
        rows.rows(),
        first,
        threads);
    return index;
  }

  private JoinKeys keys(List<BatchColumn> columns, List<DataType> types) {
    return new JoinKeys(columns, types, nullSafe, JoinKeys.bitsOf(rightTypes, nullSafe));
  }

  private static Optional<List<BatchColumn>> computed(
      List<TypedExpression> keys, TypedExpression.Batch rows) {
    try {
      return Optional.of(Batches.evaluate(keys, rows));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    if (memory != null) {
      memory.release();
    }
  }
}
