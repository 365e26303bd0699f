package io.coppice.query.file;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.text.FileCompression;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.source.ReaderRows;
import io.coppice.rowformat.read.SeparatedForm;
import io.coppice.rowformat.write.SeparatedWriter;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows that an INSERT adds to a file. They must stay rows of their own, under the right names.
 * Immutable.
 *
 * @param schema of the rows
 */
record AppendedRows(
    Context context, DataFormat format, FileCompression compression, Schema schema) {
  /**
   * The bytes that go between a file and the rows: the end of its last line, or the header if it is
   * compressed and has no content.
   *
   * @throws EngineException INCOMPATIBLE_COLUMNS if the file's header is that of other columns
   */
  byte[] joint(Path file) throws IOException {
    ByteArrayOutputStream joint = new ByteArrayOutputStream();
    boolean headed = format != FileWriters.withoutHeader(format);
    if (headed && isEmpty(file)) {
      try (OutputStream out = compression.open(joint, 0)) {
        BatchWriter.open(
                format,
                out,
                schema,
                new BatchWriter.Options(context.surroundings().zone(), context.formats(), false),
                Workers.NONE,
                context.allocator())
            .close();
      }
      return joint.toByteArray();
    }
    FormatSettings settings = settingsFor(file);
    if (headed) {
      checkHeader(file);
    }
    if ((format.separated() || format.family() == DataFormat.Family.JSON_ROWS) && !endsLine(file)) {
      try (OutputStream out = compression.open(joint, 0)) {
        if (format.separated() && settings.is(crlf())) {
          out.write('\r');
        }
        out.write('\n');
      }
    }
    return joint.toByteArray();
  }

  /**
   * The settings that write the rows in a file's form.
   *
   * @throws EngineException CANNOT_APPEND_TO_FILE if there are none
   */
  FormatSettings settingsFor(Path file) throws IOException {
    FormatSettings settings = context.formats();
    boolean json = format.family() == DataFormat.Family.JSON_ROWS;
    if (!format.separated() && !json) {
      return settings;
    }
    try (InputStream in = open(file);
        DecodedText decoded = new DecodedText(in, file.toString())) {
      PushbackInputStream text = new PushbackInputStream(decoded);
      int first = text.read();
      refuseIf(decoded.encoding().isPresent(), file, decoded.encoding().orElse(""));
      while (json && Character.isWhitespace(first)) {
        first = text.read();
      }
      if (json || first < 0) {
        refuseIf(first == '[' && !format.compact(), file, "one array around its rows");
        refuseIf(
            first == '{' && (format.compact() || settings.is(FormatSetting.JSON_ARRAY_OF_ROWS)),
            file,
            "an object for each row");
        return settings;
      }
      text.unread(first);
      return settingsFor(file, SeparatedForm.of(text, file.toString(), format, settings));
    }
  }

  private FormatSettings settingsFor(Path file, SeparatedForm form) {
    List<DataType> types =
        schema.getFields().stream().map(field -> ArrowMapping.typeOf(field).bare()).toList();
    refuseIf(form.lineEnd().equals("\r"), file, "carriage returns as line ends");
    refuseIf(form.quotedTabs(), file, "quotes around its fields");
    refuseIf(
        form.quotedNumbers() && types.stream().anyMatch(DataType::isNumber),
        file,
        "quotes around its numbers");
    refuseIf(
        form.decimalCommas()
            && types.stream()
                .anyMatch(type -> type.isFloat() || (type.isDecimal() && type.scale() > 0)),
        file,
        "decimal commas");
    if (form.firstLine().isEmpty()) {
      return context.formats();
    }
    checkFirstLine(file, form);
    return context
        .formats()
        .with(FormatSetting.CSV_DELIMITER, String.valueOf(form.separator()))
        .with(crlf(), form.lineEnd().equals("\r\n") ? "1" : "0");
  }

  private FormatSetting crlf() {
    return format.tabs() ? FormatSetting.TSV_CRLF : FormatSetting.CSV_CRLF;
  }

  private static void refuseIf(boolean found, Path file, String form) {
    if (found) {
      throw EngineException.of(
          ErrorCode.CANNOT_APPEND_TO_FILE,
          "can't append to %s: the file uses %s, but the new rows would be written"
              + " differently; write another file, or set %s = 1 to overwrite it",
          file,
          form,
          FileKeys.ENGINE_FILE_TRUNCATE_ON_INSERT);
    }
  }

  /** A reader finds a header also in a format without names. */
  private void checkFirstLine(Path file, SeparatedForm form) {
    List<String> names = new ArrayList<>();
    for (Field field : schema.getFields()) {
      if (format.tabs()) {
        names.add(field.getName());
      } else {
        SeparatedWriter.spread(field.getName(), ArrowMapping.typeOf(field), names);
      }
    }
    List<String> line = form.firstLine();
    List<String> own = form.header() ? InputNames.matched(line, names) : line;
    boolean header = form.header() || Set.copyOf(own).equals(Set.copyOf(names));
    boolean fits =
        own.size() == names.size()
            || (header
                && own.size() > names.size()
                && own.stream().skip(names.size()).allMatch(String::isBlank))
            || (format.names() && own.size() == schema.getFields().size())
            || context
                .formats()
                .is(
                    format.tabs()
                        ? FormatSetting.TSV_VARIABLE_COLUMNS
                        : FormatSetting.CSV_VARIABLE_COLUMNS);
    for (int i = 0; fits && header && i < Math.min(own.size(), names.size()); i++) {
      fits = own.get(i).equals(names.get(i)) || !names.contains(own.get(i));
    }
    if (!fits) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the %s of %s has %s, so rows with the columns %s can't be appended; write another file",
          header ? "header" : "first row",
          file,
          header ? "the columns " + line : line.size() + " fields",
          names);
    }
  }

  private BufferedInputStream open(Path file) throws IOException {
    InputStream in = Files.newInputStream(file);
    try {
      return new BufferedInputStream(compression.open(in));
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }

  private boolean isEmpty(Path file) throws IOException {
    try (InputStream in = open(file)) {
      return in.read() < 0;
    }
  }

  /** A compressed file is read to its end, so nothing is appended to one that is cut. */
  private boolean endsLine(Path file) throws IOException {
    byte last = '\n';
    try (InputStream in = open(file)) {
      if (compression == FileCompression.NONE) {
        in.skipNBytes(Files.size(file) - 1);
      }
      byte[] chunk = new byte[1 << 14];
      for (int size = in.read(chunk); size >= 0; size = in.read(chunk)) {
        Cancellation.current().check();
        last = size > 0 ? chunk[size - 1] : last;
      }
    }
    return last == '\n';
  }

  /**
   * Columns are matched by position, so the header may have other names. A name in another place is
   * a mistake, though.
   */
  private void checkHeader(Path file) throws IOException {
    List<String> names = schema.getFields().stream().map(Field::getName).toList();
    List<DataType> types = schema.getFields().stream().map(ArrowMapping::typeOf).toList();
    if (format.family() == DataFormat.Family.COMMAS
        && types.stream().anyMatch(type -> type.bare() instanceof DataType.TupleType)) {
      return; // each element has a field of its own
    }
    List<ColumnDefinition> own;
    try (BufferedInputStream in = open(file)) {
      own =
          ReaderRows.table(
                  StructureReader.read(
                      format, in, file.toString(), context.formats(), context.allocator()))
              .columns();
    } catch (EngineException e) {
      if (e.code() != ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE) {
        throw e;
      }
      return;
    }
    boolean fits = own.size() == names.size();
    for (int i = 0; fits && i < own.size(); i++) {
      int place = names.indexOf(own.get(i).name());
      fits =
          (place < 0 || place == i)
              && (format.family() != DataFormat.Family.BINARY
                  || haveSameBytes(own.get(i).type(), types.get(i)));
    }
    if (!fits) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the header of %s has the columns %s, so rows with the columns %s can't be appended; write another file",
          file,
          own.stream().map(one -> one.name() + shown(one.type())).toList(),
          IntStream.range(0, names.size())
              .mapToObj(i -> names.get(i) + shown(types.get(i)))
              .toList());
    }
  }

  private static boolean haveSameBytes(DataType one, DataType other) {
    return one.withoutLowCardinality().equals(other.withoutLowCardinality());
  }

  /** Types count only in binary formats. */
  private String shown(DataType type) {
    return format.family() == DataFormat.Family.BINARY ? " " + type.text() : "";
  }
}
