package io.coppice.distributed.ddl;

import io.coppice.coordination.Coordinator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The replicas of a database as they were read last, so that its cluster needs no wait.
 * Thread-safe.
 */
final class DatabaseMembers {
  private final DatabaseNodes nodes;
  private final String self;
  private final AtomicLong reads = new AtomicLong();
  private final AtomicReference<Known> known = new AtomicReference<>(new Known(0, List.of()));

  private record Known(long read, List<DatabaseNodes.Member> members) {}

  DatabaseMembers(DatabaseNodes nodes, String self) {
    this.nodes = nodes;
    this.self = self;
  }

  /** Reads them again. Of two reads at once, the one that began later is kept. */
  List<DatabaseNodes.Member> refresh(Coordinator session) {
    Known fresh = new Known(reads.incrementAndGet(), nodes.members(session));
    known.accumulateAndGet(fresh, (a, b) -> a.read() > b.read() ? a : b);
    return fresh.members();
  }

  List<DatabaseNodes.Member> known() {
    return known.get().members();
  }

  Optional<DatabaseNodes.Member> self() {
    return known().stream().filter(member -> member.name().equals(self)).findFirst();
  }
}
