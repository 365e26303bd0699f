package io.coppice.parts.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.check.Internal;
import io.coppice.base.check.Threshold;
import io.coppice.parts.cache.CachedPart;
import java.util.Optional;

/**
 * Frames of column files that were verified and decompressed, up to a number of bytes: ClickHouse's
 * uncompressed cache. Only scans of a few granules use it, so a large scan displaces nothing.
 * Thread-safe.
 */
public final class FrameCache {
  /** Holds nothing. */
  static final FrameCache NONE = new FrameCache(0);

  private static final int MAX_GRANULES = 4;

  private record Key(CachedPart.View part, String file, long offset) {}

  /**
   * A decompressed frame.
   *
   * @param sizeBytes of the frame in its file
   * @param content not to be changed
   */
  record Frame(int sizeBytes, byte[] content) {}

  private final long limitBytes;
  private final Cache<Key, Frame> frames;

  /** A cache of at most so many bytes of heap. */
  public FrameCache(long limitBytes) {
    this.limitBytes = limitBytes;
    this.frames =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher((Key key, Frame frame) -> frame.content().length + 128)
            .executor(Runnable::run)
            .build();
  }

  /** The cache that a scan of so many granules uses. */
  FrameCache forScan(long granules) {
    return granules <= MAX_GRANULES ? this : NONE;
  }

  boolean serves(long fileBytes) {
    return limitBytes > 0 && Threshold.CACHE_FRAME_FILE_BYTES.isReachedBy(fileBytes);
  }

  boolean takes(int contentBytes) {
    return contentBytes <= limitBytes / 16;
  }

  Optional<Frame> get(LoadedPart part, String file, long offset) {
    return Optional.ofNullable(frames.getIfPresent(new Key(part.identity(), file, offset)));
  }

  void put(LoadedPart part, String file, long offset, Frame frame) {
    frames.put(new Key(part.identity(), file, offset), frame);
  }

  /** Forgets all frames. */
  public void clear() {
    frames.invalidateAll();
  }

  /** Forgets the parts that no new query will read. */
  @Internal
  public void dropRetired() {
    frames.asMap().keySet().removeIf(key -> key.part().isRetired());
  }

  /** The heap that the frames take. */
  @Internal
  public long weightBytes() {
    return MarkCache.weight(frames);
  }
}
