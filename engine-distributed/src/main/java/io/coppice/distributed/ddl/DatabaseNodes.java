package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Subtrees;
import io.coppice.coordination.Znode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The znodes of a Replicated database, and who its replicas are. Those named {@code coppice_v1} are
 * additions to ClickHouse's.
 *
 * <pre>
 * ROOT                      DatabaseReplicated
 *   log/, counter/          see {@link DatabaseLog}
 *   max_log_ptr             the number of the last committed statement
 *     coppice_v1_SHARD|REPLICA  see {@link QueueProgress}; it stays when its replica is dropped
 *   logs_to_keep
 *   metadata/TABLE          its metadata file after that statement
 *   coppice_v1_views/TABLE  what a materialized view remembers of renames
 *   coppice_v1_trimmed      entries up to this number may have been deleted; see {@link RowChanges}
 *   replicas/SHARD|REPLICA  HOST:PORT:UUID, or DROPPED
 *     log_ptr               the last statement that it has run; 0 until it has its tables
 *     digest                ClickHouse's hash of the names and definitions of its tables
 *     coppice_v1            a hash of the names alone
 *     coppice_v1_draining   its shard has the weight 0
 *     max_log_ptr_at_creation, replica_group, and the ephemeral active
 * </pre>
 *
 * Each change can be repeated after a lost reply. Immutable.
 */
public record DatabaseNodes(String root) {
  static final String OWN = "coppice_v1";
  static final String DROPPED = "DROPPED";
  static final String MAX_POINTER = "max_log_ptr";
  static final String POINTER = "log_ptr";
  static final String KEEP = "logs_to_keep";
  static final String METADATA = "metadata";
  static final String VIEWS = OWN + "_views";
  static final String TRIMMED = OWN + "_trimmed";
  static final String DRAINING = OWN + "_draining";

  private static final String MARK = "DatabaseReplicated";
  private static final String REPLICAS = "replicas";
  private static final String CREATED = "max_log_ptr_at_creation";
  private static final String FIRST_NAME = "first_replica_database_name";
  private static final List<String> CHILDREN =
      List.of("log", "counter", METADATA, MAX_POINTER, KEEP, VIEWS, TRIMMED, FIRST_NAME);
  private static final int MAX_ATTEMPTS = 20;

  /**
   * A replica that is not dropped.
   *
   * @param name {@code shard|replica}
   * @param pointer the last statement that it has run; 0 until it has its tables
   * @param createdAt the last statement before it was added
   * @param coppice false for a ClickHouse server
   * @param draining whether its shard is to get no rows from Distributed tables
   */
  public record Member(
      String name,
      HostId host,
      long pointer,
      long createdAt,
      boolean active,
      boolean coppice,
      boolean draining) {
    /** A replica whose shard gets rows. */
    public Member(
        String name, HostId host, long pointer, long createdAt, boolean active, boolean coppice) {
      this(name, host, pointer, createdAt, active, coppice, false);
    }

    public String shard() {
      return name.substring(0, Math.max(0, name.indexOf('|')));
    }

    public String replica() {
      return name.substring(name.indexOf('|') + 1);
    }
  }

  String of(String child) {
    return root + "/" + child;
  }

  /** The znode of a replica. */
  public String replica(String name) {
    return of(REPLICAS) + "/" + name;
  }

  /** The znode of a replica's {@link QueueProgress}. Only a copy of ZooKeeper may lack it. */
  String progress(String replica) {
    return of(MAX_POINTER) + "/" + OWN + "_" + replica;
  }

  String replicas() {
    return of(REPLICAS);
  }

  static long number(Optional<Znode> node) {
    return node.map(Znode::text)
        .filter(text -> text.matches("[0-9]{1,18}"))
        .map(Long::parseLong)
        .orElse(0L);
  }

  /** The last committed statement; 0 if there is no database. */
  public long maxPointer(Coordinator session) {
    return number(session.get(of(MAX_POINTER)));
  }

  /** Whether the database exists and has tables. */
  public boolean hasTables(Coordinator session) {
    session.sync();
    return session.get(replicas()).isPresent() && !session.children(of(METADATA)).isEmpty();
  }

