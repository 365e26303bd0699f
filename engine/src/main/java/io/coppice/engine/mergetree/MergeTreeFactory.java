package io.coppice.engine.mergetree;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.table.PartFileRules;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.table.TableState;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.StorageFactory;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.Obstacles;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks and opens MergeTree tables. Thread-safe. */
public class MergeTreeFactory implements StorageFactory {
  /** Among the allowing settings of a table from a backup. It is made even if it takes no rows. */
  public static final String RESTORED = "restored from a backup";

  /** The settings for a definition from a backup or ZooKeeper, which was accepted once already. */
  public static final Map<String, Literal> ALLOWING_STORED =
      Stream.concat(
              Stream.of(
                      "codecs",
                      "fixed_string_types",
                      "indices",
                      "low_cardinality_types",
                      "variant_types")
                  .map(name -> "allow_suspicious_" + name),
              Stream.of(RESTORED))
          .collect(
              Collectors.toUnmodifiableMap(name -> name, name -> Literal.IntegerLiteral.of(1)));

  private static final System.Logger LOG = System.getLogger(MergeTreeFactory.class.getName());

  /** Empty for the engine's workers. */
  private final Optional<Executor> partOpeners;

  public MergeTreeFactory() {
    this.partOpeners = Optional.empty();
  }

  /** A factory whose tables open their parts on other threads than the engine's workers. */
  public MergeTreeFactory(Executor partOpeners) {
    this.partOpeners = Optional.of(partOpeners);
  }

  @Override
  public boolean supports(String engine) {
    return MergingKind.ofEngine(engine).isPresent();
  }

  @Override
  public CreateTable define(
      CreateTable create, TableName name, Map<String, Literal> allowing, StorageContext context) {
    EngineConfig config = context.resources().config();
    CreateTable stored = SmallEngines.stored(create);
    CreateTable complete = SmallEngines.marked(complete(stored, name, context), stored);
    if (stored.engine().isEmpty()
        && stored.source().orElse(null) instanceof CreateTable.Source.Like like) {
      complete = SmallEngines.copyOf(context.tables().storage(like.table()).create(), complete);
    }
    if (!create.attach()) {
      Map<String, Literal> settings = new LinkedHashMap<>(allowing);
      boolean restored = settings.remove(RESTORED) != null;
      settings.putAll(partSettings(complete));
      TableDefinition definition = TableDefinition.of(complete.with(settings), config.profile());
      CreateCheck.check(definition);
      PartFileRules.check(definition, context.resources().disks().home().root().nameRules());
      // SQL refuses an unknown policy. Restores and programs get a table in the data directory.
      Disks disks = context.resources().disks();
      if (!restored && disks.hasPolicy(complete.settings())) {
        disks.refuseZeroCopy(complete, disks.checkedPolicy(complete.settings()));
      }
      Optional<EngineException> obstacle =
          restored ? Optional.empty() : Obstacles.first(definition);
      if (obstacle.isPresent() && !joins(complete, name, context)) {
        throw obstacle.get();
      }
      if (definition.kind() == MergingKind.GRAPHITE) {
        GraphiteRollup.of(definition, config.graphiteRollups()); // refuses one that is missing
      }
    }
    SharedTables.check(complete, context.resources());
    if (create.attach()) {
      context.resources().disks().policy(complete.settings()); // its parts may be on those disks
    }
    return complete;
  }

  public CreateTable complete(CreateTable create, TableName name, StorageContext context) {
    return NewDefinitions.complete(
        create,
        other -> context.tables().storage(other).create(),
        context.resources().config().profile());
  }

  /** Whether it is a new replica of a table that exists, which can fetch what it cannot write. */
  public boolean joins(CreateTable complete, TableName name, StorageContext context) {
    return false;
  }

  /** The settings that {@link TableDefinition} checks. */
  public Map<String, Literal> partSettings(CreateTable create) {
    return create.settings();
  }

  @Override
  public ManagedStorage open(TableEntry entry, Disk directory, StorageContext context)
      throws IOException {
    SettingsRegistry.warnings(entry.name().text(), entry.create().settings())
        .forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
    SharedTables.check(entry.create(), context.resources());
    boolean sharing = SharedTables.is(entry.create()) && !context.resources().config().readOnly();
    return storage(
        entry,
        new TableDisks(
            context.resources().disks(),
            entry,
            directory,
            context.resources().config().readOnly(),
            disk -> sharing ? SharedTables.own(disk) : disk.root()),
        context);
  }

  public ManagedStorage storage(TableEntry entry, TableDisks disks, StorageContext context)
      throws IOException {
    boolean readOnly = context.resources().config().readOnly();
    return new MergeTreeStorage(
        new TableState(
            entry,
            disks,
            Optional.empty(),
            readOnly,
            context.resources(),
            context.alters(),
            partOpeners.orElse(context.resources().workers())),
        context);
  }
}
