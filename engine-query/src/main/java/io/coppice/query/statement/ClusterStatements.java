package io.coppice.query.statement;

import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.distributed.ddl.EntryState;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.ddl.HostResult;
import io.coppice.distributed.ddl.HostStatus;
import io.coppice.distributed.ddl.LossPermissions;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.table.RowPlaces;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.Caller;
import io.coppice.query.access.UserErrors;
import io.coppice.query.context.Context;
import io.coppice.query.context.DefinerLimits;
import io.coppice.query.exec.Rows;
import io.coppice.query.settings.Settings;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.SystemAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** The initiator's side of ON CLUSTER: checks a statement, queues it and waits for its hosts. */
final class ClusterStatements {
  private final Context context;
  private final Map<String, Literal> settings;
  private final DdlOutput output;
  private final Duration timeout;

  ClusterStatements(Context context) {
    this.context = context;
    this.settings = context.settings();
    this.output = DdlOutput.of(settings);
    this.timeout = DdlOutput.timeout(settings);
  }

  private DdlNode node() {
    return context.engine().ddl().requireNode();
  }

  /** Returns a row for each host, unless the settings ask for none, or the row of a backup. */
  Optional<Rows> run(OnCluster on) {
    return BackupStatements.of(on).isPresent()
        ? Optional.of(BackupStatements.run(context, on))
        : queue(on);
  }

  private void requireAllowed() {
    if (!LimitKeys.ALLOW_DISTRIBUTED_DDL.in(settings)) {
      throw new EngineException(
          ErrorCode.QUERY_IS_PROHIBITED,
          "ON CLUSTER is forbidden by allow_distributed_ddl = 0; set it to 1, or run the"
              + " statement on each server");
    }
  }

  /** A BACKUP or RESTORE as the hosts of a cluster must see it. */
  Backup forHosts(Backup backup, String cluster) {
    requireAllowed();
    return (Backup) qualified(backup, context.engine().distribution().cluster(cluster));
  }

  private Optional<Rows> queue(OnCluster on) {
    requireAllowed();
    new Safeguards(context).checkText(on.statement());
    DdlNode node = node();
    Cluster cluster = context.engine().distribution().cluster(on.cluster());
    List<HostId> hosts = DdlNode.hosts(cluster.shards());
    int version =
        (int)
            Math.min(
                ClusterKeys.DISTRIBUTED_DDL_ENTRY_FORMAT_VERSION.in(
                    EntryUsers.settings(context, on.statement())),
                Integer.MAX_VALUE);
    if (version == 1 && computesRows(on.statement())) {
      requireDefaultMeaning();
    }
    Map<String, Literal> forwarded = DdlEntry.forwarded(settings);
    if (!context.access().reachesAll() && DdlStatements.writesRows(on.statement(), settings)) {
      addLimits(forwarded, version);
    }
    Statement sent = LossPermissions.move(normalized(on.statement(), cluster, version), forwarded);
    String query = new OnCluster(on.cluster(), sent).text();
    List<HostResult> results = new ArrayList<>();
    if (ClusterKeys.COPPICE_DDL_FIRST_SHARD_FIRST.in(settings) && cluster.shards().size() > 1) {
      List<HostId> first = firstShard(cluster, node.self());
      results.addAll(tryOn(first, submit(node, version, query, forwarded, first)));
      hosts = hosts.stream().filter(host -> !first.contains(host)).toList();
    }
    String name = submit(node, version, query, forwarded, hosts);
    return timeout.isZero() ? Optional.empty() : await(name, hosts, results);
  }

