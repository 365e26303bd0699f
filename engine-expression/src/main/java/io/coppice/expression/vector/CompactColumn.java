package io.coppice.expression.vector;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * Rows of a column in arrays of their own, so that they can be kept: by the cache, which has them
 * from a {@link Compactor}, or by an operator, which has them from a {@link ColumnBuffer}.
 * Immutable; any thread may use it.
 */
public final class CompactColumn {
  /** About the size of the objects around the arrays of one column. */
  private static final int OVERHEAD_BYTES = 160;

  /** One of the two is null. */
  private final Values flat;

  private final CodedValues coded;

  /** Whether its arrays are valid only until a lender takes them back. Holders copy it then. */
  private final boolean lent;

  CompactColumn(Values flat, CodedValues coded) {
    this(flat, coded, false);
  }

  CompactColumn(Values flat, CodedValues coded, boolean lent) {
    this.flat = flat;
    this.coded = coded;
    this.lent = lent;
  }

  boolean isLent() {
    return lent;
  }

  /** Values that are no constant, and whose arrays are neither lent nor changed later. */
  public static CompactColumn ofOwn(Values values) {
    return new CompactColumn(values, null);
  }

  /** The same for arrays that are lent, so that a holder copies them. */
  public static CompactColumn ofLent(Values values) {
    return new CompactColumn(values, null, true);
  }

  /**
   * As {@link #ofOwn(Values)}, for rows that are given as places in such values. Strings may keep
   * those as codes.
   */
  public static CompactColumn ofOwn(Values values, Values.Longs places) {
    CodedValues coded =
        new CodedValues(values, ScratchArrays.unlent(() -> RowCodes.of(places.buffer())));
    return values instanceof Values.Strings strings && codesPay(strings.size(), places.size())
        ? new CompactColumn(null, new CodedValues(strings.notLent(), coded.codes()))
        : ofOwn(ScratchArrays.unlent(coded::decode));
  }

  /** A copy of the rows [from, to) of a column, which is borrowed. */
  public static CompactColumn copyOf(BatchColumn column, DataType type, int from, int to) {
    ColumnBuffer buffer = ColumnBuffer.ofOnePiece(type);
    buffer.add(column, from, to);
    return buffer.take();
  }

  /** One row with the default value of a type. */
  public static CompactColumn defaultOf(DataType type) {
    ColumnBuffer buffer = ColumnBuffer.ofOnePiece(type);
    buffer.add(DefaultValues.of(type), 0, 1);
    return buffer.take();
  }

  /** The rows as a column of one batch. */
  public BatchColumn open(DataType type, BatchMemory memory) {
    return coded != null
        ? BatchColumn.of(coded, type, memory)
        : BatchColumn.of(view(flat), type, flat.size(), memory).keptAs(this);
  }

  /** The rows [from, to) as a column of one batch. Codes that repeat become runs. */
  public BatchColumn open(int from, int to, DataType type, BatchMemory memory) {
    boolean whole = to - from == rows();
    if (coded == null) {
      return whole
          ? open(type, memory)
          : BatchColumn.of(
              memory.lendingTo(() -> Concatenation.narrow(List.of(flatRange(from, to)))),
              type,
              to - from,
              memory);
    }
    RowCodes codes = whole ? coded.codes() : memory.lendingTo(() -> codesOf(from, to));
    return BatchColumn.of(new CodedValues(coded.dictionary(), codes.inRuns()), type, memory);
  }

  private RowCodes codesOf(int from, int to) {
    NumberBuffer all = coded.codes().numbers();
    NumberBuffer some = all.forSome(to - from);
    NumberWidths.copy(all, from, some, 0, to - from);
    return RowCodes.ofNarrow(some);
  }

  /** The values of the rows [from, to), which are decoded if they have codes. */
  Concatenation.Range flatRange(int from, int to) {
    return coded == null
        ? new Concatenation.Range(flat, from, to)
        : new Concatenation.Range(
            new CodedValues(coded.dictionary(), codesOf(from, to)).decode(), 0, to - from);
  }

  /** A copy of the first {@code count} of some rows. They keep their codes if they are many. */
  public CompactColumn take(int[] rows, int count) {
    return ScratchArrays.unlent(
        () -> {
          if (coded == null) {
            return new CompactColumn(flat.pick(rows, count), null);
          }
          CodedValues some =
              new CodedValues(coded.dictionary(), coded.codes().pick(Selection.of(rows, count)));
          return codesPay(coded.dictionary().size(), count)
              ? new CompactColumn(null, some)
              : new CompactColumn(some.decode(), null);
        });
  }

  /** Whether so many rows are better held as codes of so many values. */
  static boolean codesPay(long valueCount, long rows) {
    return valueCount <= rows / 2;
  }

  public int rows() {
    return coded == null ? flat.size() : coded.codes().size();
  }

  /** The value of each row, or the dictionary if it has {@link #codes}. */
  public Values values() {
    return coded == null ? view(flat) : coded.dictionary();
  }

  /** The code of each row; null if it has none. */
  public NumberBuffer codes() {
    return coded == null ? null : coded.codes().numbers();
  }

  /** About the size of the rows without codes. */
  public long flatBytes() {
    if (coded == null) {
      return sizeOfArrays(flat);
    }
    return rows() * (sizeOfArrays(coded.dictionary()) / Math.max(1, coded.dictionary().size()));
  }

  /** The heap that it takes with its dictionary. */
  public long heapBytes() {
    return sizeBytes() + (coded == null ? 0 : sizeBytes(coded.dictionary()));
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
    return sizeBytes(values, OVERHEAD_BYTES);
  }

  private static long sizeOfArrays(Values values) {
    return sizeBytes(values, 0);
  }

  private static long sizeBytes(Values values, int overheadBytes) {
    long bytes = overheadBytes + (values.nulls() == null ? 0L : values.nulls().length);
    if (WideIntegers.narrowest(values) instanceof Values.Longs longs) {
      return bytes + (long) longs.size() * longs.buffer().widthBytes();
    }
    if (values instanceof Values.Doubles doubles) {
      return bytes + (long) doubles.size() * doubles.buffer().widthBytes();
    }
    if (values instanceof Values.Lists lists) {
      return bytes + 4L * lists.offsets.length + sizeBytes(lists.elements, overheadBytes);
    }
    if (values instanceof Values.Tuples tuples) {
      return bytes + tuples.elements.stream().mapToLong(one -> sizeBytes(one, overheadBytes)).sum();
    }
    if (values instanceof Values.Bigs bigs && bigs.hasWords()) {
      return bytes + 16L * bigs.size();
    }
    return bytes + (values instanceof Values.Nothings ? 0 : ValueSizes.of(values));
  }
}
