package io.coppice.simulation.story;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Decorators of sessions that break a protocol. */
final class PlantedFaults {
  private PlantedFaults() {}

  /** Leaves some paths out of listings. */
  static UnaryOperator<Coordinator> hiding(BiPredicate<Coordinator, String> hidden) {
    return sound ->
        new ForwardingCoordinator(sound) {
          @Override
          public List<Optional<Znode>> read(List<Read> reads) {
            Iterator<Optional<Znode>> nodes = sound.read(reads).iterator();
            return reads.stream()
                .map(
                    read ->
                        nodes
                            .next()
                            .map(
                                node ->
                                    without(
                                        node,
                                        name -> hidden.test(sound, read.path() + "/" + name))))
                .toList();
          }
        };
  }

  private static Znode without(Znode node, Predicate<String> hidden) {
    return new Znode(
        node.data(),
        node.children().stream().filter(hidden.negate()).toList(),
        node.version(),
        node.childrenVersion(),
        node.childCount(),
        node.createdZxid(),
        node.modifiedZxid(),
        node.childrenZxid(),
        node.createdMillis(),
        node.modifiedMillis(),
        node.ephemeralOwner());
  }

  /** Leaves out the operations whose kind and path match a pattern. */
  static UnaryOperator<Coordinator> ignoring(String pattern) {
    return session ->
        new ForwardingCoordinator(session) {
          @Override
          public List<MultiResult> pipeline(List<List<Op>> transactions) {
            return super.pipeline(
                transactions.stream()
                    .map(
                        ops ->
                            ops.stream()
                                .map(
                                    op ->
                                        op.toString().matches(pattern) ? Op.check("/", Op.ANY) : op)
                                .toList())
                    .toList());
          }
        };
  }
}
