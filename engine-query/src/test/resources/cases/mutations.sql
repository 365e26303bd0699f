-- case update_then_delete: a mutation sees the values that an earlier one wrote
CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE v = 9 WHERE k = 1 SETTINGS mutations_sync = 0;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE v = 9 SETTINGS mutations_sync = 1;
SELECT * FROM t;
-- expect:
-- 2	2

-- case mutation_zone: a mutation reads times in the session's zone
CREATE TABLE shifts (id Int8, at DateTime) ENGINE = MergeTree ORDER BY id;
SET session_timezone = 'Asia/Dubai';
INSERT INTO shifts VALUES (1, '2025-04-10 09:00:00'), (2, '2025-04-10 13:00:00');
SELECT id FROM shifts WHERE at < '2025-04-10 12:00:00';
ALTER TABLE shifts DELETE WHERE at < '2025-04-10 12:00:00' SETTINGS mutations_sync = 1;
SELECT id FROM shifts;
-- expect:
-- 1
-- 2

-- case lightweight_delete_lost: a DELETE FROM that is batched with an ALTER DELETE takes effect
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (11), (12), (13);
SYSTEM STOP MERGES t;
ALTER TABLE t DELETE WHERE k = 12 SETTINGS mutations_sync = 0;
DELETE FROM t WHERE k = 11 SETTINGS lightweight_deletes_sync = 0, mutations_sync = 0;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE k = 99 SETTINGS mutations_sync = 1;
SELECT k FROM t ORDER BY k;
-- expect:
-- 13

-- case subcolumn_materialized: UPDATE of a tuple computes the MATERIALIZED columns of its elements again
CREATE TABLE sizes (id Int8, box Tuple(w Int32, h Int32), area Int64 MATERIALIZED box.w * box.h) ENGINE = MergeTree ORDER BY id;
INSERT INTO sizes VALUES (1, (2, 3));
ALTER TABLE sizes UPDATE box = (5, 7) WHERE id = 1 SETTINGS mutations_sync = 1;
SELECT area FROM sizes;
-- expect:
-- 35

-- case subcolumn_index: UPDATE of a tuple rebuilds the skip indexes of its elements
CREATE TABLE marks (id Int8, p Tuple(lo Int32, hi Int32), INDEX ix p.hi TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO marks VALUES (1, (1, 2));
ALTER TABLE marks UPDATE p = (1, 64) WHERE id = 1 SETTINGS mutations_sync = 1;
SELECT id FROM marks WHERE p.hi = 64;
-- expect:
-- 1

-- case nested_update_shifts_rows: UPDATE of one array of a Nested to another length fails
CREATE TABLE t (k UInt8, n Nested(a UInt8, b String)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, [5], ['p']), (2, [6, 7], ['q', 'r']);
ALTER TABLE t UPDATE `n.a` = [8, 9, 10] WHERE k = 1 SETTINGS mutations_sync = 1;
SELECT * FROM t ORDER BY k;
-- expect:
-- error 341
-- 1	[5]	['p']
-- 2	[6,7]	['q','r']

-- case clear_column_stale_materialized: CLEAR COLUMN computes the MATERIALIZED columns again
CREATE TABLE t (price UInt16, twice UInt32 MATERIALIZED price * 2 + 7) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (40);
ALTER TABLE t CLEAR COLUMN price;
SELECT price, twice FROM t;
-- expect:
-- 0	7

-- case ttl_wrap: a TTL beyond the range of DateTime does not wrap round
CREATE TABLE deeds (id Int8, signed DateTime('UTC')) ENGINE = MergeTree ORDER BY id;
INSERT INTO deeds VALUES (1, '2026-02-03 00:00:00'), (2, '2026-08-09 00:00:00');
ALTER TABLE deeds MODIFY TTL signed + INTERVAL 90 YEAR SETTINGS mutations_sync = 1;
SELECT count() FROM deeds;
-- expect:
-- 2

-- case ttl_recalculate_only_deletes: with materialize_ttl_recalculate_only, MODIFY TTL deletes nothing
CREATE TABLE t (day Date) ENGINE = MergeTree ORDER BY day SETTINGS materialize_ttl_recalculate_only = 1, min_bytes_for_wide_part = 0;
SYSTEM STOP TTL MERGES t;
INSERT INTO t VALUES ('2003-03-03'), ('2099-09-09');
ALTER TABLE t MODIFY TTL day + INTERVAL 3 DAY SETTINGS mutations_sync = 1;
SELECT count() FROM t;
-- expect:
-- 2

-- case summing_map_low_cardinality_key: a summed map may have LowCardinality keys
CREATE TABLE t (k UInt8, n UInt32, treeMap Nested(kind LowCardinality(String), cut UInt32)) ENGINE = SummingMergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, ['oak'], [20]);
INSERT INTO t VALUES (1, 1, ['oak'], [300]);
OPTIMIZE TABLE t FINAL;
SELECT * FROM t;
-- expect:
-- 1	2	['oak']	[320]

