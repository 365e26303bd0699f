package io.coppice.distributed.spool;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Gives a spool file that is not queued yet another header. */
public record HeaderChange(SpoolHeader from, SpoolHeader to) {
  private static final int COPIED_BYTES = 1 << 18;

  /** The new content of a file in memory. */
  public byte[] apply(byte[] content) {
    if (from.equals(to)) {
      return content;
    }
    int start = from.toBytes().length;
    byte[] head = to.toBytes();
    byte[] changed = Heap.copyOf(head, head.length + content.length - start);
    System.arraycopy(content, start, changed, head.length, content.length - start);
    return changed;
  }

  /**
   * Replaces a file, and returns its new size in bytes.
   *
   * @param scratch an unused path, which the caller deletes after a failure
   */
  public long apply(Disk disk, String path, String scratch, boolean sync) throws IOException {
    try (ReadableFile old = disk.open(path);
        WritableFile file = disk.create(scratch)) {
      file.write(ByteBuffer.wrap(to.toBytes()));
      ByteBuffer piece = ByteBuffer.allocate(COPIED_BYTES);
      for (long at = from.toBytes().length; old.read(at, piece.clear()) > 0; ) {
        at += piece.position();
        file.write(piece.flip());
      }
      if (sync) {
        file.sync();
      }
    }
    disk.replace(scratch, path);
    return disk.sizeBytes(path);
  }
}
