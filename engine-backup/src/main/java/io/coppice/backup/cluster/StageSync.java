package io.coppice.backup.cluster;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.language.text.ByteText;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One host's part in an ON CLUSTER operation: the claim, stage barriers with votes, and elections.
 * Every step can be repeated after a lost reply. A failure on any host cancels the operation here.
 * {@link OperationNodes} describes the znodes. Confined to one thread at a time.
 */
public final class StageSync {
  private static final int MAX_CLAIM_FAILURES = 20;
  private static final int CHUNK_BYTES = 1 << 17;
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private final Coordination context;
  private final OperationNodes nodes;
  private final Cancellation operation;
  private final Signal changed;
  private final StageWatcher watcher;
  private List<Participant> hosts = List.of();

  /**
   * @param name {@code backup-UUID} or {@code restore-UUID}
   * @param self this host's id; empty text for the initiator
   */
  public StageSync(Coordination context, String name, String self, Cancellation operation) {
    this.context = context;
    this.nodes = new OperationNodes(context.root(), name, self);
    this.operation = operation;
    this.changed = context.scheduler().signal();
    this.watcher = new StageWatcher(context, nodes, operation, changed);
  }

  /** Repeats a step while ZooKeeper does not answer. Other errors are not retried. */
  private <T> T retrying(int mostFailures, Function<Coordinator, T> step) {
    Signal never = context.scheduler().signal();
    for (int failures = 1; ; failures++) {
      operation.check();
      try {
        return step.apply(context.ensemble().session());
      } catch (SessionLostException e) {
        if (failures >= mostFailures) {
          throw e;
        }
        operation.await(never, context.backOff(failures), () -> false);
      }
    }
  }

  /** The watcher ends the operation if the outage lasts too long. */
  private <T> T retrying(Function<Coordinator, T> step) {
    return retrying(Integer.MAX_VALUE, step);
  }

  /**
   * Enters the operation.
   *
   * @param given the hosts, from the initiator; none from a host
   * @param token differs each time that a host starts
   * @param concurrent whether other operations of this kind may be running
   */
  public void claim(List<Participant> given, String token, boolean concurrent) {
    hosts =
        retrying(
            MAX_CLAIM_FAILURES,
            session -> {
              session.sync();
              List<Participant> all =
                  given.isEmpty()
                      ? Participant.parse(
                          session.get(nodes.path()).orElseThrow(OperationNodes::ended).text())
                      : given;
              while (!nodes.claim(session, token, given, concurrent)) {
                operation.check();
              }
              return all;
            });
    watcher.start();
  }

  /** All hosts, without the initiator. Votes come in this order. */
  public List<Participant> hosts() {
    return hosts;
  }

  /** This host's position among the {@link #hosts}. */
  public int index() {
    return hosts.stream().map(Participant::id).toList().indexOf(nodes.self());
  }

  /** How messages name the host at a position. */
  public String describe(int index) {
    return Participant.describe(hosts.get(index).id());
  }

  /**
   * Starts the operation on the hosts. Those that are reported as absent get the host timeout.
   *
   * @param start returns the absent hosts, each with its reason
   */
  public void launch(Supplier<Map<String, String>> start) {
    Map<String, String> absent;
    try {
      absent = start.get();
    } catch (EngineException e) {
      // A host that comes late only learns that the operation is over. The first error says why.
      throw retrying(
          session ->
              session.get(nodes.inStage(OperationNodes.ERROR)).isPresent()
                  ? nodes.error(session)
                  : e);
    }
    Supplier<List<String>> missing =
        () ->
            absent.keySet().stream()
                .filter(host -> !watcher.stage().contains(OperationNodes.STARTED + host))
                .map(host -> Participant.describe(host) + " is " + absent.get(host))
                .toList();
    if (!operation.await(changed, context.hostTimeout(), () -> missing.get().isEmpty())) {
      throw EngineException.of(
          ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
          "%s; start that host, or choose other hosts with the settings shard_num and"
              + " replica_num. With coppice_allow_incomplete = 1 the backup goes on, but lacks"
              + " that host's data",
          String.join(", ", missing.get()));
    }
  }

  /** Creates a znode unless an earlier attempt has, and returns what it holds. */
  private byte[] createOnce(String path, byte[] data) {
    return retrying(
        session -> {
          if (OperationNodes.committed(
              session.multi(
                  List.of(
                      Op.checkAbsent(nodes.inStage(OperationNodes.ERROR)),
                      Op.create(path, data))))) {
            return data;
          }
          return session.get(path).orElseThrow(() -> nodes.error(session)).data();
        });
  }

