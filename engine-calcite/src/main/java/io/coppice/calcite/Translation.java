package io.coppice.calcite;

import io.coppice.engine.scan.Filter;
import java.util.List;
import java.util.Optional;

/**
 * A filter that every row passes for which a Calcite condition is true.
 *
 * @param exact whether the scan returns no other rows
 * @param parameters whether it has placeholders, and is translated again for each execution
 */
record Translation(Filter filter, boolean exact, boolean parameters) {
  Translation widened() {
    return new Translation(filter, false, parameters);
  }

  /**
   * The conjunction of conditions if {@code all}, else their disjunction. Empty ones are unknown.
   */
  static Optional<Translation> joined(boolean all, List<Optional<Translation>> parts) {
    List<Translation> known = parts.stream().flatMap(Optional::stream).toList();
    boolean complete = known.size() == parts.size();
    if (!complete && (!all || known.isEmpty())) {
      return Optional.empty();
    }
    List<Filter> filters = known.stream().map(Translation::filter).toList();
    Filter joined = all ? new Filter.And(filters) : new Filter.Or(filters);
    return Optional.of(
        new Translation(
            filters.size() == 1 ? filters.get(0) : joined,
            complete && known.stream().allMatch(Translation::exact),
            known.stream().anyMatch(Translation::parameters)));
  }
}
