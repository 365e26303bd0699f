package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.CommitMarks;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Znode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Runs the statement of one entry, once on this host or once in its shard. It resumes after a lost
 * session, and after a crash the receipts and marks skip what has taken effect.
 *
 * <p>Confined to one thread, except for {@link #cancel}.
 */
final class DdlSteps {
  private final DdlContext context;
  private final DdlHost host;
  private final Receipts receipts;
  private final String name;
  private final String receiptPrefix;
  private final String entryId;
  private final boolean ofDatabase;
  private final Signal signal;
  private final Cancellation stopping = new Cancellation();

  /** The status of the steps that run once per shard, if they have ended. */
  private Optional<HostStatus> shardStatus = Optional.empty();

  private volatile Optional<ShardLock> shardLock = Optional.empty();
  private Optional<EngineException> error = Optional.empty();
  private boolean interrupted;

  /** Knows the parts from before the first step of a divided ALTER. */
  private Optional<UnaryOperator<Alter>> following = Optional.empty();

  private volatile Cancellation running = new Cancellation();

  /**
   * What an entry asks of this host.
   *
   * @param shard the same name on all hosts that have replicas of one table
   */
  record Work(DdlEntry entry, String shard, String database, Statement statement) {}

  /**
   * @param ofDatabase whether the entry is in the log of a Replicated database, where a step that
   *     has failed without effect may be run again
   */
  DdlSteps(
      DdlContext context,
      DdlHost host,
      Receipts receipts,
      String name,
      Znode node,
      boolean ofDatabase) {
    this.context = context;
    this.host = host;
    this.receipts = receipts;
    this.name = name;
    this.entryId = AuxiliaryMarks.id(node);
    this.receiptPrefix = receiptPrefix(name, node);
    this.ofDatabase = ofDatabase;
    this.signal = context.scheduler().signal();
  }

  static String receiptPrefix(String name, Znode node) {
    return name + "." + node.createdMillis() + "." + node.createdZxid() + ".";
  }

  boolean owns(String receipt) {
    return receipt.startsWith(receiptPrefix);
  }

  /** Ends the running step; {@link #execute} then throws. */
  void cancel() {
    stopping.cancel("the host is stopping");
    running.cancel("the host is stopping");
    signal.raise();
  }

  /** The error behind the last status, if this host has met it. */
  Optional<EngineException> error() {
    return error;
  }

  /** Whether the first step has changed something on this host or in its shard, or may have. */
  boolean tookEffect(Coordinator session) throws IOException {
    return interrupted
        || receipts.has(receiptPrefix + 0)
        || shardLock.filter(lock -> lock.hasMarks(session)).isPresent();
  }

  /** Whether the statement is known to be committed in this shard. Any thread may ask. */
  boolean committedInShard() {
    return shardLock.filter(ShardLock::hasSeenMarks).isPresent();
  }

  /** See {@link ShardLock#isInDoubt}. */
  boolean isInDoubt() {
    return shardLock.filter(ShardLock::isInDoubt).isPresent();
  }

  /** See {@link ShardLock#markRefused}; true for a statement that runs on each host. */
  boolean refuseInShard(Coordinator session, HostStatus refusal) {
    return shardLock.map(lock -> lock.markRefused(session, refusal)).orElse(true);
  }

  private HostStatus failed(EngineException e) {
    error = Optional.of(e);
    return HostStatus.of(e);
  }

  /** Runs the steps. Throws only what calls for another attempt. */
  HostStatus execute(Coordinator session, Work task) {
    // A traced statement is always logged, so that a search for the trace finds every host.
    System.Logger.Level level =
        task.entry().trace().isTraced() ? System.Logger.Level.INFO : System.Logger.Level.DEBUG;
    String entry = task.entry().describe(name);
    DdlContext.LOG.log(level, "{0} begins on {1}", entry, context.self());
    HostStatus status = runSteps(session, task);
    DdlContext.LOG.log(
        level,
        "{0} ends on {1} with code {2}",
        entry,
        context.self(),
        Integer.toString(status.code()));
    return status;
  }

  private HostStatus runSteps(Coordinator session, Work task) {
    Optional<TableName> table = DdlStatements.tables(task.statement()).stream().findFirst();
    boolean replicated = table.filter(t -> host.replica(t) != DdlHost.Replica.NONE).isPresent();
    List<Statement> steps;
    try {
      steps =
          DdlStatements.steps(
              task.statement() instanceof Alter alter
                  ? DdlStatements.awaitingMutations(alter, task.entry().settings())
                  : task.statement(),
              replicated,
              host::changesRows);
      if (ofDatabase && steps.size() > 1 && task.statement() instanceof Alter) {
        throw new EngineException(
            ErrorCode.QUERY_IS_PROHIBITED,
            "in a Replicated database, one ALTER cannot mix commands on partitions with others;"
                + " send them as separate statements");
      }
      if (task.statement() instanceof Alter alter) {
        if (!ofDatabase) { // its initiator has made an entry of each
          steps =
              steps.stream().flatMap(one -> DdlStatements.beforeSubqueries(one).stream()).toList();
        }
        if (replicated && !ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(task.entry().settings())) {
          DdlStatements.requireFilesLast(alter, host);
        }
        if (following.isEmpty() && steps.size() > 1) {
          following = Optional.of(host.followingParts(alter.table()));
        }
      }
    } catch (EngineException e) {
      return failed(e);
    }
    List<Statement> shared =
        steps.stream().filter(step -> replicated && DdlStatements.isReplicated(step)).toList();
    HostStatus result =
        shared.isEmpty()
            ? HostStatus.OK
            : oncePerShard(session, task, table.get(), shared, shared.size() < steps.size());
    List<Statement> unawaited = new ArrayList<>();
    List<DdlStatements.Step> numbered =
        DdlStatements.numbered(steps, replicated, host::changesRows);
    if (shared.isEmpty() && steps.size() > 1 && hasNoReceipt(numbered)) {
      result = wrongName(task).map(this::failed).orElse(result);
    }
    for (DdlStatements.Step step : numbered) {
      if (shared.contains(step.statement())) {
        unawaited.add(step.statement());
      } else if (result.code() == 0) {
        result = oncePerHost(task, step, unawaited);
      }
    }
    return result;
  }

  private boolean hasNoReceipt(List<DdlStatements.Step> steps) {
    try {
      for (DdlStatements.Step step : steps) {
        if (hasReceipt(step)) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false; // the step reports it
    }
  }

  private boolean hasReceipt(DdlStatements.Step step) throws IOException {
    return receipts.has(receiptPrefix + step.number())
        || receipts.has(receiptPrefix + step.whole());
  }

  /** The error that a later step of an ALTER would meet. No step may have run yet. */
  private Optional<EngineException> wrongName(Work task) {
    if (!(task.statement() instanceof Alter alter)) {
      return Optional.empty();
    }
    Map<String, Literal> settings = task.entry().settingsOfHost();
    settings.putAll(alter.settings());
    TableName table = alter.table().in(task.database());
    return failure(() -> host.checkNames(new Alter(table, alter.commands(), settings)));
  }

  /** Lets earlier steps reach this host's files before FREEZE or DROP DETACHED uses them. */
  private void catchUp(Work task, Alter step, List<Statement> unawaited) {
    Alter.Command command = step.commands().get(0);
    boolean freezes = command instanceof Alter.FreezePartition;
    if (!freezes && !DdlStatements.dropsDetached(command)) {
      return;
    }
    List<Alter.Command> earlier =
        unawaited.stream()
            .flatMap(one -> ((Alter) one).commands().stream())
            .filter(
                one ->
                    DdlStatements.changesParts(one) || (freezes && DdlStatements.isMutation(one)))
            .filter(one -> DdlStatements.mayOverlap(host, step.table(), one, command))
            .toList();
    if (!earlier.isEmpty()) {
      PartitionId partition =
          host.partitionOf(step.table(), command)
              .<PartitionId>map(PartitionId.Id::new)
              .orElseGet(PartitionId.All::new);
      Map<String, Literal> settings = task.entry().settingsOfHost();
      settings.putAll(step.settings());
      try {
        host.awaitParts(step.table(), partition, settings);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.TIMEOUT_EXCEEDED) {
          throw e;
        }
        throw new EngineException(
            e.code(),
            "%s did not run here: this replica of table %s is still behind its shard; see system.replication_queue. The replicated commands have taken effect, so repeat only this one and the later local ones on this host"
                .formatted(command.text(), step.table().text()),
            e);
      }
      if (earlier.stream().anyMatch(DdlStatements::isMutation)) {
        host.awaitMutations(step.table(), partition, settings);
      }
    }
  }

  private Statement withPresentParts(Statement step) {
    return step instanceof Alter alter && following.isPresent()
        ? following.get().apply(alter)
        : step;
  }

  /**
   * @param unawaited the earlier steps that ran in the shard or in another attempt. It gets this
   *     one if that has a receipt
   */
  private HostStatus oncePerHost(
      Work task, DdlStatements.Step numbered, List<Statement> unawaited) {
    Statement step = numbered.statement();
    String receipt = receiptPrefix + numbered.number();
    try {
      if (hasReceipt(numbered)) {
        unawaited.add(step);
        return HostStatus.OK;
      }
      if (receipts.has(receipt + ".begun")
          || (DdlStatements.writesRows(step, task.entry().settings())
              && !DdlStatements.keepsRowsStaged(step))) {
        return atMostOnce(task, step, receipt);
      }
      Optional<EngineException> failure =
          failure(
              () -> {
                if (step instanceof Alter alter) {
                  catchUp(task, alter, unawaited);
                }
                receipts.during(
                    receipt,
                    () ->
                        host.execute(
                            withPresentParts(step),
                            task.database(),
                            task.entry().settingsOfHost(),
                            task.entry().hosts()));
              });
      if (failure.filter(DdlContext::isConnectionError).isPresent() && !receipts.has(receipt)) {
        throw failure.get();
      }
      return failure.map(this::failed).orElse(HostStatus.OK);
    } catch (IOException e) {
      stopping.check();
      return failed(
          new EngineException(
              ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
              "can't read or write the record of which ON CLUSTER statements this host has run: "
                  + e
                  + "; check this host's disk. The statement may have taken effect here, so check before you repeat it",
              e));
    }
  }

  /** For steps whose effect and receipt are not atomic: a second run could apply them twice. */
  private HostStatus atMostOnce(Work task, Statement step, String receipt) throws IOException {
    if (receipts.has(receipt + ".begun")) {
      interrupted = true;
      return failed(
          new EngineException(
              ErrorCode.UNFINISHED,
              "the host stopped while it ran the statement, which may or may not have taken"
                  + " effect; it is not run again. Check this host, and repeat the statement there"
                  + " only if it has not taken effect"));
    }
    receipts.write(receipt + ".begun");
    Optional<EngineException> failure =
        failure(
            () ->
                host.execute(
                    step, task.database(), task.entry().settingsOfHost(), task.entry().hosts()));
    if (failure.isEmpty()) {
      receipts.write(receipt);
    }
    return failure.map(this::failed).orElse(HostStatus.OK);
  }

  private HostStatus oncePerShard(
      Coordinator session,
      Work task,
      TableName table,
      List<Statement> steps,
      boolean hostsContinue) {
    boolean needsLeader = steps.stream().anyMatch(DdlStatements::needsLeader);
    if (needsLeader
        && !(task.statement() instanceof Alter)
        && host.replica(table) == DdlHost.Replica.LED_BY_OLD_SERVER) {
      return HostStatus.OK; // 18.16 runs TRUNCATE and OPTIMIZE on its leader without the lock
    }
    if (shardLock.isEmpty()) {
      String shard =
          host.place(table)
              .filter(any -> !ofDatabase)
              .map(place -> ShardLock.nameFor(context, session, name, task.shard(), place))
              .orElse(task.shard());
      shardLock = Optional.of(new ShardLock(context, name, shard, !ofDatabase, signal, stopping));
    }
    ShardLock lock = shardLock.get();
    if (shardStatus.isEmpty()) {
      Optional<HostStatus> decided = lock.acquire(session, () -> obstacle(table, needsLeader));
      if (decided.isPresent()) {
        interrupted |= lock.isInDoubt();
        return decided.get();
      }
      try {
        shardStatus = Optional.of(runMarked(session, task, table, steps, hostsContinue, lock));
      } finally {
        if (shardStatus.isEmpty()) {
          lock.release(session);
        }
      }
    }
    if (ofDatabase && shardStatus.get().code() != 0 && !lock.hasMarks(session)) {
      lock.release(session); // another attempt, or another replica, runs it again
    } else {
      if (hostsContinue && shardStatus.get().code() != 0) {
        lock.markFailed(session, shardStatus.get());
      }
      lock.markExecuted(session);
    }
    return shardStatus.get();
  }

  private Optional<EngineException> obstacle(TableName table, boolean needsLeader) {
    DdlHost.Replica replica = host.replica(table);
    if (replica == DdlHost.Replica.READ_ONLY) {
      return Optional.of(
          EngineException.of(
              ErrorCode.TABLE_IS_READ_ONLY,
              "table %s is read-only here; see system.replicas on this host, and repeat the statement when the table is writable again",
              table.text()));
    }
    return replica == DdlHost.Replica.LED_BY_OLD_SERVER && needsLeader
        ? Optional.of(
            EngineException.of(
                ErrorCode.UNFINISHED,
                "only the ClickHouse 18.16 replica that is the leader of table %s can run this"
                    + " statement; send it to that replica",
                table.text()))
        : Optional.empty();
  }

  private HostStatus runMarked(
      Coordinator session,
      Work task,
      TableName table,
      List<Statement> steps,
      boolean hostsContinue,
      ShardLock lock) {
    // The other hosts report success when this one is done, so it waits for the active replicas.
    Map<String, Literal> settings = task.entry().settingsOfHost();
    for (SettingKey<Long> sync :
        List.of(
            ChangeKeys.ALTER_SYNC,
            ChangeKeys.MUTATIONS_SYNC,
            ChangeKeys.LIGHTWEIGHT_DELETES_SYNC)) {
      // Another replica's mutation can take hours, and the whole log of a database would wait.
      boolean waits =
          !ofDatabase
              || !sync.equals(ChangeKeys.MUTATIONS_SYNC)
              || ClusterKeys.DATABASE_REPLICATED_ENFORCE_SYNCHRONOUS_SETTINGS.in(settings);
      if (waits && sync.names().stream().noneMatch(settings::containsKey)) {
        settings.put(sync.name(), Literal.IntegerLiteral.of(3));
      }
    }
    Optional<DdlHost.Place> apart =
        host.place(table).filter(place -> !place.ensemble().equals(context.ensemble()));
    Optional<String> parent =
        apart.map(place -> AuxiliaryMarks.prepare(session, place, context.entry(name), entryId));
    Ensemble ensemble = apart.map(DdlHost.Place::ensemble).orElse(context.ensemble());
    Coordinator marking = apart.isPresent() ? ensemble.session() : session;
    IntFunction<String> marksOf = i -> parent.isPresent() ? parent.get() + "/" + i : lock.marks(i);
    Predicate<DdlStatements.Step> open =
        step ->
            IntStream.of(step.number(), step.whole())
                .distinct()
                .allMatch(one -> marking.get(marksOf.apply(one) + CommitMarks.LAST).isEmpty());
    List<DdlStatements.Step> numbered = DdlStatements.numbered(steps, true, host::changesRows);
    if ((steps.size() > 1 || hostsContinue) && numbered.stream().allMatch(open)) {
      Optional<EngineException> wrong = wrongName(task);
      if (wrong.isPresent()) {
        return failed(wrong.get());
      }
    }
    for (DdlStatements.Step step : numbered) {
      int i = step.number();
      String marks = marksOf.apply(i);
      if (open.test(step)) {
        Optional<EngineException> failure =
            failure(
                () ->
                    CommitMarks.during(
                        ensemble,
                        marks,
                        () ->
                            host.execute(
                                withPresentParts(step.statement()), task.database(), settings)));
        if (parent.filter(path -> !marking.children(path).isEmpty()).isPresent()) {
          DdlContext.createEach(session, List.of(lock.marks(i))); // tells the others of the effect
        }
        if (failure.isPresent()) {
          EngineException e = failure.get();
          boolean lostSession =
              e.code() == ErrorCode.TABLE_IS_READ_ONLY
                  && (session.ended() || host.replica(table) == DdlHost.Replica.READ_ONLY);
          if (lostSession || DdlContext.isConnectionError(e)) {
            throw e;
          }
          return failed(e);
        }
      }
    }
    return HostStatus.OK;
  }

  /** Runs a statement and returns its error. Throws instead if the host is stopping. */
  private Optional<EngineException> failure(Runnable statement) {
    running = new Cancellation();
    stopping.check();
    EngineException failure;
    try (Cancellation.Binding bound = running.bind()) {
      statement.run();
      return Optional.empty();
    } catch (EngineException e) {
      failure = e;
    } catch (RuntimeException | StackOverflowError e) {
      failure = new EngineException(ErrorCode.UNKNOWN_EXCEPTION, e.toString(), e);
    }
    stopping.check();
    return Optional.of(failure);
  }
}
