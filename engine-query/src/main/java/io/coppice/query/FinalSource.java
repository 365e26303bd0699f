package io.coppice.query;

import io.coppice.base.error.Closing;
import io.coppice.engine.Table;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.FinalRanges;
import io.coppice.merge.run.FinalRead;
import io.coppice.merge.run.KeyRanges;
import io.coppice.merge.run.MergeOptions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.RangeRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.ScanRows;
import io.coppice.query.explain.WrittenFilter;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A table whose rows are read as a merge of all parts would leave them. Of a condition, what all
 * rows of a key fulfil or none is looked at before rows are merged, the rest behind.
 */
final class FinalSource implements Source {

  /** Two granules of each part are in memory, and parts may be many. */
  private static final int BATCH_ROWS = 8192;

  private final Context context;
  private final TableDefinition definition;
  private final MergeOptions options;
  private final TableSource plain;
  private final Optional<Expression> before;

  /**
   * @param before a condition on rows before they are merged, resolved
   */
  FinalSource(Context context, Table table, TableSource plain, Optional<Expression> before) {
    this.context = context;
    this.options =
        MergeOptions.of(table.create().settings())
            .withRollups(context.engine().config().graphiteRollups());
    this.definition = plain.definition();
    this.plain = plain;
    this.before = before;
  }

  /** The table before its rows are merged. */
  TableSource plain() {
    return plain;
  }

  /** The condition on rows before they are merged. */
  Optional<Expression> before() {
    return before;
  }

  @Override
  public List<OutputColumn> visible() {
    return plain.visible();
  }

  @Override
  public Map<String, DataType> types() {
    return plain.types();
  }

  @Override
  public void requireProjection(PlanNode plan) {
    ProjectionChoice.require(context.settings(), plan);
  }

  @Override
  public List<List<String>> qualifiers() {
    return plain.qualifiers();
  }

  @Override
  public Optional<Expression> samplingKey() {
    return plain.samplingKey();
  }

  @Override
  public OptionalLong estimatedRows() {
    return plain.estimatedRows();
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    List<Expression> late = conditions(filter, false);
    Set<String> needed = new LinkedHashSet<>();
    wanted.forEach(name -> need(name, needed));
    Needed.columns(late, this).forEach(name -> need(name, needed));
    Set<String> stored = new LinkedHashSet<>(needed);
    stored.removeIf(name -> alias(name).isPresent());
    Rows rows = merged(List.copyOf(stored), filter);
    boolean done = false;
    try {
      rows = withAliases(rows, needed);
      if (!late.isEmpty()) {
        TypedExpression condition = Conditions.compile(context, all(late).orElseThrow(), types());
        rows = new FilterRows(rows, condition, context.allocator());
      }
      if (!rows.columns().equals(columns(wanted))) {
        rows = projected(rows, wanted);
      }
      done = true;
      return rows;
    } finally {
      if (!done) {
        rows.close();
      }
    }
  }

  /** Adds a column behind those that it is computed of. */
  private void need(String name, Set<String> to) {
    alias(name)
        .ifPresent(
            expression -> Needed.columns(List.of(expression), this).forEach(c -> need(c, to)));
    to.add(name);
  }

  private Optional<Expression> alias(String name) {
    return definition
        .column(name)
        .filter(column -> column.defaultKind() == DefaultKind.ALIAS)
        .flatMap(ColumnDefinition::expression);
  }

  /** The rows with ALIAS columns as well, each computed of merged rows. */
  private Rows withAliases(Rows stored, Set<String> needed) {
    Rows rows = stored;
    for (String name : needed) {
      if (alias(name).isPresent()) {
        List<String> names =
            new ArrayList<>(rows.columns().stream().map(OutputColumn::name).toList());
        names.add(name);
        rows = projected(rows, names);
      }
    }
    return rows;
  }

  private List<OutputColumn> columns(Collection<String> names) {
    return names.stream().map(name -> new OutputColumn(name, types().get(name))).toList();
  }

