package io.coppice.engine.redo;

import io.coppice.base.disk.DiskPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Finds the {@link Buffered} directories by their paths. Thread-safe; a lookup takes no lock. */
final class BufferedDirectories {
  private final Map<String, Map<String, Buffered>> byParent = new ConcurrentHashMap<>();
  private final AtomicLong loggedBytes = new AtomicLong();
  private final AtomicInteger temporaryCount = new AtomicInteger();

  /** The one that has a path or is it; null if none has. */
  Buffered holding(String path) {
    if (byParent.isEmpty()) {
      return null;
    }
    for (int slash = path.indexOf('/'); slash >= 0; ) {
      int next = path.indexOf('/', slash + 1);
      Map<String, Buffered> beside = byParent.get(path.substring(0, slash));
      Buffered found =
          beside == null ? null : beside.get(next < 0 ? path : path.substring(0, next));
      if (found != null && found.state != Buffered.State.GONE) {
        return found;
      }
      slash = next;
    }
    return null;
  }

  /** Those directly in a directory. */
  List<Buffered> in(String directory) {
    return byParent.getOrDefault(directory, Map.of()).values().stream()
        .filter(one -> one.state != Buffered.State.GONE)
        .toList();
  }

  /** Those anywhere below a directory, in the order of their paths. */
  List<Buffered> below(String directory) {
    List<Buffered> found = new ArrayList<>();
    byParent.forEach(
        (parent, beside) -> {
          if (directory.isEmpty()
              || (parent.startsWith(directory)
                  && (parent.length() == directory.length()
                      || parent.charAt(directory.length()) == '/'))) {
            found.addAll(beside.values());
          }
        });
    found.sort((one, other) -> one.path.compareTo(other.path));
    return found;
  }

  /** Returns false if its path is taken. */
  synchronized boolean add(Buffered directory) {
    Buffered former =
        byParent.getOrDefault(DiskPath.parent(directory.path), Map.of()).get(directory.path);
    if (former != null && former.state == Buffered.State.GONE) { // memory ran out at its removal
      remove(former);
    }
    Map<String, Buffered> beside =
        byParent.computeIfAbsent(DiskPath.parent(directory.path), any -> new ConcurrentHashMap<>());
    boolean added = beside.putIfAbsent(directory.path, directory) == null;
    if (added) {
      count(directory, 1);
    }
    return added;
  }

  synchronized void remove(Buffered directory) {
    String parent = DiskPath.parent(directory.path);
    Map<String, Buffered> beside = byParent.get(parent);
    if (beside != null && beside.remove(directory.path, directory)) {
      count(directory, -1);
      if (beside.isEmpty()) {
        byParent.remove(parent);
      }
    }
    directory.state = Buffered.State.GONE;
  }

  private void count(Buffered directory, int sign) {
    loggedBytes.addAndGet(sign * directory.sizeBytes);
    if (directory.state == Buffered.State.TEMPORARY
        && DiskPath.name(directory.path).startsWith("tmp")) {
      temporaryCount.addAndGet(sign);
    }
  }

  long loggedBytes() {
    return loggedBytes.get();
  }

  /** The number of those that are being written, or wait for their commit. */
  int temporaryCount() {
    return temporaryCount.get();
  }
}
