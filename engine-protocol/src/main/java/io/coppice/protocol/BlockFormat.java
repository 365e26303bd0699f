package io.coppice.protocol;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A block of rows as it travels and as it lies in spool files: the Native format of a revision.
 *
 * <pre>
 *   fields of the block, each behind its number: 1 u8 overflows, 2 i32 bucket, 3 varint count and
 *   i32 buckets; then 0
 *   varint columns, varint rows
 *   per column: string name, string type, [54454] u8 custom and if so {@link ColumnKinds},
 *               the values unless there is no row
 * </pre>
 *
 * <p>A block without rows is a header; one without columns ends a series. Columns are always
 * written in full. Stateless.
 */
public final class BlockFormat {
  private static final int MAX_COLUMNS = 100_000;
  private static final int MAX_NAME_BYTES = 1 << 20;
  private static final int MAX_BUCKETS = 1 << 16;

  private BlockFormat() {}

  /** The form of Dynamic and JSON at a revision. */
  public static DynamicForm form(int revision) {
    DynamicForm.Version version =
        revision >= Revision.DYNAMIC_V2 ? DynamicForm.Version.V2 : DynamicForm.Version.V1;
    return DynamicForm.ofNative(version, version, Optional.empty());
  }

  /** Reads one block, which the caller owns. */
  public static VectorSchemaRoot read(Source source, int revision, BufferAllocator allocator)
      throws IOException {
    return read(source, revision, form(revision), allocator);
  }

  /** The same, and JSON may come as text if the form can convert it. */
  static VectorSchemaRoot read(
      Source source, int revision, DynamicForm form, BufferAllocator allocator) throws IOException {
    WireReader in = WireReader.of(source);
    skipFields(source, in);
    int columns = in.count("columns in a block", MAX_COLUMNS);
    int rows = in.count("rows in a block", Integer.MAX_VALUE - 8);
    List<FieldVector> vectors = new ArrayList<>();
    try {
      for (int i = 0; i < columns; i++) {
        String name = in.string("a column name", MAX_NAME_BYTES);
        DataType type = Parser.type(in.string("a type", MAX_NAME_BYTES));
        if (!ArrowMapping.readable(type)) {
          throw ArrowMapping.unreadable(name, type);
        }
        Heap.takingIfLarge(64L * columns);
        vectors.add(ArrowMapping.field(name, type).createVector(allocator));
        try {
          ColumnKinds kinds =
              revision >= Revision.CUSTOM_SERIALIZATION && in.flag()
                  ? ColumnKinds.read(in, type)
                  : ColumnKinds.FULL;
          kinds.readValues(source, type, rows, form, vectors.get(i));
        } catch (EngineException e) {
          throw e.within("column " + name + " " + type.text());
        }
      }
      return new VectorSchemaRoot(vectors);
    } catch (Throwable e) {
      Vectors.close(vectors);
      throw e;
    }
  }

  private static void skipFields(Source source, WireReader in) throws IOException {
    long before = 0;
    for (long field = in.varUInt(); field != 0; field = in.varUInt()) {
      if (field <= before || field > 3) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s: a block has the unknown field %s in its header; the sender does not follow the native protocol",
            source.place(),
            field);
      }
      source.skip(field == 1 ? 1 : field == 2 ? 4 : 4L * in.count("buckets", MAX_BUCKETS));
      before = field;
    }
  }

  /** Writes one block; the batch is borrowed. */
  public static void write(
      VectorSchemaRoot batch, Sink sink, int revision, BufferAllocator allocator)
      throws IOException {
    write(batch, sink, revision, form(revision), allocator);
  }

  /** The same with another form of Dynamic and JSON. */
  public static void write(
      VectorSchemaRoot batch, Sink sink, int revision, DynamicForm form, BufferAllocator allocator)
      throws IOException {
    write(
        batch.getSchema(),
        IndexedVector.of(batch),
        batch.getRowCount(),
        sink,
        revision,
        form,
        allocator);
  }

  /** Writes a block of columns that may have a dictionary. */
  public static void write(
      Schema schema,
      List<IndexedVector> columns,
      int rows,
      Sink sink,
      int revision,
      DynamicForm form,
      BufferAllocator allocator)
      throws IOException {
    List<Field> fields = schema.getFields();
    begin(fields.size(), rows, sink);
    for (int i = 0; i < fields.size(); i++) {
      DataType type = describe(fields.get(i), sink, revision);
      if (rows > 0) {
        try (Encoding encoding =
            Encodings.of(
                fields.get(i).getName(),
                type,
                Encodings.Options.of(Encoding.Mode.NATIVE, false).with(form),
                allocator)) {
          encoding.writeBlock(columns.get(i), rows, sink);
        }
      }
    }
  }

  /** Writes a block without rows. */
  public static void writeHeader(Schema schema, Sink sink, int revision) throws IOException {
    begin(schema.getFields().size(), 0, sink);
    for (Field field : schema.getFields()) {
      describe(field, sink, revision);
    }
  }

  private static void begin(int columns, int rows, Sink sink) throws IOException {
    sink.putByte(1);
    sink.putByte(0);
    sink.putByte(2);
    sink.putInt(-1);
    sink.putByte(0);
    sink.putVarUInt(columns);
    sink.putVarUInt(rows);
  }

  /** A type without what a client of that revision would not understand. */
  private static DataType known(DataType type, int revision) {
    if (revision >= Revision.LOW_CARDINALITY) {
      return type;
    }
    if (type instanceof DataType.LowCardinalityType low) {
      return known(low.inner(), revision);
    }
    if (type instanceof DataType.DateTimeType && revision < Revision.ZONE_IN_DATE_TIME) {
      return new DataType.DateTimeType(Optional.empty());
    }
    return type.isContainer() || type instanceof DataType.NullableType
        ? type.withChildren(type.children().stream().map(child -> known(child, revision)).toList())
        : type;
  }

  private static DataType describe(Field field, Sink sink, int revision) throws IOException {
    DataType type = known(ArrowMapping.typeOf(field), revision);
    putString(field.getName(), sink);
    putString(type.text(), sink);
    if (revision >= Revision.CUSTOM_SERIALIZATION) {
      sink.putByte(0);
    }
    return type;
  }

  static void putString(String text, Sink sink) throws IOException {
    byte[] bytes = ByteText.bytes(text);
    sink.putVarUInt(bytes.length);
    sink.write(bytes, 0, bytes.length);
  }
}
