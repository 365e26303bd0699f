package io.coppice.replicated.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Replaces a position, if it is still as it was read.
 *
 * @param key names the producer, and the views that its rows come through. It is a valid znode name
 *     without spaces
 * @param rivals for a new position in a target of views: the keys under which another server would
 *     create the same one. None of them may exist
 */
public record PositionChange(
    String key, Optional<Position> before, Position after, Optional<Predicate<String>> rivals) {
  public PositionChange(String key, Optional<Position> before, Position after) {
    this(key, before, after, Optional.empty());
  }

  /** Another writer has changed a position. Nothing was committed to that table. */
  public static final class Overtaken extends EngineException {
    private static final long serialVersionUID = 1L;

    public Overtaken(String table) {
      super(
          ErrorCode.ABORTED,
          table + ": another insert of the same producer came first; send the failed insert again");
    }
  }
}
