package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/** So many rows for each value of some columns, after so many: LIMIT BY. */
public final class LimitByRows extends PickRows {
  private final int[] keys;
  private final long limit;
  private final long offset;
  private final GroupKeys groups;
  private final Reserved reserved;
  private long[] seen = new long[0];

  /**
   * @param keys numbers of the columns whose values count
   */
  public LimitByRows(Rows from, int[] keys, long limit, long offset, BufferAllocator allocator) {
    super(from, from.columns().size(), allocator);
    this.keys = keys;
    this.limit = limit;
    this.offset = offset;
    this.reserved = new Reserved(allocator, "LIMIT BY");
    this.groups =
        new GroupKeys(Arrays.stream(keys).mapToObj(key -> from.columns().get(key).type()).toList());
  }

  /**
   * Rows among which are the first ones for each value of some columns, in their order. The threads
   * of the input's runs drop the later rows of each run. The input is taken over.
   */
  public static Rows candidates(Rows from, int[] keys, long count, GroupResources resources) {
    BufferAllocator allocator = resources.allocator();
    Rows thinned =
        new ForwardedRows(from) {
          @Override
          public Optional<RunSource> runs(RunRequest request) throws IOException {
            return RunStages.within(resources.threshold().bytes(), from)
                .map(
                    source ->
                        RunStages.through(
                            source,
                            columns(),
                            input -> new LimitByRows(input, keys, count, 0, allocator),
                            allocator));
          }
        };
    return new RunRows(
        thinned,
        true,
        RunStages.affordable(resources.workers(), resources.threshold().bytes()),
        resources.read(),
        allocator);
  }

  @Override
  int pick(ColumnBatch batch, int[] rows) {
    int[] of = groups.of(Grouping.pick(batch.columns(), keys), batch.rows(), memory);
    if (seen.length < groups.count()) {
      seen = Heap.copyOf(seen, groups.count() * 2);
    }
    reserved.growTo(groups.heapBytes() + 8L * seen.length);
    int count = 0;
    for (int row = 0; row < batch.rows(); row++) {
      long before = seen[of[row]]++;
      if (before >= offset && before - offset < limit) {
        rows[count++] = row;
      }
    }
    return count;
  }

  @Override
  public void close() throws IOException {

    reserved.close();
    super.close();
  }
}
