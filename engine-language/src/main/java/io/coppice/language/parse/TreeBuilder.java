package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.Asterisk;
import io.coppice.language.expression.Expression.Columns;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Expression.Parenthesized;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Literal.BoolLiteral;
import io.coppice.language.expression.Literal.FloatLiteral;
import io.coppice.language.expression.Literal.IntegerLiteral;
import io.coppice.language.expression.Literal.NullLiteral;
import io.coppice.language.expression.Literal.StringLiteral;
import io.coppice.language.expression.QueryParameter;
import io.coppice.language.expression.Window;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.IntervalType;
import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.ParseTree;
import org.antlr.v4.runtime.tree.TerminalNode;

/**
 * ANTLR's tree to ours. Left-leaning chains of operators, which the parser builds without
 * recursion, are walked without it too; a result that is too deep for others to walk is refused.
 */
final class TreeBuilder {
  private static final Map<String, String> BINARY =
      Map.ofEntries(
          Map.entry("*", "multiply"),
          Map.entry("/", "divide"),
          Map.entry("%", "modulo"),
          Map.entry("MOD", "modulo"),
          Map.entry("+", "plus"),
          Map.entry("-", "minus"),
          Map.entry("=", "equals"),
          Map.entry("==", "equals"),
          Map.entry("!=", "notEquals"),
          Map.entry("<>", "notEquals"),
          Map.entry("<=>", "isNotDistinctFrom"),
          Map.entry("<", "less"),
          Map.entry("<=", "lessOrEquals"),
          Map.entry(">", "greater"),
          Map.entry(">=", "greaterOrEquals"));

  /** How many nodes an expression may have beyond those of its text. */
  private static final int MAX_REPEATED_NODES = 10_000_000;

  private final String text;

  /** Whether every character is one code point, so that token positions are indexes of the text. */
  private final boolean singleChars;

  private final Function<Placeholder, Expression> bound;

  private final boolean standard;

  TreeBuilder(String text) {
    this(text, Dialect.CLICKHOUSE);
  }

  TreeBuilder(String text, Dialect dialect) {
    this(
        text,
        dialect,
        placeholder -> {
          throw placeholder.misplaced();
        });
  }

  /** A builder for a text with parameters, whose expressions {@code bound} gives. */
  TreeBuilder(String text, Dialect dialect, Function<Placeholder, Expression> bound) {
    this.standard = dialect == Dialect.STANDARD;
    this.bound = bound;
    this.text = text;
    this.singleChars = text.codePointCount(0, text.length()) == text.length();
  }

  boolean isStandard() {
    return standard;
  }

  CreateTable createTable(ClickHouseParser.CreateTableContext tree) {
    return new CreateTableBuilder(this).build(tree);
  }

  Expression singleExpression(ClickHouseParser.SingleExpressionContext tree) {
    Expression expression = expression(tree.expression());
    return tree.identifier() == null
        ? expression
        : new Aliased(expression, name(tree.identifier()));
  }

  /** A whole expression, checked for its depth. */
  Expression expression(ClickHouseParser.ExpressionContext tree) {
    Expression expression = logical(tree);
    record Level(Expression expression, int depth) {}
    Deque<Level> open = new ArrayDeque<>();
    open.push(new Level(expression, 1));
    long nodesLeft = MAX_REPEATED_NODES + 8L * tree.getSourceInterval().length() + length(tree);
    while (!open.isEmpty()) {
      Level level = open.pop();
      if (--nodesLeft < 0) {
        throw EngineException.of(
            ErrorCode.TOO_BIG_AST,
            "%s: the expression is too big, because each nested BETWEEN or ordered aggregate"
                + " function repeats its operand; compute the operand in a subquery",
            SyntaxErrors.position(tree.getStart()));
      }
      if (level.depth() > Expression.MAX_DEPTH) {
        throw EngineException.of(
            ErrorCode.TOO_DEEP_RECURSION,
            "%s: expression nested deeper than %d levels; compute a part of it in a subquery",
            SyntaxErrors.position(tree.getStart()),
            Expression.MAX_DEPTH);
      }
      for (Expression child : level.expression().children()) {
        open.push(new Level(child, level.depth() + 1));
      }
    }
    return expression;
  }

  // Logic

  private Expression logical(ClickHouseParser.ExpressionContext tree) {
    Deque<ClickHouseParser.ExpressionContext> chain = new ArrayDeque<>();
    ClickHouseParser.ExpressionContext node = tree;
    for (var left = leftOf(node); left != null; left = leftOf(node)) {
      chain.push(node);
      node = left;
    }
    Joined joined = new Joined(leaf(node));
    while (!chain.isEmpty()) {
      ClickHouseParser.ExpressionContext next = chain.pop();
      if (next instanceof ClickHouseParser.AndExpressionContext and) {
        joined.add("and", true, logical(and.expression(1)));
      } else if (next instanceof ClickHouseParser.OrExpressionContext or) {
        joined.add("or", true, logical(or.expression(1)));
      } else {
        ClickHouseParser.TernaryExpressionContext ternary =
            (ClickHouseParser.TernaryExpressionContext) next;
        Expression then = logical(ternary.expression(1));
        Expression otherwise = logical(ternary.expression(2));
        joined.set(FunctionCall.of("if", joined.get(), then, otherwise));
      }
    }
    return joined.get();
  }

