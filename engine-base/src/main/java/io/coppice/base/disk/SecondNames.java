package io.coppice.base.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;

/**
 * Hard links of files: what is never changed needs no second copy. Disks without links get copies.
 * Stateless.
 */
public final class SecondNames {
  private static final int COPY_BYTES = 1 << 20;

  private SecondNames() {}

  /** Makes {@code to} hold what the file {@code from} holds. */
  public static void ofFile(Disk disk, String from, String to) throws IOException {
    try {
      disk.link(from, to);
    } catch (UnsupportedOperationException noLinks) {
      copy(disk, from, disk, to);
    } catch (FileSystemException e) {
      // Mounts without hard links say EPERM, ENOTSUP or EXDEV, for which Java has no subclass.
      if (e.getClass() != FileSystemException.class || disk.exists(to)) {
        throw e;
      }
      copy(disk, from, disk, to);
    }
  }

  /**
   * Makes a directory with all that another holds, and makes its names durable; not its own name,
   * which is the caller's.
   */
  public static void ofDirectory(Disk disk, String from, String to) throws IOException {
    disk.beside(from).createDirectories(to);
    for (Disk.Entry entry : disk.list(from)) {
      String source = from + "/" + entry.name();
      String target = to + "/" + entry.name();
      if (entry.directory()) {
        ofDirectory(disk, source, target);
      } else {
        ofFile(disk, source, target);
      }
    }
    disk.syncDirectory(to);
  }

  /**
   * Copies the bytes of a file, also to another disk, and {@linkplain WritableFile#seal seals} the
   * copy.
   */
  public static void copy(Disk disk, String from, Disk target, String to) throws IOException {
    try (ReadableFile in = disk.open(from);
        WritableFile out = target.create(to)) {
      ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(COPY_BYTES, in.sizeBytes() + 1));
      long at = 0;
      for (int n = in.read(at, buffer); n > 0; n = in.read(at, buffer)) {
        at += n;
        buffer.flip();
        out.write(buffer);
        buffer.clear();
      }
      out.seal();
    }
  }

  /** Whether a directory has all the bytes of another, whose files may be cut short. */
  public static boolean contains(Disk whole, Disk other) throws IOException {
    for (Disk.Entry entry : other.list("")) {
      String name = entry.name();
      if (!whole.exists(name)
          || !(entry.directory()
              ? contains(whole.within(name), other.within(name))
              : beginsWith(whole, other, name))) {
        return false;
      }
    }
    return true;
  }

  private static boolean beginsWith(Disk whole, Disk other, String file) throws IOException {
    try (ReadableFile expected = other.open(file);
        ReadableFile actual = whole.open(file)) {
      ByteBuffer first = ByteBuffer.allocate((int) Math.min(COPY_BYTES, expected.sizeBytes() + 1));
      ByteBuffer second = ByteBuffer.allocate(first.capacity());
      for (long at = 0; expected.read(at, first.clear()) > 0; at += first.limit()) {
        actual.read(at, second.clear().limit(first.position()));
        if (!first.flip().equals(second.flip())) {
          return false;
        }
      }
      return true;
    }
  }
}
