package io.coppice.jdbc;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The engine of all connections to one directory. The first connection opens it and the last one
 * closes it. Thread-safe; opening one directory does not hold up another.
 */
final class SharedEngine {
  private static final Map<Object, SharedEngine> OPEN = new ConcurrentHashMap<>();

  private final Object key;
  private Engine engine;
  private Optional<Path> temporary = Optional.empty();
  private Optional<Long> heapBytes = Optional.empty();
  private int users;
  private boolean retired;
  private boolean kept;

  private SharedEngine(Object key) {
    this.key = key;
  }

  /** The engine for a URL, to be {@linkplain #release released} once. */
  static SharedEngine acquire(ConnectionUrl url) throws IOException {
    Object key =
        url.location().isEmpty()
            ? new Object()
            : url.temporary() ? url.location() : realPath(Path.of(url.location()).toAbsolutePath());
    while (true) {
      SharedEngine shared = OPEN.computeIfAbsent(key, SharedEngine::new);
      if (shared.join(url)) {
        return shared;
      }
    }
  }

  /** The path without links, also if its last directories do not exist yet. */
  private static Path realPath(Path path) throws IOException {
    return Files.exists(path)
        ? path.toRealPath()
        : realPath(path.getParent()).resolve(path.getFileName()).normalize();
  }

  private synchronized boolean join(ConnectionUrl url) throws IOException {
    if (retired) {
      return false;
    }
    if (engine == null) {
      open(url);
    } else if (!kept && engine.breakage().isPresent()) {
      // New connections would keep a pool from ever closing it.
      throw EngineException.of(
          ErrorCode.ABORTED,
          "%s; close all its connections, and then connect again",
          engine.breakage().orElse("the engine is broken"));
    } else if (!url.applyTo(engine.config()).equals(engine.config())
        || (url.heapBytes().isPresent() && !url.heapBytes().equals(heapBytes))
        || url.columnCacheBytes()
            .filter(bytes -> bytes != engine.columnCache().limitBytes())
            .isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is already open with other options than this URL's, %s; use the same options"
              + " in each URL, or close its connections first",
          key,
          url.engine());
    }
    users++;
    if (url.keep() && !kept) {
      Runtime.getRuntime().addShutdownHook(new Thread(this::closeAtExit, "coppice-jdbc-exit"));
      kept = true;
    }
    return true;
  }

  /** Connections that are still open keep it, because other hooks may be using them. */
  private synchronized void closeAtExit() {
    kept = false;
    try {
      closeIfUnused();
    } catch (IOException e) {
      System.getLogger(SharedEngine.class.getName())
          .log(System.Logger.Level.WARNING, "can't delete the temporary database " + key, e);
    }
  }

  private void open(ConnectionUrl url) throws IOException {
    try {
      Optional<Long> cacheBytes = url.columnCacheBytes();
      heapBytes = url.heapBytes();
      if (key instanceof Path directory) {
        engine = Engine.open(url.applyTo(EngineConfig.at(directory)));
      } else {
        temporary = Optional.of(Files.createTempDirectory("coppice-"));
        engine =
            Engine.open(
                url.applyTo(EngineConfig.at(temporary.get()).withDurability(Durability.FAST)));
      }
      cacheBytes.ifPresent(engine.columnCache()::setLimitBytes);
      heapBytes.ifPresent(engine::limitHeap);
    } finally {
      if (engine == null) {
        retire();
      }
    }
  }

  synchronized Engine engine() {
    return engine;
  }

  synchronized void release() throws IOException {
    users--;
    closeIfUnused();
  }

  private void closeIfUnused() throws IOException {
    if (users == 0 && !kept) {
      try {
        engine.close();
      } finally {
        retire();
      }
    }
  }

  private void retire() throws IOException {
    retired = true;
    OPEN.remove(key);
    if (temporary.isPresent()) {
      try (Stream<Path> files = Files.walk(temporary.get())) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }
}
