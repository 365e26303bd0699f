package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.FormatSetting;
import io.coppice.rowformat.parse.RecordInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the object around the rows of the format JSON: {@code {"meta": [{"name": "a", "type":
 * "UInt8"}], "data": [ … ], "rows": 1}}. As 26.7 reads it: the columns come first, what stands
 * between them and the rows is passed over, and what comes after the rows is not looked at.
 */
public final class JsonWhole {
  private static final String META = "meta";
  private static final String DATA = "data";

  private final RecordInput input;
  private final String name;
  private final TextCursor cursor = new TextCursor();
  private int place;

  private JsonWhole(RecordInput input, String name) {
    this.input = input;
    this.name = name;
  }

  /**
   * Reads names and types of the columns and goes to the array of rows, whose bracket stands next
   * then.
   *
   * @param name of the input, for messages
   * @return empty if the input is no such object; nothing is consumed then
   */
  public static Optional<Map<String, String>> start(RecordInput input, String name)
      throws IOException {
    JsonWhole whole = new JsonWhole(input, name);
    Optional<Map<String, String>> columns = whole.columns();
    if (columns.isPresent()) {
      input.consume(whole.place);
    }
    return columns;
  }

  private Optional<Map<String, String>> columns() throws IOException {
    place = input.afterSpace(0);
    if (!passes('{') || !META.equals(key().orElse("")) || input.at(place) != '[') {
      return Optional.empty();
    }
    int behind = input.afterBrackets(place, false, name);
    Optional<Map<String, String>> columns = behind < 0 ? Optional.empty() : described(behind);
    place = behind;
    while (columns.isPresent()) {
      place = input.afterSpace(place);
      Optional<String> key = passes(',') ? key() : Optional.empty();
      if (key.isEmpty()) {
        return Optional.empty();
      }
      if (key.get().equals(DATA)) {
        return input.at(place) == '[' ? columns : Optional.empty();
      }
      place = afterValue();
    }
    return columns;
  }

  private boolean passes(int expected) throws IOException {
    if (input.at(place) != expected) {
      return false;
    }
    place = input.afterSpace(place + 1);
    return true;
  }

  /** The name that stands next, and the colon after it passed over. */
  private Optional<String> key() throws IOException {
    if (input.at(place) != '"') {
      return Optional.empty();
    }
    int start = place;
    int end = afterString();
    if (end < 0) {
      return Optional.empty();
    }
    String key = text(start, end);
    place = input.afterSpace(end);
    return passes(':') ? Optional.of(key) : Optional.empty();
  }

  private int afterString() throws IOException {
    for (int i = place + 1; input.available(i); i++) {
      int b = input.at(i);
      if (b == '\\') {
        i++;
      } else if (b == '"') {
        return i + 1;
      }
    }
    return -1;
  }

  private int afterValue() throws IOException {
    int first = input.at(place);
    if (first == '"') {
      return Math.max(place, afterString());
    }
    if (first == '[' || first == '{') {
      return Math.max(place, input.afterBrackets(place, false, name));
    }
    int i = place;
    while (input.at(i) >= 0 && ",}".indexOf(input.at(i)) < 0) {
      i++;
    }
    return i;
  }

  private String text(int start, int end) {
    on(start, end);
    cursor.jsonString();
    return ByteText.of(Arrays.copyOf(cursor.scratch(), cursor.scratchSize()));
  }

  private void on(int start, int end) {
    int first = input.start();
    cursor.on(input.bytes(), first + start, first + end);
  }

  /** Names and types of the array of descriptions that ends there, if it is one. */
  private Optional<Map<String, String>> described(int behind) {
    on(place, behind);
    Map<String, String> columns = new LinkedHashMap<>();
    try {
      cursor.expect('[', "the columns");
      cursor.skipSpace();
      while (!cursor.accept(']')) {
        Map<String, String> fields = fields();
        if (fields.size() != 2 || !fields.containsKey("name") || !fields.containsKey("type")) {
          return Optional.empty();
        }
        String column = fields.get("name");
        if (columns.put(column, fields.get("type")) != null) {
          throw EngineException.of(
              ErrorCode.INCORRECT_DATA,
              "%s: column %s is described twice in the input's \"meta\" list; remove one of the two entries",
              name,
              column);
        }
        cursor.skipSpace();
        cursor.accept(',');
        cursor.skipSpace();
      }
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (columns.isEmpty() || e.getMessage().startsWith(name)) {
        throw e;
      }
      return Optional.empty();
    }
    return columns.isEmpty() ? Optional.empty() : Optional.of(columns);
  }

  private Map<String, String> fields() {
    Map<String, String> fields = new LinkedHashMap<>();
    cursor.expect('{', "a column");
    cursor.skipSpace();
    while (!cursor.accept('}')) {
      List<String> pair = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        cursor.jsonString();
        pair.add(ByteText.of(Arrays.copyOf(cursor.scratch(), cursor.scratchSize())));
        cursor.skipSpace();
        if (i == 0) {
          cursor.expect(':', "a colon after the name");
          cursor.skipSpace();
        }
      }
      fields.put(pair.get(0), pair.get(1));
      cursor.accept(',');
      cursor.skipSpace();
    }
    return fields;
  }

  /**
   * Checks that a column is described as what it is.
   *
   * @throws EngineException INCORRECT_DATA
   */
  static void check(RowReader reader, ColumnDefinition column, String type) {
    if (reader.options.settings().is(FormatSetting.JSON_VALIDATE_TYPES)
        && !Parser.type(type).equals(column.type())
        && !reader.options.settings().inferred()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s: column %s has type %s in the input, but table %s has it as %s; correct the type in the input, or set input_format_json_validate_types_from_metadata = 0 to ignore the input's types",
          reader.name,
          column.name(),
          type,
          reader.table.name(),
          column.type().text());
    }
  }
}
