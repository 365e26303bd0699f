package io.coppice.parts.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.FunctionChain;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.predicate.SearchKind;
import io.coppice.parts.predicate.TextPrefix;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a filter says of a {@link KeySpace}, in the words of ClickHouse 26.7's EXPLAIN: {@code
 * and((a in (-Inf, 20]), (a in [11, +Inf)))}. It tells what 26.7 understands of the filter, which
 * may be less than {@link KeyCondition} does; granules are chosen by that.
 *
 * <p>Immutable; any thread may use it.
 */
final class ConditionText {
  /*
   * 26.7 keeps a condition as a stack of atoms and of operators on two, and prints the upper one first: the
   * last argument of `and` stands first. What it does not understand is true in `and` and takes the whole `or`
   * with it. `not` goes inward to the atoms, which have opposites, but for those that have none.
   */

  /** What nothing is known of. */
  private static final Term UNKNOWN = new Term("", Shape.UNKNOWN, -1, false);

  private static final String TRUE = "true";

  /** Functions that may be monotonic, so that 26.7 follows them from a key. */
  private static final Set<String> FOLLOWED =
      Set.of(
          ExpressionCompiler.STORING_CAST,
          "abs",
          "ceil",
          "divide",
          "erf",
          "exp",
          "floor",
          "intDiv",
          "log",
          "minus",
          "multiply",
          "negate",
          "plus",
          "round",
          "sign",
          "sqrt",
          "tanh",
          "timeSlot",
          "trunc",
          "sigmoid",
          "asinh",
          "cbrt",
          "log10",
          "log2",
          "intExp2",
          "intExp10",
          "atan",
          "dateTrunc");

  private static final Set<String> FOLLOWED_STARTS = Set.of("to", "addDays", "add", "subtract");

  /** How much of a key's order a term allows. */
  private enum Shape {
    UNKNOWN,
    POINT,
    RANGE,
    OTHER
  }

  /**
   * A term as printed.
   *
   * @param key the key that it is about, or -1
   * @param straight whether the key's order is the order of what is compared
   */
  private record Term(String text, Shape shape, int key, boolean straight) {
    boolean unknown() {
      return shape == Shape.UNKNOWN;
    }
  }

  /**
   * A key, perhaps under functions.
   *
   * @param text as printed
   * @param over the expression over the names of keys
   */
  private record Side(int key, String text, Expression over, boolean chained) {}

  private final KeySpace space;
  private final List<Expression> forms;
  private final PredicateBinder binder;
  private final FilterCompiler compiler;
  private final FilterCompiler overKeys;
  private final List<Term> atoms = new ArrayList<>();
  private boolean disjunction;
  private final String text;

  /**
   * @param filter as written
   * @param binder which has bound the filter; it is used only here
   */
  ConditionText(Predicate filter, KeySpace space, PredicateBinder binder) {
    this.space = space;
    this.binder = binder;
    this.compiler = binder.compiler();
    this.overKeys = space.compiler();
    this.forms = space.expressions().stream().map(KeyCondition::written).toList();
    Term root = term(filter, false);
    this.text = root.unknown() ? TRUE : root.text();
  }

  /** The condition; {@code true} where nothing is known. */
  String text() {
    return text;
  }

  boolean unknown() {
    return text.equals(TRUE);
  }

  /** Whether a part of the condition is known, though the whole is not. */
  boolean partlyKnown() {
    return !atoms.isEmpty();
  }

  /** The keys that the condition is about, in their order. */
  List<String> keys() {
    if (unknown()) {
      return List.of();
    }
    Set<Integer> used = new TreeSet<>();
    atoms.forEach(atom -> used.addAll(keysOf(atom)));
    return used.stream().map(key -> KeyCondition.nameOf(space.expressions().get(key))).toList();
  }

  private List<Integer> keysOf(Term atom) {
    List<Integer> keys = new ArrayList<>();
    if (atom.key() >= 0) {
      keys.add(atom.key());
    } else {
      for (int i = 0; i < space.size(); i++) {
        if (atom.text().contains(printed(i))) {
          keys.add(i);
        }
      }
    }
    return keys;
  }

  /**
   * How 26.7 looks for the rows in the order of the keys: by binary search where one run of rows
   * fulfils the condition, else excluding ever smaller pieces. Empty where there is no condition.
   */
  String algorithm() {
    if (unknown()) {
      return "";
    }
    return oneRun() ? "binary search" : "generic exclusion search";
  }

  private boolean oneRun() {
    Shape[] of = new Shape[space.size()];
    for (Term atom : atoms) {
      if (disjunction || atom.shape() == Shape.OTHER || !atom.straight() || atom.key() < 0) {
        return false;
      }
      if (of[atom.key()] != Shape.POINT) {
        of[atom.key()] = atom.shape();
      }
    }
    if (of[0] == null) {
      return false;
    }
    for (int i = 1; i < of.length; i++) {
      boolean known = of[i] != null;
      if (known && of[i - 1] == null
          || known && of[i] == Shape.POINT && of[i - 1] == Shape.RANGE
          || of[i] == Shape.RANGE && of[i - 1] == Shape.RANGE) {
        return false;
      }
    }
    return true;
  }

