package io.coppice.parts.scan;

import static io.coppice.parts.predicate.FilterCompiler.cast;
import static io.coppice.parts.predicate.FilterCompiler.replace;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.FunctionChain;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.Predicate.Compare;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.predicate.SearchKind;
import io.coppice.parts.predicate.TextPrefix;
import io.coppice.parts.skip.IndexAnswer;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float4Vector;
import org.apache.arrow.vector.Float8Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * What a filter says of the expressions of a {@link KeySpace}: whether rows whose values lie in a
 * box may, or may not, pass.
 *
 * <p>Immutable; any thread may use it. {@link #over} binds it to values.
 */
final class KeyCondition {
  /*
   * The filter is a tree of AND, OR, NOT over comparisons. A comparison is understood when, with each of the
   * space's expressions replaced by a name, one side is a constant and the other
   *   - is a name, or a chain of functions over one that is monotonic where it matters: the comparison is made
   *     for every row of values at once, and a box is answered from its two ends; or
   *   - is a column that the space has only under a function, as `t` is under toDate(t): the function is
   *     applied to the constant instead. Such an answer never says "all rows pass"; or
   *   - is a chain over such a column: the comparison is solved for the column first.
   * Whatever else is said of the space's expressions alone is known where each has one value: then the
   * condition is evaluated as it stands. Everything else is unknown. The comparison itself is done by the
   * expressions' own functions, so that types convert here exactly as they do in the filter.
   *
   * A NULL fulfils no condition but IS NULL; whichever way a condition on it is counted here, its opposite is
   * counted the other way, so that AND, OR and NOT leave no row out.
   */

  /** Remainders of dividing by it fit into a byte, signed or not. */
  private static final BigInteger MAX_DIVISOR = BigInteger.valueOf(128);

  private static final BlockCondition<Bound> UNKNOWN = BlockCondition.unknown();

  private static final byte UNORDERED = 2;

  /** No comparison: the expression has no value for some row. */
  private static final int FAILED = 3;

  private final KeySpace space;
  private final List<Expression> forms;
  private final Set<String> keyColumns = new HashSet<>();
  private final PredicateBinder binder;
  private final FilterCompiler compiler;
  private final FilterCompiler overKeys;
  private final BlockCondition<Bound> root;
  private final boolean boundsKnown;
  private final boolean unknown;
  private boolean byRanges = true;

  /**
   * A comparison of a chain over the key {@code column} with a constant.
   *
   * @param always whether the chain goes up or down, if it does so for all values
   * @param at what is compared for a value of the key
   * @param next the same for the value after it; empty if there is no such
   * @param previous the same for the value before it
   * @param floats whether the expression may be NaN
   * @param several whether the neighbours of a value that equals the constant may equal it too
   * @param relaxed whether that all rows pass can never be said
   */
  private record Atom(
      int column,
      FunctionChain chain,
      Optional<Boolean> always,
      Comparison op,
      Compared at,
      Optional<Compared> next,
      Optional<Compared> previous,
      boolean floats,
      boolean several,
      boolean relaxed)
      implements BlockCondition<Bound> {
    @Override
    public IndexAnswer ask(Bound bound) {
      return bound.ask(this, bound.box);
    }

    @Override
    public boolean exactAtPoints() {
      return !relaxed;
    }
  }

  /**
   * How an expression lies to a constant.
   *
   * @param less it is less
   * @param equal they are equal
   * @param ordered it equals itself: it is neither NULL nor NaN; empty if that is always so
   */
  private record Compared(
      TypedExpression less, TypedExpression equal, Optional<TypedExpression> ordered) {}

  /**
   * @param filter simplified
   * @param binder which has bound the filter; it is used only here
   */
  KeyCondition(Predicate filter, KeySpace space, PredicateBinder binder) {
    this(filter, space, binder, false);
  }

  /**
   * @param boundsKnown whether the bounds of the keys' columns are asked too, which tell all that
   *     an increasing key does
   */
  KeyCondition(Predicate filter, KeySpace space, PredicateBinder binder, boolean boundsKnown) {
    this.boundsKnown = boundsKnown;
    this.space = space;
    this.binder = binder;
    this.compiler = binder.compiler();
    this.overKeys = space.compiler();
    this.forms = space.expressions().stream().map(KeyCondition::written).toList();
    space.expressions().forEach(key -> key.collectNames(keyColumns));
    this.root = BlockCondition.of(filter, this::leaf);
    this.unknown = root.useless();
  }

  /** The structure by which keys are matched: {@code (a + 1)} equals {@code plus(a, 1)}. */
  static Expression plain(Expression given) {
    Expression expression = ExpressionRewriter.withChildren(given.bare(), KeyCondition::plain);
    return expression instanceof FunctionCall call && call.operator()
        ? new FunctionCall(call.name(), call.parameters(), call.arguments(), false)
        : expression;
  }

  /** The name of a key in a plan or a batch. */
  static String nameOf(Expression key) {
    return withoutOperators(key).text();
  }

  private static Expression withoutOperators(Expression given) {
    Expression expression = given.bare();
    return expression instanceof FunctionCall call
        ? new FunctionCall(
            call.name(),
            call.parameters(),
            call.arguments().stream().map(KeyCondition::withoutOperators).toList(),
            false)
        : expression;
  }

  /**
   * The structure of a key as a filter has it. Partition keys have moduloLegacy for %: of another
   * type, and with the same values as long as that is wide enough for every remainder.
   */
  static Expression written(Expression key) {
    boolean remainder =
        key.bare() instanceof FunctionCall call
            && call.name().equals("moduloLegacy")
            && call.arguments().size() == 2
            && call.arguments()
                .get(1)
                .integerValue()
                .filter(divisor -> divisor.abs().compareTo(MAX_DIVISOR) <= 0)
                .isPresent();
    return remainder
        ? plain(
            new FunctionCall("modulo", List.of(), ((FunctionCall) key.bare()).arguments(), false))
        : plain(key);
  }

  /** Whether nothing can be told whatever the box. */
  boolean unknown() {
    return unknown;
  }

  /** Whether ranges of the keys answer every condition of the filter, in the ways that 26.7 has. */
  boolean byRanges() {
    return byRanges;
  }

  private BlockCondition<Bound> leaf(Predicate leaf) {
    if (leaf instanceof Predicate.Constant) {
      return new BlockCondition.Known<>(
          leaf.equals(Predicate.Constant.FALSE) ? IndexAnswer.NEVER : IndexAnswer.ALWAYS);
    }
    if (Collections.disjoint(FilterCompiler.names(leaf.expression()), keyColumns)) {
      byRanges = false;
      return UNKNOWN;
    }
    BlockCondition<Bound> known = condition(leaf);
    byRanges &= !known.useless();
    return known.exactAtPoints()
        ? known
        : new BlockCondition.Combined<>(List.of(known, exact(leaf.expression())));
  }

  /** A condition that is evaluated where its keys have one value. */
  private BlockCondition<Bound> exact(Expression expression) {
    TypedExpression filter =
        overKeys.compile(rewrite(expression)).filter(TypedExpression::filterable).orElse(null);
    List<Integer> keys = filter == null ? null : keys(filter.columns()).orElse(null);
    return keys == null ? UNKNOWN : bound -> bound.evaluate(filter, keys);
  }

  /** The keys of those names; empty if one is none, or may be equal and yet differ. */
  private Optional<List<Integer>> keys(Set<String> names) {
    List<Integer> keys = new ArrayList<>();
    for (int i = 0; i < space.size(); i++) {
      if (names.contains(KeySpace.name(i))
          && (space.ends() == KeySpace.Ends.VALUE
              || !floating(space.types().get(i)) && !partlyOrdered(space.types().get(i)))) {
        keys.add(i);
      }
    }
    return keys.size() == names.size() && !keys.isEmpty() ? Optional.of(keys) : Optional.empty();
  }

  private BlockCondition<Bound> condition(Predicate leaf) {
    if (leaf instanceof Compare compare) {
      return compare(compare);
    }
    if (leaf instanceof Predicate.CompareTuples tuples && tuples.comparison() == Comparison.EQUAL) {
      return BlockCondition.all(
          binder.elementwise(tuples, Comparison.EQUAL).stream().map(this::condition).toList());
    }
    if (leaf instanceof Predicate.In in) {
      return in(in).negatedIf(in.negated());
    }
    if (leaf instanceof Predicate.IsNull test) {
      return key(test.subject())
          .<BlockCondition<Bound>>map(key -> bound -> bound.askNull(key))
          .orElse(UNKNOWN)
          .negatedIf(test.negated());
    }
    if (leaf instanceof Predicate.Search search && search.kind() != SearchKind.MATCH) {
      return TextPrefix.of(search, compiler)
          .map(prefix -> prefix(search.subject(), prefix).negatedIf(search.negated()))
          .orElse(UNKNOWN);
    }
    return leaf instanceof Predicate.Other || leaf instanceof Predicate.NullAsFalse
        ? compare(
            new Compare(leaf.expression(), Comparison.NOT_EQUAL, Literal.IntegerLiteral.of(0)))
        : UNKNOWN;
  }

  private BlockCondition<Bound> compare(Compare compare) {
    Expression side = compare.subject();
    if (!compiler.followsOrder(side, compare.constant())) {
      return UNKNOWN;
    }
    List<BlockCondition<Bound>> all = new ArrayList<>();
    Expression rewritten = rewrite(side);
    if (overKeys.compile(rewritten).isPresent()) {
      all.add(atom(rewritten, compare.comparison(), compare.constant(), false));
    }
    boolean direct = all.stream().anyMatch(one -> !one.useless());
    if (compare.comparison() != Comparison.NOT_EQUAL && keysAreOtherFunctions(side, rewritten)) {
      binder
          .preimage(compare)
          .ifPresent(ofColumn -> all.add(BlockCondition.of(ofColumn, this::leaf).necessary()));
    }
    for (int i = 0; side instanceof Identifier && i < space.size(); i++) {
      Optional<BlockCondition<Bound>> ofKey = wrapped(compare, i);
      ofKey.ifPresent(all::add);
      direct |= ofKey.isPresent() && (!compare.comparison().isBound() || plainlyIncreasing(i));
    }
    byRanges &= direct;
    return all.size() == 1 ? all.get(0) : new BlockCondition.Combined<>(all);
  }

  private boolean plainlyIncreasing(int key) {
    return compiler
        .compile(space.expressions().get(key))
        .flatMap(FunctionChain::of)
        .filter(FunctionChain::plainlyIncreasing)
        .isPresent();
  }

  /** Whether some keys are functions of the column of a call, which contains none of them. */
  private boolean keysAreOtherFunctions(Expression side, Expression rewritten) {
    Set<String> columns = FilterCompiler.names(side);
    Set<String> used = FilterCompiler.names(rewritten);
    boolean found = false;
    for (int i = 0; side instanceof FunctionCall && i < space.size(); i++) {
      if (space.expressions().get(i).bare() instanceof FunctionCall key) {
        if (used.contains(KeySpace.name(i))) {
          return false;
        }
        found |=
            FilterCompiler.names(key).equals(columns) && !(boundsKnown && plainlyIncreasing(i));
      }
    }
    return found;
  }

  /** A comparison of an expression over the names of keys, if that is a chain over one key. */
  private BlockCondition<Bound> atom(
      Expression side, Comparison op, Expression constant, boolean relaxed) {
    TypedExpression compiled = overKeys.compile(side).orElseThrow();
    FunctionChain chain = FunctionChain.of(compiled).orElse(null);
    if (chain == null || partlyOrdered(compiled.type()) || partlyOrdered(chain.column().type())) {
      return UNKNOWN;
    }
    int key = KeySpace.index(chain.column().name());
    boolean floats = floating(compiled.type());
    boolean unordered =
        floats
            || compiled.type().storage().nullable()
            || space.types().get(key).storage().nullable();
    Optional<Compared> at = compared(side, constant, unordered);
    if (at.isEmpty()) {
      return UNKNOWN;
    }
    boolean inOrder = chain.steps().isEmpty() && space.ends() != KeySpace.Ends.EXTREMES;
    Optional<Compared> next = Optional.empty();
    Optional<Compared> previous = Optional.empty();
    if (space.ends() == KeySpace.Ends.NEIGHBOURS && key + 1 < space.size() && whole(key)) {
      next = compared(moved(side, key, "plus"), constant, unordered);
      previous = compared(moved(side, key, "minus"), constant, unordered);
    }
    // A DateTime64 can hold times beyond the years for which its functions keep the order.
    boolean byRange = !chain.steps().isEmpty() && chain.column().type().bare().isDateTime64();
    return new Atom(
        key,
        chain,
        byRange ? Optional.empty() : chain.increasing(),
        op,
        at.get(),
        next,
        previous,
        floats,
        compiler.mayEqualSeveral(constant, compiled.type().bare()),
        relaxed || floats && !inOrder);
  }

  private Optional<Compared> compared(Expression side, Expression constant, boolean unordered) {
    Optional<TypedExpression> less = test(side, Comparison.LESS, constant);
    Optional<TypedExpression> equal = test(side, Comparison.EQUAL, constant);
    Optional<TypedExpression> ordered =
        unordered ? test(side, Comparison.EQUAL, side) : Optional.empty();
    return less.isPresent() && equal.isPresent() && unordered == ordered.isPresent()
        ? Optional.of(new Compared(less.get(), equal.get(), ordered))
        : Optional.empty();
  }

  private Optional<TypedExpression> test(Expression left, Comparison op, Expression right) {
    return overKeys.compile(op.call(left, right)).filter(TypedExpression::filterable);
  }

  /** Whether a key's values are whole, so that each has a next one. */
  private boolean whole(int key) {
    DataType type = space.types().get(key).bare();
    return type.isInteger() || type.isDateOrDate32() || type.isDateTime();
  }

  /**
   * The expression of the key's next or previous value. Where there is none the value is any other:
   * no row is beyond the last value, so that whatever is said of such rows is right.
   */
  private Expression moved(Expression side, int key, String function) {
    Expression name = Identifier.of(KeySpace.name(key));
    Expression moved = FunctionCall.of(function, name, Literal.IntegerLiteral.of(1));
    return replace(side, name, cast(moved, space.types().get(key).withoutLowCardinality()));
  }

  private static boolean floating(DataType given) {
    return given.bare().isFloat();
  }

  /**
   * Whether a container, Variant or Dynamic can hold NULL or NaN. Such values lie anywhere between
   * two keys, and fail comparisons that both keys pass.
   */
  static boolean partlyOrdered(DataType given) {
    return given.bare().isSemiStructured()
        || given.bare().children().stream()
            .anyMatch(t -> t.nullable() || floating(t) || partlyOrdered(t));
  }

  /** The expression with the space's expressions replaced by their names. */
  private Expression rewrite(Expression given) {
    Expression expression = given.bare();
    int key = forms.indexOf(plain(expression));
    if (key >= 0) {
      Expression name = Identifier.of(KeySpace.name(key));
      boolean legacy = !forms.get(key).equals(plain(space.expressions().get(key)));
      return legacy
          ? compiler.compile(expression).map(e -> cast(name, e.type())).orElse(expression)
          : name;
    }
    // The names of keys have their types without LowCardinality.
    return expression instanceof FunctionCall call && !showsType(call)
        ? FilterCompiler.withArguments(call, call.arguments().stream().map(this::rewrite).toList())
        : expression;
  }

  /** Whether a call's result may have the declared type of an argument in it. */
  private boolean showsType(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    return name.equals("toTypeName")
        || (name.endsWith("CAST")
            && compiler.type(call).filter(DataType::isVariantOrDynamic).isPresent());
  }

  /** The key that has the values of an expression. */
  private Optional<Integer> key(Expression expression) {
    Expression form = plain(expression);
    return Optional.of(forms.indexOf(form))
        .filter(key -> key >= 0 && plain(space.expressions().get(key)).equals(form));
  }

  /** A comparison of a column, where key {@code index} is a function of that column alone. */
  private Optional<BlockCondition<Bound>> wrapped(Compare compare, int index) {
    Expression key = space.expressions().get(index).bare();
    if (key instanceof Identifier) {
      return Optional.empty();
    }
    TypedExpression column = compiler.compile(compare.subject()).orElseThrow();
    TypedExpression function = compiler.compile(key).orElse(null);
    if (function == null
        || !(column instanceof TypedExpression.ColumnReference)
        || !function.columns().equals(column.columns())
        || partlyOrdered(function.type())
        || partlyOrdered(column.type())) {
      return Optional.empty();
    }
    DataType type = column.type().bare();
    Optional<FunctionChain> chain = FunctionChain.of(function);
    Optional<Boolean> increasing = chain.flatMap(FunctionChain::increasing);
    Expression value = compiler.converted(compare.constant(), type).value().orElse(null);
    // 0 and -0 are equal, and a function may tell them apart.
    if (value == null || (type.isFloat() && increasing.isEmpty())) {
      return Optional.empty();
    }
    Comparison op = compare.comparison();
    Expression name = Identifier.of(KeySpace.name(index));
    Expression applied = compiler.substitute(key, compare.subject(), value);
    if ((function.type().holdsNull() || floating(function.type()))
        && !compiler.holds(applied, Comparison.EQUAL, applied)) {
      return Optional.empty(); // the constant's key is NULL or NaN, which no comparison finds
    }
    // Integers stay distinct also where they wrap round.
    boolean strict =
        (increasing.isPresent() || type.isInteger())
            && chain.filter(FunctionChain::strict).isPresent();
    if (!op.isBound()) {
      return op == Comparison.EQUAL || strict
          ? Optional.of(atom(name, op, applied, !strict))
          : Optional.empty();
    }
    if (increasing.isPresent()) {
      Comparison on = increasing.get() ? op : op.flipped();
      return Optional.of(atom(name, strict ? on : on.inclusive(), applied, !strict));
    }
    if (!type.isDateTime() || chain.filter(one -> growsPastFirstDay(one, value)).isEmpty()) {
      return Optional.empty();
    }
    // In some zones the first hours of 1970 wrap round to the greatest result.
    BlockCondition<Bound> bound = atom(name, op.inclusive(), applied, true);
    Expression first = replace(key, compare.subject(), cast(Literal.IntegerLiteral.of(0), type));
    return Optional.of(
        op.isLowerBound()
            ? bound
            : BlockCondition.any(
                List.of(bound, atom(name, Comparison.GREATER_OR_EQUAL, first, true))));
  }

  /** Whether a function of a DateTime grows from the second day of 1970 on, where a time lies. */
  private boolean growsPastFirstDay(FunctionChain chain, Expression time) {
    Expression secondDay = Literal.IntegerLiteral.of(86_400);
    Optional<Values> low = compiler.compile(secondDay).flatMap(TypedExpression::constantValue);
    return chain.steps().size() == 1
        && chain.increasing(argument -> low, FunctionChain.End.OPEN).orElse(false)
        && compiler.holds(
            FunctionCall.of("toUInt32", time), Comparison.GREATER_OR_EQUAL, secondDay);
  }

  private BlockCondition<Bound> in(Predicate.In in) {
    List<Expression> members = in.members().orElse(null);
    if (members == null) {
      return UNKNOWN;
    }
    int key = key(in.subject()).orElse(-1);
    KeyMembers sorted =
        key < 0 ? null : KeyMembers.of(space.types().get(key), members).orElse(null);
    if (sorted != null) {
      return bound -> sorted.ask(bound.values.get(key), bound.box, key);
    }
    return Threshold.KEY_SET_MEMBERS.isExceededBy(members.size())
        ? UNKNOWN
        : BlockCondition.any(binder.equalities(in).stream().map(this::condition).toList());
  }

  /** A FixedString is left out: a pattern sees its zero bytes at the end, an equality does not. */
  private BlockCondition<Bound> prefix(Expression side, TextPrefix prefix) {
    if (compiler.type(side).filter(type -> type == PlainType.STRING).isEmpty()
        || (prefix.bytes().length == 0 && !prefix.whole())) {
      return UNKNOWN;
    }
    if (prefix.whole()) {
      return compare(new Compare(side, Comparison.EQUAL, prefix.start()));
    }
    List<BlockCondition<Bound>> both = new ArrayList<>();
    both.add(compare(new Compare(side, Comparison.GREATER_OR_EQUAL, prefix.start())));
    prefix.end().ifPresent(end -> both.add(compare(new Compare(side, Comparison.LESS, end))));
    return prefix.sufficient() ? BlockCondition.all(both) : BlockCondition.all(both).necessary();
  }

  /** The condition over values. */
  Bound over(List<FieldVector> values, int rows) {
    return new Bound(values, rows);
  }

  /** Comparisons made for every row of values. Confined to one thread; borrows the vectors. */
  final class Bound {
    private final List<FieldVector> values;
    private final Map<Compared, Optional<byte[]>> compared = new java.util.IdentityHashMap<>();
    private final Map<TypedExpression, Optional<BitSet>> evaluated =
        new java.util.IdentityHashMap<>();
    private final Map<TypedExpression, Values> arguments = new java.util.IdentityHashMap<>();
    private final VectorSchemaRoot batch;
    private final int rows;

    /** The box that is being asked about. */
    private KeyBox box;

    private Bound(List<FieldVector> values, int rows) {
      this.values = values;
      this.rows = rows;
      List<FieldVector> named = new ArrayList<>();
      List<org.apache.arrow.vector.types.pojo.Field> fields = new ArrayList<>();
      for (int i = 0; i < values.size(); i++) {
        org.apache.arrow.vector.types.pojo.Field f = values.get(i).getField();
        fields.add(
            new org.apache.arrow.vector.types.pojo.Field(
                KeySpace.name(i), f.getFieldType(), f.getChildren()));
        named.add(values.get(i));
      }
      this.batch = new NamedBatch(fields, named, rows);
    }

    /** Whether rows in the box may pass, and whether they may not. */
    IndexAnswer ask(KeyBox asked) {
      box = asked;
      return root.ask(this);
    }

    private IndexAnswer evaluate(TypedExpression filter, List<Integer> keys) {
      int row = onlyRow(keys, box);
      if (row < 0) {
        return IndexAnswer.UNKNOWN;
      }
      return evaluated
          .computeIfAbsent(
              filter, any -> FilterCompiler.attempt(() -> Optional.of(filter.filter(batch))))
          .map(holds -> holds.get(row) ? IndexAnswer.ALWAYS : IndexAnswer.NEVER)
          .orElse(IndexAnswer.UNKNOWN);
    }

    /** A row that has the one value that each of the keys has in the box, or -1. */
    private int onlyRow(List<Integer> keys, KeyBox box) {
      for (int key : keys) {
        if (!point(key, box.low[key], box.high[key])) {
          return -1;
        }
      }
      for (int candidate : keys) {
        int row = box.low[candidate];
        if (keys.stream().allMatch(key -> same(key, row, box.low[key]))) {
          return row;
        }
      }
      return -1;
    }

    private boolean point(int key, int low, int high) {
      return low >= 0 && high >= 0 && same(key, low, high);
    }

    private boolean same(int key, int a, int b) {
      return a == b
          || space.operators().get(key).compare(values.get(key), a, values.get(key), b) == 0;
    }

    private IndexAnswer askNull(int column) {
      FieldVector vector = values.get(column);
      int low = box.low[column];
      int high = box.high[column];
      boolean lowNull = low >= 0 && vector.isNull(low);
      boolean highNull =
          high < 0
              ? vector.getField().isNullable()
              : vector.isNull(high) && box.highIncluded[column];
      return new IndexAnswer(highNull, !lowNull);
    }

    private IndexAnswer ask(Atom atom, KeyBox box) {
      int low = box.low[atom.column()];
      int high = box.high[atom.column()];
      boolean withLow = box.lowIncluded[atom.column()];
      boolean withHigh = box.highIncluded[atom.column()];
      int a = low < 0 ? -1 : side(atom.at(), low);
      int b = high < 0 ? 1 : side(atom.at(), high);
      if (a == FAILED || b == FAILED) {
        return IndexAnswer.UNKNOWN;
      }
      boolean ofKey = atom.chain().steps().isEmpty();
      if (a == UNORDERED && (ofKey || last(values.get(atom.column()), low))) {
        // Behind a NULL or a NaN there is nothing else.
        return new IndexAnswer(atom.floats() && atom.op() == Comparison.NOT_EQUAL, true);
      }
      boolean mayBeNaN = atom.floats() && (high < 0 || b == UNORDERED && withHigh);
      if (low >= 0 && !withLow && atom.next().isPresent()) {
        int next = side(atom.next().get(), low);
        withLow = next != FAILED;
        a = withLow ? next : a;
      }
      if (high >= 0 && !withHigh && b != UNORDERED && atom.previous().isPresent()) {
        int previous = side(atom.previous().get(), high);
        withHigh = previous != FAILED;
        b = withHigh ? previous : b;
      }
      if (!ofKey) {
        boolean exact =
            space.ends() == KeySpace.Ends.VALUE || !floating(atom.chain().column().type());
        Optional<Boolean> up =
            exact && point(atom.column(), low, high)
                ? Optional.of(true)
                : atom.always()
                    .or(() -> atom.chain().increasing(at -> end(at, low), at -> end(at, high)));
        if (up.isEmpty()) {
          return IndexAnswer.UNKNOWN;
        }
        // Different arguments may have one result: an end left out may still be there. A NULL is
        // the greatest of the arguments, its result not the least.
        withLow = true;
        withHigh = true;
        boolean lowOpen = up.get() ? low < 0 : high < 0;
        boolean highOpen = up.get() ? high < 0 : low < 0;
        int first = up.get() ? a : b;
        int last = up.get() ? b : a;
        a = lowOpen || first == UNORDERED ? -1 : first;
        b = highOpen ? 1 : last;
      }
      boolean below = a < 0;
      boolean above = b > 0;
      boolean lowEqual = a == 0 && (withLow || atom.several());
      boolean highEqual = b == 0 && (withHigh || atom.several());
      IndexAnswer answer =
          switch (atom.op()) {
            case LESS -> new IndexAnswer(below, above || highEqual);
            case LESS_OR_EQUAL -> new IndexAnswer(below || lowEqual, above);
            case GREATER -> new IndexAnswer(above, below || lowEqual || mayBeNaN);
            case GREATER_OR_EQUAL -> new IndexAnswer(above || highEqual, below || mayBeNaN);
            case EQUAL ->
                new IndexAnswer((below || lowEqual) && (above || highEqual), a != 0 || b != 0);
            case NOT_EQUAL ->
                new IndexAnswer(
                    atom.relaxed() && atom.floats() || a != 0 || b != 0,
                    (below || lowEqual) && (above || highEqual));
          };
      return atom.relaxed() ? new IndexAnswer(answer.mayBeTrue(), true) : answer;
    }

    /** Whether a value is NULL or NaN, behind which there are only such. */
    private static boolean last(FieldVector vector, int row) {
      return vector.isNull(row)
          || vector instanceof Float8Vector doubles && Double.isNaN(doubles.get(row))
          || vector instanceof Float4Vector floats && Float.isNaN(floats.get(row));
    }

    private int side(Compared of, int row) {
      return compared
          .computeIfAbsent(of, this::compare)
          .map(sides -> (int) sides[row])
          .orElse(FAILED);
    }

    /**
     * Per row -1, 0 or 1 as the expression is below, at or above the constant; UNORDERED for NULL
     * and NaN. Empty if it cannot be computed for all rows.
     */
    private Optional<byte[]> compare(Compared of) {
      try {
        BitSet less = of.less().filter(batch);
        BitSet equal = of.equal().filter(batch);
        Optional<BitSet> ordered = of.ordered().map(e -> e.filter(batch));
        byte[] sides = new byte[rows];
        for (int row = 0; row < rows; row++) {
          boolean unordered = ordered.isPresent() && !ordered.get().get(row);
          sides[row] = unordered ? UNORDERED : (byte) (less.get(row) ? -1 : equal.get(row) ? 0 : 1);
        }
        return Optional.of(sides);
      } catch (EngineException e) {
        return Optional.empty(); // the filter itself says so if it is of a row that is read
      }
    }

    /** The value of a function's argument at an end of an interval, unless it is open or NULL. */
    private Optional<Values> end(TypedExpression argument, int row) {
      if (row < 0) {
        return Optional.empty();
      }
      Values all = arguments.get(argument);
      if (all == null) {
        try (FieldVector vector = argument.evaluate(batch, values.get(0).getAllocator())) {
          all = Values.of(vector, argument.type());
        }
        arguments.put(argument, all);
      }
      return all.isNull(row) ? Optional.empty() : Optional.of(all.constantAt(row));
    }
  }

  /** A batch whose vectors go by other names than their own. */
  private static final class NamedBatch extends VectorSchemaRoot {
    private final Map<String, FieldVector> byName = new java.util.HashMap<>();

    NamedBatch(
        List<org.apache.arrow.vector.types.pojo.Field> fields,
        List<FieldVector> vectors,
        int rows) {
      super(fields, vectors, rows);
      for (int i = 0; i < vectors.size(); i++) {
        byName.put(fields.get(i).getName(), vectors.get(i));
      }
    }

    @Override
    public FieldVector getVector(String name) {
      return byName.get(name);
    }
  }
}
