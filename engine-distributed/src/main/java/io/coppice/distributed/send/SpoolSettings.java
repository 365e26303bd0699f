package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.SettingValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of a Distributed table, by ClickHouse's names.
 *
 * @param syncFiles {@code fsync_after_insert}
 * @param syncDirectories {@code fsync_directories}
 * @param batching {@code background_insert_batch}
 * @param splitting {@code background_insert_split_batch_on_failure}
 * @param backoff from {@code background_insert_sleep_time_ms} to {@code
 *     background_insert_max_sleep_time_ms}; there is a wait only after a failure
 * @param bytesToDelay {@code bytes_to_delay_insert}; 0 for no limit
 * @param bytesToThrow {@code bytes_to_throw_insert}; 0 for no limit
 * @param mostDelay {@code max_delay_to_insert}
 * @param flushOnDetach {@code flush_on_detach}
 * @param retrying {@code retry_broken_files}
 * @param forcingRetries whether that is set to 1, and not just left at its default
 * @param sendingToRenumbered {@code send_to_renumbered_shard}
 */
public record SpoolSettings(
    boolean syncFiles,
    boolean syncDirectories,
    boolean batching,
    boolean splitting,
    Backoff backoff,
    long bytesToDelay,
    long bytesToThrow,
    Duration mostDelay,
    boolean flushOnDetach,
    boolean retrying,
    boolean forcingRetries,
    boolean sendingToRenumbered) {
  /** The default of {@code bytes_to_throw_insert}. */
  public static final long DEFAULT_BYTES_TO_THROW = 10L << 30;

  private static final long MAX_MILLIS = Duration.ofDays(365).toMillis();
  private static final Map<String, String> ALIASES =
      Map.of(
          "monitor_batch_inserts", "background_insert_batch",
          "monitor_split_batch_on_failure", "background_insert_split_batch_on_failure",
          "monitor_sleep_time_ms", "background_insert_sleep_time_ms",
          "monitor_max_sleep_time_ms", "background_insert_max_sleep_time_ms");
  private static final List<String> NAMES =
      List.of(
          "background_insert_batch",
          "background_insert_max_sleep_time_ms",
          "background_insert_sleep_time_ms",
          "background_insert_split_batch_on_failure",
          "bytes_to_delay_insert",
          "bytes_to_throw_insert",
          "flush_on_detach",
          "fsync_after_insert",
          "fsync_directories",
          "max_delay_to_insert",
          "retry_broken_files",
          "send_to_renumbered_shard");

  /** Settings under which refused files are tried again. */
  public SpoolSettings(
      boolean syncFiles,
      boolean syncDirectories,
      boolean batching,
      boolean splitting,
      Backoff backoff,
      long bytesToDelay,
      long bytesToThrow,
      Duration mostDelay,
      boolean flushOnDetach) {
    this(
        syncFiles,
        syncDirectories,
        batching,
        splitting,
        backoff,
        bytesToDelay,
        bytesToThrow,
        mostDelay,
        flushOnDetach,
        true,
        false,
        false);
  }

  /**
   * Reads the SETTINGS of a table.
   *
   * @param durable the default of both fsync settings
   * @throws EngineException UNKNOWN_SETTING; ARGUMENT_OUT_OF_BOUND for limits that contradict each
   *     other; the error of a value that cannot be read
   */
  public static SpoolSettings of(Map<String, Literal> settings, boolean durable) {
    Map<String, SettingValue> values = new HashMap<>();
    settings.forEach(
        (written, value) -> {
          requireKnown(written);
          String name = ALIASES.getOrDefault(written, written);
          values.put(name, new SettingValue(written, value));
        });
    long toDelay = whole(values, "bytes_to_delay_insert", 0);
    long toThrow =
        whole(
            values,
            "bytes_to_throw_insert",
            toDelay < DEFAULT_BYTES_TO_THROW ? DEFAULT_BYTES_TO_THROW : 0);
    long delaySeconds = whole(values, "max_delay_to_insert", 60);
    if (toThrow > 0 && toDelay > 0 && toThrow <= toDelay) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "bytes_to_throw_insert = %d must be greater than bytes_to_delay_insert = %d",
          toThrow,
          toDelay);
    }
    if (delaySeconds < 1) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "max_delay_to_insert must be at least 1");
    }
    return new SpoolSettings(
        flag(values, "fsync_after_insert", durable),
        flag(values, "fsync_directories", durable),
        flag(values, "background_insert_batch", true),
        flag(values, "background_insert_split_batch_on_failure", true),
        new Backoff(
            millis(values, "background_insert_sleep_time_ms", 100),
            millis(values, "background_insert_max_sleep_time_ms", 30_000)),
        toDelay,
        toThrow,
        Duration.ofSeconds(Math.min(delaySeconds, MAX_MILLIS / 1000)),
        flag(values, "flush_on_detach", true),
        flag(values, "retry_broken_files", true),
        flag(values, "retry_broken_files", false),
        flag(values, "send_to_renumbered_shard", false));
  }

  /** Whether a Distributed table has a setting of this name. */
  public static boolean knows(String name) {
    return NAMES.contains(name) || ALIASES.containsKey(name);
  }

  /** Refuses any other name with UNKNOWN_SETTING. */
  public static void requireKnown(String name) {
    if (!knows(name)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_SETTING,
          "a Distributed table has no setting %s; it has %s",
          name,
          String.join(", ", NAMES));
    }
  }

  private static boolean flag(Map<String, SettingValue> values, String name, boolean otherwise) {
    return Optional.ofNullable(values.get(name)).map(SettingValue::flag).orElse(otherwise);
  }

  private static long whole(Map<String, SettingValue> values, String name, long otherwise) {
    return Optional.ofNullable(values.get(name)).map(SettingValue::whole).orElse(otherwise);
  }

  /** 0 stands for the default, as in ClickHouse. */
  private static Duration millis(Map<String, SettingValue> values, String name, long otherwise) {
    long millis = whole(values, name, 0);
    return Duration.ofMillis(millis == 0 ? otherwise : Math.min(millis, MAX_MILLIS));
  }
}