  private List<byte[]> readAll(List<String> paths) {
    return retrying(
        session ->
            session.read(paths.stream().map(Read::data).toList()).stream()
                .map(node -> node.orElseThrow(OperationNodes::ended).data())
                .toList());
  }

  /** Says that this host has completed a stage. */
  public void reach(String stage, String vote) {
    createOnce(nodes.inStage(OperationNodes.current(nodes.self(), stage)), ByteText.bytes(vote));
  }

  /** Waits until all hosts have completed a stage. */
  public void await(String stage) {
    operation.await(
        changed,
        FOR_EVER,
        () -> {
          Set<String> seen = watcher.stage();
          return hosts.stream()
              .allMatch(host -> seen.contains(OperationNodes.current(host.id(), stage)));
        });
  }

  /** Waits for a stage, and returns each host's vote. */
  public List<String> votes(String stage) {
    await(stage);
    return readAll(
            hosts.stream()
                .map(host -> nodes.inStage(OperationNodes.current(host.id(), stage)))
                .toList())
        .stream()
        .map(ByteText::of)
        .toList();
  }

  /** The votes of the hosts that have completed a stage, by their positions. It waits for none. */
  public Map<Integer, String> votesSoFar(String stage) {
    List<Optional<String>> votes = votesOf(hosts.stream().map(Participant::id), stage);
    Map<Integer, String> given = new TreeMap<>();
    IntStream.range(0, votes.size())
        .forEach(host -> votes.get(host).ifPresent(vote -> given.put(host, vote)));
    return given;
  }

  /** The initiator's vote, if it has completed a stage. */
  public Optional<String> initiatorsVote(String stage) {
    return votesOf(Stream.of(OperationNodes.INITIATOR), stage).get(0);
  }

  private List<Optional<String>> votesOf(Stream<String> ids, String stage) {
    List<Read> reads =
        ids.map(id -> Read.data(nodes.inStage(OperationNodes.current(id, stage)))).toList();
    return retrying(session -> session.read(reads)).stream()
        .map(node -> node.map(one -> ByteText.of(one.data())))
        .toList();
  }

  /** Completes a stage, and waits for the votes of all hosts. */
  public List<String> barrier(String stage, String vote) {
    reach(stage, vote);
    return votes(stage);
  }

  /** Whether this host is the one that does a piece of work. */
  public boolean elect(String work) {
    byte[] self = ByteText.bytes(nodes.self());
    return Arrays.equals(createOnce(nodes.path() + "/elections/" + work, self), self);
  }

  private String chunk(String host, int number) {
    return String.format(Locale.ROOT, "%s/file_infos/%s|%06d", nodes.path(), host, number);
  }

  /** Publishes this host's file list, and returns the number of its chunks. */
  public int publish(byte[] list) {
    int size = retrying(session -> Math.min(CHUNK_BYTES, session.requestLimitBytes() / 2));
    int chunks = (list.length + size - 1) / size;
    for (int i = 0; i < chunks; i++) {
      createOnce(
          chunk(nodes.self(), i),
          Arrays.copyOfRange(list, i * size, Math.min(list.length, (i + 1) * size)));
    }
    return chunks;
  }

  /** The file list that a host has published. */
  public byte[] published(int index, int chunks) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    readAll(IntStream.range(0, chunks).mapToObj(i -> chunk(hosts.get(index).id(), i)).toList())
        .forEach(all::writeBytes);
    return all.toByteArray();
  }

  /** Throws if the operation has failed. From now on no other host can cancel it. */
  public void decide() {
    watcher.decide();
  }

  /** What has ended the operation from outside, if anything has. */
  public Optional<EngineException> failure() {
    return watcher.failure();
  }

  /**
   * Leaves the operation, and waits a short time for that. The last host deletes the znodes in the
   * background. Never throws for ZooKeeper, because the outcome is decided.
   */
  public void leave(Optional<EngineException> failure) {
    watcher.leave(failure);
    changed.await(context.leaveTimeout(), watcher::hasLeft);
  }

  /** Waits a short time for the live hosts to leave, after this one has. */
  public void awaitOthers() {
    Runnable watch = changed::raise;
    changed.await(
        context.leaveTimeout(),
        () -> {
          try {
            Optional<Znode> stage =
                context
                    .ensemble()
                    .session()
                    .read(List.of(Read.children(nodes.stage()).watched(watch)))
                    .get(0);
            return watcher
                .unfinished(Set.copyOf(stage.map(Znode::children).orElse(List.of())), true)
                .isEmpty();
          } catch (SessionLostException e) {
            return false;
          }
        });
  }
}
