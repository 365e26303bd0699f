package io.coppice.query.standard;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.PlainType;
import io.coppice.query.context.Context;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The translations of queries that are run again. Each use repeats what the binders have asked of
 * the statement, with its own rights, and needs the same answers. Thread-safe.
 */
final class Translations {
  private static final long MAX_BYTES = Math.min(16L << 20, Heap.budgetBytes() / 128);

  /** Marks a tree that was translated once. Most trees, as those with parameters, never return. */
  private static final Entry SEEN = new Entry(Optional.empty(), List.of(), 128);

  /** By the identity of the syntax tree, which the cache of parsed texts holds. */
  private static final Cache<Query.Body, Entry> ENTRIES =
      Caffeine.newBuilder()
          .weakKeys()
          .maximumWeight(MAX_BYTES)
          .weigher((Query.Body query, Entry entry) -> entry.sizeBytes())
          .executor(Runnable::run)
          .build();

  /** A fact that a translation rests on. Neither component holds a statement or an engine. */
  record Fact(Function<Context, ?> question, Object answer) {}

  private record Entry(Optional<Select> translation, List<Fact> facts, int sizeBytes) {}

  private Translations() {}

  /** A query in ClickHouse's dialect. */
  static Select of(Context context, Query.Body query) {
    // Looking up a stream opens it.
    boolean mayKeep =
        QueryKeys.COPPICE_USE_PLAN_CACHE.in(context.settings()) && context.inputs().isEmpty();
    Entry kept = mayKeep ? ENTRIES.getIfPresent(query) : null;
    if (kept != null && kept.translation().isPresent() && hold(kept.facts(), context)) {
      return kept.translation().get();
    }
    Binding binding = new Binding(context);
    if (kept != null) {
      binding.ask(statement -> Map.copyOf(statement.settings()));
      binding.ask(statement -> statement.surroundings().zone());
      binding.ask(any -> AddedFunctions.generation());
    }
    Select translation =
        new QueryBinder(binding)
            .bind(query, new Scope())
            .converted(
                binding, // ClickHouse's formats would show an interval as a number without its unit
                (i, value) ->
                    Intervals.isOne(value.type())
                        ? binding.conversions.to(value, PlainType.STRING)
                        : value)
            .result(binding);
    if (mayKeep) {
      long sizeBytes = binding.sizeBytes();
      ENTRIES.put(
          query,
          binding
              .facts()
              .filter(any -> kept != null && sizeBytes <= MAX_BYTES / 8)
              .map(facts -> new Entry(Optional.of(translation), facts, (int) sizeBytes))
              .orElse(SEEN));
    }
    return translation;
  }

  private static boolean hold(List<Fact> facts, Context context) {
    try {
      for (Fact fact : facts) {
        if (!fact.answer().equals(fact.question().apply(context))) {
          return false;
        }
      }
      return true;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // the translation reports the error that it meets first
    }
  }
}
