package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.QueryParameter;
import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.CommonToken;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.Token;

/**
 * The token for {@code ?} or {@code {name:Type}}. The grammar takes it for a string, and {@link
 * TreeBuilder} puts the bound expression in its place.
 */
final class Placeholder extends CommonToken {
  private static final long serialVersionUID = 1L;

  /** The tokens behind which an operand begins, so that a question mark is no operator. */
  private static final Pattern BEFORE_OPERAND =
      Pattern.compile(
          "(?i)[-(\\[,?:=<>!+*/%|~^&@#]+|SIMILAR|GLOB|SELECT|DISTINCT|WITH|(PRE)?WHERE|HAVING|AND|OR|NOT|IN|I?LIKE"
              + "|REGEXP|BETWEEN|CASE|WHEN|THEN|ELSE|BY|LIMIT|OFFSET|INTERVAL|FROM|FOR|DIV|MOD"
              + "|ESCAPE|PARTITION|BOTH|LEADING|TRAILING");

  /** Empty for a question mark, like {@link #typeText}. */
  final String name;

  final String typeText;

  private Placeholder(Token first, Token last, String name, String typeText) {
    super(first);
    this.name = name;
    this.typeText = typeText;
    setType(ClickHouseParser.STRING);
    setStopIndex(last.getStopIndex());
    setText(name.isEmpty() ? "?" : "{" + name + ":" + typeText + "}");
  }

  /** The tokens of a text, with a placeholder for each parameter. */
  static List<Token> tokens(String text, Dialect dialect) {
    CharStream chars = CharStreams.fromString(text);
    ClickHouseLexer lexer =
        dialect == Dialect.STANDARD
            ? new StandardLexer(StandardLexer.masked(text), chars)
            : new ClickHouseLexer(chars);
    lexer.removeErrorListeners();
    CommonTokenStream stream = new CommonTokenStream(new QueryWords(lexer));
    stream.fill();
    List<Token> all = stream.getTokens();
    int lastColon = all.size() - 1;
    while (lastColon >= 0 && !all.get(lastColon).getText().equals(":")) {
      lastColon--;
    }
    List<Token> tokens = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      Token token = all.get(i);
      Optional<QueryParameter> named = QueryParameter.parse(token.getText());
      if (named.isPresent()) {
        token = new Placeholder(token, token, named.get().name(), named.get().type());
      } else if (token.getText().equals("?") && (i > lastColon || operandFollows(tokens))) {
        token = new Placeholder(token, token, "", "");
      }
      if (token instanceof Placeholder && !tokens.isEmpty()) {
        restoreKeyword((CommonToken) tokens.get(tokens.size() - 1));
      }
      tokens.add(token);
    }
    return tokens;
  }

  /** {@link QueryWords} has taken the question mark behind these words for an operator. */
  private static void restoreKeyword(CommonToken before) {
    if (before.getText().equalsIgnoreCase("SELECT")) {
      before.setType(ClickHouseParser.SELECT);
    } else if (before.getText().equalsIgnoreCase("WITH")) {
      before.setType(ClickHouseParser.WITH);
    } else if (before.getText().equalsIgnoreCase("INTERVAL")) {
      before.setType(ClickHouseParser.INTERVAL);
    } else if (before.getText().equalsIgnoreCase("ESCAPE")) {
      before.setType(ClickHouseParser.ESCAPE);
    } else if (before.getText().matches("(?i)ALL|A?SYMMETRIC")) {
      before.setType(ClickHouseParser.MODIFIER);
    }
  }

  private static boolean operandFollows(List<Token> before) {
    Token last = before.isEmpty() ? null : before.get(before.size() - 1);
    return last == null
        || (!(last instanceof Placeholder) && BEFORE_OPERAND.matcher(last.getText()).matches());
  }

  boolean isIdentifier() {
    return typeText.equals("Identifier");
  }

  /** A token that is this name, whatever characters it has. */
  Token identifier(String value) {
    CommonToken token = new CommonToken(this);
    token.setType(ClickHouseParser.QUOTED_ID);
    token.setText(Identifiers.backQuote(value));
    return token;
  }

  EngineException misplaced() {
    return EngineException.of(
        ErrorCode.SYNTAX_ERROR,
        "syntax error at %s: the parameter %s can stand only for an expression; write the"
            + " value itself at this place",
        SyntaxErrors.position(this),
        getText());
  }
}
