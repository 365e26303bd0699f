package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.write.Workers;
import io.coppice.rowformat.parse.InferredType;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.parse.ValueParser;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Reads JSON objects, one a row: after each other, on lines, between commas, in one array, or for
 * the format JSON in the object that describes the columns too. The members of an object are the
 * columns, or in JSONAsObject and JSONAsString all of it is the one column.
 *
 * <p>Read by hand, byte by byte: strings of ClickHouse need not be UTF-8, which libraries for JSON
 * refuse or replace.
 */
public final class JsonReader extends RowReader {
  private static final int MAX_UNKNOWN = 10_000;
  private static final int MAX_EXPECTED_KEYS = 256;

  private final List<ColumnDefinition> columns = new ArrayList<>();
  private final List<ValueParser> parsers = new ArrayList<>();
  private final List<Boolean> nullable = new ArrayList<>();
  private final Map<String, Integer> byName = new HashMap<>();
  private final List<Optional<InferenceGuard>> guards = new ArrayList<>();

  /** The columns that some row had. */
  private final BitSet given = new BitSet();

  /** The columns that are not parsed, so that a wrong guess of their type does no harm. */
  private final BitSet unread = new BitSet();

  /** The first names that are no columns, as the bytes of the input. */
  private final Set<String> unknown = new LinkedHashSet<>();

  /** The names of the last row, which the next one mostly has too. */
  private final String[] lastKeys = new String[MAX_EXPECTED_KEYS];

  private final byte[][] lastKeyBytes = new byte[MAX_EXPECTED_KEYS][];
  private final DataFormat format;
  private final boolean oneColumn;
  private final boolean strings;

  /** The parts of column names before their first dot, if objects are to fill such columns. */
  private final Set<String> nested = new HashSet<>();

  private boolean reported;
  private boolean started;
  private boolean array;
  private boolean ended;

  /** Whether columns and rows may be parts of one object. */
  private final boolean whole;

  /** Whether they are. */
  private boolean within;

  public JsonReader(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    super(format != DataFormat.JSON, in, name, table, options, allocator);
    this.format = format;
    this.whole = format == DataFormat.JSON;
    this.oneColumn = format == DataFormat.JSON_AS_OBJECT || format == DataFormat.JSON_AS_STRING;
    this.strings = format.strings();
    if (oneColumn) {
      columns.add(onlyColumn(format));
      parsers.add(ValueParser.of(columns.get(0).type(), parsing));
      return;
    }
    for (ColumnDefinition column : table.columns()) {
      boolean given =
          column.defaultKind() == io.coppice.language.statement.Column.DefaultKind.DEFAULT
              || column.defaultKind() == io.coppice.language.statement.Column.DefaultKind.EPHEMERAL;
      given &= options.columns().isEmpty() || options.columns().contains(column.name());
      if (given && ArrowMapping.readable(column.type())) {
        byName.put(latin(ByteText.bytes(column.name())), columns.size());
        columns.add(column);
        parsers.add(ValueParser.of(column.type(), parsing));
        nullable.add(column.type().holdsNull());
        unread.set(
            guards.size(),
            options.settings().unread().contains(column.name())
                && !new BadRows(options.settings(), name).allowed());
        guards.add(InferenceGuard.of(column, options.settings()));
        int dot = column.name().indexOf('.');
        if (dot > 0 && options.settings().is(FormatSetting.IMPORT_NESTED_JSON)) {
          nested.add(latin(ByteText.bytes(column.name().substring(0, dot))));
        }
      }
    }
  }

