package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The functions of strings. They count characters, where ClickHouse's count bytes. */
final class Texts {
  private static final String ASCII = "^[\\x00-\\x7F]*$";

  private final Calls calls;
  private final Conversions conversions;

  Texts(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  /** The translation of a call by its name in small letters; empty if it needs none. */
  Optional<Value> call(String name, List<Value> arguments) {
    if (arguments.isEmpty()
        || !(arguments.get(0).isNull() || Types.isText(arguments.get(0).type()))) {
      return Optional.empty(); // such as the length of an array
    }
    Value text = string(arguments.get(0));
    List<Value> rest = arguments.subList(1, arguments.size());
    if (name.equals("format") || name.equals("printf")) {
      return Optional.of(formatted(name, text, rest));
    }
    return Optional.ofNullable(
        switch (name + "/" + arguments.size()) {
          case "length/1", "char_length/1", "character_length/1" ->
              count(calls.call("lengthUTF8", text));
          case "octet_length/1" -> count(calls.call("length", text));
          case "upper/1", "ucase/1" -> calls.call("upperUTF8", text);
          case "lower/1", "lcase/1" -> calls.call("lowerUTF8", text);
          case "bit_length/1" ->
              count(calls.call("multiply", calls.call("length", text), Value.of(Byte.SIZE)));
          case "initcap/1" ->
              calls.failingIf(
                  calls.test("not", calls.call("match", text, Value.of(ASCII))),
                  ErrorCode.ARGUMENT_OUT_OF_BOUND,
                  "initcap of other characters than ASCII is not supported",
                  calls.call("initcap", text));
          case "starts_with/2" -> calls.test("startsWith", text, string(rest.get(0)));
          case "reverse/1" -> calls.call("reverseUTF8", text);
          case "position/2", "strpos/2", "instr/2" ->
              Calls.cast(
                  "CAST", calls.call("positionUTF8", text, string(rest.get(0))), PlainType.INT64);
          case "substring/2", "substr/2", "substring/3", "substr/3" -> substring(text, rest);
          case "left/2", "right/2" -> calls.call(name + "UTF8", text, integer(rest.get(0)));
          case "lpad/2", "lpad/3", "rpad/2", "rpad/3" -> padded(name, text, rest);
          case "translate/3" -> translated(text, rest.get(0), rest.get(1));
          case "overlay/3", "overlay/4" -> overlay(text, rest);
          case "trimboth/2", "trimleft/2", "trimright/2" -> trimmed(name, text, rest.get(0));
          case "like/2",
              "ilike/2",
              "notlike/2",
              "notilike/2",
              "like/3",
              "ilike/3",
              "notlike/3",
              "notilike/3" ->
              like(name, text, rest);
          default -> null;
        });
  }

  private Value withArguments(String function, Value text, List<Value> rest) {
    return calls.any(function, List.of(), Stream.concat(Stream.of(text), rest.stream()).toList());
  }

  /** DuckDB prints a decimal as a DOUBLE there. */
  private Value formatted(String function, Value pattern, List<Value> values) {
    // ClickHouse prints the bits of a large UInt64 as a negative number for %d.
    IntPredicate signed =
        index ->
            function.equals("printf")
                && pattern.text().map(text -> isSignedField(text, index)).orElse(true);
    Stream<Value> printed =
        IntStream.range(0, values.size())
            .mapToObj(
                i ->
                    values.get(i).type() == PlainType.UINT64 && signed.test(i)
                        ? conversions.to(values.get(i), PlainType.INT64)
                        : values.get(i))
            .map(one -> one.type().isDecimal() ? conversions.to(one, PlainType.FLOAT64) : one)
            .map(
                one ->
                    function.equals("printf")
                            && one.type().isNumber()
                            && one.type() != PlainType.BOOL
                        ? conversions.exact(one)
                        : string(one));
    return withArguments(function, pattern, printed.toList());
  }

  /** Whether a pattern of printf prints one of its values with a sign. */
  private static boolean isSignedField(String pattern, int index) {
    return Pattern.compile("%[^a-zA-Z%]*+[hlL]*+(.)")
        .matcher(pattern)
        .results()
        .map(field -> field.group(1))
        .filter(letter -> !letter.equals("%"))
        .skip(index)
        .limit(1)
        .anyMatch(letter -> letter.matches("[di]"));
  }

  private Value string(Value value) {
    return conversions.to(value, PlainType.STRING);
  }

  private Value integer(Value value) {
    return conversions.to(value, PlainType.INT32);
  }

  private static Value count(Value unsigned) {
    return Calls.cast("CAST", unsigned, PlainType.INT64);
  }

  /** ClickHouse pads with spaces for an empty text, and fails for a negative length. */
  private Value padded(String function, Value text, List<Value> rest) {
    List<Value> arguments = new ArrayList<>(rest);
    if (rest.size() == 2 && rest.get(1).text().filter(String::isEmpty).isPresent()) {
      throw Refusals.unsupported(function + " with an empty text to pad with");
    } else if (rest.get(0).number().filter(length -> length.signum() >= 0).isEmpty()) {
      arguments.set(0, atLeast(integer(rest.get(0)), 0));
    }
    return withArguments(function.equals("lpad") ? "leftPadUTF8" : "rightPadUTF8", text, arguments);
  }

  /** Of a character that is given twice, the first counts. For ClickHouse, the last does. */
  private Value translated(Value text, Value from, Value to) {
    if (from.text().isEmpty() || to.text().isEmpty()) {
      throw Refusals.unsupported("translate with characters that are not literals");
    }
    int[] old = from.text().get().codePoints().toArray();
    int[] replacing = to.text().get().codePoints().toArray();
    StringBuilder keys = new StringBuilder();
    StringBuilder values = new StringBuilder();
    Set<Integer> seen = new HashSet<>();
    for (int i = 0; i < old.length; i++) {
      if (seen.add(old[i])) {
        keys.appendCodePoint(old[i]);
        values.append(i < replacing.length ? Character.toString(replacing[i]) : "");
      }
    }
    return calls.call(
        "translateUTF8", text, Value.of(keys.toString()), Value.of(values.toString()));
  }

  /** The operator {@code ||}, which is NULL if an operand is. */
  Value joined(List<Value> operands) {
    return operands.stream().anyMatch(one -> one.type().isArray())
        ? calls.call("arrayConcat", operands)
        : calls.call("concat", operands.stream().map(this::string).toList());
  }

  /** The function concat, which skips NULL. */
  Value concat(List<Value> arguments) {
    return joined(
        arguments.stream()
            .map(one -> one.nullable() ? calls.call("ifNull", string(one), Value.of("")) : one)
            .toList());
  }

  /** The function concat_ws, which skips NULL. */
  Value separated(Value separator, List<Value> values) {
    if (values.stream().anyMatch(one -> one.type().isArray())) {
      throw Refusals.unsupported("concat_ws of an array, instead of array_to_string,");
    }
    List<Value> strings = values.stream().map(this::string).toList();
    if (separator.text().isEmpty() && !values.isEmpty()) { // ClickHouse takes only a constant
      Value between = string(separator);
      Value all = concat(strings.stream().map(one -> joined(List.of(between, one))).toList());
      return calls.call(
          "substring", all, calls.call("plus", calls.call("length", between), Value.of(1)));
    }
    return strings.stream().anyMatch(Value::nullable)
        ? withArguments("arrayStringConcat", calls.call("array", strings), List.of(separator))
        : withArguments("concatWithSeparator", separator, strings);
  }

  /** The elements of an array as one text. The parser writes an ordered string_agg so. */
  Value elements(Value array, Value separator) {
    Expression.Identifier element = Expression.Identifier.of("element'");
    Value text = string(Value.of(element, array.type().children().get(0)));
    Value lambda =
        Value.of(new Expression.Lambda(List.of(element.name()), text.sql()), text.actual());
    return withArguments(
        "arrayStringConcat", calls.call("arrayMap", lambda, array), List.of(separator));
  }

  /** The positions before the first character count towards the length. A text is a pattern. */
  private Value substring(Value text, List<Value> bounds) {
    Value pattern = bounds.get(0);
    if (bounds.size() == 1
        && pattern.text().filter(one -> !one.matches(" *[-+]?[0-9.]+ *")).isPresent()) {
      return calls.call(
          "if",
          calls.test("match", text, pattern),
          calls.call("extract", text, pattern),
          Value.NULL);
    }
    Value start = integer(bounds.get(0));
    boolean inside = start.number().filter(number -> number.signum() > 0).isPresent();
    Value first = inside ? start : atLeast(start, 1);
    if (bounds.size() == 1) {
      return calls.call("substringUTF8", text, first);
    }
    Value length = integer(bounds.get(1));
    if (length.number().filter(number -> number.signum() >= 0).isEmpty()) {
      length =
          calls.failingIf(
              calls.test("less", length, Value.of(0)),
              ErrorCode.ARGUMENT_OUT_OF_BOUND,
              "the length of a substring is negative",
              length);
    }
    if (!inside) {
      length = atLeast(calls.call("minus", calls.call("plus", start, length), first), 0);
    }
    return calls.call("substringUTF8", text, first, length);
  }

  /** ClickHouse's greatest would skip NULL. */
  private Value atLeast(Value value, int least) {
    return calls.call(
        "if",
        calls.test("less", value, Value.of(least)),
        Value.of(least),
        Calls.cast("CAST", value, PlainType.INT64));
  }

  private Value overlay(Value text, List<Value> rest) {
    Value placed = string(rest.get(0));
    Value start = integer(rest.get(1));
    Value length = rest.size() > 2 ? integer(rest.get(2)) : count(calls.call("lengthUTF8", placed));
    return joined(
        List.of(
            substring(text, List.of(Value.of(1), calls.call("minus", start, Value.of(1)))),
            placed,
            substring(text, List.of(calls.call("plus", start, length)))));
  }

  /** ClickHouse trims bytes, and takes only constant ones. */
  private Value trimmed(String name, Value text, Value characters) {
    String set =
        characters
            .text()
            .orElseThrow(() -> Refusals.unsupported("TRIM of characters that are not a literal"));
    if (set.isEmpty()) {
      return text;
    }
    String side = name.equals("trimboth") ? "Both" : name.equals("trimleft") ? "Left" : "Right";
    if (set.matches(ASCII)) {
      return calls.call("trim" + side, text, characters);
    }
    String any =
        set.codePoints().mapToObj("\\x{%X}"::formatted).collect(Collectors.joining("", "[", "]+"));
    Value left =
        side.equals("Right")
            ? text
            : calls.call("replaceRegexpOne", text, Value.of("^" + any), Value.of(""));
    return side.equals("Left")
        ? left
        : calls.call("replaceRegexpOne", left, Value.of(any + "$"), Value.of(""));
  }

  /** Without ESCAPE, a backslash in a pattern is an ordinary character. */
  private Value like(String name, Value text, List<Value> rest) {
    String function = name.replace("notlike", "notLike").replace("notilike", "notILike");
    Value pattern = string(rest.get(0));
    if (rest.size() == 2) {
      return calls.test(function, text, pattern, rest.get(1));
    }
    return calls.test(
        function,
        text,
        pattern
            .text()
            .map(literal -> Value.of(literal.replace("\\", "\\\\")))
            .orElseGet(() -> calls.call("replaceAll", pattern, Value.of("\\"), Value.of("\\\\"))));
  }
}
