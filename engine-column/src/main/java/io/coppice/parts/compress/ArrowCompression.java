package io.coppice.parts.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.coppice.base.bytes.Heap;
import io.coppice.base.codec.DirectCopies;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.compression.AbstractCompressionCodec;
import org.apache.arrow.vector.compression.CompressionCodec;
import org.apache.arrow.vector.compression.CompressionUtil;
import org.apache.arrow.vector.compression.NoCompressionCodec;

/**
 * The compression of Arrow's IPC messages, LZ4 frames and ZSTD, which 26.7 uses in ArrowStream by
 * default. To be given to an {@code ArrowStreamReader}.
 *
 * <p>Stateless; any thread may use it.
 */
public final class ArrowCompression implements CompressionCodec.Factory {
  public static final ArrowCompression INSTANCE = new ArrowCompression();

  private ArrowCompression() {}

  @Override
  public CompressionCodec createCodec(CompressionUtil.CodecType type) {
    return switch (type) {
      case NO_COMPRESSION -> NoCompressionCodec.INSTANCE;
      case LZ4_FRAME -> new Lz4Codec();
      case ZSTD -> new ZstdFrames();
    };
  }

  @Override
  public CompressionCodec createCodec(CompressionUtil.CodecType type, int level) {
    return createCodec(type);
  }

  /**
   * Decompresses a buffer of a message, which starts with its uncompressed size and is borrowed.
   * The caller closes the result.
   *
   * @param type LZ4_FRAME or ZSTD
   */
  public static ArrowBuf decompress(
      CompressionUtil.CodecType type, ArrowBuf compressed, BufferAllocator allocator) {
    return type == CompressionUtil.CodecType.ZSTD
        ? new ZstdFrames().doDecompress(allocator, compressed)
        : new Lz4Codec().doDecompress(allocator, compressed);
  }

  /** The size that stands before the compressed bytes, refused when it cannot be. */
  private static int plainSize(ArrowBuf compressed) {
    long size = compressed.getLong(0);
    if (size < 0 || size > Integer.MAX_VALUE - 16) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "an Arrow buffer claims an impossible uncompressed size of %s bytes; the data is damaged, so get it again from its source or a backup",
          size);
    }
    return (int) size;
  }

  private static byte[] body(ArrowBuf compressed) {
    byte[] bytes =
        Heap.bytes((int) (compressed.writerIndex() - CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH));
    compressed.getBytes(CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH, bytes);
    return bytes;
  }

  private static ArrowBuf withSize(BufferAllocator allocator, long plainSize, byte[] body) {
    ArrowBuf buffer =
        allocator.buffer(CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH + (long) body.length);
    buffer.setLong(0, plainSize);
    buffer.setBytes(CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH, body);
    buffer.writerIndex(CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH + (long) body.length);
    return buffer;
  }

  private static EngineException broken(Exception cause) {
    return new EngineException(
        ErrorCode.CANNOT_DECOMPRESS,
        "a compressed Arrow buffer cannot be decompressed: "
            + cause
            + "; the data is damaged, so get it again from its source or a backup",
        cause);
  }

  private static final class Lz4Codec extends AbstractCompressionCodec {
    @Override
    protected ArrowBuf doCompress(BufferAllocator allocator, ArrowBuf plain) {
      byte[] bytes = Heap.bytes((int) plain.writerIndex());
      plain.getBytes(0, bytes);
      ByteArrayOutputStream frames = new ByteArrayOutputStream();
      try (OutputStream out = NativePages.lz4Frames(frames)) {
        out.write(bytes);
      } catch (IOException e) {
        throw new java.io.UncheckedIOException(e);
      }
      return withSize(allocator, bytes.length, frames.toByteArray());
    }

    @Override
    protected ArrowBuf doDecompress(BufferAllocator allocator, ArrowBuf compressed) {
      int size = plainSize(compressed);
      try {
        byte[] bytes = Lz4Frames.decompress(body(compressed), size);
        ArrowBuf plain = allocator.buffer(size);
        plain.setBytes(0, bytes);
        plain.writerIndex(size);
        return plain;
      } catch (IOException | ArithmeticException e) {
        throw broken(e);
      }
    }

    @Override
    public CompressionUtil.CodecType getCodecType() {
      return CompressionUtil.CodecType.LZ4_FRAME;
    }
  }

  private static final class ZstdFrames extends AbstractCompressionCodec {
    private static final int MAX_HEADER_BYTES = 18;

    @Override
    protected ArrowBuf doCompress(BufferAllocator allocator, ArrowBuf plain) {
      byte[] bytes = Heap.bytes((int) plain.writerIndex());
      plain.getBytes(0, bytes);
      return withSize(allocator, bytes.length, NativePages.compressZstd(bytes));
    }

    @Override
    protected ArrowBuf doDecompress(BufferAllocator allocator, ArrowBuf compressed) {
      int size = plainSize(compressed);
      byte[] body = body(compressed);
      long said = contentSize(body);
      if (said >= 0 && said != size) {
        throw EngineException.of(
            ErrorCode.CANNOT_DECOMPRESS,
            "a compressed Arrow buffer holds %s bytes, expected %s; the data is damaged, so get it again from its source or a backup",
            said,
            size);
      }
      byte[] bytes = Heap.bytes(size);
      try {
        long found = NativePages.decompressZstd(body, 0, body.length, bytes, size);
        if (found != size) {
          throw new IllegalArgumentException(found + " bytes, expected " + size);
        }
      } catch (ZstdException | IllegalArgumentException e) {
        throw broken(e);
      }
      ArrowBuf plain = allocator.buffer(size);
      plain.setBytes(0, bytes);
      plain.writerIndex(size);
      return plain;
    }

    /** The size that the first frame states, or a negative number. */
    private static long contentSize(byte[] frames) {
      long[] size = {-1};
      int count = Math.min(frames.length, MAX_HEADER_BYTES);
      if (count > 0) {
        DirectCopies.run(
            ByteBuffer.wrap(frames, 0, count),
            ByteBuffer.allocate(0),
            (header, none) -> size[0] = Zstd.getDirectByteBufferFrameContentSize(header, 0, count));
      }
      return size[0];
    }

    @Override
    public CompressionUtil.CodecType getCodecType() {
      return CompressionUtil.CodecType.ZSTD;
    }
  }
}
