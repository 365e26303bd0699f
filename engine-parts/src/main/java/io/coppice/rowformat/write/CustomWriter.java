package io.coppice.rowformat.write;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.ValueText;
import io.coppice.rowformat.parse.CustomLayout;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** Writes the formats CustomSeparated. They have no place for totals or extremes. */
public final class CustomWriter extends RowTextWriter {
  private final CustomLayout layout;
  private final byte[] field;
  private final byte[] before;
  private final byte[] after;
  private final byte[] between;
  private final List<ValueText> texts = new ArrayList<>();
  private int headRows;

  public CustomWriter(
      DataFormat format, OutputStream out, Schema schema, BatchWriter.Options options)
      throws IOException {
    super(out);
    layout = CustomLayout.of(options.settings());
    field = layout.delimiter(FormatSetting.CUSTOM_FIELD);
    before = layout.delimiter(FormatSetting.CUSTOM_ROW_BEFORE);
    after = layout.delimiter(FormatSetting.CUSTOM_ROW_AFTER);
    between = layout.delimiter(FormatSetting.CUSTOM_ROW_BETWEEN);
    List<DataType> types = schema.getFields().stream().map(ArrowMapping::typeOf).toList();
    types.forEach(
        type -> texts.add(ValueText.of(type, layout.style(), options.zone(), layout.settings())));
    put(layout.delimiter(FormatSetting.CUSTOM_RESULT_BEFORE));
    if (format.names()) {
      head(schema.getFields().stream().map(Field::getName).toList());
    }
    if (format.types()) {
      head(types.stream().map(DataType::text).toList());
    }
    flush();
  }

  private void head(List<String> words) {
    line(
        i -> {
          byte[] bytes = ByteText.bytes(words.get(i));
          ValueText.appendString(bytes, 0, bytes.length, layout.style(), buffer);
        });
    headRows++;
  }

  @Override
  void row(PrintedColumns columns, int row) {
    line(i -> columns.append(i, texts.get(i), row, buffer));
  }

  private void line(IntConsumer value) {
    if (headRows + rows() > 0) {
      put(between);
    }
    put(before);
    for (int i = 0; i < texts.size(); i++) {
      if (i > 0) {
        put(field);
      }
      value.accept(i);
    }
    put(after);
  }

  @Override
  void end() {
    put(layout.delimiter(FormatSetting.CUSTOM_RESULT_AFTER));
  }

  private void put(byte[] bytes) {
    buffer.put(bytes, 0, bytes.length);
  }
}
