package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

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
  private final RestoredQueue restored;
  private final long createdMillis;
  private final String name;
  private final String identity;
  private final Coordinator foundIn;
  private final String activePath;
  private final DdlSteps steps;
  private final Signal signal;
  private final Cancellation stopping = new Cancellation();
  private final Optional<DdlSteps.Work> parsed;

  /** Known once the steps have run, or the entry could not be parsed. */
  private Optional<HostStatus> status = Optional.empty();

  /** The session of the attempt that runs the steps now. They can outlast it. */
  private volatile Optional<Coordinator> executing = Optional.empty();

  DdlTask(
      DdlContext context,
      DdlHost host,
      Receipts receipts,
      RestoredQueue restored,
      String name,
      Znode node,
      Coordinator foundIn) {
    this.identity = DdlSteps.receiptPrefix(name, node);
    this.foundIn = foundIn;
    this.restored = restored;
    this.createdMillis = node.createdMillis();
    this.context = context;
    this.host = host;
    this.receipts = receipts;
    this.name = name;
    this.activePath = context.entry(name) + "/active/" + context.self().id();
    this.signal = context.scheduler().signal();
    this.steps = new DdlSteps(context, host, receipts, name, node, false);
    Optional<DdlSteps.Work> read = Optional.empty();
    try {
      read = Optional.of(parse(DdlEntry.parse(node.data())));
    } catch (EngineException e) {
      status = Optional.of(HostStatus.of(e));
    }
    this.parsed = read;
  }

  private DdlSteps.Work parse(DdlEntry entry) {
    if (!(Parser.statement(entry.query()) instanceof OnCluster on)) {
      throw new EngineException(
          ErrorCode.INCORRECT_QUERY,
          "the statement in the DDL queue has no ON CLUSTER clause, so this host does not run it; check which program has written that entry to ZooKeeper");
    }
    for (Cluster.Shard shard : host.cluster(on.cluster()).shards()) {
      for (Cluster.Replica replica : shard.replicas()) {
        if (HostId.of(replica).equals(context.self())) {
          String database =
              replica.defaultDatabase().isEmpty() ? "default" : replica.defaultDatabase();
          Statement statement = DdlStatements.qualified(on.statement(), database);
          return new DdlSteps.Work(
              entry,
              shard.replicas().stream()
                  .map(one -> HostId.of(one).toString())
                  .sorted()
                  .collect(Collectors.joining(",")),
              database,
              entry.version() == 1 ? DdlStatements.classic(statement) : statement);
        }
      }
    }
    throw EngineException.of(
        ErrorCode.INCONSISTENT_CLUSTER_DEFINITION,
        "the statement was sent to host %s, but that host's own definition of cluster %s"
            + " does not list it; define the cluster alike on all hosts",
        context.self(),
        on.cluster());
  }

  String name() {
    return name;
  }

  /** A ZooKeeper that was lost, or restored from a copy, gives a name to a second entry. */
  boolean hasEntryOf(DdlTask other) {
    return identity.equals(other.identity);
  }

  private boolean entryExists(Coordinator session) {
    session.sync();
    return session
        .read(List.of(Read.children(context.entry(name))))
        .get(0)
        .filter(node -> identity.equals(DdlSteps.receiptPrefix(name, node)))
        .isPresent();
  }

  private String described() {
    return parsed.map(work -> work.entry().describe(name)).orElse(name);
  }

  Scope scope() {
    return parsed.map(DdlSteps.Work::statement).map(Scope::of).orElse(Scope.NOTHING);
  }

  /** Why the statement must wait before it starts; empty if it need not. Any thread may ask. */
  Optional<String> obstacle() {
    return parsed.map(DdlSteps.Work::statement).filter(DdlStatements::changesInPlace).stream()
        .flatMap(statement -> DdlStatements.tables(statement).stream())
        .flatMap(table -> host.unavailable(table).stream())
        .findFirst();
  }

  /**
   * Whether inserts that come after the statement must still wait for it. They need not wait for
   * the mutation of an ALTER that is committed, which can take hours. Any thread may ask.
   */
  boolean holdsInserts() {
    return parsed
        .map(DdlSteps.Work::statement)
        .filter(DdlStatements::affectsInserts)
        .filter(
            statement ->
                !(statement instanceof Alter || statement instanceof DeleteRows)
                    || !(steps.committedInShard()
                        || executing.filter(Coordinator::ended).isPresent()))
        .isPresent();
  }

  /** Whether the statement would take away rows that were inserted after it, and may not. */
  boolean harmsLaterRows() {
    return parsed
        .filter(
            work ->
                !Literal.IntegerLiteral.of(1)
                    .equals(work.entry().settings().get(ChangeKeys.COPPICE_ALLOW_ROW_LOSS.name())))
        .map(DdlSteps.Work::statement)
        .filter(
            statement ->
                DdlStatements.losesValues(statement)
                    || DdlStatements.endsTable(statement)
                    || statement instanceof Rename
                    || statement instanceof ExchangeTables)
        .isPresent();
  }

  boolean owns(String receipt) {
    return steps.owns(receipt);
  }

  /** Stops the task without a status, so that the next start resumes it. */
  void cancel() {
    stopping.cancel("the host is stopping");
    steps.cancel();
    signal.raise();
  }

  /** Returns when the status is in ZooKeeper, the entry is gone, or the task is cancelled. */
  void run() {
    for (int failures = 1; !stopping.cancelled(); failures++) {
      try {
        attempt(context.ensemble().session());
        if (restored.progress().isStored()) {
          receipts.delete(this::owns);
        }
        return;
      } catch (EngineException e) {
        if (!stopping.cancelled()) {
          DdlContext.LOG.log(
              failures == 1 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
              "{0} is retried: {1}",
              described(),
              e.getMessage());
        }
        signal.await(DdlContext.BACKOFF.after(failures), stopping::cancelled);
      }
    }
  }

  private void attempt(Coordinator session) {
    restored.check(session);
    if ((foundIn.ended() && !entryExists(session)) || !claim(session)) {
      return;
    }
    boolean reported = false;
    try {
      if (status.isEmpty()) {
        restored.progress().advance(session, createdMillis);
        executing = Optional.of(session);
        status = Optional.of(steps.execute(session, parsed.orElseThrow()));
      }
      report(session, status.get());
      reported = true;
      restored.progress().advance(session, createdMillis);
    } finally {
      executing = Optional.empty();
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
      context.createStatusDirectories(session, name, parsed.map(DdlSteps.Work::entry));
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
      DdlContext.LOG.log(
          System.Logger.Level.WARNING, "{0} failed: {1}", described(), result.message());
    }
  }
}
