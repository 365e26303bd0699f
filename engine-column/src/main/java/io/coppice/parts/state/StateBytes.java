package io.coppice.parts.state;

import java.io.IOException;

/**
 * Bytes that are passed over, or on, from front to back: of those that say how many follow, the
 * value is told.
 */
public interface StateBytes {
  /** Passes bytes whose values do not matter here. */
  void pass(long count) throws IOException;

  /** Passes one byte; its value is 0 to 255. */
  int passByte() throws IOException;

  /** Passes eight bytes. */
  default long passLong() throws IOException {
    long value = 0;
    for (int i = 0; i < 64; i += 8) {
      value |= (long) passByte() << i;
    }
    return value;
  }

  /** Passes four bytes. */
  default int passInt() throws IOException {
    int value = 0;
    for (int i = 0; i < 32; i += 8) {
      value |= passByte() << i;
    }
    return value;
  }

  /** Passes a number in seven-bit groups; one of 2^63 and more is negative. */
  default long passVarUInt() throws IOException {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int b = passByte();
      value |= (long) (b & 0x7F) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    return -1;
  }
}
