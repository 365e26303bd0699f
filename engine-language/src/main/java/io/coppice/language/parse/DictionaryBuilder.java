package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.tree.ParseTree;

/** The tree of one CREATE DICTIONARY, gathered clause by clause. */
final class DictionaryBuilder {
  private static final List<String> FLAGS =
      List.of("HIERARCHICAL", "BIDIRECTIONAL", "INJECTIVE", "IS_OBJECT_ID");
  private static final Set<String> SOURCES = Set.of("CLICKHOUSE", "FILE", "NULL");
  private static final Pattern LAYOUTS =
      Pattern.compile(
          "FLAT|IP_TRIE|(COMPLEX_KEY_)?(HASHED|SPARSE_HASHED|HASHED_ARRAY|RANGE_HASHED|CACHE|SSD_CACHE|DIRECT)");

  private final TreeBuilder expressions;
  private final List<Column> columns = new ArrayList<>();
  private final List<DictionaryClauses.Attribute> attributes = new ArrayList<>();
  private final Map<String, ClickHouseParser.DictionaryClauseContext> clauses = new HashMap<>();

  DictionaryBuilder(TreeBuilder expressions) {
    this.expressions = expressions;
  }

  CreateTable build(ClickHouseParser.CreateDictionaryContext node) {
    node.attribute().forEach(this::attribute);
    for (ClickHouseParser.DictionaryClauseContext clause : node.dictionaryClause()) {
      String word = word(clause.getChild(0));
      if (!word.matches("PRIMARY|SOURCE|LAYOUT|LIFETIME|RANGE|SETTINGS|COMMENT")
          || clauses.put(word, clause) != null) {
        throw SyntaxErrors.error(
            clause.getStart(),
            "PRIMARY KEY, SOURCE, LAYOUT, LIFETIME, RANGE, SETTINGS or COMMENT, each once");
      }
    }
    List<String> key = required("PRIMARY").identifier().stream().map(TreeBuilder::name).toList();
    DictionaryClauses dictionary =
        new DictionaryClauses(
            attributes,
            key,
            source(),
            clause("LIFETIME").map(this::lifetime),
            layout(key),
            clause("RANGE")
                .map(
                    range ->
                        bounds(range).stream()
                            .map(
                                bound ->
                                    bound instanceof Expression.Identifier name
                                        ? name.name()
                                        : bound.text())
                            .toList())
                .orElse(List.of()),
            clause("SETTINGS").map(own -> expressions.settings(own.setting())).orElse(Map.of()));
    TableName name = QueryBuilder.tableName(node.tableName());
    return new CreateTable(
        node.ATTACH() != null,
        node.REPLACE() != null,
        node.EXISTS() != null,
        name.database(),
        name.table(),
        Optional.ofNullable(node.STRING()).map(uuid -> TreeBuilder.string(uuid.getSymbol())),
        columns,
        List.of(),
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Map.of(),
        clause("COMMENT").map(comment -> TreeBuilder.string(comment.STRING().getSymbol())),
        Optional.of(dictionary),
        node.REPLACE() != null && node.CREATE() == null);
  }

  private static String word(ParseTree node) {
    return node.getText().toUpperCase(Locale.ROOT);
  }

  private Optional<ClickHouseParser.DictionaryClauseContext> clause(String word) {
    return Optional.ofNullable(clauses.get(word));
  }

  private ClickHouseParser.DictionaryClauseContext required(String word) {
    return clause(word)
        .orElseThrow(
            () ->
                new EngineException(
                    ErrorCode.INCORRECT_DICTIONARY_DEFINITION,
                    "a dictionary needs its columns, PRIMARY KEY, SOURCE and LAYOUT"));
  }

  private void attribute(ClickHouseParser.AttributeContext node) {
    Optional<Expression> fallback = Optional.empty();
    Optional<Expression> computed = Optional.empty();
    Set<String> flags = new HashSet<>();
    for (ClickHouseParser.AttributeClauseContext clause : node.attributeClause()) {
      if (clause.DEFAULT() != null) {
        fallback = Optional.of(expressions.expression(clause.expression()));
      } else if (clause.expression() != null) {
        computed = Optional.of(expressions.expression(clause.expression()));
      } else if (!FLAGS.contains(word(clause)) || !flags.add(word(clause))) {
        throw SyntaxErrors.error(
            clause.getStart(), "DEFAULT, EXPRESSION, " + String.join(", ", FLAGS));
      }
    }
    columns.add(
        new Column(
            CreateTableBuilder.columnName(node.columnName()),
            Optional.of(TypeParser.parse(expressions.source(node.attributeType()))),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.empty(),
            Map.of()));
    attributes.add(
        new DictionaryClauses.Attribute(
            fallback, computed, FLAGS.stream().filter(flags::contains).toList()));
  }

