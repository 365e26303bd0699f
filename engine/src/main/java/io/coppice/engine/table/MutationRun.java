package io.coppice.engine.table;

import io.coppice.engine.MergeInfo;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.disks.TableDisks;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.merge.run.MergeTask;
import io.coppice.merge.select.MergeKind;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.io.IOException;
import java.util.List;

/** The mutation of one part, from its reservation until the result is active. */
final class MutationRun implements BackgroundTask {
  private final TableMutations mutations;
  private final PartName source;
  private final PartName result;
  private final List<Long> numbers;
  private final PartSnapshot held;
  private final MutationChain task;
  private final TableDisks.Reservation space;
  private final RowIds rowIds;
  private final List<TtlRule> ttl;
  private final long sourceBytes;

  /**
   * @param numbers of the mutations
   * @param held the source, which this releases
   * @param task which this closes
   */
  MutationRun(
      TableMutations mutations,
      PartName source,
      PartName result,
      List<Long> numbers,
      PartSnapshot held,
      MutationChain task,
      TableDisks.Reservation space,
      RowIds rowIds,
      List<TtlRule> ttl,
      long sourceBytes) {
    this.mutations = mutations;
    this.source = source;
    this.result = result;
    this.numbers = List.copyOf(numbers);
    this.held = held;
    this.task = task;
    this.space = space;
    this.rowIds = rowIds;
    this.ttl = ttl;
    this.sourceBytes = sourceBytes;
  }

  PartName source() {
    return source;
  }

  PartName result() {
    return result;
  }

  List<Long> numbers() {
    return numbers;
  }

  /** The source and its patches, unless a mutation has changed the part. */
  List<Part> unchangedSources() {
    return task.isUntouched() || !numbers.contains(result.mutation()) ? held.parts() : List.of();
  }

  MutationChain task() {
    return task;
  }

  RowIds rowIds() {
    return rowIds;
  }

  /** The table's TTL rules when it began. */
  List<TtlRule> ttl() {
    return ttl;
  }

  MergeInfo info(long startedMillis, long elapsedNanos) {
    MutationTask.Progress done = task.progress();
    return new MergeInfo(
        MergeKind.REGULAR,
        List.of(source),
        result,
        sourceBytes,
        startedMillis,
        elapsedNanos,
        new MergeTask.Progress(
            done.rowsRead(), done.rowsWritten(), done.share(), false, task.usage()));
  }

  @Override
  public boolean advance() throws IOException {
    if (task.advance()) {
      return true;
    }
    mutations.commit(this);
    return false;
  }

  @Override
  public void failed(Throwable reason) {
    mutations.failed(source, numbers, reason);
  }

  @Override
  public void cancel() {
    task.cancel();
  }

  @Override
  public boolean forTtl() {
    return false;
  }

  @Override
  public void close() {
    try {
      task.close();
    } catch (IOException e) {
      // What is left is deleted when the table is opened.
      System.getLogger(MutationRun.class.getName())
          .log(System.Logger.Level.WARNING, "leftovers stay: " + e.getMessage(), e);
    } finally {
      space.close();
      held.close();
      mutations.ended(this);
    }
  }
}
