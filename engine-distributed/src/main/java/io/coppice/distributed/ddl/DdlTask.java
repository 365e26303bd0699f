package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.CommitMarks;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One entry on this host: claims it, runs its steps and reports the status. It resumes after a lost
 * session, and after a crash the receipts and marks skip what has taken effect.
 *
 * <p>Confined to one thread, except for {@link #cancel}.
 */
final class DdlTask {
  private final DdlContext context;
  private final DdlHost host;
  private final Receipts receipts;
  private final String name;
  private final String receiptPrefix;
  private final String activePath;
  private final Signal signal;
  private final Cancellation stopping = new Cancellation();
  private final Optional<Parsed> parsed;

  /** Known once the steps have run, or the entry could not be parsed. */
  private Optional<HostStatus> status = Optional.empty();

  /** The status of the steps that run once per shard, if they have ended. */
  private Optional<HostStatus> shardStatus = Optional.empty();

  private Optional<ShardLock> shardLock = Optional.empty();
  private volatile Cancellation running = new Cancellation();

  private record Parsed(
      DdlEntry entry, Cluster.Shard shard, String database, Statement statement) {}

  DdlTask(DdlContext context, DdlHost host, Receipts receipts, String name, Znode node) {
    this.context = context;
    this.host = host;
    this.receipts = receipts;
    this.name = name;
    this.receiptPrefix = name + "." + node.createdMillis() + "." + node.createdZxid() + ".";
    this.activePath = context.entry(name) + "/active/" + context.self().id();
    this.signal = context.scheduler().signal();
    Optional<Parsed> read = Optional.empty();
    try {
      read = Optional.of(parse(DdlEntry.parse(node.data())));
    } catch (EngineException e) {
      status = Optional.of(HostStatus.of(e));
    }
    this.parsed = read;
  }

  private Parsed parse(DdlEntry entry) {
    if (!(Parser.statement(entry.query()) instanceof OnCluster on)) {
      throw new EngineException(
          ErrorCode.INCORRECT_QUERY, "the entry's statement has no ON CLUSTER");
    }
    for (Cluster.Shard shard : host.cluster(on.cluster()).shards()) {
      for (Cluster.Replica replica : shard.replicas()) {
        if (HostId.of(replica).equals(context.self())) {
          String database =
              replica.defaultDatabase().isEmpty() ? "default" : replica.defaultDatabase();
          Statement statement = DdlStatements.qualified(on.statement(), database);
          return new Parsed(
              entry,
              shard,
              database,
              entry.version() == 1 ? DdlStatements.classic(statement) : statement);
        }
      }
    }
    throw EngineException.of(
        ErrorCode.INCONSISTENT_CLUSTER_DEFINITION,
        "the entry names host %s, but that host's own definition of cluster %s does not",
        context.self(),
        on.cluster());
  }

  String name() {
    return name;
  }

  Scope scope() {
    return parsed.map(Parsed::statement).map(Scope::of).orElse(Scope.NOTHING);
  }

  boolean owns(String receipt) {
    return receipt.startsWith(receiptPrefix);
  }

  /** Stops the task without a status, so that the next start resumes it. */
  void cancel() {
    stopping.cancel("the host is stopping");
    running.cancel("the host is stopping");
    signal.raise();
  }

  /** Returns when the status is in ZooKeeper, the entry is gone, or the task is cancelled. */
  void run() {
    for (int failures = 1; !stopping.cancelled(); failures++) {
      try {
        attempt(context.ensemble().session());
        receipts.delete(this::owns);
        return;
      } catch (EngineException e) {
        if (!stopping.cancelled()) {
          DdlContext.LOG.log(
              failures == 1 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
              "{0} is retried: {1}",
              name,
              e.getMessage());
        }
        signal.await(DdlContext.backOff(failures), stopping::cancelled);
      }
    }
  }

  private void attempt(Coordinator session) {
    if (!claim(session)) {
      return;
    }
    boolean reported = false;
    try {
      if (status.isEmpty()) {
        status = Optional.of(execute(session, parsed.orElseThrow()));
      }
      report(session, status.get());
      reported = true;
    } finally {
      if (!reported && !session.ended()) {
        session.multi(List.of(Op.delete(activePath)));
      }
    }
  }

  /** Creates the ephemeral {@code active/} znode; false if there is nothing left to do. */
  private boolean claim(Coordinator session) {
    String entry = context.entry(name);
    String canary = "UUID_'" + context.serverId() + "'";
    List<Op> create = List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, activePath, canary));
    Optional<MultiResult.Refused> refused = DdlContext.refusal(session, create);
    if (refused.isPresent() && refused.get().reason() == MultiResult.Reason.NO_NODE) {
      context.createStatusDirectories(
          session, name, parsed.map(p -> p.entry().version()).orElse(1));
      refused = DdlContext.refusal(session, create);
    }
    if (refused.isPresent() && refused.get().reason() == MultiResult.Reason.NODE_EXISTS) {
      if (session.get(activePath).filter(node -> node.text().equals(canary)).isPresent()) {
        DdlContext.refusal(session, List.of(Op.delete(activePath))); // left by an earlier session
      }
      refused = DdlContext.refusal(session, create);
    }
    if (refused.isPresent()) {
      if (refused.get().reason() == MultiResult.Reason.NO_NODE) {
        return false; // the entry is being removed
      }
      throw DdlContext.unexpected("create " + activePath, refused.get());
    }
    if (session.get(entry + "/finished/" + context.self().id()).isPresent()) {
      DdlContext.refusal(session, List.of(Op.delete(activePath)));
      return false;
    }
    return true;
  }

  private void report(Coordinator session, HostStatus result) {
    String entry = context.entry(name);
    String self = context.self().id();
    List<List<Op>> transactions = new ArrayList<>();
    transactions.add(
        List.of(Op.delete(activePath), Op.create(entry + "/finished/" + self, result.bytes())));
    if (parsed.filter(p -> p.entry().version() > 1).isPresent()) {
      transactions.add(
          List.of(Op.create(entry + "/synced/" + self, ""))); // if that directory exists
    }
    if (DdlContext.answered(session.pipeline(transactions).get(0))
        instanceof MultiResult.Refused refused) {
      throw DdlContext.unexpected("record the status of " + name, refused);
    }
    if (result.code() != 0) {
      DdlContext.LOG.log(System.Logger.Level.WARNING, "{0} failed: {1}", name, result.message());
    }
  }

  /** Runs the steps. Throws only what calls for another attempt. */
  private HostStatus execute(Coordinator session, Parsed task) {
    Optional<TableName> table = DdlStatements.tables(task.statement()).stream().findFirst();
    boolean replicated = table.filter(t -> host.replica(t) != DdlHost.Replica.NONE).isPresent();
    List<Statement> steps;
    try {
      steps = DdlStatements.steps(task.statement(), replicated, host::changesRows);
    } catch (EngineException e) {
      return HostStatus.of(e);
    }
    List<Statement> shared =
        steps.stream().filter(step -> replicated && DdlStatements.isReplicated(step)).toList();
    HostStatus result =
        shared.isEmpty() ? HostStatus.OK : oncePerShard(session, task, table.get(), shared);
    for (int i = 0; i < steps.size() && result.code() == 0; i++) {
      if (!shared.contains(steps.get(i))) {
        result = oncePerHost(task, steps.get(i), receiptPrefix + i);
      }
    }
    return result;
  }

  private HostStatus oncePerHost(Parsed task, Statement step, String receipt) {
    try {
      if (receipts.has(receipt)) {
        return HostStatus.OK;
      }
      if (receipts.has(receipt + ".begun")
          || (DdlStatements.writesRows(step, task.entry().settings())
              && !DdlStatements.keepsRowsStaged(step))) {
        return atMostOnce(task, step, receipt);
      }
      Optional<EngineException> failure =
          failure(
              () ->
                  receipts.during(
                      receipt, () -> host.execute(step, task.database(), task.entry().settings())));
      if (failure.filter(DdlContext::isConnectionError).isPresent() && !receipts.has(receipt)) {
        throw failure.get();
      }
      return failure.map(HostStatus::of).orElse(HostStatus.OK);
    } catch (IOException e) {
      stopping.check();
      return HostStatus.of(
          new EngineException(
              ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, "can't access a receipt: " + e, e));
    }
  }

  /** For steps whose effect and receipt are not atomic: a second run could apply them twice. */
  private HostStatus atMostOnce(Parsed task, Statement step, String receipt) throws IOException {
    if (receipts.has(receipt + ".begun")) {
      return HostStatus.of(
          new EngineException(
              ErrorCode.UNFINISHED,
              "the host stopped while it ran the statement, which may or may not have taken effect; it is not run again"));
    }
    receipts.write(receipt + ".begun");
    Optional<EngineException> failure =
        failure(() -> host.execute(step, task.database(), task.entry().settings()));
    if (failure.isEmpty()) {
      receipts.write(receipt);
    }
    return failure.map(HostStatus::of).orElse(HostStatus.OK);
  }

  private HostStatus oncePerShard(
      Coordinator session, Parsed task, TableName table, List<Statement> steps) {
    boolean needsLeader = steps.stream().anyMatch(DdlStatements::needsLeader);
    if (needsLeader
        && !(task.statement() instanceof Alter)
        && host.replica(table) == DdlHost.Replica.LED_BY_OLD_SERVER) {
      return HostStatus.OK; // 18.16 runs TRUNCATE and OPTIMIZE on its leader without the lock
    }
    if (shardLock.isEmpty()) {
      shardLock = Optional.of(new ShardLock(context, name, task.shard(), signal, stopping));
    }
    ShardLock lock = shardLock.get();
    if (shardStatus.isEmpty()) {
      Optional<HostStatus> decided = lock.acquire(session, () -> obstacle(table, needsLeader));
      if (decided.isPresent()) {
        return decided.get();
      }
      try {
        shardStatus = Optional.of(runMarked(session, task, table, steps, lock));
      } finally {
        if (shardStatus.isEmpty()) {
          lock.release(session);
        }
      }
    }
    lock.markExecuted(session);
    return shardStatus.get();
  }

  private Optional<EngineException> obstacle(TableName table, boolean needsLeader) {
    DdlHost.Replica replica = host.replica(table);
    if (replica == DdlHost.Replica.READ_ONLY) {
      return Optional.of(
          EngineException.of(
              ErrorCode.TABLE_IS_READ_ONLY,
              "table %s is read-only here; see system.replicas",
              table.text()));
    }
    return replica == DdlHost.Replica.LED_BY_OLD_SERVER && needsLeader
        ? Optional.of(
            EngineException.of(
                ErrorCode.UNFINISHED,
                "only the ClickHouse 18.16 that leads table %s can run it",
                table.text()))
        : Optional.empty();
  }

  private HostStatus runMarked(
      Coordinator session, Parsed task, TableName table, List<Statement> steps, ShardLock lock) {
    // The other hosts report success when this one is done, so it waits for the active replicas.
    Map<String, Literal> settings = new LinkedHashMap<>(task.entry().settings());
    for (SettingKey<Long> sync :
        List.of(
            ChangeKeys.ALTER_SYNC,
            ChangeKeys.MUTATIONS_SYNC,
            ChangeKeys.LIGHTWEIGHT_DELETES_SYNC)) {
      if (sync.names().stream().noneMatch(settings::containsKey)) {
        settings.put(sync.name(), Literal.IntegerLiteral.of(3));
      }
    }
    for (int i = 0; i < steps.size(); i++) {
      Statement step = steps.get(i);
      String marks = lock.marks(i);
      if (session.get(marks + CommitMarks.LAST).isEmpty()) {
        Optional<EngineException> failure =
            failure(
                () ->
                    CommitMarks.during(
                        context.ensemble(),
                        marks,
                        () -> host.execute(step, task.database(), settings)));
        if (failure.isPresent()) {
          EngineException e = failure.get();
          boolean lostSession =
              e.code() == ErrorCode.TABLE_IS_READ_ONLY
                  && (session.ended() || host.replica(table) == DdlHost.Replica.READ_ONLY);
          if (lostSession || DdlContext.isConnectionError(e)) {
            throw e;
          }
          return HostStatus.of(e);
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
