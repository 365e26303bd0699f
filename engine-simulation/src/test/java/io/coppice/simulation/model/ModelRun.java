package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.model.Action.Trait;
import io.coppice.simulation.model.Model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs lines on the engines and on the model, and compares the two after each. */
final class ModelRun implements AutoCloseable {
  final Machines machines;
  final Model model = new Model();

  /** The open transactions by their bits. */
  final Map<Integer, OpenTransaction> transactions = new TreeMap<>();

  /** The lines that have run. */
  final List<Line> lines = new ArrayList<>();

  /** The lines that may have taken effect. */
  final List<Past> history = new ArrayList<>();

  /** A line that has run. */
  record Past(Line line, Outcome outcome) {}

  /** The error of the last line. */
  Optional<EngineException> error = Optional.empty();

  private final Reads reads;
  private final Report report;

  private final QueuedInserts queued = new QueuedInserts(model);

  /** The actions whose work may be unfinished. */
  private final Set<Action> pending = new HashSet<>();

  /** The machines that may have yet to run the merge of a finished OPTIMIZE. */
  private final Set<SimReplica> unmerged = new HashSet<>();

  private Optional<PausedStatement> paused = Optional.empty();
  private Optional<Crash> nextCrash = Optional.empty();
  private boolean atRest;
  private boolean crashing;
  private boolean ending;

  /** A transaction, which ends with the engine of its session. */
  static final class OpenTransaction {
    final Client client;

    /** Whether its snapshot had the results of all earlier statements. */
    boolean current;

    /** The result of each query since its last write. */
    final Map<String, List<Map<String, Long>>> lastRead = new TreeMap<>();

    OpenTransaction(Client begin) {
      this.client = begin;
    }
  }

  private record Crash(SimReplica machine, int operation) {}

  ModelRun(Machines machines, boolean everyRoute, Report report) {
    this.machines = machines;
    this.reads = new Reads(this, everyRoute);
    this.report = report;
  }

  // What the lines and the reads ask

  /** Whether no statement is paused. */
  boolean isAlone() {
    return paused.isEmpty();
  }

  /** Whether the last line has finished all work. */
  boolean isAtRest() {
    return atRest;
  }

  /** Whether the running line may be cut off by a crash. */
  boolean isAboutToCrash() {
    return crashing;
  }

  /** Whether the last read of the script has come. */
  boolean isEnding() {
    return ending && atRest;
  }

  /** Whether a machine shows the results of all statements so far. */
  boolean isCurrent(SimReplica machine) {
    return machine.up() && isAlone() && queued.isEmpty() && machines.isCurrent(machine);
  }

  /** Whether a refusal names the source of a merge that has ended since. */
  private static boolean namesMergedPart(EngineException refusal, SimReplica machine, Line line) {
    Matcher source = Pattern.compile("part (\\S+) is to become ").matcher(refusal.getMessage());
    return source.find() && !machine.parts(line.get("table")).contains(source.group(1));
  }

  /** Whether a session is not in a paused statement. */
  boolean isFree(int bit) {
    return paused.filter(running -> running.client().line.session() == bit).isEmpty();
  }

  // Lines

  /**
   * Runs a line, and reads all tables.
   *
   * @throws Finding if they differ from the model
   */
  void run(Line line) {
    Optional<SimReplica> machine = machines.find(line.machine());
    if (machine.isEmpty() || !fitsItsSession(line)) {
      return;
    }
    lines.add(line);
    machines.world.trace(line::toString);
    error = Optional.empty();
    try {
      prepare(line, machine.get());
      perform(line, machine.get());
      if (paused.filter(running -> running.task().done()).isPresent()) {
        finishPaused();
      }
      follow();
    } catch (Impossible e) {
      throw new Finding(Finding.Kind.IMPOSSIBLE_SUCCESS, e.getMessage());
    }
    reads.check(line);
    unmerged.removeIf(this::isCurrent);
    if (reads.isSettled() && transactions.isEmpty()) {
      pending.removeIf(action -> !action.name.equals("CREATE VIEW")); // its work never ends
    }
  }

