package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.Source;
import io.coppice.query.source.TableSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * The tables and views that the analysis of a query has looked up, and what it found. A later
 * statement repeats the lookups with its own rights, and may use the same plan if it finds the
 * same. Confined to one thread.
 */
final class TableLookups {
  /** Stands for the statement where the index of a view is expected. */
  private static final int STATEMENT = -1;

  private final Context statement;
  private final List<Lookup> lookups = new ArrayList<>();

  /** The result of each lookup. */
  private final List<Source> sources = new ArrayList<>();

  private final List<Subqueries> selects = new ArrayList<>();
  private boolean repeatable = true;

  /** One step that gives a source. It holds nothing of a statement or an engine. */
  sealed interface Lookup {}

  /**
   * A name in FROM.
   *
   * @param reader the index of the view whose query has the name, or {@link #STATEMENT}
   */
  private record Named(int reader, Select.Source.Table written, State found) implements Lookup {}

  /** FINAL of the table that an earlier lookup gave. */
  private record Merged(int table, Optional<Expression> prewhere) implements Lookup {}

  /** The facts about a source from which a plan follows. */
  private sealed interface State {}

  /**
   * @param restricted whether a row policy applies. Its condition is no part of the plan
   * @param sizeClass the bits of the row count, because the order of joins follows the sizes
   */
  private record TableState(
      TableDefinition definition,
      Map<String, DataType> types,
      List<OutputColumn> visible,
      Optional<Expression> samplingKey,
      boolean restricted,
      int sizeClass)
      implements State {}

  private record ViewState(
      Query.Body query,
      Map<String, DataType> types,
      List<OutputColumn> visible,
      Map<String, Literal> settings)
      implements State {}

  TableLookups(Context statement) {
    this.statement = statement;
  }

  /** Notes what a FROM has named. */
  void found(Context reader, Select.Source written, Relation relation) {
    OptionalInt view = indexOfReader(reader);
    Optional<State> state = stateOf(relation);
    if (view.isPresent() && state.isPresent() && written instanceof Select.Source.Table table) {
      lookups.add(new Named(view.getAsInt(), table, state.get()));
      sources.add((Source) relation);
    } else {
      repeatable = false;
    }
  }

  /** Notes that a relation is read with FINAL. */
  void merged(Relation relation, Optional<Expression> prewhere, Source merged) {
    OptionalInt table = indexOf(relation);
    if (table.isPresent()) {
      lookups.add(new Merged(table.getAsInt(), prewhere));
      sources.add(merged);
    }
  }

  /** Notes a SELECT, whose expressions may need more than its tables. */
  void analysed(Subqueries select) {
    selects.add(select);
  }

  /** The lookups; empty if the analysis has depended on anything else. */
  Optional<List<Lookup>> all() {
    return repeatable && selects.stream().noneMatch(Subqueries::dependsOnStatement)
        ? Optional.of(List.copyOf(lookups))
        : Optional.empty();
  }

  /** The index of the lookup that gave a source. */
  @SuppressWarnings("ReferenceEquality") // each lookup gives a source of its own
  OptionalInt indexOf(Relation source) {
    return IntStream.range(0, sources.size()).filter(i -> sources.get(i) == source).findFirst();
  }

  @SuppressWarnings("ReferenceEquality") // each use of a view has a context of its own
  private OptionalInt indexOfReader(Context reader) {
    return reader == statement
        ? OptionalInt.of(STATEMENT)
        : IntStream.range(0, sources.size())
            .filter(i -> sources.get(i) instanceof ViewSource view && view.inside() == reader)
            .findFirst();
  }

  /** Empty for a source whose plan may follow from more, such as the parts of a projection. */
  private static Optional<State> stateOf(Relation relation) {
    if (relation instanceof ViewSource view && !view.hidesRows) {
      return Optional.of(
          new ViewState(view.body(), view.types(), view.visible(), view.inside().settings()));
    }
    Relation inner =
        relation instanceof GuardedSource guarded && guarded.grantsAllColumns()
            ? guarded.inner()
            : relation;
    if (!(inner instanceof TableSource table) || !table.definition().projections().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new TableState(
            table.definition(),
            table.types(),
            table.visible(),
            table.samplingKey(),
            relation instanceof GuardedSource,
            Long.SIZE - Long.numberOfLeadingZeros(table.estimatedRows().orElse(0))));
  }

  /**
   * Repeats lookups for a statement, with all their checks of grants and with its row policies.
   *
   * @return the source of each; empty if one has found something else or has failed
   */
  static Optional<List<Source>> repeat(List<Lookup> lookups, Context statement, Analysis analysis)
      throws IOException {
    List<Source> sources = new ArrayList<>();
    try {
      for (Lookup lookup : lookups) {
        if (lookup instanceof Merged merged) {
          sources.add(sources.get(merged.table()).merged(merged.prewhere()));
          continue;
        }
        Named named = (Named) lookup;
        Context reader =
            named.reader() == STATEMENT
                ? statement
                : ((ViewSource) sources.get(named.reader())).inside();
        Relation relation = QueryPlanner.of(reader).relation(named.written(), analysis);
        if (stateOf(relation).filter(named.found()::equals).isEmpty()) {
          return Optional.empty();
        }
        sources.add((Source) relation);
      }
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the analysis reports the error that it meets first
    }
    return Optional.of(sources);
  }
}
