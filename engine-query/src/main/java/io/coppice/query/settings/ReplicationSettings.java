package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.table.SettingValue;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The settings of a statement that are about replicated tables. Stateless. */
public final class ReplicationSettings {
  /** ClickHouse has it in a server's configuration; here a session or a statement says it. */
  static final String VERSION = "insert_deduplication_version";

  private static final String QUORUM = "insert_quorum";
  private static final String CONSISTENT = "select_sequential_consistency";
  private static final String OF_SELECT = "deduplicate_insert_select";
  private static final long SYNC_SECONDS = 300;

  private enum OfAny {
    ENABLE,
    DISABLE
  }

  private enum OfSelect {
    DISABLE,
    FORCE_ENABLE,
    ENABLE_WHEN_POSSIBLE,
    ENABLE_EVEN_FOR_BAD_QUERIES
  }

  private ReplicationSettings() {}

  /** Refuses values that cannot be, with BAD_ARGUMENTS. */
  public static void check(Map<String, Literal> settings) {
    choice(settings, VERSION, DedupIds.Version.COMPATIBLE_DOUBLE_HASHES);
    choice(settings, OF_SELECT, OfSelect.ENABLE_WHEN_POSSIBLE);
    deduplicationDisabled(settings);
  }

  /** Whether no table is to deduplicate an INSERT. ClickHouse sends that with rows of a query. */
  public static boolean deduplicationDisabled(Map<String, Literal> settings) {
    return choice(settings, "deduplicate_insert", OfAny.ENABLE) == OfAny.DISABLE;
  }

  public static ReplicatedInsert insert(Map<String, Literal> settings) {
    boolean auto =
        settings.containsKey(QUORUM) && Settings.text(settings.get(QUORUM)).startsWith("auto");
    return ReplicatedInsert.DEFAULT
        .withQuorum(
            auto ? ReplicatedInsert.MAJORITY : (int) number(settings, QUORUM, 0),
            Duration.ofMillis(
                Math.min(Integer.MAX_VALUE, InsertSetting.QUORUM_MILLIS.of(settings))))
        .withParallel(InsertSetting.QUORUM_PARALLEL.of(settings) == 1)
        .withVersion(choice(settings, VERSION, ReplicatedInsert.DEFAULT.version()));
  }

  /**
   * Whether the rows of a query are deduplicated: by default, if a second run is sure to cut them
   * alike.
   */
  public static boolean deduplicated(
      Query.Body query, boolean withToken, Map<String, Literal> settings) {
    boolean stable = withToken || (query instanceof Select select && select.orderByAll());
    OfSelect way = choice(settings, OF_SELECT, OfSelect.ENABLE_WHEN_POSSIBLE);
    if (way == OfSelect.FORCE_ENABLE && !stable) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = 'force_enable' needs a query with ORDER BY ALL, or an insert_deduplication_token",
          OF_SELECT);
    }
    return way == OfSelect.ENABLE_EVEN_FOR_BAD_QUERIES || (stable && way != OfSelect.DISABLE);
  }

  /** Whether a table is read without the parts that wait for their quorum. */
  public static boolean consistent(Table table, Map<String, Literal> settings) {
    return number(settings, CONSISTENT, 0) > 0 && table.replica().isPresent();
  }

  /** How long SYSTEM SYNC REPLICA waits. */
  public static Duration syncLimit(Map<String, Literal> settings) {
    return Duration.ofMillis((long) (1000 * number(settings, "receive_timeout", SYNC_SECONDS)));
  }

  private static double number(Map<String, Literal> settings, String name, long otherwise) {
    Literal value = settings.get(name);
    if (value instanceof Literal.BoolLiteral flag) {
      return flag.value() ? 1 : 0;
    }
    return value == null
        ? otherwise
        : Math.max(0, Math.min(Integer.MAX_VALUE, new SettingValue(name, value).decimal()));
  }

  private static <E extends Enum<E>> E choice(
      Map<String, Literal> settings, String name, E otherwise) {
    if (!settings.containsKey(name)) {
      return otherwise;
    }
    String given = Settings.text(settings.get(name));
    Set<E> all = EnumSet.allOf(otherwise.getDeclaringClass());
    return all.stream()
        .filter(one -> one.name().equalsIgnoreCase(given))
        .findFirst()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "setting %s is '%s', expected one of %s",
                    name,
                    given,
                    all.toString().toLowerCase(Locale.ROOT)));
  }
}
