package io.coppice.query.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.parts.compress.ArrowCompression;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.DateMilliVector;
import org.apache.arrow.vector.DurationVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float2Vector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.LargeVarCharVector;
import org.apache.arrow.vector.TimeMilliVector;
import org.apache.arrow.vector.UuidVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.VectorUnloader;
import org.apache.arrow.vector.ViewVarCharVector;
import org.apache.arrow.vector.complex.FixedSizeListVector;
import org.apache.arrow.vector.complex.LargeListVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.compression.CompressionUtil.CodecType;
import org.apache.arrow.vector.dictionary.Dictionary;
import org.apache.arrow.vector.dictionary.DictionaryProvider.MapDictionaryProvider;
import org.apache.arrow.vector.ipc.ArrowFileWriter;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.ipc.WriteChannel;
import org.apache.arrow.vector.ipc.message.ArrowDictionaryBatch;
import org.apache.arrow.vector.ipc.message.ArrowFieldNode;
import org.apache.arrow.vector.ipc.message.ArrowRecordBatch;
import org.apache.arrow.vector.ipc.message.IpcOption;
import org.apache.arrow.vector.ipc.message.MessageSerializer;
import org.apache.arrow.vector.types.IntervalUnit;
import org.apache.arrow.vector.types.TimeUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.DictionaryEncoding;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Arrow data of other programs, through the Java API and as files. */
class ArrowInputTest {
  private static final ArrowType.Int INT = new ArrowType.Int(32, true);
  private static final DictionaryEncoding ENCODING = new DictionaryEncoding(7, false, INT);
  private static final String UUID_TEXT = "00112233-4455-6677-8899-aabbccddeeff";

  @TempDir Path directory;
  private final List<FieldVector> vectors = new ArrayList<>();
  private final MapDictionaryProvider dictionaries = new MapDictionaryProvider();
  private Engine engine;
  private Session session;
  private BufferAllocator allocator;
  private int count;

