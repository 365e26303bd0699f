package io.coppice.query.analyze;

import io.coppice.language.statement.Select;
import io.coppice.query.plan.PlanNode;
import java.io.IOException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** The rows of the MATERIALIZED queries of one statement. Confined to one thread. */
final class KeptQueries {
  /** The analysis of the SELECT that has each query in its WITH. It outlives all uses. */
  private final Map<Select.With.Table, Analysis> owners = new IdentityHashMap<>(1);

  private final Map<Select.With.Table, KeptRows> rows = new IdentityHashMap<>(1);

  /** Analyses a query. */
  interface Keeper {
    KeptRows keep(Analysis owner) throws IOException;
  }

  /** Notes a WITH. One that is analysed again, as in the step of a recursion, runs again. */
  void define(List<Select.With> elements, Analysis analysis) {
    for (Select.With element : elements) {
      if (element instanceof Select.With.Table query && query.materialized()) {
        owners.put(query, analysis);
        rows.remove(query);
      }
    }
  }

  /** One use of a query. The first analyses it. */
  PlanNode read(Select.With.Table query, Analysis analysis, Keeper keeper) throws IOException {
    KeptRows known = rows.get(query);
    if (known == null || known.isInlined()) {
      known = keeper.keep(owners.getOrDefault(query, analysis));
      if (owners.containsKey(query)) {
        rows.put(query, known);
      }
    }
    return known.query();
  }
}
