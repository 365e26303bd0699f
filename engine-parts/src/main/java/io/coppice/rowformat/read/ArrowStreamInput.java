package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.arrow.ArrowArray;
import io.coppice.parts.arrow.ArrowColumns;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.arrow.flatbuf.DictionaryBatch;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.MessageHeader;
import org.apache.arrow.flatbuf.RecordBatch;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.ipc.ReadChannel;
import org.apache.arrow.vector.ipc.message.MessageMetadataResult;
import org.apache.arrow.vector.ipc.message.MessageSerializer;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.util.OversizedAllocationException;

/** Record batches of an Arrow stream or file: the columns that the table has, in its types. */
public final class ArrowStreamInput implements BatchReader {
  private final String name;
  private final TableDefinition table;
  private final Options options;
  private final BufferAllocator allocator;
  private final ArrowInput input;
  private final ReadChannel channel;
  private final Map<Long, Field> encoded = new HashMap<>();
  private final Map<Long, FieldVector> dictionaries = new HashMap<>();
  private final Set<String> noted = new HashSet<>();
  private List<Field> fields;
  private List<Optional<ColumnDefinition>> columns;
  private long rowsRead;
  private boolean ended;

  public ArrowStreamInput(
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.name = name;
    this.table = table;
    this.options = options;
    this.allocator = allocator;
    this.input = new ArrowInput(in);
    this.channel = channel(input);
  }

  private static ReadChannel channel(ArrowInput input) {
    return new CopyingReadChannel(new ArrowFrames(input));
  }

