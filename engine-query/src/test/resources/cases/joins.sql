-- case join_names: what names mean over joined tables, and what results call them
CREATE TABLE a (k UInt8, x String) ENGINE = MergeTree ORDER BY k;
CREATE TABLE b (k Int16, y String) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1, 'p'), (2, 'q');
INSERT INTO b VALUES (2, 'r'), (3, 's');
SELECT * FROM a JOIN b ON a.k = b.k FORMAT TSVWithNames;
SELECT *, a.k, b.k FROM a FULL JOIN b USING k ORDER BY 1 FORMAT TSVWithNamesAndTypes;
SELECT b.* EXCEPT k, a.k + 1 AS next FROM a JOIN b ON next = b.k ORDER BY next;
SELECT k, y FROM a LEFT JOIN b USING k ORDER BY k SETTINGS join_use_nulls = 1;
SELECT k FROM a, b, a AS c;
SELECT * FROM a JOIN b USING x;
SELECT * FROM a AS t JOIN b AS t USING k;
SELECT * FROM a ANY FULL JOIN b USING k;
SELECT * FROM a ASOF JOIN b ON a.k = b.k;
SELECT * FROM a JOIN b ON count() = 1;
-- expect:
-- k	x	b.k	y
-- 2	q	2	r
-- k	x	y	k	b.k
-- Int16	String	String	Int16	Int16
-- 1	p		1	0
-- 2	q	r	2	2
-- 3		s	0	3
-- r	2
-- s	3
-- 1	\N
-- 2	r
-- error 207
-- error 47
-- error 179
-- error 48
-- error 403
-- error 184

-- case join_final: FINAL and PREWHERE belong to their own table
CREATE TABLE r (k UInt8, v UInt8) ENGINE = ReplacingMergeTree ORDER BY k;
SYSTEM STOP MERGES r;
INSERT INTO r VALUES (1, 1);
INSERT INTO r VALUES (1, 2);
SELECT a.v, b.v FROM r AS a JOIN r AS b FINAL USING k ORDER BY 1;
SELECT a.v, b.v FROM r AS a FINAL JOIN r AS b USING k ORDER BY 2;
SELECT a.v, b.v FROM r AS a JOIN r AS b FINAL USING k PREWHERE a.v = 1;
SELECT count() FROM r AS a JOIN r AS b FINAL USING k WHERE b.v = 1;
-- expect:
-- 1	2
-- 2	2
-- 2	1
-- 2	2
-- 1	2
-- 0

-- case join_keys: NULL matches only with <=>, and ASOF takes the closest row
WITH t AS (SELECT arrayJoin([1, NULL]) AS k) SELECT count() FROM t AS a JOIN t AS b ON a.k = b.k;
WITH t AS (SELECT arrayJoin([1, NULL]) AS k) SELECT count() FROM t AS a JOIN t AS b ON a.k <=> b.k;
SELECT a.at, b.at FROM (SELECT 1 AS k, arrayJoin([1, 5, 9]) AS at) AS a
ASOF LEFT JOIN (SELECT 1 AS k, arrayJoin([8, 2, 5]) AS at) AS b USING (k, at) ORDER BY 1;
SELECT n FROM (SELECT true AS k) AS a JOIN (SELECT arrayJoin([1, 2]) AS n) AS b ON k = n;
-- expect:
-- 1
-- 2
-- 1	0
-- 5	5
-- 9	8
-- 1

-- case array_join: Nested columns, maps and empty arrays
CREATE TABLE t (id UInt8, n Nested(u UInt8, v String), m Map(String, UInt8)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, [7, 8], ['a', 'b'], {'x':5}), (2, [], [], {});
SELECT id, n.u, n.v FROM t ARRAY JOIN n;
SELECT id, e.v, n.v FROM t LEFT ARRAY JOIN n AS e;
SELECT e.keys, e.2 FROM t ARRAY JOIN m AS e;
SELECT id FROM t ARRAY JOIN n.u AS u, [1] AS w;
SELECT id FROM t ARRAY JOIN id;
SELECT arrayJoin(n.u), count() FROM t;
-- expect:
-- 1	7	a
-- 1	8	b
-- 1	a	['a','b']
-- 1	b	['a','b']
-- 2		[]
-- x	5
-- error 190
-- error 53
-- error 215

