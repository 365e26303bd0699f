package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.arrow.vector.BaseIntVector;

/**
 * Finds the partitions in which rows may have equal pairs of {@code _block_number} and {@code
 * _block_offset}, so that a patch would change rows that it is not meant for. ClickHouse and
 * release bb22a77 write such parts when they store only the offsets, or attach parts of another
 * table.
 *
 * <p>The ids of a part are read once. Parts that are made of checked ones need no check.
 * Thread-safe.
 */
public final class RowIdCheck {
  /** The offsets of that many blocks are held at a time. */
  private static final long BLOCKS_PER_PASS = 1 << 18;

  private static final List<String> IDS =
      List.of(VirtualColumns.BLOCK_NUMBER, VirtualColumns.BLOCK_OFFSET);

  private final TableState table;
  private final SnapshotReader reader;

  public RowIdCheck(TableState table) {
    this.table = table;
    this.reader = new SnapshotReader(table);
  }

  /** The partitions of those of some parts whose ids are repeated or not its own. */
  public Set<String> ambiguous(Predicate<PartName> among) throws IOException {
    Set<String> found = new TreeSet<>();
    for (boolean again = true; again; ) {
      again = false;
      for (Part part : table.partSet().active()) {
        PartName name = part.name();
        if (!name.patch()
            && !part.hasOwnIds()
            && among.test(name)
            && !found.contains(name.partition())) {
          if (!hasOwnIds(name)) {
            found.add(name.partition());
          } else if (part.state() == PartState.ACTIVE) {
            part.noteOwnIds();
          } else {
            again = true; // it was merged, maybe before it was read
          }
        }
      }
    }
    return found;
  }

  private boolean hasOwnIds(PartName part) throws IOException {
    for (long next = part.minBlock(); next != Long.MAX_VALUE; ) {
      long from = next;
      next = Long.MAX_VALUE; // patches take block numbers too, so most have no rows
      ChangedCells seen = new ChangedCells();
      try (BatchStream rows =
          reader
              .scanCommitted(part::equals)
              .usingColumnCache(false)
              .columns(IDS)
              .open(table.allocator())) {
        while (rows.next()) {
          Cancellation.current().check();
          BaseIntVector blocks = (BaseIntVector) rows.batch().getVector(0);
          BaseIntVector offsets = (BaseIntVector) rows.batch().getVector(1);
          for (int row = 0; row < rows.batch().getRowCount(); row++) {
            long block = blocks.getValueAsLong(row);
            long offset = offsets.getValueAsLong(row);
            if (block < part.minBlock() || block > part.maxBlock()) {
              return false;
            }
            // Only a part of more than four billion rows without ids leads to larger offsets.
            if (block >= from + BLOCKS_PER_PASS) {
              next = Math.min(next, block);
            } else if (block >= from
                && offset >>> Integer.SIZE == 0
                && !seen.add(part.partition(), block, offset)) {
              return false;
            }
          }
        }
      }
    }
    return true;
  }
}
