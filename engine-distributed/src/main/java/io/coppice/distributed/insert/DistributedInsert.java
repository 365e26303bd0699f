package io.coppice.distributed.insert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.NameRules;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.ShardSelector;
import io.coppice.distributed.send.Spool;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.EncodedBlock;
import io.coppice.distributed.spool.HeaderChange;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolHeader;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.sent.ColumnHashes;
import io.coppice.parts.sent.InsertIdentity;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.CompleteRows;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Rows on their way into a Distributed table. Each block becomes one temporary file per shard.
 * Blocks that are not queued stay in memory instead, while there is room. Nothing is queued or sent
 * before {@link #finish}, so an error in the input inserts nothing.
 *
 * <p>Confined to one thread; whoever began it closes it.
 */
public final class DistributedInsert implements AutoCloseable {
  /** Keeps each column of a block within what a vector can hold. */
  private static final long MAX_BLOCK_BYTES = 1L << 30;

  /** Of the compressed blocks of one insert. */
  private static final long MAX_HELD_BYTES = Math.min(512L << 20, Heap.budgetBytes() / 4);

  private static final System.Logger LOG = System.getLogger(DistributedInsert.class.getName());

  private final Spool spool;
  private final Cluster cluster;
  private final InsertOptions options;
  private final BufferAllocator allocator;
  private final List<ColumnDefinition> sent;

  /** The columns that the client has sent, which identify a block. */
  private final Set<String> given = new HashSet<>();

  private boolean listed;
  private final CompleteRows complete;
  private final FileHeaders headers;
  private final ShardBlocks blocks;
  private final DirectSends direct;
  private final InsertClaims claims;
  private final List<Staging> stagings = new ArrayList<>();
  private final List<Spool.Staged> queued = new ArrayList<>();
  private final List<String> temporary = new ArrayList<>();
  private final long firstFileNumber;

  /** Empty if all rows go to {@link #onlyShard}. */
  private final Optional<Sharding> sharding;

  private final int onlyShard;

  /** Present if the rows are split only when their block is whole. */
  private final Optional<RepeatableSplit> repeatable;

  private final TableDefinition table;

  /** The columns of the present block that may have other values in a retry. */
  private final Set<String> varying = new TreeSet<>();

  private boolean keepsDefaults;

  private List<ColumnDefinition> ownDefaults = List.of();
  private long blockNumber;
  private long blockRows;
  private long blockBytes;
  private long rows;
  private long sizeBytes;
  private long heldBytes;

  private record Sharding(TypedExpression key, ShardSelector selector) {}

  /** Gives a written block its last claims, and lists it for its destinations. */
  private interface Staging {
    void run(List<SplitClaim> more) throws IOException;
  }

  /** What an insert has queued or sent; the size is that of its files. */
  public record Result(long rows, long sizeBytes) {}

  /**
   * Begins an insert, after a delay if the spool is full.
   *
   * @param surroundings for defaults, constraints and the sharding key
   * @throws EngineException DISTRIBUTED_TOO_MANY_PENDING_BYTES; STORAGE_REQUIRES_PARAMETER if
   *     nothing says which shard gets a row; INVALID_SHARD_ID; TOO_LARGE_DISTRIBUTED_DEPTH
   */
  public DistributedInsert(
      Spool spool,
      InsertTarget target,
      InsertOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    if (options.mostDepth() > 0 && options.depth() >= options.mostDepth()) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH,
          "the rows have passed %d Distributed tables, which is max_distributed_depth;"
              + " check that the tables do not point to each other",
          options.depth());
    }
    this.spool = spool;
    this.cluster = target.cluster();
    this.options = options;
    this.allocator = allocator;
    UUID insertId = spool.services().uuids().get();
    firstFileNumber = insertId.getLeastSignificantBits() & ((1L << 48) - 1);
    boolean byKey = options.shardId() == 0 && cluster.shards().size() > 1;
    sharding =
        target
            .shardingKey()
            .filter(key -> byKey)
            .map(
                key ->
                    new Sharding(
                        shardingKey(key, target.columns(), surroundings),
                        new ShardSelector(cluster)));
    onlyShard = sharding.isPresent() ? -1 : onlyShard(firstFileNumber);
    sent =
        target.columns().storedColumns().stream()
            .filter(column -> column.defaultKind() != DefaultKind.MATERIALIZED)
            .toList();
    complete = new CompleteRows(target.columns(), surroundings, allocator);
    headers = new FileHeaders(target, sent, options, insertId);
    blocks = new ShardBlocks(sent, cluster.shards().size(), allocator);
    direct = new DirectSends(spool, cluster, options.foreground());
    table = target.columns();
    claims = new InsertClaims(target, options, byKey);
    repeatable =
        byKey && RepeatableSplit.isNeeded(target, options)
            ? Optional.of(new RepeatableSplit(target, options, surroundings, allocator))
            : Optional.empty();
    spool.admit();
  }

  /**
   * Compiles a sharding key over the stored columns of a table. Times without a zone are in UTC, so
   * that a row has one shard in every session.
   *
   * @throws EngineException TYPE_MISMATCH if it is no integer, or why it does not compile
   */
  public static TypedExpression shardingKey(
      Expression key, TableDefinition table, Surroundings surroundings) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> schema.put(column.name(), column.type()));
    TypedExpression compiled;
    try {
      compiled = ExpressionCompiler.of(schema).in(surroundings.under(Map.of())).compile(key);
    } catch (EngineException e) {
      throw e.within("the sharding key " + key.text());
    }
    ShardSelector.checkKeyType(compiled.type());
    return compiled;
  }

  private int onlyShard(long random) {
    if (options.shardId() != 0) {
      cluster.shard(options.shardId());
      return (int) options.shardId() - 1;
    }
    if (cluster.shards().size() == 1) {
      return 0;
    }
    if (options.oneRandomShard()) {
      return new ShardSelector(cluster).shardIndex(random);
    }
    throw EngineException.of(
        ErrorCode.STORAGE_REQUIRES_PARAMETER,
        "cluster %s has %d shards and the table has no sharding key; give the table a"
            + " sharding key, or set insert_shard_id or insert_distributed_one_random_shard",
        cluster.name(),
        cluster.shards().size());
  }

  /**
   * Names the columns that the client has sent, before the first batch. Otherwise they are those of
   * the batches.
   */
  public void ofColumns(List<String> names) {
    given.addAll(names);
    listed = !names.isEmpty();
  }

  /**
   * Names the columns to which another table over the same shards gives other defaults. Equal input
   * for both tables is no retry if it omits one of these.
   */
  public void distinguishBy(List<ColumnDefinition> columns) {
    ownDefaults = columns;
  }

  /** Says that a retry may bring the rows in another order, and other values in some columns. */
  public void inAnyOrder(Set<String> computed) {
    claims.inAnyOrder(computed);
  }

  /** Adds claims of the table that the rows have come from. Before {@link #finish}. */
  public void claim(List<SplitClaim> more) {
    claims.addLate(more);
  }

  /** Sends the defaults that the batches have, even if the sharding key needs others. */
  public void keepDefaults() {
    keepsDefaults = true;
  }

  /**
   * Adds the rows of a batch, which is borrowed for the call.
   *
   * @param ends whether a block of the input ends after them
   */
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    try {
      if (batch.getRowCount() > 0) {
        if (!listed) {
          batch.getSchema().getFields().forEach(field -> given.add(field.getName()));
        }
        complete.pass(batch, this::split);
      }
      if (blockBytes >= MAX_BLOCK_BYTES || (ends && options.enough(blockRows, blockBytes))) {
        writeBlock(false);
      }
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "splitting rows by shard");
    }
  }

  private void split(VectorSchemaRoot stored) {
    int count = stored.getRowCount();
    if (options.deduplicates()) {
      varying.addAll(
          Variation.varyingColumns(
              table, SentBatch.sentOf(stored).orElseThrow(), options.varying()));
    }
    claims.addRows(blockNumber, stored, varying);
    if (repeatable.isPresent()) {
      repeatable.get().add(stored);
    } else if (sharding.isEmpty()) {
      blocks.add(stored, onlyShard);
    } else {
      TypedExpression key = sharding.get().key();
      try (FieldVector keys = key.evaluate(stored, allocator)) {
        blocks.add(stored, sharding.get().selector().shardIndexes(keys, key.type(), count));
      }
    }
    blockRows += count;
    for (ColumnDefinition column : sent) {
      blockBytes += InMemorySize.of(stored.getVector(column.name()), column.type(), count);
    }
  }

  private void writeBlock(boolean last) throws IOException {
    if (blockRows == 0) {
      return;
    }

    String placement =
        repeatable.isPresent() ? repeatable.get().split(blockNumber, keepsDefaults, blocks) : "";
    varying.retainAll(sent.stream().map(ColumnDefinition::name).toList());
    Map<Integer, EncodedBlock> byShard = new TreeMap<>();
    try {
      SipHash whole = new SipHash();
      SipHash identity = new SipHash();
      for (int index = 0; index < cluster.shards().size(); index++) {
        int revision = headers.revision(blockNumber);
        Hashes hashes = hashes(index, revision);
        Optional<EncodedBlock> encoded = blocks.take(index, revision);
        if (encoded.isPresent()) {
          byShard.put(index + 1, encoded.get());
          Hash128 former = hashes.former().orElseGet(encoded.get()::hash);
          whole.updateU32(index).update(former.toBytes());
          identity.updateU32(index).update(hashes.identity().orElse(former).toBytes());
        }
      }
      List<SplitClaim> known =
          claims.ofBlock(
              blockNumber,
              blockRows,
              last && blockNumber == 0,
              byShard.size() > 1,
              placement.startsWith(RepeatableSplit.SEEDED));
      Hash128 blockHash = whole.hash128();
      Hash128 identityHash = identity.hash128();
      for (Map.Entry<Integer, EncodedBlock> piece : byShard.entrySet()) {
        writeFile(
            piece.getKey(),
            piece.getValue(),
            headers
                .of(
                    piece.getValue(),
                    piece.getKey(),
                    blockNumber,
                    blockHash,
                    identityHash,
                    placement,
                    byShard.size() > 1,
                    varying)
                .claiming(known));
      }
    } finally {
      Closing.all(List.copyOf(byShard.values()));
    }
    rows += blockRows;
    blockNumber++;
    varying.clear();
    blockRows = 0;
    blockBytes = 0;
  }

  /**
   * The hashes of the names, types and values that the client has sent for a shard.
   *
   * @param former counts omitted fields with their defaults where a retry has the same, as earlier
   *     releases do; empty if it is the hash of the encoded block
   * @param identity counts no default; empty if it is the former hash
   */
  private record Hashes(Optional<Hash128> former, Optional<Hash128> identity) {}

  private Hashes hashes(int shard, int revision) throws IOException {
    if (!options.deduplicates() || options.token().isPresent() || !blocks.hasRows(shard)) {
      return new Hashes(Optional.empty(), Optional.empty());
    }
    List<String> names = sent.stream().map(ColumnDefinition::name).toList();
    // The values of an EPHEMERAL column show only in the others.
    Set<String> hashed =
        new HashSet<>(!given.isEmpty() && names.containsAll(given) ? given : names);
    SentBatch own = blocks.rows(shard);
    SentValues values = SentBatch.sentOf(own).orElseThrow();
    Optional<Hash128> identity = Optional.empty();
    if (!hashed.stream().allMatch(values::hasAll)) {
      Set<String> some = new HashSet<>(hashed);
      some.removeIf(name -> !values.hasAny(name));
      identity =
          some.isEmpty() || values.hasEphemeral() || !some.stream().allMatch(values::hasAll)
              ? Optional.of(
                  new ColumnHashes(sent, own.getFieldVectors(), values, allocator)
                      .identity(names)
                      .hash())
              : blocks.hash(shard, some, revision);
    }
    Optional<Hash128> former = identity;
    if (sent.stream()
        .noneMatch(
            column ->
                hashed.contains(column.name())
                    && !Variation.of(table, values::hasAll, column).isNone())) {
      former =
          hashed.size() < names.size() ? blocks.hash(shard, hashed, revision) : Optional.empty();
    }
    identity = identity.isPresent() ? identity : former;
    for (ColumnDefinition column : ownDefaults) {
      if (!values.hasAll(column.name())) {
        identity =
            identity.map(
                hash ->
                    InsertIdentity.salted(
                        hash, column.name() + " " + column.expression().orElseThrow().text()));
      }
    }
    return new Hashes(former, identity);
  }

  private void writeFile(int shard, EncodedBlock block, SpoolHeader header) throws IOException {
    List<Destination> now = new ArrayList<>();
    List<Destination> later = new ArrayList<>();
    destinations(shard, now, later);

    if (later.isEmpty() && hold(block, header, now)) {
      return;
    }
    String directory = spool.prepare((later.isEmpty() ? now : later).get(0));
    String path = temporaryIn(directory);
    boolean sync = !later.isEmpty() && spool.settings().syncFiles();
    long writtenBytes = block.write(spool.disk(), path, header, sync);
    stagings.add(
        more -> {
          long fileBytes =
              more.isEmpty()
                  ? writtenBytes
                  : new HeaderChange(header, header.claiming(more))
                      .apply(spool.disk(), path, temporaryIn(directory), sync);
          sizeBytes += fileBytes;
          now.forEach(
              destination -> direct.add(destination, reader -> reader.open(spool.disk(), path)));
          if (!later.isEmpty()) {
            queued.add(new Spool.Staged(path, fileBytes, later));
          }
        });
  }

  private String temporaryIn(String directory) {
    String path = directory + "/" + SpoolDirectory.fileName(firstFileNumber + temporary.size());
    temporary.add(path);
    return path;
  }

  /** Keeps a block in memory for its direct sends; false if there is no room. */
  private boolean hold(EncodedBlock block, SpoolHeader header, List<Destination> destinations) {
    spool.requireOpen();
    if (heldBytes + block.sizeBytes() > MAX_HELD_BYTES) {
      return false;
    }
    byte[] content;
    try {
      content = block.toBytes(header);
      Heap.reserve(content.length, heldBytes + content.length, "the blocks of an insert");
    } catch (EngineException heapIsFull) {
      return false;
    }
    heldBytes += content.length;
    sizeBytes += content.length;
    stagings.add(
        more -> {
          HeaderChange change = new HeaderChange(header, header.claiming(more));
          for (Destination destination : destinations) {
            direct.add(
                destination,
                reader -> reader.open(spool.disk(), destination.name(), change.apply(content)));
          }
        });
    return true;
  }

  /** Sorts the destinations of a shard into those that the insert waits for and the others. */
  private void destinations(int number, List<Destination> now, List<Destination> later) {
    Cluster.Shard shard = cluster.shard(number);
    int count = shard.internalReplication() ? 1 : shard.replicas().size();
    for (int i = 0; i < count; i++) {
      List<Cluster.Replica> replicas =
          shard.internalReplication() ? shard.replicas() : List.of(shard.replicas().get(i));
      Destination compact =
          shard.internalReplication()
              ? Destination.ofShard(number)
              : Destination.ofReplica(number, i + 1);
      if (options.foreground()
          || (options.preferLocal() && replicas.stream().anyMatch(Cluster.Replica::local))) {
        now.add(compact);
      } else {
        // Addresses have colons, which Windows refuses in the name of a directory.
        boolean byNumber = options.compactNames() || spool.disk().nameRules() == NameRules.WINDOWS;
        later.add(byNumber ? compact : Destination.ofAddresses(replicas));
      }
    }
  }

  /**
   * Inserts the rows of local shards, and queues the others durably; a foreground insert sends them
   * instead. If this fails, some shards may have their rows.
   */
  public Result finish() throws IOException {
    try {
      writeBlock(true);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "splitting rows by shard");
    }
    List<SplitClaim> more = claims.ofAllBlocks();
    for (Staging staging : stagings) {
      Cancellation.current().check();
      staging.run(more);
    }
    stagings.clear();
    // First what can refuse rows, so that a refusal leaves nothing queued.
    direct.run(options.foreground() ? options.timeout() : Optional.empty());
    spool.publish(queued, cluster);
    return new Result(rows, sizeBytes);
  }

  /** Deletes the temporary files; those that cannot be deleted go at the next start. */
  @Override
  public void close() {
    Heap.release(heldBytes);
    heldBytes = 0;
    blocks.close();
    repeatable.ifPresent(RepeatableSplit::close);
    for (String path : temporary) {
      try {
        spool.disk().delete(path);
      } catch (NoSuchFileException e) {
        // It was never created, or its table was dropped.
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            Destination.masked("can't delete a spool file: " + IoFailures.describe(e)));
      }
    }
    temporary.clear();
  }
}
