package io.coppice.engine.access;

import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.statement.AccessStatement;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Who may create, change, drop and grant. Stateless. */
public final class AccessRules {
  private static final Privilege ROLE_ADMIN = Privilege.named("ROLE ADMIN");

  private AccessRules() {}

  /**
   * Refuses a change by ACCESS_DENIED. Its names have their databases, and the current user is
   * written out.
   *
   * @param elsewhere whether it runs on other servers, whose grantees may have other rights
   */
  public static void check(UserAccess user, AccessStatement statement, boolean elsewhere) {
    if (statement instanceof AccessStatement.Define define) {
      define(user, define);
    } else if (statement instanceof AccessStatement.Remove remove) {
      remove.names().forEach(name -> require(user, "DROP", remove.kind(), name));
    } else if (statement instanceof AccessStatement.Grant grant) {
      if (grant.rights().isEmpty()) {
        grantRoles(user, grant, elsewhere);
      } else {
        grantRights(user, grant, elsewhere);
      }
      for (Entity grantee : user.state().require(grant.to(), AccessChanges.GRANTEES)) {
        if (!user.user().grantees().holds(Set.of(grantee.id()))) {
          throw user.permissions()
              .denied(
                  "the current user may not grant to "
                      + grantee.described()
                      + ", which is not among its GRANTEES; an administrator can add it with ALTER USER"
                      + " … GRANTEES");
        }
      }
    }
  }

  /** A backup can give any user any grant, so only who could do that may restore users. */
  public static boolean mayRestore(UserAccess user) {
    return Rights.of(List.of(Right.of(Privilege.ALL)), false)
        .minus(user.rights().grantable(true))
        .entries()
        .stream()
        .allMatch(Rights.Entry::revoke);
  }

  private static void require(UserAccess user, String verb, EntityKind kind, EntityName name) {
    Privilege privilege = Privilege.named(verb + " " + kind.text());
    user.permissions()
        .require(privilege, privilege.parameterized() ? List.of(name.name()) : name.on());
  }

  private static void define(UserAccess user, AccessStatement.Define define) {
    for (EntityName name : define.names()) {
      require(user, define.mode().alters() ? "ALTER" : "CREATE", define.kind(), name);
      if (define.mode() == AccessStatement.Mode.CREATE_OR_REPLACE) {
        require(user, "DROP", define.kind(), name);
      }
    }
    for (Clause clause : define.clauses()) {
      if (clause instanceof Clause.RenameTo rename && define.kind() != EntityKind.ROW_POLICY) {
        require(user, "ALTER", define.kind(), EntityName.of(rename.name()));
      } else if (clause instanceof Clause.DefaultRoles given
          && !define.mode().alters()
          && !given.roles().all()) {
        user.state()
            .require(given.roles(), AccessChanges.ROLES)
            .forEach(role -> requireAdmin(user, role));
      }
    }
  }

  private static void requireAdmin(UserAccess user, Entity role) {
    if (!user.isAdminOf(role) && !user.permissions().has(ROLE_ADMIN, List.of())) {
      throw user.permissions()
          .denied("the statement needs the " + role.described() + " WITH ADMIN OPTION");
    }
  }

  private static void grantRoles(UserAccess user, AccessStatement.Grant grant, boolean elsewhere) {
    if (grant.replace() || grant.roles().all()) {
      if (elsewhere) {
        user.permissions().require(ROLE_ADMIN, List.of());
      }
      user.state().require(grant.to(), AccessChanges.GRANTEES).stream()
          .flatMap(grantee -> grantee.roles().keySet().stream())
          .flatMap(id -> user.state().find(id).stream())
          .forEach(role -> requireAdmin(user, role));
    }
    if (!grant.roles().all()) {
      user.state()
          .require(grant.roles(), AccessChanges.ROLES)
          .forEach(role -> requireAdmin(user, role));
    }
  }

  /** What is given needs the grant option, and so does what is in fact taken. */
  private static void grantRights(UserAccess user, AccessStatement.Grant grant, boolean elsewhere) {
    Rights needed = grant.current() ? Rights.NONE : Rights.of(grant.rights(), false);
    if (grant.revoke() || grant.replace()) {
      Rights held =
          elsewhere
              ? Rights.of(List.of(Right.of(Privilege.ALL)), false)
              : user.state().require(grant.to(), AccessChanges.GRANTEES).stream()
                  .filter(grantee -> !user.state().isConfigured(grantee))
                  .map(Entity::rights)
                  .reduce(Rights.NONE, Rights::plus);
      needed = grant.revoke() ? needed.common(held) : needed.plus(held);
    }
    Optional<Rights.Entry> missing =
        needed.minus(user.rights().grantable(true)).entries().stream()
            .filter(entry -> !entry.revoke())
            .findFirst();
    if (missing.isPresent()) {
      throw user.permissions()
          .denied(
              "the statement needs the grant "
                  + missing.get().right().text()
                  + " WITH GRANT OPTION");
    }
  }
}
