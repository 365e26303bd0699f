package io.coppice.engine.access;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Members;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.Ref;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entities of SQL in a backup. A file has those of one kind, in ClickHouse's form, and then the
 * names of the others that they refer to. Tabs separate the fields.
 *
 * <pre>
 * ID KIND NAME
 * the lines of its {@link EntityText}
 * an empty line
 * …
 * DEPENDENCIES
 * ID KIND NAME
 * </pre>
 *
 * What ClickHouse writes behind the line {@code DEPENDENTS} is ignored. Confined to one thread.
 */
public final class AccessBackup {
  private static final String DEPENDENCIES = "DEPENDENCIES";
  private static final String DEPENDENTS = "DEPENDENTS";

  private final Map<UUID, Entity> entities = new LinkedHashMap<>();
  private final Map<UUID, Name> dependencies = new HashMap<>();

  private final List<String> tableFiles = new ArrayList<>();

  private record Name(EntityKind kind, EntityName name) {}

  /** Why a backup of these entities could free a user of a restriction, if it could. */
  public static Optional<String> obstacle(AccessState state) {
    return state.known()
        ? state.unreadable().stream().findFirst().map(place -> place + " is not understood")
        : Optional.of("they have never been read from ZooKeeper");
  }

  /** The file for one kind; empty text if SQL has made none of it. */
  public static String text(AccessState state, EntityKind kind) {
    StringBuilder text = new StringBuilder();
    Set<UUID> named = new TreeSet<>();
    List<Entity> own = state.all(kind).stream().filter(one -> !state.isConfigured(one)).toList();
    for (Entity entity : own) {
      text.append(heading(entity.id(), entity)).append(EntityText.of(entity)).append('\n');
      withIds(
          entity,
          id -> {
            named.add(id);
            return id;
          });
    }
    own.forEach(entity -> named.remove(entity.id()));
    String others =
        named.stream()
            .flatMap(id -> state.find(id).map(one -> heading(id, one)).stream())
            .collect(Collectors.joining());
    return others.isEmpty() ? text.toString() : text + DEPENDENCIES + "\n" + others;
  }

  private static String heading(UUID id, Entity entity) {
    String name =
        AccessState.fullName(entity.name())
            .replace("\\", "\\\\")
            .replace("\t", "\\t")
            .replace("\n", "\\n");
    return id + "\t" + entity.kind().text() + "\t" + name + "\n";
  }

  private static String unescaped(String name) {
    return Pattern.compile("(?s)\\\\(.)")
        .matcher(name)
        .replaceAll(
            escape ->
                Matcher.quoteReplacement(escape.group(1).replace('t', '\t').replace('n', '\n')));
  }

  /**
   * Reads files. A user who is not understood is left out. Any other such entity may hold a
   * restriction, so then all are.
   *
   * @param leftOut gets the reasons; it may throw
   */
  AccessBackup(List<String> files, RandomGenerator random, Consumer<EngineException> leftOut) {
    for (String file : files) {
      if (RestrictedTables.isFile(file)) {
        tableFiles.add(file);
        continue;
      }
      Optional<String> unknown = read(List.of(file.split("\n", -1)).iterator(), random, leftOut);
      if (unknown.isPresent()) {
        leftOut.accept(notUnderstood(unknown.get(), "no user, role, policy, profile or quota was"));
        entities.clear();
        return;
      }
    }
  }

  /** The parser's error is not quoted, because it may have the hash of a password. */
  private static EngineException notUnderstood(String what, String consequence) {
    return EngineException.of(
        ErrorCode.INCORRECT_ACCESS_ENTITY_DEFINITION,
        "%s in the backup cannot be parsed, so %s restored; run the RESTORE with the"
            + " release that wrote the backup, or create what is missing again",
        what,
        consequence);
  }

