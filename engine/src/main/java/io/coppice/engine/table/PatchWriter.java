package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.MatchedRows;
import io.coppice.merge.mutate.UpdatedRows;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PatchParts;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Writes the patch parts of one version into temporary directories of their table. Closing it
 * deletes those that are not taken. Confined to one thread.
 */
public final class PatchWriter implements AutoCloseable {
  private final TableState table;
  private final long version;
  private final String prefix;
  private final PartBuilder builder;
  private boolean taken;

  /**
   * @param columns those that get values, in the order of the table
   */
  public PatchWriter(
      TableState table,
      TableDefinition definition,
      List<ColumnDefinition> columns,
      long version,
      Surroundings surroundings) {
    this.table = table;
    this.version = version;
    this.prefix = table.temporary() + "_";
    PatchParts parts = PatchParts.of(definition, columns, version);
    this.builder =
        PartBuilder.open(parts.table(), table.directory(), surroundings, table.allocator())
            .patching(parts)
            .staging(prefix)
            .placing(table.smallParts().placement(Optional.empty()));
  }

  /** Opens a scan of the rows that an update is about, with the columns that {@link #add} needs. */
  public static BatchStream open(TableState table, Scan matching, UpdatedRows update)
      throws IOException {
    Set<String> read = new LinkedHashSet<>(update.inputs());
    read.addAll(PatchParts.PLACE);
    return matching.columns(List.copyOf(read)).open(table.allocator());
  }

  /** Adds the new values of the rows of a scan; empty if those are more than a limit. */
  public Optional<MatchedRows> add(BatchStream found, UpdatedRows update, long maxRows)
      throws IOException {
    MatchedRows matched = new MatchedRows();
    matched.cells().addColumns(update.columns().stream().map(ColumnDefinition::name).toList());
    while (found.next()) {
      Cancellation.current().check();
      VectorSchemaRoot batch = found.batch();
      if (batch.getRowCount() > maxRows - matched.count()) {
        return Optional.empty();
      }
      if (batch.getRowCount() > 0) {
        matched.add(batch);
        update.compute(batch, PatchParts.PLACE, table.allocator(), builder::add);
      }
    }
    return Optional.of(matched);
  }

  /** Adds some rows of the vectors of its columns and of {@link PatchParts#PLACE}. */
  public void add(List<FieldVector> vectors, int[] rows) throws IOException {
    if (rows.length == 0) {
      return;
    }
    List<FieldVector> chosen = new ArrayList<>();
    try {
      vectors.forEach(one -> chosen.add(Gather.take(one, rows, rows.length, table.allocator())));
      builder.add(
          new VectorSchemaRoot(
              chosen.stream().map(FieldVector::getField).toList(), chosen, rows.length));
    } finally {
      Vectors.close(chosen);
    }
  }

  /** Writes the parts, and returns their directories by names with new block numbers. */
  public Map<PartName, String> finish() throws IOException {
    Map<PartName, String> parts = new LinkedHashMap<>();
    for (WrittenPart part : builder.finish()) {
      long block = table.nextBlock();
      parts.put(
          new PartName(part.name().partition(), block, block, 0, version), prefix + part.name());
    }
    return parts;
  }

  /** Leaves the directories to the caller. */
  public void take() {
    taken = true;
  }

  @Override
  public void close() {
    builder.close();
    if (!taken && table.isOpen()) {
      Cleanup.run("delete the temporary files of a patch", builder::deleteStaged);
    }
  }
}
