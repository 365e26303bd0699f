package io.coppice.query.resolve;

import io.coppice.engine.EngineObjects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.analyze.ObjectCalls;
import io.coppice.query.analyze.QualifiedNames;
import io.coppice.query.analyze.TableFilters;
import io.coppice.query.analyze.ViewQuery;
import io.coppice.query.context.Context;
import io.coppice.query.settings.TableDefaults;
import io.coppice.query.system.SystemTables;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Gives a statement its meaning once, where it enters. Whatever of it will be stored, or sent to
 * the hosts of a cluster or database, then needs nothing of this session. Access is checked on the
 * result. A query that runs at once is resolved as it is planned, by {@code NameResolver}.
 */
public final class StatementResolver {
  private static final Set<Class<? extends Statement>> WITH_EXPRESSIONS =
      Set.of(
          CreateTable.class,
          CreateTemporaryTable.class,
          Alter.class,
          DeleteRows.class,
          UpdateRows.class);

  private final Context context;

  /** Present if other servers will run the statement. */
  private final Optional<QualifiedNames.Place> hosts;

  /** False for a statement that another server has resolved already. */
  private final boolean entersHere;

  private StatementResolver(
      Context context, Optional<QualifiedNames.Place> hosts, boolean entersHere) {
    this.context = context;
    this.hosts = hosts;
    this.entersHere = entersHere;
  }

  /**
   * Resolves a statement.
   *
   * @param logs tells whether a statement goes through the log of a Replicated database
   */
  public static Statement resolve(
      Context context, Statement given, boolean entersHere, Predicate<Statement> logs) {
    if (given instanceof Query || given instanceof Insert || given instanceof Upsert) {
      return SecretColumns.named(given);
    }
    Statement statement =
        SecretColumns.named(withObjectsResolved(context, NewColumns.of(context, given)));
    if (statement instanceof OnCluster on) {
      QualifiedNames.Place place =
          context
              .engine()
              .distribution()
              .clusters()
              .find(on.cluster())
              .map(QualifiedNames.Place::of)
              .orElse(QualifiedNames.Place.OTHER_SERVERS);
      return new OnCluster(
          on.cluster(),
          new StatementResolver(context, Optional.of(place), entersHere).resolve(on.statement()));
    }
    boolean logged = logs.test(statement);
    return new StatementResolver(
            context,
            Optional.of(QualifiedNames.Place.OTHER_SERVERS).filter(any -> logged),
            entersHere)
        .resolve(statement);
  }

  /** Writes SQL functions out, and gives the names of dictionaries their database. */
  @SuppressWarnings("ReferenceEquality")
  private static Statement withObjectsResolved(Context context, Statement statement) {
    Statement local = statement instanceof OnCluster on ? on.statement() : statement;
    if (!WITH_EXPRESSIONS.contains(local.getClass())) {
      return statement;
    }
    Statement resolved =
        context
            .engine()
            .objects()
            .resolved(local, context.database(), ObjectCalls.sqlFunctions(context));
    if (context.access().user().isPresent() && resolved != local) {
      requireBoundLookups(context, resolved);
    }
    return statement instanceof OnCluster on ? new OnCluster(on.cluster(), resolved) : resolved;
  }

  /** A bound call needs no right, and subqueries run before the statement's rights are checked. */
  private static void requireBoundLookups(Context context, Statement statement) {
    Parser.replacingCalls(
        statement,
        call -> {
          EngineObjects.named(call, context.database())
              .filter(any -> call.arguments().get(0).bare() instanceof Literal.StringLiteral)
              .ifPresent(
                  name ->
                      Context.requireLookup(
                          context.access(), name, call.name().startsWith("join")));
          return call;
        });
  }

  /** A definition with the current database in its name, its engine and the table after AS. */
  public static CreateTable qualified(Context context, CreateTable create) {
    String database = context.database();
    return create
        .engine()
        .filter(engine -> engine.name().matches("Distributed|Merge|Buffer"))
        .map(engine -> create.with(withDatabase(engine, database)))
        .orElse(create)
        .in(create.database().orElse(database))
        .from(
            create
                .source()
                .map(
                    source ->
                        source instanceof CreateTable.Source.Like like
                            ? new CreateTable.Source.Like(
                                like.table().in(database), like.withRows())
                            : source));
  }

  /** A stored definition cannot depend on a session, so currentDatabase() becomes a name. */
  private static Definition withDatabase(Definition engine, String database) {
    return new Definition(
        engine.name(),
        engine.arguments().stream()
            .map(
                argument ->
                    argument instanceof Expression.FunctionCall call
                            && call.name().matches("(?i)(current_?)?database")
                        ? new Literal.StringLiteral(database)
                        : argument)
            .toList());
  }

