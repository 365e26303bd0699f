package io.coppice.merge.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.merge.run.GraphiteRollup.Decision;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ColumnDefinition;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * GraphiteMergeTree: rows of one metric whose times are the same once they are rounded become one.
 * Of rows with the very same time the one with the greatest version counts, among those the last;
 * values of different times go through the function of the metric's rule. The version is that of
 * the last time, other columns are those of the first row.
 */
final class RolledUpRows implements FoldedColumn, Folding.Grouping {
  /** Up to a quarter of an hour, which all zones keep, precisions do not depend on the day. */
  private static final long ZONELESS_SECONDS = 900;

  private final int path;
  private final int time;
  private final int value;
  private final int version;
  private final DataType timeType;
  private final DataType valueType;
  private final GraphiteRollup rollup;
  private final long nowSeconds;
  private final ZoneId zone;
  private final BufferAllocator allocator;
  private final PickedRows first;
  private final PickedRows newest;
  private final Map<String, Aggregator> states = new HashMap<>();

  /** Of the groups that are known, which function each has, empty for none, and the time. */
  private final List<String> functions = new ArrayList<>();

  private final List<Long> times = new ArrayList<>();

  /** Of the same groups, the value of the last time, which stays where there is no function. */
  private final List<Double> lastValues = new ArrayList<>();

  /** The first row of the last group that has begun; null before the first. */
  private Chunk leader;

  private int leaderRow;

  /** The row that stands for its time in the last group, as long as others may replace it. */
  private Chunk candidate;

  private int candidateRow;

  /** Values of times that are done, which wait to be added to their groups. */
  private double[] counted = new double[64];

  private int[] countedGroups = new int[64];
  private int countedRows;

  /** A row of the metric whose rule was looked up last; null before the first. It is held. */
  private Chunk metric;

  private int metricRow;

  private Decision decision = Decision.NONE;

  /**
   * @param columns of chunks
   * @throws EngineException NO_SUCH_COLUMN_IN_TABLE, BAD_ARGUMENTS for columns that cannot be
   *     rolled up
   */
  RolledUpRows(
      GraphiteRollup rollup,
      List<ColumnDefinition> columns,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.rollup = rollup;
    this.path = column(columns, rollup.path());
    this.time = column(columns, rollup.time());
    this.value = column(columns, rollup.value());
    this.version = column(columns, rollup.version());
    this.timeType = columns.get(time).type();
    this.valueType = columns.get(value).type();
    expect(columns.get(path), isString(columns.get(path).type()), "String");
    expect(
        columns.get(time),
        columns.get(time).type().storage().isDateTime()
            || columns.get(time).type().storage() == PlainType.UINT32,
        "DateTime or UInt32");
    expect(columns.get(value), columns.get(value).type().storage() == PlainType.FLOAT64, "Float64");
    this.nowSeconds = Math.floorDiv(surroundings.time().wallMillis(), 1000);
    this.zone = surroundings.zone();
    this.allocator = allocator;

    List<Integer> others =
        IntStream.range(0, columns.size())
            .filter(i -> i != time && i != value && i != version)
            .boxed()
            .toList();
    this.first = new PickedRows(PickedRows.Choice.FIRST, others, false);
    this.newest = new PickedRows(PickedRows.Choice.LAST, List.of(version), false);
  }

  private static int column(List<ColumnDefinition> columns, String name) {
    for (int i = 0; i < columns.size(); i++) {
      if (columns.get(i).name().equals(name)) {
        return i;
      }
    }
    throw EngineException.of(
        ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
        "the Graphite rollup needs column %s, which the table does not have; add the column, or correct its name in the rollup's configuration",
        name);
  }

  private static boolean isString(DataType type) {
    return type.bare() == PlainType.STRING && !type.nullable();
  }

