package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Members;
import io.coppice.language.access.Ref;
import io.coppice.language.statement.AccessStatement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** What one CREATE, ALTER, DROP, GRANT or REVOKE does to the entities of a moment. Used once. */
final class AccessChanges {
  static final List<EntityKind> GRANTEES = List.of(EntityKind.USER, EntityKind.ROLE);
  static final List<EntityKind> ROLES = List.of(EntityKind.ROLE);

  private final AccessState state;
  private final String storage;
  private final Supplier<UUID> ids;
  private final RandomGenerator random;
  private final Map<UUID, Optional<Entity>> changes = new LinkedHashMap<>();
  private final Set<EntityName> newNames = new HashSet<>();

  AccessChanges(AccessState state, String storage, Supplier<UUID> ids, RandomGenerator random) {
    this.random = random;
    this.state = state;
    this.storage = storage;
    this.ids = ids;
  }

  /** A clause with its passwords salted and hashed. */
  static Clause hashed(Clause clause, RandomGenerator random) {
    return clause instanceof Clause.Identified by
        ? new Clause.Identified(
            by.add(), by.methods().stream().map(one -> one.hashed(random)).toList(), false)
        : clause;
  }

  /**
   * The new entities, and an empty one for each drop.
   *
   * @param givable all that CURRENT GRANTS may give; empty for no limit
   */
  Map<UUID, Optional<Entity>> of(AccessStatement statement, Optional<Rights> givable) {
    if (statement instanceof AccessStatement.Define define) {
      define.names().stream().distinct().forEach(name -> define(define, name));
    } else if (statement instanceof AccessStatement.Remove remove) {
      for (EntityName name : remove.names()) {
        if (!remove.ifExists() || state.find(remove.kind(), name).isPresent()) {
          changes.put(changeable(state.require(remove.kind(), name)).id(), Optional.empty());
        }
      }
    } else {
      AccessStatement.Grant grant = (AccessStatement.Grant) statement;
      for (Entity grantee : state.require(grant.to(), GRANTEES)) {
        if (!grant.to().all() || !state.isConfigured(grantee)) {
          put(
              grant.rights().isEmpty()
                  ? withRoles(changeable(grantee), grant)
                  : withRights(changeable(grantee), grant, givable));
        }
      }
    }
    return changes;
  }

  /** The new entities with which restrictions follow a rename. */
  Map<UUID, Optional<Entity>> of(Restrictions restrictions, boolean shared) {
    restrictions.changes(state, shared, ids).forEach(this::put);
    return changes;
  }

  /** The new entities of a RESTORE. */
  Map<UUID, Optional<Entity>> of(AccessBackup backup, boolean replace) {
    backup.changes(state, replace, ids).forEach(this::put);
    return changes;
  }

  /** A stored text that is not understood would stop all users, so it is read back first. */
  private void put(Entity entity) {
    String text = EntityText.of(entity);
    if (state.find(entity.id()).map(EntityText::of).filter(text::equals).isEmpty()) {
      if (text.length() > EntityText.MAX_CHARS) {
        throw EngineException.of(
            ErrorCode.LIMIT_EXCEEDED,
            "%s would take more than %d characters to store, with its grants and settings;"
                + " grant whole databases, or use several roles",
            entity.described(),
            EntityText.MAX_CHARS);
      }
      changes.put(entity.id(), Optional.of(EntityText.parse(entity.id(), text, random)));
    }
  }

  private Entity changeable(Entity entity) {
    if (state.isConfigured(entity)) {
      throw EngineException.of(
          ErrorCode.ACCESS_STORAGE_READONLY,
          "%s is defined in the configuration; change it there",
          entity.described());
    }
    return entity;
  }

