package io.coppice.coordination.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.jute.InputArchive;
import org.apache.jute.OutputArchive;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.MultiHeader;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;

/**
 * ZooKeeper's client with Keeper's check-not-exists in a multi. That operation and its answer have
 * the fields of a check, under another type number.
 */
final class KeeperClient extends ZooKeeper {
  private static final int CHECK_NOT_EXISTS = 501;

  KeeperClient(
      String hosts, int timeoutMillis, Watcher watcher, boolean readOnly, ZKClientConfig config)
      throws IOException {
    super(hosts, timeoutMillis, watcher, readOnly, config);
  }

  /** The server that the client is connected to, if any. */
  Optional<InetSocketAddress> server() {
    return Optional.ofNullable((InetSocketAddress) testableRemoteSocketAddress());
  }

  /**
   * Sends a multi in which the checks at the positions {@code negated} require that the znode is
   * absent.
   */
  void multi(List<Op> ops, Set<Integer> negated, AsyncCallback.MultiCallback callback) {
    if (negated.isEmpty()) {
      multi(ops, callback, null);
    } else {
      cnxn.queuePacket(
          new RequestHeader(0, ZooDefs.OpCode.multi),
          new ReplyHeader(),
          new Request(ops, negated),
          new Response(),
          callback,
          null,
          null,
          null,
          null);
    }
  }

  private static final class Request extends MultiOperationRecord {
    private final Set<Integer> negated;

    Request(List<Op> ops, Set<Integer> negated) {
      super(ops);
      this.negated = negated;
    }

    @Override
    public void serialize(OutputArchive archive, String tag) throws IOException {
      int position = 0;
      for (Op op : this) {
        new MultiHeader(negated.contains(position++) ? CHECK_NOT_EXISTS : op.getType(), false, -1)
            .serialize(archive, tag);
        op.toRequestRecord().serialize(archive, tag);
      }
      new MultiHeader(-1, true, -1).serialize(archive, tag);
    }
  }

  private static final class Response extends MultiResponse {
    @Override
    public void deserialize(InputArchive archive, String tag) throws IOException {
      MultiHeader header = new MultiHeader();
      for (header.deserialize(archive, tag); !header.getDone(); header.deserialize(archive, tag)) {
        add(
            switch (header.getType()) {
              case ZooDefs.OpCode.create -> new OpResult.CreateResult(archive.readString(tag));
              case ZooDefs.OpCode.delete -> new OpResult.DeleteResult();
              case ZooDefs.OpCode.check, CHECK_NOT_EXISTS -> new OpResult.CheckResult();
              case ZooDefs.OpCode.error -> new OpResult.ErrorResult(archive.readInt(tag));
              case ZooDefs.OpCode.setData -> {
                Stat stat = new Stat();
                stat.deserialize(archive, tag);
                yield new OpResult.SetDataResult(stat);
              }
              default ->
                  throw new IOException(
                      "ZooKeeper answered a multi request with the unexpected type "
                          + header.getType());
            });
      }
    }
  }
}
