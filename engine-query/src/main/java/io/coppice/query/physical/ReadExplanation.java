package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.type.DataType;
import io.coppice.parts.scan.IndexReport;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.explain.NullFlags;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.explain.PlanTexts;
import io.coppice.query.explain.PrewhereOrder;
import io.coppice.query.explain.WrittenFilter;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import io.coppice.query.settings.Settings;
import io.coppice.query.source.FinalSource;
import io.coppice.query.source.ProjectionSource;
import io.coppice.query.source.TableSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A read of a plan as EXPLAIN prints it. Indexes are consulted, and no rows are read. Conditions
 * are spelled and listed as 26.7 does.
 */
final class ReadExplanation {
  private final Context context;
  private final PlanNode.Read read;
  private final PlanTexts texts;

  /** The MergeTree table and what would be read of it; both null for another source. */
  private final TableSource table;

  private final ScanReport report;
  private final Optional<ProjectionSource.Explained> projection;
  private final List<Expression> used;
  private final Optional<Expression> written;
  private final Optional<Expression> where;
  private final NullFlags flags;
  private final PrewhereOrder prewhere;

  /**
   * @param above what the nodes above the read compute from its columns
   * @param counting whether they only count its rows
   */
  ReadExplanation(
      Context context,
      PlanNode.Read read,
      List<Expression> above,
      boolean counting,
      PlanTexts texts)
      throws IOException {
    this.context = context;
    this.read = read;
    this.texts = texts;
    Source source = read.source();
    this.projection =
        source instanceof ProjectionSource own
            ? Optional.of(own.explain(read.names()))
            : Optional.empty();
    Source stored = source instanceof FinalSource merged ? merged.plain() : source;
    this.table = stored instanceof TableSource plain ? plain : null;
    this.written =
        (source instanceof FinalSource merged ? merged.before() : read.prewhere())
            .map(this::rewritten);
    Optional<Expression> condition = read.where().map(this::rewritten).filter(c -> !always(c));
    List<Expression> all = new ArrayList<>(above);
    written.ifPresent(all::add);
    condition.ifPresent(all::add);
    this.flags = NullFlags.of(flagged(source), all);
    this.used = flags.of(above);
    this.where = condition.map(flags::of);
    this.prewhere = prewhere();
    Optional<Expression> both = PlanNode.Filter.both(written, condition);
    if (source instanceof FinalSource merged) {
      this.report = merged.explain(condition);
    } else {
      this.report = table == null ? null : table.explain(List.of(), both, counting);
    }
  }

  private Expression rewritten(Expression condition) {
    Map<String, DataType> types = read.source().types();
    return new WrittenFilter(context.compiler(types), types).of(condition);
  }

  /** Columns that may be NULL, of a table, and are in none of its keys and indexes. */
  private static Set<String> flagged(Source source) {
    Set<String> columns = new HashSet<>();
    if (source instanceof TableSource table) {
      TableDefinition definition = table.definition();
      definition.storedColumns().stream()
          .filter(column -> column.type().nullable())
          .forEach(column -> columns.add(column.name()));
      Set<String> keys = new HashSet<>();
      definition.sortingKey().forEach(key -> key.collectNames(keys));
      definition.partitionKey().forEach(key -> key.collectNames(keys));
      definition.indexes().forEach(index -> index.expression().collectNames(keys));
      columns.removeAll(keys);
    }
    return columns;
  }

  private static boolean always(Expression condition) {
    return condition.integerValue().filter(number -> number.signum() != 0).isPresent();
  }

  /** The spelling of expressions that ask only whether a column is NULL. */
  NullFlags flags() {
    return flags;
  }

  /** The condition of WHERE. */
  Optional<Expression> where() {
    return where;
  }

  /** Reports the parts and granules that would be read of a MergeTree table. */
  Optional<ScanReport> report() {
    return Optional.ofNullable(report);
  }

  /** Whether the condition is constant, or leaves no part by what is the same in all of it. */
  private boolean readsNothing() {
    return where.isPresent()
        && (PrewhereOrder.columns(where.get()).isEmpty() || report.parts() == 0);
  }

