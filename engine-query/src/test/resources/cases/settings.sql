-- case table_partition_limit: a table limits the partitions that a query reads
CREATE TABLE t (k UInt8) ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS max_partitions_to_read = 2;
INSERT INTO t VALUES (4), (5), (6);
SELECT k FROM t ORDER BY k;
-- expect:
-- error 565

-- case readonly_table_not_truncated: table_readonly refuses TRUNCATE
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (4);
ALTER TABLE t MODIFY SETTING table_readonly = 1;
TRUNCATE TABLE t;
SELECT k FROM t;
-- expect:
-- error 774
-- 4

-- case unknown_storage_policy: a policy that does not exist is refused
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy = 'hot_cold';
-- expect:
-- error 478

-- case compact_setting_fixed_granularity: a table that cannot have Compact parts refuses settings for them
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity_bytes = 0;
ALTER TABLE t MODIFY SETTING min_rows_for_wide_part = 77;
-- expect:
-- error 48

-- case readonly_table: table_readonly refuses every change of data, and allows the rest
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
CREATE TABLE u AS t;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
INSERT INTO u SELECT * FROM t;
ALTER TABLE t MODIFY SETTING table_readonly = 1;
INSERT INTO t VALUES (1, 1, 1);
INSERT INTO t SETTINGS async_insert = 1 VALUES (1, 1, 1);
OPTIMIZE TABLE t FINAL;
DELETE FROM t WHERE 1;
DELETE FROM t WHERE 1 SETTINGS lightweight_delete_mode = 'lightweight_update';
UPDATE t SET v = 0 WHERE 1;
ALTER TABLE t UPDATE v = 0 WHERE 1;
ALTER TABLE t DROP PARTITION 1;
ALTER TABLE t DETACH PARTITION 1;
ALTER TABLE t REPLACE PARTITION 1 FROM u;
ALTER TABLE t MOVE PARTITION 1 TO TABLE u;
ALTER TABLE u MOVE PARTITION 1 TO TABLE t;
ALTER TABLE t DROP INDEX i;
ALTER TABLE t MODIFY COMMENT 'archive';
SELECT count(), sum(v) FROM t;
ALTER TABLE t MODIFY SETTING table_readonly = 0;
TRUNCATE TABLE t;
SELECT count() FROM t;
-- expect:
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- error 774
-- 30	435
-- 0

-- case partition_limit: max_partitions_to_read counts the partitions that are left after pruning
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS max_partitions_to_read = 1;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SELECT sum(v) FROM t WHERE p = 1;
SELECT sum(v) FROM t;
SELECT k FROM t ORDER BY k LIMIT 1;
SELECT sum(v) FROM t SETTINGS max_partitions_to_read = 3;
SELECT sum(v) FROM t SETTINGS max_partitions_to_read = -1;
-- expect:
-- 145
-- error 565
-- error 565
-- 435
-- 435

-- case forced_indexes: a query must use the indexes that its settings name
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SELECT sum(v) FROM t WHERE k = 4 SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t WHERE k = 4 AND p = 9 SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t WHERE k IN (SELECT number * 7 FROM numbers(9000)) SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t WHERE v = 4 SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t WHERE p = 1 SETTINGS force_index_by_date = 1;
SELECT sum(v) FROM t WHERE k = 1 SETTINGS force_index_by_date = 1;
SELECT sum(v) FROM t WHERE v = 4 SETTINGS force_data_skipping_indices = 'i';
SELECT sum(v) FROM t WHERE k = 4 SETTINGS force_data_skipping_indices = 'i';
-- expect:
-- 4
-- 0
-- 70
-- error 277
-- error 277
-- 145
-- error 277
-- 4
-- error 277

