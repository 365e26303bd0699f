package io.coppice.replicated.replica;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Subtrees;
import io.coppice.coordination.Znode;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Small conversations with a coordinator that all protocols have. Stateless. */
public final class Znodes {
  /** How often something is begun anew because another replica was faster. */
  public static final int MOST_ATTEMPTS = 100;

  private Znodes() {}

  /**
   * An answer that is no silence.
   *
   * @throws SessionLostException for silence
   */
  public static MultiResult answered(MultiResult result) {
    if (result instanceof MultiResult.Unknown unknown) {
      throw new SessionLostException(
          "ZooKeeper did not answer, so the change may or may not have been made: "
              + unknown.why());
    }
    return result;
  }

  /** The paths of a transaction that nothing should have been against. */
  public static List<String> committed(List<Op> ops, MultiResult result) {
    if (answered(result) instanceof Refused refused) {
      throw unexpected(ops, refused);
    }
    return ((Committed) result).paths();
  }

  /** The error of a refusal that the protocol has no answer to. */
  public static EngineException unexpected(List<Op> ops, Refused refused) {
    return EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "ZooKeeper refused the operation %s: %s; if this repeats, check that no other"
            + " program changes these znodes or their ACLs",
        ops.get(refused.index()),
        refused.reason());
  }

  /** The error of having begun anew {@link #MOST_ATTEMPTS} times. */
  public static EngineException overtaken(String what) {
    return EngineException.of(
        ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
        "can't %s: other replicas made conflicting changes %d times; nothing was changed, try again",
        what,
        MOST_ATTEMPTS);
  }

  /** Carries out each operation that can be, by itself. 1 RTT. */
  public static void each(Coordinator session, List<Op> ops) {
    if (!ops.isEmpty()) {
      session.pipeline(ops.stream().map(List::of).toList()).forEach(Znodes::answered);
    }
  }

  /** Creates the nodes above a path that are missing. 1 RTT. */
  public static void createAncestors(Coordinator session, String path) {
    each(
        session,
        IntStream.range(1, path.length())
            .filter(i -> path.charAt(i) == '/')
            .mapToObj(i -> Op.create(path.substring(0, i), ""))
            .toList());
  }

  /** Those of some children that are still there, by name. 1 RTT. */
  public static NavigableMap<String, Znode> data(
      Coordinator session, String parent, List<String> names) {
    NavigableMap<String, Znode> found = new TreeMap<>();
    if (!names.isEmpty()) {
      Iterator<Optional<Znode>> nodes =
          session
              .read(names.stream().map(name -> Read.data(parent + "/" + name)).toList())
              .iterator();
      names.forEach(name -> nodes.next().ifPresent(node -> found.put(name, node)));
    }
    return found;
  }

  /** All children with their data. 2 RTT. */
  public static NavigableMap<String, Znode> data(Coordinator session, String parent) {
    return data(session, parent, session.children(parent));
  }

  /** The names below a node that was listed; none if it is not there. */
  public static List<String> names(Optional<Znode> node) {
    return node.map(Znode::children).orElse(List.of());
  }

  /** The text of a node; empty if it is not there. */
  public static String text(Optional<Znode> node) {
    return node.map(Znode::text).orElse("");
  }

  /** The number that a node holds; 0 if it holds none. */
  public static long number(Optional<Znode> node) {
    String text = text(node);
    return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
  }

  /** What deletes nodes and all below them, children first. 1 RTT for each level. */
  public static List<Op> deletion(Coordinator session, List<String> roots) {
    return Subtrees.deletion(session, roots);
  }
}
