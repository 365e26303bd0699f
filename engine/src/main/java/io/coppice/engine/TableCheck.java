package io.coppice.engine;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.object.MissingObject;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.inspect.Fault;
import io.coppice.parts.inspect.InspectionReport;
import io.coppice.parts.inspect.PartInspector;
import io.coppice.parts.name.PartName;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** CHECK TABLE: the parts of a table looked through for damage, each whole. Stateless. */
public final class TableCheck {
  /**
   * What was found in one part.
   *
   * @param message what is wrong, file by file, or what could not be checked; otherwise empty
   */
  public record Result(PartName part, boolean passed, String message) {}

  private TableCheck() {}

  /**
   * Looks through the active parts that have rows.
   *
   * @param partition which, all if it is absent
   */
  public static List<Result> of(Table table, Optional<PartitionId> partition) throws IOException {
    return of(table.storage().state(), table.replica(), partition);
  }

  private static List<Result> of(
      TableState table, Optional<ReplicatedTable> replica, Optional<PartitionId> partition)
      throws IOException {
    TableDefinition definition = table.definition();
    if (partition.orElse(null) instanceof PartitionId.Part named) {
      PartitionCommands.partName(table, named.name());
    }
    Predicate<PartName> meant =
        partition
            .map(p -> PartitionIds.meant(definition, p, table.allocator()))
            .orElse(name -> true);
    List<Result> results = new ArrayList<>();
    table.using(
        () -> {
          try (PartSnapshot snapshot = table.partSet().snapshot()) {
            for (Part part : snapshot.parts()) {
              if (meant.test(part.name()) && part.loaded().orElseThrow().rowCount() > 0) {
                results.add(withManifest(checkFiles(table, definition, part), replica));
              }
            }
          }
        });
    return results;
  }

  /** Adds the check of a shared part's manifest, which other replicas get the part from. */
  private static Result withManifest(Result files, Optional<ReplicatedTable> replica) {
    Optional<SharedParts> shared = replica.flatMap(one -> one.tenures().replica().shared());
    if (shared.isEmpty() || !files.passed()) {
      return files;
    }
    if (replica.get().readOnly()) {
      return new Result(files.part(), true, "its manifest was not checked: the table is read-only");
    }
    return replica
        .get()
        .tenures()
        .during(tenure -> shared.get().checkManifest(tenure, files.part()))
        .map(fault -> new Result(files.part(), false, fault))
        .orElse(files);
  }

  /** A lost object fails only its own part. */
  private static Result checkFiles(TableState table, TableDefinition definition, Part held) {
    try {
      return check(table, definition, held);
    } catch (EngineException e) {
      if (!MissingObject.caused(e)) {
        throw e;
      }
      return new Result(held.name(), false, e.getMessage());
    }
  }

  private static Result check(TableState table, TableDefinition definition, Part held) {
    PartName part = held.name();
    PartInspector inspector = PartInspector.of(table.directory().within(part.text()), part.text());
    // Patches have columns of their own; parts that an ALTER has yet to reach have the old ones.
    boolean asTable = !part.patch() && table.changes(held).isEmpty();
    InspectionReport report =
        (asTable ? inspector.table(definition) : inspector.granularityOf(definition))
            .inspect(table.allocator(), Cancellation.current()::check);
    List<String> faults = new ArrayList<>(report.faults().stream().map(Fault::text).toList());
    if (asTable && faults.isEmpty()) {
      for (Projection projection : Projection.supported(definition)) {
        PartIntake.projectionFaults(table, definition, held.loaded().orElseThrow(), projection)
            .forEach(fault -> faults.add(projection.directory() + ": " + fault));
      }
    }
    if (!faults.isEmpty()) {
      table.hooks().damaged(part);
    }
    return new Result(part, faults.isEmpty(), String.join("; ", faults));
  }
}
