package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Members;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Ref;
import io.coppice.language.access.Right;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All entities at one moment: those of the configuration, and those of SQL. Thread-safe. */
public final class AccessState {
  /** The storage of the configuration's entities, by ClickHouse's name. */
  public static final String CONFIGURATION = "users_xml";

  private static final int MAX_CACHED = 10_000;

  private final Map<UUID, Entity> configured;
  private final Stored stored;
  private final String storage;
  private final Supplier<Optional<AccessState>> afterRenames;
  private final Map<EntityKind, Map<EntityName, Entity>> named = new EnumMap<>(EntityKind.class);

  /** Configured profiles with a dot in their name, by the id that release ba281d02 gave them. */
  private final Map<UUID, Entity> byFormerId = new HashMap<>();

  private final Map<Subject, UserAccess> users = new ConcurrentHashMap<>();

  private final Function<TableName, Optional<TableName>> viewOf;

  private record Subject(
      UUID user, Optional<Set<UUID>> roles, Map<List<String>, List<String>> innerTables) {}

  AccessState(Map<UUID, Entity> configured, Stored stored, String storage) {
    this(configured, stored, storage, Optional::empty, inner -> Optional.empty());
  }

  /**
   * @param afterRenames gives the present state, if restrictions have followed a rename since this
   * @param viewOf gives the view that owns an inner table now
   */
  AccessState(
      Map<UUID, Entity> configured,
      Stored stored,
      String storage,
      Supplier<Optional<AccessState>> afterRenames,
      Function<TableName, Optional<TableName>> viewOf) {
    this.viewOf = viewOf;
    this.afterRenames = afterRenames;
    this.configured = configured;
    this.stored = stored;
    this.storage = storage;
    Stream.of(EntityKind.values()).forEach(kind -> named.put(kind, new HashMap<>()));
    // The configuration hides an entity of SQL that has the same name.
    Stream.concat(stored.entities().values().stream(), configured.values().stream())
        .forEach(entity -> named.get(entity.kind()).put(entity.name(), entity));
    for (Entity entity : configured.values()) {
      if (entity.kind() == EntityKind.SETTINGS_PROFILE && entity.name().name().contains(".")) {
        byFormerId.put(Entity.configuredId(entity.kind(), entity.name().name()), entity);
      }
    }
  }

  /** The entities of a configuration alone. */
  public static AccessState of(List<Entity> configured) {
    return new AccessState(byId(configured), Stored.NOTHING, "");
  }

  static Map<UUID, Entity> byId(List<Entity> entities) {
    return entities.stream().collect(Collectors.toUnmodifiableMap(Entity::id, one -> one));
  }

  /** A name as system tables and znodes have it. */
  public static String fullName(EntityName name) {
    return name.on().isEmpty()
        ? name.name()
        : Identifiers.backQuoteIfNeeded(name.name())
            + " ON "
            + new Right(Privilege.SELECT, name.on()).target();
  }

  @SuppressWarnings("ReferenceEquality") // both are replaced, never changed
  boolean isOf(Map<UUID, Entity> otherConfigured, Stored otherStored) {
    return configured == otherConfigured && stored == otherStored;
  }

  /** The present state, if restrictions have followed a rename since this one. */
  Optional<AccessState> afterRenames() {
    return afterRenames.get().filter(now -> !now.equals(this));
  }

  List<String> unreadable() {
    return stored.unreadable();
  }

  /** False while the entities of SQL have never been read from ZooKeeper. */
  boolean known() {
    return stored.known();
  }

  /** A sentence for each stored text that is not understood. */
  public List<String> problems() {
    return stored.problems();
  }

  public Optional<Entity> find(UUID id) {
    return Optional.ofNullable(configured.getOrDefault(id, stored.entities().get(id)))
        .or(() -> Optional.ofNullable(byFormerId.get(id)));
  }

  public Optional<Entity> find(EntityKind kind, EntityName name) {
    return Optional.ofNullable(named.get(kind).get(name));
  }

  /** An entity; the error of its kind if there is none. */
  public Entity require(EntityKind kind, EntityName name) {
    return find(kind, name)
        .orElseThrow(
            () ->
                EngineException.of(kind.unknown(), "there is no %s %s", kind.noun(), name.text()));
  }

