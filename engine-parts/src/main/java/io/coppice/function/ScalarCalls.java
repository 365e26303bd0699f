package io.coppice.function;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.time.ZoneId;
import java.util.List;

/** The calls of a Java function of single rows. Thread-safe. */
final class ScalarCalls implements Function {
  private final String name;
  private final List<Parameter> parameters;
  private final Result result;
  private final boolean deterministic;
  private final boolean takesNulls;
  private final Steps steps;

  ScalarCalls(String name, Body body, Result result, boolean deterministic, boolean takesNulls) {
    this.name = name;
    this.parameters = Parameter.of(name, body.parameters(), takesNulls);
    this.result = result;
    this.deterministic = deterministic;
    this.takesNulls = takesNulls;
    MethodHandle code = body.handle();
    MethodHandle call =
        Steps.fed(
            code,
            parameters.stream()
                .map(one -> one.getter(code.type().parameterType(one.index())))
                .toList());
    MethodHandle store =
        MethodHandles.collectArguments(
            result.setter(parameters.size(), code.type().returnType()), 2, call);
    this.steps =
        new Steps(
            name,
            MethodHandles.permuteArguments(
                store, call.type().changeReturnType(void.class), 0, 1, 0, 1));
  }

  @Override
  public Resolved resolve(Call call) {
    List<DataType> types = call.arguments().stream().map(Argument::type).toList();
    ZoneId zone = ZoneId.of(call.defaultZone());
    Parameter.check(name, parameters, types, zone);
    boolean passesNulls = !takesNulls && types.stream().anyMatch(DataType::nullable);
    DataType type = passesNulls ? Types.nullable(result.type()) : result.type();
    return new Resolved(
        type,
        (args, rows) -> {
          boolean once = deterministic && Kernel.allConstant(args);
          int count = once ? 1 : rows;
          boolean[] skipped = passesNulls ? nulls(args, count) : null;
          Object[] columns = new Object[args.length + 1];
          for (Parameter one : parameters) {
            columns[one.index()] =
                one.read(args[one.index()], types.get(one.index()), count, skipped, zone);
          }
          columns[args.length] = result.newArray(count, zone);
          steps.run(columns, skipped, count);
          Values values = result.column(columns[args.length], count, skipped);
          if (skipped != null && type.nullable()) {
            values = values.withNulls(NullFlags.either(skipped, NullFlags.of(values, count)));
          }
          return once ? values.asConstant() : values;
        });
  }

  /** The rows in which an argument is NULL; null if there are none. */
  private static boolean[] nulls(Values[] args, int rows) {
    boolean[] any = null;
    for (int i = 0; i < args.length; i++) {
      if (args[i].nulls() != null || args[i] instanceof Values.Nothings) {
        any = any == null ? new boolean[rows] : any;
        for (int row = 0; row < rows; row++) {
          any[row] |= args[i] instanceof Values.Nothings || args[i].isNull(row);
        }
      }
    }
    return any;
  }
}
