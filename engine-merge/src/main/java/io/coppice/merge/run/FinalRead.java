package io.coppice.merge.run;

import io.coppice.base.check.Internal;
import io.coppice.base.error.Closing;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.TableKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of parts as one merge of all of them would leave them: what {@code SELECT ... FINAL}
 * reads. Nothing is written. Parts may be of several partitions; rows with equal keys come in the
 * order of the parts.
 *
 * <pre>{@code
 * Optional<PartStreams> parts =
 *     scan.columns(FinalRead.columns(table, wanted)).openParts(false, Integer.MAX_VALUE, allocator);
 * try (FinalRead rows = FinalRead.of(parts.get(), table, wanted, true, options, surroundings, allocator)) {
 *   while (rows.next()) {
 *     ...
 *   }
 * }
 * }</pre>
 *
 * <p>A condition may leave out rows before they are merged if it holds for all rows of a key or for
 * none, else the row that remains of a key may be another. In memory are a batch of each part and
 * the rows of the next one. They are heap columns for a query, and Arrow vectors for a caller of
 * {@link #next}. Confined to one thread. The caller closes it.
 */
public final class FinalRead implements BatchStream {
  private static final int BLOCK_ROWS = 1 << 14;
  private static final Set<String> COMPARISONS =
      Set.of("equals", "notEquals", "less", "greater", "lessOrEquals", "greaterOrEquals");

  private final PartStreams parts;
  private final BufferAllocator allocator;
  private final TableDefinition table;
  private final MergeOptions options;
  private final Surroundings surroundings;
  private final List<ColumnDefinition> columns;
  private final ExpressionCompiler compiler;
  private final KeyOrder order;

  /** The numbers of parts that are merged with each other. */
  private final Iterator<List<Integer>> groups;

  private final int[] places;
  private final Schema schema;
  private Optional<KeyTrimmer> trimmer = Optional.empty();
  private Set<String> largeParts = Set.of();

  /** Holds for the rows that stay as they are if they are alone. Empty if all do. */
  private Optional<TypedExpression> keepsLoneRow = Optional.empty();

  private Optional<MergedBlocks> merge = Optional.empty();
  private Optional<MergedBlock> block = Optional.empty();
  private final DictionaryResults results = new DictionaryResults();
  private VectorSchemaRoot batch;
  private long rowsReturned;

  private FinalRead(
      PartStreams parts,
      TableDefinition table,
      List<String> wanted,
      boolean together,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.parts = parts;
    this.table = table;
    this.options = options;
    this.surroundings = surroundings.under(Map.of()); // parts are sorted in UTC, under the defaults
    this.allocator = allocator;
    Map<String, ColumnDefinition> known = known(table);
    this.columns = columns(table, wanted).stream().map(known::get).toList();
    Map<String, DataType> stored = new LinkedHashMap<>();
    table.storedColumns().forEach(c -> stored.put(c.name(), c.type()));
    this.compiler = ExpressionCompiler.of(stored).in(this.surroundings);
    TableKeys keys = new TableKeys(table, compiler.forKeys());
    this.order = new KeyOrder(table, keys);
    this.places = wanted.stream().mapToInt(name -> columns.indexOf(known.get(name))).toArray();
    this.schema =
        new Schema(wanted.stream().map(n -> ArrowMapping.field(n, known.get(n).type())).toList());
    Map<String, List<Integer>> merged = new LinkedHashMap<>();
    for (int i = 0; i < parts.parts().size(); i++) {
      String partition = together ? "" : PartName.parseAny(parts.parts().get(i).name()).partition();
      merged.computeIfAbsent(partition, p -> new ArrayList<>()).add(i);
    }
    this.groups = merged.values().iterator();
  }

  /** Whether partitions are merged with each other: it is asked for, and they can share a key. */
  static boolean together(TableDefinition table, boolean acrossPartitions) {
    return acrossPartitions
        && !table.partitionKey().stream().allMatch(element -> ofKeyColumns(table, element));
  }

  /** Keeps only a range of keys. It is called before any read, and closes this if it fails. */
  public FinalRead within(KeyBounds bounds) throws IOException {
    if (bounds.length() > 0) {
      try {
        trimmer = Optional.of(new KeyTrimmer(bounds, table, order, allocator));
      } finally {
        if (trimmer.isEmpty()) {
          close();
        }
      }
    }
    return this;
  }

  /**
   * Lets the rows of some parts pass without a merge, unless another part has their key. It is
   * called before any read.
   *
   * @param names as {@link FinalRanges} has found them for these granules
   */
  @Internal
  public FinalRead around(Set<String> names) {
    largeParts = names;
    return this;
  }

  private MergedBlocks merge(List<Integer> group, boolean onHeap) {
    BitSet wanted = new BitSet();
    Arrays.stream(places).forEach(wanted::set);
    BlockForm form =
        onHeap
            ? new BlockForm(BLOCK_ROWS, BlockForm.Cuts.ANYWHERE, wanted::get)
            : BlockForm.of(BLOCK_ROWS, BlockForm.Cuts.FULL);
    List<PartRows> sources = new ArrayList<>();
    int large = -1;
    for (int part : group) {
      boolean isLarge = onHeap && largeParts.contains(parts.parts().get(part).name());
      large = isLarge ? sources.size() : large;
      sources.add(new PartRows(part, onHeap, isLarge));
    }
    if (large >= 0 && keepsLoneRow.isEmpty()) {
      keepsLoneRow =
          keepsLoneRow(table).orElseThrow().stream()
              .reduce((a, b) -> FunctionCall.of("and", a, b))
              .map(compiler::compile);
    }
    Optional<RowFold> fold = RowFold.toRead(table, columns, options);
    Optional<Folding> folding = Folding.of(table, columns, options, surroundings, allocator);
    return large < 0
        ? new SortedMerge(sources, columns, order, form, fold, folding, List.of(), allocator)
        : new SparseMerge(
            sources.remove(large), large, sources, columns, order, form, fold, folding, allocator);
  }

  /**
   * Merges the rows of parts.
   *
   * @param parts streams of {@link #columns(TableDefinition, List)}, in the order of their blocks;
   *     taken, also when this fails
   * @param wanted columns of the batches, none of them ALIAS
   * @param acrossPartitions whether rows of different partitions are merged, which no merge does
   * @param surroundings whose time says how old rows are
   */
  public static FinalRead of(
      PartStreams parts,
      TableDefinition table,
      List<String> wanted,
      boolean acrossPartitions,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    boolean together = together(table, acrossPartitions);
    return open(parts, table, wanted, together, options, surroundings, allocator);
  }

  /** As {@link #of}, with the rows of all partitions in one order, that of the sorting key. */
  public static FinalRead inKeyOrder(
      PartStreams parts,
      TableDefinition table,
      List<String> wanted,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    return open(parts, table, wanted, true, options, surroundings, allocator);
  }

  private static FinalRead open(
      PartStreams parts,
      TableDefinition table,
      List<String> wanted,
      boolean together,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    BufferAllocator child = allocator.newChildAllocator("FINAL", 0, Long.MAX_VALUE);
    boolean done = false;
    try {
      FinalRead read = new FinalRead(parts, table, wanted, together, options, surroundings, child);
      done = true;
      return read;
    } finally {
      if (!done) {
        child.close();
        parts.close();
      }
    }
  }

  /** Whether rows of a table with equal keys become others when they are merged. */
  public static boolean serves(TableDefinition table) {
    return table.kind() != MergingKind.PLAIN;
  }

  /**
   * The conditions on which a row that shares its key with no other comes through a merge as it is.
   * Empty if a merge may change such a row.
   */
  public static Optional<List<Expression>> keepsLoneRow(TableDefinition table) {
    List<Expression> arguments = table.engineArguments();
    return switch (table.kind()) {
      case PLAIN, VERSIONED_COLLAPSING -> Optional.of(List.of());
      case REPLACING ->
          Optional.of(
              arguments.size() < 2 ? List.of() : List.of(compared("equals", arguments.get(1), 0)));
      case COLLAPSING -> Optional.of(List.of(compared("equals", arguments.get(0), 1)));
      case SUMMING ->
          SummedColumns.numbers(table)
              .map(
                  names ->
                      names.stream()
                          .map(name -> compared("notEquals", Expression.Identifier.of(name), 0))
                          .reduce((a, b) -> FunctionCall.of("or", a, b))
                          .stream()
                          .toList());
      // A simple function of arrays or maps may sort a value, or drop its repeats.
      case AGGREGATING, COALESCING ->
          table.storedColumns().stream()
                  .anyMatch(
                      column ->
                          column.type() instanceof DataType.SimpleAggregateType
                              && column.type().storage().isContainer())
              ? Optional.empty()
              : Optional.of(List.of());
      case GRAPHITE -> Optional.empty();
    };
  }

  private static Expression compared(String function, Expression column, int value) {
    return FunctionCall.of(function, column, Literal.IntegerLiteral.of(value));
  }

  /** The columns of parts that are needed to give some of them. */
  public static List<String> columns(TableDefinition table, List<String> wanted) {
    Set<String> needed = new HashSet<>(wanted);
    needed.addAll(TableDependencies.of(table).named(table.sortingKey()));
    table.engineArguments().forEach(argument -> argument.collectNames(needed));
    // Whether a row remains is told by all that is summed, and by the whole path, time and version.
    if (table.kind() == MergingKind.SUMMING) {
      needed.addAll(SummedColumns.deciding(table));
    }
    boolean all = table.kind() == MergingKind.GRAPHITE;
    List<String> columns = new ArrayList<>();
    for (ColumnDefinition column : table.storedColumns()) {
      if (all || needed.contains(column.name())) {
        columns.add(column.name());
      }
    }
    wanted.stream().filter(name -> !columns.contains(name)).distinct().forEach(columns::add);
    return columns.isEmpty() ? List.of(table.storedColumns().get(0).name()) : columns;
  }

  private static Map<String, ColumnDefinition> known(TableDefinition table) {
    Map<String, ColumnDefinition> known = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> known.put(column.name(), column));
    Scan.virtualColumns(table)
        .forEach((name, type) -> known.putIfAbsent(name, ColumnDefinition.of(name, type)));
    return known;
  }

  /**
   * Whether a condition holds for all rows with one sorting key or for none, so that it may be
   * looked at before they are merged.
   */
  public static boolean byKey(TableDefinition table, Expression condition) {
    return table.kind() != MergingKind.GRAPHITE && byKey(table, condition, Map.of());
  }

  /** As {@link #byKey(TableDefinition, Expression)}, and also for the path of a Graphite rollup. */
  @Internal
  public static boolean byKey(
      TableDefinition table, Expression condition, Map<String, GraphiteRollup> rollups) {
    return Effects.isRepeatable(condition)
        && ofKeyColumns(table, condition)
        && (table.kind() != MergingKind.GRAPHITE
            || ofLeadingPath(table, condition, GraphiteRollup.of(table, rollups).path()));
  }

  /**
   * A rollup joins neighbouring rows that share only their path. Unless the key begins with the
   * path, a condition on it would make other rows neighbours.
   */
  private static boolean ofLeadingPath(TableDefinition table, Expression condition, String path) {
    Set<String> asked = new HashSet<>();
    condition.collectNames(asked);
    return asked.equals(Set.of(path))
        && table.sortingKey().get(0).bare() instanceof Expression.Identifier first
        && first.name().equals(path);
  }

  private static Stream<DataType> typesIn(TableDefinition table, Expression expression) {
    return TableDependencies.of(table).named(List.of(expression)).stream()
        .flatMap(name -> table.column(name).stream())
        .map(ColumnDefinition::type);
  }

  /** Whether an expression may tell 0 from -0, or two NaNs apart, which are one key. */
  private static boolean seesFloatBits(TableDefinition table, Expression expression) {
    if (expression instanceof Expression.Identifier) {
      return typesIn(table, expression).anyMatch(type -> type.contains(DataType::isFloat));
    }
    boolean compares = expression instanceof FunctionCall call && COMPARISONS.contains(call.name());
    return expression.children().stream()
        .filter(child -> !(compares && child.bare() instanceof Expression.Identifier))
        .anyMatch(child -> seesFloatBits(table, child));
  }

  private static boolean ofKeyColumns(TableDefinition table, Expression condition) {
    Set<String> asked = new HashSet<>();
    condition.collectNames(asked);
    Set<String> keys = new HashSet<>();
    for (Expression key : table.sortingKey()) {
      if (key.bare() instanceof Expression.Identifier column) {
        keys.add(column.name());
      }
    }
    return !asked.isEmpty() && keys.containsAll(asked) && !seesFloatBits(table, condition);
  }

  /** The batches of a part as chunks, trimmed to the range. */
  private final class PartRows implements SparseMerge.LargeRows {
    private final BatchStream stream;
    private final boolean apart;
    private final boolean onHeap;
    private final boolean large;
    private final BitSet unkept = new BitSet();
    private boolean ended;

    PartRows(int part, boolean onHeap, boolean large) {
      this.stream = parts.streams().get(part);
      this.apart = CollapsingFold.keepsApart(table, parts.parts().get(part));
      this.onHeap = onHeap;
      this.large = large;
    }

    @Override
    public BitSet unkept() {
      return unkept;
    }

    @Override
    public boolean apart() {
      return apart;
    }

    @Override
    public Optional<Chunk> next() throws IOException {
      while (!ended) {
        Optional<Chunk> chunk = onHeap ? readColumns() : readVectors();
        boolean kept = false;
        try {
          kept = chunk.isPresent() && (trimmer.isEmpty() || trimmer.get().trim(chunk.get()));
        } finally {
          if (!kept) {
            chunk.ifPresent(Chunk::release);
          }
        }
        if (kept) {
          return chunk;
        }
      }
      return Optional.empty();
    }

    private Optional<Chunk> readColumns() throws IOException {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        ColumnBatch rows = stream.nextColumns(memory);
        ended = rows == null;
        if (ended || rows.rows() == 0) {
          return Optional.empty();
        }
        if (large && keepsLoneRow.isPresent()) {
          noteUnkept(keepsLoneRow.get().truths(rows, allocator), rows.rows());
        }
        return Optional.of(order.chunk(columns, rows, memory, !large, allocator));
      }
    }

    private void noteUnkept(boolean[] kept, int rowCount) {
      unkept.clear();
      for (int row = 0; row < rowCount; row++) {
        if (!kept[row]) {
          unkept.set(row);
        }
      }
    }

    private Optional<Chunk> readVectors() throws IOException {
      ended = !stream.next();
      if (ended) {
        return Optional.empty();
      }
      List<FieldVector> taken = new ArrayList<>();
      for (FieldVector vector : stream.batch().getFieldVectors()) {
        FieldVector to = Vectors.emptyLike(vector, vector.getAllocator());
        vector.makeTransferPair(to).transfer();
        taken.add(to);
      }
      return order.chunk(columns, taken, List.of(), allocator);
    }
  }

  @Override
  public Schema schema() {
    return schema;
  }

  @Override
  public boolean next() throws IOException {
    if (!advance(false)) {
      return false;
    }
    batch = wantedColumns().toArrow();
    return true;
  }

  @Internal
  @Override
  public ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    return advance(true) ? wantedColumns() : null;
  }

  private ColumnBatch wantedColumns() {
    MergedBlock rows = block.orElseThrow();
    return new ColumnBatch(
        schema, Arrays.stream(places).mapToObj(rows::column).toList(), rows.rows(), results);
  }

  private boolean advance(boolean onHeap) throws IOException {
    while (true) {
      release();
      if (merge.isEmpty()) {
        if (!groups.hasNext()) {
          return false;
        }
        merge = Optional.of(merge(groups.next(), onHeap));
      }
      block = merge.get().next();
      if (block.isEmpty()) {
        merge.get().close();
        merge = Optional.empty();
        continue;
      }
      int rows = block.get().rows();
      if (rows > 0) {
        rowsReturned += rows;
        return true;
      }
    }
  }

  private void release() {
    block.ifPresent(MergedBlock::close);
    block = Optional.empty();
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public ScanReport report() {
    return parts.report(rowsReturned);
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> all = new ArrayList<>();
    all.add(this::release);
    merge.ifPresent(all::add);
    trimmer.ifPresent(all::add);
    all.add(parts);
    all.add(allocator);
    Closing.all(all);
  }
}