  private Term term(Predicate given, boolean negated) {
    if (given instanceof Predicate.Not not) {
      return term(not.operand(), !negated);
    }
    if (given instanceof Predicate.Hint hint) {
      return negated ? UNKNOWN : term(hint.operand(), false);
    }
    if (given instanceof Predicate.And || given instanceof Predicate.Or) {
      return joined(given.operands(), given instanceof Predicate.And != negated, negated);
    }
    if (given instanceof Predicate.CompareTuples tuples
        && tuples.comparison() == Comparison.EQUAL) {
      return joined(binder.elementwise(tuples, Comparison.EQUAL), !negated, negated);
    }
    Term atom = FilterCompiler.attempt(() -> Optional.of(atom(given, negated))).orElse(UNKNOWN);
    if (!atom.unknown()) {
      atoms.add(atom);
    }
    return atom;
  }

  private boolean isFalse(Predicate operand) {
    return operand instanceof Predicate.Constant
        && !compiler.truth(operand.expression()).orElse(true);
  }

  private Term joined(List<Predicate> operands, boolean and, boolean negated) {
    String operator = and ? "and" : "or";
    List<Predicate> counted =
        and || negated ? operands : operands.stream().filter(one -> !isFalse(one)).toList();
    if (counted.isEmpty()) {
      return UNKNOWN;
    }
    disjunction |= !and && counted.size() > 1;
    Term all = null;
    for (Predicate operand : counted) {
      Term next = term(operand, negated);
      if (all == null) {
        all = next;
      } else if (all.unknown() || next.unknown()) {
        all = !and || all.unknown() && next.unknown() ? UNKNOWN : known(all, next);
      } else {
        all =
            new Term(
                operator + "(" + next.text() + ", " + all.text() + ")", Shape.OTHER, -1, false);
      }
    }
    return all == null ? UNKNOWN : all;
  }

  private static Term known(Term a, Term b) {
    return a.unknown() ? b : a;
  }

  private Term atom(Predicate leaf, boolean negated) {
    if (leaf instanceof Predicate.Compare compare) {
      Comparison op = compare.comparison();
      return compared(negated ? op.opposite() : op, compare.subject(), compare.constant());
    }
    if (leaf instanceof Predicate.IsNull test) {
      return isNull(test.subject(), test.negated() == negated);
    }
    if (leaf instanceof Predicate.In in) {
      return in(in, in.negated() == negated);
    }
    if (leaf instanceof Predicate.Search search) {
      return search(search, search.negated() != negated);
    }
    Term known = compared(Comparison.NOT_EQUAL, leaf.expression(), Literal.IntegerLiteral.of(0));
    return negated && !known.unknown() ? not(known) : known;
  }

  /** The opposite of a term that has none of its own. */
  private static Term not(Term term) {
    return new Term("not(" + term.text() + ")", Shape.OTHER, term.key(), false);
  }

