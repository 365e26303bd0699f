package io.coppice.parts.sent;

import io.coppice.base.hash.SipHash;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Hashes which rows each block of an insert has, whatever their order in it. The first block has
 * the rows that the others lack, so an insert of one block hashes nothing. Confined to one thread
 * at a time.
 */
public final class BlockContents {
  /** More rows are several batches, and may be several blocks in another order. */
  private static final long MAX_BATCH_ROWS = 65_409;

  private long hash;
  private long rowCount;
  private boolean several;

  /**
   * Adds some rows of a block, which are borrowed for the call.
   *
   * @param steady whether a retry has the same values in a column
   */
  public void add(long block, VectorSchemaRoot rows, Predicate<String> steady) {
    rowCount += rows.getRowCount();
    if (block > 0) {
      several = true;
      List<FieldVector> columns =
          rows.getFieldVectors().stream().filter(column -> steady.test(column.getName())).toList();
      for (long row : ColumnHashes.ofEachRow(columns, rows.getRowCount())) {
        hash += SipHash.combine(row, block);
      }
    }
  }

  /** Empty if the rows are one block in every order. */
  public Optional<SplitClaim> claim(long depth, String token) {
    return several || rowCount > MAX_BATCH_ROWS
        ? Optional.of(SplitClaim.of(SplitClaim.Kind.BLOCKS, depth, token, hash, several))
        : Optional.empty();
  }

  /** The claim of several blocks in a fixed order. */
  public static SplitClaim ordered(long depth, String token) {
    return SplitClaim.of(SplitClaim.Kind.BLOCKS, depth, token, 0, false);
  }
}
