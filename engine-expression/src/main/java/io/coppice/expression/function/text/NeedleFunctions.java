package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_STRINGS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.regex.CaseFolding;
import io.coppice.expression.regex.Needle;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** Finds, counts and replaces one substring, and splits at one. Stateless. */
public final class NeedleFunctions {
  private NeedleFunctions() {}

  public static void register(Family family) {
    family.add(
        "startsWith(String, 'red')",
        "Whether a string has a prefix.",
        "startsWith('hello', 'he') => 1",
        call -> affix(call, true),
        SAFE_FOR_STRINGS);
    family.add(
        "endsWith(String, '7')",
        "Whether a string has a suffix.",
        "endsWith('hello', 'lo') => 1",
        call -> affix(call, false),
        SAFE_FOR_STRINGS);
    family.add(
        "position(String, 'blue')",
        "The position of a substring in bytes from 1, or 0. A third argument is the start.",
        "position('hello', 'l') => 3",
        TextArguments.takingEnums(NeedleFunctions::position),
        SAFE_FOR_STRINGS);
    family.add(
        "positionCaseInsensitive(String, 'BLUE')",
        "As `position`, ignoring the case of ASCII letters.",
        "positionCaseInsensitive('hello', 'L') => 3",
        TextArguments.takingEnums(NeedleFunctions::position));
    for (String variant : List.of("UTF8", "CaseInsensitive", "CaseInsensitiveUTF8")) {
      String how =
          variant.equals("UTF8")
              ? ", for texts in UTF-8."
              : variant.endsWith("UTF8")
                  ? ", ignoring the case of all letters."
                  : ", ignoring the case of ASCII letters.";
      family.add(
          "startsWith" + variant + "(String, 'red')",
          "As `startsWith`" + how,
          "startsWith" + variant + "('äb', 'ä') => 1",
          call -> affix(call, true));
      family.add(
          "endsWith" + variant + "(String, '7')",
          "As `endsWith`" + how,
          "endsWith" + variant + "('bä', 'ä') => 1",
          call -> affix(call, false));
    }
    family.add(
        "positionUTF8(String, 'n')",
        "As `position`, in characters.",
        "positionUTF8('äbc', 'c') => 3",
        TextArguments.takingEnums(NeedleFunctions::position));
    family.add(
        "positionCaseInsensitiveUTF8(String, 'N')",
        "As `positionUTF8`, ignoring the case of all letters.",
        "positionCaseInsensitiveUTF8('xÄb', 'äB') => 2",
        TextArguments.takingEnums(NeedleFunctions::position));
    family.add(
        "locate('blue', String)",
        "As `position`, with the substring first.",
        "locate('l', 'hello') => 3",
        call ->
            Formulas.of(
                call,
                call.count() == 3 ? 3 : 2,
                call.count() == 3 ? "position(b, a, c)" : "position(b, a)"));
    family.add(
        "countSubstringsCaseInsensitiveUTF8(String, 'Ü')",
        "As `countSubstrings`, ignoring the case of all letters.",
        "countSubstringsCaseInsensitiveUTF8('äÄ', 'ä') => 2",
        TextArguments.takingEnums(NeedleFunctions::counted));
    family.add(
        "countSubstrings(String, 'e')",
        "Counts the occurrences that do not overlap.",
        "countSubstrings('aaa', 'aa') => 1",
        TextArguments.takingEnums(NeedleFunctions::counted));
    family.add(
        "countSubstringsCaseInsensitive(String, 'E')",
        "As `countSubstrings`, ignoring the case of ASCII letters.",
        "countSubstringsCaseInsensitive('aA', 'a') => 2",
        TextArguments.takingEnums(NeedleFunctions::counted));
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
        "splitByChar(const ' ', String)",
        "Splits at a byte. A third argument limits the number of pieces.",
        "splitByChar(',', 'a,b') => ['a','b']",
        call -> split(call, true));
    family.add(
        "splitByString(const 'e ', String)",
        "Splits at a string. A third argument limits the number of pieces.",
        "splitByString(', ', 'a, b') => ['a','b']",
        call -> split(call, false));
  }

  private static Resolved affix(Call call, boolean start) {
    TextArguments.strings(call, 2);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values.Strings strings = cased(args[0], call);
          Needle affixes = Needle.of(cased(args[1], call), strings);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.UINT8,
              row -> {
                Needle affix = affixes.ofRow(row);
                int to = strings.to(row);
                int from =
                    start ? strings.from(row) : Math.max(strings.from(row), to - affix.length());
                return affix.isAt(strings.bytes, from, to) ? 1 : 0;
              });
        });
  }

  /** Checks a string, a substring, and perhaps where to start. */
  private static void requireSearch(Call call) {
    call.requireCount(2, 3);
    call.requireSearchable(0);
    TextArguments.plainString(call, 0);
    TextArguments.string(call, 1);
    if (call.count() == 3) {
      TextArguments.integer(call, 2);
    }
  }

  /** The strings in lower case, if the name of the function says that it ignores case. */
  static Values.Strings cased(Values strings, Call call) {
    return !call.name().contains("CaseInsensitive")
        ? (Values.Strings) strings
        : call.name().endsWith("UTF8")
            ? CaseFolding.LOWER.apply(strings)
            : CaseFolding.lowerAscii(strings);
  }

  /** Where the search in a row begins; after its end if the start is. */
  private static int start(
      Values.Strings strings, Values.Longs starts, int row, boolean characters) {
    if (characters && starts.get(row) > 1) {
      int before =
          Utf8Functions.skip(
              strings.bytes, strings.from(row), strings.to(row), starts.get(row) - 2);
      return before == strings.to(row)
          ? before + 1
          : Utf8Functions.skip(strings.bytes, before, strings.to(row), 1);
    }
    return strings.from(row)
        + (int) Math.min(strings.length(row) + 1L, Math.max(1, starts.get(row)) - 1);
  }

  private static Resolved position(Call call) {
    requireSearch(call);
    boolean characters = call.name().endsWith("UTF8");
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          Values.Strings strings = cased(args[0], call);
          Needle needles = Needle.of(cased(args[1], call), strings);
          Values.Longs starts = TextArguments.integers(args, 2, 1);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.UINT64,
              row -> {
                int at =
                    needles
                        .ofRow(row)
                        .find(
                            strings.bytes,
                            start(strings, starts, row, characters),
                            strings.to(row));
                return characters && at >= 0
                    ? 1 + Utf8.count(strings.bytes, strings.from(row), at)
                    : Math.max(0, at + 1 - strings.from(row));
              });
        });
  }

  private static Resolved counted(Call call) {
    requireSearch(call);
    boolean characters = call.name().endsWith("UTF8");
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          Values.Strings strings = cased(args[0], call);
          Needle needles = Needle.of(cased(args[1], call), strings);
          Values.Longs starts = TextArguments.integers(args, 2, 1);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.UINT64,
              row ->
                  count(
                      strings.bytes,
                      start(strings, starts, row, characters),
                      strings.to(row),
                      needles.ofRow(row)));
        });
  }

  private static int count(byte[] bytes, int from, int to, Needle needle) {
    int count = 0;
    for (int at = from; needle.length() > 0; at += needle.length()) {
      at = needle.find(bytes, at, to);
      if (at < 0) {
        break;
      }
      count++;
    }
    return count;
  }

  private static Resolved replace(Call call, boolean all) {
    TextArguments.strings(call, 3);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Needle needles = Needle.of(args[1], strings);
          Values.Strings replacements = ((Values.Strings) args[2]).padded();
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                Needle needle = needles.ofRow(row);
                int from = strings.from(row);
                int to = strings.to(row);
                for (boolean more = needle.length() > 0; more; more = all) {
                  int at = needle.find(strings.bytes, from, to);
                  if (at < 0) {
                    break;
                  }
                  out.append(strings.bytes, from, at);
                  out.append(replacements, row);
                  from = at + needle.length();
                }
                out.append(strings.bytes, from, to);
              });
        });
  }

  private static Resolved split(Call call, boolean byChar) {
    call.requireCount(2, 3);
    TextArguments.plainString(call, 1);
    byte[] separator = call.constantBytes(0);
    if (byChar && separator.length != 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "splitByChar: the separator must be one byte");
    }
    long limit = call.count() == 3 ? call.constantLong(2) : 0;
    long most = limit > 0 ? limit : Long.MAX_VALUE;
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) ->
            separator.length == 0
                ? eachByte(args[1], most)
                : separator.length == 1 && limit <= 0
                    ? ByteSplit.of((Values.Strings) args[1], separator[0])
                    : pieces(
                        args[1], new Needle(separator).within((Values.Strings) args[1]), most));
  }

  private static Values eachByte(Values strings, long most) {
    return TextLoops.arrays(
        strings,
        (bytes, from, to, out) -> {
          for (int at = from; at < to && at - from < most; at++) {
            out.add(bytes, at, at + 1);
          }
        });
  }

  private static Values pieces(Values strings, Needle separator, long most) {
    return TextLoops.arrays(
        strings,
        (bytes, from, to, out) -> {
          int start = from;
          for (long left = most; left > 0; left--) {
            int at = separator.find(bytes, start, to);
            out.add(bytes, start, at < 0 ? to : at);
            if (at < 0) {
              break;
            }
            start = at + separator.length();
          }
        });
  }
}
