package io.coppice.query.physical;

import io.coppice.base.check.Check;
import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.RewrittenStates;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Feed;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.JoinTable;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.source.RowsWithResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A source and the operators over it that need one batch at a time: filters, projections, ARRAY
 * JOIN and the probes of joins. Where the source has runs, its threads run the operators too.
 */
final class Pipeline implements Source {

  private final Context context;
  private final PlanNode.Read read;
  private final Source source;
  private final List<Operator> operators = new ArrayList<>();
  private final List<JoinTable> tables = new ArrayList<>();

  private List<OutputColumn> columns;
  private boolean concurrent;

  /** Whether what it holds has been handed over. */
  private boolean opened;

  /** Makes an operator for some rows. Any thread may call it. */
  interface Operator {
    /**
     * The operator over an input, which is taken over.
     *
     * @param check throws once no more rows are wanted
     */
    Rows over(Rows input, Workers workers, Runnable check);
  }

  /**
   * @param source opens the read, and is taken over
   */
  Pipeline(Context context, PlanNode.Read read, Source source) {
    this.source = source;
    this.context = context;
    this.read = read;
    this.columns = read.columns();
    this.concurrent = columns.stream().noneMatch(column -> RewrittenStates.differ(column.type()));
  }

  /**
   * Adds an operator.
   *
   * @param anyOrder whether it may see batches in any order
   */
  void add(Operator operator, List<OutputColumn> giving, boolean anyOrder) {
    operators.add(operator);
    columns = giving;
    concurrent &= anyOrder;
  }

  /** Replaces the last operator, if there is one, by another that gives the same rows. */
  void wrapLast(UnaryOperator<Operator> wrapper) {
    if (!operators.isEmpty()) {
      operators.add(wrapper.apply(operators.remove(operators.size() - 1)));
    }
  }

  /** Takes over a table that an operator probes. */
  void own(JoinTable table) {
    tables.add(table);
  }

  @Override
  public List<OutputColumn> visible() {
    return columns;
  }

  @Override
  public Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns.forEach(column -> types.putIfAbsent(column.name(), column.type()));
    return types;
  }

  @Override
  public List<List<String>> qualifiers() {
    return List.of();
  }

  /** All its columns; it takes no condition. */
  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    Check.argument(filter.isEmpty(), "a condition on a pipeline");
    return over(source.open(read.names(), read.condition()));
  }

  @Override
  public Rows openWhole(List<String> wanted, Optional<Expression> filter, boolean counting)
      throws IOException {
    Check.argument(filter.isEmpty(), "a condition on a pipeline");
    return concurrent
        ? over(source.openWhole(read.names(), read.condition(), false))
        : open(wanted, filter);
  }

  private Rows over(Rows input) {
    opened = true;
    Rows rows = input;
    for (Operator operator : operators) {
      rows = operator.over(rows, context.workers(), context.read()::refuseIfCancelled);
    }
    return new RowsWithResource(rows, this::release);
  }

  /** All its rows, for the build side of a join. */
  Feed feed() throws IOException {
    GroupResources resources = context.joinResources();
    return Feed.ofAll(openWhole(List.of(), Optional.empty(), false), resources);
  }

  private void release() throws IOException {
    Closing.all(tables);
  }

  @Override
  public void close() throws IOException {
    if (!opened) {
      opened = true;
      Closing.all(this::release, source);
    }
  }
}
