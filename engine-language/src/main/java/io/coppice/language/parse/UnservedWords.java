package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.Token;

/**
 * What ClickHouse's dialect has and the grammar has not, found in a text that could not be parsed:
 * so the error tells what is not supported, instead of where the grammar got lost behind it.
 * Stateless.
 */
final class UnservedWords {
  private static final Set<String> OBJECTS = Set.of("POLICY", "RESOURCE", "COLLECTION");

  private final List<Token> tokens;

  private UnservedWords(List<Token> tokens) {
    this.tokens = tokens;
  }

  /**
   * The first thing that is not supported among the tokens from {@code first} on, up to the one
   * behind the token at which the grammar stopped.
   */
  static Optional<EngineException> in(CommonTokenStream stream, int first, int stopped) {
    stream.LT(5); // what stands behind may be needed to tell
    List<Token> tokens = new ArrayList<>();
    for (int i = first; i < stream.size() && i <= stopped + 9; i++) {
      if (stream.get(i).getChannel() == Token.DEFAULT_CHANNEL) {
        tokens.add(stream.get(i));
      }
    }
    UnservedWords words = new UnservedWords(tokens);
    for (int i = 0; i < tokens.size(); i++) {
      Optional<String> what = words.at(i);
      if (what.isPresent() && tokens.get(i).getTokenIndex() <= stopped + 1) {
        return Optional.of(error(what.get(), tokens.get(i)));
      }
    }
    return Optional.empty();
  }

  /** The error for what is known and not supported. */
  static EngineException error(String what, Token at) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s, at %s: this is not supported",
        what,
        SyntaxErrors.position(at));
  }

  /** A word in capitals, or whatever else stands there; empty beyond the ends. */
  private String word(int index) {
    return index < 0 || index >= tokens.size() || tokens.get(index).getType() == Token.EOF
        ? ""
        : tokens.get(index).getText().toUpperCase(Locale.ROOT);
  }

  private Optional<String> at(int i) {
    boolean partOfName = word(i - 1).equals(".") || word(i + 1).equals(".");
    if (partOfName) {
      return Optional.empty();
    }
    String next = word(i + 1);
    switch (word(i)) {
      case "PASTE":
        return given(next.equals("JOIN") || word(i + 2).equals("JOIN"), word(i) + " JOIN");

      default:
        return object(i);
    }
  }

  private static Optional<String> given(boolean condition, String what) {
    return condition ? Optional.of(what) : Optional.empty();
  }

  /** A statement about something that is no table and no database. */
  private Optional<String> object(int i) {
    if (i != 0 || !word(0).matches("CREATE|ATTACH|ALTER|DROP")) {
      return Optional.empty();
    }
    for (int k = 1; k < Math.min(5, tokens.size()); k++) {
      if (word(k).matches("TABLE|DATABASE|DICTIONARY|FUNCTION")) {
        return Optional.empty();
      }
      if (word(k).equals("VIEW")) {
        return given(word(k - 1).matches("LIVE|WINDOW"), "this kind of view");
      }
      if (OBJECTS.contains(word(k))) {
        return Optional.of("a " + word(k).toLowerCase(Locale.ROOT));
      }
    }
    return Optional.empty();
  }
}
