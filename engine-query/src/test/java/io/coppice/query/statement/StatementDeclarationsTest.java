package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.access.Privilege;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.SystemCommand.Kind;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each statement and each SYSTEM command has a declaration, and a session follows it. */
class StatementDeclarationsTest {
  /** A statement of each class. {@code @} stands where ON CLUSTER goes, if the grammar has it. */
  private static final List<String> SAMPLES =
      """
      SET max_threads = 1
      SET ROLE DEFAULT
      USE default
      COMMIT
      SELECT 1
      EXPLAIN SELECT 1
      SHOW TABLES
      EXISTS t
      DESCRIBE t
      CHECK TABLE t
      INSERT INTO t SELECT 1
      DELETE FROM t @ WHERE a = 1
      UPDATE t @ SET a = 1 WHERE a = 2
      INSERT OR IGNORE INTO t VALUES (1)
      TRUNCATE TABLE t @
      OPTIMIZE TABLE t @ FINAL
      ALTER TABLE t @ ADD COLUMN b Int8
      CREATE DATABASE d @
      CREATE TABLE u @ (a Int8) ENGINE = Memory
      CREATE TEMPORARY TABLE v (a Int8)
      ATTACH TABLE w @
      DETACH TABLE w @
      DROP TABLE w @
      UNDROP TABLE w @
      RENAME TABLE w TO x @
      EXCHANGE TABLES w AND x @
      CREATE FUNCTION f @ AS x -> x
      DROP FUNCTION f @
      CREATE WORKLOAD w @ IN p SETTINGS weight = 2
      DROP WORKLOAD w @
      TRUNCATE ALL TABLES FROM d
      CREATE ROLE r @
      DROP ROLE r @
      GRANT @ SELECT ON t TO r
      SHOW USERS
      SHOW GRANTS
      SYSTEM SYNC REPLICA @ t
      SYSTEM DROP REPLICA 'r' @
      SYSTEM SYNC DATABASE REPLICA @ d
      SYSTEM RESTORE DATABASE REPLICA @ d
      SYSTEM DROP DATABASE REPLICA 'r' @
      SYSTEM DROP PRODUCER 'p' FROM TABLE t @
      SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t
      SYSTEM COPY PRODUCERS FROM TABLE t TO TABLE u
      SYSTEM STOP MERGES @ t
      SYSTEM WAIT DDL 'query-0000000001'
      KILL QUERY @ WHERE 0
      KILL MUTATION @ WHERE 0
      BACKUP DATABASE none @ TO Disk('none', 'b')
      RESTORE TABLE none @ FROM File('none')
      """
          .lines()
          .toList();

  private static Statement local(String sample) {
    return Parser.statement(sample.replace("@", ""));
  }

  private static Statement onCluster(String sample) {
    return Parser.statement(sample.replace("@", "ON CLUSTER c"));
  }

  private static Stream<Class<?>> classes(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(StatementDeclarationsTest::classes)
        : Stream.of(type);
  }

  private static Engine open() throws IOException {
    return Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
  }

  /** The code with which a statement fails; empty if it succeeds. */
  private static Optional<ErrorCode> failure(Session session, Statement statement)
      throws IOException {
    try {
      session.execute(statement).close();
      return Optional.empty();
    } catch (EngineException e) {
      return Optional.of(e.code());
    }
  }

  @Test
  void everyClassOfStatementHasASampleAndADeclaration() {
    Stream<Class<?>> declared =
        SAMPLES.stream()
            .flatMap(sample -> Stream.of(local(sample), onCluster(sample)))
            .map(statement -> StatementDeclarations.of(statement).type());
    assertThat(declared).hasSameElementsAs(classes(Statement.class).toList());
  }

  @Test
  void aStatementDeclaresALogExactlyIfItTakesOnCluster() {
    for (String sample : SAMPLES) {
      assertThat(StatementDeclarations.of(local(sample)).log() != DdlLog.NONE)
          .as(sample)
          .isEqualTo(sample.contains("@"));
      if (sample.contains("@")) {
        OnCluster on = new OnCluster("c", local(sample));
        assertThat(onCluster(sample).text()).as(sample).isEqualTo(on.text());
        assertThat(Parser.statement(on.text()).text()).as(sample).isEqualTo(on.text());
      }
    }
  }

  @Test
  void readonlyAllowsOnlyReadsChangesOfTheSessionAndKillQuery() throws IOException {
    try (Engine engine = open()) {
      Session session = new Session(engine);
      session.update("SET readonly = 2");
      for (String sample : SAMPLES) {
        assertThat(failure(session, local(sample)).equals(Optional.of(ErrorCode.READONLY)))
            .as(sample)
            .isEqualTo(
                !sample.matches(
                    "(SET|USE|SELECT|EXPLAIN|SHOW|EXISTS|DESCRIBE|KILL QUERY) .*|COMMIT"));
      }
    }
  }

  @Test
  void allowDdlForbidsOnlyChangesOfDefinitions() throws IOException {
    try (Engine engine = open()) {
      Session session = new Session(engine);
      session.update("SET allow_ddl = 0");
      for (String sample : SAMPLES) {
        assertThat(
                failure(session, local(sample)).equals(Optional.of(ErrorCode.QUERY_IS_PROHIBITED)))
            .as(sample)
            .isEqualTo(
                sample.matches(
                    "(CREATE(?! TEMP)|ALTER|ATTACH|DETACH|(UN)?DROP|RENAME|EXCHANGE|TRUNCATE|OPTIMIZE|GRANT) .*"));
      }
    }
  }

  @Test
  void theParserKnowsEverySystemCommandByItsKind() {
    for (Kind kind : Kind.values()) {
      Optional<TableName> name =
          Optional.of(TableName.of("d", "t")).filter(any -> kind.takesName());
      SystemCommand command = new SystemCommand(kind.words(), name);
      assertThat(command.kind()).contains(kind);
      assertThat(Parser.statement(command.text())).isEqualTo(command);
    }
  }

  @Test
  void everySystemCommandNeedsThePrivilegeThatClickHouseHasForIt() throws IOException {
    try (Engine engine = open()) {
      new Session(engine).update("CREATE USER nobody IDENTIFIED BY 'p'");
      Session user = Session.of(engine, "nobody", "p");
      for (Kind kind : Kind.values()) {
        String privilege = Privilege.find("SYSTEM " + kind.words()).map(Privilege::name).orElse("");
        assertThatThrownBy(() -> user.execute(new SystemCommand(kind.words(), Optional.empty())))
            .as(kind.words())
            .hasMessageContaining(privilege + " ON *.*")
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED));
      }
    }
  }

  @Test
  void anUnknownSystemCommandIsRefused() throws IOException {
    try (Engine engine = open()) {
      assertThat(failure(new Session(engine), Parser.statement("SYSTEM MAKE COFFEE")))
          .contains(ErrorCode.NOT_IMPLEMENTED);
    }
  }
}
