package io.coppice.parts.predicate;

import static io.coppice.parts.predicate.Predicate.Constant.FALSE;
import static io.coppice.parts.predicate.Predicate.Constant.TRUE;

import io.coppice.base.check.Threshold;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.predicate.Predicate.Compare;
import io.coppice.parts.predicate.Predicate.CompareTuples;
import io.coppice.parts.predicate.Predicate.In;
import io.coppice.parts.predicate.Predicate.Search;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Brings a filter into the form that tells most about granules. Every row that passes the filter
 * and its hints passes the result. The result is for pruning only. Confined to one thread.
 */
public final class FilterSimplifier {
  /*
   *   - NOT moves inward to the conditions and into them where they have an opposite. Comparisons of floats
   *     have none, for NaN fails both.
   *   - Tuples compare element by element.
   *   - An integer beyond the range of the other side's type is never reached: toUInt8(x) < 0 is FALSE.
   *   - A condition on toYear(x) or toYYYYMM(x) gets the bounds of x beside it.
   *   - Junctions merges the operands of AND and OR.
   */

  private static final Set<String> FINITE = Set.of("plus", "minus", "multiply", "divide");

  private final PredicateBinder binder;
  private final FilterCompiler compiler;
  private final Junctions junctions;

  private FilterSimplifier(PredicateBinder binder) {
    this.binder = binder;
    this.compiler = binder.compiler();
    this.junctions = new Junctions(compiler, this::equalsItsMember);
  }

  /** The simplified form of a filter that a binder has bound. It has no hints. */
  public static Predicate simplify(Predicate filter, PredicateBinder binder) {
    return new FilterSimplifier(binder).inward(filter, false);
  }

  private Predicate inward(Predicate given, boolean not) {
    if (given instanceof Predicate.Not negation) {
      return inward(negation.operand(), !not);
    }
    if (given instanceof Predicate.And || given instanceof Predicate.Or) {
      return join(given instanceof Predicate.And != not, given.operands(), not);
    }
    if (given instanceof Predicate.Hint hint) {
      return not ? FALSE : inward(hint.operand(), false);
    }
    if (given instanceof Predicate.NullAsFalse guarded && !not) {
      return inward(guarded.condition(), false);
    }
    if (given instanceof Predicate.Constant constant) {
      return compiler
          .truth(constant.expression())
          .map(holds -> holds == not || compiler.isNull(constant.expression()) ? FALSE : TRUE)
          .orElse(TRUE);
    }
    if (given instanceof Compare compare) {
      return compare(compare, not);
    }
    if (given instanceof CompareTuples tuples) {
      return tuples(tuples, not);
    }
    if (given instanceof In in) {
      return in(new In(in.subject(), in.set(), in.members(), in.negated() != not));
    }
    if (given instanceof Predicate.IsNull test) {
      return new Predicate.IsNull(test.subject(), test.negated() != not);
    }
    if (given instanceof Search search) {
      return search(search, not);
    }
    if (given.expression() instanceof Identifier column) {
      return new Compare(column, not ? Comparison.EQUAL : Comparison.NOT_EQUAL, FALSE.expression());
    }
    return not ? new Predicate.Not(given) : given;
  }

  private Predicate join(boolean and, List<Predicate> operands, boolean not) {
    return junctions.join(and, operands.stream().map(one -> inward(one, not)).toList());
  }

  // Comparisons

  private Predicate compare(Compare given, boolean not) {
    Expression subject = given.subject();
    Expression constant = given.constant();
    if (compiler.isNull(constant)) {
      return FALSE; // NULL, whichever way
    }
    if (!reflexive(constant)) {
      return TRUE;
    }
    if (given.comparison().isBound() && !compiler.followsOrder(subject, constant)) {
      return not ? new Predicate.Not(given) : given;
    }
    if (not && given.comparison().isBound() && !(neverNaN(subject) && neverNaN(constant))) {
      return new Predicate.Not(given);
    }
    Compare compare = not ? new Compare(subject, given.comparison().opposite(), constant) : given;
    return withNullReplaced(compare)
        .or(() -> ofTruthValue(compare))
        .orElseGet(() -> beyondType(compare) ? FALSE : withCalendar(integerBound(compare)));
  }

  /** Whether a constant equals itself. NaN does not, nor does a container with NULL. */
  private boolean reflexive(Expression constant) {
    return constant instanceof Literal.IntegerLiteral
        || constant instanceof Literal.StringLiteral
        || compiler.holds(constant, Comparison.EQUAL, constant);
  }

