package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Members;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.Ref;
import io.coppice.language.access.Right;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.context.ProfileConstraints;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.system.AccessTables;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.ViewSecurity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** The statements about users, roles, grants, row policies, settings profiles and quotas. */
final class AccessStatements {
  private static final List<EntityKind> GRANTEES = List.of(EntityKind.USER, EntityKind.ROLE);

  private final Context context;
  private final AccessControl control;
  private final Permissions access;

  AccessStatements(Context context) {
    this.context = context;
    this.control = context.engine().access();
    this.access = context.access();
  }

  /**
   * A statement that means the same on every server: its names are written out, and its passwords
   * are hashed. Where all servers share their users, ON CLUSTER is left out.
   */
  Statement prepared(Statement statement) {
    if (statement instanceof OnCluster on && on.statement() instanceof AccessStatement inner) {
      if (control.replicated()) {
        context.engine().distribution().cluster(on.cluster());
        return prepared(inner);
      }
      if (inner instanceof AccessStatement.Grant grant && grant.current()) {
        throw new EngineException(
            ErrorCode.NOT_IMPLEMENTED,
            "GRANT CURRENT GRANTS takes no ON CLUSTER; run it on each server");
      }
      return new OnCluster(on.cluster(), prepared(inner));
    }
    if (statement instanceof AccessStatement.Define define) {
      if (define.mode() == AccessStatement.Mode.ATTACH) {
        throw new EngineException(
            ErrorCode.SYNTAX_ERROR,
            "ATTACH of a user, role or other access entity is used only in stored"
                + " definitions, and cannot be run; use CREATE");
      }
      List<Clause> clauses =
          define.clauses().stream()
              .map(clause -> checked(clause).map((ref, kinds) -> Optional.of(named(ref))))
              .toList();
      return control.hashed(
          new AccessStatement.Define(define.mode(), define.kind(), names(define.names()), clauses));
    }
    if (statement instanceof AccessStatement.Remove remove) {
      return new AccessStatement.Remove(remove.kind(), names(remove.names()), remove.ifExists());
    }
    if (statement instanceof AccessStatement.Grant revoke && revoke.revoke()) {
      revoke.rights().forEach(right -> requireWholeColumn(right.in(context.database())));
    }
    return statement instanceof AccessStatement.Grant grant
        ? grant.with(
            grant.rights().stream().map(right -> right.in(context.database())).toList(),
            grant.roles(),
            named(grant.to()))
        : statement;
  }

  private UserAccess user() {
    return access
        .user()
        .orElseThrow(
            () ->
                new EngineException(
                    ErrorCode.UNKNOWN_USER,
                    "this session does not run as a user, so there is no current user; write a"
                        + " user's name in the statement"));
  }

  private Ref named(Ref ref) {
    return ref instanceof Ref.CurrentUser ? new Ref.Named(user().name()) : ref;
  }

  private Members named(Members members) {
    return members.map(ref -> Optional.of(named(ref)));
  }

  private List<EntityName> names(List<EntityName> names) {
    return names.stream()
        .map(
            name ->
                name.name().isEmpty() ? EntityName.of(user().name()) : name.in(context.database()))
        .toList();
  }

