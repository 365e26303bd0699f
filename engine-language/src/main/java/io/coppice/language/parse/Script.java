package io.coppice.language.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.Upsert;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.misc.Interval;

/**
 * Reads statements one after the other from a text in which semicolons separate them. A statement
 * is only read when it is asked for, so that what comes before an error can be carried out.
 *
 * <p>Data behind {@code INSERT … VALUES} ends at the semicolon outside of quotes; data behind
 * {@code INSERT … FORMAT name} ends with its line, or, where it begins on a line of its own, with
 * the first empty line. JSON also ends with a line whose last character is a semicolon outside of
 * quotes. Not thread-safe.
 */
public final class Script {
  private static final Pattern ON_CONFLICT = Pattern.compile("(?i)[\\s)]ON\\s+CONFLICT\\b");
  private static final int MAX_CONFLICT_CHARS = 64;

  private final String text;
  private final CharStream chars;
  private Dialect dialect;

  /** What the standard lexer reads; null until then. It has the positions of {@link #chars}. */
  private CharStream masked;

  private int at;
  private int line = 1;
  private int lineStart;
  private int dataStart;

  /** A script of at most {@link Parser#MAX_TEXT_CHARS} characters. */
  public Script(String text) {
    this(text, Dialect.CLICKHOUSE);
  }

  /** A script in a dialect. */
  @Internal
  public Script(String text, Dialect dialect) {
    Parser.bound(text);
    this.text = text;
    Heap.takingIfLarge(text.length());
    this.chars = CharStreams.fromString(text);
    this.dialect = dialect;
  }

  /**
   * A statement of a script.
   *
   * @param text as written, without semicolon, and without the data
   * @param data that stands behind an INSERT in the script; absent where a query or a file brings
   *     the rows, empty where it is to come from elsewhere
   */
  public record Item(Statement statement, String text, Optional<String> data) {}

  /**
   * The one statement of a text, with the data behind it.
   *
   * @throws EngineException SYNTAX_ERROR when there is none, or another behind it
   */
  public static Item one(String text) {
    return one(text, Dialect.CLICKHOUSE);
  }

