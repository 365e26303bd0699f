package io.coppice.query.source;

import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Context;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.RewrittenRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.ScanRows;
import io.coppice.query.exec.UnionRows;
import io.coppice.query.exec.WholeScanRows;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The rows of a projection that fulfil a query's condition. For parts that lack the projection they
 * are computed from the table's rows, so the result does not depend on which parts have it.
 */
public final class ProjectionSource implements Source {
  private final Context context;
  private final TableSource table;
  private final ProjectionRead.Wish wish;
  private final Map<String, DataType> types = new LinkedHashMap<>();

  ProjectionSource(Context context, TableSource table, ProjectionRead.Wish wish) {
    this.context = context;
    this.table = table;
    this.wish = wish;
    wish.projection().table().columns().forEach(column -> types.put(column.name(), column.type()));
  }

  public String name() {
    return wish.projection().name();
  }

  @Override
  public List<OutputColumn> visible() {
    return columns(List.copyOf(types.keySet()), types);
  }

  @Override
  public Map<String, DataType> types() {
    return types;
  }

  @Override
  public void requireProjection(PlanNode plan) {
    ProjectionChoice.require(context.settings(), plan);
  }

  @Override
  public List<List<String>> qualifiers() {
    return table.qualifiers();
  }

  private static List<OutputColumn> columns(List<String> names, Map<String, DataType> types) {
    return names.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
  }

  /** A function of one snapshot of the parts. */
  private interface Use<T> {
    T of(ProjectionRead read, AutoCloseable lease) throws IOException;
  }

  /** The lease is ended here after an error, and otherwise by {@code use} or by what it gives. */
  private <T> T holding(Use<T> use) throws IOException {
    Scan scan = table.scan(List.of());
    Scan.Source.Held held = scan.hold();
    try {
      Set<String> wanted =
          ProjectionRead.where(scan.over(held.parts()), wish.condition())
              .chooseGranules(context.allocator())
              .keySet();
      ProjectionRead read =
          ProjectionRead.of(wish, scan, held.parts(), wanted, context.allocator());
      Scan projected = context.read().meter().observing(read.projected(), name());
      return use.of(new ProjectionRead(projected, read.rest()), held.lease());
    } catch (IOException | RuntimeException | Error e) {
      Closing.all(held.lease());
      throw e;
    }
  }

  /** The filter is the one that this source was made for. */
  @Override
  public Rows open(List<String> names, Optional<Expression> filter) throws IOException {
    return holding((read, lease) -> union(read, names, lease));
  }

  /** The rows of the projection, and then those of the parts that lack it. */
  private Rows union(ProjectionRead read, List<String> names, AutoCloseable lease)
      throws IOException {
    List<Rows> all = new ArrayList<>();
    try {
      all.add(rows(read.projected(), names, types));
      if (read.rest().isPresent()) {
        Scan rest = read.rest().get();
        all.add(wish.projection().aggregating() ? states(rest, names) : rows(rest, names, types));
      }
      return new RowsWithResource(new UnionRows(all, context.allocator()), lease);
    } catch (IOException | RuntimeException | Error e) {
      Closing.all(all);
      throw e;
    }
  }

  private Rows rows(Scan scan, List<String> names, Map<String, DataType> known) throws IOException {
    table.checkLimits(names, scan);
    return RewrittenRows.of(
        ScanRows.open(
            columns(names, known), scan.columns(names), context.read(), context.allocator()),
        context.allocator());
  }

  /** Keys and states of the rows of parts, as the projection would hold them. */
  private Rows states(Scan rest, List<String> names) throws IOException {
    Projection projection = wish.projection();
    List<Projection.Value> keys =
        projection.values().stream().filter(key -> names.contains(key.column())).toList();
    AggregatePlan groups =
        new AggregatePlan(
            context, table.types(), keys.stream().map(Projection.Value::expression).toList());
    List<String> given = new ArrayList<>(keys.stream().map(Projection.Value::column).toList());
    for (Projection.State state : projection.states()) {
      if (names.contains(state.column())) {
        groups.rewrite(Projection.giving(state.call()));
        given.add(state.column());
      }
    }
    try (Source input =
        new RowsSource(context, rows(rest, groups.columns(), table.types()), Optional.empty())) {
      Rows named = new NamedRows(groups.open(input, Optional.empty()), columns(given, types));
      return new ProjectRows(
          named,
          columns(names, types),
          names.stream()
              .map(Expression.Identifier::of)
              .map(context.compiler(types)::compile)
              .toList(),
          context.allocator());
    }
  }

  @Override
  public Rows openWhole(List<String> names, Optional<Expression> filter, boolean counting)
      throws IOException {
    return holding(
        (read, lease) -> {
          if (read.rest().isPresent() || context.read().mayBreak()) {
            return union(read, names, lease);
          }
          table.checkLimits(names, read.projected());
          Scan scan = read.projected().columns(names).counting(counting).releasing(lease);
          GroupResources resources = context.groupResources();
          return WholeScanRows.of(
              columns(names, types), scan.openRuns(null, context.allocator()), resources);
        });
  }

  private List<ScanReport> reports() throws IOException {
    return holding(
        (read, lease) -> {
          List<ScanReport> reports = read.explain(context.allocator());
          Closing.all(lease);
          return reports;
        });
  }

  /** The step that EXPLAIN prints for the read, and the row of EXPLAIN ESTIMATE. */
  public record Explained(PlanStep step, List<String> estimate) {}

  public Explained explain(List<String> names) throws IOException {
    List<ScanReport> reports = reports();
    List<PlanStep> steps = new ArrayList<>();
    for (ScanReport report : reports) {
      String from = steps.isEmpty() ? name() : table.database() + "." + table.name();
      steps.add(
          PlanStep.leaf(
              "ReadFromMergeTree (" + from + ")",
              List.of(
                  "Read type: Default",
                  "Parts: " + report.partsRead() + " | Granules: " + report.granulesAfterIndexes(),
                  "Output: " + (names.isEmpty() ? "Empty" : String.join(", ", names)))));
    }
    return new Explained(
        steps.size() == 1 ? steps.get(0) : new PlanStep("Union", List.of(), steps),
        List.of(
            table.database(),
            table.name(),
            Integer.toString(reports.stream().mapToInt(ScanReport::partsRead).sum()),
            Long.toString(reports.stream().mapToLong(ScanReport::rowsChosen).sum()),
            Long.toString(reports.stream().mapToLong(ScanReport::granulesAfterIndexes).sum())));
  }
}
