package io.coppice.engine.table;

import io.coppice.engine.MergeInfo;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.disks.TableDisks;
import io.coppice.merge.run.MergeTask;
import io.coppice.merge.select.MergeDecision;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One merge, from the reservation of its source parts until its result is active. */
final class MergeRun implements BackgroundTask {
  private static final System.Logger LOG = System.getLogger(MergeRun.class.getName());

  private final TableMerges merges;
  private final MergeDecision.Merge merge;
  private final List<PartName> sources;
  private final PartName result;
  private final PartSnapshot held;
  private final TableDefinition definition;
  private final MergeTask task;
  private final TableDisks.Reservation space;
  private final RowIds rowIds;
  private final boolean removesRows;
  private final boolean deduplicates;
  private final long startedMillis;
  private final long startedNanos;
  private volatile boolean overtaken;

  /**
   * @param result newer than its sources if patches are merged with them
   * @param held the sources, which this releases
   * @param task which this closes
   */
  MergeRun(
      TableMerges merges,
      MergeDecision.Merge merge,
      PartName result,
      PartSnapshot held,
      TableDefinition definition,
      MergeTask task,
      TableDisks.Reservation space,
      RowIds rowIds,
      boolean removesRows,
      boolean deduplicates,
      long startedMillis,
      long startedNanos) {
    this.merges = merges;
    this.merge = merge;
    this.result = result;
    this.sources = TableMerges.names(merge.range());
    this.held = held;
    this.definition = definition;
    this.task = task;
    this.space = space;
    this.rowIds = rowIds;
    this.removesRows = removesRows;
    this.deduplicates = deduplicates;
    this.startedMillis = startedMillis;
    this.startedNanos = startedNanos;
  }

  List<PartName> sources() {
    return sources;
  }

  PartName result() {
    return result;
  }

  MergeDecision.Merge merge() {
    return merge;
  }

  /** The sources and their patches, unless a cleanup or DEDUPLICATE takes rows out. */
  List<Part> unchangedSources() {
    return removesRows ? List.of() : held.parts();
  }

  /** What a transaction needs to repeat it. */
  MergeHistory.Merge trace() {
    return new MergeHistory.Merge(result, definition, task.followedTtl(), startedMillis);
  }

  /** Whether what becomes of a row can depend on other rows. */
  boolean comparesRows() {
    return !result.patch() && (deduplicates || CombinedRows.areComparedBy(definition));
  }

  /** Whether a merge that {@link #comparesRows} must have read a patch of its sources. */
  boolean needs(Part patch) {
    return deduplicates || CombinedRows.need(definition, patch);
  }

  /** Whether it has computed missing or expired values by defaults that differ by now. */
  boolean storesOtherDefaultsThan(TableDefinition now) {
    if (result.patch() || definition.columns().equals(now.columns())) {
      return false;
    }
    Set<String> computed =
        Stream.concat(
                definition.storedColumns().stream()
                    .map(ColumnDefinition::name)
                    .filter(name -> !loadedSources().stream().allMatch(part -> part.holds(name))),
                task.followedTtl().stream()
                    .filter(rule -> rule.kind() == TtlKind.COLUMN)
                    .map(TtlRule::column))
            .collect(Collectors.toSet());
    return TableDependencies.of(definition).closure(computed, any -> true).stream()
        .anyMatch(
            name ->
                !definition
                    .column(name)
                    .flatMap(ColumnDefinition::expression)
                    .equals(now.column(name).flatMap(ColumnDefinition::expression)));
  }

  /** Notes that it was given up for a lightweight update, and can begin again. */
  void noteOvertaken() {
    overtaken = true;
  }

  boolean isOvertaken() {
    return overtaken;
  }

  long lastChange() {
    return held.parts().stream().mapToLong(Part::change).max().orElse(0);
  }

  List<LoadedPart> loadedSources() {
    return held.parts().stream().map(part -> part.loaded().orElseThrow()).toList();
  }

  /** Whether the sources of a merge have rows, of which none is deleted or may have expired. */
  static boolean onlyFolds(List<LoadedPart> sources, TableDefinition table, long nowSeconds) {
    List<LoadedPart> filled = sources.stream().filter(part -> part.rowCount() > 0).toList();
    return !filled.isEmpty()
        && filled.stream()
            .noneMatch(
                part ->
                    part.masked()
                        || (!table.ttl().isEmpty()
                            && part.ttl().map(ttl -> isDue(ttl, nowSeconds)).orElse(true)));
  }

  private static boolean isDue(TtlFile ttl, long nowSeconds) {
    return Stream.concat(
            ttl.table().stream(),
            ttl.rules().getOrDefault(TtlFile.RuleKind.ROWS_WHERE, List.of()).stream()
                .map(TtlFile.Rule::times))
        .anyMatch(times -> times.minSeconds() > 0 && times.minSeconds() <= nowSeconds);
  }

  MergeTask task() {
    return task;
  }

  RowIds rowIds() {
    return rowIds;
  }

  MergeInfo info(long nowNanos) {
    return new MergeInfo(
        merge.kind(),
        sources,
        result,
        merge.range().sizeBytes(),
        startedMillis,
        nowNanos - startedNanos,
        task.progress());
  }

  @Override
  public boolean advance() throws IOException {
    if (task.advance()) {
      return true;
    }
    merges.commit(this);
    return false;
  }

  @Override
  public void failed(Throwable reason) {
    merges.failed(this, reason);
  }

  @Override
  public void cancel() {
    task.cancel();
  }

  @Override
  public boolean forTtl() {
    return merge.kind().forTtl();
  }

  @Override
  public void close() {
    try {
      task.close();
    } catch (IOException e) {
      // The next start deletes what is left of it.
      LOG.log(System.Logger.Level.WARNING, "what a merge left can't be deleted", e);
    } finally {
      space.close();
      held.close();
      merges.ended(this);
    }
  }
}
