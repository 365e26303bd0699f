package io.coppice.parts.compress;

import io.coppice.base.time.TimeSource;
import java.io.File;
import java.time.Duration;

/**
 * Deletes the native libraries that earlier processes have left in the temporary directory. The
 * codecs unpack theirs at each start, and Windows lets no process delete a library that it runs.
 */
final class UnpackedLibraries {
  /** A younger file may be about to be loaded. */
  private static final long MIN_AGE_MILLIS = Duration.ofMinutes(10).toMillis();

  private UnpackedLibraries() {}

  /** On Windows, deletes the libraries whose names have a prefix. Those in use stay. */
  static void sweep(String prefix) {
    if (File.separatorChar == '\\') {
      sweep(
          new File(System.getProperty("java.io.tmpdir")), prefix, TimeSource.system().wallMillis());
    }
  }

  /** Returns how many files were deleted. */
  static int sweep(File directory, String prefix, long nowMillis) {
    File[] libraries =
        directory.listFiles((in, name) -> name.startsWith(prefix) && name.endsWith(".dll"));
    int deleted = 0;
    for (File library : libraries == null ? new File[0] : libraries) {
      if (nowMillis - library.lastModified() > MIN_AGE_MILLIS && library.delete()) {
        deleted++;
      }
    }
    return deleted;
  }
}
