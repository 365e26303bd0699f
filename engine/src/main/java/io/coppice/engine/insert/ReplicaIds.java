package io.coppice.engine.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Znode;
import io.coppice.engine.TableInsert;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.CompanionIds;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.DroppedIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.InsertNote;
import io.coppice.replicated.insert.StaleIds;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.znode.PartHeader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the znodes for the {@link PartIds} of one commit. A table writes the former ids for as
 * long as a replica knows no others. Immutable.
 */
public final class ReplicaIds {
  private final Replica replica;
  private final DedupIds.Version version;
  private final boolean gathered;
  private final boolean allKnow;
  private final boolean upgraded;
  private final boolean byIdentity;
  private final boolean countsRows;

  /**
   * @param gathered whether the inserts are asynchronous
   */
  public ReplicaIds(Replica replica, DedupIds.Version version, boolean gathered) {
    this.replica = replica;
    this.version = version;
    this.gathered = gathered;
    this.allKnow = replica.shard().allKnowIdentities();
    this.upgraded = allKnow && replica.allCurrent() && !replica.settings().classic();
    this.byIdentity = allKnow && version == DedupIds.Version.AUTO && replica.allCurrent();
    this.countsRows = replica.shard().allCountRowsOfWholeBlocks();
  }

  /**
   * The znodes of a part.
   *
   * @param ofFiles the id that its files give; empty if it shares them with other inserts
   */
  public DedupIds.Ids of(PartIds part, Optional<String> ofFiles) {
    List<PartIds.Id> written = written(part);
    List<String> created = new ArrayList<>();
    List<String> sought = new ArrayList<>();
    for (PartIds.Id id : part.all()) {
      if (id.hasOneForm()) {
        if (checksSizes()) {
          sought.add(DedupIds.unified(id.unified()));
        }
        continue;
      }
      DedupIds.Ids own = of(id, ofFiles.filter(any -> !byIdentity || id.equals(part.former())));
      sought.addAll(own.all());
      if (written.contains(id) || part.extra().contains(id)) {
        created.addAll(own.written());
      }
    }
    if (hasCompanions(part)) {
      (byIdentity ? sought : created).addAll(companions(part.moving()));
    }
    return new DedupIds.Ids(created, sought, Map.of(), claimant(part)).noting(note(part));
  }

  private Optional<StaleIds.Claimant> claimant(PartIds part) {
    if (!upgraded || part.hasToken()) {
      return Optional.empty();
    }
    Set<String> alwaysNoted =
        part.all().stream()
            .filter(id -> part.note().isPresent() && !id.equals(part.former()))
            .flatMap(id -> id.byRows().stream())
            .map(DedupIds::unified)
            .collect(Collectors.toSet());
    String ofBlock = DedupIds.unified(part.written().get(0).unified());
    return part.insert().map(insert -> new StaleIds.Claimant(insert, alwaysNoted, ofBlock));
  }

  /** The old scheme knows rows by their files, so rows with other defaults are other rows. */
  private boolean hasCompanions(PartIds part) {
    return part.moving().stream().anyMatch(id -> CompanionIds.of(id.unified()).isPresent())
        && (gathered || !hasOnlyOldScheme() || part.former().separate().isPresent());
  }

  /** Only gathered inserts need one in both schemes, because their old one has a longer window. */
  private List<String> companions(List<PartIds.Id> ids) {
    return ids.stream()
        .flatMap(id -> CompanionIds.of(id.unified()).stream())
        .map(
            name ->
                gathered || hasOnlyOldScheme()
                    ? DedupIds.of(replica.settings(), version, gathered, name, name)
                    : List.of(DedupIds.unified(name)))
        .flatMap(List::stream)
        .toList();
  }

  /** The znodes of a part that has its own files. Those of empty parts tell no rows apart. */
  public DedupIds.Ids ofWritten(PartIds ids, WrittenPart part, PartHeader header) {
    return of(
        ids,
        Optional.of(
            part.rowCount() == 0
                ? ids.former().unified()
                : header.blockId(part.name().partition())));
  }

  /** The znodes of a gathered insert that do not come from the rows of a partition. */
  public List<String> ofWholeBlock(PartIds part) {
    return part.all().stream().flatMap(id -> of(id, Optional.empty()).written().stream()).toList();
  }

