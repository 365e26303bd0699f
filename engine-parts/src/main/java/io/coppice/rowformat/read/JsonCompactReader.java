package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.rowformat.parse.ValueParser;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Reads JSON arrays, one a row, below one of names and one of types if the format has them, or for
 * JSONCompact in the object that describes the columns.
 */
public final class JsonCompactReader extends RowReader {
  private final DataFormat format;
  private final boolean strings;
  private final boolean variable;
  private final List<ColumnDefinition> columns = new ArrayList<>();
  private final List<Optional<Integer>> places = new ArrayList<>();
  private final List<ValueParser> parsers = new ArrayList<>();
  private final List<Optional<InferenceGuard>> guards = new ArrayList<>();

  /** Whether columns and rows are parts of one object. */
  private final boolean whole;

  private boolean started;
  private boolean ended;

  public JsonCompactReader(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    super(format != DataFormat.JSON_COMPACT, in, name, table, options, allocator);
    this.format = format;
    this.variable = options.settings().is(FormatSetting.JSON_COMPACT_VARIABLE_COLUMNS);
    this.strings = format.strings();
    this.whole = format == DataFormat.JSON_COMPACT;
  }

  @Override
  List<ColumnDefinition> columns() {
    return columns;
  }

  private void start() throws IOException {
    started = true;
    List<String> names =
        InputColumn.ordinary(table, options).stream().map(ColumnDefinition::name).toList();
    Map<String, String> described = whole ? described() : Map.of();
    if (whole) {
      names = List.copyOf(described.keySet());
    }
    if (format.names() && find()) {
      List<String> header = texts();
      names = options.settings().is(FormatSetting.USE_NAMES) ? header : names;
    }
    List<String> written = names;
    if (whole || format.names()) {
      names = InputColumn.matched(table, names, options, name, "");
    }
    Set<String> seen = new HashSet<>();
    for (String column : names) {
      String type = described.get(written.get(places.size()));
      if (!seen.add(column)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "%s: column %s appears twice", name, column);
      }
      Optional<ColumnDefinition> known = InputColumn.named(table, column, options);
      places.add(known.map(c -> columns.size()));
      known.ifPresent(
          c -> {
            if (whole) {
              JsonWhole.check(this, c, type);
            }
            columns.add(c);
            guards.add(
                whole || format.types()
                    ? Optional.empty()
                    : InferenceGuard.of(c, options.settings()));
            parsers.add(ValueParser.of(c.type(), parsing));
          });
    }
    if (format.types() && find()) {
      checkTypes(names, texts());
    }
  }

  private void checkTypes(List<String> names, List<String> types) {
    if (!options.settings().is(FormatSetting.USE_TYPES)) {
      return;
    }
    if (types.size() != names.size()) {
      throw at(0, "the header has " + names.size() + " names, but " + types.size() + " types");
    }
    for (int i = 0; i < types.size(); i++) {
      if (places.get(i).isPresent()) {
        ColumnDefinition column = columns.get(places.get(i).get());
        if (!Parser.type(types.get(i)).equals(column.type()) && !options.settings().inferred()) {
          throw at(
              0,
              String.format(
                  "column %s has type %s in the input, but table %s has it as %s",
                  column.name(), types.get(i), table.name(), column.type().text()));
        }
      }
    }
  }

  /** The columns that the object around the rows describes; the first row is next then. */
  private Map<String, String> described() throws IOException {
    boolean opened = input.at(input.afterSpace(0)) == '{';
    Map<String, String> columns =
        JsonWhole.start(input, name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        opened
                            ? ErrorCode.INCORRECT_DATA
                            : ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
                        "%s, %s: expected an object with columns in \"meta\", rows in \"data\"",
                        name,
                        input.where(0)));
    input.consume(1);
    return columns;
  }

  @Override
  boolean findRow() throws IOException {
    if (!started) {
      start();
    }
    return !ended && find();
  }

  /** Moves to the next row's bracket; false at the end. */
  private boolean find() throws IOException {
    int i = 0;
    while (input.available(i) && !endsStatement(i)) {
      int b = input.at(i);
      if (b == '[') {
        input.consume(i);
        return true;
      }
      if (whole && b == ']') {
        ended = true;
        int behind = input.afterSpace(i + 1);
        if (input.at(behind) != '}' && input.at(behind) != ',') {
          throw at(behind, "expected a comma or the end of the object after its rows");
        }
        return false;
      }
      if (b != ' ' && b != '\t' && b != '\n' && b != '\r' && b != ',') {
        EngineException noRow = at(i, "expected an array in brackets, one a row");
        if (!skipsBadRows()) {
          throw noRow;
        }
        badRows.skipLine(noRow);
        input.consumeLine(i);
        i = -1;
      }
      i++;
    }
    if (whole) {
      throw at(i, "the input ends among its rows");
    }
    input.consume(i);
    return false;
  }

  /** The texts of the array of texts that stands next. */
  private List<String> texts() throws IOException {
    int size = rowSize("array");
    segments.ifPresent(s -> s.head(1));
    List<String> texts = new ArrayList<>();
    cursor.on(input.bytes(), input.start(), input.start() + size);
    cursor.expect('[', "an array");
    cursor.skipSpace();
    while (!cursor.accept(']')) {
      cursor.jsonString();
      texts.add(ByteText.of(Arrays.copyOf(cursor.scratch(), cursor.scratchSize())));
      cursor.skipSpace();
      cursor.accept(',');
      cursor.skipSpace();
    }
    input.consume(size);
    return texts;
  }

  @Override
  int row(RowBatch batch) throws IOException {
    int size = rowSize("array");
    int row = batch.row();
    cursor.on(input.bytes(), input.start(), input.start() + size);
    int i = 0;
    try {
      cursor.expect('[', "an array");
      for (; i < places.size(); i++) {
        cursor.skipSpace();
        if (variable && cursor.peek() == ']') {
          places.get(i).ifPresent(batch::missing);
          continue;
        }
        if (i > 0) {
          cursor.expect(',', "a comma and value " + (i + 1) + " of " + places.size());
          cursor.skipSpace();
        }
        value(batch, places.get(i), row);
      }
      cursor.skipSpace();
      while (variable && cursor.accept(',')) {
        cursor.skipJson();
        cursor.skipSpace();
      }
      cursor.expect(']', "the end of the row after " + places.size() + " values");
    } catch (EngineException e) {
      String label =
          i < places.size() && places.get(i).isPresent()
              ? ", " + columns.get(places.get(i).get()).name()
              : "";
      throw (whole || format.types() ? e : InferenceGuard.explained(e, options.settings()))
          .within(name + ", " + input.where(cursor.position - input.start()) + label);
    }
    batch.endRow();
    return size;
  }

  private void value(RowBatch batch, Optional<Integer> place, int row) {
    if (place.isEmpty()) {
      cursor.skipJson();
      return;
    }
    int column = place.get();
    boolean lacks = cursor.word("null") && !columns.get(column).type().holdsNull();
    if (lacks && InputColumn.isNotNullArray(table, columns.get(column))) {
      ValueParser.refuseNull(options.settings(), columns.get(column).type());
    }
    if (lacks && options.settings().is(FormatSetting.NULL_AS_DEFAULT)) {
      cursor.position += "null".length();
      batch.missing(column);
    } else if (parsing.skipsEmptyString(cursor)) {
      batch.missing(column);
    } else if (strings) {
      if (!stringValue(
          parsers.get(column), columns.get(column).type(), batch.vector(column), row)) {
        batch.missing(column);
      }
    } else {
      int from = cursor.position;
      parsers.get(column).json(cursor, batch.vector(column), row);
      if (guards.get(column).isPresent()) {
        cursor.position = from;
        guards.get(column).get().checkJson(cursor);
      }
    }
  }
}
