package io.coppice.engine.view;

import io.coppice.base.time.TimeSource;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.InsertFold;
import io.coppice.merge.run.MergeOptions;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.BlockFold;
import io.coppice.parts.write.SortOrder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Merges the rows of a temporary table whose engine folds equal keys. Each read does so, and thus
 * sees the table as FINAL would show it. Immutable.
 */
public final class MemoryMerge {
  private final TableDefinition table;
  private final Surroundings surroundings;

  /**
   * @throws EngineException if no MergeTree table could be defined so
   */
  public MemoryMerge(CreateTable create, Map<String, Literal> allowing, TimeSource time) {
    Map<String, Literal> settings = new LinkedHashMap<>(allowing);
    settings.putAll(create.settings());
    this.table = TableDefinition.of(create.with(settings), Profile.MODERN);
    this.surroundings = Surroundings.on(time).atThisMoment();
    CreateCheck.check(table);
  }

  /** Whether a merge of all rows of such a table leaves just what FINAL gives. */
  public static boolean serves(CreateTable create) {
    return create.engineName().matches("(Replacing|Summing|Aggregating|Coalescing)MergeTree")
        && create.engine().orElseThrow().arguments().size() < 2
        && create.partitionBy().isEmpty();
  }

  /** The merged rows, which the caller closes; empty if none is left. */
  public Optional<VectorSchemaRoot> of(List<VectorSchemaRoot> batches, BufferAllocator allocator) {
    if (batches.isEmpty()) {
      return Optional.empty();
    }
    BlockFold fold =
        InsertFold.of(
                table.with(TableSettings.defaults(Profile.MODERN)),
                MergeOptions.DEFAULTS,
                surroundings)
            .orElseThrow();
    try (VectorSchemaRoot sorted = sorted(batches, allocator)) {
      BlockFold.Folded left = fold.fold(sorted.getFieldVectors(), sorted.getRowCount(), allocator);
      return left.rows() == 0
          ? Optional.empty()
          : Optional.of(new VectorSchemaRoot(sorted.getSchema(), left.columns(), left.rows()));
    }
  }

  private VectorSchemaRoot sorted(List<VectorSchemaRoot> batches, BufferAllocator allocator) {
    int rows = batches.stream().mapToInt(VectorSchemaRoot::getRowCount).reduce(0, Math::addExact);
    List<FieldVector> columns = new ArrayList<>();
    List<SortOrder.Key> keys = new ArrayList<>();
    try {
      Map<String, DataType> types = new LinkedHashMap<>();
      for (ColumnDefinition column : table.storedColumns()) {
        types.put(column.name(), column.type());
        FieldVector whole =
            ArrowMapping.field(column.name(), column.type()).createVector(allocator);
        columns.add(whole);
        int at = 0;
        for (VectorSchemaRoot batch : batches) {
          Gather.appendRange(batch.getVector(column.name()), 0, batch.getRowCount(), whole, at);
          at += batch.getRowCount();
        }
        Vectors.finish(whole, rows);
      }
      VectorSchemaRoot all = new VectorSchemaRoot(columns);
      ExpressionCompiler compiler = ExpressionCompiler.of(types).in(surroundings).forKeys();
      for (Expression element : table.sortingKey()) {
        TypedExpression key = compiler.compile(element);
        keys.add(
            new SortOrder.Key(
                key.evaluate(all, allocator), key.type(), table.descending().get(keys.size())));
      }
      return SortOrder.permutation(keys, rows)
          .map(order -> BatchCopy.of(all, order, allocator))
          .orElseGet(() -> BatchCopy.of(all, allocator));
    } finally {
      keys.forEach(key -> key.vector().close());
      Vectors.close(columns);
    }
  }
}