-- case merged_wide_parts_become_compact: a merge of Wide parts is Wide
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, min_rows_for_wide_part = 0;
INSERT INTO t VALUES (1);
INSERT INTO t VALUES (2);
ALTER TABLE t MODIFY SETTING min_rows_for_wide_part = 500;
OPTIMIZE TABLE t FINAL;
SELECT part_type FROM system.parts WHERE database = currentDatabase() AND table = 't' AND active;
-- expect:
-- Wide

-- case sparse_threshold_at_the_edge: the sparse ratio is compared as a Float32
CREATE TABLE t (k UInt32, v UInt64) ENGINE = MergeTree ORDER BY k SETTINGS ratio_of_defaults_for_sparse_serialization = 0.7;
INSERT INTO t SELECT number, number < 3 FROM numbers(10);
SELECT serialization_kind FROM system.parts_columns WHERE database = currentDatabase() AND table = 't' AND column = 'v';
-- expect:
-- Sparse

-- case materialized_chain: UPDATE reaches MATERIALIZED columns through aliases and through each other
CREATE TABLE t (k UInt8, c UInt32 MATERIALIZED b + 1, a UInt8, b UInt32 MATERIALIZED e * 2, e UInt32 ALIAS a + 5, INDEX i c TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, 1);
ALTER TABLE t UPDATE a = 10 WHERE 1;
SELECT b, c FROM t WHERE c = 31;
UPDATE t SET a = 20 WHERE 1;
SELECT b, c FROM t WHERE c = 51;
-- expect:
-- 30	31
-- 50	51

-- case update_reaching_a_key: a column is not changed when a key is computed from it
CREATE TABLE t (p Tuple(x Int8, y Int8), a Int8, b Int8 MATERIALIZED a + 1, c Int8 MATERIALIZED b + 1) ENGINE = MergeTree ORDER BY (p.x, c);
INSERT INTO t VALUES ((1, 2), 3);
ALTER TABLE t UPDATE p = (4, 2) WHERE 1;
ALTER TABLE t UPDATE a = 9 WHERE 1;
ALTER TABLE t CLEAR COLUMN a;
ALTER TABLE t MATERIALIZE COLUMN b;
SELECT p, a, b, c, (SELECT count() FROM system.mutations) FROM t;
-- expect:
-- error 420
-- error 420
-- error 524
-- error 420
-- (1,2)	3	4	5	0

-- case update_reaching_an_ephemeral: a column that needs an EPHEMERAL one is neither left stale nor overwritten
CREATE TABLE t (k UInt8, a UInt8, e UInt8 EPHEMERAL, f UInt8 MATERIALIZED e + a) ENGINE = MergeTree ORDER BY k;
INSERT INTO t (k, a, e) VALUES (1, 1, 50);
ALTER TABLE t UPDATE a = 10 WHERE 1;
ALTER TABLE t MATERIALIZE COLUMN f;
SELECT a, f FROM t;
-- expect:
-- error 420
-- error 420
-- 1	51

-- case clear_that_cannot_be_computed: CLEAR COLUMN is refused before it is queued when a MATERIALIZED column would fail
CREATE TABLE t (k UInt8, a UInt8, m UInt8 MATERIALIZED intDiv(8, a)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 2);
ALTER TABLE t CLEAR COLUMN a;
SELECT a, m, (SELECT count() FROM system.mutations) FROM t;
-- expect:
-- error 153
-- 2	4	0

-- case nested_update_of_all: all arrays of a Nested may get new lengths together
CREATE TABLE t (k UInt8, n Nested(a UInt8, b String)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, [5], ['p']), (2, [6, 7], ['q', 'r']);
ALTER TABLE t UPDATE `n.a` = [8, 9], `n.b` = ['x', 'y'] WHERE k = 1;
UPDATE t SET `n.a` = [1] WHERE k = 2;
SELECT * FROM t ORDER BY k;
-- expect:
-- error 190
-- 1	[8,9]	['x','y']
-- 2	[6,7]	['q','r']

-- case nested_ttl: an expired array of a Nested keeps its length (26.7 shifts the other arrays)
CREATE TABLE t (k UInt8, d Date, `n.a` Array(UInt8) TTL d + 1, `n.b` Array(UInt8)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, '2001-01-01', [1, 2], [3, 4]), (2, '2099-01-01', [5], [6]);
OPTIMIZE TABLE t FINAL;
SELECT k, n.a, n.b FROM t;
-- expect:
-- 1	[0,0]	[3,4]
-- 2	[5]	[6]

-- case ttl_far_ahead: no form of TTL wraps round, and old rows still expire
CREATE TABLE t (k UInt8, d Date, at DateTime, n DateTime64(9), a UInt8 TTL d + INTERVAL 150 YEAR, b UInt8 TTL toStartOfDay(at + INTERVAL 90 YEAR), c UInt8 TTL n + INTERVAL 250 YEAR, e UInt8 TTL toDateTime(n) + INTERVAL 36500 DAY, f UInt8 TTL at + 3000000000, g UInt8 TTL toStartOfMonth(addYears(d, 150)), old UInt8 TTL d - INTERVAL 5 YEAR) ENGINE = MergeTree ORDER BY k TTL d + 50000;
INSERT INTO t VALUES (1, '2024-02-03', '2024-02-03 00:00:00', '2024-02-03 00:00:00', 1, 1, 1, 1, 1, 1, 1);
OPTIMIZE TABLE t FINAL;
ALTER TABLE t MATERIALIZE TTL;
SELECT a, b, c, e, f, g, old FROM t;
-- expect:
-- 1	1	1	1	1	1	0