  private PrewhereOrder prewhere() throws IOException {
    List<Expression> conditions = where.map(WrittenFilter::conjuncts).orElse(List.of());
    if (written.isPresent() || conditions.isEmpty() || !(read.source() instanceof TableSource)) {
      return new PrewhereOrder(List.of(), conditions);
    }
    List<String> key = table.definition().primaryKey().stream().map(ColumnNames::of).toList();
    List<Expression> all = new ArrayList<>(used);
    where.ifPresent(all::add);
    return PrewhereOrder.of(conditions, columns(all), key, table.columnBytes());
  }

  /** The columns of expressions, flags of NULL among them. */
  private Set<String> columns(List<Expression> expressions) {
    Set<String> columns = new LinkedHashSet<>();
    for (Expression expression : expressions) {
      for (String name : PrewhereOrder.columns(expression)) {
        if (flags.flag(name)) {
          columns.add(name);
        } else {
          columns.addAll(Needed.columns(List.of(Identifier.of(name)), read.source()));
        }
      }
    }
    return columns;
  }

  /** The rows of EXPLAIN ESTIMATE. */
  List<List<String>> estimate() {
    if (table == null) {
      return projection.stream().map(ProjectionSource.Explained::estimate).toList();
    }
    return List.of(
        List.of(
            table.database(),
            table.name(),
            Integer.toString(report.partsRead()),
            Long.toString(report.rowsChosen() + report.rowsCounted()),
            Long.toString(report.granulesAfterIndexes())));
  }

  /** Whether each partition's groups are apart, and there are partitions enough to go by them. */
  boolean byPartition(List<Expression> groupKeys) {
    if (table == null) {
      return false;
    }
    Set<String> keys = new LinkedHashSet<>();
    groupKeys.forEach(key -> keys.add(ColumnNames.of(key)));
    boolean apart =
        table.definition().partitionKey().stream().allMatch(element -> determined(element, keys));
    Map<String, Long> rows = report.rowsByPartition();
    int threads = threads();
    long all = rows.values().stream().mapToLong(Long::longValue).sum();
    long most = rows.values().stream().mapToLong(Long::longValue).max().orElse(0);
    return apart
        && rows.size() != 1
        && rows.size() >= threads / 2
        && rows.size() <= 128
        && most <= all / threads * 2;
  }

  private int threads() {
    long threads = Settings.maxThreads(context.settings()).orElse(context.workers().threads());
    return (int) Math.min(Integer.MAX_VALUE, threads);
  }

  private static boolean determined(Expression element, Set<String> keys) {
    if (keys.contains(ColumnNames.of(element))) {
      return true;
    }
    return element.bare() instanceof FunctionCall call
        && !call.arguments().isEmpty()
        && call.arguments().stream()
            .allMatch(argument -> argument instanceof Literal || determined(argument, keys));
  }

  /**
   * The read, under the conditions that wait until all columns are read.
   *
   * @param itemCount how many of the expressions above are the items of the SELECT
   */
  PlanStep step(boolean indexes, boolean byPartition, int itemCount) {
    String output = "Output: " + output(itemCount);
    PlanStep step = table == null ? other(output) : mergeTree(indexes, byPartition, output);
    return prewhere.left().isEmpty()
        ? step
        : PlanStep.over(
            step, SelectExplanation.WHERE, "Filter column: " + texts.of(all(prewhere.left())));
  }

  private static Expression all(List<Expression> conditions) {
    return conditions.size() == 1
        ? conditions.get(0)
        : new FunctionCall("and", List.of(), conditions, false);
  }

