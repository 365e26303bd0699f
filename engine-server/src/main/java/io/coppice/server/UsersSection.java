package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Rights;
import io.coppice.language.access.Clause;
import io.coppice.language.access.Credential;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.HostPattern;
import io.coppice.language.access.Members;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.QuotaResource;
import io.coppice.language.access.Ref;
import io.coppice.language.access.Right;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.AccessStatement;
import io.coppice.query.Session;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.context.ProfileConstraints;
import io.coppice.query.system.UnusableUsers;
import io.coppice.server.admission.Admission;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the configuration's {@code users}, {@code profiles}, {@code quotas} and {@code
 * user_directories}.
 */
final class UsersSection {
  /** The keys of these sections. */
  static final String KEYS =
      String.join(
          "|",
          "users/[^/]+/(profile|quota|default_database|access_management)",
          "users/[^/]+/(password(_sha256_hex|_double_sha1_hex)?|networks/(ip|host|host_regexp)|grants/query)(/[0-9]+)?",
          "profiles/[^/]+/\\w+",
          "profiles/[^/]+/constraints/\\w+/(min|max|readonly|const|changeable_in_readonly)",
          "quotas/[^/]+/(keyed|keyed_by_ip)",
          Stream.of(QuotaResource.values())
              .map(QuotaResource::text)
              .collect(
                  Collectors.joining(
                      "|", "quotas/[^/]+/interval/([0-9]+/)?(duration|randomize|", ")")),
          "user_directories/replicated/(zookeeper_path|coppice_grace_period_seconds)",
          "custom_settings_prefixes");

  private static final System.Logger LOG = System.getLogger(UsersSection.class.getName());
  private static final String DEFAULT = "default";
  private static final Pattern GRANT =
      Pattern.compile("(?is)\\s*(GRANT|REVOKE)(.*?)(\\sWITH\\s+GRANT\\s+OPTION)?[\\s;]*");

  private final ServerConfig config;
  private final SecureRandom random = new SecureRandom();

  private UsersSection(ServerConfig config) {
    this.config = config;
  }

  /**
   * Checks the users of a configuration, and changes nothing yet.
   *
   * @return the step that replaces the server's configured users at once; it cannot fail
   * @throws EngineException for a wrong user, profile or setting
   */
  static Runnable prepare(Engine engine, ServerConfig config) {
    List<Entity> entities = read(config);
    Admission.checkSettings(engine, entities);
    return engine.access().prepare(entities);
  }

  /** Gives a server that starts its users. */
  static void start(Engine engine, ServerConfig config) {
    engine.access().customSettingsPrefixes(customSettings(config).prefixes());
    prepare(engine, config).run();
    engine
        .access()
        .gracePeriod(
            Duration.ofSeconds(
                config.number(
                    "user_directories/replicated/coppice_grace_period_seconds",
                    0,
                    0,
                    Integer.MAX_VALUE)));
    config.text("user_directories/replicated/zookeeper_path").ifPresent(engine::replicateAccess);
    UnusableUsers.warnings(engine)
        .forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
  }

  private static CustomSettings customSettings(ServerConfig config) {
    return new CustomSettings(
        Stream.of(config.text("custom_settings_prefixes").orElse("SQL_").split(","))
            .map(String::strip)
            .filter(prefix -> !prefix.isEmpty())
            .toList());
  }

  /** Without users there is {@code default}, who has all rights and must be on this machine. */
  static List<Entity> read(ServerConfig config) {
    UsersSection section = new UsersSection(config);
    List<Entity> all = new ArrayList<>();
    config.names("users").forEach(name -> all.add(section.user(name)));
    if (all.isEmpty()) {
      all.add(
          Entity.configured(EntityKind.USER, DEFAULT)
              .with(
                  Clause.Identified.of(
                      List.of(Credential.of(Credential.Kind.PASSWORD, "").hashed(section.random))))
              .with(new Clause.Hosts(Clause.Edit.REPLACE, List.of(HostPattern.LOCAL)))
              .withGrants(Rights.of(List.of(Right.of(Privilege.ALL)), true), Map.of()));
    }
    Stream.concat(Stream.of(DEFAULT), config.names("profiles").stream())
        .distinct()
        .forEach(name -> all.add(section.profile(name)));
    config.names("quotas").forEach(name -> all.add(section.quota(name)));
    return all;
  }