  /** As {@link #one(String)}. In the standard dialect, the rows of VALUES are a query. */
  @Internal
  public static Item one(String text, Dialect dialect) {
    Script script = new Script(text, dialect);
    Item item =
        script
            .next()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.SYNTAX_ERROR, "the text is empty; expected a statement"));
    if (script.next().isPresent()) {
      String first = item.text().replaceFirst("(?is)\\bIDENTIFIED\\b.*", "…"); // passwords follow
      throw EngineException.of(
          ErrorCode.SYNTAX_ERROR,
          "more than one statement where one was expected; the second follows '%s'. Run"
              + " each statement by itself",
          first.length() <= 80 ? first : first.substring(0, 80) + "…");
    }
    return item;
  }

  /** The next statement, or none at the end. */
  public Optional<Item> next() {
    CommonTokenStream tokens = tokens();
    while (tokens.LT(1).getText().equals(";")) {
      tokens.consume();
    }
    Token first = tokens.LT(1);
    if (first.getType() == Token.EOF) {
      return Optional.empty();
    }
    Optional<Statement> byHand =
        AccessParser.read(tokens)
            .or(() -> TransactionParser.read(tokens))
            .or(() -> UpkeepParser.read(tokens));
    if (byHand.isPresent()) {
      Token end = tokens.LT(1);
      String written = between(first.getStartIndex(), tokens.LT(-1).getStopIndex());
      advance(end.getType() == Token.EOF ? chars.size() : end.getStopIndex() + 1);
      return Optional.of(new Item(byHand.get(), written, Optional.empty()));
    }
    if (first.getType() != ClickHouseParser.INSERT) {
      ClickHouseParser.OneStatementContext tree =
          Parser.wholeTree(tokens, ClickHouseParser::oneStatement);
      TreeBuilder builder =
          new TreeBuilder(
              text,
              dialect == Dialect.STANDARD && StandardDialect.reads(tree.statement())
                  ? dialect
                  : Dialect.CLICKHOUSE);
      Statement statement = new StatementBuilder(builder).statement(tree.statement());
      int stop = tree.statement().getStop().getStopIndex();
      advance(
          tree.getStop().getType() == Token.EOF ? chars.size() : tree.getStop().getStopIndex() + 1);
      return Optional.of(
          new Item(statement, between(first.getStartIndex(), stop), Optional.empty()));
    }
    return Optional.of(insert(tokens, dialect == Dialect.STANDARD));
  }

  /**
   * @param parsesRows whether the rows of VALUES are SQL, and no data
   */
  private Item insert(CommonTokenStream tokens, boolean parsesRows) {
    while (tokens.LT(1).getText().equals(";")) {
      tokens.consume();
    }
    int start = tokens.LT(1).getStartIndex();
    ClickHouseParser.InsertContext head = Parser.tree(tokens, ClickHouseParser::oneInsert).insert();
    TreeBuilder builder = new TreeBuilder(text, dialect);
    List<ClickHouseParser.ArgumentsContext> rows =
        (parsesRows || head.OR() != null)
                && head.VALUES() != null
                && tokens.LT(1).getText().equals("(")
            ? Template.rows(tokens)
            : List.of();
    ClickHouseParser.OnConflictContext conflict = UpsertBuilder.conflict(head, rows, tokens);
    int stop = tokens.LT(-1).getStopIndex();
    if (UpsertBuilder.isOne(head, conflict)) {
      Upsert upsert = new UpsertBuilder(builder).insert(head, rows, conflict);
      passEnd(tokens);
      return new Item(upsert, between(start, stop), Optional.empty());
    }
    Insert insert = new StatementBuilder(builder).insert(head);
    if (!rows.isEmpty()) {
      insert = StandardDialect.withRows(insert, new QueryBuilder(builder).rows(rows));
    }
    String written = between(start, stop);
    if (insert.infile().isEmpty() && insert.dataFormat().isPresent()) {
      Optional<String> data =
          data(stop + 1, insert.dataFormat().get(), !parsesRows && head.VALUES() != null);
      return data.isPresent() ? new Item(insert, written, data) : insert(tokens(), true);
    }
    passEnd(tokens);
    return new Item(
        insert,
        written,
        insert.source() instanceof Insert.Source.Data && insert.infile().isEmpty()
            ? Optional.of("")
            : Optional.empty());
  }

  /** Goes on behind an INSERT that no data follows. */
  private void passEnd(CommonTokenStream tokens) {
    dataStart = chars.size();
    Token next = tokens.LT(1);
    if (next.getType() != Token.EOF && !next.getText().equals(";")) {
      throw SyntaxErrors.error(next, "';' or the end of the text");
    }
    advance(next.getType() == Token.EOF ? chars.size() : next.getStopIndex() + 1);
  }

  /** As {@link #next()}, for a script whose statements may change the dialect. */
  @Internal
  public Optional<Item> next(Dialect present) {
    dialect = present;
    return next();
  }

  /**
   * All of the text from where the data of the last INSERT begins, for who knows that no statement
   * follows.
   */
  public String behindInsert() {
    return between(dataStart, chars.size() - 1);
  }

  private CommonTokenStream tokens() {
    if (dialect == Dialect.STANDARD && masked == null) {
      masked = StandardLexer.masked(text);
    }
    CharStream lexed = dialect == Dialect.STANDARD ? masked : chars;
    lexed.seek(at);
    ClickHouseLexer lexer =
        dialect == Dialect.STANDARD ? new StandardLexer(lexed, chars) : new ClickHouseLexer(chars);
    lexer.removeErrorListeners();
    lexer.setLine(line);
    lexer.setCharPositionInLine(at - lineStart);
    return new CommonTokenStream(new QueryWords(lexer));
  }

  private void advance(int to) {
    for (int i = at; i < to; i++) {
      if (codePoint(i) == '\n') {
        line++;
        lineStart = i + 1;
      }
    }
    at = to;
  }

  private int codePoint(int index) {
    if (text.length() == chars.size()) {
      return text.charAt(index); // no character takes two, and this is much faster
    }
    chars.seek(index);
    return chars.LA(1);
  }

  private String between(int from, int last) {
    Heap.takingIfLarge(last - from);
    return last < from ? "" : chars.getText(Interval.of(from, last));
  }

  /** Empty if ON CONFLICT is heeded and follows the rows. They are no data then. */
  private Optional<String> data(int from, String format, boolean heedsConflict) {
    boolean values = format.equals("Values");
    int start = from;
    while (start < chars.size() && isBlank(codePoint(start))) {
      start++;
    }
    boolean ownLine = start < chars.size() && codePoint(start) == '\n';
    if (ownLine) {
      start++;
    }
    dataStart = start;
    int end =
        values
            ? endOfValues(start, heedsConflict)
            : endOfData(start, ownLine, format.toUpperCase(Locale.ROOT).contains("JSON"));
    if (values && end < chars.size() && codePoint(end) != ';') {
      return Optional.empty();
    }
    String data = between(start, end - 1);
    boolean semicolon = values && end < chars.size();
    advance(semicolon ? end + 1 : end);
    return Optional.of(data);
  }

  private static boolean isBlank(int c) {
    return c == ' ' || c == '\t' || c == '\r';
  }

  private int endOfValues(int start, boolean heedsConflict) {
    int quote = 0;
    for (int i = start; i < chars.size(); i++) {
      int c = codePoint(i);
      if (quote != 0) {
        if (c == '\\') {
          i++;
        } else if (c == quote) {
          quote = 0;
        }
      } else if (c == '\'' || c == '"' || c == '`') {
        quote = c;
      } else if (c == ';' || (heedsConflict && (c == 'O' || c == 'o') && beginsConflict(i))) {
        return i;
      }
    }
    return chars.size();
  }

  private boolean beginsConflict(int index) {
    return ON_CONFLICT
        .matcher(between(index - 1, Math.min(index + MAX_CONFLICT_CHARS, chars.size() - 1)))
        .lookingAt();
  }

  private int endOfData(int start, boolean ownLine, boolean json) {
    boolean quoted = false;
    boolean escaped = false;
    boolean afterSemicolon = false;
    for (int i = start; i < chars.size(); i++) {
      int c = codePoint(i);
      boolean newline = c == '\n';
      quoted ^= c == '"' && !escaped;
      escaped = c == '\\' && !escaped;
      if (!newline && !isBlank(c)) {
        afterSemicolon = c == ';' && !quoted;
      }
      boolean ends =
          !ownLine
              || (json && afterSemicolon)
              || i == chars.size() - 1
              || codePoint(i + 1) == '\n'
              || (codePoint(i + 1) == '\r' && i + 2 < chars.size() && codePoint(i + 2) == '\n');
      if (newline && ends) {
        return i + 1;
      }
    }
    return chars.size();
  }
}
