package io.coppice.language.parse;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The places where a definition or an expression names tables of its own server. One walk finds
 * them and renames them, so RENAME, DROP and RESTORE agree on what depends on a table.
 *
 * <ul>
 *   <li>the tables of a query, also behind {@code dictionary}, {@code merge} and the call of a
 *       parameterized view;
 *   <li>the first argument of {@code dictGet}, {@code joinGet} and their like;
 *   <li>the names and conditions of a query's {@code additional_table_filters};
 *   <li>a view's TO and DEPENDS ON;
 *   <li>the source of a dictionary, the target of a Buffer and the database of a Merge table.
 * </ul>
 *
 * <p>A Distributed table, {@code cluster} and {@code remote} name tables of other servers, which do
 * not count. Immutable.
 */
@Internal
public final class TableReferences {
  private static final Pattern LOOKUP = Pattern.compile("(?i)(dict|join)(Get|Has|IsIn)\\w*");
  private static final Pattern UNESCAPED = Pattern.compile("[\\w.-]+");

  /** Its digits hold most names of one letter. */
  private static final Pattern UUID_VALUE =
      Pattern.compile("UUID '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'");

  private static final String NO_DATABASE = "";

  private final String before;
  private final String after;
  private final UnaryOperator<TableName> tables;
  private final UnaryOperator<String> databases;
  private final Function<TableName, Optional<CreateTable>> definitions;

  /**
   * @param before the database that a name without one means
   * @param after the database that such a name will mean, because its definition moves
   * @param tables gives the new name of a table; both names have their databases
   * @param databases gives the new name of a database that is named as a whole
   */
  public TableReferences(
      String before,
      String after,
      UnaryOperator<TableName> tables,
      UnaryOperator<String> databases) {
    this(before, after, tables, databases, any -> Optional.empty());
  }

  /**
   * The same with the definitions of tables, by their former names. They tell whose a column is.
   */
  public TableReferences(
      String before,
      String after,
      UnaryOperator<TableName> tables,
      UnaryOperator<String> databases,
      Function<TableName, Optional<CreateTable>> definitions) {
    this.definitions = definitions;
    this.before = before;
    this.after = after;
    this.tables = tables;
    this.databases = databases;
  }

  /** Renames only tables that are named with their database, for a text that belongs to none. */
  public static TableReferences ofQualified(UnaryOperator<TableName> tables) {
    return new TableReferences(
        NO_DATABASE,
        NO_DATABASE,
        name -> name.database().equals(Optional.of(NO_DATABASE)) ? name : tables.apply(name),
        UnaryOperator.identity());
  }

  /** Whether a text may name one of some tables. It is not parsed. */
  public static boolean mayName(String text, Collection<TableName> tables) {
    String words = UUID_VALUE.matcher(text).replaceAll("UUID ''");
    return tables.stream()
        .map(TableName::table)
        .anyMatch(table -> !UNESCAPED.matcher(table).matches() || hasWord(words, table));
  }

  /** A short name is inside most texts. The last letter of an escape may stand before a word. */
  private static boolean hasWord(String text, String word) {
    if (text.indexOf('\\') >= 0) {
      return text.contains(word);
    }
    for (int at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
      if (!isLetterAt(text, at - 1) && !isLetterAt(text, at + word.length())) {
        return true;
      }
    }
    return false;
  }

  private static boolean isLetterAt(String text, int at) {
    return at >= 0 && at < text.length() && Character.isLetter(text.charAt(at));
  }

  /** The tables that a definition or a mutation names, each with its database. */
  public static Set<TableName> in(Statement statement, String database) {
    Set<TableName> found = new LinkedHashSet<>();
    TableReferences collecting = collecting(database, found);
    if (statement instanceof CreateTable create) {
      collecting.renamed(create);
    } else {
      collecting.withLookups(statement);
    }
    return found;
  }

  /** The tables that an expression names, each with its database. */
  public static Set<TableName> in(
      Expression expression, String database, Predicate<TableName> exists) {
    Set<TableName> found = new LinkedHashSet<>();
    collecting(database, found).renamed(expression, exists);
    return found;
  }

