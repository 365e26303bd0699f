package io.coppice.query.clause;

import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The queries that the WITH clauses around a place name. Such a query sees the names of the place
 * where it is written, not those of the place where it is read. Immutable.
 */
public final class WithQueries {
  public static final WithQueries NONE = new WithQueries(null, Map.of());

  /** Null for {@link #NONE}. */
  private final WithQueries outer;

  /** An empty value hides the outer query of that name. */
  private final Map<String, Optional<Select.With.Table>> own;

  /** A query, and the queries that it can read itself. */
  public record Found(Select.With.Table query, WithQueries visible) {}

  private WithQueries(WithQueries outer, Map<String, Optional<Select.With.Table>> own) {
    this.outer = outer;
    this.own = own;
  }

  /** These queries and those of one more WITH. */
  public WithQueries with(List<Select.With> elements) {
    Map<String, Optional<Select.With.Table>> more = new LinkedHashMap<>();
    for (Select.With element : elements) {
      if (element instanceof Select.With.Table table) {
        more.put(table.name(), Optional.of(table));
      }
    }
    return more.isEmpty() ? this : new WithQueries(this, more);
  }

  /** These queries without the one of a name. */
  public WithQueries hiding(String name) {
    return new WithQueries(this, Map.of(name, Optional.empty()));
  }

  /** Whether {@link #hiding} has been applied to a name, and no later WITH gives it. */
  public boolean hides(String name) {
    return own.containsKey(name) ? own.get(name).isEmpty() : outer != null && outer.hides(name);
  }

  public Optional<Found> find(TableName name) {
    if (outer == null || name.database().isPresent()) {
      return Optional.empty();
    }
    if (!own.containsKey(name.table())) {
      return outer.find(name);
    }
    Map<String, Optional<Select.With.Table>> others = new LinkedHashMap<>(own);
    return others.remove(name.table()).map(one -> new Found(one, new WithQueries(outer, others)));
  }

  /** A query within those queries and values of WITH that it uses. */
  public Query.Body around(Query.Body body, List<Select.With> values) {
    List<Select.With> elements = new ArrayList<>(values);
    own.values().forEach(query -> query.ifPresent(elements::add));
    Query.Body inner = Trees.after(elements, body);
    return outer == null || outer == NONE ? inner : outer.around(inner, values);
  }
}
