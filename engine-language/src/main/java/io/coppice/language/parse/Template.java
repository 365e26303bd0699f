package io.coppice.language.parse;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.statement.Query;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.ListTokenSource;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.ParseTree;

/**
 * A statement with parameters, {@code ?} or {@code {name:Type}}. It is parsed once. Values become
 * nodes of the tree and are never part of a text that is parsed.
 *
 * <p>Confined to one thread, unless it {@link #isShareableQuery}.
 */
public final class Template {
  private final String text;
  private final Dialect dialect;
  private final List<Token> tokens;
  private final List<Parameter> parameters = new ArrayList<>();
  private final Map<Token, Integer> indexes = new IdentityHashMap<>();
  private final Map<Integer, ParameterUse> uses = new HashMap<>();
  private final Optional<Script.Item> plain;
  private final Tree tree;

  /**
   * A parameter. One with a name may stand in several places.
   *
   * @param type absent for {@code ?} and for an identifier
   * @param identifier whether it is {@code {name:Identifier}}, the name of a table or column
   */
  public record Parameter(Optional<String> name, Optional<DataType> type, boolean identifier) {}

  /**
   * A value in a row of INSERT … VALUES.
   *
   * @param text as written
   * @param parameter its index if the value is nothing but a parameter; else -1
   * @param bind gives the expression for the expressions of the parameters
   */
  public record Cell(
      String text, int parameter, Function<IntFunction<Expression>, Expression> bind) {}

  /** One of the first two is null. So is the last, unless the INSERT has that clause. */
  private record Tree(
      ClickHouseParser.StatementContext statement,
      ClickHouseParser.InsertContext insert,
      List<ClickHouseParser.ArgumentsContext> rows,
      ClickHouseParser.OnConflictContext conflict) {
    boolean isUpsert() {
      return insert != null && UpsertBuilder.isOne(insert, conflict);
    }
  }

  /**
   * Parses one statement.
   *
   * @throws EngineException as {@link Parser} does; BAD_QUERY_PARAMETER if a name has two types
   */
  public Template(String text) {
    this(text, Dialect.CLICKHOUSE);
  }

  /** Parses one statement of a dialect. */
  @Internal
  public Template(String text, Dialect dialect) {
    this.dialect = dialect;
    Parser.bound(text);
    this.text = text;
    tokens =
        text.contains("?") || text.contains("{") ? Placeholder.tokens(text, dialect) : List.of();
    boolean any = tokens.stream().anyMatch(token -> token instanceof Placeholder);
    tree = any ? parse(identifier -> identifier.name) : null;
    plain = tree == null ? Optional.of(Script.one(text, dialect)) : Optional.empty();
    for (Token token : tokens) {
      if (tree != null && token instanceof Placeholder placeholder) {
        indexes.put(token, index(placeholder));
      }
    }
    if (tree != null) {
      List<ParseTree> roots = new ArrayList<>(tree.rows());
      roots.add(tree.insert() == null ? tree.statement() : tree.insert());
      Optional.ofNullable(tree.conflict()).ifPresent(roots::add);
      ParameterUse.find(roots).forEach((token, use) -> uses.put(indexes.get(token), use));
    }
  }

  private int index(Placeholder token) {
    Optional<String> name = Optional.of(token.name).filter(own -> !own.isEmpty());
    Optional<DataType> type =
        name.filter(any -> !token.isIdentifier()).map(any -> Parser.type(token.typeText));
    Parameter parameter = new Parameter(name, type, token.isIdentifier());
    for (int i = 0; name.isPresent() && i < parameters.size(); i++) {
      if (parameters.get(i).equals(parameter)) {
        return i;
      } else if (parameters.get(i).name().equals(name)) {
        throw EngineException.of(
            ErrorCode.BAD_QUERY_PARAMETER,
            "the parameter %s has two types; give it the same type everywhere",
            token.name);
      }
    }
    parameters.add(parameter);
    return parameters.size() - 1;
  }

