package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.text.ValueText.Style;
import io.coppice.rowformat.parse.CustomLayout;
import io.coppice.rowformat.parse.RecordInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Turns CustomSeparated into the format that has its escaping rule: TSV, TSVRaw, CSV,
 * JSONCompactEachRow or Values. The fields keep their text. Confined to one thread.
 */
public final class CustomAsRows extends InputStream {
  /** Each setting of CustomSeparated, and then those that do the same for its rows. */
  private static final List<List<FormatSetting>> SAME_SETTINGS =
      List.of(
          List.of(
              FormatSetting.CUSTOM_DETECT_HEADER,
              FormatSetting.TSV_DETECT_HEADER,
              FormatSetting.CSV_DETECT_HEADER),
          List.of(
              FormatSetting.CUSTOM_VARIABLE_COLUMNS,
              FormatSetting.TSV_VARIABLE_COLUMNS,
              FormatSetting.CSV_VARIABLE_COLUMNS),
          List.of(
              FormatSetting.CUSTOM_SKIP_TRAILING_EMPTY_LINES,
              FormatSetting.TSV_SKIP_TRAILING_EMPTY_LINES,
              FormatSetting.CSV_SKIP_TRAILING_EMPTY_LINES));

  private final String name;
  private final Style style;
  private final InputStream in;
  private final byte[] field;
  private final byte[] before;
  private final byte[] after;
  private final byte[] between;
  private final byte[] first;
  private final byte[] last;
  private final int separator;

  private final boolean hasTuples;

  private final TextBuffer text = new TextBuffer();

  /** The input from {@link #at} to {@link #end} is read ahead. */
  private final byte[] ahead;

  private int at;
  private int end;
  private int given;
  private long rows;
  private boolean ended;

