package io.coppice.query.standard;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** What the binders of one statement share. */
final class Binding {
  private static final long MAX_NODES = 2_000_000;
  private static final long NODE_BYTES = 256;

  /** A translation is up to three times as deep as what was written. */
  private static final int MAX_DEPTH = Expression.MAX_DEPTH / 3;

  final Calls calls;
  final Conversions conversions;
  final Comparisons comparisons;
  final ScalarFunctions functions;
  final NullContainers containers;

  /** Absent for the values of a prepared INSERT, which are computed before it runs. */
  private final Optional<Context> context;

  private final Map<Expression, Long> sizes = new IdentityHashMap<>();

  /** The scope of each use of a column. */
  final List<Scope> usedScopes = new ArrayList<>();

  private final List<Translations.Fact> facts = new ArrayList<>();
  private final Set<String> warnings = new HashSet<>();
  private boolean repeatable = true;
  private boolean readsAmbiguous;
  private long columnCount;
  private int nameCount;
  private int depth;

  Binding(Context context) {
    this(context.surroundings(), Optional.of(context));
  }

  Binding(Surroundings surroundings, Optional<Context> context) {
    this.context = context;
    this.calls = new Calls(surroundings);
    this.conversions = new Conversions(calls);
    this.comparisons = new Comparisons(calls);
    this.containers = new NullContainers(calls);
    this.functions = new ScalarFunctions(this);
  }

  /** Gives the statement a warning, also when its translation is used again. */
  void warn(String sentence) {
    if (context.isPresent() && warnings.add(sentence)) {
      ask(
          statement -> {
            statement.formats().note(QueryKeys.STANDARD_SQL.name(), sentence);
            return true;
          });
    }
  }

  /** The statement, for a use that {@link #ask} cannot repeat. */
  Context context() {
    repeatable = false;
    return statement();
  }

  /**
   * Asks the statement, and notes the answer.
   *
   * @param question captures no binder, because it is kept
   */
  <T> T ask(Function<Context, T> question) {
    T answer = question.apply(statement());
    facts.add(new Translations.Fact(question, answer));
    return answer;
  }

  /** All that was asked; empty if the translation has depended on more. */
  Optional<List<Translations.Fact>> facts() {
    return repeatable && calls.areRepeatable() ? Optional.of(List.copyOf(facts)) : Optional.empty();
  }

  /** The columns of a table or a table function. */
  KnownColumns.Typed columns(Select.Source source) {
    KnownColumns.Typed columns =
        source instanceof Select.Source.Table
            ? ask(statement -> KnownColumns.typed(statement, source))
            : KnownColumns.typed(context(), source);
    columnCount += columns.types().size();
    Set<String> ambiguous =
        source instanceof Select.Source.Table table
            ? ask(statement -> AmbiguousColumns.of(statement, table.name()))
            : source instanceof Select.Source.Function call
                ? AmbiguousColumns.of(context(), call)
                : Set.of();
    if (ambiguous.isEmpty()) {
      return columns;
    }
    readsAmbiguous = true;
    Map<String, DataType> types = new LinkedHashMap<>(columns.types());
    types.replaceAll((name, type) -> AmbiguousColumns.type(ambiguous, name, type));
    return new KnownColumns.Typed(
        columns.visible().stream()
            .map(
                one ->
                    new OutputColumn(
                        one.name(), AmbiguousColumns.type(ambiguous, one.name(), one.type())))
            .toList(),
        types);
  }

  /** A column of a result, which shows that its times have no zone. */
  Value shown(Value value) {
    return readsAmbiguous && value.actual().contains(DataType::isWithoutZone)
        ? Value.of(Value.cast(value.sql(), value.actual()), value.actual())
        : value;
  }

  /** About the heap that the translation and its facts take. */
  long sizeBytes() {
    return NODE_BYTES * (columnCount + sizes.size() + nameCount + facts.size());
  }

  private Context statement() {
    return context.orElseThrow(
        () ->
            Refusals.unsupported(
                "a subquery, or a function that depends on the session, in VALUES with parameters"));
  }

  /** A name that nothing else has. ClickHouse would read {@code t.a} from a column named t. */
  String fresh(String wanted) {
    return wanted.replace('.', '_') + "#" + ++nameCount;
  }

  TableName table(TableName written) {
    return ask(statement -> table(statement, written));
  }

  private static TableName table(Context context, TableName written) {
    List<String> ofSession = new ArrayList<>(context.scope().temporary().names());
    context.inputs().keySet().stream()
        .filter(name -> !ofSession.contains(name))
        .forEach(ofSession::add);
    return Names.table(context.snapshot().catalog(), context.database(), ofSession, written);
  }

  /** Translates one level of an expression, within the limits on depth and size. */
  Value bounded(Supplier<Value> step) {
    if (++depth > MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "with standard_sql, an expression may be nested at most %d levels deep; compute"
              + " a part of it in a subquery",
          MAX_DEPTH);
    }
    Value value = step.get();
    depth--;
    if (size(value.sql()) > MAX_NODES) {
      throw new EngineException(
          ErrorCode.TOO_BIG_AST,
          "with standard_sql, this expression becomes too large, because the checks for"
              + " overflow and NULL repeat its operands; compute a part of it in a subquery");
    }
    if (depth == 0) {
      context.ifPresent(statement -> statement.read().cancellation().check());
    }
    return value;
  }

  /** The nodes of an expression and of its subqueries, with each repetition. */
  private long size(Expression expression) {
    if (expression instanceof Literal || expression instanceof Identifier) {
      return 1;
    }
    Long known = sizes.get(expression);
    if (known != null) {
      return known;
    }
    long[] size = {1};
    if (expression instanceof Expression.Subquery subquery) {
      new QueryRewriter() {
        @Override
        public Expression expression(Expression part, NameScope scope) {
          size[0] += size(part);
          return part;
        }
      }.query((Query.Body) subquery.body(), NameScope.of(source -> Optional.empty()));
    }
    expression.children().forEach(child -> size[0] += size(child));
    Heap.taking(NODE_BYTES);
    sizes.put(expression, size[0]);
    return size[0];
  }
}
