package io.coppice.spark;

import io.coppice.engine.scan.Filter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Literal;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Translates Spark's predicates into filters with the same meaning. Literals are taken in Spark's
 * internal form, days and microseconds since 1970, so no time zone is involved.
 */
record Predicates(TableDefinition table) {
  private static final Pattern PRINTED_UUID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  /** Empty if there is no such filter. */
  Optional<Filter> translate(Expression expression) {
    if (!(expression instanceof Predicate predicate)) {
      return Optional.empty();
    }
    Expression[] of = predicate.children();
    return switch (predicate.name()) {
      case "ALWAYS_TRUE" -> Optional.of(Filter.and());
      case "ALWAYS_FALSE" -> Optional.of(Filter.or());
      case "AND" -> both(of, Filter::and);
      case "OR" -> both(of, Filter::or);
      case "NOT" -> translate(of[0]).map(Filter::not);
      case "IS_NULL" -> column(of[0]).map(column -> Filter.isNull(column.name()));
      case "IS_NOT_NULL" -> column(of[0]).map(column -> Filter.isNotNull(column.name()));
      case "=" -> compare(of, Filter::equal, Filter::equal);
      case "<>" -> compare(of, Filter::notEqual, Filter::notEqual);
      case "<" -> compare(of, Filter::less, Filter::greater);
      case "<=" -> compare(of, Filter::atMost, Filter::atLeast);
      case ">" -> compare(of, Filter::greater, Filter::less);
      case ">=" -> compare(of, Filter::atLeast, Filter::atMost);
      case "<=>" -> compare(of, Predicates::nullSafeEqual, Predicates::nullSafeEqual);
      case "IN" -> column(of[0]).flatMap(column -> in(column, of));
      case "STARTS_WITH" -> search(of, Filter::startsWith);
      case "ENDS_WITH" -> search(of, Filter::endsWith);
      case "CONTAINS" -> search(of, Filter::contains);
      default -> Optional.empty();
    };
  }

  private static Filter nullSafeEqual(String column, Object value) {
    return Filter.and(Filter.isNotNull(column), Filter.equal(column, value));
  }

  private Optional<Filter> both(Expression[] of, BiFunction<Filter, Filter, Filter> join) {
    return translate(of[0]).flatMap(left -> translate(of[1]).map(right -> join.apply(left, right)));
  }

  private Optional<Filter> compare(
      Expression[] of,
      BiFunction<String, Object, Filter> columnFirst,
      BiFunction<String, Object, Filter> columnLast) {
    return compare(of[0], of[1], columnFirst).or(() -> compare(of[1], of[0], columnLast));
  }

  private Optional<Filter> compare(
      Expression reference, Expression literal, BiFunction<String, Object, Filter> filter) {
    return column(reference)
        .flatMap(column -> value(column, literal).map(value -> filter.apply(column.name(), value)));
  }

  private static Optional<Filter> in(ColumnDefinition column, Expression[] of) {
    List<Object> values = new ArrayList<>();
    for (int i = 1; i < of.length; i++) {
      value(column, of[i]).ifPresent(values::add);
    }
    return values.isEmpty() || values.size() < of.length - 1
        ? Optional.empty()
        : Optional.of(Filter.in(column.name(), values));
  }

  private Optional<Filter> search(Expression[] of, BiFunction<String, String, Filter> filter) {
    return column(of[0])
        .flatMap(
            column ->
                value(column, of[1])
                    .filter(String.class::isInstance)
                    .map(text -> filter.apply(column.name(), (String) text)));
  }

  private Optional<ColumnDefinition> column(Expression expression) {
    return expression instanceof NamedReference reference && reference.fieldNames().length == 1
        ? table.column(reference.fieldNames()[0])
        : Optional.empty();
  }

  /**
   * A literal of the column's Spark type as a filter takes it. Another collation is another type.
   */
  private static Optional<Object> value(ColumnDefinition column, Expression expression) {
    org.apache.spark.sql.types.DataType spark = SparkTypes.of(column.type());
    if (!(expression instanceof Literal<?> literal) || !literal.dataType().equals(spark)) {
      return Optional.empty();
    }
    DataType type = column.type().bare();
    Object value = literal.value();
    if (value instanceof UTF8String text) {
      return text(type, text);
    } else if (value instanceof Decimal number) {
      return Optional.of(number.toJavaBigDecimal());
    } else if (value instanceof Integer days && spark.equals(DataTypes.DateType)) {
      return Optional.of(LocalDate.ofEpochDay(days));
    } else if (value instanceof Long micros && spark.equals(DataTypes.TimestampType)) {
      return Optional.of(Instant.EPOCH.plus(micros, ChronoUnit.MICROS));
    } else if (value instanceof Long micros && spark.equals(DataTypes.TimestampNTZType)) {
      return Optional.of(LocalDate.EPOCH.atStartOfDay().plus(micros, ChronoUnit.MICROS));
    }
    boolean asItIs =
        (value instanceof Number || value instanceof Boolean)
            && type instanceof PlainType
            && type != PlainType.TIME;
    return asItIs ? Optional.of(value) : Optional.empty();
  }

  /** Spark compares the text of wide numbers and addresses, unlike Coppice. */
  private static Optional<Object> text(DataType type, UTF8String text) {
    if (type.isStringOrFixedString() || type.isEnum()) {
      return Optional.of(text.isValid() ? text.toString() : text.getBytes());
    }
    return type == PlainType.UUID && PRINTED_UUID.matcher(text.toString()).matches()
        ? Optional.of(UUID.fromString(text.toString()))
        : Optional.empty();
  }
}
