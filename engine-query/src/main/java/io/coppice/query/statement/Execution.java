package io.coppice.query.statement;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.table.AlterSteps;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.transaction.TransactionErrors;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.TruncateTables;
import io.coppice.protocol.Revision;
import io.coppice.query.access.StatementRules;
import io.coppice.query.analyze.Descriptions;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.context.BoundedRows;
import io.coppice.query.context.Context;
import io.coppice.query.context.StatementSnapshot;
import io.coppice.query.exec.Rows;
import io.coppice.query.insert.InsertData;
import io.coppice.query.insert.InsertQuery;
import io.coppice.query.insert.Inserts;
import io.coppice.query.insert.OutputFiles;
import io.coppice.query.resolve.EarlierChanges;
import io.coppice.query.resolve.ImpliedClauses;
import io.coppice.query.resolve.StatementResolver;
import io.coppice.query.settings.Settings;
import io.coppice.query.shard.StagedSelect;
import io.coppice.query.standard.ReadTypes;
import io.coppice.query.standard.StandardStatements;
import io.coppice.query.standard.TranslatedTables;
import io.coppice.query.standard.ViewSources;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The run of one statement. {@link #run} has the steps that all statements share, and ends in the
 * handler of the statement's {@link StatementDeclaration}.
 *
 * @param session the state of the session before the statement
 * @param data the rows that come with an INSERT
 * @param stage how far a query is to run, if another server asks this one as a shard
 * @param countsChanges whether a DELETE or UPDATE is to count its rows
 */
public record Execution(
    Context context,
    SessionState session,
    SessionTransaction transaction,
    InsertData data,
    Optional<StagedSelect.Request> stage,
    boolean countsChanges) {
  private static final int MAX_ATTEMPTS = 100;

  /**
   * Resolves a statement and checks the user's access. Then submits it to the log of its Replicated
   * database, or runs it here.
   *
   * @param entersHere false if another server has resolved the statement already
   */
  public StatementResult run(Statement written, boolean entersHere) throws IOException {
    Statement given = entersHere ? new ImpliedClauses(context.settings()).added(written) : written;
    boolean standard = QueryKeys.STANDARD_SQL.in(context.settings());
    if (entersHere && context.distributedDepth() == 0) {
      if (standard != QueryKeys.STANDARD_SQL.in(session.settings())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s decides how a statement is parsed, so the statement's own SETTINGS clause"
                + " cannot change it; use SET",
            QueryKeys.STANDARD_SQL);
      }
      if (standard) {
        transaction.join(context, given);
        return runStandard(StandardStatements.named(context, given));
      }
    }
    if (standard) {
      ReadTypes.require(context, given);
    }
    return transaction.run(context, given, () -> resolveAndRun(given, entersHere));
  }

  private StatementResult runStandard(Statement named) throws IOException {
    if (StatementDeclarations.of(named).effect() == Effect.SESSION) {
      return resolveAndRun(named, true); // SET would keep the implied settings
    }
    StandardStatements.refuseOtherSettings(StatementDeclarations.querySettings(named));
    Optional<TableName> changed = StandardStatements.changed(named);
    boolean repeats = changed.isPresent() && transaction.commitsEachStatement();
    for (int attempt = 1; ; attempt++) {
      // Without its turn, a long statement would lose to short ones for ever.
      try (StatementLock.Held turn =
          attempt == 1
              ? () -> {}
              : context.engine().transactions().takeTurn(changed.get().in(context.database()))) {
        return bindAndRun(named);
      } catch (EngineException e) {
        if (!repeats || e.code() != ErrorCode.SERIALIZATION_ERROR || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        context.snapshot().release();
        context.snapshot().in(Optional.empty());
        context.read().cancellation().check();
      }
    }
  }

  private StatementResult bindAndRun(Statement named) throws IOException {
    boolean logged = new DatabaseStatements(context).logs(named);
    Context under = StandardStatements.context(context, named, logged);
    return transaction.run(under, named, () -> in(under).runTranslated(named, logged));
  }

  private Execution in(Context other) {
    return new Execution(other, session, transaction, data, stage, countsChanges);
  }

  /**
   * The snapshot of a translation does not expect the statement's tables, so the run takes another.
   * If their definitions differ, a statement that has done nothing yet is translated again.
   */
  private StatementResult runTranslated(Statement named, boolean logged) throws IOException {
    StatementSnapshot snapshot = context.snapshot();
    boolean repeats =
        named instanceof Query
            || named instanceof Alter
            || (named instanceof Insert insert
                && (insert.table().isPresent() || !insert.takesData()));
    if (logged
        || snapshot.transaction().isPresent()
        || !(repeats || named instanceof CreateTable || named instanceof CreateTemporaryTable)) {
      Statement bound = translated(named, logged);
      Execution based = in(StandardStatements.withBasis(context, bound));
      snapshot.release();
      return based.resolveAndRun(bound, true);
    }
    for (int attempt = 1; ; attempt++) {
      snapshot.get(); // the translation reads its catalog
      Statement bound = translated(named, false);
      CatalogVersion seen = snapshot.get().catalog();
      Execution based = in(StandardStatements.withBasis(context, bound));
      List<TableName> views = ViewSources.affected(context, bound);
      if (context.login().isPresent()) {
        for (TableName view : views) {
          CreateTable replacement = ViewSources.translated(context, view);
          StatementDeclarations.of(replacement).check(new StatementRules(context), replacement);
        }
      }
      snapshot.release();
      TranslatedTables tables = new TranslatedTables(context, seen, bound);
      snapshot.checking(tables::requireSame);
      try {
        StatementResult result = based.resolveAndRun(bound, true);
        replace(views);
        return result;
      } catch (EngineException e) {
        if (!repeats || !tables.areOutdated() || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        snapshot.checking(any -> {});
        snapshot.release();
        context.read().cancellation().check();
      }
    }
  }

  /** A replaced part of a busy table may be deleted before a translation holds it. */
  private Statement translated(Statement named, boolean logged) {
    for (int attempt = 1; ; attempt++) {
      try {
        return StandardStatements.bound(context, named, logged);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.ABORTED
            || context.snapshot().transaction().isPresent()
            || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        context.snapshot().release();
        context.snapshot().get();
      }
    }
  }

  /** Translates views again after an ALTER, for the new types of its table. */
  private void replace(List<TableName> views) throws IOException {
    for (TableName view : views) {
      context.snapshot().checking(any -> {});
      context.snapshot().release();
      in(ViewSources.ofAuthor(context, view))
          .resolveAndRun(ViewSources.translated(context, view), true);
    }
  }

  private StatementResult resolveAndRun(Statement given, boolean entersHere) throws IOException {
    ExpectedTables.of(context, given);
    DatabaseStatements databases = new DatabaseStatements(context);
    Statement resolved =
        new AccessStatements(context)
            .prepared(StatementResolver.resolve(context, given, entersHere, databases::logs));
    boolean checked = context.login().isPresent();
    Statement statement =
        databases.withoutOwnCluster(
            checked ? StatementRules.restricted(context, resolved) : resolved);
    StatementDeclaration<?> declaration = StatementDeclarations.of(statement);
    boolean logged = databases.logs(statement);
    if (checked) {
      StatementRules rules = new StatementRules(context);
      declaration.check(logged ? rules.onOtherServers() : rules, statement);
    }
    if (entersHere) {
      new Safeguards(context).checkNew(statement);
      StandardStatements.warnOfMovedTimes(context, statement);
    }
    return entersHere && statement instanceof Alter alter
        ? runInTurn(alter, logged)
        : dispatch(statement, logged);
  }

  /** Divides an ALTER before each subquery that must see what the commands ahead of it do. */
  private StatementResult runInTurn(Alter alter, boolean logged) throws IOException {
    List<Alter> pieces = EarlierChanges.divided(context, alter);
    if (pieces.size() == 1) {
      return dispatch(alter, logged);
    }
    if (logged) {
      String database = alter.table().database().orElse(context.database());
      context.engine().ddl().databases().statements().catchUp(database, context.settings());
      context.snapshot().release();
    }
    EarlierChanges.checkAhead(context, alter, pieces);
    AlterSteps steps = new AlterSteps(alter.table());
    for (Alter piece : pieces) {
      steps.add(
          piece.commands(), () -> Closing.all(dispatch(piece, logged).rows().stream().toList()));
    }
    steps.run();
    return StatementResult.DONE;
  }

  private StatementResult dispatch(Statement statement, boolean logged) throws IOException {
    StatementDeclaration<?> declaration = StatementDeclarations.of(statement);
    if (declaration.effect().changes()) {
      context.snapshot().release();
    }
    if (logged && context.snapshot().transaction().isPresent()) {
      throw TransactionErrors.unsupported(
          "statements that go through the log of a Replicated database");
    }
    if (logged) {
      return StatementResult.of(new DatabaseStatements(context).submit(statement));
    }
    if (declaration.effect().changes()) {
      EarlierChanges.await(context, statement);
      if (new TemporaryStatements(context).intercept(statement)) {
        return StatementResult.DONE;
      }
      new Safeguards(context).checkText(statement);
    }
    return declaration.run(this, statement);
  }

  StatementResult query(Query query) throws IOException {
    if (stage.isPresent()) {
      Settings.requireCurrentAnalyzer(context.settings());
    }
    if (query.outfile().isPresent()) {
      context.requireFiles();
    }

    Rows rows =
        BoundedRows.of(
            InsertQuery.planUntargeted(
                context,
                query.body(),
                planner ->
                    stage.isPresent()
                        ? planner.plan(query.body(), stage.get())
                        : planner.planAnswer(query.body())),
            context);
    return query.outfile().isPresent()
        ? StatementResult.written(new OutputFiles(context).write(query, rows))
        : StatementResult.of(rows);
  }

  StatementResult describe(DescribeTable describe) throws IOException {
    Descriptions descriptions = new Descriptions(context);
    return StatementResult.of(
        stage.filter(request -> request.revision() == Revision.OLDEST).isPresent()
            ? descriptions.describeForClassic(describe)
            : descriptions.describe(describe));
  }

  /** Truncates one table after another, once all have passed the checks. */
  StatementResult truncate(TruncateTables all) throws IOException {
    List<TruncateTable> each = new TableStatements(context).each(all);
    if (context.login().isPresent()) {
      each.forEach(new StatementRules(context)::truncate);
    }
    each.forEach(new Safeguards(context)::check);
    for (TruncateTable one : each) {
      Closing.all(resolveAndRun(one, true).rows().stream().toList());
    }
    return StatementResult.DONE;
  }

  StatementResult insert(Insert insert) throws IOException {
    if (insert.infile().isPresent()) {
      context.requireFiles();
    }
    new Safeguards(context).check(insert);
    return StatementResult.of(new Inserts(context).insert(insert, data));
  }
}
