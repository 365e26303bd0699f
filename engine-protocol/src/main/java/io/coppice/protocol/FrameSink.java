package io.coppice.protocol;

import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.stream.Sink;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Writes compressed frames of at most 1 MiB of data to another sink, which is borrowed. {@link
 * #flush} ends a frame. Confined to one thread; the owner flushes and closes it.
 */
public final class FrameSink extends Sink {
  private static final int FRAME_BYTES = 1 << 20;

  private final Sink frames;
  private final CodecChain codec;
  private final Compressor compressor;
  private final DirectBytes frame;

  public FrameSink(Sink frames, CodecChain codec, BufferAllocator allocator) {
    super(FRAME_BYTES);
    this.frames = frames;
    this.codec = codec;
    this.compressor = new Compressor(allocator);
    this.frame = new DirectBytes(allocator);
  }

  @Override
  protected void drain(ByteBuffer bytes, long address, int size) throws IOException {
    frame.clear();
    compressor.compress(codec, bytes, size, frame);
    frames.write(frame.address(), frame.sizeBytes());
  }

  @Override
  public void close() throws IOException {
    compressor.close();
    frame.close();
    super.close();
  }
}
