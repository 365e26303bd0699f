package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.OrderedWatch;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A copy of the znodes below {@code uuid}, kept current within one session. After the first read it
 * reads only the znodes whose watches have run, and lists them only when one has come or gone.
 *
 * <p>{@link #catchUp} ends only with a state that has existed, or a server could see a grant
 * without the row policy that was written before it. Its last read shows that the list is
 * unchanged, and no {@link OrderedWatch} has run before that answer, so no znode has changed
 * either.
 *
 * <p>One thread at a time calls {@link #catchUp}; the other methods are thread-safe.
 */
final class EntityZnodes {
  private static final int MAX_ROUNDS = 200;
  private static final long NOT_LISTED = -1;

  private final Coordinator session;
  private final String path;
  private final Runnable wake;
  private final Set<String> changed = ConcurrentHashMap.newKeySet();
  private final Map<String, Znode> nodes = new TreeMap<>();
  private long listedZxid = NOT_LISTED;

  private record Watch(EntityZnodes copy, String id) implements OrderedWatch {
    @Override
    public void run() {
      copy.changed.add(id);
      copy.wake.run();
    }
  }

  /**
   * @param wake runs after each change, and when the session ends
   */
  EntityZnodes(Coordinator session, String path, Runnable wake) {
    this.session = session;
    this.path = path;
    this.wake = wake;
  }

  Coordinator session() {
    return session;
  }

  /** Whether a znode is known to have changed since it was read. */
  boolean hasChanges() {
    return !changed.isEmpty();
  }

  /** Makes the next {@link #catchUp} read these znodes, which a transaction has touched. */
  void invalidate(Collection<UUID> ids) {
    ids.forEach(id -> changed.add(id.toString()));
  }

  /**
   * Reads the changes. After an error, the copy must not be used again.
   *
   * @param creating creates the parents if they are missing
   * @return all znodes by name; valid until the next call
   */
  Map<String, Znode> catchUp(Runnable creating) {
    if (listedZxid == NOT_LISTED) {
      list(creating);
    }
    for (int round = 0; round < MAX_ROUNDS; round++) {
      List<String> ids = changed.stream().sorted().toList();
      ids.forEach(changed::remove);
      List<Read> reads = new ArrayList<>();
      ids.forEach(id -> reads.add(Read.data(path + "/" + id).watched(new Watch(this, id))));
      reads.add(Read.data(path));
      List<Optional<Znode>> found = session.read(reads); // 1 RTT
      for (int i = 0; i < ids.size(); i++) {
        Znode node = found.get(i).orElse(null);
        nodes.compute(ids.get(i), (id, old) -> node);
      }
      if (found.get(ids.size()).filter(parent -> parent.childrenZxid() == listedZxid).isEmpty()) {
        list(creating);
      } else if (changed.isEmpty()) {
        return Collections.unmodifiableMap(nodes);
      }
    }
    throw EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "can't read the users, roles and policies at %s in ZooKeeper, because they keep"
            + " changing; try again",
        path);
  }

  private void list(Runnable creating) {
    List<Read> listing = List.of(Read.children(path).watched(wake));
    Optional<Znode> parent = session.read(listing).get(0);
    if (parent.isEmpty()) {
      creating.run();
      parent = session.read(listing).get(0);
    }
    Znode list =
        parent.orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.KEEPER_EXCEPTION,
                    "can't create the znode %s in ZooKeeper; check that its parent exists and that"
                        + " this server may write there",
                    path));
    listedZxid = list.childrenZxid();
    nodes.keySet().retainAll(Set.copyOf(list.children()));
    list.children().stream()
        .filter(id -> !nodes.containsKey(id) && Stored.isId(id))
        .forEach(changed::add);
  }
}
