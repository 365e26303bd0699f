package io.coppice.calcite;

import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.linq4j.Enumerable;
import org.apache.calcite.linq4j.tree.Expression;
import org.apache.calcite.linq4j.tree.Expressions;
import org.apache.calcite.linq4j.tree.Statement;
import org.apache.calcite.linq4j.tree.Types;

/** Lets Calcite's generated code call this package, whose classes it cannot name. */
final class GeneratedCalls {
  private GeneratedCalls() {}

  /** Code that applies a function to an argument. */
  static Expression call(
      EnumerableRelImplementor implementor,
      Function<?, Enumerable<Object>> function,
      Expression argument) {
    return Expressions.convert_(
        Expressions.call(
            implementor.stash(function, Function.class),
            Types.lookupMethod(Function.class, "apply", Object.class),
            argument),
        Enumerable.class);
  }

  /** Code that applies a function to the context of an execution and an argument. */
  static Expression call(
      EnumerableRelImplementor implementor,
      BiFunction<DataContext, ?, Enumerable<Object>> function,
      Expression argument) {
    return Expressions.convert_(
        Expressions.call(
            implementor.stash(function, BiFunction.class),
            Types.lookupMethod(BiFunction.class, "apply", Object.class, Object.class),
            DataContext.ROOT,
            argument),
        Enumerable.class);
  }

  /** Code that passes the context of an execution to an action. */
  static Statement run(EnumerableRelImplementor implementor, Consumer<DataContext> action) {
    return Expressions.statement(
        Expressions.call(
            implementor.stash(action, Consumer.class),
            Types.lookupMethod(Consumer.class, "accept", Object.class),
            DataContext.ROOT));
  }
}
