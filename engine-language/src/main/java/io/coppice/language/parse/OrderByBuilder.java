package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Select;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The ORDER BY of a SELECT, with WITH FILL and INTERPOLATE. */
final class OrderByBuilder {
  private final TreeBuilder expressions;
  private final List<ClickHouseParser.OrderElementContext> nodes;

  /** Null if there is none. */
  private final ClickHouseParser.InterpolateContext interpolate;

  OrderByBuilder(
      TreeBuilder expressions,
      List<ClickHouseParser.OrderElementContext> nodes,
      ClickHouseParser.InterpolateContext interpolate) {
    this.expressions = expressions;
    this.nodes = nodes;
    this.interpolate = interpolate;
  }

  /** Whether it is ORDER BY ALL. */
  boolean byAll() {
    if (nodes.size() != 1) {
      return false;
    }
    ClickHouseParser.ExpressionContext only = nodes.get(0).direction().expression();
    return only.getStart().getType() == ClickHouseParser.ALL
        && only.getStart().getTokenIndex() == only.getStop().getTokenIndex();
  }

  List<Select.OrderElement> elements() {
    int lastFilled = nodes.size() - 1;
    while (lastFilled >= 0 && nodes.get(lastFilled).fill() == null) {
      lastFilled--;
    }
    if (interpolate != null && lastFilled < 0) {
      throw SyntaxErrors.error(interpolate.getStart(), "WITH FILL before INTERPOLATE");
    }
    if (byAll() && lastFilled >= 0) {
      throw UnservedWords.error("ORDER BY ALL WITH FILL", nodes.get(0).getStart());
    }
    List<Select.OrderElement> elements = new ArrayList<>();
    for (ClickHouseParser.OrderElementContext node : nodes) {
      elements.add(element(node, elements.size() == lastFilled));
    }
    if (!byAll()) {
      return elements;
    }
    Select.OrderElement all = elements.get(0);
    return all.descending() || all.nullsFirst().isPresent() || all.collation().isPresent()
        ? List.of(
            new Select.OrderElement(
                new Expression.Asterisk(), all.descending(), all.nullsFirst(), all.collation()))
        : List.of();
  }

  private Select.OrderElement element(ClickHouseParser.OrderElementContext node, boolean last) {
    return new Select.OrderElement(
        expressions.aliased(node.direction()),
        node.direction().DESC() != null,
        node.NULLS() == null ? Optional.empty() : Optional.of(node.FIRST() != null),
        Optional.ofNullable(node.STRING()).map(name -> TreeBuilder.string(name.getSymbol())),
        Optional.ofNullable(node.fill()).map(fill -> fill(fill, last)));
  }

  private Select.Fill fill(ClickHouseParser.FillContext node, boolean last) {
    StandardForms.require(node.word, "FILL", "FILL");
    return new Select.Fill(
        expression(node.from),
        expression(node.to),
        expression(node.step),
        expression(node.staleness),
        Optional.ofNullable(last ? interpolate : null)
            .map(all -> all.interpolation().stream().map(this::interpolation).toList()));
  }

  private Optional<Expression> expression(ClickHouseParser.ExpressionContext node) {
    return Optional.ofNullable(node).map(expressions::expression);
  }

  private Expression.Aliased interpolation(ClickHouseParser.InterpolationContext node) {
    String name = TreeBuilder.name(node.identifier());
    return new Expression.Aliased(
        expression(node.expression()).orElse(Expression.Identifier.of(name)), name);
  }
}
