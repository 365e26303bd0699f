package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Transaction;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.Restrictions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.snapshot.LaterAccess;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.search.Searches;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.Source;
import io.coppice.query.shard.Trees;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.system.BlendedRows;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The columns of one table that a user may read, and the condition of the row policies. Every table
 * that a FROM names gets a guard, unless all of it may be read.
 */
public final class ReadGuard {
  /** The hidden columns that reveal nothing about the rows. */
  private static final Set<String> HARMLESS =
      Set.of("_table", "_database", Sampling.FACTOR, DistributedSource.SHARD_NUM);

  private final Permissions access;
  private final List<String> path;
  private final Map<String, ColumnDefinition> columns = new HashMap<>();
  private final boolean allColumns;
  private final Optional<Expression> policy;
  private final Map<String, DataType> types;

  /** Whether FINAL computes rows from several, so that the policy must apply before it too. */
  private final BooleanSupplier blends;

  private ReadGuard(
      Permissions access,
      List<String> path,
      List<ColumnDefinition> columns,
      boolean allColumns,
      Optional<Expression> policy,
      Map<String, DataType> types,
      BooleanSupplier blends) {
    this.blends = blends;
    this.access = access;
    this.path = path;
    columns.forEach(column -> this.columns.put(column.name(), column));
    this.allColumns = allColumns;
    this.policy = policy;
    this.types = types;
  }

  /** Refuses a table of which nothing may be read, before anybody learns whether it exists. */
  static void requireSome(Context context, TableName name) {
    Permissions access = context.access();
    if (!access.readsAll()) {
      List<String> path = context.accessPath(name);
      if (!access.has(Privilege.SELECT, path) && !readsAsDictionary(context, name, path)) {
        access.requireAny(Privilege.SELECT, path);
      }
    }
  }

  /** Refuses a table whose grants and policies may have gone to another name since the snapshot. */
  static void requireRestrictionsApply(Context context, TableName name) {
    if (!context.access().readsAll()) {
      context.snapshot().get().requireRestrictionsApply(name);
    }
    requireRightsApplyInTransaction(context, name);
  }

  /**
   * Refuses a read that would combine the rights of one moment with the rows of another. Rights
   * that came after BEGIN may be meant only for the present table. Views and policies' tables are
   * of the snapshot, while a dictionary or a system table has later rows.
   */
  public static void requireRightsApplyInTransaction(Context context, TableName name) {
    // A materialized view reads only the new block of its source.
    if (context.scope().newRows().filter(rows -> rows.source().equals(name)).isEmpty()) {
      requireRestored(context, () -> List.of(name));
    }
    Transaction open = context.snapshot().transaction().orElse(null);
    if (open == null) {
      // A DIRECT dictionary reads with its own rights, as a definer's view does.
      context
          .snapshot()
          .borrowedAccess()
          .ifPresent(later -> noteTables(later, context, name, false));
      return;
    }
    List<String> path = context.accessPath(name);
    Optional<Expression> policy =
        context.access().readsAll() ? Optional.empty() : context.access().rowFilter(path);
    Optional<Permissions> restricted =
        context.user().map(UserAccess::permissions).filter(rights -> !rights.readsAll());
    boolean filtered =
        policy.isPresent()
            || restricted
                .filter(
                    rights -> isBehindFilter(context, rights) || mayBeMasked(context, rights, name))
                .isPresent();
    // A filter can ask for roles, settings and system tables, so any change may widen it.
    boolean widened =
        open.formerAccess()
            .filter(
                former ->
                    filtered
                        || Stream.of(
                                context.user(),
                                context.access().user(),
                                context.access().policyHolder())
                            .flatMap(Optional::stream)
                            .anyMatch(user -> user.mayReadMoreThanIn(former, path)))
            .isPresent();
    if (filtered || widened) {
      noteTables(context.snapshot().get().laterAccess().orElseThrow(), context, name, widened);
    }
    if (context.find(name).map(ReadGuard::keepsOwnRows).orElse(true)) {
      if (policy.isPresent()) {
        ExpectedTables.in(
                open.catalog(),
                context.ofPolicy(name.in(context.database())),
                Query.of(Trees.withoutSource(Trees.of(List.of(policy.get()), name))))
            .forEach(open::requireUnchanged);
      }
      if (restricted.isPresent()) {
        context
            .scope()
            .within()
            .forEach(view -> context.find(view).ifPresent(open::requireUnchanged));
      }
    }
  }

