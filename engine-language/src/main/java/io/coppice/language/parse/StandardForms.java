package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.rewrite.TimeFields;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.LikePatterns;
import io.coppice.language.type.DataType.DateTime64Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.TerminalNode;

/** Forms of SQL that the parser turns into calls of functions, as ClickHouse's does. Stateless. */
final class StandardForms {
  private static final int MAX_NESTED_QUANTIFIERS = 6;

  private static final Pattern TIMESTAMP = Pattern.compile("(?i)TIMESTAMP(?:\\(([0-9])\\))?");
  private static final Set<String> FIRST_OR_LAST =
      Set.of("any", "anylast", "any_value", "first_value", "last_value");

  private static final Set<String> KEEPING_NULLS =
      Set.of("lag", "lead", "laginframe", "leadinframe", "nth_value");

  private StandardForms() {}

  /** {@code EXTRACT(unit FROM time)}. */
  static Expression extracted(Token unit, Expression time) {
    return TimeFields.of(TreeBuilder.named(unit), time)
        .orElseThrow(
            () -> SyntaxErrors.error(unit, "a unit, such as YEAR, DAY, DOW, SECOND or EPOCH"));
  }

  /** {@code TIME 'text'}, with as many digits of a second as it has. */
  static Expression time(String text) {
    int digits = text.contains(".") ? text.length() - text.indexOf('.') - 1 : 0;
    return FunctionCall.of(
        "CAST",
        new Literal.StringLiteral(text),
        new Literal.StringLiteral(digits == 0 ? "Time" : "Time64(" + digits + ")"));
  }

  /** The type for TIMESTAMP WITH or WITHOUT TIME ZONE. */
  static String timestamp(ParserRuleContext type, TerminalNode zone) {
    String written = type.getText().substring(0, type.getText().lastIndexOf(zone.getText()));
    boolean local = zone.getText().toUpperCase(Locale.ROOT).startsWith("WITHOUT");
    if (local && written.matches("(?i)TIME(\\(\\d\\))?")) {
      return "Time64" + (written.endsWith(")") ? written.substring("TIME".length()) : "(6)");
    }
    Matcher precision = TIMESTAMP.matcher(written);
    if (!precision.matches()) {
      throw UnservedWords.error(written + " " + zone.getText(), type.getStart());
    }
    return "DateTime64("
        + Objects.requireNonNullElse(precision.group(1), "6")
        + (local ? ", '" + DateTime64Type.NO_ZONE + "')" : ")");
  }

  /** A LIKE with ESCAPE. A literal pattern gets backslashes instead, so that indexes can use it. */
  static Expression escaped(FunctionCall like, Expression escape) {
    Expression subject = like.arguments().get(0);
    Expression pattern = like.arguments().get(1);
    if (pattern instanceof Literal.StringLiteral text
        && escape instanceof Literal.StringLiteral mark) {
      byte[] plain = LikePatterns.withBackslashes(text.bytes(), LikePatterns.escape(mark.bytes()));
      return FunctionCall.operator(
          like.name(), subject, new Literal.StringLiteral(ByteText.of(plain)));
    }
    return FunctionCall.of(like.name(), subject, pattern, escape);
  }

  /** Whether an operand is {@code ALL}, {@code ANY} or {@code SOME} with a query. */
  static boolean isQuantifier(ClickHouseParser.ValueContext operand) {
    return operand.getChild(0) instanceof ClickHouseParser.QueryCallPrimaryContext call
        && call.getStart().getText().matches("(?i)ALL|ANY|SOME");
  }

  /** Each level of such comparisons repeats the queries inside it. */
  static void requireFewQuantifiers(ParserRuleContext comparison) {
    long depth =
        Stream.iterate(comparison, Objects::nonNull, ParserRuleContext::getParent)
            .filter(
                node ->
                    node instanceof ClickHouseParser.ValueContext operand
                        && isQuantifier(operand)
                        && !isIn(operand))
            .count();
    if (depth >= MAX_NESTED_QUANTIFIERS) {
      throw EngineException.of(
          ErrorCode.TOO_BIG_AST,
          "%s: more than %d levels of ANY and ALL; nest fewer of these comparisons",
          SyntaxErrors.position(comparison.getStart()),
          MAX_NESTED_QUANTIFIERS);
    }
  }

