package io.coppice.simulation.hunt;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.EarlierRelease;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.hunt.Plot.Feature;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** The replicas of a story, and how statements are put to them. */
final class Cast {
  private static final Duration CLIENT_PATIENCE = Duration.ofSeconds(20);

  /** What a client has to reckon with. Any other error is a finding. */
  private static final Set<ErrorCode> BEARABLE =
      EnumSet.of(
          ErrorCode.NETWORK_ERROR,
          ErrorCode.QUERY_WAS_CANCELLED,
          ErrorCode.KEEPER_EXCEPTION,
          ErrorCode.TABLE_IS_READ_ONLY,
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          ErrorCode.TOO_FEW_LIVE_REPLICAS,
          ErrorCode.UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE,
          ErrorCode.UNFINISHED,
          ErrorCode.TIMEOUT_EXCEEDED);

  final SimWorld world;
  final Plot plot;
  final SplittableRandom random;
  final Ledger ledger;
  final List<SimReplica> replicas = new ArrayList<>();
  private final Variant variant;
  private final Optional<SimBucket> bucket;

  Cast(SimWorld world, Plot plot, Variant variant) {
    this.world = world;
    this.plot = plot;
    this.variant = variant;
    random = world.random().split();
    bucket = plot.has(Feature.SHARED) ? Optional.of(new SimBucket(world)) : Optional.empty();
    ledger = new Ledger(world.time());
    for (int i = 0; i < plot.replicas(); i++) {
      SimReplica replica =
          i == 0 && plot.has(Feature.SERVER)
              ? world.addServer(
                  "r0", pick("24.8", "25.8", "25.11", "26.3"), ZoneOffset.ofHours(pick(-8, 0, 9)))
              : machine("r" + i);
      String settings = settings(i);
      for (String table : plot.tables()) {
        replica.sql(
            "CREATE TABLE "
                + table
                + " (p Int32, id Int32, v Int32, w Int32"
                + (plot.has(Feature.PROJECTIONS) ? Projections.ELEMENTS : "")
                + ") ENGINE = ReplicatedMergeTree('/"
                + table
                + "', '{replica}') PARTITION BY p ORDER BY id SETTINGS "
                + settings);
      }
      replicas.add(replica);
    }
  }

  SimReplica machine(String name) {
    return world.add(
        name,
        config ->
            variant.configure(
                bucket
                    .map(one -> one.configure(name, config, (SimDisk) config.disk()))
                    .orElse(config)),
        name.equals("r1") && plot.has(Feature.EARLIER_RELEASE)
            ? session -> variant.sessions().apply(new EarlierRelease(session))
            : variant.sessions());
  }

  private String settings(int replica) {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "old_parts_lifetime = " + pick(0, 2, 20), "cleanup_delay_period = " + pick(2, 10)));
    settings.add("replicated_reserve_block_number_after = " + pick(0, 1, 1, 1));
    if (plot.has(Feature.PROJECTIONS)) {
      settings.add("index_granularity = 2");
    }
    if (plot.has(Feature.SHARED)) {
      settings.add("disk = 's3', shared_storage = 1, shared_storage_sweep_period = 3");
    }
    if (plot.has(Feature.SHORT_LOG)) {
      settings.add(
          "min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2, finished_mutations_to_keep = 1");
    }
    if (plot.has(Feature.UPGRADE)) {
      // 18.16 knows no other granularity; the table is from its days.
      settings.add(
          "index_granularity_bytes = 0, replicated_format_version = "
              + (replica == 0 ? 4 : pick(4, 4, 5, 6, 7, 8)));
    }
    if (plot.has(Feature.ODD_REPLICA) && replica == 1) {
      settings.add(
          pick(
              "min_bytes_for_wide_part = 0",
              "serialization_info_version = 'basic'",
              "always_fetch_merged_part = 1",
              "execute_merges_on_single_replica_time_threshold = 3",
              "prefer_fetch_merged_part_time_threshold = 0, prefer_fetch_merged_part_size_threshold = 0"));
    }
    return String.join(", ", settings);
  }

  @SafeVarargs
  final <T> T pick(T... among) {
    return among[random.nextInt(among.length)];
  }

  /** Any replica, but mostly one that is up. */
  SimReplica any() {
    SimReplica first = Plot.pick(random, replicas);
    return first.up() ? first : Plot.pick(random, replicas);
  }

  /** Waits for up to so many times the plot's pace. */
  void pause(int paces) {
    world.run(Duration.ofNanos(1 + random.nextLong(paces * plot.pace().toNanos())));
  }

  /**
   * The rows of a statement; empty if it failed in a way that any may, or with one of these codes.
   */
  Optional<List<String>> attempt(SimReplica replica, String statement, ErrorCode... refusals) {
    try {
      return Optional.of(replica.sql(CLIENT_PATIENCE, statement));
    } catch (EngineException e) {
      boolean damage =
          plot.theme() == Plot.Theme.DAMAGE && e.code().kind() == ErrorCode.Kind.CORRUPTION;
      boolean full =
          plot.has(Feature.FULL_DISK)
              && (e.code() == ErrorCode.NOT_ENOUGH_SPACE
                  || e.getMessage().contains("No space left"));
      // Parts do not leave the table while a mutation has yet to change them.
      boolean unmutated =
          plot.has(Feature.MUTATIONS)
              && e.code() == ErrorCode.BAD_ARGUMENTS
              && e.getMessage().contains("has not yet changed rows");
      if (damage
          || full
          || unmutated
          || BEARABLE.contains(e.code())
          || List.of(refusals).contains(e.code())) {
        return Optional.empty();
      }
      throw new AssertionError(
          "unexpected " + e.code() + " of " + statement + " on " + replica + ": " + e.getMessage(),
          e);
    }
  }

  /** Rows of t that a replica has now; none if it does not answer. */
  List<Ledger.Row> read(SimReplica replica, String where) {
    return ledger.checkRead(attempt(replica, "SELECT * FROM t WHERE " + where).orElse(List.of()));
  }

  /** The name of some part of t. */
  Optional<String> anyPart(SimReplica replica) {
    List<String> parts = replica.up() ? replica.parts("t") : List.of();
    return parts.isEmpty() ? Optional.empty() : Optional.of(Plot.pick(random, parts));
  }
}
