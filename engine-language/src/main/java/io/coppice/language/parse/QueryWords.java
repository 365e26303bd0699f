package io.coppice.language.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Explain;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.TokenFactory;
import org.antlr.v4.runtime.TokenSource;
import org.antlr.v4.runtime.WritableToken;

/**
 * The lexer's tokens, of which NULL behind a point and SELECT and WITH become plain names where no
 * query can begin: before what cannot begin an expression. The grammar then knows by the word alone
 * what a bracket in front of it is; were both possible, it would have to read on to the end of the
 * text to find out.
 *
 * <p>Likewise a word of a join or a window becomes a name before what ends an item or a table. It
 * is then an alias without AS. INTERVAL becomes one before what is no amount.
 *
 * <p>ALL, SYMMETRIC and NATURAL become keywords only before what no name could be followed by.
 */
final class QueryWords implements TokenSource {
  private static final int TOKEN_BYTES = 64;

  private static final Set<Integer> CLAUSE_WORDS =
      Set.of(
          ClickHouseLexer.ANTI,
          ClickHouseLexer.ANY,
          ClickHouseLexer.ARRAY,
          ClickHouseLexer.ASOF,
          ClickHouseLexer.CROSS,
          ClickHouseLexer.FULL,
          ClickHouseLexer.INNER,
          ClickHouseLexer.LEFT,
          ClickHouseLexer.OVER,
          ClickHouseLexer.QUALIFY,
          ClickHouseLexer.RIGHT,
          ClickHouseLexer.SEMI,
          ClickHouseLexer.USING,
          ClickHouseLexer.WINDOW);

  private static final Set<Integer> BEHIND_ALIAS =
      Set.of(
          Token.EOF,
          ClickHouseLexer.FROM,
          ClickHouseLexer.FINAL,
          ClickHouseLexer.SAMPLE,
          ClickHouseLexer.PREWHERE,
          ClickHouseLexer.WHERE,
          ClickHouseLexer.GROUP,
          ClickHouseLexer.HAVING,
          ClickHouseLexer.ORDER,
          ClickHouseLexer.LIMIT,
          ClickHouseLexer.OFFSET,
          ClickHouseLexer.SETTINGS,
          ClickHouseLexer.UNION,
          ClickHouseLexer.INTO,
          ClickHouseLexer.FORMAT);

  private static final Set<Integer> BEHIND_NAME =
      Set.of(
          ClickHouseLexer.AND,
          ClickHouseLexer.AS,
          ClickHouseLexer.ASC,
          ClickHouseLexer.AT_TIME_ZONE,
          ClickHouseLexer.BETWEEN,
          ClickHouseLexer.DESC,
          ClickHouseLexer.ELSE,
          ClickHouseLexer.END,
          ClickHouseLexer.IN,
          ClickHouseLexer.IS,
          ClickHouseLexer.LIKE,
          ClickHouseLexer.NOT,
          ClickHouseLexer.OR,
          ClickHouseLexer.THEN,
          ClickHouseLexer.WHEN);

  private static final Set<Integer> INFIX_WORDS =
      Set.of(
          ClickHouseLexer.DIV,
          ClickHouseLexer.EXCEPT,
          ClickHouseLexer.FOR,
          ClickHouseLexer.GLOBAL,
          ClickHouseLexer.ILIKE,
          ClickHouseLexer.INTERSECT,
          ClickHouseLexer.MOD,
          ClickHouseLexer.REGEXP);

  private static final Set<Integer> BEHIND_NATURAL =
      Set.of(
          ClickHouseLexer.JOIN,
          ClickHouseLexer.INNER,
          ClickHouseLexer.LEFT,
          ClickHouseLexer.RIGHT,
          ClickHouseLexer.FULL);

  private static final Set<Integer> OPERANDS =
      Set.of(
          ClickHouseLexer.ID,
          ClickHouseLexer.QUOTED_ID,
          ClickHouseLexer.STRING,
          ClickHouseLexer.NULL,
          ClickHouseLexer.NOT,
          ClickHouseLexer.NAME);

