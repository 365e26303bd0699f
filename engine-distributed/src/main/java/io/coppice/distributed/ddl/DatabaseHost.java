package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** What the replica of a database needs of its engine. Tables are named without their database. */
public interface DatabaseHost {
  /** Where the statement of an entry comes from, which decides how it is run. */
  enum Source {
    /** From a client: it is checked and completed. */
    CLIENT,
    /** A CREATE from a backup, which is complete. */
    BACKUP,
    /** A CREATE that another replica has completed. Later entries may have altered its table. */
    REPLICA
  }

  DdlHost runner(Source source);

  /** The place of a replicated table in ZooKeeper; empty for any other name. */
  Optional<String> place(String table);

  /** Lets a replicated table take the definition that its znodes have now. */
  void follow(String table);

  /** Whether a replicated table differs from the database's definition since a skipped ALTER. */
  default boolean differs(String table) {
    return false;
  }

  /** Why a table that {@link #differs} must not be the first to run an ALTER. */
  default Optional<EngineException> refusalOf(Alter alter) {
    return Optional.empty();
  }

  /**
   * Lets a table note how it differs after an ALTER that it has run or skipped. It can be repeated.
   *
   * @param published the database's definition after it; empty if this replica decides the entry
   * @param millis the creation of the entry with that number
   */
  default void noteAlter(Alter alter, Optional<StoredDefinition> published, long entry, long millis)
      throws IOException {}

  /** The names of the tables that are not detached. */
  Set<String> names();

  /**
   * The sum of SipHash over the name and the metadata file of each table. A ClickHouse server that
   * takes the replica over compares it with its files.
   */
  default long digest() {
    return 0;
  }

  /** The names of the materialized views, which change when their tables are renamed. */
  Set<String> views();

  /** The inner table of a materialized view, if it has one. */
  Optional<String> innerTable(String view);

  Optional<StoredDefinition> definition(String table);

  /** The UUID of the table that has a name's rows, unless it is replicated or stores none. */
  Optional<UUID> plainTable(String table);

  /**
   * The tables of other databases that feed materialized views among some definitions, which this
   * replica lacks or has otherwise.
   */
  default Set<TableName> sourcesOfMissingViews(Map<String, StoredDefinition> definitions) {
    return Set.of();
  }

  /** A plain table with rows that {@link #recover} would replace by an empty one. */
  default Optional<TableName> emptiedBy(Map<String, StoredDefinition> wanted, Set<UUID> stale) {
    return Optional.empty();
  }

  /**
   * Makes the local tables equal to some definitions, and sets those with rows aside that do not
   * fit. It can be repeated after a crash.
   *
   * @param outdated tells the definitions that later entries drop or change
   * @param stale the plain tables that have missed a change of their rows, and so do not fit
   * @param entry the number of the last entry that the definitions include
   */
  void recover(
      Map<String, StoredDefinition> wanted,
      Predicate<StoredDefinition> outdated,
      Set<UUID> stale,
      long entry);
}
