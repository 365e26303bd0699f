package io.coppice.base.object;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.hash.FileHash;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A store whose reads are kept in a local directory, as {@link Extent}s, up to a number of bytes.
 * What was read longest ago goes first. Writes do not fill it.
 *
 * <p>Objects never change, so the files stay valid over restarts. A file that fails in any way is
 * dropped, and its bytes are read from the store. Other files in the directory are left alone.
 *
 * <p>Thread-safe. Borrows the store, which {@link #close} leaves open.
 */
public final class CachedStore implements ObjectStore {
  private static final System.Logger LOG = System.getLogger(CachedStore.class.getName());
  private static final int MAX_OPEN_FILES = 256;

  private final ObjectStore store;
  private final Disk directory;
  private final long maxBytes;

  /** The extents of each object by their offsets. They do not overlap. */
  @GuardedBy("this")
  private final Map<String, NavigableMap<Long, Extent>> objects = new HashMap<>();

  @GuardedBy("this")
  private final Map<Extent, Boolean> byUse = new LinkedHashMap<>(16, 0.75f, true);

  @GuardedBy("this")
  private final Map<Extent, Handle> handles = new LinkedHashMap<>(16, 0.75f, true);

  /** Those that are being written or deleted. They count as used space. */
  @GuardedBy("this")
  private final Set<Extent> changing = new HashSet<>();

  @GuardedBy("this")
  private long usedBytes;

  @GuardedBy("this")
  private long hitBytes;

  @GuardedBy("this")
  private long missBytes;

  private volatile boolean warned;

  /** An open file. The map of handles counts as one user. */
  private static final class Handle {
    final Extent.Opened file;
    int users = 1;

    Handle(Extent.Opened file) {
      this.file = file;
    }
  }

  /**
   * What the cache holds, and how many bytes it has served and has had to fetch since its start.
   */
  public record Usage(long sizeBytes, long fileCount, long hitBytes, long missBytes) {}

  /** Takes over what an earlier cache has left in the directory, which need not exist. */
  public CachedStore(ObjectStore store, Disk directory, long maxBytes) {
    Check.argument(maxBytes >= 0, "a cache of %d bytes", maxBytes);
    this.store = store;
    this.directory = directory;
    this.maxBytes = maxBytes;
    try {
      load();
    } catch (IOException e) {
      failed(e);
    }
  }

  private void load() throws IOException {
    record Found(Extent extent, long fileBytes, long modifiedMillis) {}
    List<Found> found = new ArrayList<>();
    directory.createDirectories("");
    for (Disk.Entry folder : directory.list("", name -> name.matches("[0-9a-f]{2}"))) {
      for (Disk.Entry file :
          folder.directory() ? directory.list(folder.name()) : List.<Disk.Entry>of()) {
        String path = DiskPath.join(folder.name(), file.name());
        Optional<Extent> extent = Extent.named(file.name()).filter(one -> one.path().equals(path));
        if (extent.isPresent()) {
          found.add(
              new Found(extent.get(), file.sizeBytes(), directory.modifiedMillis(path).orElse(0)));
        }
      }
    }
    found.sort(Comparator.comparingLong(Found::modifiedMillis));
    for (Found one : found) {
      Extent extent = one.extent();
      if (one.fileBytes() == extent.fileBytes() && reserve(extent)) {
        publish(extent);
      } else {
        directory.delete(extent.path());
      }
    }
  }

  private void failed(IOException e) {
    LOG.log(
        warned ? Level.DEBUG : Level.WARNING,
        "the cache in {0} is passed by: {1}",
        directory.describe(""),
        e);
    warned = true;
  }

  private String name(String key) {
    return HexFormat.of()
        .formatHex(
            FileHash.of((store.address() + "/" + key).getBytes(StandardCharsets.UTF_8)).toBytes());
  }

  public synchronized Usage usage() {
    return new Usage(usedBytes, byUse.size(), hitBytes, missBytes);
  }

  @Override
  public long cachedBytes(String key, long offset, long mostBytes) {
    String object = name(key);
    long at = offset;
    while (at - offset < mostBytes) {
      Optional<Extent> extent = holding(object, at);
      if (extent.isEmpty()) {
        break;
      }
      at = extent.get().endOffset();
    }
    return Math.min(mostBytes, at - offset);
  }

  private synchronized Optional<Extent> holding(String object, long offset) {
    return Optional.ofNullable(objects.get(object))
        .map(extents -> extents.floorEntry(offset))
        .map(Map.Entry::getValue)
        .filter(extent -> offset < extent.endOffset());
  }

  /** The parts of a range that the cache lacks. */
  private synchronized List<Extent> gaps(String object, long offset, long endOffset) {
    NavigableMap<Long, Extent> extents = objects.getOrDefault(object, new TreeMap<>());
    List<Extent> gaps = new ArrayList<>();
    for (long at = offset; at < endOffset; ) {
      Optional<Extent> held = holding(object, at);
      if (held.isPresent()) {
        at = held.get().endOffset();
      } else {
        long next = Optional.ofNullable(extents.higherKey(at)).orElse(endOffset);
        gaps.add(
            new Extent(
                object, at, (int) Math.min(Extent.MAX_BYTES, Math.min(next, endOffset) - at)));
        at = gaps.get(gaps.size() - 1).endOffset();
      }
    }
    return gaps;
  }

  @Override
  public void read(String key, long offset, ByteBuffer target) throws IOException {
    read(key, offset, target, true);
  }

  @Override
  public void readUnchecked(String key, long offset, ByteBuffer target) throws IOException {
    read(key, offset, target, false);
  }

  private void read(String key, long offset, ByteBuffer target, boolean checked)
      throws IOException {
    String object = name(key);
    ByteBuffer all = target.slice();
    long endOffset = offset + all.limit();
    for (long at = offset; at < endOffset; ) {
      Optional<Extent> held = holding(object, at);
      if (held.isPresent()) {
        int count = (int) (Math.min(endOffset, held.get().endOffset()) - at);
        if (readCached(held.get(), at, all.slice((int) (at - offset), count), checked)) {
          at += count;
          continue;
        }
      }
      // One request covers all gaps, with what lies between them.
      List<Extent> gaps = gaps(object, at, endOffset);
      int count = (int) ((gaps.isEmpty() ? endOffset : gaps.get(gaps.size() - 1).endOffset()) - at);
      store.read(key, at, all.slice((int) (at - offset), count));
      synchronized (this) {
        missBytes += count;
      }
      gaps.forEach(gap -> keep(gap, all.slice((int) (gap.offset() - offset), gap.sizeBytes())));
      at += count;
    }
    target.position(target.limit());
  }

  private boolean readCached(Extent extent, long offset, ByteBuffer target, boolean checked) {
    try {
      Handle handle = open(extent, target.remaining());
      try {
        if (checked) {
          handle.file.read(offset, target);
        } else {
          handle.file.readUnchecked(offset, target);
        }
        return true;
      } finally {
        leave(handle);
      }
    } catch (IOException e) {
      if (!(e instanceof NoSuchFileException)) {
        failed(e);
      }
      remove(List.of(extent));
      return false;
    }
  }

  private Handle open(Extent extent, int readBytes) throws IOException {
    synchronized (this) {
      hitBytes += readBytes;
      byUse.replace(extent, true);
      Handle known = handles.get(extent);
      if (known != null) {
        known.users++;
        return known;
      }
    }
    Handle handle = new Handle(extent.open(directory));
    synchronized (this) {
      if (byUse.containsKey(extent) && handles.putIfAbsent(extent, handle) == null) {
        handle.users++;
      }
      if (handles.size() > MAX_OPEN_FILES) {
        leave(handles.remove(handles.keySet().iterator().next()));
      }
    }
    return handle;
  }

  private synchronized void leave(Handle handle) {
    if (handle != null && --handle.users == 0) {
      try {
        handle.file.file().close();
      } catch (IOException e) {
        failed(e);
      }
    }
  }

  private void keep(Extent extent, ByteBuffer bytes) {
    if (!reserve(extent)) {
      return;
    }
    try {
      extent.write(directory, bytes);
      publish(extent);
    } catch (IOException e) {
      failed(e);
      erase(extent);
    }
  }

  /** Makes room for an extent; false if there is none, or another thread has its bytes. */
  private boolean reserve(Extent extent) {
    while (true) {
      List<Extent> oldest = new ArrayList<>();
      synchronized (this) {
        if (extent.weightBytes() > maxBytes || changing.contains(extent) || !isGap(extent)) {
          return false;
        }
        long lackingBytes = usedBytes + extent.weightBytes() - maxBytes;
        if (lackingBytes <= 0) {
          usedBytes += extent.weightBytes();
          return changing.add(extent);
        }
        for (Iterator<Extent> next = byUse.keySet().iterator();
            lackingBytes > 0 && next.hasNext(); ) {
          oldest.add(next.next());
          lackingBytes -= oldest.get(oldest.size() - 1).weightBytes();
        }
        if (lackingBytes > 0) {
          return false;
        }
      }
      remove(oldest);
    }
  }

  private boolean isGap(Extent extent) {
    return gaps(extent.object(), extent.offset(), extent.endOffset()).equals(List.of(extent));
  }

  private void publish(Extent extent) {
    synchronized (this) {
      if (isGap(extent)) {
        changing.remove(extent);
        objects
            .computeIfAbsent(extent.object(), any -> new TreeMap<>())
            .put(extent.offset(), extent);
        byUse.put(extent, true);
        return;
      }
    }
    erase(extent);
  }

  private void remove(List<Extent> extents) {
    for (Extent extent : extents) {
      synchronized (this) {
        if (byUse.remove(extent) == null) {
          continue;
        }
        changing.add(extent);
        leave(handles.remove(extent));
        NavigableMap<Long, Extent> others = objects.get(extent.object());
        others.remove(extent.offset());
        if (others.isEmpty()) {
          objects.remove(extent.object());
        }
      }
      erase(extent);
    }
  }

  private void erase(Extent extent) {
    try {
      directory.delete(extent.path());
    } catch (NoSuchFileException e) {
      // As wanted.
    } catch (IOException e) {
      failed(e);
    } finally {
      synchronized (this) {
        changing.remove(extent);
        usedBytes -= extent.weightBytes();
      }
    }
  }

  /** Empties the cache. */
  public void clear() {
    List<Extent> all;
    synchronized (this) {
      all = List.copyOf(byUse.keySet());
    }
    remove(all);
  }

  @Override
  public void forget(Collection<String> keys) {
    for (String key : keys) {
      String object = name(key);
      List<Extent> extents;
      synchronized (this) {
        extents = List.copyOf(objects.getOrDefault(object, new TreeMap<>()).values());
      }
      remove(extents);
    }
  }

  @Override
  public void delete(Collection<String> keys) throws IOException {
    forget(keys);
    store.delete(keys);
  }

  @Override
  public String address() {
    return store.address();
  }

  @Override
  public byte[] readAll(String key, int limitBytes) throws IOException {
    return store.readAll(key, limitBytes);
  }

  @Override
  public Upload create(String key) throws IOException {
    return store.create(key);
  }

  @Override
  public long maxObjectBytes() {
    return store.maxObjectBytes();
  }

  @Override
  public void probe(String unusedKey) throws IOException {
    store.probe(unusedKey);
  }

  @Override
  public void copy(String from, String to, long sizeBytes) throws IOException {
    store.copy(from, to, sizeBytes);
  }

  @Override
  public boolean copyFrom(ObjectRef source, String to) throws IOException {
    return store.copyFrom(source, to);
  }

  @Override
  public void list(String prefix, Consumer<Listed> each) throws IOException {
    store.list(prefix, each);
  }

  @Override
  public Optional<Executor> executor() {
    return store.executor();
  }

  @Override
  public Optional<String> trouble() {
    return store.trouble();
  }

  @Override
  public void stopRetrying() {
    store.stopRetrying();
  }

  @Override
  public List<Unfinished> unfinished(String prefix) throws IOException {
    return store.unfinished(prefix);
  }

  @Override
  public void abort(Unfinished upload) throws IOException {
    store.abort(upload);
  }

  /** Closes the cache's files. */
  @Override
  public synchronized void close() {
    handles.values().forEach(this::leave);
    handles.clear();
  }

  /** The files that hold pieces of an object, below the cache's directory. */
  @Internal
  public synchronized List<String> filesOf(String key) {
    return objects.getOrDefault(name(key), new TreeMap<>()).values().stream()
        .map(Extent::path)
        .toList();
  }
}
