package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.language.setting.TypeKeys;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;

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

  /** Leaves the parser room for the beginning of a statement in a URL. */
  private static final int MAX_QUERY_BYTES = Parser.MAX_TEXT_CHARS - (1 << 20);

  /** Allows only statements that read; a session can't take it back. */
  public static final String READONLY = "readonly";

  /** Those that let CREATE and ALTER make what is refused without them. */
  private static final Set<String> ALLOWING =
      Set.of(
          ChangeKeys.ALLOW_SUSPICIOUS_CODECS.name(),
          ChangeKeys.ALLOW_SUSPICIOUS_FIXED_STRING_TYPES.name(),
          ChangeKeys.ALLOW_SUSPICIOUS_INDICES.name(),
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS.name(),
          ChangeKeys.ALLOW_SUSPICIOUS_LOW_CARDINALITY_TYPES.name(),
          TypeKeys.ALLOW_SUSPICIOUS_VARIANT_TYPES.name());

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
    parse(settings);
  }

  /** As {@link #check}; returns the settings with their values in canonical form. */
  public static Map<String, Literal> parse(Map<String, Literal> settings) {
    Map<String, Literal> parsed = new LinkedHashMap<>();
    settings.forEach((name, value) -> parsed.put(name, KnownSettings.parse(name, value)));
    Optional.ofNullable(parsed.get(TIMEZONE)).ifPresent(Settings::zone);
    formats(parsed);
    return parsed;
  }

  /**
   * A count or a size that is 0 unless it is set.
   *
   * @deprecated Read the setting through its {@link SettingKey}.
   */
  @Deprecated
  public static long number(Map<String, Literal> settings, String name) {
    return settings.containsKey(name) ? new SettingValue(name, settings.get(name)).whole() : 0;
  }

  /**
   * A count or a size.
   *
   * @deprecated Read the setting through its {@link SettingKey}.
   */
  @Deprecated
  public static long number(Map<String, Literal> settings, String name, long otherwise) {
    return settings.containsKey(name) ? number(settings, name) : otherwise;
  }

  /** {@code max_threads}, unless it is 0 or {@code auto}. */
  public static OptionalLong maxThreads(Map<String, Literal> settings) {
    long threads = QueryKeys.MAX_THREADS.in(settings).orElse(0);
    return threads > 0 ? OptionalLong.of(threads) : OptionalLong.empty();
  }

  /**
   * Whether a Bool setting is on.
   *
   * @deprecated Read the setting through its {@link SettingKey}.
   */
  @Deprecated
  public static boolean flag(Map<String, Literal> settings, String name) {
    return SettingsRegistry.queryKey(name)
        .<Boolean>map(key -> key.in(settings).equals(true))
        .orElseGet(() -> SettingValue.isOn(settings, name));
  }

  /** Those of formats. */
  public static FormatSettings formats(Map<String, Literal> settings) {
    FormatSettings formats = FormatSettings.DEFAULT;
    for (Map.Entry<String, Literal> entry : settings.entrySet()) {
      Optional<FormatSetting> setting = FormatSetting.named(entry.getKey());
      if (setting.isPresent()) {
        formats = formats.with(setting.get(), SettingType.text(entry.getValue()));
      }
    }
    return formats;
  }

  /** How many bytes of memory a statement may hold at once. */
  public static long memoryBytes(Map<String, Literal> settings) {
    long bytes = LimitKeys.MAX_MEMORY_USAGE.in(settings);
    return bytes > 0 ? bytes : Long.MAX_VALUE;
  }

  /**
   * The value of {@link #SORT_RATIO} or {@link #GROUP_BY_RATIO}.
   *
   * @throws EngineException BAD_ARGUMENTS unless it is at least 0 and below 1
   */
  public static double spillRatio(Map<String, Literal> settings, String name) {
    return spillRatio(
        settings,
        name.equals(SORT_RATIO)
            ? QueryKeys.MAX_BYTES_RATIO_BEFORE_EXTERNAL_SORT
            : QueryKeys.MAX_BYTES_RATIO_BEFORE_EXTERNAL_GROUP_BY);
  }

  /** The same for any such setting. */
  public static double spillRatio(Map<String, Literal> settings, SettingKey<Double> name) {
    double ratio = name.in(settings);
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
    long bytes = LimitKeys.MAX_QUERY_SIZE.in(settings);
    return (int) (bytes == 0 ? MAX_QUERY_BYTES : Math.min(MAX_QUERY_BYTES, bytes));
  }

  /** The most rows of a result; 0 for any number. */
  public static long resultRows(Map<String, Literal> settings) {
    return LimitKeys.MAX_RESULT_ROWS.in(settings);
  }

  /** Whether a result that has too many rows ends, instead of failing. */
  public static boolean breaksResult(Map<String, Literal> settings) {
    return LimitKeys.RESULT_OVERFLOW_MODE.in(settings).equals("break");
  }

  /** Whether a read that reaches its limit ends, instead of failing. */
  public static boolean breaksRead(Map<String, Literal> settings) {
    return LimitKeys.READ_OVERFLOW_MODE.in(settings).equals("break");
  }

  /** How long a statement may take. */
  public static Optional<Duration> timeLimit(Map<String, Literal> settings) {
    return LimitKeys.MAX_EXECUTION_TIME.given(settings).filter(time -> !time.isZero());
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
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: unknown time zone %s; give a name such as Europe/Berlin or UTC",
          TIMEZONE,
          name);
    }
  }

  /** Whether {@link #READONLY} is on. */
  public static boolean readOnly(Map<String, Literal> settings) {
    return LimitKeys.READONLY.in(settings) != 0;
  }

  /**
   * The values that a profile gives to a session, not yet parsed. The settings of other programs
   * are left out, and so are the refused ones that a profile may have.
   *
   * @param custom whether an unknown name is that of a custom setting
   */
  public static Map<String, Literal> ofProfile(
      List<ProfileElement.Setting> elements, Predicate<String> custom) {
    Map<String, Literal> given = new LinkedHashMap<>();
    for (ProfileElement.Setting element : elements) {
      RegisteredSetting known = SettingsRegistry.ofQueries().get(element.name());
      element
          .value()
          .filter(
              value ->
                  known == null
                      ? custom.test(element.name())
                      : !(known.toleratedInProfile() && known.refuses(value)))
          .ifPresent(value -> given.put(element.name(), value));
    }
    return given;
  }

  /** Refuses the query of a ClickHouse whose old analyzer expects other columns from a shard. */
  public static void requireCurrentAnalyzer(Map<String, Literal> settings) {
    for (String name : List.of("enable_analyzer", "allow_experimental_analyzer")) {
      if (settings.containsKey(name) && !SettingValue.isOn(settings, name)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "Coppice cannot run a shard's query with %s = 0; set it to 1 on the ClickHouse"
                + " server that sent the query",
            name);
      }
    }
  }
}