-- case limits_with_final: the limits of reads also hold with FINAL
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = ReplacingMergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SELECT sum(v) FROM t FINAL WHERE k = 4 SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t FINAL SETTINGS force_primary_key = 1;
SELECT sum(v) FROM t FINAL SETTINGS max_partitions_to_read = 2;
SELECT sum(v) FROM t FINAL SETTINGS max_rows_to_read = 20;
-- expect:
-- 4
-- error 277
-- error 565
-- error 158

-- case step_limits: GROUP BY, ORDER BY, DISTINCT and IN fail beyond their limits
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, number % 10 FROM numbers(100);
SELECT v FROM t GROUP BY v SETTINGS max_rows_to_group_by = 9;
SELECT v FROM t GROUP BY v WITH TOTALS SETTINGS max_rows_to_group_by = 9;
SELECT sum(c) FROM (SELECT count() AS c FROM t GROUP BY v) SETTINGS max_rows_to_group_by = 10;
SELECT v FROM t ORDER BY v SETTINGS max_rows_to_sort = 99;
SELECT v FROM t ORDER BY v SETTINGS max_bytes_to_sort = 50;
SELECT v + 1 FROM t ORDER BY v + 1 DESC LIMIT 1 SETTINGS max_rows_to_sort = 50;
SELECT DISTINCT v FROM t SETTINGS max_rows_in_distinct = 9;
SELECT DISTINCT v FROM t SETTINGS max_bytes_in_distinct = 9;
SELECT sum(v) FROM (SELECT DISTINCT v FROM t) SETTINGS max_rows_in_distinct = 10;
SELECT count() FROM t WHERE v IN (SELECT number FROM numbers(1000)) SETTINGS max_bytes_in_set = 90;
-- expect:
-- error 158
-- error 158
-- 100
-- error 396
-- error 396
-- 10
-- error 191
-- error 191
-- 45
-- error 191

-- case read_break: with read_overflow_mode = 'break' a query ends at the limit of its reads
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, number % 7 + 1 FROM numbers(500000);
SET read_overflow_mode = 'break';
SELECT count() BETWEEN 100 AND 200000 FROM t WHERE v > 0 SETTINGS max_rows_to_read = 100;
SELECT count() BETWEEN 100 AND 200000 FROM (SELECT k FROM t GROUP BY k) SETTINGS max_rows_to_read = 100;
SELECT max(number) < 200000 FROM numbers(1000000) SETTINGS max_bytes_to_read = 100;
SELECT v FROM t ORDER BY v DESC LIMIT 1 SETTINGS max_rows_to_read = 100;
SELECT k FROM t ORDER BY k LIMIT 1 SETTINGS max_rows_to_read = 100;
SELECT sum(v) FROM t SETTINGS max_rows_to_read = 600000;
SELECT 1 SETTINGS read_overflow_mode = 'any';
-- expect:
-- 1
-- 1
-- 1
-- 7
-- 0
-- 1999994
-- error 145

-- case read_limits: a query fails when it reads or gives more than its settings allow
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SELECT sum(v) FROM t SETTINGS max_rows_to_read = 30;
SELECT sum(v) FROM t SETTINGS max_rows_to_read = 29;
SELECT sum(v) FROM t WHERE p = 1 SETTINGS max_rows_to_read = 10;
SELECT number FROM system.numbers LIMIT 1 SETTINGS max_rows_to_read = 5;
SELECT sum(v) FROM t SETTINGS max_bytes_to_read = 10;
SELECT sum(k + v) FROM t SETTINGS max_columns_to_read = 1;
SELECT v FROM t SETTINGS max_result_bytes = 10;
SELECT 1 IN (SELECT k FROM t) SETTINGS max_rows_in_set = 5;
SET max_rows_to_read = 1;
INSERT INTO t VALUES (1, 1, 1), (2, 2, 2);
INSERT INTO t SELECT 1, 1, 1 FROM numbers(2);
-- expect:
-- 435
-- error 158
-- 145
-- 0
-- error 307
-- error 161
-- error 396
-- error 191
-- error 158