  /** Null if what looked like parameters is data behind an INSERT. */
  private Tree parse(Function<Placeholder, String> identifiers) {
    List<Token> named =
        tokens.stream()
            .map(
                token ->
                    token instanceof Placeholder place && place.isIdentifier()
                        ? place.identifier(identifiers.apply(place))
                        : token)
            .toList();
    CommonTokenStream stream = new CommonTokenStream(new ListTokenSource(named));
    Tree parsed;
    if (stream.LA(1) != ClickHouseParser.INSERT) {
      parsed =
          new Tree(
              Parser.wholeTree(stream, ClickHouseParser::oneStatement).statement(),
              null,
              List.of(),
              null);
    } else {
      ClickHouseParser.InsertContext insert =
          Parser.tree(stream, ClickHouseParser::oneInsert).insert();
      boolean values = insert.getStop().getType() == ClickHouseParser.VALUES;
      if (insert.formatName() != null && !values) {
        if (tokens.subList(0, stream.index()).stream().anyMatch(t -> t instanceof Placeholder)) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "INSERT … FORMAT takes no parameters; use VALUES, or write the parameters' values into the statement");
        }
        return null;
      }
      List<ClickHouseParser.ArgumentsContext> rows =
          values && insert.selectUnion() == null ? rows(stream) : List.of();
      parsed = new Tree(null, insert, rows, UpsertBuilder.conflict(insert, rows, stream));
    }
    while (stream.LT(1).getText().equals(";")) {
      stream.consume();
    }
    if (stream.LA(1) != Token.EOF) {
      throw SyntaxErrors.error(stream.LT(1), "the end of the statement");
    }
    return parsed;
  }

  static List<ClickHouseParser.ArgumentsContext> rows(CommonTokenStream stream) {
    List<ClickHouseParser.ArgumentsContext> rows = new ArrayList<>();
    do {
      expect(stream, "(");
      rows.add(Parser.tree(stream, ClickHouseParser::arguments));
      expect(stream, ")");
      if (stream.LT(1).getText().equals(",")) {
        stream.consume();
      }
    } while (stream.LT(1).getText().equals("("));
    return rows;
  }

  private static void expect(CommonTokenStream stream, String sign) {
    if (!stream.LT(1).getText().equals(sign)) {
      throw SyntaxErrors.error(stream.LT(1), "'" + sign + "'");
    }
    stream.consume();
  }

  /** The parameters in the order of their first appearance. */
  public List<Parameter> parameters() {
    return Collections.unmodifiableList(parameters);
  }

  /**
   * Whether it is a query that {@link #bind} does not parse again, so that threads can share it.
   */
  @Internal
  public boolean isShareableQuery() {
    return plain.isPresent()
        ? plain.get().statement() instanceof Query
        : tree.statement() != null
            && tree.statement().getRuleContext(ClickHouseParser.QueryContext.class, 0) != null
            && parameters.stream().noneMatch(Parameter::identifier);
  }

  /** What the statement does with the {@code ?} that has an index among the parameters. */
  public ParameterUse use(int index) {
    return uses.getOrDefault(index, ParameterUse.OTHER);
  }

  /**
   * The statement with an expression for each parameter. An identifier's is a string literal. The
   * {@link #rows} of an INSERT are not part of it.
   */
  public Script.Item bind(IntFunction<Expression> values) {
    if (plain.isPresent()) {
      return plain.get();
    }
    Tree named = named(values);
    if (named.isUpsert()) {
      return new Script.Item(
          new UpsertBuilder(builder(values)).insert(named.insert(), named.rows(), named.conflict()),
          text,
          Optional.empty());
    }
    StatementBuilder builder = new StatementBuilder(builder(values));
    return new Script.Item(
        named.insert() == null
            ? builder.statement(named.statement())
            : builder.insert(named.insert()),
        text,
        Optional.empty());
  }

  private Tree named(IntFunction<Expression> values) {
    return parameters.stream().noneMatch(Parameter::identifier)
        ? tree
        : parse(place -> ((Literal.StringLiteral) values.apply(indexes.get(place))).value());
  }

  private TreeBuilder builder(IntFunction<Expression> values) {
    boolean bound =
        dialect == Dialect.STANDARD
            && (tree.statement() == null || StandardDialect.reads(tree.statement()));
    return new TreeBuilder(
        text, bound ? dialect : Dialect.CLICKHOUSE, place -> values.apply(indexes.get(place)));
  }

  /**
   * The rows of an INSERT … VALUES that has parameters; none for an upsert or another statement.
   */
  public List<List<Cell>> rows() {
    return plain.isPresent() || tree.isUpsert()
        ? List.of()
        : tree.rows().stream()
            .map(row -> row.direction().stream().map(this::cell).toList())
            .toList();
  }

  private Cell cell(ClickHouseParser.DirectionContext node) {
    boolean single = node.getStart().getTokenIndex() == node.getStop().getTokenIndex();
    return new Cell(
        node.getText(),
        single ? indexes.getOrDefault(node.getStart(), -1) : -1,
        values -> {
          Expression value = builder(values).withoutDirection(node);
          return dialect == Dialect.STANDARD ? value : StandardNames.replaced(value, name -> false);
        });
  }
}
