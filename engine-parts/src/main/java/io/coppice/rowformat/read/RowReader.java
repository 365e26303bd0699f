package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.text.FormatSetting;
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.parse.ValueParser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Reads rows in brackets one by one: a record is a row, batches end with so many rows or bytes.
 * Confined to one thread.
 */
abstract class RowReader implements BatchReader {
  private static final long MAX_BATCH_BYTES = 64L << 20;
  private static final int BUFFER_BYTES = 1 << 20;
  private static final int ROWS_AT_FIRST = 1024;
  private static final byte[] NULL = "NULL".getBytes(StandardCharsets.UTF_8);
  private static final byte[] SHOWN_NULL = "ᴺᵁᴸᴸ".getBytes(StandardCharsets.UTF_8);

  final String name;
  final TableDefinition table;
  final Options options;
  final BufferAllocator allocator;
  final RecordInput input;
  final BadRows badRows;
  final Parsing parsing;
  private final DecodedText text;
  final TextCursor cursor = new TextCursor();
  private final TextCursor inner = new TextCursor();

  /** Where blocks end, of formats that 26.7 reads in segments. */
  final Optional<Segments> segments;

  /**
   * @param segmented whether 26.7 reads the format in segments, which end blocks
   */
  RowReader(
      boolean segmented,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.text = new DecodedText(in, name);
    this.input = new RecordInput(text, BUFFER_BYTES);
    this.badRows = new BadRows(options.settings(), name);
    this.segments = segmented ? Optional.of(new Segments(options.segment())) : Optional.empty();
    this.parsing = new Parsing(options.zone(), options.settings(), allocator);
    this.name = name;
    this.table = table;
    this.options = options;
    this.allocator = allocator;
  }

  /** Moves to the next row's opening bracket; false at the end. */
  abstract boolean findRow() throws IOException;

  /** The columns of the rows, known once a row was looked for. */
  abstract List<ColumnDefinition> columns();

  /** Reads the row that stands next, and gives the size of what the caller has to consume. */
  abstract int row(RowBatch batch) throws IOException;

  /** Whether bad rows may be skipped: rows then begin at the start of a line. */
  final boolean skipsBadRows() {
    return segments.isPresent() && badRows.allowed();
  }

  /**
   * Reads the value that stands next as the text inside a JSON string.
   *
   * @return false if the text stands for the default; nothing is stored then
   */
  final boolean stringValue(ValueParser parser, DataType type, FieldVector vector, int row) {
    cursor.jsonString();
    inner.on(cursor.scratch(), 0, cursor.scratchSize());
    if (Arrays.equals(inner.bytes, 0, inner.end, SHOWN_NULL, 0, SHOWN_NULL.length)
        || Arrays.equals(inner.bytes, 0, inner.end, NULL, 0, NULL.length) && !isText(type)) {
      if (type.holdsNull()) {
        Defaults.of(type).appendMissing(vector, row, 1);
        return true;
      }
      if (options.settings().is(FormatSetting.NULL_AS_DEFAULT)) {
        return false;
      }
      ValueParser.refuseNull(options.settings(), type);
    }
    parser.plain(inner, vector, row);
    return true;
  }

  /** For these types, the word NULL is a value, which 26.7 loses. */
  private static boolean isText(DataType type) {
    return type.bare().isStringOrFixedString() || type.bare().isEnum();
  }

  /** Whether only the semicolon of the INSERT is left from a place on. */
  final boolean endsStatement(int place) throws IOException {
    return input.at(place) == ';' && !input.available(input.afterSpace(place + 1));
  }

  /** Called before a batch is given out. */
  void checkBatch() {}

  /** Called at the end of the input. */
  void ended() {}

  /** The index of the next line that is not indented and closes nothing, or the input's size. */
  static int nextRowStart(RecordInput input) throws IOException {
    int i = 1;
    while (input.available(i)
        && (input.at(i - 1) != '\n' || " \t\r\n}]".indexOf(input.at(i)) >= 0)) {
      i++;
    }
    return i;
  }

  @Override
  public final boolean blockEnds() {
    return segments.map(Segments::ended).orElse(false);
  }

  @Override
  public final Optional<VectorSchemaRoot> next() throws IOException {
    while (findRow()) {
      Optional<VectorSchemaRoot> batch = batch();
      if (batch.isPresent()) {
        return batch;
      }
    }
    badRows.report();
    ended();
    return Optional.empty();
  }

  /** The next rows; empty if all of them were bad. */
  private Optional<VectorSchemaRoot> batch() throws IOException {
    String start = input.where(0);
    RowBatch batch = beginBatch(Math.min(options.batchRows(), ROWS_AT_FIRST));
    boolean done = false;
    try {
      long from = input.consumed();
      boolean more = true;
      while (more && batch.rows() < options.batchRows()) {
        if (skipsBadRows() && !badRows.good(batch, this::row)) {
          int limit = nextRowStart(input);
          int size = input.afterBrackets(0, false, name, limit);
          input.consume(size < 0 ? limit : size);
          more = findRow();
          continue;
        }
        input.consume(row(batch));
        more = goesOn(from);
      }
      if (batch.rows() == 0) {
        return Optional.empty();
      }
      checkBatch();
      VectorSchemaRoot root = batch.finish();
      done = true;
      return Optional.of(root);
    } catch (EngineException e) {
      throw placed(e, start);
    } finally {
      if (!done) {
        batch.close();
      }
    }
  }

  final RowBatch beginBatch(int rows) {
    parsing.beginBlock();
    return new RowBatch(table, columns(), options, rows, allocator);
  }

  /** Counts the row that was consumed; whether a batch that began at a byte has another. */
  final boolean goesOn(long from) throws IOException {
    boolean ends = segments.isPresent() && segments.get().row(input.consumed());
    return !ends && input.consumed() - from < MAX_BATCH_BYTES && findRow();
  }

  /** An error with the start of its batch, unless it names its own place. */
  final EngineException placed(EngineException e, String start) {
    return e.getMessage().startsWith(name + ", ") ? e : e.within(name + ", from " + start + " on");
  }

  EngineException at(int place, String message) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA, "%s, %s: %s", name, input.where(place), message);
  }

  /** The size of the row at the start of the record. */
  final int rowSize(String what) throws IOException {
    int size =
        input.afterBrackets(
            0, false, name, skipsBadRows() ? nextRowStart(input) : Integer.MAX_VALUE);
    if (size < 0) {
      throw at(0, "expected the end of the " + what + " that starts here");
    }
    return size;
  }

  @Override
  public void close() throws IOException {
    parsing.close();
    text.close();
  }
}
