package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.rowformat.parse.InferredType;
import io.coppice.rowformat.parse.RecordInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns JSON that is not laid out in rows into JSON that is, with a line for each row. The values
 * keep their text. Columns are held whole; JSONObjectEachRow streams. Confined to one thread.
 */
public final class JsonAsRows extends InputStream {
  private final DataFormat format;
  private final String name;
  private final int mostBytes;
  private final DecodedText source;

  /** The column for the name of each object; empty for none. */
  private final String nameColumn;

  private final RecordInput input;
  private final TextBuffer text = new TextBuffer();
  private final List<Column> columns = new ArrayList<>();
  private int given;
  private long rows;
  private boolean started;
  private boolean ended;

  /** A column's name and colon as they are written, and a cursor at its next value. */
  private record Column(int keyFrom, int keyTo, TextCursor values) {}

  public JsonAsRows(
      DataFormat format, InputStream in, String name, int mostBytes, FormatSettings settings) {
    this.nameColumn = settings.text(FormatSetting.JSON_OBJECT_NAME);
    this.format = format;
    this.name = name;
    this.mostBytes = mostBytes;
    this.source = new DecodedText(in, name);
    this.input = new RecordInput(source, 1 << 16);
  }

  /** The format that this stream makes of another; that format itself if it has rows. */
  public static DataFormat formatOfRows(DataFormat format) {
    return switch (format) {
      case JSON_OBJECT_EACH_ROW, JSON_COLUMNS -> DataFormat.JSON_EACH_ROW;
      case JSON_COMPACT_COLUMNS -> DataFormat.JSON_COMPACT_EACH_ROW;
      case JSON_COLUMNS_WITH_METADATA -> DataFormat.JSON;
      default -> format;
    };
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
      if (!started) {
        start();
      } else if (format == DataFormat.JSON_OBJECT_EACH_ROW) {
        member();
      } else {
        row();
      }
    }
    int count = Math.min(length, text.size() - given);
    System.arraycopy(text.array(), given, to, offset, count);
    given += count;
    return count == 0 && length > 0 ? -1 : count;
  }

  private void start() throws IOException {
    started = true;
    input.consume(input.afterSpace(0));
    if (!input.available(0)) {
      ended = true;
    } else if (input.at(0) != (format.compact() ? '[' : '{')) {
      throw wrong(0, "expected " + (format.compact() ? "an array" : "an object"));
    } else if (format == DataFormat.JSON_OBJECT_EACH_ROW) {
      input.consume(1);
    } else {
      int size = afterBrackets(0);
      requireEnd(size);
      TextCursor all = new TextCursor().on(input.bytes(), input.start() + 1, input.start() + size);
      if (format == DataFormat.JSON_COLUMNS_WITH_METADATA) {
        toData(all);
      }
      findColumns(all);
    }
  }

  /** Copies what stands before the member "data", and enters that. */
  private void toData(TextCursor all) {
    while (InferredType.more(all, '}')) {
      boolean data = InferredType.key(all).equals("data");
      all.skipSpace();
      if (data) {
        text.put(input.bytes(), input.start(), all.position - input.start());
        text.put('[');
        all.expect('{', "an object of columns");
        return;
      }
      all.skipJson();
    }
    throw wrong(0, "expected the columns in \"data\"");
  }

  private void findColumns(TextCursor all) {
    while (InferredType.more(all, format.compact() ? ']' : '}')) {
      int keyFrom = all.position;
      if (!format.compact()) {
        InferredType.key(all);
        all.skipSpace();
      }
      int from = all.position;
      if (all.peek() != '[') {
        throw wrong(from - input.start(), "expected the values of a column in an array");
      }
      all.skipJson();
      columns.add(
          new Column(keyFrom, from, new TextCursor().on(all.bytes, from + 1, all.position)));
    }
  }

  private void row() {
    long filled =
        columns.stream().filter(column -> InferredType.more(column.values(), ']')).count();
    boolean whole = format == DataFormat.JSON_COLUMNS_WITH_METADATA;
    if (filled == 0) {
      text.put(whole ? "]}" : "");
      ended = true;
      return;
    }
    if (filled < columns.size()) {
      throw wrong(0, "some columns end after " + rows + " values, and others have more");
    }
    text.put(whole && rows > 0 ? "," : "");
    String before = format.compact() ? "[" : "{";
    for (Column column : columns) {
      TextCursor values = column.values();
      int from = values.position;
      values.skipJson();
      if (values.position == from) {
        throw wrong(from - input.start(), "expected a value");
      }
      text.put(before);
      text.put(values.bytes, column.keyFrom(), column.keyTo() - column.keyFrom());
      text.put(values.bytes, from, values.position - from);
      before = ",";
    }
    text.put(format.compact() ? "]\n" : "}\n");
    rows++;
  }

  /** Copies the object of the next member. Its name becomes the first field, if one is wanted. */
  private void member() throws IOException {
    int place = input.afterSpace(0);
    if (input.at(place) == '}') {
      requireEnd(place + 1);
      ended = true;
      return;
    }
    place = passing(rows > 0 ? passing(place, ',') : place, '"');
    int nameFrom = place;
    for (; input.at(place) != '"' && input.available(place); place++) {
      place += input.at(place) == '\\' ? 1 : 0;
    }
    int nameTo = place;
    place = passing(passing(place, '"'), ':');
    passing(place, '{');
    int end = afterBrackets(place);
    if (!nameColumn.isEmpty()) {
      byte[] key = ValueText.jsonKey(nameColumn);
      place = passing(place, '{');
      text.put('{');
      text.put(key, 0, key.length);
      text.put(":\"");
      text.put(input.bytes(), input.start() + nameFrom, nameTo - nameFrom);
      text.put(input.at(place) == '}' ? "\"" : "\",");
    }
    text.put(input.bytes(), input.start() + place, end - place);
    text.put('\n');
    input.consume(end);
    rows++;
  }

  private int passing(int place, char expected) throws IOException {
    if (input.at(place) != expected) {
      throw wrong(Math.min(place, input.size()), "expected '" + expected + "'");
    }
    return input.afterSpace(place + 1);
  }

  private int afterBrackets(int place) throws IOException {
    int end = input.afterBrackets(place, false, name, mostBytes);
    if (end < 0) {
      throw wrong(
          place,
          "expected the array or object that starts here to end within "
              + (mostBytes >> 20)
              + " MiB");
    }
    return end;
  }

  private void requireEnd(int place) throws IOException {
    int rest = input.afterSpace(place);
    if (input.available(rest)) {
      throw wrong(rest, "expected the end of the input");
    }
  }

  private EngineException wrong(int place, String message) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA, "%s, %s: %s", name, input.where(place), message);
  }

  /** Leaves the borrowed stream open. */
  @Override
  public void close() throws IOException {
    source.close();
  }
}