  /** {@code ifNull(x, 7) < 10} is {@code x IS NULL OR x < 10}. */
  private Optional<Predicate> withNullReplaced(Compare compare) {
    if (!(compare.subject() instanceof FunctionCall call)
        || (!call.name().equals("ifNull") && !call.name().equals("coalesce"))
        || call.arguments().size() != 2
        || compiler.isConstant(call.arguments().get(0))) {
      return Optional.empty();
    }
    Expression value = call.arguments().get(0).bare();
    DataType own = compiler.type(value).orElse(null);
    DataType common = compiler.type(call).orElse(null);
    if (own == null
        || common == null
        || own.isContainer()
        || own.isSemiStructured()
        || compiler.mayCompareNames(compare.constant(), call)
        || !comparesAlike(own, common, compare.constant())) {
      return Optional.empty();
    }
    Expression fallback =
        FilterCompiler.withArguments(
            call,
            List.of(
                FilterCompiler.cast(new Literal.NullLiteral(), new DataType.NullableType(own)),
                call.arguments().get(1)));
    Predicate present = binder.bind(value, compare.comparison(), compare.constant());
    return compiler
        .truth(compare.comparison().call(fallback, compare.constant()))
        .map(holds -> holds ? new Predicate.IsNull(value, false) : FALSE)
        .map(absent -> join(false, List.of(absent, present), false));
  }

  /**
   * Whether a value compares with a constant as it does in a wider type. An enum does not as a
   * string, nor does a time in another zone.
   */
  private boolean comparesAlike(DataType own, DataType wider, Expression constant) {
    return own.equals(wider)
        || (FilterCompiler.isNumber(own)
            && FilterCompiler.isNumber(wider)
            && !wider.isDecimal()
            && (wider.isInteger() || (!own.isDecimal() && own.widthBytes() < wider.widthBytes()))
            && compiler.type(constant).filter(t -> t.isInteger() || t.isFloat()).isPresent());
  }

  /** {@code (a > 10) = 1} is {@code a > 10}. */
  private Optional<Predicate> ofTruthValue(Compare compare) {
    BigInteger value = compare.constant().integerValue().orElse(BigInteger.TWO);
    if (compare.comparison().isBound() || value.signum() < 0 || value.bitLength() > 1) {
      return Optional.empty();
    }
    Predicate subject = binder.bind(compare.subject());
    return subject instanceof Predicate.Other
            || subject instanceof Predicate.NullAsFalse
            || subject.nodes().anyMatch(Predicate.Hint.class::isInstance)
        ? Optional.empty()
        : Optional.of(
            inward(subject, (value.signum() == 0) == (compare.comparison() == Comparison.EQUAL)));
  }

  /** Whether a comparison asks for an integer that its subject's type does not have. */
  private boolean beyondType(Compare compare) {
    DataType type = compiler.type(compare.subject()).filter(DataType::isNativeInteger).orElse(null);
    if (type == null || compare.comparison() == Comparison.NOT_EQUAL) {
      return false;
    }
    if (compare.comparison() == Comparison.EQUAL) {
      return compiler.converted(compare.constant(), type).never();
    }
    boolean signed = type.isSignedInteger();
    BigInteger range = BigInteger.ONE.shiftLeft(8 * type.widthBytes() - (signed ? 1 : 0));
    BigInteger end =
        compare.comparison().isLowerBound()
            ? range.subtract(BigInteger.ONE)
            : signed ? range.negate() : BigInteger.ZERO;
    return compiler.holds(
        new Literal.IntegerLiteral(end), compare.comparison().opposite(), compare.constant());
  }

  /** {@code x < 2.5} is {@code x <= 2} for an integer x. */
  private Compare integerBound(Compare compare) {
    if (!compare.comparison().isBound()
        || !(compare.constant() instanceof Literal.FloatLiteral end)
        || compiler.type(compare.subject()).filter(DataType::isInteger).isEmpty()) {
      return compare;
    }
    double rounded =
        compare.comparison().isUpperBound() ? Math.floor(end.value()) : Math.ceil(end.value());
    return rounded != end.value() && Math.abs(rounded) < 1L << 53
        ? new Compare(
            compare.subject(),
            compare.comparison().inclusive(),
            Literal.IntegerLiteral.of((long) rounded))
        : compare;
  }

