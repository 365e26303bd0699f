package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Prints and reads times by a pattern of DuckDB's strftime or of PostgreSQL's to_char. */
final class TimePatterns {
  /** The fields of strftime, with those of ClickHouse's formatDateTime. */
  private static final Map<String, String> PERCENTS =
      pairs(
          "Y %Y y %y m %m d %d H %H I %I M %i S %S f %f g %f j %j p %p a %a A %W b %b h %b B %M"
              + " u %u w %w V %V G %G F %F T %T X %T x %F");

  /** The fields of to_char. */
  private static final Map<String, String> WORDS =
      pairs(
          "YYYY %Y YY %y IYYY %G MM %m DDD %j DD %d HH24 %H HH12 %I HH %I MI %i SS %S MS %f US %f"
              + " AM %p PM %p MONTH %M MON %b DAY %W DY %a IW %V ID %u Q %Q");

  private static final Pattern PERCENT = Pattern.compile("(?s)%%|%(-?)(.?)|[^%]+");

  /** It also takes the fields and suffixes that are not supported, so that they are refused. */
  private static final Pattern WORD =
      Pattern.compile(
          "(?s)(?i:(FM)?(SSSSS?|IDDD|I?YYYY?|YY|MM|DDD?|HH(?:24|12)?|MI|SS|MS|US|AM|PM|MONTH|MON|DAY|DY|IW|ID|[A-Z]))"
              + "|\"([^\"\\\\]*)\"|[^A-Za-z\"\\\\]+");

  private final Calls calls;

  TimePatterns(Calls calls) {
    this.calls = calls;
  }

  private static Map<String, String> pairs(String text) {
    String[] words = text.split(" ", -1);
    Map<String, String> all = new HashMap<>();
    for (int i = 0; i < words.length; i += 2) {
      all.put(words[i], words[i + 1]);
    }
    return Map.copyOf(all);
  }

  /**
   * A piece of a pattern.
   *
   * @param format the same in ClickHouse's pattern
   * @param field as it is written; empty for plain text
   * @param bare whether it has no leading zeros or trailing spaces
   */
  private record Piece(String format, String field, boolean bare) {
    boolean isMilliseconds() {
      return field.equals("g") || field.equalsIgnoreCase("MS");
    }
  }

  private static List<Piece> pieces(String function, String pattern) {
    if (pattern.isEmpty()) {
      throw Refusals.unsupported("an empty pattern of " + function);
    }
    boolean percents = function.startsWith("str");
    Matcher next = (percents ? PERCENT : WORD).matcher(pattern);
    List<Piece> pieces = new ArrayList<>();
    for (int at = 0; at < pattern.length(); at = next.end()) {
      boolean found = next.region(at, pattern.length()).lookingAt();
      String field = found ? next.group(2) : "";
      if (field == null) {
        String text = !percents && next.group(3) != null ? next.group(3) : next.group();
        pieces.add(new Piece(percents ? text : text.replace("%", "%%"), "", false));
        continue;
      }
      String format = percents ? PERCENTS.get(field) : WORDS.get(field.toUpperCase(Locale.ROOT));
      if (format == null || !percents && !field.matches("[^a-z]+|[^A-Z]+|Mon(th)?|Day|Dy")) {
        throw Refusals.unsupported(
            "the field at '%s' in a pattern of %s".formatted(pattern.substring(at), function));
      }
      pieces.add(new Piece(format, field, next.group(1) != null && !next.group(1).isEmpty()));
    }
    return pieces;
  }

  Value printed(String function, Value time, String pattern) {
    List<Value> parts = new ArrayList<>();
    StringBuilder plain = new StringBuilder();
    for (Piece piece : pieces(function, pattern)) {
      Optional<Value> special = special(piece, time, function.equals("to_char"));
      if (special.isEmpty()) {
        plain.append(piece.format());
      } else {
        parts.add(formatted(time, plain.toString()));
        parts.add(special.get());
        plain.setLength(0);
      }
    }
    parts.add(formatted(time, plain.toString()));
    return parts.size() == 1 ? parts.get(0) : calls.call("concat", parts);
  }

  private Value formatted(Value time, String format) {
    return calls.call("formatDateTime", time, Value.of(format));
  }

  /** A piece that formatDateTime alone would print otherwise. */
  private Optional<Value> special(Piece piece, Value time, boolean ofWords) {
    if (piece.field().isEmpty()) {
      return Optional.empty();
    }
    Value plain = formatted(time, piece.format());
    Value text = plain;
    if (piece.format().equals("%f")) {
      Value fraction = formatted(Calls.cast("CAST", time, Types.TIMESTAMP), "%f");
      text = calls.call("left", fraction, Value.of(piece.isMilliseconds() ? 3 : 6));
    } else if (piece.format().matches("%[MbWap]")) {
      if (ofWords && piece.field().matches("[A-Z]+|[a-z]+")) {
        text = calls.call(piece.field().matches("[A-Z]+") ? "upper" : "lower", text);
      }
      if (ofWords && !piece.bare() && piece.format().matches("%[MW]")) {
        text = calls.call("rightPad", text, Value.of("September".length()));
      }
    } else if (piece.bare()) {
      text = calls.call("replaceRegexpOne", text, Value.of("^0+(.)"), Value.of("\\1"));
    }
    return text.equals(plain) ? Optional.empty() : Optional.of(text);
  }

  /** The time in a text. Its pattern must have a year, since each product has another default. */
  Value parsed(String function, Value given, String pattern) {
    StringBuilder format = new StringBuilder();
    for (Piece piece : pieces(function, pattern)) {
      if (!piece.field().isEmpty()
          && (piece.isMilliseconds() || !piece.format().matches("%[YmdHiSfbMFT]"))) {
        throw Refusals.unsupported("the field " + piece.field() + " in a pattern of " + function);
      }
      format.append(piece.format());
    }
    if (!format.toString().replace("%%", "").matches("(?s).*%[YF].*")) {
      throw Refusals.unsupported("a pattern of " + function + " without a year of four digits");
    }
    Conversions conversions = new Conversions(calls);
    Value text = conversions.to(given, PlainType.STRING);
    Value read =
        calls.call("parseDateTime64OrNull", text, Value.of(format.toString()), Value.of("UTC"));
    Value time =
        calls.failingIf(
            calls.test("and", calls.test("isNull", read), calls.test("isNotNull", text)),
            ErrorCode.CANNOT_PARSE_DATETIME,
            "a text is no time like " + pattern,
            Calls.cast("CAST", read, Types.TIMESTAMP));
    return switch (function) {
      case "to_date" -> conversions.to(time, PlainType.DATE32);
      case "to_timestamp" ->
          conversions.to(
              time, new DataType.DateTime64Type(Types.TIMESTAMP.scale(), Optional.empty()));
      default -> time;
    };
  }
}
