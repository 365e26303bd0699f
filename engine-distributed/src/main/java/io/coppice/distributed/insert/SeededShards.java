package io.coppice.distributed.insert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.ShardSelector;
import io.coppice.language.expression.Expression;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.sent.MissingValues;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Chooses the shards of a block whose sharding key is random, so that a retry chooses the same.
 *
 * <p>The key is computed with a generator that is seeded by the block's identity. If it reads a
 * random default, that must not come from the seed: equal inserts would get equal UUIDs. The
 * default is drawn again instead, until the key leads to the chosen shard. Confined to one thread.
 */
final class SeededShards {
  /** A shard with a thousandth of the weights is missed so often once in 10^14 rows. */
  private static final int MAX_DRAWS = 1 << 15;

  private final TableDefinition table;
  private final Expression key;
  private final ShardSelector selector;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final Map<String, FieldVector> block = new LinkedHashMap<>();
  private final SentValues sent;

  /** The columns whose defaults are drawn again. */
  private final Set<String> drawn = new LinkedHashSet<>();

  /** The columns that these and the key read. */
  private final Set<String> read;

  /**
   * @param rows all stored columns, borrowed. Their random defaults may be replaced
   * @param redraws whether the key reads random defaults that may be replaced
   */
  SeededShards(
      InsertTarget target,
      SentBatch rows,
      boolean redraws,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.table = target.columns();
    this.key = target.shardingKey().orElseThrow();
    this.selector = new ShardSelector(target.cluster());
    this.surroundings = surroundings;
    this.allocator = allocator;
    this.sent = SentBatch.sentOf(rows).orElseThrow();
    rows.getFieldVectors().forEach(vector -> block.put(vector.getName(), vector));
    this.read = new HashSet<>(Variation.of(table, sent::hasAll, List.of(key)).columns());
    for (ColumnDefinition column : redraws ? table.columns() : List.<ColumnDefinition>of()) {
      Variation variation = Variation.of(table, sent::hasAll, column);
      if (variation.has(FunctionDeclaration.Trait.RANDOM)) {
        drawn.add(column.name());
        read.addAll(variation.columns());
      }
    }
    read.retainAll(block.keySet());
  }

  /**
   * The index of each row's shard.
   *
   * @param order in which the rows get their random numbers
   */
  int[] choose(long seed, int[] order) {
    Surroundings seeded =
        new Surroundings(
            surroundings.time(),
            new SplittableRandom(seed),
            surroundings.zone(),
            surroundings.settings(),
            surroundings.objects());
    int[] shards = Heap.ints(order.length);
    // Some random values, such as a UUID of version 7, contain the time.
    try (VectorSchemaRoot rows = draw(order, seeded.at(0))) {
      int[] inOrder = shards(rows, seeded);
      for (int i = 0; i < order.length; i++) {
        shards[order[i]] = inOrder[i];
      }
    }
    if (!drawn.isEmpty()) {
      redraw(shards);
    }
    return shards;
  }

  /** Appends values that lead to each row's shard to the block, and then puts them in its place. */
  private void redraw(int[] shards) {
    List<String> names = drawn.stream().filter(block::containsKey).toList();
    int[] places = Heap.ints(shards.length);
    int[] open = IntStream.range(0, shards.length).toArray();
    for (int draws = 0, end = shards.length; open.length > 0; draws++) {
      Cancellation.current().check();
      if (draws == MAX_DRAWS) {
        throw unrepeatable(key);
      }
      int[] tried = open;
      try (VectorSchemaRoot rows = draw(tried, surroundings)) {
        int[] got = shards(rows, surroundings);
        int[] hits =
            IntStream.range(0, got.length).filter(i -> got[i] == shards[tried[i]]).toArray();
        open =
            IntStream.range(0, got.length)
                .filter(i -> got[i] != shards[tried[i]])
                .map(i -> tried[i])
                .toArray();
        for (String name : names) {
          Gather.append(rows.getVector(name), hits, 0, hits.length, block.get(name), end);
          Vectors.finish(block.get(name), end + hits.length);
        }
        for (int hit : hits) {
          places[tried[hit]] = end++;
        }
      }
    }
    for (String name : names) {
      try (FieldVector chosen = Gather.take(block.get(name), places, places.length, allocator)) {
        Gather.appendRange(chosen, 0, places.length, block.get(name), 0);
        Vectors.finish(block.get(name), places.length);
      }
    }
  }

  static EngineException unrepeatable(Expression key) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the sharding key %s depends on the clock or on chance, so a retry could not reach"
            + " the same shards; compute the key's values in the client. With insert_deduplicate ="
            + " 0 the insert is accepted, but a retry then doubles rows",
        key.text());
  }

  /** Some rows with new random defaults. The caller closes them. */
  private VectorSchemaRoot draw(int[] rows, Surroundings from) {
    Map<String, FieldVector> some = new LinkedHashMap<>();
    try {
      read.forEach(
          name -> some.put(name, Gather.take(block.get(name), rows, rows.length, allocator)));
      SentValues own = sent.select(rows);
      Map<String, BitSet> missing = new LinkedHashMap<>();
      drawn.forEach(name -> missing.put(name, own.omitted(name)));
      new MissingValues(
              table, from.under(from.settings()), missing, column -> false, rows.length, allocator)
          .fill(some);
      return new SentBatch(List.copyOf(some.values()), own);
    } catch (RuntimeException | Error e) {
      Vectors.close(List.copyOf(some.values()));
      throw e;
    }
  }

  private int[] shards(VectorSchemaRoot rows, Surroundings from) {
    TypedExpression compiled = DistributedInsert.shardingKey(key, table, from);
    try (FieldVector keys = compiled.evaluate(rows, allocator)) {
      return selector.shardIndexes(keys, compiled.type(), rows.getRowCount());
    }
  }
}