  private ColumnDefinition onlyColumn(DataFormat format) {
    List<ColumnDefinition> all = InputColumn.ordinary(table, options);
    boolean documents = format == DataFormat.JSON_AS_OBJECT;
    DataType type = all.size() == 1 ? all.get(0).type().bare() : PlainType.NOTHING;
    if (documents ? !type.isJson() : type != PlainType.STRING) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "format %s fills one column of type %s, and %s has %s; name such a column in"
              + " brackets after the table's name, as in INSERT INTO t (c)",
          format,
          documents ? "JSON" : "String",
          table.name(),
          all.size() == 1 ? "one of " + type.text() : all.size() + " columns");
    }
    return all.get(0);
  }

  @Override
  public BatchReader on(Executor executor, int threads) {
    return threads > 1 && !whole && !skipsBadRows()
        ? new ParallelReader(
            this, new Division(), options.batchRows(), new Workers(executor, threads))
        : this;
  }

  private final class Division implements ParallelReader.Source {
    @Override
    public RecordInput input() {
      return input;
    }

    @Override
    public boolean joinsRows() {
      return false;
    }

    @Override
    public boolean findRow() throws IOException {
      return JsonReader.this.findRow();
    }

    @Override
    public int rowSize() throws IOException {
      return JsonReader.this.rowSize("object");
    }

    @Override
    public boolean goesOn(long from) throws IOException {
      return JsonReader.this.goesOn(from);
    }

    @Override
    public EngineException placed(EngineException e, String start) {
      return JsonReader.this.placed(e, start);
    }

    @Override
    public ParallelReader.RowParser newParser() {
      JsonReader copy =
          new JsonReader(
              format, new ByteArrayInputStream(new byte[0]), name, table, options, allocator);
      copy.byName.putAll(byName);
      return new ParallelReader.RowParser() {
        @Override
        public RowBatch beginBatch(int rows) {
          return copy.beginBatch(rows);
        }

        @Override
        public void add(RowBatch batch, byte[] text, int from, int to, long line) {
          copy.input.hold(text, from, to, line);
          copy.row(batch, to - from);
        }

        @Override
        public void endBatch() {
          given.or(copy.given);
          copy.unknown.stream().filter(key -> unknown.size() < MAX_UNKNOWN).forEach(unknown::add);
          checkBatch();
        }

        @Override
        public void close() throws IOException {
          copy.close();
        }
      };
    }
  }

  private static String latin(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Override
  List<ColumnDefinition> columns() {
    return columns;
  }

  /** Passes over space and what stands between objects; whether an object is next. */
  @Override
  boolean findRow() throws IOException {
    if (whole && !started && !within) {
      Optional<Map<String, String>> described = JsonWhole.start(input, name);
      within = described.isPresent();
      described
          .orElse(Map.of())
          .forEach(
              (column, type) ->
                  table.column(column).ifPresent(c -> JsonWhole.check(this, c, type)));
    }
    int commas = 0;
    int i = 0;
    while (!ended) {
      int b = input.at(i);
      if (b < 0 || endsStatement(i)) {
        if (array) {
          throw at(i, "the input ends inside its array");
        }
        ended = true;
      } else if (b == ' ' || b == '\t' || b == '\n' || b == '\r') {
        i++;
      } else if (b == ',' && started && commas == 0) {
        commas++;
        i++;
      } else if (b == '[' && !started) {
        started = true;
        array = true;
        commas++; // no comma before the first object
        i++;
      } else if (b == ']' && array) {
        array = false;
        if (within) {
          endWhole(i + 1);
          return false;
        }
        int rest = i + 1;
        for (int c = input.at(rest); c >= 0; c = input.at(++rest)) {
          if (c != ' ' && c != '\t' && c != '\n' && c != '\r') {
            throw at(rest, "expected the end after the array");
          }
        }
        ended = true;
      } else if (b == '{') {
        started = true;
        input.consume(i);
        return true;
      } else if (b == 0xEF && input.at(i + 1) == 0xBB && input.at(i + 2) == 0xBF) {
        i += 3; // the byte order mark of a file that was appended
      } else if (skipsBadRows()) {
        badRows.skipLine(at(i, "expected one JSON object in braces for each row"));
        input.consumeLine(i);
        i = 0;
      } else {
        throw at(i, "expected one JSON object in braces for each row");
      }
    }
    return false;
  }

  /** Checks that the object around the rows goes on or ends; the rest of it does not matter. */
  private void endWhole(int place) throws IOException {
    ended = true;
    int behind = input.afterSpace(place);
    if (input.at(behind) != '}' && input.at(behind) != ',') {
      throw at(behind, "expected a comma or the end of the object after its rows");
    }
  }

  @Override
  int row(RowBatch batch) throws IOException {
    return row(batch, rowSize("object"));
  }

  /** Reads the row of this size that stands next. */
  int row(RowBatch batch, int size) {
    int row = batch.row();
    cursor.on(input.bytes(), input.start(), input.start() + size);
    if (oneColumn) {
      try {
        parsers.get(0).json(cursor, batch.vector(0), row);
      } catch (EngineException e) {
        throw e.within(name + ", " + input.where(cursor.position - input.start()));
      }
      batch.endRow();
      return size;
    }
    boolean[] seen = new boolean[columns.size()];
    String key = null;
    try {
      cursor.expect('{', "an object");
      cursor.skipSpace();
      for (int place = 0; !cursor.accept('}'); place++) {
        key = null;
        key = key(place % MAX_EXPECTED_KEYS);
        cursor.skipSpace();
        cursor.expect(':', "a colon after the name");
        value(batch, key, seen, row);
        cursor.skipSpace();
        if (!cursor.accept(',') && cursor.peek() != '}') {
          throw cursor.error("expected a comma or the end of the object");
        }
        cursor.skipSpace();
      }
    } catch (EngineException e) {
      throw (within ? e : InferenceGuard.explained(e, options.settings()))
          .within(
              name
                  + ", "
                  + input.where(cursor.position - input.start())
                  + (key == null ? "" : ", " + text(key)));
    }
    for (int i = 0; i < seen.length; i++) {
      if (!seen[i]) {
        batch.missing(i);
      }
    }
    batch.endRow();
    return size;
  }

  /** Reads the name that is next. */
  private String key(int place) {
    cursor.jsonString();
    byte[] last = lastKeyBytes[place];
    if (last == null || !Bytes.equal(last, cursor.scratch(), 0, cursor.scratchSize())) {
      lastKeyBytes[place] = Arrays.copyOf(cursor.scratch(), cursor.scratchSize());
      lastKeys[place] = latin(lastKeyBytes[place]);
    }
    return lastKeys[place];
  }

  private void value(RowBatch batch, String key, boolean[] seen, int row) {
    Integer index = byName.get(key);
    if (index == null && nested.contains(key)) {
      cursor.skipSpace();
      cursor.expect('{', "an object with nested columns");
      while (InferredType.more(cursor, '}')) {
        String member = key + "." + latin(ByteText.bytes(InferredType.key(cursor)));
        value(batch, member, seen, row);
      }
      return;
    }
    if (index == null && !unknown.contains(key)) {
      index = looseMatch(key);
    }
    if (index == null) {
      String column = text(key);
      boolean wanted =
          options.settings().stated(FormatSetting.SKIP_UNKNOWN_FIELDS) && options.skipUnknown();
      if (options.settings().inferred() && !within && !wanted) {
        throw InferenceGuard.newName(column);
      }
      if (!options.skipUnknown()) {
        InputColumn.named(table, column, options); // throws: what is not in byName cannot be given
        throw InputColumn.unknown(table, column);
      }
      if (unknown.size() < MAX_UNKNOWN) {
        unknown.add(key);
      }
      cursor.skipJson();
      return;
    }
    given.set(index);
    if (seen[index]) {
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          "the name appears twice in one JSON object; remove one of the two");
    }
    if (unread.get(index)) {
      cursor.skipJson();
      return;
    }
    cursor.skipSpace();
    if (cursor.word("null") && !nullable.get(index)) {
      if (options.settings().is(FormatSetting.NULL_AS_DEFAULT)) {
        cursor.position += 4;
        return; // stands for the default
      } else if (InputColumn.isNotNullArray(table, columns.get(index))) {
        ValueParser.refuseNull(options.settings(), columns.get(index).type());
      }
    }
    if (parsing.skipsEmptyString(cursor)) {
      return;
    }
    if (strings) {
      seen[index] =
          stringValue(parsers.get(index), columns.get(index).type(), batch.vector(index), row);
      return;
    }
    seen[index] = true;
    int from = cursor.position;
    parsers.get(index).json(cursor, batch.vector(index), row);
    if (guards.get(index).isPresent() && !within) {
      cursor.position = from;
      guards.get(index).get().checkJson(cursor);
    }
  }

  private static String text(String key) {
    return ByteText.of(key.getBytes(StandardCharsets.ISO_8859_1));
  }

  private List<String> names() {
    return columns.stream().map(ColumnDefinition::name).toList();
  }

  /** The column that a name means but for case and spaces; null if there is none. */
  private Integer looseMatch(String key) {
    String folded = InputNames.folded(text(key));
    List<String> names = names();
    if (options.settings().inferred()
        || table.column(text(key)).isPresent()
        || names.stream().noneMatch(column -> InputNames.folded(column).equals(folded))) {
      return null;
    }
    List<String> keys = new ArrayList<>();
    TextCursor row = new TextCursor().on(input.bytes(), input.start() + 1, cursor.end);
    while (InferredType.more(row, '}')) {
      keys.add(InferredType.key(row));
      row.skipJson();
    }
    int place = keys.indexOf(text(key)); // a member of a nested object has none
    int index = place < 0 ? -1 : names.indexOf(InputNames.matched(keys, names).get(place));
    if (index < 0) {
      return null;
    }
    byName.put(key, index);
    return index;
  }

  @Override
  void checkBatch() {
    if (given.isEmpty() && !oneColumn) {
      InputNames.requireAny(unknown.stream().map(JsonReader::text).toList(), names(), "");
    }
  }

  @Override
  void ended() {
    if (!reported && !given.isEmpty()) {
      reported = true;
      List<String> found = new ArrayList<>(unknown.stream().map(JsonReader::text).toList());
      given.stream().forEach(index -> found.add(columns.get(index).name()));
      InputNames.report(found, names()).ifPresent(report -> options.settings().note(name, report));
    }
  }
}
