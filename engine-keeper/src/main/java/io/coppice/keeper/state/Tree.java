package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.Status;
import java.util.List;

/**
 * One version of the keeper's state: znodes, sessions and their digest. Only a fresh copy is ever
 * changed, by this package; a tree that has been handed out is immutable and any thread may read
 * it.
 */
public final class Tree {
  /** The version of the digest's definition. 0 stands for no digest. */
  public static final int DIGEST_VERSION = 1;

  /** The most names in a path. */
  public static final int MOST_DEPTH = 500;

  private static final int SESSION_BYTES = 200;
  private static final int INDEXED_PATH_BYTES = 64;

  private final boolean hashed;
  Znode root;
  long zxid;
  private NameMap<Session> sessions = NameMap.empty();
  private NameMap<NameMap.Name> expiring = NameMap.empty();
  private long sessionsDigest;
  private long sizeBytes;
  private int ephemeralCount;

  Tree(boolean hashed) {
    this.hashed = hashed;
  }

  /** What a new ZooKeeper holds: the root and {@code /zookeeper} with its two children. */
  public static Tree initial(boolean hashed) {
    AccessList readOnly =
        new AccessList(List.of(new AccessList.Grant(AccessList.READ, Identity.ANYONE)));
    TreeBuilder builder = new TreeBuilder(hashed, 0);
    builder.add(0, new Znode("", new byte[0], AccessList.OPEN));
    builder.add(1, new Znode("zookeeper", new byte[0], AccessList.OPEN));
    Znode config = new Znode("config", new byte[0], readOnly);
    config.aclVersion = -1;
    builder.add(2, config);
    builder.add(2, new Znode("quota", new byte[0], AccessList.OPEN));
    return builder.build();
  }

  Tree copy() {
    Tree copy = new Tree(hashed);
    copy.root = root;
    copy.zxid = zxid;
    copy.sessions = sessions;
    copy.expiring = expiring;
    copy.sessionsDigest = sessionsDigest;
    copy.sizeBytes = sizeBytes;
    copy.ephemeralCount = ephemeralCount;
    return copy;
  }

  /** The znode at a path; null if there is none or the path is malformed. */
  public Znode find(String path) {
    if (path.equals("/")) {
      return root;
    }
    Znode node = path.startsWith("/") ? root : null;
    for (int from = 1; node != null && from <= path.length(); ) {
      int end = endOfName(path, from);
      node = node.children.get(path.substring(from, end));
      from = end + 1;
    }
    return node;
  }

  /** The znode at a path, or a refusal. */
  public Znode require(String path) {
    Znode node = find(path);
    if (node == null) {
      throw Status.NO_NODE.refusal();
    }
    return node;
  }

  private static int endOfName(String path, int from) {
    int slash = path.indexOf('/', from);
    return slash < 0 ? path.length() : slash;
  }

