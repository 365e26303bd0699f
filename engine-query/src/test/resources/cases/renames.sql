-- case rename_beside_patch: a column of a Wide part is renamed while a patch of another waits
CREATE TABLE devices (id UInt32, level UInt32, note String) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, min_bytes_for_wide_part = 0;
INSERT INTO devices VALUES (1, 1, 'hall'), (2, 1, 'shed');
UPDATE devices SET level = 5 WHERE id = 2;
ALTER TABLE devices RENAME COLUMN note TO place;
DELETE FROM devices WHERE id = 1;
SELECT * FROM devices;
-- expect:
-- 2	5	shed

-- case refresh_replaces_renamed_target: a target that is renamed keeps its rows
CREATE TABLE stock (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE closing (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO stock VALUES (1), (2);
CREATE MATERIALIZED VIEW nightly REFRESH EVERY 1 YEAR TO closing AS SELECT id FROM stock;
SYSTEM WAIT VIEW nightly;
RENAME TABLE closing TO closing_2025;
TRUNCATE TABLE stock;
SYSTEM REFRESH VIEW nightly;
SYSTEM WAIT VIEW nightly;
SELECT count() FROM closing_2025;
-- expect:
-- error 730
-- 2

-- case rename_leaves_path_index: an index on a path follows its column
CREATE TABLE events (id UInt32, doc JSON(code UInt8), fixed JSON(code UInt8), INDEX codes doc.code TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY id;
INSERT INTO events VALUES (1, '{"code": 1}', '{"code": 2}');
ALTER TABLE events RENAME COLUMN doc TO doc_old, RENAME COLUMN fixed TO doc;
SELECT doc.code FROM events;
SELECT count() FROM events WHERE doc.code = 2;
-- expect:
-- 2
-- 1

-- case renamed_database_loses_dictionary: a default follows its dictionary into the renamed database
CREATE DATABASE harbour;
CREATE TABLE harbour.ports (id UInt64, town String) ENGINE = MergeTree ORDER BY id;
INSERT INTO harbour.ports VALUES (1, 'Brest');
CREATE DICTIONARY harbour.towns (id UInt64, town String) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'ports')) LAYOUT(HASHED()) LIFETIME(0);
CREATE TABLE harbour.calls (port UInt64, town String DEFAULT dictGet('harbour.towns', 'town', port)) ENGINE = MergeTree ORDER BY port;
RENAME DATABASE harbour TO harbour_old;
INSERT INTO harbour.calls (port) VALUES (1);
INSERT INTO harbour_old.calls (port) VALUES (1);
SELECT town FROM merge(REGEXP('^harbour'), '^calls$');
-- expect:
-- error 81
-- Brest

-- case refresh_ignores_depends_on: the first refresh waits for the view that it DEPENDS ON
CREATE TABLE sales (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO sales VALUES (1), (2);
CREATE MATERIALIZED VIEW cleaned REFRESH EVERY 1 YEAR ENGINE = MergeTree ORDER BY id AS SELECT id + sleepEachRow(0.1) AS id FROM sales;
CREATE MATERIALIZED VIEW total REFRESH EVERY 1 YEAR DEPENDS ON cleaned ENGINE = MergeTree ORDER BY n AS SELECT count() AS n FROM cleaned;
SYSTEM WAIT VIEW total;
SELECT n FROM total;
-- expect:
-- 2

-- case join_table_keeps_losers: a DELETE brings no ignored row back
CREATE TABLE labels (id UInt32, name String) ENGINE = Join(ANY, LEFT, id);
INSERT INTO labels VALUES (1, 'first');
INSERT INTO labels VALUES (1, 'ignored');
ALTER TABLE labels DELETE WHERE name = 'first' SETTINGS mutations_sync = 1;
SELECT count() FROM labels;
INSERT INTO labels VALUES (1, 'new');
SELECT joinGet('labels', 'name', toUInt32(1));
-- expect:
-- 0
-- new

-- case buffer_ignores_own_default: a Buffer table computes its own defaults
CREATE TABLE readings (id UInt32, scaled UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE readings_in (id UInt32, scaled UInt32 DEFAULT id * 2) ENGINE = Buffer(currentDatabase(), readings, 1, 0, 0, 0, 0, 0, 0);
INSERT INTO readings_in (id) VALUES (21);
OPTIMIZE TABLE readings_in;
SELECT * FROM readings;
-- expect:
-- 21	42

-- case subcolumns_follow: tuple elements, typed paths, null maps and sizes in indexes, defaults, constraints and TTLs
CREATE TABLE t (id UInt8, a Tuple(n UInt8, at Date), b Tuple(n UInt8, at Date), j JSON, k JSON, n UInt8 ALIAS a.n, x Dynamic ALIAS j.x, INDEX i a.n TYPE minmax, INDEX p j.x.:Int64 TYPE minmax, CONSTRAINT c CHECK a.n < 2) ENGINE = MergeTree ORDER BY id TTL a.at;
INSERT INTO t VALUES (1, (1, '2140-01-01'), (2, '2000-01-01'), '{"x": 1}', '{"x": 2}');
ALTER TABLE t RENAME COLUMN a TO a0, RENAME COLUMN b TO a, RENAME COLUMN j TO j0, RENAME COLUMN k TO j;
INSERT INTO t VALUES (2, (0, '2140-01-01'), (3, '2000-01-01'), '{"x": 0}', '{"x": 3}');
SELECT n, x FROM t WHERE a.n = 2 AND j.x.:Int64 = 2;
SELECT name, expr FROM system.data_skipping_indices WHERE table = 't' ORDER BY name;
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1	1
-- i	a0.n
-- p	j0.x.:Int64
-- 2

-- case projection_on_element_after_swap: a projection over an element is built again for the column that takes the name
CREATE TABLE t (id UInt8, a Tuple(n UInt8), b Tuple(n UInt8), PROJECTION p (SELECT sum(a.n) GROUP BY id)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, tuple(1), tuple(2));
ALTER TABLE t RENAME COLUMN a TO a0, RENAME COLUMN b TO a;
SELECT sum(a.n) FROM t GROUP BY id;
-- expect:
-- 2

-- case implicit_index_after_swap: the minmax index that a setting gives a column does not serve the next one of its name
CREATE TABLE t (id UInt8, a UInt8, b UInt8) ENGINE = MergeTree ORDER BY id SETTINGS add_minmax_index_for_numeric_columns = 1;
INSERT INTO t VALUES (1, 1, 2);
ALTER TABLE t RENAME COLUMN a TO a0, RENAME COLUMN b TO a;
SELECT count() FROM t WHERE a = 2;
ALTER TABLE t ADD COLUMN b UInt8 DEFAULT 7;
SELECT count() FROM t WHERE b = 7;
-- expect:
-- 1
-- 1

-- case refresh_returns_to_its_target: a new table under the former name is the target again
CREATE TABLE closing (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE MATERIALIZED VIEW nightly REFRESH EVERY 1 YEAR TO closing EMPTY AS SELECT toUInt32(7) AS id;
INSERT INTO closing VALUES (1);
RENAME TABLE closing TO kept;
CREATE TABLE closing AS kept;
SYSTEM REFRESH VIEW nightly;
SYSTEM WAIT VIEW nightly;
SELECT (SELECT id FROM closing), (SELECT id FROM kept);
-- expect:
-- 7	1

-- case depends_on_follows_and_chains: a renamed dependency is still waited for, also through another view and before it exists
CREATE TABLE first_rows (n UInt64) ENGINE = MergeTree ORDER BY n;
CREATE MATERIALIZED VIEW second REFRESH EVERY 1 YEAR DEPENDS ON first ENGINE = Memory AS SELECT n + 1 AS n FROM first_rows;
CREATE MATERIALIZED VIEW third REFRESH EVERY 1 YEAR DEPENDS ON second ENGINE = Memory AS SELECT n + 1 AS n FROM second;
RENAME TABLE second TO middle;
SELECT view, status FROM system.view_refreshes ORDER BY view;
CREATE MATERIALIZED VIEW first REFRESH EVERY 1 YEAR TO first_rows AS SELECT 1 + sleep(0.1) AS n;
SYSTEM WAIT VIEW third;
SELECT n FROM third;
-- expect:
-- middle	WaitingForDependencies
-- third	WaitingForDependencies
-- 3

-- case moved_definitions_keep_their_tables: names without a database do not come to mean those of the new one
CREATE DATABASE other;
CREATE TABLE t (id UInt64, s String) ENGINE = Memory;
CREATE TABLE other.t AS t;
INSERT INTO t VALUES (1, 'own');
INSERT INTO other.t VALUES (1, 'foreign');
CREATE DICTIONARY d (id UInt64, s String) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 't')) LAYOUT(DIRECT());
CREATE VIEW v AS SELECT s FROM merge('^t$');
CREATE VIEW w AS SELECT dictGet('d', 's', 1) AS s;
CREATE TABLE b AS t ENGINE = Buffer('', t, 1, 1, 1, 1, 1, 1, 1);
RENAME TABLE d TO other.d, v TO other.v, b TO other.b;
SELECT (SELECT s FROM other.d), (SELECT s FROM other.v), (SELECT s FROM other.b), (SELECT s FROM w);
-- expect:
-- own	own	own	own

-- case view_takes_the_name_of_its_table: it goes on reading the table, and not itself
CREATE TABLE t (id UInt8) ENGINE = Memory;
INSERT INTO t VALUES (1), (2);
CREATE VIEW v AS SELECT id FROM t WHERE id = 2;
RENAME TABLE t TO raw, v TO t;
SELECT id FROM t;
-- expect:
-- 2

-- case undrop_takes_the_name_back: a view returns to the name that UNDROP fills
CREATE TABLE t (id UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1);
CREATE VIEW v AS SELECT id FROM t;
DROP TABLE t SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0;
CREATE TABLE t (id UInt8) ENGINE = MergeTree ORDER BY id;
RENAME TABLE t TO aside;
UNDROP TABLE t;
SELECT id FROM v;
-- expect:
-- 1

-- case widened_target: inserts into a view or a Buffer, reads of them, and further views have the target's new type
CREATE TABLE source (id UInt8, n UInt8) ENGINE = Null;
CREATE TABLE target (id UInt8, n UInt8, more UInt8 DEFAULT 9) ENGINE = MergeTree ORDER BY id;
CREATE TABLE onward (n UInt64) ENGINE = MergeTree ORDER BY n;
CREATE MATERIALIZED VIEW v TO target AS SELECT id, n FROM source;
CREATE MATERIALIZED VIEW w TO onward AS SELECT n FROM v;
CREATE TABLE b (id UInt8, n UInt8) ENGINE = Buffer(currentDatabase(), v, 1, 1, 1, 1, 1, 1, 1);
ALTER TABLE target MODIFY COLUMN n UInt32;
INSERT INTO v SELECT 1, 300;
INSERT INTO v VALUES (2, 70000);
INSERT INTO b SELECT 3, 400;
SELECT (SELECT sum(n) FROM target), (SELECT sum(n) FROM v), (SELECT sum(n) FROM b), (SELECT sum(n) FROM onward);
-- expect:
-- 70700	70700	70700	70700

-- case buffer_defaults_on_every_way: from a view and through another Buffer, with MATERIALIZED and EPHEMERAL columns and a constraint
CREATE TABLE t (id UInt8, a UInt8, m UInt8, own UInt8 DEFAULT id + 4) ENGINE = MergeTree ORDER BY id;
CREATE TABLE b (id UInt8, e UInt8 EPHEMERAL 1, a UInt8 DEFAULT id + e, m UInt8 MATERIALIZED a * 2, own UInt8, CONSTRAINT small CHECK id < 9) ENGINE = Buffer(currentDatabase(), t, 1, 1, 1, 1, 1, 1, 1);
CREATE TABLE front (id UInt8 DEFAULT 4, a UInt8) ENGINE = Buffer(currentDatabase(), b, 1, 1, 1, 1, 1, 1, 1);
CREATE TABLE source (id UInt8) ENGINE = Null;
CREATE MATERIALIZED VIEW v TO b AS SELECT id FROM source;
INSERT INTO b (id, e) VALUES (1, 10);
INSERT INTO source VALUES (2);
INSERT INTO b (id, own) SELECT 3, 7;
INSERT INTO front (a) VALUES (7);
INSERT INTO b (id) VALUES (9);
SELECT * FROM t ORDER BY id;
-- expect:
-- error 469
-- 1	11	22	5
-- 2	3	6	6
-- 3	4	8	7
-- 4	7	14	8

-- case buffer_knows_the_user: its own default may use currentUser()
CREATE TABLE t (id UInt8, owner String) ENGINE = MergeTree ORDER BY id;
CREATE TABLE b (id UInt8, owner String DEFAULT currentUser()) ENGINE = Buffer(currentDatabase(), t, 1, 1, 1, 1, 1, 1, 1);
INSERT INTO b (id) VALUES (1);
SELECT owner FROM t;
-- expect:
-- default

-- case buffer_follows_columns: with its defaults and the view that fills it
CREATE TABLE t (id UInt8, n UInt8, m UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE b (id UInt8, n UInt8, m UInt8 DEFAULT n + 1) ENGINE = Buffer(currentDatabase(), t, 1, 1, 1, 1, 1, 1, 1);
CREATE TABLE source (id UInt8, n UInt8) ENGINE = Null;
CREATE MATERIALIZED VIEW v TO b AS SELECT id, n FROM source;
INSERT INTO source VALUES (1, 7);
ALTER TABLE t RENAME COLUMN n TO amount;
INSERT INTO source VALUES (2, 8);
SELECT id, amount, m FROM b ORDER BY id;
-- expect:
-- 1	7	8
-- 2	8	9

-- case columns_that_others_read: joinGet and a plain view refuse; a star does not take a later column
CREATE TABLE j (id UInt8, n UInt8, other UInt8) ENGINE = Join(ANY, LEFT, id);
CREATE TABLE t (id UInt8, n UInt8 DEFAULT joinGet('j', 'n', id)) ENGINE = MergeTree ORDER BY id;
CREATE VIEW v AS SELECT * FROM t;
ALTER TABLE j RENAME COLUMN n TO m;
ALTER TABLE j RENAME COLUMN other TO m;
ALTER TABLE t RENAME COLUMN n TO m;
ALTER TABLE t ADD COLUMN later UInt8;
ALTER TABLE t RENAME COLUMN later TO m;
SELECT table FROM system.columns WHERE name = 'm' AND database = 'default' ORDER BY table;
-- expect:
-- error 524
-- error 524
-- j
-- t

-- case join_table_deletes: DELETE FROM, ignored rows of one insert, a row that follows a waiting DELETE, and a NULL key
CREATE TABLE j (id Nullable(UInt32), name String) ENGINE = Join(ANY, LEFT, id);
INSERT INTO j VALUES (1, 'a'), (1, 'b'), (2, 'c'), (3, 'x'), (NULL, 'n');
INSERT INTO j VALUES (2, 'd'), (3, 'y');
DELETE FROM j WHERE name IN ('a', 'd');
SELECT * FROM j ORDER BY id;
ALTER TABLE j DELETE WHERE name = 'c';
INSERT INTO j VALUES (2, 'e'), (2, 'f');
ALTER TABLE j DELETE WHERE name = 'x' SETTINGS mutations_sync = 1;
SELECT * FROM j ORDER BY id;
-- expect:
-- 2	c
-- 3	x
-- 2	e

-- case patch_after_waiting_mutation: a patch finds its rows in a part that an earlier mutation has left as it was
CREATE TABLE t (id UInt8, a UInt8, b UInt8) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, 1, 1), (2, 2, 2);
SYSTEM STOP MERGES t;
ALTER TABLE t RENAME COLUMN b TO c SETTINGS alter_sync = 0;
UPDATE t SET a = 9 WHERE id = 2;
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT * FROM t ORDER BY id;
-- expect:
-- 1	1	1
-- 2	9	2
