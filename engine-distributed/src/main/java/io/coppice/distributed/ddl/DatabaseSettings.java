package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingType;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * The SETTINGS of a Replicated database.
 *
 * @param logsToKeep used by the replica that creates the znodes
 * @param maxLag a replica that is further behind refuses statements
 * @param commitTimeout how long others wait for the replica that runs an entry first
 * @param retries how often a refused entry is run before the replica recovers instead; 0 for ever
 * @param brokenRatio the share of its tables that a recovery may drop or set aside
 */
public record DatabaseSettings(
    long logsToKeep,
    long maxLag,
    Duration commitTimeout,
    long retries,
    double brokenRatio,
    boolean checkConsistency,
    boolean internalReplication) {

  /** It concerns refreshable views, which a Replicated database does not have here. */
  private static final Set<String> HARMLESS =
      Set.of("allow_skipping_old_temporary_tables_ddls_of_refreshable_materialized_views");

  /**
   * Reads the settings of a definition.
   *
   * @throws EngineException UNKNOWN_SETTING, NOT_IMPLEMENTED, BAD_ARGUMENTS
   */
  public static DatabaseSettings of(Map<String, Literal> given) {
    Map<String, Literal> left = new LinkedHashMap<>(given);
    DatabaseSettings settings =
        new DatabaseSettings(
            (long) take(left, "logs_to_keep", 1000, 1, Integer.MAX_VALUE),
            (long) take(left, "max_replication_lag_to_enqueue", 50, 1, Long.MAX_VALUE),
            Duration.ofSeconds(
                (long) take(left, "wait_entry_commited_timeout_sec", 3600, 1, Integer.MAX_VALUE)),
            (long) take(left, "max_retries_before_automatic_recovery", 10, 0, Long.MAX_VALUE),
            take(left, "max_broken_tables_ratio", 1, 0, 1),
            take(left, "check_consistency", 1, 0, 1) > 0,
            take(left, "internal_replication", 0, 0, 1) > 0);
    left.keySet().removeAll(HARMLESS);
    for (String name : left.keySet()) {
      if (name.equals("collection_name")) {
        throw new EngineException(
            ErrorCode.NOT_IMPLEMENTED,
            "the setting collection_name is not supported; leave it out. The replicas log in"
                + " to each other with the user and password that remote_servers gives for their"
                + " hosts");
      }
      if (name.matches("default_replica_(path|shard_name|name)")) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "the setting %s is not supported; write the values as arguments, as in"
                + " Replicated('path', 'shard', 'replica')",
            name);
      }
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING, "a Replicated database has no setting %s", name);
    }
    return settings;
  }

  private static double take(
      Map<String, Literal> settings, String name, double standard, long least, long most) {
    Literal given = settings.remove(name);
    if (given == null) {
      return standard;
    }
    String text = SettingType.text(given).replace("true", "1").replace("false", "0");
    boolean number =
        text.matches(name.endsWith("_ratio") ? "[0-9]{1,20}(\\.[0-9]*)?" : "[0-9]{1,20}");
    if (!number || Double.parseDouble(text) < least || Double.parseDouble(text) > (double) most) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = %s, expected a number from %d to %d",
          name,
          given.text(),
          least,
          most);
    }
    return Double.parseDouble(text);
  }
}
