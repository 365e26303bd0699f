package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Function;
import io.coppice.expression.compile.ConstantEquality;
import io.coppice.expression.compile.DeclaredTypes;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.compile.ShortCircuit;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberRuns;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.RowCost;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ArrowMapping;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.ValueVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * An expression with its types known, ready to run on batches. Immutable; any thread may evaluate
 * it. Made by {@link ExpressionCompiler}.
 *
 * <p>Equal expressions have the same values over one batch. They have the same structure and types,
 * and are bound to the same sets, dictionaries, settings and zone.
 */
public abstract sealed class TypedExpression {
  /** An error shows no more of an expression, because its reason comes last. */
  private static final int MAX_SHOWN_CHARS = 200;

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

  /** Canonical text, for names and messages. Different expressions may have the same text. */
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
  @Internal
  public boolean repeatable() {
    return true;
  }

  /**
   * Whether a value of a few bytes cannot ask for a huge result, as that of {@code range} can. Only
   * then may this be computed for rows or values that no result needs.
   */
  @Internal
  public boolean boundedCost() {
    return true;
  }

  /** The values for {@code rows} rows, or a constant. */
  @Internal
  public abstract Values values(Batch batch);

  /** The values as a dictionary and codes, where that spares work; else null. */
  CodedValues coded(Batch batch) {
    return null;
  }

  /** The result as a column, in the memory of a batch that was made from a {@link ColumnBatch}. */
  @Internal
  public final BatchColumn column(Batch batch) {
    if (this instanceof ColumnReference reference) {
      return batch.require(reference.name);
    }
    BatchColumn column = batch.results.get(this);
    if (column == null) {
      CodedValues coded = batch.memory.lendingTo(() -> coded(batch));
      column =
          coded != null
              ? BatchColumn.of(coded, type, batch.memory)
              : flatColumn(valuesOf(batch), batch);
      batch.results.put(this, column);
    }
    return column;
  }

