package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.settings.InsertSetting;
import io.coppice.query.settings.Settings;
import java.util.Map;
import java.util.Set;

/** Which settings a statement may change, given those that hold already. Stateless. */
final class SettingChanges {
  /** They only say how values are written, or how the answer travels. */
  private static final Set<String> OF_PRESENTATION =
      Set.of(
          Settings.TIMEZONE,
          "cancel_http_readonly_queries_on_client_close",
          "enable_http_compression",
          "http_headers_progress_interval_ms",
          "http_wait_end_of_query",
          "send_progress_in_http_headers");

  /** Limits for which 0, the default, means none. */
  private static final Set<String> LIMITS =
      Set.of(
          Settings.MAX_EXECUTION_TIME,
          Settings.MAX_MEMORY_USAGE,
          "max_bytes_to_read",
          "max_result_bytes",
          "max_result_rows",
          "max_rows_to_read");

  /** They are applied once, before the statement is planned. */
  private static final Set<String> OF_WHOLE_STATEMENT =
      Set.of(Settings.TIMEZONE, Settings.MAX_MEMORY_USAGE, Settings.MAX_EXECUTION_TIME);

  private SettingChanges() {}

  /**
   * Checks the settings of a SET, a SETTINGS clause or a URL.
   *
   * @throws EngineException READONLY, QUERY_IS_PROHIBITED, or as {@link Settings#check}
   */
  static void check(Map<String, Literal> current, Map<String, Literal> changes) {
    Settings.check(changes);
    changes.forEach(
        (name, value) -> {
          if (differs(current, name, value)) {
            requireChangeable(current, name, value);
          }
        });
  }

  /** As {@link #check}, for the SETTINGS clause of a subquery. */
  static void checkNested(Map<String, Literal> current, Map<String, Literal> changes) {
    check(current, changes);
    for (String name : OF_WHOLE_STATEMENT) {
      if (changes.containsKey(name) && differs(current, name, changes.get(name))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "setting %s applies to a whole statement; move it from the subquery to the end",
            name);
      }
    }
  }

  private static boolean differs(Map<String, Literal> current, String name, Literal value) {
    RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
    return current.containsKey(name)
        ? !setting.same(current.get(name), value)
        : !setting.isDefault(value);
  }

  private static void requireChangeable(Map<String, Literal> current, String name, Literal value) {
    if (name.equals(Settings.READONLY) && Settings.readOnly(current)) {
      if (new SettingValue(name, value).whole() != 1) {
        throw EngineException.of(
            ErrorCode.READONLY, "can't loosen the setting readonly; use another session or user");
      }
    } else if (locked(current, name) && !tightens(current, name, value)) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't change the setting %s with readonly = 1; readonly = 2 allows that",
          name);
    } else if (name.equals("allow_ddl") && !Settings.flag(current, name)) {
      throw EngineException.of(
          ErrorCode.QUERY_IS_PROHIBITED, "can't change the setting allow_ddl once it is 0");
    }
  }

  /** Whether {@code readonly = 1} holds, and forbids changing a setting. */
  private static boolean locked(Map<String, Literal> current, String name) {
    return Settings.number(current, Settings.READONLY) == 1
        && SettingsRegistry.ofQueries().get(name).status() == RegisteredSetting.Status.HONOURED
        && !OF_PRESENTATION.contains(name)
        && !name.equals("max_threads") // it can only lower the engine's number
        && FormatSetting.named(name).isEmpty()
        // Drivers send settings of inserts with every request; they do nothing for a reader.
        && InsertSetting.named(name).filter(one -> one != InsertSetting.MAX_BLOCK).isEmpty();
  }

  /** Whether a value lowers a limit or sets one, as drivers do for timeouts and row counts. */
  private static boolean tightens(Map<String, Literal> current, String name, Literal value) {
    if (name.equals("result_overflow_mode")) {
      return !BoundedRows.isSetBy(current);
    }
    if (!LIMITS.contains(name)) {
      return false;
    }
    double wanted = new SettingValue(name, value).decimal();
    double now =
        current.containsKey(name) ? new SettingValue(name, current.get(name)).decimal() : 0;
    // A fraction of a count would be read as 0, which is no limit.
    boolean limits = name.equals(Settings.MAX_EXECUTION_TIME) ? wanted > 0 : wanted >= 1;
    return limits && (now <= 0 || wanted <= now);
  }
}
