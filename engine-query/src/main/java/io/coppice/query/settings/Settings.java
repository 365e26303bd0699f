package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The settings of a session, read by ClickHouse's names. Stateless. */
public final class Settings {
  /** The zone of times that name none. */
  public static final String TIMEZONE = "session_timezone";

  /** The most memory of one statement, bytes; 0 for as much as the engine has. */
  public static final String MAX_MEMORY_USAGE = "max_memory_usage";

  /** Seconds after which a statement ends as if it were killed; 0 for never. */
  public static final String MAX_EXECUTION_TIME = "max_execution_time";

  /** The share of the available memory above which ORDER BY spills to disk. */
  public static final String SORT_RATIO = "max_bytes_ratio_before_external_sort";

  /** The same for GROUP BY and DISTINCT. */
  public static final String GROUP_BY_RATIO = "max_bytes_ratio_before_external_group_by";

  /** Whether a scan skips the granules in which its condition has found no row before. */
  public static final String CONDITION_CACHE = "use_query_condition_cache";

  static final String MAX_QUERY_SIZE = "max_query_size";

  /** Leaves the parser room for the beginning of a statement in a URL. */
  private static final int MOST_QUERY_BYTES = Parser.MAX_TEXT_CHARS - (1 << 20);

  private static final String MAX_RESULT_ROWS = "max_result_rows";
  private static final String RESULT_OVERFLOW_MODE = "result_overflow_mode";

  /** Allows only statements that read; a session can't take it back. */
  public static final String READONLY = "readonly";

  /** Those that let CREATE and ALTER make what is refused without them. */
  private static final Set<String> ALLOWING =
      Set.of(
          "allow_suspicious_codecs",
          "allow_suspicious_fixed_string_types",
          "allow_suspicious_indices",
          "allow_suspicious_low_cardinality_types");

  private static final Set<String> ON_BY_DEFAULT =
      Set.of("allow_ddl", "log_queries", CONDITION_CACHE);

  private Settings() {}

  /** Those among the settings that let CREATE and ALTER make what is refused without them. */
  public static Map<String, Literal> allowing(Map<String, Literal> settings) {
    Map<String, Literal> allowing = new LinkedHashMap<>(settings);
    allowing.keySet().retainAll(ALLOWING);
    return allowing;
  }

  /**
   * Refuses settings that there are not, and values that a setting cannot have or that are not
   * served.
   *
   * @throws EngineException UNKNOWN_SETTING, NOT_IMPLEMENTED, BAD_ARGUMENTS for an unknown zone,
   *     and what 26.7 says of a value
   */
  public static void check(Map<String, Literal> settings) {
    settings.forEach(
        (name, value) -> {
          KnownSettings.check(name, value);
          if (name.equals(TIMEZONE)) {
            zone(value);
          }
        });
    formats(settings);
    resultRows(settings);
    breaksResult(settings);
    breaksRead(settings);
    ReplicationSettings.check(settings);
    for (InsertSetting setting : InsertSetting.values()) {
      setting.of(settings); // refuses what it cannot be
    }
  }

  /** A count or a size that is 0 unless it is set. */
  public static long number(Map<String, Literal> settings, String name) {
    return number(settings, name, 0);
  }

  public static long number(Map<String, Literal> settings, String name, long otherwise) {
    Literal value = settings.get(name);
    return value == null ? otherwise : new SettingValue(name, value).whole();
  }

  /** {@code max_threads}, unless it is 0 or {@code auto}. */
  public static OptionalLong maxThreads(Map<String, Literal> settings) {
    Literal value = settings.get("max_threads");
    boolean auto =
        value == null
            || (value instanceof Literal.StringLiteral text && text.value().contains("auto"));
    long threads = auto ? 0 : number(settings, "max_threads");
    return threads > 0 ? OptionalLong.of(threads) : OptionalLong.empty();
  }

  /** Whether a Bool setting is on. */
  public static boolean flag(Map<String, Literal> settings, String name) {
    Literal value = settings.get(name);
    // The registry is not read for a statement without settings.
    return value == null
        ? ON_BY_DEFAULT.contains(name)
        : SettingsRegistry.ofQueries().get(name).text(value).equals("1");
  }

