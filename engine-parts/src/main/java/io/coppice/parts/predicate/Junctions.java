package io.coppice.parts.predicate;

import static io.coppice.parts.predicate.Predicate.Constant.FALSE;
import static io.coppice.parts.predicate.Predicate.Constant.TRUE;

import io.coppice.base.check.Threshold;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.predicate.Predicate.Compare;
import io.coppice.parts.predicate.Predicate.In;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Joins simplified predicates by AND or OR, flat and without constants or repetition. The
 * equalities of an OR on one expression become one IN. The conditions of an AND on one expression
 * are merged, which tells more than each does alone: with 4 and 6 in a granule, {@code x = 5} and
 * {@code x != 5} may each hold, but never both. Confined to one thread.
 */
final class Junctions {
  private static final int NODES_PER_TRIAL = 32;

  private final FilterCompiler compiler;
  private final BiPredicate<Expression, DataType> equalsItsMember;

  /**
   * @param equalsItsMember whether IN finds the value of a type that equals a constant
   */
  Junctions(FilterCompiler compiler, BiPredicate<Expression, DataType> equalsItsMember) {
    this.equalsItsMember = equalsItsMember;
    this.compiler = compiler;
  }

  Predicate join(boolean and, List<Predicate> given) {
    Predicate decisive = and ? FALSE : TRUE;
    Predicate neutral = and ? TRUE : FALSE;
    Map<Expression, Predicate> distinct = new LinkedHashMap<>();
    for (Predicate one : given) {
      boolean nested = and ? one instanceof Predicate.And : one instanceof Predicate.Or;
      for (Predicate each : nested ? one.operands() : List.of(one)) {
        if (each.equals(decisive)) {
          return decisive;
        }
        if (!each.equals(neutral)) {
          distinct.putIfAbsent(each.expression(), each);
        }
      }
    }
    List<Predicate> parts = new ArrayList<>(distinct.values());
    for (Expression subject : subjects(parts)) {
      parts = and ? together(parts, subject) : alternatives(parts, subject);
    }
    return parts.isEmpty() ? neutral : and ? Predicate.and(parts) : Predicate.or(parts);
  }

  /** A comparison with a constant, or a list of equalities or inequalities. */
  private record Condition(
      Predicate whole, Expression subject, Comparison comparison, List<Expression> constants) {
    static Stream<Condition> of(Predicate given) {
      if (given instanceof Compare compare) {
        return Stream.of(
            new Condition(
                given, compare.subject(), compare.comparison(), List.of(compare.constant())));
      }
      if (given instanceof In in && in.members().isPresent()) {
        Comparison comparison = in.negated() ? Comparison.NOT_EQUAL : Comparison.EQUAL;
        return Stream.of(new Condition(given, in.subject(), comparison, in.members().get()));
      }
      return Stream.empty();
    }
  }

  private static List<Expression> subjects(List<Predicate> parts) {
    return parts.stream().flatMap(Condition::of).map(Condition::subject).distinct().toList();
  }

  private static Stream<Condition> conditions(List<Predicate> parts, Expression subject) {
    return parts.stream().flatMap(Condition::of).filter(one -> one.subject().equals(subject));
  }

  private List<Predicate> alternatives(List<Predicate> parts, Expression subject) {
    List<Condition> equalities =
        conditions(parts, subject).filter(one -> one.comparison() == Comparison.EQUAL).toList();
    if (equalities.size() < 2 || !equalities.stream().allMatch(this::sameAsIn)) {
      return parts;
    }
    List<Predicate> result = new ArrayList<>(parts);
    equalities.forEach(one -> result.remove(one.whole()));
    result.add(
        oneOf(
            subject,
            equalities.stream().flatMap(one -> one.constants().stream()).distinct().toList()));
    return result;
  }

  /** Whether IN with the constants of an equality finds the same rows. */
  private boolean sameAsIn(Condition equality) {
    return !(equality.whole() instanceof Compare compare)
        || compiler
            .type(compare.subject())
            .filter(type -> !compiler.mayEqualSeveral(compare.constant(), type))
            .filter(type -> equalsItsMember.test(compare.constant(), type))
            .isPresent();
  }

  static Predicate oneOf(Expression subject, List<Expression> constants) {
    return constants.size() == 1
        ? new Compare(subject, Comparison.EQUAL, constants.get(0))
        : In.of(subject, constants, false);
  }

  private List<Predicate> together(List<Predicate> parts, Expression subject) {
    DataType type = compiler.type(subject).orElse(null);
    if (type == null || type.isContainer() || parts.size() < 2) {
      return parts;
    }
    return conditions(parts, subject)
        .filter(one -> one.comparison() == Comparison.EQUAL)
        .min(Comparator.comparingInt(one -> one.constants().size()))
        .map(fewest -> candidates(parts, fewest, type))
        .orElseGet(() -> bounds(parts, subject, type));
  }

