package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the text of an interval: {@code 1 day 2.5 hours ago}, {@code 3 days 04:05:06}, {@code
 * P1DT2H}, or the standard's {@code '1-6' YEAR TO MONTH} and {@code '3 04:05' DAY TO MINUTE}. Used
 * once.
 */
final class IntervalText {
  private static final String NUMBER = "[+-]?(?:\\d{1,20}(?:\\.\\d{0,20})?|\\.\\d{1,20})";
  private static final Pattern PIECE =
      Pattern.compile(
          "\\s*(?:([+-]?)(\\d{1,12}):([0-5]?\\d)(?::([0-5]?\\d(?:\\.\\d{1,9})?))?|("
              + NUMBER
              + ")\\s*([a-z]+)),?");
  private static final Pattern ISO_PIECE = Pattern.compile("t|(" + NUMBER + ")([ymwdhs])");
  private static final List<Unit> FIELDS =
      List.of(Unit.YEAR, Unit.MONTH, Unit.DAY, Unit.HOUR, Unit.MINUTE, Unit.SECOND);

  private final String written;
  private final Map<Unit, BigInteger> amounts = new EnumMap<>(Unit.class);

  private IntervalText(String written) {
    this.written = written;
  }

  /** The whole amounts of the units that a text has. There is at least one. */
  static Map<Unit, BigInteger> parse(String written) {
    IntervalText reader = new IntervalText(written);
    String text = written.strip().toLowerCase(Locale.ROOT).replaceFirst("^@\\s*", "");
    if (text.matches(NUMBER)) {
      reader.add(Unit.SECOND, new BigDecimal(text));
    } else if (text.startsWith("p")) {
      reader.readIso(text.substring(1));
    } else {
      reader.readPieces(text.replaceFirst("\\s+ago$", ""));
      if (text.matches(".*\\sago")) {
        reader.amounts.replaceAll((unit, amount) -> amount.negate());
      }
    }
    if (reader.amounts.isEmpty()) {
      throw reader.malformed();
    }
    return reader.amounts;
  }

  /** The same for a text that has a number for each field from one unit to another. */
  static Map<Unit, BigInteger> parse(String written, Unit first, Unit last) {
    IntervalText reader = new IntervalText(written);
    String text = written.strip();
    if (first == last && text.matches(NUMBER)) {
      reader.add(first, new BigDecimal(text));
      return reader.amounts;
    }
    int from = FIELDS.indexOf(first);
    String[] fields = text.replaceFirst("^[+-]", "").split("[- :]", -1);
    if (from < 0 || fields.length != FIELDS.indexOf(last) - from + 1) {
      throw reader.malformed();
    }
    for (int i = 0; i < fields.length; i++) {
      if (!fields[i].matches(i == fields.length - 1 ? NUMBER : "\\d{1,20}")) {
        throw reader.malformed();
      }
      BigDecimal amount = new BigDecimal(fields[i]);
      reader.add(FIELDS.get(from + i), text.startsWith("-") ? amount.negate() : amount);
    }
    return reader.amounts;
  }

  /** A text as a whole number of one unit. */
  static BigInteger amount(String written, Unit unit) {
    BigInteger nanos = BigInteger.ZERO;
    for (Map.Entry<Unit, BigInteger> part : parse(written).entrySet()) {
      if (part.getValue().signum() != 0) {
        Intervals.requireConvertible(part.getKey(), unit);
      }
      long each = Intervals.count(part.getKey(), Unit.NANOSECOND);
      nanos = nanos.add(part.getValue().multiply(BigInteger.valueOf(each)));
    }
    BigInteger[] whole =
        nanos.divideAndRemainder(BigInteger.valueOf(Intervals.count(unit, Unit.NANOSECOND)));
    if (whole[1].signum() != 0) {
      throw Refusals.outOfRange(written, new IntervalType(unit));
    }
    return whole[0];
  }

