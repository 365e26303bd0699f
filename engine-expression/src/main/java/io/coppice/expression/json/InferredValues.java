package io.coppice.expression.json;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.json.JsonArrayShape.Leaf;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Slices;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.TimeInference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Reads JSON values whose type nobody has stated as Dynamic values. As in 26.7, a value takes a
 * type that earlier values of its path and block have had, if that holds it: after {@code "a"} a
 * date stays a String, and after {@code [1.5]} the array {@code [1]} is one of floats. Confined to
 * one thread.
 */
final class InferredValues {
  /** The deepest nesting of arrays, with or without objects between them. */
  static final int MAX_ARRAY_LEVELS = 32;

  private static final int HISTORY_BYTES = 256;
  private static final Leaf[] LEAVES = Leaf.values();
  private static final byte[][] TYPES =
      Arrays.stream(LEAVES)
          .map(leaf -> leaf.type == null ? null : ValueType.of(leaf.type).code())
          .toArray(byte[][]::new);
  private static final int TIME_TYPES =
      bit(Leaf.DATE) | bit(Leaf.DATE_TIME) | bit(Leaf.DATE_TIME64);

  /** Of the arrays that it has seen, 26.7 tries Array(JSON) last, even after Array(Dynamic). */
  private static final Comparator<Container> TRIAL_ORDER =
      Comparator.<Container>comparingInt(container -> -container.levels)
          .thenComparing(container -> container.leaf == Leaf.JSON)
          .thenComparing(container -> container.leaf);

  /** The types that the values at one place have had in a block. */
  static final class History {
    private int block;

    /** How many more types are remembered. */
    private int room;

    private int scalars;
    private List<Container> containers = List.of();
  }

  /** The type of an array or an object, with what is remembered of the values inside. */
  private static final class Container {
    int levels;
    Leaf leaf;
    byte[] type;

    /** The last block in which it was remembered. */
    int block;

    History elements;
    JsonObjectReader documents;
  }

  private final JsonContext context;
  private final JsonInput in;
  private final JsonType objectType;
  private final boolean quotedNumbers;

  /** Reads the elements of an Array(Dynamic), whose objects have the default limits. */
  private InferredValues mixed;

  /**
   * Reads values from the text of a context.
   *
   * @param objectType of the objects among them
   */
  InferredValues(JsonContext context, JsonType objectType) {
    this.context = context;
    this.in = context.in;
    this.objectType = objectType;
    this.quotedNumbers = context.options.is(JsonOptions.Flag.JSON_INFER_QUOTED_NUMBERS);
  }

  private static int bit(Leaf leaf) {
    return 1 << leaf.ordinal();
  }

  /** Whether a history has not been used in this block. */
  boolean isStale(History history) {
    return history.block != context.block;
  }

  /** Empties a history, which will remember up to so many types. */
  void renew(History history, int typeCount) {
    history.block = context.block;
    history.room = typeCount;
    history.scalars = 0;
  }

  /** Appends the value of a path, which begins with the byte {@code c} and is not null. */
  void ofPath(int c, History history, int depth, TextBytes out) {
    if (c == '"' && (history.scalars & (TIME_TYPES | bit(Leaf.STRING))) == bit(Leaf.STRING)) {
      in.string();
      out.put(TYPES[Leaf.STRING.ordinal()][0]);
      putString(out);
    } else if (c == '[') {
      container(history, depth, out);
    } else {
      scalar(history, c == '"' ? TIME_TYPES | bit(Leaf.STRING) : 0, out);
    }
  }

  /** Appends any value as RowBinary has a Dynamic. */
  void any(History history, int depth, TextBytes out) {
    if (isStale(history)) {
      renew(history, DynamicType.DEFAULT_TYPES);
    }
    int c = in.next();
    if (c == 'n') {
      in.word();
      out.put(0);
    } else if (c == '[' || c == '{') {
      container(history, depth, out);
    } else {
      scalar(history, context.inSharedPath ? 0 : -1, out);
    }
  }

