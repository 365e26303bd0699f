package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Storage;
import io.coppice.engine.Transaction;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.ViewTable;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserLimits;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.access.ReaderViews;
import io.coppice.query.access.UserErrors;
import io.coppice.query.analyze.Analysis;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.analyze.ViewQuery;
import io.coppice.query.context.Context;
import io.coppice.query.context.DefinerLimits;
import io.coppice.query.context.StatementSnapshot;
import io.coppice.query.context.TableScope;
import io.coppice.query.context.TemporaryTables;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.exec.Rows;
import io.coppice.query.insert.TargetRows;
import io.coppice.query.settings.Settings;
import io.coppice.query.statement.UpsertStatements;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.ViewSecurity;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Runs the queries of views for the engine. They have the default settings and their own SETTINGS
 * clause, so their results do not depend on who inserts, or how. The {@link DefinerLimits} apply.
 * Stateless.
 */
@Internal
public final class SqlViewQueries implements ViewQueries {
  /** For {@link java.util.ServiceLoader}. */
  public SqlViewQueries() {}

  private interface Work<T> {
    T run(Context context) throws IOException;
  }

  /**
   * Runs some work with a view's rights, within the limits of their holder.
   *
   * @param defaultTime the time limit, unless the holder has one
   * @param snapshot not yet taken; this closes it
   */
  private static <T> T with(
      Engine engine,
      Permissions rights,
      Optional<Duration> defaultTime,
      Optional<NewRows> rows,
      StatementSnapshot snapshot,
      Work<T> work)
      throws IOException {
    Map<String, Literal> settings =
        rights.user().map(user -> DefinerLimits.of(engine, user)).orElse(Map.of());
    Optional<Duration> time = Settings.timeLimit(settings).or(() -> defaultTime);
    Cancellation cancellation =
        time.isPresent() ? Cancellation.current().child() : Cancellation.current();
    time.ifPresent(limit -> cancellation.limit(engine.config().time(), limit));
    ReadProgress read = new ReadProgress(cancellation, () -> {}).limitedBy(settings, false);
    Optional<UUID> definer = rights.user().map(user -> user.user().id());
    try (Cancellation.Binding bound = cancellation.bind();
        UserLimits.RunningStatement running =
            engine.access().limits().begin(definer, settings, false, false, engine.allocator());
        snapshot) {
      return work.run(
          new Context(
              engine,
              rows.flatMap(some -> some.source().database()).orElse(Catalog.DEFAULT_DATABASE),
              settings,
              Map.of(),
              Surroundings.on(engine.config().time()).atThisMoment(),
              Settings.formats(Map.of()),
              read,
              running.allocator(),
              Optional.empty(),
              0,
              new TableScope(snapshot, new TemporaryTables(), rows, List.of()),
              definer.map(id -> new Login(id, Optional.empty(), "", "")),
              rights,
              Optional.empty()));
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "the query of a view");
    } catch (EngineException e) {
      throw UserErrors.withoutHidden(e, rights, read);
    }
  }

  /** The insert of a view's result outlasts its query, so it keeps the present cancellation. */
  private static Receiver outsideLimits(Receiver to) {
    Cancellation present = Cancellation.current();
    return batch -> {
      try (Cancellation.Binding bound = present.bind()) {
        to.add(batch);
      }
    };
  }

  @Override
  public List<ColumnDefinition> columns(
      Engine engine, Query.Body query, Optional<NewRows> rows, List<ColumnDefinition> target)
      throws IOException {
    return with(
        engine,
        Permissions.ALL,
        Optional.empty(),
        rows,
        new StatementSnapshot(engine),
        context -> {
          ExpectedTables.of(context, Query.of(query));
          List<OutputColumn> columns;
          try (Analysis analysis = new Analysis(false)) {
            ViewQuery view = ViewQuery.of(context.checkingView(), query);
            columns = view.planner().optimized(view.body(), analysis).columns();
          }
          try (Rows none = FixedRows.empty(columns, context.allocator())) {
            TargetRows.converted(context, none, target, 0);
          }
          return columns.stream().map(c -> ColumnDefinition.of(c.name(), c.type())).toList();
        });
  }

  @Override
  public void run(
      Engine engine, Query.Body query, NewRows rows, List<ColumnDefinition> target, Receiver to)
      throws IOException {
    run(engine, Permissions.ALL, query, rows, target, to);
  }

  @Override
  public void run(
      Engine engine,
      Storage view,
      Query.Body query,
      NewRows rows,
      List<ColumnDefinition> target,
      Receiver to)
      throws IOException {
    run(engine, rights(engine, view), query, rows, target, to);
  }

  /**
   * A dictionary loads all committed rows, because late views, defaults and mutations need them.
   */
  private static StatementSnapshot snapshot(Engine engine, Reading reading) {
    StatementSnapshot snapshot =
        new StatementSnapshot(engine, Optional.empty(), reading.snapshot());
    if (reading
        .owner()
        .flatMap(engine.snapshots().catalog()::find)
        .filter(owner -> owner.storage() instanceof DictionaryStorage)
        .isPresent()) {
      snapshot.includeHidden();
    }
    snapshot.noteKept();
    return snapshot;
  }

  @Override
  public void upsert(
      Engine engine,
      Transaction transaction,
      TableName table,
      InsertSettings settings,
      VectorSchemaRoot batch)
      throws IOException {
    with(
        engine,
        Permissions.ALL,
        Optional.empty(),
        Optional.empty(),
        new StatementSnapshot(engine).in(Optional.of(transaction)),
        context -> UpsertStatements.replace(context, table, settings, batch));
  }

  @Override
  public boolean readsSource(Engine engine, ViewTable view) {
    Permissions rights = ViewSecurity.rightsOf(engine, view.create(), Permissions.ALL);
    return QueryTables.of(view.query()).first().stream()
        .allMatch(source -> rights.hasAny(Privilege.SELECT, AccessPaths.of(engine, source)));
  }

  @Override
  public void requireRights(Engine engine, ViewTable view, List<Storage> read) {
    Permissions rights = rights(engine, view);
    for (Storage table : read) {
      List<String> path = AccessPaths.of(engine, table.name());
      if (table.create().dictionary().isEmpty() && !rights.hasAny(Privilege.SELECT, path)) {
        rights.require(Privilege.SELECT, path);
      }
    }
  }

  /** Those of a view's definer, who must be allowed to write its target; else all. */
  private static Permissions rights(Engine engine, Storage owner) {
    if (!(owner instanceof ViewTable view)) {
      return Permissions.ALL;
    }
    Permissions rights = ViewSecurity.rightsOf(engine, view.create(), Permissions.ALL);
    if (!rights.has(Privilege.INSERT, List.of()) && !AccessPaths.hasInnerTable(view)) {
      AccessPaths.written(engine, view.target().orElseThrow())
          .forEach(target -> rights.require(Privilege.INSERT, target));
    }
    return rights;
  }

  private static void run(
      Engine engine,
      Permissions rights,
      Query.Body query,
      NewRows rows,
      List<ColumnDefinition> target,
      Receiver to)
      throws IOException {
    Receiver outside = outsideLimits(to);
    with(
        engine,
        rights,
        ReaderViews.timeLimit(engine, rights, query, rows.source()),
        Optional.of(rows),
        new StatementSnapshot(engine, rows.committing(), Optional.empty()).in(rows.transaction()),
        context -> {
          ExpectedTables.of(context, Query.of(query));
          context.snapshot().readWithoutRights();
          context.snapshot().noteKept();
          ViewQuery view = ViewQuery.of(context, query);
          try (Rows result = view.planner().plan(view.body())) {
            TargetRows.pass(view.context(), result, target, 0, outside);
          }
          return Optional.empty();
        });
  }

  @Override
  public void read(Engine engine, Reading reading, List<ColumnDefinition> target, Receiver to)
      throws IOException {
    Permissions rights =
        reading
            .owner()
            .flatMap(engine::findStorage)
            .map(owner -> rights(engine, owner))
            .orElse(Permissions.ALL);
    Receiver outside = outsideLimits(to);
    with(
        engine,
        rights,
        Optional.empty(),
        Optional.empty(),
        snapshot(engine, reading),
        outer -> {
          Context context =
              reading.owner().map(outer::inside).orElse(outer).nested(reading.settings());
          ExpectedTables.of(context, Query.of(reading.query()));
          ViewQuery view = ViewQuery.of(context, reading.query());
          try (Rows result = view.planner().plan(view.body())) {
            TargetRows.pass(
                view.context(),
                named(result, reading.names(), target),
                target,
                reading.keyCount(),
                outside);
          }
          return Optional.empty();
        });
  }

  /**
   * The columns count by their names if all are there, and else by their places: in the order of
   * the target, whose keys come first as in ClickHouse. The declared order counts only if the names
   * that the result does have agree with that alone.
   */
  private static Rows named(Rows rows, List<String> names, List<ColumnDefinition> target) {
    if (rows.types().keySet().containsAll(names)) {
      return rows;
    }
    if (rows.columns().size() != names.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the dictionary's source returns %s columns, expected %s; select exactly those columns",
          rows.columns().size(),
          names);
    }
    List<String> keysFirst = target.stream().map(ColumnDefinition::name).toList();
    return NamedRows.of(rows, agrees(rows, names) && !agrees(rows, keysFirst) ? names : keysFirst);
  }

  private static boolean agrees(Rows rows, List<String> order) {
    return IntStream.range(0, order.size())
        .allMatch(i -> List.of(-1, i).contains(order.indexOf(rows.columns().get(i).name())));
  }
}
