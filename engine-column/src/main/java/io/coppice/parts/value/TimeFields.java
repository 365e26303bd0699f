package io.coppice.parts.value;

import io.coppice.parts.value.TimeParser.DayOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The fields of a date and time in one of the forms of ClickHouse's {@code best_effort}. A field
 * that the text lacks is -1. Whether the numbers make a date is for {@link TimeParser} to say.
 */
final class TimeFields {
  private static final List<String> MONTHS =
      List.of(
          "january",
          "february",
          "march",
          "april",
          "may",
          "june",
          "july",
          "august",
          "september",
          "october",
          "november",
          "december");
  private static final List<String> WEEKDAYS =
      List.of("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday");
  private static final Map<String, Integer> ZONE_HOURS =
      Map.of("z", 0, "utc", 0, "gmt", 0, "msk", 3, "msd", 4);

  int year = -1;
  int month = -1;
  int day = -1;
  int hour = -1;
  int minute;
  int second;
  int nanos;
  boolean hasOffset;
  int offsetSeconds;

  /** Whether the text was refused because the order of its day and month is not known. */
  boolean ambiguous;

  private final byte[] bytes;
  private final int end;
  private final DayOrder order;
  private int at;
  private boolean signedOffset;
  private String halfOfDay = "";

  TimeFields(byte[] bytes, int from, int to, DayOrder order) {
    this.bytes = bytes;
    this.at = from;
    this.end = to;
    this.order = order;
  }

  /** Reads the whole text; false if it has none of the forms. */
  boolean read() {
    while (at < end) {
      int c = peek(0);
      if (c == ' ' || (c == ',' && (hour < 0 || !digit(peek(1))))) {
        at++;
      } else if (!(digit(c) ? numbers() : letter(c) ? word() : punctuation(c))) {
        return false;
      }
    }
    if (!halfOfDay.isEmpty()) {
      if (hour < 0 || (hour > 12 && halfOfDay.equals("am"))) {
        return false;
      }
      hour = hour > 12 ? hour : hour % 12 + (halfOfDay.equals("pm") ? 12 : 0);
    }
    return year >= 0 && (month >= 0 || day < 0) && (day >= 0 || hour < 0);
  }

  private boolean numbers() {
    int count = digits();
    if (count <= 2 && peek(count) == ':') {
      return clock();
    }
    if (year >= 0 && month >= 0 && day >= 0) {
      return count == 6 ? compactClock() : count <= 2 && clock();
    }
    if (count == 4 && year < 0) {
      year = take(4);
      return month >= 0 || day >= 0 || afterYear();
    }
    if ((count == 6 || count == 8 || count == 14) && year < 0 && month < 0 && day < 0) {
      year = take(4);
      month = take(2);
      day = count > 6 ? take(2) : -1;
      return count < 14 || compactClock();
    }
    if (count == 2 && day >= 0 && month >= 0) {
      year = century(take(2));
      return true;
    }
    if (count > 2 || day >= 0) {
      return false;
    }
    day = take(count);
    return year >= 0 || month >= 0 || !separator(peek(0)) || !digit(peek(1)) || yearLast();
  }

  /** The rest of 2024-03, or of 2024-03-04 with any separator. */
  private boolean afterYear() {
    int separator = peek(0);
    if (!digit(peek(1))) {
      return true;
    }
    at++;
    month = takeOneOrTwo();
    if (peek(0) == separator && digit(peek(1))) {
      at++;
      day = takeOneOrTwo();
      return month >= 0 && day >= 0;
    }
    return month >= 0 && separator(separator) && !separator(peek(0));
  }

  /** The rest of 04.03.2024 or 3/4/24, whose first number is in {@code day}. */
  private boolean yearLast() {
    int separator = bytes[at++];
    month = takeOneOrTwo();
    if (month < 0 || peek(0) != separator) {
      return false;
    }
    at++;
    int count = digits();
    if (count != 2 && count != 4) {
      return false;
    }
    year = count == 2 ? century(take(2)) : take(4);
    // With points the day comes first wherever they are used. Two digits may be a day or a year.
    boolean open = order == DayOrder.UNKNOWN && (separator != '.' || count == 2);
    ambiguous = open && (count == 2 || (day <= 12 && month <= 12 && day != month));
    if (order == DayOrder.MONTH_FIRST || (open && month > 12)) {
      int first = day;
      day = month;
      month = first;
    }
    return !ambiguous;
  }