  private static TableReferences collecting(String database, Set<TableName> found) {
    return new TableReferences(
        database,
        database,
        name -> {
          found.add(name);
          return name;
        },
        UnaryOperator.identity());
  }

  /** Whether a text may call {@code dictGet}, {@code joinGet} or their like. */
  public static boolean mayLookUp(String text) {
    return LOOKUP.matcher(text).find();
  }

  /** The table that a string such as the first argument of {@code dictGet} names. */
  public static TableName name(String text, String database) {
    if (text.contains("`")) {
      return Parser.tableName(text).in(database);
    }
    int dot = text.indexOf('.');
    return dot > 0
        ? TableName.of(text.substring(0, dot), text.substring(dot + 1))
        : TableName.of(database, text);
  }

  /** A definition with the new names. It keeps its own. */
  public CreateTable renamed(CreateTable given) {
    CreateTable create = (CreateTable) withLookups(given);
    if (create.view().isPresent()) {
      CreateTable.Source.View view = create.view().get();
      Query.Body body =
          ViewColumnNames.kept(
              given,
              withTables(
                  view.body(),
                  any -> false,
                  table -> ViewColumnNames.qualifiesColumn(given, table)));
      create =
          create.from(
              Optional.of(
                  view.with(body, view.to().map(this::renamed))
                      .withRefresh(view.refresh().map(one -> one.renamed(this::renamed)))));
    } else if (create.dictionary().isPresent()) {
      create = create.from(Optional.of(renamed(create.dictionary().get())));
    }
    return create.engine().isPresent() ? create.with(renamed(create.engine().get())) : create;
  }

  /** A mutation with the new names. */
  public Alter renamed(Alter mutation) {
    return (Alter) withLookups(mutation);
  }

  /**
   * An expression with the new names.
   *
   * @param exists tells a table after IN from a column
   */
  public Expression renamed(Expression expression, Predicate<TableName> exists) {
    Query.Body query = query("SELECT " + expression.text());
    Query.Body changed = renamed(query, exists);
    return changed.equals(query) ? expression : ((Select) changed).items().get(0);
  }

  private Query.Body renamed(Query.Body query, Predicate<TableName> exists) {
    return withTables(((Query) withLookups(Query.of(query))).body(), exists, any -> false);
  }

  private static Query.Body query(String text) {
    if (Parser.statement(text) instanceof Query query) {
      return query.body();
    }
    throw EngineException.of(
        ErrorCode.INCORRECT_QUERY,
        "the source query of a dictionary: expected a SELECT, found %s",
        text);
  }

  private TableName renamed(TableName written) {
    return changed(written.in(before), written.in(after)).orElse(written);
  }

  /** The name to write, unless the text as it stands will mean the right table. */
  private Optional<TableName> changed(TableName meant, TableName willMean) {
    return Optional.of(tables.apply(meant)).filter(wanted -> !wanted.equals(willMean));
  }

  private Optional<TableName> changed(String text) {
    return changed(name(text, before), name(text, after));
  }

  private Query.Body withTables(
      Query.Body query, Predicate<TableName> exists, Predicate<String> qualifies) {
    QueryTables qualified =
        QueryTables.of(
            before.equals(NO_DATABASE) ? query : QueryTables.of(query).in(before, exists));
    Map<TableName, TableName> names = new HashMap<>();
    qualified.all().stream()
        .filter(name -> name.database().isPresent())
        .forEach(name -> names.put(name, tables.apply(name)));
    boolean same =
        before.equals(after) && names.keySet().stream().allMatch(one -> one.equals(names.get(one)));
    Query.Body renamed =
        same
            ? query
            : qualified.following(name -> names.getOrDefault(name, name), qualifies, this::lacks);
    Query.Body result = QueryTables.of(renamed).withTableFunctions(this::tableFunction);
    if (result.text(0).contains(TableFilterText.SETTING)) {
      Predicate<String> captured =
          key -> isAlias(key, renamed.text(0)) && !hasAlias(query, key, new HashSet<>());
      result =
          QueryTables.of(result)
              .withTableFilters(entries -> filters(entries, query.text(0), captured));
    }
    return result.text(0).equals(query.text(0)) ? query : result;
  }

