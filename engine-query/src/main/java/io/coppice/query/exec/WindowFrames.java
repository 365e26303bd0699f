package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float4Vector;
import org.apache.arrow.vector.FloatingPointVector;

/**
 * The partitions, peers and frames of sorted rows. Peers are rows that are equal in the window's
 * order. An end is the row behind the last. Neither bound of a frame moves back from row to row.
 */
final class WindowFrames {
  private final int rowCount;
  private final RowKeys ordered;

  /** The first key of the order, over which RANGE measures; null if there is none. */
  private final FieldVector key;

  private final boolean descending;
  final int[] partitionStarts;
  final int[] partitionEnds;
  final int[] peerStarts;
  final int[] peerEnds;

  WindowFrames(
      List<OutputColumn> columns, Block rows, List<SortKey> partition, List<SortKey> order) {
    rowCount = rows.rows();
    ordered = new RowKeys(columns, order, rows.vectors());
    key = order.isEmpty() ? null : rows.vectors().get(order.get(0).column());
    descending = !order.isEmpty() && order.get(0).descending();
    RowKeys partitions = new RowKeys(columns, partition, rows.vectors());
    partitionStarts = Heap.ints(rowCount);
    peerStarts = Heap.ints(rowCount);
    for (int row = 1; row < rowCount; row++) {
      boolean same = partitions.compare(0, row - 1, partitions, row) == 0;
      partitionStarts[row] = same ? partitionStarts[row - 1] : row;
      peerStarts[row] =
          same && ordered.compare(0, row - 1, ordered, row) == 0 ? peerStarts[row - 1] : row;
    }
    partitionEnds = ends(partitionStarts);
    peerEnds = ends(peerStarts);
  }

  private int[] ends(int[] starts) {
    int[] ends = Heap.ints(rowCount);
    for (int row = rowCount - 1; row >= 0; row--) {
      ends[row] = row + 1 < rowCount && starts[row + 1] == starts[row] ? ends[row + 1] : row + 1;
    }
    return ends;
  }

  /** The first row of each row's frame; nobody may change the array. */
  int[] starts(WindowCall.Frame frame) {
    return frame.start() == WindowCall.Frame.FIRST
        ? partitionStarts
        : bounds(frame.rows(), frame.start(), 0);
  }

  /** The end of each row's frame; nobody may change the array. */
  int[] ends(WindowCall.Frame frame) {
    return frame.end() == WindowCall.Frame.LAST
        ? partitionEnds
        : bounds(frame.rows(), frame.end(), 1);
  }

  /**
   * @param behind 0 for the first row at an offset, 1 for the first row behind it
   */
  private int[] bounds(boolean rows, long offset, int behind) {
    int[] peers = behind == 0 ? peerStarts : peerEnds;
    if (!rows && offset == 0) {
      return peers;
    }
    int[] bounds = Heap.ints(rowCount);
    int bound = 0;
    for (int row = 0; row < rowCount; row++) {
      if (rows) {
        bound =
            (int)
                Math.max(partitionStarts[row], Math.min(partitionEnds[row], row + offset + behind));
      } else if (unmeasured(row)) {
        bound = peers[row];
      } else {
        bound = Math.max(bound, partitionStarts[row]);
        while (bound < partitionEnds[row]
            && (unmeasured(bound) ? bound < row : compare(bound, row, offset) < behind)) {
          bound++;
        }
      }
      bounds[row] = bound;
    }
    return bounds;
  }

  /** NULL and NaN have no distance to any value. */
  private boolean unmeasured(int row) {
    return key.isNull(row)
        || key instanceof FloatingPointVector floats && Double.isNaN(floats.getValueAsDouble(row));
  }

  /** Compares the key of a row with that of the current row, moved along the order by an offset. */
  private int compare(int row, int current, long offset) {
    if (key instanceof FloatingPointVector floats) {
      double sign = descending ? -1 : 1;
      double value = sign * floats.getValueAsDouble(row);
      double moved = sign * floats.getValueAsDouble(current) + (double) offset;
      moved = key instanceof Float4Vector ? (float) moved : moved;
      return value < moved ? -1 : value > moved ? 1 : 0;
    }
    long word = ordered.get(0).word(0, current);
    long moved = word + offset;
    boolean overflows = moved < word != offset < 0;
    return overflows ? -Long.signum(offset) : Long.compare(ordered.get(0).word(0, row), moved);
  }
}
