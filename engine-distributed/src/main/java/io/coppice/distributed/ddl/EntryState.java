package io.coppice.distributed.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.OnCluster;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An entry and what its hosts have made of it, at one moment.
 *
 * @param entry empty if it cannot be parsed
 * @param removing whether a cleaner has begun to remove it
 */
public record EntryState(
    String name,
    long createdMillis,
    Optional<DdlEntry> entry,
    List<HostId> hosts,
    Set<HostId> active,
    Map<HostId, Finished> finished,
    boolean removing) {

  /** A host's status, and when it was written. */
  public record Finished(HostStatus status, long millis) {}

  /** Reads those of some entries that exist. */
  static List<EntryState> read(DdlContext context, Coordinator session, List<String> names) {
    List<Read> reads = new ArrayList<>();
    for (String name : names) {
      String path = context.entry(name);
      reads.addAll(
          List.of(
              Read.data(path), Read.children(path + "/active"), Read.children(path + "/finished")));
    }
    List<Optional<Znode>> nodes = DdlContext.readAll(session, reads);
    List<Read> statusReads = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      for (String host : DdlContext.children(nodes.get(3 * i + 2))) {
        statusReads.add(Read.data(context.entry(names.get(i)) + "/finished/" + host));
      }
    }
    Iterator<Optional<Znode>> statuses = DdlContext.readAll(session, statusReads).iterator();
    List<EntryState> states = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      Map<HostId, Finished> finished = new LinkedHashMap<>();
      for (String host : DdlContext.children(nodes.get(3 * i + 2))) {
        statuses
            .next()
            .ifPresent(
                node ->
                    finished.put(
                        HostId.parse(host),
                        new Finished(HostStatus.parse(node.data()), node.createdMillis())));
      }
      Optional<Znode> node = nodes.get(3 * i);
      Optional<Znode> active = nodes.get(3 * i + 1);
      if (node.isPresent()) {
        states.add(
            new EntryState(
                names.get(i),
                node.get().createdMillis(),
                parsed(node.get()),
                DdlEntry.hosts(node.get().data()).orElse(List.copyOf(finished.keySet())),
                DdlContext.children(active).stream().map(HostId::parse).collect(Collectors.toSet()),
                finished,
                active.isEmpty() && nodes.get(3 * i + 2).isPresent()));
      }
    }
    return states;
  }

  private static Optional<DdlEntry> parsed(Znode node) {
    try {
      return Optional.of(DdlEntry.parse(node.data()));
    } catch (EngineException e) {
      return Optional.empty(); // the hosts' statuses have the error
    }
  }

  /** The entry's statement; empty if it cannot be parsed. */
  public Optional<OnCluster> statement() {
    try {
      return entry
          .map(one -> Parser.statement(one.query()))
          .filter(OnCluster.class::isInstance)
          .map(OnCluster.class::cast);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  boolean awaits(HostId host) {
    return hosts.contains(host) && !finished.containsKey(host);
  }

  Scope scope() {
    return statement()
        .map(on -> Scope.of(DdlStatements.qualified(on.statement(), "default")))
        .orElse(Scope.NOTHING);
  }
}
