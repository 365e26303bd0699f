package io.coppice.engine;

import io.coppice.replicated.producer.Mark;
import io.coppice.replicated.producer.MarkChange;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;

/** The producers' marks of one MergeTree table, by {@link MarkChange#key}. Thread-safe. */
interface MarkStore {
  /** A mark that may be out of date. It costs no round trip. */
  Optional<Mark> remembered(String key);

  Optional<Mark> read(String key);

  SortedMap<String, Mark> all();

  /**
   * Changes a mark without any rows.
   *
   * @throws MarkChange.Overtaken if the mark is not as the change expects
   */
  void change(MarkChange change) throws IOException;

  /** Returns false if there is no such mark. */
  boolean drop(String key) throws IOException;

  /** Waits until the rows of the producer's last insert have the quorum that a retry asks for. */
  default void awaitQuorum(String key, InsertSettings settings) {}

  /** Changes a mark by a function of what it is, again if another writer comes between. */
  default void update(String key, Function<Optional<Mark>, Mark> after) throws IOException {
    for (int attempt = 1; ; attempt++) {
      Optional<Mark> before = read(key);
      try {
        change(new MarkChange(key, before, after.apply(before)));
        return;
      } catch (MarkChange.Overtaken e) {
        if (attempt == Znodes.MOST_ATTEMPTS) {
          throw e;
        }
      }
    }
  }
}
