package io.coppice.engine.view;

import io.coppice.engine.DistributedTable;
import io.coppice.engine.InsertRoute;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.TableDefinition;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** What the tables behind a view would store if it ran for each partition of a block by itself. */
enum Division {
  /** The rows of one run over the block. */
  SAME,
  /** Rows that merges make the same. */
  SAME_WHEN_MERGED,
  /** Other rows, but only in partitions that one run reaches too. So a retry finds its ids. */
  SAME_PARTITIONS,
  /** Any rows. */
  DIFFERENT;

  private static final Pattern SUM = Pattern.compile("(?i)(sum|count)(If)?");
  private static final Pattern STATE =
      Pattern.compile("(?i)(sum|count|min|max|avg|uniq|quantile|groupBit)\\w*State(If)?");

  /**
   * How the rows that reach a table differ from those of one run.
   *
   * @param aggregates the functions that have made them
   * @param results the columns that have the values of these
   */
  private record Rows(
      boolean reordered, boolean grouped, Set<String> aggregates, Set<String> results) {}

  /**
   * That of a view.
   *
   * @param reorders whether the rows would come in another order
   */
  static Division of(InsertRoute view, boolean reorders) {
    return ofView(
        view.routes(), view.version(), new Rows(reorders, false, Set.of(), Set.of()), Set.of());
  }

  private static Division ofView(Routes routes, TableVersion view, Rows rows, Set<TableName> path) {
    Query.Body query = view.view().orElseThrow().query();
    ViewShape shape = ViewShape.of(query);
    if (shape.needsBlock || (shape.filters && !rows.results().isEmpty())) {
      return DIFFERENT;
    }
    Rows next =
        new Rows(
            !shape.groups && (rows.reordered() || shape.sorts),
            rows.grouped() || shape.groups,
            shape.aggregates,
            VaryingResults.of(query, rows.results(), AggregateFunctions::known));
    // A count of groups, or a function of a sum, is not the sum of its pieces.
    boolean merges =
        !rows.grouped() && (!shape.groups || hasBareAggregates((Select) query, next.results()));
    return ofTable(routes, view, next, path).atLeast(merges ? SAME : SAME_PARTITIONS);
  }

  private static boolean hasBareAggregates(Select select, Set<String> results) {
    return select.items().stream()
            .filter(
                item ->
                    item instanceof Expression.Aliased named
                        && named.inner() instanceof Expression.FunctionCall call
                        && AggregateFunctions.known(call.name()))
            .count()
        == results.size();
  }

  private static Division ofTable(
      Routes routes, TableVersion table, Rows rows, Set<TableName> before) {
    Set<TableName> path = new HashSet<>(before);
    if (!path.add(table.name())) {
      return DIFFERENT;
    }
    Division worst =
        table
            .target()
            .flatMap(routes::find)
            .map(target -> ofTable(routes, target, rows, path))
            .orElseGet(() -> ofStored(routes, table, rows));
    Rows next =
        new Rows(
            rows.reordered() || !table.definition().partitionKey().isEmpty(),
            rows.grouped(),
            Set.of(),
            rows.results());
    for (TableVersion view : routes.viewsOf(table)) {
      worst = worst.atLeast(ofView(routes, view, next, path));
    }
    return worst;
  }

  private static Division ofStored(Routes routes, TableVersion target, Rows rows) {
    if (target.storage() instanceof NullStorage) {
      return SAME;
    }
    // This server's table of that name stands for those of the shards.
    TableVersion table =
        target.storage() instanceof DistributedTable shards
            ? routes.find(Tables.inDefault(shards.remoteTable())).orElse(target)
            : target;
    TableDefinition definition = table.definition();
    if (!Collections.disjoint(
        Variation.of(definition, any -> false, definition.partitionKey()).columns(),
        rows.results())) {
      return DIFFERENT;
    }
    Division ordered = rows.grouped() || rows.reordered() ? SAME_PARTITIONS : SAME_WHEN_MERGED;
    if (table.present().isEmpty()) {
      return ordered;
    }
    return switch (definition.kind()) {
      case PLAIN -> rows.grouped() ? SAME_PARTITIONS : SAME;
      case SUMMING ->
          hasOnly(rows, SUM.asMatchPredicate().or(STATE.asMatchPredicate()))
              ? SAME_WHEN_MERGED
              : ordered;
      case AGGREGATING -> hasOnly(rows, STATE.asMatchPredicate()) ? SAME_WHEN_MERGED : ordered;
      case REPLACING, COALESCING, GRAPHITE -> ordered;
      // Rows that cancel each other leave no part, and so no ids.
      case COLLAPSING, VERSIONED_COLLAPSING -> DIFFERENT;
    };
  }

  private static boolean hasOnly(Rows rows, Predicate<String> functions) {
    return !rows.aggregates().isEmpty() && rows.aggregates().stream().allMatch(functions);
  }

  private Division atLeast(Division other) {
    return compareTo(other) < 0 ? other : this;
  }
}
