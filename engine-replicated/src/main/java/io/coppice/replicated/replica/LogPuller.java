package io.coppice.replicated.replica;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.StoredSets;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Removals;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.transaction.LoggedTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads the log into the queue. Mutations are read after the log, so that those are known which its
 * entries speak of.
 *
 * <p>Among {@link Replica#allCurrent current} replicas, entries about one part run before they have
 * znodes, and {@link QueueZnodes} is written a few times a second. Any other entry is stored first,
 * together with all before it. Thread-safe.
 */
public final class LogPuller {
  private static final int LARGEST_BATCH = 1024;

  /** Listing the log costs by its length: the duty rests a millisecond for so many entries. */
  private static final int ENTRIES_PER_MILLISECOND = 20;

  private static final int ENTRIES_READ_FOR_ZONES = 100;
  private static final int SHORT_LOG = 200;
  private static final int LONGEST_REST_MILLIS = 200;

  private static final Duration BUSY_REST = Duration.ofMillis(50);

  private final Tenure tenure;
  private final Replica replica;
  private final Turn turn;
  private final QueueZnodes znodes;
  private final UnrecordedTransactions unrecorded;
  private final LogPace pace;
  private final UnfinishedMutations kept;
  private final MutationSets sets;
  private final Duty pulling;
  private final Duty settling;
  private final Runnable watch = this::noticed;

  /** Those that are not reached, by their owners. */
  private final Map<Removals.Kind, Checkpoint> checkpoints = new ConcurrentHashMap<>();

  private volatile ObjLongConsumer<List<QueueEntry>> listener = (entries, next) -> {};
  private volatile boolean started;
  private volatile boolean everNoticed;
  private volatile long pointer;
  private volatile int length;
  private volatile String mutationPointer = "";
  private volatile long pulledMillis;
  private volatile Optional<String> failure = Optional.empty();
  private volatile MutationList mutations = MutationList.NONE;

  LogPuller(Tenure tenure) {
    this.tenure = tenure;
    this.sets = new MutationSets(tenure);
    this.replica = tenure.replica();
    this.turn = new Turn(replica.services().scheduler(), "pull the log");
    this.unrecorded = new UnrecordedTransactions(tenure);
    this.znodes = new QueueZnodes(tenure, unrecorded);
    this.kept = new UnfinishedMutations(replica);
    this.pace = new LogPace(replica.time());
    this.pulling = tenure.duty("pull the log", Lane.COORDINATION, this::pullUnlessStopped);
    this.settling = tenure.duty("store the queue", Lane.COORDINATION, this::store);
  }

  /** Reads pointer and queue; before anything else. */
  public void load() {
    pointer = znodes.load();
    mutationPointer = Znodes.text(tenure.session().get(replica.own().mutationPointer()));
    Map<String, Znode> queued = Znodes.data(tenure.session(), replica.own().queue());
    if (replica.shard().hasServers()) {
      List<String> names = tenure.session().children(replica.paths().log());
      Znodes.data(
              tenure.session(),
              replica.paths().log(),
              names.subList(Math.max(0, names.size() - ENTRIES_READ_FOR_ZONES), names.size()))
          .values()
          .forEach(this::learnZone);
    }
    List<QueueEntry> entries = new ArrayList<>();
    queued.forEach((name, entry) -> entries.add(entry(name, entry.text())));
    // A full disk may have left them unrecorded.
    learnTransactions(unrecorded.load());
    learnTransactions(UnrecordedTransactions.in(entries));
    replica.parts().note(Removals.Kind.IDS); // an earlier queue may have got a drop at its end
    tenure.queue().add(entries);
  }

  private void learnZone(Znode node) {
    LogEntry entry = LogEntry.parse(node.text());
    replica.shard().times().learn(entry.sourceReplica(), entry.createTimeSeconds(), node);
  }

  private QueueEntry entry(String node, String text) {
    return new QueueEntry(node, text, meant(text));
  }

  private LogEntry meant(String text) {
    LogEntry entry = LogEntry.parse(text);
    return entry.withCreateTime(
        replica
            .shard()
            .times()
            .meant(entry.sourceReplica(), entry.createTimeSeconds(), replica.nowSeconds()));
  }

  /**
   * The text that this replica queues for an entry. A loader asks for the result of a merge or
   * mutation instead: nobody then waits for it, and its queue still leads to all parts.
   */
  public String own(String text) {
    if (!replica.loader()) {
      return text;
    }
    QueueEntry entry = new QueueEntry("", text);
    return entry.sources().isEmpty() ? text : wish(entry.produces().get(0));
  }

  /** Has a listener told of pulled entries and the pointer after them, before they are queued. */
  public void onPull(ObjLongConsumer<List<QueueEntry>> listener) {
    this.listener = listener;
  }

  /** Follows the log by itself from now on. A pull has come before. */
  public void start() {
    started = true;
    tenure.onChange(this::storeSoon);
    tenure.onChange(this::updateCheckpoints);
    if (everNoticed) {
      pulling.wake();
    }
  }

  private boolean delaysStoring() {
    return started && replica.allCurrent();
  }

  private void storeSoon() {
    if (delaysStoring() && !tenure.ended() && !tenure.queue().barrierDone()) {
      settling.wakeIn(QueueZnodes.DELAY);
    } else {
      wakeRested(settling, 2);
    }
  }

  private void noticed() {
    everNoticed = true;
    if (isBusy() && !pace.hasQuorums()) {
      pulling.wakeIn(BUSY_REST);
    } else if (started) {
      wakeRested(pulling, 1);
    }
  }

  /**
   * Wakes a duty: at once while the log is short, else after so many rests. A long log means many
   * changes, and a duty that looks at everything does better to take them together.
   */
  public void wakeRested(Duty duty, int rests) {
    if (length < SHORT_LOG || tenure.ended()) {
      duty.wake();
    } else {
      duty.wakeIn(
          Duration.ofMillis(
              Math.min(LONGEST_REST_MILLIS, (long) rests * length / ENTRIES_PER_MILLISECOND)));
    }
  }

  /** Whether inserts come so fast that work on them is better done for several at once. */
  public boolean isBusy() {
    return delaysStoring() && pace.isBusy() && !tenure.ended();
  }

  /** Looks at the log soon. */
  public void wake() {
    pulling.wake();
  }

  /**
   * A checkpoint for all that this session sees now. The last one of its kind is no longer updated.
   */
  public Checkpoint checkpoint(Removals.Kind removal) {
    Checkpoint checkpoint = new Checkpoint(tenure, removal);
    checkpoints.put(removal, checkpoint);
    noticed();
    return checkpoint;
  }

  private void updateCheckpoints() {
    checkpoints.values().removeIf(Checkpoint::update);
  }

  private void pullUnlessStopped() {
    if (!replica.stopped().contains(Activity.PULLING_REPLICATION_LOG)) {
      pull();
    }
  }

  /** The number of the first entry that is not read. The znode may lag behind. */
  public long pointer() {
    return pointer;
  }

  /** How many entries the log had at the last pull. */
  public int length() {
    return length;
  }

  /** When the log was last looked at, milliseconds since 1970. */
  public long pulledMillis() {
    return pulledMillis;
  }

  /** Those that there were at the last pull. */
  public MutationList mutations() {
    return mutations;
  }

  /** The name of the last mutation that this replica is through with; empty if there is none. */
  public String mutationPointer() {
    return mutationPointer;
  }

  /** The mutations behind that. */
  public NavigableMap<String, MutationEntry> unfinished() {
    return mutations.entries().tailMap(mutationPointer, false);
  }

  /** The large sets of the mutations. */
  public MutationSets sets() {
    return sets;
  }

  /** Frees the memory of the sets of the mutations up to one, which no replica needs any more. */
  void releaseSets(String done) {
    turn.take(
        () -> {
          NavigableMap<String, MutationEntry> now = new TreeMap<>(mutations.entries());
          now.headMap(done, true)
              .replaceAll(
                  (name, one) -> one.withCommands(StoredSets.withoutMembers(one.commands())));
          mutations = new MutationList(now);
          return done;
        });
  }

  /** What the disk has of the unfinished mutations. */
  UnfinishedMutations kept() {
    return kept;
  }

  /** Says that this replica is through with all mutations up to one. 1 RTT. */
  public void finished(String mutation) {
    tenure.commit(List.of(Op.set(replica.own().mutationPointer(), mutation)));
    mutationPointer = mutation;
    kept.store(this::unfinished);
    updateCheckpoints();
    replica.progress().raise();
  }

  /**
   * Copies all that this session sees in the log.
   *
   * @return the version of the log's node: while it holds, no entry that takes parts is unknown
   *     here
   * @throws EngineException ABORTED while pulling is stopped
   */
  public int pull() {
    requirePulling();
    return pullAfterCommit();
  }

  /** Throws ABORTED while pulling is stopped. */
  public void requirePulling() {
    if (started && replica.stopped().contains(Activity.PULLING_REPLICATION_LOG)) {
      throw replica.error(
          ErrorCode.ABORTED,
          "this replica does not read the replication log, because that was stopped; run"
              + " SYSTEM START PULLING REPLICATION LOG");
    }
  }

  /**
   * As {@link #pull}, but also while pulling is stopped: a statement that has committed succeeds.
   */
  public int pullAfterCommit() {
    try {
      int version = turn.take(this::pullAlone);
      failure = Optional.empty();
      return version;
    } catch (EngineException e) {
      failure = Optional.ofNullable(e.getMessage());
      throw e;
    }
  }

  /** Why the last pull has failed; empty if it has not. */
  public Optional<String> failure() {
    return failure;
  }

  /** Waits until a pull that is running has queued its entries. */
  public void awaitPull() {
    turn.take(this::pointer);
  }

  private int pullAlone() {
    List<Checkpoint> earlier = List.copyOf(checkpoints.values());
    TablePaths paths = replica.paths();
    List<Optional<Znode>> listed =
        tenure
            .session()
            .read(
                List.of(
                    Read.children(paths.log()).watched(watch),
                    Read.children(paths.mutations()).watched(watch)));
    Znode log = listed.get(0).orElseGet(() -> tenure.require(Read.children(paths.log())));
    readMutations(Znodes.names(listed.get(1)));
    kept.store(this::unfinished);
    length = log.children().size();
    int found = Collections.binarySearch(log.children(), TablePaths.name(paths.logEntry(pointer)));
    int from = found < 0 ? -found - 1 : found;
    if (from < length) {
      copy(log.children().subList(from, length));
    }
    earlier.forEach(Checkpoint::pulled);
    updateCheckpoints();
    pulledMillis = replica.time().wallMillis();
    return log.version();
  }

  private void copy(List<String> names) {
    List<QueueEntry> read = new ArrayList<>();
    for (int from = 0; from < names.size(); from += LARGEST_BATCH) {
      List<String> batch = names.subList(from, Math.min(names.size(), from + LARGEST_BATCH));
      Map<String, Znode> nodes = Znodes.data(tenure.session(), replica.paths().log(), batch);
      nodes.values().forEach(this::learnZone);
      nodes.forEach(
          (name, node) -> {
            String text = own(node.text());
            read.add(QueueEntry.unstored(name, text, meant(text)));
          });
    }
    if (read.size() < names.size()) {
      tenure.end("the replication log was trimmed beyond this replica's position");
      tenure.requireGoing();
    }
    learnTransactions(UnrecordedTransactions.in(read));
    pace.note(read);
    List<QueueEntry> entries = Backlog.shortened(tenure, read);
    long next = SequentialName.number(names.get(names.size() - 1)) + 1;
    if (!delaysStoring() || !entries.stream().allMatch(QueueEntry::ofOnePart)) {
      znodes.store(entries, next);
    }
    listener.accept(read, next);
    if (entries.stream().anyMatch(entry -> entry.drops().isPresent())) {
      replica.parts().note(Removals.Kind.IDS);
    }
    tenure.queue().add(entries);
    pointer = next;
    tenure.counters().check(replica.paths().log(), pointer);
    replica.progress().raise();
  }

  /** Before the pointer moves and before any fetch, so that no crash can bring a part unawares. */
  private void learnTransactions(List<LoggedTransaction> logged) {
    if (!logged.isEmpty()) {
      replica.transactions().ifPresent(member -> member.learn(logged, replica.nowSeconds()));
    }
  }

  /** Brings the znodes of the queue and the pointer up to date. */
  public void store() {
    turn.take(
        () -> {
          znodes.store(List.of(), pointer);
          return pointer;
        });
  }

  /** Sets a clock by this replica's last writes. 1 RTT. */
  public void adjust(CoordinatorClock clock) {
    turn.take(
        () -> {
          znodes.adjust(clock);
          return clock;
        });
  }

  /** Whether some entries are done. If they are, their znodes tell so when this returns. */
  public boolean isThrough(Predicate<QueueEntry> which) {
    if (tenure.queue().hasOpen(which)) {
      return false;
    }
    if (tenure.queue().has(which)) {
      store();
    }
    return true;
  }

  /** What puts an entry into the queue's znodes. */
  public Op queued(String text) {
    return znodes.queued(text);
  }

  /** The text of an entry by which this replica asks for a part that it misses. */
  public String wish(PartName part) {
    return LogEntry.of(replica.nowSeconds(), "", new Action.GetPart(part))
        .text(replica.settings().format());
  }

  /**
   * Queues a fetch of each part that a merge or mutation needs, and that is neither here nor
   * coming. Only an open fetch tells statements that this replica lacks rows.
   */
  public void askForSources(QueueEntry entry) {
    List<String> wishes = tenure.queue().missingSources(entry).stream().map(this::wish).toList();
    if (!wishes.isEmpty()) {
      enqueue(wishes, List.of());
    }
  }

  /** Puts entries into the queue, in one transaction with other operations. 1 RTT. */
  public void enqueue(List<String> texts, List<Op> with) {
    List<String> paths =
        tenure.commit(Stream.concat(texts.stream().map(this::queued), with.stream()).toList());
    tenure
        .queue()
        .add(
            IntStream.range(0, texts.size())
                .mapToObj(i -> entry(TablePaths.name(paths.get(i)), texts.get(i)))
                .toList());
  }

  private void readMutations(List<String> names) {
    NavigableMap<String, MutationEntry> before = mutations.entries();
    if (names.equals(List.copyOf(before.keySet()))) {
      return;
    }
    NavigableMap<String, MutationEntry> now = new TreeMap<>(before);
    now.keySet().retainAll(new HashSet<>(names));
    Znodes.data(
            tenure.session(),
            replica.paths().mutations(),
            names.stream().filter(name -> !before.containsKey(name)).toList())
        .forEach((name, node) -> now.put(name, mutation(node)));
    mutations = new MutationList(now);
    before.forEach(
        (name, killed) -> {
          if (!now.containsKey(name)) {
            tenure
                .queue()
                .retry(
                    entry ->
                        entry.action() instanceof Action.MutatePart mutate
                            && MutationList.awaits(killed, mutate.source()));
          }
        });
    tenure.changed();
  }

  private MutationEntry mutation(Znode node) {
    MutationEntry entry = MutationEntry.parse(node.text());
    EntryTimes times = replica.shard().times();
    times.learn(entry.sourceReplica(), entry.createTimeSeconds(), node);
    return new MutationEntry(
        times.meant(entry.sourceReplica(), entry.createTimeSeconds(), replica.nowSeconds()),
        entry.sourceReplica(),
        entry.blockNumbers(),
        sets.load(entry.commands()),
        entry.alterVersion());
  }
}
