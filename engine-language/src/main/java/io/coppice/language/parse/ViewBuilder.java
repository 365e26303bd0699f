package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Refresh;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.antlr.v4.runtime.Token;

/** Builds what CREATE VIEW and CREATE MATERIALIZED VIEW have beyond the clauses of a table. */
final class ViewBuilder {
  private static final long MAX_UNITS = 10_000_000;

  private ViewBuilder() {}

  static CreateTable.Source.View view(
      ClickHouseParser.CreateViewContext node, TreeBuilder expressions) {
    boolean materialized = node.MATERIALIZED() != null;
    Optional<TableName> to = Optional.ofNullable(node.target).map(QueryBuilder::tableName);
    if (node.inner != null && !node.target.getText().equalsIgnoreCase("INNER")) {
      throw SyntaxErrors.error(node.target.getStart(), "TO INNER UUID, or TO a table without UUID");
    }
    boolean populate = false;
    boolean empty = false;
    List<String> security = new ArrayList<>();
    Iterator<ClickHouseParser.ViewOptionContext> options = node.viewOption().iterator();
    while (options.hasNext()) {
      ClickHouseParser.ViewOptionContext option = options.next();
      String word = word(option);
      if (word.equals("POPULATE") && materialized && option.getChildCount() == 1) {
        populate = true;
      } else if (option.EMPTY() != null && node.refresh() != null) {
        empty = true;
      } else if (word.equals("DEFINER") && option.getChildCount() > 1) {
        security.add("DEFINER = " + option.getStop().getText());
      } else if (word.equals("SQL") && next(options).equals("SECURITY")) {
        String kind = next(options);
        if (!List.of("DEFINER", "INVOKER", "NONE").contains(kind)) {
          throw SyntaxErrors.error(option.getStart(), "SQL SECURITY DEFINER, INVOKER or NONE");
        }
        security.add("SQL SECURITY " + kind);
      } else {
        throw SyntaxErrors.error(option.getStart(), "AS and the query of the view");
      }
    }
    if (node.refresh() != null && (!materialized || populate)) {
      throw SyntaxErrors.error(
          node.refresh().getStart(), "REFRESH only for a materialized view without POPULATE");
    }
    if (!materialized && to.isPresent()) {
      throw SyntaxErrors.error(node.TO().getSymbol(), "MATERIALIZED before VIEW, or no TO");
    }
    to = to.filter(name -> node.inner == null);
    for (ClickHouseParser.TableClauseContext clause : node.tableClause()) {
      if ((!materialized || to.isPresent())
          && !(clause instanceof ClickHouseParser.TableCommentClauseContext)) {
        throw SyntaxErrors.error(
            clause.getStart(), "AS; only a materialized view without TO has an engine");
      }
    }
    if (populate && to.isPresent()) {
      throw SyntaxErrors.error(
          node.TO().getSymbol(), "either TO or POPULATE; fill the table with INSERT SELECT");
    }
    return new CreateTable.Source.View(
        query(node, expressions),
        materialized,
        to,
        Optional.ofNullable(node.inner).map(TreeBuilder::string),
        populate,
        String.join(" ", security),
        node.refresh() == null
            ? Optional.empty()
            : Optional.of(refresh(node.refresh(), empty, expressions)));
  }

  /**
   * The settings that carry the text of a plain view in standard SQL. Such a view has no others.
   */
  static Optional<Map<String, Literal>> source(ClickHouseParser.CreateViewContext node) {
    return node.MATERIALIZED() == null
            && node.getStart().getTokenSource() instanceof StandardLexer lexer
        ? Optional.of(
            Map.of(
                StandardNodes.SOURCE,
                new Literal.StringLiteral(lexer.written(node.getStart(), node.getStop()))))
        : Optional.empty();
  }

  private static Refresh refresh(
      ClickHouseParser.RefreshContext node, boolean empty, TreeBuilder expressions) {
    expect(node.word, "REFRESH");
    expect(node.every, "EVERY");
    expect(node.randomize, "RANDOMIZE");
    expect(node.depends, "DEPENDS");
    Refresh.Span period = span(node.period);
    Refresh.Span offset = span(node.offset);
    long shortest = period.seconds() + period.months() * 28 * 86_400;
    if (shortest == 0
        || offset.seconds() + offset.months() * 28 * 86_400 >= shortest
        || (node.every == null
            ? node.offset != null
            : period.months() > 0 && period.seconds() > 0)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "REFRESH needs a period above 0. With EVERY, the period must be either in months"
              + " and years or in smaller units, and an OFFSET must be shorter than the period."
              + " With AFTER, leave OFFSET out");
    }
    return new Refresh(
        node.every != null,
        period,
        offset,
        span(node.spread),
        node.tableName().stream().map(QueryBuilder::tableName).toList(),
        expressions.settings(node.setting()),
        node.APPEND() != null,
        empty);
  }

  private static void expect(Token found, String word) {
    if (found != null && !found.getText().equalsIgnoreCase(word)) {
      throw SyntaxErrors.error(found, word);
    }
  }

  private static Refresh.Span span(ClickHouseParser.SpanContext node) {
    long months = 0;
    long seconds = 0;
    for (int i = 0; node != null && i < node.ID().size(); i++) {
      Token unit = node.ID(i).getSymbol();
      String name = unit.getText().toUpperCase(Locale.ROOT).replaceFirst("S$", "");
      long count = QueryBuilder.count(node.NUMBER(i).getSymbol());
      if (count > MAX_UNITS || i > 6) {
        throw SyntaxErrors.error(unit, "each unit once, and at most " + MAX_UNITS + " of it");
      }
      if (name.equals("YEAR") || name.equals("MONTH")) {
        months += name.equals("YEAR") ? 12 * count : count;
      } else {
        seconds +=
            count
                * Refresh.Span.UNITS.stream()
                    .filter(known -> known.getKey().equals(name))
                    .findFirst()
                    .orElseThrow(() -> SyntaxErrors.error(unit, "a unit from SECOND to YEAR"))
                    .getValue();
      }
    }
    return new Refresh.Span(months, seconds);
  }

  /** Whether the view's list of columns has only names, which those of its query are to have. */
  static boolean renames(ClickHouseParser.CreateViewContext node) {
    return !node.tableElement().isEmpty()
        && node.tableElement().stream()
            .allMatch(
                element ->
                    element instanceof ClickHouseParser.ColumnElementContext
                        && element.getStart().getTokenIndex() == element.getStop().getTokenIndex());
  }

  private static Query.Body query(
      ClickHouseParser.CreateViewContext node, TreeBuilder expressions) {
    JoinBuilder.refuseNatural(node.selectUnion());
    Query.Body query = new QueryBuilder(expressions).union(node.selectUnion());
    if (!renames(node)) {
      return query;
    }
    List<String> names =
        node.tableElement().stream().map(one -> TreeBuilder.named(one.getStart())).toList();
    return Select.of(
        List.of(new Expression.Asterisk()),
        new Select.Source.Subquery(
            query, Optional.of(QueryBuilder.tableName(node.name).table()), names));
  }

  private static String next(Iterator<ClickHouseParser.ViewOptionContext> options) {
    return options.hasNext() ? word(options.next()) : "";
  }

  private static String word(ClickHouseParser.ViewOptionContext option) {
    return option.getStart().getText().toUpperCase(Locale.ROOT);
  }
}
