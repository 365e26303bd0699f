package io.coppice.expression.function.text;

import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.TextLoops;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.Objects;
import java.util.function.IntFunction;

/** Replaces each byte of a string by up to seven others, without a branch. Immutable. */
final class ByteReplacements implements TextLoops.Writer {
  /** Room is made for the longest result of so many bytes at a time. */
  private static final int PIECE_BYTES = 4096;

  /** For each byte its replacement, the first byte lowest, with its length in the highest byte. */
  private final long[] words = new long[256];

  private final int longest;

  /** Takes the replacement of each unsigned byte, as one character for each byte. */
  ByteReplacements(IntFunction<String> replacement) {
    int most = 0;
    for (int one = 0; one < words.length; one++) {
      String text = replacement.apply(one);
      words[one] = (long) Objects.checkIndex(text.length(), Long.BYTES) << 56;
      for (int i = 0; i < text.length(); i++) {
        words[one] |= (text.charAt(i) & 0xFFL) << 8 * i;
      }
      most = Math.max(most, text.length());
    }
    longest = most;
  }

  @Override
  public void write(byte[] bytes, int from, int to, StringsBuilder out) {
    for (int at = from; at < to; ) {
      int end = at + Math.min(PIECE_BYTES, to - at);
      int size = out.reserve(longest * (end - at) + Long.BYTES);
      byte[] target = out.array();
      for (; at < end; at++) {
        long word = words[bytes[at] & 0xFF];
        Memory.putLong(target, size, word);
        size += (int) (word >>> 56);
      }
      out.truncate(size);
    }
  }
}
