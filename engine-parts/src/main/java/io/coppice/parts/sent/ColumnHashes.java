package io.coppice.parts.sent;

import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.RowBytes;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Hashes the columns of some rows, each list of columns once. Confined to one thread. */
public final class ColumnHashes {
  private final Map<String, FieldVector> vectors = new HashMap<>();
  private final Map<String, DataType> types = new HashMap<>();
  private final Map<List<String>, Hash128> known = new HashMap<>();
  private final SentValues sent;
  private final BufferAllocator allocator;

  /** The vectors are borrowed. Only their first rows count, as many as {@code sent} has. */
  public ColumnHashes(
      List<ColumnDefinition> columns,
      List<FieldVector> block,
      SentValues sent,
      BufferAllocator allocator) {
    for (int i = 0; i < columns.size(); i++) {
      vectors.put(columns.get(i).name(), block.get(i));
      types.put(columns.get(i).name(), columns.get(i).type());
    }
    this.sent = sent;
    this.allocator = allocator;
  }

  /** A hash of the values of each row. */
  public static long[] ofEachRow(List<FieldVector> columns, int rows) {
    long[] hashes = Heap.longs(rows);
    RowBytes bytes = new RowBytes();
    for (int row = 0; row < rows; row++) {
      bytes.clear();
      bytes.put(columns, row);
      hashes[row] = SipHash.hash64(bytes.address(), bytes.sizeBytes());
    }
    java.lang.ref.Reference.reachabilityFence(bytes);
    return hashes;
  }

  /** ClickHouse's hash of those of some columns that are stored, with their defaults. */
  public Hash128 values(List<String> columns) throws IOException {
    List<String> names = columns.stream().filter(vectors::containsKey).toList();
    if (!known.containsKey(names)) {
      known.put(
          names,
          BlockHash.of(
              names.stream().map(vectors::get).toList(),
              names.stream().map(types::get).toList(),
              sent.rows(),
              allocator));
    }
    return known.get(names);
  }

  /** The identity of the rows, by what was sent for these columns and for EPHEMERAL ones. */
  public InsertIdentity identity(List<String> columns) throws IOException {
    List<String> names =
        columns.stream().filter(name -> vectors.containsKey(name) && sent.hasAny(name)).toList();
    SipHash hash = new SipHash().updateU32(sent.rows());
    hash.update(values(names.stream().filter(sent::hasAll).toList()).toBytes());
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      if (!sent.hasAll(name)) {
        BitSet present = sent.sent.get(name);
        int[] rows = present.stream().toArray();
        hash.updateU32(i).updateU32(present.length()).update(present.toByteArray());
        try (FieldVector some = Gather.take(vectors.get(name), rows, rows.length, allocator)) {
          hash.update(
              BlockHash.of(List.of(some), List.of(types.get(name)), rows.length, allocator)
                  .toBytes());
        }
      }
    }
    Arrays.stream(sent.ephemeral).forEach(hash::updateU64);
    return new InsertIdentity(hash.hash128(), names, names.stream().map(types::get).toList());
  }
}
