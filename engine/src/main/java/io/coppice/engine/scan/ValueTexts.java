package io.coppice.engine.scan;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.ValuePrinter;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;

/**
 * The values of a scan as texts, for a query engine that lacks their type. A time is ISO 8601 in
 * UTC, and a JSON, Dynamic or Variant is JSON text. Confined to one thread.
 */
public final class ValueTexts {
  private static final ValuePrinter.Look ISO_TIMES =
      new ValuePrinter.Look(
          ZoneOffset.UTC,
          "NULL",
          "NULL",
          (byte) ',',
          "true",
          "false",
          "iso",
          Set.of(),
          tuple -> Optional.empty());

  private final ValuePrinter printer;
  private final TextBytes text = new TextBytes();

  private ValueTexts(ValuePrinter printer) {
    this.printer = printer;
  }

  /** The texts of one type. */
  public static ValueTexts of(DataType type) {
    DataType bare = type.bare();
    return new ValueTexts(
        bare.isSemiStructured()
            ? ValuePrinter.jsonText(bare)
            : ValuePrinter.of(bare, ValuePrinter.Style.PLAIN, ISO_TIMES));
  }

  /** The UTF-8 text of a value that is not NULL. */
  public byte[] get(FieldVector vector, int row) {
    text.clear();
    printer.append(vector, row, text);
    return text.toByteArray();
  }

  /** Bytes as a string that Coppice stores as these bytes, also if they are not UTF-8. */
  public static String decode(byte[] bytes) {
    return ByteText.of(bytes);
  }

  /** The bytes that a string of Coppice stands for, such as the name in an enum. */
  public static byte[] encode(String text) {
    return ByteText.bytes(text);
  }
}
