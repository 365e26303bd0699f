package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** Strings split, joined, padded, counted, and in Base64. Stateless. */
final class TextFunctions {
  private static final int MAX_PADDED = 1 << 24;

  private TextFunctions() {}

  private interface ToBytes {
    byte[] of(byte[] value);
  }

  static void register(Family family) {
    family.add(
        "base64Encode(String)",
        "Encodes as Base64.",
        "base64Encode('hi') => 'aGk='",
        call -> mapped(call, Base64.getEncoder()::encode));
    family.add(
        "base64Decode(base64)",
        "Decodes Base64.",
        "base64Decode('aGk=') => 'hi'",
        call -> mapped(call, value -> decoded(call, value)));
    family.add(
        "arrayStringConcat(Array(String), const ', ')",
        "Joins the elements that are not NULL, with an optional separator.",
        "arrayStringConcat(['a', 'b'], '-') => 'a-b'",
        TextFunctions::joined,
        ZONE);
    family.add(
        "splitByString(const 'e ', String)",
        "Splits at a string. A third argument limits the number of pieces.",
        "splitByString(', ', 'a, b') => ['a','b']",
        TextFunctions::split);
    family.add(
        "leftPad(word, 10, const '*')",
        "Pads on the left, or cuts, to a length in bytes.",
        "leftPad('7', 3, '0') => '007'",
        call -> padded(call, true));
    family.add(
        "rightPad(word, 10, const '*')",
        "Pads on the right, or cuts, to a length in bytes.",
        "rightPad('7', 3, '0') => '700'",
        call -> padded(call, false));
    family.add(
        "countSubstrings(String, 'e')",
        "Counts the occurrences that do not overlap.",
        "countSubstrings('aaa', 'aa') => 1",
        StringFunctions.takingEnums(call -> counted(call, false)));
    family.add(
        "countSubstringsCaseInsensitive(String, 'E')",
        "As `countSubstrings`, ignoring the case of ASCII letters.",
        "countSubstringsCaseInsensitive('aA', 'a') => 2",
        StringFunctions.takingEnums(call -> counted(call, true)));
    family.add(
        "positionCaseInsensitive(String, 'BLUE')",
        "As `position`, ignoring the case of ASCII letters.",
        "positionCaseInsensitive('hello', 'L') => 3",
        StringFunctions.takingEnums(TextFunctions::positioned));
  }

  private static void string(Call call, int index) {
    if (!call.type(index).isStringOrFixedString()) {
      throw Families.illegal(call, index);
    }
  }

  /** As string, but FixedString is none. */
  private static void plainString(Call call, int index) {
    if (call.type(index) != PlainType.STRING) {
      throw Families.illegal(call, index);
    }
  }

