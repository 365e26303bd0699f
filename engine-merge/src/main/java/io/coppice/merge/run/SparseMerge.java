package io.coppice.merge.run;

import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The merge of FINAL where a large part has each key once, and the other parts have few rows. Each
 * key of the others is searched in the large part, and only its rows are folded. The rows between
 * two such keys pass as they are, so the work follows the size of the others.
 *
 * <p>It gives the rows of a {@link SortedMerge} in the same order. A block ends with each chunk of
 * the large part. Confined to one thread; the owner closes it.
 */
final class SparseMerge implements MergedBlocks {
  /** The large part. Its chunks need no longs. */
  interface LargeRows extends SortedRows {
    /** The rows of the last chunk that the fold changes or drops even if they are alone. */
    BitSet unkept();
  }

  private final LargeRows large;
  private final int largePlace;
  private final List<SortedRows> otherSources;
  private final SortedMerge others;
  private final KeyOrder order;
  private final int maxRows;
  private final GatheredRows gathered;
  private final Output output;

  /** The present chunk of the large part; null before the first and behind the last. */
  private Chunk chunk;

  private int row;
  private boolean begun;

  /** The rows of the others in the present block, which holds their chunks. */
  private int foldedRows;

  /**
   * The other arguments are those of a {@link SortedMerge}, with a fold or a folding.
   *
   * @param largePlace how many of the other sources come before the large one
   */
  SparseMerge(
      LargeRows large,
      int largePlace,
      List<? extends SortedRows> otherSources,
      List<ColumnDefinition> columns,
      KeyOrder order,
      BlockForm form,
      Optional<RowFold> fold,
      Optional<Folding> folding,
      BufferAllocator allocator) {
    this.large = large;
    this.largePlace = largePlace;
    this.otherSources = List.copyOf(otherSources);
    this.others =
        new SortedMerge(
            otherSources,
            columns,
            order,
            form,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            allocator);
    this.order = order;
    this.maxRows = form.maxRows();
    this.gathered = new GatheredRows(form, allocator);
    this.output =
        fold.isPresent()
            ? new Kept(fold.get())
            : new Made(
                new FoldedRows(columns, folding.orElseThrow(), form, allocator),
                columns,
                allocator);
  }

  @Override
  public Optional<MergedBlock> next() throws IOException {
    if (!begun) {
      begun = true;
      others.begin();
      load();
    } else if (chunk != null && row == chunk.end()) {
      load();
    }
    if (chunk == null && !others.hasRow()) {
      return Optional.empty();
    }
    foldedRows = 0;
    while (foldedRows < maxRows && (chunk != null ? row < chunk.end() : others.hasRow())) {
      step();
    }
    output.settle();
    return Optional.of(gathered.rows() > 0 ? gathered.take() : new MergedBlock(List.of(), 0));
  }

  private void load() throws IOException {
    release();
    chunk = large.next().orElse(null);
    row = chunk == null ? 0 : chunk.start();
  }

  /** Passes the rows of the chunk that come before the next key of the others, and folds that. */
  private void step() throws IOException {
    if (chunk == null) {
      foldKeyOfOthers(false);
      return;
    }
    int unkept = large.unkept().nextSetBit(row);
    int keptEnd = unkept < 0 ? chunk.end() : Math.min(unkept, chunk.end());
    int limit = Math.min(keptEnd + 1, chunk.end());
    int found = others.hasRow() ? search(limit) : ~limit;
    int end = found < 0 ? ~found : found;
    int passing = Math.min(end, keptEnd) - row;
    if (passing > 0) {
      output.pass(row, passing);
      row += passing;
    }
    if (end < limit) {
      foldKeyOfOthers(found >= 0);
    } else if (row < limit) {
      output.add(chunk, row++, large, true);
      output.endKey();
    }
  }

  /**
   * The row before a limit that has the next key of the others. Without one, the complement of the
   * first row behind that key.
   */
  private int search(int limit) {
    Chunk other = others.chunk();
    int otherRow = others.row();
    int low = row;
    int high = limit;
    // The key is often behind the whole chunk.
    for (int middle = high - 1; low < high; middle = (low + high) >>> 1) {
      int comparison = order.compareValues(chunk, middle, other, otherRow);
      if (comparison == 0) {
        return middle;
      }
      low = comparison < 0 ? middle + 1 : low;
      high = comparison < 0 ? high : middle;
    }
    return ~low;
  }

