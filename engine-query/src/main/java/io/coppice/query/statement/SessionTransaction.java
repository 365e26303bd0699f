package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.Transaction;
import io.coppice.engine.Transactions;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.transaction.TransactionErrors;
import io.coppice.engine.transaction.WriteSet;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TransactionControl;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.TruncateTables;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.query.access.UserErrors;
import io.coppice.query.context.Context;
import io.coppice.query.exec.ReadProgress;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * The transaction of a session, and the way in which each statement runs beside it. The copies of a
 * session for single requests share it.
 */
public final class SessionTransaction {
  private static final Set<ErrorCode> HARMLESS =
      Set.of(
          ErrorCode.SYNTAX_ERROR, ErrorCode.BAD_QUERY_PARAMETER, ErrorCode.UNKNOWN_QUERY_PARAMETER);

  private volatile Optional<Transaction> last = Optional.empty();
  private volatile boolean autoCommit = true;

  /** What a statement is to a transaction. */
  private enum Role {
    /** It touches no table. */
    APART,
    READ,
    WRITE,
    /** It takes effect at once, so it runs only before the first write. */
    DEFINITION,
    REFUSED
  }

  /** The transaction that has begun and not ended. */
  public Optional<Transaction> open() {
    return last.filter(Transaction::isOpen);
  }

  /** Without auto-commit, the first statement that may touch a table begins a transaction. */
  public void autoCommit(boolean on) {
    autoCommit = on;
  }

  /** Lets a statement that will run in the open transaction find its names there. */
  void join(Context context, Statement statement) {
    context
        .snapshot()
        .in(open().filter(any -> role(statement) == Role.READ || role(statement) == Role.WRITE));
  }

  /**
   * Fails the open transaction, or the one that a write begins without auto-commit, if a write has
   * failed, also one that a quota or a setting kept from beginning. Bad syntax or parameters and
   * what transactions do not support leave it usable.
   */
  public void noteFailure(Statement statement, Throwable cause, Transactions all) {
    boolean harmless =
        TransactionErrors.isUnsupported(cause)
            || (cause instanceof EngineException known && HARMLESS.contains(known.code()));
    if (!harmless && role(statement) == Role.WRITE) {
      fail(cause, all);
    }
  }

  /**
   * The same for a statement that could not be read or bound, and so may be a write. A mistake in
   * its text or its parameters leaves the transaction usable.
   */
  public void noteUnread(Throwable cause, Transactions all) {
    boolean mistake =
        cause instanceof EngineException known
            && known.code().kind() == ErrorCode.Kind.USAGE
            && known.code() != ErrorCode.TOO_MANY_BYTES;
    if (!mistake) {
      fail(cause, all);
    }
  }

  private void fail(Throwable cause, Transactions all) {
    if (!autoCommit && open().isEmpty()) {
      last = Optional.of(all.beginToFail());
    }
    Optional<Transaction> open = open();
    if (open.isPresent()) {
      open.get().fail(cause); // no lambda, because the heap may be full
    }
  }

  boolean commitsEachStatement() {
    return autoCommit && open().isEmpty();
  }

  StatementResult control(Context context, TransactionControl statement) {
    boolean begins = statement.kind() == TransactionControl.Kind.BEGIN;
    Optional<Transaction> open = open();
    if (!begins && !autoCommit && open.isEmpty()) {
      return StatementResult.DONE;
    }
    if (begins == open.isPresent()) {
      throw new EngineException(
          ErrorCode.INVALID_TRANSACTION,
          begins
              ? "the session already has an open transaction; COMMIT or ROLLBACK it first"
              : "the session has no open transaction; begin one with BEGIN TRANSACTION");
    }

    switch (statement.kind()) {
      case BEGIN -> last = Optional.of(begin(context));
      case COMMIT -> open.get().commit();
      case ROLLBACK -> {
        open.get().rollback();
        open.get().lastingChanges().ifPresent(text -> context.formats().note("transaction", text));
      }
    }
    return StatementResult.DONE;
  }

  /** Any later statement may flush the small inserts, or quote a failure. */
  private static void hideValues(Transaction transaction, Context context) {
    Permissions reader = context.access();
    ReadProgress read = context.read();
    transaction.restateErrors(cause -> UserErrors.withoutHidden(cause, reader, read));
  }

  private static Transaction begin(Context context) {
    Permissions reader = context.access();
    Transaction transaction =
        context
            .engine()
            .transactions()
            .begin(context.login().map(any -> context.userName()), context.settings());
    transaction.restateErrors(cause -> UserErrors.withoutPartitions(cause, reader));
    return transaction;
  }

