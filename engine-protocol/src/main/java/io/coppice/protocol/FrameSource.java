package io.coppice.protocol;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.compress.FrameHeader;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.BufferAllocator;

/**
 * What is inside the compressed frames ({@link FrameHeader}) of another source, which is borrowed.
 * It reads a frame only when a byte of it is needed. Confined to one thread; the owner closes it.
 */
public final class FrameSource extends Source {
  /** Memory for a frame is taken as its bytes arrive, at least this much at a time. */
  private static final int STEP_BYTES = 1 << 21;

  private final Source frames;
  private final Decompressor decompressor;
  private final DirectBytes frame;
  private final DirectBytes plain;
  private long offset;

  public FrameSource(Source frames, BufferAllocator allocator) {
    this.frames = frames;
    this.decompressor = new Decompressor(allocator);
    this.frame = new DirectBytes(allocator);
    this.plain = new DirectBytes(allocator);
  }

  /** Bytes of the frames read so far. */
  long frameBytes() {
    return offset;
  }

  /** Refuses bytes that are left in the current frame: a block ends with its last frame. */
  void requireFrameEnd() {
    if (position != limit) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s: %s unexpected bytes follow the block; the data is damaged, so send it again",
          place(),
          limit - position);
    }
  }

  @Override
  protected boolean refill() throws IOException {
    if (frames.atEnd()) {
      return false;
    }
    frame.clear();
    append(FrameHeader.SIZE_BYTES);
    FrameHeader header = FrameHeader.read(frame.address(), Long.MAX_VALUE, "a block", offset);
    while (frame.sizeBytes() < header.frameSizeBytes()) {
      append(
          Math.min(
              header.frameSizeBytes() - frame.sizeBytes(),
              Math.max(STEP_BYTES, frame.sizeBytes())));
    }
    decompressor.verify(header, frame.address(), "a block", offset);
    limit = position; // reserving may free the old window
    ByteBuffer room = plain.room(Math.max(1, header.uncompressedSizeBytes()));
    decompressor.decompress(header, frame.view(), 0, room, "a block", offset);
    offset += header.frameSizeBytes();
    position = plain.address();
    limit = position + header.uncompressedSizeBytes();
    return true;
  }

  private void append(long sizeBytes) throws IOException {
    frames.read(frame.reserve(sizeBytes), sizeBytes);
    frame.advance(sizeBytes);
  }

  @Override
  public String place() {
    return "compressed data of " + frames.place();
  }

  @Override
  public void close() {
    limit = position;
    decompressor.close();
    frame.close();
    plain.close();
  }
}
