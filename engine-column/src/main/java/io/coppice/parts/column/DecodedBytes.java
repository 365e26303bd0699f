package io.coppice.parts.column;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.state.StateBytes;
import io.coppice.parts.stream.Source;
import java.io.IOException;

/**
 * The bytes of strings or states, as they are read into an array of a {@link Decoding}. The array
 * grows in steps, so that wrong sizes meet the end of the data before that of the memory. Confined
 * to one thread.
 */
final class DecodedBytes implements StateBytes {
  /** With so much room behind the bytes, the last strings too are read as whole words. */
  private static final int SLACK_BYTES = 32;

  private static final long MAX_BYTES = Vectors.MOST_BYTES - SLACK_BYTES;

  private final Source source;
  private final Decoding<?> decoding;
  private final long expectedBytes;
  private final String place;
  private byte[] array;
  private int size;

  /**
   * @param expectedBytes a guess, or what damaged data may claim
   * @param place for messages
   */
  DecodedBytes(Source source, Decoding<?> decoding, long expectedBytes, String place) {
    this.source = source;
    this.decoding = decoding;
    this.expectedBytes = expectedBytes;
    this.place = place;
    this.array =
        decoding.bytes((int) Math.min(expectedBytes, Decoding.TRUSTED_BYTES) + SLACK_BYTES);
  }

  byte[] array() {
    return array;
  }

  int size() {
    return size;
  }

  /** A little more than the mean size of so many rows, which it has read. */
  long expectedRowBytes(int rows) {
    return size * 9L / 8 / rows + 1;
  }

  @Override
  public void pass(long count) throws IOException {
    for (long left = count; left > 0; ) {
      int some = (int) Math.min(left, room(left));
      source.read(array, size, some);
      size += some;
      left -= some;
    }
  }

  @Override
  public int passByte() throws IOException {
    room(1);
    int value = source.readByte();
    array[size++] = (byte) value;
    return value;
  }

  /** As {@link Source#readShortStrings(int, int[], int, byte[])}. */
  int readShortStrings(int most, int[] offsets, int row) {
    int count = source.readShortStrings(most, offsets, row, array);
    size = offsets[row + count];
    return count;
  }

  /** How many bytes can be added, one at least. */
  private int room(long wantedBytes) {
    if (size >= array.length - SLACK_BYTES) {
      grow(wantedBytes);
    }
    return array.length - SLACK_BYTES - size;
  }

  private void grow(long wantedBytes) {
    if (size >= MAX_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "%s: the strings of one batch take more than %s bytes; read fewer rows at once, as with a lower max_block_size",
          place,
          MAX_BYTES);
    }
    long capacity = Math.max(2L * size, size + Math.min(wantedBytes, Decoding.TRUSTED_BYTES));
    long limit = size < expectedBytes ? Math.min(expectedBytes, MAX_BYTES) : MAX_BYTES;
    byte[] larger = decoding.bytes((int) Math.min(capacity, limit) + SLACK_BYTES);
    System.arraycopy(array, 0, larger, 0, size);
    array = larger;
  }
}
