package io.coppice.expression.json;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.dynamic.DocumentBuilder;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueType.Layout;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.parts.expression.JsonOptions.Flag;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes documents of one JSON type from the paths of others. A path that has no hint in either type
 * keeps its value and its type. A path that loses its hint stays a string or a float, and otherwise
 * gets the type that an inserted value would get. Confined to one thread.
 */
public final class DocumentConverter {
  private static final ValueType PLAIN = ValueType.of(new JsonType());

  private final JsonType type;
  private final ValueType target;
  private final JsonOptions options;
  private final ValueTexts texts;
  private final boolean keepsTypes;
  private final SkippedPaths skipped;
  private final ValueTypes types = new ValueTypes();
  private final DocumentBuilder document;
  private final ByteWriter converted = new ByteWriter();
  private final Map<ValueType, DocumentConverter> nested = new HashMap<>();
  private final Map<ValueType, Optional<ValueType>> typesOfMembers = new HashMap<>();
  private final Map<ValueType, Optional<ValueType>> typesOfHinted = new HashMap<>();

  /** The typed paths that have a value in the current document. */
  private final BitSet filled = new BitSet();

  /** For a typed path, the object that the paths below it form. */
  private final Map<Integer, DocumentBuilder> objects = new TreeMap<>();

  /**
   * A converter to a type.
   *
   * @param keepsTypes whether strings and floats stay so, whatever their text shows
   */
  public DocumentConverter(
      JsonType type, JsonOptions options, ValueTexts texts, boolean keepsTypes) {
    this.type = type;
    this.target = ValueType.of(type);
    this.options = options;
    this.texts = texts;
    this.keepsTypes = keepsTypes;
    this.skipped = new SkippedPaths(type, options);
    this.document = new DocumentBuilder(target);
  }

  /** Whether values of a type are objects with strings as keys. */
  public static boolean isObject(DataType type) {
    return type.isJson()
        || type.isMap() && type.children().get(0).bare() == PlainType.STRING
        || type instanceof TupleType tuple
            && !tuple.elements().isEmpty()
            && tuple.elements().stream().allMatch(element -> element.name().isPresent());
  }

  /** Adds the paths of a document of the type {@code source}. */
  public void addPaths(ValueType source, DocumentCursor paths) {
    while (paths.next()) {
      ValueType own =
          paths.typedIndex() < 0 ? BinaryValue.DYNAMIC : source.child(paths.typedIndex());
      add(
          Arrays.copyOfRange(paths.pathBytes(), paths.pathFrom(), paths.pathTo()),
          new BinaryValue(own, paths.valueBytes(), paths.valueFrom(), paths.valueTo(), false));
    }
  }

  /** Adds the paths of an {@linkplain #isObject object}. */
  public void addPaths(BinaryValue object) {
    forEachMember(object, this::add);
  }

  /** Appends the document in the form that it has in memory, and begins the next. */
  public void finish(ByteWriter out) {
    objects.forEach(
        (index, members) -> {
          ByteWriter binary = rowBinary(PLAIN, finished(members), new ByteWriter());
          addTyped(index, new BinaryValue(PLAIN, binary.array(), 0, binary.size(), false));
        });
    objects.clear();
    filled.clear();
    document.finish(out, options.is(Flag.JSON_SKIP_DUPLICATED_PATHS));
  }

  private ByteWriter finished(DocumentBuilder members) {
    ByteWriter bytes = new ByteWriter();
    members.finish(bytes, options.is(Flag.JSON_SKIP_DUPLICATED_PATHS));
    return bytes;
  }

  private static ByteWriter rowBinary(ValueType type, ByteWriter document, ByteWriter out) {
    new DocumentCursor(type).writeRowBinary(document.array(), 0, document.size(), out);
    return out;
  }

