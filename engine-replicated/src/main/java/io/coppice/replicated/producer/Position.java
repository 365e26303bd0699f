package io.coppice.replicated.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a table has the rows of one producer. Its text is the three numbers, with spaces between.
 *
 * <p>An unknown position has 2^63 - 1 as its first number, so that release ba281d02 refuses every
 * row too. Its next number is one more than the last position that was known.
 *
 * <p>A position whose next number is 0 has no rows. If its first number is not 0, the table has
 * lost the producer's rows, and the producer must begin again below that number.
 *
 * @param epoch the highest that has written
 * @param first the sequence number at which the producer began
 * @param next the table has the rows below this number
 */
public record Position(long epoch, long first, long next) {
  /** How many positions a table keeps at most. */
  public static final int MAX_PER_TABLE = 10_000;

  /** The position of a producer without rows. */
  public static final Position NONE = new Position(0, 0, 0);

  private static final Pattern TEXT = Pattern.compile("(\\d{1,19}) (\\d{1,19}) (\\d{1,19})");

  /** Reads the text; empty if it is no position. */
  public static Optional<Position> parse(String text) {
    Matcher numbers = TEXT.matcher(text);
    try {
      return numbers.matches()
          ? Optional.of(
              new Position(
                  Long.parseLong(numbers.group(1)),
                  Long.parseLong(numbers.group(2)),
                  Long.parseLong(numbers.group(3))))
          : Optional.empty();
    } catch (NumberFormatException tooLarge) {
      return Optional.empty();
    }
  }

  /** The error for a producer beyond {@link #MAX_PER_TABLE}. */
  public static EngineException tooMany(String table) {
    return EngineException.of(
        ErrorCode.LIMIT_EXCEEDED,
        "%s has %d producers already; reuse their names, or remove some with SYSTEM DROP PRODUCER",
        table,
        MAX_PER_TABLE);
  }

  /** The higher epoch and the higher sequence number of two positions. */
  public Position raisedTo(Position other) {
    Position ahead = other.next > next ? other : this;
    return new Position(Math.max(epoch, other.epoch), ahead.first, ahead.next);
  }

  /** Whether the table is known to have exactly the rows below {@link #sequence}. */
  public boolean isKnown() {
    return first != Long.MAX_VALUE || next == Long.MAX_VALUE;
  }

  /** The next sequence number, or the last one that was known. */
  public long sequence() {
    return isKnown() ? next : next - 1;
  }

  /** A position that refuses inserts, and remembers this sequence number. */
  public Position unknown() {
    return new Position(epoch, Long.MAX_VALUE, Math.min(sequence(), Long.MAX_VALUE - 2) + 1);
  }

  /** The position of a table that no longer has any of these rows. */
  public Position withoutRows() {
    return next == 0 ? this : new Position(epoch, isKnown() && first < next ? first + 1 : 1, 0);
  }

  /** The highest number at which a producer without rows may begin. */
  public long latestBeginning() {
    return next == 0 && first > 0 ? first - 1 : Long.MAX_VALUE;
  }

  /** Makes all positions of a table unknown. */
  public static SortedMap<String, Position> unknown(SortedMap<String, Position> positions) {
    SortedMap<String, Position> all = new TreeMap<>(positions);
    all.replaceAll(
        (key, position) -> PositionHistory.isHistory(key) ? position : position.unknown());
    return all;
  }

  /** Makes the positions unknown that may count the rows of a lost part. */
  public static void afterLoss(SortedMap<String, Position> positions) {
    positions.replaceAll(
        (key, position) ->
            PositionHistory.isHistory(key) || position.next == 0 ? position : position.unknown());
  }

  /** The positions of a table that has only some of their rows. */
  public static SortedMap<String, Position> ofSomeRows(SortedMap<String, Position> positions) {
    SortedMap<String, Position> all = new TreeMap<>(positions);
    all.replaceAll(
        (key, position) ->
            PositionKey.isResumed(key) && position.next > 0 ? position.unknown() : position);
    return all;
  }

  /**
   * The positions of a snapshot that was taken between two reads. Those that differ are unknown.
   */
  public static SortedMap<String, Position> unchanged(
      SortedMap<String, Position> before, SortedMap<String, Position> after) {
    SortedMap<String, Position> all = unknown(after);
    after.forEach(
        (key, position) ->
            all.compute(
                key, (any, unknown) -> position.equals(before.get(key)) ? position : unknown));
    return all;
  }

  /** This position, with the higher one of both epochs. */
  public Position withEpochOf(Position other) {
    return new Position(Math.max(epoch, other.epoch), first, next);
  }

  public String text() {
    return epoch + " " + first + " " + next;
  }
}
