package io.coppice.parts.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.airlift.compress.snappy.SnappyDecompressor;
import io.coppice.base.bytes.Heap;
import io.coppice.base.codec.DirectCopies;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;
import org.xerial.snappy.Snappy;

/**
 * Native codecs between arrays. They are so fast that {@link DirectCopies} would slow them down. So
 * they get copies only where the heap is short, and a delayed collection could fail an allocation.
 * Each method that fills an array returns the number of bytes. Thread-safe.
 */
final class NativePages {
  private static final int ZSTD_LEVEL = 3;
  private static final int LZ4_FRAME_BLOCK_BYTES = 4 << 20;

  /**
   * The native library of Snappy is twice as fast as the one in Java, but takes a while to load and
   * may be missing. So it serves once the process has read this much.
   */
  private static final long MIN_NATIVE_SNAPPY_BYTES = 16 << 20;

  private static final AtomicLong SNAPPY_BYTES = new AtomicLong();

  private NativePages() {}

  /** Fills the start of a direct buffer from all of another. */
  @FunctionalInterface
  private interface OnCopies<E extends Exception> {
    long run(ByteBuffer source, ByteBuffer target) throws E;
  }

  @FunctionalInterface
  private interface InPlace<E extends Exception> {
    long run() throws E;
  }

  private static <E extends Exception> int run(
      ByteBuffer from, ByteBuffer to, InPlace<E> inPlace, OnCopies<E> onCopies) throws E {
    return Heap.isShort()
        ? DirectCopies.<E>run(
            from, to, (source, target) -> target.position((int) onCopies.run(source, target)))
        : (int) inPlace.run();
  }

  static byte[] compressZstd(byte[] plain) {
    byte[] to = Heap.bytes(Math.toIntExact(Zstd.compressBound(plain.length)));
    int size =
        run(
            ByteBuffer.wrap(plain),
            ByteBuffer.wrap(to),
            () -> Zstd.compress(to, plain, ZSTD_LEVEL),
            (source, target) ->
                checked(
                    Zstd.compressDirectByteBuffer(
                        target, 0, to.length, source, 0, plain.length, ZSTD_LEVEL)));
    return Heap.copyOf(to, size);
  }

  static int decompressZstd(byte[] from, int at, int count, byte[] to, int size) {
    return run(
        ByteBuffer.wrap(from, at, count),
        ByteBuffer.wrap(to, 0, size),
        () -> Zstd.decompressByteArray(to, 0, size, from, at, count),
        (source, target) ->
            checked(Zstd.decompressDirectByteBuffer(target, 0, size, source, 0, count)));
  }

  private static long checked(long size) {
    if (Zstd.isError(size)) {
      throw new ZstdException(size);
    }
    return size;
  }

  static byte[] compressLz4(byte[] plain) {
    return new Lz4Blocks().compress(plain);
  }

  /** Writes LZ4 frames; closing closes both streams. */
  static OutputStream lz4Frames(OutputStream out) throws IOException {
    Heap.taking(2L * LZ4_FRAME_BLOCK_BYTES);
    return new LZ4FrameOutputStream(
        out,
        LZ4FrameOutputStream.BLOCKSIZE.SIZE_4MB,
        -1,
        new Lz4Blocks(),
        XXHashFactory.fastestJavaInstance().hash32(),
        LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE);
  }

  private static final class Lz4Blocks extends LZ4Compressor {
    private final LZ4Compressor library = LZ4Factory.fastestInstance().fastCompressor();

    @Override
    public int compress(byte[] from, int at, int count, byte[] to, int toAt, int room) {
      return compress(ByteBuffer.wrap(from), at, count, ByteBuffer.wrap(to), toAt, room);
    }

    @Override
    public int compress(ByteBuffer from, int at, int count, ByteBuffer to, int toAt, int room) {
      int needed = Math.min(room, maxCompressedLength(count));
      return run(
          from.slice(at, count),
          to.slice(toAt, needed),
          () -> library.compress(from, at, count, to, toAt, needed),
          (source, target) -> library.compress(source, 0, count, target, 0, needed));
    }
  }

  static int decompressLz4(byte[] from, int at, int count, byte[] to, int toAt, int room) {
    var library = LZ4Factory.fastestInstance().safeDecompressor();
    return run(
        ByteBuffer.wrap(from, at, count),
        ByteBuffer.wrap(to, toAt, room),
        () -> library.decompress(from, at, count, to, toAt, room),
        (source, target) -> library.decompress(source, 0, count, target, 0, room));
  }

  /** Is initialized when the native library is first wanted. */
  private static final class NativeSnappy {
    static final boolean WORKS = works();

    private static boolean works() {
      try {
        return uncompressSnappy(new byte[] {1, 0, 7}, 0, 3, new byte[1], 1) == 1;
      } catch (IOException | RuntimeException | Error e) { // its own errors extend Error
        System.getLogger(NativePages.class.getName())
            .log(System.Logger.Level.DEBUG, "the native library of Snappy is not used", e);
        return false;
      }
    }
  }

  static int decompressSnappy(byte[] from, int at, int count, byte[] to, int size)
      throws IOException {
    // The native code trusts these ranges, and writes as many bytes as the page declares.
    Objects.checkFromIndexSize(at, count, from.length);
    Objects.checkFromIndexSize(0, size, to.length);
    if (count == 0 || SnappyDecompressor.getUncompressedLength(from, at) != size) {
      throw new IOException("a Snappy page does not have the expected size " + size);
    }
    return SNAPPY_BYTES.addAndGet(size) >= MIN_NATIVE_SNAPPY_BYTES && NativeSnappy.WORKS
        ? uncompressSnappy(from, at, count, to, size)
        : new SnappyDecompressor().decompress(from, at, count, to, 0, size);
  }

  private static int uncompressSnappy(byte[] from, int at, int count, byte[] to, int size)
      throws IOException {
    return run(
        ByteBuffer.wrap(from, at, count),
        ByteBuffer.wrap(to, 0, size),
        () -> Snappy.uncompress(from, at, count, to, 0),
        (source, target) -> Snappy.uncompress(source, target));
  }
}
