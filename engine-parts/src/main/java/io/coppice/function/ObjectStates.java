package io.coppice.function;

import io.coppice.base.error.EngineException;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.row.ProgramFailures;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The states of a Java aggregate function, which are the program's objects. Confined to one thread.
 */
final class ObjectStates implements AddedFunctions.States {
  private final Shared of;
  private final List<DataType> types;
  private Object[] states = new Object[0];
  private int count;

  /** What all states of a function have in common. */
  private record Shared(
      String name, List<Parameter> parameters, Steps steps, Fold fold, Result result) {}

  private ObjectStates(Shared of, List<DataType> types) {
    this.of = of;
    this.types = types;
  }

  /**
   * @param add takes a state and the arguments
   */
  static AddedFunctions.StatesMaker maker(String name, Body add, Fold fold, Result result) {
    List<Parameter> parameters =
        Parameter.of(name, add.parameters().subList(1, add.parameters().size()), false);
    MethodType signature = add.handle().type();
    // Behind the arguments come the states, and the group of each row.
    MethodHandle group =
        Form.ofColumn(MethodHandles.arrayElementGetter(int[].class), parameters.size() + 1);
    MethodHandle state =
        MethodHandles.collectArguments(
            Form.OBJECTS.getter(parameters.size(), signature.parameterType(0)), 1, group);
    List<MethodHandle> getters = new ArrayList<>();
    getters.add(
        MethodHandles.permuteArguments(
            state, group.type().changeReturnType(signature.parameterType(0)), 0, 0, 1));
    parameters.forEach(one -> getters.add(one.getter(signature.parameterType(one.index() + 1))));
    Shared shared =
        new Shared(
            name, parameters, new Steps(name, Steps.fed(add.handle(), getters)), fold, result);
    return types -> {
      Parameter.check(name, parameters, types, ZoneOffset.UTC);
      return () -> new ObjectStates(shared, types);
    };
  }

  @Override
  public void grow(int groups) {
    if (groups > states.length) {
      states = Arrays.copyOf(states, Math.max(groups, 2 * states.length));
    }
    try {
      for (; count < groups; count++) {
        states[count] = of.fold().create().get();
      }
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public void add(Values[] arguments, int[] groups, int rows) {
    int signs = 0;
    for (int row = 0; row < rows; row++) {
      signs |= groups[row];
    }
    boolean[] skipped = signs < 0 ? new boolean[rows] : null;
    for (int row = 0; skipped != null && row < rows; row++) {
      skipped[row] = groups[row] < 0;
    }
    Object[] columns = new Object[arguments.length + 2];
    for (Parameter one : of.parameters()) {
      columns[one.index()] =
          one.read(
              arguments[one.index()].withNulls(null),
              types.get(one.index()),
              rows,
              skipped,
              ZoneOffset.UTC);
    }
    columns[arguments.length] = states;
    columns[arguments.length + 1] = groups;
    of.steps().run(columns, skipped, rows);
  }

  @Override
  public void merge(AddedFunctions.States others, int[] groups) {
    Object[] theirs = ((ObjectStates) others).states;
    try {
      for (int group = 0; group < groups.length; group++) {
        if (groups[group] >= 0) {
          of.fold().merge().invoke(states[groups[group]], theirs[group]);
        }
      }
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public Values results(int groups) {
    Result.Copies results = of.result().copies(ZoneOffset.UTC);
    try {
      for (int group = 0; group < groups; group++) {
        results.set(group, (Object) of.fold().result().handle().invoke(states[group]));
      }
    } catch (Throwable e) {
      throw failed(e);
    }
    return results.column(groups);
  }

  @Override
  public long heapBytes() {
    return (long) Integer.BYTES * states.length + count * of.fold().stateBytes();
  }

  private EngineException failed(Throwable e) {
    return ProgramFailures.of("the Java function " + of.name(), e);
  }
}
