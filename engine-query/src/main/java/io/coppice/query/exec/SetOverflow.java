package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;

/** The temporary files of one set of IN. The caller closes it once the set is of no more use. */
public final class SetOverflow implements ValueSet.Overflow, AutoCloseable {
  private final GroupResources resources;
  private final SpillFiles files;

  /** The rows that the set did not keep; null until there are some. */
  private SpillFile rows;

  public SetOverflow(GroupResources resources) {
    this.resources = resources;
    this.files = resources.files().get();
  }

  @Override
  public boolean exceeded(long heapBytes) {
    return resources.threshold().exceeded(heapBytes, heapBytes);
  }

  @Override
  public void addRows(List<FieldVector> vectors, int count) {
    rowFile().write(vectors, count);
  }

  @Override
  public void addValues(List<Values> columns, List<DataType> types, int count) {
    try (BatchMemory memory = new BatchMemory(resources.allocator())) {
      rowFile().write(Block.copyOf(types, BatchColumn.of(columns, types, count, memory), 0, count));
    }
  }

  private SpillFile rowFile() {
    rows = rows == null ? files.create() : rows;
    return rows;
  }

  @Override
  public void finishRows() {
    rows.finish();
  }

  @Override
  public void readRows(ObjIntConsumer<List<FieldVector>> to) {
    read((columns, count) -> to.accept(BatchColumn.vectors(columns), count));
  }

  @Override
  public void readValues(List<DataType> types, ObjIntConsumer<List<Values>> to) {
    read(
        (columns, count) ->
            to.accept(
                IntStream.range(0, types.size())
                    .mapToObj(i -> columns.get(i).values(types.get(i)))
                    .toList(),
                count));
  }

  private void read(ObjIntConsumer<List<BatchColumn>> to) {
    for (int number = 0; number < rows.batchCount(); number++) {
      try (Block batch = rows.readBlock(number);
          BatchMemory memory = new BatchMemory(resources.allocator())) {
        to.accept(batch.open(memory), batch.rows());
      } catch (IOException e) {
        throw unreadable(e);
      }
    }
  }

  @Override
  public ValueSet.TemporaryFile createFile() {
    SpillFile file = files.create();
    return temporary(file, file);
  }

  /** A file with a directory of its own, which goes with it. */
  static ValueSet.TemporaryFile loneFile(GroupResources resources) {
    SpillFiles own = resources.files().get();
    try {
      return temporary(own.create(), own);
    } catch (RuntimeException e) {
      try {
        own.close();
      } catch (IOException also) {
        e.addSuppressed(also);
      }
      throw e;
    }
  }

  private static ValueSet.TemporaryFile temporary(SpillFile file, AutoCloseable owned) {
    return new ValueSet.TemporaryFile() {
      @Override
      public long append(byte[] bytes, int size) {
        return file.writeBytes(ByteBuffer.wrap(bytes, 0, size));
      }

      @Override
      public void finish() {
        file.finish();
      }

      @Override
      public void read(long offset, byte[] to) {
        try {
          file.readBytes(offset, ByteBuffer.wrap(to));
        } catch (IOException e) {
          throw unreadable(e);
        }
      }

      @Override
      public void close() {
        try {
          Closing.all(List.of(owned));
        } catch (IOException e) {
          throw SpillFiles.failed(e, "a temporary file");
        }
      }
    };
  }

  private static EngineException unreadable(IOException e) {
    return new EngineException(
        ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
        "the query's temporary file for IN or a similar set can't be read: "
            + IoFailures.describe(e)
            + ". Check the disk for temporary files, and run the query again",
        e);
  }

  @Override
  public void close() throws IOException {
    files.close();
  }
}
