package io.coppice.parts.compress;

import io.coppice.base.bytes.Heap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import net.jpountz.lz4.LZ4Exception;

/**
 * Pages of Parquet's deprecated codec LZ4, which writers understood in three ways: Hadoop's
 * framing, one bare block, or LZ4 frames. Hadoop's framing repeats this, with big-endian numbers:
 *
 * <pre>
 *   4  uncompressed size of a group of blocks
 *   …  until the group is full: 4 bytes of compressed size, then a block
 * </pre>
 *
 * <p>Stateless.
 */
final class Lz4Pages {
  private static final int FRAME_MAGIC = 0x04224D18;

  private Lz4Pages() {}

  /** Decompresses a page of {@code size} bytes. */
  static byte[] decompress(byte[] compressed, int size) throws IOException {
    Optional<byte[]> framed = hadoop(compressed, size);
    if (framed.isPresent()) {
      return framed.get();
    }
    return compressed.length >= 4 && ByteBuffer.wrap(compressed).getInt() == FRAME_MAGIC
        ? Lz4Frames.decompress(compressed, size)
        : PageCompression.LZ4_RAW.decompress(compressed, size);
  }

  /** Empty if the bytes are not in Hadoop's framing, which has no mark. */
  private static Optional<byte[]> hadoop(byte[] compressed, int size) {
    ByteBuffer in = ByteBuffer.wrap(compressed);
    byte[] out = Heap.bytes(size);
    int written = 0;
    while (in.remaining() >= 4) {
      int group = in.getInt();
      if (group < 0 || group > size - written) {
        return Optional.empty();
      }
      int end = written + group;
      while (written < end) {
        int block = in.remaining() < 4 ? 0 : in.getInt();
        if (block <= 0 || block > in.remaining()) {
          return Optional.empty();
        }
        try {
          written +=
              NativePages.decompressLz4(
                  compressed, in.position(), block, out, written, end - written);
        } catch (LZ4Exception e) {
          return Optional.empty();
        }
        in.position(in.position() + block);
      }
    }
    return written == size && !in.hasRemaining() ? Optional.of(out) : Optional.empty();
  }
}