  private static ClickHouseParser.ExpressionContext leftOf(
      ClickHouseParser.ExpressionContext node) {
    if (node instanceof ClickHouseParser.AndExpressionContext and) {
      return and.expression(0);
    }
    if (node instanceof ClickHouseParser.OrExpressionContext or) {
      return or.expression(0);
    }
    return node instanceof ClickHouseParser.TernaryExpressionContext ternary
        ? ternary.expression(0)
        : null;
  }

  private Expression leaf(ClickHouseParser.ExpressionContext node) {
    if (node instanceof ClickHouseParser.LambdaContext lambda) {
      List<String> parameters =
          lambda.lambdaParameters().expressionName().stream()
              .map(name -> named(name.getStart()))
              .toList();
      return new Lambda(parameters, logical(lambda.expression()));
    }
    return value(((ClickHouseParser.ValueExpressionContext) node).value());
  }

  private Expression between(
      Expression operand,
      ClickHouseParser.BetweenValueContext between,
      Deque<ClickHouseParser.ValueContext> chain) {
    Expression low = value(between.value(1));
    Expression high =
        value(standard ? StandardPrecedence.upperBound(between.value(2), chain) : between.value(2));
    boolean inside = between.NOT() == null;
    Expression range = between(operand, low, high, inside);
    return between.MODIFIER() != null && between.MODIFIER().getText().equalsIgnoreCase("SYMMETRIC")
        ? FunctionCall.operator(inside ? "or" : "and", range, between(operand, high, low, inside))
        : range;
  }

  private static Expression between(
      Expression operand, Expression low, Expression high, boolean inside) {
    return inside
        ? FunctionCall.operator(
            "and",
            FunctionCall.operator("greaterOrEquals", operand, low),
            FunctionCall.operator("lessOrEquals", operand, high))
        : FunctionCall.operator(
            "or",
            FunctionCall.operator("less", operand, low),
            FunctionCall.operator("greater", operand, high));
  }

  /** Collects {@code a AND b AND c} into one call, as ClickHouse does for some operators. */
  private static final class Joined {
    private Expression single;
    private String function = "";
    private boolean operator;
    private List<Expression> arguments = new ArrayList<>();

    Joined(Expression first) {
      single = first;
    }

    void add(String function, boolean operator, Expression right) {
      if (!this.function.equals(function)) {
        Expression left = get();
        this.function = function;
        this.operator = operator;
        arguments = new ArrayList<>();
        arguments.add(left);
      }
      arguments.add(right);
    }

    void set(Expression expression) {
      single = expression;
      function = "";
    }

    Expression get() {
      return function.isEmpty()
          ? single
          : new FunctionCall(function, List.of(), arguments, operator);
    }
  }

  // Values

  Expression value(ClickHouseParser.ValueContext tree) {
    Deque<ClickHouseParser.ValueContext> chain = new ArrayDeque<>();
    Joined joined = new Joined(first(leftmost(tree, chain), chain));
    while (!chain.isEmpty()) {
      ClickHouseParser.ValueContext next = chain.pop();
      if (next instanceof ClickHouseParser.SignValueContext sign
          && sign.op.getText().equals("||")) {
        joined.add(standard ? StandardNodes.CONCAT : "concat", false, value(sign.value(1)));
      } else {
        joined.set(applied(joined.get(), next, chain));
      }
    }
    return joined.get();
  }

  /** The first operand of a tree. Pushes the operators that follow it onto {@code chain}. */
  static ClickHouseParser.ValueContext leftmost(
      ClickHouseParser.ValueContext tree, Deque<ClickHouseParser.ValueContext> chain) {
    ClickHouseParser.ValueContext node = tree;
    while (node.getChild(0) instanceof ClickHouseParser.ValueContext left) {
      chain.push(node);
      node = left;
    }
    return node;
  }

  private Expression first(
      ClickHouseParser.ValueContext node, Deque<ClickHouseParser.ValueContext> chain) {
    if (node instanceof ClickHouseParser.NegateValueContext negate) {
      return negated(negate.value(), chain);
    }
    if (node instanceof ClickHouseParser.PlusValueContext plus) {
      return value(plus.value());
    }
    if (node instanceof ClickHouseParser.ComplementValueContext complement) {
      return StandardNodes.operator("~", value(complement.value()));
    }
    return node instanceof ClickHouseParser.NotValueContext not
        ? FunctionCall.operator("not", value(not.value()))
        : primary(((ClickHouseParser.PrimaryValueContext) node).primary());
  }

  /** Settings in the order written; the last of two of one name counts. */
  Map<String, Literal> settings(List<ClickHouseParser.SettingContext> nodes) {
    Map<String, Literal> settings = new LinkedHashMap<>();
    for (ClickHouseParser.SettingContext node : nodes) {
      String name = name(node.identifier());
      settings.put(
          name,
          node.map() != null
              ? new StringLiteral(node.map().getText())
              : node.value() != null ? literal(node.value(), name) : new BoolLiteral(true));
    }
    return settings;
  }

  /** The same for the options of EXPLAIN. */
  Map<String, Literal> options(List<ClickHouseParser.ExplainOptionContext> nodes) {
    Map<String, Literal> options = new LinkedHashMap<>();
    for (ClickHouseParser.ExplainOptionContext node : nodes) {
      options.put(name(node.identifier()), literal(node.value(), name(node.identifier())));
    }
    return options;
  }

  private Literal literal(ClickHouseParser.ValueContext node, String setting) {
    if (!((standard ? new TreeBuilder(text, Dialect.CLICKHOUSE, bound) : this).value(node)
        instanceof Literal literal)) {
      throw SyntaxErrors.error(
          node.getStart(), "a number, a string or a bool for setting " + setting);
    }
    return literal;
  }

