package io.coppice.server.admission;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.Script;
import io.coppice.language.statement.Statement;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Quoted;
import io.coppice.query.Session;
import io.coppice.query.statement.ParsedQueries;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.SequenceInputStream;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The statement that a client has sent, with its parameters filled in, and the rows that follow an
 * INSERT. Over HTTP it is the URL's {@code query} and then the body.
 */
public record ClientStatement(Script.Item item, InputStream data) {
  /** The bytes of a statement, their copy, its text and the lexer's code points. */
  private static final int HEAP_PER_BYTE = 10;

  private static final int CHUNK_BYTES = 1 << 18;
  private static final int MAX_LINE_BYTES = 1 << 14;
  private static final Pattern INSERT = Pattern.compile("(?i)\\bINSERT\\b");
  private static final String QUOTED =
      "'(?:[^'\\\\]++|\\\\.)*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|`(?:[^`\\\\]++|\\\\.)*+`";
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?is)"
              + QUOTED
              + "|(?<![\\w$])(?<tag>\\$\\w*+\\$).*?(?:(?-i:\\k<tag>)|$)|--[^\\n"
              + "]*+|/\\*.*?(?:\\*/|$)|\\b(?<word>INSERT(?=\\s+INTO)|FORMAT(?=\\s+\\w))|\\{\\s*+(?<name>\\w++)\\s*+:(?<type>[^{}]++)\\}");
  private static final Pattern ROWS_FOLLOW =
      Pattern.compile("(?is)\\s*INSERT\\s.*\\sFORMAT\\s++\\w++\\s*+");

  /**
   * Reads as much of a body as a statement may be long.
   *
   * @param mostBytes the setting {@code max_query_size}
   * @throws EngineException SYNTAX_ERROR, also for a statement that is longer
   */
  public static ClientStatement read(
      Optional<String> query, InputStream all, Map<String, String> values, int mostBytes)
      throws IOException {
    return read(query, all, values, mostBytes, Dialect.CLICKHOUSE);
  }

  /** The same for a session that may have {@code standard_sql}. */
  public static ClientStatement read(
      Optional<String> query,
      InputStream all,
      Map<String, String> values,
      int mostBytes,
      Dialect dialect)
      throws IOException {
    boolean cached = dialect == Dialect.CLICKHOUSE;
    boolean onlyRows = query.filter(ROWS_FOLLOW.asMatchPredicate()).isPresent();
    PushbackInputStream body = new PushbackInputStream(all);
    byte[] head = onlyRows ? new byte[0] : head(body, mostBytes);
    boolean cut = !onlyRows && head.length == mostBytes && hasMore(body);
    String start = query.map(first -> first.endsWith("\n") ? first : first + "\n").orElse("");
    // An INSERT that fills the URL or the first line repeats, and its rows need not become text.
    int lineEnd = start.isEmpty() ? firstLineEnd(head) : -1;
    String line =
        start.isEmpty()
            ? ByteText.of(head, 0, Math.max(0, lineEnd))
            : start.substring(0, start.length() - 1);
    Optional<Script.Item> repeated =
        cached && values.isEmpty() ? ParsedQueries.findInsert(line) : Optional.empty();
    if (repeated.isPresent()) {
      return withRows(
          repeated.get(),
          new ByteArrayInputStream(head, lineEnd + 1, head.length - lineEnd - 1),
          onlyRows || cut,
          body);
    }
    String text = start + ByteText.of(head);
    if (cut && !INSERT.matcher(text).find()) {
      throw tooLong(mostBytes, "");
    }
    String filled = filled(text, values);
    if (!cached && !filled.equals(text)) {
      // The values are quoted with backslashes, which would end their strings.
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "a server does not support query parameters with standard_sql; write the values"
              + " into the statement, or use the embedded JDBC driver");
    }
    Optional<Script.Item> known = cut || !cached ? Optional.empty() : ParsedQueries.find(filled);
    if (known.isPresent()) {
      return withoutRows(known.get(), body.read() >= 0);
    }
    Script script = new Script(filled, dialect);
    Script.Item item;
    try {
      item =
          script
              .next()
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.SYNTAX_ERROR, "the query is empty; send a statement"));
    } catch (EngineException e) {
      throw cut && e.code() == ErrorCode.SYNTAX_ERROR
          ? tooLong(mostBytes, "; or it has an error before its rows: " + e.getMessage())
          : e;
    }
    if (item.data().isEmpty()) {
      if (cut) {
        throw tooLong(mostBytes, "");
      }
      ClientStatement only = withoutRows(item, script.next().isPresent() || body.read() >= 0);
      if (cached) {
        ParsedQueries.keep(filled, item);
      }
      return only;
    }
    Script.Item insert = new Script.Item(item.statement(), item.text(), Optional.of(""));
    if (cached) {
      ParsedQueries.keepInsert(line, insert);
    }
    return withRows(
        insert,
        new ByteArrayInputStream(ByteText.bytes(script.behindInsert())),
        onlyRows || cut,
        body);
  }

  /** A way to the statement of a request that has failed. */
  public interface Reading {
    Statement read() throws IOException;
  }

  /**
   * Fails a session's transaction if a failed request is a write, or cannot be read. The server may
   * have refused it before the session saw it.
   */
  public static void noteFailure(Session session, Reading request, EngineException cause) {
    if (session.transaction().isEmpty()) {
      return;
    }
    Statement statement;
    try {
      statement = request.read();
    } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError unreadable) {
      session.noteUnread(
          unreadable instanceof StackOverflowError ? Admission.typed(unreadable) : unreadable);
      return;
    }
    session.noteFailure(statement, cause);
  }

  /** The place of the first line feed, or -1 if it is not near the start. */
  private static int firstLineEnd(byte[] head) {
    for (int i = 0; i < Math.min(head.length, MAX_LINE_BYTES); i++) {
      if (head[i] == '\n') {
        return i;
      }
    }
    return -1;
  }

  /** Rows that are all in memory stay a stream of a known size, which needs no large buffer. */
  private static ClientStatement withRows(
      Script.Item insert, InputStream rows, boolean moreFollows, InputStream body) {
    return new ClientStatement(insert, moreFollows ? new SequenceInputStream(rows, body) : rows);
  }

  private static ClientStatement withoutRows(Script.Item item, boolean moreFollows) {
    if (moreFollows) {
      throw EngineException.of(
          ErrorCode.SYNTAX_ERROR,
          "expected one statement, found more; send each statement in its own request");
    }
    return new ClientStatement(item, InputStream.nullInputStream());
  }

  private static byte[] head(InputStream body, int mostBytes) throws IOException {
    ByteWriter head = new ByteWriter();
    byte[] chunk;
    do {
      chunk = body.readNBytes(Math.min(CHUNK_BYTES, mostBytes - head.size()));
      head.bytes(chunk);
    } while (chunk.length == CHUNK_BYTES);
    Heap.takingIfLarge((long) head.size() * HEAP_PER_BYTE);
    return head.toByteArray();
  }

  private static boolean hasMore(PushbackInputStream body) throws IOException {
    int next = body.read();
    if (next >= 0) {
      body.unread(next);
    }
    return next >= 0;
  }

  private static EngineException tooLong(int mostBytes, String more) {
    return EngineException.of(
        ErrorCode.SYNTAX_ERROR,
        "the statement is longer than max_query_size, %d bytes; raise that setting in the URL or"
            + " the profile%s",
        mostBytes,
        more);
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