  /** Whether a table surely has no such column, nor a virtual or a Nested one. */
  private boolean lacks(TableName table, String column) {
    String head = column.split("\\.", 2)[0] + ".";
    return table.database().isPresent()
        && !column.startsWith("_")
        && definitions
            .apply(table)
            .map(CreateTable::columns)
            .filter(
                all ->
                    !all.isEmpty()
                        && all.stream().noneMatch(one -> (one.name() + ".").startsWith(head)))
            .isPresent();
  }

  /** Whether a query, or a view that it reads, gives a name as an alias. */
  private boolean hasAlias(Query.Body query, String name, Set<TableName> seen) {
    if (isAlias(name, query.text(0))) {
      return true;
    }
    Set<TableName> read = new HashSet<>();
    TableReferences collecting = collecting(before, read);
    QueryTables named = QueryTables.of(query);
    named.all().forEach(collecting::renamed);
    named.functions().forEach(collecting::tableFunction);
    return read.stream()
        .filter(seen::add)
        .flatMap(table -> definitions.apply(table).flatMap(CreateTable::view).stream())
        .anyMatch(view -> hasAlias(view.body(), name, seen));
  }

  /**
   * The entries of {@code additional_table_filters} in a query, with the new names.
   *
   * @param captured whether a key is an alias only since the rename
   */
  private List<Map.Entry<String, String>> filters(
      List<Map.Entry<String, String>> entries, String query, Predicate<String> captured) {
    List<Map.Entry<String, String>> renamed = new ArrayList<>();
    for (Map.Entry<String, String> entry : entries) {
      String condition =
          ((Literal.StringLiteral) inString(new Literal.StringLiteral(entry.getValue()))).value();
      Optional<TableName> table = changed(entry.getKey());
      if (table.isEmpty() && !after.equals(NO_DATABASE) && captured.test(entry.getKey())) {
        table = Optional.of(name(entry.getKey(), after));
      }
      table.ifPresent(
          name ->
              renamed.add(
                  Map.entry(name.database().orElseThrow() + "." + name.table(), condition)));
      if (table.isEmpty() || isAlias(entry.getKey(), query)) {
        renamed.add(Map.entry(entry.getKey(), condition));
      }
    }
    return renamed;
  }

  /** Whether the printed text of a statement gives a name as an alias. */
  public static boolean isAlias(String name, String statement) {
    return Pattern.compile(" AS " + Pattern.quote(Identifiers.backQuoteIfNeeded(name)) + "(?!\\w)")
        .matcher(statement)
        .find();
  }

  private FunctionCall tableFunction(FunctionCall call) {
    List<Expression> arguments = call.arguments();
    if (call.name().equals("dictionary") && arguments.size() == 1) {
      return withFirst(call, text(arguments.get(0)).flatMap(this::changed).map(TableName::text));
    }
    if (call.name().equalsIgnoreCase("merge")) {
      return new FunctionCall(call.name(), List.of(), ofMerge(arguments), false);
    }
    // Only the call of a parameterized view has nothing but assignments as its arguments.
    boolean ofView =
        !arguments.isEmpty()
            && arguments.stream()
                .allMatch(
                    one -> one.bare() instanceof FunctionCall pair && pair.name().equals("equals"));
    return Optional.of(call.name())
        .filter(any -> ofView)
        .flatMap(this::changed)
        .map(
            name ->
                new FunctionCall(
                    name.database().orElseThrow() + "." + name.table(),
                    List.of(),
                    arguments,
                    false))
        .orElse(call);
  }

  /** The arguments of the function or engine Merge. */
  private List<Expression> ofMerge(List<Expression> arguments) {
    Optional<String> written =
        arguments.size() == 2
            ? text(arguments.get(0))
            : Optional.of("").filter(any -> arguments.size() == 1);
    if (written.isEmpty()) {
      return arguments;
    }
    String wanted = databases.apply(written.get().isEmpty() ? before : written.get());
    return wanted.equals(written.get().isEmpty() ? after : written.get())
        ? arguments
        : List.of(new Literal.StringLiteral(wanted), arguments.get(arguments.size() - 1));
  }

  private Statement withLookups(Statement statement) {
    String text = statement.text();
    if (!mayLookUp(text)) {
      return statement;
    }
    Statement changed = Parser.replacingCalls(statement, call -> lookup(call, text));
    return changed.text().equals(text) ? statement : changed;
  }

