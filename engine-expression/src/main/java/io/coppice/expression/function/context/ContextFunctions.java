package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.CLOCK;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.RANDOM;
import static io.coppice.parts.function.FunctionDeclaration.Trait.RANDOM_ONCE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SERVER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.RandomDraws;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Loops;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;

/**
 * Functions of the clock, of random numbers and of the host. The clock is read once, when the
 * expression is compiled, and gives a constant. Random numbers are drawn for each row. No key may
 * use these functions.
 */
public final class ContextFunctions {

  private ContextFunctions() {}

  /** The expression with the functions that give one value for all replaced by it. */
  public static Expression fixed(Expression expression, Surroundings surroundings) {
    if (expression instanceof Expression.FunctionCall call
        && (Functions.has(call.name(), CLOCK) || Functions.has(call.name(), RANDOM_ONCE))) {
      TypedExpression moment = ExpressionCompiler.of(Map.of()).in(surroundings).compile(expression);
      long value = ((Values.Longs) moment.constantValue().orElseThrow()).values()[0];
      String type = moment.type().text();
      boolean fraction = moment.type().isDateTime64();
      Expression number =
          fraction
              ? seconds(value, ((DateTime64Type) moment.type()).scale())
              : Literal.IntegerLiteral.of(value);
      return Expression.FunctionCall.of("CAST", number, new Literal.StringLiteral(type));
    }
    return ExpressionRewriter.withChildren(expression, child -> fixed(child, surroundings));
  }

  /** Seconds since 1970 with their fraction, as an exact number. */
  private static Expression seconds(long ticks, int scale) {
    String text = new BigDecimal(BigInteger.valueOf(ticks), scale).toPlainString();
    return Expression.FunctionCall.of(
        "toDecimal128", new Literal.StringLiteral(text), Literal.IntegerLiteral.of(scale));
  }

  public static void register(Family family) {
    Family clock = family.with(HANDLES_NULLS, CLOCK);
    clock.add(
        "now() | (const 'Europe/Berlin')",
        "The time at which the statement began, in an optional zone.",
        "now() > toDateTime(0) => 1",
        call -> now(call, false));
    clock.add(
        "now64() | (const 6)",
        "As `now`, as a DateTime64 of an optional precision and zone.",
        "toTypeName(now64()) => 'DateTime64(3)'",
        ContextFunctions::now64);
    clock.add(
        "UTCTimestamp()",
        "As `now`, in UTC.",
        "abs(UTCTimestamp() - now()) < 60 => 1",
        call -> now(call, true));
    clock.add(
        "today()", "The current date.", "today() = toDate(now()) => 1", call -> day(call, 0), ZONE);
    clock.add(
        "yesterday()",
        "The day before the current date.",
        "today() - yesterday() => 1",
        call -> day(call, -1),
        ZONE);
    Family drawing = family.with(HANDLES_NULLS, RANDOM);
    drawing.add(
        "rand()",
        "A random UInt32. An optional argument makes calls distinct.",
        "toTypeName(rand()) => 'UInt32'",
        call -> drawn(call, PlainType.UINT32));
    drawing.add(
        "rand64()",
        "A random UInt64.",
        "toTypeName(rand64()) => 'UInt64'",
        call -> drawn(call, PlainType.UINT64));
    drawing.add(
        "generateUUIDv4()",
        "A random UUID.",
        "substring(toString(generateUUIDv4()), 15, 1) => '4'",
        call -> uuids(call, ~0xF000L, 0x4000L));
    drawing.add(
        "generateUUIDv7()",
        "A UUID that begins with the current millisecond.",
        "substring(toString(generateUUIDv7()), 15, 1) => '7'",
        ContextFunctions::timedUuids);
    family.add(
        "dateTimeToUUIDv7(DateTime)",
        "A random UUID that begins with a time.",
        "left(toString(dateTimeToUUIDv7(toDateTime(1))), 15) => '00000000-03e8-7'",
        ContextFunctions::uuidsOfTimes,
        HANDLES_NULLS,
        RANDOM);
    family.add(
        "randConstant()",
        "One random UInt32 for all rows.",
        "uniqExact(randConstant() + 0 * number) => 1",
        ContextFunctions::randConstant,
        HANDLES_NULLS,
        RANDOM_ONCE);
    family.add(
        "hostName()",
        "The name of the server's host.",
        "notEmpty(hostName()) => 1",
        ContextFunctions::hostName,
        HANDLES_NULLS,
        SERVER);
  }