  /** Returns what stops the restoring of all entities, if anything does. */
  private Optional<String> read(
      Iterator<String> lines, RandomGenerator random, Consumer<EngineException> leftOut) {
    boolean onlyNames = false;
    while (lines.hasNext()) {
      String line = lines.next();
      if (line.equals(DEPENDENTS)) {
        break;
      }
      onlyNames |= line.equals(DEPENDENCIES);
      if (line.isEmpty() || line.equals(DEPENDENCIES)) {
        continue;
      }
      String[] fields = line.split("\t", 3);
      Optional<EntityKind> kind =
          Stream.of(EntityKind.values())
              .filter(
                  one ->
                      fields.length == 3
                          && one.text().equalsIgnoreCase(fields[1].replace('_', ' ')))
              .findFirst();
      if (kind.isEmpty() || !Stored.isId(fields[0])) {
        return Optional.of("a file of access entities");
      }
      UUID id = UUID.fromString(fields[0]);
      if (onlyNames) {
        dependencies.put(id, new Name(kind.get(), EntityName.of(unescaped(fields[2]))));
        continue;
      }
      try {
        entities.put(id, EntityText.parse(id, paragraph(lines), random));
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        String what = kind.get().noun() + " " + fields[2];
        if (kind.get() != EntityKind.USER) {
          return Optional.of(what);
        }
        leftOut.accept(notUnderstood(what, "that user was not"));
      }
    }
    return Optional.empty();
  }

  /** Takes the lines up to an empty one. */
  private static String paragraph(Iterator<String> lines) {
    return Stream.generate(() -> lines.hasNext() ? lines.next() : "")
        .takeWhile(line -> !line.isEmpty())
        .collect(Collectors.joining("\n"));
  }

  /**
   * Makes the restrictions follow the renames since the backup, or else leaves all entities out.
   */
  void followRenames(
      List<RestrictedTables.Identity> tables,
      Supplier<UUID> ids,
      Consumer<EngineException> leftOut) {
    try {
      RestrictedTables.follow(tableFiles, tables, entities, ids);
    } catch (EngineException e) {
      leftOut.accept(
          e.within(
              "no user, role, policy, profile or quota is restored, because their restrictions cannot follow the renames since the backup"));
      entities.clear();
    }
  }

  /** Throws ACCESS_ENTITY_ALREADY_EXISTS if one of the names is taken. */
  void requireNew(AccessState state) {
    for (Entity entity : entities.values()) {
      if (state.find(entity.kind(), entity.name()).isPresent()) {
        throw EngineException.of(
            ErrorCode.ACCESS_ENTITY_ALREADY_EXISTS, "%s already exists", entity.described());
      }
    }
  }

  /**
   * The entities to store. A new one keeps its id if that is free, so that what still names it
   * applies again. Those of the configuration are never replaced.
   */
  List<Entity> changes(AccessState state, boolean replace, Supplier<UUID> newIds) {
    Map<UUID, UUID> ids = new HashMap<>();
    dependencies.forEach(
        (id, name) -> state.find(name.kind(), name.name()).ifPresent(one -> ids.put(id, one.id())));
    Set<Ref> created = new HashSet<>();
    List<Entity> newUsers = new ArrayList<>();
    for (Entity entity : entities.values()) {
      Optional<Entity> old = state.find(entity.kind(), entity.name());
      UUID id =
          old.map(Entity::id)
              .orElseGet(() -> state.find(entity.id()).isPresent() ? newIds.get() : entity.id());
      ids.put(entity.id(), id);
      if (old.isEmpty()) {
        created.add(new Ref.Id(id));
        if (entity.kind() == EntityKind.USER) {
          newUsers.add(entity);
        }
      }
    }
    Set<UUID> known = new HashSet<>(ids.values());
    List<Entity> changes = new ArrayList<>();
    for (Entity stored : entities.values()) {
      Entity entity = withIds(stored, id -> ids.getOrDefault(id, id));
      Optional<Entity> old = state.find(entity.kind(), entity.name());
      if (old.isEmpty()) {
        changes.add(entity);
      } else if (replace && !state.isConfigured(old.get())) {
        changes.add(sameForOthers(entity, old.get().appliesTo(), known, state));
      } else if (!state.isConfigured(old.get())) {
        Stream<Ref> back =
            entity.appliesTo().all()
                ? newUsers.stream()
                    .filter(user -> isAmong(user, stored.appliesTo()))
                    .map(user -> new Ref.Id(ids.get(user.id())))
                : entity.appliesTo().listed().stream().filter(created::contains);
        changes.add(alsoWith(alsoFor(old.get(), back), entity, created));
      }
    }
    return changes;
  }