  private Statement resolve(Statement written) {
    Statement given = entersHere ? NewExpressions.of(context, written) : written;
    if (given instanceof CreateTable create) {
      return resolve(entersHere ? TableDefaults.added(context.engine(), create) : create);
    }
    Statement statement = new PartitionValues(context, hosts.isEmpty()).statement(given);
    if (statement instanceof Alter alter) {
      return new Alter(
          alter.table(),
          alter.commands().stream().map(command -> resolve(alter.table(), command)).toList(),
          alter.settings());
    }
    if (statement instanceof DeleteRows delete) {
      return new DeleteRows(
          delete.table(),
          delete.partition(),
          sent(delete.table(), delete.where()),
          delete.settings());
    }
    if (statement instanceof UpdateRows update) {
      return new UpdateRows(
          update.table(),
          (Alter.Update) resolve(update.table(), update.update()),
          update.settings());
    }
    if (statement instanceof AccessStatement.Define define && entersHere) {
      return PolicyNames.resolved(context, define);
    }
    if (statement instanceof Kill kill && hosts.isPresent()) {
      TableName table =
          TableName.of(SystemTables.DATABASE, kill.queries() ? "processes" : "mutations");
      return new Kill(kill.queries(), sent(table, kill.where()), kill.mode(), kill.format());
    }
    return statement;
  }

  private CreateTable resolve(CreateTable given) {
    CreateTable create =
        hosts.equals(Optional.of(QualifiedNames.Place.OTHER_SERVERS))
            ? qualified(context, given)
            : given;
    if (create.view().isPresent()) {
      CreateTable.Source.View view = create.view().get();
      Query.Body query =
          stored(
              create.name(),
              view,
              view.body(),
              entersHere && !create.attach(),
              !create.columns().isEmpty() || view.to().isPresent());
      return create.from(Optional.of(view.with(query, view.to())));
    }
    if (hosts.isPresent() && create.source().orElse(null) instanceof CreateTable.Source.Rows rows) {
      TableFilters.requireQualified(context);
      QualifiedNames names = new QualifiedNames(context, hosts.get());
      Query.Body query = names.query(rows.body(), KnownColumns.scope(context));
      if (!rows.empty()) {
        names.refuseTableOfSession("other servers");
      }
      return create.from(Optional.of(new CreateTable.Source.Rows(query, rows.empty())));
    }
    return create;
  }

  private Alter.Command resolve(TableName table, Alter.Command command) {
    if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), sent(table, delete.where()));
    }
    if (command instanceof Alter.Update update) {
      return new Alter.Update(
          update.assignments().stream()
              .map(set -> new CreateTable.Assignment(set.column(), sent(table, set.expression())))
              .toList(),
          update.partition(),
          sent(table, update.where()));
    }
    if (command instanceof Alter.ModifyQuery modify) {
      CreateTable.Source.View view =
          context.find(table).flatMap(one -> one.create().view()).orElse(null);
      return new Alter.ModifyQuery(stored(table, view, modify.query(), entersHere, true));
    }
    return command;
  }

  /** An expression over a table as other servers get it. */
  private Expression sent(TableName table, Expression expression) {
    if (hosts.isEmpty()) {
      return expression;
    }
    TableFilters.requireQualified(context);
    Select.Source source = new Select.Source.Table(table.in(context.database()), Optional.empty());
    QualifiedNames names = new QualifiedNames(context, hosts.get());
    Expression sent =
        names.expression(
            expression, KnownColumns.scope(context).over(List.of(source), List.of(expression)));
    names.refuseTableOfSession("other servers");
    return sent;
  }

  /**
   * A query as a view stores it.
   *
   * @param view null if only other servers have it
   * @param declared whether its columns do not come from the query
   */
  private Query.Body stored(
      TableName name,
      CreateTable.Source.View view,
      Query.Body query,
      boolean withSettings,
      boolean declared) {
    Context author = context.under(ViewQuery.withTrailingSettings(context, query));
    Query.Body qualified = query;
    if (!hosts.equals(Optional.of(QualifiedNames.Place.SERVERS_WITH_DATABASE))) {
      QualifiedNames names =
          new QualifiedNames(
              author,
              runsHere(name, view, query)
                  ? QualifiedNames.Place.VIEW
                  : QualifiedNames.Place.VIEW_ELSEWHERE);
      qualified = names.query(query, KnownColumns.scope(author));
      if (hosts.isPresent() || view == null || view.materialized() || !view.security().isEmpty()) {
        names.refuseTableOfSession("a view with a target, a definer or replicas");
      }
    }
    return withSettings
        ? ViewQuery.stored(author, Optional.ofNullable(view), qualified, declared)
        : qualified;
  }

  /** A view runs in its own database, or for an insert in that of its source. */
  private boolean runsHere(TableName name, CreateTable.Source.View view, Query.Body query) {
    Stream<TableName> places =
        view != null && !view.materialized()
            ? Stream.of(name)
            : Stream.concat(Stream.of(name), QueryTables.of(query).first().stream());
    return places.allMatch(one -> one.database().stream().allMatch(context.database()::equals));
  }
}
