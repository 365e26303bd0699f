package io.coppice.query.plan;

/**
 * Tells a sort or a window by how many of its keys the input is sorted. It must be the last rule,
 * because the others do not keep what it finds true.
 */
record SortedInputs(SortedBy sortedBy) implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Sort sort) {
      SortedBy.Sorted input = sortedBy.of(sort.input(), SortedBy.terms(sort));
      return new PlanNode.Sort(input.node(), sort.keys(), sort.limit(), input.termCount());
    }
    // A window that keeps only its first rows sorts few.
    if (node instanceof PlanNode.Window window && window.top().isEmpty()) {
      SortedBy.Sorted input = sortedBy.of(window.input(), SortedBy.terms(window));
      return new PlanNode.Window(
          input.node(),
          window.kept(),
          window.made(),
          window.calls(),
          window.top(),
          input.termCount());
    }
    return node;
  }
}
