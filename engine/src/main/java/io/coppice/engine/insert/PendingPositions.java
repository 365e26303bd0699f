package io.coppice.engine.insert;

import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionKey;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The positions that a plain table gets together with a new name. Its file has them under the keys
 * {@code @1@if@DIGEST-OF-THE-NAME@KEY}, where 1 is the format version. They count only if the table
 * has that name, so they commit with the rename.
 */
record PendingPositions(
    TableName name, SortedMap<String, Position> before, SortedMap<String, Position> after) {
  private static final String PREFIX = "@1@if@";

  private static String prefix(TableName name) {
    return PREFIX + PositionKey.Source.digest(name.text()) + "@";
  }

  /** The entries of the file. A position that a producer has moved since is no longer pending. */
  SortedMap<String, Position> stored(SortedMap<String, Position> now) {
    SortedMap<String, Position> stored = new TreeMap<>(now);
    after.forEach(
        (key, position) -> {
          if (position.equals(now.get(key)) && !position.equals(before.get(key))) {
            stored.put(prefix(name) + key, position);
            stored.compute(key, (any, given) -> before.get(key));
          }
        });
    return stored;
  }

  /** The positions that the entries of a file mean for a table with a name. */
  static SortedMap<String, Position> resolve(SortedMap<String, Position> stored, TableName name) {
    String own = prefix(name);
    SortedMap<String, Position> positions = new TreeMap<>(stored);
    positions.keySet().removeIf(key -> key.startsWith(PREFIX));
    stored.forEach(
        (key, position) -> {
          if (key.startsWith(own)) {
            positions.merge(
                key.substring(own.length()),
                position,
                (old, given) -> old.isKnown() ? given.raisedTo(old) : given);
          }
        });
    return positions;
  }
}
