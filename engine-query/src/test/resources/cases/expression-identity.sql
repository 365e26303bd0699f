-- case sets_in_delete: a DELETE keeps the uploads of paying and of invited members
CREATE TABLE members (id UInt32) ENGINE = MergeTree ORDER BY ();
CREATE TABLE payments (member UInt32) ENGINE = MergeTree ORDER BY member;
CREATE TABLE invitations (member UInt32) ENGINE = MergeTree ORDER BY member;
CREATE TABLE uploads (member UInt32) ENGINE = MergeTree ORDER BY member;
INSERT INTO members SELECT number FROM numbers(10000);
INSERT INTO uploads SELECT number FROM numbers(10000);
INSERT INTO payments SELECT number FROM numbers(1000);
INSERT INTO invitations SELECT number FROM numbers(3000, 5000);
CREATE VIEW accounts AS SELECT id, id IN (SELECT member FROM payments) AS paying FROM members;
DELETE FROM uploads WHERE member NOT IN (SELECT id FROM accounts WHERE paying OR id IN (SELECT member FROM invitations));
SELECT count() FROM uploads;
-- expect:
-- 6000

-- case sets_in_two_layers: each step of WITH adds a flag
CREATE TABLE visits (member UInt32, month UInt8) ENGINE = MergeTree ORDER BY month;
INSERT INTO visits SELECT number, 1 FROM numbers(10000);
INSERT INTO visits SELECT number, 2 FROM numbers(6000);
INSERT INTO visits SELECT number, 3 FROM numbers(4000, 5000);
WITH one AS (SELECT member, member IN (SELECT member FROM visits WHERE month = 2) AS february FROM visits WHERE month = 1),
  two AS (SELECT february, member IN (SELECT member FROM visits WHERE month = 3) AS march FROM one)
SELECT february, march, count() FROM two GROUP BY february, march ORDER BY february, march;
-- expect:
-- 0	0	1000
-- 0	1	3000
-- 1	0	4000
-- 1	1	2000

-- case sets_in_lambdas: two layers have sets of one member
CREATE TABLE posts (id UInt8, tags Array(String)) ENGINE = MergeTree ORDER BY id;
CREATE TABLE lists (kind String, tag String) ENGINE = MergeTree ORDER BY kind;
INSERT INTO posts VALUES (1, ['cat']), (2, ['spam']);
INSERT INTO lists VALUES ('liked', 'cat'), ('banned', 'spam');
SELECT id, liked, arrayExists(t -> t IN (SELECT tag FROM lists WHERE kind = 'banned'), tags) AS banned
FROM (SELECT id, tags, arrayExists(t -> t IN (SELECT tag FROM lists WHERE kind = 'liked'), tags) AS liked FROM posts) ORDER BY id;
-- expect:
-- 1	1	0
-- 2	0	1

-- case sets_in_aggregates_and_windows: equal-looking arguments with different sets stay apart
CREATE VIEW flagged AS SELECT number, number IN (SELECT number FROM numbers(6000)) AS f FROM numbers(9000);
SELECT sum(number IN (SELECT number FROM numbers(5000))), sum(f) FROM flagged;
SELECT sum(number IN (SELECT number FROM numbers(5000))) OVER (), sum(f) OVER () FROM flagged LIMIT 1;
CREATE TABLE t ENGINE = MergeTree ORDER BY number AS SELECT number FROM numbers(9000);
SELECT count() FROM (SELECT number FROM t WHERE number IN (SELECT number FROM numbers(5000))) WHERE number IN (SELECT number FROM numbers(4999, 5000));
-- expect:
-- 5000	6000
-- 5000	6000
-- 1

-- case alias_column_in_lambda: an ALIAS column reads the table's column, whatever a parameter is named
CREATE TABLE t (x UInt8, b UInt16 ALIAS x * 2, c Array(UInt32) ALIAS arrayMap(x -> x + b, [1, 2])) ENGINE = Memory;
CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT c FROM t;
INSERT INTO t VALUES (5);
SELECT c FROM t;
SELECT c FROM v;
-- expect:
-- [11,12]
-- [11,12]