  private List<PartIds.Id> written(PartIds part) {
    if (byIdentity) {
      return part.written();
    }
    if (part.kind() == PartIds.Kind.CLIENT) {
      // The old id of a view's rows has all parts of its source, so it changes if one is refilled.
      return hasOnlyOldScheme() && part.former().separate().isPresent()
          ? Stream.concat(Stream.of(part.former()), part.current().stream()).toList()
          : List.of(part.former());
    }
    return part.kind() == PartIds.Kind.VIEW && !allKnow
        ? Stream.concat(Stream.of(part.former()), part.current().stream()).toList()
        : part.current();
  }

  /** The claims of sizes lie among the unified ids. */
  private boolean checksSizes() {
    return byIdentity || (upgraded && !hasOnlyOldScheme());
  }

  private boolean hasOnlyOldScheme() {
    return version == DedupIds.Version.OLD_SEPARATE_HASHES || replica.settings().classic();
  }

  private DedupIds.Ids of(PartIds.Id id, Optional<String> ofFiles) {
    return gathered || ofFiles.isPresent()
        ? DedupIds.of(
            replica,
            version,
            gathered,
            id.separate().or(() -> ofFiles).orElse(id.unified()),
            id.unified(),
            id.byRows())
        : DedupIds.ofGrouped(replica, version, id.unified(), id.byRows());
  }

  /** The places of the parts that are committed together. */
  public List<List<Integer>> groups(List<PartIds> parts) {
    return PartIds.groups(parts).stream()
        .filter(
            group ->
                byIdentity
                    || parts.get(group.get(0)).moving().isEmpty()
                    || hasCompanions(parts.get(group.get(0))))
        .toList();
  }

  /** The part that one of the known znodes names for an id. */
  public static Optional<String> find(PartIds.Id id, Map<String, String> known) {
    return Stream.of(
            Stream.concat(Stream.of(id.unified()), id.byRows().stream()).map(DedupIds::unified),
            id.separate().map("blocks/"::concat).stream(),
            CompanionIds.of(id.unified()).stream()
                .flatMap(name -> Stream.of(DedupIds.unified(name), "blocks/" + name)))
        .flatMap(paths -> paths)
        .map(known::get)
        .filter(Objects::nonNull)
        .findFirst();
  }

  private static Optional<String> find(PartIds part, Map<String, String> known) {
    return part.all().stream()
        .filter(id -> !id.hasOneForm())
        .flatMap(id -> find(id, known).stream())
        .findFirst();
  }

  /** Whether the table may know a part only by its files. {@link #earlier} would not find it. */
  public boolean mayHaveIdsOfFiles() {
    return !byIdentity || replica.shard().hasOldIds();
  }

  /** Asks the coordinator for the ids of some parts. 1 RTT. */
  public EarlierAttempts earlier(Tenure tenure, List<PartIds> parts) {
    return earlier(tenure, parts, Map.of());
  }

