package io.coppice.distributed.insert;

import io.coppice.base.hash.SipHash;
import io.coppice.distributed.cluster.ShardSelector;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.sent.ColumnHashes;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.SortOrder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Splits whole blocks by shard, for a deduplicated insert whose shards may depend on more than the
 * client's values. Confined to one thread; the owner closes it.
 */
final class RepeatableSplit implements AutoCloseable {
  /** Begins what a token gets if the seed has chosen the shards. */
  static final String SEEDED = ":seeded-";

  /** So many rows of a block without a token make its seed. */
  private static final int SEED_ROWS = 1024;

  private final InsertTarget target;
  private final TableDefinition table;
  private final InsertOptions options;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final ShardBlocks gathered;
  private OptionalInt onlyShard = OptionalInt.empty();

  RepeatableSplit(
      InsertTarget target,
      InsertOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.target = target;
    this.table = target.columns();
    this.options = options;
    this.surroundings = surroundings;
    this.allocator = allocator;
    this.gathered = new ShardBlocks(table.storedColumns(), 1, allocator);
  }

  /** Whether an insert into several shards may need it. */
  static boolean isNeeded(InsertTarget target, InsertOptions options) {
    return options.deduplicates()
        && target
            .shardingKey()
            .map(
                key ->
                    Variation.of(target.columns(), any -> false, List.of(key))
                        .varies(options.varying()))
            .orElse(true);
  }

  /** Adds all stored columns of a batch, which is borrowed. */
  void add(VectorSchemaRoot stored) {
    gathered.add(stored, 0);
  }

  /**
   * Moves the rows to their shards.
   *
   * @param keepsDefaults whether no default may be replaced
   * @return what the block's token needs besides, if a retry may choose other shards. A shard would
   *     otherwise drop rows that it has never seen
   */
  String split(long blockNumber, boolean keepsDefaults, ShardBlocks to) throws IOException {
    SentBatch rows = gathered.rows(0);
    SentValues sent = SentBatch.sentOf(rows).orElseThrow();
    long seed = seed(rows, sent, blockNumber);
    if (target.shardingKey().isEmpty()) {
      onlyShard =
          OptionalInt.of(onlyShard.orElse(new ShardSelector(target.cluster()).shardIndex(seed)));
      to.add(rows, onlyShard.getAsInt());
      gathered.clear(0);
      return "";
    }
    Expression key = target.shardingKey().get();
    Variation variation = Variation.of(table, sent::hasAll, List.of(key));
    boolean readsRandom =
        table.columns().stream()
            .anyMatch(
                column ->
                    variation.columns().contains(column.name())
                        && Variation.of(table, sent::hasAll, column).isRandom());
    boolean repeatable =
        !variation.has(Trait.CLOCK)
            && Collections.disjoint(variation.columns(), options.varying())
            && !(readsRandom && (keepsDefaults || !mayRedraw(sent)));
    if (!repeatable && options.hasTokenOfClient()) {
      throw SeededShards.unrepeatable(key);
    }
    Set<String> varying = Variation.varyingColumns(table, sent, options.varying());
    List<ColumnDefinition> steady =
        table.storedColumns().stream()
            .filter(column -> sent.hasAny(column.name()) && !varying.contains(column.name()))
            .toList();
    // A token also stands for the same rows in another order.
    int[] order =
        order(rows, options.token().isPresent() && variation.isRandom() ? steady : List.of());
    int[] shards =
        new SeededShards(target, rows, repeatable && readsRandom, surroundings, allocator)
            .choose(seed, order);
    String placement = "";
    if (options.token().isPresent() && !repeatable) {
      placement = placement(rows, steady, shards);
    } else if (options.token().isPresent() && variation.isRandom()) {
      // Other weights choose other shards, and so does a server that has no seed.
      placement = SEEDED + InsertClaims.weights(target.cluster()).hashCode();
    }
    to.add(rows, shards);
    gathered.clear(0);
    return placement;
  }

  /** Whether other random defaults can be computed from the block, and would be as valid. */
  private boolean mayRedraw(SentValues sent) {
    List<Expression> checks =
        table.constraints().stream().map(CreateTable.Constraint::expression).toList();
    return !Variation.of(table, sent::hasAll, checks).isRandom()
        && table.columns().stream()
            .map(column -> Variation.of(table, sent::hasAll, column))
            .noneMatch(
                one ->
                    one.has(Trait.RANDOM_ONCE)
                        || (one.isRandom()
                            && (one.has(Trait.BLOCK)
                                || (one.readsEphemeral() && sent.hasEphemeral()))));
  }

  private long seed(SentBatch rows, SentValues sent, long blockNumber) throws IOException {
    List<ColumnDefinition> columns = table.storedColumns();
    String id =
        options.token().isPresent()
            ? options.identity().orElse(options.token().get())
            : new ColumnHashes(
                    columns,
                    rows.getFieldVectors(),
                    sent.range(0, Math.min(SEED_ROWS, sent.rows())),
                    allocator)
                .identity(columns.stream().map(ColumnDefinition::name).toList())
                .values()
                .numberHex();
    return SipHash.hash128(
            (id + ":" + blockNumber + ":" + options.depth()).getBytes(StandardCharsets.UTF_8))
        .low();
  }

  private static int[] order(SentBatch rows, List<ColumnDefinition> columns) {
    List<SortOrder.Key> keys =
        columns.stream()
            .filter(
                column ->
                    column.type().comparable()
                        && !column.type().contains(DataType::isSemiStructured))
            .map(column -> new SortOrder.Key(rows.getVector(column.name()), column.type(), false))
            .toList();
    return SortOrder.permutation(keys, rows.getRowCount())
        .orElseGet(() -> IntStream.range(0, rows.getRowCount()).toArray());
  }

  /** Tells which rows go to which shard, whatever their order. */
  private static String placement(SentBatch rows, List<ColumnDefinition> steady, int[] shards) {
    long[] hashes =
        ColumnHashes.ofEachRow(
            steady.stream().map(column -> rows.getVector(column.name())).toList(), shards.length);
    return ":shards-"
        + Long.toHexString(
            IntStream.range(0, shards.length)
                .mapToLong(row -> SipHash.combine(hashes[row], shards[row]))
                .sum());
  }

  @Override
  public void close() {
    gathered.close();
  }
}