  private static void expect(ColumnDefinition column, boolean holds, String type) {
    if (!holds) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the Graphite rollup cannot use column %s of type %s, expected %s",
          column.name(),
          column.type().text(),
          type);
    }
  }

  @Override
  public boolean begins(Chunk chunk, int row, boolean sameKey) {
    boolean begins =
        leader == null
            || !samePath(leader, leaderRow, chunk, row)
            || (time(leader, leaderRow) != time(chunk, row)
                && rounded(leader, leaderRow) != rounded(chunk, row));
    if (begins) {
      leader = held(chunk, leader);
      leaderRow = row;
    }
    return begins;
  }

  /** Holds a chunk in place of another. Either may be null. */
  private static Chunk held(Chunk chunk, Chunk before) {
    if (chunk != null) {
      chunk.hold();
    }
    if (before != null) {
      before.release();
    }
    return chunk;
  }

  private boolean samePath(Chunk a, int x, Chunk b, int y) {
    return a.column(path).compareValues(x, b.column(path), y) == 0;
  }

  private long time(Chunk chunk, int row) {
    return chunk.column(time).integer(row);
  }

  private long rounded(Chunk chunk, int row) {
    long seconds = time(chunk, row);
    Decision of = decision(chunk, row);
    if (of.retention().isEmpty()) {
      return seconds;
    }
    long precision = of.retention().get().precision(nowSeconds - seconds);
    if (precision <= ZONELESS_SECONDS) {
      return seconds / precision * precision;
    }
    // Longer ones are counted from the start of the day.
    long day =
        Instant.ofEpochSecond(seconds)
            .atZone(zone)
            .toLocalDate()
            .atStartOfDay(zone)
            .toEpochSecond();
    return day + (seconds - day) / precision * precision;
  }

  private Decision decision(Chunk chunk, int row) {
    if (metric == null || !samePath(chunk, row, metric, metricRow)) {
      metric = held(chunk, metric);
      metricRow = row;
      decision = rollup.decision(new String(chunk.column(path).bytes(row), StandardCharsets.UTF_8));
    }
    return decision;
  }

  @Override
  public List<Integer> columns() {
    List<Integer> all = new ArrayList<>(first.columns());
    all.addAll(newest.columns());
    all.add(value);
    all.add(time);
    return all;
  }

  @Override
  public void add(GroupedRows rows, int groupCount) {
    first.add(rows, groupCount);
    int n = 0;
    for (int run = 0; run < rows.runCount(); run++) {
      for (int i = 0; i < rows.count(run); i++) {
        add(rows.chunk(run), rows.start(run) + i, rows.groups()[n++]);
      }
    }
    settle();
  }

  private void add(Chunk chunk, int row, int group) {
    boolean begins = group == functions.size();
    boolean sameTime = !begins && time(candidate, candidateRow) == time(chunk, row);
    if (sameTime && older(chunk, row)) {
      return;
    }
    if (!sameTime) {
      count();
    }
    if (begins) {
      times.add(rounded(chunk, row) & 0xFFFFFFFFL);
      lastValues.add(0.0);
      functions.add(decision(chunk, row).function().orElse(""));
    }
    newest.pick(group, chunk, row);
    lastValues.set(group, chunk.column(value).float64(row));
    candidate = held(chunk, candidate);
    candidateRow = row;
  }

  private boolean older(Chunk chunk, int row) {
    return chunk.column(version).compare(row, candidate.column(version), candidateRow) < 0;
  }

  /** Notes the value of the candidate, which nothing replaces any more. */
  private void count() {
    if (candidate == null) {
      return;
    }
    int group = functions.size() - 1;
    if (!functions.get(group).isEmpty()) {
      if (countedRows == counted.length) {
        counted = Arrays.copyOf(counted, 2 * countedRows);
        countedGroups = Arrays.copyOf(countedGroups, 2 * countedRows);
      }
      counted[countedRows] = lastValues.get(group);
      countedGroups[countedRows++] = group;
    }
    candidate = held(null, candidate);
  }

  /** Puts the noted values through the functions of their groups. */
  private void settle() {
    for (int i = 0; i < countedRows; i++) {
      states.computeIfAbsent(functions.get(countedGroups[i]), this::states);
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Values noted = new Values.Doubles(Arrays.copyOf(counted, countedRows), false, null);
      BatchColumn values = BatchColumn.of(noted, PlainType.FLOAT64, countedRows, memory);
      int[] groups = new int[countedRows];
      for (Map.Entry<String, Aggregator> of : states.entrySet()) {
        for (int i = 0; i < countedRows; i++) {
          int group = countedGroups[i];
          groups[i] = functions.get(group).equals(of.getKey()) ? group : -1;
        }
        of.getValue().addColumns(List.of(values), groups, countedRows, functions.size());
      }
    }
    countedRows = 0;
  }

  private Aggregator states(String function) {
    return resolved(function).create(allocator);
  }

  private static AggregateFunctions.Resolved resolved(String function) {
    AggregateFunctions.Resolved resolved =
        AggregateFunctions.resolve(function, List.of(), List.of(PlainType.FLOAT64));
    if (resolved.type() != PlainType.FLOAT64) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the Graphite rollup cannot use function %s, which returns %s, expected Float64; choose a function such as avg or max in the rollup's configuration",
          function,
          resolved.type().text());
    }
    return resolved;
  }

  @Override
  public void mark(BitSet worth, int groupCount) {
    worth.set(0, groupCount);
  }

  @Override
  public List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory) {
    int count = groups.length;
    if (groups[count - 1] == functions.size() - 1) {
      count();
      settle();
    }
    long[] rounded = new long[count];
    Arrays.setAll(rounded, i -> times.get(groups[i]));
    double[] values = new double[count];
    Arrays.setAll(values, i -> lastValues.get(groups[i]));
    for (Map.Entry<String, Aggregator> of : states.entrySet()) {
      NumberBuffer results = ((Values.Doubles) of.getValue().finish(functions.size())).buffer();
      for (int i = 0; i < count; i++) {
        if (functions.get(groups[i]).equals(of.getKey())) {
          values[i] = results.getDouble(groups[i]);
        }
      }
    }
    List<BatchColumn> all = new ArrayList<>(first.results(groups, wanted, memory));
    all.addAll(newest.results(groups, wanted, memory));
    all.add(BatchColumn.of(new Values.Doubles(values, false, null), valueType, count, memory));
    all.add(BatchColumn.of(new Values.Longs(rounded), timeType, count, memory));
    return all;
  }

  @Override
  public void forget(int groupCount) {
    first.forget(groupCount);
    newest.forget(groupCount);
    int known = functions.size();
    for (Map.Entry<String, Aggregator> of : states.entrySet()) {
      Aggregator fresh = states(of.getKey());
      of.setValue(AggregatedColumn.moved(of.getValue(), fresh, groupCount, known));
    }
    functions.subList(0, groupCount).clear();
    times.subList(0, groupCount).clear();
    lastValues.subList(0, groupCount).clear();
  }

  @Override
  public void close() {
    candidate = held(null, candidate);
    metric = held(null, metric);
    leader = held(null, leader);
    first.close();
    newest.close();
    states.values().forEach(Aggregator::close);
    states.clear();
  }
}
