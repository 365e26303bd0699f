package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * What expressions and conditions have computed of dictionaries. Each keeps its result for the last
 * dictionary that it saw, because neighbouring batches mostly share one. It lives no longer than a
 * statement. Confined to one thread at a time.
 */
public final class DictionaryResults {
  /** Of the thread's last wide batch; null before. */
  ColumnBatch.Places places;

  private final Map<Object, Entry> entries = new IdentityHashMap<>(4);
  private final Map<Object, Object> states = new IdentityHashMap<>(4);

  /** What one user knows of one dictionary. */
  public static final class Entry {
    private Values dictionary;
    private long rowsSeen;
    private boolean computed;
    private Object result;

    /** For a dictionary of all integers within bounds, those bounds. */
    private Bounds range;

    /**
     * Counts rows of a dictionary, and tells whether to compute on the dictionary: once there have
     * been as many rows as it has values.
     */
    public boolean pays(CodedValues column) {
      if (!column.dictionary().equals(dictionary)) {
        use(column.dictionary());
        range = null;
      }
      rowsSeen += column.codes().size();
      return rowsSeen >= dictionary.size();
    }

    private void use(Values other) {
      dictionary = other;
      rowsSeen = 0;
      computed = false;
      result = null;
    }

    /**
     * The result for the present dictionary, which is computed once. It is null if that fails with
     * an error of the data, since no row need have the value at fault.
     */
    public <T> T result(Class<T> type, Supplier<T> computation) {
      if (!computed) {
        try {
          result = ScratchArrays.unlent(computation);
        } catch (EngineException e) {
          Heap.rethrowIfFull(e);
          Cancellation.spend(0); // throws again if the statement has ended
        }
        computed = true;
      }
      return type.cast(result);
    }

    /**
     * Integers as codes into a dictionary of all numbers within their bounds. It is null unless
     * those are far fewer than the rows.
     */
    public CodedValues asRange(Values.Longs numbers) {
      NumberBuffer buffer = numbers.buffer();
      int rows = buffer.size;
      int most = rows / 4;
      if (most == 0
          || numbers.nulls() != null
          || (range != null && computed && result == null)
          || farApart(buffer.get(0), buffer.get(rows / 2), most)
          || farApart(buffer.get(0), buffer.get(rows - 1), most)
          || buffer.bounds().count() > most) {
        return null;
      }
      Bounds bounds = buffer.bounds();
      if (range == null || !range.contains(bounds)) {
        range = range != null && range.union(bounds).count() <= most ? range.union(bounds) : bounds;
        long[] all = new long[(int) range.count()];
        Arrays.setAll(all, i -> range.min() + i);
        use(new Values.Longs(NumberBuffer.of(all, false).within(range), null));
      }
      if (bounds.count() == 1) {
        int code = (int) (bounds.min() - range.min());
        return new CodedValues(dictionary, RowCodes.ofOneRun(code, rows));
      }
      int[] codes = ScratchArrays.ints(rows);
      Arrays.fill(codes, 0, rows, 0);
      NumberFolds.addDistances(buffer, range.min(), 1, codes, rows);
      return new CodedValues(dictionary, RowCodes.of(codes, rows));
    }

    private static boolean farApart(long one, long other, int most) {
      return one - other > most || other - one > most;
    }
  }

  /** The entry of an expression or a condition, by its identity. */
  public Entry of(Object user) {
    return entries.computeIfAbsent(user, any -> new Entry());
  }

  /** An object that a user keeps from batch to batch, by the user's identity. */
  public <T> T stateOf(Object user, Class<T> type, Supplier<T> first) {
    return type.cast(states.computeIfAbsent(user, any -> first.get()));
  }
}