  private boolean fitsItsSession(Line line) {
    OpenTransaction open = transactions.get(line.session());
    if (line.has("BEGIN")) {
      return line.session() != 0 && open == null;
    }
    return open == null
        ? !line.has("COMMIT|ROLLBACK")
        : open.client.machine.name().equals(line.machine()) && isFree(line.session());
  }

  private void prepare(Line line, SimReplica machine) {
    awaitMerges(line, machine);
    if (line.is(Trait.EVERYWHERE)) {
      release();
      machines.reachAll();
    } else if (!machine.up()) {
      machines.restart(machine);
    }
    follow();
    if (queued.mayBeOvertakenBy(line)) {
      flush();
    }
    if (line.has("restart|offline|replace the replica")
        || (line.has(BackupActions.RESTORES)
            && paused.filter(running -> running.client().machine == machine).isPresent())) {
      release();
    }
    if (!machine.up()) {
      machines.restart(machine); // it has crashed meanwhile
      follow();
    }
  }

  private void perform(Line line, SimReplica machine) {
    OpenTransaction open = line.is(Trait.TRANSACTIONAL) ? transactions.get(line.session()) : null;
    Client client =
        new Client(this, machine, line, open == null ? session(machine) : open.client.session);
    boolean current = isCurrent(machine);
    Optional<Schema> schema = reads.schema(machine, line.get("table"));
    boolean rested = atRest && transactions.isEmpty();
    long beginSeconds = machines.nowSeconds();
    crashing =
        nextCrash.filter(crash -> crash.machine() == machine).isPresent()
            && !(line.is(Trait.EVERYWHERE) && machines.kind.replicated())
            && !line.has(
                "copy frozen parts|replace the replica|@finish all work|@cut the power.*|@kill.*|restart|offline");
    if (crashing) {
      machine.disk().crashAt(machine.disk().operations() + nextCrash.orElseThrow().operation());
      nextCrash = Optional.empty();
    }
    boolean crashes = crashing;
    Outcome outcome = Outcome.ACKNOWLEDGED;
    Optional<SimWorld.Task<Boolean>> task = Optional.empty();
    Optional<CommitWatch> watch =
        CommitWatch.begin(this, client, current && !crashes && !machines.willStall(machine));
    try {
      task = start(client, open != null);
      watch.ifPresent(CommitWatch::check);
    } catch (Client.Skipped e) {
      outcome = Outcome.REFUSED;
    } catch (EngineException e) {
      error = Optional.of(e);
      outcome =
          client.changed || (!current && Refusals.mayFollowLateAlter(line, e))
              ? Outcome.UNKNOWN
              : Refusals.outcome(line, e);
      machines.world.trace(() -> Refusals.text(e));
      // A replica can assign a merge at any time.
      if (rested
          && !crashes
          && (e.code() != ErrorCode.PART_IS_TEMPORARILY_LOCKED
              || (isCurrent(machine) && !namesMergedPart(e, machine, line)))
          && (e.code() != ErrorCode.NO_SUCH_DATA_PART
              || !machines.kind.replicated()
              || machine.parts(line.get("table")).stream().anyMatch(e.getMessage()::contains))) {
        Refusals.Lasting listed =
            Refusals.listed(e)
                .orElseThrow(() -> new Finding(Finding.Kind.LASTING_REFUSAL, Refusals.text(e), e));
        report.refusals.merge(listed.reason(), 1, Integer::sum);
      }
    }
    watch.ifPresent(CommitWatch::end);
    crashing = false;
    atRest = line.has(WorkActions.REST);
    if (crashes) {
      machines.crash(machine);
    }
    if (outcome == Outcome.UNKNOWN) {
      machines.awaitLateRequests();
    }
    Step step =
        new Step(
            line,
            lines.size(),
            beginSeconds,
            current,
            schema,
            client.observed,
            OptionalInt.empty());
    if (outcome != Outcome.REFUSED) {
      noteMerges(client, step);
      history.add(new Past(line, task.isPresent() ? Outcome.UNKNOWN : outcome));
    }
    queued.noteSessions();
    advanceModel();
    if (task.isPresent()) {
      pause(client, step, task.get());
    } else {
      apply(client, step, open != null, outcome);
    }
    if (!machine.up() && !line.has("offline")) {
      release();
      follow();
      machines.restart(machine);
    }
  }