  /** An infix or postfix operator other than {@code ||}. The chain has those behind it. */
  private Expression applied(
      Expression left,
      ClickHouseParser.ValueContext node,
      Deque<ClickHouseParser.ValueContext> chain) {
    if (node instanceof ClickHouseParser.ComparisonValueContext comparison) {
      return compared(left, comparison, chain);
    }
    if (node instanceof ClickHouseParser.SignValueContext sign) {
      return StandardNodes.operator(sign.op.getText(), left, value(sign.value(1)));
    }
    if (node instanceof ClickHouseParser.NullTestValueContext test) {
      boolean isNull = test.NULL_TEST().getText().equalsIgnoreCase("ISNULL");
      return FunctionCall.operator(isNull ? "isNull" : "isNotNull", left);
    }
    if (node instanceof ClickHouseParser.BinaryValueContext binary) {
      Expression right = value(binary.value(1));
      String sign = binary.op.getText().toUpperCase(Locale.ROOT);
      if (binary.QUOTIENT() != null) {
        return StandardNodes.operator(sign, left, right);
      }
      return sign.equals("DIV")
          ? FunctionCall.of("intDiv", left, right)
          : FunctionCall.operator(BINARY.get(sign), left, right);
    }
    if (node instanceof ClickHouseParser.BetweenValueContext between) {
      return between(left, between, chain);
    }
    if (node instanceof ClickHouseParser.EscapeValueContext escape) {
      if (!(left instanceof FunctionCall like
          && like.name().matches(like.operator() ? "(?i)(not)?i?like" : ".* SIMILAR TO"))) {
        throw SyntaxErrors.error(escape.ESCAPE().getSymbol(), "LIKE before ESCAPE");
      }
      Expression mark = stringValue(escape.STRING().getSymbol());
      return standard
          ? FunctionCall.of(like.name(), like.arguments().get(0), like.arguments().get(1), mark)
          : StandardForms.escaped(like, mark);
    }
    if (node instanceof ClickHouseParser.ZoneValueContext zone) {
      return FunctionCall.of(
          standard ? StandardNodes.AT_ZONE : "toTimeZone", left, value(zone.value(1)));
    }
    if (node instanceof ClickHouseParser.CastValueContext cast) {
      return castOf(left, cast, "");
    }
    if (node instanceof ClickHouseParser.ElementValueContext element) {
      List<Expression> inside = element.expression().stream().map(this::logical).toList();
      if (inside.size() == 1) { // ARRAY[x] too, because a column may have that name
        return FunctionCall.operator("arrayElement", left, inside.get(0));
      }
      if (!(left instanceof Identifier word && word.name().equalsIgnoreCase("ARRAY"))) {
        throw SyntaxErrors.error(element.getStop(), "exactly one index in the square brackets");
      }
      return new FunctionCall("array", List.of(), inside, true);
    }
    if (node instanceof ClickHouseParser.SliceValueContext slice) {
      if (!standard) {
        throw SyntaxErrors.error(slice.getStop(), "exactly one index in the square brackets");
      }
      return StandardNodes.operator(
          "[:]",
          left,
          slice.first == null ? Literal.IntegerLiteral.of(1) : logical(slice.first),
          slice.last == null ? Literal.IntegerLiteral.of(-1) : logical(slice.last));
    }
    if (node instanceof ClickHouseParser.MemberValueContext member) {
      return member(left, member);
    }
    if (node instanceof ClickHouseParser.DistinctValueContext distinct) {
      Expression right = value(distinct.value(1));
      return distinct.NOT() == null
          ? FunctionCall.of("isDistinctFrom", left, right)
          : FunctionCall.operator("isNotDistinctFrom", left, right);
    }
    return StandardForms.tested(left, (ClickHouseParser.IsNullValueContext) node, standard);
  }

  /**
   * A comparison, LIKE or IN. {@code ANY (query)} ends its comparison, so the operators behind it
   * go onto {@code chain} and apply to the result.
   */
  private Expression compared(
      Expression left,
      ClickHouseParser.ComparisonValueContext node,
      Deque<ClickHouseParser.ValueContext> chain) {
    String function = BINARY.get(node.op.getText());
    if (function != null) {
      boolean quantified = StandardForms.isQuantifier(leftmost(node.value(1), new ArrayDeque<>()));
      if (quantified) {
        StandardForms.requireFewQuantifiers(node);
      }
      Expression operand = value(quantified ? leftmost(node.value(1), chain) : node.value(1));
      while (standard && !quantified && StandardPrecedence.bindsBeforeComparison(chain.peek())) {
        operand = applied(operand, chain.pop(), chain);
      }
      Expression right = operand;
      // In standard SQL, rows are compared with three-valued logic, which their extremes do not
      // tell.
      return StandardForms.quantified(
              function,
              left,
              right,
              standard
                  && left.bare() instanceof FunctionCall row
                  && row.name().matches("(?i)tuple|row"))
          .orElseGet(() -> FunctionCall.operator(function, left, right));
    }
    boolean endsInBrackets = standard && node.IN() != null;
    Expression right =
        value(endsInBrackets ? StandardPrecedence.set(node.value(1), chain) : node.value(1));
    boolean not = node.NOT() != null;
    return switch (node.op.getType()) {
      case ClickHouseParser.TILDE, ClickHouseParser.MATCH ->
          StandardNodes.operator(node.op.getText(), left, right);
      case ClickHouseParser.SIMILAR, ClickHouseParser.GLOB ->
          StandardNodes.operator(
              (not ? "NOT " : "") + (node.GLOB() != null ? "GLOB" : "SIMILAR TO"), left, right);
      case ClickHouseParser.LIKE -> FunctionCall.operator(not ? "notLike" : "like", left, right);
      case ClickHouseParser.ILIKE -> FunctionCall.operator(not ? "notILike" : "ilike", left, right);
      case ClickHouseParser.REGEXP -> {
        Expression match = FunctionCall.of("match", left, right);
        yield not ? FunctionCall.operator("not", match) : match;
      }
      default -> {
        Expression set = right instanceof Parenthesized p && isTuple(p.inner()) ? p.inner() : right;
        String local = not ? "notIn" : "in";
        String global = not ? "globalNotIn" : "globalIn";
        yield FunctionCall.operator(node.GLOBAL() == null ? local : global, left, set);
      }
    };
  }

