package io.coppice.engine.access;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.access.EntityKind;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Entities in ZooKeeper, in ClickHouse's znodes.
 *
 * <pre>
 * root/uuid/UUID       the text of an entity, as {@link EntityText} has it
 * root/U/escaped name  the UUID of a user; R has roles, S profiles, P row policies, Q quotas
 * </pre>
 *
 * <p>A statement is one transaction, which requires the versions that it has read. Watches bring
 * the changes of other servers. A server uses only states that have existed: it reads until two
 * passes agree, or it could see a grant without the row policy that was created before it. While
 * ZooKeeper is away, the last state holds.
 */
final class ReplicatedStore implements AccessStore {
  private static final System.Logger LOG = System.getLogger(ReplicatedStore.class.getName());
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final int MOST_TRIES = 200;

  private final Ensemble ensemble;
  private final String root;
  private final String ids;
  private final RandomGenerator random;
  private final Duty refresh;
  private final Runnable watch;
  private final AtomicLong tickets = new AtomicLong();
  private final AtomicReference<Seen> latest =
      new AtomicReference<>(new Seen(0, Map.of(), Stored.NOTHING));
  private volatile boolean failing;

  /** One znode as it was read. */
  private record Version(long modifiedZxid, int version, String text, Stored parsed) {}

  /** A state that held when the ticket was taken, so a later ticket has no older one. */
  private record Seen(long ticket, Map<String, Version> versions, Stored stored) {}

  private record Pass(long childrenZxid, Map<String, Znode> nodes) {
    boolean agrees(Pass other) {
      return childrenZxid == other.childrenZxid
          && nodes.keySet().equals(other.nodes.keySet())
          && nodes.keySet().stream()
              .allMatch(id -> nodes.get(id).modifiedZxid() == other.nodes.get(id).modifiedZxid());
    }
  }

  ReplicatedStore(
      Ensemble ensemble, String root, RandomGenerator random, Function<Runnable, Duty> duties) {
    this.ensemble = ensemble;
    this.root = root;
    this.ids = root + "/uuid";
    this.random = random;
    this.refresh = duties.apply(this::refresh);
    this.watch = refresh::wake;
  }

  @Override
  public String name() {
    return "replicated";
  }

  @Override
  public String path() {
    return root;
  }

  @Override
  public Stored current() {
    return latest.get().stored();
  }

  /** Reads the znodes; if that fails, it is tried again in the background. */
  void refresh() {
    try {
      read(ensemble.session());
      failing = false;
    } catch (EngineException e) {
      if (!failing) {
        LOG.log(
            System.Logger.Level.WARNING,
            "can't read the users in {0}; those that are known stay: {1}",
            root,
            e.getMessage());
      }
      failing = true;
      refresh.wakeIn(RETRY);
    }
  }

  private Seen read(Coordinator session) {
    Pass earlier = pass(session);
    for (int tries = 0; tries < MOST_TRIES; tries++) {
      long ticket = tickets.incrementAndGet();
      Pass later = pass(session);
      if (later.agrees(earlier)) {
        Seen seen = parsed(ticket, later);
        latest.accumulateAndGet(seen, (old, fresh) -> old.ticket() > fresh.ticket() ? old : fresh);
        return seen;
      }
      earlier = later;
    }
    throw EngineException.of(ErrorCode.KEEPER_EXCEPTION, "%s keeps changing; try again", root);
  }

  private Pass pass(Coordinator session) {
    List<Read> listing = List.of(Read.children(ids).watched(watch));
    Optional<Znode> parent = session.read(listing).get(0);
    if (parent.isEmpty()) {
      createParents(session);
      parent = session.read(listing).get(0);
    }
    Znode list =
        parent.orElseThrow(
            () -> EngineException.of(ErrorCode.KEEPER_EXCEPTION, "can't create the znode %s", ids));
    List<String> names = list.children().stream().filter(Stored::isId).toList();
    List<Optional<Znode>> found =
        session.read(names.stream().map(id -> Read.data(ids + "/" + id).watched(watch)).toList());
    Map<String, Znode> nodes = new TreeMap<>();
    for (int i = 0; i < names.size(); i++) {
      String id = names.get(i);
      found.get(i).ifPresent(node -> nodes.put(id, node));
    }
    return new Pass(list.childrenZxid(), nodes);
  }

