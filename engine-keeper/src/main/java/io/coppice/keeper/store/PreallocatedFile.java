package io.coppice.keeper.store;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A segment on a real disk. It writes zeros ahead of small appends, so that most syncs change no
 * file size and need no journal commit of the file system. Confined to one thread.
 */
public final class PreallocatedFile implements WritableFile {
  /** How many zeros are written at a time by default. */
  public static final int AHEAD_BYTES = 256 << 10;

  private static final int SMALL_BYTES = 16 << 10;

  private final FileChannel channel;
  private final int aheadBytes;
  private final LocalDisk.Fence fence;
  private long sizeBytes;
  private long allocatedBytes;

  /** Creates a file that must not exist. */
  public PreallocatedFile(Path path) throws IOException {
    this(path, AHEAD_BYTES);
  }

  /** The same with another number of zeros. */
  public PreallocatedFile(Path path, int aheadBytes) throws IOException {
    this(path, aheadBytes, () -> {});
  }

  /** The same with a fence, which is checked before each write and after each sync. */
  public PreallocatedFile(Path path, int aheadBytes, LocalDisk.Fence fence) throws IOException {
    fence.check();
    this.fence = fence;
    this.aheadBytes = aheadBytes;
    channel = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  @Override
  public void write(ByteBuffer bytes) throws IOException {
    fence.check();
    boolean small = bytes.remaining() < SMALL_BYTES;
    sizeBytes = writeAt(sizeBytes, bytes);
    if (small && sizeBytes > allocatedBytes) {
      allocatedBytes = writeAt(sizeBytes, ByteBuffer.allocate(aheadBytes));
    }
  }

  private long writeAt(long offset, ByteBuffer bytes) throws IOException {
    long at = offset;
    while (bytes.hasRemaining()) {
      at += channel.write(bytes, at);
    }
    return at;
  }

  @Override
  public void sync() throws IOException {
    channel.force(false);
    fence.check();
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
