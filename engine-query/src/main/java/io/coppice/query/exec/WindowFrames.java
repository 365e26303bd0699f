package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;

/**
 * The partitions, peers and frames of the rows of a {@link WindowInput}, one piece after the other.
 * Peers are rows that are equal in the window's order. An end is the row behind the last. A bound
 * of a frame moves back from row to row only where months are added to a time. Arrays have an
 * element for each row of the present piece, and hold the numbers of rows in the input.
 */
final class WindowFrames {

  private final WindowInput input;
  private final List<SortKey> partition;
  private final List<SortKey> order;
  private final boolean findsPeers;

  /** The type of the order's first key, without Nullable. */
  private final DataType measured;

  /** For each bound of RANGE, where it stood for the last row of the piece before. */
  private final Map<Bound, Integer> reached = new HashMap<>();

  private final Map<Bound, int[]> bounds = new HashMap<>();
  private WindowInput.Piece piece;
  private int count;
  int[] partitionStarts;
  int[] partitionEnds;

  /** Null if no function needs the peers, as is {@link #peerEnds}. */
  int[] peerStarts;

  int[] peerEnds;

  /**
   * @param behind 0 for the first row at the offset, 1 for the first row behind it
   */
  private record Bound(boolean rows, long offset, int behind, Optional<WindowCall.Limits> limits) {}

  /** One range of rows for each row of the piece. */
  record Ranges(int[] starts, int[] ends) {}

  WindowFrames(
      WindowInput input, List<SortKey> partition, List<SortKey> order, List<WindowCall> calls) {
    this.findsPeers = calls.stream().anyMatch(WindowFrames::needsPeers);

    this.input = input;
    this.partition = partition;
    this.order = order;
    this.measured = order.isEmpty() ? PlainType.NOTHING : input.type(order.get(0).column()).bare();
  }

  private static boolean needsPeers(WindowCall call) {
    WindowCall.Frame frame = call.frame();
    return switch (call.kind()) {
      case RANK, DENSE_RANK, PERCENT_RANK, CUME_DIST -> true;
      default ->
          frame.exclusion() != Window.Exclusion.NO_OTHERS
              || !frame.rows()
                  && (frame.start() != WindowCall.Frame.FIRST
                      || frame.end() != WindowCall.Frame.LAST);
    };
  }

  /** Goes on to the next piece, which is borrowed. */
  void moveTo(WindowInput.Piece next) {
    int first = next.first();
    int continuedUntil = first == 0 || !findsPeers ? 0 : peerEnds[count - 1];
    int peerStart = continuedUntil > first ? peerStarts[count - 1] : first;
    piece = next;
    count = next.block().rows();
    bounds.clear();
    boolean[] changes = Heap.booleans(count);
    new RowKeys(next.block(), partition).markChanges(changes);
    partitionStarts = starts(changes, 0, 0);
    partitionEnds = ends(partitionStarts, input.rowCount());
    if (findsPeers) {
      next.ordered().markChanges(changes);
      peerStarts = starts(changes, first, peerStart);
      peerEnds = ends(peerStarts, continuedUntil >= next.end() ? continuedUntil : lastPeersEnd());
    }
  }

  /** For each row, the last change up to it; {@code first} is the number of the piece's row 0. */
  private int[] starts(boolean[] changes, int first, int ofFirst) {
    int[] starts = Heap.ints(count);
    starts[0] = ofFirst;
    for (int row = 1; row < count; row++) {
      starts[row] = changes[row] ? first + row : starts[row - 1];
    }
    return starts;
  }

  private int[] ends(int[] starts, int ofLast) {
    int[] ends = Heap.ints(count);
    ends[count - 1] = ofLast;
    for (int row = count - 2; row >= 0; row--) {
      ends[row] = starts[row + 1] == starts[row] ? ends[row + 1] : starts[row + 1];
    }
    return ends;
  }

  /** Where the peers of the piece's last row end. */
  private int lastPeersEnd() {
    int end = order.isEmpty() ? input.rowCount() : piece.end();
    for (; end < input.rowCount(); end++) {
      WindowInput.Piece other = input.at(end);
      if (piece.ordered().compare(0, count - 1, other.ordered(), end - other.first()) != 0) {
        break;
      }
    }
    return end;
  }

  /** The first row of each row's frame; nobody may change the array. */
  int[] starts(WindowCall.Frame frame) {
    return frame.start() == WindowCall.Frame.FIRST
        ? partitionStarts
        : bounds.computeIfAbsent(
            new Bound(frame.rows(), frame.start(), 0, frame.limits()), this::compute);
  }

  /** The end of each row's frame; nobody may change the array. */
  int[] ends(WindowCall.Frame frame) {
    return frame.end() == WindowCall.Frame.LAST
        ? partitionEnds
        : bounds.computeIfAbsent(
            new Bound(frame.rows(), frame.end(), 1, frame.limits()), this::compute);
  }

