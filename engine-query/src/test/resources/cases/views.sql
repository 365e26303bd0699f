-- case view_feeds_a_table: a materialized view aggregates each insert into its target
CREATE TABLE sales (shop String, cents UInt32) ENGINE = MergeTree ORDER BY shop;
CREATE TABLE takings (shop String, cents UInt64, note String DEFAULT 'none') ENGINE = SummingMergeTree ORDER BY shop;
CREATE MATERIALIZED VIEW adder TO takings AS SELECT sum(cents) AS cents, shop FROM sales GROUP BY shop;
INSERT INTO sales VALUES ('north', 5), ('south', 7), ('north', 1);
INSERT INTO sales SELECT 'north', 10;
SELECT shop, sum(cents), any(note) FROM takings GROUP BY shop ORDER BY shop;
SELECT shop, sum(cents) FROM adder WHERE shop = 'south' GROUP BY shop;
SELECT * FROM adder FINAL ORDER BY shop;
SHOW CREATE VIEW adder;
-- expect:
-- north	16	none
-- south	7	none
-- south	7
-- 16	north
-- 7	south
-- CREATE MATERIALIZED VIEW default.adder TO default.takings\n(\n    `cents` UInt64,\n    `shop` String\n)\nAS SELECT\n    sum(cents) AS cents,\n    shop\nFROM default.sales\nGROUP BY shop

-- case view_plain: a view is a stored query, which sees nothing of the query around it
DROP VIEW IF EXISTS evens;
CREATE VIEW evens AS SELECT number * 2 AS n FROM numbers(4);
SELECT sum(n), count() FROM evens;
WITH 100 AS number SELECT max(evens.n) FROM evens;
SELECT 4 IN evens, 5 IN evens;
CREATE OR REPLACE VIEW evens (n String) AS SELECT 8 AS n, 9 AS other;
SELECT *, toTypeName(n) FROM evens;
CREATE VIEW evens AS SELECT 1;
INSERT INTO evens VALUES ('1');
EXISTS VIEW evens;
DROP VIEW evens;
EXISTS VIEW evens;
-- expect:
-- 12	4
-- 6
-- 1	0
-- 8	String
-- error 57
-- error 48
-- 1
-- 0

-- case view_conditions_move_in: the index of a table serves a condition on a view of it
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 10;
INSERT INTO t SELECT number, number % 7 FROM numbers(1000);
CREATE VIEW renamed AS SELECT k AS id, v + 1 AS w FROM t WHERE v > 0;
CREATE VIEW grouped AS SELECT id, sum(w) AS total FROM renamed GROUP BY id;
CREATE VIEW twice AS SELECT k FROM t UNION ALL SELECT id FROM renamed;
CREATE VIEW limited AS SELECT k FROM t ORDER BY k LIMIT 3;
SELECT total FROM grouped WHERE id = 500 AND total > 1 SETTINGS max_rows_to_read = 30;
SELECT count() FROM twice WHERE k = 500 SETTINGS max_rows_to_read = 60;
SELECT count() FROM limited WHERE k > 1;
SELECT count() FROM twice;
-- expect:
-- 4
-- 2
-- 1
-- 1857

-- case view_keeps_its_database: names are those of the database in which the view was created
CREATE DATABASE d;
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE d.t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE wanted (k UInt8) ENGINE = Memory;
INSERT INTO t VALUES (1), (2);
INSERT INTO wanted VALUES (2);
CREATE VIEW d.v AS WITH t AS (SELECT k + 0 AS k FROM t WHERE k IN wanted) SELECT k, '😀' AS s FROM t;
USE d;
SELECT * FROM v;
-- expect:
-- 2	😀

