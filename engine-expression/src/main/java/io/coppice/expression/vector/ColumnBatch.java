package io.coppice.expression.vector;

import io.coppice.parts.column.IndexedVector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows as they pass between the operators of a query: a {@link BatchColumn} for each field of a
 * schema. Valid until its maker moves to the next batch. Confined to one thread.
 *
 * @param results what the thread has computed of dictionaries, also for earlier batches
 */
public record ColumnBatch(
    Schema schema, List<BatchColumn> columns, int rows, DictionaryResults results) {
  private static final int MAX_SEARCHED_FIELDS = 32;

  /** The first place of each name in a schema. */
  record Places(Schema schema, Map<String, Integer> byName) {}

  /** The vectors of an Arrow batch, which are borrowed. */
  public static ColumnBatch of(VectorSchemaRoot batch, BatchMemory memory) {
    return new ColumnBatch(
        batch.getSchema(),
        BatchColumn.of(batch.getFieldVectors(), batch.getRowCount(), memory),
        batch.getRowCount(),
        new DictionaryResults());
  }

  /** The first column of a name, or null. */
  public BatchColumn column(String name) {
    int place = place(name);
    return place < 0 ? null : columns.get(place);
  }

  /** The first field of a name, which must be there. */
  public Field field(String name) {
    return schema.getFields().get(place(name));
  }

  private int place(String name) {
    List<Field> fields = schema.getFields();
    if (fields.size() > MAX_SEARCHED_FIELDS) {
      return placeAmongMany(name);
    }
    for (int i = 0; i < fields.size(); i++) {
      if (fields.get(i).getName().equals(name)) {
        return i;
      }
    }
    return -1;
  }

  @SuppressWarnings("ReferenceEquality") // comparing schemas would cost more than the search
  private int placeAmongMany(String name) {
    Places places = results.places;
    if (places == null || places.schema() != schema) {
      Map<String, Integer> byName = new HashMap<>();
      for (int i = 0; i < schema.getFields().size(); i++) {
        byName.putIfAbsent(schema.getFields().get(i).getName(), i);
      }
      places = new Places(schema, byName);
      results.places = places;
    }
    return places.byName().getOrDefault(name, -1);
  }

  /** Other columns that the same thread has made from these. */
  public ColumnBatch with(Schema other, List<BatchColumn> others, int rowCount) {
    return new ColumnBatch(other, others, rowCount, results);
  }

  /** Some of the rows. Nothing is copied until their values are asked for. */
  public ColumnBatch pick(Selection selection, BatchMemory memory) {
    List<BatchColumn> picked = new ArrayList<>(columns.size());
    for (BatchColumn column : columns) {
      picked.add(column.pick(selection, memory));
    }
    return with(schema, picked, selection.count());
  }

  /** Each column as it is {@linkplain BatchColumn#indexed best written}. */
  public List<IndexedVector> indexed() {
    return columns.stream().map(BatchColumn::indexed).toList();
  }

  /** The rows in Arrow vectors, which are borrowed. */
  public VectorSchemaRoot toArrow() {
    return new VectorSchemaRoot(schema, BatchColumn.vectors(columns), rows);
  }
}
