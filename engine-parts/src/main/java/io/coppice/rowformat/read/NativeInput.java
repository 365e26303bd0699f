package io.coppice.rowformat.read;

import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.NativeForms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/** Blocks of the Native format, those columns that the table has. */
public final class NativeInput implements BatchReader {
  private final TableDefinition table;
  private final Options options;
  private final NativeReader reader;
  private final String name;
  private final BufferAllocator allocator;

  public NativeInput(
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.table = table;
    this.name = name;
    this.allocator = allocator;
    this.options = options;
    this.reader =
        new NativeReader(
            Channels.newChannel(in),
            name,
            NativeForms.of(DynamicForm.NATIVE, options.settings(), options.zone()),
            allocator);
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    while (true) {
      Optional<VectorSchemaRoot> block = reader.next();
      if (block.isEmpty()) {
        return block;
      }
      if (block.get().getRowCount() == 0) {
        block.get().close();
        continue;
      }
      return Optional.of(NullDefaults.filled(known(block.get()), table, options, allocator));
    }
  }

  /** The vectors that the table has, by its names. Closes the batch. */
  private VectorSchemaRoot known(VectorSchemaRoot batch) {
    try (batch) {
      List<String> names =
          InputColumn.matched(
              table,
              batch.getSchema().getFields().stream().map(Field::getName).toList(),
              options,
              name,
              "");
      List<Integer> known =
          IntStream.range(0, names.size())
              .filter(i -> InputColumn.named(table, names.get(i), options).isPresent())
              .boxed()
              .toList();
      List<FieldVector> kept = new ArrayList<>();
      for (int i : known) {
        FieldVector vector = batch.getVector(i);
        Field field = vector.getField();
        FieldVector renamed =
            new Field(names.get(i), field.getFieldType(), field.getChildren())
                .createVector(vector.getAllocator());
        vector.makeTransferPair(renamed).transfer();
        kept.add(renamed);
      }
      return new VectorSchemaRoot(
          kept.stream().map(FieldVector::getField).toList(), kept, batch.getRowCount());
    }
  }

  @Override
  public void close() {
    reader.close();
  }
}
