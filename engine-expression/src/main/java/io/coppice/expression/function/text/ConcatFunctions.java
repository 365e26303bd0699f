package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_STRINGS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.function.array.ArrayReshaping;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Joins values as text. Stateless. */
public final class ConcatFunctions {
  private ConcatFunctions() {}

  public static void register(Family family) {
    family.add(
        "concat(String, '-', word) | (word, Int32)",
        "Joins values as text, or joins arrays, maps or tuples.",
        "concat('a', 1) => 'a1'",
        call -> ArrayReshaping.concatContainers(call).orElseGet(() -> concat(call)),
        ZONE,
        SAFE_FOR_STRINGS);
    family.add(
        "concatAssumeInjective(String, '-', word)",
        "As `concat`.",
        "concatAssumeInjective('a', 1) => 'a1'",
        ConcatFunctions::concat,
        ZONE);
    for (String name : List.of("concatWithSeparator", "concatWithSeparatorAssumeInjective")) {
      family.add(
          name + "('-', word, Int32)",
          "Joins values as text, with the first between the others.",
          name + "('-', 'a', 1) => 'a-1'",
          call -> {
            call.requireCount(1, Integer.MAX_VALUE);
            TextArguments.string(call, 0);
            return Formulas.of(
                call,
                call.count(),
                IntStream.range(1, call.count())
                    .mapToObj(i -> ", " + Formulas.name(i))
                    .collect(Collectors.joining(", a", "concat(''", ")")));
          },
          ZONE);
    }
    family.add(
        "format(const '{}: {}', word, Int32)",
        "Puts the arguments in place of `{}`, or of `{0}`, `{1}` and so on.",
        "format('{1}{0}', 'a', 'b') => 'ba'",
        ConcatFunctions::format,
        ZONE);
    family.add(
        "arrayStringConcat(Array(String), const ', ')",
        "Joins the elements that are not NULL, with an optional separator.",
        "arrayStringConcat(['a', 'b'], '-') => 'a-b'",
        ConcatFunctions::joined,
        ZONE);
  }

  private static Values.Strings text(Call call, Values[] args, int index) {
    return call.type(index).isStringOrFixedString()
        ? (Values.Strings) args[index]
        : Conversions.toText(args[index], call.type(index), call.defaultZone());
  }

  private static Values.Strings concatenated(
      List<Values.Strings> columns, Values[] args, int rows) {
    Values.Strings[] parts =
        columns.stream()
            .filter(part -> part.end() > 0)
            .map(Values.Strings::padded)
            .toArray(Values.Strings[]::new);
    return Slices.joined(parts, Kernel.rows(args, rows), Kernel.allConstant(args));
  }

  private static Resolved concat(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          List<Values.Strings> parts = new ArrayList<>();
          for (int i = 0; i < args.length; i++) {
            parts.add(text(call, args, i));
          }
          return concatenated(parts, args, rows);
        });
  }

  private static Resolved format(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<Values.Strings> texts = new ArrayList<>();
    List<Integer> indexes = new ArrayList<>();
    parse(call, texts, indexes);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings[] printed = new Values.Strings[args.length];
          Arrays.setAll(printed, i -> text(call, args, i));
          List<Values.Strings> parts = new ArrayList<>(texts.subList(0, 1));
          for (int i = 0; i < indexes.size(); i++) {
            parts.add(printed[indexes.get(i)]);
            parts.add(texts.get(i + 1));
          }
          return concatenated(parts, args, rows);
        });
  }

  /** Collects the arguments that a pattern names, and the texts around them. */
  private static void parse(Call call, List<Values.Strings> texts, List<Integer> indexes) {
    String pattern = ByteText.of(call.constantBytes(0));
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
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "function format: the pattern has a '{' without a closing '}'");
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
              ErrorCode.BAD_ARGUMENTS,
              "function format: '{%s}' in the pattern is not an argument number; write {} or {0}",
              inside);
        }
        if (numbered && next > 0) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "function format: the pattern mixes {} with numbered fields such as {0}; use only one kind");
        }
        if (index + 1 >= call.count()) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "function format: the pattern refers to argument %d, which is not given",
              index);
        }
        texts.add(constant(text));
        text.setLength(0);
        indexes.add(index + 1);
        i = end;
      } else {
        text.append(c);
      }
    }

    texts.add(constant(text));
  }

  private static Values.Strings constant(StringBuilder text) {
    return Values.Strings.constant(ByteText.bytes(text.toString()));
  }

  /** The elements that are not NULL, as text, with a separator between them. */
  private static Resolved joined(Call call) {
    call.requireCount(1, 2);
    if (!(call.type(0) instanceof ArrayType array)) {
      throw call.illegalType(0);
    }
    byte[] separator = call.count() == 1 ? new byte[0] : call.constantBytes(1);
    DataType element = array.element().bare();
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Lists lists = ((Values.Lists) args[0]).packed(args[0].size());
          if (lists.elements instanceof Values.Nothings) {
            return TextLoops.rows(args, rows, (row, out) -> {});
          }
          if (lists.elements.nulls() != null) {
            lists = new ElementMatches(lists, NullFlags.not(lists.elements.nulls())).kept();
          }
          Values.Strings texts =
              element == PlainType.STRING
                  ? (Values.Strings) lists.elements
                  : Conversions.toText(lists.elements, element, call.defaultZone());
          return Conversions.constantLike(Slices.joined(lists.offsets, texts, separator), args[0]);
        });
  }
}
