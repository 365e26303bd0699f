package io.coppice.expression.convert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.parse.TextCursor;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Reads arrays, maps and tuples from their text for CAST: {@code [1, 2]}, {@code ('a', [])}. It
 * shares its tokens with the formats, but not their parser of containers. It collects the texts of
 * the innermost values and casts them as a column, so an integer wraps round and the error codes
 * are those of CAST.
 */
final class NestedText {

  private final TextCursor text = new TextCursor();

  /** The start of the current text. */
  private int from;

  private NestedText() {}

  /** The values of texts, all of {@code type}; of NULL, the default. */
  static Values read(Values.Strings texts, DataType type, Call call) {
    Node node = node(type);
    NestedText in = new NestedText();
    for (int i = 0; i < texts.size(); i++) {
      if (texts.isNull(i)) {
        node.addDefault();
        continue;
      }
      in.from = texts.from(i);
      in.text.on(texts.bytes, in.from, texts.to(i));
      node.read(in);
      if (!in.text.atEnd()) {
        throw EngineException.of(
            ErrorCode.UNEXPECTED_DATA_AFTER_PARSED_VALUE,
            "%s: unexpected text after the value of %s, at byte %s of the string",
            call.name(),
            type.text(),
            in.text.position - in.from);
      }
    }
    Values values = node.build(call).withNulls(texts.nulls());
    return Conversions.constantLike(values, texts);
  }

  private static Node node(DataType type) {
    DataType bare = type.withoutLowCardinality();
    return switch (bare.structure()) {
      case ARRAY -> new ArrayNode(node(((ArrayType) bare).element()), '[', ']');
      case MAP -> new ArrayNode(new PairNode(nodes(bare)), '{', '}');
      case TUPLE -> new TupleNode(nodes(bare));
      case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE, VARIANT, DYNAMIC, JSON ->
          new Leaf(bare);
    };
  }

  private static List<Node> nodes(DataType container) {
    return container.children().stream().map(NestedText::node).toList();
  }

  private abstract static sealed class Node {
    abstract void read(NestedText in);

    abstract void addDefault();

    abstract Values build(Call call);
  }

  private static final class ArrayNode extends Node {
    private final Node element;
    private final char open;
    private final char close;
    private int[] offsets = new int[16];
    private int count;
    private int size;

    ArrayNode(Node element, char open, char close) {
      this.open = open;
      this.close = close;
      this.element = element;
    }

    @Override
    void read(NestedText in) {
      in.expect(open, ErrorCode.CANNOT_READ_ARRAY_FROM_TEXT);
      in.text.skipSpace();
      while (!in.text.accept(close)) {
        element.read(in);
        size++;
        in.text.skipSpace();
        if (!in.text.accept(',')) {
          in.expect(close, ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED);
          break;
        }
        in.text.skipSpace();
      }
      addDefault();
    }

    @Override
    void addDefault() {
      if (++count == offsets.length) {
        offsets = Heap.copyOf(offsets, ValueSizes.elementCount(2L * count));
      }
      offsets[count] = size;
    }

    @Override
    Values build(Call call) {
      return new Values.Lists(Arrays.copyOf(offsets, count + 1), element.build(call), false, null);
    }
  }

  private static sealed class TupleNode extends Node {
    final List<Node> elements;
    int size;

    TupleNode(List<Node> elements) {
      this.elements = elements;
    }

    @Override
    void read(NestedText in) {
      in.expect('(', ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED);
      for (int i = 0; i < elements.size(); i++) {
        in.text.skipSpace();
        if (i > 0) {
          in.expect(',', ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED);
          in.text.skipSpace();
        }
        elements.get(i).read(in);
      }
      in.text.skipSpace();
      if (elements.size() == 1) {
        in.text.accept(',');
        in.text.skipSpace();
      }
      in.expect(')', ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED);
      size++;
    }

    @Override
    void addDefault() {
      elements.forEach(Node::addDefault);
      size++;
    }

    @Override
    Values build(Call call) {
      return new Values.Tuples(
          size, elements.stream().map(e -> e.build(call)).toList(), false, null);
    }
  }

  private static final class PairNode extends TupleNode {
    PairNode(List<Node> keyAndValue) {
      super(keyAndValue);
    }

    @Override
    void read(NestedText in) {
      elements.get(0).read(in);
      in.text.skipSpace();
      in.expect(':', ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED);
      in.text.skipSpace();
      elements.get(1).read(in);
      size++;
    }
  }

  private static final class Leaf extends Node {
    private final DataType type;
    private final boolean bareText;
    private final StringsBuilder texts = new StringsBuilder(16);
    private final java.util.BitSet missing = new java.util.BitSet();

    Leaf(DataType type) {
      this.type = type;
      DataType plain = type.withoutNullable();
      this.bareText = plain.isNumber() || plain.isInterval();
    }

    @Override
    void read(NestedText in) {
      if (in.text.startsWith("null")) {
        in.text.position += 4;
        addDefault();
      } else if (bareText) {
        if (in.text.accept('\'') || in.text.accept('[')) {
          throw EngineException.of(
              ErrorCode.CANNOT_READ_ARRAY_FROM_TEXT,
              "cannot convert the string to an array, tuple or map: expected a number at"
                  + " byte %d of %s",
              in.text.position - in.from - 1,
              in.shown());
        }
        int start = in.text.position;
        in.text.skipToken();
        texts.add(in.text.bytes, start, in.text.position);
      } else {
        in.quoted(texts);
      }
    }

    @Override
    void addDefault() {
      missing.set(texts.count());
      texts.end();
    }

    @Override
    Values build(Call call) {
      boolean[] nulls = missing.isEmpty() ? null : new boolean[texts.count()];
      missing.stream().forEach(i -> nulls[i] = true);
      Values.Strings strings = texts.build(nulls);
      DataType plain = type.withoutNullable();
      // As in ClickHouse, accurateCast does not check the numbers inside a text.
      ConversionPolicy policy = call.stores() ? ConversionPolicy.STORE : ConversionPolicy.WRAP;
      Values values =
          plain == PlainType.STRING
              ? strings
              : policy.convert(strings, PlainType.STRING, plain, call);
      return nulls == null || type.nullable() ? values : DefaultValues.inPlaceOfNulls(values, type);
    }
  }

  private void expect(char wanted, ErrorCode code) {
    if (!text.accept(wanted)) {
      throw EngineException.of(
          code,
          "the text is malformed: expected %s at byte %d of %s",
          wanted,
          text.position - from,
          shown());
    }
  }

  private String shown() {
    String whole = new String(text.bytes, from, text.end - from, StandardCharsets.UTF_8);
    return whole.length() > 60 ? whole.substring(0, 60) + "…" : whole;
  }

  private void quoted(StringsBuilder out) {
    try {
      text.quoted();
    } catch (EngineException e) {
      throw e.code() == ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED
          ? new EngineException(ErrorCode.CANNOT_PARSE_QUOTED_STRING, e.getMessage(), e)
          : e;
    }
    out.add(text.scratch(), 0, text.scratchSize());
  }
}
