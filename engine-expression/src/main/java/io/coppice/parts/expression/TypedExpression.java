package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Function;
import io.coppice.expression.compile.DeclaredTypes;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.compile.ShortCircuit;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.RowCost;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.table.ArrowMapping;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.ValueVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * An expression with its types known, ready to run on batches. Immutable; any thread may evaluate
 * it. Made by {@link ExpressionCompiler}.
 */
public abstract sealed class TypedExpression {
  /** The work of resolving one node, beside that of printing it. */
  private static final long COMPILE_STEPS = 64;

  private final DataType type;
  private final DataType declaredType;
  private final String text;

  private TypedExpression(DataType type, DataType declaredType, String text) {
    Heap.taking(text.length());
    Cancellation.spend(COMPILE_STEPS + text.length());
    this.type = type;
    this.declaredType = declaredType;
    this.text = text;
  }

  /** The type of the result, as ClickHouse 26.7 has it, LowCardinality left out. */
  public final DataType type() {
    return type;
  }

  /** The type that ClickHouse reports for the result: {@link #type()} with its LowCardinality. */
  public final DataType declaredType() {
    return declaredType;
  }

  /** Canonical text; two expressions of the same text over the same schema are the same. */
  public final String text() {
    return text;
  }

  /** The columns read, in the order of first use. */
  public final Set<String> columns() {
    Set<String> columns = new LinkedHashSet<>();
    collectColumns(columns);
    return columns;
  }

  abstract void collectColumns(Set<String> columns);

  /**
   * The LowCardinality column of which this is a function, so that it can be computed once for each
   * value of a dictionary.
   */
  public final Optional<String> dictionaryColumn() {
    Set<String> columns = columns();
    return columns.size() == 1
            && repeatable()
            && columnTypes().stream().allMatch(one -> one.storage().isLowCardinality())
        ? columns.stream().findFirst()
        : Optional.empty();
  }

  /** The types of the columns read. */
  final List<DataType> columnTypes() {
    List<DataType> types = new java.util.ArrayList<>();
    collectTypes(types);
    return types;
  }

  void collectTypes(List<DataType> types) {}

  /** Whether equal values give equal results, whenever and for whichever row. */
  boolean repeatable() {
    return true;
  }

  /** The values for {@code rows} rows, or a constant. */
  @Internal
  public abstract Values values(Batch batch);

  /** The value, if it is the same for every row of every batch. */
  public Optional<Values> constantValue() {
    return Optional.empty();
  }

  /**
   * Evaluates over {@code batch}, which is borrowed, into a new vector that the caller closes.
   *
   * @param field name and Arrow type of the vector, as the mapping of {@link #type()} has them
   * @throws EngineException for what ClickHouse refuses at run time, as a division by zero
   */
  public final FieldVector evaluate(
      VectorSchemaRoot batch, Field field, BufferAllocator allocator) {
    Batch once = new Batch(batch);
    try {
      return evaluate(once, field, allocator);
    } finally {
      once.release();
    }
  }

  /**
   * As {@link #evaluate(VectorSchemaRoot, Field, BufferAllocator)}; what several expressions over
   * one batch share is computed once.
   */
  public final FieldVector evaluate(Batch batch, BufferAllocator allocator) {
    batch.forgetIfChanged();
    return evaluate(batch, ArrowMapping.field(text, type), allocator);
  }

  private FieldVector evaluate(Batch batch, Field field, BufferAllocator allocator) {
    Batch.Coded coded = type.bare() == PlainType.STRING ? batch.codedColumn(this) : null;
    Values distinct = coded == null ? null : coded.distinct(this);
    if (distinct == null || distinct.constant()) {
      return vectorOf(valuesOf(batch), batch.rows(), field, allocator);
    }
    // The strings go from the dictionary's results into the vector, without a copy between.
    try (FieldVector few = vectorOf(distinct, distinct.size(), field, allocator)) {
      return Gather.take(few, coded.codes, batch.rows(), allocator);
    }
  }

  private FieldVector vectorOf(Values result, int rows, Field field, BufferAllocator allocator) {
    FieldVector vector = field.createVector(allocator);
    boolean done = false;
    try {
      ResultVectors.write(result, type, vector, rows);
      done = true;
      return vector;
    } finally {
      if (!done) {
        vector.close();
      }
    }
  }

