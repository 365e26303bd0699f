package io.coppice.engine.scan;

import io.coppice.parts.scan.BatchStream;
import org.apache.arrow.c.ArrowArrayStream;
import org.apache.arrow.c.Data;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;

/**
 * Hands a scan to other Arrow programs, such as DuckDB.
 *
 * <p>At any depth, DateTime and DateTime64 become timestamps, enums their names and UUIDs the
 * extension {@code arrow.uuid}. Other columns keep their buffers and are not copied. Stateless.
 */
public final class ArrowExport {
  private ArrowExport() {}

  /** A reader that owns {@code batches}. The caller closes it. */
  public static ArrowReader toReader(BatchStream batches, BufferAllocator allocator) {
    return new ExportReader(batches, allocator);
  }

  /**
   * Exports batches through Arrow's C stream interface. It needs {@code
   * org.apache.arrow:arrow-c-data} on the class path, which needs {@code
   * --add-opens=java.base/java.nio=ALL-UNNAMED}. The consumer reads the stream once, and {@code
   * batches} is closed when it releases the stream.
   *
   * @param target allocated and closed by the caller
   */
  public static void toCStream(
      BatchStream batches, BufferAllocator allocator, ArrowArrayStream target) {
    Data.exportArrayStream(allocator, toReader(batches, allocator), target);
  }
}
