package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Members;
import io.coppice.language.access.Ref;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.Token;

/**
 * The tokens of an access statement, read word by word. Behind IDENTIFIED no error quotes a token,
 * because it may be a password.
 */
final class AccessWords {
  private final CommonTokenStream tokens;
  private boolean secret;

  AccessWords(CommonTokenStream tokens) {
    this.tokens = tokens;
  }

  Token token() {
    return tokens.LT(1);
  }

  /** A token ahead in capitals, from 1; empty at the end. */
  String word(int ahead) {
    Token token = tokens.LT(ahead);
    return token.getType() == Token.EOF ? "" : token.getText().toUpperCase(Locale.ROOT);
  }

  boolean ended() {
    return word(1).isEmpty() || word(1).equals(";");
  }

  /** Whether words, with a space between them, come next. */
  boolean at(String words) {
    String[] all = words.split(" ", -1);
    return IntStream.range(0, all.length).allMatch(i -> word(i + 1).equals(all[i]));
  }

  /** Passes the first of some phrases that comes next; says whether one did. */
  boolean take(String... phrases) {
    for (String words : phrases) {
      if (at(words)) {
        Stream.of(words.split(" ", -1)).forEach(any -> tokens.consume());
        return true;
      }
    }
    return false;
  }

  void expect(String words) {
    if (!take(words)) {
      throw error(words);
    }
  }

  Token next() {
    if (ended()) {
      throw error("more");
    }
    Token token = token();
    tokens.consume();
    return token;
  }

  /** Keeps the tokens from here on out of errors. */
  void hide() {
    secret = true;
  }

  EngineException error(String expected) {
    return secret && !ended()
        ? EngineException.of(
            ErrorCode.SYNTAX_ERROR,
            "syntax error at %s: expected %s",
            SyntaxErrors.position(token()),
            expected)
        : SyntaxErrors.error(token(), expected);
  }

  boolean atWord() {
    return isWord(1);
  }

  boolean isWord(int ahead) {
    return word(ahead).matches("[A-Z_$0-9]+") && tokens.LA(ahead) != ClickHouseParser.NUMBER;
  }

  boolean isString(int ahead) {
    return tokens.LA(ahead) == ClickHouseParser.STRING;
  }

  /** A string, also as a server writes a query parameter. */
  String string() {
    boolean cast = take("CAST (");
    if (!isString(1)) {
      throw error("a string");
    }
    String value = TreeBuilder.string(next());
    if (cast) {
      expect(", 'STRING' )");
    }
    return value;
  }

  /** A word, a quoted name or a string. */
  String name() {
    if (!atWord() && !isString(1) && tokens.LA(1) != ClickHouseParser.QUOTED_ID) {
      throw error("a name");
    }
    Token token = token();
    String name =
        isString(1) || at("CAST (")
            ? string()
            : token.getText().startsWith("{")
                ? TreeBuilder.string(next())
                : TreeBuilder.named(next());
    if (name.isEmpty()) {
      throw SyntaxErrors.error(token, "a name that is not empty");
    }
    return name;
  }

  /** One or more items with commas between them. */
  <T> List<T> list(Supplier<T> item) {
    List<T> items = new ArrayList<>();
    do {
      items.add(item.get());
    } while (take(","));
    return items;
  }

  /** The value of a setting. */
  Literal literal() {
    if (isString(1) || at("CAST (")) {
      return new Literal.StringLiteral(string());
    }
    if (at("TRUE") || at("FALSE")) {
      return new Literal.BoolLiteral(next().getText().equalsIgnoreCase("true"));
    }
    String sign = take("-") ? "-" : "";
    if (tokens.LA(1) != ClickHouseParser.NUMBER) {
      throw error("a number or a string");
    }
    return TreeBuilder.number(next(), sign);
  }

  /** The expression up to one of some phrases that stands outside of brackets. */
  Expression expression(String... ends) {
    if (ended()) {
      throw error("an expression");
    }
    Token first = token();
    Token last;
    int depth = 0;
    do {
      depth += at("(") ? 1 : at(")") ? -1 : 0;
      last = next();
    } while (!ended()
        && (depth > 0 || last.getText().equals(".") || Stream.of(ends).noneMatch(this::at)));
    return Parser.expression(
        first
            .getInputStream()
            .getText(
                org.antlr.v4.runtime.misc.Interval.of(first.getStartIndex(), last.getStopIndex())));
  }

  /** A user, role or profile. */
  Ref ref() {
    if (take("ID (")) {
      String text = string();
      if (!text.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")) {
        throw error("a UUID in the preceding string");
      }
      expect(")");
      return new Ref.Id(UUID.fromString(text));
    }
    return take("CURRENT_USER ( )", "CURRENT_USER", "CURRENTUSER ( )")
        ? Ref.CURRENT_USER
        : new Ref.Named(userName());
  }

  /** A name, which may have {@code @'host'} behind it. */
  String userName() {
    String name = name();
    String host = take("@") ? name() : "%";
    return host.equals("%") ? name : name + "@" + host;
  }

  Members members() {
    boolean all = false;
    List<Ref> listed = new ArrayList<>();
    do {
      if (take("ALL", "ANY")) {
        all = true;
      } else if (!take("NONE")) {
        listed.add(ref());
      }
    } while (take(","));
    return new Members(all, listed, take("EXCEPT") ? list(this::ref) : List.of());
  }

  /** What follows ON, as the path of a {@link Right}. */
  List<String> target() {
    if (take("* . *")) {
      return List.of();
    }
    if (take("*")) {
      return List.of("");
    }
    String first = name();
    List<String> path =
        !take(".") ? List.of("", first) : take("*") ? List.of(first) : List.of(first, name());
    if (at("*")) {
      throw UnservedWords.error("a prefix of names with *", token());
    }
    return path;
  }
}
