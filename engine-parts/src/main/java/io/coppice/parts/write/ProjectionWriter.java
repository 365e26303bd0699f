package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.projection.ProjectedBlock;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Writes the projection of a block of rows as a part. Any thread may use it. */
final class ProjectionWriter {
  private final Projection projection;
  private final TableDefinition table;
  private final TableKeys keys;
  private final BufferAllocator allocator;

  ProjectionWriter(Projection projection, BufferAllocator allocator) {
    this.projection = projection;
    this.table = projection.table();
    this.allocator = allocator;
    Map<String, DataType> types = new LinkedHashMap<>();
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    this.keys = new TableKeys(table, ExpressionCompiler.of(types).forKeys());
  }

  Projection projection() {
    return projection;
  }

  /**
   * Writes it into a directory, which is made here.
   *
   * @param inputs of the projection, by their names; borrowed. Rows with equal keys keep this order
   */
  ChecksumsFile write(
      PartWriter writer, Disk disk, String directory, List<FieldVector> inputs, int rows)
      throws IOException {
    List<FieldVector> owned = new ArrayList<>();
    try (ProjectedBlock block = ProjectedBlock.of(projection, inputs, rows, allocator);
        TableKeys.Evaluated key =
            keys.evaluate(keys.sorting(), block.columns(), block.rows(), allocator)) {
      disk.createDirectories(directory);
      PartWriter.Result result =
          writer.write(disk.within(directory), table, sorted(block, key, owned), Optional.empty());
      if (table.settings().fsyncPartDirectory()) {
        disk.syncDirectory(directory);
      }
      return result.checksums();
    } catch (EngineException e) {
      throw e.within("projection " + projection.name());
    } finally {
      Vectors.close(owned);
    }
  }

  private PartWriter.Block sorted(
      ProjectedBlock block, TableKeys.Evaluated key, List<FieldVector> owned) {
    List<SortOrder.Key> elements = new ArrayList<>();
    for (int i = 0; i < key.vectors().size(); i++) {
      DataType type = keys.sorting().get(i).expression().type();
      elements.add(new SortOrder.Key(key.vectors().get(i), type, false));
    }
    Optional<int[]> order = SortOrder.permutation(elements, block.rows());
    List<FieldVector> columns =
        block.columns().stream().map(column -> taken(column, order, owned)).toList();
    List<PartWriter.KeyColumn> primary = new ArrayList<>();
    for (int i = 0; i < elements.size(); i++) {
      Optional<Integer> column = keys.sorting().get(i).column();
      primary.add(
          new PartWriter.KeyColumn(
              column.isPresent()
                  ? columns.get(column.get())
                  : taken(elements.get(i).vector(), order, owned),
              elements.get(i).type()));
    }
    int[] all = IntStream.range(0, block.rows()).toArray();
    return new PartWriter.Block(
        block.rows(),
        columns,
        primary,
        Map.of(),
        List.of(),
        0,
        new PartWriter.Origin(block.columns(), block.rows(), all, new HashMap<>()));
  }

  private FieldVector taken(FieldVector vector, Optional<int[]> order, List<FieldVector> owned) {
    if (order.isEmpty()) {
      return vector;
    }
    FieldVector taken = Gather.take(vector, order.get(), order.get().length, allocator);
    owned.add(taken);
    return taken;
  }
}
