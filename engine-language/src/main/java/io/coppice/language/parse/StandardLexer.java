package io.coppice.language.parse;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.CommonToken;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.WritableToken;
import org.antlr.v4.runtime.misc.Interval;

/**
 * A lexer that knows the operators of DuckDB and PostgreSQL, and for which a backslash escapes
 * nothing. It reads a text without backslashes, and gives a quoted token the text that means the
 * same in ClickHouse's dialect.
 */
final class StandardLexer extends ClickHouseLexer {
  /** The text of the token for a number sign that may be a comment or an operator. */
  static final String DOUBTFUL_SIGN = "# ";

  private static final char STAND_IN = '\u0001';

  /** Each comes before its prefixes. */
  private static final List<String> OPERATORS =
      List.of(
          "!~~*", "!~~", "!~*", "!~", "~~~", "~~*", "~~", "~*", "~", "^@", "^", "**", "//", "&&",
          "&", "|", "<<", ">>", "@>", "<@");

  /** The tokens that end no operand. Other keywords may be the names of columns. */
  private static final Pattern BEFORE_COMMENT =
      Pattern.compile(
          "(?i)[^\\w)\\]'\"`]+|SELECT|DISTINCT|FROM|JOIN|ON|USING|WHERE|AND|OR|NOT|IN|BY|HAVING|AS|ASC|DESC"
              + "|CASE|WHEN|THEN|ELSE|UNION|ALL|WITH|SET|VALUES|LIMIT|FINAL|SETTINGS");

  /**
   * A comment that reads as the rest of PostgreSQL's exclusive or: a number alone, or an operand
   * with the rest of a statement.
   */
  private static final Pattern OPERAND_COMMENT =
      Pattern.compile(
          "# \\s*+([-~]?\\d++|\\?)\\s*+([;)].*|(?i:AS\\s++\\w++\\s*+[,;]?\\s*+)|[-+*/&|#=<>!]++\\s*+\\d++\\W*+)?"
              + "|# \\s*+([-~]?[\\w.]++|\\?)\\s++(AS\\s++\\w++\\s++)?(FROM|WHERE)\\s.*"
              + "|# \\s*+(?i:CAST)\\(.*"
              + "|# \\s*+(\\d++|\\?)\\s++(?i:where)\\s++[\\w.]++\\s*+[=<>].*");

  private static final String UNIT = "(YEAR|MONTH|DAY|HOUR|MINUTE|SECOND)\\b";
  private static final int MAX_UNITS_CHARS = 100;

  /** The end of DAY TO SECOND. */
  private static final Pattern LAST_UNIT = Pattern.compile("(?i)\\s+TO\\s+" + UNIT);

  /** What follows the word INTERVAL in a type, and never in an expression. */
  private static final Pattern INTERVAL_TYPE =
      Pattern.compile(
          "(?i)\\s+%1$s(\\s+TO\\s+%1$s)?%2$s|%2$s"
              .formatted(
                  UNIT,
                  "(?=\\s*([,)\\[]|$|\\s(NOT\\s+NULL|NULL\\s*[,)]|(DEFAULT|CHECK|PRIMARY)\\b)))"));

  private static final Pattern TIMESTAMP_TYPE =
      Pattern.compile("(?i)TIMESTAMP(TZ|_[MUN]?S)|DATETIME");

  /** The rest of the type of a literal such as TIMESTAMP WITH TIME ZONE '2026-01-01'. */
  private static final Pattern BEFORE_TIMESTAMP_TEXT =
      Pattern.compile("(?i)(\\s*\\(\\d\\))?(\\s+WITH(OUT)?\\s+TIME\\s+ZONE)?(?=\\s*')");

  private static final int MAX_CONTEXT_CHARS = 400;
  private static final Pattern JSON_KEY = Pattern.compile("->\\s*+['?\\d]");

  /** The parameters of a lambda, in a function such as arrayMap or in CREATE FUNCTION. */
  private static final Pattern LAMBDA_HEAD =
      Pattern.compile(
          "\\b((array|map)[A-Z]\\w*+[\"`]?%1$s\\(|(?i:AS|WITH|APPLY)\\b)(%1$s\\()*%1$s"
                  .formatted("(\\s|--.*+|#[ !].*+|/\\*(?s:.*?)\\*/)*+")
              + "([\\p{L}\\w]++|\"[^\"]*+\"|`[^`]*+`|\\([^()]*+\\))\\s*+$");

  private final CharStream written;
  private Token previous;
  private boolean behindIntervalText;

  /**
   * @param masked the result of {@link #masked} for the written text
   */
  StandardLexer(CharStream masked, CharStream written) {
    super(masked);
    this.written = written;
  }

  static CharStream masked(String text) {
    return CharStreams.fromString(text.replace('\\', STAND_IN));
  }

  /** The text from one token to another, as it was written. */
  String written(Token first, Token last) {
    return written.getText(Interval.of(first.getStartIndex(), last.getStopIndex()));
  }

  @Override
  public Token nextToken() {
    Token token = super.nextToken();
    if (token.getText().indexOf(STAND_IN) >= 0) {
      String text = written(token, token);
      boolean quoted = "'\"`".indexOf(text.charAt(0)) >= 0;
      ((WritableToken) token).setText(quoted ? text.replace("\\", "\\\\") : text);
    }
    if (token.getType() == INTERVAL && previous != null && previous.getText().equals("::")) {
      ((WritableToken) token).setType(ID);
    } else if (token.getType() == INTERVAL) {
      extend(token, INTERVAL_TYPE);
    } else if ((token.getType() == TIMESTAMP
            || token.getType() == ID && TIMESTAMP_TYPE.matcher(token.getText()).matches())
        && extend(token, BEFORE_TIMESTAMP_TEXT)) {
      ((WritableToken) token).setType(TIMESTAMP);
    } else if (behindIntervalText && token.getText().matches("(?i)" + UNIT)) {
      extend(token, LAST_UNIT);
    }
    behindIntervalText =
        token.getType() == STRING && previous != null && previous.getType() == INTERVAL;
    previous = token;
    return token;
  }

