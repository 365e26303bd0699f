package io.coppice.expression.function.array;

import io.coppice.expression.call.Call;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.VariantTypes;
import java.util.List;
import java.util.stream.IntStream;

/** The common type of elements, in which a constant UInt64 that fits counts as Int64. Stateless. */
final class SignedConstants {
  private SignedConstants() {}

  /** As {@link VariantTypes#common}, so that {@code [-1, 5000000000]} needs no Int128. */
  static DataType common(List<DataType> types, Call call) {
    DataType common = VariantTypes.common(types, call);
    return common.contains(PlainType.INT128::equals)
            && types.stream().noneMatch(type -> type.contains(PlainType.INT128::equals))
        ? VariantTypes.common(types.stream().map(type -> signed(type, call)).toList(), call)
        : common;
  }

  private static DataType signed(DataType type, Call call) {
    boolean fits =
        call.arguments().stream()
            .filter(argument -> argument.type().equals(type))
            .allMatch(
                argument -> argument.constant().filter(value -> fits(value, type)).isPresent());
    return fits ? signed(type) : type;
  }

  private static DataType signed(DataType type) {
    return type == PlainType.UINT64
        ? PlainType.INT64
        : type.isArray() || type.isTuple() || type instanceof DataType.NullableType
            ? type.withChildren(type.children().stream().map(SignedConstants::signed).toList())
            : type;
  }

  private static boolean fits(Values values, DataType given) {
    DataType type = given.withoutNullable();
    if (type.isArray() && values instanceof Values.Lists lists) {
      return fits(lists.elements, type.children().get(0));
    }
    if (type.isTuple() && values instanceof Values.Tuples tuples) {
      return IntStream.range(0, tuples.elements.size())
          .allMatch(i -> fits(tuples.elements.get(i), type.children().get(i)));
    }
    return type != PlainType.UINT64
        || values instanceof Values.Longs longs
            && IntStream.range(0, longs.size()).allMatch(row -> longs.get(row) >= 0);
  }
}
