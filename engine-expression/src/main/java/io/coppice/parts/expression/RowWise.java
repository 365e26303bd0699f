package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Loops for functions that compute one row at a time. A text here has one character for each byte,
 * so that values that are not UTF-8 survive. Stateless.
 */
final class RowWise {
  private RowWise() {}

  /** The result of one row. */
  interface Row<T> {
    T of(Values[] args, int row);
  }

  /** The same for results that are held as longs. */
  interface LongRow {
    long of(Values[] args, int row);
  }

  static String text(Values strings, int row) {
    Values.Strings values = (Values.Strings) strings;
    return new String(
        values.bytes, values.from(row), values.length(row), StandardCharsets.ISO_8859_1);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  static long number(Values longs, int row) {
    return ((Values.Longs) longs).values()[longs.at(row)];
  }

  /** Refuses a call unless it has exactly so many arguments, all of them strings. */
  static void requireStrings(Call call, int count) {
    Families.count(call, count, count);
    for (int i = 0; i < count; i++) {
      if (!call.type(i).isStringOrFixedString()) {
        throw Families.illegal(call, i);
      }
    }
  }

  static Resolved longs(DataType type, LongRow function) {
    return new Resolved(
        type,
        (args, rows) -> {
          long[] out = new long[Families.rows(args, rows)];
          for (int i = 0; i < out.length; i++) {
            out[i] = function.of(args, i);
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** A function whose results are held as bytes. */
  static Resolved strings(DataType type, Row<byte[]> function) {
    return new Resolved(
        type,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            out.add(function.of(args, i));
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  static Resolved texts(Row<String> function) {
    return strings(PlainType.STRING, (args, row) -> bytes(function.of(args, row)));
  }

  static Resolved textArrays(Row<List<String>> function) {
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) -> {
          int count = Families.rows(args, rows);
          int[] offsets = new int[count + 1];
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            List<String> texts = function.of(args, i);
            texts.forEach(text -> out.add(bytes(text)));
            offsets[i + 1] = ValueSizes.elementCount((long) offsets[i] + texts.size());
          }
          return new Values.Lists(offsets, out.build(null), Families.allConstant(args), null);
        });
  }
}
