package io.coppice.base.codec;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The streams of {@code java.util.zip}, with zlib working on {@link DirectCopies}. Closing a stream
 * closes the one below it. Stateless.
 */
public final class Zlib {
  /** The level that zlib takes when none is said. */
  public static final int USUAL_LEVEL = Deflater.DEFAULT_COMPRESSION;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private Zlib() {}

  /**
   * Writes a gzip member.
   *
   * @param syncFlush whether all bytes can be decoded after a flush
   */
  public static OutputStream gzip(OutputStream out, int level, boolean syncFlush)
      throws IOException {
    return new GZIPOutputStream(out, DirectCopies.PIECE_BYTES, syncFlush) {
      {
        def.end();
        def = new CopyingDeflater(level, true);
      }
    };
  }

  /** Writes a zlib stream, as {@link #gzip} does. */
  public static OutputStream deflate(OutputStream out, int level, boolean syncFlush) {
    Deflater deflater = new CopyingDeflater(level, false);
    return new DeflaterOutputStream(out, deflater, DirectCopies.PIECE_BYTES, syncFlush) {
      @Override
      public void close() throws IOException {
        try {
          super.close();
        } finally {
          deflater.end();
        }
      }
    };
  }

  /** Writes a zip archive. */
  public static ZipOutputStream zip(OutputStream out, int level) {
    return new ZipOutputStream(out) {
      {
        def.end();
        def = new CopyingDeflater(level, true);
        buf = new byte[DirectCopies.PIECE_BYTES];
      }
    };
  }

  /**
   * Reads one zlib stream.
   *
   * @param bare whether it lacks header and checksum, as in a zip archive
   */
  public static InputStream inflate(InputStream in, boolean bare) {
    Inflater inflater = inflater(bare);
    return new InflaterInputStream(in, inflater, 1 << 13) {
      @Override
      public void close() throws IOException {
        inflater.end();
        super.close();
      }
    };
  }

  /** An inflater for ranges of arrays. The caller ends it. */
  public static Inflater inflater(boolean bare) {
    return new CopyingInflater(bare);
  }

  /** Overrides what the JDK's streams call. Confined to one thread. */
  private static final class CopyingDeflater extends Deflater {
    private ByteBuffer pending = NOTHING;
    private boolean finishing;

    CopyingDeflater(int level, boolean bare) {
      super(level, bare);
    }

    @Override
    public void setInput(byte[] input, int from, int count) {
      pending = ByteBuffer.wrap(input, from, count);
    }

    @Override
    public boolean needsInput() {
      return !pending.hasRemaining();
    }

    @Override
    public void finish() {
      finishing = true;
    }

    @Override
    public int deflate(byte[] output, int from, int count, int flush) {
      boolean last = pending.remaining() <= DirectCopies.PIECE_BYTES;
      if (last && finishing) {
        super.finish();
      }
      return DirectCopies.run(
          pending,
          DirectCopies.PIECE_BYTES,
          ByteBuffer.wrap(output, from, count),
          count,
          (source, target) -> {
            super.setInput(source);
            super.deflate(target, last ? flush : NO_FLUSH);
          });
    }

    @Override
    public void reset() {
      super.reset();
      pending = NOTHING;
      finishing = false;
    }
  }

  /** Overrides what the JDK's streams call. Confined to one thread. */
  private static final class CopyingInflater extends Inflater {
    private ByteBuffer pending = NOTHING;

    /** Whether zlib may hold output, which the JDK notes only when it inflates into an array. */
    private boolean filled;

    CopyingInflater(boolean bare) {
      super(bare);
    }

    @Override
    public void setInput(byte[] input, int from, int count) {
      pending = ByteBuffer.wrap(input, from, count);
    }

    @Override
    public int getRemaining() {
      return pending.remaining();
    }

    @Override
    public boolean needsInput() {
      return !pending.hasRemaining() && !filled;
    }

    @Override
    public int inflate(byte[] output, int from, int count) throws DataFormatException {
      ByteBuffer to = ByteBuffer.wrap(output, from, count);
      int written;
      do {
        written =
            DirectCopies.run(
                pending,
                DirectCopies.inputFor(to),
                to,
                DirectCopies.PIECE_BYTES,
                (source, target) -> {
                  super.setInput(source);
                  filled = super.inflate(target) > 0 && !target.hasRemaining();
                });
      } while (written == 0 && count > 0 && !needsInput() && !finished() && !needsDictionary());
      return written;
    }

    @Override
    public void reset() {
      super.reset();
      pending = NOTHING;
      filled = false;
    }
  }
}
