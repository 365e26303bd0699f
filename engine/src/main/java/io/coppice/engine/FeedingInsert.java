package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.FormerOrigin;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.view.RunningInserts;
import io.coppice.engine.view.ViewFeed;
import io.coppice.parts.sent.BlockContents;
import io.coppice.parts.sent.BlockSizes;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PassedRows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An insert whose blocks may also go to materialized views. It ends in two steps: {@link #prepare}
 * does all that can refuse rows, here and in the views' targets, and {@link #commit} makes them
 * visible. Confined to one thread at a time.
 */
@Internal
public abstract class FeedingInsert implements StorageInsert {
  private Optional<ViewFeed> views = Optional.empty();
  private Optional<RunningInserts.Entry> counted = Optional.empty();

  /** The Buffer tables that the rows pass on their way here, in order. */
  private final List<PassedRows> buffers = new ArrayList<>();

  private Runnable beforeCommit = () -> {};
  private Runnable onToken = () -> {};
  private boolean prepared;
  private final Set<String> varying = new TreeSet<>();
  private List<String> sourceKeys = List.of();
  private boolean fedByClientToken;
  private boolean ofSomeRows;
  private Optional<FormerOrigin> formerOrigin = Optional.empty();
  private boolean unordered;
  private boolean guardsOrder;
  private Set<String> computed = Set.of();
  private final List<SplitClaim> claims = new ArrayList<>();
  private final BlockContents contents = new BlockContents();
  private final BlockSizes numbered = new BlockSizes();
  private boolean checksBlocks = true;
  private boolean hasOrderedBlocks;
  private Optional<String> identity = Optional.empty();

  /** What becomes of a block that is inserted again. */
  public enum Repeat {
    /** It is stored again, so the views must store it again too. */
    TAKEN,
    /** It is dropped, so the views must drop it too. */
    DROPPED,
    /** The table keeps no rows of its own, so each view's target decides. */
    UNKNOWN
  }

  /** Shows each block to an observer. Before the first batch. */
  public abstract void observe(GatheredBlock.Observer observer);

  public abstract Repeat repeat();

  /** What identifies the rows instead of their hash. */
  public abstract Optional<String> token();

  /**
   * Makes the table drop rows that come again with this token, even if it deduplicates nothing
   * else. Before the first batch.
   */
  public abstract void identify(String token);

  /** Adds the {@link #holders} of the rows' source block to the token. Before the commit. */
  public abstract void identify(Map<String, String> sourceHolders);

  /**
   * The parts that got the rows of a block, now or at an earlier attempt, by partition. They tell a
   * retry from equal rows that come after the table has forgotten the first. After the commit.
   */
  public abstract Map<String, String> holders(long block);

  /**
   * Gives the token that shards are to prefer, if {@link #token} lacks the types of the rows.
   * Before the first batch.
   */
  public void withIdentity(String token) {
    identity = Optional.of(token);
  }

  public final Optional<String> identity() {
    return identity;
  }

  @Override
  public void inAnyOrder(Set<String> columns) {
    computed = columns;
    unordered = true;
    guardsOrder = true;
  }

  /** As {@link #inAnyOrder}, for the results of a view. */
  public void ofUnorderedView() {
    unordered = true;
  }

  final boolean isUnordered() {
    return unordered;
  }

  /** Whether the insert is refused where rows in another order would count wrongly. */
  final boolean guardsOrder() {
    return guardsOrder;
  }

  /** Adds how the rows were split before they came here. Before the commit. */
  public void claim(List<SplitClaim> more) {
    claims.addAll(more);
  }

  /** Notes a block that the targets of views know by a token and its number. */
  public final void noteNumbered(GatheredBlock block, TableDefinition table) {
    numbered.add(block.rows().getRowCount());
    if (!unordered) {
      hasOrderedBlocks = block.number() > 0;
      return;
    }
    SentValues sent = block.origin().orElseThrow().sent();
    Set<String> others = Variation.varyingColumns(table, sent, varying);
    contents.add(
        block.number(),
        block.rows(),
        name -> sent.hasAny(name) && !others.contains(name) && !computed.contains(name));
  }

  /** The claims that were given, and those of the numbered blocks. At the commit. */
  protected final List<SplitClaim> claims(Map<String, String> sourceHolders) {
    List<SplitClaim> all = new ArrayList<>(claims);
    for (String key :
        sourceKeys.isEmpty()
            ? token().map(text -> text + sourceHolders).stream().toList()
            : sourceKeys) {
      contents.claim(0, key).ifPresent(all::add);
      if (hasOrderedBlocks) {
        all.add(BlockContents.ordered(0, key));
      }
    }
    return all;
  }

  /** Adds the claims of a spool's block. Its sizes count only if the sender has claimed its own. */
  public final void ofSpool(List<SplitClaim> sent) {
    claim(sent);
    checksBlocks = sent.stream().anyMatch(claim -> claim.kind() == SplitClaim.Kind.SIZES);
  }

  /** The token of a client or a spool, if the sizes of its blocks are checked. */
  final Optional<String> sizedToken(Map<String, String> sourceHolders) {
    return token().filter(any -> checksBlocks && sourceKeys.isEmpty() && sourceHolders.isEmpty());
  }

  /** Notes that the rows are a view's results, from a source that has no ids of its own. */
  public final void ofSourceWithoutIds(FeedingInsert source) {
    fedByClientToken = source.fedByClientToken || source.sizedToken(Map.of()).isPresent();
  }

  /** Whether the table must check a client's token in the place of a source that has no ids. */
  final boolean isFedByClientToken() {
    return fedByClientToken;
  }

  /** The claim for the sizes of the numbered blocks. At the commit. */
  protected final Optional<SplitClaim> numberedSizes(Map<String, String> sourceHolders) {
    return sizedToken(sourceHolders)
        .filter(any -> !numbered.isEmpty())
        .map(text -> numbered.claim(0, text));
  }

  /** The claims that the targets of views must check, because this table does not. */
  public List<SplitClaim> uncheckedClaims() {
    return List.of();
  }

  /** Adds columns to which a retry may give other values. Before the first batch. */
  public void vary(Set<String> columns) {
    varying.addAll(columns);
  }

  public final Set<String> varying() {
    return varying;
  }

  /**
   * Identifies the results of a view by the {@link #keys} of its input. The token then only finds
   * what earlier releases have stored. Before the commit.
   *
   * @param some whether the input was less than the block that the token names
   */
  public final void descend(List<String> keys, boolean some) {
    sourceKeys = keys;
    ofSomeRows = some;
  }

  public final List<String> sourceKeys() {
    return sourceKeys;
  }

  public final boolean isOfSomeRows() {
    return ofSomeRows;
  }

  /**
   * What the views know the rows by that a block has for a partition. It is the same whichever
   * insert brings the rows, for as long as this table drops them. After the commit.
   *
   * @param partition empty if the table takes the block whole or not at all
   * @param name the block's token or identity
   * @param origins makes the name of a part unique
   */
  public List<String> keys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    return ofBlock(sourceKeys, name, block);
  }

  private static List<String> ofBlock(List<String> keys, String name, long block) {
    return (keys.isEmpty() ? List.of(name) : keys)
        .stream().map(key -> key + ":block-" + block).toList();
  }

  /** Adds the origin that earlier releases give the rows. Before the commit. */
  public final void orFrom(FormerOrigin origin) {
    formerOrigin = Optional.of(origin);
  }

  public final Optional<FormerOrigin> formerOrigin() {
    return formerOrigin;
  }

  /** Whether rows have been folded to an empty part, here or in a source. */
  public boolean hasEmptyParts() {
    return formerOrigin.isPresent();
  }

  /** Whether the targets of views must write the ids of their {@link FormerOrigin}. */
  public boolean needsFormerOrigin() {
    return formerOrigin.filter(FormerOrigin::written).isPresent();
  }

  /** The {@link #keys} for a {@link FormerOrigin}. */
  public List<String> formerKeys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    return formerOrigin
        .map(origin -> ofBlock(origin.keys(), origin.token(name), block))
        .orElseGet(() -> ofBlock(sourceKeys, name, block));
  }

  /** The {@link #holders} for a {@link FormerOrigin}. */
  public Map<String, String> formerHolders(long block) {
    return formerOrigin.map(FormerOrigin::holders).orElseGet(() -> holders(block));
  }

  /** Decides on the token, before the views get the first block. */
  public void settleToken(GatheredBlock first) throws IOException {}

  /** Notes that the targets of a view know a block of several partitions only as a whole. */
  public void noteWhole(long block) {}

  /**
   * The partitions of a whole block that the table has from a different insert. Views have got
   * those rows with that insert, and run over the others.
   */
  public Set<String> leaveOutKnown(GatheredBlock block) throws IOException {
    return Set.of();
  }

  /** The partitions of the parts that were written. */
  public Set<String> partitions() {
    return Set.of();
  }

  /** The ids of the last parts that were written. */
  public List<PartIds> lastIds(int partCount) {
    return List.of();
  }

  /** Looks for the ids of some parts. */
  public EarlierAttempts earlier(List<PartIds> parts) {
    return EarlierAttempts.UNKNOWN;
  }

  /** Whether a retry may come to a release that feeds views with whole blocks. */
  public boolean besideEarlierRelease() {
    return false;
  }

  /** Whether the commit needs no other server and does not deduplicate. */
  public abstract boolean local();

  /** The parts that a {@link #local} commit will rename. */
  public Optional<PlainCommit> staged() {
    return Optional.empty();
  }

  /**
   * Throws if a {@link #local} commit would now repeat a unique key. Its keys are reserved until
   * the result is run.
   */
  public Runnable reserveKeys() throws IOException {
    return () -> {};
  }

  /** Takes the last block, and frees the memory for blocks. */
  public abstract void prepareOwn() throws IOException;

  public abstract InsertResult commitOwn() throws IOException;

  public abstract void closeOwn() throws IOException;

  @Override
  public StorageInsert withOptions(InsertOptions options) {
    checksBlocks = options.checksBlocks();
    views.ifPresent(feed -> feed.options(options));
    return this;
  }

  public final void feed(ViewFeed feed) {
    views = Optional.of(feed);
    observe(feed);
  }

  /** Makes the rows pass a Buffer table, after those given before. Before the first batch. */
  public final void through(PassedRows buffer) {
    buffers.add(buffer);
    if (!buffer.varying().isEmpty()) {
      vary(buffer.varying());
    }
  }

  /** Gives a receiver a batch as it comes out of the Buffer tables. */
  public final void passed(VectorSchemaRoot batch, PassedRows.Receiver to) throws IOException {
    passed(0, batch, to);
  }

  private void passed(int place, VectorSchemaRoot batch, PassedRows.Receiver to)
      throws IOException {
    if (place == buffers.size()) {
      to.add(batch);
    } else {
      buffers.get(place).pass(batch, rows -> passed(place + 1, rows, to));
    }
  }

  /** Takes over what counts this insert as running. */
  public final void counted(RunningInserts.Entry entry) {
    counted = Optional.of(entry);
  }

  /** Tells who waits for the rows that the table has them. */
  public final void noteCommitted() {
    counted.ifPresent(RunningInserts.Entry::committed);
  }

  public final Optional<ViewFeed> views() {
    return views;
  }

  /** Nothing of the insert is in any table when this fails. */
  public final void prepare() throws IOException {
    if (!prepared) {
      prepareOwn();
      if (views.isPresent()) {
        views.get().prepare();
      }
      prepared = true;
    }
  }

  /** Sets a step that runs when the insert is given a token. */
  public final void onToken(Runnable step) {
    onToken = step;
  }

  protected final void noteToken() {
    onToken.run();
  }

  /** Sets the step that precedes the commit. */
  public final void beforeCommit(Runnable step) {
    beforeCommit = step;
  }

  /** Puts what is prepared into the table, and into the targets of its views. */
  public final InsertResult commit() throws IOException {
    beforeCommit.run();
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      return views.isPresent() ? views.get().commit() : commitOwn();
    }
  }

  public final void closeAll() throws IOException {
    try {
      closeOwn(); // first, because a block may still be on its way to the views
    } finally {
      counted.ifPresent(RunningInserts.Entry::close);
      counted = Optional.empty();
      if (views.isPresent()) {
        views.get().close();
      }
    }
  }
}
