package io.coppice.coordination;

import java.util.List;
import java.util.Optional;

/**
 * One session with ZooKeeper or Keeper. A call waits for one round trip, and nothing is repeated
 * inside.
 *
 * <p>Silence ends the session, as in ClickHouse: after a {@link MultiResult.Unknown} or a {@link
 * SessionLostException} every call fails at once, and all watches fire. The servers may learn of it
 * later; until then its ephemeral nodes stay, and a request on its way may still be carried out.
 *
 * <p>Reads may lag behind the writes of other sessions. They never lag behind the answer to a
 * transaction of this one, committed or refused, and never go back. Thread-safe.
 */
public interface Coordinator {
  /**
   * Sends transactions one behind the other and waits once for all answers. Each is carried out
   * whole or not at all, in this order, whatever becomes of the others.
   *
   * @throws io.coppice.base.error.EngineException KEEPER_EXCEPTION, before anything is sent, when
   *     one is larger than {@link #requestLimitBytes}
   */
  List<MultiResult> pipeline(List<List<Op>> transactions);

  /**
   * Sends reads one behind the other and waits once; empty where there is no such node. Others may
   * write between two of them.
   *
   * @throws SessionLostException when there is no answer
   */
  List<Optional<Znode>> read(List<Read> reads);

  /** After this, reads see all that anybody had committed before. */
  void sync();

  /** What {@link Znode#ephemeralOwner} is for nodes of this session. */
  long sessionId();

  /** Whether the session is over; asks nobody. */
  boolean ended();

  /** The most that the {@link Op#sizeBytes} of one transaction may add up to. */
  int requestLimitBytes();

  /** One transaction. */
  default MultiResult multi(List<Op> ops) {
    return pipeline(List.of(ops)).get(0);
  }

  /** A node with its data. */
  default Optional<Znode> get(String path) {
    return read(List.of(Read.data(path))).get(0);
  }

  /** The names below a node, sorted; none if it is not there. */
  default List<String> children(String path) {
    return read(List.of(Read.children(path))).get(0).map(Znode::children).orElse(List.of());
  }
}
