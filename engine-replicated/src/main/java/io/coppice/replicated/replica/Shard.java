package io.coppice.replicated.replica;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Turn;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.format.PackedFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;

/**
 * What a replica knows about the other replicas without asking: which are ClickHouse servers, and
 * what their parts have shown of their releases. It is kept in memory only, so each process begins
 * by assuming the oldest release. Thread-safe.
 */
public final class Shard {
  /** The default deduplication window. */
  private static final int MAX_LISTED_IDS = 10_000;

  private final EntryTimes times = new EntryTimes(this);

  private final CatalogMark catalog = new CatalogMark();
  private final QueuedRows queuedRows = new QueuedRows();
  private final LostPartCount lostParts = new LostPartCount();
  private final RestoresZnode restores = new RestoresZnode();

  /** The newest forms among the parts that each server was seen to have. */
  private final Map<String, PartForms> shown = new ConcurrentHashMap<>();

  private final Set<String> numberedPartitions = new ConcurrentSkipListSet<>();
  private volatile Optional<Map<String, Peer>> peers = Optional.empty();
  private volatile Optional<String> leader = Optional.empty();
  private volatile Optional<Boolean> statistics = Optional.empty();
  private volatile boolean allCurrent;
  private volatile boolean allReadPartitionIds;
  private volatile boolean oldIds = true;
  private volatile boolean onlyIdsOfCopies;
  private volatile String schemaId = "";

  /**
   * Tells the table's versions of its schema from those of a new or restored table at its path.
   * Empty until the schema has been read.
   */
  public String schemaId() {
    return schemaId;
  }

  /** Notes the table's znode {@code metadata}. */
  public void noteSchema(Znode metadata) {
    schemaId = metadata.createdZxid() + "." + metadata.createdMillis();
  }

  /**
   * Reads the replicas now, and again whenever one joins, leaves, starts or stops, or a part is
   * lost.
   */
  public void follow(Tenure tenure) {
    new Following(tenure).read();
    catalog.follow(tenure);
    queuedRows.follow(tenure);
  }

  private final class Following {
    private final Tenure tenure;
    private final Turn turn;
    private final Runnable watch;

    Following(Tenure tenure) {
      this.tenure = tenure;
      this.turn = new Turn(tenure.replica().services().scheduler(), "read the replicas");
      this.watch = tenure.duty("read the replicas", Scheduler.Lane.COORDINATION, this::read)::wake;
    }

    void read() {
      turn.take(
          () -> {
            TablePaths paths = tenure.paths();
            List<String> names =
                tenure.require(Read.children(paths.replicas()).watched(watch)).children();
            List<Read> reads = new ArrayList<>(LostPartCount.reads(paths));
            reads.set(0, reads.get(0).watched(watch));
            for (String name : names) {
              reads.add(Read.data(paths.replica(name).host()).watched(watch));
              reads.add(Read.data(paths.replica(name).active()).watched(watch));
            }
            // No watch stays on a znode that is not there yet, so its parent is watched too.
            reads.add(Read.children(paths.root()).watched(watch));
            reads.add(Read.children(paths.leaderElection()).watched(watch));
            reads.add(RestoresZnode.read(paths).watched(watch));
            List<Optional<Znode>> nodes = tenure.session().read(reads);
            lostParts.update(nodes);
            restores.update(tenure, nodes.get(nodes.size() - 1));
            Map<String, Peer> now = new TreeMap<>();
            Peer.of(tenure.session(), paths, names).forEach(peer -> now.put(peer.name(), peer));
            List<String> candidates = Znodes.names(nodes.get(nodes.size() - 2));
            leader =
                candidates.stream()
                    .findFirst()
                    .filter(first -> !candidates.contains(TablePaths.EVERYBODY_LEADS))
                    .flatMap(first -> tenure.session().get(paths.leaderElection() + "/" + first))
                    .map(Znode::text);
            lookForOldIds(tenure);
            allCurrent =
                now.values().stream().allMatch(peer -> peer.mark().isPresent() && !peer.classic());
            allReadPartitionIds =
                now.values().stream()
                    .allMatch(peer -> peer.mark().filter(ReplicaMark::partitionIds).isPresent());
            peers = Optional.of(now);
            shown.keySet().retainAll(servers());
            return now;
          });
      tenure.changed();
    }
  }

  /** What this replica tells the others of its catalog. */
  public CatalogMark catalog() {
    return catalog;
  }

  /** What this replica tells the others of its asynchronous inserts. */
  public QueuedRows queuedRows() {
    return queuedRows;
  }

  /** The parts that no replica had. */
  public LostPartCount lostParts() {
    return lostParts;
  }

  /** The RESTORE statements that have not finished with the table. */
  public RestoresZnode restores() {
    return restores;
  }

  /** The partitions in which the replica's last session has asked for a block number. */
  Set<String> numberedPartitions() {
    return numberedPartitions;
  }

  boolean allCurrent() {
    return allCurrent;
  }

  /** Whether all replicas look for the deduplication ids by partition, as ba281d02 does not. */
  public boolean allReadPartitionIds() {
    return allReadPartitionIds;
  }

