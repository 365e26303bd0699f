package io.coppice.rowformat.write;

import io.coppice.language.text.ByteText;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.text.ValueText.Style;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** Lines of {@code name=value} between tabs. */
public final class TskvWriter extends RowTextWriter {
  private final List<byte[]> keys = new ArrayList<>();
  private final List<ValueText> texts = new ArrayList<>();

  public TskvWriter(OutputStream out, Schema schema, Options options) {
    super(out);
    for (Field field : schema.getFields()) {
      TextBuffer key = new TextBuffer();
      byte[] name = ByteText.bytes(field.getName());
      for (int i = 0; i < name.length; i++) {
        if (name[i] == '=') {
          key.put('\\');
        }
        if (name[i] == '\'') { // unlike values, names keep their quotes
          key.put(name[i]);
        } else {
          ValueText.appendString(name, i, 1, Style.TSV, key);
        }
      }
      key.put('=');
      keys.add(key.toByteArray());
      texts.add(
          ValueText.of(ArrowMapping.typeOf(field), Style.TSV, options.zone(), options.settings()));
    }
  }

  @Override
  void row(PrintedColumns columns, int row) {
    for (int i = 0; i < keys.size(); i++) {
      if (i > 0) {
        buffer.put('\t');
      }
      buffer.put(keys.get(i), 0, keys.get(i).length);
      columns.append(i, texts.get(i), row, buffer);
    }
    buffer.put('\n');
  }
}
