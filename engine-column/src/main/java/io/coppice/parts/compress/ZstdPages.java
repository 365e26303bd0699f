package io.coppice.parts.compress;

import com.github.luben.zstd.Zstd;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import java.nio.ByteBuffer;
import java.util.function.ToIntBiFunction;

/**
 * ZSTD between arrays. Native code that works on an array holds off the garbage collector, and
 * before Java 22 a thread that waits for that three times gets an OutOfMemoryError. So where the
 * heap is short, it works on copies outside the heap. Stateless.
 */
final class ZstdPages {
  private static final int LEVEL = 3;

  /** Direct memory may be short too, so a larger page is not copied. */
  private static final int MAX_COPIED_BYTES = 8 << 20;

  private ZstdPages() {}

  static byte[] compress(byte[] plain) {
    byte[] to = Heap.bytes(Math.toIntExact(Zstd.compressBound(plain.length)));
    long size =
        copies(plain.length, to.length)
            ? onCopies(
                ByteBuffer.wrap(plain),
                to,
                to.length,
                (target, source) -> Zstd.compress(target, source, LEVEL))
            : Zstd.compress(to, plain, LEVEL);
    return Heap.copyOf(to, (int) size);
  }

  /** Returns how many bytes have come out. */
  static long decompress(byte[] from, int at, int count, byte[] to, int size) {
    return copies(count, size)
        ? onCopies(ByteBuffer.wrap(from, at, count), to, size, Zstd::decompress)
        : Zstd.decompressByteArray(to, 0, size, from, at, count);
  }

  private static boolean copies(long sourceBytes, long targetBytes) {
    return sourceBytes + targetBytes <= MAX_COPIED_BYTES && Heap.isShort();
  }

  private static int onCopies(
      ByteBuffer from, byte[] to, int roomBytes, ToIntBiFunction<ByteBuffer, ByteBuffer> codec) {
    int count = from.remaining();
    ByteBuffer both = allocate(count + roomBytes);
    try {
      int size = codec.applyAsInt(both.slice(count, roomBytes), both.put(from).slice(0, count));
      both.get(count, to, 0, size);
      return size;
    } finally {
      Memory.free(both);
    }
  }

  private static ByteBuffer allocate(int sizeBytes) {
    try {
      return ByteBuffer.allocateDirect(sizeBytes);
    } catch (OutOfMemoryError e) {
      throw Heap.exhausted(e);
    }
  }
}