  /** Appends a scalar; it takes those of the earlier types that a mask has, if one holds it. */
  private void scalar(History history, int reused, TextBytes out) {
    int shape = scalarShape();
    Leaf leaf = null;
    for (int seen = history.scalars & reused; seen != 0 && leaf == null; seen &= seen - 1) {
      Leaf earlier = LEAVES[Integer.numberOfTrailingZeros(seen)];
      leaf =
          earlier.holds(shape) || (earlier == Leaf.STRING && (shape & JsonArrayShape.QUOTED) != 0)
              ? earlier
              : null;
    }
    if (leaf == null) {
      leaf = JsonArrayShape.leaf(shape);
      if ((history.scalars & bit(leaf)) == 0 && history.room > 0) {
        history.room--;
        history.scalars |= bit(leaf);
      }
    }
    byte[] type = TYPES[leaf.ordinal()];
    out.put(type[0]);
    if (type.length > 1) {
      out.put(type, 1, type.length - 1);
    }
    putScalar(leaf, shape, out);
  }

  /** Reads a value that is neither an array nor an object. */
  private int scalarShape() {
    int c = in.next();
    if (c == '"') {
      in.string();
      return stringShape();
    }
    if (c == 't' || c == 'f' || c == 'n') {
      in.word();
      in.number = c == 't' ? 1 : 0;
      return c == 'n' ? JsonArrayShape.NULL : JsonArrayShape.BOOL;
    }
    return numberShape();
  }

  private int numberShape() {
    JsonScanner.Kind kind = in.number();
    long value = in.number;
    if (kind == JsonScanner.Kind.DOUBLE) {
      return JsonArrayShape.FLOAT;
    }
    long magnitude = kind == JsonScanner.Kind.UINT64 ? value : Math.abs(value);
    int zeros = Long.numberOfLeadingZeros(magnitude) + Long.numberOfTrailingZeros(magnitude);
    return (zeros < Long.SIZE - 53 ? JsonArrayShape.LONG : 0)
        | (kind == JsonScanner.Kind.UINT64
            ? JsonArrayShape.UNSIGNED
            : value < 0 ? JsonArrayShape.NEGATIVE : JsonArrayShape.NATURAL);
  }

  private int stringShape() {
    TimeInference.Kind kind = context.times.read(in.text, in.textFrom, in.textTo);
    return switch (kind) {
      case NONE -> quotedNumbers ? quotedShape() : JsonArrayShape.STRING;
      case DATE -> JsonArrayShape.DATE | (context.times.fitsDateTime() ? 0 : JsonArrayShape.EDGE);
      case DATE_TIME -> JsonArrayShape.TIME;
      case DATE_TIME64 -> JsonArrayShape.FINE_TIME;
    };
  }

  /** The shape of a string that may be a number. */
  private int quotedShape() {
    JsonScanner json = new JsonScanner(in.text);
    long node = json.first(in.textFrom, in.textTo);
    if (node == JsonScanner.MISSING
        || Slices.to(node) != in.textTo
        || !ByteScans.isDigit(in.text[in.textTo - 1])) {
      return JsonArrayShape.STRING;
    }
    byte[] bytes = in.bytes;
    int at = in.at;
    int end = in.end;
    in.on(in.text, in.textFrom, in.textTo);
    int shape = numberShape();
    in.on(bytes, at, end);
    return shape | JsonArrayShape.QUOTED;
  }

  /** Appends the scalar that was read last. */
  private void putScalar(Leaf leaf, int shape, TextBytes out) {
    switch (leaf) {
      case BOOL -> out.put((int) in.number);
      case INT64, UINT64 -> out.putWord(in.number, Long.BYTES);
      case FLOAT64 ->
          out.putWord(
              (shape & JsonArrayShape.FLOAT) != 0
                  ? in.number
                  : Double.doubleToRawLongBits(
                      (shape & JsonArrayShape.UNSIGNED) != 0
                          ? 2.0 * (in.number >>> 1)
                          : (double) in.number),
              Long.BYTES);
      case DATE -> out.putWord(context.times.day(), Short.BYTES);
      case DATE_TIME -> out.putWord(context.times.seconds(), Integer.BYTES);
      case DATE_TIME64 -> out.putWord(context.times.nanos(), Long.BYTES);
      case STRING -> putString(out);
      case JSON, NULLABLE_JSON, DYNAMIC -> throw new AssertionError(leaf);
    }
  }

  private void putString(TextBytes out) {
    out.putVarUInt(in.textTo - in.textFrom);
    out.put(in.text, in.textFrom, in.textTo - in.textFrom);
  }

