package io.coppice.engine.distributed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the sends of a table stopped across a restart while somebody may be inserting its broken
 * rows by hand. Thread-safe.
 *
 * <p>The file {@code repair.txt} exists meanwhile. It has the line {@code format version: 1}, and
 * the path of each broken file that the last query has read.
 */
final class SpoolRepair {
  private static final String FILE = "repair.txt";
  private static final String HEAD = "format version: 1";
  private static final int MAX_BYTES = 1 << 28;

  private final Disk directory;

  @GuardedBy("this")
  private boolean stopped;

  @GuardedBy("this")
  private Optional<Set<String>> read = Optional.empty();

  SpoolRepair(Disk directory) {
    this.directory = directory;
  }

  /** Whether an earlier process has left a repair unfinished. */
  synchronized boolean resume() throws IOException {
    stopped = directory.exists(FILE);
    if (stopped) {
      // After damage no path matches, so the files must be read again.
      List<String> lines =
          new String(directory.readAll(FILE, MAX_BYTES), StandardCharsets.UTF_8).lines().toList();
      read = lines.equals(List.of(HEAD)) ? Optional.empty() : Optional.of(Set.copyOf(lines));
    }
    return stopped;
  }

  synchronized void setStopped(boolean stop, boolean hasBrokenFiles) throws IOException {
    if (!stop) {
      end();
      read = Optional.empty();
    } else if (hasBrokenFiles && !directory.exists(FILE)) {
      save(Set.of());
    }
    stopped = stop;
  }

  synchronized void noteRead(Set<String> paths) {
    if (stopped && !read.equals(Optional.of(paths))) {
      read = Optional.of(paths);
      if (!paths.isEmpty()) {
        save(paths);
      }
    }
  }

  /** Whether a query has read the broken files since the stop, but not all of these. */
  synchronized boolean hasMissed(Set<String> paths) {
    return read.filter(seen -> !seen.containsAll(paths)).isPresent();
  }

  /** A failure is logged, because a repair is the way to free a full disk. */
  private void save(Set<String> paths) {
    String text =
        Stream.concat(Stream.of(HEAD), paths.stream().sorted())
            .collect(Collectors.joining("\n", "", "\n"));
    Cleanup.run(
        "note that sends stay stopped after a restart",
        () -> AtomicFile.write(directory, FILE, text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Lets the next start send again. */
  synchronized void end() throws IOException {
    if (directory.exists(FILE)) {
      directory.delete(FILE);
      directory.syncDirectory("");
    }
  }
}
