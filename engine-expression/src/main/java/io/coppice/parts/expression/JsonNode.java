package io.coppice.parts.expression;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.coppice.base.bytes.Heap;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.PlainType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A value in a JSON text.
 *
 * @param text of a string without its escapes, or of a number or a literal as it is written
 * @param keys of an object, in their order and with duplicates
 * @param children the elements of an array, or the values of an object
 */
record JsonNode(Kind kind, String text, List<String> keys, List<JsonNode> children) {
  /** What a path that leads nowhere gives, and any path in a text that is not JSON. */
  static final JsonNode MISSING = scalar(Kind.MISSING, "");

  private static final int NODE_BYTES = 96;
  private static final int MOST_DEPTH = 1024;

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CHARSET_DETECTION)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MOST_DEPTH)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** The kinds, with the numbers that {@code JSONType} gives them. */
  enum Kind {
    MISSING(0),
    NULL(0),
    STRING('"'),
    ARRAY('['),
    BOOL('b'),
    DOUBLE('d'),
    INT64('i'),
    UINT64('u'),
    OBJECT('{');

    final int number;

    Kind(int number) {
      this.number = number;
    }
  }

  static JsonNode scalar(Kind kind, String text) {
    return new JsonNode(kind, text, List.of(), List.of());
  }

  /**
   * The value below some keys. Nothing else of the text is kept, but all of it must be valid.
   *
   * @return {@link #MISSING} if there is none
   */
  static JsonNode parse(byte[] bytes, int from, int length, List<String> keys) {
    try (JsonParser parser = PARSERS.createParser(bytes, from, length)) {
      JsonNode found = parser.nextToken() == null ? MISSING : below(parser, keys);
      return parser.nextToken() == null ? found : MISSING;
    } catch (IOException notJson) {
      return MISSING;
    }
  }

  private static JsonNode below(JsonParser parser, List<String> keys) throws IOException {
    if (keys.isEmpty()) {
      return read(parser);
    }
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      skip(parser);
      return MISSING;
    }
    JsonNode found = null;
    for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
      parser.nextToken();
      if (found == null && key.equals(keys.get(0))) {
        found = below(parser, keys.subList(1, keys.size()));
      } else {
        skip(parser);
      }
    }
    return found == null ? MISSING : found;
  }

  private static JsonNode read(JsonParser parser) throws IOException {
    Heap.taking(NODE_BYTES + 2L * parser.getTextLength());
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        List<String> keys = new ArrayList<>();
        List<JsonNode> values = new ArrayList<>();
        for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
          keys.add(key);
          parser.nextToken();
          values.add(read(parser));
        }
        yield new JsonNode(Kind.OBJECT, "", keys, values);
      }
      case START_ARRAY -> {
        List<JsonNode> elements = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          elements.add(read(parser));
        }
        yield new JsonNode(Kind.ARRAY, "", List.of(), elements);
      }
      case VALUE_STRING -> scalar(Kind.STRING, parser.getText());
      case VALUE_NUMBER_FLOAT, VALUE_NUMBER_INT -> scalar(kindOfNumber(parser), parser.getText());
      case VALUE_TRUE, VALUE_FALSE -> scalar(Kind.BOOL, parser.getText());
      default -> scalar(Kind.NULL, "null");
    };
  }

  private static void skip(JsonParser parser) throws IOException {
    int depth = 0;
    do {
      JsonToken token = parser.currentToken();
      depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      if (token.isNumeric()) {
        kindOfNumber(parser);
      }
    } while (depth > 0 && parser.nextToken() != null);
  }

  /** As in ClickHouse, a number beyond 64 bits makes the whole text invalid. */
  private static Kind kindOfNumber(JsonParser parser) throws IOException {
    if (parser.currentToken() == JsonToken.VALUE_NUMBER_FLOAT) {
      if (Double.isFinite(parser.getDoubleValue())) {
        return Kind.DOUBLE;
      }
    } else if (parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
      return Kind.INT64;
    } else if (Numbers.fits(parser.getBigIntegerValue(), PlainType.UINT64)) {
      return Kind.UINT64;
    }
    throw new JsonParseException(parser, "a number beyond 64 bits");
  }

  /** Whether it is a value other than null. */
  boolean hasValue() {
    return kind != Kind.MISSING && kind != Kind.NULL;
  }

  JsonNode child(String key) {
    int at = keys.indexOf(key);
    return at < 0 ? MISSING : children.get(at);
  }

  /** Where a position counted from 1, or backwards from -1, is among the children; else -1. */
  int indexOf(long position) {
    long index = position > 0 ? position - 1 : children.size() + position;
    return index >= 0 && index < children.size() ? (int) index : -1;
  }

  /** The value as JSON without white space; empty if it is missing. */
  String json() {
    StringBuilder out = new StringBuilder();
    append(out);
    return out.toString();
  }

  private void append(StringBuilder out) {
    switch (kind) {
      case STRING -> quote(text, out);
      case DOUBLE -> out.append(FloatText.of(Double.parseDouble(text)));
      case ARRAY, OBJECT -> {
        out.append(kind == Kind.ARRAY ? '[' : '{');
        for (int i = 0; i < children.size(); i++) {
          out.append(i == 0 ? "" : ",");
          if (kind == Kind.OBJECT) {
            quote(keys.get(i), out);
            out.append(':');
          }
          children.get(i).append(out);
        }
        out.append(kind == Kind.ARRAY ? ']' : '}');
      }
      default -> out.append(text.equals("-0") ? "0" : text);
    }
  }

  private static void quote(String text, StringBuilder out) {
    out.append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      int escape = "\"\\\b\f\n\r\t".indexOf(c);
      if (escape >= 0) {
        out.append('\\').append("\"\\bfnrt".charAt(escape));
      } else if (c < ' ' || c == 0x2028 || c == 0x2029) {
        out.append("\\u%04X".formatted((int) c));
      } else {
        out.append(c);
      }
    }
    out.append('"');
  }
}
