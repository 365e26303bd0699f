package io.coppice.query.standard;

import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.Upsert;
import io.coppice.language.type.DataType;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Context;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Warns of a translated statement that keeps one of ClickHouse's rules where the standard differs.
 */
record StatementWarnings(Context context) {

  void of(Statement statement) {
    if (statement instanceof OnCluster on) {
      of(on.statement());
    } else if (statement instanceof CreateTable create) {
      ofKey(create);
      create
          .view()
          .filter(view -> view.materialized() && view.refresh().isEmpty())
          .ifPresent(view -> ofView(create, view));
    } else {
      changed(statement).distinct().forEach(this::ofViews);
    }
  }

  /** Parts are converted without a session, so UTC stands for a zone that no type names. */
  void ofMovedTimes(Statement statement) {
    if (statement instanceof OnCluster on) {
      ofMovedTimes(on.statement());
    } else if (statement instanceof Alter alter
        && !PinnedSettings.isUtc(context.surroundings().zone())) {
      for (Alter.Command command : alter.commands()) {
        if (command instanceof Alter.ModifyColumn modify && moves(alter.table(), modify.column())) {
          warn(
              "table",
              alter.table(),
              "column %s is converted between times without a zone and instants in UTC, so this session sees other times. To convert in another zone, name it in the type of the instants"
                  .formatted(modify.column().name()));
        }
      }
    }
  }

  private boolean moves(TableName table, Column changed) {
    Predicate<DataType> ofSession = type -> type.isInstant() && type.zone().isEmpty();
    Predicate<DataType> local = DataType::isWithoutZone;
    return changed.type().isPresent()
        && context.find(table).stream()
            .flatMap(found -> found.create().columns().stream())
            .filter(column -> column.name().equals(changed.name()))
            .flatMap(column -> column.type().stream())
            .anyMatch(
                old ->
                    old.contains(local) && changed.type().get().contains(ofSession)
                        ? !old.contains(ofSession)
                        : old.contains(ofSession) && changed.type().get().contains(local));
  }

  private void warn(String kind, TableName name, String sentence) {
    context.formats().note(kind + " " + name.in(context.database()).text(), sentence);
  }

  private void ofKey(CreateTable create) {
    if (create.primaryKey().isPresent()
        && create.dictionary().isEmpty()
        && !create.constraints().contains(UniqueKey.MARK)) {
      warn(
          "table",
          create.name(),
          "its PRIMARY KEY sorts the rows, and does not refuse equal keys. Only a table without an ENGINE clause has a unique key");
    }
  }

  private void ofView(CreateTable create, CreateTable.Source.View view) {
    QueryTables tables = QueryTables.of(view.body());
    boolean folds =
        create
            .engine()
            .filter(one -> one.name().matches(".*(Summing|Aggregating)MergeTree"))
            .isPresent();
    if (view.to().isEmpty() && !folds && combinesRows(view.body())) {
      warn(
          "view",
          create.name(),
          "it runs its query on each insert by itself, and keeps a row for each. To add them up, give it ENGINE = SummingMergeTree or AggregatingMergeTree with POPULATE, or use REFRESH EVERY");
    }
    if (tables.all().size() > 1) {
      warn(
          "view",
          create.name(),
          "it follows only the inserts into its first table. REFRESH EVERY follows all changes");
    }
    boolean hasRows =
        tables
            .first()
            .flatMap(context::find)
            .flatMap(source -> source.storage().table())
            .filter(table -> table.rowCount() > 0)
            .isPresent();
    if (hasRows && !view.populate()) {
      warn(
          "view",
          create.name(),
          "it lacks the rows that its table has already. Create it with POPULATE, or insert them");
    }
  }

  /** Whether a row of a query's result depends on several rows of its table. */
  private static boolean combinesRows(Query.Body query) {
    boolean[] found = {false};
    new QueryRewriter() {
      @Override
      public Query.Body query(Query.Body body, NameScope scope) {
        found[0] |=
            body instanceof Select select
                && (select.distinct() || !select.groupBy().isEmpty() || select.limit().isPresent());
        return super.query(body, scope);
      }

      @Override
      public Expression expression(Expression part, NameScope scope) {
        found[0] |= part instanceof Expression.FunctionCall call && AggregatePlan.aggregates(call);
        return part instanceof Expression.Subquery ? part : super.expression(part, scope);
      }
    }.query(query, NameScope.of(source -> Optional.empty()));
    return found[0];
  }

  /** The tables whose rows a statement changes otherwise than by an insert. */
  private Stream<TableName> changed(Statement statement) {
    if (statement instanceof TruncateTable truncate) {
      return Stream.of(truncate.table());
    } else if (statement instanceof Upsert upsert
        && upsert.cases().stream().noneMatch(Upsert.When::changesRow)) {
      return Stream.empty();
    } else if (statement instanceof Alter alter) {
      return alter.commands().stream()
          .filter(command -> !fillsNewColumns(alter, command))
          .flatMap(command -> changed(alter.table(), command));
    }
    return StandardStatements.changed(statement).stream();
  }

  private static boolean fillsNewColumns(Alter alter, Alter.Command command) {
    List<String> added =
        alter.commands().stream()
            .flatMap(
                one ->
                    one instanceof Alter.AddColumn add
                        ? Stream.of(add.column().name())
                        : Stream.empty())
            .toList();
    return command instanceof Alter.Update update
        && update.assignments().stream().allMatch(set -> added.contains(set.column()));
  }

  private static Stream<TableName> changed(TableName table, Alter.Command command) {
    if (command instanceof Alter.MovePartitionToTable move) {
      return Stream.of(table, move.to());
    }
    boolean changes =
        command instanceof Alter.Update
            || command instanceof Alter.Delete
            || (command instanceof Alter.ClearElement clear
                && clear.element() == Alter.Element.COLUMN)
            || (command instanceof Alter.DropPartition drop && !drop.detached())
            || command instanceof Alter.DetachPartition
            || command instanceof Alter.AttachPartition
            || command instanceof Alter.ReplacePartition;
    return changes ? Stream.of(table) : Stream.empty();
  }

  private void ofViews(TableName table) {
    if (context.isOfSession(table)) {
      return;
    }
    List<TableName> views =
        context.snapshot().catalog().routes().viewsOf(table.in(context.database())).stream()
            .map(TableVersion::name)
            .toList();
    if (!views.isEmpty()) {
      List<String> shown =
          views.stream()
              .filter(view -> context.access().shows(context.accessPath(view)))
              .map(TableName::text)
              .toList();
      warn(
          "table",
          table,
          "its materialized views follow only inserts, so they keep the former rows%s. Change them too, or use REFRESH EVERY"
              .formatted(shown.isEmpty() ? "" : ": " + String.join(", ", shown)));
    }
  }
}