-- case ttl_over_subcolumn: UPDATE of a tuple moves the TTL of its element
CREATE TABLE t (k UInt8, p Tuple(until Date, n UInt8)) ENGINE = MergeTree ORDER BY k TTL p.until SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, ('2099-01-01', 0)), (2, ('2099-01-01', 0));
ALTER TABLE t UPDATE p = ('2001-01-01', 0) WHERE k = 1;
SELECT k FROM t;
-- expect:
-- 2

-- case deleted_rows_are_not_rolled_up: a TTL GROUP BY in the same batch does not sum deleted rows
CREATE TABLE t (g UInt8, k UInt8, v UInt64, d Date) ENGINE = MergeTree ORDER BY (g, k) TTL d GROUP BY g SET v = sum(v);
INSERT INTO t VALUES (1, 1, 1, '2099-01-01'), (1, 2, 10, '2099-01-01'), (1, 3, 100, '2099-01-01');
SYSTEM STOP MERGES t;
DELETE FROM t WHERE k = 2 SETTINGS lightweight_deletes_sync = 0;
ALTER TABLE t UPDATE d = '2001-01-01' WHERE 1 SETTINGS mutations_sync = 0;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE k = 9;
SELECT sum(v) FROM t;
-- expect:
-- 101

-- case summing_keeps_key_columns: a column is not summed when a key has its subcolumn
CREATE TABLE t (n Nullable(UInt8), v UInt32) ENGINE = SummingMergeTree ORDER BY n.null;
INSERT INTO t VALUES (5, 1);
INSERT INTO t VALUES (5, 2);
SELECT v FROM t FINAL;
OPTIMIZE TABLE t FINAL;
SELECT * FROM t;
-- expect:
-- 3
-- 5	3

-- case update_in_zone: assignments and lightweight statements use the session's zone too
CREATE TABLE t (k UInt8, at DateTime, h UInt8, s String) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
SET session_timezone = 'Asia/Dubai';
INSERT INTO t VALUES (1, '2025-04-10 01:00:00', 0, ''), (2, '2025-04-09 23:00:00', 0, ''), (3, '2025-04-11 02:00:00', 0, '');
ALTER TABLE t UPDATE h = toHour(at), s = toString(at), at = '2025-05-01 00:30:00' WHERE toDate(at) = '2025-04-10';
UPDATE t SET h = toHour(at) WHERE at = toDateTime('2025-04-09 23:00:00');
DELETE FROM t WHERE toDayOfMonth(at) = 11;
SELECT * FROM t ORDER BY k;
-- expect:
-- 1	2025-05-01 00:30:00	1	2025-04-10 01:00:00
-- 2	2025-04-09 23:00:00	23	

-- case subcolumn_in_batch: a batched mutation reads the subcolumn of what an earlier one wrote (26.7 reads the old one)
CREATE TABLE t (k UInt8, box Tuple(w Int8, h Int8)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, (-1, 0)), (2, (-1, 0));
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE box = (5, 0) WHERE k = 1 SETTINGS mutations_sync = 0;
DELETE FROM t WHERE box.w < 0 SETTINGS lightweight_deletes_sync = 0;
ALTER TABLE t RENAME COLUMN box TO other;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE k = 9;
SELECT k FROM t;
-- expect:
-- error 36
-- 1

-- case gap_mutation_subquery: a subquery in DELETE FROM
CREATE TABLE accounts (id Int8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE closed (id Int8) ENGINE = MergeTree ORDER BY id;
INSERT INTO accounts VALUES (1), (2);
INSERT INTO closed VALUES (1);
DELETE FROM accounts WHERE id IN (SELECT id FROM closed);
SELECT id FROM accounts;
-- expect:
-- 2

-- case mutation_subquery_once: a subquery runs with the statement, and its result outlives its table and a restart
CREATE TABLE t (k Int8, s String, v Int64) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k Nullable(Int8), s String) ENGINE = MergeTree ORDER BY s;
INSERT INTO t VALUES (1, 'a', 1), (2, 'it''s', 2), (3, 'c', 3), (4, 'd', 4);
INSERT INTO u VALUES (2, 'it''s'), (NULL, 'c');
SYSTEM STOP MERGES t;
SET mutations_sync = 0;
ALTER TABLE t UPDATE v = v + (SELECT max(v) FROM t) WHERE (k, s) IN u;
ALTER TABLE t DELETE WHERE k NOT IN (SELECT k FROM u UNION ALL SELECT 3) AND EXISTS (SELECT 1 FROM u) AND v < 4;
ALTER TABLE t DELETE WHERE k IN (SELECT k FROM u WHERE 0);
DROP TABLE u;
DETACH TABLE t;
ATTACH TABLE t;
ALTER TABLE t DELETE WHERE k = (SELECT toInt8(1) WHERE 0) SETTINGS mutations_sync = 1;
SELECT k, v FROM t ORDER BY k;
ALTER TABLE t DELETE WHERE k = (SELECT k FROM t);
ALTER TABLE t DELETE WHERE k IN (SELECT k FROM u);
ALTER TABLE t DELETE WHERE s = (SELECT arrayStringConcat(groupArray(repeat('x', 1000))) FROM numbers(5000));
SELECT count() FROM system.mutations;
-- expect:
-- 2	6
-- 3	3
-- 4	4
-- error 125
-- error 60
-- error 191
-- 4