  /** A comparison of a year or a month, together with the bounds of its time. */
  private Predicate withCalendar(Compare compare) {
    CalendarPeriod period = CalendarPeriod.of(compare.subject(), compare.constant()).orElse(null);
    if (period == null || period.start().getYear() < 1971 || period.start().getYear() > 2100) {
      return compare;
    }
    return compiler
        .type(period.time())
        .filter(
            t -> t == PlainType.DATE || (t.isDateTime() && t.zone().orElse("UTC").equals("UTC")))
        .map(t -> period.bounds(compare.comparison(), t.isDateTime() ? " 00:00:00" : ""))
        .map(bounds -> junctions.join(true, List.of(compare, bounds)))
        .orElse(compare);
  }

  /** Whether a value is no float, or a finite result of arithmetic on such values. */
  private boolean neverNaN(Expression expression) {
    if (withoutNaN(expression)) {
      return true;
    }
    return expression.bare() instanceof FunctionCall call
        && FINITE.contains(call.name())
        && call.arguments().size() == 2
        && call.arguments().stream().allMatch(this::withoutNaN)
        && (!call.name().equals("divide")
            || call.arguments().get(1).integerValue().filter(v -> v.signum() != 0).isPresent());
  }

  private boolean withoutNaN(Expression expression) {
    return expression.bare() instanceof Literal.FloatLiteral number
        ? Double.isFinite(number.value())
        : compiler
            .type(expression)
            .filter(t -> !t.isFloat() && !t.isContainer() && !t.isSemiStructured())
            .isPresent();
  }

  // Tuples

  private Predicate tuples(CompareTuples tuples, boolean not) {
    List<Expression> all = Stream.concat(tuples.left().stream(), tuples.right().stream()).toList();
    if (all.stream().anyMatch(one -> compiler.isConstant(one) && !reflexive(one))) {
      return TRUE;
    }
    Comparison comparison = not ? tuples.comparison().opposite() : tuples.comparison();
    if (!comparison.isBound()) {
      return join(comparison == Comparison.EQUAL, binder.elementwise(tuples, comparison), false);
    }
    if (not && !(all.stream().allMatch(this::withoutNaN) && followsOrder(tuples))) {
      return new Predicate.Not(tuples);
    }
    // An element is in strict order, or it is equal and the later ones are in order.
    List<Predicate> strict = binder.elementwise(tuples, comparison.strict());
    List<Predicate> equal = binder.elementwise(tuples, Comparison.EQUAL);
    int last = equal.size() - 1;
    Predicate rest = binder.bind(tuples.left().get(last), comparison, tuples.right().get(last));
    for (int i = last - 1; i >= 0; i--) {
      rest = Predicate.or(List.of(strict.get(i), Predicate.and(List.of(equal.get(i), rest))));
    }
    return inward(rest, false);
  }

  private boolean followsOrder(CompareTuples tuples) {
    return IntStream.range(0, tuples.left().size())
        .allMatch(i -> compiler.followsOrder(tuples.left().get(i), tuples.right().get(i)));
  }

  private Predicate tupleIn(In in, List<Expression> members) {
    List<Expression> subjects = in.subject().children();
    List<List<Expression>> rows =
        members.stream().flatMap(one -> binder.elementsBeside(in.subject(), one).stream()).toList();
    if (rows.size() < members.size()) {
      return in;
    }
    for (int i = 0; i < subjects.size() && in.negated(); i++) {
      DataType type = compiler.type(subjects.get(i)).orElse(PlainType.NOTHING);
      for (List<Expression> row : rows) {
        if (compiler.mayEqualSeveral(row.get(i), type)) {
          return TRUE; // NOT IN excludes only one of the equal values
        }
      }
    }
    if (!Threshold.FILTER_TUPLES.isExceededBy(rows.size())) {
      // A tuple with a NULL is not found, so it passes NOT IN.
      boolean nulls =
          subjects.stream()
              .anyMatch(one -> compiler.compile(one).filter(e -> !e.type().nullable()).isEmpty());
      return in.negated() && nulls ? in : join(in.negated(), binder.equalities(in), in.negated());
    }
    List<Predicate> all = new ArrayList<>(List.of(in));
    for (int i = 0; i < subjects.size() && !in.negated(); i++) {
      int element = i;
      List<Expression> values = rows.stream().map(row -> row.get(element)).distinct().toList();
      all.add(inward(binder.bind(In.of(subjects.get(i), values, false).expression()), false));
    }
    return junctions.join(true, all);
  }