  /** The replicas in the order of their names. */
  public List<Member> members(Coordinator session) {
    List<String> names = session.children(replicas());
    List<Read> reads = new ArrayList<>();
    for (String name : names) {
      String path = replica(name);
      reads.addAll(
          List.of(
              Read.data(path),
              Read.children(path),
              Read.data(path + "/" + POINTER),
              Read.data(path + "/" + CREATED)));
    }
    List<Optional<Znode>> nodes = DdlContext.readAll(session, reads);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String id = nodes.get(4 * i).map(Znode::text).orElse(DROPPED);
      List<String> children = DdlContext.children(nodes.get(4 * i + 1));
      if (!id.equals(DROPPED) && !children.isEmpty()) {
        members.add(
            new Member(
                names.get(i),
                host(id),
                number(nodes.get(4 * i + 2)),
                number(nodes.get(4 * i + 3)),
                children.contains("active"),
                children.contains(OWN),
                children.contains(DRAINING)));
      }
    }
    return members;
  }

  private static HostId host(String id) {
    return HostId.parse(id.substring(0, Math.max(0, id.lastIndexOf(':'))));
  }

  /** The last statement that a shard has run, or that its first replica did not have to. */
  static long shardPointer(List<Member> members, String shard) {
    List<Member> own = members.stream().filter(one -> one.shard().equals(shard)).toList();
    return Math.max(
        own.stream().mapToLong(Member::pointer).max().orElse(0),
        own.stream().mapToLong(Member::createdAt).min().orElse(0));
  }

  /**
   * Adds a replica, and creates the database if it is the first. A replica of this host that has
   * never started is what an earlier attempt left, and is taken over.
   *
   * @param tables the definitions with which a new database begins
   * @throws EngineException REPLICA_ALREADY_EXISTS; BAD_ARGUMENTS if the path holds something else
   */
  public void join(
      Coordinator session,
      String database,
      String name,
      HostId host,
      UUID uuid,
      long logsToKeep,
      Map<String, StoredDefinition> tables) {
    String own = replica(name);
    String id = host.id() + ":" + uuid;
    for (int attempt = 1; ; attempt++) {
      session.sync();
      finishLastDrop(session);
      List<Optional<Znode>> nodes =
          session.read(
              List.of(
                  Read.data(root),
                  Read.data(replicas()),
                  Read.data(of(MAX_POINTER)),
                  Read.data(own),
                  Read.data(own + "/" + POINTER),
                  Read.data(own + "/active")));
      if (nodes.get(0).filter(node -> !node.text().startsWith(MARK)).isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the path %s exists in ZooKeeper and is not that of a Replicated database;"
                + " choose another path",
            root);
      }
      List<Op> ops = new ArrayList<>();
      if (nodes.get(3).isPresent()) {
        String there = nodes.get(3).get().text();
        if (there.equals(DROPPED)) {
          remove(session, name);
        } else if (host(there).equals(host)
            && number(nodes.get(4)) == 0
            && nodes.get(5).isEmpty()) {
          ops.add(Op.set(own, id, nodes.get(3).get().version()));
        } else {
          throw EngineException.of(
              ErrorCode.REPLICA_ALREADY_EXISTS,
              "replica %s of the database at %s already exists, on %s. Join under another"
                  + " name: create the database with another replica name, and give the macro"
                  + " {replica} another value too. The new replica also gets the shared tables."
                  + " After that, if the old replica is gone for good, run: SYSTEM DROP DATABASE"
                  + " REPLICA '%s' FROM ZKPATH '%s' WITH TABLES",
              name,
              root,
              host(there),
              name,
              root);
        }
      } else {
        boolean first = nodes.get(1).isEmpty() || nodes.get(2).isEmpty();
        ops.addAll(
            first
                ? creation(session, database, logsToKeep, tables, nodes.get(0).isPresent())
                : List.of(
                    Op.check(
                        of(MAX_POINTER),
                        attempt < MAX_ATTEMPTS ? nodes.get(2).get().version() : Op.ANY),
                    // A delayed request of an earlier attempt must not add a dropped replica again.
                    Op.set(
                        replicas(),
                        nodes.get(1).get().text(),
                        attempt < MAX_ATTEMPTS ? nodes.get(1).get().version() : Op.ANY)));
        ops.add(Op.create(own, id));
        ops.add(Op.create(own + "/" + POINTER, "0"));
        ops.add(Op.create(own + "/digest", "0"));
        ops.add(Op.create(own + "/replica_group", ""));
        ops.add(Op.create(own + "/" + CREATED, first ? "1" : nodes.get(2).get().text()));
        ops.add(Op.create(own + "/" + OWN, ""));
      }
      Optional<MultiResult.Refused> refused =
          ops.isEmpty() ? Optional.empty() : DdlContext.refusal(session, ops);
      if (!ops.isEmpty() && refused.isEmpty()) {
        return;
      }
      if (attempt >= MAX_ATTEMPTS) {
        throw EngineException.of(
            ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
            "ZooKeeper keeps refusing to add the replica %s: %s; wait until any DROP of"
                + " this replica or its database has finished, and try again",
            own,
            refused.map(one -> one.reason().name()).orElse("it is being dropped"));
      }
    }
  }

  /** A crash in the last DROP must not leave its definitions to a new database at this path. */
  private void finishLastDrop(Coordinator session) {
    if (session.get(of(TRIMMED)).isPresent() && members(session).isEmpty()) {
      session.children(replicas()).forEach(name -> remove(session, name));
      DdlContext.refusal(session, List.of(Op.delete(replicas())));
    }
  }

  /** Prepares a new database, which exists once the returned operations are committed. */
  private List<Op> creation(
      Coordinator session,
      String database,
      long logsToKeep,
      Map<String, StoredDefinition> tables,
      boolean hasRoot) {
    if (hasRoot) {
      clear(session);
    }
    List<String> ancestors = new ArrayList<>();
    for (int end = root.indexOf('/', 1); end > 0; end = root.indexOf('/', end + 1)) {
      ancestors.add(root.substring(0, end));
    }
    if (!ancestors.isEmpty()) {
      DdlContext.createEach(session, ancestors);
    }
    DdlContext.refusal(session, List.of(Op.create(root, MARK)));
    List<Op> ops = new ArrayList<>(List.of(Op.create(of(METADATA), ""), Op.create(of(VIEWS), "")));
    tables.forEach((name, table) -> ops.addAll(change(name, Optional.empty(), Optional.of(table))));
    if (!tables.isEmpty()) {
      withoutReplicas(session, ops); // they need not fit into one request
      ops.clear();
      ops.add(Op.check(of(METADATA), Op.ANY));
    }
    ops.addAll(
        List.of(
            Op.create(of("log"), ""),
            Op.create(replicas(), ""),
            Op.create(of("counter"), ""),
            // Entries are numbered from 1, because a pointer of 0 means a new replica.
            Op.create(of("counter/cnt-"), ""),
            Op.delete(of("counter/cnt-")),
            Op.create(of(MAX_POINTER), "1"),
            Op.create(of(KEEP), Long.toString(logsToKeep)),
            Op.create(of(TRIMMED), "0"),
            Op.create(of(FIRST_NAME), database)));
    return ops;
  }

  /** Deletes what a database without replicas has left. */
  private void clear(Coordinator session) {
    withoutReplicas(session, Subtrees.deletion(session, CHILDREN.stream().map(this::of).toList()));
  }

  /** Sends operations in pieces, which are refused once somebody has created the database. */
  private void withoutReplicas(Coordinator session, List<Op> ops) {
    Op guard = Op.checkAbsent(replicas());
    for (List<Op> piece : Op.split(ops, session.requestLimitBytes() - guard.sizeBytes())) {
      DdlContext.refusal(session, Stream.concat(Stream.of(guard), piece.stream()).toList());
    }
  }

  /**
   * Marks a replica as dropped, so that it starts no more; false if there is none.
   *
   * @param unlessActive whether an active one is refused
   */
  public boolean markDropped(Coordinator session, String name, boolean unlessActive) {
    session.sync();
    List<Op> ops = new ArrayList<>(List.of(Op.set(replica(name), DROPPED)));
    if (unlessActive) {
      ops.add(Op.checkAbsent(replica(name) + "/active"));
    }
    Optional<MultiResult.Refused> refused = DdlContext.refusal(session, ops);
    if (refused.filter(one -> one.index() > 0).isPresent()) {
      throw active(name);
    }
    return refused.isEmpty();
  }

  /**
   * The znodes of all replicas at one moment.
   *
   * @param dropped the names of the replicas that are marked as dropped, and not yet deleted
   * @param unchanged checks that fail once another replica is marked or deleted
   */
  public record Roster(List<String> dropped, List<Op> unchanged) {}

  /** Reads the {@link Roster}. */
  public Roster roster(Coordinator session) {
    session.sync();
    List<String> names = session.children(replicas());
    List<Optional<Znode>> nodes =
        DdlContext.readAll(session, names.stream().map(name -> Read.data(replica(name))).toList());
    List<String> dropped = new ArrayList<>();
    List<Op> checks = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      if (nodes.get(i).isPresent()) {
        checks.add(Op.check(replica(names.get(i)), nodes.get(i).get().version()));
        if (nodes.get(i).get().text().equals(DROPPED)) {
          dropped.add(names.get(i));
        }
      }
    }
    return new Roster(dropped, checks);
  }

  /** Marks a replica as dropped if the roster still holds, and returns whether it has. */
  public boolean markDropped(Coordinator session, String name, Roster roster) {
    List<Op> ops = new ArrayList<>(roster.unchanged());
    ops.add(Op.set(replica(name), DROPPED));
    return DdlContext.refusal(session, ops).isEmpty();
  }

  private EngineException active(String name) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "replica %s of the database at %s is active; run DROP DATABASE on its server, or"
            + " stop that server first",
        name,
        root);
  }

  /**
   * Whether a replica exists, also one that is marked as dropped.
   *
   * @throws EngineException BAD_ARGUMENTS if it is active
   */
  public boolean hasInactive(Coordinator session, String name) {
    session.sync();
    if (session.get(replica(name) + "/active").isPresent()) {
      throw active(name);
    }
    return session.get(replica(name)).isPresent();
  }

  /** Deletes a replica that is marked as dropped, and after the last one the database. */
  public void remove(Coordinator session, String name) {
    Optional<Znode> marked = session.get(replica(name)).filter(node -> node.text().equals(DROPPED));
    if (marked.isPresent()) {
      List<Op> ops = new ArrayList<>(List.of(Op.check(replica(name), marked.get().version())));
      ops.addAll(Subtrees.deletion(session, List.of(replica(name))));
      DdlContext.refusal(session, ops);
    }
    if (DdlContext.refusal(session, List.of(Op.delete(replicas()))).isEmpty()) {
      clear(session);
      DdlContext.refusal(session, List.of(Op.delete(root)));
    }
  }

  /** The definitions of all tables. A statement may be committed between two of the reads. */
  public Map<String, StoredDefinition> definitions(Coordinator session) {
    return definitions(session, names(session));
  }

  List<String> names(Coordinator session) {
    return session.children(of(METADATA)).stream().map(FileNames::unescape).toList();
  }

  Map<String, StoredDefinition> definitions(Coordinator session, Collection<String> names) {
    List<Read> reads = new ArrayList<>();
    for (String name : names) {
      reads.addAll(List.of(Read.data(table(METADATA, name)), Read.data(table(VIEWS, name))));
    }
    Iterator<Optional<Znode>> nodes = DdlContext.readAll(session, reads).iterator();
    Map<String, StoredDefinition> definitions = new TreeMap<>();
    for (String name : names) {
      Optional<Znode> create = nodes.next();
      String former = nodes.next().map(node -> ByteText.of(node.data())).orElse("");
      create.ifPresent(
          node -> definitions.put(name, new StoredDefinition(ByteText.of(node.data()), former)));
    }
    return definitions;
  }

  private String table(String directory, String name) {
    return of(directory) + "/" + FileNames.escape(name);
  }

  /** The operations that turn one definition of a name into another. */
  List<Op> change(
      String name, Optional<StoredDefinition> before, Optional<StoredDefinition> after) {
    List<Op> ops = new ArrayList<>();
    change(
        table(METADATA, name),
        before.map(StoredDefinition::create).orElse(""),
        after.map(StoredDefinition::create).orElse(""),
        ops);
    change(
        table(VIEWS, name),
        before.map(StoredDefinition::formerNames).orElse(""),
        after.map(StoredDefinition::formerNames).orElse(""),
        ops);
    return ops;
  }

  private static void change(String path, String before, String after, List<Op> ops) {
    if (!before.equals(after)) {
      ops.add(
          after.isEmpty()
              ? Op.delete(path)
              : new Op(
                  before.isEmpty() ? Op.Kind.CREATE : Op.Kind.SET,
                  path,
                  ByteText.bytes(after),
                  Op.ANY));
    }
  }
}