  private PlanStep mergeTree(boolean indexes, boolean byPartition, String output) {
    List<String> details = new ArrayList<>();
    details.add(
        "Read type: "
            + read.order()
                .flatMap(ReadOrder::keyOrder)
                .map(order -> order.reversed() ? "InReverseOrder" : "InOrder")
                .orElse("Default"));
    if (read.source() instanceof FinalSource) {
      details.add("FINAL: 1");
    }
    if (!readsNothing()) {
      details.add("Parts: " + report.partsRead() + " | Granules: " + report.granulesAfterIndexes());
      if (byPartition) {
        details.add("Read each partition through separate port: 1");
      }
    }
    details.add(output);
    List<Expression> first = written.map(List::of).orElse(prewhere.moved());
    if (!first.isEmpty()) {
      details.add("Prewhere filter");
      details.add("Prewhere filter column:  " + texts.of(all(first)));
    }
    read.order().filter(order -> order.keyOrder().isEmpty()).ifPresent(top -> addTop(top, details));
    if (indexes && !readsNothing()) {
      details.addAll(
          indexes(report.indexes().isEmpty() ? unasked() : report.indexes(), report.ranges()));
    }
    return PlanStep.leaf(
        "ReadFromMergeTree (" + table.database() + "." + table.name() + ")", details);
  }

  private void addTop(ReadOrder order, List<String> details) {
    table.probed(order).ifPresent(column -> details.add("Top-N threshold column: " + column));
    List<String> late =
        read.names().stream()
            .filter(name -> !order.expressions().contains(Identifier.of(name)))
            .toList();
    if (!late.isEmpty()) {
      details.add("Lazily read columns: " + String.join(", ", late));
    }
  }

  /** The columns that come of a table: those looked at first, then others in the order of use. */
  private String output(int itemCount) {
    List<Expression> all = new ArrayList<>(used);
    all.addAll(itemCount, prewhere.left());
    Set<String> needed = columns(all);
    Set<String> first = columns(prewhere.moved());
    written.ifPresent(moved -> first.addAll(columns(List.of(moved))));
    List<String> columns = new ArrayList<>();
    needed.stream().filter(first::contains).forEach(columns::add);
    needed.stream().filter(column -> !first.contains(column)).forEach(columns::add);
    return columns.isEmpty() ? "Empty" : String.join(", ", columns);
  }

  private PlanStep other(String output) {
    if (projection.isPresent()) {
      return projection.get().step();
    }
    boolean bare = read.name().equals("one") || read.name().equals("values");
    return PlanStep.leaf(title(read.name()), bare ? List.of() : List.of(output));
  }

  /** The title of a read of another source than a MergeTree table. */
  static String title(String name) {
    return switch (name) {
      case "one" -> "ReadFromSystemOne";
      case "numbers" -> "ReadFromSystemNumbers";
      case "tables" -> "ReadFromSystemTables";
      case "values" -> "ReadFromStorage (Values)";
      default -> "ReadFromStorage (" + name + ")";
    };
  }

  /** The lines that say what each index left. */
  static List<String> indexes(List<IndexReport> steps, int ranges) {
    List<String> lines = new ArrayList<>();
    lines.add("Indexes:");
    for (IndexReport index : steps) {
      if (index.kind().equals("Skip") && index.partsBefore() == 0) {
        continue;
      }
      lines.add("  " + index.kind());
      if (!index.name().isEmpty()) {
        lines.add("    Name: " + index.name());
        lines.add("    Description: " + index.description());
      } else if (!index.keys().isEmpty()) {
        lines.add("    Keys:");
        index.keys().forEach(key -> lines.add("      " + key));
      }
      if (!index.condition().isEmpty()) {
        lines.add("    Condition: " + index.condition());
      }
      lines.add("    Parts: " + index.parts() + "/" + index.partsBefore());
      lines.add("    Granules: " + index.granules() + "/" + index.granulesBefore());
      if (!index.algorithm().isEmpty() && index.granulesBefore() > 0) {
        lines.add("    Search Algorithm: " + index.algorithm());
      }
    }
    lines.add("  Ranges: " + ranges);
    return lines;
  }

  /** The reports of indexes that the condition does not use. */
  private List<IndexReport> unasked() {
    List<String> kinds =
        table.definition().partitionKey().isEmpty()
            ? List.of("PrimaryKey")
            : List.of("Min-Max", "Partition", "PrimaryKey");
    return kinds.stream()
        .map(
            kind ->
                new IndexReport(
                    kind,
                    "",
                    "",
                    List.of(),
                    "true",
                    "",
                    report.parts(),
                    report.parts(),
                    report.granules(),
                    report.granules()))
        .toList();
  }
}