  /** Whether a quantifier and the operator before it mean IN or NOT IN. */
  private static boolean isIn(ClickHouseParser.ValueContext quantifier) {
    return quantifier.getParent().getChild(1) instanceof TerminalNode operator
        && isIn(operator.getText(), quantifier.getStart().getText());
  }

  static boolean isIn(String operator, String quantifier) {
    return (operator + quantifier).matches("(?i)==?(ANY|SOME)|(!=|<>)ALL");
  }

  /**
   * A comparison with ALL, ANY or SOME rows of a query; empty if it is another.
   *
   * @param onlyIn whether only the forms that mean IN or NOT IN are rewritten
   */
  static Optional<Expression> quantified(
      String comparison, Expression left, Expression right, boolean onlyIn) {
    if (!(right instanceof FunctionCall call
        && call.name().matches("(?i)ALL|ANY|SOME")
        && call.arguments().size() == 1
        && call.arguments().get(0) instanceof Subquery rows
        && !rows.exists())) {
      return Optional.empty();
    }
    boolean all = call.name().equalsIgnoreCase("ALL");
    if (comparison.equals(all ? "notEquals" : "equals")) {
      return Optional.of(FunctionCall.operator(all ? "notIn" : "in", left, rows));
    }
    List<String> extremes =
        switch (comparison) {
          case "equals", "notEquals" -> List.of("min", "max");
          case "less", "lessOrEquals" -> List.of(all ? "min" : "max");
          case "greater", "greaterOrEquals" -> List.of(all ? "max" : "min");
          default -> List.of();
        };
    if (extremes.isEmpty() || onlyIn) {
      return Optional.empty();
    }
    Subquery summary = summary(rows, extremes, all);
    String each = all ? "and" : "or";
    Expression test = FunctionCall.operator(comparison, left, element(summary, 1));
    if (all || extremes.size() > 1) {
      test =
          FunctionCall.operator(
              each, test, FunctionCall.operator(comparison, left, element(summary, 2)));
    }
    test = FunctionCall.operator(each, test, element(summary, 3));
    return Optional.of(FunctionCall.operator(all ? "or" : "and", test, element(summary, 4)));
  }

  /**
   * Four values of a query: the first extreme, a NaN or else the last extreme, a truth value that
   * is NULL if it has a NULL, and one that decides the comparison if it has no rows.
   */
  private static Subquery summary(Subquery rows, List<String> extremes, boolean all) {
    Expression value = new Expression.Asterisk();
    Expression isNan = FunctionCall.of("notEquals", value, value);
    Expression hasNull = FunctionCall.of("max", FunctionCall.of("isNull", value));
    return new Subquery(
        Select.of(
            List.of(
                FunctionCall.of(extremes.get(0), value),
                FunctionCall.of(
                    "if",
                    FunctionCall.of("max", isNan),
                    FunctionCall.of("anyIf", value, isNan),
                    FunctionCall.of(extremes.get(extremes.size() - 1), value)),
                FunctionCall.of(
                    "if",
                    hasNull,
                    new Literal.NullLiteral(),
                    Literal.IntegerLiteral.of(all ? 1 : 0)),
                FunctionCall.operator(
                    all ? "equals" : "notEquals",
                    FunctionCall.of("count"),
                    Literal.IntegerLiteral.of(0))),
            new Select.Source.Subquery((Query.Body) rows.body(), Optional.empty())),
        false);
  }

  private static Expression element(Subquery row, int place) {
    return FunctionCall.of("tupleElement", row, Literal.IntegerLiteral.of(place));
  }