  /** The columns of the stream or file that starts with these bytes. */
  public static List<Field> fields(InputStream start, String name) {
    List<Field> fields;
    try {
      fields = named(name, () -> schema(channel(new ArrowInput(start))));
    } catch (EngineException e) {
      // Giving a structure would not help with these, so the error must not advise it.
      throw e.code() == ErrorCode.NOT_IMPLEMENTED
          ? new EngineException(ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE, e.getMessage(), e)
          : e;
    }
    Set<String> seen = new HashSet<>();
    for (Field field : fields) {
      if (!seen.add(field.getName())) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN,
            "two columns named %s are not supported; rename one of them in the Arrow data",
            field.getName());
      }
    }
    return fields;
  }

  private static List<Field> schema(ReadChannel channel) throws IOException {
    MessageMetadataResult first = MessageSerializer.readMessage(channel);
    if (first == null) {
      throw new IOException("it has no schema");
    }
    return ArrowSchemas.fields(first.getMessage());
  }

  private interface Reading<T> {
    T run() throws IOException;
  }

  private static <T> T named(String name, Reading<T> reading) {
    try {
      return reading.run();
    } catch (EngineException e) {
      throw e.getMessage().startsWith(name) ? e : e.within(name);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "reading " + name);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_ALL_DATA,
          name
              + ": the Arrow stream is truncated: "
              + e.getMessage()
              + "; get the data again from its source",
          e);
    } catch (RuntimeException e) {
      // Flatbuffers throws anything for bytes that are no message.
      String reason = e.getMessage() == null ? "a message is malformed" : e.getMessage();
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          name + ": not an Arrow stream: " + reason + "; check the format of the input",
          e);
    }
  }

  @Override
  public Optional<VectorSchemaRoot> next() {
    Optional<VectorSchemaRoot> batch = Optional.empty();
    try {
      batch = ended ? batch : named(name, this::load);
      return batch;
    } finally {
      if (batch.isEmpty()) {
        close();
      }
    }
  }

  private void start() throws IOException {
    fields = schema(channel);
    columns =
        WholeFileInput.columns(table, fields.stream().map(Field::getName).toList(), options, name);
    for (int i = 0; i < fields.size(); i++) {
      if (columns.get(i).isPresent()) {
        ArrowMapping.typeOfInput(fields.get(i));
        findDictionaries(fields.get(i));
      }
    }
  }

  private void findDictionaries(Field field) {
    if (field.getDictionary() != null) {
      Field other = encoded.putIfAbsent(field.getDictionary().getId(), field);
      if (other != null && !sameValues(other, field)) {
        throw new IllegalArgumentException("columns of different types share a dictionary");
      }
    }
    field.getChildren().forEach(this::findDictionaries);
  }

  private static boolean sameValues(Field a, Field b) {
    return ArrowMapping.readsAs(
        ArrowMapping.typeOfInput(values(a)), ArrowMapping.typeOfInput(values(b)));
  }

  /** The field of the values in the dictionary of a field. */
  private static Field values(Field field) {
    return new Field(
        field.getName(),
        new FieldType(true, field.getType(), null, field.getMetadata()),
        field.getChildren());
  }

  private Optional<VectorSchemaRoot> load() throws IOException {
    if (fields == null) {
      start();
    }
    for (MessageMetadataResult next = MessageSerializer.readMessage(channel);
        next != null;
        next = MessageSerializer.readMessage(channel)) {
      Message message = next.getMessage();
      try (ArrowBuf body =
          MessageSerializer.readMessageBody(channel, message.bodyLength(), allocator)) {
        ArrowBuf bytes = body.slice(0, message.bodyLength());
        if (message.headerType() == MessageHeader.DictionaryBatch) {
          dictionary(
              (DictionaryBatch) message.header(new DictionaryBatch()), bytes, message.version());
        } else if (message.headerType() == MessageHeader.RecordBatch) {
          RecordBatch batch = (RecordBatch) message.header(new RecordBatch());
          if (batch.length() > 0) {
            return Optional.of(
                NullDefaults.filled(
                    rows(batch, bytes, message.version()), table, options, allocator));
          }
        } else {
          throw new IllegalArgumentException(
              "it has an unexpected message of type "
                  + message.headerType()
                  + " among the batches");
        }
      }
    }
    input.checkEnd(name);
    return Optional.empty();
  }

  private void dictionary(DictionaryBatch batch, ArrowBuf bytes, short version) {
    Field field = encoded.get(batch.id());
    if (field == null) {
      return; // of a column that is skipped
    }
    DataType type = ArrowMapping.typeOfInput(values(field));
    int count = Math.toIntExact(batch.data().length());
    FieldVector values;
    try (ArrowBody body =
        new ArrowBody(batch.data(), bytes, version, this::dictionary, allocator)) {
      values =
          ArrowColumns.read(
              body.next(values(field)), count, field.getName(), type, true, allocator);
    } catch (RefusedValue e) {
      throw e.in(field.getName(), 0).within("a dictionary");
    }
    FieldVector before = dictionaries.get(batch.id());
    if (before != null && batch.isDelta()) {
      try (values) {
        int known = before.getValueCount();
        Gather.appendRange(values, 0, count, before, known);
        Vectors.finish(before, Math.addExact(known, count));
      }
    } else {
      dictionaries.put(batch.id(), values);
      if (before != null) {
        before.close();
      }
    }
  }

  /** A dictionary may be sent late, or never, while all its indexes are NULL. */
  private ArrowArray dictionary(Field field) {
    FieldVector values =
        dictionaries.computeIfAbsent(
            field.getDictionary().getId(),
            id ->
                ArrowMapping.field(field.getName(), ArrowMapping.typeOfInput(values(field)))
                    .createVector(allocator));
    return ArrowArray.of(values, new DictionaryProvider.MapDictionaryProvider());
  }

  private VectorSchemaRoot rows(RecordBatch batch, ArrowBuf bytes, short version) {
    int rows = Math.toIntExact(batch.length());
    List<FieldVector> vectors = new ArrayList<>();
    try (ArrowBody body = new ArrowBody(batch, bytes, version, this::dictionary, allocator)) {
      for (int i = 0; i < fields.size(); i++) {
        if (columns.get(i).isEmpty()) {
          body.skip(fields.get(i));
          continue;
        }
        ColumnDefinition column = columns.get(i).get();
        try {
          vectors.add(column(body.next(fields.get(i)), rows, column, fields.get(i).isNullable()));
        } catch (RefusedValue e) {
          throw e.in(column.name(), rowsRead);
        }
      }
    } catch (Throwable e) {
      Vectors.close(vectors);
      throw e;
    }
    rowsRead += rows;
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), vectors, rows);
  }

  /** A container that is NULL becomes empty. That gets a note unless its type was declared. */
  private FieldVector column(
      ArrowArray array, int rows, ColumnDefinition column, boolean nullable) {
    DataType type = nullable ? NullDefaults.readAs(column, options) : column.type();
    Function<Boolean, FieldVector> read =
        nullAsEmpty ->
            ArrowColumns.read(
                array, rows, column.name(), type, nullAsEmpty, options.surroundings(), allocator);
    if (!options.settings().inferred() || !type.isContainer() || noted.contains(column.name())) {
      return read.apply(!InputColumn.refusesNullLists(table, column, options));
    }
    try {
      return read.apply(false);
    } catch (RefusedValue e) {
      FieldVector filled = read.apply(true); // fails again for any other cause
      noted.add(column.name());
      options
          .settings()
          .note(
              name,
              "column %s has a list, map or struct that is NULL, which is read as empty"
                  .formatted(column.name()));
      return filled;
    }
  }

  @Override
  public void close() {
    ended = true;
    Vectors.close(List.copyOf(dictionaries.values()));
    dictionaries.clear();
  }
}
