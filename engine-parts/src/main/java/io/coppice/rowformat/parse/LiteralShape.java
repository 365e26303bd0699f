package io.coppice.rowformat.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The type that one literal shows, or all elements of an array. Unlike the columns of {@link
 * InferredType}, a place is Nullable only if it has a NULL. Confined to one thread.
 */
final class LiteralShape {
  private static final int MAX_ELEMENTS = 1000;
  private static final List<DataType> SCALARS =
      Arrays.stream(ValueShape.values()).map(shape -> Parser.type(shape.type())).toList();

  private enum Kind {
    UNKNOWN,
    SCALAR,
    ARRAY,
    TUPLE,
    MAP,
    OBJECT,
    MIXED
  }

  private Kind kind;
  private boolean nullable;
  private ValueShape scalar;

  /** The element of an array, the key and value of a map, or the elements of a tuple. */
  private final List<LiteralShape> parts = new ArrayList<>();

  private final Map<String, LiteralShape> members = new TreeMap<>(ByteText::compare);

  private LiteralShape(Kind kind) {
    this.kind = kind;
  }

  static LiteralShape ofNull() {
    LiteralShape shape = new LiteralShape(Kind.UNKNOWN);
    shape.nullable = true;
    return shape;
  }

  static LiteralShape of(ValueShape scalar) {
    LiteralShape shape = new LiteralShape(Kind.SCALAR);
    shape.scalar = scalar;
    return shape;
  }

  /** An empty container that begins with a bracket. */
  static LiteralShape ofContainer(int bracket, boolean json) {
    Kind kind =
        bracket == '[' ? Kind.ARRAY : bracket == '(' ? Kind.TUPLE : json ? Kind.OBJECT : Kind.MAP;
    LiteralShape shape = new LiteralShape(kind);
    for (int i = kind == Kind.ARRAY ? 1 : kind == Kind.MAP ? 2 : 0; i > 0; i--) {
      shape.parts.add(new LiteralShape(Kind.UNKNOWN));
    }
    return shape;
  }

  boolean isNumberOrBool() {
    return kind == Kind.SCALAR && scalar.compareTo(ValueShape.FLOAT) <= 0;
  }

  void addElement(LiteralShape element) {
    if (kind == Kind.TUPLE) {
      parts.add(element);
    } else {
      parts.set(0, parts.get(0).with(element));
    }
  }

  void addEntry(LiteralShape key, LiteralShape value) {
    parts.set(0, parts.get(0).with(key));
    parts.set(1, parts.get(1).with(value));
  }

  void addMember(String name, LiteralShape value) {
    if (members.put(name, value) != null) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the name '%s' appears twice in one object of the input; remove one of the two",
          name);
    }
  }

  /** The shape of the values of both, which may be either of them changed. */
  private LiteralShape with(LiteralShape other) {
    if (kind == Kind.UNKNOWN || other.kind == Kind.UNKNOWN) {
      LiteralShape known = kind == Kind.UNKNOWN ? other : this;
      known.nullable = nullable || other.nullable;
      return known;
    }
    nullable |= other.nullable;
    if (kind != other.kind || parts.size() != other.parts.size()) {
      kind = Kind.MIXED;
    } else if (kind == Kind.SCALAR) {
      boolean numbers = isNumberOrBool() || other.isNumberOrBool();
      scalar = scalar.with(other.scalar);
      kind =
          numbers && (!isNumberOrBool() || scalar == ValueShape.WIDE_INTEGER) ? Kind.MIXED : kind;
    } else if (kind == Kind.OBJECT && members.size() <= MAX_ELEMENTS) {
      members.forEach((name, member) -> member.nullable |= !other.members.containsKey(name));
      other.members.forEach(
          (name, member) -> members.put(name, members.getOrDefault(name, ofNull()).with(member)));
    }
    for (int i = 0; kind != Kind.MIXED && i < parts.size(); i++) {
      parts.set(i, parts.get(i).with(other.parts.get(i)));
    }
    return this;
  }

  /**
   * The type; empty if the values have none in common. In JSON, such elements of an array are
   * Dynamic, and what shows no type is a String.
   */
  Optional<DataType> type(boolean json) {
    Optional<DataType> type =
        switch (kind) {
          case UNKNOWN -> json ? Optional.of(PlainType.STRING) : Optional.empty();
          case SCALAR -> Optional.of(SCALARS.get(scalar.ordinal()));
          case MIXED -> Optional.empty();
          case ARRAY ->
              parts
                  .get(0)
                  .type(json)
                  .or(() -> json ? Optional.of(new DynamicType()) : Optional.empty())
                  .map(ArrayType::new);
          case MAP ->
              parts
                  .get(0)
                  .type(json)
                  .filter(key -> !key.nullable())
                  .flatMap(key -> parts.get(1).type(json).map(value -> new MapType(key, value)));
          case TUPLE -> tuple(parts, List.of(), json);
          case OBJECT ->
              members.isEmpty()
                      || members.size() > MAX_ELEMENTS
                      || members.containsKey("")
                      || members.containsKey("null")
                  ? Optional.of(PlainType.STRING)
                  : tuple(List.copyOf(members.values()), List.copyOf(members.keySet()), json);
        };
    // A container has no NULL, so beside one it has no common type.
    return nullable ? type.filter(t -> !t.isContainer()).map(NullableType::new) : type;
  }

  private static Optional<DataType> tuple(
      List<LiteralShape> all, List<String> names, boolean json) {
    List<Element> elements = new ArrayList<>();
    for (LiteralShape shape : all) {
      Optional<DataType> type = shape.type(json);
      if (type.isEmpty() || all.size() > MAX_ELEMENTS) {
        return Optional.empty();
      }
      Optional<String> name =
          names.isEmpty() ? Optional.empty() : Optional.of(names.get(elements.size()));
      elements.add(new Element(name, type.get()));
    }
    return elements.isEmpty() ? Optional.empty() : Optional.of(new TupleType(elements));
  }
}
