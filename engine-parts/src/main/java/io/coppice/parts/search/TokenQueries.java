package io.coppice.parts.search;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.Predicate.OnSubject;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.predicate.SearchKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.textindex.Tokenizer;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds what text indexes can tell of the predicates of a filter. It takes each search as it is
 * written: {@link TextIndexes#bind} comes first.
 */
public final class TokenQueries {
  /** Longer lists of constants are left to the filter. */
  private static final int MAX_CONSTANTS = 4096;

  /**
   * What the indexes tell of a call.
   *
   * @param query gives at least the rows for which the call is true
   * @param exact whether it gives no others
   * @param nullable whether the call may be NULL for other rows
   */
  public record Search(TokenQuery query, boolean exact, boolean nullable) {
    static Search hint(TokenQuery query) {
      return new Search(query, false, false);
    }
  }

  private final TextIndexes indexes;
  private final FilterCompiler compiler;
  private final Predicate filter;
  private final Map<Predicate, Search> found = new IdentityHashMap<>();

  private TokenQueries(TextIndexes indexes, Expression condition) {
    PredicateBinder binder = new PredicateBinder(indexes.compiler());
    this.indexes = indexes;
    this.compiler = binder.compiler();
    this.filter = indexes.all().isEmpty() ? new Predicate.Other(condition) : binder.bind(condition);
    filter
        .nodes()
        .forEach(
            node ->
                FilterCompiler.attempt(() -> of(node, binder))
                    .ifPresent(one -> found.put(node, one)));
  }

  /** The searches of a condition whose constants have the zone and settings of a statement. */
  public static TokenQueries of(
      TableDefinition table, Expression condition, Surroundings surroundings) {
    return new TokenQueries(new TextIndexes(table, condition, surroundings), condition);
  }

  /** The bound condition. */
  public Predicate filter() {
    return filter;
  }

  /** The search of one of the nodes of {@link #filter}. */
  public Optional<Search> search(Predicate node) {
    return Optional.ofNullable(found.get(node));
  }

  /** All searches, in the order of the condition. */
  public List<Search> all() {
    return filter.nodes().flatMap(node -> search(node).stream()).toList();
  }

  private Optional<Search> of(Predicate node, PredicateBinder binder) {
    if (node instanceof Predicate.NullAsFalse guarded) {
      return of(guarded.condition(), binder)
          .map(one -> new Search(one.query(), one.exact(), false));
    }
    List<Search> searches = new ArrayList<>();
    if (node instanceof Predicate.CompareTuples tuples && tuples.comparison() == Comparison.EQUAL) {
      for (Predicate element : binder.elementwise(tuples, Comparison.EQUAL)) {
        of(element, binder).ifPresent(one -> searches.add(Search.hint(one.query())));
      }
    } else if (node instanceof Predicate.In in && PredicateBinder.isTuple(in.subject())) {
      return in.members().filter(all -> !in.negated() && all.size() <= MAX_CONSTANTS).isEmpty()
          ? Optional.empty()
          : each(binder.equalities(in), member -> of(member, binder), false);
    } else if (node instanceof OnSubject test) {
      Expression subject = indexes.plain(test.subject());
      boolean onArray = test instanceof Predicate.Search search && search.kind().findsElements();
      if (test instanceof Predicate.Search search && search.kind() == SearchKind.HAS_LIKE) {
        hint(test, subject, searches);
      } else {
        ask(test, subject, searches);
      }
      if (!onArray && test.needsElement(compiler)) {
        ofElement(test, subject, searches);
      }
      ofPath(test, subject, searches);
    }
    return searches.stream()
        .filter(Search::exact)
        .findFirst()
        .or(() -> joined(searches, true).map(search -> Search.hint(search.query())));
  }

  /** A test of {@code map[key]} or {@code array[i]} needs an element that passes it. */
  private void ofElement(OnSubject test, Expression element, List<Search> searches) {
    Expression container = element.children().get(0);
    needs("mapKeys", container, element.children().get(1), searches);
    hint(test, FunctionCall.of("mapValues", container), searches);
    hint(test, container, searches);
  }

  /** Asks for a name among the keys or paths that a function lists. */
  private void needs(String function, Expression container, Expression name, List<Search> to) {
    Expression names = FunctionCall.of(function, container);
    hint(Predicate.Search.has(names, name), names, to);
  }

  /** A test of a JSON path, or of its CAST, needs the path and a value that passes it. */
  private void ofPath(OnSubject test, Expression subject, List<Search> searches) {
    boolean converted = subject instanceof FunctionCall call && call.name().equals("CAST");
    Expression value = converted ? subject.children().get(0) : subject;
    JsonPath path = indexes.path(value).orElse(null);
    if (path == null) {
      return;
    }
    DataType type = indexes.compiler().typeOf(value);
    // A value that is NULL or missing is not in the index. A CAST makes a default of it.
    Expression none = FilterCompiler.cast(new Literal.NullLiteral(), type);
    if (!(path.typed() && type.withoutLowCardinality() == PlainType.STRING)
        && !compiler.failsFor(indexes.plain(test.expression()), value, none)) {
      return;
    }
    if (!path.typed()) {
      needs("JSONAllPaths", path.column(), new Literal.StringLiteral(path.path()), searches);
    }
    if (indexes.compiler().typeOf(subject).bare() == PlainType.STRING
        && (type.bare() == PlainType.STRING || type.isVariantOrDynamic())) {
      hint(test, FunctionCall.of("JSONAllValues", path.column()), searches);
    }
  }

  /** Asks about a test of the subject. */
  private void ask(OnSubject test, Expression subject, List<Search> to) {
    SearchKind kind = test instanceof Predicate.Search search ? search.kind() : null;
    boolean anyDepth = kind == SearchKind.HAS_ANY_TOKENS || kind == SearchKind.HAS_ALL_TOKENS;
    for (TextIndex index : indexes.all()) {
      if (anyDepth || index.depth() == (kind != null && kind.findsElements() ? 1 : 0)) {
        ask(index, test, subject).ifPresent(to::add);
      }
    }
  }

  /** Asks about a test of some element of an array. */
  private void hint(OnSubject test, Expression array, List<Search> to) {
    for (TextIndex index : indexes.all()) {
      if (index.depth() == 1) {
        ask(index, test, array).ifPresent(one -> to.add(Search.hint(one.query())));
      }
    }
  }

  private Optional<Search> ask(TextIndex index, OnSubject test, Expression subject) {
    Optional<Search> direct =
        test instanceof Predicate.Search search && subject.equals(index.input())
            ? byTokens(index, search)
            : Optional.empty();
    boolean raw = subject.equals(index.subject());
    if (direct.isPresent() || (!raw && !subject.equals(index.preprocessed()))) {
      return direct;
    }
    DataType type = indexes.compiler().typeOf(subject);
    DataType strings = index.depth() == 0 ? type : type.bare().children().get(0);
    IndexedStrings values =
        new IndexedStrings(index, raw && index.hasPreprocessor(), strings.bare(), type.nullable());
    if (test instanceof Predicate.Compare compare && compare.comparison() == Comparison.EQUAL) {
      return compiler.text(compare.constant()).flatMap(values::equal);
    }
    if (test instanceof Predicate.In in && !in.negated()) {
      return strings(in.set()).flatMap(all -> each(all, values::equal, false));
    }
    if (!(test instanceof Predicate.Search search)
        || search.negated()
        || search.arguments().size() != 1) {
      return Optional.empty();
    }
    Optional<byte[]> text = compiler.text(search.needle());
    return switch (search.kind()) {
      case HAS -> text.flatMap(values::equal);
      case HAS_ANY, HAS_ALL ->
          strings(search.needle())
              .flatMap(all -> each(all, values::equal, search.kind() == SearchKind.HAS_ALL));
      case LIKE, HAS_LIKE -> text.flatMap(values::like);
      case STARTS_WITH -> text.flatMap(one -> values.contain(one, true, false));
      case ENDS_WITH -> text.flatMap(one -> values.contain(one, false, true));
      case HAS_TOKEN, HAS_TOKEN_OR_NULL -> text.flatMap(one -> values.contain(one, false, false));
      case MULTI_SEARCH_ANY ->
          strings(search.needle())
              .flatMap(all -> each(all, one -> values.contain(one, false, false), false));
      default -> Optional.empty();
    };
  }

  /** A search for tokens in the index's own input, with its own tokenizer. */
  private Optional<Search> byTokens(TextIndex index, Predicate.Search search) {
    SearchKind kind = search.kind();
    if (kind != SearchKind.HAS_TOKEN && !kind.takesTokenizer()) {
      return Optional.empty();
    }
    Optional<Tokenizer> tokenizer =
        search.arguments().size() == 1
            ? Optional.of(Tokenizer.words())
            : compiler
                .text(search.arguments().get(1))
                .map(name -> Tokenizer.parse(Literal.StringLiteral.of(name).value()));
    if (!tokenizer.equals(Optional.of(index.tokenizer()))) {
      return Optional.empty();
    }
    return compiler
        .text(search.needle())
        .map(index.tokenizer()::needles)
        .or(() -> indexes.constant(search.needle()).flatMap(Forms::strings))
        .map(
            tokens ->
                new Search(
                    new TokenQuery.Tokens(
                        index, kind != SearchKind.HAS_ANY_TOKENS, Tokenizer.distinct(tokens)),
                    kind != SearchKind.HAS_PHRASE,
                    index.nullable()));
  }

  /** The strings of a tuple or an array, or the one string. */
  private Optional<List<byte[]>> strings(Expression argument) {
    if (ValueSet.of(argument).isPresent()) {
      return Optional.empty();
    }
    if (argument.bare() instanceof FunctionCall list && list.name().equals("tuple")) {
      // An array would make a String of a FixedString, which also equals padded strings.
      return list.arguments().size() > MAX_CONSTANTS
              || !list.arguments().stream()
                  .allMatch(one -> one instanceof Literal || compiler.text(one).isPresent())
          ? Optional.empty()
          : strings(new FunctionCall("array", List.of(), list.arguments(), false));
    }
    Optional<TypedExpression> constant = indexes.constant(argument);
    return constant
        .flatMap(Forms::strings)
        .or(() -> constant.flatMap(Forms::string).map(List::of))
        .filter(all -> all.size() <= MAX_CONSTANTS);
  }

  private static <T> Optional<Search> each(
      List<T> constants, Function<T, Optional<Search>> ask, boolean all) {
    List<Search> searches = constants.stream().map(ask).flatMap(Optional::stream).toList();
    if (searches.size() == constants.size()) {
      return joined(searches, all);
    }
    return all ? joined(searches, true).map(some -> Search.hint(some.query())) : Optional.empty();
  }

  private static Optional<Search> joined(List<Search> searches, boolean all) {
    List<TokenQuery> queries = searches.stream().map(Search::query).toList();
    return searches.size() < 2
        ? searches.stream().findFirst()
        : Optional.of(
            new Search(
                all ? new TokenQuery.AllOf(queries) : new TokenQuery.AnyOf(queries),
                searches.stream().allMatch(Search::exact),
                searches.stream().anyMatch(Search::nullable)));
  }
}
