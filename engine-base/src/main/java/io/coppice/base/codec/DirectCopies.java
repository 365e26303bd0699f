package io.coppice.base.codec;

import java.nio.ByteBuffer;

/**
 * Runs a native codec on copies outside the heap. Native code that works on an array holds off the
 * garbage collector. Before Java 22, any thread that waits for that three times gets an
 * OutOfMemoryError, although a collection would have made room.
 *
 * <p>The copies last for one call, so a stream that is abandoned holds none. Stateless.
 */
public final class DirectCopies {
  /** The most that a stream copies in each direction for one call. */
  static final int PIECE_BYTES = 1 << 16;

  private static final String WHAT = "a copy for a native codec";

  private DirectCopies() {}

  /** Reads from one direct buffer and writes to another, and moves their positions. */
  @FunctionalInterface
  public interface Call<E extends Exception> {
    void run(ByteBuffer source, ByteBuffer target) throws E;
  }

  /**
   * Gives a codec the remaining bytes of one buffer and the remaining room of another, and moves
   * their positions as it does.
   *
   * @return how many bytes it has written
   */
  public static <E extends Exception> int run(ByteBuffer from, ByteBuffer to, Call<E> call)
      throws E {
    return run(from, from.remaining(), to, to.remaining(), call);
  }

  /** The same with at most so many bytes of each. */
  static <E extends Exception> int run(
      ByteBuffer from, int maxReadBytes, ByteBuffer to, int maxWrittenBytes, Call<E> call)
      throws E {
    int count = Math.min(from.remaining(), maxReadBytes);
    int room = Math.min(to.remaining(), maxWrittenBytes);
    ByteBuffer input = DirectBuffers.takeAtLeast(count, WHAT);
    try {
      ByteBuffer output = DirectBuffers.takeAtLeast(room, WHAT);
      try {
        ByteBuffer source = input.slice(0, count).put(0, from, from.position(), count);
        ByteBuffer target = output.slice(0, room);
        call.run(source, target);
        from.position(from.position() + source.position());
        to.put(target.flip());
        return target.limit();
      } finally {
        DirectBuffers.free(output);
      }
    } finally {
      DirectBuffers.free(input);
    }
  }

  /**
   * How much input a decoder gets for so much room. What it leaves is copied again, and most input
   * expands.
   */
  static int inputFor(ByteBuffer room) {
    return Math.max(64, Math.min(PIECE_BYTES, room.remaining()) / 4);
  }
}
