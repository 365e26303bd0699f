package io.coppice.distributed.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.distributed.rebalance.MovePlan.Piece;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MovePlanTest {
  /** Equal pieces of some partitions on the first shards. */
  private static List<Piece> months(int shards, int partitions) {
    List<Piece> pieces = new ArrayList<>();
    for (int i = 0; i < shards * partitions; i++) {
      pieces.add(new Piece(1 + i % shards, "p" + i / shards, 100, 1));
    }
    return pieces;
  }

  private static long[] after(List<Integer> weights, Set<Integer> emptied, List<Piece> pieces) {
    long[] rows = new long[weights.size()];
    pieces.forEach(piece -> rows[piece.shard() - 1] += piece.rowCount());
    for (Move move : new MovePlan(weights, emptied, pieces, List.of()).moves()) {
      rows[move.from() - 1] -= move.rowCount();
      rows[move.to() - 1] += move.rowCount();
    }
    return rows;
  }

  @Test
  void shardsGetTheSharesOfTheirWeightsWithTheFewestMoves() {
    assertThat(after(List.of(1, 1, 1), Set.of(), months(2, 12))).containsExactly(800, 800, 800);
    assertThat(new MovePlan(List.of(1, 1, 1), Set.of(), months(2, 12), List.of()).moves())
        .hasSize(8);
    assertThat(after(List.of(1, 1, 2), Set.of(), months(2, 12))).containsExactly(600, 600, 1200);
    assertThat(after(List.of(1, 1), Set.of(), months(1, 2))).containsExactly(100, 100);
  }

  @Test
  void aShardOfWeightZeroKeepsItsRowsUnlessItIsToBeEmptied() {
    assertThat(after(List.of(0, 1, 1), Set.of(), months(2, 12))).containsExactly(1200, 600, 600);
    assertThat(after(List.of(0, 1, 1), Set.of(1), months(2, 12))).containsExactly(0, 1200, 1200);
  }

  @Test
  void aTableOfOnePartitionIsNotPassedAround() {
    assertThat(new MovePlan(List.of(1, 1, 1), Set.of(), months(2, 1), List.of()).moves()).isEmpty();
  }

  @Test
  void manyUnequalPartitionsEndNearTheirShares() {
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    List<Piece> pieces = new ArrayList<>();
    months(3, 1000)
        .forEach(
            one ->
                pieces.add(new Piece(one.shard(), one.partition(), 1 + random.nextInt(9999), 1)));
    long share = pieces.stream().mapToLong(Piece::rowCount).sum() / 5;
    for (long rows : after(List.of(1, 1, 1, 1, 1), Set.of(), pieces)) {
      assertThat(rows).as("seed %d", Seeds.seed()).isBetween(share * 94 / 100, share * 106 / 100);
    }
  }
}
