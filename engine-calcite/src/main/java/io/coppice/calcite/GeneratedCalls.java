package io.coppice.calcite;

import java.util.function.Function;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.linq4j.Enumerable;
import org.apache.calcite.linq4j.tree.Expression;
import org.apache.calcite.linq4j.tree.Expressions;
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
}
