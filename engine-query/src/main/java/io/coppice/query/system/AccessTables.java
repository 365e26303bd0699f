package io.coppice.query.system;

import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Logins;
import io.coppice.engine.access.Quotas;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.HostPattern;
import io.coppice.language.access.Members;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.QuotaResource;
import io.coppice.language.access.Ref;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.SettingType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The tables about users, roles, grants, row policies, settings profiles and quotas. Stateless. */
public final class AccessTables {
  private static final List<EntityKind> GRANTEES = List.of(EntityKind.USER, EntityKind.ROLE);

  /** The kinds of entities that each table tells of. */
  static final Map<String, List<EntityKind>> KINDS =
      Map.of(
          "users", List.of(EntityKind.USER),
          "roles", List.of(EntityKind.ROLE),
          "grants", GRANTEES,
          "role_grants", GRANTEES,
          "row_policies", List.of(EntityKind.ROW_POLICY),
          "settings_profiles", List.of(EntityKind.SETTINGS_PROFILE),
          "settings_profile_elements",
              List.of(EntityKind.USER, EntityKind.ROLE, EntityKind.SETTINGS_PROFILE),
          "quotas", List.of(EntityKind.QUOTA),
          "quota_limits", List.of(EntityKind.QUOTA),
          "quotas_usage", List.of(EntityKind.QUOTA));

  private AccessTables() {}

  /** The privilege that shows the entities of a kind. */
  public static Privilege showing(EntityKind kind) {
    return Privilege.named("SHOW " + kind.plural());
  }

  static void addTo(Map<String, SystemTables.Source> sources) {
    Map.<String, BiFunction<AccessState, Entity, Stream<SystemRow>>>of(
            "users", (state, user) -> Stream.of(user(state, user)),
            "roles", (state, role) -> Stream.of(named(state, role)),
            "grants", (state, grantee) -> grants(grantee),
            "role_grants", AccessTables::roleGrants,
            "row_policies", (state, policy) -> Stream.of(policy(state, policy)),
            "settings_profiles",
                (state, profile) ->
                    Stream.of(
                        applied(state, profile).set("num_elements", profile.settings().size())),
            "settings_profile_elements", AccessTables::elements,
            "quotas", (state, quota) -> Stream.of(quota(state, quota)),
            "quota_limits",
                (state, quota) ->
                    quota.all(Clause.Limits.class).map(limits -> limits(quota, limits)))
        .forEach((table, rows) -> sources.put(table, asked -> ofEntities(table, rows, asked)));
    sources.put("quotas_usage", AccessTables::allUsage);
    sources.put("quota_usage", asked -> ownUsage(asked).stream().map(AccessTables::usage).toList());
    sources.put("current_roles", asked -> roles(asked, UserAccess::currentRoles));
    sources.put("enabled_roles", asked -> roles(asked, UserAccess::enabledRoles));
    sources.put(
        "privileges", asked -> Privilege.all().stream().map(AccessTables::privilege).toList());
    sources.put("user_directories", asked -> directories(asked.engine().access()));
  }

  private static List<SystemRow> ofEntities(
      String table,
      BiFunction<AccessState, Entity, Stream<SystemRow>> rows,
      SystemTables.Asked asked) {
    AccessState state = asked.engine().access().state();
    boolean all = asked.access().hasAny(Privilege.SELECT, List.of(SystemTables.DATABASE, table));
    return KINDS.get(table).stream()
        .flatMap(kind -> state.all(kind).stream())
        .filter(entity -> all || asked.access().has(showing(entity.kind()), entity.name().on()))
        .flatMap(entity -> rows.apply(state, entity))
        .toList();
  }

  private static SystemRow named(AccessState state, Entity entity) {
    return new SystemRow()
        .set("name", AccessState.fullName(entity.name()))
        .set("id", entity.id())
        .set("storage", state.storage(entity));
  }

