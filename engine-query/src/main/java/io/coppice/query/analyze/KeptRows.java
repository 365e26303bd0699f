package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.context.Context;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SharedRows;
import io.coppice.query.physical.PhysicalPlanner;
import io.coppice.query.plan.Estimates;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import io.coppice.query.plan.SearchedIndex;
import io.coppice.query.plan.Source;
import io.coppice.query.source.RowsSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * The rows of a query that a plan reads more than once. They are computed when the first reader
 * asks, and stay in memory or in a temporary file until this is closed. Confined to one thread.
 */
final class KeptRows implements AutoCloseable {
  private final Context context;
  private final PlanNode plan;
  private final UnaryOperator<PlanNode> optimizer;
  private final Analysis owner;
  private int readerCount;
  private Optional<OptionalLong> estimate = Optional.empty();
  private boolean inlined;

  /** Null until it is needed, as is {@link #rows}. */
  private PlanNode optimized;

  private SharedRows rows;

  /**
   * @param plan whose columns of one name have the same values
   * @param owner has analysed it
   */
  KeptRows(Context context, PlanNode plan, Analysis owner, UnaryOperator<PlanNode> optimizer) {
    this.context = context;
    this.plan = plan;
    this.owner = owner;
    this.optimizer = optimizer;
  }

  /** One more read of the rows, as a table. */
  PlanNode read() {
    readerCount++;
    return PlanNode.Read.of(new Reader(), "KeptRows");
  }

  /** One more read of the rows, as a query. */
  PlanNode query() {
    List<String> names = plan.columns().stream().map(OutputColumn::name).toList();
    return PlanNode.Project.ofNames(read(), names, context.compiler(plan.types()));
  }

  /** The query in the place of a read, if that is its only one and the analysis is complete. */
  @SuppressWarnings("ReferenceEquality") // an analysis is one object
  static Optional<PlanNode> inlined(Source source, Analysis analysis) {
    if (!(source instanceof Reader reader)) {
      return Optional.empty();
    }
    KeptRows kept = reader.kept();
    kept.inlined = kept.readerCount == 1 && kept.owner == analysis && kept.optimized == null;
    return Optional.<PlanNode>of(new PlanNode.Subquery(kept.plan, List.of()))
        .filter(any -> kept.inlined);
  }

  boolean isInlined() {
    return inlined;
  }

  private PlanNode optimized() {
    if (optimized == null) {
      optimized = optimizer.apply(plan);
    }
    return optimized;
  }

  @Override
  public void close() throws IOException {
    if (rows != null) {
      rows.close();
    }
  }

  private final class Reader implements Source {
    KeptRows kept() {
      return KeptRows.this;
    }

    @Override
    public List<OutputColumn> visible() {
      return plan.columns();
    }

    @Override
    public Map<String, DataType> types() {
      return plan.types();
    }

    @Override
    public List<List<String>> qualifiers() {
      return List.of();
    }

    @Override
    public Optional<TextIndex> textIndex(Expression subject) {
      return SearchedIndex.of(plan, subject);
    }

    /** Sorted rows have no estimate, so that no join changes their order. */
    @Override
    public OptionalLong estimatedRows() {
      if (estimate.isEmpty()) {
        boolean unknown =
            Plans.has(plan, PlanNode.Sort.class::isInstance)
                || Double.isNaN(Estimates.largestTable(optimized()));
        estimate =
            Optional.of(
                unknown
                    ? OptionalLong.empty()
                    : OptionalLong.of((long) new Estimates().rows(optimized())));
      }
      return estimate.get();
    }

    @Override
    public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
      if (rows == null) {
        GroupResources resources = context.groupResources();
        Rows all = new PhysicalPlanner(context, owner.shared().groups()).open(optimized());
        rows = new SharedRows(new NamedRows(all, plan.columns()), Integer.MAX_VALUE, resources);
      }
      Rows read = rows.open(plan.columns());
      return new RowsSource(context, read, Optional.empty()).open(columns, filter);
    }
  }
}
