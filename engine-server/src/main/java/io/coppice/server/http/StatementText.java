package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Script;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Quoted;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The statement of a request, which is the URL's {@code query} and then the body, and the rows that
 * follow an INSERT.
 */
record StatementText(Script.Item item, InputStream data) {
  /** ClickHouse's {@code max_query_size}. */
  private static final int MOST_BYTES = 256 << 10;

  private static final String QUOTED =
      "'(?:[^'\\\\]++|\\\\.)*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|`(?:[^`\\\\]++|\\\\.)*+`";
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?is)"
              + QUOTED
              + "|--[^\\n]*+|/\\*.*?(?:\\*/|$)|\\b(?<word>INSERT(?=\\s+INTO)|FORMAT(?=\\s+\\w))|\\{\\s*+(?<name>\\w++)\\s*+:(?<type>[^{}]++)\\}");
  private static final Pattern ROWS_FOLLOW =
      Pattern.compile("(?is)\\s*INSERT\\s.*\\sFORMAT\\s++\\w++\\s*+");

  /**
   * Reads as much of a body as a statement may be long.
   *
   * @throws EngineException SYNTAX_ERROR
   */
  static StatementText read(Optional<String> query, InputStream body, Map<String, String> values)
      throws IOException {
    byte[] head =
        query.filter(ROWS_FOLLOW.asMatchPredicate()).isPresent()
            ? new byte[0]
            : body.readNBytes(MOST_BYTES);
    String text =
        filled(
            query.map(first -> first.endsWith("\n") ? first : first + "\n").orElse("")
                + ByteText.of(head),
            values);
    Script script = new Script(text);
    Script.Item item =
        script
            .next()
            .orElseThrow(() -> EngineException.of(ErrorCode.SYNTAX_ERROR, "an empty query"));
    if (item.data().isEmpty()) {
      if (script.next().isPresent() || body.read() >= 0) {
        throw EngineException.of(
            ErrorCode.SYNTAX_ERROR,
            "expected one statement of at most %d bytes, found more",
            MOST_BYTES);
      }
      return new StatementText(item, InputStream.nullInputStream());
    }
    byte[] rows = ByteText.bytes(script.behindInsert());
    return new StatementText(
        new Script.Item(item.statement(), item.text(), Optional.of("")),
        new SequenceInputStream(new ByteArrayInputStream(rows), body));
  }

  /**
   * Puts values in the place of {@code {name:Type}}, but not in quotes, comments or rows of a
   * format.
   */
  private static String filled(String text, Map<String, String> values) {
    StringBuilder out = new StringBuilder();
    Matcher token = TOKEN.matcher(text);
    boolean inserting = false;
    while (!values.isEmpty()
        && token.find()
        && !(inserting && "FORMAT".equalsIgnoreCase(token.group("word")))) {
      inserting |= "INSERT".equalsIgnoreCase(token.group("word"));
      if (values.containsKey(token.group("name"))) {
        token.appendReplacement(
            out,
            Matcher.quoteReplacement(
                constant(values.get(token.group("name")), token.group("type").strip())));
      }
    }
    return token.appendTail(out).toString();
  }

  /**
   * A value is written as in TSV: arrays and their like with quotes inside, others with escapes.
   */
  private static String constant(String value, String type) {
    if (type.equals("Identifier")) {
      return Expression.Identifier.of(value).text();
    }
    String plain =
        type.matches("(?s)(Array|Tuple|Map)\\b.*")
            ? value
            : Quoted.value("'" + value.replaceAll("(?s)(\\\\.)|(['\\\\])", "$1$2$2") + "'");
    return "CAST(%s, %s)"
        .formatted(
            value.equals("\\N") ? "NULL" : new Literal.StringLiteral(plain).text(),
            new Literal.StringLiteral(type).text());
  }
}