  private void define(AccessStatement.Define define, EntityName name) {
    AccessStatement.Mode mode = define.mode();
    Optional<Entity> old = state.find(define.kind(), name);
    if (old.isPresent()
        ? mode == AccessStatement.Mode.CREATE_IF_NOT_EXISTS
        : mode == AccessStatement.Mode.ALTER_IF_EXISTS) {
      return;
    }
    if (old.isPresent() && mode == AccessStatement.Mode.CREATE) {
      throw exists(old.get());
    }
    // A replaced entity keeps its id, so the policies and quotas that name it go on applying.
    Entity entity =
        mode.alters()
            ? changeable(state.require(define.kind(), name))
            : Entity.of(old.map(one -> changeable(one).id()).orElseGet(ids), define.kind(), name);
    for (Clause written : define.clauses()) {
      Clause clause =
          written.map((ref, kinds) -> Optional.of(new Ref.Id(state.require(ref, kinds).id())));
      if (clause instanceof Clause.InStorage in && !in.storage().equals(storage)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "there is no access storage %s to write to; this server stores users and roles"
                + " in %s, so write that name after IN, or leave the IN clause out",
            in.storage(),
            storage);
      }
      if (clause instanceof Clause.DefaultRoles defaults && !defaults.roles().all()) {
        entity = withDefaults(entity, state.require(defaults.roles(), ROLES), mode.alters());
      }
      if (clause instanceof Clause.Settings) {
        entity = withCurrentProfileIds(entity);
      }
      entity = entity.with(clause);
    }
    Optional<Entity> other = state.find(entity.kind(), entity.name());
    if (!newNames.add(entity.name())
        || other.isPresent() && !other.get().id().equals(entity.id())) {
      throw exists(entity);
    }
    put(entity);
  }

  /** ADD and DROP PROFILES compare ids, and a profile may be stored under its former one. */
  private Entity withCurrentProfileIds(Entity entity) {
    return entity
        .clause(Clause.Settings.class)
        .map(
            settings ->
                settings.map(
                    (ref, kinds) ->
                        Optional.of(
                            ref instanceof Ref.Id stored
                                ? new Ref.Id(
                                    state.find(stored.id()).map(Entity::id).orElse(stored.id()))
                                : ref)))
        .map(entity::with)
        .orElse(entity);
  }

  private static EngineException exists(Entity entity) {
    return EngineException.of(
        ErrorCode.ACCESS_ENTITY_ALREADY_EXISTS, "%s already exists", entity.described());
  }

  /** CREATE grants the default roles; for ALTER they must be granted. */
  private static Entity withDefaults(Entity user, List<Entity> defaults, boolean altering) {
    Map<UUID, Boolean> roles = new HashMap<>(user.roles());
    for (Entity role : defaults) {
      if (roles.putIfAbsent(role.id(), false) == null && altering) {
        throw EngineException.of(
            ErrorCode.SET_NON_GRANTED_ROLE,
            "%s is not granted to %s; GRANT it first",
            role.described(),
            user.described());
      }
    }
    return user.withGrants(user.rights(), roles);
  }

  private static Entity withRights(
      Entity grantee, AccessStatement.Grant grant, Optional<Rights> givable) {
    Rights rights =
        grant.current() && givable.isPresent()
            ? (grant.replace() ? Rights.NONE : grantee.rights())
                .plus(
                    Rights.of(grant.rights(), true).common(givable.get().grantable(grant.option())))
            : grantee.rights().after(grant);
    return grantee.withGrants(rights, grantee.roles());
  }

  private Entity withRoles(Entity grantee, AccessStatement.Grant grant) {
    Map<UUID, Boolean> roles = new HashMap<>(grant.replace() ? Map.of() : grantee.roles());
    roles.keySet().removeIf(id -> state.find(id).isEmpty());
    for (Entity role : state.require(grant.roles(), ROLES)) {
      if (!grant.revoke()) {
        UserAccess within = state.access(role.id(), Optional.empty()).orElseThrow();
        if (Stream.concat(Stream.of(role), within.enabledRoles().stream())
            .anyMatch(one -> one.id().equals(grantee.id()))) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "%s would be granted to itself, directly or through other roles; roles must not"
                  + " form a cycle",
              grantee.described());
        }
        roles.merge(role.id(), grant.option(), Boolean::logicalOr);
      } else if (grant.option()) {
        roles.replace(role.id(), false);
      } else {
        roles.remove(role.id());
      }
    }
    Members defaults = grantee.defaultRoles();
    List<Ref> kept =
        defaults.listed().stream()
            .filter(ref -> ref instanceof Ref.Id role && roles.containsKey(role.id()))
            .toList();
    return grantee
        .withGrants(grantee.rights(), roles)
        .with(new Clause.DefaultRoles(new Members(defaults.all(), kept, defaults.except())));
  }
}
