package io.coppice.query.values;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Some statements, and what the oracle says of their answer.
 *
 * @param fault tells what is wrong with an answer
 */
record Check(
    Way way, Round round, List<String> statements, Function<Answer, Optional<String>> fault) {
  /** The ways in which a value meets another type. */
  enum Way {
    LOAD,
    COMPARE,
    IN_LIST,
    IN_SUBQUERY,
    HAS,
    MAP_KEY,
    JOIN_ON,
    JOIN_USING,
    JOIN_WHERE,
    SCALAR_SUBQUERY,
    TEXT_CONSTANT,
    DELETE,
    CAST,
    INSERT,
    INSERT_TEXT,
    MODIFY_COLUMN
  }

  @Override
  public String toString() {
    return way + " of " + round;
  }
}
