package io.coppice.parquet;

import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Statistics;

/** A footer as the row of the format ParquetMetadata. Immutable. */
final class FooterRow {
  private static final List<String> NAMES =
      List.of(
          "num_columns",
          "num_rows",
          "num_row_groups",
          "format_version",
          "metadata_size",
          "total_uncompressed_size",
          "total_compressed_size",
          "columns",
          "row_groups");
  private static final List<String> TYPES =
      List.of(
          "UInt64",
          "UInt64",
          "UInt64",
          "String",
          "UInt64",
          "UInt64",
          "UInt64",
          "Array(Tuple(name String, path String, max_definition_level UInt64,"
              + " max_repetition_level UInt64, physical_type String, logical_type String,"
              + " compression String, total_uncompressed_size UInt64, total_compressed_size UInt64,"
              + " space_saved String, encodings Array(String)))",
          "Array(Tuple(file_offset UInt64, num_columns UInt64, num_rows UInt64,"
              + " total_uncompressed_size UInt64, total_compressed_size UInt64,"
              + " columns Array(Tuple(name String, path String, total_compressed_size UInt64,"
              + " total_uncompressed_size UInt64, have_statistics Bool,"
              + " statistics Tuple(num_values Nullable(UInt64), null_count Nullable(UInt64),"
              + " distinct_count Nullable(UInt64), min Nullable(String), max Nullable(String)),"
              + " bloom_filter_bytes Int64))))");

  private final FileMetaData footer;
  private final List<Node> leaves;

  FooterRow(FileMetaData footer, List<Node> leaves) {
    this.footer = footer;
    this.leaves = leaves;
  }

  /** As {@link ColumnarFile#metadata}. */
  byte[] text(int footerBytes) {
    List<ColumnMetaData> all =
        footer.getRow_groups().stream().flatMap(group -> chunks(group).stream()).toList();
    DataType texts = new DataType.ArrayType(PlainType.STRING);
    List<Object> row =
        List.of(
            leaves.size(),
            footer.getNum_rows(),
            footer.getRow_groupsSize(),
            String.valueOf(footer.getVersion()),
            footerBytes,
            plainBytes(all),
            storedBytes(all),
            leaves.stream().map(this::column).toList(),
            footer.getRow_groups().stream().map(this::group).toList());
    return ByteText.bytes(
        json(NAMES, texts)
            + "\n"
            + json(TYPES, texts)
            + "\n"
            + json(row, Parser.type("Tuple(" + String.join(", ", TYPES) + ")")));
  }

  private static String json(Object value, DataType type) {
    if (value instanceof List<?> list) {
      List<String> members = new ArrayList<>();
      Map<String, String> named = new LinkedHashMap<>();
      for (int i = 0; i < list.size(); i++) {
        members.add(json(list.get(i), type.children().get(type.isArray() ? 0 : i)));
        if (type instanceof DataType.TupleType tuple
            && tuple.elements().get(i).name().isPresent()) {
          named.put(tuple.elementName(i), members.get(i));
        }
      }
      return VariantJson.counted(
          named.isEmpty() ? VariantJson.array(members) : VariantJson.object(named));
    }
    return value instanceof String text ? VariantJson.quoted(text) : String.valueOf(value);
  }

  private static List<ColumnMetaData> chunks(RowGroup group) {
    return group.getColumns().stream().map(ColumnChunk::getMeta_data).toList();
  }

  private static long plainBytes(List<ColumnMetaData> chunks) {
    return chunks.stream().mapToLong(ColumnMetaData::getTotal_uncompressed_size).sum();
  }

  private static long storedBytes(List<ColumnMetaData> chunks) {
    return chunks.stream().mapToLong(ColumnMetaData::getTotal_compressed_size).sum();
  }

