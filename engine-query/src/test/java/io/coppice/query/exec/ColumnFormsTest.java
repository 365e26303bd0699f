package io.coppice.query.exec;

import static io.coppice.query.exec.SortingTest.engine;
import static io.coppice.query.exec.SortingTest.lines;
import static io.coppice.query.exec.SortingTest.table;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.Selection;
import io.coppice.fixtures.Sweep;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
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

  /** Takes a column of a batch. */
  private interface Check {
    void of(OutputColumn declared, BatchColumn column, BatchMemory memory);
  }

  /**
   * Checks each column as a vector, flat, compact, coded, in runs, sparse, constant and selected.
   */
  private static void forEachForm(Random random, Check check) throws IOException {
    try (Engine engine = engine(1, table(300));
        QueryResult result = new Session(engine).execute("SELECT * FROM t ORDER BY id")) {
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
  void keysHaveTheWordsOfTheirVectors() throws IOException {
    Random random = new Random(Seeds.seed());
    forEachForm(
        random,
        (declared, column, memory) -> {
          for (int i = 0; i < 4; i++) {
            compareWords(declared, column, new SortKey(0, i % 2 == 0, i < 2), memory, random);
          }
        });
  }

  private static void compareWords(
      OutputColumn declared, BatchColumn column, SortKey key, BatchMemory memory, Random random) {
    int rows = column.rows();
    RowKeys expected = new RowKeys(List.of(declared), List.of(key), List.of(column.vector()));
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
      int[] wanted = new int[rows];
      int[] found = new int[rows];
      assertThat(Arrays.copyOf(found, keys.atMost(bounds[i], from, rows, found)))
          .as(what)
          .isEqualTo(Arrays.copyOf(wanted, expected.atMost(bounds[i], from, rows, wanted)));
    }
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
  void everyFormatWritesTheBytesOfVectors() throws IOException {
    Random random = new Random(Seeds.seed());
    List<DataFormat> formats = Stream.of(DataFormat.values()).filter(DataFormat::output).toList();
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
        return new String(
            bytes(DataFormat.TSV, schema, memory, writer -> writer.write(batch)),
            StandardCharsets.ISO_8859_1);
      }
    } catch (EngineException e) {
      return e.code().toString();
    }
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
            "SELECT C, 0, count() FROM t GROUP BY C UNION ALL"
                + " SELECT defaultValueOfArgumentType(any(C)), id % 5 AS u, count() FROM t GROUP BY u");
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
