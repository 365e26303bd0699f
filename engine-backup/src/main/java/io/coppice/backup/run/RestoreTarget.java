package io.coppice.backup.run;

import io.coppice.backup.io.Scratch;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** What RESTORE needs of an engine. The checks change nothing. */
public interface RestoreTarget {
  /**
   * A table that is being restored.
   *
   * @param create under its new name, with the UUID that it gets if it is created
   * @param key is the same when this table of this backup is restored again
   * @param mustBeEmpty whether rows that the restore did not bring are an error
   */
  record Wanted(CreateTable create, String key, boolean mustBeEmpty) {}

  /**
   * A verified part on the engine's disk.
   *
   * @param pending the commands that it has yet to apply
   */
  record StagedPart(PartName name, String path, List<Alter.Command> pending) {}

  boolean hasDatabase(String name);

  /** Whether there is a table or view of this name. */
  boolean has(TableName name);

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

  /** Throws unless commands can be applied to parts. */
  void checkMutation(List<Alter.Command> commands);

  void createDatabase(CreateDatabase create);

  /** Creates a table unless it exists. */
  void createTable(CreateTable create);

  /** Stores the ATTACH statement of a view, which the engine does not run. */
  void keepDefinition(TableName name, String text);

  /** Adds the parts that no unfinished restore with the same key has added, and records that. */
  void fill(Wanted table, List<StagedPart> parts, Scratch scratch) throws IOException;

  /** Waits until a replicated table has fetched what other replicas were given. */
  void awaitReplica(TableName name);

  /** Forgets which parts were added, once all tables are restored. */
  void finish(Wanted table) throws IOException;
}