  private static SystemRow members(
      SystemRow row, AccessState state, String prefix, String all, Members members) {
    Members named = members.map(state::byName);
    Function<List<Ref>, List<String>> names =
        refs -> refs.stream().map(ref -> ((Ref.Named) ref).name()).toList();
    return row.set(prefix + all, named.all())
        .set(prefix + "list", names.apply(named.listed()))
        .set(prefix + "except", names.apply(named.except()));
  }

  private static SystemRow applied(AccessState state, Entity entity) {
    return members(named(state, entity), state, "apply_to_", "all", entity.appliesTo());
  }

  private static SystemRow user(AccessState state, Entity user) {
    SystemRow row =
        named(state, user)
            .set("auth_type", user.methods().stream().map(method -> method.kind().shown()).toList())
            .set("auth_params", user.methods().stream().map(method -> "{}").toList())
            .numbers(
                "valid_until",
                user.methods().stream()
                    .map(
                        method ->
                            method
                                .validUntil()
                                .flatMap(Logins::expiry)
                                .map(Instant::getEpochSecond)
                                .orElse(0L))
                    .map(seconds -> Math.max(0, Math.min(seconds, 0xffffffffL)))
                    .toList())
            .set("default_database", user.defaultDatabase());
    Map<String, List<String>> hosts = new HashMap<>();
    for (HostPattern host : user.hosts()) {
      String column =
          switch (host.kind()) {
            case ANY, IP -> "host_ip";
            case LOCAL, NAME -> "host_names";
            case REGEXP -> "host_names_regexp";
            case LIKE -> "host_names_like";
          };
      hosts
          .computeIfAbsent(column, any -> new ArrayList<>())
          .add(
              host.equals(HostPattern.ANY)
                  ? "::/0"
                  : host.equals(HostPattern.LOCAL) ? "localhost" : host.value());
    }
    hosts.forEach(row::set);
    members(row, state, "default_roles_", "all", user.defaultRoles());
    return members(row, state, "grantees_", "any", user.grantees());
  }

  private static SystemRow ofHolder(Entity holder) {
    return new SystemRow()
        .set(
            holder.kind() == EntityKind.SETTINGS_PROFILE
                ? "profile_name"
                : holder.kind().noun() + "_name",
            holder.name().name());
  }

  private static Stream<SystemRow> grants(Entity grantee) {
    return grantee.rights().entries().stream()
        .map(
            entry -> {
              SystemRow row =
                  ofHolder(grantee)
                      .set("access_type", entry.right().privilege())
                      .set("is_partial_revoke", entry.revoke())
                      .set("grant_option", entry.option());
              List<String> path = entry.right().path();
              List<String> columns =
                  entry.right().privilege().parameterized()
                      ? List.of("access_object")
                      : List.of("database", "table", "column");
              IntStream.range(0, path.size()).forEach(i -> row.set(columns.get(i), path.get(i)));
              return row;
            });
  }

  private static Stream<SystemRow> roleGrants(AccessState state, Entity grantee) {
    return grantee.roles().keySet().stream()
        .flatMap(id -> state.find(id).stream())
        .map(
            role ->
                ofHolder(grantee)
                    .set("granted_role_name", role.name().name())
                    .set("granted_role_id", role.id())
                    .set("granted_role_is_default", grantee.defaultRoles().holds(Set.of(role.id())))
                    .set("with_admin_option", grantee.roles().get(role.id()).booleanValue()));
  }

  private static SystemRow policy(AccessState state, Entity policy) {
    List<String> on = policy.name().on();
    return applied(state, policy)
        .set("short_name", policy.name().name())
        .set("database", on.get(0))
        .set("table", on.size() > 1 ? on.get(1) : "")
        .set("select_filter", policy.condition().map(Expression::text))
        .set("is_restrictive", policy.restrictive());
  }

