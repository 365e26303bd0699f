package io.coppice.rowformat.parse;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Reads values from text into vectors being filled, as ClickHouse 26.7 reads them with its default
 * settings; numbers and dates that do not fit their type are refused instead of wrapped round.
 *
 * <p>Made once per type, then used for every row, in the order of rows. Confined to one thread.
 */
public abstract class ValueParser {
  /** Reads the whole text of the cursor, backslash escapes in it: a field of TSV. */
  public abstract void escaped(TextCursor in, FieldVector vector, int row);

  /** Reads the whole text of the cursor as it is: a field of CSV, quotes taken off. */
  public abstract void plain(TextCursor in, FieldVector vector, int row);

  /** Reads a value inside an array, tuple or map, up to what is not part of it. */
  public abstract void inner(TextCursor in, FieldVector vector, int row);

  /** Reads a value of JSON, up to what is not part of it. */
  public abstract void json(TextCursor in, FieldVector vector, int row);

  /**
   * The end of an integer without the {@code .0} that pandas adds. Three zeros may be a group of
   * thousands, so they stay.
   */
  public static int beforeZeroFraction(byte[] bytes, int from, int to) {
    int point = to - 1;
    while (point > from && bytes[point] == '0') {
      point--;
    }
    int zeros = to - 1 - point;
    return point > from && bytes[point] == '.' && zeros > 0 && zeros != 3 ? point : to;
  }

  /** The parser for a type. */
  public static ValueParser of(DataType type, Parsing parsing) {
    List<ValueParser> children =
        type.isContainer()
            ? type.children().stream().map(child -> ofElement(child, parsing)).toList()
            : List.of();
    return switch (type.structure()) {
      case LOW_CARDINALITY, ALIAS -> of(type.withoutLowCardinality(), parsing);
      case NULLABLE ->
          type.withoutNullable() == PlainType.NOTHING
              ? new OfNothing()
              : new OfNullable(of(type.withoutNullable(), parsing));
      case ARRAY -> new OfList(children.get(0));
      case MAP -> new OfMap(children.get(0), children.get(1));
      case TUPLE -> new OfTuple((TupleType) type, children, parsing.settings);
      case VARIANT -> new VariantParser(type, parsing);
      case DYNAMIC -> new DynamicParser(parsing);
      case JSON -> new JsonParser((JsonType) type, parsing);
      case SCALAR, AGGREGATE, OPAQUE ->
          type == PlainType.NOTHING
              ? new OfNothing()
              : new OfLeaf(
                  type,
                  LeafParser.of(
                      type,
                      parsing.zone,
                      parsing.json.dayOrder(),
                      parsing.settings.is(FormatSetting.STANDARD_TIMES)),
                  parsing.settings);
    };
  }

  private static ValueParser ofElement(DataType type, Parsing parsing) {
    return parsing.settings.is(FormatSetting.JSON_EMPTY_AS_DEFAULT)
        ? new OrDefault(type, parsing)
        : of(type, parsing);
  }

