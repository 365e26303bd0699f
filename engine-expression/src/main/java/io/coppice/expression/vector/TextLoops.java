package io.coppice.expression.vector;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.function.IntToLongFunction;

/**
 * Applies a function of one row to columns of strings, or makes strings. As in {@link Loops}, each
 * lambda of the source code gets a loop of its own. A string is the range {@code [from, to)} of an
 * array that holds the whole column. The result has no NULLs, and is a constant if the argument is.
 * Stateless.
 */
public final class TextLoops {
  private static final LoopCopies<Bodies> COPIES =
      new LoopCopies<>(Bodies.class, new StringLoops());

  private TextLoops() {}

  /** An integer of a string. */
  public interface Measure {
    long of(byte[] bytes, int from, int to);
  }

  /** Appends the result for a string. */
  public interface Writer {
    void write(byte[] bytes, int from, int to, StringsBuilder out);
  }

  /** Appends the result for a row, and reads the arguments itself. */
  public interface RowWriter {
    void write(int row, StringsBuilder out);
  }

  /** The loops, each of which fills {@code out}. */
  interface Bodies {
    void numbers(Values.Strings strings, int from, int to, NumberBuffer out, Measure function);

    void words(long[] words, int widthBytes, NumberBuffer out, Measure function);

    void strings(Values.Strings strings, int from, int to, StringsBuilder out, Writer function);

    void arrays(
        Values.Strings strings,
        int from,
        int to,
        int[] offsets,
        StringsBuilder out,
        Writer function);

    void rows(int from, int to, boolean[] skipped, StringsBuilder out, RowWriter function);
  }

  /** An integer for each string. It has the width of its type, and wraps round. */
  public static Values.Longs numbers(Values strings, DataType type, Measure function) {
    NumberBuffer out = NumberBuffer.forResults(NumberBuffer.layoutOf(type), strings.size());
    Values.Strings texts = (Values.Strings) strings;
    Bodies loops = COPIES.of(function, out.size);
    inPieces(texts, (from, to) -> loops.numbers(texts, from, to, out, function));
    Values.Longs numbers = new Values.Longs(out, null);
    return strings.constant() ? numbers.asConstant() : numbers;
  }

  /** Applies a function to the lowest bytes of numbers, which it sees as strings. */
  public static Values.Longs numbers(
      Values.Longs words, int widthBytes, DataType type, Measure function) {
    NumberBuffer out = NumberBuffer.forResults(NumberBuffer.layoutOf(type), words.size());
    COPIES.of(function, out.size).words(words.values(), widthBytes, out, function);
    Values.Longs numbers = new Values.Longs(out, null);
    return words.constant() ? numbers.asConstant() : numbers;
  }

  /** A part of each string. The function gives one of {@link Slices}. */
  public static Values.Strings slices(Values strings, Measure function) {
    return Slices.cut((Values.Strings) strings, numbers(strings, PlainType.INT64, function));
  }

  /** A part of the first argument in each row, for a function that reads the arguments itself. */
  public static Values.Strings slices(Values[] args, int rows, IntToLongFunction function) {
    return Slices.cut(
        (Values.Strings) args[0],
        Loops.rows(Kernel.rows(args, rows), Kernel.allConstant(args), PlainType.INT64, function));
  }

  /** A string for each string. */
  public static Values.Strings strings(Values strings, Writer function) {
    StringsBuilder out = new StringsBuilder(strings.size());
    Values.Strings texts = (Values.Strings) strings;
    Bodies loops = COPIES.of(function, texts.size());
    inPieces(texts, (from, to) -> loops.strings(texts, from, to, out, function));
    return built(out, strings.constant(), null);
  }

  /** An array of strings for each string. The function ends each element. */
  public static Values.Lists arrays(Values strings, Writer function) {
    Values.Strings texts = (Values.Strings) strings;
    int[] offsets = new int[texts.size() + 1];
    StringsBuilder out = new StringsBuilder(texts.size(), texts.end());
    Bodies loops = COPIES.of(function, texts.size());
    inPieces(texts, (from, to) -> loops.arrays(texts, from, to, offsets, out, function));
    return new Values.Lists(offsets, out.build(null), texts.constant(), null);
  }

  /** A string for each row of some arguments. */
  public static Values.Strings rows(Values[] args, int rows, RowWriter function) {
    return rows(Kernel.rows(args, rows), Kernel.allConstant(args), null, function);
  }

  /** A string for each row of a column. A NULL stays NULL, with an empty string under it. */
  public static Values.Strings rows(Values values, RowWriter function) {
    return rows(values.size(), values.constant(), values.nulls(), function);
  }

  /** Makes a string for each row. If {@code nulls} is not null, it marks the rows that are NULL. */
  public static Values.Strings rows(
      int count, boolean constant, boolean[] nulls, RowWriter function) {
    StringsBuilder out = new StringsBuilder(count);
    RowCost cost = RowCost.current();
    Bodies loops = COPIES.of(function, count);
    for (int from = 0, piece = cost.pieceRows(); from < count; from += piece) {
      int rows = Math.min(piece, count - from);
      int before = out.size();
      cost.spend(rows);
      loops.rows(from, from + rows, nulls, out, function);
      Cancellation.spend((out.size() - before) / Long.BYTES);
    }
    return built(out, constant, nulls);
  }

  private interface Piece {
    void run(int from, int to);
  }

  /** Divides the rows of a column into pieces of bounded size, and counts each as work. */
  private static void inPieces(Values.Strings strings, Piece piece) {
    int[] offsets = strings.offsets;
    for (int from = 0, to; from < strings.size(); from = to) {
      to = strings.size();
      while (to - from > 1
          && Threshold.VECTOR_TEXT_PIECE_BYTES.isExceededBy(offsets[to] - offsets[from])) {
        to = from + (to - from) / 2;
      }
      Cancellation.spend(to - from + (long) (offsets[to] - offsets[from]));
      piece.run(from, to);
    }
  }

  private static Values.Strings built(StringsBuilder out, boolean constant, boolean[] nulls) {
    return constant ? out.build(nulls).asConstant() : out.build(nulls);
  }
}
