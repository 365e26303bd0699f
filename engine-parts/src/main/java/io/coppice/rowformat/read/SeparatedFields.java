package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.RecordInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits lines of TSV and CSV into fields, for detection, inference and reading alike. Places are
 * those of the {@link RecordInput}. Confined to one thread.
 */
final class SeparatedFields {
  /** The byte that MS-DOS put at the end of a file. */
  private static final int END_OF_FILE = 0x1A;

  private final RecordInput input;
  private final String name;
  private final boolean tabs;
  final boolean quotedTabs;
  private final boolean escapes;
  private final int separator;
  final int newline;
  private final boolean crlf;
  private final boolean doubleQuotes;
  private final boolean singleQuotes;
  private final boolean trims;
  private final TextCursor cursor = new TextCursor();

  /** Where the text of the last field is. */
  int from;

  int to;

  /** Where the next field or line starts. */
  int next;

  boolean quoted;
  boolean lineEnded;

  /** The text of the last field, if it is quoted. */
  byte[] unquoted = new byte[256];

  int unquotedSize;

  /** A field as text, without quotes and escapes; {@code raw} has them. */
  record Text(String text, String raw, boolean quoted) {}

  /**
   * The bytes between fields and lines.
   *
   * @param crlf whether carriage returns before a line feed belong to the line end
   * @param quotedTabs whether fields of TSV may have quotes and have no escapes, as a spreadsheet's
   */
  record Delimiters(char separator, char newline, boolean crlf, boolean quotedTabs) {
    Delimiters(char separator, char newline, boolean crlf) {
      this(separator, newline, crlf, false);
    }

    Delimiters withSeparator(char other) {
      return new Delimiters(other, newline, crlf, quotedTabs);
    }

    Delimiters withQuotedTabs() {
      return new Delimiters(separator, newline, true, true);
    }
  }

  SeparatedFields(
      RecordInput input,
      String name,
      DataFormat format,
      Delimiters delimiters,
      FormatSettings settings) {
    this.doubleQuotes = settings.is(FormatSetting.CSV_DOUBLE_QUOTES);
    this.singleQuotes = settings.is(FormatSetting.CSV_SINGLE_QUOTES);
    this.trims = settings.is(FormatSetting.CSV_TRIM);
    this.input = input;
    this.name = name;
    this.tabs = format.tabs();
    this.quotedTabs = delimiters.quotedTabs();
    this.escapes = format.family() == DataFormat.Family.TABS && !quotedTabs;
    this.separator = delimiters.separator();
    this.newline = delimiters.newline();
    this.crlf = delimiters.crlf();
    input.linesEndWith(delimiters.newline());
  }

  /** Splits another input in the same way. */
  SeparatedFields(SeparatedFields like, RecordInput input) {
    this.doubleQuotes = like.doubleQuotes;
    this.singleQuotes = like.singleQuotes;
    this.trims = like.trims;
    this.input = input;
    this.name = like.name;
    this.tabs = like.tabs;
    this.quotedTabs = like.quotedTabs;
    this.escapes = like.escapes;
    this.separator = like.separator;
    this.newline = like.newline;
    this.crlf = like.crlf;
    input.linesEndWith((char) newline);
  }

  /**
   * The length of the row at the start of the record, without splitting it. A row with wrong quotes
   * gets a length at which {@link #field} still meets the fault.
   */
  int rowSize() throws IOException {
    if (!tabs && singleQuotes) {
      return sizeByFields();
    }
    char special = escapes ? '\\' : (tabs ? quotedTabs : doubleQuotes) ? '"' : (char) newline;
    int place = input.find(0, special, (char) newline);
    while (input.at(place) == special && special != newline) {
      int behind = escapes ? place + 2 : opensField(place) ? afterQuotes(place) : place + 1;
      place = input.find(behind, special, (char) newline);
    }
    return Math.min(place + 1, input.size());
  }

  private int sizeByFields() throws IOException {
    next = 0;
    try {
      do {
        field();
      } while (!lineEnded);
      return next;
    } catch (EngineException e) {
      if (e.code() != ErrorCode.INCORRECT_DATA) {
        throw e;
      }
      return input.size(); // an earlier field may have a fault of its own
    }
  }

  private boolean opensField(int quote) throws IOException {
    int before = quote - 1;
    while (before >= 0 && !tabs && trims && blank(input.at(before))) {
      before--;
    }
    return before < 0 || input.at(before) == separator;
  }

  private int afterQuotes(int opening) throws IOException {
    int place = opening;
    do {
      place = input.find(place + 1, '"', '"') + 1;
    } while (input.at(place) == '"');
    return place;
  }

  /** Finds the field that starts at {@link #next}. */
  void field() throws IOException {
    if (quotedTabs && input.at(next) == '"') {
      quotedField(next);
    } else if (tabs) {
      tabField(next);
    } else {
      commaField(next);
    }
  }

  /** Whether a backslash begins an escape. */
  boolean escapes() {
    return escapes;
  }