  private static boolean isTuple(Expression expression) {
    return expression instanceof FunctionCall call
        && call.operator()
        && call.name().equals("tuple");
  }

  private Expression member(Expression left, ClickHouseParser.MemberValueContext member) {
    if (member.NUMBER() == null && member.identifier() == null) {
      if (left instanceof Identifier table) {
        return columns(Optional.of(table.name()), Optional.empty(), member.columnsModifier());
      }
      throw SyntaxErrors.error(member.getStop(), "the name of a table before '.*'");
    }
    if (member.identifier() != null) {
      return FunctionCall.of("tupleElement", left, new StringLiteral(name(member.identifier())));
    }
    // After a dot the lexer takes 1.2 for a number.
    Expression result = left;
    for (String part : member.NUMBER().getText().split("\\.", -1)) {
      if (part.isEmpty() || part.length() > 9 || !part.chars().allMatch(Character::isDigit)) {
        throw SyntaxErrors.error(member.NUMBER().getSymbol(), "the number of a tuple's element");
      }
      result =
          FunctionCall.operator("tupleElement", result, IntegerLiteral.of(Long.parseLong(part)));
    }
    return result;
  }

  /**
   * {@code -1} is a literal, so is {@code -nan}, which is nan; {@code -1::T} casts the text '-1'.
   * Further operators behind such a literal go onto {@code chain}.
   */
  private Expression negated(
      ClickHouseParser.ValueContext operand, Deque<ClickHouseParser.ValueContext> chain) {
    Deque<ClickHouseParser.ValueContext> suffixes = new ArrayDeque<>();
    Optional<Literal> literal =
        leftmost(operand, suffixes) instanceof ClickHouseParser.PrimaryValueContext first
            ? negative(first.primary())
            : Optional.empty();
    if (literal.isEmpty()) {
      return FunctionCall.operator("negate", value(operand));
    }
    Expression result = literal.get();
    if (suffixes.peek() instanceof ClickHouseParser.CastValueContext cast) {
      suffixes.pop();
      result = castOf(result, cast, "-");
    }
    suffixes.descendingIterator().forEachRemaining(chain::push);
    return result;
  }

  /** The negative of a number; empty for another primary. */
  private Optional<Literal> negative(ClickHouseParser.PrimaryContext node) {
    if (node instanceof ClickHouseParser.NumberPrimaryContext number) {
      return exact(number).isPresent()
          ? Optional.empty()
          : Optional.of(number(number.NUMBER().getSymbol(), "-"));
    }
    boolean word =
        node instanceof ClickHouseParser.FractionPrimaryContext
            || node instanceof ClickHouseParser.NamePrimaryContext;
    return word && primary(node) instanceof FloatLiteral literal
        ? Optional.of(Double.isNaN(literal.value()) ? literal : new FloatLiteral(-literal.value()))
        : Optional.empty();
  }

  private Expression castOf(
      Expression operand, ClickHouseParser.CastValueContext cast, String sign) {
    if (standard) {
      return StandardDialect.cast(
          StandardNodes.CAST, operand, type(cast.castType()), source(cast.castType()));
    }
    boolean textual =
        !(operand instanceof StringLiteral
                || operand instanceof NullLiteral
                || operand instanceof BoolLiteral)
            && constant(operand)
            && !hasPlaceholder(cast.value());
    Expression value = textual ? new StringLiteral(sign + source(cast.value())) : operand;
    return FunctionCall.of("CAST", value, typeLiteral(cast.castType()));
  }

  private static boolean hasPlaceholder(ParseTree tree) {
    Deque<ParseTree> open = new ArrayDeque<>(List.of(tree));
    while (!open.isEmpty()
        && !(open.peek().getPayload() instanceof Token token
            && (token instanceof Placeholder
                || QueryParameter.parse(token.getText()).isPresent()))) {
      ParseTree node = open.pop();
      for (int i = 0; i < node.getChildCount(); i++) {
        open.push(node.getChild(i));
      }
    }
    return !open.isEmpty();
  }

  private static boolean constant(Expression expression) {
    if (expression instanceof Literal) {
      return true;
    }
    if (expression instanceof Parenthesized p) {
      return constant(p.inner());
    }
    return expression instanceof FunctionCall call
        && call.operator()
        && (call.name().equals("tuple") || call.name().equals("array"))
        && call.arguments().stream().allMatch(TreeBuilder::constant);
  }

  // Primaries

  /** The decimal that a number is in the standard dialect. */
  private Optional<Expression> exact(ClickHouseParser.PrimaryContext number) {
    return standard ? StandardDialect.decimal(number.getText()) : Optional.empty();
  }

