package io.coppice.parts.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.airlift.compress.zstd.ZstdCompressor;
import io.airlift.compress.zstd.ZstdDecompressor;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * ZSTD frames, with native contexts that are kept from call to call. Where the native library can't
 * be loaded, a Java implementation does it, slower and with other bytes of the same meaning.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class ZstdContexts implements AutoCloseable {
  private static final boolean NATIVE = loadNative();

  /** Contexts wait for their next owner, because making one costs more than a part's marks do. */
  private static final int MAX_IDLE = 8;

  /** A compressing context grows with its input, so only those of small frames are kept. */
  private static final int MAX_KEPT_FRAME_BYTES = 1 << 14;

  private static final Queue<ZstdCompressCtx> IDLE_COMPRESSING = new ArrayBlockingQueue<>(MAX_IDLE);
  private static final Queue<ZstdDecompressCtx> IDLE_DECOMPRESSING =
      new ArrayBlockingQueue<>(MAX_IDLE);

  private final boolean inJava;
  private ZstdCompressCtx compressContext;
  private Codec.Zstd compressSettings;
  private boolean grown;
  private ZstdDecompressCtx decompressContext;

  ZstdContexts() {
    this(true);
  }

  /** With {@code mayBeNative} false the Java implementation is used even where it need not be. */
  ZstdContexts(boolean mayBeNative) {
    this.inJava = !mayBeNative || !NATIVE;
  }

  /** A program may bring a version of the library that lacks one of these methods. */
  private static boolean loadNative() {
    UnpackedLibraries.sweep("libzstd-jni-");
    try (ZstdCompressCtx context = new ZstdCompressCtx()) {
      context.reset();
      context.setLevel(Zstd.defaultCompressionLevel());
      context.setEnableLongDistanceMatching(Zstd.ParamSwitch.ENABLE);
      context.setWindowLog(0);
      return true;
    } catch (LinkageError | RuntimeException e) {
      System.getLogger(ZstdContexts.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "zstd-jni is too old or cannot be loaded, so slower Java code compresses parts: {0}",
              e.toString());
      return false;
    }
  }

  static long bound(long size) {
    return size + (size >> 8) + (size < 131072 ? (131072 - size) >> 11 : 0) + 64;
  }

  /** Compresses all of {@code source} into {@code target}, both direct; returns the size. */
  int compress(Codec.Zstd codec, ByteBuffer source, ByteBuffer target) {
    if (inJava) {
      new ZstdCompressor().compress(source, target);
      return target.position();
    }
    if (compressContext == null) {
      compressContext =
          Objects.requireNonNullElseGet(IDLE_COMPRESSING.poll(), ZstdCompressCtx::new);
    }
    grown |= source.capacity() > MAX_KEPT_FRAME_BYTES || codec.windowLog().isPresent();
    if (!codec.equals(compressSettings)) {
      compressContext.reset();
      compressContext.setLevel(codec.level() == 0 ? Zstd.defaultCompressionLevel() : codec.level());
      OptionalInt window = codec.windowLog();
      if (window.isPresent()) {
        compressContext.setEnableLongDistanceMatching(Zstd.ParamSwitch.ENABLE);
        compressContext.setWindowLog(window.getAsInt());
      }
      compressSettings = codec;
    }
    return compressContext.compressDirectByteBuffer(
        target, 0, target.capacity(), source, 0, source.capacity());
  }

  /** Decompresses all of {@code source}; the result must fill {@code target}. */
  void decompress(ByteBuffer source, ByteBuffer target) {
    int size;
    try {
      if (!inJava) {
        if (decompressContext == null) {
          decompressContext =
              Objects.requireNonNullElseGet(IDLE_DECOMPRESSING.poll(), ZstdDecompressCtx::new);
        }
        size =
            decompressContext.decompressDirectByteBuffer(
                target, 0, target.capacity(), source, 0, source.capacity());
      } else {
        new ZstdDecompressor().decompress(source, target);
        size = target.position();
      }
    } catch (ZstdException e) {
      Body.expect(false, "ZSTD: %s", e.getMessage());
      throw e;
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      Body.expect(false, "ZSTD: %s", e);
      throw e;
    } catch (io.airlift.compress.MalformedInputException e) {
      Body.expect(false, "ZSTD: %s", e.getMessage());
      throw e;
    }
    Body.expect(
        size == target.capacity(), "ZSTD: %d bytes come out, expected %d", size, target.capacity());
  }

  @Override
  public void close() {
    if (compressContext != null) {
      if (grown || !IDLE_COMPRESSING.offer(compressContext)) {
        compressContext.close();
      }
      grown = false;
      compressContext = null;
      compressSettings = null;
    }
    if (decompressContext != null) {
      if (!IDLE_DECOMPRESSING.offer(decompressContext)) {
        decompressContext.close();
      }
      decompressContext = null;
    }
  }
}
