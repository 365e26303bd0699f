package io.coppice.expression.json;

import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;

/**
 * The shape of a JSON value, packed into an int: how many arrays lie around its innermost values,
 * and a bit for each kind of those. The type of an array follows from it. Stateless.
 */
final class JsonArrayShape {
  static final int NULL = 1;
  static final int BOOL = 1 << 1;
  static final int NATURAL = 1 << 2;
  static final int NEGATIVE = 1 << 3;
  static final int UNSIGNED = 1 << 4;
  static final int FLOAT = 1 << 5;

  /** Beside the kind of an integer that a Float64 does not hold. */
  static final int LONG = 1 << 6;

  static final int DATE = 1 << 7;

  /** Beside DATE, if a DateTime does not hold it. */
  static final int EDGE = 1 << 8;

  static final int TIME = 1 << 9;
  static final int FINE_TIME = 1 << 10;
  static final int STRING = 1 << 11;
  static final int OBJECT = 1 << 12;

  /** Values without a common type. */
  static final int MIXED = 1 << 13;

  /** Beside the kind of a number in quotes, where the settings make it a number. */
  static final int QUOTED = 1 << 14;

  /** One more array around the values. */
  static final int LEVEL = 1 << 16;

  private static final int KINDS = LEVEL - 1;
  private static final int INTEGERS = NATURAL | NEGATIVE | UNSIGNED;
  private static final int TIMES = DATE | EDGE | TIME | FINE_TIME;

  /**
   * The types of innermost values, in the order in which 26.7 tries them, except for JSON in
   * arrays.
   */
  enum Leaf {
    BOOL(PlainType.BOOL, JsonArrayShape.BOOL),
    INT64(PlainType.INT64, NATURAL | NEGATIVE | LONG),
    UINT64(PlainType.UINT64, NATURAL | UNSIGNED | LONG),
    FLOAT64(PlainType.FLOAT64, INTEGERS | FLOAT),
    DATE(PlainType.DATE, JsonArrayShape.DATE | EDGE),
    DATE_TIME(Parser.type("DateTime"), JsonArrayShape.DATE | TIME),
    DATE_TIME64(Parser.type("DateTime64(9)"), TIMES),
    STRING(PlainType.STRING, TIMES | JsonArrayShape.STRING),
    JSON(null, OBJECT),
    NULLABLE_JSON(null, OBJECT),
    DYNAMIC(null, KINDS);

    /** Null where it depends on the limits of the enclosing type. */
    @SuppressWarnings("ImmutableEnumChecker") // a type does not change
    final DataType type;

    private final int kinds;

    Leaf(DataType type, int kinds) {
      this.type = type;
      this.kinds = kinds;
    }

    /** Whether values of these kinds are of this type as they are. */
    boolean holds(int shape) {
      return (shape & KINDS & ~kinds & ~QUOTED & ~(this == JSON ? 0 : NULL)) == 0;
    }
  }

  private static final Leaf[] LEAVES = Leaf.values();

  private JsonArrayShape() {}

  static int levels(int shape) {
    return shape >>> 16;
  }

  private static boolean isBlank(int shape) {
    return (shape & KINDS & ~NULL) == 0;
  }

  /** The type of the innermost values. */
  static Leaf leaf(int shape) {
    if (isBlank(shape)
        || (shape & (QUOTED | STRING)) == (QUOTED | STRING) && (shape & (OBJECT | MIXED)) == 0) {
      return Leaf.STRING;
    }
    // Beside numbers or strings, truth values become such.
    boolean withOthers = (shape & (INTEGERS | FLOAT | STRING | TIMES)) != 0;
    int kinds = withOthers ? shape & ~BOOL : shape;
    kinds |= (shape & BOOL) != 0 && (shape & TIMES) != 0 ? STRING : 0;
    for (Leaf leaf : LEAVES) {
      if (leaf.holds(kinds) && (leaf != Leaf.FLOAT64 || (kinds & FLOAT) != 0)) {
        return leaf;
      }
    }
    throw new AssertionError(shape);
  }

  /** Whether an array of this shape is one of so many levels and this type, as it is. */
  static boolean fits(int shape, int levels, Leaf leaf) {
    if (levels(shape) < levels) {
      return isBlank(shape);
    }
    return levels(shape) == levels ? leaf.holds(shape) : leaf == Leaf.DYNAMIC;
  }

  /** The shape that the elements of an array have with one more. */
  static int with(int elements, int other) {
    if (levels(elements) > levels(other)) {
      return with(other, elements);
    }
    if (levels(elements) == levels(other)) {
      return elements | other & KINDS;
    }
    return isBlank(elements) ? other : elements | MIXED;
  }

  /**
   * The shape of an array.
   *
   * @param anyMixed whether one of the elements is an array of values without a common type
   */
  static int around(int elements, boolean anyMixed) {
    if (leaf(elements) != Leaf.DYNAMIC) {
      return elements + LEVEL;
    }
    return (anyMixed ? elements + LEVEL : LEVEL) | MIXED;
  }
}
