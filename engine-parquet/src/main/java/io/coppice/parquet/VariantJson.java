package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The JSON text of values in the binary encoding of VARIANT. The low two bits of a value's first
 * byte tell a primitive, a short string, an object and an array apart. Confined to one thread.
 */
final class VariantJson {
  private static final int MAX_DEPTH = 200;
  private static final int PRIMITIVE = 0;
  private static final int SHORT_STRING = 1;
  private static final int OBJECT = 2;

  /** The dictionary of the names of fields. */
  private final ByteBuffer metadata;

  /** Each value takes a byte, so more values than bytes would share them. */
  private int valuesLeft;

  /**
   * @param metadata null for a row without a value
   */
  VariantJson(ByteBuffer metadata) {
    this.metadata = metadata;
    if (metadata != null && (metadata.get(0) & 15) != 1) {
      throw Damage.unsupported("a VARIANT of version %d", metadata.get(0) & 15);
    }
  }

  String text(ByteBuffer value) throws IOException {
    valuesLeft = value.limit();
    return text(value, 0, 0);
  }

  private String text(ByteBuffer value, int at, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw Damage.unsupported("a VARIANT nested deeper than %d levels", MAX_DEPTH);
    }
    if (valuesLeft-- == 0) {
      throw Damage.broken("the values of a VARIANT overlap");
    }
    int head = (value.get(at) & 0xFF) >> 2;
    return counted(
        switch (value.get(at) & 3) {
          case PRIMITIVE -> primitive(head, value, at + 1);
          case SHORT_STRING -> quoted(ByteText.of(bytes(value, at + 1, head)));
          case OBJECT -> object(fields(value, at, depth));
          default -> {
            int countBytes = (head & 4) == 0 ? 1 : 4;
            yield array(
                members(
                    value,
                    at + 1 + countBytes,
                    unsigned(value, at + 1, countBytes),
                    (head & 3) + 1,
                    depth));
          }
        });
  }

  /** The texts of an object's fields, by name. */
  Map<String, String> fields(ByteBuffer value) throws IOException {
    if ((value.get(0) & 3) != OBJECT) {
      throw Damage.broken("a VARIANT has both fields and another value");
    }
    valuesLeft = value.limit();
    return fields(value, 0, 0);
  }

  private Map<String, String> fields(ByteBuffer value, int at, int depth) throws IOException {
    int head = (value.get(at) & 0xFF) >> 2;
    int countBytes = (head & 16) == 0 ? 1 : 4;
    int idBytes = ((head >> 2) & 3) + 1;
    int count = unsigned(value, at + 1, countBytes);
    int ids = at + 1 + countBytes;
    List<String> members = members(value, ids + count * idBytes, count, (head & 3) + 1, depth);
    Map<String, String> fields = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      fields.put(name(unsigned(value, ids + i * idBytes, idBytes)), members.get(i));
    }
    return fields;
  }

  /** The values after a list of their offsets, which has one more for their end. */
  private List<String> members(ByteBuffer value, int at, int count, int width, int depth)
      throws IOException {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(
          text(
              value, at + (count + 1) * width + unsigned(value, at + i * width, width), depth + 1));
    }
    return all;
  }

  private String name(int id) {
    int width = ((metadata.get(0) >> 6) & 3) + 1;
    int count = unsigned(metadata, 1, width);
    int from = unsigned(metadata, 1 + (Objects.checkIndex(id, count) + 1) * width, width);
    int to = unsigned(metadata, 1 + (id + 2) * width, width);
    return ByteText.of(bytes(metadata, 1 + (count + 2) * width + from, to - from));
  }

  private static String primitive(int type, ByteBuffer value, int at) {
    return switch (type) {
      case 0 -> "null";
      case 1 -> "true";
      case 2 -> "false";
      case 3, 4, 5, 6 -> signed(value, at, 1 << (type - 3)).toString();
      case 7 -> floating(value.getDouble(at));
      case 8, 9, 10 ->
          new BigDecimal(signed(value, at + 1, 4 << (type - 8)), value.get(at)).toPlainString();
      case 11 -> date(value.getInt(at));
      case 12, 13 -> timestamp(value.getLong(at), 6, type == 12);
      case 14 -> floating(value.getFloat(at));
      case 15 -> binary(bytes(value, at + 4, value.getInt(at)));
      case 16 -> quoted(ByteText.of(bytes(value, at + 4, value.getInt(at))));
      case 17 -> time(value.getLong(at), 6);
      case 18, 19 -> timestamp(value.getLong(at), 9, type == 18);
      case 20 -> uuid(bytes(value, at, 16));
      default -> throw Damage.unsupported("the type %d in a VARIANT", type);
    };
  }

  private static int unsigned(ByteBuffer from, int at, int width) {
    long number = 0;
    for (int i = 0; i < width; i++) {
      number |= (from.get(at + i) & 0xFFL) << (8 * i);
    }
    return Math.toIntExact(number);
  }

  private static BigInteger signed(ByteBuffer from, int at, int width) {
    byte[] bytes = new byte[width];
    for (int i = 0; i < width; i++) {
      bytes[width - 1 - i] = from.get(at + i);
    }
    return new BigInteger(bytes);
  }

  private static byte[] bytes(ByteBuffer from, int at, int count) {
    Objects.checkFromIndexSize(at, count, from.limit());
    byte[] bytes = Heap.bytes(count);
    from.get(at, bytes);
    return bytes;
  }

  /** Announces a text, and its copy in the text around it. */
  static String counted(String text) {
    Heap.taking(48 + 4L * text.length());
    Cancellation.spend(1);
    return text;
  }

  static String array(List<String> elements) {
    return "[" + String.join(",", elements) + "]";
  }

  static String object(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> quoted(field.getKey()) + ":" + field.getValue())
        .collect(Collectors.joining(",", "{", "}"));
  }

  static String quoted(String text) {
    StringBuilder out = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ') {
        out.append("\\u").append(HexFormat.of().toHexDigits(c));
      } else {
        out.append(c == '"' || c == '\\' ? "\\" : "").append(c);
      }
    }
    return out.append('"').toString();
  }

  static String floating(Number number) {
    return Double.isFinite(number.doubleValue()) ? number.toString() : quoted(number.toString());
  }

  static String binary(byte[] bytes) {
    return quoted(Base64.getEncoder().encodeToString(bytes));
  }

  static String uuid(byte[] bytes) {
    ByteBuffer halves = ByteBuffer.wrap(bytes);
    return quoted(new UUID(halves.getLong(0), halves.getLong(8)).toString());
  }

  static String date(long day) {
    return quoted(LocalDate.ofEpochDay(day).toString());
  }

  static String time(long ticks, int scale) {
    LocalDateTime wall = wall(ticks, scale);
    return quoted(
        wall.getDayOfYear() == 2 ? "24:00:00" : DateTimeFormatter.ISO_LOCAL_TIME.format(wall));
  }

  static String timestamp(long ticks, int scale, boolean utc) {
    return quoted(
        DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(wall(ticks, scale)) + (utc ? "Z" : ""));
  }

  private static LocalDateTime wall(long ticks, int scale) {
    return LocalDate.EPOCH
        .atStartOfDay()
        .plus(
            ticks,
            scale == 3 ? ChronoUnit.MILLIS : scale == 6 ? ChronoUnit.MICROS : ChronoUnit.NANOS);
  }
}
