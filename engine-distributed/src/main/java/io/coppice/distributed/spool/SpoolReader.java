package io.coppice.distributed.spool;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.language.setting.InsertKeys;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.compress.FrameHeader;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.stream.Source;
import io.coppice.protocol.BlockFormat;
import io.coppice.protocol.FrameSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Reads spool files, holding one frame at a time. Damage is an {@link EngineException} that names
 * the file. Confined to one thread; the owner closes it.
 */
public final class SpoolReader implements AutoCloseable {
  private static final int WINDOW_BYTES = 1 << 16;

  /** Writers cut frames at a power of two that is at least this large. */
  private static final int FULL_FRAME_UNIT = 4096;

  private static final long MAX_KEPT_BYTES = 16 << 20;

  /** The contents of files that are read from memory. */
  private final Map<SpoolFile, byte[]> kept = new IdentityHashMap<>();

  private long roomBytes;
  private final BufferAllocator allocator;
  private final DirectBytes window;
  private final DirectBytes frame;
  private final Hash128Slot slot = new Hash128Slot();

  /** Takes the blocks of a file, each for the time of the call. */
  @FunctionalInterface
  public interface BlockSink {
    void accept(VectorSchemaRoot block) throws IOException;
  }

  public SpoolReader(BufferAllocator allocator) {
    this.allocator = allocator;
    this.window = new DirectBytes(allocator);
    this.frame = new DirectBytes(allocator);
  }

  /** Keeps small files in memory from {@link #open} until this is closed, up to 16 MiB. */
  public SpoolReader keepingSmallFiles() {
    roomBytes = Math.min(MAX_KEPT_BYTES, Heap.budgetBytes() / 64);
    return this;
  }

  /**
   * Reads the header of a file and verifies all its checksums. Its block is decoded only if the
   * checksums cannot show that it is whole: if the header does not count the rows, or if the file
   * may have been cut between two frames.
   */
  public SpoolFile open(Disk disk, String path) throws IOException {
    return open(disk, path, Optional.empty());
  }

  /** As the other for a file that was never written. Its path only names it in messages. */
  public SpoolFile open(Disk disk, String path, byte[] content) throws IOException {
    return open(disk, path, Optional.of(content));
  }

  private SpoolFile open(Disk disk, String path, Optional<byte[]> content) throws IOException {
    SpoolFile file;
    int lastFrameBytes;
    try (Input in = new Input(disk, path, content, 0)) {
      SpoolHeader header = SpoolHeader.read(in, in.name, in.sizeBytes);
      Optional.ofNullable(header.settings().get(BlockIds.SETTING)).ifPresent(BlockIds::parse);
      Optional.ofNullable(header.settings().get(InsertKeys.COPPICE_BLOCK_IDENTITIES.name()))
          .ifPresent(BlockIds::parse);
      BlockClaims.ofFile(header.settings());
      long dataOffset = in.offset();
      long uncompressedBytes = 0;
      do {
        lastFrameBytes = nextFrame(in).uncompressedSizeBytes();
        uncompressedBytes += lastFrameBytes;
      } while (!in.atEnd());
      file = new SpoolFile(disk, path, header, dataOffset, header.rows(), uncompressedBytes);
      Optional<byte[]> whole = content.or(in::copyIfSmall);
      if (whole.isPresent()) {
        kept.put(file, whole.get());
      }
    }
    if (file.rows() > 0 && lastFrameBytes % FULL_FRAME_UNIT != 0) {
      return file;
    }
    long[] rows = {0};
    try {
      blocks(file, block -> rows[0] += block.getRowCount());
    } catch (EngineException e) {
      if (e.code() == ErrorCode.NOT_IMPLEMENTED && file.rows() > 0) {
        return file; // a type that only the shard can read
      }
      throw e;
    }
    SpoolFile counted =
        new SpoolFile(
            disk, path, file.header(), file.dataOffset(), rows[0], file.uncompressedBytes());
    Optional.ofNullable(kept.remove(file)).ifPresent(whole -> kept.put(counted, whole));
    return counted;
  }

