package io.coppice.query.values;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.values.Scalar.Kind;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;

/** What the manual says of two values, computed exactly and without the product's conversions. */
final class Oracle {
  /** The order of NaN and any value. */
  static final int UNORDERED = 2;

  private Oracle() {}

  /** -1, 0, 1 or {@link #UNORDERED}; empty where the manual gives the two types no order. */
  static OptionalInt order(Scalar a, Value x, Scalar b, Value y, Shape shape) {
    if (!a.relatedTo(b) || a.kind() == Kind.ENUM && !a.equals(b)) {
      return OptionalInt.empty();
    }
    if (x.isNaN() || y.isNaN()) {
      return OptionalInt.of(
          shape.comparedAsSorted() ? Boolean.compare(x.isNaN(), y.isNaN()) : UNORDERED);
    }
    if (x.text() != null) {
      // A FixedString is filled up with zero bytes. Inside arrays and maps it loses them instead.
      boolean fixed = !a.equals(b);
      boolean first = fixed && (a.type() != PlainType.STRING || !shape.comparedAsSorted());
      boolean second = fixed && (b.type() != PlainType.STRING || !shape.comparedAsSorted());
      return OptionalInt.of(
          Integer.signum(
              (first ? trimmed(x) : x.text()).compareTo(second ? trimmed(y) : y.text())));
    }
    if (x.number() == null || y.number() == null) {
      return OptionalInt.of(
          Double.compare(
              x.number() == null ? x.floating() : 0, y.number() == null ? y.floating() : 0));
    }
    if (decimalBesideFloat(a, b)) {
      // They are compared as Float64, which a long decimal reaches only roughly.
      double left = x.number().doubleValue();
      double right = y.number().doubleValue();
      boolean rough =
          (a.kind() == Kind.DECIMAL ? x : y).number().setScale(a.scale() + b.scale()).precision()
              > 15;
      return rough && Math.abs(left - right) <= 4 * Math.ulp(left)
          ? OptionalInt.empty()
          : OptionalInt.of(Double.compare(left, right));
    }
    return OptionalInt.of(seconds(a, x, b).compareTo(seconds(b, y, a)));
  }

  static boolean decimalBesideFloat(Scalar a, Scalar b) {
    return (a.kind() == Kind.DECIMAL && b.kind() == Kind.FLOAT)
        || (a.kind() == Kind.FLOAT && b.kind() == Kind.DECIMAL);
  }

  private static String trimmed(Value value) {
    return value.text().replaceFirst("\0+\\z", "");
  }

  /** A date beside a time is the start of its day in the zone of that time. */
  private static BigDecimal seconds(Scalar type, Value value, Scalar other) {
    return type.kind() == Kind.DAY && other.kind() == Kind.INSTANT
        ? other.startOf(value.number())
        : value.number();
  }

  /**
   * What may become of a value that is stored.
   *
   * @param right the values that may be stored
   * @param must whether it must be stored; else it may be refused
   * @param unchanged whether the type holds the value as it is, so that CAST gives the same
   */
  record Stored(Predicate<Value> right, boolean must, boolean unchanged) {
    static final Stored REFUSED = new Stored(value -> false, false, false);

    static Stored as(Value value, boolean unchanged) {
      return new Stored(value::equals, true, unchanged);
    }
  }

