package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.Token;

/** The trees of joins. */
final class JoinBuilder {
  /** Each is a level of the plan, which is walked by recursion. */
  private static final int MAX_JOINS = 200;

  private final TreeBuilder expressions;
  private final QueryBuilder queries;

  JoinBuilder(TreeBuilder expressions, QueryBuilder queries) {
    this.expressions = expressions;
    this.queries = queries;
  }

  /** The innermost brackets around the first table; null if there are none. */
  static ClickHouseParser.JoinGroupContext innermost(ClickHouseParser.JoinGroupContext outermost) {
    ClickHouseParser.JoinGroupContext group = outermost;
    while (group != null && group.joinGroup() != null) {
      group = group.joinGroup();
    }
    return group;
  }

  /** A view's NATURAL JOIN would get other keys, or none, when a table's columns change. */
  static void refuseNatural(ParserRuleContext viewQuery) {
    Deque<ParserRuleContext> open = new ArrayDeque<>(List.of(viewQuery));
    while (!open.isEmpty()) {
      ParserRuleContext node = open.pop();
      if (node instanceof ClickHouseParser.JoinWordContext word && word.NATURAL() != null) {
        throw UnservedWords.error(
            "NATURAL JOIN in a view (write JOIN … USING instead)", word.getStart());
      }
      open.addAll(node.getRuleContexts(ParserRuleContext.class));
    }
  }

  /** Joins go from left to right, so brackets around the first ones change nothing. */
  List<Join> joins(ClickHouseParser.SelectContext select) {
    List<Join> joins = joins(select.joinGroup());
    add(addCommas(alias(select.source()), select.commaJoin(), joins), select.join(), joins);
    return joins;
  }

  private List<Join> joins(ClickHouseParser.JoinGroupContext outermost) {
    List<Join> joins = new ArrayList<>();
    ParserRuleContext around = innermost(outermost);
    while (around instanceof ClickHouseParser.JoinGroupContext group) {
      add(group.alias(), group.join(), joins);
      around = group.getParent();
    }
    return joins;
  }

  /** The right side of a join, which is one of the two nodes. */
  private Select.Source side(
      ClickHouseParser.SourceContext table, ClickHouseParser.JoinGroupContext group) {
    if (group == null) {
      return queries.source(table);
    } else if (!expressions.isStandard()) {
      throw UnservedWords.error(
          "joins in brackets on the right side of a join, without standard_sql", group.getStart());
    }
    Select joins = tables(null, List.of(), group, List.of(), List.of());
    return new Select.Source.Subquery(
        joins.withItems(List.of(), List.of(FunctionCall.of(StandardNodes.JOINS))),
        Optional.empty());
  }

