package io.coppice.parts.write;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.BlockHash;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.BlockSizes;
import io.coppice.parts.sent.ColumnHashes;
import io.coppice.parts.sent.InsertIdentity;
import io.coppice.parts.sent.SentQueue;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.BiConsumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Builds parts from Arrow batches, as an INSERT does: batches are gathered to blocks, a block is
 * split by partition (numbers go by first appearance), each piece sorted by the sorting key and
 * written.
 *
 * <pre>{@code
 * try (PartBuilder builder = PartBuilder.open(table, disk, allocator)) {
 *   builder.add(batch);                       // borrowed for the call
 *   List<WrittenPart> parts = builder.finish();
 * }
 * }</pre>
 *
 * <p>A part is written to {@code tmp_insert_…} and renamed when it is whole. Rows of the merging
 * engines (Replacing and the like) are kept as they are, at level 0, and folded by merges; {@link
 * #folding} folds them at once.
 *
 * <p>With an executor ({@link #on}) a block is written while the next is gathered, and its parts
 * and columns on several threads; the parts are the same, byte for byte.
 *
 * <p>Confined to one thread; the owner closes it. Closing without {@link #finish} drops the rows
 * that no part was written of yet.
 */
public final class PartBuilder implements AutoCloseable {
  /**
   * A block is written while its observer sees it, if so many times the memory of the blocks is
   * free.
   */
  private static final int ROOM_FOR_BOTH = 4;

  private final TableDefinition table;
  private final Disk disk;
  private final BufferAllocator allocator;
  private final InputColumns input;
  private final List<ColumnDefinition> columns;
  private final List<DataType> types;
  private final RowChecks checks;
  private final List<WrittenPart> written = new ArrayList<>();
  private final BlockGatherer gatherer;
  private final BlockWriter writer;
  private Optional<String> staging = Optional.empty();
  private Optional<SyncedFiles> synced = Optional.empty();
  private Optional<Placement> placement = Optional.empty();
  private Workers workers = Workers.NONE;
  private Syncs syncs = Syncs.AT_ONCE;
  private PartitionLimit partitions = PartitionLimit.NONE;
  private long rowsAdded;
  private long nextBlock = 1;
  private boolean hashing;
  private List<String> hashed = List.of();
  private boolean hashingPartitions;
  private boolean hashingNames;
  private long blockCount;
  private Optional<BiConsumer<Hash128, Map<String, Integer>>> survey = Optional.empty();
  private Optional<GatheredBlock.Observer> observer = Optional.empty();
  private Optional<PartitionHasher> hasher = Optional.empty();
  private Set<String> varying = Set.of();
  private final SentQueue sent = new SentQueue();
  private final BlockSizes sizes = new BlockSizes();
  private final List<PartIdentity> identities = new ArrayList<>();

  /**
   * The block that a part's rows came in.
   *
   * @param number from 0
   * @param hash of all its rows
   * @param partition the hash of the part's own rows, after {@link #hashingPartitions}
   */
  public record Block(long number, Hash128 hash, Optional<PartitionHash> partition) {
    /** A block without the hash of a partition. */
    public Block(long number, Hash128 hash) {
      this(number, hash, Optional.empty());
    }
  }

  /**
   * Starts building.
   *
   * @param disk in whose root parts are put
   * @param allocator for blocks; a child of it is used
   * @throws EngineException as ClickHouse would refuse to create the table ({@link CreateCheck});
   *     when it has what cannot be built: unsupported projections, types whose data is not written,
   *     key expressions that do not compile; SUPPORT_IS_DISABLED in a JVM that was started without
   *     the flag that Arrow needs
   */
  public static PartBuilder open(TableDefinition table, Disk disk, BufferAllocator allocator) {
    return open(table, disk, Surroundings.system(), allocator);
  }

  /**
   * As {@link #open(TableDefinition, Disk, BufferAllocator)}, with the time and the random numbers
   * that DEFAULT, MATERIALIZED and CHECK expressions get, and the zone of times that name none, for
   * keys too: a clock that stands still and a seeded generator make the same parts of the same
   * rows. The time is that of this call for all rows.
   */
  public static PartBuilder open(
      TableDefinition table, Disk disk, Surroundings surroundings, BufferAllocator allocator) {
    CreateCheck.check(table);
    BufferAllocator child = allocator.newChildAllocator("build", 0, Long.MAX_VALUE);
    try {
      return new PartBuilder(table, disk, surroundings.atThisMoment(), child);
    } catch (Throwable e) {
      child.close();
      throw e;
    }
  }

  private PartBuilder(
      TableDefinition table, Disk disk, Surroundings surroundings, BufferAllocator allocator) {
    this.table = table;
    this.disk = disk;
    this.allocator = allocator;
    this.columns = table.storedColumns();
    this.types = columns.stream().map(ColumnDefinition::type).toList();
    columns.forEach(column -> requireWritable(column, table));
    Map<String, DataType> schema = new LinkedHashMap<>();
    columns.forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).in(surroundings);
    ExpressionCompiler forKeys = compiler.in(surroundings.with(Map.of())).forKeys();
    this.writer = new BlockWriter(table, disk, forKeys, allocator);
    this.input = new InputColumns(table, surroundings, allocator);
    this.checks = new RowChecks(table, compiler);
    this.gatherer = new BlockGatherer(this::accumulator, allocator, this::writeBlock);
  }

  private BlockAccumulator accumulator() {
    return new BlockAccumulator(
        columns.stream().map(c -> ArrowMapping.field(c.name(), c.type())).toList(), allocator);
  }

  /** Refuses a column whose type or codec is not written. */
  static void requireWritable(ColumnDefinition column, TableDefinition table) {
    if (!ArrowMapping.readable(column.type())) {
      throw ArrowMapping.unwritable(column.name(), column.type());
    }
    if (column.type() == PlainType.NOTHING) {
      throw EngineException.of(
          ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_TABLES,
          "column %s has type Nothing, which cannot be stored; give it another type",
          column.name());
    }
    for (Encoding.Substream stream :
        Encodings.streams(
            column.name(), column.type(), Encodings.Options.of(Encoding.Mode.WIDE, true))) {
      ColumnStreams.chain(column, stream, table.settings().defaultCodec());
    }
  }

  /**
   * Writes on threads of an executor as well, before the first batch. What is written is the same;
   * where the allocator has room for it, one block more is held in memory, and {@link #add} may
   * throw what went wrong with an earlier block.
   *
   * @param threads that work on one block at once
   */
  public PartBuilder on(Executor executor, int threads) {
    Check.argument(threads > 0, "the number of threads is %s, expected 1 or more", threads);
    workers = threads > 1 ? new Workers(executor, threads) : Workers.NONE;
    writer.on(workers);
    gatherer.on(workers);
    return this;
  }

  /**
   * Syncs the files of parts side by side on other threads, while the next are written, before the
   * first batch. It has an effect only with several threads in {@link #on}. Parts under a {@link
   * #staging} prefix are durable when {@link #finish} returns, the others when they have their
   * name.
   *
   * @param executor starts each task at once; the tasks wait for the disk
   */
  public PartBuilder syncingOn(Executor executor) {
    syncs = new Syncs(executor);
    return this;
  }

  /**
   * Puts the rows of each part through a fold before they are written, before the first batch. The
   * parts have level 1 then; there is none where no row is left.
   */
  public PartBuilder folding(BlockFold given) {
    writer.folding(given);
    return this;
  }

  /**
   * Writes patch parts, before the first batch. Their names are without the version.
   *
   * @param given whose table is the builder's
   */
  public PartBuilder patching(PatchParts given) {
    writer.patching(given);
    return this;
  }

  /**
   * Leaves each part under its name with a temporary prefix, for a caller that renames it anyway.
   * That spares a directory around the parts, a rename and a sync.
   */
  public PartBuilder staging(String prefix) {
    staging = Optional.of(prefix);
    return this;
  }

  /** Hard-links small files that equal those of a part in this builder's directory. */
  public PartBuilder reusing(SyncedFiles files) {
    synced = Optional.of(files);
    return this;
  }

  /** Asks where each part goes, if the builder's directory lies on several disks. */
  @Internal
  public PartBuilder placing(Placement given) {
    placement = Optional.of(given);
    return this;
  }

  /** Whether the files of its parts are made durable. */
  @Internal
  public boolean syncsFiles() {
    return table.settings().fsyncAfterInsert();
  }

  /** Whether {@link #reusing} was called. */
  public boolean reuses() {
    return synced.isPresent();
  }

  /**
   * Deletes the parts that still lie under the prefix of {@link #staging}; after {@link #close}.
   */
  public void deleteStaged() throws IOException {
    if (staging.isPresent()) {
      for (WrittenPart part : written) {
        disk.deleteRecursively(staging.get() + part.name());
      }
    }
  }

  /** Number of the first block; 1 unless said. */
  public PartBuilder firstBlock(long number) {
    Check.argument(number >= 0, "the block number %s is negative", number);
    nextBlock = number;
    return this;
  }

  /** How large blocks are; as those of an INSERT without settings unless said. */
  public PartBuilder blockLimits(BlockLimits limits) {
    gatherer.limits(limits);
    return this;
  }

  /** What becomes of blocks with rows of many partitions; they are written unless said. */
  public PartBuilder partitionLimit(PartitionLimit limit) {
    partitions = limit;
    return this;
  }

  /**
   * Finds out the hashes of blocks, by which ClickHouse knows them again.
   *
   * @param given names of the columns that the rows come with, in the order they come
   */
  public PartBuilder hashingBlocks(List<String> given) {
    hashing = true;
    hashed =
        List.copyOf(
            InputNames.matched(
                given, table.columns().stream().map(ColumnDefinition::name).toList()));
    return this;
  }

  /** Whether {@link #hashingBlocks} also hashes the rows of each partition. */
  @Internal
  public PartBuilder hashingPartitions(boolean wanted) {
    hashingPartitions = wanted;
    return this;
  }

  /**
   * Makes {@link #hashingBlocks} tell equal values in different columns apart, which ClickHouse
   * does not.
   */
  @Internal
  public PartBuilder hashingNames() {
    hashingNames = true;
    return this;
  }

  /** Undoes {@link #hashingBlocks}, before the first batch. */
  @Internal
  public PartBuilder withoutHashes() {
    hashing = false;
    return this;
  }

  /** Names the columns that a retry may send with other values, before the first batch. */
  @Internal
  public PartBuilder varying(Set<String> names) {
    varying = names;
    return this;
  }

  /**
   * Writes nothing, but tells of each block its hash and how many rows each partition would get.
   * Before the first batch, and after {@link #hashingBlocks}.
   */
  public PartBuilder surveying(BiConsumer<Hash128, Map<String, Integer>> told) {
    survey = Optional.of(told);
    return this;
  }

  /**
   * Shows each block to an observer, who may ask for its hash after {@link #hashingBlocks}. It then
   * knows rows by their parts, so rows that are folded to nothing leave an empty one.
   */
  public PartBuilder observing(GatheredBlock.Observer given) {
    observer = Optional.of(given);
    return this;
  }

  /** For each part that was written, the block that it is of; none unless asked for before. */
  public List<Block> blocks() {
    return identities.stream()
        .map(part -> new Block(part.block().number(), part.block().former(), part.former()))
        .toList();
  }

  /** What each part that was written is known by; none without {@link #hashingBlocks}. */
  @Internal
  public List<PartIdentity> identities() {
    return List.copyOf(identities);
  }

  /**
   * Adds the rows of a batch, which is borrowed for the call, as a block of the input; writes parts
   * when enough is gathered.
   *
   * @throws EngineException when the batch does not fit the table; VIOLATED_CONSTRAINT or
   *     INCORRECT_DATA naming the row that a CHECK or the Collapsing engines refuse. No row of a
   *     refused batch is in any part
   */
  public void add(VectorSchemaRoot batch) throws IOException {
    add(batch, true);
  }

  /**
   * As {@link #add(VectorSchemaRoot)}, for a batch that may be a piece of a block.
   *
   * @param ends whether the block of the input ends behind this batch
   */
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    add(batch, new DictionaryProvider.MapDictionaryProvider(), ends);
  }

  /**
   * As {@link #add(VectorSchemaRoot)}, for batches with dictionary-encoded columns.
   *
   * @param dictionaries of those columns, borrowed for the call; an Arrow reader is one
   */
  public void add(VectorSchemaRoot batch, DictionaryProvider dictionaries) throws IOException {
    add(batch, dictionaries, true);
  }

  private void add(VectorSchemaRoot batch, DictionaryProvider dictionaries, boolean ends)
      throws IOException {
    if (batch.getRowCount() == 0) {
      return;
    }
    try (InputColumns.Rows rows = input.of(batch, dictionaries, rowsAdded)) {
      NestedSizes.check(columns, rows.stored(), batch.getRowCount());
      checks.check(rows.stored(), batch.getRowCount(), rowsAdded);
      rowsAdded += batch.getRowCount();
      long bytes = 0;
      for (int i = 0; i < columns.size(); i++) {
        if (rows.isGiven(columns.get(i))) {
          bytes += InMemorySize.of(rows.stored().get(i), types.get(i), batch.getRowCount());
        }
      }
      if (hashing) {
        sent.add(rows.sent());
      }
      gatherer.add(rows.stored(), batch.getRowCount(), bytes, ends);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "building parts of table " + table.name());
    }
  }

  /** The sizes of the blocks, after {@link #finish}. */
  @Internal
  public BlockSizes sizes() {
    return sizes;
  }

  /** How many rows were added. */
  public long rowCount() {
    return rowsAdded;
  }

  /** The memory of the rows that are not written yet. */
  @Internal
  public long heldBytes() {
    return allocator.getAllocatedMemory();
  }

  /**
   * The partition of the rows added so far, if they are all of one partition, are within these
   * limits, and none is written yet.
   */
  public Optional<String> pendingPartition(int mostRows, long mostBytes) {
    try {
      return pending(mostRows, mostBytes)
          .map(block -> writer.rowsByPartition(block.finish(), block.rows()).keySet())
          .filter(ids -> ids.size() == 1)
          .map(ids -> ids.iterator().next());
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "building parts of table " + table.name());
    }
  }

  /** The hash that the block of a {@link #pendingPartition} will have. */
  public Hash128 pendingHash() throws IOException {
    BlockAccumulator block = pending(Integer.MAX_VALUE, Long.MAX_VALUE).orElseThrow();
    return hasher(block.finish(), sent.peek(block.rows())).block().former();
  }

  /**
   * The hashes that the rows added so far will have, by partition. There are none if a block is
   * written already, or if {@link Block#partition} would be empty.
   */
  public Map<String, PartitionHash> pendingPartitionHashes() throws IOException {
    Map<String, PartitionHash> hashes = new HashMap<>();
    pendingIdentities()
        .forEach(part -> part.former().ifPresent(hash -> hashes.put(part.partition(), hash)));
    return hashes;
  }

  /**
   * The {@link #identities} that the rows added so far will have; none if a block is written
   * already.
   */
  @Internal
  public List<PartIdentity> pendingIdentities() throws IOException {
    Optional<BlockAccumulator> block = pending(Integer.MAX_VALUE, Long.MAX_VALUE);
    if (!hashing || block.isEmpty()) {
      return List.of();
    }
    try {
      List<FieldVector> vectors = block.get().finish();
      int rows = block.get().rows();
      return writer.identities(vectors, rows, hasher(vectors, sent.peek(rows)));
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "building parts of table " + table.name());
    }
  }

  private Optional<BlockAccumulator> pending(int mostRows, long mostBytes) {
    return gatherer
        .pending(mostRows, mostBytes)
        .filter(block -> block.rows() > 0 && block.rows() == rowsAdded);
  }

  /**
   * Copies the rows of another builder of the same definition, with the defaults that it has filled
   * in. They stay in the current block, whatever its size.
   *
   * @param other has a {@link #pendingPartition}, and is not used by its thread meanwhile
   */
  public void addPending(PartBuilder other) throws IOException {
    Check.argument(other.columns.equals(columns), "the builders have different columns");
    BlockAccumulator block = other.pending(Integer.MAX_VALUE, Long.MAX_VALUE).orElseThrow();
    rowsAdded += block.rows();
    gatherer.add(block.finish(), block.rows(), 0, false);
  }

  /** Writes what is left and says which parts were written, in the order of their numbers. */
  public List<WrittenPart> finish() throws IOException {
    try {
      gatherer.finish();
      syncs.await();
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "building parts of table " + table.name());
    }
    return written();
  }

  /**
   * The parts written so far; all those of the blocks that were full, unless writing one failed.
   */
  public List<WrittenPart> written() {
    synchronized (written) {
      return List.copyOf(written);
    }
  }

  private void writeBlock(List<FieldVector> block, int rows) throws IOException {
    hasher = hashing ? Optional.of(hasher(block, sent.take(rows))) : Optional.empty();
    Map<String, int[]> selections =
        hashing && observer.isPresent() && !table.partitionKey().isEmpty()
            ? writer.rowsByPartition(block, rows)
            : Map.of();
    if (observer.isEmpty()) {
      writeParts(block, rows, selections.values());
    } else if (workers.forValues((long) rows * columns.size()).several()
        && allocator.getHeadroom() > ROOM_FOR_BOTH * allocator.getAllocatedMemory()) {
      FutureTask<Void> writing =
          workers.begin(
              () -> {
                writeParts(block, rows, selections.values());
                return null;
              });
      try {
        show(block, rows, selections, Optional.of(writing));
      } catch (Throwable e) {
        Workers.end(writing); // its failure comes first, as it does with one thread
        throw e;
      }
      Workers.end(writing);
    } else {
      writeParts(block, rows, selections.values());
      show(block, rows, selections, Optional.empty());
    }
    sizes.add(rows);
    blockCount++;
  }

  private void show(
      List<FieldVector> block,
      int rows,
      Map<String, int[]> selections,
      Optional<FutureTask<Void>> writing)
      throws IOException {
    GatheredBlock.Origin origin =
        new GatheredBlock.Origin() {
          @Override
          public SentValues sent() {
            return hasher.orElseThrow().sent();
          }

          @Override
          public BlockIdentity identity() {
            return hasher.orElseThrow().block();
          }

          @Override
          public Map<String, int[]> partitions() {
            return selections;
          }

          @Override
          public List<PartIdentity> parts() throws IOException {
            if (writing.isPresent()) {
              Workers.end(writing.get());
            }
            return identities.stream().filter(part -> part.block().number() == blockCount).toList();
          }
        };
    observer
        .orElseThrow()
        .observe(GatheredBlock.of(block, rows, blockCount, hasher.map(any -> origin)));
  }

  private void writeParts(List<FieldVector> block, int rows, Collection<int[]> selections)
      throws IOException {
    if (survey.isPresent()) {
      Map<String, Integer> counts = new LinkedHashMap<>();
      writer.rowsByPartition(block, rows).forEach((id, own) -> counts.put(id, own.length));
      survey.get().accept(hasher.orElseThrow().block().former(), counts);
    } else {
      writer.staging(staging);
      writer.reusing(synced);
      writer.placing(placement);
      writer.syncing(syncs);
      writer.hashing(hasher);
      writer.keepingEmpty(hashing && observer.isPresent());
      writer.write(block, rows, selections, nextBlock, partitions, this::keep);
    }
  }

  private void keep(WrittenPart part, Optional<PartIdentity> identity) {
    nextBlock = part.name().maxBlock() + 1;
    identity.ifPresent(identities::add);
    synchronized (written) {
      written.add(part);
    }
  }

  private PartitionHasher hasher(List<FieldVector> block, SentValues values) throws IOException {
    ColumnHashes hashes = new ColumnHashes(columns, block, values, allocator);
    InsertIdentity whole = hashes.identity(hashed);
    BlockIdentity.Partitions places = BlockIdentity.Partitions.of(table, values, varying);
    Hash128 former;
    // A former id names its partition, so it would drop other rows if these are drawn anew.
    if (places != BlockIdentity.Partitions.RANDOM
        && BlockIdentity.hasNoFormer(table, values::hasAll, hashed)) {
      former = BlockIdentity.asFormer(whole);
    } else {
      Hash128 plain = hashes.values(PartitionHasher.ofWholeBlock(table, hashed));
      former = hashingNames ? BlockHash.withNames(plain, table, hashed) : plain;
    }
    BlockIdentity identity =
        new BlockIdentity(
            blockCount, whole, former, Variation.varyingColumns(table, values, varying), places);
    return new PartitionHasher(table, hashed, values, identity, hashingPartitions);
  }

  @Override
  public void close() {
    gatherer.close();
    syncs.settle();
    writer.close();
    allocator.close();
  }
}
