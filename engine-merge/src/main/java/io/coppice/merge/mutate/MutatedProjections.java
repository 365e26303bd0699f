package io.coppice.merge.mutate;

import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.merge.run.ProjectionTask.Job;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.DeclaredProjections.Mode;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Decides which projections a mutated part gets, and how. Immutable.
 *
 * @param source the part as it was
 * @param seen the same after the commands that change columns
 * @param dropped names of the projections that commands take away
 * @param materialized names of those that commands ask for afterwards
 */
record MutatedProjections(
    MutationTask.Source source, LoadedPart seen, Set<String> dropped, Set<String> materialized) {
  /** Whether a command is MATERIALIZE PROJECTION. */
  static boolean materializes(Command command) {
    return command instanceof Alter.MaterializeElement materialize
        && materialize.element() == Alter.Element.PROJECTION;
  }

  static MutatedProjections of(
      MutationTask.Source source, LoadedPart seen, List<Command> commands) {
    Set<String> dropped = new HashSet<>();
    Set<String> materialized = new HashSet<>();
    for (Command command : commands) {
      if (materializes(command)) {
        materialized.add(((Alter.MaterializeElement) command).name());
      }
      dropped(command)
          .ifPresent(
              name -> {
                dropped.add(name);
                materialized.remove(name);
              });
    }
    return new MutatedProjections(source, seen, dropped, materialized);
  }

  private static Optional<String> dropped(Command command) {
    if (command instanceof Alter.DropElement drop && drop.element() == Alter.Element.PROJECTION) {
      return Optional.of(drop.name());
    }
    return command instanceof Alter.ClearElement clear
            && clear.element() == Alter.Element.PROJECTION
        ? Optional.of(clear.name())
        : Optional.empty();
  }

  /** Whether a part whose files all stay has other projections afterwards. */
  boolean changeAnyway() {
    return !materialized.isEmpty();
  }

  /**
   * The jobs for the part.
   *
   * @param plan what was done to its rows; empty if they stayed
   * @param killable whether the mutation may fail: one that changes the definition must not
   */
  List<Job> jobs(
      Optional<MutationPlan> plan,
      boolean killable,
      TableDefinition table,
      BufferAllocator allocator) {
    Set<String> written = plan.map(rows -> rows.written().keySet()).orElse(Set.of());
    boolean masks = written.contains(VirtualColumns.ROW_EXISTS);
    boolean rowsGo = masks || plan.filter(MutationPlan::fewer).isPresent();
    boolean lost = masks && table.declaredProjections().afterDelete() != Mode.REBUILD;
    List<Job> jobs = new ArrayList<>();
    for (Projection projection : Projection.supported(table)) {
      String name = projection.name();
      boolean asked = materialized.contains(name);
      boolean had = source.part().projections().contains(name) && !dropped.contains(name);
      if (!asked && (!had || lost)) {
        continue;
      }
      boolean stays =
          !rowsGo
              && Collections.disjoint(projection.reachedBy(seen, table), written)
              && projection
                  .in(seen, table, allocator)
                  .filter(own -> !asked || projection.whole(own))
                  .isPresent();
      jobs.add(
          stays
              ? new Job.Link(projection, source.directory())
              : new Job.Build(projection, asked && killable));
    }
    return jobs;
  }
}
