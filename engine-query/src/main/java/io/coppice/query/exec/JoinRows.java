package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Selection;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import io.coppice.query.cost.RowCosts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of a chain, joined with a {@link JoinTable}. They keep their order, and the partners of
 * one row keep theirs. Right rows without a partner come last. However many partners a row has, a
 * batch is of bounded size. Over a table that has spilled, that order holds for each partition.
 */
public final class JoinRows extends ColumnRows {

  // Runs that are held as a whole need a join that adds few rows and bytes to a left row.
  private static final int MAX_RUN_PARTNERS = 8;
  private static final long MAX_RUN_ROW_BYTES = 256;

  private final Rows from;
  private final JoinTable table;
  private final JoinSpec spec;
  private final Workers workers;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final int batchRows;
  private final Schema schema;
  private final Map<String, Integer> stored = new HashMap<>();

  /** Of the present left batch. */
  private final BatchMemory leftMemory;

  private final boolean leftOnce;
  private final boolean rightOnce;

  /** For the keys of left rows, their first partner plus one. */
  private final DirectGroups combinations;

  /** The present left batch; null before the first, and behind the last. */
  private ColumnBatch left;

  private int leftRows;

  /** For each left row, the next right row to try. */
  private int[] candidates = new int[0];

  /** The index of {@link GuardedKeys}, if the candidates come from it; else null. */
  private JoinIndex narrowed;

  /** The left rows before this have no more candidates. */
  private int row;

  /** The left rows before this were given already, if they have no partner. */
  private int passed;

  private final BitSet matchedLeft = new BitSet();
  private final BitSet matchedRight = new BitSet();
  private int[] lefts = new int[0];
  private int[] rights = new int[0];
  private int mostPairs;
  private boolean ended;
  private int unmatchedRight;
  private SpilledJoinRows spilled;

  /** For the batches that have no left batch. */
  private final DictionaryResults results = new DictionaryResults();

  /**
   * @param table stays with its owner
   * @param check throws once no more rows are wanted
   */
  public JoinRows(
      Rows from,
      JoinTable table,
      int batchRows,
      Workers workers,
      Runnable check,
      BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.table = table;
    this.spec = table.spec();
    this.batchRows = batchRows;
    this.workers = workers;
    this.check = check;
    this.allocator = allocator;
    this.leftMemory = new BatchMemory(allocator);

    this.schema = Batches.schema(spec.columns());
    this.leftOnce = spec.once(Join.Kind.LEFT);
    this.rightOnce = spec.once(Join.Kind.RIGHT);
    this.combinations =
        new DirectGroups(spec.keys().stream().map(key -> key.left().type()).toList());
    for (int i = 0; i < spec.stored().size(); i++) {
      stored.put(spec.stored().get(i).name(), i);
    }
  }

  @Override
  public List<OutputColumn> columns() {
    return spec.columns();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    table.build();
    if (table.hasSpilled()) {
      return nextOfPartitions();
    }
    ended |= table.rows() == 0 && !spec.keepsUnmatched(Join.Kind.LEFT);
    while (!ended) {
      check.run();
      if (row == leftRows) {
        nextLeft();
        continue;
      }
      int count = givesEachRowOnce() ? eachRow() : nextPairs();
      if (count > 0) {
        return left.with(schema, paired(count), count);
      }
    }
    ended = !resumes();
    return spec.keepsUnmatched(Join.Kind.RIGHT) ? nextUnmatchedRight() : null;
  }

  @Override
  public boolean resumes() {
    return from.resumes() && !spec.marksRight() && !table.hasSpilled();
  }

  private ColumnBatch nextOfPartitions() throws IOException {
    if (spilled == null) {
      spilled =
          new SpilledJoinRows(
              from,
              table,
              (rows, part) -> new JoinRows(rows, part, batchRows, workers, check, allocator),
              check,
              allocator);
    }
    return spilled.next(memory);
  }

  private void nextLeft() throws IOException {
    leftMemory.release();
    ended = !from.next();
    left = ended ? null : from.columnBatch(leftMemory);
    leftRows = ended ? 0 : left.rows();
    row = 0;
    passed = 0;
    matchedLeft.clear();
    if (leftRows == 0) {
      return;
    }
    long pairBytes =
        table.rowBytes()
            + (long) left.columns().stream().mapToDouble(BatchColumn::rowBytes).sum()
            + 1;
    mostPairs =
        (int)
            Math.max(
                1,
                Math.min(
                    Math.max(batchRows, leftRows), Threshold.JOIN_BATCH_BYTES.size() / pairBytes));
    if (candidates.length < leftRows) {
      candidates = Heap.ints(leftRows);
    }
    try (BatchMemory ofKeys = new BatchMemory(allocator)) {
      TypedExpression.Batch values = new TypedExpression.Batch(left, ofKeys);
      List<BatchColumn> keys = spec.keys().stream().map(key -> key.left().column(values)).toList();
      narrowed = table.guardedKeys().find(values, candidates, workers);
      if (narrowed == null) {
        find(keys, ofKeys);
      }
      if (spec.closest().isPresent()) {
        table.findClosest(spec.closest().get().left().column(values), candidates);
      }
    }
  }

