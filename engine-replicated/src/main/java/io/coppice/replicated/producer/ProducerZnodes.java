package io.coppice.replicated.producer;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The positions of a replicated table. They lie below {@code temp}, because every program that can
 * drop the table deletes that znode with its children, and none reads them.
 *
 * <pre>
 * temp/coppice_producers              its version grows when positions are edited or a pause begins
 * temp/coppice_producers/pauses/N     ephemeral: a backup or a copy asks writers to wait
 * temp/coppice_producers/guard-N      changes when a producer of this hash creates a view's key
 * temp/coppice_producers/marks/KEY    format version: 1
 *                                     mark: EPOCH FIRST NEXT
 *                                     parts: NAME NAME      those of the last insert
 * </pre>
 *
 * <p>A replica remembers the positions that it has read or written. Each change requires the
 * versions that it remembers, so a steady writer reads nothing. Thread-safe.
 */
public final class ProducerZnodes {
  /** A writer waits at most so long for a backup, which then takes its snapshot again. */
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  /** New producers that share a guard commit in turn. Guards stay, so their number is limited. */
  private static final int GUARD_COUNT = 256;

  static final String ROOT = "temp/coppice_producers";

  private static final Pattern TEXT =
      Pattern.compile("format version: 1\nmark: (.*)\nparts: (.*)\n");

  private final Replica replica;
  private final HeldPositions held;
  private final String root;
  private volatile Optional<Remembered> remembered = Optional.empty();

  /** The znodes may have been created anew between two epochs of the replica. */
  private record Remembered(Tenure tenure, Map<String, Seen> positions) {}

  /**
   * @param version of the position's znode
   * @param rootVersion of the znode of all producers
   */
  private record Seen(
      Optional<Position> position, List<PartName> parts, int version, int rootVersion) {}

  /** The operations that change a position, to be committed with its parts. */
  public final class Step {
    private final Tenure tenure;
    private final PositionChange change;
    private final String key;
    private final Seen before;
    private final Position after;

    /** Fails if another server has created a key of a view since the search for rivals. */
    private final Optional<Op> guard;

    private Step(Tenure tenure, PositionChange change, Seen before, Optional<Op> guard) {
      this.guard = guard;
      this.tenure = tenure;
      this.change = change;
      this.key = change.key();
      this.before = before;
      this.after = change.after();
    }

    private List<PartName> last(List<PartName> parts) {
      return parts.isEmpty() ? before.parts() : parts;
    }

    public List<Op> ops(List<PartName> parts) {
      String text = text(after, last(parts));
      List<Op> ops = new ArrayList<>();
      ops.add(Op.check(root, before.rootVersion()));
      guard.ifPresent(ops::add);
      ops.add(
          before.position().isPresent()
              ? Op.set(path(key), text, before.version())
              : Op.create(path(key), text));
      return ops;
    }

    /** The operations were committed. */
    public void committed(List<PartName> parts) {
      int version = before.position().isPresent() ? before.version() + 1 : 0;
      positions(tenure)
          .put(key, new Seen(Optional.of(after), last(parts), version, before.rootVersion()));
      held.committed(tenure, LoggedPosition.of(change, parts.size()), parts);
    }

    /** One of them was refused. */
    public void refused() {
      positions(tenure).remove(key);
    }
  }

  /** Keeps the table's writers waiting until it is closed, for ten seconds at most. */
  public interface Pause extends AutoCloseable {
    @Override
    void close();
  }

  ProducerZnodes(Replica replica, HeldPositions held) {
    this.replica = replica;
    this.held = held;
    this.root = replica.paths().of(ROOT);
  }

  private static String text(Position position, List<PartName> parts) {
    String names = parts.stream().map(PartName::text).collect(Collectors.joining(" "));
    return "format version: 1\nmark: " + position.text() + "\nparts: " + names + "\n";
  }

  /** The znode whose version grows with each edit of positions. */
  public String editsPath() {
    return root;
  }

  private String positionsPath() {
    return root + "/marks";
  }

  private String pausesPath() {
    return root + "/pauses";
  }

  /** All keys of a producer have the same guard, on all servers. */
  private String guardPath(String key) {
    String producer = PositionKey.parse(key).map(PositionKey::producer).orElse(key);
    return root + "/guard-" + Math.floorMod(producer.hashCode(), GUARD_COUNT);
  }

