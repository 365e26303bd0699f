package io.coppice.engine.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The unfinished restores in the directory of an engine or a plain table. Thread-safe. */
public final class RestoreFile implements RestoreList {
  private static final String NAME = "unfinished_restores.txt";
  private static final int LIMIT_BYTES = 1 << 28;

  private final Disk directory;
  private volatile List<UnfinishedRestore> entries;

  /** Whether a failed write may have left other entries on the disk. */
  @GuardedBy("this")
  private boolean inDoubt;

  public RestoreFile(Disk directory) throws IOException {
    this.directory = directory;
    this.entries =
        directory.exists(NAME)
            ? UnfinishedRestore.parse(ByteText.of(directory.readAll(NAME, LIMIT_BYTES)))
            : List.of();
  }

  @Override
  public List<UnfinishedRestore> known() {
    return entries;
  }

  @Override
  public synchronized void edit(Consumer<List<UnfinishedRestore>> edit) throws IOException {
    List<UnfinishedRestore> edited = new ArrayList<>(entries);
    edit.accept(edited);
    if (edited.equals(entries) && !inDoubt) {
      return;
    }
    inDoubt = true;
    if (edited.isEmpty()) {
      if (directory.exists(NAME)) {
        directory.delete(NAME);
      }
      directory.syncDirectory("");
    } else {
      AtomicFile.write(directory, NAME, ByteText.bytes(UnfinishedRestore.text(edited)));
    }
    entries = List.copyOf(edited);
    inDoubt = false;
  }
}
