package io.coppice.engine.distributed;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.send.SpoolSettings;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.engine.view.PartlessDefinitions;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.StorageFactory;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Checks and opens Distributed tables. Thread-safe. */
public final class DistributedFactory implements StorageFactory {
  private static final System.Logger LOG = System.getLogger(DistributedFactory.class.getName());

  @Override
  public boolean supports(String engine) {
    return engine.equals(DistributedDefinition.ENGINE);
  }

  @Override
  public CreateTable define(
      CreateTable create, TableName name, Map<String, Literal> allowing, StorageContext context) {
    refuseMergeTreeClauses(create);
    CreateTable whole =
        NewDefinitions.complete(
            create, other -> context.tables().storage(other).create(), Profile.MODERN);
    if (whole.columns().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "table %s: a Distributed table cannot get its columns from a shard; list the"
              + " columns, or write AS and the name of a local table",
          name.text());
    }
    CreateTable complete =
        PartlessDefinitions.withoutMergeTreeClauses(whole)
            .with(DistributedDefinition.withQuotedNames(whole))
            .with(tableSettings(whole));
    DistributedDefinition definition = DistributedDefinition.of(complete, true);
    if (!create.attach()) {
      Map<String, Literal> settings = new LinkedHashMap<>(allowing);
      settings.remove(MergeTreeFactory.RESTORED);
      CreateCheck.check(
          TableDefinition.of(
              PartlessDefinitions.asMergeTree(complete).with(settings), Profile.MODERN));
      definition.checkKey();
      if (!allowing.containsKey(MergeTreeFactory.RESTORED)) {
        definition
            .policy()
            .ifPresent(policy -> SpoolDisks.check(context.resources().disks(), policy));
      }
      // A database that is being restored is no cluster yet.
      if (!allowing.containsKey(MergeTreeFactory.RESTORED)
          || !name.database().equals(Optional.of(definition.cluster()))) {
        refuseLoop(
            name, definition, context.resources().distribution().cluster(definition.cluster()));
      }
    }
    return complete;
  }

  public static void refuseMergeTreeClauses(CreateTable create) {
    if (create.orderBy().isPresent()
        || create.primaryKey().isPresent()
        || create.partitionBy().isPresent()
        || create.sampleBy().isPresent()
        || !create.ttl().isEmpty()
        || !create.indexes().isEmpty()
        || !create.projections().isEmpty()
        || create.columns().stream().anyMatch(column -> column.ttl().isPresent())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: engine %s has no ORDER BY, PRIMARY KEY, PARTITION BY, SAMPLE BY, TTL,"
              + " index or projection; leave these clauses out, or use a MergeTree engine",
          create.table(),
          create.engineName());
    }
  }

  /** The SETTINGS clause may also hold settings of the statement, which are not stored. */
  private static Map<String, Literal> tableSettings(CreateTable create) {
    Map<String, Literal> own = new LinkedHashMap<>(create.settings());
    own.keySet()
        .removeIf(
            name -> !SpoolSettings.knows(name) && SettingsRegistry.ofQueries().containsKey(name));
    own.keySet().forEach(SpoolSettings::requireKnown);
    return own;
  }

  private static void refuseLoop(TableName name, DistributedDefinition table, Cluster cluster) {
    if (table.remote().in(Catalog.DEFAULT_DATABASE).equals(name)
        && cluster.shards().stream()
            .flatMap(shard -> shard.replicas().stream())
            .anyMatch(replica -> replica.local() && replica.defaultDatabase().isEmpty())) {
      throw EngineException.of(
          ErrorCode.INFINITE_LOOP,
          "the Distributed table %s would point to itself; name the table that holds the"
              + " rows on each shard",
          name.text());
    }
  }

  @Override
  public ManagedStorage open(TableEntry entry, Disk directory, StorageContext context)
      throws IOException {
    for (String setting : entry.create().settings().keySet()) {
      if (!SpoolSettings.knows(setting)) {
        LOG.log(
            System.Logger.Level.WARNING,
            "table {0} has the setting {1}, which is not honoured",
            entry.name().text(),
            setting);
      }
    }
    return new DistributedStorage(entry, directory, context);
  }
}
