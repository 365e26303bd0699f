-- Names that may mean an alias, a query of WITH or a column.

-- case alias_lacks_subcolumn: a subcolumn is that of the column if the alias of its name has none
CREATE TABLE t (k UInt32, tup Tuple(a UInt32, b String), j JSON(p UInt32), arr Array(UInt32)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (8, (8, 'x'), '{"p": 8, "q": 9}', [1, 2]);
SELECT max(tup.a) AS tup FROM t WHERE tup.b = 'x';
SELECT max(tup.a) AS tup, min(tup.b) FROM t;
SELECT count() AS j FROM t WHERE j.p = 8;
SELECT quantileExact(0.5)(k) + 1 AS j FROM t WHERE j.p = 8;
SELECT j.q AS j, j.p FROM t WHERE j.p = 8;
SELECT row_number() OVER () AS tup, max(tup.a) FROM t;
SELECT arrayJoin(arr) AS arr, arr.size0 FROM t;
SELECT count() AS default FROM default.t WHERE default.t.k = 8;
-- expect:
-- 8
-- 8	x
-- 1
-- 9
-- 9	8
-- 1	8
-- 1	2
-- 2	2
-- 1

-- case aggregate_alias_has_subcolumn: an alias of an aggregate or of arrayJoin hides the column if it has the subcolumn
CREATE TABLE t (j JSON(p UInt32), pairs Array(Tuple(a UInt32))) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ('{"p": 1}', [tuple(3)]), ('{"p": 2}', [tuple(4)]);
SELECT argMax(j, j.p) AS j, j.p FROM t;
SELECT arrayJoin(pairs) AS pairs, pairs.a FROM t ORDER BY 2;
-- expect:
-- {"p":2}	2
-- (3)	3
-- (4)	4

-- case view_with_later_query: in a view, a query of WITH reads a later one that has a column of its name
CREATE TABLE t (k UInt32, w UInt32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 10);
CREATE VIEW v AS WITH a AS (SELECT * FROM b), b AS (SELECT k, a FROM (SELECT k, w AS a FROM t)) SELECT * FROM a;
SELECT * FROM v;
-- expect:
-- 1	10
