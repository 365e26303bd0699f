package io.coppice.expression.function.number;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArraysBuilder;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Counts, rotates, lists and interleaves the bits of integers. Stateless. */
public final class BitFunctions {
  /** For each step and level, where the bits lie while they are spread in groups of 2^level. */
  private static final long[][] GROUPS = new long[9][6];

  static {
    for (int step = 2; step < GROUPS.length; step++) {
      for (int level = 0; level < 6; level++) {
        for (int bit = 0; bit < 64 / step; bit++) {
          GROUPS[step][level] |= 1L << ((bit >> level << level) * (step - 1) + bit);
        }
      }
    }
  }

  private BitFunctions() {}

  public static void register(Family family) {
    family.add(
        "bitCount(UInt64)",
        "Counts the bits that are set.",
        "bitCount(5) => 2",
        BitFunctions::count);
    family.add(
        "bitHammingDistance(UInt64, UInt64)",
        "Counts the bits in which two integers differ.",
        "bitHammingDistance(5, 6) => 2",
        call -> {
          call.requireCount(2, 2);
          boolean words = call.type(0).isNativeInteger() && call.type(1).isNativeInteger();
          return Formulas.of(
              call,
              2,
              words ? "bitCount(bitXor(toUInt64(a), toUInt64(b)))" : "bitCount(bitXor(a, b))");
        });
    family.add(
        "bitRotateLeft(UInt32, small)",
        "Rotates the bits to the left.",
        "bitRotateLeft(129, 1) => 3",
        call -> rotate(call, 1));
    family.add(
        "bitRotateRight(UInt32, small)",
        "Rotates the bits to the right.",
        "bitRotateRight(3, 1) => 129",
        call -> rotate(call, -1));
    family.add(
        "bitTestAll(UInt32, small, 2)",
        "Whether the bits at all positions are set.",
        "bitTestAll(5, 0, 1) => 0",
        call -> tests(call, "least"));
    family.add(
        "bitTestAny(UInt32, small, 2)",
        "Whether a bit at any position is set.",
        "bitTestAny(5, 0, 1) => 1",
        call -> tests(call, "greatest"));
    family.add(
        "bitPositionsToArray(UInt32)",
        "The positions of the bits that are set.",
        "bitPositionsToArray(5) => [0,2]",
        call -> listed(call, true));
    family.add(
        "bitmaskToArray(UInt32)",
        "The powers of two that add up to an integer.",
        "bitmaskToArray(5) => [1,4]",
        call -> listed(call, false));
    family.add(
        "bitmaskToList(UInt32)",
        "As `bitmaskToArray`, as text.",
        "bitmaskToList(5) => '1,4'",
        Formulas.of(1, "arrayStringConcat(bitmaskToArray(a), ',')"));
    family.add(
        "byteSwap(UInt32)",
        "Reverses the bytes of an integer.",
        "byteSwap(256) => 1",
        call -> {
          DataType type = onlyInteger(call);
          int shift = 64 - 8 * type.widthBytes();
          return new Resolved(
              type,
              (args, rows) -> Loops.longs(args[0], type, x -> Long.reverseBytes(x) >>> shift));
        });
    family.add(
        "mortonEncode(UInt32, small)",
        "Interleaves the bits of up to 8 unsigned integers. A first tuple spreads each.",
        "mortonEncode(1, 2) => 9",
        BitFunctions::interleave);
    family.add(
        "hilbertEncode(UInt32, small)",
        "The place of two unsigned integers on a Hilbert curve.",
        "hilbertEncode(3, 4) => 31",
        BitFunctions::toHilbert);
    family.add(
        "hilbertDecode(const 2, 31)",
        "The integers of a place on a Hilbert curve.",
        "hilbertDecode(2, 31) => (3,4)",
        BitFunctions::fromHilbert);
    family.add(
        "mortonDecode(const 2, UInt64)",
        "The integers of a Morton code.",
        "mortonDecode(2, 9) => (1,2)",
        BitFunctions::separate);
  }

  private static DataType onlyInteger(Call call) {
    call.requireCount(1, 1);
    TextArguments.integer(call, 0);
    return call.type(0);
  }

