package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.error.ErrorCode;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.hunt.Ledger.Deed;
import io.coppice.simulation.hunt.Ledger.Kind;
import io.coppice.simulation.hunt.Ledger.Row;
import io.coppice.simulation.hunt.Plot.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The statements of a story. Each that changes rows is entered in the ledger. */
final class Clients {
  private static final int MAX_TRIES = 3;

  private final Cast cast;
  private final Plot plot;
  private final Ledger ledger;
  private final SplittableRandom random;
  private final List<Batch> batches = new ArrayList<>();
  private final Set<Row> withQuorum = new LinkedHashSet<>();

  private Optional<SimReplica> writer = Optional.empty();

  /** Whether inserts ask for both kinds of ids. */
  private final boolean doubleIds;

  /** At most one row for each partition, so that a row is what is deduplicated. */
  private record Batch(List<Row> rows, String token) {}

  Clients(Cast cast) {
    this.cast = cast;
    plot = cast.plot;
    ledger = cast.ledger;
    random = cast.random;
    doubleIds = random.nextBoolean();
  }

  /** Sends a batch that is new, old or half of each, and again when that fails. */
  void insert() {
    Batch batch =
        batches.isEmpty() || random.nextInt(4) > 0
            ? newBatch()
            : cast.pick(batches.get(batches.size() - 1), Plot.pick(random, batches));
    int quorum =
        plot.has(Feature.QUORUMS) && plot.replicas() > 1 ? cast.pick(0, 2, 2, plot.replicas()) : 0;
    for (int tries = 1; !send(batch, quorum) && tries < MAX_TRIES; tries++) {
      cast.pause(1);
    }
  }

  /** Sends once more what a mishap or a drop may have taken: it must be there afterwards. */
  void sendAgain() {
    for (Batch batch : batches) {
      if (!batch.rows().stream().allMatch(row -> ledger.acknowledged(row) && ledger.untouched(row))
          && random.nextInt(3) == 0) {
        send(batch, 0);
      }
    }
  }

  private Batch newBatch() {
    // Without a token rows are known by their files, which depend on columns and settings.
    boolean token =
        plot.has(Feature.TOKENS) || plot.has(Feature.ALTERS) || plot.has(Feature.ODD_REPLICA);
    Map<Integer, Row> rows = new TreeMap<>();
    if (!token && !batches.isEmpty() && random.nextInt(3) == 0) {
      Row old = Plot.pick(random, Plot.pick(random, batches).rows());
      rows.put(old.partition(), old);
    }
    for (int i = cast.pick(1, 1, 2); i > 0; i--) {
      rows.computeIfAbsent(random.nextInt(plot.partitions()), ledger::newRow);
    }
    Batch batch = new Batch(List.copyOf(rows.values()), token ? "b" + batches.size() : "");
    batches.add(batch);
    ledger.newInsert(batch.rows());
    return batch;
  }

  private boolean send(Batch batch, int quorum) {
    String settings = "insert_deduplication_token = '" + batch.token() + "'";
    if (doubleIds) {
      settings += ", insert_deduplication_version = 'compatible_double_hashes'";
    }
    if (quorum > 0) {
      settings +=
          ", insert_quorum = "
              + (quorum == 2 ? cast.pick("2", "'auto'") : "" + quorum)
              + ", insert_quorum_timeout = 3000, insert_quorum_parallel = "
              + cast.pick(0, 1);
    }
    boolean acknowledged =
        carryOut(
            ledger.begin(Kind.SEND, batch.rows()::contains),
            writer(),
            "INSERT INTO t SETTINGS "
                + settings
                + " VALUES "
                + batch.rows().stream().map(Row::values).collect(Collectors.joining(", ")));
    if (acknowledged && quorum > 0) {
      batch.rows().stream().filter(ledger::sentOnce).forEach(withQuorum::add);
    }
    return acknowledged;
  }

  /** Mostly the one of the last insert, so that it gets to reserve block numbers. */
  private SimReplica writer() {
    writer =
        writer.filter(last -> last.up() && random.nextInt(3) > 0).or(() -> Optional.of(cast.any()));
    return writer.orElseThrow();
  }

  private boolean carryOut(Deed deed, SimReplica replica, String statement, ErrorCode... refusals) {
    boolean acknowledged = cast.attempt(replica, statement, refusals).isPresent();
    deed.end(acknowledged);
    return acknowledged;
  }

  /** One of the other statements that the plot has. */
  void other() {
    List<Consumer<SimReplica>> choices =
        new ArrayList<>(List.of(this::optimize, this::read, this::partition, this::partition));
    if (plot.has(Feature.MUTATIONS)) {
      choices.addAll(Collections.nCopies(3, this::mutate));
    }
    if (plot.has(Feature.ALTERS) && plot.tables().size() == 1) {
      choices.addAll(Collections.nCopies(3, this::alter));
    }
    if (plot.has(Feature.PROJECTIONS) && plot.tables().size() == 1) {
      choices.addAll(Collections.nCopies(3, replica -> Projections.change(cast, replica)));
    }
    Plot.pick(random, choices).accept(cast.any());
  }

  private String waiting() {
    return " SETTINGS alter_sync = " + cast.pick(0, 0, 1, 2);
  }

  private void optimize(SimReplica replica) {
    cast.attempt(
        replica,
        "OPTIMIZE TABLE "
            + Plot.pick(random, plot.tables())
            + cast.pick("", "", " FINAL")
            + waiting());
  }

