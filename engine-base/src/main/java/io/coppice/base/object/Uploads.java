package io.coppice.base.object;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * The closed files of a disk whose objects are still being sent, by path. One that has failed stays
 * until it is deleted, so that its directory can be neither synced nor renamed. Thread-safe.
 */
final class Uploads {
  private static final int MAX_AT_ONCE = 64;

  private final ConcurrentNavigableMap<String, Pending> pending = new ConcurrentSkipListMap<>();
  private final Semaphore running = new Semaphore(MAX_AT_ONCE);

  private final ObjectStore store;

  Uploads(ObjectStore store) {
    this.store = store;
  }

  private record Pending(CompletableFuture<Void> done, Cancellation stop) {}

  /** The rest of a file's writing. */
  interface Rest {
    /** Runs once. If the thread's cancellation is cancelled, it only gives the file up. */
    void run() throws IOException;
  }

  /** Finishes a file, in the background if there is an executor. */
  void finish(String path, Optional<Executor> executor, Rest rest) throws IOException {
    Cancellation stop = new Cancellation();
    if (executor.isEmpty()) {
      try {
        rest.run();
      } catch (IOException | RuntimeException e) {
        pending.put(path, new Pending(CompletableFuture.failedFuture(e), stop));
        throw e;
      }
      return;
    }
    boolean admitted = admit(stop);
    Pending upload =
        new Pending(
            Tasks.start(
                executor.get(),
                stop,
                () -> {
                  try {
                    rest.run();
                    return null;
                  } finally {
                    running.release(admitted ? 1 : 0);
                  }
                }),
            stop);
    pending.put(path, upload);
    var unused = upload.done().thenRun(() -> pending.remove(path, upload));
  }

  private boolean admit(Cancellation stop) {
    try {
      Tasks.acquire(running);
      return true;
    } catch (RuntimeException e) {
      stop.cancel(e.getMessage());
      return false;
    }
  }

  private List<Map.Entry<String, Pending>> below(String path) {
    if (pending.isEmpty() || path.isEmpty()) {
      return List.copyOf(pending.entrySet());
    }
    List<Map.Entry<String, Pending>> found =
        new ArrayList<>(pending.subMap(path + '/', path + (char) ('/' + 1)).entrySet());
    found.addAll(pending.subMap(path, true, path, true).entrySet());
    return found;
  }

  /** Whether a file is being sent, or has failed. */
  boolean has(String path) {
    return pending.containsKey(path);
  }

  /** Waits for a file, or for all files below a directory, and throws their failures. */
  void await(String path) throws IOException {
    for (Map.Entry<String, Pending> upload : below(path)) {
      await(upload.getValue());
    }
  }

  private void await(Pending upload) throws IOException {
    try {
      Tasks.await(upload.done());
    } catch (EngineException e) {
      throw Tasks.explained(e, store);
    }
  }

  /** As {@link #await}, for the files directly in a directory. */
  void awaitIn(String directory) throws IOException {
    for (Map.Entry<String, Pending> upload : below(directory)) {
      if (upload.getKey().indexOf('/', directory.length() + 1) < 0) {
        await(upload.getValue());
      }
    }
  }

  /**
   * Stops the uploads at and below a path. Those that end all the same have their metadata files
   * then.
   */
  void giveUp(String path) {
    List<Map.Entry<String, Pending>> uploads = below(path);
    uploads.forEach(upload -> upload.getValue().stop().cancel("the file was deleted"));
    for (Map.Entry<String, Pending> upload : uploads) {
      while (!Tasks.poll(upload.getValue().done())) {
        // A cancelled request ends within seconds.
      }
      pending.remove(upload.getKey(), upload.getValue());
    }
  }
}
