package io.coppice.engine.mergetree;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.table.TableState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number that changes before a statement removes rows of a table. A spool compares it before it
 * sends a refused file again, because those rows may have been loaded anew. Thread-safe.
 *
 * <p>The file {@code removal_mark.txt} has the line {@code format version: 1}, and one with the
 * number.
 */
final class RemovalMark {
  private static final String FILE = "removal_mark.txt";
  private static final String HEAD = "format version: 1\n";
  private static final Pattern TEXT = Pattern.compile(HEAD + "([0-9]{1,18})\n");

  private final TableState table;

  /** A number that nobody has read need not change again, so most statements write nothing. */
  @GuardedBy("this")
  private boolean unread;

  RemovalMark(TableState table) {
    this.table = table;
  }

  /** 0 before the first removal; empty if the file cannot be read. */
  synchronized OptionalLong read() {
    unread = false;
    Disk directory = table.disks().home();
    try {
      if (!directory.exists(FILE)) {
        return OptionalLong.of(0);
      }
      Matcher text = TEXT.matcher(new String(directory.readAll(FILE, 100), StandardCharsets.UTF_8));
      return text.matches() ? OptionalLong.of(Long.parseLong(text.group(1))) : OptionalLong.empty();
    } catch (IOException | EngineException e) {
      return OptionalLong.empty();
    }
  }

  synchronized void change() throws IOException {
    if (!unread) {
      long next = Math.max(read().orElse(0) + 1, table.resources().config().time().wallMillis());
      AtomicFile.write(
          table.disks().home(), FILE, (HEAD + next + "\n").getBytes(StandardCharsets.UTF_8));
      unread = true;
    }
  }
}
