package io.coppice.jdbc;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.row.ZonedDay;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.SQLException;
import java.sql.Time;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Conversions between the classes of {@code java.sql} and those of the engine. Stateless. */
@SuppressWarnings("JavaUtilDate") // JDBC is made of these classes
final class JdbcValues {
  /** The length of a stream for which none is given. */
  static final long TO_THE_END = Long.MIN_VALUE;

  private static final Pattern TIME_TEXT =
      Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)?(?:(?:^|[ T])(\\d\\d:[\\d:.]+)(Z|[+-][\\d:]+)?)?");

  private static final int OBJECT_BYTES = 40;
  private static final int CHUNK_BYTES = 8192;

  private JdbcValues() {}

  /** The zone in which a Date or Time is a day or a time of day. */
  static ZoneId zone(Calendar calendar) {
    return (calendar == null ? TimeZone.getDefault() : calendar.getTimeZone()).toZoneId();
  }

  /** A value for a parameter, which later changes of the given object do not affect. */
  static Object toEngine(Object value, Calendar calendar) throws SQLException {
    if (value == null || value instanceof Number || value instanceof String) {
      return value;
    } else if (value instanceof java.util.Date time) {
      return time(time, calendar);
    } else if (value instanceof Calendar time) {
      return time.toInstant().atZone(zone(time));
    } else if (value instanceof byte[] bytes) {
      return bytes.clone();
    } else if (value instanceof Array array) {
      return toEngine(array.getArray(), calendar);
    } else if (value instanceof Blob blob) {
      return read(blob.getBinaryStream(), TO_THE_END);
    } else if (value instanceof Clob clob) {
      return read(clob.getCharacterStream(), TO_THE_END);
    } else if (value instanceof Map<?, ?> map) {
      Map<Object, Object> copy = new LinkedHashMap<>();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        copy.put(toEngine(entry.getKey(), calendar), toEngine(entry.getValue(), calendar));
      }
      return copy;
    } else if (value instanceof Collection<?> elements) {
      return toEngine(elements.toArray(), calendar);
    } else if (value.getClass().isArray()) {
      List<Object> copy = new ArrayList<>();
      for (int i = 0; i < java.lang.reflect.Array.getLength(value); i++) {
        copy.add(toEngine(java.lang.reflect.Array.get(value, i), calendar));
      }
      return copy;
    }
    return value instanceof CharSequence ? value.toString() : value;
  }

  private static Object time(java.util.Date value, Calendar calendar) {
    if (value instanceof Date day) {
      return new ZonedDay(
          calendar == null ? day.toLocalDate() : local(value, calendar).toLocalDate(),
          zone(calendar));
    }
    return value instanceof Time
        ? local(value, calendar).toLocalTime()
        : value.toInstant().atZone(zone(calendar));
  }

  private static LocalDateTime local(java.util.Date value, Calendar calendar) {
    return LocalDateTime.ofInstant(Instant.ofEpochMilli(value.getTime()), zone(calendar));
  }

  /**
   * Reads a day, a time of day or both from a text. Without an offset, it is in the calendar's
   * zone.
   */
  static ZonedDateTime parse(String text, Calendar calendar) throws SQLException {
    Matcher parts = TIME_TEXT.matcher(text.strip());
    try {
      if (parts.matches() && (parts.group(1) != null || parts.group(2) != null)) {
        LocalDateTime local =
            LocalDateTime.of(
                parts.group(1) == null ? LocalDate.EPOCH : LocalDate.parse(parts.group(1)),
                parts.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group(2)));
        return parts.group(3) == null
            ? local.atZone(zone(calendar))
            : local.atOffset(ZoneOffset.of(parts.group(3))).atZoneSameInstant(zone(calendar));
      }
    } catch (DateTimeException e) {
      throw notATime(text, e);
    }
    throw notATime(text, null);
  }

  private static SQLException notATime(String text, Exception cause) {
    return Errors.of(
        ErrorCode.CANNOT_PARSE_DATETIME,
        "expected a time like 2024-01-02 03:04:05, found '"
            + text.substring(0, Math.min(80, text.length()))
            + "'",
        cause);
  }

  static Date date(LocalDate day, Calendar calendar) {
    return calendar == null
        ? Date.valueOf(day)
        : new Date(day.atStartOfDay(zone(calendar)).toInstant().toEpochMilli());
  }

  static Time time(LocalTime time, Calendar calendar) {
    return new Time(time.atDate(LocalDate.EPOCH).atZone(zone(calendar)).toInstant().toEpochMilli());
  }

  static byte[] read(InputStream in, long length) throws SQLException {
    if (in == null) {
      return null;
    }
    byte[] bytes = Errors.translated(() -> readUpTo(in, most(length)));
    requireLength(bytes.length, length);
    return bytes;
  }

  static String read(Reader in, long length) throws SQLException {
    if (in == null) {
      return null;
    }
    StringBuilder text = new StringBuilder();
    char[] chunk = new char[8192];
    int count = 0;
    while (count >= 0 && text.length() < most(length)) {
      int wanted = Math.min(chunk.length, most(length) - text.length());
      count =
          Errors.translated(
              () -> {
                if (text.capacity() - text.length() < wanted) {
                  Heap.takingIfLarge(4L * text.capacity());
                  text.ensureCapacity(text.length() + wanted);
                }
                return in.read(chunk, 0, wanted);
              });
      text.append(chunk, 0, Math.max(count, 0));
    }
    requireLength(text.length(), length);
    return text.toString();
  }

  private static byte[] readUpTo(InputStream in, int maxBytes) throws IOException {
    byte[] bytes = new byte[0];
    int size = 0;
    while (size == bytes.length && size < maxBytes) {
      bytes = Heap.copyOf(bytes, (int) Math.min(maxBytes, Math.max(CHUNK_BYTES, 2L * size)));
      size += in.readNBytes(bytes, size, bytes.length - size);
    }
    return size == bytes.length ? bytes : Heap.copyOf(bytes, size);
  }

  private static int most(long length) {
    return length == TO_THE_END ? Integer.MAX_VALUE : (int) Math.min(length, Integer.MAX_VALUE);
  }

  private static void requireLength(int found, long length) throws SQLException {
    if (length != TO_THE_END && found != length) {
      throw Errors.usage(
          "the stream of a parameter has the length " + found + ", expected " + length);
    }
  }

  static void requireNoTypeMap(Map<String, Class<?>> types) throws SQLException {
    if (types != null && !types.isEmpty()) {
      throw Errors.unsupported("a map of user-defined types");
    }
  }

  /** Roughly the heap that a parameter's value takes. */
  static long sizeBytes(Object value) {
    long size = OBJECT_BYTES;
    if (value instanceof CharSequence text) {
      size += text.length();
    } else if (value instanceof byte[] bytes) {
      size += bytes.length;
    } else if (value instanceof Object[] elements) {
      size += sizeBytes(Arrays.asList(elements));
    } else if (value instanceof Collection<?> elements) {
      size += elements.stream().mapToLong(JdbcValues::sizeBytes).sum();
    } else if (value != null && value.getClass().isArray()) {
      size += 8L * java.lang.reflect.Array.getLength(value);
    }
    return size;
  }
}
