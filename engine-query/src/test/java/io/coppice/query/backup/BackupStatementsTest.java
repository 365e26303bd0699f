package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupFile;
import io.coppice.backup.BackupOperation;
import io.coppice.backup.BackupReader;
import io.coppice.backup.BackupState;
import io.coppice.backup.BackupWriter;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.io.Unfinished;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.fixtures.Golden;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.BackupTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.TableSettings;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** BACKUP and RESTORE on one engine. */
class BackupStatementsTest {
  private static final String ROWS = "SELECT count(), sum(k), sum(length(s)) FROM ";

  @TempDir Path directory;

  private final SimDisk disk = new SimDisk(1);
  private final FaultyDisk watched = new FaultyDisk(disk);
  private Engine engine;
  private Session session;

  @BeforeEach
  void start() throws IOException {
    open();
    sql("CREATE DATABASE d COMMENT 'shop'");
    sql("CREATE TABLE d.t (k UInt32, s String) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k");
    sql("CREATE TABLE d.`a/ü` (k UInt32, s String) ENGINE = ReplacingMergeTree ORDER BY k");
    insert("d.t", 0);
    insert("d.`a/ü`", 0);
  }

  private void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST)
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))));
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(
                Destinations.NONE.withAllowedPath(directory).withDisk("sim", watched)));
    session = new Session(engine);
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    assertThat(
            new LocalDisk(directory).exists("data/tmp")
                ? new LocalDisk(directory).list("data/tmp")
                : List.of())
        .isEmpty();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private void insert(String table, int from) throws IOException {
    sql(
        "INSERT INTO %s SELECT number, toString(number) FROM numbers(%s, 10)"
            .formatted(table, from));
  }

  private String refused(ErrorCode code, String statement) {
    EngineException e = Assertions.assertThrows(EngineException.class, () -> sql(statement));
    assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    return e.getMessage();
  }

  private String tables(String database) throws IOException {
    return sql(
        "SELECT name, total_rows FROM system.tables WHERE database = '%s' ORDER BY name"
            .formatted(database));
  }

  @Test
  void statementsPrintAsTheyAreWritten() {
    for (String text :
        List.of(
            "BACKUP TABLE t TO File('a')",
            "BACKUP TABLE a.b AS c.d PARTITIONS 1, ID 'x', (1, 2), DATABASE x AS y EXCEPT TABLES a,"
                + " x.b, TABLE u ON CLUSTER c TO S3('u', 'k', 's') SETTINGS base_backup ="
                + " File('y'), id = 'x' ASYNC",
            "RESTORE ALL EXCEPT DATABASES q, r EXCEPT TABLES z.z FROM Disk('d', 'p')\n"
                + "FORMAT JSON")) {
      assertThat(Parser.statement(text).text()).isEqualTo(text);
    }
    assertThat(Parser.statement("BACKUP TABLE t TO File('a')")).isInstanceOf(BackupTable.class);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"b", "b.tar", "b.tar.gz", "b.tzst", "b.tar.xz", "b.zip"})
  void aDatabaseAndItsIncrementComeBackUnderAnotherName(String name) throws IOException {
    sql("CREATE TABLE d.spread AS d.t ENGINE = Distributed(c, d, t)");
    assertThat(sql("BACKUP DATABASE d TO File('%s')".formatted(name))).endsWith("BACKUP_CREATED");
    insert("d.t", 10);
    sql("BACKUP DATABASE d TO File('more-%s') SETTINGS base_backup = File('%<s')".formatted(name));

    assertThat(sql("RESTORE DATABASE d AS e FROM File('more-%s')".formatted(name)))
        .endsWith("RESTORED");
    sql("DROP DATABASE d");

    assertThat(sql(ROWS + "e.spread")).isEqualTo("20\t190\t30");
    assertThat(sql(ROWS + "e.`a/ü`")).isEqualTo("10\t45\t10");
    assertThat(sql("SELECT comment FROM system.databases WHERE name = 'e'")).isEqualTo("shop");
    refused(ErrorCode.BACKUP_ALREADY_EXISTS, "BACKUP DATABASE e TO File('%s')".formatted(name));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "`a'b` (k UInt32, s String DEFAULT 'x')",
        "`ENGINE = Log` (k UInt32, s String)",
        "`a(\\`\"` (k UInt32, s String, `b'(` UInt8 COMMENT ') ENGINE = Log')",
        "e (k UInt32, s String, engine UInt8, same UInt8 DEFAULT engine = k)"
      })
  void quotesAndKeywordsInADefinitionAreText(String table) throws IOException {
    String name = table.substring(0, table.indexOf(" (k "));
    sql("CREATE TABLE d." + table + " ENGINE = MergeTree ORDER BY k COMMENT 'c'");
    insert("d." + name + " (k, s)", 0);
    sql("BACKUP DATABASE d TO File('b')");

    sql("RESTORE DATABASE d AS e FROM File('b')");

    assertThat(sql(ROWS + "e." + name)).isEqualTo("10\t45\t10");
  }

  @Test
  void aTextIndexComesBackWithItsFiles() throws IOException {
    sql(
        "CREATE TABLE u (s String, INDEX i s TYPE text(tokenizer = ngrams(2))) ENGINE = MergeTree"
            + " ORDER BY tuple()");
    sql("INSERT INTO u SELECT toString(number) FROM numbers(1000)");
    sql("BACKUP TABLE u TO File('text.zip')");
    sql("RESTORE TABLE u AS w FROM File('text.zip')");

    assertThat(sql("SELECT count() FROM w WHERE hasAnyTokens(s, '42')")).isEqualTo("20");
    assertThat(
            sql(
                "SELECT uniqExact(data_compressed_bytes), count() FROM system.data_skipping_indices"
                    + " WHERE name = 'i'"))
        .isEqualTo("1\t2");
  }

  @Test
  @Tag("extended")
  void partitionsExceptionsAndStructureAreSelected() throws IOException {
    sql("CREATE TABLE u ENGINE = MergeTree ORDER BY k AS SELECT * FROM d.t");
    sql("BACKUP ALL EXCEPT DATABASES default EXCEPT TABLES d.`a/ü` TO File('some')");
    sql("BACKUP TABLE d.t AS d.odd PARTITION 1, TABLE u TO File('odd')");
    sql("BACKUP ALL TO File('empty') SETTINGS structure_only = 1");
    sql("DROP DATABASE d");

    refused(ErrorCode.UNKNOWN_DATABASE, "RESTORE TABLE d.t FROM File('some')");
    assertThat(refused(ErrorCode.BACKUP_ENTRY_NOT_FOUND, "RESTORE TABLE u FROM File('some')"))
        .contains("[d.t]");
    sql("RESTORE DATABASE d FROM File('empty')");
    assertThat(tables("d")).isEqualTo("a/ü\t0\nt\t0");
    sql("RESTORE TABLE d.t AS d.even PARTITIONS '0' FROM File('some')");
    sql("RESTORE ALL EXCEPT TABLES u FROM File('odd')");
    refused(
        ErrorCode.CANNOT_RESTORE_TABLE,
        "RESTORE ALL FROM File('some') SETTINGS create_table = 'create'");
    sql("RESTORE ALL FROM File('some') SETTINGS create_table = 'must exist'");

    assertThat(tables("d")).isEqualTo("a/ü\t0\neven\t5\nodd\t5\nt\t10");
    assertThat(sql("SELECT (SELECT sum(k) FROM d.even), sum(k) FROM d.odd")).isEqualTo("20\t25");
  }

  @Test
  @Tag("extended")
  void aTableWithRowsIsRefusedWithTheirNumberAndAgeBeforeAnythingIsCreated() throws IOException {
    sql("BACKUP DATABASE d TO File('b')");
    sql("DROP TABLE d.`a/ü`");

    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, "RESTORE ALL FROM File('b')"))
        .containsPattern("table d.t has 10 rows, in parts written since 2\\d{3}-");
    assertThat(tables("d")).isEqualTo("t\t10");
    for (int i = 0; i < 2; i++) {
      sql("RESTORE TABLE d.t FROM File('b') SETTINGS allow_non_empty_tables = true");
    }
    assertThat(tables("d")).isEqualTo("t\t30");
  }

  @Test
  void rowsThatArriveDuringTheCopyAreNoticedWhenThePartsAreAdded() throws IOException {
    sql("BACKUP TABLE d.t TO File('b')");
    sql("TRUNCATE TABLE d.t");
    Disk interrupting =
        whenOpening(new LocalDisk(directory.resolve("b")), "data.bin", () -> insert("d.t", 100));
    TableName name = TableName.of("d", "t");

    assertThatThrownBy(() -> engine.restoreTable(interrupting, name, name, false))
        .hasMessageContaining("has 10 rows");
    assertThat(sql("SELECT min(k) FROM d.t")).isEqualTo("100");
    assertThat(engine.backups().unfinishedRestores().list()).isEmpty();
    engine.restoreTable(interrupting, name, name, true); // takes the copies that were kept
  }

  private interface Action {
    void run() throws IOException;
  }

  /** A disk that runs an action once, before it opens a file of some name. */
  private static Disk whenOpening(Disk disk, String file, Action action) {
    AtomicBoolean done = new AtomicBoolean();
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (self, method, arguments) -> {
              if (method.getName().equals("open")
                  && arguments[0].toString().endsWith(file)
                  && !done.getAndSet(true)) {
                action.run();
              }
              return method.invoke(disk, arguments);
            });
  }

  @Test
  @Tag("extended")
  void pendingMutationsAndAltersAreInTheBackup() throws IOException {
    sql("SYSTEM STOP MERGES");
    sql("ALTER TABLE d.t RENAME COLUMN s TO text SETTINGS alter_sync = 0");
    sql(
        "ALTER TABLE d.t UPDATE text = 'it''s' IN PARTITION 1 WHERE k < 4 SETTINGS mutations_sync ="
            + " 0");
    sql("ALTER TABLE d.t DELETE WHERE k > 3 SETTINGS mutations_sync = 0");
    insert("d.t", 1000);
    sql("BACKUP TABLE d.t TO File('b')");
    sql("RESTORE TABLE d.t AS u FROM File('b')");
    sql("RESTORE TABLE d.t AS v FROM File('b') SETTINGS coppice_skip_mutations = 1");

    assertThat(directory.resolve("b/data/d/t/mutations/0000000005.txt"))
        .hasContent("block number: 5\ncommands: (DELETE WHERE k > 3)");
    assertThat(sql("SELECT text FROM u WHERE k <= 1000 ORDER BY k FORMAT TSVRaw").lines())
        .containsExactly("0", "it\\'s", "2", "it\\'s", "1000");
    assertThat(sql("SELECT count() FROM u")).isEqualTo("14");
    assertThat(sql("SELECT countIf(text = toString(k)) FROM v")).isEqualTo("20");
  }

  /** Earlier releases renamed the column in the parts, but not in the pending CLEAR. */
  @Test
  @Tag("extended")
  void aPendingClearOfAFormerNameIsRefused() throws IOException {
    sql("ALTER TABLE d.t RENAME COLUMN s TO text");
    sql("BACKUP TABLE d.t TO Disk('sim', 'new')");
    disk.createDirectories("old");
    try (BackupReader from = new BackupReader(disk.within("new"));
        BackupWriter to = new BackupWriter(disk.within("old"), new UUID(1, 1))) {
      for (BackupFile file : from.files("")) {
        to.add(file.name(), from.bytes(file.name()));
      }
      to.add(
          "data/d/t/mutations/0000000009.txt",
          ByteText.bytes("block number: 9\ncommands: (CLEAR COLUMN s), (DELETE WHERE k > 3)\n"));
      to.finish(from.made());
    }
    String restore = "RESTORE TABLE d.t AS u FROM Disk('sim', 'old')";
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, restore)).contains("CLEAR COLUMN s");
    assertThat(sql("EXISTS u")).isEqualTo("0");
    sql(restore + " SETTINGS coppice_skip_unknown_clears = 1");
    assertThat(sql("SELECT countIf(text != '') FROM u")).isEqualTo("4");
  }

  @Test
  @Tag("extended")
  void aPendingClearOfADroppedColumnStopsNoRestore() throws IOException {
    sql("SYSTEM STOP MERGES");
    sql("ALTER TABLE d.t CLEAR COLUMN s SETTINGS alter_sync = 0, mutations_sync = 0");
    sql("ALTER TABLE d.t DROP COLUMN s SETTINGS alter_sync = 0, mutations_sync = 0");
    sql("BACKUP TABLE d.t TO File('b')");
    sql("RESTORE TABLE d.t AS u FROM File('b')");
    assertThat(sql("SELECT count() FROM u")).isEqualTo("10");
  }

  /** Regression: this BACKUP was refused. */
  @Test
  @Tag("extended")
  void aBackupHasAPendingClearOfARenamedColumn() throws IOException {
    sql(
        "CREATE TABLE c (k Int32, x Int32, y Int32, m Int32 MATERIALIZED x + 1) ENGINE = MergeTree PARTITION BY k ORDER BY k");
    sql("INSERT INTO c VALUES (1, 10, 11), (2, 20, 21)");
    sql("SYSTEM STOP MERGES");
    sql("ALTER TABLE c CLEAR COLUMN x IN PARTITION 1 SETTINGS alter_sync = 0");
    sql("ALTER TABLE c RENAME COLUMN x TO z, RENAME COLUMN y TO x SETTINGS alter_sync = 0");
    sql("BACKUP TABLE c TO File('b')");
    sql("RESTORE TABLE c AS u FROM File('b')");
    assertThat(sql("SELECT z, x, m FROM u ORDER BY k").lines())
        .containsExactly("0\t11\t1", "20\t21\t21");
  }

  private void chain() throws IOException {
    sql("BACKUP DATABASE d TO Disk('sim', '1')");
    for (int i = 2; i <= 3; i++) {
      insert("d.t", 10 * i);
      sql(
          "BACKUP DATABASE d TO Disk('sim', '%s') SETTINGS base_backup = Disk('sim', '%s')"
              .formatted(i, i - 1));
    }
  }

  /** The files of backups, without the notes that increments leave with their bases. */
  private List<String> files(String below) throws IOException {
    List<String> files = new ArrayList<>();
    for (Disk.Entry entry : disk.list(below, name -> !name.equals(".increments"))) {
      String path = DiskPath.join(below, entry.name());
      files.addAll(entry.directory() ? files(path) : List.of(path));
    }
    return files;
  }

  @Test
  @Tag("slow")
  void aFlippedByteOrMissingFileAnywhereInAChainIsNamedBeforeATableExists() throws IOException {
    chain();
    // A resumed restore would not read the files that it has staged.
    String restore = "RESTORE DATABASE d AS e FROM Disk('sim', '3') SETTINGS coppice_resumable = 0";
    assertThat(files("")).hasSizeGreaterThan(30);
    for (String file : files("")) {
      byte[] bytes = disk.readAll(file, 1 << 20);
      byte[] flipped = bytes.clone();
      flipped[bytes.length / 2] ^= 1;
      AtomicFile.write(disk, file, flipped);
      assertThat(refused(ErrorCode.BACKUP_DAMAGED, restore)).contains(file);
      disk.delete(file);
      assertThatThrownBy(() -> sql(restore))
          .hasMessageContaining(file.endsWith(".backup") ? "'" + file.charAt(0) + "'" : file);
      assertThat(engine.databases()).doesNotContain("e");
      AtomicFile.write(disk, file, bytes);
    }
    long before = watched.operationCount();
    sql(restore);

    assertThat(sql(ROWS + "e.t")).isEqualTo(sql(ROWS + "d.t"));
    assertThat(watched.operations().stream().skip(before))
        .isNotEmpty()
        .noneMatch(one -> one.startsWith("list"));
  }

  /** Lets a backup fail when all its files are stored. */
  private void failAtTheManifest(String statement) throws IOException {
    long before = watched.operationCount();
    sql(statement.replace("'b'", "'trial'"));
    long manifest =
        watched.operations().stream()
            .skip(before)
            .takeWhile(one -> !one.matches("create .*/\\.backup.tmp"))
            .count();
    disk.deleteRecursively("trial");
    watched.failAt(watched.operationCount() + manifest);
    assertThatThrownBy(() -> sql(statement)).hasMessageContaining("the same statement resumes it");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"", " SETTINGS data_file_name_generator = 'checksum'"})
  void aResumedBackupHasThePresentRowsAndNoOtherFiles(String settings) throws IOException {
    String backup = "BACKUP DATABASE d TO Disk('sim', 'b')" + settings;
    failAtTheManifest(backup);
    for (String file : files("b").stream().filter(name -> !name.contains("/.")).limit(3).toList()) {
      AtomicFile.write(disk, file, new byte[(int) disk.sizeBytes(file)]);
    }
    AtomicFile.write(disk, "b/notes.txt", new byte[1]);
    insert("d.t", 10);
    sql("ALTER TABLE d.t DROP PARTITION 1");
    sql("ALTER TABLE d.t MODIFY COMMENT 'later'");
    refused(
        ErrorCode.BACKUP_ALREADY_EXISTS,
        "BACKUP DATABASE d TO Disk('sim', 'b') SETTINGS coppice_resumable = 0");

    sql(backup);
    sql(backup.replace("'b'", "'fresh'"));
    sql("RESTORE DATABASE d AS e FROM Disk('sim', 'b')");

    assertThat(sql(ROWS + "e.t")).isEqualTo("10\t90\t15");
    assertThat(sql(ROWS + "e.`a/ü`")).isEqualTo("10\t45\t10");
    disk.delete("b/notes.txt");
    assertThat(files("b").stream().map(name -> "fresh" + name.substring(1)))
        .isEqualTo(files("fresh"));
  }

  @Test
  void onlyItsOwnServerKnowsThatTheOwnerOfALockHasDied() throws IOException {
    String backup = "BACKUP DATABASE d TO Disk('sim', 'b')";
    failAtTheManifest(backup);
    Unfinished attempt = Unfinished.read(new DirectoryStore(disk, "b", false)).orElseThrow();
    AtomicFile.write(disk, "b/.lock", ByteText.bytes(attempt.attempt().toString()));
    engine.close();
    Files.delete(directory.resolve("data/uuid"));
    open();

    assertThat(refused(ErrorCode.BACKUP_ALREADY_EXISTS, backup)).contains("coppice_take_over");
    sql(backup + " SETTINGS coppice_take_over = 1");
    refused(ErrorCode.BACKUP_ALREADY_EXISTS, backup + " SETTINGS coppice_take_over = 1");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"3, .{3}/.{29}", "0, .{32}", "31, .{31}/.", "40, .{32}"})
  void filesCanBeNamedByTheirChecksums(int prefix, String pattern) throws IOException {
    String settings =
        "SETTINGS data_file_name_generator = 'checksum', data_file_name_prefix_length = " + prefix;
    sql("BACKUP DATABASE d TO Disk('sim', '1') " + settings);
    insert("d.t", 10);
    List<String> written = files("1");
    sql("ALTER TABLE d.t MODIFY COMMENT 'more'");
    sql("BACKUP DATABASE d TO Disk('sim', '2') " + settings + ", base_backup = Disk('sim', '1')");
    sql("RESTORE DATABASE d AS e FROM Disk('sim', '2')");

    assertThat(sql(ROWS + "e.t")).isEqualTo("20\t190\t30");
    assertThat(written).allMatch(name -> name.matches("1/(.backup|" + pattern + ")"));
    assertThat(sql("SELECT num_entries + 1 FROM system.backups LIMIT 1"))
        .isEqualTo("" + written.size());
    assertThat(sql("SELECT settings FROM system.backups LIMIT 1"))
        .contains("'data_file_name_generator':'");
    refused(
        ErrorCode.WRONG_BACKUP_SETTINGS,
        "BACKUP ALL TO File('b') SETTINGS data_file_name_generator = 'x'");
  }

  @Test
  void anIncrementIsRefusedIfItsBaseHasLostAFile() throws IOException {
    chain();
    disk.delete("1/data/d/t/0_1_1_0/data.bin");

    assertThat(
            refused(
                ErrorCode.BACKUP_DAMAGED,
                "BACKUP DATABASE d TO Disk('sim', '4') SETTINGS base_backup = Disk('sim', '3')"))
        .contains("1/data/d/t/0_1_1_0/data.bin", "no such file");
    assertThat(disk.exists("4")).isFalse();
    refused(
        ErrorCode.WRONG_BASE_BACKUP,
        "RESTORE DATABASE d AS e FROM Disk('sim', '3') SETTINGS base_backup = Disk('sim', '1')");
  }

  @Test
  void anIncrementWithoutChangesReadsNoColumnData() throws IOException {
    FaultyDisk data = new FaultyDisk(new SimDisk(2));
    try (Engine other = Engine.open(EngineConfig.on(data).withBackgroundThreads(0))) {
      other.backups().configure(engine.backups().config());
      new Session(other)
          .execute("CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)")
          .close();
      Backup full = Backup.to(BackupLocation.disk("sim", "1"), Backup.all());
      other.backups().run(full);
      long before = data.operationCount();

      BackupState state =
          other
              .backups()
              .run(
                  Backup.to(BackupLocation.disk("sim", "2"), Backup.all())
                      .withBase(full.location()));

      assertThat(data.operations().stream().skip(before))
          .isNotEmpty()
          .noneMatch(one -> one.endsWith(".bin"));
      assertThat(state.totals().storedFiles()).isZero();
      assertThat(files("2")).containsExactly("2/.backup");
    }
  }

  @Test
  void aFileThatGrewIsStoredAsItsTail() throws IOException {
    sql("BACKUP TABLE d.t TO Disk('sim', '1')");
    sql("ALTER TABLE d.t MODIFY COMMENT 'more'");
    sql("BACKUP TABLE d.t TO Disk('sim', '2') SETTINGS base_backup = Disk('sim', '1')");
    sql("RESTORE TABLE d.t AS u FROM Disk('sim', '2')");

    assertThat(disk.readAll("2/metadata/d/t.sql", 99)).asString().isEqualTo("\nCOMMENT 'more'");
    assertThat(sql("SELECT comment, total_rows FROM system.tables WHERE name = 'u'"))
        .isEqualTo("more\t10");
  }

  @Test
  @Tag("extended")
  void viewsOfClickHouseAreKeptAndTablesWithOtherDataAreRefused() throws IOException {
    try (InputStream in =
        new GZIPInputStream(
            Files.newInputStream(Golden.root().resolve("backup-26.7/db_all.tar.gz")))) {
      Golden.unpackTar(in, directory);
    }
    assertThat(refused(ErrorCode.NOT_IMPLEMENTED, "RESTORE DATABASE d AS e FROM File('db_all')"))
        .contains("d.lg", "EXCEPT TABLES");
    sql("RESTORE DATABASE d AS e EXCEPT TABLES lg, tl, me FROM File('db_all')");
    engine.close();
    open();
    sql("BACKUP DATABASE e AS f TO File('again')");

    assertThat(sql("SELECT count(), sum(k) FROM e.t")).isEqualTo("100\t4950");
    assertThat(sql("SELECT count() FROM e.`we ird/t`")).isEqualTo("5");
    assertThat(directory.resolve("again/metadata/f/v.sql"))
        .content()
        .matches(
            "CREATE VIEW f.v UUID '[-0-9a-f]+'\\s+\\(\\s*`k` UInt64\\s*\\)\\s+AS SELECT k\\s+FROM"
                + " f.t");
  }

  @Test
  @Tag("extended")
  void aThrottledBackupRunsBesideInsertsAndMergesAndLeavesNothingWhenCancelled()
      throws IOException {
    engine.backups().configure(engine.backups().config().withConcurrency(false, true));
    BackupOperation slow =
        engine
            .backups()
            .start(
                Backup.to(BackupLocation.file("slow"), Backup.all())
                    .withSetting("max_backup_bandwidth", Literal.IntegerLiteral.of(1)));
    insert("d.t", 10);
    sql("OPTIMIZE TABLE d.t FINAL");
    refused(ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED, "BACKUP ALL TO File('other')");
    assertThat(sql("SELECT name, status FROM system.backups"))
        .endsWith("slow\\')\tCREATING_BACKUP");

    slow.cancel();

    assertThat(slow.await(Duration.ofMinutes(1)).status())
        .isEqualTo(BackupState.Status.BACKUP_CANCELLED);
    assertThat(directory.resolve("slow").toFile().list()).isNullOrEmpty();
    assertThat(sql("BACKUP ALL TO File('slow') SETTINGS id = 'a<b'"))
        .isEqualTo("a<b\tBACKUP_CREATED");
    assertThat(
            sql(
                "SELECT num_files > num_entries, total_size > 0, error FROM system.backups WHERE id"
                    + " = 'a<b'"))
        .isEqualTo("1\t1\t");
    sql("BACKUP ALL TO File('last') SETTINGS max_backup_bandwidth = 1 ASYNC"); // closing cancels it
  }

  @Test
  void badStatementsAreRefusedWithClickHousesCodes() throws IOException {
    refused(ErrorCode.UNKNOWN_TABLE, "BACKUP TABLE nothing TO File('b')");
    refused(ErrorCode.UNKNOWN_DATABASE, "BACKUP DATABASE nothing TO File('b')");
    refused(ErrorCode.BACKUP_NOT_FOUND, "RESTORE ALL FROM File('b')");
    refused(
        ErrorCode.BACKUP_NOT_FOUND, "BACKUP ALL TO File('b') SETTINGS base_backup = File('none')");
    refused(ErrorCode.BACKUP_IS_EMPTY, "BACKUP ALL EXCEPT DATABASES d, default TO File('b')");
    refused(
        ErrorCode.BACKUP_ENTRY_ALREADY_EXISTS,
        "BACKUP TABLE d.t AS x, TABLE d.`a/ü` AS x TO File('b')");
    refused(ErrorCode.BACKUP_ENGINE_NOT_FOUND, "BACKUP ALL TO AzureBlobStorage('b')");
    refused(ErrorCode.BAD_ARGUMENTS, "BACKUP ALL TO File('')");
    refused(ErrorCode.BAD_ARGUMENTS, "BACKUP ALL TO Disk('sim', '../b')");
    refused(ErrorCode.BAD_ARGUMENTS, "BACKUP ALL TO File('b.tgz') SETTINGS compression_level = 10");
    refused(ErrorCode.NOT_IMPLEMENTED, "BACKUP ALL TO File('b.zip') SETTINGS password = 'x'");
    refused(ErrorCode.UNKNOWN_SETTING, "BACKUP ALL TO File('b') SETTINGS structure_onyl = 1");
    refused(ErrorCode.NO_ELEMENTS_IN_CONFIG, "BACKUP ALL ON CLUSTER c TO File('b')");
    sql("BACKUP ALL TO File('b')"); // the failures have left nothing
    assertThat(directory).isDirectoryNotContaining("glob:**/b.tgz*");
    sql("SET readonly = 1");
    refused(ErrorCode.READONLY, "BACKUP ALL TO File('c')");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      value = {
        "Int64 DEFAULT k + 4 | Int64 | 11",
        "Int64 MATERIALIZED k + 4 | Int64 DEFAULT 7 | 11",
        "Int64 | Int64 DEFAULT 7 | 0",
        "Nullable(Int64) | Nullable(Int64) DEFAULT 7 | 0",
        "Int64 ALIAS k + 4 | Int64 MATERIALIZED k + 4 | 11"
      })
  void aColumnThatAPartLacksKeepsItsValuesInATableWithAnotherDefault(
      String old, String now, String sum) throws IOException {
    sql("CREATE TABLE a (k Int64) ORDER BY k");
    sql("INSERT INTO a VALUES (1)");
    sql("ALTER TABLE a ADD COLUMN v " + old);
    sql("INSERT INTO a (k) VALUES (2)");
    sql("BACKUP TABLE a TO File('a')");
    sql("CREATE TABLE b (k Int64, v " + now + ") ORDER BY k");
    sql("RESTORE TABLE a AS b FROM File('a')");
    assertThat(sql("SELECT sum(ifNull(v, 0)) FROM b").strip()).isEqualTo(sum);
    if (!old.contains("ALIAS")) {
      sql("ALTER TABLE b REPLACE PARTITION tuple() FROM a");
      assertThat(sql("SELECT sum(ifNull(v, 0)) FROM b").strip()).isEqualTo(sum);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"ALIAS 'x'", "EPHEMERAL"})
  void aStoredColumnIsNotRestoredIntoOneThatIsNot(String kind) throws IOException {
    sql("BACKUP TABLE d.t TO File('a')");
    sql("CREATE TABLE b (k UInt32, s String " + kind + ") PARTITION BY k % 2 ORDER BY k");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, "RESTORE TABLE d.t AS b FROM File('a')");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aRestoredProjectionIsNotTakenForAnotherOfItsName(boolean addedLater) throws IOException {
    String create =
        "CREATE TABLE %s (k Int64, v Int64%s) ORDER BY tuple() SETTINGS index_granularity = 8";
    String other = "PROJECTION p (SELECT * ORDER BY k)";
    sql(create.formatted("a", ", PROJECTION p (SELECT * ORDER BY v)"));
    sql("INSERT INTO a SELECT number % 10, number FROM numbers(1000)");
    sql("BACKUP TABLE a TO File('a')");
    sql(create.formatted("b", addedLater ? "" : ", " + other));
    sql("RESTORE TABLE a AS b FROM File('a')");
    if (addedLater) {
      sql("ALTER TABLE b ADD " + other);
    }
    assertThat(sql("SELECT sum(v) FROM b WHERE k = 3").strip()).isEqualTo("49800");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "INDEX i a TYPE minmax, RESTORE TABLE t FROM File('t')",
    "INDEX i b TYPE set(10), RESTORE TABLE t FROM File('t')",
    "PROJECTION p (SELECT * ORDER BY a), RESTORE TABLE t FROM File('t')",
    "PROJECTION p (SELECT * ORDER BY a), ALTER TABLE t REPLACE PARTITION tuple() FROM old"
  })
  void whatWasBuiltOfAFormerAliasHidesNoRows(String element, String refill) throws IOException {
    sql(
        "CREATE TABLE t (k Int64, v Int64, w Int64, a Int64 ALIAS v, b Int64 ALIAS a + 1, %s) ORDER BY k SETTINGS index_granularity = 4"
            .formatted(element));
    sql("INSERT INTO t SELECT number, number, 99 - number FROM numbers(100)");
    sql("BACKUP TABLE t TO File('t')");
    sql("RESTORE TABLE t AS old FROM File('t')");
    sql("ALTER TABLE t MODIFY COLUMN a Int64 ALIAS w");
    sql("TRUNCATE TABLE t");
    sql(refill);
    String query = "SELECT k FROM %s WHERE %s = 90 AND %<s + 1 = 91";
    assertThat(sql(query.formatted("t", "w"))).isEqualTo("9");
    assertThat(sql(query.formatted("old", "v") + " SETTINGS max_rows_to_read = 20"))
        .isEqualTo("90");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "ALIAS, DELETE WHERE c = 2, v, 2",
    "ALIAS, UPDATE v = c WHERE 1, v, 6",
    "MATERIALIZED, UPDATE v = 5 WHERE k = 1, c, 14"
  })
  void aPendingMutationKeepsTheExpressionsOfItsTable(
      String kind, String command, String column, String sum) throws IOException {
    String create = "CREATE TABLE %s (k Int64, v Int64, c Int64 %s v * %s) ORDER BY k";
    sql(create.formatted("a", kind, 2));
    sql(create.formatted("b", kind, 1));
    sql("INSERT INTO a VALUES (1, 1), (2, 2)");
    sql("SYSTEM STOP MERGES a");
    sql("ALTER TABLE a %s SETTINGS mutations_sync = 0".formatted(command));
    sql("BACKUP TABLE a TO File('a')");
    sql("RESTORE TABLE a AS b FROM File('a')");
    assertThat(sql("SELECT sum(%s) FROM b".formatted(column))).isEqualTo(sum);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "0, RESTORE TABLE a AS b FROM File('a')",
    "1, RESTORE TABLE a AS b FROM File('a')",
    "0, ALTER TABLE b REPLACE PARTITION tuple() FROM a"
  })
  void theTtlOfAFormerTableDeletesNoRows(int pending, String fill) throws IOException {
    sql("CREATE TABLE a (k Int64) ORDER BY k");
    sql("INSERT INTO a VALUES (1)");
    sql("ALTER TABLE a ADD COLUMN d Date DEFAULT '2000-06-01'");
    sql("SYSTEM STOP MERGES a");
    sql(
        "ALTER TABLE a MODIFY TTL d + 1 SETTINGS alter_sync = 0, mutations_sync = 0, materialize_ttl_after_modify = "
            + pending);
    sql("BACKUP TABLE a TO File('a')");
    sql("CREATE TABLE b (k Int64, d Date) ORDER BY k TTL d + INTERVAL 100 YEAR");
    sql(fill);
    assertThat(sql("SELECT k, d FROM b")).isEqualTo("1\t2000-06-01");
  }

  @Test
  void aPartThatIsRewrittenByItsOldDefaultsSurvivesAPowerCut() throws IOException {
    try (TieredWorld world = new TieredWorld(1)) {
      world.sql(
          "CREATE TABLE a (k Int64) ORDER BY k",
          "INSERT INTO a VALUES (1)",
          "ALTER TABLE a ADD COLUMN v Int64 DEFAULT 5",
          "BACKUP TABLE a TO Disk('backups', 'a')",
          "CREATE TABLE b (k Int64, v Int64 DEFAULT 6) ORDER BY k",
          "RESTORE TABLE a AS b FROM Disk('backups', 'a')");
      world.restart();
      assertThat(world.sql("SELECT k, v FROM b")).isEqualTo("1 5");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "5, a MOVE PARTITION tuple() TO TABLE b",
    "6, a MOVE PARTITION tuple() TO TABLE b",
    "6, b ATTACH PARTITION tuple() FROM a",
    "6, b REPLACE PARTITION tuple() FROM a"
  })
  void soDoesOneFromATableThatSyncsNoFiles(int value, String copy) throws IOException {
    try (TieredWorld world = new TieredWorld(1)) {
      world.sql(
          "CREATE TABLE a (k Int64) ORDER BY k",
          "INSERT INTO a VALUES (1)",
          "ALTER TABLE a ADD COLUMN v Int64 DEFAULT 5",
          "ALTER TABLE a MODIFY SETTING fsync_after_insert = 0, fsync_part_directory = 0",
          "CREATE TABLE b (k Int64, v Int64 DEFAULT %s) ORDER BY k".formatted(value),
          "ALTER TABLE " + copy);
      world.restart();
      assertThat(world.sql("SELECT k, v FROM b")).isEqualTo("1 5");
    }
  }

  /** Regression: the target got hard links to files that nobody had synced. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "fsync_after_insert, default, ALTER TABLE a MOVE PARTITION tuple() TO TABLE b",
    "fsync_after_insert, default, ALTER TABLE b ATTACH PARTITION tuple() FROM a",
    "fsync_after_insert, default, BEGIN;ALTER TABLE b REPLACE PARTITION tuple() FROM a;COMMIT",
    "fsync_after_insert, default, DROP TABLE b;CREATE TABLE b CLONE AS a ENGINE = MergeTree ORDER BY k SETTINGS fsync_after_insert = 1",
    "fsync_after_insert, far, ALTER TABLE a MOVE PARTITION tuple() TO TABLE b",
    "min_rows_to_fsync_after_merge, default, OPTIMIZE TABLE a FINAL;ALTER TABLE b REPLACE PARTITION tuple() FROM a"
  })
  void soDoesAPartThatWasNeverSynced(String setting, String place, String copy) throws IOException {
    StoragePolicy policy = StoragePolicy.of("one", Volume.of("main", place));
    try (TieredWorld world = new TieredWorld(1, policy)) {
      String create =
          "CREATE TABLE %s (k Int64, v Int64, PROJECTION p (SELECT k ORDER BY v)) ORDER BY k SETTINGS storage_policy = 'one'";
      world.sql(
          create.formatted("a") + ", " + setting + " = 0",
          create.formatted("b"),
          "INSERT INTO a VALUES (1, 5)");
      Session client = new Session(world.engine);
      for (String statement : copy.split(";", -1)) {
        Texts.tsv(client, world.engine.allocator(), statement);
      }
      world.restart();
      assertThat(world.sql("SELECT k, v FROM b")).isEqualTo("1 5");
      assertThat(world.sql("CHECK TABLE b SETTINGS check_query_single_value_result = 1"))
          .isEqualTo("1");
    }
  }

  /** Regression: the new part had marks of streams, but no list of them. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "ALTER TABLE a DELETE WHERE k = 1 SETTINGS mutations_sync = 1, 2",
    "INSERT INTO a VALUES (3), 6",
    "ALTER TABLE a DROP PARTITION tuple(), 0"
  })
  void theClassicProfileWritesCompactPartsThatCanBeRead(String change, String sum)
      throws IOException {
    EngineConfig config = EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0);
    try (Engine classic = Engine.open(config.withProfile(TableSettings.Profile.CLASSIC))) {
      Session client = new Session(classic);
      for (String statement :
          List.of(
              "CREATE TABLE a (k Int64) ORDER BY k SETTINGS index_granularity_bytes = 100000, min_bytes_for_wide_part = 100000",
              "INSERT INTO a VALUES (1), (2)",
              change)) {
        Texts.tsv(client, classic.allocator(), statement);
      }
      assertThat(Texts.tsv(client, classic.allocator(), "SELECT sum(k) FROM a")).isEqualTo(sum);
    }
  }

  @Test
  @Tag("extended")
  void anImplicitIndexDoesNotOutliveATableWithoutIt() throws IOException {
    String create =
        "CREATE TABLE %s (k Int64, v Int64) ORDER BY k SETTINGS min_bytes_for_wide_part = 0, add_minmax_index_for_numeric_columns = %s";
    sql(create.formatted("a", 1));
    sql(create.formatted("b", 0));
    sql("INSERT INTO a VALUES (1, 1)");
    sql("BACKUP TABLE a TO File('a')");
    sql("RESTORE TABLE a AS b FROM File('a')");
    sql("ALTER TABLE b UPDATE v = 9 WHERE 1");
    sql("ALTER TABLE a REPLACE PARTITION tuple() FROM b");
    assertThat(sql("SELECT k FROM a WHERE v = 9")).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void restoredRowsExpireByTheRuleOfTheirNewTable() throws IOException {
    String create = "CREATE TABLE %s (d Date) ORDER BY d TTL d + INTERVAL %s YEAR";
    sql(create.formatted("a", 1));
    sql("SYSTEM STOP MERGES a");
    sql("INSERT INTO a VALUES ('2000-06-01')");
    sql("BACKUP TABLE a TO File('a')");
    sql(create.formatted("b", 100));
    sql("RESTORE TABLE a AS b FROM File('a')");
    assertThat(
            sql("SELECT rows, toYear(delete_ttl_info_max) FROM system.parts WHERE table = 'b' AND active")
                .strip())
        .isEqualTo("1\t2100");
  }
}