  private Expression primary(ClickHouseParser.PrimaryContext node) {
    if (node instanceof ClickHouseParser.NumberPrimaryContext number) {
      Literal plain = number(number.NUMBER().getSymbol(), "");
      return exact(number).orElse(plain);
    }
    if (node instanceof ClickHouseParser.StringPrimaryContext string) {
      return stringValue(string.getStart());
    }
    if (node instanceof ClickHouseParser.ViewPrimaryContext view) {
      return FunctionCall.of(
          "view", new Expression.Subquery(new QueryBuilder(this).bare(view.bareQuery()), false));
    }
    if (node instanceof ClickHouseParser.NullPrimaryContext) {
      return new NullLiteral();
    }
    if (node instanceof ClickHouseParser.BoolPrimaryContext bool) {
      return new BoolLiteral(bool.TRUE() != null);
    }
    if (node instanceof ClickHouseParser.CasePrimaryContext choice) {
      return choice(choice);
    }
    if (node instanceof ClickHouseParser.CastPrimaryContext cast) {
      boolean isTry = cast.CAST().getText().equalsIgnoreCase("TRY_CAST");
      if (standard && cast.dataType() != null) {
        return StandardDialect.cast(
            isTry ? StandardNodes.TRY_CAST : StandardNodes.CAST,
            logical(cast.expression(0)),
            type(cast.dataType()),
            source(cast.dataType()));
      } else if (isTry) {
        throw SyntaxErrors.error(cast.getStop(), "AS and a type in TRY_CAST");
      }
      Expression target =
          cast.dataType() == null ? logical(cast.expression(1)) : typeLiteral(cast.dataType());
      return FunctionCall.of("CAST", logical(cast.expression(0)), target);
    }
    if (node instanceof ClickHouseParser.ExtractPrimaryContext extract) {
      Token unit = extract.identifier().getStart();
      Expression time = logical(extract.expression());
      return standard
          ? FunctionCall.of(StandardNodes.EXTRACT, new StringLiteral(named(unit)), time)
          : StandardForms.extracted(unit, time);
    }
    if (node instanceof ClickHouseParser.SubstringPrimaryContext substring) {
      return new FunctionCall(
          "substring",
          List.of(),
          substring.expression().stream().map(this::logical).toList(),
          false);
    }
    if (node instanceof ClickHouseParser.TrimPrimaryContext trim) {
      String function =
          switch (trim.kind == null ? ClickHouseParser.BOTH : trim.kind.getType()) {
            case ClickHouseParser.BOTH -> "trimBoth";
            case ClickHouseParser.LEADING -> "trimLeft";
            default -> "trimRight";
          };
      return trim.expression().size() == 1 || trim.comma != null
          ? new FunctionCall(
              function, List.of(), trim.expression().stream().map(this::logical).toList(), false)
          : FunctionCall.of(function, logical(trim.expression(1)), logical(trim.expression(0)));
    }
    if (node instanceof ClickHouseParser.TimePrimaryContext time) {
      String written = string(time.STRING().getSymbol());
      return standard ? StandardDialect.time(written, "TIME") : StandardForms.time(written);
    }
    if (node instanceof ClickHouseParser.IntervalPrimaryContext interval) {
      String[] units = interval.unit.getText().toUpperCase(Locale.ROOT).split(" TO ");
      Expression amount = value(interval.value());
      return units.length == 2 && amount instanceof StringLiteral text
          ? StandardDialect.interval(text.value(), List.of(units))
          : FunctionCall.of("toInterval" + unit(interval.unit).text(), amount);
    }
    if (node instanceof ClickHouseParser.IntervalTextPrimaryContext interval) {
      Token text = interval.getStop();
      return standard ? StandardDialect.interval(string(text), List.of()) : intervals(text);
    }
    if (node instanceof ClickHouseParser.DatePrimaryContext date) {
      StringLiteral written = new StringLiteral(string(date.STRING().getSymbol()));
      return standard
          ? StandardDialect.time(written.value(), date.getStart().getText())
          : FunctionCall.of(date.DATE() != null ? "toDate" : "toDateTime", written);
    }
    if (node instanceof ClickHouseParser.TuplePrimaryContext tuple) {
      return tuple(tuple);
    }
    if (node instanceof ClickHouseParser.ArrayPrimaryContext array) {
      return new FunctionCall("array", List.of(), arguments(array.arguments()), true);
    }
    if (node instanceof ClickHouseParser.CallPrimaryContext call) {
      if (call.sortedBy() == null && call.callSuffix().within == null) {
        return suffixed(call(call), call.callSuffix());
      }
      if (call.parametric != null) {
        throw UnservedWords.error("an order for a function with parameters", call.parametric);
      }
      return ordered(
          call.getStart(), arguments(call.first), false, call.sortedBy(), call.callSuffix());
    }
    if (node instanceof ClickHouseParser.NamePrimaryContext name) {
      return named(name);
    }
    if (node instanceof ClickHouseParser.SubqueryPrimaryContext subquery) {
      return new Subquery(new QueryBuilder(this).subquery(subquery), false);
    }
    if (node instanceof ClickHouseParser.ExistsPrimaryContext exists) {
      return new Subquery(new QueryBuilder(this).union(exists.selectUnion()), true);
    }
    if (node instanceof ClickHouseParser.DistinctCallPrimaryContext call) {
      List<Expression> arguments = call.direction().stream().map(this::withoutDirection).toList();
      if (call.sortedBy() != null || call.callSuffix().within != null) {
        return ordered(call.getStart(), arguments, true, call.sortedBy(), call.callSuffix());
      }
      // As ClickHouse's parser has it: count(DISTINCT x) is countDistinct(x).
      String function = named(call.functionName().getStart()) + "Distinct";
      return suffixed(new FunctionCall(function, List.of(), arguments, false), call.callSuffix());
    }
    if (node instanceof ClickHouseParser.QueryCallPrimaryContext call) {
      return FunctionCall.of(
          call.getStart().getText(),
          new Subquery(new QueryBuilder(this).bare(call.bareQuery()), false));
    }
    if (node instanceof ClickHouseParser.FractionPrimaryContext fraction) {
      if (!fraction.NUMBER().getText().matches("[0-9]+([eE][+-]?[0-9]+)?")) {
        throw SyntaxErrors.error(fraction.getStop(), "the digits of a fraction");
      }
      return exact(fraction).orElse(new FloatLiteral(Double.parseDouble(fraction.getText())));
    }
    if (node instanceof ClickHouseParser.MatchingColumnsPrimaryContext columns) {
      return columns(
          Optional.empty(),
          Optional.of(string(columns.STRING().getSymbol())),
          columns.columnsModifier());
    }
    ClickHouseParser.AsteriskPrimaryContext all = (ClickHouseParser.AsteriskPrimaryContext) node;
    return all.columnsModifier().isEmpty()
        ? new Asterisk()
        : columns(Optional.empty(), Optional.empty(), all.columnsModifier());
  }