  private void forEachMember(BinaryValue object, BinaryValue.PathConsumer consumer) {
    if (object.type.layout() == Layout.JSON) {
      object.forEachPath(types, consumer);
      return;
    }
    List<BinaryValue> elements = object.elements(types);
    for (int i = 0; i < elements.size(); i++) {
      if (object.type.type().bare() instanceof TupleType tuple) {
        consumer.accept(key(tuple.elements().get(i).name().orElseThrow()), elements.get(i));
      } else {
        List<BinaryValue> entry = elements.get(i).elements(types);
        consumer.accept(key(ByteText.of(entry.get(0).string())), entry.get(1));
      }
    }
  }

  private byte[] key(String name) {
    return ByteText.bytes(options.is(Flag.JSON_ESCAPE_DOTS) ? name.replace(".", "%2E") : name);
  }

  private void add(byte[] path, BinaryValue given) {
    BinaryValue value = given.unwrapped(types).orElse(null);
    if (value == null || skipped.coversObject(path)) {
      return;
    }
    int index = target.indexOfPath(path, 0, path.length);
    boolean object = isObject(value.type.type().bare());
    if (index >= 0 && !(object && staysOpen(index))) {
      addTyped(index, value);
    } else if (object && (!value.dynamic || index >= 0 || hasTypedBelow(path))) {
      forEachMember(value, (key, member) -> add(joined(path, ".", key), member));
    } else {
      addUntyped(path, value);
    }
  }

  private static byte[] joined(byte[] path, String dot, byte[] rest) {
    return new ByteWriter(32).bytes(path).bytes(ByteText.bytes(dot)).bytes(rest).toByteArray();
  }

