package io.coppice.query.analyze;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * What the names around a subquery mean at one place of a SELECT. Equal subqueries share a result
 * only in the same scope. Compared by identity, and confined to one thread.
 */
final class SubqueryScope {
  private final List<String> hidden;

  /** The outer names that the subquery has used, and whether each meant an alias. */
  private final Map<String, Boolean> used = new HashMap<>();

  SubqueryScope(List<String> hidden) {
    this.hidden = hidden;
  }

  /** The names that have a nearer meaning than elsewhere in the statement. */
  List<String> hidden() {
    return hidden;
  }

  void noteUse(String name, boolean isAlias) {
    used.put(name, isAlias);
  }

  /** Whether the subquery has the same meaning at another place. */
  boolean holdsAt(List<String> hiddenThere, Predicate<String> isAlias) {
    return hidden.equals(hiddenThere)
        && used.entrySet().stream().allMatch(one -> isAlias.test(one.getKey()) == one.getValue());
  }
}