  /** The model folds rows at an OPTIMIZE, although other replicas merge a moment later. */
  private void noteMerges(Client client, Step step) {
    if (step.schema().filter(one -> one.fold() != Fold.NONE).isEmpty()) {
      return;
    }
    if (step.line().has("OPTIMIZE .*") && RowActions.awaitsMerge(step)) {
      machines.all.stream().filter(other -> other != client.machine).forEach(unmerged::add);
    }
  }

  /** A copy that is made in that moment would have the rows that the model has folded. */
  private void awaitMerges(Line line, SimReplica machine) {
    if (unmerged.contains(machine)
        && line.has("REPLACE PARTITION|ATTACH FROM|MOVE TO TABLE|BACKUP.*|FREEZE.*")
        && !machines.world.runUntil(
            Duration.ofSeconds(2), () -> !machine.up() || machines.isCurrent(machine))) {
      throw new Abandoned("a replica copies parts that another has just merged");
    }
  }

  private Session session(SimReplica machine) {
    Session session = new Session(machine.engine());
    for (Line line : lines) {
      if (line.has("SET .*") && !line.has("SET PRODUCER")) {
        machine.call(Machines.TIMEOUT, engine -> session.update(line.text()));
      }
    }
    return session;
  }

  /** Runs a line. Returns its task if it has stalled, so that the next lines run beside it. */
  private Optional<SimWorld.Task<Boolean>> start(Client client, boolean inTransaction) {
    Line line = client.line;
    Consumer<Client> performer = line.action().performer;
    if (line.is(Trait.EVERYWHERE) && machines.kind.replicated()) {
      everywhere(client);
    } else if (line.is(Trait.PAUSES)
        && !line.commitsInSteps()
        && machines.willStall(client.machine)
        && isAlone()
        && !crashing
        && (!inTransaction || line.has("COMMIT"))) {
      flush();
      return PausedStatement.start(client);
    } else {
      performer.accept(client);
    }
    return Optional.empty();
  }

  private void everywhere(Client first) {
    first.line.action().performer.accept(first);
    for (SimReplica other : machines.all) {
      try {
        if (other != first.machine) {
          first.line.action().performer.accept(new Client(this, other, first.line, session(other)));
        }
      } catch (EngineException e) {
        throw new Abandoned("only some machines have run " + first.line.action());
      }
    }
  }

  // The model

  private void advanceModel() {
    long now = machines.nowSeconds();
    model.change(state -> state.runBackgroundWork(now));
    model.advancePaused(
        paused.filter(any -> machines.stalled()).map(PausedStatement::waiting).orElse(List.of()),
        now);
  }

  private void apply(Client client, Step step, boolean inTransaction, Outcome outcome) {
    Line line = step.line();
    long now = machines.nowSeconds();
    boolean ends = line.has("COMMIT|ROLLBACK");
    if (line.has(InsertActions.QUEUED) && outcome != Outcome.REFUSED) {
      queued.add(client, step);
    }
    if (inTransaction && !ends) {
      transactions.get(line.session()).lastRead.clear();
      if (outcome == Outcome.ACKNOWLEDGED) {
        model.applyInTransaction(step, line.session(), now);
      }
      ends = error.isPresent();
    } else if (line.has("BEGIN")) {
      if (outcome == Outcome.ACKNOWLEDGED && client.machine.up()) {
        model.apply(step, outcome, now);
        OpenTransaction open = new OpenTransaction(client);
        open.current = isCurrent(client.machine);
        transactions.put(line.session(), open);
      }
    } else if (line.action().changesRows || line.calls().size() > 1) {
      model.apply(step, outcome, now);
    }
    // A machine that died just before the line has ended its transaction already.
    if (ends && transactions.containsKey(line.session())) {
      end(line.session());
    }

    note(line, outcome);
  }