-- case settings_of_subqueries: a SETTINGS clause holds wherever it stands
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SELECT sum(v) FROM (SELECT v FROM t SETTINGS max_rows_to_read = 5);
SELECT 1 IN (SELECT v FROM t SETTINGS force_primary_key = 1);
SELECT sum(v) FROM t UNION ALL SELECT 1 SETTINGS max_rows_to_read = 5;
CREATE TABLE u ENGINE = MergeTree ORDER BY k AS SELECT k FROM t SETTINGS max_rows_to_read = 5;
SELECT * FROM (SELECT 1 SETTINGS max_execution_time = 5);
DESCRIBE TABLE t SETTINGS describe_include_virtual_columns = 1;
-- expect:
-- error 158
-- error 277
-- error 158
-- error 158
-- error 48
-- error 48

-- case drop_limits: nothing larger than the limit is dropped
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
SET max_table_size_to_drop = 10, max_partition_size_to_drop = 10;
DROP TABLE t;
TRUNCATE TABLE t;
ALTER TABLE t DROP PARTITION 1;
SELECT count() FROM t;
ALTER TABLE t DROP PARTITION 1 SETTINGS max_partition_size_to_drop = 0;
SELECT count() FROM t;
TRUNCATE TABLE t SETTINGS max_table_size_to_drop = 0;
INSERT INTO t VALUES (1, 1, 1);
DROP TABLE t SYNC SETTINGS max_table_size_to_drop = 0;
-- expect:
-- error 359
-- error 359
-- error 359
-- 30
-- 20

-- case free_space_and_mutation_limits: inserts and mutations are refused at the limits of the table or the statement
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS number_of_mutations_to_throw = 1;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
INSERT INTO t SETTINGS min_free_disk_bytes_to_perform_insert = 9000000000000000000 VALUES (1, 1, 1);
ALTER TABLE t MODIFY SETTING min_free_disk_bytes_to_perform_insert = 9000000000000000000;
INSERT INTO t VALUES (1, 1, 1);
SYSTEM STOP MERGES t;
ALTER TABLE t DELETE WHERE k = 1 SETTINGS mutations_sync = 0;
ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 0;
-- expect:
-- error 243
-- error 243
-- error 692

-- case readonly_keeps_limits: readonly = 1 can lift no limit, wherever the setting stands
SET max_result_rows = 3, max_memory_usage = 100000000, readonly = 1;
SELECT 1 SETTINGS max_result_rows = 0;
SET max_memory_usage = 1000000000;
SELECT * FROM (SELECT 1 SETTINGS max_block_size = 100000000);
SELECT 1 UNION ALL SELECT 2 SETTINGS result_overflow_mode = 'break';
SET readonly = 2;
SELECT 1 SETTINGS readonly = 0;
SELECT 1 SETTINGS max_result_rows = 2, max_execution_time = 60, async_insert = 0, max_threads = 1, format_csv_delimiter = ';';
-- expect:
-- error 164
-- error 164
-- error 164
-- error 164
-- error 164
-- error 164
-- 1

-- case readonly_two: readonly = 2 can change settings, but not itself
SET max_result_rows = 1, readonly = 2;
SELECT number FROM numbers(2) SETTINGS max_result_rows = 0;
SET readonly = 0;
-- expect:
-- 0
-- 1
-- error 164

-- case ddl_forbidden: allow_ddl = 0 refuses changes of definitions for good
CREATE TABLE t (p UInt8, k UInt32, v UInt32, INDEX i v TYPE minmax) ENGINE = MergeTree PARTITION BY p ORDER BY k;
SET allow_ddl = 0;
DROP TABLE t;
SET allow_ddl = 1;
INSERT INTO t SELECT number % 3, number, number FROM numbers(30);
-- expect:
-- error 392
-- error 392

