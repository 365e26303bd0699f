package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Select.Subtotals;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The keys of one GROUP BY, and its modifiers. */
final class GroupByBuilder {
  private List<Expression> keys;
  private Subtotals subtotals;
  private boolean totals;

  GroupByBuilder(TreeBuilder expressions, ClickHouseParser.SelectContext node) {
    keys = node.direction().stream().map(expressions::withoutDirection).toList();
    if (node.groupingSets() != null) {
      sets(expressions, node.groupingSets());
    } else if (keys.size() == 1 && keys.get(0) instanceof FunctionCall call) {
      String name = call.name().toUpperCase(Locale.ROOT);
      if ((name.equals("ROLLUP") || name.equals("CUBE")) && !call.arguments().isEmpty()) {
        subtotals = new Subtotals(Subtotals.Kind.valueOf(name), List.of());
        keys = call.arguments();
      }
    }
    for (ClickHouseParser.GroupModifierContext modifier : node.groupModifier()) {
      if (modifier.TOTALS() != null) {
        totals = true;
      } else if (subtotals != null) {
        throw UnservedWords.error(
            "more than one of ROLLUP, CUBE and GROUPING SETS", modifier.getStart());
      } else {
        subtotals =
            new Subtotals(
                modifier.CUBE() != null ? Subtotals.Kind.CUBE : Subtotals.Kind.ROLLUP, List.of());
      }
    }
  }

  private void sets(TreeBuilder expressions, ClickHouseParser.GroupingSetsContext node) {
    if (!node.ID(0).getText().equalsIgnoreCase("GROUPING")
        || !node.ID(1).getText().equalsIgnoreCase("SETS")) {
      throw SyntaxErrors.error(node.ID(1).getSymbol(), "a comma, or GROUPING SETS");
    }
    Map<Expression, Integer> places = new LinkedHashMap<>();
    List<List<Integer>> sets = new ArrayList<>();
    for (Expression set : expressions.arguments(node.arguments())) {
      List<Expression> members =
          set instanceof FunctionCall tuple && tuple.operator() && tuple.name().equals("tuple")
              ? tuple.arguments()
              : List.of(set instanceof Expression.Parenthesized one ? one.inner() : set);
      members.forEach(member -> places.putIfAbsent(member, places.size()));
      sets.add(members.stream().map(places::get).toList());
    }
    keys = List.copyOf(places.keySet());
    subtotals = new Subtotals(Subtotals.Kind.GROUPING_SETS, sets);
  }

  List<Expression> keys() {
    return keys;
  }

  Optional<Subtotals> subtotals() {
    return Optional.ofNullable(subtotals);
  }

  boolean totals() {
    return totals;
  }
}
