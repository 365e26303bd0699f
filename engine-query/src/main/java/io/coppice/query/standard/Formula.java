package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Builds a translation from a formula of the {@link FunctionTable}: an expression in ClickHouse's
 * dialect over the parameters. Its calls have ClickHouse's meaning, except for these:
 *
 * <ul>
 *   <li>{@code sql_name(…)} is the standard function, and {@code _name(…)} another formula;
 *   <li>{@code cast(x, 'T')} is ClickHouse's CAST, but keeps NULL; {@code sql_cast} is the
 *       standard's. The type {@code 'timestamp'} is TIMESTAMP;
 *   <li>{@code typed(x, a, b)} is x in the common type of one or two others, and {@code truth(x)}
 *       is a BOOLEAN;
 *   <li>{@code fail(condition, 'reason', x)} is x, or an error where the condition holds;
 *   <li>{@code orNull(x, a)} is NULL where a is, and {@code strict(x)} where any parameter is;
 *   <li>{@code unique()} is a constant that tells two calls of a random function apart.
 * </ul>
 */
final class Formula {
  private static final String STANDARD = "sql_";
  private static final Map<String, Expression> PARSED = new ConcurrentHashMap<>();

  /** The aggregate functions of a formula, which share the FILTER and the window of its call. */
  interface Aggregation {
    /** Empty if the name is not that of an aggregate function. */
    Optional<Value> call(
        String name, boolean standard, List<Expression> parameters, List<Value> arguments);
  }

  static final Aggregation NO_AGGREGATION =
      (name, standard, parameters, arguments) -> Optional.empty();

  private final Binding binding;
  private final Calls calls;
  private final Aggregation aggregation;
  private final Map<String, Value> names;

  private Formula(Binding binding, Aggregation aggregation, Map<String, Value> names) {
    this.binding = binding;
    this.calls = binding.calls;
    this.aggregation = aggregation;
    this.names = names;
  }

  static Value of(
      Binding binding, FunctionTable.Form form, List<Value> arguments, Aggregation aggregation) {
    Map<String, Value> names = new LinkedHashMap<>();
    for (FunctionTable.Parameter parameter : form.parameters()) {
      Value argument = arguments.get(names.size());
      names.put(parameter.name(), parameter.kind().converted(argument, binding.conversions));
    }
    return new Formula(binding, aggregation, names)
        .value(PARSED.computeIfAbsent(form.text(), Parser::expression));
  }

  private Value value(Expression written) {
    Expression bare = written.bare();
    if (bare instanceof Literal literal) {
      return ExpressionBinder.literal(literal);
    } else if (bare instanceof Identifier name) {
      return names.get(name.name());
    }
    FunctionCall call = (FunctionCall) bare;
    if (call.name().equals("strict")) {
      return strict(call.arguments().get(0));
    }
    List<Value> arguments = arguments(call.arguments());
    Value first = arguments.isEmpty() ? Value.NULL : arguments.get(0);
    return switch (call.name()) {
      case "CAST" -> Calls.cast("CAST", first, type(arguments.get(1)));
      case "sql_cast" -> binding.conversions.cast(first, type(arguments.get(1)));
      case "typed" -> typed(first, arguments.subList(1, arguments.size()));
      case "truth" -> first.as(PlainType.BOOL);
      case "fail" ->
          calls.failingIf(
              first,
              ErrorCode.ARGUMENT_OUT_OF_BOUND,
              arguments.get(1).text().orElseThrow(),
              arguments.get(2));
      case "orNull" -> orNull(first, List.of(arguments.get(1)));
      case "unique" -> Value.of(binding.fresh(""));
      default -> call(call, arguments);
    };
  }

  private static DataType type(Value name) {
    String text = name.text().orElseThrow();
    return text.equals("timestamp") ? Types.TIMESTAMP : Parser.type(text);
  }

  /** As in arithmetic, a literal takes the type of the other operand if that holds it. */
  private Value typed(Value value, List<Value> operands) {
    Value last = operands.get(operands.size() - 1);
    Arithmetic arithmetic = new Arithmetic(calls);
    DataType type =
        binding.conversions.common(
            List.of(
                arithmetic.operand(operands.get(0), last, false),
                arithmetic.operand(last, operands.get(0), false)));
    return binding.conversions.exact(binding.conversions.to(value, type));
  }

  private Value call(FunctionCall call, List<Value> arguments) {
    boolean standard = call.name().startsWith(STANDARD) || call.name().startsWith("_");
    String name =
        call.name().startsWith(STANDARD) ? call.name().substring(STANDARD.length()) : call.name();
    List<Expression> parameters = call.parameters().stream().map(one -> value(one).sql()).toList();
    return aggregation
        .call(name, standard, parameters, arguments)
        .or(() -> standard ? binding.functions.inFormula(name, arguments) : Optional.empty())
        .orElseGet(() -> calls.any(name, List.of(), arguments));
  }

  /** A lambda has one parameter, for the elements of the array behind it. */
  private List<Value> arguments(List<Expression> written) {
    if (written.isEmpty() || !(written.get(0) instanceof Expression.Lambda lambda)) {
      return written.stream().map(this::value).toList();
    }
    Value array = value(written.get(1));
    String parameter = lambda.parameters().get(0);
    Identifier element = Identifier.of(parameter + "''");
    Map<String, Value> inner = new HashMap<>(names);
    inner.put(parameter, Value.of(element, array.type().children().get(0)));
    Value body = new Formula(binding, aggregation, inner).value(lambda.body());
    Expression function = new Expression.Lambda(List.of(element.name()), body.sql());
    return List.of(Value.of(function, body.actual()), array);
  }

  private Value strict(Expression body) {
    Map<String, Value> present = new HashMap<>(names);
    present.replaceAll((name, one) -> one.nullable() ? calls.call("assumeNotNull", one) : one);
    return orNull(
        new Formula(binding, aggregation, present).value(body), new ArrayList<>(names.values()));
  }

  private Value orNull(Value result, List<Value> operands) {
    List<Value> tests =
        operands.stream().filter(Value::nullable).map(one -> calls.test("isNull", one)).toList();
    if (tests.isEmpty()) {
      return result;
    }
    Value isNull = binding.comparisons.chain("or", tests);
    return binding.containers.nullIf(
        isNull, // unnest takes the array that stands for NULL
        result.type().isArray() ? calls.call("if", isNull, calls.call("array"), result) : result);
  }
}