  /** Those of formats. */
  public static FormatSettings formats(Map<String, Literal> settings) {
    FormatSettings formats = FormatSettings.DEFAULT;
    for (Map.Entry<String, Literal> entry : settings.entrySet()) {
      Optional<FormatSetting> setting = FormatSetting.named(entry.getKey());
      if (setting.isPresent()) {
        formats = formats.with(setting.get(), text(entry.getValue()));
      }
    }
    return formats;
  }

  /** How many bytes of memory a statement may hold at once. */
  public static long memoryBytes(Map<String, Literal> settings) {
    Literal value = settings.get(MAX_MEMORY_USAGE);
    if (value == null) {
      return Long.MAX_VALUE;
    }
    BigInteger bytes = new BigDecimal(text(value)).toBigInteger();
    boolean limited = bytes.signum() > 0 && bytes.bitLength() < 64;
    return limited ? bytes.longValue() : Long.MAX_VALUE;
  }

  /**
   * The value of {@link #SORT_RATIO} or {@link #GROUP_BY_RATIO}.
   *
   * @throws EngineException BAD_ARGUMENTS unless it is at least 0 and below 1
   */
  public static double spillRatio(Map<String, Literal> settings, String name) {
    Literal value = settings.get(name);
    double ratio = value == null ? 0.5 : new SettingValue(name, value).decimal();
    if (!(ratio >= 0 && ratio < 1)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "setting %s is %s, expected at least 0 and below 1",
          name,
          ratio);
    }
    return ratio;
  }

  /** The longest statement, bytes; 0 and larger values stand for what the parser can read. */
  public static int queryBytes(Map<String, Literal> settings) {
    Literal value = settings.get(MAX_QUERY_SIZE);
    double bytes = value == null ? 256 << 10 : new SettingValue(MAX_QUERY_SIZE, value).decimal();
    return (int) (bytes == 0 ? MOST_QUERY_BYTES : Math.min(MOST_QUERY_BYTES, bytes));
  }

  /** The most rows of a result; 0 for any number. */
  public static long resultRows(Map<String, Literal> settings) {
    Literal value = settings.get(MAX_RESULT_ROWS);
    return value == null ? 0 : (long) new SettingValue(MAX_RESULT_ROWS, value).decimal();
  }

  /** Whether a result that has too many rows ends, instead of failing. */
  public static boolean breaksResult(Map<String, Literal> settings) {
    return breaks(settings, RESULT_OVERFLOW_MODE);
  }

  /** Whether a read that reaches its limit ends, instead of failing. */
  public static boolean breaksRead(Map<String, Literal> settings) {
    return breaks(settings, "read_overflow_mode");
  }

  private static boolean breaks(Map<String, Literal> settings, String name) {
    String mode = Optional.ofNullable(settings.get(name)).map(Settings::text).orElse("throw");
    if (!mode.matches("throw|break")) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_OVERFLOW_MODE,
          "setting %s is '%s', expected 'throw' or 'break'",
          name,
          mode);
    }
    return mode.equals("break");
  }

  /** How long a statement may take. */
  public static Optional<Duration> timeLimit(Map<String, Literal> settings) {
    return Optional.ofNullable(settings.get(MAX_EXECUTION_TIME))
        .map(value -> new SettingValue(MAX_EXECUTION_TIME, value).decimal())
        .filter(seconds -> seconds > 0)
        .map(seconds -> Duration.ofNanos((long) (seconds * 1e9)));
  }

  /** The text of a value, without the quotes of a string. */
  public static String text(Literal value) {
    return value instanceof Literal.StringLiteral text ? text.value() : value.text();
  }

  /** The zone that a value of session_timezone names; empty text means UTC. */
  public static ZoneId zone(Literal value) {
    String name = text(value);
    try {
      return name.isEmpty() ? java.time.ZoneOffset.UTC : ZoneId.of(name);
    } catch (DateTimeException e) {
      throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "%s: unknown zone %s", TIMEZONE, name);
    }
  }

  /** Whether {@link #READONLY} is on. */
  public static boolean readOnly(Map<String, Literal> settings) {
    return number(settings, READONLY) != 0;
  }
}
