package io.coppice.query.exec;

import static io.coppice.query.exec.SortingTest.engine;
import static io.coppice.query.exec.SortingTest.lines;
import static io.coppice.query.exec.SortingTest.table;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.expression.keys.GroupHashes;
import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.keys.RowEquality;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.Selection;
import io.coppice.fixtures.Sweep;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.column.RowBytes;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Operators give the same rows for every form in which a column comes. */
class ColumnFormsTest {
  private static final List<String> NAMES =
      SortingTest.COLUMNS.stream().map(column -> column.replaceAll(".* AS ", "")).toList();

  /** The columns of the table, and one of each kind of type that it lacks. */
  private static final String ALL_TYPES =
      """
      SELECT *, toInt16(i64), toInt32(i64), toUInt8(u16), toFloat32(f64), toBFloat16(f64), toDate32(i8),
        toDateTime64(i8, 3), toTime64(i8, 3), toIPv4(u32), toIPv6(toIPv4(u32 % 9)), toIntervalDay(i8),
        toDecimal32(i8, 2), toDecimal128(i8, 30), toDecimal256(i8, 70), toUInt128(i8), toUInt256(i8),
        toInt256(i128) * i128 * i128, toFixedString(toString(u16), 8), toFixedString(toString(b), 5),
        nullIf(i8 % 9, 3), nullIf(toString(u16 % 9), '3'), nullIf(dec, 0), nullIf(uuid, uuid), NULL, [], [NULL],
        [lc, s], [[i8 % 2], []], map(lc IS NULL, a), (nf32, (i128, [nu256])), (toFloat64(i8 % 2), 1.)::Point,
        if(b, lc::Dynamic, a::Dynamic), toString(u16 % 5)::Variant(String, UInt8),
        concat('{"a":', toString(u16 % 5), '}')::JSON, initializeAggregation('sumState', u16 % 5)
      FROM t ORDER BY id\
      """;

  /** Takes a column of a batch. */
  private interface Check {
    void of(OutputColumn declared, BatchColumn column, BatchMemory memory);
  }

  /**
   * Checks each column as a vector, flat, compact, coded, in runs, sparse, constant and selected.
   */
  private static void forEachForm(Random random, Check check) throws IOException {
    forEachForm(random, "SELECT * FROM t ORDER BY id", check);
  }