-- case subtotals: grouping tells the sets apart, and an empty set has a row even of no rows
SELECT number % 2 AS k, sum(number), grouping(k) AS g FROM numbers(4) GROUP BY ROLLUP(k) ORDER BY g, k;
SELECT number AS k, count() FROM numbers(0) GROUP BY GROUPING SETS ((k), ());
SELECT number % 2 AS k, sum(number) AS s FROM numbers(4) GROUP BY k WITH CUBE ORDER BY s SETTINGS group_by_use_nulls = 1;
SELECT grouping(number + 1) FROM numbers(4) GROUP BY number WITH ROLLUP;
SELECT number FROM numbers(4) WITH TOTALS;
-- expect:
-- 0	2	0
-- 1	4	0
-- 0	6	1
-- 0	0
-- 0	2
-- 1	4
-- \N	6
-- error 36
-- error 48

-- case window_faults: windows that have no meaning
SELECT number FROM numbers(3) WHERE rank() OVER () = 1;
SELECT rank() FROM numbers(3);
SELECT sum(number) OVER w FROM numbers(3);
SELECT sum(number) OVER (ORDER BY number ROWS BETWEEN 1 FOLLOWING AND 1 PRECEDING) FROM numbers(3);
SELECT sum(number) OVER (ORDER BY toString(number) RANGE 1 PRECEDING) FROM numbers(3);
SELECT lag(number, -1) OVER (ORDER BY number) FROM numbers(3);
SELECT abs(number) OVER () FROM numbers(3);
-- expect:
-- error 184
-- error 36
-- error 36
-- error 36
-- error 48
-- error 36
-- error 63

-- case window_range: RANGE measures days and seconds, and NULL has no distance
SELECT count() OVER (ORDER BY toDate('2024-01-01') + number * number RANGE 3 PRECEDING),
count() OVER (ORDER BY toDateTime('2024-01-01 00:00:00') + number * number RANGE 3 PRECEDING) FROM numbers(4);
SELECT k, count() OVER (ORDER BY k RANGE BETWEEN 1 FOLLOWING AND 6 FOLLOWING) FROM (SELECT arrayJoin([2, NULL, 7]) AS k);
-- expect:
-- 1	1
-- 2	2
-- 2	2
-- 1	1
-- 2	1
-- 7	0
-- \N	1

-- case distinct_from: IS NOT DISTINCT FROM matches NULL with NULL
CREATE TABLE t (k UInt8, s Nullable(String)) ENGINE = Memory;
INSERT INTO t VALUES (1, 'a'), (2, NULL);
SELECT a.k, b.k FROM t a JOIN t b ON a.s IS NOT DISTINCT FROM b.s ORDER BY 1;
SELECT s IS DISTINCT FROM 'a', k IS NOT DISTINCT FROM 1 + 1 AND 1 FROM t ORDER BY k;
-- expect:
-- 1	1
-- 2	2
-- 0	0
-- 1	1

-- case padded_join_keys: a String equals a FixedString whatever zero bytes it ends with, as in any WHERE
SELECT count() FROM (SELECT toFixedString('a', 3) AS v) AS a, (SELECT arrayJoin(['a', 'a\0\0', 'a ']) AS v) AS b WHERE a.v = b.v;
-- expect:
-- 2

