package io.coppice.replicated.insert;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The {@link SplitClaim}s of one insert, which it takes before it commits a part. Their znodes are
 * named and filled like {@link DedupIds}, so DROP PARTITION and the window remove them too. Each
 * names block 0 of a partition. Confined to one thread, used once.
 */
public final class ClaimZnodes {
  private static final String BLOCKS = "blocks";
  private static final String SIZES = "_sizes-1-";
  private static final String SEVERAL = SIZES + "several-";

  /** Of one transaction. */
  private static final int MAX_CLAIMS = 400;

  /** By their paths below the table's. */
  private final Map<String, Wanted> waiting = new LinkedHashMap<>();

  /** Those of the present transaction. */
  private final Map<String, Wanted> open = new LinkedHashMap<>();

  private final Map<String, SplitClaim> rivals = new LinkedHashMap<>();

  private final Set<String> expired = new LinkedHashSet<>();

  /** By the paths of their claims. */
  private final Map<String, BlockPaths> sized = new LinkedHashMap<>();

  /** By partition, the paths of the ids by which the last block is dropped there. */
  private final Map<String, List<String>> blockIds = new LinkedHashMap<>();

  private final Replica replica;
  private final boolean gathered;
  private boolean onlyChecks;

  /** Of {@code blocks}, before the expired claims were read. */
  private int blocksVersion;

  /** The ids that a token has in a partition for its first block, and for the others. */
  private record BlockPaths(String first, List<String> later) {}

  /**
   * @param sizes for a claim of rows, the path of the claim that it is derived from
   */
  private record Wanted(SplitClaim claim, String partition, Optional<String> sizes) {
    Wanted(SplitClaim claim, String partition) {
      this(claim, partition, Optional.empty());
    }

    String text() {
      return new PartName(partition, 0, 0, 0).text()
          + new BlockNote(claim.storedNote(), false).text();
    }
  }

  /**
   * @param gathered whether the insert also has ids in the window of asynchronous inserts
   */
  public ClaimZnodes(Replica replica, boolean gathered) {
    this.replica = replica;
    this.gathered = gathered;
  }

  /** Makes {@link #take} refuse what it would, and leave no claim. */
  public ClaimZnodes onlyChecking() {
    onlyChecks = true;
    return this;
  }

  /** Whether there is no claim to take. */
  public boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Adds a claim for rows of a partition. */
  public void add(SplitClaim claim, String partition) {
    addRowCount(
        claim,
        path(partition.equals("all") ? DedupIds.ANY_PARTITION : partition, claim),
        partition,
        partition);
    Wanted wanted = new Wanted(claim, partition);
    waiting.putIfAbsent(path(DedupIds.ANY_PARTITION, claim), wanted);
    // The first znode goes when its partition is dropped, and the other partitions keep their ids.
    if (claim.kind() != SplitClaim.Kind.SEED && !partition.equals("all")) {
      waiting.put(path(partition, claim), wanted);
    }
  }

  /** Names the next part's ids. A last block of another size is refused unless one exists. */
  public void addIds(String partition, DedupIds.Ids ids) {
    blockIds.put(partition, ids.all());
  }

  /** Comes before the claim of sizes, whose znode thus proves that the rows were accepted. */
  private void addRowCount(
      SplitClaim sizes, String sizesPath, String partitionOfIds, String partition) {
    sizes
        .inPartition(partitionOfIds)
        .ifPresent(
            claim ->
                waiting.put(
                    path(partitionOfIds, claim),
                    new Wanted(claim, partition, Optional.of(sizesPath))));
  }

  /**
   * Adds the sizes of a token's several blocks. This claim lies among the ids, where the commit of
   * a single block looks for it. Such a block leaves no claim, and is known by a first id without
   * later ones.
   *
   * @param id from {@link #sizesId}
   * @param first the id of the first block in the partition
   * @param later those of the other blocks
   */
  public void addSizes(
      SplitClaim claim, String id, String partition, String first, List<String> later) {
    String path = DedupIds.unified(id);
    String partitionOfIds = id.substring(0, id.indexOf(SIZES));
    addRowCount(claim, path, partitionOfIds, partition);
    waiting.put(
        DedupIds.unified(severalBlocksId(partitionOfIds, claim)),
        new Wanted(claim.inPartition(partitionOfIds).orElseThrow(), partition, Optional.of(path)));
    waiting.put(path, new Wanted(claim, partition));
    if (!later.isEmpty()) {
      sized.put(
          path,
          new BlockPaths(DedupIds.unified(first), later.stream().map(DedupIds::unified).toList()));
    }
  }

