package io.coppice.rowformat.parse;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.dynamic.ValueCopier;
import io.coppice.parts.dynamic.ValueInput;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.io.IOException;
import org.apache.arrow.vector.FieldVector;

/**
 * Variant, Dynamic and JSON values in RowBinary, under the settings that make a JSON value a string
 * with its text. Confined to one thread.
 */
public final class RowBinaryJson implements BinaryValues.OtherForm {
  private final ValueType type;
  private final BinaryValues values;
  private final ValueCopier copier = new ValueCopier();
  private final ValueTypes types = new ValueTypes();
  private final ByteWriter bytes = new ByteWriter();
  private final boolean writesText;
  private final boolean readsText;
  private final ValueText printer;
  private final JsonParser parser;
  private final TextBuffer text = new TextBuffer();

  /** The form of the values of a column, as the settings choose it. */
  public static BinaryValues valuesOf(DataType type, Parsing parsing) {
    boolean asText =
        parsing.settings.is(FormatSetting.BINARY_WRITE_JSON_AS_STRING)
            || parsing.settings.is(FormatSetting.BINARY_READ_JSON_AS_STRING);
    return new BinaryValues(
        ValueType.of(type.withoutLowCardinality()),
        inner -> asText ? new RowBinaryJson(inner.type().withoutLowCardinality(), parsing) : null);
  }

  private RowBinaryJson(DataType type, Parsing parsing) {
    this.type = ValueType.of(type);
    this.values = new BinaryValues(this.type);
    this.writesText = parsing.settings.is(FormatSetting.BINARY_WRITE_JSON_AS_STRING);
    this.readsText = parsing.settings.is(FormatSetting.BINARY_READ_JSON_AS_STRING);
    this.printer = ValueText.of(type, ValueText.Style.PLAIN, parsing.zone, parsing.settings);
    this.parser = type instanceof DataType.JsonType json ? new JsonParser(json, parsing) : null;
  }

  @Override
  public void write(FieldVector vector, int row, ByteWriter to) {
    if (writesText && parser != null) {
      text.clear();
      printer.append(vector, row, text);
      to.varUInt(text.size()).bytes(text.array(), 0, text.size());
      return;
    }
    bytes.clear();
    values.write(vector, row, bytes);
    refuseInnerJson(writesText, FormatSetting.BINARY_WRITE_JSON_AS_STRING);
    to.bytes(bytes.array(), 0, bytes.size());
  }

  @Override
  public void read(ValueInput from, FieldVector vector, int row) throws IOException {
    bytes.clear();
    if (readsText && parser != null) {
      copier.copy(ValueType.named(PlainType.STRING.text()), from, bytes);
      int start = bytes.size() - Bytes.size(bytes.array(), 0);
      parser.text(bytes.array(), start, bytes.size(), vector, row);
      return;
    }
    copier.copy(type, from, bytes);
    refuseInnerJson(readsText, FormatSetting.BINARY_READ_JSON_AS_STRING);
    values.read(bytes.array(), 0, vector, row);
  }

  /** 26.7 applies the settings inside a Variant or Dynamic too. */
  private void refuseInnerJson(boolean asText, FormatSetting setting) {
    int first = bytes.array()[0] & 0xFF;
    if (!asText || first == 0xFF) {
      return;
    }
    ValueType own =
        type.childCount() > 0 ? type.child(first) : types.at(bytes.array(), 0, bytes.size());
    if (own.type().hasDynamicStructure()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the setting %s is not supported for a value of %s inside %s; turn that setting off, or cast the column to String",
          setting.text(),
          own,
          type);
    }
  }
}
