-- A statement means the same wherever it runs: in mutations, views, SQL functions and subqueries.

-- case delete_ignores_settings: a DELETE converts with the statement's settings
CREATE TABLE stock (id UInt32, doc JSON) ENGINE = MergeTree ORDER BY id;
INSERT INTO stock VALUES (1, '{"left": 4}'), (2, '{"note": "not counted yet"}');
SELECT count() FROM stock WHERE doc.left::Int64 = 0 SETTINGS cast_keep_nullable = 1;
DELETE FROM stock WHERE doc.left::Int64 = 0 SETTINGS cast_keep_nullable = 1;
SELECT count() FROM stock;
-- expect:
-- 0
-- 2

-- case json_from_subquery_read_again: a document from a subquery keeps the types of its paths in a mutation
CREATE TABLE drafts (doc JSON) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE pages (id UInt8, doc JSON) ENGINE = MergeTree ORDER BY id;
INSERT INTO drafts SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0 VALUES ('{"sent": "2024-01-01T10:00:00+02:00", "weight": 2.0}');
INSERT INTO pages VALUES (1, '{}');
ALTER TABLE pages UPDATE doc = (SELECT doc FROM drafts) WHERE id = 1 SETTINGS mutations_sync = 1;
SELECT doc.sent, doc.weight.:Float64 FROM pages;
-- expect:
-- 2024-01-01T10:00:00+02:00	2

-- case correlated_lambda_captures_outer: a lambda's parameter does not hide the qualified outer column of its name
CREATE TABLE users (id UInt32, tag String) ENGINE = MergeTree ORDER BY id;
CREATE TABLE posts (author UInt32, tags Array(String)) ENGINE = MergeTree ORDER BY author;
INSERT INTO users VALUES (1, 'tea'), (2, 'jazz');
INSERT INTO posts VALUES (1, ['tea']), (2, ['chess']);
SELECT id FROM users AS u WHERE EXISTS (SELECT 1 FROM posts AS p WHERE p.author = u.id AND arrayExists(tag -> tag = u.tag, p.tags)) ORDER BY id;
-- expect:
-- 1

-- case function_subquery_captures: in an SQL function a subquery's column hides a parameter, and takes no argument's place
CREATE DATABASE sentry;
CREATE TABLE sentry.banned (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO sentry.banned VALUES (44), (300);
CREATE FUNCTION is_banned AS (id) -> id IN (SELECT id FROM sentry.banned);
CREATE FUNCTION banned_above AS (n) -> (SELECT count() FROM sentry.banned WHERE id > n);
SELECT is_banned(3), is_banned(44);
SELECT banned_above(id) FROM (SELECT toUInt32(3) AS id);
DROP FUNCTION is_banned;
DROP FUNCTION banned_above;
-- expect:
-- 0	1
-- 2

-- case view_takes_readers_set_mode: a view stores the modes of its set operators
CREATE TABLE visits (page UInt8) ENGINE = MergeTree ORDER BY page;
INSERT INTO visits VALUES (1), (1), (2);
SET except_default_mode = 'DISTINCT', union_default_mode = 'DISTINCT';
CREATE VIEW others AS SELECT page FROM visits EXCEPT SELECT 1;
CREATE VIEW pages AS SELECT page FROM visits UNION SELECT 3;
SET except_default_mode = 'ALL', union_default_mode = '';
SELECT count() FROM others;
SELECT count() FROM pages;
-- expect:
-- 1
-- 3

-- case alias_loses_to_subcolumn: a path behind an alias is read from the alias
CREATE TABLE events (doc JSON(n UInt8), fixed String) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO events VALUES ('{"n": 1}', '{"n": 9}');
SELECT CAST(fixed, 'JSON(n UInt8)') AS doc, doc.n FROM events;
-- expect:
-- {"n":9}	9

-- case recursive_name_hides_table: in the first operand of a recursive query its name means the table
CREATE TABLE steps (n UInt32) ENGINE = MergeTree ORDER BY n;
INSERT INTO steps VALUES (1);
WITH RECURSIVE steps AS (SELECT n FROM steps UNION ALL SELECT n + 1 FROM steps WHERE n < 4) SELECT count() FROM steps;
-- expect:
-- 4

-- case correlated_floats_by_bits: NaN equals nothing in a correlated subquery
CREATE TABLE a (id UInt8, x Float64) ENGINE = MergeTree ORDER BY id;
CREATE TABLE b (x Float64) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO a VALUES (1, nan), (2, 1.5);
INSERT INTO b VALUES (nan), (1.5);
SELECT id FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.x = a.x) ORDER BY id;
-- expect:
-- 2

