package io.coppice.engine.batch;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.send.RemoteSettings;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Storage;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.table.SettingValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An insert from another server's spool, in which each block is deduplicated by itself. Blocks
 * still share parts in a replicated table. If it fails, some blocks may have been committed; they
 * are dropped when they come again.
 *
 * <p>A block may have an identity beside its id. A table looks for both. It writes the identity,
 * unless a retry may pass an earlier release. Confined to one thread.
 */
public final class BlockwiseInsert implements StorageInsert {
  /** Bounds the ids in one transaction of the coordinator. */
  private static final int MAX_BLOCKS = 256;

  private static final long MAX_BYTES = 256 << 20;

  /** The ids of one batch may fill this share of the window, for one partition each. */
  private static final int WINDOW_SHARE = 4;

  private final InsertRoute route;
  private final Storage table;
  private final InsertSettings settings;
  private final InsertOptions options;
  private final BlockIds ids;
  private final BlockClaims claims;
  private final Optional<BlockIds> identities;
  private final boolean allSendIdentities;
  private final boolean prefersIdentities;
  private final TimeSource time;
  private final BufferAllocator allocator;
  private final List<VectorSchemaRoot> block = new ArrayList<>();
  private final List<AsyncInsertBatch.Entry> blocks = new ArrayList<>();
  private List<String> columns = List.of();
  private int blockCount;
  private long heldBytes;
  private long rows;
  private long duplicateRows;

  private BlockwiseInsert(
      InsertRoute route,
      InsertSettings settings,
      InsertOptions options,
      BlockIds ids,
      TimeSource time,
      BufferAllocator allocator) {
    this.route = route;
    this.table = route.table();
    this.settings = settings;
    this.options = options;
    this.ids = ids;
    this.claims = options.claims();
    this.identities = options.identities();
    this.allSendIdentities =
        route
            .context()
            .resources()
            .spoolSenders()
            .allSendIdentities(identities.isPresent(), time.monotonicNanos());
    this.prefersIdentities =
        table instanceof AbstractMergeTreeStorage parts
            && allSendIdentities
            && ReplicatedStorage.from(parts)
                .map(one -> one.protocol().tenures().replica().shard().allKnowIdentities())
                .orElse(true);
    this.time = time;
    this.allocator = allocator;
  }

  /**
   * Begins an insert; an ordinary one if the table does not deduplicate.
   *
   * @throws EngineException TOO_MANY_ROWS_OR_BYTES if the table could not remember so many blocks
   */
  public static StorageInsert begin(
      InsertRoute route,
      InsertSettings settings,
      InsertOptions options,
      EngineResources resources) {
    String text =
        new SettingValue(BlockIds.SETTING, options.settings().get(BlockIds.SETTING)).text();
    if (text.equals(BlockIds.NONE)) {
      if (route.table() instanceof AbstractMergeTreeStorage plain
          && plain.deduplicationWindow() == 0) {
        return route.begin(settings).withOptions(options);
      }
      throw EngineException.of(
          ErrorCode.TOO_MANY_ROWS_OR_BYTES,
          "table %s deduplicates inserts, so it refuses a batch from a Distributed table"
              + " that lacks a deduplication id for each block; nothing needs to be done,"
              + " because the sender retries with smaller batches",
          route.table().name().text());
    }
    BlockIds ids = BlockIds.parse(text);
    if (route.table() instanceof AbstractMergeTreeStorage mergeTree) {
      long window = mergeTree.deduplicationWindow();
      if (window == 0) {
        return route.begin(settings).withOptions(options);
      }
      if (ids.tokens().size() > Math.max(1, window / WINDOW_SHARE)) {
        throw EngineException.of(
            ErrorCode.TOO_MANY_ROWS_OR_BYTES,
            "a batch of %d blocks is too large for the deduplication window of table %s,"
                + " which has %d entries; send fewer blocks in one batch",
            ids.tokens().size(),
            mergeTree.name().text(),
            window);
      }
      mergeTree.inserts().admit(settings);
    }
    return new BlockwiseInsert(
        route, settings, options, ids, resources.config().time(), resources.allocator());
  }

  @Override
  public void add(VectorSchemaRoot batch) throws IOException {
    add(batch, true);
  }

