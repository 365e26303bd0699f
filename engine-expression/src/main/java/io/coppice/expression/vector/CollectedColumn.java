package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * One column of a batch that is put together of pieces, and outlives them. The rows go into an
 * Arrow vector. Strings may keep their codes instead, for as long as their dictionaries are small.
 * Confined to one thread at a time.
 */
public final class CollectedColumn {

  private final FieldVector vector;

  /** Null once the rows go into the vector. */
  private DataType codedType;

  /** Copies of the pieces' dictionaries, which the codes take as one. */
  private final List<Values> dictionaries = new ArrayList<>(0);

  private int valueCount;

  /** The last dictionary, which is only recognized, and the code of its first value. */
  private Values last;

  private int lastStart;
  private short[] codes = new short[0];
  private int codedRows;

  /**
   * A column of no rows.
   *
   * @param vector borrowed
   * @param type of the column if it may keep codes, and else null
   */
  public CollectedColumn(FieldVector vector, DataType type) {
    this.vector = vector;
    this.codedType = type != null && type.bare() == PlainType.STRING ? type : null;
  }

  /** Whether a piece with codes may keep them. */
  public boolean keepsCodes() {
    return codedType != null;
  }

  /** Adds rows, which are borrowed, behind the first {@code at}. */
  public void append(BatchColumn piece, int at) {
    CodedValues coded = keepsCodes() ? piece.coded() : null;
    if (coded == null || !takes(coded.dictionary(), at + piece.rows())) {
      piece.appendTo(vector(), at);
      return;
    }
    codedRows = at + piece.rows();
    if (codes.length < codedRows) {
      int length = (int) Math.max(codedRows, Math.min(8L * at, at + (1L << 16)));
      Heap.taking(2L * length);
      codes = Arrays.copyOf(codes, length);
    }
    coded.codes().copyTo(codes, at, lastStart);
  }

  private boolean takes(Values dictionary, int rows) {
    if (dictionary.equals(last)) {
      return true;
    }
    if ((long) valueCount + dictionary.size()
        > Threshold.DICTIONARY_COLLECTED_VALUES.cap(rows / 2)) {
      return false;
    }
    dictionaries.add(ScratchArrays.unlent(() -> Compactor.copy(dictionary)));
    last = dictionary;
    lastStart = valueCount;
    valueCount += dictionary.size();
    return true;
  }

  /** The vector with the rows so far, for a caller that puts the next ones there itself. */
  public FieldVector vector() {
    if (keepsCodes() && codedRows > 0) {
      int[] places = RowCodes.of(codes, codedRows).ints();
      StringPicks.append(dictionary(), places, codedRows, (BaseVariableWidthVector) vector, 0);
    }
    codedType = null;
    return vector;
  }

  private Values.Strings dictionary() {
    return (Values.Strings)
        (dictionaries.size() == 1
            ? dictionaries.get(0)
            : ScratchArrays.unlent(() -> Concatenation.of(dictionaries.toArray(new Values[0]))));
  }

  /** Ends adding, and keeps so many rows. A later call may keep fewer. */
  public void finish(int rows) {
    codedRows = Math.min(codedRows, rows);
    if (!keepsCodes() || rows == 0) {
      Vectors.finish(vector(), rows);
    }
  }

  /** The rows of a column that is finished; valid while its vector is. */
  public BatchColumn open(BatchMemory memory) {
    return keepsCodes()
        ? BatchColumn.of(
            new CodedValues(dictionary(), RowCodes.of(codes, codedRows).inRuns()),
            codedType,
            memory)
        : BatchColumn.of(vector, vector.getValueCount(), memory);
  }
}
