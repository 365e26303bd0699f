package io.coppice.backup.manifest;

import io.coppice.backup.io.ByteSink;
import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.FileHash;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.LongConsumer;

/** Reads files through one buffer and hashes them on the way. Confined to one thread. */
public final class Copier {
  /** Small enough to stay in the processor's cache between reading, hashing and writing. */
  private static final int BUFFER_BYTES = 1 << 18;

  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private final FileHash hash = new FileHash();
  private final LongConsumer progress;

  /**
   * @param progress gets the size of each piece; it may wait, or throw to stop the copy
   */
  public Copier(LongConsumer progress) {
    this.progress = progress;
  }

  /** Starts the hash of another file. */
  public void reset() {
    hash.reset();
  }

  /** What was read since the last {@link #reset}. */
  public Content content() {
    return Content.of(hash);
  }

  /**
   * Reads a number of bytes into a sink.
   *
   * @return how many were there
   */
  public long copy(ReadableByteChannel in, long sizeBytes, ByteSink sink) throws IOException {
    long done = 0;
    while (done < sizeBytes) {
      buffer.clear().limit((int) Math.min(BUFFER_BYTES, sizeBytes - done));
      int count = in.read(buffer);
      if (count < 0) {
        break;
      }
      hash.update(Memory.address(buffer.flip()), count);
      sink.take(buffer);
      done += count;
      progress.accept(count);
    }
    return done;
  }

  /** The content of a channel's next bytes. */
  public Content hash(ReadableByteChannel in, long sizeBytes) throws IOException {
    reset();
    copy(in, sizeBytes, bytes -> {});
    return content();
  }

  /** How many bytes a channel still has, but no more than fit in the buffer. */
  public int surplus(ReadableByteChannel in) throws IOException {
    return Math.max(0, in.read(buffer.clear()));
  }
}
