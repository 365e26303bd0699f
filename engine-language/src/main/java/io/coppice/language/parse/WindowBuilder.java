package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Select;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
      throw SyntaxErrors.error(node.getStart(), "a window function before OVER");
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
    StandardForms.require(node.unit, "ROWS|RANGE|GROUPS", "ROWS, RANGE or GROUPS");
    return new Window.Frame(
        Window.Unit.valueOf(node.unit.getText().toUpperCase(Locale.ROOT)),
        bound(node.frameBound(0)),
        node.BETWEEN() == null ? CURRENT_ROW : bound(node.frameBound(1)),
        node.exclude == null ? Window.Exclusion.NO_OTHERS : exclusion(node));
  }

  private static Window.Exclusion exclusion(ClickHouseParser.FrameContext node) {
    StandardForms.require(node.exclude, "EXCLUDE", "EXCLUDE or a closing bracket");
    String words =
        node.children.stream()
            .filter(child -> child.getSourceInterval().a > node.exclude.getTokenIndex())
            .map(child -> child.getText().toUpperCase(Locale.ROOT))
            .collect(Collectors.joining("_"));
    return Stream.of(Window.Exclusion.values())
        .filter(one -> one.name().equals(words))
        .findFirst()
        .orElseThrow(
            () -> SyntaxErrors.error(node.getStop(), "CURRENT ROW, GROUP, TIES or NO OTHERS"));
  }

  @SuppressWarnings("ReferenceEquality")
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