-- case joins_keep_totals: a join puts the totals of its sides together, with defaults for a side without
CREATE TABLE t (k UInt32, d Date) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, toDate('2020-01-01') + number % 3 FROM numbers(5);
SELECT * FROM (SELECT k % 2 AS g, count() AS n FROM t GROUP BY g WITH TOTALS) AS a JOIN (SELECT k % 3 AS g, sum(k) AS m FROM t GROUP BY g WITH TOTALS) AS b USING g ORDER BY g;
SELECT *, n + m FROM (SELECT k % 2 AS g, count() AS n FROM t GROUP BY g WITH TOTALS) AS a LEFT JOIN (SELECT k % 3 AS g, sum(k) AS m, groupArray(d), toLowCardinality(toString(m)) FROM t WHERE k < 2 GROUP BY g) AS b ON a.g = b.g ORDER BY a.g;
SELECT n, m FROM (SELECT k % 2 AS g, count() AS n FROM t GROUP BY g) AS a JOIN (SELECT k % 3 AS g, sum(k) AS m FROM t GROUP BY g WITH TOTALS) AS b ON a.g = b.g WHERE n > 2;
SELECT n, m FROM (SELECT k % 2 AS g, count() AS n FROM t GROUP BY g) AS a FULL JOIN (SELECT k % 3 AS g, sum(k) AS m FROM t GROUP BY g WITH TOTALS) AS b USING g ORDER BY m, n SETTINGS join_use_nulls = 1;
SELECT * FROM (SELECT count() AS n FROM t WITH TOTALS) AS a, (SELECT sum(k) AS m FROM t WITH TOTALS) AS b, (SELECT max(k) + 3 FROM t) AS c;
-- The keys of the other side do not reach the rows below the totals.
SELECT n FROM (SELECT k, count() AS n FROM t GROUP BY k WITH TOTALS) AS a JOIN (SELECT k FROM t WHERE k = 1) AS b ON a.k = b.k;
SELECT 1 FROM (SELECT count() AS n FROM t WITH TOTALS) AS a, (SELECT 7) AS c;
SELECT k, e FROM (SELECT k, count() AS n FROM t WHERE k < 2 GROUP BY k WITH TOTALS) ARRAY JOIN range(5 * n, 6 * n) AS e ORDER BY k;
SELECT k, e FROM (SELECT k, count() AS n FROM t WHERE k < 2 GROUP BY k WITH TOTALS) ARRAY JOIN range(2 - n) AS e ORDER BY k;
SELECT sum(n) FROM (SELECT k % 2 AS g, count() AS n FROM t GROUP BY g WITH TOTALS) AS a JOIN t ON a.g = t.k;
-- expect:
-- 0	3	3
-- 1	2	5
--
-- 0	5	10
-- 0	3	0	0	['2020-01-01']	0	3
-- 1	2	1	1	['2020-01-02']	1	3
--
-- 0	5	0	0	[]		5
-- 3	3
--
-- 0	10
-- \N	2
-- 3	3
-- 2	5
--
-- \N	10
-- 5	10	7
--
-- 5	10	0
-- 1
--
-- 5
-- 1
--
-- 1
-- 0	5
-- 1	5
--
-- 0	10
-- 0	0
-- 1	0
-- 5

-- case missing_enum_key: a missing Enum is its first value, whether it is a key or not
CREATE TABLE t (id UInt32, e Enum8('x' = 1, 'y' = 2)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, 'x'), (2, 'y');
SELECT l.id, r.k, r.v FROM t AS l LEFT JOIN (SELECT e AS k, e AS v FROM t WHERE id = 2) AS r ON l.e = r.k ORDER BY 1;
-- expect:
-- 1	x	x
-- 2	y	y

-- case array_join_of_alias: the alias of a column stands for that column in ARRAY JOIN
SELECT sizes AS size FROM (SELECT [3, 4] AS sizes) ARRAY JOIN size;
WITH sizes AS size SELECT sum(size), sum(sizes) FROM (SELECT [3, 4] AS sizes) ARRAY JOIN size;
-- expect:
-- 3
-- 4
-- 7	7

