package io.coppice.engine.table;

import io.coppice.base.duty.StatementUsage;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.PartEvent;
import io.coppice.engine.PartInfo;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.storage.MoveInfo;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Records what happens to a table's parts, for {@code system.part_log}. Thread-safe. */
public final class PartLog implements PartSet.Listener {
  private final TableState table;
  private final EngineStatistics statistics;
  private final TimeSource time;

  /** Merges whose result is about to become active, by the result's name. */
  private final Map<PartName, PartEvent.Merge> merged = new ConcurrentHashMap<>();

  public PartLog(TableState table) {
    this.table = table;
    this.statistics = table.resources().statistics();
    this.time = table.resources().config().time();
  }

  /** Announces the result of a merge before it becomes active. */
  public void merged(MergeInfo merge) {
    merged.put(merge.result(), described(merge, Optional.empty()));
  }

  /** Withdraws the results that another part has made needless, for example a fetched one. */
  public void forgetCovered() {
    merged.keySet().removeIf(part -> table.partSet().covering(part).isPresent());
  }

  /** Withdraws a result that did not become active. */
  void forget(PartName result) {
    merged.remove(result);
  }

  @Override
  public void activated(Part part) {
    PartEvent.Merge merge = merged.remove(part.name());
    if (merge != null) {
      note(PartEvent.Kind.MERGE_PARTS, part, Optional.of(merge));
      return;
    }
    boolean mutated = part.name().mutation() > 0 && !part.name().patch();
    note(mutated ? PartEvent.Kind.MUTATE_PART : PartEvent.Kind.NEW_PART, part, Optional.empty());
  }

  @Override
  public void deleted(Part part) {
    note(PartEvent.Kind.REMOVE_PART, part, Optional.empty());
  }

  /** Notes a move to another disk, or its failure. */
  void moved(Part part, MoveInfo move, Optional<Throwable> failure) {
    note(
        PartEvent.Kind.MOVE_PART,
        part,
        Optional.empty(),
        Optional.of(
            new PartEvent.Move(move.elapsedNanos() / 1_000_000, failure.map(PartLog::typed))));
  }

  private static EngineException typed(Throwable why) {
    return why instanceof EngineException known
        ? known
        : new EngineException(
            ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, IoFailures.describe(why), why);
  }

  private void note(PartEvent.Kind kind, Part part, Optional<PartEvent.Merge> merge) {
    note(kind, part, merge, Optional.empty());
  }

  private void note(
      PartEvent.Kind kind,
      Part part,
      Optional<PartEvent.Merge> merge,
      Optional<PartEvent.Move> move) {
    if (part.loaded().isEmpty() || part.loaded().get().rowCount() == 0) {
      return; // one without rows only says that others are dropped
    }
    PartInfo info = SnapshotReader.info(part);
    TableDisks.Member disk = table.disks().of(part);
    TableEntry now = table.entry();
    statistics.note(
        new PartEvent(
            kind,
            time.wallMillis(),
            now.name(),
            now.uuid(),
            info.name(),
            info.compact(),
            disk.directory().describe(info.name().text()),
            info.rows(),
            info.sizeBytes(),
            merge,
            disk.disk().name(),
            move,
            PartSizes.uncompressed(part.loaded().get()),
            StatementUsage.currentQueryId()));
  }

  private PartEvent.Merge described(MergeInfo info, Optional<EngineException> failure) {
    long sourceBytes =
        info.sources().stream()
            .flatMap(
                name ->
                    table
                        .partSet()
                        .covering(name)
                        .filter(part -> part.name().equals(name))
                        .flatMap(Part::loaded)
                        .stream())
            .mapToLong(part -> PartSizes.uncompressed(part))
            .sum();
    return new PartEvent.Merge(
        info.kind().text(),
        info.progress().vertical() ? "Vertical" : "Horizontal",
        info.sources(),
        info.elapsedNanos() / 1_000_000,
        info.progress().rowsRead(),
        failure,
        failure.isEmpty() ? sourceBytes : (long) (sourceBytes * info.progress().share()),
        info.progress().usage().peakMemoryBytes());
  }

  /** Puts a merge that failed into the part log. */
  void noteFailure(MergeRun run, Throwable why) {
    TableEntry now = table.entry();
    PartName result = run.result();
    EngineException failure = typed(why);
    statistics.note(
        new PartEvent(
            PartEvent.Kind.MERGE_PARTS,
            time.wallMillis(),
            now.name(),
            now.uuid(),
            result,
            false,
            table.directory().describe(result.text()),
            0,
            0,
            Optional.of(described(run.info(time.monotonicNanos()), Optional.of(failure)))));
  }
}