  /** The same beside the ids that a transaction has staged, with their texts. */
  public EarlierAttempts earlier(Tenure tenure, List<PartIds> parts, Map<String, String> staged) {
    Map<String, String> known = read(tenure, parts, Optional.empty(), staged);
    boolean former =
        parts.stream().anyMatch(part -> find(part.former(), known).isPresent())
            || known.keySet().stream().anyMatch(CompanionIds::isCompanion);
    boolean conflicts = parts.stream().anyMatch(part -> conflicts(part, known));
    Set<Integer> ofOthers = new HashSet<>();
    if (conflicts && !parts.get(0).hasToken()) {
      conflicts = false;
      List<DedupIds.Ids> live =
          new StaleIds(tenure)
              .pass(parts.stream().map(part -> of(part, Optional.empty())).toList());
      Map<String, Znode> found =
          DroppedIds.readLive(
              tenure, live.stream().flatMap(ids -> ids.all().stream()).distinct().toList());
      long firstAttempt = StaleIds.firstAttempt(live, found);
      for (int i = 0; i < parts.size(); i++) {
        Map<String, String> texts = new HashMap<>();
        boolean older = true;
        for (String id : live.get(i).all().stream().filter(found::containsKey).toList()) {
          texts.put(StaleIds.first(id), found.get(id).text());
          older &= found.get(id).createdZxid() < firstAttempt;
        }
        if (conflicts(parts.get(i), texts)) {
          conflicts |= !older;
          ofOthers.add(i);
        }
      }
    }
    Map<Integer, Optional<BlockNote>> notes = new HashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      Optional<String> text = find(parts.get(i), known);
      if (text.isPresent()) {
        notes.put(i, BlockNote.in(text.get()));
      }
    }
    return new EarlierAttempts(
        !known.isEmpty(),
        former || (known.isEmpty() && !byIdentity),
        !mayHaveIdsOfFiles(),
        !mayHaveIdsOfFiles() || !former || isTokenOfCurrentKind(tenure, parts),
        conflicts,
        conflicts ? Set.of() : ofOthers,
        notes);
  }

  /**
   * Both kinds write the unified id of a token, so only a missing old id tells them apart. 1 RTT.
   */
  private boolean isTokenOfCurrentKind(Tenure tenure, List<PartIds> parts) {
    return byIdentity
        && parts.stream().allMatch(PartIds::hasToken)
        && read(tenure, parts, Optional.of(""), Map.of()).keySet().stream()
            .noneMatch(id -> id.startsWith("blocks/"));
  }

  /**
   * Whether the table has one of some parts from a different insert. Usually 1 RTT.
   *
   * @param ids the znodes of each part
   */
  public static boolean hasSomeOfOther(Tenure tenure, List<PartIds> parts, List<DedupIds.Ids> ids) {
    List<DedupIds.Ids> live = new StaleIds(tenure).pass(ids);
    Map<String, Znode> known =
        DroppedIds.readLive(
            tenure, live.stream().flatMap(one -> one.all().stream()).distinct().toList());
    for (int i = 0; i < parts.size(); i++) {
      Optional<InsertNote> own = parts.get(i).insert();
      if (own.isPresent()
          && live.get(i).all().stream()
              .filter(known::containsKey)
              .anyMatch(id -> own.get().differsFrom(known.get(id).text()))) {
        return true;
      }
    }
    return false;
  }

  /** Whether a different insert could make the table drop only some of these parts of a token. */
  public boolean mayBeHalfStored(List<PartIds> parts) {
    return upgraded
        && !replica.loader()
        && PartIds.spanPartitions(parts)
        && parts.get(0).hasToken()
        && parts.get(0).insert().isPresent();
  }

  /**
   * Reads the ids of some inserts, and calls {@link #requireWholeToken} for each. 1 RTT.
   *
   * @param staged the ids of a transaction, with their texts
   */
  public Void requireWholeTokens(
      Tenure tenure, List<List<PartIds>> inserts, Map<String, String> staged) {
    List<PartIds> all = inserts.stream().flatMap(List::stream).toList();
    // The ids of a token do not come from files, so any text stands for these.
    Map<String, String> known = read(tenure, all, Optional.of(""), staged);
    inserts.forEach(parts -> requireWholeToken(parts, known, false));
    return null;
  }

  /**
   * Throws if the table has some parts of an insert's token from a different insert, and lacks the
   * others.
   *
   * @param parts of an insert that {@link #mayBeHalfStored}
   * @param known the texts of the ids that the table has
   * @param stored whether the insert may have committed the other parts
   */
  public static void requireWholeToken(
      List<PartIds> parts, Map<String, String> known, boolean stored) {
    boolean ofOther =
        parts.stream()
            .anyMatch(
                part ->
                    find(part, known).filter(part.insert().orElseThrow()::differsFrom).isPresent());
    if (ofOther && !parts.stream().allMatch(part -> find(part, known).isPresent())) {
      throw stored ? new HalfStored() : new InsertCommit.Unfit(SplitClaim.Kind.ROWS.refusal());
    }
  }

  /** The failure of an insert that has lost the race for its token after its first commit. */
  public static final class HalfStored extends EngineException {
    private static final long serialVersionUID = 1;

    private HalfStored() {
      super(
          ErrorCode.DUPLICATE_DATA_PART,
          "another insert with the same token and other rows has run meanwhile, so the table has"
              + " stored only some partitions of this one. Look for the missing rows, and insert"
              + " them with another token");
    }
  }

  /** As {@link #earlier}, but it finds nothing if one of the ids has outlived its part. */
  public EarlierAttempts earlierIfIntact(Tenure tenure, List<PartIds> parts) {
    EarlierAttempts found = earlier(tenure, parts);
    return DroppedIds.readLive(tenure, paths(parts, Optional.empty())).values().stream()
            .anyMatch(DedupIds::isOfPartlyLost)
        ? EarlierAttempts.UNKNOWN
        : found;
  }

  private List<String> paths(List<PartIds> parts, Optional<String> ofFiles) {
    return parts.stream().flatMap(part -> of(part, ofFiles).all().stream()).distinct().toList();
  }

  private Map<String, String> read(
      Tenure tenure, List<PartIds> parts, Optional<String> ofFiles, Map<String, String> staged) {
    Map<String, String> known = new HashMap<>(staged);
    DroppedIds.readLive(tenure, paths(parts, ofFiles))
        .forEach((path, node) -> known.put(path, node.text()));
    return known;
  }

  /** A former id has no note, so it may be of the same block. */
  private static boolean conflicts(PartIds part, Map<String, String> known) {
    Optional<BlockNote> ofToken =
        Optional.of(part.former())
            .filter(id -> id.separate().isPresent() && part.note().isPresent())
            .map(id -> known.get(DedupIds.unified(id.unified())))
            .flatMap(BlockNote::in);
    if (ofToken.isPresent()) {
      // A statement that skips the checks of its blocks cannot read the note of an insert.
      return (part.insert().isPresent() || ofToken.get().whole()) && conflicts(part, ofToken);
    }

    return part.all().stream()
        .filter(id -> !id.equals(part.former()))
        .flatMap(id -> id.byRows().stream())
        .map(id -> known.get(DedupIds.unified(id)))
        .anyMatch(text -> text != null && conflicts(part, BlockNote.in(text)));
  }

  private static boolean conflicts(PartIds part, Optional<BlockNote> stored) {
    return BlockNote.conflict(part.note(), stored)
        && !stored.flatMap(note -> part.insert().filter(own -> own.matches(note))).isPresent();
  }

  /** What the znodes of a part say about its insert, or about a block that a view needs whole. */
  public Optional<BlockNote> note(PartIds part) {
    Optional<BlockNote> ofInsert = part.insert().map(InsertNote::stored);
    if (!byIdentity) {
      return ofInsert.filter(any -> upgraded);
    }
    if (!part.isOfWholeBlock()) {
      return ofInsert.or(part::note);
    }
    // Release 1.0.0 would refuse the retry. So would we, if it may have other numbers of rows.
    return countsRows && ofInsert.isPresent()
        ? part.note().map(BlockNote::countingRows)
        : part.note();
  }

  /** The znodes for the claims of rows in some partitions. */
  public ClaimZnodes claims(List<SplitClaim> claims, Collection<String> partitions) {
    ClaimZnodes znodes = new ClaimZnodes(replica, gathered);
    for (SplitClaim claim : claims) {
      for (String partition : partitions) {
        znodes.add(claim, partition);
        if (claim.rival().isPresent()) {
          PartIds.Id id = PartIds.Id.ofToken(partition, claim.rival().get(), 0);
          znodes.addRival(claim, id.separate().orElseThrow(), id.unified());
        }
      }
    }
    return znodes;
  }

  /** The znodes for all claims of an insert, whose parts have these partitions. */
  public ClaimZnodes claims(TableInsert.Blocks blocks, List<String> partitions) {
    ClaimZnodes znodes = claims(blocks.claims(), new LinkedHashSet<>(partitions));
    if (checksSizes() && !replica.loader()) {
      blocks
          .sizes()
          .filter(SplitClaim::binds)
          .ifPresent(claim -> addSizes(znodes, claim, blocks, partitions));
    }
    for (int i = 0; !znodes.isEmpty() && i < blocks.parts().size(); i++) {
      PartIds part = blocks.parts().get(i);
      if (part.moving().isEmpty()) {
        znodes.addIds(partitions.get(i), of(part, Optional.empty()));
      } else {
        addMoving(znodes, blocks.claims(), partitions.get(i));
      }
    }
    return znodes;
  }

  /** Adds the claims of rows for a part whose ids a later insert meets in any partition. */
  public void addMoving(ClaimZnodes znodes, List<SplitClaim> claims, String partition) {
    claims.stream()
        .filter(claim -> byIdentity && claim.binds())
        .flatMap(claim -> claim.inPartition(DedupIds.ANY_PARTITION).stream())
        .forEach(claim -> znodes.add(claim, partition));
  }

  private static void addSizes(
      ClaimZnodes znodes, SplitClaim claim, TableInsert.Blocks blocks, List<String> partitions) {
    Map<String, List<Integer>> places = new LinkedHashMap<>();
    for (int i = 0; i < partitions.size(); i++) {
      String partition =
          blocks.parts().get(i).moving().isEmpty() ? partitions.get(i) : DedupIds.ANY_PARTITION;
      places.computeIfAbsent(partition, any -> new ArrayList<>()).add(i);
    }
    places.forEach(
        (partition, own) ->
            znodes.addSizes(
                claim,
                ClaimZnodes.sizesId(partition, claim),
                partitions.get(own.get(0)),
                InsertIds.first(partition, blocks.token().orElseThrow()).unified(),
                own.stream()
                    .filter(i -> blocks.blocks().get(i).number() > 0)
                    .map(i -> blocks.parts().get(i).written().get(0).unified())
                    .toList()));
  }
}
