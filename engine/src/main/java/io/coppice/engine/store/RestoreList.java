package io.coppice.engine.store;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** A durable list of unfinished restores. Thread-safe. */
public interface RestoreList {
  /** The entries as they were read last. It makes no request. */
  List<UnfinishedRestore> known();

  /** The entries, with all changes that other replicas have made before the call. */
  default List<UnfinishedRestore> current() {
    return known();
  }

  /**
   * A number that changes with each edit of a shared list; -1 before the first, or if not shared.
   */
  default int version() {
    return -1;
  }

  /** The name of this server in the entries. */
  default String replica() {
    return "";
  }

  /** Changes the list atomically. The edit may run several times. */
  void edit(Consumer<List<UnfinishedRestore>> edit) throws IOException;
}