  /**
   * The name among the ids that marks a token of several blocks, whatever their rows. It refuses a
   * single block that finds no id, because the first block lacked the partition or was dropped.
   */
  public static String severalBlocksId(String partition, SplitClaim sizes) {
    return partition + SEVERAL + sizes.inPartition(partition).orElseThrow().id();
  }

  static boolean isOfSeveralBlocks(String id) {
    return id.contains(SEVERAL);
  }

  /** The name that a claim of sizes has among the ids. */
  public static String sizesId(String partition, SplitClaim claim) {
    return partition + SIZES + claim.id();
  }

  /** Whether an id or its path is a {@link #sizesId} or a {@link #severalBlocksId}. */
  static boolean isSizes(String id) {
    return id.contains(SIZES);
  }

  /**
   * Whether a claim for any partition may guard rows of this one. All but those among the ids have
   * a copy for each of their partitions.
   */
  static boolean mayGuard(String path, String partition, Set<String> allPaths) {
    return isSizes(path)
        || allPaths.contains(
            path.replace("/" + DedupIds.ANY_PARTITION + "_", "/" + partition + "_"));
  }

  private static String path(String partition, SplitClaim claim) {
    return TablePaths.CLAIMS + "/" + partition + "_" + claim.id();
  }

  /** Adds the ids of a claim's rival in the old and the new scheme. */
  public void addRival(SplitClaim claim, String separate, String unified) {
    rivals.put("blocks/" + separate, claim);
    if (!replica.settings().classic()) {
      rivals.put(DedupIds.unified(unified), claim);
    }
  }

  /**
   * Takes the claims of some inserts, or throws the refusal of one. 1 RTT, and 2 for known claims.
   */
  public static void take(Tenures tenures, ReplicatedInsert asked, List<ClaimZnodes> inserts) {
    while (inserts.stream().anyMatch(one -> !one.waiting.isEmpty())) {
      inserts.forEach(ClaimZnodes::openNext);
      takeOpen(tenures, asked, inserts);
    }
  }

  private void openNext() {
    for (String path : waiting.keySet().stream().limit(MAX_CLAIMS).toList()) {
      open.put(path, waiting.remove(path));
    }
  }

  private static void takeOpen(Tenures tenures, ReplicatedInsert asked, List<ClaimZnodes> inserts) {
    for (int attempt = 0; ; attempt++) {
      List<ClaimZnodes> left = inserts.stream().filter(one -> !one.open.isEmpty()).toList();
      if (left.isEmpty()) {
        return;
      }
      if (attempt == Znodes.MOST_ATTEMPTS) {
        throw Znodes.overtaken("reserve a deduplication token of " + tenures.replica());
      }
      try {
        tenures.during(tenure -> attempt(tenure, left));
      } catch (SessionLostException e) {
        if (!tenures.await(tenures.replica().progress(), asked.patience(), tenure -> true)) {
          throw e;
        }
      }
    }
  }

  private static Void attempt(Tenure tenure, List<ClaimZnodes> inserts) {
    TablePaths paths = tenure.paths();
    List<MultiResult> results =
        tenure.pipeline(inserts.stream().map(one -> one.transaction(paths)).toList());
    Set<String> sought = new LinkedHashSet<>();
    for (int i = 0; i < inserts.size(); i++) {
      ClaimZnodes insert = inserts.get(i);
      if (Znodes.answered(results.get(i)) instanceof MultiResult.Committed) {
        insert.sized.keySet().removeAll(insert.open.keySet());
        insert.open.clear();
      } else {
        sought.add(BLOCKS);
        sought.addAll(insert.open.keySet());
        sought.addAll(insert.sized.keySet());
        sought.addAll(insert.rivals.keySet());
        insert.open.values().forEach(wanted -> sought.addAll(insert.idsOf(wanted)));
        insert.open.values().forEach(wanted -> wanted.sizes().ifPresent(sought::add));
        for (BlockPaths blocks : insert.sized.values()) {
          sought.add(blocks.first());
          sought.addAll(blocks.later());
        }
      }
    }
    if (!sought.isEmpty()) {
      tenure.requireGoing();
      sought.add(TablePaths.CLAIMS);
      Map<String, Znode> found = DroppedIds.readLive(tenure, List.copyOf(sought));
      inserts.forEach(insert -> found.keySet().forEach(path -> insert.check(path, found)));
      inserts.forEach(insert -> insert.checkSingleBlock(found.keySet()));
      if (!found.containsKey(TablePaths.CLAIMS)) {
        tenure.multi(List.of(Op.create(paths.of(TablePaths.CLAIMS), "")));
      }
    }
    return null;
  }

