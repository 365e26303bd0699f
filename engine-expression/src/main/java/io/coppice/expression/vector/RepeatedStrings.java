package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/** Spares a costly function the rows that repeat an earlier one. Stateless. */
public final class RepeatedStrings {
  private static final int SLOT_BITS = 14;
  private static final long MIXER = 0x9E3779B97F4A7C15L;

  private RepeatedStrings() {}

  /**
   * A kernel that computes fewer rows if the first argument has repeats and the others are
   * constants.
   */
  public static Kernel skipping(Kernel kernel) {
    return (args, rows) -> {
      boolean alone = !args[0].constant() && Arrays.stream(args).skip(1).allMatch(Values::constant);
      return alone && Threshold.VECTOR_SAMPLED_STRINGS.isExceededBy(rows)
          ? onFirstRows(kernel, args, rows)
          : kernel.run(args, rows);
    };
  }

  private static Values onFirstRows(Kernel kernel, Values[] args, int rows) {
    Values.Strings strings = (Values.Strings) args[0];
    byte[] bytes = strings.bytes;
    int[] offsets = strings.offsets;
    int[] slots = new int[1 << SLOT_BITS]; // the last code that had each hash
    // Unless an eighth of the sample are repeats, all rows are computed.
    int sampleRows = Threshold.VECTOR_SAMPLED_STRINGS.size();
    int[] firsts = new int[sampleRows];
    int[] codes = new int[sampleRows];
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (row == sampleRows) {
        if (count + emptyCount(offsets, sampleRows) > sampleRows - sampleRows / 8) {
          return kernel.run(args, rows);
        }
        firsts = Heap.copyOf(firsts, rows);
        codes = Heap.copyOf(codes, rows);
      }
      int slot = hash(bytes, offsets[row], offsets[row + 1]);
      int other = firsts[slots[slot]];
      if (row == 0
          || !Arrays.equals(
              bytes, offsets[row], offsets[row + 1], bytes, offsets[other], offsets[other + 1])) {
        slots[slot] = count;
        firsts[count++] = row;
      }
      codes[row] = slots[slot];
    }
    Values[] fewer = args.clone();
    fewer[0] = strings.pick(firsts, count);
    return kernel.run(fewer, count).pick(codes, rows);
  }

  /** Empty strings in the sample, which cost little anyway. */
  private static int emptyCount(int[] offsets, int sampleRows) {
    int count = 0;
    for (int row = 0; row < sampleRows; row++) {
      count += offsets[row] == offsets[row + 1] ? 1 : 0;
    }
    return count;
  }

  /** Of a long string only three words are hashed: a collision merely costs a repeat. */
  private static int hash(byte[] bytes, int from, int to) {
    long mixed = (ByteScans.word(bytes, from) & ByteScans.mask(to - from)) + (to - from);
    if (to - from > Long.BYTES) {
      mixed = mixed * MIXER + ByteScans.word(bytes, from + (to - from - Long.BYTES) / 2);
      mixed = (mixed ^ (mixed >>> 29)) * MIXER + ByteScans.word(bytes, to - Long.BYTES);
    }
    return (int) ((mixed ^ (mixed >>> 29)) * MIXER >>> -SLOT_BITS);
  }
}
