package io.coppice.engine;

import io.coppice.merge.run.MergeTask;
import io.coppice.merge.select.MergeKind;
import io.coppice.parts.name.PartName;
import java.util.List;

/**
 * A merge, or the mutation of a part, that is going on: a row of {@code system.merges}.
 *
 * @param kind why it is done
 * @param sources in the order of their blocks
 * @param sourceBytes of all their files
 * @param startedMillis since 1970
 * @param elapsedNanos since then
 */
public record MergeInfo(
    MergeKind kind,
    List<PartName> sources,
    PartName result,
    long sourceBytes,
    long startedMillis,
    long elapsedNanos,
    MergeTask.Progress progress) {
  /** Whether a part is mutated: only merges raise the level. */
  public boolean mutation() {
    return result.level() == sources.get(0).level();
  }
}