  /** Refuses to revoke a part of a column, or a whole Nested, since reads are checked by column. */
  private void requireWholeColumn(Right right) {
    List<String> path = right.path();
    if (path.size() < Privilege.COLUMN_DEPTH || !access.showsColumns(path.subList(0, 2))) {
      return;
    }
    String name = path.get(2);
    List<String> columns =
        context.find(TableName.of(path.get(0), path.get(1))).stream()
            .flatMap(table -> table.columns().stream())
            .map(ColumnDefinition::name)
            .toList();
    List<String> related =
        columns.stream()
            .filter(column -> name.startsWith(column + ".") || column.startsWith(name + "."))
            .toList();
    if (!columns.contains(name) && !related.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is not a column of %s, and privileges can be revoked only for whole columns;"
              + " name %s, or grant a view of the allowed subcolumns",
          name,
          path.get(1),
          String.join(", ", related));
    }
  }

  /** Nobody gives a setting a value that the own constraints forbid. */
  private Clause checked(Clause clause) {
    if (clause instanceof Clause.Settings settings && settings.edit() != Clause.Edit.DROP) {
      for (ProfileElement element : settings.elements()) {
        if (element instanceof ProfileElement.Setting setting) {
          ProfileConstraints.check(setting, CustomSettings.of(context.engine()));
          Stream.of(setting.value(), setting.min(), setting.max())
              .flatMap(Optional::stream)
              .forEach(
                  value -> ProfileConstraints.of(context).requireWithin(setting.name(), value));
        }
      }
    }
    return clause;
  }

  /** Carries out a CREATE, ALTER, DROP, GRANT or REVOKE. */
  void change(AccessStatement statement) {
    if (statement instanceof AccessStatement.Remove remove && remove.kind() == EntityKind.USER) {
      requireNoViews(remove.names());
    } else if (statement instanceof AccessStatement.Define define
        && define.kind() == EntityKind.USER
        && define.clauses().stream().anyMatch(Clause.RenameTo.class::isInstance)) {
      requireNoViews(define.names());
    }
    if (statement instanceof AccessStatement.Define define && !define.mode().alters()) {
      define.names().forEach(name -> requireNoInnerTable(name.on()));
    }
    control.change(statement, access.user());
  }

  /** A policy on an inner table would be left behind when its view is created again. */
  private void requireNoInnerTable(List<String> on) {
    if (on.size() == 2 && !context.accessPath(TableName.of(on.get(0), on.get(1))).equals(on)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is the inner table of a materialized view; put the row policy on the view",
          on.get(1));
    }
  }

  /** A view names its definer, and the next user of that name would take the place. */
  private void requireNoViews(List<EntityName> users) {
    for (TableEntry table : context.engine().dependents().views()) {
      table
          .create()
          .view()
          .flatMap(view -> ViewSecurity.of(view).definer())
          .map(EntityName::of)
          .filter(
              name ->
                  users.contains(name) && control.state().find(EntityKind.USER, name).isPresent())
          .ifPresent(
              name -> {
                throw EngineException.of(
                    ErrorCode.HAVE_DEPENDENT_OBJECTS,
                    "user %s is the definer of view %s; drop or replace that view first",
                    name.text(),
                    table.name().text());
              });
    }
  }

  /** The roles that SET ROLE chooses; empty for the default ones. */
  Optional<Set<UUID>> chosen(AccessStatement.SetRole set) {
    List<Entity> granted = access.user().map(UserAccess::grantedRoles).orElse(List.of());
    return set.roles()
        .map(
            roles -> {
              Set<UUID> ids = new HashSet<>();
              for (Entity role : control.state().require(roles, List.of(EntityKind.ROLE))) {
                if (granted.stream().anyMatch(own -> own.id().equals(role.id()))) {
                  ids.add(role.id());
                } else if (!roles.all()) {
                  throw EngineException.of(
                      ErrorCode.SET_NON_GRANTED_ROLE,
                      "%s is not granted to this user; an administrator must GRANT it first",
                      role.described());
                }
              }
              return ids;
            });
  }

  Rows show(AccessStatement.ShowGrants show) {
    return lines("GRANTS", grants(show));
  }

  Rows show(AccessStatement.ShowAccess show) throws IOException {
    AccessState state = control.state();
    String title = show.text().substring("SHOW ".length()).lines().findFirst().orElseThrow();
    return switch (show.what()) {
      case NAMES -> lines("name", listed(show, state).map(one -> nameIn(show, one)).toList());
      case DEFINITIONS -> lines(title, listed(show, state).map(state::definition).toList());
      case CURRENT_USER -> lines(title, List.of(state.definition(user().user())));
      case CURRENT_ROLES -> system("current_roles ORDER BY role_name");
      case ENABLED_ROLES -> system("enabled_roles ORDER BY role_name");
      case CURRENT_QUOTA -> system("quota_usage ORDER BY quota_name, duration");
      case PRIVILEGES -> system("privileges");
      case ACCESS -> {
        access.require("SHOW ACCESS");
        yield lines(
            title,
            Stream.concat(
                    Stream.of(EntityKind.values())
                        .flatMap(kind -> state.all(kind).stream())
                        .map(state::definition),
                    GRANTEES.stream()
                        .flatMap(kind -> state.all(kind).stream())
                        .flatMap(one -> state.grants(one).stream()))
                .toList());
      }
    };
  }

  private static String nameIn(AccessStatement.ShowAccess show, Entity entity) {
    return show.names().stream().anyMatch(name -> name.on().size() == 2)
        ? entity.name().name()
        : AccessState.fullName(entity.name());
  }

  private Stream<Entity> listed(AccessStatement.ShowAccess show, AccessState state) {
    Privilege privilege = AccessTables.showing(show.kind());
    access.requireAny(privilege, List.of());
    List<Entity> shown =
        state.all(show.kind()).stream()
            .filter(one -> access.has(privilege, one.name().on()))
            .toList();
    if (show.names().isEmpty()) {
      return shown.stream();
    }
    List<Entity> found = new ArrayList<>();
    for (EntityName written : show.names()) {
      EntityName name = written.in(context.database());
      List<Entity> matching =
          shown.stream()
              .filter(one -> name.name().isEmpty() || name.name().equals(one.name().name()))
              .filter(one -> Collections.indexOfSubList(one.name().on(), name.on()) == 0)
              .toList();
      if (matching.isEmpty()
          && !name.name().isEmpty()
          && show.what() == AccessStatement.Shown.DEFINITIONS) {
        throw EngineException.of(
            show.kind().unknown(), "there is no %s %s", show.kind().noun(), name.text());
      }
      found.addAll(matching);
    }
    return found.stream();
  }

  /** A user may see the own grants, and those of the own roles. */
  private List<String> grants(AccessStatement.ShowGrants show) {
    if (access.user().isEmpty() && show.of().listed().equals(List.of(Ref.CURRENT_USER))) {
      return List.of("GRANT ALL ON *.* TO default WITH GRANT OPTION");
    }
    AccessState state = control.state();
    List<String> lines = new ArrayList<>();
    for (Entity grantee : state.require(named(show.of()), GRANTEES)) {
      boolean own =
          access.user().stream()
              .flatMap(user -> Stream.concat(Stream.of(user.user()), user.enabledRoles().stream()))
              .anyMatch(one -> one.id().equals(grantee.id()));
      if (!own && !access.has(AccessTables.showing(grantee.kind()), List.of())) {
        if (show.of().all()) {
          continue;
        }
        throw access.denied(Right.of(AccessTables.showing(grantee.kind())));
      }
      lines.addAll(
          state.grants(
              show.merged()
                  ? grantee.withGrants(
                      state.access(grantee.id(), Optional.empty()).orElseThrow().rights(), Map.of())
                  : grantee));
    }
    return lines;
  }

  private Rows lines(String title, List<String> lines) {
    return FixedRows.texts(
        List.of(title),
        lines.stream().map(Secrets::maskDefinition).map(List::of).toList(),
        context.allocator());
  }

  private Rows system(String table) throws IOException {
    return QueryPlanner.of(context)
        .plan(((Query) Parser.statement("SELECT * FROM system." + table)).body());
  }
}