  /**
   * @param hasTuples whether a column is a tuple, whose elements the rule CSV divides as CSV does
   * @param in is borrowed
   */
  public CustomAsRows(CustomLayout layout, boolean hasTuples, InputStream in, String name) {
    this.name = name;
    this.in = in;
    style = layout.style();
    field = layout.delimiter(FormatSetting.CUSTOM_FIELD);
    before = layout.delimiter(FormatSetting.CUSTOM_ROW_BEFORE);
    after = layout.delimiter(FormatSetting.CUSTOM_ROW_AFTER);
    between = layout.delimiter(FormatSetting.CUSTOM_ROW_BETWEEN);
    first = layout.delimiter(FormatSetting.CUSTOM_RESULT_BEFORE);
    last = layout.delimiter(FormatSetting.CUSTOM_RESULT_AFTER);
    separator =
        style == Style.CSV
            ? layout.settings().text(FormatSetting.CSV_DELIMITER).charAt(0)
            : style == Style.TSV || style == Style.RAW ? '\t' : ',';
    this.hasTuples = hasTuples;
    if (style == Style.CSV
        && (!layout.settings().is(FormatSetting.CSV_DOUBLE_QUOTES)
            || layout.settings().is(FormatSetting.CSV_SINGLE_QUOTES))) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: CustomSeparated can only be read with the default quotes of CSV; set format_csv_allow_double_quotes = 1 and format_csv_allow_single_quotes = 0",
          name);
    }
    ahead =
        Heap.bytes(
            8192
                + Stream.of(field, before, after, between, first, last)
                    .mapToInt(one -> one.length)
                    .sum());
    if (field.length == 0
        || Arrays.equals(field, after)
        || after.length + between.length + before.length == 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: reading CustomSeparated needs a delimiter of fields, and another one of rows; set format_custom_field_delimiter and format_custom_row_after_delimiter to different texts that are not empty",
          name);
    }
  }

  /** The settings for the format of the rows. Those that are stated for CustomSeparated count. */
  public static FormatSettings settingsOfRows(FormatSettings given) {
    FormatSettings all = given;
    for (List<FormatSetting> same : SAME_SETTINGS) {
      if (given.stated(same.get(0))) {
        for (FormatSetting ofRows : same.subList(1, same.size())) {
          all = all.with(ofRows, given.text(same.get(0)));
        }
      }
    }
    return all;
  }

  /** The format that this stream makes of one of the formats CustomSeparated. */
  public static DataFormat formatOfRows(DataFormat format, CustomLayout layout) {
    if (layout.style() == Style.QUOTED && format.names()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "reading %s with the escaping rule Quoted is not supported; choose another format_custom_escaping_rule, or read CustomSeparated without header lines",
          format.text());
    }
    String rows =
        switch (layout.style()) {
          case CSV -> "CSV";
          case JSON -> "JSONCompactEachRow";
          case QUOTED -> "Values";
          case RAW -> "TSVRaw";
          default -> "TSV";
        };
    return DataFormat.named(format.text().replace("CustomSeparated", rows));
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] to, int offset, int length) throws IOException {
    while (given == text.size() && !ended) {
      text.clear();
      given = 0;
      row();
    }
    int count = Math.min(length, text.size() - given);
    System.arraycopy(text.array(), given, to, offset, count);
    given += count;
    return count == 0 && length > 0 ? -1 : count;
  }

  private void row() throws IOException {
    if (rows == 0 && !has(1)) {
      ended = true;
      return;
    }
    if (rows == 0) {
      require(first);
    }
    if (atLast()) {
      ended = true;
      return;
    }
    if (!has(1)) {
      throw lacking(last);
    }
    if (rows++ > 0) {
      require(between);
    }
    require(before);
    text.put(style == Style.JSON ? "[" : style == Style.QUOTED ? "(" : "");
    for (value(); !atRowEnd(); value()) {
      require(field);
      text.put(separator);
    }
    if (has(1)) {
      require(after);
    }
    text.put(style == Style.JSON ? "]\n" : style == Style.QUOTED ? ")\n" : "\n");
  }

  /** Copies a field. Quotes and brackets may hold delimiters where the rule has them. */
  private void value() throws IOException {
    boolean nests = style == Style.JSON || style == Style.QUOTED;
    int quote = style == Style.QUOTED ? '\'' : '"';
    boolean quotes = nests || style == Style.CSV && has(1) && ahead[at] == quote;
    boolean quoted = false;
    int depth = 0;
    int start = text.size();
    while (has(1) && (quoted || depth > 0 || !(begins(field) || atRowEnd()))) {
      byte c = ahead[at++];
      if (!quoted && !nests && (c == '\n' || c == '\t' && style != Style.CSV)) {
        throw broken("a field has a line feed or a tab that is not escaped");
      }
      text.put(c);
      if (c == '\\' && (nests || style == Style.TSV) && has(1)) {
        text.put(ahead[at++]);
      } else if (quotes && c == quote) {
        quoted = !quoted;
      } else if (style == Style.CSV && hasTuples && !quoted && c == separator) {
        quotes = has(1) && ahead[at] == quote; // the next element of a tuple
      } else if (nests && !quoted) {
        depth += c == '[' || c == '{' || c == '(' ? 1 : c == ']' || c == '}' || c == ')' ? -1 : 0;
        if (depth < 0 || depth == 0 && c == separator) {
          throw lacking(field);
        }
      }
      if (text.size() > RecordInput.MAX_RECORD_BYTES) {
        throw broken("it has more than " + RecordInput.MAX_RECORD_BYTES + " bytes");
      }
    }
    if (style == Style.CSV && !quotes && !hasTuples) {
      quoteIfDivided(start);
    }
  }

  /** Keeps the field from an offset on whole, if it has the separator. */
  private void quoteIfDivided(int start) {
    for (int i = start; i < text.size(); i++) {
      if (text.array()[i] == separator) {
        byte[] plain = Arrays.copyOfRange(text.array(), start, text.size());
        int returns = plain[plain.length - 1] == '\r' ? 1 : 0; // it belongs to the end of the line
        text.truncate(start);
        ValueText.appendString(plain, 0, plain.length - returns, style, text);
        text.put(plain, plain.length - returns, returns);
        return;
      }
    }
  }

  /** Of two delimiters that both stand here, the longer one counts. */
  private boolean atRowEnd() throws IOException {
    byte[] next = after.length > 0 ? after : between.length > 0 ? between : before;
    return !has(1)
        || begins(next) && !(field.length > next.length && begins(field))
        || after.length == 0 && atLast();
  }

  private boolean atLast() throws IOException {
    return begins(last) && !has(last.length + 1);
  }

  private void require(byte[] delimiter) throws IOException {
    if (!begins(delimiter)) {
      throw lacking(delimiter);
    }
    at += delimiter.length;
  }

  private boolean begins(byte[] delimiter) throws IOException {
    return has(delimiter.length)
        && Arrays.equals(ahead, at, at + delimiter.length, delimiter, 0, delimiter.length);
  }

  private boolean has(int count) throws IOException {
    if (end - at < count) {
      System.arraycopy(ahead, at, ahead, 0, end - at);
      end -= at;
      at = 0;
      end += in.readNBytes(ahead, end, ahead.length - end);
    }
    return end - at >= count;
  }

  private EngineException lacking(byte[] delimiter) {
    return broken("expected the delimiter " + Identifiers.quoteString(ByteText.of(delimiter)));
  }

  private EngineException broken(String problem) {
    return EngineException.of(
        ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED, "%s, row %d: %s", name, rows, problem);
  }
}
