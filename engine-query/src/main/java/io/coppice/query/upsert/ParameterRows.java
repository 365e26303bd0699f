package io.coppice.query.upsert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.expression.keys.LookupKeys;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.statement.Select;
import io.coppice.parts.expression.Values;
import io.coppice.query.InputTable;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.context.SetOperand;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.source.ArrowTable;
import io.coppice.query.source.ProgramTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The sets of parameters of a batch, as the table that is the source of its upsert. Sets that have
 * one key must see each other's changes, so they come in different rounds. A read gives the rows of
 * the present round.
 *
 * <p>One thread chooses the rounds, between the reads.
 */
public final class ParameterRows implements ProgramTable {
  /** The name under which the statement reads it. */
  public static final String TABLE = "? sets";

  /** The column with the number of each set, from 0. */
  public static final String NUMBER = "? set";

  private final VectorSchemaRoot all;
  private final List<OutputColumn> columns;
  private volatile VectorSchemaRoot round;
  private Optional<long[]> counts = Optional.empty();

  /**
   * @param all borrowed; it has {@link #NUMBER}, and a column for each parameter that varies
   */
  public ParameterRows(VectorSchemaRoot all) {
    this.all = all;
    this.round = all;
    this.columns = new ArrowTable(all).columns();
  }

  /** Those of a statement, if it is a batch. */
  public static Optional<ParameterRows> of(Context context) {
    return Optional.ofNullable(context.inputs().get(TABLE))
        .flatMap(InputTable::objects)
        .filter(ParameterRows.class::isInstance)
        .map(ParameterRows.class::cast);
  }

  /** The rows that each set has changed; empty unless the statement has run. */
  public Optional<long[]> counts() {
    return counts;
  }

  /** Begins an attempt. The changes of an earlier one were rolled back. */
  public void forgetCounts() {
    counts = Optional.empty();
  }

  /** Whether an error may be that of one set, or may come only from running them all at once. */
  public boolean mayRunSinglyAfter(EngineException error) {
    return error.code().kind() == ErrorCode.Kind.USAGE
        || (error.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED && counts.isEmpty());
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public Rows open(Context context, String name, List<OutputColumn> wanted) {
    return new ArrowTable(round).open(context, name, wanted);
  }

  /** The work of one round. */
  public interface Round {
    /**
     * Runs the upsert for the present rows.
     *
     * @param counting takes the number of a set for each row that it changes
     */
    void run(IntConsumer counting) throws IOException;
  }

  /** Runs all rounds. The n-th has the n-th set of each key. */
  public void inRounds(Context context, UpsertPlan.Batch batch, Round work) throws IOException {
    long[] changed = Heap.longs(all.getRowCount());
    for (int[] sets : rounds(keyNumbers(context, batch.keys()))) {
      try (VectorSchemaRoot some = BatchCopy.of(all, sets, context.allocator())) {
        round = some;
        work.run(set -> changed[set]++);
      } finally {
        round = all;
      }
    }
    counts = Optional.of(changed);
  }

  /** For each set, a number that is the same for equal keys. */
  private int[] keyNumbers(Context context, Select query) throws IOException {
    int[] numbers = Heap.ints(all.getRowCount());
    try (Rows rows = QueryPlanner.of(context).plan(query)) {
      List<OutputColumn> found = rows.columns();
      LookupKeys keys = new LookupKeys(found.stream().skip(1).map(OutputColumn::type).toList());
      while (rows.next()) {
        try (BatchMemory memory = new BatchMemory(context.allocator())) {
          ColumnBatch next = rows.columnBatch(memory);
          List<Values> values = SetOperand.valuesOf(found, next.columns(), next.rows());
          int[] ofRows = keys.add(values.stream().skip(1).toArray(Values[]::new), next.rows());
          for (int row = 0; row < ofRows.length; row++) {
            numbers[(int) ((Values.Longs) values.get(0)).get(row)] = ofRows[row];
          }
        }
      }
    }
    return numbers;
  }

  private static List<int[]> rounds(int[] keyOfSet) {
    int[] earlier = Heap.ints(keyOfSet.length);
    List<IntStream.Builder> rounds = new ArrayList<>();
    for (int set = 0; set < keyOfSet.length; set++) {
      int number = earlier[keyOfSet[set]]++;
      if (number == rounds.size()) {
        rounds.add(IntStream.builder());
      }
      rounds.get(number).add(set);
    }
    return rounds.stream().map(sets -> sets.build().toArray()).toList();
  }
}