  /**
   * @param shared whether the present row of the large part has that key
   */
  private void foldKeyOfOthers(boolean shared) throws IOException {
    boolean waits = shared;
    boolean first = true;
    do {
      if (waits && others.source() >= largePlace) {
        output.add(chunk, row++, large, first);
        waits = false;
        first = false;
      }
      output.add(others.chunk(), others.row(), otherSources.get(others.source()), first);
      first = false;
      others.skipRow();
      foldedRows++;
    } while (others.hasRow() && others.sameKey());
    if (waits) {
      output.add(chunk, row++, large, false);
    }
    output.endKey();
  }

  /** Puts passing and folded rows into {@link #gathered}, in the order in which they are given. */
  private interface Output extends AutoCloseable {
    /** Takes rows of the present chunk of the large part. */
    void pass(int from, int count);

    void add(Chunk of, int at, SortedRows source, boolean firstOfKey);

    void endKey();

    /** Gathers all rows that still wait. */
    void settle();

    @Override
    void close();
  }

  /** For the engines that keep some of a key's rows. */
  private final class Kept implements Output {
    private final RowFold fold;
    private final RowFold.Keeping keeping = (of, at, place) -> gathered.add(of, at, 1);
    private SortedRows firstSource;

    Kept(RowFold fold) {
      this.fold = fold;
    }

    @Override
    public void pass(int from, int count) {
      gathered.add(chunk, from, count);
    }

    @Override
    public void add(Chunk of, int at, SortedRows source, boolean firstOfKey) {
      if (firstOfKey) {
        firstSource = source;
      } else if (source.equals(firstSource) && source.apart()) {
        endKey();
      }
      fold.add(of, at, keeping);
    }

    @Override
    public void endKey() {
      fold.end(keeping);
    }

    @Override
    public void settle() {}

    @Override
    public void close() {
      fold.close();
    }
  }

  /** Rows that pass, and how many of the groups that wait come before them. */
  private record Passing(int from, int count, int groupsBefore) {}

  /** For the engines that make a row of each key. They make many at once, so passing rows wait. */
  private final class Made implements Output {
    private final FoldedRows folded;
    private final List<ColumnDefinition> columns;
    private final BufferAllocator allocator;
    private final List<Passing> passing = new ArrayList<>();

    Made(FoldedRows folded, List<ColumnDefinition> columns, BufferAllocator allocator) {
      this.folded = folded;
      this.columns = columns;
      this.allocator = allocator;
    }

    @Override
    public void pass(int from, int count) {
      passing.add(new Passing(from, count, folded.groupCount()));
    }

    @Override
    public void add(Chunk of, int at, SortedRows source, boolean firstOfKey) {
      while (!folded.add(of, at, !firstOfKey)) {
        settle();
      }
    }

    @Override
    public void endKey() {
      folded.end();
    }

    @Override
    public void settle() {
      int[] groups = folded.groupCount() > 0 ? folded.settle() : new int[0];
      Chunk made = groups.length > 0 ? take() : null;
      try {
        int next = 0;
        for (Passing rows : passing) {
          while (next < groups.length && groups[next] < rows.groupsBefore()) {
            gathered.add(made, next++, 1);
          }
          gathered.add(chunk, rows.from(), rows.count());
        }
        if (next < groups.length) {
          gathered.add(made, next, groups.length - next);
        }
        passing.clear();
      } finally {
        if (made != null) {
          made.release();
        }
      }
    }

    private Chunk take() {
      try (MergedBlock block = folded.take()) {
        return block.toChunk(columns, allocator);
      }
    }

    @Override
    public void close() {
      folded.close();
    }
  }

  private void release() {
    if (chunk != null) {
      chunk.release();
      chunk = null;
    }
  }

  @Override
  public void close() {
    gathered.close();
    output.close();
    others.close();
    release();
  }
}
