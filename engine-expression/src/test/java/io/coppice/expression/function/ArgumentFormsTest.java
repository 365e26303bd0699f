package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.Selection;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.fixtures.SampleColumns;
import io.coppice.fixtures.Sweep;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Walks all functions. A row has the result that it has alone, in whatever form its batch holds the
 * arguments. No function changes its arguments, which may belong to the cache of columns. {@code
 * -Dcoppice.only=REGEX} selects calls.
 */
@Tag("sweep")
class ArgumentFormsTest {
  /** Enough for lent arrays, and for more than two chunks. */
  private static final int ROWS = 1100;

  private enum Form {
    FLAT,
    NARROWED,
    /** Narrowed, and of so few values that a function may be computed for a range of integers. */
    FEW,
    CODED,
    RUNS,
    SELECTED,
    VECTOR
  }

  private final EdgeRows edges = new EdgeRows();
  private final BufferAllocator allocator = new RootAllocator();
  private final Set<Form> codedResults = EnumSet.noneOf(Form.class);

  @AfterEach
  void close() {
    allocator.close();
  }

  @Test
  @Tag("extended")
  void aDeterministicFunctionGivesTheSameOnEachFormAndChangesNoArgument() throws IOException {
    System.out.println("ArgumentFormsTest: seed " + Seeds.seed());
    Random sample = new Random(Seeds.seed());
    String only = System.getProperty("coppice.only", "");
    Set<String> called = new LinkedHashSet<>();
    Map<String, String> faults = new TreeMap<>();
    List<String> calls = new ArrayList<>(FunctionEdgesPeerTest.calls());
    Collections.shuffle(calls, sample);
    int checked = 0;
    for (String call : calls) {
      String name = call.split("\\(", 2)[0];
      boolean wanted =
          only.isEmpty()
              ? Sweep.isLong() || !called.contains(name) || sample.nextInt(40) == 0
              : Pattern.compile(only).matcher(call).find();
      Optional<TypedExpression> function = wanted ? edges.compile(call) : Optional.empty();
      if (function.isEmpty()
          || !function.get().repeatable()
          || function.get().columns().isEmpty()) {
        continue;
      }
      try {
        if (check(function.get(), new Random(Seeds.seed() + call.hashCode()))) {
          called.add(name);
          checked++;
        }
      } catch (RuntimeException | AssertionError e) {
        faults.putIfAbsent(
            name,
            call
                + ": "
                + e
                + " at "
                + Arrays.stream(e.getStackTrace())
                    .filter(frame -> frame.getClassName().startsWith("io.coppice"))
                    .limit(3)
                    .toList());
      }
    }
    System.out.printf("%s of %s calls%n", checked, calls.size());
    assertThat(String.join("\n", faults.values())).isEmpty();
    if (only.isEmpty()) {
      assertThat(called).hasSizeGreaterThan(500);
      assertThat(codedResults).contains(Form.FEW, Form.CODED, Form.RUNS);
    }
  }

  /** Returns false if the function fails for every row. */
  private boolean check(TypedExpression function, Random random) {
    long[] alone = new long[EdgeRows.ROWS];
    List<Integer> valid = new ArrayList<>();
    for (int row = 0; row < EdgeRows.ROWS; row++) {
      Map<String, Values> given = new HashMap<>();
      for (String name : function.columns()) {
        given.put(name, edges.values(name).pick(new int[] {row}, 1));
      }
      try {
        Values result = function.values(new TypedExpression.Batch(given, 1));
        if (ValueSizes.of(result) < 2000) { // larger ones would fill the heap
          alone[row] = hash(result, 0, false);
          valid.add(row);
        }
      } catch (EngineException e) {
        // The row stays in the dictionaries, where it must not make other rows fail.
      }
    }
    for (Form form : valid.isEmpty() ? List.<Form>of() : List.of(Form.values())) {
      Collections.shuffle(valid, random);
      int count = form == Form.FEW ? Math.min(valid.size(), 1 + random.nextInt(2)) : valid.size();
      int[] rows = random.ints(ROWS, 0, count).map(valid::get).toArray();
      if (form == Form.RUNS) {
        Arrays.sort(rows);
      }
      check(function, form, rows, alone);
    }
    return !valid.isEmpty();
  }

