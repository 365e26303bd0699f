package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Which columns of a source expressions read. Stateless. */
public final class Needed {
  private Needed() {}

  /** The column that a name is or is an element of: that of the longest beginning. */
  public static Optional<String> column(Identifier identifier, Relation source) {
    return column(identifier, source.types());
  }

  /** The same among columns of these types. */
  public static Optional<String> column(Identifier identifier, Map<String, DataType> types) {
    List<String> parts = identifier.parts();
    for (int size = parts.size(); size > 0; size--) {
      String name = String.join(".", parts.subList(0, size));
      if (types.containsKey(name)) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  /** The columns of resolved expressions, in the order of first use. */
  public static Set<String> columns(List<Expression> resolved, Relation source) {
    return columns(resolved, source.types());
  }

  /** The same among columns of these types. */
  public static Set<String> columns(List<Expression> resolved, Map<String, DataType> source) {
    Set<String> columns = new LinkedHashSet<>();
    resolved.forEach(expression -> collect(expression, source, columns));
    return columns;
  }

  private static void collect(Expression expression, Map<String, DataType> source, Set<String> to) {
    if (expression instanceof Identifier identifier) {
      column(identifier, source).ifPresent(to::add);
    }
    expression.children().forEach(child -> collect(child, source, to));
  }
}
