package io.coppice.backup.run;

import io.coppice.backup.io.Scratch;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** What RESTORE needs of an engine. The checks change nothing. */
public interface RestoreTarget {
  /**
   * A table that is being restored.
   *
   * @param create under its new name, with the UUID that it gets if it is created
   * @param key is the same when this table of this backup is restored again
   * @param mustBeEmpty whether rows that the restore did not bring are an error
   * @param partitions those that the statement names; none for the whole table
   * @param partial whether the backup says that it may leave out partitions
   */
  record Wanted(
      CreateTable create,
      String key,
      boolean mustBeEmpty,
      List<PartitionId> partitions,
      boolean partial) {
    /** A whole table. */
    public Wanted(CreateTable create, String key, boolean mustBeEmpty) {
      this(create, key, mustBeEmpty, List.of(), false);
    }
  }

  /**
   * A verified part on one of the engine's disks.
   *
   * @param pending the commands that it has yet to apply
   * @param scratch where its path is, if not in the operation's own
   */
  record StagedPart(
      PartName name, String path, List<Alter.Command> pending, Optional<Scratch> scratch) {
    public StagedPart(PartName name, String path, List<Alter.Command> pending) {
      this(name, path, pending, Optional.empty());
    }
  }

  /**
   * Chooses the disks on which parts are staged. Closing it deletes what is left there, except in
   * lasting places.
   */
  interface Staging extends Closeable {
    /** Reads when the rows of a part expire. */
    interface Times {
      Optional<TtlFile> read() throws IOException;
    }

    /**
     * Where a part is staged.
     *
     * @param scratch has the disk of the path
     * @param resumed whether an earlier run has left files there
     */
    record Place(Scratch scratch, String path, boolean resumed) {}

    Scratch place(Wanted table, long sizeBytes, Times times) throws IOException;

    /**
     * A place whose files a later run finds again, unless this one succeeds.
     *
     * @param name is the same for this part in each run
     */
    default Place lastingPlace(Wanted table, String name, long sizeBytes, Times times)
        throws IOException {
      Scratch scratch = place(table, sizeBytes, times);
      return new Place(scratch, scratch.newPath(), false);
    }

    /** Whether an earlier run has left files of a table. */
    default boolean hasKept(Wanted table) throws IOException {
      return false;
    }

    /** Deletes what any run has left of a table that is now restored. */
    default void forget(Wanted table) {}

    @Override
    default void close() {}
  }

  /** The staging of one operation, whose scratch directory is the usual place. */
  default Staging staging(Scratch own) {
    return (table, sizeBytes, times) -> own;
  }

