package io.coppice.engine.table;

import io.coppice.base.time.TimeSource;
import io.coppice.engine.background.PartitionAgenda;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.language.expression.Literal;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
import io.coppice.merge.select.MergeSettings;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds the next background merge of a plain table. It looks only at the partitions that its {@link
 * PartitionAgenda} has awake. It finds the deadline of a sleep by asking the chooser about a later
 * time. A hindered partition is tried every five seconds. The pool passes by a table whose
 * partitions all sleep. One thread searches at a time; any thread may ask {@link #isIdle}.
 */
final class MergeSearch {
  /** The best merge is chosen among so many partitions that have one. They take turns. */
  private static final int MAX_COMPARED = 8;

  /** While a merge runs, a search retries so many hindered partitions. Its end brings another. */
  private static final int MAX_RETRIED = 4;

  private static final long MIN_SLEEP_MILLIS = 1000;
  private static final long HINDERED_NANOS = Duration.ofSeconds(5).toNanos();

  /** A partition sleeps at most so many times the age of its youngest part. */
  private static final int SLEEP_BY_AGE = 8;

  /** What the choice depends on in all partitions. */
  private record Basis(
      Map<String, Literal> settings,
      List<TableDefinition.TtlRule> ttl,
      StoragePolicy policy,
      long ttlStarts,
      long kills) {}

  private final TableState table;
  private final TableMerges merges;
  private final PartSet parts;
  private final TimeSource time;
  private final PartitionAgenda agenda = new PartitionAgenda();

  /** Null before the first search. */
  private volatile Basis basis;

  private long retriedNanos;
  private long lookedAt;

  MergeSearch(TableState table, TableMerges merges) {
    this.table = table;
    this.merges = merges;
    this.parts = table.partSet();
    this.time = table.resources().config().time();
  }

  /** Whether only a change of the table, or more time, can bring a merge. */
  boolean isIdle() {
    Basis last = basis;
    return last != null
        && last.policy().equals(table.disks().policy())
        && agenda.allAsleep(time.wallMillis());
  }

  /** The number of parts in which the last search has found nothing to merge. */
  long lookedAt() {
    return lookedAt;
  }

  /**
   * The best merge that is due.
   *
   * @param thorough whether hindered partitions are tried before their time, if no other has a
   *     merge
   */
  Optional<MergeDecision.Merge> next(TableState.Present present, boolean thorough)
      throws IOException {
    follow(present);
    lookedAt = 0;
    boolean retriesAll = time.monotonicNanos() - retriedNanos >= HINDERED_NANOS;
    if (retriesAll) {
      agenda.wakeHindered();
    }
    int retries = thorough ? agenda.hinderedCount() : 0;
    if (retries > MAX_RETRIED && !merges.now().isEmpty()) {
      retries = MAX_RETRIED;
    }
    Optional<MergeDecision.Merge> merge = amongAwake(present);
    for (; merge.isEmpty() && retries > 0; retries--) {
      agenda.wakeFirstHindered();
      merge = amongAwake(present);
    }
    if (retriesAll) {
      retriedNanos = time.monotonicNanos();
    }
    return merge;
  }

  private void follow(TableState.Present present) {
    Basis now =
        new Basis(
            present.entry().create().settings(),
            present.definition().ttl(),
            table.disks().policy(),
            merges.ttlStarts(),
            table.mutations().kills());
    if (basis == null) {
      parts.watch(part -> agenda.wake(part.partition()));
    }
    if (!now.equals(basis)) {
      parts.active().forEach(part -> agenda.wake(part.name().partition()));
      basis = now;
    }
  }

  private Optional<MergeDecision.Merge> amongAwake(TableState.Present present) throws IOException {
    Map<String, MergeDecision.Merge> found = new TreeMap<>();
    Set<String> seen = new HashSet<>();
    Set<String> again = new LinkedHashSet<>();
    try {
      while (found.size() < MAX_COMPARED) {
        String partition = agenda.take(time.wallMillis()).orElse(null);
        if (partition == null) {
          break;
        }
        again.add(partition);
        if (seen.add(partition)) { // inserts could keep a search going for ever
          look(present, partition)
              .ifPresentOrElse(merge -> found.put(partition, merge), () -> again.remove(partition));
        }
      }
    } finally {
      again.forEach(agenda::wake);
    }
    List<String> ofRows =
        found.keySet().stream().filter(one -> !found.get(one).resultName().patch()).toList();
    Optional<MergeDecision.Merge> best =
        ofRows.size() > 1
            ? decide(present, merges.survey(present, ofRows, true), time.wallMillis(), false)
                .merge()
            : Optional.empty();
    return best.or(() -> ofRows.stream().findFirst().map(found::get))
        .or(() -> found.values().stream().findFirst());
  }

  /** The merge of one partition. Without one, the partition is put to rest. */
  private Optional<MergeDecision.Merge> look(TableState.Present present, String partition)
      throws IOException {
    int count = parts.activeIn(partition).size();
    if (count == 0 || count == 1 && present.definition().ttl().isEmpty()) {
      if (parts.totals().mostInPartition() < 2) {
        merges.noteNoMerge(
            List.of(), new MergeDecision.Nothing("no two parts are neighbours that may be merged"));
      }
      return Optional.empty();
    }
    long now = time.wallMillis();
    MergeSurvey survey = merges.survey(present, List.of(partition), true);
    MergeDecision decision = decide(present, survey, now, false);
    if (decision.merge().isEmpty()) {
      lookedAt += count;
      if (count >= parts.totals().mostInPartition()) {
        merges.noteNoMerge(survey.parts(), decision);
      }
      agenda.rest(partition, now, survey.hindered() ? now : deadline(present, survey, now));
    }
    return decision.merge();
  }

  /**
   * A time up to which a partition has no merge, however free the pool and the disk are. The
   * chooser itself is asked about the future: a merge that age or a TTL has made due stays due.
   */
  private long deadline(TableState.Present present, MergeSurvey survey, long now)
      throws IOException {
    if (survey.parts().size() > 1
        && MergeSettings.of(present.entry().create().settings()).algorithm()
            == MergeSettings.Algorithm.STOCHASTIC_SIMPLE) {
      return now;
    }
    long age = now - survey.parts().stream().mapToLong(parts::writtenMillis).max().orElse(now);
    long sleep = SLEEP_BY_AGE * Math.max(MIN_SLEEP_MILLIS, age);
    // Only a later rule of RECOMPRESS can take back what an earlier one has made due.
    sleep =
        Math.min(sleep, nextRuleMillis(survey.parts(), TtlFile.RuleKind.RECOMPRESSION, now) - now);
    while (sleep >= MIN_SLEEP_MILLIS) {
      if (decide(present, survey, now + sleep, true).merge().isEmpty()) {
        return now + sleep;
      }
      sleep /= SLEEP_BY_AGE;
    }
    return now;
  }

  /** When the next TTL rule of a kind begins to hold for one of some parts. */
  static long nextRuleMillis(List<Part> parts, TtlFile.RuleKind kind, long nowMillis) {
    return parts.stream()
        .flatMap(part -> part.loaded().orElseThrow().ttl().stream())
        .flatMap(file -> file.rules().getOrDefault(kind, List.of()).stream())
        .mapToLong(rule -> TimeUnit.SECONDS.toMillis(rule.times().maxSeconds()))
        .filter(millis -> millis > nowMillis)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private MergeDecision decide(
      TableState.Present present, MergeSurvey survey, long millis, boolean unlimited)
      throws IOException {
    MergeChooser chooser = merges.chooser(present);
    MergeDecision decision =
        chooser.next(
            merges.situation(present.definition(), survey.parts(), survey, millis, unlimited));
    Set<PartName> resting = merges.resting(survey.parts());
    return decision.merge().filter(merge -> merge.disturbs(resting)).isEmpty()
        ? decision
        : chooser.next(
            merges.situation(
                present.definition(), survey.parts(), survey.without(resting), millis, unlimited));
  }
}
