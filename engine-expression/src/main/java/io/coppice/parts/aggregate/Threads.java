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
}
