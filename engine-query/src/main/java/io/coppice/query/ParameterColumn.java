package io.coppice.query;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One type for all values that a parameter has in a batch.
 *
 * @param widened whether it has more digits behind the point than some of them
 */
record ParameterColumn(DataType type, boolean widened) {
  private static final int MAX_DIGITS = 38;

  /**
   * The column for the constants that stand for a parameter. Empty if they are of different kinds,
   * or are containers.
   */
  static Optional<ParameterColumn> of(Stream<Expression> constants) {
    Optional<ParameterColumn> all = Optional.empty();
    boolean hasNull = false;
    Map<String, DataType> parsed = new HashMap<>();
    for (Iterator<Expression> each = constants.iterator(); each.hasNext(); ) {
      Expression constant = each.next();
      if (constant instanceof Literal.NullLiteral) {
        hasNull = true;
        continue;
      }
      Optional<DataType> type = typeOf(constant, parsed);
      all =
          all.isEmpty()
              ? type.map(first -> new ParameterColumn(first, false))
              : type.flatMap(all.get()::with);
      if (all.isEmpty()) {
        return all;
      }
    }
    return hasNull
        ? all.map(one -> new ParameterColumn(new DataType.NullableType(one.type), one.widened))
        : all;
  }

  private static Optional<DataType> typeOf(Expression constant, Map<String, DataType> parsed) {
    if (constant instanceof Literal.IntegerLiteral number) {
      int bits = number.value().bitLength();
      return Optional.<DataType>of(bits < Integer.SIZE ? PlainType.INT32 : PlainType.INT64)
          .filter(any -> bits < Long.SIZE);
    } else if (constant instanceof Literal.FloatLiteral) {
      return Optional.of(PlainType.FLOAT64);
    } else if (constant instanceof Literal.BoolLiteral) {
      return Optional.of(PlainType.BOOL);
    } else if (constant instanceof Literal.StringLiteral) {
      return Optional.of(PlainType.STRING);
    }
    return constant instanceof FunctionCall cast
            && cast.name().equals("CAST")
            && cast.arguments().get(1) instanceof Literal.StringLiteral name
        ? Optional.of(parsed.computeIfAbsent(name.value(), Parser::type))
            .filter(type -> type.canBecomeNullable() && !type.isContainer() && !type.nullable())
        : Optional.empty();
  }

  private Optional<ParameterColumn> with(DataType other) {
    if (type.equals(other)) {
      return Optional.of(this);
    }
    Set<DataType> both = Set.of(type, other);
    int scale = Math.max(type.scale(), other.scale());
    DataType common = null;
    if (both.equals(Set.of(PlainType.INT32, PlainType.INT64))) {
      common = PlainType.INT64;
    } else if (type.isDateOrDate32() && other.isDateOrDate32()) {
      common = PlainType.DATE32;
    } else if (type.isInstant() && other.isInstant() && type.zone().equals(other.zone())) {
      common = new DataType.DateTime64Type(scale, type.zone());
    } else if (type.isTimeOrTime64() && other.isTimeOrTime64()) {
      common = new DataType.Time64Type(scale);
    } else if (type instanceof DataType.DecimalType a
        && other instanceof DataType.DecimalType b
        && Math.max(a.precision(), b.precision()) <= MAX_DIGITS) {
      common = new DataType.DecimalType(Math.max(a.precision(), b.precision()), scale);
    }
    return Optional.ofNullable(common)
        .map(wide -> new ParameterColumn(wide, widened || type.scale() != other.scale()));
  }
}
