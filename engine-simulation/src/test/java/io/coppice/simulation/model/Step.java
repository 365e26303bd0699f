package io.coppice.simulation.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A line of a script as it was run.
 *
 * @param number its place in the script
 * @param beginSeconds the time at which it began
 * @param current whether its machine had no pending work then
 * @param schema of its table as its machine had it then
 * @param observed the rows that it has read, if that depends on pending work
 * @param piece limits the effect of a paused statement, as to one partition of an insert
 */
record Step(
    Line line,
    int number,
    long beginSeconds,
    boolean current,
    Optional<Schema> schema,
    List<Map<String, Long>> observed,
    OptionalInt piece) {
  Step only(int one) {
    return new Step(line, number, beginSeconds, current, schema, observed, OptionalInt.of(one));
  }
}
