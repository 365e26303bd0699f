package io.coppice.query.source;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.FormerIntervals;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.settings.ProjectionSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Chooses the projection by which one read of a table takes the fewest rows. Used once. */
final class ProjectionChoice {
  private final Context context;
  private final TableSource table;
  private final TableDefinition definition;
  private final ProjectionSettings settings;
  private final PlanNode.Read read;

  /** A projection that can answer, and the node that reads it. */
  private record Candidate(ProjectionRead.Wish wish, PlanNode node) {}

  private ProjectionChoice(
      Context context, TableSource table, TableDefinition definition, PlanNode.Read read) {
    this.context = context;
    this.table = table;
    this.definition = definition;
    this.settings = ProjectionSettings.of(context.settings());
    this.read = read;
  }

  /** As {@link io.coppice.query.plan.Source#projected}. */
  static Optional<PlanNode> of(
      Context context, TableSource table, PlanNode node, PlanNode.Read read, List<String> used) {
    TableDefinition definition = table.definition();
    DeclaredProjections declared = definition.declaredProjections();
    if (declared.all().isEmpty() || declared.afterFolding() == DeclaredProjections.Mode.IGNORE) {
      return Optional.empty();
    }
    ProjectionChoice choice = new ProjectionChoice(context, table, definition, read);
    try {
      return choice.cheapest(choice.candidates(node, used));
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "the indexes of table "
              + table.name()
              + " can't be read: "
              + IoFailures.describe(e)
              + ". Check the disk and retry; if this repeats, run CHECK TABLE",
          e);
    }
  }

  private List<Candidate> candidates(PlanNode node, List<String> used) {
    // A scan takes only conditions on columns.
    if (!settings.used()
        || read.condition().isPresent()
            && Conditions.compile(context, read.condition().get(), table.types())
                .columns()
                .isEmpty()) {
      return List.of();
    }
    List<Candidate> candidates = new ArrayList<>();
    for (Projection projection : Projection.supported(definition)) {
      if (projection.aggregating() && hasMovedInterval(projection)) {
        continue;
      }
      if (!projection.aggregating()) {
        sorted(projection, node, used).ifPresent(candidates::add);
      } else if (node instanceof PlanNode.Aggregate groups) {
        aggregating(projection, groups).ifPresent(candidates::add);
      }
    }
    List<Candidate> preferred =
        candidates.stream()
            .filter(one -> one.wish().projection().name().equals(settings.preferred()))
            .toList();
    return preferred.isEmpty() ? candidates : preferred;
  }

  private boolean hasMovedInterval(Projection projection) {
    return Stream.concat(
            projection.values().stream().map(Projection.Value::expression),
            projection.states().stream().map(Projection.State::call))
        .anyMatch(stored -> FormerIntervals.hasMovedInterval(stored, definition));
  }

  private Optional<Candidate> sorted(Projection projection, PlanNode node, List<String> used) {
    Set<String> tested = Needed.columns(read.condition().stream().toList(), table);
    Set<String> columns = new LinkedHashSet<>(used);
    columns.addAll(tested);
    boolean narrows =
        !Collections.disjoint(tested, TableDependencies.of(projection.table()).keyColumns());
    if (!(narrows || settings.insists())
        || !columns.stream().allMatch(name -> projection.table().column(name).isPresent())) {
      return Optional.empty();
    }
    ProjectionRead.Wish wish =
        new ProjectionRead.Wish(
            definition, projection, List.copyOf(columns), read.condition(), read.condition());
    return Optional.of(new Candidate(wish, node.withInputs(old -> reading(wish))));
  }

  private PlanNode.Read reading(ProjectionRead.Wish wish) {
    return new PlanNode.Read(
        new ProjectionSource(context, table, wish),
        read.name(),
        wish.columns(),
        Optional.empty(),
        wish.projectedCondition(),
        Optional.empty());
  }

  private Optional<Candidate> aggregating(Projection projection, PlanNode.Aggregate groups) {
    ProjectionMatch match = new ProjectionMatch(context, table, definition, projection);
    List<Expression> keys =
        groups.keys().stream().flatMap(key -> match.ofKeys(key).stream()).distinct().toList();
    List<FunctionCall> calls =
        groups.calls().stream().flatMap(call -> match.ofStates(call).stream()).toList();
    Optional<Expression> condition = read.condition().flatMap(match::ofKeys);
    if (keys.size() < groups.keys().size()
        || calls.size() < groups.calls().size()
        || condition.isPresent() != read.condition().isPresent()) {
      return Optional.empty();
    }
    Set<String> columns = new LinkedHashSet<>();
    keys.forEach(key -> key.collectNames(columns));
    calls.forEach(call -> call.collectNames(columns));
    condition.ifPresent(where -> where.collectNames(columns));
    ProjectionRead.Wish wish =
        new ProjectionRead.Wish(
            definition, projection, List.copyOf(columns), read.condition(), condition);
    PlanNode.Read input = reading(wish);
    List<FunctionCall> apart = apart(calls);
    return sameTypes(input.source().types(), keys, apart, groups.columns())
        ? Optional.of(
            new Candidate(
                wish,
                new PlanNode.Aggregate(input, keys, apart, groups.columns(), groups.method())))
        : Optional.empty();
  }

  /** Two calls may merge the same states, but the calls of an aggregation have to differ. */
  private static List<FunctionCall> apart(List<FunctionCall> calls) {
    List<FunctionCall> apart = new ArrayList<>();
    for (FunctionCall call : calls) {
      FunctionCall next = call;
      while (apart.contains(next)) {
        Expression states = new Expression.Parenthesized(next.arguments().get(0));
        next = new FunctionCall(call.name(), call.parameters(), List.of(states), false);
      }
      apart.add(next);
    }
    return apart;
  }

  private boolean sameTypes(
      Map<String, DataType> input,
      List<Expression> keys,
      List<FunctionCall> calls,
      List<OutputColumn> wanted) {
    AggregatePlan merging = new AggregatePlan(context, input, keys);
    calls.forEach(merging::rewrite);
    return List.copyOf(merging.types().values())
        .equals(wanted.stream().map(OutputColumn::type).toList());
  }

  private Optional<PlanNode> cheapest(List<Candidate> candidates) throws IOException {
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    Scan scan = table.scan(List.of());
    Scan.Source.Held held = scan.hold();
    try {
      Map<String, Long> rows = rowsToRead(scan, held.parts());
      long least =
          settings.insists()
              ? Long.MAX_VALUE
              : rows.values().stream().mapToLong(Long::longValue).sum();
      Optional<PlanNode> best = Optional.empty();
      for (Candidate candidate : candidates) {
        List<ScanReport> reports =
            ProjectionRead.of(
                    candidate.wish(), scan, held.parts(), rows.keySet(), context.allocator())
                .explain(context.allocator());
        long cost = reports.stream().mapToLong(ScanReport::rowsChosen).sum();
        boolean there =
            reports.size() == 1
                || reports.get(0).parts() > 0
                || (settings.insists() && isPatched(candidate.wish().projection(), held.parts()));
        if (there
            && cost < least
            && (ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings())
                || !WrappedAverages.mayOccur(
                    context,
                    candidate.wish(),
                    scan,
                    held.parts().stream()
                        .filter(part -> rows.containsKey(part.name()))
                        .toList()))) {
          least = cost;
          best = Optional.of(candidate.node());
        }
      }
      return best;
    } finally {
      Closing.all(held.lease());
    }
  }

  /** The engine chooses to write a patch, so a copy that one has outdated must fail no query. */
  private boolean isPatched(Projection projection, List<LoadedPart> parts) {
    long granularity = projection.table().settings().indexGranularity();
    return parts.stream()
        .filter(part -> !part.patches().isEmpty())
        .anyMatch(
            part ->
                part.projection(projection.name(), granularity, context.allocator()).isPresent());
  }

  /** The rows that would be read without a projection, by the name of their part. */
  private Map<String, Long> rowsToRead(Scan scan, List<LoadedPart> parts) throws IOException {
    Map<String, List<GranuleRange>> granules =
        ProjectionRead.where(scan.over(parts), read.condition())
            .chooseGranules(context.allocator());
    Map<String, Long> rows = new LinkedHashMap<>();
    for (LoadedPart part : parts) {
      for (GranuleRange range : granules.getOrDefault(part.name(), List.of())) {
        rows.merge(
            part.name(),
            part.granuleStart(range.to()) - part.granuleStart(range.from()),
            Long::sum);
      }
    }
    return rows;
  }

  /** Refuses a plan that reads tables, and not the projection that the settings insist on. */
  static void require(Map<String, Literal> given, PlanNode plan) {
    ProjectionSettings settings = ProjectionSettings.of(given);
    if (!settings.used() || !settings.insists()) {
      return;
    }
    List<String> names = new ArrayList<>();
    List<PlanNode.Read> tables = new ArrayList<>();
    collect(plan, names, tables);
    if (!tables.isEmpty() && settings.forced() && names.isEmpty()) {
      throw EngineException.of(
          ErrorCode.PROJECTION_NOT_USED,
          "no projection of %s answers the query, which force_optimize_projection"
              + " requires; add a projection that fits the query, or set"
              + " force_optimize_projection = 0",
          tables.get(0).name());
    }
    if (!(tables.isEmpty() && names.isEmpty())
        && !settings.forcedName().isEmpty()
        && !names.contains(settings.forcedName())) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the query does not read projection %s, which force_optimize_projection_name"
              + " requires; check the name and that the query fits the projection, or leave"
              + " that setting out",
          settings.forcedName());
    }
  }

  private static PlanNode collect(PlanNode node, List<String> names, List<PlanNode.Read> tables) {
    if (node instanceof PlanNode.Aggregate groups
        && groups.method() != PlanNode.Aggregate.Method.ROWS) {
      names.add("_minmax_count_projection");
      return node;
    }
    if (node instanceof PlanNode.Read from) {
      if (from.source() instanceof ProjectionSource projection) {
        names.add(projection.name());
      } else if (from.source() instanceof TableSource || from.source() instanceof FinalSource) {
        tables.add(from);
      }
    }
    return node.withInputs(input -> collect(input, names, tables));
  }
}
