package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.ANY_CASE;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_CLAUSES;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_ROWS;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_VALUES;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;
import static io.coppice.language.setting.SettingKey.Trait.SENT_WITH_ROWS;
import static io.coppice.language.setting.SettingKey.Trait.WHOLE_STATEMENT;

import io.coppice.base.error.ErrorCode;
import java.util.OptionalLong;

/** The query settings of SELECT and of the statements that only read. */
public final class QueryKeys {
  static final SettingTopic KEYS = new SettingTopic("Queries");

  public static final SettingKey<String> SESSION_TIMEZONE =
      KEYS.zone(
              "session_timezone",
              "",
              "The time zone for values whose type names none. Empty means UTC.")
          .with(CHANGES_VALUES, CHANGES_ROWS, READONLY_MAY_CHANGE, WHOLE_STATEMENT, SENT_WITH_ROWS);
  public static final SettingKey<OptionalLong> MAX_THREADS =
      KEYS.threads(
              "max_threads",
              "auto",
              "The number of threads that a query uses, up to the number that the engine"
                  + " has. 0 or auto means all of them.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_BLOCK_SIZE =
      KEYS.positive(
          "max_block_size",
          65_409,
          "The number of rows in each batch that a query reads and returns.");
  public static final SettingKey<String> COUNT_DISTINCT_IMPLEMENTATION =
      KEYS.text(
              "count_distinct_implementation",
              "uniqExact",
              "The aggregate function that count(DISTINCT …) stands for.")
          .with(CHANGES_CLAUSES);

  public static final SettingKey<Boolean> EXTREMES =
      KEYS.flag(
              "extremes",
              false,
              "A result also has two rows with the least and the greatest value of each column.")
          .with(NOT_SENT_WITH_QUERY, READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> FINAL =
      KEYS.flag("final", false, "Adds FINAL to every table whose engine combines rows.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);
  public static final SettingKey<Boolean> DO_NOT_MERGE_ACROSS_PARTITIONS_SELECT_FINAL =
      KEYS.flag(
              "do_not_merge_across_partitions_select_final",
              false,
              "FINAL combines rows only within each partition.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);
  public static final SettingKey<Boolean> STANDARD_SQL =
      KEYS.flag(
              "standard_sql",
              false,
              "Statements follow standard SQL instead of ClickHouse's dialect. A statement"
                  + " that cannot have its standard meaning is refused.")
          .with(SettingKey.Trait.OWN, NOT_SENT_WITH_QUERY, WHOLE_STATEMENT, READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> JOIN_USE_NULLS =
      KEYS.flag(
              "join_use_nulls",
              false,
              "Where an outer join finds no match, the other side's columns are NULL. With"
                  + " 0, they have their type's default, such as 0.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<String> JOIN_DEFAULT_STRICTNESS =
      KEYS.choice(
              "join_default_strictness",
              "JoinStrictness",
              "ALL|ANY|",
              "What a JOIN without ALL or ANY means: ALL returns every match, and ANY only"
                  + " one. If empty, such a join is refused.")
          .refusing(ErrorCode.UNKNOWN_JOIN)
          .with(CHANGES_CLAUSES, ANY_CASE);
  public static final SettingKey<String> UNION_DEFAULT_MODE =
      setOperationMode("union_default_mode", "|ALL|DISTINCT", "UNION");
  public static final SettingKey<String> INTERSECT_DEFAULT_MODE =
      setOperationMode("intersect_default_mode", "ALL|DISTINCT|", "INTERSECT");
  public static final SettingKey<String> EXCEPT_DEFAULT_MODE =
      setOperationMode("except_default_mode", "ALL|DISTINCT|", "EXCEPT");
  public static final SettingKey<Long> MAX_RECURSIVE_CTE_EVALUATION_DEPTH =
      KEYS.count(
          "max_recursive_cte_evaluation_depth", 1000, "How many steps a recursive query may take.");
  public static final SettingKey<Boolean> USE_WITH_FILL_BY_SORTING_PREFIX =
      KEYS.flag(
              "use_with_fill_by_sorting_prefix",
              true,
              "WITH FILL begins anew for each value of the columns before it in ORDER BY.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Long> LIMIT =
      KEYS.count(
              "limit",
              0,
              "The most rows that a query returns. It is applied after the query's own"
                  + " LIMIT. 0 means all rows.")
          .with(CHANGES_ROWS, SettingKey.Trait.NOT_SENT_WITH_QUERY);
  public static final SettingKey<Long> OFFSET =
      KEYS.count(
              "offset",
              0,
              "The number of rows that are skipped at the start of a result. It is applied"
                  + " after the query's own LIMIT.")
          .with(CHANGES_ROWS, SettingKey.Trait.NOT_SENT_WITH_QUERY);
  public static final SettingKey<String> ADDITIONAL_TABLE_FILTERS =
      KEYS.map(
              "additional_table_filters",
              "A map from table names to conditions. Every read of a listed table returns"
                  + " only the rows that meet its condition.")
          .with(CHANGES_ROWS);
  public static final SettingKey<Boolean> PREFER_COLUMN_NAME_TO_ALIAS =
      KEYS.flag(
              "prefer_column_name_to_alias",
              false,
              "If a column and an alias have the same name, the name means the column.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Boolean> ASTERISK_INCLUDE_ALIAS_COLUMNS =
      KEYS.flag("asterisk_include_alias_columns", false, "SELECT * includes ALIAS columns.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Boolean> ASTERISK_INCLUDE_MATERIALIZED_COLUMNS =
      KEYS.flag(
              "asterisk_include_materialized_columns",
              false,
              "SELECT * includes MATERIALIZED columns.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Boolean> ENABLE_POSITIONAL_ARGUMENTS =
      KEYS.flag(
              "enable_positional_arguments",
              true,
              "A whole number in GROUP BY, ORDER BY or LIMIT BY means the item at that position.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Boolean> GROUP_BY_USE_NULLS =
      KEYS.flag(
              "group_by_use_nulls",
              false,
              "In the subtotal rows of ROLLUP, CUBE and GROUPING SETS, the omitted keys are"
                  + " NULL. With 0, they have their type's default.")
          .with(CHANGES_CLAUSES);
  public static final SettingKey<String> TOTALS_MODE =
      KEYS.choice(
              "totals_mode",
              "TotalsMode",
              "after_having_exclusive|before_having|after_having_inclusive|after_having_auto",
              "With before_having, WITH TOTALS also counts the groups that HAVING removes."
                  + " With any of the other three values, it leaves those groups out.")
          .refusing(ErrorCode.UNKNOWN_TOTALS_MODE)
          .with(CHANGES_CLAUSES);
  public static final SettingKey<Boolean> QUERY_PLAN_ENABLE_OPTIMIZATIONS =
      KEYS.flag(
          "query_plan_enable_optimizations",
          true,
          "Conditions and limits move into subqueries, views and the operands of a UNION, and their"
              + " unused columns are not computed.");
  public static final SettingKey<Boolean> USE_STATISTICS =
      KEYS.flag(
          "use_statistics",
          true,
          "The planner estimates a join from a sample of its tables' rows. With 0, it"
              + " uses only the tables' sizes.");
  public static final SettingKey<Boolean> ENABLE_JOIN_RUNTIME_FILTERS =
      KEYS.flag(
          "enable_join_runtime_filters",
          true,
          "A join uses the keys of the side that it holds in memory to skip granules and"
              + " rows of the other side.");
  public static final SettingKey<Boolean> OPTIMIZE_AGGREGATION_IN_ORDER =
      KEYS.flag(
          "optimize_aggregation_in_order",
          false,
          "A GROUP BY on the first columns of the sorting key reads the rows in key"
              + " order, and so needs little memory.");
  public static final SettingKey<Boolean>
      SPLIT_PARTS_RANGES_INTO_INTERSECTING_AND_NON_INTERSECTING_FINAL =
          KEYS.flag(
              "split_parts_ranges_into_intersecting_and_non_intersecting_final",
              true,
              "FINAL reads a range of a large part directly, without merging it, if no"
                  + " other row has the same key as a row of that range. The result is the same.");
  public static final SettingKey<Boolean> USE_SKIP_INDEXES =
      KEYS.flag(
          "use_skip_indexes",
          true,
          "A SELECT uses skip indexes. With 0, a text search still splits words with the"
              + " tokenizer of the column's text index.");
  public static final SettingKey<Boolean> USE_SKIP_INDEXES_IF_FINAL =
      KEYS.flag(
          "use_skip_indexes_if_final",
          true,
          "A query with FINAL uses skip indexes. It also reads the granules that may"
              + " hold other versions of the rows that it finds.");
  public static final SettingKey<Boolean> USE_COLUMNS_CACHE =
      KEYS.flag(
              "use_columns_cache",
              true,
              "A scan takes decoded columns from an in-memory cache. A column enters the"
                  + " cache when it is read repeatedly.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> USE_QUERY_CONDITION_CACHE =
      KEYS.flag(
          "use_query_condition_cache",
          true,
          "A scan skips the granules in which an earlier query with the same condition"
              + " found no row.");
  public static final SettingKey<Boolean> COPPICE_USE_GRANULE_BOUNDS =
      KEYS.flag(
              "coppice_use_granule_bounds",
              true,
              "Queries remember the least and greatest number or time of each granule that"
                  + " they read. Later queries skip granules by those bounds.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> COPPICE_USE_PLAN_CACHE =
      KEYS.flag("coppice_use_plan_cache", true, "A repeated SELECT reuses its plan.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> OPTIMIZE_USE_PROJECTIONS =
      KEYS.flag("optimize_use_projections", true, "Queries may read projections.")
          .alias("allow_experimental_projection_optimization");
  public static final SettingKey<Boolean> FORCE_OPTIMIZE_PROJECTION =
      KEYS.flag(
          "force_optimize_projection",
          false,
          "A query reads a projection even if the table is cheaper, and fails if none fits.");
  public static final SettingKey<String> FORCE_OPTIMIZE_PROJECTION_NAME =
      KEYS.text("force_optimize_projection_name", "", "The projection that a query must read.");
  public static final SettingKey<String> PREFERRED_OPTIMIZE_PROJECTION_NAME =
      KEYS.text(
          "preferred_optimize_projection_name",
          "",
          "If the projection of this name can answer a query, the query considers no"
              + " other projection.");
  public static final SettingKey<Long> MAX_BYTES_BEFORE_EXTERNAL_SORT =
      KEYS.count(
          "max_bytes_before_external_sort",
          0,
          "The bytes in memory above which ORDER BY and windows spill to disk. 0 means"
              + " no such limit.");
  public static final SettingKey<Double> MAX_BYTES_RATIO_BEFORE_EXTERNAL_SORT =
      KEYS.float64(
          "max_bytes_ratio_before_external_sort",
          0.5,
          "The share of the available memory above which ORDER BY and windows spill to"
              + " disk. 0 means no such limit.");
  public static final SettingKey<Long> MAX_BYTES_BEFORE_EXTERNAL_GROUP_BY =
      KEYS.count(
          "max_bytes_before_external_group_by",
          0,
          "The bytes in memory above which GROUP BY and DISTINCT spill to disk. 0 means"
              + " no such limit.");
  public static final SettingKey<Double> MAX_BYTES_RATIO_BEFORE_EXTERNAL_GROUP_BY =
      KEYS.float64(
          "max_bytes_ratio_before_external_group_by",
          0.5,
          "The share of the available memory above which GROUP BY and DISTINCT spill to"
              + " disk. 0 means no such limit.");
  public static final SettingKey<Long> MAX_BYTES_BEFORE_EXTERNAL_JOIN =
      KEYS.count(
          "max_bytes_before_external_join",
          0,
          "The bytes in memory above which a join or the set of IN spills to disk. 0"
              + " means no such limit.");
  public static final SettingKey<Double> MAX_BYTES_RATIO_BEFORE_EXTERNAL_JOIN =
      KEYS.float64(
          "max_bytes_ratio_before_external_join",
          0.5,
          "The share of the available memory above which a join or the set of IN spills"
              + " to disk. 0 means no such limit.");
  public static final SettingKey<Long> SELECT_SEQUENTIAL_CONSISTENCY =
      KEYS.count(
          "select_sequential_consistency",
          0,
          "Above 0, a query of a replicated table sees only inserts that have reached"
              + " their quorum. A replica that lacks such an insert refuses the query.");
  public static final SettingKey<Boolean> CHECK_QUERY_SINGLE_VALUE_RESULT =
      KEYS.flag(
          "check_query_single_value_result",
          false,
          "CHECK TABLE returns one value, instead of a row for each part.");
  public static final SettingKey<Boolean> SHOW_TABLE_UUID_IN_TABLE_CREATE_QUERY_IF_NOT_NIL =
      KEYS.flag(
          "show_table_uuid_in_table_create_query_if_not_nil",
          false,
          "SHOW CREATE TABLE and system.tables include the table's UUID.");

  public static final SettingKey<Boolean> DESCRIBE_INCLUDE_SUBCOLUMNS =
      KEYS.flag(
          "describe_include_subcolumns",
          false,
          "DESCRIBE also lists subcolumns, and marks them in is_subcolumn.");

  public static final SettingKey<Boolean> TRANSFORM_NULL_IN =
      KEYS.flag(
              "transform_null_in",
              false,
              "IN treats NULL as an ordinary value that equals NULL, so its result is never NULL.")
          .with(CHANGES_CLAUSES);

  public static final SettingKey<Boolean> AGGREGATE_FUNCTIONS_NULL_FOR_EMPTY =
      KEYS.flag(
              "aggregate_functions_null_for_empty",
              false,
              "An aggregate function of no rows returns NULL, so sum gives NULL instead of"
                  + " 0. This does not apply to counts, to results that are arrays, tuples or"
                  + " maps, or to functions with -State or -Merge, such as sumState.")
          .with(CHANGES_CLAUSES);

  public static final SettingKey<Boolean> ENABLE_NAMED_COLUMNS_IN_FUNCTION_TUPLE =
      KEYS.flag(
              "enable_named_columns_in_function_tuple",
              false,
              "The function tuple names its elements after the columns and aliases that it"
                  + " is given.")
          .with(CHANGES_CLAUSES);

  public static final SettingKey<Boolean> ANY_JOIN_DISTINCT_RIGHT_TABLE_KEYS =
      KEYS.flag(
              "any_join_distinct_right_table_keys",
              false,
              "ANY INNER JOIN keeps every left row that has a match, as SEMI LEFT JOIN does.")
          .with(CHANGES_CLAUSES);

  public static final SettingKey<Boolean> APPLY_DELETED_MASK =
      KEYS.flag(
              "apply_deleted_mask",
              true,
              "With 0, a query also returns the rows that DELETE FROM has marked as"
                  + " deleted and no merge has removed yet. The user then needs the privilege"
                  + " ALTER DELETE on each table that the query reads, or the right to read"
                  + " everything.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);

  public static final SettingKey<Boolean> APPLY_ROW_POLICY_AFTER_FINAL =
      KEYS.flag(
              "apply_row_policy_after_final",
              true,
              "Row policies filter the result of FINAL. With 0, they filter first, and FINAL"
                  + " merges only the rows that they allow.")
          .with(CHANGES_ROWS, READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> EXACT_ROWS_BEFORE_LIMIT =
      KEYS.flag(
              "exact_rows_before_limit",
              false,
              "The outermost SELECT computes and sorts all rows before it applies LIMIT, and"
                  + " reports how many there were.")
          .with(NOT_SENT_WITH_QUERY, READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> DESCRIBE_COMPACT_OUTPUT =
      KEYS.flag("describe_compact_output", false, "DESCRIBE gives only names and types.")
          .with(NOT_SENT_WITH_QUERY, READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> PRINT_PRETTY_TYPE_NAMES =
      KEYS.flag(
              "print_pretty_type_names",
              true,
              "DESCRIBE prints a tuple with names on several lines.")
          .with(READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> APPLY_MUTATIONS_ON_FLY =
      KEYS.flag(
          "apply_mutations_on_fly",
          false,
          "A query fails if its table has an unfinished UPDATE or DELETE, so that it"
              + " never returns outdated rows. ClickHouse applies the change while it reads"
              + " instead.");

  private QueryKeys() {}

  private static SettingKey<String> setOperationMode(String name, String modes, String operator) {
    return KEYS.choice(
            name,
            "SetOperationMode",
            modes,
            "What " + operator + " without ALL or DISTINCT means. If empty, the word is required.")
        .refusing(ErrorCode.UNKNOWN_UNION)
        .with(CHANGES_CLAUSES);
  }
}