  /** A string, or the parameter that stands in its place. */
  Expression stringValue(Token token) {
    return token instanceof Placeholder placeholder
        ? bound.apply(placeholder)
        : QueryParameter.parse(token.getText())
            .map(QueryParameter::expression)
            .orElseGet(() -> new StringLiteral(string(token)));
  }

  private Expression suffixed(Expression call, ClickHouseParser.CallSuffixContext suffix) {
    Optional<Expression> filter = Optional.ofNullable(suffix.expression()).map(this::logical);
    return new WindowBuilder(this)
        .over(StandardForms.aggregate(call, suffix, filter, isStandard()), suffix.over());
  }

  /** A call with WITHIN GROUP, or with an ORDER BY {@code inside} its brackets. */
  private Expression ordered(
      Token name,
      List<Expression> arguments,
      boolean distinct,
      ClickHouseParser.SortedByContext inside,
      ClickHouseParser.CallSuffixContext suffix) {
    StandardForms.require(suffix.within, "WITHIN", "WITHIN GROUP");
    if (inside != null && suffix.within != null) {
      throw SyntaxErrors.error(suffix.within, "ORDER BY once");
    }
    List<Window.Order> order =
        (inside != null ? inside : suffix.sortedBy())
            .orderElement().stream().map(new WindowBuilder(this)::order).toList();
    return new OrderedAggregates(
            name, arguments, distinct, order, standard, call -> suffixed(call, suffix))
        .expression(inside == null);
  }

  private Columns columns(
      Optional<String> qualifier,
      Optional<String> matching,
      List<ClickHouseParser.ColumnsModifierContext> modifiers) {
    List<Aliased> replaced = new ArrayList<>();
    List<String> exceptMatching = new ArrayList<>();
    List<Expression> applied = new ArrayList<>();
    for (ClickHouseParser.ColumnsModifierContext modifier : modifiers) {
      if (modifier instanceof ClickHouseParser.ExceptColumnsContext except
          && except.STRING() != null) {
        exceptMatching.add(string(except.STRING().getSymbol()));
      } else if (modifier instanceof ClickHouseParser.ApplyColumnsContext apply) {
        applied.add(applied(apply));
      } else if (modifier instanceof ClickHouseParser.ReplaceColumnsContext replace) {
        if (!applied.isEmpty()) {
          throw UnservedWords.error("REPLACE after APPLY", replace.getStart());
        }
        for (int i = 0; i < replace.expression().size(); i++) {
          replaced.add(new Aliased(logical(replace.expression(i)), name(replace.identifier(i))));
        }
      }
    }
    return new Columns(qualifier, matching, excepted(modifiers), replaced, exceptMatching, applied);
  }

  private Expression applied(ClickHouseParser.ApplyColumnsContext node) {
    Expression function;
    if (node.expression() != null) {
      function = logical(node.expression()).bare();
    } else {
      String name = named(node.functionName().getStart());
      function =
          node.open == null
              ? Identifier.of(name)
              : new FunctionCall(name, List.of(), arguments(node.arguments()), false);
    }
    if (node.expressionName() != null) {
      function = new Lambda(List.of(named(node.expressionName().getStart())), function);
    }
    boolean fits =
        function instanceof Lambda lambda && lambda.parameters().size() == 1
            || function instanceof Identifier name && name.parts().size() == 1
            || function instanceof FunctionCall call && !call.operator();
    if (!fits) {
      throw SyntaxErrors.error(
          node.getStop(), "a function, or a lambda with one parameter, after APPLY");
    }
    return function;
  }

  static List<String> excepted(List<ClickHouseParser.ColumnsModifierContext> modifiers) {
    List<String> names = new ArrayList<>();
    for (ClickHouseParser.ColumnsModifierContext modifier : modifiers) {
      if (modifier instanceof ClickHouseParser.ExceptColumnsContext except) {
        except.identifier().forEach(name -> names.add(name(name)));
      }
    }
    return names;
  }

  static List<String> parts(ClickHouseParser.CompoundNameContext node) {
    List<String> parts = new ArrayList<>();
    parts.add(named(node.getStart()));
    for (ClickHouseParser.NameStepContext step : node.nameStep()) {
      String name = name(step.identifier());
      parts.add(step.mark == null ? name : step.mark.getText() + Identifiers.backQuote(name));
      int levels = step.levels.size();
      if (levels > 0) {
        parts.add(":`" + "Array(".repeat(levels) + "JSON" + ")".repeat(levels) + "`");
      }
    }
    return parts;
  }

