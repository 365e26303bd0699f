package io.coppice.parts.predicate;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.ValueSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Turns a filter into {@link Predicate}s with the same value for every row. It keeps the written
 * structure, puts constants on the right, and removes the conversions that a planner has added.
 * Confined to one thread.
 */
public final class PredicateBinder {
  private static final Map<String, String> NEGATED =
      Map.of(
          "notIn", "in",
          "globalNotIn", "in",
          "isNotNull", "isNull",
          "notLike", "like",
          "notILike", "ilike",
          "notEmpty", "empty");

  private final FilterCompiler compiler;
  private final ImplicitCasts casts;
  private final Preimages preimages;

  /** A binder for the columns of a compiler. Columns that it lacks are bound without types. */
  public PredicateBinder(ExpressionCompiler compiler) {
    this.compiler = new FilterCompiler(compiler);
    this.casts = new ImplicitCasts(this.compiler);
    this.preimages = new Preimages(this.compiler);
  }

  public FilterCompiler compiler() {
    return compiler;
  }

  public Predicate bind(Expression filter) {
    if (filter.bare() instanceof FunctionCall call) {
      String name = ExpressionCompiler.canonicalName(call.name());
      int count = call.arguments().size();
      if (name.equals("and") && count > 1) {
        return new Predicate.And(operands(call));
      }
      if (name.equals("or") && count > 1) {
        return new Predicate.Or(operands(call));
      }
      if (name.equals("not") && count == 1) {
        return new Predicate.Not(bind(call.arguments().get(0)));
      }
      if (name.equals("indexHint") && count > 0) {
        return new Predicate.Hint(call, Predicate.and(operands(call)));
      }
    }
    if (compiler.isConstant(filter)) {
      return new Predicate.Constant(filter.bare());
    }
    Expression plain = casts.withoutWrappers(filter.bare());
    return plain instanceof FunctionCall call && !call.arguments().isEmpty()
        ? leaf(call).orElseGet(() -> new Predicate.Other(plain))
        : new Predicate.Other(plain);
  }

  private List<Predicate> operands(FunctionCall call) {
    return call.arguments().stream().map(this::bind).toList();
  }

  private Optional<Predicate> leaf(FunctionCall call) {
    String written = ExpressionCompiler.canonicalName(call.name());
    boolean negated = NEGATED.containsKey(written);
    String name = NEGATED.getOrDefault(written, written);
    int count = call.arguments().size();
    Expression first = casts.unwrapped(call.arguments().get(0).bare());
    Expression last = casts.unwrapped(call.arguments().get(count - 1).bare());
    if (count == 1 && name.equals("isNull")) {
      return Optional.of(new Predicate.IsNull(first, negated));
    }
    if (count == 2 && (name.equals("in") || name.equals("globalIn"))) {
      return in(first, call.arguments().get(1).bare(), negated);
    }
    if (count == 2
        && name.equals("ifNull")
        && first instanceof FunctionCall
        && last.equals(Predicate.Constant.FALSE.expression())) {
      return Optional.of(new Predicate.NullAsFalse(call, bind(first)));
    }
    return Comparison.of(name)
        .filter(any -> count == 2)
        .map(comparison -> compare(first, comparison, last))
        .or(() -> SearchKind.of(name).flatMap(kind -> search(call, name, kind, first, negated)));
  }

  private Predicate compare(Expression left, Comparison comparison, Expression right) {
    if (compiler.isConstant(left)) {
      return compiler.isConstant(right)
          ? new Predicate.Constant(comparison.call(left, right))
          : compare(right, comparison.flipped(), left);
    }
    Optional<List<Expression>> elements = elementsBeside(left, right);
    if (elements.isPresent()
        && !hidesConstantName(left, right)
        && !hidesConstantName(right, left)) {
      return new Predicate.CompareTuples(
          comparison.call(left, right), left.children(), comparison, elements.get());
    }
    return compiler.isConstant(right)
        ? casts.narrowed(new Predicate.Compare(left, comparison, right))
        : new Predicate.CompareColumns(comparison.call(left, right), comparison);
  }

