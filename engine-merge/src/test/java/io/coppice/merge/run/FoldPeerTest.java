package io.coppice.merge.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Column;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.PartFiles;
import io.coppice.fixtures.RandomData;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.parts.column.Gather;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.PartBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.TinyIntVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Parts of random tables that fold rows with equal keys, merged by the engine and by us: the names
 * and the bytes are the same.
 */
@Tag("peer")
class FoldPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int TABLES = Seeds.count(20, 40);
  private static final int MAX_COLUMNS = 8;
  private static final int MAX_ROWS = 3000;

  private static final List<String> SETTINGS =
      List.of(
          "min_bytes_for_wide_part = 0",
          "min_bytes_for_wide_part = 0, vertical_merge_algorithm_min_rows_to_activate = 1,"
              + " vertical_merge_algorithm_min_columns_to_activate = 1",
          "index_granularity = 100, merge_max_block_size = 37, min_bytes_for_wide_part = 0",
          "index_granularity = 100, merge_max_block_size = 1",
          "ratio_of_defaults_for_sparse_serialization = 0.3, index_granularity = 64",
          "enable_block_number_column = 1, min_bytes_for_wide_part = 0",
          "enable_block_number_column = 1, enable_block_offset_column = 1",
          "enable_block_offset_column = 1, min_bytes_for_wide_part = 0,"
              + " vertical_merge_algorithm_min_rows_to_activate = 1,"
              + " vertical_merge_algorithm_min_columns_to_activate = 1");

  private static final List<String> STATES =
      List.of(
          "countState()",
          "countState(if(number % 3 = 0, NULL, number))",
          "countIfState(number % 3 = 1)",
          "sumState(toInt64(number) - 30)",
          "sumState(number / 3)",
          "sumState(toFloat32(number))",
          "sumState(toDecimal64(number, 3))",
          "sumState(toInt256(number))",
          "sumState(toNullable(toUInt8(number)))",
          "avgState(number)",
          "avgState(number / 3)",
          "avgIfState(toDecimal32(number, 1), number % 2 = 1)",
          "minState(toString(number))",
          "maxState(toDate(number))",
          "minState(toFloat32(number))",
          "maxIfState(toNullable(toString(number)), number % 7 = 3)",
          "anyState([number, 2])",
          "anyLastState(if(number % 3 = 0, NULL, toInt8(number)))",
          "argMinState(toString(number), toInt64(number))",
          "argMaxState((number, 'x'), toString(number))",
          "groupArrayState(toUInt16(number))",
          "groupArrayState(toString(number))",
          "groupArrayState(5)([number])",
          "uniqExactState(number)",
          "uniqExactState(toUInt8(number))",
          "uniqExactState(toString(number))",
          "uniqExactState(number % 100, 'x')");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private String optimize = "OPTIMIZE TABLE d.t FINAL";
  private UnaryOperator<MergeOptions> change = UnaryOperator.identity();
  private int merged;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MergeTree",
        "ReplacingMergeTree",
        "ReplacingMergeTree(ver)",
        "ReplacingMergeTree(ver, del)",
        "CollapsingMergeTree(sign)",
        "VersionedCollapsingMergeTree(sign, ver)",
        "SummingMergeTree",
        "SummingMergeTree(some)",
        "CoalescingMergeTree",
        "CoalescingMergeTree(some)",
        "AggregatingMergeTree",
        "ReplacingMergeTree(ver, del) CLEANUP"
      })
  void foldedPartsHaveTheBytesOfTheEngine(String words) throws Exception {
    compareRandomTables(words, SEED, TABLES);
  }

  @Tag("kept")
  @Test
  void aCleanupIsNeverAVerticalMerge() throws Exception {
    compareRandomTables("ReplacingMergeTree(ver, del) CLEANUP", 130008, 1);
  }

  private void compareRandomTables(String words, long firstSeed, int tables) throws Exception {
    String engine = words.replace(" CLEANUP", "");
    if (!engine.equals(words)) {
      optimize = "OPTIMIZE TABLE d.t FINAL CLEANUP";
      change = options -> options.withCleanup(true);
    }
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start()) {
      peer.run("CREATE DATABASE d");
      peer.run(RandomSchemas.sessionSettings());
      peer.run("SET optimize_on_insert = 0, max_threads = 1, max_insert_threads = 1");
      for (long i = 0; i < tables; i++) {
        long seed = firstSeed + i;
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        List<Column> columns = columns(seed, random);
        if (engine.startsWith("Summing")) {
          // The engine sums Bool to bytes such as 2, which are neither true nor false.
          columns.removeIf(c -> c.type().matches("(LowCardinality\\(|Nullable\\()*Bool\\)*"));
          // A sum of infinities is a negative NaN, which only the engine's dictionaries make
          // positive.
          columns.removeIf(c -> c.type().matches("LowCardinality\\((Nullable\\()?B?Float.*"));
        }
        String create = create(columns, engine, random);
        String label = "seed %s: %s".formatted(seed, create);
        try {
          one(peer, seed, columns, create, label, random, allocator);
        } catch (PeerException | EngineException | IllegalStateException e) {
          problems.add(label + "\n    " + e);
        }
        peer.run("DROP TABLE IF EXISTS d.t SYNC");
        if (allocator.getAllocatedMemory() != 0) {
          problems.add(label + "\n    leaves " + allocator.getAllocatedMemory() + " bytes");
          break;
        }
      }
    }
    System.out.printf(
        "seed %s, %s: of %s tables %s merged with equal bytes%n",
        firstSeed, engine, tables, merged);
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
    assertThat(merged).isEqualTo(tables);
  }

  @Test
  void mapsAreSummedAsTheEngineSumsThem() throws Exception {
    String create =
        "CREATE TABLE d.t (k UInt32, aMap Nested(x %s, v UInt8, w Int8),"
            + " bMap Nested(x UInt8, kID %s, v UInt8, u UInt64), cMap Nested(x UInt8, kType %s),"
            + " dMap Nested(x %s, v Nullable(Int32), w Float32, d Decimal(9, 1)),"
            + " eMap Nested(x Float32, v UInt8), fMap Nested(x UInt8, v String),"
            + " gMap Nested(x UInt8), h Nested(x UInt8, v UInt8), y Int8)"
            + " ENGINE = %s ORDER BY k SETTINGS auto_statistics_types = '', %s";
    String array = "arrayMap(i -> %s, range(number %% 4))";
    String few = "cityHash64(number, i, %s) %% 3";
    String values = "cityHash64(number, i, %s) %% 4 * 64";
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start()) {
      peer.run("CREATE DATABASE d");
      peer.run("SET optimize_on_insert = 0, max_threads = 1, max_insert_threads = 1");
      for (String type :
          List.of(
              "UInt64",
              "Int8",
              "String",
              "Date",
              "Enum8('a' = 0, 'c' = 1, 'b' = 2)",
              "DateTime",
              "IPv4",
              "UInt128")) {
        for (String engine : List.of("SummingMergeTree", "SummingMergeTree(y)")) {
          String sql = create.formatted(type, type, type, type, engine, SETTINGS.get(0));
          peer.run(sql);
          peer.run("SYSTEM STOP MERGES d.t");
          for (int part = 0; part < 3; part++) {
            StringBuilder select = new StringBuilder("SELECT cityHash64(number, 0) % 100");
            for (int column = 0; column < 20; column++) {
              boolean key = List.of(0, 3, 4, 7, 8, 9, 13, 15, 17, 18).contains(column);
              select.append(", ").append(array.formatted((key ? few : values).formatted(column)));
            }
            peer.run("INSERT INTO d.t " + select + ", 1 FROM numbers(" + part * 100 + ", 150)");
          }
          merge(peer, sql, sql, allocator);
          peer.run("DROP TABLE d.t SYNC");
        }
      }
    }
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
  }

  @Test
  void graphiteRowsAreRolledUpAsTheEngineRollsThem() throws Exception {
    List<String> rules =
        List.of(
            "^a|max|",
            "^b||0 60,3600 600",
            "b$|sum|0 100",
            "^c|anyLast|0 7,9000000 86400",
            "^b|min|",
            "tagged:x|any|0 1000",
            "|avg|0 10,86400 7200");
    StringBuilder config = new StringBuilder("<clickhouse><thin>");
    List<GraphiteRollup.Rule> ours = new ArrayList<>();
    for (String rule : rules) {
      String[] words = rule.split("\\|", 3);
      boolean tagged = words[0].startsWith("tagged:");
      String name = words[0].replace("tagged:", "");
      String element = name.isEmpty() ? "default" : "pattern";
      config.append("<").append(element).append(">");
      config.append(tagged ? "<rule_type>tagged</rule_type>" : "");
      config.append(name.isEmpty() ? "" : "<regexp>" + name + "</regexp>");
      config.append(words[1].isEmpty() ? "" : "<function>" + words[1] + "</function>");
      List<GraphiteRollup.Retention> retentions = new ArrayList<>();
      for (String retention : words[2].split(",")) {
        if (!retention.isEmpty()) {
          String[] numbers = retention.split(" ");
          config.append("<retention><age>" + numbers[0] + "</age><precision>");
          config.append(numbers[1] + "</precision></retention>");
          retentions.add(
              new GraphiteRollup.Retention(Long.parseLong(numbers[0]), Long.parseLong(numbers[1])));
        }
      }
      config.append("</").append(element).append(">");
      ours.add(
          new GraphiteRollup.Rule(
              tagged ? GraphiteRollup.Metrics.TAGGED : GraphiteRollup.Metrics.ALL,
              Optional.of(name).filter(n -> !n.isEmpty()).map(Pattern::compile),
              Optional.of(words[1]).filter(f -> !f.isEmpty()),
              retentions));
    }
    Path file = directory.resolve("config.xml");
    Files.writeString(file, config + "</thin></clickhouse>");
    change = options -> options.withRollups(Map.of("thin", GraphiteRollup.of(ours)));
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start(directory.resolve("chdb"), file)) {
      peer.run("CREATE DATABASE d");
      peer.run("SET optimize_on_insert = 0, max_threads = 1, max_insert_threads = 1");
      for (String settings : SETTINGS) {
        String create =
            "CREATE TABLE d.t (Other String, Path String, Time DateTime, Value Float64,"
                + " Timestamp Int32) ENGINE = GraphiteMergeTree('thin') ORDER BY (Path, Time)"
                + " SETTINGS auto_statistics_types = '', "
                + settings;
        peer.run(create);
        peer.run("SYSTEM STOP MERGES d.t");
        for (int part = 0; part < 3; part++) {
          peer.run(
              "INSERT INTO d.t SELECT toString(number), ['a', 'ab', 'b', 'bb', 'c', 'x?y=1', 'x',"
                  + " 'd'][cityHash64(number, 0) % 8 + 1], toDateTime('2020-03-01 00:00:00') +"
                  + " cityHash64(number, 1) % 20000 * if(number % 3 = 0, 1, 300), number / 7,"
                  + " cityHash64(number, 2) % 5 - 2 FROM numbers("
                  + part * 500
                  + ", 9000)");
        }
        merge(peer, create, create, allocator);
        peer.run("DROP TABLE d.t SYNC");
      }
    }
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
    assertThat(merged).isEqualTo(SETTINGS.size());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"AggregatingMergeTree", "SummingMergeTree", "CoalescingMergeTree", "MergeTree"})
  void statesAreMergedAsTheEngineMergesThem(String engine) throws Exception {
    Random random = new Random(SEED);
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start()) {
      peer.run("CREATE DATABASE d");
      peer.run("SET optimize_on_insert = 0, max_threads = 1, max_insert_threads = 1");
      for (int table = 0; table < TABLES; table++) {
        List<String> functions = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
          functions.add(STATES.get(random.nextInt(STATES.size())));
        }
        states(peer, engine, functions, random, allocator);
      }
    }
    System.out.printf(
        "seed %s, %s: of %s tables of states %s merged with equal bytes%n",
        SEED, engine, TABLES, merged);
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
    assertThat(merged).isEqualTo(TABLES);
  }

  private void states(
      ChdbPeer peer,
      String engine,
      List<String> functions,
      Random random,
      BufferAllocator allocator)
      throws IOException {
    int distinct = List.of(1, 10, 1000).get(random.nextInt(3));
    int rows = List.of(1, 40, 3000).get(random.nextInt(3));
    StringBuilder columns = new StringBuilder("k UInt32");
    StringBuilder select = new StringBuilder("toUInt32(cityHash64(number, 7) % " + distinct + ")");
    for (int i = 0; i < functions.size(); i++) {
      select.append(", ").append(functions.get(i));
      String type =
          peer.text("SELECT toTypeName(" + functions.get(i) + ") FROM numbers(1)")
              .replace("\\'", "'");
      columns.append(", s").append(i).append(" ").append(type);
    }
    String create =
        "CREATE TABLE d.t (%s) ENGINE = %s ORDER BY k SETTINGS auto_statistics_types = '', %s"
            .formatted(columns, engine, SETTINGS.get(random.nextInt(SETTINGS.size())));
    peer.run(create);
    peer.run("SYSTEM STOP MERGES d.t");
    for (int part = 0; part < 3; part++) {
      peer.run(
          "INSERT INTO d.t SELECT %s FROM numbers(%s, %s) GROUP BY 1"
              .formatted(select, part * rows / 2, rows));
    }
    try {
      merge(peer, create, create, allocator);
    } catch (EngineException | IllegalStateException e) {
      problems.add(create + "\n    " + e);
    }
    peer.run("DROP TABLE d.t SYNC");
  }

  private static List<Column> columns(long seed, Random random) {
    List<Column> columns = new ArrayList<>();
    RandomSchemas schemas = RandomSchemas.of(seed, Golden.Engine.V26_7);
    while (columns.isEmpty()) {
      for (Column column : schemas.next(MAX_COLUMNS).columns()) {
        columns.add(new Column(column.name(), column.type(), "", column.distinct()));
      }
    }
    int keys = 1 + random.nextInt(2);
    List<String> types =
        List.of("UInt8", "Int64", "String", "Date", "UUID", "LowCardinality(String)", "Int128");
    for (int i = 0; i < keys; i++) {
      Column key = new Column("key" + i, types.get(random.nextInt(types.size())), "", 30);
      columns.add(random.nextInt(columns.size() + 1), key);
    }
    for (String more : List.of("ver UInt8", "sign Int8", "del UInt8", "part UInt8")) {
      String[] words = more.split(" ", 2);
      columns.add(random.nextInt(columns.size() + 1), new Column(words[0], words[1], "", 3));
    }
    return columns;
  }

  private static String create(List<Column> columns, String engine, Random random) {
    List<String> definitions = columns.stream().map(Column::definition).toList();
    List<String> others =
        columns.stream()
            .filter(c -> !c.name().startsWith("key") && !c.name().equals("part"))
            .map(Column::quotedName)
            .toList();
    String some = String.join(", ", others.subList(0, 1 + random.nextInt(others.size())));
    List<String> keys =
        columns.stream().map(Column::name).filter(n -> n.startsWith("key")).sorted().toList();
    return ("CREATE TABLE d.t (%s) ENGINE = %s PARTITION BY intDiv(part, 256)"
            + " ORDER BY (%s) SETTINGS auto_statistics_types = '', %s")
        .formatted(
            String.join(", ", definitions),
            engine.replace("some", "(" + some + ")"),
            String.join(", ", keys),
            SETTINGS.get(random.nextInt(SETTINGS.size()))
                + (engine.startsWith("Replacing")
                    ? ", allow_experimental_replacing_merge_with_cleanup = 1"
                    : "")
                + (engine.startsWith("Aggregating")
                    ? ", allow_dimensions_outside_sorting_key = 1"
                    : ""));
  }

  private void one(
      ChdbPeer peer,
      long seed,
      List<Column> columns,
      String create,
      String label,
      Random random,
      BufferAllocator allocator)
      throws IOException {
    peer.run(create);
    peer.run("SYSTEM STOP MERGES d.t");
    insert(peer, seed, columns, create, label, random, allocator);
    merge(peer, create, label, allocator);
  }

  /** Merges the parts of d.t twice, and compares. */
  private void merge(ChdbPeer peer, String create, String label, BufferAllocator allocator)
      throws IOException {
    Path theirs = peer.tableDirectory("d", "t");
    Path ours = Files.createTempDirectory(directory, "ours");
    List<PartName> sources = new ArrayList<>();
    for (String name : MergePeerTest.active(peer)) {
      sources.add(PartName.parse(name));
      Merges.copy(theirs.resolve(name), ours.resolve(name));
    }
    peer.run("SYSTEM START MERGES d.t");
    peer.run(optimize);
    sources.sort(Comparator.comparingLong(PartName::minBlock));
    Merges.Result result = Merges.merge(create, new LocalDisk(ours), sources, change, allocator);
    List<String> differences = new ArrayList<>();
    List<String> after = MergePeerTest.active(peer);
    if (!after.equals(List.of(result.name()))) {
      differences.add("parts " + after + ", ours " + result.name());
    } else {
      differences.addAll(
          PartFiles.differences(theirs.resolve(result.name()), ours.resolve(result.name())));
    }
    if (differences.isEmpty()) {
      merged++;
    } else {
      problems.add(label + "\n    " + String.join("\n    ", differences));
    }
  }

  /** Inserts a batch into a table of its own, with rows folded at once, and compares. */
  private void insertFolded(
      ChdbPeer peer, String create, String label, VectorSchemaRoot batch, BufferAllocator allocator)
      throws IOException {
    String sql = create.replace("TABLE d.t", "TABLE d.i").replace("intDiv(part, 256)", "part % 3");
    Path input = directory.resolve("input.native");
    Files.write(input, MergePeerTest.toNative(batch, allocator));
    peer.run(sql);
    peer.run("SYSTEM STOP MERGES d.i");
    peer.run("SET optimize_on_insert = 1");
    peer.run("INSERT INTO d.i FROM INFILE '" + input + "' FORMAT Native");
    peer.run("SET optimize_on_insert = 0");
    Path theirs = peer.tableDirectory("d", "i");
    Path ours = Files.createTempDirectory(directory, "inserted");
    TableDefinition table = TableDefinition.parse(sql, Profile.MODERN).existing();
    List<String> names;
    try (PartBuilder builder = PartBuilder.open(table, new LocalDisk(ours), allocator)) {
      InsertFold.of(table, MergeOptions.DEFAULTS, Surroundings.system())
          .ifPresent(builder::folding);
      builder.add(batch);
      names = builder.finish().stream().map(part -> part.name().text()).toList();
    }
    List<String> differences = new ArrayList<>();
    List<String> wanted =
        peer.text("SELECT name FROM system.parts WHERE table = 'i'").lines().toList();
    for (String name : names) {
      // A part that nothing is left of takes no number there.
      Optional<String> same =
          wanted.stream().filter(n -> n.startsWith(name.substring(0, 2))).findFirst();
      if (same.isEmpty()) {
        differences.add(name + " is not there");
      } else {
        differences.addAll(PartFiles.differences(theirs.resolve(same.get()), ours.resolve(name)));
      }
    }
    if (names.size() != wanted.size() || !differences.isEmpty()) {
      problems.add(
          label
              + " inserted "
              + wanted
              + ", ours "
              + names
              + "\n    "
              + String.join("\n    ", differences));
    }
    peer.run("DROP TABLE d.i SYNC");
  }

  /** Inserts the rows of one batch in several parts, so that keys are in more than one. */
  private void insert(
      ChdbPeer peer,
      long seed,
      List<Column> columns,
      String create,
      String label,
      Random random,
      BufferAllocator allocator)
      throws IOException {
    int rows = 1 + random.nextInt(random.nextBoolean() ? 50 : MAX_ROWS);
    Path input = directory.resolve("input.native");
    try (VectorSchemaRoot batch =
        new RandomData(seed).withoutLongStrings().batch(columns, rows, allocator)) {
      TinyIntVector sign = (TinyIntVector) batch.getVector("sign");
      UInt1Vector deleted = (UInt1Vector) batch.getVector("del");
      for (int row = 0; row < rows; row++) {
        sign.set(row, random.nextBoolean() ? 1 : -1);
        deleted.set(row, random.nextInt(2));
      }
      insertFolded(peer, create, label, batch, allocator);
      int parts = 1 + random.nextInt(4);
      for (int i = 0; i < parts; i++) {
        int[] some = random.ints(1 + random.nextInt(rows), 0, rows).toArray();
        List<FieldVector> taken = new ArrayList<>();
        for (FieldVector vector : batch.getFieldVectors()) {
          taken.add(Gather.take(vector, some, some.length, allocator));
        }
        try (VectorSchemaRoot part = new VectorSchemaRoot(taken)) {
          Files.write(input, MergePeerTest.toNative(part, allocator));
        }
        peer.run("INSERT INTO d.t FROM INFILE '" + input + "' FORMAT Native");
      }
    }
  }
}
