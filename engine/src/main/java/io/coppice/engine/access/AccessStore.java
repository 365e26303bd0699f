package io.coppice.engine.access;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Where the entities of SQL are kept. Thread-safe. */
interface AccessStore {
  /** Its name in the system tables. */
  String name();

  /** Its directory or znode. */
  String path();

  /** The latest that is known. It waits for no other machine. */
  Stored current();

  /**
   * Changes entities, all or none, and durably; {@link #current} has the changes afterwards.
   *
   * @param edit gives the new entities, and an empty one for each drop; it may be asked again
   */
  void change(String what, Function<Stored, Map<UUID, Optional<Entity>>> edit);
}
