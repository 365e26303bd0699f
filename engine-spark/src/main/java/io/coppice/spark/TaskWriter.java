package io.coppice.spark;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.PartRecipe;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.BlockLimits;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartitionLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;

/**
 * One attempt of a task, which sorts and compresses its rows into parts in a directory of its own.
 * It never touches the table. Confined to the task's thread.
 */
final class TaskWriter implements DataWriter<InternalRow> {
  private static final int BATCH_ROWS = 8192;
  private static final long BATCH_BYTES = 16L << 20;

  private final BufferAllocator allocator = new RootAllocator();
  private final Path directory;
  private final RowValues values;
  private final RowBuffer rows;
  private final PartBuilder builder;
  private long rowCount;
  private boolean closed;

  /**
   * What the executors are told.
   *
   * @param zone of Spark's session
   * @param staging the directory of the job
   */
  record Factory(
      PartRecipe recipe,
      StructType schema,
      ZoneId zone,
      String staging,
      long blockRows,
      long mostPartitions)
      implements DataWriterFactory {
    @Override
    public DataWriter<InternalRow> createWriter(int partition, long attempt) {
      try {
        return new TaskWriter(this, partition + "-" + attempt);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * What an attempt has built.
   *
   * @param directory in that of the job
   */
  record Built(String directory, List<String> parts, long rowCount)
      implements WriterCommitMessage {}

  private TaskWriter(Factory job, String name) throws IOException {
    if (!Files.isDirectory(Path.of(job.staging()))) {
      throw EngineException.of(
          ErrorCode.FILE_DOESNT_EXIST,
          "this executor does not see %s; the driver and all executors must share that directory",
          job.staging());
    }
    TableDefinition table = job.recipe().definition();
    values = new RowValues(job.schema(), table, job.zone());
    rows = values.newBuffer();
    directory = Files.createDirectory(Path.of(job.staging(), name));
    builder =
        PartBuilder.open(
                table, new LocalDisk(directory), surroundings(table, job.zone()), allocator)
            .blockLimits(BlockLimits.exactly(job.blockRows(), BlockLimits.DEFAULT.minBytes()))
            .partitionLimit(new PartitionLimit(job.mostPartitions(), true));
  }

  /** The default of a time without a zone is computed in the zone of the session. */
  private static Surroundings surroundings(TableDefinition table, ZoneId zone) {
    return table.columns().stream().anyMatch(one -> one.type().contains(DataType::isWithoutZone))
        ? Surroundings.system()
            .with(Map.of("session_timezone", new Literal.StringLiteral(zone.getId())))
        : Surroundings.system();
  }

  @Override
  public void write(InternalRow row) throws IOException {
    values.append(row, rows);
    rowCount++;
    if (rows.rowCount() == BATCH_ROWS || rowCount % 16 == 0 && rows.sizeBytes() >= BATCH_BYTES) {
      flush();
    }
  }

  private void flush() throws IOException {
    try (VectorSchemaRoot batch = rows.toBatch(allocator)) {
      builder.add(batch);
    }
    rows.clear();
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    flush();
    List<String> parts = builder.finish().stream().map(part -> part.name().text()).toList();
    return new Built(directory.getFileName().toString(), parts, rowCount);
  }

  @Override
  public void abort() throws IOException {
    close();
    Staging.delete(directory);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      try (allocator) {
        builder.close();
      }
    }
  }
}