  /**
   * A policy, profile or quota that is replaced stays as it was for the users and roles that the
   * backup does not know.
   */
  private static Entity sameForOthers(
      Entity entity, Members before, Set<UUID> known, AccessState state) {
    Predicate<Ref> unknown = ref -> ref instanceof Ref.Id id && !known.contains(id.id());
    Stream<Ref> under =
        before.all()
            ? state.all(EntityKind.USER).stream()
                .filter(user -> before.holds(withRoles(user.id(), state::find)))
                .map(user -> new Ref.Id(user.id()))
            : before.listed().stream();
    Members to = entity.appliesTo();
    return entity.with(
        new Clause.To(
            new Members(
                to.all(),
                joined(to.listed(), under.filter(unknown)),
                joined(to.except(), before.except().stream().filter(unknown)))));
  }

  /** A user, role or profile that stays gets the roles and profiles back that come back. */
  private static Entity alsoWith(Entity kept, Entity stored, Set<Ref> created) {
    Map<UUID, Boolean> roles = new HashMap<>(stored.roles());
    roles.keySet().removeIf(role -> !created.contains(new Ref.Id(role)));
    Members defaults = kept.defaultRoles();
    Map<Boolean, List<Ref>> byDefault =
        roles.keySet().stream()
            .sorted()
            .collect(
                Collectors.partitioningBy(
                    role -> stored.defaultRoles().holds(Set.of(role)),
                    Collectors.mapping(Ref.Id::new, Collectors.toList())));
    roles.putAll(kept.roles());
    List<ProfileElement> profiles =
        stored.settings().stream()
            .filter(
                one ->
                    one instanceof ProfileElement.Parent parent
                        && created.contains(parent.profile())
                        && !kept.settings().contains(one))
            .toList();
    return kept.withGrants(kept.rights(), roles)
        .with(new Clause.Settings(Clause.Edit.ADD, profiles))
        .with(
            new Clause.DefaultRoles(
                new Members(
                    defaults.all(),
                    joined(defaults.listed(), byDefault.get(true).stream()),
                    joined(
                        defaults.except(),
                        byDefault.get(false).stream()
                            .filter(any -> defaults.all() && kept.kind() == EntityKind.USER)))));
  }

  private static List<Ref> joined(List<Ref> first, Stream<Ref> more) {
    return Stream.concat(first.stream(), more).distinct().toList();
  }

  /** Whether a set holds a user of the backup, who has the roles that the backup grants. */
  private boolean isAmong(Entity user, Members members) {
    return members.holds(withRoles(user.id(), id -> Optional.ofNullable(entities.get(id))));
  }

  /** The ids of a user and of all its roles. */
  private static Set<UUID> withRoles(UUID user, Function<UUID, Optional<Entity>> find) {
    Set<UUID> found = new HashSet<>();
    for (Deque<UUID> open = new ArrayDeque<>(List.of(user)); !open.isEmpty(); ) {
      UUID id = open.remove();
      if (found.add(id)) {
        find.apply(id).ifPresent(one -> open.addAll(one.roles().keySet()));
      }
    }
    return found;
  }

  /**
   * A policy, profile or quota that stays must still apply to the users and roles that come back.
   */
  private static Entity alsoFor(Entity kept, Stream<Ref> more) {
    Members to = kept.appliesTo();
    return kept.with(new Clause.To(new Members(to.all(), joined(to.listed(), more), to.except())));
  }

  /** An entity with other ids for itself and for all that it names. */
  private static Entity withIds(Entity entity, UnaryOperator<UUID> other) {
    Map<UUID, Boolean> roles = new HashMap<>();
    entity.roles().forEach((role, admin) -> roles.put(other.apply(role), admin));
    List<Clause> clauses =
        entity.clauses().stream()
            .map(
                clause ->
                    clause.map(
                        (ref, kinds) ->
                            Optional.of(
                                ref instanceof Ref.Id id ? new Ref.Id(other.apply(id.id())) : ref)))
            .toList();
    return new Entity(
        other.apply(entity.id()), entity.kind(), entity.name(), clauses, entity.rights(), roles);
  }
}