  /**
   * A sequential read has all that had its quorum; one after SYNC REPLICA all that was
   * acknowledged.
   */
  private void read(SimReplica replica) {
    boolean sequential = plot.has(Feature.QUORUMS);
    List<Row> due =
        sequential
            ? List.copyOf(withQuorum)
            : batches.stream()
                .flatMap(batch -> batch.rows().stream())
                .filter(ledger::acknowledged)
                .toList();
    if (sequential
        || cast.attempt(replica, "SYSTEM SYNC REPLICA t" + cast.pick("", " LIGHTWEIGHT"))
            .isPresent()) {
      cast.attempt(
              replica,
              "SELECT * FROM t SETTINGS select_sequential_consistency = " + (sequential ? 1 : 0),
              ErrorCode.REPLICA_IS_NOT_IN_QUORUM, /* renamed while it asked the coordinator */
              ErrorCode.THERE_IS_NO_COLUMN)
          .map(ledger::checkRead)
          .ifPresent(
              read ->
                  due.forEach(
                      row ->
                          Check.invariant(
                              read.contains(row) || !ledger.untouched(row),
                              "stale read: %s lacks %s",
                              replica,
                              row)));
    }
  }

  private void mutate(SimReplica replica) {
    String waiting = " SETTINGS mutations_sync = " + cast.pick(0, 0, 1, 2);
    int rest = random.nextInt(3);
    switch (random.nextInt(8)) {
      case 0 -> {
        Deed kill = ledger.begin(Kind.KILL, row -> true);
        carryOut(kill, replica, "KILL MUTATION WHERE table = 't'");
      }
      case 1, 2 ->
          carryOut(
              ledger.begin(Kind.DELETE, row -> row.id() % 3 == rest),
              replica,
              "ALTER TABLE t DELETE WHERE id % 3 = " + rest + waiting);
      default -> {
        long step = 1L << 2 * ledger.count(Kind.UPDATE);
        carryOut(
            ledger.begin(Kind.UPDATE, row -> true),
            replica,
            "ALTER TABLE t UPDATE v = v + " + step + " WHERE 1" + waiting);
      }
    }
  }

  private void alter(SimReplica replica) {
    String command =
        cast.pick(
            "ADD COLUMN IF NOT EXISTS m Int32 MATERIALIZED id",
            "DROP COLUMN IF EXISTS m",
            "MODIFY COLUMN v Int64",
            "MODIFY COLUMN IF EXISTS w String",
            "RENAME COLUMN IF EXISTS w TO x",
            "RENAME COLUMN IF EXISTS x TO w");
    cast.attempt(
        replica,
        "ALTER TABLE t " + command + waiting(),
        ErrorCode.SUPPORT_IS_DISABLED,
        ErrorCode.BAD_ARGUMENTS);
  }

  private void partition(SimReplica replica) {
    int partition = random.nextInt(plot.partitions());
    Predicate<Row> inside = row -> row.partition() == partition;
    switch (plot.theme()) {
      case NOTHING, DAMAGE -> optimize(replica);
      case DROPS -> drop(replica, partition, inside);
      case MOVES ->
          carryOut(
              ledger.begin(Kind.MOVE, inside),
              replica,
              "ALTER TABLE t MOVE PARTITION " + partition + " TO TABLE u" + waiting());
      case REPLACES -> {
        Deed replace = ledger.begin(Kind.REPLACE, inside);
        replace.carries(sureOn(replica, partition));
        carryOut(
            replace,
            replica,
            "ALTER TABLE u REPLACE PARTITION " + partition + " FROM t" + waiting(),
            ErrorCode.BAD_ARGUMENTS);
      }
      case REATTACH -> reattach(replica, partition, inside);
    }
  }

  private List<Row> sureOn(SimReplica replica, int partition) {
    return cast.read(replica, "p = " + partition).stream()
        .filter(ledger::acknowledged)
        .filter(ledger::sentOnce)
        .toList();
  }

  private void drop(SimReplica replica, int partition, Predicate<Row> inside) {
    switch (random.nextInt(5)) {
      case 0 -> carryOut(ledger.begin(Kind.DROP, row -> true), replica, "TRUNCATE TABLE t");
      case 1, 2 ->
          cast.anyPart(replica)
              .ifPresent(
                  part ->
                      carryOut(
                          ledger.begin(
                              Kind.DROP, cast.read(replica, "_part = '" + part + "'")::contains),
                          replica,
                          "ALTER TABLE t DROP PART '" + part + "'" + waiting(),
                          ErrorCode.NO_SUCH_DATA_PART,
                          ErrorCode.PART_IS_TEMPORARILY_LOCKED));
      default ->
          carryOut(
              ledger.begin(Kind.DROP, inside),
              replica,
              "ALTER TABLE t "
                  + cast.pick("DROP", "DETACH")
                  + " PARTITION "
                  + partition
                  + waiting());
    }
  }

  /** Once in a story: what is left in detached/ of one time would come back with the next. */
  private void reattach(SimReplica replica, int partition, Predicate<Row> inside) {
    if (ledger.count(Kind.DROP) > 0 || plot.has(Feature.ALTERS)) {
      optimize(replica);
      return;
    }
    List<Row> there = sureOn(replica, partition);
    Deed detach = ledger.begin(Kind.DROP, inside);
    if (carryOut(detach, replica, "ALTER TABLE t DETACH PARTITION " + partition)) {
      cast.pause(1);
      // A replica that lacked parts at the DETACH refuses. One that was lost meanwhile has set its
      // parts aside under other names.
      if (carryOut(
              ledger.begin(Kind.ATTACH, inside),
              replica,
              "ALTER TABLE t ATTACH PARTITION " + partition,
              ErrorCode.NO_SUCH_DATA_PART)
          && cast.world.hits(Probe.REPLICA_MARKED_LOST) == 0) {
        detach.carries(there);
      }
    }
  }
}
