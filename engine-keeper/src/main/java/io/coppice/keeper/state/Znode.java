package io.coppice.keeper.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.hash.SipHash;
import io.coppice.keeper.wire.PacketWriter;

/**
 * One version of a znode with everything below it. Only a fresh copy is ever assigned to; a node
 * that a {@link Tree} holds does not change.
 */
public final class Znode implements NameMap.Named {
  /** {@link #owner} of a container. This and {@link #TTL} are ZooKeeper's encoding. */
  static final long CONTAINER = Long.MIN_VALUE;

  /** {@link #owner} of a node with a time to live, plus that time in milliseconds. */
  static final long TTL = 0xffL << 56;

  static final long LONGEST_TTL_MILLIS = (1L << 40) - 1;

  /** The heap of a node without the bytes of its name and data. */
  private static final int OVERHEAD_BYTES = 180;

  private static final NameMap<Znode> NO_CHILDREN = NameMap.empty();

  final String name;
  byte[] data;
  AccessList acl;
  NameMap<Znode> children = NO_CHILDREN;
  long createdZxid;
  long modifiedZxid;
  long childrenZxid;
  long createdMillis;
  long modifiedMillis;
  long owner;
  int version;
  int aclVersion;

  /** How many children were ever created: the next sequence number. */
  int sequence;

  int descendantCount;

  /** The hash of this node alone; 0 in a tree without a digest. */
  long hash;

  /** The sum of the hashes of this node and its descendants. */
  long subtreeDigest;

  /** A node without children, whose numbers are all 0. */
  Znode(String name, byte[] data, AccessList acl) {
    this.name = name;
    this.data = data;
    this.acl = acl;
  }

  Znode copy() {
    Znode copy = new Znode(name, data, acl);
    copy.children = children;
    copy.createdZxid = createdZxid;
    copy.modifiedZxid = modifiedZxid;
    copy.childrenZxid = childrenZxid;
    copy.createdMillis = createdMillis;
    copy.modifiedMillis = modifiedMillis;
    copy.owner = owner;
    copy.version = version;
    copy.aclVersion = aclVersion;
    copy.sequence = sequence;
    copy.descendantCount = descendantCount;
    copy.hash = hash;
    copy.subtreeDigest = subtreeDigest;
    return copy;
  }

  /** SipHash-64 of the path and every field, never 0. A change here needs a new digest version. */
  long computeHash(String path) {
    SipHash sip = new SipHash();
    add(sip, path.getBytes(UTF_8));
    add(sip, data);
    sip.updateU64(createdZxid).updateU64(modifiedZxid).updateU64(childrenZxid);
    sip.updateU64(createdMillis).updateU64(modifiedMillis).updateU64(owner);
    sip.updateU64(pair(version, aclVersion)).updateU64(pair(sequence, children.size()));
    if (!acl.equals(AccessList.OPEN)) {
      for (AccessList.Grant grant : acl.grants()) {
        sip.updateU64(grant.permissions());
        add(sip, grant.identity().scheme().getBytes(UTF_8));
        add(sip, grant.identity().id().getBytes(UTF_8));
      }
    }
    long sum = sip.hash64();
    return sum == 0 ? 1 : sum;
  }

  private static long pair(int high, int low) {
    return (long) high << 32 | Integer.toUnsignedLong(low);
  }

  private static void add(SipHash sip, byte[] bytes) {
    sip.updateU64(bytes == null ? -1 : bytes.length);
    if (bytes != null) {
      sip.update(bytes);
    }
  }

  /** Brings {@link #hash} and {@link #subtreeDigest} up to date with this node's own fields. */
  void rehash(String path) {
    long next = computeHash(path);
    subtreeDigest += next - hash;
    hash = next;
  }

  long sizeBytes() {
    return (long) OVERHEAD_BYTES + name.length() + dataLength() + acl.sizeBytes();
  }

  int dataLength() {
    return data == null ? 0 : data.length;
  }

  /** Whether the leader deletes it some time: a container or a node with a time to live. */
  boolean expires() {
    return owner == CONTAINER || (owner & TTL) == TTL;
  }

  /** Whether its time to be deleted has come. */
  public boolean isExpired(long nowMillis) {
    return expires()
        && children.size() == 0
        && (owner == CONTAINER
            ? sequence != 0
            : nowMillis - modifiedMillis > (owner & LONGEST_TTL_MILLIS));
  }

  public boolean isEphemeral() {
    return owner != 0 && !expires();
  }

  @Override
  public String name() {
    return name;
  }

  /** Null if the client gave null. The caller must not change it. */
  public byte[] data() {
    return data;
  }

  public AccessList acl() {
    return acl;
  }

  public NameMap<Znode> children() {
    return children;
  }

  public int descendantCount() {
    return descendantCount;
  }

  public long modifiedZxid() {
    return modifiedZxid;
  }

  public long childrenZxid() {
    return childrenZxid;
  }

  /** Writes ZooKeeper's {@code Stat}. */
  public void writeStat(PacketWriter out) {
    out.int64(createdZxid).int64(modifiedZxid).int64(createdMillis).int64(modifiedMillis);
    out.int32(version).int32(2 * sequence - children.size()).int32(aclVersion);
    out.int64(isEphemeral() ? owner : 0).int32(dataLength()).int32(children.size());
    out.int64(childrenZxid);
  }
}