  private void readPieces(String text) {
    Matcher piece = PIECE.matcher(text);
    for (int at = 0; at < text.length(); at = piece.end()) {
      if (!piece.region(at, text.length()).lookingAt()) {
        throw malformed();
      } else if (piece.group(5) != null) {
        addNamed(piece.group(6), new BigDecimal(piece.group(5)));
        continue;
      }
      for (int field = 0; field < 3 && piece.group(field + 2) != null; field++) {
        add(FIELDS.get(field + 3), new BigDecimal(piece.group(1) + piece.group(field + 2)));
      }
    }
  }

  private void readIso(String text) {
    Matcher piece = ISO_PIECE.matcher(text);
    boolean ofClock = false;
    for (int at = 0; at < text.length(); at = piece.end()) {
      if (!piece.region(at, text.length()).lookingAt()) {
        throw malformed();
      } else if (piece.group(1) == null) {
        ofClock = true;
      } else {
        String unit = piece.group(2).equals("m") && !ofClock ? "month" : piece.group(2);
        addNamed(unit, new BigDecimal(piece.group(1)));
      }
    }
  }

  private void addNamed(String word, BigDecimal amount) {
    int years =
        word.matches("decades?")
            ? 10
            : word.matches("century|centuries") ? 100 : word.matches("millenni(um|a)") ? 1000 : 0;
    if (years > 0) {
      add(Unit.YEAR, amount.multiply(BigDecimal.valueOf(years)));
    } else {
      add(unit(word).orElseThrow(this::malformed), amount);
    }
  }

  static Optional<Unit> unit(String word) {
    return Optional.ofNullable(
        switch (word.toLowerCase(Locale.ROOT)) {
          case "y", "yr", "yrs", "year", "years" -> Unit.YEAR;
          case "quarter", "quarters" -> Unit.QUARTER;
          case "mon", "mons", "month", "months" -> Unit.MONTH;
          case "w", "week", "weeks" -> Unit.WEEK;
          case "d", "day", "days" -> Unit.DAY;
          case "h", "hr", "hrs", "hour", "hours" -> Unit.HOUR;
          case "m", "min", "mins", "minute", "minutes" -> Unit.MINUTE;
          case "s", "sec", "secs", "second", "seconds" -> Unit.SECOND;
          case "ms", "msec", "msecs", "millisecond", "milliseconds" -> Unit.MILLISECOND;
          case "us", "usec", "usecs", "microsecond", "microseconds" -> Unit.MICROSECOND;
          case "ns", "nanosecond", "nanoseconds" -> Unit.NANOSECOND;
          default -> null;
        });
  }

  /** A fraction goes to a smaller unit. That of a year ends at months, and a month has 30 days. */
  private void add(Unit unit, BigDecimal amount) {
    boolean last = unit.compareTo(Unit.MICROSECOND) <= 0;
    BigDecimal whole = amount.setScale(0, last ? RoundingMode.HALF_UP : RoundingMode.DOWN);
    BigDecimal rest = amount.subtract(whole);
    if (whole.signum() != 0 || rest.signum() == 0 || last) {
      amounts.merge(unit, whole.toBigInteger(), BigInteger::add);
    }
    if (rest.signum() == 0 || last) {
      return;
    }
    Unit smaller =
        switch (unit) {
          case YEAR, QUARTER -> Unit.MONTH;
          case MONTH, WEEK -> Unit.DAY;
          default -> Unit.values()[unit.ordinal() - 1];
        };
    BigDecimal part = rest.multiply(BigDecimal.valueOf(Intervals.count(unit, smaller)));
    add(smaller, unit == Unit.YEAR ? part.setScale(0, RoundingMode.DOWN) : part);
  }

  private EngineException malformed() {
    return EngineException.of(
        ErrorCode.CANNOT_PARSE_TEXT,
        "'%s' is not an interval; expected one like '2 days 3 hours' or '2 days 03:04:05'",
        written);
  }
}
