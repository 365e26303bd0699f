package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** One IN or NOT IN. It is NULL if no member is equal and the value or a member is NULL. */
final class InBinder {
  private static final Set<String> NAMES = Set.of("in", "notIn", "globalIn", "globalNotIn");

  private final Binding binding;
  private final Calls calls;
  private final Comparisons comparisons;
  private final ExpressionBinder expressions;
  private final FunctionCall call;

  InBinder(Binding binding, ExpressionBinder expressions, FunctionCall call) {
    this.binding = binding;
    this.calls = binding.calls;
    this.comparisons = binding.comparisons;
    this.expressions = expressions;
    this.call = call;
  }

  static boolean isIn(FunctionCall call) {
    return NAMES.contains(call.name()) && call.arguments().size() == 2;
  }

  /**
   * @param filters whether NULL is as good as false
   */
  Value bind(boolean filters) {
    boolean negated = call.name().endsWith("otIn");
    Expression left = call.arguments().get(0);
    Expression right = call.arguments().get(1);
    List<Value> row = expressions.bindAll(ExpressionBinder.row(left).orElse(List.of(left)));
    if (right.bare() instanceof Expression.Subquery query && !query.exists()) {
      return inQuery(row, expressions.query(query), filters, negated);
    }
    return negatedIf(negated, inList(row, right));
  }

  private Value negatedIf(boolean negated, Value found) {
    return negated ? comparisons.not(found) : found;
  }

  private Value inList(List<Value> row, Expression right) {
    boolean isList =
        right.bare() instanceof FunctionCall list
            && (list.name().equals("tuple") || list.name().equals("array"));
    List<Expression> members = isList ? right.bare().children() : List.of(right);
    if (members.isEmpty()) {
      return Value.constant(new Literal.BoolLiteral(false), PlainType.BOOL);
    }
    if (row.size() == 1) {
      return comparisons.in(row.get(0), expressions.bindAll(members));
    }
    List<Expression> rows =
        ExpressionBinder.row(members.get(0)).isPresent() ? members : List.of(right);
    return comparisons.chain(
        "or",
        rows.stream()
            .map(
                one ->
                    comparisons.rows(
                        "equals",
                        row,
                        expressions.bindAll(ExpressionBinder.row(one).orElse(List.of(one)))))
            .toList());
  }

  /** An interval is compared by its length. */
  private Value measured(Value value, Value other) {
    return Intervals.isOne(value.type()) || Intervals.isOne(other.type())
        ? comparisons.length("IN", value, other)
        : value;
  }

  private Value inQuery(List<Value> given, BoundQuery written, boolean filters, boolean negated) {
    Refusals.requireCount("the query behind IN", written.fields().size(), given.size());
    List<Value> row = new ArrayList<>();
    List<DataType> types = new ArrayList<>();
    for (Value one : given) {
      Value left = measured(one, written.values().get(row.size()));
      Value right = measured(written.values().get(row.size()), one);
      Value value = comparisons.typed(left, right.type());
      Value member = comparisons.typed(right, left.type());
      DataType common = binding.conversions.common(List.of(value, member));
      boolean alike = value.type().isInteger() && member.type().isInteger();
      DataType type =
          common == PlainType.NOTHING
              ? PlainType.INT32
              : comparisons
                  .comparedAs(value.type(), member.type())
                  .filter(DataType::isDecimal)
                  .orElse(common);
      types.add(alike ? member.type() : type);
      row.add(alike ? value : binding.conversions.exact(binding.conversions.to(value, type)));
    }
    BoundQuery query =
        written.converted(
            binding,
            (i, member) -> binding.conversions.to(measured(member, given.get(i)), types.get(i)));
    boolean anyNull =
        Stream.concat(row.stream(), query.values().stream()).anyMatch(Value::nullable);
    Value subject = row.size() == 1 ? row.get(0) : calls.call("tuple", row);
    Value found =
        Comparisons.member(
            call.name().startsWith("global") ? "globalIn" : "in",
            subject,
            new Expression.Subquery(query.body(binding), false));
    if (!anyNull) {
      return negatedIf(negated, found);
    }
    if (row.size() > 1) {
      if (!filters || negated) {
        return negatedIf(negated, quantified("equals", false, row, query));
      }
      // In a tuple, ClickHouse takes NULL for equal to NULL.
      return comparisons.chain(
          "and",
          Stream.concat(
                  row.stream().filter(Value::nullable).map(one -> calls.test("isNotNull", one)),
                  Stream.of(found))
              .toList());
    }
    if (filters && !negated) {
      return found;
    }
    Value member = calls.call("ifNull", found, Value.of(0));
    Value unknown = isUnknown(subject, query);
    // As an operand of AND, the test for a member can become a join.
    return filters
        ? calls.test("and", calls.test("not", member), calls.test("not", unknown))
        : negatedIf(
            negated, calls.test("or", member, calls.call("if", unknown, Value.NULL, Value.of(0))));
  }

  /**
   * The comparison of a row with ANY or ALL rows of a query. It is NULL if none decides it and one
   * is unknown.
   */
  Value quantified(String comparison, boolean all, List<Value> row, BoundQuery query) {
    Refusals.requireCount("the query behind ANY or ALL", query.fields().size(), row.size());
    List<Value> inside = row.stream().map(expressions::forSubquery).toList();
    Function<List<Value>, Value> test = members -> comparisons.rows(comparison, inside, members);
    Value decided = query.hasRow(binding, all ? test.andThen(comparisons::not) : test);
    // No index finds the unknown pairs, so only the rows with a NULL are compared with all others.
    Function<UnaryOperator<List<Value>>, Value> unknownBy =
        side ->
            query.hasRow(
                binding,
                members ->
                    calls.test(
                        "and",
                        hasNull(side.apply(members)),
                        calls.test("isNull", test.apply(members))));
    Value unknown =
        calls.test("or", unknownBy.apply(members -> members), unknownBy.apply(members -> inside));
    Value found = calls.test("or", decided, calls.call("if", unknown, Value.NULL, Value.of(0)));
    return all ? comparisons.not(found) : found;
  }

  private Value hasNull(List<Value> row) {
    return comparisons.chain(
        "or",
        row.stream()
            .map(
                one ->
                    calls.test(
                        "isNull",
                        one.type().isTuple() ? comparisons.compared("equals", one, one) : one))
            .toList());
  }

  /** Whether the test is NULL if no member is equal. */
  private Value isUnknown(Value subject, BoundQuery query) {
    List<Value> unknown = new ArrayList<>();
    if (query.values().get(0).nullable()) {
      unknown.add(query.hasRow(binding, members -> calls.test("isNull", members.get(0))));
    }
    if (subject.nullable()) {
      unknown.add(
          calls.test("and", calls.test("isNull", subject), BoundQuery.exists(query.body(binding))));
    }
    return comparisons.chain("or", unknown);
  }
}
