package io.coppice.query.function;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.InputTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.Dictionary;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.ipc.ArrowStreamReader;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.DictionaryEncoding;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tables of a program's objects. */
class JavaTablesTest {

  @TempDir Path directory;
  private JavaWorld db;

  @BeforeEach
  void open() {
    db = new JavaWorld(directory.resolve("data"));
  }

  @AfterEach
  void close() {
    db.close();
  }

  record Person(
      long id, String firstName, LocalDate born, List<String> tags, Map<String, Double> scores) {}

  record Careful(int id, int secret) {
    @Override
    public int secret() {
      throw new IllegalStateException("not to be read");
    }
  }

  @Test
  void recordsAreReadAnewByEachQuery() throws IOException {
    List<Person> people = new ArrayList<>();
    db.session.input("people", InputTable.ofRecords(Person.class, people));
    db.answers("SELECT count() FROM people", "0");
    people.add(new Person(1, "Ann", LocalDate.of(1950, 1, 2), List.of("a"), Map.of("x", 0.5)));
    people.add(new Person(2, null, null, List.of(), Map.of()));
    db.answers("SELECT count() FROM people", "2");
    db.answers("SELECT * FROM people", "1\tAnn\t1950-01-02\t['a']\t{'x':0.5}\n2\t\\N\t\\N\t[]\t{}");
    db.answers(
        "SELECT toTypeName(tuple(*)) FROM people LIMIT 1",
        "Tuple(Int64, Nullable(String), Nullable(Date32), Array(String), Map(String, Float64))");
    db.answers(
        "SELECT a.firstName FROM people a JOIN people b ON a.id + 1 = b.id WHERE b.tags.size0 = 0"
            + " AND a.id IN (SELECT id FROM people)",
        "Ann");
    db.run("CREATE TABLE t ORDER BY id AS SELECT * FROM people");
    db.answers(
        "SELECT count() FROM cluster(twice, default, t) WHERE id GLOBAL IN (SELECT id FROM people)",
        "4");
    assertThat(db.tsv("DESCRIBE people")).contains("firstName\tNullable(String)");
    db.session.removeInput("people");
    db.refuses(ErrorCode.UNKNOWN_TABLE, "SELECT count() FROM people");
  }

  @Test
  void itHidesAStoredTableOfItsNameFromQueriesButNotFromViews() throws IOException {
    db.run(
        "CREATE TABLE ids (id Int64) ORDER BY id",
        "INSERT INTO ids VALUES (1)",
        "CREATE VIEW v AS SELECT * FROM ids");
    db.answers("SELECT sum(id) FROM ids", "1");
    db.session.input(
        "ids", InputTable.ofRows("id Int64", List.of(20L, 30L), (id, row) -> row.add(id)));
    db.answers("SELECT sum(id) FROM ids", "50");
    db.answers(
        "SELECT 20 IN ids, (SELECT sum(id) FROM default.ids), (SELECT sum(id) FROM v)", "1\t1\t1");
    db.run("INSERT INTO default.ids SELECT * FROM ids");
    db.answers("SELECT sum(id) FROM default.ids", "51");
  }

  @Test
  void onlyTheComponentsThatAQueryUsesAreRead() throws IOException {
    db.session.input(
        "c",
        InputTable.ofRecords(Careful.class, "secret Int8, ID UInt8", List.of(new Careful(7, 0))));
    db.answers("SELECT ID FROM c WHERE ID > 0", "7");
    assertThat(db.refuses(ErrorCode.UDF_EXECUTION_FAILED, "SELECT secret FROM c"))
        .hasMessageContainingAll("row 1", "not to be read");
  }

  @Test
  void anEndlessIterableIsReadOnlyAsFarAsNeeded() throws IOException {
    Iterable<Long> endless = () -> Stream.iterate(0L, n -> n + 1).iterator();
    db.session.input("n", InputTable.ofRows("n UInt16", endless, (n, row) -> row.add(n)));
    db.answers("SELECT n FROM n LIMIT 10000, 1", "10000");
    db.refuses(ErrorCode.TOO_MANY_ROWS, "SELECT max(n) FROM n SETTINGS max_rows_to_read = 20000");
    db.run("CREATE TABLE t (n UInt16) ORDER BY n");
    assertThat(db.refuses(ErrorCode.UDF_EXECUTION_FAILED, "INSERT INTO t SELECT * FROM n"))
        .hasMessageContainingAll("row 65537", "outside the range of UInt16");
    db.answers("SELECT count() FROM t", "0");
  }

  @Test
  void anArrowBatchIsReadOftenAndAReaderOnce() throws IOException {
    try (BufferAllocator own = new RootAllocator();
        IntVector codes =
            new IntVector(
                "city",
                new FieldType(
                    true, new ArrowType.Int(32, true), new DictionaryEncoding(1, false, null)),
                own);
        VarCharVector cities = new VarCharVector("cities", own)) {
      cities.setSafe(0, "Oslo".getBytes(UTF_8));
      cities.setSafe(1, "Rome".getBytes(UTF_8));
      cities.setValueCount(2);
      db.session.input("cities", InputTable.ofArrow(VectorSchemaRoot.of(cities)));
      db.answers("SELECT count(), max(a.cities) FROM cities a, cities b", "4\tRome");

      codes.setSafe(0, 1);
      codes.setValueCount(2);
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DictionaryProvider dictionaries =
          new DictionaryProvider.MapDictionaryProvider(
              new Dictionary(cities, codes.getField().getDictionary()));
      try (ArrowStreamWriter writer =
          new ArrowStreamWriter(VectorSchemaRoot.of(codes), dictionaries, bytes)) {
        writer.writeBatch();
        writer.writeBatch();
      }
      try (ArrowReader reader =
          new ArrowStreamReader(new ByteArrayInputStream(bytes.toByteArray()), own)) {
        db.session.input("stream", InputTable.ofArrow(reader));
        db.run("DESCRIBE stream", "EXPLAIN SELECT * FROM stream");
        db.answers("SELECT * FROM stream", "Rome\n\\N\nRome\n\\N");
        db.refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM stream");
      }
    }
  }
}
