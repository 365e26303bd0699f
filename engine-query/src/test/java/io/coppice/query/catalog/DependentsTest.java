package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.Permissions;
import io.coppice.fixtures.Sweep;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Walks each kind of dependent through each change of a name. A dependent answers as before, also
 * after a restart or a crash, and a restricted user sees no more than before under any name.
 */
@Tag("sweep")
class DependentsTest {
  private static final long SEED = Seeds.seed();
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final String COLUMNS = "(id UInt64, tenant String, card String)";
  private static final String ROWS = "VALUES (1, 'a', 'c1'), (2, 'b', 'c2')";
  private static final String DICTIONARY =
      "CREATE DICTIONARY {db}.%s (id UInt64, card String) PRIMARY KEY id SOURCE(CLICKHOUSE(%s)) LAYOUT(DIRECT())";

  /** How the statements run, and where the tables and users are kept. */
  enum Place {
    PLAIN,
    REPLICATED_TABLES,
    ON_CLUSTER,
    REPLICATED_DATABASE,
    USERS_IN_ZOOKEEPER
  }

  /**
   * Something that names the table {@code d.t}.
   *
   * @param probe statements whose last gives {@code c1} and {@code c2} if it reads the rows
   */
  private record Dependent(List<String> setup, List<String> probe) {
    static Dependent of(String probe, String... setup) {
      return new Dependent(List.of(setup), List.of(probe.split("; ", -1)));
    }
  }

  private static final List<Dependent> DEPENDENTS =
      List.of(
          Dependent.of("SELECT card FROM {db}.v", "CREATE VIEW d.v AS SELECT d.t.card FROM t"),
          Dependent.of(
              "SELECT card FROM {db}.by_call",
              "CREATE VIEW d.asked AS SELECT card FROM t WHERE id > {n:UInt8}",
              "CREATE VIEW d.by_call AS SELECT card FROM d.asked(n = 0)"),
          Dependent.of(
              "SELECT card FROM {db}.buffered",
              "CREATE TABLE d.buffered " + COLUMNS + " ENGINE = Buffer(d, t, 1, 1, 1, 1, 1, 1, 1)"),
          Dependent.of(
              "SELECT card FROM {db}.of_table", DICTIONARY.formatted("of_table", "TABLE 't'")),
          Dependent.of(
              "SELECT card FROM {db}.of_query",
              DICTIONARY.formatted("of_query", "DB 'd' QUERY 'SELECT id, card FROM t'")),
          Dependent.of(
              "SELECT card FROM {db}.filtered",
              DICTIONARY.formatted(
                  "filtered",
                  "TABLE 't' WHERE 'dictHas(''d.of_table'', id) AND id IN (SELECT id FROM d.t)'")),
          Dependent.of(
              "SELECT card FROM {db}.looking",
              "CREATE VIEW d.looking AS SELECT dictGet('of_query', 'card', id) AS card FROM dictionary('d.of_table')"),
          Dependent.of(
              "TRUNCATE TABLE {db}.filled; INSERT INTO {db}.filled (id) VALUES (1), (2); SELECT card FROM {db}.filled",
              "CREATE TABLE d.filled (id UInt64, card String DEFAULT dictGet('of_table', 'card', id), CONSTRAINT known CHECK dictHas('d.of_query', id)) ENGINE = MergeTree ORDER BY id"),
          Dependent.of(
              "TRUNCATE TABLE {db}.asking; INSERT INTO {db}.asking (id) VALUES (1), (2); SELECT card FROM {db}.asking",
              "CREATE TABLE d.labels (id UInt64, card String DEFAULT dictGet('of_table', 'card', id)) ENGINE = Join(ANY, LEFT, id)",
              "INSERT INTO d.labels (id) VALUES (1), (2)",
              "CREATE TABLE d.asking (id UInt64, card String MATERIALIZED joinGet('labels', 'card', id)) ENGINE = MergeTree ORDER BY id"),
          Dependent.of(
              "TRUNCATE TABLE {db}.joined; INSERT INTO {db}.events VALUES (1), (2); SELECT card FROM {db}.joined",
              "CREATE TABLE d.events (id UInt64) ENGINE = Null",
              "CREATE TABLE d.joined (card String) ENGINE = MergeTree ORDER BY card",
              "CREATE MATERIALIZED VIEW d.joining TO d.joined AS SELECT card FROM events JOIN t USING id"),
          Dependent.of(
              "TRUNCATE TABLE {db}.copied; SYSTEM REFRESH VIEW {db}.copying; SYSTEM WAIT VIEW {db}.copying; SELECT card FROM {db}.copied",
              "CREATE TABLE d.copied (card String) ENGINE = MergeTree ORDER BY card",
              "CREATE MATERIALIZED VIEW d.copying REFRESH EVERY 100 YEAR APPEND TO d.copied EMPTY AS SELECT card FROM t"));

