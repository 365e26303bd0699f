package io.coppice.query.exec;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBytes;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.compress.FrameHeader;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A temporary file of blocks, all with the same columns. It is written once, then its blocks are
 * read in any order. Reading takes the memory of one block, so writers keep blocks small.
 *
 * <p>A block is a sequence of LZ4 frames ({@link FrameHeader}) of up to 256 KiB, each with its
 * checksum. They hold the version, the row count, and each column as {@link ColumnBytes}. The types
 * and the offsets of the blocks stay in memory, because no other process reads the file.
 *
 * <p>One thread at a time writes. After {@link #finish}, any number of threads may read.
 */
public final class SpillFile implements AutoCloseable {
  private static final int VERSION = 2;
  private static final int FRAME_BYTES = 256 << 10;

  /** The vectors of a batch that was read back. The caller closes it. */
  public record Batch(List<FieldVector> vectors, int rows) implements AutoCloseable {
    @Override
    public void close() {
      Vectors.close(vectors);
    }
  }

  private final SpillFiles owner;
  private final Disk disk;
  private final String path;
  private final BufferAllocator allocator;
  private final List<Long> ends = new ArrayList<>();

  private List<DataType> types;

  /** An empty vector of each column, if vectors were written. They hold no memory. */
  private List<FieldVector> patterns;

  private WritableFile output;
  private ReadableFile input;
  private long sizeBytes;
  private boolean closed;

  SpillFile(SpillFiles owner, Disk disk, String path, BufferAllocator allocator)
      throws IOException {
    this.owner = owner;
    this.disk = disk;
    this.path = path;
    this.allocator = allocator;
    this.output = disk.create(path);
  }

  /**
   * Appends a block, which is borrowed. No memory is held between calls.
   *
   * @return the number of the block, from 0
   * @throws EngineException NOT_ENOUGH_SPACE, CANNOT_WRITE_TO_FILE_DESCRIPTOR,
   *     TOO_MANY_ROWS_OR_BYTES, or the error of a cancelled statement
   */
  int write(Block block) {
    Check.invariant(output != null, "a finished temporary file is written");
    owner.checkCancelled();
    types = block.types();
    try (Compressor compressor = new Compressor(allocator);
        DirectBytes frames = new DirectBytes(allocator);
        Sink sink =
            new Sink(FRAME_BYTES) {
              @Override
              protected void drain(ByteBuffer bytes, long address, int size) throws IOException {
                compressor.compress(CodecChain.LZ4, bytes, size, frames);
                store(frames);
              }
            }) {
      sink.putVarUInt(VERSION);
      sink.putVarUInt(block.rows());
      for (int column = 0; column < types.size(); column++) {
        ColumnBytes.write(block.column(column), sink);
      }
      sink.flush();
    } catch (IOException e) {
      throw SpillFiles.failed(e, disk.describe(path));
    }
    ends.add(sizeBytes);
    return ends.size() - 1;
  }

  /**
   * Appends the first rows of finished vectors, which are borrowed, as a block.
   *
   * @return the number of the block, from 0
   */
  public int write(List<FieldVector> vectors, int rows) {
    patterns = vectors.stream().map(vector -> Vectors.emptyLike(vector, allocator)).toList();
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      List<DataType> all =
          vectors.stream().map(vector -> ArrowMapping.typeOf(vector.getField())).toList();
      return write(Block.copyOf(all, BatchColumn.of(vectors, rows, memory), 0, rows));
    }
  }

  private void store(DirectBytes frames) throws IOException {
    sizeBytes += frames.sizeBytes();
    owner.writing(frames.sizeBytes(), disk);
    output.write(frames.view());
    frames.clear();
  }

  /**
   * Appends bytes as they are, to a file that gets no blocks. The caller guards them by a checksum.
   *
   * @return their offset
   */
  long writeBytes(ByteBuffer bytes) {
    owner.checkCancelled();
    long offset = sizeBytes;
    sizeBytes += bytes.remaining();
    try {
      owner.writing(bytes.remaining(), disk);
      output.write(bytes);
    } catch (IOException e) {
      throw SpillFiles.failed(e, disk.describe(path));
    }
    return offset;
  }

  /** Fills a buffer with what {@link #writeBytes} has written. */
  void readBytes(long offset, ByteBuffer to) throws IOException {
    owner.checkCancelled();
    input().read(offset, to);
    if (to.hasRemaining()) {
      throw EngineException.of(
          ErrorCode.CANNOT_READ_ALL_DATA,
          "the query's temporary file %s is shorter than it was written; run the query"
              + " again, and check the disk",
          disk.describe(path));
    }
  }

  /** Ends writing. */
  public void finish() {
    try (WritableFile written = output) {
      output = null;
      Check.invariant(written != null, "a temporary file is finished twice");
    } catch (IOException e) {
      throw SpillFiles.failed(e, disk.describe(path));
    }
  }

  /** How many blocks were written. */
  public int batchCount() {
    return ends.size();
  }

  /** The size of the file. */
  public long sizeBytes() {
    return sizeBytes;
  }

  /** The file is opened by the first read, so that files which wait hold no descriptor. */
  private synchronized ReadableFile input() throws IOException {
    Check.invariant(output == null && !closed, "a temporary file is read that is not finished");
    if (input == null) {
      input = disk.open(path);
    }
    return input;
  }

  /**
   * Reads a block back. The caller closes it.
   *
   * @throws EngineException CHECKSUM_DOESNT_MATCH or CANNOT_READ_ALL_DATA if the file was damaged,
   *     or the error of a cancelled statement
   */
  Block readBlock(int number) throws IOException {
    owner.checkCancelled();
    long start = number == 0 ? 0 : ends.get(number - 1);
    int size = Math.toIntExact(ends.get(number) - start);
    List<CompactColumn> columns = new ArrayList<>();
    int rows;
    try (DirectBytes bytes = new DirectBytes(allocator);
        Frames frames = new Frames(bytes, input().read(start, bytes.room(size)), start)) {
      long version = frames.readVarUInt();
      Check.invariant(version == VERSION, "a temporary file has version %d", version);
      rows = frames.readCount(Integer.MAX_VALUE, "rows");
      while (columns.size() < types.size()) {
        columns.add(ColumnBytes.read(frames));
      }
    }
    return new Block(types, columns, rows).countedBy(allocator);
  }

  /** Reads a block back that was written as vectors. */
  public Batch read(int number) throws IOException {
    List<FieldVector> vectors = new ArrayList<>();
    try (Block block = readBlock(number);
        BatchMemory memory = new BatchMemory(allocator)) {
      for (BatchColumn column : block.open(memory)) {
        FieldVector vector = Vectors.emptyLike(patterns.get(vectors.size()), allocator);
        vectors.add(vector);
        column.appendTo(vector, 0);
        Vectors.finish(vector, block.rows());
      }
      return new Batch(vectors, block.rows());
    } catch (RuntimeException | Error e) {
      Vectors.close(vectors);
      throw e;
    }
  }

  /** The frames of one block, in memory. Each is verified before any of its bytes is given. */
  private final class Frames extends Source {
    private final Decompressor decompressor = new Decompressor(allocator);
    private final DirectBytes frame = new DirectBytes(allocator);
    private final ByteBuffer bytes;
    private final long address;
    private final int size;
    private final long start;
    private final String name = disk.describe(path);
    private int at;

    Frames(DirectBytes read, int size, long start) {
      this.bytes = read.viewOfCapacity();
      this.address = read.address();
      this.size = size;
      this.start = start;
    }

    @Override
    protected boolean refill() {
      if (at == size) {
        return false;
      }
      FrameHeader header = FrameHeader.read(address + at, size - at, name, start + at);
      decompressor.verify(header, address + at, name, start + at);
      ByteBuffer room = frame.room(header.uncompressedSizeBytes());
      position = frame.address();
      limit = position + header.uncompressedSizeBytes();
      decompressor.decompress(header, bytes, at, room, name, start + at);
      at += header.frameSizeBytes();
      return true;
    }

    @Override
    public String place() {
      return name + " at " + (start + at);
    }

    @Override
    public void close() {
      frame.close();
      decompressor.close();
    }
  }

  /** Deletes the file. Closing twice is harmless. */
  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    owner.deleted(this, sizeBytes);

    List<AutoCloseable> steps = new ArrayList<>();
    if (output != null) {
      steps.add(output);
    }
    if (input != null) {
      steps.add(input);
    }
    steps.add(() -> disk.delete(path));
    Closing.all(steps);
  }
}
