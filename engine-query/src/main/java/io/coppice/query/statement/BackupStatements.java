package io.coppice.query.statement;

import io.coppice.backup.BackupState;
import io.coppice.backup.run.BackupSettings;
import io.coppice.backup.run.Request;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.engine.access.AccessRules;
import io.coppice.engine.access.Permissions;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.query.Caller;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.Secrets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** BACKUP and RESTORE as statements of a session. Stateless. */
final class BackupStatements {
  private BackupStatements() {}

  /** A statement as a backup, if it is one. */
  static Optional<Backup> of(Statement statement) {
    Statement inner = statement instanceof OnCluster on ? on.statement() : statement;
    if (inner instanceof BackupTable simple) {
      return Optional.of(simple.general());
    }
    return inner instanceof Backup backup ? Optional.of(backup) : Optional.empty();
  }

  /** The settings of a statement that are those of a session. */
  static Map<String, Literal> sessionSettings(Backup backup) {
    Map<String, Literal> others = new LinkedHashMap<>(backup.settings());
    others.keySet().removeIf(name -> BackupSettings.isOwn(name, backup.restore()));
    return others;
  }

  /** Runs or starts a statement. Its row has an id and a status. */
  static Rows run(Context context, Statement statement) {
    Backup given = of(statement).orElseThrow();
    Map<String, Literal> settings = new LinkedHashMap<>(given.settings());
    settings.keySet().removeAll(sessionSettings(given).keySet());
    context
        .settings()
        .forEach(
            (name, value) -> {
              if (BackupSettings.OF_SESSION.contains(name)) {
                settings.put(name, value);
              }
            });
    if (given.restore() && !withheld(context.access()).isEmpty()) {
      settings.put(BackupSettings.WITHHELD, new Literal.StringLiteral(withheld(context.access())));
    }
    if (given.restore() && QueryKeys.STANDARD_SQL.in(context.settings())) {
      settings.putIfAbsent(BackupSettings.REQUIRE_CHECKS, Literal.IntegerLiteral.of(1));
    }
    Backup backup = given.withSettings(settings);
    Optional<String> cluster =
        statement instanceof OnCluster on ? Optional.of(on.cluster()) : Optional.empty();
    backup =
        cluster.isPresent()
            ? new ClusterStatements(context).forHosts(backup, cluster.get())
            : backup.in(context.database());
    BackupState state =
        BackupSettings.isAsync(backup)
            ? start(context, backup, cluster)
            : context
                .engine()
                .backups()
                .run(
                    request(
                        context,
                        backup,
                        cluster,
                        context.client().map(Caller::queryId).orElse(""),
                        Cancellation.current()));
    if (!state.warnings().isEmpty()) {
      return FixedRows.texts(
          List.of("id", "status", "warning"),
          List.of(
              List.of(
                  state.id(),
                  state.status().name(),
                  Secrets.mask(String.join("; ", state.warnings())))),
          context.allocator());
    }
    return FixedRows.texts(
        List.of("id", "status"),
        List.of(List.of(state.id(), state.status().name())),
        context.allocator());
  }

  /** What a user's RESTORE may not create. Only the backup shows whether that matters. */
  private static String withheld(Permissions access) {
    List<String> withheld = new ArrayList<>();
    if (!access.user().map(AccessRules::mayRestore).orElse(true)) {
      withheld.add(BackupSettings.ACCESS);
    }
    if (!Stream.of("CREATE FUNCTION", "DROP FUNCTION")
        .allMatch(name -> access.has(Privilege.named(name), List.of()))) {
      withheld.add(BackupSettings.FUNCTION);
    }
    return String.join(" ", withheld);
  }

  private static Request request(
      Context context, Backup backup, Optional<String> cluster, String queryId, Cancellation stop) {
    return new Request(
        backup,
        cluster,
        context.client().isPresent(),
        queryId,
        context.client().map(Caller::user).orElse("default"),
        context.client().map(Caller::trace).orElse(TraceContext.NONE),
        stop);
  }

  /** On a server the operation is a query of its own, so that KILL QUERY can stop it. */
  private static BackupState start(Context context, Backup backup, Optional<String> cluster) {
    Cancellation stop = new Cancellation();
    String queryId = context.engine().config().uuids().get().toString();
    Optional<ProcessList.Running> process =
        context
            .client()
            .map(
                caller ->
                    caller
                        .server()
                        .processes()
                        .begin(
                            new ProcessList.Origin(
                                queryId,
                                caller.user(),
                                "::",
                                context.database(),
                                backup.text(),
                                caller.queryId()),
                            stop));
    Consumer<Optional<EngineException>> end =
        error -> process.ifPresent(one -> one.end(new ProcessList.Counts(0, 0, 0, 0, 0), error));
    try {
      return context
          .engine()
          .backups()
          .start(
              request(context, backup, cluster, queryId, stop), state -> end.accept(state.error()))
          .state();
    } catch (EngineException e) {
      end.accept(Optional.of(e));
      throw e;
    }
  }
}
