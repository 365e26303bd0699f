package io.coppice.keeper.session;

import io.coppice.keeper.state.AccessList;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.state.NameMap;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.Znode;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.RefusedException;
import io.coppice.keeper.wire.Status;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** A request that one member answers alone, from its committed tree and its watches. Used once. */
final class LocalRequest {
  /**
   * ClickHouse reads this path to learn what a keeper supports. It is answered but not part of the
   * tree. The bits are filtered list, check-not-exists and create-if-not-exists. Multi-read is left
   * out: it is answered in ZooKeeper's format, which ClickHouse Keeper does not use for errors.
   */
  private static final String FEATURE_FLAGS = "/keeper/feature_flags";

  private static final String API_VERSION = "/keeper/api_version";
  private static final byte[] FEATURES = {(byte) 0b1011_0000};
  private static final int STAT_BYTES = 68;
  private static final int PERSISTENT_ONLY = 1;
  private static final int EPHEMERAL_ONLY = 2;

  private final Tree tree;
  private final Watches watches;
  private final Connection connection;
  private final List<Identity> client;
  private final PacketReader in;
  private final PacketWriter out;
  private final int limitBytes;

  LocalRequest(
      Tree tree,
      Watches watches,
      Connection connection,
      List<Identity> client,
      PacketReader in,
      PacketWriter out,
      int limitBytes) {
    this.tree = tree;
    this.watches = watches;
    this.connection = connection;
    this.client = client;
    this.in = in;
    this.out = out;
    this.limitBytes = limitBytes;
  }

  /** Writes the body of the answer, or throws a refusal. */
  void answer(int opCode) {
    switch (opCode) {
      case OpCode.EXISTS -> exists(in.string(), in.bool());
      case OpCode.GET_DATA -> data(in.string(), in.bool());
      case OpCode.GET_CHILDREN -> children(in.string(), in.bool(), 0);
      case OpCode.GET_CHILDREN_WITH_STAT -> children(in.string(), in.bool(), 0).writeStat(out);
      case OpCode.FILTERED_LIST -> children(in.string(), in.bool(), in.int8()).writeStat(out);
      case OpCode.GET_ACL -> acl(tree.require(in.string()));
      case OpCode.COUNT_DESCENDANTS -> out.int32(readable(in.string()).descendantCount());
      case OpCode.GET_EPHEMERALS -> ephemerals(in.string());
      case OpCode.MULTI_READ -> multiRead();
      case OpCode.ADD_WATCH -> addWatch(in.string(), in.int32());
      case OpCode.CHECK_WATCHES -> requireWatch(in.string(), in.int32(), false);
      case OpCode.REMOVE_WATCHES -> requireWatch(in.string(), in.int32(), true);
      case OpCode.SET_WATCHES -> setWatches(false);
      case OpCode.SET_WATCHES_WITH_PERSISTENT -> setWatches(true);
      case OpCode.WHO_AM_I -> whoAmI();
      default -> throw Status.UNIMPLEMENTED.refusal();
    }
  }

  private Znode readable(String path) {
    Znode node = tree.require(path);
    node.acl().require(AccessList.READ, client);
    return node;
  }

  private void watch(boolean wanted, String path, int kind) {
    if (wanted) {
      watches.add(path, connection, kind);
    }
  }

  private void exists(String path, boolean watch) {
    Znode node = tree.find(path);
    if (node != null) {
      node.acl().require(AccessList.READ, client);
    }
    watch(watch, path, Watches.DATA);
    if (node == null) {
      throw Status.NO_NODE.refusal();
    }
    node.writeStat(out);
  }

  private void data(String path, boolean watch) {
    // Some releases of ClickHouse put their root in front of these paths.
    if (path.endsWith(FEATURE_FLAGS) || path.endsWith(API_VERSION)) {
      connection.askedForFeatures();
    }
    if (path.equals(FEATURE_FLAGS) && tree.find(path) == null) {
      out.buffer(FEATURES).raw(new byte[STAT_BYTES]);
      return;
    }
    Znode node = readable(path);
    watch(watch, path, Watches.DATA);
    node.writeStat(out.buffer(node.data()));
  }

  private Znode children(String path, boolean watch, int filter) {
    Znode node = readable(path);
    if (filter < 0 || filter > EPHEMERAL_ONLY) {
      throw Status.BAD_ARGUMENTS.refusal();
    }
    names(
        node.children(),
        child -> filter == 0 || child.isEphemeral() != (filter == PERSISTENT_ONLY));
    watch(watch, path, Watches.CHILDREN);
    return node;
  }