  private List<Object> column(Node node) {
    Node.Leaf leaf = node.leaf().orElseThrow();
    List<ColumnMetaData> own =
        footer.getRow_groups().stream()
            .map(group -> group.getColumns().get(leaf.number()).getMeta_data())
            .toList();
    BigDecimal saved =
        BigDecimal.valueOf(100 * (plainBytes(own) - storedBytes(own)))
            .divide(BigDecimal.valueOf(Math.max(1, plainBytes(own))), new MathContext(4));
    return List.of(
        node.name(),
        String.join(".", leaf.path()),
        node.definition(),
        node.repetition(),
        leaf.element().getType().name(),
        logicalType(leaf.element(), node.type().bare()),
        own.isEmpty() ? "" : own.get(0).getCodec().name(),
        plainBytes(own),
        storedBytes(own),
        saved.stripTrailingZeros().toPlainString() + "%",
        own.stream()
            .flatMap(chunk -> chunk.getEncodings().stream())
            .distinct()
            .map(String::valueOf)
            .toList());
  }

  private static String logicalType(SchemaElement element, DataType type) {
    LogicalType logical = element.getLogicalType();
    String name =
        logical != null && logical.isSet()
            ? logical.getSetField().name()
            : Objects.toString(element.getConverted_type(), "NONE");
    return switch (name.split("_", -1)[0]) {
      case "INTEGER", "INT", "UINT" ->
          "Int(bitWidth=" + 8 * type.widthBytes() + ", isSigned=" + type.isSignedInteger() + ")";
      case "DECIMAL" ->
          "Decimal(precision="
              + ((DataType.DecimalType) type).precision()
              + ", scale="
              + type.scale()
              + ")";
      case "TIMESTAMP" -> "Timestamp" + unit(!LocalTimes.isLocal(element), type.scale());
      case "TIME" ->
          "Time"
              + unit(
                  logical == null || logical.getTIME().isIsAdjustedToUTC(),
                  LeafTypes.timeScale(element).orElseThrow());
      case "UTF8" -> "String";
      case "UNKNOWN" -> "Null";
      case "UUID", "JSON", "BSON" -> name;
      default -> name.charAt(0) + name.substring(1).toLowerCase(Locale.ROOT);
    };
  }

  private static String unit(boolean utc, int scale) {
    return "(isAdjustedToUTC=%s, timeUnit=%sseconds)"
        .formatted(utc, scale == 3 ? "milli" : scale == 6 ? "micro" : "nano");
  }

  private List<Object> group(RowGroup group) {
    List<ColumnMetaData> own = chunks(group);
    return List.of(
        group.getFile_offset(),
        own.size(),
        group.getNum_rows(),
        plainBytes(own),
        storedBytes(own),
        IntStream.range(0, leaves.size()).mapToObj(i -> chunk(leaves.get(i), own.get(i))).toList());
  }

  private static List<Object> chunk(Node node, ColumnMetaData chunk) {
    Statistics stated = chunk.isSetStatistics() ? chunk.getStatistics() : new Statistics();
    return List.of(
        node.name(),
        String.join(".", chunk.getPath_in_schema()),
        chunk.getTotal_compressed_size(),
        chunk.getTotal_uncompressed_size(),
        chunk.isSetStatistics(),
        Arrays.<Object>asList(
            chunk.isSetStatistics() ? chunk.getNum_values() - stated.getNull_count() : null,
            stated.isSetNull_count() ? stated.getNull_count() : null,
            stated.isSetDistinct_count() ? stated.getDistinct_count() : null,
            bound(node, chunk, stated.isSetMin_value() ? stated.getMin_value() : stated.getMin()),
            bound(node, chunk, stated.isSetMax_value() ? stated.getMax_value() : stated.getMax())),
        chunk.getBloom_filter_length());
  }

  /** The stored number or bytes; null if there are none. */
  private static String bound(Node node, ColumnMetaData chunk, byte[] bytes) {
    if (bytes == null) {
      return null;
    }
    ByteBuffer value = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    DataType type = node.type().bare();
    return switch (chunk.getType()) {
      case BOOLEAN -> String.valueOf(value.get());
      case INT32 ->
          type == PlainType.UINT32
              ? Integer.toUnsignedString(value.getInt())
              : String.valueOf(value.getInt());
      case INT64 ->
          type == PlainType.UINT64
              ? Long.toUnsignedString(value.getLong())
              : String.valueOf(value.getLong());
      case FLOAT -> String.valueOf(value.getFloat());
      case DOUBLE -> String.valueOf(value.getDouble());
      case INT96, BYTE_ARRAY, FIXED_LEN_BYTE_ARRAY ->
          type.isDecimal() ? new BigInteger(bytes).toString() : ByteText.of(bytes);
    };
  }
}
