package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.expression.keys.KeptGroups;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.aggregate.DeferredResults;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.aggregate.Threads;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The groups of some rows and the states of aggregate functions over them. Those of later rows can
 * be added as they are. Confined to one thread at a time.
 */
public final class GroupStates implements BatchSink {
  /** States are compacted above this size at the latest. */
  private static final long MAX_LOOSE_BYTES = 256L << 20;

  /** Smaller copies of states are counted only when they are there. */
  private static final long MIN_RESERVED_COPY_BYTES = 1 << 20;

  /** Smaller states do not change the number of partitions, which decides the order of groups. */
  private static final long LARGE_STATE_BYTES = 2 << 10;

  private final Grouping grouping;
  private final BufferAllocator allocator;

  /** Null without keys, and after {@link #takeKeys}. */
  private GroupKeys groups;

  /** Null unless the table has keys of earlier runs, which need have no row here. */
  private KeptGroups kept;

  private int countWithoutTable = 1;
  private final Reserved reserved;
  private final BatchMemory memory;
  private final BatchMemory resultMemory = BatchMemory.ofVectors();
  private final GroupOrder order = new GroupOrder();
  private final List<Aggregator> states = new ArrayList<>();

  /** Null until they are asked for, as are the {@link #vectors}. */
  private Block results;

  private List<FieldVector> vectors;
  private Threads threads = Threads.NONE;

  /** Null where functions may not spill. */
  private GroupResources resources;

  /** Whether the groups are those of one partition, which cannot be divided further. */
  private boolean partitioned;

  private long looseBytes = MAX_LOOSE_BYTES;
  private long compactedBytes;
  private long heapBytes;
  private long rowCount;
  private double inputBytes;

  /** States of no rows; memory is taken of an allocator that any thread may use. */
  public GroupStates(
      List<TypedExpression> keys, List<GroupRows.Aggregate> aggregates, BufferAllocator allocator) {
    this(new Grouping(keys, aggregates), allocator);
  }

  GroupStates(Grouping grouping, BufferAllocator parent) {
    this.grouping = grouping;
    this.allocator = parent.newChildAllocator("groups", 0, Long.MAX_VALUE);
    this.reserved = new Reserved(allocator, "GROUP BY");
    this.memory = new BatchMemory(allocator);
    this.groups = grouping.keyed() ? new GroupKeys(grouping.keyTypes()) : null;
    for (GroupRows.Aggregate aggregate : grouping.aggregates()) {
      states.add(aggregate.function().create(allocator));
    }
    states.forEach(state -> state.linkTo(states));
  }

  /** The allocator of the statement. */
  BufferAllocator allocator() {
    return allocator.getParentAllocator();
  }

  /** Says that many such states with keys are held at once. */
  void expectCacheMisses() {
    groups.expectCacheMisses();
  }

  Grouping grouping() {
    return grouping;
  }

  /** Lets the functions use threads and files, and put off work that takes up to so much memory. */
  void use(GroupResources given, long spareBytes) {
    resources = given;
    threads = given.threads();
    looseBytes = Math.min(MAX_LOOSE_BYTES, spareBytes);
    states.forEach(state -> state.use(threads));
  }

  @Override
  public boolean takesColumns() {
    return true;
  }

  @Override
  public void add(VectorSchemaRoot rows) {
    addColumns(ColumnBatch.of(rows, memory));
  }

  @Override
  public void addColumns(ColumnBatch piece) {
    try {
      TypedExpression.Batch values = new TypedExpression.Batch(piece, memory);
      int[] of =
          groups == null
              ? Aggregator.oneGroup(piece.rows())
              : groups.of(evaluate(grouping.keys(), values), piece.rows(), memory);
      if (kept != null) {
        kept.use(of, piece.rows(), count());
      }
      if (grouping.takesRowsByGroup() && GroupOrder.pays(of, piece.rows(), count())) {
        ColumnBatch ordered = piece.pick(order.of(of, piece.rows(), count()), memory);
        values = new TypedExpression.Batch(ordered, memory);
        of = order.groups();
      }
      for (int i = 0; i < states.size(); i++) {
        List<TypedExpression> arguments = grouping.aggregates().get(i).arguments();
        states.get(i).addColumns(evaluate(arguments, values), of, piece.rows(), count());
      }
      rowCount += piece.rows();
      reserve();
    } finally {
      memory.release();
    }
  }

  private List<BatchColumn> evaluate(
      List<TypedExpression> expressions, TypedExpression.Batch values) {
    List<BatchColumn> columns = Batches.evaluate(expressions, values);
    for (int i = 0; rowCount == 0 && groups != null && i < columns.size(); i++) {
      inputBytes += columns.get(i).rowBytes();
    }
    return columns;
  }

  /** About the size of a row: of its keys and arguments, or of the large states that it adds. */
  long rowBytes() {
    long addedBytes = rowCount == 0 ? 0 : stateBytes() / rowCount;
    return Math.max((long) inputBytes, addedBytes < LARGE_STATE_BYTES ? 0 : addedBytes);
  }

