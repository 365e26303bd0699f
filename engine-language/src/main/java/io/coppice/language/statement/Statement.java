package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Literal;
import java.util.Map;
import java.util.Optional;

/**
 * One statement, as written: nothing is checked against what exists. Immutable.
 *
 * <p>{@link #text()} is ClickHouse's canonical text, that of its {@code formatQuery}.
 */
public sealed interface Statement
    permits AccessStatement,
        Alter,
        AttachTable,
        Backup,
        BackupTable,
        CheckTable,
        CopyProducers,
        CreateDatabase,
        CreateFunction,
        DropFunction,
        CreateWorkload,
        DropWorkload,
        UndropTable,
        CreateTable,
        CreateTemporaryTable,
        DeleteRows,
        DescribeTable,
        Detach,
        Drop,
        DropDatabaseReplica,
        DropProducer,
        DropReplica,
        ExchangeTables,
        Exists,
        Explain,
        Insert,
        Kill,
        OnCluster,
        OptimizeTable,
        Query,
        Rename,
        RestoreDatabaseReplica,
        SetProducer,
        SetSettings,
        Show,
        SyncDatabaseReplica,
        SyncReplica,
        SystemCommand,
        TransactionControl,
        TruncateTable,
        TruncateTables,
        UpdateRows,
        Upsert,
        UseDatabase {

  /** ClickHouse's canonical text, without a newline or semicolon at the end. */
  String text();

  /**
   * The text with a clause where the grammar has ON CLUSTER. By default that is the end.
   *
   * @param onCluster {@code " ON CLUSTER name"}
   */
  @Internal
  default String text(String onCluster) {
    return text() + onCluster;
  }

  /**
   * The settings written in the statement's own clause; empty if it has none. They are those of the
   * new object in a CREATE, and the options of an EXPLAIN.
   */
  default Map<String, Literal> settings() {
    return Map.of();
  }

  /** The format that the statement asks its result in, if it does. */
  default Optional<String> format() {
    return Optional.empty();
  }
}