  @BeforeEach
  void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withDurability(Durability.FAST)
                .withMemoryBytes(64 << 20)
                .withBackgroundThreads(0));
    session = new Session(engine);
    allocator = engine.allocator();
  }

  @AfterEach
  void close() {
    vectors.forEach(FieldVector::close);
    assertThat(allocator.getAllocatedMemory()).isZero();
    engine.close();
  }

  private <V extends FieldVector> V owned(V vector) {
    vectors.add(vector);
    vector.allocateNew();
    return vector;
  }

  private String rows(String sql) throws IOException {
    return Texts.tsv(session, allocator, sql).strip().replace('\n', ' ');
  }

  private Table table(String type) {
    return engine.createTable(
        "CREATE TABLE t" + ++count + " (x " + type + ") ENGINE = MergeTree ORDER BY tuple()");
  }

  private Path path(String ending) {
    return directory.resolve(++count + ending);
  }

  private String loaded(String type, Path file) throws IOException {
    table(type);
    session.execute("INSERT INTO t" + count + " FROM INFILE '" + file + "'").close();
    return rows("SELECT x FROM t" + count);
  }

  private String inserted(String type, VectorSchemaRoot batch) throws IOException {
    try (TableInsert into = table(type).insert(InsertSettings.DEFAULT)) {
      into.add(batch, dictionaries);
      into.finish();
    }
    return rows("SELECT x FROM t" + count);
  }

  /** Checks a column through the API and through files with each compression. */
  private void reads(FieldVector vector, int rowCount, String type, String expected)
      throws IOException {
    vector.setValueCount(rowCount);
    VectorSchemaRoot batch = VectorSchemaRoot.of(vector);
    assertThat(inserted(type, batch)).isEqualTo(expected);
    for (CodecType codec : CodecType.values()) {
      Path file = path(".arrow");
      try (ArrowFileWriter writer =
          new ArrowFileWriter(
              batch,
              dictionaries,
              Channels.newChannel(Files.newOutputStream(file)),
              null,
              IpcOption.DEFAULT,
              ArrowCompression.INSTANCE,
              codec)) {
        writer.writeBatch();
      }
      assertThat(loaded(type, file)).isEqualTo(expected);
      assertThat(rows("SELECT count() FROM file('" + file + "')")).isEqualTo("" + rowCount);
    }
  }

  /** A value and its type, the type of the column, and what is stored or said. */
  private static final String CONVERSIONS =
      """
      300|Int32|UInt8|!300 is outside the range of UInt8, 0 to 255
      255|Int32|UInt8|255
      -1|Int64|UInt64|!-1 is outside the range of UInt64
      18446744073709551615|UInt64|Int64|!outside the range of Int64
      18446744073709551615|UInt64|Int128|18446744073709551615
      2|Int8|Bool|!outside the range of Bool
      1.5|Float64|Int32|!1.5 has more digits
      2|Float64|Int32|2
      nan|Float64|Int32|!NaN is outside
      1e300|Float64|Float32|!outside the range of Float32
      0.1|Float64|Float32|0.1
      16777217|Int32|Float32|!more digits than Float32
      0.29|Float64|Decimal(9, 2)|0.29
      '1.234'|Decimal(9, 3)|Decimal(9, 2)|!1.234 has more digits
      '1.230'|Decimal(9, 3)|Decimal(9, 2)|1.23
      1000|Int32|Decimal(5, 2)|!-999.99 to 999.99
      '1965-01-01'|Date32|Date|!1965-01-01 is outside the range of Date, 1970-01-01 to 2149-06-06
      '2200-01-01'|Date32|DateTime|!2200-01-01 is outside
      '2020-01-02'|Date32|DateTime('Asia/Tokyo')|2020-01-02 00:00:00
      '2020-01-02 03:04:05.678'|DateTime64(3, 'UTC')|DateTime('UTC')|!has more digits
      '2020-01-02 03:04:05'|DateTime64(6, 'UTC')|DateTime('UTC')|2020-01-02 03:04:05
      '2020-01-02 03:04:05'|DateTime64(3, 'UTC')|Date|!has a time of day
      '2020-01-02 00:00:00'|DateTime64(3, 'UTC')|Date|2020-01-02
      '2299-01-01 00:00:00'|DateTime64(3, 'UTC')|DateTime64(9)|!is outside
      3|Int8|Enum8('a' = 0, 'b' = 1)|!3 is not an element
      257|Int32|Enum8('a' = 0, 'b' = 1)|!257 is outside
      'abc'|String|FixedString(2)|!FixedString(2)
      '300'|Nullable(String)|Nullable(UInt8)|!300 is outside
      'x'|Nullable(String)|Nullable(Float64)|!Float64
      '1e300'|String|Float32|!outside the range of Float32
      '[300]'|String|Array(UInt8)|!300 is outside
      '[1.25, NULL]'|String|Array(Nullable(Decimal(9, 2)))|[1.25,NULL]
      '{1:(2,3.5)}'|String|Map(UInt8, Tuple(Int8, Float32))|{1:(2,3.5)}
      '2020-01-02 03:04:05'|String|Date|!has a time of day
      '2020-01-02 00:00:00'|String|Date|2020-01-02
      '2020-01-02 03:04:05.5'|String|DateTime('UTC')|!has digits of a second
      '2020-01-02 03:04:05.120'|String|DateTime64(2, 'UTC')|2020-01-02 03:04:05.12
      NULL|Nullable(String)|Nullable(Float32)|\\N
      NULL|Nullable(Int32)|Nullable(UInt8)|\\N
      [1, 2, 300]|Array(Int32)|Array(UInt8)|!300 is outside
      [[1], [], [2]]|Array(Array(Int32))|Array(Array(UInt8))|[[1],[],[2]]
      map('a', -1)|Map(String, Int32)|Map(String, UInt8)|!-1 is outside
      (1, 300)|Tuple(a Int32, b Int32)|Tuple(a Int32, b UInt8)|!300 is outside
      (1, 300)|Tuple(a Int32, b Int32)|Tuple(b Int32, a UInt8)|(300,1)
      """;

  /** From the file if there is one, else from the batch. */
  private String stored(String type, BatchStream batches, Path file) throws IOException {
    return Files.exists(file) ? loaded(type, file) : inserted(type, batches.batch());
  }

  @Test
  @Tag("extended")
  void aValueIsConvertedExactlyOrRefusedWithItsPlace() throws IOException {
    for (String line : CONVERSIONS.lines().toList()) {
      String[] c = line.split("\\|", -1);
      Table source = table(c[1]);
      String name = "t" + count;
      session.execute("INSERT INTO " + name + " SELECT " + c[0]).close();
      for (String ending : List.of("", ".arrow", ".parquet")) {
        Path file = path(ending);
        if (!ending.isEmpty()) {
          session.execute("SELECT x AS ` X` FROM " + name + " INTO OUTFILE '" + file + "'").close();
        }
        try (BatchStream batches = source.scan().open(allocator)) {
          assertThat(batches.next()).isTrue();
          if (c[3].startsWith("!")) {
            assertThatThrownBy(() -> stored(c[2], batches, file), "%s", line + ending)
                .isInstanceOf(EngineException.class)
                .hasMessageContaining("column x, row 1: ")
                .hasMessageContaining(c[3].substring(1));
          } else {
            assertThat(stored(c[2], batches, file)).as(line + ending).isEqualTo(c[3]);
          }
        }
      }
    }
  }

  @Test
  void aRefusalCountsRowsOverBatchesAndSqlStillWraps() throws IOException {
    IntVector vector = owned(new IntVector("x", allocator));
    vector.set(0, 1);
    vector.set(1, 2);
    vector.setValueCount(2);
    try (TableInsert into = table("UInt8").insert(InsertSettings.DEFAULT)) {
      into.add(VectorSchemaRoot.of(vector));
      vector.set(1, 300);
      assertThatThrownBy(() -> into.add(VectorSchemaRoot.of(vector)))
          .hasMessageContaining("column x, row 4: 300 is outside the range of UInt8, 0 to 255");
    }
    session.execute("INSERT INTO t" + count + " SELECT 300").close();
    assertThat(rows("SELECT x FROM t" + count)).isEqualTo("44");
  }

  @Test
  @Tag("extended")
  void largeAndViewStringsAreStrings() throws IOException {
    LargeVarCharVector large = owned(new LargeVarCharVector("x", allocator));
    large.setSafe(0, "a".getBytes(UTF_8));
    large.setSafe(2, "b".getBytes(UTF_8));
    reads(large, 3, "Nullable(String)", "a \\N b");
    ViewVarCharVector view = owned(new ViewVarCharVector("x", allocator));
    view.setSafe(0, "short".getBytes(UTF_8));
    view.setSafe(1, "longer_than_twelve_bytes".getBytes(UTF_8));
    reads(view, 2, "LowCardinality(String)", "short longer_than_twelve_bytes");
  }

  private static void fill(FieldVector vector, int... values) {
    for (int i = 0; i < values.length; i++) {
      ((IntVector) vector).setSafe(i, values[i]);
    }
    vector.setValueCount(values.length);
  }

  private FieldVector list(ArrowType type, FieldType item) {
    return owned(
        new Field("x", FieldType.nullable(type), List.of(new Field("item", item, null)))
            .createVector(allocator));
  }

  @Test
  void largeAndFixedSizeListsAreArrays() throws IOException {
    LargeListVector large =
        (LargeListVector) list(ArrowType.LargeList.INSTANCE, FieldType.nullable(INT));
    large.startNewValue(0);
    large.endValue(0, 1);
    large.startNewValue(1);
    large.endValue(1, 2);
    fill(large.getDataVector(), 1, 2, 3);
    reads(large, 2, "Array(Int32)", "[1] [2,3]");
    FixedSizeListVector fixed =
        (FixedSizeListVector) list(new ArrowType.FixedSizeList(2), FieldType.nullable(INT));
    fixed.setNotNull(0);
    fixed.setNotNull(1);
    fill(fixed.getDataVector(), 1, 2, 3, 4);
    reads(fixed, 2, "Array(UInt8)", "[1,2] [3,4]");
    fill(fixed.getDataVector(), 1, 2, 300, 4);
    assertThatThrownBy(() -> inserted("Array(UInt8)", VectorSchemaRoot.of(fixed)))
        .hasMessageContaining("column x, row 2: 300");
    fixed.getDataVector().setNull(1);
    assertThatThrownBy(() -> inserted("Array(Int32)", VectorSchemaRoot.of(fixed)))
        .hasMessageContaining("column x, row 1: the value is NULL");
  }

  @Test
  @Tag("extended")
  void halfFloatsDatesTimesAndDurationsKeepTheirValues() throws IOException {
    Float2Vector half = owned(new Float2Vector("x", allocator));
    half.setWithPossibleTruncate(0, 1.5f);
    reads(half, 1, "Float32", "1.5");
    DateMilliVector date = owned(new DateMilliVector("x", allocator));
    date.set(0, 86_400_000L);
    reads(date, 1, "Date", "1970-01-02");
    date.set(0, 1500);
    assertThat(inserted("DateTime64(3, 'UTC')", VectorSchemaRoot.of(date)))
        .isEqualTo("1970-01-01 00:00:01.500");
    assertThatThrownBy(() -> inserted("Date", VectorSchemaRoot.of(date)))
        .hasMessageContaining("Date64 with a time of day");
    TimeMilliVector time = owned(new TimeMilliVector("x", allocator));
    time.set(0, 61_500);
    reads(time, 1, "Time64(6)", "00:01:01.500000");
    DurationVector duration =
        owned(
            new DurationVector(
                "x", FieldType.nullable(new ArrowType.Duration(TimeUnit.MILLISECOND)), allocator));
    duration.set(0, 2000);
    reads(duration, 1, "Int64", "2000");
    reads(duration, 1, "Time", "00:00:02");
  }

  @Test
  void canonicalUuidsAreTakenAndOffered() throws IOException {
    UuidVector vector = owned(new UuidVector("x", allocator));
    vector.setSafe(0, UUID.fromString(UUID_TEXT));
    reads(vector, 1, "UUID", UUID_TEXT);
    Table table = engine.table("t" + count);
    for (boolean canonical : new boolean[] {false, true}) {
      try (BatchStream batches = table.scan().canonicalUuids(canonical).open(allocator)) {
        assertThat(batches.next()).isTrue();
        assertThat(HexFormat.of().formatHex((byte[]) batches.batch().getVector(0).getObject(0)))
            .isEqualTo(canonical ? UUID_TEXT.replace("-", "") : "7766554433221100ffeeddccbbaa9988");
        assertThat(inserted("UUID", batches.batch())).isEqualTo(UUID_TEXT);
      }
    }
    Table nested = table("Array(Nullable(UUID))");
    session.execute("INSERT INTO t" + count + " VALUES ([NULL, '" + UUID_TEXT + "'])").close();
    try (BatchStream batches = nested.scan().canonicalUuids(true).open(allocator)) {
      assertThat(batches.next()).isTrue();
      assertThat(inserted("Array(Nullable(UUID))", batches.batch()))
          .isEqualTo("[NULL,'" + UUID_TEXT + "']");
    }
  }

  private VarCharVector texts(String... values) {
    VarCharVector vector = owned(new VarCharVector("values", allocator));
    for (int i = 0; i < values.length; i++) {
      vector.setSafe(i, values[i].getBytes(UTF_8));
    }
    vector.setValueCount(values.length);
    return vector;
  }

  @Test
  @Tag("extended")
  void dictionariesAreDecodedAtAnyDepth() throws IOException {
    dictionaries.put(new Dictionary(texts("Oslo", "Lund"), ENCODING));
    FieldType indexes = new FieldType(true, INT, ENCODING);
    IntVector top = owned(new IntVector("x", indexes, allocator));
    fill(top, 1, 0);
    reads(top, 3, "Nullable(String)", "Lund Oslo \\N");
    ListVector list = (ListVector) list(ArrowType.List.INSTANCE, indexes);
    list.startNewValue(0);
    list.endValue(0, 3);
    fill(list.getDataVector(), 0, 1, 0);
    reads(list, 1, "Array(String)", "['Oslo','Lund','Oslo']");
    fill(top, 2);
    assertThatThrownBy(() -> inserted("String", VectorSchemaRoot.of(top)))
        .hasMessageContaining("index 2 into a dictionary of 2 values");
  }

  private static WriteChannel stream(Path file, Field... fields) throws IOException {
    WriteChannel out = new WriteChannel(Channels.newChannel(Files.newOutputStream(file)));
    MessageSerializer.serialize(out, new Schema(List.of(fields)));
    return out;
  }

  private void writeInts(WriteChannel out, int rowCount, int... values) throws IOException {
    try (ArrowBuf data = allocator.buffer(4L * values.length)) {
      for (int value : values) {
        data.writeInt(value);
      }
      try (ArrowRecordBatch batch =
          new ArrowRecordBatch(
              rowCount,
              List.of(new ArrowFieldNode(rowCount, 0)),
              List.of(allocator.getEmpty(), data))) {
        MessageSerializer.serialize(out, batch);
      }
    }
  }

  @Test
  void aDictionaryGrowsByDeltasAndIsReplaced() throws IOException {
    Path file = path(".arrow");
    try (WriteChannel out =
        stream(
            file, new Field("x", new FieldType(true, ArrowType.Utf8.INSTANCE, ENCODING), null))) {
      for (String value : List.of("a", "b", "c")) {
        boolean delta = value.equals("b");
        try (ArrowDictionaryBatch batch =
            new ArrowDictionaryBatch(
                ENCODING.getId(),
                new VectorUnloader(VectorSchemaRoot.of(texts(value))).getRecordBatch(),
                delta)) {
          MessageSerializer.serialize(out, batch);
        }
        writeInts(out, 2, delta ? 1 : 0, 0);
      }
    }
    assertThat(rows("SELECT x FROM file('" + file + "')")).isEqualTo("a a b a c c");
  }

  @Test
  void smallDecimalsAreDecimals() throws IOException {
    for (int bits : new int[] {32, 64}) {
      Path file = path(".arrow");
      try (WriteChannel out =
          stream(file, Field.notNullable("x", new ArrowType.Decimal(5, 2, bits)))) {
        writeInts(out, 1, -125, -1);
      }
      assertThat(rows("SELECT x, toTypeName(x) FROM file('" + file + "')"))
          .isEqualTo("-1.25\tDecimal(5, 2)");
    }
  }

  @Test
  @Tag("extended")
  void aDamagedFileIsReadOrRefusedAndLeavesNoMemory() throws IOException {
    damageEachByte(Seeds.seed());
  }

  /** With this seed, a list without an element type threw IndexOutOfBoundsException. */
  @Test
  @Tag("extended")
  void aListWithoutAnElementTypeIsRefused() throws IOException {
    damageEachByte(10_000);
  }

  private void damageEachByte(long seed) throws IOException {
    Random random = new Random(seed);
    dictionaries.put(new Dictionary(texts("Oslo", "Lund"), ENCODING));
    LargeListVector list =
        (LargeListVector) list(ArrowType.LargeList.INSTANCE, new FieldType(true, INT, ENCODING));
    list.startNewValue(0);
    list.endValue(0, 2);
    fill(list.getDataVector(), 0, 1);
    list.setValueCount(1);
    ViewVarCharVector view = owned(new ViewVarCharVector("y", allocator));
    view.setSafe(0, "longer_than_twelve_bytes".getBytes(UTF_8));
    view.setValueCount(1);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (ArrowStreamWriter writer =
        new ArrowStreamWriter(VectorSchemaRoot.of(list, view), dictionaries, out)) {
      writer.writeBatch();
    }
    Path file = path(".arrow");
    int refused = 0;
    for (int i = 0; i < out.size(); i++) {
      byte[] bytes = out.toByteArray();
      bytes[i] ^= (byte) (1 + random.nextInt(255));
      Files.write(file, bytes);
      try {
        rows("SELECT * FROM file('" + file + "')");
      } catch (EngineException e) {
        assertThat(e.code()).as("byte %d: %s", i, e).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
        refused++;
      }
    }
    assertThat(refused).isBetween(1, out.size() - 1);
  }

  @Test
  void whatCannotBeReadIsRefusedByName() throws IOException {
    Path file = path(".arrow");
    try (WriteChannel out = stream(file, Field.notNullable("other", INT))) {
      writeInts(out, 1, 1);
    }
    assertThatThrownBy(() -> loaded("Int32", file)).hasMessageContaining("'other'");
    stream(file, Field.nullable("x", new ArrowType.Interval(IntervalUnit.DAY_TIME))).close();
    assertThatThrownBy(() -> loaded("Int64", file))
        .hasMessageContaining("Interval(DAY_TIME), which is not supported");
    // A message that holds a schema with nothing but its endianness.
    Files.write(
        file,
        HexFormat.of()
            .parseHex(
                "ffffffff30000000"
                    + "100000000a000c000400060008000000"
                    + "0c00000004000100"
                    + "0c000000"
                    + "0600080004000000"
                    + "080000000100000000000000"));
    assertThatThrownBy(() -> loaded("Int32", file)).hasMessageContaining("big-endian");
  }
}
