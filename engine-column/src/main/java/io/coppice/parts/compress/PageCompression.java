package io.coppice.parts.compress;

import io.airlift.compress.snappy.SnappyCompressor;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.codec.Zlib;
import io.coppice.base.error.EngineException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import org.brotli.dec.BrotliInputStream;

/** The compression of whole pages of columnar files. Stateless; any thread may use it. */
public enum PageCompression {
  /** As they are. */
  NONE(1),
  /** Snappy's raw form. */
  SNAPPY(32),
  /** Zstandard frames. */
  ZSTD(1 << 20),
  /** LZ4 blocks without a frame. */
  LZ4_RAW(256),
  /** Gzip members. */
  GZIP(1100),
  /** LZ4 blocks in Hadoop's framing, or one bare block as early writers left it. Read only. */
  LZ4_HADOOP(256),
  /** A Brotli stream. Read only. */
  BROTLI(1 << 24);

  private final long mostRatio;

  PageCompression(long mostRatio) {
    this.mostRatio = mostRatio;
  }

  /** Compresses. */
  public byte[] compress(byte[] plain) throws IOException {
    return switch (this) {
      case NONE -> plain;
      case LZ4_HADOOP, BROTLI ->
          throw new IOException(
              "the compression " + this + " can be read, but not written; choose another");
      case SNAPPY -> {
        SnappyCompressor snappy = new SnappyCompressor();
        byte[] to = Heap.bytes(snappy.maxCompressedLength(plain.length));
        int size = snappy.compress(plain, 0, plain.length, to, 0, to.length);
        yield Heap.copyOf(to, size);
      }
      case ZSTD -> NativePages.compressZstd(plain);
      case LZ4_RAW -> NativePages.compressLz4(plain);
      case GZIP -> {
        ByteArrayOutputStream to = new ByteArrayOutputStream();
        try (OutputStream gzip = Zlib.gzip(to, Zlib.USUAL_LEVEL, false)) {
          gzip.write(plain);
        }
        yield to.toByteArray();
      }
    };
  }

  /** Throws if so many compressed bytes cannot hold a size. */
  @Internal
  public void requireRoom(int compressedBytes, int size) throws IOException {
    if (size > compressedBytes * mostRatio) {
      throw new IOException(compressedBytes + " bytes of " + this + " cannot hold " + size);
    }
  }

  /**
   * Decompresses.
   *
   * @param size that the bytes have when they are decompressed
   * @throws IOException when they are damaged, or have another size
   */
  public byte[] decompress(byte[] compressed, int size) throws IOException {
    requireRoom(compressed.length, size);
    byte[] plain = Heap.bytes(size);
    decompress(compressed, 0, compressed.length, plain, size);
    return plain;
  }

  /** As {@link #decompress(byte[], int)}, from a range of one array to the start of another. */
  @Internal
  public void decompress(byte[] from, int at, int count, byte[] to, int size) throws IOException {
    long made;
    try {
      made =
          switch (this) {
            case NONE -> {
              System.arraycopy(from, at, to, 0, Math.min(count, size));
              yield count;
            }
            case SNAPPY -> NativePages.decompressSnappy(from, at, count, to, size);
            case ZSTD -> NativePages.decompressZstd(from, at, count, to, size);
            case LZ4_RAW -> NativePages.decompressLz4(from, at, count, to, 0, size);
            case LZ4_HADOOP -> {
              byte[] plain = Lz4Pages.decompress(Arrays.copyOfRange(from, at, at + count), size);
              System.arraycopy(plain, 0, to, 0, Math.min(plain.length, size));
              yield plain.length;
            }
            case BROTLI -> {
              try (InputStream in =
                  new BrotliInputStream(new ByteArrayInputStream(from, at, count))) {
                yield in.readNBytes(to, 0, size);
              }
            }
            case GZIP -> {
              try (InputStream in = ZlibStreams.gzip(new ByteArrayInputStream(from, at, count))) {
                yield in.readNBytes(to, 0, size);
              }
            }
          };
    } catch (EngineException lackOfMemory) {
      throw lackOfMemory;
    } catch (RuntimeException e) {
      throw new IOException("a page of " + this + " is damaged: " + e.getMessage(), e);
    }
    if (made != size) {
      throw new IOException("a page decompresses to " + made + " bytes, expected " + size);
    }
  }
}