  /** Puts the first partner of each left row into {@link #candidates}. */
  private void find(List<BatchColumn> keys, BatchMemory ofKeys) throws IOException {
    CodedValues coded = keys.size() == 1 ? keys.get(0).coded() : null;
    DictionaryResults.Entry known = left.results().of(table);
    if (coded != null && known.pays(coded)) {
      BatchColumn values = keys.get(0).dictionary();
      int[] partners = known.result(int[].class, () -> partners(List.of(values), values.rows()));
      Arrays.fill(candidates, 0, leftRows, 0);
      coded.codes().addLookedUp(partners, candidates);
    } else if (keys.size() < 2 || !findKnown(keys, ofKeys)) {
      table.find(JoinKeys.ofLeft(spec, keys), leftRows, candidates, workers);
    }
  }

  /** Looks each combination of keys up once; false if there may be too many. */
  private boolean findKnown(List<BatchColumn> keys, BatchMemory ofKeys) {
    combinations.count(leftRows);
    int[] found =
        ofKeys.lendingTo(
            () ->
                combinations.of(
                    keys,
                    leftRows,
                    (some, count) -> plus(1, partners(some, count), Heap.ints(count), count)));
    if (found != null) {
      plus(-1, found, candidates, leftRows);
    }
    return found != null;
  }

  private static int[] plus(int summand, int[] from, int[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[i] + summand;
    }
    return to;
  }

  private int[] partners(List<BatchColumn> keys, int count) {
    int[] partners = Heap.ints(count);
    try {
      table.find(JoinKeys.ofLeft(spec, keys), count, partners, Workers.NONE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return partners;
  }

  private int nextPairs() throws IOException {
    int count = matches(holding(pairs()));
    return spec.keepsUnmatched(Join.Kind.LEFT) ? withUnmatched(count) : count;
  }

  /** Whether the result is the whole left batch, each row with its first partner or with none. */
  private boolean givesEachRowOnce() {
    return row == 0
        && leftRows <= mostPairs
        && spec.keepsUnmatched(Join.Kind.LEFT)
        && spec.strictness() != Join.Strictness.ANTI
        && spec.condition().isEmpty()
        && !spec.marksRight()
        && (leftOnce || spec.closest().isPresent() || table.unique());
  }

  private int eachRow() {
    grow(leftRows);
    Selection.fillWithAll(lefts, leftRows);
    int none = table.rows() + 1;
    for (int at = 0; at < leftRows; at++) {
      rights[at] = candidates[at] + (none & candidates[at] >> 31);
    }
    row = leftRows;
    return leftRows;
  }

  /** Lists the next pairs with equal keys; returns how many. */
  private int pairs() {
    if (row == 0 && leftRows <= mostPairs && !leftOnce && !rightOnce && table.unique()) {
      return singlePairs();
    }
    boolean decided = spec.condition().isEmpty();
    boolean firstOnly = leftOnce && decided || spec.closest().isPresent();
    int[] heads = candidates;
    int count = 0;
    int at = row;
    for (; at < leftRows; at++) {
      int right = heads[at];
      if (right < 0) {
        continue;
      }
      // Without a further condition, the first left row of a key takes the whole chain.
      if (leftOnce && matchedLeft.get(at) || rightOnce && decided && matchedRight.get(right)) {
        continue;
      }
      for (;
          right >= 0 && count < mostPairs;
          right = firstOnly ? JoinIndex.NONE : nextCandidate(right)) {
        if (count == lefts.length) {
          grow(count + 1);
        }
        lefts[count] = at;
        rights[count++] = right;
      }
      if (right >= 0) {
        heads[at] = right;
        break;
      }
    }
    row = at;
    return count;
  }

  private int nextCandidate(int right) {
    return narrowed == null ? table.next(right) : narrowed.next(right);
  }

  /** The pairs of a whole batch whose rows have one partner at most. */
  private int singlePairs() {
    grow(leftRows);
    int[] heads = candidates;
    int[] toLeft = lefts;
    int[] toRight = rights;
    int count = 0;
    for (int at = 0; at < leftRows; at++) {
      toLeft[count] = at;
      toRight[count] = heads[at];
      count += ~heads[at] >>> 31;
    }
    row = leftRows;
    return count;
  }

  private void grow(int pairs) {
    if (lefts.length < pairs) {
      int size = Math.max(pairs, Math.max(1024, 4 * lefts.length));
      lefts = Heap.copyOf(lefts, size);
      rights = Heap.copyOf(rights, size);
    }
  }

  /** Keeps the pairs for which the condition holds. */
  private int holding(int count) throws IOException {
    if (count == 0 || spec.condition().isEmpty()) {
      return count;
    }
    TypedExpression condition = spec.condition().get();
    List<BatchColumn> read = new ArrayList<>();
    Selection ofLeft = Selection.ascending(lefts, count);
    Selection ofRight = Selection.of(rights, count);
    for (String name : condition.columns()) {
      Integer place = stored.get(name);
      read.add(
          place == null
              ? left.column(name).pick(ofLeft, memory)
              : table.pick(place, ofRight, spec.stored().get(place).type(), memory));
    }
    boolean[] holds = condition.truths(left.with(conditionSchema(), read, count), allocator);
    memory.release();
    return keepPairs(holds, count);
  }

  private int keepPairs(boolean[] holds, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      lefts[kept] = lefts[i];
      rights[kept] = rights[i];
      kept += holds[i] ? 1 : 0;
    }
    return kept;
  }

  private Schema conditionSchema() {
    List<Field> fields = new ArrayList<>();
    for (String name : spec.condition().orElseThrow().columns()) {
      fields.add(Field.nullable(name, ArrowType.Null.INSTANCE)); // only the names count
    }
    return new Schema(fields);
  }

  /** Notes which rows have a partner, and keeps the pairs that the strictness allows. */
  private int matches(int count) {
    boolean marksLeft = leftOnce || spec.keepsUnmatched(Join.Kind.LEFT);
    boolean marksRight = spec.marksRight();
    if (!marksLeft && !marksRight) {
      return count;
    }
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int at = lefts[i];
      int right = rights[i];
      if (leftOnce && matchedLeft.get(at)) {
        continue;
      }
      matchedLeft.set(at);
      if (rightOnce && matchedRight.get(right)) {
        continue;
      }
      if (marksRight) {
        matchedRight.set(right);
      }
      lefts[kept] = at;
      rights[kept++] = right;
    }
    return spec.strictness() == Join.Strictness.ANTI ? 0 : kept;
  }

