package io.coppice.language.parse;

import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.WritableToken;
import org.antlr.v4.runtime.misc.Interval;

/**
 * A lexer for which a backslash escapes nothing. It reads a text without backslashes, and gives a
 * quoted token the text that means the same in ClickHouse's dialect.
 */
final class StandardLexer extends ClickHouseLexer {
  private static final char STAND_IN = '~';

  private final CharStream written;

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

  @Override
  public Token nextToken() {
    Token token = super.nextToken();
    if (token.getText().indexOf(STAND_IN) >= 0) {
      String text = written.getText(Interval.of(token.getStartIndex(), token.getStopIndex()));
      boolean quoted = "'\"`".indexOf(text.charAt(0)) >= 0;
      ((WritableToken) token).setText(quoted ? text.replace("\\", "\\\\") : text);
    }
    return token;
  }
}
