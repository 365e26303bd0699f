package io.coppice.query.resolve;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.context.Context;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Lets the subqueries of an UPDATE or a DELETE see all earlier statements. A read skips pending
 * mutations and the parts that its replica lacks, but the result of such a subquery is stored for
 * good. Stateless.
 */
public final class EarlierChanges {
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
        if (storage.awaitMutations(changesResult(statement, table, read), context.settings())
            && inTransaction) {
          throw EngineException.of(
              ErrorCode.SERIALIZATION_ERROR,
              "a subquery reads table %s, and the transaction's snapshot lacks a mutation of it; run the transaction again",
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

  /** A column counts if the statement's text has its name, or may read it under another. */
  private static Predicate<Footprint> changesResult(
      Statement statement, TableVersion table, List<TableVersion> read) {
    String text = statement.text();
    if (text.matches("(?s).*\\b_(part|block)_?.*")) {
      return any -> true; // each mutation renames the parts
    }
    boolean all =
        text.matches("(?s).*(\\*|COLUMNS\\(|\\bFINAL\\b|IN (?!\\()).*")
            || !read.stream().allMatch(one -> one.storage() instanceof AbstractMergeTreeStorage);
    Set<String> named =
        table.columns().stream()
            .map(ColumnDefinition::name)
            .filter(name -> all || text.contains(name) || !name.matches("\\w+"))
            .collect(Collectors.toSet());
    Set<String> inputs = TableDependencies.of(table.definition()).closure(named, any -> true);
    return change -> change.removesRows() || !Collections.disjoint(change.writes(), inputs);
  }

  /**
   * An ALTER as statements, of which each subquery that reads the altered table begins a new one.
   * So does a change of a column that the ALTER renames.
   *
   * @throws EngineException BAD_ARGUMENTS if it would wait for ever for a mutation of its own
   */
  public static List<Alter> divided(Context context, Alter alter) {
    TableName name = alter.table().in(context.database());
    List<Alter> pieces = new ArrayList<>();
    List<Alter.Command> commands = new ArrayList<>();
    for (Alter.Command command : alter.commands()) {
      Optional<TableVersion> own =
          commands.isEmpty() || !readsRows(command)
              ? Optional.empty()
              : read(context, new Alter(name, List.of(command), alter.settings())).stream()
                  .filter(table -> table.name().equals(name))
                  .findFirst();
      if (own.isPresent()) {
        if (context.snapshot().transaction().isEmpty()
            && own.get().storage() instanceof AbstractMergeTreeStorage storage
            && storage.merges().stopped()
            && Footprint.of(commands, storage.definition()).changesRows()) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "table %s: a subquery must wait for the commands ahead of it, but merges are stopped; run SYSTEM START MERGES",
              name.text());
        }
      }
      // A MergeTree table divides such commands by itself, and checks them first.
      if (own.isPresent()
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
}