  /** The text of an interval that has its units, as '1 day' or '02:30'. */
  private static final Pattern WITH_UNITS = Pattern.compile("'[-+.\\s\\d]*+(:|[a-zA-Z]{2})[^']*+'");

  private static final Pattern UNIT =
      Pattern.compile("(?i)(YEAR|QUARTER|MONTH|WEEK|DAY|HOUR|MINUTE|\\w*SECOND)S?( TO \\w+)?");

  private final ClickHouseLexer lexer;
  private Token ahead;
  private boolean behindDot;
  private boolean behindInterval;
  private int previous;

  /** Whether the last token begins the items of a SELECT or the arguments of a call. */
  private boolean beforeItems;

  /** Whether the next word may be the name in COMMENT COLUMN, which a string follows. */
  private boolean beforeColumn;

  /** The dots of the name that is being read. */
  private int steps;

  QueryWords(ClickHouseLexer lexer) {
    this.lexer = lexer;
  }

  @Override
  public Token nextToken() {
    Heap.taking(TOKEN_BYTES);
    Token token = ahead == null ? lexer.nextToken() : ahead;
    ahead = null;
    int type = token.getType();
    if (type == ClickHouseLexer.NULL && behindDot) { // a.null is a subcolumn
      ((WritableToken) token).setType(ClickHouseLexer.ID);
    }
    boolean member = behindDot;
    behindDot = token.getText().equals(".");
    steps = behindDot ? steps + 1 : member ? steps : 0;
    if (steps > BoundedParser.MAX_DEPTH) { // the parser would read to its end for each step
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "%s: a name has more than %d parts",
          SyntaxErrors.position(token),
          BoundedParser.MAX_DEPTH);
    }
    if (type == ClickHouseLexer.SELECT || type == ClickHouseLexer.WITH) {
      ahead = lexer.nextToken();
      if (!mayBeginExpression(ahead)) {
        ((WritableToken) token).setType(ClickHouseLexer.ID);
      }
    } else if (previous == ClickHouseLexer.WITH
        && type == ClickHouseLexer.ID
        && token.getText().equalsIgnoreCase("RECURSIVE")) {
      ahead = lexer.nextToken();
      if (beginsTable(ahead) && !ahead.getText().equals("(")) {
        ((WritableToken) token).setType(ClickHouseParser.RECURSIVE);
      }
    } else if (type == ClickHouseLexer.ID && token.getText().equalsIgnoreCase("ESCAPE")) {
      ahead = lexer.nextToken();
      if (ahead.getType() == ClickHouseLexer.STRING && !member && !beforeColumn) {
        ((WritableToken) token).setType(ClickHouseParser.ESCAPE);
      }
    } else if (type == ClickHouseLexer.ALL && beforeItems
        || previous == ClickHouseLexer.BETWEEN && token.getText().matches("(?i)A?SYMMETRIC")) {
      ahead = lexer.nextToken();
      if (modifies(token, ahead)) {
        ((WritableToken) token).setType(ClickHouseParser.MODIFIER);
      }
    } else if (type == ClickHouseLexer.ID && token.getText().equalsIgnoreCase("NATURAL")) {
      ahead = lexer.nextToken();
      if (BEHIND_NATURAL.contains(ahead.getType())) {
        ((WritableToken) token).setType(ClickHouseParser.NATURAL);
      }
    } else if (type == ClickHouseLexer.ID && !member && !beforeColumn && isPatternWord(token)) {
      ahead = lexer.nextToken();
      boolean similar = token.getText().equalsIgnoreCase("SIMILAR");
      if (similar && ahead.getType() == ClickHouseLexer.TO && previous != ClickHouseLexer.TABLE) {
        ((WritableToken) token).setType(ClickHouseParser.SIMILAR);
        ahead = null;
      } else if (!similar && isPattern(ahead)) {
        ((WritableToken) token).setType(ClickHouseParser.GLOB);
      }
    } else if (previous == ClickHouseLexer.EXPLAIN && token.getText().equalsIgnoreCase("QUERY")) {
      ahead = lexer.nextToken();
      if (ahead.getText().equalsIgnoreCase("TREE")) { // the two words become one kind of EXPLAIN
        ((WritableToken) token).setType(ClickHouseLexer.PLAN);
        ((WritableToken) token).setText(Explain.Kind.QUERY_TREE.name());
        ahead = null;
      }
    } else if (type == ClickHouseLexer.INTERVAL) {
      ahead = lexer.nextToken();
      // INTERVAL limit DAY and the like need the name in brackets or quotes.
      if (member || continuesExpression(ahead) || BEHIND_ALIAS.contains(ahead.getType())) {
        ((WritableToken) token).setType(ClickHouseLexer.ID);
      }
    } else if (behindInterval && WITH_UNITS.matcher(token.getText()).matches()) {
      ahead = lexer.nextToken();
      if (!UNIT.matcher(ahead.getText()).matches()) { // so a later unit belongs to another interval
        ((WritableToken) token).setType(ClickHouseParser.INTERVAL_TEXT);
      }
    } else if (CLAUSE_WORDS.contains(token.getType())) {
      ahead = lexer.nextToken();
      if (BEHIND_ALIAS.contains(ahead.getType()) || ahead.getText().matches("[,);]")) {
        ((WritableToken) token).setType(ClickHouseLexer.ID);
      }
    }
    beforeItems =
        token.getType() == ClickHouseLexer.SELECT
            || previous == ClickHouseLexer.ID && token.getText().equals("(");
    previous = type;
    behindInterval = token.getType() == ClickHouseLexer.INTERVAL && !beforeColumn;
    beforeColumn = type == ClickHouseLexer.COLUMN || type == ClickHouseLexer.EXISTS;
    return token;
  }

  private boolean isPatternWord(Token word) {
    return lexer instanceof StandardLexer
        && (word.getText().equalsIgnoreCase("SIMILAR") || word.getText().equalsIgnoreCase("GLOB"));
  }

  /** Whether the token behind GLOB shows that the word is no name. */
  private boolean isPattern(Token next) {
    return next.getType() == ClickHouseLexer.STRING
        || next.getText().equals("?")
        || OPERANDS.contains(previous)
            && (OPERANDS.contains(next.getType()) || next.getText().equals("("));
  }

  /** Before a sign that may also be an operator, only the word in capitals is a keyword. */
  private static boolean modifies(Token word, Token next) {
    if (Set.of("+", "-", "*", "[").contains(next.getText())) {
      return word.getText().equals(word.getText().toUpperCase(Locale.ROOT));
    }
    return !continuesExpression(next)
        && !BEHIND_ALIAS.contains(next.getType())
        && !INFIX_WORDS.contains(next.getType());
  }

  /** Whether a token behind the word FROM shows that the word is no name of a column. */
  static boolean beginsTable(Token token) {
    return !continuesExpression(token)
        && token.getType() != ClickHouseLexer.FROM
        && !Set.of("+", "-", "[").contains(token.getText());
  }

  private static boolean continuesExpression(Token token) {
    return !mayBeginExpression(token)
        || token.getText().equals("*")
        || BEHIND_NAME.contains(token.getType());
  }

  private static boolean mayBeginExpression(Token token) {
    return token.getType() != Token.EOF
        && token.getType() != ClickHouseParser.OPERATOR
        && switch (token.getText()) {
          case ")", "]", ",", ";", ".", ":", "::", "?", "->", "||", "/", "%" -> false;
          case "=", "==", "!=", "<>", "<=>", "<", "<=", ">", ">=" -> false;
          default -> true;
        };
  }

  @Override
  public int getLine() {
    return lexer.getLine();
  }

  @Override
  public int getCharPositionInLine() {
    return lexer.getCharPositionInLine();
  }

  @Override
  public CharStream getInputStream() {
    return lexer.getInputStream();
  }

  @Override
  public String getSourceName() {
    return lexer.getSourceName();
  }

  @Override
  public void setTokenFactory(TokenFactory<?> factory) {
    lexer.setTokenFactory(factory);
  }

  @Override
  public TokenFactory<?> getTokenFactory() {
    return lexer.getTokenFactory();
  }
}
