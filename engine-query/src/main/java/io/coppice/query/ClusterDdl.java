package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.engine.Engine;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.Statement;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.statement.DatabaseStatements;
import io.coppice.query.statement.EntrySettings;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Makes an engine a host for {@code ON CLUSTER} statements: its sessions can submit them, and it
 * runs those that name it, and the logs of its Replicated databases. The engine needs ZooKeeper and
 * its clusters.
 *
 * <pre>{@code
 * ClusterDdl.start(engine, DdlConfig.of("host1", 9000));
 * new Session(engine).execute("CREATE DATABASE d ON CLUSTER c").close();
 * }</pre>
 */
public final class ClusterDdl {
  private ClusterDdl() {}

  /**
   * Starts the engine's worker, which runs until the engine is closed. The statements have this
   * process's access to files, so whoever can write to the queue in ZooKeeper has it too.
   *
   * @throws EngineException NO_ZOOKEEPER; REPLICA_IS_ALREADY_ACTIVE if another server is active
   *     under the same host name and port
   */
  public static void start(Engine engine, DdlConfig config) {
    start(engine, config, new Session(engine));
  }

  /** As {@link #start(Engine, DdlConfig)}; each statement runs in a copy of a session. */
  public static void start(Engine engine, DdlConfig config, Session template) {
    Session own = template.copy();
    startFollowing(engine, config, () -> own);
  }

  /** The same with a session that may be replaced; it is asked for at each statement. */
  @Internal
  public static void startFollowing(Engine engine, DdlConfig config, Supplier<Session> template) {
    engine
        .ddl()
        .start(
            config,
            (statement, database, settings) -> run(template.get(), statement, database, settings));
  }

  /** Stops the worker before the engine is closed. A later start resumes its entries. */
  public static void stop(Engine engine) {
    engine.ddl().stop();
  }

  private static void run(
      Session template, Statement statement, String database, Map<String, Literal> settings) {
    if (statement instanceof Backup backup) {
      template.join(backup);
      return;
    }
    Optional<String> replicated =
        DatabaseStatements.databaseOf(template.engine(), statement, database);
    if (replicated.isPresent()) {
      throw DatabaseStatements.onCluster(replicated.get());
    }
    // The query of CREATE TABLE AS SELECT is resolved in the database of the new table.
    Session session =
        template.copyIn(
            statement instanceof CreateTable create
                ? create.database().orElse(database)
                : database);
    session.leaveStandardSql(); // an entry tells only when it is on
    try {
      Map<String, Literal> sent = new LinkedHashMap<>(settings);
      if (sent.remove(DdlEntry.USER) instanceof Literal.StringLiteral user) {
        session.runOnBehalfOf(user.value());
      }
      Map<String, Literal> applied =
          EntrySettings.of(statement, sent, CustomSettings.of(template.engine()));
      if (!applied.isEmpty()) {
        session.execute(new SetSettings(applied)).close();
      }
      session.runFor(applied.keySet());
      session.execute(statement).close();
    } catch (IOException e) {
      throw new EngineException(ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, e.toString(), e);
    }
  }
}
