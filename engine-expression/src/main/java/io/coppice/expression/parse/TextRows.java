package io.coppice.expression.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.nio.charset.StandardCharsets;

/**
 * The texts that are being read as a type, one row after another. A text that is refused is an
 * error, or becomes NULL. Confined to one thread.
 */
public final class TextRows {
  public final Values.Strings texts;
  public final DataType type;
  public final boolean lenient;
  public final byte[] bytes;

  /** The current text. */
  public int from;

  public int to;

  private final boolean padded;
  private int row;
  private boolean[] nulls;

  /**
   * Starts before the first row.
   *
   * @param padded whether the zeros that fill up a FixedString are left out
   */
  public TextRows(Values.Strings texts, boolean padded, DataType type, boolean lenient) {
    this.texts = texts;
    this.padded = padded;
    this.type = type;
    this.lenient = lenient;
    this.bytes = texts.bytes;
    this.nulls = texts.nulls();
  }

  /** Goes to a row; false if it is NULL. */
  public boolean at(int next) {
    row = next;
    from = texts.offsets[next];
    to =
        padded
            ? ByteScans.startOfPadding(bytes, from, texts.offsets[next + 1])
            : texts.offsets[next + 1];
    return nulls == null || !nulls[next];
  }

  String text() {
    return new String(bytes, from, to - from, StandardCharsets.UTF_8);
  }

  /** Refuses the current text. Returns 0, which lies under the NULL. */
  public int refuse(ErrorCode code) {
    if (!lenient) {
      String text = text();
      String shown = text.length() > 60 ? text.substring(0, 60) + "…" : text;
      throw EngineException.of(
          code, "cannot read %s as %s", Identifiers.quoteString(shown), type.text());
    }
    setNull();
    return 0;
  }

  @SuppressWarnings("ReferenceEquality")
  public void setNull() {
    if (nulls == texts.nulls()) {
      nulls = nulls == null ? new boolean[texts.size()] : nulls.clone();
    }
    nulls[row] = true;
  }

  /** The rows that were NULL or have been refused; null if there is none. */
  public boolean[] nulls() {
    return nulls;
  }
}
