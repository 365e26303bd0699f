package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.TerminalNode;

/** The trees of queries. */
final class QueryBuilder {
  private static final int MAX_RATIO_DIGITS = 18;

  private final TreeBuilder expressions;

  QueryBuilder(TreeBuilder expressions) {
    this.expressions = expressions;
  }

  Query query(ClickHouseParser.QueryContext node) {
    Query.Body body = union(node.selectUnion());
    Optional<Query.Outfile> outfile = Optional.empty();
    Optional<String> format = Optional.empty();
    Map<String, Literal> settings = new LinkedHashMap<>();
    for (ClickHouseParser.OutputClauseContext clause : node.outputClause()) {
      if (clause instanceof ClickHouseParser.OutfileClauseContext file) {
        once(outfile.isPresent(), file.getStart());
        outfile = Optional.of(outfile(file));
      } else if (clause instanceof ClickHouseParser.FormatClauseContext named) {
        once(format.isPresent(), named.getStart());
        format = Optional.of(TreeBuilder.named(named.formatName().getStart()));
      } else {
        settings.putAll(
            expressions.settings(((ClickHouseParser.QuerySettingsContext) clause).setting()));
      }
    }
    return new Query(body, outfile, settings, format);
  }

  private static Query.Outfile outfile(ClickHouseParser.OutfileClauseContext node) {
    return new Query.Outfile(
        TreeBuilder.string(node.STRING(0).getSymbol()),
        node.APPEND() != null,
        node.TRUNCATE() != null,
        node.COMPRESSION() == null
            ? Optional.empty()
            : Optional.of(TreeBuilder.string(node.STRING(1).getSymbol())),
        node.LEVEL() == null ? -1 : (int) count(node.NUMBER().getSymbol()));
  }

  /** A number that counts something. */
  static long count(Token token) {
    return TreeBuilder.number(token, "")
        .integerValue()
        .filter(value -> value.bitLength() <= 31)
        .orElseThrow(() -> SyntaxErrors.error(token, "a whole number"))
        .longValue();
  }

  private static void once(boolean seen, Token token) {
    if (seen) {
      throw SyntaxErrors.error(token, "each clause once");
    }
  }

  Query.Body union(ClickHouseParser.SelectUnionContext node) {
    return union(node.selectOperand(), node.unionWord());
  }

  /** What stands in brackets within an expression. */
  Query.Body subquery(ClickHouseParser.SubqueryPrimaryContext node) {
    List<Query.Body> operands = new ArrayList<>();
    operands.add(select(node.select()));
    node.selectOperand().forEach(o -> operands.add(operand(o)));
    return joined(operands, node.unionWord());
  }

  /** A union whose first operand was read as the only one of some arguments. */
  Query.Body continued(List<Expression> arguments, ClickHouseParser.MoreOperandsContext more) {
    Expression first = arguments.get(0);
    while (first instanceof Expression.Parenthesized brackets) {
      first = brackets.inner();
    }
    if (arguments.size() > 1 || !(first instanceof Expression.Subquery query) || query.exists()) {
      throw SyntaxErrors.error(more.getStart(), "a closing bracket");
    }
    List<Query.Body> operands = new ArrayList<>(List.of((Query.Body) query.body()));
    more.selectOperand().forEach(o -> operands.add(operand(o)));
    return joined(operands, more.unionWord());
  }

  /** What stands in the brackets of a call. */
  Query.Body bare(ClickHouseParser.BareQueryContext node) {
    List<Query.Body> operands = new ArrayList<>(List.of(select(node.select())));
    node.selectOperand().forEach(o -> operands.add(operand(o)));
    return joined(operands, node.unionWord());
  }

  private Query.Body union(
      List<ClickHouseParser.SelectOperandContext> nodes,
      List<ClickHouseParser.UnionWordContext> words) {
    return joined(nodes.stream().map(this::operand).toList(), words);
  }

  private static Query.Body joined(
      List<Query.Body> operands, List<ClickHouseParser.UnionWordContext> words) {
    if (operands.size() == 1) {
      return operands.get(0);
    }
    return new Query.Union(operands, words.stream().map(QueryBuilder::operator).toList());
  }

