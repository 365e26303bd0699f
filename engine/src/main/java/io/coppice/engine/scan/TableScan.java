package io.coppice.engine.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.merge.run.FinalRead;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The columns and rows that a query engine wants of a table. Each method gives a new scan, and
 * {@link #plan} takes a snapshot and divides it into splits.
 *
 * <pre>{@code
 * TableScan scan = table.newScan().select("id", "price").filter(Filter.greater("price", 10));
 * try (ScanPlan plan = scan.plan()) {
 *   for (Split split : plan.splits()) {
 *     try (BatchStream batches = split.open(allocator)) { … }
 *   }
 * }
 * }</pre>
 *
 * <p>Immutable; any thread may use it. It holds nothing, and may be planned any number of times.
 */
public final class TableScan {
  /** The size of a split unless another is chosen. */
  public static final long DEFAULT_SPLIT_BYTES = 128L << 20;

  private final TableName name;
  private final ScanSource source;
  private final ScanSource.Described table;
  private final Options options;

  /** Changed only while a new scan is being made. */
  private static final class Options {
    private List<String> columns;
    private List<Filter> filters = List.of();
    private boolean finalRows;
    private boolean sorted;
    private boolean canonicalUuids;
    private long limit = Long.MAX_VALUE;
    private long splitBytes = DEFAULT_SPLIT_BYTES;
    private int batchRows = Scan.DEFAULT_BATCH_ROWS;

    Options copy() {
      Options copy = new Options();
      copy.columns = columns;
      copy.filters = filters;
      copy.finalRows = finalRows;
      copy.sorted = sorted;
      copy.canonicalUuids = canonicalUuids;
      copy.limit = limit;
      copy.splitBytes = splitBytes;
      copy.batchRows = batchRows;
      return copy;
    }
  }

  private TableScan(
      TableName name, ScanSource source, ScanSource.Described table, Options options) {
    this.name = name;
    this.source = source;
    this.table = table;
    this.options = options;
  }

  /** Use {@code Table.newScan()} or {@link ScanCatalog#newScan}. */
  @Internal
  public static TableScan of(ScanSource source) {
    ScanSource.Described table = describe(source);
    return of(table.create().name(), source, table);
  }

  /** The same under a name that need not be the table's. */
  @Internal
  public static TableScan of(TableName name, ScanSource source) {
    return of(name, source, describe(source));
  }

  private static ScanSource.Described describe(ScanSource source) {
    try {
      return source.describe();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "can't read a table's definition: "
              + IoFailures.describe(e)
              + ". Check that this process can read the table's files, and create the scan again",
          e);
    }
  }

  private static TableScan of(TableName name, ScanSource source, ScanSource.Described table) {
    Options options = new Options();
    options.columns =
        table.columns().stream()
            .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
            .map(ColumnDefinition::name)
            .toList();
    return new TableScan(name, source, table, options);
  }

  private TableScan with(Consumer<Options> change) {
    Options changed = options.copy();
    change.accept(changed);
    return new TableScan(name, source, table, changed);
  }

  /** The table or materialized view that the scan was begun for, with its database. */
  public TableName name() {
    return name;
  }

  /**
   * The same scan of the rows that a snapshot has under its {@link #name}. So a query can be
   * prepared before its snapshot is taken.
   *
   * @throws EngineException UNKNOWN_TABLE if the snapshot was not taken of this table
   */
  public TableScan in(ScanSnapshot snapshot) {
    return in(snapshot.source(name));
  }

  TableScan in(ScanSource other) {
    return new TableScan(name, other, table, options);
  }

  /** The table's columns, keys and settings, as they were when the scan was begun. */
  public TableDefinition definition() {
    return table.definition();
  }

  /** The table's statement, as it was when the scan was begun. */
  public CreateTable create() {
    return table.create();
  }

  /**
   * The columns that can be selected, MATERIALIZED and ALIAS ones too, in the table's order. A
   * materialized view has its own columns, with the types that its target gives them.
   */
  public List<ColumnDefinition> selectable() {
    return table.columns().stream()
        .filter(column -> column.defaultKind() != DefaultKind.EPHEMERAL)
        .filter(column -> ArrowMapping.readable(column.type()))
        .toList();
  }

  /**
   * The columns wanted, in that order; those of {@code SELECT *} unless this is called. Without any
   * column, batches only have a row count.
   *
   * @throws EngineException THERE_IS_NO_COLUMN; DUPLICATE_COLUMN
   */
  public TableScan select(List<String> columns) {
    columns.forEach(column -> ScanSpec.column(definition(), column));
    if (Set.copyOf(columns).size() < columns.size()) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_COLUMN,
          "a scan selects a column twice: %s; select each column once",
          columns);
    }
    return with(o -> o.columns = List.copyOf(columns));
  }

  /** See {@link #select(List)}. */
  public TableScan select(String... columns) {
    return select(List.of(columns));
  }

  /**
   * How the scan would apply a filter. The answer depends only on the types of the columns.
   *
   * @throws EngineException THERE_IS_NO_COLUMN; TYPE_MISMATCH for a value of the wrong kind
   */
  public Exactness exactness(Filter filter) {
    return Condition.of(filter, definition()).exactness();
  }

  /**
   * Adds a filter. Its columns need not be selected. The caller applies it again, unless {@link
   * #exactness} is EXACT.
   *
   * @throws EngineException as {@link #exactness}
   */
  public TableScan filter(Filter filter) {
    Condition.of(filter, definition());
    return with(o -> o.filters = Stream.concat(o.filters.stream(), Stream.of(filter)).toList());
  }

  /**
   * Whether rows are read as {@code SELECT … FINAL} reads them. It changes nothing for a plain
   * MergeTree, whose merges keep every row.
   */
  public TableScan finalRows(boolean on) {
    return with(o -> o.finalRows = on);
  }

  /**
   * Whether the rows of all splits, one split after another, are in the order of the sorting key.
   * Each split then merges a range of keys from all parts.
   */
  public TableScan sorted(boolean on) {
    return with(o -> o.sorted = on);
  }

  /**
   * No split returns more rows, and neither does {@link ScanPlan#open}. The limit is not applied
   * while a filter is not exact, because the caller will drop more rows.
   */
  public TableScan limit(long rows) {
    require(rows >= 0, "limit", rows);
    return with(o -> o.limit = rows);
  }

  /** The size of a split, about, in uncompressed bytes of the columns that it reads. */
  public TableScan splitBytes(long bytes) {
    require(bytes > 0, "splitBytes", bytes);
    return with(o -> o.splitBytes = bytes);
  }

  /** Rows of a batch, about. Splits that merge parts give batches of up to 16,384 rows instead. */
  public TableScan batchRows(int rows) {
    require(rows > 0, "batchRows", rows);
    return with(o -> o.batchRows = rows);
  }

  /**
   * Whether UUIDs come as Arrow's extension {@code arrow.uuid}; see {@link Scan#canonicalUuids}.
   */
  public TableScan canonicalUuids(boolean on) {
    return with(o -> o.canonicalUuids = on);
  }

  private static void require(boolean valid, String option, long value) {
    if (!valid) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the scan's option %s can't be %s; give a positive number",
          option,
          value);
    }
  }

  /** The leading elements of the sorting key that are plain columns, selected or not. */
  public List<SortColumn> sortingKey() {
    List<String> names = table.columns().stream().map(ColumnDefinition::name).toList();
    return ScanSpec.sortColumns(definition()).stream()
        .takeWhile(key -> names.contains(key.name()))
        .toList();
  }

  /**
   * Takes a snapshot, prunes it and divides it. No column data is read. The caller closes the plan.
   *
   * @throws EngineException ABORTED if a column that is used has changed since the scan was begun
   */
  public ScanPlan plan() throws IOException {
    return source.plan(this::plan);
  }

  private ScanPlan plan(ScanSource.Snapshot snapshot) throws IOException {
    TableDefinition now = snapshot.table().definition();
    List<Filter> exact = new ArrayList<>();
    List<Filter> residual = new ArrayList<>();
    List<Expression> conditions = new ArrayList<>();
    Set<String> used = new HashSet<>(options.columns);
    Surroundings system = Surroundings.system();
    Surroundings moment =
        new Surroundings(snapshot.time(), system.random(), system.zone()).atThisMoment();
    for (Filter filter : options.filters) {
      Condition condition = Condition.of(filter, definition());
      (condition.exactness() == Exactness.EXACT ? exact : residual).add(filter);
      Condition.conjuncts(moment.fixed(condition.expression())).forEach(conditions::add);
      used.addAll(TableDependencies.of(definition()).named(condition.expression()));
    }
    requireUnchanged(now, used);
    ScanSpec spec =
        new ScanSpec(
            snapshot.table(),
            options.columns,
            conditions,
            options.finalRows && FinalRead.serves(now),
            options.sorted && !now.sortingKey().isEmpty(),
            options.canonicalUuids,
            residual.isEmpty() ? options.limit : Long.MAX_VALUE,
            options.batchRows,
            moment.time().wallMillis(),
            snapshot.rollups());
    return new SplitPlanner(snapshot, spec, options.splitBytes).plan(exact, residual);
  }

  private void requireUnchanged(TableDefinition now, Set<String> columns) {
    for (String column : columns) {
      if (!now.column(column)
          .map(ColumnDefinition::type)
          .equals(definition().column(column).map(ColumnDefinition::type))) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "column %s of table %s was altered since this scan was created; create a new scan",
            column,
            create().name().text());
      }
    }
  }
}
