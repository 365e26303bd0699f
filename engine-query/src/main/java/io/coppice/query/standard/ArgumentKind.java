package io.coppice.query.standard;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Optional;

/** What a parameter in the {@link FunctionTable} takes, and how a formula sees it. */
enum ArgumentKind {
  ANY,
  BOOLEAN,
  /** An integer in its own type. */
  INTEGER,
  /** An integer, as an Int64. */
  BIGINT,
  /** A number in its own type. */
  NUMBER,
  /** A REAL or a DOUBLE. */
  FLOAT,
  /** A number, as a Float64. */
  DOUBLE,
  TEXT,
  /** A string literal. */
  LITERAL,
  DATE,
  /** A date or a time, as a DateTime64. It has a zone if the argument has one. */
  TIMESTAMP,
  /** A date or a time, as an instant. */
  INSTANT,
  INTERVAL,
  ARRAY,
  /** An array of three dimensions or more. */
  CUBE,
  MAP;

  boolean takes(Value value) {
    DataType type = value.type();
    return switch (this) {
      case ANY -> true;
      case BOOLEAN -> type == PlainType.BOOL;
      case INTEGER -> value.isNull() || type.isInteger() && type != PlainType.BOOL;
      case BIGINT -> INTEGER.takes(value) || type.isVariantOrDynamic();
      case NUMBER -> value.isNull() || type.isNumber();
      case DOUBLE -> NUMBER.takes(value) || type.isVariantOrDynamic();
      case FLOAT -> type.isFloat();
      case TEXT -> value.isNull() || Types.isText(type);
      case LITERAL -> value.text().isPresent();
      case DATE -> type.isDateOrDate32();
      case TIMESTAMP, INSTANT ->
          value.isNull()
              || type.isDateOrInstant()
              || value.text().filter(text -> text.matches("(?s) *\\d{4}-.*")).isPresent();
      case INTERVAL -> type.contains(DataType::isInterval);
      case ARRAY -> type.isArray();
      case CUBE -> dimensions(type) >= 3;
      case MAP -> type.isMap();
    };
  }

  private static int dimensions(DataType type) {
    return type.isArray() ? 1 + dimensions(type.children().get(0)) : 0;
  }

  /** An argument that the parameter takes, in the parameter's type. */
  Value converted(Value value, Conversions conversions) {
    DataType type = value.type();
    DataType wanted =
        switch (this) {
          case BOOLEAN -> PlainType.BOOL;
          case INTEGER, NUMBER -> value.isNull() ? PlainType.INT32 : type;
          case BIGINT -> PlainType.INT64;
          case DOUBLE -> PlainType.FLOAT64;
          case TEXT -> PlainType.STRING;
          case TIMESTAMP ->
              type.isDateTime64()
                  ? type
                  : type.isInstant()
                      ? new DataType.DateTime64Type(0, Types.zone(type))
                      : Types.TIMESTAMP;
          case INSTANT -> new DataType.DateTime64Type(Types.TIMESTAMP.scale(), Optional.empty());
          case ANY, FLOAT, LITERAL, DATE, INTERVAL, ARRAY, CUBE, MAP -> type;
        };
    Value converted = conversions.to(value, wanted);
    return this == ANY || converted.number().isPresent() && this != BIGINT
        ? converted
        : conversions.exact(converted);
  }
}