  /** Empty where the manual does not say what one type means as the other. */
  static Optional<Stored> stored(Scalar from, Value value, Scalar to) {
    if (from.equals(to)) {
      return Optional.of(Stored.as(value, true));
    }
    if (from.kind() == Kind.TEXT && to.kind() == Kind.TEXT) {
      int room = to.type().widthBytes() - value.text().length();
      return Optional.of(
          to.type() == PlainType.STRING
              ? Stored.as(Value.of(trimmed(value)), true)
              : room < 0
                  ? Stored.REFUSED
                  : Stored.as(Value.of(value.text() + "\0".repeat(room)), true));
    }
    if (value.text() != null || to.kind() == Kind.TEXT || to.kind() == Kind.ID) {
      return Optional.empty();
    }
    if (to.type() == PlainType.BOOL) {
      return Optional.of(
              Stored.as(
                  Value.of(
                      value.number() != null && value.number().signum() == 0
                          ? BigDecimal.ZERO
                          : BigDecimal.ONE),
                  false))
          .filter(any -> from.kind().number());
    }
    if (to.kind() == Kind.FLOAT) {
      return Optional.of(asFloat(value, to));
    }
    if (value.number() == null) {
      return Optional.of(Stored.REFUSED);
    }
    if (from.kind() == Kind.INTEGER && to.kind() == Kind.INTEGER) {
      return Optional.of(Stored.as(to.narrowed(value.number()), to.inRange(value.number())));
    }
    if (to.kind() == Kind.ENUM) {
      return Optional.of(asEnum(from, value, to));
    }
    BigDecimal number = from.kind() == Kind.FLOAT ? printed(from, value) : seconds(from, value, to);
    if (to.kind() == Kind.SPAN && from.kind() == Kind.INSTANT) {
      number = from.timeOfDay(number);
    } else if (to.kind() == Kind.DAY && from.kind() == Kind.INSTANT) {
      number = from.dayOf(number);
    } else if (to.kind() == Kind.DAY
        && from.kind().number()
        && number.compareTo(to.max().add(BigDecimal.ONE)) >= 0
        && number.doubleValue() < 1e12) {
      // Such a number counts seconds, as far as DateTime reaches.
      Stored day = counted(to.dayOf(number), to);
      return Optional.of(new Stored(day.right(), number.doubleValue() < 0xffffffffL, false));
    }
    Stored stored = counted(number, to);
    if (from.kind().time() && to.kind().time() && value.number().signum() == 0 && !stored.must()) {
      return Optional.of(Stored.as(value, false)); // the default value stays the default value
    }
    // CAST multiplies a float by the decimal's power of ten, and clamps to the start of a type's
    // last second.
    boolean alike =
        !decimalBesideFloat(from, to)
            && (from.kind() != Kind.FLOAT
                || number.compareTo(to.max().subtract(BigDecimal.ONE)) < 0);
    return Optional.of(new Stored(stored.right(), stored.must(), stored.unchanged() && alike));
  }

  /** Only a fraction of the last digit is lost. */
  private static Stored counted(BigDecimal number, Scalar to) {
    Value down = Value.of(number.setScale(to.scale(), RoundingMode.FLOOR));
    Value cut = Value.of(number.setScale(to.scale(), RoundingMode.DOWN));
    return new Stored(
        value -> value.equals(down) || value.equals(cut),
        to.inRange(down.number()) && to.inRange(cut.number()),
        to.inRange(number) && cut.number().compareTo(number) == 0);
  }

  /** The fewest digits that read back as a float with a fraction. */
  private static BigDecimal printed(Scalar type, Value value) {
    for (int digits = 1; value.number().scale() > 0; digits++) {
      for (RoundingMode mode : new RoundingMode[] {RoundingMode.HALF_EVEN, RoundingMode.UP}) {
        BigDecimal near = value.number().round(new MathContext(digits, mode));
        if ((type.type() == PlainType.FLOAT64 ? near.doubleValue() : near.floatValue())
            == value.floating()) {
          return near;
        }
      }
    }
    return value.number();
  }

  private static Stored asFloat(Value value, Scalar to) {
    if (value.number() == null || value.isNegativeZero()) {
      return Stored.as(value, true);
    }
    double number = value.number().doubleValue();
    if (to.rounded(number).number() == null) {
      return Stored.REFUSED;
    }
    double step =
        to.type() == PlainType.FLOAT64
            ? 4 * Math.ulp(number)
            : Math.ulp((float) number) * (to.type() == PlainType.BFLOAT16 ? 65_536.0 : 1.0);
    return new Stored(made -> Math.abs(made.floating() - number) <= step, true, true);
  }

  private static Stored asEnum(Scalar from, Value value, Scalar to) {
    Optional<String> name =
        from.kind() != Kind.ENUM
            ? Optional.empty()
            : from.entries().stream()
                .filter(entry -> entry.value() == value.number().intValue())
                .map(DataType.EnumType.Entry::name)
                .findFirst();
    return to.entries().stream()
        .filter(entry -> name.equals(Optional.of(entry.name())))
        .findFirst()
        .or(
            () ->
                to.entries().stream()
                    .filter(
                        entry ->
                            value
                                    .number()
                                    .setScale(0, RoundingMode.DOWN)
                                    .compareTo(BigDecimal.valueOf(entry.value()))
                                == 0)
                    .findFirst())
        .map(entry -> Stored.as(Value.of(BigDecimal.valueOf(entry.value())), false))
        .orElse(Stored.REFUSED);
  }
}