  private Values valuesOf(Batch batch) {
    try {
      return batch.scratch.lendingTo(() -> values(batch));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e); // no row is at fault
      throw e.within(text + firstFailing(batch.root));
    }
  }

  /** Which row has no value: the last of the fewest first rows that fail. */
  private String firstFailing(VectorSchemaRoot batch) {
    int fine = 0;
    int failing = batch.getRowCount();
    if (failing == 0 || fails(batch, 0)) {
      return ""; // no row's fault
    }
    while (failing - fine > 1) {
      int middle = fine + (failing - fine) / 2;
      if (fails(batch, middle)) {
        failing = middle;
      } else {
        fine = middle;
      }
    }
    return " in row " + failing + " of " + batch.getRowCount();
  }

  private boolean fails(VectorSchemaRoot batch, int rows) {
    try {
      values(new Batch(batch, rows));
      return false;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true;
    }
  }

  /**
   * As {@link #evaluate(VectorSchemaRoot, Field, BufferAllocator)}, the field made for the type.
   */
  public final FieldVector evaluate(VectorSchemaRoot batch, BufferAllocator allocator) {
    return evaluate(batch, ArrowMapping.field(text, type), allocator);
  }

  /**
   * The rows of {@code batch} for which this expression is true: neither 0 nor NULL.
   *
   * @throws EngineException {@code ILLEGAL_TYPE_OF_ARGUMENT} if it is no number of up to 64 bits
   */
  public final BitSet filter(VectorSchemaRoot batch) {
    return rows(batch, false);
  }

  /**
   * The rows of {@code batch} for which this expression is 1: neither NULL nor any other number, as
   * ClickHouse asks of a constraint.
   *
   * @throws EngineException {@code ILLEGAL_TYPE_OF_ARGUMENT} if it is no number of up to 64 bits
   */
  public final BitSet ones(VectorSchemaRoot batch) {
    return rows(batch, true);
  }

  private BitSet rows(VectorSchemaRoot batch, boolean onlyOnes) {
    Batch once = new Batch(batch);
    try {
      return rows(valuesOf(once), once.rows(), onlyOnes);
    } finally {
      once.release();
    }
  }

  private BitSet rows(Values result, int rows, boolean onlyOnes) {

    if (result instanceof Values.Nothings) {
      return new BitSet();
    }
    if (!(result instanceof Values.Longs)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "filter %s has type %s, expected UInt8",
          text,
          type.text());
    }

    if (onlyOnes) {
      result = Loops.longs(result, PlainType.UINT8, x -> x == 1 ? 1 : 0).withNulls(result.nulls());
    }
    return BitSet.valueOf(NullFlags.words(Choices.truths(result, rows), rows));
  }

  /**
   * A batch whose columns are read once, and whose expressions are computed once. Confined to one
   * thread.
   */
  public static final class Batch {
    private final VectorSchemaRoot root;
    private final Map<String, Values> given;
    private final int rows;
    private boolean retry;
    private final ScratchArrays scratch = new ScratchArrays();
    private final Map<String, Values> read = new java.util.HashMap<>();
    private final Map<String, Values> computed = new java.util.HashMap<>();

    /** The buffers whose numbers are read where they lie. */
    private final Map<ValueVector, ArrowBuf> borrowed = new java.util.IdentityHashMap<>(4);

    private final Map<String, Coded> coded = new java.util.HashMap<>();

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Coded(Batch dictionary, int[] codes) {
      /** A function's values for the dictionary; null if it fails. */
      Values distinct(TypedExpression function) {
        try {
          return dictionary.scratch.lendingTo(() -> function.values(dictionary));
        } catch (EngineException e) {
          return null; // perhaps no row has the value at fault
        }
      }
    }

    /** A batch, which is borrowed. */
    public Batch(VectorSchemaRoot root) {
      this(root, root.getRowCount());
    }

    /** The first rows of a batch. */
    Batch(VectorSchemaRoot root, int rows) {
      this.root = root;
      this.given = Map.of();
      this.rows = rows;
    }

    @Internal
    public Batch(Map<String, Values> given, int rows) {
      this.root = null;
      this.given = given;
      this.rows = rows;
    }

    /** Some rows of another batch, on all of whose rows an expression failed. */
    @Internal
    public static Batch retry(Map<String, Values> given, int rows) {
      Batch batch = new Batch(given, rows);
      batch.retry = true;
      return batch;
    }

    /** Forgets what was computed, so that the thread's next batch can use its memory. */
    public void release() {
      read.clear();
      computed.clear();
      borrowed.clear();
      scratch.takeBack();
    }

    /** Keeps values from reading memory that a vector has given up since the last expression. */
    private void forgetIfChanged() {
      for (Map.Entry<ValueVector, ArrowBuf> entry : borrowed.entrySet()) {
        if (!entry.getKey().getDataBuffer().equals(entry.getValue())) {
          release();
          return;
        }
      }
    }

    /**
     * Adds a LowCardinality column. Its functions are computed on the dictionary.
     *
     * @param dictionary has the values under the column's name; it keeps results for later batches
     * @param codes the row of the dictionary for each row here
     */
    public void addCodes(String name, Batch dictionary, int[] codes) {
      coded.put(name, new Coded(dictionary, codes));
    }

    /** A function's values by way of a dictionary; null where that fails or gains nothing. */
    private Values byDictionary(TypedExpression function) {
      Coded column = codedColumn(function);
      Values results = column == null ? null : column.distinct(function);
      if (results == null) {
        return column == null ? null : byUsedValues(function, column);
      }
      return results.constant() ? results : results.pick(column.codes, rows);
    }

    /** Perhaps no row has the value at fault, which often is the dictionary's empty string. */
    private Values byUsedValues(TypedExpression function, Coded column) {
      int[] places = new int[column.dictionary.rows];
      for (int row = 0; row < rows; row++) {
        places[column.codes[row]] = 1;
      }
      int[] used = IntStream.range(0, places.length).filter(code -> places[code] != 0).toArray();
      for (int i = 0; i < used.length; i++) {
        places[used[i]] = i;
      }
      int[] codes = ScratchArrays.ints(rows);
      for (int row = 0; row < rows; row++) {
        codes[row] = places[column.codes[row]];
      }
      String name = function.dictionaryColumn().orElseThrow();
      Values all =
          column.dictionary.scratch.lendingTo(
              () -> column.dictionary.column(name, function.columnTypes().get(0)));
      try {
        Values results =
            function.values(new Batch(Map.of(name, all.pick(used, used.length)), used.length));
        return results.constant() ? results : results.pick(codes, rows);
      } catch (EngineException e) {
        return null; // the rows tell which one it is
      }
    }

    /** The column on whose dictionary a function is worth computing, or null. */
    private Coded codedColumn(TypedExpression function) {
      Coded column =
          coded.isEmpty() ? null : function.dictionaryColumn().map(coded::get).orElse(null);
      return column == null || column.dictionary.rows > rows ? null : column;
    }

    @Internal
    public boolean isRetry() {
      return retry;
    }

    @Internal
    public int rows() {
      return rows;
    }

    Values column(String name, DataType type) {
      Values values = given.get(name);
      return values != null ? values : read.computeIfAbsent(name, n -> convert(n, type));
    }

    /** A column of which only the offsets will be read; its contents need not be copied. */
    private Values offsets(ColumnReference column) {
      FieldVector vector = root == null ? null : root.getVector(column.name());
      return vector instanceof BaseVariableWidthVector || vector instanceof ListVector
          ? ArrowValues.offsetsOnly(vector)
          : column.values(this);
    }

    private Values convert(String name, DataType type) {
      Coded column = coded.get(name);
      if (column != null) {
        return column
            .dictionary
            .scratch
            .lendingTo(() -> column.dictionary.column(name, type))
            .pick(column.codes, rows);
      }
      FieldVector vector = root == null ? null : root.getVector(name);
      if (vector == null) {
        throw EngineException.of(
            ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK, "column %s is not in the batch", name);
      }
      return ArrowValues.read(vector, type, Math.min(rows, vector.getValueCount()), borrowed);
    }
  }

  /** A column of the batch. */
  public static final class ColumnReference extends TypedExpression {
    private final String name;

    ColumnReference(String name, DataType type, String text) {
      super(type, type, text);
      this.name = name;
    }

    public String name() {
      return name;
    }

    @Override
    void collectColumns(Set<String> columns) {
      columns.add(name);
    }

    @Override
    void collectTypes(List<DataType> types) {
      types.add(type());
    }

    @Internal
    @Override
    public Values values(Batch batch) {
      return batch.column(name, type());
    }
  }

  /** A value known beforehand: a literal, or what was computed of literals. */
  public static final class Constant extends TypedExpression {
    private final Values value;

    @Internal
    public Constant(Values value, DataType type, String text) {
      this(value, type, type, text);
    }

    Constant(Values value, DataType type, DataType declaredType, String text) {
      super(type, declaredType, text);
      this.value = value;
    }

    /** One row, constant. */
    public Values value() {
      return value;
    }

    @Override
    public Optional<Values> constantValue() {
      return Optional.of(value);
    }

    @Override
    void collectColumns(Set<String> columns) {}

    @Internal
    @Override
    public Values values(Batch batch) {
      return value;
    }
  }

  /** A function of other expressions. */
  public static final class FunctionResult extends TypedExpression {
    private final String function;
    private final List<TypedExpression> arguments;
    private final Function.Resolved resolved;
    private final boolean repeatableBody;

    @Internal
    public FunctionResult(
        String function, List<TypedExpression> arguments, Function.Resolved resolved, String text) {
      this(function, arguments, resolved, text, true);
    }

    /** A function, perhaps of a lambda whose body need not be repeatable. */
    FunctionResult(
        String function,
        List<TypedExpression> arguments,
        Function.Resolved resolved,
        String text,
        boolean repeatableBody) {
      super(resolved.type(), DeclaredTypes.of(function, arguments, resolved.type()), text);
      this.function = function;
      this.arguments = List.copyOf(arguments);
      this.resolved = resolved;
      this.repeatableBody = repeatableBody;
    }

    Kernel kernel() {
      return resolved.kernel();
    }

    /** What this is of one argument's values as they lie in their vector. */
    Optional<ArgumentTest> test() {
      return resolved.test();
    }

    @Override
    boolean repeatable() {
      return repeatableBody
          && FunctionRegistry.instance().deterministic(function)
          && arguments.stream().allMatch(TypedExpression::repeatable);
    }

    @Override
    void collectTypes(List<DataType> types) {
      arguments.forEach(argument -> argument.collectTypes(types));
    }

    /** The column of strings, arrays or maps, if this depends only on its sizes. */
    Optional<ColumnReference> measured() {
      boolean measure =
          function.equals("length") || function.equals("empty") || function.equals("notEmpty");
      return measure
              && arguments.get(0) instanceof ColumnReference column
              && (column.type().withoutLowCardinality() == PlainType.STRING
                  || column.type().isArray()
                  || column.type().isMap())
          ? Optional.of(column)
          : Optional.empty();
    }

    /** ClickHouse's name of the function. */
    public String function() {
      return function;
    }

    public List<TypedExpression> arguments() {
      return arguments;
    }

    /**
     * The one argument that is no constant, if there is exactly one: the argument that {@link
     * #monotonicity} and {@link #apply} are about.
     */
    public Optional<TypedExpression> variableArgument() {
      TypedExpression variable = null;
      for (TypedExpression argument : arguments) {
        if (argument.constantValue().isEmpty()) {
          if (variable != null) {
            return Optional.empty();
          }
          variable = argument;
        }
      }
      return Optional.ofNullable(variable);
    }

    /**
     * Whether the result keeps the order of {@link #variableArgument} while that is between {@code
     * low} and {@code high}; an absent end is open.
     */
    public Monotonicity monotonicity(Optional<Values> low, Optional<Values> high) {
      return variableArgument().isEmpty()
          ? Monotonicity.NONE
          : resolved.monotonicity().on(low, high);
    }

    /** The function of one value of {@link #variableArgument}: a constant of one row. */
    public Values apply(Values value) {
      Values[] values = new Values[arguments.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = arguments.get(i).constantValue().orElse(value);
      }
      Values result = resolved.kernel().run(values, 1);
      return result.constant() ? result : result.asConstant();
    }

    @Override
    void collectColumns(Set<String> columns) {
      arguments.forEach(argument -> argument.collectColumns(columns));
    }

    @Internal
    @Override
    public Values values(Batch batch) {
      if (function.equals("indexHint")) {
        return Values.Longs.constant(1); // its arguments are for indexes, and may fail for a row
      }
      Values known = batch.computed.get(text());
      if (known == null) {
        known = batch.byDictionary(this);
      }
      if (known == null) {
        Values[] values = new Values[arguments.size()];
        boolean guarded = ShortCircuit.guardsArguments(function);
        Optional<ColumnReference> measured = measured();
        for (int i = 0; i < values.length; i++) {
          values[i] =
              measured.isPresent()
                  ? batch.offsets(measured.get())
                  : guarded
                      ? ShortCircuit.argument(this, i, values, batch)
                      : arguments.get(i).values(batch);
        }
        Heap.taking(ValueSizes.ofResult(type(), values, batch.rows()));
        known = RowCost.run(resolved.kernel(), values, batch.rows());
        Cancellation.spend(
            0); // a lenient function may have taken the statement's end for a bad value
      }
      batch.computed.put(text(), known);
      return known;
    }
  }

  /** True for what may be used as a filter. */
  public final boolean filterable() {
    DataType bare = type.bare();
    return bare == PlainType.NOTHING || (bare.isIntegerOrBool() && !Types.big(bare));
  }
}
