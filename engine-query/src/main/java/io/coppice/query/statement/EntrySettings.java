package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.settings.Settings;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the settings of a DDL entry that its statement runs with. ClickHouse puts every changed
 * setting of the user's profile into an entry. One that Coppice does not support fails the entry
 * only if it could give this host another result than the others. Stateless.
 */
public final class EntrySettings {
  /** The settings that it changes come by name. */
  private static final String NEUTRAL = "compatibility";

  /** The initiator has applied these to its user. An entry runs without one. */
  private static final Set<String> OF_USERS =
      Set.of(
          LimitKeys.MAX_CONCURRENT_QUERIES_FOR_USER.name(),
          LimitKeys.MAX_CONCURRENT_QUERIES_FOR_ALL_USERS.name(),
          LimitKeys.MAX_MEMORY_USAGE_FOR_USER.name(),
          LimitKeys.MAX_SESSIONS_FOR_USER.name());

  private EntrySettings() {}

  /** The settings without the unsupported ones that do not concern the statement. */
  public static Map<String, Literal> of(
      Statement statement, Map<String, Literal> settings, CustomSettings custom) {
    Map<String, Literal> kept = new LinkedHashMap<>();
    settings.forEach(
        (name, value) -> {
          if (SettingsRegistry.has(name, SettingKey.Trait.COMPLETES_DEFINITION)
              && changesDefinition(name, statement)
              && !SettingsRegistry.ofQueries().get(name).isDefault(value)) {
            // ClickHouse may have applied it already, and its text does not tell.
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "setting %s is not supported in a DDL statement that a ClickHouse server has"
                    + " queued; run the statement there with the setting at its default, and write"
                    + " the setting's effect into the CREATE or ALTER statement itself",
                name);
          }
          if (!OF_USERS.contains(name)
              && (custom.has(name)
                  || isSupported(name, value)
                  || concerns(name, statement, settings))) {
            kept.put(name, value);
          }
        });
    return kept;
  }

  private static boolean isSupported(String name, Literal value) {
    try {
      Settings.check(Map.of(name, value));
      return true;
    } catch (EngineException e) {
      return false;
    }
  }

  private static boolean concerns(String name, Statement statement, Map<String, Literal> settings) {
    return changesDefinition(name, statement)
        || DdlStatements.writesRows(statement, settings) && changesValues(name);
  }

  /** Mutations are not asked about: ClickHouse runs them with the server's settings. */
  private static boolean changesValues(String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    return known == null
        || known.status() == RegisteredSetting.Status.HONOURED
        || known.group().equals("result") && !NEUTRAL.equals(name)
        || name.endsWith("_overflow_mode");
  }

  private static boolean changesDefinition(String name, Statement statement) {
    return switch (name) {
      case Settings.TIMEZONE -> true;
      case "create_if_not_exists" ->
          statement instanceof CreateTable || statement instanceof CreateDatabase;
      case "default_table_engine" ->
          statement instanceof CreateTable create
              && create.engine().isEmpty()
              && create.view().map(CreateTable.Source.View::hasInnerTable).orElse(true);
      case "data_type_default_nullable" ->
          statement instanceof CreateTable
              || alters(
                  statement,
                  command ->
                      command instanceof Alter.AddColumn || command instanceof Alter.ModifyColumn);
      case "materialize_ttl_after_modify" ->
          alters(
              statement,
              command ->
                  command instanceof Alter.ModifyTtl || command instanceof Alter.ModifyColumn);
      case "allow_non_metadata_alters" -> alters(statement, EntrySettings::rewritesRows);

      case "check_referential_table_dependencies", "ignore_drop_queries_probability" ->
          statement instanceof Drop || statement instanceof Rename;
      default -> false;
    };
  }

  private static boolean rewritesRows(Alter.Command command) {
    return command instanceof Alter.Update
        || command instanceof Alter.Delete
        || command instanceof Alter.ModifyColumn
        || command instanceof Alter.RenameColumn
        || command instanceof Alter.DropElement
        || command instanceof Alter.ClearElement
        || command instanceof Alter.ModifyTtl;
  }

  private static boolean alters(Statement statement, Predicate<Alter.Command> kind) {
    return statement instanceof Alter alter && alter.commands().stream().anyMatch(kind);
  }
}
