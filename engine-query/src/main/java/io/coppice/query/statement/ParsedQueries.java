package io.coppice.query.statement;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.bytes.Heap;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.Script;
import io.coppice.language.parse.Template;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import java.util.Optional;

/**
 * The syntax trees of recent queries, by their text. A tree depends only on its text and dialect,
 * so one cache serves the process and is never invalidated. Of an INSERT into a table, the line
 * above its rows is kept. Other statements are not, because they seldom repeat and may hold rows or
 * passwords. Thread-safe.
 */
public final class ParsedQueries {

  private static final long MAX_BYTES = Math.min(8L << 20, Heap.budgetBytes() / 128);
  private static final int MAX_TEXT_CHARS = 16 << 10;

  private static final Cache<String, Script.Item> ITEMS = cache(40);

  private static final Cache<String, Script.Item> INSERTS = cache(40);

  private static final Cache<String, Script.Item> STANDARD_ITEMS = cache(40);

  /** A template also holds its tokens and the parser's tree. */
  private static final Cache<String, Template> TEMPLATES = cache(200);

  private ParsedQueries() {}

  private static <T> Cache<String, T> cache(int bytesPerChar) {
    return Caffeine.newBuilder()
        .maximumWeight(MAX_BYTES)
        .weigher((String text, T tree) -> 512 + text.length() * bytesPerChar)
        .executor(Runnable::run)
        .build();
  }

  /** As {@link Script#one}. */
  public static Script.Item one(String text) {
    Optional<Script.Item> known = find(text);
    if (known.isPresent()) {
      return known.get();
    }
    Script.Item item = Script.one(text);
    keep(text, item);
    return item;
  }

  /** As {@link Script#one(String, Dialect)}. */
  public static Script.Item one(String text, Dialect dialect) {
    if (dialect == Dialect.CLICKHOUSE) {
      return one(text);
    }
    boolean small = text.length() <= MAX_TEXT_CHARS;
    Script.Item item = small ? STANDARD_ITEMS.getIfPresent(text) : null;
    if (item == null) {
      item = Script.one(text, dialect);
      if (small && item.statement() instanceof Query) {
        STANDARD_ITEMS.put(text, item);
      }
    }
    return item;
  }

  /** The query that a text is, if it was parsed recently. */
  public static Optional<Script.Item> find(String text) {
    return Optional.ofNullable(text.length() > MAX_TEXT_CHARS ? null : ITEMS.getIfPresent(text));
  }

  /** Keeps the only statement of a text if it is a query. */
  public static void keep(String text, Script.Item item) {
    if (text.length() <= MAX_TEXT_CHARS && item.statement() instanceof Query) {
      ITEMS.put(text, item);
    }
  }

  /** The INSERT that a line is, if it was parsed recently. Its rows begin after the line. */
  public static Optional<Script.Item> findInsert(String line) {
    return Optional.ofNullable(INSERTS.getIfPresent(line));
  }

  /** Keeps an INSERT into a table if a line holds all of it, up to the name of its format. */
  public static void keepInsert(String line, Script.Item item) {
    if (line.length() <= MAX_TEXT_CHARS
        && line.equals(item.text())
        && item.statement() instanceof Insert insert
        && insert.function().isEmpty()
        && insert.source() instanceof Insert.Source.Data data
        && data.name().isPresent()) {
      INSERTS.put(line, item);
    }
  }

  /** The template of a text, which other threads may be using. */
  public static Template template(String text) {
    if (text.length() > MAX_TEXT_CHARS) {
      return new Template(text);
    }
    Template template = TEMPLATES.getIfPresent(text);
    if (template == null) {
      template = new Template(text);
      if (template.isShareableQuery()) {
        TEMPLATES.put(text, template);
      }
    }
    return template;
  }
}
