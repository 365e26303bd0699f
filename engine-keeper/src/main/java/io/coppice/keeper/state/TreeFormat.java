package io.coppice.keeper.state;

import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A tree as a sequence of blocks, in the encoding of {@link PacketWriter}. Equal trees give equal
 * blocks. A block holds whole items:
 *
 * <pre>
 * header:  int64 zxid, int8 digest version, int64 digest, int32 sessions, int32 znodes
 * session: int64 id, buffer password, int32 timeout, int64 connection, epoch, next request
 * znode:   int32 depth, string name, buffer data, bool new ACL [ACL],
 *          int64 czxid, mzxid, pzxid, ctime, mtime, owner, int32 version, aversion, sequence
 * </pre>
 *
 * <p>Sessions are sorted by their id in hexadecimal. Znodes are in depth-first order, siblings
 * sorted by name. A znode without a new ACL has that of the znode before it.
 */
public final class TreeFormat {
  private static final int BLOCK_BYTES = 64 << 10;

  private final PacketWriter out = new PacketWriter();
  private final Consumer<PacketWriter> blocks;
  private AccessList lastAcl = AccessList.OPEN;

  private TreeFormat(Consumer<PacketWriter> blocks) {
    this.blocks = blocks;
  }

  /** Hands each block to {@code blocks}, which must not keep it. */
  public static void write(Tree tree, Consumer<PacketWriter> blocks) {
    TreeFormat format = new TreeFormat(blocks);
    format.out.int64(tree.zxid).int8(tree.digestVersion()).int64(tree.digest());
    format.out.int32(tree.sessions().size()).int32(tree.znodeCount());
    tree.sessions().forEach(format::writeSession);
    format.writeSubtree(0, tree.root);
    blocks.accept(format.out);
  }

  private PacketWriter nextItem() {
    if (out.sizeBytes() >= BLOCK_BYTES) {
      blocks.accept(out);
      out.truncate(0);
    }
    return out;
  }

  private void writeSession(Session session) {
    write(nextItem(), session);
  }

  static void write(PacketWriter out, Session session) {
    out.int64(session.id()).buffer(session.password()).int32(session.timeoutMillis());
    out.int64(session.connection()).int64(session.epoch()).int64(session.nextRequest());
  }

  /** A session without its ephemeral znodes. */
  static Session readSession(PacketReader in) {
    long id = in.int64();
    return new Session(
        Session.nameOf(id),
        id,
        in.buffer(),
        in.int32(),
        in.int64(),
        in.int64(),
        in.int64(),
        NameMap.empty());
  }

  static void writeNumbers(PacketWriter out, Znode node) {
    out.int64(node.createdZxid).int64(node.modifiedZxid).int64(node.childrenZxid);
    out.int64(node.createdMillis).int64(node.modifiedMillis).int64(node.owner);
    out.int32(node.version).int32(node.aclVersion).int32(node.sequence);
  }

  static TreeBuilder.Numbers readNumbers(PacketReader in) {
    return new TreeBuilder.Numbers(
        in.int64(),
        in.int64(),
        in.int64(),
        in.int64(),
        in.int64(),
        in.int64(),
        in.int32(),
        in.int32(),
        in.int32());
  }

  private void writeSubtree(int depth, Znode node) {
    boolean newAcl = !node.acl.equals(lastAcl);
    nextItem().int32(depth).string(node.name).buffer(node.data).bool(newAcl);
    if (newAcl) {
      node.acl.write(out);
      lastAcl = node.acl;
    }
    writeNumbers(out, node);
    node.children.forEach(child -> writeSubtree(depth + 1, child));
  }

  /**
   * Reads a tree.
   *
   * @param hashed whether the tree keeps a digest
   * @param verified whether that digest must be the stored one, if the version is the same
   * @throws MalformedPacketException if the blocks are not a tree, or not one with that digest
   */
  public static Tree read(Supplier<PacketReader> blocks, boolean hashed, boolean verified) {
    PacketReader in = blocks.get();
    TreeBuilder builder = new TreeBuilder(hashed, in.int64());
    int digestVersion = in.int8();
    long digest = in.int64();
    int sessionCount = in.int32();
    int znodeCount = in.int32();
    for (int i = 0; i < sessionCount; i++) {
      in = in.hasMore() ? in : blocks.get();
      builder.add(readSession(in));
    }
    AccessList acl = AccessList.OPEN;
    for (int i = 0; i < znodeCount; i++) {
      in = in.hasMore() ? in : blocks.get();
      int depth = in.int32();
      String name = in.string();
      byte[] data = in.nullableBuffer();
      acl = in.bool() ? AccessList.read(in) : acl;
      builder.add(depth, name, data, acl, readNumbers(in));
    }
    Tree tree = builder.build();
    if (verified && tree.digestVersion() == digestVersion && tree.digest() != digest) {
      throw new MalformedPacketException(
          "its tree has the digest %016x, expected %016x".formatted(tree.digest(), digest));
    }
    return tree;
  }
}
