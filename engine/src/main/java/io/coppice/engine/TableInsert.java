package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.EvenBatches;
import io.coppice.engine.insert.FinishedAttempt;
import io.coppice.engine.insert.FormerOrigin;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.insert.ReplicaIds;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartIdentity;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;

/**
 * Rows on their way into a table, as many batches as there are. Blocks of about a million rows
 * become parts while rows still come; none of them is seen before {@link #finish}, which makes all
 * of them active.
 *
 * <p>Confined to one thread; whoever began it closes it. Closing without {@link #finish} leaves
 * nothing behind.
 */
public final class TableInsert extends FeedingInsert implements StorageInsert {
  private final Disk directory;
  private final String temporary;
  private final Commit commit;
  private final PartBuilder builder;
  private final Runnable release;
  private final EngineStatistics statistics;
  private boolean deduplicated;
  private Optional<String> token = Optional.empty();
  private Optional<String> alias = Optional.empty();
  private Map<String, String> sourceHolders = Map.of();
  private Committed committed = new Committed(List.of(), List.of(), 0);
  private Optional<PositionChange> position = Optional.empty();
  private final Set<Long> wholeBlocks = new HashSet<>();

  /** The places of the parts whose rows the views have not got; see {@link #leaveOutKnown}. */
  private final Set<Integer> leftOut = new HashSet<>();

  private boolean built;

  /** Whether the rows went to a group, and so must not be written from here. */
  private boolean grouped;

  private boolean closed;

  /** A way to put the rows of an insert into the table. */
  @Internal
  public interface Finish {
    InsertResult run() throws IOException;
  }

  /** The id of rows that are all of one partition, and not written yet. */
  @Internal
  public interface PendingId {
    String in(String partition) throws IOException;
  }

  /** Puts parts that were written into the table. */
  @Internal
  public interface Commit {
    Committed run(List<WrittenPart> written, Blocks blocks) throws IOException;

    /** The surroundings of the insert's defaults and constraints. */
    @Internal
    default Surroundings surroundings(Surroundings usual) {
      return usual;
    }

    /**
     * Finishes an insert alone.
     *
     * @deprecated inserts call {@link #finishWithIds}
     */
    @Deprecated
    default InsertResult finish(PartBuilder builder, Optional<PendingId> id, Finish alone)
        throws IOException {
      return alone.run();
    }

    /**
     * Finishes an insert that feeds no view; others may join it.
     *
     * @param ids of rows that are all of one partition; empty if the insert is not deduplicated
     */
    default InsertResult finishWithIds(
        PartBuilder builder, Optional<CatalogLock.Step<PartIds>> ids, Finish alone)
        throws IOException {
      return alone.run();
    }

    /** Begins to derive the ids of a deduplicated insert. */
    default InsertIds ids() {
      throw new IllegalStateException("the commit does not deduplicate");
    }

    /** Looks for the ids of some parts, and commits nothing. */
    default EarlierAttempts earlier(List<PartIds> parts) {
      return EarlierAttempts.UNKNOWN;
    }

    /**
     * Whether the table has some parts of a block that views need whole, and has forgotten others.
     * A plain table commits them together, so it has had all.
     */
    default boolean hasForgottenSome(List<WrittenPart> written, List<PartIds> parts)
        throws IOException {
      return parts.stream().map(part -> earlier(List.of(part)).hasRows()).distinct().count() > 1;
    }

    /** Whether a different insert has stored one of these parts, as the ids of their files show. */
    default boolean hasFilesOfOther(List<WrittenPart> written, List<PartIds> parts)
        throws IOException {
      return false;
    }

    /**
     * Throws if a different insert with the same token makes the table drop only some parts. Every
     * commit checks that too, but a replica has taken the token's claims by then.
     */
    default void requireWholeToken(List<PartIds> parts) {}

    /** Whether a {@link FinishedAttempt} has stored the rows of a token for good. */
    default boolean hasFinished(String token, List<PartIdentity> parts) {
      return false;
    }

    /** A new {@link BlockNote#alias}; empty if the commit gives the parts its own. */
    default OptionalLong newAlias() {
      return OptionalLong.empty();
    }

