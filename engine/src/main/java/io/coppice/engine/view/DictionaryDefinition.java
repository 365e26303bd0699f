package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The columns of a dictionary and the query that gives its rows, as its definition states them. */
public record DictionaryDefinition(TableName name, CreateTable create) {
  /** ClickHouse would not start with a column of another type. */
  private static final Pattern TYPES =
      Pattern.compile(
          "(?s)(Nullable\\(|SimpleAggregateFunction\\(\\w+, )*(U?Int\\d|Float|Decimal|Date|Bool|String|UUID|IPv|Array|Map|JSON).*");

  private static final Set<String> CLICKHOUSE_OPTIONS =
      Set.of(
          "HOST",
          "PORT",
          "USER",
          "PASSWORD",
          "SECURE",
          "DB",
          "TABLE",
          "WHERE",
          "QUERY",
          // Reading all rows again gives what these would.
          "INVALIDATE_QUERY",
          "UPDATE_FIELD",
          "UPDATE_LAG");

  public DictionaryClauses clauses() {
    return create.dictionary().orElseThrow();
  }

  private String layout() {
    return clauses().layout().name();
  }

  /** Whether each query reads the source again. */
  public boolean direct() {
    return layout().endsWith("DIRECT");
  }

  /** Refuses a definition that could never be loaded. */
  public void check() {
    Set<String> names = new HashSet<>();
    for (Column column : create.columns()) {
      String type = column.type().orElseThrow().text();
      if (!TYPES.matcher(type).matches() && !clauses().range().contains(column.name())) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_TYPE,
            "dictionary %s: column %s cannot have type %s; choose another type",
            name.text(),
            column.name(),
            type);
      }
      if (!names.add(column.name())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "dictionary %s has two columns named %s; rename one of them",
            name.text(),
            column.name());
      }
    }
    if (clauses().lifetime().isPresent() == direct()) {
      throw EngineException.of(
          direct() ? ErrorCode.BAD_ARGUMENTS : ErrorCode.INCORRECT_DICTIONARY_DEFINITION,
          "dictionary %s: layout DIRECT must not have a LIFETIME, and every other layout"
              + " must have one",
          name.text());
    }
    LookupShape shape = shape();
    DataType key = shape.columns().get(0).type();
    boolean complex = layout().startsWith("COMPLEX_KEY_");
    require(
        complex
            || (shape.keyCount() == 1
                && (layout().equals("IP_TRIE") ? key == PlainType.STRING : isWord(key))),
        "one key column, an integer or for IP_TRIE a String");
    require(
        layout().endsWith("RANGE_HASHED") == !clauses().range().isEmpty(),
        "a RANGE clause if it is a range layout, and none otherwise");
    List<DataType> bounds =
        clauses().range().stream().map(bound -> column(bound).type().bare()).distinct().toList();
    require(
        bounds.size() <= 1
            && bounds.stream()
                .allMatch(
                    type ->
                        type.text()
                            .matches(
                                "(?s)U?Int(8|16|32|64)|Float\\d+|Date.*|Enum.*|Decimal\\((\\d|1[0-8]),.*")),
        "bounds of one type, a number of at most 64 bits or a time");
    require(
        shape.parent().isEmpty()
            || (!complex
                && bounds.isEmpty()
                && isWord(key)
                && isWord(column(shape.parent().get()).type().bare())),
        "integers as the key and the HIERARCHICAL attribute");
    new LookupRows.Builder(shape, sizeBytes -> {}).build(); // computes the defaults
    query();
  }

  private static boolean isWord(DataType type) {
    return type.isIntegerOrBool() && type.widthBytes() <= Long.BYTES;
  }

  private void require(boolean holds, String what) {
    if (!holds) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DICTIONARY_DEFINITION,
          "dictionary %s: layout %s needs %s",
          name.text(),
          layout(),
          what);
    }
  }

  public LookupShape shape() {
    Set<String> order = new LinkedHashSet<>(clauses().key());
    order.addAll(clauses().range());
    require(
        order.size() == clauses().key().size() + clauses().range().size(),
        "different columns as its keys and bounds");
    create.columns().forEach(column -> order.add(column.name()));
    boolean highest = clauses().layout().option("RANGE_LOOKUP_STRATEGY").equals(Optional.of("max"));
    LookupShape.Kind kind =
        !clauses().range().isEmpty()
            ? highest ? LookupShape.Kind.HIGHEST_RANGE : LookupShape.Kind.LOWEST_RANGE
            : layout().equals("IP_TRIE")
                ? LookupShape.Kind.PREFIX
                : layout().contains("HASHED") ? LookupShape.Kind.FIRST : LookupShape.Kind.LAST;
    return new LookupShape(
        name.text(),
        order.stream().map(this::column).toList(),
        clauses().key().size(),
        kind,
        order.stream()
            .filter(
                column ->
                    clauses().attributes().get(place(column)).flags().contains("HIERARCHICAL"))
            .findFirst());
  }

  private int place(String column) {
    int place = create.columns().stream().map(Column::name).toList().indexOf(column);
    if (place < 0) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DICTIONARY_DEFINITION,
          "dictionary %s has no column %s",
          name.text(),
          column);
    }
    return place;
  }

  private LookupShape.Column column(String column) {
    int place = place(column);
    DataType type = create.columns().get(place).type().orElseThrow();
    boolean simpleKey =
        clauses().key().equals(List.of(column))
            && !layout().startsWith("COMPLEX_KEY_")
            && type.text().matches("UInt(8|16|32)");
    return new LookupShape.Column(
        column, simpleKey ? PlainType.UINT64 : type, clauses().attributes().get(place).fallback());
  }

  /** The name of a source of this engine, or else what it is. */
  public String sourceText() {
    DictionaryClauses.Clause source = clauses().source();
    return switch (source.name()) {
      case "FILE" ->
          "File: " + source.option("PATH").orElse("") + " " + source.option("FORMAT").orElse("");
      case "NULL" -> "Null";
      default ->
          "ClickHouse: "
              + database()
              + "."
              + source.option("TABLE").orElse("")
              + source.option("WHERE").map(where -> ", where: " + where).orElse("");
    };
  }

  private String database() {
    return clauses()
        .source()
        .option("DB")
        .filter(given -> !given.isEmpty())
        .orElse(name.database().orElseThrow());
  }

  /** Whether the definition itself names a file or another server, and its query nothing else. */
  public boolean readsOutside() {
    return clauses().source().name().equals("FILE") || clauses().remoteAddress().isPresent();
  }

  /** The query of the rows, whose columns are those of the definition. */
  public Query.Body query() {
    DictionaryClauses.Clause source = clauses().source();
    String structure =
        Identifiers.quoteString(
            shape().columns().stream() // the keys come first, as in ClickHouse
                .map(column -> Identifiers.backQuote(column.name()) + " " + column.type().text())
                .collect(Collectors.joining(", ")));
    return switch (source.name()) {
      case "NULL" -> parsed("SELECT * FROM null(" + structure + ")");
      case "FILE" ->
          parsed(
              "SELECT * FROM file("
                  + Identifiers.quoteString(option("PATH"))
                  + ", "
                  + Identifiers.quoteString(option("FORMAT"))
                  + ", "
                  + structure
                  + ")");
      default -> clauses().remoteAddress().map(this::ofOtherServer).orElseGet(this::ofTable);
    };
  }

  private Query.Body ofOtherServer(InetSocketAddress address) {
    DictionaryClauses.Clause source = clauses().source();
    String host = address.getHostString();
    if (!host.matches("[\\w.:-]+")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "dictionary %s: the HOST of its source must be one host name or address, not a"
              + " list or a pattern",
          name.text());
    }
    return parsed(
        "SELECT * FROM "
            + (clauses().secure() ? "remoteSecure(" : "remote(")
            + Identifiers.quoteString(
                (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort())
            + ", view("
            + ofTable().text(0)
            + "), "
            + Identifiers.quoteString(source.option("USER").orElse("default"))
            + ", "
            + Identifiers.quoteString(source.option("PASSWORD").orElse(""))
            + ")");
  }

  private Query.Body ofTable() {
    DictionaryClauses.Clause source = clauses().source();
    for (String option : source.options().keySet()) {
      if (!CLICKHOUSE_OPTIONS.contains(option)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "dictionary %s: the option %s of its source is not supported; leave it out",
            name.text(),
            option);
      }
    }
    if (source.option("QUERY").isPresent()) {
      return QueryTables.of(parsed(option("QUERY"))).in(database(), any -> false);
    }
    List<String> items = new ArrayList<>();
    for (int i = 0; i < create.columns().size(); i++) {
      items.add(
          clauses()
                  .attributes()
                  .get(i)
                  .expression()
                  .map(
                      value ->
                          (value instanceof Literal.StringLiteral text
                                      ? Parser.expression(text.value())
                                      : value)
                                  .text()
                              + " AS ")
                  .orElse("")
              + Identifiers.backQuote(create.columns().get(i).name()));
    }
    return parsed(
        "SELECT "
            + String.join(", ", items)
            + " FROM "
            + TableName.of(database(), option("TABLE")).text()
            + source
                .option("WHERE")
                .filter(where -> !where.isBlank())
                .map(where -> " WHERE " + Parser.expression(where).text())
                .orElse(""));
  }

  private String option(String option) {
    return clauses()
        .source()
        .option(option)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "dictionary %s: its source needs the option %s",
                    name.text(),
                    option));
  }

  public static Query.Body parsed(String sql) {
    if (Parser.statement(sql) instanceof Query query) {
      return query.body();
    }
    throw new EngineException(
        ErrorCode.INCORRECT_QUERY, "the QUERY of a dictionary must be a SELECT");
  }
}
