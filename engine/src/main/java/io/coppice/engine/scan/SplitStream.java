package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.function.Function;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The batches of a split, with a clear error for a file that goes while it is read.
 *
 * @param gone makes that error from the file's path
 */
record SplitStream(BatchStream stream, Function<String, EngineException> gone)
    implements BatchStream {
  @Override
  public Schema schema() {
    return stream.schema();
  }

  @Override
  public boolean next() throws IOException {
    try {
      return stream.next();
    } catch (NoSuchFileException e) {
      throw gone.apply(e.getFile());
    }
  }

  @Override
  public ColumnBatch nextColumns(BatchMemory memory) throws IOException {
    try {
      return stream.nextColumns(memory);
    } catch (NoSuchFileException e) {
      throw gone.apply(e.getFile());
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return stream.batch();
  }

  @Override
  public ScanReport report() {
    return stream.report();
  }

  @Override
  public void close() throws IOException {
    stream.close();
  }
}
