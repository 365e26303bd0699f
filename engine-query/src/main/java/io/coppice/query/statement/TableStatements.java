package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.Storage;
import io.coppice.engine.Transaction;
import io.coppice.engine.table.RowPlaces;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.TruncateTables;
import io.coppice.language.statement.UpdateRows;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.resolve.MutationResolver;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The statements that change one table in place: ALTER, DELETE, UPDATE, TRUNCATE and OPTIMIZE. */
final class TableStatements {
  private static final int MAX_ATTEMPTS = 10;

  private final Context context;
  private final Engine engine;

  TableStatements(Context context) {
    this.context = context;
    this.engine = context.engine();
  }

  /** With {@code counts}, this and the next methods report the rows of a DELETE or UPDATE. */
  StatementResult alter(Alter alter, boolean counts) throws IOException {
    return repeating(alter.table(), alter.commands(), () -> alterOnce(alter, counts));
  }

  private StatementResult alterOnce(Alter alter, boolean counts) throws IOException {
    new Safeguards(context).check(alter);
    List<Alter.Command> commands =
        alter.commands().stream()
            .map(this::checked)
            .map(one -> withStandardNames(one, alter))
            .toList();
    Alter resolved =
        MutationResolver.of(context, new Alter(full(alter.table()), commands, context.settings()));
    boolean ofRows =
        commands.size() == 1
            && (commands.get(0) instanceof Alter.Delete || commands.get(0) instanceof Alter.Update);
    return change(resolved, counts && ofRows, engine::alterTable);
  }

  private interface Attempt {
    StatementResult run() throws IOException;
  }

  /** Repeats a statement whose subquery has read parts that have changed since. */
  private StatementResult repeating(TableName table, List<Alter.Command> commands, Attempt once)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return once.run();
      } catch (RowPlaces.Overtaken e) {
        if (attempt == MAX_ATTEMPTS
            || commands.size() > 1
            || !RowPlaces.areLookedUp(commands.get(0), from -> full(from).equals(full(table)))) {
          throw e;
        }
        context.read().cancellation().check();
      }
    }
  }

  private <S extends Statement> StatementResult change(
      S statement, boolean counts, Consumer<S> uncounted) throws IOException {
    context.snapshot().release(); // the results of its subqueries are constants now
    Optional<Transaction> transaction = context.snapshot().transaction();
    if (transaction.isPresent()) {
      long found = transaction.get().change(statement);
      return StatementResult.written(counts ? found : 0);
    }
    context.snapshot().checkLast(engine.snapshots().catalog().routes());
    if (counts) {
      return StatementResult.written(engine.changeRows(statement));
    }
    uncounted.accept(statement);
    return StatementResult.DONE;
  }

  /** A default such as CURRENT_TIMESTAMP is stored as a call, unless it names a column. */
  private Alter.Command withStandardNames(Alter.Command command, Alter alter) {
    Predicate<String> isColumn =
        name ->
            context.table(full(alter.table())).columns().stream()
                    .anyMatch(one -> one.name().equals(name))
                || alter.commands().stream()
                    .anyMatch(
                        one ->
                            one instanceof Alter.AddColumn add && add.column().name().equals(name));
    if (command instanceof Alter.AddColumn add) {
      return new Alter.AddColumn(
          StandardNames.replaced(add.column(), isColumn), add.ifNotExists(), add.place());
    }
    return command instanceof Alter.ModifyColumn c
        ? c.with(StandardNames.replaced(c.column(), isColumn))
        : command;
  }

  /** Refuses a command that is wrong as written, and gives its other table a database. */
  private Alter.Command checked(Alter.Command command) {
    if (command instanceof Alter.ModifyOrderBy order) {
      Safeguards.refuseAlias(order.key());
    }
    if (command instanceof Alter.ReplacePartition c) {
      return new Alter.ReplacePartition(c.partition(), full(c.from()), c.replace());
    }
    return command instanceof Alter.MovePartitionToTable c
        ? new Alter.MovePartitionToTable(c.partition(), full(c.to()))
        : command;
  }

  StatementResult delete(DeleteRows delete, boolean counts) throws IOException {
    return repeating(
        delete.table(),
        List.of(new Alter.Delete(delete.partition(), delete.where())),
        () -> deleteOnce(delete, counts));
  }

  private StatementResult deleteOnce(DeleteRows delete, boolean counts) throws IOException {
    TableName table = full(delete.table());
    MutationResolver resolver = new MutationResolver(context, table);
    Expression where = resolver.condition(delete.where());
    return change(
        new DeleteRows(
            table,
            delete.partition(),
            where,
            resolver.settings(
                List.of(new Alter.Delete(delete.partition(), where)), context.settings())),
        counts,
        engine::deleteRows);
  }

  StatementResult update(UpdateRows update, boolean counts) throws IOException {
    return repeating(update.table(), List.of(update.update()), () -> updateOnce(update, counts));
  }

  private StatementResult updateOnce(UpdateRows update, boolean counts) throws IOException {
    TableName table = full(update.table());
    MutationResolver resolver = new MutationResolver(context, table);
    Alter.Update resolved = resolver.resolve(update.update());
    return change(
        new UpdateRows(table, resolved, resolver.settings(List.of(resolved), context.settings())),
        counts,
        engine::updateRows);
  }

  void truncate(TruncateTable truncate) throws IOException {
    if (truncate.ifExists() && CatalogStatements.lacksDatabase(context, truncate.table())) {
      return;
    }
    new Safeguards(context).check(truncate);
    change(
        new TruncateTable(full(truncate.table()), truncate.ifExists(), false, context.settings()),
        false,
        one -> engine.truncateTable(one.table(), one.ifExists(), one.settings()));
  }

  /** A statement for each of the tables that has rows of its own. */
  List<TruncateTable> each(TruncateTables all) {
    if (!all.ifExists() && !engine.databases().contains(all.database())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DATABASE, "Database %s does not exist", all.database());
    }
    Stream<TableName> open =
        engine.storages().stream()
            .filter(
                one ->
                    one.table().isPresent()
                        || one instanceof MemoryTable
                        || one instanceof DistributedTable)
            .map(Storage::name);
    // A table that did not open would keep its rows, so its error comes first.
    return Stream.concat(engine.unservedTables().keySet().stream(), open)
        .filter(name -> name.database().equals(Optional.of(all.database())))
        .filter(name -> all.like().map(like -> matches(name.table(), like)).orElse(true))
        .map(name -> new TruncateTable(name, true, false, all.settings()))
        .toList();
  }

  private boolean matches(String name, TruncateTables.Like like) {
    Expression test =
        Expression.FunctionCall.of(
            like.anyCase() ? "ilike" : "like", new Literal.StringLiteral(name), like.pattern());
    return (QueryConstants.count(context, "LIKE", test) == 0) == like.negated();
  }

  void optimize(OptimizeTable optimize) {
    engine.optimizeTable(
        new OptimizeTable(
            full(optimize.table()),
            optimize.partition(),
            optimize.finalMerge(),
            optimize.deduplicate(),
            optimize.deduplicateBy(),
            optimize.cleanup(),
            context.settings()));
  }

  private TableName full(TableName name) {
    return name.in(context.database());
  }
}
