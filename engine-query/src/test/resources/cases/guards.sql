-- Rewrites that keep guards, chosen rows and linear time.

-- case failing_alias: an ALIAS stays behind the conditions before it
CREATE TABLE f (id UInt8, kind String, text String) ENGINE = MergeTree ORDER BY id;
CREATE TABLE e (field UInt8, text String, ok UInt8, n Int32 ALIAS toInt32(text), m Int64 ALIAS (n + 1) * 2, s LowCardinality(String) ALIAS toString(n)) ENGINE = ReplacingMergeTree ORDER BY field;
INSERT INTO f VALUES (1, 'number', '7'), (2, 'word', '8');
INSERT INTO e VALUES (1, '42', 1), (2, 'blue', 0);
SELECT n FROM e WHERE ok AND n > 5;
SELECT n FROM e FINAL WHERE ok AND m > 5;
SELECT n FROM (SELECT n FROM e WHERE ok) WHERE n > 5;
SELECT n FROM e JOIN f ON field = id WHERE kind = 'number' AND n > 5;
SELECT s, sum(m) FROM f JOIN e ON field = id WHERE kind = 'number' GROUP BY s;
SELECT n FROM e ARRAY JOIN range(ok) AS x;
SELECT m FROM f LEFT JOIN e ON field = id AND ok ORDER BY id;
SELECT n FROM e JOIN f ON field = id;
-- expect:
-- 42
-- 42
-- 42
-- 42
-- 42	86
-- 42
-- 86
-- 0
-- error 6

-- case random_alias: a row has one value in the condition and in the result
CREATE TABLE t (id UInt32, r UInt32 ALIAS rand() % 2) ENGINE = ReplacingMergeTree ORDER BY id;
INSERT INTO t SELECT number FROM numbers(2000);
SELECT max(r), count() BETWEEN 750 AND 1250 FROM t FINAL WHERE r = 0;
SELECT max(r), count() BETWEEN 750 AND 1250 FROM numbers(2000) AS n JOIN t ON number = id WHERE intDiv(2, r + 1) = 2;
-- expect:
-- 0	1
-- 0	1

-- case where_after_any_inner: the row is chosen among those that pass WHERE, as in 26.7
CREATE TABLE t (k Int8, v Int8) ENGINE = MergeTree ORDER BY (k, v);
INSERT INTO t VALUES (1, 1), (1, 2), (2, 1);
SELECT count() FROM t AS a ANY JOIN t AS b USING (k) WHERE a.v = 2;
SELECT count() FROM t AS a ANY JOIN t AS b USING (k) WHERE b.v = 2;
SELECT a.v, b.v FROM t AS a ANY JOIN t AS b USING (k) WHERE k = 1 SETTINGS force_primary_key = 1;
-- expect:
-- 1
-- 1
-- 1	1

-- case quantifiers_with_nan: only != holds for NaN
CREATE VIEW v AS SELECT arrayJoin([nan, 1, nan]) AS x;
SELECT 5 > ALL (SELECT x FROM v), 0 <= ALL (SELECT x FROM v), 1 = ALL (SELECT x FROM v), 5 > ANY (SELECT nan);
SELECT 5 > ANY (SELECT x FROM v), 0 <= ANY (SELECT x FROM v), 1 != ANY (SELECT x FROM v);
SELECT 5 > ALL (SELECT arrayJoin([1, NULL, nan]));
SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 = ANY (SELECT 1 != ALL (SELECT 2))))))));
-- expect:
-- 0	0	0	0
-- 1	1	1
-- 0
-- 1

-- case nested_float_keys: floats at any depth are keys
CREATE TABLE t (x Float64, at Int8) ENGINE = Memory;
INSERT INTO t VALUES (0, 1), (-0.0, 1), (nan, 1), (-nan, 1), (2, 1);
SELECT count() FROM t AS a ANY JOIN t AS b ON [[a.x]] = [[b.x]];
SELECT count() FROM t AS a ANY JOIN t AS b ON map(1, a.x) = map(1, b.x);
SELECT count() FROM t AS a ANY JOIN t AS b ON (a.x, 1) <=> (b.x, 1);
SELECT count() FROM t AS a ASOF JOIN t AS b ON [(a.x, 'a')] = [(b.x, 'a')] AND a.at >= b.at;
-- expect:
-- 3
-- 3
-- 2
-- 5

