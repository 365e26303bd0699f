package io.coppice.language.parse;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.SettingType;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.tree.ParseTree;
import org.antlr.v4.runtime.tree.TerminalNode;
import org.antlr.v4.runtime.tree.Trees;

/**
 * The tables that a query names. It works on the parse tree of the query's text, so it finds them
 * in every clause. Names that WITH gives are no tables. Immutable.
 */
public final class QueryTables {
  private final String text;
  private final ClickHouseParser.SelectUnionContext root;

  private QueryTables(String text) {
    this.text = text;
    ClickHouseLexer lexer = new ClickHouseLexer(CharStreams.fromString(text));
    lexer.removeErrorListeners();
    this.root =
        Parser.wholeTree(
                new CommonTokenStream(new QueryWords(lexer)), ClickHouseParser::oneStatement)
            .statement()
            .query()
            .selectUnion();
  }

  /** Those of a query. */
  public static QueryTables of(Query.Body query) {
    return new QueryTables(query.text(0));
  }

  /** The table that the outermost FROM reads first, through subqueries and names of WITH. */
  public Optional<TableName> first() {
    return first(root);
  }

  private static Optional<TableName> first(ClickHouseParser.SelectUnionContext union) {
    ClickHouseParser.SelectOperandContext operand = union.selectOperand(0);
    if (operand.select() == null) {
      return first(operand.selectUnion());
    }
    ClickHouseParser.SourceContext source = operand.select().source();
    if (source == null || source.tableFunction() != null || source.explain() != null) {
      return Optional.empty();
    }
    if (source.selectUnion() != null) {
      return first(source.selectUnion());
    }
    TableName name = QueryBuilder.tableName(source.tableName());
    Optional<ClickHouseParser.WithQueryContext> named = named(name, source);
    if (named.isEmpty()) {
      return Optional.of(name);
    }
    boolean itself = named.get().getStop().getTokenIndex() > source.getStart().getTokenIndex();
    return itself ? Optional.empty() : first(named.get().selectUnion());
  }

  /** The element of a WITH that a name means at a place. */
  private static Optional<ClickHouseParser.WithQueryContext> named(
      TableName name, ParserRuleContext place) {
    if (name.database().isPresent()) {
      return Optional.empty();
    }
    for (ParserRuleContext around = place; around != null; around = around.getParent()) {
      // The WITH of a union's first SELECT holds for the others too.
      ClickHouseParser.SelectContext select =
          around instanceof ClickHouseParser.SelectUnionContext
                  || around.getRuleContext(ClickHouseParser.MoreOperandsContext.class, 0) != null
              ? firstSelect(around)
              : around instanceof ClickHouseParser.SelectContext one
                  ? one
                  : around.getRuleContext(ClickHouseParser.SelectContext.class, 0);
      if (select == null) {
        continue;
      }
      for (ClickHouseParser.WithElementContext element : select.withElement()) {
        if (element instanceof ClickHouseParser.WithQueryContext query
            && TreeBuilder.name(query.identifier()).equals(name.table())
            && isVisible(query, select, place)) {
          return Optional.of(query);
        }
      }
    }
    return Optional.empty();
  }

  /** The first operand of a union, in whatever brackets. Null if that is a union itself. */
  private static ClickHouseParser.SelectContext firstSelect(ParserRuleContext union) {
    ParserRuleContext node =
        union instanceof ClickHouseParser.SelectUnionContext plain
            ? plain.selectOperand(0)
            : union.getRuleContext(ClickHouseParser.ArgumentsContext.class, 0);
    while (node != null && !(node instanceof ClickHouseParser.SelectContext)) {
      List<ParserRuleContext> children = node.getRuleContexts(ParserRuleContext.class);
      node = children.size() == 1 ? children.get(0) : null;
    }
    return (ClickHouseParser.SelectContext) node;
  }

  /** An element sees the others, but no later one that reads it, as in {@code NameScope}. */
  private static boolean isVisible(
      ClickHouseParser.WithQueryContext query,
      ClickHouseParser.SelectContext select,
      ParserRuleContext place) {
    if (holds(query, place)) {
      return select.recursive != null
          && query.selectUnion().selectOperand().size() > 1
          && !holds(query.selectUnion().selectOperand(0), place);
    }
    Set<String> readers = new HashSet<>();
    for (ClickHouseParser.WithElementContext element : select.withElement()) {
      if (element instanceof ClickHouseParser.WithQueryContext one
          && (holds(one, place) || reads(one, readers))) {
        readers.add(TreeBuilder.name(one.identifier()));
      }
    }
    return !readers.contains(TreeBuilder.name(query.identifier()));
  }

