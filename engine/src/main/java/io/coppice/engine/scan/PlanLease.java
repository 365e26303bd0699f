package io.coppice.engine.scan;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Holds the parts of a plan until the plan and its streams in this process are closed. */
final class PlanLease {
  private final AutoCloseable lease;
  private final Map<String, LoadedPart> loaded;
  private final MarkCache marks;
  private final AtomicInteger users = new AtomicInteger(1);

  /**
   * @param loaded the parts as the table reads them, by name; none if splits open their own
   */
  PlanLease(AutoCloseable lease, Map<String, LoadedPart> loaded, MarkCache marks) {
    this.lease = lease;
    this.loaded = loaded;
    this.marks = marks;
  }

  Map<String, LoadedPart> loaded() {
    return loaded;
  }

  MarkCache marks() {
    return marks;
  }

  /** Counts one more user, who calls {@link #release} once. */
  void retain() {
    if (users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      throw new EngineException(
          ErrorCode.ABORTED, "can't read a scan plan that was closed; plan the scan again");
    }
  }

  void release() throws IOException {
    if (users.decrementAndGet() == 0) {
      Closing.all(lease);
    }
  }
}
