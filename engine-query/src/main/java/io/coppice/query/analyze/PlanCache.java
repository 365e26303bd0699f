package io.coppice.query.analyze;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.bytes.Heap;
import io.coppice.engine.Engine;
import io.coppice.engine.Event;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.Query;
import io.coppice.query.context.Context;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.time.ZoneId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The optimized plans of one engine's recent queries. Thread-safe. */
final class PlanCache {
  /*
   * Nothing announces a change to this cache. The key has the query's shape and the session's settings, and each
   * use repeats the lookups of the tables and views, which check the grants and apply the row policies. A plan is
   * used only if they find what they found before, and the SQL functions are the same.
   *
   * A plan is made for real values, and at first serves only those. When the shape comes with other values, it
   * is planned again. If the two plans differ in nothing but these values, they become parameters of the plan.
   * A value that a rule has used, as the 3 of row_number() OVER (…) <= 3, makes the plans differ in more.
   * Of two such bounds the rule uses the smaller, and the plan does not show which, so neither becomes a parameter.
   * A plan has no parameters if a value has emptied a branch or made an outer join an inner one.
   */
  private static final long MAX_BYTES = Math.min(32L << 20, Heap.budgetBytes() / 64);
  private static final long MAX_ENTRY_BYTES = MAX_BYTES / 8;
  private static final int ENTRY_BYTES = 4096;

  /** The size of a syntax tree for each character of its text. */
  private static final int CHAR_BYTES = 40;

  private static final Cache<Engine, PlanCache> OF_ENGINES =
      Caffeine.newBuilder().weakKeys().executor(Runnable::run).build();

  private record Key(
      Query.Body shape,
      String database,
      Map<String, Literal> settings,
      ZoneId zone,
      boolean mayStoreRows,
      long javaFunctions) {}

  /**
   * @param values for which the plan was made
   * @param parameters the indexes of the values that may be replaced; never changed
   */
  private record Entry(
      DetachedPlan plan,
      List<Literal> values,
      BitSet parameters,
      List<TableLookups.Lookup> lookups,
      List<CreateFunction> functions,
      int sizeBytes) {
    /** The indexes of the values that differ from those of the plan, or are parameters. */
    BitSet parametersFor(List<Literal> others) {
      BitSet all = (BitSet) parameters.clone();
      for (int i = 0; i < values.size(); i++) {
        if (!values.get(i).equals(others.get(i))) {
          all.set(i);
        }
      }
      return all;
    }

    DetachedPlan planFor(List<Literal> others) {
      Map<Literal, Literal> replacements = new HashMap<>();
      for (int i = 0; i < values.size(); i++) {
        if (!values.get(i).equals(others.get(i))) {
          replacements.put(values.get(i), others.get(i));
        }
      }
      return plan.withValues(replacements);
    }

    /** This entry with more parameters if it gives the plan of a newer one; else the newer one. */
    Entry with(Entry newer) {
      BitSet all = parametersFor(newer.values);
      return lookups.equals(newer.lookups)
              && functions.equals(newer.functions)
              && all.stream().mapToObj(values::get).noneMatch(plan::mayLimitWindowBy)
              && planFor(newer.values).equals(newer.plan)
          ? new Entry(plan, values, all, lookups, functions, sizeBytes)
          : newer;
    }
  }

  private final Cache<Key, Entry> plans =
      Caffeine.newBuilder()
          .maximumWeight(MAX_BYTES)
          .weigher((Key key, Entry entry) -> entry.sizeBytes())
          .executor(Runnable::run)
          .build();

  private PlanCache() {}

  /**
   * The optimized plan of a statement's query. Counts a hit or a miss.
   *
   * @param planner analyses and optimizes the query if no kept plan serves
   */
  static PlanNode plan(
      Context context, Query.Body query, Analysis analysis, QueryPlanner.Analyzer planner)
      throws IOException {
    // Looking up a stream opens it.
    return QueryKeys.COPPICE_USE_PLAN_CACHE.in(context.settings())
            && context.inputs().values().stream().allMatch(input -> input.objects().isPresent())
        ? OF_ENGINES
            .get(context.engine(), any -> new PlanCache())
            .keptOrNew(context, query, analysis, planner)
        : planner.analyze(analysis);
  }

  private PlanNode keptOrNew(
      Context context, Query.Body query, Analysis analysis, QueryPlanner.Analyzer planner)
      throws IOException {
    QueryShape shape = QueryShape.of(query);
    Key key =
        new Key(
            shape.body(),
            context.database(),
            context.settings(),
            context.surroundings().zone(),
            context.read().mayStoreRows(),
            AddedFunctions.generation());
    List<CreateFunction> functions = context.engine().objects().functions();
    Entry kept = plans.getIfPresent(key);
    if (kept != null && kept.parametersFor(shape.values()).equals(kept.parameters())) {
      Optional<List<Source>> sources =
          kept.functions().equals(functions)
              ? TableLookups.repeat(kept.lookups(), context, analysis)
              : Optional.empty();
      if (sources.isPresent()) {
        context.read().cancellation().check();
        context.engine().statistics().count(Event.PLAN_CACHE_HITS, 1);
        return kept.planFor(shape.values()).attached(sources.get(), context);
      }
      plans.invalidate(key);
    }
    context.engine().statistics().count(Event.PLAN_CACHE_MISSES, 1);
    TableLookups lookups = analysis.recordLookups(context);
    PlanNode plan = planner.analyze(analysis);
    Optional<List<TableLookups.Lookup>> all = lookups.all();
    Optional<DetachedPlan> detached = all.flatMap(any -> DetachedPlan.of(plan, lookups));
    if (detached.isPresent() && functions.equals(context.engine().objects().functions())) {
      long sizeBytes =
          ENTRY_BYTES + detached.get().sizeBytes() + (long) CHAR_BYTES * query.text(0).length();
      if (sizeBytes <= MAX_ENTRY_BYTES) {
        Entry entry =
            new Entry(
                detached.get(),
                shape.values(),
                new BitSet(),
                all.get(),
                functions,
                (int) sizeBytes);
        plans.put(key, kept == null || analysis.usesValues() ? entry : kept.with(entry));
      }
    }
    return plan;
  }
}
