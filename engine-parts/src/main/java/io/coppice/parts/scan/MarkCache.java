package io.coppice.parts.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.check.Internal;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.format.PrimaryIndexFile;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.textindex.TextIndexHeader;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Marks, primary indexes and skip indexes that were read, up to a number of bytes. It also keeps
 * the conditions that scans have compiled for those indexes. Thread-safe.
 */
public final class MarkCache {
  /** A key, its file name and the cache's own node. */
  private static final int ENTRY_BYTES = 192;

  private static final long MAX_CONDITION_BYTES = 4 << 20;

  private record Key(CachedPart.View part, String file) {}

  private final Cache<Key, MarkFile> marks;
  private final Cache<Key, byte[]> indexes;
  private final Cache<Key, SkipIndexFile> skipIndexes;
  private final Cache<Key, TextIndexHeader> textIndexes;
  private final Cache<IndexConditions.Key, IndexConditions> conditions;
  private final DerivedCache derived;

  /**
   * @param limitBytes most bytes of marks kept, and as many of each kind of index; those used
   *     longest ago go first
   */
  public MarkCache(long limitBytes) {
    this(limitBytes, DerivedCache.NONE);
  }

  /** The same, for readers that also share what they derive from parts. */
  @Internal
  public MarkCache(long limitBytes, DerivedCache derived) {
    this.derived = derived;
    this.conditions =
        Caffeine.newBuilder()
            .maximumWeight(Math.min(limitBytes / 8, MAX_CONDITION_BYTES))
            .weigher((IndexConditions.Key key, IndexConditions any) -> key.weightBytes())
            .executor(Runnable::run)
            .build();
    this.marks =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher(
                (Key key, MarkFile file) ->
                    (int) Math.min(Integer.MAX_VALUE, file.weightBytes() + ENTRY_BYTES))
            .executor(Runnable::run)
            .build();
    this.indexes =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher((Key key, byte[] content) -> content.length + ENTRY_BYTES)
            .executor(Runnable::run)
            .build();
    this.skipIndexes =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher((Key key, SkipIndexFile file) -> file.bytes().length + ENTRY_BYTES)
            .executor(Runnable::run)
            .build();
    this.textIndexes =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher(
                (Key key, TextIndexHeader header) ->
                    (int) Math.min(Integer.MAX_VALUE, header.weightBytes() + ENTRY_BYTES))
            .executor(Runnable::run)
            .build();
  }

  /** It has a limit of its own, and is neither weighed nor cleared with this cache. */
  @Internal
  public DerivedCache derived() {
    return derived;
  }

  /** The conditions that an earlier scan has compiled, or else new ones. */
  IndexConditions conditions(IndexConditions.Key key, Supplier<IndexConditions> compile) {
    if (!ConditionCache.keepsItsMeaning(key.filter())) {
      return compile.get();
    }
    IndexConditions compiled = conditions.getIfPresent(key);
    if (compiled == null) {
      compiled = compile.get();
      conditions.put(key, compiled);
    }
    return compiled;
  }

  MarkFile get(LoadedPart part, String stem, Decompressor decompressor) throws IOException {
    Key key = new Key(part.identity(), stem);
    MarkFile file = marks.getIfPresent(key);
    if (file == null) {
      file = part.marks(stem, decompressor);
      marks.put(key, file);
    }
    return file;
  }

  boolean hasMarks(LoadedPart part, String stem) {
    return marks.asMap().containsKey(new Key(part.identity(), stem));
  }

  boolean hasPrimaryIndex(LoadedPart part, String file) {
    return indexes.asMap().containsKey(new Key(part.identity(), file));
  }

  /** The size of a part's primary index, or 0 if the cache lacks it. */
  @Internal
  public long primaryIndexBytes(LoadedPart part) {
    return Stream.of(PrimaryIndexFile.NAME, PrimaryIndexFile.COMPRESSED_NAME)
        .flatMap(
            file ->
                Stream.ofNullable(
                    indexes.policy().getIfPresentQuietly(new Key(part.identity(), file))))
        .mapToLong(content -> content.length)
        .sum();
  }

  boolean hasSkipIndex(LoadedPart part, SkipIndex index) {
    return skipIndexes
        .asMap()
        .containsKey(new Key(part.identity(), index.name() + index.extension()));
  }

  /** The content of a part's primary index, out of its frames; not to be changed. */
  byte[] primaryIndex(LoadedPart part, String file, Decompressor decompressor) throws IOException {
    Key key = new Key(part.identity(), file);
    byte[] content = indexes.getIfPresent(key);
    if (content == null) {
      content =
          PrimaryIndexFile.content(
              part.readAll(file, PrimaryIndexFile.LIMIT_BYTES), file, decompressor);
      indexes.put(key, content);
    }
    return content;
  }

  /**
   * A byte for each granule of a part, 0 at first, in which readers note a fact about its rows. All
   * who name the same subject share the array until it is evicted.
   */
  @Internal
  public byte[] notes(LoadedPart part, String subject) {
    return indexes.get(
        new Key(part.identity(), "/" + subject), key -> new byte[part.granuleCount()]);
  }

  /** As {@link SkipIndexFile#find}. */
  Optional<SkipIndexFile> skipIndex(LoadedPart part, SkipIndex index, Decompressor decompressor)
      throws IOException {
    if (part.hidesStoredIndex(index.name())) {
      return Optional.empty();
    }
    Key key = new Key(part.identity(), index.name() + index.extension());
    Optional<SkipIndexFile> file = Optional.ofNullable(skipIndexes.getIfPresent(key));
    if (file.isEmpty()) {
      file = SkipIndexFile.find(part, index, decompressor);
      file.ifPresent(found -> skipIndexes.put(key, found));
    }
    return file;
  }

  /** As {@link TextIndexFiles#readHeader}. */
  Optional<TextIndexHeader> textIndex(LoadedPart part, TextIndexFiles files) throws IOException {
    Key key = new Key(part.identity(), files.headerName());
    Optional<TextIndexHeader> header = Optional.ofNullable(textIndexes.getIfPresent(key));
    if (header.isEmpty()) {
      header = files.readHeader();
      header.ifPresent(read -> textIndexes.put(key, read));
    }
    return header;
  }

  /** Forgets all marks and indexes; they are read again when needed. */
  public void clear() {
    marks.invalidateAll();
    indexes.invalidateAll();
    skipIndexes.invalidateAll();
    textIndexes.invalidateAll();
    conditions.invalidateAll();
  }

  /** Forgets the parts that no new query will read. */
  @Internal
  public void dropRetired() {
    for (Cache<Key, ?> cache : List.of(marks, indexes, skipIndexes, textIndexes)) {
      cache.asMap().keySet().removeIf(key -> key.part().isRetired());
    }
  }

  /** Bytes of marks and indexes held, about. */
  public long weightBytes() {
    return weight(marks) + weight(indexes) + weight(skipIndexes) + weight(textIndexes);
  }

  static long weight(Cache<?, ?> cache) {
    return cache.policy().eviction().map(e -> e.weightedSize().orElse(0)).orElse(0L);
  }
}
