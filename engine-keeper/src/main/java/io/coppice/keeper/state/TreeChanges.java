package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What makes one tree of another: the znodes to store and to remove, and all sessions. Its blocks
 * hold whole items, in the encoding of {@link TreeFormat}:
 *
 * <pre>
 * header:  int64 zxid, int8 digest version, int64 digest, int32 znodes, int32 sessions, sessions
 * count:   int32 changes
 * change:  string path, bool exists [buffer data, ACL, numbers]
 * </pre>
 *
 * <p>Confined to one thread.
 */
public final class TreeChanges {
  private static final int BLOCK_BYTES = 64 << 10;

  /** What a znode holds besides its name and its children. */
  private record Contents(byte[] data, AccessList acl, TreeBuilder.Numbers numbers) {
    static Contents of(Znode node) {
      return new Contents(node.data, node.acl, numbersOf(node));
    }
  }

  private final long zxid;
  private final int digestVersion;
  private final long digest;
  private final int znodeCount;
  private final List<Session> sessions = new ArrayList<>();

  /** By the parent's path and the name; empty for a znode that goes, with all below it. */
  private final Map<String, SortedMap<String, Optional<Contents>>> changes = new HashMap<>();

  /** Reads the header; there are no changes yet. */
  TreeChanges(PacketReader in) {
    zxid = in.int64();
    digestVersion = in.int8();
    digest = in.int64();
    znodeCount = in.int32();
    for (int left = in.count(); left > 0; left--) {
      sessions.add(TreeFormat.readSession(in));
    }
  }

  static PacketWriter header(Tree tree) {
    PacketWriter out = new PacketWriter().int64(tree.zxid).int8(tree.digestVersion());
    out.int64(tree.digest()).int32(tree.znodeCount()).int32(tree.sessions().size());
    tree.sessions().forEach(session -> TreeFormat.write(out, session));
    return out;
  }

  int znodeCount() {
    return znodeCount;
  }

  int digestVersion() {
    return digestVersion;
  }

  private static TreeBuilder.Numbers numbersOf(Znode node) {
    return new TreeBuilder.Numbers(
        node.createdZxid,
        node.modifiedZxid,
        node.childrenZxid,
        node.createdMillis,
        node.modifiedMillis,
        node.owner,
        node.version,
        node.aclVersion,
        node.sequence);
  }

  /**
   * The paths at which a later version of a tree differs. It skips the subtrees that they share.
   *
   * @return empty if there are more than {@code most}
   */
  public static Optional<List<String>> pathsBetween(Tree base, Tree next, long most) {
    List<String> paths = new ArrayList<>();
    compare("/", base.root, next.root, paths, most);
    return Optional.of(paths).filter(all -> all.size() <= most);
  }

  /** {@code old} is null for a new znode. */
  private static void compare(String path, Znode old, Znode node, List<String> paths, long most) {
    if (old == null
        || !Arrays.equals(old.data, node.data)
        || !old.acl.equals(node.acl)
        || !numbersOf(old).equals(numbersOf(node))) {
      paths.add(path);
    }
    if (old != null && old.children == node.children) {
      return;
    }
    Deque<Znode> before = new ArrayDeque<>();
    if (old != null) {
      old.children.forEach(before::add);
    }
    node.children.forEach(
        child -> {
          while (!before.isEmpty() && before.element().name.compareTo(child.name) < 0) {
            paths.add(Tree.childOf(path, before.remove().name));
          }
          Znode was =
              !before.isEmpty() && before.element().name.equals(child.name)
                  ? before.remove()
                  : null;
          if (was != child && paths.size() <= most) {
            compare(Tree.childOf(path, child.name), was, child, paths, most);
          }
        });
    before.forEach(gone -> paths.add(Tree.childOf(path, gone.name)));
  }

