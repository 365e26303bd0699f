package io.coppice.keeper;

import io.coppice.base.hash.SipHash;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.Znode;
import io.coppice.keeper.wire.Status;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What must hold in a {@link Simulation}. The order in which entries are first committed is the
 * claimed linearization. A {@link ZnodeTree}, which shares no code with the keeper, runs the writes
 * in that order, and every answer to a client must agree with it and with real time.
 */
final class SimChecks {
  /** The znode that most writes set and all reads read. */
  static final String REGISTER = "/register";

  /** A client's transaction. */
  static final class Write {
    final List<Op> ops;
    final long newestSeenZxid;
    MultiResult result;
    long zxid;

    Write(List<Op> ops, long newestSeenZxid) {
      this.ops = ops;
      this.newestSeenZxid = newestSeenZxid;
    }
  }

  private final Simulation world;
  private final ZnodeTree model = new ZnodeTree();
  private final Map<Long, Long> commands = new HashMap<>();
  private final Map<Long, Long> digests = new HashMap<>();
  private final Map<Integer, Integer> leaders = new HashMap<>();
  private final Map<String, Write> writes = new HashMap<>();
  private final NavigableMap<Long, Integer> registerVersions = new TreeMap<>(Map.of(0L, -1));
  private long newestSeenZxid;
  private long lastZxid;
  long lastIndex;
  long acknowledgedCount;

  SimChecks(Simulation world) {
    this.world = world;
  }

  void require(boolean holds, String violation) {
    if (!holds) {
      world.fail(new AssertionError(violation));
    }
  }

  void leads(int member, int term) {
    require(leaders.computeIfAbsent(term, any -> member) == member, "two leaders in one term");
  }

  Write sent(List<Op> ops, byte[] body) {
    Write write = new Write(ops, newestSeenZxid);
    writes.put(HexFormat.of().formatHex(body), write);
    return write;
  }

  void committed(long index, Outcome outcome) {
    Tree tree = outcome.tree();
    if (tree.digestVersion() != 0) {
      require(
          digests.computeIfAbsent(index, any -> tree.digest()) == tree.digest(),
          "two trees were committed at one index");
    }
    long command = SipHash.hash128(outcome.command().encode()).hashCode() * 31L + tree.zxid();
    Long before = commands.putIfAbsent(index, command);
    if (before != null) {
      require(before == command, "two entries were committed at one index");
      return;
    }
    require(tree.zxid() == ++lastZxid, "the committed entries have a gap");
    lastIndex = index;
    if (outcome.command() instanceof Command.Expire expire) {
      world.count("expired sessions");
      model.apply(model.endOf(expire.session()), expire.session(), 0, any -> {});
    } else if (outcome.command() instanceof Command.Request request
        && outcome.status() == Status.OK) {
      Write write = writes.get(HexFormat.of().formatHex(request.body()));
      require(write.result == null, "a write ran twice");
      require(
          tree.zxid() > write.newestSeenZxid,
          "a write is ordered before one that was seen before it was sent");
      write.result = model.apply(write.ops, request.session(), 0, any -> {});
      write.zxid = tree.zxid();
      registerVersions.put(
          tree.zxid(), model.read(Read.data(REGISTER)).map(node -> node.version()).orElse(-1));
    }
  }

  void acknowledged(Write write, long zxid, MultiResult result) {
    require(
        result.equals(write.result) && zxid == write.zxid,
        "a client was told " + result + ", and the model says " + write.result);
    newestSeenZxid = Math.max(newestSeenZxid, zxid);
    acknowledgedCount++;
  }

  void read(long zxid, int version) {
    require(
        zxid <= lastZxid && registerVersions.floorEntry(zxid).getValue() == version,
        "a read saw a value that the register did not have at its zxid");
    newestSeenZxid = Math.max(newestSeenZxid, zxid);
  }

  /** Checks a tree after all entries against the model. */
  void requireFinal(Tree tree) {
    require(
        tree.znodeCount() == model.paths().size() + 3, "the tree has other znodes than the model");
    for (String path : model.paths()) {
      var expected = model.read(Read.data(path)).orElseThrow();
      Znode found = tree.find(path);
      require(
          found != null && Arrays.equals(found.data(), expected.data()),
          "a committed write is lost");
    }
    require(
        tree.digestVersion() == 0 || tree.digest() == tree.recomputeDigest(),
        "the digest is not that of the tree");
  }
}