  public static String parentOf(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  static String childOf(String path, String name) {
    return path.length() == 1 ? "/" + name : path + "/" + name;
  }

  /** The session, or null. */
  public Session session(long id) {
    return sessions.get(Session.nameOf(id));
  }

  public NameMap<Session> sessions() {
    return sessions;
  }

  /** The paths of containers and of znodes with a time to live. */
  public NameMap<NameMap.Name> expiring() {
    return expiring;
  }

  public long zxid() {
    return zxid;
  }

  public int znodeCount() {
    return root.descendantCount + 1;
  }

  public int ephemeralCount() {
    return ephemeralCount;
  }

  /** An estimate of the heap that it takes. */
  public long sizeBytes() {
    return sizeBytes;
  }

  /** {@link #DIGEST_VERSION}, or 0 if no digest is kept. */
  public int digestVersion() {
    return hashed ? DIGEST_VERSION : 0;
  }

  /** The sum of the hashes of all znodes and sessions; 0 only if no digest is kept. */
  public long digest() {
    return hashed ? nonZero(root.subtreeDigest + sessionsDigest) : 0;
  }

  /** The digest computed from the contents alone, without any stored hash. */
  public long recomputeDigest() {
    long[] sum = {sumOf("/", root)};
    sessions.forEach(session -> sum[0] += session.computeHash());
    return nonZero(sum[0]);
  }

  private static long sumOf(String path, Znode node) {
    long[] sum = {node.computeHash(path)};
    node.children.forEach(child -> sum[0] += sumOf(childOf(path, child.name), child));
    return sum[0];
  }

  private static long nonZero(long sum) {
    return sum == 0 ? 1 : sum;
  }

  /** This tree with other data in one znode and nothing else changed: a divergence, for tests. */
  public Tree withData(String path, byte[] data) {
    Tree copy = copy();
    Znode old = require(path);
    Znode node = old.copy();
    node.data = data;
    copy.update(path, old, node);
    return copy;
  }

  void rehash(String path, Znode node) {
    if (hashed) {
      node.rehash(path);
    }
  }

  /** Replaces the znode {@code old} by its changed copy. */
  void update(String path, Znode old, Znode node) {
    sizeBytes += node.sizeBytes() - old.sizeBytes();
    store(path, node);
  }

  void add(String path, Znode parent, Znode node) {
    rehash(path, node);
    Znode changed = parent.copy();
    changed.children = parent.children.with(node);
    changed.sequence++;
    changed.childrenZxid = zxid;
    changed.descendantCount++;
    changed.subtreeDigest += node.subtreeDigest;
    store(parentOf(path), changed);
    index(path, node, 1);
  }

  /** Removes a znode that has no children. */
  void remove(String path, Znode parent, Znode node) {
    Znode changed = parent.copy();
    changed.children = parent.children.without(node.name);
    changed.childrenZxid = zxid;
    changed.descendantCount--;
    changed.subtreeDigest -= node.subtreeDigest;
    store(parentOf(path), changed);
    index(path, node, -1);
  }

  /** Accounts for a znode that comes (1) or goes (-1). */
  void index(String path, Znode node, int sign) {
    sizeBytes +=
        sign * (node.sizeBytes() + (node.owner == 0 ? 0 : INDEXED_PATH_BYTES + path.length()));
    if (node.expires()) {
      expiring = toggle(expiring, path, sign);
    } else if (node.isEphemeral()) {
      Session owner = session(node.owner);
      if (owner == null) {
        throw new MalformedPacketException("the ephemeral znode " + path + " has no session");
      }
      sessions = sessions.with(owner.withEphemerals(toggle(owner.ephemerals(), path, sign)));
      ephemeralCount += sign;
    }
  }

  private static NameMap<NameMap.Name> toggle(NameMap<NameMap.Name> paths, String path, int sign) {
    return sign > 0 ? paths.with(new NameMap.Name(path)) : paths.without(path);
  }

  private void store(String path, Znode node) {
    rehash(path, node);
    root = path.length() == 1 ? node : storeBelow(root, path, 1, node);
  }

  private static Znode storeBelow(Znode parent, String path, int from, Znode node) {
    int end = endOfName(path, from);
    Znode old = parent.children.get(path.substring(from, end));
    Znode child = end == path.length() ? node : storeBelow(old, path, end + 1, node);
    Znode changed = parent.copy();
    changed.children = parent.children.with(child);
    changed.descendantCount += child.descendantCount - old.descendantCount;
    changed.subtreeDigest += child.subtreeDigest - old.subtreeDigest;
    return changed;
  }

  /** Replaces a session. {@code old} is null for a new one, and {@code next} for one that ends. */
  void replace(Session old, Session next) {
    sessions = next == null ? sessions.without(old.name()) : sessions.with(next);
    sizeBytes += (next == null ? 0 : SESSION_BYTES) - (old == null ? 0 : SESSION_BYTES);
    if (hashed) {
      sessionsDigest +=
          (next == null ? 0 : next.computeHash()) - (old == null ? 0 : old.computeHash());
    }
  }
}
