package io.coppice.merge.mutate;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.language.statement.CreateTable;
import io.coppice.merge.run.Expiring;
import io.coppice.merge.run.MergedBlock;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.ColumnRewriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.arrow.memory.BufferAllocator;

/** Writes the columns of a Wide part that a mutation changes; all else gets hard links. */
final class ChangedColumns implements PartMaker {
  /** It does not follow the free memory, so that replicas write equal bytes. */
  static final long BATCH_BYTES = 32 << 20;

  private final MutationPlan plan;
  private final BufferAllocator allocator;
  private final Set<String> given;
  private final Optional<Expiring> expiring;
  private final BatchStream rows;
  private final ColumnRewriter to;
  private long rowsRead;

  private ChangedColumns(
      MutationPlan plan,
      BufferAllocator allocator,
      Set<String> given,
      Optional<Expiring> expiring,
      BatchStream rows,
      ColumnRewriter to) {
    this.plan = plan;
    this.allocator = allocator;
    this.given = given;
    this.expiring = expiring;
    this.rows = rows;
    this.to = to;
  }

  static ChangedColumns open(
      MutationTask.Source source,
      String directory,
      MutationPlan plan,
      TableDefinition table,
      Disk disk,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    LoadedPart part = source.part();
    Set<String> rebuilt = new TreeSet<>();
    Set<String> given = new LinkedHashSet<>(plan.written().keySet());
    for (CreateTable.Index index : plan.builtIndexes(part, table)) {
      rebuilt.add(index.name());
      given.addAll(TableDependencies.of(table).named(index.expression()));
    }
    if (plan.ttl()) {
      given.addAll(plan.ttlColumns(table));
    }
    Set<String> read = new LinkedHashSet<>(given);
    read.addAll(plan.inputs());
    BatchStream rows =
        Scan.of(part)
            .table(table)
            .in(surroundings)
            .deleted(true)
            .batchBytes(BATCH_BYTES)
            .columns(List.copyOf(read))
            .open(allocator);
    List<AutoCloseable> open = new ArrayList<>(List.of(rows));
    try {
      ColumnRewriter to =
          ColumnRewriter.open(
              part,
              disk,
              source.directory(),
              directory,
              table,
              new ColumnRewriter.Form(
                  List.copyOf(plan.written().values()), rebuilt, Set.of(), plan.ttl()),
              surroundings,
              allocator);
      open.add(to);
      Optional<Expiring> expiring =
          plan.ttl()
              ? Optional.of(
                  Expiring.ofPart(
                      part,
                      table,
                      given.stream().map(name -> MutationPlan.definition(name, table)).toList(),
                      plan::applies,
                      plan.dueBySeconds(),
                      surroundings,
                      allocator))
              : Optional.empty();
      open.clear();
      return new ChangedColumns(plan, allocator, given, expiring, rows, to);
    } finally {
      Closing.all(open);
    }
  }

  @Override
  public boolean advance() throws IOException {
    if (!rows.next()) {
      if (expiring.isPresent()) {
        to.drop(expiring.get().emptied());
      }
      to.finish(expiring.flatMap(Expiring::file));
      return false;
    }
    try (RowBlock block = new RowBlock(rows.batch(), allocator)) {
      plan.steps().forEach(block::apply);
      int count = block.rows();
      if (expiring.isPresent() && count > 0) {
        try (MergedBlock left =
            expiring.get().apply(MergedBlock.borrowed(block.columns(given), count, List.of()))) {
          to.add(left.columns(), count);
        }
      } else {
        to.add(block.columns(given), count);
      }
      rowsRead += count;
    }
    return true;
  }

  @Override
  public long rowsRead() {
    return rowsRead;
  }

  @Override
  public long rowsWritten() {
    return rowsRead;
  }

  @Override
  public void close() throws IOException {
    try {
      to.close();
    } finally {
      expiring.ifPresent(Expiring::close);
      rows.close();
    }
  }
}