  /**
   * A filter that misses rows of its tables may show hidden ones, and a kept result stays wrong.
   */
  static void requireRestored(Context context, Supplier<List<TableName>> names) {
    if (context.snapshot().isKept()
        || (!context.scope().within().isEmpty()
            && context
                .user()
                .map(UserAccess::permissions)
                .filter(rights -> !rights.readsAll() && isBehindFilter(context, rights))
                .isPresent())) {
      EngineSnapshot snapshot = context.snapshot().get();
      // A policy is no table. Views and dictionaries stay usable while rows are added.
      boolean ofPolicy =
          context.scope().within().stream().anyMatch(outer -> context.find(outer).isEmpty());
      for (TableName name : names.get()) {
        ExpectedTables.in(snapshot.catalog(), context, Query.of(Trees.all(name)))
            .forEach(table -> snapshot.requireRestored(table, ofPolicy));
      }
    }
  }

  private static void noteTables(
      LaterAccess later, Context context, TableName name, boolean widened) {
    for (TableVersion table :
        ExpectedTables.in(context.snapshot().get().catalog(), context, Query.of(Trees.all(name)))) {
      if (keepsOwnRows(table) && !widened) {
        later.noteFilter(table);
      } else {
        later.noteRead(table);
      }
    }
    if (widened) {
      later.noteLater();
    }
  }

  /** Whether an ALIAS may show some values of a column that is not granted. */
  private static boolean mayBeMasked(Context context, Permissions reader, TableName name) {
    return !context.access().readsAll()
        && !reader.has(Privilege.SELECT, context.accessPath(name))
        && context.find(name).stream()
            .flatMap(table -> table.columns().stream())
            .anyMatch(column -> column.defaultKind() == DefaultKind.ALIAS);
  }

  /** Whether a read is that of a policy, or of a view that has its own rights or a policy. */
  private static boolean isBehindFilter(Context context, Permissions reader) {
    return context.scope().within().stream()
        .anyMatch(
            outer ->
                context.find(outer).map(ViewQuery::hasOwnRights).orElse(true)
                    || reader.rowFilter(context.accessPath(outer)).isPresent());
  }

  private static boolean keepsOwnRows(TableVersion table) {
    return table.storage() instanceof DictionaryStorage one && !one.dictionary().direct();
  }

  /** A DELETE takes rows from those who may only read. A plain view leaves that to its tables. */
  static void requireDeletedRows(Context context, TableName name) {
    if (!QueryKeys.APPLY_DELETED_MASK.in(context.settings())
        && context
            .find(name)
            .flatMap(table -> table.create().view())
            .map(view -> view.materialized())
            .orElse(true)) {
      context.access().require(Privilege.named("ALTER DELETE"), context.accessPath(name));
    }
  }

  private static boolean readsAsDictionary(Context context, TableName name, List<String> path) {
    return context.access().has(Privilege.DICT_GET, path)
        && context.find(name).flatMap(table -> table.create().dictionary()).isPresent();
  }

  /** A table's relation as the statement's user may read it. */
  static Relation around(
      Context context,
      TableName name,
      List<ColumnDefinition> columns,
      Relation relation,
      Analysis analysis) {
    if (context.access().readsAll()) {
      requireRightsApplyInTransaction(context, name);
      return relation;
    }
    List<String> path = context.accessPath(name);
    List<String> own = List.of(name.database().orElse(context.database()), name.table());
    if (context.access().user().filter(user -> user.hidesInnerTable(own)).isPresent()) {
      context.access().require(Privilege.SELECT, own);
    }
    requireRestrictionsApply(context, name);
    requireDeletedRows(context, name);
    return around(
        context,
        path,
        columns,
        context.access().has(Privilege.SELECT, path) || readsAsDictionary(context, name, path),
        relation,
        analysis);
  }

  /** As {@link #around}; with {@code allColumns} only the policies apply. */
  static Relation around(
      Context context,
      List<String> path,
      List<ColumnDefinition> columns,
      boolean allColumns,
      Relation relation,
      Analysis analysis) {
    return of(context, path, columns, allColumns, relation, analysis)
        .<Relation>map(
            guard ->
                relation instanceof DistributedSource shards
                    ? shards.guardedBy(guard, false)
                    : new GuardedSource(context, (Source) relation, guard))
        .orElse(relation);
  }

