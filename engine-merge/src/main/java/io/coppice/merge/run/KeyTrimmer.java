package io.coppice.merge.run;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Drops the rows outside a range of keys. Confined to one thread. The owner closes it. */
final class KeyTrimmer implements AutoCloseable {
  private final List<TypedExpression> key;
  private final BufferAllocator allocator;
  private final Optional<KeyPrefixes> from;
  private final Optional<KeyPrefixes> to;

  KeyTrimmer(KeyBounds bounds, TableDefinition table, BufferAllocator allocator) {
    this.key = KeyPrefixes.expressions(table).subList(0, bounds.length());
    this.allocator = allocator;
    this.from = bounds.from().map(at -> KeyPrefixes.decode(at, table, key.size(), allocator));
    try {
      this.to = bounds.to().map(at -> KeyPrefixes.decode(at, table, key.size(), allocator));
    } catch (RuntimeException e) {
      from.ifPresent(KeyPrefixes::close);
      throw e;
    }
  }

  /** The rows within the range. They must have the columns of the key. */
  SortedRows trim(SortedRows rows) {
    return new SortedRows() {
      @Override
      public Optional<List<FieldVector>> next(List<ColumnDefinition> columns) throws IOException {
        return rows.next(columns).map(KeyTrimmer.this::trim);
      }

      @Override
      public List<SharedDictionaries> shared(List<ColumnDefinition> columns) {
        return rows.shared(columns);
      }

      @Override
      public boolean apart() {
        return rows.apart();
      }
    };
  }

  /** Takes over the vectors. */
  private List<FieldVector> trim(List<FieldVector> vectors) {
    List<FieldVector> garbage = new ArrayList<>(vectors);
    try {
      int count = vectors.get(0).getValueCount();
      List<FieldVector> keys = keys(vectors, count, garbage);
      int start = from.map(bound -> firstAtLeast(bound, keys, count)).orElse(0);
      int end = to.map(bound -> firstAtLeast(bound, keys, count)).orElse(count);
      if (end - start == count) {
        garbage.subList(0, vectors.size()).clear();
        return vectors;
      }
      int[] within = IntStream.range(start, end).toArray();
      int first = garbage.size();
      for (FieldVector vector : vectors) {
        garbage.add(Gather.take(vector, within, within.length, allocator));
      }
      List<FieldVector> taken = new ArrayList<>(garbage.subList(first, garbage.size()));
      garbage.subList(first, garbage.size()).clear();
      return taken;
    } finally {
      Vectors.close(garbage);
    }
  }

  private List<FieldVector> keys(List<FieldVector> vectors, int count, List<FieldVector> computed) {
    VectorSchemaRoot rows =
        new VectorSchemaRoot(vectors.stream().map(FieldVector::getField).toList(), vectors, count);
    List<FieldVector> keys = new ArrayList<>();
    for (TypedExpression element : key) {
      FieldVector values =
          element instanceof TypedExpression.ColumnReference column
              ? rows.getVector(column.name())
              : null;
      if (values == null) {
        values = element.evaluate(rows, allocator);
        computed.add(values);
      }
      keys.add(values);
    }
    return keys;
  }

  private static int firstAtLeast(KeyPrefixes bound, List<FieldVector> keys, int count) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (bound.compare(0, keys, middle) > 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  @Override
  public void close() {
    from.ifPresent(KeyPrefixes::close);
    to.ifPresent(KeyPrefixes::close);
  }
}
