package io.coppice.backup.cluster;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Subtrees;
import io.coppice.coordination.Znode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The znodes of one ON CLUSTER operation, and the transactions that enter and leave it.
 *
 * <pre>
 * ROOT/alive_tracker               its version grows with each new alive node
 * ROOT/backup-UUID                 or restore-UUID; holds the hosts
 *   stage/num_hosts                how many have started and not finished
 *   stage/started|HOST             the initiator's HOST is empty
 *   stage/alive|HOST               ephemeral
 *   stage/current|HOST|STAGE       holds the host's vote
 *   stage/finished|HOST
 *   stage/error                    the first failure: version, code and message, a line each
 *   file_infos/HOST|NNNNNN         chunks of a host's file list
 *   elections/NAME                 holds the host that fills a table, or writes a range of files
 * </pre>
 *
 * @param name such as {@code backup-UUID}
 * @param self this host's id
 */
record OperationNodes(String root, String name, String self) {
  static final String INITIATOR = "";
  static final String STARTED = "started|";
  static final String ALIVE = "alive|";
  static final String FINISHED = "finished|";
  static final String ERROR = "error";

  private static final String NUM_HOSTS = "num_hosts";
  private static final int BATCH_BYTES = 1 << 17;
  private static final int MAX_MESSAGE_CHARS = 10_000;
  private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

  String path() {
    return root + "/" + name;
  }

  String stage() {
    return path() + "/stage";
  }

  String inStage(String node) {
    return stage() + "/" + node;
  }

  private String tracker() {
    return root + "/alive_tracker";
  }

  static String current(String host, String stage) {
    return "current|" + host + "|" + stage;
  }

  /** Whether a transaction was committed. Throws if there is no answer. */
  static boolean committed(MultiResult result) {
    if (result instanceof MultiResult.Unknown unknown) {
      throw new SessionLostException(
          "ZooKeeper did not answer: "
              + unknown.why()
              + "; check that ZooKeeper is reachable, and run the statement again");
    }
    if (result instanceof MultiResult.Refused refused
        && Set.of(MultiResult.Reason.NO_AUTH, MultiResult.Reason.BAD_ARGUMENTS)
            .contains(refused.reason())) {
      throw EngineException.of(
          ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
          "ZooKeeper refused a request about a backup: %s; check the ZooKeeper path for backups, and that this server's identity may write there",
          refused.reason());
    }
    return result instanceof MultiResult.Committed;
  }

  static EngineException ended() {
    return new EngineException(
        ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
        "the other hosts have ended the backup or restore without this host; run the"
            + " statement again");
  }

