package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What {@link Dialect#STANDARD} reads otherwise than ClickHouse. Stateless. */
final class StandardDialect {
  private static final Pattern TYPE =
      Pattern.compile("([A-Z][A-Z0-9_ ]*?) ?(?:\\( ?([0-9]{1,9}) ?\\))?");
  private static final Pattern CHARACTERS =
      Pattern.compile("(NATIONAL |N)?(VARCHAR2?|CHAR(ACTER)?( VARYING)?)");
  private static final Pattern DECIMAL = Pattern.compile("[0-9]*\\.[0-9]*|[0-9]{19,}");
  private static final Pattern DIMENSION =
      Pattern.compile(
          "(?i)((?<=[\\s)\\]])ARRAY(\\s*+\\[\\s*+\\d++\\s*+])?|\\[[\\s\\d]*+])(?=[\\s\\d\\[\\]ARY]{0,200}+$)");
  private static final int MAX_DIGITS = 38;

  /** Those of the largest 128-bit integers. */
  private static final int MAX_INTEGER_DIGITS = 39;

  private static final int FLOAT32_BITS = 24;

  private StandardDialect() {}

  /** Whether a statement is bound. The others exist only in ClickHouse, and keep its dialect. */
  static boolean reads(ClickHouseParser.StatementContext node) {
    return node.query() != null
        || node.rowsQuery() != null
        || node.createTable() != null
        || node.createView() != null
        || node.tableStatement() != null
        || node.alter() != null
        || node.describeStatement() != null
        || node.explain() != null && reads(node.explain().statement());
  }

  /** The exact number that some digits are, unless they are a plain integer or have an exponent. */
  static Optional<Expression> decimal(String written) {
    String digits = written.replace("_", "");
    return DECIMAL.matcher(digits).matches()
            && digits.replaceFirst("^0+", "").replace(".", "").length()
                <= (digits.contains(".") ? MAX_DIGITS : MAX_INTEGER_DIGITS)
        ? Optional.of(FunctionCall.of(StandardNodes.DECIMAL, new Literal.StringLiteral(digits)))
        : Optional.empty();
  }

  /** ClickHouse's name for a type. */
  static String typeName(String written) {
    Matcher parts = parts(written);
    if (!parts.matches() || written.equals("Int8") || written.startsWith("DateTime")) {
      return written;
    }
    if (parts.group(1).matches("INTERVAL( (DAY|HOUR|MINUTE|SECOND)( TO .*)?)?")) {
      return "IntervalMicrosecond";
    }
    Optional<String> size = Optional.ofNullable(parts.group(2));
    String digits = size.orElse("6");
    return switch (parts.group(1)) {
      case "DATE" -> "Date32";
      case "TIMESTAMP" -> "DateTime64(" + digits + ", '" + DataType.DateTime64Type.NO_ZONE + "')";
      case "TIMESTAMPTZ" -> "DateTime64(" + digits + ")";
      case "INTERVAL YEAR", "INTERVAL MONTH", "INTERVAL YEAR TO MONTH" -> "IntervalMonth";
      case "TIME" -> "Time64(" + digits + ")";
      case "DATETIME", "TIMESTAMP_US" -> typeName("TIMESTAMP(" + digits + ")");
      case "TIMESTAMP_S" -> typeName("TIMESTAMP(0)");
      case "TIMESTAMP_MS" -> typeName("TIMESTAMP(3)");
      case "TIMESTAMP_NS" -> typeName("TIMESTAMP(9)");
      case "INT2", "INT16", "SHORT" -> "Int16";
      case "INT4", "INT32" -> "Int32";
      case "INT8", "INT64", "LONG" -> "Int64";
      case "HUGEINT", "INT128" -> "Int128";
      case "UTINYINT" -> "UInt8";
      case "USMALLINT" -> "UInt16";
      case "UINTEGER" -> "UInt32";
      case "UBIGINT" -> "UInt64";
      case "UHUGEINT" -> "UInt128";
      case "STRING" -> "String";
      case "UUID" -> "UUID";
      case "FLOAT4" -> "Float32";
      case "FLOAT8" -> "Float64";
      case "FLOAT" -> Integer.parseInt(digits) > FLOAT32_BITS ? "Float64" : "Float32";
      case "DECIMAL", "NUMERIC", "DEC" -> size.isEmpty() ? "Decimal(18, 3)" : written;
      default -> written;
    };
  }

  /**
   * The number of times that {@code []} or ARRAY ends a type. As in PostgreSQL, sizes are ignored.
   */
  static int dimensions(String written) {
    return (int) DIMENSION.matcher(written).results().count();
  }

  /** The type before the {@code []} or ARRAY of an array type. */
  static String elementName(String written) {
    return DIMENSION.matcher(written).replaceAll("").strip();
  }

  /** An array of some dimensions, whose elements may be NULL. */
  static DataType arrayOf(DataType element, int dimensions) {
    return dimensions == 0
        ? element
        : TypeParser.parse(
            "Array(".repeat(dimensions)
                + (element.canBecomeNullable() && !element.isContainer()
                    ? "Nullable(" + element.bare().text() + ")"
                    : element.text())
                + ")".repeat(dimensions));
  }

  /** The most characters that a type holds, if its name says so. CHAR alone holds one. */
  static Optional<Literal> length(String written) {
    Matcher parts = parts(elementName(written));
    if (!parts.matches() || !CHARACTERS.matcher(parts.group(1)).matches()) {
      return Optional.empty();
    }
    return Optional.ofNullable(parts.group(2))
        .or(() -> Optional.of("1").filter(one -> !parts.group(1).contains("VAR")))
        .map(most -> Literal.IntegerLiteral.of(Long.parseLong(most)));
  }

  private static Matcher parts(String type) {
    return TYPE.matcher(type.toUpperCase(Locale.ROOT).replaceAll("\\s+", " "));
  }

  /** A call of {@link StandardNodes#CAST} or {@link StandardNodes#TRY_CAST}. */
  static Expression cast(String function, Expression value, DataType type, String written) {
    if (written.equalsIgnoreCase("BIT")) { // to ClickHouse, a number
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "a CAST to a string of bits is not supported; write BOOLEAN or BIGINT");
    }
    if (function.equals(StandardNodes.CAST)
        && written.equalsIgnoreCase("INTERVAL")
        && value instanceof Literal.StringLiteral text) {
      return interval(text.value(), List.of());
    }
    List<Expression> arguments =
        new ArrayList<>(List.of(value, new Literal.StringLiteral(type.text())));
    length(written).ifPresent(arguments::add);
    return new FunctionCall(function, List.of(), arguments, false);
  }

  /**
   * A literal of an interval.
   *
   * @param units its first and its last, or none
   */
  static Expression interval(String text, List<String> units) {
    return new FunctionCall(
        StandardNodes.INTERVAL,
        List.of(),
        Stream.concat(Stream.of(text), units.stream())
            .<Expression>map(Literal.StringLiteral::new)
            .toList(),
        false);
  }

  /** A literal of DATE, TIME or TIMESTAMP. It keeps the digits beyond a microsecond. */
  static Expression time(String text, String word) {
    String name =
        word.toUpperCase(Locale.ROOT)
            .replaceFirst("^TIMESTAMP(.*) WITH TIME ZONE", "TIMESTAMPTZ$1")
            .replace(" WITHOUT TIME ZONE", "")
            .replace(" ", "");
    String type =
        text.matches(".*\\.\\d{6}0*[1-9].*") && name.matches("TIME(STAMP(TZ)?)?")
            ? name + "(9)"
            : name;
    return cast(
        StandardNodes.CAST,
        new Literal.StringLiteral(text),
        TypeParser.parse(typeName(type)),
        type);
  }

  /** An INSERT with the query that its rows of VALUES are. */
  static Insert withRows(Insert head, Query.Body rows) {
    return new Insert(
        head.table(),
        head.function(),
        head.columns(),
        head.infile(),
        head.compression(),
        head.settings(),
        new Insert.Source.Rows(Query.of(rows)),
        head.partitionBy());
  }

  /**
   * A set operation to which the WITH of its first operand applies, and the ORDER BY and LIMIT of
   * its last.
   *
   * @param bareFirst whether the first operand has no brackets
   */
  static Query.Body whole(Query.Union union, boolean bareFirst, boolean bareLast) {
    List<Query.Body> operands = new ArrayList<>(union.operands());
    List<Select.With> with = List.of();
    if (bareFirst && operands.get(0) instanceof Select first) {
      with = first.with();
      operands.set(0, first.withItems(List.of(), first.items()));
    }
    Select plain = QueryBuilder.all(new Select.Source.Subquery(union, Optional.empty()));
    Select ending = plain;
    if (bareLast && operands.get(operands.size() - 1) instanceof Select last) {
      ending = last;
      operands.set(operands.size() - 1, withEnding(last, plain).withSettings(Map.of()));
    }
    Select all =
        QueryBuilder.all(
            new Select.Source.Subquery(
                new Query.Union(operands, union.operators()), Optional.empty()));
    Select whole = withEnding(all, ending).withItems(with, all.items());
    return whole.equals(all) ? union : whole;
  }

  /** A SELECT with the ORDER BY, LIMIT and SETTINGS of another. */
  private static Select withEnding(Select select, Select other) {
    return new Select(
        select.with(),
        select.distinct(),
        select.items(),
        select.from(),
        select.finalRead(),
        select.sample(),
        select.prewhere(),
        select.where(),
        select.groupBy(),
        select.groupByAll(),
        select.withTotals(),
        select.having(),
        other.orderBy(),
        other.orderByAll(),
        select.limitBy(),
        other.limit(),
        other.offset(),
        other.withTies(),
        other.settings(),
        select.joins(),
        select.subtotals(),
        select.windows(),
        select.qualify());
  }
}
