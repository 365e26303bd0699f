-- case gap_projection: a table with a projection takes rows
CREATE TABLE legs (id Int8, km Int32, PROJECTION by_km (SELECT * ORDER BY km)) ENGINE = MergeTree ORDER BY id;
INSERT INTO legs VALUES (1, 12);
SELECT id FROM legs WHERE km = 12;
SELECT name, type, sorting_key, query FROM system.projections;
SELECT name, parent_name, rows, is_broken FROM system.projection_parts;
SELECT projections FROM system.parts;
SELECT create_table_query LIKE '%, PROJECTION by_km (SELECT * ORDER BY km)) ENGINE%' FROM system.tables WHERE name = 'legs';
-- expect:
-- 1
-- by_km	Normal	['km']	SELECT * ORDER BY km
-- by_km	all_1_1_0	1	0
-- ['by_km']
-- 1

-- case projection_chosen: a projection is read only if it has fewer rows to read, also when some parts lack it
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 10;
SYSTEM STOP MERGES t;
INSERT INTO t SELECT number, number % 10 FROM numbers(100);
ALTER TABLE t ADD PROJECTION by_v (SELECT * ORDER BY v), ADD PROJECTION sums (SELECT v, sum(k), count() GROUP BY v);
SELECT k FROM t WHERE v = 3 SETTINGS force_optimize_projection = 1;
INSERT INTO t SELECT number, number % 10 FROM numbers(100, 100);
EXPLAIN SELECT k FROM t WHERE v = 3;
EXPLAIN ESTIMATE SELECT k FROM t WHERE v = 3;
EXPLAIN ESTIMATE SELECT k FROM t WHERE v = 3 SETTINGS optimize_use_projections = 0;
EXPLAIN ESTIMATE SELECT k FROM t WHERE v = 3 AND k = 113;
EXPLAIN ESTIMATE SELECT v % 2, sum(k) FROM t GROUP BY v % 2;
SELECT v % 2 AS odd, sum(k), count(), count(k) FROM t WHERE v < 4 GROUP BY odd ORDER BY odd SETTINGS force_optimize_projection_name = 'sums';
SELECT max(k) FROM t WHERE v = 3 SETTINGS force_optimize_projection_name = 'sums';
SELECT sum(k), count() FROM t WHERE v = 77 SETTINGS force_optimize_projection_name = 'sums';
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT name, rows FROM system.projection_parts WHERE active ORDER BY name;
-- expect:
-- error 584
-- Output: k
--
-- Filter ((WHERE + Change column names to column identifiers))
-- │  Filter column: v = 3
-- └──Union
--    ├──ReadFromMergeTree (by_v)
--    │     Read type: Default
--    │     Parts: 1 | Granules: 2
--    │     Output: k
--    └──ReadFromMergeTree (default.t)
--          Read type: Default
--          Parts: 1 | Granules: 10
--          Output: k
-- default	t	2	120	12
-- default	t	2	200	20
-- default	t	1	10	1
-- default	t	2	110	11
-- 0	3840	40	40
-- 1	3880	40	40
-- error 117
-- 0	0
-- by_v	200
-- sums	10

-- case projection_refused: what could not be built is refused at CREATE and ALTER
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT missing ORDER BY v)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k ORDER BY v DESC)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k ORDER BY rand())) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k, sum(v) GROUP BY k ORDER BY k)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT v, count() GROUP BY k)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k WHERE v > 0 ORDER BY v)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT corr(k, v))) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION `../p` (SELECT k ORDER BY v)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k ORDER BY v)) ENGINE = ReplacingMergeTree ORDER BY k;
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT k ORDER BY v)) ENGINE = MergeTree ORDER BY k SETTINGS max_projections = 1;
ALTER TABLE t ADD PROJECTION p (SELECT v ORDER BY k);
ALTER TABLE t ADD PROJECTION q (SELECT v ORDER BY k);
ALTER TABLE t MATERIALIZE PROJECTION q;
ALTER TABLE t DROP COLUMN v;
ALTER TABLE t RENAME COLUMN v TO w;
ALTER TABLE t MODIFY SETTING lightweight_mutation_projection_mode = 'keep';
DELETE FROM t WHERE k = 1;
OPTIMIZE TABLE t DEDUPLICATE;
-- expect:
-- error 47
-- error 36
-- error 62
-- error 36
-- error 583
-- error 215
-- error 48
-- error 48
-- error 583
-- error 344
-- error 583
-- error 290
-- error 582
-- error 47
-- error 47
-- error 36
-- error 344
-- error 344