  /** A key, or a function of one whose order may be the key's. */
  private Optional<Side> side(Expression given) {
    Expression expression = given.bare();
    Expression wanted = KeyCondition.plain(expression);
    int key = forms.indexOf(wanted);
    if (key >= 0) {
      return Optional.of(new Side(key, printed(key), Identifier.of(KeySpace.name(key)), false));
    }
    if (!(expression instanceof FunctionCall call)
        || call.arguments().isEmpty()
        || call.arguments().size() > 3
        || !followed(call)) {
      return Optional.empty();
    }
    Optional<Side> inner = Optional.empty();
    List<String> printed = new ArrayList<>();
    List<Expression> over = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      if (compiler.isConstant(argument)) {
        printed.add(argument.text());
        over.add(argument);
        continue;
      }
      Optional<Side> found = side(argument);
      if (inner.isPresent() || found.isEmpty()) {
        return Optional.empty();
      }
      inner = found;
      printed.add(found.get().text());
      over.add(found.get().over());
    }
    return inner.map(
        side ->
            new Side(
                side.key(),
                call.name() + "(" + String.join(", ", printed) + ")",
                new FunctionCall(call.name(), call.parameters(), over, false),
                true));
  }

  private static boolean followed(FunctionCall call) {
    return FOLLOWED.contains(call.name())
        || FOLLOWED_STARTS.stream().anyMatch(call.name()::startsWith);
  }

  private String printed(int key) {
    return KeyCondition.nameOf(space.expressions().get(key));
  }

  private Term compared(Comparison op, Expression given, Expression constant) {
    Side side = side(given).orElse(null);
    if (side == null) {
      return given.bare() instanceof Identifier column ? wrapped(op, column, constant) : UNKNOWN;
    }
    Optional<TypedExpression> compiled = overKeys.compile(side.over());
    return compiled
        .flatMap(c -> range(op, c.type().bare(), constant))
        .map(
            range ->
                new Term(
                    "(" + side.text() + range + ")",
                    shape(op),
                    side.key(),
                    straight(compiled.get())))
        .orElse(UNKNOWN);
  }

  /** Whether a chain never goes down on its whole argument, as far as 26.7 knows. */
  private static boolean straight(TypedExpression compiled) {
    return FunctionChain.of(compiled).filter(FunctionChain::plainlyIncreasing).isPresent();
  }

  private static Shape shape(Comparison op) {
    return op.isBound() ? Shape.RANGE : op == Comparison.EQUAL ? Shape.POINT : Shape.OTHER;
  }

  private Optional<String> range(Comparison op, DataType type, Expression constant) {
    return RangeText.of(compiler, type, constant).flatMap(range -> range.text(op));
  }

  /** {@code column op constant} where a key is a function of the column. */
  private Term wrapped(Comparison op, Identifier column, Expression constant) {
    for (int key = 0; key < space.size(); key++) {
      TypedExpression function = functionOf(key, column).orElse(null);
      if (function == null || (op != Comparison.EQUAL && !straight(function))) {
        continue;
      }
      Expression value = FilterCompiler.cast(constant, compiler.type(column).orElseThrow());
      Expression applied = FilterCompiler.replace(space.expressions().get(key), column, value);
      // Neighbours may have one result, which is in the range then.
      Optional<String> range = range(op.inclusive(), function.type().bare(), applied);
      if (range.isPresent()) {
        return new Term("(" + printed(key) + range.get() + ")", shape(op), key, true);
      }
    }
    return UNKNOWN;
  }

  private Term isNull(Expression operand, boolean yes) {
    return side(operand)
        .filter(side -> !side.chained())
        .map(
            side ->
                new Term(
                    "(" + side.text() + (yes ? " isNull" : " isNotNull") + ")",
                    Shape.OTHER,
                    side.key(),
                    false))
        .orElse(UNKNOWN);
  }

  private Term in(Predicate.In in, boolean yes) {
    Optional<List<Expression>> elements = in.members();
    // A large set prunes by ranges that cover it.
    Optional<ValueSet> large =
        ValueSet.of(in.set())
            .filter(set -> yes && set.covering(in.subject(), compiler.strict()).isPresent());
    if (elements.isEmpty() && large.isEmpty()) {
      return UNKNOWN;
    }
    List<Expression> sides =
        PredicateBinder.isTuple(in.subject()) ? in.subject().children() : List.of(in.subject());
    Set<Expression> distinct = new HashSet<>();
    elements.orElse(List.of()).stream()
        .filter(element -> !(element.bare() instanceof Literal.NullLiteral))
        .forEach(element -> distinct.add(KeyCondition.plain(element)));
    List<String> printed = new ArrayList<>();
    int key = -1;
    boolean straight = large.isEmpty();
    for (Expression each : sides) {
      Optional<Side> side = side(each);
      if (side.isPresent()) {
        printed.add(side.get().text());
        key = side.get().key();
        straight &= !side.get().chained();
      } else if (each.bare() instanceof Identifier column) {
        for (int i = 0; i < space.size(); i++) {
          if (functionOf(i, column).isPresent()) {
            printed.add(printed(i));
            key = i;
            break;
          }
        }
      }
    }
    if (printed.isEmpty()) {
      return UNKNOWN;
    }
    String of = printed.size() == 1 ? printed.get(0) : "(" + String.join(", ", printed) + ")";
    boolean point = yes && distinct.size() == 1 && printed.size() == 1 && straight;
    return new Term(
        "("
            + of
            + (yes ? " in " : " notIn ")
            + large.map(ValueSet::size).orElse((long) distinct.size())
            + "-element set)",
        point ? Shape.POINT : Shape.OTHER,
        printed.size() == 1 ? key : -1,
        straight);
  }

  /** A key that is a function of a column alone. */
  private Optional<TypedExpression> functionOf(int key, Identifier column) {
    return Optional.of(space.expressions().get(key).bare())
        .filter(expression -> !(expression instanceof Identifier))
        .flatMap(compiler::compile)
        .filter(compiled -> compiled.columns().equals(Set.of(column.name())));
  }

  private Term search(Predicate.Search search, boolean negated) {
    Comparison equality = negated ? Comparison.NOT_EQUAL : Comparison.EQUAL;
    if (search.kind() == SearchKind.EMPTY) {
      return compared(equality, search.subject(), new Literal.StringLiteral(""));
    }
    if (search.kind() == SearchKind.HAS) {
      return binder
          .in(search.needle().bare(), search.subject(), false)
          .map(in -> atom(in, negated))
          .orElse(UNKNOWN);
    }
    TextPrefix prefix = TextPrefix.of(search, compiler).orElse(null);
    if (prefix != null && prefix.whole()) {
      return compared(equality, search.subject(), prefix.start());
    }
    Side side = side(search.subject()).filter(one -> !one.chained()).orElse(null);
    if (side == null
        || prefix == null
        || prefix.bytes().length == 0
        || (negated && !prefix.sufficient())
        || space.types().get(side.key()).bare() != PlainType.STRING) {
      return UNKNOWN;
    }
    String end = prefix.end().map(Expression::text).orElse("+Inf");
    String range = "(" + side.text() + " in [" + prefix.start().text() + ", " + end + "))";
    Term term = new Term(range, Shape.RANGE, side.key(), true);
    return negated ? not(term) : term;
  }
}
