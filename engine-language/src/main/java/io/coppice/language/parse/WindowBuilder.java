package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Select;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The trees of OVER and WINDOW. */
final class WindowBuilder {
  private static final Window.Bound CURRENT_ROW =
      new Window.Bound(Window.Side.CURRENT, Optional.empty());

  private final TreeBuilder expressions;

  WindowBuilder(TreeBuilder expressions) {
    this.expressions = expressions;
  }

  /** A call with the OVER that follows it; {@code node} is null if none does. */
  Expression over(Expression call, ClickHouseParser.OverContext node) {
    if (node == null) {
      return call;
    }
    if (!(call instanceof Expression.FunctionCall function)) {
      throw SyntaxErrors.error(node.getStart(), "a window function before it");
    }
    return new Expression.Over(
        function,
        node.window() != null
            ? window(node.window())
            : new Window(name(node.alias()), List.of(), List.of(), Optional.empty()));
  }

  Select.NamedWindow named(ClickHouseParser.NamedWindowContext node) {
    return new Select.NamedWindow(TreeBuilder.name(node.identifier()), window(node.window()));
  }

  private static Optional<String> name(ClickHouseParser.AliasContext node) {
    return Optional.ofNullable(node).map(alias -> TreeBuilder.named(alias.getStart()));
  }

  private Window window(ClickHouseParser.WindowContext node) {
    return new Window(
        name(node.alias()),
        expressions.arguments(node.arguments()),
        node.orderElement().stream().map(this::order).toList(),
        Optional.ofNullable(node.frame()).map(this::frame));
  }

  Window.Order order(ClickHouseParser.OrderElementContext node) {
    if (node.COLLATE() != null) {
      throw UnservedWords.error("COLLATE", node.COLLATE().getSymbol());
    }
    if (node.fill() != null) {
      throw SyntaxErrors.error(node.fill().getStart(), "no WITH FILL in a window");
    }
    return new Window.Order(
        expressions.aliased(node.direction()),
        node.direction().DESC() != null,
        node.NULLS() == null ? Optional.empty() : Optional.of(node.FIRST() != null));
  }

  private Window.Frame frame(ClickHouseParser.FrameContext node) {
    String unit = node.ID().getText().toUpperCase(Locale.ROOT);
    if (unit.equals("GROUPS")) {
      throw UnservedWords.error("a GROUPS frame", node.getStart());
    }
    if (!unit.equals("ROWS") && !unit.equals("RANGE")) {
      throw SyntaxErrors.error(node.getStart(), "ROWS or RANGE");
    }
    return new Window.Frame(
        unit.equals("ROWS"),
        bound(node.frameBound(0)),
        node.BETWEEN() == null ? CURRENT_ROW : bound(node.frameBound(1)));
  }

  private Window.Bound bound(ClickHouseParser.FrameBoundContext node) {
    String first = node.getStart() == node.value().getStop() ? node.getStart().getText() : "";
    String side = node.ID().getText().toUpperCase(Locale.ROOT);
    if (first.equalsIgnoreCase("CURRENT") && side.equals("ROW")) {
      return CURRENT_ROW;
    }
    if (!side.equals("PRECEDING") && !side.equals("FOLLOWING")) {
      throw SyntaxErrors.error(node.getStop(), "PRECEDING, FOLLOWING or CURRENT ROW");
    }
    return new Window.Bound(
        Window.Side.valueOf(side),
        first.equalsIgnoreCase("UNBOUNDED")
            ? Optional.empty()
            : Optional.of(expressions.value(node.value())));
  }
}