  @Override
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    if (batch.getRowCount() > 0) {
      block.add(BatchCopy.of(batch, allocator));
      heldBytes += BatchCopy.sizeBytes(batch);
    }
    if (ends) {
      endBlock();
      if (blocks.size() >= MAX_BLOCKS || heldBytes >= MAX_BYTES) {
        write();
      }
    }
  }

  private void endBlock() {
    if (!block.isEmpty()) {
      Optional<String> id = ids.token(blockCount);
      Optional<String> identity =
          id.flatMap(any -> identities).flatMap(all -> all.token(blockCount));
      boolean preferred = prefersIdentities && identity.isPresent();
      blocks.add(
          new AsyncInsertBatch.Entry(
              List.copyOf(block),
              0,
              preferred ? identity : id,
              new CompletableFuture<>(),
              preferred ? id : identity,
              claims(id)));
      blockCount++;
      block.clear();
    }
  }

  /** A sender without identities has no seed for a random key. */
  private List<SplitClaim> claims(Optional<String> id) {
    return identities.isEmpty() && id.isPresent()
        ? List.of(
            SplitClaim.of(
                SplitClaim.Kind.SEED, Math.max(0, options.depth() - 1), id.get(), 0, false))
        : claims.of(blockCount);
  }

  private void write() throws IOException {
    if (table instanceof DistributedTable) {
      passOn();
    } else if (table.table().isEmpty() || route.feedsViews()) {
      insertEach();
    } else if (!blocks.isEmpty()) {
      commit(table.table().orElseThrow());
    }
    heldBytes = 0;
  }

  /**
   * Views are deduplicated by the blocks of their source, so these share no parts. All are prepared
   * before one commits: a table that is replaced in between would not know the first ones again.
   */
  private void insertEach() throws IOException {
    List<FeedingInsert> inserts = new ArrayList<>();
    try {
      for (AsyncInsertBatch.Entry entry : blocks) {
        FeedingInsert insert = route.begin(settings);
        inserts.add(insert);
        insert.withOptions(options).ofColumns(columns);
        insert.vary(options.varying());
        insert.ofSpool(entry.claims());
        entry.token().ifPresent(insert::withToken);
        if (insert instanceof TableInsert parts
            && insert.repeat() == FeedingInsert.Repeat.DROPPED) {
          entry.alias().ifPresent(parts::orToken);
        } else if (allSendIdentities && insert.repeat() == FeedingInsert.Repeat.UNKNOWN) {
          entry.alias().ifPresent(insert::withIdentity);
        }
        for (VectorSchemaRoot batch : entry.batches()) {
          insert.add(batch, false);
        }
        insert.prepare();
      }
      for (FeedingInsert insert : inserts) {
        InsertResult result = insert.finish();
        rows += result.rows();
        duplicateRows += result.duplicateRows();
      }
    } finally {
      close();
      Closing.all(inserts);
    }
  }

  private void commit(Table into) {
    AsyncInsertBatch batch =
        new AsyncInsertBatch(
            new AsyncInsertBatch.Key(into, columns, "", "", settings, true), route, 0, 0);
    List<AsyncInsertBatch.Entry> taken = List.copyOf(blocks);
    blocks.clear();
    taken.forEach(batch::add);
    batch.ofSpool(options.varying());
    batch.write();
    for (AsyncInsertBatch.Entry entry : taken) {
      try {
        InsertResult result = entry.result().join();
        rows += result.rows();
        duplicateRows += result.duplicateRows();
      } catch (CompletionException e) {
        throw e.getCause() instanceof RuntimeException cause
            ? cause
            : new EngineException(
                ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
                "can't insert into "
                    + table.name().text()
                    + ": "
                    + IoFailures.describe(e.getCause())
                    + ". Check the disk and its free space before you retry",
                e.getCause());
      }
    }
  }

  /** Each block becomes an insert with its id as the token; all are admitted before one ends. */
  private void passOn() throws IOException {
    List<StorageInsert> inserts = new ArrayList<>();
    try {
      for (AsyncInsertBatch.Entry entry : blocks) {
        InsertOptions own =
            options
                .withIdentity(entry.alias().orElse(""))
                .withClaims(entry.claims())
                .with(RemoteSettings.DEDUPLICATE, Literal.IntegerLiteral.of(1))
                .with(RemoteSettings.DEDUPLICATE_MODE, new Literal.StringLiteral("enable"))
                .with(RemoteSettings.TOKEN, new Literal.StringLiteral(entry.token().orElse("")));
        StorageInsert insert =
            route.begin(settings, own, Surroundings.on(time).atThisMoment(), allocator);
        inserts.add(insert);
        for (VectorSchemaRoot batch : entry.batches()) {
          insert.add(batch, false);
        }
      }
      for (StorageInsert insert : inserts) {
        rows += insert.finish().rows();
      }
    } finally {
      close();
      Closing.all(inserts);
    }
  }

  @Override
  public StorageInsert ofColumns(List<String> given) {
    columns = List.copyOf(given);
    return this;
  }

  /** The ids of the blocks take precedence. */
  @Override
  public StorageInsert withToken(String text) {
    return this;
  }

  /** The ids of the blocks take precedence. */
  @Override
  public StorageInsert withoutDeduplication() {
    return this;
  }

  @Override
  public InsertResult finish() throws IOException {
    endBlock();
    write();
    return new InsertResult(rows, List.of(), 0, duplicateRows, 0);
  }

  @Override
  public void close() {
    block.forEach(VectorSchemaRoot::close);
    block.clear();
    blocks.forEach(AsyncInsertBatch.Entry::close);
    blocks.clear();
  }
}