-- case mutation_subquery_types: a set keeps members of every type, also when it is packed
CREATE TABLE t (k UInt8, found UInt32, c0 UInt8, c1 Int64, c2 Nullable(Int32), c3 UInt256, c4 Float32, c5 Decimal(20, 3), c6 Bool, c7 LowCardinality(Nullable(String)), c8 FixedString(3), c9 Enum8('0' = 5, '1' = 6, '2' = 7, '3' = 8, '4' = 9, '5' = 10), c10 Date, c11 Date32, c12 DateTime, c13 DateTime64(3, 'Asia/Tokyo'), c14 IPv6, c15 Array(Nullable(UInt8)), c16 Map(String, UInt8), c17 Tuple(a LowCardinality(String), b Nullable(Int8))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, 0, number, -number, nullIf(number, 1), number, number / 10, number / 8, number > 3, nullIf(toString(number), '2'), toString(number), toString(number), number, number, number * 86400, number, concat('::', toString(number)), [number, NULL], map('k', number), (toString(number), nullIf(number, 1)) FROM numbers(6);
ALTER TABLE t UPDATE found = ifNull(c0 IN (SELECT c0 FROM t WHERE k < 4), 0) + ifNull(c1 IN (SELECT c1 FROM t WHERE k < 4), 0) + ifNull(c2 IN (SELECT c2 FROM t WHERE k < 4), 0) + ifNull(c3 IN (SELECT c3 FROM t WHERE k < 4), 0) + ifNull(c4 IN (SELECT c4 FROM t WHERE k < 4), 0) + ifNull(c5 IN (SELECT c5 FROM t WHERE k < 4), 0) + ifNull(c6 IN (SELECT c6 FROM t WHERE k < 4), 0) + ifNull(c7 IN (SELECT c7 FROM t WHERE k < 4), 0) + ifNull(c8 IN (SELECT c8 FROM t WHERE k < 4), 0) + ifNull(c9 IN (SELECT c9 FROM t WHERE k < 4), 0) + ifNull(c10 IN (SELECT c10 FROM t WHERE k < 4), 0) + ifNull(c11 IN (SELECT c11 FROM t WHERE k < 4), 0) + ifNull(c12 IN (SELECT c12 FROM t WHERE k < 4), 0) + ifNull(c13 IN (SELECT c13 FROM t WHERE k < 4), 0) + ifNull(c14 IN (SELECT c14 FROM t WHERE k < 4), 0) + ifNull(c15 IN (SELECT c15 FROM t WHERE k < 4), 0) + ifNull(c16 IN (SELECT c16 FROM t WHERE k < 4), 0) + ifNull(c17 IN (SELECT c17 FROM t WHERE k < 4), 0) WHERE 1;
SELECT groupArray(found) FROM t;
ALTER TABLE t UPDATE found = (c0 IN (SELECT -c1 FROM t WHERE k < 5)) + 2 * (c9 IN (SELECT toString(k) FROM t WHERE k > 1)) + 4 * arrayExists(x -> x IN (SELECT k * 2 FROM t), [k]) WHERE 1;
SELECT groupArray(found) FROM t;
ALTER TABLE t UPDATE found = c2 IN (SELECT c2 FROM t WHERE k != 5) WHERE 1 SETTINGS transform_null_in = 1;
SELECT groupArray(found) FROM t;
SET session_timezone = 'Asia/Tokyo';
SELECT count() FROM t WHERE c12 IN (SELECT concat('1970-01-0', toString(k + 1), ' 09:00:00') FROM t WHERE k < 2);
DELETE FROM t WHERE c12 IN (SELECT concat('1970-01-0', toString(k + 1), ' 09:00:00') FROM t WHERE k < 2);
SELECT count() FROM t;
SET standard_sql = 1;
DELETE FROM t WHERE k NOT IN (SELECT nullIf(k, 3) FROM t);
UPDATE t SET found = 7 WHERE (k, c0) IN (SELECT k, c0 FROM t WHERE k > 2);
DELETE FROM t WHERE k NOT IN (SELECT k FROM t WHERE k < 5);
SELECT k, found FROM t ORDER BY k;
-- expect:
-- [18,16,17,18,0,0]
-- [5,1,7,3,7,2]
-- [1,1,1,1,1,0]
-- 2
-- 4
-- 2	1
-- 3	7
-- 4	7

-- case mutation_subquery_values: the hour that comes twice, floats and arrays keep their values
CREATE TABLE t (k Int8, at DateTime('Europe/Berlin'), f Float32, a Array(String), v Int8) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t SELECT number, toDateTime(1729989000 + number * 3600), number / 10, [toString(number), '\\'], 0 FROM numbers(3);
UPDATE t SET v = v + 1 WHERE at IN (SELECT at FROM t WHERE k = 1);
UPDATE t SET v = v + 2 WHERE at = (SELECT at FROM t WHERE k = 1);
ALTER TABLE t UPDATE v = v + 4 WHERE f IN (SELECT f FROM t WHERE k = 1);
ALTER TABLE t UPDATE v = v + 8 WHERE a IN (SELECT a FROM t WHERE k = 1);
ALTER TABLE t UPDATE v = v + 16 WHERE at IN (SELECT at FROM t WHERE k = 1) SETTINGS session_timezone = 'America/New_York';
SELECT v FROM t ORDER BY k;
-- expect:
-- 0
-- 31
-- 0

-- case apply_deleted_mask: marked rows go, in one partition or all
-- usual thresholds: it lists parts, among which a small DELETE would leave a patch
CREATE TABLE t (p Int8, k Int8) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1;
INSERT INTO t VALUES (1, 1), (1, 2), (2, 1), (2, 2), (3, 2);
DELETE FROM t WHERE k = 1;
ALTER TABLE t APPLY DELETED MASK IN PARTITION 1;
SELECT rows, has_lightweight_delete FROM system.parts WHERE active ORDER BY name;
ALTER TABLE t APPLY DELETED MASK;
SELECT sum(rows), sum(has_lightweight_delete) FROM system.parts WHERE active;
SELECT command FROM system.mutations WHERE command LIKE '%APPLY%' ORDER BY mutation_id;
ALTER TABLE t APPLY ALL MASKS;
-- expect:
-- 1	0
-- 2	1
-- 1	0
-- 3	0
-- (APPLY DELETED MASK IN PARTITION 1)
-- (APPLY DELETED MASK)
-- error 62

-- case apply_patches: the parts hold the new values themselves afterwards
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT sum(v))) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, 1), (2, 2);
UPDATE t SET v = 5 WHERE k = 2;
ALTER TABLE t APPLY PATCHES;
SELECT sum(v) FROM t SETTINGS force_optimize_projection = 1;
-- expect:
-- 6

