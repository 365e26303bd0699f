package io.coppice.parts.expression;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.JsonNode.Kind;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * JSON values as a column of a type, as {@code JSONExtract} converts them. A value that the type
 * does not hold becomes NULL, or the default. Stateless.
 */
final class JsonColumns {
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?(\\d{1,400}\\.?\\d{0,400}|\\.\\d{1,400})([eE][+-]?\\d{1,3})?");

  private JsonColumns() {}

  static Values of(List<JsonNode> nodes, DataType declared, Call call) {
    DataType type = declared.withoutLowCardinality();
    return withDefaults(orNull(nodes, type.withoutNullable(), call), type);
  }

  private static Values withDefaults(Values values, DataType type) {
    return type.nullable() || values.nulls() == null
        ? values
        : Defaults.inPlaceOfNulls(values, type);
  }

  /** An array counts if it is empty or if one of its elements does. */
  private static Values arrays(List<JsonNode> nodes, DataType element, Call call) {
    List<JsonNode> elements = new ArrayList<>();
    int[] offsets = children(nodes, Kind.ARRAY, elements);
    Values values = orNull(elements, element.withoutNullable(), call);
    boolean[] nulls = new boolean[nodes.size()];
    for (int i = 0; i < nulls.length; i++) {
      nulls[i] = nodes.get(i).kind() != Kind.ARRAY || offsets[i] < offsets[i + 1];
      for (int j = offsets[i]; j < offsets[i + 1]; j++) {
        nulls[i] &= !counts(values, j, elements.get(j), element);
      }
    }
    return new Values.Lists(offsets, withDefaults(values, element), false, nulls);
  }

  /** Whether a row of {@link #orNull} is a value of the type, which may be Nullable. */
  static boolean counts(Values values, int row, JsonNode node, DataType type) {
    return !values.isNull(row) || (type.nullable() && node.kind() == Kind.NULL);
  }

  /** The values of a type that is not Nullable, with NULL for those that it does not hold. */
  static Values orNull(List<JsonNode> nodes, DataType type, Call call) {
    return switch (type.structure()) {
      case ARRAY -> arrays(nodes, ((ArrayType) type).element().withoutLowCardinality(), call);
      case MAP -> maps(nodes, (MapType) type, call);
      case TUPLE -> tuples(nodes, (TupleType) type, call);
      case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE ->
          scalars(nodes, type, call);
    };
  }

  private static Values maps(List<JsonNode> nodes, MapType map, Call call) {
    if (map.key().withoutLowCardinality() != PlainType.STRING) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: the keys of %s must be of type String",
          call.name(),
          map.text());
    }
    List<JsonNode> values = new ArrayList<>();
    int[] offsets = children(nodes, Kind.OBJECT, values);
    return pairs(offsets, keys(nodes), of(values, map.value(), call));
  }

  private static Values tuples(List<JsonNode> nodes, TupleType tuple, Call call) {
    List<Values> columns = new ArrayList<>();
    for (Element element : tuple.elements()) {
      int index = columns.size();
      List<JsonNode> parts = nodes.stream().map(node -> part(node, element, index)).toList();
      columns.add(of(parts, element.type(), call));
    }
    return new Values.Tuples(nodes.size(), columns, false, null);
  }

  private static Values scalars(List<JsonNode> nodes, DataType type, Call call) {
    Values.StringsBuilder out = new Values.StringsBuilder(nodes.size());
    boolean[] nulls = new boolean[nodes.size()];
    for (int i = 0; i < nulls.length; i++) {
      String text = nodes.get(i).hasValue() ? text(nodes.get(i), type) : null;
      nulls[i] = text == null;
      out.add(nulls[i] ? new byte[0] : text.getBytes(UTF_8));
    }
    Values.Strings texts = out.build(nulls);
    return type == PlainType.STRING
        ? texts
        : Conversions.orNull(texts, PlainType.STRING, type, call);
  }

  /** Collects the children of the nodes of a kind, and returns where those of each node begin. */
  static int[] children(List<JsonNode> nodes, Kind kind, List<JsonNode> into) {
    int[] offsets = new int[nodes.size() + 1];
    for (int i = 0; i < nodes.size(); i++) {
      if (nodes.get(i).kind() == kind) {
        into.addAll(nodes.get(i).children());
      }
      offsets[i + 1] = into.size();
    }
    return offsets;
  }

  /** The keys of all objects among the nodes. */
  static Values keys(List<JsonNode> nodes) {
    return strings(nodes.stream().flatMap(node -> node.keys().stream()).toList());
  }

  static Values strings(List<String> texts) {
    Values.StringsBuilder out = new Values.StringsBuilder(texts.size());
    texts.forEach(text -> out.add(text.getBytes(UTF_8)));
    return out.build(null);
  }

  static Values pairs(int[] offsets, Values keys, Values values) {
    return new Values.Lists(
        offsets, new Values.Tuples(keys.size(), List.of(keys, values), false, null), false, null);
  }

  /** An element of a tuple is found by its name in an object, and by its position otherwise. */
  private static JsonNode part(JsonNode node, Element element, int index) {
    if (node.kind() == Kind.OBJECT && element.name().isPresent()) {
      return node.child(element.name().get());
    }
    return index < node.children().size() ? node.children().get(index) : JsonNode.MISSING;
  }

  /** What a scalar type is to read; null if it takes no such value. */
  private static String text(JsonNode node, DataType type) {
    Kind kind = node.kind();
    if (type.isStringOrFixedString()) {
      return kind == Kind.STRING ? node.text() : node.json();
    }
    if (kind == Kind.ARRAY || kind == Kind.OBJECT) {
      return null;
    }
    if (!type.isNumber()) {
      boolean counts = kind != Kind.DOUBLE || type.isDateTime64();
      boolean numeric = type.isDateOrInstant() || type.isEnum();
      return kind == Kind.STRING || (kind != Kind.BOOL && counts && numeric) ? node.text() : null;
    }
    if (type instanceof DataType.DecimalType decimal) {
      if (kind != Kind.BOOL && kind != Kind.STRING && !fits(node.text(), decimal)) {
        throw EngineException.of(
            ErrorCode.DECIMAL_OVERFLOW, "%s is too large for %s", node.text(), type.text());
      }
      return kind == Kind.BOOL ? null : node.text();
    }
    if (kind == Kind.BOOL) {
      return node.text().equals("true") ? "1" : "0";
    }
    return type.isIntegerOrBool() ? integer(node.text(), type) : node.text();
  }

  private static boolean fits(String number, DataType.DecimalType type) {
    return Math.abs(Double.parseDouble(number)) <= Math.pow(10, type.precision() - type.scale());
  }

  /** A number without its fraction; null if the type does not hold it. */
  private static String integer(String text, DataType type) {
    if (!NUMBER.matcher(text).matches()) {
      return null;
    }
    BigInteger value = new BigDecimal(text).toBigInteger();
    if (type == PlainType.BOOL) {
      return Numbers.fits(value, PlainType.UINT8) ? Integer.toString(value.signum()) : null;
    }
    return Numbers.fits(value, type) ? value.toString() : null;
  }
}