  /** Keeps those constants of an equality for which the other conditions may hold. */
  private List<Predicate> candidates(List<Predicate> parts, Condition equality, DataType type) {
    Expression subject = equality.subject();
    // 0 and -0 are equal and may have other results of a function.
    List<Predicate> others =
        (type.isFloat()
                ? conditions(parts, subject).map(Condition::whole)
                : parts.stream().filter(part -> mentions(part.expression(), subject)))
            .filter(part -> !part.equals(equality.whole()))
            .toList();
    if (others.isEmpty()
        || Threshold.FILTER_TRIALS.isExceededBy(
            others.stream().mapToLong(Junctions::trialCost).sum() * equality.constants().size())) {
      return parts;
    }
    List<Expression> kept = new ArrayList<>();
    List<Predicate> decided = new ArrayList<>(others);
    for (Expression constant : equality.constants()) {
      FilterCompiler.Converted converted = compiler.converted(constant, type);
      boolean may = !converted.never();
      for (int i = 0; i < others.size() && may; i++) {
        Expression other = others.get(i).expression();
        Optional<Boolean> holds =
            converted.value().flatMap(v -> compiler.truth(compiler.substitute(other, subject, v)));
        if (holds.isEmpty()) {
          decided.remove(others.get(i));
        }
        may = holds.orElse(true);
      }
      if (may) {
        kept.add(constant);
      }
    }
    if (kept.isEmpty()) {
      return List.of(FALSE);
    }
    return parts.stream()
        .filter(part -> !decided.contains(part))
        .map(part -> part.equals(equality.whole()) ? oneOf(subject, kept) : part)
        .toList();
  }

  /** Each trial compiles the condition, so a long list counts as several. */
  private static long trialCost(Predicate condition) {
    return 1 + nodeCount(condition.expression()) / NODES_PER_TRIAL;
  }

  private static long nodeCount(Expression given) {
    return 1 + given.children().stream().mapToLong(Junctions::nodeCount).sum();
  }

  private static boolean mentions(Expression given, Expression subject) {
    return given.bare().equals(subject)
        || given.children().stream().anyMatch(child -> mentions(child, subject));
  }

  /** Keeps the greatest lower and the least upper bound. */
  private List<Predicate> bounds(List<Predicate> parts, Expression subject, DataType type) {
    if (type.isEnum()) {
      return parts; // ordered by number or by name, as the constant is
    }
    if (conditions(parts, subject)
        .flatMap(one -> one.constants().stream())
        .anyMatch(
            constant ->
                !compiler.followsOrder(type, constant)
                    || compiler.mayEqualSeveral(constant, type)
                    || inexactFloat(constant, type))) {
      return parts;
    }
    List<Predicate> result = new ArrayList<>(parts);
    Map<Boolean, Compare> byIsLower = new HashMap<>();
    List<Expression> unequal = new ArrayList<>();
    for (Condition one : conditions(parts, subject).toList()) {
      if (!(one.whole() instanceof Compare bound) || !bound.comparison().isBound()) {
        unequal.addAll(one.constants());
        continue;
      }
      Compare other = byIsLower.put(bound.comparison().isLowerBound(), bound);
      if (other != null) {
        Optional<Compare> tighter = tighter(other, bound, type);
        if (tighter.isEmpty()) {
          return parts;
        }
        result.remove(tighter.get().equals(other) ? bound : other);
        byIsLower.put(bound.comparison().isLowerBound(), tighter.get());
      }
    }
    // x <= c with x != c is x < c.
    byIsLower.replaceAll(
        (lower, bound) -> {
          Compare strict = new Compare(subject, bound.comparison().strict(), bound.constant());
          if (strict.equals(bound)
              || unequal.stream()
                  .noneMatch(c -> holds(bound.constant(), Comparison.EQUAL, c, type))) {
            return bound;
          }
          result.set(result.indexOf(bound), strict);
          return strict;
        });
    return byIsLower.size() == 2 && exclude(byIsLower.get(true), byIsLower.get(false), type)
        ? List.of(FALSE)
        : result;
  }

  /** Whether a float may equal a decimal or a time that CAST does not find. */
  private boolean inexactFloat(Expression constant, DataType type) {
    return (type.isDecimal() || type.scale() > 0)
        && compiler.type(constant).filter(DataType::isFloat).isPresent()
        && compiler.converted(constant, type).value().isEmpty();
  }

  /** Whether no value lies between two bounds. */
  private boolean exclude(Compare lower, Compare upper, DataType type) {
    boolean open = !lower.comparison().holds(0) || !upper.comparison().holds(0);
    Comparison crossed = open ? Comparison.GREATER_OR_EQUAL : Comparison.GREATER;
    return ordered(lower.constant(), type)
        && ordered(upper.constant(), type)
        && holds(lower.constant(), crossed, upper.constant(), type);
  }

  /** Whether a bound compares with others as it does with the column. Texts of times do not. */
  private boolean ordered(Expression bound, DataType type) {
    return compiler.converted(bound, type).value().isPresent()
        || compiler.type(bound).filter(FilterCompiler::isNumber).isPresent();
  }

  /** The bound that implies another of the same side; empty if their constants do not compare. */
  private Optional<Compare> tighter(Compare a, Compare b, DataType type) {
    if (holds(a.constant(), Comparison.EQUAL, b.constant(), type)) {
      return Optional.of(a.comparison().holds(0) ? b : a);
    }
    Comparison beyond = a.comparison().strict();
    return holds(a.constant(), beyond, b.constant(), type)
        ? Optional.of(a)
        : Optional.of(b).filter(any -> holds(b.constant(), beyond, a.constant(), type));
  }

  /** Compares constants as values of a type, where they are such values. */
  private boolean holds(Expression a, Comparison comparison, Expression b, DataType type) {
    return compiler.holds(
        compiler.converted(a, type).value().orElse(a),
        comparison,
        compiler.converted(b, type).value().orElse(b));
  }
}
