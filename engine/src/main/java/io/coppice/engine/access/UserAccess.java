package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.Ref;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All that applies to a user who has some roles on, worked out once. Thread-safe. */
public final class UserAccess {
  private final AccessState state;
  private final Entity user;
  private final List<Entity> currentRoles;
  private final Map<UUID, Entity> enabledRoles = new LinkedHashMap<>();
  private final Set<UUID> adminOf = new HashSet<>();
  private final Rights rights;
  private final Map<List<String>, List<Entity>> policies = new HashMap<>();
  private final Map<String, ProfileElement.Setting> settings = new LinkedHashMap<>();
  private final Map<UUID, Entity> profiles = new LinkedHashMap<>();
  private final List<ProfileElement.Setting> constraints;
  private final List<Entity> quotas;
  private final Permissions permissions;
  private final Set<List<String>> hiddenInnerTables = new HashSet<>();
  private final List<List<String>> restrictedInnerTables;

  /**
   * The same by view. An inner table is checked under its view's name, which takes on its
   * restrictions.
   */
  private final Map<List<String>, List<String>> innerTables;

  private volatile Map<String, Literal> values;

  UserAccess(
      AccessState state,
      Entity user,
      Optional<Set<UUID>> chosen,
      Map<List<String>, List<String>> innerTables) {
    this.innerTables = innerTables;
    this.state = state;
    this.user = user;
    currentRoles =
        granted(user)
            .filter(
                role -> chosen.map(ids -> ids.contains(role.id())).orElseGet(() -> isDefault(role)))
            .toList();
    Deque<Entity> waiting = new ArrayDeque<>(currentRoles);
    while (!waiting.isEmpty()) {
      Entity role = waiting.removeFirst();
      if (enabledRoles.putIfAbsent(role.id(), role) == null) {
        granted(role).forEach(waiting::add);
      }
    }
    List<Entity> holders = Stream.concat(enabledRoles.values().stream(), Stream.of(user)).toList();
    Set<UUID> ids = holders.stream().map(Entity::id).collect(Collectors.toSet());
    Rights stored = holders.stream().map(Entity::rights).reduce(Rights.NONE, Rights::plus);
    Rights left = stored;
    for (Map.Entry<List<String>, List<String>> view : innerTables.entrySet()) {
      Rights revoked = stored.revokedOn(view.getValue());
      if (revoked.has(Privilege.SELECT, List.of())) {
        // As with a target after TO, the view stays readable.
        hiddenInnerTables.add(view.getValue());
        revoked = revoked.except(Privilege.SELECT);
      }
      left = left.without(view.getKey(), revoked);
    }
    rights = left;
    for (Entity holder : holders) {
      holder.roles().keySet().stream().filter(holder.roles()::get).forEach(adminOf::add);
    }
    applying(EntityKind.ROW_POLICY, ids)
        .filter(policy -> policy.condition().isPresent())
        .forEach(
            policy ->
                policies.computeIfAbsent(policy.name().on(), on -> new ArrayList<>()).add(policy));
    restrictedInnerTables =
        Stream.concat(policies.keySet().stream(), stored.tables())
            .filter(path -> path.size() == 2 && path.get(1).startsWith(".inner"))
            .filter(
                path -> policies.containsKey(path) || !stored.revokedOn(path).equals(Rights.NONE))
            .distinct()
            .toList();
    quotas =
        applying(EntityKind.QUOTA, ids)
            .filter(quota -> quota.clause(Clause.Limits.class).isPresent())
            .toList();
    state.find(EntityKind.SETTINGS_PROFILE, EntityName.of("default")).ifPresent(this::apply);
    applying(EntityKind.SETTINGS_PROFILE, ids).forEach(this::apply);
    holders.forEach(this::apply);
    constraints =
        Stream.concat(
                chosen.stream()
                    .flatMap(
                        any ->
                            new UserAccess(state, user, Optional.empty(), Map.of())
                                .constraints.stream()),
                settings.values().stream().filter(ProfileElement.Setting::constrains))
            .distinct()
            .toList();
    permissions = Permissions.of(this, rights, hasPolicyIn(List.of()));
  }

  private Stream<Entity> granted(Entity holder) {
    return holder.roles().keySet().stream()
        .flatMap(id -> state.find(id).stream())
        .sorted(Comparator.comparing(role -> role.name().name()));
  }

  private Stream<Entity> applying(EntityKind kind, Set<UUID> ids) {
    return state.all(kind).stream().filter(one -> one.appliesTo().holds(ids));
  }

  /** A profile counts where it is named first, which also ends a cycle. */
  private void apply(Entity holder) {
    if (holder.kind() == EntityKind.SETTINGS_PROFILE
        && profiles.putIfAbsent(holder.id(), holder) != null) {
      return;
    }
    for (ProfileElement element : holder.settings()) {
      if (element instanceof ProfileElement.Setting setting) {
        settings.merge(setting.name(), setting, (earlier, later) -> later.over(earlier));
      } else if (((ProfileElement.Parent) element).profile() instanceof Ref.Id parent) {
        state.find(parent.id()).ifPresent(this::apply);
      }
    }
  }

  /** Whether a table is an inner table that may be read only through its view. */
  public boolean hidesInnerTable(List<String> table) {
    return hiddenInnerTables.contains(table);
  }

  List<List<String>> restrictedInnerTables() {
    return restrictedInnerTables;
  }

  /** The restricted inner table of a view, or of the view that has a column. */
  Optional<List<String>> innerTableOf(List<String> path) {
    return Optional.ofNullable(innerTables.get(path.subList(0, Math.min(2, path.size()))));
  }

  /** The moment that it is of. */
  public AccessState state() {
    return state;
  }

  public Entity user() {
    return user;
  }

