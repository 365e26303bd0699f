package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.Selection;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.Values;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.FilterSimplifier;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Tells from the extremes of a row group or a granule whether any of its rows may pass a condition.
 * It asks the {@link KeyCondition} of minmax indexes. Immutable.
 */
@Internal
public final class ExtremesFilter {
  /** So many columns are asked about their NULLs and their other values apart. */
  private static final int MAX_DIVIDED_COLUMNS = 4;

  private final List<String> named;
  private final List<String> columns;
  private final KeySpace space;
  private final KeyCondition condition;

  private ExtremesFilter(
      List<String> named, List<String> columns, KeySpace space, KeyCondition condition) {
    this.named = named;
    this.columns = columns;
    this.space = space;
    this.condition = condition;
  }

  /**
   * The filter of a condition; empty if statistics tell nothing about it.
   *
   * @param types of all columns that the condition may name
   * @param stored whether a column has the values of the file's column
   */
  public static Optional<ExtremesFilter> of(
      Expression filter,
      TableDefinition table,
      Map<String, DataType> types,
      java.util.function.Predicate<String> stored,
      Surroundings surroundings) {
    return new UtcConditions(table, types, surroundings)
        .implied(filter)
        .flatMap(implied -> inUtc(implied, types, stored));
  }

  /** The same for a condition that means the same in UTC. */
  static Optional<ExtremesFilter> inUtc(
      Expression filter, Map<String, DataType> types, java.util.function.Predicate<String> stored) {
    List<String> named =
        FilterCompiler.names(filter).stream()
            .filter(name -> types.containsKey(name) && stored.test(name))
            .toList();
    List<String> columns =
        named.stream().filter(name -> isOrdered(types.get(name).bare())).toList();
    if (columns.isEmpty()) {
      return Optional.empty();
    }
    KeySpace space =
        KeySpace.of(
            columns.stream().<Expression>map(Expression.Identifier::of).toList(),
            columns.stream().map(name -> types.get(name).withoutLowCardinality()).toList(),
            KeySpace.Ends.EXTREMES);
    PredicateBinder binder = new PredicateBinder(ExpressionCompiler.of(types).forKeys());
    KeyCondition condition =
        new KeyCondition(FilterSimplifier.simplify(binder.bind(filter), binder), space, binder);
    return condition.unknown()
        ? Optional.empty()
        : Optional.of(new ExtremesFilter(named, columns, space, condition));
  }

  static boolean isOrdered(DataType type) {
    return type.isInteger()
        || type.isFloat()
        || type.isDecimal()
        || type.isDateOrDate32()
        || type.isDateTime()
        || type.isDateTime64()
        || type == PlainType.STRING;
  }

  /** The stored columns of the condition. It assumes that their values fit their types. */
  public List<String> named() {
    return named;
  }

  /** The columns whose statistics it asks about. */
  public List<String> columns() {
    return columns;
  }

  /**
   * Whether a row may pass.
   *
   * @param statistics of each of the {@link #columns}, in its type
   */
  public boolean mayPass(
      List<Optional<ColumnarFile.Statistics>> statistics, BufferAllocator allocator) {
    Map<String, BlockExtremes> known = new HashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      if (statistics.get(i).isPresent()) {
        ColumnarFile.Statistics one = statistics.get(i).get();
        int contents =
            (one.extremes().isPresent() ? BlockExtremes.VALUES : 0)
                | (one.mayHaveNull() ? BlockExtremes.NULLS : 0);
        Values ends = one.extremes().orElse(DefaultValues.of(space.types().get(i)).full(2));
        known.put(columns.get(i), new BlockExtremes(ends, new byte[] {(byte) contents}));
      }
    }
    return mayPass(known, 1, allocator).get(0);
  }

  /** The blocks in which a row may pass. */
  BitSet mayPass(Map<String, BlockExtremes> known, int blockCount, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    try {
      List<BlockExtremes> extremes = new ArrayList<>();
      int nullRow = 2 * blockCount;
      for (int i = 0; i < columns.size(); i++) {
        DataType type = space.types().get(i);
        BlockExtremes one = known.get(columns.get(i));
        extremes.add(one);
        int[] rows = Selection.fillWithAll(Heap.ints(nullRow + 1), nullRow);
        Values ends =
            one == null
                ? DefaultValues.of(type).full(rows.length)
                : one.ends().pick(rows, rows.length);
        boolean[] nulls = type.nullable() ? new boolean[rows.length] : null;
        if (nulls != null) {
          nulls[nullRow] = true;
        }
        vectors.add(ArrowMapping.field(columns.get(i), type).createVector(allocator));
        ResultVectors.write(ends.withNulls(nulls), type, vectors.get(i), rows.length);
      }
      Blocks blocks = new Blocks(extremes, vectors, nullRow);
      BitSet passing = new BitSet(blockCount);
      for (int block = 0; block < blockCount; block++) {
        passing.set(block, blocks.mayPass(block));
      }
      return passing;
    } finally {
      Vectors.close(vectors);
    }
  }

  /** Asks about one block after another. The vectors have the ends of all blocks, and a NULL. */
  private final class Blocks {
    private final List<BlockExtremes> extremes;
    private final List<FieldVector> vectors;
    private final int nullRow;
    private final KeyCondition.Bound bound;
    private final KeyBox box = new KeyBox(columns.size());
    private final int[] divided = new int[MAX_DIVIDED_COLUMNS];

    Blocks(List<BlockExtremes> extremes, List<FieldVector> vectors, int nullRow) {
      this.extremes = extremes;
      this.vectors = vectors;
      this.nullRow = nullRow;
      this.bound = condition.over(vectors, nullRow + 1);
    }

    /** A range that ends at NULL has no upper bound, so the NULLs are asked about alone. */
    boolean mayPass(int block) {
      int min = 2 * block;
      int max = min + 1;
      int dividedCount = 0;
      box.unbound(0);
      for (int i = 0; i < columns.size(); i++) {
        if (isKnown(i, block)) {
          boolean hasValues = extremes.get(i).has(block, BlockExtremes.VALUES);
          boolean hasNull = extremes.get(i).has(block, BlockExtremes.NULLS);
          box.set(i, hasValues ? min : nullRow, true, hasNull ? nullRow : max, true);
          if (hasNull && hasValues && dividedCount < divided.length) {
            divided[dividedCount++] = i;
          }
        }
      }
      for (int nulls = 0; nulls < 1 << dividedCount; nulls++) {
        for (int i = 0; i < dividedCount; i++) {
          boolean isNull = (nulls >> i & 1) == 1;
          box.set(divided[i], isNull ? nullRow : min, true, isNull ? nullRow : max, true);
        }
        if (bound.ask(box).mayBeTrue()) {
          return true;
        }
      }
      return false;
    }

    /** A NULL of a column that is not Nullable is read as the default, which may lie anywhere. */
    private boolean isKnown(int column, int block) {
      BlockExtremes one = extremes.get(column);
      FieldVector ends = vectors.get(column);
      return one != null
          && one.contents()[block] != 0
          && (space.types().get(column).nullable() || !one.has(block, BlockExtremes.NULLS))
          && space.operators().get(column).compare(ends, 2 * block, ends, 2 * block + 1) <= 0;
    }
  }
}
