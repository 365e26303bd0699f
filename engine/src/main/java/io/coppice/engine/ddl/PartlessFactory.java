package io.coppice.engine.ddl;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.distributed.DistributedFactory;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.view.BufferStorage;
import io.coppice.engine.view.DictionaryDefinition;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.KeptRowCount;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.engine.view.NullStorage;
import io.coppice.engine.view.PartlessDefinitions;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.StorageFactory;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.Obstacles;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * Checks and opens views, and tables of the engines Null, Memory and Merge. Thread-safe.
 *
 * @param factories finds the factory for the inner table of a view
 */
record PartlessFactory(Function<CreateTable, StorageFactory> factories) implements StorageFactory {
  static final String MEMORY = "Memory";
  private static final String NULL = "Null";
  private static final String MERGE = "Merge";
  private static final Set<String> ENGINES =
      Set.of(MEMORY, NULL, MERGE, BufferStorage.ENGINE, "Dictionary", "View", "MaterializedView");

  @Override
  public boolean supports(String engine) {
    return ENGINES.contains(engine);
  }

  @Override
  public CreateTable define(
      CreateTable create, TableName name, Map<String, Literal> allowing, StorageContext context) {
    if (create.view().isPresent()) {
      return view(create, name, allowing, context);
    }
    if (create.dictionary().isPresent()) {
      new DictionaryDefinition(name, create).check();
      return create;
    }
    DistributedFactory.refuseMergeTreeClauses(create);
    CreateTable whole =
        NewDefinitions.complete(
            create, other -> context.tables().storage(other).create(), Profile.MODERN);
    Definition engine = whole.engine().orElseThrow();
    if (engine.name().equals(MERGE)) {
      whole = whole.with(MergeStorage.engine(engine, name.database().orElseThrow()));
      if (whole.columns().isEmpty()) {
        whole = whole.with(MergeStorage.columns(whole, name, context.tables()));
      }
    } else if (engine.name().equals(BufferStorage.ENGINE)) {
      BufferStorage.target(whole, name);
    } else if (engine.name().equals("Dictionary")) {
      throw dictionaryEngine(name);
    } else if (engine.name().endsWith("View")) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "table %s: a view cannot be created with CREATE TABLE; use CREATE VIEW",
          name.text());
    } else if (!engine.arguments().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "table %s: engine %s takes no arguments; leave them out",
          name.text(),
          engine.name());
    }
    refuseSettings(create, engine.name());
    Map<String, Literal> stored = new LinkedHashMap<>(create.settings());
    stored.keySet().removeIf(setting -> !KeptRowCount.isSetting(setting));
    CreateTable complete = PartlessDefinitions.withoutMergeTreeClauses(whole).with(stored);
    KeptRowCount.of(complete);
    if (!create.attach()) {
      Map<String, Literal> settings = new LinkedHashMap<>(allowing);
      boolean restored = settings.remove(MergeTreeFactory.RESTORED) != null;
      TableDefinition definition =
          TableDefinition.of(
              PartlessDefinitions.asMergeTree(complete).with(settings), Profile.MODERN);
      CreateCheck.check(definition);
      Optional<EngineException> obstacle =
          restored ? Optional.empty() : Obstacles.first(definition);
      if (obstacle.isPresent()) {
        throw obstacle.get();
      }
    }
    return complete;
  }

  private static EngineException dictionaryEngine(TableName name) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "table %s: engine Dictionary is not supported; use CREATE DICTIONARY, and query"
            + " the dictionary by its own name",
        name.text());
  }

  /** The SETTINGS clause may hold settings of the statement, which are not stored. */
  private static void refuseSettings(CreateTable create, String engine) {
    for (String setting : create.settings().keySet()) {
      if (!SettingsRegistry.ofQueries().containsKey(setting)
          && !(engine.equals(MEMORY) && KeptRowCount.isSetting(setting))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "table %s: the setting %s is not supported for engine %s; leave it out",
            create.table(),
            setting,
            engine);
      }
    }
  }

  /** A view with an inner table is stored with that table's definition and UUID. */
  private CreateTable view(
      CreateTable create, TableName name, Map<String, Literal> allowing, StorageContext context) {
    CreateTable.Source.View view = create.view().orElseThrow();
    if (create.columns().isEmpty() && !ViewStorage.isParameterized(create)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "attach view %s: the statement must list the view's columns; list them, or use"
              + " CREATE VIEW",
          name.text());
    }
    if (!view.hasInnerTable()) {
      DistributedFactory.refuseMergeTreeClauses(create);
      return PartlessDefinitions.withColumns(create, create.columns()).from(create.source());
    }
    if (create.attach()) {
      return create;
    }
    if (create.engine().filter(engine -> engine.name().equals(MERGE)).isPresent()) {
      throw EngineException.of(
          ErrorCode.QUERY_IS_NOT_SUPPORTED_IN_MATERIALIZED_VIEW,
          "view %s: engine Merge takes no inserts, so it cannot store the view's rows;"
              + " choose another engine",
          name.text());
    }
    Catalog catalog = context.catalog().get();
    UUID uuid = create.uuid().map(UUID::fromString).orElseGet(catalog::newUuid);
    CreateTable inner = create.from(Optional.empty());
    return factories
        .apply(inner)
        .define(inner, ViewStorage.innerName(name, uuid), allowing, context)
        .withUuid(uuid)
        .from(Optional.of(view.innerUuid().isPresent() ? view : view.withInnerUuidOf(uuid)));
  }

  @Override
  public ManagedStorage open(TableEntry entry, Disk directory, StorageContext context) {
    CreateTable create = entry.create();
    if (create.view().isPresent()) {
      return new ViewStorage(entry, context);
    }
    if (create.dictionary().isPresent()) {
      new DictionaryDefinition(entry.name(), create).check();
      return new DictionaryStorage(entry, context);
    }
    refuseSettings(create, create.engineName());
    return switch (create.engineName()) {
      case MEMORY -> new MemoryStorage(entry, context);
      case BufferStorage.ENGINE -> new BufferStorage(entry, context);
      case "Dictionary" -> throw dictionaryEngine(entry.name());
      case MERGE -> new MergeStorage(entry, context);
      default -> new NullStorage(entry, context);
    };
  }
}
