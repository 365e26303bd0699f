package io.coppice.replicated.znode;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.format.MutationFile;
import io.coppice.parts.name.PartName;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Reads the text of a znode line by line, and spells the values that such texts have in common.
 * What is not as expected is CANNOT_PARSE_INPUT_ASSERTION_FAILED. For one thread.
 */
public final class ZnodeText {
  /** The version of the formats that says no more than server 18.16.1 reads. */
  public static final int CLASSIC_VERSION = 4;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

  private final String text;
  private final String what;
  private int at;

  /** Begins to read a text, which errors call {@code what}. */
  public ZnodeText(String text, String what) {
    this.text = text;
    this.what = what;
  }

  /** Whether all is read. */
  public boolean atEnd() {
    return at == text.length();
  }

  /** Passes these characters if they come next, and says whether they did. */
  public boolean skip(String next) {
    boolean there = text.startsWith(next, at);
    at += there ? next.length() : 0;
    return there;
  }

  /** Passes these characters, which must come next. */
  public ZnodeText expect(String next) {
    if (!skip(next)) {
      throw unexpected("'" + escape(next) + "'", text.substring(at));
    }
    return this;
  }

  /** What stands before the next such character, which is passed too and must be there. */
  public String until(char separator) {
    int end = text.indexOf(separator, at);
    if (end < 0) {
      throw unexpected(
          "a field that ends with " + escape(String.valueOf(separator)), text.substring(at));
    }
    String field = text.substring(at, end);
    at = end + 1;
    return field;
  }

  /** The rest of the line. The last line needs no line feed. */
  public String line() {
    if (text.indexOf('\n', at) >= 0) {
      return until('\n');
    }
    String rest = text.substring(at);
    at = text.length();
    return rest;
  }

  /** The rest of the line as a number within these bounds, both inclusive. */
  public long number(long least, long most) {
    String line = line();
    long value;
    try {
      value = Long.parseLong(line);
    } catch (NumberFormatException e) {
      throw unexpected("a number", line);
    }
    if (value < least || value > most) {
      throw unexpected("a number from " + least + " to " + most, line);
    }
    return value;
  }

  /** The rest of the line as an int that is not negative. */
  public int count() {
    return (int) number(0, Integer.MAX_VALUE);
  }

  /** The rest of the line as the version of a znode, or -1. */
  public int version() {
    return (int) number(-1, Integer.MAX_VALUE);
  }

  /** The rest of the line as 0 or 1. */
  public boolean flag() {
    return number(0, 1) == 1;
  }

  /** The rest of the line as a time in UTC, in seconds since 1970. */
  public long seconds() {
    String line = line();
    try {
      return LocalDateTime.parse(line, TIME).toEpochSecond(ZoneOffset.UTC);
    } catch (DateTimeParseException e) {
      throw unexpected("a time such as 2026-12-01 01:31:24", line);
    }
  }

  /** The rest of the line as the name of a part. */
  public PartName part() {
    return partName(line());
  }

  /** A line with a size in bytes, so many bytes and a line feed; the bytes as text. */
  public String sized() {
    int sizeBytes = count();
    byte[] rest = ByteText.bytes(text.substring(at));
    if (sizeBytes >= rest.length) {
      throw unexpected(sizeBytes + " bytes and a line feed", text.substring(at));
    }
    String value = ByteText.of(Arrays.copyOf(rest, sizeBytes));
    expect(value).expect("\n");
    return value;
  }

  /** Strings in single quotes with commas between them; there may be none. */
  public List<String> quoted() {
    List<String> values = new ArrayList<>();
    while (skip(values.isEmpty() ? "'" : ",'")) {
      int from = at;
      while (at < text.length() && text.charAt(at) != '\'') {
        at = Math.min(text.length(), at + (text.charAt(at) == '\\' ? 2 : 1));
      }
      values.add(unescape(text.substring(from, at)));
      expect("'");
    }
    return values;
  }

  private EngineException unexpected(String expected, String found) {
    return EngineException.of(
        ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
        "%s, near character %s: expected %s, found '%s'. The stored text is damaged, or"
            + " a newer release wrote it; if other replicas run a newer release, upgrade this"
            + " server",
        what,
        at,
        expected,
        escape(found.substring(0, Math.min(60, found.length()))));
  }

  /** A part's name, also one that begins with two days as in tables of the old syntax. */
  public static PartName partName(String name) {
    return PartName.tryParse(name)
        .or(() -> PartName.tryParseWithDays(name))
        .orElseGet(() -> PartName.parse(name));
  }

  /** Seconds since 1970 as {@link #seconds} reads them. */
  public static String time(long seconds) {
    return TIME.format(LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC));
  }

  /** A value with backslashes, so that it has no tab, line feed or bare quote. */
  public static String escape(String value) {
    return MutationFile.escape(value);
  }

  /** The reverse of {@link #escape}. */
  public static String unescape(String escaped) {
    return MutationFile.unescape(escaped, "the text of a znode");
  }
}
