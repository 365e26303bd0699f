package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.Filter.Operator;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.TableDefinition;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** Turns the filters on one column into expressions whose literals are of the column's type. */
final class ColumnConditions {
  private final Expression column;
  private final DataType declared;
  private final DataType type;
  private final Optional<Ticks> ticks;

  ColumnConditions(TableDefinition table, String name) {
    this.column = Expression.Identifier.of(name);
    this.declared = ScanSpec.column(table, name).type();
    this.type = declared.bare();
    this.ticks = Ticks.of(type);
  }

  Condition isNull(boolean negated) {
    return declared.holdsNull()
        ? Condition.exact(FunctionCall.of(negated ? "isNotNull" : "isNull", column))
        : Condition.exact(negated ? Condition.TRUE : Condition.FALSE);
  }

  /** A comparison that has the same result for all values. */
  private Condition always(boolean result) {
    return result ? isNull(true) : Condition.exact(Condition.FALSE);
  }

  Condition compare(Operator written, Object value, boolean negated) {
    Operator operator = negated ? written.opposite() : written;
    if (floating()) {
      return compareFloats(operator, value, negated);
    }
    if (value instanceof LocalDateTime local && zone().isPresent()) {
      return compareWallClock(operator, local, zone().orElseThrow());
    }
    if (ticks.isPresent()) {
      return infinite(value) ? Condition.UNUSED : compareTicks(operator, measure(value));
    }
    if (type instanceof DataType.EnumType names) {
      byte[] wanted = bytes(value);
      return names(names, name -> operator.holds(Arrays.compareUnsigned(bytes(name), wanted)));
    }
    // ClickHouse orders UUIDs by their second half, unlike their text.
    boolean ordering = operator != Operator.EQUAL && operator != Operator.NOT_EQUAL;
    return literal(value)
        .filter(any -> type != PlainType.UUID || !ordering)
        .map(literal -> call(operator, literal))
        .orElse(Condition.UNUSED);
  }

  private Condition compareTicks(Operator operator, BigDecimal value) {
    Ticks range = ticks.orElseThrow();
    if (!range.inRange(value)) {
      return range.complete() ? always(operator.holds(-value.signum())) : Condition.UNUSED;
    }
    BigInteger below = value.setScale(0, RoundingMode.FLOOR).toBigIntegerExact();
    Expression literal = range.literal().apply(below);
    if (new BigDecimal(below).compareTo(value) == 0) {
      return call(operator, literal);
    }
    return switch (operator) {
      case EQUAL, NOT_EQUAL -> always(operator == Operator.NOT_EQUAL);
      case LESS, AT_MOST -> call(Operator.AT_MOST, literal);
      case GREATER, AT_LEAST -> call(Operator.GREATER, literal);
    };
  }

  /**
   * Query engines disagree about NaN and -0.0: for some NaN is the largest value, and for some the
   * two zeros differ. So every row is kept that passes by any of these rules.
   */
  private Condition compareFloats(Operator operator, Object value, boolean negated) {
    if (!(value instanceof Number number)) {
      throw mismatch(value);
    }
    double real = number.doubleValue();
    boolean rounded =
        Ticks.number(value)
            .filter(n -> !Double.isFinite(real) || n.compareTo(new BigDecimal(real)) != 0)
            .isPresent();
    boolean loose = real == 0 || rounded;
    if (Double.isNaN(real) || (loose && operator == Operator.NOT_EQUAL)) {
      return Condition.UNUSED;
    }
    Operator used =
        switch (operator) {
          case LESS -> loose ? Operator.AT_MOST : operator;
          case GREATER -> loose ? Operator.AT_LEAST : operator;
          case EQUAL, NOT_EQUAL, AT_MOST, AT_LEAST -> operator;
        };
    Expression literal = new Literal.FloatLiteral(real);
    boolean keepsNan =
        used == Operator.GREATER
            || used == Operator.AT_LEAST
            || (negated && used != Operator.EQUAL);
    Expression expression =
        keepsNan
            ? FunctionCall.of("not", call(used.opposite(), literal).expression())
            : call(used, literal).expression();
    return new Condition(expression, Exactness.WIDENED);
  }

  /** Where clocks change, a wall-clock time stands for no instant or for two. */
  private Condition compareWallClock(Operator operator, LocalDateTime value, ZoneId zone) {
    ZoneOffsetTransition change = zone.getRules().getTransition(value);
    if (change == null) {
      Condition condition = compare(operator, value.atZone(zone).toInstant(), false);
      return zone.getRules().isFixedOffset() ? condition : condition.widened();
    }
    Instant one = value.toInstant(change.getOffsetBefore());
    Instant other = value.toInstant(change.getOffsetAfter());
    Condition from = compare(Operator.AT_LEAST, one.isBefore(other) ? one : other, false);
    Condition to = compare(Operator.AT_MOST, one.isBefore(other) ? other : one, false);
    Condition kept =
        switch (operator) {
          case EQUAL -> Condition.joined(true, List.of(from, to));
          case NOT_EQUAL -> Condition.UNUSED;
          case LESS, AT_MOST -> to;
          case GREATER, AT_LEAST -> from;
        };
    return kept.widened();
  }

