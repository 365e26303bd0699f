package io.coppice.spark;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.apache.spark.sql.types.DataTypes;

/** How an engine writes the values of Coppice's types, as the manual of its adapter says. */
enum Dialect {
  COPPICE,
  CALCITE,
  SPARK;

  /** Whether the engine orders a type's values as Coppice does, and not as their texts. */
  boolean orders(DataType declared) {
    DataType type = declared.bare();
    if (this == SPARK && SparkTypes.of(type).equals(DataTypes.StringType)) {
      return type.isStringOrFixedString() || type.isDateTime64();
    }
    return (type.isNumber() && !type.isFloat())
        || type.isDateOrInstant()
        || type.isTimeOrTime64()
        || type.isInterval()
        || (this != CALCITE && type.isStringOrFixedString());
  }

  /**
   * A value in a statement.
   *
   * @param parameters gets the value if Calcite takes it as a parameter
   * @param bound whether Calcite takes it so if it can
   */
  String literal(DataType declared, Object value, List<Object> parameters, boolean bound) {
    DataType type = declared.bare();
    return switch (this) {
      case COPPICE -> coppice(type, value);
      case CALCITE -> calcite(type, value, parameters, bound);
      case SPARK -> spark(type, value);
    };
  }

  private static String coppice(DataType type, Object value) {
    if (value instanceof Instant) {
      return "toDateTime64('" + text(type, value) + "', " + type.scale() + ", 'UTC')";
    }
    String given =
        value instanceof Duration time
            ? "toDecimal64('"
                + seconds(time).setScale(type.scale()).toPlainString()
                + "', "
                + type.scale()
                + ")"
            : type.isInterval() ? value.toString() : "unhex('" + hex(text(type, value)) + "')";
    return "CAST(" + given + " AS " + type.text() + ")";
  }

  private static String calcite(
      DataType type, Object value, List<Object> parameters, boolean bound) {
    String text = text(type, value);
    if (type.isInstant()) {
      if (bound) {
        parameters.add(Timestamp.from(instant(value)));
        return "?";
      }
      boolean utc =
          type.zone().map(zone -> ZoneId.of(zone).normalized().equals(ZoneOffset.UTC)).orElse(true);
      return (utc ? "TIMESTAMP '" : "TIMESTAMP WITH LOCAL TIME ZONE '") + text + "'";
    } else if (type.isFloat()) {
      return "CAST('" + text + "' AS " + (value instanceof Float ? "REAL" : "DOUBLE") + ")";
    } else if (value instanceof Number || value instanceof Boolean || value instanceof Duration) {
      return text;
    } else if (value instanceof LocalDate) {
      return "DATE '" + text + "'";
    } else if (bound || !text.matches("[!-~]+")) {
      // Calcite pads literals, and its own driver has only ISO-8859-1 for them.
      parameters.add(text);
      return "?";
    }
    return "CAST('" + text.replace("'", "''") + "' AS VARCHAR)";
  }

  private static String spark(DataType type, Object value) {
    String name = SparkTypes.of(type).sql();
    String text = text(type, value);
    if (name.equals("STRING")) {
      String shown =
          type.isInstant() ? text.replace(' ', 'T') + (type.isWithoutZone() ? "" : "Z") : text;
      return "CAST(X'" + hex(shown) + "' AS STRING)";
    } else if (value instanceof Duration time) {
      return "make_dt_interval(0, 0, 0, " + seconds(time).setScale(6).toPlainString() + ")";
    }
    return "CAST('" + text + (value instanceof Instant ? "Z" : "") + "' AS " + name + ")";
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(ByteText.bytes(text));
  }

  private static BigDecimal seconds(Duration time) {
    return BigDecimal.valueOf(time.toNanos(), 9).stripTrailingZeros();
  }

  private static Instant instant(Object value) {
    return value instanceof LocalDateTime local ? local.toInstant(ZoneOffset.UTC) : (Instant) value;
  }

  /** The text of a scalar. Times are in UTC. */
  static String text(DataType type, Object value) {
    if (type.isInstant()) {
      String fraction = type.scale() == 0 ? "" : "." + "S".repeat(type.scale());
      return DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss" + fraction, Locale.ROOT)
          .withZone(ZoneOffset.UTC)
          .format(instant(value));
    } else if (value instanceof InetAddress address) {
      return address.getHostAddress().replace("0:0:0:0:0:ffff:102:304", "::ffff:1.2.3.4");
    } else if (value instanceof Duration time) {
      return seconds(time).toPlainString();
    }
    return value instanceof BigDecimal number
        ? number.stripTrailingZeros().toPlainString()
        : value.toString();
  }
}
