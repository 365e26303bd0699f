package io.coppice.rowformat.write;

import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * One JSON object of all rows, with the columns before and statistics after them. It is valid
 * UTF-8: bytes of strings that are none become U+FFFD.
 */
public final class JsonWholeWriter extends RowTextWriter {
  private final List<byte[]> keys = new ArrayList<>();
  private final List<JsonValues> values = new ArrayList<>();
  private final List<JsonValues> totalValues = new ArrayList<>();
  private final TextBuffer totals = new TextBuffer();
  private final boolean compact;
  private final FormatSettings settings;
  private Optional<Statistics> statistics = Optional.empty();

  public JsonWholeWriter(DataFormat format, OutputStream out, Schema schema, Options options)
      throws IOException {
    super(new Utf8Output(out));
    this.settings = options.settings();
    this.compact = format == DataFormat.JSON_COMPACT || format == DataFormat.JSON_COMPACT_STRINGS;
    boolean texts = format == DataFormat.JSON_STRINGS || format == DataFormat.JSON_COMPACT_STRINGS;
    meta(schema, buffer);
    for (Field field : schema.getFields()) {
      DataType type = ArrowMapping.typeOf(field);
      keys.add(ValueText.jsonKey(field.getName()));
      values.add(
          texts
              ? JsonValues.texts(type, options)
              : compact
                  ? JsonValues.plain(type, options)
                  : JsonValues.indented(type, options, "\t", 3));
      totalValues.add(texts ? JsonValues.texts(type, options) : JsonValues.plain(type, options));
    }
    buffer.put("\t[\n");
    flush();
  }

  /** Appends all that stands before the value of "data". */
  static void meta(Schema schema, TextBuffer to) {
    to.put("{\n\t\"meta\":\n\t[");
    String before = "";
    for (Field field : schema.getFields()) {
      byte[] name = ValueText.jsonKey(field.getName());
      byte[] type = ValueText.jsonKey(ArrowMapping.typeOf(field).text());
      to.put(before + "\n\t\t{\n\t\t\t\"name\": ");
      to.put(name, 0, name.length);
      to.put(",\n\t\t\t\"type\": ");
      to.put(type, 0, type.length);
      to.put("\n\t\t}");
      before = ",";
    }
    to.put("\n\t],\n\n\t\"data\":\n");
  }

  @Override
  void row(PrintedColumns columns, int row) {
    if (rows() > 0) {
      buffer.put(",\n");
    }
    buffer.put(compact ? "\t\t[" : "\t\t{\n");
    for (int i = 0; i < values.size(); i++) {
      if (i > 0) {
        buffer.put(compact ? ", " : ",\n");
      }
      if (!compact) {
        buffer.put("\t\t\t");
        buffer.put(keys.get(i), 0, keys.get(i).length);
        buffer.put(": ");
      }
      columns.append(i, values.get(i), row, buffer);
    }
    buffer.put(compact ? "]" : "\n\t\t}");
  }

  @Override
  public void totals(VectorSchemaRoot row) {
    special("\t", "totals", row, 0);
    totals.put(",\n\n");
  }

  @Override
  public void extremes(VectorSchemaRoot rows) {
    totals.put("\t\"extremes\":\n\t{\n");
    special("\t\t", "min", rows, 0);
    totals.put(",\n");
    special("\t\t", "max", rows, 1);
    totals.put("\n\t},\n\n");
  }

  private void special(String indent, String name, VectorSchemaRoot rows, int row) {
    totals.put(indent + '"' + name + (compact ? "\": [" : "\":\n" + indent + "{\n"));
    for (int i = 0; i < totalValues.size(); i++) {
      if (i > 0) {
        totals.put(compact ? ", " : ",\n");
      }
      if (!compact) {
        totals.put(indent + "\t");
        totals.put(keys.get(i), 0, keys.get(i).length);
        totals.put(": ");
      }
      totalValues.get(i).append(rows.getVector(i), row, totals);
    }
    totals.put(compact ? "]" : "\n" + indent + "}");
  }

  @Override
  public void finish(Statistics given) {
    statistics = Optional.of(given);
  }

  @Override
  void end() {
    buffer.put("\n\t],\n\n");
    buffer.put(totals.array(), 0, totals.size());
    counts(rows(), statistics, settings, buffer);
  }

  /** Appends all that stands after the data and the totals. */
  static void counts(
      long rows, Optional<Statistics> statistics, FormatSettings settings, TextBuffer buffer) {
    buffer.put("\t\"rows\": ");
    buffer.putLong(rows);
    if (statistics.isPresent() && statistics.get().rowsBeforeLimit().isPresent()) {
      buffer.put(",\n\n\t\"rows_before_limit_at_least\": ");
      buffer.putLong(statistics.get().rowsBeforeLimit().getAsLong());
    }
    if (statistics.isPresent() && settings.is(FormatSetting.WRITE_STATISTICS)) {
      buffer.put(",\n\n\t\"statistics\":\n\t{\n\t\t\"elapsed\": ");
      buffer.put(FloatText.of(statistics.get().seconds()));
      buffer.put(",\n\t\t\"rows_read\": ");
      buffer.putLong(statistics.get().rowsRead());
      buffer.put(",\n\t\t\"bytes_read\": ");
      buffer.putLong(statistics.get().bytesRead());
      buffer.put("\n\t}");
    }
    buffer.put("\n}\n");
  }
}
