package io.coppice.engine.table;

import io.coppice.engine.store.PartitionIds;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Tells which partitions the commands of a mutation can touch, by their IN PARTITION and by what
 * their conditions say of the partition key. A "no" holds for every row that the partition has or
 * will have, because no mutation changes a column of that key. In doubt the answer is "yes".
 * Thread-safe.
 */
public final class MutationPartitions {
  private record Reach(Predicate<PartName> named, Predicate<LoadedPart> matching) {}

  private final List<Reach> commands = new ArrayList<>();

  /**
   * @param stored as the mutation stores them, with the settings of their statement pinned
   */
  public MutationPartitions(
      TableDefinition table, List<Alter.Command> stored, BufferAllocator allocator) {
    for (Alter.Command command : stored) {
      commands.add(
          new Reach(
              TableMutations.partition(command)
                  .map(one -> PartitionIds.meant(table, one, allocator))
                  .orElse(any -> true),
              command instanceof Alter.Delete || command instanceof Alter.Update
                  ? Scan.partitionTest(table, ChangedRows.where(command), allocator)
                  : any -> true));
    }
  }

  /** Whether a command can touch the partition of a part, which may be any part of it. */
  public boolean mayTouch(PartName name, LoadedPart part) {
    return name.patch()
        || commands.stream().anyMatch(one -> one.named().test(name) && one.matching().test(part));
  }
}
