package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.store.PartitionIds;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import java.io.Closeable;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * Counts the rows that the condition of one DELETE or UPDATE finds. Confined to one thread.
 *
 * <p>A mutation is counted from a snapshot of the parts, which the table takes in one step with
 * storing it. Earlier mutations are finished by then, so two statements never count the same
 * version of a row.
 */
public final class ChangedRows implements Closeable {

  /** For a statement whose count nobody asks for. It waits for nothing and reads nothing. */
  public static final ChangedRows UNCOUNTED = new ChangedRows(false);

  private final boolean wanted;
  private BatchStream found;
  private long count;

  public ChangedRows() {
    this(true);
  }

  private ChangedRows(boolean wanted) {
    this.wanted = wanted;
  }

  public boolean wanted() {
    return wanted;
  }

  /** Takes the snapshot for the one command of a mutation, in the place of an earlier snapshot. */
  public void find(TableState table, List<Alter.Command> commands) throws IOException {
    if (!wanted) {
      return;
    }
    close();
    Surroundings here =
        new Surroundings(table.resources().config().time(), new SplittableRandom(), ZoneOffset.UTC)
            .among(table.objects());
    found =
        new SnapshotReader(table)
            .scanCommitted(parts(table, commands.get(0)))
            .usingColumnCache(false)
            .in(here)
            .columns()
            .where(where(commands.get(0)))
            .open(table.allocator());
  }

  /** The condition of a DELETE or UPDATE. */
  public static Expression where(Alter.Command command) {
    return command instanceof Alter.Delete delete
        ? delete.where()
        : ((Alter.Update) command).where();
  }

  /** The parts that the IN PARTITION of a DELETE or UPDATE allows. */
  static Predicate<PartName> parts(TableState table, Alter.Command command) {
    return TableMutations.partition(command)
        .map(one -> PartitionIds.meant(table.definition(), one, table.allocator()))
        .orElse(any -> true);
  }

  /** Counts the rows of the snapshot. The change is made, so an interrupt does not end this. */
  public void countFound() throws IOException {
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      while (found != null && found.next()) {
        count += found.batch().getRowCount();
      }
    }
    close();
  }

  /** Notes the rows that an update has written as patches. */
  void patched(long rows) {
    if (wanted) {
      count = rows;
    }
  }

  public long count() {
    return count;
  }

  @Override
  public void close() throws IOException {
    BatchStream last = found;
    if (last != null) {
      found = null;
      last.close();
    }
  }
}
