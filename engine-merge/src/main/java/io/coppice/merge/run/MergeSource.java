package io.coppice.merge.run;

import io.coppice.base.check.Check;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.RewrittenStates;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.NestedSizes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A part that is merged, read granule by granule as the table is now: columns that it lacks have
 * their DEFAULT or the default of their type, others are converted, and rows that a lightweight
 * DELETE has taken out are left out.
 *
 * <p>Confined to one thread; the owner closes it. The part is borrowed.
 */
final class MergeSource implements AutoCloseable {
  /** The column by which a lightweight DELETE takes rows out. */
  static final String ROW_EXISTS = "_row_exists";

  private final LoadedPart part;
  private final TableDefinition table;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final StoredColumns stored;
  private final Map<String, ColumnExpression> defaults = new HashMap<>();
  private final boolean masked;
  private final Runnable beforeRead;

  /** A source whose reading ends by what {@code beforeRead} throws. */
  MergeSource(
      LoadedPart part,
      TableDefinition table,
      Surroundings surroundings,
      BufferAllocator allocator,
      Runnable beforeRead) {
    this.beforeRead = beforeRead;
    this.part = part;
    this.table = table;
    this.surroundings = surroundings;
    this.allocator = allocator;
    this.stored = new StoredColumns(part, allocator);
    // Of a patch it is a column like any other: it says which rows of other parts are gone.
    this.masked = part.masked() && table.column(ROW_EXISTS).isEmpty();
  }

  int granuleCount() {
    return part.granuleCount();
  }

  /**
   * Its rows from the first, a granule at a time.
   *
   * @param deleted takes the number of each row that is left out, before its granule is given
   */
  SortedRows rows(List<ColumnDefinition> columns, KeyOrder order, LongConsumer deleted) {
    return new SortedRows() {
      private int nextGranule;
      private long nextRow;

      @Override
      public boolean apart() {
        return CollapsingFold.keepsApart(table, part);
      }

      @Override
      public Optional<Chunk> next() throws IOException {
        while (nextGranule < granuleCount()) {
          int granule = nextGranule++;
          Optional<int[]> kept = kept(granule);
          kept.ifPresent(rows -> tellDeleted(rows, part.rowsIn(granule)));
          nextRow += part.rowsIn(granule);
          Optional<Chunk> chunk =
              order.chunk(columns, read(columns, granule, kept), shared(columns), allocator);
          if (chunk.isPresent()) {
            return chunk;
          }
        }
        return Optional.empty();
      }

      private void tellDeleted(int[] kept, int rowCount) {
        int place = 0;
        for (int row = 0; row < rowCount; row++) {
          if (place < kept.length && kept[place] == row) {
            place++;
          } else {
            deleted.accept(nextRow + row);
          }
        }
      }
    };
  }

  /** The rows of a granule that are left, in columns; the caller closes them. */
  List<FieldVector> read(List<ColumnDefinition> columns, int granule) throws IOException {
    return read(columns, granule, kept(granule));
  }

