package io.coppice.query.exec;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.DictionaryRows;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A LowCardinality column that a scan gives as codes. Confined to one thread at a time. */
final class CodedInput implements AutoCloseable {
  private final DictionaryRows rows;
  private FieldVector known;
  private TypedExpression.Batch dictionary;

  CodedInput(String name, DataType type, BufferAllocator allocator) {
    this.rows = new DictionaryRows(name, type, allocator);
  }

  DictionaryRows rows() {
    return rows;
  }

  /** The dictionary of the present rows. It is the same batch while the values are the same. */
  TypedExpression.Batch dictionary() {
    FieldVector values = rows.values();
    if (!values.equals(known)) {
      dictionary =
          new TypedExpression.Batch(
              new VectorSchemaRoot(
                  List.of(values.getField()), List.of(values), values.getValueCount()));
      known = values;
    }
    return dictionary;
  }

  @Override
  public void close() {
    rows.close();
  }
}
