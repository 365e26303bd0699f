package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * One of the conditions that must all hold: narrows a selection of rows. Comparisons of a column
 * with a constant are made where the values lie, all else on columns of the rows still selected.
 *
 * <p>Immutable; any thread may use it.
 */
public final class Selector {
  private final TypedExpression condition;
  private final Set<String> columns;
  private final boolean repeatable;

  /** The type of the column if it looks at just one, and else null. */
  private final DataType type;

  /** The condition as a test of a column as it lies, or null. */
  private final ArgumentTest test;

  /** The condition as a test of the sizes of a column's strings or arrays, or null. */
  private final ArgumentTest sizeTest;

  /** The two conditions that {@link #test} stands for, or none. */
  private final List<Selector> joined;

  /** The condition of a {@linkplain Hints#prefilter prefilter}, or null. */
  private final Selector prefiltered;

  private Selector(Selector first, Selector second, ArgumentTest both) {
    this.condition = first.condition;
    this.columns = first.columns;
    this.type = first.type;
    this.test = both;
    this.sizeTest = null;
    this.repeatable = first.repeatable && second.repeatable;
    this.joined = List.of(first, second);
    this.prefiltered = null;
  }

  private Selector(TypedExpression condition) {
    this.joined = List.of();
    this.prefiltered = prefiltered(condition).map(Selector::new).orElse(null);
    this.condition = condition;
    this.columns = condition.columns();
    this.type = columns.size() == 1 ? condition.columnTypes().get(0) : null;
    this.test = test(condition);
    this.sizeTest = sizeTest(condition, test);
    this.repeatable = condition.repeatable();
  }

  /**
   * The conditions that an expression joins by {@code and}, the cheapest first. A row is kept by
   * all of them exactly when the expression is true for it. A condition that may fail stays after
   * all that are written before it. {@code indexHint} and true constants are left out.
   *
   * @param condition filterable
   */
  public static List<Selector> of(TypedExpression condition) {
    List<TypedExpression> parts = new ArrayList<>();
    split(condition, parts);
    return parts.stream()
        .map(Selector::new)
        .sorted(Comparator.comparingInt(Selector::cost))
        .toList();
  }

  /** As {@link #of}, but a call such as {@code rand()} has one value in all the conditions. */
  @Internal
  public static List<Selector> sharingValues(TypedExpression condition) {
    List<Selector> all = of(condition);
    return all.stream().filter(one -> !one.repeatable).count() < 2
        ? all
        : Stream.concat(
                all.stream().takeWhile(Selector::repeatable), Stream.of(new Selector(condition)))
            .toList();
  }

  /** The same conditions, with the bounds of one column joined, so that one pass tests them. */
  public static List<Selector> withRanges(List<Selector> selectors) {
    List<Selector> all = new ArrayList<>();
    for (Selector next : selectors) {
      boolean joined = false;
      for (int i = 0; i < all.size() && !joined; i++) {
        Optional<Selector> both = all.get(i).and(next);
        joined = both.isPresent();
        all.set(i, both.orElse(all.get(i)));
      }
      if (!joined) {
        all.add(next);
      }
    }
    return List.copyOf(all);
  }

  private Optional<Selector> and(Selector other) {
    return test == null || other.test == null || !columns.equals(other.columns)
        ? Optional.empty()
        : test.and(other.test).map(both -> new Selector(this, other, both));
  }

  private static void split(TypedExpression condition, List<TypedExpression> to) {
    boolean splits =
        condition instanceof TypedExpression.FunctionResult call
            && call.function().equals("and")
            && call.arguments().stream().allMatch(TypedExpression::filterable);
    if (splits) {
      ((TypedExpression.FunctionResult) condition).arguments().forEach(part -> split(part, to));
    } else if (!alwaysTrue(condition) || prefiltered(condition).isPresent()) {
      to.add(condition);
    }
  }

  private static Optional<TypedExpression> prefiltered(TypedExpression hint) {
    return Hints.prefiltered(hint).filter(one -> one.filterable() && one.repeatable());
  }

  private static boolean alwaysTrue(TypedExpression condition) {
    return (condition instanceof TypedExpression.FunctionResult call
            && call.function().equals("indexHint"))
        || (condition.constantValue().orElse(null) instanceof Values.Longs value
            && !value.isNull(0)
            && value.get(0) != 0);
  }