  private FunctionCall lookup(FunctionCall call, String statement) {
    if (call.arguments().isEmpty() || !LOOKUP.matcher(call.name()).matches()) {
      return call;
    }
    Expression first = call.arguments().get(0).bare();
    boolean alias = first instanceof Expression.Identifier word && isAlias(word.name(), statement);
    return alias ? call : withFirst(call, text(first).flatMap(this::changed).map(TableName::text));
  }

  private static FunctionCall withFirst(FunctionCall call, Optional<String> first) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    first.ifPresent(
        text ->
            arguments.set(
                0, ColumnNames.withAliasOf(arguments.get(0), new Literal.StringLiteral(text))));
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }

  /** The text of an argument that is a string or a name. */
  private static Optional<String> text(Expression argument) {
    if (argument instanceof Literal.StringLiteral string) {
      return Optional.of(string.value());
    }
    return argument instanceof Expression.Identifier word
        ? Optional.of(word.name())
        : Optional.empty();
  }

  private Definition renamed(Definition engine) {
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    if (engine.name().equals("Merge")) {
      return new Definition(engine.name(), ofMerge(arguments));
    }
    if (engine.name().equals("Buffer") && arguments.size() > 2) {
      text(arguments.get(1))
          .flatMap(table -> changed(text(arguments.get(0)), table))
          .ifPresent(
              name -> {
                arguments.set(0, new Literal.StringLiteral(name.database().orElseThrow()));
                arguments.set(1, new Literal.StringLiteral(name.table()));
              });
    }
    return new Definition(engine.name(), arguments);
  }

  private Optional<TableName> changed(Optional<String> database, String table) {
    TableName written = new TableName(database.filter(name -> !name.isEmpty()), table);
    return changed(written.in(before), written.in(after));
  }

  private DictionaryClauses renamed(DictionaryClauses dictionary) {
    DictionaryClauses.Clause source = dictionary.source();
    if (!source.name().equals("CLICKHOUSE") || dictionary.remoteAddress().isPresent()) {
      return dictionary;
    }
    Map<String, Expression> options = new LinkedHashMap<>(source.options());
    Optional<String> database = source.option("DB").filter(name -> !name.isEmpty());
    if (source.option("QUERY").isPresent()) {
      // DB gives the database of the tables, and the dictionary that of the lookups.
      Query.Body query =
          QueryTables.of(query(source.option("QUERY").get()))
              .in(database.orElse(before), any -> false);
      Query.Body changed = renamed(query, any -> false);
      if (!changed.equals(query) || !before.equals(after)) {
        options.put("QUERY", new Literal.StringLiteral(changed.text(0)));
      }
    } else {
      source
          .option("TABLE")
          .flatMap(table -> changed(database, table))
          .ifPresent(
              name -> {
                options.put("DB", new Literal.StringLiteral(name.database().orElseThrow()));
                options.put("TABLE", new Literal.StringLiteral(name.table()));
              });
      options.computeIfPresent("WHERE", (option, where) -> inString(where));
    }
    return new DictionaryClauses(
        dictionary.attributes().stream()
            .map(
                one ->
                    new DictionaryClauses.Attribute(
                        one.fallback(), one.expression().map(this::inString), one.flags()))
            .toList(),
        dictionary.key(),
        new DictionaryClauses.Clause(source.name(), options, source.brackets()),
        dictionary.lifetime(),
        dictionary.layout(),
        dictionary.range(),
        dictionary.settings());
  }

  /** An option of a dictionary that is an expression, or holds one as a string. */
  private Expression inString(Expression option) {
    if (!(option instanceof Literal)) { // its lookups are renamed already
      Query.Body query = query("SELECT " + option.text());
      Query.Body changed = withTables(query, any -> false, any -> false);
      return changed.equals(query) ? option : ((Select) changed).items().get(0);
    }
    if (!(option instanceof Literal.StringLiteral string) || string.value().isBlank()) {
      return option;
    }
    Expression written = Parser.expression(string.value());
    Expression changed = renamed(written, any -> false);
    return changed.equals(written) ? option : new Literal.StringLiteral(changed.text());
  }
}
