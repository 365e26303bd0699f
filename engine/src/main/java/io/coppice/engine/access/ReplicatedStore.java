package io.coppice.engine.access;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.language.access.EntityKind;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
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
 * the changes of other servers, through {@link EntityZnodes}. A server that is cut off gets no
 * watch and may not know it, so {@link #confirm} asks ZooKeeper once a {@link #LEASE} has run out.
 */
final class ReplicatedStore implements AccessStore {
  private static final System.Logger LOG = System.getLogger(ReplicatedStore.class.getName());
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final int MAX_TRIES = 200;

  /** A change applies to all statements that begin this long after it, on every server. */
  private static final Duration LEASE = Duration.ofSeconds(1);

  private final Ensemble ensemble;
  private final String root;
  private final String ids;
  private final RandomGenerator random;
  private final TimeSource time;
  private final Supplier<Duration> gracePeriod;
  private final Duty refresh;
  private final Runnable watch;

  /** Held while the znodes are read. */
  private final Turn reading;

  private volatile Seen latest = new Seen(Map.of(), Stored.UNKNOWN);

  /** Empty before the first read, and after one has failed. */
  private volatile Optional<EntityZnodes> znodes = Optional.empty();

  /** When the last {@code sync} was sent whose changes are read. */
  private volatile long confirmedNanos;

  /** When the server noticed that it cannot follow the znodes; empty while it does. */
  private volatile OptionalLong lostNanos = OptionalLong.empty();

  private volatile Optional<String> failure = Optional.empty();

  /** One znode as it was read. */
  private record Version(long modifiedZxid, int version, Stored parsed) {}

  private record Seen(Map<String, Version> versions, Stored stored) {}

  /**
   * @param gracePeriod how long the last known entities apply after ZooKeeper is lost
   */
  ReplicatedStore(
      Ensemble ensemble,
      String root,
      RandomGenerator random,
      TimeSource time,
      Supplier<Duration> gracePeriod,
      Function<Runnable, Duty> duties) {
    this.ensemble = ensemble;
    this.root = root;
    this.ids = root + "/uuid";
    this.random = random;
    this.time = time;
    this.gracePeriod = gracePeriod;
    this.refresh = duties.apply(this::refresh);
    this.watch = refresh::wake;
    this.reading = new Turn(refresh.scheduler(), "read the users in " + root);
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
    return latest.stored();
  }

  private boolean following() {
    return znodes.filter(copy -> !copy.session().ended()).isPresent();
  }

  @Override
  public Optional<String> staleness() {
    return following()
        ? Optional.empty()
        : Optional.of(
            "the users in %s can't be read: %s"
                .formatted(root, failure.orElse("the session with ZooKeeper is lost")));
  }

  @Override
  public void confirm() {
    long askedNanos = time.monotonicNanos();
    if (isCurrent(askedNanos) || isInGracePeriod()) {
      return;
    }
    try {
      reading.take(() -> isCurrent(askedNanos) ? latest : readInAnySession());
    } catch (EngineException e) {
      Cancellation.current().check();
      if (!isInGracePeriod()) {
        // Whoever asks may not have logged in yet, so only the log has the cause.
        throw EngineException.of(
            ErrorCode.KEEPER_EXCEPTION,
            "this server can't read the current users and grants from ZooKeeper; try again, or use another server or a user of the configuration");
      }
    }
  }

  private boolean isCurrent(long askedNanos) {
    return following()
        && askedNanos - confirmedNanos <= LEASE.toNanos()
        && znodes.filter(EntityZnodes::hasChanges).isEmpty();
  }

  private boolean isInGracePeriod() {
    OptionalLong lost = lostNanos;
    return lost.isPresent()
        && latest.stored().known()
        && time.monotonicNanos() - lost.getAsLong() < gracePeriod.get().toNanos();
  }

  /** Reads the changes; if that fails, it is tried again in the background. */
  void refresh() {
    try {
      reading.take(() -> read(false));
    } catch (EngineException e) {
      refresh.wakeIn(RETRY);
    }
  }

  /**
   * Catches up with the znodes. The caller has the turn.
   *
   * @param syncing whether the result must have all that was committed before
   */
  private Seen read(boolean syncing) {
    long begunNanos = time.monotonicNanos();
    boolean anew = !following();
    try {
      if (anew) {
        noteLoss();
      }
      EntityZnodes copy =
          anew ? new EntityZnodes(ensemble.session(), ids, watch) : znodes.orElseThrow();
      if (syncing || anew) {
        copy.session().sync();
      }
      latest = parsed(copy.catchUp(() -> createParents(copy.session())));
      if (syncing || anew) {
        confirmedNanos = begunNanos;
      }
      znodes = Optional.of(copy);
      lostNanos = OptionalLong.empty();
      failure = Optional.empty();
      return latest;
    } catch (EngineException e) {
      if (failure.isEmpty()) {
        LOG.log(
            System.Logger.Level.WARNING, "can''t read the users in {0}: {1}", root, e.getMessage());
      }
      failure = Optional.of(e.getMessage());
      znodes = Optional.empty();
      noteLoss();
      refresh.wakeIn(RETRY);
      throw e;
    }
  }

  /** Reads all that is committed, in a new session if the present one turns out to be lost. */
  private Seen readInAnySession() {
    if (following()) {
      try {
        return read(true);
      } catch (SessionLostException e) {
        Cancellation.current().check();
      }
    }
    return read(true);
  }

  private void noteLoss() {
    if (lostNanos.isEmpty()) {
      lostNanos = OptionalLong.of(time.monotonicNanos());
    }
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

  /** Parses the znodes that have changed. Without any, caches of the last state stay valid. */
  private Seen parsed(Map<String, Znode> nodes) {
    Seen before = latest;
    // After a new session the znodes may be another ensemble's, with the same numbers.
    Map<String, Version> known = following() ? before.versions() : Map.of();
    Map<String, Version> versions = new TreeMap<>();
    nodes.forEach(
        (id, node) -> {
          Version old = known.get(id);
          versions.put(
              id,
              old != null && old.modifiedZxid() == node.modifiedZxid()
                  ? old
                  : new Version(
                      node.modifiedZxid(),
                      node.version(),
                      Stored.of(
                          UUID.fromString(id), ids + "/" + id, ByteText.of(node.data()), random)));
        });
    return before.stored().known() && versions.equals(before.versions())
        ? before
        : new Seen(versions, Stored.all(versions.values().stream().map(Version::parsed).toList()));
  }

  @Override
  public void change(String what, Function<Stored, Map<UUID, Optional<Entity>>> edit) {
    String refusal = "";
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      Cancellation.current().check();
      Seen seen = reading.take(this::readInAnySession);
      Map<UUID, Optional<Entity>> changes = edit.apply(seen.stored());
      List<Op> ops = ops(seen, changes);
      if (ops.isEmpty()) {
        return;
      }
      Coordinator session = ensemble.session();
      MultiResult result = session.multi(ops);
      znodes.ifPresent(copy -> copy.invalidate(changes.keySet()));
      if (result instanceof MultiResult.Committed) {
        refresh();
        return;
      }
      if (!(result instanceof MultiResult.Refused refused)) {
        throw EngineException.of(
            ErrorCode.KEEPER_EXCEPTION,
            "%s: ZooKeeper did not answer, so the change may or may not have been made;"
                + " check with SHOW ACCESS before you repeat it",
            what);
      }
      refusal = ops.get(refused.index()) + ": " + refused.reason();
      if (refused.reason() == MultiResult.Reason.NO_NODE) {
        createParents(session);
      }
    }
    throw EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "can't %s: ZooKeeper keeps refusing the request %s; try again, and if it still"
            + " fails, check that znode",
        what,
        refusal);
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
