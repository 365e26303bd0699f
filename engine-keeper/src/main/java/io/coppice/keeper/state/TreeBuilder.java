package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Builds a tree from its znodes in depth-first order, siblings sorted by name. Used once. */
public final class TreeBuilder {
  private record Open(String path, Znode node, List<Znode> children) {}

  /** The stored numbers of a znode, as ZooKeeper's {@code StatPersisted} has them. */
  public record Numbers(
      long createdZxid,
      long modifiedZxid,
      long childrenZxid,
      long createdMillis,
      long modifiedMillis,
      long owner,
      int version,
      int aclVersion,
      int sequence) {}

  private final Tree tree;
  private final Deque<Open> open = new ArrayDeque<>();

  public TreeBuilder(boolean hashed, long zxid) {
    tree = new Tree(hashed);
    tree.zxid = zxid;
  }

  /** Sessions come before their ephemeral znodes. */
  void add(Session session) {
    tree.replace(null, session);
  }

  /** Adds a znode. The root has the depth 0 and an empty name. */
  public void add(int depth, String name, byte[] data, AccessList acl, Numbers numbers) {
    Znode node = new Znode(name, data, acl);
    node.createdZxid = numbers.createdZxid();
    node.modifiedZxid = numbers.modifiedZxid();
    node.childrenZxid = numbers.childrenZxid();
    node.createdMillis = numbers.createdMillis();
    node.modifiedMillis = numbers.modifiedMillis();
    node.owner = numbers.owner();
    node.version = numbers.version();
    node.aclVersion = numbers.aclVersion();
    node.sequence = numbers.sequence();
    add(depth, node);
  }

  void add(int depth, Znode node) {
    if (depth < (open.isEmpty() ? 0 : 1) || depth > Math.min(open.size(), Tree.MOST_DEPTH)) {
      throw new MalformedPacketException("the znode " + node.name + " has the depth " + depth);
    }
    closeDownTo(depth);
    Open parent = open.peek();
    if (parent != null) {
      List<Znode> siblings = parent.children();
      if (!siblings.isEmpty() && siblings.get(siblings.size() - 1).name.compareTo(node.name) >= 0) {
        throw new MalformedPacketException("the children of " + parent.path() + " are not sorted");
      }
      siblings.add(node);
    }
    open.push(
        new Open(
            parent == null ? "/" : Tree.childOf(parent.path(), node.name),
            node,
            new ArrayList<>()));
  }

  private void closeDownTo(int depth) {
    while (open.size() > depth) {
      Open last = open.pop();
      Znode node = last.node();
      if (!last.children().isEmpty()) {
        node.children = NameMap.ofSorted(last.children());
      }
      for (Znode child : last.children()) {
        node.descendantCount += child.descendantCount + 1;
        node.subtreeDigest += child.subtreeDigest;
      }
      tree.rehash(last.path(), node);
      tree.index(last.path(), node, 1);
      tree.root = node;
    }
  }

  public Tree build() {
    if (open.isEmpty()) {
      throw new MalformedPacketException("the tree has no root");
    }
    closeDownTo(0);
    return tree;
  }
}