  /** In the standard dialect, inf and nan are numbers only where no column has the name. */
  private Expression named(ClickHouseParser.NamePrimaryContext node) {
    Identifier name = new Identifier(parts(node.compoundName()));
    return standard || node.getStart().getType() != ClickHouseParser.ID
        ? name
        : StandardNames.number(name).orElse(name);
  }

  private Expression tuple(ClickHouseParser.TuplePrimaryContext node) {
    List<Expression> elements = arguments(node.arguments());
    if (node.moreOperands() != null) {
      if (elements.isEmpty()) {
        throw SyntaxErrors.error(node.moreOperands().getStart(), "a query");
      }
      return elements.get(0);
    }
    boolean commaAtEnd = ",".equals(node.getChild(node.getChildCount() - 2).getText());
    if (elements.size() == 1 && !commaAtEnd) {
      Expression inner = elements.get(0);
      return inner instanceof Parenthesized ? inner : new Parenthesized(inner);
    }
    if (elements.isEmpty() && commaAtEnd) {
      throw SyntaxErrors.error(node.getStop(), "an expression");
    }
    return new FunctionCall("tuple", List.of(), elements, true);
  }

  private Expression choice(ClickHouseParser.CasePrimaryContext node) {
    List<Expression> arguments = new ArrayList<>();
    node.expression().forEach(e -> arguments.add(logical(e)));
    if (node.ELSE() == null) {
      arguments.add(new NullLiteral());
    }
    boolean ofValue = node.getChild(1) instanceof ClickHouseParser.ExpressionContext;
    return new FunctionCall(
        ofValue ? "caseWithExpression" : "multiIf", List.of(), arguments, false);
  }

  private Expression call(ClickHouseParser.CallPrimaryContext node) {
    String name = named(node.functionName().getStart());
    String lower = name.toLowerCase(Locale.ROOT);
    List<Expression> first = arguments(node.first);
    if (node.placing() != null) {
      if (!lower.equals("overlay") || first.size() != 1 || node.parametric != null) {
        throw SyntaxErrors.error(node.placing().getStart(), "PLACING in OVERLAY only");
      }
      List<Expression> all = new ArrayList<>(first);
      node.placing().expression().forEach(one -> all.add(logical(one)));
      return new FunctionCall("overlay", List.of(), all, false);
    }
    // Two pairs of brackets: parameters, then arguments. The first pair may be empty.
    if (node.parametric != null) {
      String function = node.DISTINCT() == null ? name : name + "Distinct";
      return new FunctionCall(function, first, arguments(node.second), false);
    }
    return rewritten(name, lower, first);
  }

  /** What ClickHouse's parser makes of some functions with a syntax of their own. */
  private static Expression rewritten(String name, String lower, List<Expression> arguments) {
    int count = arguments.size();
    switch (lower) {
      case "position" -> {
        if (count == 1
            && arguments.get(0) instanceof FunctionCall in
            && in.operator()
            && in.name().equals("in")) {
          return FunctionCall.of("position", in.arguments().get(1), in.arguments().get(0));
        }
      }
      case "datediff", "date_diff", "timestampdiff", "timestamp_diff" -> {
        Optional<IntervalType.Unit> unit =
            count >= 3 ? bareUnit(arguments.get(0)) : Optional.empty();
        if (count >= 3) {
          List<Expression> named = new ArrayList<>(arguments);
          unit.ifPresent(
              word -> named.set(0, new StringLiteral(word.text().toLowerCase(Locale.ROOT))));
          return new FunctionCall("dateDiff", List.of(), named, false);
        }
      }
      case "dateadd", "date_add", "timestampadd", "timestamp_add" -> {
        return shifted("plus", name, arguments);
      }
      case "ltrim" -> {
        return new FunctionCall("trimLeft", List.of(), arguments, false);
      }
      case "rtrim" -> {
        return new FunctionCall("trimRight", List.of(), arguments, false);
      }
      case "datesub", "date_sub", "timestampsub", "timestamp_sub" -> {
        return shifted("minus", name, arguments);
      }
      default -> {}
    }
    return new FunctionCall(name, List.of(), arguments, false);
  }

  private static Expression shifted(String function, String name, List<Expression> arguments) {
    if (arguments.size() == 2) {
      return FunctionCall.of(function, arguments.get(0), arguments.get(1));
    }
    Optional<IntervalType.Unit> unit =
        arguments.size() == 3 ? bareUnit(arguments.get(0)) : Optional.empty();
    return unit.<Expression>map(
            u ->
                FunctionCall.of(
                    function,
                    arguments.get(2),
                    FunctionCall.of("toInterval" + u.text(), arguments.get(1))))
        .orElseGet(() -> new FunctionCall(name, List.of(), arguments, false));
  }

  private static Optional<IntervalType.Unit> bareUnit(Expression expression) {
    return expression instanceof Identifier identifier && identifier.parts().size() == 1
        ? unitNamed(identifier.name())
        : Optional.empty();
  }

  private static Optional<IntervalType.Unit> unitNamed(String name) {
    for (IntervalType.Unit unit : IntervalType.Unit.values()) {
      if (name.equalsIgnoreCase(unit.text()) || name.equalsIgnoreCase(unit.text() + "s")) {
        return Optional.of(unit);
      }
    }
    return Optional.empty();
  }

