package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Kernel;
import io.coppice.parts.expression.Function.Resolved;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Strings as bytes; functions ending in UTF8 count characters. */
final class StringFunctions {
  private static final int MAX_REPEATED = 1 << 28;

  private StringFunctions() {}

  private interface ToLong {
    long of(byte[] bytes, int from, int to);
  }

  private static final ToLong SIZE = (bytes, from, to) -> to - from;

  private interface ToBytes {
    byte[] of(byte[] value);
  }

  static void register(Family family) {
    family.add(
        "length(String) | (Array(Int32))",
        "The bytes of a string, or the elements of an array or map.",
        "length('héllo') => 6",
        call -> measure(call, PlainType.UINT64, SIZE),
        EAGER);
    family.add(
        "lengthUTF8(String)",
        "The number of code points.",
        "lengthUTF8('héllo') => 5",
        call -> measure(call, PlainType.UINT64, StringFunctions::points));
    family.add(
        "empty(String) | (Array(Int32))",
        "Whether a string, array or map is empty, or a UUID or address is zero.",
        "empty('') => 1",
        call -> measure(call, PlainType.UINT8, (b, f, t) -> t == f ? 1 : 0),
        EAGER);
    family.add(
        "notEmpty(String) | (Array(Int32))",
        "The opposite of `empty`.",
        "notEmpty('') => 0",
        call -> measure(call, PlainType.UINT8, (b, f, t) -> t > f ? 1 : 0),
        EAGER);
    family.add(
        "lower(String)",
        "ASCII letters in lower case.",
        "lower('Ab') => 'ab'",
        call -> recased(call, 'A'));
    family.add(
        "upper(String)",
        "ASCII letters in upper case.",
        "upper('Ab') => 'AB'",
        call -> recased(call, 'a'));
    family.add(
        "reverse(String)",
        "The bytes in reverse order.",
        "reverse('abc') => 'cba'",
        call -> mapped(call, StringFunctions::reversed));
    family.add(
        "concat(String, '-', word) | (word, Int32)",
        "Joins values as text, or joins arrays, maps or tuples.",
        "concat('a', 1) => 'a1'",
        call -> ArrayShapes.concatContainers(call).orElseGet(() -> concat(call)),
        ZONE);
    family.add(
        "substring(String, 2, 5)",
        "The bytes from a position, of an optional length. Negative numbers count from the end.",
        "substring('hello', 2, 3) => 'ell'",
        takingEnums(StringFunctions::substring));
    family.add(
        "left(String, 3)",
        "The first bytes.",
        "left('hello', 2) => 'he'",
        call -> side(call, true));
    family.add(
        "right(String, 3)",
        "The last bytes.",
        "right('hello', 2) => 'lo'",
        call -> side(call, false));
    family.add(
        "startsWith(String, 'red')",
        "Whether a string has a prefix.",
        "startsWith('hello', 'he') => 1",
        call -> affix(call, true));
    family.add(
        "endsWith(String, '7')",
        "Whether a string has a suffix.",
        "endsWith('hello', 'lo') => 1",
        call -> affix(call, false));
    family.add(
        "position(String, 'blue')",
        "The position of a substring in bytes from 1, or 0. A third argument is the start.",
        "position('hello', 'l') => 3",
        takingEnums(StringFunctions::position));
    family.add(
        "hasToken(String, const 'blue')",
        "Whether a word occurs between ASCII separators.",
        "hasToken('a bc', 'b') => 0",
        StringFunctions::hasToken);
    family.add(
        "replaceAll(String, 'e', 'ee')",
        "Replaces each occurrence of a substring.",
        "replaceAll('aba', 'a', 'x') => 'xbx'",
        call -> replace(call, true));
    family.add(
        "replaceOne(String, 'e', 'ee')",
        "Replaces the first occurrence of a substring.",
        "replaceOne('aba', 'a', 'x') => 'xba'",
        call -> replace(call, false));
    family.add(
        "trimLeft(String)",
        "Removes leading spaces, or the bytes of a second argument.",
        "trimLeft(' a ') => 'a '",
        call -> trim(call, true, false));
    family.add(
        "trimRight(String)",
        "Removes trailing spaces, or the bytes of a second argument.",
        "trimRight(' a ') => ' a'",
        call -> trim(call, false, true));
    family.add(
        "trimBoth(String) | (String, const 'r7')",
        "Trims both ends.",
        "trimBoth(' a ') => 'a'",
        call -> trim(call, true, true));
    family.add(
        "hex(UInt64) | (String)",
        "A number or the bytes of a value in hexadecimal.",
        "hex(255) => 'FF'",
        StringFunctions::hex,
        EAGER);
    family.add(
        "unhex(hexadecimal)",
        "The bytes that hexadecimal digits stand for.",
        "unhex('4142') => 'AB'",
        call -> toStrings(call, StringFunctions::unhexed));
    family.add(
        "repeat(word, small)",
        "Repeats a string.",
        "repeat('ab', 2) => 'abab'",
        StringFunctions::repeat);
    family.add(
        "format(const '{}: {}', word, Int32)",
        "Puts the arguments in place of `{}`, or of `{0}`, `{1}` and so on.",
        "format('{1}{0}', 'a', 'b') => 'ba'",
        StringFunctions::format,
        ZONE);
    family.add(
        "splitByChar(const ' ', String)",
        "Splits at a byte. A third argument limits the number of pieces.",
        "splitByChar(',', 'a,b') => ['a','b']",
        StringFunctions::splitByChar);
  }

