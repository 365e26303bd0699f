package io.coppice.replicated.producer;

import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Gives a table the positions of another, whose rows or name it gets. The table keeps each position
 * to which its own producer has written.
 *
 * @param sourceId of the table that has the positions now
 * @param rows which of that table's rows the receiver has
 * @param rowCount of the receiver; empty if it has just got the rows
 */
public record PositionCopy(
    SortedMap<String, Position> positions, String sourceId, Rows rows, Optional<Long> rowCount) {
  /** Which rows the receiver has. */
  public enum Rows {
    /** Producers go on as before. */
    ALL,
    /** Producers begin at their positions, so that a repeated row is refused and not left out. */
    NONE,
    /** The positions are unknown. */
    UNKNOWN
  }

  /** Changes the receiver's positions. A second call changes nothing. */
  public void applyTo(SortedMap<String, Position> own) {
    Set<PositionKey> written = writtenByProducers(own);
    boolean earlyCopy = isEarlyCopy(own);
    positions.forEach(
        (key, given) -> {
          if (PositionHistory.isFormerId(key)) {
            own.put(key, given);
          } else if (!PositionHistory.isHistory(key) && takes(own, written, key)) {
            Position mine = own.getOrDefault(key, Position.NONE);
            own.put(key, received(key, given, earlyCopy).withEpochOf(mine));
            PositionHistory.recordCopy(own, key, rowCount.orElse(0L));
          } else if (rows == Rows.ALL && awaitsConfirmation(own, key, given)) {
            Position mine = own.get(key);
            own.put(key, new Position(mine.epoch(), given.first(), mine.next()));
          }
        });
    PositionHistory.addFormerId(own, sourceId);
  }

  /**
   * Lets {@link #applyTo} raise the positions that came from a shard and have changed since. Such a
   * position must not be beyond the last one that the table got from a shard: its own rows may be
   * those of another producer with that name. A repeated copy does not raise a position that was
   * set back, because those rows may be gone.
   *
   * @return the producers whose positions would stay behind, so that they would repeat rows
   */
  public Set<String> renewShardCopies(SortedMap<String, Position> own) {
    Set<String> behind = new TreeSet<>();
    for (String key : PositionHistory.keysFromShards(own)) {
      Position mine = own.getOrDefault(key, Position.NONE);
      long given = positions.getOrDefault(key, Position.NONE).sequence();
      if (!mine.isKnown() || mine.sequence() == 0 || mine.sequence() >= given) {
        continue;
      }
      long atCopy = PositionHistory.sequenceAtShardCopy(own, key);
      if (given != atCopy && mine.sequence() <= atCopy) {
        PositionHistory.recordCopy(own, key, 0);
      } else if (PositionKey.isResumed(key)) {
        behind.add(withoutViews(key).producer());
      }
    }
    return behind;
  }

  /** Whether the receiver is a copy of the source from before its first row. */
  private boolean isEarlyCopy(SortedMap<String, Position> own) {
    return rowCount.equals(Optional.of(0L))
        && PositionHistory.formerIds(own).contains(sourceId)
        && own.values().stream().allMatch(position -> position.sequence() == 0);
  }

  /** Whether the receiver has got a position as {@link Rows#NONE} although it had rows. */
  private static boolean awaitsConfirmation(
      SortedMap<String, Position> own, String key, Position given) {
    Position copy = own.getOrDefault(PositionHistory.copyOf(key), Position.NONE);
    return given.isKnown()
        && given.next() > 0
        && copy.first() > 0
        && copy.next() == given.next()
        && own.getOrDefault(key, Position.NONE).first() == given.next();
  }

  /** Whether {@link #applyTo} may change the entry with a key. */
  public boolean concerns(String key) {
    return PositionHistory.isHistory(key) || positions.containsKey(key);
  }

  /** The producers that have written to both tables, and so cannot go on in the receiver. */
  public SortedSet<String> conflicts(SortedMap<String, Position> own) {
    Set<PositionKey> written = writtenByProducers(own);
    return positions.keySet().stream()
        .filter(key -> PositionKey.isResumed(key) && positions.get(key).sequence() > 0)
        .filter(
            key -> written.contains(withoutViews(key)) && !positions.get(key).equals(own.get(key)))
        .map(key -> withoutViews(key).producer())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<PositionKey> writtenByProducers(SortedMap<String, Position> own) {
    return own.keySet().stream()
        .filter(key -> !PositionHistory.isHistory(key) && !PositionHistory.wasCopied(own, key))
        .filter(key -> own.get(key).isKnown() && own.get(key).sequence() > 0)
        .map(PositionCopy::withoutViews)
        .collect(Collectors.toSet());
  }

  /** Two tables get the rows of one source through different views, and on different servers. */
  private static PositionKey withoutViews(String text) {
    PositionKey key = PositionKey.parse(text).orElseThrow();
    return key.source()
        .map(one -> new PositionKey.Source(one.storesRows() ? one.id() : "n", "", one.name()))
        .map(source -> new PositionKey(key.producer(), Optional.of(source), ""))
        .orElse(key);
  }

  private boolean takes(SortedMap<String, Position> own, Set<PositionKey> written, String key) {
    Position mine = own.get(key);
    if (mine != null && !mine.isKnown()) {
      return rows == Rows.ALL && positions.get(key).isKnown();
    }
    if (mine == null || mine.sequence() == 0) {
      return !written.contains(withoutViews(key));
    }
    // A position that stood still while the table got other rows no longer describes them.
    return positions.get(key).sequence() > mine.sequence()
        && PositionHistory.rowCountAtCopy(own, key)
            .filter(then -> !rowCount.equals(Optional.of(then)))
            .isPresent();
  }

  private Position received(String key, Position given, boolean earlyCopy) {
    if (!PositionKey.isResumed(key) || !given.isKnown() || given.sequence() == 0) {
      return given;
    }
    return switch (rows) {
      case ALL -> given;
      case NONE ->
          earlyCopy ? given.withoutRows() : new Position(given.epoch(), given.next(), given.next());
      case UNKNOWN -> given.unknown();
    };
  }
}