  /** {@code IS [NOT] NULL}, TRUE, FALSE or UNKNOWN. */
  static Expression tested(
      Expression value, ClickHouseParser.IsNullValueContext node, boolean standard) {
    boolean not = node.NOT() != null;
    if (node.TRUE() != null || node.FALSE() != null) {
      Literal truth = new Literal.BoolLiteral(node.TRUE() != null);
      Expression tested = standard ? FunctionCall.of(StandardNodes.TRUTH, value) : value;
      return not
          ? FunctionCall.of("isDistinctFrom", tested, truth)
          : FunctionCall.operator("isNotDistinctFrom", tested, truth);
    }
    if (node.unknown != null) {
      require(node.unknown, "UNKNOWN", "NULL, TRUE, FALSE or UNKNOWN");
    }
    return FunctionCall.operator(not ? "isNotNull" : "isNull", value);
  }

  /** Fails unless a word that the grammar takes as any name matches a pattern. */
  static void require(Token word, String pattern, String expected) {
    if (word != null && !word.getText().toUpperCase(Locale.ROOT).matches(pattern)) {
      throw SyntaxErrors.error(word, expected);
    }
  }

  /** A call with its FILTER, and its RESPECT NULLS or IGNORE NULLS. */
  static Expression aggregate(
      Expression written,
      ClickHouseParser.CallSuffixContext suffix,
      Optional<Expression> filter,
      boolean standard) {
    require(suffix.filter, "FILTER", "FILTER");
    require(suffix.nulls, "RESPECT|IGNORE", "RESPECT NULLS or IGNORE NULLS");
    if (suffix.filter == null && suffix.nulls == null) {
      return written;
    }
    FunctionCall call = (FunctionCall) written;
    String name = call.name();
    if (suffix.nulls != null) {
      String lower = name.toLowerCase(Locale.ROOT);
      boolean respects = suffix.nulls.getText().equalsIgnoreCase("RESPECT");
      if (respects && FIRST_OR_LAST.contains(lower) && filter.isEmpty()) {
        name = (lower.equals("anylast") ? "anyLast" : lower) + "_respect_nulls";
      } else if (standard
          && !respects
          && lower.matches("first_value|last_value")
          && call.arguments().size() == 1) {
        // Unlike the standard's functions, these skip NULL.
        Expression value = FunctionCall.of("toNullable", call.arguments().get(0));
        call = FunctionCall.of(lower.equals("first_value") ? "any" : "anyLast", value);
        name = call.name();
      } else if (standard && !respects && lower.matches("lag|lead|nth_value")) {
        name = lower + "_ignore_nulls";
      } else if (respects != KEEPING_NULLS.contains(lower)
          || (standard && lower.matches("first_value|last_value"))) { // these then keep NULLs
        throw UnservedWords.error(
            (respects ? "RESPECT" : "IGNORE") + " NULLS with " + name, suffix.nulls);
      }
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    if (filter.isPresent()) {
      if (name.equalsIgnoreCase("count")) {
        arguments.removeIf(Expression.Asterisk.class::isInstance);
      }
      arguments.add(filter.get());
      name += "If";
    }
    return new FunctionCall(name, call.parameters(), arguments, false);
  }

  /** The arguments of a call, of which {@code a, b -> body} at the beginning is one lambda. */
  static List<Expression> withWholeLambda(List<Expression> arguments) {
    List<String> names = new ArrayList<>();
    for (Expression argument : arguments) {
      if (argument instanceof Lambda last && last.parameters().size() == 1 && !names.isEmpty()) {
        names.addAll(last.parameters());
        List<Expression> joined = new ArrayList<>(List.of(new Lambda(names, last.body())));
        joined.addAll(arguments.subList(names.size(), arguments.size()));
        return joined;
      }
      if (!(argument instanceof Identifier name && name.parts().size() == 1)) {
        break;
      }
      names.add(name.name());
    }
    return arguments;
  }
}
