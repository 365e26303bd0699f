package io.coppice.engine.access;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Duty;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.HostPattern;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The users, roles, row policies, profiles and quotas of an engine. Thread-safe. */
public final class AccessControl {
  private static final System.Logger LOG = System.getLogger(AccessControl.class.getName());
  private static final int MAX_LOGGED_CHARS = 100;

  private final TimeSource time;
  private final Supplier<UUID> ids;
  private final RandomGenerator random = () -> Salts.RANDOM.nextLong();
  private final DiskStore directory;
  private final Quotas quotas;
  private final Function<TableName, Optional<TableName>> viewOf;
  private final UserLimits limits = new UserLimits();
  private volatile List<String> customSettingsPrefixes = List.of("SQL_");

  private volatile Duration gracePeriod = Duration.ZERO;
  private volatile Optional<SourceLimits> sourceLimits = Optional.empty();

  /** Counts the renames that restrictions have followed. */
  private final AtomicLong renames = new AtomicLong();

  private volatile AccessStore store;
  private volatile Map<UUID, Entity> configured = Map.of();
  private volatile AccessState state = new AccessState(configured, Stored.NOTHING, "");

  /** Made with the first password, since that takes a while. */
  private static final class Salts {
    static final SecureRandom RANDOM = new SecureRandom();
  }

  /** Changes files of the data directory, one change at a time. */
  public interface Writer {
    void locked(String what, Change change);

    /** What is done under the lock. */
    interface Change {
      void run(Files files) throws IOException;
    }

    /** Writes files, and deletes those without a text: all or none, and durably. */
    interface Files {
      void change(Map<String, Optional<String>> texts) throws IOException;
    }
  }

  /** Reads nothing yet. */
  public AccessControl(TimeSource time, Supplier<UUID> ids, Disk disk, Writer writer) {
    this(time, ids, disk, writer, inner -> Optional.empty());
  }

  /** The same, with a function that gives the view which owns an inner table. */
  public AccessControl(
      TimeSource time,
      Supplier<UUID> ids,
      Disk disk,
      Writer writer,
      Function<TableName, Optional<TableName>> viewOf) {
    this.viewOf = viewOf;
    this.time = time;
    this.ids = ids;
    this.directory = new DiskStore(disk, writer, random);
    this.store = directory;
    this.quotas = new Quotas(time);
  }

  /** Says that a server has the engine, and which sources its clients may name. */
  public void limitSources(SourceLimits allowed) {
    sourceLimits = Optional.of(allowed);
  }

  /** Empty unless a server has the engine. */
  public Optional<SourceLimits> sourceLimits() {
    return sourceLimits;
  }

  /** Keeps the entities of SQL below a znode from now on. If ZooKeeper is away, they come later. */
  public void replicate(Ensemble ensemble, String root, Function<Runnable, Duty> duties) {
    directory.mark();
    ReplicatedStore replicated =
        new ReplicatedStore(ensemble, root, random, time, () -> gracePeriod, duties);
    replicated.refresh();
    store = replicated;
  }

  /**
   * Lets the users of ZooKeeper work with their last known grants for so long after the engine has
   * noticed that it has lost ZooKeeper. By default their statements fail at once.
   */
  public void gracePeriod(Duration period) {
    gracePeriod = period;
  }

  /** Why the entities of SQL may be out of date, if they may. It makes no request. */
  public Optional<String> staleness() {
    return store.staleness();
  }

  /**
   * Prepares the entities of a server's configuration.
   *
   * @return the step that puts them in the place of the former ones at once; it cannot fail
   */
  public Runnable prepare(List<Entity> entities) {
    Map<UUID, Entity> next = AccessState.byId(entities);
    AccessState trial = new AccessState(next, store.current(), store.name());
    if (trial.all(EntityKind.USER).stream()
        .anyMatch(
            user ->
                !trial
                    .access(user.id(), Optional.empty())
                    .orElseThrow()
                    .permissions()
                    .readsAll())) {
      directory.mark();
    }
    return () -> configured = next;
  }

