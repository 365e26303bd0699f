package io.coppice.query.standard;

import io.coppice.engine.Engine;
import io.coppice.engine.RequiredValues;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The translation of a prepared INSERT … VALUES, whose rows are gathered before it runs. */
public final class StandardValues {
  private static final DateTimeFormatter WITH_OFFSET =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSSSSxxxxx", Locale.ROOT);

  /** How the name of the constraint of SET NOT NULL begins. */
  public static final String NOT_NULL_CHECK = RequiredValues.NOT_NULL_CHECK;

  private StandardValues() {}

  /** The Nullable columns of a table that SET NOT NULL keeps free of NULL. */
  public static Set<String> notNullColumns(CreateTable table) {
    return table.constraints().stream()
        .filter(ColumnBinder::isNotNull)
        .flatMap(check -> ExpressionRewriter.freeNames(check.expression()).stream())
        .map(Expression.Identifier::name)
        .collect(Collectors.toSet());
  }

  /** A table's name as the catalog spells it. */
  public static TableName table(
      Engine engine, String database, List<String> temporary, TableName written) {
    return Names.table(engine.snapshots().catalog(), database, temporary, written);
  }

  /** Whether a statement is an INSERT whose rows of VALUES were read as a query. */
  public static boolean hasRows(Statement statement) {
    return statement instanceof Insert insert
        && insert.source() instanceof Insert.Source.Rows rows
        && ValuesBinder.rowsOf(rows.query().body()).isPresent();
  }

  /** The columns that an INSERT lists. */
  public static List<ColumnDefinition> columns(
      Engine engine, Storage table, List<Insert.InsertColumn> listed) {
    return TargetTable.of(engine, table).inserted(listed);
  }

  /** The columns of 1.0.0 that standard SQL takes for times without a zone. */
  public static Set<String> ambiguousColumns(Engine engine, Storage table) {
    return AmbiguousColumns.of(engine, table.name());
  }

  /** The n of each column of a table that is a VARCHAR(n). */
  public static Map<String, Long> maxLengths(CreateTable table) {
    Map<String, Long> lengths = new HashMap<>();
    for (CreateTable.Constraint check : table.constraints()) {
      ColumnBinder.maxLength(check)
          .ifPresent(
              length ->
                  ExpressionRewriter.freeNames(check.expression())
                      .forEach(column -> lengths.put(column.name(), length)));
    }
    return lengths;
  }

  /** Whether a column still has the type that {@link #columns} gave it. */
  public static boolean haveSameValues(DataType given, DataType declared) {
    return given.bare().equals(declared.bare())
        || given.bare().equals(AmbiguousTimes.withoutZone(declared.bare()));
  }

  /** The constant expression that gives a column its value. */
  public static Expression stored(
      Expression written, ColumnDefinition column, Surroundings surroundings) {
    Binding binding = new Binding(surroundings, Optional.empty());
    return binding
        .conversions
        .exact(
            RowChanges.assigned(
                binding, new ExpressionBinder(binding, new Scope()), written, column))
        .sql();
  }

  /** The value of a parameter, rounded to the scale of its column. The insert checks its range. */
  public static Object stored(Object value, ColumnDefinition column, ZoneId zone) {
    if (value == null && !column.type().holdsNull()) {
      throw Refusals.notNull(column.name());
    }
    DataType type = column.type().bare();
    if (type.isDateTime64()) {
      return time(value, type, zone);
    } else if (type.isInterval()) {
      return amount(value, type);
    } else if (type.isTimeOrTime64()) {
      return timeOfDay(value, type);
    } else if (value instanceof Number number && type == PlainType.FLOAT32) {
      if (Float.isInfinite(number.floatValue()) && Double.isFinite(number.doubleValue())) {
        throw Refusals.outOfRange(number, type);
      }
      return number.floatValue();
    } else if (!Types.isExact(type)) {
      return value;
    } else if (value instanceof BigDecimal number && number.scale() > type.scale()) {
      return number.precision() - number.scale() < -type.scale()
          ? BigDecimal.ZERO
          : number.setScale(type.scale(), RoundingMode.HALF_UP);
    }
    return (value instanceof Double || value instanceof Float)
            && Double.isFinite(((Number) value).doubleValue())
        ? new BigDecimal(value.toString())
            .setScale(
                type.scale(), type.isDecimal() ? RoundingMode.HALF_UP : RoundingMode.HALF_EVEN)
        : value;
  }

  /** A text, a Duration or a Period as the number of an interval's unit. */
  private static Object amount(Object value, DataType type) {
    if (!(value instanceof String || value instanceof Duration || value instanceof Period)) {
      return value;
    }
    return IntervalText.amount(value.toString(), Intervals.unit(type));
  }

  private static Object timeOfDay(Object value, DataType type) {
    if (value instanceof String text) {
      return timeOfDay(LocalTime.parse(TimesOfDay.literal(text)), type);
    } else if (value instanceof LocalTime time) {
      return time.minusNanos(time.toNanoOfDay() % BigInteger.TEN.pow(9 - type.scale()).longValue());
    } else if (value == null
        || value instanceof Duration length && !length.isNegative() && length.toDays() == 0) {
      return value;
    }
    throw Refusals.outOfRange(value, type);
  }

  /** A time without the digits that its column lacks. */
  private static Object time(Object value, DataType type, ZoneId zone) {
    long unit = BigInteger.TEN.pow(9 - type.scale()).longValue();
    if (value instanceof LocalDateTime time) {
      LocalDateTime cut = time.minusNanos(time.getLong(ChronoField.NANO_OF_SECOND) % unit);
      return type.isWithoutZone()
          ? cut
          : cut.atZone(type.zone().map(ZoneId::of).orElse(zone)).withLaterOffsetAtOverlap();
    }
    if (value instanceof Instant || value instanceof OffsetDateTime) {
      return time(Instant.from((TemporalAccessor) value).atZone(zone), type, zone);
    }
    return value instanceof ZonedDateTime time
        ? time.minusNanos(time.getLong(ChronoField.NANO_OF_SECOND) % unit)
        : value;
  }

  /**
   * The constant for a parameter elsewhere, if it is not that of ClickHouse's dialect. A time with
   * its offset fits a column with or without a zone. A day of any year can be compared.
   */
  public static Optional<Expression> compared(Object value) {
    if (value instanceof Duration) {
      timeOfDay(value, Types.TIME); // it becomes a Time
    }
    if (value instanceof ZonedDateTime time) {
      return Optional.of(new Literal.StringLiteral(WITH_OFFSET.format(time)));
    }
    return value instanceof LocalDate day && !Times.isDate32(day)
        ? Optional.of(
            FunctionCall.of(
                StandardNodes.CAST,
                new Literal.StringLiteral(day.toString()),
                new Literal.StringLiteral(PlainType.DATE32.text())))
        : Optional.empty();
  }
}