  public String name() {
    return user.name().name();
  }

  /** The roles that are granted to the user directly. */
  public List<Entity> grantedRoles() {
    return granted(user).toList();
  }

  public List<Entity> currentRoles() {
    return currentRoles;
  }

  /** The current roles, and the roles that those have. */
  public List<Entity> enabledRoles() {
    return List.copyOf(enabledRoles.values());
  }

  public boolean isDefault(Entity role) {
    return user.roles().containsKey(role.id()) && user.defaultRoles().holds(Set.of(role.id()));
  }

  /** Whether the user has a role with the admin option. */
  public boolean isAdminOf(Entity role) {
    return adminOf.contains(role.id());
  }

  public Rights rights() {
    return rights;
  }

  /** The settings of the user's profiles, roles and own definition, of which the last wins. */
  public List<ProfileElement.Setting> settings() {
    return List.copyOf(settings.values());
  }

  /** What the settings are for a session. They are parsed once, when they are first asked for. */
  public Map<String, Literal> values(
      Function<List<ProfileElement.Setting>, Map<String, Literal>> parser) {
    if (values == null) {
      values = Collections.unmodifiableMap(parser.apply(settings()));
    }
    return values;
  }

  /** The constraints under the default roles, which SET ROLE never lifts, then the current ones. */
  public List<ProfileElement.Setting> constraints() {
    return constraints;
  }

  public List<Entity> quotas() {
    return quotas;
  }

  public Permissions permissions() {
    return permissions;
  }

  /**
   * The condition on the rows of a table: one of the permissive policies, if there are any, and all
   * restrictive ones. Empty if no policy applies.
   */
  Optional<Expression> rowFilter(List<String> path) {
    return chain(
        "and",
        Stream.concat(Stream.of(path), innerTableOf(path).filter(policies::containsKey).stream())
            .flatMap(table -> ownRowFilter(table).stream())
            .toList());
  }

  private Optional<Expression> ownRowFilter(List<String> path) {
    Map<Boolean, List<Expression>> conditions =
        Stream.of(path.subList(0, 1), path)
            .distinct()
            .flatMap(on -> policies.getOrDefault(on, List.of()).stream())
            .collect(
                Collectors.partitioningBy(
                    Entity::restrictive,
                    Collectors.mapping(
                        policy -> policy.condition().orElseThrow(), Collectors.toList())));
    List<Expression> permissive = conditions.get(false);
    Optional<Expression> any =
        permissive.stream().anyMatch(UserAccess::isTrue)
            ? Optional.empty()
            : chain("or", permissive);
    return chain(
        "and",
        Stream.concat(any.stream(), conditions.get(true).stream().filter(one -> !isTrue(one)))
            .toList());
  }

  /**
   * Refuses a table that has got its name, and with it restrictions, since this moment. A statement
   * keeps the rights that it began with, but finds its tables later.
   */
  void requireNotRenamed(List<String> table) {
    Optional<UserAccess> later =
        state
            .afterRenames()
            .flatMap(
                now ->
                    now.access(
                        user.id(),
                        Optional.of(
                            currentRoles.stream().map(Entity::id).collect(Collectors.toSet()))));
    boolean otherInnerTable =
        !restrictedInnerTables.isEmpty()
            && !Objects.equals(
                state.byView(restrictedInnerTables).get(table), innerTables.get(table));
    if (otherInnerTable
        || (later.isPresent()
            && !(later.get().rights.at(table).equals(rights.at(table))
                && later.get().rowFilter(table).equals(rowFilter(table))))) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "%s or a column of it was renamed while the statement ran; run it again",
          String.join(".", table));
    }
  }

  /** Whether the user may read something of a table that was hidden at an earlier moment. */
  public boolean mayReadMoreThanIn(AccessState earlier, List<String> table) {
    UserAccess then =
        earlier
            .access(
                user.id(),
                Optional.of(currentRoles.stream().map(Entity::id).collect(Collectors.toSet())))
            .orElse(null);
    if (then == null) {
      return true;
    }
    Rights gained = rights.at(table).minus(then.rights.at(table));
    // ALTER DELETE lets a user read the rows that are marked as deleted.
    return Stream.of(Privilege.SELECT, Privilege.DICT_GET, Privilege.named("ALTER DELETE"))
            .anyMatch(one -> gained.hasAny(one.bits(table.size()), List.of()))
        || then.mayHaveUnknownPolicy(table)
        || !hiddenInnerTables.containsAll(then.hiddenInnerTables)
        || (then.rowFilter(table).isPresent() && !then.rowFilter(table).equals(rowFilter(table)));
  }

  static boolean isTrue(Expression condition) {
    return condition.bare() instanceof Literal value && value.text().matches("1|true");
  }

  /**
   * Whether policies that were never read from ZooKeeper could restrict something. They do not stop
   * a user who could drop them, or the reading of system tables.
   */
  boolean mayHaveUnknownPolicy(List<String> path) {
    return !state.known()
        && !rights.has(Permissions.DROP_POLICY, path)
        && (path.isEmpty() || !path.get(0).matches("system|(?i)information_schema"));
  }

  /** Whether a policy restricts a table, or any table of a database, or any at all. */
  boolean hasPolicyIn(List<String> path) {
    if (mayHaveUnknownPolicy(path)) {
      return true;
    }
    return path.size() == 2
        ? rowFilter(path).isPresent()
        : policies.keySet().stream()
            .anyMatch(on -> on.subList(0, path.size()).equals(path) && rowFilter(on).isPresent());
  }

  static Optional<Expression> chain(String function, List<Expression> operands) {
    return operands.size() < 2
        ? operands.stream().findFirst()
        : Optional.of(Expression.FunctionCall.of(function, operands.toArray(Expression[]::new)));
  }
}
