package io.coppice.engine.store;

import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.write.PatchParts;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The rows that the condition of a DELETE or UPDATE has found. Confined to one thread. */
public final class MatchedRows {
  private final ChangedCells cells = new ChangedCells();
  private final Map<String, Long> counts = new HashMap<>();
  private long count;

  /** The name of the part that a batch of a scan is of. */
  public static String partOf(VectorSchemaRoot batch) {
    BaseVariableWidthVector names = (BaseVariableWidthVector) batch.getVector(PatchParts.PART);
    return new String(names.get(0), StandardCharsets.UTF_8);
  }

  /** Counts rows of a part, whose ids are not known. */
  public void add(String part, long rowCount) {
    counts.merge(part, rowCount, Long::sum);
    count += rowCount;
  }

  /** Notes the rows of a batch that has their part and their ids. */
  public void add(VectorSchemaRoot batch) {
    String part = partOf(batch);
    add(part, batch.getRowCount());
    String partition = PartName.parseAny(part).partition();
    BaseIntVector blocks = (BaseIntVector) batch.getVector(VirtualColumns.BLOCK_NUMBER);
    BaseIntVector offsets = (BaseIntVector) batch.getVector(VirtualColumns.BLOCK_OFFSET);
    int rows = batch.getRowCount();
    for (int from = 0, to = 1; from < rows; from = to++) {
      long block = blocks.getValueAsLong(from);
      long first = offsets.getValueAsLong(from);
      while (to < rows
          && offsets.getValueAsLong(to) == first + (to - from)
          && blocks.getValueAsLong(to) == block) {
        to++;
      }
      cells.add(partition, block, first, to - from);
    }
  }

  public ChangedCells cells() {
    return cells;
  }

  public long count() {
    return count;
  }

  public long countIn(PartName part) {
    return counts.getOrDefault(part.text(), 0L);
  }
}
