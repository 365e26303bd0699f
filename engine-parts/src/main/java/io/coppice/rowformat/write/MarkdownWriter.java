package io.coppice.rowformat.write;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.text.ValueText.Style;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** A table of Markdown, numbers to the right. */
public final class MarkdownWriter extends RowTextWriter {
  private final List<ValueText> texts = new ArrayList<>();
  private final TextBuffer cell = new TextBuffer();

  public MarkdownWriter(OutputStream out, Schema schema, Options options) throws IOException {
    super(out);
    StringBuilder names = new StringBuilder("|");
    StringBuilder rule = new StringBuilder("|");
    for (Field field : schema.getFields()) {
      DataType type = ArrowMapping.typeOf(field);
      names
          .append(' ')
          .append(field.getName().replace("|", "\\|").replace("\n", "\\n"))
          .append(" |");
      rule.append(ReadableNumbers.toTheRight(type) ? "-:|" : ":-|");
      texts.add(ValueText.of(type, Style.TSV, options.zone(), options.settings()));
    }
    byte[] head = ByteText.bytes(names + "\n" + rule + "\n");
    buffer.put(head, 0, head.length);
    flush();
  }

  @Override
  void row(PrintedColumns columns, int row) {
    buffer.put("| ");
    for (int i = 0; i < texts.size(); i++) {
      if (i > 0) {
        buffer.put(" | ");
      }
      cell.clear();
      columns.append(i, texts.get(i), row, cell);
      for (int at = 0; at < cell.size(); at++) {
        if (cell.array()[at] == '|') {
          buffer.put('\\');
        }
        buffer.put(cell.array()[at]);
      }
    }
    buffer.put(" |\n");
  }
}
