package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.ColumnBuffer;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.query.profile.Meter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.arrow.memory.BufferAllocator;

/**
 * ROLLUP, CUBE or GROUPING SETS from the finest groups. The rows are grouped once, by all keys. The
 * states of these groups are then merged for each set. Where the finest groups are too many for
 * that, each further row is grouped once for each set, which can spill.
 *
 * <p>Immutable; any thread may use it.
 */
public final class Subtotals {

  /** A set's groups come from the smallest of so many sets before it that has its keys. */
  private static final int MAX_KEPT_LEVELS = 16;

  private final Grouping finest;
  private final Grouping all;
  private final List<List<Integer>> sets;
  private final UnaryOperator<Rows> repeating;
  private final Meter meter;
  private final BufferAllocator allocator;

  /**
   * @param keys over the rows
   * @param setKeys over the repeated rows: one for each key, then the number of the set, from 1
   * @param sets the places of the keys of each set
   * @param repeating gives rows once for each set, as {@link GroupingSetRows} does
   * @param meter counts the rows of merged states as if they had been repeated
   */
  public Subtotals(
      List<TypedExpression> keys,
      List<TypedExpression> setKeys,
      List<GroupRows.Aggregate> aggregates,
      List<List<Integer>> sets,
      UnaryOperator<Rows> repeating,
      Meter meter,
      BufferAllocator allocator) {
    this.meter = meter;
    this.finest = new Grouping(keys, aggregates);
    this.all = new Grouping(setKeys, aggregates);
    this.sets = List.copyOf(sets);
    this.repeating = repeating;
    this.allocator = allocator;
  }

  /** Whether merging pays, and gives the results that the rows give in their order. */
  public boolean merges() {
    try (GroupStates states = new GroupStates(finest, allocator)) {
      return finest.keyed() && sets.size() > 1 && states.commutative();
    }
  }

  /** The states of all sets over some rows, which are taken over. */
  public GroupRows.States over(Rows rows, GroupResources resources) {
    return new ChainStates(rows, this, resources);
  }

  Grouping finest() {
    return finest;
  }

  int setCount() {
    return sets.size();
  }

  /** The grouping of the {@link #repeated} rows. */
  Grouping all() {
    return all;
  }

  /** A batch, which is borrowed, once for each set. */
  Rows repeated(ColumnBatch batch) {
    LentRows lent = new LentRows(List.of(), null);
    lent.lend(batch);
    return repeating.apply(lent);
  }

  /** Whether the states of all sets fit into so much memory. */
  boolean fit(GroupStates groups, long limitBytes) {
    return !Threshold.GROUP_SUBTOTAL_MERGES.isExceededBy((long) groups.count() * sets.size())
        && groups.sizeBytes() <= limitBytes / sets.size();
  }

  /** New states of the groups of all sets. */
  GroupStates of(GroupStates groups, GroupResources resources, long spareBytes) {
    GroupStates states = new GroupStates(all, allocator);

    boolean done = false;
    try (Meter.Span span = meter.enter()) {
      meter.gaveUnread(groups.rowCount() * sets.size());
      states.use(resources, spareBytes);
      Block keys = groups.keys();
      int[] each = Selection.fillWithAll(Heap.ints(keys.rows()), keys.rows());
      Level finestLevel = new Level(List.of(), each, each, 0);
      Deque<Level> recent = new ArrayDeque<>();
      for (int set = 0; keys.rows() > 0 && set < sets.size(); set++) {
        resources.read().refuseIfCancelled();
        Level finer = finestLevel;
        for (Level known : recent) {
          if (known.members.length < finer.members.length
              && known.keys.containsAll(sets.get(set))) {
            finer = known;
          }
        }
        recent.addFirst(level(set, finer, keys, states));
        states.merge(groups, recent.getFirst().groups);
        if (recent.size() > MAX_KEPT_LEVELS) {
          recent.removeLast();
        }
      }
      done = true;
      return states;
    } finally {

      if (!done) {
        states.close();
      }
    }
  }

  /**
   * The groups of one set.
   *
   * @param members one of the finest groups for each of them
   * @param groups the number of the group of each finest one
   * @param first the least of those numbers
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Level(List<Integer> keys, int[] members, int[] groups, int first) {}

  /** Adds the groups of a set. It looks up only one key for each group of a finer set. */
  private Level level(int set, Level finer, Block finestKeys, GroupStates to) {
    int first = to.count();
    int count = finer.members.length;
    int[] ofFiner =
        to.groupsOfStates(
            keysOf(
                set,
                count == finestKeys.rows()
                    ? finestKeys
                    : finestKeys.take(finer.members, 0, count)));
    int[] members = Heap.ints(to.count() - first);
    int[] groups = Heap.ints(finestKeys.rows());
    for (int i = 0; i < groups.length; i++) {
      groups[i] = ofFiner[finer.groups[i] - finer.first];
      members[groups[i] - first] = i;
    }
    return new Level(sets.get(set), members, groups, first);
  }

  /** The keys of a set, defaults for the others, and the number of the set. */
  private Block keysOf(int set, Block finestKeys) {
    List<DataType> types = all.keyTypes();
    List<CompactColumn> keys = new ArrayList<>();
    for (int key = 0; key < types.size(); key++) {
      if (sets.get(set).contains(key)) {
        keys.add(finestKeys.column(key));
      } else {
        ColumnBuffer repeated = new ColumnBuffer(types.get(key));
        repeated.add(
            key == types.size() - 1
                ? Values.Longs.constant(set + 1L)
                : DefaultValues.of(types.get(key)),
            0,
            finestKeys.rows());
        keys.add(repeated.take());
      }
    }
    return new Block(types, keys, finestKeys.rows());
  }
}
