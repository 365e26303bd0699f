package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.table.SyncMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A CREATE with rows happens whole or not at all, whatever ends it. */
@Tag("sweep")
@Timeout(900)
class StagedTableTest {
  private static final long SEED = Seeds.seed();
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final String PLAIN = "MergeTree PARTITION BY k % 2 ORDER BY k";
  private static final String TENFOLD = " AS SELECT k * 10 AS k FROM t";

  /** Statements on the tables t, with the rows 1 and 2, and r, and the view v of t. */
  enum Case {
    CREATE("CREATE TABLE n ENGINE = " + PLAIN + TENFOLD),
    REPLACE("REPLACE TABLE t ENGINE = " + PLAIN + TENFOLD),
    CLONE("CREATE TABLE n CLONE AS t"),
    REPLACING_CLONE("CREATE OR REPLACE TABLE r CLONE AS t"),
    POPULATE("CREATE OR REPLACE MATERIALIZED VIEW v ENGINE = " + PLAIN + " POPULATE" + TENFOLD),
    REPLICATED("CREATE TABLE n ENGINE = ReplicatedMergeTree('/n', 'a') ORDER BY k" + TENFOLD),
    REPLACING_REPLICATED(
        "CREATE OR REPLACE TABLE r ENGINE = ReplicatedMergeTree('/n', 'a') ORDER BY k" + TENFOLD),
    RENAME("RENAME TABLE t TO n, v TO w"),
    RENAME_COLUMN("ALTER TABLE r RENAME COLUMN k TO j");

    final String statement;

    Case(String statement) {
      this.statement = statement;
    }
  }

  private SimKeeper keeper;

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  private Engine open(Disk disk, Ensemble ensemble) {
    return Engine.open(
        EngineConfig.on(disk)
            .withThreads(1)
            .withBackgroundThreads(0)
            .withReplication(
                ReplicationConfig.of(ensemble).withTransport(new InProcessTransport())));
  }

