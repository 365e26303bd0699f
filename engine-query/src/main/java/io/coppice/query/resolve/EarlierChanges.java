package io.coppice.query.resolve;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.Table;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.analyze.TableFilters;
import io.coppice.query.context.Context;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Lets the subqueries of an UPDATE or a DELETE see all earlier statements. A read skips pending
 * mutations and the parts that its replica lacks, but the result of such a subquery is stored for
 * good. Stateless.
 */
public final class EarlierChanges {
  private static final Pattern UNNAMED_COLUMNS =
      Pattern.compile("(?i)\\*|COLUMNS\\(|\\b(FINAL|NATURAL)\\b|\\bAS \\w+ ?\\(");

  private static final Set<ErrorCode> UNKNOWN_NAMES =
      Set.of(ErrorCode.UNKNOWN_IDENTIFIER, ErrorCode.UNKNOWN_TABLE, ErrorCode.UNKNOWN_FUNCTION);

  private EarlierChanges() {}

  /**
   * Waits until the tables that a statement's subqueries read show the earlier changes.
   *
   * @throws EngineException SERIALIZATION_ERROR if a transaction's snapshot is too old for that
   */
  public static void await(Context context, Statement statement) throws IOException {
    if (!(statement instanceof Alter
            || statement instanceof UpdateRows
            || statement instanceof DeleteRows)
        || (statement instanceof Alter alter
            && alter.commands().stream().noneMatch(EarlierChanges::readsRows))
        || ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(context.settings())) {
      return;
    }
    List<TableVersion> read = read(context, statement);
    boolean inTransaction = context.snapshot().transaction().isPresent();
    for (TableVersion table : read) {
      if (table.storage() instanceof AbstractMergeTreeStorage storage) {
        if (!inTransaction) {
          storage.awaitParts(context.settings());
        }
        if (storage.awaitMutations(
                change -> changesResult(context, statement, table, read).test(change),
                context.settings())
            && inTransaction) {
          throw EngineException.of(
              ErrorCode.SERIALIZATION_ERROR,
              "a subquery reads table %s, and a mutation of that table was unfinished when the"
                  + " transaction began; run the transaction again",
              table.name().text());
        }
      }
    }
    if (!read.isEmpty() && !inTransaction) {
      context.snapshot().release();
    }
  }

  private static boolean readsRows(Alter.Command command) {
    return command instanceof Alter.Update || command instanceof Alter.Delete;
  }

  private static List<TableVersion> read(Context context, Statement statement) {
    return ExpectedTables.in(context.engine().snapshots().catalog(), context, statement);
  }

  /** Tells the mutations that change what the subqueries of a statement read of a table. */
  private static Predicate<Footprint> changesResult(
      Context context, Statement statement, TableVersion table, List<TableVersion> read) {
    String text = statement.text();
    if (text.matches("(?s).*\\b_(part|block)_?.*")) {
      return any -> true; // each mutation renames the parts
    }
    boolean all =
        readsUnnamedColumns(context, statement)
            || read.stream()
                .anyMatch(
                    one ->
                        !(one.storage() instanceof AbstractMergeTreeStorage)
                            || (!context.access().readsAll()
                                && context
                                    .access()
                                    .rowFilter(context.accessPath(one.name()))
                                    .isPresent()));
    Set<String> named =
        table.columns().stream()
            .map(ColumnDefinition::name)
            .filter(name -> all || text.contains(name) || !name.matches("\\w+"))
            .collect(Collectors.toSet());
    Set<String> inputs = TableDependencies.of(table.definition()).closure(named, any -> true);
    Predicate<Footprint> changes =
        change ->
            change.removesRows()
                || change.combinesRows()
                || !Collections.disjoint(change.writes(), inputs);
    Footprint ttl = Footprint.ofTtl(table.definition());
    return changes.or(change -> (change.appliesTtl() || change.affects(ttl)) && changes.test(ttl));
  }

