package io.coppice.coordination.tree;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Requests;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * ZooKeeper's tree as a function of the transactions applied to it: data, versions, sequence
 * numbers, ephemeral nodes, and which watches a change fires. It has no access lists. Not
 * thread-safe.
 *
 * <p>A sequence number is how many children the parent has ever got, those too that {@link
 * Op#checkAbsent} makes and takes away; deletions do not count.
 */
public final class ZnodeTree {
  private static final byte[] NOTHING = {};

  private final Map<String, Node> nodes = new HashMap<>();
  private long zxid;

  /** What a watch can be left on: the data of a node, or the names below it. */
  public record Watched(String path, boolean ofChildren) {}

  private static final class Node {
    final long createdZxid;
    final long createdMillis;
    final long owner;
    final TreeSet<String> children = new TreeSet<>();
    Content content;
    int childrenEver;
    long childrenZxid;

    Node(long createdZxid, long createdMillis, long owner, Content content) {
      this.createdZxid = createdZxid;
      this.createdMillis = createdMillis;
      this.owner = owner;
      this.content = content;
      this.childrenZxid = createdZxid;
    }
  }

  private record Content(byte[] data, int version, long zxid, long millis) {}

  /** A tree of the root alone. */
  public ZnodeTree() {
    nodes.put("/", new Node(0, 0, 0, new Content(NOTHING, 0, 0, 0)));
  }

  /** An equal tree that goes its own way. */
  public ZnodeTree copy() {
    ZnodeTree copy = new ZnodeTree();
    copy.zxid = zxid;
    nodes.forEach(
        (path, node) -> {
          Node twin = new Node(node.createdZxid, node.createdMillis, node.owner, node.content);
          twin.children.addAll(node.children);
          twin.childrenEver = node.childrenEver;
          twin.childrenZxid = node.childrenZxid;
          copy.nodes.put(path, twin);
        });
    return copy;
  }

  /** Answers a read. Its watch is the caller's matter. */
  public Optional<Znode> read(Read read) {
    Node node = nodes.get(read.path());
    if (node == null) {
      return Optional.empty();
    }
    return Optional.of(
        new Znode(
            read.ofChildren() ? NOTHING : node.content.data(),
            read.ofChildren() ? List.copyOf(node.children) : List.of(),
            node.content.version(),
            2 * node.childrenEver - node.children.size(),
            node.children.size(),
            node.createdZxid,
            node.content.zxid(),
            node.childrenZxid,
            node.createdMillis,
            node.content.millis(),
            node.owner));
  }

  /** The paths of all nodes, sorted. */
  public List<String> paths() {
    return nodes.keySet().stream().sorted().toList();
  }

  /** The transaction that ends a session: it deletes its ephemeral nodes. */
  public List<Op> endOf(long session) {
    return nodes.entrySet().stream()
        .filter(node -> node.getValue().owner == session)
        .map(Map.Entry::getKey)
        .sorted()
        .map(Op::delete)
        .toList();
  }

  /**
   * Carries a transaction out, whole or not at all.
   *
   * @param session not 0
   * @param changed told, when it is committed, of everything whose watches fire
   */
  public MultiResult apply(List<Op> ops, long session, long nowMillis, Consumer<Watched> changed) {
    return Requests.malformed(ops)
        .orElseGet(() -> new Transaction(session, nowMillis).run(ops, changed));
  }

  private final class Transaction {
    private final long session;
    private final long nowMillis;
    private final long id = zxid + 1;
    private final Deque<Runnable> undo = new ArrayDeque<>();
    private final List<Watched> changes = new ArrayList<>();

    Transaction(long session, long nowMillis) {
      this.session = session;
      this.nowMillis = nowMillis;
    }

    MultiResult run(List<Op> ops, Consumer<Watched> changed) {
      List<String> paths = new ArrayList<>();
      for (Op op : ops) {
        Node parent = nodes.get(parentOf(op.path()));
        String path =
            op.kind().sequential() && parent != null
                ? op.path() + SequentialName.text(parent.childrenEver)
                : op.path();
        Optional<Reason> refusal =
            switch (op.kind()) {
              case CREATE, CREATE_SEQUENTIAL -> create(parent, path, op.data(), 0);
              case CREATE_EPHEMERAL, CREATE_EPHEMERAL_SEQUENTIAL ->
                  create(parent, path, op.data(), session);
              case SET -> check(op).or(() -> set(path, op.data()));
              case DELETE -> check(op).or(() -> delete(parent, path));
              case CHECK -> check(op);
              case CHECK_ABSENT -> create(parent, path, NOTHING, 0).or(() -> delete(parent, path));
            };
        if (refusal.isPresent()) {
          undo.forEach(Runnable::run);
          return new MultiResult.Refused(paths.size(), refusal.get());
        }
        paths.add(path);
      }
      zxid = id;
      changes.forEach(changed);
      return new MultiResult.Committed(paths);
    }

    private Optional<Reason> check(Op op) {
      Node node = nodes.get(op.path());
      if (node == null) {
        return Optional.of(Reason.NO_NODE);
      }
      return op.version() == Op.ANY || op.version() == node.content.version()
          ? Optional.empty()
          : Optional.of(Reason.BAD_VERSION);
    }

    private Optional<Reason> create(Node parent, String path, byte[] data, long owner) {
      if (parent == null) {
        return Optional.of(Reason.NO_NODE);
      }
      if (nodes.containsKey(path)) {
        return Optional.of(Reason.NODE_EXISTS);
      }
      if (parent.owner != 0) {
        return Optional.of(Reason.NO_CHILDREN_FOR_EPHEMERALS);
      }
      nodes.put(path, new Node(id, nowMillis, owner, new Content(data, 0, id, nowMillis)));
      parent.children.add(nameOf(path));
      parent.childrenEver++;
      undo.push(
          () -> {
            nodes.remove(path);
            parent.children.remove(nameOf(path));
            parent.childrenEver--;
          });
      childChanged(parent, path);
      return Optional.empty();
    }

    private Optional<Reason> set(String path, byte[] data) {
      Node node = nodes.get(path);
      Content before = node.content;
      node.content = new Content(data, before.version() + 1, id, nowMillis);
      undo.push(() -> node.content = before);
      changes.add(new Watched(path, false));
      return Optional.empty();
    }

    private Optional<Reason> delete(Node parent, String path) {
      Node node = nodes.get(path);
      if (node == parent) { // the root
        return Optional.of(Reason.BAD_ARGUMENTS);
      }
      if (!node.children.isEmpty()) {
        return Optional.of(Reason.NOT_EMPTY);
      }
      nodes.remove(path);
      parent.children.remove(nameOf(path));
      undo.push(
          () -> {
            nodes.put(path, node);
            parent.children.add(nameOf(path));
          });
      changes.add(new Watched(path, false));
      changes.add(new Watched(path, true));
      childChanged(parent, path);
      return Optional.empty();
    }

    private void childChanged(Node parent, String child) {
      long before = parent.childrenZxid;
      parent.childrenZxid = id;
      undo.push(() -> parent.childrenZxid = before);
      changes.add(new Watched(parentOf(child), true));
    }
  }

  private static String parentOf(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  private static String nameOf(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
