package io.coppice.engine.table;

import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.RestoreList;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The calls that readers and writers of parts make to a replica. The defaults suit a table without
 * one.
 */
public interface ReplicaHooks {
  /** Names directories of detached/, when no other statement is attaching. */
  interface Listing {
    List<String> directories() throws IOException;
  }

  /** The definition to write parts with, so that all replicas can read them. */
  default TableDefinition forWriting(TableDefinition definition) {
    return definition;
  }

  /** Runs an action while the replica follows no ALTER. */
  default void betweenAlters(IoAction action) throws IOException {
    action.run();
  }

  /** Whether an unfinished SYSTEM RESTORE REPLICA has taken rows out. */
  default boolean restoring() {
    return false;
  }

  /** The unfinished RESTORE statements, if all replicas share their list. */
  default Optional<RestoreList> sharedRestores() {
    return Optional.empty();
  }

  /** A part of a shared table that this replica needs and could not load. */
  default Optional<PartName> unloadedPart() {
    return Optional.empty();
  }

  /** DROP DETACHED, if the detached parts belong to all replicas; false if they do not. */
  default boolean dropDetached(Listing listing) {
    return false;
  }

  /** Hears that DROP DETACHED has deleted directories of this replica. */
  default void droppedDetached() {}

  /** A text that all replicas of the table share; empty for a plain table. */
  default String sourceId() {
    return "";
  }

  /** A text by which each replica finds the ALTERs after the present one; empty if unknown. */
  default String schemaMark() {
    return "";
  }

  /**
   * What some ALTERs have done to the columns.
   *
   * @param complete false if this replica may not know them all
   */
  record MissedChanges(List<Alter.Command> commands, boolean complete) {}

  /**
   * The ALTERs since a {@link #schemaMark}; empty if that is of another table.
   *
   * @param marked the definition at that time
   */
  default Optional<MissedChanges> changesSince(String mark, TableDefinition marked)
      throws IOException {
    return Optional.empty();
  }

  /** Reports a part that looks damaged. */
  default void damaged(PartName part) {}
}