-- case harmless_clauses: these add no row to an empty subquery, and the condition spares a key
CREATE TABLE t (id UInt8, text String) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, '1'), (9, 'blue');
SELECT number FROM numbers(3) WHERE EXISTS (SELECT 1 FROM t WHERE id = number ORDER BY row_number() OVER ());
SELECT number FROM numbers(3) WHERE EXISTS (SELECT id FROM t WHERE id = number ORDER BY id WITH FILL);
SELECT number FROM numbers(3) WHERE EXISTS (SELECT text FROM t WHERE id = number GROUP BY ALL ORDER BY count());
SELECT number FROM t JOIN numbers(3) AS n ON toUInt64(text) = number WHERE repeat(text, id) = '1';
-- expect:
-- 1
-- 1
-- 1
-- 1

-- case deferred_errors: a group fails only the outer rows that ask for it
CREATE TABLE t (k UInt64, text String, d Nullable(Decimal64(2))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (0, '42', 2), (0, '3', NULL), (2, 'blue', 0);
SELECT (SELECT sum(6 / d) + max(4 / d) FROM t WHERE k = number) FROM numbers(2);
SELECT (SELECT sum(6 / d) FROM t WHERE k = number) FROM numbers(3);
SELECT (SELECT count() FROM t WHERE k = number AND toInt32(text) > 5) FROM numbers(2);
SELECT (SELECT count() FROM t WHERE k = number AND toInt32(text) > 5) FROM numbers(3);
-- expect:
-- 5
-- \N
-- error 153
-- 1
-- 0
-- error 6

-- case groups_before_join: what can fail is still grouped first
CREATE TABLE t (k UInt64, d Decimal64(2), text String) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number % 2, 2, '{"a": 1}' FROM numbers(1000);
SET max_rows_in_join = 10;
SELECT sum((SELECT sum(6 / d) FROM t WHERE k = number AND d * d > 1)) FROM numbers(3);
SELECT sum((SELECT sum(JSONExtractInt(text, 'a')) FROM t WHERE k = number)) FROM numbers(3);
-- expect:
-- 3000
-- 1000

-- case guarded_key_narrows: only pairs with equal guarded keys are tested, unless a key fails
CREATE TABLE t (k UInt8, n UInt64, text String) ENGINE = MergeTree ORDER BY n;
INSERT INTO t SELECT 1, number, toString(number) FROM numbers(300);
SELECT count() FROM t AS a JOIN t AS b ON a.k = b.k AND intDiv(1, a.n = b.n) AND toUInt64(a.text) = b.n;
SELECT sum(b.k) FROM t AS a FULL JOIN t AS b ON a.k = b.k AND intDiv(1, a.n = b.n) AND a.n = toUInt64(b.text) SETTINGS join_use_nulls = 1;
SELECT count() FROM t AS a, t AS b, numbers(1) AS c WHERE a.k = b.k AND intDiv(1, a.n = b.n) AND number < a.k AND toUInt64(a.text) = b.n;
INSERT INTO t VALUES (1, 1000, 'blue');
SELECT count() FROM t AS a JOIN t AS b ON a.k = b.k AND a.n + b.n < 1000 AND toUInt64(a.text) = b.n;
SELECT count() FROM t AS a JOIN t AS b ON a.k = b.k AND a.n + b.n < 1000 AND a.n = toUInt64(b.text);
SELECT count() FROM t AS a JOIN t AS b ON a.k = b.k AND a.n + b.n < 1001 AND a.n = toUInt64(b.text);
-- expect:
-- 300
-- 300
-- 300
-- 300
-- 300
-- error 6
