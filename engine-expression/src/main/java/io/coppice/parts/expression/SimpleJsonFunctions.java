package io.coppice.parts.expression;

import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code simpleJSON} functions. They parse nothing but the value behind the first {@code
 * "name":} of a text, at any depth. Stateless.
 */
final class SimpleJsonFunctions {
  private static final Pattern FLOAT =
      Pattern.compile("\"?([+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?)");

  private static final Pattern INTEGER = Pattern.compile("\"?([+-]?\\d{1,40})");

  private SimpleJsonFunctions() {}

  /** The result for a row; the text is all that follows the name, or null if it is absent. */
  private interface Reader<T> {
    T read(String rest);
  }

  static void register(Family family) {
    family.add(
        "simpleJSONHas(json, const 'id')",
        "Whether `\"name\":` occurs at any depth. The text is not parsed.",
        "simpleJSONHas('{\"a\":1}', 'a') => 1",
        number(PlainType.UINT8, rest -> rest == null ? 0L : 1L));
    family.add(
        "simpleJSONExtractBool(json, const 'ok')",
        "Whether `true` follows the first `\"name\":`.",
        "simpleJSONExtractBool('{\"a\":true}', 'a') => 1",
        number(PlainType.UINT8, rest -> rest != null && rest.startsWith("true") ? 1L : 0L));
    family.add(
        "simpleJSONExtractUInt(json, const 'id')",
        "The UInt64 after the first `\"name\":`.",
        "simpleJSONExtractUInt('{\"a\":1}', 'a') => 1",
        number(PlainType.UINT64, rest -> integer(rest, false)));
    family.add(
        "simpleJSONExtractInt(json, const 'id')",
        "The Int64 after the first `\"name\":`.",
        "simpleJSONExtractInt('{\"a\":-1}', 'a') => -1",
        number(PlainType.INT64, rest -> integer(rest, true)));
    family.add(
        "simpleJSONExtractFloat(json, const 'price')",
        "The Float64 after the first `\"name\":`.",
        "simpleJSONExtractFloat('{\"a\":1.5}', 'a') => 1.5",
        SimpleJsonFunctions::floats);
    family.add(
        "simpleJSONExtractRaw(json, const 'tags')",
        "The JSON text after the first `\"name\":`.",
        "simpleJSONExtractRaw('{\"a\":[1]}', 'a') => '[1]'",
        call -> RowWise.texts(behindName(call, SimpleJsonFunctions::raw)));
    family.add(
        "simpleJSONExtractString(json, const 'name')",
        "The string after the first `\"name\":`.",
        "simpleJSONExtractString('{\"a\":\"b\"}', 'a') => 'b'",
        call -> RowWise.strings(PlainType.STRING, behindName(call, SimpleJsonFunctions::string)));
  }

  private static <T> RowWise.Row<T> behindName(Call call, Reader<T> reader) {
    RowWise.requireStrings(call, 2);
    String name = new String(Families.constantBytes(call, 1), StandardCharsets.ISO_8859_1);
    byte[] marker = RowWise.bytes('"' + name + "\":");
    return (args, row) -> {
      Values.Strings json = (Values.Strings) args[0];
      int at = ByteMatcher.find(json.bytes, json.from(row), json.to(row), marker);
      int start = at + marker.length;
      return reader.read(
          at < 0
              ? null
              : new String(json.bytes, start, json.to(row) - start, StandardCharsets.ISO_8859_1));
    };
  }

  private static Function number(PlainType type, Reader<Long> reader) {
    return call -> RowWise.longs(type, behindName(call, reader)::of);
  }

  /** The leading digits, also of a string; 0 if the type does not hold them. */
  private static long integer(String rest, boolean signed) {
    Matcher digits = INTEGER.matcher(rest == null ? "" : rest);
    if (!digits.lookingAt()) {
      return 0;
    }
    BigInteger value = new BigInteger(digits.group(1));
    return Numbers.fits(value, signed ? PlainType.INT64 : PlainType.UINT64) ? value.longValue() : 0;
  }

  private static Resolved floats(Call call) {
    RowWise.Row<Double> row =
        behindName(
            call,
            rest -> {
              Matcher number = FLOAT.matcher(rest == null ? "" : rest);
              return number.lookingAt() ? Double.parseDouble(number.group(1)) : 0;
            });
    return new Resolved(
        PlainType.FLOAT64,
        (args, rows) -> {
          double[] out = new double[args[0].size()];
          for (int i = 0; i < out.length; i++) {
            out[i] = row.of(args, i);
          }
          return new Values.Doubles(out, args[0].constant(), null);
        });
  }

  /** The text up to the comma or brace that ends the value. */
  private static String raw(String rest) {
    if (rest == null) {
      return "";
    }
    int depth = 0;
    int at = 0;
    while (at < rest.length()) {
      char c = rest.charAt(at);
      if (depth == 0 && (c == ',' || c == '}')) {
        return rest.substring(0, at);
      }
      depth += c == '[' || c == '{' ? 1 : depth > 0 && (c == ']' || c == '}') ? -1 : 0;
      at = c == '"' ? endOfString(rest, at) : at + 1;
    }
    return "";
  }

  private static int endOfString(String text, int quote) {
    int at = quote + 1;
    while (at < text.length() && text.charAt(at) != '"') {
      at += text.charAt(at) == '\\' ? 2 : 1;
    }
    return Math.min(at + 1, text.length());
  }

  private static byte[] string(String rest) {
    if (rest == null || !rest.startsWith("\"")) {
      return new byte[0];
    }
    String quoted = rest.substring(0, endOfString(rest, 0));
    if (quoted.indexOf('\\') < 0 && quoted.length() > 1 && quoted.endsWith("\"")) {
      return RowWise.bytes(quoted.substring(1, quoted.length() - 1));
    }
    byte[] json = RowWise.bytes(quoted);
    return JsonNode.parse(json, 0, json.length, List.of()).text().getBytes(StandardCharsets.UTF_8);
  }
}