  /** The keys of one value, or of a list of them. */
  private List<String> keys(String key) {
    return config.text(key).isPresent() || !config.below(key).isEmpty()
        ? config.items(key)
        : List.of();
  }

  private String text(String key) {
    return config.text(key).orElseThrow();
  }

  /** A key that may stand without a value in ClickHouse's XML. */
  private boolean marked(String key) {
    return config.text(key).filter(String::isEmpty).isPresent() || config.flag(key, false);
  }

  private Ref named(EntityKind kind, String section, String key) {
    String name = text(key);
    if (!name.equals(DEFAULT) && !config.names(section).contains(name)) {
      throw config.wrong(key, "one of " + config.names(section));
    }
    return new Ref.Id(Entity.configured(kind, name).id());
  }

  private Entity user(String name) {
    String key = "users/" + name + "/";
    Entity user =
        Entity.configured(EntityKind.USER, name).with(Clause.Identified.of(passwords(name, key)));
    List<HostPattern> hosts = new ArrayList<>();
    keys(key + "networks/ip")
        .forEach(one -> hosts.add(new HostPattern(HostPattern.Kind.IP, text(one))));
    keys(key + "networks/host")
        .forEach(one -> hosts.add(new HostPattern(HostPattern.Kind.NAME, text(one))));
    keys(key + "networks/host_regexp")
        .forEach(one -> hosts.add(new HostPattern(HostPattern.Kind.REGEXP, text(one))));
    if (config.text(key + "profile").isPresent()) {
      Ref profile = named(EntityKind.SETTINGS_PROFILE, "profiles", key + "profile");
      user =
          user.with(
              new Clause.Settings(
                  Clause.Edit.REPLACE, List.of(new ProfileElement.Parent(profile))));
    }
    config.text(key + "quota").ifPresent(any -> named(EntityKind.QUOTA, "quotas", key + "quota"));
    try {
      return user.with(
              new Clause.Hosts(
                  Clause.Edit.REPLACE, hosts.isEmpty() ? List.of(HostPattern.ANY) : hosts))
          .with(new Clause.DefaultDatabase(config.text(key + "default_database")))
          .withGrants(rights(key), Map.of());
    } catch (EngineException e) {
      throw new EngineException(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "the configuration's user " + name + ": " + e.getMessage(),
          e);
    }
  }

