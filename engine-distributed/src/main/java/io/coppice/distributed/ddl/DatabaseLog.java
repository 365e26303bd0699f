package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Subtrees;
import io.coppice.coordination.Znode;
import io.coppice.language.text.ByteText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The log of a Replicated database. An entry is a {@link DdlEntry} without hosts; one without a
 * statement says that the replicas have changed.
 *
 * <pre>
 * log/query-N/
 *   try                ephemeral: this replica runs the entry first, and the others wait
 *   committed          it has succeeded there, so all replicas run it
 *   active/, finished/, synced/, shards/     as for ON CLUSTER
 *   coppice_v1         all replicas were Coppice's when it was written
 *   coppice_v1_open    it is undecided: without a try, any replica runs it first
 *   coppice_v1_failed  the error with which it was given up
 *   coppice_v1_in_doubt  see {@link QueueProgress#IN_DOUBT}
 *   coppice_v1_backup  its CREATE comes from a backup
 *   coppice_v1_repair  its ALTER comes from a shard that has skipped one, so all compare tables
 *   coppice_v1_before  lines NAME, CREATE, FORMER NAMES, escaped and divided by tabs: the
 *                      definitions that it replaced, empty for a new name
 * </pre>
 *
 * Thread-safe.
 */
final class DatabaseLog {
  static final String TRY = "try";
  static final String COMMITTED = "committed";
  static final String OPEN = DatabaseNodes.OWN + "_open";
  static final String FAILED = DatabaseNodes.OWN + "_failed";
  static final String BACKUP = DatabaseNodes.OWN + "_backup";
  static final String REPAIR = DatabaseNodes.OWN + "_repair";
  static final String BEFORE = DatabaseNodes.OWN + "_before";

  private static final Duration LOCK_LIMIT = Duration.ofMinutes(2);
  private static final int MAX_ATTEMPTS = 8;
  private static final int MAX_TRIMMED = 200;

  private final DdlContext context;
  private final DatabaseNodes nodes;
  private final Turn appending;

  /**
   * The definitions after an entry.
   *
   * @param newest those of now
   */
  record Snapshot(
      long entry, Map<String, StoredDefinition> tables, Collection<StoredDefinition> newest) {}

  DatabaseLog(DdlContext context, DatabaseNodes nodes) {
    this.context = context;
    this.nodes = nodes;
    this.appending = new Turn(context.scheduler(), "write to the log of a database");
  }

  static long number(String name) {
    return Long.parseLong(name.substring(DdlContext.PREFIX.length()));
  }

  /** The names of the entries after a number, oldest first. */
  List<String> after(Coordinator session, long number) {
    return DdlContext.entries(session.children(context.config().path())).stream()
        .filter(name -> number(name) > number)
        .toList();
  }

  /** Tells the replicas that one has come or gone. */
  void announce() {
    append(
        new DdlEntry(1, "", List.of(), context.self(), Map.of(), "", ""),
        List.of(COMMITTED, BEFORE));
  }

  /**
   * Adds an entry once, also if a reply is lost.
   *
   * @param children the names of its znodes besides the status directories
   * @return its name
   */
  String append(DdlEntry entry, List<String> children) {
    return appending.take(() -> appendInTurn(entry.bytes(), children));
  }

  /**
   * A sequential znode cannot be created together with its children, so the number comes from an
   * ephemeral counter. The entry's transaction deletes that, and so does the next attempt, which
   * then knows the outcome.
   */
  private String appendInTurn(byte[] data, List<String> children) {
    Optional<String> sent = Optional.empty();
    for (int attempt = 1; ; attempt++) {
      try {
        Coordinator session = context.ensemble().session();
        if (sent.isPresent()) {
          DdlContext.refusal(session, List.of(Op.delete(sent.get()), Op.delete(lock())));
          if (session.get(context.entry(name(sent.get()))).isPresent()) {
            return name(sent.get());
          }
          sent = Optional.empty();
        }
        if (data.length > session.requestLimitBytes() / 4) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "the statement has %d bytes, but the log of a Replicated database accepts at"
                  + " most %d; split the statement",
              data.length,
              session.requestLimitBytes() / 4);
        }
        String counter = takeNumber(session);
        String path = context.entry(name(counter));
        List<Op> ops =
            new ArrayList<>(List.of(Op.delete(counter), Op.delete(lock()), Op.create(path, data)));
        for (String child : children) {
          ops.add(
              Op.create(
                  child.equals(TRY) ? Op.Kind.CREATE_EPHEMERAL : Op.Kind.CREATE,
                  path + "/" + child,
                  child.startsWith(DatabaseNodes.OWN) ? "" : context.self().id()));
        }
        Stream.of("active", "finished", "synced")
            .forEach(child -> ops.add(Op.create(path + "/" + child, "")));
        sent = Optional.of(counter);
        Optional<MultiResult.Refused> refused = DdlContext.refusal(session, ops);
        if (refused.isPresent()) {
          DdlContext.refusal(session, ops.subList(0, 2));
          throw DdlContext.unexpected("add an entry to " + context.config().path(), refused.get());
        }
        return name(counter);
      } catch (SessionLostException e) {
        if (attempt >= MAX_ATTEMPTS) {
          throw e.within(
              sent.isPresent()
                  ? "the statement may or may not have been queued"
                  : "the statement was not queued");
        }
        Cancellation.current()
            .await(context.scheduler().signal(), DdlContext.BACKOFF.after(attempt), () -> false);
      }
    }
  }

  private String lock() {
    return nodes.of("counter_lock");
  }

  static String name(long number) {
    return DdlContext.PREFIX + String.format(Locale.ROOT, "%010d", number);
  }

  private static String name(String counter) {
    return DdlContext.PREFIX + counter.substring(counter.lastIndexOf('-') + 1);
  }

  /** Takes the lock and the next number; returns the counter's path. */
  private String takeNumber(Coordinator session) {
    Signal freed = context.scheduler().signal();
    Runnable watch = freed::raise;
    List<Op> ops =
        List.of(
            Op.create(Op.Kind.CREATE_EPHEMERAL, lock(), context.self().id()),
            Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, nodes.of("counter/cnt-"), ""));
    List<String> taken = new ArrayList<>();
    BooleanSupplier attempt =
        () -> {
          MultiResult result = DdlContext.answered(session.multi(ops));
          if (result instanceof MultiResult.Committed committed) {
            return taken.add(committed.paths().get(1));
          }
          if (((MultiResult.Refused) result).reason() != MultiResult.Reason.NODE_EXISTS) {
            throw DdlContext.unexpected("create " + lock(), (MultiResult.Refused) result);
          }
          Optional<Znode> holder = session.read(List.of(Read.data(lock()).watched(watch))).get(0);
          if (holder.isEmpty()) {
            freed.raise();
          } else if (holder.get().text().equals(context.self().id())) {
            freeStaleLock(session, holder.get().ephemeralOwner());
          }
          return false;
        };
    if (!Cancellation.current().await(freed, LOCK_LIMIT, attempt)) {
      throw EngineException.of(
          ErrorCode.UNFINISHED,
          "the statement was not queued, because another replica is running a DDL"
              + " statement and holds the lock %s; try again",
          lock());
    }
    return taken.get(0);
  }

  /**
   * Deletes the lock of an earlier session of this replica, together with that session's counter.
   */
  private void freeStaleLock(Coordinator session, long owner) {
    for (String name : session.children(nodes.of("counter"))) {
      String counter = nodes.of("counter/" + name);
      if (session.get(counter).filter(node -> node.ephemeralOwner() == owner).isPresent()) {
        DdlContext.refusal(session, List.of(Op.delete(counter), Op.delete(lock())));
      }
    }
  }

  /** The text of {@code coppice_v1_before}. */
  static byte[] before(Map<String, Optional<StoredDefinition>> replaced) {
    StringBuilder text = new StringBuilder();
    replaced.forEach(
        (name, table) ->
            text.append(
                Stream.of(
                        name,
                        table.map(StoredDefinition::create).orElse(""),
                        table.map(StoredDefinition::formerNames).orElse(""))
                    .map(Escapes::escape)
                    .collect(Collectors.joining("\t", "", "\n"))));
    return ByteText.bytes(text.toString());
  }

  private void undo(String entry, Znode before, Map<String, StoredDefinition> tables) {
    for (String line : ByteText.of(before.data()).lines().toList()) {
      List<String> fields = Stream.of(line.split("\t", -1)).map(Escapes::unescape).toList();
      if (fields.size() != 3) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "the znode %s/%s in the database's log is damaged, or a newer release wrote it;"
                + " if other replicas run a newer release, upgrade this server",
            context.entry(entry),
            BEFORE);
      }
      if (fields.get(1).isEmpty()) {
        tables.remove(fields.get(0));
      } else {
        tables.put(fields.get(0), new StoredDefinition(fields.get(1), fields.get(2)));
      }
    }
  }

  /**
   * The definitions after an entry: those of now, with the later entries taken back. That also
   * takes back what is committed during the reads. Where entries are deleted or are ClickHouse's,
   * it is a snapshot of a later moment.
   */
  Snapshot snapshot(Coordinator session, long wanted) {
    long entry = wanted;
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      session.sync();
      Map<String, StoredDefinition> newest = nodes.definitions(session);
      List<String> later = after(session, entry);
      List<Read> reads = new ArrayList<>();
      for (String name : later) {
        reads.add(Read.data(context.entry(name) + "/" + COMMITTED));
        reads.add(Read.data(context.entry(name) + "/" + BEFORE));
      }
      List<Optional<Znode>> read = DdlContext.readAll(session, reads);
      long least = trimmed(session, nodes.members(session));
      Map<String, StoredDefinition> tables = new TreeMap<>(newest);
      for (int i = later.size() - 1; i >= 0; i--) {
        if (read.get(2 * i + 1).isPresent()) {
          undo(later.get(i), read.get(2 * i + 1).get(), tables);
        } else if (read.get(2 * i).isPresent()) {
          least = Math.max(least, Math.min(number(later.get(i)), nodes.maxPointer(session)));
        }
      }
      if (least <= entry) {
        return new Snapshot(entry, tables, newest.values());
      }
      entry = least;
    }
    throw EngineException.of(
        ErrorCode.DATABASE_REPLICATION_FAILED,
        "the table definitions at %s in ZooKeeper change faster than this replica can"
            + " read them; try again when fewer DDL statements run",
        nodes.root());
  }

  /** The last entry that may have been deleted. ClickHouse deletes without a record. */
  long trimmed(Coordinator session, List<DatabaseNodes.Member> members) {
    List<Optional<Znode>> read = session.read(limits());
    return trimmed(read, members);
  }

  /** The reads whose answers {@link #trimmed(List, List)} takes. */
  List<Read> limits() {
    return Stream.of(DatabaseNodes.TRIMMED, DatabaseNodes.MAX_POINTER, DatabaseNodes.KEEP)
        .map(nodes::of)
        .map(Read::data)
        .toList();
  }

  static long trimmed(List<Optional<Znode>> limits, List<DatabaseNodes.Member> members) {
    long recorded = DatabaseNodes.number(limits.get(0));
    return limits.get(0).isPresent() && members.stream().allMatch(DatabaseNodes.Member::coppice)
        ? recorded
        : Math.max(recorded, surplus(limits));
  }

  /** The last entry beyond {@code logs_to_keep}. */
  private static long surplus(List<Optional<Znode>> limits) {
    return DatabaseNodes.number(limits.get(1)) - DatabaseNodes.number(limits.get(2)) - 1;
  }

  /**
   * Deletes the entries beyond {@code logs_to_keep}. Those stay that an active replica has yet to
   * run, or that no replica of some shard has run: definitions cannot stand in for a mutation.
   */
  void trim(Coordinator session) {
    List<Optional<Znode>> limits = session.read(limits());
    long last = surplus(limits);
    if (limits.get(0).isEmpty() || last <= DatabaseNodes.number(limits.get(0))) {
      return;
    }
    List<DatabaseNodes.Member> members = nodes.members(session);
    for (DatabaseNodes.Member member : members) {
      last =
          Math.min(
              last,
              member.active() && member.pointer() > 0
                  ? member.pointer()
                  : DatabaseNodes.shardPointer(members, member.shard()));
    }
    long through = last;
    List<String> old =
        after(session, 0).stream()
            .filter(name -> number(name) <= through)
            .limit(MAX_TRIMMED)
            .toList();
    if (old.isEmpty()) {
      return;
    }
    long record =
        Math.max(
            DatabaseNodes.number(limits.get(0)),
            old.size() < MAX_TRIMMED ? through : number(old.get(old.size() - 1)));
    Op mark =
        Op.set(
            nodes.of(DatabaseNodes.TRIMMED), Long.toString(record), limits.get(0).get().version());
    if (DdlContext.refusal(session, List.of(mark)).isEmpty()) {
      List<Op> ops = Subtrees.deletion(session, old.stream().map(context::entry).toList());
      session.pipeline(Op.split(ops, session.requestLimitBytes())).forEach(DdlContext::answered);
    }
  }
}
