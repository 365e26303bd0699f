package io.coppice.engine.resources;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.DiskUsage;
import io.coppice.engine.EngineConfig;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps room on the disk for the statements that free space, and logs when the disk fills up.
 *
 * <p>The room is the file {@code coppice.reserve}, whose content means nothing. It is deleted while
 * such a statement runs on a full disk, and inserts are refused meanwhile. Thread-safe.
 */
public final class DiskSpace {
  private static final String RESERVE = "coppice.reserve";
  private static final int RESERVE_BYTES = 1 << 20;
  private static final int CHUNK_BYTES = 1 << 16;

  /** A disk that is no directory of the machine gets a reserve only below this free space. */
  private static final long AMPLE_BYTES = 1L << 30;

  private static final System.Logger LOG = System.getLogger(DiskSpace.class.getName());

  private final Disk disk;
  private final boolean local;
  private final boolean readOnly;

  /** The statements that are using the reserve. */
  private final AtomicInteger borrowers = new AtomicInteger();

  private long reservedBytes;
  private DiskUsage.Level logged = DiskUsage.Level.OK;

  DiskSpace(Disk disk, EngineConfig config) {
    this.disk = disk;
    this.local = config.path().isPresent();
    this.readOnly = config.readOnly();
  }

  /** The use of the reserve by one statement. */
  public interface Loan extends AutoCloseable {
    @Override
    void close();
  }

  public DiskUsage usage() throws IOException {
    return new DiskUsage(disk.describe(""), disk.freeBytes(), disk.totalBytes());
  }

  /** Logs a change of the disk's level, and completes the reserve if there is room. */
  public synchronized void check() {
    try {
      DiskUsage usage = usage();
      if (usage.level() != logged) {
        logged = usage.level();
        LOG.log(
            logged == DiskUsage.Level.OK ? System.Logger.Level.INFO : System.Logger.Level.WARNING,
            usage.text());
      }
      boolean wanted = local || usage.freeBytes() < AMPLE_BYTES;
      if (wanted && !readOnly && borrowers.get() == 0 && reservedBytes < RESERVE_BYTES) {
        reservedBytes = disk.exists(RESERVE) ? disk.sizeBytes(RESERVE) : 0;
        if (reservedBytes < RESERVE_BYTES && usage.freeBytes() >= 2L * RESERVE_BYTES) {
          reserve();
        }
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "can''t keep the reserve: {0}", IoFailures.describe(e));
    }
  }

  /** Writes as much of the reserve as fits. */
  private void reserve() throws IOException {
    disk.deleteRecursively(RESERVE);
    reservedBytes = 0;
    SplittableRandom incompressible = new SplittableRandom(0);
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    try (WritableFile file = disk.create(RESERVE)) {
      try {
        while (file.sizeBytes() < RESERVE_BYTES) {
          incompressible.nextBytes(chunk.array());
          file.write(chunk.clear());
        }
      } finally {
        reservedBytes = file.sizeBytes();
      }
    }
  }

  /** Lends the reserve to a statement that frees space, if the disk is full. */
  public synchronized Loan lendIfFull() {
    try {
      if (readOnly || borrowers.get() == 0 && hasRoom(RESERVE_BYTES)) {
        return () -> {};
      }
      if (borrowers.get() == 0) {
        reservedBytes = disk.exists(RESERVE) ? disk.sizeBytes(RESERVE) : 0;
        disk.deleteRecursively(RESERVE);
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "can''t free the reserve: {0}", IoFailures.describe(e));
      return () -> {};
    }
    borrowers.incrementAndGet();
    return this::takeBack;
  }

  private synchronized void takeBack() {
    try {
      if (borrowers.get() == 1 && reservedBytes > 0) {
        reserve();
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "the reserve is short: {0}", IoFailures.describe(e));
    } finally {
      borrowers.decrementAndGet();
    }
  }

  /** Whether that many bytes can be written. */
  private boolean hasRoom(long sizeBytes) throws IOException {
    return disk.freeBytes() >= sizeBytes;
  }

  /** Refuses an insert that would use up the reserve while it is lent. */
  public void admit(TableName table) {
    try {
      if (borrowers.get() > 0 && !hasRoom(2L * RESERVE_BYTES)) {
        throw EngineException.of(
            ErrorCode.NOT_ENOUGH_SPACE,
            "can't insert into %s: the disk is full, and a statement is freeing space; try"
                + " again when it has finished",
            table.text());
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("insert into " + table.text(), e);
    }
  }
}