  private static int century(int twoDigits) {
    return twoDigits + (twoDigits >= 70 ? 1900 : 2000);
  }

  private boolean clock() {
    if (hour >= 0) {
      return false;
    }
    hour = takeOneOrTwo();
    if (accept(':')) {
      minute = takeOneOrTwo();
      if (accept(':')) {
        second = takeOneOrTwo();
        fraction();
      }
      return minute >= 0 && second >= 0;
    }
    return peek(0) != '-'; // 10-15 is not ten o'clock at an offset
  }

  private boolean compactClock() {
    boolean first = hour < 0;
    hour = take(2);
    minute = take(2);
    second = take(2);
    fraction();
    return first;
  }

  private void fraction() {
    if (accept('.')) {
      for (int unit = 100_000_000; digit(peek(0)); unit /= 10) {
        nanos += unit * take(1);
      }
    }
  }

  private boolean punctuation(int c) {
    boolean dated = year >= 0 && month >= 0 && day >= 0;
    if (c == '+' || (c == '-' && (hasOffset || (hour >= 0 && dated)))) {
      return offset();
    }
    at++;
    if (dated) { // 20240304-101500, 04/Mar/2024:10:15:00
      return hour < 0 && (c == '-' || c == ':') && (digits() == 6 || peek(digits()) == ':');
    }
    return separator(c) && at < end && (year >= 0 || month >= 0 || day >= 0);
  }

  /** +3, +03, +530, +0530 or +05:30, perhaps after UTC or GMT. */
  private boolean offset() {
    int sign = bytes[at++] == '-' ? -1 : 1;
    int count = digits();
    if (count == 0 || count > 4 || signedOffset || offsetSeconds != 0) {
      return false;
    }
    int hours = take(count > 2 ? count - 2 : count);
    int minutes = count > 2 ? take(2) : accept(':') ? takeOneOrTwo() : 0;
    hasOffset = true;
    signedOffset = true;
    offsetSeconds = sign * (hours * 3600 + minutes * 60);
    return hours < 24 && minutes >= 0 && minutes < 60;
  }

  private boolean word() {
    int from = at;
    while (letter(peek(0))) {
      at++;
    }
    if (at - from == 1 && (bytes[from] | ' ') == 't') {
      return day >= 0 && hour < 0 && digit(peek(0));
    }
    String word =
        new String(bytes, from, at - from, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT);

    if (word.equals("am") || word.equals("pm")) {
      boolean first = halfOfDay.isEmpty();
      halfOfDay = word;
      return first;
    }
    if (ZONE_HOURS.containsKey(word) && !hasOffset) {
      hasOffset = true;
      offsetSeconds = ZONE_HOURS.get(word) * 3600;
      return true;
    }
    if (word.length() < 3) {
      return day >= 0 && hour < 0 && List.of("st", "nd", "rd", "th").contains(word);
    }
    for (int i = 0; i < MONTHS.size() && month < 0; i++) {
      if (MONTHS.get(i).startsWith(word)) {
        month = i + 1;
        return true;
      }
    }
    return WEEKDAYS.stream().anyMatch(weekday -> weekday.startsWith(word));
  }

  private int peek(int ahead) {
    return at + ahead < end ? bytes[at + ahead] : -1;
  }

  private boolean accept(char c) {
    boolean there = peek(0) == c;
    at += there ? 1 : 0;
    return there;
  }

  private int digits() {
    int count = 0;
    while (digit(peek(count))) {
      count++;
    }
    return count;
  }

  private int take(int count) {
    int value = 0;
    for (int i = 0; i < count; i++) {
      value = value * 10 + bytes[at++] - '0';
    }
    return value;
  }

  /** A number of one or two digits, or -1. */
  private int takeOneOrTwo() {
    int count = digits();
    return count == 1 || count == 2 ? take(count) : -1;
  }

  private static boolean digit(int c) {
    return c >= '0' && c <= '9';
  }

  private static boolean letter(int c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  }

  private static boolean separator(int c) {
    return c == '-' || c == '/' || c == '.';
  }
}
