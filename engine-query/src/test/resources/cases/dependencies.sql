-- case replace_from_itself: the query of CREATE OR REPLACE reads the old table
CREATE TABLE plants (id UInt32, name String) ENGINE = MergeTree ORDER BY id;
INSERT INTO plants VALUES (1, 'fern'), (2, 'ash'), (3, 'moss');
CREATE OR REPLACE TABLE plants ENGINE = MergeTree ORDER BY name AS SELECT * FROM plants WHERE id > 1;
SELECT name FROM plants ORDER BY name;
-- expect:
-- ash
-- moss

-- case replace_fails_halfway: a failed CREATE OR REPLACE keeps the old rows
CREATE TABLE prices (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO prices VALUES (1), (2), (3);
CREATE OR REPLACE TABLE prices ENGINE = MergeTree ORDER BY id AS SELECT toUInt32(number + throwIf(number = 5)) AS id FROM numbers(10);
SELECT count() FROM prices;
-- expect:
-- error 395
-- 3

-- case create_fails_halfway: a failed CREATE leaves no table
CREATE TABLE loaded ENGINE = MergeTree ORDER BY n AS SELECT number + throwIf(number = 2) AS n FROM numbers(4);
CREATE TABLE IF NOT EXISTS loaded ENGINE = MergeTree ORDER BY n AS SELECT number AS n FROM numbers(4);
SELECT count() FROM loaded;
-- expect:
-- error 395
-- 4

-- case replace_feeds_views: the rows that fill a new table feed no view
CREATE TABLE visits (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE visit_log (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW visit_feed TO visit_log AS SELECT id FROM visits;
INSERT INTO visits VALUES (0), (1);
CREATE OR REPLACE TABLE visits ENGINE = MergeTree ORDER BY id AS SELECT toUInt32(number) AS id FROM numbers(2);
INSERT INTO visits VALUES (7);
SELECT id FROM visit_log ORDER BY id;
-- expect:
-- 0
-- 1
-- 7

-- case async_column_renamed: a waiting insert is written before a column is renamed
CREATE TABLE notes (id UInt32, body String) ENGINE = MergeTree ORDER BY id;
SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 60000;
INSERT INTO notes VALUES (1, 'kept');
ALTER TABLE notes RENAME COLUMN body TO words;
SYSTEM FLUSH ASYNC INSERT QUEUE;
SELECT * FROM notes;
-- expect:
-- 1	kept

-- case async_table_detached: a waiting insert is written before its table is detached
CREATE TABLE pings (id UInt32) ENGINE = MergeTree ORDER BY id;
SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 60000;
INSERT INTO pings VALUES (4);
DETACH TABLE pings;
ATTACH TABLE pings;
SYSTEM FLUSH ASYNC INSERT QUEUE;
SELECT id FROM pings;
-- expect:
-- 4

-- case async_table_exchanged: a waiting insert reaches its views before its table is exchanged
CREATE TABLE live (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE spare (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE history (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW history_feed TO history AS SELECT id FROM live;
SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 60000;
INSERT INTO live VALUES (8);
EXCHANGE TABLES live AND spare;
SYSTEM FLUSH ASYNC INSERT QUEUE;
SELECT id FROM history;
-- expect:
-- 8

-- case source_renamed: a materialized view follows its source
CREATE TABLE clicks (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE click_log (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW click_feed TO click_log AS SELECT id FROM clicks;
RENAME TABLE clicks TO taps;
INSERT INTO clicks VALUES (5);
INSERT INTO taps VALUES (5);
SELECT id FROM click_log;
-- expect:
-- error 60
-- 5

-- case source_made_again: the blocks of a new source are not those of the dropped one
CREATE TABLE intake (id UInt32) ENGINE = MergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 10;
CREATE TABLE stock (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW stock_feed TO stock AS SELECT id FROM intake;
INSERT INTO intake VALUES (1), (2);
DROP TABLE intake SYNC;
ALTER TABLE stock DELETE WHERE 1 SETTINGS mutations_sync = 1;
CREATE TABLE intake (id UInt32) ENGINE = MergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 10;
INSERT INTO intake VALUES (1), (2);
SELECT (SELECT count() FROM intake), (SELECT count() FROM stock);
-- expect:
-- 2	2

-- case cascade_reads_source: a later view of a cascade sees the rows in the first table
CREATE TABLE payments (account UInt32, amount UInt32) ENGINE = MergeTree ORDER BY account;
CREATE TABLE touched (account UInt32) ENGINE = Null;
CREATE TABLE balances (account UInt32, total UInt64) ENGINE = MergeTree ORDER BY account;
CREATE MATERIALIZED VIEW touch TO touched AS SELECT DISTINCT account FROM payments;
CREATE MATERIALIZED VIEW recount TO balances AS SELECT account, sum(amount) AS total FROM touched JOIN payments USING account GROUP BY account;
INSERT INTO payments VALUES (1, 10), (1, 5);
INSERT INTO payments VALUES (1, 100);
SELECT total FROM balances ORDER BY total;
-- expect:
-- 15
-- 115

-- case target_column_renamed: a materialized view follows a column of its target
CREATE TABLE meters (id UInt32, kwh UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE meter_log (id UInt32, kwh UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW meter_feed TO meter_log AS SELECT id, kwh FROM meters;
ALTER TABLE meter_log RENAME COLUMN kwh TO energy;
INSERT INTO meters VALUES (1, 77);
SELECT * FROM meter_log;
-- expect:
-- 1	77

-- case database_set_aside: the views of a renamed database stay with their tables
CREATE DATABASE orchard;
CREATE TABLE orchard.picks (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE orchard.pick_log (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW orchard.pick_feed TO orchard.pick_log AS SELECT id FROM orchard.picks;
RENAME DATABASE orchard TO orchard_old;
CREATE DATABASE orchard;
CREATE TABLE orchard.picks (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE orchard.pick_log (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW orchard.pick_feed TO orchard.pick_log AS SELECT id FROM orchard.picks;
INSERT INTO orchard.picks VALUES (1);
SELECT count() FROM orchard.pick_log;
-- expect:
-- 1

-- case replace_every_kind: Memory tables, temporary tables, clones and populated views are replaced at the end
CREATE TABLE m ENGINE = Memory AS SELECT 1 AS k;
REPLACE TABLE m ENGINE = Memory AS SELECT k + 1 AS k FROM m;
REPLACE TABLE m ENGINE = Memory AS SELECT throwIf(k = 2) AS k FROM m;
CREATE TEMPORARY TABLE own AS SELECT 1 AS k;
CREATE OR REPLACE TEMPORARY TABLE own AS SELECT k + 2 AS k FROM own;
CREATE OR REPLACE TEMPORARY TABLE own AS SELECT throwIf(k = 3) AS k FROM own;
CREATE TABLE t ENGINE = MergeTree ORDER BY tuple() AS SELECT 4 AS k;
CREATE VIEW through AS SELECT k FROM t;
CREATE OR REPLACE TABLE t ENGINE = MergeTree ORDER BY tuple() AS SELECT toUInt8(k + 1) AS k FROM through;
CREATE OR REPLACE TABLE t CLONE AS t;
CREATE OR REPLACE TABLE t CLONE AS t ENGINE = MergeTree ORDER BY k;
CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY tuple() POPULATE AS SELECT k FROM t;
CREATE MATERIALIZED VIEW behind ENGINE = Memory AS SELECT k FROM v;
CREATE OR REPLACE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY tuple() POPULATE AS SELECT k + 1 AS k FROM t;
CREATE OR REPLACE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY tuple() POPULATE AS SELECT throwIf(k = 5) AS k FROM t;
INSERT INTO t VALUES (9);
SELECT (SELECT k FROM m), (SELECT k FROM own), (SELECT sum(k) FROM t), (SELECT sum(k) FROM v), (SELECT sum(k) FROM behind);
SELECT count() FROM system.tables WHERE database = 'default';
-- expect:
-- error 395
-- error 395
-- error 36
-- error 395
-- 2	3	14	16	10
-- 7

-- case async_before_every_statement: a statement sees the waiting inserts that were acknowledged before it
CREATE TABLE t (k UInt8, s String) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE known ENGINE = MergeTree ORDER BY tuple() AS SELECT number AS k FROM numbers(100);
CREATE TABLE log (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW feed TO log AS SELECT k FROM t WHERE k IN known;
SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 60000;
INSERT INTO t VALUES (1, 'a');
TRUNCATE TABLE t;
INSERT INTO t VALUES (2, 'b');
DELETE FROM t WHERE k = 2;
INSERT INTO t VALUES (3, 'no number');
ALTER TABLE t MODIFY COLUMN s UInt8;
INSERT INTO t VALUES (4, 'd');
ALTER TABLE t DROP COLUMN s;
INSERT INTO t VALUES (5);
CREATE OR REPLACE TABLE t ENGINE = MergeTree ORDER BY tuple() AS SELECT * FROM t;
INSERT INTO t VALUES (6);
CREATE TABLE c CLONE AS t;
INSERT INTO t VALUES (7);
DETACH TABLE known;
ATTACH TABLE known;
INSERT INTO t VALUES (8);
DETACH TABLE log;
ATTACH TABLE log;
INSERT INTO t VALUES (9);
DROP VIEW feed;
INSERT INTO t VALUES (10);
ALTER TABLE t ADD CONSTRAINT small CHECK k < 10;
SELECT (SELECT sum(k) FROM t), (SELECT sum(k) FROM c), (SELECT sum(k) FROM log);
-- expect:
-- error 6
-- 52	18	45

-- case tables_swapped_under_a_view: the view stays with the name, in one statement or in several
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE u AS t;
CREATE TABLE log AS t;
CREATE MATERIALIZED VIEW feed TO log AS SELECT t.k FROM t WHERE default.t.k > 0;
RENAME TABLE t TO x, u TO t, x TO u;
INSERT INTO t VALUES (1);
INSERT INTO u VALUES (100);
RENAME TABLE t TO old;
INSERT INTO old VALUES (2);
SELECT dependencies_table FROM system.tables WHERE name = 'old';
RENAME TABLE u TO t;
INSERT INTO old VALUES (100);
INSERT INTO t VALUES (4);
RENAME TABLE t TO older;
DROP TABLE older;
CREATE TABLE t AS old;
INSERT INTO t VALUES (8);
SELECT sum(k) FROM log;
SELECT as_select FROM system.tables WHERE name = 'feed';
RENAME TABLE t TO kept;
ALTER TABLE feed MODIFY QUERY SELECT k FROM kept;
CREATE TABLE t AS old;
INSERT INTO t VALUES (100);
INSERT INTO kept VALUES (16);
SELECT sum(k) FROM log;
-- expect:
-- ['feed']
-- 15
-- SELECT t.k FROM default.t WHERE t.k > 0
-- 31

-- case rename_is_atomic: a RENAME of several tables that fails renames none
CREATE TABLE a (k UInt8) ENGINE = Null;
CREATE TABLE b AS a;
RENAME TABLE a TO c, b TO c;
RENAME TABLE a TO c, a TO d;
RENAME TABLE IF EXISTS absent TO x, b TO e;
SHOW TABLES;
-- expect:
-- error 57
-- error 60
-- a
-- e

-- case view_follows_all_its_tables: also its target and what it joins, also while it is detached
CREATE DATABASE d;
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE names ENGINE = MergeTree ORDER BY tuple() AS SELECT 1 AS k, 'one' AS name;
CREATE TABLE log (name String) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW feed TO log AS SELECT names.name AS name FROM t AS s JOIN names ON s.k = names.k WHERE s.k IN (SELECT k FROM names);
DETACH VIEW feed;
RENAME TABLE t TO d.source, names TO d.words, log TO d.target;
ATTACH VIEW feed;
RENAME DATABASE d TO e;
INSERT INTO e.source VALUES (1);
SELECT name FROM e.target;
-- expect:
-- one

-- case database_swapped: views and Merge tables stay in their database, and views outside it with the name
CREATE DATABASE live;
CREATE DATABASE next;
CREATE TABLE live.t (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE next.t AS live.t;
CREATE MATERIALIZED VIEW next.own ENGINE = MergeTree ORDER BY tuple() AS SELECT next.t.k AS k FROM next.t;
CREATE VIEW next.plain AS SELECT k FROM next.t;
CREATE TABLE next.every AS live.t ENGINE = Merge(next, '^t$');
CREATE MATERIALIZED VIEW outside ENGINE = MergeTree ORDER BY tuple() AS SELECT k FROM live.t;
RENAME DATABASE live TO old;
RENAME DATABASE next TO live;
INSERT INTO live.t VALUES (1);
INSERT INTO old.t VALUES (2);
SELECT (SELECT sum(k) FROM live.own), (SELECT sum(k) FROM live.plain), (SELECT sum(k) FROM live.every), (SELECT sum(k) FROM outside);
-- expect:
-- 1	1	1	1

-- case target_columns_of_any_query: the rename reaches stars, aliases that are used again, and views that insert into views
CREATE TABLE t (a UInt8, b UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE log (a UInt8, b UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW star TO log AS SELECT * FROM t;
CREATE MATERIALIZED VIEW summed TO log AS SELECT t.a + 10 AS a, sum(b) AS b FROM t GROUP BY a;
CREATE MATERIALIZED VIEW indirect TO star AS SELECT b + 20 AS a FROM t;
ALTER TABLE log RENAME COLUMN a TO x;
ALTER TABLE log RENAME COLUMN b TO a;
ALTER TABLE log RENAME COLUMN x TO b;
ALTER TABLE log RENAME COLUMN IF EXISTS absent TO y;
INSERT INTO t VALUES (1, 2);
SELECT b, a FROM log ORDER BY b;
SELECT sum(b) FROM star;
CREATE MATERIALIZED VIEW behind ENGINE = Memory AS SELECT a FROM star;
ALTER TABLE log RENAME COLUMN a TO z;
-- expect:
-- 1	2
-- 11	2
-- 22	0
-- 34
-- error 524

-- case block_numbers_begin_again: a source that was emptied and opened again feeds its view
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY tuple() SETTINGS non_replicated_deduplication_window = 10;
CREATE MATERIALIZED VIEW v ENGINE = MergeTree ORDER BY tuple() AS SELECT k FROM t;
INSERT INTO t VALUES (1);
DETACH TABLE t;
ATTACH TABLE t;
INSERT INTO t VALUES (1);
SELECT count() FROM v;
TRUNCATE TABLE t;
DETACH TABLE t;
ATTACH TABLE t;
INSERT INTO t VALUES (1);
INSERT INTO t VALUES (1);
SELECT count() FROM v;
-- expect:
-- 1
-- 2

-- case retry_after_view_renamed: the target knows the block again, and a new view of the old name is another
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY tuple() SETTINGS non_replicated_deduplication_window = 10;
CREATE TABLE log (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW v TO log AS SELECT k FROM t;
INSERT INTO t VALUES (1);
RENAME TABLE v TO w;
INSERT INTO t VALUES (1);
SELECT sum(k) FROM log;
CREATE MATERIALIZED VIEW v TO log AS SELECT k * 10 AS k FROM t;
INSERT INTO t VALUES (2);
SELECT sum(k) FROM log;
-- expect:
-- 1
-- 23

-- case cascade_reads_final: a view sees the new rows through FINAL and plain views, and a retry adds nothing
CREATE TABLE t (k UInt8, v UInt8) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 10;
CREATE VIEW latest AS SELECT k, v FROM t FINAL;
CREATE TABLE changed (k UInt8) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE totals (total UInt64) ENGINE = MergeTree ORDER BY tuple();
CREATE MATERIALIZED VIEW first TO changed AS SELECT k FROM t;
CREATE MATERIALIZED VIEW second TO totals AS SELECT sum(v) AS total FROM changed JOIN latest USING k;
CREATE MATERIALIZED VIEW third ENGINE = Memory AS SELECT total + (SELECT count() FROM changed) AS total FROM totals;
INSERT INTO t VALUES (1, 10);
INSERT INTO t VALUES (1, 20);
INSERT INTO t VALUES (1, 20);
SELECT total FROM totals ORDER BY total;
SELECT total FROM third ORDER BY total;
-- expect:
-- 10
-- 20
-- 11
-- 22
