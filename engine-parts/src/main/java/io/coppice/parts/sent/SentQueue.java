package io.coppice.parts.sent;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** Keeps the {@link SentValues} of batches until their rows have formed blocks. Thread-safe. */
public final class SentQueue {
  private final Map<String, BitSet> sent = new HashMap<>();
  private long[] ephemeral = SentValues.NO_HASHES;

  /** The waiting rows are those from {@code start} up to {@code end}. */
  private int start;

  private int end;

  /** Appends the rows of a batch. */
  public synchronized void add(SentValues batch) {
    if (start > 0) {
      sent.replaceAll((column, set) -> set.get(start, end));
      ephemeral = hashes(end - start);
      end -= start;
      start = 0;
    }
    batch.sent.forEach(
        (column, own) -> {
          BitSet all = sent.computeIfAbsent(column, any -> new BitSet());
          for (int from = own.nextSetBit(0); from >= 0; ) {
            int to = own.nextClearBit(from);
            all.set(end + from, end + to);
            from = own.nextSetBit(to);
          }
        });
    if (batch.hasEphemeral()) {
      if (ephemeral.length < end + batch.rows()) {
        ephemeral = Arrays.copyOf(ephemeral, 2 * end + batch.rows());
      }
      System.arraycopy(batch.ephemeral, 0, ephemeral, end, batch.rows());
    }
    end += batch.rows();
  }

  /** Those of the first rows, which keep waiting. */
  public synchronized SentValues peek(int rows) {
    Map<String, BitSet> first = new HashMap<>();
    sent.forEach((column, set) -> first.put(column, set.get(start, start + rows)));
    return new SentValues(rows, first, hashes(rows));
  }

  /** Removes those of the first rows. */
  public synchronized SentValues take(int rows) {
    SentValues first = peek(rows);
    start += rows;
    return first;
  }

  private long[] hashes(int rows) {
    return start < ephemeral.length
        ? Arrays.copyOfRange(ephemeral, start, start + rows)
        : SentValues.NO_HASHES;
  }
}