  private static Stream<SystemRow> elements(AccessState state, Entity holder) {
    List<SystemRow> rows = new ArrayList<>();
    for (ProfileElement element : holder.settings()) {
      SystemRow row = ofHolder(holder).set("index", rows.size());
      if (element instanceof ProfileElement.Setting setting) {
        rows.add(
            row.set("setting_name", setting.name())
                .set("value", setting.value().map(SettingType::text))
                .set("min", setting.min().map(SettingType::text))
                .set("max", setting.max().map(SettingType::text))
                .set("writability", setting.writability()));
      } else {
        state
            .byName(((ProfileElement.Parent) element).profile())
            .ifPresent(parent -> rows.add(row.set("inherit_profile", ((Ref.Named) parent).name())));
      }
    }
    return rows.stream();
  }

  private static SystemRow quota(AccessState state, Entity quota) {
    return applied(state, quota)
        .set("keys", quota.keys())
        .numbers("durations", quota.all(Clause.Limits.class).map(Clause.Limits::seconds).toList());
  }

  private static SystemRow limits(Entity quota, Clause.Limits limits) {
    SystemRow row =
        new SystemRow()
            .set("quota_name", quota.name().name())
            .set("duration", limits.seconds())
            .set("is_randomized_interval", limits.randomized());
    Stream.of(QuotaResource.values())
        .filter(resource -> limits.most(resource) > 0)
        .forEach(
            resource -> row.set("max_" + resource.text(), resource.text(limits.most(resource))));
    return row;
  }

  private static SystemRow usage(Quotas.Usage usage) {
    SystemRow row =
        limits(usage.quota(), usage.limits())
            .set("quota_key", usage.key())
            .time("start_time", Math.max(0, usage.endSeconds() - usage.limits().seconds()) * 1000)
            .time("end_time", Math.min(usage.endSeconds(), 0xffffffffL) * 1000);
    Stream.of(QuotaResource.values())
        .forEach(resource -> row.set(resource.text(), resource.text(usage.used(resource))));
    return row;
  }

  private static List<Quotas.Usage> ownUsage(SystemTables.Asked asked) {
    AccessControl control = asked.engine().access();
    return asked
        .login()
        .map(login -> control.quotas().of(control.of(login), login))
        .orElse(List.of());
  }

  private static List<SystemRow> allUsage(SystemTables.Asked asked) {
    AccessControl control = asked.engine().access();
    Set<String> own =
        ownUsage(asked).stream()
            .map(one -> one.quota().id() + one.key())
            .collect(Collectors.toSet());
    return control.quotas().all().stream()
        .filter(one -> control.state().find(one.quota().id()).isPresent())
        .map(one -> usage(one).set("is_current", own.contains(one.quota().id() + one.key())))
        .toList();
  }

  private static List<SystemRow> roles(
      SystemTables.Asked asked, Function<UserAccess, List<Entity>> which) {
    return asked.login().map(asked.engine().access()::of).stream()
        .flatMap(
            user ->
                which.apply(user).stream()
                    .map(
                        role ->
                            new SystemRow()
                                .set("role_name", role.name().name())
                                .set("with_admin_option", user.isAdminOf(role))
                                .set("is_current", user.currentRoles().contains(role))
                                .set("is_default", user.isDefault(role))))
        .toList();
  }

  private static SystemRow privilege(Privilege privilege) {
    return new SystemRow()
        .set("privilege", privilege.name())
        .set("aliases", privilege.aliases())
        .set("level", privilege.level())
        .set("parent_group", privilege.group());
  }

  private static List<SystemRow> directories(AccessControl control) {
    String path = control.path().replace("\\", "\\\\").replace("\"", "\\\"");
    return List.of(
        directory(AccessState.CONFIGURATION, "{}", 1),
        directory(
            control.storage(),
            "{\"%s\":\"%s\"}".formatted(control.replicated() ? "zookeeper_path" : "path", path),
            2));
  }

  private static SystemRow directory(String name, String parameters, int precedence) {
    return new SystemRow()
        .set("name", name)
        .set("type", name)
        .set("params", parameters)
        .set("precedence", precedence);
  }
}
