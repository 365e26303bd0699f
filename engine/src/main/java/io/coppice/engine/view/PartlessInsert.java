package io.coppice.engine.view;

import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.RowBlocks;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An insert into a table that writes no parts. A subclass says where the blocks go. */
public abstract class PartlessInsert extends FeedingInsert {
  private final RowBlocks blocks;
  private GatheredBlock.Observer observer = block -> {};
  private Optional<String> token = Optional.empty();
  private Map<String, String> holders = Map.of();
  private boolean deduplicated = true;
  private boolean identified;
  private long sizeBytes;

  public PartlessInsert(
      TableDefinition table,
      InsertSettings settings,
      Surroundings surroundings,
      BufferAllocator allocator) {
    blocks =
        new RowBlocks(
            table,
            settings.blocks(),
            settings.with(surroundings),
            allocator,
            new GatheredBlock.Observer() {
              @Override
              public void observe(GatheredBlock block) throws IOException {
                pass(block);
              }

              @Override
              public void expectEnd() {
                observer.expectEnd();
              }
            });
  }

  /** Takes a block of all stored columns, which is borrowed for the call. */
  public abstract void take(VectorSchemaRoot block) throws IOException;

  /** The same, for a table that passes on which values are defaults. */
  protected void take(VectorSchemaRoot block, SentValues sent) throws IOException {
    take(block);
  }

  /**
   * Passes a block on while the next is gathered, so that {@link #take} runs on any thread. Before
   * the first batch.
   */
  final PartlessInsert on(Workers workers) {
    blocks.on(workers);
    return this;
  }

  private void pass(GatheredBlock block) throws IOException {
    take(block.rows(), block.origin().orElseThrow().sent());
    sizeBytes += BatchCopy.sizeBytes(block.rows());
    observer.observe(block);
  }

  final boolean identified() {
    return identified;
  }

  final InsertResult result() {
    return new InsertResult(blocks.rowCount(), List.of(), sizeBytes, 0, 0);
  }

  @Override
  public final void observe(GatheredBlock.Observer given) {
    observer = given;
  }

  @Override
  public Repeat repeat() {
    return identified ? Repeat.DROPPED : deduplicated ? Repeat.UNKNOWN : Repeat.TAKEN;
  }

  @Override
  public final Optional<String> token() {
    return token;
  }

  @Override
  public final void identify(String text) {
    identified = true;
    withToken(text);
  }

  @Override
  public final void identify(Map<String, String> sourceHolders) {
    holders = sourceHolders;
  }

  @Override
  public final Map<String, String> holders(long block) {
    return holders;
  }

  @Override
  public final List<String> keys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    return super.keys(block, partition, name + holders, origins);
  }

  @Override
  public final List<String> formerKeys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    return super.formerKeys(block, partition, name + formerHolders(block), origins);
  }

  @Override
  public final List<SplitClaim> uncheckedClaims() {
    return Stream.concat(claims(holders).stream(), numberedSizes(holders).stream()).toList();
  }

  @Override
  public boolean local() {
    return false;
  }

  @Override
  public final void prepareOwn() throws IOException {
    blocks.finish();
    blocks.close();
  }

  @Override
  public void closeOwn() throws IOException {
    blocks.close();
  }

  @Override
  public final void add(VectorSchemaRoot batch) throws IOException {
    add(batch, true);
  }

  @Override
  public final void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    passed(batch, rows -> blocks.add(rows, ends));
  }

  /** A block is identified by the columns that its batches have. */
  @Override
  public StorageInsert ofColumns(List<String> given) {
    return this;
  }

  @Override
  public StorageInsert withToken(String text) {
    token = Optional.of(text);
    noteToken();
    return this;
  }

  @Override
  public StorageInsert withoutDeduplication() {
    deduplicated = false;
    return this;
  }

  @Override
  public final InsertResult finish() throws IOException {
    prepare();
    return commit();
  }

  @Override
  public final void close() throws IOException {
    closeAll();
  }
}