  // Sets

  private Predicate in(In in) {
    if (in.members().isEmpty()) {
      // A large set prunes by ranges that cover it.
      ValueSet set = ValueSet.of(in.set()).orElseThrow();
      return FilterCompiler.attempt(
              () -> in.negated() ? Optional.empty() : set.covering(in.subject(), compiler.strict()))
          .map(ranges -> junctions.join(true, List.of(in, inward(binder.bind(ranges), false))))
          .orElse(in);
    }
    List<Expression> members = in.members().get();
    DataType type = compiler.type(in.subject()).orElse(null);
    boolean tuple = PredicateBinder.isTuple(in.subject());
    if (type == null
        || (type.isContainer() && !tuple && members.equals(List.of(in.set())))
        || !members.stream().allMatch(member -> equalsItsMember(member, type))) {
      return TRUE;
    }
    if (tuple) {
      return tupleIn(in, members);
    }
    List<Expression> kept =
        members.stream().filter(one -> !compiler.converted(one, type).never()).toList();
    if (kept.isEmpty()) {
      return in.negated() ? TRUE : FALSE;
    }
    if (kept.size() < members.size()) {
      return in.negated() ? In.of(in.subject(), kept, true) : Junctions.oneOf(in.subject(), kept);
    }
    return kept.size() == 1 && CalendarPeriod.of(in.subject(), kept.get(0)).isPresent()
        ? compare(new Compare(in.subject(), Comparison.EQUAL, kept.get(0)), in.negated())
        : in;
  }

  /**
   * Whether IN finds just the values of a type that equal a member. It does not for NaN, for NULL
   * inside a container, or where it converts the member, as a time to its day.
   */
  private boolean equalsItsMember(Expression member, DataType type) {
    boolean same =
        type == PlainType.STRING
            ? member instanceof Literal.StringLiteral
            : member instanceof Literal.IntegerLiteral && type.isInteger();
    if (same || compiler.isNull(member)) {
      return true;
    }
    if (compiler.type(member).filter(t -> FilterCompiler.floatBesideDecimal(t, type)).isPresent()
        || compiler.mayEqualSeveral(member, type)
            && !type.isContainer()
            && type != PlainType.STRING) {
      return false; // several long decimals can equal one float
    }
    Expression value = FilterCompiler.cast(member, type);
    Optional<Boolean> found =
        compiler.truth(In.of(value, List.of(member, member), false).expression());
    return reflexive(member)
        && found.isPresent()
        && found.equals(compiler.truth(Comparison.EQUAL.call(value, member)));
  }

  // Searches

  private Predicate search(Search search, boolean not) {
    Expression subject = search.subject();
    if (search.kind() == SearchKind.EMPTY
        && compiler.type(subject).filter(type -> type == PlainType.STRING).isPresent()) {
      Comparison comparison = search.negated() == not ? Comparison.EQUAL : Comparison.NOT_EQUAL;
      return new Compare(subject, comparison, new Literal.StringLiteral(""));
    }
    if (search.kind() == SearchKind.LIKE && not) {
      return binder.bind(
          FunctionCall.operator(search.negated() ? "like" : "notLike", subject, search.needle()));
    }
    if (not) {
      return new Predicate.Not(search);
    }
    Optional<Predicate> implied = Optional.empty();
    if (search.kind() == SearchKind.MATCH) {
      implied =
          TextPrefix.of(search, compiler)
              .filter(prefix -> prefix.bytes().length > 0)
              .map(prefix -> binder.bind(FunctionCall.of("startsWith", subject, prefix.start())));
    } else if (search.kind() == SearchKind.HAS && listsValuesOf(subject, search.needle())) {
      implied = binder.in(search.needle().bare(), subject, false).map(in -> inward(in, false));
    }
    return implied.map(more -> junctions.join(true, List.of(search, more))).orElse(search);
  }

  /** Whether {@code has(array, value)} is IN, because both hold integers or both hold strings. */
  private boolean listsValuesOf(Expression array, Expression value) {
    DataType type = compiler.type(value).orElse(PlainType.NOTHING);
    return compiler.isConstant(array)
        && compiler.type(array).orElse(null) instanceof DataType.ArrayType list
        && (type == PlainType.STRING
            ? list.element() == PlainType.STRING
            : type.isNativeInteger()
                && !list.element().nullable()
                && list.element().isNativeInteger());
  }
}