-- case subcolumn_named_like_table: the element x of a column t is not the column x of table t
CREATE TABLE a (k UInt8, x UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k UInt8, x UInt8, t Tuple(x UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1, 2);
INSERT INTO t VALUES (1, 3, (4));
SELECT t.t.x, t.x, a.x FROM a JOIN t USING k;
SELECT j.j.x, j.x FROM a JOIN (SELECT k, x, '{"x":5}'::JSON(x UInt8) AS j FROM t) AS j USING k;
-- expect:
-- 4	3	2
-- 5	3

-- case nested_of_each_table: a whole Nested column has the arrays of its own table
CREATE TABLE a (k UInt8, n Nested(x UInt8, y UInt8)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE b (k UInt8, n Nested(x UInt8, z UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1, [1], [2]);
INSERT INTO b VALUES (1, [3], [4]);
SELECT a.n, b.n, n FROM a JOIN b USING k;
SELECT b.n FROM (SELECT 1 AS k, 5 AS n) AS s JOIN b USING k;
SELECT b.n FROM a JOIN b USING k ARRAY JOIN b.n.x;
-- expect:
-- [(1,2)]	[(3,4)]	[(1,2)]
-- [(3,4)]
-- [(3,4)]

-- case alias_of_array_join: it does not hide a subcolumn that is written after its table
CREATE TABLE t (m Tuple(x UInt8), n Nested(x UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ((1), [2]);
SELECT t.m.x, m.x FROM t ARRAY JOIN n AS m;
SELECT t.m.x, `m.x` FROM t ARRAY JOIN [3] AS `m.x`;
SELECT t.n.x, n FROM t ARRAY JOIN [4] AS n;
-- expect:
-- 1	2
-- 1	3
-- [2]	4

-- case element_of_nested: after ARRAY JOIN, a Nested column or its alias is a tuple
CREATE TABLE a (k UInt8, n Nested(x UInt8, y UInt8)) ENGINE = MergeTree ORDER BY k;
CREATE TABLE b (k UInt8, n Nested(x UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO a VALUES (1, [1, 2], [3, 4]), (2, [], []);
INSERT INTO b VALUES (1, [5]);
SELECT n, a.n FROM a LEFT ARRAY JOIN n ORDER BY n;
SELECT k, n FROM a ARRAY JOIN n AS k WHERE k.x = 2;
SELECT n, a.n FROM b AS a ARRAY JOIN n AS n;
SELECT n, b.n FROM a JOIN b USING k ARRAY JOIN b.n;
-- expect:
-- (0,0)	(0,0)
-- (1,3)	(1,3)
-- (2,4)	(2,4)
-- (2,4)	[(1,3),(2,4)]
-- (5)	[(5)]
-- [(1,3),(2,4)]	(5)

-- case element_of_subcolumn: every name of a joined subcolumn means the element
CREATE TABLE u (t Tuple(a Array(Array(UInt8))), n Nested(x UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO u VALUES (([[1]]), [2]);
SELECT t.a, u.t.a, t FROM u ARRAY JOIN u.t.a;
SELECT t.a, u.t.a FROM u ARRAY JOIN u.t.a ARRAY JOIN t.a;
SELECT n.x, u.n.x FROM u ARRAY JOIN [tuple(3)::Tuple(x UInt8)] AS n;
SELECT n.x FROM u ARRAY JOIN [4] AS n;
-- expect:
-- [1]	[1]	([[1]])
-- 1	1
-- 3	[2]
-- [2]

-- case nested_beside_plain_column: a column without such parts does not hide it
CREATE TABLE r (k UInt8, n Nested(x UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO r VALUES (1, [2]);
SELECT r.n FROM (SELECT 1 AS k, 3 AS r) AS s JOIN r USING k;
SELECT r.n.x FROM (SELECT 1 AS k, 3 AS r) AS s JOIN r USING k ARRAY JOIN r.n;
SELECT n.x, s.n FROM r JOIN (SELECT 1 AS k, 3 AS n) AS s USING k ARRAY JOIN n;
-- expect:
-- [(2)]
-- 2
-- 2	3

-- case later_name_hides_nested: an alias or a column of USING hides a Nested column or its alias
CREATE TABLE r (k UInt8, n Nested(x UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO r VALUES (1, [2]);
WITH [7] AS n SELECT e FROM r JOIN (SELECT 1 AS k, 3 AS n) AS s USING k ARRAY JOIN n AS e;
SELECT e.x, e FROM r ARRAY JOIN n AS e ARRAY JOIN [tuple(8)::Tuple(x UInt8)] AS e;
SELECT k FROM r ARRAY JOIN n AS k JOIN (SELECT 1 AS k) AS s USING k;
-- expect:
-- 7
-- 8	(8)
-- 1

-- case quoted_name_beside_part: a part of a later element leaves an earlier one its quoted name
CREATE TABLE r (a Array(Tuple(x UInt8))) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO r VALUES ([tuple(8)]);
SELECT `e.x`, e.x FROM r ARRAY JOIN [5] AS `e.x`, a AS e;
SELECT `a.x` FROM r ARRAY JOIN a.x, a AS a;
-- expect:
-- 5	8
-- 8