  private static String sql(Engine engine, String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private static void prepare(Engine engine) throws IOException {
    sql(engine, "CREATE TABLE t (k UInt16) ENGINE = " + PLAIN);
    sql(
        engine,
        "CREATE TABLE r (k UInt16) ENGINE = ReplicatedMergeTree('/r', 'a') ORDER BY tuple()");
    sql(engine, "CREATE MATERIALIZED VIEW v ENGINE = " + PLAIN + " AS SELECT k FROM t");
    sql(engine, "CREATE MATERIALIZED VIEW copier TO r AS SELECT k FROM t");
    sql(engine, "INSERT INTO t VALUES (1), (2)");
  }

  /** The definitions and rows of all tables, and the replicas that have ever been active. */
  private String state(Engine engine, Disk disk) throws IOException {
    List<String> lines = new ArrayList<>();
    Set<String> directories = new TreeSet<>();
    for (Storage table : engine.storages()) {
      table
          .table()
          .flatMap(Table::replica)
          .ifPresent(replica -> replica.sync(SyncMode.DEFAULT, Duration.ofMinutes(1)));
      directories.add(table.uuid().toString());
      if (!table.name().table().startsWith(".inner")) {
        lines.add(
            table.create().text()
                + sql(engine, "SELECT * FROM " + table.name().text() + " ORDER BY 1"));
      }
    }
    engine.databaseEntries().forEach(database -> directories.add(database.uuid().toString()));
    for (Disk.Entry prefix : disk.list("store")) {
      disk.list("store/" + prefix.name()).stream()
          .map(Disk.Entry::name)
          .filter(name -> !directories.contains(name))
          .forEach(lines::add);
    }
    disk.list("metadata_dropped").forEach(file -> lines.add(file.name()));
    keeper.paths().stream()
        .filter(path -> path.endsWith("/host") && !keeper.get(path).orElseThrow().text().isEmpty())
        .sorted()
        .forEach(lines::add);
    return String.join("\n", lines);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aPowerCutLeavesTheOldStateOrTheNewOne(Case what) throws IOException {
    String before;
    String after;
    keeper = new SimKeeper(TimeSource.system());
    SimDisk whole = new SimDisk(SEED);
    try (Ensemble ensemble = keeper.connect();
        Engine engine = open(whole, ensemble)) {
      prepare(engine);
      before = state(engine, whole);
      sql(engine, what.statement);
      after = state(engine, whole);
    }
    assertThat(after).isNotEqualTo(before);
    Random random = new Random(SEED);
    int stride = Sweep.size(41, 3);
    boolean acknowledged = false;
    for (int cut = random.nextInt(stride); !acknowledged; cut += stride) {
      keeper = new SimKeeper(TimeSource.system());
      SimDisk disk = new SimDisk(random.nextLong());
      acknowledged = runUntilCut(disk, what, cut);
      SimDisk rebooted = disk.reboot();
      try (Ensemble ensemble = keeper.connect();
          Engine engine = open(rebooted, ensemble)) {
        String found = state(engine, rebooted);
        if (!acknowledged && found.equals(before) && what != Case.RENAME_COLUMN) {
          sql(engine, what.statement);
          found = state(engine, rebooted);
        }
        assertThat(found)
            .as("cut %d", cut)
            .isIn(
                acknowledged || what != Case.RENAME_COLUMN
                    ? List.of(after)
                    : List.of(before, after));
      }
    }
  }

  /** A machine without power sends nothing to the keeper either. */
  private boolean runUntilCut(SimDisk disk, Case what, int cut) throws IOException {
    boolean acknowledged = false;
    try (Ensemble ensemble = new PoweredEnsemble(keeper.connect(), disk);
        Engine engine = open(disk, ensemble)) {
      prepare(engine);
      disk.crashAt(disk.operations() + cut);
      sql(engine, what.statement + (what == Case.RENAME_COLUMN ? " SETTINGS alter_sync = 0" : ""));
      acknowledged = true;
    } catch (IOException | EngineException e) {
      assertThat(disk.crashed()).as("%s", e).isTrue();
    }
    disk.crash();
    return acknowledged;
  }

  private record PoweredEnsemble(Ensemble ensemble, SimDisk disk) implements Ensemble {
    @Override
    public Coordinator session() {
      if (disk.crashed()) {
        throw new EngineException(ErrorCode.KEEPER_EXCEPTION, "the power is off");
      }
      return ensemble.session();
    }

    @Override
    public void close() {
      ensemble.close();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE n ENGINE = MergeTree ORDER BY k",
        "CREATE OR REPLACE TABLE t ENGINE = Memory",
        "CREATE OR REPLACE TABLE r ENGINE = ReplicatedMergeTree('/n', 'a') ORDER BY k",
        "CREATE OR REPLACE MATERIALIZED VIEW v ENGINE = ReplicatedMergeTree('/n', 'a') ORDER BY k POPULATE"
      })
  void aStatementThatFailsOrRunsOutOfTimeLeavesNothing(String head) throws IOException {
    keeper = new SimKeeper(TimeSource.system());
    SimDisk disk = new SimDisk(SEED);
    try (Ensemble ensemble = keeper.connect();
        Engine engine = open(disk, ensemble)) {
      prepare(engine);
      String before = state(engine, disk);
      assertThatThrownBy(() -> sql(engine, head + " AS SELECT k + throwIf(k = 2) AS k FROM t"))
          .hasMessageContaining("throwIf");
      assertThat(state(engine, disk)).isEqualTo(before);
      Session limited = new Session(engine);
      limited.execute("SET max_execution_time = 0.05").close();
      assertThatThrownBy(
              () ->
                  limited
                      .execute(
                          head
                              + " AS SELECT k FROM t, numbers(1000000) AS a, numbers(1000000) AS b WHERE sipHash64(k, a.number, b.number) = 1")
                      .close())
          .hasMessageContaining("max_execution_time");
      assertThat(state(engine, disk)).isEqualTo(before);
      sql(engine, "INSERT INTO t VALUES (3)");
    }
  }
}
