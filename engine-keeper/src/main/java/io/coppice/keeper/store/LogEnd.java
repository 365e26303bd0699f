package io.coppice.keeper.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code changelog_end}, which says how far the changelog reaches at least. It is written
 * when a segment begins, and at a clean stop. It has three lines: {@code version 1}, {@code segment
 * N} and {@code bytes N}.
 */
record LogEnd(long segment, long sizeBytes) {
  static final String PATH = "changelog_end";
  private static final Pattern TEXT =
      Pattern.compile("version 1\nsegment (\\d{1,12})\nbytes (\\d{1,12})\n");

  static LogEnd read(Disk disk) throws IOException {
    if (!disk.exists(PATH)) {
      return new LogEnd(0, 0);
    }
    Matcher text = TEXT.matcher(new String(disk.readAll(PATH, 4096), StandardCharsets.UTF_8));
    if (!text.matches()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it. It records where the keeper's"
              + " changelog ends. Use that release, or delete the file. The keeper then accepts"
              + " the changelog as it is, and cannot notice if its last writes are lost",
          disk.describe(PATH));
    }
    return new LogEnd(Long.parseLong(text.group(1)), Long.parseLong(text.group(2)));
  }

  void write(Disk disk) throws IOException {
    AtomicFile.write(
        disk,
        PATH,
        ("version 1\nsegment " + segment + "\nbytes " + sizeBytes + "\n")
            .getBytes(StandardCharsets.UTF_8));
  }
}
