package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.TextIndexFiles;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.textindex.RowMap;
import io.coppice.parts.textindex.TextIndexMerger;
import io.coppice.parts.textindex.TextIndexTarget;
import io.coppice.parts.write.PartAppender;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The text indexes that a merge makes of its sources' posting lists, without cutting the text
 * again. It {@linkplain #verifySome verifies} their files, follows the rows as a {@link RowTrail},
 * and then {@linkplain #mergeSome merges} one index after another.
 *
 * <p>An index is left to be built from the rows if a source lacks it, or has an outdated or damaged
 * one. All are if the merge computes or expires values, or if the heap has no room to follow the
 * rows. The bytes are the same either way.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class MergedTextIndexes implements RowTrail, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(MergedTextIndexes.class.getName());

  /** The share of the heap's budget that the row maps of one merge may reserve. */
  private static final long MAX_MAP_BYTES = Heap.budgetBytes() / 4;

  /** The buffers of all sources together, for each of the two files. */
  private static final int READ_AHEAD_BYTES = 8 << 20;

  private static final int MIN_READ_AHEAD_BYTES = 8 << 10;

  /** An index, and its files in each source that has rows. */
  private record Index(String name, List<TextIndexFiles> files) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      Closing.all(files);
    }
  }

  private final List<LoadedPart> parts;
  private final Deque<Index> unverified = new ArrayDeque<>();
  private final Deque<Index> left = new ArrayDeque<>();
  private final List<RowMap> maps = new ArrayList<>();
  private final Decompressor decompressor;
  private Optional<TextIndexTarget> target = Optional.empty();
  private Optional<TextIndexMerger> merger = Optional.empty();
  private long reservedBytes;
  private int verifiedSources;
  private int rowCount;

  /** Reads no file yet. */
  MergedTextIndexes(
      List<LoadedPart> parts, MergeScope scope, MergeOptions options, BufferAllocator allocator) {
    this.parts = parts;
    this.decompressor = new Decompressor(allocator);
    TableDefinition table = scope.written();
    long rows = parts.stream().mapToLong(LoadedPart::rowCount).sum();
    if (!MergePlan.picksRows(table.kind())
        || scope.expires()
        || !options.distinctIn().isEmpty()
        || parts.size() > Character.MAX_VALUE
        || rows > Integer.MAX_VALUE
        || RowMap.maxBytes(rows) > MAX_MAP_BYTES) {
      return;
    }
    List<LoadedPart> filled = parts.stream().filter(part -> part.rowCount() > 0).toList();
    for (CreateTable.Index index : table.indexes().stream().filter(TextIndex::is).toList()) {
      List<TextIndexFiles> files =
          filled.stream()
              .flatMap(
                  part -> TextIndexFiles.findCurrent(part, index, table, decompressor).stream())
              .toList();
      if (!files.isEmpty() && files.size() == filled.size()) {
        unverified.add(new Index(index.name(), files));
      }
    }
    if (!unverified.isEmpty() && !reserve(RowMap.maxBytes(rows))) {
      unverified.clear();
    }
  }

  /** Merges leave half of the budget to statements, because a rebuild needs less. */
  private boolean reserve(long sizeBytes) {
    if (Heap.reservedBytes() + sizeBytes > Heap.limitBytes() / 2) {
      return false;
    }
    try {
      Heap.reserve(sizeBytes, sizeBytes, "the row maps of a merge");
    } catch (EngineException takenMeanwhile) {
      return false;
    }
    reservedBytes = sizeBytes;
    return true;
  }

  /** Verifies some bytes of the sources' indexes, and returns whether any are left. */
  boolean verifySome() throws IOException {
    if (unverified.isEmpty()) {
      return false;
    }
    Index index = unverified.getFirst();
    TextIndexFiles files = index.files().get(verifiedSources);
    boolean usable;
    try {
      if (files.verifySome()) {
        return true;
      }
      usable = files.sequentialReader(0).isPresent();
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.CORRUPTION) {
        throw e;
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "a merge builds the damaged index {0} again: {1}",
          index.name(),
          e.getMessage());
      usable = false;
    }
    files.close();
    if (!usable || ++verifiedSources == index.files().size()) {
      verifiedSources = 0;
      unverified.removeFirst();
      if (usable) {
        left.add(index);
      }
    }
    return true;
  }

  /** Takes the verified indexes over from a new part, and returns whether there are any. */
  boolean takeOver(PartAppender part) {
    left.removeIf(index -> !part.leaveTextIndex(index.name()));
    if (!left.isEmpty()) {
      parts.forEach(source -> maps.add(new RowMap((int) source.rowCount())));
    }
    return !left.isEmpty();
  }

  /** Takes the numbers of the rows of a source that the merge never sees. */
  LongConsumer deletedIn(int source) {
    return maps.isEmpty() ? row -> {} : row -> maps.get(source).delete((int) row);
  }

  @Override
  public void add(int source, int count) {
    maps.get(source).keep(rowCount, count);
    rowCount += count;
  }

  @Override
  public void skip(int source) {
    maps.get(source).drop();
  }

  /** Writes some tokens once the part has all rows, and returns false if none were left. */
  boolean mergeSome(PartAppender part) throws IOException {
    if (left.isEmpty() || part.rowCount() == 0) {
      return false;
    }
    if (merger.isEmpty()) {
      begin(left.getFirst(), part);
    }
    if (!merger.orElseThrow().advance()) {
      target.orElseThrow().finish(merger.orElseThrow().finish());
      merger = Optional.empty();
      Closing.all(target.orElseThrow(), left.removeFirst());
    }
    return true;
  }

  private void begin(Index index, PartAppender part) throws IOException {
    Check.invariant(
        rowCount == part.rowCount(), "%d of %d rows were followed", rowCount, part.rowCount());
    int aheadBytes = Math.max(MIN_READ_AHEAD_BYTES, READ_AHEAD_BYTES / index.files().size());
    List<TextIndexMerger.Source> sources = new ArrayList<>();
    for (int source = 0; source < parts.size(); source++) {
      maps.get(source).end();
      if (parts.get(source).rowCount() > 0) {
        TextIndexFiles files = index.files().get(sources.size());
        sources.add(
            new TextIndexMerger.Source(
                files.sequentialReader(aheadBytes).orElseThrow(), maps.get(source)));
      }
    }
    TextIndexTarget files = part.openTextIndex(index.name());
    target = Optional.of(files);
    merger = Optional.of(new TextIndexMerger(sources, rowCount, files.layout(), files));
  }

  @Override
  public void close() throws IOException {
    Heap.release(reservedBytes);
    reservedBytes = 0;
    List<AutoCloseable> all = new ArrayList<>(unverified);
    all.addAll(left);
    target.ifPresent(all::add);
    all.add(decompressor);
    Closing.all(all);
  }
}
