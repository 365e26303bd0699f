package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A client that inserts its numbers as rows, on any replica of its shard. A producer repeats some
 * rows, and resumes at the table's mark when it is told to. Any other client repeats an insert
 * until it is acknowledged.
 */
final class Writer {
  private static final Pattern UNKNOWN =
      Pattern.compile("which of the producer's rows table (\\S+) has");

  final int who;
  final String table;

  /** The producer's name; empty for a client that relies on deduplication. */
  final String producer;

  private final RunbookWorld cluster;
  private final RowLedger ledger;
  private int shard;
  private long next;
  private long sent;
  private int holds;
  private boolean busy;
  private boolean stopped;
  private Optional<String> unknownIn = Optional.empty();

  Writer(
      RunbookWorld cluster, RowLedger ledger, int who, int shard, String table, String producer) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.who = who;
    this.shard = shard;
    this.table = table;
    this.producer = producer;
    if (!producer.isEmpty()) {
      ledger.isProducer(who);
    }
  }

  int shard() {
    return shard;
  }

  long next() {
    return next;
  }

  boolean stopped() {
    return stopped;
  }

  /** Writes until it is stopped. */
  boolean run() {
    while (!stopped) {
      if (holds == 0 && !busy) {
        insert(cluster.any(cluster.shard(shard)));
      }
      cluster.pause(4000);
    }
    return true;
  }

  /** Sends one insert; false if it was not acknowledged. */
  boolean insert(SimReplica machine) {
    cluster.world.runUntil(Duration.ofHours(1), () -> !busy);
    busy = true;
    unknownIn = Optional.empty();
    try {
      return producer.isEmpty() ? insertOne(machine) : produce(machine);
    } catch (EngineException e) {
      if (e.code() == ErrorCode.ARGUMENT_OUT_OF_BOUND) {
        resume(machine);
      } else if (e.code() == ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION) {
        unknownIn = UNKNOWN.matcher(e.getMessage()).results().map(one -> one.group(1)).findAny();
      } else if (!List.of(ErrorCode.UNKNOWN_TABLE, ErrorCode.UNKNOWN_DATABASE).contains(e.code())) {
        throw new AssertionError("writer " + who + " on " + machine, e);
      }
      return false;
    } finally {
      busy = false;
    }
  }

  private boolean insertOne(SimReplica machine) {
    return send(machine, "", next, next + 1);
  }

  private boolean produce(SimReplica machine) {
    long from = Math.max(0, next - cluster.random.nextInt(3));
    String settings =
        " SETTINGS coppice_producer = '%s', coppice_producer_sequence = %s"
            .formatted(producer, from);
    return send(machine, settings, from, Math.max(sent, next + 1 + cluster.random.nextInt(3)));
  }

  private boolean send(SimReplica machine, String settings, long from, long to) {
    List<RowLedger.Span> rows =
        LongStream.range(from, to).mapToObj(n -> ledger.sending(who, n)).toList();
    String values =
        LongStream.range(from, to)
            .mapToObj(n -> "(" + who + ", " + n + ")")
            .collect(Collectors.joining(", "));
    sent = Math.max(sent, to);
    if (cluster
        .attempt(machine, "INSERT INTO r." + table + settings + " VALUES " + values)
        .isEmpty()) {
      return false;
    }
    rows.forEach(RowLedger.Span::end);
    next = to;
    return true;
  }

  private void resume(SimReplica machine) {
    try {
      cluster
          .attempt(machine, "SELECT max(next_sequence) " + mark())
          .ifPresent(rows -> next = Math.min(sent, Long.parseLong(rows.get(0))));
    } catch (EngineException e) {
      throw new AssertionError("writer " + who + " reads its mark on " + machine, e);
    }
  }

  /** The end of a query for its row in {@code system.coppice_producers}. */
  String mark() {
    return "FROM system.coppice_producers WHERE database = 'r' AND table = '%s' AND producer = '%s'"
        .formatted(table, producer);
  }

  /** Keeps it from inserting until {@link #release}, and waits for the insert that is under way. */
  void hold() {
    holds++;
    cluster.world.runUntil(Duration.ofHours(1), () -> !busy);
  }

  void release() {
    holds--;
  }

  /** Gets an acknowledgement for all that it has sent, as a client does before it is shut down. */
  void flush() {
    for (int attempt = 0; !insert(cluster.any(cluster.shard(shard))); attempt++) {
      assertThat(attempt).as("attempts of writer %d", who).isLessThan(100);
      cluster.pause(3000);
    }
  }

  /** Inserts until that succeeds, or is refused; the table whose unknown position refuses it. */
  Optional<String> stoppedBy() {
    for (int attempt = 0;
        !insert(cluster.any(cluster.shard(shard))) && unknownIn.isEmpty();
        attempt++) {
      assertThat(attempt).as("attempts of writer %d", who).isLessThan(100);
      cluster.pause(3000);
    }
    return unknownIn;
  }

  void stop() {
    stopped = true;
  }

  /** Goes on at the mark that another shard has for it. */
  void moveTo(int other) {
    shard = other;
    next = 0;
    resume(cluster.shard(other).get(0));
  }
}