-- case projection_pending_alters: until a part is rewritten, a projection that an ALTER made stale is not read
CREATE TABLE t (k Int8, v Int8, w Int8, PROJECTION p (SELECT * ORDER BY v), PROJECTION s (SELECT sum(w))) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, 3, 7), (2, 2, 8), (3, 1, 9);
SYSTEM STOP MERGES t;
SET alter_sync = 0;
ALTER TABLE t DROP PROJECTION p;
ALTER TABLE t ADD PROJECTION p (SELECT * ORDER BY w);
SELECT k FROM t WHERE w = 7;
SELECT sum(w) FROM t SETTINGS force_optimize_projection_name = 's';
ALTER TABLE t CLEAR COLUMN w;
SELECT sum(w) FROM t;
SYSTEM START MERGES t;
ALTER TABLE t MATERIALIZE PROJECTION p;
SELECT sum(w) FROM t SETTINGS force_optimize_projection_name = 's';
SELECT count() FROM t WHERE w = 0 SETTINGS force_optimize_projection_name = 'p';
-- expect:
-- 1
-- 24
-- 0
-- 0
-- 3

-- case projection_follows_columns: a new type, zone, default or ALIAS builds it again
CREATE TABLE t (k Int8, v Int8, at DateTime('UTC'), twice Int16 ALIAS v * 2) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 100, '2024-01-01 23:00:00'), (2, 100, '2024-01-02 01:00:00');
ALTER TABLE t ADD COLUMN c Int8 DEFAULT 1, ADD PROJECTION p (SELECT toDate(at), sum(v), sum(c), sum(twice) GROUP BY toDate(at));
ALTER TABLE t MATERIALIZE PROJECTION p;
SET force_optimize_projection = 1;
SELECT toDate(at) AS day, sum(v), sum(c), sum(twice) FROM t GROUP BY day ORDER BY day;
ALTER TABLE t MODIFY COLUMN at DateTime('Asia/Tokyo');
ALTER TABLE t MODIFY COLUMN c Int8 DEFAULT 5;
SELECT toDate(at) AS day, sum(v), sum(c) FROM t GROUP BY day;
ALTER TABLE t MODIFY COLUMN twice Int16 ALIAS v * 3;
ALTER TABLE t MODIFY COLUMN v Float64;
SELECT toTypeName(sum(v)), sum(twice) FROM t;
-- expect:
-- 2024-01-01	100	1	200
-- 2024-01-02	100	1	200
-- 2024-01-02	200	10
-- Float64	600

-- case projection_star: the columns of * come and go
CREATE TABLE t (k Int8, v Int8, w Int8, PROJECTION p (SELECT * ORDER BY v)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 2, 3);
SET force_optimize_projection = 1;
ALTER TABLE t ADD COLUMN x Int8 DEFAULT 4;
SELECT w FROM t WHERE v = 2;
SELECT x FROM t WHERE v = 2;
ALTER TABLE t DROP COLUMN w, ADD COLUMN w Int8 DEFAULT 9;
SELECT w, x FROM t WHERE v = 2;
-- expect:
-- 3
-- error 584
-- 9	4

-- case projection_detached: a part does not bring back a projection whose name means another by now
CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT * ORDER BY v)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, 3), (2, 2), (3, 1);
ALTER TABLE t DETACH PARTITION ALL;
ALTER TABLE t DROP PROJECTION p;
ALTER TABLE t ADD PROJECTION p (SELECT * ORDER BY -v);
ALTER TABLE t ATTACH PARTITION ALL;
SELECT projections FROM system.parts WHERE active AND rows > 0;
SELECT k FROM t WHERE -v = -3;
-- expect:
-- []
-- 1

