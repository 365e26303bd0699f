package io.coppice.merge.mutate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.PartFiles;
import io.coppice.fixtures.RandomData;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.RandomTables;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Parts mutated by the engine and by us: the names and the bytes are the same. */
@Tag("peer")
class MutationPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int TABLES = Seeds.count(40, 150);
  private static final int MAX_COLUMNS = 8;
  private static final List<Integer> ROW_COUNTS = List.of(1, 2, 17, 100, 500, 1500, 5000);

  /**
   * Not compared: granules that are all of one size, minmax files of virtual columns, maps of whose
   * dictionaries 26.7 forgets the checksums, and the oldest serialization.json, in which it names
   * other columns from the second mutation on.
   */
  private static final Pattern OTHERWISE =
      Pattern.compile(
          "use_const_adaptive_granularity = 1|with_block_number_offset|Map\\(LowCardinality"
              + "|serialization_info_version = 'basic'");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private int equal;
  private int damagedByTheEngine;
  private int orderedOtherwise;
  private int number;

  @Test
  void mutationsInARowHaveTheBytesOfTheEngine() throws Exception {
    List<String> commands =
        List.of(
            "UPDATE s = concat(s, '!'), n = NULL WHERE k % 5 = 0",
            "UPDATE v = v + 1 WHERE k > 1000000",
            "UPDATE v = v + 1, z = 0 WHERE s LIKE '%1%'",
            "UPDATE w = 'one' WHERE k = 17, UPDATE w = concat(w, 'two') WHERE w = 'one'",
            "MATERIALIZE COLUMN late",
            "MATERIALIZE INDEX fresh",
            "UPDATE _row_exists = 0 WHERE k % 7 = 3",
            "UPDATE v = 5 WHERE k % 7 = 3 OR k % 7 = 4",
            "UPDATE _row_exists = 0 WHERE k % 7 = 3 OR k % 7 = 4",
            "MATERIALIZE COLUMN m",
            "DELETE WHERE k % 3 = 1",
            "DELETE WHERE n > 100, UPDATE s = 'left' WHERE k < 100",
            "UPDATE late = 9 WHERE v % 2 = 0",
            "DELETE WHERE k >= 0");
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = start()) {
      for (String settings :
          List.of(
              "min_bytes_for_wide_part = 0",
              "min_bytes_for_wide_part = 1000000000",
              "min_bytes_for_wide_part = 0, index_granularity = 100",
              "index_granularity = 100",
              "index_granularity = 300, index_granularity_bytes = 3000,"
                  + " min_index_granularity_bytes = 1000",
              "min_bytes_for_wide_part = 0, index_granularity = 300, index_granularity_bytes ="
                  + " 3000, min_index_granularity_bytes = 1000")) {
        peer.run(
            "CREATE TABLE d.t (k UInt32, s String, w LowCardinality(String), v Int64, n"
                + " Nullable(UInt16), z UInt64, m Int64 MATERIALIZED v * 2, INDEX i v TYPE minmax"
                + " GRANULARITY 2, INDEX j (s, n) TYPE set(100) GRANULARITY 1) ENGINE = MergeTree"
                + " PARTITION BY k % 2 ORDER BY k SETTINGS auto_statistics_types = '', "
                + settings);
        peer.run("SYSTEM STOP MERGES d.t");
        peer.run(
            "INSERT INTO d.t SELECT number, toString(number), toString(number % 7), number * 3,"
                + " if(number % 3 = 0, NULL, number), if(number % 50 = 0, number, 0) FROM"
                + " numbers(2500)");
        // m2 is not made of m: 26.7 does not recompute such a chain after an UPDATE, and we do.
        peer.run(
            "ALTER TABLE d.t ADD COLUMN late UInt32 DEFAULT k + 1 AFTER s, ADD COLUMN m2 Int64"
                + " MATERIALIZED k * 3, ADD INDEX fresh (z) TYPE minmax GRANULARITY 1, ADD INDEX"
                + " unseen (v) TYPE set(2) GRANULARITY 1");
        peer.run("SYSTEM START MERGES d.t");
        compare(peer, settings, commands, allocator);
        peer.run("DROP TABLE d.t SYNC");
      }
    }
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
  }

  @Test
  void whatExpiresInMutationsGoesAsInTheEngine() throws Exception {
    List<String> rules =
        List.of(
            "d + INTERVAL 1 DAY",
            "d + INTERVAL 45 YEAR",
            "d WHERE v % 3 = 0",
            "d GROUP BY k SET v = sum(v)",
            "d + INTERVAL 1 DAY RECOMPRESS CODEC(ZSTD(3))",
            "");
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = start()) {
      for (String settings : List.of("min_bytes_for_wide_part = 0", "index_granularity = 100")) {
        for (String rule : rules) {
          String label = rule + " SETTINGS " + settings;
          peer.run(
              "CREATE TABLE d.t (k UInt32, s String, w LowCardinality(String), v Int64, d Date, n"
                  + " Nullable(UInt16), INDEX i v TYPE minmax GRANULARITY 2) ENGINE = MergeTree"
                  + " PARTITION BY k % 3 ORDER BY k SETTINGS auto_statistics_types = '',"
                  + " max_bytes_to_merge_at_max_space_in_pool = 1, "
                  + settings);
          peer.run("SYSTEM STOP TTL MERGES d.t");
          peer.run(
              "INSERT INTO d.t SELECT number, toString(number), toString(number % 7), number * 3,"
                  + " if(number % 3 = 0 OR number % 6 = 1, '2001-01-01', '2090-01-01'),"
                  + " number FROM numbers(2500)");
          peer.run(
              "ALTER TABLE d.t "
                  + (rule.isEmpty()
                      ? "MODIFY COLUMN s String TTL d + INTERVAL 1 DAY"
                      : "MODIFY TTL " + rule)
                  + " SETTINGS materialize_ttl_after_modify = 0");
          compare(
              peer,
              label,
              List.of(
                  "UPDATE n = 1 WHERE k % 2 = 0",
                  "MATERIALIZE TTL",
                  "MATERIALIZE TTL",
                  "UPDATE d = '2002-01-01' WHERE k % 5 = 0",
                  "DELETE WHERE k % 7 = 0"),
              allocator);
          peer.run("DROP TABLE d.t SYNC");
        }
      }
    }
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
  }

  /**
   * Expressions are not compiled there: what lies under NULL depends on whether they are, and that
   * on how often they were asked.
   */
  private ChdbPeer start() throws IOException {
    Path users = directory.resolve("users.xml");
    Files.writeString(
        users,
        "<clickhouse><profiles><default><compile_expressions>0</compile_expressions></default>"
            + "</profiles><users><default><password></password><networks><ip>::/0</ip></networks>"
            + "<profile>default</profile><quota>default</quota></default></users>"
            + "<quotas><default></default></quotas></clickhouse>");
    Path config = directory.resolve("config.xml");
    Files.writeString(
        config,
        "<clickhouse><users_config>%1$s</users_config><user_directories><users_xml><path>%1$s</path></users_xml></user_directories></clickhouse>"
            .formatted(users));
    ChdbPeer peer = ChdbPeer.start(directory.resolve("peer"), config);
    peer.run("CREATE DATABASE d");
    peer.run("SET max_threads = 1, max_insert_threads = 1, mutations_sync = 2");
    return peer;
  }

  @Test
  void mutationsOfRandomTablesHaveTheBytesOfTheEngine() throws Exception {
    compareRandomTables(LongStream.range(SEED, SEED + TABLES).toArray());
    assertThat(equal).isGreaterThan(TABLES * 2);
  }

  @Tag("kept")
  @Test
  void theEngineStillForgetsTheChecksumsOfIndexesWhenItUpdatesAMap() throws Exception {
    compareRandomTables(10005, 10007);
    assertThat(damagedByTheEngine).as("if this is 0, remove lacksChecksumsOfIndexes").isEqualTo(2);
  }

  /**
   * A known fault of 26.7: after an UPDATE of a Map, checksums.txt can lack the files of skip
   * indexes, and the part fails CHECK TABLE. All else must be equal.
   */
  private static boolean lacksChecksumsOfIndexes(Path theirs, Path ours) throws IOException {
    List<String> differences = PartFiles.differences(theirs, ours);
    if (differences.size() != 1 || !differences.get(0).startsWith("checksums.txt differs")) {
      return false;
    }
    Map<String, ChecksumsFile.Entry> expected = checksums(theirs);
    Map<String, ChecksumsFile.Entry> found = checksums(ours);
    return found
            .keySet()
            .removeIf(file -> file.startsWith("skp_idx") && !expected.containsKey(file))
        && found.equals(expected);
  }

  @Tag("kept")
  @Test
  void theEngineStillKeepsTheImplicitIndexOfAColumnThatItComputesAgain() throws Exception {
    compareRandomTables(180025);
    assertThat(damagedByTheEngine).as("if this is 0, remove keepsStaleIndex").isOne();
  }

  /**
   * A known fault of 26.7: an UPDATE keeps the implicit minmax index of a MATERIALIZED column whose
   * values it changes, and queries then lose rows. All else must be equal.
   */
  private static boolean keepsStaleIndex(Path source, Path theirs, Path ours) throws IOException {
    List<String> files =
        PartFiles.differences(theirs, ours).stream()
            .map(line -> line.split(" ", 2)[0])
            .filter(file -> !file.equals(ChecksumsFile.NAME))
            .toList();
    for (String file : files) {
      if (!Files.exists(source.resolve(file.replaceFirst("\\.\\w+$", ".idx2")))
          || Files.mismatch(source.resolve(file), theirs.resolve(file)) >= 0) {
        return false;
      }
    }
    return !files.isEmpty();
  }

  @Tag("kept")
  @Test
  void dictionariesAfterADeleteAndValuesUnderNullAreThoseOfTheEngine() throws Exception {
    compareRandomTables(60058, 60059, 60100, 280021, 280105, 420038);
    assertThat(orderedOtherwise).as("if this is 0, remove hasVirtualsInOtherOrder").isEqualTo(2);
  }

  /**
   * 26.7 appends new virtual columns to a Compact part in the order of a hash table of all names.
   * The parts must differ only in the files that follow that order. Their sizes can differ too,
   * where columns are compressed together.
   */
  private static boolean hasVirtualsInOtherOrder(Path theirs, Path ours) throws IOException {
    List<String> expected = Files.readAllLines(theirs.resolve("columns.txt"));
    List<String> found = Files.readAllLines(ours.resolve("columns.txt"));
    Predicate<String> real = line -> !line.startsWith("`_");
    return !expected.equals(found)
        && Set.copyOf(expected).equals(Set.copyOf(found))
        && expected.stream().filter(real).toList().equals(found.stream().filter(real).toList())
        && Files.exists(theirs.resolve("data.bin"))
        && PartFiles.differences(theirs, ours).stream()
            .allMatch(
                line ->
                    line.matches("(checksums|columns|columns_substreams|data)\\.\\w+ differs.*"));
  }

  private static Map<String, ChecksumsFile.Entry> checksums(Path part) throws IOException {
    Path file = part.resolve(ChecksumsFile.NAME);
    return new TreeMap<>(ChecksumsFile.read(Files.readAllBytes(file), file.toString()).files());
  }

  private void compareRandomTables(long... seeds) throws Exception {
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = start()) {
      peer.run(RandomSchemas.sessionSettings());
      peer.run(
          "SET input_format_parallel_parsing = 0, max_partitions_per_insert_block = 0,"
              + " max_insert_block_size = 10000000, min_insert_block_size_rows = 0,"
              + " min_insert_block_size_bytes = 0");
      for (long seed : seeds) {
        RandomTables.Table table = new RandomTables(seed, Golden.Engine.V26_7).next(MAX_COLUMNS);
        String sql = table.createSql("d.t");
        String create =
            sql + (sql.contains(" SETTINGS ") ? ", " : " SETTINGS ") + "auto_statistics_types = ''";
        if (OTHERWISE.matcher(create).find()) {
          System.out.printf(
              "not compared: seed %s has %s%n",
              seed, OTHERWISE.matcher(create).results().map(found -> found.group()).toList());
          continue;
        }
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        String label = "seed %s: %s".formatted(seed, create);
        try {
          peer.run(create);
          Path input = directory.resolve("input.native");
          int rows = ROW_COUNTS.get(random.nextInt(ROW_COUNTS.size()));
          try (VectorSchemaRoot batch =
              new RandomData(seed).withoutLongStrings().batch(table.columns(), rows, allocator)) {
            Files.write(input, toNative(batch, allocator));
          }
          peer.run("INSERT INTO d.t FROM INFILE '" + input + "' FORMAT Native");
          compare(peer, label, commands(create, random), allocator);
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
        "%s tables: %s mutations with equal bytes; 26.7 damaged %s tables, and ordered the virtual columns of %s otherwise%n",
        seeds.length, equal, damagedByTheEngine, orderedOtherwise);
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
  }

  /**
   * Random commands about columns that no key needs. Tuples keep their values: what lies under NULL
   * inside of a default tuple follows how 26.7 happened to make it. No DELETE takes all rows: 26.7
   * then names sparse columns in the empty part, which is of no use.
   */
  private static List<String> commands(String create, Random random) {
    TableDefinition table = TableDefinition.parse(create, Profile.MODERN).existing();
    Set<String> keys = new HashSet<>();
    table.sortingKey().forEach(key -> key.collectNames(keys));
    table.partitionKey().forEach(key -> key.collectNames(keys));
    table.engineArguments().forEach(argument -> argument.collectNames(keys));
    List<ColumnDefinition> free =
        table.storedColumns().stream()
            .filter(c -> !keys.contains(c.name()) && c.defaultKind() == DefaultKind.DEFAULT)
            .filter(c -> !c.name().contains("."))
            .toList();
    List<String> commands = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      int every = 1 + random.nextInt(5);
      String where = "_part_offset % " + every + " = " + random.nextInt(every);
      if (free.isEmpty() || random.nextInt(4) == 0) {
        commands.add(
            (random.nextBoolean() ? "DELETE" : "UPDATE _row_exists = 0")
                + " WHERE _part_offset > 0 AND "
                + where);
        continue;
      }
      ColumnDefinition column = free.get(random.nextInt(free.size()));
      String name = new Expression.Identifier(List.of(column.name())).text();
      List<String> alike =
          free.stream()
              .filter(c -> c.type().equals(column.type()))
              .map(c -> new Expression.Identifier(List.of(c.name())).text())
              .toList();
      String value =
          switch (random.nextInt(column.type().text().contains("Tuple(") ? 1 : 3)) {
            case 0 -> column.type().nullable() ? "NULL" : name;
            case 1 ->
                "defaultValueOfTypeName("
                    + new Literal.StringLiteral(column.type().text()).text()
                    + ")";
            default -> alike.get(random.nextInt(alike.size()));
          };
      commands.add("UPDATE " + name + " = " + value + " WHERE " + where);
    }
    return commands;
  }

  private static byte[] toNative(VectorSchemaRoot batch, BufferAllocator allocator)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (NativeWriter writer = new NativeWriter(Channels.newChannel(out), allocator)) {
      writer.write(batch);
    }
    return out.toByteArray();
  }

  /** Carries out commands one after another there and here. */
  private void compare(
      ChdbPeer peer, String label, List<String> commands, BufferAllocator allocator)
      throws IOException {
    Path theirs = peer.tableDirectory("d", "t");
    Path ours = Files.createDirectories(directory.resolve("t" + number++));
    CreateTable create =
        Parser.createTable(
            peer.text("SELECT create_table_query FROM system.tables WHERE name = 't'")
                .replace("\\'", "'")
                .replace("\\\\", "\\"));
    TableDefinition table = TableDefinition.of(create, Profile.MODERN).existing();
    MutationOptions options = MutationOptions.of(create.settings());
    List<PartName> parts = new ArrayList<>();
    for (String name : active(peer)) {
      parts.add(PartName.parse(name));
      copy(theirs.resolve(name), ours.resolve(name));
    }
    for (String command : commands) {
      peer.run("ALTER TABLE d.t " + command);
      String last =
          peer.text(
              "SELECT max(block_numbers.number[1]) FROM system.mutations WHERE database = 'd' AND"
                  + " table = 't'");
      List<PartName> after = new ArrayList<>();
      boolean damaged = false;
      boolean reordered = false;
      List<String> differences = new ArrayList<>();
      for (PartName part : parts) {
        PartName name =
            new PartName(
                part.partition(),
                part.minBlock(),
                part.maxBlock(),
                part.level(),
                Long.parseLong(last));
        try {
          mutate(new LocalDisk(ours), part, name, command, table, options, allocator);
        } catch (EngineException e) {
          differences.add(name.text() + ": " + e);
          continue;
        }
        after.add(name);
        if (PartFiles.lacksRollUpTimes(theirs.resolve(name.text()), ours.resolve(name.text()))) {
          for (String file :
              List.of(ChecksumsFile.NAME, "ttl.txt")) { // the next command gets equal parts
            Files.copy(
                theirs.resolve(name.text()).resolve(file),
                ours.resolve(name.text()).resolve(file),
                StandardCopyOption.REPLACE_EXISTING);
          }
        }
        if (lacksChecksumsOfIndexes(theirs.resolve(name.text()), ours.resolve(name.text()))
            || (command.startsWith("UPDATE")
                && label.matches("(?s).* MATERIALIZED .*add_minmax_index_for_.*")
                && keepsStaleIndex(
                    ours.resolve(part.text()),
                    theirs.resolve(name.text()),
                    ours.resolve(name.text())))) {
          damaged = true;
        } else if (Files.exists(theirs.resolve(name.text()))
            && hasVirtualsInOtherOrder(theirs.resolve(name.text()), ours.resolve(name.text()))
            && Arrays.equals(
                values(theirs, name.text(), table, allocator),
                values(ours, name.text(), table, allocator))) {
          reordered = true;
        } else if (Files.exists(theirs.resolve(name.text()))) {
          for (String line :
              PartFiles.differences(theirs.resolve(name.text()), ours.resolve(name.text()))) {
            differences.add(name.text() + "/" + line);
          }
          if (!differences.isEmpty()) {
            differences.add(explain(theirs, name.text(), table, allocator));
            differences.add(explain(ours, name.text(), table, allocator));
          }
        } else {
          differences.add("no part " + name.text() + " there");
        }
      }
      if (!differences.isEmpty()) {
        problems.add(label + "\n    " + command + "\n    " + String.join("\n    ", differences));
        return;
      }
      if (damaged || reordered) {
        damagedByTheEngine += damaged ? 1 : 0;
        orderedOtherwise += reordered ? 1 : 0;
        return;
      }
      equal++;
      parts = after;
    }
  }

  private static void mutate(
      LocalDisk disk,
      PartName from,
      PartName to,
      String command,
      TableDefinition table,
      MutationOptions options,
      BufferAllocator allocator)
      throws IOException {
    LoadedPart part = load(disk, from.text(), table, allocator);
    Alter alter = (Alter) Parser.statement("ALTER TABLE t " + command);
    try (MutationTask task =
        MutationTask.of(
            new MutationTask.Source(part, from.text()),
            to.text(),
            alter.commands(),
            table,
            options,
            disk,
            Surroundings.system(),
            allocator)) {
      while (task.advance()) {}
      disk.rename(task.take(), to.text());
    }
  }

  private static LoadedPart load(
      LocalDisk disk, String name, TableDefinition table, BufferAllocator allocator)
      throws IOException {
    return LoadedPart.open(
        disk.within(name),
        name,
        new LoadedPart.Hints(OptionalLong.of(table.settings().indexGranularity())),
        allocator);
  }

  /** All stored columns of a part, in the order of their names. */
  private static byte[] values(
      Path directory, String name, TableDefinition table, BufferAllocator allocator)
      throws IOException {
    LoadedPart part = load(new LocalDisk(directory), name, table, allocator);
    List<String> columns = part.columns().keySet().stream().sorted().toList();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BatchStream rows = Scan.of(part).columns(columns).open(allocator)) {
      while (rows.next()) {
        out.write(toNative(rows.batch(), allocator));
      }
    }
    return out.toByteArray();
  }

  /** What a part looks like, for the message of a failure. */
  private static String explain(
      Path directory, String name, TableDefinition table, BufferAllocator allocator)
      throws IOException {
    LoadedPart part = load(new LocalDisk(directory), name, table, allocator);
    return name
        + ": granules "
        + IntStream.range(0, Math.min(50, part.granuleCount())).mapToObj(part::rowsIn).toList()
        + part.columns().keySet()
        + (part.files().containsKey(SerializationFile.NAME)
            ? new String(part.readAll(SerializationFile.NAME, SerializationFile.LIMIT_BYTES), UTF_8)
            : "");
  }

  private static List<String> active(ChdbPeer peer) {
    return List.of(
        peer.text(
                "SELECT name FROM system.parts WHERE database = 'd' AND active AND table = 't'"
                    + " ORDER BY name")
            .split("\n"));
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> walk = Files.walk(from)) {
      for (Path path : walk.toList()) {
        Path target = to.resolve(from.relativize(path).toString());
        if (Files.isDirectory(path)) {
          Files.createDirectories(target);
        } else {
          Files.copy(path, target);
        }
      }
    }
  }
}
