package io.coppice.engine.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Appender;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Writes the rows that wait in appenders, asynchronous inserts and spools, before a statement
 * changes a table that they need. No lock is held. Thread-safe.
 */
public record WaitingRows(EngineResources resources, TableRegistry tables) {
  private static final System.Logger LOG = System.getLogger(WaitingRows.class.getName());
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Writes the rows of appenders and asynchronous inserts that touch some tables. */
  public void flush(Predicate<TableName> concerned) {
    flushRoutes(route -> route.touches(concerned));
  }

  /** Runs a rename, after the rows that wait for the tables or for their shards. */
  void rename(Predicate<TableName> names, Runnable statement) {
    change(
        names,
        () -> {
          sendTo(names);
          statement.run();
        });
  }

  private void flushRoutes(Predicate<InsertRoute> routes) {
    for (Appender appender : resources.appenders()) {
      InsertRoute route = tables.route(appender.table());
      // An appender behind the gate may be waiting for this very statement.
      if (routes.test(route) && !tables.ddl().gate().holdsBack(route)) {
        appender.flushForStatement(this::hasTurn);
      }
    }
    resources.asyncInserts().flushRoutes(routes);
  }

  private boolean hasTurn() {
    return tables.alreadyOpen().stream()
        .anyMatch(
            one -> one instanceof AbstractMergeTreeStorage parts && parts.isPausedByThisThread());
  }

  /**
   * As {@link #flush}, then runs a statement. Meanwhile no such insert is acknowledged unwritten.
   */
  <T> T during(Predicate<TableName> concerned, CatalogLock.Step<T> statement) throws IOException {
    return paused(route -> route.touches(concerned), statement);
  }

  /** Runs a step that closes some tables, after the rows that would then be refused. */
  public void close(List<? extends Storage> closing, IoAction step) throws IOException {
    paused(
        route -> route.mayNeedAnyTable() || closing.stream().anyMatch(route::needs),
        () -> {
          step.run();
          return Optional.empty();
        });
  }

  private <T> T paused(Predicate<InsertRoute> routes, CatalogLock.Step<T> statement)
      throws IOException {
    resources.asyncInserts().pause(routes);
    try {
      flushRoutes(routes);
      return statement.run();
    } finally {
      resources.asyncInserts().resume(routes);
    }
  }

  /** As {@link #during}, for a statement that reports the errors of the disk itself. */
  <T> T changed(Predicate<TableName> concerned, Supplier<T> statement) {
    return changedRoutes(route -> route.touches(concerned), statement);
  }

  private <T> T changedRoutes(Predicate<InsertRoute> routes, Supplier<T> statement) {
    try {
      return paused(routes, statement::get);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void change(Predicate<TableName> concerned, Runnable statement) {
    changed(concerned, asStep(statement));
  }

  /** As {@link #change}. The tables are left as a clean stop leaves them. */
  void detach(
      Predicate<TableName> detached, Supplier<Stream<ManagedStorage>> open, Runnable statement) {
    change(
        detached,
        () -> {
          open.get()
              .toList()
              .forEach(table -> Cleanup.run("settle " + table.name().text(), table::settle));
          statement.run();
        });
  }

  /**
   * As {@link #change}. Rows that would only be dropped are not written, so their inserts fail.
   * Those of a table that lives on in other replicas are written.
   */
  void drop(Predicate<TableName> dropped, Runnable statement) {
    boolean everywhere = RunningEntry.isOfDatabase();
    changedRoutes(
        route ->
            route.touches(dropped)
                && (route.feedsViews()
                    || !dropped.test(route.version().name())
                    || (!everywhere && hasOtherReplicas(route))),
        asStep(statement));
  }

  private static boolean hasOtherReplicas(InsertRoute route) {
    return route.version().storage() instanceof ReplicatedStorage table
        && table.protocol().lastKnownReplicas().size() > 1;
  }

  private static Supplier<Optional<Void>> asStep(Runnable statement) {
    return () -> {
      statement.run();
      return Optional.empty();
    };
  }

  /** Runs an ALTER of a table whose own waiting rows have been flushed. */
  void alter(ManagedStorage table, Alter alter, ChangedRows changed) throws IOException {
    Predicate<TableName> own = table.name()::equals;
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ReplacePartition replace) {
        flush(Tables.inDefault(replace.from())::equals);
      }
    }
    if (alter.commands().stream().anyMatch(command -> ViewRules.removed(command).isPresent())) {
      sendTo(own);
    }
    // Parts follow the ALTERs that they have missed, so only other changes need a pause.
    if (Tables.holder(table).table().isPresent()
        && alter.commands().stream().noneMatch(Alter.ModifySetting.class::isInstance)) {
      table.alter(alter, changed);
      return;
    }
    during(
        own,
        () -> {
          table.alter(alter, changed);
          return Optional.empty();
        });
  }

  /**
   * Lets a replica drop or rename columns as its table has. Asynchronous inserts that would look
   * for the old columns are written first. The wait is limited, because they may need the replica.
   */
  void follow(TableName table, Runnable change) {
    Predicate<InsertRoute> routes = route -> route.routes().looksUp(route.version(), table::equals);
    resources.asyncInserts().pause(routes);
    try {
      if (!resources.asyncInserts().flushRoutes(routes, TIMEOUT)) {
        LOG.log(
            System.Logger.Level.WARNING,
            "table {0} follows an ALTER while asynchronous inserts that need it are still being"
                + " written",
            table.text());
      }
      change.run();
    } finally {
      resources.asyncInserts().resume(routes);
    }
  }

  /**
   * Sends the spools whose rows lead to some tables, also through views. A file that has reached
   * only some tables is sent again, and a table that has taken the name of another would not know
   * it. What cannot be sent keeps waiting.
   */
  public void sendTo(Predicate<TableName> concerned) {
    send(table -> leadsTo(Tables.inDefault(table.remoteTable()), concerned));
  }

  /** Sends the spools of some Distributed tables. A file that cannot be sent keeps waiting. */
  void send(Predicate<DistributedStorage> chosen) {
    for (ManagedStorage table : tables.alreadyOpen()) {
      if (table instanceof DistributedStorage distributed && chosen.test(distributed)) {
        try {
          distributed.sendWaiting();
        } catch (EngineException e) {
          Cancellation.current().check();
          LOG.log(
              System.Logger.Level.WARNING,
              "a table is changed while files of {0} wait for it: {1}",
              distributed.name().text(),
              e.getMessage());
        }
      }
    }
  }

  private boolean leadsTo(TableName table, Predicate<TableName> concerned) {
    Routes routes = tables.routes();
    return concerned.test(table)
        || routes.find(table).filter(one -> routes.touches(one, concerned)).isPresent();
  }
}