  private <V extends NameMap.Named> void names(NameMap<V> all, Predicate<V> wanted) {
    int countAt = out.sizeBytes();
    int[] count = {0};
    out.int32(0);
    all.forEach(
        each -> {
          if (wanted.test(each)) {
            requireRoom();
            out.string(each.name());
            count[0]++;
          }
        });
    out.setInt32(countAt, count[0]);
  }

  private void requireRoom() {
    if (out.sizeBytes() > limitBytes) {
      throw Status.BAD_ARGUMENTS.refusal();
    }
  }

  private void acl(Znode node) {
    node.acl().require(AccessList.READ | AccessList.ADMIN, client);
    (node.acl().allows(AccessList.ADMIN, client) ? node.acl() : node.acl().withoutPasswordHashes())
        .write(out);
    node.writeStat(out);
  }

  private void ephemerals(String prefix) {
    names(
        tree.session(connection.session()).ephemerals(),
        path -> prefix.isBlank() || path.name().startsWith(prefix));
  }

  private void multiRead() {
    while (true) {
      int opCode = in.int32();
      boolean done = in.bool();
      in.skip(4);
      if (done) {
        out.int32(OpCode.ERROR).bool(true).int32(-1);
        return;
      } else if (opCode != OpCode.GET_DATA && opCode != OpCode.GET_CHILDREN) {
        throw Status.UNIMPLEMENTED.refusal();
      }
      requireRoom();
      int start = out.sizeBytes();
      try {
        out.int32(opCode).bool(false).int32(0);
        answer(opCode);
      } catch (RefusedException e) {
        out.truncate(start);
        int code = connection.code(e.status());
        out.int32(OpCode.ERROR).bool(false).int32(code).int32(code);
      }
    }
  }

  private void addWatch(String path, int mode) {
    if (mode != 0 && mode != 1) {
      throw Status.BAD_ARGUMENTS.refusal();
    }
    watches.add(path, connection, mode == 0 ? Watches.PERSISTENT : Watches.RECURSIVE);
    out.int32(0);
  }

  private void requireWatch(String path, int type, boolean remove) {
    int kinds =
        switch (type) {
          case 1 -> Watches.CHILDREN;
          case 2 -> Watches.DATA;
          case 3 -> Watches.ANY;
          case 4 -> Watches.PERSISTENT;
          case 5 -> Watches.RECURSIVE;
          default -> throw Status.BAD_ARGUMENTS.refusal();
        };
    if (!watches.has(path, connection, kinds)) {
      throw Status.NO_WATCHER.refusal();
    } else if (remove) {
      watches.remove(path, connection, kinds);
    }
  }

  /** Sets the watches of a client that has reconnected, or fires those whose znode has changed. */
  private void setWatches(boolean withPersistent) {
    long seenZxid = in.int64();
    restore(
        Watches.DATA,
        node ->
            node == null
                ? Outcome.Type.DELETED
                : node.modifiedZxid() > seenZxid ? Outcome.Type.DATA_CHANGED : null);
    restore(Watches.DATA, node -> node == null ? null : Outcome.Type.CREATED);
    restore(
        Watches.CHILDREN,
        node ->
            node == null
                ? Outcome.Type.DELETED
                : node.childrenZxid() > seenZxid ? Outcome.Type.CHILDREN_CHANGED : null);
    if (withPersistent) {
      restore(Watches.PERSISTENT, node -> null);
      restore(Watches.RECURSIVE, node -> null);
    }
  }

  private void restore(int kind, Function<Znode, Outcome.Type> missed) {
    for (int left = in.count(); left > 0; left--) {
      String path = in.string();
      Znode node = tree.find(path);
      Outcome.Type type = missed.apply(node);
      if (type == null) {
        watches.add(path, connection, kind);
      } else {
        connection.tell(
            new Outcome.Event(type, path, node == null ? AccessList.OPEN : node.acl()), -1);
      }
    }
  }

  private void whoAmI() {
    out.int32(client.size());
    client.forEach(
        each ->
            out.string(each.scheme())
                .string(each.scheme().equals("digest") ? each.id().split(":", 2)[0] : each.id()));
  }
}