  private static Query.Operator operator(ClickHouseParser.UnionWordContext node) {
    if (node.UNION() != null) {
      return node.ALL() != null
          ? Query.Operator.UNION_ALL
          : node.DISTINCT() != null ? Query.Operator.UNION_DISTINCT : Query.Operator.UNION;
    }
    if (node.ALL() != null) {
      return node.INTERSECT() != null ? Query.Operator.INTERSECT_ALL : Query.Operator.EXCEPT_ALL;
    }
    boolean distinct = node.DISTINCT() != null;
    if (node.INTERSECT() != null) {
      return distinct ? Query.Operator.INTERSECT_DISTINCT : Query.Operator.INTERSECT;
    }
    return distinct ? Query.Operator.EXCEPT_DISTINCT : Query.Operator.EXCEPT;
  }

  private Query.Body operand(ClickHouseParser.SelectOperandContext node) {
    return node.select() != null ? select(node.select()) : union(node.selectUnion());
  }

  private Select select(ClickHouseParser.SelectContext node) {
    Clauses clauses = new Clauses(node);
    Limits limits = new Limits();
    node.limitClause().forEach(limits::add);
    if (node.distinct() != null && node.distinct().ON() != null) {
      limits.distinctOn(node.distinct());
    }
    if (node.top() != null) {
      limits.top(node.top());
    }
    OrderByBuilder order = new OrderByBuilder(expressions, node);
    GroupByBuilder groups = new GroupByBuilder(expressions, node);
    return new Select(
        node.withElement().stream().flatMap(one -> with(one, node.recursive != null)).toList(),
        node.distinct() != null && node.distinct().ON() == null,
        node.selectItem().stream().map(this::item).toList(),
        Optional.ofNullable(node.source()).map(this::source),
        isFinal(node.sampling()),
        sample(node.sampling()),
        clauses.after(node.PREWHERE()),
        clauses.after(node.WHERE()),
        groups.keys(),
        node.GROUP() != null && node.direction().isEmpty() && node.groupingSets() == null,
        groups.totals(),
        clauses.after(node.HAVING()),
        order.elements(),
        order.byAll(),
        Optional.ofNullable(limits.by),
        Optional.ofNullable(limits.limit),
        Optional.ofNullable(limits.offset),
        limits.ties,
        expressions.settings(node.setting()),
        new JoinBuilder(expressions, this).joins(node),
        groups.subtotals(),
        node.namedWindow().stream().map(new WindowBuilder(expressions)::named).toList(),
        clauses.after(node.QUALIFY()));
  }

  static boolean isFinal(List<ClickHouseParser.SamplingContext> nodes) {
    return nodes.stream().anyMatch(node -> node.FINAL() != null);
  }

  static Optional<Select.Sample> sample(List<ClickHouseParser.SamplingContext> nodes) {
    return nodes.stream().filter(s -> s.SAMPLE() != null).findFirst().map(QueryBuilder::sample);
  }

  /** Finds a clause's expression by the word before it. */
  private final class Clauses {
    private final ClickHouseParser.SelectContext node;

    Clauses(ClickHouseParser.SelectContext node) {
      this.node = node;
    }

    Optional<Expression> after(org.antlr.v4.runtime.tree.TerminalNode word) {
      if (word == null) {
        return Optional.empty();
      }
      for (ClickHouseParser.ExpressionContext expression : node.expression()) {
        if (expression.getStart().getTokenIndex() > word.getSymbol().getTokenIndex()) {
          return Optional.of(expressions.expression(expression));
        }
      }
      throw SyntaxErrors.error(word.getSymbol(), "an expression after it");
    }
  }

  private final class Limits {
    private Select.LimitBy by;
    private Expression limit;
    private Expression offset;
    private boolean ties;

    /** One row for each of some expressions. */
    void distinctOn(ClickHouseParser.DistinctContext node) {
      once(by != null, node.getStart());
      by =
          new Select.LimitBy(
              Literal.IntegerLiteral.of(1),
              Optional.empty(),
              node.expression().stream().map(expressions::expression).toList());
    }

