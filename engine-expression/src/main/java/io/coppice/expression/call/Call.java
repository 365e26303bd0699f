package io.coppice.expression.call;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.Values;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A call of a function that is being resolved, with the checks of its arguments.
 *
 * @param name as ClickHouse spells it
 * @param defaultZone of times without a zone of their own
 * @param surroundings the clock, the random numbers and the settings
 * @param functions finds the other functions that this one is made of
 */
public record Call(
    String name,
    List<Argument> arguments,
    String defaultZone,
    Surroundings surroundings,
    Resolver functions) {
  /** Finds functions by their names. */
  public interface Resolver {
    /** Resolves a call, with the general handling of NULL, LowCardinality, Variant and Dynamic. */
    Resolved resolve(Call call);

    /** The function as it is declared, without that handling. */
    Function function(String name);
  }

  public DataType type(int index) {
    return arguments.get(index).type();
  }

  public int count() {
    return arguments.size();
  }

  /** Whether it converts a value for the column that will store it. */
  public boolean stores() {
    return name.equals(ExpressionCompiler.STORING_CAST);
  }

  /** The value of a setting of the query. */
  public <T> T setting(SettingKey<T> key) {
    return key.in(surroundings.settings());
  }

  public Call named(String other) {
    return new Call(other, arguments, defaultZone, surroundings, functions);
  }

  public Call withArguments(List<Argument> other) {
    return new Call(name, other, defaultZone, surroundings, functions);
  }

  public Call withZone(String zone) {
    return new Call(name, arguments, zone, surroundings, functions);
  }

  /** Resolves a call of another function, as if a query had it. */
  public Resolved resolve(String function, List<Argument> itsArguments) {
    return functions.resolve(
        new Call(function, itsArguments, defaultZone, surroundings, functions));
  }

  /** Lets another function resolve this call. Its messages name this function. */
  public Resolved resolveAs(String function) {
    return functions.function(function).resolve(this);
  }

  /** Refuses a wrong number of arguments. */
  public void requireCount(int min, int max) {
    if (count() < min || count() > max) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "function %s takes %s, got %d",
          name,
          min == max
              ? min + " argument(s)"
              : max == Integer.MAX_VALUE
                  ? min + " or more arguments"
                  : min + " to " + max + " arguments",
          count());
    }
  }

  /** The error for an argument of a type that the function does not take. */
  public EngineException illegalType(int index) {
    return EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "function %s: argument %d has type %s, which the function does not accept;"
            + " convert it with CAST",
        name,
        index + 1,
        type(index).text());
  }

  /** The error for arguments whose types do not go together. */
  public EngineException illegalTypes() {
    return EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "function %s does not take arguments of types %s",
        name,
        arguments.stream().map(a -> a.type().text()).toList());
  }

  /** Refuses a FixedString as an argument that is searched, with 26.7's code. */
  public void requireSearchable(int index) {
    if (type(index).isFixedString()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "function %s cannot search in %s; convert it to String",
          name,
          type(index).text());
    }
  }

  /** The string that argument {@code index} is, which must be a constant. */
  public String constantText(int index) {
    return new String(constantBytes(index), StandardCharsets.UTF_8);
  }

  /** The bytes of the string that argument {@code index} is, which must be a constant. */
  public byte[] constantBytes(int index) {
    Optional<Values> constant = arguments.get(index).constant();
    if (constant.isEmpty() || !(constant.get() instanceof Values.Strings strings)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "function %s: argument %d must be a constant string",
          name,
          index + 1);
    }
    return strings.get(0);
  }

  /** The integer that argument {@code index} is, which must be a constant. */
  public long constantLong(int index) {
    Optional<Values> constant = arguments.get(index).constant();
    if (constant.isEmpty() || !(constant.get() instanceof Values.Longs longs)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "function %s: argument %d must be a constant integer",
          name,
          index + 1);
    }
    return longs.values()[0];
  }

  /** The value of an argument that must be a constant. */
  public Values constant(int index) {
    return arguments
        .get(index)
        .constant()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_COLUMN,
                    "function %s: argument %d must be a constant",
                    name,
                    index + 1));
  }

  /** Refuses the arguments in {@code [from, to)} unless they are numbers. */
  public void requireNumbers(int from, int to) {
    for (int i = from; i < to; i++) {
      if (!type(i).isNumber()) {
        throw illegalType(i);
      }
    }
  }

  /** The first arguments as floats, a column each, with a value for each of so many rows. */
  public double[][] doubleColumns(Values[] args, int count, int rows) {
    double[][] columns = new double[count][];
    Arrays.setAll(columns, i -> NumberColumns.doubles(args[i].full(rows), type(i)).values());
    return columns;
  }
}