  /** The entity of one of some kinds that a name or an id means. */
  public Entity require(Ref ref, List<EntityKind> kinds) {
    Optional<Entity> found =
        ref instanceof Ref.Named name
            ? kinds.stream()
                .flatMap(kind -> find(kind, EntityName.of(name.name())).stream())
                .findFirst()
            : ref instanceof Ref.Id id
                ? find(id.id()).filter(one -> kinds.contains(one.kind()))
                : Optional.empty();
    return found.orElseThrow(
        () ->
            EngineException.of(
                kinds.get(kinds.size() - 1).unknown(),
                "there is no %s %s",
                kinds.stream().map(EntityKind::noun).collect(Collectors.joining(" or ")),
                ref.text()));
  }

  /** The entities that a set names. */
  public List<Entity> require(Members members, List<EntityKind> kinds) {
    Set<UUID> except =
        members.except().stream().map(ref -> require(ref, kinds).id()).collect(Collectors.toSet());
    Stream<Entity> listed =
        members.all()
            ? kinds.stream().flatMap(kind -> all(kind).stream())
            : members.listed().stream().map(ref -> require(ref, kinds));
    return listed.filter(one -> !except.contains(one.id())).distinct().toList();
  }

  /** The entities of a kind in the order of their names. */
  public List<Entity> all(EntityKind kind) {
    return named.get(kind).values().stream()
        .sorted(Comparator.comparing(one -> fullName(one.name())))
        .toList();
  }

  public boolean hasRowPolicies() {
    return !named.get(EntityKind.ROW_POLICY).isEmpty();
  }

  public boolean isConfigured(Entity entity) {
    return configured.containsKey(entity.id());
  }

  /** The name of the storage that holds an entity. */
  public String storage(Entity entity) {
    return isConfigured(entity) ? CONFIGURATION : storage;
  }

  /** A reference by name; empty if the entity has been dropped. */
  public Optional<Ref> byName(Ref ref) {
    return ref instanceof Ref.Id id
        ? find(id.id()).map(one -> new Ref.Named(one.name().name()))
        : Optional.of(ref);
  }

  /** The CREATE statement of an entity, without its secrets. */
  public String definition(Entity entity) {
    List<Clause> clauses =
        entity.clauses().stream()
            .map(
                one ->
                    one instanceof Clause.Identified by
                        ? new Clause.Identified(false, by.methods(), true)
                        : one)
            .map(one -> one.map((ref, kinds) -> byName(ref)))
            .toList();
    return new AccessStatement.Define(
            AccessStatement.Mode.CREATE, entity.kind(), List.of(entity.name()), clauses)
        .text();
  }

  /** The lines of SHOW GRANTS. */
  public List<String> grants(Entity entity) {
    return entity.grants(role -> byName(new Ref.Id(role))).stream().map(Statement::text).toList();
  }

  /**
   * What a user or role has with some of its roles; empty if it has been dropped.
   *
   * @param roles empty for its default roles
   */
  public Optional<UserAccess> access(UUID user, Optional<Set<UUID>> roles) {
    if (users.size() > MAX_CACHED) {
      users.clear();
    }
    return find(user)
        .map(
            found -> {
              UserAccess own = access(found, roles, Map.of());
              return own.restrictedInnerTables().isEmpty()
                  ? own
                  : access(found, roles, byView(own.restrictedInnerTables()));
            });
  }

  private UserAccess access(
      Entity user, Optional<Set<UUID>> roles, Map<List<String>, List<String>> innerTables) {
    return users.computeIfAbsent(
        new Subject(user.id(), roles, innerTables),
        any -> new UserAccess(this, user, roles, innerTables));
  }

  /** Inner tables by the views that own them now. */
  Map<List<String>, List<String>> byView(List<List<String>> innerTables) {
    Map<List<String>, List<String>> byView = new HashMap<>();
    for (List<String> inner : innerTables) {
      viewOf
          .apply(TableName.of(inner.get(0), inner.get(1)))
          .ifPresent(view -> byView.put(Restrictions.path(view), inner));
    }
    return byView;
  }
}