  /** Whether anybody is, or ever was, meant to have fewer than all rights here. */
  public boolean inUse() {
    return directory.marked();
  }

  /** The entities of this moment. */
  public AccessState state() {
    long renamed = renames.get();
    AccessState known = state;
    Map<UUID, Entity> ofConfiguration = configured;
    AccessStore from = store;
    Stored stored = from.current();
    if (!known.isOf(ofConfiguration, stored)) {
      known =
          new AccessState(
              ofConfiguration,
              stored,
              from.name(),
              () -> renames.get() == renamed ? Optional.empty() : Optional.of(state()),
              viewOf);
      state = known;
    }
    return known;
  }

  public Quotas quotas() {
    return quotas;
  }

  /** The counts behind the limits for all statements of a user. */
  public UserLimits limits() {
    return limits;
  }

  /** The prefixes of the names of custom settings; {@code SQL_} unless others are set. */
  public List<String> customSettingsPrefixes() {
    return customSettingsPrefixes;
  }

  /** Replaces the prefixes of custom settings. Call it before the first user logs in. */
  public void customSettingsPrefixes(List<String> prefixes) {
    customSettingsPrefixes = List.copyOf(prefixes);
  }

  /** The name of the storage that statements write to. */
  public String storage() {
    return store.name();
  }

  /** The directory or znode of {@link #storage}. */
  public String path() {
    return store.path();
  }

  /** Whether all servers with the same znode share the entities of SQL. */
  public boolean replicated() {
    return store instanceof ReplicatedStore;
  }

  /**
   * Logs a user in. The log says why that failed; the client is not told.
   *
   * @throws EngineException AUTHENTICATION_FAILED; QUOTA_EXCEEDED after too many failures;
   *     KEEPER_EXCEPTION if the user is not configured, and ZooKeeper cannot confirm the users
   */
  public Login login(String name, String password, InetAddress from) {
    if (replicated() && !configured.containsKey(Entity.configured(EntityKind.USER, name).id())) {
      store.confirm();
    }
    AccessState now = state();
    Entity user =
        now.find(EntityKind.USER, EntityName.of(name))
            .orElseThrow(() -> failed(name, from, "no such user"));
    Login login = new Login(user.id(), Optional.empty(), from.getHostAddress(), "");
    Optional<String> refusal =
        // The implicit user "default" has all rights and no password, so it keeps to loopback.
        now.isConfigured(user)
                && user.hosts().contains(HostPattern.LOCAL)
                && !from.isLoopbackAddress()
            ? Optional.of("not allowed from this address")
            : Logins.refusal(user, password, from, Instant.ofEpochMilli(time.wallMillis()));
    UserAccess access = now.access(user.id(), Optional.empty()).orElseThrow();
    if (!access.quotas().isEmpty()) {
      quotas.login(access, login, refusal.isPresent());
    }
    if (refusal.isPresent()) {
      throw failed(name, from, refusal.get());
    }
    return login;
  }

  /** Logs why a login has failed, and returns the error for the client. */
  public static EngineException failed(String name, InetAddress from, String why) {
    String shown = name.substring(0, Math.min(name.length(), MAX_LOGGED_CHARS));
    LOG.log(
        System.Logger.Level.WARNING,
        "failed login of user '%s' from %s: %s"
            .formatted(shown.replaceAll("\\p{C}", "?"), from.getHostAddress(), why));
    return EngineException.of(
        ErrorCode.AUTHENTICATION_FAILED,
        "%s: no such user, a wrong password, or not allowed from this address",
        name);
  }