    void top(ClickHouseParser.TopContext node) {
      StandardForms.require(node.getStart(), "TOP", "an expression or TOP");
      once(limit != null, node.getStart());
      limit = TreeBuilder.number(node.NUMBER().getSymbol(), "");
      ties = node.TIES() != null;
    }

    void add(ClickHouseParser.LimitClauseContext node) {
      List<Expression> numbers = node.expression().stream().map(expressions::expression).toList();
      StandardForms.require(node.rows, "ROWS?", "ROWS");
      StandardForms.require(node.next, "NEXT", "FIRST or NEXT");
      StandardForms.require(node.only, "ONLY", "ONLY or WITH TIES");
      if (node.FETCH() != null) {
        once(limit != null, node.getStart());
        limit = numbers.get(0);
        ties = node.TIES() != null;
        return;
      }
      if (node.LIMIT() == null) {
        once(offset != null, node.getStart());
        offset = numbers.get(0);
        return;
      }
      // LIMIT m, n has the offset first; LIMIT n OFFSET m has it last.
      boolean comma = node.OFFSET() == null && numbers.size() == 2;
      Expression count = numbers.get(comma ? 1 : 0);
      Optional<Expression> skipped =
          numbers.size() < 2 ? Optional.empty() : Optional.of(numbers.get(comma ? 0 : 1));
      if (node.BY() != null) {
        once(by != null || limit != null, node.getStart());
        by = new Select.LimitBy(count, skipped, expressions.arguments(node.arguments()));
        return;
      }
      once(limit != null, node.getStart());
      limit = count;
      offset = skipped.orElse(offset);
      ties = node.TIES() != null;
    }
  }

  private Stream<Select.With> with(ClickHouseParser.WithElementContext node, boolean recursive) {
    if (node instanceof ClickHouseParser.WithQueryContext query) {
      return Stream.of(
          new Select.With.Table(
              TreeBuilder.name(query.identifier()),
              union(query.selectUnion()),
              names(query.columnAliases()),
              recursive));
    }
    ClickHouseParser.WithExpressionContext value = (ClickHouseParser.WithExpressionContext) node;
    Expression expression = expressions.expression(value.expression());
    return value.identifier() == null
        ? aliasesIn(expression)
        : Stream.of(new Select.With.Value(expression, TreeBuilder.name(value.identifier())));
  }

  /** An element of WITH without a name is never computed, so only its aliases are kept. */
  private static Stream<Select.With> aliasesIn(Expression expression) {
    return expression instanceof Expression.Aliased aliased
        ? Stream.of(new Select.With.Value(aliased.inner(), aliased.alias()))
        : expression.children().stream().flatMap(QueryBuilder::aliasesIn);
  }

  private Expression item(ClickHouseParser.SelectItemContext node) {
    Expression expression = expressions.expression(node.expression());
    if (node.identifier() != null) {
      return new Expression.Aliased(expression, TreeBuilder.name(node.identifier()));
    }
    return bareAlias(node.alias())
        .<Expression>map(alias -> new Expression.Aliased(expression, alias))
        .orElse(expression);
  }

  private static Optional<String> bareAlias(ClickHouseParser.AliasContext alias) {
    return Optional.ofNullable(alias).map(a -> TreeBuilder.named(a.getStart()));
  }

  Select.Source source(ClickHouseParser.SourceContext node) {
    Optional<String> alias =
        node.identifier() != null
            ? Optional.of(TreeBuilder.name(node.identifier()))
            : bareAlias(node.alias());
    if (node.columnAliases() != null && node.selectUnion() == null) {
      throw UnservedWords.error(
          "names for the columns of a table", node.columnAliases().getStart());
    }
    if (node.tableName() != null) {
      return new Select.Source.Table(tableName(node.tableName()), alias);
    }
    if (node.STRING() != null) {
      return file(node.STRING(), alias);
    }
    if (node.explain() != null) {
      return new Select.Source.Subquery(explained(node.explain()), alias);
    }
    return node.tableFunction() != null
        ? new Select.Source.Function(function(node.tableFunction()), alias)
        : new Select.Source.Subquery(union(node.selectUnion()), alias, names(node.columnAliases()));
  }