    /** Notes that the rows of a token are one block, which is gathered and skips {@link #run}. */
    default void noteOnlyBlock(String token, long rows) {}

    /** Whether a retry may come to a release that feeds views with whole blocks. */
    default boolean besideEarlierRelease() {
      return false;
    }

    /** Whether a replica is ClickHouse or a release that knows only the former ids. */
    default boolean besideFormerIds() {
      return false;
    }

    /** Whether the commit needs no other server. */
    default boolean plain() {
      return false;
    }

    /** The commit that {@link #run} will finish, to be begun with others; empty for a replica. */
    default Optional<PlainCommit> staged(List<WrittenPart> written) {
      return Optional.empty();
    }

    /**
     * Throws if the table has a unique key, and would refuse the parts now. Others cannot take
     * their keys until the result is run.
     */
    @Internal
    default Runnable reserveKeys(List<WrittenPart> written) throws IOException {
      return () -> {};
    }
  }

  /**
   * What rows are deduplicated by.
   *
   * @param ids of each part's block, none if blocks are not to be deduplicated
   * @param blocks that each part is of
   * @param ownFiles whether the parts have no hard links to files of other parts
   * @param position of a producer, which is committed with the parts
   * @param parts all ids of each part; none if it has only the token
   * @param sizes the claim for the blocks of the token
   */
  @Internal
  public record Blocks(
      List<String> ids,
      List<PartBuilder.Block> blocks,
      Optional<String> token,
      boolean ownFiles,
      Optional<PositionChange> position,
      List<PartIds> parts,
      List<SplitClaim> claims,
      Optional<SplitClaim> sizes) {
    /** Those of parts that have at most a token. */
    public Blocks(
        List<String> ids,
        List<PartBuilder.Block> blocks,
        Optional<String> token,
        boolean ownFiles,
        Optional<PositionChange> position) {
      this(ids, blocks, token, ownFiles, position, List.of(), List.of(), Optional.empty());
    }

    public List<SplitClaim> allClaims() {
      return Stream.concat(claims.stream(), sizes.stream()).toList();
    }

    /** The ids of each part; none if they are not deduplicated. */
    public List<PartIds> of(List<WrittenPart> written) {
      return parts.isEmpty()
          ? IntStream.range(0, ids.size())
              .mapToObj(
                  i ->
                      PartIds.ofToken(
                          written.get(i).name().partition(),
                          token.orElseThrow(),
                          blocks.get(i).number()))
              .toList()
          : parts;
    }
  }

  /**
   * What became of parts.
   *
   * @param parts how each is called in the table, null for a duplicate
   * @param holders for each, the part that has its rows, now or since an earlier insert; none if
   *     the insert does not deduplicate
   * @param holdersById the same for each of a part's current ids
   */
  @Internal
  public record Committed(
      List<PartName> parts, List<String> holders, int roundTrips, List<List<String>> holdersById) {
    /** What became of parts that have one id each. */
    public Committed(List<PartName> parts, List<String> holders, int roundTrips) {
      this(parts, holders, roundTrips, holders.stream().map(List::of).toList());
    }

    /** Sums up what became of these parts, and adds it to the statistics. */
    InsertResult counted(List<WrittenPart> written, EngineStatistics statistics) {
      List<PartName> taken = new ArrayList<>();
      long rows = 0;
      long bytes = 0;
      long duplicateRows = 0;
      for (int i = 0; i < written.size(); i++) {
        if (parts.get(i) == null) {
          duplicateRows += written.get(i).rowCount();
          continue;
        }
        if (written.get(i).rowCount() > 0) {
          taken.add(parts.get(i));
        }
        rows += written.get(i).rowCount();
        bytes += written.get(i).sizeBytes();
      }
      statistics.count(Event.INSERTED_ROWS, rows);
      statistics.count(Event.INSERTED_BYTES, bytes);
      return new InsertResult(rows, taken, bytes, duplicateRows, roundTrips);
    }
  }