  private String path(String key) {
    return positionsPath() + "/" + key;
  }

  private synchronized Map<String, Seen> positions(Tenure tenure) {
    if (remembered.filter(last -> last.tenure().equals(tenure)).isEmpty()) {
      remembered = Optional.of(new Remembered(tenure, new ConcurrentHashMap<>()));
    }
    return remembered.orElseThrow().positions();
  }

  /** The position as this replica saw it last. It asks nobody. */
  public Optional<Position> remembered(String key) {
    return remembered.map(last -> last.positions().get(key)).flatMap(Seen::position);
  }

  /** The position of now. 2 RTT. */
  public Optional<Position> read(Tenure tenure, String key) {
    tenure.session().sync();
    return look(tenure, key).flatMap(Seen::position);
  }

  /**
   * The parts of the producer's last insert. 1 RTT.
   *
   * @param next the caller relies on the table to have the rows below this number
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if the position is unknown or lower, as after
   *     a loss or a restore
   */
  public List<PartName> lastParts(Tenure tenure, String key, long next) {
    Optional<Seen> seen = look(tenure, key);
    if (seen.flatMap(Seen::position)
        .map(now -> !now.isKnown() || now.next() < next)
        .orElse(next > 0)) {
      throw tenure
          .replica()
          .error(
              ErrorCode.UNKNOWN_STATUS_OF_INSERT,
              "it is not known whether the insert is stored, because a lost part or a restore has"
                  + " made the position of its coppice_producer unknown. Do not retry yet, but see"
                  + " docs/operations/troubleshooting.md#a-producers-position-is-unknown");
    }
    return seen.map(Seen::parts).orElse(List.of());
  }

  /** Empty if the table has never had a producer. A position is not remembered during a pause. */
  private Optional<Seen> look(Tenure tenure, String key) {
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(List.of(Read.data(root), Read.data(path(key)), Read.data(pausesPath())));
    Optional<Seen> seen =
        nodes
            .get(0)
            .map(
                all ->
                    nodes
                        .get(1)
                        .map(node -> parse(key, node, all.version()))
                        .orElse(new Seen(Optional.empty(), List.of(), 0, all.version())));
    if (seen.flatMap(Seen::position).isPresent()
        && nodes.get(2).filter(pauses -> pauses.childCount() == 0).isPresent()) {
      positions(tenure).put(key, seen.get());
    } else {
      positions(tenure).remove(key);
    }
    return seen;
  }

  private Seen parse(String key, Znode node, int rootVersion) {
    Matcher lines = TEXT.matcher(node.text());
    Optional<Position> position =
        lines.matches() ? Position.parse(lines.group(1)) : Optional.empty();
    if (position.isEmpty()) {
      throw replica.error(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it: expected a producer's position in"
              + " format version 1; upgrade this replica",
          path(key));
    }
    return new Seen(
        position,
        Replica.partNames(List.of(lines.group(2).split(" "))),
        node.version(),
        rootVersion);
  }

  /** All positions of now, by key. 3 RTT. */
  public SortedMap<String, Position> all(Tenure tenure) {
    return some(tenure, key -> true);
  }

  /** The positions with some keys. 3 RTT. */
  public SortedMap<String, Position> some(Tenure tenure, Predicate<String> keys) {
    return positionsOf(seen(tenure.session(), positionsPath(), keys));
  }

  /** The positions of another table. 3 RTT. */
  public SortedMap<String, Position> of(Coordinator session, TablePaths table) {
    return positionsOf(seen(session, table.of(ROOT) + "/marks", key -> true));
  }

