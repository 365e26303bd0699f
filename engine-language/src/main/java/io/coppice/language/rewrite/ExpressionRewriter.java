package io.coppice.language.rewrite;

import io.coppice.base.bytes.Heap;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Rebuilds expressions, and substitutes into them without capture. A part that does not change
 * stays the same object. Subqueries are leaves here; {@link QueryRewriter} enters them.
 * Thread-safe.
 */
public final class ExpressionRewriter {

  /** Begins the placeholder of a parameter. No UTF-8 text has this unpaired surrogate. */
  private static final String PLACEHOLDER = "\uD800 ";

  private static final AtomicLong PLACEHOLDERS = new AtomicLong();

  private static final int ANNOUNCED_CHILDREN = 256;
  private static final long CHILD_BYTES = 300;

  private ExpressionRewriter() {}

  /** Announces to {@link Heap} what is built from a long list. A short one is never refused. */
  public static void announceChild(int index) {
    if (index >= ANNOUNCED_CHILDREN && index % ANNOUNCED_CHILDREN == 0) {
      Heap.taking(ANNOUNCED_CHILDREN * CHILD_BYTES);
    }
  }

  /**
   * An expression with each child changed. It ignores scopes, so a change that looks names up or
   * adds some needs {@link #replace} or {@link #withScopedChildren}.
   */
  @SuppressWarnings("ReferenceEquality")
  public static Expression withChildren(Expression expression, UnaryOperator<Expression> change) {
    if (expression instanceof Expression.Over over) {
      return over.withChildren(change);
    }
    List<Expression> children = new ArrayList<>();
    boolean same = true;
    for (Expression child : expression.children()) {
      announceChild(children.size());
      Expression changed = change.apply(child);
      same &= changed == child; // equal strings may be bound to different dictionaries
      children.add(changed);
    }
    if (same) {
      return expression;
    }
    if (expression instanceof FunctionCall call) {
      return new FunctionCall(call.name(), call.parameters(), children, call.operator());
    }
    if (expression instanceof Lambda lambda) {
      return new Lambda(lambda.parameters(), children.get(0));
    }
    return expression instanceof Expression.Aliased aliased
        ? new Expression.Aliased(children.get(0), aliased.alias())
        : new Expression.Parenthesized(children.get(0));
  }

  /**
   * As {@link #withChildren}, with the scope of a lambda. The change sees placeholders for its
   * parameters, which equal no other name. A parameter that would capture a name is renamed.
   */
  @SuppressWarnings("ReferenceEquality")
  public static Expression withScopedChildren(
      Expression expression, UnaryOperator<Expression> change) {
    if (!(expression instanceof Lambda lambda)) {
      return withChildren(expression, change);
    }
    Lambda hidden = withParameters(lambda, name -> PLACEHOLDER + PLACEHOLDERS.incrementAndGet());
    Expression body = change.apply(hidden.body());
    Lambda changed = rebound(new Lambda(hidden.parameters(), body), lambda.parameters(), Map.of());
    return body == hidden.body() && changed.equals(lambda) ? lambda : changed;
  }

  /**
   * Whether a part that a change sees is a parameter of a lambda around it, or an element of one.
   */
  public static boolean isParameter(Expression part) {
    return part instanceof Identifier name && name.parts().get(0).startsWith(PLACEHOLDER);
  }

  /**
   * An expression whose outermost parts that have a replacement are replaced. Each part is offered
   * once, except for the parameters of lambdas.
   */
  public static Expression replace(
      Expression expression, Function<Expression, Optional<Expression>> replacement) {
    if (isParameter(expression)) {
      return expression;
    }
    Optional<Expression> whole = replacement.apply(expression);
    return whole.isPresent()
        ? whole.get()
        : withScopedChildren(expression, child -> replace(child, replacement));
  }

