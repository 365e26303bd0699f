package io.coppice.distributed.insert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.Hash128;
import io.coppice.distributed.spool.EncodedBlock;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentQueue;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/** The rows of one block, gathered by shard. Confined to one thread; the owner closes it. */
final class ShardBlocks implements AutoCloseable {
  private final List<Field> fields;
  private final BufferAllocator allocator;

  /** For each shard its columns; none while it has no rows. */
  private final List<List<FieldVector>> vectors = new ArrayList<>();

  private final int[] rows;
  private final List<SentQueue> sent = new ArrayList<>();

  ShardBlocks(List<ColumnDefinition> columns, int shardCount, BufferAllocator allocator) {
    this.fields = columns.stream().map(c -> ArrowMapping.field(c.name(), c.type())).toList();
    this.allocator = allocator;
    this.rows = new int[shardCount];
    for (int shard = 0; shard < shardCount; shard++) {
      vectors.add(new ArrayList<>());
      sent.add(new SentQueue());
    }
  }

  /** Adds all rows of a batch, which is borrowed, to one shard. */
  void add(VectorSchemaRoot batch, int shard) {
    List<FieldVector> to = of(shard);
    for (int i = 0; i < fields.size(); i++) {
      FieldVector from = batch.getVector(fields.get(i).getName());
      Gather.appendRange(from, 0, batch.getRowCount(), to.get(i), rows[shard]);
    }
    rows[shard] += batch.getRowCount();
    sent.get(shard).add(SentBatch.sentOf(batch).orElseThrow());
  }

  /** Adds each row of a batch, which is borrowed, to the shard with the index that is given. */
  void add(VectorSchemaRoot batch, int[] shards) {
    int[] starts = new int[rows.length + 1];
    for (int shard : shards) {
      starts[shard + 1]++;
    }
    for (int shard = 0; shard < rows.length; shard++) {
      starts[shard + 1] += starts[shard];
    }
    int[] next = starts.clone();
    int[] byShard = Heap.ints(shards.length);
    for (int row = 0; row < shards.length; row++) {
      byShard[next[shards[row]]++] = row;
    }
    for (int shard = 0; shard < rows.length; shard++) {
      int count = starts[shard + 1] - starts[shard];
      for (int i = 0; count > 0 && i < fields.size(); i++) {
        FieldVector from = batch.getVector(fields.get(i).getName());
        Gather.append(from, byShard, starts[shard], count, of(shard).get(i), rows[shard]);
      }
      rows[shard] += count;
      if (count > 0) {
        sent.get(shard)
            .add(
                SentBatch.sentOf(batch)
                    .orElseThrow()
                    .select(Arrays.copyOfRange(byShard, starts[shard], starts[shard + 1])));
      }
    }
  }

  private List<FieldVector> of(int shard) {
    List<FieldVector> columns = vectors.get(shard);
    for (int i = columns.size(); i < fields.size(); i++) {
      columns.add(fields.get(i).createVector(allocator));
    }
    return columns;
  }

  /** The hash that a shard's rows would have with only some columns; empty if it has none. */
  Optional<Hash128> hash(int shard, Set<String> names, int revision) throws IOException {
    int count = rows[shard];
    if (count == 0) {
      return Optional.empty();
    }
    List<Field> chosen = fields.stream().filter(field -> names.contains(field.getName())).toList();
    List<FieldVector> columns =
        chosen.stream().map(field -> vectors.get(shard).get(fields.indexOf(field))).toList();
    columns.forEach(column -> Vectors.finish(column, count));
    try (EncodedBlock block =
        EncodedBlock.of(new VectorSchemaRoot(chosen, columns, count), revision, allocator)) {
      return Optional.of(block.hash());
    }
  }

  /** Encodes the rows of a shard and forgets them; empty if it has none. */
  Optional<EncodedBlock> take(int shard, int revision) throws IOException {
    int count = rows[shard];
    if (count == 0) {
      return Optional.empty();
    }
    List<FieldVector> columns = vectors.get(shard);
    try {
      columns.forEach(column -> Vectors.finish(column, count));
      return Optional.of(
          EncodedBlock.of(new VectorSchemaRoot(fields, columns, count), revision, allocator));
    } finally {
      clear(shard);
    }
  }

  boolean hasRows(int shard) {
    return rows[shard] > 0;
  }

  /** The rows of a shard, which stay owned by this. */
  SentBatch rows(int shard) {
    of(shard).forEach(column -> Vectors.finish(column, rows[shard]));
    return new SentBatch(List.copyOf(of(shard)), sent.get(shard).peek(rows[shard]));
  }

  /** Forgets the rows of a shard. */
  void clear(int shard) {
    Vectors.close(vectors.get(shard));
    vectors.get(shard).clear();
    sent.set(shard, new SentQueue());
    rows[shard] = 0;
  }

  @Override
  public void close() {
    vectors.forEach(Vectors::close);
  }
}
