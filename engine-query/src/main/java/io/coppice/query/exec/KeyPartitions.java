package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.IntHash;
import io.coppice.base.table.TableHashes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The keys of one side of a semi-join in a temporary file, split by their hash. Keys are longs or
 * strings, perhaps each with the number of its row. Unlike {@link JoinPartitions} it holds no
 * vectors, whose handling would take longer than the join.
 *
 * <p>A partition is written in pieces. A piece is a CRC32C and then its keys: a long, or a length
 * and bytes, each followed by its row if there are rows. No other process reads the file.
 *
 * <p>One thread at a time adds. After {@link #finish}, any number of threads may read.
 */
final class KeyPartitions implements AutoCloseable {
  /** The pieces of all partitions stay in the processor's cache while they are filled. */
  private static final int PIECE_BYTES = 8 << 10;

  /** Pieces are written together, because small writes are slow. */
  private static final int WRITE_BYTES = 256 << 10;

  private static final int EXTENT_BYTES = 32;

  /** The memory for each partition with which all their pieces take a small share. */
  static final long AMPLE_BYTES = 16L * PIECE_BYTES;

  private final boolean ofLongs;
  private final int rowBytes;
  private final int bits;
  private final Reserved reserved;
  private final ByteBuffer[] pending;
  private final List<List<Extent>> pieces = new ArrayList<>();
  private final ScratchArrays scratch = new ScratchArrays();
  private final SpillFile file;
  private final ByteBuffer unwritten = ByteBuffer.allocate(WRITE_BYTES);

  private record Extent(long offset, int sizeBytes) {}

  /** Keys that were read back, and their rows if there are any. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Piece(Values keys, int[] rows) {}

  /**
   * @param bits there are two to this power of partitions
   */
  KeyPartitions(
      boolean ofLongs, boolean hasRows, int bits, SpillFiles files, GroupResources resources) {
    this.ofLongs = ofLongs;
    this.rowBytes = hasRows ? Integer.BYTES : 0;
    this.bits = bits;
    this.pending = new ByteBuffer[1 << bits];
    this.file = files.create();
    this.reserved = new Reserved(resources.allocator(), "IN (SELECT …)");
  }

  int count() {
    return pending.length;
  }

  /**
   * Copies keys.
   *
   * @param rows the row of each key, counted from {@code firstRow}; ignored if there are no rows
   */
  void add(Values keys, int[] rows, int firstRow) {
    if (pieces.isEmpty()) {
      reserve();
      for (int partition = 0; partition < count(); partition++) {
        pending[partition] = empty(PIECE_BYTES);
        pieces.add(new ArrayList<>());
      }
    }
    if (keys instanceof Values.Longs longs) {
      // The copy is made of another object, which forgets the lent array.
      addLongs(scratch.lendingTo(longs.withNulls(null)::values), keys.size(), rows, firstRow);
      scratch.takeBack();
    } else {
      addStrings((Values.Strings) keys, rows, firstRow);
    }
  }

  private void addLongs(long[] keys, int count, int[] rows, int firstRow) {
    for (int i = 0; i < count; i++) {
      ByteBuffer piece = room(keys[i], Long.BYTES).putLong(keys[i]);
      if (rowBytes > 0) {
        piece.putInt(firstRow + rows[i]);
      }
    }
  }

  private void addStrings(Values.Strings keys, int[] rows, int firstRow) {
    for (int i = 0; i < keys.size(); i++) {
      int length = keys.length(i);
      ByteBuffer piece =
          room(TableHashes.of(keys.bytes, keys.from(i), keys.to(i)), Integer.BYTES + length);
      piece.putInt(length).put(keys.bytes, keys.from(i), length);
      if (rowBytes > 0) {
        piece.putInt(firstRow + rows[i]);
      }
      if (piece.capacity() > PIECE_BYTES) {
        write(partition(TableHashes.of(keys.bytes, keys.from(i), keys.to(i))), 0);
      }
    }
  }

  private int partition(long word) {
    return (int) (IntHash.murmurFinalizer(word) >>> Long.SIZE - bits);
  }

  /** The piece of a key's partition, with room for it. */
  private ByteBuffer room(long word, int keyBytes) {
    int partition = partition(word);
    if (pending[partition].remaining() < keyBytes + rowBytes) {
      write(partition, keyBytes + rowBytes);
    }
    return pending[partition];
  }

  private static ByteBuffer empty(int sizeBytes) {
    return ByteBuffer.allocate(sizeBytes).order(ByteOrder.LITTLE_ENDIAN).putInt(0);
  }

  /** Writes the piece of a partition, and begins one with room for so many bytes at least. */
  private void write(int partition, int roomBytes) {
    ByteBuffer piece = pending[partition];
    int size = piece.position();
    if (size > Integer.BYTES) {
      piece.putInt(0, checksum(piece.array(), size)).flip();
      if (size > unwritten.remaining()) {
        flush();
      }
      pieces.get(partition).add(new Extent(file.sizeBytes() + unwritten.position(), size));
      if (size > unwritten.remaining()) {
        file.writeBytes(piece);
      } else {
        unwritten.put(piece);
      }
    }
    int capacity = Math.max(PIECE_BYTES, Integer.BYTES + roomBytes);
    pending[partition] = capacity == piece.capacity() ? piece.clear().putInt(0) : empty(capacity);
  }

  private void flush() {
    file.writeBytes(unwritten.flip());
    unwritten.clear();
    reserve();
  }

  /** Counts the buffers and the list of pieces. */
  private void reserve() {
    long extentBytes = file.sizeBytes() / PIECE_BYTES * EXTENT_BYTES;
    reserved.growTo(WRITE_BYTES + ((long) PIECE_BYTES << bits) + extentBytes);
  }

  private static int checksum(byte[] piece, int size) {
    CRC32C sum = new CRC32C();
    sum.update(piece, Integer.BYTES, size - Integer.BYTES);
    return (int) sum.getValue();
  }

  /** Ends adding. */
  void finish() {
    for (int partition = 0; partition < pieces.size(); partition++) {
      write(partition, 0);
      pending[partition] = null;
    }
    flush();
    file.finish();
  }

  /** How many pieces a partition has; none is empty. */
  int pieceCount(int partition) {
    return pieces.isEmpty() ? 0 : pieces.get(partition).size();
  }

  /**
   * Reads a piece back.
   *
   * @throws EngineException CHECKSUM_DOESNT_MATCH or CANNOT_READ_ALL_DATA if the file was damaged
   */
  Piece read(int partition, int number) throws IOException {
    Extent extent = pieces.get(partition).get(number);
    ByteBuffer piece = ByteBuffer.allocate(extent.sizeBytes()).order(ByteOrder.LITTLE_ENDIAN);
    file.readBytes(extent.offset(), piece);
    if (piece.flip().getInt() != checksum(piece.array(), piece.limit())) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "the query's temporary file for IN or a similar set is damaged at byte %s; run"
              + " the query again, and check the disk",
          extent.offset());
    }
    return ofLongs ? longs(piece) : strings(piece);
  }

  private Piece longs(ByteBuffer piece) {
    long[] keys = new long[piece.remaining() / (Long.BYTES + rowBytes)];
    int[] rows = new int[rowBytes > 0 ? keys.length : 0];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = piece.getLong();
      if (rowBytes > 0) {
        rows[i] = piece.getInt();
      }
    }
    return new Piece(new Values.Longs(keys), rows);
  }

  private Piece strings(ByteBuffer piece) {
    int maxCount = Math.min(piece.remaining(), PIECE_BYTES) / (Integer.BYTES + rowBytes);
    Values.StringsBuilder keys = new Values.StringsBuilder(maxCount, piece.remaining());
    int[] rows = new int[rowBytes > 0 ? maxCount : 0];
    for (int i = 0; piece.hasRemaining(); i++) {
      int end = piece.getInt() + piece.position();
      keys.add(piece.array(), piece.position(), end);
      piece.position(end);
      if (rowBytes > 0) {
        rows[i] = piece.getInt();
      }
    }
    return new Piece(keys.build(null), rows);
  }

  @Override
  public void close() throws IOException {
    Closing.all(reserved, file);
  }
}