-- case patches_stay_in_their_table: a copied patch part changed the rows of the target's part with the same name
CREATE TABLE t (k Int8, v Int8) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
CREATE TABLE e AS t;
INSERT INTO t VALUES (1, 1), (2, 2), (3, 3);
INSERT INTO e VALUES (11, 11), (12, 12);
UPDATE t SET v = 100 WHERE k = 2;
ALTER TABLE e ATTACH PARTITION ALL FROM t;
SELECT arraySort(groupArray((k, v))) FROM e;
DELETE FROM t WHERE k = 1 SETTINGS lightweight_delete_mode = 'lightweight_update';
ALTER TABLE t UPDATE v = 30 WHERE k = 3;
CREATE TABLE c CLONE AS t;
SELECT arraySort(groupArray((k, v))) FROM c;
SELECT count() FROM system.parts WHERE table != 't' AND name LIKE 'patch%';
-- expect:
-- [(1,1),(2,100),(3,3),(11,11),(12,12)]
-- [(2,100),(3,30)]
-- 0

-- case drop_patched_part: writing the patches renamed the part, so the statement did not find it
CREATE TABLE t (k Int8, v Int8) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, max_bytes_to_merge_at_max_space_in_pool = 0;
INSERT INTO t VALUES (1, 1);
INSERT INTO t VALUES (2, 2);
UPDATE t SET v = 100 WHERE k = 1;
ALTER TABLE t DROP PART 'all_1_1_0';
SELECT arraySort(groupArray((k, v))) FROM t;
UPDATE t SET v = 20 WHERE k = 2;
ALTER TABLE t DETACH PART 'all_2_2_0';
SELECT count() FROM t;
ALTER TABLE t ATTACH PARTITION ALL;
SELECT arraySort(groupArray((k, v))) FROM t;
-- expect:
-- [(2,2)]
-- 0
-- [(2,20)]

-- case clone_as: the clone has the rows of that moment, and a clone that fails is not left behind
CREATE TABLE t (p Int8, k Int8, PROJECTION s (SELECT sum(k))) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
CREATE TABLE c CLONE AS t;
CREATE TABLE IF NOT EXISTS c CLONE AS t;
CREATE TABLE c CLONE AS t;
TRUNCATE TABLE t;
SELECT sum(k) FROM c SETTINGS force_optimize_projection = 1;
CREATE TABLE none CLONE AS t;
SELECT count() FROM none;
CREATE TABLE other CLONE AS c ENGINE = MergeTree ORDER BY p;
EXISTS other;
CREATE OR REPLACE TABLE c CLONE AS c;
SELECT sum(k) FROM c;
-- expect:
-- error 57
-- 3
-- 0
-- error 36
-- 0
-- 3

