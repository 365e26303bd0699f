package io.coppice.query.values;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;

/** The containers that a scalar is put into. */
enum Shape {
  BARE("%s", "%s", "%s"),
  NULLABLE("Nullable(%s)", "%s", "%s"),
  LOW_CARDINALITY("LowCardinality(%s)", "%s", "%s"),
  LOW_CARDINALITY_NULLABLE("LowCardinality(Nullable(%s))", "%s", "%s"),
  ARRAY("Array(%s)", "[%s]", "%s[1]"),
  ARRAY_OF_NULLABLE("Array(Nullable(%s))", "[%s, NULL]", "%s[1]"),
  TUPLE("Tuple(%s, String)", "(%s, 'x')", "tupleElement(%s, 1)"),
  TUPLE_OF_NULLABLE("Tuple(UInt8, Nullable(%s))", "(7, %s)", "tupleElement(%s, 2)"),
  MAP_VALUE("Map(String, %s)", "map('k', %s)", "mapValues(%s)[1]"),
  MAP_KEY("Map(%s, UInt8)", "map(%s, 7)", "mapKeys(%s)[1]"),
  NESTED("Array(Tuple(UInt8, Array(%s)))", "[(7, [%s])]", "tupleElement(%s[1], 2)[1]");

  private final String type;
  private final String around;
  private final String inside;

  Shape(String type, String around, String inside) {
    this.type = type;
    this.around = around;
    this.inside = inside;
  }

  String type(Scalar scalar) {
    return type.formatted(scalar);
  }

  /** An expression of the container, given one of the scalar. */
  String around(String scalar) {
    return around.formatted(scalar);
  }

  /** An expression of the scalar, given one of the container. */
  String inside(String container) {
    return inside.formatted(container);
  }

  /** Whether the column is a scalar itself. */
  boolean scalar() {
    return around.equals("%s");
  }

  /** Whether values are compared as in a sort, where NaN equals NaN and is the greatest. */
  boolean comparedAsSorted() {
    return !scalar() && this != TUPLE && this != TUPLE_OF_NULLABLE;
  }

  /** Whether a NULL in place of the scalar equals nothing. */
  boolean takesNull() {
    return this == NULLABLE || this == LOW_CARDINALITY_NULLABLE || this == TUPLE_OF_NULLABLE;
  }

  /** Whether there is such a type. */
  boolean holds(Scalar scalar) {
    DataType inner = scalar.type();
    return (this != LOW_CARDINALITY && this != LOW_CARDINALITY_NULLABLE)
        || (inner instanceof PlainType && inner != PlainType.TIME)
        || inner instanceof DataType.FixedStringType
        || inner instanceof DataType.DateTimeType;
  }
}