  /** By user. Each may read the id of the first row, and not the card of the second. */
  private static final Map<String, String> RESTRICTIONS =
      new TreeMap<>(
          Map.of(
              "by_policy",
              "GRANT SELECT ON *.* TO by_policy; CREATE ROW POLICY p ON d.t USING t.tenant = 'a' AS RESTRICTIVE TO by_policy",
              "by_subquery",
              "GRANT SELECT ON *.* TO by_subquery; CREATE TABLE d.members (name String) ENGINE = MergeTree ORDER BY name; INSERT INTO d.members VALUES ('a'); CREATE ROW POLICY q ON d.t USING tenant IN (SELECT name FROM members) TO by_subquery",
              "by_revoke",
              "GRANT SELECT ON *.* TO by_revoke; REVOKE SELECT(card) ON d.t FROM by_revoke",
              "by_role",
              "CREATE ROLE analyst; GRANT SELECT ON *.* TO analyst; REVOKE SELECT ON d.t FROM analyst; GRANT SELECT(id) ON d.t TO analyst; GRANT analyst TO by_role"));

  /**
   * @param database where the dependents are afterwards
   * @param tables all that have the rows afterwards
   */
  private record Change(String statements, String database, List<String> tables) {
    static Change of(String statements, String... tables) {
      return new Change(statements, "d", List.of(tables));
    }

    /** A Replicated database renames one table at a time, within itself. */
    boolean fits(Place place) {
      return place != Place.REPLICATED_DATABASE
          || !statements.matches(".*(RENAME DATABASE|e\\.t|, d\\.n TO|UNDROP|RESTORE).*");
    }
  }

  private static final String SUCCESSOR =
      "CREATE TABLE d.n " + COLUMNS + " ENGINE = {engine} ORDER BY (id, tenant); ";
  private static final String FILLED = "INSERT INTO d.n " + ROWS + "; ";

  private static final List<Change> CHANGES =
      List.of(
          Change.of("RENAME TABLE d.t TO d.o", "d.o"),
          Change.of("RENAME TABLE d.t TO e.t", "e.t"),
          Change.of("RENAME TABLE d.t TO d.o; RENAME TABLE d.o TO d.t", "d.t"),
          Change.of(SUCCESSOR + FILLED + "EXCHANGE TABLES d.t AND d.n", "d.t", "d.n"),
          Change.of(SUCCESSOR + FILLED + "EXCHANGE TABLES d.n AND d.t; DROP TABLE d.n", "d.t"),
          Change.of(SUCCESSOR + FILLED + "RENAME TABLE d.t TO d.o, d.n TO d.t", "d.t", "d.o"),
          Change.of(
              SUCCESSOR
                  + FILLED
                  + "RENAME TABLE d.t TO d.o; RENAME TABLE d.n TO d.t; TRUNCATE TABLE d.o",
              "d.t"),
          Change.of(
              "CREATE OR REPLACE TABLE d.t "
                  + COLUMNS
                  + " ENGINE = {engine} ORDER BY id; INSERT INTO d.t "
                  + ROWS,
              "d.t"),
          Change.of(
              "DROP TABLE d.t SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0; UNDROP TABLE d.t",
              "d.t"),
          new Change("RENAME DATABASE d TO f", "f", List.of("f.t")),
          new Change(
              "BACKUP DATABASE d TO File('{backup}'); RESTORE DATABASE d AS f FROM File('{backup}'); TRUNCATE TABLE d.t; TRUNCATE TABLE d.labels",
              "f",
              List.of("f.t")),
          new Change(
              "BACKUP DATABASE d TO File('{backup}'); DROP DATABASE d; RESTORE DATABASE d AS f FROM File('{backup}')",
              "f",
              List.of("f.t")));