-- case projection_final_sample_zone: FINAL, SAMPLE and another zone give the table's own answers
CREATE TABLE t (k UInt8, v Int8, at DateTime, PROJECTION p (SELECT toDate(at), sum(v) GROUP BY toDate(at))) ENGINE = ReplacingMergeTree ORDER BY k SAMPLE BY k SETTINGS deduplicate_merge_projection_mode = 'rebuild';
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (1, 1, '2024-01-01 23:00:00'), (200, 2, '2024-01-01 01:00:00');
INSERT INTO t VALUES (1, 4, '2024-01-01 23:00:00');
SELECT sum(v) FROM t SETTINGS force_optimize_projection = 1;
SELECT sum(v) FROM t FINAL;
SELECT sum(v) FROM t SAMPLE 0.5;
SELECT sum(v) FROM t WHERE toDate(at) = '2024-01-02' SETTINGS session_timezone = 'Asia/Tokyo';
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT sum(v) FROM t SETTINGS force_optimize_projection = 1;
-- expect:
-- 7
-- 6
-- 5
-- 5
-- 6

-- case projection_deletes_and_patches: rows that are deleted or updated by a patch do not come from a projection
-- usual thresholds: it lists parts, among which a small DELETE would leave a patch
CREATE TABLE t (k Int8, v Int8, w Int8, PROJECTION p (SELECT sum(v))) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, lightweight_mutation_projection_mode = 'rebuild';
INSERT INTO t VALUES (1, 1, 0), (2, 2, 0), (3, 4, 0), (4, 8, 0);
DELETE FROM t WHERE k = 1;
UPDATE t SET w = 1 WHERE k = 2;
SELECT sum(v) FROM t SETTINGS force_optimize_projection = 1;
DELETE FROM t WHERE k = 2 SETTINGS lightweight_delete_mode = 'lightweight_update_force';
SELECT sum(v) FROM t;
OPTIMIZE TABLE t FINAL;
UPDATE t SET v = 16 WHERE k = 3;
SELECT sum(v) FROM t;
OPTIMIZE TABLE t FINAL;
SELECT sum(v) FROM t SETTINGS force_optimize_projection = 1;
ALTER TABLE t MODIFY SETTING lightweight_mutation_projection_mode = 'drop';
DELETE FROM t WHERE k = 3;
SELECT projections FROM system.parts WHERE active AND partition_id = 'all';
-- expect:
-- 14
-- 12
-- 24
-- 24
-- []

-- case projection_ttl: rows and values that expire leave the projection too
CREATE TABLE t (k Int8, v Int8, day Date, PROJECTION p (SELECT sum(v), count(k))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, '2001-01-01'), (2, 2, '2011-01-01'), (3, 4, '2140-01-01');
ALTER TABLE t MODIFY TTL day WHERE k = 1;
SELECT sum(v), count() FROM t SETTINGS force_optimize_projection = 1;
ALTER TABLE t MODIFY COLUMN v Int8 TTL day;
SELECT sum(v), count() FROM t SETTINGS force_optimize_projection = 1;
-- expect:
-- 6	2
-- 4	2

-- case projection_that_fails: an INSERT or MATERIALIZE tells of it, and merges go on without it
CREATE TABLE t (k Int8, v Int8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0);
ALTER TABLE t ADD PROJECTION p (SELECT sum(intDiv(k, v)));
INSERT INTO t VALUES (2, 0);
INSERT INTO t VALUES (3, 1);
OPTIMIZE TABLE t FINAL;
SELECT rows, projections FROM system.parts WHERE active;
ALTER TABLE t MATERIALIZE PROJECTION p;
-- expect:
-- error 153
-- 2	[]
-- error 341

-- case projection_materialize_settings: inserts may leave projections to merges
CREATE TABLE t (k Int8, PROJECTION p (SELECT sum(k))) ENGINE = MergeTree ORDER BY k SETTINGS materialize_projections_on_insert = 0, materialize_projections_on_merge = 1;
INSERT INTO t VALUES (1);
SELECT projections FROM system.parts WHERE active;
OPTIMIZE TABLE t FINAL;
SELECT projections FROM system.parts WHERE active;
-- expect:
-- []
-- ['p']

-- case projection_materialized_column: an UPDATE reaches a projection through a MATERIALIZED column, which 26.7 misses
CREATE TABLE t (k Int8, v Int8, m Int16 MATERIALIZED k + v, PROJECTION p (SELECT sum(m))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
ALTER TABLE t UPDATE v = 10 WHERE 1;
SELECT sum(m) FROM t SETTINGS force_optimize_projection = 1;
-- expect:
-- 23
