package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.engine.TableProtection;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.MoveRules;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.context.Context;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Refuses a change that a setting forbids, or whose clauses would have no effect. */
final class Safeguards {

  /** The functions that choose one of a group's values, or round it. */
  private final Context context;

  Safeguards(Context context) {
    this.context = context;
  }

  void check(CreateTable create) {
    if (create.attach()) {
      return;
    }
    Set<String> keys = new HashSet<>();
    Stream.of(
            create.partitionBy(),
            create.primaryKey(),
            create.orderBy().map(CreateTable.SortingKey::expression))
        .flatMap(Optional::stream)
        .forEach(key -> key.collectNames(keys));
    if (!create.ifNotExists() || table(create.name()).isEmpty()) {
      UniqueKey.checkTtl(create, create.ttl());
      checkRollUps(create.ttl(), keys);
    }
    checkMoves(create.ttl(), () -> context.engine().storagePolicy(create.settings()));
    context.engine().storagePolicy(create.settings()); // refuses one that is unknown
    new ExistingUuids(context).requireShared(create);
    if (create.orReplace()) {
      table(create.name()).ifPresent(this::requireSmall);
    }
  }

  void check(Alter alter) {
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifyTtl modify) {
        table(alter.table())
            .ifPresent(table -> UniqueKey.checkTtl(table.create(), modify.elements()));
        table(alter.table())
            .ifPresent(
                table ->
                    checkRollUps(
                        modify.elements(), TableDependencies.of(table.definition()).keyColumns()));
        table(alter.table())
            .ifPresent(table -> checkMoves(modify.elements(), () -> policyAfter(table, alter)));
      }
    }
  }

  void check(TruncateTable truncate) {
    table(truncate.table()).ifPresent(this::requireSmall);
  }

  void check(Drop drop) {
    drop.names().forEach(name -> dropped(drop, name).forEach(this::requireSmall));
  }

  void check(Insert insert) {
    insert
        .table()
        .flatMap(this::table)
        .ifPresent(table -> TableProtection.requireFreeSpace(table, context.settings()));
  }

  /** The checks that need no table, which the initiator of an ON CLUSTER statement can make. */
  void checkText(Statement statement) {
    if (StatementDeclarations.of(statement).effect() == Effect.DDL
        && !LimitKeys.ALLOW_DDL.in(context.settings())) {
      throw EngineException.of(
          ErrorCode.QUERY_IS_PROHIBITED,
          "DDL statements are forbidden by allow_ddl = 0; use a session or a user without"
              + " that setting");
    }
    if (statement instanceof CreateTable create) {
      create.dictionary().ifPresent(new DictionaryStatements(context)::requireAllowed);
    }
    if (statement instanceof CreateTable create && !create.attach()) {
      boolean replicated =
          create.engine().filter(engine -> engine.name().startsWith("Replicated")).isPresent();
      TableProtection.checkSettings(create.settings(), replicated);
    }
  }

  /** Checks a statement where it enters. An entry of a DDL log was accepted there, and must run. */
  void checkNew(Statement statement) {
    if (statement instanceof OnCluster on) {
      checkNew(on.statement());
    } else if (statement instanceof CreateTemporaryTable temporary) {
      requireKey(temporary.table());
    } else if (statement instanceof CreateTable create
        && !create.attach()
        && NewDefinitions.dropsRowsWithoutKey(create)
        && (!create.ifNotExists()
            || context.find(create.name().in(context.database())).isEmpty())) {
      requireKey(create);
    }
  }

  private void requireKey(CreateTable create) {
    if (NewDefinitions.dropsRowsWithoutKey(create)
        && !ChangeKeys.ALLOW_SUSPICIOUS_PRIMARY_KEY.in(context.settings())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s needs an ORDER BY, because %s combines rows by that key; if an empty key is meant, write ORDER BY tuple() or set %s = 1",
          create.name().text(),
          create.engineName(),
          ChangeKeys.ALLOW_SUSPICIOUS_PRIMARY_KEY);
    }
  }

  private List<Table> dropped(Drop drop, TableName name) {
    return drop.database()
        ? context.engine().tables().stream()
            .filter(table -> table.name().database().equals(Optional.of(name.table())))
            .toList()
        : table(name).stream().toList();
  }

  private Optional<Table> table(TableName name) {
    return context.engine().findTable(name.in(context.database()));
  }

  private void requireSmall(Table table) {
    TableProtection.requireSmall(table, context.settings());
  }

  private StoragePolicy policyAfter(Table table, Alter alter) {
    StoragePolicy policy = table.storagePolicy();
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifySetting modify
          && TableKeys.STORAGE_POLICY.given(modify.settings()).isPresent()) {
        policy = context.engine().storagePolicy(modify.settings());
      }
    }
    return policy;
  }

  private void checkRollUps(List<CreateTable.TtlElement> rules, Set<String> keys) {
    if (!ChangeKeys.ALLOW_SUSPICIOUS_TTL_EXPRESSIONS.in(context.settings())) {
      rules.forEach(rule -> RollUpRules.check(rule, keys));
    }
  }

  /**
   * A replica must have the TTL of its shard, so a setting lets a rule without a target through.
   */
  private void checkMoves(List<CreateTable.TtlElement> rules, Supplier<StoragePolicy> policy) {
    for (CreateTable.TtlElement rule : rules) {
      if (rule.action() instanceof CreateTable.TtlAction.Move move
          && !move.ifExists()
          && new MoveRules(context.engine().reconfiguration().storage(), policy.get())
              .target(move)
              .isEmpty()
          && !ChangeKeys.ALLOW_SUSPICIOUS_TTL_EXPRESSIONS.in(context.settings())) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "TTL %s: the table uses %s, and has no such %s. Name one that system.storage_policies lists for the table's policy. To keep the rule for other replicas, though it moves nothing here, add IF EXISTS or set %s = 1",
            rule.text(),
            Disks.describe(policy.get()),
            move.volume() ? "volume" : "disk",
            ChangeKeys.ALLOW_SUSPICIOUS_TTL_EXPRESSIONS);
      }
    }
  }

  /**
   * Refuses an alias in a sorting key. The parser accepts it, because stored definitions may have
   * one.
   */
  static void refuseAlias(CreateTable.SortingKey key) {
    Expression inner = key.expression();
    while (inner instanceof Expression.Parenthesized parenthesized) {
      inner = parenthesized.inner();
    }
    if (inner instanceof Expression.Aliased aliased) {
      throw EngineException.of(
          ErrorCode.SYNTAX_ERROR, "a sorting key takes no alias; remove AS %s", aliased.alias());
    }
  }
}
