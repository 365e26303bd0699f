package io.coppice.engine.background;

import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Optional;

/** A table that may have merges or mutations for the {@link BackgroundPool}. Thread-safe. */
public interface WorkSource {
  TableName name();

  /**
   * Whether {@link #nextWork} has nothing until the table asks for a look. It is asked under the
   * pool's lock.
   */
  default boolean isIdle() {
    return true;
  }

  /** The next task; empty if there is none now. The caller runs and closes it. */
  default Optional<BackgroundTask> nextWork() throws IOException {
    return Optional.empty();
  }
}
