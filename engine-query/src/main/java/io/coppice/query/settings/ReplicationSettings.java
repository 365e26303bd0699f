package io.coppice.query.settings;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The settings of a statement that are about replicated tables. Stateless. */
public final class ReplicationSettings {

  private ReplicationSettings() {}

  /** Refuses values that cannot be, with BAD_ARGUMENTS. */
  public static void check(Map<String, Literal> settings) {
    List.of(
            InsertKeys.INSERT_DEDUPLICATION_VERSION,
            InsertKeys.DEDUPLICATE_INSERT_SELECT,
            InsertKeys.DEDUPLICATE_INSERT)
        .forEach(key -> key.in(settings));
  }

  /** Whether no table is to deduplicate an INSERT. ClickHouse sends that with rows of a query. */
  public static boolean deduplicationDisabled(Map<String, Literal> settings) {
    return InsertKeys.DEDUPLICATE_INSERT.in(settings).equals("disable");
  }

  public static ReplicatedInsert insert(Map<String, Literal> settings) {
    return ReplicatedInsert.of(settings);
  }

  /**
   * Whether the rows of a query are deduplicated: by default, if a second run is sure to cut them
   * alike.
   */
  public static boolean deduplicated(
      Query.Body query, boolean withToken, Map<String, Literal> settings) {
    boolean stable = withToken || (query instanceof Select select && select.orderByAll());
    String way = InsertKeys.DEDUPLICATE_INSERT_SELECT.in(settings);
    if (way.equals("force_enable") && !stable) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = 'force_enable' needs a query with ORDER BY ALL, or an insert_deduplication_token, so that a retry can be recognized; add one of the two",
          InsertKeys.DEDUPLICATE_INSERT_SELECT);
    }
    if (QueryKeys.STANDARD_SQL.in(settings) && way.equals("enable_when_possible")) {
      return withToken; // equal rows are new rows there
    }
    return way.equals("enable_even_for_bad_queries") || (stable && !way.equals("disable"));
  }

  /** Whether a table is read without the parts that wait for their quorum. */
  public static boolean consistent(Table table, Map<String, Literal> settings) {
    return QueryKeys.SELECT_SEQUENTIAL_CONSISTENCY.in(settings) > 0 && table.replica().isPresent();
  }

  /** How long SYSTEM SYNC REPLICA waits. */
  public static Duration syncLimit(Map<String, Literal> settings) {
    return ServerKeys.RECEIVE_TIMEOUT.in(settings);
  }
}
