package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    return union(null, node.selectOperand(), node.unionWord());
  }

  /** What stands in brackets within an expression. */
  Query.Body subquery(ClickHouseParser.SubqueryPrimaryContext node) {
    return node.rowsUnion() != null
        ? rows(node.rowsUnion())
        : union(select(node.select()), node.selectOperand(), node.unionWord());
  }

  private Query.Body rows(ClickHouseParser.RowsUnionContext node) {
    return union(rows(node.rowsQuery()), node.selectOperand(), node.unionWord());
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
    return union((Query.Body) query.body(), more.selectOperand(), more.unionWord());
  }

  /** What stands in the brackets of a call. */
  Query.Body bare(ClickHouseParser.BareQueryContext node) {
    return union(select(node.select()), node.selectOperand(), node.unionWord());
  }

  /**
   * @param first an operand before those of {@code nodes}, or null
   */
  private Query.Body union(
      Query.Body first,
      List<ClickHouseParser.SelectOperandContext> nodes,
      List<ClickHouseParser.UnionWordContext> words) {
    List<Query.Body> operands = new ArrayList<>(Stream.ofNullable(first).toList());
    ClickHouseParser.SelectOperandContext ordered = null;
    for (ClickHouseParser.SelectOperandContext node : nodes) {
      if (ordered != null) {
        throw SyntaxErrors.error(
            ordered.getStop(),
            "ORDER BY and LIMIT inside the brackets of their query, because another query follows");
      }
      ordered = node.sortedBy() == null && node.limitClause().isEmpty() ? null : node;
      operands.add(operand(node));
    }
    Query.Body whole =
        operands.size() == 1
            ? operands.get(0)
            : new Query.Union(operands, words.stream().map(QueryBuilder::operator).toList());
    if (expressions.isStandard() && operands.size() > 1) {
      boolean bareFirst = first != null || nodes.get(0).select() != null;
      whole =
          StandardDialect.whole(
              (Query.Union) whole, bareFirst, nodes.get(nodes.size() - 1).select() != null);
    }
    return ordered == null ? whole : sorted(whole, ordered);
  }

  /** A result with the ORDER BY and LIMIT that follow its last bracket. */
  private Select sorted(Query.Body result, ClickHouseParser.SelectOperandContext last) {
    Limits limits = new Limits();
    last.limitClause().forEach(limits::add);
    OrderByBuilder order =
        new OrderByBuilder(
            expressions,
            last.sortedBy() == null ? List.of() : last.sortedBy().orderElement(),
            null);
    return new Select(
        List.of(),
        false,
        List.of(new Expression.Asterisk()),
        Optional.of(new Select.Source.Subquery(result, Optional.empty())),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        false,
        false,
        Optional.empty(),
        order.elements(),
        order.byAll(),
        Optional.ofNullable(limits.by),
        Optional.ofNullable(limits.limit),
        Optional.ofNullable(limits.offset),
        limits.ties,
        Map.of());
  }

  /** {@code VALUES} or {@code TABLE name} as a query. */
  Query.Body rows(ClickHouseParser.RowsQueryContext node) {
    return node.valueRows() != null
        ? rows(node.valueRows())
        : all(new Select.Source.Table(tableName(node.tableName()), Optional.empty()));
  }

  private Query.Body rows(ClickHouseParser.ValueRowsContext node) {
    return rows(node.valueRow().stream().map(ClickHouseParser.ValueRowContext::arguments).toList());
  }

  /** Each row is a tuple, because the table function takes a first string for its structure. */
  Query.Body rows(List<ClickHouseParser.ArgumentsContext> written) {
    Expression[] rows =
        written.stream()
            .map(row -> row.direction().stream().map(expressions::withoutDirection).toList())
            .map(values -> new Expression.FunctionCall("tuple", List.of(), values, false))
            .toArray(Expression[]::new);
    return all(
        new Select.Source.Function(Expression.FunctionCall.of("values", rows), Optional.empty()));
  }

  static Select all(Select.Source source) {
    return Select.of(List.of(new Expression.Asterisk()), source);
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
    if (node.rowsUnion() != null) {
      return rows(node.rowsUnion());
    }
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
    OrderByBuilder order = new OrderByBuilder(expressions, node.orderElement(), node.interpolate());
    ClickHouseParser.JoinGroupContext group = JoinBuilder.innermost(node.joinGroup());
    List<ClickHouseParser.SamplingContext> sampling =
        group == null ? node.sampling() : group.sampling();
    GroupByBuilder groups = new GroupByBuilder(expressions, node);
    return new Select(
        node.withElement().stream().flatMap(one -> with(one, node.recursive != null)).toList(),
        node.distinct() != null && node.distinct().ON() == null,
        node.selectItem().stream().map(this::item).toList(),
        group == null
            ? Optional.ofNullable(node.source()).map(this::source)
            : Optional.of(firstTable(group)),
        isFinal(sampling),
        sample(sampling),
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
        limit = numbers.isEmpty() ? Literal.IntegerLiteral.of(1) : numbers.get(0);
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
              query.rowsUnion() != null ? rows(query.rowsUnion()) : union(query.selectUnion()),
              names(query.columnAliases()),
              recursive,
              query.MATERIALIZED() != null && query.NOT() == null));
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
        .or(() -> Optional.ofNullable(node.word).map(Token::getText))
        .<Expression>map(alias -> new Expression.Aliased(expression, alias))
        .orElse(expression);
  }

  private static Optional<String> bareAlias(ClickHouseParser.AliasContext alias) {
    return Optional.ofNullable(alias).map(a -> TreeBuilder.named(a.getStart()));
  }

  private static Optional<String> alias(
      ClickHouseParser.IdentifierContext behindAs, ClickHouseParser.AliasContext bare) {
    return behindAs != null ? Optional.of(TreeBuilder.name(behindAs)) : bareAlias(bare);
  }

  Select.Source firstTable(ClickHouseParser.JoinGroupContext group) {
    return new Select.Source.Table(
        tableName(group.tableName()), alias(group.identifier(), group.alias()));
  }

  Select.Source source(ClickHouseParser.SourceContext node) {
    StandardForms.require(node.longWord, "(A|DE)SCENDING", "an alias that is no keyword");
    Optional<String> alias =
        node.longWord != null
            ? Optional.of(node.longWord.getText())
            : alias(node.identifier(), node.alias());
    Optional<Query.Body> rows =
        node.rowsUnion() != null
            ? Optional.of(rows(node.rowsUnion()))
            : Optional.ofNullable(node.tableFunction()).flatMap(this::unnested);
    if (rows.isPresent()) {
      // UNNEST may use the tables before it without LATERAL.
      boolean lateral =
          node.lateral != null
              || node.rowsUnion() == null && hasNames(function(node.tableFunction()));
      return new Select.Source.Subquery(rows.get(), alias, names(node.columnAliases()), lateral);
    }
    if (node.columnAliases() != null && node.selectUnion() == null) {
      // The arguments of a table function may use the tables before it.
      boolean lateral =
          node.tableFunction() != null
              && expressions.isStandard()
              && hasNames(function(node.tableFunction()));
      return new Select.Source.Subquery(
          all(source(node, Optional.empty())), alias, names(node.columnAliases()), lateral);
    }
    return source(node, alias);
  }

  private Select.Source source(ClickHouseParser.SourceContext node, Optional<String> alias) {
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
        : new Select.Source.Subquery(
            union(node.selectUnion()), alias, names(node.columnAliases()), node.lateral != null);
  }

  private static boolean hasNames(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return !names.isEmpty();
  }

  /** {@code UNNEST(array)} as a query. A view of that name gets {@code name = value}. */
  private Optional<Query.Body> unnested(ClickHouseParser.TableFunctionContext node) {
    if (node.identifier() != null || !node.getStart().getText().equalsIgnoreCase("UNNEST")) {
      return Optional.empty();
    }
    List<Expression> arguments = function(node).arguments();
    if (arguments.size() != 1
        || arguments.get(0) instanceof Expression.FunctionCall call
            && call.name().equals("equals")) {
      return Optional.empty();
    }
    Expression element = Expression.FunctionCall.of("arrayJoin", arguments.get(0));
    return Optional.of(
        Select.of(
            List.of(new Expression.Aliased(element, "unnest")),
            new Select.Source.Table(TableName.of("system", "one"), Optional.empty())));
  }

  /** A path in the place of a table stands for {@code file(path)}. */
  static Select.Source file(TerminalNode path, Optional<String> alias) {
    return new Select.Source.Function(
        Expression.FunctionCall.of(
            "file", new Literal.StringLiteral(TreeBuilder.string(path.getSymbol()))),
        alias);
  }

  static List<String> names(ClickHouseParser.ColumnAliasesContext node) {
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
            new Literal.StringLiteral(
                node.kind == null ? "EXPLAIN" : "EXPLAIN " + explain.kind().text()),
            new Literal.StringLiteral(options),
            new Expression.Subquery(query.body(), false));
    return all(new Select.Source.Function(call, Optional.empty()));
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
