package io.coppice.backup.io;

import io.coppice.base.disk.ReadableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.SeekableByteChannel;

/** A range of a file as a read-only channel. Confined to one thread. */
final class FileRange implements SeekableByteChannel {
  private final ReadableFile file;
  private final long start;
  private final long sizeBytes;
  private final boolean owner;
  private long position;
  private boolean open = true;

  /** How many more bytes may be read before the content counts as hostile. */
  private long allowedBytes = Long.MAX_VALUE;

  private FileRange(ReadableFile file, long start, long sizeBytes, boolean owner) {
    this.file = file;
    this.start = start;
    this.sizeBytes = sizeBytes;
    this.owner = owner;
  }

  /** A whole file, which is closed with the channel. */
  static FileRange owning(ReadableFile file) throws IOException {
    try {
      return new FileRange(file, 0, file.sizeBytes(), true);
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /** A range of a borrowed file. */
  static FileRange of(ReadableFile file, long start, long sizeBytes) {
    return new FileRange(file, start, sizeBytes, false);
  }

  /** Limits the next reads, for a library that keeps in memory what it reads. */
  FileRange allowing(long bytes) {
    allowedBytes = bytes;
    return this;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    if (!target.hasRemaining()) {
      return 0;
    }
    if (position >= sizeBytes) {
      return -1;
    }
    if (allowedBytes <= 0) {
      throw new IOException("the archive's headers are too large for the heap; raise -Xmx");
    }
    int limit = target.limit();
    target.limit(target.position() + (int) Math.min(target.remaining(), sizeBytes - position));
    int count = file.read(start + position, target);
    target.limit(limit);
    position += count;
    allowedBytes -= count;
    return count == 0 ? -1 : count;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public SeekableByteChannel position(long other) throws IOException {
    if (other < 0) {
      throw new IOException("the archive is damaged: it has the negative offset " + other);
    }
    position = other;
    return this;
  }

  @Override
  public long size() {
    return sizeBytes;
  }

  @Override
  public int write(ByteBuffer source) {
    throw new NonWritableChannelException();
  }

  @Override
  public SeekableByteChannel truncate(long size) {
    throw new NonWritableChannelException();
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public void close() throws IOException {
    open = false;
    if (owner) {
      file.close();
    }
  }
}