  private SortedMap<String, Seen> seen(Coordinator session, String parent, Predicate<String> keys) {
    session.sync();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<String> listed = session.children(parent).stream().filter(keys).toList();
      SortedMap<String, Seen> all = new TreeMap<>();
      Znodes.data(session, parent, listed)
          .forEach((key, node) -> all.put(key, parse(key, node, 0)));
      // A position that has gone since the listing may have moved to a key that is not listed.
      if (all.size() == listed.size()) {
        return all;
      }
    }
    throw Znodes.overtaken("read the producers in " + parent);
  }

  private static SortedMap<String, Position> positionsOf(SortedMap<String, Seen> seen) {
    SortedMap<String, Position> positions = new TreeMap<>();
    seen.forEach((key, one) -> positions.put(key, one.position().orElseThrow()));
    return positions;
  }

  /** Whether the table has ever had a producer. 1 RTT. */
  public boolean exist(Tenure tenure) {
    return tenure.session().get(root).isPresent();
  }

  /** The version of the znode of all producers; empty if there is none. 1 RTT. */
  Optional<Integer> version(Tenure tenure) {
    return tenure.session().get(root).map(Znode::version);
  }

  /**
   * Watches for new and edited positions. 1 RTT.
   *
   * @return the version of the znode of all producers; empty if there is none
   */
  Optional<Integer> watch(Tenure tenure, Runnable added, Runnable edited) {
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                List.of(
                    Read.children(replica.paths().of("temp")).watched(added),
                    Read.data(root).watched(edited),
                    Read.children(positionsPath()).watched(added)));
    return nodes.get(1).map(Znode::version);
  }

  /**
   * Prepares a change. It waits for a pause, so the caller must hold no block number.
   *
   * @throws PositionChange.Overtaken if the position is not as the change expects
   */
  public Step step(Tenure tenure, PositionChange change) {
    return step(tenure, change, List.of());
  }

  /** As {@link #step(Tenure, PositionChange)}, for a multi that has earlier steps of this table. */
  public Step step(Tenure tenure, PositionChange change, List<Step> earlier) {
    Seen seen = positions(tenure).get(change.key());
    if (seen == null || !seen.position().equals(change.before())) {
      if (change.before().isEmpty()) {
        makeRoom(tenure);
      }
      Cancellation.current().await(replica.news(), LONGEST_PAUSE, () -> isUnpaused(tenure));
      tenure.session().sync();
      seen = look(tenure, change.key()).orElseThrow(this::overtaken);
    }
    if (!seen.position().equals(change.before())) {
      throw overtaken();
    }
    String guardPath = guardPath(change.key());
    // A guard serves all later steps of its multi, and a repeat would find another version.
    Optional<Op> guard =
        change
            .rivals()
            .map(rivals -> requireNone(tenure, rivals, guardPath))
            .filter(
                any ->
                    earlier.stream()
                        .flatMap(step -> step.guard.stream())
                        .map(Op::path)
                        .noneMatch(guardPath::equals));
    held.expect(List.of(change.key()));
    return new Step(tenure, change, seen, guard);
  }

  /** Throws if one of some keys exists. Returns the operation that keeps this true. 2 RTT. */
  private Op requireNone(Tenure tenure, Predicate<String> rivals, String guardPath) {
    Optional<Znode> guard = tenure.session().get(guardPath);
    if (tenure.session().children(positionsPath()).stream().anyMatch(rivals)) {
      throw overtaken();
    }
    return guard
        .map(node -> Op.set(guardPath, "", node.version()))
        .orElseGet(() -> Op.create(guardPath, ""));
  }

  private PositionChange.Overtaken overtaken() {
    replica.hit(Probe.PRODUCER_OVERTAKEN);
    return new PositionChange.Overtaken(replica.toString());
  }

  private boolean isUnpaused(Tenure tenure) {
    return Znodes.names(
            tenure.session().read(List.of(tenure.watched(Read.children(pausesPath())))).get(0))
        .isEmpty();
  }

  private void makeRoom(Tenure tenure) {
    Optional<Znode> positions = tenure.session().get(positionsPath());
    if (positions.isEmpty()) {
      createRoot(tenure);
    } else if (positions.get().childCount() >= Position.MAX_PER_TABLE) {
      throw Position.tooMany(replica.toString());
    }
  }

  private void createRoot(Tenure tenure) {
    tenure.multi( // refused if another was faster
        List.of(Op.create(root, ""), Op.create(positionsPath(), ""), Op.create(pausesPath(), "")));
  }

  /** Changes a position without any rows. */
  public void change(Tenure tenure, PositionChange change) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Step step = step(tenure, change);
      if (tenure.multi(step.ops(List.of())) instanceof Committed) {
        step.committed(List.of());
        return;
      }
      step.refused();
    }
    throw Znodes.overtaken("change a producer's position in " + replica);
  }

  /**
   * Adds, changes and deletes positions, in one transaction if they fit.
   *
   * @param change gets the positions with some keys, and is called again if a writer comes between
   * @return those positions afterwards
   */
  public SortedMap<String, Position> edit(
      Tenure tenure, Predicate<String> keys, Consumer<SortedMap<String, Position>> change) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      SortedMap<String, Seen> before = seen(tenure.session(), positionsPath(), keys);
      SortedMap<String, Position> after = positionsOf(before);
      change.accept(after);
      List<Op> ops = difference(before, after);
      if (ops.isEmpty()) {
        return after;
      }
      if (before.isEmpty()) {
        createRoot(tenure);
      }
      positions(tenure).clear();
      if (tenure.pieces(ops).stream()
          .map(piece -> Stream.concat(Stream.of(Op.set(root, "")), piece.stream()).toList())
          .allMatch(piece -> tenure.multi(piece) instanceof Committed)) {
        held.read(tenure);
        return after;
      }
    }
    throw Znodes.overtaken("change the producers of " + replica);
  }

  /**
   * Makes positions unknown before a part is given up.
   *
   * @param insert the entry of the insert that made the part; empty if it may have any rows
   */
  public void noteLoss(Tenure tenure, Optional<QueueEntry> insert) {
    Optional<String> key =
        insert
            .flatMap(entry -> LoggedPosition.parse(entry.entry().blockId()))
            .map(LoggedPosition::key);
    // An entry of ba281d02 does not name its producer, and has no id either.
    if (key.isPresent() || insert.filter(entry -> !entry.entry().blockId().isEmpty()).isEmpty()) {
      edit(
          tenure,
          key.map(PositionKey::ofSamePosition).orElse(any -> true),
          all -> {
            SortedMap<String, Position> affected = new TreeMap<>(all);
            // The position may have moved to another key since the insert.
            if (key.isPresent()
                && all.containsKey(key.get())
                && !isNewer(tenure, key.get(), insert.orElseThrow())) {
              affected.keySet().retainAll(List.of(key.get()));
            }
            Position.afterLoss(affected);
            all.putAll(affected);
          });
    }
  }

  /** Whether a key was created after an entry, as for a new view with a former name. 1 RTT. */
  private boolean isNewer(Tenure tenure, String key, QueueEntry entry) {
    String parent = entry.stored() ? replica.own().queue() : replica.paths().log();
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(List.of(Read.data(path(key)), Read.data(parent + "/" + entry.node())));
    return nodes
        .get(0)
        .flatMap(
            position -> nodes.get(1).filter(node -> node.createdZxid() < position.createdZxid()))
        .isPresent();
  }

  private List<Op> difference(SortedMap<String, Seen> before, SortedMap<String, Position> after) {
    List<Op> ops = new ArrayList<>();
    List<Op> deletions = new ArrayList<>();
    Map<Position, List<PartName>> moved = new HashMap<>();
    before.forEach(
        (key, seen) -> {
          if (!after.containsKey(key)) {
            deletions.add(Op.delete(path(key), seen.version()));
            moved.put(seen.position().orElseThrow(), seen.parts());
          }
        });
    after.forEach(
        (key, position) -> {
          Seen seen = before.get(key);
          if (seen == null) {
            ops.add(Op.create(path(key), text(position, moved.getOrDefault(position, List.of()))));
          } else if (!seen.position().equals(Optional.of(position))) {
            ops.add(Op.set(path(key), text(position, List.of()), seen.version()));
          }
        });
    ops.addAll(deletions);
    return ops;
  }

  /** Asks the writers on all replicas to wait. */
  public Pause pause(Tenure tenure) {
    List<Op> ops =
        List.of(
            Op.set(root, ""),
            Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, pausesPath() + "/", replica.name()));
    List<Op> ending = new ArrayList<>();
    if (tenure.multi(ops) instanceof Committed committed) {
      ending.add(Op.delete(committed.paths().get(1)));
    }
    return () -> {
      if (!ending.isEmpty() && !tenure.session().ended()) {
        tenure.session().multi(ending); // without an answer it goes with the session
      }
    };
  }
}