  /** Whether all replicas know an insert by its identity. A loader has ids of its own. */
  public boolean allKnowIdentities() {
    return allHave(ReplicaMark::identities);
  }

  /** Whether all replicas run release 1.1.0 or later. Its mark is the first with stored sets. */
  public boolean allCountRowsOfWholeBlocks() {
    return allHave(ReplicaMark::storedSets);
  }

  private boolean allHave(Predicate<ReplicaMark> feature) {
    return known()
        && peers.orElseThrow().values().stream()
            .allMatch(peer -> peer.mark().filter(feature.or(ReplicaMark::loader)).isPresent());
  }

  /** Whether a replica has a release that knows only the former ids, and feeds views by them. */
  public boolean hasReleaseWithoutIdentities() {
    return peers.orElse(Map.of()).values().stream()
        .flatMap(peer -> peer.mark().stream())
        .anyMatch(mark -> !mark.identities() && !mark.loader());
  }

  /** Finds out whether the table has deduplication ids of the old scheme. 1 RTT if it has none. */
  public void lookForOldIds(Tenure tenure) {
    int count = tenure.session().get(tenure.paths().blocks()).map(Znode::childCount).orElse(0);
    onlyIdsOfCopies =
        count > 0
            && count <= MAX_LISTED_IDS
            && Znodes.names(
                    tenure.session().read(List.of(Read.children(tenure.paths().blocks()))).get(0))
                .stream()
                .allMatch(id -> id.contains(TablePaths.ID_OF_COPY));
    oldIds = count > 0;
  }

  /**
   * Whether it had any at the last cleanup, or when a replica last became active. No insert can
   * have the id of a copied part. Those count only beside release 1.0.0, which must feed views
   * alike.
   */
  public boolean hasOldIds() {
    return oldIds && !(onlyIdsOfCopies && allCountRowsOfWholeBlocks());
  }

  /** Whether the replicas have been read at least once. */
  public boolean known() {
    return peers.isPresent();
  }

  /** A replica as it was when it last became active. */
  public Optional<Peer> peer(String name) {
    return peers.map(all -> all.get(name));
  }

  /** Whether each replica was active when it was read last. */
  public SortedMap<String, Boolean> activity() {
    SortedMap<String, Boolean> active = new TreeMap<>();
    peers.orElse(Map.of()).forEach((name, peer) -> active.put(name, peer.active()));
    return active;
  }

  /** The names of the replicas that are ClickHouse servers, active or not. */
  public List<String> servers() {
    return peers.orElse(Map.of()).values().stream().filter(Peer::server).map(Peer::name).toList();
  }

  /** The one replica that plans merges; empty if any may. Good for reports, not for plans. */
  public Optional<String> leader() {
    return leader;
  }

  /** Whether a replica takes producers' inserts, and knows their marks by the views alone. */
  public boolean hasProducersWithoutSources() {
    return peers.orElse(Map.of()).values().stream()
        .flatMap(peer -> peer.mark().stream())
        .anyMatch(mark -> !mark.knowsSources() && !mark.loader());
  }

  /** Whether a replica is a ClickHouse server. */
  public boolean hasServers() {
    return !servers().isEmpty();
  }

  /** The time zones of log entries. */
  EntryTimes times() {
    return times;
  }

  /** The newest forms that all replicas are known to read. */
  public PartForms readable() {
    return !known()
        ? PartForms.V24_8
        : servers().stream()
            .map(name -> shown.getOrDefault(name, PartForms.V24_8))
            .min(Comparator.naturalOrder())
            .orElse(PartForms.NEWEST);
  }

  /** The newest forms that any server has shown. */
  public PartForms newestShown() {
    return shown.values().stream().max(Comparator.naturalOrder()).orElse(PartForms.V24_8);
  }

  /** Whether the servers' merges add statistics; empty until one of their results has shown it. */
  public Optional<Boolean> mergesAddStatistics() {
    return statistics;
  }

  /** Whether a part has files of statistics. */
  public static boolean hasStatistics(LoadedPart part) {
    return part.files().keySet().stream()
        .anyMatch(
            file ->
                file.equals(PackedFile.STATISTICS)
                    || file.endsWith(".stats")
                    || file.endsWith(".stat"));
  }

  /**
   * Learns from a part that was fetched: a server that has it can read its forms.
   *
   * @param merged whether it was fetched as the result of a merge
   */
  public void learn(Tenure tenure, PartName name, LoadedPart part, boolean merged) {
    if (!hasServers() || part.rowCount() == 0) {
      return;
    }
    if (hasStatistics(part) || merged && statistics.isEmpty()) {
      statistics = Optional.of(hasStatistics(part));
    }
    PartForms forms = PartForms.of(part);
    for (String server : servers()) {
      if (shown.getOrDefault(server, PartForms.V24_8).before(forms)
          && tenure.session().get(tenure.paths().replica(server).part(name)).isPresent()) {
        shown.merge(server, forms, (one, other) -> one.before(other) ? other : one);
      }
    }
  }
}
