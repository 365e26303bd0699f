package io.coppice.function;

import io.coppice.language.text.ByteText;
import io.coppice.parts.expression.Values;
import io.coppice.parts.row.ColumnValues;

/** A column of strings, of which a loop makes a {@link String} only for the row at hand. */
final class Texts {
  private final byte[] bytes;
  private final int[] offsets;

  /** Null unless the column is a constant. */
  private final String constant;

  Texts(Values.Strings strings) {
    this.bytes = strings.bytes;
    this.offsets = strings.offsets;
    this.constant = strings.constant() ? ByteText.of(strings.get(0)) : null;
  }

  String get(int row) {
    return constant != null
        ? constant
        : ByteText.of(bytes, offsets[row], offsets[row + 1] - offsets[row]);
  }

  /** Collects results, in the order of their rows. A row without one is empty. */
  static final class Builder {
    private final Values.StringsBuilder strings;

    Builder(int rows) {
      strings = new Values.StringsBuilder(rows);
    }

    void set(int row, String text) {
      skipTo(row);
      strings.add(ColumnValues.bytesOfText(text));
    }

    private void skipTo(int row) {
      while (strings.count() < row) {
        strings.end();
      }
    }

    Values build(int rows) {
      skipTo(rows);
      return strings.build(null);
    }
  }
}
