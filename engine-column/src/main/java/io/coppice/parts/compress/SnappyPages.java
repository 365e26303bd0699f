package io.coppice.parts.compress;

import io.airlift.compress.snappy.SnappyDecompressor;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.xerial.snappy.Snappy;

/**
 * Decompresses Snappy. The native library is twice as fast as the one in Java, but takes a while to
 * load and may be missing. So it serves once the process has read enough. Thread-safe.
 */
final class SnappyPages {
  private static final long MIN_NATIVE_BYTES = 16 << 20;
  private static final AtomicLong BYTES = new AtomicLong();

  private SnappyPages() {}

  /** Is initialized when the native library is first wanted. */
  private static final class Native {
    static final boolean WORKS = works();

    private static boolean works() {
      try {
        return Snappy.uncompress(new byte[] {1, 0, 7}, 0, 3, new byte[1], 0) == 1;
      } catch (IOException | RuntimeException | Error e) { // its own errors extend Error
        System.getLogger(SnappyPages.class.getName())
            .log(System.Logger.Level.DEBUG, "the native library of Snappy is not used", e);
        return false;
      }
    }
  }

  /** Fills the start of an array, and returns the number of bytes. */
  static int decompress(byte[] from, int at, int count, byte[] to, int size) throws IOException {
    // The native code trusts these ranges, and writes as many bytes as the page declares.
    Objects.checkFromIndexSize(at, count, from.length);
    Objects.checkFromIndexSize(0, size, to.length);
    if (count == 0 || SnappyDecompressor.getUncompressedLength(from, at) != size) {
      throw new IOException("a page of Snappy of another size than " + size);
    }
    return BYTES.addAndGet(size) >= MIN_NATIVE_BYTES && Native.WORKS
        ? Snappy.uncompress(from, at, count, to, 0)
        : new SnappyDecompressor().decompress(from, at, count, to, 0, size);
  }
}