  private void note(Line line, Outcome outcome) {
    for (Line.Call call : line.calls()) {
      report.count(call.action(), outcome, pending);
    }
    if (outcome != Outcome.REFUSED) {
      line.calls().forEach(call -> pending.add(call.action()));
    }
  }

  private void end(int bit) {
    transactions.remove(bit).client.session.end();
    model.change(state -> state.end(bit));
  }

  /** Follows what has happened in the background: machines have died, and rows were written. */
  private void follow() {
    for (int bit : List.copyOf(transactions.keySet())) {
      OpenTransaction open = transactions.get(bit);
      if (isFree(bit) && !open.client.isConnected()) {
        end(bit);
      }
    }
    queued.noteLosses();
  }

  /** Writes the queued rows, for a statement that need not wait for them. */
  private void flush() {
    queued.flush();
    follow();
  }

  // Paused statements

  private void pause(Client client, Step step, SimWorld.Task<Boolean> task) {
    ModelTable table = model.states().get(0).tables.get(step.line().get("table"));
    if (table != null && table.varies && step.line().has("TRUNCATE|DROP PARTITION")) {
      throw new Abandoned("a drop misses the partitions that the clock adds meanwhile");
    }
    PausedStatement statement = PausedStatement.of(client, step, task, model.states().get(0));
    paused = Optional.of(statement);
    model.pause(statement.pieces(), statement.done(), machines.nowSeconds());
    pending.add(step.line().action());
    advanceModel();
  }

  /** Lets a stalled request go on, and waits for the paused statement. */
  void release() {
    machines.release();
    if (paused.isPresent()) {
      finishPaused();
    }
  }

  private void finishPaused() {
    PausedStatement running = paused.orElseThrow();
    Line line = running.client().line;
    Outcome outcome = running.join();
    advanceModel();
    paused = Optional.empty();
    model.resume(outcome, running.pieces().size(), machines.nowSeconds());
    if (line.has("COMMIT")) {
      end(line.session());
    }
    note(line, outcome);
  }

  // Directives

  void crashInNextLine(SimReplica machine, int operation, boolean kill) {
    machines.crashesBy(machine, kill);
    nextCrash = Optional.of(new Crash(machine, operation));
  }

  /** Finishes all work. Transactions and unfinished restores stay as they are. */
  void rest() {
    nextCrash = Optional.empty();
    machines.disarm();
    release();
    machines.startAll();
    follow();
    flush();
    machines.finishWork();
    if (machines.kind.replicated() && lines.stream().anyMatch(line -> line.has("COMMIT"))) {
      // A table that refuses reads looks once a second whether its partners have caught up.
      machines.world.run(Duration.ofSeconds(1));
      machines.finishWork();
    }
  }

  /** Ends a script: all work finishes, and all tables are read once more after a power cut. */
  void finish() {
    Line rest = Line.parse("a> " + WorkActions.REST);
    int count = lines.size();
    try {
      run(rest);
      List.copyOf(transactions.keySet()).forEach(this::end);
      machines.all.forEach(machine -> machines.crashesBy(machine, false));
      machines.all.forEach(machines::crash);
      ending = true;
      run(rest);
      for (String table : model.states().get(0).tables.keySet()) {
        run(Line.parse("a> CHECK TABLE " + table));
      }
      if (machines.kind.replicated() && machines.kind.seed() % 4 == 0 && leavesNothingOver()) {
        // Rows that expire meanwhile would leave further outdated parts.
        machines.world.everywhere("SYSTEM STOP TTL MERGES");
        machines.world.check(); // only some seeds, because it takes as long as half a script
      }
    } finally {
      lines.subList(count, lines.size()).clear();
    }
  }

  /** A roll-up merges its own results again, and the record of an interrupted RESTORE stays. */
  private boolean leavesNothingOver() {
    return lines.stream().noneMatch(line -> line.text().contains("GROUP BY k"))
        && history.stream()
            .noneMatch(
                past ->
                    past.line().has(BackupActions.RESTORES) && past.outcome() == Outcome.UNKNOWN);
  }

  @Override
  public void close() {
    transactions.values().forEach(open -> open.client.session.end());
    machines.close();
  }
}
