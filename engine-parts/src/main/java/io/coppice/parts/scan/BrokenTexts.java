package io.coppice.parts.scan;

import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.textindex.Tokenizer;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Finds the granules whose indexed text has a broken character of UTF-8. Such a character takes the
 * bytes after it, so an index of characters lacks their tokens, and does not record that. Each
 * granule is read once, and the cache keeps the answer. Thread-safe.
 */
record BrokenTexts(Map<String, DataType> types, MarkCache cache, BufferAllocator allocator) {
  private static final byte WHOLE = 1;
  private static final byte BROKEN = 2;

  /**
   * One call reads so many rows, or a share of the part if that is more. The scan reads the rest.
   */
  private static final long MIN_READ_ROWS = 1 << 20;

  private static final int READ_SHARE = 8;

  /** Those of some granules in which the values of an expression may have a broken character. */
  BitSet among(BitSet granules, LoadedPart part, Expression text) throws IOException {
    BitSet broken = new BitSet();
    if (granules.isEmpty()) {
      return broken;
    }
    byte[] notes = cache.notes(part, "characters of " + text.text());
    Map<String, DataType> columns = new HashMap<>(types);
    columns.keySet().removeIf(name -> !part.columns().containsKey(name));
    TypedExpression compiled = ExpressionCompiler.of(columns).compile(text);
    long rowsLeft = Math.max(MIN_READ_ROWS, part.rowCount() / READ_SHARE);
    try (StoredColumns stored = new StoredColumns(part, allocator)) {
      for (int i = granules.nextSetBit(0); i >= 0; i = granules.nextSetBit(i + 1)) {
        if (notes[i] == 0 && rowsLeft > 0) {
          int rows = Math.toIntExact(part.granuleStart(i + 1) - part.granuleStart(i));
          notes[i] = isBroken(stored, compiled, i, rows) ? BROKEN : WHOLE;
          rowsLeft -= rows;
        }
        broken.set(i, notes[i] != WHOLE);
      }
    }
    return broken;
  }

  private boolean isBroken(StoredColumns stored, TypedExpression text, int granule, int rows)
      throws IOException {
    Cancellation.current().check();
    Map<String, Values> columns = new HashMap<>();
    try (BatchMemory memory = new BatchMemory(allocator)) {
      for (String name : text.columns()) {
        columns.put(
            name,
            Values.of(
                memory.own(stored.read(name, types.get(name), granule, granule + 1)),
                types.get(name)));
      }
      return isBroken(text.values(new TypedExpression.Batch(columns, rows)));
    }
  }

  private static boolean isBroken(Values values) {
    if (values instanceof Values.Lists lists) {
      return isBroken(lists.elements);
    }
    if (values instanceof Values.Tuples tuples) {
      return tuples.elements.stream().anyMatch(BrokenTexts::isBroken);
    }
    return values instanceof Values.Strings texts
        && IntStream.range(0, texts.size())
            .anyMatch(
                row -> Tokenizer.hasBrokenCharacter(texts.bytes, texts.from(row), texts.to(row)));
  }
}
