package io.coppice.query.resolve;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.SmallEngines;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.SettingsRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes into a new definition what settings imply, as if its user had written it. That comes
 * before everything else, so access checks and other servers see the whole statement.
 */
public final class ImpliedClauses {
  private final Map<String, Literal> settings;

  public ImpliedClauses(Map<String, Literal> settings) {
    this.settings = settings;
  }

  public Statement added(Statement statement) {
    if (statement instanceof OnCluster on) {
      return new OnCluster(on.cluster(), added(on.statement()));
    }
    if (statement instanceof CreateTemporaryTable temporary) {
      return new CreateTemporaryTable(
          added(temporary.table(), ChangeKeys.DEFAULT_TEMPORARY_TABLE_ENGINE));
    }
    if (statement instanceof CreateTable create && !create.attach()) {
      return added(create, ChangeKeys.DEFAULT_TABLE_ENGINE);
    }
    if (statement instanceof CreateDatabase create
        && !create.attach()
        && ChangeKeys.CREATE_IF_NOT_EXISTS.in(settings)) {
      return new CreateDatabase(
          false,
          true,
          create.database(),
          create.uuid(),
          create.engine(),
          create.comment(),
          create.settings());
    }
    return statement instanceof Alter alter
        ? new Alter(
            alter.table(),
            alter.commands().stream().map(this::withoutUnique).toList(),
            alter.settings())
        : statement;
  }

  private CreateTable added(CreateTable given, SettingKey<String> engine) {
    // Whoever runs the printed text, which has no NOT NULL, must not apply these again.
    Map<String, Literal> kept = new LinkedHashMap<>(given.settings());
    boolean stated =
        kept.keySet()
            .removeIf(name -> SettingsRegistry.has(name, SettingKey.Trait.COMPLETES_DEFINITION));
    CreateTable create = withEngine(withNullables(stated ? given.with(kept) : given), engine);
    if (ChangeKeys.COPPICE_IGNORE_PERSISTENT.in(settings)) {
      create = SmallEngines.persistent(create);
    }
    return ChangeKeys.CREATE_IF_NOT_EXISTS.in(settings) && !create.orReplace()
        ? create.replacing(false, true)
        : create;
  }

  private Alter.Command withoutUnique(Alter.Command command) {
    if (!(command instanceof Alter.AddIndex add)) {
      return command;
    }
    if (!ChangeKeys.CREATE_INDEX_IGNORE_UNIQUE.in(settings)) {
      add.refuseIfUnique();
    }
    return new Alter.AddIndex(add.index(), add.ifNotExists(), add.place());
  }

  /** Standard SQL has its own rule, which spares the primary key. */
  private CreateTable withNullables(CreateTable create) {
    if (!ChangeKeys.DATA_TYPE_DEFAULT_NULLABLE.in(settings)
        || QueryKeys.STANDARD_SQL.in(settings)
        || create.dictionary().isPresent()) {
      return create;
    }
    Map<String, DataType> types = new HashMap<>();
    List<Column> columns = new ArrayList<>();
    for (Column column : create.columns()) {
      Column typed = column.saysNotNull() ? column : column.with(nullable(column, types));
      typed.type().ifPresent(type -> types.put(column.name(), type));
      columns.add(typed);
    }
    return create.with(columns);
  }

  private static DataType nullable(Column column, Map<String, DataType> before) {
    return column
        .type()
        .or(
            () ->
                column
                    .defaults()
                    .flatMap(Column.Default::expression)
                    .flatMap(CorrectedCalls.over(before)::typeOf))
        .filter(type -> type.holdsNull() || (type.canBecomeNullable() && !type.isLowCardinality()))
        .map(type -> type.holdsNull() ? type : new DataType.NullableType(type))
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
                    "column %s needs NOT NULL, or a type that can be Nullable, because %s = 1 makes every other column Nullable",
                    column.name(),
                    ChangeKeys.DATA_TYPE_DEFAULT_NULLABLE));
  }

  private CreateTable withEngine(CreateTable create, SettingKey<String> key) {
    boolean storesRows =
        create
            .source()
            .map(
                source ->
                    source instanceof CreateTable.Source.Rows
                        || source instanceof CreateTable.Source.View view && view.hasInnerTable())
            .orElse(true);
    if (create.engine().isPresent() || !storesRows || key.agrees(settings, Map.of())) {
      return create;
    }
    String engine = key.in(settings);
    boolean keyless = create.orderBy().isEmpty() && create.primaryKey().isEmpty();
    // Without a key, all rows would replace each other.
    // In standard SQL, an ENGINE clause would silently end the uniqueness of the key.
    if (engine.equals("None")
        || (keyless && engine.contains("Replacing"))
        || (QueryKeys.STANDARD_SQL.in(settings) && create.primaryKey().isPresent())) {
      throw EngineException.of(
          ErrorCode.ENGINE_REQUIRED,
          "table %s needs an ENGINE clause, because %s = '%s'",
          create.name().text(),
          key,
          engine);
    }
    CreateTable whole = create.with(new Definition(engine, List.of()));
    return engine.endsWith("MergeTree") && keyless
        ? whole.with(new CreateTable.SortingKey(Expression.FunctionCall.of("tuple"), List.of()))
        : whole;
  }
}
