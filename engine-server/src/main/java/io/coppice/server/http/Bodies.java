package io.coppice.server.http;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.compress.FrameHeader;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Streams over bodies: bounded, and in the checksummed frames of parts, as {@code compress=1} and
 * {@code decompress=1} ask for. Stateless.
 */
final class Bodies {
  private static final int FRAME_BYTES = 1 << 20;
  private static final int MAX_FRAME_BYTES = 32 << 20;

  private Bodies() {}

  private abstract static class Reading extends InputStream {
    @Override
    public abstract int read(byte[] into, int from, int count) throws IOException;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return readNBytes(one, 0, 1) == 1 ? one[0] & 0xff : -1;
    }
  }

  /**
   * Fails by TOO_MANY_BYTES beyond a size, and by CANNOT_READ_ALL_DATA when it is cut or damaged.
   */
  static InputStream bounded(InputStream in, long mostBytes) {
    return new Reading() {
      private long left = mostBytes;

      @Override
      public int read(byte[] into, int from, int count) {
        try {
          int read = in.read(into, from, count);
          left -= Math.max(0, read);
          if (left < 0) {
            throw EngineException.of(
                ErrorCode.TOO_MANY_BYTES,
                "the request has more than %d bytes, the server's max_request_size; send it in pieces",
                mostBytes);
          }
          return read;
        } catch (IOException e) {
          throw new EngineException(
              ErrorCode.CANNOT_READ_ALL_DATA,
              "the request can't be read to its end; check the connection, and that the"
                  + " body is complete and compressed as the request says: "
                  + e,
              e);
        }
      }
    };
  }

  /** The bytes in frames. */
  static InputStream unframed(InputStream in, BufferAllocator allocator) {
    return new Reading() {
      private InputStream frame = InputStream.nullInputStream();

      @Override
      public int read(byte[] into, int from, int count) throws IOException {
        while (frame.available() == 0) {
          byte[] header = in.readNBytes(FrameHeader.SIZE_BYTES);
          if (header.length == 0) {
            return -1;
          }
          frame = new ByteArrayInputStream(frame(header, in, allocator));
        }
        return frame.read(into, from, count);
      }
    };
  }

  private static byte[] frame(byte[] header, InputStream in, BufferAllocator allocator)
      throws IOException {
    int size =
        ByteBuffer.wrap(Arrays.copyOf(header, FrameHeader.SIZE_BYTES))
            .order(ByteOrder.LITTLE_ENDIAN)
            .getInt(FrameHeader.CHECKSUM_BYTES + 1);
    if (size < 0 || size > MAX_FRAME_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_SIZE_COMPRESSED,
          "the request has a compressed frame of %d bytes, expected at most %d; with"
              + " decompress=1 the body must be in ClickHouse's own compressed format, so leave"
              + " that parameter out for any other body",
          Integer.toUnsignedLong(size),
          MAX_FRAME_BYTES);
    }
    byte[] rest = in.readNBytes(Math.max(0, size + FrameHeader.CHECKSUM_BYTES - header.length));
    try (Decompressor decompressor = new Decompressor(allocator)) {
      return decompressor.decompressAll(
          new ByteWriter().bytes(header).bytes(rest).toByteArray(),
          0,
          "the request",
          MAX_FRAME_BYTES);
    }
  }

  /** Writes frames of LZ4; closing closes both. */
  static OutputStream framed(OutputStream to, BufferAllocator allocator) {
    return new BufferedOutputStream(
        new java.io.FilterOutputStream(to) {
          @Override
          public void write(byte[] bytes, int from, int count) throws IOException {
            try (Compressor compressor = new Compressor(allocator)) {
              out.write(
                  compressor.compressAll(
                      CodecChain.LZ4, Arrays.copyOfRange(bytes, from, from + count), FRAME_BYTES));
            }
          }
        },
        FRAME_BYTES);
  }
}