  /**
   * @param directory of the table
   * @param temporary the name of a directory in it that nobody else uses
   * @param commit puts what was written into the table
   * @param release called once when this is closed
   * @param deduplicated whether the table knows blocks again
   */
  @Internal
  public TableInsert(
      Disk directory,
      String temporary,
      Commit commit,
      PartBuilder builder,
      Runnable release,
      EngineStatistics statistics,
      boolean deduplicated) {
    this.deduplicated = deduplicated;
    this.statistics = statistics;
    this.directory = directory;
    this.temporary = temporary;
    this.commit = commit;
    this.builder = builder;
    this.release = release;
  }

  /** Adds the rows of a batch, which is borrowed for the call, as a block of the input. */
  @Override
  public void add(VectorSchemaRoot batch) throws IOException {
    Cancellation.current().check();
    passed(batch, builder::add);
  }

  /**
   * Adds rows of a block of the input.
   *
   * @param batch borrowed for the call
   * @param ends whether the block ends behind them
   */
  @Override
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    Cancellation.current().check();
    passed(batch, rows -> builder.add(rows, ends));
  }

  /** Adds the rows of a batch with dictionary-encoded columns. */
  public void add(VectorSchemaRoot batch, DictionaryProvider dictionaries) throws IOException {
    Cancellation.current().check();
    builder.add(batch, dictionaries);
  }

  /**
   * Puts all rows into the table. When this returns they are seen by every scan that begins, and
   * with {@link Durability#DURABLE} they are there after a power cut.
   */
  @Override
  public InsertResult finish() throws IOException {
    Check.argument(!grouped, "the insert is finished already; begin a new one");
    if (built || views().isPresent() || !claims(sourceHolders).isEmpty()) {
      return finishAlone();
    }
    grouped = true;
    try {
      return commit.finishWithIds(
          builder,
          Optional.<CatalogLock.Step<PartIds>>of(this::identifyGathered)
              .filter(any -> deduplicated),
          this::finishAlone);
    } finally {
      if (grouped) {
        closeBuilder();
      }
    }
  }

  private PartIds identifyGathered() throws IOException {
    sizedToken(sourceHolders).ifPresent(text -> commit.noteOnlyBlock(text, builder.rowCount()));
    return ids(builder.pendingIdentities()).get(0);
  }

  private InsertResult finishAlone() throws IOException {
    grouped = false;
    prepare();
    return commit();
  }

  /** Makes the commit change a producer's position. */
  @Internal
  public void advancing(PositionChange change) {
    position = Optional.of(change);
  }

  /** Names another token that an earlier attempt may have had. Before the first batch. */
  @Internal
  public void orToken(String text) {
    alias = Optional.of(text);
  }

  /** Goes on with the alias if the table knows it, so that views get their earlier tokens too. */
  @Internal
  @Override
  public void settleToken(GatheredBlock first) throws IOException {
    if (alias.isPresent()) {
      settleToken(first.origin().orElseThrow().parts());
    }
  }

  private void settleToken(List<PartIdentity> parts) {
    InsertIds ids = commit.ids();
    if (commit.earlier(parts.stream().map(part -> ids.next(part, alias)).toList()).hasRows()) {
      Optional<String> other = token;
      token = alias;
      alias = other;
    }
  }

  /** Adds the rows of another insert of its group. */
  @Internal
  public void addPending(PartBuilder other) throws IOException {
    builder.addPending(other);
  }

  @Internal
  @Override
  public void observe(GatheredBlock.Observer observer) {
    builder.observing(observer);
  }

  @Internal
  @Override
  public Repeat repeat() {
    return deduplicated ? Repeat.DROPPED : Repeat.TAKEN;
  }

  @Internal
  @Override
  public Optional<String> token() {
    return token;
  }

  @Internal
  @Override
  public void identify(String text) {
    deduplicated = true;

    withToken(text);
  }

  @Internal
  @Override
  public void identify(Map<String, String> given) {
    sourceHolders = given;
  }

  @Internal
  @Override
  public Map<String, String> holders(long block) {
    return holdersOf(places(block, Optional.empty()));
  }

  @Internal
  @Override
  public Map<String, String> formerHolders(long block) {
    return holdersOf(withRows(places(block, Optional.empty())));
  }

  private Map<String, String> holdersOf(IntStream places) {
    Map<String, String> byPartition = new TreeMap<>();
    List<PartIdentity> parts = builder.identities();
    places
        .filter(i -> i < committed.holders().size())
        .forEach(i -> byPartition.put(parts.get(i).partition(), committed.holders().get(i)));
    return byPartition;
  }

  /** The places of a block's parts that views have got, in one partition or in all. */
  private IntStream places(long block, Optional<String> partition) {
    List<PartIdentity> parts = builder.identities();
    return IntStream.range(0, parts.size())
        .filter(i -> parts.get(i).block().number() == block && !leftOut.contains(i))
        .filter(i -> partition.map(parts.get(i).partition()::equals).orElse(true));
  }

  private IntStream withRows(IntStream places) {
    List<WrittenPart> written = builder.written();
    return places.filter(i -> written.get(i).rowCount() > 0);
  }

  @Internal
  @Override
  public List<String> keys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    return keysOfPart(
        places(block, partition).findFirst().orElseThrow(),
        super.keys(block, partition, name, origins),
        origins);
  }

  @Internal
  @Override
  public List<String> formerKeys(
      long block, Optional<String> partition, String name, UnaryOperator<String> origins) {
    List<String> keys = super.formerKeys(block, partition, name, origins);
    OptionalInt place = withRows(places(block, partition)).findFirst();
    return place.isPresent()
        ? keysOfPart(place.getAsInt(), keys, origins)
        : keys.stream().map(key -> key + "@" + partition.orElse("")).toList();
  }

  private List<String> keysOfPart(int place, List<String> ofBlock, UnaryOperator<String> origins) {
    PartIdentity part = builder.identities().get(place);
    // The holder tells equal values apart, and does not change when a column is renamed.
    List<String> own =
        token.isPresent()
            ? ofBlock
            : List.of(part.ofRows().orElse(part.block().whole()).values().numberHex());
    List<String> holders = committed.holdersById().get(place);
    return IntStream.range(0, own.size())
        .mapToObj(k -> own.get(k) + "@" + origins.apply(holders.get(k)))
        .toList();
  }

  @Internal
  @Override
  public boolean hasEmptyParts() {
    return super.hasEmptyParts()
        || builder.written().stream().anyMatch(part -> part.rowCount() == 0);
  }

  @Internal
  @Override
  public boolean needsFormerOrigin() {
    return super.needsFormerOrigin() || commit.besideFormerIds();
  }

  @Internal
  @Override
  public void noteWhole(long block) {
    wholeBlocks.add(block);
  }

  @Internal
  @Override
  public Set<String> leaveOutKnown(GatheredBlock block) throws IOException {
    if (token.isPresent() || commit.plain() || !wholeBlocks.contains(block.number())) {
      return Set.of();
    }
    List<PartIdentity> parts = builder.identities();
    int count = block.origin().orElseThrow().parts().size();
    Set<Integer> known = commit.earlier(lastIds(count)).ofOthers();
    if (known.size() == count) {
      return Set.of(); // it may be a retry in another order, whose rows the views still lack
    }
    List<Integer> places = known.stream().map(i -> parts.size() - count + i).toList();
    leftOut.addAll(places);
    return places.stream().map(i -> parts.get(i).partition()).collect(Collectors.toSet());
  }

  @Internal
  @Override
  public Set<String> partitions() {
    return builder.identities().stream().map(PartIdentity::partition).collect(Collectors.toSet());
  }

  @Internal
  @Override
  public List<PartIds> lastIds(int partCount) {
    List<PartIds> all = ids(builder.identities());
    return all.subList(all.size() - partCount, all.size());
  }

  @Internal
  @Override
  public EarlierAttempts earlier(List<PartIds> parts) {
    return commit.earlier(parts);
  }

  @Internal
  @Override
  public boolean besideEarlierRelease() {
    return commit.besideEarlierRelease();
  }

  @Internal
  @Override
  public void vary(Set<String> columns) {
    super.vary(columns);
    builder.varying(varying());
  }

  @Internal
  @Override
  public boolean local() {
    return !deduplicated && commit.plain();
  }

  @Internal
  @Override
  public Optional<PlainCommit> staged() {
    return commit.staged(builder.written()).filter(staged -> !staged.written().isEmpty());
  }

  @Internal
  @Override
  public Runnable reserveKeys() throws IOException {
    // The keys of a retry are no duplicates.
    return local() ? commit.reserveKeys(builder.written()) : () -> {};
  }

  @Internal
  @Override
  public void prepareOwn() throws IOException {
    builder.finish();
    closeBuilder();
  }

  private void closeBuilder() {
    if (!built) {
      built = true;
      builder.close();
    }
  }

  @Internal
  @Override
  public InsertResult commitOwn() throws IOException {
    try {
      return commitParts(builder.written());
    } catch (EngineException e) {
      // Views may lack rows of an attempt that the table has finished.
      Optional<String> own = sizedToken(sourceHolders).filter(any -> views().isEmpty());
      if (e.code() != ErrorCode.DUPLICATE_DATA_PART
          || e instanceof ReplicaIds.HalfStored
          || own.isEmpty()
          || !commit.hasFinished(own.get(), builder.identities())) {
        throw e;
      }
      List<WrittenPart> written = builder.written();
      return new Committed(Collections.nCopies(written.size(), null), List.of(), 0)
          .counted(written, statistics);
    }
  }

  private InsertResult commitParts(List<WrittenPart> written) throws IOException {
    if (alias.isPresent() && views().isEmpty()) {
      settleToken(builder.identities());
    }
    List<PartIds> ids = deduplicated ? ids(builder.identities()) : List.of();
    boolean guarded =
        guardsOrder() && builder.identities().stream().anyMatch(part -> part.block().number() > 0);
    if (guarded) {
      requireNoAttemptByBlocks();
    }
    // A single part is stored or dropped whole, so it needs no question beforehand.
    EarlierAttempts earlier =
        ids.size() > 1 && mayConflict() ? requireNoConflict(ids, false) : EarlierAttempts.UNKNOWN;
    commit.requireWholeToken(ids);
    ids = keepWholeBlocks(written, ids, earlier);
    boolean joined =
        earlier.isCertain() && !earlier.hasRows() && !commit.plain() && !wholeBlocks.isEmpty();
    if (joined) {
      ids = joinWholeBlocks(ids);
    }
    committed =
        commit.run(
            written,
            new Blocks(
                ids.stream().map(part -> part.former().unified()).toList(),
                builder.blocks(),
                token.map(text -> sourceHolders.isEmpty() ? text : text + sourceHolders),
                !builder.reuses(),
                position,
                ids,
                deduplicated
                    ? claims(sourceHolders).stream().map(this::besideViews).toList()
                    : List.of(),
                sizes().map(this::besideViews)));
    InsertResult result = committed.counted(written, statistics);
    if ((committed.parts().stream().anyMatch(Objects::isNull) || !leftOut.isEmpty())
        && mayConflict()) {
      if (guarded) {
        throw new EngineException(
            ErrorCode.UNKNOWN_STATUS_OF_INSERT,
            "another insert with the same deduplication token ran at the same time, and"
                + " the SELECT may return its rows in another order each time, so rows may be"
                + " missing or doubled; compare the rows of the table and its views with those"
                + " of the SELECT");
      }
      requireNoConflict(ids, result.rows() > 0);
      if (joined
          && ids.stream()
              .anyMatch(
                  part -> part.note().isPresent() && !commit.earlier(List.of(part)).hasRows())) {
        throw PartIds.overtaken();
      }
    }
    return result;
  }

  /**
   * A target knows a whole block by all of its parts, so one new part would make it another block.
   * The parts therefore get aliases from one number, which a part that replaces a dropped one takes
   * over.
   */
  private List<PartIds> keepWholeBlocks(
      List<WrittenPart> written, List<PartIds> given, EarlierAttempts earlier) throws IOException {
    List<PartIds> ids = new ArrayList<>(given);
    for (long block : wholeBlocks) {
      List<Integer> places = places(block, Optional.empty()).boxed().toList();
      List<PartIds> own = places.stream().map(given::get).toList();
      List<WrittenPart> files = places.stream().map(written::get).toList();
      // The views ran before these files existed, so their rows could not be left out.
      if (token.isEmpty() && mayConflict() && commit.hasFilesOfOther(files, own)) {
        throw countedAgain(false);
      }
      // A view that had the whole block may have got another query since.
      if (!views().orElseThrow().repeatsWhole(block)
          && !(earlier.hasAlias() && commit.earlier(own).hasAlias())) {
        continue;
      }
      List<Long> offsets = places.stream().map(i -> aliasOffset(written.get(i))).toList();
      OptionalLong shared =
          earlier.isCertain() && leftOut.isEmpty() && own.stream().allMatch(PartIds::isOfWholeBlock)
              ? aliasOf(own, offsets, earlier)
              : OptionalLong.empty();
      if (shared.isPresent()) {
        for (int i = 0; i < places.size(); i++) {
          BlockNote note = own.get(i).note().orElseThrow();
          ids.set(
              places.get(i),
              own.get(i)
                  .withNote(note.withAlias(BlockNote.shifted(shared.getAsLong(), offsets.get(i)))));
        }
      } else if ((earlier.hasRows() || !earlier.isCertain())
          && commit.hasForgottenSome(files, own)) {
        throw new EngineException(
            ErrorCode.DUPLICATE_DATA_PART,
            "the table recognizes only some partitions of the inserted block as"
                + " duplicates, because the others were dropped or an earlier attempt had other"
                + " partitions. A materialized view that needs whole blocks, such as one with"
                + " LIMIT or HAVING, would count them again. Insert only the missing rows. Or"
                + " skip this check in a synchronous insert with deduplicate_insert_select ="
                + " 'enable_even_for_bad_queries', or store all rows again with"
                + " deduplicate_insert = 'disable'; both can double rows");
      }
    }
    return ids;
  }

  /** Other views tell the parts apart by their aliases. That of a plain table has the partition. */
  private long aliasOffset(WrittenPart part) {
    return commit.plain() ? 0 : BlockNote.aliasOf(part.name().partition());
  }

  private OptionalLong aliasOf(
      List<PartIds> block, List<Long> offsets, EarlierAttempts ofAllBlocks) {
    OptionalLong fresh = commit.newAlias();
    if (fresh.isEmpty() || !ofAllBlocks.hasRows()) {
      return fresh;
    }
    EarlierAttempts earlier = commit.earlier(block);
    return earlier.hasRows() ? earlier.alias(block.get(0).note().orElseThrow(), offsets) : fresh;
  }

  private SplitClaim besideViews(SplitClaim claim) {
    return views().isPresent() ? claim.feedingViews() : claim;
  }

  /** Several blocks that commit together may have any sizes. */
  private Optional<SplitClaim> sizes() {
    return sizedToken(sourceHolders)
        .filter(any -> deduplicated)
        .map(text -> builder.sizes().claim(0, text))
        .filter(claim -> !claim.binds() || !commitsAcrossBlocks());
  }

  private boolean commitsAcrossBlocks() {
    return isUnordered() && views().isEmpty();
  }

  /** Views and former ids know rows by their block, which may have had other rows before. */
  private void requireNoAttemptByBlocks() {
    List<PartIdentity> parts = builder.identities();
    // The first block of an earlier attempt was committed first.
    List<PartIds> sought = new ArrayList<>(ids(parts));
    parts.forEach(part -> sought.add(PartIds.ofToken(part.partition(), token.orElseThrow(), 0)));
    sought.add(InsertIds.firstInAnyPartition(token.orElseThrow()));
    EarlierAttempts earlier = commit.earlier(sought);
    if (earlier.hasRows() && (views().isPresent() || earlier.byFormerIds())) {
      throw BlockIdentity.unordered();
    }
  }

  /**
   * Makes the blocks that views need whole commit together, so that a race stores none of their
   * rows.
   */
  private List<PartIds> joinWholeBlocks(List<PartIds> ids) {
    List<PartIdentity> parts = builder.identities();
    return IntStream.range(0, ids.size())
        .mapToObj(
            i ->
                ids.get(i).isOfWholeBlock()
                    ? ids.get(i).inGroup(parts.get(i).block().number())
                    : ids.get(i))
        .toList();
  }

  /** Whether views get rows that have the token of a client or a spool. */
  private boolean isFedByToken() {
    return token.isPresent() && mayConflict();
  }

  private boolean mayConflict() {
    return views().isPresent() && sourceKeys().isEmpty() && sourceHolders.isEmpty();
  }

  private EarlierAttempts requireNoConflict(List<PartIds> ids, boolean stored) {
    EarlierAttempts earlier = commit.earlier(ids);
    if (earlier.conflicts() || !leftOut.containsAll(earlier.ofOthers())) {
      throw countedAgain(stored);
    }
    if (!earlier.ofOthers().containsAll(leftOut)) {
      throw PartIds.overtaken();
    }
    return earlier;
  }

  private static EngineException countedAgain(boolean stored) {
    return EngineException.of(
        ErrorCode.DUPLICATE_DATA_PART,
        "the table already got some of these rows from a different insert, and a"
            + " materialized view that needs whole blocks, such as one with LIMIT or HAVING,"
            + " would count them again; %s",
        stored
            ? "the table has stored the other rows, but its views lack them. Add those rows to the views' target tables with INSERT SELECT"
            : "nothing was stored. To retry the earlier insert, send exactly its rows again. Send new rows in a separate insert. With deduplicate_insert = 'disable' all rows are stored again, which doubles those that the table already has");
  }

  private List<PartIds> ids(List<PartIdentity> parts) {
    List<PartIds> own = ids(parts, token, sourceKeys(), sourceHolders);
    if (formerOrigin().isEmpty()) {
      return own;
    }
    FormerOrigin origin = formerOrigin().get();
    List<PartIds> former = ids(parts, token, origin.keys(), origin.holders());
    List<PartIds> whole = ids(parts, token.map(origin::token), origin.keys(), origin.holders());
    // Before a MODIFY QUERY, the view may have got the whole block with its empty parts.
    List<PartIds> withEmptyParts =
        origin.whole().isEmpty() || origin.holders().equals(sourceHolders)
            ? whole
            : ids(parts, token.map(origin::token), origin.keys(), sourceHolders);
    return IntStream.range(0, own.size())
        .mapToObj(
            i ->
                origin.written()
                    ? own.get(i).alsoWriting(former.get(i))
                    : own.get(i)
                        .orKnownAs(former.get(i))
                        .orKnownAs(whole.get(i))
                        .orKnownAs(withEmptyParts.get(i)))
        .toList();
  }

  private List<PartIds> ids(
      List<PartIdentity> parts,
      Optional<String> token,
      List<String> sourceKeys,
      Map<String, String> sourceHolders) {
    InsertIds ids = commit.ids();
    List<PartIds> all = new ArrayList<>();
    Optional<InsertIds> aliasIds = alias.map(any -> commit.ids());
    Map<Long, Integer> partsOfBlocks = new HashMap<>();
    parts.forEach(part -> partsOfBlocks.merge(part.block().number(), 1, Integer::sum));
    // Rows that fill one block in this order may need two in another.
    boolean large = partsOfBlocks.size() > 1 || builder.rowCount() > EvenBatches.USUAL_ROWS;
    Optional<String> only =
        sizedToken(sourceHolders)
            .filter(any -> grouped || (built && !builder.sizes().hasSeveral()));
    Map<Long, BlockNote> ofToken =
        isFedByToken() ? InsertIds.notesOfToken(parts, wholeBlocks) : Map.of();
    for (PartIdentity part : parts) {
      Optional<String> former = token.map(text -> text + origin(sourceHolders, part.partition()));
      // The former token depends on the partition, which a retry may change.
      List<String> keys =
          sourceKeys.isEmpty() && !sourceHolders.isEmpty() && part.block().moves()
              ? List.of(token.orElseThrow() + sourceHolders)
              : sourceKeys;
      PartIds own =
          keys.isEmpty()
              ? ids.next(part, former)
              : ids.ofTokens(
                  part,
                  isOfSomeRows() ? PartIds.Kind.VIEW_OF_SOME : PartIds.Kind.VIEW,
                  former.orElseThrow(),
                  keys);
      if (token.isPresent() && keys.size() <= 1 && (large || guardsOrder())) {
        String key = keys.isEmpty() ? former.orElseThrow() : keys.get(0);
        own =
            large && commitsAcrossBlocks()
                ? ids.acrossBlocks(part, own, key)
                : own.orKnownAs(InsertIds.acrossBlocks(part, key, 0));
      }
      if (only.isPresent()) {
        own = InsertIds.ofOnlyBlock(part, own, only.get(), builder.rowCount());
      }
      if (aliasIds.isPresent()) {
        own = own.orKnownAs(aliasIds.get().next(part, alias));
      }
      long block = part.block().number();
      boolean whole = wholeBlocks.contains(block);
      if (isFedByToken() && part.block().partitions() == BlockIdentity.Partitions.FIXED) {
        own = own.withNote(ofToken.get(block));
      } else if (part.ofRows().isPresent() && (whole || partsOfBlocks.get(block) > 1)) {
        own = own.withNote(InsertIds.noteOf(part.block(), whole));
      } else if (whole && commit.plain()) {
        own = own.withNote(new BlockNote(block, true));
      }
      all.add(
          sourceHolders.isEmpty()
              ? own
              : own.withSeparate(
                  PartHeader.tokenBlockId(
                      part.partition(),
                      token.orElseThrow() + sourceHolders,
                      part.block().number())));
    }
    if (token.isEmpty()) {
      return InsertIds.withNoteOfRows(parts, all);
    }
    boolean repeatable =
        (sizedToken(sourceHolders).isPresent() || isFedByClientToken())
            && !(isUnordered() && partsOfBlocks.size() > 1);
    return repeatable ? InsertIds.withNoteOfToken(parts, all) : all;
  }

  /**
   * The parts that a view's rows have come from. Where the source has the same partition, only its
   * part counts, so that inserting a block again refills a partition that was dropped from both.
   */
  private static String origin(Map<String, String> sourceHolders, String partition) {
    return sourceHolders.isEmpty()
        ? ""
        : sourceHolders.getOrDefault(partition, sourceHolders.toString());
  }

  /** The id of the rows that a block has for a partition. */
  @Internal
  public static String blockId(String partition, PartBuilder.Block block, Optional<String> token) {
    String data =
        token.map(text -> "user-token-" + text).orElseGet(() -> decimal(block.hash(), "_"));
    String source = data + ":source-id-empty:source-number-" + block.number();
    Hash128 hash = SipHash.hash128(source.getBytes(StandardCharsets.UTF_8));
    return partition + "_" + decimal(hash, "_");
  }

  private static String decimal(Hash128 hash, String between) {
    return Long.toUnsignedString(hash.low()) + between + Long.toUnsignedString(hash.high());
  }

  /** Takes rows that the table has taken before as well; before the first batch. */
  @Override
  public TableInsert withoutDeduplication() {
    deduplicated = false;
    builder.withoutHashes();
    return this;
  }

  /**
   * Knows rows again by the values of these columns in this order, as ClickHouse does by those that
   * an INSERT names; before the first batch. Otherwise all count that are not MATERIALIZED.
   */
  @Override
  public TableInsert ofColumns(List<String> given) {
    if (deduplicated && token.isEmpty()) {
      builder.hashingBlocks(given);
    }
    return this;
  }

  /** Knows rows again by this text instead of by their values; before the first batch. */
  @Override
  public TableInsert withToken(String text) {
    token = Optional.of(text);
    noteToken();
    if (deduplicated) {
      builder.hashingBlocks(List.of()); // for the numbers of the blocks
    }
    builder.hashingPartitions(false);
    return this;
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    closeAll();
  }

  @Internal
  @Override
  public void closeOwn() throws IOException {
    try {
      closeBuilder();
      Cleanup.run(
          "delete the temporary files of an insert",
          () -> {
            builder.deleteStaged();
            if (!grouped || !builder.written().isEmpty()) {
              directory.deleteRecursively(temporary);
            }
          });
    } finally {
      release.run();
    }
  }
}