  /** Runs a statement in the session's transaction, in one of its own, or without any. */
  StatementResult run(Context context, Statement statement, CatalogLock.Step<StatementResult> work)
      throws IOException {
    Optional<Transaction> open = open();
    if (open.isEmpty()
        && !autoCommit
        && role(statement) != Role.APART
        && !readsNoTable(statement)) {
      open = Optional.of(begin(context));
      last = open;
    }
    if (open.isPresent()) {

      StatementResult result = run(open.get(), context, statement, work);
      if ((statement instanceof Insert || statement instanceof Upsert)
          && !context.access().readsAll()
          && context.read().hasHiddenValues()) {
        hideValues(open.get(), context);
      }
      return result;
    }
    if (!ChangeKeys.IMPLICIT_TRANSACTION.in(context.settings()) || !changesRows(statement)) {
      return work.run();
    }
    if (!(statement instanceof Insert) && role(statement) == Role.WRITE) {
      DdlStatements.tables(statement)
          .forEach(
              table ->
                  context.engine().transactions().flushWaitingRows(table.in(context.database())));
    }
    try (Transaction own = begin(context)) {
      StatementResult result = run(own, context, statement, work);
      context.snapshot().release();
      own.commit();
      return result;
    }
  }

  private static StatementResult run(
      Transaction transaction,
      Context context,
      Statement statement,
      CatalogLock.Step<StatementResult> work)
      throws IOException {
    Role role = role(statement);
    if (role == Role.APART) {
      return work.run();
    }
    try (Transaction.Use use = transaction.use()) {
      transaction.requireUsable();
      if (role == Role.REFUSED) {
        throw TransactionErrors.unsupported(
            "this statement; it runs queries, INSERT, DELETE, UPDATE, TRUNCATE, and DROP or REPLACE PARTITION");
      }
      if (role == Role.DEFINITION) {
        return define(transaction, statement, work);
      }
      transaction.flushAppenders();
      context.snapshot().in(Optional.of(transaction));
      if (role == Role.READ) {
        return work.run();
      }
      requireSupported(transaction, context, statement);
      try {
        return work.run();
      } catch (IOException | RuntimeException | Error e) {
        transaction.fail(e);
        hideValues(transaction, context);
        throw e;
      }
    }
  }

  private static StatementResult define(
      Transaction transaction, Statement statement, CatalogLock.Step<StatementResult> work)
      throws IOException {
    if (transaction.hasWrites()) {
      throw TransactionErrors.unsupported("DDL after a write; commit first");
    }
    StatementResult result = work.run();
    if (statement instanceof CreateTemporaryTable) {
      transaction.renew();
    } else {
      // A secret would stand behind a quote or a bracket.
      String head = statement.text().split("[(\\n']", 2)[0].strip();
      transaction.defined(head, head.startsWith("CREATE") && !head.contains(" REPLACE "));
    }
    return result;
  }

  /** A pool tests its connections with such a query, long before their first use. */
  private static boolean readsNoTable(Statement statement) {
    if (!(statement instanceof Query query)) {
      return false;
    }
    QueryTables tables = QueryTables.of(query.body());
    return tables.functions().isEmpty()
        && tables.all().stream().allMatch(TableName.of("system", "one")::equals);
  }

  private static void requireSupported(
      Transaction transaction, Context context, Statement statement) {
    for (TableName name :
        statement instanceof Insert insert
            ? insert.table().stream().toList()
            : DdlStatements.tables(statement)) {
      if (context.scope().temporary().find(name).isPresent()) {
        throw TransactionErrors.unsupported("changes of the temporary table " + name.text());
      }
      Optional<TableVersion> table = transaction.catalog().find(name.in(context.database()));
      if (statement instanceof Insert) {
        table.ifPresent(transaction::requireInsertable);
      } else {
        table.ifPresent(transaction::requireChangeable);
      }
    }
  }

  private static Role role(Statement statement) {
    if (changesRows(statement)) {
      boolean served =
          statement instanceof Alter alter
              ? alter.commands().stream().allMatch(WriteSet::serves)
              : statement instanceof Insert insert
                  ? insert.function().isEmpty()
                  : !(statement instanceof OnCluster || statement instanceof TruncateTables);
      return served ? Role.WRITE : Role.REFUSED;
    }
    return switch (StatementDeclarations.of(
            statement instanceof OnCluster on ? on.statement() : statement)
        .effect()) {
      case SESSION, CANCEL -> Role.APART;
      case READ, CHECK -> Role.READ;
      case DDL -> Role.DEFINITION;
      case CHANGE -> statement instanceof CreateTemporaryTable ? Role.DEFINITION : Role.REFUSED;
    };
  }

  private static boolean changesRows(Statement statement) {
    return statement instanceof Insert
        || statement instanceof DeleteRows
        || statement instanceof UpdateRows
        || statement instanceof Upsert
        || statement instanceof TruncateTable
        || statement instanceof TruncateTables
        || (statement instanceof OnCluster on && changesRows(on.statement()))
        || (statement instanceof Alter alter
            && alter.commands().stream()
                .anyMatch(
                    command -> WriteSet.serves(command) || PartitionCommands.serves(command)));
  }
}
