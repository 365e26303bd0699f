package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Privilege;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.shard.Trees;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.ViewSecurity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The checks of queries that run later or elsewhere, with other rights than their author's. */
public final class StoredQueries {
  private static final Privilege NO_SECURITY = Privilege.named("ALLOW SQL SECURITY NONE");

  private static final String OTHER_RIGHTS =
      "a view, a dictionary or a shard would read it with another user's rights; give your view DEFINER = CURRENT_USER, or get the grant ALLOW SQL SECURITY NONE";

  private final Context context;
  private final Permissions access;

  public StoredQueries(Context context) {
    this.context = context;
    this.access = context.access();
  }

  /**
   * Plans a query with the user's grants, and does not run it. A row policy refuses it.
   *
   * @param why no policy can be applied
   */
  static void requireUnfiltered(Context context, Query.Body query, String why) {
    if (!context.access().readsAll()) {
      plan(context.as(context.access().unfiltered(why)), query);
    }
  }

  /** Plans a query for the errors of that alone. */
  public static void plan(Context context, Query.Body query) {
    try (Analysis analysis = new Analysis(true)) {
      QueryPlanner.ofSubqueries(context).optimized(query, analysis);
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }

  /** As {@link #requireUnfiltered}, but who may drop the policies is not held up by them. */
  public void requireReadable(Query.Body query, String why) {
    if (!access.reachesAll()) {
      requireUnfiltered(context, query, why);
    }
  }

  /**
   * Refuses a view for other servers that shows more there than its author may read. A shard reads
   * it with all rights, and the initiator's view of that name can be dropped or replaced.
   */
  public void checkForHosts(CreateTable.Source.View view) {
    if (!access.reachesAll() && !QueryTables.isParameterized(view.body())) {
      ViewQuery checked = ViewQuery.of(context.checkingView(), view.body());
      requireUnfiltered(
          checked.context(), checked.body(), "the other servers would not apply that policy");
    }
  }

  /** Refuses a new view that would get other rights under its name, and show more with them. */
  public void checkName(CreateTable.Source.View view, TableName name) {
    if (!mayHaveAllRights()) {
      PrivilegedReaders readers = new PrivilegedReaders(context);
      // A shard reads a view with parameters only through another view.
      if ((!QueryTables.isParameterized(view.body()) && readers.includeShards())
          || readers.reach(name)) {
        requireSameForAll(context, view);
      }
    }
  }

  /**
   * As {@link #checkName}, for existing tables of which each may be read under any of some names.
   */
  public void checkNames(List<TableName> tables, List<TableName> names) {
    List<TableVersion> indirect =
        tables.stream()
            .flatMap(one -> context.find(one).stream())
            .filter(table -> ShardGuards.readsOthers(table.storage()) || table.target().isPresent())
            .toList();
    PrivilegedReaders readers = new PrivilegedReaders(context);
    if (mayHaveAllRights()
        || indirect.isEmpty()
        || !(readers.includeShards()
            || names.stream().anyMatch(name -> readers.reach(name.in(context.database()))))) {
      return;
    }
    for (TableVersion table : indirect) {
      table
          .create()
          .view()
          .ifPresentOrElse(
              view -> requireSameForAll(context.inside(table.name()), view),
              () ->
                  requireUnfiltered(context.checkingView(), Trees.all(table.name()), OTHER_RIGHTS));
    }
  }

  /**
   * A sentence for each existing view that {@link #checkName} would refuse now. A plain view does
   * not store its author, so each user who may create it counts.
   */
  public List<String> warnings() {
    // The check of a view that reads the warnings must not begin another one.
    if (context.read().checksView() || !access.reachesAll()) {
      return List.of();
    }
    AccessState state = context.engine().access().state();
    List<StoredQueries> restricted =
        state.all(EntityKind.USER).stream()
            .flatMap(user -> state.access(user.id(), Optional.empty()).stream())
            .map(user -> new StoredQueries(context.withoutSession().as(user.permissions())))
            .filter(user -> !user.mayHaveAllRights())
            .toList();
    List<String> warnings = new ArrayList<>();
    for (Storage table : context.engine().storages()) {
      table
          .create()
          .view()
          .filter(view -> ViewSecurity.of(view).kind().equals(ViewSecurity.INVOKER))
          .flatMap(
              view ->
                  restricted.stream()
                      .filter(user -> user.wouldRefuse(view, table.name()))
                      .findFirst())
          .ifPresent(
              user ->
                  warnings.add(
                      "view %s can run with another user's rights, and may then show what is hidden from user %s, who may have written it; check its query, and give it a DEFINER"
                          .formatted(
                              table.name().text(), user.access.user().orElseThrow().name())));
    }
    return warnings;
  }

  /** Whether the user may create a view of this name, but not with this query. */
  private boolean wouldRefuse(CreateTable.Source.View view, TableName name) {
    if (Stream.of("CREATE VIEW", "CREATE TABLE")
        .noneMatch(one -> access.has(Privilege.named(one), context.accessPath(name)))) {
      return false;
    }
    context.read().cancellation().check();
    try {
      new StoredQueries(context.inside(name)).checkName(view, name);
      return false;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      context.read().cancellation().check();
      return e.code() == ErrorCode.ACCESS_DENIED;
    }
  }

  /** Refuses a view that shows more to a reader with all rights than to the user. */
  private void requireSameForAll(Context inside, CreateTable.Source.View view) {
    if (ViewSecurity.of(view).kind().equals(ViewSecurity.INVOKER)) {
      if (QueryTables.isParameterized(view.body())) {
        throw access.denied(
            "the rights for a view with parameters can't be checked in advance, and "
                + OTHER_RIGHTS);
      }
      ViewQuery checked = ViewQuery.of(inside.checkingView(), view.body());
      requireUnfiltered(checked.context(), checked.body(), OTHER_RIGHTS);
    }
  }

  private boolean mayHaveAllRights() {
    return access.reachesAll() || access.has(NO_SECURITY, List.of());
  }

  /** Refuses a query that will have all rights, whatever its tables are replaced by. */
  public void requireNoSecurity() {
    if (!access.reachesAll()) {
      access.require(NO_SECURITY, List.of());
    }
  }

  /** A view with its definer written out. A restricted user's materialized view always has one. */
  public CreateTable withDefiner(CreateTable create) {
    if (create.view().isEmpty()) {
      return create;
    }
    CreateTable.Source.View view = create.view().get();
    ViewSecurity security = ViewSecurity.of(view);
    boolean own =
        security.kind().equals(ViewSecurity.DEFINER)
            ? security.definer().isEmpty()
            : view.materialized()
                && !view.security().endsWith(ViewSecurity.NONE)
                && !access.reachesAll();
    return own
        ? create.from(
            Optional.of(view.withSecurity(ViewSecurity.text(access.user().orElseThrow().name()))))
        : create;
  }

  /** Refuses a view, new or with a new query, that would read or write more than its author may. */
  public void check(CreateTable.Source.View view, Query.Body query) {
    ViewSecurity security = ViewSecurity.of(view);
    Optional<String> definer =
        security.definer().filter(any -> security.kind().equals(ViewSecurity.DEFINER));
    if (definer.isEmpty() && !security.kind().equals(ViewSecurity.INVOKER)) {
      requireNoSecurity();
    } else if (definer.isPresent() && !definer.get().equals(access.user().orElseThrow().name())) {
      access.require("SET DEFINER", definer.get());
      if (!access.reachesAll()) {
        context.engine().access().state().require(EntityKind.USER, EntityName.of(definer.get()));
      }
    }
    view.to()
        .map(target -> context.accessPath(target))
        .ifPresent(
            target -> {
              AccessPaths.written(context.engine(), TableName.of(target.get(0), target.get(1)))
                  .forEach(written -> access.require(Privilege.INSERT, written));
              access.requireWhole(target, "a materialized view");
              if (view.refresh().filter(refresh -> !refresh.append()).isPresent()) {
                access.require(Privilege.named("TRUNCATE"), target);
              }
            });
    if (QueryTables.isParameterized(query) || access.reachesAll()) {
      return;
    }
    ComputedNames.refuse(context, query);
    ViewQuery checked = ViewQuery.of(context.checkingView(), query);
    if (view.materialized()) {
      requireUnfiltered(
          checked.context(), checked.body(), "a materialized view would copy its rows");
    } else {
      plan(checked.context(), checked.body());
    }
  }
}