  private Rows projected(Rows from, List<String> names) {
    Set<String> there = new HashSet<>();
    from.columns().forEach(column -> there.add(column.name()));
    List<TypedExpression> expressions = new ArrayList<>();
    for (String name : names) {
      Expression expression =
          there.contains(name)
              ? Identifier.of(name)
              : FunctionCall.of(
                  "CAST",
                  alias(name).orElseThrow(),
                  new Literal.StringLiteral(types().get(name).text()));
      expressions.add(context.compiler(types()).compile(expression));
    }
    return new ProjectRows(from, columns(names), expressions, context.allocator());
  }

  /** The conditions that can be applied before the merge, or those that can't. */
  private List<Expression> conditions(Optional<Expression> filter, boolean early) {
    return filter.map(WrittenFilter::conjuncts).orElse(List.of()).stream()
        .filter(condition -> FinalRead.byKey(definition, condition) == early)
        .toList();
  }

  private Scan scan(List<String> columns, Optional<Expression> filter) {
    Scan scan = plain.scan(FinalRead.columns(definition, columns));
    return PlanNode.Filter.both(before, all(conditions(filter, true)))
        .map(scan::where)
        .orElse(scan);
  }

  /** What would be read of the table. */
  ScanReport explain(Optional<Expression> filter) throws IOException {
    Scan scan = scan(List.of(), filter);
    return filter.map(scan::nearKey).orElse(scan).explain(context.allocator());
  }

  private Rows merged(List<String> columns, Optional<Expression> filter) throws IOException {
    Scan scan = scan(columns, filter).batchRows(BATCH_ROWS).readingAhead(true);
    plain.checkLimits(columns, scan);
    scan = filter.isPresent() ? scan.nearKey(filter.get()) : scan;
    Scan.Source.Held held = scan.hold();
    List<AutoCloseable> owned = new ArrayList<>(List.of(held.lease()));
    try {
      Rows rows = new HoldingRows(merged(scan.over(held.parts()), columns), held.lease());
      owned.clear();
      return rows;
    } finally {
      Closing.all(owned);
    }
  }

  /** Large reads are divided by key, unless they may have to end at an exact row. */
  private Rows merged(Scan scan, List<String> columns) throws IOException {
    BufferAllocator allocator = context.allocator();
    PartStreams parts = openParts(scan, allocator);
    List<AutoCloseable> unused = new ArrayList<>(List.of(parts));
    try {
      KeyRanges keys = new KeyRanges(definition, scan.markCache(), allocator);
      List<KeyRanges.Range> ranges =
          context.read().mayBreak() ? List.of() : FinalRanges.of(parts, acrossPartitions(), keys);
      if (ranges.size() < 2) {
        unused.clear();
        return new ScanRows(columns(columns), merge(parts, columns, allocator), context.read());
      }
      return new RangeRows(
          columns(columns),
          ranges,
          (range, own) ->
              merge(openParts(scan.granules(range.granules()), own), columns, own)
                  .within(range.bounds()),
          context.workers(),
          context.read(),
          allocator);
    } finally {
      Closing.all(unused);
    }
  }

  private static PartStreams openParts(Scan scan, BufferAllocator allocator) throws IOException {
    return scan.openParts(false, Integer.MAX_VALUE, allocator).orElseThrow();
  }

  private boolean acrossPartitions() {
    return !QueryKeys.DO_NOT_MERGE_ACROSS_PARTITIONS_SELECT_FINAL.in(context.settings());
  }

  private FinalRead merge(PartStreams parts, List<String> columns, BufferAllocator allocator)
      throws IOException {
    return FinalRead.of(
        parts, definition, columns, acrossPartitions(), options, context.surroundings(), allocator);
  }

  private static Optional<Expression> all(List<Expression> conditions) {
    return conditions.stream().reduce((a, b) -> FunctionCall.of("and", a, b));
  }
}