  private static boolean holds(ParserRuleContext outer, ParserRuleContext inner) {
    return outer.getSourceInterval().properlyContains(inner.getSourceInterval());
  }

  private static boolean reads(ParserRuleContext node, Set<String> names) {
    return !names.isEmpty()
        && (table(node, any -> true)
                .filter(one -> one.database().isEmpty() && names.contains(one.table()))
                .isPresent()
            || node.getRuleContexts(ParserRuleContext.class).stream()
                .anyMatch(child -> reads(child, names)));
  }

  /** All tables after FROM and JOIN, and those after IN that are named with their database. */
  public Set<TableName> all() {
    Set<TableName> names = new LinkedHashSet<>();
    rewritten(
        name -> {
          names.add(name);
          return name;
        },
        name -> name.database().isPresent());
    return names;
  }

  /** Each table, table function and name after IN, in the order of the text. */
  List<FilteredReads.Read> reads() {
    List<FilteredReads.Read> reads = new ArrayList<>();
    rewritten(
        node -> {
          if (node instanceof ClickHouseParser.SourceContext source
              && (source.tableName() != null || source.tableFunction() != null)) {
            reads.add(
                new FilteredReads.Read(
                    tableOf(source)
                        .filter(name -> named(name, node).isEmpty())
                        .or(() -> called(source)),
                    Optional.of(source.getStop())
                        .filter(any -> source.getChildCount() > 1)
                        .map(TreeBuilder::named)));
          } else if (!parts(node).isEmpty() && followsIn(node)) {
            reads.add(
                new FilteredReads.Read(
                    table(node, name -> name.database().isPresent()), Optional.empty()));
          }
          return Optional.empty();
        });
    return reads;
  }

  /** The name of a source's function, which may be that of a parameterized view. */
  private Optional<TableName> called(ClickHouseParser.SourceContext source) {
    return Optional.ofNullable(source.tableFunction())
        .map(call -> new QueryBuilder(new TreeBuilder(text)).function(call).name().split("\\.", 2))
        .map(name -> name.length == 1 ? TableName.of(name[0]) : TableName.of(name[0], name[1]));
  }

  /** The calls of all table functions. */
  @Internal
  public List<Expression.FunctionCall> functions() {
    List<Expression.FunctionCall> calls = new ArrayList<>();
    withTableFunctions(
        call -> {
          calls.add(call);
          return call;
        });
    return calls;
  }

  /** The query with other names for {@link #all} tables. */
  public Query.Body renamed(UnaryOperator<TableName> to) {
    return rewritten(to, name -> name.database().isPresent());
  }

  /**
   * The query as a view stores it: each table has its database.
   *
   * @param exists tells a table after IN from a column or an alias
   */
  public Query.Body in(String database, Predicate<TableName> exists) {
    return rewritten(name -> name.in(database), name -> exists.test(name.in(database)));
  }

  /**
   * As {@link #renamed}, and columns that are qualified by a table stay valid: such a table keeps
   * its former name as its alias.
   */
  public Query.Body following(UnaryOperator<TableName> to) {
    return following(to, any -> false, (table, column) -> false);
  }