-- case view_inner_table: POPULATE fills the inner table, which follows and ends with its view
CREATE DATABASE d;
CREATE TABLE t (k UInt8, twice UInt8 MATERIALIZED k * 2, next UInt8 ALIAS twice + 1) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1);
CREATE MATERIALIZED VIEW v ENGINE = ReplacingMergeTree ORDER BY k POPULATE AS SELECT k, twice, next FROM t;
INSERT INTO t VALUES (1), (2);
OPTIMIZE TABLE v FINAL;
SELECT * FROM v ORDER BY k;
SELECT count() FROM system.tables WHERE name IN (SELECT concat('.inner_id.', toString(uuid)) FROM system.tables WHERE name = 'v');
RENAME TABLE v TO d.w;
INSERT INTO t VALUES (3);
ALTER TABLE d.w DELETE WHERE k = 1 SETTINGS mutations_sync = 1;
SELECT k FROM d.w ORDER BY k;
TRUNCATE TABLE d.w;
SELECT count() FROM d.w;
SELECT database, engine FROM system.tables WHERE database IN ('d', 'default') ORDER BY ALL;
DROP TABLE d.w;
SELECT count() FROM system.tables WHERE database = 'd';
-- expect:
-- 1	2	3
-- 2	4	5
-- 1
-- 2
-- 3
-- 0
-- d	MaterializedView
-- d	ReplacingMergeTree
-- default	MergeTree
-- 0

-- case view_sees_the_stored_defaults: a random default is the same in source and view
CREATE TABLE t (k UInt8, r UInt64 DEFAULT rand64()) ENGINE = MergeTree ORDER BY k;
CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT r FROM t;
INSERT INTO t (k) VALUES (1), (2);
SELECT count() FROM t WHERE r IN (SELECT r FROM v);
-- expect:
-- 2

-- case view_chain: rows pass through Null tables and views in turn
CREATE TABLE raw (n UInt32) ENGINE = Null;
CREATE TABLE middle (n UInt64, half UInt64 DEFAULT intDiv(n, 2)) ENGINE = Null;
CREATE TABLE last (total UInt64) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW first TO middle AS SELECT n * 10 AS n FROM raw;
CREATE MATERIALIZED VIEW second TO last AS SELECT sum(half) AS total FROM middle;
CREATE MATERIALIZED VIEW third ENGINE = Memory AS SELECT * FROM first;
INSERT INTO raw VALUES (1), (2);
INSERT INTO first VALUES (8);
SELECT groupArray(n) FROM third;
SELECT total FROM last ORDER BY total;
SELECT count() FROM raw;
SELECT name, dependencies_table FROM system.tables WHERE engine = 'Null' AND database = 'default' ORDER BY name;
-- expect:
-- [10,20,8]
-- 4
-- 15
-- 0
-- middle	['second']
-- raw	['first']

-- case view_reads_only_new_rows: every mention of the source means the inserted block
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE known (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (9);
INSERT INTO known VALUES (2), (9);
CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT k, (SELECT sum(k) FROM t) AS total FROM (SELECT k FROM t) WHERE k IN known;
INSERT INTO t VALUES (1), (2);
SELECT * FROM v;
-- expect:
-- 2	3

-- case view_failure_inserts_nothing: an error in any view leaves all tables as they were
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE small (k UInt8, CONSTRAINT c CHECK k < 5) ENGINE = MergeTree ORDER BY k;
CREATE MATERIALIZED VIEW a ENGINE = MergeTree ORDER BY k AS SELECT k FROM t;
CREATE MATERIALIZED VIEW b TO small AS SELECT k FROM t;
INSERT INTO t VALUES (1), (7);
SELECT (SELECT count() FROM t), (SELECT count() FROM a), (SELECT count() FROM small);
INSERT INTO t SETTINGS materialized_views_ignore_errors = 1 VALUES (1), (7);
SELECT (SELECT count() FROM t), (SELECT count() FROM a), (SELECT count() FROM small);
DROP TABLE small;
INSERT INTO t VALUES (2);
DETACH VIEW b;
INSERT INTO t VALUES (2);
SELECT (SELECT count() FROM t), (SELECT count() FROM a);
-- expect:
-- error 469
-- 0	0	0
-- 2	2	0
-- error 60
-- 3	3

-- case view_that_could_take_no_rows: each is refused when it is created
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k UInt8, m UInt8 MATERIALIZED 1) ENGINE = MergeTree ORDER BY k;
CREATE VIEW plain AS SELECT k FROM t;
CREATE TABLE pair AS t ENGINE = Merge(default, '^[tu]$');
CREATE MATERIALIZED VIEW v TO u AS SELECT 1 AS k;
CREATE MATERIALIZED VIEW v TO u AS SELECT number AS k FROM numbers(3);
CREATE MATERIALIZED VIEW v TO u AS SELECT k FROM plain;
CREATE MATERIALIZED VIEW v TO u AS SELECT k FROM pair;
CREATE MATERIALIZED VIEW v TO u AS SELECT k FROM t UNION ALL SELECT k FROM t;
CREATE MATERIALIZED VIEW v TO plain AS SELECT k FROM u;
CREATE MATERIALIZED VIEW v TO absent AS SELECT k FROM t;
CREATE MATERIALIZED VIEW v TO u AS SELECT k FROM absent;
CREATE MATERIALIZED VIEW v TO u AS SELECT k + 1 FROM t;
CREATE MATERIALIZED VIEW v TO u AS SELECT k AS m FROM t;
CREATE MATERIALIZED VIEW v TO u AS SELECT nothing AS k FROM t;
CREATE MATERIALIZED VIEW v TO u AS SELECT noSuchFunction(k) AS k FROM t;
CREATE MATERIALIZED VIEW v TO u POPULATE AS SELECT k FROM t;
CREATE MATERIALIZED VIEW v REFRESH EVERY 1 HOUR TO u AS SELECT k AS m FROM t;
CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY other AS SELECT k FROM t;
CREATE VIEW v (other UInt8) AS SELECT k FROM t;
DROP VIEW t;
SELECT count() FROM system.tables WHERE database = 'default';
-- expect:
-- error 397
-- error 397
-- error 397
-- error 397
-- error 397
-- error 397
-- error 60
-- error 60
-- error 8
-- error 8
-- error 47
-- error 46
-- error 62
-- error 8
-- error 47
-- error 8
-- error 80
-- 4

