package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One entry of a database's log on this replica. The first replica to run it decides: it commits
 * the entry together with the new definitions, or gives it up. The others run what is committed.
 *
 * <p>Confined to the worker, except for {@link #cancel}.
 */
final class DatabaseTask {
  private static final String INNER = ".inner_id.";

  private final DatabaseWorker.Parts parts;
  private final DdlContext context;
  private final String name;
  private final String path;
  private final Znode node;
  private final List<String> children;
  private final DdlEntry entry;
  private final Statement statement;
  private final DdlSteps steps;

  /**
   * How the statement has ended here.
   *
   * @param error empty on success
   * @param tookEffect whether it changed something although it failed
   */
  record Outcome(HostStatus status, Optional<EngineException> error, boolean tookEffect) {
    boolean failedWithoutEffect() {
      return error.isPresent() && !tookEffect;
    }
  }

  /**
   * @throws EngineException if the entry cannot be parsed
   */
  DatabaseTask(DatabaseWorker.Parts parts, String name, Znode node, List<String> children) {
    this.parts = parts;
    this.context = parts.context();
    this.name = name;
    this.path = context.entry(name);
    this.node = node;
    this.children = children;
    DdlEntry stored = DdlEntry.parse(node.data());
    this.entry = children.contains(DatabaseLog.COMMITTED) ? stored.decided() : stored;
    this.statement = DdlStatements.movedTo(Parser.statement(entry.query()), parts.database());
    this.steps =
        new DdlSteps(context, parts.host().runner(source()), parts.receipts(), name, node, true);
  }

  private DatabaseHost.Source source() {
    if (!(statement instanceof CreateTable) || DdlStatements.writesRows(statement, Map.of())) {
      return DatabaseHost.Source.CLIENT;
    }
    return children.contains(DatabaseLog.BEFORE)
        ? DatabaseHost.Source.REPLICA
        : children.contains(DatabaseLog.BACKUP)
            ? DatabaseHost.Source.BACKUP
            : DatabaseHost.Source.CLIENT;
  }

  void cancel() {
    steps.cancel();
  }

  /**
   * Whether this is an ALTER of a definition.
   *
   * @param defines whether it has changed one on its initiator, which a repeated ALTER has not
   */
  boolean altersDefinition(boolean defines) {
    return statement instanceof Alter alter
        && (defines || alter.commands().stream().anyMatch(Alter.ModifyColumn.class::isInstance));
  }

  /** Whether the statement may wait for a mutation, and is resumed after a {@link #cancel}. */
  boolean mayAwaitMutation() {
    return (statement instanceof Alter || statement instanceof DeleteRows)
        && !DdlStatements.writesRows(statement, entry.settings());
  }

  /** The tables of this database that the statement names, its subject first. */
  private List<String> tables() {
    return DdlStatements.tables(statement).stream()
        .filter(table -> table.database().equals(Optional.of(parts.database())))
        .map(TableName::table)
        .toList();
  }

  /** Runs the statement, unless it has taken effect here. Throws what calls for another attempt. */
  Outcome run(Coordinator session) throws IOException {
    // The macros of a table's path need not agree with the shards of the database.
    String shard =
        tables().stream()
            .findFirst()
            .filter(
                any -> children.contains(DatabaseNodes.OWN) && !(statement instanceof CreateTable))
            .flatMap(parts.host()::place)
            .map(FileNames::escape)
            .orElse(parts.shard());
    HostStatus status =
        steps.execute(session, new DdlSteps.Work(entry, shard, parts.database(), statement));
    Optional<EngineException> error =
        status.code() == 0
            ? Optional.empty()
            : steps
                .error()
                .or(
                    () ->
                        Optional.of(
                            new EngineException(
                                ErrorCode.ofNumber(status.code()), status.message())));
    Outcome outcome = new Outcome(status, error, error.isEmpty() || steps.tookEffect(session));
    if (outcome.tookEffect() && statement instanceof Alter alter) {
      follow(alter.table().table());
      if (children.contains(DatabaseLog.COMMITTED)) {
        compare(session, steps.isInDoubt() || children.contains(DatabaseLog.REPAIR));
      }
    }
    if (outcome.tookEffect() && changedPlainTable(true).isPresent()) {
      new RowChanges(parts.nodes()).noteRun(session, parts.directory(), DatabaseLog.number(name));
    }
    return outcome;
  }

  /**
   * @param redefined whether the statement may have changed the definition
   */
  private Optional<UUID> changedPlainTable(boolean redefined) {
    return tables().stream()
        .findFirst()
        .filter(
            any ->
                DdlStatements.losesValues(statement)
                    || (redefined && DdlStatements.redefinesValues(statement)))
        .flatMap(parts.host()::plainTable);
  }

  /** Gives a refused statement up in this shard; false if another replica has run it meanwhile. */
  boolean skip(Coordinator session, HostStatus refusal) throws IOException {
    if (!steps.refuseInShard(session, refusal)) {
      return false;
    }
    compare(session, DdlStatements.isReplicated(statement));
    return true;
  }

  private Optional<Alter> redefinition() {
    return statement instanceof Alter alter
            && DdlStatements.redefines(alter, parts.host().runner(source())::changesRows)
        ? Optional.of(alter)
        : Optional.empty();
  }

  /**
   * Compares the table of a committed ALTER with the database's definition.
   *
   * @param always whether the two may differ although they were equal before
   */
  private void compare(Coordinator session, boolean always) throws IOException {
    DatabaseHost host = parts.host();
    Optional<Alter> alter =
        redefinition().filter(one -> always || host.differs(one.table().table()));
    if (alter.isPresent()) {
      long number = DatabaseLog.number(name);
      String table = alter.get().table().table();
      StoredDefinition published =
          parts.log().snapshot(session, number).tables().get(host.innerTable(table).orElse(table));
      if (published != null) {
        host.noteAlter(alter.get(), Optional.of(published), number, node.createdMillis());
      }
    }
  }

  /** Another replica of the shard may have run the ALTER. */
  private void follow(String table) {
    try {
      parts.host().follow(table);
    } catch (EngineException e) {
      if (!children.contains(DatabaseLog.COMMITTED) || DdlContext.isConnectionError(e)) {
        throw e; // the old definition must not be published
      }
      DdlContext.LOG.log(
          System.Logger.Level.DEBUG, "table " + table + " follows its ALTER later", e);
    }
  }

  /**
   * Runs the statement first, and commits the entry or gives it up. Nothing is decided if another
   * replica has taken the entry over meanwhile.
   *
   * @param report the operations that record a status and advance this replica
   * @return whether the entry was committed
   */
  boolean decide(Coordinator session, Function<HostStatus, List<Op>> report) throws IOException {
    Optional<Alter> repair =
        redefinition().filter(one -> parts.host().differs(one.table().table()));
    Optional<EngineException> refusal = Optional.empty();
    if (repair.isPresent() && !children.contains(DatabaseLog.REPAIR)) {
      refusal = parts.host().refusalOf(repair.get());
      if (refusal.isEmpty()) {
        DdlContext.createEach(session, List.of(path + "/" + DatabaseLog.REPAIR));
      }
    }
    Outcome outcome =
        refusal.isEmpty()
            ? run(session)
            : new Outcome(HostStatus.of(refusal.get()), refusal, false);
    if (outcome.failedWithoutEffect()) {
      EngineException error = outcome.error().orElseThrow();
      boolean own = entry.initiator().equals(parts.server());
      // The initiator may have changed its own tables, so a passing fault here decides nothing.
      if ((!own && !isRefusal(error)) || markedInAnyShard(session)) {
        throw error;
      }
      parts.receipts().delete(steps::owns);
      giveUp(session, error);
      return false;
    }
    if (repair.isPresent() && !steps.isInDoubt()) {
      parts
          .host()
          .noteAlter(
              repair.get(), Optional.empty(), DatabaseLog.number(name), node.createdMillis());
    }
    List<Op> ops = closing();
    ops.add(Op.create(path + "/" + DatabaseLog.COMMITTED, context.self().id()));
    ops.add(
        Op.set(
            parts.nodes().of(DatabaseNodes.MAX_POINTER), Long.toString(DatabaseLog.number(name))));
    publish(session, ops);
    ops.addAll(report.apply(outcome.status()));
    if (ops.stream().mapToLong(Op::sizeBytes).sum() > session.requestLimitBytes()) {
      giveUp(
          session,
          new EngineException(
              ErrorCode.BAD_ARGUMENTS,
              "the definitions that the statement changes are too large for one request to"
                  + " ZooKeeper; change fewer tables or columns in one statement"));
      return false;
    }
    Optional<MultiResult.Refused> refused = DdlContext.refusal(session, ops);
    if (refused.filter(one -> one.index() >= closing().size()).isPresent()) {
      throw DdlContext.unexpected(
          "commit " + path + " at " + ops.get(refused.get().index()), refused.get());
    }
    if (refused.isEmpty() && (repair.isPresent() || children.contains(DatabaseLog.REPAIR))) {
      compare(session, true);
    }
    return refused.isEmpty();
  }

  /** Whether an error is about the statement, and not about this moment. */
  static boolean isRefusal(EngineException error) {
    return error.code().kind() == ErrorCode.Kind.USAGE
        && error.code().retry() == ErrorCode.Retry.NEVER;
  }

  private boolean markedInAnyShard(Coordinator session) {
    return session.children(path + "/shards").stream()
        .anyMatch(shard -> ShardLock.marked(session.children(path + "/shards/" + shard)));
  }

  private List<Op> closing() {
    return closing(path, children);
  }

  /** The operations with which a decision begins, and of which only one set can succeed. */
  private static List<Op> closing(String path, List<String> children) {
    return Stream.of(DatabaseLog.TRY, DatabaseLog.OPEN)
        .filter(children::contains)
        .map(child -> Op.delete(path + "/" + child))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private void giveUp(Coordinator session, EngineException error) {
    giveUp(session, path, children, error);
  }

  /** Decides that no replica runs an entry. */
  static void giveUp(
      Coordinator session, String path, List<String> children, EngineException error) {
    List<Op> ops = closing(path, children);
    String message = String.valueOf(error.getMessage());
    HostStatus status =
        new HostStatus(
            error.code().number(),
            message.substring(0, Math.min(message.length(), HostStatus.MAX_CHARS)));
    ops.add(Op.create(path + "/" + DatabaseLog.FAILED, status.bytes()));
    DdlContext.refusal(session, ops);
  }

  /** Adds the operations that store what the statement has made of the definitions. */
  private void publish(Coordinator session, List<Op> ops) {
    DatabaseHost host = parts.host();
    Set<String> names = new TreeSet<>(tables());
    if (statement instanceof CreateTable create) {
      names.retainAll(Set.of(create.table())); // it only reads the others
    }
    List.copyOf(names).forEach(table -> host.innerTable(table).ifPresent(names::add));
    names.addAll(host.views());
    Set<String> local = host.names();
    parts.nodes().names(session).stream()
        .filter(table -> table.startsWith(INNER) && !local.contains(table))
        .forEach(names::add);
    Map<String, StoredDefinition> stored = parts.nodes().definitions(session, names);
    Map<String, Optional<StoredDefinition>> replaced = new TreeMap<>();
    for (String table : names) {
      Optional<StoredDefinition> before = Optional.ofNullable(stored.get(table));
      Optional<StoredDefinition> after = host.definition(table);
      if (!before.equals(after)) {
        ops.addAll(parts.nodes().change(table, before, after));
        replaced.put(table, before);
      }
    }
    RowChanges changes = new RowChanges(parts.nodes());
    changedPlainTable(!replaced.isEmpty())
        .ifPresent(table -> ops.add(changes.adding(session, table, DatabaseLog.number(name))));
    if (DdlStatements.endsTable(statement)) {
      replaced
          .values()
          .forEach(
              before ->
                  before.flatMap(table -> changes.forgetting(session, table)).ifPresent(ops::add));
    }
    ops.add(Op.create(path + "/" + DatabaseLog.BEFORE, DatabaseLog.before(replaced)));
    if (statement instanceof CreateTable create) {
      host.definition(create.table())
          .filter(any -> !DdlStatements.writesRows(create, Map.of()))
          .ifPresent(
              made ->
                  ops.add(
                      new Op(Op.Kind.SET, path, completed(create, made).bytes(), node.version())));
    }
  }

  /**
   * The entry with the whole definition, which a replica can run whatever its tables are by then.
   */
  private DdlEntry completed(CreateTable create, StoredDefinition made) {
    CreateTable stored = Parser.createTable(made.create());
    CreateTable whole =
        stored
            .named(false, TableName.of(create.table()), stored.uuid())
            .replacing(create.orReplace(), create.ifNotExists());
    return new DdlEntry(
        entry.version(),
        whole.text(),
        entry.hosts(),
        entry.initiator(),
        entry.settings(),
        entry.queryId(),
        entry.user(),
        entry.trace());
  }
}
