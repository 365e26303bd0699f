package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.write.Workers;
import io.coppice.rowformat.write.ArrowFileOutput;
import io.coppice.rowformat.write.ArrowStreamOutput;
import io.coppice.rowformat.write.BinaryStrings;
import io.coppice.rowformat.write.CustomWriter;
import io.coppice.rowformat.write.JsonColumnsWriter;
import io.coppice.rowformat.write.JsonRowsWriter;
import io.coppice.rowformat.write.JsonTextWriter;
import io.coppice.rowformat.write.JsonWholeWriter;
import io.coppice.rowformat.write.MarkdownWriter;
import io.coppice.rowformat.write.NativeBatches;
import io.coppice.rowformat.write.NullWriter;
import io.coppice.rowformat.write.PrettyWriter;
import io.coppice.rowformat.write.RawBlobWriter;
import io.coppice.rowformat.write.RowBinaryWriter;
import io.coppice.rowformat.write.SeparatedWriter;
import io.coppice.rowformat.write.SqlInsertWriter;
import io.coppice.rowformat.write.TskvWriter;
import io.coppice.rowformat.write.ValuesWriter;
import io.coppice.rowformat.write.VerticalWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.time.ZoneId;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Writes batches in a {@link DataFormat}, byte for byte as ClickHouse 26.7 does with the same
 * settings.
 *
 * <p>Confined to one thread. Borrows the stream and each batch; {@link #close} writes what belongs
 * at the end and leaves the stream open.
 */
public interface BatchWriter extends AutoCloseable {
  /** Writes the rows of a batch, which has the schema that the writer was opened with. */
  void write(VectorSchemaRoot batch) throws IOException;

  /** As {@link #write}, for the columns of a query. A format may write each of their codes once. */
  @Internal
  default void writeColumns(ColumnBatch batch) throws IOException {
    write(batch.toArrow());
  }

  /** Opens another writer of the same format, schema and options. */
  @Internal
  interface Opener {
    BatchWriter open(OutputStream out) throws IOException;
  }

  /** Lets {@link #writeColumns} print on these threads, if the format goes row by row. */
  @Internal
  default void use(Workers workers, Opener alike) {}

  /** Takes the row of WITH TOTALS, behind all others. Formats without a place for it ignore it. */
  default void totals(VectorSchemaRoot row) {}

  /**
   * Takes the rows of the least and the greatest values, behind the totals, where it has a place.
   */
  default void extremes(VectorSchemaRoot rows) {}

  /** Gives the stream the rows that are ready, if the format has kept any. */
  @Internal
  default void flushRows() throws IOException {}

  /**
   * Says what some formats tell about the whole result, before {@link #close}.
   *
   * @param statistics of the rows given
   */
  default void finish(Statistics statistics) {}

  /** Writes what belongs at the end; the stream stays open. */
  @Override
  void close() throws IOException;

  /**
   * How a result came about.
   *
   * @param seconds it took
   * @param rowsRead rows of tables that were read for it
   * @param bytesRead and their bytes in memory
   * @param rowsBeforeLimit how many rows there would be at least without the LIMIT, if there is one
   */
  record Statistics(double seconds, long rowsRead, long bytesRead, OptionalLong rowsBeforeLimit) {}

  /**
   * How to write.
   *
   * @param zone of times that name none, for the text formats
   * @param settings of the formats
   * @param color whether names may be bold where the settings leave it open
   */
  record Options(ZoneId zone, FormatSettings settings, boolean color) {}

  /** Opens a writer with 26.7's default settings. */
  static BatchWriter open(
      DataFormat format, OutputStream out, Schema schema, ZoneId zone, BufferAllocator allocator)
      throws IOException {
    return open(format, out, schema, new Options(zone, FormatSettings.DEFAULT, false), allocator);
  }

  /**
   * Opens a writer that prints large batches of columns on these threads. Its bytes are the same.
   */
  @Internal
  static BatchWriter open(
      DataFormat format,
      OutputStream out,
      Schema schema,
      Options options,
      Workers workers,
      BufferAllocator allocator)
      throws IOException {
    BatchWriter writer = open(format, out, schema, options, allocator);
    writer.use(workers, other -> open(format, other, schema, options, allocator));
    return writer;
  }

  /**
   * Opens a writer; what belongs at the start is written by then.
   *
   * @param allocator for passing memory of the binary formats
   */
  static BatchWriter open(
      DataFormat format,
      OutputStream out,
      Schema schema,
      Options options,
      BufferAllocator allocator)
      throws IOException {
    return switch (format) {
      case TSV,
          TSV_WITH_NAMES,
          TSV_WITH_NAMES_AND_TYPES,
          TSV_RAW,
          TSV_RAW_WITH_NAMES,
          TSV_RAW_WITH_NAMES_AND_TYPES,
          CSV,
          CSV_WITH_NAMES,
          CSV_WITH_NAMES_AND_TYPES ->
          new SeparatedWriter(format, out, schema, options);
      case CUSTOM_SEPARATED, CUSTOM_SEPARATED_WITH_NAMES, CUSTOM_SEPARATED_WITH_NAMES_AND_TYPES ->
          new CustomWriter(format, out, schema, options);
      case TSKV -> new TskvWriter(out, schema, options);
      case JSON_EACH_ROW,
          JSON_STRINGS_EACH_ROW,
          PRETTY_JSON_EACH_ROW,
          JSON_COMPACT_EACH_ROW,
          JSON_COMPACT_EACH_ROW_WITH_NAMES,
          JSON_COMPACT_EACH_ROW_WITH_NAMES_AND_TYPES,
          JSON_COMPACT_STRINGS_EACH_ROW,
          JSON_OBJECT_EACH_ROW,
          JSON_COMPACT_STRINGS_EACH_ROW_WITH_NAMES,
          JSON_COMPACT_STRINGS_EACH_ROW_WITH_NAMES_AND_TYPES,
          JSON_EACH_ROW_WITH_PROGRESS,
          JSON_STRINGS_EACH_ROW_WITH_PROGRESS,
          JSON_COMPACT_EACH_ROW_WITH_PROGRESS,
          JSON_COMPACT_STRINGS_EACH_ROW_WITH_PROGRESS ->
          new JsonRowsWriter(format, out, schema, options);
      case JSON, JSON_COMPACT, JSON_STRINGS, JSON_COMPACT_STRINGS ->
          new JsonWholeWriter(format, out, schema, options);
      case JSON_COLUMNS, JSON_COMPACT_COLUMNS, JSON_COLUMNS_WITH_METADATA ->
          new JsonColumnsWriter(format, out, schema, options);
      case ROW_BINARY_WITH_DEFAULTS ->
          throw EngineException.of(
              ErrorCode.FORMAT_IS_NOT_SUITABLE_FOR_OUTPUT,
              "format %s can only be read; to write, use RowBinary",
              format);
      case VALUES -> new ValuesWriter(out, schema, options);
      case RAW_BLOB -> new RawBlobWriter(out, schema, options);
      case SQL_INSERT -> new SqlInsertWriter(out, schema, options);
      case MARKDOWN -> new MarkdownWriter(out, schema, options);
      case VERTICAL -> new VerticalWriter(out, schema, options);
      case PRETTY,
          PRETTY_MONO_BLOCK,
          PRETTY_COMPACT,
          PRETTY_COMPACT_MONO_BLOCK,
          PRETTY_SPACE,
          PRETTY_SPACE_MONO_BLOCK ->
          new PrettyWriter(format, out, schema, options);
      case JSON_AS_OBJECT, JSON_AS_STRING, LINE_AS_STRING ->
          throw EngineException.of(
              ErrorCode.FORMAT_IS_NOT_SUITABLE_FOR_OUTPUT,
              "format %s can only be read; to write one document in each line, use TSVRaw",
              format);
      case NULL -> new NullWriter();
      case NATIVE -> new NativeBatches(out, options, allocator);
      case ROW_BINARY, ROW_BINARY_WITH_NAMES, ROW_BINARY_WITH_NAMES_AND_TYPES ->
          new RowBinaryWriter(format, out, schema, options, allocator);
      case ARROW ->
          JsonTextWriter.open(
              schema,
              allocator,
              given -> new ArrowFileOutput(out, BinaryStrings.of(given, options)));
      case ARROW_STREAM ->
          JsonTextWriter.open(
              schema,
              allocator,
              given -> new ArrowStreamOutput(out, BinaryStrings.of(given, options)));
      case PARQUET ->
          JsonTextWriter.open(
              schema,
              allocator,
              given -> WholeFileFormat.of(format).writer(out, given, options, allocator));
    };
  }
}