  private void addTyped(int index, BinaryValue value) {
    byte[] path = target.path(index);
    filled.set(index);
    converted.clear();
    if (convert(value, target.child(index), converted)) {
      document.add(path, 0, path.length, converted.array(), 0, converted.size());
    } else if (!options.is(Flag.JSON_SKIP_INVALID_TYPED_PATHS)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the path %s is of type %s, which does not hold %s; correct the value, or declare"
              + " another type for the path in the JSON type",
          JsonInput.shown(path, 0, path.length),
          target.child(index).name(),
          texts.shown(value));
    }
  }

  private void addUntyped(byte[] path, BinaryValue value) {
    for (int index = 0; index < target.childCount(); index++) {
      if (SkippedPaths.isBelow(path, target.path(index)) && !staysOpen(index)) {
        byte[] member = value.withType();
        objects
            .computeIfAbsent(index, any -> new DocumentBuilder(PLAIN))
            .add(path, target.path(index).length + 1, path.length, member, 0, member.length);
        return;
      }
    }
    Optional<ValueType> kept =
        (value.dynamic ? typesOfMembers : typesOfHinted)
            .computeIfAbsent(
                value.type, own -> keptType(own.type(), value.dynamic, false).map(ValueType::of));
    converted.clear();
    if (kept.isPresent() && convert(value, kept.get(), converted.bytes(kept.get().code()))) {
      document.add(path, 0, path.length, converted.array(), 0, converted.size());
      return;
    }
    byte[] inferred = texts.inferred(value, new JsonType(type.maxPaths(), type.maxTypes()));
    DocumentCursor paths = new DocumentCursor(PLAIN);
    for (paths.reset(inferred, 0, inferred.length); paths.next(); ) {
      int below = paths.pathFrom() + ValueTexts.KEY.length();
      add(
          joined(path, "", Arrays.copyOfRange(inferred, below, paths.pathTo())),
          new BinaryValue(BinaryValue.DYNAMIC, inferred, paths.valueFrom(), paths.valueTo(), true));
    }
  }

  /** Whether the members of an object at a typed path are paths of their own, as in a text. */
  private boolean staysOpen(int index) {
    DataType own = target.child(index).type().bare();
    return filled.get(index) && !(own.isMap() || own.isTuple() || own.isJson())
        || options.is(Flag.JSON_LITERAL_AND_OBJECT) && hasTypedBelow(target.path(index));
  }

  private boolean hasTypedBelow(byte[] path) {
    for (int index = 0; index < target.childCount(); index++) {
      if (SkippedPaths.isBelow(target.path(index), path)) {
        return true;
      }
    }
    return false;
  }

  /** The type of a value at a path without a hint; empty if its text is to decide. */
  private Optional<DataType> keptType(DataType own, boolean dynamic, boolean inArray) {
    if (own instanceof ArrayType array) {
      return keptType(array.element(), dynamic, true).map(ArrayType::new);
    }
    if (own.isJson() && inArray) {
      return Optional.of(type.nestedType());
    }
    if (dynamic || own.kind() == TypeKind.DYNAMIC) {
      return Optional.of(own);
    }
    DataType leaf = own.bare().isFloat() ? PlainType.FLOAT64 : own.bare();
    return keepsTypes && (leaf == PlainType.FLOAT64 || leaf == PlainType.STRING)
        ? Optional.of(inArray ? Types.nullable(leaf) : leaf)
        : Optional.empty();
  }

  /** Appends a value as one of a type. Returns false if the type does not hold it. */
  private boolean convert(BinaryValue given, ValueType to, ByteWriter out) {
    BinaryValue value = given.unwrapped(types).orElse(null);
    if (value == null) {
      out.bytes(to.defaultValue());
      return to.type().holdsNull() || options.is(Flag.NULL_AS_DEFAULT);
    }
    if (value.type.equals(to)) {
      value.copyTo(out);
      return true;
    }
    DataType from = value.type.type().bare();
    DataType wanted = to.type().bare();
    if (to.layout() == Layout.NULLABLE) {
      return convert(value, to.child(0), out.u8(0));
    }
    if (to.layout() == Layout.DYNAMIC && (value.dynamic || isKept(from))) {
      out.bytes(value.withType());
      return true;
    }
    if (to.layout() == Layout.JSON && isObject(from)) {
      DocumentConverter inner =
          nested.computeIfAbsent(
              to, any -> new DocumentConverter((JsonType) wanted, options, texts, keepsTypes));
      ByteWriter paths = new ByteWriter();
      inner.addPaths(value);
      inner.finish(paths);
      rowBinary(to, paths, out);
      return true;
    }
    if (haveSameShape(from, wanted)) {
      return convertElements(value, to, out);
    }
    if (from == PlainType.FLOAT64 && wanted == PlainType.FLOAT32) {
      double number = Double.longBitsToDouble(Memory.getLong(value.bytes, value.from));
      out.u32(Float.floatToRawIntBits((float) number));
      return true;
    }
    if (inUtc(from).equals(inUtc(wanted))) {
      value.copyTo(out);
      return true;
    }
    return texts.convert(value, to, out);
  }

  private boolean isKept(DataType own) {
    return keepsTypes && (own == PlainType.STRING || own == PlainType.FLOAT64);
  }

  private static boolean haveSameShape(DataType from, DataType to) {
    if (from instanceof TupleType one && to instanceof TupleType other) {
      return names(one).equals(names(other));
    }
    return from.isArray() && to.isArray() || from.isMap() && to.isMap();
  }

  private static List<Optional<String>> names(TupleType tuple) {
    return tuple.elements().stream().map(element -> element.name()).toList();
  }

  private boolean convertElements(BinaryValue value, ValueType to, ByteWriter out) {
    List<BinaryValue> elements = value.elements(types);
    boolean list = to.layout() == Layout.LIST;
    if (list) {
      out.varUInt(elements.size());
    }
    for (int i = 0; i < elements.size(); i++) {
      if (!convert(elements.get(i), to.child(list ? 0 : i), out)) {
        return false;
      }
    }
    return true;
  }

  private static DataType inUtc(DataType type) {
    return Types.inZone(type, "UTC");
  }
}
