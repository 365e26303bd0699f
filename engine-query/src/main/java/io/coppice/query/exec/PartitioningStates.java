package io.coppice.query.exec;

import java.io.IOException;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;

/** The states of an aggregation that partitions its rows if the groups are many. */
abstract class PartitioningStates implements GroupRows.States {
  /** Null while the groups are few. */
  PartitionedStates many;

  private final Deque<Chunk.Maker> makers = new ConcurrentLinkedDeque<>();

  /**
   * Reads all rows. It gives the states of few groups, or null if the groups are in {@link #many}.
   */
  abstract GroupStates aggregate() throws IOException;

  /** A sink for rows of {@link #many}. Any thread may call it. */
  final ScatteredRows scattering(
      Grouping grouping, int bits, long limitBytes, GroupResources resources) {
    return new ScatteredRows(grouping, bits, makers, limitBytes, resources);
  }

  @Override
  public GroupStates take() throws IOException {
    GroupStates few = aggregate();
    return few != null ? few : many.next().orElseThrow();
  }

  @Override
  public Optional<GroupStates> more(GroupStates used) throws IOException {
    if (many == null) {
      return GroupRows.States.super.more(used);
    }
    many.giveBack(used);
    return many.next();
  }
}
