package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.table.PatchWriter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.set.Part;
import io.coppice.parts.write.PatchParts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Writes some changed cells of one version of a part as patches of another version. Both have their
 * rows at the same offsets. Confined to one thread.
 */
final class CellCopy {
  private static final List<String> IDS =
      PatchParts.PLACE.stream().filter(name -> !name.equals(PatchParts.PART)).toList();

  private final TableWrites writes;
  private final PartName target;

  /** The rows that are not copied yet. */
  private final ChangedCells left;

  private CellCopy(TableWrites writes, PartName target, ChangedCells cells) {
    this.writes = writes;
    this.target = target;
    this.left = cells.within(target);
  }

  /**
   * The patches that give some rows of a part the values, or the absence, of another version. That
   * is empty if it has no rows.
   */
  static List<Part> patches(
      TableWrites writes, ChangedCells cells, Optional<LoadedPart> from, Part to)
      throws IOException {
    CellCopy copy = new CellCopy(writes, to.name(), cells);
    List<String> columns = new ArrayList<>(cells.columns());
    columns.remove(VirtualColumns.ROW_EXISTS);
    List<Part> patches = new ArrayList<>();
    if (from.isPresent()) {
      patches.addAll(copy.copy(from.get(), columns, false));
    }
    patches.addAll(copy.copy(writes.read(to), List.of(), true));
    return patches;
  }

  /** Takes the rows that are left from those that a part shows. */
  private List<Part> copy(LoadedPart part, List<String> columns, boolean deletes)
      throws IOException {
    if (left.rowCount() == 0) {
      return List.of();
    }
    List<String> read = new ArrayList<>(IDS);
    read.addAll(columns);
    try (PatchWriter writer =
            writes.patches.writer(deletes ? List.of(VirtualColumns.ROW_EXISTS) : columns);
        BatchStream rows =
            Scan.of(part)
                .table(writes.definition())
                .in(writes.files.surroundings())
                .usingColumnCache(false)
                .columns(read)
                .open(writes.table.allocator())) {
      while (rows.next()) {
        Cancellation.current().check();
        int[] chosen = take(rows.batch());
        if (chosen.length > 0 && (deletes || !columns.isEmpty())) {
          add(writer, rows.batch(), chosen, deletes);
        }
      }
      return writes.patches.adopt(writer);
    }
  }

  private int[] take(VectorSchemaRoot batch) {
    BaseIntVector blocks = (BaseIntVector) batch.getVector(VirtualColumns.BLOCK_NUMBER);
    BaseIntVector offsets = (BaseIntVector) batch.getVector(VirtualColumns.BLOCK_OFFSET);
    return IntStream.range(0, batch.getRowCount())
        .filter(
            row ->
                left.remove(
                    target.partition(), blocks.getValueAsLong(row), offsets.getValueAsLong(row)))
        .toArray();
  }

  private void add(PatchWriter writer, VectorSchemaRoot batch, int[] chosen, boolean deletes)
      throws IOException {
    byte[] name = target.text().getBytes(StandardCharsets.UTF_8);
    try (VarCharVector names = new VarCharVector(PatchParts.PART, writes.table.allocator());
        UInt1Vector mask = new UInt1Vector(VirtualColumns.ROW_EXISTS, writes.table.allocator())) {
      for (int row : chosen) {
        names.setSafe(row, name);
        mask.setSafe(row, 0);
      }
      names.setValueCount(batch.getRowCount());
      mask.setValueCount(batch.getRowCount());
      List<FieldVector> vectors = new ArrayList<>(batch.getFieldVectors());
      vectors.addAll(deletes ? List.of(names, mask) : List.of(names));
      writer.add(vectors, chosen);
    }
  }
}