-- case large_expressions: expressions are limited as written and with their aliases expanded
SELECT dummy + dummy + dummy SETTINGS max_ast_elements = 5;
WITH 1 AS a0, a0 + a0 AS a1, a1 + a1 AS a2, a2 + a2 AS a3, a3 + a3 AS a4, a4 + a4 AS a5, a5 + a5 AS a6, a6 + a6 AS a7, a7 + a7 AS a8, a8 + a8 AS a9, a9 + a9 AS a10, a10 + a10 AS a11, a11 + a11 AS a12, a12 + a12 AS a13, a13 + a13 AS a14, a14 + a14 AS a15, a15 + a15 AS a16, a16 + a16 AS a17, a17 + a17 AS a18, a18 + a18 AS a19, a19 + a19 AS a20, a20 + a20 AS a21, a21 + a21 AS a22 SELECT a22;
-- expect:
-- error 168
-- error 168

-- case one_disk: disks and volumes that do not exist are refused
CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d TTL d + INTERVAL 1 DAY TO VOLUME 'cold';
CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d SETTINGS disk = 's3';
CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d SETTINGS disk = 'default';
ALTER TABLE t MODIFY TTL d + INTERVAL 1 DAY TO DISK 'cold';
ALTER TABLE t MODIFY SETTING disk = 'cold';
ALTER TABLE t MODIFY TTL d + INTERVAL 1 DAY TO DISK 'cold' SETTINGS allow_suspicious_ttl_expressions = 1;
-- expect:
-- error 450
-- error 479
-- error 450
-- error 479

-- case statements_without_effect_refused: what would have no effect is refused
SYSTEM RELOAD CONFIG;
SYSTEM CLEAR NO SUCH CACHE;
SYSTEM DROP MARK CACHE;
SYSTEM DROP QUERY CACHE;
SELECT 1 SETTINGS max_temporary_data_on_disk_size_for_user = 30000000;
SELECT 1 SETTINGS max_network_bandwidth = 1000;
CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS assign_part_uuids = 1;
-- expect:
-- error 48
-- error 48
-- error 48
-- error 48
-- error 48

-- case common_settings_accepted: settings that clients and common schemas send are accepted
SET cast_string_to_dynamic_use_inference = 1, insert_distributed_sync = 1, allow_experimental_object_type = 1, max_threads = 4, log_comment = 'x', send_logs_level = 'fatal', extremes = false, use_skip_indexes = 0, database_atomic_wait_for_drop_and_detach_synchronously = 1, output_format_binary_write_json_as_string = 1, max_bytes_before_external_sort = 0;
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS ttl_only_drop_parts = 1, enable_mixed_granularity_parts = 1, deduplicate_merge_projection_mode = 'drop', min_bytes_for_full_part_storage = '4G', write_final_mark = 0;
SELECT name, status FROM system.settings WHERE name IN ('max_threads_for_indexes', 'max_rows_to_read', 'apply_patch_parts') ORDER BY name;
SELECT status, status_reason != '' FROM system.merge_tree_settings WHERE name = 'part_moves_between_shards_enable';
-- expect:
-- apply_patch_parts	refused
-- max_rows_to_read	honoured
-- max_threads_for_indexes	ignored
-- refused	1

-- case final_by_setting: final = 1 merges the tables that have FINAL, in joins and subqueries too, and leaves the others alone
CREATE TABLE latest (id Int8, v Int8) ENGINE = ReplacingMergeTree ORDER BY id;
CREATE TABLE plain (id Int8) ENGINE = MergeTree ORDER BY id;
SYSTEM STOP MERGES latest;
INSERT INTO latest VALUES (1, 1);
INSERT INTO latest VALUES (1, 2);
INSERT INTO plain VALUES (1), (1);
SELECT count() FROM latest;
SET final = 1;
SELECT count() FROM latest;
SELECT v FROM latest FINAL;
SELECT sum(v) FROM plain JOIN latest USING (id);
SELECT count() FROM plain WHERE id IN (SELECT v FROM latest);
-- expect:
-- 2
-- 1
-- 2
-- 4
-- 0