  private static void require(FormatSettings settings, FormatSetting permission, String found) {
    if (!settings.is(permission)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "%s is accepted only with %s = 1", found, permission.text());
    }
  }

  /** The parser of the values, if they contain no others and are never NULL. */
  public final Optional<LeafParser> leaf() {
    return this instanceof OfLeaf one ? Optional.of(one.leaf) : Optional.empty();
  }

  private static void expectEnd(TextCursor in) {
    if (!in.atEnd()) {
      throw in.error("expected the end of the value");
    }
  }

  private static final class OfLeaf extends ValueParser {
    private final DataType type;
    private final LeafParser leaf;
    private final Defaults defaults;
    private final boolean escapes;
    private final boolean integer;
    private final boolean string;
    private final boolean whole;
    private final FormatSettings settings;

    OfLeaf(DataType type, LeafParser leaf, FormatSettings settings) {
      this.settings = settings;
      this.type = type;
      this.leaf = leaf;
      this.defaults = Defaults.of(type);
      this.integer = type.isInteger();
      this.string = type.isStringOrFixedString() || type.isAggregate();
      this.escapes = string || type.isEnum();
      this.whole = type == PlainType.BOOL || type.isEnum();
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      if (escapes) {
        int from = in.position;
        while (from < in.end && in.bytes[from] != '\\') {
          from++;
        }
        if (from < in.end) {
          in.unescapeAll();
          leaf.text(in.scratch(), 0, in.scratchSize(), vector, row);
          return;
        }
      }
      leaf.text(in.bytes, in.position, in.end, vector, row);
      in.position = in.end;
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      leaf.text(in.bytes, in.position, in.end, vector, row);
      in.position = in.end;
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      if (in.peek() == '\'') {
        in.quoted();
        leaf.text(in.scratch(), 0, in.scratchSize(), vector, row);
        return;
      }
      if (escapes) {
        throw in.error("expected a text in single quotes");
      }
      int from = in.position;
      in.skipToken();
      leaf.bare(in.bytes, from, in.position, vector, row);
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (in.peek() == '"') {
        in.jsonString();
        if (in.scratchSize() == 0 && !string && !whole) {
          if (settings.is(FormatSetting.REQUIRE_VALUES)) {
            in.position -= 2; // the error shows the quotes
            throw in.error("expected a value of type " + type.text());
          }
          defaults.append(vector, row);
        } else {
          leaf.text(in.scratch(), 0, in.scratchSize(), vector, row);
        }
        return;
      }
      int from = in.position;
      if (string) {
        if (in.word("null")) {
          in.position += 4;
          jsonNull(vector, row);
          return;
        }
        require(
            settings,
            switch (in.peek()) {
              case '{' -> FormatSetting.JSON_OBJECTS_AS_STRINGS;
              case '[' -> FormatSetting.JSON_ARRAYS_AS_STRINGS;
              case 't', 'f' -> FormatSetting.JSON_BOOLS_AS_STRINGS;
              default -> FormatSetting.JSON_NUMBERS_AS_STRINGS;
            },
            "a value without quotes for a String");
        in.skipJson(); // numbers, objects and arrays are kept as their text
        leaf.text(in.bytes, from, in.position, vector, row);
        return;
      }
      in.skipToken();
      if (in.position == from) {
        throw in.error("expected a value of type " + type.text());
      }
      int size = in.position - from;
      if (size == 4 && matches(in.bytes, from, "null")) {
        jsonNull(vector, row);
      } else if (type == PlainType.BOOL || in.bytes[from] < 'a' || in.bytes[from] > 'z') {
        int end = integer ? beforeZeroFraction(in.bytes, from, in.position) : in.position;
        leaf.bare(in.bytes, from, end, vector, row);
      } else if (size == 4 && matches(in.bytes, from, "true")) {
        bool(ONE, vector, row);
      } else if (size == 5 && matches(in.bytes, from, "false")) {
        bool(ZERO, vector, row);
      } else {
        in.position = from;
        throw in.error("expected a value of type " + type.text());
      }
    }

    private void jsonNull(FieldVector vector, int row) {
      refuseNull(settings, type);
      defaults.append(vector, row);
    }

    private void bool(byte[] digit, FieldVector vector, int row) {
      if (type != PlainType.UINT8 && type != PlainType.INT8) {
        require(settings, FormatSetting.JSON_BOOLS_AS_NUMBERS, "true or false for a number");
      }
      leaf.bare(digit, 0, 1, vector, row);
    }

    private static final byte[] ONE = {'1'};
    private static final byte[] ZERO = {'0'};

    private static boolean matches(byte[] bytes, int from, String word) {
      for (int i = 0; i < word.length(); i++) {
        if (bytes[from + i] != word.charAt(i)) {
          return false;
        }
      }
      return true;
    }
  }

  private static final class OfNullable extends ValueParser {
    private final ValueParser inner;
    private final byte[] tsv = {'\\', 'N'};

    OfNullable(ValueParser inner) {
      this.inner = inner;
    }

    private static void setNull(FieldVector vector, int row) {
      BitVectorHelper.unsetBit(vector.getValidityBuffer(), row);
      // Offsets of strings go on even where there is no string.
      if (vector instanceof org.apache.arrow.vector.BaseVariableWidthVector) {
        long offsets = Vectors.offsets(vector) + row * 4L;
        int end = row == 0 ? 0 : Memory.getInt(offsets);
        Memory.putInt(offsets, end);
        Memory.putInt(offsets + 4, end);
      }
    }

    private static void setValid(FieldVector vector, int row) {
      BitVectorHelper.setBit(vector.getValidityBuffer(), row);
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      if (in.end - in.position == 2
          && in.bytes[in.position] == tsv[0]
          && in.bytes[in.position + 1] == tsv[1]) {
        in.position = in.end;
        setNull(vector, row);
        return;
      }
      inner.escaped(in, vector, row);
      setValid(vector, row);
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      inner.plain(in, vector, row);
      setValid(vector, row);
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      if (in.word("null")) {
        in.position += 4;
        setNull(vector, row);
        return;
      }
      inner.inner(in, vector, row);
      setValid(vector, row);
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (in.word("null")) {
        in.position += 4;
        setNull(vector, row);
        return;
      }
      inner.json(in, vector, row);
      setValid(vector, row);
    }
  }

  /** An element for which an empty string of JSON stands for the default. */
  private static final class OrDefault extends ValueParser {
    private final ValueParser element;
    private final Defaults defaults;
    private final Parsing parsing;

    OrDefault(DataType type, Parsing parsing) {
      this.element = of(type, parsing);
      this.defaults = Defaults.of(type);
      this.parsing = parsing;
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      element.escaped(in, vector, row);
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      element.plain(in, vector, row);
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      element.inner(in, vector, row);
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (parsing.skipsEmptyString(in)) {
        defaults.appendMissing(vector, row, 1);
      } else {
        element.json(in, vector, row);
      }
    }
  }

  private static final class OfNothing extends ValueParser {
    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      in.position = in.end;
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      in.position = in.end;
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      in.skipToken();
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipJson();
    }
  }

  /** First row of a list's elements, its start noted. */
  private static int start(FieldVector vector, int row) {
    long offsets = Vectors.offsets(vector) + row * 4L;
    int start = row == 0 ? 0 : Memory.getInt(offsets);
    if (row == 0) {
      Memory.putInt(offsets, 0);
    }
    return start;
  }

  private static void end(FieldVector vector, int row, int end) {
    Memory.putInt(Vectors.offsets(vector) + (row + 1) * 4L, end);
  }

  private static final class OfList extends ValueParser {
    private final ValueParser element;

    OfList(ValueParser element) {
      this.element = element;
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      inner(in, vector, row);
      expectEnd(in);
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (in.atEnd() || in.peek() == '[') {
        inner(in, vector, row);
      } else {
        withoutBrackets(in, vector, row);
      }
      in.skipSpace();
      expectEnd(in);
    }

    private void withoutBrackets(TextCursor in, FieldVector vector, int row) {
      int at = start(vector, row);
      FieldVector elements = ((ListVector) vector).getDataVector();
      do {
        in.skipSpace();
        Vectors.reserve(elements, at + 1);
        element.inner(in, elements, at++);
        in.skipSpace();
      } while (in.accept(','));
      end(vector, row, at);
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      read(in, vector, row, false);
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (in.word("null")) {
        in.position += 4;
        end(vector, row, start(vector, row));
        return;
      }
      read(in, vector, row, true);
    }

    private void read(TextCursor in, FieldVector vector, int row, boolean json) {
      in.expect('[', "an array in brackets");
      int at = start(vector, row);
      FieldVector elements = ((ListVector) vector).getDataVector();
      in.skipSpace();
      while (!in.accept(']')) {
        Vectors.reserve(elements, at + 1);
        if (json) {
          element.json(in, elements, at++);
        } else {
          element.inner(in, elements, at++);
        }
        in.skipSpace();
        if (!in.accept(',') && in.peek() != ']') {
          throw in.error("expected a comma or the end of the array");
        }
        in.skipSpace();
      }
      end(vector, row, at);
    }
  }

  private static final class OfMap extends ValueParser {
    private final ValueParser key;
    private final ValueParser value;

    OfMap(ValueParser key, ValueParser value) {
      this.key = key;
      this.value = value;
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      inner(in, vector, row);
      expectEnd(in);
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      inner(in, vector, row);
      in.skipSpace();
      expectEnd(in);
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      read(in, vector, row, false);
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      if (in.word("null")) {
        in.position += 4;
        end(vector, row, start(vector, row));
        return;
      }
      read(in, vector, row, true);
    }

    private void read(TextCursor in, FieldVector vector, int row, boolean json) {
      in.expect('{', "a map in braces");
      int at = start(vector, row);
      FieldVector entries = ((ListVector) vector).getDataVector();
      List<FieldVector> pair = entries.getChildrenFromFields();
      in.skipSpace();
      while (!in.accept('}')) {
        Vectors.reserve(entries, at + 1);
        if (json) {
          jsonKey(in, pair.get(0), at);
        } else {
          key.inner(in, pair.get(0), at);
        }
        in.skipSpace();
        in.expect(':', "a colon after the key");
        in.skipSpace();
        if (json) {
          value.json(in, pair.get(1), at);
        } else {
          value.inner(in, pair.get(1), at);
        }
        at++;
        in.skipSpace();
        if (!in.accept(',') && in.peek() != '}') {
          throw in.error("expected a comma or the end of the map");
        }
        in.skipSpace();
      }
      end(vector, row, at);
    }

    /** A key of JSON is a string that holds the key's text, of tuples and arrays as well. */
    private void jsonKey(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      in.jsonString();
      byte[] text = java.util.Arrays.copyOf(in.scratch(), in.scratchSize());
      key.plain(new TextCursor().on(text, 0, text.length), vector, row);
    }
  }

  private static final class OfTuple extends ValueParser {
    private final TupleType type;
    private final List<ValueParser> elements;
    private final List<Defaults> defaults = new ArrayList<>();
    private final boolean named;
    private final FormatSettings settings;
    private final Map<String, Integer> byName = new HashMap<>();

    OfTuple(TupleType type, List<ValueParser> elements, FormatSettings settings) {
      this.settings = settings;
      this.type = type;
      this.elements = elements;
      this.named =
          settings.is(FormatSetting.JSON_INPUT_NAMED_TUPLES)
              && !elements.isEmpty()
              && type.elements().get(0).name().isPresent();
      for (int i = 0; i < elements.size(); i++) {
        defaults.add(Defaults.of(type.elements().get(i).type()));
        byName.put(key(ByteText.bytes(type.elementName(i))), i);
      }
    }

    private static String key(byte[] bytes) {
      return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Override
    public void escaped(TextCursor in, FieldVector vector, int row) {
      inner(in, vector, row);
      expectEnd(in);
    }

    @Override
    public void plain(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      inner(in, vector, row);
      in.skipSpace();
      expectEnd(in);
    }

    @Override
    public void inner(TextCursor in, FieldVector vector, int row) {
      in.expect('(', "a tuple in round brackets");
      List<FieldVector> children = vector.getChildrenFromFields();
      for (int i = 0; i < elements.size(); i++) {
        in.skipSpace();
        if (i > 0) {
          in.expect(',', "a comma and element " + (i + 1) + " of " + elements.size());
          in.skipSpace();
        }
        elements.get(i).inner(in, children.get(i), row);
      }
      in.skipSpace();
      if (elements.size() == 1) {
        in.accept(',');
        in.skipSpace();
      }
      in.expect(')', "the end of the tuple");
    }

    @Override
    public void json(TextCursor in, FieldVector vector, int row) {
      in.skipSpace();
      List<FieldVector> children = vector.getChildrenFromFields();
      if (in.word("null")) {
        in.position += 4;
        for (int i = 0; i < elements.size(); i++) {
          defaults.get(i).append(children.get(i), row);
        }
      } else if (named) {
        object(in, children, row);
      } else {
        list(in, children, row);
      }
    }

    private void list(TextCursor in, List<FieldVector> children, int row) {
      in.expect('[', "a tuple in brackets");
      for (int i = 0; i < elements.size(); i++) {
        in.skipSpace();
        if (i > 0) {
          in.expect(',', "a comma and element " + (i + 1) + " of " + elements.size());
        }
        elements.get(i).json(in, children.get(i), row);
      }
      in.skipSpace();
      in.expect(']', "the end of the tuple");
    }

    private void object(TextCursor in, List<FieldVector> children, int row) {
      in.expect('{', "a tuple as an object");
      boolean[] seen = new boolean[elements.size()];
      in.skipSpace();
      while (!in.accept('}')) {
        in.skipSpace();
        in.jsonString();
        Integer index =
            byName.get(new String(in.scratch(), 0, in.scratchSize(), StandardCharsets.ISO_8859_1));
        in.skipSpace();
        in.expect(':', "a colon after the name");
        if (index == null) {
          require(settings, FormatSetting.JSON_UNKNOWN_ELEMENTS, "a name that the tuple lacks");
          in.skipJson();
        } else if (seen[index]) {
          throw new EngineException(
              ErrorCode.INCORRECT_DATA, "element " + type.elementName(index) + " appears twice");
        } else {
          seen[index] = true;
          elements.get(index).json(in, children.get(index), row);
        }
        in.skipSpace();
        if (!in.accept(',') && in.peek() != '}') {
          throw in.error("expected a comma or the end of the object");
        }
        in.skipSpace();
      }
      for (int i = 0; i < seen.length; i++) {
        if (!seen[i]) {
          require(
              settings,
              FormatSetting.JSON_MISSING_ELEMENTS,
              "an object that lacks an element of its tuple");
          defaults.get(i).append(children.get(i), row);
        }
      }
    }
  }

  /** Under {@code coppice_require_values}, refuses a format's NULL for a type that holds none. */
  public static void refuseNull(FormatSettings settings, DataType type) {
    if (settings.is(FormatSetting.REQUIRE_VALUES) && !settings.is(FormatSetting.NULL_AS_DEFAULT)) {
      throw EngineException.of(
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          "null is not a value of type %s; make the type Nullable, or set"
              + " input_format_null_as_default = 1",
          type.text());
    }
  }
}
