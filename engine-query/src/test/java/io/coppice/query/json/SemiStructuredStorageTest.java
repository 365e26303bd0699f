package io.coppice.query.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Variant, Dynamic and JSON in parts, in copies of tables, and in Native. */
class SemiStructuredStorageTest {
  private static final String ALL = "SELECT * FROM t ORDER BY id";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(1));
  @TempDir Path directory;
  private TestReplica db;

  @BeforeEach
  void open() throws IOException {
    db = replica("a");
  }

  private TestReplica replica(String name) throws IOException {
    TestReplica replica =
        new TestReplica(
            name, EngineConfig.at(directory.resolve(name)), keeper.connect(), transport);
    replica.run("SET mutations_sync = 2, alter_sync = 2");
    return replica;
  }

  @AfterEach
  void close() {
    db.close();
  }

  private void create(String column, String settings) throws IOException {
    db.run(
        "CREATE OR REPLACE TABLE t (id UInt32, %s) ENGINE = MergeTree ORDER BY id SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1, %s"
            .formatted(column, settings));
  }

  @Test
  @Tag("extended")
  void subcolumnsOfPartsAreThoseOfWholeValuesAndMergesChangeNeither() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(2, 100); seed++) {
      SemiStructuredScript script = new SemiStructuredScript(seed);
      db.run("DROP TABLE IF EXISTS t", script.create(), script.insert(), script.insert());
      db.run(script.changes().toArray(String[]::new));
      List<String> before = new ArrayList<>();
      for (String query : script.queries()) {
        before.add(db.tsv(query.replace("FROM t", "FROM (SELECT * FROM t LIMIT 1000000)")));
        assertThat(db.tsv(query))
            .as("seed %d: %s", seed, query)
            .isEqualTo(before.get(before.size() - 1));
      }
      db.run("OPTIMIZE TABLE t FINAL");
      for (int i = 0; i < before.size(); i++) {
        String query = script.queries().get(i);
        assertThat(db.tsv(query)).as("seed %d, merged: %s", seed, query).isEqualTo(before.get(i));
      }
      assertThat(db.tsv("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
          .isEqualTo("1");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000_000})
  void anInsertGivesStreamsToTheFirstAndAMergeToTheCommonest(int wideFrom) throws IOException {
    create(
        "j JSON(max_dynamic_paths = 1), d Dynamic(max_types = 1)",
        "min_bytes_for_wide_part = " + wideFrom);
    db.run(
        "INSERT INTO t VALUES (3, '{\"rare\":1}', 'x'), (1, '{\"usual\":1}', 1), (2, '{\"usual\":\"a\"}', 2)");
    assertThat(db.tsv(SemiStructuredScript.layout()))
        .isEqualTo(
            "1\t[]\t{'usual':'Int64'}\ttrue\n2\t[]\t{'usual':'String'}\ttrue\n3\t['rare']\t{}\tfalse");
    db.run("OPTIMIZE TABLE t FINAL");
    assertThat(db.tsv(SemiStructuredScript.layout()))
        .isEqualTo(
            "1\t['usual']\t{}\tfalse\n2\t['usual']\t{}\tfalse\n3\t[]\t{'rare':'Int64'}\ttrue");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "SELECT sum(j.small.:Int64) FROM t",
        "SELECT sum(id) FROM t WHERE j.small = 1",
        "SELECT j.small FROM t ORDER BY id DESC LIMIT 1",
        "SELECT j.small FROM t ORDER BY j.small::Int64 LIMIT 1",
        "SELECT j.^o, j.list[].n FROM t",
        "SELECT sum(n) FROM t ARRAY JOIN j.list[].n.:Int64 AS n",
        "SELECT sum(j.small::Int64) OVER () FROM t",
        "SELECT t.j.small FROM t LEFT JOIN numbers(3) AS x ON t.j.o.n::UInt64 = x.number",
        "SELECT j.small::Int64 AS s, count() FROM t GROUP BY ROLLUP (s)"
      })
  void aQueryOfAPathOpensNoFileOfAnother(String query) throws IOException {
    create("j JSON", "min_bytes_for_wide_part = 0");
    db.run(
        "INSERT INTO t VALUES (1, '{\"small\":1,\"other\":2,\"o\":{\"n\":1},\"list\":[{\"n\":1,\"other\":2}]}')");
    String expected = db.tsv(query);
    List<Path> others = new ArrayList<>();
    try (Stream<Path> files =
        Files.list(Path.of(db.tsv("SELECT path FROM system.parts WHERE active")))) {
      files.filter(file -> file.getFileName().toString().contains(".other.")).forEach(others::add);
    }
    assertThat(others).hasSizeGreaterThan(10);
    for (Path file : others) {
      Files.delete(file);
    }
    assertThat(db.tsv(query)).isEqualTo(expected);
  }

  @Test
  @Tag("extended")
  void aPartHasABoundedNumberOfStreamsHoweverManyPathsItHas() throws IOException {
    create(
        "j JSON(max_dynamic_paths = 4)",
        "min_bytes_for_wide_part = 0, object_shared_data_buckets_for_wide_part = 2");
    for (int from : List.of(0, 12_000)) {
      db.run(
          "INSERT INTO t SELECT number, concat('{\"k', toString(number), '\":1}') FROM numbers(%s, 12000)"
              .formatted(from));
    }
    db.run("OPTIMIZE TABLE t FINAL");
    assertThat(
            db.tsv(
                "SELECT length(filenames) FROM system.parts_columns WHERE active AND column = 'j'"))
        .isEqualTo(Integer.toString(1 + 4 * 5 + 2 * 6 + 3));
    assertThat(db.tsv("SELECT id FROM t WHERE j.k23456 = 1")).isEqualTo("23456");
    assertThat(db.tsv("SELECT countIf(JSONAllPaths(j) = [concat('k', toString(id))]) FROM t"))
        .isEqualTo("24000");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000_000})
  void aStringOrAMapBecomesJsonAndAPartWithoutTheListOfStreamsOpens(int wideFrom)
      throws IOException {
    create(
        "s String, m Map(String, String)",
        "min_bytes_for_wide_part = "
            + wideFrom
            + ", write_marks_for_substreams_in_compact_parts = 0, escape_variant_subcolumn_filenames = 0");
    db.run(
        "INSERT INTO t VALUES (1, '{\"a\":[1]}', {'k':'v'})",
        "ALTER TABLE t MODIFY COLUMN s JSON, MODIFY COLUMN m JSON(k String)");
    Path part = Path.of(db.tsv("SELECT path FROM system.parts WHERE active"));
    db.run("DETACH TABLE t");
    Files.deleteIfExists(part.resolve("columns_substreams.txt"));
    db.run("ATTACH TABLE t", "ALTER TABLE t RENAME COLUMN s TO j");
    assertThat(db.tsv("SELECT j, j.a, m.k FROM t")).isEqualTo("{\"a\":[1]}\t[1]\tv");
    assertThat(db.tsv("CHECK TABLE t SETTINGS check_query_single_value_result = 1")).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void replicasFetchMergeAndMutateAlike() throws IOException {
    SemiStructuredScript script = new SemiStructuredScript(Seeds.seed());
    String create =
        script.create().replace("= MergeTree", "= ReplicatedMergeTree('/t', '{replica}')");
    try (TestReplica other = replica("b")) {
      db.run(create);
      other.run(create);
      String insert = script.insert();
      db.run(insert);
      String once = db.tsv(ALL);
      other.run(insert, "SYSTEM SYNC REPLICA t");
      assertThat(other.tsv(ALL)).isEqualTo(once);
      other.run(
          script.insert(),
          "OPTIMIZE TABLE t FINAL",
          "ALTER TABLE t UPDATE j = '{\"a\":1}' WHERE id % 2 = 0");
      String parts = "SELECT name, hash_of_all_files FROM system.parts WHERE active";
      db.awaits(parts, other.tsv(parts));
      assertThat(db.tsv(ALL)).isEqualTo(other.tsv(ALL));
    }
  }

  @Test
  @Tag("extended")
  void aBackupAndAProjectionKeepDocuments() throws IOException {
    create(
        "j JSON, PROJECTION p (SELECT j.a::String, count() GROUP BY j.a::String), PROJECTION q (SELECT id, j ORDER BY j.a::String)",
        "min_bytes_for_wide_part = 0");
    db.run(
        "INSERT INTO t VALUES (1, '{\"a\":\"x\"}')",
        "INSERT INTO t VALUES (2, '{\"a\":\"x\",\"b\":[{}]}')",
        "OPTIMIZE TABLE t FINAL");
    String rows = db.tsv(ALL);
    String backup = "File('" + directory.resolve("backup") + "')";
    db.run("BACKUP TABLE t TO " + backup, "DROP TABLE t SYNC", "RESTORE TABLE t FROM " + backup);
    assertThat(db.tsv(ALL)).isEqualTo(rows);
    assertThat(
            db.tsv(
                "SELECT j.a::String, count() FROM t GROUP BY j.a::String SETTINGS force_optimize_projection = 1"))
        .isEqualTo("x\t2");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"V1", "V2", "FLATTENED"})
  void nativeKeepsValuesAndRefusesDamageClearly(DynamicForm.Version version) throws IOException {
    SemiStructuredScript script = new SemiStructuredScript(Seeds.seed());
    db.run(script.create(), script.insert());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    DynamicForm form = DynamicForm.ofNative(version, version, Optional.empty());
    try (QueryResult result = new Session(db.engine).execute(ALL + " LIMIT 12");
        NativeWriter writer =
            new NativeWriter(Channels.newChannel(out), form, db.engine.allocator())) {
      while (result.next()) {
        writer.write(result.batch());
      }
    }
    assertThat(text(out.toByteArray())).isEqualTo(db.tsv(ALL + " LIMIT 12") + "\n");
    Random random = new Random(Seeds.seed());
    int refused = 0;
    for (int left = Seeds.count(300, 20_000); left > 0; left--) {
      byte[] damaged = out.toByteArray();
      damaged[random.nextInt(damaged.length)] = (byte) (random.nextInt(256) >> random.nextInt(6));
      try {
        text(damaged);
      } catch (EngineException e) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }

  private String text(byte[] blocks) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BufferAllocator allocator = new RootAllocator(1 << 28);
        NativeReader reader =
            new NativeReader(
                Channels.newChannel(new ByteArrayInputStream(blocks)), "blocks", allocator)) {
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot block = next.get();
            BatchWriter writer =
                BatchWriter.open(
                    DataFormat.TSV, out, block.getSchema(), ZoneOffset.UTC, allocator)) {
          writer.write(block);
        }
      }
    }
    return out.toString(StandardCharsets.UTF_8);
  }
}
