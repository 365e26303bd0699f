package io.coppice.rowformat.write;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.text.ValueText.Style;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** Writes each row as a JSON object or array. Strings that are not UTF-8 keep their bytes. */
public final class JsonRowsWriter extends RowTextWriter {
  private final List<byte[]> keys = new ArrayList<>();
  private final List<JsonValues> values = new ArrayList<>();
  private final boolean arrays;
  private final boolean pretty;
  private final boolean oneArray;
  private final boolean members;
  private final boolean progress;

  /** The place of the column that names each member; -1 for none. */
  private final int nameColumn;

  private Optional<Statistics> statistics = Optional.empty();

  public JsonRowsWriter(DataFormat format, OutputStream out, Schema schema, Options options)
      throws IOException {
    super(options.settings().is(FormatSetting.JSON_VALIDATE_UTF8) ? new Utf8Output(out) : out);
    this.arrays = format.compact();
    this.members = format == DataFormat.JSON_OBJECT_EACH_ROW;
    this.progress = format.text().endsWith("WithProgress");
    this.pretty = format == DataFormat.PRETTY_JSON_EACH_ROW;
    this.oneArray =
        !arrays && !members && !progress && options.settings().is(FormatSetting.JSON_ARRAY_OF_ROWS);
    boolean texts = format.strings();
    List<String> names = new ArrayList<>();
    List<String> types = new ArrayList<>();
    for (Field field : schema.getFields()) {
      DataType type = ArrowMapping.typeOf(field);
      names.add(field.getName());
      types.add(type.text());
      keys.add(ValueText.jsonKey(field.getName()));
      values.add(
          texts
              ? JsonValues.texts(type, options)
              : pretty
                  ? JsonValues.indented(type, options, "    ", 1)
                  : JsonValues.plain(type, options));
    }
    String named = members ? options.settings().text(FormatSetting.JSON_OBJECT_NAME) : "";
    this.nameColumn = named.isEmpty() ? -1 : names.indexOf(named);
    if (!named.isEmpty()
        && (nameColumn < 0 || !types.get(nameColumn).matches("(LowCardinality\\()?String\\)?"))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = '%s' does not name a String column of the result",
          FormatSetting.JSON_OBJECT_NAME.text(),
          named);
    }
    if (progress) {
      meta(types);
    }
    if (members) {
      buffer.put("{\n");
    }
    if (format.names()) {
      line(names);
    }
    if (format.types()) {
      line(types);
    }
    if (oneArray) {
      buffer.put("[\n");
    }
    flush();
  }

  private void meta(List<String> types) {
    buffer.put("{\"meta\":[");
    for (int i = 0; i < keys.size(); i++) {
      byte[] type = ValueText.jsonKey(types.get(i));
      buffer.put(i > 0 ? ",{\"name\":" : "{\"name\":");
      buffer.put(keys.get(i), 0, keys.get(i).length);
      buffer.put(",\"type\":");
      buffer.put(type, 0, type.length);
      buffer.put('}');
    }
    buffer.put("]}\n");
  }

  private void line(List<String> texts) {
    buffer.put('[');
    for (int i = 0; i < texts.size(); i++) {
      if (i > 0) {
        buffer.put(", ");
      }
      byte[] text = ByteText.bytes(texts.get(i));
      ValueText.appendString(text, 0, text.length, Style.JSON, buffer);
    }
    buffer.put("]\n");
  }

  @Override
  void row(PrintedColumns columns, int row) {
    if ((oneArray || members) && rows() > 0) {
      buffer.put(",\n");
    }
    if (nameColumn >= 0) {
      buffer.put('\t');
      columns.append(nameColumn, values.get(nameColumn), row, buffer);
      buffer.put(": ");
    } else if (members) {
      buffer.put("\t\"row_" + (rows() + 1) + "\": ");
    } else if (progress) {
      buffer.put("{\"row\":");
    }
    values(columns, row);
    if (progress) {
      buffer.put('}');
    }
    if (!oneArray && !members) {
      buffer.put('\n');
    }
  }

  private void values(PrintedColumns columns, int row) {
    buffer.put(arrays ? '[' : '{');
    for (int i = 0; i < values.size(); i++) {
      if (i == nameColumn) {
        continue;
      }
      if (i > (nameColumn == 0 ? 1 : 0)) {
        buffer.put(arrays ? ", " : ",");
      }
      if (pretty) {
        buffer.put("\n    ");
      }
      if (!arrays) {
        buffer.put(keys.get(i), 0, keys.get(i).length);
        buffer.put(pretty ? ": " : ":");
      }
      columns.append(i, values.get(i), row, buffer);
    }
    if (pretty) {
      buffer.put('\n');
    }
    buffer.put(arrays ? ']' : '}');
  }

  @Override
  public void totals(VectorSchemaRoot row) {
    special("totals", row, 0);
  }

  @Override
  public void extremes(VectorSchemaRoot rows) {
    special("min", rows, 0);
    special("max", rows, 1);
  }

  private void special(String name, VectorSchemaRoot rows, int row) {
    if (progress) {
      buffer.put("{\"" + name + "\":");
      values(PrintedColumns.of(rows), row);
      buffer.put("}\n");
    }
  }

  @Override
  public void finish(Statistics given) {
    statistics = Optional.of(given).filter(any -> progress);
  }

  private void progress(Statistics done) {
    if (done.rowsRead() > 0) {
      buffer.put("{\"progress\":{\"read_rows\":\"" + done.rowsRead());
      buffer.put("\",\"read_bytes\":\"" + done.bytesRead());
      buffer.put("\",\"total_rows_to_read\":\"" + done.rowsRead());
      buffer.put("\",\"elapsed_ns\":\"" + Math.round(done.seconds() * 1e9) + "\"}}\n");
    }
    done.rowsBeforeLimit()
        .ifPresent(rows -> buffer.put("{\"rows_before_limit_at_least\":" + rows + "}\n"));
  }

  @Override
  void end() {
    statistics.ifPresent(this::progress);
    if (members) {
      buffer.put("\n}\n");
    }
    if (oneArray) {
      buffer.put(rows() > 0 ? "\n]\n" : "]\n");
    }
  }
}
