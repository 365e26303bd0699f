package io.coppice.expression.vector;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * Rows of a column in as little heap as {@link Compactor} could find. They are in arrays of their
 * own, so they can be kept. Immutable; any thread may use it.
 */
public final class CompactColumn {
  /** About the size of the objects around the arrays of one column. */
  private static final int OVERHEAD_BYTES = 160;

  /** One of the two is null. */
  private final Values flat;

  private final CodedValues coded;

  CompactColumn(Values flat, CodedValues coded) {
    this.flat = flat;
    this.coded = coded;
  }

  /** The rows as a column of one batch. */
  public BatchColumn open(DataType type, BatchMemory memory) {
    return coded != null
        ? BatchColumn.of(coded, type, memory)
        : BatchColumn.of(view(flat), type, flat.size(), memory);
  }

  /** As {@link #open}, but flat strings are their own dictionary, so that picks copy no bytes. */
  public BatchColumn pick(Selection rows, DataType type, BatchMemory memory) {
    return flat instanceof Values.Strings
        ? BatchColumn.of(
            new CodedValues(flat, RowCodes.of(rows.rows(), rows.count())), type, memory)
        : open(type, memory).pick(rows, memory);
  }

  /**
   * Values keep what functions derive from them, such as wider numbers, so each batch has its own.
   */
  private static Values view(Values values) {
    if (values instanceof Values.Lists lists) {
      return new Values.Lists(lists.offsets, view(lists.elements), false, lists.nulls());
    }
    if (values instanceof Values.Tuples tuples) {
      List<Values> elements = tuples.elements.stream().map(CompactColumn::view).toList();
      return new Values.Tuples(tuples.size(), elements, false, tuples.nulls());
    }
    return values.withNulls(values.nulls());
  }

  /** The dictionary, which other columns may share; null if there is none. */
  public Values dictionary() {
    return coded == null ? null : coded.dictionary();
  }

  /** The heap that it takes without its dictionary. */
  public long sizeBytes() {
    return coded != null ? OVERHEAD_BYTES + coded.codes().sizeBytes() : sizeBytes(flat);
  }

  /** The heap that a compact column or a dictionary takes. */
  public static long sizeBytes(Values values) {
    long bytes = OVERHEAD_BYTES + (values.nulls() == null ? 0L : values.nulls().length);
    if (values instanceof Values.Longs longs) {
      return bytes + (long) longs.size() * longs.buffer().widthBytes();
    }
    if (values instanceof Values.Doubles doubles) {
      return bytes + (long) doubles.size() * doubles.buffer().widthBytes();
    }
    if (values instanceof Values.Lists lists) {
      return bytes + 4L * lists.offsets.length + sizeBytes(lists.elements);
    }
    if (values instanceof Values.Tuples tuples) {
      return bytes + tuples.elements.stream().mapToLong(CompactColumn::sizeBytes).sum();
    }
    if (values instanceof Values.Bigs bigs && bigs.words() != null) {
      return bytes + 16L * bigs.size();
    }
    return bytes + ValueSizes.of(values);
  }
}