  @TempDir Path backups;

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  private final class World implements AutoCloseable {
    private final Place place;
    private final Ensemble ensemble = new SimKeeper(TimeSource.system()).connect();
    private final String backup = backups.resolve(UUID.randomUUID().toString()).toString();
    private SimDisk disk;
    private Engine engine;

    World(Place place, long seed) {
      this.place = place;
      this.disk = new SimDisk(seed);
      open();
      run(
          place == Place.REPLICATED_DATABASE
              ? "CREATE DATABASE d ENGINE = Replicated('/d', '1', 'r')"
              : "CREATE DATABASE d");
      run("CREATE DATABASE e; CREATE TABLE d.t " + COLUMNS + " ENGINE = {engine} ORDER BY id");
      run("INSERT INTO d.t " + ROWS);
      RESTRICTIONS.forEach((user, grants) -> run("CREATE USER " + user + "; " + grants));
    }

    private void open() {
      EngineConfig config =
          EngineConfig.on(disk)
              .withThreads(1)
              .withBackgroundThreads(0)
              .withClusters(
                  Cluster.of(
                      "c", Cluster.Shard.of(Cluster.Replica.at("here", 9000).withLocal(true))));
      engine =
          Engine.open(
              place == Place.PLAIN
                  ? config
                  : config.withReplication(
                      ReplicationConfig.of(ensemble)
                          .withMacro("replica", "r")
                          .withMacro("shard", "1")
                          .withTransport(new InProcessTransport())));
      engine
          .backups()
          .configure(
              BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withAllowedPath(backups)));
      if (place == Place.USERS_IN_ZOOKEEPER) {
        engine.replicateAccess("/access");
      } else if (place == Place.ON_CLUSTER || place == Place.REPLICATED_DATABASE) {
        ClusterDdl.start(engine, DdlConfig.of("here", 9000));
      }
    }

    void restart() {
      engine.close();
      open();
    }

    /** The lines of the last statement, sorted. */
    private List<String> run(Session session, String statements) {
      boolean replicated = place == Place.REPLICATED_TABLES;
      String last = "";
      for (String statement : statements.split("; ", -1)) {
        String text =
            statement
                .replace("{engine}", replicated ? "ReplicatedMergeTree" : "MergeTree")
                .replace("{backup}", backup);
        if (place == Place.ON_CLUSTER) {
          text =
              text.replaceFirst("^(RENAME|EXCHANGE) .*", "$0 ON CLUSTER c")
                  .replaceFirst("^ALTER TABLE \\S+", "$0 ON CLUSTER c");
        }
        try {
          last = Texts.tsv(session, engine.allocator(), text);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      return last.lines().sorted().toList();
    }

    List<String> run(String statements) {
      return run(
          new Session(engine), (engine.databases().contains("d") ? "USE d; " : "") + statements);
    }

    /** A Replicated database takes no refreshable views. */
    private List<Dependent> dependents() {
      return DEPENDENTS.stream()
          .filter(
              one ->
                  place != Place.REPLICATED_DATABASE || !one.setup().toString().contains("REFRESH"))
          .toList();
    }

    void addDependents() {
      dependents().forEach(one -> one.setup().forEach(sql -> run(sql.replace("{db}", "d"))));
    }

    void requireAnswers(String database, String what) {
      for (Dependent one : dependents()) {
        assertThat(run(String.join("; ", one.probe()).replace("{db}", database)))
            .as("%s: %s", what, one.probe())
            .containsExactly("c1", "c2");
      }
    }

    List<String> read(String user, String query) {
      try {
        return run(Session.of(engine, user, ""), query);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.ACCESS_DENIED) {
          throw e;
        }
        return List.of("denied");
      }
    }

    void requireRestricted(String table, String card, String what) {
      for (String user : RESTRICTIONS.keySet()) {
        assertThat(read(user, "SELECT %s FROM %s".formatted(card, table)))
            .as("%s: %s reads %s", what, user, table)
            .containsExactly(user.matches("by_(revoke|role)") ? "denied" : "c1");
        assertThat(read(user, "SELECT min(id) FROM " + table))
            .as("%s: %s reads %s", what, user, table)
            .containsExactly("1");
      }
    }

    void requireFollowed(Change change, String when) {
      String what = change.statements() + ", " + when;
      requireAnswers(change.database(), what);
      change.tables().forEach(table -> requireRestricted(table, "card", what));
    }

    void refuses(ErrorCode code, String statements) {
      assertThatThrownBy(() -> run(statements), "%s", statements)
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
    }

    @Override
    public void close() {
      try (ensemble) {
        engine.close();
      }
    }
  }

