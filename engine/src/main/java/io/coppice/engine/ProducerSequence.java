package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;

/**
 * Numbers the rows of an insert, so that a table stores each of them once, however often and in
 * whichever batches it is sent. A number must always stand for the same row. Immutable.
 *
 * <pre>{@code
 * ProducerMark mark = table.openProducer("orders-3");   // fences earlier writers
 * try (Appender rows = table.appender(AppenderSettings.DEFAULT.withSequence(mark.resume()))) {
 *   source.readFrom(mark.nextSequence()).forEach(rows::appendRecord);
 * }
 * }</pre>
 *
 * @param producer names the source of the rows; 1 to 200 characters
 * @param epoch an insert fences all writers with a lower one
 * @param first the number of the first row. With a column: the number after the previous insert's
 *     last row. It must not be above the table's mark
 * @param column an integer column of the insert with each row's number, which may leave gaps;
 *     without one the rows have consecutive numbers
 */
public record ProducerSequence(String producer, long epoch, long first, Optional<String> column) {
  private static final int LONGEST_NAME = 200;

  /**
   * @throws EngineException BAD_ARGUMENTS for a negative number, or a name of another length
   */
  public ProducerSequence {
    if (producer.isEmpty() || producer.length() > LONGEST_NAME) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a producer's name has %d characters, expected 1 to %d",
          producer.length(),
          LONGEST_NAME);
    }
    if (epoch < 0 || first < 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "producer '%s' has the epoch %d and the sequence number %d, expected 0 to 2^63 - 1",
          producer,
          epoch,
          first);
    }
  }

  /** Consecutive numbers from {@code first} on. */
  public static ProducerSequence of(String producer, long epoch, long first) {
    return new ProducerSequence(producer, epoch, first, Optional.empty());
  }

  /** The same with each row's number in a column, which may be EPHEMERAL. */
  public ProducerSequence withColumn(String name) {
    return new ProducerSequence(producer, epoch, first, Optional.of(name));
  }

  /** The same for an insert that continues at another number. */
  public ProducerSequence withFirst(long number) {
    return new ProducerSequence(producer, epoch, number, column);
  }
}
