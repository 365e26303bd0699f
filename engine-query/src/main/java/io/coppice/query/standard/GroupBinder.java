package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Select;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The GROUP BY of one SELECT. ROLLUP and CUBE become GROUPING SETS, whose empty set has its row
 * also for an empty input.
 */
final class GroupBinder {
  private static final int MAX_SETS = 4096;

  private final Function<Expression, Expression> bind;
  private final List<Expression> keys = new ArrayList<>();
  private List<List<Integer>> sets = List.of(List.of());
  private boolean subtotals;

  /**
   * @param bind translates one key
   */
  GroupBinder(Select select, Function<Expression, Expression> bind) {
    this.bind = bind;
    List<Expression> written = select.groupBy();
    if (select.subtotals().isEmpty()) {
      written.forEach(this::add);
      subtotals |= !written.isEmpty() && keys.isEmpty(); // GROUP BY ()
      return;
    }
    Select.Subtotals given = select.subtotals().get();
    List<List<Integer>> elements = written.stream().map(this::places).toList();
    if (select.groupByAll()) {
      throw Refusals.unsupported("GROUP BY ALL with ROLLUP or CUBE");
    }
    subtotals = true;
    sets =
        switch (given.kind()) {
          case ROLLUP -> rollup(elements);
          case CUBE -> cube(elements);
          case GROUPING_SETS ->
              given.sets().stream()
                  .map(set -> set.stream().flatMap(i -> elements.get(i).stream()).toList())
                  .toList();
        };
  }

  /** Whether a query has ROLLUP, CUBE or GROUPING SETS. */
  static boolean hasSets(Select select) {
    return select.subtotals().isPresent()
        || select.groupBy().stream().anyMatch(GroupBinder::isSets);
  }

  private static boolean isSets(Expression element) {
    return element instanceof FunctionCall call && call.name().matches("(?i)ROLLUP|CUBE");
  }

  List<Expression> keys() {
    return keys;
  }

  Optional<Select.Subtotals> subtotals() {
    if (keys.isEmpty() && sets.size() > 1) {
      throw Refusals.unsupported("a GROUP BY of several grouping sets without a key");
    }
    for (int i = 0; i < keys.size(); i++) {
      int place = i;
      // ClickHouse does not make a constant NULL in a subtotal.
      if (!hasColumn(keys.get(i)) && !sets.stream().allMatch(set -> set.contains(place))) {
        throw Refusals.unsupported("a constant as a key of ROLLUP, CUBE or GROUPING SETS");
      }
    }
    return subtotals && !keys.isEmpty()
        ? Optional.of(
            new Select.Subtotals(
                Select.Subtotals.Kind.GROUPING_SETS,
                sets.stream().map(set -> set.stream().distinct().toList()).toList()))
        : Optional.empty();
  }

  private static boolean hasColumn(Expression key) {
    return key instanceof Expression.Identifier
        || !(key instanceof Expression.Lambda)
            && key.children().stream().anyMatch(GroupBinder::hasColumn);
  }

  private void add(Expression element) {
    if (element instanceof FunctionCall call && isSets(call)) {
      List<List<Integer>> elements = call.arguments().stream().map(this::places).toList();
      subtotals = true;
      sets =
          product(sets, call.name().equalsIgnoreCase("CUBE") ? cube(elements) : rollup(elements));
    } else {
      sets = product(sets, List.of(places(element)));
    }
  }

  /** The places among the keys of an element, which may be a list in brackets. */
  private List<Integer> places(Expression element) {
    List<Integer> places = new ArrayList<>();
    for (Expression written :
        element instanceof FunctionCall list && list.operator() && list.name().equals("tuple")
            ? list.arguments()
            : List.of(element)) {
      Expression key = bind.apply(written);
      if (!keys.contains(key)) {
        keys.add(key);
      }
      places.add(keys.indexOf(key));
    }
    return places;
  }

  private static List<List<Integer>> rollup(List<List<Integer>> elements) {
    return IntStream.rangeClosed(0, elements.size())
        .mapToObj(
            left ->
                elements.subList(0, elements.size() - left).stream().flatMap(List::stream).toList())
        .toList();
  }

  private static List<List<Integer>> cube(List<List<Integer>> elements) {
    List<List<Integer>> all = List.of(List.of());
    for (List<Integer> element : elements) {
      all = product(all, List.of(element, List.of()));
    }
    return all;
  }

  private static List<List<Integer>> product(List<List<Integer>> left, List<List<Integer>> right) {
    if ((long) left.size() * right.size() > MAX_SETS) {
      throw Refusals.unsupported("a GROUP BY of more than " + MAX_SETS + " grouping sets");
    }
    return left.stream()
        .flatMap(a -> right.stream().map(b -> Stream.concat(a.stream(), b.stream()).toList()))
        .toList();
  }
}