  /**
   * The same, where the names of some tables are needed though the query does not write them.
   *
   * @param lacks whether a table is known to have no column of a name
   */
  @SuppressWarnings("ReferenceEquality")
  Query.Body following(
      UnaryOperator<TableName> to, Predicate<String> needed, BiPredicate<TableName, String> lacks) {
    Set<TableName> tables = all();
    Set<String> qualifiers = new HashSet<>();
    tables.stream().map(TableName::table).filter(needed).forEach(qualifiers::add);
    // Another table has their short name, so they take their full name as an alias.
    Set<ClickHouseParser.SourceContext> namesakes = new HashSet<>();
    rewritten(
        node -> {
          List<String> parts = qualifier(node, tables);
          if (!parts.isEmpty()) {
            qualifiers.add(parts.get(0));
          }
          if (parts.size() > 1) {
            TableName name = TableName.of(parts.get(0), parts.get(1));
            source(name, node)
                .filter(own -> !own.equals(source(name.table(), node).orElse(own)))
                .ifPresent(namesakes::add);
          }
          return Optional.empty();
        });
    boolean parameterized = isParameterized(text);
    for (ClickHouseParser.SourceContext source : sources(root)) {
      if (source.tableName() == null || source.getChildCount() > 1) {
        continue;
      }
      TableName name = QueryBuilder.tableName(source.tableName());
      if (!tables.contains(name)) {
        continue;
      }
      List<ClickHouseParser.SourceContext> joined =
          sources(select(source)).stream().filter(one -> select(one) == select(source)).toList();
      List<ClickHouseParser.SourceContext> earlier = joined.subList(0, joined.indexOf(source));
      // Two tables cannot have one alias.
      if (changesShortName(source, to)
          && joined.stream()
              .filter(one -> isNamesake(one, name))
              .anyMatch(
                  one ->
                      earlier.contains(one)
                          ? one.getChildCount() > 1 || changesShortName(one, to)
                          : one.getChildCount() > 1 && !needed.test(name.table()))) {
        namesakes.add(source);
      }
      // A parameterized view stores no columns, so any may be named after a joined table.
      if (parameterized && !earlier.isEmpty()) {
        qualifiers.add(name.table());
      }
      // A join names the columns of the second table of a name after its database too.
      if ((parameterized || needed.test(dotted(name)))
          && earlier.stream().anyMatch(one -> isNamesake(one, name))) {
        namesakes.add(source);
        qualifiers.add(name.table());
      }
    }
    namesakes.removeIf(
        source -> {
          TableName name = QueryBuilder.tableName(source.tableName());
          return to.apply(name).equals(name) || !qualifiers.contains(name.table());
        });
    // A new name must not capture the columns of another table.
    qualifiers.addAll(
        tables.stream()
            .filter(name -> qualifiers.contains(to.apply(name).table()))
            .map(TableName::table)
            .toList());
    return rewritten(
        node -> {
          List<String> parts = qualifier(node, tables);
          if (parts.size() > 1 && tables.contains(TableName.of(parts.get(0), parts.get(1)))) {
            TableName name = TableName.of(parts.get(0), parts.get(1));
            TableName table = to.apply(name);
            if (source(name, node).filter(namesakes::contains).isPresent()) {
              table = TableName.of(dotted(name));
            } else if (qualifiers.contains(name.table()) && !table.table().equals(name.table())) {
              table = TableName.of(name.table());
            }
            List<String> column = parts(node).stream().skip(2).toList();
            return Optional.of(
                table.text() + (column.isEmpty() ? "" : "." + new Identifier(column).text()));
          }
          Optional<String> alias =
              parts.stream()
                  .findFirst()
                  .filter(any -> !namesakes.isEmpty())
                  .flatMap(name -> owner(name, node, lacks))
                  .filter(namesakes::contains)
                  .map(source -> dotted(QueryBuilder.tableName(source.tableName())));
          if (alias.isPresent()) {
            return Optional.of(
                new Identifier(Stream.concat(alias.stream(), parts(node).stream().skip(1)).toList())
                    .text());
          }
          if (node instanceof ClickHouseParser.SourceContext source && source.tableName() != null) {
            TableName name = QueryBuilder.tableName(source.tableName());
            if (namesakes.contains(source)) {
              return Optional.of(
                  to.apply(name).text() + " AS " + Identifiers.backQuote(dotted(name)));
            }
            return Optional.of(name)
                .filter(tables::contains)
                .map(to)
                .filter(other -> !other.equals(name))
                .map(other -> aliased(source, name, other, qualifiers));
          }
          return table(node, tables::contains)
              .filter(tables::contains)
              .map(to)
              .map(TableName::text);
        });
  }

  /**
   * The query with other entries in each {@code additional_table_filters}, as name and condition.
   */
  Query.Body withTableFilters(UnaryOperator<List<Map.Entry<String, String>>> to) {
    return rewritten(
        node -> {
          if (!(node instanceof ClickHouseParser.SettingContext setting)
              || !TreeBuilder.name(setting.identifier()).equals(TableFilterText.SETTING)) {
            return Optional.empty();
          }
          List<Map.Entry<String, String>> entries =
              TableFilterText.entries(
                  SettingType.text(
                      new TreeBuilder(text)
                          .settings(List.of(setting))
                          .get(TableFilterText.SETTING)));
          return Optional.of(to.apply(entries))
              .filter(other -> !other.equals(entries))
              .map(other -> TableFilterText.SETTING + " = " + TableFilterText.of(other));
        });
  }

