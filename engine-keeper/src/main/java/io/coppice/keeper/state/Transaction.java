package io.coppice.keeper.state;

import io.coppice.coordination.Requests;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.RefusedException;
import io.coppice.keeper.wire.Status;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Applies one command to a tree, with ZooKeeper's rules and its order of checks. The result depends
 * only on the arguments of {@link #apply}.
 */
public final class Transaction {
  private static final Set<String> UNDELETABLE =
      Set.of("/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota");

  // ZooKeeper's create modes.
  private static final int EPHEMERAL = 1;
  private static final int SEQUENTIAL = 2;
  private static final int EPHEMERAL_SEQUENTIAL = 3;
  private static final int CONTAINER = 4;
  private static final int WITH_TTL = 5;
  private static final int SEQUENTIAL_WITH_TTL = 6;

  private final long nowMillis;
  private final boolean full;
  private final PacketWriter out = new PacketWriter();
  private final List<Outcome.Event> events = new ArrayList<>();
  private Tree tree;

  private Transaction(Tree before, long zxid, long nowMillis, boolean full) {
    this.nowMillis = nowMillis;
    this.full = full;
    tree = before.copy();
    tree.zxid = zxid;
  }

  /**
   * Computes the next version of a tree.
   *
   * @param full whether operations that make the tree larger are refused
   */
  public static Outcome apply(
      Tree before, Command command, long zxid, long nowMillis, boolean full) {
    Transaction transaction = new Transaction(before, zxid, nowMillis, full);
    Status status = command.isRedundant(before) ? Status.SESSION_MOVED : transaction.run(command);
    return new Outcome(
        transaction.tree, command, status, transaction.out.toByteArray(), transaction.events);
  }

  private Status run(Command command) {
    if (command instanceof Command.Request request) {
      return request(request);
    } else if (command instanceof Command.Connect connect) {
      return connect(connect);
    } else if (command instanceof Command.Expire expire) {
      close(expire.session());
    } else if (command instanceof Command.Reap reap
        && tree.require(reap.path()).isExpired(nowMillis)) {
      remove(reap.path());
    }
    return Status.OK;
  }

  private Status connect(Command.Connect connect) {
    long id = connect.session();
    Session old = tree.session(id);
    if (connect.resume()
        && (old == null || !MessageDigest.isEqual(old.password(), connect.password()))) {
      return Status.SESSION_EXPIRED;
    }
    tree.replace(
        old,
        new Session(
            Session.nameOf(id),
            id,
            connect.password(),
            connect.timeoutMillis(),
            connect.connection(),
            tree.zxid,
            0,
            old == null ? NameMap.empty() : old.ephemerals()));
    return Status.OK;
  }

  private void close(long session) {
    tree.session(session).ephemerals().forEach(path -> remove(path.name()));
    tree.replace(tree.session(session), null);
  }

  private Status request(Command.Request request) {
    Session session = tree.session(request.session());
    tree.replace(session, session.afterRequest());
    PacketReader in = new PacketReader(request.body());
    try {
      switch (request.opCode()) {
        case OpCode.CLOSE_SESSION -> close(request.session());
        case OpCode.SYNC -> out.string(in.string());
        case OpCode.MULTI -> multi(request, Operation.readMulti(in));
        default -> perform(request, Operation.read(request.opCode(), in));
      }
      return Status.OK;
    } catch (RefusedException e) {
      return e.status();
    } catch (MalformedPacketException e) {
      return Status.MARSHALLING_ERROR;
    }
  }

  private void multi(Command.Request request, List<Operation> operations) {
    Tree before = tree.copy();
    int done = 0;
    try {
      for (Operation operation : operations) {
        out.int32(operation.resultCode()).bool(false).int32(0);
        perform(request, operation);
        done++;
      }
    } catch (RefusedException e) {
      tree = before;
      events.clear();
      out.truncate(0);
      e.status().writeFailedMulti(out, operations.size(), done);
    }
    out.int32(OpCode.ERROR).bool(true).int32(-1);
  }

  /** An operation that is refused has changed nothing. */
  private void perform(Command.Request request, Operation operation) {
    List<Identity> client = request.identities();
    switch (operation.opCode()) {
      case OpCode.DELETE -> delete(operation, client);
      case OpCode.SET_DATA -> setData(operation, client);
      case OpCode.SET_ACL -> setAcl(operation, client);
      case OpCode.CHECK ->
          requireVersion(operation, permitted(operation, AccessList.READ, client).version);
      case OpCode.CHECK_NOT_EXISTS -> checkNotExists(operation, client);
      default -> create(operation, request.session(), client);
    }
  }

  private static void require(boolean holds, Status otherwise) {
    if (!holds) {
      throw otherwise.refusal();
    }
  }

  private static void requireVersion(Operation operation, int version) {
    require(operation.version() == -1 || operation.version() == version, Status.BAD_VERSION);
  }

  private Znode permitted(Operation operation, int permission, List<Identity> client) {
    require(Requests.isPath(operation.path()), Status.BAD_ARGUMENTS);
    Znode node = tree.require(operation.path());
    node.acl.require(permission, client);
    return node;
  }

  private void create(Operation operation, long session, List<Identity> client) {
    int mode = operation.flags();
    long owner = owner(operation, session);
    String path = operation.path();
    require(path.startsWith("/") && path.indexOf(0) < 0, Status.BAD_ARGUMENTS);
    AccessList acl = operation.acl().resolve(client);
    Znode parent = tree.require(Tree.parentOf(path));
    parent.acl.require(AccessList.CREATE, client);
    if (mode == SEQUENTIAL || mode == EPHEMERAL_SEQUENTIAL || mode == SEQUENTIAL_WITH_TTL) {
      path += sequenceText(parent.sequence);
    }
    require(Requests.isPath(path) && depth(path) <= Tree.MOST_DEPTH, Status.BAD_ARGUMENTS);
    String name = path.substring(path.lastIndexOf('/') + 1);
    if (name.isEmpty() || parent.children.get(name) != null) {
      require(operation.opCode() == OpCode.CREATE_IF_NOT_EXISTS, Status.NODE_EXISTS);
      out.string(path);
      return;
    }
    require(!parent.isEphemeral(), Status.NO_CHILDREN_FOR_EPHEMERALS);
    require(!full, Status.QUOTA_EXCEEDED);
    Znode node = new Znode(name, operation.data(), acl.equals(parent.acl) ? parent.acl : acl);
    node.createdZxid = tree.zxid;
    node.modifiedZxid = tree.zxid;
    node.childrenZxid = tree.zxid;
    node.createdMillis = nowMillis;
    node.modifiedMillis = nowMillis;
    node.owner = owner;
    tree.add(path, parent, node);
    events.add(new Outcome.Event(Outcome.Type.CREATED, path, acl));
    events.add(new Outcome.Event(Outcome.Type.CHILDREN_CHANGED, Tree.parentOf(path), parent.acl));
    out.string(path);
    if (operation.resultCode() == OpCode.CREATE_WITH_STAT) {
      node.writeStat(out);
    }
  }

  private static long owner(Operation operation, long session) {
    long ttl = operation.ttlMillis();
    boolean withTtl = operation.flags() == WITH_TTL || operation.flags() == SEQUENTIAL_WITH_TTL;
    require(withTtl ? ttl > 0 && ttl <= Znode.LONGEST_TTL_MILLIS : ttl < 0, Status.BAD_ARGUMENTS);
    return switch (operation.flags()) {
      case 0, SEQUENTIAL -> 0;
      case EPHEMERAL, EPHEMERAL_SEQUENTIAL -> session;
      case CONTAINER -> Znode.CONTAINER;
      case WITH_TTL, SEQUENTIAL_WITH_TTL -> Znode.TTL | ttl;
      default -> throw Status.BAD_ARGUMENTS.refusal();
    };
  }

  /** As {@code %010d}. The counter wraps around like ZooKeeper's. */
  private static String sequenceText(int sequence) {
    String digits = Long.toString(Math.abs((long) sequence));
    String sign = sequence < 0 ? "-" : "";
    return sign + "0".repeat(Math.max(0, 10 - sign.length() - digits.length())) + digits;
  }

  private static long depth(String path) {
    return path.length() <= Tree.MOST_DEPTH ? 0 : path.chars().filter(c -> c == '/').count();
  }

  private void delete(Operation operation, List<Identity> client) {
    String path = operation.path();
    require(
        path.startsWith("/") && path.indexOf(0) < 0 && !UNDELETABLE.contains(path),
        Status.BAD_ARGUMENTS);
    tree.require(Tree.parentOf(path)).acl.require(AccessList.DELETE, client);
    Znode node = tree.require(path);
    requireVersion(operation, node.version);
    require(node.children.size() == 0, Status.NOT_EMPTY);
    remove(path);
  }

  private void remove(String path) {
    String parentPath = Tree.parentOf(path);
    Znode parent = tree.require(parentPath);
    Znode node = tree.require(path);
    tree.remove(path, parent, node);
    events.add(new Outcome.Event(Outcome.Type.DELETED, path, node.acl));
    events.add(new Outcome.Event(Outcome.Type.CHILDREN_CHANGED, parentPath, parent.acl));
  }

  private void setData(Operation operation, List<Identity> client) {
    Znode old = permitted(operation, AccessList.WRITE, client);
    requireVersion(operation, old.version);
    Znode node = old.copy();
    node.data = operation.data();
    node.version++;
    node.modifiedZxid = tree.zxid;
    node.modifiedMillis = nowMillis;
    update(operation.path(), old, node);
    events.add(new Outcome.Event(Outcome.Type.DATA_CHANGED, operation.path(), node.acl));
  }

  private void setAcl(Operation operation, List<Identity> client) {
    require(Requests.isPath(operation.path()), Status.BAD_ARGUMENTS);
    AccessList acl = operation.acl().resolve(client);
    Znode old = permitted(operation, AccessList.ADMIN, client);
    requireVersion(operation, old.aclVersion);
    Znode node = old.copy();
    node.acl = acl;
    node.aclVersion++;
    update(operation.path(), old, node);
  }

  private void update(String path, Znode old, Znode node) {
    require(!full || node.sizeBytes() <= old.sizeBytes(), Status.QUOTA_EXCEEDED);
    tree.update(path, old, node);
    node.writeStat(out);
  }

  private void checkNotExists(Operation operation, List<Identity> client) {
    require(Requests.isPath(operation.path()), Status.BAD_ARGUMENTS);
    Znode node = tree.find(operation.path());
    if (node != null) {
      node.acl.require(AccessList.READ, client);
      require(operation.version() != -1 && operation.version() != node.version, Status.NODE_EXISTS);
    }
  }
}
