-- case alias_and_column: equal subqueries share no result if a name differs in meaning
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
SELECT (SELECT x) + 1 AS x, (SELECT x) FROM t;
SELECT (SELECT x), (SELECT x) + 1 AS x FROM t;
SELECT (SELECT a + 1), (SELECT y) AS a FROM t;
SELECT 5 AS x, (SELECT ((SELECT x) + 1 AS x) * 100 + (SELECT x));
SELECT 5 AS x, (SELECT (5 IN (SELECT x) AS x) * 10 + (5 IN (SELECT x)));
WITH x + 1 AS x SELECT x, (SELECT x) FROM t;
WITH (SELECT x) + 1 AS x SELECT x FROM t;
-- expect:
-- 2	2
-- 2	2
-- 11	10
-- 5	606
-- 5	10
-- 2	2
-- 2

-- case one_value: a scalar subquery of WITH runs once
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
CREATE TABLE r (n Int64) ENGINE = Memory;
INSERT INTO r VALUES (1);
WITH (SELECT rand64() FROM t WHERE x IN r) AS v SELECT v = w FROM (SELECT v AS w);
WITH (SELECT rand64(x) FROM t) AS x SELECT x = w FROM (SELECT x AS w);
SELECT [7] AS r, (SELECT 1 IN r), w FROM (SELECT (SELECT 1 IN r) AS w);
-- expect:
-- 1
-- 1
-- [7]	0	1

-- case table_function: its subqueries see the queries of WITH
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
CREATE VIEW v AS SELECT {p:Int64} AS p;
WITH t AS (SELECT 5 AS x) SELECT count() FROM numbers(assumeNotNull((SELECT max(x) FROM t)));
WITH t AS (SELECT 5 AS x), (SELECT max(x) FROM t) AS x SELECT * FROM v(p = x);
-- expect:
-- 5
-- 5

-- case with_value: it hides the columns of its own query only
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
SELECT sum(x) FROM (WITH 7 AS x SELECT x FROM t UNION ALL WITH 1 AS z SELECT x FROM t);
SELECT sum(x) FROM (WITH 7 AS x SELECT x FROM t UNION ALL SELECT x FROM t SETTINGS max_threads = 1);
WITH 7 AS x SELECT * FROM (SELECT x FROM numbers(1) AS n CROSS JOIN t);
WITH 7 AS x SELECT x FROM numbers(1) AS n CROSS JOIN t;
-- expect:
-- 14
-- 14
-- 1
-- 7

-- case table_filter: a query of WITH is not the table of its name
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
CREATE TABLE r (n Int64) ENGINE = Memory;
INSERT INTO r VALUES (1);
WITH r AS (SELECT 2 AS n) SELECT y FROM t SETTINGS additional_table_filters = {'t': 'x IN (SELECT n FROM r) AND x IN r'};
WITH t AS (SELECT x + 10 AS x FROM t) SELECT * FROM t SETTINGS additional_table_filters = {'t': 'x = 1'};
-- expect:
-- 10
-- 11

-- case applied_function: a view keeps its body and the names of its columns
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
CREATE FUNCTION f AS a -> a + 1;
CREATE VIEW v AS SELECT * APPLY f, * APPLY f APPLY f APPLY sum FROM t GROUP BY x, y;
CREATE OR REPLACE FUNCTION f AS a -> a + 100;
SELECT `f(x)`, `sum(f(f(y)))` FROM v;
-- expect:
-- 2	12

-- case harmless_names: they are not refused
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
CREATE TABLE r (n Int64) ENGINE = Memory;
INSERT INTO r VALUES (1);
SELECT 2 AS z, arrayMap(x -> (x + 1 AS z), [1]), arrayMap(x -> x + (SELECT z), [1]);
SELECT count() AS r FROM t WHERE x IN (SELECT x FROM t WHERE x IN r);
CREATE FUNCTION g AS a -> a + k;
SELECT arrayMap(k -> g(y), [1]) FROM t;
-- expect:
-- 2	[2]	[3]
-- 1
-- [11]

-- case computed_step: the error of a float is no decimal place
CREATE TABLE t (x Int64, y Int64) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES (1, 10);
SELECT max(v) FROM (SELECT toDecimal32(x, 2) AS v FROM t ORDER BY v WITH FILL TO 1.3 STEP 1.1 - 1);
-- expect:
-- 1.2

-- case filter_within_itself: a table's filter cannot read that table
CREATE TABLE t (k UInt32) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k UInt32) ENGINE = MergeTree ORDER BY k;
CREATE VIEW v AS SELECT k FROM t;
INSERT INTO t VALUES (1), (2), (3);
SELECT count() FROM t SETTINGS additional_table_filters = {'t': 'k < (SELECT max(k) FROM t)'};
SELECT count() FROM t SETTINGS additional_table_filters = {'t': 'k IN u', 'u': 'k IN t'};
SELECT count() FROM t SETTINGS additional_table_filters = {'t': 'k IN (SELECT k FROM v)'};
SELECT count() FROM t AS a SETTINGS additional_table_filters = {'a': 'k < (SELECT max(k) FROM t)'};
-- expect:
-- error 306
-- error 306
-- error 306
-- 2