  /** The query with other calls in the place of its table functions. */
  Query.Body withTableFunctions(UnaryOperator<Expression.FunctionCall> to) {
    return rewritten(
        node -> {
          if (!(node instanceof ClickHouseParser.TableFunctionContext function)) {
            return Optional.empty();
          }
          Expression.FunctionCall call = new QueryBuilder(new TreeBuilder(text)).function(function);
          return Optional.of(to.apply(call))
              .filter(other -> !other.equals(call))
              .map(Expression::text);
        });
  }

  /**
   * The query with expressions in the place of some plain names.
   *
   * @deprecated It also replaces columns of those names. Use a {@code QueryRewriter}.
   */
  @Deprecated
  public Query.Body withValues(Map<String, Expression> values) {
    return rewritten(
        node ->
            Optional.of(parts(node))
                .filter(parts -> parts.size() == 1)
                .map(parts -> values.get(parts.get(0)))
                .map(value -> "(" + value.text() + ")"));
  }

  /** Whether a query has parameters without values. */
  public static boolean isParameterized(Query.Body query) {
    return isParameterized(query.text(0));
  }

  private static boolean isParameterized(String text) {
    return text.contains("{")
        && Placeholder.tokens(text, Dialect.CLICKHOUSE).stream()
            .anyMatch(token -> token instanceof Placeholder place && !place.name.isEmpty());
  }

  private static List<String> parts(ParserRuleContext node) {
    return node instanceof ClickHouseParser.CompoundNameContext name
        ? TreeBuilder.parts(name)
        : List.of();
  }

  /** The parts of a name before its last one, or all of them before {@code .*}. */
  private List<String> qualifier(ParserRuleContext node, Set<TableName> tables) {
    List<String> parts = parts(node);
    if (parts.isEmpty()) {
      return parts;
    }
    ParserRuleContext around = node.getParent();
    while (around.getChildCount() == 1) {
      around = around.getParent();
    }
    if (!(around instanceof ClickHouseParser.MemberValueContext)
        || !around.getChild(2).getText().equals("*")) {
      return parts.subList(0, parts.size() - 1);
    }
    // There, a database and its table are printed as one name.
    return tables.stream()
        .filter(name -> name.database().isPresent() && parts.equals(List.of(dotted(name))))
        .filter(name -> source(name, node).isPresent())
        .map(name -> List.of(name.database().orElseThrow(), name.table()))
        .findFirst()
        .orElse(parts);
  }

  private static String dotted(TableName name) {
    return name.database().map(database -> database + ".").orElse("") + name.table();
  }

  /** Whether a source is another table that goes by the same name. */
  private static boolean isNamesake(ClickHouseParser.SourceContext source, TableName table) {
    return isCalled(source, table.table()) && !tableOf(source).equals(Optional.of(table));
  }

  private static boolean isCalled(ClickHouseParser.SourceContext source, String name) {
    return TreeBuilder.named(source.getStop()).equals(name);
  }

  private static Optional<TableName> tableOf(ClickHouseParser.SourceContext source) {
    return Optional.ofNullable(source.tableName()).map(QueryBuilder::tableName);
  }

  private static boolean changesShortName(
      ClickHouseParser.SourceContext source, UnaryOperator<TableName> to) {
    return tableOf(source).filter(name -> !to.apply(name).table().equals(name.table())).isPresent();
  }

  private static List<ClickHouseParser.SourceContext> sources(ParserRuleContext within) {
    return Trees.findAllRuleNodes(within, ClickHouseParser.RULE_source).stream()
        .map(ClickHouseParser.SourceContext.class::cast)
        .toList();
  }

  /** The SELECT around a node, or else the whole query. */
  @SuppressWarnings("ReferenceEquality")
  private ParserRuleContext select(ParserRuleContext node) {
    ParserRuleContext around = node.getParent();
    while (around != root && !(around instanceof ClickHouseParser.SelectContext)) {
      around = around.getParent();
    }
    return around;
  }

  /** The source that the full name of a table means at a place. */
  private Optional<ClickHouseParser.SourceContext> source(
      TableName table, ParserRuleContext place) {
    return nearest(
        place, one -> one.getChildCount() == 1 && tableOf(one).equals(Optional.of(table)));
  }

  /** The source that an alias, or the short name of a table, means at a place. */
  private Optional<ClickHouseParser.SourceContext> source(String name, ParserRuleContext place) {
    return nearest(place, one -> isCalled(one, name));
  }

