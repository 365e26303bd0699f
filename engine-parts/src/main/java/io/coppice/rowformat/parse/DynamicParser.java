package io.coppice.rowformat.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.value.TimeInference;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Reads a Dynamic as the type that its text shows, as 26.7 infers it. A JSON object becomes a
 * Tuple. A field of TSV or CSV that is no literal of one type is a String.
 */
final class DynamicParser extends ChoosingParser {
  /** The deepest nesting of containers in one value. */
  private static final int MAX_DEPTH = 32;

  private final TimeInference times;

  DynamicParser(Parsing parsing) {
    super(parsing);
    this.times = parsing.json.times(parsing.zone);
  }

  @Override
  void choose(Syntax syntax, TextCursor in) {
    int start = in.position;
    DataType type =
        switch (syntax) {
          case JSON -> shape(in, true, parsing.trialDepth).type(true).orElse(PlainType.STRING);
          case INNER ->
              shape(in, false, parsing.trialDepth)
                  .type(false)
                  .orElseThrow(
                      () -> in.error("expected a literal whose elements have a common type"));
          case ESCAPED, PLAIN -> field(in);
        };
    in.position = start;
    readAs(type, syntax, in);
  }

  private DataType field(TextCursor in) {
    int first = in.peek();
    boolean container = first == '[' || first == '{' || first == '(';
    if (!container) {
      return scalar(in.bytes, in.position, in.end, in.field != TextCursor.Field.QUOTED_CSV, false)
          .type(false)
          .orElseThrow();
    }
    if (in.field == TextCursor.Field.BARE_CSV
        || (in.field == TextCursor.Field.QUOTED_CSV && first == '(')) {
      return PlainType.STRING;
    }
    try {
      Optional<DataType> type = shape(in, false, 0).type(false);
      return type.filter(found -> in.atEnd()).orElse(PlainType.STRING);
    } catch (EngineException e) {
      if (!Parsing.isInputError(e)) {
        throw e;
      }
      return PlainType.STRING;
    }
  }

  /** Looks at the next value of JSON, or the next literal of SQL. */
  private LiteralShape shape(TextCursor in, boolean json, int depth) {
    in.skipSpace();
    int first = in.peek();
    if (first == (json ? '"' : '\'')) {
      if (json) {
        in.jsonString();
      } else {
        in.quoted();
      }
      boolean numbers = json && parsing.settings.is(FormatSetting.JSON_INFER_QUOTED_NUMBERS);
      return scalar(in.scratch(), 0, in.scratchSize(), numbers, json);
    }
    if (first == '[' || first == '{' || (first == '(' && !json)) {
      return container(in, json, depth + 1);
    }
    int from = in.position;
    boolean isNull = in.word("null");
    in.skipToken();
    if (isNull) {
      return LiteralShape.ofNull();
    }
    LiteralShape shape = scalar(in.bytes, from, in.position, true, true);
    // JSON keeps a number that no type holds as its text.
    if (!shape.isNumberOrBool() && !(json && (first == '-' || Character.isDigit(first)))) {
      in.position = from;
      throw in.error("expected a value");
    }
    return shape;
  }

  private LiteralShape container(TextCursor in, boolean json, int depth) {
    if (depth > MAX_DEPTH) {
      throw in.error(
          ErrorCode.INCORRECT_DATA,
          "expected a Dynamic value that is nested at most " + MAX_DEPTH + " levels deep");
    }
    int open = in.bytes[in.position++];
    LiteralShape shape = LiteralShape.ofContainer(open, json);
    while (InferredType.more(in, open == '(' ? ')' : (char) (open + 2))) {
      if (open != '{') {
        shape.addElement(shape(in, json, depth));
      } else if (json) {
        shape.addMember(InferredType.key(in), shape(in, true, depth));
      } else {
        LiteralShape key = shape(in, false, depth);
        in.skipSpace();
        in.expect(':', "a colon after the key");
        shape.addEntry(key, shape(in, false, depth));
      }
    }
    return shape;
  }

  private LiteralShape scalar(byte[] bytes, int from, int to, boolean numbers, boolean exponents) {
    ValueShape shape =
        switch (times.read(bytes, from, to)) {
          case DATE -> times.fitsDateTime() ? ValueShape.DATE : ValueShape.EDGE_DATE;
          case DATE_TIME -> ValueShape.TIME;
          case DATE_TIME64 -> ValueShape.FINE_TIME;
          case NONE -> numbers && from < to ? number(bytes, from, to, exponents) : ValueShape.TEXT;
        };
    return LiteralShape.of(shape);
  }

  private ValueShape number(byte[] bytes, int from, int to, boolean exponents) {
    if ("+-.0123456789tf".indexOf(bytes[from]) < 0) {
      return ValueShape.TEXT;
    }
    String text = new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
    ValueShape shape = ValueShape.of(text, true, exponents, parsing.settings);
    return shape == ValueShape.WIDE_INTEGER || shape.compareTo(ValueShape.FLOAT) > 0
        ? ValueShape.TEXT
        : shape;
  }
}
