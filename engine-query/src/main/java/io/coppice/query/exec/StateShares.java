package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The states of rows that were aggregated without partitions. Each partition takes its groups from
 * them once. Any threads may take those of different partitions.
 */
final class StateShares implements AutoCloseable {
  /** A merge passes over so many bytes of states in the time that it passes over one group. */
  private static final int BYTES_OF_STEP = 64;

  /** Each serves an equal range of partitions. */
  private final List<Piece> pieces = new ArrayList<>();

  private final long[] rowsBefore;
  private final boolean[] taken;
  private long sizeBytes;

  /**
   * The states are taken over.
   *
   * @param rowsBefore for each partition, how many of its rows precede these states
   */
  StateShares(GroupStates states, long[] rowsBefore, GroupResources resources) {
    this.rowsBefore = rowsBefore;
    this.taken = new boolean[rowsBefore.length];
    int bits = Integer.numberOfTrailingZeros(rowsBefore.length);
    long steps = Math.max(states.count(), states.sizeBytes() / BYTES_OF_STEP) << bits;
    Piece whole = new Piece(states, bits);
    try {
      if (Threshold.GROUP_SHARED_STEPS.isExceededBy(steps)) {
        try (states) {
          divide(whole, bits, resources);
        }
      } else {
        pieces.add(whole);
      }
      // A spilled partition takes its groups only at the end, and no table should wait so long.
      if (Heap.isShort()) {
        pieces.forEach(Piece::orderGroups);
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
    pieces.forEach(piece -> sizeBytes += piece.states.sizeBytes());
  }

  /** A merge passes over all groups of its source, so large states are divided in two stages. */
  private void divide(Piece whole, int bits, GroupResources resources) {
    int width = 1 << (bits + 1) / 2;
    for (int first = 0; first < taken.length; first += width) {
      resources.read().cancellation().check();
      GroupStates states = new GroupStates(whole.states.grouping(), resources.allocator());
      pieces.add(new Piece(states, bits));
      whole.addTo(states, first, first + width);
    }
  }

  /** How many rows of a partition come before these states; the greatest long once it has them. */
  long rowsBefore(int partition) {
    return taken[partition] ? Long.MAX_VALUE : rowsBefore[partition];
  }

  void addTo(GroupStates into, int partition) {
    taken[partition] = true;
    pieces.get(partition / (taken.length / pieces.size())).addTo(into, partition, partition + 1);
  }

  boolean isUsedUp() {
    return IntStream.range(0, taken.length).allMatch(partition -> taken[partition]);
  }

  long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void close() {
    pieces.forEach(piece -> piece.states.close());
    pieces.clear();
  }

  /** States whose groups are ordered by partitions when the first are wanted. */
  private static final class Piece {
    final GroupStates states;
    private final int bits;
    private Block keys;
    private int[] order;
    private int[] starts;
    private int[] mapping;

    Piece(GroupStates states, int bits) {
      this.states = states;
      this.bits = bits;
    }

    /** Frees the hash table too. Another thread may call it again after a lack of memory. */
    synchronized void orderGroups() {
      if (mapping == null && states.count() > 0) {
        keys = keys == null ? states.takeKeys() : keys;
        Chunk.Maker maker = new Chunk.Maker(states.grouping().keyTypes(), bits);
        starts = maker.sort(keys);
        order = maker.order();
        mapping = Heap.ints(states.count());
        Arrays.fill(mapping, -1);
      }
    }

    /** Adds the groups of the partitions [from, to). */
    synchronized void addTo(GroupStates into, int from, int to) {
      if (states.count() == 0) {
        return;
      }
      orderGroups();
      if (starts[from] < starts[to]) {
        into.add(states, keys, Arrays.copyOfRange(order, starts[from], starts[to]), mapping);
      }
    }
  }
}