  private int cost() {
    if (condition.constantValue().isPresent()) {
      return 0;
    }
    if (test == null) {
      return 4;
    }
    if (test instanceof ArgumentTest.Strings strings) {
      return !strings.exact() ? 4 : sizeTest != null ? 2 : 3;
    }
    return test instanceof ArgumentTest.Members ? 2 : 1;
  }

  /**
   * The relative cost of reading and testing a row, if this is a test of a column that cannot fail;
   * and else 0.
   */
  @Internal
  public int testCost() {
    if (test == null || !test.exact() || !repeatable) {
      return 0;
    }
    if (test instanceof ArgumentTest.Strings && sizeTest == null && !type.isLowCardinality()) {
      return 16;
    }
    return test instanceof ArgumentTest.Members ? 3 : 2;
  }

  private static ArgumentTest sizeTest(TypedExpression condition, ArgumentTest test) {
    if (test instanceof ArgumentTest.Strings strings && strings.matcher().onlyEmpty()) {
      return new ArgumentTest.Longs(0, 0, 0, strings.others());
    }
    if (!(condition instanceof TypedExpression.FunctionResult call)) {
      return null;
    }
    if (call.measured().isPresent()) {
      return new ArgumentTest.Longs(0, 0, 0, !call.function().equals("empty"));
    }
    return call.test()
        .filter(
            of ->
                call.arguments().get(of.argument()) instanceof TypedExpression.FunctionResult size
                    && size.function().equals("length")
                    && size.measured().isPresent())
        .orElse(null);
  }

  /** Whether it looks only at the sizes of the strings or arrays of its one column. */
  public boolean bySize() {
    return sizeTest != null;
  }

  /** As {@link #select} for a condition that is {@link #bySize}, given the sizes as UInt64. */
  public int selectBySize(FieldVector sizes, int[] rows, int count) {
    return selectBySize(
        ArrowValues.readNarrow(sizes, PlainType.UINT64, sizes.getValueCount()), rows, count);
  }

  /** As {@link #selectBySize(FieldVector, int[], int)}. */
  @Internal
  public int selectBySize(Values sizes, int[] rows, int count) {
    return sizeTest.select(sizes, rows, count);
  }

  private static ArgumentTest test(TypedExpression condition) {
    if (!(condition instanceof TypedExpression.FunctionResult call)) {
      return null;
    }
    ArgumentTest test = call.test().orElse(null);
    boolean ofColumn =
        test != null
            && call.arguments().get(test.argument()) instanceof TypedExpression.ColumnReference;
    // The zeros that fill a FixedString are not compared as a String's bytes are.
    return ofColumn && (!(test instanceof ArgumentTest.Strings) || isString(call, test))
        ? test
        : null;
  }

  private static boolean isString(TypedExpression.FunctionResult call, ArgumentTest test) {
    return call.arguments().get(test.argument()).type().bare() == PlainType.STRING;
  }

  /** The columns it looks at. */
  public Set<String> columns() {
    return columns;
  }

  /** The condition as text. */
  public String text() {
    return joined.isEmpty()
        ? condition.text()
        : joined.get(0).text() + " AND " + joined.get(1).text();
  }

  /** Whether equal values have the same answer, whenever it is asked. */
  public boolean repeatable() {
    return repeatable;
  }

  /**
   * Whether it may be asked of each value of a LowCardinality column once rather than of each row:
   * it looks at that column alone and has always the same answer.
   */
  public boolean byValue() {
    return columns.size() == 1
        && repeatable()
        && condition.columnTypes().stream().allMatch(t -> t.isLowCardinality());
  }

