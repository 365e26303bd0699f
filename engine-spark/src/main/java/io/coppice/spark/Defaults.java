package io.coppice.spark;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.table.ColumnDefinition;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.sql.connector.catalog.ColumnDefaultValue;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.NumericType;

/**
 * The defaults of columns in Spark's SQL. For an INSERT through a catalog, Spark itself fills the
 * columns that are left out, and takes NULL where it knows no default.
 */
final class Defaults {
  /** The last form is how standard SQL stores the present time without a zone. */
  private static final Pattern NOW =
      Pattern.compile(
          "(now\\(\\))|now64\\(([0-9])\\)|now64\\(\\)"
              + "|addSeconds\\(now64\\((6)\\), timezoneOffset\\(now64\\(6\\)\\)\\)");

  private static final List<String> TODAY = List.of("today()", "toDate32(today())");
  private static final List<DataType> TIMES =
      List.of(DataTypes.DateType, DataTypes.TimestampType, DataTypes.TimestampNTZType);

  private Defaults() {}

  /** Empty without a default. One that Spark cannot compute fails the INSERT that needs it. */
  static Optional<ColumnDefaultValue> of(ColumnDefinition column) {
    DataType type = SparkTypes.of(column.type());
    // A setting of the session can make TIMESTAMP the name of the other type.
    String name = type.equals(DataTypes.TimestampType) ? "TIMESTAMP_LTZ" : type.sql();
    return column
        .expression()
        .map(expression -> sql(expression, column, type).orElseGet(() -> refusal(column)))
        .map(sql -> "CAST(" + sql + " AS " + name + ")")
        .map(sql -> new ColumnDefaultValue(sql, new LiteralValue<>(null, type)));
  }

  private static String refusal(ColumnDefinition column) {
    String message =
        "Spark cannot compute the default of column %s; give it a value, or write the rows with format(\"coppice\")";
    return "raise_error(" + quoted(message.formatted(column.name())) + ")";
  }

  private static String quoted(String text) {
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }

  private static Optional<String> sql(Expression given, ColumnDefinition column, DataType type) {
    io.coppice.language.type.DataType stored = column.type().bare();
    Expression value = given.bare();
    if (value instanceof Expression.FunctionCall call
        && call.name().equals("CAST")
        && call.arguments().size() == 2
        && call.arguments().get(1) instanceof Literal.StringLiteral to
        && (to.value().equals(stored.text())
            || (stored.isWithoutZone() && to.value().equals("DateTime64(6, 'Etc/GMT-0')")))) {
      return sql(call.arguments().get(0), column, type);
    } else if (value instanceof Literal.NullLiteral) {
      return Optional.of("NULL");
    } else if (value instanceof Literal.StringLiteral text) {
      return text(text.value(), stored, type);
    } else if (value instanceof Literal literal) {
      return number(literal.text(), type);
    }
    // Spark's days are those of its session, and an instant that names no zone is in UTC.
    boolean ownZone = stored.isInstant() && !stored.isWithoutZone() && stored.zone().isPresent();
    if (TODAY.contains(value.text()) && TIMES.contains(type) && !ownZone) {
      return Optional.of(
          type.equals(DataTypes.TimestampType) ? now(TimeUnit.DAYS.toMicros(1)) : "current_date()");
    }
    Matcher now = NOW.matcher(value.text());
    if (!now.matches() || !TIMES.contains(type)) {
      return Optional.empty();
    }
    String named = now.group(2) != null ? now.group(2) : now.group(3);
    int digits = now.group(1) != null ? 0 : named == null ? 3 : Integer.parseInt(named);
    digits = type.equals(DataTypes.DateType) ? 0 : Math.min(digits, stored.scale());
    return Optional.of(now(BigDecimal.TEN.pow(SparkTypes.MICROS_SCALE - digits).longValue()));
  }

  /** The present time, cut to a multiple of some microseconds. */
  private static String now(long step) {
    return "timestamp_micros(unix_micros(current_timestamp()) DIV " + step + " * " + step + ")";
  }

  private static Optional<String> text(
      String text, io.coppice.language.type.DataType stored, DataType type) {
    if (type.equals(DataTypes.StringType)) {
      // These two types would read it as JSON.
      boolean parsed = stored.kind() == TypeKind.DYNAMIC || stored.kind() == TypeKind.VARIANT;
      return Optional.of(quoted(text))
          .filter(any -> !parsed && StandardCharsets.UTF_8.newEncoder().canEncode(text));
    }
    if (TIMES.contains(type) && text.matches("[0-9]{4}(-[0-9]{2}){2}( [0-9:.]+)?")) {
      String time = text.contains(" ") ? text : text + " 00:00:00";
      return Optional.of(
          quoted(
              type.equals(DataTypes.TimestampType)
                  ? time + " " + stored.zone().orElse("UTC")
                  : text));
    }
    return number(text, type);
  }

  /** Only where Spark's cast does not round. */
  private static Optional<String> number(String text, DataType type) {
    if (type.equals(DataTypes.BooleanType)) {
      return Optional.of(quoted(text)).filter(any -> text.matches("true|false|0|1"));
    }
    if (!(type instanceof NumericType) || !text.matches("-?[0-9]+(\\.[0-9]*)?(e-?[0-9]{1,3})?")) {
      return Optional.empty();
    }
    BigDecimal number = new BigDecimal(text).stripTrailingZeros();
    boolean floating = type.equals(DataTypes.FloatType) || type.equals(DataTypes.DoubleType);
    return floating || number.scale() <= (type instanceof DecimalType exact ? exact.scale() : 0)
        ? Optional.of(quoted(number.toPlainString()))
        : Optional.empty();
  }
}
