package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A mutation of a table, as system.mutations tells of it. Immutable.
 *
 * @param id which is the name of its file or znode
 * @param numbers parts whose data is older go through it; by partition, or under the empty id for
 *     all
 * @param commands each in brackets
 * @param inProgress parts that go through it now
 * @param toDo parts that have yet to go through it, those in progress too
 * @param failure why a part could not, the last time that one could not
 */
public record MutationInfo(
    String id,
    SortedMap<String, Long> numbers,
    Instant created,
    List<String> commands,
    List<PartName> inProgress,
    List<PartName> toDo,
    Optional<Failure> failure,
    Map<PartName, String> postponed) {
  /** A mutation that knows no reason for a part to wait. */
  public MutationInfo(
      String id,
      SortedMap<String, Long> numbers,
      Instant created,
      List<String> commands,
      List<PartName> inProgress,
      List<PartName> toDo,
      Optional<Failure> failure) {
    this(id, numbers, created, commands, inProgress, toDo, failure, Map.of());
  }

  /**
   * What was wrong.
   *
   * @param atMillis wall clock
   */
  public record Failure(PartName part, long atMillis, ErrorCode code, String reason) {}

  /** The same, with the reasons for which its parts wait. */
  @Internal
  public MutationInfo waitingFor(Function<PartName, Optional<String>> reason) {
    Map<PartName, String> all = new HashMap<>();
    toDo.forEach(part -> reason.apply(part).ifPresent(why -> all.put(part, why)));
    inProgress.forEach(all::remove);
    return new MutationInfo(
        id, numbers, created, commands, inProgress, toDo, failure, Map.copyOf(all));
  }

  /** The highest of its numbers; the one, unless the table is replicated. */
  public long number() {
    return numbers.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  public MutationInfo {
    numbers = Collections.unmodifiableSortedMap(new TreeMap<>(numbers));
    commands = List.copyOf(commands);
    inProgress = List.copyOf(inProgress);
    toDo = List.copyOf(toDo);
  }
}
