package io.coppice.distributed.rebalance;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Chooses moves, as a function of the rows alone: merges change bytes, and two commands must choose
 * alike. Each move lowers the sum of rows² / weight by as much as one can. Used once.
 */
final class MovePlan {
  /** Shards that are this near to their shares are even. */
  private static final double TOLERANCE = 0.05;

  private final List<Integer> weights;
  private final Set<Integer> emptied;
  private final List<Piece> movable = new ArrayList<>();
  private final long[] rows;

  /** The shards that are to have rows. */
  private final List<Integer> sharing;

  /** What one shard has of one partition. */
  record Piece(int shard, String partition, long rowCount, long sizeBytes) {}

  /**
   * A plan that is not made yet.
   *
   * @param weights of the shards in their order; one of weight 0 gets no rows
   * @param emptied if there are any, only these shards give rows
   * @param done earlier moves, whose rows do not move again
   */
  MovePlan(List<Integer> weights, Set<Integer> emptied, List<Piece> pieces, List<Move> done) {
    this.weights = weights;
    this.emptied = emptied;
    this.rows = new long[weights.size() + 1];
    this.sharing =
        IntStream.rangeClosed(1, weights.size())
            .filter(shard -> weight(shard) > 0 && !emptied.contains(shard))
            .boxed()
            .toList();
    Set<String> settled = new HashSet<>();
    for (Move move : done) {
      settled.addAll(
          List.of(move.from() + " " + move.partition(), move.to() + " " + move.partition()));
    }
    for (Piece piece : pieces) {
      rows[piece.shard()] += piece.rowCount();
      if ((emptied.isEmpty() ? sharing : emptied).contains(piece.shard())
          && !settled.contains(piece.shard() + " " + piece.partition())) {
        movable.add(piece);
      }
    }
  }

  private double weight(int shard) {
    return weights.get(shard - 1);
  }

  List<Move> moves() {
    List<Move> moves = new ArrayList<>();
    for (Optional<Move> next = next(); next.isPresent(); next = next()) {
      Move move = next.get();
      moves.add(move);
      rows[move.from()] -= move.rowCount();
      rows[move.to()] += move.rowCount();
      movable.removeIf(
          piece ->
              piece.partition().equals(move.partition())
                  && (piece.shard() == move.from() || piece.shard() == move.to()));
    }
    return moves;
  }

  private Optional<Move> next() {
    if (!emptied.isEmpty()) {
      return movable.stream()
          .max(Comparator.comparingLong(Piece::rowCount))
          .flatMap(
              piece ->
                  sharing.stream()
                      .min(Comparator.comparingDouble(to -> cost(to, piece.rowCount())))
                      .map(to -> move(piece, to)));
    }
    double perWeight =
        sharing.stream().mapToDouble(shard -> rows[shard]).sum()
            / sharing.stream().mapToDouble(this::weight).sum();
    for (int to : sharing.stream().sorted(Comparator.comparingDouble(this::load)).toList()) {
      Optional<Move> best =
          movable.stream()
              .filter(
                  piece ->
                      load(piece.shard()) > perWeight * (1 + TOLERANCE)
                          || load(to) < perWeight * (1 - TOLERANCE))
              // A move that only exchanges the places of two shards is not worth its transfer.
              .filter(piece -> gain(piece, to) > piece.rowCount() * perWeight * TOLERANCE)
              .max(Comparator.comparingDouble(piece -> gain(piece, to)))
              .map(piece -> move(piece, to));
      if (best.isPresent()) {
        return best;
      }
    }
    return Optional.empty();
  }

  private double load(int shard) {
    return rows[shard] / weight(shard);
  }

  /** By how much more rows raise a shard's term of the sum. */
  private double cost(int shard, long more) {
    return more * (2.0 * rows[shard] + more) / weight(shard);
  }

  private double gain(Piece piece, int to) {
    return -cost(piece.shard(), -piece.rowCount()) - cost(to, piece.rowCount());
  }

  private static Move move(Piece piece, int to) {
    return new Move(piece.partition(), piece.shard(), to, piece.rowCount(), piece.sizeBytes());
  }
}