-- case deprecated_syntax: scripts for old tables set allow_deprecated_syntax_for_merge_tree
SET allow_deprecated_syntax_for_merge_tree = 1;
CREATE TABLE old (d Date, k UInt8) ENGINE = MergeTree(d, k, 8192);
INSERT INTO old VALUES ('2020-01-05', 1), ('2020-02-05', 2);
SELECT _part FROM old ORDER BY k;
-- expect:
-- 20200105_20200105_1_1_0
-- 20200205_20200205_2_2_0

-- case settings_in_union: each query of a UNION has its own SETTINGS, and the last ones hold for the statement
CREATE TABLE r (id UInt8, k UInt8) ENGINE = ReplacingMergeTree ORDER BY id;
SYSTEM STOP MERGES r;
INSERT INTO r VALUES (1, 1);
INSERT INTO r VALUES (1, 5);
SELECT sum(k) FROM (SELECT k FROM r UNION ALL SELECT k FROM r SETTINGS final = 1);
SELECT sum(k) FROM (SELECT k FROM r SETTINGS final = 1 UNION ALL SELECT k FROM r);
SELECT sum(k) FROM r SETTINGS final = 1 UNION ALL SELECT 5;
SELECT sum(k) FROM r UNION ALL SELECT sum(k) FROM r SETTINGS final = 1, max_execution_time = 600;
-- expect:
-- 11
-- 11
-- 5
-- 5
-- 5
-- 5

-- case max_threads: every form of the setting is taken
SELECT 1 SETTINGS max_threads = 0;
SELECT sum(number) FROM numbers(4) SETTINGS max_threads = 'auto';
SELECT sum(number) FROM numbers(4) SETTINGS max_threads = 'auto(8)';
SELECT sum(number) FROM numbers(4) SETTINGS max_threads = '1';
SELECT sum(number) FROM numbers(4) SETTINGS max_threads = 18446744073709551615;
SELECT sum(number) FROM numbers(4) SETTINGS max_threads = -1;
SET readonly = 1;
SELECT 2 SETTINGS max_threads = 1;
-- expect:
-- 1
-- 6
-- 6
-- 6
-- 6
-- error 70
-- 2

-- case quoted_deduplication_window: a quoted window deduplicates as a number does
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = '1K';
INSERT INTO t VALUES (4);
INSERT INTO t VALUES (4);
SELECT count() FROM t;
-- expect:
-- 1

-- case false_forbids_update: false turns a setting off as 0 does, under either name
CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 'TRUE', enable_block_offset_column = 1.0;
INSERT INTO t VALUES (4, 1);
UPDATE t SET v = 2 WHERE 1 SETTINGS enable_lightweight_update = false;
SET enable_lightweight_update = 0;
SET allow_experimental_lightweight_update = 'True';
UPDATE t SET v = v + 2 WHERE 1;
SELECT v FROM t;
SELECT name, value, changed FROM system.settings WHERE name LIKE '%\_lightweight\_update' ORDER BY name;
-- expect:
-- error 344
-- 3
-- allow_experimental_lightweight_update	1	1
-- enable_lightweight_update	1	1

-- case spelled_limits: a limit holds however its number is written
SELECT sum(number) FROM numbers(1001) SETTINGS max_rows_to_read = '1K';
SELECT sum(number) FROM numbers(1001) SETTINGS max_rows_to_read = '1Ki';
SELECT sum(number) FROM numbers(1001) SETTINGS max_rows_to_read = 1e3;
SELECT 1 SETTINGS max_memory_usage = '1Gi', max_result_rows = true, max_execution_time = '1e2';
SELECT 1 SETTINGS max_execution_time = '1d';
SELECT 1 SETTINGS totals_mode = 'afterwards';
SELECT 1 SETTINGS join_use_nulls = 1.5;
-- expect:
-- error 158
-- 500500
-- error 158
-- 1
-- error 27
-- error 213
-- error 70