  /** The parts of each row's frame that EXCLUDE leaves, in their order. Any may be empty. */
  List<Ranges> parts(WindowCall.Frame frame) {
    Ranges whole = new Ranges(starts(frame), ends(frame));
    if (frame.exclusion() == Window.Exclusion.NO_OTHERS) {
      return List.of(whole);
    }
    IntUnaryOperator own = row -> piece.first() + row;
    IntUnaryOperator next = row -> piece.first() + row + 1;
    boolean alone = frame.exclusion() == Window.Exclusion.CURRENT_ROW;
    Ranges before = within(whole, row -> 0, alone ? own : row -> peerStarts[row]);
    Ranges behind = within(whole, alone ? next : row -> peerEnds[row], row -> Integer.MAX_VALUE);
    return frame.exclusion() == Window.Exclusion.TIES
        ? List.of(before, within(whole, own, next), behind)
        : List.of(before, behind);
  }

  private Ranges within(Ranges whole, IntUnaryOperator from, IntUnaryOperator to) {
    Ranges part = new Ranges(Heap.ints(count), Heap.ints(count));
    Arrays.setAll(part.starts(), row -> Math.max(whole.starts()[row], from.applyAsInt(row)));
    Arrays.setAll(part.ends(), row -> Math.min(whole.ends()[row], to.applyAsInt(row)));
    return part;
  }

  private int[] compute(Bound of) {
    int[] peers = of.behind() == 0 ? peerStarts : peerEnds;
    if (!of.rows() && of.offset() == 0) {
      return peers;
    }
    int[] found = Heap.ints(count);
    if (of.rows()) {
      long moved = of.offset() + of.behind() + piece.first();
      for (int row = 0; row < count; row++) {
        found[row] =
            (int) Math.max(partitionStarts[row], Math.min(partitionEnds[row], moved + row));
      }
      return found;
    }
    IntBinaryOperator distance = distance(of);
    int bound = reached.getOrDefault(of, 0);
    for (int row = 0; row < count; row++) {
      if (unmeasured(piece, row)) {
        bound = peers[row];
      } else {
        bound = Math.max(bound, partitionStarts[row]);
        while (of.limits().isPresent()
            && bound > partitionStarts[row]
            && !before(bound - 1, row, of, distance)) {
          bound--;
        }
        while (bound < partitionEnds[row] && before(bound, row, of, distance)) {
          bound++;
        }
      }
      found[row] = bound;
    }
    reached.put(of, bound);
    return found;
  }

  /** Compares the key of a row of the input with the bound of a row of the piece. */
  private IntBinaryOperator distance(Bound bound) {
    if (bound.limits().isEmpty()) {
      return (row, current) -> {
        WindowInput.Piece other = input.at(row);
        return compare(other, row - other.first(), current, bound.offset());
      };
    }
    WindowCall.Limits limits = bound.limits().get();
    SortKey by = order.get(0);
    RowKeys ends =
        new RowKeys(
            piece.block(), List.of(by.at(bound.behind() == 0 ? limits.start() : limits.end())));
    return new IntBinaryOperator() {
      private WindowInput.Piece known;
      private RowKeys keys;

      @Override
      @SuppressWarnings("ReferenceEquality") // a piece that is read again has other memory
      public int applyAsInt(int row, int current) {
        WindowInput.Piece other = input.at(row);
        if (other != known) {
          known = other;
          keys = new RowKeys(other.block(), List.of(by.at(limits.key())));
        }
        return keys.compare(0, row - other.first(), ends, current);
      }
    };
  }

  /** Whether a row of the input lies before the bound of a row of the piece. */
  private boolean before(int row, int current, Bound bound, IntBinaryOperator distance) {
    WindowInput.Piece other = input.at(row);
    return unmeasured(other, row - other.first())
        ? row < piece.first() + current
        : distance.applyAsInt(row, current) < bound.behind();
  }

  /** NULL and NaN have no distance to any value. RANGE measures over the one key of the order. */
  private static boolean unmeasured(WindowInput.Piece of, int row) {
    return of.ordered().count() == 0 || of.ordered().get(0).isUnmeasured(row);
  }

  /** Compares the key of a row with that of the current row, moved along the order by an offset. */
  private int compare(WindowInput.Piece other, int row, int current, long offset) {
    if (measured.isFloat()) {
      double sign = order.get(0).descending() ? -1 : 1;
      double value = sign * other.ordered().get(0).floatOf(row);
      double moved = sign * piece.ordered().get(0).floatOf(current) + (double) offset;
      moved = measured == PlainType.FLOAT32 ? (float) moved : moved;
      return value < moved ? -1 : value > moved ? 1 : 0;
    }
    long word = piece.ordered().get(0).word(0, current);
    long moved = word + offset;
    boolean overflows = moved < word != offset < 0;
    return overflows
        ? -Long.signum(offset)
        : Long.compare(other.ordered().get(0).word(0, row), moved);
  }
}
