package io.coppice.parts.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.Predicate.Compare;
import io.coppice.parts.predicate.Predicate.OnSubject;
import io.coppice.parts.predicate.Predicate.Search;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.skip.IndexAnswer;
import io.coppice.parts.skip.IndexCondition;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * What a filter says of the expressions of a bloom filter index, as conditions that its blocks can
 * be asked about. Constants are converted to the type of the expression, and only used when nothing
 * is lost.
 *
 * <p>Immutable; any thread may use it. {@link #bind} makes the constants' memory.
 */
final class IndexFilter {
  private static final BlockCondition<Bound> UNKNOWN = BlockCondition.unknown();
  private static final BlockCondition<Bound> NEVER = new BlockCondition.Known<>(IndexAnswer.NEVER);

  private static final int MAX_ELEMENTS = 4096;

  /** A condition on one of the expressions, made once its constants have memory. */
  private interface Leaf extends BlockCondition<Bound> {
    IndexCondition make(Bound bound);

    @Override
    default IndexAnswer ask(Bound bound) {
      return bound.block.ask(bound.conditions.computeIfAbsent(this, leaf -> leaf.make(bound)));
    }
  }

  private final KeySpace space;
  private final List<Expression> forms;
  private final PredicateBinder binder;
  private final FilterCompiler compiler;
  private final TableDefinition table;
  private final BlockCondition<Bound> root;

  /**
   * @param filter simplified
   * @param binder which has bound the filter; it is used only here
   */
  IndexFilter(Predicate filter, KeySpace space, PredicateBinder binder, TableDefinition table) {
    this.space = space;
    this.forms = space.expressions().stream().map(KeyCondition::plain).toList();
    this.binder = binder;
    this.compiler = binder.compiler();
    this.table = table;
    this.root = BlockCondition.of(filter, this::leaf);
  }

  /** Whether no block can be left out. */
  boolean unknown() {
    return root.useless();
  }

  private BlockCondition<Bound> leaf(Predicate leaf) {
    BlockCondition<Bound> whole = leaf instanceof OnSubject test ? ofSubject(test) : UNKNOWN;
    if (!whole.useless()) {
      return whole;
    }
    return BlockCondition.all(
        List.of(
            leaf instanceof OnSubject test ? ofElement(test) : UNKNOWN,
            ofColumn(leaf),
            pathIsPresent(leaf.expression()),
            UNKNOWN));
  }

  private Optional<Integer> index(Expression expression) {
    return Optional.of(forms.indexOf(KeyCondition.plain(expression))).filter(at -> at >= 0);
  }

  private BlockCondition<Bound> ofSubject(OnSubject test) {
    if (test instanceof Search search) {
      return search(search).negatedIf(search.negated());
    }
    int at = index(test.subject()).orElse(-1);
    if (test instanceof Compare compare) {
      return at < 0 ? position(compare) : compare(at, compare);
    }
    return test instanceof Predicate.In in && at >= 0 && in.members().isPresent()
        ? oneOf(at, in.members().get()).negatedIf(in.negated())
        : UNKNOWN;
  }

  private BlockCondition<Bound> compare(int at, Compare compare) {
    Comparison op = compare.comparison();
    if (!op.isBound()) {
      return oneOf(at, List.of(compare.constant())).negatedIf(op == Comparison.NOT_EQUAL);
    }
    return withConstant(
        space.types().get(at).bare(),
        compare.constant(),
        constant -> {
          Optional<IndexCondition.Bound> end =
              Optional.of(new IndexCondition.Bound(constant, op == op.inclusive()));
          return op.isUpperBound()
              ? new IndexCondition.Range(at, Optional.empty(), end)
              : new IndexCondition.Range(at, end, Optional.empty());
        });
  }

  private BlockCondition<Bound> oneOf(int at, List<Expression> members) {
    DataType type = space.types().get(at).bare();
    List<TypedExpression> constants = new ArrayList<>();
    for (Expression member : members) {
      FilterCompiler.Converted one = compiler.converted(member, type);
      if (one.value().isEmpty() && !one.never()) {
        return UNKNOWN;
      }
      one.value().map(compiler.strict()::compile).ifPresent(constants::add);
    }
    Leaf leaf = b -> new IndexCondition.In(at, constants.stream().map(b::constant).toList());
    return constants.isEmpty() ? NEVER : leaf;
  }

  private BlockCondition<Bound> withConstant(
      DataType type, Expression constant, Function<IndexCondition.Constant, IndexCondition> make) {
    TypedExpression value =
        compiler.converted(constant, type).value().flatMap(compiler::compile).orElse(null);
    return value == null ? UNKNOWN : (Leaf) bound -> make.apply(bound.constant(value));
  }

  private BlockCondition<Bound> search(Search search) {
    Expression subject = search.subject();
    return switch (search.kind()) {
      case LIKE -> text(subject, search.needle(), IndexCondition.Like::new);
      case STARTS_WITH -> text(subject, search.needle(), IndexCondition.StartsWith::new);
      case ENDS_WITH -> text(subject, search.needle(), IndexCondition.EndsWith::new);
      case HAS_TOKEN -> text(subject, search.needle(), IndexCondition.HasToken::new);
      case HAS -> has(subject, search.needle());
      case HAS_ALL -> BlockCondition.all(hasEach(subject, search.needle())).necessary();
      case HAS_ANY ->
          BlockCondition.all(
              List.of(
                  BlockCondition.any(hasEach(subject, search.needle())),
                  BlockCondition.any(hasEach(search.needle(), subject)),
                  UNKNOWN));
      default -> UNKNOWN;
    };
  }

  private BlockCondition<Bound> text(
      Expression subject,
      Expression constant,
      BiFunction<Integer, IndexCondition.Bytes, IndexCondition> make) {
    IndexCondition condition =
        index(subject)
            .flatMap(
                at -> compiler.text(constant).map(t -> make.apply(at, IndexCondition.Bytes.of(t))))
            .orElse(null);
    return condition == null ? UNKNOWN : bound -> bound.block.ask(condition);
  }

  /** {@code position(x, 'text') > 0} and the like. */
  private BlockCondition<Bound> position(Compare compare) {
    return compare.subject() instanceof FunctionCall call
            && call.name().equals("position")
            && call.arguments().size() == 2
            && compiler.failsFor(compare.expression(), call, Literal.IntegerLiteral.of(0))
        ? text(call.arguments().get(0), call.arguments().get(1), IndexCondition.Contains::new)
            .necessary()
        : UNKNOWN;
  }

  private BlockCondition<Bound> has(Expression array, Expression constant) {
    int at = index(array).orElse(-1);
    // A search for a float rounds the elements, so several long integers may equal it.
    return at >= 0
            && space.types().get(at).bare() instanceof ArrayType type
            && (type.element().bare().isFloat()
                || compiler.type(constant).filter(DataType::isFloat).isEmpty())
        ? withConstant(type.element().bare(), constant, c -> new IndexCondition.Has(at, c))
        : UNKNOWN;
  }

  /** For each element of a constant array, that an indexed array has it. */
  private List<BlockCondition<Bound>> hasEach(Expression array, Expression constants) {
    List<Expression> elements =
        index(array)
            .flatMap(any -> compiler.compile(constants))
            .map(all -> ConstantExpressions.elements(all, MAX_ELEMENTS))
            .orElse(List.of());
    return elements.isEmpty()
        ? List.of(UNKNOWN)
        : elements.stream().map(element -> has(array, element)).toList();
  }

  /** The constants of which the subject of a test must equal one; empty if it has no such list. */
  private static Optional<List<Expression>> wanted(Predicate test) {
    if (test instanceof Compare compare && compare.comparison() == Comparison.EQUAL) {
      return Optional.of(List.of(compare.constant()));
    }
    return test instanceof Predicate.In in && !in.negated() ? in.members() : Optional.empty();
  }

  /**
   * A test of {@code map[key]} or {@code array[i]} that fails where the element is missing needs
   * the key among the keys, and a wanted value among the values.
   */
  private BlockCondition<Bound> ofElement(OnSubject test) {
    if (!test.needsElement(compiler)) {
      return UNKNOWN;
    }
    Expression container = test.subject().children().get(0);
    List<BlockCondition<Bound>> needed = new ArrayList<>();
    needed.add(has(FunctionCall.of("mapKeys", container), test.subject().children().get(1)));
    for (Expression values : List.of(container, FunctionCall.of("mapValues", container))) {
      wanted(test)
          .map(all -> BlockCondition.any(all.stream().map(one -> has(values, one)).toList()))
          .ifPresent(needed::add);
    }
    return BlockCondition.all(needed);
  }

  /** An equality of monotonic functions of an indexed column may leave few values of the column. */
  private BlockCondition<Bound> ofColumn(Predicate test) {
    if (!(test instanceof OnSubject on) || on.subject() instanceof Identifier) {
      return UNKNOWN;
    }
    Set<String> names = FilterCompiler.names(on.subject());
    List<Expression> constants = wanted(test).orElse(null);
    if (constants == null
        || names.stream().noneMatch(one -> index(Identifier.of(one)).isPresent())) {
      return UNKNOWN;
    }
    return BlockCondition.any(
        constants.stream()
            .map(one -> binder.preimage(new Compare(on.subject(), Comparison.EQUAL, one)))
            .map(
                found ->
                    found.map(values -> BlockCondition.of(values, this::listed)).orElse(UNKNOWN))
            .toList());
  }

  private BlockCondition<Bound> listed(Predicate values) {
    return values instanceof Predicate.In in
        ? ofSubject(in)
        : values.equals(Predicate.Constant.FALSE) ? NEVER : UNKNOWN;
  }

  /**
   * A condition on one path of a JSON that fails where the path is missing needs it among {@code
   * JSONAllPaths}.
   */
  private BlockCondition<Bound> pathIsPresent(Expression condition) {
    Set<String> names = FilterCompiler.names(condition);
    String name = names.size() == 1 ? names.iterator().next() : "";
    String owner = TableDependencies.owner(name, one -> table.column(one).isPresent());
    Expression paths = FunctionCall.of("JSONAllPaths", Identifier.of(owner));
    if (owner.equals(name) || index(paths).isEmpty()) {
      return UNKNOWN;
    }
    DataType type = table.column(owner).orElseThrow().type();
    String rest = name.substring(owner.length() + 1);
    Expression missing =
        SubcolumnCalls.of(
            FunctionCall.of("defaultValueOfTypeName", new Literal.StringLiteral(type.text())),
            rest);
    return Subcolumn.of(type, rest).orElse(null) instanceof Subcolumn.OfPath path
            && compiler.failsFor(condition, Identifier.of(name), missing)
        ? has(paths, new Literal.StringLiteral(path.path()))
        : UNKNOWN;
  }

  /** Gives the constants memory. The caller closes the result. */
  Bound bind(BufferAllocator allocator) {
    return new Bound(allocator);
  }

  /** The conditions with their constants. Confined to one thread. */
  final class Bound implements AutoCloseable {
    private final BufferAllocator allocator;
    private final List<FieldVector> constants = new ArrayList<>();
    private final Map<Leaf, IndexCondition> conditions = new IdentityHashMap<>();

    /** The block that is being asked. */
    private SkipIndex.Block block;

    private Bound(BufferAllocator allocator) {
      this.allocator = allocator;
    }

    private IndexCondition.Constant constant(TypedExpression expression) {
      FieldVector vector = expression.evaluate(FilterCompiler.oneRow(), allocator);
      constants.add(vector);
      return new IndexCondition.Constant(vector, 0);
    }

    /** What a block says of the filter. */
    IndexAnswer ask(SkipIndex.Block asked) {
      block = asked;
      return root.ask(this);
    }

    @Override
    public void close() {
      Vectors.close(constants);
    }
  }
}