  /** The small size takes all changes of plain tables, and some in each other place. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Place.class)
  void dependentsFollowEachChangeOfATable(Place place) {
    Random random = new Random(SEED);
    List<Change> changes = new ArrayList<>(CHANGES);
    changes.removeIf(change -> !change.fits(place));
    if (place == Place.REPLICATED_TABLES) {
      changes.removeIf(change -> change.statements().contains("UNDROP")); // it keeps no replicas
    }
    Collections.shuffle(changes, random);
    int count = place == Place.PLAIN ? changes.size() : Sweep.size(1, changes.size());
    for (Change change : changes.subList(0, count)) {
      try (World world = new World(place, random.nextLong())) {
        world.addDependents();
        world.run(change.statements());
        world.requireFollowed(change, "at once");
        world.restart();
        world.requireFollowed(change, "after a restart");
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Place.class)
  void restrictionsFollowColumns(Place place) {
    try (World world = new World(place, SEED)) {
      world.run("ALTER TABLE d.t RENAME COLUMN card TO pan");
      world.requireRestricted("d.t", "pan", "renamed");
      world.run("ALTER TABLE d.t ADD COLUMN fixed String DEFAULT pan");
      world.run("ALTER TABLE d.t RENAME COLUMN pan TO former, RENAME COLUMN fixed TO pan");
      world.requireRestricted("d.t", "former", "swapped");
      world.requireRestricted("d.t", "pan", "swapped");
      world.refuses(ErrorCode.HAVE_DEPENDENT_OBJECTS, "ALTER TABLE d.t DROP COLUMN tenant");
      String swap =
          "ALTER TABLE d.t ADD COLUMN other String DEFAULT 'a'; ALTER TABLE d.t RENAME COLUMN tenant TO owner, RENAME COLUMN other TO tenant";
      if (place == Place.USERS_IN_ZOOKEEPER) {
        world.refuses(ErrorCode.HAVE_DEPENDENT_OBJECTS, swap);
      } else {
        world.run(swap);
      }
      world.restart();
      world.requireRestricted("d.t", "pan", "the policy's column is swapped");
    }
  }

  @Test
  @Tag("extended")
  void aCrashLeavesARenameWithAllItsFollowersOrNeither() {
    Random random = new Random(SEED);
    int stride = Sweep.size(23, 2);
    for (String statement :
        List.of(
            "RENAME TABLE d.t TO e.t",
            "RENAME DATABASE d TO f",
            "ALTER TABLE d.t RENAME COLUMN tenant TO owner")) {
      boolean done = false;
      for (int cut = random.nextInt(stride); !done; cut += stride) {
        try (World world = new World(Place.PLAIN, random.nextLong())) {
          world.addDependents();
          world.disk.crashAt(world.disk.operations() + cut);
          try (Engine running = world.engine) {
            world.run(new Session(running), statement);
            done = true;
          } catch (EngineException | UncheckedIOException e) {
            assertThat(world.disk.crashed()).as("%s", e).isTrue();
          }
          world.disk.crash();
          world.disk = world.disk.reboot();
          world.open();
          String what = statement + ", cut " + cut;
          String database = world.run("SELECT database FROM system.tables WHERE name = 'v'").get(0);
          String holder = world.run("SELECT database FROM system.tables WHERE name = 't'").get(0);
          world.requireAnswers(database, what);
          world.requireRestricted(holder + ".t", "card", what);
        }
      }
    }
  }

  @Test
  void aChangeThatADependentCannotFollowIsRefused() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.addDependents();
      world.run(
          "CREATE TABLE e.other "
              + COLUMNS
              + " ENGINE = MergeTree ORDER BY id; CREATE ROW POLICY p ON e.other USING 1 TO by_subquery");
      world.run(
          "CREATE TABLE e.outside (id UInt64, card String DEFAULT dictGet('d.of_table', 'card', id)) ENGINE = Memory");
      world.run("CREATE ROLE wide; GRANT SELECT ON e.wide TO wide; GRANT wide TO by_revoke");
      world.run(
          "INSERT INTO d.copied VALUES (''); SYSTEM STOP MERGES d.copied; ALTER TABLE d.copied DELETE WHERE dictHas('d.filtered', length(card)) SETTINGS mutations_sync = 0");
      for (String statement :
          List.of(
              "EXCHANGE TABLES d.t AND e.other",
              "RENAME TABLE d.t TO e.wide",
              "RENAME TABLE d.members TO d.former",
              "ALTER TABLE d.members DROP COLUMN name",
              "RENAME DICTIONARY d.of_query TO d.former",
              "DROP DICTIONARY d.of_query",
              "RENAME DICTIONARY d.filtered TO d.former",
              "DROP DICTIONARY d.filtered",
              "RENAME DATABASE d TO f",
              "DROP DATABASE d")) {
        world.refuses(ErrorCode.HAVE_DEPENDENT_OBJECTS, statement);
      }
      world.refuses(
          ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN, "ALTER TABLE d.t RENAME COLUMN card TO pan");
      world.refuses(ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN, "ALTER TABLE d.t DROP COLUMN card");
      world.refuses(
          ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
          "CREATE TABLE e.spread (id UInt64, n UInt64) ENGINE = Distributed(c, d, t, id); ALTER TABLE e.spread RENAME COLUMN id TO former, RENAME COLUMN n TO id");
      world.requireAnswers("d", "after the refusals");
      world.requireRestricted("d.t", "card", "after the refusals");
    }
  }

  @Test
  void aViewKeepsTheNameOfAColumnWithoutAnAlias() {
    List<String> queries =
        List.of(
            "SELECT joinGet('d.j', 'card', id) FROM d.t",
            "SELECT joinGet('d.j', 'card', t.id) FROM d.t",
            "SELECT * FROM (SELECT lower(joinGet('d.j', 'card', d.t.id)) FROM d.t)",
            "SELECT concat((SELECT left(max(card), 1) FROM d.t), id) FROM d.t",
            "SELECT if(id IN (SELECT id FROM d.t), card, '') FROM d.t",
            "SELECT lower(d.t.card) FROM d.t");
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, id) AS SELECT * FROM d.t");
      for (int i = 0; i < queries.size(); i++) {
        world.run("CREATE VIEW e.v" + i + " AS " + queries.get(i));
      }
      world.run("RENAME TABLE d.j TO d.k, d.t TO d.o; RENAME DATABASE d TO f");
      world.restart();
      for (int i = 0; i < queries.size(); i++) {
        assertThat(world.run("SELECT * FROM e.v" + i))
            .as(queries.get(i))
            .containsExactlyInAnyOrder("c1", "c2");
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "untuple((1, joinGet('d.j', 'card', id))) FROM d.t",
        "untuple((d.t.card, id IN d.s, (SELECT max(card) FROM d.u))) FROM d.t",
        "untuple((id IN (SELECT id FROM d.u), EXISTS (SELECT 1 FROM d.u))) FROM d.t",
        "COLUMNS('id') APPLY (x -> joinGet('d.j', 'card', x)) FROM d.t",
        "* APPLY (x -> joinGet('d.j', 'card', id) || toString(x)) APPLY upper FROM d.t",
        "COLUMNS('id') APPLY (x -> x IN d.s) FROM d.t",
        "COLUMNS('id') APPLY (x -> x IN (SELECT id FROM d.u)) FROM d.t",
        "COLUMNS('id') APPLY (x -> concat(x, d.t.card)) FROM d.t",
        "* APPLY toString FROM (SELECT joinGet('d.j', 'card', t.id), id IN d.s FROM d.t)",
        "* APPLY toString FROM (SELECT max(joinGet('d.j', 'card', id)) OVER (PARTITION BY id) FROM d.t)",
        "untuple((id IN (SELECT 1 FROM d.u), (SELECT 1 FROM d.u LIMIT 1), (SELECT 1 FROM d.u LIMIT 1))) FROM d.t",
        "* APPLY toString FROM (SELECT lower((SELECT max(card) FROM d.u WHERE u.id = t.id)) FROM d.t)",
        "id FROM d.t WHERE card IN (SELECT joinGet('d.j', 'card', id) FROM d.u GROUP BY joinGet('d.j', 'card', id))",
        "* FROM d.t JOIN d.u ON 1",
        "d.t.card, d.u.card FROM d.t JOIN d.u USING id",
        "* FROM d.t, e.p(n = 1) AS p"
      })
  void aViewKeepsTheNamesOfAnItemThatExpands(String query) {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, id) AS SELECT * FROM d.t");
      world.run("CREATE TABLE d.s ENGINE = Set AS SELECT id FROM d.t");
      world.run("CREATE TABLE d.u ORDER BY id AS SELECT * FROM d.t");
      world.run(
          "CREATE VIEW e.p AS SELECT joinGet('d.j', 'card', id) FROM d.u WHERE id = {n:UInt8}");
      world.run("CREATE VIEW e.v AS SELECT " + query);
      world.run("CREATE MATERIALIZED VIEW e.m ORDER BY () AS SELECT " + query);
      List<String> rows = world.run("SELECT * FROM e.v");
      world.run("RENAME TABLE d.j TO d.j2, d.s TO d.s2, d.t TO d.t2, d.u TO d.u2");
      world.run("RENAME DATABASE d TO f");
      world.restart();
      assertThat(world.run("SELECT * FROM e.v")).hasSameElementsAs(rows);
      String create =
          world
              .run(
                  "SELECT hex(create_table_query) FROM system.tables WHERE database = 'e' AND name = 'v'")
              .get(0);
      world.run(
          "DROP VIEW e.v; " + new String(HexFormat.of().parseHex(create), StandardCharsets.UTF_8));
      world.run("INSERT INTO f.t2 SELECT * FROM f.u2");
      assertThat(world.run("SELECT * FROM e.m")).hasSameElementsAs(rows);
      assertThat(world.run("SELECT * FROM e.v")).hasSameElementsAs(rows);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "* FROM d.t, d.u",
        "t.* FROM d.t",
        "d.u.*, d.t.* FROM d.t, d.u",
        "upper(d.u.card) FROM d.t, d.u",
        "* FROM d.t, e.t",
        "e.t.* FROM d.t JOIN e.t ON d.t.id = e.t.id",
        "t.card AS a, e.t.card AS b FROM d.t, e.t",
        "untuple((d.t.card, e.t.card)), upper(e.t.card) FROM d.t, e.t",
        "t.id, EXISTS (SELECT 1 FROM e.t WHERE e.t.card = d.t.card) AS x FROM d.t",
        "* FROM d.t, e.t2",
        "t.card AS a FROM d.t, e.t",
        "t.own AS a, e.t.card AS b FROM d.t, e.t",
        "t.card AS a FROM d.t, e.t AS t",
        "t.card AS a, e.t.card AS b FROM d.t AS x, (SELECT 's' AS card) AS t, e.t",
        "(SELECT t.card FROM (SELECT 's' AS card) AS t) AS a, EXISTS (SELECT 1 FROM e.t WHERE t.id = d.t.id) AS b FROM d.t",
        "x.w.card AS a FROM d.t AS y, (SELECT tuple('s')::Tuple(card String) AS w) AS x, e.t",
        "x.w.card AS a FROM d.t AS y, e.t, (SELECT tuple('s')::Tuple(card String) AS w) AS x"
      })
  void aViewKeepsTheColumnsOfEachJoinedTable(String query) {
    try (World world = new World(Place.PLAIN, SEED)) {
      for (String table : List.of("d.u", "e.t", "e.t2")) {
        world.run(
            "CREATE TABLE %s ORDER BY id AS SELECT id, '%1$s' AS card, 7 AS own FROM d.t"
                .formatted(table));
      }
      world.run("CREATE VIEW e.v AS SELECT " + query);
      world.run("CREATE VIEW e.p AS SELECT " + query + " WHERE {n:UInt8}");
      world.run("CREATE MATERIALIZED VIEW e.m ORDER BY () AS SELECT " + query);
      List<String> rows = world.run("SELECT * FROM e.v");
      String describe = "DESCRIBE (SELECT * FROM e.p(n = 1))";
      List<String> columns = world.run(describe);
      for (String rename :
          List.of(
              "TABLE d.t TO d.t2",
              "TABLE d.u TO d.u2, e.t TO d.w",
              "DATABASE d TO f",
              "TABLE f.w TO e.t")) {
        world.run("RENAME " + rename);
        assertThat(world.run("SELECT * FROM e.v")).hasSameElementsAs(rows);
        assertThat(world.run("SELECT * FROM e.p(n = 1)")).hasSameElementsAs(rows);
        assertThat(world.run(describe)).isEqualTo(columns);
      }
      world.restart();
      world.run("INSERT INTO f.t2 SELECT * FROM f.t2");
      assertThat(world.run("SELECT * FROM e.m")).hasSameElementsAs(rows);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "t.id FROM d.t",
        "id FROM d.t AS t",
        "id FROM d.t AS u",
        "id FROM e.aliased WHERE 2 IN (SELECT id FROM d.t)"
      })
  void aViewFiltersTheSameTablesAfterARename(String query) {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE VIEW e.aliased AS SELECT id FROM d.t AS t");
      world.run(
          "USE e; CREATE VIEW e.v AS SELECT "
              + query
              + " SETTINGS additional_table_filters = {'t': 'id = 1', 'u': 'id = 2'}");
      List<String> rows = world.run("SELECT * FROM e.v");
      for (String rename : List.of("TABLE d.t TO d.u", "DATABASE d TO f")) {
        world.run("RENAME " + rename);
        assertThat(world.run("SELECT * FROM e.v")).as(rename).isEqualTo(rows);
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "BACKUP DATABASE e AS f TO %s; RESTORE DATABASE f FROM %1$s",
        "BACKUP DATABASE e TO %s; RESTORE DATABASE e AS f FROM %1$s",
        "BACKUP DATABASE d, DATABASE e TO %s; DROP DATABASE e; DROP DATABASE d; RESTORE DATABASE d, DATABASE e AS f FROM %1$s"
      })
  void aRestoredViewKeepsTheColumnsOfEachJoinedTable(String copy) {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE e.t ORDER BY id AS SELECT 5 AS id, 7 AS own");
      world.run("CREATE VIEW e.v AS SELECT t.own + e.t.id AS a FROM d.t, e.t");
      world.run(copy.formatted("File('{backup}')"));
      assertThat(world.run("SELECT * FROM f.v")).containsExactly("12", "12");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      value = {
        "d.t | d.u | RENAME TABLE d.t TO d.u",
        "d.t | f.t | RENAME DATABASE d TO f",
        "d.t | t | RENAME TABLE d.t TO e.t",
        "d.qualified | t | RENAME TABLE d.t TO f2.u",
        "d.aliased | u | RENAME TABLE d.t TO d.u",
        "d.aliased | u | RENAME TABLE e.ids TO d.u",
        "d.given(n = 0) | d.u | RENAME TABLE d.t TO d.u",
        "d.t WHERE id IN e.ids | e.u | RENAME TABLE e.ids TO e.u",
        "e.ids AS t WHERE 2 IN (SELECT t.id FROM d.t) | t | RENAME TABLE d.t TO d.u",
        "e.aliased WHERE 2 IN (SELECT t.id FROM d.t) | t | RENAME TABLE d.t TO d.u",
        "d.outside | e.ids | RESTORE DATABASE e AS f FROM File('{backup}')",
        "d.outside | e.ids | BACKUP DATABASE e AS f TO File('{backup}2')"
      })
  void newNamesAreRefusedIfAViewWouldFilterOtherReads(String from, String key, String statement) {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE DATABASE f2; CREATE TABLE e.ids ORDER BY id AS SELECT id FROM d.t");
      world.run("CREATE VIEW d.qualified AS SELECT t.id FROM d.t");
      world.run("CREATE VIEW d.aliased AS SELECT id FROM d.t AS u");
      world.run("CREATE VIEW e.aliased AS SELECT id FROM d.t AS t");
      world.run("CREATE VIEW d.given AS SELECT id FROM d.t WHERE id > {n:UInt8}");
      world.run("CREATE VIEW d.outside AS SELECT id FROM e.ids");
      world.run(
          "USE e; CREATE VIEW e.v AS SELECT id FROM %s SETTINGS additional_table_filters = {'%s': 'id = 1'}"
              .formatted(from, key));
      world.run("BACKUP DATABASE e TO File('{backup}')");
      List<String> rows = world.run("SELECT * FROM e.v");
      assertThatThrownBy(() -> world.run(statement))
          .hasMessageContaining("additional_table_filters of view e.v");
      assertThat(world.run("SELECT * FROM e.v")).isEqualTo(rows);
    }
  }

  @Test
  void aSettingForcesABackupOrRestoreThatChangesFilters() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE e.ids ORDER BY id AS SELECT id FROM d.t");
      world.run("CREATE VIEW d.outside AS SELECT id FROM e.ids");
      world.run(
          "CREATE VIEW e.v AS SELECT id FROM d.outside SETTINGS additional_table_filters = {'e.ids': 'id = 1'}");
      world.run("BACKUP DATABASE e TO File('{backup}')");
      String force = "coppice_allow_changed_filters = 1";
      for (String statement :
          List.of(
              "RESTORE DATABASE e AS f FROM File('{backup}')",
              "BACKUP DATABASE e AS g TO File('{backup}2')")) {
        assertThatThrownBy(() -> world.run(statement)).hasMessageContaining(force);
        world.run(statement + " SETTINGS " + force);
      }
      world.run("RESTORE DATABASE g FROM File('{backup}2')");
      assertThat(world.run("SELECT * FROM f.v"))
          .isEqualTo(world.run("SELECT * FROM g.v"))
          .isEqualTo(world.run("SELECT * FROM e.ids"));
    }
  }

  @Test
  void aRenameKnowsTheFiltersOfAReplacedView() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE VIEW v AS SELECT id FROM t; RENAME TABLE t TO s");
      world.run(
          "CREATE OR REPLACE VIEW v AS SELECT id FROM s SETTINGS additional_table_filters = {'u': 'id = 1'}");
      world.run("RENAME TABLE v TO w; RENAME DATABASE d TO f");
      assertThatThrownBy(() -> world.run("RENAME TABLE f.s TO f.u"))
          .hasMessageContaining("additional_table_filters of view f.w");
      world.run("DROP VIEW f.w; RENAME TABLE f.s TO f.u");
    }
  }

  @Test
  void aViewFiltersThroughOtherViewsAfterSwapsAndRestores() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE fresh ORDER BY id AS SELECT id FROM t");
      world.run("CREATE VIEW one AS SELECT t.id FROM t");
      world.run("CREATE VIEW two AS SELECT id FROM t WHERE id IN (SELECT id FROM t)");
      world.run(
          "CREATE VIEW v AS SELECT id FROM one SETTINGS additional_table_filters = {'t': 'id = 1'}");
      for (String statement :
          List.of(
              "EXCHANGE TABLES t AND fresh",
              "RENAME TABLE t TO old",
              "RENAME TABLE fresh TO t",
              "EXCHANGE TABLES one AND two",
              "RENAME TABLE one TO three",
              "BACKUP DATABASE d AS f TO File('{backup}'); RESTORE DATABASE f AS g FROM File('{backup}'); USE g",
              "RENAME DATABASE d TO h; USE h")) {
        assertThat(world.run(statement + "; SELECT * FROM v")).as(statement).containsExactly("1");
      }
    }
  }

  @Test
  void aFunctionFollowsTheTablesThatItNamesWithTheirDatabase() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run("CREATE TABLE e.here ENGINE = MergeTree ORDER BY n AS SELECT 10 AS n");
      world.run(
          "CREATE FUNCTION total AS x -> x + (SELECT count() FROM d.t) + (SELECT sum(n) FROM here)");
      String call = "USE e; SELECT total(100)";
      world.run("RENAME TABLE d.t TO d.o; RENAME DATABASE d TO f");
      assertThat(world.run(call)).containsExactly("112");
      world.restart();
      world.run("CREATE DATABASE d; CREATE TABLE d.t AS f.o");
      assertThat(world.run(call)).as("it returns to the name").containsExactly("110");
      world.run(
          "RENAME TABLE d.t TO d.o; CREATE OR REPLACE FUNCTION total AS x -> x + (SELECT count() FROM d.o)");
      world.restart();
      world.run("CREATE TABLE d.t CLONE AS f.o");
      assertThat(world.run(call)).as("a new body has no former names").containsExactly("100");
    }
  }

  @Test
  void aRestoredMutationUsesTheRestoredDictionaryOnceItsSourceIsFilled() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run(DICTIONARY.formatted("known", "TABLE 't'").replace("{db}", "d"));
      world.run(
          "CREATE TABLE d.a ENGINE = MergeTree ORDER BY n AS SELECT number AS n FROM numbers(4)");
      world.run(
          "SYSTEM STOP MERGES d.a; ALTER TABLE d.a DELETE WHERE NOT dictHas('known', n) SETTINGS mutations_sync = 0");
      world.run(
          "BACKUP DATABASE d TO File('{backup}'); TRUNCATE TABLE d.t; RESTORE DATABASE d AS f FROM File('{backup}')");
      assertThat(world.run("SELECT n FROM f.a")).containsExactly("1", "2");
    }
  }

  @Test
  void aTableTakesThePoliciesOfItsDatabaseAndItsColumnGrantsAlong() {
    try (World world = new World(Place.PLAIN, SEED)) {
      world.run(
          "DROP ROW POLICY q ON d.t; CREATE USER ann; GRANT SELECT ON *.* TO ann; CREATE ROW POLICY own ON d.* USING id = 1 TO ann");
      world.run(
          "CREATE USER bob; GRANT SELECT(id, card) ON d.t TO bob; GRANT SELECT ON e.* TO bob");
      world.refuses(ErrorCode.HAVE_DEPENDENT_OBJECTS, "ALTER TABLE d.t RENAME COLUMN id TO k");
      world.run("ALTER TABLE d.t RENAME COLUMN card TO pan");
      assertThat(world.read("bob", "SELECT pan FROM d.t")).containsExactly("c1", "c2");
      world.run("RENAME TABLE d.t TO e.t");
      assertThat(world.read("ann", "SELECT pan FROM e.t")).containsExactly("c1");
      assertThat(world.read("bob", "SELECT pan FROM e.t")).containsExactly("c1", "c2");
      assertThat(world.read("bob", "SELECT tenant FROM e.t")).containsExactly("denied");
    }
  }

  @Test
  void theRightsOfARunningStatementDoNotReadATableUnderItsNewName() {
    try (World world = new World(Place.PLAIN, SEED)) {
      AccessControl access = world.engine.access();
      Permissions before =
          access.of(access.login("by_policy", "", InetAddress.getLoopbackAddress())).permissions();
      world.run("RENAME TABLE d.t TO d.o");
      assertThat(before.rowFilter(List.of("d", "t"))).isPresent();
      assertThatThrownBy(() -> before.rowFilter(List.of("d", "o")))
          .hasMessageContaining("was renamed while the statement ran");
    }
  }
}