  private static Resolved count(Call call) {
    call.requireCount(1, 1);
    DataType from = call.type(0);
    if (!from.isIntegerOrBool() && !from.isFloat() && !from.isStringOrFixedString()) {
      throw call.illegalType(0);
    }
    DataType type =
        from.isStringOrFixedString()
            ? PlainType.UINT64
            : from.widthBytes() == 32 ? PlainType.UINT16 : PlainType.UINT8;
    return new Resolved(
        type,
        (args, rows) ->
            RawBytes.fitWord(args[0])
                ? Loops.longs(RawBytes.bits(args[0], from), type, Long::bitCount)
                : TextLoops.numbers(
                    RawBytes.of(args[0], from),
                    type,
                    (bytes, start, end) -> {
                      long count = 0;
                      for (int at = start; at < end; at += Long.BYTES) {
                        count +=
                            Long.bitCount(ByteScans.word(bytes, at) & ByteScans.mask(end - at));
                      }
                      return count;
                    }));
  }

  private static Resolved rotate(Call call, int sign) {
    DataType type = call.resolveAs("bitAnd").type();
    TextArguments.integer(call, 0);
    TextArguments.integer(call, 1);
    int bits = 8 * type.widthBytes();
    long mask = -1L >>> (64 - bits);
    return new Resolved(
        type,
        (args, rows) ->
            Loops.longs(
                args[0],
                args[1],
                type,
                (x, by) -> {
                  int left = (int) (sign * by) & (bits - 1);
                  return x << left | (x & mask) >>> (bits - left);
                }));
  }

  private static Resolved tests(Call call, String combine) {
    call.requireCount(2, Integer.MAX_VALUE);
    return Formulas.of(
        call,
        call.count(),
        IntStream.range(1, call.count())
            .mapToObj(i -> "bitTest(a, " + Formulas.name(i) + ")")
            .collect(Collectors.joining(", ", combine + "(", ")")));
  }

  private static Resolved listed(Call call, boolean positions) {
    DataType from = onlyInteger(call);
    DataType element = positions ? PlainType.UINT64 : from;
    long[] all = new long[Long.SIZE];
    Arrays.setAll(all, bit -> positions ? bit : 1L << bit);
    Types.wrap(all, element);
    return Resolved.byColumns(
        new ArrayType(element),
        (args, rows) -> {
          Values.Longs bits = RawBytes.bits(args[0], from);
          return ArraysBuilder.of(
              new Values.Longs(all),
              rows,
              out ->
                  row -> {
                    for (long rest = bits.get(row); rest != 0; rest &= rest - 1) {
                      out.add(Long.numberOfTrailingZeros(rest));
                    }
                    out.end(row);
                  });
        });
  }

  /** Puts {@code step - 1} zeros after each of the bits that fit into a word that way. */
  private static long spread(long value, int step) {
    if (step == 1) {
      return value;
    }
    long[] masks = GROUPS[step];
    long x = value & masks[5];
    for (int level = 4; level >= 0; level--) {
      x = (x | x << Math.min(63, (step - 1) << level)) & masks[level];
    }
    return x;
  }

  private static long gather(long code, int step) {
    if (step == 1) {
      return code;
    }
    long[] masks = GROUPS[step];
    long x = code & masks[0];
    for (int level = 0; level < 5; level++) {
      x = (x | x >>> Math.min(63, (step - 1) << level)) & masks[level + 1];
    }
    return x;
  }

