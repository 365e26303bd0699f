package io.coppice.replicated.producer;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Entries among a table's positions that tell where those have come from. They have the form of
 * positions, so that release ba281d02 reads past them. The 1 in their keys is the format version.
 * Stateless.
 *
 * <pre>
 * &#64;1&#64;was&#64;ID      0 0 0           the table has the positions of the source with this id
 * &#64;1&#64;copy&#64;KEY    0 ROWS NEXT     the position was copied to or from the table when it stood at NEXT,
 *                                and the table had ROWS rows
 * &#64;1&#64;copy&#64;KEY    1 ROWS NEXT     the same, if it came from another shard
 * &#64;1&#64;restored&#64;ID&#64;N 0 BITS 0     the partitions that have been restored from a backup. The lowest bit
 *                                stands for number 62 N of its sorted partition ids
 * </pre>
 */
public final class PositionHistory {
  private static final String FORMER_ID = "@1@was@";
  private static final String COPY = "@1@copy@";
  private static final String RESTORED = "@1@restored@";
  private static final long FROM_SHARD = 1;

  /** With 63 bits, a full entry would have the number that marks an unknown position. */
  private static final int PARTITIONS_PER_ENTRY = 62;

  private PositionHistory() {}

  public static boolean isHistory(String key) {
    return key.startsWith("@");
  }

  public static boolean isFormerId(String key) {
    return key.startsWith(FORMER_ID);
  }

  /** The ids under which the targets of views may know the table. */
  public static Set<String> formerIds(Map<String, Position> positions) {
    return positions.keySet().stream()
        .filter(PositionHistory::isFormerId)
        .map(key -> key.substring(FORMER_ID.length()))
        .collect(Collectors.toSet());
  }

  public static void addFormerId(Map<String, Position> positions, String id) {
    positions.put(FORMER_ID + id, Position.NONE);
  }

  /** The key of the entry that records the last copy of a position. */
  public static String copyOf(String key) {
    return COPY + key;
  }

  /** Matches the entries that record the copies of some positions. */
  public static Predicate<String> copiesOf(Predicate<String> keys) {
    return key -> key.startsWith(COPY) && keys.test(key.substring(COPY.length()));
  }

  public static void recordCopy(Map<String, Position> positions, String key, long rowCount) {
    positions.put(copyOf(key), new Position(0, rowCount, positions.get(key).sequence()));
  }

  /** Records that the last copy of a position came from another shard. */
  public static void recordShardCopy(Map<String, Position> positions, String key) {
    positions.computeIfPresent(
        copyOf(key), (any, copy) -> new Position(FROM_SHARD, copy.first(), copy.next()));
  }

  /** The sequence number with which a position came from another shard; 0 if it did not. */
  public static long sequenceAtShardCopy(Map<String, Position> positions, String key) {
    Position copy = positions.getOrDefault(copyOf(key), Position.NONE);
    return copy.epoch() == FROM_SHARD ? copy.next() : 0;
  }

  /** The keys under which positions came from other shards. A view may have another key by now. */
  public static Set<String> keysFromShards(Map<String, Position> positions) {
    return positions.keySet().stream()
        .filter(key -> key.startsWith(COPY) && positions.get(key).epoch() == FROM_SHARD)
        .map(key -> key.substring(COPY.length()))
        .collect(Collectors.toSet());
  }

  /**
   * Gives a table the records of a copy that only its successor has. A crash or a failed disk just
   * after a rename leaves them so.
   *
   * @param id of the table as a source
   */
  public static void recoverCopies(
      Map<String, Position> own, String id, Map<String, Position> ofSuccessor) {
    if (!ofSuccessor.containsKey(FORMER_ID + id)) {
      return;
    }
    for (String key : ofSuccessor.keySet()) {
      Position copy = ofSuccessor.get(copyOf(key));
      if (copy != null
          && own.containsKey(key)
          && own.get(key).sequence() == copy.next()
          && rowCountAtCopy(own, key).isEmpty()) {
        own.put(copyOf(key), copy);
      }
    }
  }

  /** Matches the entries that record the restored partitions of the backup with this id. */
  public static Predicate<String> restoresOf(String backup) {
    return key -> key.startsWith(RESTORED + backup + "@");
  }

  /** Records that a partition has been restored, by its number among those of its backup. */
  public static void recordRestored(Map<String, Position> positions, String backup, int partition) {
    positions.merge(
        RESTORED + backup + "@" + partition / PARTITIONS_PER_ENTRY,
        new Position(0, 1L << (partition % PARTITIONS_PER_ENTRY), 0),
        (own, one) -> new Position(0, own.first() | one.first(), 0));
  }

  /** How many partitions of a backup have been restored. */
  public static int restoredCount(Map<String, Position> positions, String backup) {
    return positions.keySet().stream()
        .filter(restoresOf(backup))
        .mapToInt(key -> Long.bitCount(positions.get(key).first()))
        .sum();
  }

  static boolean wasCopied(Map<String, Position> positions, String key) {
    return positions.containsKey(copyOf(key));
  }

  /**
   * The table's row count at the last copy of a position; empty if the position has moved since.
   */
  static Optional<Long> rowCountAtCopy(Map<String, Position> positions, String key) {
    return Optional.ofNullable(positions.get(copyOf(key)))
        .filter(copy -> copy.next() == positions.get(key).sequence())
        .map(Position::first);
  }
}