  /** Appends an array or an object with its type. */
  private void container(History history, int depth, TextBytes out) {
    int from = in.at;
    int shape = in.bytes[from] == '{' ? JsonArrayShape.OBJECT : shape(depth, 0);
    in.at = from;
    Container container = typeOf(history, shape);
    out.put(container.type, 0, container.type.length);
    put(container, container.levels, depth, out);
  }

  /** Looks at the next value, inside so many arrays. */
  private int shape(int depth, int levels) {
    int c = in.next();
    if (c == '{') {
      in.skip(depth);
      return JsonArrayShape.OBJECT;
    }
    if (c != '[') {
      return scalarShape();
    }
    if (context.arrayLevels + levels >= MAX_ARRAY_LEVELS) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the arrays of the JSON are nested deeper than %d levels",
          MAX_ARRAY_LEVELS);
    }
    int elements = 0;
    boolean anyMixed = false;
    for (boolean more = in.enter(depth); more; more = in.more(']')) {
      int element = shape(depth + 1, levels + 1);
      anyMixed |= (element & JsonArrayShape.MIXED) != 0;
      elements = element == elements ? element : JsonArrayShape.with(elements, element);
    }
    return JsonArrayShape.around(elements, anyMixed);
  }

  private Container typeOf(History history, int shape) {
    int levels = JsonArrayShape.levels(shape);
    List<Container> known = history.containers;
    for (int i = 0; i < known.size() && !context.inSharedPath; i++) {
      Container earlier = known.get(i);
      if (earlier.block == context.block
          && (earlier.levels == 0) == (levels == 0)
          && JsonArrayShape.fits(shape, earlier.levels, earlier.leaf)) {
        return earlier;
      }
    }
    Leaf leaf = JsonArrayShape.leaf(shape);
    Container container = null;
    for (int i = 0; i < known.size() && container == null; i++) {
      container = known.get(i).levels == levels && known.get(i).leaf == leaf ? known.get(i) : null;
    }
    container = container != null ? container : add(history, levels, leaf);
    if (container.block != context.block && history.room > 0) {
      history.room--;
      container.block = context.block;
    }
    return container;
  }

  private Container add(History history, int levels, Leaf leaf) {
    context.hold(HISTORY_BYTES);
    Container container = new Container();
    container.levels = levels;
    container.leaf = leaf;
    DataType type;
    if (leaf == Leaf.DYNAMIC) {
      container.elements = new History();
      type = new DynamicType();
    } else if (leaf.type == null) {
      container.documents = new JsonObjectReader(context, objectType);
      type = leaf == Leaf.JSON ? objectType : new NullableType(objectType);
    } else {
      type = new NullableType(leaf.type);
    }
    for (int i = 0; i < levels; i++) {
      type = new ArrayType(type);
    }
    container.type = ValueType.of(type).code();
    history.containers = new ArrayList<>(history.containers);
    history.containers.add(container);
    history.containers.sort(TRIAL_ORDER);
    return container;
  }

  /** Appends the next value, which lies so many arrays above the innermost values. */
  private void put(Container container, int levels, int depth, TextBytes out) {
    if (levels == 0) {
      putInnermost(container, depth, out);
    } else if (in.next() == 'n') {
      in.word();
      out.put(0);
    } else {
      int start = out.beginCount();
      int count = 0;
      context.arrayLevels++;
      for (boolean more = in.enter(depth); more; more = in.more(']')) {
        put(container, levels - 1, depth + 1, out);
        count++;
      }
      context.arrayLevels--;
      out.endCount(start, count);
    }
  }

  private void putInnermost(Container container, int depth, TextBytes out) {
    Leaf leaf = container.leaf;
    if (leaf == Leaf.DYNAMIC) {
      mixed =
          mixed != null
              ? mixed
              : objectType.equals(new JsonType())
                  ? this
                  : new InferredValues(context, new JsonType());
      mixed.any(container.elements, depth, out);
      return;
    }
    int c = in.next();
    if (leaf != Leaf.JSON) {
      out.put(c == 'n' ? 1 : 0);
    }
    if (c == 'n') {
      in.word();
    } else if (container.documents != null) {
      container.documents.readBinary(depth, out);
    } else if (leaf != Leaf.STRING) {
      putScalar(leaf, scalarShape(), out);
    } else if (c == '"') {
      in.string();
      putString(out);
    } else {
      int from = in.at;
      in.skip(depth);
      out.putVarUInt(in.at - from);
      out.put(in.bytes, from, in.at - from);
    }
  }
}