  private void tabField(int place) throws IOException {
    from = place;
    quoted = false;
    int i = place;
    while (true) {
      byte[] bytes = input.bytes();
      int start = input.start();
      int size = input.size();
      while (i < size) {
        byte b = bytes[start + i];
        if (b == '\t' || b == newline) {
          to = i;
          next = i + 1;
          lineEnded = b != '\t';
          dropCarriageReturns();
          return;
        }
        i += b == '\\' && escapes ? 2 : 1;
      }
      if (!input.available(i)) {
        to = input.size();
        next = to;
        lineEnded = true;
        dropCarriageReturns();
        return;
      }
    }
  }

  private void dropCarriageReturns() {
    while (crlf && lineEnded && to > from && input.bytes()[input.start() + to - 1] == '\r') {
      to--;
    }
  }

  private boolean blank(int b) {
    return (b == ' ' || b == '\t') && b != separator;
  }

  private void commaField(int place) throws IOException {
    int i = place;
    int b = input.at(i);
    while (trims && blank(b)) {
      b = input.at(++i);
    }
    if (b == '"' ? doubleQuotes : b == '\'' && singleQuotes) {
      quotedField(i);
      return;
    }
    from = i;
    quoted = false;
    to = input.find(i, (char) separator, (char) newline);
    end(to);
    dropCarriageReturns();
    byte[] bytes = input.bytes();
    int start = input.start();
    while (trims && to > from && blank(bytes[start + to - 1])) {
      to--;
    }
  }

  /** Drops the blanks that were kept around the last field, for a column that is no text. */
  void trim() {

    while (from < to && blank(input.bytes()[input.start() + from])) {
      from++;
    }
    while (from < to && blank(input.bytes()[input.start() + to - 1])) {
      to--;
    }
  }

  private void quotedField(int place) throws IOException {
    char mark = (char) input.at(place);
    int i = place + 1;
    from = place;
    unquotedSize = 0;
    while (true) {
      int quote = input.find(i, mark, mark);
      if (!input.available(quote)) {
        throw at(
            place,
            "expected a closing " + (mark == '"' ? "double" : "single") + " quote, found the end");
      }
      boolean doubled = input.at(quote + 1) == mark;
      keep(i, doubled ? quote + 1 : quote);
      i = quote + (doubled ? 2 : 1);
      if (!doubled) {
        break;
      }
    }
    to = i;
    quoted = true;
    int b = input.at(i);
    while (blank(b) || b == '\r' && crlf) {
      b = input.at(++i);
    }
    if (b >= 0 && b != separator && b != newline) {
      throw at(
          i,
          "expected "
              + (separator == ',' ? "a comma" : shown((char) separator))
              + " or the end of the line after a quoted field; a quote inside a field is written"
              + " twice");
    }
    end(i);
  }

  /** Appends the bytes between two places to the text of a quoted field. */
  private void keep(int first, int end) {
    int size = unquotedSize + end - first;
    if (size > unquoted.length) {
      unquoted = Heap.copyOf(unquoted, Math.max(size, unquoted.length * 2));
    }
    System.arraycopy(input.bytes(), input.start() + first, unquoted, unquotedSize, end - first);
    unquotedSize = size;
  }

  private void end(int place) throws IOException {
    int b = input.at(place);
    lineEnded = b != separator;
    next = b < 0 ? place : place + 1;
  }

  /** A separator for a message. */
  static String shown(char separator) {
    return separator == '\t' ? "'\\t'" : "'" + separator + "'";
  }

  EngineException at(int place, String message) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA, "%s, %s: %s", name, input.where(place), message);
  }

  /** The index after the line at {@code place} if it has nothing but spaces; else -1. */
  int afterBlankLine(int place) throws IOException {
    int i = place;
    int b = input.at(i);
    while (b != newline && (blank(b) || b == '\r' || b == END_OF_FILE)) {
      b = input.at(++i);
    }
    return b == newline ? i + 1 : b < 0 && i > place ? i : -1;
  }

  /** The length of the next line if it has nothing but tabs, and at least one; else -1. */
  int lineOfTabs() throws IOException {
    int i = 0;
    while (input.at(i) == '\t') {
      i++;
    }
    int end = i == 0 ? -1 : input.at(i) == '\r' && crlf ? i + 1 : i;
    return end < 0 ? -1 : input.at(end) == newline ? end + 1 : input.available(end) ? -1 : end;
  }

  /** Whether the line that was just read has nothing but separators. */
  boolean onlySeparators() throws IOException {
    for (int i = 0; i < next; i++) {
      if (input.at(i) != separator && input.at(i) != '\r' && input.at(i) != '\n') {
        return false;
      }
    }
    return true;
  }

  /** The fields of the line at the start of the record; {@link #next} is its length. */
  List<Text> line() throws IOException {
    List<Text> fields = new ArrayList<>();
    next = 0;
    do {
      field();
      int start = input.start();
      String raw = ByteText.of(input.bytes(), start + from, to - from);
      String text = quoted ? ByteText.of(unquoted, 0, unquotedSize) : raw;
      if (escapes && raw.indexOf('\\') >= 0) {
        cursor.on(input.bytes(), start + from, start + to).unescapeAll();
        text = ByteText.of(Arrays.copyOf(cursor.scratch(), cursor.scratchSize()));
      }
      fields.add(new Text(text, raw, quoted));
    } while (!lineEnded);
    return fields;
  }
}
