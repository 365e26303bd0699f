package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.InferredType;
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.ValueShape;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses a value after the sample that its inferred type would take but change, as {@code 007} in
 * a column of integers. Confined to one thread.
 */
final class InferenceGuard {
  /** The end of the message for a value that contradicts the sample. */
  static final String WAY_OUT =
      "; the columns were inferred from a sample, so raise input_format_max_rows_to_read_for_schema_inference, give a structure or set schema_inference_hints";

  /** Up to this length, every number without an exponent survives a Float64. */
  private static final int SHORT_NUMBER = 15;

  private static final int DATE_CHARS = 10;
  private static final int TIME_CHARS = 19;

  private enum Kind {
    NONE,
    INTEGER,
    FLOAT,
    DATE,
    TIME,
    FINE_TIME,
    /** Fine times without a zone, which would lose an offset. */
    LOCAL_TIME,
    ARRAY,
    TUPLE
  }

  private final Kind kind;
  private final Map<String, InferenceGuard> children = new HashMap<>();

  private final FormatSettings settings;

  private InferenceGuard(DataType type, FormatSettings settings) {
    this.settings = settings;
    if (type instanceof ArrayType array) {
      kind = Kind.ARRAY;
      children.put("", new InferenceGuard(array.element(), settings));
    } else if (type instanceof TupleType tuple) {
      kind = Kind.TUPLE;
      for (int i = 0; i < tuple.elements().size(); i++) {
        children.put(
            tuple.elementName(i), new InferenceGuard(tuple.elements().get(i).type(), settings));
      }
    } else {
      kind =
          switch (type.text()) {
            case "Nullable(Int64)", "Nullable(UInt64)", "Nullable(Int128)" -> Kind.INTEGER;
            case "Nullable(Float64)" -> Kind.FLOAT;
            case "Nullable(Date)", "Nullable(Date32)" -> Kind.DATE;
            case "Nullable(DateTime)" -> Kind.TIME;
            case "Nullable(DateTime64(9))" -> Kind.FINE_TIME;
            default ->
                !type.bare().isWithoutZone()
                    ? Kind.NONE
                    : type.bare().scale() == 0 ? Kind.TIME : Kind.LOCAL_TIME;
          };
    }
  }

  /** The guard of a column, if its type was inferred and can change a value. */
  static Optional<InferenceGuard> of(ColumnDefinition column, FormatSettings settings) {
    return settings.inferred() && !TextStructure.hints(settings).containsKey(column.name())
        ? Optional.of(new InferenceGuard(column.type(), settings))
            .filter(guard -> guard.kind != Kind.NONE)
        : Optional.empty();
  }

  /** Checks the text of a value that its type has parsed. */
  void check(byte[] bytes, int from, int to) {
    int size = to - from;
    boolean doubtful =
        switch (kind) {
          case INTEGER -> size > 1 && oddStart(bytes, from, to);
          case FLOAT ->
              size > SHORT_NUMBER
                  || size > 1 && (oddStart(bytes, from, to) || hasExponent(bytes, from, to));
          case DATE -> size != DATE_CHARS || bytes[from + 4] != '-';
          case TIME -> size != TIME_CHARS || bytes[from + 4] != '-';
          case FINE_TIME -> size < TIME_CHARS || size > TIME_CHARS + 10 || bytes[from + 4] != '-';
          case LOCAL_TIME ->
              size < TIME_CHARS
                  || size > TIME_CHARS + 10
                  || bytes[from + 4] != '-'
                  || hasOffset(bytes, from, to);
          default -> false;
        };
    if (doubtful
        && size > 0
        && changes(new String(bytes, from, size, StandardCharsets.ISO_8859_1))) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the type that was inferred for the column cannot hold the value '%s' exactly",
          TextCursor.shown(bytes, from, to));
    }
  }

  private boolean changes(String text) {
    String standard = ValueShape.respelled(text, settings);
    ValueShape shape = ValueShape.of(standard, true, true, FormatSettings.DEFAULT);
    return switch (kind) {
      case INTEGER -> shape == ValueShape.TEXT;
      case FLOAT ->
          shape == ValueShape.TEXT || shape != ValueShape.FLOAT && !ValueShape.survivesFloat(text);
      case DATE -> standard.equals(text) || shape == ValueShape.TEXT;
      case TIME -> shape != ValueShape.DATE;
      case LOCAL_TIME ->
          shape.compareTo(ValueShape.DATE) < 0 || shape.compareTo(ValueShape.FINE_TIME) > 0;
      default -> shape == ValueShape.TEXT || shape.compareTo(ValueShape.DATE) < 0;
    };
  }

  private static boolean oddStart(byte[] bytes, int from, int to) {
    int first = bytes[from] == '-' ? from + 1 : from;
    return bytes[first] == '+' || bytes[first] == '0' && first + 1 < to && bytes[first + 1] != '.';
  }

  private static boolean hasOffset(byte[] bytes, int from, int to) {
    for (int i = from + TIME_CHARS; i < to; i++) {
      if (bytes[i] != '.' && (bytes[i] < '0' || bytes[i] > '9')) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasExponent(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == 'e' || bytes[i] == 'E') {
        return true;
      }
    }
    return false;
  }

  /** Checks the JSON value that stands next, and moves past it. */
  void checkJson(TextCursor cursor) {
    cursor.skipSpace();
    int from = cursor.position;
    if (kind == Kind.ARRAY && cursor.accept('[')) {
      while (InferredType.more(cursor, ']')) {
        children.get("").checkJson(cursor);
      }
    } else if (kind == Kind.TUPLE && cursor.accept('{')) {
      while (InferredType.more(cursor, '}')) {
        String key = InferredType.key(cursor);
        if (!children.containsKey(key)) {
          throw newName(key);
        }
        children.get(key).checkJson(cursor);
      }
    } else if (cursor.peek() == '"') {
      cursor.jsonString();
      check(cursor.scratch(), 0, cursor.scratchSize());
    } else {
      boolean isNull = cursor.word("null");
      cursor.skipJson();
      if (!isNull) {
        check(cursor.bytes, from, cursor.position);
      }
    }
  }

  /** The error for a name of JSON that the sample did not have. */
  static EngineException newName(String key) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "the JSON has the name '%s', which is not among the inferred columns (FORMAT JSONAsObject takes any names)",
        key);
  }

  /** An error of reading, with the way out if the columns were inferred. */
  static EngineException explained(EngineException e, FormatSettings settings) {
    return settings.inferred() && Parsing.isInputError(e)
        ? new EngineException(e.code(), e.getMessage() + WAY_OUT, e)
        : e;
  }
}
