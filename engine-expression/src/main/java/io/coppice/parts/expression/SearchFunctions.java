package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;

/** The {@code multiSearch} functions, which look for several substrings. Stateless. */
final class SearchFunctions {
  private SearchFunctions() {}

  static void register(Family family) {
    for (String variant : List.of("", "CaseInsensitive", "UTF8", "CaseInsensitiveUTF8")) {
      String signature = variant + "(String, ['blue', '77'])";
      String how =
          (variant.startsWith("Case") ? ", ignoring case" : "")
              + (variant.endsWith("UTF8") ? ", in UTF-8 characters." : ".");
      String example = variant + "('hello', ['x', 'l']) => ";
      family.add(
          "multiSearchAny" + signature,
          "Whether any of the substrings occurs" + how,
          "multiSearchAny" + example + "1",
          reduced(PlainType.UINT8, positions -> firstIndex(positions) > 0 ? 1 : 0));
      family.add(
          "multiSearchFirstIndex" + signature,
          "The index of the first substring in the array that occurs, or 0" + how,
          "multiSearchFirstIndex" + example + "2",
          reduced(PlainType.UINT64, SearchFunctions::firstIndex));
      family.add(
          "multiSearchFirstPosition" + signature,
          "The leftmost position of any substring, or 0" + how,
          "multiSearchFirstPosition" + example + "3",
          reduced(
              PlainType.UINT64,
              positions -> Arrays.stream(positions).filter(at -> at > 0).min().orElse(0)));
      family.add(
          "multiSearchAllPositions" + signature,
          "The position of each substring, or 0" + how,
          "multiSearchAllPositions" + example + "[0,3]",
          SearchFunctions::all);
    }
  }

  private static long firstIndex(long[] positions) {
    for (int i = 0; i < positions.length; i++) {
      if (positions[i] > 0) {
        return i + 1L;
      }
    }
    return 0;
  }

  private static Function reduced(PlainType type, ToLongFunction<long[]> reduce) {
    return call -> {
      RowWise.Row<long[]> positions = positions(call);
      return RowWise.longs(type, (args, row) -> reduce.applyAsLong(positions.of(args, row)));
    };
  }

  private static Resolved all(Call call) {
    RowWise.Row<long[]> positions = positions(call);
    return new Resolved(
        new ArrayType(PlainType.UINT64),
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Lists needles = (Values.Lists) args[1];
          int[] offsets = new int[count + 1];
          for (int i = 0; i < count; i++) {
            int size = needles.offsets[needles.at(i) + 1] - needles.offsets[needles.at(i)];
            offsets[i + 1] = ValueSizes.elementCount((long) offsets[i] + size);
          }
          long[] out = io.coppice.base.bytes.Heap.longs(offsets[count]);
          for (int i = 0; i < count; i++) {
            System.arraycopy(
                positions.of(args, i), 0, out, offsets[i], offsets[i + 1] - offsets[i]);
          }
          return new Values.Lists(offsets, new Values.Longs(out), Families.allConstant(args), null);
        });
  }

  /** For each needle its first position, counted from 1, or 0. */
  private static RowWise.Row<long[]> positions(Call call) {
    Families.count(call, 2, 2);
    if (call.type(0) != PlainType.STRING) {
      throw Families.illegal(call, 0);
    }
    DataType needle =
        call.type(1) instanceof ArrayType array ? array.element().withoutLowCardinality() : null;
    if (needle != PlainType.STRING) {
      throw Families.illegal(call, 1);
    }
    boolean anyCase = call.name().contains("CaseInsensitive");
    boolean characters = call.name().endsWith("UTF8");
    return (args, row) -> {
      byte[] text = folded(((Values.Strings) args[0]).get(row), anyCase, characters);
      Values.Lists needles = (Values.Lists) args[1];
      int first = needles.offsets[needles.at(row)];
      long[] positions = new long[needles.offsets[needles.at(row) + 1] - first];
      // As in ClickHouse, an empty text has not even an empty needle.
      for (int i = 0; i < positions.length && text.length > 0; i++) {
        byte[] wanted =
            folded(((Values.Strings) needles.elements).get(first + i), anyCase, characters);
        int at = ByteMatcher.find(text, 0, text.length, wanted);
        positions[i] = at < 0 ? 0 : 1 + (characters ? StringFunctions.points(text, 0, at) : at);
      }
      return positions;
    };
  }

  private static byte[] folded(byte[] text, boolean anyCase, boolean characters) {
    if (!anyCase) {
      return text;
    }
    if (!characters || ByteMatcher.isAscii(text, 0, text.length)) {
      return StringFunctions.lower(text);
    }
    int[] lower =
        new String(text, StandardCharsets.UTF_8).codePoints().map(Character::toLowerCase).toArray();
    return new String(lower, 0, lower.length).getBytes(StandardCharsets.UTF_8);
  }
}