  /** An expression whose free names are replaced. */
  public static Expression replaceNames(
      Expression expression, Function<Identifier, Expression> replacement) {
    return replace(
        expression,
        part ->
            part instanceof Identifier name
                ? Optional.of(replacement.apply(name))
                : Optional.empty());
  }

  /** A lambda with other names for its parameters. A name that is taken gets underscores. */
  public static Lambda withParameters(Lambda lambda, UnaryOperator<String> naming) {
    return rebound(lambda, lambda.parameters().stream().map(naming).toList(), Map.of());
  }

  /** A lambda whose parameters occur neither in it nor among some names. It enters subqueries. */
  public static Lambda withUnusedParameters(
      Lambda lambda, Set<String> taken, NameScope.Tables tables) {
    String text = lambda.text();
    Map<String, String> names = new HashMap<>();
    for (String parameter : lambda.parameters()) {
      names.put(
          parameter,
          unused(
              parameter,
              name -> taken.contains(name) || text.contains(name) || names.containsValue(name)));
    }
    Expression body =
        new QueryRewriter() {
          @Override
          public Expression expression(Expression part, NameScope scope) {
            return part instanceof Identifier name && !scope.binds(name)
                ? renamedHead(name, names)
                : super.expression(part, scope);
          }
        }.expression(lambda.body(), NameScope.of(tables));
    return new Lambda(lambda.parameters().stream().map(names::get).toList(), body);
  }

  /** A name with as many underscores as make it free. */
  public static String unused(String name, Predicate<String> taken) {
    String free = name;
    while (taken.test(free)) {
      free += "_";
    }
    return free;
  }

  /** Whether an expression or one of its parts passes a test. */
  public static boolean any(Expression expression, Predicate<Expression> test) {
    if (test.test(expression)) {
      return true;
    }
    for (Expression child : expression.children()) {
      if (any(child, test)) {
        return true;
      }
    }
    return false;
  }

  /** The names in an expression that none of its lambdas binds. */
  public static List<Identifier> freeNames(Expression expression) {
    if (expression instanceof Identifier name) {
      return List.of(name);
    }
    List<Identifier> names = new ArrayList<>();
    for (Expression child : expression.children()) {
      names.addAll(freeNames(child));
    }
    if (expression instanceof Lambda lambda) {
      names.removeIf(name -> lambda.parameters().contains(name.parts().get(0)));
    }
    return names;
  }

  /** Whether a parameter would hide one of some names, as {@code n} hides {@code n.x}. */
  public static boolean hides(String parameter, Collection<String> names) {
    String prefix = parameter + ".";
    return names.stream().anyMatch(name -> name.equals(parameter) || name.startsWith(prefix));
  }

  /** The names chosen here are stored, as parts of the column names of projections. */
  private static Lambda rebound(Lambda lambda, List<String> wanted, Map<String, String> outer) {
    List<String> taken =
        freeNames(lambda).stream().map(name -> renamedHead(name, outer).name()).toList();
    Map<String, String> inner = new HashMap<>(outer);
    List<String> parameters = new ArrayList<>();
    for (String name : wanted) {
      String free = unused(name, one -> hides(one, taken) || parameters.contains(one));
      inner.put(lambda.parameters().get(parameters.size()), free);
      parameters.add(free);
    }
    return new Lambda(parameters, renamed(lambda.body(), inner));
  }

  private static Expression renamed(Expression expression, Map<String, String> names) {
    if (expression instanceof Identifier name) {
      return renamedHead(name, names);
    }
    return expression instanceof Lambda lambda
        ? rebound(lambda, lambda.parameters(), names)
        : withChildren(expression, child -> renamed(child, names));
  }

  private static Identifier renamedHead(Identifier name, Map<String, String> names) {
    String head = names.get(name.parts().get(0));
    if (head == null) {
      return name;
    }
    List<String> parts = new ArrayList<>(name.parts());
    parts.set(0, head);
    return new Identifier(parts);
  }
}