  private static void forEachForm(Random random, String query, Check check) throws IOException {
    try (Engine engine = engine(1, table(300));
        QueryResult result = new Session(engine).execute(query)) {
      assertThat(result.next()).isTrue();
      int rows = result.batch().getRowCount();
      List<OutputColumn> columns = BorrowedRows.columns(result.batch().getSchema());
      for (int i = 0; i < columns.size(); i++) {
        DataType type = columns.get(i).type();
        FieldVector vector = result.batch().getVector(i);
        Values flat = ArrowValues.readNarrow(vector, type, rows);
        int[] few = random.ints(40, 0, rows).toArray();
        RowCodes codes = RowCodes.of(random.ints(rows, 0, few.length).toArray(), rows);
        RowCodes runs = RowCodes.ofRuns(new int[] {7, 7, rows / 2, rows});
        RowCodes sparse =
            RowCodes.ofSparse(random.ints(0, rows).distinct().limit(39).sorted().toArray(), rows);
        try (BatchMemory memory = new BatchMemory(engine.allocator())) {
          for (BatchColumn form :
              List.of(
                  BatchColumn.of(vector, rows, memory),
                  BatchColumn.of(flat, type, rows, memory),
                  new Compactor().of(flat).open(type, memory),
                  BatchColumn.of(new CodedValues(flat.pick(few, few.length), codes), type, memory),
                  BatchColumn.of(new CodedValues(flat, codes), type, memory),
                  BatchColumn.of(new CodedValues(flat.pick(few, 4), runs), type, memory),
                  BatchColumn.of(new CodedValues(flat.pick(few, 40), sparse), type, memory),
                  BatchColumn.of(flat.constantAt(few[0]), type, rows, memory))) {
            int[] some = random.ints(rows / 3, 0, rows).sorted().toArray();
            check.of(columns.get(i), form.pick(Selection.ascending(some, some.length)), memory);
            check.of(columns.get(i), form, memory);
          }
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void keysHaveTheWordsOfFlatRows() throws IOException {
    Random random = new Random(Seeds.seed());
    forEachForm(
        random,
        (declared, column, memory) -> {
          for (int i = 0; i < 4; i++) {
            compareWords(declared, column, new SortKey(0, i % 2 == 0, i < 2), memory, random);
          }
        });
  }

  @Test
  @Tag("extended")
  void groupsAreThoseOfTheBytesOfVectors() throws IOException {
    Random random = new Random(Seeds.seed());
    forEachForm(
        random,
        ALL_TYPES,
        (declared, column, memory) -> {
          long[] others = random.longs(column.rows(), -1, 2).toArray();
          BatchColumn other =
              BatchColumn.of(new Values.Longs(others), PlainType.INT64, others.length, memory);
          compareGroups(List.of(declared), List.of(column), memory);
          compareGroups(
              List.of(new OutputColumn("other", PlainType.INT64), declared),
              List.of(other, column),
              memory);
        });
  }

  /** The keys come in their form and then as vectors, twice with a clearing between. */
  private static void compareGroups(
      List<OutputColumn> declared, List<BatchColumn> keys, BatchMemory memory) {
    int rows = keys.get(0).rows();
    List<DataType> types = Batches.types(declared);
    List<BatchColumn> plain =
        IntStream.range(0, keys.size())
            .mapToObj(i -> plain(declared.get(i), keys.get(i), memory))
            .toList();
    List<ByteBuffer> all = rowBytes(plain);
    List<ByteBuffer> distinct = all.stream().distinct().toList();
    int[] expected = all.stream().mapToInt(distinct::indexOf).toArray();
    GroupKeys groups = new GroupKeys(types);
    GroupTable table = new GroupTable(types);
    for (int round = 0; round < 2; round++) {
      for (List<BatchColumn> form : List.of(keys, plain)) {
        assertThat(Arrays.copyOf(groups.of(form, rows, memory), rows))
            .as("%s", declared)
            .isEqualTo(expected);
        assertThat(Arrays.copyOf(table.of(form, rows), rows))
            .as("%s", declared)
            .isEqualTo(expected);
        assertThat(rowBytes(groups.keys().open(memory))).as("%s", declared).isEqualTo(distinct);
      }
      groups.clear();
      table.clear();
    }
    int[] found = new int[rows];
    int[] wanted = new int[rows];
    new GroupHashes(types).partitions(keys, rows, 30, found);
    new GroupHashes(types).partitions(plain, rows, 30, wanted);
    assertThat(found).as("%s", declared).isEqualTo(wanted);
  }

  private static List<ByteBuffer> rowBytes(List<BatchColumn> columns) {
    RowBytes bytes = new RowBytes();
    List<ByteBuffer> rows = new ArrayList<>();
    for (int row = 0; row < columns.get(0).rows(); row++) {
      bytes.clear();
      bytes.put(BatchColumn.vectors(columns), row);
      rows.add(ByteBuffer.wrap(bytes.toByteArray()));
    }
    return rows;
  }

  private static void compareWords(
      OutputColumn declared, BatchColumn column, SortKey key, BatchMemory memory, Random random) {
    int rows = column.rows();
    RowKeys expected =
        new RowKeys(List.of(declared), List.of(key), List.of(plain(declared, column, memory)));
    KeyWords keys = new KeyWords(List.of(declared), List.of(key));
    keys.moveTo(List.of(column), memory);
    String what = declared + " " + key;
    assertThat(keys.hasFirstWord()).as(what).isEqualTo(expected.get(0).hasWords(0));
    int[] open = Offsets.first(rows);
    for (int next = 0; open.length > 0 && expected.get(0).hasWords(next); next++) {
      int level = next;
      long[] words = new long[open.length];
      keys.words(0, level, open, open.length, words);
      assertThat(words)
          .as(what)
          .isEqualTo(
              IntStream.of(open).mapToLong(row -> expected.get(0).word(level, row)).toArray());
      open =
          IntStream.of(open)
              .filter(row -> !expected.get(0).isLast(level, expected.get(0).word(level, row)))
              .toArray();
    }
    long[] bounds = random.ints(6, 0, rows).mapToLong(expected::firstWord).sorted().toArray();
    for (int i = bounds.length - 1; i >= 0; i--) {
      int from = random.nextInt(2) * random.nextInt(rows);
      long bound = bounds[i];
      int[] found = new int[rows];
      assertThat(Arrays.copyOf(found, keys.atMost(bound, from, rows, found)))
          .as(what)
          .isEqualTo(
              IntStream.range(from, rows)
                  .filter(row -> expected.firstWord(row) <= bound)
                  .toArray());
    }
  }

  /** The order of Arrow vectors is that of parts, and has code of its own. */
  @Test
  void rowsAreSortedAsTheirVectorsCompare() throws IOException {
    Random random = new Random(Seeds.seed());
    forEachForm(
        random,
        (declared, column, memory) -> {
          SortKey key = new SortKey(0, random.nextBoolean(), random.nextBoolean());
          FieldVector vector = plain(declared, column, memory).vector();
          TypeOperators operators = TypeOperators.of(declared.type());
          int missing = key.nullsFirst() == key.descending() ? 1 : -1;
          Comparator<Integer> order =
              (a, b) -> operators.compare(vector, a, vector, b, missing, missing);
          RowKeys keys = new RowKeys(List.of(declared), List.of(key), List.of(column));
          assertThat(keys.permutation(column.rows()))
              .as("%s %s", declared, key)
              .isEqualTo(
                  IntStream.range(0, column.rows())
                      .boxed()
                      .sorted(key.descending() ? order.reversed() : order)
                      .mapToInt(row -> row)
                      .toArray());
          boolean[] changes = new boolean[column.rows()];
          keys.markChanges(changes);
          for (int row = 1; row < changes.length; row++) {
            assertThat(changes[row])
                .as("%s, row %d", declared, row)
                .isEqualTo(order.compare(row - 1, row) != 0);
          }
        });
  }

  /** Each form is held in pieces behind the one before it, so that dictionaries and widths mix. */
  @Test
  @Tag("extended")
  void heldRowsKeepTheirValuesAndHashes() throws IOException {
    Random random = new Random(Seeds.seed());
    Map<OutputColumn, Block> earlier = new HashMap<>();
    forEachForm(
        random,
        (declared, column, memory) -> {
          List<OutputColumn> columns = List.of(declared);
          List<String> expected = new ArrayList<>();
          List<String> all = texts(declared, plain(declared, column, memory), memory);
          try (RowBuffer buffer = new RowBuffer(columns, memory.allocator())) {
            Block before = earlier.get(declared);
            if (before != null && random.nextBoolean()) {
              int count = Math.min(before.rows(), 1 + random.nextInt(400));
              buffer.append(before, 0, count);
              expected.addAll(texts(declared, before.open(0, count, memory).get(0), memory));
            }
            for (int pieces = random.nextInt(3) == 0 ? 70 : 3; pieces > 0; pieces--) {
              int from = random.nextInt(2) * random.nextInt(all.size());
              int to = pieces > 3 ? from + 1 : all.size();
              buffer.append(List.of(column), from, to);
              expected.addAll(all.subList(from, to));
            }
            try (Block held = buffer.take()) {
              earlier.put(declared, held);
              assertHolds(declared, held, expected, memory);
              int[] some = random.ints(1 + random.nextInt(held.rows()), 0, held.rows()).toArray();
              assertHolds(
                  declared,
                  held.take(some, 0, some.length),
                  IntStream.of(some).mapToObj(expected::get).toList(),
                  memory);
            }
          }
        });
  }

  private static void assertHolds(
      OutputColumn declared, Block block, List<String> expected, BatchMemory memory) {
    BatchColumn column = block.open(0, memory);
    assertThat(texts(declared, column, memory)).as(declared.toString()).isEqualTo(expected);
    int rows = Math.min(block.rows(), RowHashes.BLOCK);
    IndexedValues held = column.indexedValues(declared.type());
    Values flat = Values.of(plain(declared, column, memory).vector(), declared.type());
    assertThat(new RowHashes().of(List.of(held), 0, rows))
        .as(declared.toString())
        .isEqualTo(new RowHashes().of(List.of(new IndexedValues(flat, null)), 0, rows));
    for (int row = 0; row < rows; row++) {
      assertThat(RowEquality.equal(held.values(), held.place(row), flat, row))
          .as(declared.toString())
          .isTrue();
    }
  }

  private static List<String> texts(OutputColumn declared, BatchColumn column, BatchMemory memory) {
    Schema schema = Batches.schema(List.of(declared));
    ColumnBatch batch =
        new ColumnBatch(schema, List.of(column), column.rows(), new DictionaryResults());
    byte[] text = bytes(DataFormat.TSV, schema, memory, writer -> writer.writeColumns(batch));
    return Arrays.asList(new String(text, StandardCharsets.ISO_8859_1).split("\n", -1))
        .subList(0, column.rows());
  }

  /** A copy of a column as a plain vector. The column itself gets no other form by it. */
  private static BatchColumn plain(OutputColumn declared, BatchColumn column, BatchMemory memory) {
    FieldVector vector =
        memory.own(ArrowMapping.field("c", declared.type()).createVector(memory.allocator()));
    Selection all = Selection.ascending(Offsets.first(column.rows()), column.rows());
    Values values = column.pick(all).values(declared.type());
    ResultVectors.write(values, declared.type(), vector, column.rows());
    return BatchColumn.of(vector, column.rows(), memory);
  }

  @Test
  @Tag("extended")
  void everyFormatWritesTheBytesOfVectors() throws IOException {
    Random random = new Random(Seeds.seed());
    List<DataFormat> formats =
        Stream.of(DataFormat.values())
            .filter(format -> format.output() && format != DataFormat.RAW_BLOB)
            .toList();
    Set<DataFormat> written = new HashSet<>();
    forEachForm(
        random,
        (declared, column, memory) -> {
          Schema schema = Batches.schema(List.of(declared));
          ColumnBatch batch =
              new ColumnBatch(schema, List.of(column), column.rows(), new DictionaryResults());
          VectorSchemaRoot expected =
              Batches.of(schema, List.of(plain(declared, column, memory).vector()), column.rows());
          for (DataFormat format :
              List.of(
                  DataFormat.NATIVE,
                  formats.get(written.size() % formats.size()),
                  formats.get(random.nextInt(formats.size())))) {
            assertThat(bytes(format, schema, memory, writer -> writer.writeColumns(batch)))
                .as("%s as %s", declared, format)
                .isEqualTo(bytes(format, schema, memory, writer -> writer.write(expected)));
          }
          written.add(formats.get(written.size() % formats.size()));
        });
    assertThat(written).containsAll(formats);
  }

  private interface Writing {
    void to(BatchWriter writer) throws IOException;
  }

  private static byte[] bytes(DataFormat format, Schema schema, BatchMemory memory, Writing rows) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BatchWriter writer =
        BatchWriter.open(format, out, schema, ZoneOffset.UTC, memory.allocator())) {
      rows.to(writer);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /** Each column takes another share of the calls. */
  @Tag("sweep")
  @Test
  @Tag("extended")
  void everyAggregateFunctionGivesTheResultsOfVectors() throws IOException {
    Random random = new Random(Seeds.seed());
    List<String> names = new ArrayList<>();
    for (String name : AggregateFunctions.served()) {
      Stream.of("", "State", "Distinct", "Array", "ForEach").forEach(end -> names.add(name + end));
    }
    int[] compared = new int[1];
    forEachForm(
        random,
        (declared, column, memory) -> {
          BatchColumn plain = plain(declared, column, memory);
          int[] groups = random.ints(column.rows(), -1, 3).toArray();
          for (int i = 0; i < Sweep.size(40, 300); i++) {
            String name = names.get(random.nextInt(names.size()));
            int count = 1 + random.nextInt(3) / 2;
            Optional<AggregateFunctions.Resolved> function =
                resolved(name, Collections.nCopies(count, declared.type()));
            if (function.isPresent()) {
              compared[0]++;
              assertThat(
                      results(function.get(), Collections.nCopies(count, column), groups, memory))
                  .as("%s of %d times %s", name, count, declared)
                  .isEqualTo(
                      results(function.get(), Collections.nCopies(count, plain), groups, memory));
            }
          }
        });
    assertThat(compared[0]).isGreaterThan(1000);
  }

  private static Optional<AggregateFunctions.Resolved> resolved(String name, List<DataType> types) {
    try {
      return Optional.of(AggregateFunctions.withParameters(name, List.of(), types));
    } catch (EngineException notForTheseTypes) {
      return Optional.empty();
    }
  }

  /** The results as text, or the code of the error. */
  private static String results(
      AggregateFunctions.Resolved function,
      List<BatchColumn> arguments,
      int[] groups,
      BatchMemory memory) {
    try (Aggregator states = function.create(memory.allocator())) {
      states.addColumns(arguments, groups, groups.length, 3);
      Schema schema = Batches.schema(List.of(new OutputColumn("result", function.type())));
      try (FieldVector results = states.finish("result", 3, memory.allocator())) {
        VectorSchemaRoot batch = Batches.of(schema, List.of(results), 3);
        byte[] text = bytes(DataFormat.TSV, schema, memory, writer -> writer.write(batch));
        return withPositiveNaNs(new String(text, StandardCharsets.ISO_8859_1));
      }
    } catch (EngineException e) {
      return e.code().toString();
    }
  }

  /**
   * Clears the sign of each NaN in the escaped bytes of states. Java leaves the sign of a sum of
   * two NaNs open, and it changes when a loop is compiled.
   */
  private static String withPositiveNaNs(String text) {
    return text.replaceAll("((?:\\\\0){6}\\xF8|(?:\\\\0){2}\\xC0)\\xFF", "$1\177");
  }

  @Test
  void sizesAreThoseOfVectors() throws IOException {
    forEachForm(
        new Random(Seeds.seed()),
        (declared, column, memory) ->
            assertThat(BatchColumn.vectorBytes(List.of(column)))
                .as(declared.toString())
                .isEqualTo(column.vector().getBufferSize()));
  }

  @Test
  @Tag("extended")
  void arrayJoinsAndGroupingSetsGiveTheRowsOfUnions() throws IOException {
    try (Engine engine = engine(2, table(150))) {
      for (String name : NAMES) {
        String counts = "SELECT toString(x) AS k, lc, count() FROM ";
        String present = "SELECT C AS x, lc FROM t WHERE id % 3 > 0 AND i8 > -100";
        String absent =
            "SELECT defaultValueOfArgumentType(C), lc FROM t WHERE id % 3 = 0 AND i8 > -100";
        assertSameRows(
            engine,
            name,
            counts
                + "t LEFT ARRAY JOIN arrayFilter(y -> id % 3 > 0, [C, C]) AS x WHERE i8 > -100"
                + " GROUP BY k, lc",
            counts
                + "("
                + String.join(" UNION ALL ", present, present, absent)
                + ") GROUP BY k, lc");
        assertSameRows(
            engine,
            name,
            "SELECT C, u, count() FROM t GROUP BY GROUPING SETS ((C), (id % 5 AS u))",
            "SELECT C, 0, count() FROM t GROUP BY C UNION ALL SELECT"
                + " defaultValueOfArgumentType(any(C)), id % 5 AS u, count() FROM t GROUP BY u");
      }
      assertSameRows(
          engine,
          "s",
          "SELECT id, x, y FROM t LEFT ARRAY JOIN a AS x, arrayEnumerate(a) AS y WHERE id < 99"
              + " SETTINGS max_block_size = 3",
          "SELECT id, a[y], if(empty(a), 0, y) FROM t, (SELECT arrayJoin([1, 2]) AS y) AS n"
              + " WHERE id < 99 AND y <= greatest(1, length(a))");
      assertSameRows(
          engine,
          "s",
          "SELECT x, y, C, count() FROM t ARRAY JOIN a AS x, arrayEnumerate(a) AS y GROUP BY ALL",
          "SELECT a[y], y, C, count() FROM t, (SELECT arrayJoin([1, 2]) AS y) AS n"
              + " WHERE y <= length(a) GROUP BY ALL");
    }
  }

  /** The first query runs three times, so that it also reads the cache. C stands for a column. */
  private static void assertSameRows(Engine engine, String column, String query, String other)
      throws IOException {
    List<String> expected =
        lines(engine, other.replaceAll("\\bC\\b", column)).stream().sorted().toList();
    String sql = query.replaceAll("\\bC\\b", column);
    assertThat(expected).isNotEmpty();
    for (int round = 0; round < 3; round++) {
      assertThat(lines(engine, sql).stream().sorted().toList()).as(sql).isEqualTo(expected);
    }
  }
}
