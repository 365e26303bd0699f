package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The scalar types inside a type, at any depth. Internal; stateless. */
public final class LeafTypes {
  private LeafTypes() {}

  /** The type with each scalar type replaced, and without LowCardinality. */
  public static DataType map(DataType declared, UnaryOperator<DataType> change) {
    DataType type = Types.bare(declared);
    if (type instanceof NullableType nullable) {
      return new NullableType(map(nullable.inner(), change));
    }
    if (type instanceof ArrayType array) {
      return new ArrayType(map(array.element(), change));
    }
    if (type instanceof MapType map) {
      return new MapType(map(map.key(), change), map(map.value(), change));
    }
    if (type instanceof TupleType tuple) {
      return new TupleType(
          tuple.elements().stream()
              .map(e -> new DataType.Element(e.name(), map(e.type(), change)))
              .toList());
    }
    return change.apply(type);
  }

  /** Whether one of the scalar types passes a test. */
  public static boolean any(DataType declared, Predicate<DataType> test) {
    DataType type = Types.notNull(Types.bare(declared));
    return isContainer(type)
        ? inner(type).stream().anyMatch(one -> any(one, test))
        : test.test(type);
  }

  /** Whether a value can be NULL or NaN, or hold one. */
  public static boolean holdsNullOrNaN(DataType declared) {
    DataType type = Types.bare(declared);
    return type instanceof NullableType
        || Types.floating(type)
        || (isContainer(type) && inner(type).stream().anyMatch(LeafTypes::holdsNullOrNaN));
  }

  static boolean isContainer(DataType type) {
    return type instanceof ArrayType || type instanceof MapType || type instanceof TupleType;
  }

  /** The elements of a tuple, or the one type of the elements of an array or a map. */
  static List<DataType> inner(DataType container) {
    if (container instanceof TupleType tuple) {
      return tuple.elements().stream().map(DataType.Element::type).toList();
    }
    return List.of(
        container instanceof MapType map ? Families.pair(map) : ((ArrayType) container).element());
  }
}