  /** A definition with another storage policy, or with none for the empty name. */
  default CreateTable withStoragePolicy(CreateTable create, String policy) {
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "this restore target has no storage policies; restore on a server");
  }

  /** What becomes of an access entity or function whose name is taken. */
  enum Existing {
    REFUSE,
    KEEP,
    REPLACE
  }

  /**
   * Checks the files of access entities, and returns the step that stores them all or none.
   *
   * @param leftOut gets the reason for each thing that cannot be restored; it may throw
   */
  default Runnable planAccess(
      List<String> texts, Existing existing, Consumer<EngineException> leftOut) {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "this restore target cannot store users; restore them on a server");
  }

  /** As {@link #planAccess}, for the CREATE statements of SQL functions. */
  default Runnable planFunctions(
      List<String> texts, Existing existing, Consumer<EngineException> leftOut) {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "this restore target cannot store functions; restore them on a server");
  }

  boolean hasDatabase(String name);

  /** Whether there is a table or view of this name. */
  boolean has(TableName name);

  /** The present definition of any table. */
  default Optional<CreateTable> definition(TableName name) {
    return Optional.empty();
  }

  /** The names of all present tables. */
  default List<TableName> tableNames() {
    return List.of();
  }

  /** The UUID of a table, if it exists and is replicated. */
  Optional<UUID> replicatedUuid(TableName name);

  /** Tells the parts of some partitions. */
  Predicate<PartName> inPartitions(CreateTable create, List<PartitionId> partitions);

  /**
   * Throws unless a table can be created, or exists and can take the parts.
   *
   * @return its place in ZooKeeper, if it is replicated
   */
  Optional<String> check(Wanted table) throws IOException;

  /**
   * As {@link #check(Wanted)}, for a table that may use the dictionaries that are restored with it.
   *
   * @param coming the definitions of all restored tables by their new names
   */
  default Optional<String> check(Wanted table, Map<TableName, CreateTable> coming)
      throws IOException {
    return check(table);
  }

  /**
   * Throws if a new UUID would cut a table off from its replicas, which take no part in the
   * restore.
   *
   * @param stored the table's definition with the UUID that it has in the backup
   */
  default void checkNewUuid(CreateTable stored, boolean withData) {}

  /** Throws if a table exists, and has a CHECK that its definition in the backup lacks. */
  default void requireChecks(CreateTable stored) {}

  /**
   * Refuses to add parts again that were removed from a table in use, unless it was emptied. That
   * could undo half of a DELETE, or put old rows beside those that replaced them.
   *
   * @param parts their names in the backup
   */
  default void checkRemovedParts(Wanted table, Set<String> parts) throws IOException {}

  /** Throws if the pending commands of a part clear a column whose present name is unknown. */
  default void checkClears(CreateTable stored, List<Alter.Command> pending) {}

  /** Throws unless commands can be applied to parts. */
  void checkMutation(List<Alter.Command> commands);

  /** Throws unless a database can be created. */
  default void checkDatabase(CreateDatabase create) {}

  void createDatabase(CreateDatabase create);

  /**
   * Gives the tables that are restored under other names the restrictions of their original names.
   *
   * @param names the new name of each
   */
  default void copyRestrictions(Map<TableName, TableName> names) {}

  /**
   * A statement as its durable record has it.
   *
   * @param id is the same in each run
   */
  record Statement(String id, String location, String text, boolean withData, List<Share> tables) {}

  /**
   * The parts that a statement restores of one table.
   *
   * @param parts their names in the backup
   * @param whole whether the backup has no others
   * @param filledHere whether this host adds them
   * @param contents a digest of all the table's parts in the backup, if this host adds some
   */
  record Share(
      TableName source,
      Wanted table,
      Set<String> parts,
      boolean whole,
      boolean filledHere,
      String contents) {}

  /** One run's changes of the durable record. The record outlasts a run that is closed early. */
  interface Progress extends AutoCloseable {
    /** Records a table that now exists. */
    default void created(Share table) throws IOException {}

    /** Records that all tables exist. */
    default void createdAll() throws IOException {}

    /** Lets lookups read a table that has all its parts here, for as long as this run lasts. */
    default void filled(Wanted table) {}

    /** Throws if a table that this host has filled has lost some of those parts to a drop. */
    default void requireNoDrops() {}

    /** Ends the record, once the tables of all hosts have their parts. */
    default void complete() throws IOException {}

    /** Deletes the receipts of the parts, once no host has the record. */
    default void cleanUp() throws IOException {}

    @Override
    default void close() {}
  }

  /**
   * Refuses to go on with an interrupted statement if another replica may have finished a table.
   */
  default void checkResumed(Statement statement) {}

  /** Checks the tables again, and records a statement before its first change. */
  default Progress begin(Statement statement) throws IOException {
    return new Progress() {};
  }

  /** Creates a table unless it exists. */
  void createTable(CreateTable create);

  /**
   * Announces a table from a backup of Coppice 1.0.0 or later.
   *
   * @param text its definition there, which ends with the comment that the source gave it
   */
  default void expectTable(CreateTable create, String text) {}

  /** Stores the ATTACH statement of a view, which the engine does not run. */
  void keepDefinition(TableName name, String text);

  /**
   * The parts that an unfinished restore with the same key has added, by their names in the backup.
   */
  default Set<String> added(Wanted table) throws IOException {
    return Set.of();
  }

  /** Whether a table has rows, and no record of an unfinished restore with the same key. */
  default boolean hasRowsWithoutRecord(Wanted table) throws IOException {
    return false;
  }

  /** Whether a table has the record of an unfinished restore with the same key. */
  default boolean hasRecord(Wanted table) {
    return false;
  }

  /** As {@link #hasRecord}, for one {@link Statement#id}. */
  default boolean hasRecordOf(String operation, Wanted table) {
    return false;
  }

  /** Whether a table exists and shows rows here. */
  default boolean hasRows(Wanted table) {
    return false;
  }

  /** Adds the parts that no unfinished restore with the same key has added, and records that. */
  void fill(Wanted table, List<StagedPart> parts, Scratch scratch) throws IOException;

  /**
   * Waits briefly until a table shows no rows that are being deleted. It fails with
   * TIMEOUT_EXCEEDED or ABORTED if the table lags.
   */
  default void awaitDeletes(TableName name) throws IOException {}

  /**
   * Whether a table may have ids or positions of rows that unfinished work will delete. It fails
   * like {@link #awaitDeletes} if a replica cannot tell. One that gets parts waits for its fetches.
   */
  default boolean mayKeepStaleIds(Wanted table, boolean withParts) throws IOException {
    return false;
  }

  /** Instead of {@link #fill}, if the backup has no parts of what is restored. */
  default void fillWithoutParts(Wanted table) throws IOException {}

  /** If the name is that of a dictionary that is loaded, loads it again. */
  default void reloadDictionary(TableName name) {}

  /** Waits until a replicated table has fetched what other replicas were given. */
  void awaitReplica(TableName name);

  /** Forgets which parts were added, once all tables are restored. */
  void finish(Wanted table) throws IOException;

  /** Throws unless the text of {@link BackupSource.TableCopy#producers} can be restored. */
  default void checkProducers(String text) {
    if (!text.isEmpty()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "this restore target cannot store the table's producer positions, which record"
              + " the last rows that each writer has sent; restore the table on a server");
    }
  }

  /**
   * The producers of a table in the backup.
   *
   * @param partitions those that the backup has of the table, if only some are restored
   * @param ofOtherShards the texts of the shards that may be restored into the same table
   */
  record Producers(
      String text,
      Selection.Renaming renaming,
      Optional<Set<String>> partitions,
      LeftOut leftOut,
      Set<String> ofOtherShards) {}

  /** The partitions of a table in the backup that a statement does not restore. */
  interface LeftOut {
    /** Reads how many rows one has; empty if it is restored, or if its parts do not tell. */
    OptionalLong rowCount(String partition) throws IOException;
  }

  /**
   * Sets the producers' marks back if the table is empty, before it is filled. It may be repeated.
   */
  default void beginProducers(
      Wanted table, Producers producers, boolean withParts, Consumer<String> warnings)
      throws IOException {}

  /** Gives a table that has been filled the marks of its producers. It may be repeated. */
  default void restoreProducers(Wanted table, Producers producers) throws IOException {
    checkProducers(producers.text());
  }
}
