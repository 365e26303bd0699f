package io.coppice.calcite;

import io.coppice.engine.scan.SortColumn;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.plan.Convention;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.plan.RelOptCost;
import org.apache.calcite.plan.RelOptPlanner;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.plan.RelTraitSet;
import org.apache.calcite.rel.RelCollation;
import org.apache.calcite.rel.RelCollationTraitDef;
import org.apache.calcite.rel.RelCollations;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rel.RelWriter;
import org.apache.calcite.rel.core.TableScan;
import org.apache.calcite.rel.externalize.RelWriterImpl;
import org.apache.calcite.rel.metadata.RelMdUtil;
import org.apache.calcite.rel.metadata.RelMetadataQuery;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.sql.SqlExplainLevel;
import org.apache.calcite.sql.type.SqlTypeName;

/**
 * A planned scan in a Calcite plan. {@link PushdownRules} move work into it while it is logical,
 * because a rule does not see an input of another convention than its parent asks for.
 */
sealed class CoppiceScan extends TableScan permits EnumerableScan {
  /** What each condition makes of the cost, so that one that only prunes is pushed too. */
  private static final double CONDITION_FACTOR = 0.9;

  private static final double MERGE_FACTOR = 1.5;

  private final ScanRequest request;

  CoppiceScan(RelOptCluster cluster, RelTraitSet traits, RelOptTable table, ScanRequest request) {
    super(cluster, traits, List.of(), table);
    this.request = request;
  }

  static CoppiceScan of(RelOptCluster cluster, RelOptTable table, ScanRequest request) {
    RelTraitSet traits =
        cluster
            .traitSetOf(Convention.NONE)
            .replaceIf(
                RelCollationTraitDef.INSTANCE,
                () -> request.sorted() ? keyOrder(request) : RelCollations.EMPTY);
    return new CoppiceScan(cluster, traits, table, request);
  }

  ScanRequest request() {
    return request;
  }

  CoppiceScan with(ScanRequest other) {
    return of(getCluster(), table, other);
  }

  /** The order that its fields have when it is sorted. */
  RelCollation keyOrder() {
    return keyOrder(request);
  }

  private static RelCollation keyOrder(ScanRequest request) {
    List<ColumnDefinition> columns = request.columns();
    List<String> names = columns.stream().map(ColumnDefinition::name).toList();
    List<RelFieldCollation> order = new ArrayList<>();
    for (SortColumn key : request.table().scan().sortingKey()) {
      int field = names.indexOf(key.name());
      // Calcite orders strings, enums, UUIDs and floats differently.
      if (field < 0
          || !columns.get(field).type().bare().text().matches("Bool|U?Int\\d+|Decimal.*|Date.*")) {
        break;
      }
      order.add(
          new RelFieldCollation(
              field,
              key.descending()
                  ? RelFieldCollation.Direction.DESCENDING
                  : RelFieldCollation.Direction.ASCENDING));
      // Times that differ only in the digits that are cut do not order the next field.
      if (request.table().options().fineTimes() == FineTimes.CUT
          && WideTime.isFine(columns.get(field).type())) {
        break;
      }
    }
    return RelCollations.of(order);
  }

  @Override
  public RelDataType deriveRowType() {
    RelDataTypeFactory.Builder row = getCluster().getTypeFactory().builder();
    if (request.counting()) {
      return row.add("count", SqlTypeName.BIGINT).build();
    }
    for (ColumnDefinition column : request.columns()) {
      row.add(column.name(), request.mapping(column, getCluster().getTypeFactory()).type());
    }
    return row.build();
  }

  @Override
  public RelWriter explainTerms(RelWriter writer) {
    List<ScanRequest.Pushed> all = request.conditions();
    List<String> exact = texts(all, true);
    List<String> pruning = texts(all, false);
    return super.explainTerms(writer)
        .itemIf(
            "columns",
            request.columns().stream().map(ColumnDefinition::name).toList(),
            !request.counting())
        .itemIf("filters", exact, !exact.isEmpty())
        .itemIf("pruning", pruning, !pruning.isEmpty())
        .itemIf("wideTimes", true, request.wideTimes())
        .itemIf("sorted", true, request.sorted())
        .itemIf("limit", request.limit().orElse(0), request.limit().isPresent())
        .itemIf("count", true, request.counting())
        // The digest must tell apart conditions whose translations print alike.
        .itemIf(
            "conditions",
            all.stream().map(ScanRequest.Pushed::condition).toList(),
            writer.getDetailLevel() != SqlExplainLevel.EXPPLAN_ATTRIBUTES
                || !(writer instanceof RelWriterImpl));
  }

  private static List<String> texts(List<ScanRequest.Pushed> all, boolean exact) {
    return all.stream()
        .map(ScanRequest.Pushed::translation)
        .filter(one -> one.exact() == exact)
        .map(one -> one.filter().toString())
        .toList();
  }

  @Override
  public void register(RelOptPlanner planner) {
    PushdownRules.ALL.forEach(planner::addRule);
  }

  private double passingRows() {
    double guessed = table.getRowCount();
    for (ScanRequest.Pushed pushed : request.conditions()) {
      guessed *= pushed.translation().exact() ? RelMdUtil.guessSelectivity(pushed.condition()) : 1;
    }
    long pruned =
        request
            .table()
            .rowsAfterPruning(
                request.conditions().stream()
                    .map(ScanRequest.Pushed::translation)
                    .filter(one -> !one.parameters())
                    .map(Translation::filter)
                    .toList());
    return Math.max(
        1, Math.min(guessed, (double) Math.min(pruned, request.limit().orElse(Long.MAX_VALUE))));
  }

  @Override
  public double estimateRowCount(RelMetadataQuery metadata) {
    return request.counting() ? 1 : passingRows();
  }

  /** Calcite's planner compares only the rows of costs, so the other work is counted in them. */
  @Override
  public RelOptCost computeSelfCost(RelOptPlanner planner, RelMetadataQuery metadata) {
    double width = (request.fields().size() + 1.0) / (request.table().columns().size() + 1);
    double work =
        passingRows()
            * width
            * Math.pow(
                CONDITION_FACTOR,
                request.conditions().size() + (request.limit().isPresent() ? 1 : 0))
            * (request.sorted() ? MERGE_FACTOR : 1);
    return planner.getCostFactory().makeCost(work, work, 0);
  }
}
