package io.coppice.replicated.health;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tells the parts that a crash leaves without a znode from parts that are newer than all of
 * ZooKeeper's state. Stateless.
 */
final class NewerParts {
  private static final int COUNTER_READS = 3;

  private NewerParts() {}

  /**
   * Whether a part proves that ZooKeeper has been set back.
   *
   * @param unexpected active parts that have no znode and were not dropped
   * @param awaited the parts that the queue leads to
   */
  static boolean among(Tenure tenure, List<PartName> unexpected, VirtualParts awaited) {
    Map<String, Long> lastNumbers = new TreeMap<>();
    for (PartName part : unexpected) {
      if (awaited.holding(part).isEmpty() && hasReplacedSource(tenure.replica(), part)) {
        return true;
      } else if (!part.patch()) {
        lastNumbers.merge(
            part.partition(), Math.max(part.maxBlock(), part.dataVersion()), Math::max);
      }
    }
    return lastNumbers.entrySet().stream()
        .anyMatch(last -> isUnused(tenure, last.getKey(), last.getValue()));
  }

  /** The files of a source are deleted only after its znode. */
  private static boolean hasReplacedSource(Replica replica, PartName part) {
    return replica.registry().registered().stream()
        .anyMatch(source -> part.covers(source) && replica.parts().part(source).isEmpty());
  }

  /** A block number is taken before a part gets it as its name. */
  static boolean isUnused(Tenure tenure, String partition, long number) {
    if (number <= tenure.forgotten().last(partition)) {
      return false;
    }
    String path = tenure.paths().blockNumbers(partition);
    for (int attempt = 0; attempt < COUNTER_READS; attempt++) {
      Optional<Znode> counter = tenure.session().get(path);
      if (counter.isEmpty()) {
        return true;
      }
      // Each child that came or went has raised the version by one.
      long next =
          (Integer.toUnsignedLong(counter.get().childrenVersion()) + counter.get().childCount())
              / 2;
      if (number < next) {
        return false;
      } else if (isNext(tenure.session(), path, next)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Confirms a counter's value without using a number, by a transaction whose last check fails. A
   * tool that has converted the znodes may have changed their versions.
   */
  private static boolean isNext(Coordinator session, String counter, long next) {
    String prefix = counter + "/block-";
    List<Op> ops =
        List.of(
            Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, prefix, ""),
            Op.check(prefix + SequentialName.text(next), Op.ANY),
            Op.check(counter, Integer.MAX_VALUE));
    return Znodes.answered(session.multi(ops)) instanceof MultiResult.Refused refused
        && refused.index() == 2;
  }
}
