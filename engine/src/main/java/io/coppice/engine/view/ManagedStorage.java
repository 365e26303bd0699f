package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Storage;
import io.coppice.engine.background.WorkSource;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.ChangedRows;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.replicated.producer.PositionKey;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * A table of any kind as the engine uses it: its statements, and the steps of its life cycle. A new
 * table engine implements this and adds its {@link StorageFactory} to {@code TableRegistry}.
 *
 * <p>Thread-safe. A method that runs under the {@code CatalogLock} must not wait for the network.
 */
public interface ManagedStorage extends Storage, WorkSource {

  // Statements. The engine has checked that it may write. No lock is held.

  /** The name and the definition of now. */
  default TableVersion version() {
    return new TableVersion(this, Optional.empty());
  }

  /** The table with its materialized views as they are now. */
  InsertRoute route();

  /** The route of an insert that begins now. It waits for statements that the server has missed. */
  default InsertRoute insertRoute() {
    return route().context().tables().insertRoute(this);
  }

  /** Begins an insert of a version's columns that feeds no view yet; {@link ViewFeed} adds them. */
  default FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    throw unsupported("INSERT");
  }

  /** Makes the name of a part differ from that of any part with other rows, of any table. */
  default UnaryOperator<String> partOrigins() throws IOException {
    return UnaryOperator.identity();
  }

  /** Whether an insert may be repeated on another server, and count as the same. */
  default boolean sharesInserts() {
    return false;
  }

  /** Identifies the table as a source of producers, in the targets of its views. */
  default String sourceId() {
    return table().isPresent()
        ? PositionKey.Source.idOfPlain(uuid())
        : PositionKey.Source.idOfNull(uuid());
  }

  void alter(Alter alter) throws IOException;

  void truncate(Map<String, Literal> settings) throws IOException;

  /** Returns why nothing was merged; empty if all was done. */
  default Optional<String> optimize(OptimizeTable optimize) throws IOException {
    throw unsupported("OPTIMIZE");
  }

  /** As {@link #alter(Alter)}. The rows are counted only for an ALTER with one DELETE or UPDATE. */
  default void alter(Alter alter, ChangedRows changed) throws IOException {
    alter(alter);
  }

  default void deleteRows(DeleteRows delete, ChangedRows changed) throws IOException {
    throw unsupported("DELETE");
  }

  default void updateRows(UpdateRows update, ChangedRows changed) throws IOException {
    throw unsupported("UPDATE");
  }

  /** The error for a statement that this kind of table does not support. */
  default EngineException unsupported(String what) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "table %s has engine %s, which does not support %s",
        name().text(),
        create().engineName(),
        what);
  }

  /** The rows that dropping the table would lose. */
  long rowCount();

  /** Describes the data that dropping the table would lose. */
  default String contents() {
    return rowCount() + " rows";
  }

  // Life cycle

  /** The entry that the table was opened with, or has taken last. */
  TableEntry entry();

  /** Takes the entry that the catalog now has, for example after a rename. Under the lock. */
  void become(TableEntry entry);

  /**
   * Adds the table's rows to the versions that readers get, or takes them out. It runs whenever a
   * change of the table is published, under the monitor of the {@code VersionStore}.
   */
  default void list(boolean listed) {}

  /** Starts background work and does not wait for it. Under the lock. */
  default void start() {}

  /** Starts background work if need be, and waits until the table is usable. No lock is held. */
  default void awaitStart() {}

  /** Deletes files that are due. Called about once a second. */
  default void clean() {}

  /** Leaves the files as other programs expect them. The engine closes next. */
  default void settle() throws IOException {}

  /** Begins the work of {@link #shutdown} and does not wait, so that tables stop side by side. */
  default void beginShutdown() {}

  /** Throws if the table cannot be dropped now. No lock is held. */
  default void checkDrop() {}

  /**
   * Called under the lock before {@link #retire}, when the table is dropped or replaced.
   *
   * @return the work that follows when the lock is free
   */
  default Runnable beginDrop() {
    return this::shutdown;
  }

  /**
   * Refuses all new work. Under the lock.
   *
   * @param why the end of a sentence that begins with the table's name
   * @param whenUnused runs when the last running insert or scan has ended
   */
  void retire(String why, Runnable whenUnused);

  /** Ends background work after {@link #retire}; the files stay. No lock is held. */
  default void shutdown() {}

  /** Runs a step when no insert, merge or statement changes the files of a retired table. */
  default void whenUnwritten(Runnable then) {
    then.run();
  }

  /**
   * A number that changes when a statement on this server removes rows; empty if the table has rows
   * and keeps no such number.
   */
  default OptionalLong removalMark() {
    return OptionalLong.of(0);
  }

  /** Whether a RESTORE into this table is recorded and has not finished. */
  default boolean hasUnfinishedRestore() {
    return false;
  }
}