  private static IntervalType.Unit unit(Token word) {
    return unitNamed(word.getText()).orElseThrow(() -> SyntaxErrors.error(word, "a unit, as DAY"));
  }

  private static Expression intervals(Token token) {
    String[] words = string(token).trim().split("\\s+", -1);
    List<Expression> intervals = new ArrayList<>();
    for (int i = 0; i + 1 < words.length; i += 2) {
      Optional<IntervalType.Unit> unit = unitNamed(words[i + 1]);
      boolean number = words[i].matches("[+-]?[0-9]{1,18}");
      if (unit.isEmpty() || !number) {
        throw SyntaxErrors.error(token, "numbers and units, as '1 day 2 hours'");
      }
      intervals.add(
          FunctionCall.of(
              "toInterval" + unit.get().text(), IntegerLiteral.of(Long.parseLong(words[i]))));
    }
    if (intervals.isEmpty() || words.length % 2 != 0) {
      throw SyntaxErrors.error(token, "numbers and units, as '1 day 2 hours'");
    }
    return intervals.size() == 1
        ? intervals.get(0)
        : new FunctionCall("tuple", List.of(), intervals, true);
  }

  /** Arguments, none of which may have a direction. */
  List<Expression> arguments(ClickHouseParser.ArgumentsContext list) {
    List<Expression> arguments = new ArrayList<>();
    if (list != null) {
      list.direction().forEach(d -> arguments.add(withoutDirection(d)));
      ClickHouseParser.MoreOperandsContext more =
          list.getParent().getRuleContext(ClickHouseParser.MoreOperandsContext.class, 0);
      if (more != null && more.getStart().getTokenIndex() > list.getStop().getTokenIndex()) {
        return List.of(new Subquery(new QueryBuilder(this).continued(arguments, more), false));
      }
    }
    return list != null && list.getParent() instanceof ClickHouseParser.CallPrimaryContext
        ? StandardForms.withWholeLambda(arguments)
        : arguments;
  }

  Expression withoutDirection(ClickHouseParser.DirectionContext node) {
    if (node.ASC() != null || node.DESC() != null) {
      throw SyntaxErrors.error(
          node.getStop(), "no direction; ASC and DESC belong to elements of ORDER BY");
    }
    return aliased(node);
  }

  Expression aliased(ClickHouseParser.DirectionContext node) {
    Expression expression = logical(node.expression());
    return node.identifier() == null
        ? expression
        : new Aliased(expression, name(node.identifier()));
  }

  // Words

  static String name(ClickHouseParser.IdentifierContext node) {
    return named(node.getStart());
  }

  /** The name that a word or a quoted name is. */
  static String named(Token token) {
    return token.getType() == ClickHouseParser.QUOTED_ID && !token.getText().startsWith("{")
        ? Quoted.value(token.getText())
        : token.getText();
  }

  static String string(Token token) {
    if (token instanceof Placeholder placeholder) {
      throw placeholder.misplaced();
    }
    String literal = token.getText();
    if (literal.startsWith("{")) {
      throw QueryParameter.parse(literal).orElseThrow().unset();
    }
    return switch (token.getType()) {
      case ClickHouseParser.HEX_STRING ->
          Quoted.hexValue(literal.substring(2, literal.length() - 1));
      case ClickHouseParser.BIN_STRING ->
          Quoted.binValue(literal.substring(2, literal.length() - 1));
      default -> literal.startsWith("$") ? DollarQuotes.value(literal) : Quoted.value(literal);
    };
  }

  static Literal number(Token token, String sign) {
    String digits = token.getText().replace("_", "").toLowerCase(Locale.ROOT);
    BigInteger whole;
    if (digits.startsWith("0x")) {
      whole = new BigInteger(digits.substring(2), 16);
    } else if (digits.startsWith("0b")) {
      whole = new BigInteger(digits.substring(2), 2);
    } else if (digits.chars().allMatch(Character::isDigit) && digits.length() <= 25) {
      whole = new BigInteger(digits);
    } else {
      return new FloatLiteral(Double.parseDouble(sign + digits));
    }
    BigInteger value = sign.isEmpty() ? whole : whole.negate();
    return IntegerLiteral.fits(value)
        ? new IntegerLiteral(value)
        : new FloatLiteral(value.doubleValue());
  }

  DataType type(ParserRuleContext node) {
    TerminalNode zone = node.getToken(ClickHouseParser.TIME_ZONE, 0);
    String written = source(node);
    int dimensions = standard ? StandardDialect.dimensions(written) : 0;
    String name =
        zone != null
            ? StandardForms.timestamp(node, zone)
            : dimensions > 0 ? StandardDialect.elementName(written) : written;
    DataType type = TypeParser.parse(standard ? StandardDialect.typeName(name) : name);
    return StandardDialect.arrayOf(type, dimensions);
  }

  private StringLiteral typeLiteral(ParserRuleContext node) {
    return new StringLiteral(type(node).text());
  }

  /** The text a node was made from, as written. */
  String source(ParserRuleContext node) {
    if (hasPlaceholder(node)) {
      throw SyntaxErrors.error(node.getStart(), "text without a query parameter in this place");
    }
    int start = node.getStart().getStartIndex();
    int from = singleChars ? start : text.offsetByCodePoints(0, start);
    int to = singleChars ? from + length(node) : text.offsetByCodePoints(from, length(node));
    return text.substring(from, to);
  }

  private static int length(ParserRuleContext node) {
    return node.getStop().getStopIndex() + 1 - node.getStart().getStartIndex();
  }
}