-- case view_cycles: a cycle is refused when it is created, or else when it is used
CREATE TABLE a (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE b AS a;
CREATE TABLE c AS a;
CREATE MATERIALIZED VIEW ab TO b AS SELECT k FROM a;
CREATE MATERIALIZED VIEW aa TO a AS SELECT k FROM a;
CREATE MATERIALIZED VIEW ba TO a AS SELECT k FROM b;
CREATE MATERIALIZED VIEW ca TO a AS SELECT k FROM c;
ALTER TABLE ca MODIFY QUERY SELECT k FROM b;
CREATE VIEW v AS SELECT k FROM a;
CREATE VIEW w AS SELECT k FROM v;
CREATE OR REPLACE VIEW v AS SELECT k FROM w;
DROP VIEW v;
RENAME TABLE w TO v;
SELECT * FROM v;
CREATE TABLE m1 AS a ENGINE = Merge(default, '^m');
CREATE TABLE m2 AS a ENGINE = Merge(default, '^m');
SELECT * FROM m1;
-- expect:
-- error 269
-- error 269
-- error 269
-- error 269
-- error 306
-- error 306

-- case view_modify_query: a view gets another query, and keeps the columns that it reads
CREATE TABLE t (k UInt8, s String, spare String) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k UInt8, spare String) ENGINE = MergeTree ORDER BY k;
CREATE MATERIALIZED VIEW v TO u AS SELECT k, s AS spare FROM t;
ALTER TABLE t DROP COLUMN s;
ALTER TABLE t RENAME COLUMN s TO z;
ALTER TABLE t DROP COLUMN spare;
ALTER TABLE v MODIFY QUERY SELECT k, 1 AS other FROM t;
INSERT INTO t VALUES (1, 'one');
ALTER TABLE v MODIFY QUERY SELECT k + 1 AS k FROM t;
ALTER TABLE t DROP COLUMN s;
INSERT INTO t VALUES (1);
SELECT * FROM u ORDER BY k;
ALTER TABLE v ADD COLUMN z UInt8;
OPTIMIZE TABLE v;
-- expect:
-- error 524
-- error 524
-- error 8
-- 1	one
-- 2	
-- error 48
-- error 80

