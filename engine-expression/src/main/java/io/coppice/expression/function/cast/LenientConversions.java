package io.coppice.expression.function.cast;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.AccurateConversions;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * toXOrNull, toXOrZero and toXOrDefault: an invalid value gives NULL, the type's default or a given
 * value.
 */
final class LenientConversions {

  private enum Otherwise {
    NULL,
    ZERO
  }

  private LenientConversions() {}

  /** Declares the variants of the conversions to other types than numbers. */
  static void registerOthers(Family family) {
    String day = "'2024-05-17'";
    String time = "'2024-05-17 10:20:30'";
    String uuid = "'00000000-0000-0000-0000-00000000002a'";
    register(family, "toDate", "Text(Date)", day, day, true);
    register(family, "toDate32", "Text(Date)", day, day, true);
    register(family.with(ZONE), "toDateTime", "Text(DateTime)", time, time, true);
    register(
        family.with(ZONE), "toDateTime64", "Text(DateTime64), const 3", time + ", 0", time, true);
    for (String order : List.of("", "US")) {
      register(
          family.with(ZONE),
          "parseDateTimeBestEffort" + order,
          "Text(DateTime)",
          time,
          time,
          false);
      register(
          family.with(ZONE),
          "parseDateTime64BestEffort" + order,
          "Text(DateTime64), const 3",
          time + ", 0",
          time,
          false);
    }
    register(family.with(ZONE), "parseDateTime32BestEffort", "Text(DateTime)", time, time, false);
    register(family, "toTime", "Text(Time)", "'10:20:30'", "'10:20:30'", false);
    register(family, "toTime64", "Text(Time), const 3", "'10:20:30', 1", "'10:20:30.0'", false);
    register(family, "toUUID", "Text(UUID)", uuid, uuid, true);
    register(family, "toIPv4", "Text(IPv4)", "'1.2.3.4'", "'1.2.3.4'", true);
    register(family, "toIPv6", "Text(IPv6)", "'::1'", "'::1'", true);
  }

  /**
   * Declares the variants of the conversion {@code base}.
   *
   * @param arguments of the signature
   * @param valid arguments of an example, which give {@code result}
   */
  static void register(
      Family family,
      String base,
      String arguments,
      String valid,
      String result,
      boolean withDefault) {
    String signature = "(" + arguments + ")";
    String example = "(" + valid + ") => " + result;
    String reads = "As `" + base + "` of a string, but invalid text gives ";
    family.add(
        base + "OrNull" + signature,
        reads + "NULL.",
        base + "OrNull" + example,
        call -> read(call, base, Otherwise.NULL));
    family.add(
        base + "OrZero" + signature,
        reads + "the type's zero.",
        base + "OrZero" + example,
        call -> read(call, base, Otherwise.ZERO));
    if (withDefault) {
      family.add(
          base + "OrDefault" + signature,
          reads + "an optional last argument, or zero. So does NULL.",
          base + "OrDefault" + example,
          call -> orDefault(call, base),
          HANDLES_NULLS,
          EAGER);
    }
  }

  /** The type that the plain function gives, its first argument being text. */
  private static DataType target(Call call, String base, int count) {
    if (base.equals("toDateTime") && count > 1 && call.type(1).isInteger()) {
      throw call.illegalType(1); // it could be meant as a default, or as a precision
    }
    List<Argument> arguments = new ArrayList<>(call.arguments().subList(0, count));
    if (!arguments.isEmpty()) {
      arguments.set(0, new Argument(PlainType.STRING, Optional.empty()));
    }
    return call.resolve(base, arguments).type();
  }

  private static Resolved read(Call call, String base, Otherwise otherwise) {
    if (base.equals("toDate") || base.equals("toDate32")) {
      call.requireCount(1, 1);
    }
    DataType target = target(call, base, call.count());
    DataType from = call.type(0);
    if (!from.isStringOrFixedString()) {
      throw call.illegalType(0);
    }
    DataType result = otherwise == Otherwise.NULL ? new NullableType(target) : target;
    return new Resolved(
        result,
        (args, rows) -> {
          Values read = Conversions.orNull((Values.Strings) args[0], from, target, call);
          return otherwise == Otherwise.NULL ? read : zeros(read, target);
        });
  }

  /** The default in place of NULL; of Date32 the first day there is. */
  private static Values zeros(Values values, DataType type) {
    if (values.nulls() == null) {
      return values;
    }
    Values filled = DefaultValues.inPlaceOfNulls(values, type);
    if (type == PlainType.DATE32 && filled instanceof Values.Longs days) {
      for (int i = 0; i < days.size(); i++) {
        days.values()[i] = values.isNull(i) ? Calendar.MIN_DAY : days.values()[i];
      }
    }
    return filled;
  }

  private static Resolved orDefault(Call call, String base) {
    int most =
        switch (base) {
          case "toDateTime64" -> 3;
          case "toDateTime", "toDecimal32", "toDecimal64", "toDecimal128", "toDecimal256" -> 2;
          default -> 1;
        };
    boolean given = call.count() > most;
    call.requireCount(1, most + 1);
    DataType target = target(call, base, given ? call.count() - 1 : call.count());
    DataType from = call.type(0);
    boolean scalar = from.bare().isNumber() || from.bare().isInstant();
    if (scalar && !target.isNumber() && !target.isDateTime()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "function %s of %s is not supported yet; convert the argument with toString first",
          call.name(),
          from.text());
    }
    AccurateConversions.orNull(DefaultValues.empty(from), from, target, call); // refuses the types
    DataType fallback = given ? call.type(call.count() - 1) : target;
    return new Resolved(
        target,
        (args, rows) -> {
          Values values = args[0];
          Values read =
              values instanceof Values.Nothings
                  ? values
                  : AccurateConversions.orNull(values, from, target, call);
          if (!given) {
            return zeros(read, target);
          }
          Values other = Conversions.convert(args[args.length - 1], fallback, target, call, rows);
          int count = Kernel.rows(args, rows);
          boolean[] keep = new boolean[count];
          for (int i = 0; i < count; i++) {
            keep[i] = !read.isNull(i);
          }
          Values plain =
              read instanceof Values.Nothings ? DefaultValues.of(target) : read.withNulls(null);
          Values chosen = Choices.choose(keep, plain, other, count);
          return Kernel.allConstant(args) ? chosen.asConstant() : chosen;
        });
  }
}
