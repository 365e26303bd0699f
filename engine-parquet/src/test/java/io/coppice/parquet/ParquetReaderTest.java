package io.coppice.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.compress.PageCompression;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.columnar.ByteRanges;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.TimeStampVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files as other writers make them, put together by hand: one column of two values. */
class ParquetReaderTest {
  private static final byte[] VALUES = {1, 0, 0, 0, 44, 1, 0, 0};

  @TempDir Path directory;

  private Path file(CompressionCodec codec, byte[] page, Consumer<FileMetaData> change)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(ParquetFile.MAGIC);
    CRC32 crc = new CRC32();
    crc.update(page);
    // A page without values is valid.
    Util.writePageHeader(header(0, 0, 0), out);
    Util.writePageHeader(
        header(2, codec == CompressionCodec.UNCOMPRESSED ? page.length : VALUES.length, page.length)
            .setCrc((int) crc.getValue()),
        out);
    out.write(page);
    int start = out.size();
    ColumnMetaData chunk =
        new ColumnMetaData(
            Type.INT32, List.of(Encoding.PLAIN), List.of("x"), codec, 2, start - 4, start - 4, 4);
    FileMetaData footer =
        new FileMetaData(
            1,
            List.of(
                new SchemaElement("root").setNum_children(1),
                new SchemaElement("x")
                    .setType(Type.INT32)
                    .setRepetition_type(FieldRepetitionType.REQUIRED)),
            2,
            List.of(new RowGroup(List.of(new ColumnChunk(4).setMeta_data(chunk)), start - 4, 2)));
    change.accept(footer);
    Util.writeFileMetaData(footer, out);
    out.write(
        ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(out.size() - start).array());
    out.write(ParquetFile.MAGIC);
    return Files.write(directory.resolve("x.parquet"), out.toByteArray());
  }

  private Path file(CompressionCodec codec, byte[] page) throws IOException {
    return file(codec, page, footer -> {});
  }

  private Path annotated(ConvertedType type) throws IOException {
    return file(
        CompressionCodec.UNCOMPRESSED,
        VALUES,
        footer -> footer.getSchema().get(1).setConverted_type(type));
  }

  private static PageHeader header(int values, int size, int compressedSize) {
    return new PageHeader(PageType.DATA_PAGE, size, compressedSize)
        .setData_page_header(
            new DataPageHeader(values, Encoding.PLAIN, Encoding.RLE, Encoding.RLE));
  }

  @Test
  void aPageIsReservedBeforeItIsTakenAndUntilItsReaderIsClosed() throws IOException {
    int size = 3 << 20;
    Path file = file(CompressionCodec.UNCOMPRESSED, Arrays.copyOf(VALUES, size));
    long before = Heap.reservedBytes();
    try (BufferAllocator allocator = new RootAllocator();
        BatchMemory memory = new BatchMemory(allocator);
        RowGroups groups = RowGroups.open(ByteRanges.open(file), "x.parquet")) {
      try (ColumnarFile.GroupReader reader = groups.read(0, groups.columns(), false)) {
        assertThat(reader.next(1, memory)).isOne();
        assertThat(Heap.reservedBytes() - before).isBetween((long) size, size * 9L / 8);
      }
      assertThat(Heap.reservedBytes()).isEqualTo(before);
      // The first request after a reservation is the buffer of the chunk, while the reader opens.
      Heap.refuseWhen(() -> Heap.reservedBytes() > before);
      try {
        assertThatThrownBy(() -> groups.read(0, groups.columns(), false))
            .hasMessageContaining("raise -Xmx");
      } finally {
        Heap.refuseWhen(null);
      }
      assertThat(Heap.reservedBytes()).isEqualTo(before);
    }
  }

  private static String read(Path file) throws IOException {
    try (BufferAllocator allocator = new RootAllocator();
        ParquetReader reader = ParquetReader.open(file, "x.parquet")) {
      reader.read(reader.columns(), false, 1, allocator);
      List<Object> values = new ArrayList<>();
      for (var next = reader.next(); next.isPresent(); next = reader.next()) {
        try (VectorSchemaRoot batch = next.get()) {
          values.add(batch.getVector(0).getObject(0));
        }
      }
      return values.toString();
    }
  }

  private static void refuses(Path file, ErrorCode code, String words) {
    assertThatThrownBy(() -> read(file))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code))
        .hasMessageContaining("x.parquet")
        .hasMessageContaining(words);
  }

  @Test
  void everyCodecThatIsWrittenIsRead() throws IOException {
    for (String codec : List.of("SNAPPY", "GZIP", "ZSTD", "LZ4_RAW")) {
      assertThat(
              read(
                  file(
                      CompressionCodec.valueOf(codec),
                      PageCompression.valueOf(codec).compress(VALUES))))
          .as(codec)
          .isEqualTo("[1, 300]");
    }
  }

  @Test
  void theOldLz4IsReadWithAndWithoutHadoopsFraming() throws IOException {
    assertThat(read(file(CompressionCodec.LZ4, PageCompression.LZ4_RAW.compress(VALUES))))
        .isEqualTo("[1, 300]");
    byte[] first = PageCompression.LZ4_RAW.compress(Arrays.copyOf(VALUES, 3));
    byte[] second = PageCompression.LZ4_RAW.compress(Arrays.copyOfRange(VALUES, 3, 8));
    ByteBuffer framed = ByteBuffer.allocate(12 + first.length + second.length);
    framed.putInt(8).putInt(first.length).put(first).putInt(second.length).put(second);
    assertThat(read(file(CompressionCodec.LZ4, framed.array()))).isEqualTo("[1, 300]");
  }

  @Test
  void brotliIsRead() throws IOException {
    // An uncompressed meta-block of eight bytes, and the empty last one.
    byte[] stream =
        ByteBuffer.allocate(12).put(new byte[] {0x70, 0, 0x10}).put(VALUES).put((byte) 3).array();
    assertThat(read(file(CompressionCodec.BROTLI, stream))).isEqualTo("[1, 300]");
    refuses(
        file(CompressionCodec.BROTLI, Arrays.copyOf(stream, 6)),
        ErrorCode.INCORRECT_DATA,
        "damaged");
  }

  @Test
  void whatIsNotSupportedIsNamed() throws IOException {
    refuses(file(CompressionCodec.LZO, VALUES), ErrorCode.NOT_IMPLEMENTED, "LZO");
    refuses(
        file(
            CompressionCodec.UNCOMPRESSED,
            VALUES,
            footer -> footer.getRow_groups().get(0).getColumns().get(0).setFile_path("other")),
        ErrorCode.NOT_IMPLEMENTED,
        "another file");
    Path file = file(CompressionCodec.UNCOMPRESSED, VALUES);
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] = 'E';
    refuses(Files.write(file, bytes), ErrorCode.NOT_IMPLEMENTED, "encrypted");
  }

  @Test
  void aChangedValueIsFoundByTheChecksum() throws IOException {
    Path file = file(CompressionCodec.UNCOMPRESSED, VALUES);
    byte[] bytes = Files.readAllBytes(file);
    int footer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(bytes.length - 8);
    bytes[bytes.length - 9 - footer] ^= 1;
    refuses(Files.write(file, bytes), ErrorCode.INCORRECT_DATA, "checksum");
  }

  @Test
  void aValueOutsideItsOwnTypeIsNotCut() throws IOException {
    refuses(annotated(ConvertedType.INT_8), ErrorCode.INCORRECT_DATA, "300");
  }

  @Test
  void aTimeOfDayKeepsItsUnitForATimeColumn() throws IOException {
    try (BufferAllocator allocator = new RootAllocator();
        ParquetReader reader = ParquetReader.open(annotated(ConvertedType.TIME_MILLIS), "x")) {
      reader.read(Map.of("x", new DataType.Time64Type(6)), false, 2, allocator);
      try (VectorSchemaRoot batch = reader.next().orElseThrow()) {
        assertThat(batch.getVector(0).getField().getMetadata()).containsValue("Time64(3)");
        assertThat(batch.getVector(0).getObject(1)).isEqualTo(300L);
      }
    }
  }

  /** The group g with the required field x, which is 7. The second group is NULL. */
  private Path optionalGroup() throws IOException {
    // The definition levels 1 and 0, and the number 7.
    byte[] page = {2, 0, 0, 0, 3, 1, 7, 0, 0, 0};
    return file(
        CompressionCodec.UNCOMPRESSED,
        page,
        footer -> {
          footer.setSchema(
              List.of(
                  footer.getSchema().get(0),
                  new SchemaElement("g")
                      .setNum_children(1)
                      .setRepetition_type(FieldRepetitionType.OPTIONAL),
                  footer.getSchema().get(1)));
          footer
              .getRow_groups()
              .get(0)
              .getColumns()
              .get(0)
              .getMeta_data()
              .setPath_in_schema(List.of("g", "x"));
        });
  }

  /** Regression: the field was 0 where its group was NULL. */
  @Test
  void aRequiredFieldOfAnOptionalGroupIsInferredAsNullable() throws IOException {
    try (RowGroups groups = RowGroups.open(ByteRanges.open(optionalGroup()), "x")) {
      Map.of("0", "Tuple(x Nullable(Int32))", "1", "Tuple(x Int32)")
          .forEach(
              (former, type) ->
                  assertThat(
                          groups
                              .withLogicalTypes(
                                  ZoneOffset.UTC,
                                  FormatSettings.DEFAULT.with(
                                      FormatSetting.FORMER_INFERENCE, former))
                              .columns()
                              .get("g")
                              .text())
                      .isEqualTo(type));
    }
  }

  /** Regression: a list of groups that was read as a map had the entry '0': '0' for NULL. */
  @Test
  void aConversionToAnotherKindOfTypeGetsTheNullsOfRequiredFields() throws IOException {
    List<Node> columns =
        FileSchema.of(
            List.of(
                new SchemaElement("root").setNum_children(1),
                new SchemaElement("a").setNum_children(1).setConverted_type(ConvertedType.LIST),
                new SchemaElement("list")
                    .setNum_children(1)
                    .setRepetition_type(FieldRepetitionType.REPEATED),
                new SchemaElement("element")
                    .setNum_children(2)
                    .setRepetition_type(FieldRepetitionType.OPTIONAL),
                new SchemaElement("k").setType(Type.INT32),
                new SchemaElement("v").setType(Type.INT32)));
    DataType map = new DataType.MapType(PlainType.STRING, PlainType.STRING);
    assertThat(LeafTypes.given(columns.get(0), map, true).text())
        .isEqualTo("Array(Tuple(k Nullable(Int32), v Nullable(Int32)))");
    assertThat(
            LeafTypes.given(columns.get(0), new DataType.ArrayType(PlainType.STRING), true).text())
        .as("the group itself carries the NULL")
        .isEqualTo("Array(Nullable(Tuple(k Int32, v Int32)))");
    DataType own = columns.get(0).type();
    DataType variant = new DataType.VariantType(List.of(PlainType.STRING, own));
    assertThat(LeafTypes.given(columns.get(0), variant, true))
        .as("a Variant takes only its own members")
        .isEqualTo(own);
  }

  @Test
  void aRequiredFieldOfANullGroupGetsTheDeclaredDefault() throws IOException {
    Path file = optionalGroup();
    for (boolean nullAsDefault : List.of(true, false)) {
      assertThat(fieldOfGroup(file, PlainType.INT32, nullAsDefault)).isEqualTo("[7, 0]");
      assertThat(fieldOfGroup(file, PlainType.INT64, nullAsDefault)).isEqualTo("[7, 0]");
      assertThat(fieldOfGroup(file, new DataType.NullableType(PlainType.INT32), nullAsDefault))
          .isEqualTo("[7, null]");
    }
    assertThat(fieldOfGroup(file, PlainType.STRING, true)).isEqualTo("[7, ]");
    assertThatThrownBy(() -> fieldOfGroup(file, PlainType.STRING, false))
        .isInstanceOf(RefusedValue.class)
        .hasMessageContaining("NULL");
  }

  /** The two values of g.x in a declared type. */
  private static String fieldOfGroup(Path file, DataType type, boolean nullAsDefault)
      throws IOException {
    DataType group = new DataType.TupleType(List.of(new DataType.Element(Optional.of("x"), type)));
    try (BufferAllocator allocator = new RootAllocator();
        ParquetReader reader = ParquetReader.open(file, "x")) {
      reader.read(Map.of("g", group), nullAsDefault, 2, allocator);
      try (VectorSchemaRoot batch = reader.next().orElseThrow();
          FieldVector converted =
              ExactConversion.convert(
                  batch.getVector(0),
                  ArrowMapping.typeOf(batch.getVector(0).getField()),
                  "g",
                  group,
                  false,
                  nullAsDefault,
                  Surroundings.system(),
                  allocator)) {
        FieldVector x = converted.getChildrenFromFields().get(0);
        return IntStream.range(0, 2)
            .mapToObj(x::getObject)
            .map(
                value ->
                    value instanceof byte[] bytes
                        ? new String(bytes, StandardCharsets.UTF_8)
                        : String.valueOf(value))
            .toList()
            .toString();
      }
    }
  }

  @Test
  void anInt96OfTheYear9999IsReadInMicroseconds() throws IOException {
    ByteBuffer values = ByteBuffer.allocate(24).order(ByteOrder.LITTLE_ENDIAN);
    values.putLong(0).putInt(2_440_588).putLong(7000).putInt(5_373_484);
    Path file =
        file(
            CompressionCodec.UNCOMPRESSED,
            values.array(),
            footer -> {
              footer.getSchema().get(1).setType(Type.INT96);
              footer.getRow_groups().get(0).getColumns().get(0).getMeta_data().setType(Type.INT96);
              footer
                  .setCreated_by("parquet-mr version 1.13.1")
                  .addToKey_value_metadata(new KeyValue("org.apache.spark.version"));
            });
    try (RowGroups groups = RowGroups.open(ByteRanges.open(file), "x")) {
      assertThat(
              groups
                  .withLogicalTypes(
                      ZoneOffset.UTC,
                      FormatSettings.DEFAULT.with(FormatSetting.FORMER_INFERENCE, "0"))
                  .columns()
                  .get("x")
                  .text())
          .isEqualTo("DateTime64(6)");
    }
    try (BufferAllocator allocator = new RootAllocator();
        ParquetReader reader = ParquetReader.open(file, "x")) {
      reader.read(
          Map.of("x", new DataType.DateTime64Type(6, Optional.empty())), false, 2, allocator);
      try (VectorSchemaRoot batch = reader.next().orElseThrow()) {
        assertThat(((TimeStampVector) batch.getVector(0)).get(1))
            .isEqualTo(253_402_214_400_000_007L);
      }
    }
  }
}
