package io.coppice.replicated.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a table has the rows of one producer. Its text is the three numbers, with spaces between.
 *
 * @param epoch the highest that has written
 * @param first the sequence number at which the producer began
 * @param next the table has the rows below this number
 */
public record Mark(long epoch, long first, long next) {
  /** How many marks a table keeps at most. */
  public static final int MOST = 10_000;

  private static final Pattern TEXT = Pattern.compile("(\\d{1,19}) (\\d{1,19}) (\\d{1,19})");

  /** Reads the text; empty if it is no mark. */
  public static Optional<Mark> parse(String text) {
    Matcher numbers = TEXT.matcher(text);
    try {
      return numbers.matches()
          ? Optional.of(
              new Mark(
                  Long.parseLong(numbers.group(1)),
                  Long.parseLong(numbers.group(2)),
                  Long.parseLong(numbers.group(3))))
          : Optional.empty();
    } catch (NumberFormatException tooLarge) {
      return Optional.empty();
    }
  }

  /** The error for a producer beyond {@link #MOST}. */
  public static EngineException tooMany(String table) {
    return EngineException.of(
        ErrorCode.LIMIT_EXCEEDED,
        "%s has %d producers already; reuse their names, or remove some with SYSTEM DROP PRODUCER",
        table,
        MOST);
  }

  /** The higher epoch and the higher position of two. */
  public Mark raisedTo(Mark other) {
    Mark ahead = other.next > next ? other : this;
    return new Mark(Math.max(epoch, other.epoch), ahead.first, ahead.next);
  }

  public String text() {
    return epoch + " " + first + " " + next;
  }
}
