package io.coppice.parts.text;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.rowformat.parse.CustomLayout;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.read.ArrowStreamInput;
import io.coppice.rowformat.read.CustomAsRows;
import io.coppice.rowformat.read.JsonAsRows;
import io.coppice.rowformat.read.JsonWhole;
import io.coppice.rowformat.read.RowBinaryInput;
import io.coppice.rowformat.read.TextSamples;
import io.coppice.rowformat.read.TextStructure;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Finds out what columns an input has, from what it says of itself or from its first rows. The
 * input stands where it stood when it is done. Stateless.
 */
public final class StructureReader {
  /** How much of the input is looked at. */
  private static final int HEAD_BYTES = 1 << 20;

  /** The same for Native, whose first block has to be there as a whole. */
  private static final int BLOCK_BYTES = 128 << 20;

  private StructureReader() {}

  /**
   * The columns as a CREATE TABLE has them.
   *
   * @throws EngineException CANNOT_EXTRACT_TABLE_STRUCTURE when nothing tells them
   */
  public static String read(
      DataFormat given,
      BufferedInputStream in,
      String name,
      FormatSettings settings,
      BufferAllocator allocator)
      throws IOException {
    return read(given, in, name, settings, allocator, HEAD_BYTES, sample -> {});
  }

  /**
   * The same for one of several inputs.
   *
   * @param textBytes how much of a text is looked at, unless the settings ask for more
   * @param samples gets the values of an input that does not state its types
   */
  @Internal
  public static String read(
      DataFormat given,
      BufferedInputStream in,
      String name,
      FormatSettings settings,
      BufferAllocator allocator,
      int textBytes,
      Consumer<TextSamples.Sample> samples)
      throws IOException {
    if (given.custom()) {
      CustomLayout layout = CustomLayout.of(settings);
      in.mark(BLOCK_BYTES);
      byte[] rows = new CustomAsRows(layout, false, in, name).readNBytes(HEAD_BYTES);
      in.reset();
      in.mark(0);
      return read(
          CustomAsRows.formatOfRows(given, layout),
          new BufferedInputStream(new ByteArrayInputStream(rows)),
          name,
          CustomAsRows.settingsOfRows(settings).with(FormatSetting.INFERENCE_BYTES, "0"),
          allocator,
          textBytes,
          samples);
    }
    DataFormat format = JsonAsRows.formatOfRows(given);
    if (format.wholeFile()) {
      return wholeFile(format, in, name);
    }
    if (format == DataFormat.LINE_AS_STRING) {
      return "`line` String";
    }
    if (format == DataFormat.JSON_AS_OBJECT || format == DataFormat.JSON_AS_STRING) {
      return format == DataFormat.JSON_AS_OBJECT ? "`json` JSON" : "`json` String";
    }
    int most =
        format == DataFormat.NATIVE ? BLOCK_BYTES : format.readable() ? textBytes : HEAD_BYTES;
    byte[] head = head(given, in, name, most, settings);
    long limit = Math.min(BLOCK_BYTES, settings.number(FormatSetting.INFERENCE_BYTES));
    while (format.readable() && head.length == most && most < limit && wantsMore(head, settings)) {
      most = (int) Math.min(limit, 2L * most);
      Heap.taking(4L * most);
      head = head(given, in, name, most, settings);
    }
    try {
      if (head.length == 0) {
        throw unknown(format, name, "it is empty");
      }
      InputStream start = new ByteArrayInputStream(head);
      return switch (format) {
        case NATIVE -> nativeBlock(start, name, allocator);
        case ARROW, ARROW_STREAM -> arrow(start, name, settings);
        case ROW_BINARY_WITH_NAMES_AND_TYPES -> {
          List<List<String>> said = RowBinaryInput.head(format, start, name, settings);
          yield columns(said.get(0), said.get(1));
        }
        case ROW_BINARY, ROW_BINARY_WITH_NAMES, ROW_BINARY_WITH_DEFAULTS, VALUES ->
            throw unknown(format, name, "the format has no schema");
        case JSON, JSON_COMPACT -> {
          Optional<Map<String, String>> described =
              JsonWhole.start(new RecordInput(start, head.length + 1), name);
          yield described.isPresent()
              ? columns(
                  List.copyOf(described.get().keySet()), List.copyOf(described.get().values()))
              : TextStructure.of(format, head, head.length < most, name, settings, samples);
        }
        default -> TextStructure.of(format, head, head.length < most, name, settings, samples);
      };
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      throw e.code() == ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE
          ? e
          : unknown(format, name, e.getMessage());
    }
  }