  /** A path in the place of a table stands for {@code file(path)}. */
  static Select.Source file(TerminalNode path, Optional<String> alias) {
    return new Select.Source.Function(
        Expression.FunctionCall.of(
            "file", new Literal.StringLiteral(TreeBuilder.string(path.getSymbol()))),
        alias);
  }

  private static List<String> names(ClickHouseParser.ColumnAliasesContext node) {
    return node == null ? List.of() : node.identifier().stream().map(TreeBuilder::name).toList();
  }

  /** EXPLAIN in FROM, as a query of the table function that ClickHouse has for it. */
  private Select explained(ClickHouseParser.ExplainContext node) {
    Explain explain = new StatementBuilder(expressions).explain(node);
    if (!(explain.statement() instanceof Query query)) {
      throw SyntaxErrors.error(node.statement().getStart(), "a query");
    }
    String options =
        explain.settings().entrySet().stream()
            .map(option -> option.getKey() + " = " + option.getValue().text())
            .collect(Collectors.joining(", "));
    Expression.FunctionCall call =
        Expression.FunctionCall.of(
            "viewExplain",
            new Literal.StringLiteral(node.kind == null ? "EXPLAIN" : "EXPLAIN " + explain.kind()),
            new Literal.StringLiteral(options),
            new Expression.Subquery(query.body(), false));
    return Select.of(
        List.of(new Expression.Asterisk()), new Select.Source.Function(call, Optional.empty()));
  }

  Expression.FunctionCall function(ClickHouseParser.TableFunctionContext node) {
    return new Expression.FunctionCall(
        node.identifier() == null
            ? TreeBuilder.named(node.getStart())
            : TreeBuilder.name(node.identifier())
                + "."
                + (node.NULL() == null
                    ? TreeBuilder.named(node.functionName().getStart())
                    : node.NULL().getText()),
        List.of(),
        node.bareQuery() != null
            ? List.of(new Expression.Subquery(bare(node.bareQuery()), false))
            : expressions.arguments(node.arguments()),
        false);
  }

  static TableName tableName(ClickHouseParser.TableNameContext node) {
    List<ClickHouseParser.IdentifierContext> name = node.identifier();
    return new TableName(
        name.size() == 2 ? Optional.of(TreeBuilder.name(name.get(0))) : Optional.empty(),
        TreeBuilder.name(name.get(name.size() - 1)));
  }

  private static Select.Sample sample(ClickHouseParser.SamplingContext node) {
    return new Select.Sample(
        ratio(node.ratio(0)),
        node.ratio().size() < 2 ? Optional.empty() : Optional.of(ratio(node.ratio(1))));
  }

  private static Select.Ratio ratio(ClickHouseParser.RatioContext node) {
    BigDecimal numerator = decimal(node.NUMBER(0).getSymbol());
    BigDecimal denominator =
        node.NUMBER().size() < 2 ? BigDecimal.ONE : decimal(node.NUMBER(1).getSymbol());
    if (denominator.signum() == 0) {
      throw SyntaxErrors.error(node.NUMBER(1).getSymbol(), "a number other than 0");
    }
    int scale = Math.max(0, Math.max(numerator.scale(), denominator.scale()));
    return new Select.Ratio(
        numerator.movePointRight(scale).toBigIntegerExact(),
        denominator.movePointRight(scale).toBigIntegerExact());
  }

  private static BigDecimal decimal(Token token) {
    try {
      BigDecimal value = new BigDecimal(token.getText());
      if (Math.abs((long) value.scale()) <= MAX_RATIO_DIGITS) {
        return value;
      }
    } catch (NumberFormatException e) {
      // Hexadecimal and the like: reported below.
    }
    throw SyntaxErrors.error(token, "a plain number");
  }
}