  /** Writes what a tree has at some paths. {@code blocks} must not keep a block. */
  public static void write(Tree tree, List<String> paths, Consumer<PacketWriter> blocks) {
    PacketWriter out = header(tree).int32(paths.size());
    for (String path : paths) {
      if (out.sizeBytes() >= BLOCK_BYTES) {
        blocks.accept(out);
        out.truncate(0);
      }
      writeChange(out, path, tree.find(path));
    }
    blocks.accept(out);
  }

  /** {@code node} is null for one that is gone. */
  static void writeChange(PacketWriter out, String path, Znode node) {
    out.string(path).bool(node != null);
    if (node != null) {
      node.acl.write(out.buffer(node.data));
      TreeFormat.writeNumbers(out, node);
    }
  }

  /** Reads what {@link #write} has written. */
  public static TreeChanges read(Supplier<PacketReader> blocks) {
    PacketReader in = blocks.get();
    TreeChanges changes = new TreeChanges(in);
    for (int left = in.int32(); left > 0; left--) {
      in = in.hasMore() ? in : blocks.get();
      changes.readChange(in);
    }
    return changes;
  }

  void readChange(PacketReader in) {
    String path = in.string();
    put(
        path,
        in.bool()
            ? Optional.of(
                new Contents(in.nullableBuffer(), AccessList.read(in), TreeFormat.readNumbers(in)))
            : Optional.empty());
  }

  void remove(String path) {
    put(path, Optional.empty());
  }

  /** The root is the child "" of the parent "". */
  private void put(String path, Optional<Contents> contents) {
    if (!path.startsWith("/")) {
      throw new MalformedPacketException("the path " + path + " is not absolute");
    }
    changes
        .computeIfAbsent(path.length() == 1 ? "" : Tree.parentOf(path), any -> new TreeMap<>())
        .put(path.substring(path.lastIndexOf('/') + 1), contents);
  }

  /**
   * Builds the changed tree. Every hash is computed anew, so damage in {@code base} shows.
   *
   * @param hashed whether the tree keeps a digest
   * @param verified whether that digest must be the stored one, if the version is the same
   * @throws MalformedPacketException if the result is not the tree that the header describes
   */
  public Tree applyTo(Tree base, boolean hashed, boolean verified) {
    TreeBuilder builder = new TreeBuilder(hashed, zxid);
    sessions.forEach(builder::add);
    addChildren(builder, 0, "", NameMap.ofSorted(List.of(base.root)));
    Tree tree = builder.build();
    if (tree.znodeCount() != znodeCount
        || (verified && tree.digestVersion() == digestVersion && tree.digest() != digest)) {
      throw new MalformedPacketException(
          "its changes give %s znodes with the digest %016x, expected %s with %016x"
              .formatted(tree.znodeCount(), tree.digest(), znodeCount, digest));
    }
    return tree;
  }

  private void addChildren(TreeBuilder builder, int depth, String parent, NameMap<Znode> old) {
    SortedMap<String, Optional<Contents>> changed =
        changes.getOrDefault(parent, Collections.emptySortedMap());
    if (old.size() == 0 && changed.isEmpty()) {
      return;
    }
    Deque<String> names = new ArrayDeque<>(changed.keySet());
    old.forEach(
        child -> {
          while (!names.isEmpty() && names.element().compareTo(child.name) < 0) {
            String name = names.remove();
            add(builder, depth, parent, name, changed.get(name), NameMap.empty());
          }
          boolean replaced = child.name.equals(names.peek());
          add(
              builder,
              depth,
              parent,
              child.name,
              replaced ? changed.get(names.remove()) : Optional.of(Contents.of(child)),
              child.children);
        });
    names.forEach(name -> add(builder, depth, parent, name, changed.get(name), NameMap.empty()));
  }

  private void add(
      TreeBuilder builder,
      int depth,
      String parent,
      String name,
      Optional<Contents> contents,
      NameMap<Znode> old) {
    if (contents.isPresent()) {
      builder.add(
          depth, name, contents.get().data(), contents.get().acl(), contents.get().numbers());
      addChildren(builder, depth + 1, depth == 0 ? "/" : Tree.childOf(parent, name), old);
    }
  }
}
