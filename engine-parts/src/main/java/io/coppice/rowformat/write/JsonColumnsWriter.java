package io.coppice.rowformat.write;

import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** A JSON array for each column. The text of all rows waits on the heap until the end. */
public final class JsonColumnsWriter extends RowTextWriter {
  private final List<Column> columns = new ArrayList<>();
  private final TextBuffer totals = new TextBuffer();
  private final DataFormat format;
  private final boolean described;
  private final FormatSettings settings;
  private Optional<Statistics> statistics = Optional.empty();

  private record Column(TextBuffer key, JsonValues values, TextBuffer text) {}

  public JsonColumnsWriter(DataFormat format, OutputStream out, Schema schema, Options options) {
    super(
        format == DataFormat.JSON_COLUMNS_WITH_METADATA
                || options.settings().is(FormatSetting.JSON_VALIDATE_UTF8)
            ? new Utf8Output(out)
            : out);
    this.format = format;
    this.described = format == DataFormat.JSON_COLUMNS_WITH_METADATA;
    this.settings = options.settings();
    for (Field field : schema.getFields()) {
      TextBuffer key = new TextBuffer();
      key.put(described ? "\t\t" : "\t");
      if (!format.compact()) {
        byte[] name = ValueText.jsonKey(field.getName());
        key.put(name, 0, name.length);
        key.put(": ");
      }
      columns.add(
          new Column(key, JsonValues.plain(ArrowMapping.typeOf(field), options), new TextBuffer()));
    }
    if (described) {
      JsonWholeWriter.meta(schema, buffer);
    }
  }

  @Override
  boolean isDivisible() {
    return false;
  }

  @Override
  void row(PrintedColumns batch, int row) {
    for (int i = 0; i < columns.size(); i++) {
      Column column = columns.get(i);
      if (rows() > 0) {
        column.text().put(", ");
      }
      batch.append(i, column.values(), row, column.text());
    }
  }

  @Override
  public void totals(VectorSchemaRoot row) {
    special("", "totals", row, 0);
    totals.put(",\n\n");
  }

  @Override
  public void extremes(VectorSchemaRoot rows) {
    totals.put("\t\"extremes\":\n\t{\n");
    special("\t", "min", rows, 0);
    totals.put(",\n");
    special("\t", "max", rows, 1);
    totals.put("\n\t},\n\n");
  }

  private void special(String deeper, String name, VectorSchemaRoot rows, int row) {
    totals.put(deeper + "\t\"" + name + "\":\n" + deeper + "\t{\n");
    for (int i = 0; i < columns.size(); i++) {
      totals.put(i > 0 ? ",\n" + deeper : deeper);
      append(columns.get(i).key(), totals);
      columns.get(i).values().append(rows.getVector(i), row, totals);
    }
    totals.put("\n" + deeper + "\t}");
  }

  @Override
  public void finish(Statistics given) {
    statistics = Optional.of(given);
  }

  @Override
  void end() {
    buffer.put(described ? "\t{\n" : format.compact() ? "[\n" : "{\n");
    boolean listed = rows() > 0 || format == DataFormat.JSON_COLUMNS;
    for (int i = 0; listed && i < columns.size(); i++) {
      buffer.put(i > 0 ? ",\n" : "");
      append(columns.get(i).key(), buffer);
      buffer.put('[');
      append(columns.get(i).text(), buffer);
      buffer.put(']');
    }
    buffer.put(described ? "\n\t},\n\n" : format.compact() ? "\n]\n" : "\n}\n");
    if (described) {
      append(totals, buffer);
      JsonWholeWriter.counts(rows(), statistics, settings, buffer);
    }
  }

  private static void append(TextBuffer text, TextBuffer to) {
    to.put(text.array(), 0, text.size());
  }
}
