package io.coppice.coordination.zookeeper;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;

/** Translates between our words and those of ZooKeeper's client. Immutable. */
final class Wire {
  /** The names of some millions of children. */
  private static final int ANSWER_LIMIT_BYTES = 256 << 20;

  private static final int HEADERS_BYTES = 1024;
  private static final byte[] NOTHING = {};

  private final ZooKeeperSettings settings;
  private final List<ACL> access = new ArrayList<>();

  Wire(ZooKeeperSettings settings) {
    this.settings = settings;
    access.add(
        new ACL(
            ZooDefs.Perms.ALL,
            settings.identity().isPresent() ? new Id("auth", "") : new Id("world", "anyone")));
  }

  ZKClientConfig clientConfig(TlsStores stores) throws IOException {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty("jute.maxbuffer", Integer.toString(ANSWER_LIMIT_BYTES));
    config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
    config.setProperty(ZKClientConfig.DISABLE_AUTO_WATCH_RESET, "true");
    if (settings.tls().isPresent()) {
      stores.configure(config, settings.tls().get());
    }
    return config;
  }

  /** Leaves room for the root in front of every path, though all operations be of the smallest. */
  int requestLimitBytes() {
    long room = (long) settings.requestLimitBytes() - HEADERS_BYTES;
    return (int) (room * Op.delete("").sizeBytes() / Op.delete(settings.root()).sizeBytes());
  }

  /** The root is put in front here, not by the client, which could then not see {@code /keeper}. */
  String path(String path) {
    if (settings.root().isEmpty()) {
      return path;
    }
    return path.equals("/") ? settings.root() : settings.root() + path;
  }

  /** A multi, and the positions of its checks that are Keeper's check-not-exists. */
  record Request(List<org.apache.zookeeper.Op> ops, Set<Integer> negated) {}

  /**
   * An absent znode takes two operations: check-not-exists and a check of its parent if the servers
   * support that, else a create and a delete.
   */
  Request request(List<Op> ops, boolean checkNotExists) {
    List<org.apache.zookeeper.Op> request = new ArrayList<>();
    Set<Integer> negated = new HashSet<>();
    for (Op op : ops) {
      String path = op.kind().sequential() ? settings.root() + op.path() : path(op.path());
      if (checkNotExists && op.kind() == Op.Kind.CHECK_ABSENT) {
        negated.add(request.size());
        request.add(org.apache.zookeeper.Op.check(path, Op.ANY));
        request.add(
            org.apache.zookeeper.Op.check(
                path.substring(0, Math.max(1, path.lastIndexOf('/'))), Op.ANY));
        continue;
      }
      request.add(
          switch (op.kind()) {
            case CREATE, CHECK_ABSENT -> create(path, op, CreateMode.PERSISTENT);
            case CREATE_SEQUENTIAL -> create(path, op, CreateMode.PERSISTENT_SEQUENTIAL);
            case CREATE_EPHEMERAL -> create(path, op, CreateMode.EPHEMERAL);
            case CREATE_EPHEMERAL_SEQUENTIAL -> create(path, op, CreateMode.EPHEMERAL_SEQUENTIAL);
            case SET -> org.apache.zookeeper.Op.setData(path, op.data(), op.version());
            case DELETE -> org.apache.zookeeper.Op.delete(path, op.version());
            case CHECK -> org.apache.zookeeper.Op.check(path, op.version());
          });
      if (op.kind() == Op.Kind.CHECK_ABSENT) {
        request.add(org.apache.zookeeper.Op.delete(path, Op.ANY));
      }
    }
    return new Request(request, negated);
  }

  private org.apache.zookeeper.Op create(String path, Op op, CreateMode mode) {
    return org.apache.zookeeper.Op.create(path, op.data(), access, mode);
  }

  /** What an answer to {@link #request} means; {@code answers} is null when there was none. */
  MultiResult result(List<Op> ops, int code, List<OpResult> answers) {
    if (answers == null) {
      return new MultiResult.Unknown(describe(code));
    }
    List<String> paths = new ArrayList<>(ops.size());
    Iterator<OpResult> rest = answers.iterator();
    for (Op op : ops) {
      OpResult answer = rest.next();
      if (op.kind() == Op.Kind.CHECK_ABSENT && code(answer) == 0) {
        answer = rest.next();
      }
      if (code(answer) != 0) {
        Optional<Reason> reason = reason(code(answer));
        return reason.isPresent()
            ? new MultiResult.Refused(paths.size(), reason.get())
            : new MultiResult.Unknown(describe(code(answer)));
      }
      paths.add(
          answer instanceof OpResult.CreateResult made
              ? made.getPath().substring(settings.root().length())
              : op.path());
    }
    return new MultiResult.Committed(paths);
  }

  static int code(OpResult answer) {
    return answer instanceof OpResult.ErrorResult error ? error.getErr() : 0;
  }

  static Optional<Reason> reason(int code) {
    return known(code)
        .map(
            known ->
                switch (known) {
                  case NONODE -> Reason.NO_NODE;
                  case NODEEXISTS -> Reason.NODE_EXISTS;
                  case BADVERSION -> Reason.BAD_VERSION;
                  case NOTEMPTY -> Reason.NOT_EMPTY;
                  case NOCHILDRENFOREPHEMERALS -> Reason.NO_CHILDREN_FOR_EPHEMERALS;
                  case NOAUTH, INVALIDACL -> Reason.NO_AUTH;
                  case BADARGUMENTS, QUOTAEXCEEDED -> Reason.BAD_ARGUMENTS;
                  default -> null;
                });
  }

  static String describe(int code) {
    return known(code).map(Code::name).orElse("error " + code);
  }

  private static Optional<Code> known(int code) {
    return Arrays.stream(Code.values()).filter(each -> each.intValue() == code).findFirst();
  }

  /** A node from the client's pieces, each null where it has none. */
  static Optional<Znode> node(byte[] data, List<String> children, Stat stat) {
    if (stat == null) {
      return Optional.empty();
    }
    return Optional.of(
        new Znode(
            data == null ? NOTHING : data,
            children == null ? List.of() : children.stream().sorted().toList(),
            stat.getVersion(),
            stat.getCversion(),
            stat.getNumChildren(),
            stat.getCzxid(),
            stat.getMzxid(),
            stat.getPzxid(),
            stat.getCtime(),
            stat.getMtime(),
            stat.getEphemeralOwner()));
  }
}
