package io.coppice.merge.mutate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** Computes what a mutation would write to a part, and writes nothing. */
public record TrialMutation(
    LoadedPart part, TableDefinition table, Surroundings surroundings, BufferAllocator allocator) {
  /**
   * Throws what commands would throw for the rows that they match.
   *
   * @param earlier the unfinished commands, whose own failures do not count
   * @param checking the definition by which {@code commands} compute defaults and aliases
   */
  public void run(List<Command> earlier, TableDefinition checking, List<Command> commands)
      throws IOException {
    try {
      run(MutationPlan.ofTrial(part, table, earlier, checking, commands, surroundings), table);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (!fail(earlier)) {
        throw e;
      }
      run(List.of(), checking, commands); // as after KILL MUTATION
    }
    if (earlier.isEmpty()) {
      MutationPlan plan =
          MutationPlan.ofTrial(part, table, earlier, checking, commands, surroundings);
      if (plan.touched().filter(where -> usesOtherAlias(where, checking)).isPresent()) {
        run(plan, checking); // the unchecked condition may have missed rows
      }
    }
  }

  private void run(MutationPlan plan, TableDefinition reading) throws IOException {
    if (plan.steps().isEmpty()) {
      return;
    }
    Scan all =
        Scan.of(part)
            .table(reading)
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

  private boolean usesOtherAlias(Expression where, TableDefinition checking) {
    TableDependencies dependencies = TableDependencies.of(table);
    return dependencies.closure(dependencies.named(where), any -> true).stream()
        .flatMap(name -> table.column(name).stream())
        .anyMatch(
            one -> one.defaultKind() == DefaultKind.ALIAS && !checking.columns().contains(one));
  }

  private boolean fail(List<Command> commands) throws IOException {
    try {
      run(MutationPlan.ofTrial(part, table, commands, table, List.of(), surroundings), table);
      return false;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true;
    }
  }
}
