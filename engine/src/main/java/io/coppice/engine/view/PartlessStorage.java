package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.Table;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A table or view that has nothing on the disk but its definition. Thread-safe. */
public abstract class PartlessStorage implements ManagedStorage {
  final StorageContext context;

  // Written under the catalog lock.
  private volatile TableEntry entry;
  private volatile TableDefinition definition;
  private volatile Optional<String> retired = Optional.empty();

  PartlessStorage(TableEntry entry, StorageContext context) {
    this.context = context;
    this.entry = entry;
    this.definition = columnsOf(entry.create());
  }

  /** The columns and constraints, as those of a MergeTree table without keys. */
  static TableDefinition columnsOf(CreateTable create) {
    // A parameterized view has no columns, and a definition needs one.
    CreateTable some =
        create.columns().isEmpty() && create.view().isPresent()
            ? create.with(
                List.of(PartlessDefinitions.column(ColumnDefinition.of("dummy", PlainType.UINT8))))
            : create;
    return TableDefinition.of(asMergeTree(some), Profile.MODERN);
  }

  private static CreateTable asMergeTree(CreateTable create) {
    return PartlessDefinitions.asMergeTree(PartlessDefinitions.withoutMergeTreeClauses(create));
  }

  @Override
  public TableEntry entry() {
    return entry;
  }

  @Override
  public TableName name() {
    return entry.name();
  }

  @Override
  public UUID uuid() {
    return entry.uuid();
  }

  @Override
  public CreateTable create() {
    return entry.create().named(false, name(), Optional.empty());
  }

  @Override
  public List<ColumnDefinition> columns() {
    return entry.create().columns().isEmpty() ? List.of() : definition.columns();
  }

  @Override
  public TableDefinition definition() {
    return definition;
  }

  @Override
  public Optional<Table> table() {
    return Optional.empty();
  }

  @Override
  public InsertRoute route() {
    return context.tables().route(this);
  }

  @Override
  public StorageInsert insert(InsertSettings settings) {
    return insertRoute().begin(settings);
  }

  /** Throws if the table was dropped or detached. */
  void requireOpen() {
    Optional<String> why = retired;
    if (why.isPresent()) {
      throw EngineException.of(ErrorCode.UNKNOWN_TABLE, "table %s %s", name().text(), why.get());
    }
  }

  /** Throws unless the table takes inserts now. */
  public void requireWritable() {
    requireOpen();
    if (context.resources().config().readOnly() && name().database().isPresent()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't insert into %s: the engine was opened read-only; open it for writing",
          name().text());
    }
  }

  @Override
  public void alter(Alter alter) throws IOException {
    for (Alter.Command command : alter.commands()) {
      if (!PartlessDefinitions.supports(command)
          || command instanceof Alter.ModifySetting
          || command instanceof Alter.ResetSetting) {
        throw unsupported(command.text());
      }
    }
    context.alters().check(this, alter.commands());
    ColumnRenames renames = context.alters().renames(this, alter.commands());

    context
        .catalog()
        .change(
            "alter table " + name().text(),
            () -> {
              requireOpen();
              CreateTable stored = entry.create();
              adopt(
                  Alteration.of(
                          asMergeTree(stored),
                          alter.commands(),
                          Profile.MODERN,
                          alter.settings(),
                          !stored.engine().orElseThrow().name().matches("Merge|Null|Memory"))
                      .create()
                      .with(stored.engine().orElseThrow())
                      .with(stored.settings()),
                  renames);
            });
  }

  /** Stores a definition. Under the catalog lock. */
  void adopt(CreateTable altered, ColumnRenames renames) throws IOException {
    columnsOf(altered); // what could not be opened is not stored
    become(context.alters().store(entry, altered, Map.of(), renames));
  }

  @Override
  public void truncate(Map<String, Literal> settings) throws IOException {
    throw unsupported("TRUNCATE");
  }

  @Override
  public long rowCount() {
    return 0;
  }

  @Override
  public void become(TableEntry other) {
    definition = columnsOf(other.create());
    entry = other;
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    retired = Optional.of(why);
    whenUnused.run();
  }
}
