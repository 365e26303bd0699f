package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A replica as the coordinator tells of it.
 *
 * @param host its address as text; empty if it never was active
 * @param hostVersion grows each time that it becomes active
 * @param classic whether it keeps to 18.16's way of ALTER
 * @param mark present if the program that last ran it wrote one
 */
public record Peer(
    String name,
    TablePaths.OfReplica paths,
    boolean active,
    boolean lost,
    int lostVersion,
    String host,
    int hostVersion,
    long logPointer,
    String mutationPointer,
    boolean classic,
    Optional<ReplicaMark> mark) {
  /** The name of a loader's table, by which one without a mark is recognized. */
  public static final String LOADER_TABLE = "coppice_bulk_load";

  /** A replica without a mark. */
  public Peer(
      String name,
      TablePaths.OfReplica paths,
      boolean active,
      boolean lost,
      int lostVersion,
      String host,
      int hostVersion,
      long logPointer,
      String mutationPointer,
      boolean classic) {
    this(
        name,
        paths,
        active,
        lost,
        lostVersion,
        host,
        hostVersion,
        logPointer,
        mutationPointer,
        classic,
        Optional.empty());
  }

  /** All replicas of a table but those that are being dropped. 2 RTT. */
  public static List<Peer> all(Coordinator session, TablePaths table) {
    return of(session, table, session.children(table.replicas()));
  }

  /** The same for replicas that were listed. 1 RTT. */
  static List<Peer> of(Coordinator session, TablePaths table, List<String> names) {
    List<Read> reads = new ArrayList<>();
    for (String name : names) {
      TablePaths.OfReplica of = table.replica(name);
      // The host first: if its version still holds, one that was not active is not now.
      Stream.of(
              of.host(),
              of.active(),
              of.lost(),
              of.logPointer(),
              of.mutationPointer(),
              of.metadataVersion(),
              of.mark())
          .map(Read::data)
          .forEach(reads::add);
    }
    Iterator<Optional<Znode>> nodes = session.read(reads).iterator();
    List<Peer> peers = new ArrayList<>();
    for (String name : names) {
      Optional<Znode> host = nodes.next();
      boolean active = nodes.next().isPresent();
      Optional<Znode> lost = nodes.next();
      long pointer = Znodes.number(nodes.next());
      String mutation = Znodes.text(nodes.next());
      boolean classic = nodes.next().isEmpty();
      Optional<ReplicaMark> mark = ReplicaMark.parse(Znodes.text(nodes.next()));
      if (host.isPresent() && lost.isPresent()) {
        peers.add(
            new Peer(
                name,
                table.replica(name),
                active,
                Znodes.number(lost) == 1,
                lost.get().version(),
                host.get().text(),
                host.get().version(),
                pointer,
                mutation,
                classic,
                mark.filter(one -> one.hostVersion() >= host.get().version())));
      }
    }
    return peers;
  }

  /** The parts that each of some replicas says it has. 1 RTT. */
  public static Map<Peer, List<PartName>> parts(Coordinator session, List<Peer> peers) {
    Iterator<Optional<Znode>> nodes =
        session
            .read(peers.stream().map(peer -> Read.children(peer.paths.parts())).toList())
            .iterator();
    Map<Peer, List<PartName>> parts = new LinkedHashMap<>();
    peers.forEach(peer -> parts.put(peer, Replica.partNames(Znodes.names(nodes.next()))));
    return parts;
  }

  /**
   * Whether it is a ClickHouse server, or may be one. Earlier Coppice releases write no mark; their
   * address has no native port.
   */
  public boolean server() {
    return mark.isEmpty() && !host.contains("\ntcp_port: 0\n");
  }

  /** Whether it only brings parts: it keeps no rows, and nobody waits for it. */
  public boolean loader() {
    return mark.map(ReplicaMark::loader).orElse(false)
        || host.contains("\ntable: " + LOADER_TABLE + "\n");
  }

  /** Whether parts can be had from it. */
  public boolean serving() {
    return active && !lost;
  }

  /** What requires that it has not become active anew. */
  public Op unchanged() {
    return Op.check(paths.host(), hostVersion);
  }

  /** Its queue. 2 RTT. */
  public List<QueueEntry> queue(Coordinator session) {
    return Znodes.data(session, paths.queue()).entrySet().stream()
        .map(node -> new QueueEntry(node.getKey(), node.getValue().text()))
        .toList();
  }

  /** The checksums that it has of a part. 1 RTT. */
  public Optional<PartHeader> header(Coordinator session, PartName part) {
    return headers(session, List.of(part)).get(0);
  }

  /** The checksums that it has of each of some parts. 1 RTT. */
  public List<Optional<PartHeader>> headers(Coordinator session, List<PartName> parts) {
    if (!classic) {
      List<Optional<Znode>> nodes =
          session.read(parts.stream().map(paths::part).map(Read::data).toList());
      // A second round trip if a part still has the form of 18.16.
      if (nodes.stream().flatMap(Optional::stream).allMatch(node -> node.childCount() == 0)) {
        return nodes.stream()
            .map(node -> parseHeader(node, Optional.empty(), Optional.empty()))
            .toList();
      }
    }
    List<Read> reads = new ArrayList<>();
    for (PartName part : parts) {
      String path = paths.part(part);
      reads.addAll(
          List.of(Read.data(path), Read.data(path + "/columns"), Read.data(path + "/checksums")));
    }
    Iterator<Optional<Znode>> nodes = session.read(reads).iterator();
    List<Optional<PartHeader>> headers = new ArrayList<>();
    while (nodes.hasNext()) {
      headers.add(parseHeader(nodes.next(), nodes.next(), nodes.next()));
    }
    return headers;
  }

  private static Optional<PartHeader> parseHeader(
      Optional<Znode> part, Optional<Znode> columns, Optional<Znode> checksums) {
    if (columns.isPresent() && checksums.isPresent()) {
      return Optional.of(PartHeader.parse(columns.get().data(), checksums.get().data()));
    }
    return part.map(Znode::data).filter(data -> data.length > 0).map(PartHeader::parse);
  }
}