  /** The ratios of a first argument that is a tuple, else a 1 for each dimension. */
  private static int[] ratios(Call call, long dimensions) {
    boolean given = call.type(0).isTuple();
    long[] ratios =
        given
            ? ((Values.Tuples) call.constant(0))
                .elements.stream()
                    .mapToLong(one -> one instanceof Values.Longs ratio ? ratio.get(0) : 0)
                    .toArray()
            : java.util.stream.LongStream.generate(() -> 1)
                .limit(Math.max(0, Math.min(9, dimensions)))
                .toArray();
    if (ratios.length < 1
        || ratios.length > 8
        || Arrays.stream(ratios).anyMatch(ratio -> ratio < 1 || ratio > 8)) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function %s takes 1 to 8 dimensions; if its first argument is a tuple, each number in the tuple must be from 1 to 8",
          call.name());
    }
    return Arrays.stream(ratios).mapToInt(ratio -> (int) ratio).toArray();
  }

  private static void unsigned(Call call, int index) {
    TextArguments.integer(call, index);
    if (Types.signed(call.type(index))) {
      throw call.illegalType(index);
    }
  }

  private static Resolved interleave(Call call) {
    call.requireCount(1, 9);
    int[] ratios = ratios(call, call.count());
    int first = call.type(0).isTuple() ? 1 : 0;
    call.requireCount(first + ratios.length, first + ratios.length);
    IntStream.range(first, call.count()).forEach(i -> unsigned(call, i));
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          Values codes = Values.Longs.constant(0);
          for (int k = 0; k < ratios.length; k++) {
            int place = k;
            codes =
                Loops.longs(
                    codes,
                    args[first + k],
                    PlainType.UINT64,
                    (code, x) ->
                        code
                            | spread(spread(x, ratios[place]) << (ratios[place] - 1), ratios.length)
                                << place);
          }
          return codes;
        });
  }

  private static Resolved separate(Call call) {
    call.requireCount(2, 2);
    unsigned(call, 1);
    int[] ratios = ratios(call, call.type(0).isTuple() ? 0 : call.constantLong(0));
    return Resolved.byColumns(
        Types.tupleOf(java.util.Collections.nCopies(ratios.length, PlainType.UINT64)),
        (args, rows) ->
            new Values.Tuples(
                rows,
                IntStream.range(0, ratios.length)
                    .<Values>mapToObj(
                        k ->
                            Loops.longs(
                                args[1],
                                PlainType.UINT64,
                                code ->
                                    gather(
                                        gather(code >>> k, ratios.length) >>> (ratios[k] - 1),
                                        ratios[k])))
                    .toList(),
                false,
                null));
  }

  private static Resolved toHilbert(Call call) {
    call.requireCount(1, 2);
    IntStream.range(0, call.count()).forEach(i -> unsigned(call, i));
    return new Resolved(
        PlainType.UINT64,
        (args, rows) ->
            args.length == 1
                ? args[0]
                : Loops.longs(
                    args[0],
                    args[1],
                    PlainType.UINT64,
                    (first, second) -> {
                      long x = second;
                      long y = first;
                      long place = 0;
                      for (int bit = (first | second) >>> 32 == 0 ? 31 : -1; bit >= 0; bit--) {
                        long right = x >>> bit & 1;
                        long up = y >>> bit & 1;
                        place = place << 2 | (3 * right ^ up);
                        // The lower quarters are mirrored at a diagonal.
                        long change = (up - 1) & (x ^ y ^ -right);
                        x ^= change;
                        y ^= change;
                      }
                      return place;
                    }));
  }

  private static Resolved fromHilbert(Call call) {
    call.requireCount(2, 2);
    unsigned(call, 1);
    long dimensions = call.constantLong(0);
    if (dimensions != 1 && dimensions != 2) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "function hilbertDecode takes 1 or 2 dimensions");
    }
    return Resolved.byColumns(
        Types.tupleOf(java.util.Collections.nCopies((int) dimensions, PlainType.UINT64)),
        (args, rows) -> {
          if (dimensions == 1) {
            return new Values.Tuples(rows, List.of(args[1]), false, null);
          }
          Values both =
              Loops.longs(
                  args[1],
                  PlainType.UINT64,
                  place -> {
                    long x = 0;
                    long y = 0;
                    for (int bit = 0; bit < 32; bit++) {
                      long right = place >>> (2 * bit + 1) & 1;
                      long up = (place >>> (2 * bit) ^ right) & 1;
                      long change = (up - 1) & (x ^ y ^ -right) & ((1L << bit) - 1);
                      x = (x ^ change) | right << bit;
                      y = (y ^ change) | up << bit;
                    }
                    return y << 32 | x;
                  });
          return new Values.Tuples(
              rows,
              List.of(
                  Loops.longs(both, PlainType.UINT64, xy -> xy >>> 32),
                  Loops.longs(both, PlainType.UINT64, xy -> xy & 0xFFFF_FFFFL)),
              false,
              null);
        });
  }
}
