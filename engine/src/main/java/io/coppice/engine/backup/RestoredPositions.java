package io.coppice.engine.backup;

import io.coppice.backup.run.RestoreTarget;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import io.coppice.replicated.producer.PositionList;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The positions of a backup on their way into a table. Each step may be repeated.
 *
 * @param partitions those that the backup has of the table, if only some of them are restored
 * @param named tells the ids of the partitions that are restored
 * @param ofOtherShards of the backup, if they may be restored into the same table
 */
record RestoredPositions(
    AbstractMergeTreeStorage table,
    SortedMap<String, Position> saved,
    Optional<Set<String>> partitions,
    Predicate<String> named,
    RestoreTarget.LeftOut leftOut,
    List<SortedMap<String, Position>> ofOtherShards) {
  private static final int MAX_NAMED = 100;

  /** Reads the text of a backup, for tables that get other names. */
  static SortedMap<String, Position> parse(String text, UnaryOperator<TableName> names) {
    return text.isEmpty()
        ? new TreeMap<>()
        : PositionKey.renamed(
            PositionList.parse(text, "the backup's producers.txt"),
            source -> names.apply(source.name()));
  }

  /**
   * Before the parts. The positions of an empty table describe rows that are gone; the epochs stay.
   * A position becomes unknown if another shard may have rows that its producer would send again.
   */
  void begin(boolean withParts, Consumer<String> warnings) throws IOException {
    Duration limit = withParts ? ReplicaWaits.FETCH_LIMIT : TableRestores.BRIEF_WAIT;
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      SortedMap<String, Position> before = table.positions().some(any -> true);
      if (saved.isEmpty() && before.isEmpty()) {
        return;
      }
      // After the positions were read, so that this replica has their rows.
      ReplicatedStorage.from(table).ifPresent(one -> ReplicaWaits.sync(one.protocol(), limit));
      if (table.reader().visibleRowCount() > 0 || reset(before, withParts, warnings)) {
        return;
      }
    }
    throw Znodes.overtaken("reset the producers of " + table.name().text());
  }

  /** Returns false if the positions have changed, so that the table may have rows by now. */
  private boolean reset(
      SortedMap<String, Position> before, boolean withParts, Consumer<String> warnings)
      throws IOException {
    Set<String> arrived = cameAfterBackup(before);
    Map<String, Position> moved = ofMovedRows(before, arrived);
    AtomicBoolean same = new AtomicBoolean();
    SortedMap<String, Position> coming =
        withParts || partitions.isPresent() ? Position.ofSomeRows(saved) : saved;
    table
        .positions()
        .edit(
            any -> true,
            positions -> {
              same.set(positions.equals(before));
              if (!same.get()) {
                return;
              }
              positions
                  .keySet()
                  .removeIf(
                      key -> PositionHistory.isHistory(key) && !PositionHistory.isFormerId(key));
              positions.replaceAll((key, own) -> own.withoutRows());
              coming.forEach(
                  (key, position) ->
                      positions.merge(
                          key,
                          position,
                          (own, one) ->
                              one.next() == 0 ? own.withEpochOf(one) : one.withEpochOf(own)));
              moved.forEach(
                  (key, own) -> positions.put(key, own.unknown().withEpochOf(positions.get(key))));
              // Another run needs these records, and so does a RESTORE of an earlier backup.
              PositionHistory.keysFromShards(before).stream()
                  .map(PositionHistory::copyOf)
                  .forEach(key -> positions.put(key, before.get(key)));
            });
    if (same.get() && !moved.isEmpty()) {
      warnings.accept(warning(moved.keySet(), arrived));
    }
    return same.get();
  }

  private String warning(Set<String> keys, Set<String> arrived) {
    return "table %s refuses some producers, because other shards may have their rows. Once all shards are restored, state these positions with SYSTEM SET PRODUCER: %s%s"
        .formatted(
            table.name().text(),
            keys.stream()
                .sorted()
                .limit(MAX_NAMED)
                .map(
                    key ->
                        "'%s' at %s"
                            .formatted(
                                producer(key),
                                arrived.contains(key)
                                    ? inBackup(key) + " or, if higher, that of its former shard"
                                    : Long.toString(inBackup(key))))
                .collect(Collectors.joining(", ")),
            keys.size() > MAX_NAMED ? ", and others as in the backup" : "");
  }

  private long inBackup(String key) {
    return saved.getOrDefault(key, Position.NONE).sequence();
  }

  /** The keys for which the backup of a former shard may have rows that this one does not count. */
  private Set<String> cameAfterBackup(Map<String, Position> own) {
    ToLongFunction<String> atCopy = key -> PositionHistory.sequenceAtShardCopy(own, key);
    // Also by producer, since the first insert on this shard changes the key in a view's target.
    Map<String, Long> copied = highestByProducer(PositionHistory.keysFromShards(own), atCopy);
    Map<String, Long> counted = highestByProducer(saved.keySet(), this::inBackup);
    return own.keySet().stream()
        .filter(PositionKey::isResumed)
        .filter(
            key ->
                atCopy.applyAsLong(key) > inBackup(key)
                    || isOfOtherShard(key, own.get(key))
                    || copied.getOrDefault(producer(key), 0L)
                        > counted.getOrDefault(producer(key), 0L))
        .collect(Collectors.toSet());
  }

  /** A shard without rows leaves the table empty, but its rows may be among those that follow. */
  private boolean isOfOtherShard(String key, Position own) {
    return ofOtherShards.stream()
        .anyMatch(shard -> shard.getOrDefault(key, Position.NONE).sequence() == own.sequence());
  }

  private static Map<String, Long> highestByProducer(
      Set<String> keys, ToLongFunction<String> sequence) {
    return keys.stream()
        .filter(PositionKey::isResumed)
        .collect(Collectors.toMap(RestoredPositions::producer, sequence::applyAsLong, Math::max));
  }

  /**
   * The positions of the producers that have written between the backup and a move, or have come
   * from another shard since the backup.
   */
  private Map<String, Position> ofMovedRows(Map<String, Position> own, Set<String> arrived) {
    // By producer, since the key in a view's target may have changed after the move.
    Set<String> producers =
        ReplicatedStorage.from(table).stream()
            .flatMap(one -> beyondBackup(one.positions().elsewhere()))
            .map(RestoredPositions::producer)
            .collect(Collectors.toSet());
    return beyondBackup(own)
        .filter(key -> producers.contains(producer(key)) || arrived.contains(key))
        .collect(Collectors.toMap(key -> key, own::get));
  }

  private Stream<String> beyondBackup(Map<String, Position> positions) {
    return positions.keySet().stream()
        .filter(key -> !PositionHistory.isHistory(key))
        .filter(key -> positions.get(key).sequence() > inBackup(key));
  }

  private static String producer(String key) {
    return PositionKey.parse(key).map(PositionKey::producer).orElse(key);
  }

  /** After the parts. */
  void finish() throws IOException {
    if (saved.isEmpty()) {
      return;
    }
    boolean hasRows = partitions.map(this::hasAll).orElse(true);
    List<String> ids = partitions.orElse(Set.of()).stream().sorted().toList();
    // Backups with equal positions and partitions have the same rows of the producers.
    String backup = PositionKey.Source.digest(PositionList.text(saved) + ids);
    Predicate<String> record = PositionHistory.restoresOf(backup);
    table
        .positions()
        .edit(
            record.or(saved.keySet()::contains),
            positions -> {
              IntStream.range(0, ids.size())
                  .filter(number -> named.test(ids.get(number)))
                  .forEach(number -> PositionHistory.recordRestored(positions, backup, number));
              boolean complete =
                  hasRows && PositionHistory.restoredCount(positions, backup) == ids.size();
              saved.forEach(
                  (key, position) -> {
                    Position own = positions.getOrDefault(key, Position.NONE);
                    positions.put(
                        key,
                        after(key, own, position, complete).withEpochOf(own).withEpochOf(position));
                  });
              if (positions.values().stream().allMatch(Position::isKnown)) {
                positions.keySet().removeIf(record);
              }
            });
  }

  /**
   * Whether the partitions have the backup's numbers of rows; a restored one may have lost some.
   */
  private boolean hasAll(Set<String> ids) {
    Map<String, Long> rows =
        table.state().partSet().active().stream()
            .collect(
                Collectors.groupingBy(
                    part -> part.name().partition(),
                    Collectors.summingLong(part -> part.loaded().orElseThrow().rowCount())));
    return ids.stream().allMatch(id -> rows.getOrDefault(id, 0L) > 0)
        && ids.stream().allMatch(id -> fitsBackup(id, rows.get(id)));
  }

  private boolean fitsBackup(String partition, long rows) {
    try {
      return rows == leftOut.rowCount(partition).orElse(rows);
    } catch (IOException | EngineException e) {
      // Damage to one partition of a backup must not stop the RESTORE of another.
      Cancellation.current().check();
      System.getLogger(RestoredPositions.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "{0}: can''t count the rows of partition {1} in the backup: {2}",
              table.name().text(),
              partition,
              e.getMessage());
      return false;
    }
  }

  /** The table has its own rows and the restored ones, so the higher position counts. */
  private Position after(String key, Position own, Position restored, boolean complete) {
    if (!own.isKnown()) {
      return complete && own.sequence() == restored.sequence() ? restored : own;
    }
    if (own.sequence() >= restored.sequence()) {
      return own;
    }
    return partitions.isPresent() && PositionKey.isResumed(key) ? restored.unknown() : restored;
  }
}