  /** Adds rows of a partition, given as their {@linkplain Grouping#inputs inputs}. */
  void addInputs(List<BatchColumn> inputs, int rows) {
    partitioned = true;
    try {
      int[] of = groups.ofScattered(grouping.keys(inputs), rows, memory);
      for (int i = 0; i < states.size(); i++) {
        states.get(i).addColumns(grouping.arguments(i, inputs), of, rows, count());
      }
      rowCount += rows;
      reserve();
    } finally {
      memory.release();
    }
  }

  /** The group of each row of keys. New groups get their states from {@link #merge}. */
  int[] groupsOfStates(Block keys) {
    try {
      return groups.ofScattered(keys.open(memory), keys.rows(), memory);
    } finally {
      memory.release();
    }
  }

  /** Adds the groups of rows that come behind; {@code later} stays as it is. */
  public void add(GroupStates later) {
    if (later.kept == null) {
      add(later.keys(memory), later);
    } else if (later.rowCount > 0) {
      merge(
          later,
          later.kept.numbersIn(
              this,
              later.count(),
              some -> groupsOfStates(later.keys(memory).take(some, 0, some.length))));
    }
    rowCount += later.rowCount;
  }

  /**
   * Adds the states of a run, and clears them for a later one. If most of their keys were known
   * here, they keep these. The result is the same, because each kept key has its place here.
   */
  void takeRun(GroupStates later, boolean mayKeepKeys) {
    int before = count();
    add(later);
    int usedCount = later.usedCount();
    if (mayKeepKeys
        && groups != null
        && Threshold.GROUP_KEPT_KEYS.isReachedBy(usedCount)
        && count() - before <= usedCount / 2
        && usedCount >= later.count() / 2) {
      later.kept = later.kept == null ? new KeptGroups() : later.kept;
      later.kept.clear();
      later.clearStates();
    } else {
      later.clear();
    }
  }

  /** Whether some groups may have no row. Such states can only be added to others. */
  boolean hasKeptKeys() {
    return kept != null;
  }

  /** How many groups have a row. */
  int usedCount() {
    return kept == null ? count() : kept.usedCount();
  }

  /** Adds the groups of other states under these keys, a row for each. */
  void add(Block keys, GroupStates later) {
    int[] of = groups == null ? Aggregator.oneGroup(1) : groupsOfStates(keys);
    // What is merged needs an entry for each group, and no more.
    merge(later, Arrays.copyOf(of, later.count()));
  }

  /**
   * Adds some groups of other states.
   *
   * @param keys of all groups of the other
   * @param mapping -1 for each group of the other, before and afterwards
   */
  void add(GroupStates other, Block keys, int[] chosen, int[] mapping) {
    try {
      int[] of = groupsOfStates(keys.take(chosen, 0, chosen.length));
      map(chosen, of, mapping);
      merge(other, mapping);
    } finally {
      map(chosen, null, mapping);
    }
  }

  /** Maps some groups to others, or to none if those are null. */
  private static void map(int[] chosen, int[] to, int[] mapping) {
    for (int i = 0; i < chosen.length; i++) {
      mapping[chosen[i]] = to == null ? -1 : to[i];
    }
  }

  /** Adds each group of other states to the group here that the mapping names, or to none at -1. */
  void merge(GroupStates other, int[] mapping) {
    for (int i = 0; i < states.size(); i++) {
      states.get(i).merge(other.states.get(i), mapping, count());
    }
    reserve();
  }

  /** Forgets all groups and keeps what memory it can; always true. */
  public boolean clear() {
    if (groups != null) {
      groups.clear();
    }
    kept = null;
    clearStates();
    return true;
  }

  private void clearStates() {
    dropResults();
    for (int i = 0; i < states.size(); i++) {
      if (!states.get(i).clear()) {
        states.get(i).close();
        states.set(i, grouping.aggregates().get(i).function().create(allocator));
        states.get(i).use(threads);
      }
    }
    rowCount = 0;
    compactedBytes = 0;
    inputBytes = 0;
  }

  /** Whether the results depend on the order in which rows are added or states merged. */
  public boolean ordered() {
    return groups != null || states.stream().anyMatch(Aggregator::ordered);
  }

  /** Whether the order of rows and of merges changes the results by rounding at most. */
  boolean commutative() {
    return states.stream().allMatch(Aggregator::commutative);
  }

  private void reserve() {
    measure();
    reserved.growTo(heapBytes);
  }

  private void measure() {
    long bytes = stateBytes();
    // Compacting takes as much again.
    if (resources != null
        && (groups == null || partitioned)
        && resources.threshold().exceeded(2 * bytes)) {
      states.forEach(state -> state.spill(() -> SetOverflow.loneFile(resources)));
      bytes = stateBytes();
      compactedBytes = Math.min(compactedBytes, bytes);
    }
    if (bytes > looseBytes && bytes > 2 * compactedBytes) {
      compact();
      bytes = compactedBytes;
    }
    bytes += kept == null ? 0 : kept.heapBytes();
    heapBytes = Math.max(heapBytes, bytes + (groups == null ? 0 : groups.heapBytes()));
  }