-- case correlated_item_on_missing_row: the item of a correlated subquery is not computed where an outer row has no partner
CREATE TABLE shops (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE sales (shop UInt32, amount UInt32, code String) ENGINE = MergeTree ORDER BY shop;
INSERT INTO shops VALUES (1), (2);
INSERT INTO sales VALUES (1, 10, '5'), (1, 30, '6');
SELECT id, (SELECT intDiv(sum(amount), count()) FROM sales WHERE shop = shops.id) FROM shops ORDER BY id;
SELECT id, (SELECT sum(toUInt32(code)) FROM sales WHERE shop >= shops.id) FROM shops ORDER BY id;
-- expect:
-- 1	20
-- 2	\N
-- 1	11
-- 2	\N

-- case replace_unseen_by_where: WHERE sees the column that `* REPLACE` has replaced
CREATE TABLE goods (id UInt32, net UInt32, price UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO goods VALUES (1, 10, 90), (2, 80, 20);
SELECT * REPLACE (net * 2 AS price) FROM goods WHERE price > 50;
-- expect:
-- 2	80	160

-- case mutation_resolves_as_select: aliases, qualifiers and the functions of the session mean in a mutation what they mean in a SELECT
CREATE TABLE t (k UInt32, x UInt32, arr Array(UInt32), next UInt32 ALIAS x + 1) ENGINE = MergeTree ORDER BY k;
CREATE TABLE arr (k UInt32) ENGINE = Memory;
INSERT INTO arr VALUES (6);
INSERT INTO t VALUES (1, 2, []), (2, 1, []), (3, 0, []), (4, 6, [7]), (5, 0, [5]), (6, 0, []);
DELETE FROM t WHERE (k AS x) > 0 AND x = 2;
DELETE FROM t WHERE t.k = 3 AND currentDatabase() = 'default';
DELETE FROM t WHERE arrayExists(x -> x = next, arr);
SELECT groupArray(k) FROM (SELECT k FROM t ORDER BY k);
-- expect:
-- [1,5,6]

-- case mutation_obeys_table_filters: a mutation changes only the rows that additional_table_filters leaves
CREATE TABLE t (k UInt32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1), (2), (3);
DELETE FROM t WHERE k > 0 SETTINGS additional_table_filters = {'t': 'k != 2'};
SELECT k FROM t;
-- expect:
-- 2

-- case mutation_stores_its_moment: now() is the time of the statement, not that at which a part is rewritten
CREATE TABLE t (at DateTime) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ('2001-01-01 00:00:00'), ('2100-01-01 00:00:00');
ALTER TABLE t DELETE WHERE at < now();
SELECT command LIKE '%now(%' FROM system.mutations;
SELECT at FROM t;
-- expect:
-- 0
-- 2100-01-01 00:00:00

-- case partition_is_that_of_the_session: an expression names the partition that a SELECT of the session computes, and a value that the key cannot hold names none
CREATE TABLE t (day Date, k UInt8) ENGINE = MergeTree PARTITION BY (day, k) ORDER BY tuple();
INSERT INTO t VALUES ('1970-01-02', 1), ('1970-01-03', 1), ('1970-01-04', 1), ('1970-01-05', 1);
ALTER TABLE t DROP PARTITION (toDate(toDateTime(86400 + 54000)), 1) SETTINGS session_timezone = 'Asia/Tokyo';
DELETE FROM t IN PARTITION (toDate(toDateTime(3 * 86400 + 54000)), 1) WHERE 1 SETTINGS session_timezone = 'Asia/Tokyo';
ALTER TABLE t DROP PARTITION ('1970-01-02', 257);
ALTER TABLE t DROP PARTITION ('1970-01-02', 1.5);
ALTER TABLE t DROP PARTITION ('2149-06-08', 1);
ALTER TABLE t DELETE IN PARTITION (today(), 1) WHERE 1;
SELECT countIf(command LIKE '%today%') FROM system.mutations;
SELECT day FROM t ORDER BY day;
-- expect:
-- error 53
-- error 53
-- error 53
-- 0
-- 1970-01-02
-- 1970-01-04

-- case update_reads_json_with_its_settings: text that an UPDATE stores in a JSON or Dynamic column is read with the statement's settings and zone
CREATE TABLE t (k UInt8, line String, doc JSON, d Dynamic) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t (k, line) VALUES (1, '{"at": "2024-01-01 10:00:00"}'), (2, '{"at": "2024-01-01 10:00:00"}'), (3, '{"at": "2024-01-01 10:00:00"}'), (4, '');
ALTER TABLE t UPDATE doc = line WHERE k = 1 SETTINGS input_format_try_infer_datetimes = 0;
UPDATE t SET doc = '{"at": "2024-01-01 10:00:00"}' WHERE k = 2 SETTINGS input_format_try_infer_datetimes = 0;
ALTER TABLE t UPDATE doc = line WHERE k = 3 SETTINGS session_timezone = 'Asia/Tokyo';
ALTER TABLE t UPDATE d = toString(k) WHERE k = 4 SETTINGS cast_string_to_dynamic_use_inference = 1;
SELECT k, dynamicType(doc.at), doc.at, dynamicType(d) FROM t ORDER BY k;
-- expect:
-- 1	String	2024-01-01 10:00:00	None
-- 2	String	2024-01-01 10:00:00	None
-- 3	DateTime	2024-01-01 01:00:00	None
-- 4	None	\N	Int64

-- case json_from_subquery_is_exact: a scalar subquery, a set and a view's parameter keep a document as it is, under any settings
CREATE TABLE drafts (doc JSON) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO drafts SETTINGS input_format_try_infer_datetimes = 0 VALUES ('{"sent": "2024-01-01 10:00:00", "all": [{"w": 2.0}]}');
SELECT JSONAllPathsWithTypes((SELECT doc FROM drafts))['sent'];
SELECT count() FROM drafts WHERE doc = (SELECT doc FROM drafts);
SELECT count() FROM drafts WHERE [doc] = (SELECT groupArray(doc) FROM drafts);
SELECT __document1('00ff', 'JSON');
-- expect:
-- String
-- 1
-- 1
-- error 117

-- case view_keeps_its_authors_settings: a view has the settings of its CREATE, and none of its reader's that change what its text means
CREATE TABLE a (k UInt8, at DateTime) ENGINE = MergeTree ORDER BY k;
CREATE TABLE b (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1, '2025-03-01 23:00:00'), (2, '2025-03-01 08:00:00');
INSERT INTO b VALUES (1, 5), (1, 6);
CREATE VIEW plain AS SELECT countIf(v IS NULL) AS lone, count() AS n FROM a LEFT JOIN b USING k;
CREATE VIEW hidden AS SELECT k + 10 AS k FROM a WHERE k = 11;
SET join_use_nulls = 1, join_default_strictness = 'ANY', prefer_column_name_to_alias = 1, session_timezone = 'Asia/Tokyo';
CREATE VIEW other AS SELECT countIf(v IS NULL) AS lone, count() AS n FROM a LEFT JOIN b USING k;
CREATE VIEW days AS SELECT k, at, toDate(at) AS day FROM a UNION ALL SELECT 9, toDateTime(0), toDate(toDateTime(54000));
SELECT * FROM plain;
SELECT * FROM hidden;
SET join_use_nulls = 0, join_default_strictness = 'ALL', prefer_column_name_to_alias = 0, session_timezone = '';
SELECT * FROM other;
SELECT k, day FROM days ORDER BY k;
SELECT k FROM days WHERE toDate(at) = '2025-03-01' AND day != toDate(at);
SELECT k FROM days WHERE at > '2025-03-01 22:00:00' AND k < 9;
-- expect:
-- 0	3
-- 11
-- 1	2
-- 1	2025-03-02
-- 2	2025-03-01
-- 9	1970-01-02
-- 1
-- 1

-- case view_without_zone_has_its_readers: the reader of a view that names neither chooses the zone and FINAL, as in ClickHouse
CREATE TABLE a (k UInt8, at DateTime) ENGINE = ReplacingMergeTree ORDER BY k;
SYSTEM STOP MERGES a;
INSERT INTO a VALUES (1, '2025-03-01 08:00:00');
INSERT INTO a VALUES (1, '2025-03-01 23:00:00');
CREATE VIEW days AS SELECT toDate(at) AS day FROM a;
SELECT * FROM days SETTINGS session_timezone = 'Asia/Tokyo', final = 1;
-- expect:
-- 2025-03-02

-- case view_without_settings_keeps_its_nulls: a view that ClickHouse or an earlier release made under join_use_nulls still gives NULL to a reader with that setting
CREATE TABLE a (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1);
CREATE VIEW old (k UInt8, v Nullable(UInt8)) AS SELECT k, v FROM a LEFT JOIN (SELECT 2 AS k, 2 AS v) AS b USING k;
SELECT * FROM old SETTINGS join_use_nulls = 1;
-- expect:
-- 1	\N

-- case materialized_view_keeps_its_zone: POPULATE and later inserts compute a materialized view alike
CREATE TABLE a (at DateTime) ENGINE = MergeTree ORDER BY at;
INSERT INTO a VALUES ('2025-03-01 23:00:00');
SET session_timezone = 'Asia/Tokyo';
CREATE MATERIALIZED VIEW days ENGINE = MergeTree ORDER BY day POPULATE AS SELECT toDate(at) AS day FROM a;
SET session_timezone = '';
INSERT INTO a VALUES ('2025-03-01 23:00:00');
SELECT day, count() FROM days GROUP BY day;
-- expect:
-- 2025-03-02	2

-- case view_keeps_its_authors_database: table functions, dictionaries and currentDatabase() of a view mean the database of its CREATE, and an alias behind IN stays an alias
CREATE DATABASE shop;
CREATE DATABASE pub;
CREATE TABLE shop.t (k UInt64, gone Array(UInt64)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE pub.t AS shop.t;
CREATE TABLE shop.gone (k UInt64) ENGINE = Memory;
INSERT INTO shop.t VALUES (1, [1]), (2, []);
INSERT INTO pub.t VALUES (7, []);
INSERT INTO shop.gone VALUES (2);
USE shop;
CREATE DICTIONARY d (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'gone')) LAYOUT(HASHED()) LIFETIME(0);
CREATE VIEW above AS SELECT k FROM t WHERE k > {least:UInt8};
CREATE VIEW pub.v AS SELECT (SELECT sum(k) FROM merge('^t$')) AS a, (SELECT sum(k) FROM merge(currentDatabase(), '^t$')) AS b, (SELECT sum(k) FROM dictionary(d)) AS c, (SELECT sum(k) FROM above(least = 1)) AS e, currentDatabase();
CREATE VIEW pub.sets AS SELECT k, (1, 5) AS gone FROM t WHERE k IN gone;
USE pub;
SELECT * FROM v FORMAT TSVWithNames;
SELECT k FROM sets;
-- expect:
-- a	b	c	e	currentDatabase()
-- 3	3	2	2	shop
-- 1

-- case view_of_temporary_table: a view does not read the catalog's table in place of the temporary one
CREATE TABLE t (k UInt8) ENGINE = Memory;
CREATE TEMPORARY TABLE t (k UInt8);
INSERT INTO t VALUES (2);
CREATE VIEW v AS SELECT k FROM t;
SELECT * FROM v;
-- expect:
-- 2

-- case function_in_stored_queries: an SQL function keeps its meaning in a view and beside a WITH, and is refused where a mutation would have to correlate it
CREATE TABLE banned (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE users (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO banned VALUES (44), (300);
INSERT INTO users VALUES (3), (44);
CREATE FUNCTION is_banned AS (id) -> id IN (SELECT id FROM banned);
CREATE FUNCTION banned_above AS (n) -> (SELECT count() FROM banned WHERE id > n);
CREATE FUNCTION is_table AS (name) -> name IN (SELECT name FROM system.tables);
CREATE FUNCTION is_small AS (number) -> number IN (SELECT number FROM numbers(4));
CREATE VIEW v AS SELECT id, is_banned(id) AS a, banned_above(id) AS b FROM users;
SELECT * FROM v ORDER BY id;
WITH banned AS (SELECT 3 AS id) SELECT is_banned(3);
SELECT is_table('users'), is_table('nothing'), is_small(3), is_small(4);
SELECT arrayMap(id -> banned_above(id), [1]) FROM users;
DELETE FROM users WHERE banned_above(id) = 0;
DELETE FROM users WHERE is_banned(id);
SELECT id FROM users;
-- expect:
-- 3	0	2
-- 44	1	1
-- 0
-- 1	0	1	0
-- error 48
-- error 47
-- 3

-- case function_reads_typed_path: a path of a parameter takes a type, as that of a column does
CREATE FUNCTION stock AS (doc) -> doc.left.:Int64;
SELECT stock(CAST('{"left": 4}', 'JSON')) AS n, toTypeName(n);
-- expect:
-- 4	Nullable(Int64)

-- case union_in_brackets_is_read_again: EXCEPT is stored with brackets around its operands, also inside an expression and a call
CREATE TABLE t (k UInt8) ENGINE = Memory;
INSERT INTO t VALUES (1), (2), (3);
SELECT 1 IN ((SELECT 1) EXCEPT (SELECT 1)), 2 IN (((SELECT 1)) UNION ALL SELECT 2), ((SELECT 5) INTERSECT (SELECT 5));
CREATE VIEW v AS SELECT k FROM view(SELECT k FROM t EXCEPT SELECT 3) WHERE k IN (WITH g AS (SELECT k FROM t) SELECT k FROM g EXCEPT SELECT min(k) FROM g);
CREATE VIEW w AS WITH g AS (SELECT k FROM t) SELECT k FROM g EXCEPT SELECT k + 1 FROM g;
RENAME TABLE t TO u;
DETACH VIEW v;
ATTACH VIEW v;
SELECT * FROM v;
SELECT * FROM w;
SELECT (1 UNION ALL SELECT 2);
SELECT (UNION ALL SELECT 2);
-- expect:
-- 0	1	5
-- 2
-- 1
-- error 62
-- error 62

-- case with_is_lexical: a query of WITH reads the names of the place where it is written
CREATE TABLE t (id UInt8) ENGINE = Memory;
INSERT INTO t VALUES (1), (2);
WITH t AS (SELECT 9 AS id) SELECT * FROM (WITH t AS (SELECT id + 1 AS id FROM t) SELECT * FROM t);
WITH a AS (SELECT count() FROM t) SELECT * FROM (WITH t AS (SELECT 1) SELECT * FROM a);
WITH t AS (SELECT id + 1 AS id FROM t) SELECT sum(id) FROM (SELECT id FROM t) UNION ALL SELECT sum(id) FROM t;
CREATE VIEW v AS WITH a AS (SELECT count() AS n FROM t), t AS (SELECT 7) SELECT n FROM a;
SELECT * FROM v;
CREATE DATABASE pub;
CREATE VIEW pub.chain AS WITH a AS (SELECT id + 1 AS id FROM t), t AS (SELECT sum(id) AS s FROM a) SELECT s FROM t;
SELECT * FROM pub.chain;
CREATE VIEW steps AS WITH RECURSIVE t AS (SELECT id FROM t UNION ALL SELECT id + 2 FROM t WHERE id < 3) SELECT sum(id) AS s FROM t;
SELECT * FROM steps;
-- expect:
-- 10
-- 2
-- 5
-- 5
-- 1
-- 5
-- 10

-- case subquery_sees_constant_aliases: an alias of a constant needs no join, and a lambda's parameter is never taken for a column
SELECT 5 AS k, (SELECT k + 1), 6 IN (SELECT k + 1);
SELECT arrayMap(number -> (SELECT number), [7]) FROM numbers(1);
-- expect:
-- 5	6	1
-- error 48

-- case replace_in_every_clause: a replaced column is the new value in other items and clauses, but not in another replacement or behind its table's name
CREATE TABLE t (id Int32, v Int32) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, 0), (2, 0);
SELECT * REPLACE (-id AS id), id + 1 FROM t ORDER BY id;
SELECT * REPLACE (-id AS id) FROM t WHERE t.id = 1;
SELECT * REPLACE (id * 10 AS id, id + 1 AS v) FROM t PREWHERE v = 2;
SELECT * REPLACE (id % 1 AS id), count() OVER (PARTITION BY id) FROM t LIMIT 1 BY id;
-- expect:
-- -2	0	-1
-- -1	0	0
-- -1	0
-- 10	2
-- 0	0	2

-- case alias_hides_every_subcolumn: elements, sizes and keys behind an alias are the alias's, unless it has none
CREATE TABLE t (p Tuple(a UInt8), arr Array(UInt8), m Map(String, UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ((1), [1], {'x': 1});
SELECT CAST(tuple(9), 'Tuple(a UInt8)') AS p, p.a, [1, 2] AS arr, arr.size0, map('y', 1) AS m, m.keys, t.p.a FROM t;
SELECT toString(p) AS p, p.a FROM t;
-- expect:
-- (9)	9	[1,2]	2	{'y':1}	['y']	1
-- (1)	1

-- case floats_in_where_are_compared: an equality of WHERE that becomes a join's key still finds -0 for 0, and nothing for NaN
CREATE TABLE a (id UInt8, x Float64) ENGINE = MergeTree ORDER BY id;
CREATE TABLE b (x Float32) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO a VALUES (1, nan), (2, 0);
INSERT INTO b VALUES (nan), (-0.0);
SELECT id, (SELECT count() FROM b WHERE b.x = a.x), EXISTS (SELECT 1 FROM b WHERE (b.x, 1) = (a.x, 1)) FROM a ORDER BY id;
SELECT id FROM a, b WHERE a.x = b.x;
-- expect:
-- 1	0	0
-- 2	1	1
-- 2

-- case correlated_item_on_foreign_row: a correlated subquery computes nothing for rows that no outer row asks for
CREATE TABLE shops (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE sales (shop UInt32, amount UInt32, code String) ENGINE = MergeTree ORDER BY shop;
INSERT INTO shops VALUES (1), (2);
INSERT INTO sales VALUES (1, 10, '5'), (3, 30, 'none');
SELECT id, (SELECT toUInt32(code) FROM sales WHERE shop = shops.id), (SELECT ifNull(intDiv(sum(amount), count()) + 1, 7) FROM sales WHERE shop = shops.id) FROM shops ORDER BY id;
-- expect:
-- 1	5	11
-- 2	\N	7
