package io.coppice.replicated.znode;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The ways in which the expressions of a table's definition are printed. */
public enum Spelling {
  /** As a server writes them: functions by their own names. */
  WRITTEN,
  /** The same, but functions that have been renamed go by the names that 18.16.1 knows. */
  CLASSIC,
  /** For comparing: besides, without brackets and operators, which differ between versions. */
  COMPARED;

  Expression of(Expression expression) {
    if (expression instanceof Expression.Parenthesized brackets) {
      return this == COMPARED
          ? of(brackets.inner())
          : new Expression.Parenthesized(of(brackets.inner()));
    }
    if (expression instanceof Expression.Lambda lambda) {
      return ExpressionRewriter.withChildren(lambda, this::of);
    }
    if (expression instanceof FunctionCall call) {
      String name = ExpressionCompiler.canonicalName(call.name());
      return new FunctionCall(
          this == CLASSIC ? ClassicFunctions.oldName(name) : name,
          call.parameters(),
          call.arguments().stream().map(this::of).toList(),
          call.operator() && this != COMPARED);
    }
    if (expression instanceof Expression.Identifier name && this == COMPARED) {
      return Expression.Identifier.of(name.name());
    }
    return expression;
  }

  public String text(Expression expression) {
    return of(expression).text();
  }

  /** The elements of a key; those beyond the list of directions ascend. */
  public String key(List<Expression> elements, List<Boolean> descending) {
    StringJoiner out = new StringJoiner(", ");
    for (int i = 0; i < elements.size(); i++) {
      out.add(text(elements.get(i)) + (i < descending.size() && descending.get(i) ? " DESC" : ""));
    }
    return out.toString();
  }

  public String ttl(CreateTable table) {
    return list(
        table.ttl(),
        rule -> new CreateTable.TtlElement(of(rule.expression()), action(rule.action())).text());
  }

  private TtlAction action(TtlAction action) {
    if (action instanceof TtlAction.Delete delete) {
      return new TtlAction.Delete(delete.where().map(this::of));
    }
    if (action instanceof TtlAction.GroupBy group) {
      return new TtlAction.GroupBy(
          group.keys().stream().map(this::of).toList(),
          group.assignments().stream()
              .map(a -> new CreateTable.Assignment(a.column(), of(a.expression())))
              .toList());
    }
    return action;
  }

  String indices(CreateTable table) {
    return list(
        table.indexes(),
        i -> new CreateTable.Index(i.name(), of(i.expression()), i.type(), i.granularity()).text());
  }

  String constraints(CreateTable table) {
    return list(
        table.constraints(),
        c -> new CreateTable.Constraint(c.name(), c.assume(), of(c.expression())).text());
  }

  static String projections(CreateTable table) {
    return list(
        table.projections(),
        p ->
            Identifiers.backQuoteIfNeeded(p.name())
                + p.indexType()
                    .map(type -> " INDEX " + reprinted("SELECT ", p.select()) + " TYPE " + type)
                    .orElseGet(() -> " (" + oneLine(p.select()) + ")")
                + p.settings()
                    .map(settings -> " WITH SETTINGS (" + reprinted("SET ", settings) + ")")
                    .orElse(""));
  }

  /** A list as it is printed in a statement that begins with a keyword. */
  private static String reprinted(String keyword, String list) {
    return oneLine(keyword + list).substring(keyword.length());
  }

  private static String oneLine(String select) {
    String text;
    try {
      // The order of a projection has no directions.
      text = Parser.statement(select).text().replaceAll("(?m) ASC(,?)$", "$1");
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      text = select; // a projection may say what no query here can
    }
    return text.strip().replaceAll("\n *", " ");
  }

  static <T> String list(List<T> values, Function<T, String> text) {
    return values.stream().map(text).collect(Collectors.joining(", "));
  }
}