-- case view_follows_deduplication: a view drops a repeated block exactly when its source does
CREATE TABLE t (p UInt8, k UInt8) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS non_replicated_deduplication_window = 2;
CREATE TABLE loose (p UInt8, k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE strict (n UInt64) ENGINE = MergeTree ORDER BY n SETTINGS non_replicated_deduplication_window = 100;
CREATE MATERIALIZED VIEW copy ENGINE = MergeTree PARTITION BY p ORDER BY k AS SELECT p, k FROM t;
CREATE MATERIALIZED VIEW held ENGINE = Memory AS SELECT p, k FROM t;
CREATE MATERIALIZED VIEW counted TO strict AS SELECT count() AS n FROM t;
CREATE MATERIALIZED VIEW counted_too TO strict AS SELECT count() AS n FROM loose;
CREATE VIEW counts AS SELECT (SELECT count() FROM t) AS a, (SELECT count() FROM copy) AS b, (SELECT count() FROM held) AS c, (SELECT sum(n) FROM strict) AS d;
INSERT INTO t VALUES (1, 1);
INSERT INTO t VALUES (1, 1);
SELECT * FROM counts;
INSERT INTO t VALUES (1, 2);
INSERT INTO t VALUES (1, 3);
INSERT INTO t VALUES (1, 1);
SELECT * FROM counts;
INSERT INTO loose VALUES (1, 1);
INSERT INTO loose VALUES (1, 1);
SELECT d FROM counts;
INSERT INTO t VALUES (7, 1), (8, 1);
ALTER TABLE t DROP PARTITION 8;
ALTER TABLE copy DROP PARTITION 8;
INSERT INTO t VALUES (7, 1), (8, 1);
SELECT a, b FROM counts;
-- expect:
-- 1	1	1	1
-- 4	4	4	4
-- 6
-- 6	6

-- case view_behind_null_deduplicates: equal results of different blocks are both kept
CREATE TABLE raw (k UInt8) ENGINE = Null;
CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY n SETTINGS non_replicated_deduplication_window = 100 AS SELECT count() AS n FROM raw;
INSERT INTO raw VALUES (1);
INSERT INTO raw VALUES (1);
INSERT INTO raw VALUES (2);
INSERT INTO raw SETTINGS insert_deduplication_token = 'x' VALUES (3);
INSERT INTO raw SETTINGS insert_deduplication_token = 'x' VALUES (4);
SELECT sum(n) FROM v;
-- expect:
-- 3

-- case view_of_many_blocks: only the new blocks of a longer insert reach the view
CREATE TABLE t (k UInt32) ENGINE = MergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 100;
CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY n AS SELECT count() AS n FROM t;
SET max_insert_block_size = 2, min_insert_block_size_rows = 2;
INSERT INTO t VALUES (1), (2), (3), (4);
INSERT INTO t VALUES (1), (2), (5), (6), (7);
SELECT (SELECT count() FROM t), sum(n) FROM v;
-- expect:
-- 7	7

-- case engine_memory: rows stay until the table is truncated or detached
CREATE TABLE m (k UInt8, tags Array(String) DEFAULT ['x'], n UInt64 ALIAS length(arrayMap(k -> k, tags)) + k) ENGINE = Memory;
INSERT INTO m (k) VALUES (1);
INSERT INTO m SELECT k + 1, [] FROM m;
SELECT *, n FROM m WHERE n > 0;
SELECT total_rows FROM system.tables WHERE name = 'm';
ALTER TABLE m ADD COLUMN z UInt8;
ALTER TABLE m DELETE WHERE 1;
DETACH TABLE m;
ATTACH TABLE m;
ALTER TABLE m ADD COLUMN z UInt8 DEFAULT 4;
INSERT INTO m (k) VALUES (5);
SELECT k, z FROM m;
TRUNCATE TABLE m;
SELECT count() FROM m;
CREATE TABLE bounded (k UInt8) ENGINE = Memory SETTINGS max_bytes_to_keep = 5;
CREATE TABLE keyed (k UInt8) ENGINE = Null ORDER BY k;
-- expect:
-- 1	['x']	2
-- 2	[]	2
-- 2
-- error 48
-- error 48
-- 5	4
-- 0
-- error 48
-- error 36

-- case engine_merge: matching tables are read under one definition
CREATE TABLE log_a (k UInt8, s String) ENGINE = ReplacingMergeTree ORDER BY k;
CREATE TABLE log_b (k UInt32) ENGINE = ReplacingMergeTree ORDER BY k;
CREATE TABLE log (k UInt32, s String) ENGINE = Merge(currentDatabase(), '^log');
CREATE TABLE inferred ENGINE = Merge(REGEXP('^def'), '^log_');
SYSTEM STOP MERGES;
INSERT INTO log_a VALUES (1, 'old');
INSERT INTO log_a VALUES (1, 'new');
INSERT INTO log_b VALUES (300);
SELECT _table, * FROM log FINAL ORDER BY k;
SELECT count() FROM log WHERE _table = 'log_b' SETTINGS max_rows_to_read = 1;
SELECT count() FROM log WHERE s = '';
SELECT count() FROM inferred;
INSERT INTO log VALUES (1, '');
SELECT engine_full FROM system.tables WHERE name = 'log';
-- expect:
-- log_a	1	new
-- log_b	300	
-- 1
-- 1
-- 3
-- error 48
-- Merge(\'default\', \'^log\')

-- case temporary_table: it hides a table of the database until it is dropped
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1), (2);
CREATE VIEW v AS SELECT sum(k) AS total FROM t;
CREATE TEMPORARY TABLE t AS SELECT k * 10 AS k FROM t;
INSERT INTO t VALUES (2);
SELECT sum(k), (SELECT total FROM v) FROM t;
SELECT k FROM default.t WHERE k IN t;
SHOW CREATE TABLE t;
SHOW TEMPORARY TABLES;
ALTER TABLE t DELETE WHERE 1;
CREATE TEMPORARY TABLE t (k UInt8);
CREATE TEMPORARY TABLE other (k UInt8) ENGINE = ReplacingMergeTree PARTITION BY k ORDER BY k;
TRUNCATE TABLE t;
SELECT count() FROM t;
DROP TABLE t;
EXISTS TEMPORARY TABLE t;
DROP TEMPORARY TABLE t;
SELECT sum(k) FROM t;
CREATE TEMPORARY TABLE left_over AS SELECT 1 AS k;
-- expect:
-- 32	3
-- 2
-- CREATE TEMPORARY TABLE t\n(\n    `k` UInt16\n)\nENGINE = Memory
-- t
-- error 48
-- error 57
-- error 48
-- 0
-- 0
-- error 60
-- 3

-- case attach_view: ATTACH VIEW undoes DETACH VIEW
CREATE VIEW v AS SELECT 7 AS n;
DETACH VIEW v;
SELECT n FROM v;
ATTACH VIEW v;
ATTACH VIEW IF NOT EXISTS v;
SELECT n FROM v;
-- expect:
-- error 60
-- 7

-- case merge_with_aliases: _table names the table of each row, also where 26.7 leaves it empty
CREATE TABLE t0 (k UInt32, a UInt64 ALIAS k + 1) ENGINE = Null;
CREATE TABLE t1 (k UInt32, a UInt64 ALIAS k + 1) ENGINE = MergeTree ORDER BY k;
CREATE TABLE every (k UInt64) ENGINE = Merge(currentDatabase(), '^t[0-9]$');
INSERT INTO t1 VALUES (6);
SELECT _table, k FROM every;
-- expect:
-- t1	6

-- case types_that_break_a_view: MODIFY COLUMN refuses a type with which every insert would fail
CREATE TABLE src (k UInt8, v UInt64) ENGINE = MergeTree ORDER BY k;
CREATE TABLE agg (k UInt8, n UInt64, s AggregateFunction(max, UInt64)) ENGINE = Memory;
CREATE MATERIALIZED VIEW feed TO agg AS SELECT k, sum(v) AS n, maxState(v) AS s FROM src GROUP BY k;
ALTER TABLE src MODIFY COLUMN v String;
ALTER TABLE src MODIFY COLUMN v UInt32;
CREATE TABLE raw (k UInt8) ENGINE = Null;
CREATE TABLE sink (k UInt8) ENGINE = Null;
CREATE MATERIALIZED VIEW pass TO sink AS SELECT k FROM raw;
ALTER TABLE sink MODIFY COLUMN k Array(UInt8);
ALTER TABLE sink MODIFY COLUMN k UInt16;
INSERT INTO raw VALUES (1);
ALTER TABLE feed MODIFY QUERY SELECT k, sum(v) AS n, maxState(toUInt64(v)) AS s FROM src GROUP BY k;
ALTER TABLE src MODIFY COLUMN v UInt32;
INSERT INTO src VALUES (1, 7);
SELECT sum(n), maxMerge(s) FROM agg;
-- expect:
-- error 524
-- error 524
-- error 524
-- 7	7