  private static long millis(Call call) {
    return call.surroundings().time().wallMillis();
  }

  private static Resolved now(Call call, boolean utc) {
    call.requireCount(0, utc ? 0 : 1);
    Optional<String> zone = utc ? Optional.of("UTC") : zone(call, 0);
    return constant(new DateTimeType(zone), Math.floorDiv(millis(call), 1000L));
  }

  private static Resolved randConstant(Call call) {
    call.requireCount(0, 1);
    return constant(PlainType.UINT32, call.surroundings().random().nextInt() & 0xFFFFFFFFL);
  }

  private static Resolved timedUuids(Call call) {
    return uuids(call, 0xFFFL, millis(call) << 16 | 0x7000L);
  }

  private static Resolved uuidsOfTimes(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).isDateTime()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function dateTimeToUUIDv7: expected a DateTime, found %s",
          call.type(0).text());
    }
    return new Resolved(
        PlainType.UUID,
        (args, rows) -> {
          Values.Longs seconds = (Values.Longs) args[0].full(rows);
          return uuids(call, rows, 0xFFFL, row -> seconds.get(row) * 1000 << 16 | 0x7000L);
        });
  }

  private static Resolved hostName(Call call) {
    call.requireCount(0, 0);
    Values name = Values.Strings.constant(readHostName().getBytes(StandardCharsets.UTF_8));
    return new Resolved(PlainType.STRING, (args, rows) -> name);
  }

  /** The JDK also resolves the name, which may be slow or fail. So Linux is asked directly. */
  public static String readHostName() {
    Path kernel = Path.of("/proc/sys/kernel/hostname");
    try {
      return Files.isReadable(kernel)
          ? Files.readString(kernel).strip()
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "the host's name is not known: " + e + "; add the name to the hosts file or to DNS",
          e);
    }
  }

  private static Resolved now64(Call call) {
    call.requireCount(0, 2);
    long scale = call.count() == 0 ? 3 : call.constantLong(0);
    if (scale < 0 || scale > 9) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function now64: the scale is %s, expected 0 to 9",
          scale);
    }
    Optional<String> zone = zone(call, 1);
    long ticks = millis(call);
    for (long i = scale; i < 3; i++) {
      ticks = Math.floorDiv(ticks, 10L);
    }
    for (long i = 3; i < scale; i++) {
      ticks *= 10;
    }
    return constant(new DateTime64Type((int) scale, zone), ticks);
  }

  private static Optional<String> zone(Call call, int index) {
    return index < call.count()
        ? Optional.of(Types.checkedZone(call.constantText(index)))
        : Optional.empty();
  }

  private static Resolved day(Call call, int offset) {
    call.requireCount(0, 0);
    ZoneId zone = ZoneId.of(call.defaultZone());
    return constant(
        PlainType.DATE,
        Instant.ofEpochMilli(millis(call)).atZone(zone).toLocalDate().toEpochDay() + offset);
  }

  private static Resolved constant(DataType type, long value) {
    return new Resolved(
        type, (args, rows) -> Values.Longs.constant(value), Function.MonotonicityRule.NONE, true);
  }

  private static Resolved drawn(Call call, DataType type) {
    call.requireCount(0, 1);
    return new Resolved(
        type,
        (args, rows) -> {
          RandomGenerator random = RandomDraws.fast(call.surroundings().random());
          return type == PlainType.UINT32
              ? Loops.rows(rows, false, type, row -> random.nextInt())
              : Loops.rows(rows, false, type, row -> random.nextLong());
        });
  }

  /** UUIDs whose first half has some random bits and some given ones. */
  private static Resolved uuids(Call call, long randomBits, long givenBits) {
    call.requireCount(0, 1);
    return new Resolved(
        PlainType.UUID, (args, rows) -> uuids(call, rows, randomBits, row -> givenBits));
  }

  private static Values uuids(Call call, int rows, long randomBits, IntToLongFunction givenBits) {
    byte[] bytes = RandomDraws.pairs(call.surroundings().random(), rows);
    for (int at = 0; at < 16 * rows; at += 16) {
      Memory.putLong(
          bytes, at, Memory.getLong(bytes, at) & randomBits | givenBits.applyAsLong(at / 16));
      Memory.putLong(bytes, at + 8, Memory.getLong(bytes, at + 8) & ~(3L << 62) | 1L << 63);
    }
    return Values.Strings.ofWidth(bytes, 16, rows, false);
  }
}
