package io.coppice.parts.sent;

import io.coppice.base.hash.SipHash;
import java.util.ArrayList;
import java.util.List;

/** Hashes where the blocks of an insert end. Confined to one thread at a time. */
public final class BlockSizes {
  private final List<SplitClaim.Run> runs = new ArrayList<>();
  private long hash;
  private long rowCount;
  private boolean several;

  /** Adds the next block. */
  public void add(long rows) {
    several = rowCount > 0;
    int last = runs.size() - 1;
    if (last >= 0 && runs.get(last).rows() == rows) {
      runs.set(last, new SplitClaim.Run(runs.get(last).blocks() + 1, rows));
    } else {
      runs.add(new SplitClaim.Run(1, rows));
    }
    rowCount += rows;
    hash = SipHash.combine(hash, rows);
  }

  public boolean hasSeveral() {
    return several;
  }

  public boolean isEmpty() {
    return rowCount == 0;
  }

  /**
   * The claim after the last block. An insert with another number of rows is no retry, and has
   * another id. {@link SplitClaim#inPartition} catches it.
   */
  public SplitClaim claim(long depth, String token) {
    return SplitClaim.of(SplitClaim.Kind.SIZES, depth, token + ":rows-" + rowCount, hash, several)
        .withRuns(several ? runs : List.of());
  }

  /** The claim of an insert that is one block. */
  public static SplitClaim ofOne(String token, long rows) {
    BlockSizes one = new BlockSizes();
    one.add(rows);
    return one.claim(0, token);
  }
}
