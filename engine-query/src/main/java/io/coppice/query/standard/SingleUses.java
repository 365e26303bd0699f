package io.coppice.query.standard;

import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Takes MATERIALIZED from each query of WITH that runs once anyway. Release 1.0.0 cannot parse the
 * word, so a view stores it only where its rows depend on it. Stateless.
 */
final class SingleUses extends QueryRewriter {
  private SingleUses() {}

  /**
   * @param translation each of whose queries of WITH has a name of its own
   */
  static Select notMaterialized(Select translation) {
    return (Select) new SingleUses().query(translation, noNames());
  }

  private static NameScope noNames() {
    return NameScope.of(any -> Optional.empty());
  }

  @Override
  protected Select clauses(Select select) {
    List<Select.With> with = new ArrayList<>();
    for (Select.With element : select.with()) {
      with.add(
          element instanceof Select.With.Table query
                  && query.materialized()
                  && runCount(query, select) <= 1
              ? new Select.With.Table(
                  query.name(), query.body(), query.columns(), query.recursive(), false)
              : element);
    }
    return select.withItems(with, select.items());
  }

  /** How often a query of a SELECT's WITH would run; 2 stands for any greater number. */
  private static int runCount(Select.With.Table query, Select owner) {
    int count = useCount(query.name(), owner) - useCount(query.name(), query.body());
    List<Select.With.Table> others = new ArrayList<>();
    new QueryRewriter() {
      @Override
      protected Select clauses(Select select) {
        for (Select.With element : select.with()) {
          if (element instanceof Select.With.Table other && !other.name().equals(query.name())) {
            others.add(other);
          }
        }
        return select;
      }
    }.query(owner, noNames());
    return count == 1
            && others.stream()
                .filter(other -> useCount(query.name(), other.body()) > 0)
                .anyMatch(
                    other ->
                        other.recursive() || !other.materialized() && runCount(other, owner) > 1)
        ? 2
        : count;
  }

  private static int useCount(String name, Query.Body body) {
    int[] count = {0};
    new QueryRewriter() {
      @Override
      protected Select.Source source(Select.Source source, NameScope scope) {
        if (source instanceof Select.Source.Table table && table.name().table().equals(name)) {
          count[0]++;
        }
        return super.source(source, scope);
      }
    }.query(body, noNames());
    return count[0];
  }
}