  /**
   * Keeps the numbers of rows for which the condition is true at the start of {@code rows}.
   *
   * @param batch borrowed; it has the columns
   * @param rows ascending numbers of {@code count} rows
   * @return how many are kept
   */
  public int select(VectorSchemaRoot batch, int[] rows, int count, BufferAllocator allocator) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      return select(ColumnBatch.of(batch, memory), rows, count, allocator);
    }
  }

  /** As {@link #select(VectorSchemaRoot, int[], int, BufferAllocator)}. */
  @Internal
  public int select(ColumnBatch batch, int[] rows, int count, BufferAllocator allocator) {
    if (count == 0) {
      return 0;
    }
    if (prefiltered != null) {
      return selectUnlessFailing(batch, rows, count, allocator);
    }
    BatchColumn column = type == null ? null : batch.column(columns.iterator().next());
    CodedValues coded =
        column == null || !repeatable || !condition.boundedCost() ? null : column.coded();
    DictionaryResults.Entry known = coded == null ? null : batch.results().of(this);
    Answers answers =
        known == null || !known.pays(coded)
            ? null
            : known.result(Answers.class, () -> answers(coded.dictionary(), allocator));
    if (answers != null) {
      return answers.count == 0 || answers.count == answers.passing.length
          ? Math.min(answers.count, 1) * count
          : NotInlined.get(() -> coded.codes().select(answers.passing, rows, count));
    }
    Values values = test == null || column == null ? null : column.values(type);
    if (values == null || !test.takes(values)) {
      return joined.isEmpty()
          ? evaluate(batch, rows, count, allocator)
          : joined
              .get(1)
              .select(batch, rows, joined.get(0).select(batch, rows, count, allocator), allocator);
    }
    int passed = NotInlined.get(() -> test.select(values, rows, count));
    int kept = NumberTests.withoutNulls(values, rows, passed);
    return test.exact() || kept == 0 ? kept : evaluate(batch, rows, kept, allocator);
  }

  private int selectUnlessFailing(
      ColumnBatch batch, int[] rows, int count, BufferAllocator allocator) {
    int[] kept = Arrays.copyOf(rows, count);
    try {
      int left = prefiltered.select(batch, kept, count, allocator);
      System.arraycopy(kept, 0, rows, 0, left);
      return left;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      Cancellation.spend(0); // throws again if the statement has ended
      return count;
    }
  }

  /** A 1 for each value of a dictionary that passes, and how many those are. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Answers(byte[] passing, int count) {}

  private Answers answers(Values dictionary, BufferAllocator allocator) {
    int size = dictionary.size();
    int[] places = Selection.fillWithAll(Heap.ints(size), size);
    int count;
    if (test != null && test.exact() && test.takes(dictionary)) {
      count = test.select(dictionary, places, NumberTests.withoutNulls(dictionary, places, size));
    } else {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        Schema schema = new Schema(List.of(ArrowMapping.field(columns.iterator().next(), type)));
        List<BatchColumn> only = List.of(BatchColumn.of(dictionary, type, size, memory));
        count =
            select(
                new ColumnBatch(schema, only, size, new DictionaryResults()),
                places,
                size,
                allocator);
      }
    }
    byte[] passing = Heap.bytes(size);
    for (int i = 0; i < count; i++) {
      passing[places[i]] = 1;
    }
    return new Answers(passing, count);
  }

  /** As {@link #select} given the one column, where its values alone decide; else -1. */
  public int selectInPlace(FieldVector vector, int[] rows, int count) {
    if (test == null || !test.exact()) {
      return -1;
    }
    Values values = ArrowValues.readNarrow(vector, type, vector.getValueCount());
    return test.takes(values)
        ? test.select(values, rows, NumberTests.withoutNulls(values, rows, count))
        : -1;
  }

  private int evaluate(ColumnBatch batch, int[] rows, int count, BufferAllocator allocator) {
    if (count < (condition.boundedCost() ? batch.rows() / 2 : batch.rows()) && !columns.isEmpty()) {
      return selectFew(batch, rows, count, allocator);
    }
    try {
      boolean[] holds = condition.truths(batch, allocator);
      return count == batch.rows()
          ? NumberTests.listFlagged(holds, true, rows, count)
          : NumberTests.flagged(holds, true, rows, count);
    } catch (EngineException e) {
      if (count == batch.rows()) {
        throw e;
      }
      // The row that fails may be one that an earlier condition has excluded.
      return selectFew(batch, rows, count, allocator);
    }
  }

  /** The condition over the selected rows alone. */
  private int selectFew(ColumnBatch batch, int[] rows, int count, BufferAllocator allocator) {
    boolean[] holds;
    try (BatchMemory memory = new BatchMemory(allocator)) {
      holds = condition.truths(batch.pick(Selection.ascending(rows, count), memory), allocator);
    }
    return keep(holds, rows, count);
  }

  private static int keep(boolean[] holds, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      rows[kept] = rows[i];
      kept += holds[i] ? 1 : 0;
    }
    return kept;
  }
}
