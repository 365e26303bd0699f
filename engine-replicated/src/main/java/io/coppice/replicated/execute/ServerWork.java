package io.coppice.replicated.execute;

import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Shard;
import io.coppice.replicated.replica.Tenure;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Says which merges and mutations are left to ClickHouse servers. The first result that is
 * committed replaces that of every other replica, so it must not lack anything that a server would
 * write. Thread-safe.
 */
public final class ServerWork {
  /** How long a merge waits for a server whose merges have not been seen yet. */
  private static final Duration HEAD_START = Duration.ofSeconds(10);

  private final Tenure tenure;
  private final Replica replica;
  private final Shard shard;

  ServerWork(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.shard = replica.shard();
  }

  /** Whether a server exists, and a part has files that only a server can write again. */
  public static boolean needsServer(Replica replica, LoadedPart part) {
    return replica.shard().hasServers()
        && (Shard.hasStatistics(part)
            || part.checksums()
                .filter(
                    sums -> sums.files().keySet().stream().anyMatch(file -> file.endsWith(".proj")))
                .isPresent());
  }

  /** Why an entry, whose sources are here, is left to a server now. */
  Optional<String> against(QueueEntry entry, Duration age) {
    if (patched(entry)) {
      return Optional.of("patches are left to the replicas that write them");
    }
    if (!shard.hasServers() || !replica.local().profile().equals(Profile.MODERN)) {
      return Optional.empty();
    }
    CreateTable create = replica.local().create();
    if (!create.projections().isEmpty()
        || create.columns().stream().anyMatch(column -> !column.statistics().isEmpty())
        || entry.sources().stream()
            .flatMap(source -> replica.parts().covering(source).flatMap(Part::loaded).stream())
            .anyMatch(part -> needsServer(replica, part))) {
      return Optional.of("only a ClickHouse replica writes projections and statistics");
    }
    return unlikeServers(entry, age)
        .filter(why -> tenure.peers().stream().anyMatch(peer -> peer.server() && peer.serving()));
  }

  /**
   * Why the result would differ from a server's in ways that do not matter while none is active.
   */
  private Optional<String> unlikeServers(QueueEntry entry, Duration age) {
    if (replica.partForms().before(shard.newestShown())) {
      return Optional.of("a ClickHouse replica writes newer part forms");
    }
    if (!(entry.action() instanceof Action.MergeParts)
        || !replica.settings().automaticStatistics()) {
      return Optional.empty();
    }
    Optional<Boolean> statistics =
        shard
            .mergesAddStatistics()
            .or(() -> replica.statedForms().map(forms -> !forms.before(PartForms.V26_4)));
    if (statistics.orElse(false)) {
      return Optional.of("the merges of the ClickHouse replicas add statistics");
    }
    return Optional.of("a ClickHouse replica may add statistics")
        .filter(why -> statistics.isEmpty() && age.compareTo(HEAD_START) < 0);
  }

  /**
   * Whether a lightweight UPDATE of the partition has to be applied. A mutated part is newer than
   * its patch, which would be lost. Looks in the order in which an UPDATE moves: block number, log,
   * queue, part.
   */
  private boolean patched(QueueEntry entry) {
    PartName result = entry.produces().get(0);
    if (result.patch()
        || entry.action() instanceof Action.MergeParts merge && !merge.patches().isEmpty()) {
      return true;
    }
    if (entry.action() instanceof Action.MutatePart && shard.hasServers()) {
      if (BlockLocks.updating(tenure, result.partition(), result.mutation())) {
        return true;
      }
      tenure.log().pull();
    }
    Predicate<PartName> patch =
        name -> name.patchedPartition().equals(Optional.of(result.partition()));
    return !tenure.queue().open(other -> other.produces().stream().anyMatch(patch)).isEmpty()
        || replica.parts().active().stream().map(Part::name).anyMatch(patch);
  }
}
