package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.NotInlined;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.expression.TypedExpression;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A condition on rows as conditions that must all hold, the cheapest first: each is asked of the
 * rows that those before it left. Immutable; any thread may use it.
 */
final class RowFilter {
  private final Expression condition;
  private final List<Selector> selectors;

  private final Optional<ConditionCache.Entries> cached;

  private final List<Selector> ofParts;

  /**
   * @param hinted the condition with the arguments of {@code indexHint} in place of its calls
   */
  RowFilter(
      Expression condition,
      TypedExpression compiled,
      Optional<TypedExpression> hinted,
      Optional<ConditionCache.Entries> cached) {
    this.condition = condition;
    this.selectors = Selector.withRanges(Selector.sharingValues(compiled));
    this.ofParts = hinted.map(Selector::of).orElse(selectors);
    this.cached = cached.filter(entries -> selectors.stream().allMatch(Selector::repeatable));
  }

  Expression condition() {
    return condition;
  }

  /** The conditions in the order in which they are to be asked. */
  List<Selector> selectors() {
    return selectors;
  }

  /** The conditions that choose parts. Unlike those for rows, they follow {@code indexHint}. */
  List<Selector> partSelectors() {
    return ofParts;
  }

  /** A condition in which the arguments of each {@code indexHint} below AND and OR must hold. */
  static Expression withHintsApplied(Expression condition) {
    if (!(condition.bare() instanceof FunctionCall call) || call.arguments().isEmpty()) {
      return condition;
    }
    boolean hint = call.name().equals("indexHint");
    if (!hint && !call.name().equals("and") && !call.name().equals("or")) {
      return condition;
    }
    List<Expression> arguments =
        call.arguments().stream().map(RowFilter::withHintsApplied).toList();
    if (!hint && arguments.equals(call.arguments())) {
      return condition;
    }
    return arguments.size() == 1
        ? arguments.get(0)
        : new FunctionCall(hint ? "and" : call.name(), List.of(), arguments, false);
  }

  /** Whether it looks at nothing of a column but the sizes of its strings or arrays. */
  boolean onlyBySize(String column) {
    return selectors.stream().allMatch(one -> one.bySize() || !one.columns().contains(column));
  }

  /** The granules of a part in which no row has passed before, if they are remembered. */
  Optional<ConditionCache.Granules> known(LoadedPart part) {
    return cached.flatMap(entries -> entries.of(part));
  }

  /** The columns that it looks at. */
  Set<String> columns() {
    Set<String> columns = new LinkedHashSet<>();
    selectors.forEach(selector -> columns.addAll(selector.columns()));
    return columns;
  }

  /**
   * Keeps the rows for which one of the conditions holds at the start of {@code rows}; returns how
   * many. The batch is borrowed and has the columns that the condition looks at.
   */
  int select(
      Selector selector, ColumnBatch batch, int[] rows, int count, BufferAllocator allocator) {
    try {
      return NotInlined.get(() -> selector.select(batch, rows, count, allocator));
    } catch (EngineException e) {
      throw e.within("condition " + condition.text());
    }
  }
}
