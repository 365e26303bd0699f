package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.Credential;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.HostPattern;
import io.coppice.language.access.Members;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.Ref;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.text.ByteText;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A user, role, settings profile, row policy or quota.
 *
 * @param clauses those of the CREATE that makes it, in ClickHouse's order; they name others by id
 * @param roles those granted to it, each with whether it has the admin option
 */
public record Entity(
    UUID id,
    EntityKind kind,
    EntityName name,
    List<Clause> clauses,
    Rights rights,
    Map<UUID, Boolean> roles) {
  private static final List<Class<? extends Clause>> ORDER =
      List.of(
          Clause.Identified.class,
          Clause.Hosts.class,
          Clause.DefaultDatabase.class,
          Clause.DefaultRoles.class,
          Clause.Settings.class,
          Clause.Grantees.class,
          Clause.Restrictive.class,
          Clause.Using.class,
          Clause.KeyedBy.class,
          Clause.Limits.class,
          Clause.To.class);

  /** What holds without a clause. */
  private static final Set<Clause> IMPLIED =
      Set.of(
          new Clause.Hosts(Clause.Edit.REPLACE, List.of(HostPattern.ANY)),
          new Clause.DefaultDatabase(Optional.empty()),
          new Clause.DefaultRoles(Members.ALL),
          new Clause.Settings(Clause.Edit.REPLACE, List.of()),
          new Clause.Grantees(Members.ALL),
          new Clause.Restrictive(false),
          new Clause.Using(Optional.empty()),
          new Clause.KeyedBy(List.of()),
          new Clause.To(Members.NONE));

  public Entity {
    clauses =
        clauses.stream()
            .filter(clause -> !IMPLIED.contains(clause))
            .sorted(
                Comparator.comparingInt((Clause clause) -> ORDER.indexOf(clause.getClass()))
                    .thenComparing(
                        clause -> clause instanceof Clause.Limits limits ? limits.seconds() : 0L))
            .toList();
    roles = Collections.unmodifiableMap(new TreeMap<>(roles));
  }

  /** One without clauses or grants. A user has no password. */
  public static Entity of(UUID id, EntityKind kind, EntityName name) {
    List<Clause> open = List.of(Clause.Identified.of(List.of(Credential.NONE)));
    return new Entity(
        id, kind, name, kind == EntityKind.USER ? open : List.of(), Rights.NONE, Map.of());
  }

  /** One of the configuration, with the id that ClickHouse derives from its name. */
  public static Entity configured(EntityKind kind, String name) {
    // ClickHouse's configuration escapes the dots of a key, and only a user's name is unescaped.
    String key = kind == EntityKind.USER ? name : name.replace(".", "\\.");
    return of(configuredId(kind, key), kind, EntityName.of(name));
  }

  static UUID configuredId(EntityKind kind, String name) {
    try {
      ByteBuffer hash =
          ByteBuffer.wrap(
                  MessageDigest.getInstance("MD5")
                      .digest(ByteText.bytes(name + kind.letter() + "USRSXML")))
              .order(ByteOrder.LITTLE_ENDIAN);
      return new UUID(hash.getLong(), hash.getLong());
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has MD5", e);
    }
  }

  public <C extends Clause> Stream<C> all(Class<C> type) {
    return clauses.stream().filter(type::isInstance).map(type::cast);
  }

  public <C extends Clause> Optional<C> clause(Class<C> type) {
    return all(type).findFirst();
  }

  public List<Credential> methods() {
    return clause(Clause.Identified.class).map(Clause.Identified::methods).orElse(List.of());
  }

  public List<HostPattern> hosts() {
    return clause(Clause.Hosts.class).map(Clause.Hosts::patterns).orElse(List.of(HostPattern.ANY));
  }

  public List<ProfileElement> settings() {
    return clause(Clause.Settings.class).map(Clause.Settings::elements).orElse(List.of());
  }

  public Members defaultRoles() {
    return clause(Clause.DefaultRoles.class).map(Clause.DefaultRoles::roles).orElse(Members.ALL);
  }

  public Members grantees() {
    return clause(Clause.Grantees.class).map(Clause.Grantees::members).orElse(Members.ALL);
  }

  public Members appliesTo() {
    return clause(Clause.To.class).map(Clause.To::members).orElse(Members.NONE);
  }

  public Optional<String> defaultDatabase() {
    return clause(Clause.DefaultDatabase.class).flatMap(Clause.DefaultDatabase::database);
  }

  public Optional<Expression> condition() {
    return clause(Clause.Using.class).flatMap(Clause.Using::condition);
  }

  public boolean restrictive() {
    return clause(Clause.Restrictive.class).isPresent();
  }

  public List<String> keys() {
    return clause(Clause.KeyedBy.class).map(Clause.KeyedBy::keys).orElse(List.of());
  }

  /** Its kind and name, for a message. */
  public String described() {
    return kind.noun() + " " + name.text();
  }

  public Entity withGrants(Rights otherRights, Map<UUID, Boolean> otherRoles) {
    return new Entity(id, kind, name, clauses, otherRights, otherRoles);
  }

  /** The entity after a clause of CREATE or ALTER, which names others by id. */
  public Entity with(Clause clause) {
    if (clause instanceof Clause.RenameTo rename) {
      return new Entity(id, kind, new EntityName(rename.name(), name.on()), clauses, rights, roles);
    }
    if (clause instanceof Clause.InStorage) {
      return this;
    }
    Clause whole = whole(clause);
    List<Clause> others = new ArrayList<>(clauses);
    if (whole instanceof Clause.Limits limits) {
      others.removeIf(one -> one instanceof Clause.Limits old && old.seconds() == limits.seconds());
      limits.most().ifPresent(any -> others.add(limits));
    } else {
      others.removeIf(whole.getClass()::isInstance);
      others.add(whole);
    }
    return new Entity(id, kind, name, others, rights, roles);
  }

  /** For a clause that edits a list, the clause with the whole list. */
  private Clause whole(Clause clause) {
    List<Credential> methods = methods();
    if (clause instanceof Clause.Identified given) {
      List<Credential> all = given.add() ? joined(methods, given.methods()) : given.methods();
      if (all.size() > 1
          && all.stream().anyMatch(one -> one.kind() == Credential.Kind.NO_PASSWORD)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s: no_password cannot be combined with other authentication methods; choose"
                + " one or the other",
            described());
      }
      all.forEach(one -> one.validUntil().ifPresent(Logins::expiry));
      return Clause.Identified.of(all);
    }
    if (clause instanceof Clause.ResetMethods) {
      return Clause.Identified.of(methods.subList(methods.size() - 1, methods.size()));
    }
    if (clause instanceof Clause.ValidUntil until) {
      Optional<String> time = Logins.expiry(until.time()).map(any -> until.time());
      return Clause.Identified.of(methods.stream().map(one -> one.until(time)).toList());
    }
    if (clause instanceof Clause.Hosts given) {
      given.patterns().forEach(Hosts::check);
      List<HostPattern> all =
          switch (given.edit()) {
            case REPLACE -> given.patterns();
            case ADD, MODIFY -> joined(hosts(), given.patterns());
            case DROP -> hosts().stream().filter(one -> !given.patterns().contains(one)).toList();
          };
      return new Clause.Hosts(
          Clause.Edit.REPLACE,
          all.contains(HostPattern.ANY)
              ? List.of(HostPattern.ANY)
              : all.stream().distinct().toList());
    }
    if (clause instanceof Clause.DropAll drop) {
      return new Clause.Settings(
          Clause.Edit.REPLACE,
          settings().stream()
              .filter(one -> one instanceof ProfileElement.Parent != drop.profiles())
              .toList());
    }
    return clause instanceof Clause.Settings given ? edited(given) : clause;
  }

  private Clause edited(Clause.Settings given) {
    List<ProfileElement> all =
        new ArrayList<>(given.edit() == Clause.Edit.REPLACE ? List.of() : settings());
    for (ProfileElement element : given.elements()) {
      ProfileElement merged = element;
      for (ProfileElement old : List.copyOf(all)) {
        if (old instanceof ProfileElement.Setting earlier
            && element instanceof ProfileElement.Setting later
            && earlier.name().equals(later.name())) {
          all.remove(old);
          merged = given.edit() == Clause.Edit.ADD ? later : later.over(earlier);
        }
      }
      all.remove(element);
      if (given.edit() != Clause.Edit.DROP) {
        all.add(merged);
      }
    }
    // An entity's own settings win over those of its profiles.
    all.sort(Comparator.comparing(one -> one instanceof ProfileElement.Setting));
    return new Clause.Settings(Clause.Edit.REPLACE, all);
  }

  private static <T> List<T> joined(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /** The GRANT and REVOKE statements that give it its rights and roles. */
  public List<AccessStatement.Grant> grants(Function<UUID, Optional<Ref>> ofRole) {
    Members to = Members.of(List.of(new Ref.Named(name.name())));
    List<AccessStatement.Grant> statements = new ArrayList<>();
    for (Rights.Entry entry : rights.entries()) {
      AccessStatement.Grant last =
          statements.isEmpty() ? null : statements.get(statements.size() - 1);
      if (last != null
          && last.revoke() == entry.revoke()
          && last.option() == entry.option()
          && last.rights().get(0).target().equals(entry.right().target())) {
        statements.set(
            statements.size() - 1,
            last.with(joined(last.rights(), List.of(entry.right())), Members.NONE, to));
      } else {
        statements.add(
            new AccessStatement.Grant(
                entry.revoke(),
                List.of(entry.right()),
                Members.NONE,
                to,
                entry.option(),
                false,
                false));
      }
    }
    for (boolean admin : List.of(false, true)) {
      List<Ref> granted =
          roles.keySet().stream()
              .filter(role -> roles.get(role) == admin)
              .flatMap(role -> ofRole.apply(role).stream())
              .sorted(Comparator.comparing(Ref::text))
              .toList();
      if (!granted.isEmpty()) {
        statements.add(
            new AccessStatement.Grant(
                false, List.of(), Members.of(granted), to, admin, false, false));
      }
    }
    return statements;
  }
}