  private List<FieldVector> read(List<ColumnDefinition> columns, int granule, Optional<int[]> kept)
      throws IOException {
    List<FieldVector> vectors = new ArrayList<>();
    boolean done = false;
    try {
      for (ColumnDefinition column : columns) {
        beforeRead.run();
        vectors.add(read(column, granule, kept));
      }
      done = true;
      return vectors;
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
  }

  private FieldVector read(ColumnDefinition column, int granule, Optional<int[]> kept)
      throws IOException {
    FieldVector all = readAll(column, granule);
    if (kept.isEmpty()) {
      return all;
    }
    try (all) {
      return Gather.take(all, kept.get(), kept.get().length, allocator);
    }
  }

  private Optional<int[]> kept(int granule) throws IOException {
    if (!masked) {
      return Optional.empty();
    }
    try (FieldVector mask = stored.read(ROW_EXISTS, PlainType.UINT8, granule, granule + 1)) {
      UInt1Vector exists = (UInt1Vector) mask;
      int[] kept = new int[exists.getValueCount()];
      int count = 0;
      for (int row = 0; row < kept.length; row++) {
        if (exists.get(row) != 0) {
          kept[count++] = row;
        }
      }
      return count == kept.length
          ? Optional.empty()
          : Optional.of(java.util.Arrays.copyOf(kept, count));
    }
  }

  private FieldVector readAll(ColumnDefinition column, int granule) throws IOException {
    if (RowOrigin.COLUMNS.contains(column.name()) && !part.holds(column.name())) {
      return RowOrigin.of(column.name(), part, granule, allocator);
    }
    if (part.holds(column.name()) || column.expression().isEmpty()) {
      FieldVector read = stored.read(column.name(), column.type(), granule, granule + 1);
      if (!(column.type() instanceof AggregateType states) || !rewritten(column)) {
        return read;
      }
      try (read) {
        return RewrittenStates.of(read, states, allocator);
      }
    }
    ColumnExpression expression = defaults.computeIfAbsent(column.name(), name -> compiled(column));
    List<FieldVector> inputs = new ArrayList<>();
    try {
      for (String name : expression.columns()) {
        Optional<ColumnDefinition> input = table.column(name);
        Check.invariant(input.isPresent(), "column %s has no column %s", column.name(), name);
        inputs.add(readAll(input.get(), granule));
      }
      int rows = part.rowsIn(granule);
      VectorSchemaRoot batch =
          new VectorSchemaRoot(inputs.stream().map(FieldVector::getField).toList(), inputs, rows);
      FieldVector values =
          expression.evaluate(batch, ArrowMapping.field(column.name(), column.type()), allocator);
      values = stored.patched(column.name(), column.type(), granule, granule + 1, values);
      requireLengthsOfNested(column, values, granule);
      return values;
    } finally {
      Vectors.close(inputs);
    }
  }

  /**
   * A Wide part stores the sizes of a Nested once, so a default of other lengths would damage the
   * other arrays. The values are closed if they are refused.
   */
  private void requireLengthsOfNested(ColumnDefinition column, FieldVector values, int granule)
      throws IOException {
    if (!column.type().isArray() || Encodings.nestedTable(column.name()).isEmpty()) {
      return;
    }
    Optional<ColumnDefinition> sibling =
        TableDependencies.of(table).nestedGroups(Set.of(column.name())).stream()
            .flatMap(List::stream)
            .filter(other -> part.holds(other.name()))
            .findFirst();
    if (sibling.isEmpty()) {
      return;
    }
    try (FieldVector like =
        stored.read(sibling.get().name(), sibling.get().type(), granule, granule + 1)) {
      NestedSizes.check(
          List.of(sibling.get(), column), List.of(like, values), part.rowsIn(granule));
    } catch (IOException | RuntimeException e) {
      values.close();
      throw e;
    }
  }

  /** Whether states are written as they are read, not put together, and then in another order. */
  private boolean rewritten(ColumnDefinition column) {
    boolean together =
        switch (table.kind()) {
          case AGGREGATING -> true;
          case SUMMING, COALESCING -> {
            Set<String> named = new HashSet<>();
            table.engineArguments().forEach(a -> a.collectNames(named));
            yield named.isEmpty() || named.contains(column.name());
          }
          case PLAIN, REPLACING, COLLAPSING, VERSIONED_COLLAPSING, GRAPHITE -> false;
        };
    return !together && RewrittenStates.differ(column.type());
  }

  private ColumnExpression compiled(ColumnDefinition column) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.columns().forEach(c -> schema.put(c.name(), c.type()));
    return ColumnExpression.of(
        column.name(),
        column.defaultKind().name(),
        column.type(),
        column.expression().orElseThrow(),
        ExpressionCompiler.of(schema).in(surroundings));
  }

  /** The dictionaries that values of columns read last have in common with their part. */
  List<SharedDictionaries> shared(List<ColumnDefinition> columns) {
    return columns.stream().map(c -> stored.shared(c.name())).toList();
  }

  /** Closes the files of a column. */
  void forget(ColumnDefinition column) throws IOException {
    stored.forget(column.name());
  }

  @Override
  public void close() throws IOException {
    stored.close();
  }
}
