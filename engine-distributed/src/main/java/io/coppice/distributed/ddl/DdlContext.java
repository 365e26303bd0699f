package io.coppice.distributed.ddl;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.DdlConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * What the initiator, the worker and the cleaner of one host share.
 *
 * @param serverId the UUID of the data directory, by which a host knows its own ephemeral znodes
 */
record DdlContext(
    DdlConfig config, Ensemble ensemble, Scheduler scheduler, TimeSource time, UUID serverId) {
  /** The waits after requests to ZooKeeper that have failed. */
  static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(5));

  static final System.Logger LOG = System.getLogger("io.coppice.distributed.ddl");
  static final String PREFIX = "query-";

  /** By number: Keeper's names grow past ten digits. */
  static final Comparator<String> ORDER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  /** From so many hosts on, nobody reads an entry's lists of hosts unless that is necessary. */
  static final int MANY_HOSTS = 16;

  private static final String HOST_COUNT = "coppice 1 hosts ";
  private static final int READS_AT_A_TIME = 200;

  HostId self() {
    return new HostId(config.hostName(), config.port());
  }

  String entry(String name) {
    return config.path() + "/" + name;
  }

  String host(HostId host) {
    return config.replicasPath() + "/" + host.id();
  }

  /** An entry without a readable host list is answered by every host, with its error. */
  boolean isForThisHost(Znode entry) {
    return DdlEntry.hosts(entry.data()).map(hosts -> hosts.contains(self())).orElse(true);
  }

  /** The names of entries among the queue's children, oldest first. */
  static List<String> entries(List<String> children) {
    return children.stream().filter(name -> name.matches(PREFIX + "[0-9]+")).sorted(ORDER).toList();
  }

  /** Whether ZooKeeper was not reached, so that trying again can help. */
  static boolean isConnectionError(EngineException e) {
    return e.code() == ErrorCode.KEEPER_EXCEPTION;
  }

  /** Runs a transaction; the refusal if it was refused. Throws if there is no answer. */
  static Optional<MultiResult.Refused> refusal(Coordinator session, List<Op> ops) {
    return answered(session.multi(ops)) instanceof MultiResult.Refused refused
        ? Optional.of(refused)
        : Optional.empty();
  }

  static MultiResult answered(MultiResult result) {
    if (result instanceof MultiResult.Unknown unknown) {
      throw new SessionLostException("ZooKeeper did not answer: " + unknown.why());
    }
    return result;
  }

  static EngineException unexpected(String what, MultiResult.Refused refused) {
    return EngineException.of(
        ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
        "ZooKeeper refused to %s: %s; if this repeats, check that no other program"
            + " changes these znodes or their ACLs",
        what,
        refused.reason());
  }

  /** Creates those of some znodes that do not exist and whose parent does. */
  static void createEach(Coordinator session, List<String> paths) {
    session
        .pipeline(paths.stream().map(path -> List.of(Op.create(path, ""))).toList())
        .forEach(DdlContext::answered);
  }

  /** Creates the queue and this host's znode, with their ancestors. */
  void createRoots(Coordinator session) {
    Set<String> paths = new TreeSet<>();
    for (String leaf : List.of(config.path(), host(self()))) {
      for (String path = leaf; !path.isEmpty(); path = path.substring(0, path.lastIndexOf('/'))) {
        paths.add(path);
      }
    }
    createEach(session, List.copyOf(paths));
  }

  /**
   * Creates the status directories of an entry, unless it has them or is being removed. Whoever
   * comes first does so, because ZooKeeper cannot create them together with a sequential znode.
   *
   * @param entry empty if it is not known, or cannot be parsed
   */
  void createStatusDirectories(Coordinator session, String name, Optional<DdlEntry> entry) {
    int hosts = entry.map(one -> one.hosts().size()).orElse(0);
    List<Op> ops = new ArrayList<>();
    ops.add(Op.create(entry(name) + "/active", ""));
    ops.add(Op.create(entry(name) + "/finished", hosts >= MANY_HOSTS ? HOST_COUNT + hosts : ""));
    if (entry.filter(one -> one.version() > 1).isPresent()) {
      ops.add(Op.create(entry(name) + "/synced", ""));
    }
    answered(session.multi(ops));
  }

  /** Whether the data of an entry's {@code finished} tells that statuses are missing. */
  static boolean lacksStatuses(Znode finished) {
    return finished.text().matches(HOST_COUNT + "[0-9]{1,9}")
        && finished.childCount() < Integer.parseInt(finished.text().substring(HOST_COUNT.length()));
  }

  /** Reads many znodes in a few round trips. */
  static List<Optional<Znode>> readAll(Coordinator session, List<Read> reads) {
    List<Optional<Znode>> nodes = new ArrayList<>();
    for (int from = 0; from < reads.size(); from += READS_AT_A_TIME) {
      nodes.addAll(
          session.read(reads.subList(from, Math.min(reads.size(), from + READS_AT_A_TIME))));
    }
    return nodes;
  }

  static List<String> children(Optional<Znode> node) {
    return node.map(Znode::children).orElse(List.of());
  }
}