  /**
   * Tries once to enter the operation, in one transaction. The initiator creates it.
   *
   * @param token tells this attempt from that of an earlier process
   * @param hosts given by the initiator
   * @return false if another host came between
   */
  boolean claim(Coordinator session, String token, List<Participant> hosts, boolean concurrent) {
    String started = "1 " + token;
    List<Optional<Znode>> nodes =
        session.read(
            Stream.of(inStage(STARTED + self), tracker(), inStage(NUM_HOSTS), inStage(ERROR))
                .map(Read::data)
                .toList());
    if (nodes.get(0).isPresent()) {
      if (nodes.get(0).get().text().equals(started)) {
        return true; // an earlier attempt, whose reply was lost
      }
      throw new EngineException(
          ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
          "this host was restarted during the backup or restore; run the statement again");
    }
    if (nodes.get(1).isEmpty()) {
      createTracker(session);
      return false;
    }
    List<Op> ops = new ArrayList<>();
    if (self.equals(INITIATOR)) {
      ops.add(Op.create(path(), Participant.text(hosts)));
      Stream.of("stage", "file_infos", "elections")
          .forEach(child -> ops.add(Op.create(path() + "/" + child, "")));
      ops.add(Op.create(inStage(NUM_HOSTS), "1"));
    } else {
      Znode count =
          nodes.get(2).filter(any -> nodes.get(3).isEmpty()).orElseThrow(OperationNodes::ended);
      ops.add(counted(count, 1));
    }
    if (!concurrent) {
      refuseOthers(session);
    }
    ops.add(Op.set(tracker(), "", concurrent ? Op.ANY : nodes.get(1).get().version()));
    ops.add(Op.create(inStage(STARTED + self), started));
    ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, inStage(ALIVE + self), ""));
    return committed(session.multi(ops));
  }

  private Op counted(Znode count, int change) {
    return Op.set(
        inStage(NUM_HOSTS), String.valueOf(Long.parseLong(count.text()) + change), count.version());
  }

  private void createTracker(Coordinator session) {
    Deque<List<Op>> creations = new ArrayDeque<>();
    for (String up = tracker(); !up.isEmpty(); up = up.substring(0, up.lastIndexOf('/'))) {
      creations.addFirst(List.of(Op.create(up, "")));
    }
    List<MultiResult> results = session.pipeline(List.copyOf(creations));
    committed(results.get(results.size() - 1));
  }

  private static boolean anyAlive(Collection<String> stage) {
    return stage.stream().anyMatch(node -> node.startsWith(ALIVE));
  }

  /** Only a live host makes an operation count, so a dead one blocks nothing. */
  private void refuseOthers(Coordinator session) {
    String kind = name.substring(0, name.indexOf('-') + 1);
    for (String other : session.children(root)) {
      if (other.startsWith(kind)
          && !other.equals(name)
          && anyAlive(session.children(root + "/" + other + "/stage"))) {
        throw EngineException.of(
            ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED,
            "%s is running, and the configuration allows one at a time; try again when it"
                + " has finished",
            other);
      }
    }
  }

  /** Tries once to make this session the owner of the host's alive node. */
  boolean renewAlive(Coordinator session) {
    String alive = inStage(ALIVE + self);
    Optional<Znode> old = session.get(alive);
    if (old.filter(node -> node.ephemeralOwner() == session.sessionId()).isPresent()) {
      return true;
    }
    List<Op> ops = new ArrayList<>();
    old.ifPresent(node -> ops.add(Op.delete(alive)));
    ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, alive, ""));
    ops.add(Op.set(tracker(), ""));
    return committed(session.multi(ops));
  }

  /** The failure that a host has recorded. */
  EngineException error(Coordinator session) {
    String[] lines = session.get(inStage(ERROR)).map(Znode::text).orElse("").split("\n", 3);
    return lines.length == 3 && lines[1].matches("[0-9]{1,9}")
        ? new EngineException(ErrorCode.ofNumber(Integer.parseInt(lines[1])), lines[2])
        : ended();
  }

  /** Tries once to leave the operation, and records a failure unless there is one. */
  boolean leave(Coordinator session, Optional<EngineException> failure) {
    List<Optional<Znode>> nodes =
        session.read(List.of(Read.children(stage()), Read.data(inStage(NUM_HOSTS))));
    List<String> stage = nodes.get(0).map(Znode::children).orElse(List.of());
    if (!stage.contains(STARTED + self) || stage.contains(FINISHED + self)) {
      return true;
    }
    List<Op> ops = new ArrayList<>(List.of(Op.create(inStage(FINISHED + self), "")));
    if (failure.isPresent() && !stage.contains(ERROR)) {
      String message = Participant.describe(self) + ": " + failure.get().getMessage();
      ops.add(
          Op.create(
              inStage(ERROR),
              "1\n%s\n%s"
                  .formatted(
                      failure.get().code().number(),
                      message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)))));
    }
    if (stage.contains(ALIVE + self)) {
      ops.add(Op.delete(inStage(ALIVE + self)));
    }
    nodes.get(1).ifPresent(count -> ops.add(counted(count, -1)));
    return committed(session.multi(ops));
  }

  /**
   * Deletes the operations that are over and have no live host, in bounded transactions. A refused
   * one means that another host is doing the same.
   */
  void removeEnded(Coordinator session, long nowMillis) {
    for (String operation : session.children(root)) {
      Optional<Znode> node =
          session.read(List.of(Read.children(root + "/" + operation + "/stage"))).get(0);
      List<String> stage = node.map(Znode::children).orElse(List.of());
      boolean ours =
          operation.matches("(backup|restore)-.*")
              && session
                  .get(root + "/" + operation)
                  .filter(data -> data.text().startsWith("coppice "))
                  .isPresent();
      boolean over =
          stage.contains(ERROR)
              || stage.contains(FINISHED + INITIATOR)
              || !stage.contains(STARTED + INITIATOR)
              || nowMillis - node.orElseThrow().createdMillis() > ABANDONED_AFTER.toMillis();
      if (ours && over && !anyAlive(stage)) {
        List<Op> deletions = Subtrees.deletion(session, List.of(root + "/" + operation));
        session
            .pipeline(Op.split(deletions, Math.min(BATCH_BYTES, session.requestLimitBytes())))
            .forEach(OperationNodes::committed);
      }
    }
  }
}
