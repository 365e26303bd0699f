package io.coppice.merge.mutate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** Computes what a mutation would write, and writes nothing. Stateless. */
public final class TrialMutation {
  private TrialMutation() {}

  /** Throws what the commands about rows would throw for the rows of a part that they match. */
  public static void run(
      LoadedPart part,
      TableDefinition table,
      List<Command> commands,
      MutationOptions options,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    MutationPlan plan =
        MutationPlan.of(
            part,
            table,
            commands.stream().filter(MutationPlan::serves).toList(),
            options,
            surroundings);
    if (plan.steps().isEmpty()) {
      return;
    }
    Scan all =
        Scan.of(part)
            .table(table)
            .in(surroundings)
            .columns(List.copyOf(plan.inputs()))
            .asWritten(true)
            .batchBytes(Heap.batchBytes(ChangedColumns.BATCH_BYTES));
    try (BatchStream rows = plan.touched().map(all::where).orElse(all).open(allocator)) {
      while (rows.next()) {
        Cancellation.current().check();
        try (RowBlock block = new RowBlock(rows.batch(), allocator)) {
          plan.steps().forEach(block::apply);
        }
      }
    }
  }
}
