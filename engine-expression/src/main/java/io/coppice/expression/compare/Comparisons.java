package io.coppice.expression.compare;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueOrdering;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;

/** The order of values of one type, as ClickHouse sorts them; NULL and NaN last. */
public final class Comparisons {
  private Comparisons() {}

  /** -1, 0 or 1: other numbers mean other things to callers. */
  public static int compare(Values a, int i, Values b, int j, DataType type) {
    return compare(a, i, b, j, type, 1);
  }

  /**
   * Compares two values, with a choice of where NULL and NaN lie, at any depth.
   *
   * @param missing 1 if they are greater than all other values, -1 if they are less
   */
  public static int compare(Values a, int i, Values b, int j, DataType type, int missing) {
    boolean na = a.isNull(i);
    boolean nb = b.isNull(j);
    if (na || nb) {
      return na == nb ? 0 : na ? missing : -missing;
    }

    if (a instanceof Values.Longs x && b instanceof Values.Longs y) {
      long left = x.buffer().get(i);
      long right = y.buffer().get(j);
      return (left ^ right) < 0 && is(type, PlainType.UINT64)
          ? Long.compareUnsigned(left, right)
          : Long.compare(left, right);
    }
    if (a instanceof Values.Doubles x && b instanceof Values.Doubles y) {
      double left = x.buffer().getDouble(i);
      double right = y.buffer().getDouble(j);
      int order = left == right ? 0 : Double.compare(left, right);
      return Double.isNaN(left) || Double.isNaN(right) ? missing * order : order;
    }
    if (a instanceof Values.Bigs x && b instanceof Values.Bigs y) {
      return compareBigs(x, i, y, j, type);
    }
    if (a instanceof Values.Strings x && b instanceof Values.Strings y) {
      if (!(type instanceof PlainType) && type.bare().isSemiStructured()) {
        return Integer.signum(
            new ValueOrdering()
                .signs(missing, missing)
                .compare(
                    ValueType.of(type.bare()),
                    x.bytes,
                    x.from(i),
                    x.to(i),
                    y.bytes,
                    y.from(j),
                    y.to(j)));
      }
      if (x.length(i) == 16 && is(type, PlainType.UUID)) {
        return compareUuids(x, i, y, j);
      }
      return Integer.signum(
          ComparisonLoops.compare(x.bytes, x.from(i), x.to(i), y.bytes, y.from(j), y.to(j)));
    }
    if (a instanceof Values.Tuples x && b instanceof Values.Tuples y) {
      TupleType tuple = (TupleType) type.bare();
      for (int k = 0; k < tuple.elements().size(); k++) {
        int order =
            compare(
                x.elements.get(k),
                x.at(i),
                y.elements.get(k),
                y.at(j),
                tuple.elements().get(k).type(),
                missing);
        if (order != 0) {
          return order;
        }
      }
      return 0;
    }
    if (a instanceof Values.Lists x && b instanceof Values.Lists y) {
      DataType element = LeafTypes.element(type.bare());
      int ia = x.offsets[x.at(i)];
      int ib = y.offsets[y.at(j)];
      int ea = x.offsets[x.at(i) + 1];
      int eb = y.offsets[y.at(j) + 1];
      while (ia < ea && ib < eb) {
        int order = compare(x.elements, ia++, y.elements, ib++, element, missing);
        if (order != 0) {
          return order;
        }
      }
      return Integer.compare(ea - ia, eb - ib);
    }
    return 0;
  }

  /** Compares words, so that no objects are made for the other rows. */
  private static int compareBigs(Values.Bigs x, int i, Values.Bigs y, int j, DataType type) {
    if (!x.hasWords() && !y.hasWords()) {
      return x.values()[x.at(i)].compareTo(y.values()[y.at(j)]);
    }
    if (x.hasWords() && y.hasWords() && (x.unsignedBits() | y.unsignedBits()) == 0) {
      int high = Long.compare(x.word(i, 1), y.word(j, 1));
      return high != 0 ? high : Long.compareUnsigned(x.word(i, 0), y.word(j, 0));
    }
    int order = is(type, PlainType.UINT256) ? 0 : Long.compare(x.word(i, 3), y.word(j, 3));
    for (int index = 3; order == 0 && index >= 0; index--) {
      order = Long.compareUnsigned(x.word(i, index), y.word(j, index));
    }
    return order;
  }

  /** Called for single rows, so it unwraps only a type that may need it. */
  private static boolean is(DataType type, PlainType wanted) {
    return (type instanceof PlainType ? type : type.bare()) == wanted;
  }

  /** As numbers of 128 bits, little-endian: the second half of the text first. */
  private static int compareUuids(Values.Strings a, int i, Values.Strings b, int j) {
    for (int k = Long.BYTES; k >= 0; k -= Long.BYTES) {
      int order =
          Long.compareUnsigned(
              Memory.getLong(a.bytes, a.from(i) + k), Memory.getLong(b.bytes, b.from(j) + k));
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /** Strings where the shorter is filled up with zero bytes, as FixedString wants. */
  static int comparePadded(Values.Strings a, int i, Values.Strings b, int j) {
    int la = a.length(i);
    int lb = b.length(j);
    int fa = a.from(i);
    int fb = b.from(j);
    for (int k = 0; k < Math.max(la, lb); k++) {
      int left = k < la ? a.bytes[fa + k] & 0xff : 0;
      int right = k < lb ? b.bytes[fb + k] & 0xff : 0;
      if (left != right) {
        return left < right ? -1 : 1;
      }
    }
    return 0;
  }

  /** Whether any element is NaN: such a value equals nothing. */
  public static boolean nan(Values values, int row) {
    return values instanceof Values.Doubles doubles
        && Double.isNaN(doubles.values()[doubles.at(row)]);
  }
}