  /** Each may exist already. The one that readers look for comes last. */
  private void createParents(Coordinator session) {
    List<String> paths = new ArrayList<>();
    for (int slash = root.indexOf('/', 1); slash > 0; slash = root.indexOf('/', slash + 1)) {
      paths.add(root.substring(0, slash));
    }
    paths.add(root);
    Stream.of(EntityKind.values()).forEach(kind -> paths.add(root + "/" + kind.letter()));
    paths.add(ids);
    session.pipeline(paths.stream().map(path -> List.of(Op.create(path, ""))).toList());
  }

  private Seen parsed(long ticket, Pass pass) {
    Map<String, Version> known = latest.get().versions();
    Map<String, Version> versions = new TreeMap<>();
    pass.nodes()
        .forEach(
            (id, node) -> {
              String text = ByteText.of(node.data());
              Version old = known.get(id);
              Stored parsed =
                  old != null && old.text().equals(text)
                      ? old.parsed()
                      : Stored.of(UUID.fromString(id), ids + "/" + id, text, random);
              versions.put(id, new Version(node.modifiedZxid(), node.version(), text, parsed));
            });
    return new Seen(
        ticket, versions, Stored.all(versions.values().stream().map(Version::parsed).toList()));
  }

  @Override
  public void change(String what, Function<Stored, Map<UUID, Optional<Entity>>> edit) {
    String refusal = "";
    for (int tries = 0; tries < MOST_TRIES; tries++) {
      Cancellation.current().check();
      Coordinator session = ensemble.session();
      session.sync();
      Seen seen = read(session);
      List<Op> ops = ops(seen, edit.apply(seen.stored()));
      if (ops.isEmpty()) {
        return;
      }
      MultiResult result = session.multi(ops);
      if (result instanceof MultiResult.Committed) {
        refresh();
        return;
      }
      if (!(result instanceof MultiResult.Refused refused)) {
        throw EngineException.of(
            ErrorCode.KEEPER_EXCEPTION,
            "%s: ZooKeeper did not answer, so it may or may not be done; look with SHOW ACCESS",
            what);
      }
      refusal = ops.get(refused.index()) + ": " + refused.reason();
      if (refused.reason() == MultiResult.Reason.NO_NODE) {
        createParents(session);
      }
    }
    throw EngineException.of(
        ErrorCode.KEEPER_EXCEPTION, "can't %s: ZooKeeper keeps refusing %s", what, refusal);
  }

  private List<Op> ops(Seen seen, Map<UUID, Optional<Entity>> changes) {
    List<Op> ops = new ArrayList<>();
    List<Op> newNames = new ArrayList<>();
    changes.forEach(
        (id, entity) -> {
          String path = ids + "/" + id;
          Optional<String> oldName =
              Optional.ofNullable(seen.stored().entities().get(id)).map(this::namePath);
          Optional<String> newName = entity.map(this::namePath);
          int version = oldName.isEmpty() ? Op.ANY : seen.versions().get(id.toString()).version();
          Op.Kind kind = oldName.isEmpty() ? Op.Kind.CREATE : Op.Kind.SET;
          ops.add(
              entity.isEmpty()
                  ? Op.delete(path, version)
                  : new Op(kind, path, ByteText.bytes(EntityText.of(entity.get())), version));
          if (!oldName.equals(newName)) {
            oldName.ifPresent(name -> ops.add(Op.delete(name)));
            newName.ifPresent(name -> newNames.add(Op.create(name, id.toString())));
          }
        });
    ops.addAll(newNames);
    return ops;
  }

  private String namePath(Entity entity) {
    return root
        + "/"
        + entity.kind().letter()
        + "/"
        + FileNames.escape(AccessState.fullName(entity.name()));
  }
}
