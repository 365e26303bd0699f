package io.coppice.parts.compress;

import io.coppice.base.bytes.Heap;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.ZipException;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorOutputStream;
import org.apache.commons.compress.compressors.lz4.FramedLZ4CompressorInputStream;
import org.tukaani.xz.ArrayCache;
import org.tukaani.xz.LZMA2Options;
import org.tukaani.xz.XZInputStream;
import org.tukaani.xz.XZOutputStream;

/**
 * Whole files in xz, bzip2 and LZ4 frames. Reading goes on over concatenated streams, and a damaged
 * one is a {@link ZipException}. Closing a stream closes the one below it. Stateless.
 */
public final class FileCodecs {
  /** Enough for the 64 MiB dictionary of {@code xz -9}. */
  private static final int XZ_MEMORY_KIB = 96 << 10;

  /** What the library allocates for blocks of 900 kB. */
  private static final int BZIP2_READER_BYTES = 5 << 20;

  private static final int BZIP2_WRITER_BYTES = 9 << 20;

  /** The dictionaries and tables of xz take tens of megabytes. */
  private static final ArrayCache ANNOUNCED =
      new ArrayCache() {
        @Override
        public byte[] getByteArray(int size, boolean zeros) {
          return Heap.bytes(size);
        }

        @Override
        public int[] getIntArray(int size, boolean zeros) {
          return Heap.ints(size);
        }
      };

  private FileCodecs() {}

  public static InputStream xz(InputStream in) throws IOException {
    return checked("xz", in, from -> new XZInputStream(from, XZ_MEMORY_KIB, ANNOUNCED));
  }

  /** Compresses at a level; 0 is the usual one. */
  public static OutputStream xz(OutputStream out, int level) throws IOException {
    return new XZOutputStream(
        out, new LZMA2Options(level == 0 ? 3 : Math.min(level, 9)), ANNOUNCED);
  }

  public static InputStream bzip2(InputStream in) throws IOException {
    Heap.taking(BZIP2_READER_BYTES);
    return checked(
        "bzip2", in, from -> new BZip2CompressorInputStream(new BufferedInputStream(from), true));
  }

  /** Compresses at a level; 0 is the usual one. */
  public static OutputStream bzip2(OutputStream out, int level) throws IOException {
    Heap.taking(BZIP2_WRITER_BYTES);
    return new BZip2CompressorOutputStream(
        new BufferedOutputStream(out), level == 0 ? 9 : Math.min(level, 9));
  }

  /** Read by Commons Compress, because lz4-java refuses the linked blocks that many tools write. */
  public static InputStream lz4(InputStream in) throws IOException {
    return checked(
        "lz4", in, from -> new FramedLZ4CompressorInputStream(new BufferedInputStream(from), true));
  }

  public static OutputStream lz4(OutputStream out) throws IOException {
    return NativePages.lz4Frames(out);
  }

  @FunctionalInterface
  private interface Step<T> {
    T run() throws IOException;
  }

  /** Opens the decoder of a compressed stream. */
  @FunctionalInterface
  interface Opening {
    InputStream open(InputStream compressed) throws IOException;
  }

  /** A decoder whose own failures are a {@link ZipException}. */
  static InputStream checked(String codec, InputStream compressed, Opening opening)
      throws IOException {
    Source source = new Source(codec, compressed);
    return new FilterInputStream(source.decoding(() -> opening.open(source))) {
      @Override
      public int read() throws IOException {
        return source.decoding(in::read);
      }

      @Override
      public int read(byte[] into, int from, int count) throws IOException {
        return source.decoding(() -> in.read(into, from, count));
      }
    };
  }

  /** The compressed bytes. A failure to read them is no damage. Confined to one thread. */
  private static final class Source extends FilterInputStream {
    private final String codec;
    private boolean failed;

    Source(String codec, InputStream in) {
      super(in);
      this.codec = codec;
    }

    @Override
    public int read() throws IOException {
      return reading(in::read);
    }

    @Override
    public int read(byte[] into, int from, int count) throws IOException {
      return reading(() -> in.read(into, from, count));
    }

    private int reading(Step<Integer> step) throws IOException {
      failed = true;
      int result = step.run();
      failed = false;
      return result;
    }

    <T> T decoding(Step<T> step) throws IOException {
      try {
        return step.run();
      } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
        if (failed) {
          throw e;
        }
        ZipException damaged =
            new ZipException(
                "the "
                    + codec
                    + " stream "
                    + (e instanceof EOFException
                        ? "is truncated"
                        : "cannot be read: " + e.getMessage()));
        damaged.initCause(e);
        throw damaged;
      }
    }
  }
}
