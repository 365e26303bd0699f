package io.coppice.replicated.health;

import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.replica.CoordinatorClock;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Deletes the deduplication ids of one directory that have left the window. It lists the directory
 * again only when all ids of the last listing are gone, because all others are newer. So the work
 * is in proportion to the ids that are removed. Confined to the duty of the cleanup.
 */
final class IdWindow {
  /**
   * The ids of one kind that are kept beside ClickHouse servers, whose windows no znode tells. The
   * servers delete ids themselves; this limit is for those that they do not know, or while they are
   * away.
   */
  private static final long IDS_BESIDE_SERVERS = 100_000;

  /** A block with a random sharding key has so many for its first partition. */
  private static final int CLAIMS_PER_ID = 6;

  private final Tenure tenure;
  private final CoordinatorClock clock;
  private final String path;
  private final boolean gathered;
  private final boolean claims;

  /** The last listing, oldest first. Others may have deleted any of them. */
  private final Deque<Id> listed = new ArrayDeque<>();

  private record Id(String name, long zxid, long millis) {}

  IdWindow(Tenure tenure, String directory, CoordinatorClock clock) {
    this.clock = clock;
    this.tenure = tenure;
    this.claims = directory.equals(TablePaths.CLAIMS);
    this.path = tenure.paths().of(directory);
    this.gathered = directory.equals("async_blocks");
  }

  String path() {
    return path;
  }

  /**
   * Deletes what is beyond the window.
   *
   * @param count of the directory's ids
   * @return the time until more can go; empty if only new ids can bring that about
   */
  Optional<Duration> trim(int count, boolean hasServers) {
    boolean besideServers = hasServers && !claims;
    ReplicaSettings settings = tenure.replica().settings();
    long window =
        Math.max(
            besideServers ? IDS_BESIDE_SERVERS : 0,
            limit(
                    settings.number(ReplicaSettings.DEDUP_WINDOW),
                    settings.number(ReplicaSettings.ASYNC_DEDUP_WINDOW))
                * (claims ? CLAIMS_PER_ID : 1));
    if (count == 0 || (besideServers && count - window <= window / 10)) {
      return Optional.empty();
    }
    long ageMillis =
        limit(
            settings.time(ReplicaSettings.DEDUP_SECONDS).toMillis(),
            settings.time(ReplicaSettings.ASYNC_DEDUP_SECONDS).toMillis());
    Predicate<Id> expired =
        id -> !besideServers && clock.untilOlder(id.millis(), ageMillis).isZero();
    BooleanSupplier deleted =
        () ->
            listed.isEmpty()
                || (count <= window && !expired.test(listed.getFirst()))
                || deleteListed(window, expired);
    boolean done = deleted.getAsBoolean();
    if (listed.isEmpty()) {
      list();
      done = deleted.getAsBoolean();
    }
    return done
        ? listed.stream()
            .findFirst()
            .filter(any -> !besideServers)
            .map(id -> clock.untilOlder(id.millis(), ageMillis))
        : Optional.of(Duration.ZERO);
  }

  private void list() {
    Map<String, Znode> ids = Znodes.data(tenure.session(), path);
    ids.values().forEach(clock::see);
    ids.entrySet().stream()
        .map(id -> new Id(id.getKey(), id.getValue().createdZxid(), id.getValue().createdMillis()))
        .sorted(Comparator.comparingLong(Id::zxid))
        .forEach(listed::add);
  }

  /** A claim guards ids of both windows. */
  private long limit(long usual, long ofGathered) {
    return claims ? Math.max(usual, ofGathered) : gathered ? ofGathered : usual;
  }

  private int count() {
    return tenure.session().get(path).map(Znode::childCount).orElse(0);
  }

  /** False if another replica has come between. */
  private boolean deleteListed(long window, Predicate<Id> expired) {
    TablePaths paths = tenure.paths();
    // Before the count: who deletes ids meanwhile makes these deletions fail.
    int version = tenure.require(Read.data(paths.blocks())).version();
    long excess = count() - window;
    while (!listed.isEmpty()) {
      List<Id> old = new ArrayList<>();
      for (Id id : listed) {
        if (old.size() >= excess && !expired.test(id)) {
          break;
        }
        old.add(id);
      }
      if (old.isEmpty()) {
        return true;
      }
      Map<String, Znode> there =
          Znodes.data(tenure.session(), path, old.stream().map(Id::name).toList());
      List<Op> deletions =
          old.stream()
              .filter(id -> there.containsKey(id.name()))
              .filter(id -> there.get(id.name()).createdZxid() == id.zxid())
              .map(id -> Op.delete(path + "/" + id.name()))
              .toList();
      for (List<Op> piece : tenure.pieces(deletions)) {
        if (tenure.multi(DedupIds.guarded(paths, piece, version++)) instanceof Refused) {
          return false;
        }
      }
      old.forEach(id -> listed.removeFirst());
      excess -= deletions.size();
    }
    return true;
  }
}
