package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.parts.expression.Selector;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A condition on a LowCardinality column, asked once of each value of a dictionary: rows are looked
 * up by their codes. Confined to one thread.
 */
final class CodeTest {
  private final RowFilter filter;
  private final Selector selector;
  private final BufferAllocator allocator;
  private FieldVector answered;

  /** 1 for each value of that dictionary that passes; null if the condition fails on one. */
  private byte[] holds;

  private int holdingCount;

  CodeTest(RowFilter filter, Selector selector, BufferAllocator allocator) {
    this.filter = filter;
    this.selector = selector;
    this.allocator = allocator;
  }

  /**
   * Keeps the selected rows that pass at the start of {@code selected}; returns how many, or -1 if
   * the rows themselves have to be asked.
   */
  int keep(DictionaryRows rows, int[] selected, int count) {
    if (!rows.values().equals(answered)) {
      answer(rows.values());
      answered = rows.values();
    }
    if (holds == null) {
      return -1;
    }
    if (holdingCount == 0 || holdingCount == holds.length) {
      return holdingCount == 0 ? 0 : count;
    }
    int[] codes = rows.codes();
    byte[] answers = holds;
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = selected[i];
      selected[kept] = row;
      kept += answers[codes[row]];
    }
    return kept;
  }

  private void answer(FieldVector keys) {
    int count = keys.getValueCount();
    int[] numbers = new int[count];
    Arrays.setAll(numbers, i -> i);
    try {
      holdingCount =
          filter.select(
              selector, GranuleColumns.view(List.of(keys), count), numbers, count, allocator);
    } catch (EngineException e) {
      holds = null; // perhaps of a value that no row has: then it is no failure
      return;
    }
    holds = new byte[count];
    for (int i = 0; i < holdingCount; i++) {
      holds[numbers[i]] = 1;
    }
  }
}