  private DictionaryClauses.Clause source() {
    ClickHouseParser.ParenthesizedContext node = required("SOURCE").parenthesized();
    if (!SOURCES.contains(word(node.getChild(1)))) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the source %s of a dictionary is not supported; the supported sources are"
              + " CLICKHOUSE, FILE and NULL. Copy the other system's rows into a table, and read"
              + " that table with the source CLICKHOUSE",
          word(node.getChild(1)));
    }
    return named(node);
  }

  /** As in ClickHouse, a key that is not one integer makes the layout a complex one. */
  private DictionaryClauses.Clause layout(List<String> key) {
    DictionaryClauses.Clause layout = named(required("LAYOUT").parenthesized());
    if (!LAYOUTS.matcher(layout.name()).matches()) {
      throw EngineException.of(
          layout.name().matches("POLYGON.*|REGEXP_TREE")
              ? ErrorCode.NOT_IMPLEMENTED
              : ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
          "the layout %s of a dictionary is not supported; use one such as FLAT, HASHED, RANGE_HASHED or IP_TRIE",
          layout.name());
    }
    boolean simple =
        key.size() == 1
            && columns.stream()
                .noneMatch(
                    column ->
                        column.name().equals(key.get(0))
                            && !column.type().orElseThrow().isIntegerOrBool());
    return simple || layout.name().matches("COMPLEX_KEY_.*|FLAT|IP_TRIE")
        ? layout
        : new DictionaryClauses.Clause(
            "COMPLEX_KEY_" + layout.name(), layout.options(), layout.brackets());
  }

  /** {@code (NAME)} or {@code (NAME(OPTION value …))}. */
  private DictionaryClauses.Clause named(ClickHouseParser.ParenthesizedContext node) {
    boolean brackets = node.getChild(2) instanceof ClickHouseParser.ParenthesizedContext;
    if (node.getChildCount() != (brackets ? 4 : 3)) {
      throw SyntaxErrors.error(node.getStart(), "a name, and its options in brackets");
    }
    return new DictionaryClauses.Clause(
        word(node.getChild(1)), brackets ? options(node.parenthesized(0)) : Map.of(), brackets);
  }

  private Map<String, Expression> options(ClickHouseParser.ParenthesizedContext node) {
    Map<String, Expression> options = new LinkedHashMap<>();
    int end = node.getChildCount() - 1;
    int at = 1;
    while (at < end) {
      String name = word(node.getChild(at++));
      if (at == end || !name.matches("\\w+")) {
        throw SyntaxErrors.error(node.getStart(), "options, each a name and a value");
      }
      String value = text(node.getChild(at++));
      if (node.getChild(at) instanceof ClickHouseParser.ParenthesizedContext) {
        value += text(node.getChild(at++));
      }
      options.put(name, Parser.expression(value));
    }
    return options;
  }

  private String text(ParseTree node) {
    return node instanceof ParserRuleContext rule ? expressions.source(rule) : node.getText();
  }

  private List<Expression> bounds(ClickHouseParser.DictionaryClauseContext clause) {
    Map<String, Expression> options = options(clause.parenthesized());
    if (!options.keySet().equals(Set.of("MIN", "MAX"))) {
      throw SyntaxErrors.error(clause.getStart(), "MIN and MAX");
    }
    return List.of(options.get("MIN"), options.get("MAX"));
  }

  private DictionaryClauses.Lifetime lifetime(ClickHouseParser.DictionaryClauseContext clause) {
    List<Long> seconds =
        (clause.parenthesized().getChildCount() == 3
                ? List.of(
                    Literal.IntegerLiteral.of(0),
                    Parser.expression(clause.parenthesized().getChild(1).getText()))
                : bounds(clause))
            .stream()
                .map(
                    bound ->
                        bound
                            .integerValue()
                            .filter(value -> value.bitLength() < Long.SIZE)
                            .orElseThrow(
                                () -> SyntaxErrors.error(clause.getStart(), "a number of seconds"))
                            .longValue())
                .toList();
    if (seconds.get(0) > seconds.get(1)) {
      throw new EngineException(ErrorCode.BAD_ARGUMENTS, "LIFETIME has a MIN above its MAX");
    }
    return new DictionaryClauses.Lifetime(seconds.get(0), seconds.get(1));
  }
}
