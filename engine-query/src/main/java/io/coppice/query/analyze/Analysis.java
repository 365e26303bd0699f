package io.coppice.query.analyze;

import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.query.context.Context;
import io.coppice.query.file.FilesSource;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.RepeatedGroups;
import io.coppice.query.plan.Source;
import io.coppice.query.unnest.Unnesting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Owns the sources and the sets of subqueries that the analysis of one query has opened. They must
 * stay open as long as the plan is used.
 */
public final class Analysis implements AutoCloseable {
  private final boolean explaining;
  private final List<AutoCloseable> owned = new ArrayList<>();
  private final List<Subqueries> subqueries = new ArrayList<>();

  private final SharedResults shared;

  /** Whether it belongs to a subquery in an expression. */
  private final boolean inner;

  /** The plans of the queries of WITH that it reads, and that others read too. */
  private final List<PlanNode> repeated = new ArrayList<>();

  private Optional<TableLookups> lookups = Optional.empty();
  private boolean usesValues;

  /**
   * @param explaining whether the plan will only be printed
   */
  public Analysis(boolean explaining) {
    this.explaining = explaining;
    this.shared = new SharedResults();
    this.inner = false;
  }

  private Analysis(SharedResults shared) {
    this.explaining = false;
    this.shared = shared;
    this.inner = true;
  }

  /** The analysis of a subquery in an expression of this query. It is closed before this one. */
  Analysis ofSubquery() {
    return new Analysis(shared);
  }

  /** As {@link #ofSubquery}, for one whose plan may become a part of this query's. */
  Analysis ofJoinedSubquery() {
    useValues(); // they decide between a join and a set
    Analysis joined = ofSubquery();
    joined.lookups = lookups;
    return joined;
  }

  SharedResults shared() {
    return shared;
  }

  /** Notes the plan of a query of WITH. */
  void reads(String name, PlanNode plan) {
    if (inner
        && RepeatedGroups.mayOccurIn(plan)
        && shared.isRepeated(name)
        && !Unnesting.isNeededBy(plan)) {
      repeated.add(plan);
    }
  }

  /** The queries of WITH whose groups later plans may read, the outermost first. */
  List<PlanNode> repeated() {
    List<PlanNode> all = new ArrayList<>(repeated);
    Collections.reverse(all);
    return all;
  }

  /** Begins to note what the plan of a statement depends on. */
  TableLookups recordLookups(Context statement) {
    lookups = Optional.of(new TableLookups(statement));
    return lookups.get();
  }

  /** Present if the plan may be kept. */
  Optional<TableLookups> lookups() {
    return lookups;
  }

  /** Notes that the plan is right only for the present constants of its conditions. */
  void useValues() {
    usesValues = true;
  }

  boolean usesValues() {
    return usesValues;
  }

  boolean explaining() {
    return explaining;
  }

  /** Takes a source over. */
  Source own(Source source) {
    owned.add(source);
    return source;
  }

  /** How many of its sources have the columns that their files show at present. */
  long inferredSourceCount() {
    return owned.stream()
        .filter(one -> one instanceof FilesSource files && files.isInferred())
        .count();
  }

  /** Takes over what else the plan needs. */
  void hold(AutoCloseable resource) {
    owned.add(resource);
  }

  /** Takes the subqueries of one SELECT over. */
  Subqueries own(Subqueries some) {
    owned.add(some);
    subqueries.add(some);
    some.ownedBy(this);
    return some;
  }

  /** The name that EXPLAIN prints for the set of a subquery. */
  Optional<String> setName(Expression set) {
    return subqueries.stream().flatMap(some -> some.setName(set).stream()).findFirst();
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> all = List.copyOf(owned);
    owned.clear(); // that of a subquery may be closed by its rows and by the query around it
    Closing.all(() -> Closing.all(all), inner ? () -> {} : shared);
  }
}
