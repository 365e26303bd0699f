package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.TimeStampVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.ipc.message.ArrowFieldNode;
import org.apache.arrow.vector.ipc.message.ArrowRecordBatch;
import org.apache.arrow.vector.types.TimeUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.types.pojo.Schema;

/** A scan's batches in the Arrow types that other programs expect; see {@link ArrowExport}. */
final class ExportReader extends ArrowReader {
  private static final List<TimeUnit> UNITS =
      List.of(TimeUnit.SECOND, TimeUnit.MILLISECOND, TimeUnit.MICROSECOND, TimeUnit.NANOSECOND);

  private final BatchStream batches;

  ExportReader(BatchStream batches, BufferAllocator allocator) {
    super(allocator);
    boolean converts = !Scan.withCanonicalUuids(batches.schema()).equals(batches.schema());
    this.batches =
        Scan.withJsonText(
            converts ? Scan.withCanonicalUuids(batches, allocator) : batches, allocator);
  }

  @Override
  protected Schema readSchema() {
    return new Schema(batches.schema().getFields().stream().map(ExportReader::exported).toList());
  }

  private static Field exported(Field field) {
    return new Field(
        field.getName(),
        new FieldType(
            field.isNullable(),
            converted(field).orElse(field.getType()),
            null,
            field.getMetadata()),
        field.getChildren().stream().map(ExportReader::exported).toList());
  }

  /** The type in place of an integer that stands for something else. */
  private static Optional<ArrowType> converted(Field field) {
    if (!(field.getType() instanceof ArrowType.Int)) {
      return Optional.empty();
    }
    DataType type = ArrowMapping.typeOf(field).bare();
    if (type.isInstant()) {
      return Optional.of(
          new ArrowType.Timestamp(UNITS.get((type.scale() + 2) / 3), ArrowMapping.zone(type)));
    }
    return type.isEnum() ? Optional.of(ArrowType.Utf8.INSTANCE) : Optional.empty();
  }

  @Override
  public boolean loadNextBatch() throws IOException {
    prepareLoadNextBatch();
    if (!batches.next()) {
      return false;
    }
    List<ArrowFieldNode> nodes = new ArrayList<>();
    List<ArrowBuf> buffers = new ArrayList<>();
    List<FieldVector> made = new ArrayList<>();
    try {
      batches.batch().getFieldVectors().forEach(vector -> unload(vector, nodes, buffers, made));
      loadRecordBatch(new ArrowRecordBatch(batches.batch().getRowCount(), nodes, buffers));
      return true;
    } finally {
      Vectors.close(made);
    }
  }

  private void unload(
      FieldVector stored,
      List<ArrowFieldNode> nodes,
      List<ArrowBuf> buffers,
      List<FieldVector> made) {
    FieldVector vector = stored;
    if (converted(stored.getField()).isPresent()) {
      vector = exported(stored.getField()).createVector(allocator);
      made.add(vector);
      convert(stored, vector);
    }
    nodes.add(new ArrowFieldNode(vector.getValueCount(), vector.getNullCount()));
    buffers.addAll(vector.getFieldBuffers());
    vector.getChildrenFromFields().forEach(child -> unload(child, nodes, buffers, made));
  }

  private static void convert(FieldVector from, FieldVector to) {
    DataType type = ArrowMapping.typeOf(from.getField()).bare();
    Map<Long, byte[]> names = new HashMap<>();
    if (type instanceof DataType.EnumType entries) {
      entries.entries().forEach(one -> names.put((long) one.value(), ByteText.bytes(one.name())));
    }
    long factor = type.isDateTime64() ? (type.scale() % 3 == 1 ? 100 : 10) : 1;
    for (int row = 0; row < from.getValueCount(); row++) {
      if (from.isNull(row)) {
        continue;
      }
      long value = ((BaseIntVector) from).getValueAsLong(row);
      if (to instanceof TimeStampVector times && Math.abs(value) <= Long.MAX_VALUE / factor) {
        times.setSafe(row, value * factor);
      } else if (to instanceof VarCharVector texts && names.containsKey(value)) {
        texts.setSafe(row, names.get(value));
      } else {
        throw EngineException.of(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "can't export the value %s of column %s, of type %s: it does not fit the Arrow"
                + " type %s; filter such rows out, or leave the column out",
            value,
            from.getName(),
            type.text(),
            to.getField().getType());
      }
    }
    to.setValueCount(from.getValueCount());
  }

  @Override
  public long bytesRead() {
    return batches.report().compressedBytes();
  }

  @Override
  protected void closeReadSource() throws IOException {
    batches.close();
  }
}
