package io.coppice.query.statement;

import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.distributed.ddl.HostResult;
import io.coppice.engine.Engine;
import io.coppice.engine.LoggedStatements;
import io.coppice.engine.ReplicatedDatabases;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DropDatabaseReplica;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SyncDatabaseReplica;
import io.coppice.query.Caller;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Rows;
import io.coppice.query.settings.ReplicationSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The initiator's side of DDL in a Replicated database, and the SYSTEM statements about one. */
public final class DatabaseStatements {
  private final Context context;
  private final ReplicatedDatabases databases;

  DatabaseStatements(Context context) {
    this.context = context;
    this.databases = context.engine().ddl().databases();
  }

  /**
   * The statement without ON CLUSTER, if that names the Replicated database of its table.
   *
   * @throws EngineException INCORRECT_QUERY if it names another cluster
   */
  Statement withoutOwnCluster(Statement statement) {
    if (!(statement instanceof OnCluster on)) {
      return statement;
    }
    Optional<String> database = databaseOf(context.engine(), on.statement(), context.database());
    if (database.isPresent()
        && !database.get().equals(on.cluster())
        && !ClusterKeys.IGNORE_ON_CLUSTER_FOR_REPLICATED_DATABASE.in(context.settings())) {
      throw onCluster(database.get());
    }
    return database.isPresent() ? on.statement() : statement;
  }

  /**
   * The Replicated database whose tables a statement changes on all its replicas, if there is one.
   *
   * @param current the database of names without one
   */
  public static Optional<String> databaseOf(Engine engine, Statement statement, String current) {
    return StatementDeclarations.of(statement).log() == DdlLog.CLUSTER_OR_DATABASE
        ? engine.ddl().databases().statements().databaseOf(statement, current)
        : Optional.empty();
  }

  /** The refusal of ON CLUSTER for a table of a Replicated database. */
  public static EngineException onCluster(String database) {
    return EngineException.of(
        ErrorCode.INCORRECT_QUERY,
        "the Replicated database %s sends this statement to all its replicas by itself;"
            + " leave ON CLUSTER out",
        database);
  }

  /** Whether a statement goes through the log of a database. */
  boolean logs(Statement statement) {
    LoggedStatements logged = databases.statements();
    return databaseOf(context.engine(), statement, context.database())
        .filter(database -> !isOfTemporary(statement) && !logged.reachesAll(statement, database))
        .isPresent();
  }

  private boolean isOfTemporary(Statement statement) {
    return !(statement instanceof CreateTable)
        && DdlStatements.tables(statement).stream()
            .limit(1)
            .anyMatch(name -> context.scope().temporary().find(name).isPresent());
  }

  /** Submits a statement that {@link #logs}, and returns a row for each replica. */
  Optional<Rows> submit(Statement statement) throws IOException {
    new Safeguards(context).checkText(statement);
    LoggedStatements.Sender sender =
        new LoggedStatements.Sender(
            EntryUsers.settings(context, statement),
            context
                .client()
                .map(Caller::queryId)
                .orElseGet(() -> context.engine().config().uuids().get().toString()),
            context.userName(),
            context.client().map(Caller::trace).orElse(TraceContext.NONE));
    Statement complete = statement instanceof CreateTable create ? withColumns(create) : statement;
    DdlOutput output = DdlOutput.of(context.settings());
    Duration timeout = DdlOutput.timeout(context.settings());
    List<HostResult> results = new ArrayList<>();
    databases
        .statements()
        .submit(
            complete,
            context.database(),
            sender,
            one -> {
              if (!timeout.isZero()) {
                results.clear();
                results.addAll(one.replica().await(one.statement(), timeout, output.onlyActive()));
                output.check(
                    one.statement().entry(),
                    results,
                    timeout,
                    "SYSTEM SYNC DATABASE REPLICA on them waits again");
              }
            });
    return timeout.isZero()
        ? Optional.empty()
        : output.rowsOfReplicas(results, context.allocator());
  }

  /** The replicas need not have the tables of EMPTY AS SELECT, so the columns are found here. */
  private CreateTable withColumns(CreateTable create) throws IOException {
    if (create.source().orElse(null) instanceof CreateTable.Source.Rows rows && rows.empty()) {
      return create
          .with(
              create.columns().isEmpty()
                  ? new CatalogStatements(context).columns(rows.body())
                  : create.columns())
          .from(Optional.empty());
    }
    return create;
  }

  void sync(SyncDatabaseReplica sync) {
    databases
        .replica(sync.database())
        .sync(ReplicationSettings.syncLimit(context.settings()), sync.strict());
  }

  void dropReplica(DropDatabaseReplica drop) {
    databases.dropReplica(drop, ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(context.settings()));
  }
}