  private long stateBytes() {
    long bytes = 0;
    for (Aggregator state : states) {
      bytes += state.heapBytes();
    }
    return bytes;
  }

  private void compact() {
    try (Reserved room = roomFor(stateBytes())) {
      states.forEach(Aggregator::compact);
    }
    compactedBytes = stateBytes();
  }

  /**
   * Reserves a copy of states while it is made. The size may be too high, so it takes no more than
   * is free.
   */
  private Reserved roomFor(long expectedBytes) {
    Reserved room = new Reserved(allocator, "GROUP BY");
    try {
      if (expectedBytes >= MIN_RESERVED_COPY_BYTES) {
        room.growTo(Math.min(expectedBytes, Reserved.headroom(allocator) / 2));
      }
      return room;
    } catch (RuntimeException e) {
      room.close();
      throw e;
    }
  }

  /** The memory that it holds, on the heap and off it. */
  long sizeBytes() {
    return allocator.getAllocatedMemory();
  }

  /** The part of that on the heap. */
  long heapBytes() {
    return heapBytes;
  }

  /** How many rows were added. */
  long rowCount() {
    return rowCount;
  }

  /** How many groups there are; without keys there is one, also of no rows. */
  public int count() {
    return groups == null ? countWithoutTable : groups.count();
  }

  /** A copy of the keys, a row a group. It is not counted. */
  Block keys() {
    return groups == null ? new Block(List.of(), List.of(), 1) : groups.keys();
  }

  /**
   * The keys in exchange for their hash table, whose reservation then covers them. From here on,
   * the states can only be {@linkplain #merge merged} into others.
   */
  Block takeKeys() {
    Block keys = keys();
    countWithoutTable = count();
    groups = null;
    return keys;
  }

  private Block keys(BatchMemory lender) {
    return groups == null ? keys() : groups.keys(lender);
  }

  /** The keys and the results, a row a group; owned here, and the same when asked again. */
  Block results() {
    if (results == null) {
      List<DataType> types = new ArrayList<>(grouping.keyTypes());
      List<CompactColumn> columns = new ArrayList<>(keys(resultMemory).columns());
      long expected = 0;
      for (Aggregator state : states) {
        expected += state.resultBytes();
      }
      try (Reserved room = roomFor(expected)) {
        for (Aggregator state : states) {
          types.add(state.type());
          columns.add(CompactColumn.ofLent(resultMemory.lendingTo(() -> state.finish(count()))));
        }
      }
      results = new Block(types, columns, count()).countedBy(allocator);
    }
    return results;
  }

  /** Gives a sink one batch of the keys and the results, of which it computes what it reads. */
  void giveDeferred(BatchSink sink, Schema schema) throws IOException {
    List<AggregateFunctions.Resolved> functions =
        grouping.aggregates().stream().map(GroupRows.Aggregate::function).toList();
    List<Reserved> held = new ArrayList<>();
    try (BatchMemory lender = new BatchMemory(allocator)) {
      List<BatchColumn> columns = new ArrayList<>(groups.deferredKeys(lender));
      for (int i = 0; i < states.size(); i++) {
        Aggregator state = states.get(i);
        DeferredResults deferred =
            new DeferredResults(
                i, functions, states, count(), () -> finish(state, held), allocator);
        columns.add(BatchColumn.deferred(deferred, state.type(), count(), lender));
      }
      sink.addColumns(new ColumnBatch(schema, columns, count(), new DictionaryResults()));
      sink.endBatch();
    } finally {
      held.forEach(Reserved::close);
    }
  }

  private Values finish(Aggregator state, List<Reserved> held) {
    Values all;
    try (Reserved room = roomFor(state.resultBytes())) {
      all = state.finish(count());
    }
    held.add(Reserved.ofBlock(allocator, Block.WHAT, CompactColumn.ofLent(all).heapBytes()));
    return all;
  }

  /** The keys and the results in vectors; owned here, and the same when asked again. */
  public List<FieldVector> finish() {
    if (vectors == null) {
      List<OutputColumn> columns = new ArrayList<>();
      grouping.keyTypes().forEach(type -> columns.add(new OutputColumn("key", type)));
      grouping
          .aggregates()
          .forEach(one -> columns.add(new OutputColumn(one.name(), one.function().type())));
      vectors = Batches.vectors(columns, allocator);
      for (int i = 0; i < columns.size(); i++) {
        results().open(i, memory).appendTo(vectors.get(i), 0);
        Vectors.finish(vectors.get(i), count());
      }
      memory.release();
    }
    return vectors;
  }

  private void dropResults() {
    Optional.ofNullable(results).ifPresent(Block::close);
    Optional.ofNullable(vectors).ifPresent(Vectors::close);
    results = null;
    vectors = null;
    resultMemory.release();
  }

  @Override
  public void close() {
    dropResults();
    try {
      states.forEach(Aggregator::close); // fails if a temporary file cannot be deleted
    } finally {
      // A caller may still refer to this object, whose memory no longer counts.
      states.clear();
      groups = null;
      kept = null;
      memory.close();
      reserved.close();
      allocator.close();
    }
  }
}