  /** A hash that stands beside a single password takes its place; all items of lists count. */
  private List<Credential> passwords(String name, String key) {
    List<Credential> all = new ArrayList<>();
    keys(key + "password_sha256_hex")
        .forEach(one -> all.add(hash(Credential.Kind.SHA256, one, 64)));
    keys(key + "password_double_sha1_hex")
        .forEach(one -> all.add(hash(Credential.Kind.DOUBLE_SHA1, one, 40)));
    if (all.isEmpty() || config.text(key + "password").isEmpty()) {
      keys(key + "password")
          .forEach(
              one -> all.add(Credential.of(Credential.Kind.PASSWORD, text(one)).hashed(random)));
    }
    if (all.isEmpty()) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "user %s has neither password nor password_sha256_hex; for no password, write"
              + " password: ''",
          name);
    }
    return all;
  }

  private Credential hash(Credential.Kind kind, String key, int digits) {
    if (!text(key).matches("\\p{XDigit}{" + digits + "}")) {
      throw config.wrong(key, digits + " hexadecimal digits");
    }
    return Credential.of(kind, text(key));
  }

  /** Without {@code grants}, a user may do all but manage access. */
  private Rights rights(String key) {
    List<String> grants = keys(key + "grants/query");
    boolean manages = config.flag(key + "access_management", false);
    if (grants.isEmpty()) {
      return manages
          ? Rights.of(List.of(Right.of(Privilege.ALL)), true)
          : Rights.NONE
              .after(grant("GRANT ALL ON *.*"))
              .after(grant("REVOKE ACCESS MANAGEMENT ON *.*"));
    }
    if (manages) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "access_management already gives all rights, so it cannot be combined with"
              + " grants; leave one of them out");
    }
    Rights rights = Rights.NONE;
    for (String one : grants) {
      rights = rights.after(grant(text(one)));
    }
    return rights;
  }

  private static AccessStatement.Grant grant(String text) {
    Matcher parts = GRANT.matcher(text);
    if (parts.matches()
        && Parser.statement(
                parts.group(1)
                    + parts.group(2)
                    + (parts.group(1).equalsIgnoreCase("GRANT") ? " TO u" : " FROM u")
                    + Objects.toString(parts.group(3), ""))
            instanceof AccessStatement.Grant grant
        && !grant.rights().isEmpty()
        && !grant.current()
        && grant.rights().stream().noneMatch(right -> right.path().contains(""))) {
      return grant;
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "expected GRANT or REVOKE of privileges on database.table, without TO or FROM; found '%s'",
        text);
  }

  private Entity profile(String name) {
    String key = "profiles/" + name;
    List<ProfileElement> elements = new ArrayList<>();
    config
        .below(key)
        .forEach(
            (setting, text) -> {
              if (setting.equals("profile")) {
                elements.add(
                    new ProfileElement.Parent(
                        named(EntityKind.SETTINGS_PROFILE, "profiles", key + "/profile")));
              } else if (!setting.contains("/")) {
                elements.add(
                    ProfileElement.Setting.of(
                        setting, Optional.of(Session.settingValue(setting, text))));
              }
            });
    for (String setting : config.names(key + "/constraints")) {
      String of = key + "/constraints/" + setting + "/";
      ProfileElement.Setting constraint =
          new ProfileElement.Setting(
              setting,
              Optional.empty(),
              config.text(of + "min").map(text -> Session.settingValue(setting, text)),
              config.text(of + "max").map(text -> Session.settingValue(setting, text)),
              marked(of + "const") || marked(of + "readonly")
                  ? Optional.of(ProfileElement.Writability.CONST)
                  : Optional.of(ProfileElement.Writability.CHANGEABLE_IN_READONLY)
                      .filter(any -> marked(of + "changeable_in_readonly")));
      ProfileConstraints.check(constraint, customSettings(config));
      elements.add(constraint);
    }
    return Entity.configured(EntityKind.SETTINGS_PROFILE, name)
        .with(new Clause.Settings(Clause.Edit.REPLACE, elements));
  }

  private Entity quota(String name) {
    String key = "quotas/" + name + "/";
    List<Ref.Id> users =
        config.names("users").stream()
            .filter(user -> config.text("users/" + user + "/quota").equals(Optional.of(name)))
            .map(user -> new Ref.Id(Entity.configured(EntityKind.USER, user).id()))
            .toList();
    List<String> keyedBy =
        marked(key + "keyed_by_ip")
            ? List.of("ip_address")
            : marked(key + "keyed") ? List.of("client_key", "user_name") : List.of("user_name");
    Entity quota =
        Entity.configured(EntityKind.QUOTA, name)
            .with(new Clause.KeyedBy(keyedBy))
            .with(new Clause.To(Members.of(users)));
    for (String interval : keys(key + "interval")) {
      Map<QuotaResource, Long> most = new EnumMap<>(QuotaResource.class);
      for (QuotaResource resource : QuotaResource.values()) {
        config
            .text(interval + "/" + resource.text())
            .ifPresent(text -> most.put(resource, resource.parse(text)));
      }
      quota =
          quota.with(
              new Clause.Limits(
                  config.number(interval + "/duration", 0, 1, Integer.MAX_VALUE),
                  config.flag(interval + "/randomize", false),
                  Optional.of(most)));
    }
    return quota;
  }
}