  /** A function whose first argument is a string, or an enum that stands for its name. */
  static Function takingEnums(Function function) {
    return call -> {
      if (call.count() == 0 || !call.type(0).isEnum()) {
        return function.resolve(call);
      }
      List<Function.Argument> arguments = new ArrayList<>(call.arguments());
      arguments.set(0, new Function.Argument(PlainType.STRING, Optional.empty()));
      Resolved ofText = function.resolve(call.withArguments(arguments));
      return new Resolved(
          ofText.type(),
          (args, rows) -> {
            Values[] named = args.clone();
            named[0] = Conversions.toText(args[0], call.type(0), call.defaultZone());
            return ofText.kernel().run(named, rows);
          });
    };
  }

  private static Values.Strings strings(Call call, Values[] args, int index) {
    if (args[index] instanceof Values.Strings strings) {
      return strings;
    }
    throw Families.illegal(call, index);
  }

  private static void string(Call call, int index) {
    if (!call.type(index).isStringOrFixedString()) {
      throw Families.illegal(call, index);
    }
  }

  // Measures

  private static Resolved measure(Call call, PlainType result, ToLong measure) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    boolean list = (type.isArray() || type.isMap()) && !call.name().endsWith("UTF8");
    boolean fixedSize =
        (type == PlainType.UUID || type == PlainType.IPV6 || type == PlainType.IPV4)
            && call.name().toLowerCase(Locale.ROOT).endsWith("empty");
    if (!list && !fixedSize && !type.isStringOrFixedString()) {
      throw Families.illegal(call, 0);
    }
    if (list || (type == PlainType.STRING && !call.name().endsWith("UTF8"))) {
      return new Resolved(result, (args, rows) -> bySizes(args[0], measure));
    }
    boolean zeros =
        fixedSize
            || (type.isFixedString() && call.name().toLowerCase(Locale.ROOT).endsWith("empty"));
    return new Resolved(
        result,
        (args, rows) -> {
          long[] out = new long[args[0].size()];
          for (int i = 0; i < out.length; i++) {
            if (zeros) {
              byte[] bytes = HashFunctions.memory(args[0], i, type);
              boolean empty = true;
              for (byte b : bytes) {
                empty &= b == 0;
              }
              out[i] = measure.of(null, 0, empty ? 0 : 1);
            } else {
              Values.Strings strings = (Values.Strings) args[0];
              out[i] = measure.of(strings.bytes, strings.offsets[i], strings.offsets[i + 1]);
            }
          }
          return new Values.Longs(out, args[0].constant(), null);
        });
  }

  private static Values bySizes(Values values, ToLong measure) {
    int[] offsets =
        values instanceof Values.Lists lists ? lists.offsets : ((Values.Strings) values).offsets;
    long[] out = new long[values.size()];
    for (int i = 0; i < out.length; i++) {
      out[i] = (long) offsets[i + 1] - offsets[i];
    }
    for (int i = 0; measure != SIZE && i < out.length; i++) {
      out[i] = measure.of(null, 0, (int) out[i]);
    }
    return new Values.Longs(out, values.constant(), null);
  }

  static long points(byte[] bytes, int from, int to) {
    long count = 0;
    for (int i = from; i < to; i++) {
      count += (bytes[i] & 0xC0) != 0x80 ? 1 : 0;
    }
    return count;
  }

  // One string to another

  /** FixedString stays what it is. */
  private static Resolved mapped(Call call, ToBytes function) {
    Families.count(call, 1, 1);
    string(call, 0);
    return new Resolved(call.type(0), mapping(call, function));
  }

  private static Resolved toStrings(Call call, ToBytes function) {
    Families.count(call, 1, 1);
    string(call, 0);
    return new Resolved(PlainType.STRING, mapping(call, function));
  }

  private static Kernel mapping(Call call, ToBytes function) {
    return (args, rows) -> {
      Values.Strings strings = strings(call, args, 0);
      Values.StringsBuilder out = new Values.StringsBuilder(strings.size());
      for (int i = 0; i < strings.size(); i++) {
        out.add(function.of(strings.get(i)));
      }
      return Conversions.constantLike(out.build(null), strings);
    };
  }

  private static Resolved recased(Call call, char first) {
    Families.count(call, 1, 1);
    string(call, 0);
    return new Resolved(
        call.type(0),
        (args, rows) -> {
          Values.Strings strings = strings(call, args, 0);
          byte[] bytes = Heap.copyOf(strings.bytes, strings.offsets[strings.size()]);
          return new Values.Strings(
              flipCase(bytes, first), strings.offsets, strings.constant(), null);
        });
  }

  /** Gives the 26 letters from {@code first} on the other case, in place, eight at a time. */
  private static byte[] flipCase(byte[] value, char first) {
    long ones = 0x0101010101010101L;
    long toFirst = (128 - first) * ones;
    long toBehind = (128 - first - 26) * ones;
    int i = 0;
    for (; i <= value.length - 8; i += 8) {
      long word = Memory.getLong(value, i);
      long low = word & (0x7F * ones);
      long letters = (low + toFirst) & ~(low + toBehind) & ~word & (0x80 * ones);
      Memory.putLong(value, i, word ^ (letters >>> 2));
    }
    for (; i < value.length; i++) {
      if (value[i] >= first && value[i] < first + 26) {
        value[i] ^= 32;
      }
    }
    return value;
  }

  /** The letters of ASCII in lower case, in place. */
  static byte[] lower(byte[] value) {
    return flipCase(value, 'A');
  }

  private static byte[] reversed(byte[] value) {
    for (int i = 0, j = value.length - 1; i < j; i++, j--) {
      byte b = value[i];
      value[i] = value[j];
      value[j] = b;
    }
    return value;
  }

  private static byte[] unhexed(byte[] value) {
    int odd = value.length % 2;
    byte[] out = new byte[(value.length + 1) / 2];
    for (int i = 0; i < value.length; i++) {
      int digit = Character.digit(value[i], 16);
      int at = (i + odd) / 2;
      // What is no digit counts as 255, as there.
      out[at] = (byte) (out[at] * 16 + (digit < 0 ? 255 : digit));
    }
    return out;
  }

  // Several to one

  private static Resolved concat(Call call) {
    if (call.count() < 1) {
      Families.count(call, 1, Integer.MAX_VALUE);
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings[] parts = new Values.Strings[args.length];
          for (int k = 0; k < args.length; k++) {
            parts[k] =
                call.type(k).isStringOrFixedString()
                    ? (Values.Strings) args[k]
                    : Conversions.toText(args[k], call.type(k), call.defaultZone());
          }
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            for (Values.Strings part : parts) {
              out.append(part.bytes, part.from(i), part.to(i));
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static Resolved substring(Call call) {
    Families.count(call, 2, 3);
    string(call, 0);
    integer(call, 1);
    if (call.count() == 3) {
      integer(call, 2);
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            long size = strings.length(i);
            long start = ((Values.Longs) args[1]).values()[args[1].at(i)];
            long length =
                args.length == 3 ? ((Values.Longs) args[2]).values()[args[2].at(i)] : size + 1;
            long from = start > 0 ? start - 1 : start < 0 ? size + start : size;
            long to = length < 0 ? size + length : Math.min(size, from + length);
            if (length >= 0 && from < 0) {
              to = Math.min(size, from + length);
            }
            from = Math.max(0, from);
            if (to > from && from < size) {
              int base = strings.from(i);
              out.append(strings.bytes, base + (int) from, base + (int) Math.min(size, to));
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  static void integer(Call call, int index) {
    if (!call.type(index).isIntegerOrBool() || Types.big(call.type(index))) {
      throw Families.illegal(call, index);
    }
  }

  private static Resolved side(Call call, boolean left) {
    Families.count(call, 2, 2);
    string(call, 0);
    integer(call, 1);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            int size = strings.length(i);
            long wanted = ((Values.Longs) args[1]).values()[args[1].at(i)];
            int length = (int) Math.max(0, Math.min(size, wanted < 0 ? size + wanted : wanted));
            int from = left ? strings.from(i) : strings.to(i) - length;
            out.add(strings.bytes, from, from + length);
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static Resolved affix(Call call, boolean start) {
    Families.count(call, 2, 2);
    string(call, 0);
    string(call, 1);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.Strings affixes = strings(call, args, 1);
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            int size = strings.length(i);
            int length = affixes.length(i);
            int from = start ? strings.from(i) : strings.to(i) - length;
            out[i] =
                length <= size
                        && Arrays.equals(
                            strings.bytes,
                            from,
                            from + length,
                            affixes.bytes,
                            affixes.from(i),
                            affixes.to(i))
                    ? 1
                    : 0;
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** Letters and digits of ASCII, and all bytes that are not ASCII, make tokens. */
  private static boolean tokenByte(byte b) {
    return (b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z') || (b >= '0' && b <= '9') || b < 0;
  }

  private static Resolved hasToken(Call call) {
    Families.count(call, 2, 2);
    string(call, 0);
    byte[] token = Families.constantBytes(call, 1);
    for (byte b : token) {
      if (!tokenByte(b)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "hasToken: the token '%s' has a byte that separates tokens",
            Families.constantText(call, 1));
      }
    }
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            out[i] = token(strings.bytes, strings.from(i), strings.to(i), token) ? 1 : 0;
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  private static boolean token(byte[] bytes, int from, int to, byte[] token) {
    int at = token.length == 0 ? -1 : ByteMatcher.find(bytes, from, to, token);
    while (at >= 0) {
      int end = at + token.length;
      if ((at == from || !tokenByte(bytes[at - 1])) && (end == to || !tokenByte(bytes[end]))) {
        return true;
      }
      at = ByteMatcher.find(bytes, at + 1, to, token);
    }
    return false;
  }

  private static Resolved position(Call call) {
    Families.count(call, 2, 3);
    string(call, 0);
    Families.searched(call, 0);
    string(call, 1);
    if (call.count() == 3) {
      integer(call, 2);
    }
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.Strings needles = strings(call, args, 1);
          long[] out = new long[count];
          byte[] fixed = needles.constant() ? needles.get(0) : null;
          for (int i = 0; i < count; i++) {
            long start = args.length == 3 ? ((Values.Longs) args[2]).values()[args[2].at(i)] : 1;
            int base = strings.from(i);
            long from =
                base + (start > Integer.MAX_VALUE ? Integer.MAX_VALUE : Math.max(1, start) - 1);
            if (from <= strings.to(i)) {
              int at =
                  ByteMatcher.find(
                      strings.bytes,
                      (int) from,
                      strings.to(i),
                      fixed != null ? fixed : needles.get(i));
              out[i] = at < 0 ? 0 : at - base + 1;
            }
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  private static Resolved replace(Call call, boolean all) {
    Families.count(call, 3, 3);
    string(call, 0);
    string(call, 1);
    string(call, 2);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            byte[] needle = strings(call, args, 1).get(i);
            byte[] replacement = strings(call, args, 2).get(i);
            int from = strings.from(i);
            int to = strings.to(i);
            while (needle.length > 0) {
              int at = ByteMatcher.find(strings.bytes, from, to, needle);
              if (at < 0) {
                break;
              }
              out.append(strings.bytes, from, at);
              out.append(replacement, 0, replacement.length);
              from = at + needle.length;
              if (!all) {
                break;
              }
            }
            out.append(strings.bytes, from, to);
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static Resolved trim(Call call, boolean left, boolean right) {
    Families.count(call, 1, 2);
    string(call, 0);
    String characters = call.count() == 2 ? Families.constantText(call, 1) : " ";
    byte[] set = characters.getBytes(StandardCharsets.UTF_8);
    boolean[] trimmed = new boolean[256];
    for (byte b : set) {
      trimmed[b & 0xff] = true;
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = strings(call, args, 0);
          Values.StringsBuilder out = new Values.StringsBuilder(strings.size());
          for (int i = 0; i < strings.size(); i++) {
            int from = strings.offsets[i];
            int to = strings.offsets[i + 1];
            while (left && from < to && trimmed[strings.bytes[from] & 0xff]) {
              from++;
            }
            while (right && to > from && trimmed[strings.bytes[to - 1] & 0xff]) {
              to--;
            }
            out.add(strings.bytes, from, to);
          }
          return Conversions.constantLike(out.build(null), strings);
        });
  }

  private static Resolved hex(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    boolean whole = type.isIntegerOrBool() || type.isDateOrInstant() || type == PlainType.IPV4;
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int size = args[0].size();
          Values.StringsBuilder out = new Values.StringsBuilder(size);
          for (int i = 0; i < size; i++) {
            byte[] bytes = HashFunctions.memory(args[0], i, type);
            StringBuilder text = new StringBuilder();
            boolean number = whole && !type.isDateTime64();
            if (number) {
              boolean significant = false;
              for (int k = bytes.length - 1; k >= 0; k--) {
                significant |= bytes[k] != 0 || k == 0;
                if (significant) {
                  digits(bytes[k], text);
                }
              }
            } else if (type == PlainType.UUID) {
              for (int k = 0; k < 16; k++) {
                digits(bytes[k < 8 ? 7 - k : 23 - k], text);
              }
            } else {
              for (byte b : bytes) {
                digits(b, text);
              }
            }
            out.add(text.toString().getBytes(StandardCharsets.US_ASCII));
          }
          return Conversions.constantLike(out.build(null), args[0]);
        });
  }

  private static void digits(byte value, StringBuilder out) {
    out.append(Character.toUpperCase(Character.forDigit(value >> 4 & 15, 16)));
    out.append(Character.toUpperCase(Character.forDigit(value & 15, 16)));
  }

  private static Resolved repeat(Call call) {
    Families.count(call, 2, 2);
    if (call.type(0) != PlainType.STRING) {
      throw Families.illegal(call, 0);
    }
    integer(call, 1);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = strings(call, args, 0);
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            long times = Math.max(0, ((Values.Longs) args[1]).values()[args[1].at(i)]);
            if (times > 1000000 || times * strings.length(i) > MAX_REPEATED) {
              throw EngineException.of(
                  ErrorCode.TOO_LARGE_STRING_SIZE, "repeat: %d times is too often", times);
            }
            for (long k = 0; k < times; k++) {
              out.append(strings.bytes, strings.from(i), strings.to(i));
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static Resolved format(Call call) {
    Families.count(call, 1, Integer.MAX_VALUE);
    String pattern = Families.constantText(call, 0);
    List<Object> pieces = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    int next = 0;
    boolean numbered = false;
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      boolean doubled = i + 1 < pattern.length() && pattern.charAt(i + 1) == c;
      if ((c == '{' || c == '}') && doubled) {
        text.append(c);
        i++;
      } else if (c == '{') {
        int end = pattern.indexOf('}', i);
        if (end < 0) {
          throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "format: '{' without '}'");
        }
        String inside = pattern.substring(i + 1, end);
        int index;
        if (inside.isEmpty()) {
          index = next++;
        } else if (inside.matches("[0-9]{1,4}")) {
          index = Integer.parseInt(inside);
          numbered = true;
        } else {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "format: '{%s}' is not an argument number", inside);
        }
        if (numbered && next > 0) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "format: '{}' and numbers cannot be mixed");
        }
        if (index + 1 >= call.count()) {
          throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "format: no argument %d", index);
        }
        pieces.add(text.toString().getBytes(StandardCharsets.UTF_8));
        text.setLength(0);
        pieces.add(index + 1);
        i = end;
      } else {
        text.append(c);
      }
    }
    pieces.add(text.toString().getBytes(StandardCharsets.UTF_8));
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings[] texts = new Values.Strings[args.length];
          for (int k = 1; k < args.length; k++) {
            texts[k] =
                call.type(k).isStringOrFixedString()
                    ? (Values.Strings) args[k]
                    : Conversions.toText(args[k], call.type(k), call.defaultZone());
          }
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            for (Object piece : pieces) {
              if (piece instanceof byte[] bytes) {
                out.append(bytes, 0, bytes.length);
              } else {
                Values.Strings from = texts[(Integer) piece];
                out.append(from.bytes, from.from(i), from.to(i));
              }
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static Resolved splitByChar(Call call) {
    Families.count(call, 2, 3);
    if (call.type(1) != PlainType.STRING) {
      throw Families.illegal(call, 1);
    }
    byte[] separator = Families.constantBytes(call, 0);
    if (separator.length != 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "splitByChar: the separator must be one byte");
    }
    long most = call.count() == 3 ? Families.constantLong(call, 2) : 0;
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) -> {
          Values.Strings strings = strings(call, args, 1);
          int count = strings.size();
          int[] offsets = new int[count + 1];
          List<byte[]> parts = new ArrayList<>();
          for (int i = 0; i < count; i++) {
            int from = strings.offsets[i];
            int to = strings.offsets[i + 1];
            int begin = parts.size();
            for (int j = from; j < to; j++) {
              if (strings.bytes[j] == separator[0]) {
                if (most > 0 && parts.size() - begin + 1 >= most) {
                  to = j;
                  break;
                }
                parts.add(ValueSizes.kept(Arrays.copyOfRange(strings.bytes, from, j)));
                from = j + 1;
              }
            }
            parts.add(ValueSizes.kept(Arrays.copyOfRange(strings.bytes, from, to)));
            offsets[i + 1] = parts.size();
          }
          Values.StringsBuilder out = new Values.StringsBuilder(parts.size());
          parts.forEach(out::add);
          return new Values.Lists(offsets, out.build(null), strings.constant(), null);
        });
  }
}