  /** Reads the next frame into {@link #frame} and verifies it. */
  private FrameHeader nextFrame(Input in) throws IOException {
    long offset = in.offset();
    long remaining = in.sizeBytes - offset;
    frame.clear();
    long head = Math.min(remaining, FrameHeader.SIZE_BYTES);
    in.read(frame.reserve(FrameHeader.SIZE_BYTES), head);
    frame.advance(head);
    FrameHeader header = FrameHeader.read(frame.address(), remaining, in.name, offset);
    long body = header.frameSizeBytes() - head;
    in.read(frame.reserve(body), body);
    frame.advance(body);
    header.verify(frame.address(), slot, in.name, offset);
    return header;
  }

  /** Passes on the frames of a file as they are stored. */
  public void frames(SpoolFile file, ShardConnection.FrameSink to) throws IOException {
    try (Input in = frames(file)) {
      while (!in.atEnd()) {
        nextFrame(in);
        to.accept(frame.view());
      }
    }
  }

  private Input frames(SpoolFile file) throws IOException {
    return new Input(
        file.disk(), file.path(), Optional.ofNullable(kept.get(file)), file.dataOffset());
  }

  /** Decodes the blocks of a file. */
  public void blocks(SpoolFile file, BlockSink to) throws IOException {
    try (Input in = frames(file);
        FrameSource plain = new FrameSource(in, allocator)) {
      do {
        try (VectorSchemaRoot block = read(plain, file, in.name)) {
          to.accept(block);
        }
      } while (!plain.atEnd());
    }
  }

  private VectorSchemaRoot read(FrameSource plain, SpoolFile file, String name) throws IOException {
    try {
      return BlockFormat.read(plain, file.header().readableRevision(), allocator);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading " + name);
    } catch (EngineException e) {
      throw e.within(name);
    }
  }

  @Override
  public void close() {
    kept.clear();
    window.close();
    frame.close();
  }

  private static final class InMemory implements ReadableFile {
    private final byte[] content;

    InMemory(byte[] content) {
      this.content = content;
    }

    @Override
    public long sizeBytes() {
      return content.length;
    }

    @Override
    public int read(long offset, ByteBuffer target) {
      int count = (int) Math.min(target.remaining(), content.length - offset);
      target.put(content, (int) offset, count);
      return count;
    }

    @Override
    public void close() {}
  }

  /** A file from some offset on, through the shared window. */
  private final class Input extends Source {
    private final String name;
    private final ReadableFile file;
    private final long sizeBytes;

    /** The offset in the file of the byte after the window. */
    private long next;

    Input(Disk disk, String path, Optional<byte[]> content, long offset) throws IOException {
      window.reserve(WINDOW_BYTES);
      name = Destination.masked(disk.describe(path));
      next = offset;
      file = content.isPresent() ? new InMemory(content.get()) : disk.open(path);
      try {
        sizeBytes = file.sizeBytes();
      } catch (IOException e) {
        file.close();
        throw e;
      }
    }

    /** The whole file, if it is all in the window and there is room to keep it. */
    Optional<byte[]> copyIfSmall() {
      if (limit - window.address() != sizeBytes || sizeBytes > roomBytes) {
        return Optional.empty();
      }
      roomBytes -= sizeBytes;
      byte[] copy = new byte[(int) sizeBytes];
      Memory.copy(window.address(), copy, 0, copy.length);
      return Optional.of(copy);
    }

    long offset() {
      return next - (limit - position);
    }

    @Override
    protected boolean refill() throws IOException {
      if (next >= sizeBytes) {
        return false;
      }
      int wanted = (int) Math.min(WINDOW_BYTES, sizeBytes - next);
      int count = file.read(next, window.viewOfCapacity().limit(wanted));
      next += count;
      position = window.address();
      limit = position + count;
      return count > 0;
    }

    @Override
    public String place() {
      return name + " at " + offset();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