  /** Puts the left rows that turned out to have no partner between the pairs. */
  private int withUnmatched(int count) {
    int total = count;
    for (int at = matchedLeft.nextClearBit(passed);
        at < row;
        at = matchedLeft.nextClearBit(at + 1)) {
      total++;
    }
    grow(total);
    int pair = count - 1;
    int alone = row;
    for (int to = total - 1; to > pair; to--) {
      alone = matchedLeft.previousClearBit(alone - 1);
      for (; pair >= 0 && lefts[pair] > alone; pair--, to--) {
        lefts[to] = lefts[pair];
        rights[to] = rights[pair];
      }
      lefts[to] = alone;
      rights[to] = table.rows();
    }
    passed = row;
    return total;
  }

  private ColumnBatch nextUnmatchedRight() throws IOException {
    check.run();
    int most =
        (int)
            Math.max(
                1, Threshold.JOIN_BATCH_BYTES.cap(batchRows * table.rowBytes()) / table.rowBytes());
    int count = 0;
    unmatchedRight = matchedRight.nextClearBit(unmatchedRight);
    while (unmatchedRight < table.rows() && count < most) {
      grow(count + 1);
      rights[count++] = unmatchedRight;
      unmatchedRight = matchedRight.nextClearBit(unmatchedRight + 1);
    }
    left = null;
    return count > 0 ? new ColumnBatch(schema, paired(count), count, results) : null;
  }

  /** The columns of the first of the listed pairs. */
  private List<BatchColumn> paired(int given) {
    boolean whole = left != null && given == leftRows && eachOnce();
    Selection ofLeft = Selection.ascending(lefts, given);
    Selection ofRight = Selection.of(rights, given);
    List<BatchColumn> all = new ArrayList<>();
    for (Field field : schema.getFields()) {
      DataType type = spec.columns().get(all.size()).type();
      String name =
          left != null
              ? field.getName()
              : spec.filled().getOrDefault(field.getName(), field.getName());
      Integer place = stored.get(name);
      if (place != null) {
        all.add(table.pick(place, ofRight, type, memory));
      } else if (left == null) {
        all.add(BatchColumn.of(DefaultValues.of(type), type, given, memory));
      } else if (whole && left.field(name).isNullable() == field.isNullable()) {
        all.add(left.column(name));
      } else {
        all.add(left.column(name).pick(ofLeft, type, memory));
      }
    }
    return all;
  }

  private boolean eachOnce() {
    for (int i = 0; i < leftRows; i++) {
      if (lefts[i] != i) {
        return false;
      }
    }
    return true;
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (spec.marksRight() || !spec.isRepeatable()) {
      return Optional.empty();
    }
    table.build();
    if (table.hasSpilled() || table.rows() == 0 || (request.holdsRows() && !addsLittle())) {
      return Optional.empty();
    }
    return RunStages.of(
        from,
        request.costing(RowCosts.LOOKUP_NANOS),
        input ->
            new JoinRows(
                input, table, batchRows, Workers.NONE, Cancellation.current()::check, allocator),
        allocator);
  }

  private boolean addsLittle() {
    int maxPartners = (int) Math.min(MAX_RUN_PARTNERS, MAX_RUN_ROW_BYTES / table.rowBytes());
    return maxPartners > 0
        && (leftOnce || spec.closest().isPresent() || table.hasChainsOfAtMost(maxPartners));
  }

  @Override
  public void close() throws IOException {
    memory.release();
    leftMemory.release();
    Closing.all(spilled == null ? List.of(from) : List.of(spilled, from));
  }
}
