package io.coppice.query.source;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Builds the query for {@code generateRandom}. Every value is a hash of the seed and the row's
 * number, so a seed gives the same rows each time. They are not ClickHouse's rows for that seed.
 */
public final class RandomTable {
  private static final long MAX_LENGTH = 1 << 16;

  private final long maxChars;
  private final long maxElements;
  private int draws;

  public RandomTable(long maxChars, long maxElements) {
    if (maxChars < 0 || maxChars > MAX_LENGTH || maxElements < 0 || maxElements > MAX_LENGTH) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "generateRandom: strings and arrays have a length of at most %d",
          MAX_LENGTH);
    }
    this.maxChars = maxChars;
    this.maxElements = maxElements;
  }

  /** A SELECT without end. */
  public String query(List<OutputColumn> columns, long seed) {
    return columns.stream()
        .map(c -> value(c.type(), "`random row`") + " AS " + Identifiers.backQuote(c.name()))
        .collect(
            Collectors.joining(
                ", ",
                "SELECT ",
                " FROM (SELECT cityHash64(number, %s) AS `random row` FROM system.numbers)"
                    .formatted(Long.toUnsignedString(seed))));
  }

  /** A value of a type that depends on {@code source}, a UInt64. */
  private String value(DataType type, String source) {
    return "CAST(%s, %s)"
        .formatted(raw(type.storage(), source), Identifiers.quoteString(type.text()));
  }

  private String draw(String source) {
    return "cityHash64(%s, %s)".formatted(source, ++draws);
  }

  private String raw(DataType type, String source) {
    String bits = draw(source);
    List<DataType> inner = type.children();
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, INT128, INT256 -> bits;
      case UINT8, UINT16, UINT32, UINT64, UINT128, UINT256 -> bits;
      case FLOAT32, FLOAT64, BFLOAT16 -> "toInt32(" + bits + ") / 1024";
      case DECIMAL ->
          "concat(toString(toInt64(%s) %% 1%s), 'e-%s')"
              .formatted(
                  bits,
                  "0".repeat(Math.min(18, ((DataType.DecimalType) type).precision())),
                  type.scale());
      case ENUM -> {
        List<DataType.EnumType.Entry> entries = ((DataType.EnumType) type).entries();
        yield entries.stream()
            .map(entry -> Long.toString(entry.value()))
            .collect(Collectors.joining(", ", "[", "][" + bits + " % " + entries.size() + " + 1]"));
      }
      case FIXED_STRING -> text(bits, Integer.toString(type.widthBytes()), type.widthBytes());
      case STRING -> text(bits, bits + " % " + (maxChars + 1), maxChars);
      case BOOL -> bits + " % 2";
      case DATE, DATE32 -> "toDate(toUInt16(" + bits + "))";
      case DATE_TIME64 -> "fromUnixTimestamp64Nano(%s %% 4000000000000000000)".formatted(bits);
      case DATE_TIME, IPV4 -> "toUInt32(" + bits + ")";
      case IPV6 -> "IPv6NumToString(sipHash128(" + bits + "))";
      case UUID ->
          "replaceRegexpOne(hex(sipHash128(%s)), '(.{8})(.{4})(.{4})(.{4})', '\\\\1-\\\\2-\\\\3-\\\\4-')"
              .formatted(bits);
      case LOW_CARDINALITY -> value(inner.get(0), "(" + bits + " % 100)");
      case NULLABLE -> "if(%s %% 16 = 0, NULL, %s)".formatted(bits, value(inner.get(0), source));
      case ARRAY -> array(inner.get(0), bits);
      case MAP ->
          "mapFromArrays(%s, %s)".formatted(array(inner.get(0), bits), array(inner.get(1), bits));
      case TUPLE ->
          inner.stream()
              .map(element -> value(element, source))
              .collect(Collectors.joining(", ", "tuple(", ")"));
      case ALIAS -> value(type.storage(), source);
      case TIME, TIME64, INTERVAL, NOTHING, AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "generateRandom does not make values of %s; choose another type",
              type.text());
    };
  }

  private static String text(String bits, String length, long most) {
    return "substring(repeat(substring(base64Encode(sipHash128(%s)), 1, 20), %s), 1, %s)"
        .formatted(bits, most / 20 + 1, length);
  }

  private String array(DataType element, String bits) {
    String index = "`random index " + ++draws + "`";
    return "arrayMap(%s -> %s, range(%s %% %s))"
        .formatted(index, value(element, "(" + bits + " + " + index + ")"), bits, maxElements + 1);
  }

  /** Whether a call of {@code generateRandom} begins with its columns. */
  public static boolean hasStructure(Expression.FunctionCall call) {
    return !call.arguments().isEmpty()
        && call.arguments().get(0).integerValue().isEmpty()
        && !(call.arguments().get(0) instanceof Literal.NullLiteral);
  }

  /** Some columns that follow from a seed. */
  public static String structure(long seed) {
    List<String> types =
        List.of(
            "UInt8",
            "Int32",
            "UInt64",
            "Float64",
            "String",
            "Date",
            "DateTime",
            "UUID",
            "Nullable(Int64)",
            "Array(UInt16)");
    SplittableRandom random = new SplittableRandom(seed);
    return IntStream.rangeClosed(1, 1 + random.nextInt(10))
        .mapToObj(i -> "c" + i + " " + types.get(random.nextInt(types.size())))
        .collect(Collectors.joining(", "));
  }

  /**
   * The query of an INSERT, whose {@code generateRandom} has the inserted columns unless it names
   * others.
   */
  public static Query.Body withStructure(Query.Body query, List<OutputColumn> inserted) {
    if (!(query instanceof Select select
            && select.from().orElse(null) instanceof Select.Source.Function from)
        || !from.call().name().equals("generateRandom")
        || hasStructure(from.call())) {
      return query;
    }
    List<Expression> arguments = new ArrayList<>(from.call().arguments());
    arguments.add(
        0,
        new Literal.StringLiteral(
            inserted.stream()
                .map(column -> Identifiers.backQuote(column.name()) + " " + column.type().text())
                .collect(Collectors.joining(", "))));
    return Trees.withFrom(
        select,
        new Select.Source.Function(
            new Expression.FunctionCall("generateRandom", List.of(), arguments, false),
            from.alias()));
  }
}
