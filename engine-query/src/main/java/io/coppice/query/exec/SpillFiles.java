package io.coppice.query.exec;

import io.coppice.backup.io.Scratch;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The temporary files of one operator. Nothing touches the disk before the first file is created.
 * Closing deletes all files; after a crash, the next open of the engine does.
 *
 * <pre>{@code
 * SpillFile file = files.create();
 * file.write(vectors, rows); // any number of batches
 * file.finish();
 * try (SpillFile.Batch batch = file.read(0)) { … }
 * }</pre>
 *
 * <p>Thread-safe. The operator closes it after its threads have stopped.
 */
public final class SpillFiles implements AutoCloseable {

  /** Gives a directory that nobody else uses. */
  public interface Directories {
    Scratch create() throws IOException;
  }

  private final Directories directories;
  private final ReadProgress statement;
  private final BufferAllocator allocator;
  private final long mostBytes;
  private final long freeBytes;
  private final List<SpillFile> files = new ArrayList<>();
  private Scratch directory;

  /**
   * @param settings of the statement
   * @param allocator of buffers, and of the batches that are read back
   */
  public SpillFiles(
      Directories directories,
      Map<String, Literal> settings,
      ReadProgress statement,
      BufferAllocator allocator) {
    this.directories = directories;
    this.statement = statement;
    this.allocator = allocator;
    this.mostBytes = LimitKeys.MAX_TEMPORARY_DATA_ON_DISK_SIZE_FOR_QUERY.in(settings);
    this.freeBytes = LimitKeys.MIN_FREE_DISK_SPACE_FOR_TEMPORARY_DATA.in(settings);
  }

  /**
   * A new, empty file. It may be closed before the others to free its space.
   *
   * @throws EngineException NOT_ENOUGH_SPACE or CANNOT_WRITE_TO_FILE_DESCRIPTOR
   */
  public synchronized SpillFile create() {
    try {
      if (directory == null) {
        directory = directories.create();
      }
      SpillFile file = new SpillFile(this, directory.disk(), directory.newPath(), allocator);
      files.add(file);
      return file;
    } catch (IOException e) {
      throw failed(e, "a temporary file");
    }
  }

  /** Counts bytes that are about to be written, also if it then refuses them. */
  void writing(long sizeBytes, Disk disk) throws IOException {
    long all = statement.addTemporaryBytes(sizeBytes);
    statement.meter().spilled(sizeBytes);
    if (mostBytes > 0 && all > mostBytes) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_ROWS_OR_BYTES,
          "the query's temporary files need more than %s = %d bytes; make the query select"
              + " less, or raise that setting",
          LimitKeys.MAX_TEMPORARY_DATA_ON_DISK_SIZE_FOR_QUERY,
          mostBytes);
    }
    if (freeBytes > 0 && disk.freeBytes() - sizeBytes < freeBytes) {
      throw EngineException.of(
          ErrorCode.NOT_ENOUGH_SPACE,
          "the query's temporary files would leave less than %s = %d bytes in %s; free"
              + " some disk space",
          LimitKeys.MIN_FREE_DISK_SPACE_FOR_TEMPORARY_DATA,
          freeBytes,
          disk.describe(""));
    }
  }

  void checkCancelled() {
    statement.cancellation().check();
  }

  synchronized void deleted(SpillFile file, long sizeBytes) {
    files.remove(file);
    statement.addTemporaryBytes(-sizeBytes);
  }

  /** The error of a write that the disk has refused. */
  static EngineException failed(IOException e, String file) {
    String reason = String.valueOf(e.getMessage());

    return reason.contains("No space left") || reason.contains("quota exceeded")
        ? new EngineException(
            ErrorCode.NOT_ENOUGH_SPACE,
            "the query does not fit in memory, and the disk has no space for "
                + file
                + "; free some space, or give the query more memory",
            e)
        : new EngineException(
            ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
            "the query does not fit in memory, and "
                + file
                + " can't be written: "
                + IoFailures.describe(e)
                + ". Check the disk for temporary files, and run the query again",
            e);
  }

  @Override
  public synchronized void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(files);
    if (directory != null) {
      owned.add(directory);
      directory = null;
    }
    Closing.all(owned);
  }
}
