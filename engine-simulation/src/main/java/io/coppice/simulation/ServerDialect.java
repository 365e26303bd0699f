package io.coppice.simulation;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.replicated.znode.ZnodeText;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes an engine's znodes look like those of a ClickHouse server, and translates them back when
 * that engine reads them. The server has no mark and has a native port. It writes and reads times
 * in its own zone. Its block numbers say what they are for.
 */
final class ServerDialect extends ForwardingCoordinator {
  private static final Pattern TIME =
      Pattern.compile("^(format version: \\d+\ncreate[_ ]time: )(.*)");
  private static final String NEW_PART = "operation: 1\n";

  /** The value of a block number that a mutation holds. */
  static final String MUTATION = "operation: 3\n";

  private final String own;
  private final long zoneSeconds;

  ServerDialect(Coordinator session, String name, ZoneOffset zone) {
    super(session);
    this.own = "/replicas/" + name + "/";
    this.zoneSeconds = zone.getTotalSeconds();
  }

  @Override
  public List<MultiResult> pipeline(List<List<Op>> transactions) {
    return session.pipeline(
        transactions.stream().map(ops -> ops.stream().map(this::written).toList()).toList());
  }

  private Op written(Op op) {
    if (op.path().endsWith(own + "coppice")) {
      return Op.check("/", Op.ANY);
    }
    return new Op(op.kind(), op.path(), translated(op.path(), op.data(), true), op.version());
  }

  @Override
  public List<Optional<Znode>> read(List<Read> reads) {
    Iterator<Optional<Znode>> nodes = session.read(reads).iterator();
    return reads.stream().map(read -> seen(read.path(), nodes.next())).toList();
  }

  private Optional<Znode> seen(String path, Optional<Znode> found) {
    if (path.endsWith(own + "coppice")) {
      byte[] mark = new ReplicaMark(999_999_999, false).text().getBytes(StandardCharsets.UTF_8);
      return Optional.of(new Znode(mark, List.of(), 0, 0, 0, 0, 0, 0, 0, 0, 0));
    }
    return found.map(
        node ->
            new Znode(
                translated(path, node.data(), false),
                node.children(),
                node.version(),
                node.childrenVersion(),
                node.childCount(),
                node.createdZxid(),
                node.modifiedZxid(),
                node.childrenZxid(),
                node.createdMillis(),
                node.modifiedMillis(),
                node.ephemeralOwner()));
  }

  private byte[] translated(String path, byte[] data, boolean writing) {
    if (data.length == 0 || path.contains("/parts/")) {
      return data;
    }
    String text = new String(data, StandardCharsets.UTF_8);
    Matcher time = TIME.matcher(text);
    if (time.find()) {
      long seconds =
          new ZnodeText(time.group(2), "time").seconds() + (writing ? zoneSeconds : -zoneSeconds);
      text = time.group(1) + ZnodeText.time(seconds) + text.substring(time.end());
    } else if (writing && path.endsWith(own + "host")) {
      text = text.replace("\ntcp_port: 0\n", "\ntcp_port: 9000\n");
    } else if (writing && path.endsWith("/block-")) {
      text = text.endsWith("-insert") ? NEW_PART : MUTATION;
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