  /** A function of a sorted column often is in runs, which a GROUP BY looks up once each. */
  private BatchColumn flatColumn(Values values, Batch batch) {
    CodedValues runs =
        values instanceof Values.Longs longs && longs.size() == batch.rows
            ? NumberRuns.of(longs)
            : null;
    return runs != null
        ? BatchColumn.of(values, runs, type, batch.memory)
        : BatchColumn.of(values, type, batch.rows, batch.memory);
  }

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
    int step = BatchSlices.rowsAtOnce(this, batch.root);
    if (step < batch.rows() && batch.added.isEmpty() && batch.rows() == batch.root.getRowCount()) {
      return BatchSlices.evaluate(this, batch.root, step, field, allocator);
    }
    return vectorOf(valuesOf(batch), batch.rows(), field, allocator);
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
      String shown =
          text.length() > MAX_SHOWN_CHARS ? text.substring(0, MAX_SHOWN_CHARS) + "…" : text;
      throw ValueChecks.located(e, shown, firstFailing(batch));
    }
  }

  /** Which row has no value: the last of the fewest first rows that fail. */
  private String firstFailing(Batch batch) {
    int fine = 0;
    int failing = batch.rows;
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
    return " in row " + failing + " of " + batch.rows;
  }

  private boolean fails(Batch batch, int rows) {
    try {
      values(batch.head(rows));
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

  /** For each row, whether this expression is true, as in {@link #filter}. Not to be changed. */
  @Internal
  public final boolean[] truths(ColumnBatch batch, BufferAllocator allocator) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      return truths(valuesOf(new Batch(batch, memory)), batch.rows(), false);
    }
  }

  private BitSet rows(VectorSchemaRoot batch, boolean onlyOnes) {
    int step = BatchSlices.rowsAtOnce(this, batch);
    if (step < batch.getRowCount()) {
      BitSet all = new BitSet();
      BatchSlices.each(
          this,
          batch,
          step,
          (column, first) -> {
            boolean[] holds = truths(column.values(type), column.rows(), onlyOnes);
            for (int row = 0; row < column.rows(); row++) {
              all.set(first + row, holds[row]);
            }
          });
      return all;
    }
    Batch once = new Batch(batch);
    try {
      return BitSet.valueOf(
          NullFlags.words(truths(valuesOf(once), once.rows(), onlyOnes), once.rows()));
    } finally {
      once.release();
    }
  }

  private boolean[] truths(Values result, int rows, boolean onlyOnes) {

    if (result instanceof Values.Nothings) {
      return new boolean[rows];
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
    return Choices.truths(result, rows);
  }

  /**
   * A batch whose columns are read once, and whose expressions are computed once. Confined to one
   * thread.
   */
  public static final class Batch {
    private final VectorSchemaRoot root;
    private final ColumnBatch columns;
    private final BatchMemory memory;
    private final Map<String, Values> given;
    private final int rows;
    private boolean retry;
    private final ScratchArrays scratch;
    private final Map<String, Values> read = new HashMap<>();
    private final Map<TypedExpression, Values> computed = new HashMap<>();
    private final Map<TypedExpression, CodedValues> coded = new HashMap<>();
    private final Map<TypedExpression, BatchColumn> results = new HashMap<>();

    /** The buffers that the vectors had when they were read. */
    private final Map<ValueVector, ArrowBuf> buffers = new IdentityHashMap<>(4);

    /** The columns that {@link #addCodes} has added. */
    private final Map<String, java.util.function.Function<DataType, CodedValues>> added =
        new HashMap<>();

    private DictionaryResults ofDictionaries;

    /** A batch, which is borrowed. */
    public Batch(VectorSchemaRoot root) {
      this(root, root.getRowCount());
    }

    /** The first rows of a batch. */
    Batch(VectorSchemaRoot root, int rows) {
      this(root, null, null, Map.of(), rows);
    }

    /** Columns, which are borrowed. What is computed is valid until the memory is released. */
    @Internal
    public Batch(ColumnBatch columns, BatchMemory memory) {
      this(null, columns, memory, Map.of(), columns.rows());
      this.ofDictionaries = columns.results();
    }

    @Internal
    public Batch(Map<String, Values> given, int rows) {
      this(null, null, null, given, rows);
    }

    private Batch(
        VectorSchemaRoot root,
        ColumnBatch columns,
        BatchMemory memory,
        Map<String, Values> given,
        int rows) {
      this.root = root;
      this.columns = columns;
      this.memory = memory;
      this.scratch = memory == null ? new ScratchArrays() : memory.scratch();
      this.given = given;
      this.rows = rows;
    }

    /** The first rows, of which nothing has been computed. */
    private Batch head(int count) {
      if (columns == null) {
        return new Batch(root, count);
      }
      return new Batch(
          columns.pick(Selection.ascending(Offsets.first(count), count), memory), memory);
    }

    /** Some of the rows, with the columns that an expression reads. */
    @Internal
    public Batch retry(TypedExpression expression, int[] some) {
      Batch batch = new Batch(new HashMap<>(), some.length);
      batch.retry = true;
      pick(expression, some, batch);
      return batch;
    }

    /** A call such as {@code rand()} keeps the values that the other expressions see. */
    private void pick(TypedExpression expression, int[] some, Batch to) {
      if (expression instanceof ColumnReference column) {
        to.given.computeIfAbsent(column.name, name -> column.values(this).pick(some, some.length));
      } else if (expression instanceof FunctionResult call) {
        Values all = call.repeatable ? null : drawn(call);
        if (all != null) {
          to.computed.put(call, all.constant() ? all : all.pick(some, some.length));
        }
        call.arguments.forEach(argument -> pick(argument, some, to));
      }
    }

    /** The values of an unrepeatable call for all rows; null if they are not known. */
    private Values drawn(FunctionResult call) {
      if (call.arguments.stream().allMatch(one -> one.constantValue().isPresent())) {
        return call.values(this);
      }
      if (!call.boundedCost || !Functions.has(call.function, Trait.RANDOM)) {
        return computed.get(call);
      }
      try {
        return call.values(this);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        Cancellation.spend(0);
        return null; // the failing row may not need the call
      }
    }

    /** Forgets what was computed, so that the thread's next batch can use its memory. */
    public void release() {
      read.clear();
      computed.clear();
      coded.clear();
      buffers.clear();
      scratch.takeBack();
    }

    /** Reads a vector again that has got other memory since the last expression. */
    private void forgetIfChanged() {
      for (Map.Entry<ValueVector, ArrowBuf> entry : buffers.entrySet()) {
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
      if (dictionary.ofDictionaries == null) {
        dictionary.ofDictionaries = new DictionaryResults();
      }
      ofDictionaries = dictionary.ofDictionaries;
      added.put(
          name,
          type ->
              new CodedValues(
                  dictionary.scratch.lendingTo(() -> dictionary.column(name, type)),
                  RowCodes.of(codes, rows)));
    }

    /** A column as a dictionary and codes; null if it is not held so. */
    CodedValues coded(ColumnReference column) {
      if (columns != null) {
        return require(column.name).coded();
      }
      return added.containsKey(column.name) ? added.get(column.name).apply(column.type()) : null;
    }

    private BatchColumn require(String name) {
      BatchColumn column = columns.column(name);
      if (column == null) {
        throw notFound(name);
      }
      return column;
    }

    private static EngineException notFound(String name) {
      return EngineException.of(
          ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK,
          "the expression needs column %s, which the given rows do not have",
          name);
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
      Values values = columns != null ? require(name).values(type) : given.get(name);
      return values != null ? values : read.computeIfAbsent(name, n -> convert(n, type));
    }

    /** A column of which only the offsets will be read; its contents need not be copied. */
    private Values offsets(ColumnReference column) {
      FieldVector vector = root == null ? null : root.getVector(column.name());
      if (columns != null && require(column.name()).isVector()) {
        vector = require(column.name()).vector();
      }
      return vector instanceof BaseVariableWidthVector || vector instanceof ListVector
          ? ArrowValues.offsetsOnly(vector)
          : column.values(this);
    }

    private Values convert(String name, DataType type) {
      if (added.containsKey(name)) {
        return added.get(name).apply(type).decode();
      }
      FieldVector vector = root == null ? null : root.getVector(name);
      if (vector == null) {
        throw notFound(name);
      }
      if (vector instanceof BaseFixedWidthVector) {
        buffers.put(vector, vector.getDataBuffer());
      }
      return ArrowValues.readNarrow(vector, type, Math.min(rows, vector.getValueCount()));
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
    public boolean equals(Object other) {
      return other instanceof ColumnReference column
          && name.equals(column.name)
          && type().equals(column.type());
    }

    @Override
    public int hashCode() {
      return name.hashCode();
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

    /** The spelling counts too, so {@code rand(1 + 1)} and {@code rand(2)} are separate draws. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Constant constant
          && text().equals(constant.text())
          && declaredType().equals(constant.declaredType())
          && ConstantEquality.same(value, constant.value);
    }

    @Override
    public int hashCode() {
      return text().hashCode();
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
    private final boolean repeatable;
    private final boolean boundedCost;

    private final DictionaryEvaluation byDictionary;
    private final TypedExpression body;
    private final List<?> bindings;
    private final int hash;

    /** A call that equals only calls with the same kernel. */
    @Internal
    public FunctionResult(
        String function, List<TypedExpression> arguments, Function.Resolved resolved, String text) {
      this(function, arguments, resolved, text, null, List.of(resolved.kernel()));
    }

    /**
     * A call that shares its result with equal calls.
     *
     * @param body of the lambda that it evaluates, or null
     * @param bindings everything else that the kernel depends on, compared by {@code equals}
     */
    @Internal
    public FunctionResult(
        String function,
        List<TypedExpression> arguments,
        Function.Resolved resolved,
        String text,
        TypedExpression body,
        List<?> bindings) {
      super(resolved.type(), DeclaredTypes.of(function, arguments, resolved.type()), text);
      this.function = function;
      this.arguments = List.copyOf(arguments);
      this.resolved = resolved;
      this.body = body;
      this.bindings = bindings;
      this.hash =
          31 * (31 * function.hashCode() + this.arguments.hashCode()) + Objects.hashCode(body);
      boolean same =
          (body == null || body.repeatable())
              && FunctionRegistry.instance().deterministic(function);
      boolean bounded = body == null || body.boundedCost();
      boolean sized = Functions.has(function, Trait.SIZED_BY_NUMBERS);
      for (TypedExpression argument : arguments) {
        same &= argument.repeatable();
        bounded &=
            argument.boundedCost()
                && (!sized
                    || argument.constantValue().isPresent()
                    || argument.type().bare().isStringOrFixedString());
      }
      this.repeatable = same;
      this.boundedCost = bounded;
      this.byDictionary = new DictionaryEvaluation(this);
    }

    /** Whether it may be computed for some rows whose values are then dropped. */
    @Internal
    public boolean leavesNoTrace() {
      return repeatable
          || ((Functions.has(function, Trait.RANDOM)
                  || FunctionRegistry.instance().deterministic(function))
              && Stream.concat(arguments.stream(), Stream.ofNullable(body))
                  .allMatch(one -> !(one instanceof FunctionResult call) || call.leavesNoTrace()));
    }

    @Override
    public boolean equals(Object other) {
      return this == other
          || (other instanceof FunctionResult call
              && hash == call.hash
              && function.equals(call.function)
              && type().equals(call.type())
              && arguments.equals(call.arguments)
              && Objects.equals(body, call.body)
              && bindings.equals(call.bindings));
    }

    @Override
    public int hashCode() {
      return hash;
    }

    DictionaryEvaluation byDictionary() {
      return byDictionary;
    }

    Kernel kernel() {
      return resolved.kernel();
    }

    /** What this is of one argument's values as they lie in their vector. */
    Optional<ArgumentTest> test() {
      return resolved.test();
    }

    @Internal
    @Override
    public boolean repeatable() {
      return repeatable;
    }

    @Internal
    @Override
    public boolean boundedCost() {
      return boundedCost;
    }

    @Override
    CodedValues coded(Batch batch) {
      if (!byDictionary.isPossible()) {
        return null;
      }
      if (!batch.coded.containsKey(this)) {
        batch.coded.put(this, byDictionary.of(batch, batch.ofDictionaries));
      }
      return batch.coded.get(this);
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
      Values result = resolved.kernel().run(argumentsWith(value), 1);
      return result.constant() ? result : result.asConstant();
    }

    /** The function of each of some values of {@link #variableArgument}; never a constant. */
    Values applyToAll(Values values) {
      return run(argumentsWith(values), values.size()).full(values.size());
    }

    private Values[] argumentsWith(Values variable) {
      Values[] values = new Values[arguments.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = arguments.get(i).constantValue().orElse(variable);
      }
      return values;
    }

    private Values run(Values[] values, int rows) {
      Heap.taking(ValueSizes.ofResult(type(), values, rows));
      Values result = NotInlined.get(() -> RowCost.run(resolved.kernel(), values, rows));
      Cancellation.spend(
          0); // a lenient function may have taken the statement's end for a bad value
      return result;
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
      Values known = batch.computed.get(this);
      if (known == null) {
        CodedValues coded = coded(batch);
        known = coded == null ? null : coded.decode();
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
        known = run(values, batch.rows());
      }
      batch.computed.put(this, known);
      return known;
    }
  }

  /** True for what may be used as a filter. */
  public final boolean filterable() {
    DataType bare = type.bare();
    return bare == PlainType.NOTHING || (bare.isIntegerOrBool() && !Types.big(bare));
  }
}