  /** Makes one word of a token and the text behind it, if that has a form. */
  private boolean extend(Token token, Pattern form) {
    int end = Math.min(_input.size(), _input.index() + MAX_UNITS_CHARS) - 1;
    Matcher rest =
        form.matcher(end < _input.index() ? "" : _input.getText(Interval.of(_input.index(), end)));
    boolean found = rest.lookingAt();
    if (found) {
      rest.group().chars().forEach(any -> getInterpreter().consume(_input));
      CommonToken word = (CommonToken) token;
      word.setText((token.getText() + rest.group()).replaceAll("\\s+", " "));
      word.setStopIndex(_input.index() - 1);
      word.setType(ID);
    }
    return found;
  }

  /** Refuses a comment behind an operand if it is more likely to be an operator. */
  @Override
  public void skip() {
    if (!beginsWith(DOUBTFUL_SIGN)
        || previous == null
        || previous.getLine() != _tokenStartLine
        || BEFORE_COMMENT.matcher(previous.getText()).matches()
        || !OPERAND_COMMENT.matcher(getText()).matches()) {
      super.skip();
      return;
    }
    _input.seek(_tokenStartCharIndex + DOUBTFUL_SIGN.length());
    setCharPositionInLine(_tokenStartCharPositionInLine + DOUBTFUL_SIGN.length());
    setType(UNEXPECTED);
  }

  @Override
  public Token emit() {
    int length = _input.index() - _tokenStartCharIndex;
    if (_type == ID && length == 1 && _input.LA(1) == '\'' && getText().equalsIgnoreCase("E")) {
      escapedString();
    } else if (length == 2 && beginsWith("->>")) {
      getInterpreter().consume(_input);
      _type = ClickHouseParser.OPERATOR;
    } else if (length == 2 && beginsWith("->") && selectsJson()) {
      _type = ClickHouseParser.OPERATOR;
    } else if (_type == ID) {
      _type = wordType(getText().toUpperCase(Locale.ROOT));
    } else if (length == 1
        && "!~^*/&|<>@#".contains(getText())
        && (previous == null || !previous.getText().equals("."))) { // as in json.^path
      operator();
    }
    return super.emit();
  }

  /** Whether an arrow has a key or an index behind it, and stands where no lambda can. */
  private boolean selectsJson() {
    int start = _tokenStartCharIndex;
    int end = Math.min(_input.size(), _input.index() + MAX_CONTEXT_CHARS) - 1;
    return start > 0
        && JSON_KEY.matcher(_input.getText(Interval.of(start, end))).lookingAt()
        && !LAMBDA_HEAD
            .matcher(_input.getText(Interval.of(Math.max(0, start - MAX_CONTEXT_CHARS), start - 1)))
            .find();
  }

  /** Reads a string like {@code E'a\tb'}, if ClickHouse has the same meaning for its escapes. */
  private void escapedString() {
    int start = _input.index();
    int end = start + 1;
    for (; end < _input.size() && (at(end) != '\'' || at(end + 1) == '\''); end++) {
      if (at(end) == '\\' && "bfnrt\\'".indexOf(at(end + 1)) < 0) {
        return;
      }
      end += at(end) == '\\' || at(end) == '\'' ? 1 : 0;
    }
    if (end < _input.size()) {
      while (_input.index() <= end) {
        getInterpreter().consume(_input);
      }
      _type = STRING;
      setText(written.getText(Interval.of(start, end)));
    }
  }

  private int at(int index) {
    written.seek(index);
    return written.LA(1);
  }

  private int wordType(String word) {
    return switch (word) {
      case "TRY_CAST" -> isCall() ? CAST : ID;
      case "ISNULL", "NOTNULL" -> isCall() ? ID : ClickHouseParser.NULL_TEST;
      default -> ID;
    };
  }

  private boolean isCall() {
    int ahead = 1;
    while (Character.isWhitespace(_input.LA(ahead))) {
      ahead++;
    }
    return _input.LA(ahead) == '(';
  }

  /** Extends a sign to the longest operator that begins with it. */
  private void operator() {
    String sign =
        beginsWith("#") ? "#" : OPERATORS.stream().filter(this::beginsWith).findFirst().orElse("");
    if (sign.isEmpty() || sign.length() == 2 && sign.endsWith("/") && _input.LA(2) == '*') {
      return; // in a //* comment */ b, the comment begins at the second slash
    }
    for (int i = 1; i < sign.length(); i++) {
      getInterpreter().consume(_input);
    }
    _type =
        switch (sign) {
          case "^", "**" -> ClickHouseParser.POWER;
          case "//" -> ClickHouseParser.QUOTIENT;
          case "~" -> ClickHouseParser.TILDE;
          default -> sign.contains("~") ? ClickHouseParser.MATCH : ClickHouseParser.OPERATOR;
        };
  }

  /** Whether the text from the present token's start begins with a sign. */
  private boolean beginsWith(String sign) {
    int start = _tokenStartCharIndex;
    return _input.getText(Interval.of(start, start + sign.length() - 1)).equals(sign);
  }
}
