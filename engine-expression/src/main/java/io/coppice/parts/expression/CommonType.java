package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;

/**
 * The type in which the values of two types are compared. Neither side is wrapped, clamped or cut
 * on its way there, at any depth. Internal; immutable.
 *
 * @param left what the left side is converted to first: a date beside a time becomes the start of
 *     its day in the zone of that time
 * @param right the same for the right side
 * @param type what both are converted to then
 */
public record CommonType(DataType left, DataType right, DataType type) {
  /** From this scale on, 64 bits of ticks do not reach the year 9999. */
  private static final int SHORT_RANGE_SCALE = 8;

  /** That of two types; empty if they have none. */
  public static Optional<CommonType> find(DataType left, DataType right) {
    try {
      return Optional.of(of(left, right, (a, b) -> Types.common(List.of(a, b), "a comparison")));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  /**
   * That of two types.
   *
   * @param otherwise gives the common type of two different types that are not both times, or
   *     throws
   */
  static CommonType of(DataType left, DataType right, BinaryOperator<DataType> otherwise) {
    DataType a = Types.bare(left);
    DataType b = Types.bare(right);
    CommonType inner = ofValues(Types.notNull(a), Types.notNull(b), otherwise);
    return new CommonType(
        a instanceof NullableType ? Types.nullable(inner.left) : inner.left,
        b instanceof NullableType ? Types.nullable(inner.right) : inner.right,
        a instanceof NullableType || b instanceof NullableType
            ? Types.nullable(inner.type)
            : inner.type);
  }

  private static CommonType ofValues(DataType a, DataType b, BinaryOperator<DataType> otherwise) {
    if (a.equals(b) || a == PlainType.NOTHING || b == PlainType.NOTHING) {
      return new CommonType(a, b, a == PlainType.NOTHING ? b : a);
    }
    if (a instanceof ArrayType x && b instanceof ArrayType y) {
      CommonType element = of(x.element(), y.element(), otherwise);
      return new CommonType(
          new ArrayType(element.left), new ArrayType(element.right), new ArrayType(element.type));
    }
    if (a instanceof MapType x && b instanceof MapType y) {
      CommonType key = of(x.key(), y.key(), otherwise);
      CommonType value = of(x.value(), y.value(), otherwise);
      return new CommonType(
          new MapType(key.left, value.left),
          new MapType(key.right, value.right),
          new MapType(key.type, value.type));
    }
    if (a instanceof TupleType x
        && b instanceof TupleType y
        && x.elements().size() == y.elements().size()) {
      List<CommonType> all =
          IntStream.range(0, x.elements().size())
              .mapToObj(i -> of(x.elements().get(i).type(), y.elements().get(i).type(), otherwise))
              .toList();
      return new CommonType(
          Types.tupleOf(all.stream().map(CommonType::left).toList()),
          Types.tupleOf(all.stream().map(CommonType::right).toList()),
          Types.tupleOf(all.stream().map(CommonType::type).toList()));
    }
    if (Types.dateLike(a) && Types.dateLike(b)) {
      return ofTimes(a, b);
    }
    // As a Bool, 2 would equal true.
    return new CommonType(
        a,
        b,
        otherwise.apply(
            a == PlainType.BOOL ? PlainType.UINT8 : a, b == PlainType.BOOL ? PlainType.UINT8 : b));
  }

  private static CommonType ofTimes(DataType a, DataType b) {
    DataType common = TimeComparison.common(a, b);
    if (Types.scale(common) < SHORT_RANGE_SCALE || Types.scale(a) == Types.scale(b)) {
      return new CommonType(a, b, common);
    }
    DataType midnight = new DateTime64Type(0, Types.zone(common));
    return new CommonType(
        a instanceof DateTime64Type ? a : midnight,
        b instanceof DateTime64Type ? b : midnight,
        new DecimalType(38, Types.scale(common)));
  }

  /** Values of the left side, which have the type {@code from}, in the common type. */
  Values ofLeft(Values values, DataType from, Function.Call call) {
    return converted(values, from, left, call);
  }

  /** The same for the right side. */
  Values ofRight(Values values, DataType from, Function.Call call) {
    return converted(values, from, right, call);
  }

  private Values converted(Values values, DataType from, DataType first, Function.Call call) {
    return Conversions.convert(
        Conversions.convert(values, from, first, call, values.size()),
        first,
        type,
        call,
        values.size());
  }
}