  /** Of several sources that a column's qualifier names, the first that has the column counts. */
  private Optional<ClickHouseParser.SourceContext> owner(
      String qualifier, ParserRuleContext column, BiPredicate<TableName, String> lacks) {
    return parts(column).stream()
        .skip(1)
        .findFirst()
        .flatMap(
            name ->
                nearest(
                    column,
                    one ->
                        isCalled(one, qualifier)
                            && tableOf(one).filter(table -> lacks.test(table, name)).isEmpty()))
        .or(() -> source(qualifier, column));
  }

  @SuppressWarnings("ReferenceEquality")
  private Optional<ClickHouseParser.SourceContext> nearest(
      ParserRuleContext place, Predicate<ClickHouseParser.SourceContext> wanted) {
    ParserRuleContext select = select(place);
    return sources(select).stream()
        .filter(one -> select(one) == select)
        .filter(wanted)
        .findFirst()
        .or(() -> select == root ? Optional.empty() : nearest(select, wanted));
  }

  private String aliased(
      ClickHouseParser.SourceContext source, TableName from, TableName to, Set<String> qualifiers) {
    Optional<String> alias =
        source.getChildCount() > 1
            ? Optional.of(TreeBuilder.named(source.getStop()))
            : Optional.of(from.table()).filter(qualifiers::contains);
    // A filter finds a table of another database by its alias, but not by its short name.
    boolean mayBeKey = source.getChildCount() > 1 && text.contains(TableFilterText.SETTING);
    return to.text()
        + alias
            .filter(name -> mayBeKey || !name.equals(to.table()))
            .map(name -> " AS " + Identifiers.backQuoteIfNeeded(name))
            .orElse("");
  }

  private Query.Body rewritten(UnaryOperator<TableName> to, Predicate<TableName> afterIn) {
    return rewritten(
        node ->
            table(node, afterIn)
                .filter(name -> named(name, node).isEmpty())
                .map(name -> to.apply(name).text()));
  }

  /** The query with other texts for some nodes. */
  private Query.Body rewritten(Function<ParserRuleContext, Optional<String>> replacement) {
    int[] points = text.codePoints().toArray(); // tokens count code points
    StringBuilder out = new StringBuilder();
    int copied = 0;
    Deque<ParserRuleContext> open = new ArrayDeque<>(List.of(root));
    while (!open.isEmpty()) {
      ParserRuleContext node = open.pop();
      Optional<String> other = replacement.apply(node);
      if (other.isPresent()) {
        out.append(new String(points, copied, node.getStart().getStartIndex() - copied));
        out.append(other.get());
        copied = node.getStop().getStopIndex() + 1;
        continue;
      }
      for (int i = node.getChildCount() - 1; i >= 0; i--) {
        if (node.getChild(i) instanceof ParserRuleContext child) {
          open.push(child);
        }
      }
    }
    out.append(new String(points, copied, points.length - copied));
    return ((Query) Parser.statement(out.toString())).body();
  }

  private static Optional<TableName> table(ParserRuleContext node, Predicate<TableName> afterIn) {
    if (node instanceof ClickHouseParser.TableNameContext name) {
      return Optional.of(QueryBuilder.tableName(name));
    }
    List<String> parts = parts(node);
    if (parts.isEmpty() || parts.size() > 2 || !followsIn(node)) {
      return Optional.empty();
    }
    return Optional.of(
            parts.size() == 1
                ? TableName.of(parts.get(0))
                : TableName.of(parts.get(0), parts.get(1)))
        .filter(afterIn);
  }

  /** Whether a name is all of the right side of IN, but for brackets and an alias. */
  @SuppressWarnings("ReferenceEquality")
  private static boolean followsIn(ParserRuleContext name) {
    ParserRuleContext node = name;
    while (node.getParent() != null) {
      ParserRuleContext parent = node.getParent();
      if (parent instanceof ClickHouseParser.ComparisonValueContext comparison) {
        return comparison.IN() != null && comparison.value(1) == node;
      }
      for (ParseTree child : parent.children) {
        boolean bracket =
            parent instanceof ClickHouseParser.TuplePrimaryContext && child instanceof TerminalNode;
        boolean alias =
            parent.getChild(0) == node && parent.getToken(ClickHouseParser.AS, 0) != null;
        if (child != node && !bracket && !alias) {
          return false;
        }
      }
      node = parent;
    }
    return false;
  }
}
