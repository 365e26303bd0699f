package io.coppice.merge.run;

import io.coppice.merge.run.ProjectionTask.Job;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.DeclaredProjections.Mode;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** Decides which projections a merged part gets, and how. Stateless. */
final class MergedProjections {
  private MergedProjections() {}

  /** The jobs of a merge, which may leave fewer rows than its sources have. */
  static List<Job> of(
      List<LoadedPart> sources, TableDefinition table, boolean fewer, BufferAllocator allocator) {
    DeclaredProjections declared = table.declaredProjections();
    if (declared.all().isEmpty()
        || table.kind() != MergingKind.PLAIN
            && (declared.afterFolding() == Mode.THROW || declared.afterFolding() == Mode.DROP)) {
      return List.of();
    }
    List<LoadedPart> parts = sources.stream().filter(part -> part.rowCount() > 0).toList();
    boolean rowsGo = fewer || parts.stream().anyMatch(LoadedPart::masked);
    List<Job> jobs = new ArrayList<>();
    for (Projection projection : Projection.supported(table)) {
      // A column that a source lacks is computed by this merge, and may get other values.
      List<LoadedPart> own =
          parts.stream()
              .filter(part -> projection.inputs().stream().allMatch(part::holds))
              .flatMap(part -> projection.in(part, table, allocator).stream())
              .filter(projection::whole)
              .toList();
      if (!rowsGo && !own.isEmpty() && own.size() == parts.size()) {
        jobs.add(new Job.Merge(projection, own));
      } else if (rowsGo
          || declared.onMerge()
          || parts.stream().anyMatch(part -> part.projections().contains(projection.name()))) {
        jobs.add(new Job.Build(projection, false));
      }
    }
    return jobs;
  }
}