  /** The guard for a relation; empty if it needs none. */
  static Optional<ReadGuard> of(
      Context context,
      List<String> path,
      List<ColumnDefinition> columns,
      boolean allColumns,
      Relation relation,
      Analysis analysis) {
    Optional<Expression> policy =
        context
            .access()
            .rowFilter(path)
            // The reader may have given the table an alias.
            .map(condition -> Restrictions.unqualified(condition, path, relation.types().keySet()))
            .map(condition -> resolved(context, path, condition, columns, relation, analysis));
    if (!allColumns && columns.stream().anyMatch(column -> column.expression().isPresent())) {
      context.read().noteHiddenValues();
    }
    if (policy.isPresent() && canFail(policy.get(), columns, relation)) {
      context.read().noteHiddenValues();
    }
    return allColumns && policy.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new ReadGuard(
                context.access(),
                path,
                columns,
                allColumns,
                policy,
                relation.types(),
                () -> policy.isPresent() && blends(context, path, relation, policy.get())));
  }

  /** Whether a policy, or a column that a read may compute before it, can fail in a hidden row. */
  private static boolean canFail(
      Expression policy, List<ColumnDefinition> columns, Relation relation) {
    return !new SafeCalls(relation.types()).cannotFail(policy)
        || columns.stream()
            .flatMap(column -> column.expression().stream())
            .anyMatch(one -> Expressions.any(one, Expression.Identifier.class::isInstance));
  }

  /** A union of tables refuses a condition before FINAL, so it gets one only where that matters. */
  private static boolean blends(
      Context context, List<String> path, Relation relation, Expression policy) {
    CatalogVersion catalog = context.snapshot().get().catalog();
    return (!(relation instanceof MergeTableSource) && BlendedRows.in(catalog, path))
        || (!QueryKeys.APPLY_ROW_POLICY_AFTER_FINAL.in(context.settings())
            && context
                .find(TableName.of(path.get(0), path.get(1)))
                .flatMap(table -> table.create().engine())
                .filter(engine -> engine.name().endsWith("MergeTree"))
                .isPresent())
        || BlendedRows.mixesHidden(catalog, path, policy);
  }

  /** A policy means the same whatever the reader's settings, rights and temporary tables are. */
  private static Expression resolved(
      Context context,
      List<String> path,
      Expression condition,
      List<ColumnDefinition> columns,
      Relation relation,
      Analysis analysis) {
    Context neutral =
        FunctionRules.ofStored(context.ofPolicy(TableName.of(path.get(0), path.get(1))));
    try {
      NameResolver names =
          new NameResolver(
              relation, analysis.own(new Subqueries(neutral, QueryPlanner.ofSubqueries(neutral))));
      names.collect(condition);
      Expression policy = names.resolve(condition);
      if (!Conditions.compile(neutral, policy, relation.types())
          .type()
          .text()
          .matches("(\\w+\\()*(UInt8|Bool)\\)*")) {
        policy = Expression.FunctionCall.of("notEquals", policy, Literal.IntegerLiteral.of(0));
      }
      Optional<TableDefinition> table =
          relation instanceof Source source ? source.storedTable() : Optional.empty();
      if (table.isPresent()) {
        policy = TextIndexes.bind(table.get(), policy);
      }
      if (NullMembers.isOn(context.settings()) && table.isEmpty()) {
        policy =
            NullMembers.unaffected(
                withoutAliases(policy, table, columns, relation),
                neutral.compiler(relation.types()));
      }
      SettingEffects effects =
          new SettingEffects(relation.types(), neutral.surroundings(), context.surroundings());
      return effects.any()
          ? effects.pinned(withoutAliases(policy, table, columns, relation))
          : policy;
    } catch (EngineException e) {
      // Its message may quote what the user may not read.
      throw e.code().kind() != ErrorCode.Kind.USAGE
          ? e
          : new EngineException(
              e.code(),
              "a row policy on %s can't be applied (%s); %s"
                  .formatted(
                      Right.of(Privilege.SELECT, path.get(0), path.get(1)).target(),
                      e.code(),
                      e.code() == ErrorCode.CANNOT_RESTORE_TABLE
                          ? "it needs a table whose RESTORE was unfinished"
                          : "test its condition in a WHERE clause to see the error"),
              e);
    }
  }

  /** A reader's query would compute an ALIAS column under the reader's settings. */
  private static Expression withoutAliases(
      Expression policy,
      Optional<TableDefinition> table,
      List<ColumnDefinition> columns,
      Relation relation) {
    if (table.isPresent()) {
      return Aliases.expand(table.get(), policy);
    }
    Map<String, DataType> stored = new HashMap<>(relation.types());
    columns.stream()
        .filter(column -> column.defaultKind() == DefaultKind.ALIAS)
        .forEach(column -> stored.remove(column.name()));
    DeclaredColumns declared =
        new DeclaredColumns(
            TableName.of("policy"),
            Optional.empty(),
            columns.stream().filter(column -> column.defaultKind() == DefaultKind.ALIAS).toList());
    return new ColumnSupply(declared, stored, Map.of()).over(policy);
  }

  boolean allColumns() {
    return allColumns;
  }

  boolean appliesBeforeFinal() {
    return blends.getAsBoolean();
  }

  boolean allRows() {
    return policy.isEmpty();
  }

  /** Refuses by ACCESS_DENIED unless these columns, and those of a condition, may be read. */
  void require(Collection<String> names, Optional<Expression> filter) {
    if (!allColumns) {
      Set<String> done = new HashSet<>();
      names.forEach(name -> require(name, done));
      Needed.columns(filter.stream().toList(), types).forEach(name -> require(name, done));
    }
  }

  /** An ALIAS that is not granted by its own name needs the columns that it is computed from. */
  private void require(String name, Set<String> done) {
    ColumnDefinition column = columns.get(name);
    if (!done.add(name) || column == null && HARMLESS.contains(name)) {
      return;
    }
    // A hidden column, or one that a view's target has beyond the view, may come from any other.
    boolean ofAll = column == null && (name.startsWith("_") || !columns.isEmpty());
    access.require(Privilege.SELECT, ofAll ? path : List.of(path.get(0), path.get(1), name));
    // A revoke that names a subcolumn or a Nested may be older than the column.
    for (String revoked : access.revokedColumns(path)) {
      if (!columns.containsKey(revoked)
          && (revoked.startsWith(name + ".") || name.startsWith(revoked + "."))) {
        access.require(Privilege.SELECT, List.of(path.get(0), path.get(1), revoked));
      }
    }
    if (column != null
        && column.defaultKind() == DefaultKind.ALIAS
        && access.begins(Privilege.SELECT, path)) {
      Map<String, DataType> declared = new HashMap<>();
      columns.forEach((other, definition) -> declared.put(other, definition.type()));
      Needed.columns(column.expression().stream().toList(), declared)
          .forEach(other -> require(other, done));
    }
  }

  /**
   * A condition with the policy added. A part that could fail, and show a value in its error, is
   * computed only for rows that pass the policy. The other parts stay where indexes can use them.
   *
   * @param searches binds the searches of the former, which the table no longer sees as filters
   */
  Optional<Expression> restricted(Optional<Expression> filter, Searches searches) {
    if (policy.isEmpty()) {
      return filter;
    }
    List<Expression> all = new ArrayList<>(Expressions.operands("and", policy.get()));
    List<Expression> risky = new ArrayList<>();
    SafeCalls safe = new SafeCalls(types);
    UnaryOperator<Expression> guarded =
        rest ->
            Expression.FunctionCall.of(
                "if",
                searches.bound(policy.get()),
                searches.bound(rest),
                Literal.IntegerLiteral.of(0));
    for (Expression part :
        filter.map(given -> Expressions.operands("and", given)).orElse(List.of())) {
      Hints.prefiltered(part)
          .map(guarded)
          .map(Hints::prefilter)
          .ifPresentOrElse(all::add, () -> (safe.cannotFail(part) ? all : risky).add(part));
    }
    Expressions.chain("and", risky).map(guarded).ifPresent(all::add);
    return Expressions.chain("and", all);
  }

  /** A condition on the rows before FINAL, with the policy added where that is needed. */
  Optional<Expression> restrictedBeforeFinal(Optional<Expression> filter, Searches searches) {
    return filter.isPresent() || appliesBeforeFinal() ? restricted(filter, searches) : filter;
  }
}