-- case partial_subquery: a subquery that may be cut short changes no rows
CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1), (500);
SET read_overflow_mode = 'break', max_rows_to_read = 100;
DELETE FROM t WHERE k NOT IN (SELECT number FROM numbers(1000));
ALTER TABLE t DELETE WHERE k > (SELECT max(number) FROM numbers(1000));
DELETE FROM t WHERE k = 1;
SELECT sum(k) FROM t;
-- expect:
-- error 36
-- error 36
-- 500

-- case subquery_settings: the SETTINGS clause of a mutation's subquery holds
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE r (id UInt8, k UInt8) ENGINE = ReplacingMergeTree ORDER BY id;
SYSTEM STOP MERGES r;
INSERT INTO t VALUES (1), (2), (3), (5);
INSERT INTO r VALUES (7, 1);
INSERT INTO r VALUES (7, 2);
DELETE FROM t WHERE k IN (SELECT k FROM r SETTINGS final = 1);
DELETE FROM t WHERE k = (SELECT sum(k) + 3 FROM r SETTINGS final = 1);
SELECT k FROM t ORDER BY k;
-- expect:
-- 1
-- 3

-- case implicit_index_of_computed_column: an UPDATE rebuilds the index of a column that follows it
CREATE TABLE t (k UInt8, x Int16, mat String MATERIALIZED toString(x)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, add_minmax_index_for_string_columns = 1;
INSERT INTO t VALUES (1,500);
ALTER TABLE t UPDATE x = 0 WHERE 1 SETTINGS mutations_sync = 2;
SELECT count() FROM t WHERE mat = '0';
SELECT mat FROM t;
-- expect:
-- 1
-- 0

-- case virtual_columns_of_other_parts: a mutation sees one part, so it refuses what only the table knows
CREATE TABLE logs (n UInt8) ENGINE = MergeTree ORDER BY n;
INSERT INTO logs VALUES (1), (2);
DELETE FROM logs WHERE _database != currentDatabase();
ALTER TABLE logs DELETE WHERE _part_index = 0;
DELETE FROM logs WHERE _disk_name = 'default' AND n = 1;
SELECT n FROM logs;
-- expect:
-- error 48
-- error 48
-- 2

-- case unstored_default_after_an_update: the next command reads it as a query would, and an UPDATE or DELETE stores it so
CREATE TABLE t (p UInt8, k UInt8, u Int8, g Int8) ENGINE = MergeTree PARTITION BY p ORDER BY k;
INSERT INTO t SELECT number % 3, intDiv(number, 3), 1, 0 FROM numbers(6);
ALTER TABLE t ADD COLUMN v Int8 DEFAULT u, ADD COLUMN w Int8 DEFAULT v;
SET mutations_sync = 2;
ALTER TABLE t UPDATE u = 3 WHERE p = 0, UPDATE g = w WHERE p = 0;
ALTER TABLE t UPDATE u = 3 WHERE p = 1, UPDATE v = 9 WHERE p = 1 AND k = 1;
ALTER TABLE t UPDATE u = 4 + k WHERE p = 2, DELETE WHERE v = 4;
SELECT groupArray((p, k, g, v, w)) FROM (SELECT * FROM t ORDER BY p, k);
-- expect:
-- [(0,0,3,3,3),(0,1,3,3,3),(1,0,0,3,3),(1,1,0,9,9),(2,1,0,5,5)]

-- case unstored_default_with_an_ephemeral_input: it follows an UPDATE too
CREATE TABLE t (u Int8, g Int8, e Int8 EPHEMERAL 2) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (1, 0);
ALTER TABLE t ADD COLUMN v Int8 DEFAULT u + e;
ALTER TABLE t UPDATE u = 3 WHERE 1, UPDATE g = v WHERE 1 SETTINGS mutations_sync = 2;
SELECT (g, v) FROM t;
-- expect:
-- (5,5)

-- case expired-default-reads-unstored-columns: an expired value becomes its default, also if that reads an ALIAS or EPHEMERAL column
CREATE TABLE c (k Int32, d Date, x Int32 EPHEMERAL 5, z Int32 EPHEMERAL, e Int64 ALIAS k + 2, a Int64 DEFAULT e + 1, b Int64 DEFAULT x + z) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c (k, d, a, b) VALUES (1, '2001-01-01', 70, 80), (2, '2100-01-01', 70, 80);
INSERT INTO w (k, d, a, b) VALUES (1, '2001-01-01', 70, 80), (2, '2100-01-01', 70, 80);
ALTER TABLE c MODIFY COLUMN a TTL d + 1, MODIFY COLUMN b TTL d + 1;
ALTER TABLE w MODIFY COLUMN a TTL d + 1, MODIFY COLUMN b TTL d + 1;
INSERT INTO c (k, d, a, b) VALUES (3, '2001-01-01', 70, 80);
OPTIMIZE TABLE c FINAL;
SELECT k, a, b FROM c ORDER BY k;
SELECT k, a, b FROM w ORDER BY k;
-- expect:
-- 1	4	5
-- 2	70	80
-- 3	6	5
-- 1	4	5
-- 2	70	80

-- case expired-default-fails-for-ephemeral: that blocks nothing, and an expired value becomes the default of its type
CREATE TABLE c (k Int8, d Date, x String EPHEMERAL, a IPv4 DEFAULT toIPv4(x) TTL d + 1) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c (k, d, x) VALUES (1, '2100-01-01', '1.2.3.4'), (2, '2100-01-01', '5.6.7.8');
INSERT INTO w (k, d, x) VALUES (1, '2100-01-01', '1.2.3.4'), (2, '2100-01-01', '5.6.7.8');
ALTER TABLE c MATERIALIZE TTL SETTINGS mutations_sync = 1;
ALTER TABLE w MATERIALIZE TTL SETTINGS mutations_sync = 1;
ALTER TABLE c UPDATE d = '2001-01-01' WHERE k = 1 SETTINGS mutations_sync = 1;
ALTER TABLE w UPDATE d = '2001-01-01' WHERE k = 1 SETTINGS mutations_sync = 1;
SELECT a FROM c ORDER BY k;
SELECT a FROM w ORDER BY k;
ALTER TABLE c UPDATE d = '2001-01-01' WHERE k = 2 SETTINGS mutations_sync = 1;
ALTER TABLE w UPDATE d = '2001-01-01' WHERE k = 2 SETTINGS mutations_sync = 1;
OPTIMIZE TABLE c FINAL;
OPTIMIZE TABLE w FINAL;
SELECT a FROM c ORDER BY k;
SELECT a FROM w ORDER BY k;
-- expect:
-- 0.0.0.0
-- 5.6.7.8
-- 0.0.0.0
-- 5.6.7.8
-- 0.0.0.0
-- 0.0.0.0
-- 0.0.0.0
-- 0.0.0.0

-- case expired-rows-beside-a-failing-default: a merge removes them
CREATE TABLE t (k Int8, d Date, x String EPHEMERAL, a IPv4 DEFAULT toIPv4(x) TTL d + INTERVAL 100 YEAR) ENGINE = MergeTree ORDER BY k TTL d + 1 WHERE k = 1;
INSERT INTO t (k, d, x) VALUES (1, '2001-01-01', '1.2.3.4'), (2, '2001-01-01', '5.6.7.8');
OPTIMIZE TABLE t FINAL;
SELECT k, a FROM t;
-- expect:
-- 2	5.6.7.8

-- case expired-default-fails-for-some-rows: the others get its value
CREATE TABLE c (k Int8, d Date, s String, a Int64 DEFAULT toInt64(s) TTL d + 1) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c VALUES (1, '2001-01-01', '5', 70), (2, '2001-01-01', 'x', 70), (3, '2100-01-01', 'x', 70), (4, '2001-01-01', '6', 70);
INSERT INTO w VALUES (1, '2001-01-01', '5', 70), (2, '2001-01-01', 'x', 70), (3, '2100-01-01', 'x', 70), (4, '2001-01-01', '6', 70);
OPTIMIZE TABLE c FINAL;
OPTIMIZE TABLE w FINAL;
SELECT groupArray(a) FROM (SELECT a FROM c ORDER BY k);
SELECT groupArray(a) FROM (SELECT a FROM w ORDER BY k);
-- expect:
-- [5,0,70,6]
-- [5,0,70,6]

-- case expired-default-guards-an-ephemeral: a branch that no row takes does not fail, also in a lambda
CREATE TABLE t (k Int8, d Date, x String EPHEMERAL, a Array(Int64) DEFAULT arrayMap(i -> if(i > 0, i, toInt64(x)), [k])) ENGINE = MergeTree ORDER BY k;
INSERT INTO t (k, d, a) VALUES (1, '2001-01-01', [9]), (2, '2100-01-01', [9]);
ALTER TABLE t MODIFY COLUMN a TTL d + 1 SETTINGS mutations_sync = 1;
SELECT a FROM t ORDER BY k;
-- expect:
-- [1]
-- [9]

-- case expired-default-waits-for-its-dictionary: one that cannot be loaded leaves no other value behind
CREATE TABLE source ENGINE = MergeTree ORDER BY k AS SELECT toUInt64(1) AS k, toInt64(0) AS v;
CREATE DICTIONARY numbers (k UInt64, v Int64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT k, v + throwIf(v = 0) AS n FROM source')) LAYOUT(HASHED()) LIFETIME(0);
CREATE TABLE t (k UInt64, d Date, a Int64 DEFAULT dictGet('numbers', 'v', k) TTL d + 1) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '2001-01-01', 70);
OPTIMIZE TABLE t FINAL;
SELECT a FROM t;
-- expect:
-- error 395
-- 70

-- case expired-default-names-the-user: a TTL has no user
CREATE TABLE c (k Int8, d Date, e String EPHEMERAL currentUser(), a String DEFAULT e) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c (k, d, a) VALUES (1, '2001-01-01', 'x'), (2, '2100-01-01', 'y');
INSERT INTO w (k, d, a) VALUES (1, '2001-01-01', 'x'), (2, '2100-01-01', 'y');
ALTER TABLE c MODIFY COLUMN a TTL d + 1 SETTINGS mutations_sync = 1;
ALTER TABLE w MODIFY COLUMN a TTL d + 1 SETTINGS mutations_sync = 1;
SELECT k, length(a) FROM c ORDER BY k;
SELECT k, length(a) FROM w ORDER BY k;
-- expect:
-- 1	0
-- 2	1
-- 1	0
-- 2	1

-- case expired-default-reads-ephemeral-nested: the array is as long as the others of its Nested, in every kind of part
CREATE TABLE c (k Int8, d Date, `n.x` Array(Int64) EPHEMERAL, `n.y` Array(Int64), a Int64 DEFAULT length(n.x) TTL d + 1) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c (k, d, `n.y`, a) VALUES (1, '2001-01-01', [1, 2], 70), (2, '2100-01-01', [1, 2, 3], 70);
INSERT INTO w (k, d, `n.y`, a) VALUES (1, '2001-01-01', [1, 2], 70), (2, '2100-01-01', [1, 2, 3], 70);
OPTIMIZE TABLE c FINAL;
OPTIMIZE TABLE w FINAL;
SELECT a FROM c ORDER BY k;
SELECT a FROM w ORDER BY k;
ALTER TABLE c UPDATE d = '2001-01-01' WHERE 1 SETTINGS mutations_sync = 1;
ALTER TABLE w UPDATE d = '2001-01-01' WHERE 1 SETTINGS mutations_sync = 1;
SELECT a FROM c ORDER BY k;
SELECT a FROM w ORDER BY k;
-- expect:
-- 2
-- 70
-- 2
-- 70
-- 2
-- 3
-- 2
-- 3

-- case ttl-set-reads-an-alias: in a merge and in a mutation, also over a column that no part has
CREATE TABLE c (k Int8, d Date, a Int64, e Int64 ALIAS a + 1) ENGINE = MergeTree ORDER BY k TTL d + 1 GROUP BY k SET a = sum(e) SETTINGS allow_suspicious_ttl_expressions = 1;
CREATE TABLE w AS c SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO c VALUES (1, '2100-01-01', 1), (1, '2100-01-01', 2);
INSERT INTO w VALUES (1, '2100-01-01', 1), (1, '2100-01-01', 2);
ALTER TABLE c UPDATE d = '2001-01-01' WHERE 1 SETTINGS mutations_sync = 1;
ALTER TABLE w UPDATE d = '2001-01-01' WHERE 1 SETTINGS mutations_sync = 1;
SELECT a FROM c;
SELECT a FROM w;
CREATE TABLE t (k Int8, d Date, a Int64, e Int64 ALIAS a + 1) ENGINE = MergeTree ORDER BY k TTL d + 1 GROUP BY k SET a = sum(e) SETTINGS allow_suspicious_ttl_expressions = 1;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (1, '2001-01-01', 1), (1, '2001-01-01', 2);
ALTER TABLE t ADD COLUMN b Int64, MODIFY COLUMN e Int64 ALIAS b + 1;
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT count(), max(a) IN (1, 2) FROM t;
-- expect:
-- 5
-- 5
-- 1	1

-- case truncate-of-a-detached-table: it fails if the rows would come back with the table
CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k;
DETACH TABLE t;
TRUNCATE TABLE t;
TRUNCATE TABLE IF EXISTS t;
ATTACH TABLE t;
SELECT k FROM t;
CREATE TABLE m ENGINE = Memory AS SELECT 1 AS k;
DETACH TABLE m;
TRUNCATE TABLE m;
ATTACH TABLE m;
SELECT count() FROM m;
TRUNCATE TABLE IF EXISTS nothing;
-- expect:
-- error 60
-- error 60
-- 1
-- 0

-- case truncate-of-a-detached-view: its inner table keeps its rows, also in memory
CREATE TABLE s ENGINE = Memory AS SELECT 1 AS k;
CREATE MATERIALIZED VIEW v ENGINE = Memory POPULATE AS SELECT k FROM s;
DETACH TABLE v;
TRUNCATE TABLE v;
ATTACH TABLE v;
SELECT count() FROM v;
-- expect:
-- error 60
-- 1

-- case expired-default-reads-an-expired-value: a wide part keeps the column, because a read could not compute it
CREATE TABLE t (k Int8, d Date, e Int64 ALIAS toInt64(s), a Int64 DEFAULT e TTL d + 1, b Int64 DEFAULT toInt64(s) TTL d + 1, s String TTL d + 1) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t (k, d, s) VALUES (1, '2001-01-01', '5');
OPTIMIZE TABLE t FINAL;
INSERT INTO t (k, d, s) VALUES (2, '2100-01-01', '6');
SELECT a, b, length(s) FROM t ORDER BY k;
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 5	5	0
-- 6	6	1
-- 2

-- case expired-default-fails-by-chance: the other rows of the block get its value
CREATE TABLE t (k Int64, d Date, a Int64 DEFAULT 1 + intDiv(100, rand() % 20) TTL d + 1) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, '2001-01-01', 700 FROM numbers(400);
OPTIMIZE TABLE t FINAL;
SELECT countIf(a = 0) < 200, countIf(a = 700) FROM t;
-- expect:
-- 1	0