  /** Whether a statement may read columns whose names are not in its text. */
  private static boolean readsUnnamedColumns(Context context, Statement statement) {
    List<Expression> sets = new ArrayList<>();
    QueryRewriter finder =
        new QueryRewriter() {
          @Override
          public Expression expression(Expression expression, NameScope scope) {
            if (expression instanceof Expression.FunctionCall call
                && Functions.has(call.name(), Trait.TAKES_SET)) {
              call.arguments().stream().skip(1).map(Expression::bare).forEach(sets::add);
            }
            return super.expression(expression, scope);
          }
        };
    new StatementRewriter() {
      @Override
      protected Expression expression(Expression expression) {
        return finder.expression(expression, NameScope.of(source -> Optional.empty()));
      }
    }.statement(statement);
    return UNNAMED_COLUMNS.matcher(statement.text()).find()
        || sets.stream().anyMatch(Expression.Identifier.class::isInstance)
        || QueryKeys.FINAL.in(context.settings())
        || !TableFilters.isEmpty(context);
  }

  /**
   * An ALTER as statements. Each subquery that reads the altered table begins a new one. So does a
   * change of a column that the ALTER renames.
   *
   * @throws EngineException BAD_ARGUMENTS if it would wait for ever for a mutation of its own
   */
  public static List<Alter> divided(Context context, Alter alter) {
    TableName name = alter.table().in(context.database());
    List<Alter> pieces = new ArrayList<>();
    List<Alter.Command> commands = new ArrayList<>();
    for (Alter.Command command : alter.commands()) {
      // A MergeTree table divides after a rename by itself.
      if (looksBack(context, new Alter(name, List.of(command), alter.settings()), commands)
          || (DdlStatements.followsRename(commands, command)
              && context.engine().findTable(name).isEmpty())) {
        pieces.add(new Alter(alter.table(), commands, alter.settings()));
        commands = new ArrayList<>();
      }
      commands.add(command);
    }
    pieces.add(new Alter(alter.table(), commands, alter.settings()));
    return pieces;
  }

  /** Whether an ALTER of one command reads its own table after some commands. */
  private static boolean looksBack(Context context, Alter alter, List<Alter.Command> ahead) {
    if (ahead.isEmpty() || !readsRows(alter.commands().get(0))) {
      return false;
    }
    List<TableVersion> read = read(context, alter);
    Optional<TableVersion> own =
        read.stream().filter(table -> table.name().equals(alter.table())).findFirst();
    if (own.isPresent()
        && context.snapshot().transaction().isEmpty()
        && own.get().storage() instanceof AbstractMergeTreeStorage storage
        && storage.merges().stopped()
        && Footprint.of(ahead, storage.definition()).changesRows()
        && changesResult(context, alter, own.get(), read)
            .test(Footprint.of(ahead, storage.definition()))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: a subquery must wait for the earlier commands of the statement, but"
              + " merges are stopped; run SYSTEM START MERGES",
          alter.table().text());
    }
    return own.isPresent();
  }

  /** Refuses a divided ALTER that has a wrong name in a later piece, before the first one runs. */
  public static void checkAhead(Context context, Alter alter, List<Alter> pieces) {
    TableName name = alter.table().in(context.database());
    Optional<Table> table = context.engine().findTable(name);
    if (table.isEmpty()) {
      return;
    }
    AbstractMergeTreeStorage storage = table.get().storage();
    storage.checkNames(new Alter(name, alter.commands(), context.settings()));
    // The later subqueries can only be tried under the present definition.
    List<Alter.Command> tried =
        alter.commands().stream()
            .takeWhile(EarlierChanges::readsRows)
            .skip(pieces.get(0).commands().size())
            .toList();
    try {
      storage.checkRows(
          storage.definition(),
          MutationResolver.of(context, new Alter(name, tried, context.settings())).commands());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (UNKNOWN_NAMES.contains(e.code())) {
        throw e; // other errors may come from rows that the earlier pieces change
      }
    }
  }
}