  private void check(TypedExpression function, Form form, int[] rows, long[] alone) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      List<Values> held = new ArrayList<>();
      ColumnBatch batch = batch(function, form, rows, held, memory);
      long before = hash(held);
      BatchColumn column;
      try {
        column = function.column(new TypedExpression.Batch(batch, memory));
      } catch (EngineException e) {
        throw new AssertionError(form + ": " + e.getMessage(), e);
      }
      if (column.coded() != null) {
        codedResults.add(form);
      }
      Values result = column.values(function.type());
      for (int row = 0; row < ROWS; row++) {
        if (hash(result, row, false) != alone[rows[row]]) {
          throw new AssertionError(form + ": another result in row " + row + ", edge " + rows[row]);
        }
      }
      assertThat(hash(held)).as("%s: the arguments", form).isEqualTo(before);
    }
  }

  /** The columns with some edge rows. The values that they are made of are added to a list. */
  private ColumnBatch batch(
      TypedExpression function, Form form, int[] rows, List<Values> held, BatchMemory memory) {
    List<Field> fields = new ArrayList<>();
    List<BatchColumn> columns = new ArrayList<>();
    for (String name : function.columns()) {
      DataType type = edges.type(name);
      Values all = edges.values(name);
      Values flat = all.pick(rows, ROWS);
      Values source =
          switch (form) {
            case FLAT, VECTOR -> widened(flat);
            case NARROWED, FEW -> narrowed(flat, type, memory);
            case CODED, RUNS, SELECTED -> narrowed(all, type, memory);
          };
      held.add(source.withNulls(source.nulls()));
      BatchColumn whole = BatchColumn.of(source, type, source.size(), memory);
      fields.add(ArrowMapping.field(name, type));
      columns.add(
          switch (form) {
            case FLAT, NARROWED, FEW -> whole;
            case VECTOR -> BatchColumn.of(whole.vector(), ROWS, memory);
            case SELECTED -> whole.pick(Selection.of(rows, ROWS));
            case CODED ->
                BatchColumn.of(new CodedValues(source, RowCodes.of(rows, ROWS)), type, memory);
            case RUNS -> BatchColumn.of(new CodedValues(source, runs(rows)), type, memory);
          });
    }
    return new ColumnBatch(new Schema(fields), columns, ROWS, new DictionaryResults());
  }

  /** A function that asks for all numbers gets the column's own array. */
  private static Values widened(Values values) {
    if (values instanceof Values.Longs longs) {
      return new Values.Longs(longs.values(), false, longs.nulls());
    }
    if (values instanceof Values.Lists lists) {
      return new Values.Lists(lists.offsets, widened(lists.elements), false, lists.nulls());
    }
    return values instanceof Values.Doubles doubles
        ? new Values.Doubles(doubles.values(), false, doubles.nulls())
        : values;
  }

  private static Values narrowed(Values values, DataType type, BatchMemory memory) {
    return new Compactor().withoutRuns(values).open(type, memory).values(type);
  }

  private static RowCodes runs(int[] sorted) {
    int[] ends = new int[EdgeRows.ROWS];
    Arrays.setAll(ends, run -> (int) Arrays.stream(sorted).filter(row -> row <= run).count());
    return RowCodes.ofRuns(ends);
  }

  private static long hash(List<Values> columns) {
    long hash = 0;
    for (Values column : columns) {
      for (int row = 0; row < column.size(); row++) {
        hash = mixed(hash, hash(column, row, true));
      }
    }
    return hash;
  }

  private static long hash(Values values, int row, boolean underNull) {
    long hash = values.isNull(row) ? 1 : 2;
    if (values instanceof Values.Nothings || (values.isNull(row) && !underNull)) {
      return hash;
    }
    int at = values.at(row);
    if (values instanceof Values.Longs longs) {
      return mixed(hash, longs.buffer().get(at));
    }
    if (values instanceof Values.Doubles doubles) {
      double[] one = new double[1];
      doubles.buffer().read(at, one, 1);
      return mixed(hash, Double.doubleToLongBits(one[0]));
    }
    if (values instanceof Values.Bigs bigs) {
      return mixed(
          hash, Objects.hashCode(bigs.withNulls(null).pick(new int[] {at}, 1).values()[0]));
    }
    if (values instanceof Values.Strings strings) {
      return mixed(hash, Arrays.hashCode(strings.get(row)));
    }
    if (values instanceof Values.Lists lists) {
      for (int i = 0; i < lists.length(row); i++) {
        hash = mixed(hash, hash(lists.elements, lists.from(row) + i, underNull));
      }
      return hash;
    }
    for (Values element : ((Values.Tuples) values).elements) {
      hash = mixed(hash, hash(element, at, underNull));
    }
    return hash;
  }

  private static long mixed(long hash, long value) {
    return Long.rotateLeft(hash * 0x9E3779B97F4A7C15L + value, 29) * 0xC2B2AE3D27D4EB4FL;
  }

  @Test
  void noFunctionOfTheBlockOrOfChanceIsComputedOnADictionary() {
    Set<String> evaluated = ExpressionCompiler.functions();
    int checked = 0;
    for (FunctionDeclaration declared : Functions.all()) {
      if (!declared.has(FunctionDeclaration.Trait.BLOCK)
          && !declared.has(FunctionDeclaration.Trait.RANDOM)) {
        continue;
      }
      assertThat(FunctionRegistry.instance().deterministic(declared.name()))
          .as(declared.name())
          .isFalse();
      String call =
          SampleColumns.call(declared.signatures().get(0)).sql().replaceAll("\\bc_\\w+", "row");
      if (!evaluated.contains(declared.name()) || edges.compile(call).isEmpty()) {
        continue;
      }
      for (String text : List.of("toString((row, @))", "arrayMap(x -> (x, @), [row])")) {
        TypedExpression function = edges.compile(text.replace("@", call)).orElseThrow();
        for (Form form : List.of(Form.CODED, Form.RUNS, Form.FEW)) {
          try (BatchMemory memory = new BatchMemory(allocator)) {
            int[] rows = IntStream.range(0, ROWS).map(row -> 1 + row / 600).toArray();
            ColumnBatch batch = batch(function, form, rows, new ArrayList<>(), memory);
            assertThat(function.column(new TypedExpression.Batch(batch, memory)).coded())
                .as("%s on %s", function.text(), form)
                .isNull();
          }
        }
      }
      checked++;
    }
    assertThat(checked).isGreaterThan(10);
  }
}