  Condition in(List<?> values, boolean negated) {
    if (values.isEmpty()) {
      return Condition.exact(negated ? Condition.TRUE : Condition.FALSE);
    }
    if (type instanceof DataType.EnumType names) {
      Set<String> wanted = new HashSet<>();
      values.forEach(value -> wanted.add(ByteText.of(bytes(value))));
      return names(names, name -> wanted.contains(name) != negated);
    }
    // The values that are compared as they are make one set.
    List<Expression> set = new ArrayList<>();
    List<Condition> conditions = new ArrayList<>();
    for (Object value : values) {
      Condition equal = compare(Operator.EQUAL, value, false);
      if (equal.exactness() == Exactness.EXACT && equal.expression() instanceof FunctionCall call) {
        set.add(call.arguments().get(1));
      } else {
        conditions.add(compare(Operator.EQUAL, value, negated));
      }
    }
    if (!set.isEmpty()) {
      conditions.add(inSet(set, negated));
    }
    return Condition.joined(negated, conditions);
  }

  private Condition inSet(List<Expression> set, boolean negated) {
    if (set.size() == 1) {
      return call(negated ? Operator.NOT_EQUAL : Operator.EQUAL, set.get(0));
    }
    Expression tuple = new FunctionCall("tuple", List.of(), set, false);
    Condition in = Condition.exact(FunctionCall.of(negated ? "notIn" : "in", column, tuple));
    return negated ? Condition.joined(true, List.of(isNull(true), in)) : in;
  }

  private Condition names(DataType.EnumType type, Predicate<String> passes) {
    List<Expression> set =
        type.entries().stream()
            .map(DataType.EnumType.Entry::name)
            .filter(passes)
            .<Expression>map(Literal.StringLiteral::new)
            .toList();
    return set.isEmpty() ? always(false) : inSet(set, false);
  }

  Condition like(String pattern, boolean negated) {
    if (type != PlainType.STRING && !type.isEnum()) {
      return Condition.UNUSED;
    }
    Expression text = type == PlainType.STRING ? column : FunctionCall.of("toString", column);
    return Condition.exact(
        FunctionCall.of(negated ? "notLike" : "like", text, new Literal.StringLiteral(pattern)));
  }

  /** Empty if the column's type is not compared here. */
  private Optional<Expression> literal(Object value) {
    if (type.isStringOrFixedString()) {
      byte[] bytes = bytes(value);
      // ClickHouse pads a shorter string before it compares; other engines do not.
      return type == PlainType.STRING || bytes.length == type.widthBytes()
          ? Optional.of(new Literal.StringLiteral(ByteText.of(bytes)))
          : Optional.empty();
    }
    if (type == PlainType.BOOL && value instanceof Boolean flag) {
      return Optional.of(new Literal.BoolLiteral(flag));
    }
    if (type == PlainType.UUID && value instanceof UUID) {
      return Optional.of(Ticks.cast(value.toString(), "UUID"));
    }
    if (type == PlainType.BOOL || type == PlainType.UUID) {
      throw mismatch(value);
    }
    return Optional.empty();
  }

  private Condition call(Operator operator, Expression literal) {
    String function =
        switch (operator) {
          case EQUAL -> "equals";
          case NOT_EQUAL -> "notEquals";
          case LESS -> "less";
          case AT_MOST -> "lessOrEquals";
          case GREATER -> "greater";
          case AT_LEAST -> "greaterOrEquals";
        };
    return Condition.exact(FunctionCall.of(function, column, literal));
  }

  private boolean floating() {
    return type == PlainType.FLOAT32 || type == PlainType.FLOAT64;
  }

  private static boolean infinite(Object value) {
    return value instanceof Number && Ticks.number(value).isEmpty();
  }

  /** The zone of a column of timestamps. */
  private Optional<ZoneId> zone() {
    return type.isInstant() ? Optional.of(ZoneId.of(type.zone().orElse("UTC"))) : Optional.empty();
  }

  private BigDecimal measure(Object value) {
    return ticks.orElseThrow().measure().apply(value).orElseThrow(() -> mismatch(value));
  }

  private byte[] bytes(Object value) {
    if (value instanceof CharSequence text) {
      return ByteText.bytes(text.toString());
    }
    if (value instanceof byte[] bytes) {
      return bytes;
    }
    throw mismatch(value);
  }

  private EngineException mismatch(Object value) {
    return EngineException.of(
        ErrorCode.TYPE_MISMATCH,
        "a filter can't compare column %s of type %s with a %s; give a value of the column's type",
        column.text(),
        declared.text(),
        value.getClass().getSimpleName());
  }
}
