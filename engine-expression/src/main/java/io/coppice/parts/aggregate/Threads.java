package io.coppice.parts.aggregate;

import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** The threads on which an aggregate function may do its work. */
public interface Threads {
  /** The calling thread alone. */
  Threads NONE =
      new Threads() {
        @Override
        public int count() {
          return 1;
        }

        @Override
        public void forEach(int pieces, IntConsumer piece) {
          IntStream.range(0, pieces).forEach(piece);
        }
      };

  /** How many work at once. */
  int count();

  /** Does each of the pieces [0, {@code pieces}), and returns when none is worked on any more. */
  void forEach(int pieces, IntConsumer piece);

  /** These threads, or the calling one if states of this size are done before another wakes up. */
  default Threads forBytes(long sizeBytes) {
    return sizeBytes < 1 << 19 ? NONE : this;
  }

  /** Work on the groups [first, end). */
  interface Range {
    void run(int first, int end);
  }

  /** Divides the groups [0, {@code groups}) into a few ranges for each thread, and does those. */
  default void forRanges(int groups, Range range) {
    int pieces = Math.min(groups, count() == 1 ? 1 : 8 * count());
    forEach(
        pieces,
        piece ->
            range.run(
                (int) ((long) piece * groups / pieces), (int) ((piece + 1L) * groups / pieces)));
  }
}