-- case lambda_scopes: no parameter captures a name from outside, and no column captures a parameter
CREATE TABLE t (a UInt8, n Nested(x UInt8)) ENGINE = MergeTree ORDER BY a;
INSERT INTO t VALUES (1, [5]);
SELECT * APPLY (x -> x + arraySum(x -> x, [10, 20])), * APPLY (x -> arraySum(a -> a + x, [10, 20])) FROM (SELECT 1 AS a);
SELECT * APPLY (p -> p.x) FROM (SELECT CAST(tuple(6), 'Tuple(x UInt8)') AS q);
SELECT arrayMap((a, `a'`) -> a - `a'`, [10], [3]), arrayMap(a -> tuple(*), [9]) FROM t;
SELECT arrayMap(`count()` -> `count()` + count(), [10]) FROM t;
SELECT arrayMap(x -> sum(x), [1]) FROM t;
SELECT arrayMap(n -> n.x, CAST([tuple(2)], 'Array(Tuple(x UInt8))')) FROM t;
SELECT arrayMap(r -> r.a, CAST([tuple(9)], 'Array(Tuple(a UInt8))')) FROM t AS l JOIN t AS r ON l.a = r.a;
SELECT arrayMap(a -> (a + 1 AS y) * y, [3]), arrayMap(a -> (a + 2 AS y) + arraySum(a -> a * y, [10]), [3]) FROM t;
SELECT mapFilter((k, v) -> v > `'entry`.2, map(1, 5)) FROM (SELECT (0, 1) AS `'entry`);
CREATE FUNCTION added AS (x) -> arrayMap(y -> x + y + y_, [1]);
SELECT added(y) FROM (SELECT 10 AS y, 100 AS y_);
-- expect:
-- 31	32
-- 6
-- [7]	[(1,[5])]
-- [11]
-- error 47
-- [2]
-- [9]
-- [16]	[55]
-- {1:5}
-- [111]

-- case generated_names: a column may have the name that an expression or a step of the plan gets
CREATE TABLE t (a Int32, b Int32, `negate(a)` Int32) ENGINE = MergeTree ORDER BY (-a, b) SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0);
SELECT b FROM t WHERE `negate(a)` = 0 ORDER BY b LIMIT 1;
SELECT * FROM (SELECT sum(-a), sum(`negate(a)`) FROM t);
SELECT (SELECT max(`outer a`) FROM (SELECT 7 AS `outer a`, 1 AS k) WHERE k = a) FROM t WHERE b = 1;
SELECT `subquery 1 matches`, EXISTS (SELECT 1 FROM numbers(1) WHERE number = id) FROM (SELECT 5 AS id, 7 AS `subquery 1 matches`);
-- expect:
-- 1
-- -6	0
-- 7
-- 7	0

-- case repeated_column_names: * gives each column of a subquery, and a name means the first
SELECT * FROM (SELECT 0, 0 UNION ALL SELECT 2, 3) ORDER BY 2;
WITH w AS (SELECT *, a + 1 AS a FROM (SELECT 1 AS a) ORDER BY -a LIMIT 1) SELECT *, a FROM (SELECT * FROM w) FORMAT TSVWithNames;
SELECT * EXCEPT (a) FROM (SELECT *, a + 1 AS a FROM (SELECT 1 AS a, 5 AS b));
SELECT * FROM numbers(1) AS l CROSS JOIN (SELECT 0, 0 WHERE 0 UNION ALL SELECT 2, 3) AS r;
-- expect:
-- 0	0
-- 2	3
-- a	a	a
-- 1	2	1
-- 5
-- 0	2	3

-- case columns_named_like_constants: keys, defaults and mutations keep them apart from the constants
CREATE TABLE t (a Float64, `inf` Float64, `true` UInt8, `interval` UInt8, d Int16 DEFAULT `interval` - `true`) ENGINE = MergeTree ORDER BY a + `inf`;
DETACH TABLE t;
ATTACH TABLE t;
INSERT INTO t (a, `inf`, `true`, `interval`) VALUES (1, 1, 0, 9), (2, 1, 5, 9);
SELECT count(), sum(d) FROM t WHERE a + inf > 100;
DELETE FROM t WHERE `true`;
SELECT a FROM t;
-- expect:
-- 2	13
-- 1

-- case random_default_of_merge_table: a column that a table lacks is drawn once for a row
CREATE TABLE t ENGINE = Memory AS SELECT number AS k FROM numbers(100);
CREATE TABLE m (k UInt64, a UInt64 DEFAULT rand64(), b UInt64 DEFAULT arraySum(x -> a + x, [0])) ENGINE = Merge(currentDatabase(), '^t$');
SELECT countIf(a = b), uniqExact(a) FROM m;
-- expect:
-- 100	100

-- case repeated_column_of_union: a column that each operand repeats is one column
SELECT * FROM (SELECT number, number FROM numbers(1) UNION ALL SELECT number, number FROM numbers(2) LIMIT 2) GROUP BY number ORDER BY number;
-- expect:
-- 0	0
-- 1	1
