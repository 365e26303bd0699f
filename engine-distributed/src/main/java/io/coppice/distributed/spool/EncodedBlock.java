package io.coppice.distributed.spool;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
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
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A block as LZ4 frames in memory, ready to be written behind a header. The owner closes it. */
public final class EncodedBlock implements AutoCloseable {
  private static final int FRAME_BYTES = 1 << 20;
  private static final int WRITTEN_BYTES = 1 << 18;

  private final BufferAllocator allocator;
  private final long rows;
  private ArrowBuf frames;
  private long sizeBytes;
  private long uncompressedBytes;

  private EncodedBlock(long rows, BufferAllocator allocator) {
    this.rows = rows;
    this.allocator = allocator;
    this.frames = allocator.getEmpty();
  }

  /** Encodes a block, which is borrowed, for a revision of the protocol. */
  public static EncodedBlock of(VectorSchemaRoot block, int revision, BufferAllocator allocator)
      throws IOException {
    EncodedBlock encoded = new EncodedBlock(block.getRowCount(), allocator);
    try (Compressor compressor = new Compressor(allocator);
        DirectBytes frame = new DirectBytes(allocator);
        Sink sink =
            new Sink(FRAME_BYTES) {
              @Override
              protected void drain(ByteBuffer bytes, long address, int size) {
                frame.clear();
                compressor.compress(CodecChain.LZ4, bytes, size, frame);
                encoded.append(frame);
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

  private void append(DirectBytes frame) {
    long needed = sizeBytes + frame.sizeBytes();
    if (needed > frames.capacity()) {
      ArrowBuf larger = allocator.buffer(Math.max(needed, frames.capacity() * 2));
      Memory.copy(frames.memoryAddress(), larger.memoryAddress(), sizeBytes);
      frames.close();
      frames = larger;
    }
    Memory.copy(frame.address(), frames.memoryAddress() + sizeBytes, frame.sizeBytes());
    sizeBytes = needed;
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
    CityHash.cityHash128(frames.memoryAddress(), sizeBytes, slot);
    return slot.value();
  }

  /** The size of the frames. */
  public long sizeBytes() {
    return sizeBytes;
  }

  /** The content of a spool file. */
  public byte[] toBytes(SpoolHeader header) {
    byte[] head = header.toBytes();
    byte[] content = Heap.copyOf(head, Math.toIntExact(head.length + sizeBytes));
    frames.getBytes(0, content, head.length, content.length - head.length);
    return content;
  }

  /** Writes a new spool file, and returns its size in bytes. The caller deletes a failed one. */
  public long write(Disk disk, String path, SpoolHeader header, boolean sync) throws IOException {
    try (WritableFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(header.toBytes()));
      byte[] piece = new byte[(int) Math.min(sizeBytes, WRITTEN_BYTES)];
      for (long at = 0; at < sizeBytes; at += piece.length) {
        int count = (int) Math.min(piece.length, sizeBytes - at);
        frames.getBytes(at, piece, 0, count);
        file.write(ByteBuffer.wrap(piece, 0, count));
      }
      if (sync) {
        file.sync();
      }
      return file.sizeBytes();
    }
  }

  @Override
  public void close() {
    frames.close();
    frames = allocator.getEmpty();
    sizeBytes = 0;
  }
}
