package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/**
 * The states of groups over rows that come one after another. They are in one table until they are
 * many or large, and {@linkplain PartitionedStates partitioned} from then on.
 */
final class ChainStates implements GroupRows.States {
  private static final int MAX_GROUPS = 100_000;

  private final Rows rows;
  private final Grouping grouping;
  private final GroupResources resources;
  private GroupStates few;
  private PartitionedStates many;

  /** The rows are taken over. */
  ChainStates(Rows rows, Grouping grouping, GroupResources resources) {
    this.rows = rows;
    this.grouping = grouping;
    this.resources = resources;
  }

  @Override
  public GroupStates take() throws IOException {
    long limit = resources.threshold().bytes();
    few = new GroupStates(grouping, resources.allocator());
    few.use(resources.threads(), limit / 16);
    while (rows.next()) {
      if (grouping.keyed()
          && few.count() > 0
          && (few.count() > MAX_GROUPS || few.sizeBytes() > limit / 4)) {
        many = new PartitionedStates(grouping, PartitionedStates.USUAL_BITS, limit, resources);
        many.begin(handOver());
        partition();
        return many.next().orElseThrow();
      }
      few.add(rows);
    }
    return handOver();
  }

  private GroupStates handOver() {
    GroupStates states = few;
    few = null;
    return states;
  }

  /** Partitions the present batch and all that follow. */
  private void partition() throws IOException {
    Chunk.Maker maker = new Chunk.Maker(PartitionedStates.USUAL_BITS);
    do {
      int count = rows.batchRows();
      if (count > 0) {
        try (BatchMemory memory = new BatchMemory(resources.allocator())) {
          List<FieldVector> inputs =
              BatchColumn.vectors(grouping.hold(rows.columnBatch(memory), memory));
          many.add(maker.of(grouping.keys(inputs), inputs, count, resources.allocator()));
        }
      }
    } while (rows.next());
  }

  @Override
  public Optional<GroupStates> more(GroupStates used) throws IOException {
    if (many == null) {
      return GroupRows.States.super.more(used);
    }
    many.giveBack(used);
    return many.next();
  }

  @Override
  public void close() throws IOException {
    Optional.ofNullable(handOver()).ifPresent(GroupStates::close);
    Closing.all(many == null ? List.of(rows) : List.of(many, rows));
  }
}