  /** The hosts run a restricted user's query within that user's limits, also the one on time. */
  private void addLimits(Map<String, Literal> forwarded, int version) {
    if (version == 1 && settings.keySet().stream().anyMatch(DefinerLimits::isLimit)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "ON CLUSTER with distributed_ddl_entry_format_version = 1 cannot pass on the"
              + " user's limits; set a later version of that format, such as the default 5");
    }
    if (settings.containsKey(Settings.MAX_EXECUTION_TIME)) {
      forwarded.put(Settings.MAX_EXECUTION_TIME, settings.get(Settings.MAX_EXECUTION_TIME));
    }
  }

  static boolean computesRows(Statement statement) {
    return statement instanceof DeleteRows
        || statement instanceof UpdateRows
        || DdlStatements.hasQuery(statement)
        || statement instanceof Alter alter
            && alter.commands().stream()
                .anyMatch(one -> one instanceof Alter.Delete || one instanceof Alter.Update);
  }

  private void requireDefaultMeaning() {
    for (SettingKey<?> key :
        SettingsRegistry.queryKeys(
            one -> one.isPartOfMeaning() || one == QueryKeys.ADDITIONAL_TABLE_FILTERS)) {
      if (!key.agrees(settings, Map.of())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "ON CLUSTER with distributed_ddl_entry_format_version = 1 cannot pass on the"
                + " setting %s, which may change the rows of this statement; set a later version"
                + " of that format, such as the default 5",
            key);
      }
    }
  }

  /** SYSTEM WAIT DDL: waits for an entry as its initiator did. */
  Optional<Rows> await(SystemCommand command) {
    String name = command.table().map(TableName::table).orElse("");
    EntryState entry =
        node()
            .entry(name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "the DDL queue has no entry '%s'; system.distributed_ddl_queue lists them",
                        name));
    if (!SystemAccess.readsRevealing(context.access(), "distributed_ddl_queue")) {
      context.read().noteHiddenValues(); // the entry may have read any table
    }
    return await(name, entry.hosts(), new ArrayList<>());
  }

  private Optional<Rows> await(String name, List<HostId> hosts, List<HostResult> results) {
    results.addAll(node().await(name, hosts, timeout, output.onlyActive(), this::note));
    output.check(name, results, timeout);
    return output.rows(results, this::shown, context.allocator());
  }

  /** The text of a host's status, with no more than the same error would show if it were thrown. */
  private String shown(HostStatus status) {
    if (status.code() == 0) {
      return status.message();
    }
    EngineException error =
        new EngineException(ErrorCode.ofNumber(status.code()), status.message());
    return UserErrors.of(
            UserErrors.withoutHidden(error, context.access(), context.read()), context.access())
        .getMessage();
  }

  /** The initiator's own shard, or the first one if it is not in the cluster. */
  private static List<HostId> firstShard(Cluster cluster, HostId self) {
    List<List<HostId>> shards =
        cluster.shards().stream().map(shard -> DdlNode.hosts(List.of(shard))).toList();
    return shards.stream().filter(shard -> shard.contains(self)).findFirst().orElse(shards.get(0));
  }

  private List<HostResult> tryOn(List<HostId> hosts, String name) {
    try {
      Duration limit = timeout.isZero() ? DdlOutput.FOR_EVER : timeout;
      List<HostResult> results = node().await(name, hosts, limit, false, this::note);
      DdlOutput.THROW.check(name, results, limit);
      return results;
    } catch (EngineException e) {
      throw e.within("the statement was not sent to the other shards");
    }
  }

  private String submit(
      DdlNode node, int version, String query, Map<String, Literal> forwarded, List<HostId> hosts) {
    if (version == 1 && forwarded.containsKey(Settings.TIMEZONE)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "ON CLUSTER with distributed_ddl_entry_format_version = 1 cannot pass on"
              + " session_timezone; set a later version of that format, such as the default 5, or"
              + " name the zone in the expressions");
    }
    return node.submit(
        new DdlEntry(
            version,
            query,
            hosts,
            node.self(),
            forwarded,
            context.client().map(Caller::queryId).orElseGet(() -> uuid().toString()),
            context.userName(),
            context.client().map(Caller::trace).orElse(TraceContext.NONE)),
        !Secrets.mask(query).equals(query) || !Secrets.maskDefinition(query).equals(query),
        this::note);
  }

  private void note(String sentence) {
    context.formats().note("ON CLUSTER", sentence);
  }

  private UUID uuid() {
    return context.engine().config().uuids().get();
  }

  /** The statement as all hosts must see it: with its database, and a new table's UUID. */
  private Statement normalized(Statement given, Cluster cluster, int version) {
    // It refuses what no host would run.
    List<Statement> steps = DdlStatements.steps(given, false, RowRules::serves);
    if (given instanceof Alter alter) {
      Map<String, Literal> settings = new LinkedHashMap<>(context.settings());
      settings.putAll(alter.settings());
      RowPlaces.checkSteps(steps.stream().map(Alter.class::cast).toList(), settings);
    }
    if (StatementDeclarations.of(given).log() == DdlLog.NONE) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s cannot run ON CLUSTER; run it on each server", given.text());
    }
    Statement statement = qualified(given, cluster);
    if (statement instanceof CreateDatabase create
        && !create.attach()
        && create.uuid().isEmpty()
        && version >= 3) {
      return create.named(create.database(), Optional.of(databaseUuid(create, cluster).toString()));
    }
    if (!(statement instanceof CreateTable create) || create.attach()) {
      return statement;
    }
    requireFilledOnce(create, cluster);
    if (create.uuid().isEmpty()
        && version < 3
        && create.engine().filter(ExistingUuids::pathHasUuid).isPresent()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the table's ZooKeeper path has the macro {uuid}, but below"
              + " distributed_ddl_entry_format_version = 3 each host picks its own UUID, so the"
              + " replicas would not find each other; give a path without {uuid}, or raise that"
              + " setting to 3 or more");
    }
    if (version < 3) {
      return create;
    }
    CreateTable named =
        create.uuid().isEmpty()
            ? create.withUuid(new ExistingUuids(context).of(create, cluster).orElseGet(this::uuid))
            : create;
    return create
        .view()
        .filter(view -> view.hasInnerTable() && view.innerUuid().isEmpty())
        .map(
            view ->
                named.from(
                    Optional.of(view.withInnerUuidOf(UUID.fromString(named.uuid().orElseThrow())))))
        .orElse(named);
  }

  /** Each host runs the query of a CREATE, so no two may be replicas of the new table. */
  private void requireFilledOnce(CreateTable create, Cluster cluster) {
    Optional<Definition> engine =
        create.engine().filter(one -> one.name().startsWith("Replicated"));
    boolean empty =
        create.source().orElse(null) instanceof CreateTable.Source.Rows rows
            && (rows.empty() || hasNoRows(rows.body()));
    if (engine.isEmpty()
        || empty
        || ChangeKeys.COPPICE_ALLOW_FILL_ON_EACH_REPLICA.in(context.settings())
        || !DdlStatements.writesRows(create, Map.of())) {
      return;
    }
    if (create.ifNotExists()
        && context.engine().findStorage(create.name().in(context.database())).isPresent()) {
      return; // a new replica gets the rows from the others
    }
    boolean onePath =
        engine.get().arguments().stream()
            .limit(1)
            .anyMatch(
                path ->
                    path instanceof Literal.StringLiteral
                        && !path.text().replaceAll("\\{(uuid|database|table)}", "").contains("{"));
    if (cluster.shards().stream().anyMatch(shard -> shard.replicas().size() > 1)
        || (onePath && cluster.shards().size() > 1)) {
      throw new EngineException(
          ErrorCode.SUPPORT_IS_DISABLED,
          "AS SELECT and POPULATE are not supported for a replicated table ON CLUSTER, because each replica would add the rows; create it empty and use INSERT SELECT, or set coppice_allow_fill_on_each_replica = 1, which can double the rows");
    }
  }

  /** Whether a query is one of the usual ways to copy only the columns. */
  private static boolean hasNoRows(Query.Body query) {
    return query instanceof Select select
        && (select.limit().filter(limit -> limit.text().equals("0")).isPresent()
            || (select.items().stream().allMatch(item -> item instanceof Expression.Asterisk)
                && select.orderBy().isEmpty()
                && select
                    .where()
                    .filter(where -> where.text().matches("0|false|1 = [02]|0 = 1"))
                    .isPresent()));
  }

  /** A Replicated database whose path has its UUID must get that of its replicas on a new host. */
  private UUID databaseUuid(CreateDatabase create, Cluster cluster) {
    return new ExistingUuids(context).of(create, cluster).orElseGet(this::uuid);
  }

  /** Hosts with a {@code default_database} resolve names themselves. */
  private Statement qualified(Statement statement, Cluster cluster) {
    Set<Boolean> resolving =
        cluster.shards().stream()
            .flatMap(shard -> shard.replicas().stream())
            .map(replica -> !replica.defaultDatabase().isEmpty())
            .collect(Collectors.toSet());
    if (resolving.size() > 1
        && DdlStatements.tables(statement).stream().anyMatch(name -> name.database().isEmpty())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "only some hosts of cluster %s have a default_database; name the database in the"
              + " statement",
          cluster.name());
    }
    return resolving.contains(true)
        ? statement
        : DdlStatements.qualified(statement, context.database());
  }
}
