package io.coppice.parts.scan;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.Closing;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.types.pojo.Schema;

/** The batches of a scan with UUIDs as Arrow's canonical extension. Confined to one thread. */
final class UuidBatches implements BatchStream {
  private final BatchStream plain;
  private final VectorSchemaRoot root;

  /**
   * @param plain owned by this stream
   */
  UuidBatches(BatchStream plain, BufferAllocator allocator) {
    this.plain = plain;
    this.root = VectorSchemaRoot.create(Scan.withCanonicalUuids(plain.schema()), allocator);
  }

  static Field canonical(Field field) {
    Map<String, String> metadata = new HashMap<>(field.getMetadata());
    if (field.getType() instanceof ArrowType.FixedSizeBinary
        && ArrowMapping.typeOf(field).bare() == PlainType.UUID) {
      metadata.put(
          ArrowType.ExtensionType.EXTENSION_METADATA_KEY_NAME, ArrowMapping.UUID_EXTENSION);
      metadata.put(ArrowType.ExtensionType.EXTENSION_METADATA_KEY_METADATA, "");
    }
    return new Field(
        field.getName(),
        new FieldType(field.isNullable(), field.getType(), null, metadata),
        field.getChildren().stream().map(UuidBatches::canonical).toList());
  }

  @Override
  public Schema schema() {
    return root.getSchema();
  }

  @Override
  public boolean next() throws IOException {
    if (!plain.next()) {
      return false;
    }
    int rows = plain.batch().getRowCount();
    for (int i = 0; i < root.getFieldVectors().size(); i++) {
      FieldVector from = plain.batch().getVector(i);
      FieldVector to = root.getVector(i);
      if (hasUuid(to.getField())) {
        // Copied, because the buffers of a batch may be shared with other columns.
        to.clear();
        Gather.appendRange(from, 0, rows, to, 0);
        Vectors.finish(to, rows);
        reverseHalves(to);
      } else {
        from.makeTransferPair(to).transfer();
      }
    }
    root.setRowCount(rows);
    return true;
  }

  private static boolean hasUuid(Field field) {
    return ArrowMapping.isCanonicalUuid(field)
        || field.getChildren().stream().anyMatch(UuidBatches::hasUuid);
  }

  private static void reverseHalves(FieldVector vector) {
    vector.getChildrenFromFields().forEach(UuidBatches::reverseHalves);
    if (ArrowMapping.isCanonicalUuid(vector.getField())) {
      long data = Vectors.data(vector);
      for (long at = data; at < data + 16L * vector.getValueCount(); at += 8) {
        Memory.putLong(at, Long.reverseBytes(Memory.getLong(at)));
      }
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return root;
  }

  @Override
  public ScanReport report() {
    return plain.report();
  }

  @Override
  public void close() throws IOException {
    Closing.all(root, plain);
  }
}