  /**
   * What applies to a session now.
   *
   * @throws EngineException ACCESS_DENIED if its user is gone, or if a stored text that may
   *     restrict the user is not understood; KEEPER_EXCEPTION as for {@link #login}
   */
  public UserAccess of(Login login) {
    if (!configured.containsKey(login.user())) {
      store.confirm();
    }
    AccessState now = state();
    UserAccess access =
        now.access(login.user(), login.roles())
            .orElseThrow(
                () ->
                    new EngineException(
                        ErrorCode.ACCESS_DENIED,
                        "the user of this session has been dropped; log in as another user"));
    if (!now.unreadable().isEmpty() && !now.isConfigured(access.user())) {
      throw EngineException.of(
          ErrorCode.ACCESS_DENIED,
          "the stored access definition %s cannot be parsed and may hold a restriction, so"
              + " only the users of the configuration file can run statements; the server's log"
              + " says what to repair",
          now.unreadable().get(0));
    }
    return access;
  }

  /**
   * Changed entities that are stored in one step with a rename.
   *
   * @param files their contents by path
   * @param stored to be run once the files are written
   */
  public record Followed(Map<String, String> files, Runnable stored) {
    public static final Followed NONE = new Followed(Map.of(), () -> {});
  }

  /** The files with which restrictions follow a rename; none if ZooKeeper has the entities. */
  public Followed follow(Restrictions restrictions) {
    Map<UUID, Optional<Entity>> changes =
        replicated() ? Map.of() : changes(restrictions, directory.current());
    if (changes.isEmpty()) {
      return Followed.NONE;
    }
    Map<String, String> files = new TreeMap<>();
    directory.texts(changes).forEach((path, text) -> files.put(path, text.orElseThrow()));
    return new Followed(
        files,
        () -> {
          directory.stored(changes);
          renames.incrementAndGet();
        });
  }

  /** Makes restrictions follow in a step of their own, before the new names exist. */
  public void change(Restrictions restrictions) {
    store.change("restrict a new name", stored -> changes(restrictions, stored));
    renames.incrementAndGet();
  }

  /** The entities as they would be after restrictions have followed. Nothing is stored. */
  public AccessState stateAfter(Restrictions restrictions) {
    Stored stored = store.current();
    return new AccessState(configured, stored.with(changes(restrictions, stored)), storage());
  }

  /** Refuses a change that restrictions could not follow. */
  public void check(Restrictions restrictions) {
    changes(restrictions, store.current());
  }

  private Map<UUID, Optional<Entity>> changes(Restrictions restrictions, Stored stored) {
    return new AccessChanges(new AccessState(configured, stored, storage()), storage(), ids, random)
        .of(restrictions, replicated());
  }

  /**
   * Reads the files of {@link AccessBackup}, and returns the step that stores their entities.
   *
   * @param onlyNew whether a name that is taken is refused now
   * @param replace whether the step replaces the entity that has such a name
   * @param leftOut gets the reason for what is not understood; it may throw
   */
  public Runnable planRestore(
      List<String> files,
      List<RestrictedTables.Identity> tables,
      boolean onlyNew,
      boolean replace,
      Consumer<EngineException> leftOut) {
    AccessBackup backup = new AccessBackup(files, random, leftOut);
    if (onlyNew) {
      store.confirm();
      backup.requireNew(state());
    }
    backup.followRenames(tables, ids, leftOut);
    return () ->
        store.change(
            "restore users",
            stored ->
                new AccessChanges(
                        new AccessState(configured, stored, storage()), storage(), ids, random)
                    .of(backup, replace));
  }

  /** A statement with its passwords salted and hashed. */
  public AccessStatement.Define hashed(AccessStatement.Define define) {
    return new AccessStatement.Define(
        define.mode(),
        define.kind(),
        define.names(),
        define.clauses().stream().map(one -> AccessChanges.hashed(one, random)).toList());
  }

  /**
   * Carries out a CREATE, ALTER, DROP, GRANT or REVOKE that {@link AccessRules} has let through.
   *
   * @param by whose statement it is; empty for all rights
   */
  public void change(AccessStatement given, Optional<UserAccess> by) {
    AccessStatement statement =
        given instanceof AccessStatement.Define define ? hashed(define) : given;
    AccessStore to = store;
    to.change(
        "change users or grants",
        stored ->
            new AccessChanges(
                    new AccessState(configured, stored, to.name()), to.name(), ids, random)
                .of(statement, by.map(UserAccess::rights)));
  }
}
