package io.coppice.distributed.spool;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.stream.Sink;
import io.coppice.protocol.BlockFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A block as LZ4 frames in memory, ready to be written behind a header. The owner closes it. */
public final class EncodedBlock implements AutoCloseable {
  private static final int FRAME_BYTES = 1 << 20;

  private final DirectBytes frames;
  private final long rows;
  private long uncompressedBytes;

  private EncodedBlock(long rows, BufferAllocator allocator) {
    this.rows = rows;
    this.frames = new DirectBytes(allocator);
  }

  /** Encodes a block, which is borrowed, for a revision of the protocol. */
  public static EncodedBlock of(VectorSchemaRoot block, int revision, BufferAllocator allocator)
      throws IOException {
    EncodedBlock encoded = new EncodedBlock(block.getRowCount(), allocator);
    try (Compressor compressor = new Compressor(allocator);
        Sink sink =
            new Sink(FRAME_BYTES) {
              @Override
              protected void drain(ByteBuffer bytes, long address, int size) {
                compressor.compress(CodecChain.LZ4, address, size, encoded.frames);
                encoded.uncompressedBytes += size;
              }
            }) {
      BlockFormat.write(block, sink, revision, allocator);
      sink.flush();
      return encoded;
    } catch (Throwable e) {
      encoded.close();
      throw e;
    }
  }

  public long rows() {
    return rows;
  }

  public long uncompressedBytes() {
    return uncompressedBytes;
  }

  /** A hash of the names, types and values. */
  public Hash128 hash() {
    Hash128Slot slot = new Hash128Slot();
    CityHash.cityHash128(frames.address(), frames.sizeBytes(), slot);
    return slot.value();
  }

  /** The size of the frames. */
  public long sizeBytes() {
    return frames.sizeBytes();
  }

  /** The content of a spool file. */
  public byte[] toBytes(SpoolHeader header) {
    byte[] head = header.toBytes();
    byte[] content = Heap.copyOf(head, Math.toIntExact(head.length + frames.sizeBytes()));
    frames.view().get(content, head.length, content.length - head.length);
    return content;
  }

  /** Writes a new spool file, and returns its size in bytes. The caller deletes a failed one. */
  public long write(Disk disk, String path, SpoolHeader header, boolean sync) throws IOException {
    try (WritableFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(header.toBytes()));
      file.write(frames.view());
      if (sync) {
        file.sync();
      }
      return file.sizeBytes();
    }
  }

  @Override
  public void close() {
    frames.close();
  }
}
