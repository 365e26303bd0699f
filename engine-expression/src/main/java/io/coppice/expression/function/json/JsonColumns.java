package io.coppice.expression.function.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.json.JsonContext;
import io.coppice.expression.json.JsonNodes;
import io.coppice.expression.json.JsonPrinter;
import io.coppice.expression.json.JsonScanner;
import io.coppice.expression.json.JsonScanner.Kind;
import io.coppice.expression.json.TypedValue;
import io.coppice.expression.parse.JsonTokens;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.math.BigDecimal;
import java.time.ZoneId;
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

  static Values of(JsonNodes nodes, DataType declared, Call call) {
    DataType type = declared.withoutLowCardinality();
    return withDefaults(orNull(nodes, type.withoutNullable(), call), type);
  }

  private static Values withDefaults(Values values, DataType type) {
    return type.nullable() || values.nulls() == null
        ? values
        : DefaultValues.inPlaceOfNulls(values, type);
  }

  /** An array counts if it is empty or if one of its elements does. */
  private static Values arrays(JsonNodes nodes, DataType element, Call call) {
    JsonNodes.Members members = nodes.members(Kind.ARRAY);
    JsonNodes elements = members.values;
    int[] offsets = members.offsets;
    Values values = orNull(elements, element.withoutNullable(), call);
    boolean[] nulls = new boolean[nodes.size()];
    for (int i = 0; i < nulls.length; i++) {
      nulls[i] = nodes.kind(i) != Kind.ARRAY || offsets[i] < offsets[i + 1];
      for (int j = offsets[i]; j < offsets[i + 1]; j++) {
        nulls[i] &= !counts(values, j, elements, element);
      }
    }
    return new Values.Lists(offsets, withDefaults(values, element), false, nulls);
  }

  /** Whether a row of {@link #orNull} is a value of the type, which may be Nullable. */
  static boolean counts(Values values, int row, JsonNodes nodes, DataType type) {
    return !values.isNull(row) || (type.nullable() && nodes.kind(row) == Kind.NULL);
  }

  /** The values of a type that is not Nullable, with NULL for those that it does not hold. */
  static Values orNull(JsonNodes nodes, DataType type, Call call) {
    return switch (type.structure()) {
      case ARRAY -> arrays(nodes, ((ArrayType) type).element().withoutLowCardinality(), call);
      case MAP -> maps(nodes, (MapType) type, call);
      case TUPLE -> tuples(nodes, (TupleType) type, call);
      case VARIANT, DYNAMIC, JSON -> semiStructured(nodes, type, call);
      case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE ->
          scalars(nodes, type, call);
    };
  }

  /** Values as a typed path of a document would read them. */
  private static Values semiStructured(JsonNodes nodes, DataType type, Call call) {
    JsonContext context =
        new JsonContext(
            JsonOptions.of(call.surroundings().settings()), ZoneId.of(call.defaultZone()));
    ValueType binary = ValueType.of(type);
    boolean[] nulls = new boolean[nodes.size()];
    try {
      TypedValue reader = TypedValue.of(type, context);
      Values.Strings values =
          TextLoops.rows(
              nulls.length,
              false,
              null,
              (row, out) -> {
                int start = out.size();
                out.put(binary.code(), 0, binary.code().length);
                nulls[row] =
                    nodes.kind(row) == Kind.MISSING || !read(reader, context, nodes, row, out);
                if (nulls[row]) {
                  out.truncate(start);
                }
              });
      Values read =
          VariantValues.byType(values, DefaultValues.of(type), (same, some, rows) -> some);
      return type.isJson() ? read.withNulls(nulls) : read;
    } finally {
      context.forgotten();
    }
  }

  private static boolean read(
      TypedValue reader, JsonContext context, JsonNodes nodes, int row, StringsBuilder out) {
    context.in.on(nodes.json.bytes, Slices.from(nodes.get(row)), Slices.to(nodes.get(row)));
    context.arrayLevels = 0;
    try {
      return reader.read(0, out);
    } catch (EngineException e) {
      if (e.code() != ErrorCode.INCORRECT_DATA) {
        throw e;
      }
      return false;
    }
  }

  private static Values maps(JsonNodes nodes, MapType map, Call call) {
    if (map.key().withoutLowCardinality() != PlainType.STRING) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: the keys of %s must be of type String",
          call.name(),
          map.text());
    }
    JsonNodes.Members members = nodes.members(Kind.OBJECT);
    return pairs(members.offsets, members.keys.strings(), of(members.values, map.value(), call));
  }

  /** An element of a tuple is found by its name in an object, and by its position otherwise. */
  private static Values tuples(JsonNodes nodes, TupleType tuple, Call call) {
    JsonNodes.Members members = nodes.members(Kind.ARRAY, Kind.OBJECT);
    List<Values> columns = new ArrayList<>();
    for (Element element : tuple.elements()) {
      byte[] name = element.name().map(ByteText::bytes).orElse(null);
      JsonNodes parts = new JsonNodes(nodes.json, nodes.size());
      for (int row = 0; row < nodes.size(); row++) {
        int at = members.offsets[row];
        int end = members.offsets[row + 1];
        if (name != null && nodes.kind(row) == Kind.OBJECT) {
          at = find(nodes, members, at, end, name);
          // Of equal keys, the first counts whose value the type can hold.
          int next = find(nodes, members, at + 1, end, name);
          while (next < end && !holds(nodes, members.values.get(at), element.type(), call)) {
            at = next;
            next = find(nodes, members, at + 1, end, name);
          }
        } else {
          at += columns.size();
        }
        parts.add(at < end ? members.values.get(at) : JsonScanner.MISSING);
      }
      columns.add(of(parts, element.type(), call));
    }
    return new Values.Tuples(nodes.size(), columns, false, null);
  }

  private static int find(
      JsonNodes nodes, JsonNodes.Members members, int from, int end, byte[] key) {
    int at = from;
    while (at < end && !nodes.json.is(members.keys.get(at), key, 0, key.length)) {
      at++;
    }
    return at;
  }

  private static boolean holds(JsonNodes nodes, long node, DataType type, Call call) {
    JsonNodes one = new JsonNodes(nodes.json, 1);
    one.add(node);
    DataType plain = type.withoutLowCardinality();
    return counts(orNull(one, plain.withoutNullable(), call), 0, one, plain);
  }

  static Values pairs(int[] offsets, Values keys, Values values) {
    return new Values.Lists(
        offsets, new Values.Tuples(keys.size(), List.of(keys, values), false, null), false, null);
  }

  /**
   * Appends what a scalar type is to read of a value that is not null; false if it takes no such
   * value.
   */
  private interface Spelling {
    boolean append(JsonScanner json, long node, Kind kind, StringsBuilder out);
  }

  private static Values scalars(JsonNodes nodes, DataType type, Call call) {
    Spelling spelling = spelling(type);
    boolean[] nulls = new boolean[nodes.size()];
    Values.Strings texts =
        TextLoops.rows(
            nulls.length,
            false,
            null,
            (row, out) -> {
              Kind kind = nodes.kind(row);
              nulls[row] =
                  kind == Kind.MISSING
                      || kind == Kind.NULL
                      || !spelling.append(nodes.json, nodes.get(row), kind, out);
            });
    for (int i = 0; i < nulls.length && texts.nulls() == null; i++) {
      texts = nulls[i] ? texts.withNulls(nulls) : texts;
    }
    if (type != PlainType.BOOL) {
      return Conversions.orNull(texts, PlainType.STRING, type, call);
    }
    Values numbers = Conversions.orNull(texts, PlainType.STRING, PlainType.UINT8, call);
    return Loops.longs(numbers, type, x -> x != 0 ? 1 : 0).withNulls(numbers.nulls());
  }

  private static Spelling spelling(DataType type) {
    if (type.isStringOrFixedString()) {
      return (json, node, kind, out) -> {
        if (kind == Kind.STRING) {
          JsonTokens.appendString(json.bytes, node, out);
        } else {
          JsonPrinter.appendJson(json, node, out);
        }
        return true;
      };
    }
    if (!type.isNumber()) {
      boolean integers = type.isDateOrInstant() || type.isEnum();
      boolean fractions = type.isDateTime64();
      return (json, node, kind, out) ->
          (kind == Kind.STRING || (kind == Kind.DOUBLE ? fractions : kind != Kind.BOOL && integers))
              && appendScalar(json, node, kind, out);
    }
    if (type instanceof DecimalType decimal) {
      double most = Math.pow(10, decimal.precision() - decimal.scale());
      return (json, node, kind, out) -> {
        int start = out.size();
        boolean taken = kind != Kind.BOOL && appendScalar(json, node, kind, out);
        if (taken
            && kind != Kind.STRING
            && Math.abs(NumberText.floating(out.array(), start, out.size(), false)) > most) {
          throw EngineException.of(
              ErrorCode.DECIMAL_OVERFLOW,
              "the JSON number %s is too large for %s; extract it as a wider type",
              text(out, start),
              type.text());
        }
        return taken;
      };
    }
    if (type.isFloat()) {
      return (json, node, kind, out) -> {
        if (kind != Kind.INT64) {
          return appendScalar(json, node, kind, out);
        }
        JsonPrinter.appendJson(json, node, out); // the integer -0 has no sign
        return true;
      };
    }
    return (json, node, kind, out) -> {
      int start = out.size();
      return appendScalar(json, node, kind, out) && (kind == Kind.INT64 || cutFraction(out, start));
    };
  }

  /** Appends a string's text, a number as it is written, or 0 or 1. */
  private static boolean appendScalar(JsonScanner json, long node, Kind kind, StringsBuilder out) {
    if (kind == Kind.STRING) {
      JsonTokens.appendString(json.bytes, node, out);
    } else if (kind == Kind.BOOL) {
      out.put(json.bytes[Slices.from(node)] == 't' ? '1' : '0');
    } else if (kind == Kind.ARRAY || kind == Kind.OBJECT) {
      return false;
    } else {
      out.append(json.bytes, Slices.from(node), Slices.to(node));
    }
    return true;
  }

  private static String text(StringsBuilder out, int start) {
    return new String(out.array(), start, out.size() - start, UTF_8);
  }

  /** Makes an integer of the number from {@code start} on; false if that is no number. */
  private static boolean cutFraction(StringsBuilder out, int start) {
    byte[] text = out.array();
    int end = out.size();
    if (NumberText.endOfFloat(text, start, end) != end) {
      return false;
    }
    int digits = NumberText.afterSign(text, start, end);
    int point = ByteScans.endOfDigits(text, digits, end);
    if (point > digits
        && end - start < 100
        && ByteScans.indexOf(text, point, end, 'e', 'E') == end) {
      out.truncate(point);
      return true;
    }
    String number = text(out, start);
    if (!NUMBER.matcher(number).matches()) {
      return false;
    }
    out.truncate(start);
    out.put(new BigDecimal(number).toBigInteger().toString());
    return true;
  }
}
