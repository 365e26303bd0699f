package io.coppice.parts.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import java.util.Objects;
import java.util.function.LongBinaryOperator;

/**
 * ZSTD between arrays. Native code that works on an array holds off the garbage collector, and
 * before Java 22 a thread that waits for that three times gets an OutOfMemoryError. So where the
 * heap is short, it works on copies outside the heap. Stateless.
 */
final class ZstdPages {
  private static final int LEVEL = 3;

  /** No limit counts the copies, so a larger page has none. */
  private static final int MAX_COPIED_BYTES = 8 << 20;

  private ZstdPages() {}

  static byte[] compress(byte[] plain) {
    byte[] to = Heap.bytes(Math.toIntExact(Zstd.compressBound(plain.length)));
    LongBinaryOperator codec =
        (target, source) -> Zstd.compressUnsafe(target, to.length, source, plain.length, LEVEL);
    long size =
        copies(plain.length, to.length)
            ? onCopies(plain, 0, plain.length, to, to.length, codec)
            : Zstd.compress(to, plain, LEVEL);
    return Heap.copyOf(to, (int) size);
  }

  /** Returns how many bytes have come out. */
  static long decompress(byte[] from, int at, int count, byte[] to, int size) {
    LongBinaryOperator codec =
        (target, source) -> Zstd.decompressUnsafe(target, size, source, count);
    return copies(count, size)
        ? onCopies(from, at, count, to, size, codec)
        : Zstd.decompressByteArray(to, 0, size, from, at, count);
  }

  private static boolean copies(long sourceBytes, long targetBytes) {
    return sourceBytes + targetBytes <= MAX_COPIED_BYTES && Heap.isShort();
  }

  private static long onCopies(
      byte[] from, int at, int count, byte[] to, int roomBytes, LongBinaryOperator codec) {
    Objects.checkFromIndexSize(at, count, from.length);
    Objects.checkFromIndexSize(0, roomBytes, to.length);
    long source = Memory.allocate(1L + count + roomBytes);
    try {
      Memory.copy(from, at, source, count);
      long size = codec.applyAsLong(source + count, source);
      if (Zstd.isError(size)) {
        throw new ZstdException(size);
      }
      Memory.copy(source + count, to, 0, (int) size);
      return size;
    } finally {
      Memory.free(source);
    }
  }
}