  private static Resolved mapped(Call call, ToBytes function) {
    Families.count(call, 1, 1);
    string(call, 0);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.StringsBuilder out = new Values.StringsBuilder(strings.size());
          for (int i = 0; i < strings.size(); i++) {
            out.add(function.of(strings.get(i)));
          }
          return Conversions.constantLike(out.build(null), strings);
        });
  }

  private static byte[] decoded(Call call, byte[] value) {
    try {
      if (value.length % 4 != 0) {
        throw new IllegalArgumentException("length " + value.length);
      }
      return Base64.getDecoder().decode(value);
    } catch (IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          "function " + call.name() + ": this is not Base64: " + e.getMessage(),
          e);
    }
  }

  /** The elements that are not NULL, as text, with a separator between them. */
  private static Resolved joined(Call call) {
    Families.count(call, 1, 2);
    if (!(call.type(0) instanceof ArrayType array)) {
      throw Families.illegal(call, 0);
    }
    byte[] separator = call.count() == 1 ? new byte[0] : Families.constantBytes(call, 1);
    DataType element = array.element().bare();
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          Values elements = lists.elements;
          Values.StringsBuilder out = new Values.StringsBuilder(lists.size());
          Values.Strings texts =
              elements instanceof Values.Nothings
                  ? null
                  : element == PlainType.STRING
                      ? (Values.Strings) elements
                      : Conversions.toText(elements, element, call.defaultZone());
          for (int i = 0; i < lists.size(); i++) {
            boolean first = true;
            for (int j = lists.offsets[i]; texts != null && j < lists.offsets[i + 1]; j++) {
              if (elements.isNull(j)) {
                continue;
              }
              if (!first) {
                out.append(separator, 0, separator.length);
              }
              first = false;
              out.append(texts.bytes, texts.from(j), texts.to(j));
            }
            out.end();
          }
          return Conversions.constantLike(out.build(null), lists);
        });
  }

  private interface ToParts {
    void of(byte[] value, List<byte[]> to);
  }

  /** An array of strings for each row of {@code strings}. */
  private static Values lists(Values.Strings strings, ToParts parts) {
    int[] offsets = new int[strings.size() + 1];
    List<byte[]> all = new ArrayList<>();
    for (int i = 0; i < strings.size(); i++) {
      parts.of(strings.get(i), all);
      offsets[i + 1] = all.size();
    }
    Values.StringsBuilder out = new Values.StringsBuilder(all.size());
    all.forEach(out::add);
    return new Values.Lists(offsets, out.build(null), strings.constant(), null);
  }

  private static Resolved split(Call call) {
    Families.count(call, 2, 3);
    plainString(call, 1);
    byte[] separator = Families.constantBytes(call, 0);
    long most = call.count() == 3 ? Families.constantLong(call, 2) : 0;
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) ->
            lists((Values.Strings) args[1], (value, to) -> split(value, separator, most, to)));
  }

  private static void split(byte[] value, byte[] separator, long most, List<byte[]> to) {
    int from = 0;
    int step = separator.length == 0 ? 1 : 0;
    long parts = 0;
    while (from + step <= value.length) {
      int at =
          separator.length == 0
              ? Math.min(from + 1, value.length)
              : ByteMatcher.find(value, from, value.length, separator);
      boolean last = at < 0 || (step == 1 && at == value.length);
      if (last || (most > 0 && parts + 1 >= most)) {
        int end = most > 0 && !last ? at : value.length;
        to.add(ValueSizes.kept(Arrays.copyOfRange(value, from, end)));
        return;
      }
      to.add(ValueSizes.kept(Arrays.copyOfRange(value, from, at)));
      parts++;
      from = at + separator.length;
    }
  }

  private static Resolved padded(Call call, boolean left) {
    Families.count(call, 2, 3);
    string(call, 0);
    if (!call.type(1).isIntegerOrBool() || Types.big(call.type(1))) {
      throw Families.illegal(call, 1);
    }
    byte[] given = call.count() == 3 ? Families.constantBytes(call, 2) : new byte[] {' '};
    byte[] filler = given.length == 0 ? new byte[] {' '} : given;
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = (Values.Strings) args[0];
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            long wanted = ((Values.Longs) args[1]).values()[args[1].at(i)];
            if (wanted < 0 || wanted > MAX_PADDED) {
              throw EngineException.of(
                  wanted < 0
                      ? ErrorCode.INDEX_OF_POSITIONAL_ARGUMENT_IS_OUT_OF_RANGE
                      : ErrorCode.TOO_LARGE_STRING_SIZE,
                  "function %s: a length of %d, it is 0 to %d",
                  call.name(),
                  wanted,
                  MAX_PADDED);
            }
            int size = strings.length(i);
            int kept = (int) Math.min(size, wanted);
            if (!left) {
              out.append(strings.bytes, strings.from(i), strings.from(i) + kept);
            }
            for (int j = 0; j < wanted - size; j++) {
              out.append(filler[j % filler.length]);
            }
            if (left) {
              out.append(strings.bytes, strings.from(i), strings.from(i) + kept);
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private interface OfStrings {
    long of(byte[] value, byte[] needle, long start);
  }

  /** A number told of a string, a part of it, and perhaps where to start. */
  private static Resolved searched(Call call, boolean anyCase, OfStrings search) {
    Families.count(call, 2, 3);
    Families.searched(call, 0);
    plainString(call, 0);
    string(call, 1);
    if (call.count() == 3) {
      StringFunctions.integer(call, 2);
    }
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          long[] out = new long[Families.rows(args, rows)];
          for (int i = 0; i < out.length; i++) {
            byte[] value = ((Values.Strings) args[0]).get(i);
            byte[] needle = ((Values.Strings) args[1]).get(i);
            long start = args.length == 3 ? ((Values.Longs) args[2]).values()[args[2].at(i)] : 1;
            out[i] =
                search.of(
                    anyCase ? StringFunctions.lower(value) : value,
                    anyCase ? StringFunctions.lower(needle) : needle,
                    Math.max(1, start) - 1);
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  private static Resolved counted(Call call, boolean anyCase) {
    return searched(
        call,
        anyCase,
        (value, needle, start) -> {
          long count = 0;
          long from = start;
          while (needle.length > 0 && from < value.length) {
            int at = ByteMatcher.find(value, (int) from, value.length, needle);
            if (at < 0) {
              break;
            }
            count++;
            from = at + (long) needle.length;
          }
          return count;
        });
  }

  private static Resolved positioned(Call call) {
    return searched(
        call,
        true,
        (value, needle, start) ->
            start > value.length
                ? 0
                : ByteMatcher.find(value, (int) start, value.length, needle) + 1L);
  }
}