  private List<Op> transaction(TablePaths paths) {
    List<Op> ops = new ArrayList<>();
    if (!expired.isEmpty()) {
      // Another insert may have replaced them by its own claims.
      ops.addAll(
          DedupIds.guarded(
              paths, expired.stream().map(paths::of).map(Op::delete).toList(), blocksVersion));
    }
    expired.clear();
    open.forEach(
        (path, wanted) ->
            ops.add(
                wanted.claim().isRemembered() && !onlyChecks
                    ? Op.create(paths.of(path), wanted.text())
                    : Op.checkAbsent(paths.of(path))));
    rivals.keySet().forEach(path -> ops.add(Op.checkAbsent(paths.of(path))));
    open.keySet().stream()
        .filter(sized::containsKey)
        .map(sized::get)
        .forEach(blocks -> ops.add(Op.checkAbsent(paths.of(blocks.first()))));
    return ops;
  }

  /** Refuses several blocks if a transaction has staged the id of only the first one. */
  public void checkStaged(Set<String> ids) {
    for (BlockPaths blocks : sized.values()) {
      if (ids.contains(blocks.first()) && blocks.later().stream().noneMatch(ids::contains)) {
        throw SplitClaim.Kind.SIZES.refusal();
      }
    }
  }

  private void checkSingleBlock(Set<String> found) {
    sized.keySet().removeAll(found);
    // Earlier releases store several blocks without a claim.
    sized.values().removeIf(blocks -> blocks.later().stream().anyMatch(found::contains));
    if (sized.values().stream().map(BlockPaths::first).anyMatch(found::contains)) {
      throw SplitClaim.Kind.SIZES.refusal();
    }
  }

  private List<String> idsOf(Wanted wanted) {
    return wanted.claim().kind() == SplitClaim.Kind.ROWS
        ? blockIds.getOrDefault(wanted.partition(), List.of())
        : List.of();
  }

  private void check(String path, Map<String, Znode> found) {
    Znode node = found.get(path);
    if (rivals.containsKey(path)) {
      throw rivals.get(path).refusal();
    }
    if (path.equals(BLOCKS)) {
      blocksVersion = node.version();
    } else if (open.containsKey(path) && !isSizes(path) && isExpired(open.get(path), node)) {
      expired.add(path);
    } else if (open.containsKey(path)) {
      SplitClaim claim = open.get(path).claim();
      long earlier = BlockNote.in(node.text()).orElseThrow(claim::refusal).block();
      List<String> ids = idsOf(open.get(path));
      boolean dropped = ids.stream().anyMatch(found::containsKey);
      if (claim.countsSingleBlock()
          ? !ids.isEmpty() && !dropped
          : claim.isShorterThan(earlier) || !wasAccepted(open.get(path), found)) {
        claim.check(earlier, dropped);
      }
      if (claim.continues(earlier) && !onlyChecks) {
        expired.add(path);
      } else {
        open.remove(path);
      }
    }
  }

  /** Whether the same blocks came before. A longer insert may have replaced their claim of rows. */
  private boolean wasAccepted(Wanted wanted, Map<String, Znode> found) {
    return wanted
        .sizes()
        .map(found::get)
        .filter(node -> !isExpired(wanted, node))
        .flatMap(node -> BlockNote.in(node.text()))
        .filter(note -> note.block() == wanted.claim().note())
        .isPresent();
  }

  /**
   * Claims stay for the longer of the two windows. The ids of a claim are younger than it is. But a
   * token is free for other rows as soon as its window ends.
   */
  private boolean isExpired(Wanted wanted, Znode claim) {
    int windows = wanted.claim().kind() == SplitClaim.Kind.ROWS ? 1 : 2;
    return !gathered
        && (replica.time().wallMillis() - claim.createdMillis()) / windows
            > replica.settings().time(ReplicaSettings.DEDUP_SECONDS).toMillis();
  }
}
