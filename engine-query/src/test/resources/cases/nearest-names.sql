-- case parameter_in_subquery: a subquery does not take a parameter for an outer name
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (100, 10, 7);
SELECT 5 AS z, (SELECT z), arrayMap(z -> (SELECT z), [1]);
WITH 5 AS z SELECT arrayMap(z -> (SELECT z), [1]);
SELECT (SELECT x), arrayMap(x -> (SELECT x), [1]) FROM t;
WITH 5 AS z SELECT arrayMap(z -> 1 IN (SELECT z), [1]);
SELECT * APPLY(x -> (SELECT x)) FROM t;
SELECT arrayMap(i -> (i+1 AS z) + (SELECT z), [1]), 5 AS i;
WITH 5 AS x SELECT arrayMap(x -> x IN (SELECT x FROM t), [5, 10]);
SELECT * APPLY(x -> x IN (SELECT x FROM t)) FROM t;
-- expect:
-- error 48
-- error 48
-- error 48
-- error 48
-- error 48
-- error 48
-- [0,1]
-- 0	1	0

-- case alias_stays_in_lambda: it hides no column outside
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (100, 10, 7);
SELECT arrayMap(x -> (x+1 AS y), [1]), y FROM t;
SELECT arrayMap(x -> (x + 1 AS z), [1]), z FROM t;
SELECT arrayMap(x -> (x + 1 AS y) * y, [1]) FROM t WHERE y = 7;
-- expect:
-- [2]	7
-- error 47
-- [4]

-- case nearer_name_hides_with: also for a subquery, but not for a query of WITH
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (100, 10, 7);
WITH 5 AS x SELECT * FROM (SELECT (SELECT x) FROM t);
WITH 5 AS z SELECT * FROM (SELECT 6 AS z, (SELECT z));
WITH 5 AS x, q AS (SELECT x AS v) SELECT * FROM (SELECT 6 AS x, (SELECT v * x FROM q));
WITH 5 AS x SELECT (SELECT x), s FROM (SELECT 6 AS x, (SELECT x) AS s);
WITH 5 AS z SELECT * FROM (SELECT (SELECT z + 1) AS z);
-- expect:
-- 10
-- 6	6
-- 6	30
-- 5	6
-- 6

-- case outer_name_hides_table: behind IN
CREATE TABLE r (n UInt64) ENGINE = MergeTree ORDER BY n;
INSERT INTO r VALUES (50), (100);
SELECT [1,2] AS r, (SELECT 1 IN r);
SELECT (SELECT 1 IN r) FROM (SELECT [1,2] AS r);
SELECT (SELECT 50 IN r) AS r;
-- expect:
-- [1,2]	1
-- error 48
-- 1

-- case recursion_captures_no_table: an outer query of WITH reads the table
CREATE TABLE r (n UInt64) ENGINE = MergeTree ORDER BY n;
INSERT INTO r VALUES (50), (100);
WITH q AS (SELECT n FROM r) SELECT * FROM (WITH RECURSIVE r AS (SELECT toUInt64(1) n UNION ALL SELECT n+1 FROM q WHERE n<3 OR n=50) SELECT sum(n) FROM r);
-- expect:
-- 52

-- case function_names_are_not_captured: by the lambda of a caller
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (100, 10, 7);
CREATE FUNCTION f AS a -> a + k;
CREATE FUNCTION g AS a -> arrayMap(k -> f(k), a);
SELECT arrayMap(k -> f(k), [1]), g([1]) FROM t;
CREATE VIEW v AS SELECT arrayMap(k -> f(k), [1]) AS a FROM t;
SELECT * FROM v;
ALTER TABLE t ADD COLUMN d Int64 DEFAULT arraySum(k -> arraySum(k -> f(k), [k + 1]), [1]);
ALTER TABLE t UPDATE y = arraySum(k -> f(k), [3]) WHERE 1 SETTINGS mutations_sync = 1;
SELECT d, y FROM t;
-- expect:
-- [101]	[101]
-- [101]
-- 102	103

-- case with_in_table_function: in a lambda, and named as a parameter
CREATE VIEW pv AS SELECT {p:Int32} AS v;
WITH 5 AS p SELECT * FROM pv(p = p);
WITH 2 AS p SELECT count() FROM numbers(arraySum(i -> i*p, [1,2]));
-- expect:
-- 5
-- 6
