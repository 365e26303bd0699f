package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which conditions of WHERE may become keys of a join. Keys match when their bits do, so
 * NaN would equal NaN, 0 would differ from -0, and a NULL in a tuple would equal NULL. An equality
 * of such values is tested after the join, which gets keys that follow from it.
 */
final class WhereKeys {

  private final ExpressionCompiler compiler;
  private final List<Expression> forJoin = new ArrayList<>();
  private final List<Expression> afterJoin = new ArrayList<>();

  /**
   * @param inputs the columns of each table
   */
  WhereKeys(List<Expression> where, Map<String, DataType> types, List<Set<String>> inputs) {

    this.compiler = ExpressionCompiler.of(types);
    for (Expression condition : where) {
      Set<String> columns = Needed.columns(List.of(condition), types);
      if (condition instanceof FunctionCall call
          && (call.name().equals("equals") || call.name().equals("isNotDistinctFrom"))
          && call.arguments().size() == 2
          && inputs.stream().noneMatch(input -> input.containsAll(columns))
          && call.arguments().stream().anyMatch(this::differsAsKey)) {
        afterJoin.add(condition);
        addKeys(call.name(), call.arguments().get(0), call.arguments().get(1));
      } else {
        forJoin.add(condition);
      }
    }
  }

  /** The conditions that the joins take. */
  List<Expression> forJoin() {
    return forJoin;
  }

  /** The conditions that are tested on the joined rows. */
  List<Expression> afterJoin() {
    return afterJoin;
  }

  private boolean differsAsKey(Expression side) {
    DataType type = compiler.typeOf(side).bare();
    return type.isTuple() || type.contains(DataType::isFloat);
  }

  private void addKeys(String function, Expression left, Expression right) {
    DataType a = compiler.typeOf(left).bare();
    DataType b = compiler.typeOf(right).bare();
    if (a.isTuple() && b.isTuple() && a.children().size() == b.children().size()) {
      for (int i = 1; i <= a.children().size(); i++) {
        Expression place = Literal.IntegerLiteral.of(i);
        addKeys(
            function,
            FunctionCall.of("tupleElement", left, place),
            FunctionCall.of("tupleElement", right, place));
      }
    } else if (!a.contains(DataType::isFloat) && !b.contains(DataType::isFloat)) {
      forJoin.add(FunctionCall.of(function, left, right));
    } else if (function.equals("equals") && number(a) && number(b)) {
      forJoin.add(FunctionCall.of(function, positiveZero(left), positiveZero(right)));
    }
  }

  private static boolean number(DataType type) {
    return type.isNumber() && type != PlainType.BOOL;
  }

  /** -0 plus 0 is 0. */
  private static Expression positiveZero(Expression number) {
    return FunctionCall.of(
        "plus", FunctionCall.of("toFloat64", number), new Literal.FloatLiteral(0));
  }
}