  /** {@code SELECT *} of some tables. The first is a source or a group, and the other is null. */
  Select tables(
      ClickHouseParser.SourceContext table,
      List<ClickHouseParser.SamplingContext> ofTable,
      ClickHouseParser.JoinGroupContext group,
      List<ClickHouseParser.CommaJoinContext> commas,
      List<ClickHouseParser.JoinContext> further) {
    ClickHouseParser.JoinGroupContext first = innermost(group);
    List<ClickHouseParser.SamplingContext> sampling = first == null ? ofTable : first.sampling();
    Select.Source from = first == null ? queries.source(table) : queries.firstTable(first);
    List<Join> joins = joins(group);
    add(addCommas(alias(table), commas, joins), further, joins);
    return new Select(
        List.of(),
        false,
        List.of(new Expression.Asterisk()),
        Optional.of(from),
        QueryBuilder.isFinal(sampling),
        QueryBuilder.sample(sampling),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        false,
        false,
        Optional.empty(),
        List.of(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        Map.of(),
        joins,
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  private static ClickHouseParser.AliasContext alias(ClickHouseParser.SourceContext table) {
    return table == null ? null : table.alias();
  }

  private void add(
      ClickHouseParser.AliasContext first,
      List<ClickHouseParser.JoinContext> nodes,
      List<Join> joins) {
    ClickHouseParser.AliasContext before = first;
    for (ClickHouseParser.JoinContext node : nodes) {
      requireRoom(joins, node);
      if (node instanceof ClickHouseParser.ArrayJoinContext arrays) {
        joins.add(
            new Join.Arrays(
                arrays.LEFT() != null,
                arrays.direction().stream().map(expressions::withoutDirection).toList()));
      } else {
        ClickHouseParser.TableJoinContext join = (ClickHouseParser.TableJoinContext) node;
        refuseKindAsAlias(before);
        joins.add(table(join));
        before = addCommas(alias(join.source()), join.commaJoin(), joins);
      }
    }
  }

  private static void requireRoom(List<Join> joins, ParserRuleContext next) {
    if (joins.size() == MAX_JOINS) {
      throw UnservedWords.error("more than " + MAX_JOINS + " joins", next.getStart());
    }
  }

  /** Adds the tables that are listed behind a first one, and returns the last one's alias. */
  private ClickHouseParser.AliasContext addCommas(
      ClickHouseParser.AliasContext first,
      List<ClickHouseParser.CommaJoinContext> commas,
      List<Join> joins) {
    for (ClickHouseParser.CommaJoinContext comma : commas) {
      requireRoom(joins, comma);
      joins.add(
          new Join.Table(
              Join.Kind.COMMA,
              Optional.empty(),
              false,
              side(comma.source(), comma.joinGroup()),
              QueryBuilder.isFinal(comma.sampling()),
              QueryBuilder.sample(comma.sampling()),
              Optional.empty(),
              List.of()));
    }
    return commas.isEmpty() ? first : alias(commas.get(commas.size() - 1).source());
  }

  /** The grammar takes the first word of these joins for the alias of the table before. */
  private static void refuseKindAsAlias(ClickHouseParser.AliasContext before) {
    String alias = before == null ? "" : before.getText().toUpperCase(Locale.ROOT);
    if (alias.equals("PASTE") || alias.equals("NATURAL")) {
      throw UnservedWords.error(
          alias + " JOIN" + (alias.equals("PASTE") ? "" : " of this kind"), before.getStart());
    }
  }

  private Join.Table table(ClickHouseParser.TableJoinContext node) {
    Join.Kind kind = null;
    Join.Strictness strictness = null;
    boolean global = false;
    boolean natural = false;
    for (ClickHouseParser.JoinWordContext word : node.joinWord()) {
      String text = word.getText().toUpperCase(Locale.ROOT);
      boolean fits;
      switch (text) {
        case "GLOBAL" -> {
          fits = !global;
          global = true;
        }
        case "NATURAL" -> {
          fits = !natural;
          natural = true;
        }
        case "OUTER" ->
            fits = kind == Join.Kind.LEFT || kind == Join.Kind.RIGHT || kind == Join.Kind.FULL;
        case "INNER", "LEFT", "RIGHT", "FULL", "CROSS" -> {
          fits = kind == null;
          kind = Join.Kind.valueOf(text);
        }
        default -> {
          fits = strictness == null;
          strictness = Join.Strictness.valueOf(text);
        }
      }
      require(fits, word.getStart(), "JOIN");
    }
    boolean filters = strictness == Join.Strictness.SEMI || strictness == Join.Strictness.ANTI;
    boolean sided = kind == null || kind == Join.Kind.LEFT || kind == Join.Kind.RIGHT;
    require(sided || !filters, node.getStart(), "LEFT or RIGHT with SEMI and ANTI");
    if (kind == null) { // the translation of standard SQL gives a SEMI JOIN its side
      kind = filters && !expressions.isStandard() ? Join.Kind.LEFT : Join.Kind.INNER;
    }
    ClickHouseParser.JoinConditionContext condition = node.joinCondition();
    if (natural) {
      require(
          kind != Join.Kind.CROSS && strictness == null && condition == null,
          node.getStart(),
          "NATURAL JOIN without CROSS, ANY, ALL, ON and USING");
    } else if (kind == Join.Kind.CROSS) {
      require(
          strictness == null && condition == null,
          node.getStart(),
          "CROSS JOIN without ANY, ALL, ON and USING");
    } else {
      require(condition != null, node.getStop(), "ON or USING after it");
    }
    return new Join.Table(
        kind,
        Optional.ofNullable(strictness),
        global,
        side(node.source(), node.joinGroup()),
        QueryBuilder.isFinal(node.sampling()),
        QueryBuilder.sample(node.sampling()),
        Optional.ofNullable(condition).map(c -> c.expression()).map(expressions::expression),
        condition == null
            ? List.of()
            : condition.compoundName().stream().map(JoinBuilder::name).toList());
  }

  private static String name(ClickHouseParser.CompoundNameContext node) {
    return String.join(".", TreeBuilder.parts(node));
  }

  private static void require(boolean holds, Token at, String expected) {
    if (!holds) {
      throw SyntaxErrors.error(at, expected);
    }
  }
}