  /**
   * Whether a tuple that is not constant may have a constant text beside an enum. There the text is
   * compared by name, but on its own it would be compared by number.
   */
  private boolean hidesConstantName(Expression tuple, Expression other) {
    return !compiler.isConstant(tuple)
        && tuple.children().stream()
            .filter(compiler::isConstant)
            .flatMap(one -> compiler.type(one).stream())
            .anyMatch(type -> type.contains(DataType::isStringOrFixedString))
        && compiler.type(other).filter(type -> type.contains(DataType::isEnum)).isPresent();
  }

  /** The comparison of two expressions. */
  Predicate bind(Expression left, Comparison comparison, Expression right) {
    return bind(comparison.call(left, right));
  }

  /** One comparison for each pair of elements. */
  public List<Predicate> elementwise(Predicate.CompareTuples tuples, Comparison comparison) {
    return IntStream.range(0, tuples.left().size())
        .mapToObj(i -> bind(tuples.left().get(i), comparison, tuples.right().get(i)))
        .toList();
  }

  /** One equality for each member of a list. */
  public List<Predicate> equalities(Predicate.In in) {
    return in.members().orElseThrow().stream()
        .map(member -> compare(in.subject(), Comparison.EQUAL, member.bare()))
        .toList();
  }

  /**
   * The elements of what a written tuple is compared with, if that is such a tuple or a constant.
   */
  Optional<List<Expression>> elementsBeside(Expression tuple, Expression other) {
    int size = isTuple(tuple) ? tuple.children().size() : 0;
    if (size == 0 || isTuple(other.bare())) {
      return Optional.of(other.bare().children()).filter(all -> size > 0 && all.size() == size);
    }
    return Optional.of(other)
        .filter(one -> compiler.isConstant(one) && !compiler.isNull(one))
        .filter(
            one ->
                compiler
                    .type(one)
                    .filter(t -> t.isTuple() && t.children().size() == size)
                    .isPresent())
        .map(
            one ->
                IntStream.rangeClosed(1, size)
                    .<Expression>mapToObj(
                        i -> FunctionCall.of("tupleElement", one, Literal.IntegerLiteral.of(i)))
                    .toList());
  }

  /** Whether an expression is a tuple that is written out. */
  public static boolean isTuple(Expression expression) {
    return expression instanceof FunctionCall call && call.name().equals("tuple");
  }

  /** {@code subject IN set}; empty if the set is not constant. */
  public Optional<Predicate> in(Expression subject, Expression set, boolean negated) {
    if (ValueSet.of(set).isPresent()) {
      return Optional.of(new Predicate.In(subject, set, Optional.empty(), negated));
    }
    boolean list =
        isTuple(set) || (set instanceof FunctionCall call && call.name().equals("array"));
    // A container of the subject's own depth is one member.
    int depth = compiler.type(subject).map(PredicateBinder::depth).orElse(0);
    List<Expression> members =
        list && (depth == 0 || compiler.type(set).filter(t -> depth(t) == depth).isEmpty())
            ? set.children()
            : List.of(set);
    return members.stream().allMatch(compiler::isConstant)
        ? Optional.of(casts.narrowed(new Predicate.In(subject, set, Optional.of(members), negated)))
        : Optional.empty();
  }

  private static int depth(DataType given) {
    DataType type = given.bare();
    List<DataType> inner =
        type instanceof DataType.MapType map ? List.of(map.value()) : type.children();
    return type.isContainer()
        ? 1 + inner.stream().mapToInt(PredicateBinder::depth).max().orElse(0)
        : 0;
  }

  private Optional<Predicate> search(
      FunctionCall call, String name, SearchKind kind, Expression first, boolean negated) {
    List<Expression> rest = call.arguments().subList(1, call.arguments().size());
    if (rest.size() != (kind == SearchKind.EMPTY ? 0 : 1)
        && !(kind.takesTokenizer() && rest.size() == 2)) {
      return Optional.empty();
    }
    boolean map =
        name.startsWith("map")
            || (kind == SearchKind.HAS && compiler.type(first).filter(DataType::isMap).isPresent());
    Expression subject =
        map ? FunctionCall.of(name.contains("Value") ? "mapValues" : "mapKeys", first) : first;
    return Optional.of(new Predicate.Search(call, kind, subject, rest, negated));
  }

  /**
   * A condition on a column that follows from a comparison of monotonic functions of it. Finding it
   * takes a search, so ask only for an index that has the column and cannot use the comparison.
   */
  public Optional<Predicate> preimage(Predicate.Compare compare) {
    return preimages.of(compare);
  }
}