  private static boolean wantsMore(byte[] head, FormatSettings settings) {
    return settings.stated(FormatSetting.INFERENCE_ROWS)
        ? IntStream.range(0, head.length).filter(i -> head[i] == '\n').count() - 1
            <= settings.number(FormatSetting.INFERENCE_ROWS)
        : settings.stated(FormatSetting.INFERENCE_BYTES);
  }

  private static byte[] head(
      DataFormat format, BufferedInputStream in, String name, int most, FormatSettings settings)
      throws IOException {
    // Wide encodings and the blocks of a compression take more of the input than they give.
    in.mark(format.readable() ? BLOCK_BYTES + 4 * most : most + 1);
    byte[] head;
    try (InputStream text =
        JsonAsRows.formatOfRows(format) == format
            ? new DecodedText(in, name)
            : new JsonAsRows(format, in, name, BLOCK_BYTES / 4, settings)) {
      head = (format.readable() ? text : in).readNBytes(most);
    }
    in.reset();
    in.mark(0);
    return head;
  }

  private static String wholeFile(DataFormat format, BufferedInputStream in, String name)
      throws IOException {
    if (!(in instanceof FileStream file)) {
      throw unknown(format, name, "it is not a file");
    }
    try (WholeFileFormat.Opened opened = WholeFileFormat.of(format).open(file.path(), name)) {
      return columns(
          List.copyOf(opened.columns().keySet()),
          opened.columns().values().stream().map(DataType::text).toList());
    } catch (EngineException e) {
      throw e.code() == ErrorCode.INCORRECT_DATA ? unknown(format, name, e.getMessage()) : e;
    }
  }

  @Internal
  public static EngineException unknown(DataFormat format, String name, String why) {
    return EngineException.of(
        ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
        "the columns of %s can't be inferred from its %s: %s; give the columns in the argument structure, as in 'id Int64, name String'",
        name,
        format.text(),
        why);
  }

  @Internal
  public static String columns(List<String> names, List<String> types) {
    List<String> columns = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String quoted = names.get(i).replace("\\", "\\\\").replace("`", "\\`");
      columns.add("`" + quoted + "` " + types.get(i));
    }
    return String.join(", ", columns);
  }

  private static String nativeBlock(InputStream start, String name, BufferAllocator allocator)
      throws IOException {
    try (NativeReader reader =
        new NativeReader(
            Channels.newChannel(start),
            name,
            NativeForms.of(DynamicForm.NATIVE, FormatSettings.DEFAULT, ZoneOffset.UTC),
            allocator)) {
      Optional<VectorSchemaRoot> block = reader.next();
      if (block.isEmpty()) {
        throw unknown(DataFormat.NATIVE, name, "it has no block");
      }
      try (VectorSchemaRoot root = block.get()) {
        return columns(root.getSchema());
      }
    }
  }

  private static String arrow(InputStream start, String name, FormatSettings settings) {
    List<Field> fields = ArrowStreamInput.fields(start, name);
    return columns(
        fields.stream().map(Field::getName).toList(),
        fields.stream()
            .map(
                field ->
                    settings.is(FormatSetting.STANDARD_TIMES)
                        ? ArrowMapping.withStandardTimes(field, ArrowMapping.typeOfColumn(field))
                        : ArrowMapping.typeOfColumn(field))
            .map(DataType::text)
            .toList());
  }

  private static String columns(Schema schema) {
    List<String> names = new ArrayList<>();
    List<String> types = new ArrayList<>();
    for (Field field : schema.getFields()) {
      names.add(field.getName());
      types.add(ArrowMapping.typeOf(field).text());
    }
    return columns(names, types);
  }
}
